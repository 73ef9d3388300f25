//! Reads the picture of a master, its replicas and its sentinels from their replies.

mod node;
pub(super) mod record;
mod roles;
mod roster;

use std::collections::BTreeSet;
use std::sync::Arc;

use super::Assumptions;
use super::causes::is_stuck;
use super::node::{LONG_SILENCE, PicturedNode, Presence};
use super::picture::Picture;
use super::symptom::Symptom;
use crate::base::{Dur, tr};
use crate::what_if::evidence::{Evidence, Fields, HELLO};
use crate::world::plan::Formation;
use record::{address, gets_replies, has_flag, is_rejected, is_replica, number, time};
use roster::{MASTER, SentinelReplies, SentinelRoster};

/// Stands for the real password, so that plans pass it on wherever it would be needed.
const PASSWORD: &str = "password";
/// The largest value of a sentinel's setting that is simulated.
const MAX_SETTING: i64 = 3_600_000;
/// After this time with the master down, a failover has either happened or failed.
const SETTLED: Dur = Dur::secs(10);
/// For how much longer than down-after-milliseconds a master may say that it is a replica.
const WRONG_ROLE_GRACE: Dur = Dur::secs(20);

pub(super) fn picture(evidence: &Evidence, assumed: &Assumptions) -> Option<Picture> {
    let roster = SentinelRoster::of(evidence)?;
    let nodes = (0..roster.addresses.len()).map(|i| node::node(i, &roster, assumed)).collect();
    let mut picture = Picture::new(nodes, Formation::Sentinel);
    picture.acquainted = roster
        .views
        .iter()
        .filter_map(|view| number(view.master, "num-other-sentinels"))
        .max()
        .map(|others| others.max(0) as usize + 1);
    add_shared_ids(&mut picture);
    picture.group = roster.views[0].master.get("name").cloned();
    add_running_failover(&mut picture, &roster);
    picture.is_cut_short = roster.views.iter().all(|view| lacks_records(view, roster.servers));
    add_links(&mut picture, &roster);
    add_age(&mut picture, &roster);
    picture.add_broken_links();
    add_denials(&mut picture, &roster);
    roles::add(&mut picture, &roster);
    add_resets(&mut picture, &roster);
    picture.add_fact(
        |node| node.field("sentinel_tilt") == Some("1"),
        |names| {
            tr!("TILT mode keeps {names} from acting", "{names} 处于 TILT 模式，不会采取任何行动")
        },
    );
    add_signs_of_others(&mut picture, &roster);
    Some(picture)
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
        let name = picture.names(&[server]);
        picture.facts.push(tr!("a failover to {name} is under way", "正在向 {name} 进行故障转移"));
        picture.wait_for(SETTLED);
    }
}

/// Returns whether a sentinel counts more replicas or sentinels than the text shows.
fn lacks_records(view: &SentinelReplies<'_>, servers: usize) -> bool {
    let count = |flag| view.witness.records.iter().filter(|r| has_flag(r, flag)).count() as i64;
    // A replica with `replica-announced no` is counted, but only its master lists it.
    let replicas = count("slave").max(servers as i64 - 1);
    number(view.master, "num-slaves") > Some(replicas)
        || number(view.master, "num-other-sentinels") > Some(count("sentinel"))
}

/// Sentinels with the same id take each other's messages for their own, and so never meet.
fn add_shared_ids(picture: &mut Picture) {
    let twins = twins(picture);
    let id = twins.iter().find_map(|&twin| picture.nodes[twin].field("myid")).map(String::from);
    if id.is_none() {
        return;
    }
    picture.formation = Formation::Replicas;
    for &twin in &twins {
        if let Some(conf) = &mut picture.nodes[twin].spec.sentinel {
            Arc::make_mut(conf).myid.clone_from(&id);
        }
    }
    if twins.iter().filter(|&&twin| picture.nodes[twin].is_running()).count() < 2 {
        return;
    }
    let names = picture.names(&twins);
    picture.facts.push(tr!(
        "{names} have the same `myid`, as if sentinel.conf had been copied, so they do not know each \
         other. Remove that line, and restart them one after the other",
        "{names} 的 `myid` 相同（多半是复制了 sentinel.conf），所以互不认识。\
         请删掉这一行，再逐个重启它们"
    ));
}

