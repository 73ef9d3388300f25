//! The form of a key in the CSV of `slot`. It is plain text that starts no formula in a
//! spreadsheet, and it gives the same bytes back. The only escape is `\xHH`, for one byte.

use std::borrow::Cow;
use std::fmt::Write as _;

use support::acts;

/// Spreadsheets for East Asia also read the full-width ones.
const FORMULA_STARTS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

/// The bytes that are never escaped after the first: visible ASCII, but not `;` and `\`.
const IS_PLAIN: [bool; 256] = {
    let mut table = [false; 256];
    let mut byte = b'!';
    while byte <= b'~' {
        table[byte as usize] = byte != b';' && byte != b'\\';
        byte += 1;
    }
    table
};

/// Returns UTF-8.
pub fn escape(key: &[u8]) -> Cow<'_, [u8]> {
    if key.iter().all(|&byte| IS_PLAIN[usize::from(byte)])
        && key.first().is_none_or(|&first| !FORMULA_STARTS.contains(&first.into()))
    {
        return key.into();
    }
    escaped_text(key).into_bytes().into()
}

fn escaped_text(key: &[u8]) -> String {
    let mut text = String::with_capacity(key.len());
    for chunk in key.utf8_chunks() {
        let valid = chunk.valid();
        for (at, c) in valid.char_indices() {
            // In many countries, a spreadsheet begins a new cell after a semicolon.
            let starts_formula =
                FORMULA_STARTS.contains(&c) && (text.is_empty() || text.ends_with(';'));
            let is_indent = text.is_empty() && c.is_whitespace();
            let looks_escaped = escaped_byte(&valid.as_bytes()[at..]).is_some();
            if starts_formula || is_indent || looks_escaped || c.is_control() || acts(c) {
                push_escaped(&mut text, c.encode_utf8(&mut [0; 4]).as_bytes());
            } else {
                text.push(c);
            }
        }
        push_escaped(&mut text, chunk.invalid());
    }
    text
}

fn push_escaped(text: &mut String, bytes: &[u8]) {
    for byte in bytes {
        let _ = write!(text, "\\x{byte:02x}");
    }
}

pub fn unescape(mut cell: &[u8]) -> Vec<u8> {
    let mut key = Vec::with_capacity(cell.len());
    while let [first, rest @ ..] = cell {
        let (byte, rest) = escaped_byte(cell).unwrap_or((*first, rest));
        key.push(byte);
        cell = rest;
    }
    key
}

/// Decodes the escape at the start of a text. Also returns the rest.
fn escaped_byte(text: &[u8]) -> Option<(u8, &[u8])> {
    let [b'\\', b'x', high, low, rest @ ..] = text else { return None };
    let digit = |byte: &u8| char::from(*byte).to_digit(16);
    Some(((digit(high)? * 16 + digit(low)?) as u8, rest))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::{FORMULA_STARTS, unescape};

    fn escape(key: &[u8]) -> String {
        String::from_utf8(super::escape(key).into_owned()).unwrap()
    }

    #[test]
    fn only_what_would_be_misread_is_escaped() {
        assert_eq!(escape(br"App\Models\User:-1"), r"App\Models\User:-1");
        assert_eq!(escape("键:1".as_bytes()), "键:1");
        assert_eq!(escape(b"+15550100"), r"\x2b15550100");
        assert_eq!(escape(b"caf\xe9\n"), r"caf\xe9\x0a");
        assert_eq!(escape(br"caf\xe9"), r"caf\x5cxe9");
    }

    proptest! {
        #[test]
        fn every_key_comes_back(key in prop::collection::vec(prop::sample::select(&b"\\x5ce9=; \n\xe9\xc3"[..]), 0..12)) {
            let text = escape(&key);
            prop_assert!(!text.starts_with(FORMULA_STARTS) && !text.contains(char::is_control));
            prop_assert_eq!(unescape(text.as_bytes()), key);
        }
    }
}
