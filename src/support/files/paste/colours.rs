//! Removes colours and other escape sequences of terminals from pasted text.

use std::borrow::Cow;

use anstream::adapter::strip_str;

pub fn without_colours(line: &str) -> Cow<'_, str> {
    let line = colour_without_escape(line).map_or(line, |len| &line[len..]);
    if !line.contains('\x1b') && !line.contains("^[[") {
        return Cow::Borrowed(line);
    }
    // `cat -v` and some editors spell the ESC as `^[`.
    Cow::Owned(strip_str(&line.replace("^[[", "\x1b[")).collect())
}

/// Returns the length of a leading colour code that has lost its ESC, such as `[0m` or `[29;1m`.
/// Web pages drop the ESC character.
fn colour_without_escape(line: &str) -> Option<usize> {
    let inside = line.strip_prefix('[')?;
    let len = inside.find(|c: char| !c.is_ascii_digit() && c != ';')?;
    (len > 0 && inside[len..].starts_with('m') && !inside[len..].starts_with("m]"))
        .then_some(len + 2)
}
