//! Tests of significance, with their sources.
//!
//! - [`ks_two_sample`]: Hodges, "The significance probability of the Smirnov two-sample test",
//!   Arkiv för Matematik 3 (1958); ties: Schröer and Trenkler, "Exact and randomization
//!   distributions of Kolmogorov-Smirnov tests two or three samples", Computational Statistics &
//!   Data Analysis 20 (1995)
//! - asymptotic p: Stephens, "Use of the Kolmogorov-Smirnov, Cramér-von Mises and related
//!   statistics without extensive tables", J. R. Statist. Soc. B 32 (1970)
//! - [`holm`]: Holm, "A simple sequentially rejective multiple test procedure", Scand. J. Statist.
//!   6 (1979)
//! - [`fisher_exact`]: Fisher, "Statistical Methods for Research Workers" (1934), section 21.02;
//!   two-sided by summing all tables that are no more likely

use super::sorted;
use serde::Serialize;
use support::Order as _;

/// Largest product of the two sample sizes for which `p` is computed exactly. 2,000 by 2,000 takes
/// tens of milliseconds.
const EXACT_CELLS: usize = 4_000_000;

/// Result of a two-sample Kolmogorov-Smirnov test.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Ks {
    /// The largest vertical distance between the two empirical distribution functions, 0 to 1.
    pub distance: f64,
    /// The probability of a distance at least this large if both samples came from the same
    /// distribution.
    pub p: f64,
    /// Whether `p` is exact. False for very large samples, for which it is an approximation.
    pub exact: bool,
}

/// Runs the two-sided two-sample Kolmogorov-Smirnov test. `None` if a side has no values.
///
/// **Up to 4 million cells (`m * n`), `p` is exact.** Given the pooled values, every order of the
/// labels is equally likely. Each order is a lattice path from (0, 0) to (m, n), and `p` is the
/// share of paths that get at least as far from the diagonal as the observed one. Many metrics are
/// whole numbers, so ties are common. The distance is therefore checked only where a group of equal
/// values ends, which makes `p` the exact permutation p-value with ties too; the usual formula
/// would give too large a value. Summing the probability of the paths that get that far, instead of
/// subtracting the rest from 1, keeps small `p` accurate.
///
/// **Beyond that, `p` is asymptotic**, with Stephens' correction of the distance:
/// `(sqrt(N) + 0.12 + 0.11 / sqrt(N)) * D`, where `N = m n / (m + n)`. With ties it is too large.
pub fn ks_two_sample(a: &[f64], b: &[f64]) -> Option<Ks> {
    if a.is_empty() || b.is_empty() {
        return None;
    }
    let a = sorted(a);
    let b = sorted(b);
    let m = a.len();
    let n = b.len();
    // Walk through the pooled values, one group of equal ones at a time. `far` is the largest
    // distance of the distribution functions, multiplied by `m * n` to keep it exact.
    let mut group_ends = vec![false; m + n + 1];
    let mut i = 0;
    let mut j = 0;
    let mut far = 0;
    while i < m || j < n {
        let x = if j == n || (i < m && a[i] <= b[j]) { a[i] } else { b[j] };
        i += a[i..].iter().take_while(|&&v| v <= x).count();
        j += b[j..].iter().take_while(|&&v| v <= x).count();
        group_ends[i + j] = true;
        far = far.max((i as u64 * n as u64).abs_diff(j as u64 * m as u64));
    }
    let distance = far as f64 / (m as f64 * n as f64);
    let exact = m.saturating_mul(n) <= EXACT_CELLS;
    let p = if exact {
        paths_that_leave(m, n, far, &group_ends)
    } else {
        let root = (m as f64 * n as f64 / (m as f64 + n as f64)).sqrt();
        kolmogorov_tail((root + 0.12 + 0.11 / root) * distance)
    };
    Some(Ks { distance, p: p.clamp(0.0, 1.0), exact })
}

/// Returns the probability that a value from Kolmogorov's limiting distribution exceeds `x`.
pub fn kolmogorov_tail(x: f64) -> f64 {
    if x < 0.3 {
        return 1.0; // the error is below 1e-5
    }
    let mut sum = 0.0;
    for k in 1..=100_i32 {
        let term = libm::exp(-2.0 * f64::from(k * k) * x * x);
        sum += if k % 2 == 1 { term } else { -term };
        if term < 1e-18 {
            break;
        }
    }
    (2.0 * sum).clamp(0.0, 1.0)
}

