//! The record of a run. A [`Fact`] is something that can happen, an [`Event`] is a fact with
//! its time, host and cause, and a [`Trace`] is the list of events of a run plus its digest.
//!
//! Logs, screens, checks, statistics and the book all read the trace and nothing else. Facts carry
//! ids and numbers, never references to protocol state.
//!
//! Start with [`Fact`], then [`Trace::emit`]. [`text`] describes facts in words, [`log`] prints
//! them as Redis log lines, and [`ndjson`] writes them for other programs.

mod calendar;
mod classes;
pub mod client_error;
mod digest;
mod fact;
pub mod happening;
pub mod log;
pub mod ndjson;
pub mod phase;
pub mod read;
pub mod sentinel;
mod table;
pub mod text;
pub mod thought;
mod wording;

pub use digest::{Digest, MODEL, Rung};
pub(crate) use fact::SLOW_COMMAND;
pub use fact::{
    CantFailover, DenyReason, EpochCause, Fact, FailClearReason, FailoverKind, Job, Level, LogLevel,
};
pub use text::Names;

use crate::base::SimTime;
use crate::id_type;

id_type! {
    /// A process with its own event loop: a server, a client or an admin tool.
    HostId, "host"
}
id_type! {
    /// The 160-bit id of a cluster node, interned for the run.
    NodeId, "node"
}
id_type! {
    /// A TCP connection.
    ConnId, "conn"
}
id_type! {
    /// The index of an event in its trace.
    FactId, "fact"
}

impl HostId {
    pub(crate) const NONE: HostId = HostId(u32::MAX);
}

impl NodeId {
    pub const NONE: NodeId = NodeId(u32::MAX);
    pub fn is_some(self) -> bool {
        self != NodeId::NONE
    }
}

impl ConnId {
    pub const NONE: ConnId = ConnId(u32::MAX);
    pub fn is_some(self) -> bool {
        self != ConnId::NONE
    }
}

impl FactId {
    /// No recorded cause.
    pub const NONE: FactId = FactId(u32::MAX);
    pub fn is_some(self) -> bool {
        self != FactId::NONE
    }

    /// Returns this cause, or `other` if there is none.
    pub fn or(self, other: FactId) -> FactId {
        if self.is_some() { self } else { other }
    }
}

/// A fact with its time and host.
#[derive(Clone, Debug, PartialEq)]
pub struct Event {
    /// Simulated time, which does not depend on any host's clock.
    pub at: SimTime,
    /// The host's wall clock in microseconds since the epoch, for its log lines.
    pub clock: u64,
    pub host: HostId,
    /// The recorded event that caused this one, if any.
    pub cause: FactId,
    pub fact: Fact,
}

/// The recorded events of a run, up to the selected level of detail, and a digest of the whole run.
#[derive(Clone, Debug)]
pub struct Trace {
    pub level: Level,
    pub events: Vec<Event>,
    pub digest: Digest,
}

impl Trace {
    pub fn new(level: Level) -> Trace {
        Trace { level, events: Vec::new(), digest: Digest::default() }
    }

    /// Returns whether facts of this level are recorded.
    pub fn keeps(&self, level: Level) -> bool {
        level <= self.level
    }

    /// Records the event and returns its id. If its level is filtered out, returns its cause
    /// instead, so that causal chains stay intact in a coarse trace.
    pub fn emit(&mut self, event: Event) -> FactId {
        if !self.keeps(event.fact.level()) {
            return event.cause;
        }
        self.events.push(event);
        FactId(self.events.len() as u32 - 1)
    }

    /// Returns time zero, from which the scenario's step times are measured, or `SimTime::ZERO` if
    /// the trace does not contain it.
    pub fn time_zero(&self) -> SimTime {
        self.events.iter().find(|e| e.fact.is_time_zero()).map_or(SimTime::ZERO, |e| e.at)
    }

    pub fn get(&self, id: FactId) -> Option<&Event> {
        self.events.get(id.0 as usize)
    }

    /// Returns the event and its chain of causes, latest first.
    pub fn chain(&self, id: FactId) -> Vec<FactId> {
        let cause = |at: &FactId| Some(self.get(*at)?.cause);
        std::iter::successors(Some(id), cause).take_while(|at| self.get(*at).is_some()).collect()
    }
}
