//! Generates a bug report for the server's developers: the impact of a defect, the affected
//! versions, the rule that causes it, and a timeline of server log lines.

use std::fmt::Write as _;
use std::{collections::BTreeSet, path::Path, sync::Arc};

use super::{catch_panic, run, signatures};
use crate::base::{Dur, SimTime};
use crate::check::{
    Expect, Invariant, Judgement, Outcome, Role, ledger, ledger::longest_gaps, role_of,
};
use crate::files::{self, printable};
use crate::lab::parallel::{par_filter_map, par_map};
use crate::redis::rules::{Rule, Rules, Version, all};
use crate::scenario::{Scenario, action_text};
use crate::trace::{Fact, Level, LogLevel, Names as _, log::Logger};
use crate::world::World;
use crate::world::plan::{Action, Plan, Step};

/// Number of runs per version.
pub(crate) const RUNS: u64 = 20;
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
pub(crate) struct Cost {
    /// Number of acknowledged writes that were lost.
    pub lost: u64,
    /// Longest period during which a shard accepted no writes.
    pub gap: Dur,
}

impl Cost {
    fn of(outcome: &Outcome) -> Cost {
        let gap = longest_gaps(&outcome.world).filter_map(|(_, gap)| gap).max().unwrap_or_default();
        Cost { lost: ledger(&outcome.world, &outcome.book, None).lost, gap }
    }

    /// Returns the minimum cost at which another run counts as reproducing the defect. If the
    /// scenario has expectations about writes, the cost is part of the defect, and the minimum is
    /// half the cost of the scenario's own run. Otherwise, it is zero.
    pub(crate) fn minimum(scenario: &Scenario, outcome: &Outcome) -> Cost {
        if !scenario.script.expectations.iter().any(|e| matches!(e.expect, Expect::Writes(_))) {
            return Cost::default();
        }
        let Cost { lost, gap } = Cost::of(outcome);
        Cost { lost: lost.div_ceil(2), gap: Dur(gap.0 / 2) }
    }
}

/// A small scenario that reproduces a defect.
struct Defect<'a> {
    scenario: &'a Scenario,
    invariants: &'a [&'static Invariant],
    violations: Vec<String>,
    min_cost: Cost,
}

