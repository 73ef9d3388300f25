//! Shows texts and notes in the user's language.

use super::Model;
use crate::learn::tui::words::Localized;
use crate::scenario::console::save::in_original_run;
use crate::scenario::console::steps;
use engine::base::{Bilingual, SimTime};

impl Model {
    /// Returns the text in the user's language.
    pub fn say(&self, text: Localized) -> &'static str {
        text.get(self.lang)
    }

    /// Shows a transient note in the user's language.
    pub(super) fn notify(&mut self, note: impl Into<Bilingual>) {
        self.note = Some(note.into().get(self.lang).to_string());
        self.playback.restart_note();
    }

    pub fn title(&self) -> &str {
        self.translated(&self.timeline().world().plan.title)
    }

    /// Translates text from the scenario.
    pub(super) fn translated<'a>(&'a self, text: &'a str) -> &'a str {
        self.timeline().world().plan.text_in(text, self.lang)
    }

    /// Adds a caveat to scenario text if the user changed the run before `at`, because the text
    /// describes the original run.
    pub fn marked(&self, at: SimTime, written: String) -> String {
        let mut before = self.timeline().actions().iter().take_while(|(t, _)| *t <= at);
        if before.any(|(_, action)| steps::changes(action)) {
            in_original_run(&written, self.lang)
        } else {
            written
        }
    }
}
