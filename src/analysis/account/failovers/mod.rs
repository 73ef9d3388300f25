//! The failovers of a run: one [`FailoverRecord`] each, in a cluster, by sentinels or by command.
//!
//! [`FailoverReader`] reads each event once. `cases` assigns it to the failover that it belongs to,
//! and `story` indexes it by host. From these, `cluster`, `sentinel` and `by_command` work out the
//! record. Records have no sentences: `explain` and the player word them.

mod attempt;
mod by_command;
mod cases;
pub(crate) mod cluster;
mod event;
mod reader;
mod record;
pub(crate) mod sentinel;
pub(in crate::analysis) mod story;
#[cfg(test)]
mod tests;

pub use attempt::{Answer, AttemptEnd, AttemptRecord, VoteRecord};
pub use event::{EventKind, FailoverEvent};
pub use reader::{FailoverReader, SecondMaster, TracedRun};
pub use record::{
    Agreement, Detection, FailoverRecord, FirstSuspicion, FirstWrite, Method, Server,
};
