//! What is needed to work out one attempt of a sentinel: how it began, and how it went.

use std::collections::BTreeMap;

use super::suspicion::{Suspicion, delay_behind, drop_earlier_suspicions, suspicions};
use crate::account::failovers::cases::AttemptStart;
use crate::account::failovers::story::TraceStory;
use crate::account::failovers::{AttemptEnd, VoteRecord};
use engine::base::SimTime;
use engine::trace::sentinel::{Detail, Kind, Place, SentinelEvent, Watched};
use engine::trace::thought::{DownWhy, Eligible, SentinelThought};
use engine::trace::{Event, Fact, FactId, HostId};
use support::Order as _;

/// The context needed to analyse one failover attempt.
pub(super) struct AttemptContext<'a> {
    pub story: TraceStory<'a>,
    pub group: &'a str,
    pub by: HostId,
    pub master: Place,
    pub epoch: u64,
    /// Time of the candidate's first event of each kind.
    pub steps: BTreeMap<Kind, SimTime>,
    /// Earliest first.
    pub suspicions: Vec<Suspicion>,
    /// Whether SENTINEL FAILOVER began the attempt.
    pub is_manual: bool,
    pub injected: Option<FactId>,
    pub injected_at: SimTime,
    pub began: SimTime,
    pub ended: SimTime,
    /// `None` while the attempt is under way.
    pub ending: Option<AttemptEnd>,
    pub promoted: Option<Place>,
}

impl AttemptContext<'_> {
    pub fn time_of(&self, kind: Kind) -> Option<SimTime> {
        self.steps.get(&kind).copied()
    }

    /// Extracts the sentinel event from `e` if it is of kind `kind` and concerns this attempt's
    /// group.
    pub fn event<'e>(&self, e: &'e Event, kind: Kind) -> Option<&'e SentinelEvent> {
        sentinel_event(e)
            .filter(|logged| logged.event == kind && logged.group() == Some(self.group))
    }
}

pub(super) fn context<'a>(story: TraceStory<'a>, start: &'a AttemptStart) -> AttemptContext<'a> {
    let AttemptStart { id, at: began, by, master, epoch, is_manual, .. } = *start;
    let group = &*start.group;
    let AttemptCourse { ending, ended, steps, chosen } = follow_attempt(story, id, by, group);
    let mut suspicions = suspicions(story, group, master, began, ended);
    if let Some(master) = story.server_at(master).host() {
        drop_earlier_suspicions(story, &mut suspicions, master, by);
    }
    let (injected, injected_at) = if is_manual {
        let command = story.find_cause(id, |fact| matches!(fact, Fact::Command { .. }));
        (command, command.and_then(|id| story.time(id)).unwrap_or(began))
    } else {
        fault_behind(story, story.server_at(master).host(), suspicions.first(), began)
    };
    AttemptContext {
        story,
        group,
        by,
        master,
        epoch,
        steps,
        suspicions,
        is_manual,
        injected,
        injected_at,
        began,
        ended,
        ending,
        promoted: chosen,
    }
}

/// Returns the fault that explains the first suspicion, and when the failover began. That is
/// `latest` at the latest.
pub(super) fn fault_behind(
    story: TraceStory<'_>,
    master: Option<HostId>,
    first: Option<&Suspicion>,
    latest: SimTime,
) -> (Option<FactId>, SimTime) {
    let suspected = first.map_or(latest, |suspicion| suspicion.at);
    let fault = master
        .filter(|&master| story.is_unreachable(master, suspected))
        .and_then(|master| story.start_of_absence(master, suspected));
    let began = fault
        .and_then(|id| story.time(id))
        .or_else(|| delay_behind(story, master?, first?))
        .unwrap_or(suspected.min(latest));
    (fault, began)
}

/// How an attempt went.
struct AttemptCourse {
    ending: Option<AttemptEnd>,
    ended: SimTime,
    /// Time of the candidate's first event of each kind.
    steps: BTreeMap<Kind, SimTime>,
    /// The selected replica.
    chosen: Option<Place>,
}

