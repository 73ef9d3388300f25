//! Converts a parsed scenario to a plan and a script. Collects all errors, and returns a plan only
//! if there are none.

mod access;
mod applicable;
mod bug;
mod clients;
mod data;
mod deploy;
mod expect;
mod ignored;
mod incident;
mod late;
mod layout;
mod leftovers;
mod lesson;
mod names;
mod replication;
mod routine;
mod rules;
mod sentinel;
mod size;
mod staging;
mod steps;
mod strange;

use std::ops::{Range, RangeInclusive};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde_spanned::Spanned;

use super::diagnostics::{Diagnostics, MAX_PROBLEMS, Problem};
use super::lesson::staging::Staging;
use super::schema::{self, Words};
use super::{Directives, Lesson, Oracle, Question, Scenario, lookalikes, read::read};
use crate::base::{Dur, Error, Lang, Localized, localized, tr};
use crate::check::invariant::{INVARIANTS, Invariant, Kind};
use crate::check::{Expectation, Script};
use crate::params::{Unmodelled, nearest, unknown};
use crate::redis::rules::Rules;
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

pub(super) fn scenario(
    name: &str,
    shown: &str,
    text: Arc<str>,
    dir: &Path,
    directives: Directives,
) -> Result<(Scenario, Staging), Box<Diagnostics>> {
    let read = read(shown, &text);
    let mut lower = Lower {
        dir: dir.to_path_buf(),
        directives,
        text: text.clone(),
        sources: vec![(shown.to_string(), text)],
        has_skipped_parts: !read.invalid_keys.is_empty(),
        may_lack_names: read.invalid_keys.iter().any(|top| NAMING_TABLES.contains(&top.as_str())),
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
    problems.sort_by_key(|p| (p.source != 0, p.source, p.span.start));
    problems.truncate(MAX_PROBLEMS);
    for problem in &mut problems {
        lookalikes::add_help(problem, &sources[problem.source].1);
    }
    Err(Box::new(Diagnostics { sources, problems }))
}

const NODE: Localized = localized("node", "节点");
const NODE_OR_CLIENT: Localized = localized("node or client", "节点或客户端");
/// The example for a missing `node` key.
const NODE_EXAMPLE: &str = "node = \"n1\"";

/// The tables that define node and client names.
const NAMING_TABLES: [&str; 5] = ["cluster", "replication", "sentinel", "node", "client"];

/// The state of the conversion.
#[derive(Default)]
struct Lower {
    dir: PathBuf,
    directives: Directives,
    text: Arc<str>,
    sources: Vec<(String, Arc<str>)>,
    problems: Vec<Problem>,
    notes: Vec<String>,
    versioned_directives: Vec<strange::VersionedDirective>,
    /// The directives of `config` tables that have no effect.
    ignored: Vec<Unmodelled>,
    /// Number of configuration files read for nodes.
    conf_files_read: usize,
    /// Whether invalid parts of the file were skipped. If so, missing keys are not reported,
    /// because they may be in those parts.
    has_skipped_parts: bool,
    /// Whether the invalid parts of the file that were skipped might have defined node or client
    /// names.
    may_lack_names: bool,
    /// Whether errors were found before all nodes and clients were defined.
    has_invalid_hosts: bool,
    nodes: Vec<NodeSpec>,
    /// Nodes whose configuration file could not be read. Checks that depend on it are skipped.
    unreadable_nodes: Vec<String>,
    clients: Vec<ClientPlan>,
    /// The slots and masters of a cluster's nodes when it is formed.
    layout: Vec<NodeLayout>,
    /// The nodes to which a step gives another address.
    moving_nodes: Vec<String>,
    /// Whether the nodes of the present action may be chosen during the run.
    takes_selectors: bool,
    /// The number of faults that routines cause at most.
    repetitions: usize,
    /// Whether cluster mode is disabled on the nodes.
    is_standalone: bool,
    /// The rules of the deployment's version.
    rules: Arc<Rules>,
    steps: Vec<DraftStep>,
    expectations: Vec<Expectation>,
    questions: Vec<Question>,
    /// The plan's user-visible strings, as (English, Chinese) pairs.
    translations: Vec<[String; 2]>,
    staging: Staging,
}

impl Lower {
    fn file(&mut self, name: &str, file: &schema::File) -> Option<Scenario> {
        let cluster = file.cluster.clone().map(Spanned::into_inner);
        let (late, nodes): (Vec<_>, Vec<_>) =
            file.node.iter().cloned().partition(|node| node.get_ref().late);
        let (watchers, nodes): (Vec<_>, Vec<_>) = nodes
            .into_iter()
            .partition(|node| file.sentinel.is_some() && sentinel::is_sentinel(node));
        let formation = match (&cluster, &file.replication) {
            (Some(_), Some(r)) => {
                let help = tr!(
                    "a deployment is either a cluster or a master with replicas: remove one",
                    "一个部署要么是集群，要么是主从复制，请删除其中一个"
                );
                self.report(
                    r.span(),
                    tr!(
                        "the scenario has both [cluster] and [replication]",
                        "场景中同时有 [cluster] 和 [replication]"
                    ),
                    help,
                );
                Formation::None
            }
            (None, Some(r)) => self.replication(r.get_ref(), &nodes),
            (Some(c), None) => self.deployment(c, &nodes),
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
                self.deployment(&schema::Cluster::default(), &nodes)
            }
        };
        let formation = match &file.sentinel {
            Some(s) => self.sentinels(s, &watchers, formation),
            None => formation,
        };
        self.note_versions();
        self.note_unsupported_directives();
        let network = self.network(&file.network);
        self.note_lost_names(&network);
        let machine = self.declare_data(&file.data);
        self.clients(&file.client);
        self.late_nodes(&late);
        self.reject_twins();
        self.has_invalid_hosts = !self.problems.is_empty();
        for slow in &file.network.slow {
            let slow = self.slow(slow.get_ref(), slow.span());
            self.steps.extend(slow.map(|action| DraftStep::plain(Dur::ZERO, action)));
        }
        let initial = encode(self.steps.clone());
        self.steps(&file.step, file.lesson.is_some());
        let lesson = file.lesson.as_ref().and_then(|l| self.lesson(l, initial));
        let title = self.title(file, lesson.as_ref());
        let end = self.end(file);
        self.note_ignored();
        let first_client = file.client.first().map(Spanned::span);
        self.check_size(end, first_client.or(file.step.first().map(Spanned::span)).unwrap_or(0..0));
        let seed = file.seed.as_ref().map_or(1, |s| *s.get_ref());
        if let Some(seed) = file.seed.as_ref().filter(|s| *s.get_ref() < 0) {
            self.report(seed.span(), tr!("`seed` must not be negative", "`seed` 不能是负数"), "");
        }
        let model = self.number(&file.model, 1..=u32::MAX.into(), "model");
        // The upper limit is the end of the year 9999.
        let unix = self.number(&file.unix_time, 0..=253_402_300_799, "unix-time");
        let breaks = self.expected_violations(&file.breaks);
        let oracle = file.oracle.as_ref().and_then(|o| self.oracle(o));
        let formations =
            cluster.as_ref().and_then(|c| self.number(&c.formations, 0..=64, "formations"));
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
            host: HostModel { machine, ..HostModel::default() },
            steps: encode(self.steps.clone()),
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
        if plan.has_random_pairs() {
            let names = |i: usize| &plan.nodes[i].name;
            let masters = self.layout.iter().filter(|node| node.master.is_none()).count();
            self.notes.push(tr!(
                "which master a replica follows depends on the seed. With form = \"nodes.conf\" in \
                 [cluster], {} always follows {}",
                "从节点跟随哪个主节点取决于种子。在 [cluster] 中设置 `form = \"nodes.conf\"` 后，\
                 {} 总是跟随 {}",
                names(masters),
                names(0)
            ));
        }
        let mut scenario = Scenario {
            name: name.to_string(),
            title,
            teaches: file.teaches.clone(),
            seed: seed as u64,
            model: model.map(|version| version as u32),
            lesson: lesson.map(Arc::new),
            plan: Arc::new(plan),
            script: Script { expectations: std::mem::take(&mut self.expectations), end, breaks },
            questions: std::mem::take(&mut self.questions),
            notes: std::mem::take(&mut self.notes),
            oracle,
        };
        scenario.notes.extend(scenario.model_warning(Lang::current()));
        Some(scenario)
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
        let last = last.max(self.expectations.iter().map(|e| e.at).max());
        let last = last.max(self.questions.iter().map(|q| q.at).max());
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

    // ---- errors ---------------------------------------------------------------------------------

    /// Reports an error. `help` suggests how to fix it, and may be empty.
    fn report(&mut self, span: Range<usize>, message: impl Into<Error>, help: impl Into<String>) {
        if self.problems.len() < MAX_PROBLEMS {
            let help = Some(help.into()).filter(|help| !help.is_empty());
            self.problems.push(Problem::new(span, message, help));
        }
    }

    /// Reports an error for a value and returns `None`.
    fn reject<T>(
        &mut self,
        span: Range<usize>,
        message: impl Into<Error>,
        help: impl Into<String>,
    ) -> Option<T> {
        self.report(span, message, help);
        None
    }

    /// Reports a missing key, unless it may be in a part of the file that was skipped.
    fn report_missing(
        &mut self,
        span: Range<usize>,
        message: impl Into<Error>,
        help: impl Into<String>,
    ) {
        if !self.has_skipped_parts {
            self.report(span, message, help);
        }
    }

    /// Reports that the table at `place` lacks a key. `example` has the form `key = value`.
    fn report_missing_key(&mut self, place: Range<usize>, example: &str) {
        let key = example.split([' ', '.']).next().unwrap_or_default();
        let help = tr!("add it, for example `{example}`", "请补上，例如 `{example}`");
        self.report_missing(place, tr!("missing key `{key}`", "缺少键 `{key}`"), help);
    }

    /// Returns the value of a required key, or reports it like [`Lower::report_missing_key`].
    fn require<'a, T>(
        &mut self,
        value: &'a Option<T>,
        place: Range<usize>,
        example: &str,
    ) -> Option<&'a T> {
        if value.is_none() {
            self.report_missing_key(place, example);
        }
        value.as_ref()
    }

    /// Reports a key that cannot be used together with the key `other`.
    fn report_conflict(&mut self, span: Range<usize>, key: &str, other: &str) {
        let message =
            tr!("`{key}` cannot be used with `{other}`", "`{key}` 不能与 `{other}` 同时使用");
        self.report(span, message, tr!("remove one of them", "请删除其中一个"));
    }

    /// Returns the value of an optional integer key. Reports an error if it is outside `range`.
    fn number(
        &mut self,
        number: &Option<Spanned<i64>>,
        range: RangeInclusive<i64>,
        key: &str,
    ) -> Option<i64> {
        let number = number.as_ref()?;
        if range.contains(number.get_ref()) {
            return Some(*number.get_ref());
        }
        self.reject(number.span(), out_of_range(key, &range), "")
    }

    /// Checks the number of entries in the list `key` of the table at `place`.
    fn check_count(
        &mut self,
        place: Range<usize>,
        key: &str,
        count: usize,
        range: RangeInclusive<usize>,
    ) {
        if !range.contains(&count) {
            let (least, most) = range.into_inner();
            let message = tr!(
                "`{key}` must have {least} to {most} entries, not {count}",
                "`{key}` 必须有 {least} 到 {most} 项，实际有 {count} 项"
            );
            self.report_missing(place, message, "");
        }
    }

    // ---- names ----------------------------------------------------------------------------------

    /// Reports an unknown name, unless its definition may have been skipped.
    fn report_unknown_name(&mut self, name: &Spanned<String>, what: Localized, known: &[String]) {
        const MAX_LISTED: usize = 12;
        if self.may_lack_names {
            return;
        }
        let mut known: Vec<&str> = known.iter().map(String::as_str).collect();
        if known.len() > MAX_LISTED {
            // Keep the first names, the last one, and the one that may have been meant.
            let near = nearest(name.get_ref(), known.iter().copied());
            let left_out = MAX_LISTED - 3..known.len() - 1;
            let near = near.filter(|near| known[left_out.clone()].contains(near));
            known.splice(left_out, near.into_iter().chain(["..."]));
        }
        self.report(name.span(), unknown(what, name.get_ref(), &known), "");
    }

    /// Looks up a word in a table, or reports that it is unknown.
    fn look_up<'a, T>(
        &mut self,
        word: &Spanned<String>,
        what: Localized,
        table: impl IntoIterator<Item = (&'a str, T)>,
    ) -> Option<T> {
        let (known, values): (Vec<&str>, Vec<T>) = table.into_iter().unzip();
        let found = known.iter().position(|name| name == word.get_ref());
        if found.is_none() {
            self.report(word.span(), unknown(what, word.get_ref(), &known), "");
        }
        values.into_iter().nth(found?)
    }

    fn node_names(&self) -> Vec<String> {
        self.nodes.iter().map(|n| n.name.clone()).collect()
    }

    /// Returns the names of all nodes and clients.
    fn names(&self) -> Vec<String> {
        let clients = self.clients.iter().map(|c| &c.name);
        self.nodes.iter().map(|n| &n.name).chain(clients).cloned().collect()
    }

    /// Returns the index of a node, or reports that it does not exist.
    fn node_index(&mut self, name: &Spanned<String>) -> Option<usize> {
        let found = self.nodes.iter().position(|n| n.name == *name.get_ref());
        if found.is_none() {
            self.report_unknown_name(name, NODE, &self.node_names());
        }
        found
    }

    /// Returns the given node name, reporting an error if there is no such node.
    fn node(&mut self, name: &Spanned<String>) -> String {
        self.node_index(name);
        name.get_ref().clone()
    }

    /// Returns the node name for a key that takes exactly one. Reports an error if none or several
    /// are given.
    fn one_node(
        &mut self,
        words: Option<&Words>,
        place: &Range<usize>,
        what: &str,
    ) -> Option<String> {
        match words.map(|w| w.0.as_slice()) {
            None | Some([]) => {
                self.report_missing_key(place.clone(), NODE_EXAMPLE);
                None
            }
            Some([one]) => Some(self.selector(one).unwrap_or_else(|| self.node(one))),
            Some([_, second, ..]) => self.reject(
                second.span(),
                tr!("`{what}` takes only one node", "`{what}` 只能指定一个节点"),
                "",
            ),
        }
    }

    /// Expands names, `n1..n9`, `all`, `host:h1`, `rack:r1` and `zone:a` to nodes and, if
    /// `with_clients` is set, clients. The result is deduplicated and in deployment order.
    /// Selectors come last, as they are.
    fn expand_group(&mut self, words: &Words, with_clients: bool) -> Vec<String> {
        if words.0.is_empty() {
            self.report(
                0..0,
                tr!("a list of nodes is empty", "有一个节点列表是空的"),
                tr!("name at least one node, or remove the key", "请至少写一个节点，或删除这个键"),
            );
        }
        let picked: Vec<String> =
            words.0.iter().flat_map(|word| self.expand_name(word, with_clients)).collect();
        let mut known = self.names();
        known.retain(|name| picked.contains(name));
        known.extend(picked.into_iter().filter(|word| routine::is_selector(word)));
        known
    }

    fn expand_name(&mut self, word: &Spanned<String>, with_clients: bool) -> Vec<String> {
        let text = word.get_ref().as_str();
        if text == "all" {
            return self.node_names();
        }
        if let Some(selector) = self.selector(word) {
            return vec![selector];
        }
        if let Some((kind @ ("host" | "rack" | "zone"), name)) = text.split_once(':') {
            let of = |p: &crate::world::plan::Place| match kind {
                "host" => p.host.clone(),
                "rack" => p.rack.clone(),
                _ => p.zone.clone(),
            };
            let mut all: Vec<(String, Option<String>)> =
                self.nodes.iter().map(|n| (n.name.clone(), of(&n.place))).collect();
            if with_clients {
                all.extend(self.clients.iter().map(|c| (c.name.clone(), of(&c.place))));
            }
            let found: Vec<String> = all
                .iter()
                .filter(|(_, p)| p.as_deref() == Some(name))
                .map(|(n, _)| n.clone())
                .collect();
            if found.is_empty() {
                let mut known: Vec<String> =
                    all.into_iter().filter_map(|(_, p)| p).map(|p| format!("{kind}:{p}")).collect();
                known.sort();
                known.dedup();
                let what = match kind {
                    "host" => localized("host", "主机"),
                    "rack" => localized("rack", "机架"),
                    _ => localized("zone", "可用区"),
                };
                self.report_unknown_name(word, what, &known);
            }
            return found;
        }
        if let Some((first, last)) = text.split_once("..") {
            let place = |name: &str| self.nodes.iter().position(|n| n.name == name);
            if let (Some(first), Some(last)) = (place(first), place(last))
                && first <= last
            {
                return self.nodes[first..=last].iter().map(|n| n.name.clone()).collect();
            }
        }
        let (known, what) =
            if with_clients { (self.names(), NODE_OR_CLIENT) } else { (self.node_names(), NODE) };
        if !known.iter().any(|k| k == text) {
            self.report_unknown_name(word, what, &known);
            return Vec::new();
        }
        vec![text.to_string()]
    }
}

/// Returns the span of an optional value.
fn span<T>(value: &Option<Spanned<T>>) -> Option<Range<usize>> {
    value.as_ref().map(Spanned::span)
}

fn out_of_range(key: &str, range: &RangeInclusive<i64>) -> String {
    tr!(
        "`{key}` must be between {} and {}",
        "`{key}` 必须在 {} 到 {} 之间",
        range.start(),
        range.end()
    )
}

/// Returns the message for a scenario with more than `most` of something.
fn too_many(what: Localized, most: usize) -> String {
    tr!("a scenario can have at most {most} {what}", "一个场景最多只能有 {most} 个{what}")
}
