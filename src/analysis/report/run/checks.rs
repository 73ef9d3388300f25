//! The results of expectations and invariants in the report of a run.

use std::collections::BTreeMap;

use engine::base::tr;
use engine::check::{InvariantResult, InvariantStatus, Outcome, SkipReason, Verdict, Violation};
use engine::world::World;
use scenario::MixedCluster;
use support::{Column, Report, Table, Tone, counted, result_cell};

/// The number of failures that are described without `-v`.
const MAX_FAILURES: usize = 3;

/// Turns the scenario's expectations that were not met into a note, and returns it.
pub fn excuse_expectations(outcome: &mut Outcome) -> Option<String> {
    let unmet = Vec::from_iter(outcome.verdicts.extract_if(.., |v| !v.ok && is_expectation(v)));
    let first = unmet.first()?;
    Some(tr!(
        "with these settings, the run differs from the built-in story in {}, first at {}",
        "在这些设置下，运行过程与内置场景的 {}不符，最早的一项在 {}",
        counted(unmet.len(), "expectation", "项预期"),
        first.at.readable()
    ))
}

/// Says why the exit code is 1. `None` if the run has passed.
pub(super) fn failure(outcome: &Outcome) -> Option<String> {
    if let Some(violation) = unreadable_file(outcome) {
        return Some(tr!("FAILED: {violation}.", "失败：{violation}。"));
    }
    if let Some(mishap) = outcome.world.mishaps.first() {
        return Some(tr!("FAILED: {}.", "失败：{}。", mishap.describe(&outcome.world)));
    }
    if outcome.world.formed_at.is_none() && outcome.verdicts.iter().any(|verdict| !verdict.ok) {
        return Some(tr!("FAILED: the deployment was not formed.", "失败：部署没有组建完成。"));
    }
    let counts = count_failures(outcome);
    if counts.is_empty() {
        return None;
    }
    let reasons: Vec<String> = counts.into_iter().map(|(kind, n)| kind.describe(n)).collect();
    Some(tr!("FAILED: {}.", "失败：{}。", reasons.join(&tr!(", ", "，"))))
}

/// Returns what a server could not read, which usually explains all other failures.
fn unreadable_file(outcome: &Outcome) -> Option<&Violation> {
    let result = outcome.invariants.iter().find(|result| result.invariant.is_about_formats())?;
    match &result.status {
        InvariantStatus::Violated(_, violation) if !result.is_expected => Some(violation),
        _ => None,
    }
}

/// The kinds of failed checks, in the order of the report.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum FailedCheck {
    Step,
    Expectation,
    Violated,
    /// The scenario says that the invariant breaks, but it held.
    NotViolated,
}

impl FailedCheck {
    fn describe(self, count: usize) -> String {
        let checks = match self {
            Self::Step => counted(count, "step", "个步骤"),
            Self::Expectation => counted(count, "expectation", "项预期"),
            Self::Violated | Self::NotViolated => counted(count, "invariant", "个不变量"),
        };
        match self {
            Self::Step => tr!("{checks} could not be completed", "{checks}没能完成"),
            Self::Expectation => tr!("{checks} not met", "{checks}没有满足"),
            Self::Violated => tr!("{checks} violated", "违反了 {checks}"),
            Self::NotViolated => {
                tr!("{checks} in `breaks` not violated", "`breaks` 中有 {checks}未被违反")
            }
        }
    }
}

fn count_failures(outcome: &Outcome) -> BTreeMap<FailedCheck, usize> {
    let mut counts = BTreeMap::new();
    for verdict in outcome.verdicts.iter().filter(|verdict| !verdict.ok) {
        let kind =
            if is_expectation(verdict) { FailedCheck::Expectation } else { FailedCheck::Step };
        *counts.entry(kind).or_default() += 1;
    }
    for finding in outcome.invariants.iter().filter(|finding| !finding.is_ok()) {
        let kind =
            if finding.is_violated() { FailedCheck::Violated } else { FailedCheck::NotViolated };
        *counts.entry(kind).or_default() += 1;
    }
    counts
}

/// The other verdicts, such as that on a rolling restart, have no line in the scenario.
fn is_expectation(verdict: &Verdict) -> bool {
    verdict.line > 0
}

/// Adds the failed checks, or a line that says that all have passed.
pub(super) fn add_result(report: &mut Report, outcome: &Outcome, has_losses: bool) {
    let mut failures: Vec<String> = Vec::new();
    for result in outcome.invariants.iter().filter(|result| !result.is_ok()) {
        let result = if result.invariant.is_about_formats() && !result.is_expected {
            // The report has begun with the reason.
            tr!("{} violated", "违反了 {}", result.invariant.name)
        } else {
            with_time(result, &outcome.world).to_string()
        };
        failures.push(tr!("FAILED: {result}", "失败：{result}"));
    }
    failures.extend(outcome.verdicts.iter().filter(|v| !v.ok).map(ToString::to_string));
    let most = if report.is_verbose() { failures.len() } else { MAX_FAILURES };
    for failure in failures.iter().take(most) {
        report.paragraph(Tone::Bad, failure);
    }
    if failures.len() > most {
        let others = counted(failures.len() - most, "other check", "项检查");
        report.paragraph(Tone::Bad, tr!("{others} failed too.", "另有 {others}失败。"));
    }
    if failures.is_empty() {
        add_success(report, outcome, has_losses);
    }
}

