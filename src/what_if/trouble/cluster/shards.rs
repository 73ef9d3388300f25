//! Works out the shards that a cluster had when it was healthy.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::LazyLock;

use super::keys::unaccounted;
use super::roster::{ClusterRoster, RosterMember};
use crate::redis_output::{NodeFlags, NodeLine};
use crate::slot::{SLOTS, SlotSet, key_slot};
use crate::what_if::evidence::count_field;
use crate::world::plan::NodeLayout;

/// For each slot, the smallest number that hashes to it.
static TAGS: LazyLock<Vec<u32>> = LazyLock::new(|| {
    let mut tags = vec![None; SLOTS.into()];
    let mut missing = tags.len();
    let mut number = 0;
    while missing > 0 {
        let tag = &mut tags[usize::from(key_slot(format!("{number}").as_bytes()))];
        missing -= usize::from(tag.is_none());
        tag.get_or_insert(number);
        number += 1;
    }
    tags.into_iter().flatten().collect()
});

/// Returns a hash tag of keys in a slot.
pub(super) fn tag_of(slot: u16) -> String {
    TAGS[usize::from(slot)].to_string()
}

pub(super) struct ShardLayout {
    /// One entry for each member. Every slot has a master.
    pub layout: Vec<NodeLayout>,
    /// The slots that some node claims now.
    pub claimed: SlotSet,
    /// The replicas that have replaced a master which does not know it yet.
    pub usurpers: Vec<usize>,
    /// The masters that claim slots which belong to others.
    pub losers: Vec<usize>,
    /// The slots about which not all tables agree, or that are open.
    pub disputed: SlotSet,
    /// Whether a range of slots that a whole master may have had is not in any table.
    pub has_gap: bool,
    /// By master, a node of its shard with keys that no slot accounts for.
    pub hoarders: BTreeMap<usize, Hoarder>,
}

#[derive(Clone, Copy)]
pub(super) struct Hoarder {
    pub node: usize,
    pub keys: u64,
}

pub(in crate::what_if::trouble) fn slots_of(line: &NodeLine) -> SlotSet {
    let mut slots = SlotSet::default();
    for &(first, last) in &line.slots {
        slots.insert_range(first..=last);
    }
    slots
}

pub(super) fn count_slots(line: &NodeLine) -> u32 {
    line.slots.iter().map(|&(first, last)| (first..=last).len() as u32).sum()
}

impl ShardLayout {
    /// Adds a member to the roster for each master that only its replicas remember.
    pub fn of(roster: &mut ClusterRoster<'_>) -> ShardLayout {
        let empty = NodeLayout { slots: SlotSet::default(), master: None };
        let mut shards = ShardLayout {
            layout: vec![empty; roster.members.len()],
            claimed: SlotSet::default(),
            usurpers: Vec::new(),
            losers: Vec::new(),
            disputed: SlotSet::default(),
            has_gap: false,
            hoarders: BTreeMap::new(),
        };
        shards.assign_claims(roster);
        shards.assign_replicas(roster);
        shards.find_hoarders(roster);
        shards.assign_free_slots(roster);
        shards.assign_strays(roster);
        shards.find_disputes(roster);
        shards
    }

    /// Returns a hash tag of an undisputed slot of a master.
    pub fn tag(&self, member: usize) -> Option<String> {
        let slots = self.layout[member].slots.without(&self.disputed);
        if self.layout[member].slots.is_empty() {
            return None;
        }
        Some(slots.iter().next().map(tag_of).unwrap_or_default())
    }

    fn owner(&self, slot: u16) -> Option<usize> {
        self.layout.iter().position(|node| node.slots.contains(slot))
    }

