//! Reads the picture of a master, its replicas and its sentinels from their replies.

mod facts;
mod node;
pub(super) mod record;
mod roles;
mod roster;
mod unlisted;

use std::collections::BTreeSet;
use std::sync::Arc;

use super::Assumptions;
use super::node::{LONG_SILENCE, PicturedNode};
use super::picture::{Citation, Picture};
use super::symptom::Symptom;
use super::takeover::is_stuck;
use crate::base::Dur;
use crate::what_if::evidence::{Address, Evidence, Fields};
use crate::world::plan::Formation;
use facts::{GroupFact, add_fact};
use record::{gets_replies, has_flag, is_rejected, is_replica, number, time};
pub(super) use roster::MASTER;
use roster::{SentinelReplies, SentinelRoster};

/// Stands for the real password, so that plans pass it on wherever it would be needed.
const PASSWORD: &str = "password";
/// The largest value of a sentinel's setting that is simulated.
const MAX_SETTING: i64 = 3_600_000;
const DEFAULT_DOWN_AFTER_MS: i64 = 30_000;
/// A process is new until its uptime is this many seconds.
const NEW_PROCESS_S: i64 = 2;
/// After this time with the master down, a failover has either happened or failed.
const SETTLED: Dur = Dur::secs(10);
/// For how much longer than down-after-milliseconds a master may say that it is a replica.
const WRONG_ROLE_GRACE: Dur = Dur::secs(20);

pub(super) fn picture(evidence: &Evidence, assumed: &Assumptions) -> Option<Picture> {
    let roster = SentinelRoster::of(evidence)?;
    let nodes = (0..roster.addresses.len()).map(|i| node::node(i, &roster, assumed)).collect();
    let mut picture = Picture::new(nodes, Formation::Sentinel);
    picture.most_known_sentinels = most_known_sentinels(&roster);
    add_shared_ids(&mut picture);
    picture.group = roster.oldest_view().master.get("name").cloned();
    add_running_failover(&mut picture, &roster);
    picture.is_cut_short = roster.views.iter().all(|view| lacks_records(view, roster.servers));
    add_links(&mut picture, &roster);
    add_age(&mut picture, &roster);
    picture.add_broken_links();
    add_denials(&mut picture, &roster);
    roles::add(&mut picture, &roster);
    add_resets(&mut picture, &roster);
    let tilted = picture.indices_where(|node| node.field("sentinel_tilt") == Some("1"));
    add_fact(&mut picture, GroupFact::Tilt, &tilted);
    unlisted::add(&mut picture, &roster);
    Some(picture)
}

/// Returns the most sentinels that one of them knows, including itself.
fn most_known_sentinels(roster: &SentinelRoster<'_>) -> Option<usize> {
    let counts = roster.views.iter().filter_map(|view| number(view.master, "num-other-sentinels"));
    let others = counts.max()?;
    Some(others.max(0) as usize + 1)
}

fn add_running_failover(picture: &mut Picture, roster: &SentinelRoster<'_>) {
    let evidence = roster.evidence;
    let is_promoted = |&server: &usize| {
        let mut records = roster.records(server);
        records.any(|(_, record)| has_flag(record, "promoted") && !is_replica(record, evidence))
    };
    if let Some(server) = (0..roster.servers).find(is_promoted)
        && roster.views.iter().all(|view| roster.named_by(view) != Some(server))
    {
        add_fact(picture, GroupFact::FailoverUnderWay, &[server]);
        picture.wait_for(SETTLED);
    }
}

/// Returns whether a sentinel counts more replicas or sentinels than the text shows.
fn lacks_records(view: &SentinelReplies<'_>, servers: usize) -> bool {
    // A replica with `replica-announced no` is counted, but only its master lists it.
    let replicas = count_records(view, "slave").max(servers as i64 - 1);
    number(view.master, "num-slaves") > Some(replicas)
        || number(view.master, "num-other-sentinels") > Some(count_records(view, "sentinel"))
}

/// Sentinels with the same id take each other's messages for their own, and so never meet.
fn add_shared_ids(picture: &mut Picture) {
    let sharing = sharing_an_id(picture);
    let id = sharing
        .iter()
        .find_map(|&sentinel| picture.nodes[sentinel].field("myid"))
        .map(String::from);
    if id.is_none() {
        return;
    }
    picture.formation = Formation::Replicas;
    for &sentinel in &sharing {
        if let Some(conf) = &mut picture.nodes[sentinel].spec.sentinel {
            Arc::make_mut(conf).myid.clone_from(&id);
        }
    }
    if sharing.iter().filter(|&&sentinel| picture.nodes[sentinel].is_running()).count() > 1 {
        add_fact(picture, GroupFact::SharedId, &sharing);
    }
}

