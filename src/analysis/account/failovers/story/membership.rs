//! A set that changes over time, and can be asked about any moment.

use std::collections::{BTreeMap, BTreeSet};

use engine::base::SimTime;

/// For each item, the times at which it joined and left the set, in turn.
#[derive(Clone, Debug, Default)]
pub(super) struct Membership<T>(BTreeMap<T, Vec<SimTime>>);

impl<T: Copy + Ord> Membership<T> {
    /// Calls must come in chronological order.
    pub fn set(&mut self, item: T, is_member: bool, at: SimTime) {
        let changes = self.0.entry(item).or_default();
        if ends_as_member(changes) != is_member {
            changes.push(at);
        }
    }

    fn changes_until(&self, item: T, at: SimTime) -> &[SimTime] {
        let Some(changes) = self.0.get(&item) else { return &[] };
        &changes[..changes.partition_point(|&time| time <= at)]
    }

    pub fn contains(&self, item: T, at: SimTime) -> bool {
        ends_as_member(self.changes_until(item, at))
    }

    pub fn members(&self, at: SimTime) -> BTreeSet<T> {
        self.0.keys().copied().filter(|&item| self.contains(item, at)).collect()
    }

    /// Returns when the item last joined, even if it has left since.
    pub fn joined(&self, item: T, until: SimTime) -> Option<SimTime> {
        self.changes_until(item, until).iter().step_by(2).next_back().copied()
    }

    /// Returns when the item left, unless it is a member at that moment.
    pub fn left(&self, item: T, at: SimTime) -> Option<SimTime> {
        let changes = self.changes_until(item, at);
        if ends_as_member(changes) { None } else { changes.last().copied() }
    }
}

fn ends_as_member(changes: &[SimTime]) -> bool {
    changes.len() % 2 == 1
}
