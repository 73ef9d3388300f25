//! Value types: strings, lists, hashes, sets and sorted sets.
//!
//! Small hashes and small integer sets iterate in the same order as in Redis. Other hashes and sets
//! are ordered by a fixed hash function, since Redis's own order depends on a random seed.

#![allow(clippy::len_without_is_empty)] // keys are deleted with their last element

use std::{collections::VecDeque, sync::Arc};

use super::{score::Score, trie::Trie, zset::ZSet};
use crate::base::Bytes;
use crate::resp::integer;

/// Limits for a listpack-encoded hash: the number of fields, and the size in bytes of a field or
/// value.
/// redis: server.h hash_max_listpack_entries, hash_max_listpack_value @7.0.15
/// deviates: the limits are fixed at their default values.
pub const HASH_LISTPACK_ENTRIES: usize = 512;
pub const LISTPACK_VALUE: usize = 64;
/// redis: server.h set_max_intset_entries @7.0.15
pub const INTSET_ENTRIES: usize = 512;
/// redis: server.h zset_max_listpack_entries @7.0.15
pub const ZSET_LISTPACK_ENTRIES: usize = 128;

/// redis: object.c OBJ_ENCODING_EMBSTR_SIZE_LIMIT @7.0.15
const MAX_EMBSTR: usize = 44;

/// Declares the collection types (every value type except strings):
/// `Type "name" accessor mutable_accessor;`
macro_rules! collections {
    ($($type:ident $name:literal $get:ident $get_mut:ident;)*) => {
        /// The value of a key. Cloning only copies a pointer.
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum Object {
            String(Bytes),
            $($type(Arc<$type>),)*
        }

        /// The type of a value.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Kind {
            String,
            $($type,)*
        }

        impl Kind {
            /// Returns the name that TYPE prints.
            pub fn name(self) -> &'static str {
                match self {
                    Kind::String => "string",
                    $(Kind::$type => $name,)*
                }
            }
            pub fn empty(self) -> Object {
                match self {
                    Kind::String => Object::String(Bytes::EMPTY),
                    $(Kind::$type => Object::$type(Arc::default()),)*
                }
            }
        }

        impl Object {
            pub fn kind(&self) -> Kind {
                match self {
                    Object::String(_) => Kind::String,
                    $(Object::$type(_) => Kind::$type,)*
                }
            }
            /// Returns the number of elements, which is 1 for a string.
            pub fn len(&self) -> usize {
                match self {
                    Object::String(_) => 1,
                    $(Object::$type(all) => all.len(),)*
                }
            }
            $(pub fn $get(&self) -> Option<&$type> {
                if let Object::$type(all) = self { Some(all) } else { None }
            }
            pub fn $get_mut(&mut self) -> Option<&mut $type> {
                if let Object::$type(all) = self { Some(Arc::make_mut(all)) } else { None }
            })*
        }
    };
}

collections! {
    List "list" list list_mut;
    Hash "hash" hash hash_mut;
    Set "set" set set_mut;
    ZSet "zset" zset zset_mut;
}

/// How a string is encoded, which depends on the command that created it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum StringEncoding {
    /// `int`, `embstr` or `raw`. redis: tryObjectEncoding @7.0.15
    #[default]
    Shortest,
    /// `embstr` or `raw`. redis: createStringObject @7.0.15
    Text,
    /// `raw`, after an in-place modification. redis: dbUnshareStringValue @7.0.15
    Raw,
}

/// A collection's elements, each paired with its value (for a hash) or its score (for a sorted
/// set).
type Elements = Vec<(Vec<u8>, Option<Vec<u8>>)>;

