//! Picks the nodes for the gossip sections of a [large cluster](super::LARGE_CLUSTER), a block at a
//! time.
//!
//! Redis draws a bucket and then a node in it, for each entry. With hundreds of entries, these
//! draws take longer than everything else. Here a section covers a random third of the blocks of
//! [`recent`](super::recent), and mentions each node in them with its own odds. So a node is
//! mentioned as often as in Redis, but more often together with the others of its block. These also
//! fall silent together more often, which leads to 1 or 2% more pings.

use super::recent::{LANES, Lanes, mask};
use crate::base::rng::{Counter, scale};
use crate::redis::registry::ProfileId;

#[derive(Clone, Debug, Default)]
pub(super) struct Sampler {
    /// For each profile, the odds that a section which covers it mentions it, in 256ths.
    pub odds: Vec<Lanes>,
    /// The number of blocks at the beginning without any odds. All nodes get new profiles while a
    /// cluster is created.
    unused: usize,
    /// The sum of all odds.
    total: usize,
}

/// Adding this number again and again spreads bytes evenly. It is 256 divided by the golden ratio.
const STRIDE: u8 = 159;
/// Steps from one block of a section to the next. They are prime, so they reach no block twice.
const PRIMES: [usize; 8] = [65_537, 70_001, 80_021, 90_001, 100_003, 110_017, 120_011, 130_003];

impl Sampler {
    #[inline]
    pub fn set(&mut self, node: ProfileId, odds: u8) {
        let block = node.0 as usize / LANES;
        let lane = node.0 as usize % LANES;
        if block < self.odds.len() || odds > 0 {
            self.odds.resize(self.odds.len().max(block + 1), [0; LANES]);
            self.total += usize::from(odds);
            self.total -= usize::from(std::mem::replace(&mut self.odds[block][lane], odds));
            self.unused = self.unused.min(block);
            while self.unused >= block && self.odds.get(self.unused) == Some(&[0; LANES]) {
                self.unused += 1;
            }
        }
    }

    /// Calls `f` with the index of each block that a section of `wanted` nodes covers.
    #[inline(always)]
    pub fn each_block(&self, random: u64, wanted: usize, mut f: impl FnMut(usize)) {
        let all = self.odds.len() - self.unused;
        let total = self.total;
        if total == 0 {
            return;
        }
        // Rounding at random keeps the average right.
        let count =
            (all as u64 * wanted as u64 * 256 + scale(random as u32, total) as u64) / total as u64;
        let mut block = scale((random >> 32) as u32, all);
        let step = PRIMES[random as usize % PRIMES.len()] % all;
        for _ in 0..all.min(count as usize) {
            f(self.unused + block);
            block = (block + step).min((block + step).wrapping_sub(all));
        }
    }

    /// Calls `mention` with the index of each block of a section, and with the nodes in it that the
    /// section mentions. Returns how many it mentions on average, which is less than `wanted` if
    /// too few nodes are eligible.
    #[inline]
    pub fn pick(
        &self,
        rng: &mut Counter,
        wanted: usize,
        mut mention: impl FnMut(usize, Lanes),
    ) -> u32 {
        let random = rng.u64();
        let mut noise = rng.u64();
        self.each_block(random, wanted, |block| {
            noise = noise.wrapping_mul(PRIMES[0] as u64);
            let first = (noise >> 56) as u8;
            let odds = self.odds[block];
            let mut picked = [0; LANES];
            for lane in 0..LANES {
                picked[lane] =
                    mask(first.wrapping_add(STRIDE.wrapping_mul(lane as u8)) < odds[lane]);
            }
            mention(block, picked);
        });
        wanted.min(self.total.div_ceil(256)) as u32
    }
}
