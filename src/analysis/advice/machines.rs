//! Finds the problems of machines and of the network, which any kind of deployment can have.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::diagnosis::{Diagnosis, ProblemKind};
use engine::base::{Dur, Id as _};
use engine::trace::HostId;
use engine::world::World;
use engine::world::host::Host;

/// Returns whether a process would reply within a second.
pub(super) fn is_responsive(w: &World, host: HostId) -> bool {
    w.hosts[host].is_running(w.now() + Dur::secs(1))
}

/// Returns whether a node has been part of the run so far.
pub(super) fn has_run(w: &World, host: HostId) -> bool {
    w.hosts[host].boots > 0
}

/// Adds the problems of machines and of the network.
pub(super) fn check_machines(w: &World, diagnosis: &mut Diagnosis) {
    let members = diagnosis.members.clone();
    let with = |test: fn(&Host) -> bool| {
        members.iter().copied().filter(move |&member| test(&w.hosts[member]))
    };
    diagnosis.add(ProblemKind::Stopped, with(|host| !host.is_up()));
    diagnosis.add(ProblemKind::Frozen, with(|host| host.paused));
    diagnosis.add(ProblemKind::CutOff, nodes_of_links(w, broken_links(w)));
    diagnosis.add(ProblemKind::DiskFull, with(|host| host.disk_full));
}

/// Returns the links that are cut, or so slow that a round trip takes half of the timeout.
pub(super) fn broken_links(w: &World) -> Vec<(HostId, HostId)> {
    let timeout = w.plan.detection_time();
    let slow = w.net.slow.iter().filter(|(_, extra)| timeout > Dur::ZERO && **extra * 4 >= timeout);
    w.net.cuts.keys().chain(slow.map(|(link, _)| link)).copied().collect()
}

/// Returns the nodes among few hosts such that every link has one of them at an end. If
/// those are only clients, it returns the nodes that they cannot reach.
pub(crate) fn nodes_of_links(w: &World, mut links: Vec<(HostId, HostId)>) -> Vec<HostId> {
    let is_node = |host: HostId| host.index() < w.plan.nodes.len();
    links.retain(|&(from, to)| is_node(from) || is_node(to));
    let ends: BTreeSet<HostId> = links.iter().flat_map(|&(from, to)| [from, to]).collect();
    // Between only two hosts, neither is more to blame.
    let mut nodes = if ends.len() > 2 { greedy_cover(links) } else { Vec::new() };
    nodes.retain(|&host| is_node(host));
    if nodes.is_empty() {
        nodes.extend(ends.into_iter().filter(|&end| is_node(end)));
    }
    nodes.sort();
    nodes
}

/// Picks the host with the most links and removes these links, until none is left.
fn greedy_cover(mut links: Vec<(HostId, HostId)>) -> Vec<HostId> {
    let mut hosts = Vec::new();
    while let Some(host) = most_frequent_end(&links) {
        links.retain(|&(from, to)| from != host && to != host);
        hosts.push(host);
    }
    hosts
}

fn most_frequent_end(links: &[(HostId, HostId)]) -> Option<HostId> {
    let mut counts: BTreeMap<HostId, usize> = BTreeMap::new();
    for end in links.iter().flat_map(|&(from, to)| [from, to]) {
        *counts.entry(end).or_default() += 1;
    }
    counts.into_iter().min_by_key(|&(_, count)| Reverse(count)).map(|(host, _)| host)
}
