//! The nodes in table order, from which a gossip section takes consecutive ones.
//!
//! Valkey 9 picks nodes that way. Redis draws a bucket and then a node in it, for each entry. In a
//! [large cluster](super::LARGE_CLUSTER) these draws take longer than everything else, so a section instead takes one node from
//! each of several consecutive buckets. A node is still mentioned less often the more nodes share its bucket. Which nodes are
//! mentioned together does not matter, because receivers process each entry separately, and every sender has its own order.
//! Valkey's table has a different order than Redis's, but it is just as random.

use super::{dict::Dict, gossip::Gossip, node::RowIdx};
use crate::base::prefetch_index;
use crate::base::rng::{Counter, scale};
use crate::redis::registry::ProfileId;

/// Empty while it is not needed, or after nodes were added or removed.
#[derive(Clone, Debug, Default)]
pub(super) struct Candidates {
    /// The profile of the node at each position, padded to a multiple of 64.
    profiles: Vec<ProfileId>,
    /// The number of nodes.
    len: usize,
    /// For each turn, one bit per position: whether the node is taken. In [`ALL`], whether it may be mentioned at all.
    /// Separate `BitSet`s would each cost a pointer to follow.
    turns: Vec<u64>,
    buckets: usize,
}

/// The nodes of a bucket take turns. Two, three, four or six nodes share this number of turns evenly.
const TURNS: usize = 12;
/// An additional turn, in which all nodes of a bucket are taken.
const ALL: usize = TURNS;

impl Candidates {
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }
    pub fn clear(&mut self) {
        self.len = 0;
    }

    /// `eligible` returns a row's profile if the node may be mentioned.
    #[cold]
    pub fn new(dict: &Dict, eligible: impl Fn(RowIdx) -> Option<ProfileId>) -> Candidates {
        let len = dict.rows().len();
        let profiles = vec![ProfileId::NONE; len.next_multiple_of(64)];
        let mut all = Candidates { turns: vec![0; (ALL + 1) * len.div_ceil(64)], profiles, len, buckets: 0 };
        for bucket in dict.buckets() {
            for (i, &r) in bucket.iter().enumerate() {
                let turns = i * TURNS / bucket.len()..(i + 1) * TURNS / bucket.len();
                turns.for_each(|turn| all.set(turn, dict.position(r), true));
                all.update(dict.position(r), eligible(r));
            }
            all.buckets += 1;
        }
        all
    }

    /// Replaces the profile at a position. `None` means that the node may not be mentioned.
    pub fn update(&mut self, position: usize, profile: Option<ProfileId>) {
        self.profiles[position] = profile.unwrap_or(ProfileId::NONE);
        self.set(ALL, position, profile.is_some());
    }

    fn index(&self, turn: usize, position: usize) -> usize {
        turn * (self.profiles.len() / 64) + position / 64
    }
    fn set(&mut self, turn: usize, position: usize, is_taken: bool) {
        let (i, bit) = (self.index(turn, position), position % 64);
        self.turns[i] = self.turns[i] & !(1 << bit) | u64::from(is_taken) << bit;
    }

    /// Asks the processor to load what a section needs that is filled with `rng`, after `skipped` other sections.
    #[inline]
    pub fn prefetch(&self, mut rng: Counter, skipped: usize) {
        let mut draws = std::iter::repeat_with(|| (scale(rng.u32(), self.len), scale(rng.u32(), TURNS)));
        // A tenth of the nodes is found among less than a fifth.
        let ((start, turn), span) = (draws.nth(skipped).unwrap_or_default(), self.len / 5);
        for at in [start, start + span] {
            [turn, ALL].into_iter().for_each(|turn| prefetch_index(&self.turns, self.index(turn, at)));
        }
        for at in (start..start + span).step_by(16) {
            prefetch_index(&self.profiles, if at < self.len { at } else { at - self.len });
        }
    }

    /// Fills `section` with consecutive nodes from a random position on. With `buckets`, takes one node per bucket, from about
    /// that many. Returns the number of entries.
    #[inline(never)] // its loop needs all the registers
    pub fn fill(
        &self,
        rng: &mut Counter,
        buckets: Option<usize>,
        section: &mut [Gossip],
        entry: impl Fn(ProfileId) -> Gossip,
    ) -> usize {
        let start = scale(rng.u32(), self.len);
        let (turn, span) = match buckets {
            Some(buckets) => (scale(rng.u32(), TURNS), self.len.min(buckets * self.len / self.buckets)),
            None => (ALL, self.len),
        };
        let blocks = self.profiles.as_chunks::<64>().0;
        let [taken, eligible] = [turn, ALL].map(|turn| &self.turns[self.index(turn, 0)..][..blocks.len()]);
        let (mut block, mut wanted, mut filled) = (start / 64, u64::MAX << (start % 64), 0);
        // The number of positions from the beginning of the block to the end of the span.
        let mut left = span + start % 64;
        loop {
            if left < 64 {
                wanted &= (1 << left) - 1;
            }
            let mut bits = wanted & taken[block] & eligible[block];
            while bits != 0 {
                let Some(free) = section.get_mut(filled) else { return filled };
                *free = entry(blocks[block][bits.trailing_zeros() as usize]);
                (bits, filled) = (bits & (bits - 1), filled + 1);
            }
            let Some(rest @ 1..) = left.checked_sub((self.len - block * 64).min(64)) else { return filled };
            (block, wanted, left) = (if block + 1 < blocks.len() { block + 1 } else { 0 }, u64::MAX, rest);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::base::Rng;
    use crate::redis::registry::NodeName;

    #[test]
    fn mentions_each_node_about_as_often_as_redis_draws_it() {
        const NODES: u16 = 300;
        const WANTED: usize = 30;
        let (mut rng, mut dict) = (Rng::named(1, "candidates"), Dict::new(5));
        (0..NODES).for_each(|r| dict.add(r, NodeName::random(&mut rng)));
        let candidates = Candidates::new(&dict, |r| (r % 10 != 0).then_some(ProfileId(r.into())));
        let (mut taken, mut drawn) = ([0u32; NODES as usize], [0u32; NODES as usize]);
        for _ in 0..6000 {
            let (mut entries, mut counter) =
                ([Gossip::default(); WANTED], Counter::named(rng.u64(), 0, 0, 0));
            let entry = |about| Gossip { about, pong_received: 0 };
            assert_eq!(candidates.fill(&mut counter, Some(3 * WANTED), &mut entries, entry), WANTED);
            assert_eq!(BTreeSet::from_iter(entries.map(|g| g.about)).len(), WANTED, "no node twice");
            entries.iter().for_each(|g| taken[g.about.0 as usize] += 1);
            let mut section = BTreeSet::new();
            while section.len() < WANTED {
                let (r, is_accepted) = dict.pick(rng.u32());
                section.extend(Some(r).filter(|r| is_accepted && r % 10 != 0));
            }
            section.into_iter().for_each(|r| drawn[usize::from(r)] += 1);
        }
        assert!(taken.iter().step_by(10).all(|&times| times == 0), "ineligible nodes are never mentioned");
        for sharing in 1..=3 {
            let rows = || dict.buckets().filter(|bucket| bucket.len() == sharing).flatten();
            let [taken, drawn] =
                [taken, drawn].map(|times| rows().map(|&r| times[usize::from(r)]).sum::<u32>());
            assert!(taken.abs_diff(drawn) < drawn / 15, "buckets of {sharing}: {taken} instead of {drawn}");
        }
    }
}
