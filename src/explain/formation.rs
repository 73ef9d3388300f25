//! Explains why a deployment does not form.

use crate::base::{Id, Lang, tr};
use crate::redis::{Addr, repl::LinkState, server::Server};
use crate::report::counted;
use crate::trace::text::{Topic, headline_in};
use crate::trace::{Event, HostId, Names};
use crate::world::{World, probe::ready::Shortfall};

/// Returns one sentence for each unmet condition that keeps the deployment from forming.
pub fn waits_for(w: &World) -> Vec<String> {
    let mut out = Vec::new();
    let mut nodes = 0;
    let servers = w.node_hosts().filter(|h| w.plan.nodes[h.index()].sentinel.is_none());
    for host in servers.filter(|h| w.plan.nodes[h.index()].start.is_by_itself()) {
        match w.server(host) {
            Some(server) => {
                nodes += usize::from(server.bus.is_some());
                out.extend(describe_replica(w, host, server));
            }
            None => out.push(tr!("{} is not running", "{} 没有运行", w.names.host(host))),
        }
    }
    out.extend(w.sentinel_shortfalls().map(|(h, lack)| describe_sentinel(w, h, &lack)));
    out.extend(w.servers().filter_map(|(host, server)| describe_member(w, host, server, nodes)));
    for tool in w.tools() {
        let has_failed = tool.exit_code().is_some_and(|code| code != 0);
        if (has_failed || !tool.is_done())
            && let Some(line) = tool.output().iter().rfind(|line| !line.trim().is_empty())
        {
            out.push(tr!(
                "redis-cli has not made the cluster. It says: {}",
                "redis-cli 没有建成集群，它的输出是：{}",
                line.trim()
            ));
        }
    }
    out
}

/// Describes why a node has not joined a cluster of this many nodes.
fn describe_member(w: &World, host: HostId, server: &Server, nodes: usize) -> Option<String> {
    let bus = server.bus.as_ref()?;
    let name = w.names.host(host);
    let first = HostId(0);
    if w.closed_to(w.plan.nodes[host.index()].addr(), first).is_some() {
        Some(only_on_loopback(w.names.host(first), name))
    } else if bus.nodes.len() < nodes {
        Some(tr!(
            "{name} knows {} of {nodes} nodes of the cluster",
            "{name} 只知道集群 {nodes} 个节点中的 {} 个",
            bus.nodes.len()
        ))
    } else if !bus.state_ok {
        Some(tr!("{name} says cluster_state:fail", "{name} 报告 cluster_state:fail"))
    } else {
        None
    }
}

/// Describes why a replica is not in sync.
fn describe_replica(w: &World, host: HostId, server: &Server) -> Option<String> {
    let master = server.repl.masterhost?;
    if server.repl.state == LinkState::Connected {
        return None;
    }
    let name = w.names.host(host);
    let Some(of) = w.host_at(master) else {
        return Some(tr!(
            "{name} follows {master}, where no node listens: see its replicaof",
            "{name} 跟随 {master}，但那里没有节点在监听：请检查它的 replicaof"
        ));
    };
    let password = &w.plan.nodes[of.index()].conf.requirepass;
    let of = w.names.host(of);
    let Some(trouble) = w.trouble_of(host) else { return Some(describe_progress(w, host, of)) };
    let error = server.repl.last_error.as_deref().unwrap_or_default();
    let trouble = if w.closed_to(master, host).is_some() {
        tr!("{name} has {trouble}", "{name} 连不上 {of}：它只监听回环地址（`bind`）")
    } else {
        tr!("{name} has {trouble}", "{name} 无法与 {of} 同步：`{error}`")
    };
    if password.is_empty() || server.conf.masterauth == *password {
        return Some(trouble);
    }
    Some(tr!(
        "{trouble}; its masterauth is not the requirepass of {of}",
        "{trouble}；它的 masterauth 与 {of} 的 requirepass 不一致"
    ))
}

/// Describes a replica by the last event about its link to the master `of`.
fn describe_progress(w: &World, host: HostId, of: &str) -> String {
    let name = w.names.host(host);
    let is_about_link = |e: &&Event| e.host == host && Topic::of(&e.fact) == Topic::Replication;
    let Some(last) = w.trace.events.iter().rfind(is_about_link) else {
        return tr!("{name} is not in sync with {of}", "{name} 还没有与 {of} 同步");
    };
    let last = headline_in(&last.fact, &w.names, Lang::current());
    tr!("{name} is not in sync with {of}: {last}", "{name} 还没有与 {of} 同步：{last}")
}

fn only_on_loopback(client: &str, server: &str) -> String {
    tr!(
        "{client} cannot reach {server}, which listens only on loopback (`bind`)",
        "{client} 连不上 {server}：它只监听回环地址（`bind`）"
    )
}

/// Describes what a sentinel still needs before it is ready.
fn describe_sentinel(w: &World, host: HostId, lack: &Shortfall) -> String {
    let name = w.names.host(host);
    let called =
        |at: Addr| w.host_at(at).map_or_else(|| at.to_string(), |h| w.names.host(h).to_string());
    match lack {
        Shortfall::Process => tr!("{name} is not running", "{name} 没有运行"),
        Shortfall::Info(of) => {
            tr!("{name} has no INFO of {}", "{name} 还没有收到 {} 的 INFO", called(*of))
        }
        Shortfall::Connection { group, to } => {
            let server = called(*to);
            if w.closed_to(*to, host).is_some() {
                only_on_loopback(name, &server)
            } else if lacks_password(w, host, group, *to) {
                tr!(
                    "{name} cannot reach {server}, which wants another password (`sentinel \
                     auth-pass`)",
                    "{name} 连不上 {server}：密码不对（`sentinel auth-pass`）"
                )
            } else {
                tr!("{name} cannot reach {server}", "{name} 连不上 {server}")
            }
        }
        Shortfall::Sentinels { group, known, of } => {
            tr!(
                "{name} knows {known} of the {of} sentinels of {group}, itself included",
                "{name} 只知道 {group} 的 {of} 个哨兵中的 {known} 个（包括它自己）"
            )
        }
        Shortfall::Replicas { master, known, of } => {
            let known = counted(*known, "replica", "个从节点");
            let master = called(*master);
            tr!(
                "{name} knows {known} of {master}, which has {of}",
                "{name} 只知道 {master} 的 {known}，实际有 {of} 个"
            )
        }
        Shortfall::Agreement { group, with } => {
            tr!(
                "{name} and {} know different masters or replicas of {group}",
                "{name} 和 {} 所知的 {group} 的主节点或从节点不一致",
                w.names.host(*with)
            )
        }
    }
}

/// Returns whether a server requires another password than a sentinel has for its group.
fn lacks_password(w: &World, sentinel: HostId, group: &str, server: Addr) -> bool {
    let Some(server) = w.host_at(server).and_then(|host| w.server(host)) else { return false };
    let required = server.conf.requirepass.as_str();
    let given = w.sentinel(sentinel).and_then(|s| s.groups[s.group(group)?].auth_pass.as_deref());
    !required.is_empty() && given != Some(required)
}
