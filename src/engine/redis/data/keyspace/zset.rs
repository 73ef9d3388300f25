//! Sorted sets.

#![allow(clippy::len_without_is_empty)] // keys are deleted with their last member

use std::ops::Range;

use super::object::{LISTPACK_VALUE, ZSET_LISTPACK_ENTRIES, rdb_string_size};
use super::{score::Score, trie::Trie};
use crate::base::Bytes;

/// The number of members at which a block is split in two.
const MAX_BLOCK: usize = 512;

#[derive(Clone, Debug, Default)]
pub struct ZSet {
    /// The members in ascending order. No block is empty. Unlike a tree, this gives their ranks.
    blocks: Vec<Vec<(Score, Bytes)>>,
    pub(super) scores: Trie<Score>,
    /// Whether the set has ever outgrown the listpack encoding.
    skiplist: bool,
    pub(super) bytes: u64,
}

/// Returns the size of a member and its binary score in an RDB file.
fn rdb_entry_size(member: &[u8]) -> u64 {
    const SCORE_LEN: u64 = 8;
    rdb_string_size(member.len()) + SCORE_LEN
}

impl ZSet {
    pub fn len(&self) -> usize {
        self.scores.len() as usize
    }
    pub fn is_listpack(&self) -> bool {
        !self.skiplist
    }
    pub fn score(&self, member: &[u8]) -> Option<Score> {
        self.scores.get(member).copied()
    }
    /// Sets a score. Returns true if the member is new. redis: zsetAdd @7.0.15
    pub fn set(&mut self, member: &[u8], score: Score) -> bool {
        if let Some(old) = self.scores.get_mut(member) {
            let before = std::mem::replace(old, score);
            let member = self.take_from_order(before, member);
            self.add_to_order(score, member);
            return false;
        }
        let member: Bytes = Bytes::from(member);
        self.skiplist |= member.len() > LISTPACK_VALUE || self.len() >= ZSET_LISTPACK_ENTRIES;
        self.bytes += rdb_entry_size(&member);
        self.scores.insert(member.clone(), score);
        self.add_to_order(score, member);
        true
    }
    pub fn remove(&mut self, member: &[u8]) -> bool {
        let Some(score) = self.scores.remove(member) else { return false };
        self.take_from_order(score, member);
        self.bytes -= rdb_entry_size(member);
        true
    }

    fn add_to_order(&mut self, score: Score, member: Bytes) {
        let (block, index) = self.find(precedes(score, &member));
        let Some(members) = self.blocks.get_mut(block) else {
            return self.blocks.push(vec![(score, member)]);
        };
        members.insert(index, (score, member));
        if members.len() == MAX_BLOCK {
            let upper = members.split_off(MAX_BLOCK / 2);
            self.blocks.insert(block + 1, upper);
        }
    }
    fn take_from_order(&mut self, score: Score, member: &[u8]) -> Bytes {
        let (block, index) = self.find(precedes(score, member));
        let (_, member) = self.blocks[block].remove(index);
        if self.blocks[block].is_empty() {
            self.blocks.remove(block);
        }
        member
    }

    /// Returns the block and the index at which the members end for which `is_low` holds.
    fn find(&self, is_low: impl Fn(&(Score, Bytes)) -> bool) -> (usize, usize) {
        let Some((_, earlier)) = self.blocks.split_last() else { return (0, 0) };
        let block = earlier.partition_point(|members| members.last().is_some_and(&is_low));
        (block, self.blocks[block].partition_point(is_low))
    }
    /// Counts the members for which `is_low` holds. They must come before all others.
    pub fn count_low(&self, is_low: impl Fn(&(Score, Bytes)) -> bool) -> usize {
        let (block, index) = self.find(is_low);
        self.blocks[..block].iter().map(Vec::len).sum::<usize>() + index
    }
    pub fn rank(&self, member: &[u8]) -> Option<usize> {
        Some(self.count_low(precedes(self.score(member)?, member)))
    }

    /// Iterates in ascending order of score, then of member.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &(Score, Bytes)> {
        self.blocks.iter().flatten()
    }
    /// Iterates over the members with these ranks.
    pub fn range(&self, ranks: Range<usize>) -> impl DoubleEndedIterator<Item = &(Score, Bytes)> {
        let mut parts = Vec::new();
        let mut first = 0;
        for members in &self.blocks {
            if first >= ranks.end {
                break;
            }
            let part = ranks.start.saturating_sub(first)..members.len().min(ranks.end - first);
            parts.extend(members.get(part));
            first += members.len();
        }
        parts.into_iter().flatten()
    }
}

fn precedes(score: Score, member: &[u8]) -> impl Fn(&(Score, Bytes)) -> bool {
    move |(other_score, other)| (*other_score, &**other) < (score, member)
}

impl PartialEq for ZSet {
    fn eq(&self, other: &Self) -> bool {
        self.skiplist == other.skiplist && self.scores == other.scores
    }
}
impl Eq for ZSet {}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::base::Rng;

    #[test]
    fn ranks_its_members_across_many_blocks() {
        let mut rng = Rng::named(1, "zset");
        let mut set = ZSet::default();
        let mut scores = BTreeMap::new();
        for _ in 0..20_000 {
            let member = Bytes::from(rng.below(4000).to_string());
            let score = Score::from_int(rng.below(20).into());
            if rng.below(4) == 0 {
                assert_eq!(set.remove(&member), scores.remove(&member).is_some());
            } else {
                assert_eq!(set.set(&member, score), scores.insert(member, score).is_none());
            }
        }
        let mut sorted = Vec::from_iter(scores.into_iter().map(|(member, score)| (score, member)));
        sorted.sort();
        assert!(set.blocks.len() > 4 && set.iter().eq(&sorted));
        for (rank, (_, member)) in sorted.iter().enumerate() {
            assert_eq!(set.rank(member), Some(rank));
            assert!(set.range(rank / 2..rank).eq(&sorted[rank / 2..rank]));
        }
    }
}
