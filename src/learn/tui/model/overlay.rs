//! Popups and prompts.

use crate::learn::tui::words::{self, Localized};

/// The kind of input prompt shown at the bottom of the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ask {
    GoTo,
    Search,
    Slot,
    Save,
    Name,
    Console,
}

impl Ask {
    pub fn question(self) -> Localized {
        match self {
            Ask::GoTo => words::GO_TO,
            Ask::Search => words::SEARCH,
            Ask::Slot => words::SLOT,
            Ask::Save => words::SAVE,
            Ask::Name => words::NAME,
            // The console displays the selected node's name instead of this prompt.
            Ask::Console => words::ASK_CONSOLE,
        }
    }
}

/// A popup or an input line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Overlay {
    None,
    /// The help. Position 0 is its first page, and the list of all keys starts at 1.
    Help(u16),
    Why,
    Panels,
    /// The menu of actions on the selected node.
    Acts,
    /// The user's actions, formatted as scenario steps.
    Steps,
    /// The glossary, with its scroll position in lines.
    Glossary(u16),
    Asking(Ask, String),
}

impl Overlay {
    // Positions of `Overlay::Help`.
    pub(crate) const FIRST_PAGE: u16 = 0;
    pub(crate) const ALL_KEYS: u16 = 1;

    /// Returns whether this overlay pauses playback so that the user doesn't miss anything. Every
    /// overlay does, except the list of an event's causes.
    pub(super) fn pauses_run(&self) -> bool {
        !matches!(self, Overlay::None | Overlay::Why)
    }

    pub(super) fn is_help(&self) -> bool {
        matches!(self, Overlay::Help(_) | Overlay::Glossary(_))
    }

    /// Returns whether letters are text or choices of a menu here.
    pub(super) fn takes_letters(&self) -> bool {
        matches!(self, Overlay::Asking(..) | Overlay::Panels | Overlay::Acts)
    }
}
