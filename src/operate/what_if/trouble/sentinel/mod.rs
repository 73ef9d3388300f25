//! Reads the state of a master, its replicas and its sentinels from their replies.

mod node;
pub(super) mod record;
mod roles;
mod roster;
mod unlisted;

use std::collections::BTreeSet;
use std::sync::Arc;

use super::Assumptions;
use super::deployment::{Citation, Deployment};
use super::node::{LONG_SILENCE, ObservedNode};
use super::symptom::Symptom;
use super::takeover::is_stuck;
use crate::what_if::evidence::{Evidence, Fields, RecordFlag, Role};
use engine::base::{Dur, tr};
use engine::world::plan::Formation;
use record::{gets_replies, is_rejected, is_replica, time};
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

pub(super) fn read_deployment(evidence: &Evidence, assumed: &Assumptions) -> Option<Deployment> {
    let roster = SentinelRoster::of(evidence)?;
    let nodes = (0..roster.addresses.len()).map(|i| node::node(i, &roster, assumed)).collect();
    let mut deployment = Deployment::new(nodes, Formation::Sentinel);
    deployment.most_known_sentinels = most_known_sentinels(&roster);
    add_shared_ids(&mut deployment);
    deployment.group = roster.oldest_view().master.text("name").map(String::from);
    add_running_failover(&mut deployment, &roster);
    deployment.is_cut_short =
        roster.views.iter().all(|view| lacks_records(view, roster.server_count));
    add_links(&mut deployment, &roster);
    add_age(&mut deployment, &roster);
    deployment.add_broken_links();
    add_denials(&mut deployment, &roster);
    roles::add(&mut deployment, &roster);
    add_resets(&mut deployment, &roster);
    let tilted = deployment.indices_where(|node| node.fields.flag("sentinel_tilt") == Some(true));
    deployment.add_fact_about(&tilted, |names| {
        tr!("TILT mode keeps {names} from acting", "{names} 处于 TILT 模式，不会采取任何行动")
    });
    unlisted::add(&mut deployment, &roster);
    Some(deployment)
}

/// Returns the most sentinels that one of them knows, including itself.
fn most_known_sentinels(roster: &SentinelRoster<'_>) -> Option<usize> {
    let counts = roster.views.iter().filter_map(|view| view.master.number("num-other-sentinels"));
    let others = counts.max()?;
    Some(others.max(0) as usize + 1)
}

fn add_running_failover(deployment: &mut Deployment, roster: &SentinelRoster<'_>) {
    let evidence = roster.evidence;
    let is_promoted = |&server: &usize| {
        let mut records = roster.records(server);
        records.any(|(_, record)| record.has(RecordFlag::Promoted) && !is_replica(record, evidence))
    };
    if let Some(server) = (0..roster.server_count).find(is_promoted)
        && roster.views.iter().all(|view| roster.named_by(view) != Some(server))
    {
        deployment.add_fact_about(&[server], |names| {
            tr!("a failover to {names} is under way", "正在向 {names} 进行故障转移")
        });
        deployment.wait_for(SETTLED);
    }
}

/// Returns whether a sentinel counts more replicas or sentinels than the text shows.
fn lacks_records(view: &SentinelReplies<'_>, servers: usize) -> bool {
    // A replica with `replica-announced no` is counted, but only its master lists it.
    let replicas = count_records(view, RecordFlag::Replica).max(servers as i64 - 1);
    view.master.number("num-slaves") > Some(replicas)
        || view.master.number("num-other-sentinels")
            > Some(count_records(view, RecordFlag::Sentinel))
}

/// Sentinels with the same id take each other's messages for their own, and so never meet.
fn add_shared_ids(deployment: &mut Deployment) {
    let sharing = sharing_an_id(deployment);
    let id = sharing
        .iter()
        .find_map(|&sentinel| deployment.nodes[sentinel].field("myid"))
        .map(String::from);
    if id.is_none() {
        return;
    }
    deployment.formation = Formation::Replicas;
    for &sentinel in &sharing {
        if let Some(conf) = &mut deployment.nodes[sentinel].spec.sentinel {
            Arc::make_mut(conf).myid.clone_from(&id);
        }
    }
    if sharing.iter().filter(|&&sentinel| deployment.nodes[sentinel].is_running()).count() > 1 {
        deployment.add_fact_about(&sharing, |names| {
            tr!(
                "{names} have the same `myid`, as if sentinel.conf had been copied, so they \
                 do not know each other. Remove that line, and restart them one after the other",
                "{names} 的 `myid` 相同（复制 sentinel.conf 就会这样），所以互不认识。\
                 请删掉这一行，再逐个重启它们"
            )
        });
    }
}

