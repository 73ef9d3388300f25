//! Commands on keys and their values, one file per type or topic.

pub mod bitfield;
pub mod bits;
pub mod blocking;
pub mod databases;
pub mod dump;
pub mod function;
pub mod hashes;
pub mod keys;
pub mod lcs;
pub mod lists;
pub mod memory;
pub mod scan;
pub mod script;
pub mod set_algebra;
pub mod sets;
pub mod sort;
pub mod strings;
pub mod zset_algebra;
pub mod zset_ranges;
pub mod zsets;

use std::collections::BTreeSet;

use crate::base::Bytes;
use crate::redis::Cx;
use crate::redis::data::keyspace::{Kind, Object};
use crate::redis::server::Server;
use crate::redis::server::command::{Caller, Reply};
use crate::redis::server::commands::{SYNTAX, error, int, parse_non_negative};
use crate::resp::{Protocol, Value};

/// Defines commands that share one function and differ only in the trailing arguments passed to it.
macro_rules! variants {
    ($($name:ident = $function:ident($($argument:expr),+);)+) => {$(
        pub fn $name(
            server: &mut Server,
            cx: &mut Cx<'_>,
            caller: Caller,
            args: &Command,
        ) -> Reply {
            $function(server, cx, caller, args, $($argument),+)
        }
    )+};
}
use variants;

/// Defines commands that only read the value of their first key: `name = |value, args| reply`.
/// `value` is `None` if there is no such key.
macro_rules! reads {
    ($type:path; $($name:ident = |$value:ident, $args:ident| $reply:expr;)+) => {$(
        pub fn $name(
            server: &mut Server,
            cx: &mut Cx<'_>,
            caller: Caller,
            $args: &Command,
        ) -> Reply {
            let $value = check_type(server.lookup_read(cx, caller, &$args[1]), $type)?;
            Ok($reply)
        }
    )+};
}
use reads;

/// An end of a list. In a sorted set, the lowest scores are at the front.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    Front,
    Back,
}

impl End {
    fn is_front(self) -> bool {
        self == End::Front
    }
}

/// Whether a command may overwrite a key that exists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Overwrite {
    Allowed,
    Never,
}

/// A collection type, paired with the accessor for its contents.
type CollectionType<T> = (Kind, fn(&mut Object) -> Option<&mut T>);

pub(super) fn wrong_type() -> Value {
    Value::error("WRONGTYPE Operation against a key holding the wrong kind of value")
}

/// Parses a positive integer, or fails with the message `why`.
pub(super) fn parse_positive(word: &[u8], why: &str) -> Result<usize, Value> {
    parse_non_negative(word, why).and_then(|n| if n == 0 { Err(error(why)) } else { Ok(n) })
}

/// Parses the count of random elements to return. A negative count allows duplicates.
///
/// redis: getRangeLongFromObjectOrReply @7.0.15
pub(super) fn parse_random_count(word: &[u8]) -> Result<i64, Value> {
    match int(word)? {
        i64::MIN => Err(error(&format!(
            "value is out of range, value must between {} and {}",
            -i64::MAX,
            i64::MAX
        ))),
        count => Ok(count),
    }
}

/// Parses `[count [WITHVALUES]]`, or `WITHSCORES` for sorted sets.
///
/// redis: hrandfieldCommand, zrandmemberCommand @7.0.15
pub(super) fn parse_random_options(
    words: &[Bytes],
    with: &[u8],
) -> Result<(Option<i64>, bool), Value> {
    let Some((count, rest)) = words.split_first() else { return Ok((None, false)) };
    let count = parse_random_count(count)?;
    match rest {
        [] => Ok((Some(count), false)),
        [word] if word.eq_ignore_ascii_case(with) => {
            if count.unsigned_abs() > i64::MAX as u64 / 2 {
                return Err(error("value is out of range"));
            }
            Ok((Some(count), true))
        }
        _ => Err(error(SYNTAX)),
    }
}

/// A negative count yields at most this many elements.
const MAX_REPEATED: u64 = 1 << 20;
/// In a larger collection, a few random elements are drawn without a look at the others.
const MAX_WALKED: usize = 1024;

impl Server {
    pub(super) fn uses_resp3(&self, caller: Caller) -> bool {
        self.client(caller.conn).is_some_and(|c| c.protocol == Protocol::Resp3)
    }

    /// Returns a random index below `len`, or `None` if that is zero.
    pub(super) fn random_index(&mut self, len: usize) -> Option<usize> {
        (len > 0).then(|| self.random.below64(len as u64) as usize)
    }