/// Returns the sentinels that share their id with another one. So may the silent ones that a
/// sentinel has never met, although it has found the replicas.
fn twins(picture: &Picture) -> Vec<usize> {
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

fn add_signs_of_others(picture: &mut Picture, roster: &SentinelRoster<'_>) {
    // A sentinel only learns of the others from a master that lets it in.
    if roster.views.iter().all(SentinelReplies::is_rejected_by_all) && roster.addresses.len() == 2 {
        return;
    }
    if roster.servers == 1 && !picture.nodes[MASTER].is_running() && !picture.is_cut_short {
        picture.signs_of_others.push(tr!(
            "sentinels forget the replicas after SENTINEL RESET. If there is one, it may have the \
             only copy of the data",
            "执行 SENTINEL RESET 之后，哨兵会忘掉从节点。如果有从节点，它可能存有唯一的一份数据"
        ));
    }
    let known = roster.addresses.len() - roster.servers;
    let is_stopped =
        |node: &&PicturedNode| node.is_sentinel() && node.presence == Presence::Stopped;
    let connected = known - picture.nodes.iter().filter(is_stopped).count();
    let subscribers = picture.nodes.iter().filter_map(|node| node.number(HELLO)).max().unwrap_or(0);
    let quorum = number(roster.views[0].master, "quorum").unwrap_or(0);
    if subscribers > connected as i64 {
        picture.signs_of_others.push(tr!(
            "{subscribers} sentinels are connected to the servers, but only {connected} can be \
             found. `CLIENT LIST TYPE pubsub` on a server shows their hosts",
            "有 {subscribers} 个哨兵连着服务器，却只找得到 {connected} 个。\
             在服务器上执行 `CLIENT LIST TYPE pubsub` 可以看到它们所在的主机"
        ));
    } else if quorum > known as i64 && !picture.is_cut_short {
        picture.signs_of_others.push(tr!(
            "the quorum is {quorum}, but only {known} can be found, so there are probably more \
             sentinels",
            "quorum 是 {quorum}，却只找得到 {known} 个哨兵，所以多半还有别的哨兵"
        ));
    }
    if picture.acquainted == Some(1) && quorum.max(subscribers) > 1 && twins(picture).is_empty() {
        picture.facts.push(tr!(
            "the sentinels do not know each other, as after SENTINEL RESET, or if sentinel.conf was \
             copied with its `myid`",
            "哨兵之间互不认识。执行过 SENTINEL RESET，或者复制 sentinel.conf 时带上了 `myid`，\
             都会这样"
        ));
    }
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
            let is_new = picture.nodes[process].number("uptime_in_seconds").is_some_and(|s| s < 2);
            if !gets_replies(record) && !is_new {
                picture.cuts.insert((sentinel, process));
            }
        }
    }
    // Servers do not report on each other, but a replica's link is down if a cut divides them.
    let sides = |node: usize| -> BTreeSet<usize> {
        picture.cuts.iter().filter(|(_, to)| *to == node).map(|(from, _)| *from).collect()
    };
    let is_apart = |&replica: &usize| {
        picture.nodes[replica].is_running()
            && picture.nodes[MASTER].is_running()
            && sides(replica) != sides(MASTER)
            && (picture.nodes[replica].field("master_link_status") != Some("up")
                || followed(picture, roster, replica) != Some(MASTER))
    };
    let apart: Vec<usize> = (1..roster.servers).filter(is_apart).collect();
    picture.cuts.extend(apart.into_iter().map(|replica| (replica, MASTER)));
}

fn followed(picture: &Picture, roster: &SentinelRoster<'_>, replica: usize) -> Option<usize> {
    let node = &picture.nodes[replica];
    if node.field("role") != Some("slave") {
        return None;
    }
    roster.find(address(&node.fields, "master_host", "master_port"))
}

fn add_age(picture: &mut Picture, roster: &SentinelRoster<'_>) {
    let master = roster.views[0].master;
    let down_after_ms = number(master, "down-after-milliseconds").unwrap_or(30_000);
    let down_after = Dur::ms(down_after_ms.clamp(1, MAX_SETTING) as u64);
    let opinions = roster.records(MASTER).filter(|(_, record)| has_flag(record, "master"));
    let Some((witness, record)) =
        opinions.max_by_key(|(_, r)| (has_flag(r, "o_down"), time(r, "s-down-time")))
    else {
        return;
    };
    if has_flag(record, "s_down") || !picture.nodes[MASTER].is_running() {
        picture.citation = record.get("flags").map(|flags| (witness, format!("flags {flags}")));
    }
    let down = time(record, "s-down-time");
    // After ten times down-after-milliseconds, replicas may count as too old.
    picture.replay.age = down_after + down.clamp(SETTLED, down_after * 11 + SETTLED);
    let is_failing =
        !picture.nodes[MASTER].is_running() || !gets_replies(record) || is_rejected(record);
    let is_noticed = roster.records(MASTER).all(|(_, record)| has_flag(record, "s_down"));
    let is_final = is_noticed && !picture.nodes[MASTER].is_running() && is_stuck(picture, MASTER);
    if is_failing && down < SETTLED && !is_final {
        let undetected = down_after.saturating_sub(time(record, "last-ok-ping-reply"));
        picture.wait_for(undetected + SETTLED - down);
    }
    // The sentinels will mark a master down that runs as a replica, and may then replace it.
    if is_replica(record, roster.evidence) && down < SETTLED {
        let has_noticed = record.get("role-reported").is_some_and(|role| role == "slave");
        let noticed = if has_noticed { time(record, "role-reported-time") } else { Dur::ZERO };
        picture.wait_for((down_after + WRONG_ROLE_GRACE).saturating_sub(noticed) + SETTLED - down);
    }
}

