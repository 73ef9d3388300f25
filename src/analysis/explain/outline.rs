//! Works out the times, the votes and the chain of causes of one failover in a cluster.

use std::collections::BTreeMap;

use super::story::{TraceStory, is_candidacy};
use super::timing::{FailoverWindow, Timing};
use super::votes::{ballots, is_about, losers};
use super::{Failover, mechanism::mechanisms, recap::Recap, steps};
use engine::base::{SimTime, tr};
use engine::trace::{Event, Fact, FactId, FailoverKind, HostId, NodeId};

/// What is known about a failover when it is found.
pub(super) struct FailoverOutline {
    pub kind: FailoverKind,
    pub victim: HostId,
    pub victim_node: NodeId,
    /// The fault or command that began it.
    pub injected: Option<FactId>,
    pub promotion: Option<Promotion>,
    /// Later events belong to something else.
    pub to: SimTime,
}

#[derive(Clone, Copy)]
pub(super) struct Promotion {
    pub event: FactId,
    pub winner: HostId,
    pub at: SimTime,
}

impl FailoverOutline {
    pub fn analyse(self, story: TraceStory<'_>) -> (Failover, Recap) {
        let window = self.window(story);
        let FailoverWindow { victim, victim_node, winner, won, from, to } = window;
        let focus = story.relevant_events(victim, victim_node, winner, from, to);
        let story = story.limited_to(&focus);
        let Timing { milestones, announced_delay_ms, served } = Timing::of(story, window);
        // The empty lists are derived from the other fields below.
        let mut failover = Failover {
            kind: self.kind,
            victim,
            victim_node,
            winner,
            injected: self.injected,
            injected_at: from,
            milestones,
            announced_delay_ms,
            phases: Vec::new(),
            chain: Vec::new(),
            ballots: ballots(story, victim_node, from, won.unwrap_or(to)),
            losers: Vec::new(),
            mechanisms: Vec::new(),
        };
        failover.milestones = steps::all_milestones(story, &failover); // Needs the ballots.
        failover.chain = causal_chain(story, &failover, self.promotion, served);
        failover.losers = losers(story, &failover, to);
        failover.mechanisms = mechanisms(story, &failover, to); // Needs the losers.
        let served_by = served.and_then(|id| story.trace.get(id)).map(|e| &e.fact);
        let recap = Recap {
            has_first_write: matches!(served_by, Some(Fact::WriteAccepted { .. })),
            remarks: remarks(story, &failover),
            ..steps::recap(story, &failover)
        };
        failover.phases = recap.explained_phases();
        (failover, recap)
    }

    fn window(&self, story: TraceStory<'_>) -> FailoverWindow {
        let won = self.promotion.map(|promotion| promotion.at);
        let until = won.unwrap_or(self.to);
        let fault_time = self.injected.and_then(|id| story.time(id));
        FailoverWindow {
            victim: self.victim,
            victim_node: self.victim_node,
            winner: self.promotion.map(|promotion| promotion.winner),
            won,
            from: fault_time.or_else(|| self.start_without_fault(story, until)).unwrap_or(until),
            to: self.to,
        }
    }

    /// Returns the time of the delay that explains the first suspicion, or else of that suspicion.
    fn start_without_fault(&self, story: TraceStory<'_>, until: SimTime) -> Option<SimTime> {
        let suspicion = story
            .became_master(self.victim, until)
            .and_then(|since| self.first_lasting_suspicion(story, since, until))
            .or_else(|| self.first_lasting_suspicion(story, SimTime::ZERO, until))?;
        let timeout = story.node_timeout(suspicion.host);
        Some(story.delayed_since(self.victim, suspicion.at, timeout).unwrap_or(suspicion.at))
    }

    /// Of the latest suspicion of each node, returns the earliest. A node that is cut off from the
    /// winner suspects everybody, and begins no failover.
    fn first_lasting_suspicion<'a>(
        &self,
        story: TraceStory<'a>,
        from: SimTime,
        until: SimTime,
    ) -> Option<&'a Event> {
        let mut latest: BTreeMap<HostId, &Event> = BTreeMap::new();
        for e in story.about(self.victim).events(from, until) {
            if matches!(e.fact, Fact::Pfail { node } if node == self.victim_node)
                && !self.promotion.is_some_and(|it| story.is_cut(e.host, it.winner, e.at))
            {
                latest.insert(e.host, e);
            }
        }
        latest.into_values().min_by_key(|e| e.at)
    }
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
    promotion: Option<Promotion>,
    served: Option<FactId>,
) -> Vec<FactId> {
    let last = promotion.map(|it| it.event).or_else(|| last_effort(story, failover));
    let mut chain = last.map(|id| story.trace.chain(id)).unwrap_or_default();
    chain.reverse();
    chain.retain(|&id| story.trace.get(id).is_some_and(|e| e.at >= failover.injected_at));
    if let Some(id) = failover.injected.filter(|id| !chain.contains(id)) {
        chain.insert(0, id);
    }
    let Some(Promotion { winner, at, .. }) = promotion else { return chain };
    let mut since = story.between(at, failover.milestones.writable.unwrap_or(at));
    let says_ok =
        since.find(|(_, e)| e.host == winner && e.fact == Fact::StateChanged { ok: true });
    for id in [says_ok.map(|(id, _)| id), served].into_iter().flatten() {
        if !chain.contains(&id) {
            chain.push(id);
        }
    }
    chain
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