    /// Gives each slot to the claim with the highest epoch.
    fn assign_claims(&mut self, roster: &ClusterRoster<'_>) {
        let line = |i: usize| Some((i, roster.best_line(i).filter(|line| !line.slots.is_empty())?));
        let mut claims: Vec<_> = (0..roster.members.len()).filter_map(line).collect();
        claims.sort_by_key(|(i, line)| (roster.is_loner(*i), Reverse(line.epoch)));
        for (i, line) in claims {
            let wanted = slots_of(line);
            let won = wanted.without(&self.claimed);
            let winner = if won.is_empty() { self.owner(line.slots[0].0) } else { None };
            if won != wanted && roster.own_line(i).is_some() {
                self.losers.push(i);
            }
            self.claimed.insert_all(&won);
            self.layout[i].slots = won;
            let Some(winner) = winner else { continue };
            let was_master = roster.own_line(i).is_some() && !roster.is_loner(i);
            if was_master && !self.usurpers.contains(&winner) {
                self.layout.swap(i, winner);
                self.layout[winner].master = Some(i as u32);
                self.usurpers.push(winner);
            } else {
                self.layout[i].master = Some(winner as u32);
            }
        }
    }

    fn assign_replicas(&mut self, roster: &mut ClusterRoster<'_>) {
        for i in 0..roster.members.len() {
            let Some(line) = roster.best_line(i) else { continue };
            if !line.flags.has(NodeFlags::SLAVE) || roster.members[i].is_leftover {
                continue;
            }
            let master = line.master.and_then(|id| roster.find(id));
            let is_orphan = master.is_none() && self.claimed.len() < SLOTS;
            self.layout[i].master = master.map(|master| master as u32);
            if is_orphan {
                self.layout[i].master = Some(self.forgotten_master(roster, i) as u32);
            }
        }
        // Replicas of replicas, and of masters that have lost their slots, belong to the master
        // above.
        for i in 0..self.layout.len() {
            let above = |node: &usize| self.layout[*node].master.map(|master| master as usize);
            let top = std::iter::successors(Some(i), above).take(self.layout.len()).last();
            let top = top.filter(|&top| top != i && self.layout[top].master.is_none());
            self.layout[i].master = top.map(|top| top as u32);
        }
    }

    /// Returns the member that stands for the unlisted master of a replica.
    fn forgotten_master(&mut self, roster: &mut ClusterRoster<'_>, replica: usize) -> usize {
        let master = |i: usize| roster.best_line(i).and_then(|line| line.master);
        let sibling = (0..replica).find(|&i| master(i).is_some() && master(i) == master(replica));
        let is_spare = |&i: &usize| {
            let has_replica = self.layout.iter().any(|node| node.master == Some(i as u32));
            roster.members[i].id.is_none() && !has_replica
        };
        let known = sibling.and_then(|sibling| self.layout[sibling].master.map(|m| m as usize));
        known.or((0..roster.members.len()).find(is_spare)).unwrap_or_else(|| {
            roster.members.push(RosterMember::default());
            self.layout.push(NodeLayout { slots: SlotSet::default(), master: None });
            self.layout.len() - 1
        })
    }

    fn find_hoarders(&mut self, roster: &ClusterRoster<'_>) {
        for (i, member) in roster.members.iter().enumerate() {
            let master = self.layout[i].master.map_or(i, |master| master as usize);
            let served = &self.layout[master].slots;
            let count = member.witnesses.iter().find_map(|witness| unaccounted(witness, served));
            if let Some(count) = count.filter(|&count| count > 0) {
                self.hoarders.insert(master, Hoarder { node: i, keys: count });
            }
        }
    }

    /// Gives the slots that nobody claims to the masters that most probably had them.
    fn assign_free_slots(&mut self, roster: &ClusterRoster<'_>) {
        let mut free = SlotSet::from_range(0..=SLOTS - 1).without(&self.claimed);
        if free.is_empty() || self.claimed.is_empty() {
            return;
        }
        self.assign_by_keys(roster, &mut free);
        if let Some(&master) = self.hoarders.keys().next() {
            self.layout[master].slots.insert_all(&free);
            return;
        }
        self.assign_by_old_tables(roster, &mut free);
        self.spread(roster, &free);
    }

