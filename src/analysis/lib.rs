//! Reads a run. `account` has every figure, `explain` says what happened and why, and `story` tells
//! it in a few lines. `hindsight` says what would have helped, and `advice` what to do now.
//! `report` puts these together as the text of `run` and `explain`.
//!
//! It never knows a screen, or the options of a command. Begin with [`Account`].

#![deny(unsafe_code)]
#![deny(clippy::disallowed_types, clippy::disallowed_methods)]

mod account;
mod advice;
mod explain;
mod hindsight;
mod report;
mod story;

pub use account::failovers::{
    EventKind, FailoverEvent, FailoverReader, FailoverRecord, Failovers, Method, Server, TracedRun,
};
pub use account::operations::{
    Failure, Operation, OperationKind, Operations, OperationsReader, Progress, Request,
};
pub use account::{Account, AccountReader};

pub use advice::clauses::describe_wait;
pub use advice::copies::{CopySource, Holding};
pub use advice::diagnosis::{Diagnosis, Problem, ProblemKind, Stall};
pub use advice::directory::{Contact, Directory, StateSign};
pub use advice::json::{AdviceJson, CitationJson, DiagnosisJson};
pub use advice::rehearsal::{RETRY, Rehearsal, recovery_limit};
pub use advice::remedy::{Condition, Remedy, RemedyStep, StepArgument};
pub use advice::standing::{Standing, Writes};
pub use advice::{Advice, Case, Recommendation, RepairPlan, SMALLEST_CLUSTER, advise, no_remedy};

pub use explain::causes::{Causes, describe_fault, describe_misses};
pub use explain::episodes::{Blame, Episode, since_formed};
pub use explain::experience::{Experience, overload};
pub use explain::gate::Gate;
pub use explain::losses::{Removal, ack_period, loss_events, removal};
pub use explain::marks::{past_marks, zone_of};
pub use explain::obstacle::{Drawback, Heir, LostMaster, Obstacle, Votes};
pub use explain::outage::{describe_setback, names, story, why_stuck};
pub use explain::prospect::{Prospect, ProspectSearch};
pub use explain::recap::{KeyMoment, Recap};
pub use explain::summary::{Lost, Summary};
pub use explain::watch::votes_needed;
pub use explain::{
    Ballot, ChainLink, ExplainedPhase, Failover, Mechanism, analyse, failed_node, failovers,
    forms_in_part, lost_master, lost_masters, views, waits_for,
};

pub use hindsight::words::{amount_text, drawback_sentences, gain_text};
pub use hindsight::{
    Change, ChangeSearch, Help, Hindsight, Original, blame, causes, changes, hindsight,
};

pub use report::DEFAULT_BUDGET;
pub use report::causes::ack_node;
pub use report::explain::cluster::mechanisms;
pub use report::explain::reruns::{Reruns, victim_name};
pub use report::explain::{ExplainedRun, Investigation};
pub use report::notes::title;

pub use story::ending::Ending;
pub use story::operations::{delays, faults, takeover_moment};

/// The shell commands of a remedy.
pub mod commands {
    pub use crate::advice::script::commands::{downloads, lines};
}

/// The text of `explain`.
pub mod explanation {
    pub use crate::report::explain::report::{story, with_findings};
}

/// The harm that a plan could do outside its rehearsal.
pub mod hazards {
    pub use crate::advice::hazards::{OtherGroups, explain, hazards};
}

/// A repair plan as part of a report.
pub mod listing {
    pub use crate::advice::script::listing::add_to;
}

/// Why a failover cannot happen.
pub mod obstacles {
    pub use crate::advice::obstacles::{hidden_from_replies, of_first_master, of_settings};
}

/// The rehearsed plan of `explain`.
pub mod plan {
    pub use crate::report::explain::plan::{Rehearsed, add_saved};
}

/// The text of `run`.
pub mod run {
    pub use crate::report::run::{RunOptions, describe, excuse_expectations, verdict};
}

/// A repair plan as a scenario.
pub mod saved {
    pub use crate::advice::saved::scenario;
}

/// A repair plan as a shell script.
pub mod script {
    pub use crate::advice::script::{ScriptBranch, lines};
}

/// Failovers by sentinels.
pub mod sentinel {
    pub use crate::explain::sentinel::{
        Attempt, Clock, NO_NEW_CLIENTS, Placement, Row, Vote, analyse, attempts, placements_now,
    };
}
