//! The scenario's narration, and the time that the user has had to read it.

use super::Model;
use engine::base::Dur;
use scenario::reading_time;

/// The wall-clock playback time after which a note disappears.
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
        let text = self.run_moment().narration(&self.outline).map(String::from);
        if self.narration.text != text {
            self.narration = Narration { text, shown_for: Dur::ZERO };
        }
    }

    /// Returns the reading time that is left for the narration.
    pub(super) fn reading_time_left(&self) -> Dur {
        self.narration().map_or(Dur::ZERO, reading_time).saturating_sub(self.narration.shown_for)
    }
}
