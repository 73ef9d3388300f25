//! Tracks the shards of a cluster: which nodes have replaced each other, and which shard's data a
//! process has.

use std::collections::BTreeMap;

use crate::trace::{Event, Fact, HostId, NodeId};
use crate::world::World;

/// The shards of a cluster. Each is identified by its first master.
#[derive(Clone, Debug, Default)]
pub(super) struct Shards {
    /// The shard of each node that has followed or replaced another.
    of: BTreeMap<NodeId, NodeId>,
    /// For each host, the shard that its data belongs to, if known.
    data: BTreeMap<HostId, NodeId>,
}

impl Shards {
    pub(super) fn of(&self, node: NodeId) -> NodeId {
        self.of.get(&node).copied().unwrap_or(node)
    }

    /// Processes an event. Returns false if it promotes a replica that does not have its shard's
    /// data.
    pub(super) fn see(&mut self, w: &World, e: &Event) -> bool {
        match e.fact {
            Fact::SyncDone | Fact::PartialResync { .. } => {
                let Some(bus) = w.bus(e.host) else { return true };
                let Some(master) = bus.me().slaveof else { return true };
                let shard = self.of(bus.id(master));
                self.of.insert(bus.me().id, shard);
                self.data.insert(e.host, shard);
            }
            Fact::Ready { .. } if w.server(e.host).is_none_or(|s| !s.db.has_keys()) => {
                self.data.remove(&e.host);
            }
            Fact::Command { ref text, ref reply }
                if text.starts_with("CLUSTER RESET") && **reply == *"OK" =>
            {
                if let Some(id) = w.node_id(e.host) {
                    self.of.remove(&id);
                }
            }
            Fact::Promoted { from } => {
                let shard = self.of(from);
                if let Some(id) = w.node_id(e.host) {
                    self.of.insert(id, shard);
                }
                // The old master had the data, too, even if it never received it from another node.
                if let Some(old) = w.names.owner(from) {
                    self.data.insert(old, shard);
                }
                return self.data.insert(e.host, shard) == Some(shard);
            }
            _ => {}
        }
        true
    }
}
