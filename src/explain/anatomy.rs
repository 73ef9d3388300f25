//! Finds the failovers in a trace and analyses each of them.

use std::collections::BTreeMap;

use super::story::{StoryIndex, TraceStory, failed_node, is_candidacy};
use super::timing::{FailoverWindow, Timing};
use super::votes::{ballots, is_about, losers};
use super::{Failover, mechanism::mechanisms, recap::Recap, steps};
use crate::base::{SimTime, tr};
use crate::redis::registry::Registry;
use crate::trace::{Event, Fact, FactId, FailoverKind, HostId, NodeId, Trace};
use crate::world::{World, plan::Plan};

/// Returns all failovers since the deployment was formed: the successful ones in chronological
/// order, then the failed attempts.
pub fn failovers(trace: &Trace, names: &Registry, plan: &Plan) -> Vec<Failover> {
    let index = StoryIndex::new(trace, names, plan);
    attempted_failovers(TraceStory::new(trace, names, plan, &index))
        .into_iter()
        .map(|(f, _)| f)
        .collect()
}

/// Returns the [`failovers`] of a world and then its [`unreplaced`] masters, each with its recap.
pub(crate) fn analyse(w: &World) -> Vec<(Failover, Recap)> {
    let index = StoryIndex::new(&w.trace, &w.names, &w.plan);
    let story = TraceStory::new(&w.trace, &w.names, &w.plan, &index);
    let mut all = attempted_failovers(story);
    let known: Vec<&Failover> = all.iter().map(|(f, _)| f).collect();
    let others = unattempted_failovers(story, &known);
    all.extend(others);
    all
}

fn attempted_failovers(story: TraceStory<'_>) -> Vec<(Failover, Recap)> {
    let mut out = finished_failovers(story, SimTime::ZERO);
    out.extend(unfinished_failovers(story, story.trace.time_zero(), &out));
    out
}

/// Returns the failovers of the formed deployment whose promotion is not before `from`.
pub(super) fn finished_failovers(story: TraceStory<'_>, from: SimTime) -> Vec<(Failover, Recap)> {
    let since = from.max(story.trace.time_zero());
    let promoted = |(id, e): (FactId, &Event)| match e.fact {
        Fact::Promoted { from } => Some(finished_failover(story, id, e, from)),
        _ => None,
    };
    story.without_peer_reports().between(since, story.end()).filter_map(promoted).collect()
}

/// Returns a failover without a winner for each failed master that no replica tried to replace. A
/// master counts as failed if a majority agreed on its failure, or if it was suspected and is down
/// when the run ends. `tried` lists all failovers that were attempted.
pub fn unreplaced(
    trace: &Trace,
    names: &Registry,
    plan: &Plan,
    tried: &[Failover],
) -> Vec<Failover> {
    let index = StoryIndex::new(trace, names, plan);
    let story = TraceStory::new(trace, names, plan, &index);
    unattempted_failovers(story, &tried.iter().collect::<Vec<_>>())
        .into_iter()
        .map(|(f, _)| f)
        .collect()
}

fn unattempted_failovers(story: TraceStory<'_>, tried: &[&Failover]) -> Vec<(Failover, Recap)> {
    let formed = story.trace.time_zero();
    let mut first_suspected: BTreeMap<NodeId, SimTime> = BTreeMap::new();
    let mut first_agreed: BTreeMap<NodeId, SimTime> = BTreeMap::new();
    for e in story.events(formed, story.end()) {
        let (Fact::Pfail { node } | Fact::FailQuorum { node, .. }) = e.fact else { continue };
        first_suspected.entry(node).or_insert(e.at);
        if matches!(e.fact, Fact::FailQuorum { .. }) {
            first_agreed.entry(node).or_insert(e.at);
        }
    }
    let running = story.running(story.end());
    let is_tried = |node, at| {
        tried.iter().any(|f| f.victim_node == node && f.times.won.is_none_or(|won| won >= at))
    };
    let mut out = Vec::new();
    for (victim_node, suspected) in first_suspected {
        let Some(victim) = story.owner(victim_node) else { continue };
        let agreed = first_agreed.get(&victim_node).copied();
        let at = agreed.unwrap_or(suspected);
        let is_lost = agreed.is_some() || !running.contains(&victim);
        if is_lost && !is_tried(victim_node, at) && story.is_master(victim, at) {
            out.push(without_winner(story, victim, victim_node, at));
        }
    }
    out
}

/// Builds a failover without a winner. `at` is any time by which other nodes suspected the master.
fn without_winner(
    story: TraceStory<'_>,
    victim: HostId,
    victim_node: NodeId,
    at: SimTime,
) -> (Failover, Recap) {
    let injected = story.fault_behind_failure(victim, at);
    let start = FailoverStart { kind: FailoverKind::Automatic, victim, victim_node, injected };
    build(story, start, None, story.end())
}

