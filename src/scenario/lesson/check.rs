//! Verifies that a lesson's run bears out what its file says.

use std::collections::BTreeSet;

use super::assignment::Assignment;
use super::goal::{GoalResult, all_met, repaired_faults};
use super::page::answer;
use super::staging::{Bug, Dial, Staging};
use super::{Lang, Lesson};
use crate::base::{Dur, tr};
use crate::check::{CheckedRun, run_for_people};
use crate::report::counted;
use crate::scenario::{Loaded, Scenario};
use crate::trace::Level;

/// The number of seeds among which an incident with each fault is looked for.
const SEEDS_TO_SEARCH: u64 = 1000;

/// The results of checks, each with whether it passed.
#[derive(Default)]
pub(crate) struct Checks {
    pub lines: Vec<(bool, String)>,
}

impl Checks {
    pub fn add(&mut self, ok: bool, text: String) {
        self.lines.push((ok, text));
    }

    pub fn is_ok(&self) -> bool {
        self.lines.iter().all(|(ok, _)| *ok)
    }
}

/// Runs the lesson, each value of its dial, each version of its scripts, and its exercise.
pub(crate) fn verify(loaded: &Loaded, lesson: &Lesson, lang: Lang) -> Checks {
    let Loaded { scenario, staging, .. } = loaded;
    let mut checks = Checks::default();
    verify_run(&mut checks, scenario);
    for (prediction, truth) in
        lesson.predictions.iter().zip(lesson.truths(&scenario.plan, scenario.seed))
    {
        let text =
            format!("{} -> {}", prediction.question.get(lang), answer(prediction, truth, lang));
        checks.add(truth.is_some(), text);
    }
    if let Some(dial) = &staging.dial {
        verify_dial(&mut checks, loaded, dial);
    }
    for (i, bug) in staging.bugs.iter().enumerate() {
        verify_bug(&mut checks, scenario, bug, i + 1);
    }
    let assignment = Assignment::new(lesson, staging, &scenario.plan, scenario.seed);
    verify_assignment(&mut checks, &assignment, lang);
    if staging.draws_incident() {
        verify_faults(&mut checks, loaded, lesson, lang);
    }
    checks
}

fn verify_run(checks: &mut Checks, scenario: &Scenario) {
    let CheckedRun { outcome, invariants, .. } =
        run_for_people(&scenario.plan, &scenario.script, scenario.seed, Level::Headline);
    for verdict in outcome.verdicts.iter().filter(|v| !v.ok) {
        checks.add(false, verdict.to_string());
    }
    for result in invariants.iter().filter(|result| !result.is_ok()) {
        checks.add(false, result.to_string());
    }
    let expectations = counted(outcome.verdicts.len(), "expectation", "项预期");
    checks.add(outcome.ok(), tr!("run: {expectations}", "运行：{expectations}"));
}

fn verify_bug(checks: &mut Checks, scenario: &Scenario, bug: &Bug, number: usize) {
    let run = |variant| bug.run(variant, &scenario.plan, scenario.seed);
    let unfixed = run(Bug::ORIGINAL);
    checks
        .add(!all_met(&unfixed), tr!("bug {number}: {}", "缺陷 {number}：{}", failures(&unfixed)));
    let passing = Vec::from_iter((1..bug.variants.len()).filter(|&fix| all_met(&run(fix))));
    let text = tr!(
        "bug {number}: exactly one fix must pass, and these do: {passing:?}",
        "缺陷 {number}：应当恰好有一种修复能通过，实际通过的是 {passing:?}"
    );
    checks.add(passing.len() == 1, text);
}

/// Checks for each fault, in the first incident that has it, that the incident can be solved, and
/// that the fault stays unless it is repaired.
fn verify_faults(checks: &mut Checks, loaded: &Loaded, lesson: &Lesson, lang: Lang) {
    let mut seen = BTreeSet::new();
    for seed in 1..=SEEDS_TO_SEARCH {
        let assignment = Assignment::new(lesson, &loaded.staging, &loaded.scenario.plan, seed);
        let solution = &assignment.exercise.solution;
        let mut is_solved = None;
        for (i, fault) in assignment.faults.iter().enumerate() {
            if !seen.insert(fault.id) {
                continue;
            }
            let what = fault.cause.get(lang);
            let is_solved =
                *is_solved.get_or_insert_with(|| all_met(&assignment.check(solution, Dur::ZERO)));
            checks.add(
                is_solved,
                tr!("seed {seed} is solved: {what}", "种子 {seed} 可以解决：{what}"),
            );
            let mut others = solution.clone();
            others.retain(|step| !fault.solution.iter().any(|own| own.action == step.action));
            let repaired = repaired_faults(&assignment.check_goals(&others, Dur::ZERO));
            checks.add(
                !repaired.contains(&i),
                tr!("seed {seed} needs the repair: {what}", "种子 {seed} 必须修复：{what}"),
            );
        }
    }
}

