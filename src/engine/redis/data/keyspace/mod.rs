//! A server's dataset: keys, values, expiries, and how Redis encodes them.
//!
//! A [`Keyspace`] is one database, ordered by slot. Cloning is cheap, because clones share their
//! keys and a write copies only a few dozen of them. [`Databases`] holds all of a server's
//! databases.
//!
//! This module never checks expiry times, so expired keys remain until the server deletes them.

mod compact;
mod databases;
mod journal;
mod long_double;
mod lzf;
mod object;
pub mod rdb;
mod score;
mod skip;
mod trie;
mod zset;

use std::num::NonZeroU32;

use triomphe::Arc;

use crate::slot::{SLOTS, key_slot};

use journal::Journal;

pub use crate::base::Bytes;
pub use databases::{Ballast, Databases};
pub use journal::Moment;
pub use long_double::LongDouble;
pub use object::{Hash, Kind, List, Object, Set, StringEncoding};
pub use score::Score;
pub use trie::Trie;
pub use zset::ZSet;

/// One database.
#[derive(Clone, Debug, Default)]
pub struct Keyspace {
    /// Ordered by slot, then by hash. See [`sort_key`].
    keys: Trie<Entry>,
    /// The keys of the slots that [`Keyspace::newest_keys`] has listed, by [`age_key`]. It has all
    /// keys of a slot, or none.
    listed: Trie<()>,
    /// Expiry times, as Unix times in ms.
    expires: Trie<u64>,
    /// The number of keys inserted since the database was last cleared.
    inserted: u64,
    bytes: u64,
    /// The undo journal, present only while an earlier state may be needed.
    journal: Option<Arc<Journal>>,
    /// The current command's time in Unix seconds, stored as the last access time of any key that
    /// it reads or writes.
    pub(crate) now_unix: u32,
}

#[derive(Clone, Debug)]
struct Entry {
    object: Object,
    /// The insertion sequence number (from `Keyspace::inserted`), which orders the keys within a
    /// slot.
    sequence: u64,
    encoding: StringEncoding,
    /// The last access time in Unix seconds. `None` if the key was loaded from a real file and has
    /// not been accessed since.
    last_access: Option<NonZeroU32>,
}

impl PartialEq for Entry {
    /// Compares all fields except the encoding and the last access time.
    fn eq(&self, other: &Self) -> bool {
        self.object == other.object && self.sequence == other.sequence
    }
}
impl Eq for Entry {}

/// The size of an expiry in an RDB file. redis: rdbSaveKeyValuePair @7.0.15
const EXPIRY_BYTES: u64 = 9;

/// Returns the approximate size of a key in an RDB file, in bytes, including its type and value.
fn entry_bytes(key: &[u8], object: &Object) -> u64 {
    1 + object::rdb_string_size(key.len()) + object.bytes()
}

impl Keyspace {
    pub fn len(&self) -> u64 {
        self.keys.len()
    }
    pub fn is_empty(&self) -> bool {
        self.keys.is_empty()
    }

    fn entry(&self, key: &[u8]) -> Option<&Entry> {
        self.keys.get_at(sort_key(key), key)
    }

    pub fn get(&self, key: &[u8]) -> Option<&Object> {
        Some(&self.entry(key)?.object)
    }
    pub fn contains(&self, key: &[u8]) -> bool {
        self.get(key).is_some()
    }

    /// Returns a key's value and updates its last access time. redis: db.c lookupKey @7.0.15
    pub(crate) fn touch(&mut self, key: &[u8]) -> Option<&Object> {
        let entry = self.keys.get_mut_at(sort_key(key), key)?;
        entry.last_access = NonZeroU32::new(self.now_unix);
        Some(&entry.object)
    }
    /// Returns a key's last access time in Unix seconds, or `None` if it is unknown.
    pub(crate) fn last_access(&self, key: &[u8]) -> Option<u64> {
        Some(self.entry(key)?.last_access?.get().into())
    }

    pub fn string_encoding(&self, key: &[u8]) -> StringEncoding {
        self.entry(key).map_or(StringEncoding::default(), |e| e.encoding)
    }
    /// Sets the encoding of the string stored at `key`. The encoding is reset when the value
    /// changes.
    pub fn set_string_encoding(&mut self, key: &[u8], encoding: StringEncoding) {
        if encoding == self.string_encoding(key) {
            return;
        }
        self.record(key);
        if let Some(entry) = self.keys.get_mut_at(sort_key(key), key) {
            entry.encoding = encoding;
        }
    }

