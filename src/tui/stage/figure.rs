//! Turns figures into lines: labels, gauges and texts in three columns.

use super::{MarkedLine, columns};
use crate::player::stage::{
    FULL_LENGTH, Figure, FigureRow, FigureShape, Gauge, PeerTimer, Segment, Span,
};
use crate::player::text::padded;
use crate::tui::{lesson::wrap::wrap, theme::Ink};

const MIN_BAR: u16 = 12;
const MAX_BAR: u16 = 50;
/// The room that a bar leaves for its text, so that it keeps its length while numbers change.
const TEXT_BESIDE_BAR: u16 = 30;
/// A meter with more voters has no gaps between its dots.
const SPACED_VOTERS: usize = 7;
/// With more voters, each dot stands for several.
const MAX_DOTS: usize = 10;
/// What stands between the sides of a figure.
const WALL: &str = " ┃ ";
/// The narrowest and the widest bar of a timer, and the columns of its text.
const MIN_TIMER: u16 = 3;
const MAX_TIMER: u16 = 14;
const TIMER_TEXT: u16 = 7;
/// A cell of a timer, from empty to full.
const TIMER_LEVELS: [char; 6] = ['▁', '▂', '▃', '▄', '▅', '▆'];

/// Returns the lines of the figures. With `is_airy`, an empty line separates the larger ones.
pub(super) fn lines<'a>(
    figures: impl Iterator<Item = &'a Figure>,
    width: u16,
    is_airy: bool,
) -> Vec<MarkedLine> {
    let figures: Vec<&Figure> = figures.collect();
    let groups = figures.chunk_by(|a, b| is_aligned(a) && is_aligned(b));
    let mut lines = Vec::new();
    for group in groups {
        if is_airy && !lines.is_empty() {
            lines.push(MarkedLine::default());
        }
        let rows = || group.iter().flat_map(|figure| &figure.rows);
        let labels = rows().map(|row| columns(&row.label)).max().unwrap_or(0) + 2;
        let text = |row: &FigureRow| row.text.iter().map(|span| columns(&span.text)).sum::<u16>();
        let texts = rows().map(text).max().unwrap_or(0).max(TEXT_BESIDE_BAR);
        let bar = width.saturating_sub(labels + texts + 2).clamp(MIN_BAR, MAX_BAR);
        for figure in group {
            let rows = match figure.shape {
                FigureShape::Rows => {
                    figure.rows.iter().flat_map(|row| row_lines(row, labels, bar, width)).collect()
                }
                FigureShape::SideBySide => side_by_side(&figure.rows, width),
                FigureShape::Table => table(&figure.rows, labels, width),
            };
            lines.extend(rows.into_iter().map(|spans| MarkedLine { spans, lit: figure.lit }));
        }
    }
    lines
}

/// Figures of one row, such as two meters, are aligned with each other.
fn is_aligned(figure: &Figure) -> bool {
    let [row] = &figure.rows[..] else { return false };
    !matches!(row.gauge, Some(Gauge::Timers(_)))
}

/// Gives each row a column, with a wall between them.
fn side_by_side(rows: &[FigureRow], width: u16) -> Vec<Vec<Span>> {
    let count = rows.len() as u16;
    let share = (width + columns(WALL)) / count - columns(WALL);
    let paragraph = |row: &FigureRow| row_lines(row, columns(&row.label) + 1, 0, share);
    let paragraphs: Vec<Vec<Vec<Span>>> = rows.iter().map(paragraph).collect();
    let mut lines = Vec::new();
    for y in 0..paragraphs.iter().map(Vec::len).max().unwrap_or(0) {
        let mut spans: Vec<Span> = Vec::new();
        for (index, paragraph) in paragraphs.iter().enumerate() {
            let mut part = paragraph.get(y).cloned().unwrap_or_default();
            if let Some(last) = part.last_mut() {
                last.text.truncate(last.text.trim_end().len());
            }
            let used: u16 = part.iter().map(|span| columns(&span.text)).sum();
            spans.extend(part);
            if index + 1 < paragraphs.len() {
                spans.push(Span::new(" ".repeat(share.saturating_sub(used).into()), Ink::Text));
                spans.push(Span::new(WALL, Ink::Bad));
            }
        }
        lines.push(spans);
    }
    lines
}

