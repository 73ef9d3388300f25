//! Looks up which writes the nodes have in their data.

use crate::redis::data::keyspace::{Databases, Object};
use crate::redis::tools::clients::{App, history::version};
use crate::trace::HostId;
use crate::world::World;

/// Returns the number of the last write to a key that any replica but `except` has, and that
/// replica.
pub(super) fn newest_replica(
    w: &World,
    app: &App,
    key: u32,
    except: Option<HostId>,
) -> Option<(u32, HostId)> {
    let replicas = w.servers().filter(|(host, s)| s.repl.is_replica() && Some(*host) != except);
    replicas.map(|(host, _)| (version_on(w, host, app, key), host)).max()
}

/// Returns the number of the last write to a key that a node has. Writes are numbered from 1.
pub(super) fn version_on(w: &World, host: HostId, app: &App, key: u32) -> u32 {
    write_number(w.db(host).and_then(|db| db.get(&app.key(key))))
}

pub(super) fn write_number(value: Option<&Object>) -> u32 {
    match value {
        Some(Object::String(v)) => version(v),
        _ => 0,
    }
}

/// Returns the key's values in the memory of running nodes and in the files of stopped ones.
pub(super) fn copies<'a>(w: &'a World, key: &'a [u8]) -> impl Iterator<Item = &'a Object> {
    w.node_hosts().filter_map(move |host| w.dataset(host).data?.get(key))
}

pub(super) fn has_key(data: &Databases, key: &str) -> bool {
    data.get(key.as_bytes()).is_some()
}

/// Returns whether a node's data contains the writer's write with index `i`.
pub(super) fn has_member(data: &Databases, key: &str, i: usize) -> bool {
    data.get(key.as_bytes()).is_some_and(|value| is_member(value, i))
}

pub(super) fn is_member(value: &Object, i: usize) -> bool {
    matches!(value, Object::Set(set) if set.contains(i.to_string().as_bytes()))
}
