//! Finds the point of no return: the time from which a run's outcome was inevitable.
//!
//! The run is branched at many points in time: copies of the world continue with the same plan but
//! different random numbers ([`crate::world::World::branch`]). The share of branches that reach the
//! same outcome shows when it became certain. Where the share jumps, a binary search finds the
//! event responsible.
//!
//! Read first: [`Question`], then [`examine`].

use std::{collections::BTreeMap, fmt, slice, str::FromStr};

use serde::Serialize;

use super::binomial::share_interval;
use super::bounds::Value;
use super::formed::ClusterCache;
use super::measure::measure;
use super::metric::{self, Metric};
use super::parallel::par_map_while;
use super::stats::fisher_exact;
use crate::base::{Dur, Error, Lang, error, listed, text, tr};
use crate::check::invariant::{Judgement, violable};
use crate::check::recovery::{Recovery, RunLength, recovery};
use crate::check::{CheckedRun, InvariantStatus, Outcome, Run, Violation};
use crate::rerun::continue_run;
use crate::scenario::Scenario;
use crate::trace::text::{headline_in, packet_kind};
use crate::trace::{Event, Fact, Level};
use crate::world::World;

/// Minimum change in the outcome's probability, in percentage points, that counts as a jump.
const MIN_LEAP_PERCENT: u32 = 20;
/// Significance level: a change with a higher p-value may be due to chance.
const MAX_P_VALUE: f64 = 0.05;
/// Maximum number of jumps in the outcome's probability to examine, largest first.
const MAX_LEAPS: usize = 3;
/// The outcome counts as certain once its probability reaches this value and never falls below it
/// again.
pub(crate) const CERTAIN: f64 = 0.95;
/// While bisecting an interval, a change counts as gradual if neither half accounts for at least
/// this fraction of it.
const MIN_STEEPNESS: f64 = 0.6;
/// Bisection stops once the interval is this short.
pub(crate) const CLOSE: Dur = Dur::ms(1);
/// Maximum number of events to list as possible causes of a jump in the outcome's probability.
const MAX_NAMED_EVENTS: usize = 8;

/// A condition on the outcome of a run.
///
/// Written as `METRIC OPERATOR NUMBER` with a metric of [`measure`] (`n_writes_lost > 0`),
/// `METRIC never` if the event that the metric measures does not occur (`won never`), or
/// `breaks INVARIANT`.
#[derive(Clone, Debug, PartialEq)]
pub enum Ending {
    Metric { name: String, operator: Operator, value: f64 },
    Never { name: String },
    Breaks { invariant: &'static str },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operator {
    Less,
    AtMost,
    Equal,
    Unequal,
    AtLeast,
    More,
}

impl Operator {
    const ALL: [Operator; 6] = [
        Operator::Less,
        Operator::AtMost,
        Operator::Equal,
        Operator::Unequal,
        Operator::AtLeast,
        Operator::More,
    ];

    fn text(self) -> &'static str {
        match self {
            Operator::Less => "<",
            Operator::AtMost => "<=",
            Operator::Equal => "=",
            Operator::Unequal => "!=",
            Operator::AtLeast => ">=",
            Operator::More => ">",
        }
    }

    fn holds(self, a: f64, b: f64) -> bool {
        match self {
            Operator::Less => a < b,
            Operator::AtMost => a <= b,
            Operator::Equal => a == b,
            Operator::Unequal => a != b,
            Operator::AtLeast => a >= b,
            Operator::More => a > b,
        }
    }

    /// Returns whether the comparison holds. `None` if `a` is a lower bound that leaves it open.
    fn decides(self, a: Value, b: f64) -> Option<bool> {
        let holds = self.holds(a.low(), b);
        let is_for_all_larger = a.low() >= b && holds == self.holds(f64::INFINITY, b);
        (a.exact().is_some() || is_for_all_larger).then_some(holds)
    }
}

impl FromStr for Ending {
    type Err = String;

