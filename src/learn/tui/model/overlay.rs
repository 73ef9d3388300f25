//! The popups that are only there to be read.

use super::Model;
use crate::tui::keys::Action;
use crate::tui::view::help;

/// A page is this much shorter than the screen, for the borders and an overlap.
const PAGE_MARGIN: u16 = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Overlay {
    Help,
    Glossary,
}

impl Model {
    /// Returns the open popup, and the lines by which it has been scrolled.
    pub(crate) fn overlay(&self) -> Option<(Overlay, u16)> {
        self.overlay
    }

    pub(super) fn open_overlay(&mut self, overlay: Overlay) {
        self.overlay = Some((overlay, 0));
    }

    /// Scrolls the popup, or goes from the help to the glossary. Any other shortcut closes it.
    pub(super) fn act_on_overlay(&mut self, action: Action) {
        let Some((overlay, from)) = self.overlay.take() else { return };
        let (_, height) = self.size;
        let page = height.saturating_sub(PAGE_MARGIN);
        let to = match action {
            Action::Help if overlay == Overlay::Help => {
                self.open_overlay(Overlay::Glossary);
                return;
            }
            Action::Down => from + 1,
            Action::Up => from.saturating_sub(1),
            Action::ScrollDown => from + page,
            Action::ScrollUp => from.saturating_sub(page),
            _ => return,
        };
        self.overlay = Some((overlay, to.min(help::hidden_lines(self, overlay))));
    }
}
