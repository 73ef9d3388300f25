//! The figures that are lists: events, beliefs, packets and the facts of a node.

mod parts;

pub(crate) use parts::{Cell, ListFigure, ListRow, Thread};

use super::{Cue, Phrase, Scene, Span};
use crate::learn::player::{ink::Ink, text};
use crate::scenario::lesson::main_figure::MainFigure;
use engine::base::Id;
use engine::trace::Level;

/// The most rows that a frame holds.
const MAX_ROWS: usize = 60;

impl Scene<'_> {
    /// Returns the list that the cue asks for, if it asks for one.
    pub fn list_figure(&self, cue: &Cue) -> Option<ListFigure> {
        if cue.figure == MainFigure::Failover {
            return None;
        }
        let events = self.events_since(self.formed_at()).iter().enumerate();
        let events = Vec::from_iter(events.filter(|(_, it)| it.fact.level() == Level::Headline));
        let chosen = events.iter().position(|(id, _)| Some(*id) == cue.row);
        let selected = chosen.unwrap_or(events.len().saturating_sub(1));
        let shown = parts::window(events.len(), selected, MAX_ROWS);
        let mut rows = Vec::new();
        for &(id, event) in &events[shown.clone()] {
            let at = self.relative(event.at);
            let actor = Span::new(self.name(event.host.index()), self.colour(event.host.index()));
            let words = Span::new(text::describe(self.timeline, event, self.lang), Ink::Text);
            let cells = vec![vec![actor], vec![words]];
            rows.push(ListRow {
                id,
                at: Some(at),
                time: text::seconds(at, 3),
                thread: None,
                cells,
            });
        }
        let id_at = |index: usize| events.get(index).map(|(id, _)| *id);
        Some(ListFigure {
            name: cue.figure.name().get(self.lang).into(),
            note: Phrase::new(cue.search.clone(), Ink::Faint),
            headings: Vec::new(),
            rows,
            above: shown.start,
            below: events.len() - shown.end,
            selected: id_at(selected),
            previous: selected.checked_sub(1).and_then(id_at),
            next: id_at(selected + 1),
            caption: Vec::new(),
        })
    }
}
