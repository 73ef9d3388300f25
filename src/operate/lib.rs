//! Tools for real deployments and real clients. `ingest` reads logs, `what_if` reads replies,
//! `import` writes a scenario for a deployment, and `serve` opens a simulated one to clients.
//!
//! It never knows about the stage or experiments. Unlike the other crates, it sees only the part of
//! a deployment that its input shows. Begin with `what_if`.

#![deny(unsafe_code)]
#![allow(clippy::disallowed_types)] // floats: nothing here flows back into a run

mod import;
mod ingest;
#[allow(clippy::disallowed_methods)] // sockets and the wall clock
mod serve;
mod what_if;

pub use ingest::incident::{FailoverOption, Incident, count_outages, unresolved};
pub use ingest::outage::{Sign, time_of_day};
pub use ingest::periods::{Lapse, Period, PeriodEnd};
pub use ingest::sentinel::measured;
pub use ingest::sentinel_metrics::{Extract, Line, Marks, extract, may_be_missing};
pub use ingest::verdict::{Harm, LogProblem, LogVerdict, Quote};
pub use ingest::warnings::LogWarning;
pub use ingest::{
    ALWAYS, Analysis, Blow, Fault, Ingested, Known, Log, LogFile, MAX_EVENTS, MAX_LOG_BYTES,
    MAX_LOG_LINE, MAX_RECORDS, MAX_TURNED_BYTES, ingest, is_log, merge,
};

pub use serve::{
    MAX_CONNECTIONS, MAX_RECORD, MAX_UNSENT, Options, Server, Speed, Summary, send_with_password,
};

pub use what_if::advice::FatalCounts;
pub use what_if::advice::cluster::{ClusterAdvice, find_advice, is_master_down};
pub use what_if::evidence::{
    Address, Connection, Evidence, Gap, Hindrance, Reading, Role, Witness,
};
pub use what_if::instance::{ASKED, Instances};
pub use what_if::loopback::GuessedHosts;
pub use what_if::loss::{ClassReason, Kind, Unit, are_two};
pub use what_if::outages::{Downtime, Outages};
pub use what_if::procedure::{ProcedureJson, RehearsedProcedure, Rejection};
pub use what_if::promotion::{HinderedServer, Promotions, ask_live};
pub use what_if::proof::Proof;
pub use what_if::rearrange::{NEW_HOST, THIRD_HOST};
pub use what_if::sentinels::{Judged, Part, Watch, is_sentinel};
pub use what_if::simulated::ScenarioDeployment;
pub use what_if::survey::{Case, Losses, MOST_NODES, Observer, Survey};
pub use what_if::trial::{fault_of, outages_in};
pub use what_if::weakening::Weakening;
pub use what_if::{Class, Layout};

/// Compose files.
pub mod compose {
    pub use crate::import::compose::{
        ComposeFile, MAX_BYTES, MAX_DEPTH, MAX_EXPANDED_BYTES, is_compose, read,
    };
}

/// Asks a running deployment.
pub mod live {
    pub use crate::what_if::evidence::live::{LiveTarget, collect, script};
}

/// The ports of `serve`.
pub mod ports {
    pub use crate::serve::ports::{find_free, move_to};
}

/// The simulated redis-server as a process.
pub mod process {
    pub use crate::serve::process::settings::{ProcessSettings, parse_command_line};
    pub use crate::serve::process::{ARGS_VAR, STDIN_VAR, run_node, version};
}

/// Advice for a deployment with sentinels.
pub mod sentinels {
    pub use crate::what_if::advice::sentinels::{
        SentinelAdvice, fatal_after_failover, find_advice, no_advice,
    };
}

/// A deployment that has already failed.
pub mod trouble {
    pub use crate::what_if::trouble::{
        Assumptions, Calm, Examiner, FollowUp, MAX_REBUILT, NODE_TIMEOUTS_MS, Objection, Present,
        Restart, RestartLoss, Trouble, TroubleJson, clues, draft,
    };
}

/// Where the simulated processes meet.
pub mod universe {
    pub use crate::serve::universe::folder;
}
