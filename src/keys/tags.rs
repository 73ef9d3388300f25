//! Finds the most frequent hash tags in a stream of keys, using bounded memory.

use slot::Load;

/// Number of sets in the tag table, each holding eight tags. Sized so that the table fits in the L2
/// cache.
const SETS: usize = 512;
const WAYS: usize = 8;

/// Maximum length of a tag in bytes. Longer tags are truncated. Tags that are equal after
/// truncation are counted as one if they have the same slot.
pub(super) const MAX_TAG_BYTES: usize = 61;

/// Counts tags with the Misra-Gries algorithm ("Finding repeated elements", Science of Computer
/// Programming 2 (1982)).
///
/// Counts are exact until a set fills up. When a new tag arrives in a full set, the smallest of the
/// nine counts (including its own) is subtracted from all of them. If the new tag's count is still
/// positive, it evicts a tag whose count is zero. A tag may therefore be undercounted by up to
/// [`TopTags::max_undercount`].
pub struct TopTags {
    sets: Vec<TagSet>,
    total: Load,
    /// The number of keys whose first pair of braces is empty, so that they have no tag.
    pub keys_with_empty_tag: u64,
}

/// A hash tag, with the keys that were counted for it.
#[derive(Debug, PartialEq)]
pub struct CountedTag<'a> {
    pub tag: &'a [u8],
    pub slot: u16,
    pub load: Load,
}

/// A few tags and their counts. Each field is an array, so that a search reads few cache lines.
#[derive(Clone, Copy)]
struct TagSet {
    hashes: [u64; WAYS],
    keys: [u64; WAYS],
    bytes: [u64; WAYS],
    /// Total amount subtracted from this set's counts so far.
    subtracted: u64,
    tags: [Tag; WAYS],
}

#[derive(Clone, Copy, PartialEq)]
struct Tag {
    /// The slot of the untruncated tag.
    slot: u16,
    len: u8,
    bytes: [u8; MAX_TAG_BYTES],
}

impl Tag {
    fn new(bytes: &[u8], slot: u16) -> Tag {
        let len = bytes.len().min(MAX_TAG_BYTES);
        let mut tag = Tag { slot, len: len as u8, bytes: [0; MAX_TAG_BYTES] };
        tag.bytes[..len].copy_from_slice(&bytes[..len]);
        tag
    }

    fn as_slice(&self) -> &[u8] {
        &self.bytes[..usize::from(self.len)]
    }
}

impl TagSet {
    fn find(&self, hash: u64, tag: &[u8], slot: u16) -> Option<usize> {
        (0..WAYS).find(|&way| {
            let known = &self.tags[way];
            self.hashes[way] == hash
                && self.keys[way] > 0
                && known.slot == slot
                && known.as_slice() == tag
        })
    }

    fn increase(&mut self, way: usize, load: Load) {
        self.keys[way] = self.keys[way].saturating_add(load.keys);
        self.bytes[way] = self.bytes[way].saturating_add(load.bytes);
    }

    /// Subtracts the smallest count from all, and stores the new tag if some of its count is left.
    fn admit(&mut self, hash: u64, tag: &[u8], slot: u16, load: Load) {
        let smallest = self.keys.into_iter().fold(load.keys, u64::min);
        for keys in &mut self.keys {
            *keys -= smallest;
        }
        self.subtracted += smallest;
        if load.keys > smallest
            && let Some(way) = self.keys.iter().position(|&keys| keys == 0)
        {
            self.hashes[way] = hash;
            self.keys[way] = load.keys - smallest;
            self.bytes[way] = load.bytes;
            self.tags[way] = Tag::new(tag, slot);
        }
    }

    fn counted_tags(&self) -> impl Iterator<Item = CountedTag<'_>> {
        (0..WAYS).filter(|&way| self.keys[way] > 0).map(|way| CountedTag {
            tag: self.tags[way].as_slice(),
            slot: self.tags[way].slot,
            load: Load { keys: self.keys[way], bytes: self.bytes[way] },
        })
    }
}

impl Default for TopTags {
    fn default() -> TopTags {
        let tags = [Tag::new(&[], 0); WAYS];
        let empty =
            TagSet { hashes: [0; WAYS], keys: [0; WAYS], bytes: [0; WAYS], subtracted: 0, tags };
        TopTags { sets: vec![empty; SETS], total: Load::default(), keys_with_empty_tag: 0 }
    }
}