    /// Changes the value of a key in place. Returns `None` if the key is missing.
    pub fn modify<R>(&mut self, key: &[u8], change: impl FnOnce(&mut Object) -> R) -> Option<R> {
        let place = sort_key(key);
        self.record_at(place, key);
        let entry = self.keys.get_mut_at(place, key)?;
        let before = entry.object.bytes();
        let out = change(&mut entry.object);
        entry.encoding = StringEncoding::default();
        let after = entry.object.bytes();
        self.bytes = self.bytes - before + after;
        Some(out)
    }

    /// Sets the value of a key. An existing key keeps its expiry and its position in the slot.
    ///
    /// redis: dbAdd, dbOverwrite @7.0.15
    pub fn set(&mut self, key: &[u8], object: Object) {
        self.set_at(sort_key(key), &Bytes::from(key), object);
    }
    /// Like [`set`](Self::set), but takes the key's precomputed [`sort_key`].
    pub fn set_at(&mut self, place: u64, key: &Bytes, object: Object) {
        if let Some(entry) = self.keys.get_mut_at(place, key) {
            journal::record(&mut self.journal, &self.expires, key, Some(&*entry));
            self.bytes = self.bytes - entry.object.bytes() + object.bytes();
            entry.object = object;
            entry.encoding = StringEncoding::default();
            entry.last_access = NonZeroU32::new(self.now_unix);
            return;
        }
        journal::record(&mut self.journal, &self.expires, key, None);
        let number = self.inserted;
        self.inserted += 1;
        let entry = Entry {
            object,
            sequence: number,
            encoding: StringEncoding::default(),
            last_access: NonZeroU32::new(self.now_unix),
        };
        self.add_at(place, key.clone(), entry);
    }

    /// Inserts a key, which must not exist yet.
    fn add_at(&mut self, place: u64, key: Bytes, entry: Entry) {
        self.bytes += entry_bytes(&key, &entry.object);
        if has_slot(&self.listed, slot_of(place)) {
            self.listed.add_at(age_key(slot_of(place), &entry), key.clone(), ());
        }
        self.keys.add_at(place, key, entry);
    }

    /// Removes a key and its expiry. redis: dbGenericDelete @7.0.15
    pub fn remove(&mut self, key: &[u8]) -> Option<Object> {
        if !self.contains(key) {
            return None;
        }
        self.persist(key);
        self.record(key);
        let place = sort_key(key);
        let removed = self.keys.remove_at(place, key)?;
        self.listed.remove_at(age_key(slot_of(place), &removed), key);
        self.bytes -= entry_bytes(key, &removed.object);
        Some(removed.object)
    }

    // ---- expiries -------------------------------------------------------------------------------

    pub fn expires_len(&self) -> u64 {
        self.expires.len()
    }
    /// Returns a key's expiry as a Unix time in ms. redis: getExpire @7.0.15
    pub fn expire_at(&self, key: &[u8]) -> Option<u64> {
        if self.expires.is_empty() {
            return None;
        }
        self.expires.get(key).copied()
    }
    /// redis: setExpire @7.0.15
    pub fn set_expire(&mut self, key: &[u8], at_ms: u64) {
        if !self.contains(key) {
            return;
        }
        self.record(key);
        if let Some(at) = self.expires.get_mut(key) {
            *at = at_ms;
        } else {
            self.expires.insert(Bytes::from(key), at_ms);
            self.bytes += EXPIRY_BYTES;
        }
    }
    /// Removes the expiry of a key. Returns false if it has none. redis: removeExpire @7.0.15
    pub fn persist(&mut self, key: &[u8]) -> bool {
        if self.expires.is_empty() || !self.expires.contains(key) {
            return false;
        }
        self.record(key);
        self.expires.remove(key);
        self.bytes -= EXPIRY_BYTES;
        true
    }
    /// Iterates over the keys that have an expiry, in keyspace order, starting at position `place`.
    /// Yields the position, the key, and its expiry as a Unix time in ms.
    pub fn expires_from(&self, place: u64) -> impl Iterator<Item = (u64, &Bytes, u64)> {
        self.expires.iter_from(place).map(|(place, key, at)| (place, key, *at))
    }
    /// Returns the average time to live of keys with an expiry, in ms.
    pub fn mean_ttl(&self, now_ms: u64) -> u64 {
        let left = self.expires.iter().map(|(_, at)| at.saturating_sub(now_ms));
        left.sum::<u64>().checked_div(self.expires.len()).unwrap_or(0)
    }

