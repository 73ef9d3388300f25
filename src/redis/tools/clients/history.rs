//! Tracks the outcomes of a client's commands.
//!
//! The writes to each key are numbered 1, 2, 3 and so on, and that number is the value written, so
//! any copy of the data shows which write it contains. Memory use grows with the number of written
//! keys and of failures, not with the number of commands.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::topology::{NO_INDEX, Node};
use crate::base::{Bytes, Dur, Histogram, NodeTime, SparseVec};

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

/// A client remembers when this many of its writes were acknowledged. A value that is older than
/// all of them counts as younger than it is.
const TIMED_ACKS: usize = 50_000;

/// A command that takes this long has been waiting for something.
pub(super) const LONG_WAIT: Dur = Dur::secs(1);

/// What kept a client from writing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Setback {
    /// Commands failed at once.
    Failed,
    /// Commands waited for a connection or a reply.
    Waited,
    /// WAIT reported too few replicas.
    Unconfirmed,
}

/// The part of a gap in which a client tried to write, and was not just idle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Struggle {
    pub from: NodeTime,
    pub to: NodeTime,
    pub is_over: bool,
    /// The last one, unless WAIT has failed for a third of the time.
    pub setback: Setback,
}

impl Struggle {
    pub fn length(&self) -> Dur {
        self.to.since(self.from)
    }
}

/// Tracks how long a group of slots has gone without a successful write.
#[derive(Clone, Copy, Debug, Default)]
pub struct Outage {
    last_ok: Option<NodeTime>,
    first_failure: Option<NodeTime>,
    pub longest: Dur,
    /// Whether the last write succeeded. `None` before the first one.
    pub ok: Option<bool>,
    /// The struggle since `last_ok`.
    struggle: Option<Struggle>,
    last_setback_at: NodeTime,
    /// The part of `struggle` in which WAIT has failed.
    unconfirmed: Dur,
    longest_struggle: Option<Struggle>,
}

impl Outage {
    fn note_setback(&mut self, setback: Setback, began: NodeTime, now: NodeTime) {
        let began = began.max(self.last_ok.unwrap_or(began));
        let from = self.struggle.map_or(began, |struggle| struggle.from);
        let previous = std::mem::replace(&mut self.last_setback_at, now).max(from);
        // Any client needs one more command to find out that its map is outdated, so the idle time
        // before the last one does not count.
        let to = previous + now.since(began.max(previous));
        if setback == Setback::Unconfirmed {
            self.unconfirmed += to.since(previous);
        }
        let is_mostly_wait = self.unconfirmed * 3 > to.since(from);
        let setback = if is_mostly_wait { Setback::Unconfirmed } else { setback };
        self.struggle = Some(Struggle { from, to, is_over: false, setback });
    }

    /// Returns the struggle since the last success. Dropped commands prolong that of every group.
    fn current_struggle(&self, last_drop: NodeTime) -> Option<Struggle> {
        if let Some(struggle) = self.struggle {
            return Some(Struggle { to: struggle.to.max(last_drop), ..struggle });
        }
        let from = self.last_ok.filter(|&at| at < last_drop)?;
        Some(Struggle { from, to: last_drop, is_over: false, setback: Setback::Waited })
    }

    fn end_struggle(&mut self, last_drop: NodeTime) {
        if let Some(struggle) = self.current_struggle(last_drop)
            && self.longest_struggle.is_none_or(|longest| longest.length() < struggle.length())
        {
            self.longest_struggle = Some(Struggle { is_over: true, ..struggle });
        }
        self.struggle = None;
        self.unconfirmed = Dur::ZERO;
    }
}

#[derive(Clone, Debug, Default)]
pub struct History {
    pub counts: Counts,
    /// The keys that the client has tried to write, by number.
    pub registers: SparseVec<Register>,
    /// Writes with an unknown outcome, as `(key, write number)`. Later writes to the same key may
    /// have been acknowledged.
    pub unknown_writes: BTreeSet<(u32, u32)>,
    pub changes: Vec<Change>,
    /// The outages of each group of slots.
    pub outages: Vec<Outage>,
    /// How long each successful command took, with its retries.
    pub(crate) latencies: Histogram,
    /// For how long the value of each stale read had been outdated.
    pub(crate) stale_ages: Histogram,
    /// When the latest writes of a client that also reads were acknowledged, by key and number.
    ack_times: BTreeMap<(u32, u32), NodeTime>,
    /// The same writes, the oldest first.
    timed_acks: VecDeque<(u32, u32)>,
    /// When a command was last dropped.
    last_drop: NodeTime,
    /// When each node last acknowledged a write.
    pub(crate) last_acks: Vec<NodeTime>,
}

