//! Works out the shards that a cluster had when it was healthy.
//!
//! The strongest evidence is used first: the `claims` to slots, then the masters that `replicas`
//! name. The owners of `unclaimed` slots and the masters of the remaining nodes are guesses.
//! Nodes are identified by their index in the roster.

mod claims;
mod replicas;
mod unclaimed;

use std::collections::BTreeMap;

use super::keys::unaccounted;
use super::roster::ClusterRoster;
use super::tags::tag_of;
use crate::what_if::trouble::node::ServedKeys;
use claims::SettledClaims;
use engine::world::plan::{Formation, NodeLayout};
use slot::{SLOTS, SlotSet};

pub(super) struct ShardLayout {
    /// One entry for each member. Every slot has a master, unless none is claimed.
    pub layout: Vec<ShardPlace>,
    pub claims: SettledClaims,
    /// The slots that are open, or that their presumed owner does not claim.
    disputed: SlotSet,
    /// Whether a range of slots that a whole master may have had is not in any table.
    pub has_gap: bool,
    /// By the master of the shard that has them.
    pub unaccounted_keys: BTreeMap<usize, UnaccountedKeys>,
}

/// A node's slots or, for a replica, its master.
#[derive(Clone, Default)]
pub(super) struct ShardPlace {
    pub slots: SlotSet,
    pub master: Option<usize>,
}

/// The keys of a node that are in none of the slots that were counted.
#[derive(Clone, Copy)]
pub(super) struct UnaccountedKeys {
    pub node: usize,
    pub count: u64,
}

impl ShardLayout {
    /// Adds a member to the roster for each master that only its replicas remember.
    pub fn of(roster: &mut ClusterRoster<'_>) -> ShardLayout {
        let (mut layout, claims) = claims::settle(roster);
        let free = SlotSet::from_range(0..=SLOTS - 1).without(&claims.slots);
        replicas::attach_listed(&mut layout, roster, &free);
        let unaccounted_keys = unaccounted_keys(&layout, roster);

        let mut has_gap = false;
        if !free.is_empty() && !claims.slots.is_empty() {
            let rest = unclaimed::assign_by_evidence(&mut layout, roster, &free, &unaccounted_keys);
            let unlisted = roster.unlisted();
            has_gap = unlisted.is_empty() && !unclaimed::are_holes(&layout, &rest);
            unclaimed::spread(&mut layout, &unlisted, &rest);
        }
        replicas::attach_remaining(&mut layout, roster);

        let disputed = disputed_slots(&layout, roster, &free);
        ShardLayout { layout, claims, disputed, has_gap, unaccounted_keys }
    }

    pub fn formation(&self) -> Formation {
        let seats = self.layout.iter().map(|node| NodeLayout {
            slots: node.slots.clone(),
            master: node.master.map(|master| master as u32),
        });
        Formation::Seats(seats.collect())
    }

    pub fn served_keys(&self, member: usize) -> ServedKeys {
        let slots = &self.layout[member].slots;
        match slots.without(&self.disputed).iter().next() {
            Some(slot) => ServedKeys::Tagged(tag_of(slot)),
            None if slots.is_empty() => ServedKeys::Nothing,
            None => ServedKeys::Disputed,
        }
    }
}

fn owner(layout: &[ShardPlace], slot: u16) -> Option<usize> {
    layout.iter().position(|node| node.slots.contains(slot))
}

fn unaccounted_keys(
    layout: &[ShardPlace],
    roster: &ClusterRoster<'_>,
) -> BTreeMap<usize, UnaccountedKeys> {
    let mut by_master = BTreeMap::new();
    for (node, member) in roster.members.iter().enumerate() {
        let master = layout[node].master.unwrap_or(node);
        let served = &layout[master].slots;
        let count = member.witnesses.iter().find_map(|witness| unaccounted(witness, served));
        if let Some(count @ 1..) = count {
            by_master.insert(master, UnaccountedKeys { node, count });
        }
    }
    by_master
}

fn disputed_slots(layout: &[ShardPlace], roster: &ClusterRoster<'_>, free: &SlotSet) -> SlotSet {
    let mut disputed = free.clone();
    for (i, node) in layout.iter().enumerate() {
        // An unlisted master has no line in which it could claim its slots.
        if roster.members[i].id.is_none() {
            disputed.remove_all(&node.slots);
        }
        for open in roster.own_line(i).iter().flat_map(|line| &line.open) {
            disputed.insert(open.slot());
        }
    }
    disputed
}
