//! Sorted sets.

#![allow(clippy::len_without_is_empty)] // keys are deleted with their last member

use std::{collections::BTreeSet, ops::Bound};

use super::object::{LISTPACK_VALUE, ZSET_LISTPACK_ENTRIES, rdb_string_size};
use super::{score::Score, trie::Trie};
use crate::base::Bytes;

#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct ZSet {
    order: BTreeSet<(Score, Bytes)>,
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
        self.order.len()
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
            let (_, shared) =
                self.order.take(&(before, Bytes::from(member))).expect("both have each member");
            self.order.insert((score, shared));
            return false;
        }
        let member: Bytes = Bytes::from(member);
        self.skiplist |= member.len() > LISTPACK_VALUE || self.len() >= ZSET_LISTPACK_ENTRIES;
        self.bytes += rdb_entry_size(&member);
        self.scores.insert(member.clone(), score);
        self.order.insert((score, member));
        true
    }
    pub fn remove(&mut self, member: &[u8]) -> bool {
        let Some(score) = self.scores.remove(member) else { return false };
        self.order.remove(&(score, Bytes::from(member)));
        self.bytes -= rdb_entry_size(member);
        true
    }
    /// Iterates in ascending order of score, then of member.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &(Score, Bytes)> {
        self.order.iter()
    }
    /// Iterates over the members between two bounds. Yields nothing if the bounds are inverted.
    pub fn between(
        &self,
        from: Bound<(Score, Bytes)>,
        to: Bound<(Score, Bytes)>,
    ) -> impl DoubleEndedIterator<Item = &(Score, Bytes)> {
        let inverted = match (&from, &to) {
            (Bound::Unbounded, _) | (_, Bound::Unbounded) => false,
            (Bound::Included(from), Bound::Included(to)) => from > to,
            (
                Bound::Included(from) | Bound::Excluded(from),
                Bound::Included(to) | Bound::Excluded(to),
            ) => from >= to,
        };
        if inverted { Default::default() } else { self.order.range((from, to)) }
    }
}
