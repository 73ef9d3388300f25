//! Loads short keys and short hash tags as integers. This fast path covers most keys.

use super::tag::equal_bytes;

/// Up to sixteen bytes, read as a big-endian integer.
#[derive(Clone, Copy)]
pub(super) enum Short {
    /// Up to eight bytes.
    One(u64),
    /// Nine to sixteen bytes, as the upper and the lower 64 bits.
    Two(u64, u64),
}

impl Short {
    /// Loads up to sixteen bytes. Returns `None` if there are more.
    #[inline(always)]
    pub(super) fn of(bytes: &[u8]) -> Option<Short> {
        match bytes.len() {
            0..=8 => Some(Short::One(load_word(bytes))),
            9..=16 => load_two_words(bytes),
            _ => None,
        }
    }

    /// Loads the hashed part of a key in two simple cases. Returns `None` in all others.
    ///
    /// - The key has up to 16 bytes and no `{`.
    /// - The first `{` is one of the first eight bytes, at least eight bytes follow it, and the tag
    ///   has one to eight bytes. These tags take the same path for all key lengths, because a
    ///   branch on the length would often be mispredicted.
    #[inline(always)]
    pub(super) fn of_key(key: &[u8]) -> Option<Short> {
        let Some(first) = key.first_chunk() else {
            let word = load_word(key);
            return (equal_bytes(word, b'{') == 0).then_some(Short::One(word));
        };
        let open = equal_bytes(u64::from_le_bytes(*first), b'{');
        if open != 0 {
            return load_tag(&key[open.trailing_zeros() as usize / 8 + 1..]).map(Short::One);
        }
        if key.len() == 8 {
            return Some(Short::One(u64::from_be_bytes(*first)));
        }
        if key.len() > 16 {
            return None;
        }
        match load_two_words(key) {
            Some(Short::Two(high, low)) if equal_bytes(low, b'{') == 0 => {
                Some(Short::Two(high, low))
            }
            _ => None,
        }
    }
}

/// Loads the bytes before the first `}`, if there are one to eight of them and `rest` has at least
/// eight bytes.
#[inline(always)]
fn load_tag(rest: &[u8]) -> Option<u64> {
    let first = rest.first_chunk()?;
    let close = equal_bytes(u64::from_le_bytes(*first), b'}');
    let first = u64::from_be_bytes(*first);
    if close == 0 {
        return (rest.get(8) == Some(&b'}')).then_some(first);
    }
    first.checked_shr(64 - (close.trailing_zeros() & !7))
}

/// Loads up to eight bytes using overlapping reads, which takes fewer branches than reading byte by
/// byte.
#[inline(always)]
pub(super) fn load_word(bytes: &[u8]) -> u64 {
    let len = bytes.len();
    if let (Some(first), Some(last)) = (bytes.first_chunk(), bytes.last_chunk()) {
        // The overlapping bytes land in the same positions, so ORing them twice is harmless.
        let first = u32::from_be_bytes(*first);
        let last = u32::from_be_bytes(*last);
        return u64::from(first) << (8 * (len - 4) % 64) | u64::from(last);
    }
    let [first, .., last] = bytes else { return bytes.first().map_or(0, |&only| u64::from(only)) };
    let middle = len / 2;
    u64::from(*first) << (8 * (len - 1))
        | u64::from(bytes[middle]) << (8 * (len - 1 - middle))
        | u64::from(*last)
}

/// Loads nine to sixteen bytes.
#[inline(always)]
fn load_two_words(bytes: &[u8]) -> Option<Short> {
    let first = bytes.first_chunk()?;
    let last = bytes.last_chunk()?;
    // Shift the overlapping bytes out of the first half.
    let both = 8 * (16 - bytes.len().clamp(9, 16));
    Some(Short::Two(u64::from_be_bytes(*first) >> both, u64::from_be_bytes(*last)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::hash_tag;

    fn number(short: Short) -> u128 {
        match short {
            Short::One(word) => u128::from(word),
            Short::Two(high, low) => u128::from(high) << 64 | u128::from(low),
        }
    }

    #[test]
    fn loads_the_hashed_bytes() {
        let slowly = |bytes: &[u8]| bytes.iter().fold(0u128, |n, &b| n << 8 | u128::from(b));
        let bytes: Vec<u8> = (1..=17).map(|i| i * 13).collect();
        for len in 0..=16 {
            assert_eq!(Short::of(&bytes[..len]).map(number), Some(slowly(&bytes[..len])));
            // Try `{` and `}` at every position, including among filler bytes that differ from a
            // brace by only one or two bits.
            for filler in [b'x', b'|', b'z', b'~', 0xFB, 0xFD, 0] {
                for (open, close) in (0..40).flat_map(|o| (0..40).map(move |c| (o, c))) {
                    let mut key = vec![filler; len + 24];
                    key.resize(if len % 2 == 0 { len } else { len + 24 }, filler);
                    if let Some(b) = key.get_mut(close) {
                        *b = b'}';
                    }
                    if let Some(b) = key.get_mut(open) {
                        *b = b'{';
                    }
                    let part = hash_tag(&key);
                    match Short::of_key(&key) {
                        Some(short) => assert_eq!(number(short), slowly(part)),
                        None => assert!(key.len() > 16 || key.contains(&b'{')),
                    }
                }
            }
        }
        assert!(Short::of(&bytes).is_none());
    }
}
