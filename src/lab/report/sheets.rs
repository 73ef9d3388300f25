//! The tables of an experiment's report, for the terminal and for the web page.

use super::conclusion::Conclusion;
use super::spark::{Glyphs, spark};
use super::study::{Study, scale};
use super::topics::{main_topic, topics};
use super::{Scale, verdict::trials};
use crate::base::{Lang, tr};
use crate::explain::experience::MIN_P99_SAMPLE;
use crate::lab::bounds::{Sample, Value};
use crate::lab::metric::{self, EndDependence, FAILED, FAILOVERS, GAP, GAP_OF, LOST, LOST_OF};
use crate::lab::metric::{BUS_BYTES, DOWNTIME, FAILED_SHARE, OUTAGE, OUTAGES, PHASE, TWO_MASTERS};
use crate::lab::metric::{FIRST_FAILOVER, FIRST_WRITE, INCIDENTS, NEW_MASTER, SLOTS_SERVED};
use crate::lab::remaining::RESAMPLES;
use crate::lab::stats::{Interval, Summary};
use crate::report::{Column, Table, grouped};
use crate::trace::phase::Phase;

/// The width of the picture of a distribution.
const SPARK_WIDTH: usize = 16;
/// The number of metrics that fit side by side.
const MAX_TOPICS: usize = 3;

/// A table whose first columns are labels, and whose others are numbers.
pub(super) struct Sheet {
    pub titles: Vec<String>,
    pub labels: usize,
    pub rows: Vec<Vec<String>>,
    /// The number of rows that were left out.
    pub omitted: usize,
}

impl Sheet {
    pub fn new(labels: Vec<String>, numbers: Vec<String>) -> Sheet {
        let count = labels.len();
        Sheet { titles: [labels, numbers].concat(), labels: count, rows: Vec::new(), omitted: 0 }
    }

    pub fn table(&self) -> Table {
        let column = |(i, title): (usize, &String)| {
            if i < self.labels { Column::left(title) } else { Column::right(title) }
        };
        let mut table = Table::new(self.titles.iter().enumerate().map(column));
        for row in &self.rows {
            table.row(row);
        }
        table
    }
}

fn median_title() -> String {
    tr!("median", "中位数")
}

fn max_title() -> String {
    tr!("max", "最大")
}

fn interval_title() -> String {
    tr!("95% interval", "95% 区间")
}

fn quantiles(sample: &Sample, scale: Scale, shares: &[f64]) -> Vec<String> {
    let is_known = !sample.is_blank() || scale != Scale::Time;
    let at = |q: f64| if is_known { sample.quantile(q) } else { None };
    shares.iter().map(|&q| scale.cell(at(q))).collect()
}

/// Writes `8.30..8.52 s`. An end that depends on trials that did not recover is `?`.
fn interval(interval: Interval, scale: Scale) -> String {
    let end = |x: f64| if x.is_nan() { "?".into() } else { scale.exact(x) };
    let low = end(interval.low);
    let high = end(interval.high);
    match (low.split_once(' '), high.split_once(' ')) {
        (Some((number, unit)), Some((_, same))) if unit == same => format!("{number}..{high}"),
        _ => format!("{low}..{high}"),
    }
}

/// Returns the main table, with about `most` rows at most.
pub(super) fn overview(study: &Study<'_>, most: usize, has_sparks: bool) -> Sheet {
    if study.is_comparison() {
        variants(study, most)
    } else {
        distributions(study, most, has_sparks)
    }
}

/// Lists the main metrics of an experiment without sweeps.
fn distributions(study: &Study<'_>, most: usize, has_sparks: bool) -> Sheet {
    let mut titles = vec![median_title(), "p90".into(), max_title()];
    if has_sparks {
        titles.push(String::new());
    }
    let mut sheet = Sheet::new(vec![String::new()], titles);
    for (label, metric) in main_rows(study, most) {
        let sample = study.sample(0, &metric);
        let mut row = vec![label];
        row.extend(quantiles(&sample, scale(&metric), &[0.5, 0.9, 1.0]));
        if has_sparks
            && let [low, .., high] = sample.exact()
            && low < high
            && !metric.starts_with(PHASE)
        {
            row.push(spark(sample.exact(), *low, *high, SPARK_WIDTH, Glyphs::Unicode));
        }
        sheet.rows.push(row);
    }
    sheet
}

