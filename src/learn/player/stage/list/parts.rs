//! The parts of a [`ListFigure`].

use std::ops::Range;

use serde::Serialize;

use crate::player::stage::{Phrase, Span};

/// The most rows that a frame holds.
const MAX_ROWS: usize = 60;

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
    /// Whether the list has chosen an event itself.
    #[serde(skip)]
    pub is_following: bool,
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
    /// Returns a list without a caption. `row` is only called for the indexes near `selected`.
    pub(super) fn new(
        name: String,
        note: Phrase,
        ids: &[usize],
        selected: usize,
        row: impl FnMut(usize) -> ListRow,
    ) -> ListFigure {
        let kept = window(ids.len(), selected, MAX_ROWS);
        ListFigure {
            name,
            note,
            headings: Vec::new(),
            above: kept.start,
            below: ids.len() - kept.end,
            rows: kept.map(row).collect(),
            selected: ids.get(selected).copied(),
            previous: selected.checked_sub(1).map(|index| ids[index]),
            next: ids.get(selected + 1).copied(),
            caption: Vec::new(),
            is_following: false,
        }
    }

    pub fn selected_row(&self) -> Option<&ListRow> {
        self.rows.iter().find(|row| Some(row.id) == self.selected)
    }

    /// Returns the indexes of at most `room` rows, which include the selected one. A list that
    /// follows the run leaves out other events to show all causes.
    pub fn shown_rows(&self, room: usize) -> Vec<usize> {
        let selected = self.rows.iter().position(|row| Some(row.id) == self.selected);
        let mut near = window(self.rows.len(), selected.unwrap_or(0), room);
        if self.is_following {
            let first_cause = self.rows.iter().position(|row| row.thread.is_some());
            near.start = near.start.min(first_cause.unwrap_or(near.start));
        }
        let mut shown = Vec::from_iter(near);
        while shown.len() > room {
            let is_passed = |&index: &usize| self.rows[index].thread == Some(Thread::Passing);
            let is_later = |&index: &usize| Some(index) > selected;
            let spare = shown.iter().position(is_passed).or(shown.iter().rposition(is_later));
            // The first cause is the fault, which matters more than the step after it.
            shown.remove(spare.unwrap_or(usize::from(room > 1)));
        }
        shown
    }
}

/// Returns at most `room` of `count` indexes. Most of them come before the selected one.
fn window(count: usize, selected: usize, room: usize) -> Range<usize> {
    let end = (selected + 1 + room / 4).max(room).min(count);
    end.saturating_sub(room)..end
}
