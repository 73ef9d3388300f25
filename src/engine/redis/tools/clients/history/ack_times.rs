//! Remembers when writes were acknowledged, to date lost writes and the value in a stale read.

use std::collections::VecDeque;
use std::sync::Arc;

use super::WriteId;
use crate::base::NodeTime;

const BLOCK_LEN: usize = 1024;
/// Older blocks are forgotten, so a client remembers about a million writes, in 16 MiB.
const MAX_BLOCKS: usize = 1024;

type Ack = (WriteId, NodeTime);

#[derive(Clone, Debug, Default)]
pub(super) struct AckTimes {
    /// The oldest first, each sorted by write. Copies share them.
    blocks: VecDeque<Arc<[Ack]>>,
    latest: Vec<Ack>,
}

impl AckTimes {
    pub fn insert(&mut self, write: WriteId, now: NodeTime) {
        self.latest.push((write, now));
        if self.latest.len() == BLOCK_LEN {
            self.latest.sort_unstable_by_key(|&(write, _)| write);
            self.blocks.push_back(self.latest.drain(..).collect());
            if self.blocks.len() > MAX_BLOCKS {
                self.blocks.pop_front();
            }
        }
    }

    pub fn iter(&self) -> impl Iterator<Item = &Ack> {
        self.blocks.iter().flat_map(|block| block.iter()).chain(&self.latest)
    }

    /// Returns when the key's next write was acknowledged, or else the oldest known time.
    pub fn outdated_at(&self, seen: WriteId) -> Option<NodeTime> {
        let is_later = |(write, _): &&Ack| write.key == seen.key && write.version > seen.version;
        let mut next = self.latest.iter().find(is_later);
        for block in self.blocks.iter().rev() {
            if next.is_some_and(|(write, _)| write.version == seen.version + 1) {
                break;
            }
            let index = block.partition_point(|&(write, _)| write <= seen);
            next = block.get(index).filter(is_later).or(next);
        }
        next.or_else(|| self.iter().next()).map(|&(_, at)| at)
    }

    pub fn bytes(&self) -> usize {
        (self.blocks.len() + self.latest.len()) * size_of::<Ack>()
    }
}
