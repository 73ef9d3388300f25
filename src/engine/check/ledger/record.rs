//! The record of one application's writes: which node acknowledged them, and which are lost.

use std::collections::BTreeMap;
use std::sync::Arc;

use smallvec::SmallVec;

use super::Loss;
use crate::base::{SimTime, SparseVec};
use crate::redis::tools::clients::{App, history::History};
use crate::trace::HostId;
use crate::world::World;

/// Represents a node whose address no host has had. It never owns a slot.
const UNKNOWN_NODE: HostId = HostId(u32::MAX);

/// The writes to a key after number `after`, up to and including `last`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct WriteRange {
    pub after: u32,
    pub last: u32,
}

impl WriteRange {
    pub fn is_empty(self) -> bool {
        self.after >= self.last
    }

    pub fn contains(self, number: u32) -> bool {
        self.after < number && number <= self.last
    }

    pub fn count_acked(self, history: &History, key: u32) -> u64 {
        history.acked_between(key, self.after, self.last)
    }
}

/// The writes to a key that are already settled, that is, known to be kept or lost.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Settled {
    /// The number of the last acknowledged write that is settled.
    pub last: u32,
    /// The number of the last write that the current owner had when it took over the slot.
    pub inherited: u32,
    /// How often the key has changed owner.
    pub owner_changes: u32,
}

/// Writes to a key that were lost together.
#[derive(Clone, Copy, Debug)]
pub(super) struct KeyLoss {
    pub writes: WriteRange,
    pub loss: Loss,
    /// The key's [`Settled::owner_changes`] at the time of the loss.
    owner_changes: u32,
}

/// A node that has acknowledged the writes to a key from number `first` on.
#[derive(Clone, Copy, Debug)]
struct Acknowledger {
    first: u32,
    node: HostId,
}

/// Bookkeeping for one client's writes.
#[derive(Clone, Debug, Default)]
pub(super) struct WriteRecord {
    pub keys: SparseVec<Settled>,
    /// The losses of each key, in ascending order and without overlaps.
    pub lost: BTreeMap<u32, Vec<KeyLoss>>,
    pub unserved: u64,
    /// [`History::changes`] by key. Copies of the record share them.
    changes: Arc<SparseVec<SmallVec<Acknowledger, 1>>>,
    /// Number of entries of [`History::changes`] processed so far.
    changes_read: usize,
    /// The first `keys_read` of [`History::written_keys`], by their slot.
    keys_by_slot: Arc<SparseVec<SmallVec<u32, 4>>>,
    keys_read: usize,
    /// When each node last acknowledged a write.
    pub last_acks: BTreeMap<HostId, SimTime>,
}

/// Consecutive writes to a key that one node acknowledged.
pub(super) struct AckedWrites {
    pub writes: WriteRange,
    pub by: HostId,
}

impl WriteRecord {
    /// Reads the new entries of the client's history.
    pub fn read_history(&mut self, w: &World, app: &App) {
        for change in &app.history.changes[self.changes_read..] {
            let addr = app.topology.nodes[usize::from(change.node)];
            let node = w.last_host_at(addr).unwrap_or(UNKNOWN_NODE);
            let acknowledgers = Arc::make_mut(&mut self.changes).entry(change.key);
            acknowledgers.push(Acknowledger { first: change.version, node });
        }
        self.changes_read = app.history.changes.len();
        for (&addr, at) in app.topology.nodes.iter().zip(&app.history.last_acks) {
            if let Some(host) = w.last_host_at(addr) {
                let latest = self.last_acks.entry(host).or_default();
                *latest = SimTime(at.0.saturating_sub(w.plan.epoch_us)).max(*latest);
            }
        }
    }

    /// Returns the keys in these slots to which the client has written.
    pub fn keys_in(&mut self, history: &History, slots: &[u16]) -> Vec<u32> {
        for &key in &history.written_keys[self.keys_read..] {
            let slot = history.register(key).slot;
            Arc::make_mut(&mut self.keys_by_slot).entry(slot.into()).push(key);
        }
        self.keys_read = history.written_keys.len();
        let keys = slots.iter().filter_map(|&slot| self.keys_by_slot.get(slot.into())).flatten();
        keys.copied().filter(|&key| history.register(key).issued > 0).collect()
    }

    /// Splits a range of writes by the node that acknowledged them.
    pub fn writes_by_node(&self, key: u32, range: WriteRange) -> SmallVec<AckedWrites, 1> {
        let all = self.changes.get(key).map_or(&[][..], SmallVec::as_slice);
        let begun = &all[..all.partition_point(|it| it.first <= range.last)];
        let start = begun.partition_point(|it| it.first <= range.after).saturating_sub(1);
        let acknowledgers = &begun[start..];
        let mut parts = SmallVec::new();
        for (i, acknowledger) in acknowledgers.iter().enumerate() {
            let next = acknowledgers.get(i + 1);
            let writes = WriteRange {
                after: range.after.max(acknowledger.first - 1),
                last: next.map_or(range.last, |next| range.last.min(next.first - 1)),
            };
            if !writes.is_empty() {
                parts.push(AckedWrites { writes, by: acknowledger.node });
            }
        }
        parts
    }

