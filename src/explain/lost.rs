//! Finds out why no replica has replaced a lost master in a simulated world.

use std::collections::BTreeMap;

use super::copies::{self, Relation};
use super::obstacle::{CandidateReplica, LostMaster, MasterState};
use crate::base::Id as _;
use crate::redis::bus::node::{Flags, Row};
use crate::redis::{Addr, bus::Bus, bus::failover::is_too_old, registry::ClaimId};
use crate::slot::{SLOTS, SlotSet};
use crate::trace::{HostId, NodeId};
use crate::world::World;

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

    fn is_cut(self, a: HostId, b: HostId) -> bool {
        self.w.net.is_cut(a, b) || self.w.net.is_cut(b, a)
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
        a == b || !self.is_cut(a, b) && (self.can_find(a, b) || self.can_find(b, a))
    }
}

/// Returns what the nodes know about a master when the run ends. `None` if the master is running
/// and needs no replacement. `node` is `None` for a master outside a cluster.
pub(crate) fn lost_master(w: &World, host: HostId, node: Option<NodeId>) -> Option<LostMaster<'_>> {
    let connectivity = Connectivity { w };
    let rules = &w.plan.nodes[host.index()].rules.cluster;
    let mut lost = LostMaster {
        name: w.names.host_name(host).into(),
        state: MasterState::Down,
        voters: 0,
        votes: 0,
        replicas: Vec::new(),
        rules,
    };
    let Some((bus, node)) = node.and_then(|node| Some((observer(connectivity, host, node)?, node)))
    else {
        if w.is_cluster() {
            let is_alone =
                w.node_hosts().all(|other| other == host || !connectivity.is_running(other));
            lost.state = if is_alone { MasterState::Alone } else { MasterState::Forgotten };
        } else {
            lost.state = MasterState::Unwatched;
        }
        return (!connectivity.is_running(host)).then_some(lost);
    };
    let electorate = Electorate::of(connectivity, bus);
    lost.voters = electorate.size;
    let row = bus.row(bus.find(node)?);
    let unmarked = row.is(Flags::NOADDR) && !row.failed();
    if w.node_id(host) != Some(node) {
        lost.state = MasterState::Emptied { unmarked };
    } else if connectivity.is_running(host) {
        lost.state = electorate.isolation_of(host)?;
    } else if unmarked {
        lost.state = MasterState::NoAddress;
    }
    for holder in copies::cluster_holders(w, host, node, Some(bus)) {
        if holder.relation == Relation::Replica {
            lost.replicas.push(electorate.candidate(holder.host, host, node));
        }
    }
    lost.votes = match lost.candidate().and_then(|replica| w.host(&replica.name)) {
        Some(candidate) => electorate.reached_by(candidate).count(),
        None => electorate.running.len(),
    };
    Some(lost)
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

    /// Returns why a running master reaches no majority. `None` if it needs no replacement, because
    /// it does reach one or the other masters are down.
    fn isolation_of(&self, master: HostId) -> Option<MasterState> {
        if self.is_majority(self.reached_by(master).count()) {
            return None;
        }
        let connectivity = self.connectivity;
        let is_cut = |other: HostId| other != master && connectivity.is_cut(other, master);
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
        let knows_it = |voter: &HostId| {
            w.node_id(replica).is_none_or(|id| known_epoch(w, *voter, id).is_some())
        };
        let mut strangers = Vec::from_iter(self.reached_by(replica).filter(|it| !knows_it(it)));
        if !self.is_majority(reached) || self.is_majority(reached - strangers.len()) {
            strangers.clear();
        }
        CandidateReplica {
            unknown_to: strangers.into_iter().map(|it| w.names.host_name(it).into()).collect(),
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
    let connectivity = Connectivity { w };
    let mut newest: BTreeMap<NodeId, (u64, ClaimId)> = BTreeMap::new();
    for bus in w.node_hosts().filter_map(|h| w.bus(h)) {
        // A running node is the authority on its own slots, so ignore what other nodes believe
        // about it.
        let is_told = |row: &Row| {
            row.id == bus.me().id || connectivity.host(row).is_none_or(|h| w.bus(h).is_none())
        };
        for row in bus.in_order().filter(|row| row.may_vote() && is_told(row)) {
            let known = newest.entry(row.id).or_default();
            *known = (*known).max((row.config_epoch, row.slots));
        }
    }
    let mut claims: Vec<(NodeId, (u64, ClaimId))> = newest.into_iter().collect();
    claims.sort_by_key(|(_, (epoch, _))| std::cmp::Reverse(*epoch));
    let mut free = SlotSet::from_range(0..=SLOTS - 1);
    let mut owners = Vec::new();
    for (node, (_, claim)) in claims {
        let mut won = free.clone();
        won.keep_all(w.names.slots(claim));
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
