//! The milestones of a sentinel's attempt, and what determined the length of each phase.

use std::collections::BTreeMap;

use super::attempt::{
    AttemptContext, known_sentinels, ms_reported_as_replica, name_at, node_at, sentinel_event,
    votes_needed,
};
use super::suspicion::Suspicion;
use super::{Outcome, Vote};
use crate::analysis::explain::{self, recap::KeyMoment, recap::Recap};
use engine::base::{SimTime, tr};
use engine::trace::phase::{Milestones, Phase};
use engine::trace::sentinel::{Detail, Kind};
use engine::trace::{Event, Fact};

pub(super) fn recap(cx: &AttemptContext<'_>, votes: &[Vote]) -> Recap {
    let detection = if cx.is_manual { Detection::default() } else { Detection::of(cx) };
    let milestones = milestones(cx, &detection);
    let tally = VoteCount::of(cx, votes);
    let mut reasons = describe_detection(cx, &detection);
    reasons.extend(describe_promotion(cx, votes, tally));
    let attempt = Recap {
        milestones,
        master: name_at(cx.story, cx.master),
        has_first_write: milestones.writable.is_some(),
        trigger: cx.injected.and_then(|id| cx.story.describe_trigger(id)),
        first_to_suspect: detection.suspicion.map(|suspicion| cx.name(suspicion.by)),
        agreeing: detection.agreeing(),
        leader: Some(cx.name(cx.by)),
        votes: tally.map(|tally| tally.granted),
        votes_needed: tally.and_then(|tally| tally.needed),
        reasons,
        ..Recap::default()
    };
    match cx.promoted.zip(milestones.promoted) {
        Some((place, at)) => {
            let master = node_at(cx.story, cx.master);
            let write = node_at(cx.story, place).zip(milestones.writable);
            Recap {
                successor: Some(name_at(cx.story, place)),
                client: write.and_then(|(server, at)| cx.story.client_of_write(server, at)),
                rejoined: master.and_then(|master| cx.story.demoted_at(master, at)),
                ..attempt
            }
        }
        None if cx.outcome == Outcome::Unfinished => attempt,
        None => {
            let text = tr!(
                "the attempt by {} ends ({})",
                "{} 的尝试结束（{}）",
                cx.name(cx.by),
                cx.outcome.text()
            );
            Recap { ending: Some(KeyMoment { at: cx.ended, text }), ..attempt }
        }
    }
}

/// How the sentinels noticed the failure of a master. Empty for a failover by command.
#[derive(Default)]
struct Detection<'a> {
    /// The first `+sdown` of any sentinel.
    suspicion: Option<&'a Suspicion>,
    /// The candidate's last `+odown` for the master.
    odown: Option<Odown<'a>>,
}

#[derive(Clone, Copy)]
struct Odown<'a> {
    at: SimTime,
    /// The number of sentinels that agree, and the quorum.
    detail: &'a Detail,
}

impl<'a> Detection<'a> {
    fn of(cx: &'a AttemptContext<'_>) -> Detection<'a> {
        Detection { suspicion: cx.suspicions.first(), odown: last_odown(cx) }
    }

    fn agreeing(&self) -> Option<u32> {
        let Detail::Agree { count, .. } = self.odown?.detail else { return None };
        Some(*count)
    }
}

/// The votes for the sentinel that made the attempt.
#[derive(Clone, Copy, Default)]
struct VoteCount {
    granted: u32,
    needed: Option<u32>,
}

impl VoteCount {
    /// Returns `None` if nobody voted.
    fn of(cx: &AttemptContext<'_>, votes: &[Vote]) -> Option<VoteCount> {
        let granted = votes.iter().filter(|vote| vote.granted).count() as u32;
        (!votes.is_empty()).then(|| VoteCount { granted, needed: votes_needed(cx) })
    }
}

/// The first write to the promoted replica.
struct FirstWrite {
    became_master: SimTime,
    accepted: SimTime,
}