    fn from_str(text: &str) -> Result<Ending, String> {
        Ok(Ending::parse(text)?)
    }
}

impl Ending {
    pub(crate) fn parse(text: &str) -> Result<Ending, Error> {
        let bad = || {
            error!("`{text}` is not a valid outcome", "`{text}` 不是有效的结果").with_help(text!(
                "write, for example, `n_writes_lost > 0`, `won never` or `breaks views-converge`",
                "可以这样写：`n_writes_lost > 0`、`won never` 或 `breaks views-converge`"
            ))
        };
        let text = text.trim();
        if let Some(name) = text.strip_prefix("breaks ") {
            return Ok(Ending::Breaks { invariant: violable(name.trim())?.name });
        }
        if let Some(name) = text.strip_suffix(" never") {
            return Ok(Ending::Never { name: name.trim().to_string() });
        }
        let (rest, value) = text.rsplit_once(' ').ok_or_else(bad)?;
        let (name, operator) = rest.trim().rsplit_once(' ').ok_or_else(bad)?;
        let operator =
            Operator::ALL.into_iter().find(|known| known.text() == operator).ok_or_else(bad)?;
        let value = value.parse().ok().filter(|v: &f64| v.is_finite()).ok_or_else(bad)?;
        Ok(Ending::Metric { name: name.trim().to_string(), operator, value })
    }
}

impl fmt::Display for Ending {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Ending::Metric { name, operator, value } => {
                write!(f, "{name} {} {value}", operator.text())
            }
            Ending::Never { name } => write!(f, "{name} never"),
            Ending::Breaks { invariant } => write!(f, "breaks {invariant}"),
        }
    }
}

impl Ending {
    /// Returns whether the run meets this condition. The answer is `None` if the run has not
    /// recovered, and could go either way.
    fn is_met(&self, outcome: &Outcome) -> Option<bool> {
        match self {
            Ending::Metric { name, operator, value } => {
                match Metric::parse(name).value(&measure(outcome)) {
                    Some(got) => operator.decides(got, *value),
                    None => Some(false),
                }
            }
            Ending::Never { name } if Metric::parse(name).is_service_time() => {
                Ending::zero(name).is_met(outcome)
            }
            Ending::Never { name } => Some(Metric::parse(name).get(&measure(outcome)).is_none()),
            Ending::Breaks { invariant } => {
                let found = outcome.findings.iter().find(|f| f.invariant.name == *invariant);
                Some(found.is_some_and(|finding| matches!(finding.held, Judgement::No { .. })))
            }
        }
    }

    /// Returns the metric's value or an explanation. A violation is described as it is stored, and
    /// everything else in the current language.
    fn evidence(&self, run: &CheckedRun) -> String {
        match self {
            Ending::Metric { name, .. } => {
                match Metric::parse(name).value(&measure(&run.outcome)) {
                    Some(got) => format!("{}{}", got.prefix(), got.low()),
                    None => tr!("it did not happen", "没有发生"),
                }
            }
            Ending::Never { name } if Metric::parse(name).is_service_time() => {
                Ending::zero(name).evidence(run)
            }
            Ending::Never { name } => match Metric::parse(name).get(&measure(&run.outcome)) {
                Some(got) => tr!("it happened at {got} ms", "发生在 {got} ms"),
                None => tr!("it did not happen before the run ended", "直到运行结束都没有发生"),
            },
            Ending::Breaks { .. } => match self.invariant_status(run) {
                Some(InvariantStatus::Violated(_, violation)) => violation.stored(),
                Some(InvariantStatus::Skipped(why)) => tr!("not checked: {why}", "未检查：{why}"),
                _ => tr!("it held", "它没有被违反"),
            },
        }
    }

    fn zero(metric: &str) -> Ending {
        Ending::Metric { name: metric.into(), operator: Operator::AtMost, value: 0.0 }
    }

