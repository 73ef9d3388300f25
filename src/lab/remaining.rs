//! Determines which trials of an experiment still need to run. With `--precision`, a grid point
//! finishes early once its median is precise enough. This depends only on finished trials, so a
//! resumed run stops at the same trial as an uninterrupted one.

use std::collections::BTreeSet;

use super::bounds::{Sample, Value};
use super::experiment::{Grid, Shard};
use super::metric::Metric;
use super::report::rows::TrialRow;
use super::stats::Bootstrap;
use engine::base::{Error, error, text, tr};
use support::grouped;

/// Number of trials after which a point's precision is first checked. The count doubles for each
/// further check. Fixed checkpoints make the result independent of the number of threads.
const FIRST_CHECK: u64 = 50;
/// The bootstrap that decides when a median is precise enough. With another rule, stored
/// experiments would seem unfinished.
const RESAMPLES: Bootstrap = Bootstrap { seed: 0, resamples: 2000 };

/// Returns the shard's trials that aren't in `rows`, as `(point, number)`.
pub fn missing(grid: &Grid, rows: &[TrialRow], shard: Shard) -> Vec<(usize, u64)> {
    let numbers = grid.numbers();
    let number = |row: &TrialRow| Some((*numbers.get(row.variant.as_str())?, row.trial));
    let have: BTreeSet<(usize, u64)> = rows.iter().filter_map(number).collect();
    let trials = grid.identity.trials;
    let all = (0..grid.points.len()).flat_map(|point| (0..trials).map(move |i| (point, i)));
    all.filter(|&(point, i)| shard.has(point as u64 * trials + i) && !have.contains(&(point, i)))
        .collect()
}

/// Schedules the trials that still have to run.
#[derive(Debug)]
pub struct Remaining<'a> {
    grid: &'a Grid,
    shard: Shard,
    /// A metric, and the relative precision required of its median.
    precision: Option<(&'a str, f64)>,
    /// For each grid point, the trial count at which its precision is next checked, or `None` if it
    /// needs no more trials.
    checks: Vec<Option<u64>>,
}

impl<'a> Remaining<'a> {
    /// # Errors
    /// If the experiment's precision is invalid.
    pub fn new(grid: &'a Grid, shard: Shard) -> Result<Remaining<'a>, Error> {
        let precision = match &grid.identity.precision {
            Some((metric, text)) => Some((metric.as_str(), share(text)?)),
            None => None,
        };
        let checks = vec![Some(FIRST_CHECK.min(grid.identity.trials)); grid.points.len()];
        Ok(Remaining { grid, shard, precision, checks })
    }

    /// Returns the next trials to run, given all finished ones. Empty if the experiment is
    /// finished.
    pub fn next(&mut self, rows: &[TrialRow]) -> Vec<(usize, u64)> {
        let mut todo = missing(self.grid, rows, self.shard);
        let Some((metric, share)) = self.precision else { return todo };
        let most = self.grid.identity.trials;
        let points = self.trials_by_point(rows, &todo, metric);
        for (check, trials) in self.checks.iter_mut().zip(points) {
            *check = check.and_then(|check| trials.next_check(check, most, share));
        }
        todo.retain(|&(point, i)| self.checks[point].is_some_and(|check| i < check));
        todo
    }

    fn trials_by_point(
        &self,
        rows: &[TrialRow],
        todo: &[(usize, u64)],
        name: &str,
    ) -> Vec<PointTrials> {
        // Earlier releases stored their default as `slots_served`, also with sentinels.
        let metric = match Metric::parse(name) {
            Metric::SlotsServed => Metric::FirstFailover,
            other => other,
        };
        let numbers = self.grid.numbers();
        let mut points = vec![PointTrials::default(); self.grid.points.len()];
        for row in rows {
            if let Some(&point) = numbers.get(row.variant.as_str())
                && let Some(value) = metric.value(&row.metrics)
            {
                points[point].values.push((row.trial, value));
            }
        }
        for &(point, trial) in todo {
            points[point].first_missing.get_or_insert(trial);
        }
        points
    }
}

/// The finished trials of one grid point.
#[derive(Clone, Default)]
struct PointTrials {
    /// The number of each trial that has the metric, and its value.
    values: Vec<(u64, Value)>,
    first_missing: Option<u64>,
}

impl PointTrials {
    /// Makes the checks from `check` on, and returns the first one that has to wait for trials.
    /// `None` if the median is precise enough, or `most` trials have run.
    fn next_check(&self, mut check: u64, most: u64, share: f64) -> Option<u64> {
        while self.first_missing.is_none_or(|trial| trial >= check) {
            let seen = self.values.iter().filter(|(trial, _)| *trial < check);
            let seen: Sample = seen.map(|(_, value)| *value).collect();
            if check == most || is_median_precise(&seen, share, RESAMPLES) {
                return None;
            }
            check = (2 * check).min(most);
        }
        Some(check)
    }
}

/// The progress of an unfinished experiment, such as `1,101 of 6,000 trials`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    pub finished: u64,
    pub planned: u64,
    /// Whether the planned count is only an upper bound, because the experiment stops once its
    /// results are precise enough.
    at_most: bool,
}

impl Progress {
    /// Returns the progress, or `None` if the experiment is finished.
    pub fn of(grid: &Grid, rows: &[TrialRow], shard: Shard) -> Option<Progress> {
        let left = Remaining::new(grid, shard).map_or_else(|_| Vec::new(), |mut r| r.next(rows));
        (!left.is_empty()).then(|| Progress {
            finished: rows.len() as u64,
            planned: missing(grid, &[], shard).len() as u64,
            at_most: grid.identity.precision.is_some(),
        })
    }
}

