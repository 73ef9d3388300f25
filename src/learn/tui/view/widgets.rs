//! The pieces that popups and lists are drawn with.

use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::{Block, Clear};
use ratatui::{Frame, layout::Rect};

use crate::tui::model::Model;
use crate::tui::theme::{Ink, Theme};
use support::ProgressTrack;

/// Returns a progress bar `cells` wide, filled to `part / whole`.
pub fn bar(m: &Model, part: u64, whole: u64, cells: u16, ink: Ink) -> Vec<Span<'static>> {
    let ProgressTrack { filled, empty } = ProgressTrack::new(part, whole, cells.into());
    vec![m.theme.span(filled, ink), m.theme.span(empty, Ink::Faint)]
}

/// Returns the part of a row from column `x` on.
pub fn from_column(row: Rect, x: u16) -> Rect {
    Rect { x, width: row.right().saturating_sub(x), ..row }
}

/// Writes text to one row of `area`, truncating it at the edge.
pub fn put(frame: &mut Frame<'_>, area: Rect, row: u16, text: &str, style: Style) {
    if row < area.height {
        let y = area.y + row;
        frame.buffer_mut().set_stringn(area.x, y, text, usize::from(area.width), style);
    }
}

/// Writes a styled line to one row of `area`.
pub fn put_line<'a>(frame: &mut Frame<'_>, area: Rect, row: u16, line: impl Into<Line<'a>>) {
    if row < area.height {
        frame.render_widget(line.into(), Rect { y: area.y + row, height: 1, ..area });
    }
}

/// Clears an area for a popup, including any wide characters that straddle its left edge.
pub fn clear(frame: &mut Frame<'_>, area: Rect) {
    frame.render_widget(Clear, area);
    let Some(left) = area.x.checked_sub(1) else { return };
    for y in area.y..area.bottom() {
        let cell = &mut frame.buffer_mut()[(left, y)];
        if Span::raw(cell.symbol()).width() > 1 {
            cell.set_char(' ');
        }
    }
}

/// Draws an empty popup in the middle of an area and returns its content area.
pub fn popup(
    theme: Theme,
    frame: &mut Frame<'_>,
    area: Rect,
    (width, height): (u16, u16),
    name: &str,
) -> Rect {
    let width = width.min(area.width);
    let height = height.min(area.height);
    let x = area.x + (area.width - width) / 2;
    let y = area.y + (area.height - height) / 2;
    let outline = Rect::new(x, y, width, height);
    clear(frame, outline);
    let block = Block::bordered()
        .border_style(theme.style(Ink::Faint))
        .title(theme.line(format!(" {name} "), Ink::Accent));
    let inside = block.inner(outline);
    frame.render_widget(block, outline);
    inside
}
