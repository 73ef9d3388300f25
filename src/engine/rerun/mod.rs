//! What would happen if? Repeats a plan with a change, or continues a copy of a world, and
//! measures the [`Harm`]. This module has no sentences.
//!
//! | question | start with |
//! | --- | --- |
//! | What would the run have cost with another plan? | [`Repeat`] |
//! | Is that less than before, or only chance? | `gain` |
//! | Does a harm that grows count against a change? | `judging` |
//! | What happens if I do this now? | [`Branch`] |
//! | Which faults should any deployment be tried with? | `drills` |
//! | Would it survive the loss of a master, host or zone? | `readiness` |
//!
//! A [`Budget`] limits the work. It counts events, so that an answer is the same on every machine
//! and with any number of threads.

mod branch;
mod budget;
pub mod drills;
mod evidence;
pub mod gain;
mod harm;
pub mod judging;
pub mod readiness;
mod repeat;
mod sliced;
mod workers;

pub use branch::{Branch, continue_run};
pub use budget::Budget;
pub use evidence::{BlindSpot, Evidence};
pub use harm::{Amount, Harm, HarmKind};
pub use repeat::{Repeat, Rerun, RunRequest, first_master, measure_all, run_all};
pub use sliced::SlicedRun;
pub use workers::{OneByOne, Workers, map_with};
