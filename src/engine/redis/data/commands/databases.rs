//! Commands on databases: SELECT, COPY, MOVE, SWAPDB, FLUSHDB and FLUSHALL.

use super::Overwrite;
use super::keys::add_key;
use crate::params::CLUSTER_DATABASES;
use crate::redis::Cx;
use crate::redis::data::keyspace::{Keyspace, Object};
use crate::redis::request::Command;
use crate::redis::server::Server;
use crate::redis::server::command::{Caller, Reply};
use crate::redis::server::commands::{SYNTAX, error, int, refuse};
use crate::redis::server::flush::FlushWait;
use crate::resp::Value;

const SAME: &str = "source and destination objects are the same";

/// redis: getIntFromObjectOrReply @7.0.15
fn parse_i32(word: &[u8]) -> Result<i32, Value> {
    i32::try_from(int(word)?).map_err(|_| {
        error(&format!("value is out of range, value must between {} and {}", i32::MIN, i32::MAX))
    })
}

impl Server {
    pub(crate) fn parse_database(&self, word: &[u8]) -> Result<u32, Value> {
        self.check_database(parse_i32(word)?)
    }

    /// Returns the number of databases. Redis 7.0 allocates all of them even in cluster mode, where
    /// only database 0 is usable.
    ///
    /// valkey: server.c initServer @9.0.0
    pub(crate) fn database_count(&self) -> u32 {
        let own = if self.cluster_enabled { self.conf.value(CLUSTER_DATABASES) } else { None };
        own.and_then(|number| number.parse().ok()).unwrap_or(self.conf.databases)
    }

    /// redis: selectDb @7.0.15
    fn check_database(&self, number: i32) -> Result<u32, Value> {
        let valid = u32::try_from(number).ok().filter(|&n| n < self.database_count());
        valid.ok_or_else(|| error("DB index is out of range"))
    }
}

fn has_one_database(server: &Server, cx: &Cx<'_>) -> bool {
    server.cluster_enabled && !cx.rules.texts.cluster_databases
}

/// SELECT index. redis: selectCommand @7.0.15
pub fn select(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let number = parse_i32(&args[1])?;
    if has_one_database(server, cx) && number != 0 {
        return refuse("SELECT is not allowed in cluster mode");
    }
    let db = server.check_database(number)?;
    if let Some(client) = server.client_mut(caller.conn) {
        client.db = db;
    }
    server.db.select(db);
    Ok(Value::ok())
}

/// Where COPY or MOVE puts a value.
struct Destination<'a> {
    db: u32,
    key: &'a [u8],
    overwrite: Overwrite,
}

/// Copies `object`, the value of `key`, with its expiry. Returns false if the destination exists
/// and must not be overwritten.
fn copy_to(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    key: &[u8],
    object: Object,
    to: Destination<'_>,
) -> bool {
    let here = server.db.selected_number();
    let encoding = server.db.string_encoding(key);
    let expiry = server.db.expire_at(key);
    server.db.select(to.db);
    let is_free = server.lookup_write(cx, caller, to.key).is_none();
    let copies = is_free || to.overwrite == Overwrite::Allowed;
    if copies {
        server.db.remove(to.key);
        add_key(server, to.key, object, encoding, expiry);
        server.dirty += 1;
    }
    server.db.select(here);
    copies
}

/// COPY source destination \[DB destination-db\] \[REPLACE\]. redis: copyCommand @7.0.15
pub fn copy(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let from = &args[1];
    let to = &args[2];
    let mut overwrite = Overwrite::Never;
    let mut db = server.db.selected_number();
    let mut rest = &args[3..];
    while let Some(option) = rest.split_off_first() {
        match (option.to_ascii_lowercase().as_slice(), rest) {
            (b"replace", _) => overwrite = Overwrite::Allowed,
            (b"db", [word, more @ ..]) => {
                db = server.parse_database(word)?;
                rest = more;
            }
            _ => return refuse(SYNTAX),
        }
    }
    if db != 0 && has_one_database(server, cx) {
        return refuse("Copying to another database is not allowed in cluster mode");
    }
    if db == server.db.selected_number() && from == to {
        return refuse(SAME);
    }
    let Some(object) = server.lookup_read(cx, caller, from).cloned() else {
        return Ok(Value::Int(0));
    };
    let copied = copy_to(server, cx, caller, from, object, Destination { db, key: to, overwrite });
    Ok(Value::Int(copied.into()))
}