fn milestones(cx: &AttemptContext<'_>, detection: &Detection<'_>) -> Milestones {
    let elected = cx.time_of(Kind::Elected);
    let instructed = cx.time_of(Kind::WaitPromotion);
    let given_up = match elected {
        None => Some(cx.ended),
        Some(_) => cx
            .time_of(Kind::AbortNoGoodSlave)
            .or(instructed.and(cx.time_of(Kind::AbortSlaveTimeout))),
    };
    let promoted = cx.time_of(Kind::Promoted);
    // A write that follows the next fault says nothing about this failover.
    let is_undisturbed = |write: &SimTime| {
        !cx.story.events(promoted.unwrap_or(*write), *write).any(|e| e.fact.is_trouble())
    };
    let down_since = match node_at(cx.story, cx.master) {
        Some(master) if cx.is_manual => cx.story.down_since(master, cx.injected_at),
        _ => None,
    };
    Milestones {
        by_sentinels: true,
        is_manual: cx.is_manual,
        began: Some(cx.injected_at),
        down_since,
        suspected: detection.suspicion.map(|suspicion| suspicion.at),
        failed: detection.odown.map(|odown| odown.at),
        asked: Some(cx.began),
        elected,
        selected: cx.time_of(Kind::Selected),
        instructed,
        promoted,
        writable: first_write(cx).map(|write| write.accepted).filter(is_undisturbed),
        reconfigured: cx.time_of(Kind::End),
        propagated: switches(cx).last().map(|e| e.at),
        given_up,
        ..Milestones::default()
    }
}

/// Describes the phases up to the election.
fn describe_detection(
    cx: &AttemptContext<'_>,
    detection: &Detection<'_>,
) -> BTreeMap<Phase, String> {
    if cx.is_manual {
        let reason = tr!("SENTINEL FAILOVER needs no quorum", "SENTINEL FAILOVER 不需要 quorum");
        return BTreeMap::from([(Phase::Start, reason)]);
    }
    let mut reasons = BTreeMap::new();
    if let Some(suspicion) = detection.suspicion {
        reasons.insert(Phase::Silence, describe_silence(cx, suspicion));
    }
    if let Some(Detail::Agree { count, quorum }) = detection.odown.map(|odown| odown.detail) {
        let reason = tr!(
            "until {} knows that {count} (quorum {quorum}) agree: ODOWN",
            "直到 {} 知道有 {count} 个哨兵同意（quorum 为 {quorum}）：ODOWN",
            cx.name(cx.by)
        );
        reasons.insert(Phase::Agreement, reason);
    }
    let reason = tr!(
        "it starts a new epoch, at the earliest 2 x failover-timeout after the last attempt",
        "它开始新的纪元，离上次尝试至少 2 倍 failover-timeout"
    );
    reasons.insert(Phase::ElectionDelay, reason);
    reasons
}

fn describe_silence(cx: &AttemptContext<'_>, suspicion: &Suspicion) -> String {
    let silent_ms = suspicion.silent_ms.unwrap_or(0);
    let first = cx.name(suspicion.by);
    let master = name_at(cx.story, cx.master);
    match ms_reported_as_replica(cx, suspicion.by) {
        Some(ms) => tr!(
            "{master} has reported to {first} for {ms} ms that it is a replica: SDOWN",
            "{master} 连续 {ms} ms 向 {first} 报告自己是从节点：SDOWN"
        ),
        None => tr!(
            "until the first sentinel, {first}, has had no answer for {silent_ms} ms: SDOWN",
            "直到 {first} 作为第一个哨兵 {silent_ms} ms 没有得到回应：SDOWN"
        ),
    }
}

/// Describes the phases from the election on.
fn describe_promotion(
    cx: &AttemptContext<'_>,
    votes: &[Vote],
    tally: Option<VoteCount>,
) -> BTreeMap<Phase, String> {
    let chosen = selected_replica_name(cx);
    let is_coordinated = cx.is_manual && !votes.is_empty();
    let instruction = if is_coordinated {
        tr!("the master is told to hand over to {chosen}", "通知主节点把角色交给 {chosen}")
    } else {
        tr!("{chosen} receives REPLICAOF NO ONE", "向 {chosen} 发送 REPLICAOF NO ONE")
    };
    let promotion = tr!(
        "until the next INFO of {chosen} shows that it is a master",
        "直到 {chosen} 的下一次 INFO 表明它是主节点"
    );
    BTreeMap::from([
        (Phase::Votes, describe_election(cx, votes, tally.unwrap_or_default())),
        (Phase::Selection, tr!("{chosen} is selected", "选中 {chosen}")),
        (Phase::Instruction, instruction),
        (Phase::Promotion, promotion),
        (Phase::Reconfiguration, tr!("until the other replicas follow it", "直到其他从节点跟随它")),
        (Phase::Propagation, describe_propagation(cx)),
    ])
}

