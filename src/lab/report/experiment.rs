//! The results of an experiment: its trials and their statistics.

use crate::samples::samples;
use std::collections::BTreeSet;

use super::rows::{SummaryTable, TrialRow};
use super::study::{Study, paired, trials_by_point};
use super::{terminal, verdict};
use crate::bounds::Sample;
use crate::experiment::{Grid, Point, Shard};
use crate::metric::{self, Metric};
use crate::remaining::Progress;
use crate::samples::Samples;
use engine::base::{Lang, tr};
use support::{Detail, Report, Screen, par_filter_map};

/// The results of an experiment.
#[derive(Debug)]
pub struct Results<'a> {
    pub grid: &'a Grid,
    /// Sorted by point, then by trial.
    pub rows: Vec<TrialRow>,
    /// The measured values. Trials that have not recovered lack some.
    pub(crate) samples: Samples,
    /// The statistics of all trials, including those that have not recovered.
    pub summary: SummaryTable,
    /// Warnings for readers of the report.
    pub notes: Vec<String>,
}

impl<'a> Results<'a> {
    /// Summarises the rows, which may be in any order.
    pub fn new(grid: &'a Grid, mut rows: Vec<TrialRow>) -> Results<'a> {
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

    /// Returns the progress of the experiment, or `None` if it is finished.
    pub(crate) fn stopped_at(&self) -> Option<Progress> {
        Progress::of(self.grid, &self.rows, Shard::WHOLE)
    }

    /// Returns false if an earlier release stored some of the trials.
    pub(super) fn has_account(&self) -> bool {
        self.rows.iter().all(|row| metric::has_account(&row.metrics))
    }

    /// Returns the names of all metrics, sorted.
    pub(crate) fn known(&self) -> Vec<&str> {
        let all = self.samples.variants.values().flat_map(|v| v.metrics.keys().map(String::as_str));
        all.collect::<BTreeSet<_>>().into_iter().collect()
    }
}

/// Older versions did not record whether a trial recovered. Marks their trials as not recovered if
/// a failover was left unfinished, or is missing although other trials have one. Returns the number
/// of such trials.
pub fn mark_older_trials(rows: &mut [TrialRow]) -> usize {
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
pub fn older_trials_notes(rows: &[TrialRow], marked: usize) -> Vec<String> {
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

pub fn full_text(study: &Study<'_>) -> String {
    let mut report = Report::new(Detail::Full);
    terminal::describe(&mut report, study);
    report.render(Screen::PLAIN)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::experiment::{FORMAT, Identity};
    use crate::provenance::Provenance;
    use crate::report::html;

    fn with_study(
        results: &Results<'_>,
        asked: &[&str],
        write: fn(&Study<'_>) -> String,
    ) -> String {
        let provenance = Provenance::from(results.grid.identity.clone());
        write(&Study::new(
            results,
            &provenance,
            &Vec::from_iter(asked.iter().map(|name| Metric::parse(name))),
        ))
    }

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
        let r = Results::new(&e, rows(&e));
        let summary = |point: usize| &r.summary[&e.points[point].label]["won"];
        assert_eq!(
            (summary(0).difference, summary(2).difference.map(|d| d.median)),
            (None, Some(2000.0))
        );
        let t = with_study(&r, &["won"], full_text);
        assert!(t.contains("+2 s") && t.contains("FAILED: 1 of 60 trials"), "{t}");
        assert!(t.lines().all(|l| l.chars().count() <= 80 || l.contains("slotscope play")), "{t}");
        let reversed = Results::new(&e, rows(&e).into_iter().rev().collect());
        assert_eq!(t, with_study(&reversed, &["won"], full_text));
    }

    #[test]
    fn a_stopped_run_shows_its_progress() {
        for (sweeps, progress) in
            [(vec![], "7 of 20 trials"), (vec!["loss=0%,1%"], "7 of 40 trials")]
        {
            let e = grid(&sweeps);
            let r = Results::new(&e, rows(&e).into_iter().take(7).collect());
            let text = with_study(&r, &[], full_text);
            let page = with_study(&r, &[], html::render);
            assert!(text.contains(progress), "{text}");
            assert!(page.contains(progress));
            assert_eq!(Results::new(&e, rows(&e)).stopped_at(), None);
        }
    }

    #[test]
    fn results_without_trials_have_a_report() {
        for sweeps in [vec![], vec!["loss=0%,1%"]] {
            let e = grid(&sweeps);
            let r = Results::new(&e, Vec::new());
            assert!(with_study(&r, &[], full_text).contains("0 of "));
            assert!(with_study(&r, &[], html::render).ends_with("</html>\n"));
        }
    }

    #[test]
    fn two_sweeps_have_a_heat_map() {
        let e = grid(&["cluster-node-timeout=1000,2000", "loss=0%,1%"]);
        let r = Results::new(&e, rows(&e));
        let page = with_study(&r, &["won"], html::render);
        assert!(page.contains("cluster-node-timeout") && page.contains("3.01 s"), "{page}");
    }
}
