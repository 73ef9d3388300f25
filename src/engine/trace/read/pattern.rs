//! Matches log messages against patterns.
//!
//! `%` matches a number, `@` a node id with an optional name in brackets, and `~` any text. One
//! pattern covers all versions: `master` also matches `primary`, `replica` matches `slave`, `redis`
//! matches `valkey`, and case is ignored. Trailing text is ignored unless the pattern ends with
//! `$`.

use std::num::NonZeroU8;

/// The number of hex digits in the id of a node or a sentinel.
const ID_LEN: usize = 40;

/// Synonyms. If a pattern contains the first word of a pair, the second word also matches.
const SYNONYMS: [(&[u8], &[u8]); 3] =
    [(b"master", b"primary"), (b"replica", b"slave"), (b"redis", b"valkey")];

/// What each byte of a pattern matches: a letter in lower case, and `None` for a placeholder. The
/// initial of a synonym counts as that of its word.
const INITIALS: [Option<NonZeroU8>; 256] = {
    let mut all = [None; 256];
    let mut byte: u8 = 1;
    while byte.is_ascii() {
        let mut initial = byte.to_ascii_lowercase();
        let mut i = 0;
        while i < SYNONYMS.len() {
            if SYNONYMS[i].1[0] == initial {
                initial = SYNONYMS[i].0[0];
            }
            i += 1;
        }
        if !is_placeholder(byte) {
            all[byte as usize] = NonZeroU8::new(initial);
        }
        byte += 1;
    }
    all
};

const fn is_placeholder(byte: u8) -> bool {
    matches!(byte, b'$' | b'%' | b'@' | b'~')
}

fn matches_phrase<'a>(mut phrase: &[u8], mut text: &'a str, captured: &mut Captures<'a>) -> bool {
    loop {
        let Some((&first, rest)) = phrase.split_first() else { return true };
        match first {
            b'$' => return text.is_empty(),
            b'%' => {
                let sign_len = usize::from(text.starts_with('-'));
                let digits = text[sign_len..].bytes().take_while(u8::is_ascii_digit).count();
                let Ok(number) = text[..sign_len + digits].parse() else { return false };
                captured.numbers[captured.filled.numbers] = number;
                captured.filled.numbers += 1;
                text = &text[sign_len + digits..];
            }
            b'@' => {
                let Some(id) = text.get(..ID_LEN).filter(|id| is_id(id)) else { return false };
                captured.ids[captured.filled.ids] = id;
                captured.filled.ids += 1;
                text = &text[ID_LEN..];
                if text.starts_with(" (")
                    && let Some((_, after_name)) = text.split_once(')')
                {
                    text = after_name;
                }
            }
            b'~' => return matches_after_any_text(rest, text, captured),
            _ => {
                let pairs = phrase.iter().zip(text.as_bytes());
                let (own, matched) = match pairs.take_while(|(a, b)| is_same_literal(a, b)).count()
                {
                    0 => match synonym(phrase, text.as_bytes()) {
                        Some((word, synonym)) => (word.len(), synonym.len()),
                        None => return false,
                    },
                    length => (length, length),
                };
                phrase = &phrase[own..];
                text = &text[matched..];
                continue;
            }
        }
        phrase = rest;
    }
}

fn is_same_literal(of_phrase: &u8, of_text: &u8) -> bool {
    if of_phrase == of_text {
        !is_placeholder(*of_phrase)
    } else {
        of_phrase.eq_ignore_ascii_case(of_text)
    }
}

/// The text captured by a pattern's placeholders, in order.
#[derive(Default)]
pub struct Captures<'a> {
    ids: [&'a str; 2],
    pub words: [&'a str; 2],
    pub numbers: [i64; 3],
    filled: Filled,
}

/// The number of captures of each kind so far.
#[derive(Clone, Copy, Default)]
struct Filled {
    ids: usize,
    words: usize,
    numbers: usize,
}

impl<'a> Captures<'a> {
    pub(super) fn ids(&self) -> &[&'a str] {
        &self.ids[..self.filled.ids]
    }
}

/// Matches a text against a pattern.
#[inline(always)]
pub fn captures<'a>(phrase: &str, text: &'a str) -> Option<Captures<'a>> {
    if may_match(phrase.as_bytes(), text.as_bytes()) { all_captures(phrase, text) } else { None }
}

/// Rules out most patterns by their first byte.
#[inline(always)]
fn may_match(phrase: &[u8], text: &[u8]) -> bool {
    let ([own, ..], [letter, ..]) = (phrase, text) else { return true };
    let initial = INITIALS[usize::from(*own)];
    initial.is_none() || initial == INITIALS[usize::from(*letter)]
}

fn all_captures<'a>(phrase: &str, text: &'a str) -> Option<Captures<'a>> {
    let mut captured = Captures::default();
    matches_phrase(phrase.as_bytes(), text, &mut captured).then_some(captured)
}

/// Returns the word with which the pattern begins, and its synonym, if the text begins with that.
fn synonym(phrase: &[u8], text: &[u8]) -> Option<(&'static [u8], &'static [u8])> {
    let is_used = |(word, synonym): &(&[u8], &[u8])| {
        starts_with_word(phrase, word) && starts_with_word(text, synonym)
    };
    SYNONYMS.into_iter().find(is_used)
}

/// Matches `~`, which captures the shortest text that lets the `rest` of the pattern match.
fn matches_after_any_text<'a>(rest: &[u8], text: &'a str, captured: &mut Captures<'a>) -> bool {
    let before = captured.filled;
    for end in 0..=text.len() {
        if !may_match(rest, &text.as_bytes()[end..]) || !text.is_char_boundary(end) {
            continue;
        }
        captured.filled = Filled { words: before.words + 1, ..before };
        if matches_phrase(rest, &text[end..], captured) {
            if let Some(word) = captured.words.get_mut(before.words) {
                *word = &text[..end];
            }
            return true;
        }
    }
    false
}

fn starts_with_word(text: &[u8], word: &[u8]) -> bool {
    text.len() >= word.len() && text[..word.len()].eq_ignore_ascii_case(word)
}

/// Returns whether the word is a node or sentinel id: 40 hex digits.
pub fn is_id(word: &str) -> bool {
    word.len() == ID_LEN && word.bytes().all(|b| matches!(b, b'0'..=b'9' | b'a'..=b'f'))
}