impl History {
    /// Starts to measure [`History::outages`] per group of slots.
    pub fn start_groups(&mut self) {
        // Until now, the first group stood for all slots.
        if let Some(all) = self.outages.first_mut() {
            all.first_failure = None;
        }
    }

    /// Returns the state of a key. It is the default if the key has never been written.
    pub fn register(&self, key: u32) -> Register {
        self.registers.get(key).copied().unwrap_or_default()
    }

    /// Begins a write and returns its number.
    pub fn begin_write(&mut self, key: u32, slot: u16) -> u32 {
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
        self.ack_times.insert((key, version), now);
        self.timed_acks.push_back((key, version));
        if self.timed_acks.len() > TIMED_ACKS
            && let Some(oldest) = self.timed_acks.pop_front()
        {
            self.ack_times.remove(&oldest);
        }
    }

    /// Records a read that `began` after a later write than number `seen` had been acknowledged.
    pub(super) fn record_stale_read(&mut self, key: u32, seen: u32, began: NodeTime) {
        self.counts.stale_reads += 1;
        let first_missed = self.ack_times.range((key, seen + 1)..=(key, u32::MAX)).next();
        let oldest = || self.ack_times.get(self.timed_acks.front()?);
        if let Some(&outdated) = first_missed.map(|(_, at)| at).or_else(oldest) {
            self.stale_ages.add(began.since(outdated.min(began)));
        }
    }

    /// Returns the number of commands that have failed, timed out or been dropped.
    pub(crate) fn failures(&self) -> u64 {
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
        self.unknown_writes.insert((key, version));
        self.counts.unknown += 1;
    }

    pub(super) fn record_drop(&mut self, now: NodeTime) {
        self.counts.dropped += 1;
        self.last_drop = now;
    }

    /// Records what has held up a write that `began` earlier.
    pub(super) fn record_setback(
        &mut self,
        group: u16,
        setback: Setback,
        began: NodeTime,
        now: NodeTime,
    ) {
        self.outage_mut(group).note_setback(setback, began, now);
    }

    fn outage_mut(&mut self, group: u16) -> &mut Outage {
        let group = usize::from(group);
        if self.outages.len() <= group {
            self.outages.resize_with(group + 1, Outage::default);
        }
        &mut self.outages[group]
    }

    /// Returns the longest struggle of any group. `waiting` has the group and the start of each
    /// write that has been in flight for long.
    pub(super) fn longest_struggle(
        &self,
        waiting: impl Iterator<Item = (u16, NodeTime)>,
        now: NodeTime,
    ) -> Option<Struggle> {
        let mut outages = self.outages.clone();
        for (group, began) in waiting {
            if let Some(outage) = outages.get_mut(usize::from(group)) {
                let setback = outage.struggle.map_or(Setback::Waited, |known| known.setback);
                outage.note_setback(setback, began, now);
            }
        }
        let both =
            |outage: &Outage| [outage.longest_struggle, outage.current_struggle(self.last_drop)];
        outages.iter().flat_map(both).flatten().max_by_key(Struggle::length)
    }

    /// Records whether a write to a group of slots succeeded. Returns true if it is the first write
    /// to the group, or if the result differs from the previous one.
    pub fn record_availability(&mut self, group: u16, ok: bool, now: NodeTime) -> bool {
        let last_drop = self.last_drop;
        let outage = self.outage_mut(group);
        if ok {
            outage.end_struggle(last_drop);
            if let Some(last) = outage.last_ok.or(outage.first_failure) {
                outage.longest = outage.longest.max(now.since(last));
            }
            outage.last_ok = Some(now);
        } else {
            outage.first_failure.get_or_insert(now);
        }
        outage.ok.replace(ok) != Some(ok)
    }

    /// Returns the longest period that any group of slots went without a successful write. If a
    /// group never had one, the period begins with its first failure.
    pub fn longest_outage(&self, now: NodeTime) -> Dur {
        let open = |outage: &Outage| {
            outage.last_ok.or(outage.first_failure).map_or(Dur::ZERO, |at| now.since(at))
        };
        self.outages.iter().map(|outage| outage.longest.max(open(outage))).max().unwrap_or_default()
    }

    /// Returns how many of the key's writes numbered `from + 1` to `to` were acknowledged.
    pub fn acked_between(&self, key: u32, from: u32, to: u32) -> u64 {
        let to = to.min(self.register(key).acked);
        if to <= from {
            return 0;
        }
        let holes = self.unknown_writes.range((key, from + 1)..=(key, to)).count();
        u64::from(to - from) - holes as u64
    }

    /// Returns the memory needed for a copy of the history, in bytes.
    pub fn bytes(&self) -> usize {
        self.registers.bytes()
            + self.unknown_writes.len() * size_of::<(u32, u32)>()
            + self.changes.len() * size_of::<Change>()
            + self.timed_acks.len() * 2 * size_of::<((u32, u32), NodeTime)>()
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
