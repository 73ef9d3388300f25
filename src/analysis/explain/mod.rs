//! Explanations of failovers. [`failovers`] returns those of a trace, with their trigger, phases,
//! chain of causes, votes, losing replicas, and special mechanisms.
//!
//! The [account](crate::account::failovers) has the record of each failover, and this
//! module words it. Functions that explain the current state of a run, such as [`waits_for`], also
//! look at the nodes themselves. Start with [`Failover`], then `recap`. `steps` says what
//! determined each phase, and `words` has the other sentences. [`sentinel`] does the same for
//! failovers by sentinels. `summary` condenses both for reports. `grounds` and `losses` say what
//! was behind outages and lost writes, and `causes` names the faults. `obstacle` decides why nobody
//! replaces a master.

mod anatomy;
mod by_command;
pub(crate) mod causes;
pub(crate) mod copies;
pub(crate) mod episodes;
pub(crate) mod experience;
mod fates;
mod formation;
pub(crate) mod gate;
pub(crate) mod grounds;
mod impact;
pub(crate) mod losses;
mod lost;
pub(crate) mod marks;
pub(crate) mod obstacle;
mod obstacle_text;
pub(crate) mod operations;
pub(crate) mod outage;
mod phase_table;
pub(crate) mod prospect;
mod reach;
pub(crate) mod recap;
pub mod sentinel;
mod steps;
pub(crate) mod summary;
pub(crate) mod watch;
mod words;

use engine::trace::phase::{Milestones, Phase};
use std::sync::Arc;

use engine::base::{Dur, SimTime};
use engine::redis::rules::Rules;
use engine::trace::{FactId, FailoverKind, HostId, NodeId, Trace};
use engine::world::plan::Plan;

pub use crate::account::failovers::cluster::{Loser, LoserWhy, Mechanism};
pub use crate::account::failovers::story::{failed_node, just_before, rules_at};
pub use anatomy::{Ballot, failovers};
pub use anatomy::{ChainLink, analyse, views};
pub use formation::{forms_in_part, waits_for};
pub use lost::{is_outnumbered, last_owners, lost_master, lost_masters};

/// A failover in a cluster, with or without a winner.
#[derive(Clone, Debug)]
pub struct Failover {
    pub kind: FailoverKind,
    /// The master that was to be replaced.
    pub victim: HostId,
    pub victim_node: NodeId,
    /// The node that took over.
    pub winner: Option<HostId>,
    /// The fault or command that triggered the failover. If `None`, `injected_at` is the time of
    /// the step that delayed the master's messages, or else of the first suspicion.
    pub injected: Option<FactId>,
    pub injected_at: SimTime,
    pub milestones: Milestones,
    /// The delay that the winner chose for the election that it won.
    pub announced_delay_ms: Option<i64>,
    /// The phases in chronological order. The last two both start when the election is won.
    pub phases: Vec<ExplainedPhase>,
    /// The causal chain from the trigger to the winner's first write or, without a winner, to the
    /// last attempt.
    pub chain: Vec<FactId>,
    /// For each event of the chain, the `cluster-node-timeout` of its node in ms.
    chain_timeouts: Vec<u64>,
    pub ballots: Vec<Ballot>,
    pub losers: Vec<Loser>,
    pub mechanisms: Vec<Mechanism>,
}

/// A phase of a failover, with its explanation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExplainedPhase {
    pub name: Phase,
    pub from: SimTime,
    pub to: SimTime,
    /// What happens in this phase, and what determines its length.
    pub what: String,
}

impl ExplainedPhase {
    pub fn length(&self) -> Dur {
        self.to.since(self.from)
    }

    /// Returns the name that programs read. The first write counts from the moment in which the
    /// replica became a master, so it has the same key with sentinels as in a cluster.
    #[doc(hidden)]
    pub fn key(&self, by_sentinels: bool) -> &'static str {
        self.name.key(by_sentinels && self.name != Phase::FirstWrite)
    }
}

impl Failover {
    /// Returns the rules of the version that the first candidate runs, or else the old master.
    pub(crate) fn rules(&self, trace: &Trace, plan: &Plan) -> Arc<Rules> {
        match self.ballots.first() {
            Some(ballot) => rules_at(trace, plan, ballot.candidate, ballot.started),
            None => rules_at(trace, plan, self.victim, self.injected_at),
        }
    }

    /// Returns the time from the trigger to `t` in microseconds.
    pub fn since(&self, t: SimTime) -> i64 {
        t.0 as i64 - self.injected_at.0 as i64
    }

    /// Returns the time from the fault to the winner's first write, or `None` if the trace does
    /// not show it. The outage that `run` reports belongs to the whole run, and can differ.
    pub fn outage(&self) -> Option<Dur> {
        self.milestones.writable.map(|t| t.since(self.injected_at))
    }
}
