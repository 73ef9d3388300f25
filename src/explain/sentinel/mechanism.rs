//! Explains unusual Sentinel failover attempts, such as those with rival candidates, too few votes
//! or TILT mode.

use std::collections::BTreeSet;

use super::Vote;
use super::attempt::{
    AttemptContext, Suspicion, epoch_of, known_sentinels, ms_reported_as_replica, name_at, node_at,
    sentinel_event, thought, voters_and_needed,
};
use crate::base::{Dur, SimTime, listed, tr};
use crate::explain::story::stops_process;
use crate::trace::sentinel::{Kind, Place};
use crate::trace::{Event, Fact, HostId, thought::SentinelThought};

/// Events less than this far apart count as simultaneous. For example, if two sentinels start
/// attempts within this time, neither knew of the other's attempt.
const SIMULTANEOUS_WITHIN: Dur = Dur::ms(200);
/// How long another sentinel's reply remains valid. redis:
/// sentinelAskMasterStateToOtherSentinels @7.0.15
const REPLY_VALIDITY: Dur = Dur::secs(5);

/// Returns a sentence for each unusual circumstance.
pub(super) fn mechanisms(
    cx: &AttemptContext<'_>,
    votes: &[Vote],
    master: Option<HostId>,
) -> Vec<String> {
    let all = [
        describe_running_master(cx, master),
        describe_rivals(cx),
        describe_missing_majority(cx, votes),
        describe_tilt(cx),
        describe_stuck_failover(cx),
        describe_loading_replica(cx),
    ];
    all.into_iter().flatten().collect()
}

/// Returns the sentences about what did harm. Rivals do none if one of them is elected.
pub(super) fn harmful_mechanisms(cx: &AttemptContext<'_>, mechanisms: &[String]) -> Vec<String> {
    let harmless = leader(cx).and_then(|_| describe_rivals(cx));
    let others = mechanisms.iter().filter(|sentence| Some(*sentence) != harmless.as_ref());
    others.cloned().chain(describe_end_of_tilt(cx)).collect()
}

/// Returns the sentinel that was elected while the attempt or one of its rivals was under way.
fn leader(cx: &AttemptContext<'_>) -> Option<HostId> {
    let from = SimTime(cx.began.0.saturating_sub(SIMULTANEOUS_WITHIN.0));
    cx.story.events(from, cx.ended).find(|e| cx.event(e, Kind::Elected).is_some()).map(|e| e.host)
}

/// Names the sentinels that left TILT mode between the first suspicion and the attempt.
fn describe_end_of_tilt(cx: &AttemptContext<'_>) -> Option<String> {
    let suspected = cx.suspicions.first()?.at;
    let leaves = |e: &&Event| sentinel_event(e).is_some_and(|x| x.event == Kind::TiltOver);
    let names: BTreeSet<String> =
        cx.story.events(suspected, cx.began).filter(leaves).map(|e| cx.name(e.host)).collect();
    let names = listed(&Vec::from_iter(names));
    (!names.is_empty()).then(|| {
        tr!(
            "While in TILT, {names} could not report the failure.",
            "{names} 处于 TILT 模式期间无法报告这次故障。"
        )
    })
}

/// Says what the candidate saw of a master that was running. Returns `None` if the master was down
/// or unreachable.
fn describe_running_master(cx: &AttemptContext<'_>, master: Option<HostId>) -> Option<String> {
    let host = master?;
    let by = cx.name(cx.by);
    let &Suspicion { at, silent_ms: silent, .. } = cx.suspicions.iter().find(|s| s.by == cx.by)?;
    if at > cx.began || cx.story.is_unreachable(host, at) {
        return None;
    }
    let name = name_at(cx.story, cx.master);
    if ms_reported_as_replica(cx, cx.by).is_some() {
        return Some(tr!(
            "{name} is running, but it is a replica. A master that reports to be a replica for \
             longer than down-after-milliseconds + 2 x 10 s is seen as down. {}",
            "{name} 在运行，但它是从节点。\
             主节点自称从节点的时间超过 down-after-milliseconds + 2 × 10 s，就会被判定下线。{}",
            describe_demotion(cx, host, at)
        ));
    }
    let silent = Dur::ms(silent.max(0) as u64);
    // Find the sentinel's last master switch, which shows how long it had regarded this node as the
    // master.
    let taken = cx
        .story
        .events(SimTime::ZERO, at)
        .rfind(|e| e.host == cx.by && cx.event(e, Kind::Switch).is_some());
    let mut sentences = Vec::new();
    match taken.map(|e| at.since(e.at)).filter(|ago| *ago < silent + SIMULTANEOUS_WITHIN) {
        Some(ago) => sentences.push(tr!(
            "{name} was running, but {by} had not heard from it since it switched to it {} \
             earlier. A sentinel reconnects at most once per second.",
            "{name} 在运行，但 {by} 在 {} 前切换到它之后一直没有收到它的消息。\
             哨兵每秒最多重连一次。",
            ago.rounded()
        )),
        None if silent == Dur::ZERO => return None,
        None => sentences.push(tr!(
            "{name} was running, but {by} had no valid reply from it for {}.",
            "{name} 在运行，但 {by} 有 {} 没有得到它的有效回复。",
            silent.rounded()
        )),
    }
    let opinions = cx.story.events(at, cx.began).find_map(|e| match thought(e)? {
        SentinelThought::Opinions { group, yes } if e.host == cx.by && **group == *cx.group => {
            Some(yes)
        }
        _ => None,
    });
    let old = opinions.into_iter().flatten().filter(|o| o.about != cx.master);
    let old: Vec<String> = old.map(|o| cx.story.sentinel_name(&o.of)).collect();
    if !old.is_empty() {
        sentences.push(tr!(
            "The quorum was reached with answers about the old master from {}, which stay valid \
             for {}.",
            "凑够 quorum 靠的是 {} 此前关于旧主节点的答复，这些答复在 {} 内一直有效。",
            listed(&old),
            REPLY_VALIDITY.rounded()
        ));
    }
    Some(sentences.join(&tr!(" ", "")))
}

