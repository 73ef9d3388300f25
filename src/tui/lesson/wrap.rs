//! Line breaking for English and Chinese. English is broken between words, Chinese between
//! characters. No line starts with a closing punctuation mark.

use ratatui::text::Span;

use crate::scenario::lesson::text::is_wide;

/// Returns the width of `text` in columns.
pub fn width(text: &str) -> usize {
    Span::raw(text).width()
}

/// Wraps text to at most `room` columns, with an empty line between paragraphs.
pub fn wrap(text: &str, room: usize) -> Vec<String> {
    let mut lines = Vec::new();
    for (i, paragraph) in text.split("\n\n").enumerate() {
        if i > 0 {
            lines.push(String::new());
        }
        let mut line = String::new();
        for piece in pieces(paragraph).into_iter().flat_map(|p| broken(p, room)) {
            let bare = if line.is_empty() { piece.trim_start() } else { piece };
            if !line.is_empty() && width(&line) + width(bare.trim_end()) > room {
                lines.push(std::mem::take(&mut line).trim_end().to_string());
                line.push_str(piece.trim_start());
            } else {
                line.push_str(bare);
            }
        }
        lines.push(line.trim_end().to_string());
    }
    lines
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

/// Breaks a word that is longer than a line.
fn broken(piece: &str, room: usize) -> Vec<&str> {
    let mut out = Vec::new();
    let (mut start, mut used) = (0, 0);
    for (at, c) in piece.trim_end().char_indices() {
        let w = width(c.encode_utf8(&mut [0; 4]));
        if used + w > room && at > start {
            out.push(&piece[start..at]);
            (start, used) = (at, 0);
        }
        used += w;
    }
    out.push(&piece[start..]);
    out
}

/// Whether `after` begins with the unit of the number that `before` ends with.
fn is_unit(before: &str, after: &str) -> bool {
    let word = after.split(|c: char| !c.is_ascii_alphabetic()).next().unwrap_or_default();
    before.trim_end().ends_with(|c: char| c.is_ascii_digit())
        && ["s", "ms", "kB", "MB"].contains(&word)
}

/// Splits text into unbreakable pieces: a word with its space, or a wide character with any
/// trailing punctuation.
fn pieces(text: &str) -> Vec<&str> {
    let mut out = Vec::new();
    let mut start = 0;
    let mut before: Option<char> = None;
    for (at, c) in text.char_indices() {
        let cut = before.is_some_and(|b| {
            let opens = "（“‘《【「".contains(b);
            let closes = "，。、；：？！）”’》】」…—".contains(c);
            (b == ' ' || is_wide(b) || is_wide(c))
                && c != ' '
                && !opens
                && !closes
                && !is_unit(&text[..at], &text[at..])
        });
        if cut {
            out.push(&text[start..at]);
            start = at;
        }
        before = Some(c);
    }
    // A single character is not left alone on the last line.
    let is_single = text[start..].chars().filter(|c| c.is_alphanumeric()).count() == 1;
    if is_single
        && text[start..].starts_with(is_wide)
        && let Some(before) = out.pop()
    {
        start -= before.len();
    }
    out.push(&text[start..]);
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn breaks_lines_by_the_rules_of_each_language() {
        assert_eq!(wrap("one two  three", 7), ["one two", "three"]);
        assert_eq!(wrap("主节点死了，没有人知道。", 10), ["主节点死", "了，没有人", "知道。"]);
        assert_eq!(wrap("给 n1 发 PING", 8), ["给 n1 发", "PING"]);
        assert_eq!(wrap("写入被拒绝。", 8), ["写入被", "拒绝。"]);
        assert_eq!(wrap("a\n\nb", 8), ["a", "", "b"]);
        assert_eq!(wrap("an unbreakable word", 8), ["an", "unbreaka", "ble word"]);
        for line in
            wrap("集群由六个节点组成：n1、n2、n3 是主节点（各有三分之一的槽），其余是从节点。", 20)
        {
            assert!(width(&line) <= 20 && !line.starts_with(['，', '。', '）', '：']), "{line}");
        }
    }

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
