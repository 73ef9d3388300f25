//! Checks a run against the expectations of its scenario, and against invariants that hold in every
//! run. Start with [`Expect`], then [`run`]. [`judge`] checks one expectation in a world as it is.
//!
//! ```
//! use slotscope::trace::Level;
//! use std::path::Path;
//!
//! let scenario = slotscope::scenario::load(Path::new("cluster/chapter-cluster"))
//!     .expect("a scenario");
//! let outcome = scenario.run(7, Level::Headline);
//! assert!(outcome.ok());
//! for verdict in &outcome.verdicts {
//!     assert!(verdict.ok, "{}: {}", verdict.text, verdict.seen);
//! }
//! let again = scenario.run(7, Level::Headline);
//! assert_eq!(outcome.world.trace.digest, again.world.trace.digest, "same seed, same run");
//! ```

pub(crate) use slotscope_engine::check::*;
pub use slotscope_engine::check::{
    Book, Cause, Count, Expect, Expectation, Finding, Happening, Invariant, Judgement, Ledger,
    Monitor, Outcome, Pattern, Role, Script, Verdict, happening, judge, ledger::ledger, run,
};
#[doc(hidden)]
#[allow(deprecated)]
pub use slotscope_engine::check::{Held, Run, advance, form, untrue};

#[doc(hidden)]
pub mod expect {
    pub(crate) use slotscope_engine::check::expect::*;
    pub use slotscope_engine::check::expect::{
        Count, Expect, REFUSALS, ReplyWanted, Role, SlotsWanted, WRITE_COUNTS, WritesWanted,
    };
}

#[doc(hidden)]
pub mod invariant {
    #[doc(hidden)]
    #[allow(deprecated)]
    pub use slotscope_engine::check::invariant::Held;
    pub(crate) use slotscope_engine::check::invariant::*;
    pub use slotscope_engine::check::invariant::{
        Finding, INVARIANTS, Invariant, Judgement, Kind, Monitor,
    };
}

#[doc(hidden)]
pub mod ledger {
    pub(crate) use slotscope_engine::check::ledger::*;
    pub use slotscope_engine::check::ledger::{Book, Cause, Ledger, clients, ledger, longest_gaps};
}
