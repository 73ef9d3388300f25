//! The exercise: the learner types commands, and Enter checks them. A learner who is stuck gets the
//! hints, then the solution, and can then go on. `exercise_card` has the words.

use std::sync::Arc;

use super::attempt::{Attempt, Check};
use super::card::LessonInput;
use super::commands::Commands;
use super::judgement::{CheckResult, judge};
use super::{LessonClock, LessonPath, LessonRun};
use engine::base::{Dur, SimTime};
use engine::world::plan::{Action, Step};
use scenario::{Assignment, GoalResult, all_met, repaired_faults, steps};

/// The state of the front end's timeline.
#[derive(Clone, Copy, Default)]
pub(crate) struct ExerciseAttempt<'a> {
    /// The learner's actions.
    pub actions: &'a [(SimTime, Action)],
    /// The time since the deployment was formed.
    pub now: Dur,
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
        self.counted_result.as_ref().is_some_and(|it| all_met(&it.results))
    }

    pub fn shows_solution(&self) -> bool {
        self.attempt.saw_solution
    }

    /// Returns the index of the mistake that the card explains.
    pub fn mistake(&self) -> Option<usize> {
        self.shown_check()?.mistake
    }

    /// Returns the result of the check that the card shows. Empty while the learner works.
    pub fn results(&self) -> &[GoalResult] {
        self.shown_check().map_or(&[], |outcome| &outcome.results)
    }

    /// Returns the last check, while the card shows it.
    pub(super) fn shown_check(&self) -> Option<&CheckResult> {
        if self.attempt.shows_check { self.last_result.as_deref() } else { None }
    }

    pub(super) fn show_exercise(&mut self) {
        let time = self.shown_check().map_or(self.exercise_time(), |outcome| outcome.checked_at);
        self.clock = LessonClock::at(LessonRun::Exercise(self.exercise_starts), time);
    }

    /// Replaces the commands by these steps. Undo brings them back.
    pub(super) fn start_over(&mut self, steps: &[Step]) {
        let lines = steps.iter().map(|step| (step.at, steps::line(&step.action))).collect();
        let now = steps.last().map_or(Dur::ZERO, |step| step.at);
        self.attempt.replace_commands(Commands { lines, now });
        self.run_changed_commands();
    }

    pub(super) fn run_changed_commands(&mut self) {
        self.attempt.last_check = None;
        self.attempt.shows_check = false;
        self.last_result = None;
        self.exercise_starts += 1;
        self.show_exercise();
    }

    /// Returns the faults that were repaired at the last check.
    fn repaired(&self) -> Vec<usize> {
        self.last_result.as_ref().map_or(Vec::new(), |outcome| repaired_faults(&outcome.results))
    }

    /// Returns whether a hint is about something that is still wrong.
    fn is_relevant(&self, hint: usize, repaired: &[usize]) -> bool {
        self.assignment.hint_topics()[hint].is_none_or(|fault| !repaired.contains(&fault))
    }

    fn next_hint(&self, repaired: &[usize]) -> Option<usize> {
        let mut all = 0..self.assignment.exercise.hints.len();
        all.find(|hint| self.is_relevant(*hint, repaired) && !self.attempt.hints.contains(hint))
    }

    pub(super) fn current_hint(&self) -> Option<usize> {
        let repaired = self.repaired();
        self.attempt.hints.iter().copied().rfind(|&hint| self.is_relevant(hint, &repaired))
    }

    fn give_hint(&mut self, attempt: ExerciseAttempt<'_>) {
        let mut repaired = self.repaired();
        if !self.is_checked(attempt) && self.is_exam() {
            let answer = self.assignment.steps_of(attempt.actions);
            repaired = repaired_faults(&self.assignment.check_goals(&answer, attempt.now));
        }
        self.attempt.hints.extend(self.next_hint(&repaired));
    }

    /// Returns whether another check would have the same result as the last one.
    fn is_checked(&self, attempt: ExerciseAttempt<'_>) -> bool {
        let (Some(check), Some(outcome)) = (&self.attempt.last_check, &self.last_result) else {
            return false;
        };
        check.commands.lines == self.commands_of(attempt).lines && attempt.now <= outcome.checked_at
    }

    pub(super) fn request_of_enter(&self, attempt: ExerciseAttempt<'_>) -> ExerciseRequest {
        if self.shows_solution() && attempt.actions.is_empty() {
            ExerciseRequest::GiveUp
        } else if !self.is_checked(attempt) {
            ExerciseRequest::Check
        } else if self.next_hint(&self.repaired()).is_some() {
            ExerciseRequest::Hint
        } else if !self.shows_solution() {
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
        if *input == LessonInput::HandIn && self.is_exam() {
            self.hand_in(attempt);
            return;
        }
        let is_enter = *input == LessonInput::Enter;
        if let Some(outcome) = self.shown_check() {
            if all_met(&outcome.results) {
                if is_enter {
                    self.forward();
                }
            } else if is_enter && let Some(steps) = outcome.in_time.clone() {
                self.start_over(&steps);
            } else {
                // Any input closes a failed check, and Enter does nothing more.
                self.attempt.shows_check = false;
                self.show_exercise();
                if !is_enter {
                    let now = self.exercise_time();
                    self.handle_exercise_input(input, ExerciseAttempt { now, ..attempt });
                }
            }
            return;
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

    fn hand_in(&mut self, attempt: ExerciseAttempt<'_>) {
        if !self.is_checked(attempt) {
            self.check_exercise(attempt);
        }
        self.attempt.saw_faults |= !self.has_passed();
        self.forward();
    }

    fn use_all_hints(&mut self) {
        self.attempt.hints = (0..self.assignment.exercise.hints.len()).collect();
    }

    fn show_solution(&mut self) {
        // The solution is written for a run in which nothing else has been done.
        self.start_over(&[]);
        self.use_all_hints();
        self.attempt.saw_solution = true;
    }

    /// Returns whether the faults were drawn from the seed.
    pub(super) fn is_exam(&self) -> bool {
        !self.assignment.faults.is_empty()
    }

    fn check_exercise(&mut self, attempt: ExerciseAttempt<'_>) {
        let earlier = self.attempt.last_check.as_ref().map_or(0, |it| it.commands.lines.len());
        let check = Check { commands: self.commands_of(attempt), earlier };
        let outcome = Arc::new(judge(&self.assignment, attempt, earlier));
        // A result that names the faults gives away as much as the hints do.
        if self.attempt.saw_faults {
            self.use_all_hints();
        }
        if all_met(&outcome.results) || !self.has_passed() {
            self.attempt.counted_check = Some(check.clone());
            self.counted_result = Some(outcome.clone());
        }
        // The result of an exam counts the hints, so there they come only on request.
        if outcome.is_unexplained_failure() && !attempt.actions.is_empty() && !self.is_exam() {
            self.attempt.hints.extend(self.next_hint(&[]));
        }
        self.clock = LessonClock { run: self.clock.run, from: attempt.now, to: outcome.checked_at };
        self.attempt.last_check = Some(check);
        self.attempt.shows_check = true;
        self.last_result = Some(outcome);
    }

    pub(super) fn judge_stored_checks(&mut self) {
        let Attempt { last_check, counted_check, .. } = &self.attempt;
        self.last_result = last_check.as_ref().map(|check| self.judge_stored(check));
        self.counted_result = if counted_check == last_check {
            self.last_result.clone()
        } else {
            counted_check.as_ref().map(|check| self.judge_stored(check))
        };
    }

    pub(super) fn judge_stored(&self, Check { commands, earlier }: &Check) -> Arc<CheckResult> {
        let actions = self.actions_of(commands);
        let attempt = ExerciseAttempt { actions: &actions, now: commands.now };
        Arc::new(judge(&self.assignment, attempt, actions.len().min(*earlier)))
    }
}
