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

/// The writes to a key that are already settled, that is, known to be kept or lost.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Settled {
    /// Acknowledged writes up to this write number are settled.
    pub upto: u32,
    /// The number of the last write that the current owner had when it took over the slot.
    pub base: u32,
    /// How often the key has changed owner.
    pub owner_changes: u32,
}

/// Lost writes to a key: those after number `from`, up to and including `to`.
#[derive(Clone, Copy, Debug)]
pub(super) struct KeyLoss {
    pub from: u32,
    pub to: u32,
    loss: Loss,
    /// The key's [`Settled::owner_changes`] at the time of the loss.
    era: u32,
}

/// The nodes that acknowledged a key's writes in turn, each with the number of its first write.
type Acknowledgers = SmallVec<[(u32, HostId); 1]>;

/// Bookkeeping for one client's writes.
#[derive(Clone, Debug, Default)]
pub(super) struct WriteRecord {
    pub keys: SparseVec<Settled>,
    /// The losses of each key, in ascending order and without overlaps.
    pub lost: BTreeMap<u32, Vec<KeyLoss>>,
    pub losses: BTreeMap<Loss, u64>,
    pub unserved: u64,
    /// [`History::changes`] by key. Copies of the record share them.
    changes: Arc<SparseVec<Acknowledgers>>,
    /// Number of entries of [`History::changes`] processed so far.
    changes_read: usize,
    /// When each node last acknowledged a write.
    pub last_acks: BTreeMap<HostId, SimTime>,
}

/// The writes of a key after `from`, up to and including `to`, which one node acknowledged.
pub(super) struct AckedWrites {
    pub from: u32,
    pub to: u32,
    pub by: HostId,
}

impl WriteRecord {
    /// Reads the new entries of the client's history.
    pub fn read_history(&mut self, w: &World, app: &App) {
        for change in &app.history.changes[self.changes_read..] {
            let addr = app.topology.nodes[usize::from(change.node)];
            let host = w.last_host_at(addr).unwrap_or(UNKNOWN_NODE);
            Arc::make_mut(&mut self.changes).entry(change.key).push((change.version, host));
        }
        self.changes_read = app.history.changes.len();
        for (&addr, at) in app.topology.nodes.iter().zip(&app.history.last_acks) {
            if let Some(host) = w.last_host_at(addr) {
                let latest = self.last_acks.entry(host).or_default();
                *latest = SimTime(at.0.saturating_sub(w.plan.epoch_us)).max(*latest);
            }
        }
    }

    /// Groups the writes after `from`, up to and including `to`, by the node that acknowledged
    /// them.
    pub fn writes_by_node(&self, key: u32, from: u32, to: u32) -> SmallVec<[AckedWrites; 1]> {
        let all = self.changes.get(key).map_or(&[][..], SmallVec::as_slice);
        let begun = &all[..all.partition_point(|&(version, _)| version <= to)];
        let first = begun.partition_point(|&(version, _)| version <= from).saturating_sub(1);
        let changes = &begun[first..];
        let mut out = SmallVec::new();
        for (i, &(version, by)) in changes.iter().enumerate() {
            let first = from.max(version - 1);
            let last = changes.get(i + 1).map_or(to, |(next, _)| to.min(next - 1));
            if first < last {
                out.push(AckedWrites { from: first, to: last, by });
            }
        }
        out
    }

    /// Marks the key's acknowledged writes as lost if they do not survive an ownership change. The
    /// new owner has all writes up to number `has`. `returned` is the new owner if it is a former
    /// one that regained the slot without an orderly handover.
    pub fn apply_owner_change(
        &mut self,
        history: &History,
        key: u32,
        has: u32,
        loss: Loss,
        returned: Option<HostId>,
    ) {
        let acked = history.register(key).acked;
        let by = self.writes_by_node(key, has.saturating_sub(1), has).pop().map(|last| last.by);
        if returned.is_some() && by == returned {
            // The returning owner has the writes that it accepted itself, but none that others
            // accepted in the meantime.
            let base = self.keys.entry(key).base;
            for AckedWrites { from, to, by } in self.writes_by_node(key, base, has.min(acked)) {
                if Some(by) != returned {
                    self.mark_lost(history, key, from, to, loss);
                }
            }
        }
        self.mark_lost(history, key, has, acked, loss);
        let settled = self.keys.entry(key);
        settled.upto = acked;
        settled.base = has;
    }

