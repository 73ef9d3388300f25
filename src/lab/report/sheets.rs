//! The tables of an experiment's report, for the terminal and for the web page.

use super::scorecard::{Role, Row};
use super::{Scale, study::Study, verdict::trials};
use crate::binomial::{CONFIDENCE, quantile_ranks};
use crate::bounds::{Sample, Value};
use crate::metric::{self, EndDependence, Metric};
use crate::stats::{Interval, Summary};
use engine::base::{Lang, tr};
use engine::trace::phase::Phase;
use support::{Cell, Column, DEFAULT_WIDTH, Table, Tone, grouped, width};

/// The width to which words are wrapped, so that a remark stays beside its numbers.
const NARROW: usize = 12;
/// The space before each column.
const GAP: usize = 2;

/// A table whose first columns are labels, and whose others are numbers.
pub struct Sheet {
    pub titles: Vec<String>,
    pub labels: usize,
    pub rows: Vec<Vec<String>>,
    /// What follows the numbers of each row, if anything does.
    pub remarks: Vec<(Tone, String)>,
    /// The number of rows that were left out.
    pub omitted: usize,
}

impl Sheet {
    pub fn new(labels: Vec<String>, numbers: Vec<String>) -> Sheet {
        let count = labels.len();
        let titles = [labels, numbers].concat();
        Sheet { titles, labels: count, rows: Vec::new(), remarks: Vec::new(), omitted: 0 }
    }

    /// Returns the width that is left for the names of variants, if the first label and the remarks
    /// give way.
    fn room_for_names(&self) -> usize {
        let mut used = 2 * (NARROW + GAP) + 2 * GAP;
        for column in self.labels..self.titles.len() {
            let cells = self.rows.iter().chain([&self.titles]).map(|row| width(&row[column]));
            used += cells.max().unwrap_or(0) + GAP;
        }
        DEFAULT_WIDTH.saturating_sub(used).max(NARROW)
    }

    pub fn table(&self) -> Table {
        let column = |(i, title): (usize, &String)| match i {
            _ if i >= self.labels => Column::right(title),
            _ if self.remarks.is_empty() => Column::left(title),
            0 => Column::narrow(title, NARROW),
            _ => Column::narrow(title, self.room_for_names()),
        };
        let columns = self.titles.iter().enumerate().map(column);
        let mut table = Table::new(columns.chain([Column::narrow("", NARROW)]));
        for (index, row) in self.rows.iter().enumerate() {
            let remark = self.remarks.get(index).map(|(tone, text)| Cell::new(*tone, text));
            table.row(row.iter().map(Cell::from).chain(remark));
        }
        table
    }
}

fn interval_title() -> String {
    tr!("95% interval", "95% 区间")
}

fn quantile_cell(sample: &Sample, scale: Scale, q: f64) -> String {
    let is_known = !sample.is_blank() || scale != Scale::Time;
    scale.cell(if is_known { sample.supported_quantile(q) } else { None })
}

/// Writes the interval of the median of `count` values: `8.30..8.52 s`. An end that depends on
/// trials that did not recover is `?`. Too few values have none.
fn interval(interval: Interval, count: usize, scale: Scale) -> String {
    if quantile_ranks(count, 0.5).confidence < CONFIDENCE {
        return "-".into();
    }
    let end = |x: f64| if x.is_nan() { "?".into() } else { scale.exact(x) };
    let low = end(interval.low);
    let high = end(interval.high);
    match (low.split_once(' '), high.split_once(' ')) {
        (Some((number, unit)), Some((_, same))) if unit == same => format!("{number}..{high}"),
        _ => format!("{low}..{high}"),
    }
}

/// Returns the phases of the downtime that most failovers of a point have, each with its metric.
/// Empty unless the median downtime is known, and is that of the first failover in most trials.
pub(super) fn usual_phases(study: &Study<'_>, point: usize) -> Vec<(Phase, Metric)> {
    if study.centre(point, &study.downtime).and_then(Value::exact).is_none() {
        return Vec::new();
    }
    let rows = study.trials(point);
    let explained = rows.iter().filter(|row| metric::is_outage_first_failover(&row.metrics));
    let mut phases = Vec::from_iter(Phase::ALL.into_iter().filter(|p| p.is_part_of_outage()));
    if study.downtime == Metric::Downtime {
        if 2 * explained.count() <= rows.len() {
            return Vec::new();
        }
        phases.retain(|&phase| phase != Phase::FirstWrite);
    }
    let outages = study.sample(point, &study.downtime).exact().len();
    let by_sentinels = study.has_sentinels(point);
    let all = phases.into_iter().map(|phase| (phase, Metric::of_phase(phase, by_sentinels)));
    all.filter(|(_, metric)| 2 * study.sample(point, metric).exact().len() > outages).collect()
}