    /// Marks the key's acknowledged writes as lost if they do not survive an ownership change. The
    /// last write that the new owner has is number `newest`. `returned` is the new owner if it is a
    /// former one that regained the slot without an orderly handover.
    pub fn apply_owner_change(
        &mut self,
        history: &History,
        key: u32,
        newest: u32,
        loss: Loss,
        returned: Option<HostId>,
    ) {
        let acked = history.register(key).acked;
        if let Some(owner) = returned
            && self.acknowledger_of(key, newest) == Some(owner)
        {
            // The returning owner has the writes that it accepted itself, but none that others
            // accepted in the meantime.
            let range =
                WriteRange { after: self.keys.entry(key).inherited, last: newest.min(acked) };
            for AckedWrites { writes, by } in self.writes_by_node(key, range) {
                if by != owner {
                    self.mark_lost(history, key, writes, loss);
                }
            }
        }
        self.mark_lost(history, key, WriteRange { after: newest, last: acked }, loss);
        let settled = self.keys.entry(key);
        settled.last = acked;
        settled.inherited = newest;
    }

    fn acknowledger_of(&self, key: u32, number: u32) -> Option<HostId> {
        let range = WriteRange { after: number.saturating_sub(1), last: number };
        self.writes_by_node(key, range).last().map(|part| part.by)
    }

    /// Marks writes as lost, and returns how many of them were not lost before.
    pub fn mark_lost(&mut self, history: &History, key: u32, range: WriteRange, loss: Loss) -> u64 {
        let mut count = 0;
        for AckedWrites { writes, by } in self.writes_by_node(key, range) {
            count += self.add_loss(history, key, writes, Loss { acked_by: Some(by), ..loss });
        }
        count
    }

    fn add_loss(&mut self, history: &History, key: u32, range: WriteRange, loss: Loss) -> u64 {
        let mut new = self.without_lost(key, range);
        new.retain(|writes| !writes.is_empty() && writes.count_acked(history, key) > 0);
        if new.is_empty() {
            return 0;
        }
        let owner_changes = self.keys.entry(key).owner_changes;
        let list = self.lost.entry(key).or_default();
        list.extend(new.iter().map(|&writes| KeyLoss { writes, loss, owner_changes }));
        list.sort_unstable_by_key(|known| known.writes.after);
        new.iter().map(|writes| writes.count_acked(history, key)).sum()
    }

    /// Returns the parts of a range that lie between the known losses. Some may be empty.
    fn without_lost(&self, key: u32, range: WriteRange) -> Vec<WriteRange> {
        let mut parts = Vec::new();
        let mut after = range.after;
        for known in self.lost.get(&key).into_iter().flatten() {
            parts.push(WriteRange { after, last: known.writes.after.min(range.last) });
            after = after.max(known.writes.last);
        }
        parts.push(WriteRange { after, last: range.last });
        parts
    }

    /// Records which is the newest write that the owner of a key has. If that write was lost, it is
    /// back, and so are the earlier ones that were lost along with it.
    pub fn recover(&mut self, history: &History, key: u32, find_newest: impl FnOnce() -> u32) {
        let Some(list) = self.lost.get_mut(&key) else { return };
        let newest = find_newest();
        let Some(&found) = list.iter().find(|lost| lost.writes.contains(newest)) else { return };
        // An unacknowledged write may have arrived late, without its predecessors.
        if history.acked_between(key, newest - 1, newest) == 0 {
            return;
        }
        for lost in list.iter_mut() {
            if lost.owner_changes == found.owner_changes && lost.writes.after < newest {
                lost.writes.after = lost.writes.last.min(newest);
            }
        }
        list.retain(|lost| !lost.writes.is_empty());
    }

    /// Takes back the losses of a key whose writes are on its owner again.
    pub fn restore(&mut self, key: u32, is_back: impl Fn(Loss) -> bool) {
        if let Some(list) = self.lost.get_mut(&key) {
            list.retain(|lost| !is_back(lost.loss));
        }
    }

    pub fn is_lost(&self, key: u32, number: u32) -> bool {
        self.lost.get(&key).into_iter().flatten().any(|lost| lost.writes.contains(number))
    }

    /// Returns the number of acknowledged writes to the key that are not lost.
    pub fn count_kept(&self, history: &History, key: u32) -> u64 {
        let losses = self.lost.get(&key).into_iter().flatten();
        let lost: u64 = losses.map(|lost| lost.writes.count_acked(history, key)).sum();
        history.acked_between(key, 0, u32::MAX) - lost
    }
}
