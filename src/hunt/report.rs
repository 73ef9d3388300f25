//! Generates a bug report for the server's developers: the impact of a defect, the affected
//! versions, the rule that causes it, and a timeline of server log lines.

use std::fmt::Write as _;
use std::{collections::BTreeSet, ops::Range, path::Path, sync::Arc};

use super::{catch_panic, replay::RealReplay, run, run_checked, signatures, timeline::timeline};
use crate::base::{Dur, Lang};
use crate::check::{
    CheckedRun, Expect, Invariant, InvariantResult, Outcome, Role, Violation, ledger,
    ledger::longest_gaps, role_of,
};
use crate::files::{self, printable};
use crate::lab::parallel::{par_filter_map, par_map};
use crate::lab::steps::step_in_words;
use crate::real_server::Executable;
use crate::redis::rules::{Rule, Rules, Version, all};
use crate::scenario::Scenario;
use crate::trace::Level;
use crate::world::World;
use crate::world::plan::{Action, Plan};
use crate::world::trigger::Trigger;

/// The largest number of runs per version.
pub(crate) const RUNS: u64 = 20;
/// The number of runs that are enough for a version if they all show the defect, or none does
/// although nearly all do in the scenario's own version.
const FIRST_RUNS: u64 = 4;
/// Minimum number of runs that must reproduce a defect before the report looks for its cause.
const MIN_HITS: usize = 3;
/// Number of runs with fresh seeds that must reproduce a defect before a rule counts as its cause.
/// A rule that only halves the frequency passes this test less than once in 400 times.
const FRESH_HITS: usize = 15;
/// Maximum number of fresh seeds to try.
const MAX_FRESH_SEEDS: u64 = 400;

/// Removes the temporary files that a killed process left in the folder of a report.
pub(crate) fn remove_leftovers(folder: &Path) {
    for name in ["scenario.toml", "reproduce.sh", "report.md"] {
        files::remove_leftovers(&folder.join(name));
    }
}

/// The impact of a run on its clients.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ClientImpact {
    /// Number of acknowledged writes that were lost.
    pub lost: u64,
    /// Longest period during which a shard accepted no writes.
    pub gap: Dur,
}

impl ClientImpact {
    pub(crate) fn of(outcome: &Outcome) -> ClientImpact {
        let gap = longest_gaps(&outcome.world).filter_map(|(_, gap)| gap).max().unwrap_or_default();
        ClientImpact { lost: ledger(&outcome.world, &outcome.book, None).lost, gap }
    }

    /// Returns the minimum cost at which another run counts as reproducing the defect. If the
    /// scenario has expectations about writes, the cost is part of the defect, and the minimum is
    /// half the cost of the scenario's own run. Otherwise, it is zero.
    pub(crate) fn minimum(scenario: &Scenario, outcome: &Outcome) -> ClientImpact {
        if !scenario.script.expectations.iter().any(|e| matches!(e.expect, Expect::Writes(_))) {
            return ClientImpact::default();
        }
        let ClientImpact { lost, gap } = ClientImpact::of(outcome);
        ClientImpact { lost: lost.div_ceil(2), gap: Dur(gap.0 / 2) }
    }
}

/// A small scenario that reproduces a defect.
pub(super) struct Defect<'a> {
    scenario: &'a Scenario,
    invariants: &'a [&'static Invariant],
    violations: Vec<String>,
    min_cost: ClientImpact,
}

