//! Detects the loss of data that no client has written: declared data, and the keys of commands.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::loss::OwnerChange;
use super::{Book, Cause};
use crate::base::{Bytes, SimTime};
use crate::redis::data::keyspace::{Databases, Object};
use crate::slot::key_slot;
use crate::trace::{Fact, HostId};
use crate::world::{World, plan::Plan};

/// Data that a master has lost, or lacked when it began to serve, and that has not come back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LostData {
    pub master: HostId,
    pub at: SimTime,
    /// The number of keys that are gone, or have an older value.
    pub keys: u64,
    /// The size of the declared data among them.
    pub declared_bytes: u64,
    /// Whether the master had no data at all. Otherwise its data was rolled back.
    pub is_wiped: bool,
    /// Whether the master has imported slots without this data.
    pub is_left_behind: bool,
}

/// What an owner lacked of the data that its slots had.
#[derive(Clone, Debug)]
pub(super) struct Shortfall {
    master: HostId,
    at: SimTime,
    first_slot: u16,
    lacks_declared_data: bool,
    /// The number of slots that it has imported without their declared data.
    empty_slots: u64,
    is_wiped: bool,
    is_left_behind: bool,
    keys: Arc<[KeyAndValue]>,
}

#[derive(Clone, Debug)]
struct KeyAndValue {
    database: u32,
    key: Bytes,
    value: Object,
}

fn value_in<'a>(data: &'a Databases, database: u32, key: &[u8]) -> Option<&'a Object> {
    data.database(database)?.get(key)
}

/// Returns whether a master has taken slots in an atomic migration at this very moment.
fn has_just_imported(w: &World, host: HostId) -> bool {
    let mut latest = w.trace.events.iter().rev().take_while(|event| event.at >= w.now());
    latest.any(|event| event.host == host && matches!(event.fact, Fact::SlotMoveTaken { .. }))
}

/// Returns whether this slot was imported without its declared data.
fn has_empty_slot(data: &Databases, slot: u16) -> bool {
    data.slots_without_ballast().is_some_and(|slots| slots.contains(slot))
}

/// Returns whether a master has no declared data, for another reason than such an import.
fn has_lost_ballast(data: &Databases) -> bool {
    data.ballast.bytes == 0 && data.slots_without_ballast().is_none()
}

/// Returns whether a run watches data of this kind.
pub fn watches_data(plan: &Plan) -> bool {
    plan.declared.bytes > 0 || compares_keys(plan)
}

/// The last keys of a real process are not known.
fn compares_keys(plan: &Plan) -> bool {
    plan.real_program().is_none() && plan.writing_commands().next().is_some()
}

impl Book {
    /// Compares the data of a new owner with that of its predecessor.
    pub(super) fn compare_data(&mut self, w: &World, change: &OwnerChange) {
        let (Some(_), Some(data)) = (change.from, w.db(change.to.host)) else { return };
        let is_left_behind =
            has_just_imported(w, change.to.host) && change.cause == Cause::LeftBehind;
        // Any other reshard moves the keys one by one.
        if change.cause == Cause::LeftBehind && !is_left_behind {
            return;
        }
        let first_slot = change.slots[0];
        let is_empty = is_left_behind && has_empty_slot(data, first_slot);
        let is_known = |it: &Shortfall| it.lacks_declared_data && change.moves(it.first_slot);
        let lacks_declared_data = w.plan.declared.bytes > 0
            && !is_left_behind
            && has_lost_ballast(data)
            && !self.shortfalls.iter().any(is_known);
        let keys = if compares_keys(&w.plan) { missing_keys(w, change, data) } else { Vec::new() };
        if lacks_declared_data || is_empty || !keys.is_empty() {
            self.shortfalls.push(Shortfall {
                master: change.to.host,
                at: change.at,
                first_slot,
                lacks_declared_data,
                empty_slots: if is_empty { change.slots.len() as u64 } else { 0 },
                is_wiped: !is_left_behind && (lacks_declared_data || data.total_keys() == 0),
                is_left_behind,
                keys: keys.into(),
            });
        }
    }

