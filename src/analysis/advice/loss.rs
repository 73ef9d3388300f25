//! Compares the data before a remedy with the data after it.

use std::collections::BTreeMap;

use super::Case;
use super::diagnosis::Diagnosis;
use crate::explain::copies::{covers, includes};
use engine::redis::data::keyspace::Databases;
use engine::trace::HostId;
use engine::world::World;
use engine::world::dataset::Dataset;
use slot::key_slot;

/// The data of one node that a remedy throws away.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Discard {
    /// Whether a running node had the data, or it was everything that the node had. Otherwise it is
    /// the tail of a stopped node's files, which every failover gives up.
    pub is_serious: bool,
    pub keys: u64,
    /// Whether the process was up, so that its files may lack some of the data.
    pub was_in_memory: bool,
}

/// Returns the nodes that had data in the case, in memory or in files, that is gone `after`.
pub(super) fn discards(
    case: &Case,
    after: &World,
    diagnosis: &Diagnosis,
) -> BTreeMap<HostId, Discard> {
    let before = &case.world;
    // During an outage, it is still open whose data will count.
    let is_decided = diagnosis.standing().is_writable();
    let keepers = if is_decided { &diagnosis.service.writers } else { &diagnosis.members };
    let kept: Vec<Dataset<'_>> = keepers.iter().map(|&keeper| after.dataset(keeper)).collect();
    let mut discards = BTreeMap::new();
    for (&node, holders) in &case.unchecked {
        let is_held = holders.iter().any(|holder| keepers.contains(holder));
        if !is_held && !has_passed_on(before, node, &kept) {
            let was_in_memory = before.hosts[node].is_up();
            discards.insert(node, Discard { is_serious: false, keys: 0, was_in_memory });
        }
    }
    for node in before.node_hosts() {
        let had = before.dataset(node);
        let Some(data) = had.data.filter(|data| data.has_keys()) else { continue };
        // Without a backlog, writes do not count towards the offset.
        let is_continued = had.position.is_some_and(|(_, offset)| offset > 0)
            && keepers.iter().any(|&keeper| after.continues_stream(keeper, had));
        if is_continued || kept.iter().any(|&kept| covers(kept, had)) {
            continue;
        }
        let keys = missing_keys(data, &kept);
        if keys > 0 {
            let was_in_memory = before.hosts[node].is_up();
            let is_serious = was_in_memory || keys == had.keys();
            discards.insert(node, Discard { is_serious, keys, was_in_memory });
        }
    }
    discards
}

/// Returns whether a node was the only one with some keys, and all its keys have been kept.
fn has_passed_on(before: &World, node: HostId, kept: &[Dataset<'_>]) -> bool {
    let Some(data) = before.dataset(node).data else { return false };
    let others = before.node_hosts().filter(|&other| other != node);
    let others = Vec::from_iter(others.map(|other| before.dataset(other)));
    missing_keys(data, &others) > 0 && missing_keys(data, kept) == 0
}

/// Counts the keys without an expiry whose value none of the datasets includes.
fn missing_keys(data: &Databases, kept: &[Dataset<'_>]) -> u64 {
    let mut by_slot: BTreeMap<u16, Vec<&Databases>> = BTreeMap::new();
    let mut missing = 0;
    for (number, keys) in data.non_empty() {
        for (key, value) in keys.iter().filter(|(key, _)| keys.expire_at(key).is_none()) {
            let holders = by_slot.entry(key_slot(key)).or_insert_with_key(|&slot| {
                let all = kept.iter().filter_map(|dataset| dataset.data);
                all.filter(|data| data.has_keys_in_slot(slot)).collect()
            });
            let mut values = holders.iter().filter_map(|data| data.database(number)?.get(key));
            if !values.any(|kept| includes(kept, value)) {
                missing += 1;
            }
        }
    }
    missing
}

/// Counts the servers that ran `before`, and whose replication stream no writer has continued.
pub(super) fn count_resets(before: &World, after: &World, writers: &[HostId]) -> usize {
    let is_reset = |node: HostId| {
        !writers.iter().any(|&writer| after.continues_stream(writer, before.dataset(node)))
    };
    before.servers().filter(|(node, server)| server.repl.offset > 0 && is_reset(*node)).count()
}