fn describe_election(cx: &AttemptContext<'_>, votes: &[Vote], tally: VoteCount) -> String {
    let granted = tally.granted;
    let needed = tally.needed.unwrap_or(0);
    let voters = known_sentinels(cx, votes);
    if cx.is_manual && votes.is_empty() {
        // SENTINEL FAILOVER has skipped the election.
        tr!("needs no votes", "不需要投票")
    } else if cx.time_of(Kind::Elected).is_some() {
        tr!(
            "{granted} of {voters} votes, {needed} needed; counted once per tick",
            "{voters} 票中得到 {granted} 票，需要 {needed} 票；每个定时周期统计一次"
        )
    } else {
        tr!(
            "{granted} of {voters} votes, {needed} needed",
            "{voters} 票中得到 {granted} 票，需要 {needed} 票"
        )
    }
}

fn describe_propagation(cx: &AttemptContext<'_>) -> String {
    match switches(cx)[..] {
        [first, .., last] if first.at != last.at => tr!(
            "{} announces the new address first, {} last",
            "{} 最先公布新地址，{} 最后",
            cx.name(first.host),
            cx.name(last.host)
        ),
        _ => tr!("the sentinels announce the new master", "哨兵公布新的主节点"),
    }
}

fn selected_replica_name(cx: &AttemptContext<'_>) -> String {
    cx.promoted.map_or_else(|| tr!("a replica", "从节点"), |place| name_at(cx.story, place))
}

/// Returns the phases in the form that the library and JSON have. There, the first write counts
/// from the moment in which the replica became a master.
pub(super) fn explained_phases(
    cx: &AttemptContext<'_>,
    recap: &Recap,
) -> Vec<explain::ExplainedPhase> {
    let mut phases = recap.explained_phases();
    if let Some(FirstWrite { became_master: from, accepted: to }) = first_write(cx) {
        let what = tr!("a client writes to {}", "客户端写入 {}", selected_replica_name(cx));
        phases.push(explain::ExplainedPhase { name: Phase::FirstWrite, from, to, what });
    }
    phases
}

fn last_odown<'a>(cx: &AttemptContext<'a>) -> Option<Odown<'a>> {
    let mut own = cx.story.events(SimTime::ZERO, cx.began).rev().filter(|e| e.host == cx.by);
    own.find_map(|e| Some(Odown { at: e.at, detail: &cx.event(e, Kind::Odown)?.detail }))
}

/// Returns the events in which sentinels switched to the new address.
fn switches<'a>(cx: &AttemptContext<'a>) -> Vec<&'a Event> {
    let Some(promoted) = cx.time_of(Kind::Promoted) else { return Vec::new() };
    let is_new = |e: &&Event| {
        let detail = sentinel_event(e).filter(|x| x.group() == Some(cx.group)).map(|x| &x.detail);
        matches!(detail, Some(Detail::Switch { to, .. }) if Some(*to) == cx.promoted)
    };
    // Sentinels that are down during the failover learn of the new address later. Exclude those
    // late switches.
    let until = cx.time_of(Kind::End).map_or(cx.ended, |end| end.max(cx.ended));
    cx.story.events(promoted, until).filter(is_new).collect()
}

fn first_write(cx: &AttemptContext<'_>) -> Option<FirstWrite> {
    let host = node_at(cx.story, cx.promoted?)?;
    // If this attempt did not promote the replica, don't credit it with a promotion by a later
    // attempt.
    let sent = cx.time_of(Kind::Promoted).and(cx.time_of(Kind::WaitPromotion))?;
    let mut became_master = None;
    for e in cx.story.events(sent, cx.story.end()).filter(|e| e.host == host) {
        match (&e.fact, became_master) {
            (Fact::MasterModeEnabled { .. }, None) => became_master = Some(e.at),
            (Fact::ReplicaofEnabled { .. }, _) => break,
            (Fact::WriteAccepted { .. }, Some(since)) => {
                return Some(FirstWrite { became_master: since, accepted: e.at });
            }
            _ => {}
        }
    }
    None
}