impl<'a> Defect<'a> {
    fn new(
        scenario: &'a Scenario,
        invariants: &'a [&'static Invariant],
        outcome: &Outcome,
    ) -> Defect<'a> {
        let violations = signatures(&outcome.findings, invariants);
        Defect {
            scenario,
            invariants,
            violations,
            min_cost: ClientImpact::minimum(scenario, outcome),
        }
    }

    /// Runs the scenario with a different seed and modified rules. Returns the number of lost
    /// writes, or `None` if the defect does not occur.
    fn lost_writes(&self, seed: u64, change: &dyn Fn(&mut Rules)) -> Option<u64> {
        let mut scenario = self.scenario.clone();
        scenario.seed = seed;
        let plan = Arc::make_mut(&mut scenario.plan);
        for n in &mut plan.nodes {
            change(Arc::make_mut(&mut n.rules));
        }
        self.lost_writes_in(&catch_panic(|| run(&scenario))?)
    }

    /// Returns the number of lost writes, if a run shows the defect.
    pub(super) fn lost_writes_in(&self, outcome: &Outcome) -> Option<u64> {
        if signatures(&outcome.findings, self.invariants) != self.violations {
            return None;
        }
        let cost = ClientImpact::of(outcome);
        (cost.lost >= self.min_cost.lost && cost.gap >= self.min_cost.gap).then_some(cost.lost)
    }

    /// Runs the scenario with these distances from its seed. Returns the seeds that reproduce the
    /// defect, each with its number of lost writes.
    fn reproducing_seeds(
        &self,
        runs: Range<u64>,
        change: &(dyn Fn(&mut Rules) + Sync),
    ) -> Vec<(u64, u64)> {
        par_filter_map(runs.clone().count(), |i| {
            let seed = self.scenario.seed.wrapping_add(runs.start + i as u64);
            Some((seed, self.lost_writes(seed, change)?))
        })
    }

    /// Returns the seeds after the first `runs` that are needed to reproduce the defect
    /// [`FRESH_HITS`] times, or `None` if it is too rare for that.
    fn fresh_seeds(&self, runs: u64) -> Option<Vec<u64>> {
        let mut seeds = Vec::new();
        let mut hits = 0;
        for start in (0..MAX_FRESH_SEEDS).step_by(RUNS as usize) {
            let seed = |i: usize| self.scenario.seed.wrapping_add(runs + start + i as u64);
            let shown = par_map(RUNS as usize, |i| self.lost_writes(seed(i), &|_| ()).is_some());
            for (i, is_shown) in shown.into_iter().enumerate() {
                seeds.push(seed(i));
                hits += usize::from(is_shown);
                if hits == FRESH_HITS {
                    return Some(seeds);
                }
            }
        }
        None
    }

    /// Returns how often another version shows the defect. `usual` is that of the scenario's own.
    fn frequency_in(&self, version: Version, usual: Frequency) -> Frequency {
        let in_version = |rules: &mut Rules| *rules = rules.in_version(version);
        let first_runs = FIRST_RUNS.min(usual.runs);
        let shown = self.reproducing_seeds(0..first_runs, &in_version).len() as u64;
        if shown == first_runs || shown == 0 && usual.is_nearly_always() {
            return Frequency { shown, runs: first_runs };
        }
        let later = self.reproducing_seeds(first_runs..usual.runs, &in_version).len() as u64;
        Frequency { shown: shown + later, runs: usual.runs }
    }

    /// Returns the values of rules that only versions without the defect have.
    fn possible_changes(&self, table: &[(Version, Frequency)]) -> Vec<Change> {
        let Some(node) = self.scenario.plan.nodes.first() else { return Vec::new() };
        let table = Vec::from_iter(table.iter().map(|&(v, seen)| (Rules::of(v), seen.shown > 0)));
        let mut changes = Vec::new();
        for rule in all() {
            let mut values = BTreeSet::from_iter(table.iter().map(|(rules, _)| rules.value(rule)));
            values.remove(&node.rules.value(rule));
            let is_overridden = node.rules.overrides().iter().any(|(key, _)| *key == rule.key);
            for (rules, _) in table.iter().filter(|(_, has_defect)| *has_defect && !is_overridden) {
                values.remove(&rules.value(rule));
            }
            changes.extend(values.into_iter().map(|value| (rule, value)));
        }
        changes
    }

    /// Returns the changes with which none of these seeds reproduces the defect.
    fn preventing_changes(&self, changes: &[Change], seeds: &[u64]) -> Vec<Change> {
        par_filter_map(changes.len(), |i| {
            let (rule, value) = &changes[i];
            let set = |rules: &mut Rules| {
                rules.set(rule.key, value).unwrap_or_else(|e| unreachable!("{e}"))
            };
            let prevents = seeds.iter().all(|&seed| self.lost_writes(seed, &set).is_none());
            prevents.then(|| changes[i].clone())
        })
    }

    /// Finds out which of the `changes` prevent the defect. `shown` lists those of the first `runs`
    /// seeds that reproduce it. A change that merely shifts the timing can make the defect vanish
    /// from these few seeds by chance, so it must also prevent the defect with fresh seeds.
    fn cause(&self, changes: &[Change], shown: &[u64], runs: u64) -> RuleSearch {
        if shown.len() < MIN_HITS {
            return RuleSearch::TooRare;
        }
        let suspects = self.preventing_changes(changes, shown);
        if suspects.is_empty() {
            return RuleSearch::NoRule;
        }
        let Some(fresh) = self.fresh_seeds(runs) else { return RuleSearch::TooRare };
        let changes = self.preventing_changes(&suspects, &fresh);
        if changes.is_empty() {
            return RuleSearch::NoRule;
        }
        RuleSearch::Rules { changes, fresh_seeds: fresh.len() }
    }
}

