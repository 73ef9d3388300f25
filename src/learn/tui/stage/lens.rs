//! Draws the slot that is the subject between its neighbours, each as wide as a word.

use ratatui::layout::Rect;

use super::{StageCanvas, columns, map};
use crate::player::stage::{LensCell, SlotLens};
use crate::tui::{theme::Ink, view::shorten};

/// The columns of a neighbour, and of each node that holds keys of the subject.
const CELL_WIDTH: u16 = 7;
const PART_WIDTH: u16 = 17;
/// The title, the numbers and the owners.
pub(super) const LEAST_ROWS: u16 = 3;

pub(super) fn rows(lens: &SlotLens) -> u16 {
    let keys = lens.parts.iter().map(|part| part.keys.len()).max().unwrap_or(0);
    LEAST_ROWS + if lens.believer.is_empty() { keys as u16 } else { 1 }
}

pub(super) fn draw(lens: &SlotLens, canvas: &mut StageCanvas<'_>, area: Rect) {
    if area.height < LEAST_ROWS {
        return;
    }
    canvas.title(area, &lens.name, lens.title.as_ref(), false);
    let owners = area.y + LEAST_ROWS - 1;
    let mut x = area.x;
    if !lens.believer.is_empty() && area.height > LEAST_ROWS {
        x = canvas.text(x, owners + 1, &lens.believer, Ink::Strong) + 1;
    }
    let parts = if lens.believer.is_empty() { lens.parts.len().max(1) } else { 1 };
    let subject_width = PART_WIDTH * parts as u16;
    let room = (area.right() + 1).saturating_sub(x + subject_width);
    let reach = room / CELL_WIDTH / 2;
    x += (room - 2 * reach * CELL_WIDTH) / 2
        + reach.saturating_sub(lens.slot - lens.cells[0].slot) * CELL_WIDTH;
    for cell in lens.cells.iter().filter(|cell| cell.slot.abs_diff(lens.slot) <= reach) {
        let is_subject = cell.slot == lens.slot;
        let width = if is_subject { subject_width } else { CELL_WIDTH };
        let column = Rect { x, y: owners, width: width - 1, height: area.bottom() - owners };
        let number = if is_subject { format!("▼ {}", cell.slot) } else { cell.slot.to_string() };
        let ink = if is_subject { Ink::Strong } else { Ink::Faint };
        canvas.text(x + (column.width - columns(&number)) / 2, owners - 1, &number, ink);
        draw_cell(cell, canvas, column);
        if is_subject && lens.believer.is_empty() {
            draw_parts(lens, cell, canvas, column);
        }
        x += width;
    }
}

/// Draws the owner, and below it the one that somebody believes in.
fn draw_cell(cell: &LensCell, canvas: &mut StageCanvas<'_>, column: Rect) {
    let row = Rect { height: 1, ..column };
    map::fill(cell.fill, &cell.owner, canvas, row);
    map::name_owner(cell.fill, &cell.owner, canvas, row);
    if column.height > 1
        && let Some(believed) = &cell.believed
    {
        let text = shorten(&believed.text, row.width.into());
        canvas.text(row.x + (row.width - columns(&text)) / 2, row.y + 1, &text, believed.ink);
        canvas.shade(Rect { y: row.y + 1, ..row });
    }
}

/// Divides the subject among the nodes that hold its keys.
fn draw_parts(lens: &SlotLens, cell: &LensCell, canvas: &mut StageCanvas<'_>, column: Rect) {
    for (index, part) in (0..).zip(&lens.parts) {
        let x = column.x + index * PART_WIDTH;
        let head = Rect { x, width: PART_WIDTH.min(column.right() - x), height: 1, ..column };
        map::fill(cell.fill, &part.holder, canvas, head);
        map::name_owner(cell.fill, &part.holder, canvas, head);
        if index > 0 {
            canvas.styled(x, head.y, "→", canvas.theme.solid(part.holder.ink));
        }
        for (y, key) in (head.y + 1..column.bottom()).zip(&part.keys) {
            canvas.text(x + 1, y, &shorten(key, usize::from(PART_WIDTH - 2)), Ink::Text);
        }
    }
    canvas.shade(column);
}
