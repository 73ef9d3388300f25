//! Puts text on the screen.

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::{Modifier, Style};

use crate::player::stage::{Phrase, Span};
use crate::tui::lesson::wrap::width;
use crate::tui::theme::{Ink, Theme};

/// A line of text, with a mark in the margin if the lesson points at it.
#[derive(Clone, Debug, Default)]
pub(super) struct MarkedLine {
    pub spans: Vec<Span>,
    pub lit: bool,
}

/// A buffer that ignores whatever falls outside it.
pub(super) struct StageCanvas<'a> {
    pub buffer: &'a mut Buffer,
    pub theme: Theme,
}

impl StageCanvas<'_> {
    /// Writes text, and returns the column after it.
    pub fn styled(&mut self, x: u16, y: u16, text: &str, style: Style) -> u16 {
        if !self.buffer.area.contains(Position { x, y }) {
            return x;
        }
        self.buffer.set_stringn(x, y, text, usize::MAX, Style::reset().patch(style)).0
    }

    pub fn text(&mut self, x: u16, y: u16, text: &str, ink: Ink) -> u16 {
        self.styled(x, y, text, self.theme.style(ink))
    }

    pub fn sign(&mut self, x: u16, y: u16, sign: char, ink: Ink) {
        self.text(x, y, sign.encode_utf8(&mut [0; 4]), ink);
    }

    /// Writes text that stands out if it is `lit`, even without colours.
    pub fn label(&mut self, x: u16, y: u16, text: &str, ink: Ink, lit: bool) -> u16 {
        let highlight = self.theme.solid(Ink::Voice).bold();
        self.styled(x, y, text, if lit { highlight } else { self.theme.style(ink) })
    }

    pub fn spans(&mut self, mut x: u16, y: u16, spans: &[Span]) -> u16 {
        for span in spans {
            x = self.text(x, y, &span.text, span.ink);
        }
        x
    }

    pub fn fill(&mut self, area: Rect, sign: char, style: Style) {
        let row = sign.to_string().repeat(usize::from(area.width));
        for y in area.y..area.bottom() {
            self.styled(area.x, y, &row, style);
        }
    }

    /// Puts a faint ground behind what has been drawn, except behind solid blocks.
    pub fn shade(&mut self, area: Rect) {
        for at in area.intersection(self.buffer.area).positions() {
            let cell = &mut self.buffer[at];
            if !cell.modifier.contains(Modifier::REVERSED) {
                cell.bg = self.theme.panel();
            }
        }
    }

    /// Whether nothing has been drawn in an area, nor right before it.
    pub fn is_blank(&self, area: Rect) -> bool {
        let symbol = |at: Position| self.buffer.cell(at).map(|cell| cell.symbol());
        let before = Position { x: area.x.saturating_sub(1), y: area.y };
        area.positions().all(|at| symbol(at) == Some(" ")) && symbol(before).map(width) < Some(2)
    }

    /// Writes the name of a part and a note on it, and fills the rest of the row with a rule.
    pub fn title(&mut self, row: Rect, name: &str, note: Option<&Phrase>, lit: bool) {
        let mut x = self.label(row.x, row.y, name, Ink::Strong, lit) + 1;
        if let Some(note) = note
            && let Some(text) = fitting(note, row.right().saturating_sub(x))
            && !text.is_empty()
        {
            x = self.text(x, row.y, text, note.ink) + 1;
        }
        let rule = Rect { x, width: row.right().saturating_sub(x), height: 1, ..row };
        self.fill(rule, '─', self.theme.style(Ink::Faint).dim());
    }

    /// Marks a row that the lesson points at, in the margin to the left of `area`.
    pub fn mark_margin(&mut self, area: Rect, y: u16) {
        self.sign(area.x.saturating_sub(1), y, '▌', Ink::Voice);
    }

    pub fn lines(&mut self, area: Rect, lines: &[MarkedLine]) {
        for (y, line) in (area.y..area.bottom()).zip(lines) {
            self.spans(area.x, y, &line.spans);
            if line.lit {
                self.mark_margin(area, y);
            }
        }
    }
}

pub(super) fn columns(text: &str) -> u16 {
    width(text).min(usize::from(u16::MAX)) as u16
}

pub(super) fn span_columns(spans: &[Span]) -> u16 {
    spans.iter().map(|span| columns(&span.text)).sum()
}

/// Returns the longest form of a phrase that fits into `room` columns.
pub(super) fn fitting(phrase: &Phrase, room: u16) -> Option<&str> {
    phrase.forms.iter().map(String::as_str).find(|form| columns(form) <= room)
}
