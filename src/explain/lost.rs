//! Finds out why no replica has replaced a lost master in a simulated world.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::copies::{self, Relation};
use super::obstacle::{CandidateReplica, LostMaster, MasterState};
use crate::base::Id as _;
use crate::redis::bus::node::{Flags, Row};
use crate::redis::{Addr, bus::Bus, bus::failover::is_too_old, registry::ClaimId};
use crate::slot::{SLOTS, SlotSet};
use crate::trace::{HostId, NodeId};
use crate::world::World;

/// Returns what the nodes know about a master when the run ends. `None` if the master is running
/// and needs no replacement. `node` is `None` for a master outside a cluster.
pub(crate) fn lost_master(w: &World, host: HostId, node: Option<NodeId>) -> Option<LostMaster<'_>> {
    let connectivity = Connectivity { w };
    let name = w.names.host_name(host).into();
    let rules = &w.plan.nodes[host.index()].rules.cluster;
    let view = node.and_then(|node| observer(connectivity, host, node));
    let (Some(node), Some(bus)) = (node, view) else {
        let state = unobserved_state(connectivity, host)?;
        return Some(LostMaster { name, state, voters: 0, votes: 0, replicas: Vec::new(), rules });
    };
    let electorate = Electorate::of(connectivity, bus);
    let state = electorate.state_of(host, bus.row(bus.find(node)?))?;
    let replicas = copies::cluster_holders(w, host, node, Some(bus))
        .into_iter()
        .filter(|holder| holder.relation == Relation::Replica)
        .map(|holder| electorate.candidate(holder.host, host, node))
        .collect();
    let votes = electorate.running.len();
    let mut lost = LostMaster { name, state, voters: electorate.size, votes, replicas, rules };
    // If a replica can stand for election, only the voters that it reaches count.
    if let Some(candidate) = lost.candidate().and_then(|replica| w.host(&replica.name)) {
        lost.votes = electorate.reached_by(candidate).count();
    }
    Some(lost)
}

/// Returns the state of a master that no running node has in its table. `None` if it is running.
fn unobserved_state(connectivity: Connectivity<'_>, master: HostId) -> Option<MasterState> {
    let w = connectivity.w;
    if connectivity.is_running(master) {
        None
    } else if !w.is_cluster() {
        Some(MasterState::Unwatched)
    } else if w.node_hosts().any(|other| connectivity.is_running(other)) {
        Some(MasterState::Forgotten)
    } else {
        Some(MasterState::Alone)
    }
}

/// The masters that may vote, as one node knows them.
struct Electorate<'a> {
    connectivity: Connectivity<'a>,
    size: usize,
    /// Those that still have their node id.
    hosts: Vec<HostId>,
    running: Vec<HostId>,
}

