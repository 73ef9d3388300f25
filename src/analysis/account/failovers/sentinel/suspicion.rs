//! Finds out when each sentinel marked a master as down, and how long it had been silent.

use super::context::{sentinel_event, thought};
use crate::account::failovers::FirstSuspicion;
use crate::account::failovers::story::TraceStory;
use engine::base::{Dur, SimTime};
use engine::trace::sentinel::{Kind, Place, SentinelEvent, Watched};
use engine::trace::thought::{DownWhy, SentinelThought};
use engine::trace::{Event, HostId};
use support::Order as _;

/// A sentinel has marked the master as down (SDOWN).
#[derive(Clone, Copy)]
pub(super) struct Suspicion {
    pub by: HostId,
    pub at: SimTime,
    /// How long the master had been silent by then, if the trace gives that as the reason.
    pub silent_ms: Option<i64>,
}

/// Returns each sentinel's suspicion of the master at this address, earliest first. Ignores those
/// that were cleared before the attempt began.
pub(super) fn suspicions(
    story: TraceStory<'_>,
    group: &str,
    master: Place,
    began: SimTime,
    ended: SimTime,
) -> Vec<Suspicion> {
    let is_about_master = |logged: &SentinelEvent| {
        logged.about_master() && logged.about.as_ref().is_some_and(|about| about.at == master)
    };
    let mut out = Vec::new();
    for by in story.sentinels() {
        let mut earliest: Option<Suspicion> = None;
        for e in story.of_sentinel(by).events(SimTime::ZERO, ended).rev() {
            // A sentinel records its reason before SDOWN, so going backwards it comes afterwards.
            if let Some(suspicion) = &mut earliest
                && suspicion.silent_ms.is_none()
            {
                suspicion.silent_ms = silence_of(e, master);
            }
            let Some(logged) = sentinel_event(e).filter(|it| it.group() == Some(group)) else {
                continue;
            };
            match logged.event {
                Kind::Sdown if is_about_master(logged) => {
                    earliest = Some(Suspicion { by, at: e.at, silent_ms: None });
                }
                Kind::SdownCleared if is_about_master(logged) && e.at < began => break,
                // When a sentinel switches to another master, its down state for the old one no
                // longer counts.
                Kind::Switch if e.at < began => break,
                _ => {}
            }
        }
        out.extend(earliest);
    }
    out.order_by_key(|suspicion| suspicion.at);
    out
}

/// Returns for how many ms a master has been silent, if an event records such a silence.
fn silence_of(e: &Event, master: Place) -> Option<i64> {
    let SentinelThought::Down { about, for_ms, why: DownWhy::Silent, .. } = thought(e)? else {
        return None;
    };
    (about.kind == Watched::Master && about.at == master && *for_ms != 0).then_some(*for_ms)
}

/// Adds the reason that a sentinel has recorded with its SDOWN.
pub(super) fn with_reason(story: TraceStory<'_>, master: Place, it: &Suspicion) -> FirstSuspicion {
    let Suspicion { by, at, silent_ms } = *it;
    let mut first = FirstSuspicion { by, at, timeout_ms: None, silent_ms, replica_ms: None };
    for e in story.of_sentinel(by).events(at, at) {
        if let Some(&SentinelThought::Down { ref about, for_ms, limit_ms, why }) = thought(e)
            && about.kind == Watched::Master
            && about.at == master
        {
            first.timeout_ms = (why == DownWhy::Silent).then_some(limit_ms.unsigned_abs());
            first.replica_ms = (why == DownWhy::SaysReplica).then_some(for_ms);
        }
    }
    first
}

/// Drops the suspicions from a time at which the master still answered the candidate. They come
/// from another fault, such as one that had cut off their own sentinel.
pub(super) fn drop_earlier_suspicions(
    story: TraceStory<'_>,
    suspicions: &mut Vec<Suspicion>,
    master: HostId,
    candidate: HostId,
) {
    let Some(&own) = suspicions.iter().find(|suspicion| suspicion.by == candidate) else { return };
    let Some(silence) = own.silent_ms.map(|ms| Dur::ms(ms.unsigned_abs())) else { return };
    suspicions.retain(|other| {
        let is_earlier = other.at + silence < own.at;
        !is_earlier
            || [master, candidate].iter().any(|host| !story.is_running(*host, other.at))
            || story.is_cut(master, candidate, other.at)
    });
}

/// Returns since when the network has delayed a master, if that explains a suspicion.
pub(super) fn delay_behind(
    story: TraceStory<'_>,
    master: HostId,
    suspicion: &Suspicion,
) -> Option<SimTime> {
    story.delayed_since(master, suspicion.at, u64::try_from(suspicion.silent_ms.unwrap_or(0)).ok()?)
}
