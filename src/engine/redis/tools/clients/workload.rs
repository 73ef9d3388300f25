//! An application's workload: when it sends commands and which keys it uses.

use std::sync::{Arc, LazyLock};

use crate::base::{Dur, Rng, exponential};

/// When commands are sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Load {
    /// One command per `interval` on average, without waiting for replies. New commands are dropped
    /// while `in_flight` commands are outstanding.
    Open { interval: Dur, poisson: bool, in_flight: u32 },
    /// Each worker waits for the reply, pauses for `think`, and sends the next command.
    Closed { workers: u32, think: Dur },
}

impl Load {
    /// Returns the maximum number of concurrent commands.
    pub fn max_in_flight(&self) -> u32 {
        match *self {
            Load::Open { in_flight, .. } => in_flight,
            Load::Closed { workers, .. } => workers,
        }
    }
    /// Returns the time until the next command under [`Load::Open`]. The interval is random if
    /// `poisson` is set.
    pub fn next_interval(&self, rng: &mut Rng) -> Dur {
        match *self {
            Load::Open { interval, poisson: true, .. } => {
                exponential(interval, rng.u32()).max(Dur::us(1))
            }
            Load::Open { interval, .. } => interval,
            Load::Closed { .. } => Dur::ZERO,
        }
    }
}

/// The distribution of accesses across keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Spread {
    Uniform,
    /// The nth key is used 1/n as often as the first.
    Zipf,
}

/// The keys of one client. No other client writes them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Keys {
    pub count: u32,
    pub spread: Spread,
    /// A hash tag shared by all keys, so that they map to the same slot.
    pub tag: Option<String>,
}

/// A random key selector.
#[derive(Clone, Debug)]
pub enum Chooser {
    Uniform(u32),
    Zipf(Zipf),
}

impl Chooser {
    pub fn new(keys: &Keys) -> Chooser {
        match keys.spread {
            Spread::Uniform => Chooser::Uniform(keys.count.max(1)),
            Spread::Zipf => Chooser::Zipf(Zipf::new(keys.count.max(1))),
        }
    }
    pub fn draw(&self, rng: &mut Rng) -> u32 {
        match self {
            Chooser::Uniform(n) => rng.below(*n),
            Chooser::Zipf(zipf) => zipf.key_at(rng.below64(zipf.total)),
        }
    }
}

/// Up to this many keys, a client has its own table with the cumulative weight of each key.
const FEW_KEYS: u32 = 4096;
/// Clients with more keys share one table, which has an entry for each block of this many keys.
const BLOCK: u32 = 64;
static BLOCK_SUMS: LazyLock<Arc<[u64]>> = LazyLock::new(|| weight_sums(10_000_000, BLOCK));

/// The weights of keys under [`Spread::Zipf`].
#[derive(Clone, Debug)]
pub struct Zipf {
    /// Entry `i` is the total weight of the keys before key `i * stride`.
    sums: Arc<[u64]>,
    stride: u32,
    total: u64,
}

impl Zipf {
    fn new(count: u32) -> Zipf {
        let (sums, stride) = match count {
            ..=FEW_KEYS => (weight_sums(count, 1), 1),
            _ => (BLOCK_SUMS.clone(), BLOCK),
        };
        let block = (count / stride).min(sums.len() as u32 - 1);
        let total = sums[block as usize] + (block * stride..count).map(weight).sum::<u64>();
        Zipf { sums, stride, total }
    }

    /// Returns the first key whose cumulative weight is above `point`.
    fn key_at(&self, point: u64) -> u32 {
        let block = self.sums.partition_point(|&sum| sum <= point) - 1;
        let mut key = block as u32 * self.stride;
        let mut sum = self.sums[block] + weight(key);
        while sum <= point {
            key += 1;
            sum += weight(key);
        }
        key
    }
}

fn weight(key: u32) -> u64 {
    (1 << 40) / (u64::from(key) + 1)
}

/// Returns the total weight before every `stride`th of `count` keys.
fn weight_sums(count: u32, stride: u32) -> Arc<[u64]> {
    let mut sums = Vec::new();
    let mut sum = 0;
    for first in (0..count).step_by(stride as usize) {
        sums.push(sum);
        sum += (first..first + stride).map(weight).sum::<u64>();
    }
    sums.into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zipf_draws_key_n_one_nth_as_often() {
        let chooser = Chooser::new(&Keys { count: 100, spread: Spread::Zipf, tag: None });
        let mut rng = Rng::named(1, "zipf");
        let mut seen = [0u32; 100];
        for _ in 0..200_000 {
            seen[chooser.draw(&mut rng) as usize] += 1;
        }
        let ratio = seen[0] / seen[9];
        assert!((9..=11).contains(&ratio), "{} {}", seen[0], seen[9]);
        assert!(seen[99] > 0);
    }

    #[test]
    fn zipf_finds_the_exact_key_at_both_ends_of_its_weight() {
        for count in [1, 2, FEW_KEYS, FEW_KEYS + 1, 100 * BLOCK] {
            let zipf = Zipf::new(count);
            let mut sum = 0;
            for key in 0..count {
                assert_eq!(zipf.key_at(sum), key);
                sum += weight(key);
                assert_eq!(zipf.key_at(sum - 1), key);
            }
            assert_eq!(zipf.total, sum);
        }
    }

    #[test]
    fn poisson_arrivals_keep_the_rate_and_vary() {
        let load = Load::Open { interval: Dur::ms(1), poisson: true, in_flight: 1 };
        let mut rng = Rng::named(1, "gaps");
        let gaps: Vec<u64> = (0..20_000).map(|_| load.next_interval(&mut rng).0).collect();
        let mean = gaps.iter().sum::<u64>() / 20_000;
        assert!((970..=1030).contains(&mean), "{mean}");
        // About 5% (e^-3) of the gaps should be longer than three times the mean.
        let long = gaps.iter().filter(|&&g| g > 3000).count();
        assert!((900..=1100).contains(&long), "{long}");
    }
}
