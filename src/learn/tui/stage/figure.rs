//! Turns figures into lines: labels, gauges and texts in three columns.

use super::{MarkedLine, columns, span_columns};
use crate::player::stage::{FULL_LENGTH, Figure, FigureRow, FigureShape, Segment, Span, Texture};
use crate::player::text::padded;
use crate::tui::{lesson::wrap::wrap, theme::Ink};

/// The blank columns after a label, a gauge or a cell of a table.
const GAP: u16 = 2;
/// Text wraps at no fewer columns, even if that overflows.
const MIN_TEXT: u16 = 10;
const MIN_BAR: u16 = 12;
const MAX_BAR: u16 = 50;
/// The room that a bar leaves for its text, so that it keeps its length while numbers change.
const TEXT_BESIDE_BAR: u16 = 30;
/// What stands between the sides of a figure.
const WALL: &str = " ┃ ";
/// A cell of a timer, from empty to full.
const TIMER_LEVELS: [char; 6] = ['▁', '▂', '▃', '▄', '▅', '▆'];

/// The widths of a row, and of the label and the bar in it. The text gets the rest.
#[derive(Clone, Copy)]
struct RowWidths {
    total: u16,
    label: u16,
    bar: u16,
}

impl RowWidths {
    /// Returns the widths that align all rows of a figure.
    fn of(figure: &Figure, total: u16) -> RowWidths {
        let mut label = GAP;
        let mut text = TEXT_BESIDE_BAR;
        for row in &figure.rows {
            label = label.max(columns(&row.label) + GAP);
            text = text.max(span_columns(&row.text));
        }
        let bar = total.saturating_sub(label + GAP + text).clamp(MIN_BAR, MAX_BAR);
        RowWidths { total, label, bar }
    }

    /// Returns the widths for a label that the text follows directly.
    fn of_paragraph(row: &FigureRow, total: u16) -> RowWidths {
        RowWidths { total, label: columns(&row.label) + 1, bar: 0 }
    }

    fn after_label(self) -> u16 {
        self.total.saturating_sub(self.label)
    }
}

fn blank(width: u16) -> Span {
    Span::new(" ".repeat(width.into()), Ink::Text)
}

pub(super) fn lines(figure: &Figure, width: u16) -> Vec<MarkedLine> {
    let widths = RowWidths::of(figure, width);
    let rows = match figure.shape {
        FigureShape::Rows => figure.rows.iter().flat_map(|row| row_lines(row, widths)).collect(),
        FigureShape::SideBySide => side_by_side(&figure.rows, width),
        FigureShape::Table => table(&figure.rows, widths),
    };
    rows.into_iter().map(|spans| MarkedLine { spans, lit: figure.lit }).collect()
}

/// Gives each row a column, with a wall between them.
fn side_by_side(rows: &[FigureRow], width: u16) -> Vec<Vec<Span>> {
    let count = rows.len() as u16;
    let share = (width + columns(WALL)) / count - columns(WALL);
    let paragraph = |row: &FigureRow| row_lines(row, RowWidths::of_paragraph(row, share));
    let paragraphs: Vec<Vec<Vec<Span>>> = rows.iter().map(paragraph).collect();
    let mut lines = Vec::new();
    for y in 0..paragraphs.iter().map(Vec::len).max().unwrap_or(0) {
        let mut spans: Vec<Span> = Vec::new();
        for (index, paragraph) in paragraphs.iter().enumerate() {
            let mut part = paragraph.get(y).cloned().unwrap_or_default();
            if let Some(last) = part.last_mut() {
                last.text.truncate(last.text.trim_end().len());
            }
            let used = span_columns(&part);
            spans.extend(part);
            if index + 1 < paragraphs.len() {
                spans.push(blank(share.saturating_sub(used)));
                spans.push(Span::new(WALL, Ink::Bad));
            }
        }
        lines.push(spans);
    }
    lines
}