    /// Marks the writes in the range `(from, to]` as lost, and returns how many of them were not.
    pub fn mark_lost(
        &mut self,
        history: &History,
        key: u32,
        from: u32,
        to: u32,
        loss: Loss,
    ) -> u64 {
        let mut count = 0;
        for AckedWrites { from, to, by } in self.writes_by_node(key, from, to) {
            count += self.mark_range(history, key, from, to, Loss { acked_by: Some(by), ..loss });
        }
        count
    }

    fn mark_range(&mut self, history: &History, key: u32, from: u32, to: u32, loss: Loss) -> u64 {
        let mut gaps = Vec::new();
        let mut next = from;
        for known in self.lost.get(&key).into_iter().flatten() {
            gaps.push((next, known.from.min(to)));
            next = next.max(known.to);
        }
        gaps.push((next, to));
        gaps.retain(|&(from, to)| from < to && history.acked_between(key, from, to) > 0);
        if gaps.is_empty() {
            return 0;
        }
        let era = self.keys.entry(key).owner_changes;
        let list = self.lost.entry(key).or_default();
        list.extend(gaps.iter().map(|&(from, to)| KeyLoss { from, to, loss, era }));
        list.sort_unstable_by_key(|known| known.from);
        let count = gaps.iter().map(|&(from, to)| history.acked_between(key, from, to)).sum();
        *self.losses.entry(loss).or_default() += count;
        count
    }

    /// Records that the owner of a key has write number `has`. If that write was lost, it is back,
    /// and so are the earlier ones that were lost along with it.
    pub fn recover(&mut self, history: &History, key: u32, has: impl FnOnce() -> u32) {
        let Some(list) = self.lost.get_mut(&key) else { return };
        let has = has();
        let Some(found) = list.iter().find(|loss| loss.from < has && has <= loss.to) else {
            return;
        };
        // An unacknowledged write may have arrived late, without its predecessors.
        if history.acked_between(key, has - 1, has) == 0 {
            return;
        }
        let era = found.era;
        for range in list.iter_mut().filter(|range| range.era == era && range.from < has) {
            let end = range.to.min(has);
            take_back(&mut self.losses, range.loss, history.acked_between(key, range.from, end));
            range.from = end;
        }
        list.retain(|loss| loss.from < loss.to);
    }

    /// Takes back the losses of a key whose writes are on its owner again.
    pub fn restore(&mut self, history: &History, key: u32, is_back: impl Fn(Loss) -> bool) {
        let Some(list) = self.lost.get_mut(&key) else { return };
        for range in list.extract_if(.., |range| is_back(range.loss)) {
            take_back(
                &mut self.losses,
                range.loss,
                history.acked_between(key, range.from, range.to),
            );
        }
    }

    /// Returns the number of acknowledged writes to the key that are not lost.
    pub fn count_kept(&self, history: &History, key: u32) -> u64 {
        let losses = self.lost.get(&key).into_iter().flatten();
        let lost = losses.map(|loss| history.acked_between(key, loss.from, loss.to));
        history.acked_between(key, 0, u32::MAX) - lost.sum::<u64>()
    }
}

fn take_back(losses: &mut BTreeMap<Loss, u64>, loss: Loss, writes: u64) {
    let count = losses.entry(loss).or_default();
    *count -= writes;
    if *count == 0 {
        losses.remove(&loss);
    }
}
