//! The report of an experiment as text: one table per metric with a row for each point of the grid,
//! and a heat map of the medians if there are two sweeps. For a grid with a single point, one table
//! lists all metrics.

use std::collections::BTreeSet;

use super::columns::Table;
use super::rows::{SummaryTable, TrialRow, metric_heads, metric_row};
use super::spark::{Glyphs, spark};
use super::verdict;
use crate::lab::bounds::{Differences, Sample, Value};
use crate::lab::experiment::{Grid, Point, Shard, samples};
use crate::lab::metric::{self, Kind, NEW_MASTER, OUTAGE_AT_LEAST, RECOVERED, SLOTS_SERVED};
use crate::lab::report::{name, number};
use crate::lab::samples::{Samples, Unit};
use crate::lab::stats::{Bootstrap, Summary, sorted};
use crate::lab::{parallel::par_filter_map, remaining::Progress};

/// The results of an experiment.
#[derive(Debug)]
pub struct Results<'a> {
    pub grid: &'a Grid,
    /// Sorted by point, then by trial.
    pub rows: Vec<TrialRow>,
    /// The measured values. Trials that have not recovered lack some.
    pub samples: Samples,
    /// The statistics of all trials, including those that have not recovered.
    pub summary: SummaryTable,
    /// Warnings for readers of the report.
    pub notes: Vec<String>,
}

/// The metrics that get their own table by default, if they have any values. Bus traffic is only
/// shown if there is no outage, because it depends on how long the run goes on after one.
pub const MAIN: &[&str] = &[
    "slots_served",
    "new_master",
    "pfail_first",
    "fail_first",
    "won",
    "n_writes_lost",
    "n_failovers",
    "bytes_bus_per_s",
];

