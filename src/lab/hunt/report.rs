//! A bug report for the developers of the server. It has the effects of a defect, the affected versions, the rule that
//! causes it, and a timeline in the words of the servers' logs.

use std::fmt::Write as _;
use std::{collections::BTreeSet, sync::Arc};

use super::{run, search::guarded, signatures};
use crate::base::{Dur, SimTime};
use crate::check::{Held, Invariant, Outcome, ledger, ledger::longest_gaps};
use crate::files::printable;
use crate::lab::parallel::par_filter_map;
use crate::redis::rules::{Rule, Rules, Version, all};
use crate::scenario::{Scenario, action_text};
use crate::trace::{Fact, Level, LogLevel, Names as _, log::Logger};
use crate::world::plan::Step;

/// Number of runs per version.
pub(crate) const RUNS: u64 = 20;
/// The report names the rules behind a defect only if at least this many runs show the defect.
const ENOUGH: usize = 3;

/// A small scenario that shows a defect.
struct Defect<'a> {
    scenario: &'a Scenario,
    invariants: &'a [&'static Invariant],
    violations: Vec<String>,
}

impl Defect<'_> {
    /// Runs the scenario with another seed and changed rules. Returns the number of lost writes, or `None` if the run does
    /// not show the defect.
    fn lost(&self, seed: u64, change: &dyn Fn(&mut Rules)) -> Option<u64> {
        let mut s = self.scenario.clone();
        s.seed = seed;
        let plan = Arc::make_mut(&mut s.plan);
        plan.nodes.iter_mut().for_each(|n| change(Arc::make_mut(&mut n.rules)));
        let outcome = guarded(|| run(&s))?;
        let shows = signatures(&outcome.findings, self.invariants) == self.violations;
        shows.then(|| ledger(&outcome.world, &outcome.book, None).lost)
    }

    /// Runs the scenario with `runs` seeds. Returns the seeds that show the defect, each with its number of lost writes.
    fn seeds(&self, runs: u64, change: &(dyn Fn(&mut Rules) + Sync)) -> Vec<(u64, u64)> {
        par_filter_map(runs as usize, |i| {
            let seed = self.scenario.seed.wrapping_add(i as u64);
            Some((seed, self.lost(seed, change)?))
        })
    }

    /// Returns the rules that cause the defect, each with the values of other versions that prevent it.
    fn rules(&self, seeds: &[(u64, u64)]) -> Vec<(&'static Rule, Vec<String>)> {
        let Some(node) = self.scenario.plan.nodes.first() else { return Vec::new() };
        let others = |rule: &'static Rule| {
            let values = Version::ALL.into_iter().map(move |v| Rules::of(v).value(rule));
            let others: BTreeSet<String> = values.filter(|value| *value != node.rules.value(rule)).collect();
            others.into_iter().map(move |value| (rule, value))
        };
        let changes: Vec<(&Rule, String)> = all().flat_map(others).collect();
        let prevent = par_filter_map(changes.len(), |i| {
            let (rule, value) = &changes[i];
            let set = |rules: &mut Rules| rules.set(rule.key, value).unwrap_or_else(|e| unreachable!("{e}"));
            let prevents = seeds.iter().all(|&(seed, _)| self.lost(seed, &set).is_none());
            prevents.then(|| changes[i].clone())
        });
        let mut rules: Vec<(&'static Rule, Vec<String>)> = Vec::new();
        for (rule, value) in prevent {
            match rules.last_mut().filter(|(last, _)| last.key == rule.key) {
                Some((_, values)) => values.push(value),
                None => rules.push((rule, vec![value])),
            }
        }
        rules
    }
}

