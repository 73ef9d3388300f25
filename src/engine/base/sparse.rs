//! A table of values by number, whose memory grows with the entries in use.

use std::collections::BTreeMap;

/// Entries move from the tree to the vector once they would fill at least one in this many places.
const DENSITY: usize = 16;

/// A map from numbers to values. It is as fast as a vector if many of the numbers are used, and as
/// small as a tree if few are.
#[derive(Clone, Debug)]
pub struct SparseVec<T> {
    dense: Vec<Option<T>>,
    /// The entries beyond the end of `dense`.
    sparse: BTreeMap<u32, T>,
}

impl<T> Default for SparseVec<T> {
    fn default() -> Self {
        SparseVec { dense: Vec::new(), sparse: BTreeMap::new() }
    }
}

impl<T> SparseVec<T> {
    pub fn get(&self, index: u32) -> Option<&T> {
        match self.dense.get(index as usize) {
            Some(entry) => entry.as_ref(),
            None => self.sparse.get(&index),
        }
    }

    /// Returns the entry, after adding the default value if there is none.
    pub fn entry(&mut self, index: u32) -> &mut T
    where
        T: Default,
    {
        if index as usize >= self.dense.len() {
            self.make_dense_if_crowded(index);
        }
        match self.dense.get_mut(index as usize) {
            Some(entry) => entry.get_or_insert_default(),
            None => self.sparse.entry(index).or_default(),
        }
    }

    fn make_dense_if_crowded(&mut self, index: u32) {
        let last = self.sparse.last_key_value().map_or(index, |(&last, _)| last.max(index));
        let len = last as usize + 1;
        if len - self.dense.len() > (self.sparse.len() + 1) * DENSITY {
            return;
        }
        self.dense.resize_with(len, || None);
        for (index, value) in std::mem::take(&mut self.sparse) {
            self.dense[index as usize] = Some(value);
        }
    }

    /// Returns the entries in the order of their numbers.
    pub fn iter(&self) -> impl Iterator<Item = (u32, &T)> {
        let dense = (0..).zip(&self.dense).filter_map(|(i, entry)| Some((i, entry.as_ref()?)));
        dense.chain(self.sparse.iter().map(|(&i, value)| (i, value)))
    }

    /// Returns the approximate memory in use, in bytes.
    pub fn bytes(&self) -> usize {
        self.dense.len() * size_of::<Option<T>>() + 2 * self.sparse.len() * size_of::<(u32, T)>()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;

    #[test]
    fn behaves_like_a_map_and_stays_small() {
        for range in [10, 5_000, u32::MAX] {
            let mut rng = Rng::named(1, "sparse");
            let mut table = SparseVec::<u32>::default();
            let mut map = BTreeMap::<u32, u32>::new();
            for _ in 0..2000 {
                let index = rng.below(range);
                assert_eq!(table.get(index), map.get(&index));
                *table.entry(index) += 1;
                *map.entry(index).or_default() += 1;
                assert!(table.bytes() <= map.len() * DENSITY * size_of::<Option<u32>>());
            }
            assert!(table.iter().eq(map.iter().map(|(&index, value)| (index, value))));
        }
    }
}