fn verify_assignment(checks: &mut Checks, assignment: &Assignment, lang: Lang) {
    let unsolved = assignment.check(&[], Dur::ZERO);
    checks.add(
        !all_met(&unsolved),
        tr!("exercise unsolved: {}", "不做练习时：{}", failures(&unsolved)),
    );
    for (i, mistake) in assignment.task.mistakes.iter().enumerate() {
        let results = assignment.check(&mistake.steps, Dur::ZERO);
        checks.add(
            !all_met(&results),
            tr!("exercise mistake {}: {}", "练习的错误做法 {}：{}", i + 1, failures(&results)),
        );
    }
    for met in assignment.check(&assignment.exercise.solution, Dur::ZERO) {
        checks
            .add(met.ok, tr!("exercise solved: {}", "按参考答案完成练习：{}", met.text.get(lang)));
    }
}

fn failures(results: &[GoalResult]) -> String {
    let failed = results.iter().filter(|met| !met.ok).count();
    tr!(
        "{failed} of {} not met",
        "{}中有 {failed} 个未达成",
        counted(results.len(), "goal", "个目标")
    )
}

fn verify_dial(checks: &mut Checks, loaded: &Loaded, dial: &Dial) {
    let Loaded { scenario, source, .. } = loaded;
    let mut runs = Vec::new();
    for notch in 0..dial.notches.len() {
        match dial.run(notch, source, &scenario.plan, scenario.seed) {
            Ok(turned) => runs.push(turned.numbers),
            Err(why) => {
                checks.add(false, tr!("dial: {why}", "旋钮：{why}"));
                return;
            }
        }
    }
    for (i, reading) in dial.readings.iter().enumerate() {
        let mut all = Vec::new();
        for (notch, run) in dial.notches.iter().zip(&runs) {
            let number = run[i].map_or(tr!("none", "无"), |n| n.to_string());
            all.push(format!("{} -> {number}", notch.label.get(Lang::current())));
        }
        let changes = runs.iter().any(|run| run[i] != runs[dial.start][i]);
        let label = reading.label.get(Lang::current());
        let all = all.join(", ");
        let text = if changes {
            tr!("dial changes {label}: {all}", "旋钮会改变“{label}”：{all}")
        } else {
            tr!("dial does not change {label}: {all}", "旋钮不会改变“{label}”：{all}")
        };
        checks.add(changes, text);
    }
    // A start such as "off" is no valid setting, and one with `also` describes another run.
    let start = &dial.notches[dial.start];
    if let ([setting], Ok(plan)) = (&start.settings[..], start.plan(source))
        && dial.measure(&plan, scenario.seed) != runs[dial.start]
    {
        checks.add(
            false,
            tr!(
                "dial: the lesson does not run with its start, {setting}",
                "旋钮：课程没有按旋钮的初始值 {setting} 运行"
            ),
        );
    }
}

/// Adds what built-in lessons must have, although other lessons play without it.
pub(crate) fn verify_completeness(checks: &mut Checks, lesson: &Lesson, staging: &Staging) {
    let mut need = |ok: bool, what: String| {
        if !ok {
            checks.add(false, tr!("incomplete: {what}", "不完整：{what}"));
        }
    };
    need(
        staging.texts_with_pointers == lesson.says.len(),
        tr!("every text needs `points`", "每段文字都需要 `points`"),
    );
    need(
        !staging.picture.is_empty(),
        tr!("the lesson needs a picture with `points`", "课程需要一张带 `points` 的图"),
    );
    let goals = staging.exercise.goals.iter().chain(staging.bugs.iter().flat_map(|bug| &bug.goals));
    need(
        goals.clone().all(|goal| goal.text.is_some()),
        tr!("every check needs a `goal`", "每项检查都需要 `goal`"),
    );
    need(
        !staging.exercise.mistakes.is_empty(),
        tr!("the exercise needs a mistake", "练习需要至少一种错误做法"),
    );
    let mut questions = Vec::from_iter(&lesson.predictions);
    questions.sort_by_key(|question| (question.at, question.until));
    let overlap = questions.windows(2).any(|pair| pair[1].at < pair[0].until);
    need(
        !overlap,
        tr!(
            "each question must be answered before the next one is asked",
            "每个问题都必须在下一个问题提出之前揭晓"
        ),
    );
}
