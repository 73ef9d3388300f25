//! Generates a bug report for the server's developers: the impact of a defect, the affected
//! versions, the rule that causes it, and a timeline of server log lines.

use std::fmt::Write as _;
use std::{path::Path, sync::Arc};

use super::defect::{
    Defect, FRESH_HITS, Frequency, Reproduction, RuleChange, RuleSearch, same_rules,
};
use super::{replay::RealReplay, report_events::timeline, run};
use engine::base::{Dur, Lang};
use engine::check::{Invariant, InvariantResult, Outcome, Role, Violation, ledger, role_of};
use engine::real_server::Executable;
use engine::redis::rules::Version;
use engine::trace::Level;
use engine::world::World;
use engine::world::plan::{Action, Plan};
use engine::world::trigger::Trigger;
use lab::{step_in_words, with_routine};
use scenario::Scenario;
use support::printable;

pub use super::defect::{ClientImpact, RUNS, make_reproducible};

/// Removes the temporary files that a killed process left in the folder of a report.
pub(crate) fn remove_leftovers(folder: &Path) {
    for name in ["scenario.toml", "reproduce.sh", "report.md"] {
        support::remove_leftovers(&folder.join(name));
    }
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
    let real = replays.iter().find_map(RealReplay::example);
    let example = real.unwrap_or(found);
    let usual = defect.reproducing_seeds(0..runs, &same_rules);
    let summary = summary(&defect, example, &replays, &usual, runs);
    let frequencies = defect.frequencies(Frequency { shown: usual.len() as u64, runs });
    let shown = Vec::from_iter(usual.iter().map(|run| run.seed));
    let cause = if shown.is_empty() && real.is_some() {
        RuleSearch::NotInModel
    } else {
        defect.cause(&defect.possible_changes(&frequencies), &shown, runs)
    };
    let details = format!(
        "\n## Versions\n\n{}\n## Cause\n\n{}\n\n## Timeline\n\n{}\n\n{}\n\n{}\n",
        version_table(&frequencies),
        cause.markdown(scenario),
        node_table(scenario),
        timeline_legend(&example.plan),
        timeline(example).trim_end()
    );
    BugReport { summary, details, is_confirmed: real.is_some() }
}

fn version_table(frequencies: &[(Version, Frequency)]) -> String {
    let mut out = String::from("| version | simulated runs with the defect |\n| --- | --- |\n");
    for (version, Frequency { shown, runs }) in frequencies {
        let _ = writeln!(out, "| {version} | {shown} of {runs} |");
    }
    out
}

impl RuleSearch {
    /// Describes the cause of the defect in a scenario.
    fn markdown(&self, scenario: &Scenario) -> String {
        match self {
            RuleSearch::TooRare => {
                "The defect depends on exact timing, so too few runs show it to find the \
                 rule behind it."
                    .into()
            }
            RuleSearch::NotInModel => {
                "The simulator does not show this defect, so it cannot name a rule.".into()
            }
            RuleSearch::NoRule => "No single rule of another version prevents the defect.".into(),
            RuleSearch::Rules { changes, fresh_seeds } => {
                list_changes(scenario, changes, *fresh_seeds)
            }
        }
    }
}

