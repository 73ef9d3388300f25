//! Converts a parsed scenario to a plan and a script. Collects all errors, and returns a plan only
//! if there are none.

mod access;
mod actions;
mod applicable;
mod bug;
mod clients;
mod conf;
mod data;
mod deploy;
mod errors;
mod expect;
mod groups;
mod ignored;
mod incident;
mod late;
mod layout;
mod leftovers;
mod lesson;
mod names;
mod network;
mod overrides;
mod replication;
mod routine;
mod rules;
mod sentinel;
mod size;
mod staging;
mod steps;
mod texts;
mod unsupported;

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde_spanned::Spanned;

use self::groups::Naming;
use super::diagnostics::{Diagnostics, MAX_PROBLEMS, Problem};
use super::lesson::staging::Staging;
use super::schema;
use super::{Directives, Lesson, Oracle, Question, Scenario, lookalikes, read::read};
use crate::base::{Dur, Lang, localized, tr};
use crate::check::invariant::{INVARIANTS, Invariant, Kind};
use crate::check::{Expectation, Script};
use crate::params::Unmodelled;
use crate::redis::rules::Rules;
use crate::world::net::NetModel;
use crate::world::plan::{ClientPlan, Formation, HostModel, NodeLayout, NodeSpec, Plan};
use crate::world::routine::Extreme;
use crate::world::steps::{DraftStep, encode};

pub(super) use clients::CLIENT_KINDS;
pub use clients::{MAX_CLIENTS, MAX_SESSION_BYTES};
pub(crate) use data::{MAX_DECLARED_BYTES, MAX_DECLARED_WRITE};
pub(crate) use size::MAX_WORKERS;

pub const MAX_NODES: usize = 2000;
pub const MAX_STEPS: usize = 10_000;
/// Default time between the last step and the end of a run.
const DEFAULT_TAIL: Dur = Dur::secs(10);
/// Default length of a run without steps.
const DEFAULT_LENGTH: Dur = Dur::secs(30);
/// Default wall clock at the start of a run: 2026-01-01 00:00:00 UTC, in microseconds since the
/// epoch.
pub(crate) const EPOCH_US: u64 = 1_767_225_600_000_000;
/// The end of the year 9999, in seconds since the epoch.
const MAX_UNIX_TIME: i64 = 253_402_300_799;

pub(super) fn scenario(
    name: &str,
    shown: &str,
    text: Arc<str>,
    dir: &Path,
    directives: Directives,
) -> Result<(Scenario, Staging), Box<Diagnostics>> {
    let read = read(shown, &text);
    let gaps = Gaps {
        has_skipped_parts: !read.invalid_keys.is_empty(),
        may_lack_names: read.invalid_keys.iter().any(|top| NAMING_TABLES.contains(&top.as_str())),
        ..Gaps::default()
    };
    let mut lower = Lower {
        input: Input { dir: dir.to_path_buf(), directives, text: text.clone() },
        sources: vec![(shown.to_string(), text)],
        gaps,
        problems: read.problems,
        notes: read.note.iter().map(|note| format!("{shown}:{note}")).collect(),
        ..Lower::default()
    };
    let made = if read.is_usable { lower.file(name, &read.file) } else { None };
    let Lower { mut problems, sources, staging, .. } = lower;
    if let Some(scenario) = made
        && problems.is_empty()
    {
        return Ok((scenario, staging));
    }
    problems.sort_by_key(|p| (p.source, p.span.start));
    problems.truncate(MAX_PROBLEMS);
    for problem in &mut problems {
        lookalikes::add_help(problem, &sources[problem.source].1);
    }
    Err(Box::new(Diagnostics { sources, problems }))
}

/// The example for a missing `node` key.
const NODE_EXAMPLE: &str = "node = \"n1\"";

/// The tables that define node and client names.
const NAMING_TABLES: [&str; 5] = ["cluster", "replication", "sentinel", "node", "client"];

/// The state of the conversion.
#[derive(Default)]
struct Lower {
    input: Input,
    is_lesson: bool,

    /// The name and text of the scenario, then of each configuration file with errors.
    sources: Vec<(String, Arc<str>)>,
    problems: Vec<Problem>,
    notes: Vec<String>,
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

    timeline: Timeline,
    /// The plan's user-visible strings, as (English, Chinese) pairs.
    translations: Vec<[String; 2]>,
    staging: Staging,
}

/// The scenario file, and how to read the files that it names.
#[derive(Clone, Default)]
struct Input {
    dir: PathBuf,
    directives: Directives,
    text: Arc<str>,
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
    steps: Vec<DraftStep>,
    expectations: Vec<Expectation>,
    questions: Vec<Question>,
    /// The nodes to which a step gives another address.
    moving_nodes: Vec<String>,
    /// The number of faults that routines cause at most.
    repetitions: usize,
}

