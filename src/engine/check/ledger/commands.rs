//! The outcome of the writes that commands have made: those of a scenario's steps, and typed ones.
//!
//! Their values carry no numbers, so they are compared with what each command has left in its key.

use std::collections::BTreeMap;

use super::book::importer;
use super::loss::OwnerChange;
use super::{Book, Loss, LossCourse};
use crate::base::SimTime;
use crate::redis::data::keyspace::{Databases, Object};
use crate::slot::key_slot;
use crate::trace::HostId;
use crate::world::World;
use crate::world::probe::command_writes::CommandWrite;

impl Book {
    /// Marks the commands as lost whose effect the old owner has, and the new one lacks.
    pub(super) fn compare_commands(&mut self, w: &World, change: &OwnerChange) {
        let (Some(old), Some(new)) = (change.old_data(w), w.db(change.to.host)) else { return };
        for (key, writes) in by_key(w) {
            let kept = value_of(new, key);
            if !change.moves(key_slot(key)) || value_of(old, key) == kept {
                continue;
            }
            for AckedCommand { index, at, write } in writes.into_iter().rev() {
                if write.value() == kept || write.has_expired(w) {
                    break;
                }
                if self.loss_as_stray(w, write, at).is_none() {
                    let loss =
                        Loss { acked_by: Some(write.node), ..Loss::in_change(w, change, at) };
                    self.commands_lost_in_changes.entry(index).or_insert(loss);
                }
                if write.before.as_ref().map(|before| &before.object) == kept {
                    break;
                }
            }
        }
    }

    /// Returns the lost writes of commands, by their index in [`World::command_writes`]. The book
    /// must be closed.
    pub(super) fn lost_commands(&self, w: &World) -> BTreeMap<usize, Loss> {
        let mut lost = BTreeMap::new();
        for writes in by_key(w).into_values() {
            let loss_of = |command: &AckedCommand<'_>| {
                let in_change = self.commands_lost_in_changes.get(&command.index).copied();
                in_change.or_else(|| self.loss_as_stray(w, command.write, command.at))
            };
            // If the owner has a lost write again, it also has those that were lost along with it.
            let present = writes.iter().rfind(|command| self.is_on_owner(w, command.write));
            let back = present.and_then(|command| Some((command.index, loss_of(command)?.at)));
            for command in &writes {
                let Some(loss) = loss_of(command) else { continue };
                if back.is_none_or(|(last, lost_at)| command.index > last || loss.at != lost_at) {
                    lost.insert(command.index, loss.as_of_now(w));
                }
            }
        }
        lost
    }

    /// Returns the loss of a write that a master acknowledged after it had been replaced.
    fn loss_as_stray(&self, w: &World, write: &CommandWrite, at: SimTime) -> Option<Loss> {
        let slot = key_slot(&write.key);
        let owner = self.changes_of(slot).rfind(|change| change.at <= at)?.to.host;
        let next_owner = self.changes_of(slot).find(|change| change.at > at);
        if owner == write.node || next_owner.is_some_and(|change| change.to.host == write.node) {
            return None;
        }
        let loss = Loss::stray(w, write.node, Some(owner), at, self.changes_of(slot));
        let never_owned = matches!(loss.course, LossCourse::Stray { was_replaced: false, .. });
        (!never_owned).then_some(Loss { acked_by: Some(write.node), ..loss })
    }

    fn is_on_owner(&self, w: &World, write: &CommandWrite) -> bool {
        let slot = key_slot(&write.key);
        let Some(owner) = self.owners.owner_of(slot) else { return false };
        let mut holders = importer(w, owner, slot).into_iter().chain([owner.host]);
        holders.any(|node| is_on(w, node, write))
    }
}

/// Returns the indices of the commands that `master` has acknowledged, and whose effect none of
/// `replicas` has. `owns` tells whether a slot is still the master's.
pub(super) fn unreplicated_commands(
    w: &World,
    master: HostId,
    replicas: &[HostId],
    owns: impl Fn(u16) -> bool,
) -> Vec<usize> {
    let mut missing = Vec::new();
    for (key, writes) in by_key(w) {
        let copies = Vec::from_iter(replicas.iter().filter_map(|&node| w.db(node)));
        let is_copied = |value| copies.iter().any(|data| value_of(data, key) == value);
        let on_master = w.db(master).or(w.last_data(master)).map(|data| value_of(data, key));
        if !owns(key_slot(key)) || on_master.is_none_or(is_copied) {
            continue;
        }
        for AckedCommand { index, write, .. } in writes.into_iter().rev() {
            if write.node != master || is_copied(write.value()) || write.has_expired(w) {
                break;
            }
            missing.push(index);
        }
    }
    missing
}

struct AckedCommand<'a> {
    index: usize,
    at: SimTime,
    write: &'a CommandWrite,
}

/// Returns the acknowledged commands that have changed each key, in their order.
fn by_key(w: &World) -> BTreeMap<&[u8], Vec<AckedCommand<'_>>> {
    let mut all: BTreeMap<&[u8], Vec<AckedCommand<'_>>> = BTreeMap::new();
    for (index, write) in w.command_writes().iter().enumerate() {
        if let Some(at) = write.acked_at {
            all.entry(&write.key).or_default().push(AckedCommand { index, at, write });
        }
    }
    all
}

fn is_on(w: &World, node: HostId, write: &CommandWrite) -> bool {
    w.db(node).is_some_and(|data| value_of(data, &write.key) == write.value())
}

/// Returns the value of a key in the first database that has it.
fn value_of<'a>(data: &'a Databases, key: &[u8]) -> Option<&'a Object> {
    data.non_empty().find_map(|(_, keyspace)| keyspace.get(key))
}
