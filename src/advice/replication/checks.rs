//! Finds the problems of masters with replicas, and of their sentinels.

use std::collections::BTreeMap;

use super::set::{ReplicationSet, active_nodes, master_of, node_at};
use crate::advice::diagnosis::{
    Diagnosis, ProblemCheck, ProblemKind, check_machines, has_run, is_responsive,
};
use crate::advice::remedy::password;
use crate::redis::access::NOAUTH;
use crate::redis::repl::LinkState;
use crate::redis::sentinel::Sentinel;
use crate::redis::sentinel::state::{GroupId, InstanceFlags};
use crate::redis::users::DEFAULT;
use crate::trace::HostId;
use crate::world::World;

pub(in crate::advice) const CHECKS: &[ProblemCheck] = &[check_service, check_machines, check_links];

pub(super) const HELLO: &str = "__sentinel__:hello";

/// Something that sentinels have to do on a server.
pub(super) struct Permission {
    /// The command or channel.
    name: &'static str,
    /// A command that needs the permission.
    pub example: &'static [&'static str],
    /// The ACL rules that grant it.
    pub rules: &'static [&'static str],
}

pub(super) const SENTINEL_PERMISSIONS: [Permission; 2] = [
    Permission {
        name: "SLAVEOF",
        example: &["slaveof", "no", "one"],
        rules: &["+slaveof", "+replicaof"],
    },
    Permission {
        name: HELLO,
        example: &["subscribe", HELLO],
        rules: &["+subscribe", "+publish", "&__sentinel__:hello"],
    },
];

fn check_service(w: &World, diagnosis: &mut Diagnosis) {
    diagnosis.members = w.node_hosts().filter(|&node| has_run(w, node)).collect();
    for set in ReplicationSet::all(w) {
        let is_member = |node: &HostId| set.servers.contains(node);
        let service = &diagnosis.service;
        let rivals = Vec::from_iter(service.rivals.iter().copied().filter(is_member));
        let cause = service.causes.iter().find(|cause| is_member(&cause.master)).copied();
        diagnosis.add(ProblemKind::TwoMasters, rivals);
        let Some(cause) = cause else { continue };
        let head = set.expected_master(w);
        match ProblemKind::of_master(w, cause.master, cause.reason) {
            _ if !is_responsive(w, head) => diagnosis.add(ProblemKind::LostMaster, [head]),
            _ if set.masters(w).next().is_none() => {
                diagnosis.add(ProblemKind::NoMaster, set.replicas(w))
            }
            // Another master runs, but clients are not sent to it.
            ProblemKind::NoMaster => diagnosis.add(ProblemKind::OutOfReach, set.masters(w)),
            kind => diagnosis.add(kind, [cause.master]),
        }
    }
}

fn check_links(w: &World, diagnosis: &mut Diagnosis) {
    let mut found: BTreeMap<ProblemKind, Vec<HostId>> = BTreeMap::new();
    for set in ReplicationSet::all(w) {
        let head = set.expected_master(w);
        let mut add = |kind: ProblemKind, node: HostId| found.entry(kind).or_default().push(node);
        for master in set.masters(w).filter(|&master| master != head) {
            if !diagnosis.service.writers.contains(&master) && !set.group.is_empty() {
                add(ProblemKind::Stray, master);
            }
        }
        for replica in set.replicas(w) {
            if !is_in_sync(w, replica, set.servers.len()) {
                add(ProblemKind::OutOfSync, replica);
            }
            if let Some(moved) = master_of(w, replica).and_then(|at| moved_from(w, at)) {
                add(ProblemKind::Moved, moved);
            }
        }
        for host in active_nodes(w, &set.sentinels) {
            if let Some(sentinel) = w.sentinel(host)
                && let Some(group) = sentinel.group(&set.group)
            {
                for (kind, node) in sentinel_problems(w, &set, host, sentinel, group) {
                    add(kind, node);
                }
            } else {
                add(ProblemKind::Outdated, host);
            }
        }
    }
    for (kind, nodes) in found {
        diagnosis.add(kind, nodes);
    }
}

fn moved_from(w: &World, at: crate::redis::Addr) -> Option<HostId> {
    if w.host_at(at).is_some() { None } else { w.last_host_at(at) }
}

