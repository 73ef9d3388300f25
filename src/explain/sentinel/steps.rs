//! The milestones of a sentinel's attempt, and what determined the length of each phase.

use super::Vote;
use super::attempt::{Scene, called, candidate, event, known, node_at, says_replica};
use crate::base::{SimTime, tr};
use crate::explain::{self, is_trouble, recap::Recap};
use crate::trace::phase::{Milestones, Phase};
use crate::trace::sentinel::{Detail, Kind};
use crate::trace::{Event, Fact, HostId};

pub(super) fn recap(c: &Scene<'_>, votes: &[Vote], is_manual: bool) -> Recap {
    let milestones = milestones(c, is_manual);
    let master = node_at(c.s, c.master);
    let mut recap = Recap {
        milestones,
        master: called(c.s, c.master),
        has_first_write: milestones.writable.is_some(),
        leader: Some(c.name(c.by)),
        ..Recap::default()
    };
    if let Some((place, at)) = c.promoted.zip(milestones.promoted) {
        let write = node_at(c.s, place).zip(milestones.writable);
        recap.successor = Some(called(c.s, place));
        recap.client = write.and_then(|(server, at)| c.s.client_of_write(server, at));
        recap.rejoined = master.and_then(|master| c.s.demotion(master, at));
    }
    if !votes.is_empty() {
        recap.votes = Some(votes.iter().filter(|vote| vote.granted).count() as u32);
        recap.votes_needed = candidate(c).map(|(_, needed)| needed);
    }
    if is_manual {
        recap.milestones.down_since =
            master.and_then(|master| c.s.down_since(master, c.injected_at));
        let reason = tr!("SENTINEL FAILOVER needs no quorum", "SENTINEL FAILOVER 不需要 quorum");
        recap.reasons.insert(Phase::Start, reason);
    } else {
        detection(c, &mut recap);
    }
    promotion(c, votes, &mut recap);
    recap
}

fn milestones(c: &Scene<'_>, is_manual: bool) -> Milestones {
    let elected = c.step(Kind::Elected);
    let instructed = c.step(Kind::WaitPromotion);
    let given_up = match elected {
        None => Some(c.ended),
        Some(_) => {
            c.step(Kind::AbortNoGoodSlave).or(instructed.and(c.step(Kind::AbortSlaveTimeout)))
        }
    };
    let promoted = c.step(Kind::Promoted);
    // A write that follows the next fault says nothing about this failover.
    let is_undisturbed = |write: &SimTime| {
        !c.s.events(promoted.unwrap_or(*write), *write).any(|e| is_trouble(&e.fact))
    };
    let mut milestones = Milestones {
        by_sentinels: true,
        is_manual,
        began: Some(c.injected_at),
        asked: Some(c.began),
        elected,
        selected: c.step(Kind::Selected),
        instructed,
        promoted,
        writable: first_write(c).map(|(_, write)| write).filter(is_undisturbed),
        reconfigured: c.step(Kind::End),
        propagated: switches(c).1.map(|(_, at)| at),
        given_up,
        ..Milestones::default()
    };
    if !is_manual {
        milestones.suspected = c.seen_down.first().map(|(_, at, _)| *at);
        milestones.failed = last_odown(c).map(|(at, _)| at);
    }
    milestones
}

