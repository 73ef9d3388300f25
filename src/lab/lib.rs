//! Experiments. Repeats a scenario with many seeds and settings, and turns the trials into
//! statistics, verdicts and charts.
//!
//! It never knows the stage or a real deployment, and its results never depend on the wall clock or
//! the number of threads. The bootstrap takes its randomness from a seed too.
//!
//! Begin with [`Experiment`].

#![deny(unsafe_code)]
#![allow(clippy::disallowed_types)] // floats: nothing here flows back into a run

mod binomial;
mod bounds;
mod budget;
mod builder;
mod differences;
mod earlier_rules;
mod experiment;
mod formed;
mod grid;
mod journal;
mod lock;
mod measure;
mod metric;
mod no_return;
mod provenance;
mod range;
mod releases;
mod remaining;
mod report;
mod restored;
mod runner;
mod samples;
mod shard;
mod stats;
mod steps;
mod store;
mod versions;

pub use bounds::{Sample, Value};
pub use budget::search::{Interruption, TimeoutSearch};
pub use budget::{
    Detector, Goal, MeasuredCost, Pauses, TIMEOUTS, Trials, add_missing_fault, best_candidate,
};
pub use builder::Lab;
pub use differences::{Differences, refuse_if_different};
pub use earlier_rules::{release_with, restore as restore_earlier_rules};
pub use experiment::{
    Experiment, FORMAT, Grid, Identity, SCENARIO, SERVER, Shard, Sweep, VERSION_OPTION,
};
pub use grid::MAX_POINTS;
pub use journal::Journal;
pub use measure::{Metrics, measure, moments, round1};
pub use metric::{Metric, has_account, unknown_metric_error};
pub use no_return::{
    Answer, CERTAIN, CLOSE, Ending, Examined, Leap, Moment, Operator, Question, UnfinishedAt,
    examine_runs_of_length, turning_events,
};
pub use provenance::{
    Files, MODEL, Provenance, files_with_stand_ins, read_saved, settings_of, shared_clusters,
};
pub use releases::{
    in_plan as releases_in_plan, no_verdict, unknown as unknown_releases,
    unknown_among as unknown_releases_among,
};
pub use remaining::{Progress, share};
pub use report::changes::changed_figures;
pub use report::chart::{
    Axis, Bar, Bars, Chart, DistributionPair, Distributions, Estimate, Guide, HeatMap, Line, Lines,
    MAX_BARS, Plot,
};
pub use report::experiment::{Results, full_text, mark_older_trials, older_trials_notes};
pub use report::origin::Origin;
pub use report::study::Study;
pub use report::tidy::Row;
pub use report::{Scale, name, pretty};
pub use restored::sources as restored_sources;
pub use runner::{TrialRunner, changed_trials};
pub use samples::{Samples, Unit, VariantSamples, samples};
pub use stats::{
    Bootstrap, Difference, Interval, Summary, fisher_exact, holm, ks_two_sample, quantile, sorted,
};
pub use steps::{is_fault, step_in_words, with_routine};
pub use store::{
    Store, earlier_precision_metric, file_names, folder_at, merge, mixed_note,
    restore_built_in_scenarios, sweeps_of,
};
pub use versions::comparison::{KilledCase, VersionRow, VersionTrials};
pub use versions::{Cause, Figures, RuleEffect};

/// Requests over time, as a band over trials.
pub mod course {
    pub use crate::report::course::{Course, add_to, plot, repeat};
}

/// The report as CSV.
pub mod csv {
    pub use crate::report::csv::write;
}

/// Whether an experiment meets `--gate`.
pub mod gate {
    pub use crate::report::gate::objection;
}

/// The report as a page.
pub mod html {
    pub use crate::report::html::render;
}

/// The report as JSON.
pub mod json {
    pub use crate::report::json::write;
}

/// Says that the variants gave the same runs.
pub mod no_effect {
    pub use crate::report::no_effect::sentences;
}

/// The chart of `lab no-return`.
pub mod odds {
    pub use crate::report::odds::chart;
}

/// The chart for a slide.
pub mod plots {
    pub use crate::report::plots::{is_about_requests, slide};
}

/// The trials as JSON or CSV, and their summary.
pub mod rows {
    pub use crate::report::rows::{
        TrialRow, describe_summary, summarise, without_formula, write_csv, write_json,
        write_json_lines,
    };
}

/// The report as text.
pub mod terminal {
    pub use crate::report::terminal::{describe, suggested_trial};
}

/// The trials as a table for analysis.
pub mod tidy {
    pub use crate::report::tidy::rows;
}

/// What every report says besides its statistics.
pub mod verdict {
    pub use crate::report::verdict::{Failures, objection, recovery_warning, trials, warnings};
}
