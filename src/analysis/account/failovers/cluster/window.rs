//! What began a failover in a cluster, and the time that belongs to it.

use std::collections::BTreeMap;

use super::timing::FailoverWindow;
use crate::account::failovers::EventKind;
use crate::account::failovers::cases::Case;
use crate::account::failovers::story::{TraceStory, marked_as_failed};
use engine::base::SimTime;
use engine::trace::{Event, Fact, FactId, FailoverKind, HostId, NodeId};

/// Returns the kind of a failover, and the fault or command that began it.
pub(super) fn trigger(
    story: TraceStory<'_>,
    case: &Case,
    victim: HostId,
) -> (FailoverKind, Option<FactId>) {
    let order = match case.promotion {
        Some(promotion) => story.command_behind(promotion.event),
        None if case.first_event(EventKind::is_verdict).is_some() => None,
        None => case.first_event(EventKind::is_command).map(|event| event.id),
    };
    let Some(order) = order else {
        return (FailoverKind::Automatic, fault_behind(story, case, victim));
    };
    let kind = match story.trace.get(order).map(|e| &e.fact) {
        Some(Fact::TakingOver) => FailoverKind::Takeover,
        Some(Fact::ManualAccepted { forced: true }) => FailoverKind::Forced,
        _ => FailoverKind::Manual,
    };
    let command = story.find_cause(order, |fact| matches!(fact, Fact::Command { .. }));
    (kind, command.or(Some(order)))
}

/// Returns the fault for which the victim was marked FAIL, or else suspected.
fn fault_behind(story: TraceStory<'_>, case: &Case, victim: HostId) -> Option<FactId> {
    if let Some(promotion) = case.promotion {
        let mark = story.find_cause(promotion.event, |fact| marked_as_failed(fact).is_some());
        let failed_at = mark.and_then(|id| story.time(id)).unwrap_or(promotion.at);
        return story.fault_behind_failure(victim, failed_at);
    }
    let verdict = case.first_event(EventKind::is_verdict);
    let suspicion = || case.events.iter().rfind(|event| event.kind == EventKind::Suspects);
    story.fault_behind_failure(victim, verdict.or_else(suspicion).or(case.events.first())?.at)
}

pub(super) fn window(
    story: TraceStory<'_>,
    case: &Case,
    victim: HostId,
    victim_node: NodeId,
    trigger: Option<FactId>,
) -> FailoverWindow {
    let winner = case.promotion.and_then(|promotion| promotion.winner.host());
    let won = case.promotion.map(|promotion| promotion.at);
    let to = match won.zip(winner) {
        Some((won, winner)) => end_of_window(story, won, winner),
        None => case.abandoned.unwrap_or(story.end()),
    };
    let first_event = case.events.first().map(|event| event.at);
    let from = won.or(first_event).unwrap_or(to);
    let window = FailoverWindow { victim, victim_node, winner, won, from, to };
    let start = trigger.and_then(|id| story.time(id));
    let start = start.or_else(|| start_without_fault(story, window));
    FailoverWindow { from: start.unwrap_or(from), ..window }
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

/// Returns the time of the delay that explains the first suspicion, or else of that suspicion.
fn start_without_fault(story: TraceStory<'_>, window: FailoverWindow) -> Option<SimTime> {
    let suspicion = match window.won {
        Some(won) => story
            .became_master(window.victim, won)
            .and_then(|since| first_lasting_suspicion(story, window, since))
            .or_else(|| first_lasting_suspicion(story, window, SimTime::ZERO))?,
        None => first_lasting_suspicion(story, window, window.from)?,
    };
    let timeout = story.node_timeout(suspicion.host, suspicion.at);
    Some(story.delayed_since(window.victim, suspicion.at, timeout).unwrap_or(suspicion.at))
}

/// Of the latest suspicion of each node, returns the earliest. A node that is cut off from the
/// winner suspects everybody, and begins no failover.
fn first_lasting_suspicion<'a>(
    story: TraceStory<'a>,
    window: FailoverWindow,
    from: SimTime,
) -> Option<&'a Event> {
    let mut latest: BTreeMap<HostId, &Event> = BTreeMap::new();
    for e in story.about(window.victim).events(from, window.won.unwrap_or(window.to)) {
        if matches!(e.fact, Fact::Pfail { node } if node == window.victim_node)
            && !window.winner.is_some_and(|winner| story.is_cut(e.host, winner, e.at))
        {
            latest.insert(e.host, e);
        }
    }
    latest.into_values().min_by_key(|e| e.at)
}