/// Aligns the spans of all rows. The bars get the room that is left.
fn table(rows: &[FigureRow], widths: RowWidths) -> Vec<Vec<Span>> {
    let mut cells = vec![GAP; rows[0].text.len()];
    for row in rows {
        for (cell, span) in cells.iter_mut().zip(&row.text) {
            *cell = (*cell).max(columns(&span.text) + GAP);
        }
    }
    let bar = widths.after_label().saturating_sub(cells.iter().sum()).min(MAX_BAR);
    let mut lines = Vec::new();
    for row in rows {
        let mut line = vec![Span::new(padded(&row.label, widths.label.into()), Ink::Strong)];
        match &row.gauge {
            Some(gauge) if bar > 0 => line.extend(bar_spans(gauge, bar)),
            _ => line.push(blank(bar)),
        }
        for (span, &wide) in row.text.iter().zip(&cells) {
            line.push(Span::new(padded(&format!("  {}", span.text), wide.into()), span.ink));
        }
        lines.push(line);
    }
    lines
}

/// Returns the label and the gauge, with the text wrapped beside them.
fn row_lines(row: &FigureRow, widths: RowWidths) -> Vec<Vec<Span>> {
    let mut line = vec![Span::new(padded(&row.label, widths.label.into()), Ink::Strong)];
    if let Some(gauge) = &row.gauge {
        line.extend(bar_spans(gauge, widths.bar));
        line.push(blank(GAP));
    }
    let indent = span_columns(&line);
    let room = widths.total.saturating_sub(indent).max(MIN_TEXT);
    let mut lines = Vec::new();
    for mut piece in row.text.iter().flat_map(|span| pieces(span, room)) {
        let used = span_columns(&line) - indent;
        if used > 0 && used + columns(piece.text.trim_end()) > room {
            lines.push(line);
            line = vec![blank(indent)];
            piece.text = piece.text.trim_start().into();
        }
        line.push(piece);
    }
    lines.push(line);
    lines
}

/// Breaks up a span that is wider than a line. It keeps the blanks that separate it from the next.
fn pieces(span: &Span, room: u16) -> Vec<Span> {
    let (words, blanks) = span.text.split_at(span.text.trim_end().len());
    if columns(words) <= room {
        return vec![span.clone()];
    }
    let mut texts = wrap(&span.text, room.into());
    if let Some(last) = texts.last_mut() {
        last.push_str(blanks);
    }
    texts.into_iter().map(|text| Span::new(text, span.ink)).collect()
}

/// Returns a bar that fills cell by cell, each from the bottom.
pub(super) fn timer_bar(fill: u32, cells: u16) -> String {
    let per_cell = TIMER_LEVELS.len() as u32 - 1;
    let filled = fill * u32::from(cells) * per_cell / FULL_LENGTH;
    let level = |cell: u32| filled.saturating_sub(cell * per_cell).min(per_cell);
    (0..cells.into()).map(|cell| TIMER_LEVELS[level(cell) as usize]).collect()
}

/// Draws each cell as the gravest of the segments in it, so that a short one is not lost.
fn bar_spans(segments: &[Segment], cells: u16) -> Vec<Span> {
    let cells = u32::from(cells);
    let mut shown: Vec<Option<Segment>> = vec![None; cells as usize];
    let mut start = 0;
    for segment in segments.iter().filter(|segment| segment.length > 0) {
        let first = (start * cells / FULL_LENGTH).min(cells - 1);
        start += segment.length;
        let end = (start * cells).div_ceil(FULL_LENGTH).min(cells);
        for cell in &mut shown[first as usize..end as usize] {
            if cell.is_none_or(|other| other.texture < segment.texture) {
                *cell = Some(*segment);
            }
        }
    }
    let span = |cell: Option<Segment>| match cell {
        Some(Segment { texture: Texture::Solid, ink, .. }) => Span::new('▆', ink),
        Some(Segment { texture: Texture::Hatched, ink, .. }) => Span::new('╱', ink),
        None => Span::new('·', Ink::Faint),
    };
    shown.into_iter().map(span).collect()
}