/// Adjusts p-values by Holm's step-down procedure. If all tests with an adjusted value of at most
/// `alpha` are rejected, the chance of any false rejection is at most `alpha`, even if the tests
/// depend on each other.
pub fn holm(p: &[f64]) -> Vec<f64> {
    let mut order: Vec<usize> = (0..p.len()).collect();
    order.order_by(|&i, &j| p[i].total_cmp(&p[j]));
    let mut adjusted = vec![1.0; p.len()];
    let mut floor: f64 = 0.0;
    for (rank, &i) in order.iter().enumerate() {
        floor = floor.max(p[i] * (p.len() - rank) as f64).min(1.0);
        adjusted[i] = floor;
    }
    adjusted
}

/// Returns the two-sided p-value of Fisher's exact test for the hypothesis that both samples have
/// the same hit rate. Each sample is given as `(hits, trials)`. Returns 1 if either has no trials.
///
/// # Panics
/// If a sample has more hits than trials.
pub fn fisher_exact((hits_a, trials_a): (usize, usize), (hits_b, trials_b): (usize, usize)) -> f64 {
    assert!(hits_a <= trials_a && hits_b <= trials_b, "more hits than trials");
    let hits = hits_a + hits_b;
    let mut ln_fact = vec![0.0_f64; trials_a + trials_b + 1];
    for k in 1..ln_fact.len() {
        ln_fact[k] = ln_fact[k - 1] + libm::log(k as f64);
    }
    let choose = |n: usize, k: usize| ln_fact[n] - ln_fact[k] - ln_fact[n - k];
    let ln_p = |k: usize| {
        choose(trials_a, k) + choose(trials_b, hits - k) - choose(trials_a + trials_b, hits)
    };
    // The same tolerance as in R, so that rounding doesn't exclude tables of equal probability.
    let bound = ln_p(hits_a) + 1e-7;
    let all = hits.saturating_sub(trials_b)..=hits.min(trials_a);
    all.map(ln_p).filter(|&l| l <= bound).map(libm::exp).sum::<f64>().min(1.0)
}

