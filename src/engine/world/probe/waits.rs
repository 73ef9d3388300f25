//! The time remaining until a node or sentinel suspects a silent peer.

use super::no_cluster;
use super::view::{self, Opinion};
use crate::base::{Dur, Id};
use crate::redis::sentinel::{Sentinel, state::InstanceFlags};
use crate::trace::HostId;
use crate::world::World;

/// A node that is waiting for a reply from another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Wait {
    pub by: HostId,
    pub of: HostId,
    /// Time until `by` suspects `of`.
    pub left: Dur,
}

/// What a cluster node or a sentinel knows about the life of a peer.
#[derive(Clone, Copy, Debug)]
pub struct Silence {
    /// The time since the last sign of life.
    pub passed: Dur,
    /// The part of it that counts towards the timeout, which begins with an unanswered PING.
    pub unanswered: Dur,
    /// The least time until the peer is suspected.
    pub left: Dur,
    pub opinion: Opinion,
}

impl World {
    /// Returns `None` unless `by` runs and knows `of`.
    #[doc(hidden)]
    pub fn silence(&self, by: HostId, of: HostId) -> Option<Silence> {
        let now_ms = self.hosts.get(by)?.clock.read(self.now()).ms();
        match self.sentinel(by) {
            Some(sentinel) => self.silence_for_sentinel(sentinel, of, now_ms as i64),
            None => self.silence_on_bus(by, of, now_ms),
        }
    }

    fn silence_for_sentinel(
        &self,
        sentinel: &Sentinel,
        of: HostId,
        now_ms: i64,
    ) -> Option<Silence> {
        let is_peer = |id: &_| self.last_host_at(sentinel.instances[*id].addr) == Some(of);
        let id = no_cluster::instances(sentinel).find(is_peer)?;
        let instance = &sentinel.instances[id];
        let unanswered = sentinel.silent_for(id, now_ms);
        let length = |ms: i64| Dur::ms(ms.max(0) as u64);
        Some(Silence {
            passed: length(now_ms - sentinel.link(id).last_valid_reply),
            unanswered: length(unanswered),
            left: length(instance.down_after - unanswered),
            opinion: no_cluster::opinion(instance),
        })
    }

    fn silence_on_bus(&self, by: HostId, of: HostId, now_ms: u64) -> Option<Silence> {
        let bus = self.bus(by)?;
        let node = bus.find(self.node_id(of)?)?;
        let row = bus.row(node);
        let timeout = self.server(by)?.conf.cluster_node_timeout;
        let left = match bus.pfail_time(node) {
            Some(due) => due.ms().saturating_sub(now_ms),
            None if row.failed() || row.timed_out() => 0,
            None => timeout,
        };
        Some(Silence {
            passed: Dur::ms(now_ms.saturating_sub(row.data_received.unwrap_or(row.created).ms())),
            unanswered: Dur::ms(timeout.saturating_sub(left)),
            left: Dur::ms(left),
            opinion: view::opinion(row),
        })
    }

    /// Returns every pair of nodes in which one is waiting for the other's reply but does not
    /// suspect it yet.
    pub fn waits(&self) -> Vec<Wait> {
        let mut waits = Vec::new();
        for by in self.node_hosts() {
            let now_ms = self.hosts[by].clock.read(self.now()).ms();
            self.add_waits_of_bus(by, now_ms, &mut waits);
            self.add_waits_of_sentinel(by, now_ms, &mut waits);
        }
        waits
    }

    fn add_waits_of_bus(&self, by: HostId, now_ms: u64, waits: &mut Vec<Wait>) {
        let Some(bus) = self.bus(by) else { return };
        for &node in bus.nodes.order() {
            if let Some(of) = self.names.owner(bus.row(node).id)
                && of.index() < self.plan.nodes.len()
                && let Some(due) = bus.pfail_time(node)
            {
                waits.push(Wait { by, of, left: Dur::ms((due.ms() + 1).saturating_sub(now_ms)) });
            }
        }
    }

    fn add_waits_of_sentinel(&self, by: HostId, now_ms: u64, waits: &mut Vec<Wait>) {
        let Some(sentinel) = self.sentinel(by) else { return };
        for id in no_cluster::instances(sentinel) {
            let instance = &sentinel.instances[id];
            let silent = sentinel.silent_for(id, now_ms as i64);
            if silent > 0
                && !instance.has_any(InstanceFlags::S_DOWN)
                && let Some(of) = self.host_at(instance.addr)
            {
                let left = Dur::ms((instance.down_after - silent).max(0) as u64);
                waits.push(Wait { by, of, left });
            }
        }
    }
}
