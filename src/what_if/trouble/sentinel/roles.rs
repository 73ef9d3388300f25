//! Gives the servers the roles that they report, and the sentinels the masters that they name.

use std::collections::BTreeSet;

use super::facts::{GroupFact, add_fact};
use super::record::is_replica;
use super::roster::{MASTER, SentinelReplies, SentinelRoster};
use super::{PASSWORD, SETTLED, followed};
use crate::what_if::trouble::node::PORT;
use crate::what_if::trouble::picture::Picture;
use crate::world::plan::Action;

pub(super) fn add(picture: &mut Picture, roster: &SentinelRoster<'_>) {
    let named = add_named_masters(picture, roster);
    mark_contested(picture, roster);
    let servers = picture.indices_where(|node| node.is_running() && !node.is_sentinel());
    for server in servers.into_iter().rev() {
        let is_unnamed = |server: usize| server != MASTER && server != named;
        let upstream = followed(picture, roster, server);
        match picture.nodes[server].field("role") {
            Some("master") if is_unnamed(server) => add_second_master(picture, roster, server),
            Some("slave") if server == named || upstream.is_some_and(is_unnamed) => {
                add_stray_replica(picture, server, upstream);
            }
            _ => {}
        }
    }
}

/// Returns the server that a failover has promoted, or else the [`MASTER`].
fn add_named_masters(picture: &mut Picture, roster: &SentinelRoster<'_>) -> usize {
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
            fail_over(picture, sentinel, master);
        } else {
            // Without a newer epoch on either side, nothing corrects the sentinel.
            monitor_instead(picture, sentinel, master);
        }
    }
    if masters.len() > 1 {
        add_fact(picture, GroupFact::NamedBySome, &Vec::from_iter(masters));
    }
    named
}

fn fail_over(picture: &mut Picture, sentinel: usize, heir: usize) {
    let priority = picture.nodes[heir].spec.conf.replica_priority;
    picture.prepare(heir, "CONFIG SET replica-priority 1");
    picture.replay.consequences.push(group_command(picture, sentinel, "FAILOVER", &[]));
    let line = format!("CONFIG SET replica-priority {priority}");
    picture.send_last(heir, &line);
    picture.replay.age = picture.replay.age.max(SETTLED);
}

fn monitor_instead(picture: &mut Picture, sentinel: usize, master: usize) {
    let Some(conf) = &picture.nodes[sentinel].spec.sentinel else { return };
    let own = &conf.masters[0];
    let ip = picture.nodes[master].spec.address().to_string();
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
    picture.replay.last_actions.extend([
        group_command(picture, sentinel, "REMOVE", &[]),
        group_command(picture, sentinel, "MONITOR", &[&ip, &port, &quorum]),
        group_command(picture, sentinel, "SET", &settings),
    ]);
}

fn group_command(picture: &Picture, sentinel: usize, command: &str, rest: &[&str]) -> Action {
    let group = picture.group.as_deref().unwrap_or_default();
    let words = [&["SENTINEL", command, group], rest].concat();
    Action::Command {
        node: picture.simulated_name(sentinel),
        words: words.into_iter().map(Into::into).collect(),
    }
}

/// Marks the running masters that a sentinel with the newest configuration would demote.
fn mark_contested(picture: &mut Picture, roster: &SentinelRoster<'_>) {
    let newest = roster.views.iter().map(SentinelReplies::epoch).max().flatten();
    let rivals = picture.rivals();
    for view in roster.views.iter().filter(|view| view.epoch() == newest) {
        let master = roster.named_by(view);
        for &rival in &rivals {
            picture.nodes[rival].faults.is_contested |= master != Some(rival);
        }
    }
}

fn add_second_master(picture: &mut Picture, roster: &SentinelRoster<'_>, server: usize) {
    let promotion = picture.command(server, "REPLICAOF NO ONE");
    // Sentinels soon demote a second master, unless they have forgotten it.
    if roster.records(server).next().is_some() {
        picture.replay.last_actions.push(promotion);
    } else {
        picture.replay.consequences.push(promotion);
    }
    add_fact(picture, GroupFact::SecondMaster, &[server]);
}

fn add_stray_replica(picture: &mut Picture, server: usize, upstream: Option<usize>) {
    let Some(upstream) = upstream else {
        add_fact(picture, GroupFact::MonitoredReplica, &[server]);
        return;
    };
    if !picture.is_chained(server) {
        add_fact(picture, GroupFact::Follows(upstream), &[server]);
    }
    let line = format!("REPLICAOF {} {PORT}", picture.nodes[upstream].spec.address());
    picture.send_last(server, &line);
}
