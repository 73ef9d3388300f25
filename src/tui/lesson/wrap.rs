//! Line breaking for screens.

use crate::report;

/// Returns the width of `text` in columns.
pub fn width(text: &str) -> usize {
    report::wrap::width(text)
}

/// Wraps text to at most `room` columns, with an empty line between paragraphs.
pub fn wrap(text: &str, room: usize) -> Vec<String> {
    report::wrap::wrap(text.trim_start_matches(' '), room)
}

/// Wraps a line of program output to `room` columns. Continuation lines are indented; for a table
/// row, they are aligned with its last column.
pub fn fold(text: &str, room: usize) -> Vec<String> {
    if width(text) <= room {
        return vec![text.to_string()];
    }
    let indent = text.len() - text.trim_start().len();
    let column = text.trim_end().rfind("  ").map_or(indent, |at| at + 2);
    let column = if width(&text[..column]) * 3 <= room * 2 { column } else { indent };
    let (before, rest) = text.split_at(column);
    let hang = width(before) + if column == indent { 2 } else { 0 };
    let lines = wrap(rest, room.saturating_sub(hang));
    let begin = |i| if i == 0 { before.to_string() } else { " ".repeat(hang) };
    lines.into_iter().enumerate().map(|(i, line)| begin(i) + &line).collect()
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
