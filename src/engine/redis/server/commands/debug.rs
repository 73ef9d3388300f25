//! DEBUG.

use super::{
    Bytes, Caller, Command, Cx, Fact, NOT_POSITIVE, Reply, Server, Value, arg_text,
    cluster::lookup_node, int, parse_non_negative, refuse, subcommand_syntax_error,
};
use crate::base::Dur;
use crate::base::release::VALKEY_8_0;
use crate::redis::data::commands::keys::idle_time;
use crate::redis::data::keyspace::rdb::{Output, dataset_digest, digest};
use crate::redis::{Effect, bus::packet::Kind, data::keyspace::Object};

/// The longest that DEBUG SLEEP can block: one year.
const MAX_SLEEP: Dur = Dur::secs(365 * 86_400);

/// Redis 7.0 DEBUG subcommands that the simulator does not support.
const UNSUPPORTED: &str = "aof-flush-sleep assert change-repl-id client-eviction \
                      config-rewrite-force-all crash-and-recover error help htstats htstats-key \
                      leak listpack loadaof mallctl mallctl-str oom panic pause-cron protocol \
                      quicklist quicklist-packed-threshold replybuffer restart sdslen \
                      segfault set-disable-deny-scripts set-skip-checksum-validation \
                      stringmatch-test structsize";

/// DEBUG subcommand \[argument...\]. redis: debugCommand @7.0.15
pub fn debug(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    match (args[1].to_ascii_lowercase().as_slice(), &args[2..]) {
        (b"sleep", [seconds]) => sleep(cx, seconds),
        (b"digest", []) => return Ok(Value::status(dataset_digest(&server.db))),
        (b"digest-value", keys) => {
            return Ok(Value::Array(
                keys.iter().map(|key| Value::status(digest(server.db.get(key)))).collect(),
            ));
        }
        (b"drop-cluster-packet-filter", [_]) => return drop_packets(server, args),
        (b"clusterlink", [word, _, _]) if word.eq_ignore_ascii_case(b"kill") => {
            return kill_cluster_link(server, cx, args);
        }
        (b"close-cluster-link-on-packet-drop", [on]) if cx.release().includes(VALKEY_8_0) => {
            if let Some(bus) = &mut server.bus {
                bus.closes_link_on_drop = is_on(on);
            }
        }
        (b"log", [text]) => {
            cx.emit(Fact::DebugLog { text: arg_text(text).into() });
        }
        (b"object", [key]) => return object(server, cx, key),
        (b"reload", options) => return reload(server, cx, options),
        (b"replicate", words @ [_, ..]) => {
            server.repl.feed_without_db(words.iter().cloned().collect())
        }
        (b"set-active-expire", [on]) => server.active_expire_disabled = !is_on(on),
        (b"slotmigration", [phase, on]) => {
            if !server.set_migration_debug_option(cx, phase, is_on(on)) {
                return subcommand_syntax_error(args);
            }
        }
        (b"populate", [count, rest @ ..]) if rest.len() <= 2 => {
            populate(server, cx, caller, count, rest)?
        }
        (name, _) if UNSUPPORTED.split(' ').any(|known| known.as_bytes() == name) => {
            return refuse(format!(
                "the simulator does not support DEBUG {}",
                arg_text(name).to_uppercase()
            ));
        }
        _ => return subcommand_syntax_error(args),
    }
    Ok(Value::ok())
}

/// Reads a switch. Anything but a number other than zero means off.
fn is_on(word: &[u8]) -> bool {
    arg_text(word).parse::<i32>().is_ok_and(|n| n != 0)
}

/// DEBUG RELOAD. Only saves, because loading the dump would change nothing.
fn reload(server: &mut Server, cx: &mut Cx<'_>, options: &[Bytes]) -> Reply {
    if !options.is_empty() {
        return refuse("the simulator only supports DEBUG RELOAD without options");
    }
    if !server.save(cx) {
        return refuse("Error trying to load the RDB dump, check server logs.");
    }
    Ok(Value::ok())
}

/// DEBUG OBJECT key
///
/// redis: debugCommand @7.0.15
/// deviates: the address is zero, and the details of a list's nodes are missing.
fn object(server: &Server, cx: &Cx<'_>, key: &[u8]) -> Reply {
    let Some(object) = server.db.get(key) else { return refuse("no such key") };
    let mut stored = Output::default();
    stored.value(object);
    let encoding = object.encoding(server.db.string_encoding(key));
    let idle = idle_time(server, cx, key);
    let length = stored.bytes.len();
    // Redis's LRU clock keeps only the low 24 bits of the time.
    let lru = (cx.now.unix() - idle) % (1 << 24);
    Ok(Value::status(format!(
        "Value at:0x0 refcount:1 encoding:{encoding} serializedlength:{length} lru:{lru} \
         lru_seconds_idle:{idle}"
    )))
}

/// DEBUG SLEEP seconds. Blocks the whole process.
fn sleep(cx: &mut Cx<'_>, seconds: &[u8]) {
    let time = Dur::parse(&format!("{}s", arg_text(seconds))).unwrap_or(Dur::ZERO).min(MAX_SLEEP);
    cx.emit(Fact::Busy { what: "DEBUG SLEEP", time });
    cx.out.push(Effect::Busy(time));
}

/// DEBUG DROP-CLUSTER-PACKET-FILTER type. Drops incoming bus packets of this type, or none if the
/// type is -1.
fn drop_packets(server: &mut Server, args: &Command) -> Reply {
    let kind = int(&args[2])?;
    if let Some(bus) = &mut server.bus {
        bus.dropped_kind = u16::try_from(kind).ok().and_then(Kind::with_number);
    }
    Ok(Value::ok())
}

/// DEBUG CLUSTERLINK KILL to|from|all node. Closes the link to the node, from the node, or both.
fn kill_cluster_link(server: &mut Server, cx: &mut Cx<'_>, args: &Command) -> Reply {
    let Some(bus) = &server.bus else {
        return refuse("Debug option only available for cluster mode enabled setup!");
    };
    let Some(node) = lookup_node(bus, cx, &args[4]) else {
        return refuse(format!("Unknown node {}", arg_text(&args[4])));
    };
    let (outbound, inbound) = match args[3].to_ascii_lowercase().as_slice() {
        b"to" => (true, false),
        b"from" => (false, true),
        b"all" => (true, true),
        _ => return refuse(format!("Unknown direction {}", arg_text(&args[3]))),
    };
    server.with_bus(cx, |bus, cx, _| {
        if outbound {
            bus.free_link(cx, node);
        }
        if inbound {
            bus.free_inbound_link(cx, node);
        }
    });
    Ok(Value::ok())
}

/// DEBUG POPULATE count \[prefix\] \[size\]. Creates numbered keys without replicating them.
fn populate(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    count: &[u8],
    rest: &[Bytes],
) -> Result<(), Value> {
    let count = parse_non_negative(count, NOT_POSITIVE)?;
    let size = rest.get(1).map_or(Ok(0), |word| parse_non_negative(word, NOT_POSITIVE))?;
    let prefix = rest.first().map_or("key".into(), |word| arg_text(word));
    for n in 0..count {
        let key = format!("{prefix}:{n}");
        if server.lookup_write(cx, caller, key.as_bytes()).is_none() {
            let mut value = format!("value:{n}").into_bytes();
            if size > 0 {
                value.resize(size, 0);
            }
            server.db.set(key.as_bytes(), Object::String(Bytes::from(value)));
            server.signal_modified_key(key.as_bytes());
            server.halt_if_needed();
        }
    }
    Ok(())
}
