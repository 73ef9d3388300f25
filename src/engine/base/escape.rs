//! Escapes control characters, so that a message can quote what users wrote.

use std::borrow::Cow;

/// Returns whether a terminal would interpret the character instead of displaying it. This covers
/// control characters other than newline and tab, as well as bidirectional formatting marks.
pub fn acts(c: char) -> bool {
    c.is_control() && !matches!(c, '\n' | '\t')
        || matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Escapes all characters that a terminal would interpret (see [`acts`]). Turns CRLF into LF.
pub fn printable(text: &str) -> Cow<'_, str> {
    // Without an early exit, this loop looks at many bytes at once.
    let is_plain = text.bytes().fold(true, |all, byte| all & matches!(byte, b' '..=b'~' | b'\n'));
    if is_plain || !text.contains(acts) {
        return Cow::Borrowed(text);
    }
    let mut out = String::with_capacity(text.len() + 8);
    for (i, c) in text.char_indices() {
        match c {
            '\r' if text[i + 1..].starts_with('\n') => {}
            c if acts(c) && c.is_ascii() => out += &format!("\\x{:02x}", u32::from(c)),
            c if acts(c) => out.extend(c.escape_unicode()),
            c => out.push(c),
        }
    }
    Cow::Owned(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escapes_what_a_terminal_would_interpret() {
        assert_eq!(printable("a\x1b]0;owned\x07b\u{202e}c"), "a\\x1b]0;owned\\x07b\\u{202e}c");
        assert_eq!(printable("one\r\ntwo\rthree\u{9b}2J"), "one\ntwo\\x0dthree\\u{9b}2J");
        assert!(matches!(printable("主节点 n1\tis down\n"), Cow::Borrowed(_)));
    }
}
