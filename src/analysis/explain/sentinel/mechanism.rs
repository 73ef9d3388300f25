//! Explains unusual Sentinel failover attempts, such as those with rival candidates, too few votes
//! or TILT mode.

use std::collections::BTreeSet;

use super::Vote;
use super::attempt::{
    AttemptContext, epoch_of, known_sentinels, ms_reported_as_replica, name_at, node_at,
    sentinel_event, thought, votes_needed,
};
use super::suspicion::Suspicion;
use crate::analysis::explain::story::{earlier_by, stops_process};
use engine::base::{Dur, SimTime, listed, tr};
use engine::trace::sentinel::{Kind, Place};
use engine::trace::{Event, Fact, HostId, thought::SentinelThought};

/// Events less than this far apart count as simultaneous. For example, if two sentinels start
/// attempts within this time, neither knew of the other's attempt.
const SIMULTANEOUS_WITHIN: Dur = Dur::ms(200);
/// How long another sentinel's reply remains valid. redis:
/// sentinelAskMasterStateToOtherSentinels @7.0.15
const REPLY_VALIDITY: Dur = Dur::secs(5);

/// An unusual circumstance of an attempt.
pub(super) enum Circumstance {
    /// The master was considered down for being a replica. `None` if it always was one.
    MasterIsReplica(Option<Demotion>),
    MasterRan(FalseAlarm),
    /// Several sentinels started at almost the same time.
    Rivals {
        names: Vec<String>,
        apart: Dur,
        leader: Option<HostId>,
    },
    NoMajority {
        needed: usize,
        known: usize,
        up: usize,
    },
    Tilt {
        names: Vec<String>,
    },
    /// These sentinels left TILT mode between the first suspicion and the attempt.
    TiltEnded {
        names: Vec<String>,
    },
    /// The failover hangs because its promoted replica went down.
    SuccessorDied {
        after: Dur,
    },
    /// The selected replica could not be promoted, because it was loading its data.
    ReplicaLoading(HostId),
}

/// Why the candidate considered a reachable master down.
pub(super) struct FalseAlarm {
    silent: Dur,
    /// The time since it switched to this master, if it has not heard from it since.
    since_switch: Option<Dur>,
    /// The sentinels whose answers about the previous master counted for the quorum.
    outdated: Vec<String>,
}

/// How the monitored master became a replica.
pub(super) struct Demotion {
    at: SimTime,
    new_master: Place,
    by: Demoter,
    /// For how long there was no master, if the two nodes followed each other.
    without_master: Option<Dur>,
}

#[derive(Clone, Copy)]
enum Demoter {
    Command,
    /// `epoch` is that of its own failover, if that had promoted the new master.
    Sentinel {
        host: HostId,
        epoch: Option<u64>,
    },
}

pub(super) fn circumstances(cx: &AttemptContext<'_>, votes: &[Vote]) -> Vec<Circumstance> {
    let all = [
        running_master(cx),
        rivals(cx),
        missing_majority(cx, votes),
        tilt(cx),
        dead_successor(cx),
        loading_replica(cx),
    ];
    all.into_iter().flatten().collect()
}

/// Returns the sentences about what did harm. Rivals do none if one of them is elected.
pub(super) fn remarks(cx: &AttemptContext<'_>, circumstances: &[Circumstance]) -> Vec<String> {
    let harmful = circumstances
        .iter()
        .filter(|it| !matches!(it, Circumstance::Rivals { leader: Some(_), .. }));
    harmful.chain(&end_of_tilt(cx)).map(|it| it.describe(cx)).collect()
}

fn running_master(cx: &AttemptContext<'_>) -> Option<Circumstance> {
    let master = node_at(cx.story, cx.master)?;
    let &Suspicion { at, silent_ms, .. } = cx.suspicions.iter().find(|s| s.by == cx.by)?;
    if at > cx.began || cx.story.is_unreachable(master, at) {
        return None;
    }
    if ms_reported_as_replica(cx, cx.by).is_some() {
        return Some(Circumstance::MasterIsReplica(demotion(cx, master, at)));
    }
    let silent = Dur::ms(silent_ms.unwrap_or(0).max(0) as u64);
    let switch =
        latest_first(cx, at).find(|e| e.host == cx.by && cx.event(e, Kind::Switch).is_some());
    let since_switch =
        switch.map(|e| at.since(e.at)).filter(|ago| *ago < silent + SIMULTANEOUS_WITHIN);
    if since_switch.is_none() && silent == Dur::ZERO {
        return None;
    }
    let outdated = outdated_opinions(cx, at);
    Some(Circumstance::MasterRan(FalseAlarm { silent, since_switch, outdated }))
}

