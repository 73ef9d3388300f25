//! Gives the slots that nobody claims to the masters that most probably had them.

use std::collections::BTreeMap;

use super::{ShardPlace, UnaccountedKeys, owner};
use crate::what_if::evidence::count_field;
use crate::what_if::trouble::cluster::roster::ClusterRoster;
use crate::what_if::trouble::cluster::tables::slots_of;
use slot::{SLOTS, SlotSet};
use support::Order as _;

/// Assigns the slots whose owner the keys or an outdated table suggest, and returns the rest.
pub(super) fn assign_by_evidence(
    layout: &mut [ShardPlace],
    roster: &ClusterRoster<'_>,
    free: &SlotSet,
    unaccounted_keys: &BTreeMap<usize, UnaccountedKeys>,
) -> SlotSet {
    let mut rest = free.clone();
    assign_by_keys(layout, roster, &mut rest);
    if let Some(&master) = unaccounted_keys.keys().next() {
        // These keys may be in any of the slots.
        layout[master].slots.insert_all(&rest);
        return SlotSet::default();
    }
    assign_by_old_tables(layout, roster, &mut rest);
    rest
}

fn assign_by_keys(layout: &mut [ShardPlace], roster: &ClusterRoster<'_>, free: &mut SlotSet) {
    for (i, member) in roster.members.iter().enumerate() {
        let has_keys = |slot: &u16| {
            member.witnesses.iter().any(|w| w.fields.count(&count_field(*slot)) > Some(0))
        };
        let held: SlotSet = free.iter().filter(has_keys).collect();
        let master = layout[i].master.unwrap_or(i);
        layout[master].slots.insert_all(&held);
        free.remove_all(&held);
    }
}

fn assign_by_old_tables(layout: &mut [ShardPlace], roster: &ClusterRoster<'_>, free: &mut SlotSet) {
    // A master that has replied without claiming a slot has given it up.
    let mut masters = Vec::from_iter(0..layout.len());
    masters.retain(|&i| layout[i].master.is_none());
    masters.order_by_key(|&i| roster.own_line(i).is_none());
    for i in masters {
        for (_, line) in roster.lines(i) {
            let mut believed = slots_of(line);
            believed.keep_all(free);
            layout[i].slots.insert_all(&believed);
            free.remove_all(&believed);
        }
    }
}

/// Divides the slots among the unlisted masters, or else gives each to its neighbour's owner.
pub(super) fn spread(layout: &mut [ShardPlace], unlisted: &[usize], free: &SlotSet) {
    let count = usize::from(free.len());
    let first_master = layout.iter().position(|node| !node.slots.is_empty()).unwrap_or(0);
    for (number, slot) in free.iter().enumerate() {
        let master = if unlisted.is_empty() {
            owner_before(layout, slot).unwrap_or(first_master)
        } else {
            unlisted[number * unlisted.len() / count]
        };
        layout[master].slots.insert(slot);
    }
}

/// Returns whether each range of these slots has the same owner on both sides.
pub(super) fn are_holes(layout: &[ShardPlace], free: &SlotSet) -> bool {
    free.ranges().iter().all(|range| {
        let before = owner_before(layout, *range.start());
        before.is_some() && *range.end() < SLOTS - 1 && before == owner(layout, range.end() + 1)
    })
}

fn owner_before(layout: &[ShardPlace], slot: u16) -> Option<usize> {
    owner(layout, slot.checked_sub(1)?)
}