/// Explains which sentinel or command demoted a monitored master to a replica.
fn describe_demotion(cx: &AttemptContext<'_>, host: HostId, until: SimTime) -> String {
    let name = cx.name(host);
    let before = |t: SimTime| cx.story.events(SimTime::ZERO, t).rev();
    let told = before(until).find_map(|e| match e.fact {
        Fact::ReplicaofEnabled { ip, port, .. } if e.host == host => {
            Some((e.at, Place { ip, port }))
        }
        _ => None,
    });
    let Some((told_at, to)) = told else {
        return tr!(
            "{name} was a replica from the start: `sentinel monitor` should name its master.",
            "{name} 从一开始就是从节点：`sentinel monitor` 应当指向它的主节点。"
        );
    };
    let new = name_at(cx.story, to);
    let when = told_at.since(cx.story.trace.time_zero()).rounded();
    // A sentinel that turns a node into a replica records one of these events at the same time.
    let kinds =
        [Kind::ConvertToSlave, Kind::FixSlaveConfig, Kind::ReconfSent, Kind::ReconfSentBestEffort];
    let of_node = |e: &&Event| {
        let of =
            sentinel_event(e).filter(|x| kinds.contains(&x.event)).and_then(|x| x.about.as_ref());
        of.is_some_and(|about| node_at(cx.story, about.at) == Some(host))
    };
    let by =
        before(told_at).take_while(|e| told_at.since(e.at) < SIMULTANEOUS_WITHIN).find(of_node);
    let mut text = match by {
        None => tr!(
            "A command made {name} a replica of {new} at {when}.",
            "在 {when} 时，一条命令把 {name} 改成了 {new} 的从节点。"
        ),
        Some(e) => {
            let by = cx.name(e.host);
            let why = match epoch_of_own_failover(cx, e.host, told_at, to) {
                Some(epoch) => {
                    tr!(
                        "its own failover, in epoch {epoch}, had made {new} the master",
                        "它自己在纪元 {epoch} 的故障转移已把 {new} 提升为主节点"
                    )
                }
                None => tr!("it still knew {new} as the master", "它仍以为 {new} 是主节点"),
            };
            tr!(
                "{by} made {name} a replica of {new} at {when}, because {why}.",
                "在 {when} 时，{by} 把 {name} 改成了 {new} 的从节点，因为{why}。"
            )
        }
    };
    let role = before(told_at).filter(|e| node_at(cx.story, to) == Some(e.host)).find_map(|e| {
        match e.fact {
            Fact::ReplicaofEnabled { ip, port, .. } => Some(node_at(cx.story, Place { ip, port })),
            Fact::MasterModeEnabled { .. } => Some(None),
            _ => None,
        }
    });
    let next = cx
        .story
        .events(told_at, cx.story.end())
        .find(|e| matches!(e.fact, Fact::MasterModeEnabled { .. }));
    if let Some(next) = next
        && role == Some(Some(host))
    {
        let gap = next.at.since(told_at).rounded();
        text += &tr!(
            " {new} already followed {name}, so there was no master for {gap}.",
            "而 {new} 已经在跟随 {name}，所以有 {gap} 没有主节点。"
        );
    }
    text
}

/// Returns the epoch of the sentinel's last failover before `until`, provided that failover
/// promoted the node at `to`.
fn epoch_of_own_failover(
    cx: &AttemptContext<'_>,
    by: HostId,
    until: SimTime,
    to: Place,
) -> Option<u64> {
    let mut own = cx
        .story
        .events(SimTime::ZERO, until)
        .rev()
        .filter(|e| e.host == by)
        .filter_map(sentinel_event);
    let promoted = own.find(|x| x.event == Kind::Promoted)?.about.as_ref()?.at;
    if promoted != to {
        return None;
    }
    own.skip_while(|x| x.event != Kind::TryFailover).find_map(epoch_of)
}

