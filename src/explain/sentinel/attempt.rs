//! Finds the failover attempts in a trace and analyses each of them.

use super::{
    Attempt, Outcome, Vote,
    clocks::clocks,
    mechanism::{harmful_mechanisms, mechanisms},
    steps,
    votes::collect_votes,
};
use crate::base::{Dur, Id as _, SimTime, tr};
use crate::explain::recap::{KeyMoment, Recap};
use crate::explain::story::{StoryIndex, TraceStory};
use crate::redis::registry::Registry;
use crate::trace::sentinel::{Detail, Kind, Place, SentinelEvent, SentinelNote, Watched};
use crate::trace::thought::{DownWhy, Eligible, SentinelThought};
use crate::trace::{Event, Fact, FactId, HostId, Trace};
use crate::world::plan::{NodeSpec, Plan};
use std::collections::BTreeMap;

/// Returns every Sentinel failover attempt, in chronological order. The trace must contain all
/// events up to `Level::Notice`.
pub fn attempts(trace: &Trace, names: &Registry, plan: &Plan) -> Vec<Attempt> {
    analyse(trace, names, plan).into_iter().map(|(attempt, _)| attempt).collect()
}

/// Like [`attempts`], with a recap of each.
pub(crate) fn analyse(trace: &Trace, names: &Registry, plan: &Plan) -> Vec<(Attempt, Recap)> {
    let index = StoryIndex::new(trace, names, plan);
    attempts_from(TraceStory::new(trace, names, plan, &index), SimTime::ZERO)
}

pub(in crate::explain) fn attempts_from(
    story: TraceStory<'_>,
    from: SimTime,
) -> Vec<(Attempt, Recap)> {
    let is_try =
        |(_, e): &(FactId, &Event)| sentinel_event(e).is_some_and(|x| x.event == Kind::TryFailover);
    story
        .between(from, story.end())
        .filter(is_try)
        .filter_map(|(id, e)| attempt(story, id, e))
        .collect()
}

/// Extracts the sentinel event from a trace event, if it is one.
pub(super) fn sentinel_event(e: &Event) -> Option<&SentinelEvent> {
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

pub(super) fn monitors_group(node: &NodeSpec, group: &str) -> bool {
    node.sentinel.iter().flat_map(|s| &s.masters).any(|m| m.name == group)
}

/// Returns the data node that has an address, or had it before it moved.
pub(super) fn node_at(story: TraceStory<'_>, at: Place) -> Option<HostId> {
    let found =
        story.plan.nodes.iter().position(|n| n.sentinel.is_none() && n.listens_at(at.into()));
    let had_it = |&host: &HostId| {
        let node = story.plan.nodes.get(host.index());
        node.is_some_and(|node| node.sentinel.is_none() && node.conf.port == at.port)
    };
    found.map(|i| HostId(i as u32)).or_else(|| story.names.former_hosts(at.address()).find(had_it))
}

/// Returns the name of the node at an address, or the address if there is none.
pub(super) fn name_at(story: TraceStory<'_>, at: Place) -> String {
    let name = node_at(story, at).map(|h| story.names.host_name(h).to_string());
    name.unwrap_or_else(|| format!("{}:{}", at.address(), at.port))
}

/// A sentinel has marked the master as down (SDOWN).
#[derive(Clone, Copy)]
pub(super) struct Suspicion {
    pub by: HostId,
    pub at: SimTime,
    /// How long the master had been silent by then.
    pub silent_ms: i64,
}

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
    pub injected_at: SimTime,
    pub began: SimTime,
    pub ended: SimTime,
    pub promoted: Option<Place>,
}

impl AttemptContext<'_> {
    pub fn time_of(&self, kind: Kind) -> Option<SimTime> {
        self.steps.get(&kind).copied()
    }
    pub fn name(&self, host: HostId) -> String {
        self.story.names.host_name(host).to_string()
    }
    /// Extracts the sentinel event from `e` if it is of kind `kind` and concerns this attempt's
    /// group.
    pub fn event<'e>(&self, e: &'e Event, kind: Kind) -> Option<&'e SentinelEvent> {
        sentinel_event(e).filter(|x| x.event == kind && x.group() == Some(self.group))
    }
}

