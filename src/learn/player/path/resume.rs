//! Stores the attempt of a path, goes on with a stored one, and starts a new one.

use super::{Attempt, Attempts, LessonPath, Stop};
use engine::base::Rng;
use scenario::{Assignment, all_met, formed_at};

/// What a path knows about the stored attempts at its lesson.
#[derive(Default)]
pub(super) struct Stored {
    /// This attempt, as it was stored last.
    own: Option<Attempt>,
    /// The latest of the other attempts.
    pub other: Option<Attempt>,
    last_number: u32,
}

impl LessonPath {
    pub fn attempt(&self) -> &Attempt {
        &self.attempt
    }

    pub fn seed(&self) -> u64 {
        self.attempt.seed
    }

    /// Goes on with the latest attempt that has this path's seed. After a finished one, a new
    /// attempt begins, unless the exercise of an ordinary lesson is still to be solved.
    pub fn open(&mut self, attempts: &Attempts) {
        let lesson = self.attempt.lesson.clone();
        let seed = self.seed();
        let latest = attempts.at(&lesson).find(|attempt| attempt.seed == seed);
        self.note_others(attempts);
        self.stored.own = latest.cloned();
        let Some(latest) = latest else {
            self.begin_attempt(seed);
            return;
        };
        self.resume(latest.clone());
        if latest.is_finished && (self.has_passed() || self.is_exam()) {
            self.begin_attempt(seed);
            // A look at the first stop is no new attempt yet.
            self.mark_stored();
        } else if latest.is_finished {
            self.attempt.is_finished = false;
            self.visit(Stop::Exercise);
        }
        self.attempt.is_resumed = self.stop() != Stop::Goal;
        self.note_others(attempts);
    }

    /// Goes on with a state that this window has had, and adds what has been stored since.
    pub fn reopen(&mut self, attempt: Attempt, attempts: &Attempts) {
        self.resume(attempt);
        self.merge_stored(attempts);
        self.show_stop();
    }

    pub fn has_unstored_changes(&self) -> bool {
        self.stored.own.as_ref() != Some(&self.attempt)
    }

    /// Returns the new text of the stored attempts. What another window has stored is not lost.
    pub fn add_to(&mut self, mut attempts: Attempts) -> String {
        self.merge_stored(&attempts);
        attempts.put(self.attempt.clone());
        attempts.text()
    }

    pub fn mark_stored(&mut self) {
        self.stored.own = Some(self.attempt.clone());
    }

    fn merge_stored(&mut self, attempts: &Attempts) {
        self.note_others(attempts);
        let stored = attempts.at(&self.attempt.lesson).find(|it| it.is_same(&self.attempt));
        let Some(stored) = stored.cloned() else { return };
        if stored == self.attempt || self.stored.own.as_ref() == Some(&stored) {
            return;
        }
        self.attempt.merge(&stored);
        if let Some(check) = stored.counted_check
            && !self.has_passed()
            && check.commands.are_in_reach()
            && all_met(&self.judge_stored(&check).results)
        {
            self.attempt.counted_check = Some(check);
        }
        self.evaluate();
    }

    fn note_others(&mut self, attempts: &Attempts) {
        let all = || attempts.at(&self.attempt.lesson);
        self.stored.other = all().find(|it| !it.is_same(&self.attempt) && !it.is_blank()).cloned();
        self.stored.last_number = all().map(|attempt| attempt.number).max().unwrap_or(0);
    }

    /// Starts the lesson again. An exam gets another incident.
    pub(super) fn restart(&mut self) {
        let mut seed = self.seed();
        if self.is_exam() {
            seed = 1000 + u64::from(Rng::named(seed, "next-exam").below(9000));
        }
        self.stored.other = Some(self.attempt.clone());
        self.begin_attempt(seed);
    }

    pub(super) fn return_to_other_attempt(&mut self) {
        if let Some(other) = self.stored.other.take() {
            self.resume(Attempt { is_finished: false, ..other });
        }
    }

    fn begin_attempt(&mut self, seed: u64) {
        let number = self.stored.last_number.max(self.attempt.number).saturating_add(1);
        let lesson = self.attempt.lesson.clone();
        self.resume(Attempt { lesson, number, seed, ..Attempt::default() });
    }

    fn resume(&mut self, attempt: Attempt) {
        if attempt.seed != self.seed() {
            self.assignment = Assignment::new(&self.lesson, &self.plan, attempt.seed);
            self.exercise_formed_at = formed_at(&self.assignment.plan, attempt.seed);
            self.notch_runs.clear();
        }
        self.attempt = attempt;
        self.evaluate();
        self.exercise_starts += 1;
        self.show_stop();
    }

    /// Computes the truths and the verdicts.
    fn evaluate(&mut self) {
        self.drop_outdated();
        self.truths.fill(None);
        for question in self.attempt.revealed.clone() {
            self.reveal(question);
        }
        self.judge_stored_checks();
    }

    /// Drops what does not fit the lesson, which may have been edited since.
    fn drop_outdated(&mut self) {
        if !self.stops.iter().any(|it| it.stop == self.attempt.stop) {
            self.attempt.stop = Stop::Goal;
        }
        if let Stop::Bug(i) = self.stop() {
            self.attempt.bug.drop_outdated(&self.lesson.bugs[i]);
        }
        if self.attempt.highlighted >= self.choice_count() {
            self.attempt.highlighted = 0;
        }
        let attempt = &mut self.attempt;
        attempt.revealed.retain(|&question| question < self.lesson.predictions.len());
        attempt.hints.retain(|&hint| hint < self.assignment.exercise.hints.len());
        if !attempt.commands.are_in_reach() {
            attempt.commands = Default::default();
        }
        let notches = self.lesson.dial.as_ref().map_or(1, |dial| dial.notches.len());
        attempt.notch = attempt.notch.min(notches - 1);
        attempt.discarded.retain(|it| it.commands.are_in_reach());
        attempt.last_check.take_if(|check| !check.commands.are_in_reach());
        attempt.counted_check.take_if(|check| !check.commands.are_in_reach());
        attempt.shows_check &= attempt.last_check.is_some();
    }
}