impl Object {
    /// Whether the value is an empty collection, which Redis never keeps as a key.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
    pub fn string(&self) -> Option<&Bytes> {
        if let Object::String(string) = self { Some(string) } else { None }
    }
    /// Returns the encoding that OBJECT ENCODING prints.
    pub fn encoding(&self, string: StringEncoding) -> &'static str {
        match self {
            Object::String(text)
                if string == StringEncoding::Shortest && integer(text).is_some() =>
            {
                "int"
            }
            Object::String(text) if string != StringEncoding::Raw && text.len() <= MAX_EMBSTR => {
                "embstr"
            }
            Object::String(_) => "raw",
            Object::List(_) => "quicklist",
            Object::Hash(hash) if hash.is_listpack() => "listpack",
            Object::Set(set) if set.is_intset() => "intset",
            Object::ZSet(zset) if zset.is_listpack() => "listpack",
            Object::Hash(_) | Object::Set(_) => "hashtable",
            Object::ZSet(_) => "skiplist",
        }
    }
    /// Returns the next cursor and a batch of elements, like [`Trie::scan`]. Small collections are
    /// returned in a single batch.
    ///
    /// redis: db.c scanGenericCommand @7.0.15
    pub fn scan(&self, cursor: u64, count: usize) -> (u64, Elements) {
        let field = |(k, v): (&Bytes, &Bytes)| (k.to_vec(), Some(v.to_vec()));
        let scored =
            |(member, score): (&Bytes, &Score)| (member.to_vec(), Some(score.text().into_bytes()));
        match self {
            Object::Hash(hash) => match &hash.fields {
                Fields::Listpack(_) => (0, hash.iter().map(field).collect()),
                Fields::Table(table) => table.scan(cursor, count, field),
            },
            Object::Set(set) => match &set.members {
                Members::Intset(_) => (0, set.iter().map(|m| (m, None)).collect()),
                Members::Table(table) => table.scan(cursor, count, |(m, ())| (m.to_vec(), None)),
            },
            Object::ZSet(set) if set.is_listpack() => {
                (0, set.iter().map(|(score, member)| scored((member, score))).collect())
            }
            Object::ZSet(set) => set.scores.scan(cursor, count, scored),
            Object::String(_) | Object::List(_) => (0, Vec::new()),
        }
    }
    /// Returns the approximate size in an RDB file, in bytes.
    pub fn bytes(&self) -> u64 {
        match self {
            Object::String(string) => rdb_string_size(string.len()),
            Object::List(list) => 1 + list.bytes,
            Object::Hash(hash) => 1 + hash.bytes,
            Object::Set(set) => 1 + set.bytes,
            Object::ZSet(zset) => 1 + zset.bytes,
        }
    }
}

/// Returns the size of a string in an RDB file, including its length prefix. Does not account for
/// integer packing or compression. redis: rdbSaveLen @7.0.15
pub fn rdb_string_size(len: usize) -> u64 {
    let prefix = match len {
        0..64 => 1,
        64..16_384 => 2,
        _ => 5,
    };
    prefix + len as u64
}

// ---- lists --------------------------------------------------------------------------------------

#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct List {
    items: VecDeque<Bytes>,
    bytes: u64,
}

impl List {
    pub fn len(&self) -> usize {
        self.items.len()
    }
    pub fn get(&self, i: usize) -> Option<&Bytes> {
        self.items.get(i)
    }
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &Bytes> + ExactSizeIterator {
        self.items.iter()
    }
    pub fn push(&mut self, item: Bytes, front: bool) {
        self.bytes += rdb_string_size(item.len());
        if front { self.items.push_front(item) } else { self.items.push_back(item) }
    }
    pub fn pop(&mut self, front: bool) -> Option<Bytes> {
        let item = if front { self.items.pop_front() } else { self.items.pop_back() }?;
        self.bytes -= rdb_string_size(item.len());
        Some(item)
    }
    pub fn set(&mut self, i: usize, item: Bytes) {
        if let Some(old) = self.items.get_mut(i) {
            self.bytes = self.bytes - rdb_string_size(old.len()) + rdb_string_size(item.len());
            *old = item;
        }
    }
    pub fn insert(&mut self, i: usize, item: Bytes) {
        self.bytes += rdb_string_size(item.len());
        self.items.insert(i, item);
    }
    pub fn remove(&mut self, i: usize) {
        if let Some(item) = self.items.remove(i) {
            self.bytes -= rdb_string_size(item.len());
        }
    }
}

// ---- hashes -------------------------------------------------------------------------------------

