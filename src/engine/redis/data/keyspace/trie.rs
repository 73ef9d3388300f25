//! A copy-on-write map keyed by byte strings. Clones share their nodes, and a write copies only the
//! nodes on the path to its key.
//!
//! Items are ordered by their `place`, which is either a sort key chosen by the caller or a fixed
//! hash of the key. The order is therefore the same in every run.

use std::cmp::Ordering;

use triomphe::Arc;

use crate::base::Bytes;

/// The number of bits of `Item::sort_key` consumed at each level of the trie.
const BITS: u32 = 4;
const CHILDREN: usize = 1 << BITS;
/// Maximum number of items in a leaf. A leaf with more items is split.
const MAX_LEAF: usize = 64;

#[derive(Clone, Debug)]
pub struct Trie<T> {
    root: Option<Arc<Node<T>>>,
}

/// No node is empty.
#[derive(Clone, Debug)]
enum Node<T> {
    /// The items, ordered by place, then by key.
    Leaf(Vec<Item<T>>),
    Branch {
        /// The number of items below it.
        len: u64,
        children: [Option<Arc<Node<T>>>; CHILDREN],
    },
}

impl<T> Node<T> {
    fn len(&self) -> u64 {
        match self {
            Node::Leaf(leaf) => leaf.len() as u64,
            Node::Branch { len, .. } => *len,
        }
    }
}

#[derive(Clone, Debug)]
struct Item<T> {
    sort_key: u64,
    key: Bytes,
    value: T,
}

/// Binary-searches a leaf. Returns `Ok` with the key's index, or `Err` with the insertion point.
fn search<T>(leaf: &[Item<T>], place: u64, key: &[u8]) -> Result<usize, usize> {
    let mut index = leaf.partition_point(|item| item.sort_key < place);
    while let Some(item) = leaf.get(index).filter(|item| item.sort_key == place) {
        match (*item.key).cmp(key) {
            Ordering::Less => index += 1,
            Ordering::Equal => return Ok(index),
            Ordering::Greater => break,
        }
    }
    Err(index)
}

/// Returns which child of a branch at `depth` contains `place`.
fn child_index(place: u64, depth: u32) -> usize {
    (place >> (64 - BITS * (depth + 1))) as usize & (CHILDREN - 1)
}

fn split<T>(leaf: Vec<Item<T>>, depth: u32) -> Node<T> {
    let len = leaf.len() as u64;
    let mut parts: [Vec<Item<T>>; CHILDREN] = std::array::from_fn(|_| Vec::new());
    for item in leaf {
        parts[child_index(item.sort_key, depth)].push(item);
    }
    let children = parts.map(|part| (!part.is_empty()).then(|| Arc::new(Node::Leaf(part))));
    Node::Branch { len, children }
}

/// Hashes a key without a seed, so the result is the same in every run.
pub fn hash(bytes: &[u8]) -> u64 {
    const K: u64 = 0x9e37_79b9_7f4a_7c15;
    let mut h = bytes.len() as u64 ^ K;
    let (words, rest) = bytes.as_chunks::<8>();
    for word in words {
        h = (h.rotate_left(5) ^ u64::from_le_bytes(*word)).wrapping_mul(K);
    }
    let last = rest.iter().rev().fold(0, |word, &byte| word << 8 | u64::from(byte));
    h = (h.rotate_left(5) ^ last).wrapping_mul(K);
    h ^= h >> 32;
    h = h.wrapping_mul(0xd6e8_feb8_6659_fd93);
    h ^ (h >> 32)
}

impl<T> Default for Trie<T> {
    fn default() -> Self {
        Trie { root: None }
    }
}

impl<T> Trie<T> {
    pub fn len(&self) -> u64 {
        self.root.as_deref().map_or(0, Node::len)
    }
    pub fn is_empty(&self) -> bool {
        self.root.is_none()
    }

