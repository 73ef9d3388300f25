//! Commands on keys of any type: deletion, expiry, renaming, and listing.

use super::strings::{EX, EXAT, ExpiryUnit, PX, PXAT, invalid_expiry_error};
use super::{Overwrite, signal_modified, variants};
use crate::base::Bytes;
use crate::redis::Cx;
use crate::redis::data::keyspace::{Object, StringEncoding};
use crate::redis::request::Command;
use crate::redis::server::Server;
use crate::redis::server::command::keys::key;
use crate::redis::server::command::{Caller, Reply, Spec, flags, sub};
use crate::redis::server::commands::{arg_text, fail, help_sub, int, refuse};
use crate::resp::{Value, glob_match};

/// The subcommands, in the order of OBJECT HELP. redis: objectCommand @7.0.15
#[rustfmt::skip]
pub const OBJECT: &[Spec] = &[
    sub("encoding", 3, flags!(READONLY), encoding, "ENCODING <key>",
        "Return the kind of internal representation used in order to store the value\nassociated with a <key>.",
        "generic 2.2.3 O(1) ~output | key").keys(&[key(2, "r")]),
    sub("freq", 3, flags!(READONLY), freq, "FREQ <key>",
        "Return the access frequency index of the <key>. The returned integer is\n\
         proportional to the logarithm of the recent access frequency of the key.",
        "generic 4.0.0 O(1) ~output | key").keys(&[key(2, "r")]),
    sub("idletime", 3, flags!(READONLY), idletime, "IDLETIME <key>",
        "Return the idle time of the <key>, that is the approximated number of\n\
         seconds elapsed since the last access to the key.",
        "generic 2.2.3 O(1) ~output | key").keys(&[key(2, "r")]),
    sub("refcount", 3, flags!(READONLY), refcount, "REFCOUNT <key>",
        "Return the number of references of the value associated with the specified\n<key>.",
        "generic 2.2.3 O(1) ~output | key").keys(&[key(2, "r")]),
    help_sub(flags!(STALE | LOADING), "generic 6.2.0 O(1)"),
];

/// Ends the errors of OBJECT FREQ and OBJECT IDLETIME.
const NOTE: &str = "Please note that when switching between policies at runtime LRU and LFU data \
                    will take some time to adjust.";

/// OBJECT ENCODING key. redis: objectCommand @7.0.15
pub fn encoding(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let Some(object) = server.peek(cx, caller, &args[2]).cloned() else { return Ok(Value::Nil) };
    Ok(Value::bulk(object.encoding(server.db.string_encoding(&args[2]))))
}

/// OBJECT REFCOUNT key
///
/// redis: objectCommand @7.0.15
/// deviates: small numbers are not shared.
pub fn refcount(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    Ok(server.peek(cx, caller, &args[2]).map_or(Value::Nil, |_| Value::Int(1)))
}

/// OBJECT FREQ key
///
/// redis: objectCommand @7.0.15
/// deviates: frequencies are not counted, so FREQ always fails.
fn freq(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    if server.peek(cx, caller, &args[2]).is_none() {
        return Ok(Value::Nil);
    }
    if has_lfu_policy(server) {
        return refuse("the simulator does not count how often keys are used");
    }
    refuse(format!("An LFU maxmemory policy is not selected, access frequency not tracked. {NOTE}"))
}

/// OBJECT IDLETIME key
///
/// redis: objectCommand @7.0.15
/// deviates: loading a simulated dump does not reset idle times.
fn idletime(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    if server.peek(cx, caller, &args[2]).is_none() {
        return Ok(Value::Nil);
    }
    if has_lfu_policy(server) {
        return refuse(format!(
            "An LFU maxmemory policy is selected, idle time not tracked. {NOTE}"
        ));
    }
    Ok(Value::Int(idle_time(server, cx, &args[2]) as i64))
}

fn has_lfu_policy(server: &Server) -> bool {
    server.conf.maxmemory_policy.as_str().ends_with("lfu")
}

/// Returns the number of seconds since the key was last accessed.
pub(crate) fn idle_time(server: &Server, cx: &Cx<'_>, key: &[u8]) -> u64 {
    cx.now.unix().saturating_sub(server.db.last_access(key).unwrap_or(server.started_unix))
}

/// DEL and UNLINK key... redis: delGenericCommand @7.0.15
pub fn del(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let mut deleted = 0;
    for key in &args[1..] {
        server.peek(cx, caller, key);
        let removed = server.db.remove(key).is_some();
        signal_modified(server, key, removed.into());
        deleted += i64::from(removed);
    }
    Ok(Value::Int(deleted))
}

/// EXISTS and TOUCH.
pub fn exists(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let touch = args[0].eq_ignore_ascii_case(b"touch");
    let count = args[1..]
        .iter()
        .filter(|key| server.lookup_read_generic(cx, caller, key, touch).is_some())
        .count();
    Ok(Value::Int(count as i64))
}

/// TYPE key
pub fn kind(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    Ok(Value::status(
        server
            .lookup_read_generic(cx, caller, &args[1], false)
            .map_or("none", |object| object.kind().name()),
    ))
}

// ---- expiry -------------------------------------------------------------------------------------

