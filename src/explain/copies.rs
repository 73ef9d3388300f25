//! Compares the copies of a shard's data in a simulated world: the files of a lost master, and what
//! each of its replicas holds.

use std::cmp::Reverse;

use super::restart::{Condition, Files};
use crate::base::{Id as _, address};
use crate::params::Config;
use crate::redis::data::keyspace::{Databases, Object};
use crate::redis::tools::clients::history;
use crate::redis::{Addr, Held, ReplId};
use crate::trace::{HostId, NodeId};
use crate::world::World;

/// The data of a running node, or the data that a stopped node would load.
#[derive(Clone, Copy, Default)]
struct Dataset<'a> {
    data: Option<&'a Databases>,
    /// The replication id and offset of the data, if known.
    position: Option<(ReplId, i64)>,
}

impl<'a> Dataset<'a> {
    fn of(w: &'a World, host: HostId) -> Dataset<'a> {
        let disk = &w.hosts[host].disk;
        if let Some(s) = w.server(host).filter(|s| !s.loading) {
            return Dataset { data: Some(&s.db), position: Some((s.repl.replid, s.repl.offset)) };
        }
        // With `appendonly yes`, Redis ignores the dump file.
        if saved_config(w, host).appendonly {
            let data = match disk.aof.as_ref().map(|aof| &aof.written) {
                Some(Held::Data(data)) => Some(&**data),
                _ => None,
            };
            return Dataset { data, position: None };
        }
        let Some(rdb) = &disk.rdb else { return Dataset::default() };
        Dataset { data: Some(&rdb.data), position: rdb.repl.map(|(id, offset, _)| (id, offset)) }
    }

    fn keys(self) -> u64 {
        self.data.map_or(0, |data| data.total().0)
    }

    /// Returns whether nothing is lost if this dataset replaces `other`.
    fn covers(self, other: Dataset<'_>) -> bool {
        let Some(theirs) = other.data.filter(|data| data.has_keys()) else { return true };
        let Some(ours) = self.data.filter(|data| data.has_keys()) else { return false };
        let offsets = match (self.position, other.position) {
            (Some((id, ours)), Some((other_id, theirs))) if id == other_id => Some((ours, theirs)),
            _ => None,
        };
        match offsets {
            Some((ours, theirs)) if ours >= theirs => return true,
            // The older dataset still has keys that have since been deleted.
            Some(_) if self.keys() > other.keys() => return false,
            _ => {}
        }
        theirs.each().all(|(number, keys)| {
            keys.iter().all(|(key, value)| {
                let own = ours.database(number).and_then(|db| db.get(key));
                own.is_some_and(|own| includes(own, value))
            })
        })
    }
}

/// Returns whether `value` is `other`, or what a simulated client made of it with later writes.
fn includes(value: &Object, other: &Object) -> bool {
    match (value, other) {
        _ if value == other => true,
        (Object::String(value), Object::String(other)) => {
            let number = history::version(value);
            history::value(number, value.len()) == *value && number > history::version(other)
        }
        (Object::Set(value), Object::Set(other)) => other.iter().all(|m| value.contains(&m)),
        _ => false,
    }
}

/// Returns the configuration with which a node would start.
fn saved_config(w: &World, host: HostId) -> &Config {
    w.hosts[host].disk.conf.as_ref().unwrap_or(&w.plan.nodes[host.index()].conf)
}

/// Returns the condition of a master that does not serve.
pub(super) fn condition(w: &World, master: HostId, replicas: &[HostId]) -> Condition {
    if w.hosts[master].is_active() {
        return Condition::CutOff;
    }
    if w.hosts[master].is_up() {
        return Condition::Paused;
    }
    let files = Dataset::of(w, master);
    Condition::Down(if replicas.is_empty() {
        Files::OnlyCopy
    } else if replicas.iter().all(|&replica| files.covers(Dataset::of(w, replica))) {
        Files::Current
    } else {
        Files::Behind
    })
}

pub(super) fn has_data(w: &World, host: HostId) -> bool {
    Dataset::of(w, host).keys() > 0
}

/// Sorts replicas by how much data they have, most first. On a tie, running ones come first.
pub(super) fn sort_by_data(w: &World, replicas: &mut [HostId]) {
    let all: Vec<Dataset<'_>> = replicas.iter().map(|&host| Dataset::of(w, host)).collect();
    replicas.sort_by_cached_key(|&host| {
        let own = Dataset::of(w, host);
        let covered = all.iter().filter(|&&other| own.covers(other)).count();
        Reverse((covered, w.hosts[host].is_active(), own.keys()))
    });
}

/// Returns what must happen before a replica can be promoted, if anything.
pub(super) fn preparation(w: &World, replica: HostId) -> Option<String> {
    let name = w.names.host_name(replica);
    if w.hosts[replica].is_active() {
        return None;
    }
    Some(if w.hosts[replica].is_up() {
        format!("resume the replica {name}")
    } else {
        format!("start the replica {name}")
    })
}

/// Returns a node's address as `IP PORT`.
pub(super) fn address_words(w: &World, host: HostId) -> String {
    let at = w.plan.nodes[host.index()].addr();
    format!("{} {}", address::shown(at.ip), at.port)
}

/// Returns the replicas of a master outside a cluster, running or not, sorted by [`sort_by_data`].
/// Includes a replica that was promoted by a command but still has the master in its file.
pub(super) fn followers(w: &World, master: HostId) -> Vec<HostId> {
    let follows = |&host: &HostId| {
        let saved = saved_config(w, host).replicaof.as_ref();
        let saved = saved.map(|of| Addr { ip: address::host(&of.host), port: of.port });
        let of = w.server(host).and_then(|s| s.repl.masterhost).or(saved);
        host != master && of.and_then(|at| w.host_at(at)) == Some(master)
    };
    let mut replicas: Vec<HostId> = w.node_hosts().filter(follows).collect();
    sort_by_data(w, &mut replicas);
    replicas
}

/// Returns the nodes that regard themselves as replicas of a cluster node, running or not.
pub(super) fn cluster_followers(w: &World, master: NodeId) -> Vec<HostId> {
    let follows = |&host: &HostId| {
        if let Some(bus) = w.bus(host) {
            return !bus.me().is_master() && bus.row(bus.my_master_or_me()).id == master;
        }
        let Some(file) = &w.hosts[host].disk.nodes_conf else { return false };
        file.my_master() == master
    };
    w.node_hosts().filter(follows).collect()
}
