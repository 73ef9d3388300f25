//! An undo journal for restoring earlier states of a dataset. The simulator uses it to reconstruct
//! the contents of an append-only file, which are only needed when the process restarts.
//!
//! A snapshot after each AOF write would be simpler, but every write would then copy [`Trie`]
//! nodes. That raised the instruction count by a third in a scenario with `appendonly yes`.

use std::collections::VecDeque;

use triomphe::Arc;

use super::{Bytes, Databases, Entry, Keyspace, Trie, sort_key};

/// Identifies an earlier state of a dataset by the number of changes made up to that point.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Moment(u64);

/// How to undo a change in the selected database.
#[derive(Clone, Debug)]
enum Undo {
    /// Restore the value and the expiry of a key.
    Key(Bytes, Option<Entry>, Option<u64>),
    /// Restore the old contents of the whole database.
    Cleared(Box<Keyspace>),
    /// Select the database in which the earlier changes happened.
    Selected(u32),
    /// Swap the selected database and the database with this number.
    Swapped(u32),
}

#[derive(Clone, Debug, Default)]
pub(super) struct Journal {
    /// The number of old changes that were dropped from the front of `changes`.
    dropped: u64,
    changes: VecDeque<Undo>,
    /// The index of the currently selected database.
    selected: u32,
    /// The index of the most recently changed database.
    last_changed: u32,
}

impl Journal {
    fn now(&self) -> Moment {
        Moment(self.dropped + self.changes.len() as u64)
    }
    fn push(&mut self, change: Undo) {
        if self.last_changed != self.selected {
            self.changes.push_back(Undo::Selected(self.last_changed));
            self.last_changed = self.selected;
        }
        self.changes.push_back(change);
    }
}

/// Records the state of a key before a change.
pub(super) fn record(
    journal: &mut Option<Arc<Journal>>,
    expires: &Trie<u64>,
    key: &Bytes,
    entry: Option<&Entry>,
) {
    let Some(journal) = journal else { return };
    let expires = if expires.is_empty() { None } else { expires.get(key).copied() };
    Arc::make_mut(journal).push(Undo::Key(key.clone(), entry.cloned(), expires));
}

impl Keyspace {
    /// Discards the journal entries from before `moment`.
    pub fn trim_journal(&mut self, moment: Moment) {
        let Some(journal) = self.journal.as_mut().map(Arc::make_mut) else { return };
        let outdated =
            (moment.0.saturating_sub(journal.dropped) as usize).min(journal.changes.len());
        journal.changes.drain(..outdated);
        journal.dropped += outdated as u64;
    }

    /// Discards the journal and stops recording changes.
    pub fn stop_journal(&mut self) {
        self.journal = None;
    }

    /// Returns whether changes are being journalled.
    pub fn has_journal(&self) -> bool {
        self.journal.is_some()
    }

    /// Returns the number of recorded changes.
    pub fn journal_len(&self) -> u64 {
        self.journal.as_ref().map_or(0, |j| j.changes.len() as u64)
    }

    /// Clones the current state without its journal.
    pub fn snapshot(&self) -> Keyspace {
        Keyspace {
            keys: self.keys.clone(),
            listed: Trie::default(),
            expires: self.expires.clone(),
            inserted: self.inserted,
            bytes: self.bytes,
            journal: None,
            now_unix: self.now_unix,
        }
    }

    /// Records the state of a key before a change.
    pub(super) fn record(&mut self, key: &[u8]) {
        if self.journal.is_some() {
            self.record_at(sort_key(key), key);
        }
    }
    pub(super) fn record_at(&mut self, place: u64, key: &[u8]) {
        if self.journal.is_some() {
            record(
                &mut self.journal,
                &self.expires,
                &Bytes::from(key),
                self.keys.get_at(place, key),
            );
        }
    }

    /// Clears the database, and records its old contents in the journal.
    pub fn clear(&mut self) {
        let journal = self.journal.take();
        let all = std::mem::take(self);
        if let Some(mut journal) = journal {
            Arc::make_mut(&mut journal).push(Undo::Cleared(Box::new(all)));
            self.journal = Some(journal);
        }
    }

    /// Records in the journal that database `number` is now selected.
    pub(super) fn record_selection(&mut self, number: u32) {
        if let Some(journal) = &mut self.journal {
            Arc::make_mut(journal).selected = number;
        }
    }
    pub(super) fn record_swap(&mut self, other: u32) {
        if let Some(journal) = &mut self.journal {
            Arc::make_mut(journal).push(Undo::Swapped(other));
        }
    }