/// Returns whether a master's stream reaches a replica, through at most `hops` links.
pub(super) fn is_in_sync(w: &World, replica: HostId, hops: usize) -> bool {
    let mut node = replica;
    for _ in 0..=hops {
        let Some(server) = w.server(node) else { return false };
        let Some(master) = server.repl.masterhost else { return true };
        match w.host_at(master) {
            Some(master) if server.repl.state == LinkState::Connected => node = master,
            _ => return false,
        }
    }
    false
}

/// Returns what is wrong with one sentinel's view, and the node that each problem is about.
fn sentinel_problems(
    w: &World,
    set: &ReplicationSet,
    host: HostId,
    sentinel: &Sentinel,
    id: GroupId,
) -> Vec<(ProblemKind, HostId)> {
    let group = &sentinel.groups[id];
    let head = set.expected_master(w);
    let mut troubles = Vec::new();
    if sentinel.is_in_tilt() {
        troubles.push((ProblemKind::Tilt, host));
    }
    let names_replica = master_of(w, head).is_some() && set.masters(w).next().is_some();
    if w.host_at(sentinel.master(id).addr) != Some(head) || names_replica {
        troubles.push((ProblemKind::Outdated, host));
    }
    let known = || [&group.master].into_iter().chain(&group.replicas).chain(&group.sentinels);
    for node in active_nodes(w, &set.servers).chain(active_nodes(w, &set.sentinels)) {
        let address = |instance: &&_| sentinel.instances[**instance].addr;
        let instance = known().find(|instance| w.host_at(address(instance)) == Some(node));
        let is_connected = instance.is_some_and(|&instance| {
            !sentinel.instances[instance].has_any(InstanceFlags::S_DOWN)
                && !sentinel.link(instance).disconnected
        });
        // Sentinels only find the replicas that follow the master directly.
        let is_chained = master_of(w, node).is_some_and(|at| node_at(w, at) != Some(head));
        if instance.is_none() && known().any(|old| moved_from(w, address(&old)) == Some(node)) {
            troubles.push((ProblemKind::Moved, node));
        } else if !is_connected && node != host && !is_chained {
            troubles.push((ProblemKind::Unwatched(ping_error(w, set, host, node)), node));
        }
        for Permission { name, example, .. } in SENTINEL_PERMISSIONS {
            if denies(w, node, group.auth_user.as_deref(), example) {
                troubles.push((ProblemKind::Denying(name), node));
            }
        }
        for command in ["CONFIG", "SLAVEOF"] {
            if is_renamed(w, node, command, &group.renamed) {
                troubles.push((ProblemKind::Denying(command), node));
            }
        }
    }
    troubles
}

/// Returns the error with which a process answers the PING of a sentinel.
fn ping_error(
    w: &World,
    set: &ReplicationSet,
    sentinel: HostId,
    node: HostId,
) -> Option<&'static str> {
    let settings = w.sentinel(sentinel)?.current_config();
    let sent = match w.server(node) {
        Some(_) => set.settings(w, sentinel)?.auth_pass,
        None => settings.sentinel_pass.or(Some(password(w, sentinel).into())),
    };
    let wanted = password(w, node);
    if !wanted.is_empty() && sent.as_deref() != Some(wanted) {
        return Some(NOAUTH);
    }
    w.server(node)?.disk_error()
}

/// Returns whether a server lacks a command under the name that a sentinel uses for it.
fn is_renamed(w: &World, server: HostId, command: &str, renamed: &[(String, String)]) -> bool {
    let known = renamed.iter().find(|(original, _)| original.eq_ignore_ascii_case(command));
    let used = known.map_or(command, |(_, name)| name);
    w.server(server).is_some_and(|server| {
        let name = server.sessions.access.renamed.name_of(command);
        !name.is_some_and(|name| name.eq_ignore_ascii_case(used))
    })
}

/// Returns whether the ACL of a server forbids a user this command.
pub(super) fn denies(w: &World, server: HostId, user: Option<&str>, words: &[&str]) -> bool {
    w.server(server).is_some_and(|s| !s.sessions.access.allows(user.unwrap_or(DEFAULT), words))
}
