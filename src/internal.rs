//! What the program, its tests and its benchmarks need. None of it is promised to anyone else.
//!
//! Items are named one by one, because the compiler would find no dead code in an exported module.

pub mod account {
    pub use crate::analysis::account::{Account, AccountReader};
}

pub mod cli {
    pub use crate::cli::{command, main};
}

pub mod explain {
    pub use crate::analysis::explain::waits_for;
}

pub mod fidelity {
    pub use crate::support::ports::Ports;
    pub use crate::verify::fidelity::sentinel::{Recorder, Setup};
    pub use crate::verify::fidelity::wall_clock::{
        Subject,
        trial::{real, simulated},
    };
    pub use crate::verify::servers::files::{Home, SCRIPT, conf_name};
    pub use crate::verify::servers::processes::{Servers, missing};
}

pub mod files {
    pub use crate::support::files::printable;
}

pub mod hunt {
    pub use crate::verify::hunt::swarm::{FAULTS, Fault};
    pub use crate::verify::hunt::{Hunt, WINDOW, run, shrink::shrink, wanted};
}

pub mod ingest {
    pub use crate::operate::ingest::{
        ALWAYS, Blow, Fault, Ingested, Known, Log, LogFile, MAX_EVENTS, ingest, merge,
        sentinel::measured,
    };
}

pub mod lab {
    pub use crate::lab::experiment::{Experiment, FORMAT, Identity};
    pub use crate::lab::measure::measure;
    pub use crate::lab::stats::significance::{holm, ks_two_sample};
    pub use crate::support::quantiles::{quantile, sorted};
}

pub mod lesson {
    pub use crate::scenario::lesson::assignment::Assignment;
    pub use crate::scenario::lesson::course::{CORE_SIGN, is_core, next_core, section_of};
    pub use crate::scenario::lesson::glossary::{GLOSSARY, Term};
    pub use crate::scenario::lesson::staging::{Bug, Dial};
    pub use crate::scenario::lesson::text::{Text, TextPart, code_parts};
    pub use crate::scenario::lesson::{
        Answer, BUG, DIAL, Exercise, Lesson, NOTES, Prediction, exam::Truth, goal::all_met,
        shown::SPEEDS, with_section,
    };
}

/// For the book's page on limits.
pub mod limits {
    pub use crate::cli::export::length::{MAX_COMMANDS, MAX_TIME};
    pub use crate::cli::slot::MAX_TIMED_BYTES;
    pub use crate::keys::groups::MAX_GROUP_BYTES;
    pub use crate::keys::read::MAX_KEY_BYTES;
    pub use crate::keys::read::slot_stats::MAX_REPLY_BYTES;
    pub use crate::lab::grid::MAX_POINTS;
    pub use crate::learn::browser::{
        MAX_BODY_BYTES, MAX_CONNECTIONS as MAX_BROWSER_CONNECTIONS, MAX_HEAD_BYTES, MAX_RUNS,
    };
    pub use crate::learn::player::MAX_RERUN_NODES;
    pub use crate::learn::tui::cast::MAX_FRAMES;
    pub use crate::learn::web::page::MAX_PAGE;
    pub use crate::learn::web::recording::MAX_NODES_WITH_MARKS;
    pub use crate::operate::import::compose::{
        MAX_BYTES as MAX_COMPOSE_BYTES, MAX_DEPTH, MAX_EXPANDED_BYTES,
    };
    pub use crate::operate::ingest::{
        MAX_EVENTS, MAX_LOG_BYTES, MAX_LOG_LINE, MAX_RECORDS, MAX_TURNED_BYTES,
    };
    pub use crate::operate::serve::{
        MAX_CONNECTIONS as MAX_SERVE_CONNECTIONS, MAX_RECORD, MAX_UNSENT,
    };
    pub use crate::operate::what_if::survey::MOST_NODES;
    pub use crate::operate::what_if::trouble::MAX_REBUILT;
    pub use crate::scenario::file::MAX_BYTES as MAX_SCENARIO_BYTES;
    pub use crate::scenario::lower::{
        MAX_CLIENTS, MAX_DECLARED_BYTES, MAX_DECLARED_WRITE, MAX_NODES, MAX_SESSION_BYTES,
        MAX_STEPS, MAX_WORKERS,
    };
    pub use crate::scenario::schema::MAX_DAYS;
    pub use crate::support::files::size;
    pub use crate::support::files::table::{MAX_CELLS, MAX_ROW_BYTES};
    pub use crate::verify::fidelity::recording::MAX_BYTES as MAX_RECORDING_BYTES;
    pub use crate::verify::servers::loopback::MAX_PROCESSES;
}

pub mod player {
    pub use crate::learn::player::branch::Branch;
    pub use crate::learn::player::path::solution_lines;
    pub use crate::learn::player::transcript::transcript;
}

pub mod scenario {
    pub use crate::scenario::lesson::pointer::FORMS;
    pub use crate::scenario::named::named;
    pub use crate::scenario::schema::{Lesson as LessonTable, TABLES};
    pub use crate::scenario::table::Table;
    pub use crate::scenario::{real::Directives, vary::vary};

    pub mod library {
        pub use crate::scenario::library::{
            all_paths, count, find, inside, lessons, paths, scenarios,
        };
    }
}

pub mod tui {
    pub use crate::learn::tui::cast::{Recording, record};
    pub use crate::learn::tui::keys::{Group, KEYMAP};
    pub use crate::learn::tui::lesson::{
        LessonPlayer, Stage,
        progress::{Keeper, Mark, Progress, keep},
        wrap::width,
    };
    pub use crate::learn::tui::session::{AnyScreen, Session};
    pub use crate::learn::tui::{Msg, library::Library, press, show, theme::Palette, update, view};
    pub use crate::scenario::console::steps::line;
    pub use crate::scenario::lesson::main_figure::MainFigure;
}

pub mod web {
    pub use crate::learn::web::{Session, source};
}

pub mod what_if {
    pub use crate::operate::what_if::Layout;
}
