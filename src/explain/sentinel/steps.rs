//! The milestones of a sentinel's attempt, and what determined the length of each phase.

use super::attempt::{
    AttemptContext, Suspicion, known_sentinels, ms_reported_as_replica, name_at, node_at,
    sentinel_event, votes_needed,
};
use super::{Outcome, Vote};
use crate::base::{SimTime, tr};
use crate::explain::{self, recap::KeyMoment, recap::Recap};
use crate::trace::phase::{Milestones, Phase};
use crate::trace::sentinel::{Detail, Kind};
use crate::trace::{Event, Fact};

pub(super) fn recap(cx: &AttemptContext<'_>, votes: &[Vote]) -> Recap {
    let milestones = milestones(cx);
    let master = node_at(cx.story, cx.master);
    let mut recap = Recap {
        milestones,
        master: name_at(cx.story, cx.master),
        has_first_write: milestones.writable.is_some(),
        trigger: cx.injected.and_then(|id| cx.story.describe_trigger(id)),
        leader: Some(cx.name(cx.by)),
        ..Recap::default()
    };
    if let Some((place, at)) = cx.promoted.zip(milestones.promoted) {
        let write = node_at(cx.story, place).zip(milestones.writable);
        recap.successor = Some(name_at(cx.story, place));
        recap.client = write.and_then(|(server, at)| cx.story.client_of_write(server, at));
        recap.rejoined = master.and_then(|master| cx.story.demoted_at(master, at));
    } else if cx.outcome != Outcome::Unfinished {
        let text = tr!("attempt of {}: {}", "{} 的尝试：{}", cx.name(cx.by), cx.outcome.text());
        recap.ending = Some(KeyMoment { at: cx.ended, text });
    }
    if !votes.is_empty() {
        recap.votes = Some(votes.iter().filter(|vote| vote.granted).count() as u32);
        recap.votes_needed = votes_needed(cx);
    }
    if cx.is_manual {
        recap.milestones.down_since =
            master.and_then(|master| cx.story.down_since(master, cx.injected_at));
        let reason = tr!("SENTINEL FAILOVER needs no quorum", "SENTINEL FAILOVER 不需要 quorum");
        recap.reasons.insert(Phase::Start, reason);
    } else {
        describe_detection(cx, &mut recap);
    }
    describe_promotion(cx, votes, &mut recap);
    recap
}

fn milestones(cx: &AttemptContext<'_>) -> Milestones {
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
    let mut milestones = Milestones {
        by_sentinels: true,
        is_manual: cx.is_manual,
        began: Some(cx.injected_at),
        asked: Some(cx.began),
        elected,
        selected: cx.time_of(Kind::Selected),
        instructed,
        promoted,
        writable: first_write(cx).map(|(_, write)| write).filter(is_undisturbed),
        reconfigured: cx.time_of(Kind::End),
        propagated: switches(cx).last().map(|e| e.at),
        given_up,
        ..Milestones::default()
    };
    if !cx.is_manual {
        milestones.suspected = cx.suspicions.first().map(|suspicion| suspicion.at);
        milestones.failed = last_odown(cx).map(|(at, _)| at);
    }
    milestones
}

/// Describes the phases up to the election of an automatic failover.
fn describe_detection(cx: &AttemptContext<'_>, recap: &mut Recap) {
    if let Some(&Suspicion { by: host, silent_ms, .. }) = cx.suspicions.first() {
        let first = cx.name(host);
        let master = &recap.master;
        let reason = match ms_reported_as_replica(cx, host) {
            Some(ms) => tr!(
                "{master} has reported to {first} for {ms} ms that it is a replica: SDOWN",
                "{master} 连续 {ms} ms 向 {first} 报告自己是从节点：SDOWN"
            ),
            None => tr!(
                "until the first sentinel, {first}, has had no answer for {silent_ms} ms: SDOWN",
                "直到 {first} 作为第一个哨兵 {silent_ms} ms 没有得到回应：SDOWN"
            ),
        };
        recap.reasons.insert(Phase::Silence, reason);
        recap.first_to_suspect = Some(first);
    }
    if let Some((_, Detail::Agree { count, quorum })) = last_odown(cx) {
        let reason = tr!(
            "until {} knows that {count} (quorum {quorum}) agree: ODOWN",
            "直到 {} 知道有 {count} 个哨兵同意（quorum 为 {quorum}）：ODOWN",
            cx.name(cx.by)
        );
        recap.reasons.insert(Phase::Agreement, reason);
        recap.agreeing = Some(*count);
    }
    let reason = tr!(
        "it starts a new epoch, at the earliest 2 x failover-timeout after the last attempt",
        "它开始新的纪元，离上次尝试至少 2 倍 failover-timeout"
    );
    recap.reasons.insert(Phase::ElectionDelay, reason);
}

