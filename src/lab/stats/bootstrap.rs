//! Confidence intervals by resampling.

use serde::Serialize;

use super::{Interval, quantile, sorted};
use engine::base::Rng;
use engine::base::rng::{Counter, scale};
use support::{Position, position};

/// A deterministic bootstrap. The same seed, name and values give the same interval on every
/// machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Bootstrap {
    /// Seed of the random stream.
    pub seed: u64,
    /// Number of resamples.
    pub resamples: u32,
}

impl Default for Bootstrap {
    fn default() -> Self {
        Bootstrap { seed: 0, resamples: 10_000 }
    }
}

impl Bootstrap {
    /// Returns the percentile interval of `median(a) - median(b)` at confidence `level` (0.999 for
    /// 99.9%), or `None` if either sample is empty. The two samples are resampled separately.
    /// `name` selects the random stream.
    ///
    /// If either sample has fewer than 11 values, the interval is too narrow. Use
    /// [`Bootstrap::pooled_band`] instead.
    #[doc(hidden)]
    pub fn median_difference(
        &self,
        name: &str,
        a: &[f64],
        b: &[f64],
        level: f64,
    ) -> Option<Interval> {
        self.differences(name, Population::whole(&sorted(a)), Population::whole(&sorted(b)), level)
    }

    /// Returns the band that contains `median(a) - median(b)` with probability `level` if both
    /// sides are drawn from the pooled values. `None` if a side has no values.
    ///
    /// The median of fewer than 11 values has no 99.9% interval. Even the full range from minimum
    /// to maximum covers it only with probability `1 - 2^(1-n)`, which is one half for two values.
    /// The pooled band instead tells whether such a difference is unusual between samples of these
    /// sizes.
    #[doc(hidden)]
    pub fn pooled_band(&self, name: &str, a: &[f64], b: &[f64], level: f64) -> Option<Interval> {
        let pooled = sorted(&[a, b].concat());
        let like = |side: &[f64]| Population { values: &pooled, draws: side.len() };
        self.differences(name, like(a), like(b), level)
    }

    /// Returns the interval that contains the quantile `q` with confidence `level`, by the
    /// percentile bootstrap. `None` if there are no values.
    pub(crate) fn quantile_interval(
        &self,
        name: &str,
        values: &[f64],
        q: f64,
        level: f64,
    ) -> Option<Interval> {
        let values = sorted(values);
        let at = position(values.len(), q)?;
        let mut draw = Resampler::new(self.seed, name);
        // If all values are equal, so are all resamples.
        let resamples = if values.first() == values.last() { 1 } else { self.resamples.max(1) };
        let found = (0..resamples).map(|_| draw.quantile(Population::whole(&values), at)).collect();
        Some(percentile_interval(found, level))
    }

    /// Bootstraps the difference between two medians.
    fn differences(
        &self,
        name: &str,
        a: Population<'_>,
        b: Population<'_>,
        level: f64,
    ) -> Option<Interval> {
        let in_a = position(a.draws, 0.5)?;
        let in_b = position(b.draws, 0.5)?;
        let mut draw = Resampler::new(self.seed, name);
        let difference = |_| draw.quantile(a, in_a) - draw.quantile(b, in_b);
        Some(percentile_interval((0..self.resamples.max(1)).map(difference).collect(), level))
    }
}

/// The sorted values that a resample is drawn from, and its size.
#[derive(Clone, Copy)]
struct Population<'a> {
    values: &'a [f64],
    draws: usize,
}

impl Population<'_> {
    fn whole(values: &[f64]) -> Population<'_> {
        Population { values, draws: values.len() }
    }
}

fn percentile_interval(mut found: Vec<f64>, level: f64) -> Interval {
    found.sort_unstable_by(f64::total_cmp);
    let tail = (1.0 - level) / 2.0;
    let at = |q| quantile(&found, q).expect("at least one resample");
    Interval { low: at(tail), high: at(1.0 - tail) }
}

/// Computes quantiles of random resamples without drawing every value.
///
/// Each draw is a random 32-bit fraction that selects a value. The fractions are generated one bit
/// at a time: a coin toss per draw splits the draws into a lower and an upper half, and only the
/// half that contains the quantile is split further.
struct Resampler {
    stream: Counter,
}

/// A group of draws whose fractions share their leading bits.
#[derive(Clone, Copy)]
struct Draws {
    count: usize,
    /// The leading bits that the draws share, followed by zeros.
    fraction: u32,
    bits_left: u32,
}

impl Resampler {
    fn new(seed: u64, name: &str) -> Resampler {
        let key = Rng::named(seed, name).u64();
        Resampler { stream: Counter::named(key, 0, 0, 0) }
    }

    /// Returns a quantile of one resample.
    fn quantile(&mut self, population: Population<'_>, at: Position) -> f64 {
        let Population { values, draws } = population;
        let Position { lower, upper, between } = at;
        let all = Draws { count: draws, fraction: 0, bits_left: 32 };
        // The bias from scaling is below n / 2^32, far less than the bootstrap's own error.
        let value = |fraction: u32| values[scale(fraction, values.len())];
        if lower == upper || between == 0.0 {
            return value(self.draw_at_rank(all, lower));
        }
        let (low, high) = self.draws_at_rank_and_next(all, lower);
        value(low) + (value(high) - value(low)) * between
    }

    /// Returns the draw with the given zero-based rank in ascending order.
    fn draw_at_rank(&mut self, mut draws: Draws, mut rank: usize) -> u32 {
        while draws.bits_left > 0 && draws.count > 1 {
            let zeros = self.count_next_zeros(draws.count);
            (draws, rank) = draws.half_with(rank, zeros);
        }
        // If only one draw is left, its remaining bits are random.
        draws.fraction | (self.stream.u64() >> 32 >> (32 - draws.bits_left)) as u32
    }

    /// Returns the draws with ranks `rank` and `rank + 1`.
    fn draws_at_rank_and_next(&mut self, mut draws: Draws, mut rank: usize) -> (u32, u32) {
        while draws.bits_left > 0 {
            let zeros = self.count_next_zeros(draws.count);
            if rank + 1 == zeros {
                return (
                    self.draw_at_rank(draws.low(zeros), rank),
                    self.draw_at_rank(draws.high(zeros), 0),
                );
            }
            (draws, rank) = draws.half_with(rank, zeros);
        }
        (draws.fraction, draws.fraction)
    }

    /// Generates the next bit of each draw and returns the number of zeros.
    fn count_next_zeros(&mut self, draws: usize) -> usize {
        const WORD: usize = 64;
        let mut zeros = 0;
        let mut left = draws;
        while left > WORD {
            zeros += self.stream.u64().count_ones() as usize;
            left -= WORD;
        }
        zeros + (self.stream.u64() >> (WORD - left)).count_ones() as usize
    }
}

impl Draws {
    /// Returns the draws whose next bit is 0. There are `zeros` of them.
    fn low(self, zeros: usize) -> Draws {
        Draws { count: zeros, bits_left: self.bits_left - 1, ..self }
    }

    /// Returns the draws whose next bit is 1, given that `zeros` draws have a 0.
    fn high(self, zeros: usize) -> Draws {
        let bits_left = self.bits_left - 1;
        Draws { count: self.count - zeros, fraction: self.fraction | 1 << bits_left, bits_left }
    }

    /// Returns the half that contains the draw with this rank, and the rank within that half.
    fn half_with(self, rank: usize, zeros: usize) -> (Draws, usize) {
        if rank < zeros { (self.low(zeros), rank) } else { (self.high(zeros), rank - zeros) }
    }
}
