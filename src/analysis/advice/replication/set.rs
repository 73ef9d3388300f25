//! Finds the servers that share their data, and the sentinels that monitor them.

use std::collections::{BTreeMap, BTreeSet};

use crate::advice::machines::has_run;
use engine::base::{Address, Id as _};
use engine::params::{Config, MonitorConf};
use engine::redis::Addr;
use engine::redis::sentinel::Sentinel;
use engine::redis::sentinel::state::GroupId;
use engine::trace::HostId;
use engine::world::World;
use support::Order as _;

/// Servers that are or were linked by replication. They should have exactly one master.
pub(super) struct ReplicationSet {
    pub servers: Vec<HostId>,
    /// The sentinels' name for the master. Empty if no sentinel monitors it.
    pub group: String,
    pub sentinels: Vec<HostId>,
}

/// The sentinels that monitor one name, and the masters that they have known by it.
#[derive(Default)]
struct MonitoredGroup {
    masters: BTreeSet<HostId>,
    sentinels: BTreeSet<HostId>,
}

/// A running sentinel, and its record of a set's master.
pub(super) struct Monitor<'a> {
    pub host: HostId,
    pub sentinel: &'a Sentinel,
    pub group: GroupId,
}

impl ReplicationSet {
    pub fn all(w: &World) -> Vec<ReplicationSet> {
        let is_sentinel = |node: &HostId| w.plan.nodes[node.index()].sentinel.is_some();
        let (sentinels, servers): (Vec<HostId>, Vec<HostId>) =
            w.node_hosts().filter(|&node| has_run(w, node)).partition(is_sentinel);
        let mut links: Vec<BTreeSet<HostId>> = Vec::new();
        for &server in &servers {
            links.push(upstreams(w, server).chain([server]).collect());
        }
        let groups = monitored_groups(w, &sentinels);
        links.extend(groups.values().map(|group| group.masters.clone()));
        let mut sets = Vec::new();
        for mut members in merge_overlapping(links) {
            members.retain(|member| servers.contains(member));
            let monitored = groups.iter().find(|(_, group)| !group.masters.is_disjoint(&members));
            let (group, sentinels) = match monitored {
                Some((name, group)) => (name.clone(), group.sentinels.iter().copied().collect()),
                None => (String::new(), Vec::new()),
            };
            sets.push(ReplicationSet { servers: Vec::from_iter(members), group, sentinels });
        }
        sets.retain(|set| !set.servers.is_empty());
        sets.order_by_key(|set| set.servers[0]);
        sets
    }

    /// Returns the running sentinels that monitor the master, each with its record of it.
    pub fn monitoring_sentinels<'a>(&'a self, w: &'a World) -> impl Iterator<Item = Monitor<'a>> {
        active_nodes(w, &self.sentinels).filter_map(move |host| {
            let sentinel = w.sentinel(host)?;
            Some(Monitor { host, sentinel, group: sentinel.group(&self.group)? })
        })
    }

    /// Like [`ReplicationSet::monitoring_sentinels`], without the records.
    pub fn watchers(&self, w: &World) -> Vec<HostId> {
        self.monitoring_sentinels(w).map(|monitor| monitor.host).collect()
    }

