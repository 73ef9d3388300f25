//! Tracks the outcomes of a client's commands.
//!
//! The writes to each key are numbered 1, 2, 3 and so on, and that number is the value written, so
//! any copy of the data shows which write it contains. Memory use grows with the number of written
//! keys and of failures, and only up to a limit with the number of commands.

mod ack_times;
mod outages;

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use self::ack_times::AckTimes;
use super::topology::{NO_INDEX, Node};
use crate::base::{Bytes, Dur, Histogram, NodeTime, SparseVec};

pub use outages::Setback;
pub(crate) use outages::{Outages, Struggle};

/// Counts of commands. `sent` equals `acked + refused + unknown` plus the writes in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct Counts {
    /// Writes, not counting retries.
    pub sent: u64,
    pub acked: u64,
    /// Writes that were definitely not executed.
    pub refused: u64,
    /// Writes that may have been executed.
    pub unknown: u64,
    pub reads: u64,
    pub reads_failed: u64,
    /// Reads that did not see a write that had been acknowledged before they began.
    pub stale_reads: u64,
    /// Commands that were not sent, because too many were in progress.
    pub dropped: u64,
    pub redirections: u64,
    pub retries: u64,
    /// Number of slot maps received.
    pub refreshes: u64,
    pub timeouts: u64,
}

/// The writes to one key. Each key has only one writer.
#[derive(Clone, Copy, Debug)]
pub struct Register {
    /// Sequence number of the last write.
    pub issued: u32,
    /// Sequence number of the last acknowledged write.
    pub acked: u32,
    pub slot: u16,
    /// The node that last acknowledged a write.
    pub acked_by: Node,
    pub in_flight: bool,
}

impl Default for Register {
    fn default() -> Register {
        Register { issued: 0, acked: 0, slot: 0, acked_by: NO_INDEX, in_flight: false }
    }
}

/// Records which node acknowledged a key's writes, from write number `version` until the key's next
/// `Change`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Change {
    pub key: u32,
    pub version: u32,
    pub node: Node,
}

/// A command that takes this long has been waiting for something.
pub(super) const LONG_WAIT: Dur = Dur::secs(1);

/// Identifies a write. The writes to one key are adjacent in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct WriteId {
    key: u32,
    version: u32,
}

impl WriteId {
    fn range(key: u32, first: u32, last: u32) -> RangeInclusive<WriteId> {
        WriteId { key, version: first }..=WriteId { key, version: last }
    }
}

#[derive(Clone, Debug, Default)]
pub struct History {
    pub counts: Counts,
    /// The keys that the client has tried to write, by number.
    pub registers: SparseVec<Register>,
    /// The same keys, in the order of their first write.
    pub written_keys: Vec<u32>,
    /// Writes with an unknown outcome. Later writes to the same key may have been acknowledged.
    unknown_writes: BTreeSet<WriteId>,
    pub changes: Vec<Change>,
    pub outages: Outages,
    /// How long each successful command took, with its retries.
    pub latencies: Histogram,
    /// For how long the value of each stale read had been outdated.
    pub stale_ages: Histogram,
    ack_times: AckTimes,
    /// When each node last acknowledged a write.
    pub(crate) last_acks: Vec<NodeTime>,
}

impl History {
    /// Returns the state of a key. It is the default if the key has never been written.
    pub fn register(&self, key: u32) -> Register {
        self.registers.get(key).copied().unwrap_or_default()
    }

    /// Begins a write and returns its number.
    pub fn begin_write(&mut self, key: u32, slot: u16) -> u32 {
        if self.registers.get(key).is_none() {
            self.written_keys.push(key);
        }
        let register = self.registers.entry(key);
        register.slot = slot;
        debug_assert!(!register.in_flight, "one write at a time to a key");
        register.in_flight = true;
        register.issued += 1;
        self.counts.sent += 1;
        register.issued
    }

    pub fn record_ack(&mut self, key: u32, version: u32, via: Node) {
        let register = self.registers.entry(key);
        register.in_flight = false;
        if register.acked_by != via {
            register.acked_by = via;
            self.changes.push(Change { key, version, node: via });
        }
        debug_assert!(register.acked < version);
        register.acked = version;
        self.counts.acked += 1;
    }

    pub(super) fn record_last_ack(&mut self, via: Node, now: NodeTime) {
        let node = usize::from(via);
        if self.last_acks.len() <= node {
            self.last_acks.resize(node + 1, NodeTime::default());
        }
        self.last_acks[node] = now;
    }

