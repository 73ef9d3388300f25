//! Invisible and full-width characters, which web pages, word processors and input methods put into
//! text. All readers handle them through this module, in one of three ways:
//!
//! - Pastes, logs, tables and options are read as they look: see [`plain`].
//! - Scenarios and configuration files must be exact. A [stray](strays) character is an error that
//!   says how to [fix](Lookalike::fix) it.
//! - Keys, values and passwords keep their bytes, and get a note.
//!
//! A word in Chinese or another script keeps its own punctuation, as in `机房（一）`. [`twins`]
//! makes sure that no other name looks the same, and [`variants`] that none differs only in
//! punctuation.

mod class;
mod twins;
mod variants;

use std::borrow::Cow;
use std::collections::BTreeSet;

use unicode_normalization::UnicodeNormalization as _;

use crate::base::{Bilingual, Error, tr};

pub use class::Lookalike;
pub use twins::twins;
pub use variants::variants;

/// Returns every lookalike in the text, with its byte offset.
pub fn all(text: &str) -> impl Iterator<Item = (usize, Lookalike)> {
    text.char_indices().filter_map(|(at, c)| Some((at, Lookalike::of(c)?)))
}

pub fn first(text: &str) -> Option<Lookalike> {
    all(text).next().map(|(_, lookalike)| lookalike)
}

/// Returns the ASCII character that `c` is typed for, or `c` itself.
pub fn ascii(c: char) -> char {
    Lookalike::of(c).and_then(|lookalike| lookalike.ascii).unwrap_or(c)
}

/// Returns whether `c` is a full-width or ideographic comma or semicolon.
pub fn is_wide_separator(c: char) -> bool {
    !c.is_ascii() && matches!(ascii(c), ',' | ';')
}

/// Returns the lookalikes that cannot be meant in a name. If it has non-ASCII letters, these are
/// only the blank ones.
pub fn strays_in_name(name: &str) -> impl Iterator<Item = (usize, Lookalike)> {
    let is_letter = |c: char| !c.is_ascii() && c.is_alphabetic() && Lookalike::of(c).is_none();
    let has_own_punctuation = name.contains(is_letter);
    all(name).filter(move |(_, lookalike)| lookalike.is_blank() || !has_own_punctuation)
}

/// Like [`strays_in_name`], for each word of a text.
pub fn strays(text: &str) -> impl Iterator<Item = (usize, Lookalike)> {
    let mut end = 0;
    text.split_inclusive(char::is_whitespace).flat_map(move |word| {
        let start = end;
        end += word.len();
        strays_in_name(word).map(move |(at, lookalike)| (start + at, lookalike))
    })
}

/// Returns the text as it looks: without invisible characters, and with other [`strays`] in ASCII.
pub fn plain(text: &str) -> Cow<'_, str> {
    replace(text, strays(text))
}

/// Removes invisible characters and turns all kinds of spaces into ordinary ones.
pub fn plain_blanks(text: &str) -> Cow<'_, str> {
    replace(text, all(text).filter(|(_, lookalike)| lookalike.is_blank()))
}

/// Returns the form in which names are compared: all lookalikes in ASCII, single spaces between
/// words, and accents composed, because some systems store `ü` as `u` and a combining mark.
pub fn normalized(name: &str) -> String {
    let ascii = replace(name, all(name));
    ascii.split_whitespace().collect::<Vec<_>>().join(" ").nfc().collect()
}

/// Like [`plain`], for sentences that a program printed and that are matched word for word. A
/// pasted space is dropped where programs print none: next to another space, at either end of a
/// line, inside brackets, or around the colon of an address.
pub fn plain_sentences(text: &str) -> Cow<'_, str> {
    if text.is_ascii() {
        return Cow::Borrowed(text);
    }
    let mut out = String::with_capacity(text.len());
    let mut is_space_pending = false;
    for piece in text.split_inclusive(is_unusual_space) {
        let words = plain(piece.trim_end_matches(is_unusual_space));
        if is_space_pending && needs_space(&out, &words) {
            out.push(' ');
        }
        out += &words;
        is_space_pending = true;
    }
    Cow::Owned(out)
}

fn is_unusual_space(c: char) -> bool {
    !c.is_ascii() && ascii(c) == ' '
}

fn needs_space(before: &str, after: &str) -> bool {
    let is_digit = |c: char| c.is_ascii_digit();
    let is_address = before.strip_suffix(':').is_some_and(|host| host.ends_with(is_digit))
        && after.starts_with(is_digit);
    let opens = before.is_empty() || before.ends_with([' ', '\n', '(', '[']);
    let closes = after.is_empty() || after.starts_with([' ', '\r', '\n', ')', ']', ',', ':']);
    let ends_sentence = after.starts_with(". ") || after.trim_end() == ".";
    !(is_address || opens || closes || ends_sentence)
}

fn replace(text: &str, found: impl Iterator<Item = (usize, Lookalike)>) -> Cow<'_, str> {
    if text.is_ascii() {
        return Cow::Borrowed(text);
    }
    let mut out = String::new();
    let mut copied = 0;
    for (at, lookalike) in found {
        out += &text[copied..at];
        out.extend(lookalike.ascii);
        copied = at + lookalike.found.len_utf8();
    }
    if copied == 0 { Cow::Borrowed(text) } else { Cow::Owned(out + &text[copied..]) }
}

/// Adds a line for each different lookalike in a rejected file to its errors, because these show
/// the text as it was read, or a character that nobody can see.
pub fn explain(mut errors: Vec<Error>, file: &str, text: &str) -> Vec<Error> {
    const MAX_NAMED: usize = 10;
    let mut named = BTreeSet::new();
    for (number, line) in (1..).zip(text.lines()) {
        for (_, lookalike) in all(line) {
            if named.len() < MAX_NAMED && named.insert(lookalike) {
                let fix = Bilingual::new(|| lookalike.fix());
                errors.push(Error::new(fix).at(format!("{file}:{number}")));
            }
        }
    }
    errors
}

/// Adds to an error message how to fix the first lookalike in the rejected text, if there is one.
pub fn with_fix(message: String, text: &str) -> String {
    match first(text) {
        Some(lookalike) => tr!("{message}; {}", "{message}；{}", lookalike.fix()),
        None => message,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_text_as_it_looks() {
        assert_eq!(plain("\u{feff}ｈ１\u{200b}：７\u{3000}“a”，b\u{ad}"), "h1:7 \"a\",b");
        assert_eq!(plain("机房（一）\u{200e}\u{a0}（a）"), "机房（一） (a)");
        assert_eq!(plain_blanks("ｈ\u{a0}１\u{2060}"), "ｈ １");
        assert_eq!(normalized("\u{a0}机房（一）\u{3000} Ａ "), "机房(一) A");
        assert!(matches!(plain("主节点，é"), Cow::Borrowed(_)));
    }

    #[test]
    fn sentences_keep_only_the_spaces_that_a_program_printed() {
        let printed = "Node a (db1) at 10.0.0.1:7000, epoch: 7. Done";
        let padded = "_Node _a_ (_db1_) at 10.0.0.1_:_7000_, epoch: 7_. Done_";
        for pasted in [printed.replace(' ', "\u{a0}"), padded.replace('_', "\u{3000}\u{a0}")] {
            assert_eq!(plain_sentences(&pasted), printed);
        }
    }
}