fn attempt(story: TraceStory<'_>, id: FactId, e: &Event) -> Option<(Attempt, Recap)> {
    let tried = sentinel_event(e)?;
    let subject = tried.about.as_ref()?;
    let group = subject.group.clone();
    let by = e.host;
    let master = subject.at;
    let earlier = || {
        story
            .between(SimTime::ZERO, e.at)
            .rev()
            .filter(|(i, x)| *i < id && x.host == by)
            .map(|(_, x)| x)
    };
    let epoch = earlier().find_map(|x| epoch_of(sentinel_event(x)?))?;
    let AttemptCourse { outcome, ended, steps, chosen } = follow_attempt(story, id, by, &group);
    let manual = earlier().take_while(|x| x.at == e.at).any(is_manual_request);
    let mut suspicions = suspicions(story, &group, master, e.at, ended);
    let host = node_at(story, master);
    if let Some(host) = host {
        drop_earlier_suspicions(story, &mut suspicions, host, by);
    }
    let first = suspicions.first().map_or(e.at, |suspicion| suspicion.at);
    let injected = if manual {
        story.find_cause(id, |fact| matches!(fact, Fact::Command { .. }))
    } else {
        // Use the master's last fault before the first suspicion, provided the master was still
        // unreachable at that point.
        host.filter(|&host| story.is_unreachable(host, first))
            .and_then(|host| story.last_fault(host, first))
    };
    let began = e.at;
    let delayed = || {
        let &Suspicion { at, silent_ms, .. } = suspicions.first()?;
        story.delayed_since(host?, at, u64::try_from(silent_ms).ok()?)
    };
    let injected_at =
        injected.and_then(|id| story.time(id)).or_else(delayed).unwrap_or(first.min(began));
    let context = AttemptContext {
        story,
        group: &group,
        by,
        master,
        epoch,
        steps,
        suspicions,
        injected_at,
        began,
        ended,
        promoted: chosen,
    };
    let mut votes = collect_votes(&context);
    if manual && !votes.iter().any(|v| v.granted && v.of != by) {
        // Without COORDINATED, SENTINEL FAILOVER skips the election, so there are no votes to show.
        votes.clear();
    }
    let mut recap = steps::recap(&context, &votes, manual);
    recap.trigger = injected.and_then(|id| story.describe_trigger(id));
    let mechanisms = mechanisms(&context, &votes, host);
    recap.remarks = harmful_mechanisms(&context, &mechanisms);
    if recap.successor.is_none() && outcome != Outcome::Unfinished {
        let text = tr!("attempt of {}: {}", "{} 的尝试：{}", context.name(by), outcome.text());
        recap.ending = Some(KeyMoment { at: ended, text });
    }
    let attempt = Attempt {
        by,
        epoch,
        manual,
        master: name_at(story, master),
        injected,
        injected_at,
        began,
        ended,
        phases: steps::described_phases(&context, &recap),
        choice: replica_candidates(&context),
        clocks: clocks(&context),
        mechanisms,
        known: known_sentinels(&context, &votes),
        votes,
        outcome,
        group: group.to_string(),
    };
    Some((attempt, recap))
}

fn is_manual_request(e: &Event) -> bool {
    matches!(e.fact, Fact::SentinelNote(SentinelNote::Manual { .. }))
}

/// How an attempt went.
struct AttemptCourse {
    outcome: Outcome,
    ended: SimTime,
    /// Time of the candidate's first event of each kind.
    steps: BTreeMap<Kind, SimTime>,
    /// The selected replica.
    chosen: Option<Place>,
}

fn follow_attempt(story: TraceStory<'_>, id: FactId, by: HostId, group: &str) -> AttemptCourse {
    use Kind::*;
    let mut steps: BTreeMap<Kind, SimTime> = BTreeMap::new();
    let mut chosen: Option<Place> = None;
    let began = story.time(id).unwrap_or(SimTime::ZERO);
    for (_, e) in story.between(began, story.end()).filter(|(i, e)| *i >= id && e.host == by) {
        if matches!(e.fact, Fact::Killed | Fact::Crashed | Fact::Exited { .. }) {
            return AttemptCourse { outcome: Outcome::Died, ended: e.at, steps, chosen };
        }
        let Some(logged) =
            sentinel_event(e).filter(|logged| logged.group().is_none_or(|g| g == group))
        else {
            continue;
        };
        let over = match logged.event {
            AbortNotElected => Some(Outcome::NotElected),
            AbortNoGoodSlave => Some(Outcome::NoGoodSlave),
            AbortSlaveTimeout | AbortMasterTimeout => Some(Outcome::SlaveTimeout),
            ConfigUpdate => Some(Outcome::Superseded(
                story.sentinel_name(logged.about.as_ref().map_or("", |a| &a.name)),
            )),
            Switch => {
                Some(Outcome::Promoted(chosen.map_or_else(String::new, |at| name_at(story, at))))
            }
            Selected => {
                chosen = logged.about.as_ref().map(|a| a.at);
                None
            }
            _ => None,
        };
        steps.entry(logged.event).or_insert(e.at);
        if let Some(outcome) = over {
            return AttemptCourse { outcome, ended: e.at, steps, chosen };
        }
    }
    AttemptCourse { outcome: Outcome::Unfinished, ended: story.end(), steps, chosen }
}

