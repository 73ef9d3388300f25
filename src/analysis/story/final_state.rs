//! Lists what is wrong with the clients, the nodes and the replicas when a run ends.

use std::collections::{BTreeMap, BTreeSet};

use crate::advice::diagnosis::{Diagnosis, ProblemKind};
use crate::advice::directory::Directory;
use crate::advice::machines::nodes_of_links;
use crate::explain::outage::names;
use crate::explain::summary::Lost;
use engine::base::{Dur, tr};
use engine::check::recovery::struggling_clients;
use engine::redis::repl::LinkState;
use engine::redis::tools::clients::history::Setback;
use engine::trace::HostId;
use engine::world::World;

/// Returns a clause for each way in which clients fail to write.
pub(super) fn client_facts(w: &World) -> Vec<String> {
    let mut by_setback: BTreeMap<Setback, Vec<HostId>> = BTreeMap::new();
    for (client, setback) in struggling_clients(w) {
        by_setback.entry(setback).or_default().push(client);
    }
    let mut facts = Vec::new();
    for (setback, clients) in by_setback {
        let waits = if clients.len() == 1 { "waits" } else { "wait" };
        let clients = names(w, &clients);
        facts.push(match setback {
            Setback::Failed => tr!("writes from {clients} fail", "{clients} 的写入失败"),
            Setback::Waited => tr!("{clients} still {waits} for a reply", "{clients} 还在等待回复"),
            Setback::ReadOnly => {
                tr!("writes from {clients} get READONLY", "{clients} 的写入收到 READONLY")
            }
            Setback::Unconfirmed => tr!(
                "too few replicas confirm the WAIT of {clients}",
                "{clients} 的 WAIT 得不到足够的从节点确认"
            ),
        });
    }
    facts
}

/// Returns a clause for each problem of the servers. The report has named the `lost` masters.
pub(super) fn server_facts(
    w: &World,
    diagnosis: &Diagnosis,
    directory: &Directory,
    lost: &[Lost],
) -> Vec<String> {
    let has = |kind| !diagnosis.nodes(kind).is_empty();
    let is_named =
        |&node: &HostId| lost.iter().any(|lost| lost.masters.contains(&directory.entry(node).name));
    let mut facts = Vec::new();
    for problem in &diagnosis.problems {
        let is_told_otherwise = match problem.kind {
            ProblemKind::CutOff | ProblemKind::OutOfSync => true,
            ProblemKind::TwoMasters => !diagnosis.service.is_split(),
            ProblemKind::LostMaster => problem.nodes.iter().all(is_named),
            ProblemKind::Refusing(error) => {
                error.starts_with("CLUSTERDOWN") && has(ProblemKind::LostMaster)
            }
            ProblemKind::Tilt => lost.iter().any(|lost| lost.has_tilt),
            // Nodes that cannot reach each other are right to flag each other.
            ProblemKind::Outdated => w.is_cluster() && has(ProblemKind::CutOff),
            ProblemKind::Unwatched(None) => has(ProblemKind::CutOff) || has(ProblemKind::Moved),
            _ => false,
        };
        if !is_told_otherwise {
            facts.push(problem.describe(directory));
        }
    }
    facts.extend(network_facts(w));
    let slow = Vec::from_iter(w.node_hosts().filter(|&node| w.hosts[node].slow_disk > Dur::ZERO));
    if !slow.is_empty() {
        let slow = names(w, &slow);
        facts.push(tr!("the disk of {slow} is slow", "{slow} 的磁盘很慢"));
    }
    facts.extend(replica_facts(w, diagnosis));
    facts.extend(master_facts(w, diagnosis));
    facts
}

fn network_facts(w: &World) -> Vec<String> {
    let cut = names(w, &nodes_of_links(w, w.net.cuts.keys().copied().collect()));
    let slow = names(w, &nodes_of_links(w, w.net.slow.keys().copied().collect()));
    let mut facts = Vec::new();
    if !cut.is_empty() {
        facts.push(tr!("network links of {cut} are cut", "{cut} 有网络链路不通"));
    }
    if !slow.is_empty() {
        facts.push(tr!("network links of {slow} are slow", "{slow} 有网络链路延迟"));
    }
    facts
}

