//! Explains why a deployment does not form.

use crate::base::Id;
use crate::redis::{Addr, repl::LinkState, server::Server};
use crate::trace::text::{Topic, headline};
use crate::trace::{HostId, Names};
use crate::world::{World, probe::ready::Lack};

/// Returns one sentence for each unmet condition that keeps the deployment from forming.
pub fn waits_for(w: &World) -> Vec<String> {
    let mut out = Vec::new();
    let mut nodes = 0;
    let servers = w.node_hosts().filter(|h| w.plan.nodes[h.index()].sentinel.is_none());
    for h in servers.filter(|h| w.plan.nodes[h.index()].start.is_by_itself()) {
        match w.server(h) {
            Some(server) => {
                nodes += usize::from(server.bus.is_some());
                out.extend(replica(w, h, server));
            }
            None => out.push(format!("{} is not running", w.names.host(h))),
        }
    }
    out.extend(w.sentinels_lack().map(|(h, lack)| sentinel(w, h, &lack)));
    for (h, server) in w.servers() {
        let Some(bus) = &server.bus else { continue };
        let name = w.names.host(h);
        let first = HostId(0);
        if let Some(why) = w.closed_to(w.plan.nodes[h.index()].addr(), first) {
            out.push(format!("{} cannot reach {name}, which {why}", w.names.host(first)));
        } else if bus.nodes.len() < nodes {
            out.push(format!("{name} knows {} of {nodes} nodes of the cluster", bus.nodes.len()));
        } else if !bus.state_ok {
            out.push(format!("{name} says cluster_state:fail"));
        }
    }
    for tool in
        w.tools().filter(|tool| !tool.is_done() || tool.exit_code().is_some_and(|code| code != 0))
    {
        let last = tool.output().iter().rev().find(|line| !line.trim().is_empty());
        out.extend(
            last.map(|line| {
                format!("redis-cli has not made the cluster. It says: {}", line.trim())
            }),
        );
    }
    out
}

/// Describes why a replica is not in sync.
fn replica(w: &World, h: HostId, server: &Server) -> Option<String> {
    let master = server.repl.masterhost?;
    if server.repl.state == LinkState::Connected {
        return None;
    }
    let name = w.names.host(h);
    let Some(of) = w.host_at(master) else {
        return Some(format!("{name} follows {master}, where no node listens: see its replicaof"));
    };
    let asked = &w.plan.nodes[of.index()].conf.requirepass;
    let of = w.names.host(of);
    if let Some(trouble) = w.trouble_of(h) {
        let wrong = !asked.is_empty() && server.conf.masterauth != *asked;
        let hint = if wrong {
            format!("; its masterauth is not the requirepass of {of}")
        } else {
            String::new()
        };
        return Some(format!("{name} has {trouble}{hint}"));
    }
    // The last event about the replica's link to its master.
    let of_link =
        |e: &&crate::trace::Event| e.host == h && Topic::of(&e.fact) == Topic::Replication;
    let last = w
        .trace
        .events
        .iter()
        .rev()
        .find(of_link)
        .map(|e| format!(": {}", headline(&e.fact, &w.names)));
    Some(format!("{name} is not in sync with {of}{}", last.unwrap_or_default()))
}

/// Describes what a sentinel still needs before it is ready.
fn sentinel(w: &World, h: HostId, lack: &Lack) -> String {
    let name = w.names.host(h);
    let called =
        |at: Addr| w.host_at(at).map_or_else(|| at.to_string(), |h| w.names.host(h).to_string());
    match lack {
        Lack::Process => format!("{name} is not running"),
        Lack::Info(of) => format!("{name} has no INFO of {}", called(*of)),
        Lack::Connection { group, to } => {
            let asked =
                w.host_at(*to).and_then(|h| w.server(h)).map(|s| s.conf.requirepass.as_str());
            let given = w.sentinel(h).and_then(|s| s.groups[s.group(group)?].auth_pass.as_deref());
            let wrong = asked.is_some_and(|p| !p.is_empty() && given != Some(p));
            let why = w
                .closed_to(*to, h)
                .or(wrong.then_some("wants another password (`sentinel auth-pass`)"));
            let why = why.map_or_else(String::new, |why| format!(", which {why}"));
            format!("{name} cannot reach {}{why}", called(*to))
        }
        Lack::Sentinels { group, known, of } => {
            format!("{name} knows {known} of the {of} sentinels of {group}, itself included")
        }
        Lack::Replicas { master, known, of } => {
            let replicas = if *known == 1 { "replica" } else { "replicas" };
            format!("{name} knows {known} {replicas} of {}, which has {of}", called(*master))
        }
        Lack::Agreement { group, with } => {
            format!(
                "{name} and {} know different masters or replicas of {group}",
                w.names.host(*with)
            )
        }
    }
}
