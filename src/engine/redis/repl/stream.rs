//! The replication stream and its backlog.

use std::collections::VecDeque;

use smallvec::SmallVec;

use crate::redis::request::Command;

/// A run of commands from the replication stream, each paired with its end offset.
pub type StreamChunk = SmallVec<(i64, Command), 1>;

/// redis: server.h PROTO_REPLY_CHUNK_BYTES @7.0.15
const BLOCK: u64 = 16 << 10;

/// redis: replBufBlock @7.0.15
const HEADER: u64 = 40;

/// The size that jemalloc allocates for a request of `bytes`. It has four size classes per power of
/// two. jemalloc: sz_size2index
pub fn jemalloc_size(bytes: u64) -> u64 {
    match bytes {
        0..=8 => 8,
        9..=128 => bytes.next_multiple_of(16),
        _ => bytes.next_multiple_of(1 << ((bytes - 1).ilog2() - 2)),
    }
}

/// The replication backlog: the recent part of the stream, kept in blocks for partial
/// resynchronisations. The oldest block is freed once the backlog is too long and all replicas have
/// received that block.
///
/// redis: feedReplicationBuffer, incrementalTrimReplicationBacklog @7.0.15
/// deviates: a command is stored in one piece; Redis stores long arguments in separate blocks.
#[derive(Clone, Debug)]
pub struct Backlog {
    /// Offset of the first byte.
    pub first_offset: i64,
    items: VecDeque<(i64, Command)>,
    /// The size of each block in bytes. All but the last are full. redis: replBufBlock @7.0.15
    blocks: VecDeque<u64>,
    /// Free bytes in the last block.
    free_bytes: u64,
}

impl Backlog {
    /// Creates an empty backlog that starts just after `offset`.
    pub fn new(offset: i64) -> Backlog {
        Backlog {
            first_offset: offset + 1,
            items: VecDeque::new(),
            blocks: VecDeque::new(),
            free_bytes: 0,
        }
    }

    /// Returns the length of the backlog in bytes. `offset` is the offset of the stream's last
    /// byte.
    pub fn histlen(&self, offset: i64) -> i64 {
        offset - self.first_offset + 1
    }

    /// Size of the allocated blocks in bytes.
    pub fn memory(&self) -> u64 {
        self.blocks.iter().sum()
    }

    /// Appends a command that ends at offset `end`. Old commands are freed only by
    /// [`Backlog::trim`].
    pub fn push(&mut self, end: i64, command: Command, size: u64) {
        let len = command.wire_len();
        self.items.push_back((end, command));
        match self.free_bytes.checked_sub(len) {
            Some(room) => self.free_bytes = room,
            None => self.grow(len - self.free_bytes, size),
        }
    }

    /// Allocates blocks for `left` bytes.
    fn grow(&mut self, mut left: u64, size: u64) {
        while left > 0 {
            let most = (size / 16).max(BLOCK);
            let asked = left.max(BLOCK).min(most);
            let block = jemalloc_size(asked + HEADER) - HEADER;
            self.blocks.push_back(block);
            self.free_bytes = block.saturating_sub(left);
            left = left.saturating_sub(block);
        }
    }

    /// Returns whether the backlog would still be longer than `size` without its oldest block.
    pub fn is_overfull(&self, offset: i64, size: u64) -> bool {
        self.blocks.len() > 1 && self.histlen(offset) > (self.blocks[0] + size) as i64
    }

    /// Frees the oldest blocks as long as more than `size` bytes remain. Never frees data from
    /// offset `wanted` onwards, because a replica still needs it.
    pub fn trim(&mut self, offset: i64, size: u64, wanted: i64) {
        while self.is_overfull(offset, size) && self.first_offset + self.blocks[0] as i64 <= wanted
        {
            self.first_offset += self.blocks.pop_front().unwrap_or_default() as i64;
        }
        while self.items.front().is_some_and(|(end, _)| *end < self.first_offset) {
            self.items.pop_front();
        }
    }

    /// Returns whether the stream can be continued at `from`, if its last byte is at `offset`.
    pub fn continues_at(&self, from: i64, offset: i64) -> bool {
        (self.first_offset..=offset + 1).contains(&from)
    }

    /// Returns where the command after `offset` ends, if it is still here.
    pub fn end_of_next(&self, offset: i64) -> Option<i64> {
        let next = self.items.get(self.items.partition_point(|(end, _)| *end <= offset))?;
        (offset + 1 >= self.first_offset).then_some(next.0)
    }

    /// Returns the commands that begin within `bytes` bytes from the offset `from`.
    pub fn since(&self, from: i64, bytes: u64) -> StreamChunk {
        let count = self.items.len();
        // Usually only the last command is needed.
        let first = if count >= 2 && self.items[count - 2].0 + 1 == from {
            count - 1
        } else {
            self.items.partition_point(|(end, _)| *end < from)
        };
        let mut commands = StreamChunk::new();
        let mut taken = 0;
        for (end, command) in self.items.range(first..) {
            if taken >= bytes {
                break;
            }
            taken += command.wire_len();
            commands.push((*end, command.clone()));
        }
        commands
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Bytes;

    fn ping() -> Command {
        [Bytes::from(b"PING")].into()
    }

    #[test]
    fn returns_the_part_that_it_has() {
        let mut backlog = Backlog::new(100);
        assert!(backlog.continues_at(101, 100));
        assert!(!backlog.continues_at(100, 100) && !backlog.continues_at(102, 100));
        for end in [114, 128] {
            backlog.push(end, ping(), 1 << 20);
        }
        let count = |from, bytes| backlog.since(from, bytes).len();
        assert_eq!([count(101, 99), count(115, 99), count(129, 99)], [2, 1, 0]);
        assert_eq!([count(101, 0), count(101, 14), count(101, 15)], [0, 1, 2]);
        assert_eq!(backlog.histlen(128), 28);
    }

    #[test]
    fn rounds_up_to_size_classes_of_jemalloc() {
        let cases = [
            (5, 8),
            (20, 32),
            (129, 160),
            (16_384, 16_384),
            (16_424, 20_480),
            (20_480, 20_480),
            (65_576, 81_920),
        ];
        for (asked, given) in cases {
            assert_eq!(jemalloc_size(asked), given);
        }
    }

    #[test]
    fn frees_whole_blocks_that_no_replica_needs() {
        let size = 32 << 10;
        let mut backlog = Backlog::new(0);
        let mut end = 0;
        for _ in 0..10_000 {
            end += 14;
            backlog.push(end, ping(), size);
            backlog.trim(end, size, i64::MAX);
            assert!(backlog.histlen(end) <= (size + 20_440) as i64);
        }
        assert!(backlog.histlen(end) > size as i64, "at most one block longer than requested");
        let from = backlog.first_offset;
        for _ in 0..10_000 {
            end += 14;
            backlog.push(end, ping(), size);
            backlog.trim(end, size, from);
        }
        assert_eq!(backlog.first_offset, from, "a replica needs it");
        backlog.push(end + 14, ping(), size);
        backlog.trim(end + 14, size, end);
        assert!(backlog.histlen(end + 14) <= (size + 20_440) as i64);
    }
}