impl std::fmt::Display for Progress {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let finished = grouped(self.finished);
        let planned = grouped(self.planned);
        f.write_str(&if self.at_most {
            tr!("{finished} of at most {planned} trials", "至多 {planned} 次试验中的 {finished} 次")
        } else {
            tr!("{finished} of {planned} trials", "{planned} 次试验中的 {finished} 次")
        })
    }
}

/// Parses a percentage such as `2%` into a fraction. It must be above 0% and at most 100%.
///
/// # Errors
/// If the text isn't such a percentage.
pub fn share(text: &str) -> Result<f64, Error> {
    let bad = || {
        error!("`{text}` is not a precision", "`{text}` 不是有效的精度")
            .with_help(text!("write a percentage such as 2%", "请写百分数，例如 2%"))
    };
    let percent: f64 =
        text.trim().strip_suffix('%').ok_or_else(bad)?.trim().parse().map_err(|_| bad())?;
    if percent > 0.0 && percent <= 100.0 { Ok(percent / 100.0) } else { Err(bad()) }
}

/// Returns whether both ends of the median's 95% confidence interval are within the fraction
/// `share` of the median. Always false for fewer than 10 values, or if trials that have not
/// recovered could change the median.
fn is_median_precise(sample: &Sample, share: f64, bootstrap: Bootstrap) -> bool {
    if sample.len() < 10 {
        return false;
    }
    let Some(Value::Exact(median)) = sample.quantile(0.5) else { return false };
    let Some(interval) = sample.bootstrap_median("precision", bootstrap) else { return false };
    let tolerance = share * median.abs();
    median - interval.low <= tolerance && interval.high - median <= tolerance
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::experiment::{FORMAT, Identity};

    fn is_precise(values: &[f64], share: f64, bootstrap: Bootstrap) -> bool {
        is_median_precise(&values.iter().copied().map(Value::Exact).collect(), share, bootstrap)
    }

    fn grid(precision: Option<&str>) -> Grid {
        let identity = Identity {
            format: FORMAT,
            scenario: "t".into(),
            title: String::new(),
            text: String::new(),
            settings: Vec::new(),
            sweeps: vec!["loss=0%,1%".parse().unwrap()],
            first_seed: 1,
            trials: 3000,
            precision: precision.map(|p| ("won".into(), p.into())),
        };
        Grid::new(identity).unwrap()
    }

    /// Returns a synthetic trial whose metric is constant at the first point and varies widely at
    /// the second.
    fn row(grid: &Grid, (p, i): (usize, u64)) -> TrialRow {
        let won = 1000.0 + if p == 0 { 0.0 } else { (i * 7919 % 1000) as f64 };
        let variant = grid.points[p].label.clone();
        TrialRow {
            trial: i,
            variant,
            metrics: [("won".into(), Some(won))].into(),
            ..TrialRow::default()
        }
    }

    #[test]
    fn a_resumed_run_stops_at_the_same_trial() {
        let grid = grid(Some("2%"));
        let run = |rest: &mut Remaining<'_>, rows: &mut Vec<TrialRow>, most: usize| {
            loop {
                let todo = rest.next(rows);
                rows.extend(todo.iter().take(most - rows.len()).map(|&t| row(&grid, t)));
                if todo.is_empty() || rows.len() == most {
                    return;
                }
            }
        };
        let mut whole = Vec::new();
        run(&mut Remaining::new(&grid, Shard::WHOLE).unwrap(), &mut whole, usize::MAX);
        let constant = whole.iter().filter(|r| r.variant == grid.points[0].label).count();
        assert_eq!(constant, 50);
        assert!((200..6000).contains(&whole.len()), "{}", whole.len());
        assert_eq!(Progress::of(&grid, &whole, Shard::WHOLE), None);
        for killed_at in [1, 50, 130, whole.len() - 1] {
            let mut rows = Vec::new();
            run(&mut Remaining::new(&grid, Shard::WHOLE).unwrap(), &mut rows, killed_at);
            let progress =
                Progress::of(&grid, &rows, Shard::WHOLE).expect("an unfinished experiment");
            assert_eq!((progress.finished, progress.planned), (killed_at as u64, 6000));
            assert!(progress.to_string().ends_with(" of at most 6,000 trials"));
            run(&mut Remaining::new(&grid, Shard::WHOLE).unwrap(), &mut rows, usize::MAX);
            grid.in_order(&mut rows);
            grid.in_order(&mut whole);
            assert_eq!(rows, whole);
        }
    }

    #[test]
    fn runs_a_whole_shard_without_a_precision() {
        let grid = grid(None);
        let part = Shard { index: 1, of: 3 };
        let todo = Remaining::new(&grid, part).unwrap().next(&[]);
        let rows: Vec<TrialRow> = todo.iter().map(|&t| row(&grid, t)).collect();
        assert_eq!(rows.len(), 2000);
        assert_eq!(Progress::of(&grid, &rows, part), None);
        let progress = Progress::of(&grid, &rows[..1101], part).unwrap();
        assert_eq!(progress.to_string(), "1,101 of 2,000 trials");
        assert_eq!(Progress::of(&grid, &rows, Shard::WHOLE).unwrap().planned, 6000);
    }

    #[test]
    fn a_narrow_interval_is_precise() {
        let b = Bootstrap { seed: 0, resamples: 500 };
        let wide: Vec<f64> = (0..40).map(|i| 100.0 + f64::from(i * 7 % 40) * 10.0).collect();
        assert!(!is_precise(&wide, 0.02, b));
        assert!(is_precise(&wide, 0.5, b));
        assert!(!is_precise(&[1.0; 9], 0.02, b));
        assert!(is_precise(&[5.0; 10], 0.02, b));
    }
}
