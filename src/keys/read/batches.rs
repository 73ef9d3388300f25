//! Counts the keys in a block of a list. They are hashed in batches, which is faster.

use memchr::{memchr, memchr_iter};

use super::{KeyCounts, Reading, delimited::Delimiter};
use slot::{Keys, Load, key_slots};

/// Number of keys per batch, chosen so that their offsets and slots fit in the L1 cache.
const BATCH: usize = 1024;

#[derive(Default)]
pub(super) struct BatchCounter {
    pub counted: KeyCounts,
    delimiter: Delimiter,
    // The offsets and slots of the current batch, in the separate arrays that `key_slots` needs.
    starts: Vec<u32>,
    ends: Vec<u32>,
    slots: Vec<u16>,
}

impl BatchCounter {
    pub fn new(delimiter: Delimiter, reading: Reading<'_>) -> BatchCounter {
        BatchCounter { counted: reading.empty_counts(), delimiter, ..BatchCounter::default() }
    }

    /// Counts a block of whole keys. Only the last key of a list may lack its delimiter.
    pub fn count(&mut self, block: &[u8]) {
        let mut start = 0;
        for end in memchr_iter(self.delimiter.byte(), block) {
            self.add(block, start, self.delimiter.strip_cr(&block[start..end]));
            start = end + 1;
        }
        if start < block.len() {
            let key = self.delimiter.strip_cr(&block[start..]);
            if key.last().is_some_and(|&last| last != b'\r') {
                self.counted.unterminated += 1;
            }
            self.add(block, start, key);
        }
        self.flush(block);
    }

    /// Adds the key that begins at offset `start` of the block.
    #[inline]
    fn add(&mut self, block: &[u8], start: usize, key: &[u8]) {
        if key.is_empty() && self.delimiter != Delimiter::Null {
            self.counted.empty_lines += 1;
            return;
        }
        match key.last() {
            Some(b'\r') => self.counted.ending_in_cr += 1,
            Some(b' ' | b'\t') => self.counted.ending_in_blank += 1,
            _ => {}
        }
        self.starts.push(start as u32);
        self.ends.push((start + key.len()) as u32);
        if self.starts.len() == BATCH {
            self.flush(block);
        }
    }

    fn flush(&mut self, block: &[u8]) {
        let (Some(&first), Some(&last)) = (self.starts.first(), self.ends.last()) else { return };
        let Ok(keys) = Keys::between(block, &self.starts, &self.ends) else { return };
        self.slots.resize(self.starts.len(), 0);
        key_slots(&keys, &mut self.slots);
        for ((&slot, &start), &end) in self.slots.iter().zip(&self.starts).zip(&self.ends) {
            self.counted.tally.add(slot, Load { keys: 1, bytes: u64::from(end - start) });
        }
        if let Some(feed) = &self.counted.feed {
            feed.add(keys.iter());
        }
        self.count_tags(block, first as usize, last as usize);
        if !block[first as usize..last as usize].is_ascii() {
            for (&start, &end) in self.starts.iter().zip(&self.ends) {
                self.counted.odd_keys.add(&block[start as usize..end as usize]);
            }
        }
        self.starts.clear();
        self.ends.clear();
    }

    /// Counts the hash tags. This searches for braces instead of looking at each key, because most
    /// keys have none.
    fn count_tags(&mut self, block: &[u8], first: usize, last: usize) {
        let mut key = 0;
        let mut at = first;
        while let Some(found) = memchr(b'{', &block[at..last]) {
            let open = at + found;
            while self.ends[key] as usize <= open {
                key += 1;
            }
            let start = self.starts[key] as usize;
            let end = self.ends[key] as usize;
            if let Some(len) = memchr(b'}', &block[open + 1..end]) {
                let tag = &block[open + 1..open + 1 + len];
                self.counted.tags.add(
                    tag,
                    self.slots[key],
                    Load { keys: 1, bytes: (end - start) as u64 },
                );
            }
            at = end;
        }
    }
}