    /// Looks for slots that have lost their declared data without a new owner: a command has
    /// deleted it, or a replica has copied an owner that came back empty.
    pub(super) fn look_for_wipes(&mut self, w: &World) {
        if w.plan.declared.bytes == 0 {
            return;
        }
        let is_empty = |host| w.dataset(host).data.is_some_and(has_lost_ballast);
        for (owner, first_slot) in self.owners.first_slots() {
            let is_copied = || w.followers(owner.host).into_iter().any(is_empty);
            let is_known = self.shortfalls.iter().any(|it| {
                it.lacks_declared_data && self.owners.owner_of(it.first_slot) == Some(owner)
            });
            if !is_known && is_empty(owner.host) && (owner.is_running(w) || is_copied()) {
                self.shortfalls.push(Shortfall {
                    master: owner.host,
                    at: w.now(),
                    first_slot,
                    lacks_declared_data: true,
                    empty_slots: 0,
                    is_wiped: true,
                    is_left_behind: false,
                    keys: Arc::default(),
                });
            }
        }
    }

    /// Returns the losses in chronological order. A later owner may have brought data back.
    pub(super) fn lost_data(&self, w: &World) -> Vec<LostData> {
        let data_of = |slot| w.dataset(self.owners.owner_of(slot)?.host).data;
        let is_back = |it: &&KeyAndValue| {
            let data = data_of(key_slot(&it.key));
            data.and_then(|data| value_in(data, it.database, &it.key)) == Some(&it.value)
        };
        let mut all = Vec::new();
        for shortfall in &self.shortfalls {
            let Shortfall { master, at, first_slot, is_wiped, is_left_behind, .. } = *shortfall;
            let keys = shortfall.keys.iter().filter(|key| !is_back(key)).count() as u64;
            let mut lost =
                LostData { master, at, keys, declared_bytes: 0, is_wiped, is_left_behind };
            if shortfall.lacks_declared_data
                && data_of(first_slot).is_none_or(|data| data.ballast.bytes == 0)
            {
                lost.keys += w.plan.declared.keys;
                lost.declared_bytes = w.plan.declared.bytes;
            }
            // Only a replica of the importing master can have the data of its empty slots.
            let last_change = self.owner_changes.iter().rfind(|change| change.moves(first_slot));
            let is_refilled = last_change.is_some_and(|change| change.cause != Cause::LeftBehind)
                && data_of(first_slot).is_some_and(|data| !has_empty_slot(data, first_slot));
            if !is_refilled {
                let (keys, bytes) = w.declared.in_slots(shortfall.empty_slots);
                lost.keys += keys;
                lost.declared_bytes += bytes;
            }
            if lost.keys > 0 {
                all.push(lost);
            }
        }
        all
    }
}

/// Returns the keys of the previous owner that `new` lacks, or has with another value.
fn missing_keys(w: &World, change: &OwnerChange, new: &Databases) -> Vec<KeyAndValue> {
    let old = change.old_data(w);
    let now_ms = w.hosts[change.to.host].clock.read(w.now()).ms();
    // The keys of clients are counted among their lost writes.
    let words = BTreeSet::from_iter(w.plan.writing_commands().flatten().map(String::as_bytes));
    let is_of_command = |key: &[u8]| w.plan.clients.is_empty() || words.contains(key);
    let mut missing = Vec::new();
    for (database, keyspace) in old.into_iter().flat_map(Databases::non_empty) {
        for (key, value) in keyspace.iter() {
            if is_of_command(key)
                && value_in(new, database, key) != Some(value)
                && change.moves(key_slot(key))
                && keyspace.expire_at(key).is_none_or(|at| at > now_ms)
            {
                missing.push(KeyAndValue { database, key: key.clone(), value: value.clone() });
            }
        }
    }
    missing
}