/// Returns the sentinels that share their id with another one. So may the silent ones that a
/// sentinel has never met, although it has found the replicas.
fn sharing_an_id(picture: &Picture) -> Vec<usize> {
    let ids = Vec::from_iter(picture.nodes.iter().filter_map(|node| node.field("myid")));
    let is_shared = |id: &str| ids.iter().filter(|other| **other == id).count() > 1;
    let has_strangers = picture.nodes.iter().any(|node| node.may_be_server);
    if has_strangers
        && ids.len() == 1
        && picture.nodes.iter().any(|node| node.peer_view.was_following)
    {
        return picture.indices_where(PicturedNode::is_sentinel);
    }
    picture.indices_where(|node| node.field("myid").is_some_and(is_shared))
}

fn add_links(picture: &mut Picture, roster: &SentinelRoster<'_>) {
    let is_paused = |node: &PicturedNode| {
        let symptom = Symptom::of(&node.fields);
        node.faults.may_be_paused
            || matches!(symptom, Some(Symptom::Paused | Symptom::PendingFailover))
    };
    for process in picture.indices_where(|node| node.is_running() && !is_paused(node)) {
        for (sentinel, record) in roster.records(process) {
            // A process that has just started was not there when the sentinel last tried.
            let uptime = picture.nodes[process].number("uptime_in_seconds");
            let is_new = uptime.is_some_and(|seconds| seconds < NEW_PROCESS_S);
            if !gets_replies(record) && !is_new {
                picture.cuts.insert((sentinel, process));
            }
        }
    }
    let mut apart = picture.replicas(MASTER);
    apart.retain(|&replica| is_cut_from_master(picture, roster, replica));
    picture.cuts.extend(apart.into_iter().map(|replica| (replica, MASTER)));
}

/// Servers do not report on each other, but a replica's link is down if a cut divides them.
fn is_cut_from_master(picture: &Picture, roster: &SentinelRoster<'_>, replica: usize) -> bool {
    let is_linked = picture.nodes[replica].field("master_link_status") == Some("up")
        && followed(picture, roster, replica) == Some(MASTER);
    let both_run = picture.nodes[replica].is_running() && picture.nodes[MASTER].is_running();
    both_run && !is_linked && missed_by(picture, replica) != missed_by(picture, MASTER)
}

/// Returns the processes that cannot reach a server.
fn missed_by(picture: &Picture, server: usize) -> BTreeSet<usize> {
    picture.cuts.iter().filter(|(_, to)| *to == server).map(|(from, _)| *from).collect()
}

fn followed(picture: &Picture, roster: &SentinelRoster<'_>, replica: usize) -> Option<usize> {
    let node = &picture.nodes[replica];
    if node.field("role") != Some("slave") {
        return None;
    }
    roster.find(Address::of_master(&node.fields))
}

/// Finds out for how long the master has been down, from the sentinel that has got furthest.
fn add_age(picture: &mut Picture, roster: &SentinelRoster<'_>) {
    let master = roster.oldest_view().master;
    let down_after_ms = number(master, "down-after-milliseconds").unwrap_or(DEFAULT_DOWN_AFTER_MS);
    let down_after = Dur::ms(down_after_ms.clamp(1, MAX_SETTING) as u64);
    let opinions = roster.records(MASTER).filter(|(_, record)| has_flag(record, "master"));
    let Some((witness, record)) =
        opinions.max_by_key(|(_, r)| (has_flag(r, "o_down"), time(r, "s-down-time")))
    else {
        return;
    };
    if has_flag(record, "s_down") || !picture.nodes[MASTER].is_running() {
        picture.findings.citation =
            record.get("flags").map(|flags| Citation { witness, line: format!("flags {flags}") });
    }
    let down = time(record, "s-down-time");
    // After ten times down-after-milliseconds, replicas may count as too old.
    picture.replay.age = down_after + down.clamp(SETTLED, down_after * 11 + SETTLED);
    if down < SETTLED
        && let Some(delay) = time_to_mark_down(picture, roster, record, down_after)
    {
        picture.wait_for(delay + SETTLED - down);
    }
}

