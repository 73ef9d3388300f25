//! When replicas were out of sync, how they caught up, and why. Everything is read from the events
//! that a log has, so it works for real servers too.

mod reader;
mod words;

use super::Span;
use crate::base::{Dur, SimTime};
use crate::trace::HostId;
use crate::world::World;
pub use reader::SyncReader;

/// A replica that returns after a failover needs less than this.
pub const NOTABLE_GAP: Dur = Dur::secs(10);

/// Why a replica needed all data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SyncCause {
    NoHistory,
    OtherHistory,
    Backlog,
    OutputBuffer,
    Timeout,
    Interrupted,
    /// The events of real servers do not say what a replica asked for.
    Unknown,
}

impl SyncCause {
    pub const ALL: [SyncCause; 7] = [
        SyncCause::NoHistory,
        SyncCause::OtherHistory,
        SyncCause::Backlog,
        SyncCause::OutputBuffer,
        SyncCause::Timeout,
        SyncCause::Interrupted,
        SyncCause::Unknown,
    ];
}

/// A synchronisation that has begun.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Attempt {
    pub at: SimTime,
    pub replica: HostId,
    /// `None` for a partial one.
    pub cause: Option<SyncCause>,
}

/// All that happened after the deployment was formed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Syncs {
    pub attempts: Vec<Attempt>,
    /// The times in which a replica ran without a working link. Those that ended with its promotion
    /// or with its process are left out.
    pub gaps: Vec<(HostId, Span)>,
    /// How often a master has disconnected a replica because of its output buffer.
    pub overflows: u64,
}

impl Syncs {
    pub fn of(w: &World) -> Syncs {
        SyncReader::default().read(w)
    }

    /// Counts the full synchronisations with this cause or, for `None`, the partial ones.
    pub fn count(&self, cause: Option<SyncCause>) -> u64 {
        self.attempts.iter().filter(|attempt| attempt.cause == cause).count() as u64
    }

    pub fn full(&self) -> u64 {
        self.attempts.len() as u64 - self.count(None)
    }

    pub fn attempts_in(&self, replica: HostId, gap: Span) -> impl Iterator<Item = &Attempt> {
        let first = self.attempts.partition_point(|attempt| attempt.at < gap.from);
        let within = self.attempts[first..].iter().take_while(move |attempt| attempt.at <= gap.to);
        within.filter(move |attempt| attempt.replica == replica)
    }

    /// Returns whether synchronisations deserve a mention beside failovers and outages.
    pub fn is_notable(&self) -> bool {
        self.overflows > 0 || self.full() > 0 && self.longest_sync() >= NOTABLE_GAP
    }

    /// Returns the longest time from the start of a synchronisation until its replica was in sync.
    fn longest_sync(&self) -> Dur {
        let mut longest = Dur::ZERO;
        for &(replica, gap) in &self.gaps {
            if let Some(first) = self.attempts_in(replica, gap).next() {
                longest = longest.max(gap.to.since(first.at));
            }
        }
        longest
    }

    /// Returns the longest gap, unless another one is not over.
    pub fn worst_gap(&self) -> Option<(HostId, Span)> {
        self.gaps.iter().copied().max_by_key(|(_, span)| (!span.is_over, span.length()))
    }

    pub fn longest_gap(&self) -> Dur {
        self.gaps.iter().map(|(_, span)| span.length()).max().unwrap_or_default()
    }

    /// Returns the longest of the gaps in which a replica needed all data.
    pub fn longest_full_gap(&self) -> Dur {
        let is_full = |&&(replica, gap): &&(HostId, Span)| {
            self.attempts_in(replica, gap).any(|attempt| attempt.cause.is_some())
        };
        self.gaps.iter().filter(is_full).map(|(_, gap)| gap.length()).max().unwrap_or_default()
    }
}