    pub(super) fn record_ack_time(&mut self, key: u32, version: u32, now: NodeTime) {
        self.ack_times.insert(WriteId { key, version }, now);
    }

    /// Returns the key, the number and the time of the last million acknowledged writes.
    pub fn acks(&self) -> impl Iterator<Item = (u32, u32, NodeTime)> {
        self.ack_times.iter().map(|&(write, at)| (write.key, write.version, at))
    }

    /// Records a read that `began` after a later write than number `seen` had been acknowledged.
    pub(super) fn record_stale_read(&mut self, key: u32, seen: u32, began: NodeTime) {
        self.counts.stale_reads += 1;
        if let Some(outdated) = self.ack_times.outdated_at(WriteId { key, version: seen }) {
            self.stale_ages.add(began.since(outdated.min(began)));
        }
    }

    /// Returns the number of commands that have failed, timed out or been dropped.
    pub fn failures(&self) -> u64 {
        let Counts { refused, unknown, reads_failed, dropped, .. } = self.counts;
        refused + unknown + reads_failed + dropped
    }

    /// Records a write that was not executed. The next write reuses its number.
    pub fn record_refusal(&mut self, key: u32, version: u32) {
        let register = self.registers.entry(key);
        register.in_flight = false;
        debug_assert_eq!(register.issued, version);
        register.issued -= 1;
        self.counts.refused += 1;
    }

    /// Records a write that may have been executed.
    pub fn record_unknown(&mut self, key: u32, version: u32) {
        self.registers.entry(key).in_flight = false;
        self.unknown_writes.insert(WriteId { key, version });
        self.counts.unknown += 1;
    }

    pub(super) fn record_drop(&mut self, now: NodeTime) {
        self.counts.dropped += 1;
        self.outages.last_drop = now;
    }

    /// Returns how many of the key's writes numbered `from + 1` to `to` were acknowledged.
    pub fn acked_between(&self, key: u32, from: u32, to: u32) -> u64 {
        let to = to.min(self.register(key).acked);
        if to <= from {
            return 0;
        }
        let holes = self.unknown_writes.range(WriteId::range(key, from + 1, to)).count();
        u64::from(to - from) - holes as u64
    }

    /// Returns the memory needed for a copy of the history, in bytes.
    pub fn bytes(&self) -> usize {
        self.registers.bytes()
            + size_of_val(&self.written_keys[..])
            + self.unknown_writes.len() * size_of::<WriteId>()
            + self.changes.len() * size_of::<Change>()
            + self.ack_times.bytes()
            + self.latencies.bytes()
    }
}

/// Returns the value to store for write number `version`, padded to `size` bytes.
pub fn value(version: u32, size: usize) -> Bytes {
    Bytes::padded(version, size, b'.')
}

/// Returns the write number at the start of a value, or 0 if there is none.
pub fn version(value: &[u8]) -> u32 {
    value
        .iter()
        .take_while(|b| b.is_ascii_digit())
        .try_fold(0u32, |n, b| n.checked_mul(10)?.checked_add(u32::from(b - b'0')))
        .unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_contain_the_number_of_the_write() {
        for n in [1, 9, 10, 12345, u32::MAX] {
            assert_eq!(version(&value(n, 64)), n);
            assert_eq!(version(&value(n, 0)), n);
        }
        assert_eq!(value(7, 5), b"7....");
        assert_eq!((version(b""), version(b"x1"), version(b"99999999999")), (0, 0, 0));
    }

    #[test]
    fn reuses_the_number_of_a_refused_write_only() {
        let mut h = History::default();
        let write = |h: &mut History| h.begin_write(0, 0);
        let v = write(&mut h);
        h.record_ack(0, v, 0);
        let v = write(&mut h);
        h.record_refusal(0, v);
        let v = write(&mut h);
        assert_eq!(v, 2, "the refused write's number is reused");
        h.record_unknown(0, v);
        let v = write(&mut h);
        h.record_ack(0, v, 1);
        assert_eq!(
            (h.register(0).acked, h.acked_between(0, 0, 3), h.acked_between(0, 1, 2)),
            (3, 2, 0)
        );
        assert_eq!(h.changes.len(), 2);
        let c = h.counts;
        assert_eq!((c.sent, c.acked, c.refused, c.unknown), (4, 2, 1, 1));
    }
}
