//! A lesson's exercise. After a successful check, playback continues, and the outcome is compared
//! with that of a run without the learner's actions.

use super::{LessonPlayer, Stage, words};
use crate::base::Dur;
use crate::scenario::lesson::Measure;
use crate::scenario::lesson::exam::{Change, changes};
use crate::tui::model::{Model, SPEEDS};
use crate::tui::panel::Panel;

/// Target wall-clock time for playing out a solved exercise. It is exceeded only if the top speed
/// is too slow.
const PROOF: Dur = Dur::secs(12);

impl LessonPlayer {
    pub(super) fn begin_exercise(&mut self) {
        let (theme, end) = (self.model.theme, self.lesson.exercise.end);
        self.model = Model::new(self.exercise.clone(), self.seed, Some(end), theme, self.size)
            .with_picture();
        self.model.muted = true;
        self.model.lang = self.lang;
        self.model.lesson = Some(self.lesson.clone());
        self.narration.waits = false;
        self.verdicts.clear();
        self.queued_keys.clear();
        (self.shown, self.pending) = (0, None);
        self.stage = Stage::Exercise;
    }

    pub(super) fn check(&mut self) {
        if self.model.is_forming() {
            return;
        }
        let (exercise, now) = (&self.lesson.exercise, self.now());
        let formed = self.model.timeline().formed_at().unwrap_or_default();
        let (w, book) = self.model.counted_run(formed + exercise.end.max(now));
        let found = exercise.find(w, book, self.lang);
        self.scroll = 0;
        if found.iter().all(|f| f.verdict.ok) {
            self.changes = changes(
                &exercise.examine(&self.exercise, self.seed, &[], now, self.lang),
                &found,
                self.lang,
            );
            self.passed = true;
            self.keep();
            self.show_proof();
        } else {
            self.stage = Stage::Advice;
        }
        self.verdicts = found.into_iter().map(|f| f.verdict).collect();
    }

    /// Plays the rest of the exercise, if possible fast enough to finish within [`PROOF`].
    fn show_proof(&mut self) {
        self.stage = Stage::Proof;
        let m = &mut self.model;
        let writes = |c: &Change| matches!(c, Change::Number { what: Measure::Writes { .. }, .. });
        if self.changes.iter().any(writes) {
            m.show_panel(Panel::Writes);
        }
        // Use the exercise's end time rather than the model's, which is later if the learner acted
        // in the last five seconds.
        let end = m.timeline().formed_at().unwrap_or_default() + self.lesson.exercise.end;
        let left = end.0.saturating_sub(m.now().0);
        let soon = |&(mul, div): &(u64, u64)| left * div <= PROOF.0 * mul;
        m.speed = m.speed.max(SPEEDS.iter().position(soon).unwrap_or(SPEEDS.len() - 1));
        m.hold = Some(end);
        if left > 0 {
            m.play();
        }
    }

    /// Applies the next solution step at its scheduled time, or immediately if that time has
    /// passed.
    pub(super) fn show_step(&mut self) {
        let Some(formed) = self.model.timeline().formed_at() else { return };
        if self.pending.is_some() {
            return;
        }
        let Some(step) = self.lesson.exercise.solution.get(self.shown).cloned() else {
            self.model.note = Some(words::ALL_SHOWN.get(self.lang).into());
            return;
        };
        self.shown += 1;
        self.verdicts.clear();
        if self.model.now() < formed + step.at {
            self.model.seek(formed + step.at);
        }
        self.pending = Some(step.action);
    }
}
