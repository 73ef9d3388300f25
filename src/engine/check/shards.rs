//! Tracks the shards of a cluster: which nodes have replaced each other, and which shard's data a
//! process has.

use std::collections::BTreeMap;

use crate::trace::{Event, Fact, HostId, NodeId};
use crate::world::World;

/// The shards of a cluster. Each is identified by its first master.
#[derive(Clone, Debug, Default)]
pub(super) struct ShardHistory {
    /// The shard of each node that has followed or replaced another.
    by_node: BTreeMap<NodeId, NodeId>,
    /// For each host, the shard that its data belongs to, if known.
    data_by_host: BTreeMap<HostId, NodeId>,
}

impl ShardHistory {
    pub(super) fn shard_of(&self, node: NodeId) -> NodeId {
        self.by_node.get(&node).copied().unwrap_or(node)
    }

    /// Returns whether a host has the data of a master's shard. If the host replaces that master,
    /// ask before [`ShardHistory::watch`] gets the promotion.
    pub(super) fn has_data_of(&self, w: &World, host: HostId, master: NodeId) -> bool {
        w.names.owner(master) == Some(host)
            || self.data_by_host.get(&host) == Some(&self.shard_of(master))
    }

    pub(super) fn watch(&mut self, w: &World, e: &Event) {
        match e.fact {
            Fact::SyncDone | Fact::PartialResync { .. } => self.note_sync(w, e.host),
            Fact::Ready { .. } => self.note_start(w, e.host),
            Fact::Command { ref text, ref reply }
                if text.starts_with("CLUSTER RESET") && &**reply == "OK" =>
            {
                if let Some(id) = w.node_id(e.host) {
                    self.by_node.remove(&id);
                }
            }
            Fact::Promoted { from } => self.note_promotion(w, e.host, from),
            _ => {}
        }
    }

    fn note_sync(&mut self, w: &World, replica: HostId) {
        let Some(bus) = w.bus(replica) else { return };
        let Some(master) = bus.me().slaveof else { return };
        let shard = self.shard_of(bus.id(master));
        self.by_node.insert(bus.me().id, shard);
        self.data_by_host.insert(replica, shard);
    }

    /// Forgets the data of a process that has started without keys.
    fn note_start(&mut self, w: &World, host: HostId) {
        // The data of a real server is expensive to fetch, so the other condition comes first.
        if self.data_by_host.contains_key(&host) && w.db(host).is_none_or(|db| !db.has_keys()) {
            self.data_by_host.remove(&host);
        }
    }

    fn note_promotion(&mut self, w: &World, winner: HostId, old_master: NodeId) {
        let shard = self.shard_of(old_master);
        if let Some(id) = w.node_id(winner) {
            self.by_node.insert(id, shard);
        }
        // The old master had the data, too, even if it never received it from another node.
        if let Some(old) = w.names.owner(old_master) {
            self.data_by_host.insert(old, shard);
        }
        self.data_by_host.insert(winner, shard);
    }
}
