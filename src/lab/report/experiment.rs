//! The report of an experiment as text: one table per metric with a row for each point of the grid,
//! and a heat map of the medians if there are two sweeps. For a grid with a single point, one table
//! lists all metrics.

use std::collections::BTreeSet;

use super::columns::Table;
use super::rows::{SummaryTable, TrialRow, summarise, summary_text};
use super::spark::{Glyphs, spark};
use crate::lab::experiment::{Grid, Shard, samples};
use crate::lab::report::{name, number};
use crate::lab::samples::{Samples, Unit};
use crate::lab::stats::{Bootstrap, Difference, Summary, sorted};
use crate::lab::{parallel::par_map, remaining::Progress};

/// The results of an experiment.
#[derive(Debug)]
pub struct Results<'a> {
    pub grid: &'a Grid,
    /// Sorted by point, then by trial.
    pub rows: Vec<TrialRow>,
    pub samples: Samples,
    pub summary: SummaryTable,
    /// Warnings for readers of the report.
    pub notes: Vec<String>,
}

/// The metrics that get their own table by default, if they have any values.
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
        let samples = samples(&rows);
        let summary = summarise(&samples, bootstrap);
        let mut results = Results { grid, rows, samples, summary, notes: Vec::new() };
        results.compare_with_first(bootstrap);
        results
    }

    /// Fills in [`Summary::difference`] for all points but the first.
    fn compare_with_first(&mut self, bootstrap: Bootstrap) {
        let first = trials(&self.rows, &self.grid.points[0].label);
        for rows in self.rows.chunk_by(|a, b| a.variant == b.variant) {
            let point = &rows[0].variant;
            let Some(summaries) =
                self.summary.get_mut(point).filter(|_| *point != self.grid.points[0].label)
            else {
                continue;
            };
            let metrics: Vec<&String> = summaries.keys().collect();
            let found = par_map(metrics.len(), |i| {
                let name = format!("paired {} {point}", metrics[i]);
                Difference::of(&name, &differences(first, rows, metrics[i]), bootstrap)
            });
            summaries
                .values_mut()
                .zip(found)
                .for_each(|(summary, found)| summary.difference = found);
        }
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
        let has = |m: &&&str| self.summary.values().any(|t| t.contains_key(**m));
        MAIN.iter().filter(has).map(|m| m.to_string()).collect()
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

    /// Returns a metric's values at a point, in the order of trials.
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
        let rows = |p: usize| trials(&self.rows, &self.grid.points[p].label);
        differences(rows(0), rows(point), metric)
    }

    /// Returns the share of a point's trials that are [`ok`](TrialRow::ok).
    pub fn ok(&self, point: usize) -> f64 {
        let rows = trials(&self.rows, &self.grid.points[point].label);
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

/// Returns the trials of the grid point with this label. Each point's trials must be contiguous in
/// `rows`.
fn trials<'r>(rows: &'r [TrialRow], label: &str) -> &'r [TrialRow] {
    rows.chunk_by(|a, b| a.variant == b.variant)
        .find(|rows| rows[0].variant == label)
        .unwrap_or_default()
}

/// Returns the difference in the metric for each pair of trials that have the same number, and
/// therefore the same seed.
fn differences(first: &[TrialRow], rows: &[TrialRow], metric: &str) -> Vec<f64> {
    let value = |row: &TrialRow| row.metrics.get(metric).copied().flatten();
    let difference = |row: &TrialRow| {
        let pair = first.binary_search_by_key(&row.trial, |r| r.trial).ok()?;
        Some(value(row)? - value(&first[pair])?)
    };
    rows.iter().filter_map(difference).collect()
}

