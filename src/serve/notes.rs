//! Notes for the person who runs the deployment. Clients never see them, because replies stay as
//! they are in Redis.

use super::Server;
use crate::params::{ignored_in_command, without_effect};

impl Server {
    /// Sets the function that shows notes.
    pub(crate) fn show_notes(&mut self, show: fn(&str)) {
        self.show_note = show;
    }

    /// Shows a note, and writes it to the log of the node's program if there is one. Each text
    /// appears once, so it must not contain anything that a client can vary at will.
    pub(super) fn note(&mut self, node: Option<usize>, text: &str) {
        if self.notes.insert(text.to_string()) {
            (self.show_note)(text);
        }
        if let Some(node) = node {
            self.log_note(node, text);
        }
    }

    /// Adds a note for each directive without effect that the request sets.
    pub(super) fn note_ignored(&mut self, node: Option<usize>, request: &[impl AsRef<[u8]>]) {
        let Some((command, ignored)) = ignored_in_command(request) else { return };
        for directive in ignored {
            if let Some(text) = without_effect(command, &[directive], &mut Vec::new()) {
                self.note(node, &text);
            }
        }
    }
}