fn add_refused_logins(picture: &mut Picture) {
    picture.add_fact(
        |node| node.faults.is_rejecting && node.is_sentinel(),
        |names| {
            tr!(
                "the servers reply to {names} with an error, as with a wrong auth-pass or in \
                 protected mode",
                "服务器对 {names} 回复的是错误，auth-pass 不对或开启了保护模式时就会这样"
            )
        },
    );
    picture.add_fact(|node| node.faults.is_rejecting && !node.is_sentinel(), |names| {
        tr!(
            "the sentinels get an error from {names}, as with a wrong auth-pass or in protected mode",
            "哨兵从 {names} 收到的是错误回复，auth-pass 不对或开启了保护模式时就会这样"
        )
    });
}

fn add_denials(picture: &mut Picture, roster: &SentinelRoster<'_>) {
    picture.add_fact(
        |node| node.faults.lacks_the_master,
        |names| {
            tr!(
                "the master is not monitored by {names}, as after SENTINEL REMOVE",
                "{names} 没有监控这个主节点，执行 SENTINEL REMOVE 之后就会这样"
            )
        },
    );
    // A server that cannot save replies to PING with MISCONF, which is a fact of its own.
    if !picture.nodes.iter().any(PicturedNode::has_disk_error) {
        add_refused_logins(picture);
    }
    // A sentinel that gets its PONG, but has no connection for Pub/Sub, was refused the channel.
    let is_deaf = |record: &Fields| {
        let is_answered = number(record, "last-ping-sent") == Some(0) && !is_rejected(record);
        has_flag(record, "disconnected") && !has_flag(record, "s_down") && is_answered
    };
    let mut deaf = picture.indices_where(|node| node.is_running() && !node.is_sentinel());
    deaf.retain(|&server| roster.records(server).any(|(_, record)| is_deaf(record)));
    if !deaf.is_empty() {
        let names = picture.names(&deaf);
        picture.facts.push(tr!(
            "{names} stay `disconnected` despite replies to PING, as when an ACL denies the \
             channel __sentinel__:hello. Sentinels do not promote such a replica",
            "{names} 能回复 PING，却一直是 `disconnected`，ACL 禁止 __sentinel__:hello 频道时就会\
             这样。哨兵不会提升这样的从节点"
        ));
    }
}

/// Resets the sentinels that do not know all running processes.
fn add_resets(picture: &mut Picture, roster: &SentinelRoster<'_>) {
    let mut forgetful = Vec::new();
    let twins = twins(picture);
    for (view, &sentinel) in roster.views.iter().zip(&roster.owners) {
        let is_unknown = |process: usize| {
            let count = if process < roster.servers { "num-slaves" } else { "num-other-sentinels" };
            let kind = if process < roster.servers { "slave" } else { "sentinel" };
            let listed =
                view.witness.records.iter().filter(|record| has_flag(record, kind)).count();
            let is_listed = roster.records(process).any(|(owner, _)| owner == sentinel);
            let is_twin = twins.contains(&process) && twins.contains(&sentinel);
            process != sentinel
                && !is_twin
                && !is_listed
                && number(view.master, count) == Some(listed as i64)
        };
        let mut unknown = picture.indices_where(|node| node.entry.address.is_some());
        unknown.retain(|&process| is_unknown(process) && !picture.is_chained(process));
        // A master that works tells the sentinels about these again.
        let is_found = |&other: &usize| {
            other >= roster.servers && picture.nodes[other].is_running()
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
    if !forgetful.is_empty() {
        let names = picture.names(&forgetful);
        picture.facts.push(tr!("not all processes are known to {names}", "{names} 不认识全部进程"));
    }
}