/// Describes the phases from the election on.
fn describe_promotion(cx: &AttemptContext<'_>, votes: &[Vote], recap: &mut Recap) {
    let granted = recap.votes.unwrap_or(0);
    let needed = recap.votes_needed.unwrap_or(0);
    let voters = known_sentinels(cx, votes);
    let election = if cx.is_manual && votes.is_empty() {
        tr!("needs no votes", "不需要投票")
    } else if recap.milestones.elected.is_some() {
        tr!(
            "{granted} of {voters} votes, {needed} needed; counted once per tick",
            "{voters} 票中得到 {granted} 票，需要 {needed} 票；每个定时周期统计一次"
        )
    } else {
        tr!(
            "{granted} of {voters} votes, {needed} needed",
            "{voters} 票中得到 {granted} 票，需要 {needed} 票"
        )
    };
    let chosen = selected_replica_name(cx);
    let instruction = if cx.is_manual && !votes.is_empty() {
        tr!("the master is told to hand over to {chosen}", "通知主节点把角色交给 {chosen}")
    } else {
        tr!("{chosen} receives REPLICAOF NO ONE", "向 {chosen} 发送 REPLICAOF NO ONE")
    };
    let promotion = tr!(
        "until the next INFO of {chosen} shows that it is a master",
        "直到 {chosen} 的下一次 INFO 表明它是主节点"
    );
    let propagation = match switches(cx)[..] {
        [first, .., last] if first.at != last.at => tr!(
            "{} announces the new address first, {} last",
            "{} 最先公布新地址，{} 最后",
            cx.name(first.host),
            cx.name(last.host)
        ),
        _ => tr!("the sentinels announce the new master", "哨兵公布新的主节点"),
    };
    recap.reasons.extend([
        (Phase::Votes, election),
        (Phase::Selection, tr!("{chosen} is selected", "选中 {chosen}")),
        (Phase::Instruction, instruction),
        (Phase::Promotion, promotion),
        (Phase::Reconfiguration, tr!("until the other replicas follow it", "直到其他从节点跟随它")),
        (Phase::Propagation, propagation),
    ]);
}

fn selected_replica_name(cx: &AttemptContext<'_>) -> String {
    cx.promoted.map_or_else(|| tr!("a replica", "从节点"), |place| name_at(cx.story, place))
}

/// Returns the phases in the form that the library and JSON have. There, the first write counts
/// from the moment in which the replica became a master.
pub(super) fn described_phases(cx: &AttemptContext<'_>, recap: &Recap) -> Vec<explain::Phase> {
    let mut phases = recap.described_phases();
    if let Some((from, to)) = first_write(cx) {
        let what = tr!("a client writes to {}", "客户端写入 {}", selected_replica_name(cx));
        phases.push(explain::Phase { name: Phase::FirstWrite.key(false), from, to, what });
    }
    phases
}

/// Returns the time of the candidate's last `+odown` for the master, and the event's vote count and
/// quorum.
fn last_odown<'a>(cx: &AttemptContext<'a>) -> Option<(SimTime, &'a Detail)> {
    let mut own = cx.story.events(SimTime::ZERO, cx.began).rev().filter(|e| e.host == cx.by);
    own.find_map(|e| Some((e.at, &cx.event(e, Kind::Odown)?.detail)))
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

/// Returns when the chosen replica became a master, and when it accepted its first write.
fn first_write(cx: &AttemptContext<'_>) -> Option<(SimTime, SimTime)> {
    let host = node_at(cx.story, cx.promoted?)?;
    // If this attempt did not promote the replica, don't credit it with a promotion by a later
    // attempt.
    let sent = cx.time_of(Kind::Promoted).and(cx.time_of(Kind::WaitPromotion))?;
    let mut became_master = None;
    for e in cx.story.events(sent, cx.story.end()).filter(|e| e.host == host) {
        match (&e.fact, became_master) {
            (Fact::MasterModeEnabled { .. }, None) => became_master = Some(e.at),
            (Fact::ReplicaofEnabled { .. }, _) => break,
            (Fact::WriteAccepted { .. }, Some(since)) => return Some((since, e.at)),
            _ => {}
        }
    }
    None
}
