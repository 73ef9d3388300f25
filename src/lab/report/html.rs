//! The report of an experiment as one self-contained web page.

use std::fmt::Write as _;

use super::chart::Chart;
use super::conclusion::{Conclusion, about};
use super::origin::Origin;
use super::sheets::{self, Sheet};
use super::study::Study;
use super::terminal::{ReplayHint, VARIANTS, all_metrics_heading, worst_trial};
use super::verdict::{self, Failures};
use super::{availability, format::capitalised, plots, scorecard};
use crate::metric::Metric;
use engine::base::{Lang, tr};
use support::{Tone, printable};

const STYLE: &str = include_str!("report.css");
/// The length of the scorecard at the top of the page. If that is not all, the rest follows later.
const SCORECARD_LINES: usize = 30;

pub fn render(study: &Study<'_>) -> String {
    let conclusion = Conclusion::of(study);
    let mut page = HtmlReport::default();
    let failures = Failures::of(study);
    let scorecard = scorecard::sheet(study, &conclusion, Some(SCORECARD_LINES));
    add_answer(&mut page, study, &conclusion, &scorecard);
    if let Some(failures) = &failures {
        page.paragraph("failed", &failures.summary);
    }
    for warning in verdict::warnings(study).iter().chain(&study.notes) {
        page.paragraph("warning", warning);
    }
    add_evidence(&mut page, study, &conclusion);
    if let Some(failures) = &failures {
        page.element("h2", &tr!("Why trials failed", "未通过的原因"));
        page.sheet(&failures.sheet(tr!("reason", "原因"), usize::MAX));
    }
    add_requests(&mut page, study);
    let whole = scorecard::sheet(study, &conclusion, None);
    if whole.rows.len() > scorecard.rows.len() {
        page.element("h2", &tr!("The whole scorecard", "完整的记分卡"));
        page.sheet(&whole);
    }
    sections(&mut page, study, &conclusion);
    appendix(&mut page, study);
    page.into_document(&study.subject())
}

fn add_answer(
    page: &mut HtmlReport,
    study: &Study<'_>,
    conclusion: &Conclusion<'_>,
    scorecard: &Sheet,
) {
    page.element("h1", &conclusion.first().text);
    for sentence in &conclusion.sentences[1..] {
        page.paragraph("second", &sentence.text);
    }
    page.paragraph("aside", &study.subject());
    page.sheet(scorecard);
    if let Some(legend) = scorecard::verdict_legend(study, scorecard) {
        page.paragraph("aside", &legend);
    }
}

/// Adds the main chart, and what a reader needs in order to check it.
fn add_evidence(page: &mut HtmlReport, study: &Study<'_>, conclusion: &Conclusion<'_>) {
    page.figure(study, plots::main_chart(study, conclusion.first()), "conclusion");
    for sheet in availability::sheets(study) {
        page.sheet(&sheet);
    }
    if let Some(ReplayHint { intro, command }) = worst_trial(study, conclusion) {
        page.element("p", &intro);
        page.preformatted(&command);
    }
}

/// Adds the requests over time, unless they were asked for and so belong in the main chart.
fn add_requests(page: &mut HtmlReport, study: &Study<'_>) {
    let heading = tr!("Requests over time", "请求随时间的变化");
    if !plots::is_about_requests(&study.asked_metrics)
        && let Some(chart) = plots::requests(study, heading.clone())
    {
        page.element("h2", &heading);
        page.figure(study, chart, "requests");
    }
}

/// Adds a section for each metric that matters.
fn sections(page: &mut HtmlReport, study: &Study<'_>, conclusion: &Conclusion<'_>) {
    for metric in &sheets::detailed_metrics(study) {
        page.element("h2", &capitalised(&study.label(metric)));
        page.paragraph("aside", &metric.meaning());
        let rows = study.scorecard.rows_of(metric);
        let is_drawn = conclusion.first().exhibits.iter().any(|it| it.row.metric == *metric);
        if !is_drawn && !rows.is_empty() {
            let sentence = about(study, &rows);
            page.element("p", &sentence.text);
            page.figure(study, plots::chart(study, &sentence), &metric.name());
        }
        page.sheet(&sheets::details(study, metric));
        page.sheet(&sheets::differences(study, metric));
        if *metric == study.downtime {
            add_downtime_charts(page, study);
        }
    }
}

fn add_downtime_charts(page: &mut HtmlReport, study: &Study<'_>) {
    if let Some(chart) = plots::phases(study) {
        page.element("h3", &chart.title);
        page.figure(study, chart, "phases");
    }
    if study.is_comparison()
        && let Some(chart) = plots::cumulative(study, &study.downtime)
    {
        page.element("h3", &chart.title);
        page.figure(study, chart, "distribution");
    }
}