/// Explains a failed promotion of a replica that was still loading its data. Returns `None` if that
/// did not happen.
fn describe_loading_replica(cx: &AttemptContext<'_>) -> Option<String> {
    if cx.time_of(Kind::Promoted).is_some() {
        return None;
    }
    let sent = cx.time_of(Kind::WaitPromotion)?;
    let host = node_at(cx.story, cx.promoted?)?;
    let starts =
        |e: &&Event| e.host == host && matches!(e.fact, Fact::Started { .. } | Fact::Ready { .. });
    let last = cx.story.events(SimTime::ZERO, sent).rfind(starts)?;
    matches!(last.fact, Fact::Started { .. }).then(|| {
        tr!(
            "{} was loading its dump and answered LOADING to REPLICAOF NO ONE, so it stayed a \
             replica.",
            "{} 正在加载快照，对 REPLICAOF NO ONE 回复了 LOADING，所以仍是从节点。",
            cx.name(host)
        )
    })
}

/// Describes any other sentinels that attempted a failover of the same master at almost the same
/// time.
fn describe_rivals(cx: &AttemptContext<'_>) -> Option<String> {
    let from = SimTime(cx.began.0.saturating_sub(SIMULTANEOUS_WITHIN.0));
    let is_attempt = |e: &&Event| cx.event(e, Kind::TryFailover).is_some();
    let attempts: Vec<&Event> =
        cx.story.events(from, cx.began + SIMULTANEOUS_WITHIN).filter(is_attempt).collect();
    let [first, .., last] = attempts[..] else { return None };
    let apart = last.at.since(first.at).rounded();
    let mut names: Vec<String> = attempts.iter().map(|e| cx.name(e.host)).collect();
    names.sort();
    let names = listed(&names);
    Some(match leader(cx) {
        Some(leader) => tr!(
            "{names} started within {apart}, but {} still got enough votes.",
            "{names} 在 {apart} 之内先后发起，但 {} 仍得到了足够的票。",
            cx.name(leader)
        ),
        None => tr!(
            "Split vote: {names} started within {apart}, and each voted for itself.",
            "选票被瓜分：{names} 在 {apart} 之内先后发起，各自投给了自己。"
        ),
    })
}

/// Explains an election that failed because too few sentinels were running. Returns `None` if that
/// is not the reason.
fn describe_missing_majority(cx: &AttemptContext<'_>, votes: &[Vote]) -> Option<String> {
    cx.time_of(Kind::AbortNotElected)?;
    let running = cx.story.running(cx.began);
    let up = votes.iter().filter(|v| running.contains(&v.of)).count();
    let needed = voters_and_needed(cx)?.1 as usize;
    (up < needed).then(|| {
        let candidate = cx.name(cx.by);
        let known = known_sentinels(cx, votes);
        tr!(
            "No majority: {needed} votes are needed, but {candidate} knows {known} sentinels, and \
             only {up} can vote. Those that are gone count until SENTINEL RESET.",
            "达不到多数：需要 {needed} 票，但 {candidate} 知道的 {known} 个哨兵中\
             只有 {up} 个能投票。已经不在的哨兵在 SENTINEL RESET 之前仍计入总数。"
        )
    })
}

/// Names the sentinels that were in TILT mode when the attempt began. Returns `None` if there were
/// none.
fn describe_tilt(cx: &AttemptContext<'_>) -> Option<String> {
    let names = Vec::from_iter(cx.story.in_tilt(cx.began).into_iter().map(|host| cx.name(host)));
    (!names.is_empty()).then(|| {
        tr!(
            "TILT: {} only watched. In TILT a sentinel answers that no master is down, but it \
             still votes.",
            "TILT：{} 只观察，不行动。处于 TILT 模式的哨兵总是回答主节点没有下线，但仍会投票。",
            listed(&names)
        )
    })
}

/// Explains a failover that hangs because its promoted replica went down. Returns `None` for any
/// other failover.
fn describe_stuck_failover(cx: &AttemptContext<'_>) -> Option<String> {
    if cx.time_of(Kind::End).is_some() {
        return None;
    }
    let promoted = cx.time_of(Kind::Promoted)?;
    let host = node_at(cx.story, cx.promoted?)?;
    let died =
        cx.story.events(promoted, cx.ended).find(|e| e.host == host && stops_process(&e.fact))?;
    Some(tr!(
        "The new master went down {} after its promotion: while it is down the failover does not \
         end, not even by failover-timeout. Sentinels that already know it as the master start \
         the next failover.",
        "新的主节点在提升后 {} 下线。只要它不恢复，这次故障转移就不会结束，\
         failover-timeout 也不起作用。已经认它为主节点的哨兵会发起下一次故障转移。",
        died.at.since(promoted).rounded()
    ))
}