/// redis: expireGenericCommand, parseExtendedExpireArgumentsOrReply @7.0.15
fn expire_generic(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    unit: ExpiryUnit,
) -> Reply {
    let mut nx = false;
    let mut xx = false;
    let mut gt = false;
    let mut lt = false;
    for option in &args[3..] {
        let flag = match option.to_ascii_lowercase().as_slice() {
            b"nx" => &mut nx,
            b"xx" => &mut xx,
            b"gt" => &mut gt,
            b"lt" => &mut lt,
            _ => return refuse(format!("Unsupported option {}", arg_text(option))),
        };
        *flag = true;
    }
    if nx && (xx || gt || lt) {
        return refuse("NX and XX, GT or LT options at the same time are not compatible");
    }
    if gt && lt {
        return refuse("GT and LT options at the same time are not compatible");
    }
    let Some(at) = unit.unix_ms(cx, int(&args[2])?) else {
        return fail(invalid_expiry_error(args));
    };
    let key = &args[1];
    if server.lookup_write(cx, caller, key).is_none() {
        return Ok(Value::Int(0));
    }
    let current = server.db.expire_at(key).map(|at| at as i64);
    let refused = match current {
        None => xx || gt,
        Some(current) => nx || (gt && at <= current) || (lt && at >= current),
    };
    if refused {
        return Ok(Value::Int(0));
    }
    if at <= cx.now.ms() as i64 && !server.repl.is_replica() {
        server.db.remove(key);
        server.rewritten = Some([Bytes::from(b"DEL"), key.clone()].into());
    } else {
        server.db.set_expire(key, at.max(0) as u64);
        let mut words = args.to_vec();
        words[2] = Bytes::from(at.to_string());
        if unit != PXAT {
            words[0] = Bytes::from(b"PEXPIREAT");
        }
        server.rewritten = Some(words.into());
    }
    signal_modified(server, key, 1);
    Ok(Value::Int(1))
}

variants! {
    expire = expire_generic(EX);
    pexpire = expire_generic(PX);
    expireat = expire_generic(EXAT);
    pexpireat = expire_generic(PXAT);
}

/// Computes a reply from a key's expiry time and the current time, both in ms.
type Format = fn(u64, u64) -> u64;

/// Implements TTL and its variants. `format` computes the reply from the expiry and the current
/// time, both as Unix times in ms.
///
/// redis: ttlGenericCommand @7.0.15
fn ttl_generic(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    format: Format,
) -> Reply {
    if server.lookup_read_generic(cx, caller, &args[1], false).is_none() {
        return Ok(Value::Int(-2));
    }
    Ok(Value::Int(match server.db.expire_at(&args[1]) {
        None => -1,
        Some(at) => format(at, cx.now.ms()) as i64,
    }))
}

fn to_seconds(ms: u64) -> u64 {
    (ms + 500) / 1000
}

variants! {
    ttl = ttl_generic(|at, now| to_seconds(at.saturating_sub(now)));
    pttl = ttl_generic(|at, now| at.saturating_sub(now));
    expiretime = ttl_generic(|at, _| to_seconds(at));
    pexpiretime = ttl_generic(|at, _| at);
}

pub fn persist(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let done = server.lookup_write(cx, caller, &args[1]).is_some() && server.db.persist(&args[1]);
    signal_modified(server, &args[1], u64::from(done));
    Ok(Value::Int(i64::from(done)))
}

// ---- all keys -----------------------------------------------------------------------------------

/// KEYS pattern
///
/// redis: keysCommand @7.0.15
/// deviates: keys are ordered by slot, then by a fixed hash; Redis seeds its hash function
/// randomly.
pub fn keys(server: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let now = cx.now.ms();
    let matches = |key: &&Bytes| {
        glob_match(&args[1], key, false)
            && !server.has_expired(key, now)
            && !server.db.is_hidden(key)
    };
    Ok(Value::bulks(server.db.iter().map(|(key, _)| key).filter(matches)))
}

/// redis: randomkeyCommand, dbRandomKey @7.0.15
/// deviates: every key is equally likely; Redis picks a random bucket first.
pub fn randomkey(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, _: &Command) -> Reply {
    // A replica cannot delete expired keys and may have no live ones, so after 100 tries it returns
    // an expired key.
    for tries in 0.. {
        let (visible, _) = server.visible_keys(&server.db);
        if visible == 0 {
            break;
        }
        let n = server.random.below64(server.db.len());
        let Some(key) = server.db.nth_key(n).cloned() else { break };
        if server.db.is_hidden(&key) {
            continue;
        }
        if server.peek(cx, caller, &key).is_some() || (server.repl.is_replica() && tries >= 100) {
            return Ok(Value::bulk(&*key));
        }
    }
    Ok(Value::Nil)
}

// ---- renaming -----------------------------------------------------------------------------------

/// Adds a key with its value and expiry. The key must not exist.
pub(super) fn add_key(
    server: &mut Server,
    key: &[u8],
    object: Object,
    encoding: StringEncoding,
    expiry: Option<u64>,
) {
    server.db.set(key, object);
    server.db.set_string_encoding(key, encoding);
    if let Some(at) = expiry {
        server.db.set_expire(key, at);
    }
    server.signal_modified_key(key);
}

/// redis: renameGenericCommand @7.0.15
fn rename_generic(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    overwrite: Overwrite,
) -> Reply {
    let nx = overwrite == Overwrite::Never;
    let from = &args[1];
    let to = &args[2];
    let Some(object) = server.lookup_write(cx, caller, from).cloned() else {
        return refuse("no such key");
    };
    let reply = |renamed: bool| Ok(if nx { Value::Int(renamed.into()) } else { Value::ok() });
    if from == to {
        return reply(false);
    }
    let encoding = server.db.string_encoding(from);
    let expiry = server.db.expire_at(from);
    if server.lookup_write(cx, caller, to).is_some() {
        if nx {
            return reply(false);
        }
        server.db.remove(to);
    }
    server.db.remove(from);
    server.signal_modified_key(from);
    add_key(server, to, object, encoding, expiry);
    server.dirty += 1;
    reply(true)
}

variants! {
    rename = rename_generic(Overwrite::Allowed);
    renamenx = rename_generic(Overwrite::Never);
}
