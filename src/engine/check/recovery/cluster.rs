//! Decides whether the nodes of a cluster agree, and no failover is due or under way.

use super::{are_connected, is_ping_delayed};
use crate::base::Dur;
use crate::check::running_nodes;
use crate::redis::bus::{Bus, time::Mstime};
use crate::slot::SlotSet;
use crate::trace::{Fact, HostId, NodeId};
use crate::world::World;

pub(super) fn is_settled(w: &World) -> bool {
    if running_nodes(w).next().is_none() {
        return false;
    }
    let voters: Vec<HostId> =
        running_nodes(w).filter(|(_, bus)| bus.me().may_vote()).map(|(host, _)| host).collect();

    // A node that knows no master with slots is not part of a cluster.
    let members = running_nodes(w).filter(|(_, bus)| bus.rows().any(|row| row.may_vote()));
    let (majority, minority): (Vec<_>, Vec<_>) =
        members.partition(|&(host, bus)| reaches_majority(w, host, bus, &voters));
    let Some(&(_, reference)) = majority.first().or(minority.first()) else { return true };

    // A master that has lost the majority may serve its clients, but is about to be replaced.
    if !claim_all_slots(w, &majority, reference) {
        return false;
    }

    // After a forced failover, the nodes have yet to notice that the old master is dead.
    let mut dead = replaced_since_last_fault(w);
    dead.retain(|&node| w.names.owner(node).is_some_and(|host| !w.hosts[host].is_active()));
    let is_calm = |&(host, bus): &(HostId, &Bus)| {
        bus.state_ok
            && dead.iter().all(|&node| bus.find(node).is_none_or(|row| bus.row(row).failed()))
            && !bus.manual.is_running()
            && bus.owners.same_as(&reference.owners)
            && !suspects_a_master(w, host, bus)
    };
    majority.iter().all(is_calm)
}

/// Returns whether these nodes claim every slot that has an owner in the view of `reference`.
fn claim_all_slots(w: &World, nodes: &[(HostId, &Bus)], reference: &Bus) -> bool {
    let mut claimed = SlotSet::default();
    for slots in nodes.iter().filter_map(|&(host, _)| w.claimed(host)) {
        claimed.insert_all(slots);
    }
    let mut masters = reference.rows().filter(|row| row.may_vote());
    masters.all(|row| w.names.slots(row.slots).without(&claimed).is_empty())
}

/// Returns whether most of the masters that a node counts can answer it in time.
fn reaches_majority(w: &World, host: HostId, bus: &Bus, voters: &[HostId]) -> bool {
    let timeout = Dur::ms(bus.conf.cluster_node_timeout);
    let answers_in_time =
        |voter| are_connected(w, host, voter) && added_delay(w, host, voter) <= timeout;
    voters.iter().filter(|&&voter| answers_in_time(voter)).count() as u32 > bus.size / 2
}

/// Returns the time that steps have added to a round trip between two hosts.
fn added_delay(w: &World, a: HostId, b: HostId) -> Dur {
    let one_way = |link| w.net.slow.get(&link).copied().unwrap_or_default();
    one_way((a, b)) + one_way((b, a))
}

/// Returns the masters that were replaced after the last fault or failover command.
fn replaced_since_last_fault(w: &World) -> Vec<NodeId> {
    let mut replaced = Vec::new();
    for event in w.trace.events.iter().rev().take_while(|event| !event.fact.is_trouble()) {
        if let Fact::Promoted { from } = event.fact {
            replaced.push(from);
        }
    }
    replaced
}

/// Returns whether a node suspects a master that it could reach, or is about to.
fn suspects_a_master(w: &World, host: HostId, bus: &Bus) -> bool {
    for (node, row) in bus.nodes.all().filter(|(_, row)| row.may_vote()) {
        if row.failed() {
            return true;
        }
        let is_late = bus.nodes.heartbeat(node).ping_sent.is_some_and(|sent| {
            // As in Redis, any data from the node is a sign of life.
            let silent_since = sent.ms().max(Mstime::or_zero(row.data_received));
            is_ping_delayed(w, host, silent_since, bus.conf.cluster_node_timeout)
        });
        let is_reachable = w.names.owner(row.id).is_some_and(|at| are_connected(w, host, at));
        if is_reachable && (row.timed_out() || is_late) {
            return true;
        }
    }
    false
}