/// Returns the label and the metric of each row of [`distributions`].
fn main_rows(study: &Study<'_>, most: usize) -> Vec<(String, String)> {
    let row = |metric: &str| (study.label(metric), metric.to_string());
    if !study.asked_metrics.is_empty() {
        let numbers = study
            .asked_metrics
            .iter()
            .filter(|metric| EndDependence::of(metric) != EndDependence::Flag);
        let shown = |metric: &String| {
            if metric.starts_with(INCIDENTS) { row(DOWNTIME) } else { row(metric) }
        };
        return numbers.map(shown).collect();
    }
    let mut rows = Vec::new();
    if study.shows_outage() {
        rows.push(row(study.outage));
    }
    for (phase, metric) in usual_phases(study, 0) {
        rows.push((format!("  {}", phase.name()), metric));
    }
    rows.extend(first_write_row(study));
    if has_several_outages(study) {
        rows.extend([row(OUTAGES), row(DOWNTIME)]);
    }
    if study.has_occurred(TWO_MASTERS) {
        rows.push(row(TWO_MASTERS));
    }
    let failovers = study.sample(0, FAILOVERS);
    if let [fewest, .., most] = failovers.exact()
        && (fewest < most || *most > 1.0)
    {
        rows.push(row(FAILOVERS));
    }
    let clients = study.clients();
    let is_by_client = clients.len() > 1 && rows.len() + 2 * clients.len() <= most;
    for (total, prefix) in [(LOST, LOST_OF), (GAP, GAP_OF)] {
        if is_by_client {
            rows.extend(clients.iter().map(|client| row(&format!("{prefix}{client}"))));
        } else if study.has_metric(total) {
            rows.push(row(total));
        }
    }
    let mut others = topics(study);
    if !study.shows_outage() {
        rows.splice(..0, others.drain(..).map(row));
    } else if study.has_occurred(FAILED_SHARE) {
        others.insert(0, FAILED_SHARE);
    }
    let room = most.saturating_sub(rows.len());
    rows.extend(others.into_iter().take(room).map(row));
    rows
}

fn has_several_outages(study: &Study<'_>) -> bool {
    study.results.rows.iter().any(|row| metric::get(&row.metrics, OUTAGES) > Some(1.0))
}

/// Returns the row for the clients' part of the first failover, which follows the outage.
fn first_write_row(study: &Study<'_>) -> Option<(String, String)> {
    if study.outage != OUTAGE || study.clients().is_empty() || usual_phases(study, 0).is_empty() {
        return None;
    }
    let metric = usual_phase(study, 0, Phase::FirstWrite)?;
    Some((tr!("then first write", "随后首次写入"), metric))
}

/// Returns the phases of the outage that most failovers of a point have, each with its metric.
/// Empty unless the median outage is known, and is that of the first failover in most trials.
pub(super) fn usual_phases(study: &Study<'_>, point: usize) -> Vec<(Phase, String)> {
    if study.typical(point, study.outage).and_then(Value::exact).is_none() {
        return Vec::new();
    }
    let rows = study.trials(point);
    let explained = rows.iter().filter(|row| metric::is_outage_first_failover(&row.metrics));
    let mut phases = Vec::from_iter(Phase::ALL.into_iter().filter(|p| p.is_part_of_outage()));
    if study.outage == OUTAGE {
        if 2 * explained.count() <= rows.len() {
            return Vec::new();
        }
        phases.retain(|&phase| phase != Phase::FirstWrite);
    }
    phases
        .into_iter()
        .filter_map(|phase| Some((phase, usual_phase(study, point, phase)?)))
        .collect()
}

