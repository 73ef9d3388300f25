//! The scenario's narration, and the time that the user has had to read it.

use super::{Model, is_landmark};
use crate::base::Dur;
use crate::scenario::lesson::text::reading_time;
use crate::trace::Fact;

/// Minimum simulated time for which narration stays visible. Also the wall-clock playback time
/// after which a note disappears.
pub(super) const MIN_READING_TIME: Dur = Dur::secs(5);

#[derive(Default)]
pub(super) struct Narration {
    text: Option<String>,
    /// How long the text has been visible during playback.
    pub(super) shown_for: Dur,
}

impl Model {
    /// Returns the current narration, unless it is muted.
    pub fn narration(&self) -> Option<&str> {
        if self.muted { None } else { self.narration.text.as_deref() }
    }

    pub(super) fn update_narration(&mut self) {
        let text = self.current_narration();
        if self.narration.text != text {
            self.narration = Narration { text, shown_for: Dur::ZERO };
        }
    }

    /// Returns the latest narration, unless it has timed out and a landmark event has happened
    /// since.
    fn current_narration(&self) -> Option<String> {
        let past = self.past();
        let (i, text) = past.iter().enumerate().rev().find_map(|(i, e)| match &e.fact {
            Fact::Say { text } => Some((i, text)),
            _ => None,
        })?;
        let at = past[i].at;
        let is_old = || past[i..].iter().any(|e| e.at > at && is_landmark(&e.fact));
        if self.now() >= at + MIN_READING_TIME && is_old() {
            return None;
        }
        Some(self.marked(at, self.translated(text).to_string()))
    }

    /// Returns the reading time that is left for the narration.
    pub(super) fn reading_time_left(&self) -> Dur {
        self.narration().map_or(Dur::ZERO, reading_time).saturating_sub(self.narration.shown_for)
    }
}