/// Lengthens the pauses between steps if this makes more seeds show the defect. Real servers are then more likely to show
/// it, too. The returned scenario has the seed that loses the most writes.
pub(crate) fn steady(s: &Scenario, invariants: &[&'static Invariant], runs: u64) -> Scenario {
    let violations = signatures(&run(s).findings, invariants);
    let seeds = |scenario: &Scenario| {
        let violations = violations.clone();
        Defect { scenario, invariants, violations }.seeds(runs, &|_| ())
    };
    let (mut best, mut shown) = (s.clone(), seeds(s));
    for k in 0..s.plan.steps.len() {
        for pause in [500, 1000, 2000, 4000].map(Dur::ms) {
            if shown.len() as u64 == runs {
                break;
            }
            let mut slower = best.clone();
            Arc::make_mut(&mut slower.plan).steps[k..].iter_mut().for_each(|step| step.at += pause);
            slower.script.end += pause;
            let now = seeds(&slower);
            if now.len() > shown.len() {
                (best, shown) = (slower, now);
            }
        }
    }
    let worst = shown.into_iter().rev().max_by_key(|&(_, lost)| lost);
    best.seed = worst.map_or(s.seed, |(seed, _)| seed);
    best
}

/// Returns a report on a defect as Markdown. The scenario must violate the invariants. For the report, it runs `runs` times
/// per version, with different seeds.
pub(crate) fn markdown(s: &Scenario, invariants: &[&'static Invariant], runs: u64) -> String {
    let outcome = run(s);
    let defect = Defect { scenario: s, invariants, violations: signatures(&outcome.findings, invariants) };
    let own = s.plan.nodes.first().map_or_else(Version::default, |n| n.rules.version);
    let usual = defect.seeds(runs, &|_| ());
    let mut out = String::new();
    let mut line = |text: String| out += &format!("{text}\n");

    let seen = outcome.findings.iter().filter(|f| invariants.iter().any(|i| i.name == f.invariant.name));
    let seen: Vec<String> = seen.filter_map(|f| Some(plain(violation(&f.held)?.1))).collect();
    line(format!("# {own}: {}\n", seen.join("; ")));
    let rules: Vec<&str> = invariants.iter().map(|i| i.doc).collect();
    line(format!("This breaks a rule: {}\n{}", rules.join(" "), cost(&outcome)));
    let worst = match usual.iter().map(|&(_, lost)| lost).max() {
        None | Some(0) => "None of them loses acknowledged writes.".into(),
        Some(most) => format!("The worst of them loses {most} acknowledged writes."),
    };
    line(format!("It happens in {} of {runs} runs with different seeds. {worst}", usual.len()));

    line("\n## Versions\n\n| version | simulated runs with the defect |\n| --- | --- |".into());
    let mut versions = Version::ALL.to_vec();
    if !versions.contains(&own) {
        versions.push(own);
    }
    for version in versions {
        let shown = match version == own {
            true => usual.len(),
            false => defect.seeds(runs, &|rules| *rules = rules.in_version(version)).len(),
        };
        line(format!("| {version} | {shown} of {runs} |"));
    }

    line("\n## Cause\n".into());
    let rules = if usual.len() < ENOUGH { Vec::new() } else { defect.rules(&usual) };
    for (rule, values) in &rules {
        let (key, now) = (rule.key, s.plan.nodes[0].rules.value(rule));
        let (values, source) = (values.join("` or `"), source(rule.source));
        line(format!(
            "- `{key}` is `{now}` in {own}. With `{values}`, the defect does not occur. {} Source: {source}.",
            rule.doc
        ));
    }
    if rules.is_empty() {
        let why = match usual.len() < ENOUGH {
            true => "The defect depends on exact timing, so too few runs show it to find the rule behind it.",
            false => "No difference between the versions prevents it by itself.",
        };
        line(why.into());
    }
    line(format!("\n## Timeline\n\nSeconds, node, and what its log says:\n\n{}", timeline(s).trim_end()));
    out
}

/// Describes the writes that were lost, and how long clients could not write.
fn cost(outcome: &Outcome) -> String {
    let w = &outcome.world;
    let l = ledger(w, &outcome.book, None);
    if l.sent == 0 {
        return "The scenario has no client, so its lost writes are unknown.".into();
    }
    let causes: Vec<String> =
        l.lost_by_cause.iter().map(|(cause, n)| format!("{}: {n}", cause.name())).collect();
    let causes = if causes.is_empty() { String::new() } else { format!(" ({})", causes.join(", ")) };
    let gap = longest_gaps(w).filter_map(|(_, gap)| gap).max().unwrap_or_default();
    format!(
        "In the run below, {} of {} acknowledged writes are lost{causes}. Part of the slots accepts no writes for {}.",
        l.lost,
        l.acked,
        gap.rounded()
    )
}

/// Formats the source of a rule. GitHub turns `owner/name#1` into a link.
fn source(source: &str) -> String {
    let (pulls, functions) = source.split_once(": ").unwrap_or(("", source));
    let mut repository = "";
    let pulls = pulls.split(", ").filter(|pull| !pull.is_empty()).map(|pull| {
        // `valkey 1018, 2226` names the project only once.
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

fn violation(held: &Held) -> Option<(SimTime, &str)> {
    match held {
        Held::No { at, seen } => Some((*at, seen)),
        _ => None,
    }
}

/// Lists the steps, the violations and the most important log lines, then the ids of the nodes, as an indented block. If a
/// node repeats a line, it is only listed once per step.
fn timeline(s: &Scenario) -> String {
    // Some lines depend on details that other runs do not record.
    let outcome = s.run(s.seed, Level::Debug);
    let w = &outcome.world;
    let formed = w.formed_at.unwrap_or_default();
    let step = |(at, step): (SimTime, &Step)| (at, format!("==> {}", action_text(&s.plan, &step.action)));
    let mut rows: Vec<(SimTime, String)> = w.step_times().map(step).collect();
    let (mut logger, mut lines) = (Logger::default(), Vec::new());
    for (i, e) in w.trace.events.iter().enumerate() {
        logger.lines(&w.trace.events, i, &w.names, &mut lines);
        let is_told =
            e.fact.level() == Level::Headline && !matches!(e.fact, Fact::Started { .. } | Fact::Ready { .. });
        for line in lines.drain(..).filter(|line| is_told && line.level >= LogLevel::Notice) {
            let row = format!("{:<6} {} {}", w.names.host_name(e.host), line.level.mark(), line.text);
            rows.push((e.at, row));
        }
    }
    for f in outcome.findings.iter().filter(|f| f.is_broken()) {
        rows.extend(violation(&f.held).map(|(at, seen)| (at, format!("==> {}: {seen}", f.invariant.name))));
    }
    let begin = s.plan.steps.first().map_or(formed, |step| formed + step.at);
    rows.retain(|(at, _)| *at >= begin);
    rows.sort_by_key(|(at, _)| *at);
    let (mut out, mut told) = (String::new(), BTreeSet::new());
    for (at, row) in rows {
        if row.starts_with("==>") {
            told.clear();
        }
        if told.insert(row.clone()) {
            let row = printable(&row).replace('\n', " ");
            let _ = writeln!(out, "    {:>8.3}  {row}", at.since(formed).0 as f64 / 1e6);
        }
    }
    out += "\n";
    for (host, bus) in w.node_hosts().filter_map(|host| Some((host, w.bus(host)?))) {
        let _ =
            writeln!(out, "    {} is {}", w.names.node_hex(bus.me().id), printable(w.names.host_name(host)));
    }
    out
}

/// Escapes text so that Markdown shows it unchanged.
pub(crate) fn plain(text: &str) -> String {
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
        let page = markdown(&s, &[wanted("one-win-per-epoch").expect("a check")], 1);
        for text in [
            "# redis-7.0: n",
            "breaks a rule: Each epoch has at most one winner.",
            "| redis-7.0 | 1 of 1 |",
            "| valkey-9.1 | 0 of 1 |",
            "Failover election won: I'm the new master.",
        ] {
            assert!(page.contains(text), "no {text:?} in:\n{page}");
        }
    }

    #[test]
    fn a_rule_with_its_other_value_prevents_the_defect() {
        let s = load("scenarios/regressions/needless-takeover.toml".as_ref()).expect("a scenario");
        let invariants = [wanted("no-needless-failover").expect("a check")];
        let violations = signatures(&run(&s).findings, &invariants);
        let defect = Defect { scenario: &s, invariants: &invariants, violations };
        let without = |rules: &mut Rules| rules.set("election.none-for-best", "no").expect("a rule");
        assert!(defect.lost(s.seed, &|_| ()).is_some_and(|lost| lost > 0));
        assert_eq!(defect.lost(s.seed, &without), None);
        assert_eq!(
            source("valkey 1018, 2226, redis 14504 (8.6): setSlot, update"),
            "valkey-io/valkey#1018, valkey-io/valkey#2226, redis/redis#14504 (8.6), `setSlot`, `update`"
        );
        assert_eq!(plain("a`b`\n<c>"), "a\\`b\\` \\<c\\>");
    }
}