    /// Returns the result of the invariant, if the condition is about one.
    fn invariant_status<'a>(&self, run: &'a CheckedRun) -> Option<&'a InvariantStatus> {
        let Ending::Breaks { invariant } = self else { return None };
        Some(&run.invariants.iter().find(|result| result.invariant.name == *invariant)?.status)
    }
}

/// The parameters of a point-of-no-return search: the run, the outcome to explain, and how many
/// branches to simulate.
#[derive(Clone, Debug)]
pub struct Question<'a> {
    pub scenario: &'a Scenario,
    pub seed: u64,
    pub ending: Ending,
    /// Number of branches to simulate from each branch point.
    pub futures: u32,
    /// Initial number of branch points, spread evenly over the run.
    pub moments: u32,
}

/// The results of all branches that start from the same point in time.
#[derive(Clone, Debug, Serialize)]
pub struct Moment {
    /// Microseconds since the deployment was formed.
    pub at_us: u64,
    /// Number of branches that reached the same outcome as the original run.
    pub so: u32,
    /// Total number of branches simulated.
    pub of: u32,
    /// The original run's last headline event before this branch point.
    pub event: Option<Named>,
}

impl Moment {
    pub fn share(&self) -> f64 {
        f64::from(self.so) / f64::from(self.of.max(1))
    }
    /// Returns whether the outcome's probability differs by at least [`MIN_LEAP_PERCENT`]
    /// percentage points between two branch points.
    fn leaps_from(&self, other: &Moment) -> bool {
        self.so.abs_diff(other.so) * 100 >= MIN_LEAP_PERCENT * self.of
    }
    /// Returns the 95% confidence interval for the outcome's probability.
    pub fn interval(&self) -> (f64, f64) {
        let i = share_interval(self.so as usize, self.of as usize);
        (i.low, i.high)
    }
}

/// An event from the original run, formatted for display.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Named {
    /// Microseconds since the deployment was formed.
    pub at_us: i64,
    /// Name of the host, or `world`.
    pub host: String,
    /// Description of the event.
    pub text: String,
}

impl Named {
    /// Returns the description with its subject.
    pub(crate) fn sentence(&self) -> String {
        if self.host == "world" {
            self.text.clone()
        } else {
            format!("{} {}", self.host, self.text)
        }
    }
}

/// An interval in which the outcome became much more or much less likely.
#[derive(Clone, Debug, Serialize)]
pub struct Leap {
    /// The last branch point before the change.
    pub before: Moment,
    /// The first branch point after the change.
    pub after: Moment,
    /// Whether the probability changed gradually rather than because of a single event.
    pub gradual: bool,
    /// Up to eight of the run's events in this interval. Falls back to packets and other details if
    /// there are no headline events.
    pub events: Vec<Named>,
}

impl Leap {
    /// Returns whether the search has narrowed the change down to a single instant.
    pub(crate) fn is_sudden(&self) -> bool {
        self.after.at_us - self.before.at_us <= CLOSE.0
    }
}

/// The result of the point-of-no-return search that a [`Question`] describes.
#[derive(Clone, Debug, Serialize)]
pub struct Answer {
    /// The metric's value in the run, or how the run violated the invariant.
    pub seen: String,
    /// End of the run, in microseconds since the deployment was formed.
    pub end_us: u64,
    /// All branch points that were examined, sorted by time.
    pub moments: Vec<Moment>,
    /// Large changes in the likelihood of the outcome, sorted by time.
    pub leaps: Vec<Leap>,
    /// The first branch point from which the outcome is certain, in microseconds since the
    /// deployment was formed. From there on, at least 95% of the branches reach the same outcome as
    /// the original run.
    pub certain_from_us: Option<u64>,
    /// `None` unless the search was stopped early, for example with Ctrl-C.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stopped: Option<Stopped>,
}

/// The branches from one point in time that ended too early.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Unfinished {
    pub not_recovered: u32,
    /// The number that could still go either way. They are not part of [`Moment::so`].
    pub undecided: u32,
}

/// The unfinished branches of each branch point, by [`Moment::at_us`].
pub(crate) type UnfinishedAt = BTreeMap<u64, Unfinished>;

