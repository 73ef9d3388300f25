//! The conditions that a remedy waits for, and how a simulated world is checked for them.

use crate::advice::cluster;
use crate::advice::machines::is_responsive;
use engine::redis::bus::{Bus, node::Row};
use engine::redis::repl::LinkState;
use engine::redis::sentinel::Sentinel;
use engine::redis::sentinel::state::{Group, InstanceFlags};
use engine::redis::server::Server;
use engine::trace::HostId;
use engine::world::World;

/// Something that a read-only command shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Condition {
    Replies(HostId),
    /// One of the nodes is a master.
    IsMaster(Vec<HostId>),
    IsReplica(HostId),
    InSync(HostId),
    ClusterOk(HostId),
    /// A replica knows a higher epoch than that of its master, or has replaced it.
    HasNewEpoch(HostId),
    Knows {
        node: HostId,
        other: HostId,
    },
    /// A node of a cluster has the current address of another one.
    Finds {
        node: HostId,
        other: HostId,
    },
    /// A node of a cluster knows that another one is a master.
    KnowsMaster {
        node: HostId,
        master: HostId,
    },
    /// A node of a cluster knows which master a replica follows. It may be that replica.
    KnowsReplica {
        node: HostId,
        master: HostId,
        replica: HostId,
    },
    /// A sentinel has found a replica.
    Lists {
        sentinel: HostId,
        group: String,
        replica: HostId,
    },
    /// A sentinel counts this many sentinels that are not down, including itself.
    Counts {
        sentinel: HostId,
        group: String,
        count: usize,
    },
    /// A sentinel names a master, or this one, and does not see it down.
    Monitors {
        sentinel: HostId,
        group: String,
        master: Option<HostId>,
    },
}

impl Condition {
    pub fn holds_in(&self, w: &World) -> bool {
        match self {
            Condition::Replies(node) => replies_to_ping(w, *node),
            Condition::IsMaster(nodes) => nodes.iter().any(|&node| is_master(w, node)),
            Condition::IsReplica(node) => {
                responsive_server(w, *node).is_some_and(|server| server.repl.is_replica())
            }
            Condition::InSync(node) => is_in_sync(w, *node),
            Condition::ClusterOk(node) => responsive_bus(w, *node).is_some_and(|bus| bus.state_ok),
            Condition::HasNewEpoch(node) => responsive_bus(w, *node).is_some_and(has_new_epoch),
            Condition::Knows { node, other } => row_about(w, *node, *other).is_some(),
            Condition::Finds { node, other } => {
                responsive_bus(w, *node).is_some_and(|bus| cluster::knows(w, bus, *other))
            }
            Condition::KnowsMaster { node, master } => {
                row_about(w, *node, *master).is_some_and(|(_, row)| row.is_master())
            }
            Condition::KnowsReplica { node, master, replica } => {
                knows_replica(w, *node, *master, *replica)
            }
            Condition::Lists { sentinel, group, replica } => {
                lists_replica(w, *sentinel, group, *replica)
            }
            Condition::Counts { sentinel, group, count } => {
                usable_sentinels(w, *sentinel, group) == Some(*count)
            }
            Condition::Monitors { sentinel, group, master } => {
                monitors(w, *sentinel, group, *master)
            }
        }
    }
}

fn replies_to_ping(w: &World, node: HostId) -> bool {
    let rejects = w.server(node).is_some_and(|server| {
        server.loading || server.refuses_stale_reads() || server.disk_error().is_some()
    });
    is_responsive(w, node) && !rejects
}

fn is_master(w: &World, node: HostId) -> bool {
    responsive_server(w, node).is_some_and(|server| !server.repl.is_replica())
}

fn is_in_sync(w: &World, node: HostId) -> bool {
    responsive_server(w, node).is_some_and(|server| server.repl.state == LinkState::Connected)
}

fn has_new_epoch(bus: &Bus) -> bool {
    bus.me().is_master() || bus.current_epoch > bus.shown_epoch(bus.me())
}

fn knows_replica(w: &World, node: HostId, master: HostId, replica: HostId) -> bool {
    let Some((bus, row)) = row_about(w, node, replica) else { return false };
    bus.master_of(row).is_some_and(|id| Some(id) == w.node_id(master))
}

fn lists_replica(w: &World, sentinel: HostId, group: &str, replica: HostId) -> bool {
    let Some((sentinel, group)) = monitored_group(w, sentinel, group) else { return false };
    group.replicas.iter().any(|&id| w.host_at(sentinel.instances[id].addr) == Some(replica))
}

/// Returns how many sentinels one of them does not see down, including itself.
fn usable_sentinels(w: &World, sentinel: HostId, group: &str) -> Option<usize> {
    let (sentinel, group) = monitored_group(w, sentinel, group)?;
    let others = group.sentinels.iter().map(|&id| &sentinel.instances[id]);
    Some(1 + others.filter(|other| !other.has_any(InstanceFlags::S_DOWN)).count())
}

fn monitors(w: &World, sentinel: HostId, group: &str, master: Option<HostId>) -> bool {
    let Some(state) = w.sentinel(sentinel) else { return false };
    let Some(group) = state.group(group) else { return false };
    let named = state.master(group);
    is_responsive(w, sentinel)
        && !named.has_any(InstanceFlags::S_DOWN)
        && master.is_none_or(|master| w.host_at(named.addr) == Some(master))
}

fn responsive_server(w: &World, node: HostId) -> Option<&Server> {
    if is_responsive(w, node) { w.server(node) } else { None }
}

fn responsive_bus(w: &World, node: HostId) -> Option<&Bus> {
    responsive_server(w, node)?.bus.as_ref()
}

/// Returns the table of a responsive node, and its row about another one.
fn row_about(w: &World, node: HostId, other: HostId) -> Option<(&Bus, &Row)> {
    let bus = responsive_bus(w, node)?;
    Some((bus, bus.row(bus.find(w.node_id(other)?)?)))
}

/// Returns a responsive sentinel, and its group with this name.
fn monitored_group<'a>(
    w: &'a World,
    host: HostId,
    name: &str,
) -> Option<(&'a Sentinel, &'a Group)> {
    if !is_responsive(w, host) {
        return None;
    }
    let sentinel = w.sentinel(host)?;
    Some((sentinel, &sentinel.groups[sentinel.group(name)?]))
}
