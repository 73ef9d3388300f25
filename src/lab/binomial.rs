//! Tests and intervals that rest on the binomial distribution alone. They assume nothing about the
//! values, and hold for any number of trials.
//!
//! - [`sign_test`]: Dixon and Mood, "The statistical sign test", J. Am. Statist. Assoc. 41 (1946).
//!   For shares, it is the exact form of McNemar's test
//! - [`share_interval`]: Clopper and Pearson, "The use of confidence or fiducial limits illustrated
//!   in the case of the binomial", Biometrika 26 (1934)
//! - [`quantile_ranks`]: Hahn and Meeker, "Statistical Intervals" (1991), section 5.2

use super::stats::Interval;

/// The confidence of an interval, if there are enough trials for it.
pub(crate) const CONFIDENCE: f64 = 0.95;
/// The chance that the truth lies beyond one end of an interval.
const ONE_END: f64 = (1.0 - CONFIDENCE) / 2.0;

/// Returns the chance of at most `hits` hits in `trials` trials, each of which hits with `chance`.
fn at_most(hits: usize, trials: usize, chance: f64) -> f64 {
    if hits >= trials || chance <= 0.0 {
        return 1.0;
    }
    if chance >= 1.0 {
        return 0.0;
    }
    let n = trials as f64;
    let k = hits as f64;
    // The sum below begins with its largest term, and so must be on the rising side.
    if k > n * chance + 0.5 {
        return 1.0 - at_most(trials - hits - 1, trials, 1.0 - chance);
    }
    let ln_ways = libm::lgamma(n + 1.0) - libm::lgamma(k + 1.0) - libm::lgamma(n - k + 1.0);
    let mut term = libm::exp(ln_ways + k * libm::log(chance) + (n - k) * libm::log1p(-chance));
    let mut sum = 0.0;
    for count in (0..=hits).rev() {
        sum += term;
        term *= count as f64 / (trials - count + 1) as f64 * (1.0 - chance) / chance;
        if term <= sum * f64::EPSILON {
            break;
        }
    }
    sum.min(1.0)
}

/// Returns the two-sided p-value for `wins` pairs that favour one side and `losses` that favour the
/// other. It is 1 unless there are more wins.
pub(crate) fn sign_test(wins: usize, losses: usize) -> f64 {
    (2.0 * at_most(losses, wins + losses, 0.5)).min(1.0)
}

/// Returns an interval that has the true share in at least 95% of all experiments.
pub(crate) fn share_interval(hits: usize, trials: usize) -> Interval {
    Interval { low: 1.0 - highest_share(trials - hits, trials), high: highest_share(hits, trials) }
}

fn highest_share(hits: usize, trials: usize) -> f64 {
    let mut plausible = 0.0;
    let mut too_high = 1.0;
    for _ in 0..50 {
        let middle = f64::midpoint(plausible, too_high);
        if at_most(hits, trials, middle) > ONE_END {
            plausible = middle;
        } else {
            too_high = middle;
        }
    }
    too_high
}

/// Returns the number of trials without a hit that show a share to be at most `share`.
pub(crate) fn trials_to_rule_out(share: f64) -> f64 {
    (libm::log(ONE_END) / libm::log1p(-share)).ceil()
}

/// Two places among sorted values, which have a quantile between them.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Ranks {
    pub low: usize,
    pub high: usize,
    /// [`CONFIDENCE`], or less if even the lowest and the highest value do not reach it.
    pub confidence: f64,
}

/// Returns the ranks that enclose the quantile `q` of `count` values. `count` must not be 0.
pub(crate) fn quantile_ranks(count: usize, q: f64) -> Ranks {
    // The value at a rank is above the quantile if at most that many values are below it.
    let miss = |rank: usize, q: f64| at_most(rank, count, q);
    let inward = |q: f64| {
        let mut rank = (count as f64 * q) as usize;
        while rank > 0 && miss(rank, q) > ONE_END {
            rank -= 1;
        }
        rank
    };
    let from_bottom = inward(q);
    let from_top = inward(1.0 - q);
    let confidence = 1.0 - miss(from_bottom, q) - miss(from_top, 1.0 - q);
    Ranks {
        low: from_bottom,
        high: count - 1 - from_top,
        confidence: ((confidence * 100.0 + 1e-9).floor() / 100.0).clamp(0.0, CONFIDENCE),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn near(got: f64, want: f64) {
        assert!((got - want).abs() < 1e-9, "got {got}, want {want}");
    }

    #[test]
    fn the_sign_test_counts_the_outcomes_of_coin_tosses() {
        near(sign_test(9, 0), 2.0 / 512.0);
        near(sign_test(9, 1), 22.0 / 1024.0);
        assert_eq!([sign_test(0, 0), sign_test(5, 5), sign_test(0, 9)], [1.0; 3]);
        assert!(sign_test(501_500, 498_500) < 0.003 && sign_test(500_900, 499_100) > 0.07);
    }

    #[test]
    fn the_interval_of_a_share_is_that_of_clopper_and_pearson() {
        // Without a hit, the upper end solves (1 - p)^n = 2.5%.
        near(share_interval(0, 10).high, 1.0 - libm::pow(0.025, 0.1));
        near(share_interval(10, 10).low, libm::pow(0.025, 0.1));
        assert_eq!([share_interval(0, 10).low, share_interval(10, 10).high], [0.0, 1.0]);
        assert_eq!(trials_to_rule_out(0.01), 368.0);
        assert!(share_interval(0, 368).high <= 0.01 && share_interval(0, 367).high > 0.01);
    }

    #[test]
    fn few_values_have_less_confidence() {
        assert_eq!(quantile_ranks(1, 0.5), Ranks { low: 0, high: 0, confidence: 0.0 });
        assert_eq!(quantile_ranks(3, 0.5), Ranks { low: 0, high: 2, confidence: 0.75 });
        assert_eq!(quantile_ranks(6, 0.5), Ranks { low: 0, high: 5, confidence: 0.95 });
        assert_eq!(quantile_ranks(100, 0.5), Ranks { low: 39, high: 60, confidence: 0.95 });
        assert_eq!(quantile_ranks(5, 0.9).confidence, 0.4);
    }
}