/// An answer, and what else its report needs.
pub(crate) struct Examined {
    pub answer: Answer,
    pub unfinished: UnfinishedAt,
    /// How the run violates the invariant, if the question is about one.
    pub violation: Option<Violation>,
}

/// The progress of a search that was stopped early.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Stopped {
    /// Number of branches completed from each of the initial branch points.
    pub futures_run: u32,
    /// Number of branches requested per branch point.
    pub futures: u32,
}

/// Finds the point of no return by branching the run at several points in time. `go` receives the
/// number of branches completed since the last call and can return false to stop early, in which
/// case the result is based on fewer branches. Returns `None` if the search stopped before every
/// branch point had a completed branch.
///
/// # Errors
/// If the deployment never forms, if the scenario has no such metric, or if the run does not have
/// the requested outcome. In the last case, the message lists seeds that have it.
pub fn examine(
    question: &Question<'_>,
    go: &(dyn Fn(u64) -> bool + Sync),
) -> Result<Option<Answer>, String> {
    Ok(examine_runs_of_length(question, RunLength::Fixed, go)?.map(|examined| examined.answer))
}

/// Like [`examine`], for runs of the given length. Also counts the branches that did not recover.
pub(crate) fn examine_runs_of_length(
    question: &Question<'_>,
    length: RunLength,
    go: &(dyn Fn(u64) -> bool + Sync),
) -> Result<Option<Examined>, Error> {
    if let Ending::Metric { name, .. } | Ending::Never { name } = &question.ending {
        metric::check(&Metric::parse(name), slice::from_ref(question.scenario))?;
    }
    let script = &question.scenario.script;
    let formed = Run::new(&question.scenario.plan, question.seed, question.scenario.explained_at());
    if formed.world.formed_at.is_none() {
        return Err(error!(
            "the deployment is never formed with this seed",
            "使用这个种子时，部署始终没有组建完成"
        ));
    }
    let mut whole = formed.clone();
    let end = whole.advance_to_end(script, length);
    let whole = whole.conclude(script);
    let seen = question.ending.evidence(&whole);
    match question.ending.is_met(&whole.outcome) {
        Some(true) => {}
        Some(false) => {
            return other_outcome_error(question, length, &seen, go).map_or(Ok(None), Err);
        }
        None => {
            let Question { seed, ending, .. } = question;
            let end = end.rounded();
            return Err(error!(
                    "with seed {seed}, the run ends at {end}, before it has recovered and before \
                     `{ending}` is decided ({seen})",
                    "使用种子 {seed} 时，运行在 {end} 结束，此时尚未恢复，`{ending}` 也还没有定论（{seen}）"
                ).with_help(text!("give the scenario a later `end`", "请给场景设置更晚的 `end`")));
        }
    }
    // The answer is also JSON, so it is in English.
    let seen = Lang::En.scope(|| question.ending.evidence(&whole));
    let violation = match question.ending.invariant_status(&whole) {
        Some(InvariantStatus::Violated(_, violation)) => Some(violation.clone()),
        _ => None,
    };
    let whole = whole.outcome;
    let events = headline_events(&whole);
    let last = question.moments.max(2) - 1;
    let times: Vec<Dur> = (0..=last).map(|i| Dur(end.0 * u64::from(i) / u64::from(last))).collect();
    let mut search = BranchSearch {
        question,
        length,
        events: &events,
        snapshots: Vec::new(),
        found: Vec::new(),
        unfinished: UnfinishedAt::new(),
        on_progress: go,
    };
    let mut run = formed;
    for &at in &times {
        run.advance(script, at);
        search.snapshots.push((at, run.clone()));
    }
    let mut moments = search.branch_at(&times);
    let run = moments[0].of;
    if run == 0 {
        return Ok(None);
    }
    let mut is_stopped = run < question.futures;
    let mut leaps = Vec::new();
    for i in largest_changes(&moments) {
        let mut before = moments[i].clone();
        let mut after = moments[i + 1].clone();
        let mut gradual = false;
        while !is_stopped && after.at_us - before.at_us > CLOSE.0 {
            let middle =
                search.branch_at(&[Dur(u64::midpoint(before.at_us, after.at_us))]).remove(0);
            if middle.of < question.futures {
                is_stopped = true;
                break;
            }
            let height = |a: &Moment, b: &Moment| (b.share() - a.share()).abs();
            let first = height(&before, &middle);
            let second = height(&middle, &after);
            search.found.push(middle.clone());
            let larger =
                if first > second { middle.leaps_from(&before) } else { after.leaps_from(&middle) };
            gradual = !larger || first.max(second) < MIN_STEEPNESS * height(&before, &after);
            if gradual {
                break;
            }
            if first > second {
                after = middle;
            } else {
                before = middle;
            }
        }
        let mut events: Vec<Named> =
            search.events_between(&before, &after).take(MAX_NAMED_EVENTS).cloned().collect();
        if events.is_empty() && !gradual && !is_stopped {
            events = packets(question, &before, &after);
        }
        leaps.push(Leap { before, after, gradual, events });
    }
    moments.append(&mut search.found);
    moments.sort_by_key(|m| m.at_us);
    moments.dedup_by_key(|m| m.at_us);
    leaps.sort_by_key(|l| l.before.at_us);
    let doubtful = moments.iter().rposition(|m| m.share() < CERTAIN);
    let certain = moments.get(doubtful.map_or(0, |i| i + 1)).map(|m| m.at_us);
    // If the search was stopped early, there are too few branches to call anything certain.
    // Undecided branches could make it certain sooner.
    let is_decided = search.unfinished.values().all(|branches| branches.undecided == 0);
    let certain_from_us = if run == question.futures && is_decided { certain } else { None };
    let stopped = is_stopped.then_some(Stopped { futures_run: run, futures: question.futures });
    let answer = Answer { seen, end_us: end.0, moments, leaps, certain_from_us, stopped };
    Ok(Some(Examined { answer, unfinished: search.unfinished, violation }))
}

