//! The report of an experiment as one self-contained HTML file with tables and charts.

use super::experiment::{Results, share, unit};
use super::{charts, columns::Table, verdict};
use crate::lab::metric::{Kind, OUTAGE_AT_LEAST};
use crate::lab::stats::Bootstrap;

const STYLE: &str = "body{font:15px/1.5 system-ui,sans-serif;color:#222a35;max-width:80rem;margin:2rem auto;padding:0 1rem}\
h1{font-size:1.5rem}h2{font-size:1.15rem;margin-top:2.2rem;border-top:1px solid #dde1e6;padding-top:1rem}\
table{border-collapse:collapse;font-variant-numeric:tabular-nums;font-size:14px;margin:.6rem 0}\
th,td{padding:.2rem .7rem;text-align:right;border-bottom:1px solid #edf0f2;white-space:nowrap}\
th:first-child,td:first-child{text-align:left}th{color:#6b7480;font-weight:600}\
.wide{overflow-x:auto}svg{max-width:100%;height:auto}pre{background:#f6f7f9;padding:.8rem;overflow-x:auto}\
small{color:#6b7480}\
.verdict{white-space:pre-wrap;background:#fff4e5;border-left:4px solid #e69f00;padding:.6rem .9rem}";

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
    if verdict::not_recovered(&r.rows) == 0 {
        out += " All trials recovered.";
    }
    if !id.settings.is_empty() {
        out += &format!(" Set: <code>{}</code>.", escape(&id.settings.join(" ")));
    }
    out += "</p>\n";
    out.extend(
        r.notes.iter().map(|note| format!("<p><strong>Note:</strong> {}</p>\n", escape(note))),
    );
    for paragraph in verdict::paragraphs(r) {
        out += &format!("<p class=\"verdict\">{}</p>\n", escape(&paragraph));
    }
    out += &chart(charts::shares(r));
    out += &chart(charts::phases(r));
    for metric in r.metrics(asked) {
        out += &format!("<h2>{} <small>{}</small></h2>\n", escape(&metric), unit(&metric));
        out += &table(r, &metric);
        if Kind::of(&metric) == Kind::Flag {
            continue;
        }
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
    let mut heads: String = Table::Html.columns().map(|c| format!("<th>{}</th>", c.head)).collect();
    let is_flag = Kind::of(metric) == Kind::Flag;
    if is_flag {
        heads = "<th>true in</th>".into();
    }
    let mut out = format!(
        "<div class=\"wide\"><table><tr><th>{}</th><th>not recovered</th>{heads}</tr>\n",
        escape(&keys.join(" x "))
    );
    for p in 0..r.grid.points.len() {
        let mut cells = vec![escape(&r.short(p)), r.not_recovered(p).to_string()];
        match r.summary_of(p, metric) {
            _ if is_flag => cells.push(share(r, p, metric)),
            Some(summary) => {
                let sample = r.sample(p, metric);
                cells.extend(Table::Html.columns().map(|c| (c.cell)(summary, &sample)));
            }
            None => cells.push("0".into()),
        }
        out += &format!("<tr><td>{}</td></tr>\n", cells.join("</td><td>"));
    }
    out + "</table></div>\n"
}

/// Renders a table with the medians of all metrics for the first 12 points of the grid.
fn all_metrics(r: &Results<'_>) -> String {
    let points = r.grid.points.len().min(12);
    let mut out =
        "<h2>All metrics <small>medians, and the share of trials if not all were measured</small></h2>\n\
         <div class=\"wide\"><table><tr><th>metric</th>"
            .to_string();
    out.extend((0..points).map(|p| format!("<th>{}</th>", escape(&r.short(p)))));
    out += "</tr>\n";
    for metric in r.known().into_iter().filter(|metric| *metric != OUTAGE_AT_LEAST) {
        out += &format!("<tr><td>{}</td>", escape(metric));
        for p in 0..points {
            let cell = match r.summary_of(p, metric).zip(r.median(p, metric)) {
                _ if Kind::of(metric) == Kind::Flag => share(r, p, metric),
                Some((s, median)) if s.n < s.trials => {
                    format!("{median} ({:.0}%)", s.share * 100.0)
                }
                Some((_, median)) => median.to_string(),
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