    // ---- slots ----------------------------------------------------------------------------------

    /// redis: countKeysInSlot @7.0.15
    pub fn count_in_slot(&self, slot: u16) -> u64 {
        let is_last = slot == SLOTS - 1;
        let end =
            if is_last { self.len() } else { self.keys.count_before(first_sort_key(slot + 1)) };
        end - self.keys.count_before(first_sort_key(slot))
    }
    /// Returns the keys in a slot, most recently inserted first.
    ///
    /// redis: cluster.c slotToKeyAddEntry @7.0.15
    /// deviates: loading an RDB file preserves this order; Redis inserts keys in hash table order.
    pub fn keys_in_slot(&self, slot: u16) -> Vec<&Bytes> {
        let mut keys: Vec<_> = in_slot(&self.keys, slot).collect();
        keys.sort_unstable_by_key(|(_, entry)| std::cmp::Reverse(entry.sequence));
        keys.into_iter().map(|(key, _)| key).collect()
    }
    /// Like [`keys_in_slot`](Self::keys_in_slot), but keeps the order for later calls. A reshard
    /// asks for a few keys at a time.
    pub fn newest_keys(&mut self, slot: u16) -> impl Iterator<Item = &Bytes> {
        if !has_slot(&self.listed, slot) {
            for (key, entry) in in_slot(&self.keys, slot) {
                self.listed.add_at(age_key(slot, entry), key.clone(), ());
            }
        }
        in_slot(&self.listed, slot).map(|(key, ())| key)
    }
    /// Removes all keys in a slot and returns how many there were. redis: delKeysInSlot @7.0.15
    pub fn clear_slot(&mut self, slot: u16) -> u64 {
        let keys: Vec<Bytes> = self.keys_in_slot(slot).into_iter().cloned().collect();
        for key in &keys {
            self.remove(key);
        }
        keys.len() as u64
    }
    /// Iterates in ascending order over the slots that have keys.
    pub fn used_slots(&self) -> impl Iterator<Item = u16> + '_ {
        let mut next = 0;
        std::iter::from_fn(move || {
            if next >= SLOTS {
                return None;
            }
            let (place, ..) = self.keys.iter_from(first_sort_key(next)).next()?;
            let slot = slot_of(place);
            next = slot + 1;
            Some(slot)
        })
    }

    // ---- all keys -------------------------------------------------------------------------------

    /// Iterates over all keys and values, ordered by slot.
    pub fn iter(&self) -> impl Iterator<Item = (&Bytes, &Object)> {
        self.keys.iter().map(|(key, entry)| (key, &entry.object))
    }
    /// Returns the next cursor and a batch of keys. See [`Trie::scan`].
    pub fn scan(&self, cursor: u64, count: usize) -> (u64, Vec<(&Bytes, &Object)>) {
        let (next, found) = self.keys.scan(cursor, count, |entry| entry);
        (next, found.into_iter().map(|(key, entry)| (key, &entry.object)).collect())
    }
    pub fn nth_key(&self, n: u64) -> Option<&Bytes> {
        self.keys.nth(n).map(|(key, _)| key)
    }
    /// Returns the approximate size of an RDB file with these keys. Transfer and load times depend
    /// on it.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }
}

const SLOT_BITS: u32 = 14;
const HASH_BITS: u32 = 64 - SLOT_BITS;

/// Returns a key's sort position in the keyspace: its slot in the top bits, followed by the high
/// bits of its hash.
pub fn sort_key(key: &[u8]) -> u64 {
    first_sort_key(key_slot(key)) | trie::hash(key) >> SLOT_BITS
}
fn first_sort_key(slot: u16) -> u64 {
    u64::from(slot) << HASH_BITS
}
/// Orders keys by their slot, and then from the newest to the oldest.
fn age_key(slot: u16, entry: &Entry) -> u64 {
    first_sort_key(slot) | !entry.sequence & (u64::MAX >> SLOT_BITS)
}
fn in_slot<T>(keys: &Trie<T>, slot: u16) -> impl Iterator<Item = (&Bytes, &T)> {
    let from = keys.iter_from(first_sort_key(slot));
    from.take_while(move |&(place, ..)| slot_of(place) == slot).map(|(_, key, value)| (key, value))
}
fn has_slot<T>(keys: &Trie<T>, slot: u16) -> bool {
    !keys.is_empty() && in_slot(keys, slot).next().is_some()
}
/// Extracts the slot from a [`sort_key`].
pub fn slot_of(place: u64) -> u16 {
    (place >> HASH_BITS) as u16
}

