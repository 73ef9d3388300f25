//! Notices lists that have the keys of only some nodes, or those of one node twice.
//!
//! The keys of a whole cluster spread over all slots, and those of one node only over its own.

use super::layout::SlotOwners;
use slot::{SLOTS, SlotSet, Tally};

/// Slots are only missed if chance would leave them empty less often than this.
const MAX_CHANCE: f64 = 1e-9;
/// The CRC is linear, so keys that only differ in a number can leave shorter ranges empty.
const MIN_RANGE: usize = 1024;

/// Returns the slots of the masters and the ranges that have no key, although they should.
pub fn missing_slots(tally: &Tally, layout: &SlotOwners) -> SlotSet {
    let used = used_slots(tally);
    let is_missed = |slots: &SlotSet| {
        let others = 1.0 - f64::from(slots.len()) / f64::from(SLOTS);
        let draws = f64::from(used.len());
        draws > 0.0 && tally.of(slots).keys == 0 && draws * libm::pow(others, draws) < MAX_CHANCE
    };
    let mut candidates = layout.slot_sets();
    candidates.retain(is_missed);
    // The ranges only matter if the layout is not the real one.
    if candidates.is_empty() {
        candidates = long_empty_ranges(tally);
        candidates.retain(is_missed);
    }
    candidates.iter().flat_map(SlotSet::iter).collect()
}

fn long_empty_ranges(tally: &Tally) -> Vec<SlotSet> {
    let slots = Vec::from_iter(0..SLOTS);
    let ranges = slots.split(|&slot| tally.slot(slot).keys > 0);
    let long = ranges.filter(|range| range.len() >= MIN_RANGE);
    long.map(|range| range.iter().copied().collect()).collect()
}

pub fn used_slots(tally: &Tally) -> SlotSet {
    (0..SLOTS).filter(|&slot| tally.slot(slot).keys > 0).collect()
}

/// Returns whether two lists use nearly the same slots, as a master and its replica do.
pub fn is_same_node(a: &SlotSet, b: &SlotSet) -> bool {
    // Long lists of single servers use all slots, and have them in common for that reason.
    let is_part = |slots: &SlotSet| (1..SLOTS / 4 * 3).contains(&slots.len());
    let common = a.iter().filter(|&slot| b.contains(slot)).count();
    is_part(a) && is_part(b) && common * 10 > usize::from(a.len().max(b.len())) * 9
}
