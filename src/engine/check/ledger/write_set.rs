//! Which writes are lost or at risk, one by one, so that a picture can show them.

use std::collections::BTreeMap;

use super::clients;
use super::commands::unreplicated_commands;
use super::record::WriteRange;
use super::values::{is_member, version_on};
use crate::redis::data::keyspace::Object;
use crate::redis::tools::clients::{App, ClientSpec, sentinel::SentinelClient};
use crate::trace::HostId;
use crate::world::World;

/// The key under which the writes of a client are stored if it is not an application.
const ONLY_KEY: u32 = 0;
/// The client under which the writes of commands are stored.
const OPERATOR: HostId = HostId(u32::MAX);

/// A set of acknowledged writes. Each is identified by its client, its key and its number. A client
/// that is not an application has the key `ONLY_KEY`, and numbers its writes from 1.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WriteSet {
    /// The writes of each client to each key.
    ranges: BTreeMap<(HostId, u32), Vec<WriteRange>>,
    len: u64,
}

impl WriteSet {
    pub fn len(&self) -> u64 {
        self.len
    }

    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    pub fn contains(&self, client: HostId, key: u32, number: u32) -> bool {
        let ranges = self.ranges.get(&(client, key));
        ranges.is_some_and(|ranges| ranges.iter().any(|range| range.contains(number)))
    }

    /// Adds the writes of a set that has none in common with this one.
    pub fn add_all(&mut self, other: &WriteSet) {
        self.len += other.len;
        for (&key, ranges) in &other.ranges {
            self.ranges.entry(key).or_default().extend(ranges);
        }
    }

    /// Returns the ranges of each key.
    pub(super) fn ranges(&self) -> impl Iterator<Item = (u32, WriteRange)> {
        self.ranges.iter().flat_map(|(&(_, key), all)| all.iter().map(move |&range| (key, range)))
    }

    pub(super) fn add_command(&mut self, index: usize) {
        self.add_one(OPERATOR, index);
    }

    /// Returns how many of these writes of a world the other set lacks.
    pub fn count_not_in(&self, other: &WriteSet, w: &World) -> u64 {
        let mut count = 0;
        for (&(client, key), ranges) in &self.ranges {
            let app = w.client(client).and_then(|client| client.app());
            for number in ranges.iter().flat_map(|range| range.after + 1..=range.last) {
                if !other.contains(client, key, number) {
                    count +=
                        app.map_or(1, |app| app.history.acked_between(key, number - 1, number));
                }
            }
        }
        count
    }

    /// Adds a range of a key's writes, of which `acked` were acknowledged.
    pub(super) fn add(&mut self, client: HostId, key: u32, range: WriteRange, acked: u64) {
        self.len += acked;
        let ranges = self.ranges.entry((client, key)).or_default();
        match ranges.last_mut() {
            Some(previous) if previous.last == range.after => previous.last = range.last,
            _ => ranges.push(range),
        }
    }

    /// Adds the write at `index` of a client that is not an application.
    pub(super) fn add_one(&mut self, client: HostId, index: usize) {
        self.add(client, ONLY_KEY, WriteRange { after: index as u32, last: index as u32 + 1 }, 1);
    }

    /// Adds an application's acknowledged writes to a key that none of `nodes` has.
    fn add_missing_on(&mut self, w: &World, nodes: &[HostId], client: HostId, app: &App, key: u32) {
        let newest_copy = nodes.iter().map(|&node| version_on(w, node, app, key)).max();
        let range =
            WriteRange { after: newest_copy.unwrap_or(0), last: app.history.register(key).acked };
        let missing = range.count_acked(&app.history, key);
        if missing > 0 {
            self.add(client, key, range, missing);
        }
    }
}

/// Returns the writes that `master` has acknowledged, but none of `replicas` has, by their writer
/// as in [`super::WriterLoss::client`]. `owns` tells whether a slot is still the master's.
pub fn unreplicated(
    w: &World,
    master: HostId,
    replicas: &[HostId],
    owns: impl Fn(u16) -> bool,
) -> BTreeMap<Option<HostId>, WriteSet> {
    let mut sets: BTreeMap<Option<HostId>, WriteSet> = BTreeMap::new();
    let is_master = |address| w.last_host_at(address) == Some(master);
    for (host, client) in clients(w) {
        let set = sets.entry(Some(host)).or_default();
        if let Some(app) = client.app() {
            let master_index = app.topology.nodes.iter().position(|address| is_master(*address));
            for (key, register) in app.history.registers.iter() {
                if Some(usize::from(register.acked_by)) == master_index && owns(register.slot) {
                    set.add_missing_on(w, replicas, host, app, key);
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
        let missing = count_unreplicated(w, client, master, replicas);
        for index in client.acks.len() - missing..client.acks.len() {
            sets.entry(Some(host)).or_default().add_one(host, index);
        }
    }
    for index in unreplicated_commands(w, master, replicas, owns) {
        sets.entry(None).or_default().add_command(index);
    }
    sets.retain(|_, set| !set.is_empty());
    sets
}

/// Counts the writes of a Sentinel client that only `master` has. Replication keeps their order, so
/// these are the last ones.
fn count_unreplicated(
    w: &World,
    client: &SentinelClient,
    master: HostId,
    replicas: &[HostId],
) -> usize {
    let missing = client.acks.iter().rev().take_while(|(number, _, addr_index)| {
        let key = format!("{}:{number}", client.spec.prefix);
        w.last_host_at(client.addrs[*addr_index]) == Some(master)
            && values_on(w, replicas, key.as_bytes()).is_empty()
    });
    missing.count()
}

/// Returns the values that these nodes have for a key.
fn values_on<'a>(w: &'a World, nodes: &[HostId], key: &[u8]) -> Vec<&'a Object> {
    nodes.iter().filter_map(|&node| w.db(node)?.get(key)).collect()
}
