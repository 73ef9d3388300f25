//! Lets the player follow a run that goes on in another process.

use super::{Model, Msg, update};

impl Model {
    /// Seeks to the end of the run. If the deployment is still forming, finishes forming it first.
    pub fn go_to_end(&mut self) {
        while self.is_forming() && self.is_waiting() {
            update(self, Msg::Work(u64::MAX));
        }
        self.seek(self.end());
    }

    /// Returns whether the end of the run is shown, the user is neither reading nor typing, and
    /// hasn't changed the run.
    pub fn is_at_end(&self) -> bool {
        let is_idle = self.overlay.is_none()
            && self.prompt.line.is_empty()
            && !self.is_reading_replies()
            && !self.is_waiting();
        is_idle && self.branches.all().len() == 1 && self.now() >= self.end()
    }

    /// Copies the view settings of another player.
    pub fn copy_view_from(&mut self, other: &Model) {
        self.size = other.size;
        self.theme = other.theme;
        self.node = other.node;
        self.selection.clone_from(&other.selection);
        self.note.clone_from(&other.note);
        self.is_derived_current = false;
    }
}
