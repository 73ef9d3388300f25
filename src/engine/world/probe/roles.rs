//! Who is the master, and who follows it, as an operator would find out.

use std::cmp::Reverse;
use std::sync::Arc;

use crate::redis::Input;
use crate::trace::HostId;
use crate::world::World;

/// What a sentinel tells clients about a monitored master.
pub(in crate::world) struct NamedMaster {
    pub sentinel: HostId,
    pub name: Arc<str>,
    /// `None` if no node has the address.
    pub master: Option<HostId>,
}

impl World {
    /// Returns the node that a running replica follows.
    pub fn followed_by(&self, replica: HostId) -> Option<HostId> {
        self.host_at(self.server(replica)?.repl.masterhost?)
    }

    /// Follows a node's masters up to one that follows nobody, or is down.
    pub fn head_of_chain(&self, node: HostId) -> HostId {
        let chain = std::iter::successors(Some(node), |&node| self.followed_by(node));
        // Replicas may follow each other in a circle.
        chain.take(self.plan.nodes.len()).last().unwrap_or(node)
    }

    /// Returns the running replicas that follow a node.
    pub fn followers(&self, master: HostId) -> Vec<HostId> {
        self.node_hosts().filter(|&host| self.followed_by(host) == Some(master)).collect()
    }

    /// Returns the lowest slot of a cluster node, or of its master.
    pub(in crate::world) fn first_slot_of_shard(&self, node: HostId) -> Option<u16> {
        let slots = self.claimed(self.followed_by(node).unwrap_or(node))?;
        slots.ranges().first().map(|range| *range.start())
    }

    pub(in crate::world) fn true_owner(&self, slot: u16) -> Option<HostId> {
        let (_, owner) = self.true_owners().into_iter().find(|(slots, _)| slots.contains(&slot))?;
        owner
    }

    /// Returns the first master of each running sentinel. The newest configuration comes first.
    pub(in crate::world) fn masters_named_by_sentinels(&self) -> Vec<NamedMaster> {
        let mut named = Vec::new();
        for host in self.node_hosts().filter(|&host| self.hosts[host].is_active()) {
            let Some(sentinel) = self.sentinel(host) else { continue };
            let Some(&id) = sentinel.group_order.first() else { continue };
            let group = &sentinel.groups[id];
            let master = self.host_at(sentinel.current_address(id));
            let naming = NamedMaster { sentinel: host, name: group.name.clone(), master };
            named.push((group.config_epoch, naming));
        }
        named.sort_by_key(|(epoch, _)| Reverse(*epoch));
        named.into_iter().map(|(_, naming)| naming).collect()
    }

    /// Returns the master outside a cluster: the one that the sentinels name, or else the one with
    /// the most replicas.
    pub(in crate::world) fn present_master(&self) -> Option<HostId> {
        if let Some(newest) = self.masters_named_by_sentinels().first() {
            return newest.master;
        }
        let masters = self.servers().filter(|(_, server)| server.is_master());
        masters.min_by_key(|(_, server)| Reverse(server.repl.replicas.len())).map(|(host, _)| host)
    }

    /// Returns whether a server has been told to stop, and has not ended yet.
    pub(in crate::world) fn is_shutting_down(&self, host: HostId) -> bool {
        let h = &self.hosts[host];
        h.exiting.is_some()
            || h.inbox.iter().any(|(input, _)| matches!(input, Input::Terminate))
            || self.server(host).is_some_and(|server| server.is_shutting_down())
    }
}
