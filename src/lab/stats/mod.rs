//! Statistics for experiments, with their sources.
//!
//! - [`Bootstrap`]: Efron and Tibshirani, "An Introduction to the Bootstrap" (1993), sections 13.3
//!   (percentile interval) and 16.2 (pooled resampling)
//! - shares: Wilson, "Probable inference, the law of succession, and statistical inference", J.
//!   Am. Statist. Assoc. 22 (1927)
//!
//! Values must be finite.

mod bootstrap;
pub(crate) mod significance;

use serde::Serialize;

use super::binomial::{quantile_ranks, share_interval};
pub use bootstrap::Bootstrap;
pub use significance::{fisher_exact, holm, ks_two_sample};
pub use support::{quantile, sorted};

/// A closed interval, in the unit of the values.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Interval {
    /// Lower bound.
    pub low: f64,
    /// Upper bound.
    pub high: f64,
}

impl Interval {
    #[cfg(test)]
    pub fn holds(self, x: f64) -> bool {
        self.low <= x && x <= self.high
    }
}

/// The paired difference in a metric between two grid points, where each pair of trials shares a
/// seed.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Difference {
    /// Median of the differences.
    pub median: f64,
    /// Confidence interval for `median`: 95% from 6 pairs on, and before that their whole range.
    pub interval: Interval,
}

impl Difference {
    /// Returns the median of the differences in `pairs` with its interval. `None` if there are no
    /// pairs.
    pub(crate) fn of(pairs: &[f64]) -> Option<Difference> {
        let pairs = sorted(pairs);
        Some(Difference { median: quantile(&pairs, 0.5)?, interval: interval_around(&pairs, 0.5) })
    }
}

/// Returns the two values that enclose the quantile `q`. There must be at least one.
fn interval_around(sorted: &[f64], q: f64) -> Interval {
    let ranks = quantile_ranks(sorted.len(), q);
    Interval { low: sorted[ranks.low], high: sorted[ranks.high] }
}

/// Statistics of one sample. In the results of an experiment, a statistic is NaN if trials that
/// have not recovered could change it, and so is the open end of an interval.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Summary {
    /// Number of trials in which the metric has a value.
    pub n: usize,
    /// Total number of trials.
    pub trials: usize,
    /// Share of the trials in which the metric has a value, 0 to 1.
    pub share: f64,
    /// 95% confidence interval for `share`.
    pub share_interval: Interval,
    /// Minimum.
    pub min: f64,
    /// 10th percentile.
    pub p10: f64,
    /// Median.
    pub median: f64,
    /// Confidence interval for the median: 95% from 6 values on, and before that their whole range.
    pub median_interval: Interval,
    /// 90th percentile.
    pub p90: f64,
    /// Confidence interval for the 90th percentile: 95% from 36 values on, and less before.
    pub p90_interval: Interval,
    /// 99th percentile.
    pub p99: f64,
    /// Maximum.
    pub max: f64,
    /// Mean.
    pub mean: f64,
    /// Difference from the first point of the grid.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub difference: Option<Difference>,
}

impl Summary {
    /// Summarises the values of one metric in `trials` trials. `None` if there are no values. The
    /// name and the bootstrap are unused, because the intervals come from the ranks of the values.
    pub fn of(_: &str, values: &[f64], trials: usize, _: Bootstrap) -> Option<Summary> {
        Summary::of_sorted(&sorted(values), trials)
    }

    pub(crate) fn of_sorted(values: &[f64], trials: usize) -> Option<Summary> {
        let at = |q| quantile(values, q);
        let n = values.len();
        let trials = trials.max(n);
        Some(Summary {
            min: at(0.0)?,
            p10: at(0.1)?,
            median: at(0.5)?,
            p90: at(0.9)?,
            p99: at(0.99)?,
            max: at(1.0)?,
            mean: values.iter().sum::<f64>() / n as f64,
            median_interval: interval_around(values, 0.5),
            p90_interval: interval_around(values, 0.9),
            n,
            trials,
            share: n as f64 / trials as f64,
            share_interval: share_interval(n, trials),
            difference: None,
        })
    }
}

#[cfg(test)]
mod tests {

    use super::*;

    pub(super) fn near(got: f64, want: f64) {
        assert!((got - want).abs() <= 1e-9 * want.abs().max(1e-3), "got {got}, want {want}");
    }

    #[test]
    fn quantiles_follow_definition_seven() {
        let four = [1.0, 2.0, 3.0, 4.0];
        for (q, want) in [(0.0, 1.0), (0.1, 1.3), (0.25, 1.75), (0.5, 2.5), (0.9, 3.7), (1.0, 4.0)]
        {
            near(quantile(&four, q).unwrap(), want);
        }
        let five = [15.0, 20.0, 35.0, 40.0, 50.0];
        for (q, want) in [(0.05, 16.0), (0.3, 23.0), (0.4, 29.0)] {
            near(quantile(&five, q).unwrap(), want);
        }
        assert_eq!(quantile(&[], 0.5), None);
        assert_eq!(quantile(&[7.0], 0.9), Some(7.0));
    }

    #[test]
    fn bootstrap_matches_the_exact_distribution() {
        // The median of three draws from {0, 1, 10} is 0 or 10 with probability 7/27 each, and 1
        // with 13/27. So the 60% interval is 0 to 10, and the 40% interval is 1 to 1.
        let b = Bootstrap::default();
        let got = b.median_difference("t", &[10.0, 0.0, 1.0], &[0.0], 0.6).unwrap();
        assert_eq!(got, Interval { low: 0.0, high: 10.0 });
        let got = b.median_difference("t", &[10.0, 0.0, 1.0], &[0.0], 0.4).unwrap();
        assert_eq!(got, Interval { low: 1.0, high: 1.0 });
        // The bootstrap's standard deviation for the median of 0..=100 is about sqrt(n)/2 = 5.0
        // ranks, so the 99.9% interval is about 50 +- 16.5.
        let ramp: Vec<f64> = (0..=100).map(f64::from).collect();
        let got = b.quantile_interval("r", &ramp, 0.5, 0.999).unwrap();
        assert!((31.0..=36.0).contains(&got.low) && (64.0..=69.0).contains(&got.high), "{got:?}");
        // The name selects the random stream.
        assert_eq!(b.quantile_interval("r", &ramp, 0.5, 0.999), Some(got));
        let fine: Vec<f64> = ramp.iter().map(|x| x * x + 0.1 * x).collect();
        let one = b.quantile_interval("a", &fine, 0.9, 0.5);
        assert_ne!(one, Bootstrap { seed: 1, ..b }.quantile_interval("b", &fine, 0.95, 0.5));
        assert_eq!(b.median_difference("t", &[], &[1.0], 0.9), None);
    }

    #[test]
    fn summarises_a_known_sample() {
        let v: Vec<f64> = (1..=100).map(f64::from).collect();
        let s = Summary::of("x", &v, 200, Bootstrap::default()).unwrap();
        assert_eq!(
            (s.n, s.trials, s.share, s.min, s.max, s.median, s.mean),
            (100, 200, 0.5, 1.0, 100.0, 50.5, 50.5)
        );
        assert!(s.median_interval.holds(50.5) && s.p90_interval.holds(s.p90) && s.p99 > s.p90);
        assert!(Summary::of("x", &[], 3, Bootstrap::default()).is_none());
    }
}