/// Returns the error message for a run without the requested outcome, listing seeds that do have
/// it. Returns `None` if `go` cancels the search.
fn other_outcome_error(
    question: &Question<'_>,
    length: RunLength,
    seen: &str,
    go: &(dyn Fn(u64) -> bool + Sync),
) -> Option<Error> {
    const SEEDS_TRIED: usize = 100;
    let formed = ClusterCache::default();
    let ends_so = |seed: u64| {
        question.ending.is_met(&formed.run(
            question.scenario,
            seed,
            question.scenario.explained_at(),
            length,
        ))
    };
    let answers = par_map_while(SEEDS_TRIED, |i| go(0).then(|| ends_so(i as u64 + 1)));
    let others: Vec<u64> =
        (1..).zip(&answers).filter(|(_, so)| **so == Some(true)).map(|(seed, _)| seed).collect();
    let undecided = answers.iter().filter(|so| so.is_none()).count();
    let shown: Vec<String> = others.iter().take(5).map(u64::to_string).collect();
    let shown = listed(&shown);
    let help = match others.len() {
        0 if undecided > 0 => tr!(
            "{undecided} of the seeds 1 to {SEEDS_TRIED} end undecided, so try a later `end`",
            "种子 1 到 {SEEDS_TRIED} 中有 {undecided} 个到结束时仍无定论，请试试更晚的 `end`"
        ),
        0 => tr!(
            "neither does any seed from 1 to {SEEDS_TRIED}",
            "种子 1 到 {SEEDS_TRIED} 也都没有这个结果"
        ),
        1 => tr!(
            "of the seeds 1 to {SEEDS_TRIED}, only one does: try `--seed {shown}`",
            "种子 1 到 {SEEDS_TRIED} 中只有一个有这个结果：请试试 `--seed {shown}`"
        ),
        n => tr!(
            "{n} of the seeds 1 to {SEEDS_TRIED} do: choose one with --seed, such as {shown}",
            "种子 1 到 {SEEDS_TRIED} 中有 {n} 个有这个结果：请用 --seed 选一个，例如 {shown}"
        ),
    };
    let Question { seed, ending, .. } = question;
    let message = text!(
        "with seed {seed}, the run does not end with `{ending}` ({seen})",
        "使用种子 {seed} 时，运行的结果不是 `{ending}`（{seen}）"
    );
    go(0).then(|| Error::new(message).with_help(help))
}

