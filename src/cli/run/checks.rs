//! The results of expectations and invariants in the report of a run.

use crate::base::tr;
use crate::check::{CheckedRun, InvariantResult, InvariantStatus, Outcome, SkipReason, Verdict};
use crate::cli::output;
use crate::cli::output::result_cell;
use crate::report::{Column, Report, Table, Tone, counted};
use crate::world::World;

/// The number of failures that are described without `-v`.
const MAX_FAILURES: usize = 3;

/// Turns the scenario's expectations that were not met into a note.
pub(super) fn excuse_expectations(outcome: &mut Outcome) {
    let unmet = Vec::from_iter(outcome.verdicts.extract_if(.., |v| !v.ok && is_expectation(v)));
    let Some(first) = unmet.first() else { return };
    output::note(tr!(
        "with these settings, the run differs from the built-in story in {}, first at {}",
        "在这些设置下，运行过程与内置场景的 {}不符，最早的一项在 {}",
        counted(unmet.len(), "expectation", "项预期"),
        first.at.readable()
    ));
}

/// Says why the exit code is 1. `None` if the run has passed.
pub(super) fn failure(outcome: &Outcome) -> Option<String> {
    if let Some(mishap) = outcome.world.mishaps.first() {
        return Some(tr!("FAILED: {}.", "失败：{}。", mishap.describe(&outcome.world)));
    }
    let unmet = || outcome.verdicts.iter().filter(|verdict| !verdict.ok);
    if outcome.world.formed_at.is_none() && unmet().next().is_some() {
        return Some(tr!("FAILED: the deployment was not formed.", "失败：部署没有组建完成。"));
    }
    let expectations = unmet().filter(|verdict| is_expectation(verdict)).count();
    let steps = unmet().count() - expectations;
    let wrong = || outcome.findings.iter().filter(|finding| !finding.is_ok());
    let violated = wrong().filter(|finding| finding.is_broken()).count();
    let not_violated = wrong().count() - violated;

    let mut reasons = Vec::new();
    if steps > 0 {
        let steps = counted(steps, "step", "个步骤");
        reasons.push(tr!("{steps} could not be completed", "{steps}没能完成"));
    }
    if expectations > 0 {
        let expectations = counted(expectations, "expectation", "项预期");
        reasons.push(tr!("{expectations} not met", "{expectations}没有满足"));
    }
    if violated > 0 {
        let invariants = counted(violated, "invariant", "个不变量");
        reasons.push(tr!("{invariants} violated", "违反了 {invariants}"));
    }
    if not_violated > 0 {
        let invariants = counted(not_violated, "invariant", "个不变量");
        reasons.push(tr!(
            "{invariants} in `breaks` not violated",
            "`breaks` 中有 {invariants}未被违反"
        ));
    }
    if reasons.is_empty() {
        return None;
    }
    Some(tr!("FAILED: {}.", "失败：{}。", reasons.join(&tr!(", ", "，"))))
}

/// The other verdicts, such as that on a rolling restart, have no line in the scenario.
fn is_expectation(verdict: &Verdict) -> bool {
    verdict.line > 0
}

/// Adds the failed checks, or a line that says that all have passed.
pub(super) fn add_result(report: &mut Report, run: &CheckedRun) {
    let outcome = &run.outcome;
    let mut failures: Vec<String> = Vec::new();
    for result in run.invariants.iter().filter(|result| !result.is_ok()) {
        let result = with_time(result, &outcome.world);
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
        add_success(report, run);
    }
}

fn add_success(report: &mut Report, run: &CheckedRun) {
    if run.is_stopped {
        let text = tr!(
            "Stopped early. No check has failed so far.",
            "运行提前中止。到目前为止没有检查失败。"
        );
        report.paragraph(Tone::Warning, text);
        return;
    }
    let known: Vec<_> = run.invariants.iter().filter(|f| f.is_violated()).collect();
    for finding in known.iter().take(MAX_FAILURES) {
        report.text(finding.to_string());
    }
    let invariants = match known.len() {
        0 => tr!("no invariant violated", "没有违反不变量"),
        n => tr!("{} violated as expected", "按预期违反了 {}", counted(n, "invariant", "个不变量")),
    };
    let text = match run.outcome.verdicts.iter().filter(|v| is_expectation(v)).count() {
        0 => tr!("ok: {invariants}", "通过：{invariants}"),
        n => tr!(
            "ok: {} met, {invariants}",
            "通过：满足 {}，{invariants}",
            counted(n, "expectation", "项预期")
        ),
    };
    let unchecked = unchecked(run, report.is_verbose()).join(&tr!(", ", "、"));
    if unchecked.is_empty() {
        report.paragraph(Tone::Good, text);
    } else {
        report.paragraph(
            Tone::Good,
            tr!("{text} (not checked: {unchecked})", "{text}（未检查：{unchecked}）"),
        );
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

/// Names the checks that apply to the run, but could not be made. "Lasting recovery" stands for
/// all those that need a calm time after the last fault. Most runs end before that, so
/// only `-v` mentions it.
fn unchecked(run: &CheckedRun, is_verbose: bool) -> Vec<String> {
    let is_cluster = run.outcome.world.plan.nodes.iter().any(|node| node.conf.cluster_enabled);
    let mut names = Vec::new();
    for result in &run.invariants {
        let InvariantStatus::Skipped(why) = result.status else { continue };
        let name = match why {
            SkipReason::NotLogged if is_cluster => result.invariant.name.to_string(),
            SkipReason::NeverFormed
            | SkipReason::LinksCut
            | SkipReason::LinksSlow
            | SkipReason::TooSoon => {
                if !is_verbose {
                    continue;
                }
                tr!("lasting recovery", "长期恢复情况")
            }
            // These invariants promise nothing about such a run.
            SkipReason::NotLogged
            | SkipReason::NoSentinels
            | SkipReason::FewMasters
            | SkipReason::NodeDown => continue,
        };
        if !names.contains(&name) {
            names.push(name);
        }
    }
    names
}

/// Adds every expectation and invariant with its result.
pub(super) fn add_all(report: &mut Report, run: &CheckedRun) {
    let outcome = &run.outcome;
    if !outcome.verdicts.is_empty() {
        report.heading(tr!("Expectations", "预期"));
    }
    let mut table = Table::new([Column::left(""), Column::right(""), Column::left("")]);
    for verdict in &outcome.verdicts {
        table.row([result_cell(verdict.ok), verdict.at.readable().into(), (&verdict.text).into()]);
    }
    report.table(table);
    add_invariants(report, run);
}

fn add_invariants(report: &mut Report, run: &CheckedRun) {
    report.heading(tr!("Invariants", "不变量"));
    let mut held = Vec::new();
    let mut skipped: Vec<(SkipReason, Vec<&str>)> = Vec::new();
    for finding in run.invariants.iter().filter(|f| !f.is_rare_event()) {
        let name = finding.invariant.name;
        match finding.status {
            InvariantStatus::Passed => held.push(name),
            InvariantStatus::Violated(..) => report.item(with_time(finding, &run.outcome.world)),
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
