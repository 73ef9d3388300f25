//! Statistics for randomly distributed keys, as a baseline for a real key list.

use libm::{exp, lgamma, log, log1p};

/// The relative error at which a series is cut off.
const PRECISION: f64 = 1e-15;

/// The result of Pearson's chi-square test.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ChiSquare {
    pub statistic: f64,
    pub p_value: f64,
}

/// Compares the counts with a uniform distribution. `None` if there is nothing to compare.
pub fn chi_square(counts: &[u64]) -> Option<ChiSquare> {
    let total = counts.iter().sum::<u64>() as f64;
    if total == 0.0 || counts.len() < 2 {
        return None;
    }
    let expected = total / counts.len() as f64;
    let statistic: f64 =
        counts.iter().map(|&count| (count as f64 - expected).powi(2) / expected).sum();
    let p_value = upper_gamma((counts.len() - 1) as f64 / 2.0, statistic / 2.0);
    Some(ChiSquare { statistic, p_value })
}

/// Returns the expected key count of the fullest of `cells` slots if keys are distributed randomly,
/// with `mean` keys per slot on average. This is the expected maximum of independent Poisson
/// counts.
pub fn expected_max(mean: f64, cells: u32) -> f64 {
    if mean <= 0.0 {
        return 0.0;
    }
    // E[max] is the sum over m of P(max > m). That probability is practically 1 while m is far
    // below a cell's mean and, with more than 50 cells, all the way up to the mean.
    let first =
        if cells > 50 { mean.floor() } else { (mean - 10.0 * mean.sqrt()).max(0.0).floor() };
    let mut sum = first;
    let mut m = first;
    loop {
        let above = 1.0 - exp(f64::from(cells) * log1p(-poisson_upper_tail(m, mean)));
        sum += above;
        m += 1.0;
        if above < 1e-7 {
            return sum;
        }
    }
}

/// Returns the probability that a Poisson count with this mean is above `m`.
fn poisson_upper_tail(m: f64, mean: f64) -> f64 {
    1.0 - upper_gamma(m + 1.0, mean)
}

/// Computes the regularised upper incomplete gamma function Q(a, x). Uses a series if x < a + 1,
/// otherwise a continued fraction (Press et al., "Numerical Recipes", third edition, section 6.2).
pub fn upper_gamma(a: f64, x: f64) -> f64 {
    if x <= 0.0 {
        return 1.0;
    }
    let front = exp(a * log(x) - x - lgamma(a));
    if x < a + 1.0 {
        return (1.0 - front * gamma_series(a, x)).clamp(0.0, 1.0);
    }
    (front * gamma_fraction(a, x)).clamp(0.0, 1.0)
}

fn gamma_series(a: f64, x: f64) -> f64 {
    let mut term = 1.0 / a;
    let mut sum = 1.0 / a;
    let mut n = a;
    while term.abs() > sum.abs() * PRECISION {
        n += 1.0;
        term *= x / n;
        sum += term;
    }
    sum
}

/// Evaluates the continued fraction by Lentz's method. The variables are named as in the book.
fn gamma_fraction(a: f64, x: f64) -> f64 {
    const MAX_TERMS: i32 = 100_000;
    let tiny = f64::MIN_POSITIVE / f64::EPSILON;
    let not_zero = |v: f64| if v.abs() < tiny { tiny } else { v };
    let mut b = x + 1.0 - a;
    let mut c = 1.0 / tiny;
    let mut d = 1.0 / b;
    let mut h = d;
    for i in 1..MAX_TERMS {
        let an = -f64::from(i) * (f64::from(i) - a);
        b += 2.0;
        d = 1.0 / not_zero(an * d + b);
        c = not_zero(b + an / c);
        let step = d * c;
        h *= step;
        if (step - 1.0).abs() < PRECISION {
            break;
        }
    }
    h
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assert_near(a: f64, b: f64, relative: f64) {
        assert!((a - b).abs() <= relative * b.abs(), "{a} is not {b}");
    }

    /// Quantiles of the chi-square distribution from printed tables.
    #[test]
    fn known_tails() {
        assert_near(upper_gamma(0.5, 3.841_458_8 / 2.0), 0.05, 1e-6); // 1 degree of freedom
        assert_near(upper_gamma(1.0, 9.210_340_4 / 2.0), 0.01, 1e-6); // 2
        assert_near(upper_gamma(5.0, 18.307_038 / 2.0), 0.05, 1e-6); // 10
        assert_near(upper_gamma(50.0, 124.342_11 / 2.0), 0.05, 1e-5); // 100
        // With many degrees of freedom, the median is near the mean.
        assert!((upper_gamma(8191.5, 8191.5) - 0.5).abs() < 0.002);
        assert!(upper_gamma(8191.5, 9500.0) < 1e-30);
        assert_near(upper_gamma(3.0, 0.0), 1.0, 0.0);
    }

    #[test]
    fn the_largest_of_many() {
        // One key per slot: 16384 Poisson counts of mean 1 have a maximum near 7.
        let max = expected_max(1.0, 16384);
        assert!((6.5..8.0).contains(&max), "{max}");
        let max = expected_max(610.0, 16384);
        assert!((690.0..720.0).contains(&max), "{max}");
        assert_near(expected_max(5.0, 1), 5.0, 1e-6);
    }

    #[test]
    fn even_counts_are_no_surprise_and_uneven_ones_are() {
        let even: Vec<u64> = (0..1000).map(|i| 90 + i % 21).collect();
        assert!(chi_square(&even).unwrap().p_value > 0.99);
        let mut uneven = even.clone();
        uneven[3] += 500;
        uneven[4] += 500;
        assert!(chi_square(&uneven).unwrap().p_value < 1e-6);
        assert_eq!(chi_square(&[]), None);
        assert_eq!(chi_square(&[0, 0]), None);
    }
}
