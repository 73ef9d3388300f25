//! The owner of each slot, as one node sees it: `clusterState.slots`.

use std::ops::RangeInclusive;

use crate::slot::{SLOTS, SlotSet};
use crate::trace::NodeId;

/// The owner of each slot.
#[derive(Clone, Debug)]
pub struct SlotOwners {
    /// The first slot and the owner of each run of consecutive slots. Adjacent runs have different
    /// owners.
    runs: Vec<(u16, Option<NodeId>)>,
    unowned: u16,
}

/// A range of consecutive slots and their common owner, if any.
pub(super) type Run = (RangeInclusive<u16>, Option<NodeId>);

impl Default for SlotOwners {
    fn default() -> Self {
        SlotOwners { runs: vec![(0, None)], unowned: SLOTS }
    }
}

impl SlotOwners {
    /// The index of the run that contains the slot.
    fn index(&self, slot: u16) -> usize {
        self.runs.partition_point(|&(first, _)| first <= slot) - 1
    }
    pub fn get(&self, slot: u16) -> Option<NodeId> {
        self.runs[self.index(slot)].1
    }
    /// Returns the number of slots without an owner.
    pub fn unowned(&self) -> u16 {
        self.unowned
    }
    /// Returns all runs of consecutive slots with the same owner (or none), in ascending order.
    pub fn runs(&self) -> impl Iterator<Item = Run> + '_ {
        self.runs_of(0..=SLOTS - 1)
    }
    /// Returns the runs of slots with the same owner within a range, in ascending order.
    pub fn runs_of(&self, range: RangeInclusive<u16>) -> impl Iterator<Item = Run> + '_ {
        let runs = &self.runs[self.index(*range.start())..=self.index(*range.end())];
        let ends = runs.iter().skip(1).map(|&(next, _)| next - 1).chain([*range.end()]);

        runs.iter()
            .zip(ends)
            .map(move |(&(first, owner), end)| (first.max(*range.start())..=end, owner))
    }
    /// Returns the runs of slots with the same owner within a set, in ascending order.
    pub fn runs_in(&self, slots: &SlotSet) -> impl Iterator<Item = Run> + use<'_> {
        slots.ranges().into_iter().flat_map(|range| self.runs_of(range))
    }
    /// Assigns the slots to a node, or unassigns them. Returns the slots that have changed hands,
    /// with their previous owners.
    pub(super) fn assign(&mut self, slots: &SlotSet, to: Option<NodeId>) -> Vec<Run> {
        let changed = Vec::from_iter(self.runs_in(slots).filter(|&(_, old)| old != to));
        for (run, old) in &changed {
            let count = run.end() - run.start() + 1;
            if old.is_none() {
                self.unowned -= count;
            } else if to.is_none() {
                self.unowned += count;
            }
            self.set(run.clone(), to);
        }
        changed
    }
    /// Assigns a range of slots to one node, as a single run.
    fn set(&mut self, range: RangeInclusive<u16>, to: Option<NodeId>) {
        let first = *range.start();
        let next = range.end() + 1;
        let mut new_runs = Vec::new();
        if first == 0 || self.get(first - 1) != to {
            new_runs.push((first, to));
        }
        if next < SLOTS && self.get(next) != to {
            new_runs.push((next, self.get(next)));
        }
        let from = self.runs.partition_point(|&(start, _)| start < first);
        let until = self.runs.partition_point(|&(start, _)| start <= next);
        self.runs.splice(from..until, new_runs);
    }
    pub fn same_as(&self, other: &SlotOwners) -> bool {
        self.runs == other.runs
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;

    #[test]
    fn runs_match_a_table_of_all_slots() {
        let mut rng = Rng::named(1, "owners");
        let mut owners = SlotOwners::default();
        let mut table = vec![None; usize::from(SLOTS)];
        for _ in 0..500 {
            let first = rng.below(SLOTS.into()) as u16;
            let last = first.saturating_add(rng.below(2000) as u16).min(SLOTS - 1);
            let to = Some(NodeId(rng.below(4))).filter(|n| n.0 < 3);
            let mut lost = vec![None; usize::from(SLOTS)];
            for (run, old) in owners.assign(&SlotSet::from_range(first..=last), to) {
                for slot in run {
                    lost[usize::from(slot)] = Some(old);
                }
            }
            for slot in first..=last {
                let owner = &mut table[usize::from(slot)];
                assert_eq!(lost[usize::from(slot)], (*owner != to).then_some(*owner));
                *owner = to;
            }
            assert!((0..SLOTS).all(|slot| owners.get(slot) == table[usize::from(slot)]));
            assert_eq!(
                usize::from(owners.unowned()),
                table.iter().flatten().count().abs_diff(table.len())
            );
            let merged = table.chunk_by(|a, b| a == b).map(|run| (run.len(), run[0]));
            let runs = owners.runs().map(|(run, owner)| (run.len(), owner));
            assert!(runs.eq(merged), "{:?}", owners.runs);
        }
    }
}
