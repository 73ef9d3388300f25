//! The exercise: the learner types commands, and Enter checks them. A learner who is stuck gets the
//! hints, then the solution, and can then go on. `exercise_card` has the words.

use super::card::LessonInput;
use super::judgement::{CheckResult, judge};
use super::{LessonClock, LessonPath, LessonRun};
use crate::scenario::lesson::assignment::Assignment;
use crate::scenario::lesson::goal::{GoalResult, all_met, repaired_faults};
use engine::base::{Dur, SimTime};
use engine::world::plan::{Action, Step};

/// The state of the front end's timeline.
#[derive(Clone, Copy, Default)]
pub(crate) struct ExerciseAttempt<'a> {
    /// The learner's actions.
    pub actions: &'a [(SimTime, Action)],
    /// The time since the deployment was formed.
    pub now: Dur,
}

#[derive(Default)]
pub(super) struct ExerciseState {
    starts: usize,
    /// The indices of the hints that have been given, the latest last.
    hints: Vec<usize>,
    /// The faults that were repaired at the last check or hint.
    repaired: Vec<usize>,
    shows_solution: bool,
    has_passed: bool,
    /// The actions of the last check.
    checked: Option<Vec<(SimTime, Action)>>,
    /// The result of the last check, while it is shown.
    outcome: Option<CheckResult>,
    /// The answer that has passed, or else the one that was checked last.
    best: Option<CheckedAnswer>,
}

pub(super) struct CheckedAnswer {
    pub steps: Vec<Step>,
    pub checked_at: Dur,
    pub repaired: Vec<usize>,
}

/// What the learner can ask for while working. Enter goes through these in order.
#[derive(Clone, Copy)]
pub(super) enum ExerciseRequest {
    Check,
    Hint,
    Solution,
    GiveUp,
}

impl LessonPath {
    pub fn assignment(&self) -> &Assignment {
        &self.assignment
    }

    pub fn has_passed(&self) -> bool {
        self.exercise.has_passed
    }

    pub fn hints(&self) -> usize {
        self.exercise.hints.len()
    }

    pub fn shows_solution(&self) -> bool {
        self.exercise.shows_solution
    }

    /// Returns the index of the mistake that the card explains.
    pub fn mistake(&self) -> Option<usize> {
        self.exercise.outcome.as_ref()?.mistake
    }

    /// Returns the result of the check that the card shows. Empty while the learner works.
    pub fn results(&self) -> &[GoalResult] {
        self.exercise.outcome.as_ref().map_or(&[], |outcome| &outcome.results)
    }

    pub(super) fn begin_exercise(&mut self) {
        self.exercise.starts += 1;
        self.exercise.checked = None;
        self.exercise.repaired.clear();
        self.exercise.outcome = None;
        self.clock = LessonClock::at(
            LessonRun::Exercise(self.exercise.starts),
            self.assignment.exercise.pause,
        );
    }

    /// Returns the last check, while the card shows it.
    pub(super) fn shown_check(&self) -> Option<&CheckResult> {
        self.exercise.outcome.as_ref()
    }

    pub(super) fn best_answer(&self) -> Option<&CheckedAnswer> {
        self.exercise.best.as_ref()
    }

    /// Returns whether a hint is about something that is still wrong.
    fn is_relevant(&self, hint: usize) -> bool {
        let topic = self.assignment.hint_topics()[hint];
        topic.is_none_or(|fault| !self.exercise.repaired.contains(&fault))
    }

    fn next_hint(&self) -> Option<usize> {
        let mut all = 0..self.assignment.exercise.hints.len();
        all.find(|hint| self.is_relevant(*hint) && !self.exercise.hints.contains(hint))
    }

    pub(super) fn current_hint(&self) -> Option<usize> {
        self.exercise.hints.iter().copied().rfind(|&hint| self.is_relevant(hint))
    }

    fn give_hint(&mut self, attempt: ExerciseAttempt<'_>) {
        let is_checked = self.exercise.checked.as_deref() == Some(attempt.actions);
        if !is_checked && self.is_exam() {
            let answer = self.assignment.steps_of(attempt.actions);
            self.exercise.repaired =
                repaired_faults(&self.assignment.check_goals(&answer, attempt.now));
        }
        self.exercise.hints.extend(self.next_hint());
    }

    pub(super) fn request_of_enter(&self, attempt: ExerciseAttempt<'_>) -> ExerciseRequest {
        if self.exercise.checked.as_deref() != Some(attempt.actions) {
            ExerciseRequest::Check
        } else if self.next_hint().is_some() {
            ExerciseRequest::Hint
        } else if !self.exercise.shows_solution {
            ExerciseRequest::Solution
        } else {
            ExerciseRequest::GiveUp
        }
    }

    pub(super) fn handle_exercise_input(
        &mut self,
        input: &LessonInput,
        attempt: ExerciseAttempt<'_>,
    ) {
        if let Some(outcome) = &self.exercise.outcome {
            if all_met(&outcome.results) {
                if *input == LessonInput::Enter {
                    self.forward();
                }
                return;
            }
            // Any input closes a failed check, and Enter does nothing more.
            self.clock = LessonClock::at(self.clock.run, outcome.left_at);
            self.exercise.outcome = None;
            if *input == LessonInput::Enter {
                return;
            }
        }
        let request = match input {
            LessonInput::Enter => self.request_of_enter(attempt),
            LessonInput::Check => ExerciseRequest::Check,
            LessonInput::Hint => ExerciseRequest::Hint,
            LessonInput::Skip => ExerciseRequest::GiveUp,
            _ => return,
        };
        match request {
            ExerciseRequest::Check => self.check_exercise(attempt),
            ExerciseRequest::Hint => self.give_hint(attempt),
            ExerciseRequest::Solution => self.show_solution(),
            ExerciseRequest::GiveUp => self.forward(),
        }
    }

    fn show_solution(&mut self) {
        // The solution is written for a run in which nothing else has been done.
        self.begin_exercise();
        // Neither a check of that run nor a hint is worth offering.
        self.exercise.checked = Some(Vec::new());
        self.exercise.hints = (0..self.assignment.exercise.hints.len()).collect();
        self.exercise.shows_solution = true;
    }

    /// Returns whether the faults were drawn from the seed.
    pub(super) fn is_exam(&self) -> bool {
        !self.assignment.faults.is_empty()
    }

    fn check_exercise(&mut self, attempt: ExerciseAttempt<'_>) {
        let answer = self.assignment.steps_of(attempt.actions);
        let earlier = self.exercise.checked.as_ref().map_or(0, Vec::len);
        let outcome = judge(&self.assignment, attempt, earlier);
        let end = outcome.checked_at;
        let has_passed = all_met(&outcome.results);
        self.exercise.repaired = repaired_faults(&outcome.results);
        if has_passed || !self.exercise.has_passed {
            let repaired = self.exercise.repaired.clone();
            self.exercise.best = Some(CheckedAnswer { steps: answer, checked_at: end, repaired });
        }
        self.exercise.has_passed |= has_passed;
        // The result of an exam counts the hints, so there they come only on request.
        if outcome.is_unexplained_failure() && !attempt.actions.is_empty() && !self.is_exam() {
            self.exercise.hints.extend(self.next_hint());
        }
        self.exercise.checked = Some(attempt.actions.to_vec());
        self.exercise.outcome = Some(outcome);
        self.clock = LessonClock { run: self.clock.run, from: attempt.now, to: end };
    }
}
