//! The report of an experiment as one self-contained HTML file with tables and charts.

use super::{charts, columns::Table, experiment::Results};
use crate::lab::{report::number, samples::Unit, stats::Bootstrap};

const STYLE: &str = "body{font:15px/1.5 system-ui,sans-serif;color:#222a35;max-width:80rem;margin:2rem auto;padding:0 1rem}\
h1{font-size:1.5rem}h2{font-size:1.15rem;margin-top:2.2rem;border-top:1px solid #dde1e6;padding-top:1rem}\
table{border-collapse:collapse;font-variant-numeric:tabular-nums;font-size:14px;margin:.6rem 0}\
th,td{padding:.2rem .7rem;text-align:right;border-bottom:1px solid #edf0f2;white-space:nowrap}\
th:first-child,td:first-child{text-align:left}th{color:#6b7480;font-weight:600}\
.wide{overflow-x:auto}svg{max-width:100%;height:auto}pre{background:#f6f7f9;padding:.8rem;overflow-x:auto}\
small{color:#6b7480}";

/// Renders the page. The bootstrap argument is unused, because `r` already contains all confidence
/// intervals.
pub fn page(r: &Results<'_>, asked: &[String], _: Bootstrap) -> String {
    let id = &r.grid.identity;
    let title = escape(&id.title);
    let stopped = r.stopped_at();
    let trials =
        stopped.map_or_else(|| format!("{} trials", r.rows.len()), |progress| progress.to_string());
    let mut out = format!(
        "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">\
         <meta name=\"viewport\" content=\"width=device-width\"><title>{title}</title><style>{STYLE}</style></head>\n\
         <body><h1>{title}</h1>\n<p>{trials} of <code>{}</code> at {} points, first seed {}. \
         Intervals are from a bootstrap.",
        escape(&id.scenario),
        r.grid.points.len(),
        id.first_seed
    );
    if stopped.is_some() {
        out += " <strong>The run was stopped early.</strong>";
    }
    if !id.settings.is_empty() {
        out += &format!(" Set: <code>{}</code>.", escape(&id.settings.join(" ")));
    }
    out += "</p>\n";
    out.extend(
        r.notes.iter().map(|note| format!("<p><strong>Note:</strong> {}</p>\n", escape(note))),
    );
    out += &chart(charts::shares(r));
    out += &chart(charts::phases(r));
    for metric in r.metrics(asked) {
        out +=
            &format!("<h2>{} <small>{}</small></h2>\n", escape(&metric), Unit::of(&metric).label());
        out += &table(r, &metric);
        for svg in
            [charts::map(r, &metric), charts::distributions(r, &metric), charts::boxes(r, &metric)]
        {
            out += &chart(svg);
        }
    }
    out += &all_metrics(r);
    out += &format!("<h2>The scenario</h2>\n<pre>{}</pre>\n</body></html>\n", escape(&id.text));
    out
}

fn chart(svg: Option<String>) -> String {
    svg.map_or_else(String::new, |svg| format!("<div class=\"wide\">{}</div>\n", svg.trim()))
}

fn table(r: &Results<'_>, metric: &str) -> String {
    let keys: Vec<&str> = r.grid.identity.sweeps.iter().map(|s| s.key.as_str()).collect();
    let heads: String = Table::Html.columns().map(|c| format!("<th>{}</th>", c.head)).collect();
    let mut out = format!(
        "<div class=\"wide\"><table><tr><th>{}</th>{heads}</tr>\n",
        escape(&keys.join(" x "))
    );
    for p in 0..r.grid.points.len() {
        let cells = match r.summary_of(p, metric) {
            Some(s) => Table::Html.columns().map(|c| format!("<td>{}</td>", (c.cell)(s))).collect(),
            None => "<td>0</td>".to_string(),
        };
        out += &format!("<tr><td>{}</td>{cells}</tr>\n", escape(&r.short(p)));
    }
    out + "</table></div>\n"
}

/// Renders a table with the medians of all metrics for the first 12 points of the grid.
fn all_metrics(r: &Results<'_>) -> String {
    let points = r.grid.points.len().min(12);
    let mut out =
        "<h2>All metrics <small>medians, and the share of trials if it did not happen in all</small></h2>\n\
         <div class=\"wide\"><table><tr><th>metric</th>"
            .to_string();
    out.extend((0..points).map(|p| format!("<th>{}</th>", escape(&r.short(p)))));
    out += "</tr>\n";
    for metric in r.known() {
        out += &format!("<tr><td>{}</td>", escape(metric));
        for p in 0..points {
            let cell = match r.summary_of(p, metric) {
                Some(s) if s.n < s.trials => {
                    format!("{} ({:.0}%)", number(s.median), s.share * 100.0)
                }
                Some(s) => number(s.median),
                None => String::new(),
            };
            out += &format!("<td>{cell}</td>");
        }
        out += "</tr>\n";
    }
    out + "</table></div>\n"
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}