/// In how many runs a defect shows.
#[derive(Clone, Copy)]
struct Frequency {
    shown: u64,
    runs: u64,
}

impl Frequency {
    fn is_nearly_always(self) -> bool {
        5 * self.shown >= 4 * self.runs
    }
}

/// A rule and another value for it.
type Change = (&'static Rule, String);

/// The result of looking for the rules behind a defect.
enum RuleSearch {
    /// Too few runs reproduce the defect to tell a cause from chance.
    TooRare,
    NoRule,
    /// Each of these changes prevents the defect, also with this number of fresh seeds.
    Rules {
        changes: Vec<Change>,
        fresh_seeds: usize,
    },
}

impl RuleSearch {
    /// Describes the cause of the defect in a scenario.
    fn markdown(&self, scenario: &Scenario) -> String {
        let (changes, fresh_seeds) = match self {
            RuleSearch::TooRare => {
                return "The defect depends on exact timing, so too few runs show it to find the \
                        rule behind it."
                    .into();
            }
            RuleSearch::NoRule => {
                return "No single rule of another version prevents the defect.".into();
            }
            RuleSearch::Rules { changes, fresh_seeds } => (changes, fresh_seeds),
        };
        let own = &scenario.plan.nodes[0].rules;
        let mut out = format!(
            "With {fresh_seeds} fresh seeds, this scenario shows the defect {FRESH_HITS} times, \
             and never after one of these changes:\n"
        );
        for group in changes.chunk_by(|(a, _), (b, _)| a.key == b.key) {
            let rule = group[0].0;
            let values: Vec<&str> = group.iter().map(|(_, value)| value.as_str()).collect();
            let _ = write!(
                out,
                "\n- `{}` from `{}`, as in {}, to `{}`. {} Source: {}.",
                rule.key,
                own.value(rule),
                own.version,
                values.join("` or `"),
                rule.doc,
                format_sources(rule.source)
            );
        }
        out
    }
}

/// Widens the gaps between steps if that makes more seeds reproduce the defect, so that real
/// servers are more likely to reproduce it too. The returned scenario uses the seed that loses the
/// most writes.
pub(crate) fn make_reproducible(
    original: &Scenario,
    invariants: &[&'static Invariant],
    runs: u64,
) -> Scenario {
    // It would take minutes, and a seed repeats a real run anyway.
    if original.plan.real_program().is_some() {
        return original.clone();
    }
    let outcome = run(original);
    let seeds = |scenario: &Scenario, runs: Range<u64>| {
        Defect::new(scenario, invariants, &outcome).reproducing_seeds(runs, &|_| ())
    };
    let first_runs = FIRST_RUNS.min(runs);
    let mut best = original.clone();
    let mut shown = seeds(original, 0..runs);
    for k in 0..original.plan.steps.len() {
        for pause in [500, 2000].map(Dur::ms) {
            if (Frequency { shown: shown.len() as u64, runs }).is_nearly_always() {
                break;
            }
            let mut slower = best.clone();
            for step in &mut Arc::make_mut(&mut slower.plan).steps[k..] {
                step.at += pause;
            }
            slower.script.end += pause;
            let mut now = seeds(&slower, 0..first_runs);
            // Most pauses do not help, and their first runs say so.
            if now.len() as u64 * runs <= shown.len() as u64 * first_runs {
                continue;
            }
            now.extend(seeds(&slower, first_runs..runs));
            if now.len() > shown.len() {
                best = slower;
                shown = now;
            }
        }
    }
    let worst = shown.into_iter().rev().max_by_key(|&(_, lost)| lost);
    best.seed = worst.map_or(original.seed, |(seed, _)| seed);
    best
}

/// A bug report in Markdown.
pub(crate) struct BugReport {
    pub summary: String,
    pub details: String,
    /// Whether the defect has happened on a real program.
    pub is_confirmed: bool,
}

/// Describes a defect. The scenario must violate `invariants`. It is repeated on each of the
/// `programs`, and on the model with up to `runs` seeds per version.
pub(crate) fn markdown(
    found: &Scenario,
    invariants: &[&'static Invariant],
    programs: &[Arc<Executable>],
    runs: u64,
) -> BugReport {
    let scenario = &found.on_the_model();
    let defect = Defect::new(scenario, invariants, &run(found));
    let replays = Vec::from_iter(programs.iter().map(|p| RealReplay::of(&defect, scenario, p)));
    let real = replays.iter().find_map(|replay| replay.example.as_ref().ok());
    let example = real.unwrap_or(found);
    let own = scenario.plan.nodes.first().map_or_else(Version::default, |n| n.rules.version);
    let usual = defect.reproducing_seeds(0..runs, &|_| ());
    let summary = summary(&defect, example, &replays, &usual, runs);
    let mut out = String::new();
    let mut line = |text: String| out += &format!("{text}\n");

    line("\n## Versions\n\n| version | simulated runs with the defect |\n| --- | --- |".into());
    let mut versions = Version::ALL.to_vec();
    if !versions.contains(&own) {
        versions.push(own);
    }
    let in_own = Frequency { shown: usual.len() as u64, runs };
    let mut table = Vec::new();
    for version in versions {
        let seen = if version == own { in_own } else { defect.frequency_in(version, in_own) };
        line(format!("| {version} | {} of {} |", seen.shown, seen.runs));
        table.push((version, seen));
    }

    line("\n## Cause\n".into());
    let shown: Vec<u64> = usual.iter().map(|&(seed, _)| seed).collect();
    if shown.is_empty() && real.is_some() {
        line("The model does not show this defect, so it cannot name a rule.".into());
    } else {
        line(defect.cause(&defect.possible_changes(&table), &shown, runs).markdown(scenario));
    }
    line(format!("\n## Timeline\n\n{}\n", node_table(scenario)));
    let ids = if scenario.plan.nodes.iter().any(|n| n.conf.cluster_enabled) {
        " `<n1>` is the id of n1."
    } else {
        ""
    };
    let logs = match example.plan.real_program() {
        Some(program) => format!("the lines that {} has logged", program.title()),
        None => "the lines of their simulated logs".into(),
    };
    line(format!("Seconds, nodes, and {logs}. `==>` marks steps and violations.{ids}"));
    line(format!("\n{}", timeline(example).trim_end()));
    BugReport { summary, details: out, is_confirmed: real.is_some() }
}

/// Returns how a run violates these invariants.
pub(super) fn violations_of<'a>(
    results: &'a [InvariantResult],
    invariants: &[&'static Invariant],
) -> impl Iterator<Item = &'a Violation> {
    let named = results.iter().filter(|r| invariants.iter().any(|i| i.name == r.invariant.name));
    named.filter_map(|result| Some(result.violation()?.1))
}

/// Describes the actual behaviour, the expected behaviour and the impact in the run of `example`.
/// `shown` lists the seeds that reproduce the defect in the model.
fn summary(
    defect: &Defect,
    example: &Scenario,
    replays: &[RealReplay],
    shown: &[(u64, u64)],
    runs: u64,
) -> String {
    let Defect { scenario, invariants, .. } = defect;
    let CheckedRun { outcome, invariants: results, .. } = &run_checked(example);
    let violations = Vec::from_iter(violations_of(results, invariants));
    let seen = Vec::from_iter(violations.iter().map(|v| escape_markdown(&v.to_string())));
    let seen = seen.join("; ");
    let rules: Vec<&str> = invariants.iter().map(|i| i.doc).collect();
    // A generated scenario's description just restates its invariants, whereas a hand-written one
    // has a real title and explanation.
    let story = scenario.teaches.iter().filter(|text| !rules.contains(&text.as_str()));
    let story: Vec<String> =
        story.zip(1..).map(|(text, n)| format!("{n}. {}\n", escape_markdown(text))).collect();
    let heading = match violations.first() {
        Some(violation) if story.is_empty() => &violation.title(),
        _ => &scenario.title,
    };
    let release = example.plan.nodes[0].rules.version.release();
    let mut out = format!("# {release}: {}\n\n", escape_markdown(heading));
    if story.is_empty() {
        out += &numbered_steps(&scenario.plan);
    }
    let _ = writeln!(out, "{}", story.concat());
    // If the scenario expects a cost, that is the defect. A violation only leads to it.
    if !seen.is_empty() && defect.min_cost == ClientImpact::default() {
        let _ = write!(out, "**Expected:** {}\n\n**Observed:** {seen}.\n\n", rules.join(" "));
    }
    let ClientImpact { lost, gap } = ClientImpact::of(outcome);
    let acked = ledger(&outcome.world, &outcome.book, None).acked;
    out += &if scenario.plan.clients.is_empty() {
        "The scenario has no client, so the cost in writes is unknown.\n\n".into()
    } else {
        format!(
            "The run below loses {lost} of {acked} acknowledged writes. A shard accepts no writes \
             for {}.\n\n",
            gap.rounded()
        )
    };
    for replay in replays {
        let _ = writeln!(out, "{}", replay.markdown());
    }
    if replays.is_empty() {
        out += "**Not confirmed on a real server.** So far, this is only a finding of Slotscope's \
                model. `--verify PATH` repeats it on a real program.\n\n";
    }
    let _ = write!(out, "In the model, {} of {runs} seeds show it", shown.len());
    match shown.iter().map(|&(_, lost)| lost).max().unwrap_or(0) {
        0 => out + ".\n",
        most => format!("{out}, and the worst one loses {most} of its writes.\n"),
    }
}

/// Lists the steps, each with its time or the event that it waits for.
pub(super) fn numbered_steps(plan: &Plan) -> String {
    let mut out = String::new();
    for (n, (_, step, trigger)) in (1..).zip(plan.scheduled()) {
        let when = match trigger {
            None => format!("at {}", step.at.rounded()),
            Some(Trigger { event, by: Dur::ZERO }) => {
                format!("as soon as {}", event.clause(Lang::En))
            }
            Some(Trigger { event, by }) => {
                format!("{} after {}", by.rounded(), event.clause(Lang::En))
            }
        };
        let line = format!("{when}, {}", in_words(plan, &step.action));
        let _ = writeln!(out, "{n}. {}", escape_markdown(&line));
    }
    out
}

/// Returns a table of the nodes with their addresses and their roles before the first step.
pub(super) fn node_table(scenario: &Scenario) -> String {
    let mut w = World::new(scenario.plan.clone(), scenario.seed, Level::Headline);
    w.run_until_formed();
    let rows = scenario.plan.nodes.iter().map(|n| {
        let role = match role_of(&w, &n.name) {
            _ if n.sentinel.is_some() => "sentinel".into(),
            Role::ReplicaOf(master) => format!("replica of {}", escape_markdown(&master)),
            Role::Down => "not started".into(),
            Role::Master | Role::Replica => "master".into(),
        };
        format!("\n| {} | {} | {role} |", escape_markdown(&n.name), n.addr())
    });
    format!(
        "| node | address | role at the start |\n| --- | --- | --- |{}",
        rows.collect::<String>()
    )
}

/// Describes an action in plain English, for readers who don't know the scenario syntax.
pub(crate) fn in_words(plan: &Plan, action: &Action) -> String {
    let disk = |wipe: &bool| if *wipe { " with an empty disk" } else { "" };
    match action {
        Action::Kill { node } => format!("kill {node} (SIGKILL)"),
        Action::Start { node, wipe } => format!("start {node}{}", disk(wipe)),
        Action::Restart { node, wipe } => {
            format!("kill {node} (SIGKILL) and start it again{}", disk(wipe))
        }
        Action::Pause { node } => format!("freeze {node} (SIGSTOP)"),
        Action::Resume { node } => format!("let {node} continue (SIGCONT)"),
        Action::Busy { node, time } => format!("block the event loop of {node} for {time}"),
        Action::Command { node, words } => format!("send to {node}: {}", words.join(" ")),
        Action::Say { text } => text.clone(),
        _ => Lang::En.scope(|| step_in_words(plan, action, None)),
    }
}

/// Formats a rule's source references, writing pull requests as `owner/name#1` so that GitHub links
/// them.
fn format_sources(source: &str) -> String {
    let (pulls, functions) = source.split_once(": ").unwrap_or(("", source));
    let mut repository = "";
    let pulls = pulls.split(", ").filter(|pull| !pull.is_empty()).map(|pull| {
        // A list such as `valkey 1018, 2226` names the project only before the first number.
        let (project, number) = pull.split_once(' ').unwrap_or(("", pull));
        match project {
            "redis" => repository = "redis/redis",
            "valkey" => repository = "valkey-io/valkey",
            _ => {}
        }
        format!("{repository}#{number}")
    });
    let functions = functions.split(", ").map(|name| format!("`{name}`"));
    pulls.chain(functions).collect::<Vec<_>>().join(", ")
}

/// Escapes text so that Markdown renders it literally.
pub(crate) fn escape_markdown(text: &str) -> String {
    let mut out = String::new();
    for c in printable(text).chars() {
        match c {
            '\n' => out.push(' '),
            '\\' | '`' | '*' | '_' | '[' | ']' | '<' | '>' | '|' | '#' | '&' | '~' | '$' => {
                out.extend(['\\', c])
            }
            c => out.push(c),
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::hunt::wanted;
    use crate::scenario::load;

    #[test]
    fn names_costs_versions_and_log_lines() {
        let s = load("scenarios/regressions/old-votes-forced.toml".as_ref()).expect("a scenario");
        let page = markdown(&s, &[wanted("one-win-per-epoch").expect("a check")], &[], 1);
        let page = page.summary + &page.details;
        for text in [
            "# Redis 7.0.15: ",
            "**Not confirmed on a real server.**",
            "| n1 | 127.0.0.1:7000 | master |",
            "Failover auth granted to <n",
            "**Expected:** Each epoch has at most one winner.",
            "| redis-7.0 | 1 of 1 |",
            "| valkey-9.1 | 0 of 1 |",
            "Failover election won: I'm the new master.",
        ] {
            assert!(page.contains(text), "no {text:?} in:\n{page}");
        }
    }

    #[test]
    fn expected_losses_are_part_of_the_defect() {
        let s = load("scenarios/regressions/replaced-master-returns.toml".as_ref())
            .expect("a scenario");
        let mut defect = Defect::new(&s, &s.script.breaks, &run(&s));
        let lost = defect.lost_writes(s.seed, &|_| ()).expect("the defect");
        assert!(lost > 1 && defect.min_cost.lost == lost.div_ceil(2));
        defect.min_cost.lost = lost + 1;
        assert_eq!(defect.lost_writes(s.seed, &|_| ()), None);
    }

    /// Returns the seeds among the first `runs` that reproduce the defect.
    fn shown(defect: &Defect, runs: u64) -> Vec<u64> {
        defect.reproducing_seeds(0..runs, &|_| ()).into_iter().map(|(seed, _)| seed).collect()
    }

    fn change(key: &str, value: &str) -> [Change; 1] {
        [(all().find(|rule| rule.key == key).expect("a rule"), value.into())]
    }

    #[test]
    #[ignore = "slow: .ci/run slow"]
    fn a_rule_that_only_shifts_the_timing_is_no_cause() {
        let s = load("tests/fixtures/hunt/timing.toml".as_ref()).expect("a scenario");
        let defect = Defect::new(&s, &s.script.breaks, &run(&s));
        let shown = shown(&defect, RUNS);
        let changes = change("repl.download-apart", "yes");
        assert_eq!(
            defect.preventing_changes(&changes, &shown).len(),
            1,
            "these seeds suggest the rule"
        );
        assert!(matches!(defect.cause(&changes, &shown, RUNS), RuleSearch::NoRule));
    }

    #[test]
    fn a_rule_that_prevents_the_defect_with_fresh_seeds_is_its_cause() {
        let s = load("scenarios/regressions/old-votes-forced.toml".as_ref()).expect("a scenario");
        let defect = Defect::new(&s, &s.script.breaks, &run(&s));
        let changes = change("election.reset-on-new-master", "following-or-winning");
        let text = defect.cause(&changes, &shown(&defect, 10), 10).markdown(&s);
        assert!(text.contains("15 times") && text.contains("- `election.reset-on-new"), "{text}");
    }

    #[test]
    fn a_violation_that_only_leads_to_the_cost_is_not_the_defect() {
        let s = load("scenarios/regressions/coordinated-pause.toml".as_ref()).expect("a scenario");
        let outcome = run(&s);
        let defect = Defect::new(&s, &s.script.breaks, &outcome);
        let text = summary(&defect, &s, &[], &[], 0);
        assert!(text.contains("CLIENT PAUSE") && !text.contains("**Observed:**"), "{text}");
    }

    #[test]
    fn a_rule_with_its_other_value_prevents_the_defect() {
        let s = load("scenarios/regressions/needless-takeover.toml".as_ref()).expect("a scenario");
        let invariants = [wanted("no-needless-failover").expect("a check")];
        let defect = Defect::new(&s, &invariants, &run(&s));
        let without =
            |rules: &mut Rules| rules.set("election.none-for-best", "no").expect("a rule");
        assert!(defect.lost_writes(s.seed, &|_| ()).is_some_and(|lost| lost > 0));
        assert_eq!(defect.lost_writes(s.seed, &without), None);
        assert_eq!(
            format_sources("valkey 1018, 2226, redis 14504 (8.6): setSlot, update"),
            "valkey-io/valkey#1018, valkey-io/valkey#2226, redis/redis#14504 (8.6), `setSlot`, \
             `update`"
        );
        assert_eq!(escape_markdown("a`b`\n<c>"), "a\\`b\\` \\<c\\>");
    }
}
