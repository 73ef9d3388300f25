//! The text of `run` and `explain`. The command line only prints it.
//!
//! Both reports have the tables of `outages` and `causes`, and the `notes` about their scenario.

pub(crate) mod causes;
pub(crate) mod explain;
pub(crate) mod notes;
mod outages;
pub(crate) mod run;

/// The height to which the reports are shortened.
const MAX_LINES: usize = 30;
/// The events that reruns may take, unless `--budget` says otherwise. They take a few seconds.
pub const DEFAULT_BUDGET: u64 = 10_000_000;