    /// Returns the item that [`iter`](Self::iter) yields after `n` others.
    pub fn nth(&self, mut n: u64) -> Option<(&Bytes, &T)> {
        let mut node = self.root.as_deref()?;
        loop {
            match node {
                Node::Leaf(leaf) => return leaf.get(n as usize).map(|it| (&it.key, &it.value)),
                Node::Branch { children, .. } => {
                    let mut children = children.iter().flatten();
                    node = children.next()?;
                    while n >= node.len() {
                        n -= node.len();
                        node = children.next()?;
                    }
                }
            }
        }
    }

    /// Returns the number of items whose place is less than `place`.
    pub fn count_before(&self, place: u64) -> u64 {
        let mut count = 0;
        let mut next = self.root.as_deref();
        let mut depth = 0;
        while let Some(Node::Branch { children, .. }) = next {
            let index = child_index(place, depth);
            count += children[..index].iter().flatten().map(|child| child.len()).sum::<u64>();
            next = children[index].as_deref();
            depth += 1;
        }
        if let Some(Node::Leaf(leaf)) = next {
            count += leaf.partition_point(|item| item.sort_key < place) as u64;
        }
        count
    }

    pub fn get(&self, key: &[u8]) -> Option<&T> {
        self.get_at(hash(key), key)
    }
    pub fn get_at(&self, place: u64, key: &[u8]) -> Option<&T> {
        let mut node = self.root.as_deref()?;
        let mut depth = 0;
        loop {
            match node {
                Node::Leaf(leaf) => return search(leaf, place, key).ok().map(|i| &leaf[i].value),
                Node::Branch { children, .. } => {
                    node = children[child_index(place, depth)].as_deref()?
                }
            }
            depth += 1;
        }
    }

    pub fn contains(&self, key: &[u8]) -> bool {
        self.get(key).is_some()
    }

    /// Iterates over keys and values, ordered by `Item::sort_key`.
    pub fn iter(&self) -> impl Iterator<Item = (&Bytes, &T)> {
        self.iter_from(0).map(|(_, key, value)| (key, value))
    }

    /// Iterates in order over the items whose place (their sort key) is at least `from`. Yields
    /// place, key and value.
    pub fn iter_from(&self, from: u64) -> impl Iterator<Item = (u64, &Bytes, &T)> {
        let mut iter = Iter { stack: Vec::new() };
        let mut next = self.root.as_deref();
        let mut depth = 0;
        while let Some(node) = next {
            next = None;
            iter.stack.push(match node {
                Node::Leaf(leaf) => {
                    Level::Leaf(leaf[leaf.partition_point(|item| item.sort_key < from)..].iter())
                }
                Node::Branch { children, .. } => {
                    let i = child_index(from, depth);
                    next = children[i].as_deref();
                    Level::Branch(children[i + 1..].iter())
                }
            });
            depth += 1;
        }
        iter.map(|item| (item.sort_key, &item.key, &item.value))
    }

    /// Returns the next cursor (0 at the end) and at least `count` items starting at `cursor`, or
    /// all that remain if there are fewer.
    ///
    /// An item that exists throughout the scan is returned at least once. Cursors are limited to 48
    /// bits, because some clients parse them as doubles.
    ///
    /// redis: dict.c dictScan @7.0.15
    /// deviates: scans in `place` order; Redis increments the bit-reversed bucket index.
    pub fn scan<'a, R>(
        &'a self,
        cursor: u64,
        count: usize,
        map: impl Fn((&'a Bytes, &'a T)) -> R,
    ) -> (u64, Vec<R>) {
        const UNUSED: u32 = 16;
        let mut found = Vec::new();
        let mut last = 0;
        for (place, key, value) in self.iter_from(cursor << UNUSED) {
            // Items with the same cursor have to be returned together.
            let cursor = place >> UNUSED;
            if found.len() >= count && cursor != last {
                return (cursor, found);
            }
            last = cursor;
            found.push(map((key, value)));
        }
        (0, found)
    }
}

