//! A list from which the user picks a row. The terminal and the page only lay it out.

use serde::Serialize;

use crate::player::stage::Span;

#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct Menu {
    pub title: String,
    /// The sentences above the rows.
    pub intro: String,
    /// How far the work has got that the rows wait for, in thousandths.
    pub progress: Option<u64>,
    pub rows: Vec<MenuRow>,
    /// The index of the highlighted row.
    pub chosen: usize,
    /// The paragraphs about that row. Commands are in backticks.
    pub details: Vec<Span>,
    pub pick: Option<MenuPick>,
    /// Whether the rows are goals to start on. Their `pick` gives a solution away.
    #[serde(skip)]
    pub has_goals: bool,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct MenuRow {
    pub text: String,
    /// A second line, which may be empty.
    pub summary: String,
    pub is_ticked: bool,
}

/// What can be done with the highlighted row.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct MenuPick {
    pub label: String,
    /// The console line that does it.
    pub line: String,
}
