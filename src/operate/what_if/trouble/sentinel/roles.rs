//! Gives the servers the roles that they report, and the sentinels the masters that they name.

use std::collections::BTreeSet;

use super::record::is_replica;
use super::roster::{MASTER, SentinelReplies, SentinelRoster};
use super::{PASSWORD, SETTLED, followed};
use crate::what_if::evidence::Role;
use crate::what_if::trouble::deployment::Deployment;
use crate::what_if::trouble::node::PORT;
use engine::base::tr;
use engine::world::plan::Action;

pub(super) fn add(deployment: &mut Deployment, roster: &SentinelRoster<'_>) {
    let named = add_named_masters(deployment, roster);
    mark_contested(deployment, roster);
    let servers = deployment.indices_where(|node| node.is_running() && !node.is_sentinel());
    for server in servers.into_iter().rev() {
        let is_unnamed = |server: usize| server != MASTER && server != named;
        let upstream = followed(deployment, roster, server);
        match deployment.nodes[server].fields.role() {
            Some(Role::Master) if is_unnamed(server) => {
                add_second_master(deployment, roster, server)
            }
            Some(Role::Replica) if server == named || upstream.is_some_and(is_unnamed) => {
                add_stray_replica(deployment, server, upstream);
            }
            _ => {}
        }
    }
}

/// Returns the server that a failover has promoted, or else the [`MASTER`].
fn add_named_masters(deployment: &mut Deployment, roster: &SentinelRoster<'_>) -> usize {
    let mut named = MASTER;
    let mut masters = BTreeSet::from([MASTER]);
    for (sentinel, view) in roster.replies() {
        let master = roster.named_by(view).unwrap_or(MASTER);
        let is_newer = view.epoch() > roster.oldest_view().epoch()
            && !is_replica(view.master, roster.evidence);
        masters.insert(master);
        if master == MASTER || master == named {
            continue;
        }
        if is_newer && named == MASTER {
            named = master;
            fail_over(deployment, sentinel, master);
        } else {
            // Without a newer epoch on either side, nothing corrects the sentinel.
            monitor_instead(deployment, sentinel, master);
        }
    }
    if masters.len() > 1 {
        deployment.add_fact_about(&Vec::from_iter(masters), |names| {
            tr!("the sentinels name different masters: {names}", "各哨兵指向不同的主节点：{names}")
        });
    }
    named
}

fn fail_over(deployment: &mut Deployment, sentinel: usize, heir: usize) {
    let priority = deployment.nodes[heir].spec.conf.replica_priority;
    deployment.prepare(heir, "CONFIG SET replica-priority 1");
    deployment.replay.consequences.push(group_command(deployment, sentinel, "FAILOVER", &[]));
    let line = format!("CONFIG SET replica-priority {priority}");
    deployment.send_last(heir, &line);
    deployment.replay.age = deployment.replay.age.max(SETTLED);
}

fn monitor_instead(deployment: &mut Deployment, sentinel: usize, master: usize) {
    let Some(conf) = &deployment.nodes[sentinel].spec.sentinel else { return };
    let own = &conf.masters[0];
    let ip = deployment.nodes[master].spec.ip.to_string();
    let port = PORT.to_string();
    let quorum = own.quorum.to_string();
    let down_after = own.down_after_ms.to_string();
    let timeout = own.failover_timeout_ms.to_string();
    let settings = [
        "auth-pass",
        PASSWORD,
        "down-after-milliseconds",
        &down_after,
        "failover-timeout",
        &timeout,
    ];
    deployment.replay.last_actions.extend([
        group_command(deployment, sentinel, "REMOVE", &[]),
        group_command(deployment, sentinel, "MONITOR", &[&ip, &port, &quorum]),
        group_command(deployment, sentinel, "SET", &settings),
    ]);
}

fn group_command(deployment: &Deployment, sentinel: usize, command: &str, rest: &[&str]) -> Action {
    let group = deployment.group.as_deref().unwrap_or_default();
    let words = [&["SENTINEL", command, group], rest].concat();
    Action::Command {
        node: deployment.simulated_name(sentinel),
        words: words.into_iter().map(Into::into).collect(),
    }
}

/// Marks the running masters that a sentinel with the newest configuration would demote.
fn mark_contested(deployment: &mut Deployment, roster: &SentinelRoster<'_>) {
    let newest = roster.views.iter().map(SentinelReplies::epoch).max().flatten();
    let rivals = deployment.rivals();
    for view in roster.views.iter().filter(|view| view.epoch() == newest) {
        let master = roster.named_by(view);
        for &rival in &rivals {
            deployment.nodes[rival].faults.is_contested |= master != Some(rival);
        }
    }
}

fn add_second_master(deployment: &mut Deployment, roster: &SentinelRoster<'_>, server: usize) {
    let promotion = deployment.command(server, "REPLICAOF NO ONE");
    // Sentinels soon demote a second master, unless they have forgotten it.
    if roster.records(server).next().is_some() {
        deployment.replay.last_actions.push(promotion);
    } else {
        deployment.replay.consequences.push(promotion);
    }
    deployment.add_fact_about(&[server], |names| {
        tr!(
            "{names} runs as a master, but the sentinels name another one",
            "{names} 以主节点身份运行，哨兵认定的却是另一个"
        )
    });
}

fn add_stray_replica(deployment: &mut Deployment, server: usize, upstream: Option<usize>) {
    let Some(upstream) = upstream else {
        deployment.add_fact_about(&[server], |names| {
            tr!(
                "the monitored master {names} runs as a replica. Its INFO names its own master",
                "被监控的主节点 {names} 实际是从节点，它的 INFO 里有真正的主节点"
            )
        });
        return;
    };
    if !deployment.is_chained(server) {
        let master = deployment.names(&[upstream]);
        deployment.add_fact_about(&[server], |names| {
            tr!("{names} follows {master}", "{names} 跟随 {master}")
        });
    }
    let line = format!("REPLICAOF {} {PORT}", deployment.nodes[upstream].spec.ip);
    deployment.send_last(server, &line);
}
