//! Line breaking for screens.

pub use support::width;

/// How much further than its line a continuation is indented.
const HANGING_INDENT: usize = 2;

/// Wraps text to at most `room` columns, with an empty line between paragraphs.
pub fn wrap(text: &str, room: usize) -> Vec<String> {
    support::wrap(text.trim_start_matches(' '), room)
}

/// Wraps a line of program output to `room` columns. Continuation lines are indented; for a table
/// row, they are aligned with its last column.
pub fn fold(text: &str, room: usize) -> Vec<String> {
    if width(text) <= room {
        return vec![text.to_string()];
    }
    let last_column = last_column(text, room);
    let (head, rest) = text.split_at(last_column.unwrap_or(indent_of(text)));
    let margin = width(head) + if last_column.is_some() { 0 } else { HANGING_INDENT };
    let mut lines = Vec::new();
    for line in wrap(rest, room.saturating_sub(margin)) {
        let start = if lines.is_empty() { head.to_string() } else { " ".repeat(margin) };
        lines.push(start + &line);
    }
    lines
}

fn indent_of(text: &str) -> usize {
    text.len() - text.trim_start().len()
}

/// Returns where the last column of a table row begins, if that leaves it a third of the room.
fn last_column(text: &str, room: usize) -> Option<usize> {
    const COLUMN_GAP: &str = "  ";
    let start = text.trim_end().rfind(COLUMN_GAP)? + COLUMN_GAP.len();
    let has_room = width(&text[..start]) * 3 <= room * 2;
    (has_room && start != indent_of(text)).then_some(start)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn indents_continued_output() {
        assert_eq!(fold("  short", 8), ["  short"]);
        assert_eq!(fold("one two three four", 10), ["one two", "  three", "  four"]);
        assert_eq!(fold("  one two three", 11), ["  one two", "    three"]);
        let table = ["kill NODE  it is", "           dead", "           now"];
        assert_eq!(fold("kill NODE  it is dead now", 17), table);
        assert_eq!(fold("0123456789abcdef", 10), ["01234567", "  89abcdef"]);
    }
}