#[derive(Clone, Debug, PartialEq, Eq)]
enum Fields {
    /// Field-value pairs, in insertion order.
    Listpack(Vec<(Bytes, Bytes)>),
    Table(Trie<Bytes>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hash {
    fields: Fields,
    bytes: u64,
}

impl Default for Hash {
    fn default() -> Self {
        Hash { fields: Fields::Listpack(Vec::new()), bytes: 0 }
    }
}

impl Hash {
    pub fn len(&self) -> usize {
        match &self.fields {
            Fields::Listpack(pairs) => pairs.len(),
            Fields::Table(table) => table.len() as usize,
        }
    }
    pub fn get(&self, field: &[u8]) -> Option<&Bytes> {
        match &self.fields {
            Fields::Listpack(pairs) => pairs.iter().find(|(k, _)| **k == *field).map(|(_, v)| v),
            Fields::Table(table) => table.get(field),
        }
    }
    pub fn is_listpack(&self) -> bool {
        matches!(self.fields, Fields::Listpack(_))
    }
    /// Converts to a hash table if any of `words` is too long for a listpack.
    ///
    /// redis: hashTypeTryConversion @7.0.15
    pub fn convert_if_too_long<'a>(&mut self, mut words: impl Iterator<Item = &'a [u8]>) {
        if self.is_listpack() && words.any(|w| w.len() > LISTPACK_VALUE) {
            self.convert_to_table();
        }
    }
    pub(super) fn convert_to_table(&mut self) {
        if let Fields::Listpack(pairs) = &mut self.fields {
            self.fields = Fields::Table(pairs.drain(..).collect());
        }
    }
    /// Sets a field. Returns true if it is new. redis: hashTypeSet @7.0.15
    pub fn set(&mut self, field: Bytes, value: Bytes) -> bool {
        self.convert_if_too_long([&*field, &*value].into_iter());
        self.bytes += rdb_string_size(value.len());
        let added = rdb_string_size(field.len());
        let old = match &mut self.fields {
            Fields::Listpack(pairs) => match pairs.iter_mut().find(|(k, _)| *k == field) {
                Some((_, v)) => Some(std::mem::replace(v, value)),
                None => {
                    pairs.push((field, value));
                    None
                }
            },
            Fields::Table(table) => table.insert(field, value),
        };
        match &old {
            Some(v) => self.bytes -= rdb_string_size(v.len()),
            None => self.bytes += added,
        }
        if self.is_listpack() && self.len() > HASH_LISTPACK_ENTRIES {
            self.convert_to_table();
        }
        old.is_none()
    }
    pub fn remove(&mut self, field: &[u8]) -> bool {
        let old = match &mut self.fields {
            Fields::Listpack(pairs) => {
                pairs.iter().position(|(k, _)| **k == *field).map(|i| pairs.remove(i).1)
            }
            Fields::Table(table) => table.remove(field),
        };
        if let Some(v) = &old {
            self.bytes -= rdb_string_size(v.len()) + rdb_string_size(field.len());
        }
        old.is_some()
    }
    pub fn nth(&self, n: usize) -> Option<(&Bytes, &Bytes)> {
        match &self.fields {
            Fields::Listpack(pairs) => pairs.get(n).map(|(field, value)| (field, value)),
            Fields::Table(table) => table.nth(n as u64),
        }
    }
    pub fn iter(&self) -> Box<dyn Iterator<Item = (&Bytes, &Bytes)> + '_> {
        match &self.fields {
            Fields::Listpack(pairs) => Box::new(pairs.iter().map(|(k, v)| (k, v))),
            Fields::Table(table) => Box::new(table.iter()),
        }
    }
}

// ---- sets ---------------------------------------------------------------------------------------

