//! The result of reading a list of keys.

use super::feed::KeyFeed;
use super::long_key::LongKey;
use super::slot_stats::SlotStats;
use crate::{odd::OddKeys, tags::TopTags};
use slot::{Load, TagRule, Tally, key_slot};

/// The load of each slot and tag, and statistics about unusual lines in the list.
#[derive(Default)]
pub struct KeyCounts {
    pub tally: Tally,
    pub tags: TopTags,
    /// Number of empty lines. They are not counted as keys.
    pub empty_lines: u64,
    /// Number of keys that end with a carriage return.
    pub ending_in_cr: u64,
    /// Number of keys that end with a space or a tab.
    pub ending_in_blank: u64,
    /// Whether all lines end with CR LF. If so, the CR is not part of the keys.
    pub is_crlf: bool,
    /// 1 if the last key is followed by neither a newline nor a carriage return, otherwise 0.
    pub(super) unterminated: u64,
    /// Whether the bytes are more than the lengths of the keys.
    pub has_value_sizes: bool,
    pub odd_keys: OddKeys,
    /// Notes on how the list was interpreted.
    pub notes: Vec<String>,
    /// What a reply to CLUSTER SLOT-STATS has in the place of keys.
    pub slot_stats: SlotStats,
    /// Gets each key that is counted.
    pub(super) feed: Option<KeyFeed>,
}

impl KeyCounts {
    pub fn merge(&mut self, other: KeyCounts) {
        self.tally.merge(&other.tally);
        self.tags.merge(other.tags);
        self.empty_lines += other.empty_lines;
        self.ending_in_cr += other.ending_in_cr;
        self.ending_in_blank += other.ending_in_blank;
        self.unterminated += other.unterminated;
        self.has_value_sizes |= other.has_value_sizes;
        self.odd_keys.merge(other.odd_keys);
        self.notes.extend(other.notes);
        self.slot_stats.merge(other.slot_stats);
    }

    /// Counts a key, using its length in bytes as its size.
    pub fn add_key(&mut self, key: &[u8]) {
        self.add(key, Load { keys: 1, bytes: key.len() as u64 });
    }

    pub(super) fn add_long(&mut self, key: LongKey) {
        let load = Load { keys: 1, bytes: key.len as u64 };
        let (slot, tag) = key.finish();
        self.tally.add(slot, load);
        if let Some(tag) = &tag {
            self.tags.add(tag, slot, load);
        }
    }

    pub fn add(&mut self, key: &[u8], load: Load) {
        let slot = key_slot(key);
        self.tally.add(slot, load);
        self.has_value_sizes |= load.bytes > load.keys.saturating_mul(key.len() as u64);
        self.odd_keys.add(key);
        if let Some(feed) = &self.feed {
            feed.add([key]);
        }
        match TagRule::of(key) {
            TagRule::Tag { start, end } => self.tags.add(&key[start..end], slot, load),
            TagRule::Empty => self.tags.add(b"", slot, load),
            TagRule::NoOpen | TagRule::NoClose => {}
        }
    }
}

/// Whether all lines end with CR LF is only known at the end, so such a list is counted both ways.
#[derive(Default)]
pub(super) struct CrLfCounts {
    /// The keys without their delimiter.
    pub trimmed: KeyCounts,
    /// With a final CR as part of the key. Only used if the list may have CR LF line ends.
    pub with_cr: KeyCounts,
}

impl CrLfCounts {
    pub fn merge(&mut self, other: CrLfCounts) {
        self.trimmed.merge(other.trimmed);
        self.with_cr.merge(other.with_cr);
    }

    /// Returns the counts without CR if every terminated line has one, and otherwise those with it.
    pub fn resolve(self) -> KeyCounts {
        let CrLfCounts { trimmed, with_cr } = self;
        let is_crlf = with_cr.ending_in_cr > 0
            && with_cr.ending_in_cr + with_cr.unterminated == with_cr.tally.total().keys;
        if is_crlf { KeyCounts { is_crlf, ..trimmed } } else { with_cr }
    }
}