fn appendix(page: &mut HtmlReport, study: &Study<'_>) {
    if study.is_comparison() {
        page.element("h2", &all_metrics_heading());
        page.sheet(&sheets::typical_values(study, VARIANTS));
    } else {
        page.element("h2", &tr!("Metrics", "各项指标"));
        let (flags, numbers): (Vec<_>, Vec<_>) =
            study.metrics().into_iter().partition(Metric::is_flag);
        let mut sheet = sheets::metrics(study, &numbers);
        for (row, metric) in sheet.rows.iter_mut().zip(&numbers) {
            row[0] = study.label(metric);
        }
        page.sheet(&sheet);
        page.sheet(&sheets::flags(study, &flags));
    }
    for index in 0..study.results.grid.scenario_count() {
        let source = study.provenance.source(index);
        page.element("h2", &tr!("Scenario {}", "场景 {}", source.shown));
        page.preformatted(&source.text);
    }
    page.element("h2", &tr!("Repeat the experiment", "重做实验"));
    let origin = Origin::of(study);
    page.preformatted(&origin.command);
    page.paragraph("aside", &origin.text());
}

#[derive(Default)]
struct HtmlReport {
    body: String,
}

impl HtmlReport {
    fn into_document(self, title: &str) -> String {
        format!(
            "<!doctype html>\n<html lang=\"{}\"><head><meta charset=\"utf-8\">\
             <meta name=\"viewport\" content=\"width=device-width\">\n<title>{}</title>\n\
             <style>\n{STYLE}</style></head>\n<body>\n{}</body></html>\n",
            Lang::current().name(),
            escape(title),
            self.body
        )
    }

    fn element(&mut self, tag: &str, text: &str) {
        let _ = writeln!(self.body, "<{tag}>{}</{tag}>", markup(text));
    }

    fn paragraph(&mut self, class: &str, text: &str) {
        let _ = writeln!(self.body, "<p class=\"{class}\">{}</p>", markup(text));
    }

    fn preformatted(&mut self, text: &str) {
        let _ = writeln!(self.body, "<pre>{}</pre>", escape(text));
    }

    /// Adds a chart, and a link that saves it with its title.
    fn figure(&mut self, study: &Study<'_>, chart: Chart, name: &str) {
        let name = name.replace(|c: char| !c.is_alphanumeric(), "-");
        let _ = writeln!(
            self.body,
            "<figure>{}<figcaption><a download=\"{name}.svg\" href=\"{}\">{}</a>\
             </figcaption></figure>",
            chart.svg_without_title().trim(),
            data_url(&plots::signed(study, chart)),
            tr!("Save for a slide (SVG)", "保存为幻灯片用图（SVG）")
        );
    }

    fn sheet(&mut self, sheet: &Sheet) {
        if sheet.rows.is_empty() {
            return;
        }
        self.body += "<div class=\"wide\"><table>\n";
        if sheet.titles.iter().any(|title| !title.is_empty()) {
            self.cells("th", &sheet.titles, sheet.labels);
            self.body += "</tr>\n";
        }
        for (index, row) in sheet.rows.iter().enumerate() {
            self.cells("td", row, sheet.labels);
            if let Some((tone, text)) = sheet.remarks.get(index) {
                let class = match tone {
                    Tone::Good => "label good",
                    Tone::Bad => "label bad",
                    _ => "label aside",
                };
                let _ = write!(self.body, "<td class=\"{class}\">{}</td>", escape(text));
            }
            self.body += "</tr>\n";
        }
        self.body += "</table></div>\n";
    }

    /// Begins a row of a table.
    fn cells(&mut self, tag: &str, cells: &[String], labels: usize) {
        self.body += "<tr>";
        for (i, cell) in cells.iter().enumerate() {
            let class = if i < labels { " class=\"label\"" } else { "" };
            let _ = write!(self.body, "<{tag}{class}>{}</{tag}>", escape(cell));
        }
    }
}

fn data_url(svg: &str) -> String {
    let mut url = "data:image/svg+xml,".to_string();
    for byte in svg.bytes() {
        if byte.is_ascii_alphanumeric() || b" ,.-=/:".contains(&byte) {
            url.push(byte.into());
        } else {
            let _ = write!(url, "%{byte:02X}");
        }
    }
    url
}

/// Escapes a text, and turns words in backticks into code.
fn markup(text: &str) -> String {
    let mut html = escape(text);
    if html.matches('`').count().is_multiple_of(2) {
        while html.contains('`') {
            html = html.replacen('`', "<code>", 1).replacen('`', "</code>", 1);
        }
    }
    html
}

fn escape(text: &str) -> String {
    let text = printable(text);
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}
