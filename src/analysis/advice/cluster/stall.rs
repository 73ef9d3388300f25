//! Finds the gate at which the failover of a cluster's master is stuck.

use std::cmp::Reverse;

use super::views;
use crate::advice::diagnosis::{Diagnosis, ProblemKind, Stall};
use crate::explain::gate::Gate;
use crate::explain::{is_outnumbered, last_owners, lost_master};
use engine::redis::bus::Bus;
use engine::redis::bus::node::{Flags, Row};
use engine::redis::bus::nodes_conf::flags_text;
use engine::trace::{HostId, NodeId};
use engine::world::World;
use slot::SLOTS;
use support::Order as _;

/// Looks at the lost masters first, then at the suspected ones, and then at slots without an owner.
pub(in crate::advice) fn stall(w: &World, diagnosis: &Diagnosis) -> Option<Stall> {
    let lost_masters = diagnosis.nodes(ProblemKind::LostMaster);
    let (owners, _free) = last_owners(w);
    let (lost, running): (Vec<_>, Vec<_>) =
        owners.into_iter().partition(|(node, _)| lost_masters.contains(node));
    earliest_stall(w, diagnosis, &lost)
        .or_else(|| furthest_stall_of_suspected(w, diagnosis, &running))
        .or_else(|| unassigned(w, diagnosis))
}

fn earliest_stall(w: &World, diagnosis: &Diagnosis, masters: &[(HostId, NodeId)]) -> Option<Stall> {
    let stalls = masters.iter().filter_map(|&(node, id)| stall_of(w, diagnosis, node, id));
    stalls.min_by_key(|stall| stall.gate)
}

/// In a partition, each side suspects the other. The side that has got further matters.
fn furthest_stall_of_suspected(
    w: &World,
    diagnosis: &Diagnosis,
    masters: &[(HostId, NodeId)],
) -> Option<Stall> {
    // Clients on the small side wait for the network, and not for a failover of a healthy master.
    let out_of_reach = diagnosis.nodes(ProblemKind::OutOfReach);
    let suspected = masters.iter().filter(|&&(node, id)| {
        let is_healthy = !out_of_reach.is_empty() && lost_master(w, node, Some(id)).is_none();
        !is_healthy && is_suspected(w, diagnosis, id)
    });
    let stalls = suspected.filter_map(|&(node, id)| stall_of(w, diagnosis, node, id));
    stalls.min_by_key(|stall| Reverse(stall.gate))
}

fn is_suspected(w: &World, diagnosis: &Diagnosis, id: NodeId) -> bool {
    views(w, &diagnosis.members).any(|(_, bus)| row(bus, id).is_some_and(is_flagged))
}

fn row(bus: &Bus, id: NodeId) -> Option<&Row> {
    bus.find(id).map(|row| bus.row(row))
}

fn is_flagged(row: &Row) -> bool {
    row.is(Flags::FAILING)
}

fn stall_of(w: &World, diagnosis: &Diagnosis, master: HostId, id: NodeId) -> Option<Stall> {
    let others = || views(w, &diagnosis.members).filter(|(node, _)| *node != master);
    let electing = others().find(|(_, bus)| {
        bus.master_of(bus.me()) == Some(id)
            && bus.election.sent
            && row(bus, id).is_some_and(Row::failed)
    });
    if let Some((witness, bus)) = electing {
        let line = format!("Starting a failover election for epoch {}.", bus.election.epoch);
        return Some(Stall { gate: Gate::Votes, witness, line });
    }
    let mut opinions =
        Vec::from_iter(others().filter_map(|(node, bus)| Some((node, row(bus, id)?))));
    // The gravest opinion counts, preferably of a node on the side of the majority.
    opinions.order_by_key(|(_, row)| (!row.failed(), !row.timed_out(), !row.may_vote()));
    let &(witness, row) =
        opinions.iter().find(|(node, _)| !is_outnumbered(w, *node)).or(opinions.first())?;
    let gate = if row.failed() {
        Gate::Candidate
    } else if row.timed_out() {
        Gate::Agreement
    } else {
        Gate::Suspicion
    };
    let at = w.names.endpoint_of(row.endpoint);
    let ip = at.ip.map(|ip| ip.to_string()).unwrap_or_default();
    let line = format!("{ip}:{}@{} {}", at.port, at.cport, flags_text(row.flags));
    Some(Stall { gate, witness, line })
}

fn unassigned(w: &World, diagnosis: &Diagnosis) -> Option<Stall> {
    let (witness, bus) = views(w, &diagnosis.members).find(|(_, bus)| bus.owners.unowned() > 0)?;
    let assigned = SLOTS - bus.owners.unowned();
    Some(Stall { gate: Gate::Clients, witness, line: format!("cluster_slots_assigned:{assigned}") })
}