impl<T: Clone> Trie<T> {
    pub fn get_mut(&mut self, key: &[u8]) -> Option<&mut T> {
        self.get_mut_at(hash(key), key)
    }
    pub fn get_mut_at(&mut self, place: u64, key: &[u8]) -> Option<&mut T> {
        let leaf = self.leaf_mut(place)?;
        let i = search(leaf, place, key).ok()?;
        Some(&mut leaf[i].value)
    }
    fn leaf_mut(&mut self, place: u64) -> Option<&mut Vec<Item<T>>> {
        let mut node = Arc::make_mut(self.root.as_mut()?);
        let mut depth = 0;
        loop {
            match node {
                Node::Leaf(leaf) => return Some(leaf),
                Node::Branch { children, .. } => {
                    node = Arc::make_mut(children[child_index(place, depth)].as_mut()?)
                }
            }
            depth += 1;
        }
    }

    pub fn insert(&mut self, key: Bytes, value: T) -> Option<T> {
        let place = hash(&key);
        if let Some(old) = self.get_mut_at(place, &key) {
            return Some(std::mem::replace(old, value));
        }
        self.add_at(place, key, value);
        None
    }
    /// Inserts a key, which must not exist yet.
    pub fn add_at(&mut self, place: u64, key: Bytes, value: T) {
        let empty = || Arc::new(Node::Leaf(Vec::new()));
        let mut node = Arc::make_mut(self.root.get_or_insert_with(empty));
        let mut depth = 0;
        loop {
            if let Node::Leaf(leaf) = node
                && leaf.len() >= MAX_LEAF
                && BITS * (depth + 1) <= u64::BITS
            {
                *node = split(std::mem::take(leaf), depth);
            }
            match node {
                Node::Leaf(leaf) => {
                    let index = search(leaf, place, &key).expect_err("the key is new");
                    return leaf.insert(index, Item { sort_key: place, key, value });
                }
                Node::Branch { len, children } => {
                    *len += 1;
                    let child = children[child_index(place, depth)].get_or_insert_with(empty);
                    node = Arc::make_mut(child);
                }
            }
            depth += 1;
        }
    }

    pub fn remove(&mut self, key: &[u8]) -> Option<T> {
        self.remove_at(hash(key), key)
    }
    pub fn remove_at(&mut self, place: u64, key: &[u8]) -> Option<T> {
        let value = self.get_at(place, key)?.clone();
        let mut link = &mut self.root;
        let mut depth = 0;
        while link.as_ref()?.len() > 1 {
            match Arc::make_mut(link.as_mut()?) {
                Node::Leaf(leaf) => {
                    leaf.remove(search(leaf, place, key).ok()?);
                    return Some(value);
                }
                Node::Branch { len, children } => {
                    *len -= 1;
                    link = &mut children[child_index(place, depth)];
                }
            }
            depth += 1;
        }
        *link = None;
        Some(value)
    }
}

impl<T: Clone> FromIterator<(Bytes, T)> for Trie<T> {
    fn from_iter<I: IntoIterator<Item = (Bytes, T)>>(items: I) -> Self {
        let mut trie = Trie::default();
        for (key, value) in items {
            trie.insert(key, value);
        }
        trie
    }
}

impl<T: PartialEq> PartialEq for Trie<T> {
    fn eq(&self, other: &Self) -> bool {
        let is_shared =
            self.root.as_ref().zip(other.root.as_ref()).is_some_and(|(a, b)| Arc::ptr_eq(a, b));
        is_shared || (self.len() == other.len() && self.iter().eq(other.iter()))
    }
}
impl<T: Eq> Eq for Trie<T> {}

struct Iter<'a, T> {
    /// The unvisited children of each node on the path to the next item.
    stack: Vec<Level<'a, T>>,
}

