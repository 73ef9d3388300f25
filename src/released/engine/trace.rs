//! The record of a run. A [`Fact`] is something that can happen, an [`Event`] is a fact with its
//! time, host and cause, and a [`Trace`] has the events of a run and its digest.
//!
//! ```
//! use slotscope::trace::text::headline;
//! use slotscope::trace::{Fact, Level};
//! use std::path::Path;
//!
//! let scenario = slotscope::scenario::load(Path::new("cluster/chapter-cluster"))
//!     .expect("a scenario");
//! let world = scenario.run(1, Level::Headline).world;
//! let won = world
//!     .trace
//!     .events
//!     .iter()
//!     .find(|e| matches!(e.fact, Fact::ElectionWon { .. }))
//!     .expect("a winner");
//! assert!(headline(&won.fact, &world.names).contains("wins the election"));
//! assert!(won.at > world.trace.time_zero());
//! ```

pub(crate) use slotscope_engine::trace::*;
pub use slotscope_engine::trace::{
    CantFailover, ConnId, DenyReason, Digest, EpochCause, Event, Fact, FactId, FailClearReason,
    FailoverKind, HostId, Job, Level, LogLevel, MODEL, Names, NodeId, Rung, Trace, ndjson,
    sentinel, text, thought,
};

/// A process's log file as Redis writes it: `pid:R dd Mon yyyy HH:MM:SS.mmm L text`.
pub mod log {
    pub(crate) use slotscope_engine::trace::log::*;
    pub use slotscope_engine::trace::log::{Date, LogLine, Logger, ctime};
}

#[doc(hidden)]
pub mod read {
    pub(crate) use slotscope_engine::trace::read::*;
    pub use slotscope_engine::trace::read::{
        Line, Years, clock, fact, is_broken, is_id, is_without_year, line, year,
    };
}
