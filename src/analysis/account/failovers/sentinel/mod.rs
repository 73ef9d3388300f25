//! Works out the record of a failover by sentinels.
//!
//! The trace must have all events up to `Level::Notice`, because these include the
//! [reasons](engine::trace::thought) for a sentinel's decisions.

mod circumstances;
mod context;
mod milestones;
mod suspicion;
mod timers;
mod votes;

use std::sync::Arc;

use super::cases::{AttemptStart, Case};
use super::story::TraceStory;
use super::{
    Agreement, Answer, AttemptRecord, Detection, EventKind, FailoverRecord, Method, Server,
};
use context::{context, fault_behind};
use engine::base::{Id as _, SimTime};
use engine::trace::phase::Milestones;
use engine::trace::thought::Eligible;
use engine::trace::{FailoverKind, HostId};

pub use circumstances::{Circumstance, Demoter, Demotion, FalseAlarm, REPLY_VALIDITY};
pub use context::sentinel_event;
pub use milestones::WriteAfterPromotion;
pub use timers::{Timer, TimerRun};
pub use votes::monitors_group;

/// What only a sentinel's attempt has. An elected sentinel goes on to promote a replica.
#[derive(Clone, Debug, PartialEq)]
pub struct Leadership {
    /// The name of the monitored master.
    pub group: Arc<str>,
    /// As the candidate saw them. Earlier attempts are one failed attempt among these.
    pub milestones: Milestones,
    pub detection: Detection,
    /// The end of the attempt, or else the time of the latest event.
    pub until: SimTime,
    /// The number of sentinels that the candidate knows, including itself.
    pub known: usize,
    /// Why this replica won: all replicas as the leader saw them, with the selected one first.
    pub choice: Vec<Eligible>,
    pub selected: Option<Server>,
    pub write: Option<WriteAfterPromotion>,
    /// The first and the last sentinel to announce the new master, unless all did so at once.
    pub announcers: Option<(HostId, HostId)>,
    pub timers: Vec<TimerRun>,
    pub circumstances: Vec<Circumstance>,
}

pub(super) fn record(story: TraceStory<'_>, case: &Case) -> FailoverRecord {
    let mut attempts = Vec::from_iter(case.attempts.iter().map(|start| attempt(story, start)));
    link_attempts(&mut attempts);
    let promoted = case.promotion.map(|promotion| promotion.at);
    let mut leaderships = attempts.iter().filter_map(|attempt| attempt.leadership.as_deref());
    let (milestones, detection) = match leaderships.rfind(|it| it.milestones.promoted == promoted) {
        Some(deciding) => (deciding.milestones, deciding.detection),
        None => without_attempt(story, case),
    };
    let winner = case.promotion.map(|promotion| promotion.winner);
    let write = winner.and_then(Server::host).zip(milestones.writable);
    let replaced = case.victim.host().zip(promoted);
    FailoverRecord {
        method: Method::Sentinel,
        kind: if milestones.is_manual { FailoverKind::Manual } else { FailoverKind::Automatic },
        victim: case.victim,
        winner,
        milestones,
        detection,
        attempts,
        events: case.events.clone(),
        first_write: write.map(|(server, at)| story.write_at(server, at)),
        rejoined: replaced.and_then(|(master, at)| story.demoted_at(master, at)),
        abandoned: case.abandoned,
    }
}

fn attempt(story: TraceStory<'_>, start: &AttemptStart) -> AttemptRecord {
    let cx = context(story, start);
    let mut votes = votes::collect_votes(&cx);
    if cx.is_manual && !votes.iter().any(|it| it.answer == Answer::Granted && it.voter != cx.by) {
        // Without COORDINATED, SENTINEL FAILOVER skips the election, so there are no votes to show.
        votes.clear();
    }
    let detection = milestones::detection(&cx);
    let announcers = match milestones::switches(&cx)[..] {
        [first, .., last] if first.at != last.at => Some((first.host, last.host)),
        _ => None,
    };
    let leadership = Leadership {
        group: Arc::clone(&start.group),
        milestones: milestones::milestones(&cx, &detection),
        detection,
        until: cx.ended,
        known: context::known_sentinels(&cx, &votes),
        choice: context::replica_candidates(&cx),
        selected: cx.promoted.map(|place| story.server_at(place)),
        write: milestones::first_write(&cx),
        announcers,
        timers: timers::timers(&cx),
        circumstances: circumstances::circumstances(&cx, &votes),
    };
    AttemptRecord {
        candidate: cx.by,
        epoch: cx.epoch,
        began: cx.began,
        received: votes.iter().filter(|vote| vote.answer == Answer::Granted).count() as u32,
        needed: context::votes_needed(&cx),
        end: cx.ending.map(|ending| (cx.ended, ending)),
        votes,
        rivals: Vec::new(),
        leadership: Some(Box::new(leadership)),
    }
}

/// Tells each attempt of its rivals, and of the attempts that had failed before it.
fn link_attempts(attempts: &mut [AttemptRecord]) {
    let candidacies = Vec::from_iter(attempts.iter().map(|it| (it.epoch, it.candidate)));
    let mut earlier: Vec<(Milestones, Detection)> = Vec::new();
    for attempt in attempts {
        for &(epoch, candidate) in &candidacies {
            if epoch == attempt.epoch && candidate != attempt.candidate {
                attempt.rivals.push(candidate);
            }
        }
        let Some(leadership) = &mut attempt.leadership else { continue };
        let times = leadership.milestones;
        let has_failed = |it: &Milestones| {
            it.began == times.began && it.promoted.is_none() && it.given_up <= times.asked
        };
        if !times.is_manual
            && let Some((first, detection)) = earlier.iter().find(|(it, _)| has_failed(it))
        {
            leadership.milestones.retried = times.asked;
            // The time since the first agreement was not spent on detecting the failure.
            if first.failed.is_some() && first.failed < times.failed {
                leadership.milestones.failed = first.failed;
                leadership.detection.agreement = detection.agreement;
            }
        }
        earlier.push((times, leadership.detection));
    }
}

/// Returns how far a failover has come in which no sentinel has asked for votes.
fn without_attempt(story: TraceStory<'_>, case: &Case) -> (Milestones, Detection) {
    let first = case.first_event(|kind| kind == EventKind::Suspects).and_then(|event| {
        let about = sentinel_event(&story.trace.events[event.id.index()])?.about.as_ref()?;
        let all = suspicion::suspicions(story, &about.group, about.at, event.at, event.at);
        Some((about.at, all.into_iter().find(|it| it.by == event.host)?))
    });
    let opened = case.events.first().map_or(story.end(), |event| event.at);
    let (trigger, began) =
        fault_behind(story, case.victim.host(), first.as_ref().map(|(_, it)| it), opened);
    let verdict = case.events.iter().find_map(|event| match event.kind {
        EventKind::Condemns { reports, needed } => {
            Some((event.at, Agreement { by: event.host, count: reports?, needed }))
        }
        _ => None,
    });
    let suspicion = first.map(|(master, it)| suspicion::with_reason(story, master, &it));
    let milestones = Milestones {
        by_sentinels: true,
        began: Some(began),
        suspected: suspicion.map(|suspicion| suspicion.at),
        failed: verdict.map(|(at, _)| at),
        promoted: case.promotion.map(|promotion| promotion.at),
        ..Milestones::default()
    };
    (milestones, Detection { trigger, suspicion, agreement: verdict.map(|(_, it)| it) })
}
