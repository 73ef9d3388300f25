//! Quantiles of many durations in little memory.

use super::Dur;

/// Each power of two is divided into 2 to the power of this many buckets.
const PRECISION_BITS: u32 = 6;

/// Counts durations in buckets that are at most 1/64 as wide as their values.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Histogram {
    buckets: Vec<u64>,
    count: u64,
    max: Dur,
}

impl Histogram {
    pub fn add(&mut self, time: Dur) {
        let bucket = bucket_of(time);
        self.make_room(bucket + 1);
        self.buckets[bucket] += 1;
        self.count += 1;
        self.max = self.max.max(time);
    }

    pub fn add_all(&mut self, other: &Histogram) {
        self.make_room(other.buckets.len());
        for (own, more) in self.buckets.iter_mut().zip(&other.buckets) {
            *own += more;
        }
        self.count += other.count;
        self.max = self.max.max(other.max);
    }

    fn make_room(&mut self, buckets: usize) {
        if self.buckets.len() < buckets {
            self.buckets.resize(buckets, 0);
        }
    }

    pub fn count(&self) -> u64 {
        self.count
    }

    /// Returns the exact maximum. `None` if nothing was added.
    pub fn max(&self) -> Option<Dur> {
        (self.count > 0).then_some(self.max)
    }

    /// Returns the duration that this percentage of all does not exceed, rounded down.
    pub fn percentile(&self, percent: u64) -> Option<Dur> {
        let rank = (self.count * percent).div_ceil(100).max(1);
        let mut seen = 0;
        for (bucket, count) in self.buckets.iter().enumerate() {
            seen += count;
            if seen >= rank {
                return Some(least_in(bucket));
            }
        }
        None
    }

    /// Returns the memory needed for a copy, in bytes.
    pub fn bytes(&self) -> usize {
        size_of_val(&self.buckets[..])
    }
}

/// Returns by how many bits a value is shifted, so that only its significant ones remain.
fn coarseness(us: u64) -> u32 {
    us.checked_ilog2().unwrap_or(0).saturating_sub(PRECISION_BITS)
}

fn bucket_of(time: Dur) -> usize {
    let shift = coarseness(time.0);
    ((shift as usize) << PRECISION_BITS) + (time.0 >> shift) as usize
}

fn least_in(bucket: usize) -> Dur {
    let shift = (bucket >> PRECISION_BITS).saturating_sub(1);
    Dur(((bucket - (shift << PRECISION_BITS)) as u64) << shift)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;

    #[test]
    fn percentiles_are_close_to_those_of_the_sorted_values() {
        let mut rng = Rng::named(1, "durations");
        let mut halves = [Histogram::default(), Histogram::default()];
        let mut all = Vec::new();
        for i in 0..1000 {
            let scale = 1 << rng.below(40);
            let time = Dur(rng.below64(scale));
            halves[i % 2].add(time);
            all.push(time);
        }
        all.sort();
        let [mut both, other] = halves;
        both.add_all(&other);
        for percent in 1..=100 {
            let exact = all[percent * 10 - 1].0;
            let found = both.percentile(percent as u64).expect("a value").0;
            assert!(found <= exact && exact - found <= exact / 64, "{found} for {exact}");
        }
        assert_eq!(both.max(), all.last().copied());
        assert_eq!(Histogram::default().percentile(50), None);
    }
}
