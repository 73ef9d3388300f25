//! Checks of the cluster and the writes at the end of a run, and the conditions for them to apply.

use std::collections::BTreeMap;

use super::{InvariantId, Monitor, master_or_own_id};
use crate::base::Dur;
use crate::check::ledger::{Cause, ledger};
use crate::check::nodes::running_nodes;
use crate::check::recovery::time_since_slot_moved;
use crate::check::violation::{self, SkipReason};
use crate::redis::bus::{Bus, failover::is_too_old};
use crate::redis::data::keyspace::Databases;
use crate::trace::{HostId, NodeId};
use crate::world::World;

/// After the last fault, views may disagree for two node timeouts plus this margin.
pub(super) const SETTLING_MARGIN: Dur = Dur::secs(3);

impl Monitor {
    /// Checks that the deployment was formed and has had time to settle: no link is cut or slow,
    /// and the last fault or command was long enough ago.
    pub(super) fn require_settled(&self, w: &World) -> Result<(), SkipReason> {
        if w.formed_at.is_none() {
            return Err(SkipReason::NeverFormed);
        }
        if !w.net.cuts.is_empty() {
            return Err(SkipReason::LinksCut);
        }
        if !w.net.slow.is_empty() {
            return Err(SkipReason::LinksSlow);
        }
        let timeout =
            running_nodes(w).map(|(_, bus)| bus.conf.cluster_node_timeout).max().unwrap_or(0);
        let is_too_soon = w.now().since(self.faults.last) < Dur::ms(2 * timeout) + SETTLING_MARGIN;
        // In the middle of a reshard, the nodes always disagree about the latest slot.
        let is_resharding = w.tools().any(|tool| !tool.is_done())
            && time_since_slot_moved(w, SETTLING_MARGIN).is_some();
        if is_too_soon
            || is_resharding
            || running_nodes(w).any(|(host, _)| is_changing_masters(w, host))
        {
            return Err(SkipReason::TooSoon);
        }
        Ok(())
    }

    /// Checks the slots, epochs, states, roles and keys of all running nodes after everything has
    /// settled.
    pub(super) fn check_settled_cluster(&mut self, w: &World) {
        let nodes: Vec<(HostId, &Bus)> =
            running_nodes(w).filter(|(_, bus)| bus.nodes.len() > 1).collect();
        self.check_slot_owners(w, &nodes);
        self.check_config_epochs(w, &nodes);
        self.check_states(w, &nodes);
        // The master that serves the slots of each shard.
        let masters = nodes.iter().filter(|(_, bus)| bus.me().may_vote());
        let serving: BTreeMap<NodeId, HostId> =
            masters.map(|&(host, bus)| (self.shards.shard_of(bus.me().id), host)).collect();
        for (host, bus) in nodes {
            let Some(db) = w.db(host) else { continue };
            if let Some(&owner) = serving.get(&self.shards.shard_of(master_or_own_id(bus))) {
                self.check_follows_owner(w, host, bus, owner);
            }
            self.check_sub_replica(w, host, bus);
            self.check_ghost_keys(w, host, bus, db);
        }
    }

    fn check_slot_owners(&mut self, w: &World, nodes: &[(HostId, &Bus)]) {
        for (&(host, bus), &(next_host, next_bus)) in nodes.iter().zip(nodes.iter().skip(1)) {
            if !bus.owners.same_as(&next_bus.owners) {
                let seen =
                    violation::two_owners(w.names.host_name(host), w.names.host_name(next_host));
                self.record_violation(InvariantId::ViewsConverge, w.now(), seen);
            }
        }
    }

    fn check_config_epochs(&mut self, w: &World, nodes: &[(HostId, &Bus)]) {
        let mut master_by_epoch = BTreeMap::new();
        for &(host, bus) in nodes.iter().filter(|(_, bus)| bus.me().is_master()) {
            let epoch = bus.me().config_epoch;
            if let Some(other) = master_by_epoch.insert(epoch, host) {
                let seen =
                    violation::same_epoch(w.names.host_name(other), w.names.host_name(host), epoch);
                self.record_violation(InvariantId::EpochsUnique, w.now(), seen);
            }
        }
    }

    fn check_states(&mut self, w: &World, nodes: &[(HostId, &Bus)]) {
        let Some(&(a, first)) = nodes.first() else { return };
        if let Some(&(b, other)) = nodes.iter().find(|(_, bus)| bus.state_ok != first.state_ok) {
            let a = w.names.host_name(a);
            let b = w.names.host_name(b);
            let seen = violation::two_states(a, cluster_state(first), b, cluster_state(other));
            self.record_violation(InvariantId::StatesAgree, w.now(), seen);
        }
    }

    /// Checks that a node without slots follows `owner`, which serves the slots of its shard.
    fn check_follows_owner(&mut self, w: &World, host: HostId, bus: &Bus, owner: HostId) {
        let master = master_or_own_id(bus);
        if bus.me().may_vote() || w.names.owner(master) == Some(owner) {
            return;
        }
        let who = w.names.host_name(host);
        let owner = w.names.host_name(owner);
        if bus.me().is_master() {
            let seen = violation::empty_master(who, owner);
            self.record_violation(InvariantId::NoEmptyMasters, w.now(), seen);
        } else {
            let seen = violation::wrong_master(who, w.names.nick(master), owner);
            self.record_violation(InvariantId::FollowOwner, w.now(), seen);
        }
    }

