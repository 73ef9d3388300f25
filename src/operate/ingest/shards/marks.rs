//! Finds the nodes that are marked FAIL when the logs end, although the logs may disagree.

use std::collections::BTreeMap;

use crate::ingest::process::{HealthMark, LoggedProcess};
use crate::ingest::{causes::node_of, servers::LoggedServers, verdict::Quote};
use engine::trace::HostId;

/// The nodes that are marked FAIL, each with the first line that says so.
pub(super) type FailedNodes<'a> = BTreeMap<HostId, &'a Quote>;

/// Returns the nodes that are marked FAIL. A node that is down itself keeps its outdated marks, so
/// those only count if no other node has an opinion.
pub(super) fn failed_nodes(servers: LoggedServers<'_>) -> FailedNodes<'_> {
    let opinions = marks_by_subject(servers);
    let is_down = |observer: HostId| {
        servers.get(observer).is_some_and(|node| node.run.exit.is_some())
            || opinions.get(&observer).is_some_and(|marks| is_latest_fail(marks))
    };
    let mut failed = FailedNodes::new();
    for (&host, all) in &opinions {
        let mut current = all.clone();
        current.retain(|mark| !is_down(mark.line.host));
        let marks = if current.is_empty() { all } else { &current };
        let lines = marks.iter().filter(|mark| mark.is_failed).map(|mark| &mark.line);
        if is_latest_fail(marks)
            && !has_rejoined(host, marks, servers)
            && let Some(first) = lines.min_by_key(|line| line.clock)
        {
            failed.insert(host, first);
        }
    }
    failed
}

/// Returns whether the FAIL of a master has had no effect that the logs show. A node can be alone
/// with its opinion, such as a master of Valkey that has loaded its data for long.
pub(super) fn is_disputed(master: HostId, servers: LoggedServers<'_>) -> bool {
    let has_exited = servers.get(master).is_some_and(|node| node.run.exit.is_some());
    if has_exited || servers.running().any(|node| node.says_fail().is_some()) {
        return false;
    }
    let id = node_of(master, servers.names);
    let follows_it =
        |replica: &&LoggedProcess| replica.run.link.synced().is_some() && !replica.has_marked(id);
    let is_replica = |node: &&LoggedProcess| servers.master_of(node) == Some(master);
    let replicas = Vec::from_iter(servers.running().filter(is_replica));
    !replicas.is_empty() && replicas.iter().all(follows_it)
}

/// Returns what the other nodes last logged about each node.
fn marks_by_subject(servers: LoggedServers<'_>) -> BTreeMap<HostId, Vec<&HealthMark>> {
    let mut marks: BTreeMap<HostId, Vec<&HealthMark>> = BTreeMap::new();
    for observer in servers.all().filter(|observer| !is_on_losing_side(observer, servers)) {
        for (&node, mark) in &observer.cluster.marks {
            // The mark of an id that a node has given up says nothing about its process.
            if let Some(host) = servers.names.owner(node)
                && node_of(host, servers.names) == Some(node)
            {
                marks.entry(host).or_default().push(mark);
            }
        }
    }
    marks
}

fn is_latest_fail(marks: &[&HealthMark]) -> bool {
    marks.iter().max_by_key(|mark| mark.line.clock).is_some_and(|mark| mark.is_failed)
}

/// Returns whether a node that has stopped serving and one that serves have marked each other FAIL.
/// That happens if each side of a partition counts itself as the majority for a moment.
fn is_on_losing_side(node: &LoggedProcess, servers: LoggedServers<'_>) -> bool {
    let id = |process: &LoggedProcess| node_of(process.host, servers.names);
    let own = id(node);
    let is_opponent = |other: &LoggedProcess| {
        other.says_ok() && other.has_marked(own) && node.has_marked(id(other))
    };
    node.says_fail().is_some() && servers.all().any(is_opponent)
}

/// Returns whether a node has become a replica in a working cluster after the logs that mark it
/// FAIL have ended.
fn has_rejoined(host: HostId, marks: &[&HealthMark], servers: LoggedServers<'_>) -> bool {
    let Some(node) = servers.get(host) else { return false };
    let Some(ok) = node.ok_line() else { return false };
    marks.iter().all(|mark| {
        let has_ended =
            servers.get(mark.line.host).is_some_and(|observer| observer.last.clock < ok.clock);
        has_ended && node.has_stepped_down_since(mark.line.clock)
    })
}
