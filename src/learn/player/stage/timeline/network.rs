//! The broken and slow links over time, as faults of hosts.
//!
//! A link has two ends. If one of them has lost more than the other, the fault is that host's
//! alone: when n1 is cut off from all, the others only wait for it.

use std::collections::{BTreeMap, BTreeSet};

use super::state::{Fault, Peers};
use crate::player::stage::Scene;
use engine::base::{Id, SimTime};
use engine::trace::HostId;
use engine::world::journal::Delays;
use engine::world::probe::stances::Change;

/// More peers are not named.
const MAX_NAMED_PEERS: usize = 2;

type Cuts = BTreeSet<(HostId, HostId)>;

/// The network from one change to the next.
pub(super) struct Network<'a> {
    pub from: SimTime,
    cuts: &'a Cuts,
    delays: &'a Delays,
    faults: BTreeMap<usize, Vec<Fault>>,
}

impl Network<'_> {
    pub fn faults_of(&self, host: usize) -> &[Fault] {
        self.faults.get(&host).map_or(&[], Vec::as_slice)
    }

    /// Whether the link between two hosts is broken or slow, in either direction.
    pub fn hinders(&self, a: usize, b: usize) -> bool {
        let is_bad = |link| self.cuts.contains(&link) || self.delays.contains_key(&link);
        is_bad(link(a, b)) || is_bad(link(b, a))
    }
}

impl<'a> Scene<'a> {
    /// Returns the network at a time, and after each change since.
    pub(super) fn networks(&self, from: SimTime) -> Vec<Network<'a>> {
        static NO_CUTS: Cuts = Cuts::new();
        static NO_DELAYS: Delays = Delays::new();
        let mut cuts = Vec::new();
        for (at, change) in &self.world.stances.changes {
            if let Change::Cuts(links) = change {
                cuts.push((*at, &**links));
            }
        }
        let delays = Vec::from_iter(self.world.journal.delays.iter().map(|(at, it)| (*at, &**it)));
        let mut times = BTreeSet::from_iter(cuts.iter().map(|(at, _)| *at));
        times.extend(delays.iter().map(|(at, _)| *at));
        let first = times.range(..=from).next_back().copied().unwrap_or(from);
        let network = |&at: &SimTime| {
            let cuts = latest(&cuts, at).unwrap_or(&NO_CUTS);
            let delays = latest(&delays, at).unwrap_or(&NO_DELAYS);
            Network { from: at, cuts, delays, faults: self.link_faults(cuts, delays, at) }
        };
        times.range(first..).map(network).collect()
    }

    fn link_faults(
        &self,
        cuts: &Cuts,
        delays: &Delays,
        at: SimTime,
    ) -> BTreeMap<usize, Vec<Fault>> {
        let mut faults: BTreeMap<usize, Vec<Fault>> = BTreeMap::new();
        for (host, others, peers) in self.blamed_hosts(cuts.iter(), at) {
            let is_both_ways = |&other: &usize| {
                cuts.contains(&link(host, other)) && cuts.contains(&link(other, host))
            };
            let is_one_way = !others.iter().any(is_both_ways);
            faults.entry(host).or_default().push(Fault::Cut { peers, is_one_way });
        }
        for (host, others, peers) in self.blamed_hosts(delays.keys(), at) {
            let extras = others.iter().filter_map(|&other| delays.get(&link(host, other)));
            let extra = extras.max().copied().unwrap_or_default();
            faults.entry(host).or_default().push(Fault::Slow { peers, extra });
        }
        faults
    }

    /// Returns each host in whose lane some of these links show, with their other ends.
    fn blamed_hosts<'l>(
        &self,
        links: impl Iterator<Item = &'l (HostId, HostId)>,
        at: SimTime,
    ) -> Vec<(usize, Vec<usize>, Peers)> {
        let mut lost: BTreeMap<usize, BTreeSet<usize>> = BTreeMap::new();
        for (a, b) in links.map(|(a, b)| (a.index(), b.index())) {
            if a.max(b) < self.operator() {
                lost.entry(a).or_default().insert(b);
                lost.entry(b).or_default().insert(a);
            }
        }
        if lost.is_empty() {
            return Vec::new();
        }
        let voters = self.world.voters_at(at);
        let mut losses = BTreeMap::new();
        for (&host, others) in &lost {
            let lost_voters =
                others.iter().filter(|&&it| voters.contains(&HostId::new(it))).count();
            losses
                .insert(host, (lost_voters, others.iter().filter(|&&it| self.is_node(it)).count()));
        }
        let mut blamed = Vec::new();
        for (host, others) in lost {
            let (lost_voters, lost_nodes) = losses[&host];
            let is_to_blame = |other: &usize| {
                let (_, nodes_lost_by_other) = losses[other];
                nodes_lost_by_other <= 1 || losses[other] <= losses[&host]
            };
            let others = Vec::from_iter(others.into_iter().filter(is_to_blame));
            let are_most = lost_voters * 2 > voters.len() || lost_nodes * 2 > self.node_count();
            let named = if others.len() <= MAX_NAMED_PEERS { others.clone() } else { Vec::new() };
            if !others.is_empty() {
                blamed.push((host, others, Peers { named, are_most }));
            }
        }
        blamed
    }
}

fn link(from: usize, to: usize) -> (HostId, HostId) {
    (HostId::new(from), HostId::new(to))
}

fn latest<T: Copy>(changes: &[(SimTime, T)], time: SimTime) -> Option<T> {
    let past = &changes[..changes.partition_point(|(at, _)| *at <= time)];
    past.last().map(|(_, value)| *value)
}