    fn check_sub_replica(&mut self, w: &World, host: HostId, bus: &Bus) {
        let Some(master) = w.names.owner(master_or_own_id(bus)) else { return };
        if master != host && w.bus(master).is_some_and(|bus| !bus.me().is_master()) {
            let seen = violation::sub_replica(w.names.host_name(host), w.names.host_name(master));
            self.record_violation(InvariantId::NoSubReplicas, w.now(), seen);
        }
    }

    fn check_ghost_keys(&mut self, w: &World, host: HostId, bus: &Bus, db: &Databases) {
        let master = master_or_own_id(bus);
        let importer = w.names.owner(master).and_then(|host| w.bus(host)).unwrap_or(bus);
        let ghost = db.used_slots().find(|slot| {
            bus.owners.get(*slot) != Some(master) && !importer.importing_from.contains_key(slot)
        });
        if let Some(slot) = ghost {
            let seen = violation::ghost_keys(w.names.host_name(host), slot);
            self.record_violation(InvariantId::NoGhosts, w.now(), seen);
        }
    }

    pub(super) fn check_coverage(&mut self, w: &World) {
        if let Some((host, _)) =
            running_nodes(w).find(|(_, bus)| bus.nodes.len() > 1 && !bus.state_ok)
        {
            let seen = violation::still_down(w.names.host_name(host));
            self.record_violation(InvariantId::CoverageReturns, w.now(), seen);
        }
    }

    /// Checks that a majority of the masters is running, and that there was enough time for an
    /// election after the last fault.
    pub(super) fn require_possible_election(&self, w: &World) -> Result<(), SkipReason> {
        let masters = running_nodes(w).filter(|(_, bus)| bus.me().may_vote()).count() as u32;
        if running_nodes(w).any(|(_, bus)| masters < bus.size / 2 + 1) {
            return Err(SkipReason::FewMasters);
        }
        let time_needed =
            running_nodes(w).map(|(_, bus)| election_time(bus)).max().unwrap_or_default();
        let is_too_soon =
            w.now() < self.faults.last.max(self.faults.clocks_caught_up_at) + time_needed;
        if is_too_soon && !self.has_come_to_rest {
            return Err(SkipReason::TooSoon);
        }
        Ok(())
    }

    /// Checks that a master that is down has been replaced if it has a replica with recent enough
    /// data.
    pub(super) fn check_masters_replaced(&mut self, w: &World) {
        let waits = running_nodes(w).find(|&(host, bus)| self.should_have_taken_over(w, host, bus));
        if let Some((host, bus)) = waits {
            let who = w.names.host_name(host);
            let master = w.names.nick(master_or_own_id(bus));
            let seen = violation::not_replaced(who, master);
            self.record_violation(InvariantId::ReplicaServes, w.now(), seen);
        }
    }

    fn should_have_taken_over(&self, w: &World, host: HostId, bus: &Bus) -> bool {
        let Some(master) = bus.my_master() else { return false };
        let row = bus.row(master);
        if row.numslots == 0 || w.names.owner(row.id).is_some_and(|master| is_running(w, master)) {
            return false;
        }
        let Some(server) = w.server(host) else { return false };
        let clock = w.hosts[host].clock.read(w.now()).unix();
        let age = clock.saturating_sub(server.repl.last_io_for_failover());
        // The data counts with its age when the election after the last fault should have finished.
        let overdue = w.now().since(self.faults.last) - election_time(bus);
        let age_at_election = age.saturating_sub(overdue.as_ms() / 1000);
        !bus.conf.forbids_failover(server.repl.announced_offset())
            && !is_too_old(&bus.conf, age_at_election)
    }

    pub(super) fn check_losses(&mut self, w: &World) {
        if w.plan.clients.is_empty() {
            return;
        }
        let all = ledger(w, &self.book, None);
        if let Some(n) = all.lost_by_cause.get(&Cause::Unexplained) {
            self.record_violation(InvariantId::LossesExplained, w.now(), violation::unexplained(n));
        }
        // A master that hands over pauses its writes, so its being replaced explains no loss.
        if let Some(n) = all.lost_by_cause.get(&Cause::Superseded)
            && !self.elections.winners.is_empty()
            && !self.slots.has_risky_failover
        {
            let seen = violation::lost_in_handover(n);
            self.record_violation(InvariantId::LossesExplained, w.now(), seen);
        }
    }
}

/// Returns whether a replica waits for the data of a running master that it has not had before.
fn is_changing_masters(w: &World, replica: HostId) -> bool {
    let master = w.followed_by(replica).filter(|&master| is_running(w, master));
    let (Some(replica), Some(master)) = (w.server(replica), master.and_then(|it| w.server(it)))
    else {
        return false;
    };
    let has_same_history = [master.repl.replid, master.repl.replid2].contains(&replica.repl.replid);
    master.is_master() && !replica.repl.is_connected() && !has_same_history
}

fn cluster_state(bus: &Bus) -> &'static str {
    if bus.state_ok { "ok" } else { "fail" }
}

/// Returns the time allowed for a replica to detect that its master is down, lose an election, and
/// win the next one.
fn election_time(bus: &Bus) -> Dur {
    Dur::ms(8 * bus.conf.cluster_node_timeout) + SETTLING_MARGIN
}

/// Checks that all nodes that formed the cluster are running.
pub(super) fn require_all_running(w: &World) -> Result<(), SkipReason> {
    for node in &w.plan.nodes {
        let is_founder =
            node.conf.cluster_enabled && node.sentinel.is_none() && node.start.is_by_itself();
        if is_founder && !w.host(&node.name).is_some_and(|host| is_running(w, host)) {
            return Err(SkipReason::NodeDown);
        }
    }
    Ok(())
}

fn is_running(w: &World, node: HostId) -> bool {
    w.bus(node).is_some() && !w.hosts[node].paused
}