/// Returns the name that `--metric` takes or, in Chinese, the label.
fn name_or_label(study: &Study<'_>, metric: &Metric) -> String {
    match Lang::current() {
        Lang::En => metric.display_name(),
        Lang::Zh => study.label(metric),
    }
}

/// Returns an empty table for rows of [`all_statistics`].
pub(super) fn statistics_sheet(labels: Vec<String>) -> Sheet {
    let median = tr!("median", "中位数");
    let max = tr!("max", "最大");
    Sheet::new(labels, vec!["n".into(), median, interval_title(), "p90".into(), max])
}

pub(super) fn all_statistics(
    sample: &Sample,
    summary: Option<&Summary>,
    scale: Scale,
) -> Vec<String> {
    vec![
        grouped(sample.exact().len()),
        quantile_cell(sample, scale, 0.5),
        summary.map_or("-".into(), |it| interval(it.median_interval, sample.len(), scale)),
        quantile_cell(sample, scale, 0.9),
        quantile_cell(sample, scale, 1.0),
    ]
}

fn statistics_at(study: &Study<'_>, point: usize, metric: &Metric) -> Vec<String> {
    let sample = study.sample(point, metric);
    all_statistics(&sample, sample.summary(study.trials(point).len()).as_ref(), metric.scale())
}

/// Lists these metrics of an experiment without sweeps. None of them is a flag.
pub(super) fn metrics(study: &Study<'_>, metrics: &[Metric]) -> Sheet {
    let mut sheet = statistics_sheet(vec![String::new()]);
    for metric in metrics {
        let label = name_or_label(study, metric);
        sheet.rows.push([vec![label], statistics_at(study, 0, metric)].concat());
    }
    sheet
}

/// Says in how many trials of an experiment without sweeps each flag is set.
pub(super) fn flags(study: &Study<'_>, flags: &[Metric]) -> Sheet {
    let mut sheet = Sheet::new(vec![String::new()], vec![String::new()]);
    for flag in flags {
        sheet.rows.push(vec![study.label(flag), share(study, 0, flag)]);
    }
    sheet
}

fn share(study: &Study<'_>, point: usize, flag: &Metric) -> String {
    let set = grouped(study.count(point, flag));
    let all = trials(study.sample(point, flag).len());
    tr!("{set} of {all}", "{all}中的 {set} 次")
}

/// Lists all statistics of one metric in each variant.
pub(super) fn details(study: &Study<'_>, metric: &Metric) -> Sheet {
    let is_flag = metric.is_flag();
    let mut sheet = if is_flag {
        Sheet::new(study.keys(), vec![String::new()])
    } else {
        statistics_sheet(study.keys())
    };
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
pub(super) fn differences(study: &Study<'_>, metric: &Metric) -> Sheet {
    let title = tr!("median difference to the first", "与第一种取值之差的中位数");
    let mut sheet = Sheet::new(study.keys(), vec![title, interval_title()]);
    let scale = metric.scale();
    let faults = study.faults.len().max(1);
    for point in study.points().into_iter().filter(|&point| point >= faults && !metric.is_flag()) {
        let pairs = study.differences(point, point % faults, metric);
        if let Some(difference) = pairs.summary() {
            let sign = if difference.median > 0.0 { "+" } else { "" };
            let median = format!("{sign}{}", scale.exact(difference.median));
            let cells = vec![median, interval(difference.interval, pairs.len(), scale)];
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
        if metric.dependence() == EndDependence::Count {
            label = tr!("mean {label}", "{label}（平均）");
        }
        let cells = points.iter().map(|&point| metric.scale().cell(study.centre(point, &metric)));
        sheet.rows.push([label].into_iter().chain(cells).collect());
    }
    sheet
}

/// Returns the metrics that get a section of their own in a detailed comparison.
pub(super) fn detailed_metrics(study: &Study<'_>) -> Vec<Metric> {
    let is_detailed = |row: &&Row| match row.role {
        Role::Asked => true,
        Role::Harm => study.asked_metrics.is_empty() && row.has_occurred(),
        Role::Cost | Role::Figure => false,
    };
    let rows = study.scorecard.rows.iter().filter(is_detailed);
    let mut metrics = Vec::from_iter(rows.map(|row| row.metric.clone()));
    metrics.dedup();
    if study.asked_metrics.is_empty() && study.results.rows.iter().any(|row| !row.ok) {
        metrics.push(Metric::Failed);
    }
    metrics
}