/// Formats the report. The bootstrap argument is unused, because `r` already contains all
/// confidence intervals.
pub fn text(r: &Results<'_>, asked: &[String], _: Bootstrap, glyphs: Glyphs) -> String {
    let stopped = r.stopped_at();
    let notes: String = r.notes.iter().map(|note| format!("note: {note}\n")).collect();
    if r.grid.points.len() == 1 {
        let head =
            stopped.map_or_else(String::new, |progress| format!("{progress}; stopped early\n"));
        let mut summary = r.summary.clone();
        let is_shown = |metric: &String| asked.is_empty() || asked.contains(metric);
        summary.values_mut().for_each(|metrics| metrics.retain(|metric, _| is_shown(metric)));
        return notes + &head + &summary_text(&r.samples, &summary, glyphs);
    }
    let trials =
        stopped.map_or_else(|| format!("{} trials", r.rows.len()), |progress| progress.to_string());
    let (name, points, seed) =
        (&r.grid.identity.scenario, r.grid.points.len(), r.grid.identity.first_seed);
    let mut out = format!("{notes}{name}: {points} points, {trials}, first seed {seed}\n");
    for metric in r.metrics(asked) {
        out += &format!("\n{}\n", table(r, &metric, glyphs).trim_end());
        out.extend(heat_map(r, &metric, glyphs));
    }
    let failed: String = (0..points)
        .filter(|&p| r.ok(p) < 1.0)
        .map(|p| format!("  {} {:.1}%\n", r.grid.points[p].label, r.ok(p) * 100.0))
        .collect();
    if !failed.is_empty() {
        out += "\nTrials that met all expectations of the scenario (exit code 1 unless 100%):\n";
    }
    out + failed.as_str()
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
    let all: Vec<f64> = (0..n).flat_map(|p| r.values(p, metric)).copied().collect();
    let all = sorted(&all);
    let (low, high) = (all.first().copied().unwrap_or(0.0), all.last().copied().unwrap_or(0.0));
    let mut out = format!("{metric}, {}\n", Unit::of(metric).label());
    let (head, heads) = (name(&head, wide), Table::Points.heads());
    out += &format!("  {head:<wide$}{heads}  {} to {}\n", number(low), number(high));
    for p in 0..n {
        let shown = name(&r.short(p), wide);
        let Some(s) = r.summary_of(p, metric) else {
            out += &format!("  {shown:<wide$} {:>6}\n", 0);
            continue;
        };
        let sparkline = spark(r.values(p, metric), low, high, 16, glyphs);
        out += format!("  {shown:<wide$}{}  {sparkline}", Table::Points.row(s)).trim_end();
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
    /// Medians, row by row. `None` where the metric has no values.
    pub cells: Vec<Option<f64>>,
}

/// Returns the medians of a metric as a grid, or `None` if there are not exactly two sweeps.
pub fn medians<'r>(r: &'r Results<'_>, metric: &str) -> Option<Medians<'r>> {
    let [down, across] = &r.grid.identity.sweeps[..] else { return None };
    let cells =
        (0..r.grid.points.len()).map(|p| r.summary_of(p, metric).map(|s| s.median)).collect();
    Some(Medians { down: &down.values, across: &across.values, cells })
}

fn heat_map(r: &Results<'_>, metric: &str, glyphs: Glyphs) -> Option<String> {
    let Medians { down, across, cells } = medians(r, metric)?;
    let known: Vec<f64> = cells.iter().flatten().copied().collect();
    let (low, high) =
        (known.iter().copied().reduce(f64::min)?, known.iter().copied().reduce(f64::max)?);
    let shades: &[char] = match glyphs {
        Glyphs::Unicode => &[' ', '░', '▒', '▓', '█'],
        Glyphs::Ascii => &[' ', '.', ':', '+', '#'],
    };
    let [a, b] = &r.grid.identity.sweeps[..] else { return None };
    let wide = down.iter().map(|v| v.chars().count()).max().unwrap_or(0).max(4);
    let mut out = format!("  medians: {} down, {} across\n  {:<wide$}", a.key, b.key, "");
    out.extend(across.iter().map(|v| format!(" {:>11}", name(v, 11))));
    out += "\n";
    for (i, v) in down.iter().enumerate() {
        out += &format!("  {v:<wide$}");
        for cell in &cells[i * across.len()..(i + 1) * across.len()] {
            let text = cell.map_or("-".into(), |x| {
                let share = if high > low { (x - low) / (high - low) } else { 0.0 };
                let shade = shades[((share * shades.len() as f64) as usize).min(shades.len() - 1)];
                format!("{shade}{shade} {:>8}", number(x))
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