/// Returns the metric of a phase, if most trials of a point have it.
fn usual_phase(study: &Study<'_>, point: usize, phase: Phase) -> Option<String> {
    let metric = format!("{PHASE}{}", phase.key(study.has_sentinels(point)));
    let outages = study.sample(point, study.outage).exact().len();
    (2 * study.sample(point, &metric).exact().len() > outages).then_some(metric)
}

/// One column of [`variants`].
enum Statistic {
    Typical(String),
    Quantile(String, f64),
    NotRecovered,
    Failed,
}

impl Statistic {
    fn title(&self, study: &Study<'_>) -> String {
        match self {
            Statistic::Typical(metric) => {
                let label = study.label(metric);
                match EndDependence::of(metric) {
                    EndDependence::Time | EndDependence::Total => {
                        format!("{label}\n{}", median_title())
                    }
                    EndDependence::Count => tr!("{label}\nmean", "{label}\n平均"),
                    EndDependence::Flag => label,
                }
            }
            Statistic::Quantile(_, 0.0) => tr!("min", "最小"),
            Statistic::Quantile(_, 1.0) => max_title(),
            Statistic::Quantile(_, q) => format!("p{:.0}", q * 100.0),
            Statistic::NotRecovered => tr!("not\nrecovered", "未恢复"),
            Statistic::Failed => tr!("failed", "未通过"),
        }
    }

    /// Returns the metric of one client that this column shows in that client's row.
    fn of_client(&self, client: &str) -> Option<String> {
        match self {
            Statistic::Typical(metric) if metric == LOST => Some(format!("{LOST_OF}{client}")),
            Statistic::Typical(metric) if metric == GAP => Some(format!("{GAP_OF}{client}")),
            _ => None,
        }
    }

    fn cell(&self, study: &Study<'_>, point: usize) -> String {
        match self {
            Statistic::Typical(metric) => scale(metric).cell(study.typical(point, metric)),
            Statistic::Quantile(metric, q) => {
                quantiles(&study.sample(point, metric), scale(metric), &[*q]).concat()
            }
            Statistic::NotRecovered => grouped(study.not_recovered(point)),
            Statistic::Failed => grouped(study.count(point, FAILED)),
        }
    }
}

fn statistics(study: &Study<'_>) -> Vec<Statistic> {
    let points = study.points();
    let mut metrics = study.asked_metrics.clone();
    if metrics.is_empty() {
        let failovers = study.measured(FAILOVERS);
        let is_varied = failovers.windows(2).any(|pair| pair[0].value.low() != pair[1].value.low());
        let is_telling = is_varied && points.iter().all(|&point| study.not_recovered(point) == 0);
        let mut names = Vec::new();
        let mut topics = topics(study);
        if study.shows_outage() {
            names.push(study.outage);
            names.extend(has_several_outages(study).then_some(DOWNTIME));
            names.extend(is_telling.then_some(FAILOVERS));
            names.extend([LOST, GAP]);
            let main = Conclusion::of(study).main.metric;
            names.extend(topics.into_iter().find(|topic| *topic == main));
        } else if main_topic(study).is_some() || !study.has_occurred(BUS_BYTES) {
            topics.truncate(MAX_TOPICS);
            names = topics;
            names.extend(study.has_occurred(LOST).then_some(LOST));
        } else {
            names.extend([BUS_BYTES, LOST, GAP]);
        }
        metrics = names.into_iter().filter(|m| study.has_metric(m)).map(String::from).collect();
        if metrics.is_empty() {
            metrics.push(FAILOVERS.into());
        }
    }
    let has_p99 = points.iter().all(|&point| study.trials(point).len() as u64 >= MIN_P99_SAMPLE);
    let mut columns = Vec::new();
    for (i, metric) in metrics.into_iter().enumerate() {
        columns.push(Statistic::Typical(metric.clone()));
        if i == 0 && EndDependence::of(&metric) != EndDependence::Flag {
            let [tail, worst] =
                if metric.starts_with(INCIDENTS) { [0.01, 0.0] } else { [0.99, 1.0] };
            if has_p99 {
                columns.push(Statistic::Quantile(metric.clone(), tail));
            }
            columns.push(Statistic::Quantile(metric, worst));
        }
    }
    if points.iter().any(|&point| study.not_recovered(point) > 0) {
        columns.push(Statistic::NotRecovered);
    }
    let is_asked = study.asked_metrics.iter().any(|metric| metric == FAILED);
    if !is_asked && study.results.rows.iter().any(|row| !row.ok) {
        columns.push(Statistic::Failed);
    }
    columns
}