/// Returns how long the sentinel with this record may still need to mark the master as down.
/// `None` if no failover is to be expected.
fn time_to_mark_down(
    picture: &Picture,
    roster: &SentinelRoster<'_>,
    record: &Fields,
    down_after: Dur,
) -> Option<Dur> {
    let is_failing =
        !picture.nodes[MASTER].is_running() || !gets_replies(record) || is_rejected(record);
    let is_noticed = roster.records(MASTER).all(|(_, record)| has_flag(record, "s_down"));
    let is_final = is_noticed && !picture.nodes[MASTER].is_running() && is_stuck(picture, MASTER);
    let for_silence = (is_failing && !is_final)
        .then(|| down_after.saturating_sub(time(record, "last-ok-ping-reply")));
    // The sentinels will mark a master down that runs as a replica, and may then replace it.
    let for_wrong_role = is_replica(record, roster.evidence).then(|| {
        let has_noticed = record.get("role-reported").is_some_and(|role| role == "slave");
        let noticed = if has_noticed { time(record, "role-reported-time") } else { Dur::ZERO };
        (down_after + WRONG_ROLE_GRACE).saturating_sub(noticed)
    });
    for_silence.max(for_wrong_role)
}

fn add_denials(picture: &mut Picture, roster: &SentinelRoster<'_>) {
    let idle = picture.indices_where(|node| node.faults.lacks_the_master);
    add_fact(picture, GroupFact::NotMonitoring, &idle);
    // A server that cannot save replies to PING with MISCONF, which is a fact of its own.
    if !picture.nodes.iter().any(PicturedNode::has_disk_error) {
        let sentinels =
            picture.indices_where(|node| node.faults.is_rejecting && node.is_sentinel());
        add_fact(picture, GroupFact::RejectedByServers, &sentinels);
        let servers = picture.indices_where(|node| node.faults.is_rejecting && !node.is_sentinel());
        add_fact(picture, GroupFact::RejectingSentinels, &servers);
    }
    let mut denying = picture.indices_where(|node| node.is_running() && !node.is_sentinel());
    denying.retain(|&server| roster.records(server).any(|(_, record)| denies_hello(record)));
    add_fact(picture, GroupFact::DenyingHello, &denying);
}

/// A sentinel that gets its PONG, but has no connection for Pub/Sub, was refused the channel.
fn denies_hello(record: &Fields) -> bool {
    let is_answered = number(record, "last-ping-sent") == Some(0) && !is_rejected(record);
    has_flag(record, "disconnected") && !has_flag(record, "s_down") && is_answered
}

/// Resets the sentinels that do not know all running processes.
fn add_resets(picture: &mut Picture, roster: &SentinelRoster<'_>) {
    let mut forgetful = Vec::new();
    let sharing = sharing_an_id(picture);
    for (sentinel, view) in roster.replies() {
        let mut unknown = picture.indices_where(|node| node.entry.address.is_some());
        unknown.retain(|&process| {
            let cannot_be_found = process == sentinel
                || picture.is_chained(process)
                || sharing.contains(&process) && sharing.contains(&sentinel);
            let is_listed = roster.records(process).any(|(owner, _)| owner == sentinel);
            !cannot_be_found && !is_listed && has_whole_list(view, roster, process)
        });
        // A master that works tells the sentinels about these again.
        let is_found = |&other: &usize| {
            roster.is_sentinel(other) && picture.nodes[other].is_running()
                || picture.is_in_sync(other)
        };
        let works = gets_replies(view.master)
            && !is_rejected(view.master)
            && !is_replica(view.master, roster.evidence);
        if works && unknown.iter().any(is_found) {
            picture.wait_for(LONG_SILENCE);
        }
        if !unknown.is_empty() {
            picture.replay.consequences.push(picture.command(sentinel, "SENTINEL RESET *"));
            forgetful.push(sentinel);
        }
    }
    add_fact(picture, GroupFact::MissingProcesses, &forgetful);
}

/// Returns whether the text has all records of the list in which a process would be.
fn has_whole_list(view: &SentinelReplies<'_>, roster: &SentinelRoster<'_>, process: usize) -> bool {
    if process < roster.servers {
        number(view.master, "num-slaves") == Some(count_records(view, "slave"))
    } else {
        number(view.master, "num-other-sentinels") == Some(count_records(view, "sentinel"))
    }
}

fn count_records(view: &SentinelReplies<'_>, flag: &str) -> i64 {
    view.witness.records.iter().filter(|record| has_flag(record, flag)).count() as i64
}
