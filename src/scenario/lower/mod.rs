//! Converts a parsed scenario to a plan and a script. Collects all errors, and returns a plan only
//! if there are none.

mod access;
mod actions;
mod addresses;
mod applicable;
mod bug;
mod clients;
mod commands;
mod conf;
mod data;
mod deploy;
mod directives;
mod errors;
mod expect;
mod groups;
mod hosts;
mod ignored;
mod incident;
mod late;
mod layout;
mod leftovers;
mod lesson;
pub(crate) mod monitors;
mod names;
mod network;
mod node_groups;
mod overrides;
mod replication;
mod rolling;
mod routine;
mod rules;
mod selectors;
mod sentinel;
mod size;
mod spread;
mod staging;
mod startup;
mod steps;
mod texts;
mod top_level;
mod unsupported;

use std::ops::Range;
use std::sync::Arc;

use serde_spanned::Spanned;

use self::hosts::Environment;
use self::top_level::RunOptions;
use super::diagnostics::{Diagnostics, MAX_PROBLEMS, Problem};
use super::secrets::without_secrets_for_errors;
use super::{Directives, MAX_BYTES, Question, Scenario, Source, lookalikes, read::read, schema};
use engine::check::{Expectation, Script};
use engine::params::Declared;
use engine::params::Unmodelled;
use engine::redis::rules::Rules;
use engine::world::plan::Step;
use engine::world::plan::{ClientPlan, NodeLayout, NodeSpec, Plan};
use support::Order as _;

pub(super) use addresses::ipv4_pattern_offset;
pub(super) use clients::CLIENT_KINDS;
pub use clients::{MAX_CLIENTS, MAX_SESSION_BYTES};
pub use data::{MAX_DECLARED_BYTES, MAX_DECLARED_WRITE};
pub use deploy::DEFAULT_PORT;
pub use monitors::watched_replica_notes;
pub use size::MAX_WORKERS;

pub const MAX_NODES: usize = 2000;
pub const MAX_STEPS: usize = 10_000;
/// Default wall clock at the start of a run: 2026-01-01 00:00:00 UTC, in microseconds since the
/// epoch.
pub const EPOCH_US: u64 = 1_767_225_600_000_000;

/// The example for a missing `node` key.
const NODE_EXAMPLE: &str = "node = \"n1\"";

/// The tables that define node and client names.
const NAMING_TABLES: [&str; 5] = ["cluster", "replication", "sentinel", "node", "client"];

/// Converts the text of a scenario.
pub(super) fn scenario(
    source: &Source,
    directives: Directives,
) -> Result<Scenario, Box<Diagnostics>> {
    let Source { name, shown, text, .. } = source;
    if text.len() as u64 > MAX_BYTES {
        return Err(Diagnostics::whole_file(shown, support::too_large(MAX_BYTES), None));
    }
    let read = read(shown, text);
    let text: Arc<str> =
        if read.is_toml { text.as_str().into() } else { without_secrets_for_errors(text).into() };
    let gaps = Gaps {
        has_skipped_parts: !read.invalid_keys.is_empty(),
        may_lack_names: read.invalid_keys.iter().any(|top| NAMING_TABLES.contains(&top.as_str())),
        ..Gaps::default()
    };
    let mut lower = Lower {
        input: Input { source: source.clone(), directives },
        sources: vec![(shown.to_string(), text)],
        gaps,
        problems: read.problems,
        notes: read.note.iter().map(|note| format!("{shown}:{note}")).collect(),
        ..Lower::default()
    };
    let made = if read.is_usable { lower.file(name, &read.file) } else { None };
    let Lower { mut problems, sources, .. } = lower;
    if let Some(scenario) = made
        && problems.is_empty()
    {
        return Ok(scenario);
    }
    problems.order_by_key(|p| (p.source, p.span.start));
    // A table for several nodes is converted once for each.
    problems.dedup();
    problems.truncate(MAX_PROBLEMS);
    for problem in &mut problems {
        lookalikes::add_help(problem, &sources[problem.source].1);
    }
    Err(Box::new(Diagnostics { sources, problems }))
}

/// The state of the conversion.
#[derive(Default)]
struct Lower {
    input: Input,
    is_lesson: bool,

    /// The name and text of the scenario, then of each configuration file with errors.
    sources: Vec<(String, Arc<str>)>,
    problems: Vec<Problem>,
    notes: Vec<String>,
    ignored_directives: Vec<String>,
    gaps: Gaps,
    confs: ConfFindings,

    nodes: Vec<NodeSpec>,
    clients: Vec<ClientPlan>,
    /// The slots and masters of a cluster's nodes when it is formed.
    layout: Vec<NodeLayout>,
    /// Whether cluster mode is disabled on the nodes.
    is_standalone: bool,
    /// The rules of the deployment's version.
    rules: Arc<Rules>,