    /// Returns up to `count` distinct random indexes below `len`, in ascending order. If `count` is
    /// negative, returns `-count` indexes, which may repeat.
    ///
    /// redis: srandmemberWithCountCommand, hrandfieldWithCountCommand @7.0.15
    /// deviates: a negative count yields at most 1,048,576 elements.
    pub(super) fn random_indexes(&mut self, len: usize, count: i64) -> Vec<usize> {
        if len == 0 {
            return Vec::new();
        }
        if count < 0 {
            let count = count.unsigned_abs().min(MAX_REPEATED);
            return (0..count).map(|_| self.random.below64(len as u64) as usize).collect();
        }
        let mut wanted = (count as u64).min(len as u64);
        if len > MAX_WALKED && wanted * 3 < len as u64 {
            let mut chosen = BTreeSet::new();
            while (chosen.len() as u64) < wanted {
                chosen.extend(self.random_index(len));
            }
            return Vec::from_iter(chosen);
        }
        let mut chosen = Vec::new();
        for i in 0..len {
            // Choose each remaining element with probability wanted / remaining.
            if self.random.below64((len - i) as u64) < wanted {
                chosen.push(i);
                wanted -= 1;
            }
        }
        chosen
    }
}

/// Downcasts a value to the type that the command expects, or fails with WRONGTYPE.
///
/// redis: checkType @7.0.15
pub(super) fn check_type<'a, T: ?Sized>(
    found: Option<&'a Object>,
    view: fn(&'a Object) -> Option<&'a T>,
) -> Result<Option<&'a T>, Value> {
    found.map(|object| view(object).ok_or_else(wrong_type)).transpose()
}

/// Modifies the collection stored at `key`. A missing key is created if `change` adds elements.
pub(super) fn modify_or_create<T, R>(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    key: &[u8],
    (kind, view): CollectionType<T>,
    change: impl FnOnce(&mut T) -> R,
) -> Result<R, Value> {
    let new = match server.lookup_write(cx, caller, key) {
        Some(object) if object.kind() != kind => return Err(wrong_type()),
        found => found.is_none(),
    };
    let db = &mut server.db;
    if new {
        db.set(key, kind.empty());
    }
    let done = db.modify(key, |o| change(view(o).expect("its type was tested")));
    if new && db.get(key).is_some_and(Object::is_empty) {
        db.remove(key);
    }
    Ok(done.expect("the key exists"))
}

/// Modifies the collection stored at `key`, and deletes the key if it ends up empty. Returns `None`
/// if the key is missing.
pub(super) fn modify_existing<T, R>(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    key: &[u8],
    (kind, view): CollectionType<T>,
    change: impl FnOnce(&mut T) -> R,
) -> Result<Option<R>, Value> {
    match server.lookup_write(cx, caller, key) {
        None => return Ok(None),
        Some(object) if object.kind() != kind => return Err(wrong_type()),
        Some(_) => {}
    }
    let db = &mut server.db;
    let done = db.modify(key, |o| change(view(o).expect("its type was tested")));
    if db.get(key).is_some_and(Object::is_empty) {
        db.remove(key);
    }
    Ok(done)
}

/// Records that `elements` elements of the key were modified. redis: signalModifiedKey @7.0.15
pub(super) fn signal_modified(server: &mut Server, key: &[u8], elements: u64) {
    if elements > 0 {
        server.signal_modified_key(key);
        server.dirty += elements;
    }
}

/// Calls `remove` on a collection and replies with the number of elements it removed.
fn remove_elements<T>(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    key: &[u8],
    view: CollectionType<T>,
    remove: impl FnOnce(&mut T) -> usize,
) -> Reply {
    let removed = modify_existing(server, cx, caller, key, view, remove)?.unwrap_or(0);
    signal_modified(server, key, removed as u64);
    Ok(Value::Int(removed as i64))
}

/// Replaces the value of a key, or deletes the key if the new value is empty. Returns the number of
/// elements.
///
/// redis: setKey, dbDelete @7.0.15
pub(super) fn store_or_delete(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    key: &[u8],
    value: Object,
) -> usize {
    let len = value.len();
    if len > 0 {
        server.lookup_write(cx, caller, key);
        server.db.set(key, value);
        server.db.persist(key);
        signal_modified(server, key, 1);
    } else if server.db.remove(key).is_some() {
        signal_modified(server, key, 1);
    }
    len
}

/// Converts the start and stop arguments of a command to a range. Negative arguments count from the
/// end.
pub(super) fn index_range(len: usize, from: i64, to: i64) -> std::ops::Range<usize> {
    let len = len as i64;
    let at = |i: i64| if i < 0 { len.saturating_add(i) } else { i };
    let from = at(from).max(0);
    let to = at(to).min(len - 1);
    if from > to { 0..0 } else { from as usize..to as usize + 1 }
}
