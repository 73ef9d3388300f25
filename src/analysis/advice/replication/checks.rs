//! Finds the problems of masters with replicas, and of their sentinels.

use std::collections::{BTreeMap, BTreeSet};

use super::set::{ReplicationSet, active_nodes, master_of, node_at};
use crate::advice::diagnosis::{Diagnosis, ProblemCheck, ProblemKind};
use crate::advice::machines::{check_machines, has_run, is_responsive};
use crate::advice::remedy::password;
use engine::redis::Addr;
use engine::redis::access::NOAUTH;
use engine::redis::repl::LinkState;
use engine::redis::sentinel::Sentinel;
use engine::redis::sentinel::state::{Group, InstanceFlags};
use engine::redis::users::DEFAULT;
use engine::trace::HostId;
use engine::world::World;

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
        // Masters that sentinels know by one name are rivals even if they have never shared data.
        let writers = Vec::from_iter(service.writers.iter().copied().filter(is_member));
        let mut rivals = writers.clone();
        rivals
            .retain(|it| service.rivals.contains(it) || !set.group.is_empty() && writers.len() > 1);
        let cause = service.causes.iter().find(|cause| is_member(&cause.master)).copied();
        let named = set.monitoring_sentinels(w).map(|it| it.sentinel.current_address(it.group));
        if !rivals.is_empty() && BTreeSet::from_iter(named).len() > 1 {
            diagnosis.add(ProblemKind::Divided, set.watchers(w));
        }
        diagnosis.add(ProblemKind::TwoMasters, rivals);
        let Some(cause) = cause else { continue };
        // Without sentinels, clients expect the server that was last a master.
        let head = if set.group.is_empty() { cause.master } else { set.expected_master(w) };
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

/// The nodes that have each kind of problem.
#[derive(Default)]
struct Findings(BTreeMap<ProblemKind, Vec<HostId>>);

impl Findings {
    fn add(&mut self, kind: ProblemKind, node: HostId) {
        self.0.entry(kind).or_default().push(node);
    }
}

fn check_links(w: &World, diagnosis: &mut Diagnosis) {
    let mut found = Findings::default();
    for set in ReplicationSet::all(w) {
        let head = set.expected_master(w);
        for master in set.masters(w).filter(|&master| master != head) {
            if !diagnosis.service.writers.contains(&master) && !set.group.is_empty() {
                found.add(ProblemKind::Stray, master);
            }
        }
        check_replicas(w, &set, &mut found);
        for host in active_nodes(w, &set.sentinels) {
            if let Some(sentinel) = w.sentinel(host)
                && let Some(group) = sentinel.group(&set.group)
            {
                let group = &sentinel.groups[group];
                SentinelView { w, set: &set, head, host, sentinel, group }.check(&mut found);
            } else {
                found.add(ProblemKind::NotMonitoring, host);
            }
        }
    }
    for (kind, nodes) in found.0 {
        diagnosis.add(kind, nodes);
    }
}

fn check_replicas(w: &World, set: &ReplicationSet, found: &mut Findings) {
    for replica in set.replicas(w) {
        if !is_in_sync(w, replica, set.servers.len()) {
            found.add(ProblemKind::OutOfSync, replica);
        }
        if let Some(moved) = master_of(w, replica).and_then(|at| moved_from(w, at)) {
            found.add(ProblemKind::Moved, moved);
        }
    }
}

fn moved_from(w: &World, at: Addr) -> Option<HostId> {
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

/// What one sentinel knows of a replication set.
struct SentinelView<'a> {
    w: &'a World,
    set: &'a ReplicationSet,
    /// The server that ought to be the master.
    head: HostId,
    host: HostId,
    sentinel: &'a Sentinel,
    group: &'a Group,
}

impl SentinelView<'_> {
    fn check(&self, found: &mut Findings) {
        let Self { w, set, .. } = *self;
        if self.sentinel.is_in_tilt() {
            found.add(ProblemKind::Tilt, self.host);
        }
        if self.names_wrong_master() {
            found.add(ProblemKind::Outdated, self.host);
        }
        for node in active_nodes(w, &set.servers).chain(active_nodes(w, &set.sentinels)) {
            self.check_link_to(node, found);
            self.check_permissions_on(node, found);
        }
    }

    fn names_wrong_master(&self) -> bool {
        let Self { w, set, head, sentinel, group, .. } = *self;
        let names_replica = master_of(w, head).is_some() && set.masters(w).next().is_some();
        w.host_at(sentinel.instances[group.master].addr) != Some(head) || names_replica
    }

    fn check_link_to(&self, node: HostId, found: &mut Findings) {
        let Self { w, set, head, host, sentinel, group } = *self;
        let ids = [&group.master].into_iter().chain(&group.replicas).chain(&group.sentinels);
        let mut listed = ids.map(|&id| (id, sentinel.instances[id].addr));
        let known = listed.clone().find(|&(_, at)| w.host_at(at) == Some(node));
        let is_connected = known.is_some_and(|(id, _)| {
            !sentinel.instances[id].has_any(InstanceFlags::S_DOWN)
                && !sentinel.link(id).disconnected
        });
        // Sentinels only find the replicas that follow the master directly.
        let is_chained = master_of(w, node).is_some_and(|at| node_at(w, at) != Some(head));
        if known.is_none() && listed.any(|(_, at)| moved_from(w, at) == Some(node)) {
            found.add(ProblemKind::Moved, node);
        } else if !is_connected && node != host && !is_chained {
            found.add(ProblemKind::Unwatched(ping_error(w, set, host, node)), node);
        }
    }

    fn check_permissions_on(&self, node: HostId, found: &mut Findings) {
        for Permission { name, example, .. } in SENTINEL_PERMISSIONS {
            if denies(self.w, node, self.group.auth_user.as_deref(), example) {
                found.add(ProblemKind::Denying(name), node);
            }
        }
        for command in ["CONFIG", "SLAVEOF"] {
            if is_renamed(self.w, node, command, &self.group.renamed) {
                found.add(ProblemKind::Denying(command), node);
            }
        }
    }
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