/// Returns the headline events since the deployment was formed, sorted by time.
fn headline_events(whole: &Outcome) -> Vec<Named> {
    let w = &whole.world;
    let shown = w.trace.events.iter().filter(|e| e.fact.level() == Level::Headline);
    shown.filter(|e| w.since_formed(e.at) >= 0).map(|e| describe_event(w, e)).collect()
}

fn describe_event(w: &World, event: &Event) -> Named {
    Named {
        at_us: w.since_formed(event.at),
        host: w.names.host_name(event.host).to_string(),
        text: headline_in(&event.fact, &w.names, Lang::En),
    }
}

/// Reruns the scenario with full tracing and returns up to eight events, including packets, between
/// the two branch points.
fn packets(question: &Question<'_>, before: &Moment, after: &Moment) -> Vec<Named> {
    let (w, events) = trace_between(question, before, after);
    events.iter().take(MAX_NAMED_EVENTS).map(|e| describe_event(&w, e)).collect()
}

/// Reruns the scenario with full tracing, and returns the events between two branch points.
fn trace_between(question: &Question<'_>, before: &Moment, after: &Moment) -> (World, Vec<Event>) {
    let mut run = Run::new(&question.scenario.plan, question.seed, Level::Packet);
    run.advance(&question.scenario.script, Dur(after.at_us));
    let w = run.world;
    let meanwhile =
        |e: &&Event| (before.at_us as i64 + 1..=after.at_us as i64).contains(&w.since_formed(e.at));
    let events = w.trace.events.iter().filter(meanwhile).cloned().collect();
    (w, events)
}

/// Returns the events of a leap for people, in the current language. Only the most important kind
/// is kept: headlines, or else decisions of nodes, or else packets.
pub(crate) fn turning_events(question: &Question<'_>, leap: &Leap) -> Vec<Named> {
    let (w, mut events) = trace_between(question, &leap.before, &leap.after);
    // A gradual change spans too many details for any of them to matter.
    let best = if leap.is_sudden() {
        events.iter().map(EventRank::of).min()
    } else {
        Some(EventRank::Headline)
    };
    events.retain(|e| Some(EventRank::of(e)) == best);
    events
        .iter()
        .take(MAX_NAMED_EVENTS)
        .map(|e| Named { text: describe_fact(&w, &e.fact), ..describe_event(&w, e) })
        .collect()
}

/// Kinds of events, the most important first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum EventRank {
    Headline,
    Decision,
    Packet,
}

impl EventRank {
    fn of(event: &Event) -> EventRank {
        match event.fact {
            Fact::PacketSent { .. } | Fact::PacketReceived { .. } => EventRank::Packet,
            _ if event.fact.level() == Level::Headline => EventRank::Headline,
            _ => EventRank::Decision,
        }
    }
}

fn describe_fact(w: &World, fact: &Fact) -> String {
    match *fact {
        Fact::PacketSent { to, kind, .. } => {
            let packet = packet_kind(kind).to_uppercase();
            let receiver = w.names.nick(to);
            tr!("sends {packet} to {receiver}", "向 {receiver} 发送 {packet}")
        }
        Fact::PacketReceived { from, kind, .. } => {
            let packet = packet_kind(kind).to_uppercase();
            let sender = w.names.nick(from);
            tr!("receives {packet} from {sender}", "收到 {sender} 的 {packet}")
        }
        _ => headline_in(fact, &w.names, Lang::current()),
    }
}

