//! A line of a user's file, with carets under the part that is wrong.

use unicode_width::UnicodeWidthChar as _;

use super::escape::acts;

/// The width of a message or report that is not printed to a terminal.
pub const DEFAULT_WIDTH: usize = 80;
/// What both lines of an excerpt begin with.
pub const MARGIN: &str = "  | ";
const ELLIPSIS: &str = "...";
/// The columns for the line itself, if neither of its ends is cut.
const LINE_WIDTH: usize = DEFAULT_WIDTH - MARGIN.len();

/// Returns two lines for a message: `line`, and carets under its `length` characters from index
/// `start`. A line that is too wide is cut to the part around them.
pub fn excerpt(line: &str, start: usize, length: usize) -> String {
    let harmless = |c: char| if c == '\t' || acts(c) { ' ' } else { c };
    let chars: Vec<char> = line.trim_end_matches([' ', '\r']).chars().map(harmless).collect();
    let start = start.min(chars.len());
    let end = (start + length).min(chars.len());

    let mut from = 0;
    let mut head = "";
    if columns(&chars) >= LINE_WIDTH && columns(&chars[..start]) > LINE_WIDTH / 2 + ELLIPSIS.len() {
        from = start - count_fitting(chars[..start].iter().rev(), LINE_WIDTH / 2);
        head = ELLIPSIS;
    }
    let mut to = chars.len();
    let mut tail = "";
    // The last column is kept for a caret after the end of the line.
    if head.len() + columns(&chars[from..]) >= LINE_WIDTH {
        to = from + count_fitting(chars[from..].iter(), LINE_WIDTH - head.len() - ELLIPSIS.len());
        tail = ELLIPSIS;
    }
    let text: String = chars[from..to].iter().collect();
    let gap = " ".repeat(head.len() + columns(&chars[from..start.min(to)]));
    let carets = "^".repeat(columns(&chars[start.min(to)..end.min(to)]).max(1));
    format!("{MARGIN}{head}{text}{tail}\n{MARGIN}{gap}{carets}")
}

fn columns(chars: &[char]) -> usize {
    chars.iter().map(|c| c.width().unwrap_or(0)).sum()
}

/// Returns how many of the characters fit in `room` columns. Invisible ones count as one column, so
/// that a flood of them is cut too.
fn count_fitting<'a>(chars: impl Iterator<Item = &'a char>, room: usize) -> usize {
    let mut used = 0;
    let fits = |c: &&char| {
        used += c.width().unwrap_or(0).max(1);
        used <= room
    };
    chars.take_while(fits).count()
}

#[cfg(test)]
mod tests {
    use unicode_width::UnicodeWidthStr as _;

    use super::*;

    #[test]
    fn carets_are_under_the_marked_part_of_any_line() {
        for filler in ["a", "主"] {
            for before in 0..100 {
                for after in [0, 1, 30, 200] {
                    let line = format!("{}X节{}", filler.repeat(before), filler.repeat(after));
                    let shown = excerpt(&line, before, 2);
                    let (text, carets) = shown.split_once('\n').expect("two lines");
                    let (left, _) = text.split_once('X').expect("the marked part is shown");
                    assert_eq!(carets.find('^'), Some(left.width()), "{shown}");
                    assert_eq!(carets.matches('^').count(), 3, "{shown}");
                    assert!(text.width() <= DEFAULT_WIDTH, "{shown}");
                }
            }
        }
    }
}
