//! A set of hash slots, stored as a 2,048-byte bitmap like the one in the cluster bus packet
//! header.

use std::{cmp::Ordering, fmt, ops::RangeInclusive};

/// Number of hash slots in a cluster.
pub const SLOTS: u16 = 16384;

/// A set of slots. Displays in Redis's notation: `0-5460 5462 6000-6999`.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct SlotSet {
    words: [u64; 256],
}

impl SlotSet {
    pub const EMPTY: SlotSet = SlotSet { words: [0; 256] };

    pub fn contains(&self, slot: u16) -> bool {
        self.words[usize::from(slot >> 6)] >> (slot & 63) & 1 == 1
    }

    /// Adds `slot` to the set. Returns false if it was already present.
    pub fn insert(&mut self, slot: u16) -> bool {
        let new = !self.contains(slot);
        self.words[usize::from(slot >> 6)] |= 1 << (slot & 63);
        new
    }

    /// Removes `slot` from the set. Returns false if it was not present.
    pub fn remove(&mut self, slot: u16) -> bool {
        let old = self.contains(slot);
        self.words[usize::from(slot >> 6)] &= !(1 << (slot & 63));
        old
    }

    pub fn insert_range(&mut self, range: RangeInclusive<u16>) {
        let mut from = usize::from(*range.start());
        let end = usize::from(*range.end()) + 1;
        while from < end {
            let upto = end.min((from | 63) + 1);
            self.words[from >> 6] |= u64::MAX >> (64 - (upto - from)) << (from & 63);
            from = upto;
        }
    }

    /// Adds every slot in `other` to this set.
    pub fn insert_all(&mut self, other: &SlotSet) {
        for (mine, word) in self.words.iter_mut().zip(&other.words) {
            *mine |= word;
        }
    }

    /// Removes every slot in `other` from this set.
    pub fn remove_all(&mut self, other: &SlotSet) {
        for (mine, word) in self.words.iter_mut().zip(&other.words) {
            *mine &= !word;
        }
    }

    /// Keeps only the slots that are also in `other`.
    pub fn keep_all(&mut self, other: &SlotSet) {
        for (mine, word) in self.words.iter_mut().zip(&other.words) {
            *mine &= word;
        }
    }

    /// Returns the slots in this set that are not in the other.
    pub fn without(&self, other: &SlotSet) -> SlotSet {
        let mut left = self.clone();
        left.remove_all(other);
        left
    }

    pub fn from_range(range: RangeInclusive<u16>) -> SlotSet {
        let mut set = SlotSet::EMPTY;
        set.insert_range(range);
        set
    }

    pub fn len(&self) -> u16 {
        self.words.iter().map(|word| word.count_ones() as u16).sum()
    }

    pub fn is_empty(&self) -> bool {
        self.words.iter().all(|&word| word == 0)
    }

    /// Returns the slots in ascending order.
    pub fn iter(&self) -> impl Iterator<Item = u16> + '_ {
        self.words.iter().enumerate().flat_map(|(i, &word)| {
            let mut rest = word;
            std::iter::from_fn(move || {
                if rest == 0 {
                    return None;
                }
                let bit = rest.trailing_zeros() as u16;
                rest &= rest - 1;
                Some(i as u16 * 64 + bit)
            })
        })
    }

    /// Returns the ranges of consecutive slots in ascending order.
    pub fn ranges(&self) -> Vec<RangeInclusive<u16>> {
        let mut out = Vec::new();
        let mut first = None;
        let (blocks, _) = self.words.as_chunks::<8>();
        for (number, block) in blocks.iter().enumerate() {
            // Fast path: most blocks just continue the previous range or gap.
            let as_before = if first.is_some() { u64::MAX } else { 0 };
            if block.iter().fold(0, |differs, word| differs | word ^ as_before) == 0 {
                continue;
            }
            let mut before = as_before & 1;
            for (i, &word) in block.iter().enumerate() {
                // Slots whose state differs from the previous slot's.
                let mut edges = word ^ (word << 1 | before);
                before = word >> 63;
                while edges != 0 {
                    let at = (number * block.len() + i) as u16 * 64 + edges.trailing_zeros() as u16;
                    edges &= edges - 1;
                    match first.take() {
                        Some(first) => out.push(first..=at - 1),
                        None => first = Some(at),
                    }
                }
            }
        }
        out.extend(first.map(|first| first..=SLOTS - 1));
        out
    }

    pub fn words(&self) -> &[u64; 256] {
        &self.words
    }
}

impl Ord for SlotSet {
    /// Compares the bitmaps lexicographically, word by word.
    fn cmp(&self, other: &SlotSet) -> Ordering {
        // Most sets are equal in most blocks, and testing for equality is much faster than
        // ordering.
        let (mine, _) = self.words.as_chunks::<32>();
        let (theirs, _) = other.words.as_chunks::<32>();
        mine.iter().zip(theirs).find(|(a, b)| a != b).map_or(Ordering::Equal, |(a, b)| a.cmp(b))
    }
}

impl PartialOrd for SlotSet {
    fn partial_cmp(&self, other: &SlotSet) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Default for SlotSet {
    fn default() -> Self {
        SlotSet::EMPTY
    }
}

impl FromIterator<u16> for SlotSet {
    fn from_iter<I: IntoIterator<Item = u16>>(iter: I) -> Self {
        let mut set = SlotSet::EMPTY;
        for slot in iter {
            set.insert(slot);
        }
        set
    }
}

impl fmt::Display for SlotSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (i, r) in self.ranges().iter().enumerate() {
            if i > 0 {
                f.write_str(" ")?;
            }
            if r.start() == r.end() {
                write!(f, "{}", r.start())?;
            } else {
                write!(f, "{}-{}", r.start(), r.end())?;
            }
        }
        Ok(())
    }
}

impl fmt::Debug for SlotSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SlotSet({self})")
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    #[test]
    fn displays_slots_like_redis() {
        let mut set = SlotSet::from_range(0..=5460);
        set.insert(5462);
        set.insert(16383);
        assert_eq!(set.to_string(), "0-5460 5462 16383");
        assert_eq!(set.len(), 5463);
        assert!(set.remove(5462) && !set.remove(5462));
        assert_eq!(set.iter().count(), 5462);
        assert!(SlotSet::EMPTY.is_empty());
    }

    proptest! {
        #[test]
        fn words_and_single_slots_say_the_same(
            bounds in prop::collection::vec((0..SLOTS, 1..200u16), 0..40),
            others in prop::collection::vec(0..SLOTS, 0..400),
        ) {
            let ranges = || bounds.iter().map(|&(first, n)| first..=(first + n - 1).min(SLOTS - 1));
            let one: BTreeSet<u16> = ranges().flatten().collect();
            let two: BTreeSet<u16> = others.iter().copied().collect();
            let mut set = SlotSet::EMPTY;
            for range in ranges() {
                set.insert_range(range);
            }
            let other: SlotSet = others.iter().copied().collect();
            prop_assert!(set.iter().eq(one.iter().copied()));
            prop_assert!(set.ranges().into_iter().flatten().eq(one.iter().copied()));
            prop_assert!(set.ranges().windows(2).all(|pair| pair[0].end() + 1 < *pair[1].start()));
            prop_assert!(set.without(&other).iter().eq(one.difference(&two).copied()));
            let mut both = set.clone();
            both.keep_all(&other);
            prop_assert!(both.iter().eq(one.intersection(&two).copied()));
            set.insert_all(&other);
            prop_assert!(set.iter().eq(one.union(&two).copied()));
        }
    }
}