impl<'a> Results<'a> {
    /// Summarises the rows, which may be in any order.
    pub fn new(grid: &'a Grid, mut rows: Vec<TrialRow>, bootstrap: Bootstrap) -> Results<'a> {
        grid.in_order(&mut rows);
        let notes = mark_older_trials(&mut rows).into_iter().collect();
        let samples = samples(&rows);
        let mut results = Results { grid, rows, samples, summary: SummaryTable::new(), notes };
        results.summary = results.summarise(bootstrap);
        results
    }

    fn summarise(&self, bootstrap: Bootstrap) -> SummaryTable {
        let metrics = self.known();
        let mut table = SummaryTable::new();
        for (point, Point { label, .. }) in self.grid.points.iter().enumerate() {
            let trials = self.trials(point).len();
            if trials == 0 {
                continue;
            }
            let summaries = par_filter_map(metrics.len(), |i| {
                let metric = metrics[i];
                let sample = Some(self.sample(point, metric)).filter(|s| !s.is_blank())?;
                let mut summary =
                    sample.summary(&format!("{label} {metric}"), trials, bootstrap)?;
                if point > 0 {
                    let name = format!("paired {metric} {label}");
                    summary.difference = self.paired(point, metric).summary(&name, bootstrap);
                }
                Some((metric.to_string(), summary))
            });
            table.insert(label.clone(), summaries.into_iter().collect());
        }
        table
    }

    /// Returns the trials of a point.
    pub(super) fn trials(&self, point: usize) -> &[TrialRow] {
        let label = &self.grid.points[point].label;
        let mut points = self.rows.chunk_by(|a, b| a.variant == b.variant);
        points.find(|rows| rows[0].variant == *label).unwrap_or_default()
    }

    /// Returns what the trials of a point say about a metric.
    pub(super) fn sample(&self, point: usize, metric: &str) -> Sample {
        self.trials(point).iter().filter_map(|row| metric::value(&row.metrics, metric)).collect()
    }

    /// Returns the number of a point's trials that have not recovered.
    pub(super) fn not_recovered(&self, point: usize) -> usize {
        verdict::not_recovered(self.trials(point))
    }

    /// Returns a metric's median at a point, if anything is known about it.
    pub(super) fn median(&self, point: usize, metric: &str) -> Option<Value> {
        self.summary_of(point, metric)?;
        self.sample(point, metric).quantile(0.5)
    }

    /// Returns the differences in a metric between a point and the first point, seed by seed.
    fn paired(&self, point: usize, name: &str) -> Differences {
        let first = self.trials(0);
        let mut differences = Differences::default();
        for row in self.trials(point) {
            if let Ok(pair) = first.binary_search_by_key(&row.trial, |r| r.trial)
                && let Some(here) = metric::value(&row.metrics, name)
                && let Some(there) = metric::value(&first[pair].metrics, name)
            {
                differences.push(here, there);
            }
        }
        differences
    }

    /// Returns the progress of the experiment, or `None` if it is finished.
    pub fn stopped_at(&self) -> Option<Progress> {
        Progress::of(self.grid, &self.rows, Shard::WHOLE)
    }

    /// Returns the metrics in `asked`. If that is empty, returns the metrics in [`MAIN`] that have
    /// values.
    pub fn metrics(&self, asked: &[String]) -> Vec<String> {
        if !asked.is_empty() {
            return asked.to_vec();
        }
        let has = |metric: &str| self.summary.values().any(|table| table.contains_key(metric));
        let has_outage = has(SLOTS_SERVED) || has(NEW_MASTER);
        let is_shown =
            |metric: &str| has(metric) && !(has_outage && Kind::of(metric) == Kind::Total);
        MAIN.iter().filter(|metric| is_shown(metric)).map(|metric| metric.to_string()).collect()
    }

    /// Returns the names of all metrics, sorted.
    pub fn known(&self) -> Vec<&str> {
        let all = self.samples.variants.values().flat_map(|v| v.metrics.keys().map(String::as_str));
        all.collect::<BTreeSet<_>>().into_iter().collect()
    }

    /// Returns the summary of a metric at a point, if it has values there.
    pub(super) fn summary_of(&self, point: usize, metric: &str) -> Option<&Summary> {
        self.summary.get(&self.grid.points[point].label)?.get(metric)
    }

    /// Returns a metric's measured values at a point, in the order of trials.
    pub fn values(&self, point: usize, metric: &str) -> &[f64] {
        let label = &self.grid.points[point].label;
        self.samples
            .variants
            .get(label)
            .and_then(|v| v.metrics.get(metric))
            .map_or(&[], Vec::as_slice)
    }

    /// Subtracts a metric's value at the first point from its value at `point`, for each seed that
    /// has both.
    pub fn differences(&self, point: usize, metric: &str) -> Vec<f64> {
        self.paired(point, metric).exact()
    }

    /// Returns the share of a point's trials that are [`ok`](TrialRow::ok).
    pub fn ok(&self, point: usize) -> f64 {
        let rows = self.trials(point);
        rows.iter().filter(|r| r.ok).count() as f64 / rows.len().max(1) as f64
    }

    /// Returns a short label for a point: its values without their keys.
    pub fn short(&self, point: usize) -> String {
        let p = &self.grid.points[point];
        let sweeps = self.grid.identity.sweeps.iter().zip(&p.at);
        let values: Vec<&str> = sweeps.map(|(s, &at)| s.values[at].as_str()).collect();
        if values.is_empty() { p.label.clone() } else { values.join(" x ") }
    }
}

/// Older versions did not record whether a trial recovered. Marks their trials as not recovered if
/// a failover was left unfinished, or is missing although other trials have one. Returns a note if
/// there are such trials.
fn mark_older_trials(rows: &mut [TrialRow]) -> Option<String> {
    let has_outage = |row: &TrialRow| {
        [SLOTS_SERVED, NEW_MASTER].iter().any(|name| metric::get(&row.metrics, name).is_some())
    };
    let is_outage_usual = rows.iter().any(has_outage);
    let mut marked = 0;
    for row in rows.iter_mut().filter(|row| !row.metrics.contains_key(RECOVERED)) {
        let is_unfinished = metric::get(&row.metrics, "n_elections_without_winner") > Some(0.0);
        if !has_outage(row) && (is_outage_usual || is_unfinished) {
            row.metrics.insert(RECOVERED.into(), Some(0.0));
            marked += 1;
        }
    }
    (marked > 0).then(|| {
        format!(
            "an older version stored {} without a finished failover, which count as not \
             recovered. Repeat the experiment in a new folder to measure them",
            verdict::trials(marked)
        )
    })
}

/// Formats the report. The bootstrap argument is unused, because `r` already contains all
/// confidence intervals.
pub fn text(r: &Results<'_>, asked: &[String], _: Bootstrap, glyphs: Glyphs) -> String {
    let stopped = r.stopped_at();
    let mut out: String = r.notes.iter().map(|note| format!("note: {note}\n")).collect();
    let name = &r.grid.identity.scenario;
    let points = r.grid.points.len();
    let recovered = if verdict::not_recovered(&r.rows) == 0 { ", all recovered" } else { "" };
    let mut trials = verdict::trials(r.rows.len());
    if points == 1 {
        if let Some(progress) = stopped {
            out += &format!("{progress}; stopped early\n");
        }
        out += &format!("{}: {trials}{recovered}, times in ms\n", r.grid.points[0].label);
    } else {
        if let Some(progress) = stopped {
            trials = progress.to_string();
        }
        let seed = r.grid.identity.first_seed;
        out += &format!("{name}: {points} points, {trials}{recovered}, first seed {seed}\n");
    }
    for paragraph in verdict::paragraphs(r) {
        out += &format!("{paragraph}\n");
    }
    if points == 1 {
        return out + &metrics_table(r, asked, glyphs);
    }
    for metric in r.metrics(asked) {
        out += &format!("\n{}\n", table(r, &metric, glyphs).trim_end());
        out.extend(heat_map(r, &metric, glyphs));
    }
    let failed: String = (0..points)
        .filter(|&p| r.ok(p) < 1.0 && !r.trials(p).is_empty())
        .map(|p| format!("  {} {:.1}%\n", r.grid.points[p].label, r.ok(p) * 100.0))
        .collect();
    if !failed.is_empty() {
        out += "\nTrials that met all expectations and invariants:\n";
    }
    out + failed.as_str()
}

/// Formats the only point of a grid, with one row per metric.
fn metrics_table(r: &Results<'_>, asked: &[String], glyphs: Glyphs) -> String {
    let mut metrics: Vec<&str> = asked.iter().map(String::as_str).collect();
    if asked.is_empty() {
        // The first lines of the report say what these metrics would.
        let is_told = |metric: &str| {
            metric == OUTAGE_AT_LEAST
                || Kind::of(metric) == Kind::Flag && !metric.starts_with(metric::MECHANISM)
        };
        metrics = r.known();
        metrics.retain(|metric| !is_told(metric) && r.summary_of(0, metric).is_some());
    }
    let mut results = String::new();
    let mut totals = String::new();
    let mut flags = String::new();
    for metric in metrics {
        let sample = r.sample(0, metric);
        let row = match r.summary_of(0, metric) {
            Some(summary) => metric_row(metric, summary, &sample, glyphs),
            None => format!("  {:<33} {:>6}\n", name(metric, 33), 0),
        };
        match Kind::of(metric) {
            Kind::Time | Kind::Count => results += &row,
            Kind::Total => totals += &row,
            Kind::Flag => flags += &format!("  {metric}: {}\n", share(r, 0, metric)),
        }
    }
    let mut out = String::new();
    if !results.is_empty() || !totals.is_empty() {
        out += &metric_heads();
    }
    out += &results;
    if !totals.is_empty() {
        out += &format!("These depend on the length of the run:\n{totals}");
    }
    out + &flags
}

/// Says in how many of a point's trials a flag is set.
pub(super) fn share(r: &Results<'_>, point: usize, flag: &str) -> String {
    let set = r.values(point, flag).iter().filter(|&&value| value == 1.0).count();
    format!("{set} of {}", verdict::trials(r.trials(point).len()))
}

/// Returns the unit of a metric as the heading of its table shows it.
pub(super) fn unit(metric: &str) -> String {
    let remark = if Kind::of(metric) == Kind::Total { ", over the whole run" } else { "" };
    format!("{}{remark}", Unit::of(metric).label())
}

fn table(r: &Results<'_>, metric: &str, glyphs: Glyphs) -> String {
    let n = r.grid.points.len();
    let keys: Vec<&str> = r.grid.identity.sweeps.iter().map(|s| s.key.as_str()).collect();
    let head = keys.join(" x ");
    let wide = (0..n)
        .map(|p| r.short(p).chars().count())
        .max()
        .unwrap_or(0)
        .max(head.chars().count())
        .min(48);
    if Kind::of(metric) == Kind::Flag {
        let row = |p| format!("  {:<wide$} {}\n", name(&r.short(p), wide), share(r, p, metric));
        return format!("{metric}\n{}", (0..n).map(row).collect::<String>());
    }
    let all: Vec<f64> = (0..n).flat_map(|p| r.values(p, metric)).copied().collect();
    let all = sorted(&all);
    let (low, high) = (all.first().copied().unwrap_or(0.0), all.last().copied().unwrap_or(0.0));
    let has_open_trials = verdict::not_recovered(&r.rows) > 0;
    let open_column =
        |cell: &str| if has_open_trials { format!(" {cell:>14}") } else { String::new() };
    let mut out = format!("{metric}, {}\n", unit(metric));
    let (head, heads) = (name(&head, wide), Table::Points.heads());
    let open = open_column("not recovered");
    out += &format!("  {head:<wide$}{open}{heads}  {} to {}\n", number(low), number(high));
    for p in 0..n {
        let shown = name(&r.short(p), wide);
        let open = open_column(&r.not_recovered(p).to_string());
        let Some(summary) = r.summary_of(p, metric) else {
            out += &format!("  {shown:<wide$}{open} {:>6}\n", 0);
            continue;
        };
        let sample = r.sample(p, metric);
        let cells = Table::Points.row(summary, &sample);
        let sparkline = spark(sample.exact(), low, high, 16, glyphs);
        out += format!("  {shown:<wide$}{open}{cells}  {sparkline}").trim_end();
        out += "\n";
    }
    out
}

/// The medians of a metric over two sweeps.
#[derive(Debug)]
pub struct Medians<'a> {
    /// Values of the first sweep.
    pub down: &'a [String],
    /// Values of the second sweep.
    pub across: &'a [String],
    /// Medians, row by row. `None` where the metric has no values, or where trials that have not
    /// recovered could change the median.
    pub cells: Vec<Option<f64>>,
}