/// The parts of the plan that no later table refers to.
struct Environment {
    formation: Formation,
    network: NetModel,
    host: HostModel,
}

impl Lower {
    /// Converts the hosts, then the steps that name them, then the lesson about those steps.
    fn file(&mut self, name: &str, file: &schema::File) -> Option<Scenario> {
        let cluster = file.cluster.as_ref().map(Spanned::get_ref);
        let Environment { formation, network, host } = self.hosts_and_network(file);
        for slow in &file.network.slow {
            let slow = self.slow(slow.get_ref(), slow.span(), Naming::Fixed);
            self.timeline.steps.extend(slow.map(|action| DraftStep::plain(Dur::ZERO, action)));
        }
        let initial = encode(self.timeline.steps.clone());
        self.is_lesson = file.lesson.is_some();
        self.steps(&file.step);
        let lesson = file.lesson.as_ref().and_then(|l| self.lesson(l, initial));
        let title = self.title(file, lesson.as_ref());
        let end = self.end(file);
        self.note_ignored();
        let first_client = file.client.first().map(Spanned::span);
        self.check_size(end, first_client.or(file.step.first().map(Spanned::span)).unwrap_or(0..0));
        let seed = self.seed(file);
        let model = self.number(&file.model, 1..=u32::MAX.into(), "model");
        let unix = self.number(&file.unix_time, 0..=MAX_UNIX_TIME, "unix-time");
        let breaks = self.expected_violations(&file.breaks);
        let oracle = file.oracle.as_ref().and_then(|o| self.oracle(o));
        let formations = cluster.and_then(|c| self.number(&c.formations, 0..=64, "formations"));
        if !self.problems.is_empty() {
            return None;
        }
        let mut plan = Plan {
            title: title.clone(),
            translations: std::mem::take(&mut self.translations),
            nodes: std::mem::take(&mut self.nodes),
            clients: std::mem::take(&mut self.clients),
            formation,
            formations: 0,
            network,
            host,
            steps: encode(self.timeline.steps.clone()),
            epoch_us: unix.map_or(EPOCH_US, |secs| secs as u64 * 1_000_000),
        };
        if file.end.is_none() {
            let repeated = file.step.iter().find(|step| step.get_ref().times.is_some());
            self.check_length(&plan, repeated.or(file.step.first()).map_or(0..0, Spanned::span));
        }
        if !self.problems.is_empty() {
            return None;
        }
        plan.host.machine.shortcuts = file.shortcuts.unwrap_or(true);
        if file.begin_like_real == Some(true) {
            plan.form_like_real_programs();
        }
        plan.set_settled(cluster.is_some_and(|c| c.form == Some(schema::Form::Settled)));
        plan.formations = formations.map_or(plan.usual_formations(), |n| n as u64);
        self.note_random_pairs(&plan);
        let mut scenario = Scenario {
            name: name.to_string(),
            title,
            teaches: file.teaches.clone(),
            seed,
            model: model.map(|version| version as u32),
            lesson: lesson.map(Arc::new),
            plan: Arc::new(plan),
            script: Script {
                expectations: std::mem::take(&mut self.timeline.expectations),
                end,
                breaks,
            },
            questions: std::mem::take(&mut self.timeline.questions),
            notes: std::mem::take(&mut self.notes),
            oracle,
        };
        scenario.notes.extend(scenario.model_warning(Lang::current()));
        Some(scenario)
    }

    /// Creates all nodes and clients.
    fn hosts_and_network(&mut self, file: &schema::File) -> Environment {
        let (late, nodes): (Vec<_>, Vec<_>) =
            file.node.iter().cloned().partition(|node| node.get_ref().late);
        let formation = self.servers_and_sentinels(file, nodes);
        self.note_versions();
        self.note_unsupported_directives();
        let network = self.network(&file.network);
        self.note_lost_names(&network);
        let machine = self.declare_data(&file.data);
        self.clients(&file.client);
        self.late_nodes(&late);
        self.note_similar_places();
        self.reject_twins();
        self.gaps.has_invalid_hosts = !self.problems.is_empty();
        Environment { formation, network, host: HostModel { machine, ..HostModel::default() } }
    }

    /// Creates all nodes but the late ones, and returns how the deployment is formed.
    fn servers_and_sentinels(
        &mut self,
        file: &schema::File,
        overrides: Vec<Spanned<schema::Node>>,
    ) -> Formation {
        let Some(table) = &file.sentinel else { return self.servers(file, &overrides) };
        let (of_sentinels, of_servers): (Vec<_>, Vec<_>) =
            overrides.into_iter().partition(sentinel::is_sentinel);
        let formation = self.servers(file, &of_servers);
        self.sentinels(table, &of_sentinels, formation)
    }

