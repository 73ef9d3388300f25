//! Statistics of trials of which some ended too early to be measured.
//!
//! Such a trial only gives a lower bound. Every statistic is therefore computed twice: with these
//! trials at their bounds, and with these trials infinitely long. It is exact if both agree.

use std::fmt;

use super::binomial::{share_interval, sign_test};
use super::report::number;
use super::stats::{Bootstrap, Difference, Interval, Summary, quantile, sorted};

/// Takes the place of infinity, which would turn into NaN when quantiles are interpolated.
const UNBOUNDED: f64 = 1e200;

/// Two values that differ by less than this share count as the same.
pub(crate) const NOTICEABLE: f64 = 0.03;

/// A measurement or a statistic.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Value {
    Exact(f64),
    /// A lower bound. It is zero if a longer trial might not have had the event at all.
    AtLeast(f64),
}

impl Value {
    pub fn exact(self) -> Option<f64> {
        match self {
            Value::Exact(x) => Some(x),
            Value::AtLeast(_) => None,
        }
    }

    pub fn low(self) -> f64 {
        let (Value::Exact(x) | Value::AtLeast(x)) = self;
        x
    }

    fn high(self) -> f64 {
        self.exact().unwrap_or(UNBOUNDED)
    }

    /// Returns the larger value, which is only exact if both are.
    pub(crate) fn max(self, other: Value) -> Value {
        match (self, other) {
            (Value::Exact(a), Value::Exact(b)) => Value::Exact(a.max(b)),
            _ => Value::AtLeast(self.low().max(other.low())),
        }
    }

    /// Returns the sign that precedes the number.
    pub fn prefix(self) -> &'static str {
        if self.exact().is_some() { "" } else { "≥" }
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&format!("{}{}", self.prefix(), number(self.low())))
    }
}

/// The values of one metric in a set of trials.
#[derive(Clone, Debug, Default)]
pub struct Sample {
    /// The exact values, sorted.
    exact: Vec<f64>,
    /// The lowest and the highest that each value can be, both sorted.
    low: Vec<f64>,
    high: Vec<f64>,
}

impl FromIterator<Value> for Sample {
    fn from_iter<I: IntoIterator<Item = Value>>(values: I) -> Sample {
        let values: Vec<Value> = values.into_iter().filter(|v| v.low().is_finite()).collect();
        let exact: Vec<f64> = values.iter().filter_map(|v| v.exact()).collect();
        let low: Vec<f64> = values.iter().map(|v| v.low()).collect();
        let high: Vec<f64> = values.iter().map(|v| v.high()).collect();
        Sample { exact: sorted(&exact), low: sorted(&low), high: sorted(&high) }
    }
}

impl Sample {
    /// Returns the number of values, exact or not.
    #[allow(clippy::len_without_is_empty)]
    pub fn len(&self) -> usize {
        self.low.len()
    }

    /// Returns the exact values in ascending order.
    pub fn exact(&self) -> &[f64] {
        &self.exact
    }

    /// Returns the number of values that are known to be at least `level`.
    pub(crate) fn at_least(&self, level: f64) -> usize {
        self.len() - self.low.partition_point(|&value| value < level)
    }

    pub(crate) fn is_exact(&self) -> bool {
        self.exact.len() == self.len()
    }

    /// Returns whether nothing at all is known, not even that the metric applies to any trial.
    pub(crate) fn is_blank(&self) -> bool {
        self.exact.is_empty() && self.low.iter().all(|&low| low == 0.0)
    }

    /// Returns the quantile `q`, from 0 to 1. `None` if there are no values.
    pub fn quantile(&self, q: f64) -> Option<Value> {
        let low = quantile(&self.low, q)?;
        let high = quantile(&self.high, q)?;
        Some(if low == high { Value::Exact(low) } else { Value::AtLeast(low) })
    }

    /// Returns whether there are enough values for one to lie beyond the quantile `q`.
    pub fn supports(&self, q: f64) -> bool {
        q == 1.0 || q <= 0.5 || (self.len() as f64 * (1.0 - q) + 1e-9) >= 1.0
    }

    /// Like [`Sample::quantile`], but `None` unless the sample [supports](Sample::supports) it.
    pub fn supported_quantile(&self, q: f64) -> Option<Value> {
        if self.supports(q) { self.quantile(q) } else { None }
    }

    pub fn mean(&self) -> Option<Value> {
        if self.low.is_empty() {
            return None;
        }
        let mean = self.low.iter().sum::<f64>() / self.len() as f64;
        Some(if self.is_exact() { Value::Exact(mean) } else { Value::AtLeast(mean) })
    }

    /// Summarises the sample, which comes from `trials` trials. Statistics that are not exact, and
    /// open ends of intervals, are NaN.
    pub(crate) fn summary(&self, trials: usize) -> Option<Summary> {
        let low = Summary::of_sorted(&self.low, trials)?;
        if self.is_exact() {
            return Some(low);
        }
        let high = Summary::of_sorted(&self.high, trials)?;
        let n = self.exact.len();
        Some(Summary {
            n,
            trials,
            share: n as f64 / trials as f64,
            share_interval: share_interval(n, trials),
            min: exact_or_nan(low.min, high.min),
            p10: exact_or_nan(low.p10, high.p10),
            median: exact_or_nan(low.median, high.median),
            median_interval: union_of_intervals(low.median_interval, high.median_interval),
            p90: exact_or_nan(low.p90, high.p90),
            p90_interval: union_of_intervals(low.p90_interval, high.p90_interval),
            p99: exact_or_nan(low.p99, high.p99),
            max: exact_or_nan(low.max, high.max),
            mean: f64::NAN,
            difference: None,
        })
    }