impl<'a> Electorate<'a> {
    fn of(connectivity: Connectivity<'a>, bus: &Bus) -> Electorate<'a> {
        let voters: Vec<&Row> = bus.in_order().filter(|row| row.may_vote()).collect();
        let hosts = Vec::from_iter(voters.iter().filter_map(|row| connectivity.host(row)));
        let running = hosts.iter().copied().filter(|&host| connectivity.is_running(host)).collect();
        Electorate { connectivity, size: voters.len(), hosts, running }
    }

    fn is_majority(&self, votes: usize) -> bool {
        votes > self.size / 2
    }

    fn reached_by(&self, host: HostId) -> impl Iterator<Item = HostId> {
        self.running.iter().copied().filter(move |&voter| self.connectivity.can_talk(host, voter))
    }

    /// Returns the state of the master that `row` describes. `None` if it needs no replacement.
    fn state_of(&self, master: HostId, row: &Row) -> Option<MasterState> {
        let unmarked = row.is(Flags::NOADDR) && !row.failed();
        if self.connectivity.w.node_id(master) != Some(row.id) {
            Some(MasterState::Emptied { unmarked })
        } else if self.connectivity.is_running(master) {
            self.isolation_of(master)
        } else if unmarked {
            Some(MasterState::NoAddress)
        } else {
            Some(MasterState::Down)
        }
    }

    /// Returns why a running master reaches no majority. `None` if it needs no replacement, because
    /// it does reach one or the other masters are down.
    fn isolation_of(&self, master: HostId) -> Option<MasterState> {
        if self.is_majority(self.reached_by(master).count()) {
            return None;
        }
        let connectivity = self.connectivity;
        let is_cut =
            |other: HostId| other != master && connectivity.w.is_cut_between(other, master);
        let cut = self.hosts.iter().filter(|&&voter| is_cut(voter)).count();
        if !self.is_majority(self.size - cut) {
            return Some(MasterState::CutOff);
        }
        let w = connectivity.w;
        let mut others =
            w.node_hosts().filter(|&h| connectivity.is_running(h) && w.bus(h).is_some());
        let has_moved = others.any(|other| !is_cut(other) && !connectivity.can_talk(other, master));
        has_moved.then_some(MasterState::Moved)
    }

    /// Names the voters that do not know a replica, if that alone costs it the majority.
    fn decisive_strangers(&self, replica: HostId) -> Vec<String> {
        let w = self.connectivity.w;
        let Some(id) = w.node_id(replica) else { return Vec::new() };
        let reached = self.reached_by(replica).count();
        let strangers = Vec::from_iter(
            self.reached_by(replica).filter(|&voter| known_epoch(w, voter, id).is_none()),
        );
        if !self.is_majority(reached) || self.is_majority(reached - strangers.len()) {
            return Vec::new();
        }
        strangers.into_iter().map(|voter| w.names.host_name(voter).into()).collect()
    }

    /// Returns what keeps a replica from replacing `master`.
    fn candidate(&self, replica: HostId, host: HostId, master: NodeId) -> CandidateReplica {
        let w = self.connectivity.w;
        let server = w.server(replica);
        let epoch = known_epoch(w, replica, master);
        let others = self.running.iter().filter(|&&voter| voter != host).count();
        let reached = self.reached_by(replica).count();
        let votes = self
            .reached_by(replica)
            .filter(|&voter| known_epoch(w, voter, master) <= epoch)
            .count();
        CandidateReplica {
            unknown_to: self.decisive_strangers(replica),
            name: w.names.host_name(replica).into(),
            is_down: !self.connectivity.is_running(replica),
            is_cut_off: self.is_majority(others) && !self.is_majority(reached),
            no_failover: server.is_some_and(|s| s.conf.cluster_replica_no_failover),
            never_synced: server.is_some_and(|s| s.repl.last_io_for_failover() == 0),
            data_too_old: server.is_some_and(|s| {
                let time = w.hosts[replica].clock.read(w.now()).unix();
                let age = time.saturating_sub(s.repl.last_io_for_failover());
                s.cluster_enabled && is_too_old(&s.conf, age)
            }),
            epoch_too_old: self.is_majority(reached) && !self.is_majority(votes),
        }
    }
}

/// Returns the configEpoch of `node` in the node table of `host`.
fn known_epoch(w: &World, host: HostId, node: NodeId) -> Option<u64> {
    let bus = w.bus(host)?;
    Some(bus.row(bus.find(node)?).config_epoch)
}

/// Returns the cluster as seen by another running node that knows the master. Prefers a node that
/// knows it as a master with slots, which a node that missed its promotion does not.
fn observer(connectivity: Connectivity<'_>, host: HostId, node: NodeId) -> Option<&Bus> {
    let w = connectivity.w;
    let mut with_slots = None;
    let mut without_slots = None;
    for other in w.node_hosts().filter(|&other| other != host && connectivity.is_running(other)) {
        let Some(bus) = w.bus(other) else { continue };
        let Some(row) = bus.find(node) else { continue };
        if !bus.row(row).may_vote() {
            without_slots.get_or_insert(bus);
        } else if is_outnumbered(w, other) {
            with_slots.get_or_insert(bus);
        } else {
            return Some(bus);
        }
    }
    with_slots.or(without_slots)
}

/// Returns whether a node is cut off from most voters, so that its view may be outdated.
pub(crate) fn is_outnumbered(w: &World, node: HostId) -> bool {
    !w.net.cuts.is_empty() && !w.isolating_faults(node, w.now()).is_empty()
}

/// Returns the masters that own slots when the run ends, and the slots without an owner. If several
/// masters claim a slot, the one with the highest configEpoch owns it.
pub(crate) fn last_owners(w: &World) -> (Vec<(HostId, NodeId)>, SlotSet) {
    let mut claims = Vec::from_iter(newest_claims(w));
    claims.sort_by_key(|(_, claim)| Reverse(claim.epoch));
    let mut free = SlotSet::from_range(0..=SLOTS - 1);
    let mut owners = Vec::new();
    for (node, claim) in claims {
        let mut won = free.clone();
        won.keep_all(w.names.slots(claim.slots));
        free.remove_all(&won);
        if !won.is_empty()
            && let Some(host) = w.names.owner(node)
        {
            owners.push((host, node));
        }
    }
    owners.sort_unstable();
    (owners, free)
}

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct EpochClaim {
    epoch: u64,
    slots: ClaimId,
}

/// Returns the newest claim of each master that any running node knows.
fn newest_claims(w: &World) -> BTreeMap<NodeId, EpochClaim> {
    let connectivity = Connectivity { w };
    let mut newest: BTreeMap<NodeId, EpochClaim> = BTreeMap::new();
    for bus in w.node_hosts().filter_map(|h| w.bus(h)) {
        // A running node is the authority on its own slots, so ignore what other nodes believe
        // about it.
        let is_credible = |row: &Row| {
            row.id == bus.me().id || connectivity.host(row).is_none_or(|h| w.bus(h).is_none())
        };
        for row in bus.in_order().filter(|row| row.may_vote() && is_credible(row)) {
            let known = newest.entry(row.id).or_default();
            *known = (*known).max(EpochClaim { epoch: row.config_epoch, slots: row.slots });
        }
    }
    newest
}

/// A view of the world's current state, for querying which nodes are running and which can reach
/// each other.
#[derive(Clone, Copy)]
struct Connectivity<'a> {
    w: &'a World,
}

impl Connectivity<'_> {
    fn is_running(self, h: HostId) -> bool {
        self.w.hosts[h].is_active()
    }

    /// Returns the host for a node table entry. `None` if that host has since changed its node id.
    fn host(self, row: &Row) -> Option<HostId> {
        self.w.names.owner(row.id).filter(|&h| self.w.node_id(h) == Some(row.id))
    }

    /// Returns whether `from` knows the current address of `to`.
    fn can_find(self, from: HostId, to: HostId) -> bool {
        let endpoint = |bus: &Bus| Some(bus.row(bus.find(self.w.node_id(to)?)?).endpoint);
        let at = self.w.bus(from).and_then(endpoint).map(|at| self.w.names.endpoint_of(at));
        at.and_then(|at| self.w.host_at(Addr { ip: at.ip?, port: at.port })) == Some(to)
    }

    /// Returns whether two nodes can connect. Only one of them needs to know the other's address.
    fn can_talk(self, a: HostId, b: HostId) -> bool {
        a == b || !self.w.is_cut_between(a, b) && (self.can_find(a, b) || self.can_find(b, a))
    }
}
