//! Compares the views that the running nodes have of their cluster.

use super::nodes::running_nodes;
use crate::redis::bus::Bus;
use crate::trace::NodeId;
use crate::world::World;

/// Returns whether the nodes of a cluster agree about its members, their roles and the slots.
pub fn nodes_agree(w: &World) -> bool {
    disagreement(w).is_none()
}

pub(super) enum Disagreement<'a> {
    NoNodes,
    AboutSlots(&'a str, &'a str),
    AboutRoles(&'a str, &'a str),
}

pub(super) fn disagreement(w: &World) -> Option<Disagreement<'_>> {
    let mut views = running_nodes(w).filter(|(_, bus)| bus.nodes.len() > 1);
    let Some((first, reference)) = views.next() else { return Some(Disagreement::NoNodes) };
    let wanted = masters_by_node(w, reference);
    for (h, bus) in views {
        let a = w.names.host_name(first);
        let b = w.names.host_name(h);
        if !bus.owners.same_as(&reference.owners) {
            return Some(Disagreement::AboutSlots(a, b));
        }
        if masters_by_node(w, bus) != wanted {
            return Some(Disagreement::AboutRoles(a, b));
        }
    }
    None
}

/// Returns each running node and its master, as seen by `bus`.
fn masters_by_node(w: &World, bus: &Bus) -> Vec<(NodeId, NodeId)> {
    let mut masters = Vec::new();
    for row in bus.in_order() {
        let Some(host) = w.names.owner(row.id) else { continue };
        if w.server(host).is_some() && !w.hosts[host].paused {
            masters.push((row.id, row.slaveof.map_or(NodeId::NONE, |master| bus.id(master))));
        }
    }
    masters.sort_unstable();
    masters
}