    /// Returns the 95% bootstrap interval of the median. An open end is NaN.
    pub(crate) fn bootstrap_median(&self, name: &str, bootstrap: Bootstrap) -> Option<Interval> {
        let around = |values| bootstrap.quantile_interval(name, values, 0.5, 0.95);
        Some(union_of_intervals(around(&self.low)?, around(&self.high)?))
    }
}

/// The differences between pairs of trials that have the same seed.
#[derive(Clone, Debug, Default)]
pub(crate) struct PairedDifferences {
    /// The lowest and the highest that each difference can be.
    low: Vec<f64>,
    high: Vec<f64>,
}

impl PairedDifferences {
    /// Adds the difference `a - b`.
    pub(crate) fn push(&mut self, a: Value, b: Value) {
        self.low.push(a.low() - b.high());
        self.high.push(a.high() - b.low());
    }

    /// Returns the differences that are known exactly, in the order in which they were added.
    pub(crate) fn exact(&self) -> Vec<f64> {
        let pairs = self.low.iter().zip(&self.high);
        pairs.filter(|(low, high)| low == high).map(|(low, _)| *low).collect()
    }

    pub(crate) fn len(&self) -> usize {
        self.low.len()
    }

    /// Returns the two-sided p-value of a sign test for positive differences, or 1 if most are
    /// not positive. Pairs that could go either way count as negative.
    pub(crate) fn sign_test(&self) -> f64 {
        let above = self.low.iter().filter(|&&low| low > 0.0).count();
        let below = self.low.iter().filter(|&&low| low < 0.0).count();
        sign_test(above, below)
    }

    /// Returns the median, if it is exact.
    pub(crate) fn median(&self) -> Option<f64> {
        let low = quantile(&sorted(&self.low), 0.5)?;
        let high = quantile(&sorted(&self.high), 0.5)?;
        (low == high).then_some(low)
    }

    /// Returns the median with its confidence interval, if the median is exact.
    pub(crate) fn summary(&self) -> Option<Difference> {
        let median = self.median()?;
        let low = Difference::of(&self.low)?;
        let high = Difference::of(&self.high)?;
        Some(Difference { median, interval: union_of_intervals(low.interval, high.interval) })
    }
}

fn exact_or_nan(low: f64, high: f64) -> f64 {
    if low == high { low } else { f64::NAN }
}

/// Returns the interval that contains both. An end is NaN if it depends on an unbounded value.
fn union_of_intervals(low: Interval, high: Interval) -> Interval {
    let bounded = |x: f64| if x.abs() < UNBOUNDED.sqrt() { x } else { f64::NAN };
    Interval { low: bounded(low.low), high: bounded(high.high) }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::Value::{AtLeast, Exact};
    use super::*;

    #[test]
    fn a_median_is_exact_until_the_open_trials_reach_it() {
        let sample = |values: &[Value]| values.iter().copied().collect::<Sample>();
        let one_open = sample(&[Exact(1.0), Exact(2.0), AtLeast(5.0)]);
        assert_eq!(one_open.quantile(0.5), Some(Exact(2.0)));
        assert_eq!(one_open.quantile(1.0), Some(AtLeast(5.0)));
        let two_open = sample(&[Exact(1.0), AtLeast(5.0), AtLeast(5.0)]);
        assert_eq!(two_open.quantile(0.5).map(|v| v.to_string()).as_deref(), Some("≥5"));
        let summary = one_open.summary(3).expect("values");
        assert_eq!((summary.n, summary.median), (2, 2.0));
        assert!(summary.max.is_nan() && summary.median_interval.high.is_nan());
    }

    #[test]
    fn the_sign_test_ignores_ties_and_counts_open_pairs_against_a_difference() {
        let p = |pairs: &[(usize, Value, Value)]| {
            let mut differences = PairedDifferences::default();
            for &(count, a, b) in pairs {
                for _ in 0..count {
                    differences.push(a, b);
                }
            }
            differences.sign_test()
        };
        let above = (9, AtLeast(2.0), Exact(1.0));
        assert!((p(&[above, (50, Exact(1.0), Exact(1.0))]) - 2.0 / 512.0).abs() < 1e-12);
        assert!((p(&[above, (1, Exact(9.0), AtLeast(1.0))]) - 22.0 / 1024.0).abs() < 1e-12);
        assert_eq!(p(&[(9, Exact(1.0), Exact(2.0))]), 1.0);
        assert_eq!(p(&[]), 1.0);
    }

    proptest! {
        /// Each trial has a value or none, and may hide it behind a bound.
        #[test]
        fn hiding_values_never_gives_a_wrong_quantile(
            trials in prop::collection::vec((prop::option::weighted(0.9, 0..50u32), 0..400u32), 1..30),
            q in 0.0..=1.0,
        ) {
            let truth: Sample = trials.iter().filter_map(|t| Some(Exact(t.0?.into()))).collect();
            let seen = |&(value, percent): &(Option<u32>, u32)| match percent {
                0..=100 => Some(AtLeast(f64::from(value.unwrap_or(0) * percent / 100))),
                _ => Some(Exact(value?.into())),
            };
            let seen: Sample = trials.iter().filter_map(seen).collect();
            match (seen.quantile(q), truth.quantile(q)) {
                (Some(Exact(x)), truth) => prop_assert_eq!(truth, Some(Exact(x))),
                (Some(AtLeast(x)), Some(truth)) => prop_assert!(x <= truth.low() + 1e-9),
                (seen, truth) => prop_assert!(truth.is_none(), "{seen:?} for {truth:?}"),
            }
        }
    }
}