/// Returns each sentinel's suspicion of the master at this address, earliest first. Ignores those
/// that were cleared before the attempt began.
fn suspicions(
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
            if let Some(SentinelThought::Down { about, for_ms, why: DownWhy::Silent, .. }) =
                thought(e)
                && about.kind == Watched::Master
                && about.at == master
                && let Some(suspicion) = earliest.as_mut().filter(|it| it.silent_ms == 0)
            {
                suspicion.silent_ms = *for_ms;
            }
            let Some(logged) = sentinel_event(e).filter(|it| it.group() == Some(group)) else {
                continue;
            };
            match logged.event {
                Kind::Sdown if is_about_master(logged) => {
                    earliest = Some(Suspicion { by, at: e.at, silent_ms: 0 });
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
    out.sort_by_key(|suspicion| suspicion.at);
    out
}

/// Drops the suspicions from a time at which the master still answered the candidate. They come
/// from another fault, such as one that had cut off their own sentinel.
fn drop_earlier_suspicions(
    story: TraceStory<'_>,
    suspicions: &mut Vec<Suspicion>,
    master: HostId,
    candidate: HostId,
) {
    let Some(&own) = suspicions.iter().find(|suspicion| suspicion.by == candidate) else { return };
    let silence = Dur::ms(own.silent_ms.unsigned_abs());
    suspicions.retain(|other| {
        let is_earlier = silence > Dur::ZERO && other.at + silence < own.at;
        let running = || story.running(other.at);
        !is_earlier
            || [master, candidate].iter().any(|host| !running().contains(host))
            || story.is_cut(master, candidate, other.at)
    });
}

fn replica_candidates(cx: &AttemptContext<'_>) -> Vec<Eligible> {
    let of = |e: &Event| {
        let SentinelThought::Choice { group, replicas } = thought(e)? else { return None };
        (e.host == cx.by && **group == *cx.group).then(|| replicas.clone())
    };
    let mut all = cx.story.between(cx.began, cx.ended).find_map(|(_, e)| of(e)).unwrap_or_default();
    all.sort_by_key(|r| (Some(r.at) != cx.promoted, r.unfit.is_some()));
    all
}

/// Returns the number of sentinels that the candidate knows, including itself, and the number of
/// votes that it needs.
pub(super) fn voters_and_needed(cx: &AttemptContext<'_>) -> Option<(u32, u32)> {
    cx.story.events(cx.began, cx.began).find_map(|e| {
        let SentinelThought::Candidate { epoch, voters, needed, .. } = thought(e)? else {
            return None;
        };
        (e.host == cx.by && *epoch == cx.epoch).then_some((*voters, *needed))
    })
}

/// Returns the number of sentinels that the candidate knows, including itself.
pub(super) fn known_sentinels(cx: &AttemptContext<'_>, votes: &[Vote]) -> usize {
    voters_and_needed(cx).map_or(votes.len(), |(voters, _)| voters as usize)
}

/// Returns how long the master had reported itself as a replica, in ms. `None` if the sentinel
/// considered the master down for another reason.
pub(super) fn ms_reported_as_replica(cx: &AttemptContext<'_>, by: HostId) -> Option<i64> {
    let of = |e: &Event| {
        let SentinelThought::Down { about, for_ms, why, .. } = thought(e)? else { return None };
        let is_it = e.host == by && about.kind == Watched::Master && about.at == cx.master;
        is_it.then_some((*why, *for_ms))
    };
    let (why, for_ms) = cx.story.between(SimTime::ZERO, cx.began).rev().find_map(|(_, e)| of(e))?;
    (why == DownWhy::SaysReplica).then_some(for_ms)
}
