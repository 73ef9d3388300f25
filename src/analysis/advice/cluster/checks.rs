//! Finds the problems of a cluster.

use std::collections::{BTreeMap, BTreeSet};

use super::{has_slots, master_of, node_with_id, views};
use crate::advice::diagnosis::{Diagnosis, ProblemCheck, ProblemKind};
use crate::advice::machines::{check_machines, has_run};
use crate::explain::last_owners;
use engine::redis::Addr;
use engine::redis::bus::Bus;
use engine::redis::bus::node::Flags;
use engine::redis::repl::LinkState;
use engine::service::Reason;
use engine::trace::{HostId, NodeId};
use engine::world::World;
use slot::SlotSet;

pub(in crate::advice) const CHECKS: &[ProblemCheck] =
    &[find_members, check_two_masters, explain_outage, check_machines, check_replicas, check_views];

/// A node is a member unless it has been removed, or has never joined.
fn find_members(w: &World, diagnosis: &mut Diagnosis) {
    let nodes: Vec<HostId> = w.node_hosts().filter(|&node| has_run(w, node)).collect();
    let has_cluster = nodes.iter().any(|&node| has_slots(w, node));
    let is_member = |&node: &HostId| {
        let is_counted_anyway = diagnosis.scope.counts_loners && w.bus(node).is_some();
        !has_cluster || is_counted_anyway || has_joined(w, node, &nodes)
    };
    diagnosis.members = nodes.iter().copied().filter(is_member).collect();
}

fn has_joined(w: &World, node: HostId, nodes: &[HostId]) -> bool {
    match w.bus(node) {
        Some(bus) => bus.nodes.len() > 1 || bus.me().may_vote() || is_listed(w, node, nodes),
        None => is_listed(w, node, nodes) || claims_free_slots(w, node, nodes),
    }
}

/// Returns whether another one of the `nodes` has `node` in its table.
fn is_listed(w: &World, node: HostId, nodes: &[HostId]) -> bool {
    // A running node that is listed under an earlier id is expected back.
    let is_its_id = |id: NodeId| {
        w.names.owner(id) == Some(node) && (w.hosts[node].is_up() || node_with_id(w, id).is_some())
    };
    views(w, nodes).any(|(other, bus)| other != node && bus.in_order().any(|row| is_its_id(row.id)))
}

/// Returns whether the nodes.conf of a stopped node has slots that nobody else has.
fn claims_free_slots(w: &World, node: HostId, nodes: &[HostId]) -> bool {
    let Some(file) = &w.hosts[node].disk.nodes_conf else { return false };
    let image = file.image();
    let Some(own) = image.nodes.iter().find(|line| Some(line.id) == w.node_id(node)) else {
        return false;
    };
    let is_free = |slot: u16| views(w, nodes).all(|(_, bus)| bus.owners.get(slot).is_none());
    w.names.slots(own.slots).ranges().iter().any(|range| is_free(*range.start()))
}

fn check_two_masters(_: &World, diagnosis: &mut Diagnosis) {
    let service = &diagnosis.service;
    if service.has_two_masters() {
        let rivals = service.rivals.clone();
        diagnosis.add_slots(ProblemKind::TwoMasters, rivals, service.contested.clone());
    }
}

fn explain_outage(w: &World, diagnosis: &mut Diagnosis) {
    if diagnosis.service.is_up() {
        return;
    }
    let (owners, free) = last_owners(w);
    let mut found: BTreeMap<ProblemKind, Vec<HostId>> = BTreeMap::new();
    for (node, id) in owners {
        let kind = match diagnosis.service.reason_of(node) {
            _ if w.node_id(node) != Some(id) => ProblemKind::LostMaster,
            None | Some(Reason::Resigned) => continue,
            Some(reason) => ProblemKind::of_master(w, node, reason),
        };
        found.entry(kind).or_default().push(node);
    }
    if diagnosis.members.iter().all(|&node| w.bus(node).is_none()) {
        found.insert(ProblemKind::LostMaster, saved_masters(w, &diagnosis.members));
    } else if !free.is_empty() {
        diagnosis.add_slots(ProblemKind::Unassigned, BTreeSet::new(), free);
    }
    for (kind, nodes) in found {
        diagnosis.add(kind, nodes);
    }
    if diagnosis.problems.is_empty() {
        let slots = diagnosis.service.unserved.clone();
        diagnosis.add_slots(ProblemKind::Unassigned, BTreeSet::new(), slots);
    }
}

/// Returns the nodes that are masters according to their nodes.conf.
pub(super) fn saved_masters(w: &World, nodes: &[HostId]) -> Vec<HostId> {
    let is_master = |node: &HostId| {
        let Some(file) = &w.hosts[*node].disk.nodes_conf else { return false };
        file.myself().and_then(|me| me.master).is_none()
    };
    nodes.iter().copied().filter(is_master).collect()
}

