//! The figures and the transcript below the timeline: the rows that they need, and what fits.

use super::{MarkedLine, figure, transcript};
use crate::player::stage::{ShownExchange, StageFrame};
use crate::tui::model::Model;

pub(super) struct StageNotes<'a> {
    model: &'a Model,
    figures: Vec<MarkedLine>,
    exchanges: &'a [ShownExchange],
    format: transcript::ExchangeFormat,
}

impl<'a> StageNotes<'a> {
    pub fn new(model: &'a Model, stage: &'a StageFrame, width: u16) -> StageNotes<'a> {
        let figures = stage.figures.iter().flat_map(|it| figure::lines(it, width)).collect();
        StageNotes {
            model,
            figures,
            exchanges: &stage.transcript,
            format: transcript::ExchangeFormat { width },
        }
    }

    /// Returns the rows of what the lesson points at.
    pub fn lit_rows(&self) -> u16 {
        let figures = self.figures.iter().filter(|line| line.lit).count();
        (figures + self.format.min_rows(self.exchanges)) as u16
    }

    /// Returns the rows of the figures, and of the latest command with its whole reply.
    pub fn wanted_rows(&self) -> u16 {
        (self.figures.len() + self.format.latest_rows(self.exchanges)) as u16
    }

    /// Whether the user reads more in the console than fits into these rows.
    pub fn needs_screen(&self, rows: u16) -> bool {
        let is_long = self.wanted_rows() > rows;
        self.model.is_reading_replies() && (self.model.scroll() > 0 || self.has_asked() && is_long)
    }

    /// Returns the rows of all commands and replies that do not fit into these rows.
    pub fn hidden_rows(&self, rows: u16) -> u16 {
        (self.figures.len() + self.format.all_rows(self.exchanges)).saturating_sub(rows.into())
            as u16
    }

    fn has_asked(&self) -> bool {
        self.exchanges.last().is_some_and(|exchange| exchange.is_asked_for)
    }

    /// Returns the figures, and below them as much of the transcript as fits.
    pub fn lines(&self, rows: usize) -> Vec<MarkedLine> {
        let mut lines = self.figures.clone();
        lines.retain(|line| line.lit || usize::from(self.wanted_rows()) <= rows);
        let view = transcript::Viewport {
            format: self.format,
            rows: rows.saturating_sub(lines.len()),
            can_scroll: self.model.is_reading_replies(),
        };
        let scroll = if view.can_scroll { usize::from(self.model.scroll()) } else { 0 };
        lines.extend(view.lines(self.exchanges, scroll));
        lines
    }
}
