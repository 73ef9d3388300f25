//! Remembers when writes were acknowledged, to tell the age of the value in a stale read.

use std::collections::{BTreeMap, VecDeque};

use super::WriteId;
use crate::base::NodeTime;

/// A client remembers when this many of its writes were acknowledged. A value that is older than
/// all of them counts as younger than it is.
const TIMED_ACKS: usize = 50_000;

#[derive(Clone, Debug, Default)]
pub(super) struct AckTimes {
    times: BTreeMap<WriteId, NodeTime>,
    /// The same writes, the oldest first.
    order: VecDeque<WriteId>,
}

impl AckTimes {
    pub fn insert(&mut self, write: WriteId, now: NodeTime) {
        self.times.insert(write, now);
        self.order.push_back(write);
        if self.order.len() > TIMED_ACKS
            && let Some(oldest) = self.order.pop_front()
        {
            self.times.remove(&oldest);
        }
    }

    /// Returns when the key's next write was acknowledged, or else the oldest known time.
    pub fn outdated_at(&self, seen: WriteId) -> Option<NodeTime> {
        match self.times.range(WriteId::range(seen.key, seen.version + 1, u32::MAX)).next() {
            Some((_, &at)) => Some(at),
            None => self.times.get(self.order.front()?).copied(),
        }
    }

    pub fn bytes(&self) -> usize {
        self.order.len() * 2 * size_of::<(WriteId, NodeTime)>()
    }
}
