//! Reads from a simulated world which masters are lost, and what decides whether they are replaced.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::copies::{self, Relation};
use super::obstacle::{Drawback, Heir, LostMaster, Obstacle, Votes};
use super::sentinel;
use engine::base::Id as _;
use engine::redis::bus::node::{Flags, Row};
use engine::redis::rules::{Cluster, majority};
use engine::redis::{Addr, bus::Bus, bus::failover::is_too_old, registry::ClaimId};
use engine::service::{Reason, Service};
use engine::trace::{HostId, NodeId};
use engine::world::World;
use slot::{SLOTS, SlotSet};
use support::Order as _;

/// Returns the masters that do not serve, and that nobody has replaced.
pub fn lost_masters(w: &World, service: &Service) -> Vec<LostMaster> {
    if service.is_up() {
        return Vec::new();
    }
    let is_unserved = |master: HostId| match service.reason_of(master) {
        None => w.is_cluster() && !service.writers.contains(&master),
        // Unless it is outnumbered, it is the clients that are cut off.
        Some(Reason::CutOff) => is_outnumbered(w, master),
        Some(_) => true,
    };
    if w.plan.has_sentinels() {
        let mut lost = sentinel::lost_masters(w);
        lost.retain(|lost| w.host(&lost.name).is_none_or(is_unserved));
        return lost;
    }
    let mut masters = BTreeMap::new();
    masters.extend(service.absent_masters().into_iter().map(|host| (host, w.node_id(host))));
    masters.extend(last_owners(w).0.into_iter().map(|(host, id)| (host, Some(id))));
    masters.retain(|&host, _| is_unserved(host));
    masters.into_iter().filter_map(|(host, id)| lost_master(w, host, id)).collect()
}

/// Returns what the nodes know about a master without sentinels. `None` if it is running and needs
/// no replacement. `node` is `None` outside a cluster.
pub fn lost_master(w: &World, host: HostId, node: Option<NodeId>) -> Option<LostMaster> {
    let connectivity = Connectivity { w };
    let mut lost = LostMaster { name: w.names.host_name(host).into(), ..LostMaster::default() };
    let view = node.and_then(|node| observer(connectivity, host, node));
    let (Some(node), Some(bus)) = (node, view) else {
        lost.impediments.push(why_unobserved(connectivity, host)?);
        return Some(lost);
    };
    let electorate = Electorate::of(connectivity, bus, host);
    let row = bus.row(bus.find(node)?);
    if w.node_id(host) != Some(node) {
        lost.impediments.push(Obstacle::Emptied);
    } else if connectivity.is_running(host) && !electorate.is_cut_off() {
        lost.impediments.push(electorate.has_moved().then_some(Obstacle::Moved)?);
        return Some(lost);
    }
    if row.is(Flags::NOADDR) && !row.failed() && !electorate.rules.noaddr_is_fail {
        lost.impediments.push(Obstacle::NoAddress);
    }
    for holder in copies::cluster_holders(w, host, node, Some(bus)) {
        if holder.relation == Relation::Replica {
            let name = w.names.host_name(holder.host).into();
            lost.replicas.push(Heir { name, drawback: electorate.drawback(holder.host, node) });
        }
    }
    let all = electorate.size;
    lost.votes =
        Some(Votes { able: electorate.votes, needed: majority(all), all, is_second_hand: false });
    lost.knows_all_replicas = true;
    Some(lost)
}

/// Returns the drawback of a replica whose process is not active.
pub(super) fn absence(w: &World, replica: &str) -> Drawback {
    let is_frozen = w.host(replica).is_some_and(|host| w.hosts[host].is_up());
    if is_frozen { Drawback::Silent } else { Drawback::Down }
}

/// Returns why no running node has a master in its table. `None` if it is running.
fn why_unobserved(connectivity: Connectivity<'_>, master: HostId) -> Option<Obstacle> {
    let w = connectivity.w;
    if connectivity.is_running(master) {
        None
    } else if !w.is_cluster() {
        Some(Obstacle::Unwatched)
    } else if w.node_hosts().any(|other| connectivity.is_running(other)) {
        Some(Obstacle::Forgotten)
    } else {
        Some(Obstacle::Alone)
    }
}

/// The masters that may vote on the successor of one of them, as one node knows them.
struct Electorate<'a> {
    connectivity: Connectivity<'a>,
    master: HostId,
    rules: &'a Cluster,
    size: usize,
    /// Those that still have their node id.
    hosts: Vec<HostId>,
    /// Those of `hosts` that run, except for `master`.
    others: Vec<HostId>,
    /// The most of `others` that any node reaches.
    votes: usize,
}

