//! An outage of a monitored master, and how it turned out.

use super::group::MonitoredMaster;
use crate::ingest::{incident::milestone_times, outage::Sign};
use engine::base::Dur;
use engine::trace::{HostId, phase::Milestones, sentinel::SentinelEvent};

pub(super) struct GroupOutage {
    pub master: MonitoredMaster,
    pub milestones: Milestones,
    /// The evidence for the beginning.
    pub sign: Option<Sign>,
    pub first_to_suspect: Option<HostId>,
    pub leader: Option<HostId>,
    pub agreeing: Option<u32>,
    pub votes: Option<u32>,
    pub outcome: OutageOutcome,
}

pub(super) enum OutageOutcome {
    Replaced(LoggedReplacement),
    Aborted(FailedAttempts),
    /// The master answered again before any attempt had ended.
    Returned {
        back: MasterReturn,
        length: Dur,
        had_quorum: bool,
    },
    /// An attempt is under way when the logs end.
    Unfinished,
    /// No sentinel has begun an attempt when the logs end.
    Untried {
        until: u64,
    },
}

pub(super) struct LoggedReplacement {
    pub address: String,
    pub host: Option<HostId>,
    /// When the sentinel switched to the new master or, failing that, saw it promoted.
    pub announced: u64,
    pub has_leaders_log: bool,
    /// When it began to accept writes, if clients were waiting for the leader to see that.
    pub writable: Option<u64>,
}

/// The attempts that were given up during one outage.
pub(super) struct FailedAttempts {
    pub events: Vec<OutageEvent>,
    /// When the outage ended, or was last seen.
    pub until: u64,
    pub is_over: bool,
}

pub(super) enum OutageEvent {
    Abort(AbortedAttempt),
    Return(MasterReturn),
}

pub(super) struct AbortedAttempt {
    pub by: HostId,
    pub at: u64,
    pub cause: AbortCause,

    /// The time from which the sentinel said it would try again.
    pub next_attempt: Option<u64>,
}

pub(super) enum AbortCause {
    /// `known` and `needed` are lower bounds, because a log may not name all sentinels.
    NotElected {
        votes: usize,
        known: usize,
        needed: usize,
    },
    Other(Box<SentinelEvent>),
}

#[derive(Clone, Copy)]
pub(super) struct MasterReturn {
    pub at: u64,
    pub has_restarted: bool,
}

impl GroupOutage {
    /// Returns the last time at which the outage was seen, if it went on after its milestones.
    pub fn lasted_until(&self) -> Option<u64> {
        match &self.outcome {
            OutageOutcome::Aborted(failed) => Some(failed.until),
            OutageOutcome::Returned { back, .. } => Some(back.at),
            OutageOutcome::Untried { until } => Some(*until),
            OutageOutcome::Replaced(_) | OutageOutcome::Unfinished => None,
        }
    }

    pub fn ended(&self) -> Option<u64> {
        match &self.outcome {
            OutageOutcome::Replaced(replacement) => Some(replacement.announced),
            OutageOutcome::Aborted(failed) => failed.is_over.then_some(failed.until),
            OutageOutcome::Returned { back, .. } => Some(back.at),
            OutageOutcome::Unfinished | OutageOutcome::Untried { .. } => None,
        }
    }

    pub fn was_seen_since(&self, time: u64) -> bool {
        milestone_times(&self.milestones).chain(self.lasted_until()).any(|at| at >= time)
    }

    /// Returns its failed attempts, if it is an outage of this group.
    pub fn failed_attempts_in(&self, group: &str) -> Option<&FailedAttempts> {
        match &self.outcome {
            OutageOutcome::Aborted(failed) if *self.master.group == *group => Some(failed),
            _ => None,
        }
    }
}

impl FailedAttempts {
    pub fn aborts(&self) -> impl DoubleEndedIterator<Item = &AbortedAttempt> {
        self.events.iter().filter_map(|event| match event {
            OutageEvent::Abort(abort) => Some(abort),
            OutageEvent::Return(_) => None,
        })
    }

    pub fn record_abort(&mut self, abort: AbortedAttempt) {
        if !self.is_over {
            self.until = abort.at;
        }
        self.events.push(OutageEvent::Abort(abort));
    }

    pub fn record_return(&mut self, back: MasterReturn) {
        if !self.is_over {
            self.is_over = true;
            self.until = back.at;
            self.events.push(OutageEvent::Return(back));
        }
    }

    /// Records when a sentinel will repeat its last attempt.
    pub fn record_delay(&mut self, by: HostId, until: u64) {
        for event in self.events.iter_mut().rev() {
            if let OutageEvent::Abort(abort) = event
                && abort.by == by
            {
                abort.next_attempt = Some(until);
                return;
            }
        }
    }
}
