//! The records of a cluster's failovers, as the library and the details of `explain` show them.

use super::recap::Recap;
use super::{Failover, rules_at, words};
use crate::account::failovers::{Answer, AttemptRecord, FailoverRecord, Failovers, TracedRun};
use engine::base::{SimTime, tr};
use engine::redis::registry::Registry;
use engine::trace::{DenyReason, Event, Fact, FailoverKind, HostId, Trace};
use engine::world::{World, plan::Plan};

/// One replica's attempt to win an election.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ballot {
    pub candidate: HostId,
    pub epoch: u64,
    pub started: SimTime,
    /// Masters that voted for the candidate, each with the time of its vote.
    pub granted: Vec<(HostId, SimTime)>,
    pub denied: Vec<Refusal>,
    /// Running masters that did not respond.
    pub silent: Vec<HostId>,
    /// Number of votes that reached the candidate. `needed` is the number required to win, or 0 if
    /// no vote arrived.
    pub received: u32,
    pub needed: u32,
    pub won: bool,
}

/// A refused vote.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    pub by: HostId,
    pub at: SimTime,
    pub why: DenyReason,
}

/// An event in the chain of causes of a failover.
pub struct ChainLink<'a> {
    pub event: &'a Event,
    /// The rule behind it, in the version and with the timeout of its node.
    pub why: Option<String>,
}

/// Returns all failovers of a cluster since it was formed: the successful ones in chronological
/// order, then the failed ones.
pub fn failovers(trace: &Trace, names: &Registry, plan: &Plan) -> Vec<Failover> {
    let run = TracedRun { trace, names, plan };
    views(run, &Failovers::of(run))
}

/// Like [`failovers`], from an account.
pub fn views(run: TracedRun<'_>, all: &Failovers) -> Vec<Failover> {
    let tried = all.notable().into_iter().filter(|it| it.is_won() || it.is_failed());
    tried.filter_map(|record| Failover::of(record, &Recap::of(record, run))).collect()
}

/// Returns the [`failovers`] of a world and then its unreplaced masters, each with its recap.
pub fn analyse(w: &World, failovers: &Failovers) -> Vec<(Failover, Recap)> {
    let run = TracedRun::of(w);
    let mut all = Vec::new();
    for record in failovers.notable() {
        let recap = Recap::of(record, run);
        all.extend(Failover::of(record, &recap).map(|failover| (failover, recap)));
    }
    all
}

impl Failover {
    /// Returns `None` unless the record is from a cluster.
    #[doc(hidden)]
    pub fn of(record: &FailoverRecord, recap: &Recap) -> Option<Failover> {
        let details = record.cluster()?;
        Some(Failover {
            kind: record.kind,
            victim: record.victim.host()?,
            victim_node: details.victim_node,
            winner: record.winner_host(),
            injected: record.detection.trigger,
            injected_at: record.began(),
            milestones: record.milestones,
            announced_delay_ms: details.winning_plan.map(|plan| plan.delay_ms),
            phases: recap.explained_phases(),
            chain: details.chain.clone(),
            chain_timeouts: details.chain_timeouts.clone(),
            ballots: record.contest().iter().map(Ballot::of).collect(),
            losers: details.losers.clone(),
            mechanisms: details.mechanisms.clone(),
        })
    }

    #[doc(hidden)]
    pub fn chain_links<'a>(&self, w: &'a World) -> Vec<ChainLink<'a>> {
        let events = self.chain.iter().filter_map(|&id| w.trace.get(id));
        let link = |(event, &timeout)| ChainLink { event, why: self.rule_of(w, event, timeout) };
        events.zip(&self.chain_timeouts).map(link).collect()
    }

    fn rule_of(&self, w: &World, event: &Event, node_timeout: u64) -> Option<String> {
        let is_commanded = self.kind != FailoverKind::Automatic;
        if is_commanded && matches!(event.fact, Fact::ElectionScheduled { .. }) {
            return Some(tr!(
                "A failover by command skips the delay.",
                "由命令发起的故障转移不必等待。"
            ));
        }
        let rules = rules_at(&w.trace, &w.plan, event.host, event.at);
        words::why_by(&event.fact, &rules, node_timeout)
    }
}

impl Ballot {
    fn of(attempt: &AttemptRecord) -> Ballot {
        let mut ballot = Ballot {
            candidate: attempt.candidate,
            epoch: attempt.epoch,
            started: attempt.began,
            granted: Vec::new(),
            denied: Vec::new(),
            silent: Vec::new(),
            received: attempt.received,
            needed: attempt.needed.unwrap_or(0),
            won: attempt.has_promoted(),
        };
        for vote in &attempt.votes {
            match (&vote.answer, vote.at) {
                (Answer::Granted, Some(at)) => ballot.granted.push((vote.voter, at)),
                (&Answer::Denied(why), Some(at)) => {
                    ballot.denied.push(Refusal { by: vote.voter, at, why });
                }
                (Answer::Silent, _) => ballot.silent.push(vote.voter),
                _ => {}
            }
        }
        ballot
    }
}
