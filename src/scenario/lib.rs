//! Scenario files, and the lines of the console. Converts TOML to a valid plan, or reports all
//! errors with positions and suggestions.
//!
//! It never knows the analysis of a run. A lesson names what to show, but draws nothing.
//!
//! Begin with [`Scenario`]. `read` parses TOML into the types of `schema`, which declares all keys.
//! `lower` converts these to a plan, and `write` does the reverse.

#![deny(unsafe_code)]

mod built_in;
mod console;
mod diagnostics;
mod document;
mod draft;
mod faults;
mod file;
mod json_schema;
mod lesson;
mod loaded;
mod loading;
mod lookalikes;
mod lower;
mod mixed_cluster;
mod mixes;
mod named;
mod read;
mod real;
mod save;
mod schema;
mod secrets;
mod spread;
mod syntax;
mod table;
#[cfg(test)]
mod tests;
mod typed;
mod units;
mod vary;
mod versions;
mod write;

use file::{encoding_note, read_source, read_text};
use loaded::DEFAULT_MASTER_NAME;
use write::signed;

pub use built_in::{built_in_lessons, built_in_scenarios};

pub use console::files::list as list_files;
pub use console::launch::{new_nodes, port_in_path, with_nodes};
pub use console::pipeline::Pipeline;
pub use console::prefix::without_prefix;
pub use console::shell_line::ShellLine;
pub use console::time::{parse_time, seconds};
pub use console::verb_line::parse_duration;
pub use console::{
    Request, VERBS, complete, completions, help as console_help, named as split_node,
    parse as parse_line, parse_among, parse_command, parse_slot, parse_time as parse_console_time,
};

pub use diagnostics::{Diagnostics, Problem};
pub use document::Document;
pub use draft::{
    Directives as DraftDirectives, Draft, DraftNode, NODE_TIMEOUT, NodeGroup, OwnSentinel, Remarks,
    Sentinels, Settings,
};
pub use faults::{FAULT, POOL_NAME, add_clients, with_victim};
pub use file::{MAX_BYTES, Source, built_in_named, path_in_command, source, source_of_text};
pub use json_schema::json_schema;

pub use lesson::assignment::Assignment;
pub use lesson::check::{CheckLine, Checks, verify, verify_completeness};
pub use lesson::course::{
    CORE_SIGN, begins_section, core_legend, is_core, next_core, section_of, topics,
};
pub use lesson::exam::{Truth, formed_at, replay};
pub use lesson::glossary::{GLOSSARY, Term};
pub use lesson::goal::{GoalResult, all_met, repaired_faults};
pub use lesson::main_figure::MainFigure;
pub use lesson::pointer::{FORMS, Pointer};
pub use lesson::scripts::with_replies;
pub use lesson::shown::SPEEDS;
pub use lesson::staging::{Bug, Dial, Mistake, NotchRun, Variant};
pub use lesson::text::{TextPart, code_parts, reading_time};
pub use lesson::{
    Answer, BUG, DIAL, Exercise, Lesson, Measure, NOTES, Picture, Prediction, Text, with_section,
};

pub use loaded::{Oracle, Question, Scenario, has_key, has_steps, load, parse};
pub use lookalikes::is_verbatim;
pub use lower::{
    DEFAULT_PORT, EPOCH_US, MAX_CLIENTS, MAX_DECLARED_BYTES, MAX_DECLARED_WRITE, MAX_NODES,
    MAX_SESSION_BYTES, MAX_STEPS, MAX_WORKERS, watched_replica_notes,
};
pub use mixed_cluster::MixedCluster;
pub use mixes::{Mix, ShardMember, mixes};
pub use named::{Named, named};
pub use real::{
    Directives, absolute, obstacles, of_action as obstacle_of_action, overridden_settings,
};
pub use save::{Run, with_outside_client};
pub use schema::{Lesson as LessonTable, MAX_DAYS, TABLES};
pub use secrets::{Secrets, is_stand_in};
pub use table::Table;
pub use vary::{OFF, SUSPECT_AFTER, Setting, run_length, same_places_by_rule, varied_text, vary};
pub use versions::{deployment_summary, version_names};
pub use write::{action_step_text, command_line, have_same_plan, step_text, write};

/// Whether the console may apply a fault.
pub mod checks {
    pub use crate::console::checks::{
        CheckedActions, NOT_FORMED, check_faults, not_running, paused,
    };
}

/// Settings that another setting switches off.
pub mod dormant {
    pub use crate::vary::dormant::{sentence, switched_off};
}

/// Changes one key in a scenario's text.
pub mod edit {
    pub use crate::vary::edit::{KeyEdit, set};
}

/// Whether a setting changes the plan.
pub mod effect {
    pub use crate::vary::effect::{Servers, Variant, check, effective, refuse_seed};
}

/// The panels that stored lessons may name.
pub mod former_panels {
    pub use crate::lesson::former_panels::named;
}

/// What a shell would say about a line.
pub mod shell {
    pub use crate::console::shell::{hint_after_failure, is_blank, is_node_id, nobody_listens};
}

/// Actions as lines of the console.
pub mod steps {
    pub use crate::console::steps::{
        are_together, branch_name, change_times, changes, echo, line, localized_short, short,
        short_together, with_names,
    };
}
