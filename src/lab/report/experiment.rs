//! The results of an experiment: its trials and their statistics.

use std::collections::BTreeSet;

use super::rows::{SummaryTable, TrialRow};
use super::spark::Glyphs;
use super::study::{Study, paired, trials_by_point};
use super::{terminal, verdict};
use crate::base::{Lang, tr};
use crate::lab::bounds::{PairedDifferences, Sample};
use crate::lab::experiment::{Grid, Point, Shard, samples};
use crate::lab::metric::{self, EndDependence, Metric};
use crate::lab::provenance::Provenance;
use crate::lab::remaining::Progress;
use crate::lab::samples::Samples;
use crate::lab::stats::Bootstrap;
use crate::support::parallel::par_filter_map;
use crate::support::report::{Detail, Report, Screen, ascii};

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

/// The main metrics of an experiment, for [`Results::metrics`]. Bus traffic
/// only counts if there is no outage, because it depends on how long the run goes on after one.
pub const MAIN: &[&str] = &[
    "outage",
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
    /// Summarises the rows, which may be in any order. The bootstrap is unused, because the
    /// intervals come from the ranks of the values.
    pub fn new(grid: &'a Grid, mut rows: Vec<TrialRow>, _: Bootstrap) -> Results<'a> {
        grid.in_order(&mut rows);
        let marked = mark_older_trials(&mut rows);
        let notes = Lang::En.scope(|| older_trials_notes(&rows, marked));
        let samples = samples(&rows);
        let mut results = Results { grid, rows, samples, summary: SummaryTable::new(), notes };
        results.summary = results.summarise();
        results
    }

    fn summarise(&self) -> SummaryTable {
        let metrics = self.known();
        let mut table = SummaryTable::new();
        let by_point = trials_by_point(self);
        for (point, Point { label, .. }) in self.grid.points.iter().enumerate() {
            let trials = by_point[point];
            if trials.is_empty() {
                continue;
            }
            let summaries = par_filter_map(metrics.len(), |i| {
                let metric = Metric::parse(metrics[i]);
                let value = |row: &TrialRow| metric.value(&row.metrics);
                let sample = Sample::from_iter(trials.iter().filter_map(value));
                if sample.is_blank() {
                    return None;
                }
                let mut summary = sample.summary(trials.len())?;
                if point > 0 {
                    summary.difference = paired(trials, by_point[0], value).summary();
                }
                Some((metrics[i].to_string(), summary))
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
    pub(super) fn sample(&self, point: usize, metric: &Metric) -> Sample {
        self.trials(point).iter().filter_map(|row| metric.value(&row.metrics)).collect()
    }

    /// Returns the differences in a metric between a point and the first point, seed by seed.
    pub(super) fn paired(&self, point: usize, metric: &Metric) -> PairedDifferences {
        paired(self.trials(point), self.trials(0), |row| metric.value(&row.metrics))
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
        let has = |it: &Metric| self.summary.values().any(|table| table.contains_key(&it.name()));
        let has_outage = has(&Metric::SlotsServed)
            || has(&Metric::NewMaster)
            || self.rows.iter().any(|row| Metric::Outages.is_positive(&row.metrics));
        let is_shown = |metric: Metric| match metric {
            Metric::Outage => has_outage && self.has_account(),
            _ => has(&metric) && !(has_outage && metric.dependence() == EndDependence::Total),
        };
        MAIN.iter().filter(|name| is_shown(Metric::parse(name))).map(|it| it.to_string()).collect()
    }

    /// Returns false if an earlier release stored some of the trials.
    pub(super) fn has_account(&self) -> bool {
        self.rows.iter().all(|row| metric::has_account(&row.metrics))
    }

    /// Returns the names of all metrics, sorted.
    pub fn known(&self) -> Vec<&str> {
        let all = self.samples.variants.values().flat_map(|v| v.metrics.keys().map(String::as_str));
        all.collect::<BTreeSet<_>>().into_iter().collect()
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
        self.paired(point, &Metric::parse(metric)).exact()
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
/// a failover was left unfinished, or is missing although other trials have one. Returns the number
/// of such trials.
pub(crate) fn mark_older_trials(rows: &mut [TrialRow]) -> usize {
    let has_outage = |row: &TrialRow| {
        Metric::SlotsServed.get(&row.metrics).or(Metric::NewMaster.get(&row.metrics)).is_some()
    };
    let is_outage_usual = rows.iter().any(has_outage);
    let mut marked = 0;
    for row in rows.iter_mut().filter(|row| !Metric::Recovered.is_in(&row.metrics)) {
        let is_unfinished = Metric::FailedFailovers.is_positive(&row.metrics);
        if !has_outage(row) && (is_outage_usual || is_unfinished) {
            row.metrics.insert(Metric::Recovered.name(), Some(0.0));
            marked += 1;
        }
    }
    marked
}

/// Returns what a report must say about trials of earlier releases. [`mark_older_trials`] has
/// `marked` some of them.
pub(crate) fn older_trials_notes(rows: &[TrialRow], marked: usize) -> Vec<String> {
    missing_outage_note(rows).into_iter().chain(unfinished_trials_note(marked)).collect()
}

fn missing_outage_note(rows: &[TrialRow]) -> Option<String> {
    let older = rows.iter().filter(|row| !metric::has_account(&row.metrics)).count();
    let trials = verdict::trials(older);
    (older > 0).then(|| {
        tr!(
            "an older version stored {trials} without the outage, so the report has the length of \
             the first failover in its place. Repeat the experiment in a new folder to measure it",
            "旧版本保存的 {trials}没有测量不可用时间，所以报告改用第一次故障转移的时长。\
             要测量它，请换一个新目录重做实验"
        )
    })
}

fn unfinished_trials_note(marked: usize) -> Option<String> {
    let trials = verdict::trials(marked);
    (marked > 0).then(|| {
        tr!(
            "an older version stored {trials} without a finished failover, which count as not \
             recovered. Repeat the experiment in a new folder to measure them",
            "旧版本保存的 {trials}没有完成故障转移，按未恢复计算。\
             要测量它们，请换一个新目录重做实验"
        )
    })
}

/// Formats the report with all details. The bootstrap argument is unused, because `results` already
/// contains all confidence intervals.
pub fn text(results: &Results<'_>, asked: &[String], _: Bootstrap, glyphs: Glyphs) -> String {
    let provenance = Provenance::from(results.grid.identity.clone());
    let asked = Vec::from_iter(asked.iter().map(|name| Metric::parse(name)));
    let text = full_text(&Study::new(results, &provenance, &asked));
    if glyphs == Glyphs::Ascii { ascii(&text) } else { text }
}

pub(crate) fn full_text(study: &Study<'_>) -> String {
    let mut report = Report::new(Detail::Full);
    terminal::describe(&mut report, study);
    report.render(Screen::PLAIN)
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
    let metric = Metric::parse(metric);
    let cells =
        (0..r.grid.points.len()).map(|p| r.sample(p, &metric).quantile(0.5)?.exact()).collect();
    Some(Medians { down: &down.values, across: &across.values, cells })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lab::experiment::{FORMAT, Identity};
    use crate::lab::report::{charts, html};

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
    fn rows(grid: &Grid) -> Vec<TrialRow> {
        let row = |p: usize, i: u64| TrialRow {
            trial: i,
            seed: 1 + i,
            variant: grid.points[p].label.clone(),
            ok: p != 1 || i > 0,
            digest: "0".into(),
            metrics: [("won".to_string(), Some(1000.0 * p as f64 + i as f64))].into(),
        };
        (0..grid.points.len()).flat_map(|p| (0..20).rev().map(move |i| row(p, i))).collect()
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
        let won = ["won".to_string()];
        let t = text(&r, &won, b, Glyphs::Ascii);
        assert!(t.contains("+2 s") && t.contains("FAILED: 1 of 60 trials"), "{t}");
        assert!(t.lines().all(|l| l.chars().count() <= 80 || l.contains("slotscope play")), "{t}");
        assert_eq!(
            t,
            text(
                &Results::new(&e, rows(&e).into_iter().rev().collect(), b),
                &won,
                b,
                Glyphs::Ascii
            )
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
            let text = text(&r, &[], b, Glyphs::Ascii);
            let page = html::page(&r, &[], b);
            assert!(text.contains(progress), "{text}");
            assert!(page.contains(progress));
            assert_eq!(Results::new(&e, rows(&e), b).stopped_at(), None);
        }
    }

    #[test]
    fn results_without_trials_have_a_report() {
        let b = Bootstrap::default();
        for sweeps in [vec![], vec!["loss=0%,1%"]] {
            let e = grid(&sweeps);
            let r = Results::new(&e, Vec::new(), b);
            assert!(text(&r, &[], b, Glyphs::Ascii).contains("0 of "));
            assert!(html::page(&r, &[], b).ends_with("</html>\n"));
        }
    }

    #[test]
    fn two_sweeps_have_a_heat_map() {
        let e = grid(&["cluster-node-timeout=1000,2000", "loss=0%,1%"]);
        let b = Bootstrap { seed: 1, resamples: 50 };
        let r = Results::new(&e, rows(&e), b);
        let map = charts::map(&r, "won").expect("two sweeps");
        assert!(map.contains("cluster-node-timeout") && map.contains("3.01 s"), "{map}");
        assert_eq!(medians(&r, "won").expect("two sweeps").cells[3], Some(3009.5));
        assert_eq!(charts::map(&r, "n_writes_lost"), None);
    }
}