    fn servers(&mut self, file: &schema::File, overrides: &[Spanned<schema::Node>]) -> Formation {
        match (&file.cluster, &file.replication) {
            (Some(_), Some(replication)) => {
                let help = tr!(
                    "a deployment is either a cluster or a master with replicas: remove one",
                    "一个部署要么是集群，要么是主从复制，请删除其中一个"
                );
                self.report(
                    replication.span(),
                    tr!(
                        "the scenario has both [cluster] and [replication]",
                        "场景中同时有 [cluster] 和 [replication]"
                    ),
                    help,
                );
                Formation::None
            }
            (None, Some(replication)) => self.replication(replication.get_ref(), overrides),
            (Some(cluster), None) => self.deployment(cluster.get_ref(), overrides),
            (None, None) => {
                self.report_missing(
                    0..0,
                    tr!(
                        "the scenario has no [cluster] or [replication] table",
                        "场景中没有 [cluster] 或 [replication] 表"
                    ),
                    tr!(
                        "add one, or let `slotscope new` write a whole scenario",
                        "请添加其中一个，或用 `slotscope new` 生成完整的场景"
                    ),
                );
                self.deployment(&schema::Cluster::default(), overrides)
            }
        }
    }

    fn note_random_pairs(&mut self, plan: &Plan) {
        if plan.has_random_pairs() {
            let masters = self.layout.iter().filter(|node| node.master.is_none()).count();
            self.notes.push(tr!(
                "which master a replica follows depends on the seed. With form = \"nodes.conf\" in \
                 [cluster], {} always follows {}",
                "从节点跟随哪个主节点取决于种子。在 [cluster] 中设置 `form = \"nodes.conf\"` 后，\
                 {} 总是跟随 {}",
                plan.nodes[masters].name,
                plan.nodes[0].name
            ));
        }
    }

    fn seed(&mut self, file: &schema::File) -> u64 {
        let Some(seed) = &file.seed else { return 1 };
        if *seed.get_ref() < 0 {
            self.report(seed.span(), tr!("`seed` must not be negative", "`seed` 不能是负数"), "");
        }
        *seed.get_ref() as u64
    }

    fn title(&mut self, file: &schema::File, lesson: Option<&Lesson>) -> String {
        match (&file.title, lesson) {
            (None, Some(lesson)) => return self.with_translation(&lesson.title),
            (Some(t), None) => return self.translatable(t, "title"),
            (Some(t), Some(_)) => {
                let help = tr!(
                    "remove this one: a lesson has its title in [lesson]",
                    "请删除这一个，课程的标题写在 [lesson] 中"
                );
                self.report(t.span(), tr!("there are two titles", "标题有两个"), help);
            }
            (None, None) => self.report_missing(
                0..0,
                tr!("the scenario has no title", "场景没有标题"),
                tr!("start the file with `title = \"...\"`", "请在文件开头写上 `title = \"...\"`"),
            ),
        }
        String::new()
    }

    fn end(&mut self, file: &schema::File) -> Dur {
        let last = self.end_of_steps(Extreme::Shortest);
        let last = last.max(self.timeline.expectations.iter().map(|e| e.at).max());
        let last = last.max(self.timeline.questions.iter().map(|q| q.at).max());
        let Some(end) = &file.end else {
            return last.map_or(DEFAULT_LENGTH, |last| last + DEFAULT_TAIL);
        };
        if let Some(last) = last.filter(|&last| end.get_ref().0 < last) {
            self.report(
                end.span(),
                tr!("the run ends before its last step", "运行在最后一个步骤之前就结束了"),
                tr!("set `end` to {last} or later", "请把 `end` 设为 {last} 或更晚"),
            );
        }
        end.get_ref().0
    }

    /// Looks up the invariants that the run is expected to violate.
    fn expected_violations(&mut self, names: &[Spanned<String>]) -> Vec<&'static Invariant> {
        let must = INVARIANTS.iter().filter(|i| i.kind != Kind::Sometimes).map(|i| (i.name, i));
        names
            .iter()
            .filter_map(|name| self.look_up(name, localized("invariant", "不变量"), must.clone()))
            .collect()
    }

    fn oracle(&mut self, table: &Spanned<schema::Oracle>) -> Option<Oracle> {
        const NAMES: &str = "S1, S2, S3, S4, S5, S6, S7, S8, S9, S10, S11, T1, T2, T3, T4, T5, \
                             T6, T7, T8, T9, T10, R1handshake, R1lag, R1cut, R1full";
        let oracle = table.get_ref();
        let name = self.require(&oracle.scenario, table.span(), "scenario = \"S1\"")?;
        self.look_up(name, localized("recorded scenario", "录制场景"), NAMES.split(", ").zip(0..))?;
        Some(Oracle { scenario: name.get_ref().clone(), variants: oracle.variants.clone() })
    }
}

/// Returns the span of an optional value.
fn span<T>(value: &Option<Spanned<T>>) -> Option<Range<usize>> {
    value.as_ref().map(Spanned::span)
}
