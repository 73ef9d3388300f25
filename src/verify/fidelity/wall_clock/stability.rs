//! Asks real servers whether their deployment has formed.

use std::collections::BTreeMap;

use crate::servers::processes::Servers;
use engine::redis_output::{NodeFlags, NodeLine, parse_cluster_info, parse_info, parse_nodes};
use engine::resp::Value;
use engine::world::plan::Plan;

/// A node as another node sees it.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct SeenNode {
    id: String,
    slots: Vec<(u16, u16)>,
    master: Option<String>,
}

/// A master as a sentinel sees it.
struct SeenMaster {
    name: String,
    replicas: usize,
    other_sentinels: usize,
}

type Record = BTreeMap<String, String>;

/// Returns whether the nodes with these indices agree, none is suspected, and every replica is in
/// sync. The real-server equivalent of `probe::is_stable`.
pub(super) fn is_stable(servers: &mut Servers, plan: &Plan, nodes: &[usize]) -> bool {
    let mut cluster_views = Vec::new();
    let mut sentinel_views = Vec::new();
    for &node in nodes {
        if plan.nodes[node].sentinel.is_some() {
            let Some(view) = sentinel_view(servers, node) else { return false };
            sentinel_views.push(view);
        } else if !is_in_sync(servers, node) {
            return false;
        } else if plan.nodes[node].conf.cluster_enabled {
            let Some(view) = cluster_view(servers, node, nodes.len()) else { return false };
            cluster_views.push(view);
        }
    }
    let replicas = nodes.iter().filter(|&&node| plan.nodes[node].conf.replicaof.is_some()).count();
    cluster_views.windows(2).all(|pair| pair[0] == pair[1]) && know_all(&sentinel_views, replicas)
}

/// Returns whether each sentinel has found the others and, if it has one master, all replicas.
fn know_all(views: &[Vec<SeenMaster>], replicas: usize) -> bool {
    for view in views {
        for master in view {
            let watchers =
                views.iter().filter(|other| other.iter().any(|it| it.name == master.name));
            let lacks_replicas = view.len() == 1 && master.replicas != replicas;
            if lacks_replicas || master.other_sentinels + 1 != watchers.count() {
                return false;
            }
        }
    }
    true
}

fn text(servers: &mut Servers, node: usize, words: &[&str]) -> Option<Vec<u8>> {
    match servers.ask(node, words).ok()? {
        Value::Bulk(text) | Value::Verbatim { text, .. } => Some(text),
        _ => None,
    }
}

fn is_in_sync(servers: &mut Servers, node: usize) -> bool {
    let Some(text) = text(servers, node, &["INFO", "replication"]) else { return false };
    let Ok(info) = parse_info(&text) else { return false };
    let get = |name: &str| info.iter().find_map(|section| section.get(name));
    get("role") == Some("master") || get("master_link_status") == Some("up")
}

/// Returns a cluster node's view of all nodes, sorted. `None` if it sees a problem.
fn cluster_view(servers: &mut Servers, node: usize, count: usize) -> Option<Vec<SeenNode>> {
    let info = parse_cluster_info(text(servers, node, &["CLUSTER", "INFO"])?).ok()?;
    if !info.state_ok {
        return None;
    }
    let nodes = parse_nodes(text(servers, node, &["CLUSTER", "NODES"])?).ok()?.nodes;
    if nodes.len() != count || !nodes.iter().all(is_connected) {
        return None;
    }
    let mut view = Vec::new();
    for node in nodes {
        let master = node.master.map(|id| id.to_string());
        view.push(SeenNode { id: node.name.to_string(), slots: node.slots, master });
    }
    view.sort();
    Some(view)
}

/// Returns the masters that a sentinel monitors, or `None` if any instance is down or has not
/// yet replied to INFO.
fn sentinel_view(servers: &mut Servers, node: usize) -> Option<Vec<SeenMaster>> {
    let rows = table(servers, node, &["SENTINEL", "MASTERS"])?;
    let mut group = Vec::new();
    for master in &rows {
        let name = master.get("name")?.clone();
        let replicas = table(servers, node, &["SENTINEL", "REPLICAS", &name])?;
        let others = table(servers, node, &["SENTINEL", "SENTINELS", &name])?;
        let are_ready = rows.iter().chain(&replicas).all(|it| is_up(it) && has_replied_to_info(it));
        if !are_ready || !others.iter().all(is_up) {
            return None;
        }
        group.push(SeenMaster { name, replicas: replicas.len(), other_sentinels: others.len() });
    }
    Some(group)
}

/// Sends a command whose reply is a list of maps.
fn table(servers: &mut Servers, node: usize, words: &[&str]) -> Option<Vec<Record>> {
    let Value::Array(rows) = servers.ask(node, words).ok()? else { return None };
    let text = |v: &Value| match v {
        Value::Bulk(bytes) => Some(String::from_utf8_lossy(bytes).into_owned()),
        _ => None,
    };
    let row = |v: Value| {
        let Value::Array(words) = v else { return None };
        words.as_chunks().0.iter().map(|[key, value]| Some((text(key)?, text(value)?))).collect()
    };
    rows.into_iter().map(row).collect()
}

fn is_connected(node: &NodeLine) -> bool {
    let bad = [NodeFlags::PFAIL, NodeFlags::FAIL, NodeFlags::HANDSHAKE, NodeFlags::NOADDR];
    node.connected && !bad.into_iter().any(|flag| node.flags.has(flag))
}

fn is_up(instance: &Record) -> bool {
    let flags = instance.get("flags").map_or("", String::as_str);
    !flags.split(',').any(|flag| matches!(flag, "s_down" | "o_down" | "disconnected"))
}

/// Before the first reply, Sentinel reports a huge number as its age.
fn has_replied_to_info(instance: &Record) -> bool {
    const DAY_MS: u64 = 86_400_000;
    instance.get("info-refresh").is_some_and(|age| age.parse().is_ok_and(|ms: u64| ms < DAY_MS))
}