impl PartialEq for Keyspace {
    fn eq(&self, other: &Self) -> bool {
        self.expires == other.expires && self.keys == other.keys
    }
}
impl Eq for Keyspace {}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn value(text: &str) -> Object {
        Object::String(Bytes::from(text))
    }

    #[test]
    fn returns_the_latest_key_of_a_slot_first() {
        let mut db = Keyspace::default();
        for key in ["{a}1", "{a}3", "{a}2", "b"] {
            db.set(key.as_bytes(), value("v"));
        }
        db.set(b"{a}1", value("w"));
        let slot = key_slot(b"a");
        let keys: Vec<&[u8]> = db.keys_in_slot(slot).into_iter().map(|k| &**k).collect();
        assert_eq!(keys, [&b"{a}2"[..], b"{a}3", b"{a}1"]);
        assert!(db.remove(b"{a}3").is_some() && db.remove(b"{a}3").is_none());
        assert_eq!((db.len(), db.count_in_slot(slot)), (3, 2));
        assert_eq!(db.used_slots().collect::<Vec<_>>().len(), 2);
        assert_eq!(db.clear_slot(slot), 2);
        assert_eq!((db.len(), db.keys_in_slot(slot).len()), (1, 0));
    }

    #[test]
    fn tracks_its_size() {
        let mut db = Keyspace::default();
        db.set(b"k", value("value"));
        assert_eq!(db.bytes(), 1 + 2 + 6);
        db.set_expire(b"k", 5);
        db.set_expire(b"nokey", 5);
        assert_eq!((db.bytes(), db.expires_len()), (18, 1));
        db.modify(b"k", |o| *o = value(&"x".repeat(100)));
        assert_eq!(db.bytes(), 18 - 6 + 102);
        db.remove(b"k");
        assert_eq!((db.bytes(), db.expires_len(), db.len()), (0, 0, 0));
        assert_eq!(db, Keyspace::default());
    }

    #[test]
    fn does_not_change_its_clones() {
        let mut db = Keyspace::default();
        for n in 0..500 {
            db.set(format!("{{t}}{n}").as_bytes(), value("old"));
        }
        let kept = db.clone();
        for n in 0..500 {
            db.set(format!("{{t}}{n}").as_bytes(), value("new"));
        }
        assert!(kept.iter().all(|(_, o)| *o == value("old")));
        assert!(db.iter().all(|(_, o)| *o == value("new")));
        assert_ne!(kept, db);
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(testkit::fuzz::cases(256)))]

        #[test]
        fn lists_and_counts_a_slot_while_keys_come_and_go(
            keys in prop::collection::vec("\\{[ab]\\}[a-m]{1,2}", 0..400),
        ) {
            let mut db = Keyspace::default();
            let slot = key_slot(b"a");
            for (step, key) in keys.iter().enumerate() {
                if db.remove(key.as_bytes()).is_none() {
                    db.set(key.as_bytes(), value("v"));
                }
                if step % 50 == 3 {
                    let listed = Vec::from_iter(db.newest_keys(slot).cloned());
                    prop_assert!(listed.iter().eq(db.keys_in_slot(slot)));
                    prop_assert_eq!(db.count_in_slot(slot), listed.len() as u64);
                }
            }
        }

        #[test]
        fn finds_every_permanent_key_in_a_scan_while_others_come_and_go(
            stay in prop::collection::btree_set("[a-d]{1,3}", 0..60),
            other in prop::collection::vec("\\{[a-d]\\}[a-d]{1,2}", 0..60),
            count in 1..20usize,
        ) {
            let mut db = Keyspace::default();
            for key in &stay {
                db.set(key.as_bytes(), value("v"));
            }
            let mut cursor = 0;
            let mut found = std::collections::BTreeSet::new();
            for step in 0..1000 {
                for key in other.iter().skip(step % 7).step_by(7) {
                    if db.contains(key.as_bytes()) {
                        db.remove(key.as_bytes());
                    } else {
                        db.set(key.as_bytes(), value("v"));
                    }
                }
                let (next, keys) = db.scan(cursor, count);
                found.extend(keys.iter().map(|(k, _)| k.to_vec()));
                cursor = next;
                if cursor == 0 {
                    break;
                }
            }
            prop_assert_eq!(cursor, 0);
            for key in &stay {
                prop_assert!(found.contains(key.as_bytes()), "{} is missing", key);
            }
        }
    }
}
