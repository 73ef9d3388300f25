//! Compares the model with real servers (`fidelity`), and searches both for defects (`hunt`). Real
//! servers run on the wall clock in `servers`, and in virtual time under `preload`.
//!
//! It never knows about lessons or lists of keys. Begin with `fidelity`, then `hunt`.

#![deny(unsafe_code)]
#![allow(clippy::disallowed_types)] // floats: nothing here flows back into a run

mod fidelity;
mod hunt;
mod preload;
mod servers;
mod tolerance;

pub use fidelity::agreement::short_times;
pub use fidelity::compare::{Comparison, Exceptions, Options, compare, compare_recording};
pub use fidelity::recorder_trials::RecorderTrials;
pub use fidelity::recording::{MAX_BYTES, Recording};
pub use fidelity::report::{chart_path, write_comparison};
pub use fidelity::request::Request;
pub use fidelity::sentinel::{Recorder, Setup};
pub use fidelity::survey::{subjects, survey};
pub use fidelity::wall_clock::Subject;
pub use fidelity::wall_clock::series::{run_real_trials, run_simulated_trials};
pub use fidelity::wall_clock::trial::{real, simulated};

pub use hunt::duel::{
    Both, Case, Description, Difference, Duel, Origin, ROUNDS, RUNS, Referee, SeedPlan, Side,
    Which, aimed_cases, count_ways,
};
pub use hunt::report::ClientImpact;
pub use hunt::results::{RootCause, SearchResults, Way, Written};
pub use hunt::search::{Driver, Hit, Search, SearchOptions, prepare_for_saving};
pub use hunt::shrink::shrink;
pub use hunt::store::JOURNAL;
pub use hunt::swarm::{FAULTS, Fault};
pub use hunt::target::HuntTarget;
pub use hunt::upstream::Precedent;
pub use hunt::{Hunt, Known, WINDOW, run as run_hunt, wanted};

pub use preload::find as find_executable;

pub use servers::files::{Home, SCRIPT, conf_name, homes, script, starts_once};
pub use servers::login::Login;
pub use servers::loopback::{MAX_PROCESSES, left_out, own_ports, placed};
pub use servers::processes::{Program, Servers, missing, write_home};

/// The files of a bug report.
pub mod defect_folder {
    pub use crate::hunt::defect_folder::{FILES, Witnesses, write};
}

/// A comparison as text.
pub mod text {
    pub use crate::fidelity::report::text::{describe, describe_side};
}

/// Trials of real servers in virtual time.
pub mod virtual_time {
    pub use crate::fidelity::virtual_time::{compare, real_trials};
}
