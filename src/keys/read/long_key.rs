//! Incremental hashing of keys that are larger than an input block, so that they need not be held
//! in memory.

use crc::{CRC_16_XMODEM, Crc, Digest, Table};
use memchr::memchr;

use crate::tags::MAX_TAG_BYTES;
use slot::SLOTS;

static CRC: Crc<u16, Table<16>> = Crc::<u16, Table<16>>::new(&CRC_16_XMODEM);

/// Incremental hash of a key that is read in several parts.
#[derive(Clone)]
pub struct LongKey {
    pub len: usize,
    whole_key_crc: Digest<'static, u16, Table<16>>,
    tag: TagSearch,
}

/// State of the search for the hash tag, which is the non-empty text between the first `{` and the
/// next `}`.
#[derive(Clone)]
enum TagSearch {
    Before,
    Inside { hash: Digest<'static, u16, Table<16>>, begin: Vec<u8>, len: usize },
    After { slot: u16, begin: Vec<u8> },
    Empty,
}

impl LongKey {
    pub fn new() -> LongKey {
        LongKey { len: 0, whole_key_crc: CRC.digest(), tag: TagSearch::Before }
    }

    pub fn add(&mut self, mut bytes: &[u8]) {
        self.len += bytes.len();
        self.whole_key_crc.update(bytes);
        if let TagSearch::Before = self.tag {
            let Some(open) = memchr(b'{', bytes) else { return };
            bytes = &bytes[open + 1..];
            self.tag = TagSearch::Inside { hash: CRC.digest(), begin: Vec::new(), len: 0 };
        }
        let TagSearch::Inside { hash, begin, len } = &mut self.tag else { return };
        let close = memchr(b'}', bytes);
        let inside = &bytes[..close.unwrap_or(bytes.len())];
        hash.update(inside);
        *len += inside.len();
        begin.extend(inside.iter().take(MAX_TAG_BYTES - begin.len()));
        if close.is_some() {
            let slot = hash.clone().finalize() % SLOTS;
            self.tag = if *len == 0 {
                TagSearch::Empty
            } else {
                TagSearch::After { slot, begin: std::mem::take(begin) }
            };
        }
    }

    /// Returns the slot of the key, and the first bytes in its first pair of braces.
    pub fn finish(self) -> (u16, Option<Vec<u8>>) {
        match self.tag {
            TagSearch::After { slot, begin } => (slot, Some(begin)),
            TagSearch::Empty => (self.whole_key_crc.finalize() % SLOTS, Some(Vec::new())),
            _ => (self.whole_key_crc.finalize() % SLOTS, None),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use slot::{TagRule, key_slot};

    #[test]
    fn the_slot_does_not_depend_on_where_the_key_is_cut() {
        for key in ["plain", "{tag}.rest", "a{}{b}", "a{b", "}{x}y", "{{x}}", "", "{}"] {
            for cut in 0..=key.len() {
                let mut long = LongKey::new();
                long.add(&key.as_bytes()[..cut]);
                long.add(&key.as_bytes()[cut..]);
                assert_eq!(long.len, key.len());
                let tag = match TagRule::of(key.as_bytes()) {
                    TagRule::Tag { start, end } => Some(key.as_bytes()[start..end].to_vec()),
                    TagRule::Empty => Some(Vec::new()),
                    _ => None,
                };
                assert_eq!(long.finish(), (key_slot(key.as_bytes()), tag), "{key} cut at {cut}");
            }
        }
    }
}