fn latest_first<'a>(cx: &AttemptContext<'a>, until: SimTime) -> impl Iterator<Item = &'a Event> {
    cx.story.events(SimTime::ZERO, until).rev()
}

fn outdated_opinions(cx: &AttemptContext<'_>, suspected: SimTime) -> Vec<String> {
    for e in cx.story.events(suspected, cx.began).filter(|e| e.host == cx.by) {
        if let Some(SentinelThought::Opinions { group, yes }) = thought(e)
            && **group == *cx.group
        {
            let outdated = yes.iter().filter(|opinion| opinion.about != cx.master);
            return outdated.map(|opinion| cx.story.sentinel_name(&opinion.of)).collect();
        }
    }
    Vec::new()
}

fn demotion(cx: &AttemptContext<'_>, node: HostId, until: SimTime) -> Option<Demotion> {
    let hands_over = |e: &Event| e.host == node && matches!(e.fact, Fact::FailoverRequested { .. });
    let has_handed_over = latest_first(cx, until).any(hands_over);
    let (at, new_master) = latest_first(cx, until).find_map(|e| match e.fact {
        Fact::ReplicaofEnabled { ip, port, .. } if e.host == node => {
            Some((e.at, Place { ip, port }))
        }
        Fact::ConnectingToMaster { ip, port, again: false }
            if e.host == node && has_handed_over =>
        {
            Some((e.at, Place { ip, port }))
        }
        _ => None,
    })?;
    let mut without_master = None;
    if master_of(cx, new_master, at) == Some(node) {
        let mut later = cx.story.events(at, cx.story.end());
        let promotion = later.find(|e| matches!(e.fact, Fact::MasterModeEnabled { .. }));
        without_master = promotion.map(|e| e.at.since(at));
    }
    Some(Demotion { at, new_master, by: demoter(cx, node, at, new_master), without_master })
}

fn demoter(cx: &AttemptContext<'_>, node: HostId, at: SimTime, new_master: Place) -> Demoter {
    // A sentinel that turns a node into a replica records one of these events at the same time.
    let kinds =
        [Kind::ConvertToSlave, Kind::FixSlaveConfig, Kind::ReconfSent, Kind::ReconfSentBestEffort];
    for e in latest_first(cx, at).take_while(|e| at.since(e.at) < SIMULTANEOUS_WITHIN) {
        if let Some(logged) = sentinel_event(e)
            && kinds.contains(&logged.event)
            && let Some(about) = &logged.about
            && node_at(cx.story, about.at) == Some(node)
        {
            let epoch = epoch_of_own_failover(cx, e.host, at, new_master);
            return Demoter::Sentinel { host: e.host, epoch };
        }
    }
    Demoter::Command
}

/// Returns the node that a server had been told to follow, unless it was promoted since.
fn master_of(cx: &AttemptContext<'_>, server: Place, at: SimTime) -> Option<HostId> {
    let host = node_at(cx.story, server)?;
    for e in latest_first(cx, at).filter(|e| e.host == host) {
        match e.fact {
            Fact::ReplicaofEnabled { ip, port, .. } => {
                return node_at(cx.story, Place { ip, port });
            }
            Fact::MasterModeEnabled { .. } => break,
            _ => {}
        }
    }
    None
}

/// Returns the epoch of the sentinel's last failover before `until`, provided that failover
/// promoted the node at `to`.
fn epoch_of_own_failover(
    cx: &AttemptContext<'_>,
    by: HostId,
    until: SimTime,
    to: Place,
) -> Option<u64> {
    let mut own = latest_first(cx, until).filter(|e| e.host == by).filter_map(sentinel_event);
    let promoted = own.find(|x| x.event == Kind::Promoted)?.about.as_ref()?.at;
    if promoted != to {
        return None;
    }
    own.skip_while(|x| x.event != Kind::TryFailover).find_map(epoch_of)
}

