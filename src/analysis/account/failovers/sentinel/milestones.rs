//! The milestones of a sentinel's attempt.

use super::context::{AttemptContext, sentinel_event};
use super::suspicion::with_reason;
use crate::account::failovers::{Agreement, Detection};
use engine::base::SimTime;
use engine::trace::phase::Milestones;
use engine::trace::sentinel::{Detail, Kind};
use engine::trace::{Event, Fact};

pub(super) fn detection(cx: &AttemptContext<'_>) -> Detection {
    let first = cx.suspicions.first().filter(|_| !cx.is_manual);
    Detection {
        trigger: cx.injected,
        suspicion: first.map(|suspicion| with_reason(cx.story, cx.master, suspicion)),
        agreement: last_odown(cx).map(|(_, agreement)| agreement),
    }
}

/// The first write to the promoted replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WriteAfterPromotion {
    pub became_master: SimTime,
    pub accepted: SimTime,
}

pub(super) fn milestones(cx: &AttemptContext<'_>, detection: &Detection) -> Milestones {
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
    let down_since = match cx.story.server_at(cx.master).host() {
        Some(master) if cx.is_manual => cx.story.down_since(master, cx.injected_at),
        _ => None,
    };
    Milestones {
        by_sentinels: true,
        is_manual: cx.is_manual,
        began: Some(cx.injected_at),
        down_since,
        suspected: detection.suspicion.map(|suspicion| suspicion.at),
        failed: last_odown(cx).map(|(at, _)| at),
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

/// Returns the candidate's last `+odown`. A failover by command needs none.
fn last_odown(cx: &AttemptContext<'_>) -> Option<(SimTime, Agreement)> {
    if cx.is_manual {
        return None;
    }
    let mut own = cx.story.of_sentinel(cx.by).events(SimTime::ZERO, cx.began).rev();
    own.find_map(|e| match cx.event(e, Kind::Odown)?.detail {
        Detail::Agree { count, quorum } => {
            Some((e.at, Agreement { by: cx.by, count, needed: quorum as u32 }))
        }
        _ => None,
    })
}

/// Returns the events in which sentinels switched to the new address.
pub(super) fn switches<'a>(cx: &AttemptContext<'a>) -> Vec<&'a Event> {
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

pub(super) fn first_write(cx: &AttemptContext<'_>) -> Option<WriteAfterPromotion> {
    let host = cx.story.server_at(cx.promoted?).host()?;
    // If this attempt did not promote the replica, don't credit it with a promotion by a later
    // attempt.
    let sent = cx.time_of(Kind::Promoted).and(cx.time_of(Kind::WaitPromotion))?;
    let mut became_master = None;
    for e in cx.story.events(sent, cx.story.end()).filter(|e| e.host == host) {
        match (&e.fact, became_master) {
            (Fact::MasterModeEnabled { .. }, None) => became_master = Some(e.at),
            (Fact::ReplicaofEnabled { .. }, _) => break,
            (Fact::WriteAccepted { .. }, Some(since)) => {
                return Some(WriteAfterPromotion { became_master: since, accepted: e.at });
            }
            _ => {}
        }
    }
    None
}
