//! Shows texts and notes in the user's language.

use super::Model;
use engine::base::{Bilingual, Localized};

impl Model {
    /// Returns the text in the user's language.
    pub fn say(&self, text: Localized) -> &'static str {
        text.get()
    }

    /// Shows a transient note in the user's language.
    pub(super) fn notify(&mut self, note: impl Into<Bilingual>) {
        self.note = Some(note.into().get().to_string());
        self.playback.restart_note();
    }

    pub fn title(&self) -> &str {
        self.translated(&self.timeline().world().plan.title)
    }

    /// Translates text from the scenario.
    pub(super) fn translated<'a>(&'a self, text: &'a str) -> &'a str {
        self.timeline().world().plan.localized_text(text)
    }
}