fn loading_replica(cx: &AttemptContext<'_>) -> Option<Circumstance> {
    if cx.time_of(Kind::Promoted).is_some() {
        return None;
    }
    let sent = cx.time_of(Kind::WaitPromotion)?;
    let host = node_at(cx.story, cx.promoted?)?;
    let starts =
        |e: &&Event| e.host == host && matches!(e.fact, Fact::Started { .. } | Fact::Ready { .. });
    let last = cx.story.events(SimTime::ZERO, sent).rfind(starts)?;
    matches!(last.fact, Fact::Started { .. }).then_some(Circumstance::ReplicaLoading(host))
}

fn rivals(cx: &AttemptContext<'_>) -> Option<Circumstance> {
    let from = earlier_by(cx.began, SIMULTANEOUS_WITHIN);
    let is_attempt = |e: &&Event| cx.event(e, Kind::TryFailover).is_some();
    let attempts: Vec<&Event> =
        cx.story.events(from, cx.began + SIMULTANEOUS_WITHIN).filter(is_attempt).collect();
    let [first, .., last] = attempts[..] else { return None };
    let mut names: Vec<String> = attempts.iter().map(|e| cx.name(e.host)).collect();
    names.sort();
    let election = cx.story.events(from, cx.ended).find(|e| cx.event(e, Kind::Elected).is_some());
    let leader = election.map(|e| e.host);
    Some(Circumstance::Rivals { names, apart: last.at.since(first.at), leader })
}

fn missing_majority(cx: &AttemptContext<'_>, votes: &[Vote]) -> Option<Circumstance> {
    cx.time_of(Kind::AbortNotElected)?;
    let running = cx.story.running(cx.began);
    let up = votes.iter().filter(|v| running.contains(&v.of)).count();
    let needed = votes_needed(cx)? as usize;
    let known = known_sentinels(cx, votes);
    (up < needed).then_some(Circumstance::NoMajority { needed, known, up })
}

fn tilt(cx: &AttemptContext<'_>) -> Option<Circumstance> {
    let names = Vec::from_iter(cx.story.in_tilt(cx.began).into_iter().map(|host| cx.name(host)));
    if names.is_empty() { None } else { Some(Circumstance::Tilt { names }) }
}

fn end_of_tilt(cx: &AttemptContext<'_>) -> Option<Circumstance> {
    let suspected = cx.suspicions.first()?.at;
    let leaves = |e: &&Event| sentinel_event(e).is_some_and(|x| x.event == Kind::TiltOver);
    let names: BTreeSet<String> =
        cx.story.events(suspected, cx.began).filter(leaves).map(|e| cx.name(e.host)).collect();
    if names.is_empty() {
        None
    } else {
        Some(Circumstance::TiltEnded { names: Vec::from_iter(names) })
    }
}

fn dead_successor(cx: &AttemptContext<'_>) -> Option<Circumstance> {
    if cx.time_of(Kind::End).is_some() {
        return None;
    }
    let promoted = cx.time_of(Kind::Promoted)?;
    let host = node_at(cx.story, cx.promoted?)?;
    let died =
        cx.story.events(promoted, cx.ended).find(|e| e.host == host && stops_process(&e.fact))?;
    Some(Circumstance::SuccessorDied { after: died.at.since(promoted) })
}

