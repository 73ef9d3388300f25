//! MEMORY: estimates how much memory a real server would use.

use crate::redis::Cx;
use crate::redis::data::keyspace::rdb::{Listpack, intset_width};
use crate::redis::data::keyspace::{Object, StringEncoding};
use crate::redis::repl::stream::jemalloc_size;
use crate::redis::request::Command;
use crate::redis::server::Server;
use crate::redis::server::command::keys::key;
use crate::redis::server::command::{Caller, Reply, Spec, flags, sub};
use crate::redis::server::commands::{SYNTAX, help_sub, int, refuse};
use crate::resp::Value;

/// The subcommands, in the order of MEMORY HELP. redis: memoryCommand @7.0.15
#[rustfmt::skip]
pub const SUBS: &[Spec] = &[
    sub("doctor", 2, flags!(), doctor, "DOCTOR",
        "Return memory problems reports.",
        "server 4.0.0 O(1) ~output >all_shards <special"),
    // This is what a server built without jemalloc replies.
    sub("malloc-stats", 2, flags!(),
        |_, _, _, _| Ok(Value::bulk("Stats not supported for the current allocator")), "MALLOC-STATS",
        "Return internal statistics report from the memory allocator.",
        "server 4.0.0 ~output >all_shards <special"),
    sub("purge", 2, flags!(), |_, _, _, _| Ok(Value::ok()), "PURGE",
        "Attempt to purge dirty pages for reclamation by the allocator.",
        "server 4.0.0 >all_shards <all_succeeded"),
    sub("stats", 2, flags!(), stats, "STATS",
        "Return information about the memory usage of the server.",
        "server 4.0.0 O(1) ~output >all_shards <special"),
    sub("usage", -3, flags!(READONLY), usage, "USAGE <key> [SAMPLES <count>]",
        "Return memory in bytes used by <key> and its value. Nested values are\n\
         sampled up to <count> times (default: 5, 0 means sample all).",
        "server 4.0.0 O(N) | key [SAMPLES count#]").keys(&[key(2, "r")]),
    help_sub(flags!(STALE | LOADING), "server 4.0.0 O(1)"),
];

/// MEMORY DOCTOR only examines servers with at least this much data, in bytes.
const MIN_EXAMINED: u64 = 5 << 20;

/// redis: getMemoryDoctorReport @7.0.15
/// deviates: never reports a problem, because the allocator is not simulated.
pub fn doctor(server: &mut Server, _: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    let (_, data) = server.db.keys_and_bytes();
    Ok(Value::text(if data < MIN_EXAMINED {
        "Hi Sam, this instance is empty or is using very little memory, my issues detector can't \
         be used in these conditions. Please, leave for your mission on Earth and fill it with \
         some data. The new Sam and I will be back to our programming as soon as I finished \
         rebooting.\n"
    } else {
        "Hi Sam, I can't find any memory issue in your instance. I can only account for what \
         occurs on this base.\n"
    }))
}

/// redis: getMemoryOverheadData @7.0.15
/// deviates: only the dataset, the replication backlog and the AOF buffer use memory, and there is
/// no allocator overhead.
pub fn stats(server: &mut Server, _: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    let (keys, data) = server.db.keys_and_bytes();
    let backlog = server.backlog_memory();
    let aof = server.persist.aof.buffered_bytes;
    let total = data + backlog + aof;
    let numbers = [
        ("peak.allocated", total),
        ("total.allocated", total),
        ("startup.allocated", 0),
        ("replication.backlog", backlog),
        ("clients.slaves", 0),
        ("clients.normal", 0),
        ("cluster.links", 0),
        ("aof.buffer", aof),
        ("lua.caches", 0),
        ("functions.caches", 0),
        ("overhead.total", backlog + aof),
        ("keys.count", keys),
        ("keys.bytes-per-key", total.checked_div(keys).unwrap_or(0)),
        ("dataset.bytes", data),
        ("dataset.percentage", (data * 100).checked_div(total).unwrap_or(0)),
        ("peak.percentage", 100),
        ("allocator.allocated", total),
        ("allocator.active", total),
        ("allocator.resident", total),
        ("allocator-fragmentation.ratio", 1),
        ("allocator-fragmentation.bytes", 0),
        ("allocator-rss.ratio", 1),
        ("allocator-rss.bytes", 0),
        ("rss-overhead.ratio", 1),
        ("rss-overhead.bytes", 0),
        ("fragmentation", 1),
        ("fragmentation.bytes", 0),
    ];
    let value = |name: &str, n: u64| match name.rsplit('.').next() {
        Some("percentage" | "ratio" | "fragmentation") => Value::Double(n.to_string()),
        _ => Value::Int(n as i64),
    };
    let mut fields: Vec<_> =
        numbers.iter().map(|&(name, n)| (Value::bulk(name), value(name, n))).collect();
    for (number, db) in server.db.non_empty().filter(|(_, db)| !db.is_empty()) {
        let table =
            |entries: u64| if entries == 0 { 0 } else { dict_size(entries as usize) - DICT };
        let sizes = [
            ("overhead.hashtable.main", table(db.len()) + OBJECT * db.len()),
            ("overhead.hashtable.expires", table(db.expires_len())),
        ];
        let sizes = Value::fields(sizes.map(|(name, size)| (name, value(name, size))));
        fields.push((Value::bulk(format!("db.{number}")), sizes));
    }
    Ok(Value::Map(fields))
}

