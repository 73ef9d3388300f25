//! Counts keys and bytes per slot.

use super::{SLOTS, SlotSet};

/// Per-slot key and byte counts, in constant memory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tally {
    slots: Vec<Load>,
}

/// The key and byte counts of one or more slots.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Load {
    pub keys: u64,
    pub bytes: u64,
}

/// Selects either the key count or the byte count of a [`Load`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Measure {
    #[default]
    Keys,
    Bytes,
}

impl Load {
    pub fn by(self, measure: Measure) -> u64 {
        match measure {
            Measure::Keys => self.keys,
            Measure::Bytes => self.bytes,
        }
    }

    pub fn add(&mut self, other: Load) {
        self.keys = self.keys.saturating_add(other.keys);
        self.bytes = self.bytes.saturating_add(other.bytes);
    }
}

impl Default for Tally {
    fn default() -> Tally {
        Tally { slots: vec![Load::default(); usize::from(SLOTS)] }
    }
}

impl Tally {
    /// Adds `load` to the total of a slot. The slot number is taken modulo 16384.
    #[inline]
    pub fn add(&mut self, slot: u16, load: Load) {
        // The modulo lets the compiler omit the bounds check.
        let at = &mut self.slots[..usize::from(SLOTS)][usize::from(slot % SLOTS)];
        at.keys = at.keys.wrapping_add(load.keys);
        at.bytes = at.bytes.wrapping_add(load.bytes);
    }

    /// Adds the counts of another tally.
    pub fn merge(&mut self, other: &Tally) {
        for (mine, theirs) in self.slots.iter_mut().zip(&other.slots) {
            mine.add(*theirs);
        }
    }

    pub fn slot(&self, slot: u16) -> Load {
        self.slots.get(usize::from(slot)).copied().unwrap_or_default()
    }

    /// Returns the loads of all slots, indexed by slot number.
    pub fn slots(&self) -> &[Load] {
        &self.slots
    }

    pub fn total(&self) -> Load {
        self.sum(0..SLOTS)
    }

    /// Returns the total load of a set of slots.
    pub fn of(&self, set: &SlotSet) -> Load {
        self.sum(set.iter())
    }

    fn sum(&self, slots: impl IntoIterator<Item = u16>) -> Load {
        let mut all = Load::default();
        for slot in slots {
            all.add(self.slot(slot));
        }
        all
    }
}
