//! Slot migrations that survive a failover of the source or the target, because the promoted
//! replica continues them.
//!
//! This requires the rule `setslot.replicated`. Without it, only the two masters know about a
//! migration, so it ends if either fails.

use std::collections::BTreeMap;

use super::node::{ME, Node};
use super::{Bus, Todo};
use crate::redis::Cx;
use crate::slot::SlotSet;
use crate::trace::{Fact, NodeId};

/// A master's slot claim that has just been applied to the node table.
pub(super) struct Claim<'a> {
    pub sender: Node,
    pub epoch: u64,
    pub slots: &'a SlotSet,
    /// The claimed slots that the sender did not own before.
    pub taken: &'a SlotSet,
}

/// The slots that a master is migrating and importing, as it sends them in a full synchronisation.
#[derive(Debug)]
pub(crate) struct OpenSlots {
    migrating_to: BTreeMap<u16, NodeId>,
    importing_from: BTreeMap<u16, NodeId>,
}

impl Bus {
    /// valkey: clusterEncodeOpenSlotsAuxField @8.0.1
    pub(crate) fn copy_open_slots(&self) -> OpenSlots {
        OpenSlots {
            migrating_to: self.migrating_to.clone(),
            importing_from: self.importing_from.clone(),
        }
    }

    /// Leaves a slot closed if its other node is unknown, whereas Valkey adds that node.
    ///
    /// valkey: clusterDecodeOpenSlotsAuxField @8.0.1
    pub(crate) fn take_open_slots(&mut self, open: &OpenSlots) {
        let is_known = |(_, node): &(&u16, &NodeId)| self.nodes.find(**node).is_some();
        self.migrating_to.extend(open.migrating_to.iter().filter(is_known));
        self.importing_from.extend(open.importing_from.iter().filter(is_known));
    }

    /// Updates or clears the migrating and importing state of slots when a master claims them.
    ///
    /// valkey: clusterUpdateSlotsConfigWith @8.0.0
    pub(super) fn follow_open_slots(&mut self, cx: &mut Cx<'_>, claim: &Claim<'_>) {
        let from = self.row(claim.sender).id;
        for (slot, to) in self.migrating_to.clone() {
            if claim.taken.contains(slot) {
                // If another shard took the slot, its migration is over.
                if !self.same_shard(claim.sender, ME) {
                    self.migrating_to.remove(&slot);
                }
            } else if !claim.slots.contains(slot) && self.has_replaced(claim, to) {
                self.migrating_to.insert(slot, from);
                self.todo |= Todo::SAVE_CONFIG | Todo::UPDATE_STATE | Todo::FSYNC_CONFIG;
            }
        }
        for (slot, source) in self.importing_from.clone() {
            if claim.taken.contains(slot) && source != from {
                if self.find(source).is_some_and(|old| self.same_shard(old, claim.sender)) {
                    self.importing_from.insert(slot, from);
                } else {
                    self.importing_from.remove(&slot);
                }
            } else if !claim.slots.contains(slot) && source == from && self.me().is_master() {
                self.importing_from.remove(&slot);
                self.take_unclaimed(cx, slot, from);
            }
        }
    }

    /// Whether the sender of the claim has replaced `old`, the target of a migration.
    fn has_replaced(&self, claim: &Claim<'_>, old: NodeId) -> bool {
        let Some(old) = self.find(old).filter(|&old| old != claim.sender) else { return false };
        let row = self.row(old);
        (row.config_epoch < claim.epoch || row.is_replica()) && self.same_shard(old, claim.sender)
    }

    /// Takes over an importing slot that the source no longer claims. This happens if the command
    /// that finalises the migration was lost.
    fn take_unclaimed(&mut self, cx: &mut Cx<'_>, slot: u16, from: NodeId) {
        let me = self.me().id;
        if self.owners.get(slot) != Some(me) {
            self.assign_slots(cx, &SlotSet::from_range(slot..=slot), Some(ME));
            cx.emit(Fact::SlotsMoved { to: me, from, count: 1 });
            self.bump_epoch(cx);
            self.todo |= Todo::SAVE_CONFIG | Todo::UPDATE_STATE | Todo::FSYNC_CONFIG;
        }
    }

    /// Replaces a demoted master with its successor in all open slots.
    ///
    /// valkey: clusterMoveNodeSlots @9.0.0
    pub(super) fn replace_in_open_slots(&mut self, old: NodeId, new: NodeId) {
        for node in self.migrating_to.values_mut().chain(self.importing_from.values_mut()) {
            if *node == old {
                *node = new;
            }
        }
    }
}