/// Returns the end of the time window for a failover that completed at `done`: just before the next
/// fault, CLUSTER FAILOVER or replacement of the winner, or else the end of the run.
fn end_of_window(story: TraceStory<'_>, done: SimTime, winner: HostId) -> SimTime {
    let ends_it = |fact: &Fact| match *fact {
        Fact::Promoted { from } => story.owner(from) == Some(winner),
        _ => fact.is_trouble(),
    };
    let mut later = story.without_peer_reports().between(done, story.end());
    let next = later.find(|(_, e)| e.at > done && ends_it(&e.fact));
    next.map_or(story.end(), |(_, e)| SimTime(e.at.0 - 1))
}

fn finished_failover(
    story: TraceStory<'_>,
    promoted: FactId,
    e: &Event,
    victim_node: NodeId,
) -> (Failover, Recap) {
    let winner = e.host;
    let victim = story.owner(victim_node).unwrap_or(winner);
    let order = story.find_cause(promoted, |fact| {
        matches!(fact, Fact::ManualAccepted { .. } | Fact::TakingOver)
    });
    let kind = match order.and_then(|id| story.trace.get(id)).map(|e| &e.fact) {
        Some(Fact::TakingOver) => FailoverKind::Takeover,
        Some(Fact::ManualAccepted { forced: true }) => FailoverKind::Forced,
        Some(_) => FailoverKind::Manual,
        None => FailoverKind::Automatic,
    };
    let injected = match order {
        Some(order) => {
            story.find_cause(order, |fact| matches!(fact, Fact::Command { .. })).or(Some(order))
        }
        None => {
            let failed = story.find_cause(promoted, |fact| {
                matches!(fact, Fact::FailQuorum { .. } | Fact::FailMessage { .. })
            });
            story.fault_behind_failure(victim, failed.and_then(|id| story.time(id)).unwrap_or(e.at))
        }
    };
    let to = end_of_window(story, e.at, winner);
    let start = FailoverStart { kind, victim, victim_node, injected };
    build(story, start, Some((promoted, winner)), to)
}

/// Returns the failovers without a winner in which a replica scheduled an election or logged why it
/// could not.
fn unfinished_failovers(
    story: TraceStory<'_>,
    formed: SimTime,
    done: &[(Failover, Recap)],
) -> Vec<(Failover, Recap)> {
    // For each victim, the last time at which a replica scheduled an election or could not hold
    // one.
    let mut tried: BTreeMap<NodeId, SimTime> = BTreeMap::new();
    for (id, e) in story.without_peer_reports().between(formed, story.end()) {
        if let Fact::ElectionScheduled { .. } | Fact::CantFailover { .. } = e.fact
            && let Some(node) = failed_node(story.trace, id)
        {
            tried.insert(node, e.at);
        }
    }
    let open = tried.into_iter().filter(|&(node, at)| {
        !done.iter().any(|(failover, _)| is_part_of(story, failover, node, at))
    });
    open.filter_map(|(node, at)| Some(without_winner(story, story.owner(node)?, node, at)))
        .collect()
}

/// Returns whether an attempt to replace `victim` at time `at` belongs to a finished failover. A
/// replica that has not yet heard of the winner may still schedule an election. That is not a new
/// failover, unless the old master has regained slots.
fn is_part_of(story: TraceStory<'_>, failover: &Failover, victim: NodeId, at: SimTime) -> bool {
    let Some(won) = failover.times.won else { return false };
    failover.victim_node == victim && (won >= at || !regains_slots(story, victim, won, at))
}

fn regains_slots(story: TraceStory<'_>, node: NodeId, from: SimTime, until: SimTime) -> bool {
    story.between(from, until).any(|(_, e)| match e.fact {
        Fact::Promoted { .. } => story.owner(node) == Some(e.host),
        Fact::SlotsMoved { to, .. } => to == node,
        _ => false,
    })
}

struct FailoverStart {
    kind: FailoverKind,
    victim: HostId,
    victim_node: NodeId,
    injected: Option<FactId>,
}