/// Lists the variants of a comparison. Each client has its own row if there is room.
fn variants(study: &Study<'_>, most: usize) -> Sheet {
    let columns = statistics(study);
    let mut points = study.points();
    let mut clients = study.clients();
    let is_by_client =
        study.asked_metrics.is_empty() && clients.len() > 1 && points.len() * clients.len() <= most;
    let mut labels = study.keys();
    if is_by_client {
        labels.push(tr!("client", "客户端"));
    } else {
        clients.clear();
    }
    let mut sheet = Sheet::new(labels, columns.iter().map(|column| column.title(study)).collect());
    if points.len() > most {
        sheet.omitted = points.drain(most - 1..).count();
    }
    for point in points {
        let mut labels = study.values_at(point);
        let mut cells: Vec<String> = columns.iter().map(|c| c.cell(study, point)).collect();
        let mut own = clients.clone();
        own.retain(|client| study.typical(point, &format!("{LOST_OF}{client}")).is_some());
        if own.is_empty() {
            labels.resize(sheet.labels, "-".into());
            sheet.rows.push([labels, cells].concat());
            continue;
        }
        for client in own {
            for (cell, column) in cells.iter_mut().zip(&columns) {
                if let Some(metric) = column.of_client(client) {
                    *cell = Statistic::Typical(metric).cell(study, point);
                }
            }
            sheet.rows.push([&labels[..], &[client.into()], &cells].concat());
            // Only the first row of a variant has what its clients share.
            labels.fill(String::new());
            cells.fill(String::new());
        }
    }
    sheet
}

/// Returns the name that `--metric` takes or, in Chinese, the label.
fn name_or_label(study: &Study<'_>, metric: &str) -> String {
    match Lang::current() {
        Lang::En => metric::display_name(metric),
        Lang::Zh => study.label(metric),
    }
}

/// Returns an empty table for rows of [`all_statistics`].
pub(super) fn statistics_sheet(labels: Vec<String>) -> Sheet {
    Sheet::new(
        labels,
        vec!["n".into(), median_title(), interval_title(), "p90".into(), max_title()],
    )
}

pub(super) fn all_statistics(
    sample: &Sample,
    summary: Option<&Summary>,
    scale: Scale,
) -> Vec<String> {
    let mut cells = quantiles(sample, scale, &[0.5, 0.9, 1.0]);
    cells.insert(1, summary.map_or("-".into(), |s| interval(s.median_interval, scale)));
    cells.insert(0, grouped(sample.exact().len()));
    cells
}

fn statistics_at(study: &Study<'_>, point: usize, metric: &str) -> Vec<String> {
    let sample = study.sample(point, metric);
    let summary = match study.results.summary_of(point, stored_name(study, point, metric)) {
        Some(summary) => Some(summary.clone()),
        None => sample.summary(metric, study.trials(point).len(), RESAMPLES),
    };
    all_statistics(&sample, summary.as_ref(), scale(metric))
}

/// Returns the name of a metric in JSON. It seeds the bootstrap, so both get the same intervals.
fn stored_name<'m>(study: &Study<'_>, point: usize, metric: &'m str) -> &'m str {
    match metric {
        FIRST_FAILOVER if study.results.summary_of(point, FIRST_WRITE).is_some() => FIRST_WRITE,
        FIRST_FAILOVER if study.has_sentinels(point) => NEW_MASTER,
        FIRST_FAILOVER => SLOTS_SERVED,
        _ => metric,
    }
}

