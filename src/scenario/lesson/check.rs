//! Verifies that a lesson's run bears out what its file says.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use super::Lesson;
use super::assignment::Assignment;
use super::goal::{GoalResult, all_met, repaired_faults};
use super::staging::{Bug, Dial, Reading};
use crate::Scenario;
use engine::base::{Dur, tr};
use engine::check::run_for_people;
use engine::trace::Level;
use support::{Order as _, counted};

/// The number of seeds among which an incident with each fault is looked for.
const SEEDS_TO_SEARCH: u64 = 1000;

/// The results of checking one lesson.
#[derive(Default)]
pub struct Checks {
    pub lines: Vec<CheckLine>,
}

pub struct CheckLine {
    pub ok: bool,
    pub text: String,
}

impl Checks {
    pub fn add(&mut self, ok: bool, text: String) {
        self.lines.push(CheckLine { ok, text });
    }

    pub fn is_ok(&self) -> bool {
        self.lines.iter().all(|line| line.ok)
    }
}

/// Runs the lesson, each value of its dial, each version of its scripts, and its exercise.
pub fn verify(scenario: &Scenario, lesson: &Lesson) -> Checks {
    let mut checks = Checks::default();
    verify_run(&mut checks, scenario);
    let truths = lesson.truths(&scenario.plan, scenario.seed);
    for (prediction, truth) in lesson.predictions.iter().zip(truths) {
        let text = format!("{} -> {}", prediction.question.get(), prediction.answer_text(truth));
        checks.add(truth.is_some(), text);
    }
    if let Some(dial) = &lesson.dial {
        verify_dial(&mut checks, scenario, dial);
    }
    for (i, bug) in lesson.bugs.iter().enumerate() {
        verify_bug(&mut checks, scenario, bug, i + 1);
    }
    let assignment = Assignment::new(lesson, &scenario.plan, scenario.seed);
    verify_assignment(&mut checks, &assignment);
    if lesson.draws_incident() {
        verify_faults(&mut checks, scenario, lesson);
    }
    checks
}

fn verify_run(checks: &mut Checks, scenario: &Scenario) {
    let outcome = run_for_people(&scenario.plan, &scenario.script, scenario.seed, Level::Headline);
    let invariants = &outcome.invariants;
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
    let text = tr!("bug {number}: {}", "缺陷 {number}：{}", failures(&unfixed));
    checks.add(!all_met(&unfixed), text);
    let passing = Vec::from_iter((1..bug.variants.len()).filter(|&fix| all_met(&run(fix))));
    let text = tr!(
        "bug {number}: exactly one fix must pass, and these do: {passing:?}",
        "缺陷 {number}：应当恰好有一种修复能通过，实际通过的是 {passing:?}"
    );
    checks.add(passing.len() == 1, text);
}

/// Checks for each fault, in the first incident that has it, that the incident can be solved, and
/// that the fault stays unless it is repaired.
fn verify_faults(checks: &mut Checks, scenario: &Scenario, lesson: &Lesson) {
    let mut seen = BTreeSet::new();
    for seed in 1..=SEEDS_TO_SEARCH {
        let assignment = Assignment::new(lesson, &scenario.plan, seed);
        let is_solved =
            LazyCell::new(|| all_met(&assignment.check(&assignment.exercise.solution, Dur::ZERO)));
        for (index, fault) in assignment.faults.iter().enumerate() {
            if !seen.insert(fault.id) {
                continue;
            }
            let what = fault.cause.get();
            checks.add(
                *is_solved,
                tr!("seed {seed} is solved: {what}", "种子 {seed} 可以解决：{what}"),
            );
            let text = tr!("seed {seed} needs the repair: {what}", "种子 {seed} 必须修复：{what}");
            checks.add(needs_own_repair(&assignment, index), text);
        }
    }
}

/// Returns whether the fault with this index stays if the solution leaves out its steps.
fn needs_own_repair(assignment: &Assignment, fault: usize) -> bool {
    let repair = &assignment.faults[fault].solution;
    let mut others = assignment.exercise.solution.clone();
    others.retain(|step| !repair.iter().any(|own| own.action == step.action));
    !repaired_faults(&assignment.check_goals(&others, Dur::ZERO)).contains(&fault)
}