/// Returns the sentinels that share their id with another one. So may the silent ones that a
/// sentinel has never met, although it has found the replicas.
fn sharing_an_id(deployment: &Deployment) -> Vec<usize> {
    let ids = Vec::from_iter(deployment.nodes.iter().filter_map(|node| node.field("myid")));
    let is_shared = |id: &str| ids.iter().filter(|other| **other == id).count() > 1;
    let has_strangers = deployment.nodes.iter().any(|node| node.may_be_server);
    if has_strangers
        && ids.len() == 1
        && deployment.nodes.iter().any(|node| node.peer_view.was_following)
    {
        return deployment.indices_where(ObservedNode::is_sentinel);
    }
    deployment.indices_where(|node| node.field("myid").is_some_and(is_shared))
}

fn add_links(deployment: &mut Deployment, roster: &SentinelRoster<'_>) {
    let is_paused = |node: &ObservedNode| {
        let symptom = Symptom::of(&node.fields);
        node.faults.may_be_paused
            || matches!(symptom, Some(Symptom::Paused | Symptom::PendingFailover))
    };
    for process in deployment.indices_where(|node| node.is_running() && !is_paused(node)) {
        for (sentinel, record) in roster.records(process) {
            // A process that has just started was not there when the sentinel last tried.
            let uptime = deployment.nodes[process].number("uptime_in_seconds");
            let is_new = uptime.is_some_and(|seconds| seconds < NEW_PROCESS_S);
            if !gets_replies(record) && !is_new {
                deployment.cuts.insert((sentinel, process));
            }
        }
    }
    let mut apart = deployment.replicas(MASTER);
    apart.retain(|&replica| is_cut_from_master(deployment, roster, replica));
    deployment.cuts.extend(apart.into_iter().map(|replica| (replica, MASTER)));
}

/// Servers do not report on each other, but a replica's link is down if a cut divides them.
fn is_cut_from_master(
    deployment: &Deployment,
    roster: &SentinelRoster<'_>,
    replica: usize,
) -> bool {
    let is_linked = deployment.nodes[replica].fields.flag("master_link_status") == Some(true)
        && followed(deployment, roster, replica) == Some(MASTER);
    let both_run = deployment.nodes[replica].is_running() && deployment.nodes[MASTER].is_running();
    both_run && !is_linked && missed_by(deployment, replica) != missed_by(deployment, MASTER)
}

/// Returns the processes that cannot reach a server.
fn missed_by(deployment: &Deployment, server: usize) -> BTreeSet<usize> {
    deployment.cuts.iter().filter(|(_, to)| *to == server).map(|(from, _)| *from).collect()
}

fn followed(deployment: &Deployment, roster: &SentinelRoster<'_>, replica: usize) -> Option<usize> {
    let node = &deployment.nodes[replica];
    if !node.is_replica() {
        return None;
    }
    roster.find(node.fields.master())
}

/// Finds out for how long the master has been down, from the sentinel that has got furthest.
fn add_age(deployment: &mut Deployment, roster: &SentinelRoster<'_>) {
    let master = roster.oldest_view().master;
    let down_after_ms = master.number("down-after-milliseconds").unwrap_or(DEFAULT_DOWN_AFTER_MS);
    let down_after = Dur::ms(down_after_ms.clamp(1, MAX_SETTING) as u64);
    let opinions = roster.records(MASTER).filter(|(_, record)| record.has(RecordFlag::Master));
    let Some((witness, record)) =
        opinions.max_by_key(|(_, r)| (r.has(RecordFlag::ObjectivelyDown), time(r, "s-down-time")))
    else {
        return;
    };
    if record.has(RecordFlag::SubjectivelyDown) || !deployment.nodes[MASTER].is_running() {
        deployment.findings.citation =
            record.text("flags").map(|flags| Citation { witness, line: format!("flags {flags}") });
    }
    let down = time(record, "s-down-time");
    // After ten times down-after-milliseconds, replicas may count as too old.
    deployment.replay.age = down_after + down.clamp(SETTLED, down_after * 11 + SETTLED);
    if down < SETTLED
        && let Some(delay) = time_to_mark_down(deployment, roster, record, down_after)
    {
        deployment.wait_for(delay + SETTLED - down);
    }
}

/// Returns how long the sentinel with this record may still need to mark the master as down.
/// `None` if no failover is to be expected.
fn time_to_mark_down(
    deployment: &Deployment,
    roster: &SentinelRoster<'_>,
    record: &Fields,
    down_after: Dur,
) -> Option<Dur> {
    let is_failing =
        !deployment.nodes[MASTER].is_running() || !gets_replies(record) || is_rejected(record);
    let is_noticed =
        roster.records(MASTER).all(|(_, record)| record.has(RecordFlag::SubjectivelyDown));
    let is_final =
        is_noticed && !deployment.nodes[MASTER].is_running() && is_stuck(deployment, MASTER);
    let for_silence = (is_failing && !is_final)
        .then(|| down_after.saturating_sub(time(record, "last-ok-ping-reply")));
    // The sentinels will mark a master down that runs as a replica, and may then replace it.
    let for_wrong_role = is_replica(record, roster.evidence).then(|| {
        let has_noticed = record.role() == Some(Role::Replica);
        let noticed = if has_noticed { time(record, "role-reported-time") } else { Dur::ZERO };
        (down_after + WRONG_ROLE_GRACE).saturating_sub(noticed)
    });
    for_silence.max(for_wrong_role)
}