/// Lists these metrics of an experiment without sweeps. None of them is a flag.
pub(super) fn metrics(study: &Study<'_>, metrics: &[String]) -> Sheet {
    let mut sheet = statistics_sheet(vec![String::new()]);
    for metric in metrics {
        let label = name_or_label(study, metric);
        sheet.rows.push([vec![label], statistics_at(study, 0, metric)].concat());
    }
    sheet
}

/// Says in how many trials of an experiment without sweeps each flag is set.
pub(super) fn flags(study: &Study<'_>, flags: &[String]) -> Sheet {
    let mut sheet = Sheet::new(vec![String::new()], vec![String::new()]);
    for flag in flags {
        sheet.rows.push(vec![study.label(flag), share(study, 0, flag)]);
    }
    sheet
}

fn share(study: &Study<'_>, point: usize, flag: &str) -> String {
    let set = grouped(study.count(point, flag));
    let all = trials(study.sample(point, flag).len());
    tr!("{set} of {all}", "{all}中的 {set} 次")
}

/// Lists all statistics of one metric in each variant.
pub(super) fn details(study: &Study<'_>, metric: &str) -> Sheet {
    let is_flag = EndDependence::of(metric) == EndDependence::Flag;
    let mut sheet = statistics_sheet(study.keys());
    if is_flag {
        sheet = Sheet::new(study.keys(), vec![String::new()]);
    }
    for point in study.points() {
        let cells = if is_flag {
            vec![share(study, point, metric)]
        } else {
            statistics_at(study, point, metric)
        };
        sheet.rows.push([study.values_at(point), cells].concat());
    }
    sheet
}

/// Compares one metric in each variant with the first one, seed by seed.
pub(super) fn differences(study: &Study<'_>, metric: &str) -> Sheet {
    let title = tr!("median difference to the first row", "与第一行之差的中位数");
    let mut sheet = Sheet::new(study.keys(), vec![title, interval_title()]);
    let scale = scale(metric);
    for point in study.points().into_iter().filter(|&point| point > 0 && scale != Scale::Share) {
        let label = &study.results.grid.points[point].label;
        let name = format!("paired {} {label}", stored_name(study, point, metric));
        if let Some(difference) = study.differences(point, 0, metric).summary(&name, RESAMPLES) {
            let sign = if difference.median > 0.0 { "+" } else { "" };
            let median = format!("{sign}{}", scale.exact(difference.median));
            let cells = vec![median, interval(difference.interval, scale)];
            sheet.rows.push([study.values_at(point), cells].concat());
        }
    }
    sheet
}

/// Lists the typical value of the metrics in the first `most` variants.
pub(super) fn typical_values(study: &Study<'_>, most: usize) -> Sheet {
    let mut points = study.points();
    points.truncate(most);
    let names = points.iter().map(|&point| study.values_label(point)).collect();
    let mut sheet = Sheet::new(vec![study.keys().join(" / ")], names);
    for metric in study.metrics() {
        let mut label = study.label(&metric);
        if EndDependence::of(&metric) == EndDependence::Count {
            label = tr!("mean {label}", "{label}（平均）");
        }
        let cells = points.iter().map(|&point| scale(&metric).cell(study.typical(point, &metric)));
        sheet.rows.push([label].into_iter().chain(cells).collect());
    }
    sheet
}

/// Returns the metrics that get a section of their own in a detailed comparison.
pub(super) fn detailed_metrics(study: &Study<'_>) -> Vec<String> {
    let mut metrics = study.asked_metrics.clone();
    if metrics.is_empty() {
        metrics = study.results.metrics(&[]);
        metrics.retain(|metric| !metric::is_internal_timer(metric));
        if study.has_metric(GAP) {
            metrics.push(GAP.into());
        }
        if study.results.rows.iter().any(|row| !row.ok) {
            metrics.push(FAILED.into());
        }
    }
    metrics
}
