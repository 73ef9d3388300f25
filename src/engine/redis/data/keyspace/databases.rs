//! The databases of a server.

use std::ops::{Deref, DerefMut};
use std::{collections::BTreeMap, sync::Arc};

use super::Keyspace;
use crate::redis::ReplId;
use crate::redis::bus::open_slots::OpenSlots;
use crate::slot::{SlotSet, key_slot};

/// Data that has a size, but no content. It counts wherever a whole dataset is forked, dumped, sent
/// or loaded, and no command sees it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Ballast {
    pub keys: u64,
    pub bytes: u64,
    /// Whether this is all the declared data of its slots. Only then does it grow with them.
    pub is_whole: bool,
}

/// All databases of a server. Dereferences to the selected one, which is database 0 except while a
/// command runs for a client or master that has selected another.
#[derive(Clone, Debug, Default)]
pub struct Databases {
    pub(super) selected: Keyspace,
    number: u32,
    /// All databases except the selected one. A database with no entry is empty.
    others: BTreeMap<u32, Keyspace>,
    /// The id and slots of each migration being imported. Clients cannot see keys in these slots
    /// yet.
    pub(crate) imports: Vec<(ReplId, Arc<SlotSet>)>,
    /// In a snapshot for replicas, the master's open slots, if its version sends them.
    pub(crate) open_slots: Option<Arc<OpenSlots>>,
    pub(crate) ballast: Ballast,
    /// The slots that were imported without their declared data.
    without_ballast: Option<Arc<SlotSet>>,
}

impl Deref for Databases {
    type Target = Keyspace;
    fn deref(&self) -> &Keyspace {
        &self.selected
    }
}
impl DerefMut for Databases {
    fn deref_mut(&mut self) -> &mut Keyspace {
        &mut self.selected
    }
}

impl PartialEq for Databases {
    /// Compares the data, ignoring which database is selected.
    fn eq(&self, other: &Self) -> bool {
        self.non_empty().eq(other.non_empty())
    }
}
impl Eq for Databases {}

impl Databases {
    /// Returns the number of the selected database.
    pub fn selected_number(&self) -> u32 {
        self.number
    }

    pub fn select(&mut self, number: u32) {
        if number != self.number {
            self.exchange(number, self.number);
            self.number = number;
            self.selected.record_selection(number);
        }
    }

    /// Swaps the contents of the selected database with those of database `other`.
    ///
    /// redis: dbSwapDatabases @7.0.15
    pub fn swap(&mut self, other: u32) {
        if other != self.number {
            self.exchange(other, other);
            self.selected.record_swap(other);
        }
    }

    /// Selects database `next` and stores the previously selected one under `last`. The journal is
    /// carried over to the newly selected database.
    fn exchange(&mut self, next: u32, last: u32) {
        let next = self.others.remove(&next).unwrap_or_default();
        let mut before = std::mem::replace(&mut self.selected, next);
        self.selected.journal = before.journal.take();
        self.selected.now_unix = before.now_unix;
        self.others.insert(last, before);
    }

    /// Deletes every key of every database. redis: emptyDbStructure @7.0.15
    pub fn clear_all(&mut self) {
        self.drop_ballast();
        let here = self.number;
        for number in self.non_empty().map(|(number, _)| number).collect::<Vec<_>>() {
            self.select(number);
            self.clear();
        }
        self.select(here);
    }

    /// Deletes the declared data, and returns the number of its keys.
    pub(crate) fn drop_ballast(&mut self) -> u64 {
        self.without_ballast = None;
        std::mem::take(&mut self.ballast).keys
    }

    /// Records that these slots have come without their declared data.
    pub(crate) fn leave_out_ballast(&mut self, slots: &SlotSet) {
        let all = self.without_ballast.get_or_insert_default();
        Arc::make_mut(all).insert_all(slots);
    }

    pub(crate) fn slots_without_ballast(&self) -> Option<&SlotSet> {
        self.without_ballast.as_deref()
    }

    /// Returns a database, or `None` if it was never used.
    pub fn database(&self, number: u32) -> Option<&Keyspace> {
        if number == self.number { Some(&self.selected) } else { self.others.get(&number) }
    }