/// Returns the probability that a random lattice path from (0, 0) to (m, n) strays at least `far`
/// from the diagonal: `|i n - j m| >= far` at some point (i, j). Points inside a group of equal
/// values, where `group_ends[i + j]` is false, don't count.
fn paths_that_leave(m: usize, n: usize, far: u64, group_ends: &[bool]) -> f64 {
    if far == 0 {
        return 1.0;
    }
    let mut escaped = 0.0;
    let mut row = vec![0.0_f64; n + 1];
    let mut next = vec![0.0_f64; n + 1];
    row[0] = 1.0;
    for i in 0..=m {
        next.fill(0.0);
        for j in 0..=n {
            let mass = row[j];
            if mass == 0.0 {
                continue;
            }
            let away = (i as u64 * n as u64).abs_diff(j as u64 * m as u64);
            if away >= far && group_ends[i + j] {
                escaped += mass;
                continue;
            }
            let rest = m + n - i - j;
            if rest == 0 {
                break;
            }
            let each = mass / rest as f64;
            next[j] = each * (m - i) as f64;
            if j < n {
                row[j + 1] += each * (n - j) as f64;
            }
        }
        std::mem::swap(&mut row, &mut next);
    }
    escaped
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::stats::tests::near;

    #[test]
    fn ks_matches_published_values() {
        // One sample lies entirely below the other: 2 of the C(10, 5) = 252 orderings are this
        // extreme.
        let ks = ks_two_sample(&[1.0, 2.0, 3.0, 4.0, 5.0], &[6.0, 7.0, 8.0, 9.0, 10.0]).unwrap();
        assert!(ks.distance == 1.0 && ks.exact);
        near(ks.p, 2.0 / 252.0);
        // From scipy.stats.ks_2samp(method="exact"), version 1.17.
        let x = [1.0, 2.0, 3.0, 4.0, 5.0, 6.0, 7.0];
        let ks = ks_two_sample(&x, &[4.5, 5.5, 6.5, 7.5, 8.5]).unwrap();
        near(ks.distance, 4.0 / 7.0);
        near(ks.p, 0.237_373_737_373_737_38);
        let a = [
            0.61, 0.29, 0.06, 0.59, -1.73, -0.74, 0.51, -0.56, 0.39, 1.64, 0.05, -0.06, 0.64,
            -0.82, 0.37, 1.77, 1.09, -1.28, 2.36, 1.31, 1.05, -0.32, -0.40, 1.06, -2.47,
        ];
        let b = [1.1, 2.2, 0.31, 1.9, -0.2, 0.9, 3.1, 2.5, 0.45, 1.36];
        let ks = ks_two_sample(&a, &b).unwrap();
        near(ks.distance, 0.44);
        near(ks.p, 0.098_255_209_424_482_49);
    }

    #[test]
    fn ks_with_ties_is_the_permutation_test() {
        // Counted over all C(11, 6) = 462 and C(13, 6) = 1716 assignments of the labels.
        let a = [0.0, 1.0, 1.0, 2.0, 2.0, 2.0];
        near(ks_two_sample(&a, &[1.0, 2.0, 2.0, 3.0, 3.0]).unwrap().p, 182.0 / 462.0);
        let a = [0.0, 0.0, 1.0, 1.0, 1.0, 5.0];
        let ks = ks_two_sample(&a, &[1.0, 1.0, 2.0, 2.0, 5.0, 5.0, 5.0]).unwrap();
        near(ks.p, 232.0 / 1716.0);
        near(ks.distance, 23.0 / 42.0);
        let ks = ks_two_sample(&[1.0; 30], &[1.0; 400]).unwrap();
        assert_eq!((ks.distance, ks.p), (0.0, 1.0));
        assert_eq!(ks_two_sample(&[], &[1.0]), None);
    }

    #[test]
    fn asymptotic_ks_is_close_to_the_exact_one() {
        // Critical values of the limiting distribution (Smirnov 1948): 10%, 5%, 1%.
        for (x, p) in [(1.2238, 0.1), (1.3581, 0.05), (1.6276, 0.01)] {
            assert!((kolmogorov_tail(x) - p).abs() < 3e-5);
        }
        near(kolmogorov_tail(2.5), 7.453_306_344_157_342e-6);
        // Exact p-values from scipy, for samples of 2,000 and 1,500 values.
        let root = (2000.0_f64 * 1500.0 / 3500.0).sqrt();
        for (d, p) in [(0.03, 0.4163), (0.04, 0.12577), (0.05, 0.026_719), (0.06, 0.004_024_6)] {
            let got = kolmogorov_tail((root + 0.12 + 0.11 / root) * d);
            assert!((got / p - 1.0).abs() < 0.06, "{d}: {got} {p}");
        }
        let many: Vec<f64> = (0..2001).map(f64::from).collect();
        assert!(!ks_two_sample(&many, &many).unwrap().exact);
    }

    #[test]
    fn holm_steps_down() {
        let got = holm(&[0.01, 0.04, 0.03, 0.005]);
        for (g, w) in got.iter().zip([0.03, 0.06, 0.06, 0.02]) {
            near(*g, w);
        }
        assert_eq!(holm(&[0.5, 0.9]), [1.0, 1.0]);
        assert!(holm(&[]).is_empty());
    }

    #[test]
    fn fisher_matches_published_values() {
        near(fisher_exact((3, 4), (1, 4)), 34.0 / 70.0); // the lady tasting tea, two-sided
        near(fisher_exact((8, 10), (1, 6)), 0.034_965_034_965_034_975);
        near(fisher_exact((1, 21), (0, 400)), 21.0 / 421.0);
        near(fisher_exact((60, 60), (390, 400)), 0.373_188_348_191_230_01);
        assert!(fisher_exact((60, 60), (0, 400)) < 1e-75);
        near(fisher_exact((0, 0), (3, 4)), 1.0);
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]
        /// Checks the distance and the exact p-value against a simple implementation that tries
        /// every split of the pooled values.
        #[test]
        fn ks_equals_brute_force(a in prop::collection::vec(0u8..4, 1..6), b in prop::collection::vec(0u8..4, 1..6)) {
            let a: Vec<f64> = a.into_iter().map(f64::from).collect();
            let b: Vec<f64> = b.into_iter().map(f64::from).collect();
            let pool = [a.clone(), b.clone()].concat();
            let far = |mask: u32| {
                let side = |x: f64, of: u32| {
                    (0..pool.len()).filter(|&i| (mask >> i) & 1 == of && pool[i] <= x).count() as f64
                };
                pool.iter().map(|&x| (side(x, 1) / a.len() as f64 - side(x, 0) / b.len() as f64).abs())
                    .fold(0.0, f64::max)
            };
            let observed = far((1 << a.len()) - 1);
            let mut all = 0.0;
            let mut as_far = 0.0;
            for mask in 0..1u32 << pool.len() {
                if mask.count_ones() as usize == a.len() {
                    all += 1.0;
                    as_far += f64::from(u8::from(far(mask) >= observed - 1e-9));
                }
            }
            let ks = ks_two_sample(&a, &b).unwrap();
            prop_assert!((ks.distance - observed).abs() < 1e-12);
            prop_assert!((ks.p - as_far / all).abs() < 1e-12);
        }
    }
}