struct BranchSearch<'a> {
    question: &'a Question<'a>,
    length: RunLength,
    events: &'a [Named],
    /// Snapshots of the run, sorted by time.
    snapshots: Vec<(Dur, Run)>,
    /// Additional branch points examined during bisection.
    found: Vec<Moment>,
    unfinished: UnfinishedAt,
    on_progress: &'a (dyn Fn(u64) -> bool + Sync),
}

impl BranchSearch<'_> {
    /// Returns the state of the run at `at`, by advancing the nearest earlier snapshot.
    fn run_at(&self, at: Dur) -> Run {
        let i = self.snapshots.partition_point(|(t, _)| *t <= at);
        let mut run = self.snapshots[i.saturating_sub(1)].1.clone();
        run.advance(&self.question.scenario.script, at);
        run
    }

    /// Branches the run at each of `times` and simulates the branches. Stops early if `go` returns
    /// false, but still reports the same number of branches for each time.
    fn branch_at(&mut self, times: &[Dur]) -> Vec<Moment> {
        let script = &self.question.scenario.script;
        let runs: Vec<Run> = times.iter().map(|&t| self.run_at(t)).collect();
        // Go round-robin over the branch points, so that an interrupted search has results for all
        // of them.
        let ended = par_map_while(times.len() * self.question.futures as usize, |i| {
            let seed = (i / times.len()) as u64 + 1;
            let run = continue_run(&runs[i % times.len()], script, self.length, seed);
            let has_recovered = recovery(&run.world) == Recovery::Complete;
            let so = self.question.ending.is_met(&run.finish(script));
            (self.on_progress)(1).then_some((so, has_recovered))
        });
        let whole = ended.len() / times.len();
        let mut moments = Vec::new();
        for (t, at) in times.iter().enumerate() {
            let mut so = 0;
            let mut unfinished = Unfinished::default();
            for (is_so, has_recovered) in (0..whole).map(|k| ended[k * times.len() + t]) {
                so += u32::from(is_so == Some(true));
                unfinished.undecided += u32::from(is_so.is_none());
                unfinished.not_recovered += u32::from(!has_recovered);
            }
            self.unfinished.insert(at.0, unfinished);
            let before = self.events.partition_point(|e| e.at_us <= at.0 as i64);
            let event = before.checked_sub(1).map(|e| self.events[e].clone());
            moments.push(Moment { at_us: at.0, so, of: whole as u32, event });
        }
        moments
    }

    /// Returns the events in the time range `(before, after]`.
    fn events_between<'s>(
        &'s self,
        before: &Moment,
        after: &Moment,
    ) -> impl Iterator<Item = &'s Named> + use<'s> {
        let place = |at_us: u64| self.events.partition_point(|e| e.at_us <= at_us as i64);
        self.events[place(before.at_us)..place(after.at_us)].iter()
    }
}

/// Returns the indices of the branch points after which the outcome's probability changes most,
/// largest change first. Ignores changes that are small or not statistically significant.
fn largest_changes(moments: &[Moment]) -> Vec<usize> {
    let leap = |i: usize| (moments[i + 1].share() - moments[i].share()).abs();
    let count = |m: &Moment| (m.so as usize, m.of as usize);
    let mut all: Vec<usize> = (0..moments.len().saturating_sub(1))
        .filter(|&i| moments[i + 1].leaps_from(&moments[i]))
        .filter(|&i| fisher_exact(count(&moments[i]), count(&moments[i + 1])) < MAX_P_VALUE)
        .collect();
    all.sort_by(|&a, &b| leap(b).total_cmp(&leap(a)));
    all.truncate(MAX_LEAPS);
    all
}

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::sync::atomic::{AtomicI64, Ordering::Relaxed};

    use super::*;
    use crate::scenario;

    #[test]
    fn parses_and_formats_endings() {
        for text in
            ["n_writes_lost > 0", "slots_served >= 17000", "won never", "breaks one-vote-per-epoch"]
        {
            assert_eq!(text.parse::<Ending>().unwrap().to_string(), text);
        }
        let metric = "n_writes_lost: link cut != 3".parse::<Ending>().unwrap();
        assert!(
            matches!(metric, Ending::Metric { name, operator: Operator::Unequal, .. } if name.ends_with("cut"))
        );
        for bad in ["", "lost", "n > x", "n ~ 3", "n > inf"] {
            assert!(bad.parse::<Ending>().unwrap_err().contains("is not a valid outcome"), "{bad}");
        }
        let near = "breaks one-vote-per-epok".parse::<Ending>().unwrap_err();
        assert!(near.ends_with("did you mean `one-vote-per-epoch`?"), "{near}");
    }

    /// A master pauses for about as long as the node timeout, so whether it fails over is a coin
    /// toss.
    const COIN: &str = r#"
