//! How each cluster node sees the other nodes and the slots. During a failover, the nodes disagree.

use super::view::{Opinion, opinion};
use crate::trace::HostId;
use crate::world::World;

/// What one node believes about a slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SlotBelief {
    pub believer: HostId,
    pub owner: Option<HostId>,
    /// The owner's `configEpoch`, according to `believer`.
    pub epoch: u64,
    pub migrating_to: Option<HostId>,
    pub importing_from: Option<HostId>,
    /// Number of keys in this slot that `believer` stores.
    pub keys: u64,
}

impl World {
    /// Returns what a cluster node thinks of another.
    pub fn opinion(&self, holder: HostId, about: HostId) -> Opinion {
        let Some(bus) = self.bus(holder) else { return Opinion::Unknown };
        let node = self.node_id(about).and_then(|id| bus.find(id));
        node.map_or(Opinion::Unknown, |node| opinion(bus.row(node)))
    }

    /// Returns the masters that have told a cluster node that another one is failing.
    pub fn reporters(&self, holder: HostId, about: HostId) -> Vec<HostId> {
        let Some(bus) = self.bus(holder) else { return Vec::new() };
        let Some(node) = self.node_id(about).and_then(|id| bus.find(id)) else { return Vec::new() };
        let now_ms = self.hosts[holder].clock.read(self.now()).ms();
        let reporters = bus.reporters(node, now_ms).into_iter();
        let mut hosts = Vec::from_iter(reporters.filter_map(|by| self.names.owner(bus.row(by).id)));
        hosts.sort_unstable();
        hosts
    }

    /// Returns what each running node believes about a slot.
    pub fn slot_beliefs(&self, slot: u16) -> Vec<SlotBelief> {
        let host = |id| self.names.owner(id);
        let mut beliefs = Vec::new();
        for (believer, server) in self.servers() {
            let Some(bus) = &server.bus else { continue };
            let owner = bus.owners.get(slot);
            let row = owner.and_then(|id| bus.find(id)).map(|r| bus.row(r));
            beliefs.push(SlotBelief {
                believer,
                owner: owner.and_then(host),
                epoch: row.map_or(0, |r| bus.shown_epoch(r)),
                migrating_to: bus.migrating_to.get(&slot).copied().and_then(host),
                importing_from: bus.importing_from.get(&slot).copied().and_then(host),
                keys: server.db.total_in_slot(slot),
            });
        }
        beliefs
    }

    /// Returns up to `at_most` of the keys that a node stores in a slot.
    pub fn keys_of_slot(&self, host: HostId, slot: u16, at_most: usize) -> Vec<String> {
        let Some(server) = self.server(host) else { return Vec::new() };
        let keys = server.db.keys_in_slot(slot);
        keys.iter().take(at_most).map(|k| String::from_utf8_lossy(&k[..]).into_owned()).collect()
    }
}
