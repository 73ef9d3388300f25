//! Keys and values as short labels.

use engine::base::Bytes;
use engine::resp::quote;
use support::printable;

/// The sign of a key on the stage.
pub(super) const KEY_SIGN: char = '■';
/// The most and the fewest characters of a long key that are shown.
const LONG_KEY: usize = 24;
const SHORT_KEY: usize = 2;
/// A value with more bytes is left out.
const LONG_VALUE: usize = 8;

pub(super) fn key_name(key: &[u8]) -> String {
    word(key, LONG_KEY)
}

/// Returns a key with its sign, and with its value if that is short.
pub(super) fn key_label(key: &[u8], value: Option<&Bytes>) -> String {
    let key = word(key, LONG_KEY);
    match value.filter(|value| value.len() <= LONG_VALUE) {
        Some(value) => format!("{KEY_SIGN} {key}={}", word(value, LONG_KEY)),
        None => format!("{KEY_SIGN} {key}"),
    }
}

/// Returns ever shorter forms of [`key_label`]. Each keeps the end of the key, in which keys differ
/// most, and a short value, in which copies differ.
pub(super) fn short_key_labels(key: &[u8], value: Option<&Bytes>) -> Vec<String> {
    let key = Vec::from_iter(word(key, usize::MAX).chars());
    let value = value.filter(|value| value.len() <= LONG_VALUE);
    let value = value.map_or(String::new(), |value| format!("={}", word(value, LONG_KEY)));
    let mut forms = Vec::new();
    if key.len() <= LONG_KEY {
        forms.push(format!("{}{value}", String::from_iter(&key)));
    }
    for length in (SHORT_KEY..key.len().saturating_sub(1).min(LONG_KEY)).rev() {
        forms.push(format!("…{}{value}", String::from_iter(&key[key.len() - length..])));
    }
    forms
}

/// Returns a key or a value as one word of at most `most` characters.
fn word(bytes: &[u8], most: usize) -> String {
    let is_plain = |text: &&str| {
        !text.is_empty() && !text.contains(char::is_whitespace) && printable(text) == *text
    };
    let text =
        str::from_utf8(bytes).ok().filter(is_plain).map_or_else(|| quote(bytes), String::from);
    shortened(&text, most)
}

/// Cuts a text to at most `most` characters, with an ellipsis.
pub(super) fn shortened(text: &str, most: usize) -> String {
    if text.chars().count() <= most {
        return text.into();
    }
    text.chars().take(most - 1).chain(['…']).collect()
}
