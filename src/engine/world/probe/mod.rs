//! Read-only queries for screens, checks and experiments.
//!
//! [`view`] shows the deployment at one moment, and [`lanes`] its history. [`beliefs`] and
//! [`sentinels`] show what each process knows, and [`tap`] the latest messages.

pub mod beliefs;
pub mod blocker;
mod cluster_view;
pub mod command_writes;
pub mod conditions;
mod connectivity;
pub mod health;
pub mod lanes;
pub mod messages;
mod no_cluster;
mod owners;
pub(crate) mod promotions;
pub mod ready;
mod roles;
pub mod sentinels;
pub(super) mod shards;
pub mod stances;
pub mod tap;
pub mod view;
pub mod waits;

pub use super::layout::{even_layout, write_nodes_conf};

use super::plan::Formation;
use super::{World, host::Program};
use crate::base::Id;
use crate::redis::bus::Bus;
use crate::redis::bus::node::{Flags, Row};
use crate::redis::tools::clients::{Client, sentinel::SentinelClient};
use crate::redis::{repl::LinkState, sentinel::Sentinel, server::Server, tools::cli::Admin};
use crate::slot::SlotSet;
use crate::trace::{HostId, NodeId};

impl World {
    /// Returns the running servers, in plan order.
    pub fn servers(&self) -> impl Iterator<Item = (HostId, &Server)> {
        self.hosts
            .enumerate()
            .filter(|(_, h)| h.is_up())
            .filter_map(|(id, h)| Some((id, h.server()?)))
    }

    pub fn server(&self, host: HostId) -> Option<&Server> {
        self.hosts.get(host).filter(|host| host.is_up())?.server()
    }

    pub fn sentinel(&self, host: HostId) -> Option<&Sentinel> {
        self.hosts.get(host).filter(|host| host.is_up())?.sentinel()
    }

    pub fn bus(&self, host: HostId) -> Option<&Bus> {
        self.server(host)?.bus.as_ref()
    }

    /// Returns the slots that a running master claims.
    pub fn claimed(&self, host: HostId) -> Option<&SlotSet> {
        let me = self.bus(host)?.me();
        me.is_master().then(|| &**self.names.slots(me.slots))
    }

    /// Returns the cluster node id of a host. If the node is down, returns the id in its
    /// nodes.conf.
    pub fn node_id(&self, host: HostId) -> Option<NodeId> {
        if let Some(bus) = self.bus(host) {
            return Some(bus.me().id);
        }
        self.hosts.get(host)?.disk.nodes_conf.as_ref()?.myself().map(|me| me.id)
    }

    /// Returns the plan node that currently has this id. After a reset, other nodes may still know
    /// a node by its old id.
    fn node_with_id(&self, id: NodeId) -> Option<HostId> {
        self.names
            .owner(id)
            .filter(|&h| h.index() < self.plan.nodes.len() && self.node_id(h) == Some(id))
    }

    pub fn client(&self, host: HostId) -> Option<&Client> {
        self.hosts.get(host)?.client()
    }

    /// Returns the redis-cli that runs or ran on this host.
    pub fn tool(&self, host: HostId) -> Option<&Admin> {
        match &self.hosts.get(host)?.program {
            Some(Program::Admin(tool)) => Some(tool),
            _ => None,
        }
    }

    /// Returns the redis-cli invocations, in the order they were started.
    pub fn tools(&self) -> impl Iterator<Item = &Admin> {
        self.hosts.iter().filter_map(|h| match &h.program {
            Some(Program::Admin(a)) => Some(&**a),
            _ => None,
        })
    }

    pub fn sentinel_client(&self, host: HostId) -> Option<&SentinelClient> {
        match &self.hosts.get(host)?.program {
            Some(Program::SentinelClient(c)) => Some(c),
            _ => None,
        }
    }

    /// Returns the plan's nodes, excluding clients and tools.
    pub fn node_hosts(&self) -> impl Iterator<Item = HostId> + use<> {
        (0..self.plan.nodes.len()).map(HostId::new)
    }

    /// Returns the servers that have to be ready before the deployment counts as formed.
    pub(super) fn forming_servers(&self) -> impl Iterator<Item = HostId> {
        self.node_hosts().filter(|&h| !self.is_sentinel(h) && self.takes_part(h))
    }
}

/// Returns whether the deployment is formed, by the same rule as `cluster_recorder.py`.
///
/// All nodes must be running, report cluster_state:ok, see no failures, and agree on roles and
/// slots. All replicas must be in sync. Sentinels must know the whole deployment, except with
/// [`Formation::Replicas`], which does not wait for them. Nodes that are started later by a step
/// are ignored.
pub fn is_stable(w: &World) -> bool {
    first_unsettled_server(w, None).is_none() && sentinels_are_ready(w)
}

pub(super) fn sentinels_are_ready(w: &World) -> bool {
    w.plan.formation == Formation::Replicas || w.sentinel_shortfalls().next().is_none()
}

/// Returns a server that is not ready yet, if any. Checks `before` (the previous result) first,
/// since it is often still not ready.
pub(super) fn first_unsettled_server(w: &World, before: Option<HostId>) -> Option<HostId> {
    let count = w.forming_servers().count();
    let first = w.forming_servers().next().and_then(|h| w.bus(h));
    let lags = |&h: &HostId| !w.server(h).is_some_and(|s| is_settled(s, count, first));
    before.filter(lags).or_else(|| w.forming_servers().find(lags))
}

pub(super) fn is_in_sync(server: &Server) -> bool {
    !server.repl.is_replica() || server.repl.state == LinkState::Connected
}

/// Returns whether a server is in sync with its master, knows `count` nodes, sees no failures, and
/// agrees with `first` about every node's slots and master.
fn is_settled(server: &Server, count: usize, first: Option<&Bus>) -> bool {
    if !is_in_sync(server) {
        return false;
    }
    let Some(bus) = &server.bus else { return first.is_none() };
    let Some(first) = first else { return false };
    bus.state_ok
        && bus.nodes.len() == count
        && (bus.me().is_master() || server.repl.is_replica())
        && bus.in_order().all(|row| is_reachable(row) && agree_on(row, bus, first))
}

fn is_reachable(row: &Row) -> bool {
    let has_link = row.link.is_some() || row.is(Flags::MYSELF);
    has_link && !row.is(Flags::FAILING | Flags::HANDSHAKE | Flags::NOADDR)
}

/// Returns whether `other` knows the node in a row of `bus` with the same slots and master.
fn agree_on(row: &Row, bus: &Bus, other: &Bus) -> bool {
    let Some(node) = other.find(row.id) else { return false };
    let other_row = other.row(node);
    other_row.slots == row.slots && other.master_of(other_row) == bus.master_of(row)
}