/// Aligns the spans of all rows. The bars get the room that is left.
fn table(rows: &[FigureRow], labels: u16, width: u16) -> Vec<Vec<Span>> {
    let widest = |index: usize| rows.iter().map(|row| columns(&row.text[index].text)).max();
    let widths =
        Vec::from_iter((0..rows[0].text.len()).map(|index| widest(index).unwrap_or(0) + 2));
    let bar = width.saturating_sub(labels + widths.iter().sum::<u16>()).min(MAX_BAR);
    let mut lines = Vec::new();
    for row in rows {
        let mut line = vec![Span::new(padded(&row.label, labels.into()), Ink::Strong)];
        match &row.gauge {
            Some(gauge) if bar > 0 => line.extend(gauge_spans(gauge, bar, bar)),
            _ => line.push(Span::new(" ".repeat(bar.into()), Ink::Text)),
        }
        for (span, &wide) in row.text.iter().zip(&widths) {
            line.push(Span::new(padded(&format!("  {}", span.text), wide.into()), span.ink));
        }
        lines.push(line);
    }
    lines
}

fn row_lines(row: &FigureRow, labels: u16, bar: u16, width: u16) -> Vec<Vec<Span>> {
    let mut line = vec![Span::new(padded(&row.label, usize::from(labels)), Ink::Strong)];
    if let Some(gauge) = &row.gauge {
        line.extend(gauge_spans(gauge, bar, width.saturating_sub(labels)));
        line.push(Span::new("  ", Ink::Text));
    }
    let indent: u16 = line.iter().map(|span| columns(&span.text)).sum();
    let room = width.saturating_sub(indent).max(10);
    let mut lines = Vec::new();
    let mut used = 0;
    for span in &row.text {
        let wide = columns(span.text.trim_end());
        let mut parts = vec![span.text.clone()];
        if wide > room {
            parts = wrap(&span.text, usize::from(room));
            if let Some(last) = parts.last_mut() {
                last.push_str(&span.text[span.text.trim_end().len()..]);
            }
        }
        for mut part in parts {
            if used > 0 && used + columns(part.trim_end()) > room {
                let margin = Span::new(" ".repeat(usize::from(indent)), Ink::Text);
                lines.push(std::mem::replace(&mut line, vec![margin]));
                part = part.trim_start().into();
                used = 0;
            }
            used += columns(&part);
            line.push(Span::new(part, span.ink));
        }
    }
    lines.push(line);
    lines
}

fn gauge_spans(gauge: &Gauge, bar: u16, room: u16) -> Vec<Span> {
    match *gauge {
        Gauge::Timers(ref timers) => timer_spans(timers, room),
        Gauge::Bar(ref segments) => bar_spans(segments, bar),
        Gauge::Meter { count, needed, voters, ink } => {
            let voters = voters.max(needed);
            let dots = voters.min(MAX_DOTS);
            let gap = if dots <= SPACED_VOTERS { " " } else { "" };
            let mut spans = Vec::new();
            for dot in 0..dots {
                let is_given = dot < (count * dots).div_ceil(voters);
                let (sign, ink) = if is_given { ('●', ink) } else { ('○', Ink::Faint) };
                spans.push(Span::new(sign, ink));
                let is_hurdle = dot + 1 == (needed * dots).div_ceil(voters);
                spans.push(Span::new(if is_hurdle { "│" } else { gap }, Ink::Text));
            }
            spans
        }
    }
}

/// Gives each timer an equal share of the room. Their texts need a wide screen.
fn timer_spans(timers: &[PeerTimer], room: u16) -> Vec<Span> {
    let name = timers.iter().map(|timer| columns(&timer.name)).max().unwrap_or(0);
    let share = (room / timers.len() as u16).saturating_sub(name + 3);
    let text = if share >= 2 * TIMER_TEXT { TIMER_TEXT } else { 0 };
    let cells = (share - text).clamp(MIN_TIMER, MAX_TIMER);
    let mut spans = Vec::new();
    for timer in timers {
        spans.push(Span::new(format!("{} ", timer.name), Ink::Text));
        spans.push(Span::new(timer_bar(timer.fill, cells), timer.ink));
        if text > 0 {
            spans.push(Span::new(padded(&format!(" {}", timer.text), text.into()), timer.ink));
        }
        spans.push(Span::new("  ", Ink::Text));
    }
    spans
}

/// Returns a bar that fills cell by cell, each from the bottom.
pub(super) fn timer_bar(fill: u32, cells: u16) -> String {
    let per_cell = TIMER_LEVELS.len() as u32 - 1;
    let filled = fill * u32::from(cells) * per_cell / FULL_LENGTH;
    let level = |cell: u32| filled.saturating_sub(cell * per_cell).min(per_cell);
    (0..cells.into()).map(|cell| TIMER_LEVELS[level(cell) as usize]).collect()
}

/// Draws each cell as the gravest of the segments in it, so that a short one is not lost.
pub(super) fn bar_spans(segments: &[Segment], cells: u16) -> Vec<Span> {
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
        Some(segment) => Span::new(segment.texture.sign(), segment.ink),
        None => Span::new('·', Ink::Faint),
    };
    shown.into_iter().map(span).collect()
}