/// MEMORY USAGE key \[SAMPLES count\]. redis: memoryCommand @7.0.15
pub fn usage(server: &mut Server, _: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    for pair in args[3..].chunks(2) {
        let [option, count] = pair else { return refuse(SYNTAX) };
        if !option.eq_ignore_ascii_case(b"samples") || int(count)? < 0 {
            return refuse(SYNTAX);
        }
    }
    let key = &args[2];
    let size = server
        .db
        .get(key)
        .map(|object| sds_size(key) + ENTRY + object_size(object, server.db.string_encoding(key)));
    Ok(size.map_or(Value::Nil, |bytes| Value::Int(bytes as i64)))
}

// Sizes in bytes of Redis's dictEntry, robj, dict, quicklist and quicklistNode. `SKIPLIST` is the
// sum of zset, zskiplist and the header node.
const ENTRY: u64 = 24;
const OBJECT: u64 = 16;
const DICT: u64 = 56;
const LIST: u64 = 40;
const LIST_NODE: u64 = 40;
const SKIPLIST: u64 = 16 + 32 + 640;
/// Average size of a skiplist node in bytes. The size varies, because each node has a random number
/// of levels.
const SKIPLIST_NODE: u64 = 53;
/// The maximum size of a list node, for `list-max-listpack-size -2`.
const LIST_NODE_BYTES: u64 = 8192;

/// Returns the size of an SDS string, including its header.
///
/// redis: sds.c sdsReqType, sdsHdrSize @7.0.15
fn sds_size(text: &[u8]) -> u64 {
    let header = match text.len() {
        1..32 => 1,
        0..256 => 3,
        256..65_536 => 5,
        _ => 9,
    };
    jemalloc_size(header + text.len() as u64 + 1)
}

fn dict_size(entries: usize) -> u64 {
    DICT + 8 * (entries as u64).next_power_of_two().max(4) + ENTRY * entries as u64
}

fn listpack_size<'a>(words: impl Iterator<Item = &'a [u8]>) -> u64 {
    jemalloc_size(Listpack::of(words).len() as u64)
}

/// redis: objectComputeSize @7.0.15
/// deviates: measures all elements, not a sample, and ignores rehashing.
fn object_size(object: &Object, encoding: StringEncoding) -> u64 {
    let contents = match object {
        Object::String(string) => match object.encoding(encoding) {
            "int" => 0,
            "embstr" => jemalloc_size(OBJECT + 3 + string.len() as u64 + 1) - OBJECT,
            _ => sds_size(string),
        },
        Object::List(list) => {
            let bytes = Listpack::of(list.iter().map(|item| &**item)).len() as u64;
            let full = bytes / LIST_NODE_BYTES;
            let last = bytes % LIST_NODE_BYTES;
            LIST + full * (LIST_NODE + LIST_NODE_BYTES) + LIST_NODE + jemalloc_size(last)
        }
        Object::Hash(hash) if hash.is_listpack() => {
            listpack_size(hash.iter().flat_map(|(field, value)| [&**field, &**value]))
        }
        Object::Hash(hash) => {
            let strings = hash.iter().map(|(field, value)| sds_size(field) + sds_size(value));
            dict_size(hash.len()) + strings.sum::<u64>()
        }
        Object::Set(set) => match set.integers() {
            Some(numbers) => {
                jemalloc_size(8 + u64::from(intset_width(numbers)) * numbers.len() as u64)
            }
            None => dict_size(set.len()) + set.iter().map(|member| sds_size(&member)).sum::<u64>(),
        },
        Object::ZSet(zset) if zset.is_listpack() => {
            let scores: Vec<String> = zset.iter().map(|(score, _)| score.text()).collect();
            listpack_size(
                zset.iter()
                    .zip(&scores)
                    .flat_map(|((_, member), score)| [&**member, score.as_bytes()]),
            )
        }
        Object::ZSet(zset) => {
            let nodes: u64 = zset.iter().map(|(_, member)| sds_size(member) + SKIPLIST_NODE).sum();
            SKIPLIST + dict_size(zset.len()) + nodes
        }
    };
    OBJECT + contents
}
