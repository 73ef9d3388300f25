//! Judges the commands of an exercise. The result depends on the arguments alone.

use super::ExerciseAttempt;
use crate::scenario::console::steps;
use crate::scenario::lesson::assignment::Assignment;
use crate::scenario::lesson::goal::{GoalResult, all_met};
use crate::scenario::lesson::staging::Mistake;
use engine::base::{Dur, SimTime};
use engine::world::plan::Action;

pub(super) struct CheckResult {
    pub results: Vec<GoalResult>,
    /// The goals without the learner's actions, if the learner has met them.
    pub baseline: Vec<GoalResult>,
    /// The index of the mistake that the learner has made.
    pub mistake: Option<usize>,
    /// Whether commands from before an earlier check are part of this one.
    pub is_repeated: bool,
    /// Where the learner was.
    pub left_at: Dur,
}

impl CheckResult {
    pub fn is_unexplained_failure(&self) -> bool {
        !all_met(&self.results) && self.mistake.is_none() && !self.is_harmful()
    }

    pub fn is_harmful(&self) -> bool {
        self.results.iter().any(|goal| goal.is_about_harm && !goal.ok)
    }
}

/// Checks the learner's actions, of which the first `earlier` were part of an earlier check.
pub(super) fn judge(
    assignment: &Assignment,
    attempt: ExerciseAttempt<'_>,
    earlier: usize,
) -> CheckResult {
    let end = assignment.exercise.end.max(attempt.now);
    let results = assignment.check(&assignment.steps_of(attempt.actions), end);
    let (baseline, mistake) = if all_met(&results) {
        (assignment.check_goals(&[], end), None)
    } else {
        // The latest commands explain the result better than those of an earlier try.
        let latest = attempt.actions.get(earlier..).unwrap_or(&[]);
        let made_in = |actions| find_mistake(assignment, actions, &results);
        (Vec::new(), made_in(latest).or_else(|| made_in(attempt.actions)))
    };
    CheckResult { results, baseline, mistake, is_repeated: earlier > 0, left_at: attempt.now }
}

/// Returns the first mistake whose steps are among the actions, and that misses the same goals.
fn find_mistake(
    assignment: &Assignment,
    actions: &[(SimTime, Action)],
    results: &[GoalResult],
) -> Option<usize> {
    assignment.exercise.mistakes.iter().position(|mistake| {
        if !has_typed(mistake, actions) {
            return false;
        }
        let expected = assignment.check(&mistake.steps, Dur::ZERO);
        expected.iter().zip(results).all(|(a, b)| a.ok == b.ok)
    })
}

fn has_typed(mistake: &Mistake, actions: &[(SimTime, Action)]) -> bool {
    let line = |action: &Action| steps::line(action).to_lowercase();
    let typed: Vec<String> = actions.iter().map(|(_, action)| line(action)).collect();
    match &mistake.like {
        Some(part) => typed.iter().any(|line| line.contains(&part.to_lowercase())),
        None => mistake.steps.iter().all(|step| typed.contains(&line(&step.action))),
    }
}