fn follow_attempt(story: TraceStory<'_>, id: FactId, by: HostId, group: &str) -> AttemptCourse {
    let mut steps: BTreeMap<Kind, SimTime> = BTreeMap::new();
    let mut chosen: Option<Place> = None;
    let began = story.time(id).unwrap_or(SimTime::ZERO);
    for (_, e) in story.between(began, story.end()).filter(|(i, e)| *i >= id && e.host == by) {
        if matches!(e.fact, Fact::Killed | Fact::Crashed | Fact::Exited { .. }) {
            return AttemptCourse { ending: Some(AttemptEnd::Died), ended: e.at, steps, chosen };
        }
        let Some(logged) =
            sentinel_event(e).filter(|logged| logged.group().is_none_or(|g| g == group))
        else {
            continue;
        };
        if logged.event == Kind::Selected {
            chosen = logged.about.as_ref().map(|replica| replica.at);
        }
        steps.entry(logged.event).or_insert(e.at);
        if let Some(ending) = ending_of(story, logged) {
            return AttemptCourse { ending: Some(ending), ended: e.at, steps, chosen };
        }
    }
    AttemptCourse { ending: None, ended: story.end(), steps, chosen }
}

/// Returns `None` unless the event ends an attempt.
fn ending_of(story: TraceStory<'_>, logged: &SentinelEvent) -> Option<AttemptEnd> {
    Some(match logged.event {
        Kind::AbortNotElected => AttemptEnd::NotElected,
        Kind::AbortNoGoodSlave => AttemptEnd::NoFitReplica,
        Kind::AbortSlaveTimeout | Kind::AbortMasterTimeout => AttemptEnd::PromotionTimedOut,
        Kind::ConfigUpdate => {
            let id = logged.about.as_ref().map_or("", |sentinel| &sentinel.name);
            AttemptEnd::Superseded(story.sentinel_name(id))
        }
        Kind::Switch => AttemptEnd::Completed,
        _ => return None,
    })
}

/// Returns the replicas as the leader saw them: the selected one, the other fit ones, the rest.
pub(super) fn replica_candidates(cx: &AttemptContext<'_>) -> Vec<Eligible> {
    for e in cx.story.events(cx.began, cx.ended).filter(|e| e.host == cx.by) {
        if let Some(SentinelThought::Choice { group, replicas }) = thought(e)
            && **group == *cx.group
        {
            let mut all = replicas.clone();
            all.order_by_key(|replica| (Some(replica.at) != cx.promoted, replica.unfit.is_some()));
            return all;
        }
    }
    Vec::new()
}

/// What the candidate has recorded about its election.
struct Electorate {
    /// The sentinels that it knows, including itself.
    voters: u32,
    needed: u32,
}

fn electorate(cx: &AttemptContext<'_>) -> Option<Electorate> {
    for e in cx.story.events(cx.began, cx.began).filter(|e| e.host == cx.by) {
        if let Some(&SentinelThought::Candidate { epoch, voters, needed, .. }) = thought(e)
            && epoch == cx.epoch
        {
            return Some(Electorate { voters, needed });
        }
    }
    None
}

/// Returns the number of sentinels that the candidate knows, including itself.
pub(super) fn known_sentinels(cx: &AttemptContext<'_>, votes: &[VoteRecord]) -> usize {
    electorate(cx).map_or(votes.len(), |it| it.voters as usize)
}

pub(super) fn votes_needed(cx: &AttemptContext<'_>) -> Option<u32> {
    electorate(cx).map(|it| it.needed)
}

/// Returns how long the master had reported itself as a replica, in ms. `None` if the sentinel
/// considered the master down for another reason.
pub(super) fn ms_reported_as_replica(cx: &AttemptContext<'_>, by: HostId) -> Option<i64> {
    for e in cx.story.events(SimTime::ZERO, cx.began).rev().filter(|e| e.host == by) {
        if let Some(SentinelThought::Down { about, for_ms, why, .. }) = thought(e)
            && about.kind == Watched::Master
            && about.at == cx.master
        {
            return (*why == DownWhy::SaysReplica).then_some(*for_ms);
        }
    }
    None
}

/// Extracts the sentinel event from a trace event, if it is one.
pub fn sentinel_event(e: &Event) -> Option<&SentinelEvent> {
    if let Fact::Sentinel(event) = &e.fact { Some(event) } else { None }
}

/// Returns the sentinel's reasoning, if the event records any.
pub(super) fn thought(e: &Event) -> Option<&SentinelThought> {
    if let Fact::SentinelThought(thought) = &e.fact { Some(thought) } else { None }
}

/// Returns the epoch that a sentinel event announces.
pub(super) fn epoch_of(logged: &SentinelEvent) -> Option<u64> {
    if let Detail::Epoch(epoch) = logged.detail { Some(epoch) } else { None }
}
