//! Draws a list: a title, perhaps headings, and the rows around the selected one.

use ratatui::layout::{Position, Rect};

use super::{StageCanvas, columns, span_columns};
use crate::player::stage::{Cell, ListFigure, Span, Thread};
use crate::tui::theme::Ink;

/// The blank columns between cells.
const GAP: u16 = 2;
/// The columns for the line of causes and the mark of the selected row.
const THREAD_COLUMNS: u16 = 3;

/// Returns the rows that show the whole list, with its title. It can be drawn in fewer.
pub(super) fn rows(list: &ListFigure) -> u16 {
    head_rows(list) + list.rows.len() as u16
}

fn head_rows(list: &ListFigure) -> u16 {
    1 + u16::from(!list.headings.is_empty())
}

fn visible(list: &ListFigure, area: Rect) -> Vec<usize> {
    list.shown_rows(area.height.saturating_sub(head_rows(list)).into())
}

/// Returns the id of the row that is drawn at a position.
pub(super) fn row_at(list: &ListFigure, area: Rect, at: Position) -> Option<usize> {
    let offset = at.y.checked_sub(area.y + head_rows(list)).filter(|_| area.contains(at))?;
    visible(list, area).get(usize::from(offset)).map(|&index| list.rows[index].id)
}

/// Draws the list. The title leaves `tab_columns` free at the right end of its row.
pub(super) fn draw(list: &ListFigure, canvas: &mut StageCanvas<'_>, area: Rect, tab_columns: u16) {
    if area.is_empty() {
        return;
    }
    let title = Rect { width: area.width.saturating_sub(tab_columns), height: 1, ..area };
    canvas.title(title, &list.name, Some(&list.note), false);
    let shown = visible(list, area);
    let rows = Vec::from_iter(shown.iter().map(|&index| &list.rows[index]));
    let time_columns = rows.iter().map(|row| columns(&row.time)).max().unwrap_or(0);
    let thread_x = if time_columns == 0 { area.x } else { area.x + time_columns + GAP };
    let widths = column_widths(rows.iter().map(|row| &row.cells).chain([&list.headings]));
    let left = thread_x + if time_columns == 0 { GAP } else { THREAD_COLUMNS + 1 };
    // The last column is for the scroll bar.
    let cells_at = |y: u16| Rect::new(left, y, area.right().saturating_sub(left + 1), 1);
    if area.height > 1 {
        draw_cells(&list.headings, &widths, canvas, cells_at(area.y + 1), false);
    }

    let top = area.y + head_rows(list);
    for (y, row) in (top..).zip(&rows) {
        let is_selected = Some(row.id) == list.selected;
        canvas.text(area.x + time_columns - columns(&row.time), y, &row.time, Ink::Faint);
        let thread = row.thread.map_or("", thread_sign);
        let mark_x = canvas.text(thread_x, y, thread, Ink::Warn);
        draw_cells(&row.cells, &widths, canvas, cells_at(y), is_selected);
        if is_selected {
            canvas.sign(mark_x, y, '▸', if thread.is_empty() { Ink::Strong } else { Ink::Warn });
            canvas.shade(Rect { y, height: 1, ..area });
        }
    }
    let bar = Rect::new(area.right() - 1, top, 1, rows.len() as u16);
    let total = list.above + list.rows.len() + list.below;
    let first = shown.last().map_or(0, |last| last + 1 - shown.len());
    draw_scroll_bar(canvas, bar, list.above + first, total);
}

fn thread_sign(thread: Thread) -> &'static str {
    match thread {
        Thread::First => "╭",
        Thread::Cause => "├",
        Thread::Passing => "│",
        Thread::Effect => "╰",
    }
}

fn column_widths<'a>(rows: impl Iterator<Item = &'a Vec<Cell>>) -> Vec<u16> {
    let mut widths = Vec::new();
    for cells in rows {
        let aligned = &cells[..cells.len().saturating_sub(1)];
        widths.resize(widths.len().max(aligned.len()), 0);
        for (width, cell) in widths.iter_mut().zip(aligned) {
            *width = span_columns(cell).max(*width);
        }
    }
    widths
}

fn draw_cells(cells: &[Cell], widths: &[u16], canvas: &mut StageCanvas<'_>, row: Rect, bold: bool) {
    let mut left = row.x;
    for (index, cell) in cells.iter().enumerate() {
        let mut x = left;
        for span in clipped(cell, row.right().saturating_sub(left)) {
            let style = canvas.theme.style(span.ink);
            let is_bold = bold && span.ink != Ink::Faint || matches!(span.ink, Ink::Node(_));
            x = canvas.styled(x, row.y, &span.text, if is_bold { style.bold() } else { style });
        }
        left += widths.get(index).map_or(0, |width| width + GAP);
    }
}

/// Cuts a cell to `room` columns, with an ellipsis.
fn clipped(cell: &[Span], room: u16) -> Vec<Span> {
    if span_columns(cell) <= room {
        return cell.to_vec();
    }
    let mut spans = Vec::new();
    let Some(mut left) = room.checked_sub(1) else { return spans };
    for span in cell {
        let mut text = span.text.clone();
        while columns(&text) > left {
            text.pop();
        }
        left -= columns(&text);
        if text.len() < span.text.len() {
            spans.push(Span::new(text + "…", span.ink));
            break;
        }
        spans.push(span.clone());
    }
    spans
}

/// Shows where the rows from `first` on lie among all rows, unless all of them are on the screen.
fn draw_scroll_bar(canvas: &mut StageCanvas<'_>, bar: Rect, first: usize, total: usize) {
    let height = usize::from(bar.height);
    if height == 0 || total <= height {
        return;
    }
    let length = (height * height / total).max(1);
    let start = (first * (height - length)).div_ceil(total - height);
    canvas.fill(bar, '│', canvas.theme.style(Ink::Faint).dim());
    let thumb = Rect { y: bar.y + start as u16, height: length as u16, ..bar };
    canvas.fill(thumb, '┃', canvas.theme.style(Ink::Faint));
}