/// Returns the medians of a metric as a grid, or `None` if there are not exactly two sweeps.
pub fn medians<'r>(r: &'r Results<'_>, metric: &str) -> Option<Medians<'r>> {
    let [down, across] = &r.grid.identity.sweeps[..] else { return None };
    let cells = (0..r.grid.points.len()).map(|p| r.median(p, metric)?.exact()).collect();
    Some(Medians { down: &down.values, across: &across.values, cells })
}

/// Returns the medians of a metric at all points, and their range. `None` if there are not exactly
/// two sweeps, or if there is no median to show.
pub(super) fn median_grid(r: &Results<'_>, metric: &str) -> Option<(Vec<Option<Value>>, f64, f64)> {
    if r.grid.identity.sweeps.len() != 2 || Kind::of(metric) == Kind::Flag {
        return None;
    }
    let cells: Vec<_> = (0..r.grid.points.len()).map(|p| r.median(p, metric)).collect();
    let low = cells.iter().flatten().map(|median| median.low()).reduce(f64::min)?;
    let high = cells.iter().flatten().map(|median| median.low()).reduce(f64::max)?;
    Some((cells, low, high))
}

fn heat_map(r: &Results<'_>, metric: &str, glyphs: Glyphs) -> Option<String> {
    let (cells, low, high) = median_grid(r, metric)?;
    let shades: &[char] = match glyphs {
        Glyphs::Unicode => &[' ', '░', '▒', '▓', '█'],
        Glyphs::Ascii => &[' ', '.', ':', '+', '#'],
    };
    let [a, b] = &r.grid.identity.sweeps[..] else { return None };
    let down = &a.values;
    let across = &b.values;
    let wide = down.iter().map(|v| v.chars().count()).max().unwrap_or(0).max(4);
    let mut out = format!("  medians: {} down, {} across\n  {:<wide$}", a.key, b.key, "");
    out.extend(across.iter().map(|v| format!(" {:>11}", name(v, 11))));
    out += "\n";
    for (i, v) in down.iter().enumerate() {
        out += &format!("  {v:<wide$}");
        for cell in &cells[i * across.len()..(i + 1) * across.len()] {
            let text = cell.map_or("-".into(), |x| {
                let share = if high > low { (x.low() - low) / (high - low) } else { 0.0 };
                let shade = shades[((share * shades.len() as f64) as usize).min(shades.len() - 1)];
                format!("{shade}{shade} {x:>8}")
            });
            out += &format!(" {text:>11}");
        }
        out += "\n";
    }
    Some(out)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lab::experiment::{FORMAT, Identity};
    use crate::lab::report::html;

    fn grid(sweeps: &[&str]) -> Grid {
        let identity = Identity {
            format: FORMAT,
            scenario: "idle".into(),
            title: "idle".into(),
            text: "title = \"idle\"\n[cluster]\nmasters = 3\n".into(),
            settings: Vec::new(),
            sweeps: sweeps.iter().map(|s| s.parse().unwrap()).collect(),
            first_seed: 1,
            trials: 20,
            precision: None,
        };
        Grid::new(identity).unwrap()
    }

    /// Returns 20 trials per grid point, with the metric increasing from one point to the next.
    fn rows(e: &Grid) -> Vec<TrialRow> {
        let row = |p: usize, i: u64| TrialRow {
            trial: i,
            seed: 1 + i,
            variant: e.points[p].label.clone(),
            ok: p != 1 || i > 0,
            digest: "0".into(),
            metrics: [("won".to_string(), Some(1000.0 * p as f64 + i as f64))].into(),
        };
        (0..e.points.len()).flat_map(|p| (0..20).rev().map(move |i| row(p, i))).collect()
    }

    #[test]
    fn points_are_compared_under_the_same_seeds() {
        let e = grid(&["cluster-node-timeout=1000,2000,5000"]);
        let b = Bootstrap { seed: 1, resamples: 100 };
        let r = Results::new(&e, rows(&e), b);
        assert_eq!(r.differences(2, "won"), vec![2000.0; 20]);
        let summary = |point: usize| &r.summary[&e.points[point].label]["won"];
        assert_eq!(
            (summary(0).difference, summary(2).difference.map(|d| d.median)),
            (None, Some(2000.0))
        );
        let t = text(&r, &[], b, Glyphs::Ascii);
        assert!(t.contains("+2000 (2000 .. 2000)") && t.contains("95.0%"), "{t}");
        assert!(t.lines().all(|l| l.chars().count() <= 140), "{t}");
        assert_eq!(
            t,
            text(&Results::new(&e, rows(&e).into_iter().rev().collect(), b), &[], b, Glyphs::Ascii)
        );
    }

    #[test]
    fn a_stopped_run_shows_its_progress() {
        let b = Bootstrap { seed: 1, resamples: 50 };
        for (sweeps, progress) in
            [(vec![], "7 of 20 trials"), (vec!["loss=0%,1%"], "7 of 40 trials")]
        {
            let e = grid(&sweeps);
            let r = Results::new(&e, rows(&e).into_iter().take(7).collect(), b);
            let (text, page) = (text(&r, &[], b, Glyphs::Ascii), html::page(&r, &[], b));
            assert!(text.lines().next().is_some_and(|head| head.contains(progress)), "{text}");
            assert!(page.contains(progress) && page.contains("stopped early"));
            assert_eq!(Results::new(&e, rows(&e), b).stopped_at(), None);
        }
    }

    #[test]
    fn two_sweeps_have_a_heat_map() {
        let e = grid(&["cluster-node-timeout=1000,2000", "loss=0%,1%"]);
        let b = Bootstrap { seed: 1, resamples: 50 };
        let r = Results::new(&e, rows(&e), b);
        let t = text(&r, &["won".into()], b, Glyphs::Ascii);
        assert!(
            t.contains("cluster-node-timeout down, loss across") && t.contains("##   3009.5"),
            "{t}"
        );
    }
}