    fn assign_by_keys(&mut self, roster: &ClusterRoster<'_>, free: &mut SlotSet) {
        for i in 0..self.layout.len() {
            let has_keys = |slot: &u16| {
                let counts = roster.members[i].witnesses.iter();
                counts.filter_map(|w| w.fields.get(&count_field(*slot))).any(|count| count != "0")
            };
            let held: SlotSet = free.iter().filter(has_keys).collect();
            let master = self.layout[i].master.map_or(i, |master| master as usize);
            self.layout[master].slots.insert_all(&held);
            free.remove_all(&held);
        }
    }

    fn assign_by_old_tables(&mut self, roster: &ClusterRoster<'_>, free: &mut SlotSet) {
        // A master that has replied without claiming a slot has given it up.
        let mut masters = Vec::from_iter(0..self.layout.len());
        masters.retain(|&i| self.layout[i].master.is_none());
        masters.sort_by_key(|&i| roster.own_line(i).is_none());
        for i in masters {
            for (_, line) in roster.lines(i) {
                let believed = slots_of(line);
                self.layout[i].slots.insert_all(&free.without(&free.without(&believed)));
                free.remove_all(&believed);
            }
        }
    }

    /// Divides the slots among the unlisted masters, or else gives each to its neighbour's owner.
    fn spread(&mut self, roster: &ClusterRoster<'_>, free: &SlotSet) {
        let unlisted: Vec<usize> =
            (0..self.layout.len()).filter(|&i| roster.members[i].id.is_none()).collect();
        self.has_gap =
            unlisted.is_empty() && !free.ranges().iter().all(|range| self.is_hole(range));
        let count = usize::from(free.len());
        let mut last = self.layout.iter().position(|node| !node.slots.is_empty()).unwrap_or(0);
        for (number, slot) in free.iter().enumerate() {
            let neighbour = slot.checked_sub(1).and_then(|before| self.owner(before));
            last = unlisted
                .get(number * unlisted.len() / count)
                .copied()
                .or(neighbour)
                .unwrap_or(last);
            self.layout[last].slots.insert(slot);
        }
    }

    /// Returns whether one master owns the slots on both sides of a range.
    fn is_hole(&self, range: &RangeInclusive<u16>) -> bool {
        let before = range.start().checked_sub(1).and_then(|slot| self.owner(slot));
        before.is_some() && *range.end() < SLOTS - 1 && before == self.owner(range.end() + 1)
    }

    /// Makes the nodes without slots that do not reply replicas of the shards with the fewest.
    /// They are former masters, or replicas of a master that has lost its slots.
    fn assign_strays(&mut self, roster: &ClusterRoster<'_>) {
        for i in 0..self.layout.len() {
            let node = &self.layout[i];
            let is_seen = roster.lines(i).any(|(view, line)| view.gets_replies_from(line));
            let has_master = node.master.is_some_and(|m| !self.layout[m as usize].slots.is_empty());
            let is_idle = node.master.is_none() && (is_seen || roster.members[i].is_leftover);
            if !node.slots.is_empty() || has_master || is_idle {
                continue;
            }
            let replicas = |master: usize| {
                self.layout.iter().filter(|node| node.master == Some(master as u32)).count()
            };
            let epoch = |master: usize| roster.best_line(master).map(|line| line.epoch);
            let masters = (0..self.layout.len()).filter(|&m| !self.layout[m].slots.is_empty());
            let barest = masters.min_by_key(|&master| (replicas(master), Reverse(epoch(master))));
            // A table that is out of date still shows whose slots it had.
            let slots = roster.lines(i).find_map(|(_, line)| line.slots.first());
            let successor = slots.and_then(|&(first, _)| self.owner(first));
            self.layout[i].master = successor.or(barest).map(|master| master as u32);
        }
    }

    fn find_disputes(&mut self, roster: &ClusterRoster<'_>) {
        self.disputed = SlotSet::from_range(0..=SLOTS - 1).without(&self.claimed);
        for i in 0..self.layout.len() {
            if roster.members[i].id.is_none() {
                self.disputed.remove_all(&self.layout[i].slots);
            }
            if let Some(line) = roster.own_line(i) {
                for open in &line.open {
                    self.disputed.insert(open.slot());
                }
            }
        }
    }
}
