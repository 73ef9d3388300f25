//! Which writes are lost or at risk, one by one, so that a picture can show them.

use std::collections::BTreeMap;

use super::book::{is_member, version_on};
use super::clients;
use crate::redis::data::keyspace::Object;
use crate::redis::tools::clients::ClientSpec;
use crate::trace::HostId;
use crate::world::World;

/// A set of acknowledged writes. Each is identified by its client, its key and its number. A client
/// that is not an application has the key 0, and numbers its writes from 1.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct WriteSet {
    /// `(after, last)` excludes write `after` and includes write `last`.
    ranges: BTreeMap<(HostId, u32), Vec<(u32, u32)>>,
    len: u64,
}

impl WriteSet {
    pub fn len(&self) -> u64 {
        self.len
    }

    pub fn contains(&self, client: HostId, key: u32, number: u32) -> bool {
        let ranges = self.ranges.get(&(client, key));
        ranges.is_some_and(|ranges| {
            ranges.iter().any(|&(after, last)| after < number && number <= last)
        })
    }

    /// Returns how many of these writes of a world the other set lacks.
    pub fn count_not_in(&self, other: &WriteSet, w: &World) -> u64 {
        let mut count = 0;
        for (&(client, key), ranges) in &self.ranges {
            let app = w.client(client).and_then(|client| client.app());
            for number in ranges.iter().flat_map(|&(after, last)| after + 1..=last) {
                if !other.contains(client, key, number) {
                    count +=
                        app.map_or(1, |app| app.history.acked_between(key, number - 1, number));
                }
            }
        }
        count
    }

    /// Adds a range of a key's writes, of which `acked` were acknowledged.
    pub(super) fn add(&mut self, client: HostId, key: u32, (after, last): (u32, u32), acked: u64) {
        self.len += acked;
        let ranges = self.ranges.entry((client, key)).or_default();
        match ranges.last_mut() {
            Some((_, end)) if *end == after => *end = last,
            _ => ranges.push((after, last)),
        }
    }

    /// Adds the write at `index` of a client that is not an application.
    pub(super) fn add_one(&mut self, client: HostId, index: usize) {
        self.add(client, 0, (index as u32, index as u32 + 1), 1);
    }
}

/// Returns the values that these nodes have for a key.
fn values_on<'a>(w: &'a World, nodes: &[HostId], key: &[u8]) -> Vec<&'a Object> {
    nodes.iter().filter_map(|&node| w.db(node)?.get(key)).collect()
}

/// Returns the writes that `master` has acknowledged, but none of `replicas` has. `owns` tells
/// whether a slot is still the master's.
pub(crate) fn unreplicated(
    w: &World,
    master: HostId,
    replicas: &[HostId],
    owns: impl Fn(u16) -> bool,
) -> WriteSet {
    let mut set = WriteSet::default();
    let is_master = |address| w.last_host_at(address) == Some(master);
    for (host, client) in clients(w) {
        if let Some(app) = client.app() {
            let via = app.topology.nodes.iter().position(|address| is_master(*address));
            for (key, register) in app.history.registers.iter() {
                if Some(usize::from(register.acked_by)) != via || !owns(register.slot) {
                    continue;
                }
                let copies = replicas.iter().map(|&replica| version_on(w, replica, app, key));
                let copied = copies.max().unwrap_or(0);
                let missing = app.history.acked_between(key, copied, register.acked);
                if missing > 0 {
                    set.add(host, key, (copied, register.acked), missing);
                }
            }
        } else if let ClientSpec::Writer { node, key, .. } = &client.spec
            && is_master(*node)
        {
            let copies = values_on(w, replicas, key.as_bytes());
            for index in client.acked() {
                if !copies.iter().any(|copy| is_member(copy, index)) {
                    set.add_one(host, index);
                }
            }
        }
    }
    for host in w.hosts.ids() {
        let Some(client) = w.sentinel_client(host) else { continue };
        // Replication keeps the order of writes, so the missing ones are the last.
        let is_missing = |(number, _, by): &&(u64, _, usize)| {
            let key = format!("{}:{number}", client.spec.prefix);
            is_master(client.addrs[*by]) && values_on(w, replicas, key.as_bytes()).is_empty()
        };
        let missing = client.acks.iter().rev().take_while(is_missing).count();
        for index in client.acks.len() - missing..client.acks.len() {
            set.add_one(host, index);
        }
    }
    set
}
