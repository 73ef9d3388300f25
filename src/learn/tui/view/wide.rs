//! Keeps wide characters from leaving holes in the background when they are overwritten.

use ratatui::{buffer::Buffer, style::Modifier};

use crate::tui::lesson::wrap::width;

/// Marks each cell that a wide character covers, so that it differs from every visible cell.
///
/// A terminal erases both halves of a wide character when one is overwritten. ratatui redraws the
/// other half only if its cell has changed, and an unmarked one equals a blank on the same ground.
pub fn mark_covered_cells(buffer: &mut Buffer) {
    let mut is_covered = false;
    for cell in &mut buffer.content {
        if is_covered {
            cell.modifier.insert(Modifier::HIDDEN);
        }
        is_covered = !is_covered && cell.symbol().len() > 1 && width(cell.symbol()) > 1;
    }
}

#[cfg(test)]
mod tests {
    use ratatui::style::{Color, Style};

    use super::*;

    fn card(text: &str) -> Buffer {
        let mut buffer = Buffer::with_lines([text]);
        buffer.set_style(buffer.area, Style::new().bg(Color::DarkGray));
        mark_covered_cells(&mut buffer);
        buffer
    }

    #[test]
    fn redraws_the_half_that_is_left_when_text_moves_by_one_cell() {
        let before = card(" 副本 ");
        let after = card("副本  ");
        assert!(before.diff(&after).iter().any(|(x, ..)| *x == 4));
    }
}