    declared: Option<Declared>,

    timeline: Timeline,
    /// The plan's user-visible strings, as (English, Chinese) pairs.
    translations: Vec<[String; 2]>,
}

/// The scenario file, and how to read the files that it names.
#[derive(Clone, Default)]
struct Input {
    source: Source,
    directives: Directives,
}

/// What earlier errors have left unknown. Checks consult it to avoid follow-up errors.
#[derive(Default)]
struct Gaps {
    /// Whether invalid parts of the file were skipped. If so, missing keys are not reported,
    /// because they may be in those parts.
    has_skipped_parts: bool,
    /// Whether the invalid parts of the file that were skipped might have defined node or client
    /// names.
    may_lack_names: bool,
    /// Whether errors were found before all nodes and clients were defined.
    has_invalid_hosts: bool,
    /// Nodes whose configuration file could not be read. Checks that depend on it are skipped.
    unreadable_nodes: Vec<String>,
}

/// What reading the nodes' configurations has found, for the notes.
#[derive(Default)]
struct ConfFindings {
    versioned_directives: Vec<unsupported::VersionedDirective>,
    /// The directives of `config` tables that have no effect.
    ignored: Vec<Unmodelled>,
    /// Number of configuration files read for nodes.
    files_read: usize,
}

/// What the steps converted so far amount to.
#[derive(Default)]
struct Timeline {
    steps: Vec<Step>,
    expectations: Vec<Expectation>,
    questions: Vec<Question>,
    /// The nodes to which a step gives another address.
    moving_nodes: Vec<String>,
    /// The number of faults that routines cause at most.
    repetitions: usize,
}

impl Lower {
    /// Converts the hosts, then the steps that name them, then the lesson about those steps.
    fn file(&mut self, name: &str, file: &schema::File) -> Option<Scenario> {
        let environment = self.hosts_and_network(file);
        let initial = self.slow_links(&file.network);
        self.is_lesson = file.lesson.is_some();
        self.steps(&file.step);
        let lesson = file.lesson.as_ref().and_then(|lesson| self.lesson(lesson, initial));
        let title = self.title(file, lesson.as_ref());
        let end = self.end(file);
        self.note_ignored();
        self.check_size(file, end);
        let options = self.options(file);
        if !self.problems.is_empty() {
            return None;
        }

        let plan = self.plan(file, title.clone(), environment, &options)?;
        let Timeline { expectations, questions, .. } = std::mem::take(&mut self.timeline);
        let mut scenario = Scenario {
            source: self.input.source.clone(),
            settings: self.input.source.settings.clone(),
            ignored_directives: std::mem::take(&mut self.ignored_directives),
            name: name.to_string(),
            title,
            teaches: file.teaches.clone(),
            seed: options.seed,
            model: options.model,
            lesson: lesson.map(Arc::new),
            plan: Arc::new(plan),
            script: Script { expectations, end, breaks: options.breaks },
            questions,
            notes: std::mem::take(&mut self.notes),
            oracle: options.oracle,
        };
        scenario.notes.extend(scenario.model_warning());
        Some(scenario)
    }

    /// Moves the converted parts into a plan. Returns `None` if its run could last too long.
    fn plan(
        &mut self,
        file: &schema::File,
        title: String,
        Environment { formation, network, host }: Environment,
        options: &RunOptions,
    ) -> Option<Plan> {
        let form = file.cluster.as_ref().and_then(|cluster| cluster.get_ref().form);
        let mut plan = Plan {
            title,
            translations: std::mem::take(&mut self.translations),
            nodes: std::mem::take(&mut self.nodes),
            clients: std::mem::take(&mut self.clients),
            formation,
            formations: 0,
            network,
            host,
            steps: self.timeline.steps.clone(),
            declared: self.declared.unwrap_or(Declared::NOTHING),
            is_settled: form == Some(schema::Form::Settled),
            forms_like_real: file.begin_like_real == Some(true),
            epoch_us: options.epoch_us,
        };
        if file.end.is_none() {
            self.check_length(file, &plan);
        }
        if !self.problems.is_empty() {
            return None;
        }
        plan.host.machine.shortcuts = file.shortcuts.unwrap_or(true);
        plan.formations = options.formations.unwrap_or(plan.usual_formations());
        self.note_random_pairs(&plan);
        Some(plan)
    }
}

/// Returns the span of an optional value.
fn span<T>(value: &Option<Spanned<T>>) -> Option<Range<usize>> {
    value.as_ref().map(Spanned::span)
}

/// Returns the name and the span of the first of these keys that the file has.
fn first_given<const N: usize>(
    keys: [(&'static str, Option<Range<usize>>); N],
) -> Option<(&'static str, Range<usize>)> {
    keys.into_iter().find_map(|(name, span)| Some((name, span?)))
}
