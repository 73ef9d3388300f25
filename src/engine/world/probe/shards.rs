//! Follows each slot to its present shard, so that applications can measure their gaps by shard.
//! Nothing in a run depends on it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::stances::Role;
use crate::redis::registry::ClaimId;
use crate::redis::tools::clients::{ClientSpec, history::SlotMove};
use crate::slot::{SLOTS, SlotSet};
use crate::trace::HostId;
use crate::world::{World, host::Program};

/// The shard of the slots that no master has claimed yet.
const UNCLAIMED: u16 = 0;

/// A slot belongs to the shard of the last master that began to claim it.
#[derive(Clone, Debug, Default)]
pub(in crate::world) struct Shards {
    /// Empty until a master claims slots.
    shard_of_slot: Arc<Vec<u16>>,
    all: Vec<Shard>,
    /// What each master claimed when it last ran. Replicas have no entry.
    claims: BTreeMap<HostId, ClaimId>,
}

#[derive(Clone, Copy, Debug)]
struct Shard {
    master: Option<HostId>,
    slots: u16,
}

impl Shards {
    /// Returns the shard to which a master adds slots. A promoted replica continues that of its
    /// predecessor.
    fn shard_of_master(&mut self, master: HostId, gained_slot: u16, is_promoted: bool) -> u16 {
        let own = self.all.iter().position(|shard| shard.master == Some(master));
        let previous = self.shard_of_slot[usize::from(gained_slot)];
        if is_promoted && previous != UNCLAIMED {
            if let Some(own) = own {
                self.all[own].master = None;
            }
            self.all[usize::from(previous)].master = Some(master);
            return previous;
        }
        own.unwrap_or_else(|| {
            self.all.push(Shard { master: Some(master), slots: 0 });
            self.all.len() - 1
        }) as u16
    }

    /// Returns `None` if the slots stay in their shard, as in a failover.
    fn assign(&mut self, master: HostId, gained: &SlotSet, is_promoted: bool) -> Option<SlotMove> {
        if self.all.is_empty() {
            self.all.push(Shard { master: None, slots: SLOTS });
            self.shard_of_slot = Arc::new(vec![UNCLAIMED; usize::from(SLOTS)]);
        }
        let target = self.shard_of_master(master, gained.iter().next()?, is_promoted);
        let mut changed = BTreeSet::new();
        let shard_of_slot = Arc::make_mut(&mut self.shard_of_slot);
        for slot in gained.iter() {
            let source = std::mem::replace(&mut shard_of_slot[usize::from(slot)], target);
            if source != target {
                self.all[usize::from(source)].slots -= 1;
                self.all[usize::from(target)].slots += 1;
                changed.insert(source);
            }
        }
        if changed.is_empty() {
            return None;
        }
        changed.insert(target);
        let has_slots = |&shard: &u16| self.all[usize::from(shard)].slots > 0;
        let (reshaped, emptied) = changed.into_iter().partition(has_slots);
        Some(SlotMove { shard_of_slot: Arc::clone(&self.shard_of_slot), reshaped, emptied })
    }
}

impl World {
    /// Tells the applications about the slots that a node has begun to claim.
    pub(super) fn follow_claim(&mut self, node: HostId, role: &Role) {
        let claim = match role {
            Role::Master(master) => master.slots,
            Role::Replica { .. } => {
                self.shards.claims.remove(&node);
                None
            }
            Role::Down | Role::Sentinel { .. } => None,
        };
        let Some(claim) = claim else { return };
        let previous = self.shards.claims.insert(node, claim);
        let has_apps = || self.plan.clients.iter().any(|it| matches!(it.spec, ClientSpec::App(_)));
        if previous == Some(claim) || !has_apps() {
            return;
        }
        let kept = self.names.slots(previous.unwrap_or(ClaimId::EMPTY));
        let gained = self.names.slots(claim).without(kept);
        let Some(moved) = self.shards.assign(node, &gained, previous.is_none()) else { return };
        for id in self.hosts.ids().skip(self.plan.nodes.len()) {
            let host = &mut self.hosts[id];
            if let Some(Program::Client(client)) = &mut host.program {
                client.follow_slots(&moved, host.clock.read(self.now));
            }
        }
    }
}
