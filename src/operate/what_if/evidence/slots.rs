//! The slots whose keys may be on a node that does not own them.

use std::collections::{BTreeMap, BTreeSet};

use super::{Fields, Witness};
use engine::redis_output::{NodeLine, NodeName};
use slot::{SLOTS, SlotSet};

const COUNT: &str = "keys in slot ";

/// Returns the name of the field that holds the reply to CLUSTER COUNTKEYSINSLOT.
pub(crate) fn count_field(slot: u16) -> String {
    format!("{COUNT}{slot}")
}

/// Returns the sum of all replies to CLUSTER COUNTKEYSINSLOT.
pub(crate) fn counted_keys(fields: &Fields) -> u64 {
    let counts = fields.iter().filter(|(name, _)| name.starts_with(COUNT));
    counts.filter_map(|(name, _)| fields.count(name)).fold(0, u64::saturating_add)
}

/// What the tables of a cluster say about its slots. A node's own table says what it claims, and
/// the other tables speak for a node that has not replied.
#[derive(Default)]
pub(crate) struct SlotClaims {
    claimed: SlotSet,
    open: SlotSet,
    /// The slots of each master that has not replied.
    silent: BTreeMap<NodeName, SlotSet>,
    has_silent_node: bool,
}

impl SlotClaims {
    pub fn of<'a>(witnesses: impl Iterator<Item = &'a Witness>) -> SlotClaims {
        let tables = Vec::from_iter(witnesses.filter_map(|witness| witness.table.as_ref()));
        let authors: BTreeSet<NodeName> =
            tables.iter().filter_map(|table| Some(table.myself()?.name)).collect();
        let mut claims = SlotClaims::default();
        for table in tables {
            let author = table.myself().map(|line| line.name);
            for line in &table.nodes {
                for open in &line.open {
                    claims.open.insert(open.slot());
                }
                if author == Some(line.name) {
                    claims.add_own_line(line);
                } else if !authors.contains(&line.name) {
                    claims.add_silent_node(line);
                }
            }
        }
        claims
    }

    fn add_own_line(&mut self, line: &NodeLine) {
        for &(first, last) in &line.slots {
            self.claimed.insert_range(first..=last);
        }
    }

    fn add_silent_node(&mut self, line: &NodeLine) {
        self.has_silent_node = true;
        for &(first, last) in &line.slots {
            self.claimed.insert_range(first..=last);
            self.silent.entry(line.name).or_default().insert_range(first..=last);
        }
    }

    /// Returns the slots that are open, or that no master claims.
    pub fn in_doubt(&self) -> SlotSet {
        SlotSet::from_range(0..=SLOTS - 1).without(&self.claimed.without(&self.open))
    }

    /// Returns the slots in which a node's keys have to be counted.
    ///
    /// No table shows a migration between two silent masters, but the keys on the target's replicas
    /// do. Newer servers count no keys in the slots that they do not serve, so their own slots are
    /// counted too, and the sum is compared with the total.
    pub fn to_count(&self, witness: &Witness) -> SlotSet {
        let Some(own) = witness.table.as_ref().and_then(|table| table.myself()) else {
            return SlotSet::default();
        };
        let mut slots = self.in_doubt();
        let has_unclaimed = self.claimed.len() < SLOTS;
        match own.master {
            None if has_unclaimed || self.has_silent_node => {
                for &(first, last) in &own.slots {
                    slots.insert_range(first..=last);
                }
            }
            None => {}
            Some(master) if !self.silent.contains_key(&master) => slots = SlotSet::default(),
            Some(_) if has_unclaimed || self.silent.len() > 1 => {
                for theirs in self.silent.values() {
                    slots.insert_all(theirs);
                }
            }
            Some(_) => {}
        }
        slots
    }
}
