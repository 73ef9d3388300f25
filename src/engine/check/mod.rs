//! Checks a run against the expectations of its scenario, and against invariants that hold in
//! every run.
//!
//! [`run`] executes a plan, checks each [`Expectation`] at its time, and watches
//! `invariant::INVARIANTS`. [`judge_in`] checks a single expectation in the current state of a
//! world, for screens. Checks never change a world, so a run has the same digest without them.
//!
//! Start with [`Expect`], then [`run`], then `invariant`.

mod agreement;
pub mod expect;
mod instead;
pub mod invariant;
mod judge;
pub mod ledger;
mod mishap;
mod nodes;
mod observation;
mod onlooker;
pub mod recovery;
mod routines;
mod runner;
mod service;
mod shards;
mod stored;
mod unreached;
mod violation;
mod wording;

use std::fmt;

use crate::base::{Dur, tr};
use crate::world::World;

pub use agreement::nodes_agree;
pub use expect::{Count, Expect, Role};
pub use happening::{Happening, Pattern};
pub use instead::untrue;
pub use invariant::{Invariant, InvariantResult, InvariantStatus, Monitor};
pub use judge::judge_in;
pub use ledger::{Book, Cause, Ledger, Writes, ledger};
pub use mishap::first_rejection;
pub use nodes::{last_reply, role_of, running_nodes};
pub use onlooker::Onlooker;
pub use runner::{Run, advance, form};
pub use runner::{run, run_for_people, run_for_search};
pub use service::Downtime;
pub use unreached::describe_triggered_step;
pub use violation::{SkipReason, Violation};
pub use wording::Wording;

/// Names of events in scenarios.
pub mod happening {
    pub use crate::trace::happening::{HAPPENINGS, Happening, Pattern, happening};
}

/// The expectations and the length of a run.
#[derive(Clone, Debug, Default)]
pub struct Script {
    /// Ordered by time.
    pub expectations: Vec<Expectation>,
    /// The run lasts at least this long after the deployment is formed. A later expectation extends
    /// it.
    pub end: Dur,
    /// Invariants that the run is expected to violate because the scenario demonstrates a known
    /// bug.
    pub breaks: Vec<&'static Invariant>,
}

impl Script {
    /// Returns the length of the run, measured from the formation of the deployment: `end`, or the
    /// time of the last expectation if that is later.
    pub fn over(&self) -> Dur {
        self.expectations.last().map_or(self.end, |e| e.at.max(self.end))
    }
}

/// An expectation and the time at which it is checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Expectation {
    /// Time of the check, measured from the formation of the deployment. Events at exactly this
    /// time are processed before the check.
    pub at: Dur,
    /// Line number in the scenario file, starting at 1, or 0 if there is none.
    pub line: u32,
    pub expect: Expect,
}

/// The result of an expectation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// Time since the formation of the deployment.
    pub at: Dur,
    pub line: u32,
    /// The expectation as a sentence.
    pub text: String,
    pub ok: bool,
    /// A description of what was actually observed.
    pub seen: String,
}

/// Describes the result in the current language.
impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Verdict { text, seen, .. } = self;
        let at = self.at.rounded();
        let sentence = if self.ok {
            tr!("ok at {at}: {text}", "{at} 时满足：{text}")
        } else if seen.is_empty() {
            tr!("FAILED at {at}: {text}", "{at} 时未满足：{text}")
        } else {
            tr!(
                "FAILED at {at}: expected that {text}, but {seen}",
                "{at} 时未满足：预期 {text}，但 {seen}"
            )
        };
        f.write_str(&sentence)
    }
}

/// A finished run.
#[derive(Clone, Debug)]
pub struct Outcome {
    pub world: World,
    /// What the scenario has expected, in chronological order.
    pub expectations: Vec<Expectation>,
    pub verdicts: Vec<Verdict>,
    pub invariants: Vec<InvariantResult>,
    /// The outcome of the clients' writes. See [`ledger()`].
    pub book: Book,
    /// Whether the run was stopped before its end.
    pub is_stopped: bool,
}

impl Outcome {
    /// Returns whether all expectations were met and all invariants have the expected result.
    pub fn ok(&self) -> bool {
        self.verdicts.iter().all(|v| v.ok) && self.invariants.iter().all(InvariantResult::is_ok)
    }
}