fn verify_assignment(checks: &mut Checks, assignment: &Assignment) {
    let unsolved = assignment.check(&[], Dur::ZERO);
    checks.add(
        !all_met(&unsolved),
        tr!("exercise unsolved: {}", "不做练习时：{}", failures(&unsolved)),
    );
    for (i, mistake) in assignment.exercise.mistakes.iter().enumerate() {
        let results = assignment.check(&mistake.steps, Dur::ZERO);
        checks.add(
            !all_met(&results),
            tr!("exercise mistake {}: {}", "练习的错误做法 {}：{}", i + 1, failures(&results)),
        );
    }
    for met in assignment.check(&assignment.exercise.solution, Dur::ZERO) {
        let text = tr!("exercise solved: {}", "按参考答案完成练习：{}", met.text.get());
        checks.add(met.ok, text);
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

fn verify_dial(checks: &mut Checks, scenario: &Scenario, dial: &Dial) {
    let source = &scenario.source;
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
    for (index, reading) in dial.readings.iter().enumerate() {
        let values = Vec::from_iter(runs.iter().map(|numbers| numbers[index]));
        verify_reading(checks, dial, reading, &values);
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

/// Checks that the dial changes a reading. `values` has the reading's value at each notch.
fn verify_reading(checks: &mut Checks, dial: &Dial, reading: &Reading, values: &[Option<u64>]) {
    let mut all = Vec::new();
    for (notch, value) in dial.notches.iter().zip(values) {
        let number = value.map_or(tr!("none", "无"), |number| number.to_string());
        all.push(format!("{} -> {number}", notch.label.get()));
    }
    let all = all.join(", ");
    let label = reading.label.get();
    let changes = values.iter().any(|value| *value != values[dial.start]);
    let text = if changes {
        tr!("dial changes {label}: {all}", "旋钮会改变“{label}”：{all}")
    } else {
        tr!("dial does not change {label}: {all}", "旋钮不会改变“{label}”：{all}")
    };
    checks.add(changes, text);
}

/// Adds what built-in lessons must have, although other lessons play without it.
pub fn verify_completeness(checks: &mut Checks, lesson: &Lesson) {
    for requirement in Requirement::ALL {
        if !requirement.is_met(lesson) {
            checks.add(false, tr!("incomplete: {}", "不完整：{}", requirement.describe()));
        }
    }
}

/// Something that a complete lesson has.
#[derive(Clone, Copy)]
enum Requirement {
    Pointers,
    Picture,
    GoalTexts,
    Mistake,
    OneQuestionAtATime,
}

impl Requirement {
    const ALL: [Requirement; 5] =
        [Self::Pointers, Self::Picture, Self::GoalTexts, Self::Mistake, Self::OneQuestionAtATime];

    fn is_met(self, lesson: &Lesson) -> bool {
        match self {
            Self::Pointers => lesson.says.iter().all(|say| say.has_points),
            Self::Picture => lesson.picture.as_ref().is_some_and(|it| !it.pointers.is_empty()),
            Self::GoalTexts => {
                let of_bugs = lesson.bugs.iter().flat_map(|bug| &bug.goals);
                lesson.exercise.goals.iter().chain(of_bugs).all(|goal| goal.text.is_some())
            }
            Self::Mistake => !lesson.exercise.mistakes.is_empty(),
            Self::OneQuestionAtATime => {
                let mut questions = Vec::from_iter(&lesson.predictions);
                questions.order_by_key(|question| (question.at, question.until));
                questions.is_sorted_by(|earlier, later| earlier.until <= later.at)
            }
        }
    }

    fn describe(self) -> String {
        match self {
            Self::Pointers => tr!("every text needs `points`", "每段文字都需要 `points`"),
            Self::Picture => {
                tr!("the lesson needs a picture with `points`", "课程需要一张带 `points` 的图")
            }
            Self::GoalTexts => tr!("every check needs a `goal`", "每项检查都需要 `goal`"),
            Self::Mistake => tr!("the exercise needs a mistake", "练习需要至少一种错误做法"),
            Self::OneQuestionAtATime => tr!(
                "each question must be answered before the next one is asked",
                "每个问题都必须在下一个问题提出之前揭晓"
            ),
        }
    }
}
