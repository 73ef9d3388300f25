//! The parts of a [`ListFigure`].

use std::ops::Range;

use serde::Serialize;

use crate::learn::player::stage::{Phrase, Span};

/// Events, beliefs, packets or the facts of a node: rows of cells, one of which is selected.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct ListFigure {
    pub name: String,
    /// A legend, or what was searched for.
    pub note: Phrase,
    /// The titles of the columns. Empty if they need none.
    pub headings: Vec<Cell>,
    /// The rows around the selected one, enough for any screen.
    pub rows: Vec<ListRow>,
    /// The numbers of further rows before and after `rows`.
    pub above: usize,
    pub below: usize,
    /// The ids of the selected row and of its neighbours. They are values for `Cue::row`.
    pub selected: Option<usize>,
    pub previous: Option<usize>,
    pub next: Option<usize>,
    /// Explains the selected row, or says why there are no rows.
    pub caption: Vec<Span>,
}

/// The cells of all rows are aligned, except that the last cell of a row takes the rest of it.
pub(crate) type Cell = Vec<Span>;

#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct ListRow {
    /// Stays the same while time passes.
    pub id: usize,
    /// When it happened, in microseconds since the deployment was formed.
    pub at: Option<i64>,
    /// That time in words, or nothing.
    pub time: String,
    pub thread: Option<Thread>,
    pub cells: Vec<Cell>,
}

/// A row's piece of the line that joins the selected event to its causes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Thread {
    /// The earliest cause.
    First,
    Cause,
    /// The line passes a row that is not a cause.
    Passing,
    /// The selected event.
    Effect,
}

impl ListFigure {
    pub fn selected_row(&self) -> Option<&ListRow> {
        self.rows.iter().find(|row| Some(row.id) == self.selected)
    }

    /// Returns the indexes of at most `room` rows that include the selected one. Most of them come
    /// before it, because its causes do.
    pub fn window(&self, room: usize) -> Range<usize> {
        let selected = self.rows.iter().position(|row| Some(row.id) == self.selected);
        window(self.rows.len(), selected.unwrap_or(0), room)
    }
}

pub(super) fn window(count: usize, selected: usize, room: usize) -> Range<usize> {
    let end = (selected + 1 + room / 4).max(room).min(count);
    end.saturating_sub(room)..end
}