#[derive(Clone, Debug, PartialEq, Eq)]
enum Members {
    /// The members of a set that contains only integers, in ascending order.
    Intset(Vec<i64>),
    Table(Trie<()>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Set {
    members: Members,
    bytes: u64,
}

impl Default for Set {
    fn default() -> Self {
        Set { members: Members::Intset(Vec::new()), bytes: 0 }
    }
}

impl Set {
    pub fn len(&self) -> usize {
        match &self.members {
            Members::Intset(numbers) => numbers.len(),
            Members::Table(table) => table.len() as usize,
        }
    }
    pub fn is_intset(&self) -> bool {
        matches!(self.members, Members::Intset(_))
    }
    /// Returns the members in ascending order if the set is an intset, or `None` otherwise.
    pub fn integers(&self) -> Option<&[i64]> {
        if let Members::Intset(numbers) = &self.members { Some(numbers) } else { None }
    }
    pub fn contains(&self, member: &[u8]) -> bool {
        match &self.members {
            Members::Intset(numbers) => {
                integer(member).is_some_and(|n| numbers.binary_search(&n).is_ok())
            }
            Members::Table(table) => table.contains(member),
        }
    }
    fn convert_to_table(&mut self) {
        if let Members::Intset(numbers) = &self.members {
            self.members = Members::Table(
                numbers.iter().map(|n| (Bytes::from(n.to_string().as_bytes()), ())).collect(),
            );
        }
    }
    /// Adds a member. Returns true if it is new. redis: setTypeAdd @7.0.15
    pub fn add(&mut self, member: &[u8]) -> bool {
        let number = if self.is_intset() { integer(member) } else { None };
        if number.is_none() {
            self.convert_to_table();
        }
        let added = match &mut self.members {
            Members::Intset(numbers) => {
                let n = number.expect("an intset only has integers");
                match numbers.binary_search(&n) {
                    Ok(_) => false,
                    Err(at) => {
                        numbers.insert(at, n);
                        true
                    }
                }
            }
            Members::Table(table) => table.insert(Bytes::from(member), ()).is_none(),
        };
        if added {
            self.bytes += rdb_string_size(member.len());
        }
        if self.is_intset() && self.len() > INTSET_ENTRIES {
            self.convert_to_table();
        }
        added
    }
    pub fn add_all(&mut self, members: impl Iterator<Item = Vec<u8>>) {
        for member in members {
            self.add(&member);
        }
    }
    pub fn remove(&mut self, member: &[u8]) -> bool {
        let removed = match &mut self.members {
            Members::Intset(numbers) => {
                let found = integer(member).and_then(|n| numbers.binary_search(&n).ok());
                if let Some(at) = found {
                    numbers.remove(at);
                }
                found.is_some()
            }
            Members::Table(table) => table.remove(member).is_some(),
        };
        if removed {
            self.bytes -= rdb_string_size(member.len());
        }
        removed
    }
    pub fn nth(&self, n: usize) -> Option<Bytes> {
        match &self.members {
            Members::Intset(numbers) => numbers.get(n).map(|n| Bytes::from(n.to_string())),
            Members::Table(table) => table.nth(n as u64).map(|(member, ())| member.clone()),
        }
    }
    pub fn iter(&self) -> Box<dyn Iterator<Item = Vec<u8>> + '_> {
        match &self.members {
            Members::Intset(numbers) => {
                Box::new(numbers.iter().map(|n| n.to_string().into_bytes()))
            }
            Members::Table(table) => Box::new(table.iter().map(|(k, ())| k.to_vec())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn b(text: &str) -> Bytes {
        Bytes::from(text.as_bytes())
    }

    #[test]
    fn parses_only_canonical_integers() {
        assert_eq!(integer(b"0"), Some(0));
        assert_eq!(integer(b"-12"), Some(-12));
        assert_eq!(integer(b"9223372036854775807"), Some(i64::MAX));
        assert_eq!(integer(b"-9223372036854775808"), Some(i64::MIN));
        for wrong in ["", "-", "+1", "01", "-0", " 1", "1 ", "9223372036854775808", "1.0", "0x1"] {
            assert_eq!(integer(wrong.as_bytes()), None, "{wrong}");
        }
    }

    #[test]
    fn keeps_the_insertion_order_of_a_small_hash() {
        let mut h = Hash::default();
        for k in ["c", "a", "b"] {
            assert!(h.set(b(k), b("1")));
        }
        assert!(!h.set(b("a"), b("22")));
        let keys: Vec<_> = h.iter().map(|(k, _)| k.clone()).collect();
        assert_eq!(keys, [b("c"), b("a"), b("b")]);
        assert_eq!(h.bytes, 3 * (2 + 2) + 1);
        assert!(h.remove(b"a") && !h.remove(b"a"));
        h.set(b("long"), b(&"x".repeat(65)));
        assert!(!h.is_listpack());
        assert_eq!((h.len(), h.get(b"c")), (3, Some(&b("1"))));
        for k in ["c", "b", "long"] {
            h.remove(k.as_bytes());
        }
        assert_eq!((h.len(), h.bytes), (0, 0));
    }

    #[test]
    fn sorts_a_set_of_integers_until_another_member_is_added() {
        let mut s = Set::default();
        for m in ["10", "-3", "7", "7"] {
            s.add(m.as_bytes());
        }
        let all = |s: &Set| s.iter().map(|m| String::from_utf8(m).unwrap()).collect::<Vec<_>>();
        assert_eq!(all(&s), ["-3", "7", "10"]);
        assert!(!s.contains(b"07"));
        s.add(b"x");
        assert!(!s.is_intset() && s.contains(b"10") && s.len() == 4);
        for m in ["10", "-3", "7", "x"] {
            assert!(s.remove(m.as_bytes()));
        }
        assert_eq!(s.bytes, 0);
    }

    #[test]
    fn orders_a_sorted_set_by_score_then_member() {
        let mut z = ZSet::default();
        for (m, s) in [("b", 2), ("a", 2), ("c", 1)] {
            z.set(m.as_bytes(), Score::from_int(s));
        }
        z.set(b"c", Score::from_int(3));
        let all: Vec<_> = z.iter().map(|(_, m)| m.clone()).collect();
        assert_eq!(all, [b("a"), b("b"), b("c")]);
        assert_eq!([z.rank(b"a"), z.rank(b"c"), z.rank(b"d")], [Some(0), Some(2), None]);
        for m in ["a", "b", "c"] {
            assert!(z.remove(m.as_bytes()));
        }
        assert_eq!((z.len(), z.bytes), (0, 0));
    }
}