/// Describes the phases up to the election of an automatic failover.
fn detection(c: &Scene<'_>, recap: &mut Recap) {
    if let Some(&(host, _, silent_ms)) = c.seen_down.first() {
        let first = c.name(host);
        let master = &recap.master;
        let reason = match says_replica(c, host) {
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
    if let Some((_, Detail::Agree { count, quorum })) = last_odown(c) {
        let reason = tr!(
            "until {} knows that {count} (quorum {quorum}) agree: ODOWN",
            "直到 {} 知道有 {count} 个哨兵同意（quorum 为 {quorum}）：ODOWN",
            c.name(c.by)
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
fn promotion(c: &Scene<'_>, votes: &[Vote], recap: &mut Recap) {
    let granted = recap.votes.unwrap_or(0);
    let needed = recap.votes_needed.unwrap_or(0);
    let voters = known(c, votes);
    let election = if recap.milestones.is_manual && votes.is_empty() {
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
    let chosen = chosen(c);
    let instruction = if recap.milestones.is_manual && !votes.is_empty() {
        tr!("the master is told to hand over to {chosen}", "通知主节点把角色交给 {chosen}")
    } else {
        tr!("{chosen} receives REPLICAOF NO ONE", "向 {chosen} 发送 REPLICAOF NO ONE")
    };
    let promotion = tr!(
        "until the next INFO of {chosen} shows that it is a master",
        "直到 {chosen} 的下一次 INFO 表明它是主节点"
    );
    let propagation = match switches(c) {
        (Some(first), Some(last)) if first.1 != last.1 => tr!(
            "{} announces the new address first, {} last",
            "{} 最先公布新地址，{} 最后",
            c.name(first.0),
            c.name(last.0)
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

fn chosen(c: &Scene<'_>) -> String {
    c.promoted.map_or_else(|| tr!("a replica", "从节点"), |place| called(c.s, place))
}

/// Returns the phases in the form that the library and JSON have. There, the first write counts
/// from the moment in which the replica became a master.
pub(super) fn described_phases(c: &Scene<'_>, recap: &Recap) -> Vec<explain::Phase> {
    let mut phases = recap.described_phases();
    if let Some((from, to)) = first_write(c) {
        let what = tr!("a client writes to {}", "客户端写入 {}", chosen(c));
        phases.push(explain::Phase { name: Phase::FirstWrite.name().en, from, to, what });
    }
    phases
}

/// Returns the time of the candidate's last `+odown` for the master, and the event's vote count and
/// quorum.
fn last_odown<'a>(c: &Scene<'a>) -> Option<(SimTime, &'a Detail)> {
    let own = c.s.events(SimTime::ZERO, c.began).rev().filter(|e| e.host == c.by);
    own.filter_map(|e| Some((e.at, c.event(e, Kind::Odown)?))).map(|(at, x)| (at, &x.detail)).next()
}

type At = Option<(HostId, SimTime)>;

/// Returns when the first and the last sentinel switched to the new address.
fn switches(c: &Scene<'_>) -> (At, At) {
    let Some(promoted) = c.step(Kind::Promoted) else { return (None, None) };
    let is_new = |e: &&Event| {
        let detail = event(e).filter(|x| x.group() == Some(c.group)).map(|x| &x.detail);
        matches!(detail, Some(Detail::Switch { to, .. }) if Some(*to) == c.promoted)
    };
    // Sentinels that are down during the failover learn of the new address later. Exclude those
    // late switches.
    let until = c.step(Kind::End).map_or(c.ended, |end| end.max(c.ended));
    let all = || c.s.events(promoted, until).filter(is_new).map(|e| (e.host, e.at));
    (all().next(), all().next_back())
}

/// Returns when the chosen replica became a master, and when it accepted its first write.
fn first_write(c: &Scene<'_>) -> Option<(SimTime, SimTime)> {
    let host = node_at(c.s, c.promoted?)?;
    // If this attempt did not promote the replica, don't credit it with a promotion by a later
    // attempt.
    let sent = c.step(Kind::Promoted).and(c.step(Kind::WaitPromotion))?;
    let mut became_master = None;
    for e in c.s.events(sent, c.s.end()).filter(|e| e.host == host) {
        match (&e.fact, became_master) {
            (Fact::MasterModeEnabled { .. }, None) => became_master = Some(e.at),
            (Fact::ReplicaofEnabled { .. }, _) => break,
            (Fact::WriteAccepted { .. }, Some(since)) => return Some((since, e.at)),
            _ => {}
        }
    }
    None
}
