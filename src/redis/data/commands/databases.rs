//! Commands on databases: SELECT, COPY, MOVE, SWAPDB, FLUSHDB and FLUSHALL.

use super::super::keyspace::Keyspace;
use super::keys::add_key;
use super::{
    Caller, Command, Cx, Object, Reply, SYNTAX, Server, Value, error, granted, int, refuse,
};
use crate::params::CLUSTER_DATABASES;

const SAME: &str = "source and destination objects are the same";

/// redis: getIntFromObjectOrReply @7.0.15
fn number(word: &[u8]) -> Result<i32, Value> {
    i32::try_from(int(word)?).map_err(|_| {
        error(&format!("value is out of range, value must between {} and {}", i32::MIN, i32::MAX))
    })
}

impl Server {
    pub(crate) fn database(&self, word: &[u8]) -> Result<u32, Value> {
        self.check_database(number(word)?)
    }
    /// Returns the number of databases. Redis allocates all of them even in cluster mode, where
    /// only database 0 is usable.
    ///
    /// valkey: server.c initServer @9.0.0
    pub(crate) fn databases(&self) -> u32 {
        let own = if self.cluster_enabled { self.conf.value(CLUSTER_DATABASES) } else { None };
        own.and_then(|number| number.parse().ok()).unwrap_or(self.conf.databases)
    }
    /// redis: selectDb @7.0.15
    fn check_database(&self, number: i32) -> Result<u32, Value> {
        let valid = u32::try_from(number).ok().filter(|&n| n < self.databases());
        valid.ok_or_else(|| error("DB index is out of range"))
    }
}

fn has_one_database(s: &Server, cx: &Cx<'_>) -> bool {
    s.cluster_enabled && !cx.rules.texts.cluster_databases
}

/// SELECT index. redis: selectCommand @7.0.15
pub fn select(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let number = granted!(number(&args[1]));
    if has_one_database(s, cx) && number != 0 {
        return refuse("SELECT is not allowed in cluster mode");
    }
    let db = granted!(s.check_database(number));
    if let Some(client) = s.client_mut(caller.conn) {
        client.db = db;
    }
    s.db.select(db);
    Some(Value::ok())
}

/// Copies a value and its expiry to a key in database `db`. Returns false if the source is missing,
/// or if the target exists and `replace` is false.
fn copy_to(
    s: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    (key, found): (&[u8], Option<Object>),
    (db, name): (u32, &[u8]),
    replace: bool,
) -> bool {
    let Some(object) = found else { return false };
    let here = s.db.number();
    let encoding = s.db.string_encoding(key);
    let expiry = s.db.expire_at(key);
    s.db.select(db);
    let free = s.lookup_write(cx, caller, name).is_none();
    if free || replace {
        s.db.remove(name);
        add_key(s, name, object, encoding, expiry);
        s.dirty += 1;
    }
    s.db.select(here);
    free || replace
}

/// COPY source destination \[DB destination-db\] \[REPLACE\]. redis: copyCommand @7.0.15
pub fn copy(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let from = &args[1];
    let to = &args[2];
    let mut replace = false;
    let mut db = s.db.number();
    let mut rest = &args[3..];
    while let Some(option) = rest.split_off_first() {
        match (option.to_ascii_lowercase().as_slice(), rest) {
            (b"replace", _) => replace = true,
            (b"db", [word, more @ ..]) => {
                db = granted!(s.database(word));
                rest = more;
            }
            _ => return refuse(SYNTAX),
        }
    }
    if db != 0 && has_one_database(s, cx) {
        return refuse("Copying to another database is not allowed in cluster mode");
    }
    if db == s.db.number() && from == to {
        return refuse(SAME);
    }
    let found = s.lookup_read(cx, caller, from).cloned();
    Some(Value::Int(copy_to(s, cx, caller, (from, found), (db, to), replace).into()))
}

/// MOVE key db. redis: moveCommand @7.0.15
pub fn move_key(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    if has_one_database(s, cx) {
        return refuse("MOVE is not allowed in cluster mode");
    }
    let key = &args[1];
    let db = granted!(s.database(&args[2]));
    if db == s.db.number() {
        return refuse(SAME);
    }
    let found = s.lookup_write(cx, caller, key).cloned();
    let moved = copy_to(s, cx, caller, (key, found), (db, key), false);
    if moved {
        s.db.remove(key);
        s.touched(key);
    }
    Some(Value::Int(moved.into()))
}

/// SWAPDB index index. redis: swapdbCommand, dbSwapDatabases @7.0.15
pub fn swapdb(s: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    if s.cluster_enabled {
        return refuse("SWAPDB is not allowed in cluster mode");
    }
    let first = granted!(number(&args[1]).map_err(|_| error("invalid first DB index")));
    let second = granted!(number(&args[2]).map_err(|_| error("invalid second DB index")));
    let first = granted!(s.check_database(first));
    let second = granted!(s.check_database(second));
    let here = s.db.number();
    if first != second {
        for (number, other) in [(first, second), (second, first)] {
            let incoming = s.db.database(other).map(Keyspace::snapshot);
            s.db.select(number);
            s.all_touched(incoming.as_ref(), cx.now.ms());
        }
        s.db.swap(first);
        // Clients may be blocked on keys that the swap has brought into their database.
        for number in [first, second] {
            s.db.select(number);
            for key in s.sessions.key_waits.keys_of(number).iter() {
                s.signal(key);
            }
        }
    }
    s.db.select(here);
    s.dirty += 1;
    Some(Value::ok())
}

/// redis: getFlushCommandFlags @7.0.15
fn check_flush_options(args: &Command) -> Result<(), Value> {
    match &args[1..] {
        [] => Ok(()),
        [word] if word.eq_ignore_ascii_case(b"sync") || word.eq_ignore_ascii_case(b"async") => {
            Ok(())
        }
        _ => Err(error(SYNTAX)),
    }
}

/// FLUSHDB \[ASYNC | SYNC\]. redis: flushdbCommand @7.0.15
pub fn flushdb(s: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    granted!(check_flush_options(args));
    s.flushed(cx.now.ms());
    s.dirty += s.db.len();
    s.db.clear();
    s.cancel_slot_migrations(cx, &args[0]);
    s.force_propagation = true;
    Some(Value::ok())
}

/// FLUSHALL \[ASYNC | SYNC\]. redis: flushallCommand, flushAllDataAndResetRDB @7.0.15
pub fn flushall(s: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    granted!(check_flush_options(args));
    s.all_replaced(None, cx.now.ms());
    s.dirty += s.db.total().0;
    s.db.clear_all();
    s.cancel_slot_migrations(cx, &args[0]);
    s.force_propagation = true;
    if !s.conf.save.is_empty() {
        s.save(cx);
    }
    Some(Value::ok())
}