impl<'a> Electorate<'a> {
    fn of(connectivity: Connectivity<'a>, bus: &Bus, master: HostId) -> Electorate<'a> {
        let voters: Vec<&Row> = bus.in_order().filter(|row| row.may_vote()).collect();
        let hosts = Vec::from_iter(voters.iter().filter_map(|row| connectivity.host(row)));
        let mut others = hosts.clone();
        others.retain(|&host| host != master && connectivity.is_running(host));
        let rules = &connectivity.w.plan.nodes[master.index()].rules.cluster;
        let size = voters.len();
        let mut electorate =
            Electorate { connectivity, master, rules, size, hosts, others, votes: 0 };
        for node in connectivity.w.node_hosts().filter(|&node| connectivity.is_running(node)) {
            if electorate.votes < electorate.others.len() {
                electorate.votes = electorate.votes.max(electorate.reached_by(node).count());
            }
        }
        electorate
    }

    fn is_majority(&self, votes: usize) -> bool {
        votes >= majority(self.size)
    }

    fn reached_by(&self, host: HostId) -> impl Iterator<Item = HostId> {
        self.others.iter().copied().filter(move |&voter| self.connectivity.can_talk(host, voter))
    }

    fn is_cut_from(&self, other: HostId) -> bool {
        other != self.master && self.connectivity.w.is_cut_between(other, self.master)
    }

    /// Returns whether cuts keep the master from a majority.
    fn is_cut_off(&self) -> bool {
        let cut = self.hosts.iter().filter(|&&voter| self.is_cut_from(voter)).count();
        !self.is_majority(self.size - cut)
    }

    /// Returns whether the master reaches no majority, and changed addresses are a reason.
    fn has_moved(&self) -> bool {
        let Electorate { connectivity, master, .. } = *self;
        let w = connectivity.w;
        let mut nodes = w.node_hosts().filter(|&it| w.bus(it).is_some() && w.hosts[it].is_active());
        !self.is_majority(1 + self.reached_by(master).count())
            && nodes.any(|other| !self.is_cut_from(other) && !connectivity.can_talk(other, master))
    }

    /// Returns what keeps a replica from replacing the master, whose id is `master`.
    fn drawback(&self, replica: HostId, master: NodeId) -> Option<Drawback> {
        let w = self.connectivity.w;
        let Some(server) = w.server(replica).filter(|_| w.hosts[replica].is_active()) else {
            return Some(absence(w, w.names.host_name(replica)));
        };
        let last_io = server.repl.last_io_for_failover();
        let age = w.hosts[replica].clock.read(w.now()).unix().saturating_sub(last_io);
        let costs_majority = |votes: &dyn Fn(HostId) -> bool| {
            self.is_majority(self.votes)
                && !self.is_majority(self.reached_by(replica).filter(|&it| votes(it)).count())
        };
        let own_id = w.node_id(replica)?;
        let epoch = known_epoch(w, replica, master);
        if server.conf.cluster_replica_no_failover {
            Some(Drawback::Declining)
        } else if server.conf.forbids_failover(server.repl.announced_offset()) {
            Some(Drawback::NeverSynced)
        } else if costs_majority(&|_| true) {
            Some(Drawback::CutOff)
        } else if server.cluster_enabled && is_too_old(&server.conf, age) {
            Some(if last_io == 0 { Drawback::NeverSynced } else { Drawback::TooOld })
        } else if costs_majority(&|voter| known_epoch(w, voter, own_id).is_some()) {
            Some(Drawback::Unknown)
        } else {
            // Since Valkey 8.0.5 and 8.1.2, a master that denies a vote also sends the newer epoch,
            // so a retry can succeed.
            let is_denied = costs_majority(&|voter| known_epoch(w, voter, master) <= epoch);
            (is_denied && !self.rules.denied_vote_sends_update).then_some(Drawback::OldEpoch)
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
pub fn is_outnumbered(w: &World, node: HostId) -> bool {
    !w.net.cuts.is_empty() && !w.isolating_faults(node, w.now()).is_empty()
}

/// Returns the masters that own slots when the run ends, and the slots without an owner. If several
/// masters claim a slot, the one with the highest configEpoch owns it.
pub fn last_owners(w: &World) -> (Vec<(HostId, NodeId)>, SlotSet) {
    let mut claims = Vec::from_iter(newest_claims(w));
    claims.order_by_key(|(_, claim)| Reverse(claim.epoch));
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