    /// Returns the running servers that are not replicas.
    pub fn masters<'a>(&'a self, w: &'a World) -> impl Iterator<Item = HostId> {
        active_nodes(w, &self.servers)
            .filter(|&host| w.server(host).is_some_and(|server| !server.repl.is_replica()))
    }

    pub fn replicas(&self, w: &World) -> Vec<HostId> {
        active_nodes(w, &self.servers).filter(|&server| master_of(w, server).is_some()).collect()
    }

    /// Returns the server that ought to be the master: the one that the best-informed sentinel
    /// names, or else the one that most others follow.
    pub fn expected_master(&self, w: &World) -> HostId {
        let newest =
            self.monitoring_sentinels(w).max_by_key(|it| it.sentinel.groups[it.group].config_epoch);
        let named = newest.and_then(|it| node_at(w, it.sentinel.current_address(it.group)));
        named.or_else(|| self.most_followed(w)).unwrap_or(self.servers[0])
    }

    fn most_followed(&self, w: &World) -> Option<HostId> {
        let weight = |&server: &HostId| {
            let is_master = upstream(w, server).is_none();
            let followers =
                self.servers.iter().filter(|&&other| upstream(w, other) == Some(server));
            (is_master, w.hosts[server].is_active(), followers.count())
        };
        // Of equal servers, the first one wins.
        self.servers.iter().copied().rev().max_by_key(weight)
    }

    /// Returns the settings with which a running sentinel monitors the master.
    pub fn settings(&self, w: &World, sentinel: HostId) -> Option<MonitorConf> {
        let monitors = w.sentinel(sentinel)?.current_config().masters;
        monitors.into_iter().find(|monitor| monitor.name == self.group)
    }
}

pub(super) fn active_nodes<'a>(w: &'a World, nodes: &'a [HostId]) -> impl Iterator<Item = HostId> {
    nodes.iter().copied().filter(|&node| w.hosts[node].is_active())
}

/// Returns the node that is at an address, or that has moved away from it.
pub(super) fn node_at(w: &World, at: Addr) -> Option<HostId> {
    w.host_at(at).or_else(|| w.last_host_at(at))
}

/// Returns the address that a running replica follows.
pub(super) fn master_of(w: &World, replica: HostId) -> Option<Addr> {
    w.server(replica)?.repl.masterhost
}

fn configured_master(conf: &Config) -> Option<Addr> {
    conf.replicaof.as_ref().map(|of| Addr { ip: Address::parse(&of.host), port: of.port })
}

/// Returns the node that a server follows, or would follow if it started.
fn upstream(w: &World, server: HostId) -> Option<HostId> {
    let at = match w.server(server) {
        Some(running) => running.repl.masterhost,
        None => configured_master(w.saved_config(server)),
    };
    node_at(w, at?)
}

/// Returns the nodes that a server follows now, after a restart, and at first.
fn upstreams(w: &World, server: HostId) -> impl Iterator<Item = HostId> {
    let first = configured_master(&w.plan.nodes[server.index()].conf);
    let all = [master_of(w, server), configured_master(w.saved_config(server)), first];
    all.into_iter().flatten().filter_map(|at| node_at(w, at))
}

fn monitored_groups(w: &World, sentinels: &[HostId]) -> BTreeMap<String, MonitoredGroup> {
    let mut groups: BTreeMap<String, MonitoredGroup> = BTreeMap::new();
    for &sentinel in sentinels {
        for (name, master) in monitored(w, sentinel) {
            let group = groups.entry(name).or_default();
            group.masters.extend(node_at(w, master));
            group.sentinels.insert(sentinel);
        }
    }
    groups
}

/// Returns the names and addresses of the masters that a sentinel monitors, or did so at first.
fn monitored(w: &World, sentinel: HostId) -> Vec<(String, Addr)> {
    let mut masters = Vec::new();
    for monitor in w.plan.nodes[sentinel.index()].sentinel.iter().flat_map(|conf| &conf.masters) {
        let at = Addr { ip: Address::parse(&monitor.host), port: monitor.port };
        masters.push((monitor.name.clone(), at));
    }
    if let Some(running) = w.sentinel(sentinel) {
        for &group in &running.group_order {
            masters.push((running.groups[group].name.to_string(), running.master(group).addr));
        }
    }
    masters
}

/// Merges the sets that overlap.
fn merge_overlapping(sets: Vec<BTreeSet<HostId>>) -> Vec<BTreeSet<HostId>> {
    let mut disjoint: Vec<BTreeSet<HostId>> = Vec::new();
    for mut set in sets {
        let (apart, touching): (Vec<_>, Vec<_>) =
            disjoint.into_iter().partition(|other| other.is_disjoint(&set));
        set.extend(touching.into_iter().flatten());
        disjoint = apart;
        disjoint.push(set);
    }
    disjoint
}