    /// Iterates over the databases that are not selected, in ascending order.
    pub fn others(&self) -> impl Iterator<Item = (u32, &Keyspace)> {
        self.others.iter().map(|(&number, db)| (number, db))
    }

    /// Iterates over the non-empty databases in ascending order.
    pub fn non_empty(&self) -> impl Iterator<Item = (u32, &Keyspace)> {
        let below = self.others().take_while(|&(number, _)| number < self.number);
        let above = self.others().skip_while(|&(number, _)| number < self.number);
        below.chain([(self.number, &self.selected)]).chain(above).filter(|(_, db)| !db.is_empty())
    }

    /// Returns whether any database holds keys.
    pub fn has_keys(&self) -> bool {
        self.any(|db| !db.is_empty())
    }

    /// Returns whether the condition holds for any database.
    pub fn any(&self, holds: impl Fn(&Keyspace) -> bool) -> bool {
        holds(&self.selected) || self.others.values().any(holds)
    }

    // ---- slots, which can have keys in each database --------------------------------------------

    /// Returns whether any database has keys in the slot.
    pub fn has_keys_in_slot(&self, slot: u16) -> bool {
        self.non_empty().any(|(_, db)| db.count_in_slot(slot) > 0)
    }

    /// Returns the number of keys in the slot, in all databases.
    pub fn total_in_slot(&self, slot: u16) -> u64 {
        self.non_empty().map(|(_, db)| db.count_in_slot(slot)).sum()
    }

    /// Iterates over the slots that have keys in any database: first the selected database's slots,
    /// then the rest, each in ascending order.
    pub fn used_slots(&self) -> impl Iterator<Item = u16> + '_ {
        let others = self.others().flat_map(|(_, db)| db.used_slots());
        let mut rest: Vec<u16> =
            others.filter(|&slot| self.selected.count_in_slot(slot) == 0).collect();
        rest.sort_unstable();
        rest.dedup();
        self.selected.used_slots().chain(rest)
    }

    /// Removes a slot's keys from every database and returns how many were removed.
    ///
    /// redis: delKeysInSlot @7.0.15
    pub fn clear_slot(&mut self, slot: u16) -> u64 {
        let here = self.number;
        let mut removed = 0;
        for number in self.non_empty().map(|(number, _)| number).collect::<Vec<_>>() {
            self.select(number);
            removed += self.selected.clear_slot(slot);
        }
        self.select(here);
        removed
    }

    /// Returns the number of keys in all databases, and the approximate size of their RDB file in
    /// bytes.
    pub fn keys_and_bytes(&self) -> (u64, u64) {
        let (keys, bytes) = self.stored_keys_and_bytes();
        (keys + self.ballast.keys, bytes + self.ballast.bytes)
    }

    /// Returns the number of keys in all databases, with the ballast.
    pub(crate) fn total_keys(&self) -> u64 {
        let (keys, _) = self.keys_and_bytes();
        keys
    }

    /// Like [`Databases::keys_and_bytes`], without the ballast.
    pub(crate) fn stored_keys_and_bytes(&self) -> (u64, u64) {
        self.non_empty()
            .fold((0, 0), |(keys, bytes), (_, db)| (keys + db.len(), bytes + db.bytes()))
    }

    /// Returns a copy without the journal, with database 0 selected.
    pub fn snapshot(&self) -> Databases {
        let selected = self.selected.snapshot();
        let others = self.others.clone();
        let imports = self.imports.clone();
        let without_ballast = self.without_ballast.clone();
        let mut all =
            Databases { selected, others, imports, open_slots: None, without_ballast, ..*self };
        all.select(0);
        all
    }

    /// Returns the slots that are being imported. Clients can't see their keys yet.
    pub(crate) fn importing_slots(&self) -> SlotSet {
        let mut all = SlotSet::EMPTY;
        for (_, slots) in &self.imports {
            all.insert_all(slots);
        }
        all
    }
    /// Returns whether the key is hidden from clients because its slot is still being imported.
    pub(crate) fn is_hidden(&self, key: &[u8]) -> bool {
        self.imports.iter().any(|(_, slots)| slots.contains(key_slot(key)))
    }
}