fn add_success(report: &mut Report, outcome: &Outcome, has_losses: bool) {
    if outcome.is_stopped {
        let text = tr!(
            "Stopped early. No check has failed so far.",
            "运行提前中止。到目前为止没有检查失败。"
        );
        report.paragraph(Tone::Warning, text);
        return;
    }
    let known: Vec<_> = outcome.invariants.iter().filter(|f| f.is_violated()).collect();
    for finding in known.iter().take(MAX_FAILURES) {
        report.text(finding.to_string());
    }
    let expectations = outcome.verdicts.iter().filter(|v| is_expectation(v)).count();
    let mut text = describe_success(expectations, known.len());
    if has_losses && known.is_empty() {
        text = tr!("{text}; the invariants allow lost writes", "{text}；不变量允许写入丢失");
    }
    let unchecked = unchecked(report, outcome).join(&tr!(", ", "、"));
    if !unchecked.is_empty() {
        text = tr!("{text} (not checked: {unchecked})", "{text}（未检查：{unchecked}）");
    }
    let w = &outcome.world;
    if w.plan.real_program().is_some() || MixedCluster::of_run(w).known_failures().is_empty() {
        report.paragraph(Tone::Good, text);
    } else {
        let text = tr!(
            "{text}, but real servers are known to fail in this mix",
            "{text}，但已知真实服务器这样混用会出错"
        );
        report.paragraph(Tone::Warning, text);
    }
}

fn describe_success(expectations: usize, expected_violations: usize) -> String {
    let invariants = match expected_violations {
        0 => tr!("no invariant violated", "没有违反不变量"),
        n => tr!("{} violated as expected", "按预期违反了 {}", counted(n, "invariant", "个不变量")),
    };
    match expectations {
        0 => tr!("ok: {invariants}", "通过：{invariants}"),
        n => tr!(
            "ok: {} met, {invariants}",
            "通过：满足 {}，{invariants}",
            counted(n, "expectation", "项预期")
        ),
    }
}

/// Describes the result of an invariant, and says when it was violated.
fn with_time(result: &InvariantResult, w: &World) -> String {
    let (Some((at, _)), Some(formed)) = (result.violation(), w.formed_at) else {
        return result.to_string();
    };
    let time = at.since(formed).rounded();
    tr!("{result} (at {time})", "{result}（{time} 时）")
}

/// Names the checks that apply to the run, but could not be made. "Lasting recovery" represents
/// all those that need a calm time after the last fault. Most runs end before that, so only `-v`
/// mentions it.
fn unchecked(report: &Report, outcome: &Outcome) -> Vec<String> {
    let is_cluster = outcome.world.plan.nodes.iter().any(|node| node.conf.cluster_enabled);
    let mut names = Vec::new();
    for result in &outcome.invariants {
        let InvariantStatus::Skipped(why) = result.status else { continue };
        let name = if why == SkipReason::NotLogged && is_cluster {
            result.invariant.name.to_string()
        } else if lacks_calm_time(why) && report.is_verbose() {
            tr!("lasting recovery", "长期恢复情况")
        } else {
            continue;
        };
        if !names.contains(&name) {
            names.push(name);
        }
    }
    names
}

fn lacks_calm_time(why: SkipReason) -> bool {
    match why {
        SkipReason::NeverFormed
        | SkipReason::LinksCut
        | SkipReason::LinksSlow
        | SkipReason::TooSoon => true,
        SkipReason::NotLogged
        | SkipReason::NoSentinels
        | SkipReason::FewMasters
        | SkipReason::NodeDown => false,
    }
}

/// Adds every expectation and invariant with its result.
pub(super) fn add_all(report: &mut Report, outcome: &Outcome) {
    if !outcome.verdicts.is_empty() {
        report.heading(tr!("Expectations", "预期"));
    }
    let mut table = Table::new([Column::left(""), Column::right(""), Column::left("")]);
    for verdict in &outcome.verdicts {
        table.row([result_cell(verdict.ok), verdict.at.readable().into(), (&verdict.text).into()]);
    }
    report.table(table);
    add_invariants(report, outcome);
}

fn add_invariants(report: &mut Report, outcome: &Outcome) {
    report.heading(tr!("Invariants", "不变量"));
    let mut held = Vec::new();
    let mut skipped: Vec<(SkipReason, Vec<&str>)> = Vec::new();
    for finding in outcome.invariants.iter().filter(|f| !f.is_rare_event()) {
        let name = finding.invariant.name;
        match finding.status {
            InvariantStatus::Passed => held.push(name),
            InvariantStatus::Violated(..) => report.item(with_time(finding, &outcome.world)),
            InvariantStatus::Skipped(why) => {
                match skipped.iter_mut().find(|(known, _)| *known == why) {
                    Some((_, names)) => names.push(name),
                    None => skipped.push((why, vec![name])),
                }
            }
        }
    }
    let list = |names: &[&str]| names.join(&tr!(", ", "、"));
    report.item(tr!("{} held: {}", "{} 个成立：{}", held.len(), list(&held)));
    for (why, names) in skipped {
        report.item(tr!(
            "{} skipped, because {}: {}",
            "跳过 {} 个（{}）：{}",
            names.len(),
            why,
            list(&names)
        ));
    }
    report.blank();
}
