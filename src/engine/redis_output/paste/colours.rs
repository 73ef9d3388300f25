//! Removes colours and other escape sequences of terminals from pasted text.

use std::borrow::Cow;

pub fn without_colours(line: &str) -> Cow<'_, str> {
    let line = colour_without_escape(line).map_or(line, |len| &line[len..]);
    if !line.contains('\x1b') && !line.contains("^[[") {
        return Cow::Borrowed(line);
    }
    let mut out = String::with_capacity(line.len());
    let mut rest = line;
    while let Some(c) = rest.chars().next() {
        let spelled = || rest.strip_prefix("^[").filter(|r| r.starts_with('['));
        if let Some(after) = rest.strip_prefix('\x1b').or_else(spelled) {
            rest = &after[escape_sequence_len(after)..];
            continue;
        }
        out.push(c);
        rest = &rest[c.len_utf8()..];
    }
    Cow::Owned(out)
}

/// Returns the length of a terminal escape sequence, excluding the ESC. Examples: `[1;31m`,
/// `]0;title BEL`, `(B`, `=`.
fn escape_sequence_len(text: &str) -> usize {
    let through = |is_last: fn(char) -> bool| {
        let last = text.char_indices().skip(1).find(|&(_, c)| is_last(c));
        last.map_or(text.len(), |(at, c)| at + c.len_utf8())
    };
    match text.as_bytes().first() {
        Some(b'[') => through(|c| !matches!(c, ' '..='?')),
        Some(b']') => through(|c| matches!(c, '\x07' | '\\')),
        Some(b'(' | b')') => text.chars().take(2).map(char::len_utf8).sum(),
        _ => text.chars().next().map_or(0, char::len_utf8),
    }
}

/// Returns the length of a leading colour code that has lost its ESC, such as `[0m` or `[29;1m`.
/// Web pages drop the ESC character.
fn colour_without_escape(line: &str) -> Option<usize> {
    let inside = line.strip_prefix('[')?;
    let len = inside.find(|c: char| !c.is_ascii_digit() && c != ';')?;
    (len > 0 && inside[len..].starts_with('m') && !inside[len..].starts_with("m]"))
        .then_some(len + 2)
}