impl TopTags {
    /// Counts keys with this text in their first pair of braces. `slot` is the slot of the keys.
    pub fn add(&mut self, tag: &[u8], slot: u16, load: Load) {
        if tag.is_empty() {
            self.keys_with_empty_tag = self.keys_with_empty_tag.saturating_add(load.keys);
            return;
        }
        self.total.add(load);
        self.count(&tag[..tag.len().min(MAX_TAG_BYTES)], slot, load);
    }

    fn count(&mut self, tag: &[u8], slot: u16, load: Load) {
        if load.keys == 0 {
            return;
        }
        let hash = hash(tag);
        let set = &mut self.sets[hash as usize % SETS];
        match set.find(hash, tag, slot) {
            Some(way) => set.increase(way, load),
            None => set.admit(hash, tag, slot, load),
        }
    }

    pub fn merge(&mut self, other: TopTags) {
        self.total.add(other.total);
        self.keys_with_empty_tag =
            self.keys_with_empty_tag.saturating_add(other.keys_with_empty_tag);
        for (mine, theirs) in self.sets.iter_mut().zip(&other.sets) {
            mine.subtracted += theirs.subtracted;
        }
        for CountedTag { tag, slot, load } in other.sets.iter().flat_map(TagSet::counted_tags) {
            self.count(tag, slot, load);
        }
    }

    /// Returns an upper bound on how much any tag is undercounted.
    pub fn max_undercount(&self) -> u64 {
        self.sets.iter().map(|s| s.subtracted).max().unwrap_or(0)
    }

    /// Returns the number of keys that have a hash tag, and their total size.
    pub fn total(&self) -> Load {
        self.total
    }

    /// Returns the `n` tags with the most keys, and their slots. If a tag was evicted and later
    /// re-added, its byte count only covers the keys seen since.
    pub fn top(&self, n: usize) -> Vec<CountedTag<'_>> {
        let mut all: Vec<_> = self.sets.iter().flat_map(TagSet::counted_tags).collect();
        all.sort_by_key(|counted| {
            (std::cmp::Reverse(counted.load.keys), counted.tag, counted.slot)
        });
        all.truncate(n);
        all
    }
}

/// Hashes a tag. Collisions are harmless because the tags are compared, too.
fn hash(tag: &[u8]) -> u64 {
    // The high half of the product depends on all bits, so mix it into the low half.
    let mix = |h: u64, word: u64| {
        let product = u128::from(h ^ word ^ 0x2545_F491_4F6C_DD1D) * 0x9E37_79B9_7F4A_7C15;
        product as u64 ^ (product >> 64) as u64
    };
    let (words, rest) = tag.as_chunks::<8>();
    let h = words.iter().fold(tag.len() as u64, |h, w| mix(h, u64::from_le_bytes(*w)));
    let mut last = [0; 8];
    last[..rest.len()].copy_from_slice(rest);
    mix(h, u64::from_le_bytes(last))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_a_frequent_tag_among_many_rare_ones() {
        let one = Load { keys: 1, bytes: 20 };
        let mut tags = TopTags::default();
        let mut other = TopTags::default();
        for i in 0..200_000u32 {
            let half = if i % 2 == 0 { &mut tags } else { &mut other };
            half.add(format!("t{i}").as_bytes(), 0, one);
            if i % 20 < 2 {
                half.add(b"hot", 0, one);
            }
        }
        tags.merge(other);
        let top = tags.top(1);
        assert_eq!(top[0].tag, b"hot");
        assert!(top[0].load.keys <= 20_000 && top[0].load.keys + tags.max_undercount() >= 20_000);
        assert!(tags.max_undercount() < 200);
        assert_eq!(tags.total().keys, 220_000);
    }

    #[test]
    fn counts_few_tags_exactly() {
        let mut tags = TopTags::default();
        for i in 0..10_000u32 {
            tags.add(format!("user{}", i % 500).as_bytes(), 0, Load { keys: 2, bytes: 7 });
        }
        assert_eq!(tags.max_undercount(), 0);
        assert!(tags.top(600).iter().all(|tag| tag.load == Load { keys: 40, bytes: 140 }));
        assert_eq!(tags.top(600).len(), 500);
    }

    #[test]
    fn long_tags_that_begin_alike_are_counted_apart() {
        let mut tags = TopTags::default();
        let one = Load { keys: 1, bytes: 80 };
        tags.add(&[b'a'; 80], 1, one);
        tags.add(&[b'a'; 81], 2, one);
        let top: Vec<(u16, Load)> =
            tags.top(3).into_iter().map(|tag| (tag.slot, tag.load)).collect();
        assert_eq!(top, [(1, one), (2, one)]);
    }
}
