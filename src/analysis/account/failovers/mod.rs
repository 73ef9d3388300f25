//! The failovers of a run: one [`FailoverRecord`] each, in a cluster, by sentinels or by command.
//!
//! [`FailoverReader`] reads each event once. `cases` assigns it to the failover that it belongs to,
//! and `story` indexes it by host. From these, `cluster`, `sentinel` and `by_command` work out the
//! record. Records have no sentences: `explain` and the player word them.

mod absence;
mod attempt;
mod by_command;
mod cases;
pub(crate) mod cluster;
mod event;
mod reader;
mod record;
pub(crate) mod sentinel;
pub(crate) mod story;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use engine::base::SimTime;
use engine::trace::HostId;
use support::Order as _;

pub use absence::Absence;
pub use attempt::{Answer, AttemptEnd, AttemptRecord, VoteRecord};
pub use event::{EventKind, FailoverEvent};
pub use reader::{FailoverReader, TracedRun};
pub use record::{
    Agreement, Detection, FailoverRecord, FirstSuspicion, FirstWrite, Method, Server,
};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Failovers {
    /// Those of the formed deployment, in the order of their first events.
    pub records: Vec<Arc<FailoverRecord>>,
    /// The masters that went down without being replaced.
    pub absences: Vec<Absence>,
    pub second_masters: Vec<SecondMaster>,
    /// The time of the latest fault or command that could begin a failover.
    pub last_trouble: Option<SimTime>,
}

/// A command made a replica a master while its own master was running. That is no failover.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SecondMaster {
    pub at: SimTime,
    pub old: HostId,
    pub new: HostId,
}

/// The figures that all reports give for the failovers of a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FailoverCounts {
    pub won: usize,
    /// Failovers that were tried, or single attempts of sentinels, that have no winner so far.
    pub failed: usize,
    /// The attempts of all failovers.
    pub elections: usize,
}

impl Failovers {
    /// Reads a whole trace, which may also come from logs.
    pub fn of(run: TracedRun<'_>) -> Failovers {
        let mut reader = FailoverReader::default();
        reader.read(run);
        reader.failovers(run)
    }

    /// Returns the failovers that have a winner, in the order of their promotions.
    pub fn won(&self) -> Vec<&FailoverRecord> {
        let mut won = Vec::from_iter(self.records.iter().map(Arc::as_ref).filter(|it| it.is_won()));
        won.order_by_key(|record| record.milestones.promoted);
        won
    }

    /// Returns the failovers that reports tell of: those that are won, the failed ones, the masters
    /// of a cluster that nobody has tried to replace, and last the failed handovers.
    pub fn notable(&self) -> Vec<&FailoverRecord> {
        let all = self.records.iter().map(Arc::as_ref);
        let mut others = Vec::from_iter(all.filter(|it| !it.is_won() && it.is_notable()));
        others.sort_by_cached_key(|it| {
            (it.milestones.is_planned(), !it.is_failed(), it.cluster().map(|it| it.victim_node))
        });
        [self.won(), others].concat()
    }

    pub fn counts(&self) -> FailoverCounts {
        let mut counts = FailoverCounts::default();
        for record in &self.records {
            counts.won += usize::from(record.is_won());
            counts.failed += if record.method == Method::Sentinel {
                record.attempts.iter().filter(|attempt| !attempt.has_promoted()).count()
            } else {
                usize::from(record.is_failed())
            };
            counts.elections += record.attempts.len();
        }
        counts
    }
}