/// MOVE key db. redis: moveCommand @7.0.15
pub fn move_key(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    if has_one_database(server, cx) {
        return refuse("MOVE is not allowed in cluster mode");
    }
    let key = &args[1];
    let db = server.parse_database(&args[2])?;
    if db == server.db.selected_number() {
        return refuse(SAME);
    }
    let Some(object) = server.lookup_write(cx, caller, key).cloned() else {
        return Ok(Value::Int(0));
    };
    let to = Destination { db, key, overwrite: Overwrite::Never };
    let moved = copy_to(server, cx, caller, key, object, to);
    if moved {
        server.db.remove(key);
        server.signal_modified_key(key);
    }
    Ok(Value::Int(moved.into()))
}

/// SWAPDB index index. redis: swapdbCommand, dbSwapDatabases @7.0.15
pub fn swapdb(server: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    if server.cluster_enabled {
        return refuse("SWAPDB is not allowed in cluster mode");
    }
    let first = parse_i32(&args[1]).map_err(|_| error("invalid first DB index"))?;
    let second = parse_i32(&args[2]).map_err(|_| error("invalid second DB index"))?;
    let first = server.check_database(first)?;
    let second = server.check_database(second)?;
    let here = server.db.selected_number();
    if first != second {
        for (number, other) in [(first, second), (second, first)] {
            let incoming = server.db.database(other).map(Keyspace::snapshot);
            server.db.select(number);
            server.touch_all_watched_keys(incoming.as_ref(), cx.now.ms());
        }
        server.db.swap(first);
        // Clients may be blocked on keys that the swap has brought into their database.
        for number in [first, second] {
            server.db.select(number);
            for key in server.sessions.key_waits.keys_of(number) {
                server.signal_key_ready(&key);
            }
        }
    }
    server.db.select(here);
    server.dirty += 1;
    Ok(Value::ok())
}

/// FLUSHDB \[ASYNC | SYNC\]. Declared data is in database 0. redis: flushdbCommand @7.0.15
pub fn flushdb(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let Some(wait) = FlushWait::of(&args[1..], &server.conf, cx.rules) else {
        return refuse(SYNTAX);
    };
    server.signal_flushed_db(cx.now.ms());
    let declared_keys = if server.db.selected_number() == 0 { server.db.drop_ballast() } else { 0 };
    server.count_flushed(cx, server.db.len() + declared_keys);
    server.db.clear();
    server.cancel_slot_migrations(cx, &args[0]);
    server.force_propagation = true;
    server.free_flushed(cx, caller, wait, declared_keys)
}

/// FLUSHALL \[ASYNC | SYNC\]. redis: flushallCommand, flushAllDataAndResetRDB @7.0.15
pub fn flushall(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let Some(wait) = FlushWait::of(&args[1..], &server.conf, cx.rules) else {
        return refuse(SYNTAX);
    };
    server.signal_replaced_data(None, cx.now.ms());
    server.count_flushed(cx, server.db.total_keys());
    let declared_keys = server.db.ballast.keys;
    server.db.clear_all();
    server.cancel_slot_migrations(cx, &args[0]);
    server.force_propagation = true;
    let reply = server.free_flushed(cx, caller, wait, declared_keys);
    server.kill_rdb_child();
    if !server.conf.save.is_empty() {
        server.save(cx);
    }
    reply
}