enum Level<'a, T> {
    Leaf(std::slice::Iter<'a, Item<T>>),
    Branch(std::slice::Iter<'a, Option<Arc<Node<T>>>>),
}

impl<'a, T> Iterator for Iter<'a, T> {
    type Item = &'a Item<T>;
    fn next(&mut self) -> Option<&'a Item<T>> {
        loop {
            let child = match self.stack.last_mut()? {
                Level::Leaf(items) => match items.next() {
                    Some(item) => return Some(item),
                    None => None,
                },
                Level::Branch(children) => children.next(),
            };
            match child {
                None => {
                    self.stack.pop();
                }
                Some(None) => {}
                Some(Some(node)) => self.stack.push(match &**node {
                    Node::Leaf(items) => Level::Leaf(items.iter()),
                    Node::Branch { children, .. } => Level::Branch(children.iter()),
                }),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeMap;

    #[derive(Clone, Debug)]
    enum Op {
        Insert(u16, u8),
        Remove(u16),
        /// Saves a clone of the trie, to check at the end of the test that it has not changed.
        Checkpoint,
    }

    fn key(n: u16) -> Bytes {
        Bytes::from(n.to_string())
    }

    fn content(t: &Trie<u8>) -> BTreeMap<Vec<u8>, u8> {
        t.iter().map(|(k, v)| (k.to_vec(), *v)).collect()
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(testkit::fuzz::cases(256)))]

        #[test]
        fn behaves_like_a_map_and_does_not_change_its_clones(ops in prop::collection::vec(prop_oneof![
            6 => (0..400u16, any::<u8>()).prop_map(|(k, v)| Op::Insert(k, v)),
            3 => (0..400u16).prop_map(Op::Remove),
            1 => Just(Op::Checkpoint),
        ], 0..600)) {
            let mut trie = Trie::default();
            let mut model = BTreeMap::new();
            let mut kept = Vec::new();
            for op in ops {
                match op {
                    Op::Insert(k, v) => {
                        prop_assert_eq!(trie.insert(key(k), v), model.insert(key(k).to_vec(), v));
                    }
                    Op::Remove(k) => prop_assert_eq!(trie.remove(&key(k)), model.remove(&*key(k))),
                    Op::Checkpoint => kept.push((trie.clone(), model.clone())),
                }
                prop_assert_eq!(trie.len(), model.len() as u64);
            }
            kept.push((trie, model));
            for (trie, model) in kept {
                prop_assert_eq!(content(&trie), model.clone());
                for (n, (place, key, value)) in (0..).zip(trie.iter_from(0)) {
                    prop_assert_eq!(trie.nth(n), Some((key, value)));
                    prop_assert_eq!(trie.count_before(place), n);
                }
                prop_assert_eq!(trie.nth(trie.len()), None);
                for k in model.keys() {
                    prop_assert_eq!(trie.get(k), model.get(k));
                }
            }
        }
    }

    #[test]
    fn iterates_from_any_place() {
        let mut t = Trie::default();
        for n in 0..1000 {
            t.insert(key(n), n);
        }
        let all: Vec<u64> = t.iter_from(0).map(|(h, ..)| h).collect();
        assert_eq!(all.len(), 1000);
        assert!(all.is_sorted());
        for at in [0, 1, 500, 999] {
            let rest: Vec<u64> = t.iter_from(all[at]).map(|(h, ..)| h).collect();
            assert_eq!(rest, all[at..]);
        }
        assert_eq!(t.iter_from(all[999] + 1).count(), 0);
    }

    #[test]
    fn compares_the_items_not_the_nodes() {
        let mut a = Trie::default();
        let mut b = Trie::default();
        for n in 0..100 {
            a.insert(key(n), ());
        }
        for n in 10..100 {
            a.remove(&key(n));
        }
        for n in (0..10).rev() {
            b.insert(key(n), ());
        }
        assert_eq!(a, b);
        b.remove(&key(3));
        assert_ne!(a, b);
    }
}