fn add_denials(deployment: &mut Deployment, roster: &SentinelRoster<'_>) {
    let idle = deployment.indices_where(|node| node.faults.lacks_the_master);
    deployment.add_fact_about(&idle, |names| {
        tr!(
            "the master is not monitored by {names}, as after SENTINEL REMOVE",
            "{names} 没有监控这个主节点，执行 SENTINEL REMOVE 之后就会这样"
        )
    });
    // A server that cannot save replies to PING with MISCONF, which is a fact of its own.
    if !deployment.nodes.iter().any(ObservedNode::has_disk_error) {
        let sentinels =
            deployment.indices_where(|node| node.faults.is_rejecting && node.is_sentinel());
        deployment.add_fact_about(&sentinels, |names| {
            tr!(
                "the servers reply to {names} with an error, as with a wrong auth-pass or in \
                 protected mode",
                "服务器对 {names} 回复的是错误，auth-pass 不对或开启了保护模式时就会这样"
            )
        });
        let servers =
            deployment.indices_where(|node| node.faults.is_rejecting && !node.is_sentinel());
        deployment.add_fact_about(&servers, |names| {
            tr!(
                "the sentinels get an error from {names}, as with a wrong auth-pass or in \
                 protected mode",
                "哨兵从 {names} 收到的是错误回复，auth-pass 不对或开启了保护模式时就会这样"
            )
        });
    }
    let mut denying = deployment.indices_where(|node| node.is_running() && !node.is_sentinel());
    denying.retain(|&server| roster.records(server).any(|(_, record)| denies_hello(record)));
    deployment.add_fact_about(&denying, |names| {
        tr!(
            "{names} stay `disconnected` despite replies to PING, as when an ACL denies the \
             channel __sentinel__:hello. Sentinels do not promote such a replica",
            "{names} 能回复 PING，却一直是 `disconnected`，ACL 禁止 __sentinel__:hello 频道时就会\
             这样。哨兵不会提升这样的从节点"
        )
    });
}

/// A sentinel that gets its PONG, but has no connection for Pub/Sub, was refused the channel.
fn denies_hello(record: &Fields) -> bool {
    let is_answered = record.number("last-ping-sent") == Some(0) && !is_rejected(record);
    record.has(RecordFlag::Disconnected) && !record.has(RecordFlag::SubjectivelyDown) && is_answered
}

/// Resets the sentinels that do not know all running processes.
fn add_resets(deployment: &mut Deployment, roster: &SentinelRoster<'_>) {
    let mut forgetful = Vec::new();
    let sharing = sharing_an_id(deployment);
    for (sentinel, view) in roster.replies() {
        let mut unknown = deployment.indices_where(|node| node.contact.address.is_some());
        unknown.retain(|&process| {
            let cannot_be_found = process == sentinel
                || deployment.is_chained(process)
                || sharing.contains(&process) && sharing.contains(&sentinel);
            let is_listed = roster.records(process).any(|(owner, _)| owner == sentinel);
            !cannot_be_found && !is_listed && has_whole_list(view, roster, process)
        });
        // A master that works tells the sentinels about these again.
        let is_found = |&other: &usize| {
            roster.is_sentinel(other) && deployment.nodes[other].is_running()
                || deployment.is_in_sync(other)
        };
        let works = gets_replies(view.master)
            && !is_rejected(view.master)
            && !is_replica(view.master, roster.evidence);
        if works && unknown.iter().any(is_found) {
            deployment.wait_for(LONG_SILENCE);
        }
        if !unknown.is_empty() {
            deployment.replay.consequences.push(deployment.command(sentinel, "SENTINEL RESET *"));
            forgetful.push(sentinel);
        }
    }
    deployment.add_fact_about(&forgetful, |names| {
        tr!("not all processes are known to {names}", "{names} 不认识全部进程")
    });
}

/// Returns whether the text has all records of the list in which a process would be.
fn has_whole_list(view: &SentinelReplies<'_>, roster: &SentinelRoster<'_>, process: usize) -> bool {
    if process < roster.server_count {
        view.master.number("num-slaves") == Some(count_records(view, RecordFlag::Replica))
    } else {
        view.master.number("num-other-sentinels") == Some(count_records(view, RecordFlag::Sentinel))
    }
}

fn count_records(view: &SentinelReplies<'_>, flag: RecordFlag) -> i64 {
    view.witness.records.iter().filter(|record| record.has(flag)).count() as i64
}