fn build(
    story: TraceStory<'_>,
    start: FailoverStart,
    end: Option<(FactId, HostId)>,
    to: SimTime,
) -> (Failover, Recap) {
    let (promoted, winner) = end.unzip();
    let won_at = promoted.and_then(|id| story.time(id));
    let until = won_at.unwrap_or(to);
    let fault_time = start.injected.and_then(|id| story.time(id));
    let injected_at =
        fault_time.or_else(|| start_without_fault(story, &start, until)).unwrap_or(until);
    let focus = story.relevant_events(start.victim, start.victim_node, winner, injected_at, to);
    let story = story.limited_to(&focus);
    let window = FailoverWindow {
        victim: start.victim,
        victim_node: start.victim_node,
        winner,
        won: won_at,
        from: injected_at,
        to,
    };
    let Timing { times, served } = Timing::of(story, window);
    // The public `Failover` holds both the facts and the four lists that are derived from them.
    let mut failover = Failover {
        kind: start.kind,
        victim: start.victim,
        victim_node: start.victim_node,
        winner,
        injected: start.injected,
        injected_at,
        times,
        phases: Vec::new(),
        chain: Vec::new(),
        ballots: ballots(story, start.victim_node, injected_at, until),
        losers: Vec::new(),
        mechanisms: Vec::new(),
    };
    failover.chain = causal_chain(story, &failover, promoted, served);
    failover.losers = losers(story, &failover, to);
    failover.mechanisms = mechanisms(story, &failover, to); // Needs the losers.
    let served_by = served.and_then(|id| story.trace.get(id)).map(|e| &e.fact);
    let recap = Recap {
        has_first_write: matches!(served_by, Some(Fact::WriteAccepted { .. })),
        remarks: remarks(story, &failover),
        ..steps::recap(story, &failover)
    };
    failover.phases = recap.described_phases();
    (failover, recap)
}

/// Returns the time of the delay that explains the first suspicion, or else of that suspicion.
fn start_without_fault(
    story: TraceStory<'_>,
    start: &FailoverStart,
    until: SimTime,
) -> Option<SimTime> {
    let first_lasting_suspicion = |from| {
        let mut latest: BTreeMap<HostId, &Event> = BTreeMap::new();
        for e in story.about(start.victim).events(from, until) {
            if matches!(e.fact, Fact::Pfail { node } if node == start.victim_node) {
                latest.insert(e.host, e);
            }
        }
        latest.into_values().min_by_key(|e| e.at)
    };
    let as_master = story.became_master(start.victim, until).and_then(first_lasting_suspicion);
    let suspicion = as_master.or_else(|| first_lasting_suspicion(SimTime::ZERO))?;
    let timeout = story.node_timeout(suspicion.host);
    Some(story.delayed_since(start.victim, suspicion.at, timeout).unwrap_or(suspicion.at))
}

/// Returns sentences about what has cost time and, without a winner, why each replica lost.
fn remarks(story: TraceStory<'_>, failover: &Failover) -> Vec<String> {
    let rules = failover.rules(story.trace, story.plan);
    let mut costly = Vec::from_iter(failover.mechanisms.iter().filter(|each| each.is_costly()));
    costly.dedup_by_key(|mechanism| std::mem::discriminant(*mechanism));
    let mut remarks = Vec::from_iter(costly.iter().map(|it| it.text_by(story.names, &rules)));
    if failover.winner.is_none() {
        let losers = failover.losers.iter().map(|loser| loser.text(story.names));
        remarks.extend(losers.map(|loser| tr!("{loser}.", "{loser}。")));
    }
    remarks
}

/// Returns the causal chain from the fault or command to the promotion, and on to the first write.
fn causal_chain(
    story: TraceStory<'_>,
    failover: &Failover,
    promoted: Option<FactId>,
    served: Option<FactId>,
) -> Vec<FactId> {
    let last = promoted.or_else(|| last_effort(story, failover));
    let mut out = last.map(|id| story.trace.chain(id)).unwrap_or_default();
    out.reverse();
    out.retain(|&id| story.trace.get(id).is_some_and(|e| e.at >= failover.injected_at));
    if let Some(id) = failover.injected.filter(|id| !out.contains(id)) {
        out.insert(0, id);
    }
    if let (Some(promoted), Some(winner)) = (promoted, failover.winner) {
        let at = story.time(promoted).unwrap_or(SimTime::ZERO);
        let mut since = story.between(at, failover.times.slots_served.unwrap_or(at));
        let says_ok =
            since.find(|(_, e)| e.host == winner && e.fact == Fact::StateChanged { ok: true });
        for id in says_ok.map(|(id, _)| id).into_iter().chain(served) {
            if !out.contains(&id) {
                out.push(id);
            }
        }
    }
    out
}

/// Returns the last attempt to hold an election or, if there was none, the last suspicion.
fn last_effort(story: TraceStory<'_>, failover: &Failover) -> Option<FactId> {
    let victim = failover.victim_node;
    let is_suspicion = |fact: &Fact| match *fact {
        Fact::FailQuorum { node, .. } | Fact::Pfail { node } => node == victim,
        _ => false,
    };
    let mut events = story.between(failover.injected_at, story.end());
    let candidacy =
        events.clone().rfind(|(id, e)| is_candidacy(&e.fact) && is_about(story, *id, victim));
    candidacy.or_else(|| events.rfind(|(_, e)| is_suspicion(&e.fact))).map(|(id, _)| id)
}
