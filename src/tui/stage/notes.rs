//! The figures and the transcript below the timeline: the rows that they need, and what fits.

use ratatui::layout::Rect;

use super::{MarkedLine, figure, transcript};
use crate::player::stage::{Gauge, StageFrame};
use crate::tui::model::{Ask, Model, Overlay};
use crate::tui::panel::Panel;

/// Below this height, empty rows between figures and replies would crowd out some of them.
const AIRY_NOTES_HEIGHT: u16 = 44;
/// The rows that the latest command gets before figures that nothing points at.
const LATEST_COMMAND_ROWS: usize = 4;

/// The notes, measured for a page. A note is lit if the lesson points at it.
pub(super) struct StageNotes<'a> {
    model: &'a Model,
    stage: &'a StageFrame,
    format: transcript::ExchangeFormat,
    pub lit_figure_rows: usize,
    lit_reply_rows: usize,
    pub latest_reply_rows: usize,
}

impl<'a> StageNotes<'a> {
    pub fn new(model: &'a Model, stage: &'a StageFrame, page: Rect) -> StageNotes<'a> {
        let width = page.width;
        let is_tight = page.height < AIRY_NOTES_HEIGHT;
        let format = transcript::ExchangeFormat { width, is_tight };
        let lit = stage.figures.iter().filter(|figure| figure.lit);
        StageNotes {
            model,
            stage,
            format,
            lit_figure_rows: figure::lines(lit, width, !is_tight).len(),
            lit_reply_rows: format.min_rows(&stage.transcript),
            latest_reply_rows: format.latest_rows(&stage.transcript),
        }
    }

    pub fn has_fresh_reply(&self) -> bool {
        self.stage.transcript.last().is_some_and(|exchange| exchange.is_fresh)
    }

    /// Whether the user is typing commands, so that their replies matter most.
    pub fn is_console(&self) -> bool {
        let is_open = matches!(self.model.overlay, Overlay::Asking(Ask::Console, _));
        self.model.panel == Panel::Console || is_open && !self.model.prompt_has_focus()
    }

    /// Returns the rows that take precedence over the hosts.
    pub fn lit_rows(&self) -> u16 {
        (self.above_lit_reply() + self.lit_reply_rows) as u16
    }

    /// Returns the rows that take precedence over a taller timeline.
    pub fn preferred_rows(&self) -> u16 {
        (self.above_lit_reply() + self.transcript_rows()) as u16
    }

    /// Returns the rows of the meters that nothing points at.
    pub fn meter_rows(&self) -> u16 {
        let rows =
            self.stage.figures.iter().filter(|figure| !figure.lit).flat_map(|figure| &figure.rows);
        rows.filter(|row| matches!(row.gauge, Some(Gauge::Meter { .. }))).count() as u16
    }

    /// Returns the rows of the latest command and its reply that do not fit.
    pub fn overflow(&self, rows: u16) -> u16 {
        ((self.with_gap(self.lit_figure_rows) + self.latest_reply_rows) as u16).saturating_sub(rows)
    }

    /// Adds the empty row that separates figures from replies.
    fn with_gap(&self, rows: usize) -> usize {
        if self.format.is_tight || rows == 0 { rows } else { rows + 1 }
    }

    fn above_lit_reply(&self) -> usize {
        if self.lit_reply_rows > 0 {
            self.with_gap(self.lit_figure_rows)
        } else {
            self.lit_figure_rows
        }
    }

    /// Returns the rows that the transcript gets before anything that nothing points at.
    fn transcript_rows(&self) -> usize {
        let latest = if self.is_console() {
            self.latest_reply_rows
        } else if self.has_fresh_reply() {
            self.latest_reply_rows.min(LATEST_COMMAND_ROWS)
        } else {
            0
        };
        latest.max(self.lit_reply_rows)
    }

    /// Returns the figures that fit, and below them as much of the transcript as fits.
    pub fn lines(&self, rows: usize) -> Vec<MarkedLine> {
        let mut lines = self.figure_lines(rows);
        if self.transcript_rows() > 0 {
            lines.resize(self.with_gap(lines.len()), MarkedLine::default());
        }
        let view = transcript::Viewport {
            format: self.format,
            rows: rows.saturating_sub(lines.len()),
            can_scroll: self.is_console(),
            lang: self.model.lang,
        };
        let scroll = if view.can_scroll { usize::from(self.model.scroll) } else { 0 };
        lines.extend(view.lines(&self.stage.transcript, scroll));
        lines
    }

    /// Returns the lit figures, and the others that leave the transcript its share of `rows`.
    fn figure_lines(&self, rows: usize) -> Vec<MarkedLine> {
        let figures = &self.stage.figures;
        let for_transcript = self.with_gap(self.transcript_rows());
        let draw = |added: &[usize]| {
            let all = figures.iter().enumerate();
            let shown = all.filter(|(index, figure)| figure.lit || added.contains(index));
            figure::lines(shown.map(|(_, figure)| figure), self.format.width, !self.format.is_tight)
        };
        // Neighbours align with each other, so a figure's height is known only beside the others.
        let mut added = Vec::new();
        for index in (0..figures.len()).filter(|&index| !figures[index].lit) {
            added.push(index);
            if draw(&added).len() + for_transcript > rows {
                added.pop();
            }
        }
        draw(&added)
    }
}