fn check_replicas(w: &World, diagnosis: &mut Diagnosis) {
    let mut out_of_sync = Vec::new();
    let mut idle = Vec::new();
    for (node, bus) in views(w, &diagnosis.members) {
        if !bus.me().is_master() && !is_in_sync(w, node) {
            out_of_sync.push(node);
        } else if bus.me().is_master() && !bus.me().may_vote() {
            idle.push(node);
        }
    }
    diagnosis.add(ProblemKind::OutOfSync, out_of_sync);
    let mut counts = replica_counts(w, &diagnosis.members);
    // A master that is frozen or cut off may still claim the slots of its successor.
    let service = &diagnosis.service;
    counts.retain(|master, _| {
        let serves = service.writers.contains(master) && !service.cut_off_rivals.contains(master);
        serves || service.reason_of(*master).is_some()
    });
    if counts.values().any(|&count| count == 0) && counts.values().any(|&count| count > 0) {
        diagnosis.add(ProblemKind::Idle, idle);
    }
}

fn is_in_sync(w: &World, replica: HostId) -> bool {
    let (Some(server), Some(master)) = (w.server(replica), master_of(w, replica)) else {
        return false;
    };
    has_slots(w, master)
        && server.repl.state == LinkState::Connected
        && server.repl.masterhost.and_then(|at| w.host_at(at)) == Some(master)
}

/// Returns the number of running replicas of each running master with slots.
pub(super) fn replica_counts(w: &World, members: &[HostId]) -> BTreeMap<HostId, usize> {
    let masters = members.iter().filter(|&&node| has_slots(w, node));
    let mut counts: BTreeMap<HostId, usize> = masters.map(|&master| (master, 0)).collect();
    for master in members.iter().filter_map(|&node| master_of(w, node)) {
        counts.entry(master).and_modify(|count| *count += 1);
    }
    counts
}

fn check_views(w: &World, diagnosis: &mut Diagnosis) {
    let members = diagnosis.members.clone();
    let mut strangers = Vec::new();
    let mut outdated = Vec::new();
    for (node, bus) in views(w, &members) {
        for (other, own) in views(w, &members).filter(|(other, _)| *other != node) {
            if !knows(w, bus, other) {
                strangers.push(other);
            } else if !agrees_with(bus, own) {
                outdated.push(node);
            }
        }
    }
    // A node that knows nobody is the stranger, not everybody else.
    let loners: Vec<HostId> =
        views(w, &members).filter(|(_, bus)| bus.nodes.len() == 1).map(|(node, _)| node).collect();
    let has_loners = !strangers.is_empty() && !loners.is_empty();
    diagnosis.add(ProblemKind::Strangers, if has_loners { loners } else { strangers });
    diagnosis.add(ProblemKind::Outdated, outdated);
    check_open_slots(w, diagnosis);
    let ghosts = views(w, &members).flat_map(|(_, bus)| stale_ids(w, bus));
    diagnosis.add(ProblemKind::Ghosts, ghosts.filter_map(|id| w.names.owner(id)));
}

fn check_open_slots(w: &World, diagnosis: &mut Diagnosis) {
    let mut open = SlotSet::default();
    let mut migrating = BTreeSet::new();
    for (node, _) in views(w, &diagnosis.members) {
        for slot in unfinished_slots(w, node, &diagnosis.scope.slots_in_doubt) {
            open.insert(slot);
            migrating.insert(node);
        }
    }
    if !open.is_empty() {
        diagnosis.add_slots(ProblemKind::OpenSlots, migrating, open);
    }
}

/// Returns the open slots of a node, and those of `doubtful` in which it has another master's keys.
pub(super) fn unfinished_slots(w: &World, node: HostId, doubtful: &SlotSet) -> Vec<u16> {
    let Some((server, bus)) = w.server(node).zip(w.bus(node)) else { return Vec::new() };
    let mut slots =
        Vec::from_iter(bus.migrating_to.keys().chain(bus.importing_from.keys()).copied());
    if let Some(own) = w.claimed(node) {
        slots.extend(doubtful.without(own).iter().filter(|&slot| server.db.has_keys_in_slot(slot)));
    }
    slots
}

/// Returns whether a table has a node under its current id and address.
pub(in crate::advice) fn knows(w: &World, bus: &Bus, node: HostId) -> bool {
    let Some(row) = w.node_id(node).and_then(|id| bus.find(id)).map(|row| bus.row(row)) else {
        return false;
    };
    let at = w.names.endpoint_of(row.endpoint);
    let found = at.ip.and_then(|ip| w.host_at(Addr { ip, port: at.port }));
    // An announced address may belong to a gateway.
    !row.is(Flags::NOADDR) && (found == Some(node) || is_announced(w, node))
}

fn is_announced(w: &World, node: HostId) -> bool {
    w.server(node).is_some_and(|server| !server.conf.cluster_announce_ip.is_empty())
}

/// Returns whether a table says of a running node what the node says of itself.
fn agrees_with(bus: &Bus, own: &Bus) -> bool {
    let me = own.me();
    bus.find(me.id).map(|row| bus.row(row)).is_some_and(|row| {
        !row.is(Flags::FAILING) && row.slots == me.slots && bus.master_of(row) == own.master_of(me)
    })
}

/// Returns the ids in a table that no node has any more.
pub(super) fn stale_ids<'a>(w: &'a World, bus: &'a Bus) -> impl Iterator<Item = NodeId> {
    let ids = bus.in_order().filter(|row| !row.in_handshake()).map(|row| row.id);
    ids.filter(|&id| node_with_id(w, id).is_none())
}
