//! The hash tag rule, which determines the hashed part of a key.

use super::short;

/// Returns the hashed part of the key: the text between the first `{` and the first `}` after it,
/// or the whole key if a brace is missing or there is nothing between them.
///
/// redis: cluster.c keyHashSlot @7.0.15
#[inline]
pub fn hash_tag(key: &[u8]) -> &[u8] {
    let Some(open) = find(key, b'{') else { return key };
    let rest = &key[open + 1..];
    match find(rest, b'}') {
        Some(len) if len > 0 => &rest[..len],
        _ => key,
    }
}

/// Which case of the hash tag rule applies to a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TagRule {
    /// The key has no `{`, so the whole key is hashed.
    NoOpen,
    /// No `}` follows the first `{`, so the whole key is hashed.
    NoClose,
    /// The first pair of braces is empty. Redis does not look for a second pair, so the whole key
    /// is hashed.
    Empty,
    /// The bytes from `start` to `end` (exclusive) are hashed.
    Tag { start: usize, end: usize },
}

impl TagRule {
    /// Returns the case that applies to the key. The result always agrees with [`hash_tag`].
    pub fn of(key: &[u8]) -> TagRule {
        let Some(open) = find(key, b'{') else { return TagRule::NoOpen };
        match find(&key[open + 1..], b'}') {
            None => TagRule::NoClose,
            Some(0) => TagRule::Empty,
            Some(len) => TagRule::Tag { start: open + 1, end: open + 1 + len },
        }
    }
}

const ONES: u64 = 0x0101_0101_0101_0101;
const TOPS: u64 = 0x8080_8080_8080_8080;

/// Finds the lowest byte of `word` that equals `byte`. The result's lowest set bit is the top bit
/// of that byte, and any higher bits are unspecified. Returns 0 if there is no match.
#[inline(always)]
pub(super) fn equal_bytes(word: u64, byte: u8) -> u64 {
    let x = word ^ (ONES * u64::from(byte));
    x.wrapping_sub(ONES) & !x & TOPS
}

/// Number of bytes checked before the first branch, so that the compiler can vectorise the
/// comparison.
const STEP: usize = 32;

/// Returns the index of the first occurrence of `byte`.
#[inline]
pub(super) fn find(bytes: &[u8], byte: u8) -> Option<usize> {
    let place = |word: u64| equal_bytes(word, byte).trailing_zeros() as usize / 8;
    let Some(last) = bytes.len().checked_sub(8) else {
        // The word is zero-padded, and zero never matches a brace.
        let word = short::load_word(bytes).swap_bytes() >> (8 * (8 - bytes.len()) % 64);
        return Some(place(word)).filter(|&at| at < bytes.len());
    };
    let absent = |step: &&[u8; STEP]| !step.iter().fold(false, |any, &b| any | (b == byte));
    let mut done = STEP * bytes.as_chunks::<STEP>().0.iter().take_while(absent).count();
    // Search eight bytes at a time. The last read may overlap the previous one.
    while done < bytes.len() {
        let from = done.min(last);
        let at = place(u64::from_le_bytes(*bytes[from..].first_chunk()?));
        if at < 8 {
            return Some(from + at);
        }
        done += 8;
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn covers_every_case_of_the_rule() {
        let cases: [(&[u8], &[u8]); 12] = [
            (b"", b""),
            (b"foo", b"foo"),
            (b"{user1000}.following", b"user1000"),
            (b"foo{}{bar}", b"foo{}{bar}"),
            (b"foo{{bar}}zap", b"{bar"),
            (b"foo{bar}{zap}", b"bar"),
            (b"a}b{c}d", b"c"),
            (b"{a", b"{a"),
            (b"}{", b"}{"),
            (b"{}", b"{}"),
            (b"{\0}x", b"\0"),
            (b"k{\r\n}", b"\r\n"),
        ];
        for (key, part) in cases {
            assert_eq!(hash_tag(key), part, "{}", key.escape_ascii());
            let by_rule = match TagRule::of(key) {
                TagRule::Tag { start, end } => &key[start..end],
                _ => key,
            };
            assert_eq!(by_rule, part);
        }
    }

    /// Checks `hash_tag` against a naive implementation, for every position of `{` and `}` in keys
    /// of up to 39 bytes.
    #[test]
    fn finds_braces_at_every_position() {
        fn slowly(key: &[u8]) -> &[u8] {
            let Some(open) = key.iter().position(|&b| b == b'{') else { return key };
            match key[open + 1..].iter().position(|&b| b == b'}') {
                Some(len) if len > 0 => &key[open + 1..open + 1 + len],
                _ => key,
            }
        }
        for len in 0..40 {
            // Filler bytes close in value to a brace, to catch a borrow propagating between bytes.
            for filler in [b'x', b'|', b'z', b'~', 0xFB, 0] {
                for a in 0..len {
                    for b in 0..len {
                        let mut key = vec![filler; len];
                        key[a] = b'{';
                        key[b] = b'}';
                        assert_eq!(hash_tag(&key), slowly(&key));
                    }
                }
            }
        }
    }
}