impl Circumstance {
    pub fn describe(&self, cx: &AttemptContext<'_>) -> String {
        let name = name_at(cx.story, cx.master);
        let candidate = cx.name(cx.by);
        match self {
            Self::MasterIsReplica(demotion) => tr!(
                "{name} is running, but it is a replica. A master that reports to be a replica for \
                 longer than down-after-milliseconds + 2 x 10 s is seen as down. {}",
                "{name} 在运行，但它是从节点。\
                 主节点自称从节点的时间超过 down-after-milliseconds + 2 × 10 s，\
                 就会被判定下线。{}",
                describe_demotion(cx, demotion.as_ref(), &name)
            ),
            Self::MasterRan(alarm) => describe_false_alarm(alarm, &name, &candidate),
            Self::Rivals { names, apart, leader } => {
                let names = listed(names);
                let apart = apart.rounded();
                match *leader {
                    Some(leader) => tr!(
                        "{names} started within {apart}, but {} still got enough votes.",
                        "{names} 在 {apart} 之内先后发起，但 {} 仍得到了足够的票。",
                        cx.name(leader)
                    ),
                    None => tr!(
                        "Split vote: {names} started within {apart}, and each voted for itself.",
                        "选票被瓜分：{names} 在 {apart} 之内先后发起，各自投给了自己。"
                    ),
                }
            }
            Self::NoMajority { needed, known, up } => tr!(
                "No majority: {needed} votes were needed, but only {up} of the {known} sentinels \
                 that {candidate} knew could vote.",
                "达不到多数：需要 {needed} 票，但当时 {candidate} 知道的 {known} 个哨兵中\
                 只有 {up} 个能投票。"
            ),
            Self::Tilt { names } => tr!(
                "TILT: {} only watched. In TILT a sentinel answers that no master is down, but it \
                 still votes.",
                "TILT：{} 只观察，不行动。处于 TILT 模式的哨兵总是回答主节点没有下线，但仍会投票。",
                listed(names)
            ),
            Self::TiltEnded { names } => {
                let names = listed(names);
                tr!(
                    "While in TILT, {names} could not report the failure.",
                    "{names} 处于 TILT 模式期间无法报告这次故障。"
                )
            }
            Self::SuccessorDied { after } => tr!(
                "The new master went down {} after its promotion: while it is down the failover \
                 does not end, not even by failover-timeout. Sentinels that already know it as the \
                 master start the next failover.",
                "新的主节点在提升后 {} 下线。只要它不恢复，这次故障转移就不会结束，\
                 failover-timeout 也不起作用。已经认它为主节点的哨兵会发起下一次故障转移。",
                after.rounded()
            ),
            &Self::ReplicaLoading(host) => tr!(
                "{} was loading its dump and answered LOADING to REPLICAOF NO ONE, so it stayed a \
                 replica.",
                "{} 正在加载快照，对 REPLICAOF NO ONE 回复了 LOADING，所以仍是从节点。",
                cx.name(host)
            ),
        }
    }
}

fn describe_false_alarm(alarm: &FalseAlarm, name: &str, by: &str) -> String {
    let FalseAlarm { silent, since_switch, outdated } = alarm;
    let mut sentences = vec![match since_switch {
        Some(ago) => tr!(
            "{name} was running, but {by} had not heard from it since it switched to it {} \
             earlier. A sentinel reconnects at most once per second.",
            "{name} 在运行，但 {by} 在 {} 前切换到它之后一直没有收到它的消息。\
             哨兵每秒最多重连一次。",
            ago.rounded()
        ),
        None => tr!(
            "When {by} suspected it, {name} was running, but had given no valid reply for {}.",
            "{by} 怀疑 {name} 时，它在运行，但已有 {} 没有给出有效回复。",
            silent.rounded()
        ),
    }];
    if !outdated.is_empty() {
        sentences.push(tr!(
            "The quorum was reached with answers about the old master from {}, which stay valid \
             for {}.",
            "凑够 quorum 靠的是 {} 此前关于旧主节点的答复，这些答复在 {} 内一直有效。",
            listed(outdated),
            REPLY_VALIDITY.rounded()
        ));
    }
    sentences.join(&tr!(" ", ""))
}

fn describe_demotion(cx: &AttemptContext<'_>, demotion: Option<&Demotion>, name: &str) -> String {
    let Some(demotion) = demotion else {
        return tr!(
            "{name} was a replica from the start: `sentinel monitor` should name its master.",
            "{name} 从一开始就是从节点：`sentinel monitor` 应当指向它的主节点。"
        );
    };
    let new = name_at(cx.story, demotion.new_master);
    let when = demotion.at.since(cx.story.trace.time_zero()).rounded();
    let mut text = match demotion.by {
        Demoter::Command => tr!(
            "A command made {name} a replica of {new} at {when}.",
            "在 {when} 时，一条命令把 {name} 改成了 {new} 的从节点。"
        ),
        Demoter::Sentinel { host, epoch } => {
            let by = cx.name(host);
            let why = match epoch {
                Some(epoch) => tr!(
                    "its own failover, in epoch {epoch}, had made {new} the master",
                    "它自己在纪元 {epoch} 的故障转移已把 {new} 提升为主节点"
                ),
                None => tr!("it still knew {new} as the master", "它仍以为 {new} 是主节点"),
            };
            tr!(
                "{by} made {name} a replica of {new} at {when}, because {why}.",
                "在 {when} 时，{by} 把 {name} 改成了 {new} 的从节点，因为{why}。"
            )
        }
    };
    if let Some(gap) = demotion.without_master.map(Dur::rounded) {
        text += &tr!(
            " {new} already followed {name}, so there was no master for {gap}.",
            "而 {new} 已经在跟随 {name}，所以有 {gap} 没有主节点。"
        );
    }
    text
}