/// Lists the changes that prevent the defect, with one item for each rule.
fn list_changes(scenario: &Scenario, changes: &[RuleChange], fresh_seeds: usize) -> String {
    let own = &scenario.plan.nodes[0].rules;
    let mut out = format!(
        "With {fresh_seeds} fresh seeds, this scenario shows the defect {FRESH_HITS} times, \
         and never after one of these changes:\n"
    );
    for group in changes.chunk_by(|a, b| a.rule.key == b.rule.key) {
        let rule = group[0].rule;
        let values: Vec<&str> = group.iter().map(|change| change.value.as_str()).collect();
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

fn timeline_legend(plan: &Plan) -> String {
    let ids = if plan.nodes.iter().any(|n| n.conf.cluster_enabled) {
        " `<n1>` is the id of n1."
    } else {
        ""
    };
    let logs = match plan.real_program() {
        Some(program) => format!("the lines that {} has logged", program.title()),
        None => "the lines of their simulated logs".into(),
    };
    format!("Seconds, nodes, and {logs}. `==>` marks steps and violations.{ids}")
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
    shown: &[Reproduction],
    runs: u64,
) -> String {
    let Defect { scenario, invariants, .. } = defect;
    let outcome = &run(example);
    let results = &outcome.invariants;
    let violations = Vec::from_iter(violations_of(results, invariants));
    let seen = Vec::from_iter(violations.iter().map(|v| escape_markdown(&v.to_string())));
    let seen = seen.join("; ");
    let rules: Vec<&str> = invariants.iter().map(|i| i.doc).collect();
    let mut out = introduction(defect, example, violations.first().copied());
    // If the scenario expects a cost, that is the defect. A violation only leads to it.
    if !seen.is_empty() && defect.min_cost == ClientImpact::default() {
        let _ = write!(out, "**Expected:** {}\n\n**Observed:** {seen}.\n\n", rules.join(" "));
    }
    out + &cost(scenario, outcome) + &evidence(replays, shown, runs)
}

/// Returns the heading and the numbered steps.
fn introduction(defect: &Defect, example: &Scenario, first: Option<&Violation>) -> String {
    let Defect { scenario, invariants, .. } = defect;
    // A generated scenario's description just restates its invariants, whereas a hand-written one
    // has a real title and explanation.
    let mut story = Vec::from_iter(&scenario.teaches);
    story.retain(|text| invariants.iter().all(|invariant| invariant.doc != text.as_str()));
    let heading = match first {
        Some(violation) if story.is_empty() => &violation.title(),
        _ => &scenario.title,
    };
    let release = example.plan.nodes[0].rules.version.release();
    let mut out = format!("# {release}: {}\n\n", escape_markdown(heading));
    if story.is_empty() {
        out += &numbered_steps(&scenario.plan);
    }
    for (number, text) in (1..).zip(story) {
        let _ = writeln!(out, "{number}. {}", escape_markdown(text));
    }
    out + "\n"
}

fn cost(scenario: &Scenario, outcome: &Outcome) -> String {
    if scenario.plan.clients.is_empty() {
        return "The scenario has no client, so the cost in writes is unknown.\n\n".into();
    }
    let ClientImpact { lost, gap } = ClientImpact::of(outcome);
    let acked = ledger(&outcome.world, &outcome.book, None).acked;
    format!(
        "The run below loses {lost} of {acked} acknowledged writes. A shard accepts no writes \
         for {}.\n\n",
        gap.rounded()
    )
}

/// Says how often real programs and the model show the defect.
fn evidence(replays: &[RealReplay], shown: &[Reproduction], runs: u64) -> String {
    let mut out = String::new();
    for replay in replays {
        let _ = writeln!(out, "{}", replay.markdown());
    }
    if replays.is_empty() {
        out += "**Not confirmed on a real server.** So far, this is only a finding of the \
                simulator. `--verify PATH` repeats it on a real program.\n\n";
    }
    let _ = write!(out, "In the simulator, {} of {runs} seeds show it", shown.len());
    match shown.iter().map(|run| run.lost_writes).max().unwrap_or(0) {
        0 => out + ".\n",
        most => format!("{out}, and the worst one loses {most} of its writes.\n"),
    }
}

/// Lists the steps, each with its time or the event that it waits for.
pub(super) fn numbered_steps(plan: &Plan) -> String {
    let mut out = String::new();
    for (n, step) in (1..).zip(&plan.steps) {
        let when = match &step.trigger {
            None => format!("at {}", step.at.rounded()),
            Some(Trigger { event, by: Dur::ZERO }) => {
                format!("as soon as {}", Lang::En.scope(|| event.clause()))
            }
            Some(Trigger { event, by }) => {
                format!("{} after {}", by.rounded(), Lang::En.scope(|| event.clause()))
            }
        };
        let line = format!("{when}, {}", in_words(plan, &step.action));
        let line = Lang::En.scope(|| with_routine(line, step.routine));
        let _ = writeln!(out, "{n}. {}", escape_markdown(&line));
    }
    out
}

/// Returns a table of the nodes with their addresses and their roles before the first step.
pub(super) fn node_table(scenario: &Scenario) -> String {
    let mut w = World::new(scenario.plan.clone(), scenario.seed, Level::Headline);
    w.run_until_formed();
    let mut table = String::from("| node | address | role at the start |\n| --- | --- | --- |");
    for node in &scenario.plan.nodes {
        let role = match role_of(&w, &node.name) {
            _ if node.sentinel.is_some() => "sentinel".into(),
            Role::ReplicaOf(master) => format!("replica of {}", escape_markdown(&master)),
            Role::Down => "not started".into(),
            Role::Master | Role::Replica => "master".into(),
        };
        let _ = write!(table, "\n| {} | {} | {role} |", escape_markdown(&node.name), node.addr());
    }
    table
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
    let mut references = Vec::new();
    for pull in pulls.split(", ").filter(|pull| !pull.is_empty()) {
        // A list such as `valkey 1018, 2226` names the project only before the first number.
        let (project, number) = pull.split_once(' ').unwrap_or(("", pull));
        match project {
            "redis" => repository = "redis/redis",
            "valkey" => repository = "valkey-io/valkey",
            _ => {}
        }
        references.push(format!("{repository}#{number}"));
    }
    references.extend(functions.split(", ").map(|name| format!("`{name}`")));
    references.join(", ")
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
    use engine::redis::rules::{Rules, all};
    use scenario::load;

    #[test]
    fn names_costs_versions_and_log_lines() {
        let s =
            load("../../scenarios/regressions/old-votes-forced.toml".as_ref()).expect("a scenario");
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
        let s = load("../../scenarios/regressions/replaced-master-returns.toml".as_ref())
            .expect("a scenario");
        let mut defect = Defect::new(&s, &s.script.breaks, &run(&s));
        let lost = defect.lost_writes(s.seed, &same_rules).expect("the defect");
        assert!(lost > 1 && defect.min_cost.lost == lost.div_ceil(2));
        defect.min_cost.lost = lost + 1;
        assert_eq!(defect.lost_writes(s.seed, &same_rules), None);
    }

    /// Returns the seeds among the first `runs` that reproduce the defect.
    fn shown(defect: &Defect, runs: u64) -> Vec<u64> {
        defect.reproducing_seeds(0..runs, &same_rules).into_iter().map(|run| run.seed).collect()
    }

    fn change(key: &str, value: &str) -> [RuleChange; 1] {
        let rule = all().find(|rule| rule.key == key).expect("a rule");
        [RuleChange { rule, value: value.into() }]
    }

    #[test]
    #[ignore = "slow: .ci/run slow"]
    fn a_rule_that_only_shifts_the_timing_is_no_cause() {
        let s = load("../../tests/fixtures/hunt/timing.toml".as_ref()).expect("a scenario");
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
        let s =
            load("../../scenarios/regressions/old-votes-forced.toml".as_ref()).expect("a scenario");
        let defect = Defect::new(&s, &s.script.breaks, &run(&s));
        let changes = change("election.reset-on-new-master", "following-or-winning");
        let text = defect.cause(&changes, &shown(&defect, 10), 10).markdown(&s);
        assert!(text.contains("15 times") && text.contains("- `election.reset-on-new"), "{text}");
    }

    #[test]
    fn a_violation_that_only_leads_to_the_cost_is_not_the_defect() {
        let s = load("../../scenarios/regressions/coordinated-pause.toml".as_ref())
            .expect("a scenario");
        let outcome = run(&s);
        let defect = Defect::new(&s, &s.script.breaks, &outcome);
        let text = summary(&defect, &s, &[], &[], 0);
        assert!(text.contains("CLIENT PAUSE") && !text.contains("**Observed:**"), "{text}");
    }

    #[test]
    fn a_rule_with_its_other_value_prevents_the_defect() {
        let s = load("../../scenarios/regressions/needless-takeover.toml".as_ref())
            .expect("a scenario");
        let invariants = [wanted("no-needless-failover").expect("a check")];
        let defect = Defect::new(&s, &invariants, &run(&s));
        let without =
            |rules: &mut Rules| rules.set("election.none-for-best", "no").expect("a rule");
        assert!(defect.lost_writes(s.seed, &same_rules).is_some_and(|lost| lost > 0));
        assert_eq!(defect.lost_writes(s.seed, &without), None);
        assert_eq!(
            format_sources("valkey 1018, 2226, redis 14504 (8.6): setSlot, update"),
            "valkey-io/valkey#1018, valkey-io/valkey#2226, redis/redis#14504 (8.6), `setSlot`, \
             `update`"
        );
        assert_eq!(escape_markdown("a`b`\n<c>"), "a\\`b\\` \\<c\\>");
    }
}