impl<'a> Defect<'a> {
    fn new(
        scenario: &'a Scenario,
        invariants: &'a [&'static Invariant],
        outcome: &Outcome,
    ) -> Defect<'a> {
        let violations = signatures(&outcome.findings, invariants);
        Defect { scenario, invariants, violations, min_cost: Cost::minimum(scenario, outcome) }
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
        let outcome = catch_panic(|| run(&scenario))?;
        if signatures(&outcome.findings, self.invariants) != self.violations {
            return None;
        }
        let cost = Cost::of(&outcome);
        (cost.lost >= self.min_cost.lost && cost.gap >= self.min_cost.gap).then_some(cost.lost)
    }

    /// Runs the scenario with `runs` seeds. Returns the seeds that reproduce the defect, each with
    /// its number of lost writes.
    fn reproducing_seeds(
        &self,
        runs: u64,
        change: &(dyn Fn(&mut Rules) + Sync),
    ) -> Vec<(u64, u64)> {
        par_filter_map(runs as usize, |i| {
            let seed = self.scenario.seed.wrapping_add(i as u64);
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

    /// Returns each rule with each value that it has in another version.
    fn possible_changes(&self) -> Vec<Change> {
        let Some(node) = self.scenario.plan.nodes.first() else { return Vec::new() };
        let mut changes = Vec::new();
        for rule in all() {
            let mut values = BTreeSet::from(Version::ALL.map(|v| Rules::of(v).value(rule)));
            values.remove(&node.rules.value(rule));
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
    fn cause(&self, changes: &[Change], shown: &[u64], runs: u64) -> Cause {
        if shown.len() < MIN_HITS {
            return Cause::TooRare;
        }
        let suspects = self.preventing_changes(changes, shown);
        if suspects.is_empty() {
            return Cause::NoRule;
        }
        let Some(fresh) = self.fresh_seeds(runs) else { return Cause::TooRare };
        let changes = self.preventing_changes(&suspects, &fresh);
        if changes.is_empty() {
            return Cause::NoRule;
        }
        Cause::Rules { changes, fresh_seeds: fresh.len() }
    }
}

/// A rule and another value for it.
type Change = (&'static Rule, String);

/// The result of looking for the rules behind a defect.
enum Cause {
    /// Too few runs reproduce the defect to tell a cause from chance.
    TooRare,
    NoRule,
    /// Each of these changes prevents the defect, also with this number of fresh seeds.
    Rules {
        changes: Vec<Change>,
        fresh_seeds: usize,
    },
}

impl Cause {
    /// Describes the cause of the defect in a scenario.
    fn markdown(&self, scenario: &Scenario) -> String {
        let (changes, fresh_seeds) = match self {
            Cause::TooRare => {
                return "The defect depends on exact timing, so too few runs show it to find the \
                        rule behind it."
                    .into();
            }
            Cause::NoRule => {
                return "No single rule of another version prevents the defect.".into();
            }
            Cause::Rules { changes, fresh_seeds } => (changes, fresh_seeds),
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
    let outcome = run(original);
    let seeds = |scenario: &Scenario| {
        Defect::new(scenario, invariants, &outcome).reproducing_seeds(runs, &|_| ())
    };
    let mut best = original.clone();
    let mut shown = seeds(original);
    for k in 0..original.plan.steps.len() {
        for pause in [500, 1000, 2000, 4000].map(Dur::ms) {
            if shown.len() as u64 == runs {
                break;
            }
            let mut slower = best.clone();
            for step in &mut Arc::make_mut(&mut slower.plan).steps[k..] {
                step.at += pause;
            }
            slower.script.end += pause;
            let now = seeds(&slower);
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

/// Returns a Markdown bug report in two parts: summary and details. The scenario must violate
/// `invariants`. It is run `runs` times per version, with different seeds.
pub(crate) fn markdown(
    scenario: &Scenario,
    invariants: &[&'static Invariant],
    runs: u64,
) -> [String; 2] {
    let outcome = run(scenario);
    let defect = Defect::new(scenario, invariants, &outcome);
    let own = scenario.plan.nodes.first().map_or_else(Version::default, |n| n.rules.version);
    let usual = defect.reproducing_seeds(runs, &|_| ());
    let summary = summary(&defect, own, &outcome, &usual, runs);
    let mut out = String::new();
    let mut line = |text: String| out += &format!("{text}\n");

    line("\n## Versions\n\n| version | simulated runs with the defect |\n| --- | --- |".into());
    let mut versions = Version::ALL.to_vec();
    if !versions.contains(&own) {
        versions.push(own);
    }
    for version in versions {
        let shown = if version == own {
            usual.len()
        } else {
            defect.reproducing_seeds(runs, &|rules| *rules = rules.in_version(version)).len()
        };
        line(format!("| {version} | {shown} of {runs} |"));
    }

    line("\n## Cause\n".into());
    let shown: Vec<u64> = usual.iter().map(|&(seed, _)| seed).collect();
    line(defect.cause(&defect.possible_changes(), &shown, runs).markdown(scenario));
    line(format!("\n## Timeline\n\n{}\n", node_table(scenario)));
    let ids = if scenario.plan.nodes.iter().any(|n| n.conf.cluster_enabled) {
        " `<n1>` is the id of n1."
    } else {
        ""
    };
    line(format!(
        "Seconds, nodes, and the lines of their simulated logs. `==>` marks steps and \
         violations.{ids}"
    ));
    line(format!("\n{}", timeline(scenario).trim_end()));
    [summary, out]
}

/// Describes the actual behaviour, the expected behaviour and the impact. `shown` lists the seeds
/// that reproduce the defect.
fn summary(
    defect: &Defect,
    own: Version,
    outcome: &Outcome,
    shown: &[(u64, u64)],
    runs: u64,
) -> String {
    let Defect { scenario, invariants, .. } = defect;
    let seen =
        outcome.findings.iter().filter(|f| invariants.iter().any(|i| i.name == f.invariant.name));
    let seen = seen
        .filter_map(|f| Some(escape_markdown(violation(&f.held)?.1)))
        .collect::<Vec<_>>()
        .join("; ");
    let rules: Vec<&str> = invariants.iter().map(|i| i.doc).collect();
    // A generated scenario's description just restates its invariants, whereas a hand-written one
    // has a real title and explanation.
    let story = scenario.teaches.iter().filter(|text| !rules.contains(&text.as_str()));
    let story: Vec<String> =
        story.zip(1..).map(|(text, n)| format!("{n}. {}\n", escape_markdown(text))).collect();
    let mut out = if story.is_empty() && !seen.is_empty() {
        format!("# {own}: {seen}\n\n")
    } else {
        format!("# {own}: {}\n\n{}\n", escape_markdown(&scenario.title), story.concat())
    };
    // If the scenario expects a cost, that is the defect. A violation only leads to it.
    if !seen.is_empty() && defect.min_cost == Cost::default() {
        let _ = write!(out, "**Expected:** {}\n\n**Observed:** {seen}.\n\n", rules.join(" "));
    }
    let Cost { lost, gap } = Cost::of(outcome);
    let acked = ledger(&outcome.world, &outcome.book, None).acked;
    let _ = write!(
        out,
        "In the simulator, this happens in {} of {runs} runs with different seeds. ",
        shown.len()
    );
    if scenario.plan.clients.is_empty() {
        return out + "The scenario has no client, so the cost in writes is unknown.\n";
    }
    out += &match shown.iter().map(|&(_, lost)| lost).max().unwrap_or(lost) {
        0 => "None of them loses acknowledged writes.".into(),
        most => format!(
            "The run below loses {lost} of {acked} acknowledged writes, the worst one {most}."
        ),
    };
    out + &format!(" A shard accepts no writes for {}.\n", gap.rounded())
}

/// Returns a table of the nodes with their addresses and their roles before the first step.
fn node_table(scenario: &Scenario) -> String {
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
        _ => action_text(plan, action),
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

fn violation(held: &Judgement) -> Option<(SimTime, &str)> {
    match held {
        Judgement::No { at, seen } => Some((*at, seen)),
        _ => None,
    }
}

/// Lists the steps, the violations and the most important log lines as an indented block. If a node
/// repeats a line, it is only listed once per step. Nodes that log the same line at almost the same
/// time share a row.
fn timeline(scenario: &Scenario) -> String {
    // Trace at debug level, because some log lines depend on details that are not recorded
    // otherwise.
    let outcome = scenario.run(scenario.seed, Level::Debug);
    let w = &outcome.world;
    let formed = w.formed_at.unwrap_or_default();
    let step = |(at, step): (SimTime, &Step)| (at, "==>", in_words(&scenario.plan, &step.action));
    let mut rows: Vec<(SimTime, &str, String)> = w.step_times().map(step).collect();
    // A node that is down when the run ends has no bus state, so take its id from other nodes'
    // PFAIL events.
    let suspected = w.trace.events.iter().filter_map(|e| match e.fact {
        Fact::Pfail { node } => Some((w.names.owner(node)?, node)),
        _ => None,
    });
    let ids: BTreeSet<_> =
        w.node_hosts().filter_map(|h| Some((h, w.node_id(h)?))).chain(suspected).collect();
    let named = |mut text: String| {
        for &(host, id) in &ids {
            let name = format!("<{}>", w.names.host_name(host));
            text = text.replace(&w.names.node_hex(id).to_string(), &name);
        }
        text
    };
    let mut logger = Logger::default();
    let mut lines = Vec::new();
    for (i, e) in w.trace.events.iter().enumerate() {
        logger.lines(&w.trace.events, i, &w.names, &mut lines);
        let is_told = e.fact.level() == Level::Headline
            && !matches!(e.fact, Fact::Started { .. } | Fact::Ready { .. });
        for line in lines.drain(..).filter(|line| is_told && line.level >= LogLevel::Notice) {
            rows.push((e.at, w.names.host_name(e.host), named(line.text)));
        }
    }
    for f in outcome.findings.iter().filter(|f| f.is_broken()) {
        if let Some((at, seen)) = violation(&f.held) {
            rows.push((at, "==>", format!("VIOLATION: {seen}")));
        }
    }
    let begin = scenario.plan.steps.first().map_or(formed, |step| formed + step.at);
    rows.retain(|(at, ..)| *at >= begin);
    rows.sort_by_key(|(at, ..)| *at);
    let mut shared = Vec::<(SimTime, Vec<&str>, String)>::new();
    let mut told = BTreeSet::new();
    for (at, node, text) in rows {
        if node == "==>" {
            told.clear();
        }
        if !told.insert((node, text.clone())) {
            continue;
        }
        // Don't merge into a row that precedes a step or another line from this node, because that
        // would reorder events.
        let is_near = |row: &&mut (SimTime, Vec<&str>, String)| {
            at.since(row.0) < Dur::ms(20) && !row.1.contains(&node) && row.1 != ["==>"]
        };
        match shared.iter_mut().rev().take_while(is_near).find(|row| row.2 == text) {
            Some(row) => row.1.push(node),
            None => shared.push((at, vec![node], text)),
        }
    }
    let row = |(at, nodes, text): (SimTime, Vec<&str>, String)| {
        let row =
            format!("{:>8.3}  {:<8}  {text}", at.since(formed).0 as f64 / 1e6, nodes.join(" "));
        format!("    {}\n", printable(&row).replace('\n', " "))
    };
    shared.into_iter().map(row).collect()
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
    use crate::lab::hunt::wanted;
    use crate::scenario::load;

    #[test]
    fn names_costs_versions_and_log_lines() {
        let s = load("scenarios/regressions/old-votes-forced.toml".as_ref()).expect("a scenario");
        let page = markdown(&s, &[wanted("one-win-per-epoch").expect("a check")], 1).concat();
        for text in [
            "# redis-7.0: ",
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
        defect.reproducing_seeds(runs, &|_| ()).into_iter().map(|(seed, _)| seed).collect()
    }

    fn change(key: &str, value: &str) -> [Change; 1] {
        [(all().find(|rule| rule.key == key).expect("a rule"), value.into())]
    }

    #[test]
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
        assert!(matches!(defect.cause(&changes, &shown, RUNS), Cause::NoRule));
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
        let text = summary(&defect, Version::default(), &outcome, &[], 0);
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