fn replica_facts(w: &World, diagnosis: &Diagnosis) -> Vec<String> {
    let out_of_sync = diagnosis.nodes(ProblemKind::OutOfSync);
    let copies_in_vain = |node, master| {
        w.server(node).is_some_and(|server| server.repl.is_connected())
            && !w.is_cut_between(node, master)
            && !diagnosis.service.writers.contains(&master)
    };
    let mut orphans = Vec::new();
    let mut absent_masters = BTreeSet::new();
    let mut syncing = Vec::new();
    let mut detached = Vec::new();
    let mut misled = Vec::new();
    for &node in diagnosis.members.iter().filter(|&&node| w.hosts[node].is_active()) {
        match w.followed_by(node) {
            Some(master) if !w.hosts[master].is_active() => {
                orphans.push(node);
                absent_masters.insert(master);
            }
            _ if is_syncing(w, node) => syncing.push(node),
            Some(master) if out_of_sync.contains(&node) && copies_in_vain(node, master) => {
                misled.push(node);
            }
            _ if out_of_sync.contains(&node) => detached.push(node),
            _ => {}
        }
    }

    let mut facts = Vec::new();
    if !orphans.is_empty() {
        let follow = if orphans.len() == 1 { "follows" } else { "follow" };
        let orphans = names(w, &orphans);
        let masters = names(w, &absent_masters);
        facts.push(tr!("{orphans} still {follow} {masters}", "{orphans} 仍在跟随 {masters}"));
    }
    if !syncing.is_empty() {
        let are = if syncing.len() == 1 { "is" } else { "are" };
        let syncing = names(w, &syncing);
        facts.push(tr!("{syncing} {are} still syncing", "{syncing} 还在同步"));
    }
    if !misled.is_empty() {
        let copy = if misled.len() == 1 { "copies" } else { "copy" };
        let misled = names(w, &misled);
        facts.push(tr!(
            "{misled} {copy} a node that accepts no writes",
            "{misled} 复制的节点不接受写入"
        ));
    }
    if !detached.is_empty() {
        let are = if detached.len() == 1 { "is" } else { "are" };
        let detached = names(w, &detached);
        facts.push(tr!("{detached} {are} not in sync", "{detached} 没有保持同步"));
    }
    facts
}

fn master_facts(w: &World, diagnosis: &Diagnosis) -> Vec<String> {
    let service = &diagnosis.service;
    let out_of_sync = diagnosis.nodes(ProblemKind::OutOfSync);
    let mut replaced = Vec::new();
    let mut alone = Vec::new();
    for &node in diagnosis.members.iter().filter(|&&node| w.hosts[node].is_active()) {
        let is_master = w.server(node).is_some_and(|server| server.is_master())
            && w.claimed(node).is_none_or(|slots| !slots.is_empty());
        if !is_master || service.cut_off_rivals.contains(&node) {
            continue;
        }
        let is_in_sync = |replica: &HostId| {
            w.hosts[*replica].is_active()
                && !out_of_sync.contains(replica)
                && !w.is_cut_between(*replica, node)
        };
        if w.is_cluster() && !service.writers.contains(&node) && service.reason_of(node).is_none() {
            replaced.push(node);
        } else if !w.followers(node).iter().any(is_in_sync) {
            alone.push(node);
        }
    }

    let mut facts = Vec::new();
    if !service.cut_off_rivals.is_empty() {
        let acts = if service.cut_off_rivals.len() == 1 { "acts" } else { "act" };
        let old = names(w, &service.cut_off_rivals);
        facts.push(tr!(
            "{old} still {acts} as a master, out of the clients' reach",
            "{old} 仍以主节点身份运行，但客户端连不上"
        ));
    }
    if !replaced.is_empty() {
        let claim = if replaced.len() == 1 { "claims" } else { "claim" };
        let replaced = names(w, &replaced);
        facts.push(tr!(
            "{replaced} still {claim} slots that were taken over",
            "{replaced} 仍声称拥有已被接管的槽"
        ));
    }
    if !alone.is_empty() {
        let have = if alone.len() == 1 { "has" } else { "have" };
        let alone = names(w, &alone);
        facts.push(tr!("{alone} {have} no replica in sync", "{alone} 没有已同步的从节点"));
    }
    facts
}

/// Returns whether a replica waits for the data of a master that it can reach, or loads it.
pub(super) fn is_syncing(w: &World, replica: HostId) -> bool {
    let Some((server, master)) = w.server(replica).zip(w.followed_by(replica)) else {
        return false;
    };
    matches!(server.repl.state, LinkState::ReceivePsync | LinkState::Transfer)
        && w.hosts[master].is_active()
        && !w.is_cut_between(replica, master)
}
