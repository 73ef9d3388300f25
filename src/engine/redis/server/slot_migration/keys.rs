//! Generates the commands that recreate keys on another node.

use super::{Bytes, Command};
use crate::redis::data::keyspace::{Databases, Object};
use crate::slot::SlotSet;

/// Maximum number of elements per command. redis: server.h AOF_REWRITE_ITEMS_PER_CMD @7.0.15
const ITEMS_PER_COMMAND: usize = 64;

/// Returns the number of keys in the slots, and the commands that recreate them, each with its
/// database.
///
/// redis: aof.c rewriteAppendOnlyFileRio @7.0.15
/// deviates: follows Valkey. Redis uses RESTORE for all but strings and large keys.
pub(super) fn rewrite_commands(db: &Databases, slots: &SlotSet) -> (u64, Vec<(u32, Command)>) {
    let mut keys = 0;
    let mut all = Vec::new();
    for (number, db) in db.non_empty() {
        let mut out = Vec::new();
        for key in slots.iter().flat_map(|slot| db.keys_in_slot(slot)) {
            let Some(object) = db.get(key) else { continue };
            keys += 1;
            rewrite_object(key, object, &mut out);
            if let Some(at) = db.expire_at(key) {
                out.push(
                    [Bytes::from(b"PEXPIREAT"), key.clone(), Bytes::from(at.to_string())].into(),
                );
            }
        }
        all.extend(out.into_iter().map(|command| (number, command)));
    }
    (keys, all)
}

/// redis: aof.c rewriteListObject, rewriteSetObject, rewriteSortedSetObject,
/// rewriteHashObject @7.0.15
fn rewrite_object(key: &Bytes, object: &Object, out: &mut Vec<Command>) {
    let mut emit = |verb: &str, words: Vec<Bytes>, words_per_item: usize| {
        for part in words.chunks(ITEMS_PER_COMMAND * words_per_item) {
            let head = [Bytes::from(verb), key.clone()];
            out.push(head.into_iter().chain(part.iter().cloned()).collect());
        }
    };
    match object {
        Object::String(value) => emit("SET", vec![value.clone()], 1),
        Object::List(list) => emit("RPUSH", list.iter().cloned().collect(), 1),
        Object::Set(set) => emit("SADD", set.iter().map(Bytes::from).collect(), 1),
        Object::ZSet(set) => {
            let pairs =
                set.iter().map(|(score, member)| [Bytes::from(score.text()), member.clone()]);
            emit("ZADD", pairs.flatten().collect(), 2);
        }
        Object::Hash(hash) => {
            let pairs = hash.iter().map(|(field, value)| [field.clone(), value.clone()]);
            emit("HMSET", pairs.flatten().collect(), 2);
        }
    }
}
