//! The differences between two worlds of one run in roles, slots, members and settings.

use std::collections::{BTreeMap, BTreeSet};

use engine::base::Id as _;
use engine::params::DIRECTIVES;
use engine::trace::{HostId, NodeId};
use engine::world::World;
use engine::world::probe::view::Observer;

type Hosts = BTreeSet<HostId>;

const SENTINEL_OPTIONS: [&str; 4] =
    ["quorum", "down-after-milliseconds", "failover-timeout", "parallel-syncs"];

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::player) enum Change {
    /// The node was frozen, and has kept its role.
    Resumed {
        node: HostId,
    },
    /// The node runs for the first time.
    Started {
        node: HostId,
    },
    /// The node runs, and was down or frozen in between.
    Back {
        node: HostId,
    },
    /// The node has become a master, or follows another one.
    Role {
        node: HostId,
    },
    /// An empty set means that the slots had, or have, no owner.
    Slots {
        count: usize,
        from: Hosts,
        to: Hosts,
    },
    Migrating {
        node: HostId,
        slot: u16,
        peer: HostId,
    },
    Importing {
        node: HostId,
        slot: u16,
        peer: HostId,
    },
    ClosedSlot {
        node: HostId,
        slot: u16,
    },
    Known {
        nodes: Hosts,
        by: Hosts,
    },
    Forgotten {
        nodes: Hosts,
        by: Hosts,
    },
    Monitored {
        group: String,
        by: HostId,
    },
    Unmonitored {
        group: String,
        by: HostId,
    },
    /// The setting has changed on `nodes`, and `differing` have yet another value or the old one.
    Setting {
        nodes: Hosts,
        setting: Setting,
        differing: Hosts,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::player) struct Setting {
    pub name: &'static str,
    pub old: String,
    pub new: String,
}

/// Returns the changes, the most important first.
pub(in crate::player) fn between(before: &World, after: &World) -> Vec<Change> {
    let runs_in_both = |node: &HostId| before.hosts[*node].is_up() && after.hosts[*node].is_up();
    let lasting = Vec::from_iter(after.node_hosts().filter(runs_in_both));
    // While no node runs, nobody knows the owners.
    let mut changes = if lasting.is_empty() { Vec::new() } else { slots(before, after) };
    changes.extend(after.node_hosts().filter_map(|node| process_or_role(before, after, node)));
    changes.extend(settings(before, after, &lasting));
    changes.extend(monitors(before, after, &lasting));
    changes.extend(members(before, after, &lasting));
    for &node in &lasting {
        changes.extend(open_slots(before, after, node));
    }
    changes
}

fn process_or_role(before: &World, after: &World, node: HostId) -> Option<Change> {
    let old = &before.hosts[node];
    let new = &after.hosts[node];
    if !new.is_active() {
        return None;
    }
    let role = |w: &World| (w.view_role(node), w.followed_by(node));
    let has_same_role = role(before) == role(after);
    if old.is_active() && old.boots == new.boots {
        (!has_same_role).then_some(Change::Role { node })
    } else if has_same_role && old.paused && old.boots == new.boots {
        Some(Change::Resumed { node })
    } else if old.boots == 0 {
        Some(Change::Started { node })
    } else {
        Some(Change::Back { node })
    }
}

fn slots(before: &World, after: &World) -> Vec<Change> {
    let old = before.view(Observer::Truth).slots;
    let new = after.view(Observer::Truth).slots;
    let host =
        |owner: Option<usize>| owner.filter(|&it| it < after.plan.nodes.len()).map(HostId::new);
    // Slots that were claimed, given up or handed over make one change each.
    let mut moved: BTreeMap<_, (usize, Hosts, Hosts)> = BTreeMap::new();
    for was in &old {
        let later = &new[new.partition_point(|run| run.last < was.first)..];
        for is in later.iter().take_while(|run| run.first <= was.last) {
            let [giver, taker] = [was.owner, is.owner].map(host);
            if giver != taker {
                let kind = (giver.is_some(), taker.is_some());
                let (count, from, to) = moved.entry(kind).or_default();
                *count += usize::from(was.last.min(is.last) - was.first.max(is.first) + 1);
                from.extend(giver);
                to.extend(taker);
            }
        }
    }
    moved.into_values().map(|(count, from, to)| Change::Slots { count, from, to }).collect()
}

fn open_slots(before: &World, after: &World, node: HostId) -> Option<Change> {
    let old = before.bus(node)?;
    let new = after.bus(node)?;
    if let Some((slot, peer)) = first_extra_mark(&new.migrating_to, &old.migrating_to) {
        return Some(Change::Migrating { node, slot, peer: after.names.owner(peer)? });
    }
    if let Some((slot, _)) = first_extra_mark(&old.migrating_to, &new.migrating_to) {
        return Some(Change::ClosedSlot { node, slot });
    }
    if let Some((slot, peer)) = first_extra_mark(&new.importing_from, &old.importing_from) {
        return Some(Change::Importing { node, slot, peer: after.names.owner(peer)? });
    }
    let (slot, _) = first_extra_mark(&old.importing_from, &new.importing_from)?;
    Some(Change::ClosedSlot { node, slot })
}

/// Returns the first slot that is in `marks` but not in `others`, with its peer.
fn first_extra_mark(
    marks: &BTreeMap<u16, NodeId>,
    others: &BTreeMap<u16, NodeId>,
) -> Option<(u16, NodeId)> {
    let (slot, peer) = marks.iter().find(|(slot, _)| !others.contains_key(slot))?;
    Some((*slot, *peer))
}

/// Returns the other nodes in the table of a cluster node, or those that a sentinel watches.
pub(in crate::player) fn known_by(w: &World, node: HostId) -> Hosts {
    let mut known = Hosts::new();
    if let Some(bus) = w.bus(node) {
        known.extend(bus.rows().filter_map(|row| w.names.owner(row.id)));
    }
    if let Some(sentinel) = w.sentinel(node) {
        for group in sentinel.group_order.iter().map(|&group| &sentinel.groups[group]) {
            let members =
                [&group.master].into_iter().chain(&group.replicas).chain(&group.sentinels);
            known.extend(members.filter_map(|&it| w.host_at(sentinel.instances[it].addr)));
        }
    }
    known.remove(&node);
    known
}

fn members(before: &World, after: &World, nodes: &[HostId]) -> Vec<Change> {
    let mut known: BTreeMap<Hosts, Hosts> = BTreeMap::new();
    let mut forgotten: BTreeMap<Hosts, Hosts> = BTreeMap::new();
    for &node in nodes.iter().filter(|&&it| groups(before, it) == groups(after, it)) {
        let old = known_by(before, node);
        let new = known_by(after, node);
        // Of a node that joins or leaves, it is enough to say who knows it.
        if old.is_empty() || new.is_empty() {
            continue;
        }
        if !new.is_subset(&old) {
            known.entry(&new - &old).or_default().insert(node);
        }
        if !old.is_subset(&new) {
            forgotten.entry(&old - &new).or_default().insert(node);
        }
    }
    let forgotten = forgotten.into_iter().map(|(nodes, by)| Change::Forgotten { nodes, by });
    forgotten.chain(known.into_iter().map(|(nodes, by)| Change::Known { nodes, by })).collect()
}

/// Returns the names of the masters that a sentinel monitors.
fn groups(w: &World, node: HostId) -> BTreeSet<&str> {
    let Some(sentinel) = w.sentinel(node) else { return BTreeSet::new() };
    sentinel.group_order.iter().map(|&group| &*sentinel.groups[group].name).collect()
}

fn monitors(before: &World, after: &World, nodes: &[HostId]) -> Vec<Change> {
    let mut changes = Vec::new();
    for &by in nodes {
        let old = groups(before, by);
        let new = groups(after, by);
        for &group in old.difference(&new) {
            changes.push(Change::Unmonitored { group: group.into(), by });
        }
        for &group in new.difference(&old) {
            changes.push(Change::Monitored { group: group.into(), by });
        }
    }
    changes
}

fn settings(before: &World, after: &World, nodes: &[HostId]) -> Vec<Change> {
    let mut changed: BTreeMap<Setting, Hosts> = BTreeMap::new();
    for &node in nodes {
        for name in names_to_compare(before, after, node) {
            if let (Some(old), Some(new)) = (value(before, node, name), value(after, node, name))
                && old != new
            {
                changed.entry(Setting { name, old, new }).or_default().insert(node);
            }
        }
    }
    let mut changes = Vec::new();
    for (setting, changed) in changed {
        let differs =
            |node: &HostId| value(after, *node, setting.name).is_some_and(|it| it != setting.new);
        let differing = nodes.iter().copied().filter(differs).collect();
        changes.push(Change::Setting { nodes: changed, setting, differing });
    }
    changes
}

fn names_to_compare(before: &World, after: &World, node: HostId) -> Vec<&'static str> {
    match (before.server(node), after.server(node)) {
        // Whom a node follows is its role.
        (Some(old), Some(new)) if old.conf != new.conf => {
            DIRECTIVES.iter().map(|it| it.name).filter(|&name| name != "replicaof").collect()
        }
        (None, None) if groups(before, node) == groups(after, node) => SENTINEL_OPTIONS.to_vec(),
        _ => Vec::new(),
    }
}

/// Returns a server's directive, or a sentinel's option for each of its masters.
fn value(w: &World, node: HostId, name: &str) -> Option<String> {
    if let Some(server) = w.server(node) {
        return server.conf.value(name);
    }
    let sentinel = w.sentinel(node)?;
    let mut values = Vec::new();
    for &id in &sentinel.group_order {
        let group = &sentinel.groups[id];
        let value = match name {
            "quorum" => group.quorum,
            "down-after-milliseconds" => sentinel.master(id).down_after,
            "failover-timeout" => group.failover_timeout,
            "parallel-syncs" => group.parallel_syncs,
            _ => return None,
        };
        values.push(value.to_string());
    }
    (!values.is_empty()).then(|| values.join("/"))
}