title = "A pause about as long as the node timeout"
end = "20s"
[cluster]
masters = 3
replicas-per-master = 1
config = { cluster-node-timeout = 2000 }
[[step]]
at = "4s"
do.pause = "n1"
[[step]]
at = "6.5s"
do.resume = "n1"
"#;

    #[test]
    #[ignore = "slow: .ci/run slow"]
    fn the_outcome_is_certain_after_the_decisive_event() {
        let s = scenario::parse("coin.toml", COIN, Path::new(".")).unwrap();
        let so = |seed| {
            "n_failovers > 0".parse::<Ending>().unwrap().is_met(&s.run(seed, Level::Headline))
                == Some(true)
        };
        // Use the second seed that fails over, because with the first, the failover is nearly
        // certain from the start.
        let seed = (1..200).filter(|&seed| so(seed)).nth(1).expect("some pauses end in a failover");
        let ending: Ending = "n_failovers > 0".parse().unwrap();
        let q = Question { scenario: &s, seed, ending, futures: 24, moments: 6 };
        let a = examine(&q, &|_| true).unwrap().unwrap();
        let again = examine(&q, &|_| true).unwrap().unwrap();
        let shares = |a: &Answer| a.moments.iter().map(|m| (m.at_us, m.so)).collect::<Vec<_>>();
        assert_eq!(shares(&a), shares(&again), "the answer is reproducible");
        assert!(a.moments[0].so < 24, "it is uncertain at the start");
        assert_eq!(a.moments.last().unwrap().so, 24, "it is certain at the end");
        let certain = a.certain_from_us.unwrap();
        // The outcome can be certain before the pause at 4 s, because it also depends on earlier
        // gossip.
        assert!((3_000_000..9_000_000).contains(&certain), "{certain}");
        assert!(!a.leaps.is_empty());
        for l in &a.leaps {
            assert!(l.after.leaps_from(&l.before), "{l:?}");
            let within =
                |e: &Named| (l.before.at_us as i64 + 1..=l.after.at_us as i64).contains(&e.at_us);
            assert!(l.events.iter().all(within), "{l:?}");
            assert!(l.gradual || l.after.at_us - l.before.at_us <= CLOSE.0, "{l:?}");
        }
        let stopped = examine(&q, &|_| false).unwrap();
        assert!(stopped.is_none());
        // An interrupted search runs fewer branches than requested, but the same number from each
        // branch point.
        let left = AtomicI64::new(40);
        let part = examine(&q, &|n| left.fetch_sub(n as i64, Relaxed) > 0).unwrap().unwrap();
        let run = part.moments[0].of;
        assert!((1..24).contains(&run) && part.moments.iter().all(|m| m.of == run), "{part:?}");
        assert_eq!(part.stopped, Some(Stopped { futures_run: run, futures: 24 }));
        assert_eq!(part.certain_from_us, None);
        // For a seed without a failover, the error lists seeds that have one.
        let other = (1..200).find(|&seed| !so(seed)).expect("some do not");
        let error = examine(&Question { seed: other, ..q }, &|_| true).unwrap_err();
        assert!(error.contains("of the seeds 1 to 100 do: "), "{error}");
    }
}