    fn restore_key(&mut self, key: &Bytes, entry: Option<&Entry>, expires: Option<u64>) {
        let existed = self.remove(key).is_some();
        match entry {
            Some(entry) => self.add_at(sort_key(key), key.clone(), entry.clone()),
            None if existed => self.inserted -= 1,
            None => {}
        }
        if let Some(at) = expires {
            self.set_expire(key, at);
        }
    }
}

impl Databases {
    /// Starts the journal if needed, and returns a marker from which [`as_of`](Self::as_of) can
    /// restore the current state.
    pub fn mark_moment(&mut self) -> Moment {
        let number = self.selected_number();
        let new =
            || Arc::new(Journal { selected: number, last_changed: number, ..Journal::default() });
        self.selected.journal.get_or_insert_with(new).now()
    }

    /// Reconstructs the dataset as of `moment`, with database 0 selected. If the journal no longer
    /// reaches back that far, returns the earliest state available.
    pub fn as_of(&self, moment: Moment) -> Databases {
        let mut then = self.snapshot();
        let Some(journal) = &self.journal else { return then };
        then.select(journal.last_changed);
        let since = moment.0.saturating_sub(journal.dropped) as usize;
        for change in journal.changes.iter().skip(since).rev() {
            match change {
                Undo::Key(key, entry, expires) => then.restore_key(key, entry.as_ref(), *expires),
                Undo::Cleared(all) => then.selected = (**all).clone(),
                Undo::Selected(number) => then.select(*number),
                Undo::Swapped(other) => then.swap(*other),
            }
        }
        then.select(0);
        then
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::redis::data::keyspace::Object;

    #[derive(Clone, Debug)]
    enum Op {
        Set(u8, u8),
        Grow(u8),
        Remove(u8),
        Expire(u8, u64),
        Persist(u8),
        Clear,
        Select(u32),
        Swap(u32),
        Remember,
        ForgetFirst,
    }

    fn op() -> impl Strategy<Value = Op> {
        prop_oneof![
            8 => (0..40u8, any::<u8>()).prop_map(|(k, v)| Op::Set(k, v)),
            4 => (0..40u8).prop_map(Op::Grow),
            4 => (0..40u8).prop_map(Op::Remove),
            2 => (0..40u8, 0..9u64).prop_map(|(k, at)| Op::Expire(k, at)),
            2 => (0..40u8).prop_map(Op::Persist),
            1 => Just(Op::Clear),
            2 => (0..4u32).prop_map(Op::Select),
            1 => (0..4u32).prop_map(Op::Swap),
            4 => Just(Op::Remember),
            2 => Just(Op::ForgetFirst),
        ]
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(testkit::fuzz::cases(256)))]

        #[test]
        fn restores_every_recorded_state(ops in prop::collection::vec(op(), 0..200)) {
            let mut db = Databases::default();
            let mut kept = std::collections::VecDeque::new();
            let key = |k: u8| [b'k', k];
            for op in ops {
                match op {
                    Op::Set(k, v) => db.set(&key(k), Object::String(Bytes::from(&[v][..]))),
                    Op::Grow(k) => {
                        db.modify(&key(k), |o| *o = Object::String(Bytes::from(&[b'x'; 9][..])));
                    }
                    Op::Remove(k) => {
                        db.remove(&key(k));
                    }
                    Op::Expire(k, at) => db.set_expire(&key(k), at),
                    Op::Persist(k) => {
                        db.persist(&key(k));
                    }
                    Op::Clear => db.clear(),
                    Op::Select(number) => db.select(number),
                    Op::Swap(other) => db.swap(other),
                    Op::Remember => {
                        let moment = db.mark_moment();
                        kept.push_back((moment, db.snapshot()));
                    }
                    Op::ForgetFirst => {
                        kept.pop_front();
                        match kept.front() {
                            Some((moment, _)) => db.trim_journal(*moment),
                            None => db.stop_journal(),
                        }
                    }
                }
                for (moment, then) in &kept {
                    let restored = db.as_of(*moment);
                    let all = |d: &Databases| -> Vec<_> {
                        d.non_empty().map(|(number, db)| (number, db.clone(), db.bytes, db.inserted)).collect()
                    };
                    prop_assert_eq!(all(&restored), all(then));
                    prop_assert_eq!(restored.selected_number(), 0);
                }
            }
        }
    }
}
