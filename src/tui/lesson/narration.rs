//! The captions shown while a lesson runs. Each stays on screen long enough to be read, and may
//! change the player's panel, view and speed.

use super::{LOCK_TIME, LessonPlayer, Stage, words};
use crate::base::{Dur, Id};
use crate::scenario::lesson::{Shown, text::reading_time};
use crate::trace::HostId;
use crate::tui::model::{Model, Overlay};
use crate::tui::panel::Panel;
use crate::world::probe::view::Observer;

/// Which caption is visible, and how long each one has been shown.
#[derive(Default)]
pub(super) struct Narration {
    /// Index of the current caption.
    pub at: Option<usize>,
    /// How long each caption has been visible.
    seen: Vec<Dur>,
    /// Whether playback is paused to give the learner time to read the caption.
    pub waits: bool,
    /// Whether playback resumes once the current seek completes.
    resumes: bool,
    /// Whether the learner has asked for the next caption.
    pub by_key: bool,
    overrides: Overrides,
}

/// The player settings that a caption has overridden, each as (learner's value, caption's value).
#[derive(Default)]
struct Overrides {
    panel: Option<[Panel; 2]>,
    view: Option<[(Observer, usize); 2]>,
    speed: Option<[usize; 2]>,
}

impl Overrides {
    /// Applies a caption's player settings, and records the values they replace.
    fn apply(m: &mut Model, shown: Shown) -> Overrides {
        let mut overrides = Overrides::default();
        if let Some(panel) = shown.panel.filter(|p| p.fits(m)) {
            overrides.panel = Some([m.panel, panel]);
            m.show_panel(panel);
        }
        if let Some(node) = shown.node {
            let view = (Observer::Node(HostId::new(node)), node);
            overrides.view = Some([(m.observer, m.node), view]);
            (m.observer, m.node) = view;
        }
        if let Some(speed) = shown.speed {
            overrides.speed = Some([m.speed, speed]);
            m.speed = speed;
        }
        overrides
    }

    /// Restores the settings that the caption changed, except those that the learner has changed
    /// since then.
    fn restore(self, m: &mut Model) {
        if let Some([theirs, _]) = self.panel.filter(|[_, ours]| *ours == m.panel) {
            m.show_panel(theirs);
        }
        if let Some([theirs, _]) = self.view.filter(|[_, ours]| *ours == (m.observer, m.node)) {
            (m.observer, m.node) = theirs;
        }
        if let Some([theirs, _]) = self.speed.filter(|[_, ours]| *ours == m.speed) {
            m.speed = theirs;
        }
    }
}

impl Narration {
    pub fn new(texts: usize) -> Narration {
        Narration { seen: vec![Dur::ZERO; texts], ..Narration::default() }
    }
}

impl LessonPlayer {
    /// Returns the text of caption `i` in the learner's language.
    pub(super) fn text(&self, i: usize) -> String {
        let say = &self.lesson.says[i];
        let formed = self.model.timeline().formed_at().unwrap_or_default();
        self.model.marked(formed + say.at, say.text.get(self.lang).to_string())
    }

    /// Returns the reading time left for the current caption.
    pub(super) fn unread(&self) -> Dur {
        self.narration.at.map_or(Dur::ZERO, |i| {
            Dur(reading_time(&self.text(i)).0.saturating_sub(self.narration.seen[i].0))
        })
    }

    /// Whether the learner still needs time to read the current caption.
    pub(super) fn is_reading(&self) -> bool {
        self.stage == Stage::Watch && self.unread() > Dur::ZERO
    }

    /// Counts `passed` (wall-clock time) towards reading the current caption.
    pub(super) fn count_reading_time(&mut self, passed: Dur) {
        // The current caption isn't visible while the learner is scrolled back to earlier ones.
        if let Some(i) =
            self.narration.at.filter(|_| self.stage == Stage::Watch && self.scroll == 0)
        {
            self.narration.seen[i].0 = self.narration.seen[i].0.saturating_add(passed.0);
        }
    }

    /// Skips to the next caption, question or answer, or to the end.
    pub(super) fn skip_ahead(&mut self) {
        if let Some(i) = self.narration.at {
            self.narration.seen[i] = Dur::MAX;
        }
        let formed = self.model.timeline().formed_at().unwrap_or_default();
        let next = self.next_text().unwrap_or(Dur::MAX).min(self.next_stop().0);
        self.narration.waits = false;
        self.narration.resumes = true;
        self.narration.by_key = true;
        self.model.seek(formed + next.max(self.now()));
    }

    fn next_text(&self) -> Option<Dur> {
        self.lesson.says.get(self.narration.at.map_or(0, |i| i + 1)).map(|say| say.at)
    }

    /// Returns the time of the next stop, and the index of the question that is asked or answered
    /// there. The index is `None` if the stop is the end of the run.
    fn next_stop(&self) -> (Dur, Option<usize>) {
        let all = self.lesson.predictions.iter().zip(&self.replies).enumerate();
        let due = all.filter_map(|(i, (p, r))| match (r.asked, r.truth.is_some()) {
            (false, _) => Some((p.at, i)),
            (true, false) => Some((p.until, i)),
            _ => None,
        });
        match due.min().filter(|(at, _)| *at <= self.end) {
            Some((at, i)) => (at, Some(i)),
            None => (self.end, None),
        }
    }

    /// Shows the caption for the current time. Pauses playback for questions and unread captions.
    pub(super) fn update_text(&mut self) {
        if std::mem::take(&mut self.narration.resumes) {
            self.model.play();
        }
        let now = self.now();
        let text = self.lesson.saying(now);
        let by_key = std::mem::take(&mut self.narration.by_key);
        if text != self.narration.at {
            self.locked_for = if by_key { Dur::ZERO } else { LOCK_TIME };
            self.narration.at = text;
            self.narration.waits = false;
            self.scroll = 0;
            std::mem::take(&mut self.narration.overrides).restore(&mut self.model);
            let shown = text.map_or(Shown::default(), |i| self.lesson.says[i].shown);
            self.narration.overrides = Overrides::apply(&mut self.model, shown);
        }
        let formed = self.model.timeline().formed_at().unwrap_or_default();
        let (stop, question) = self.next_stop();
        let is_read = self.unread() == Dur::ZERO;
        // Until the learner has had time to read this caption, stop just before the next one, which
        // describes a later state.
        let next =
            self.next_text().map_or(stop, |at| if is_read { at } else { Dur(at.0 - 1) }).min(stop);
        self.model.hold = Some(formed + next);
        if stop < now {
            self.model.seek(formed + stop);
        } else if stop == now && self.model.overlay != Overlay::None {
            // Wait until the learner closes the overlay.
            self.model.playing = false;
            let waits = || words::CLOSE_IT.get(self.lang).to_string();
            self.model.note.get_or_insert_with(waits);
        } else if !is_read && (stop == now || next == now && self.model.playing) {
            self.narration.waits = true;
            self.model.playing = false;
        } else if stop == now {
            self.narration.waits = false;
            self.stop(question);
        } else if is_read && std::mem::take(&mut self.narration.waits) {
            self.model.play();
        }
    }

    fn stop(&mut self, question: Option<usize>) {
        self.model.playing = false;
        self.model.hold = None;
        self.model.note = None;
        match question {
            Some(i) if self.replies[i].asked => self.reveal(i),
            Some(i) => {
                self.replies[i].asked = true;
                self.stage = Stage::Ask(i);
            }
            None => {
                std::mem::take(&mut self.narration.overrides).restore(&mut self.model);
                self.stage = Stage::Free;
            }
        }
    }
}
