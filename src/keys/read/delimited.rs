//! Counts the keys in a list of any size, processing it block by block on several threads in
//! bounded memory.

use std::io::{self, Read};
use std::{num::NonZeroUsize, sync::Mutex};

use memchr::{memchr, memchr_iter, memrchr};

use super::{InputError, KeyCounts, check_length, long_key::LongKey};
use crate::base::Lang;
use crate::keys::odd::OddKeys;
use crate::slot::{Keys, Load, key_slots};

/// Number of bytes that a thread handles at a time, chosen to fit in the L2 cache.
const BLOCK_BYTES: usize = 512 << 10;

/// Number of keys per batch, chosen so that their offsets and slots fit in the L1 cache.
const BATCH: usize = 1024;

/// The delimiter after each key in a list.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Delimiter {
    /// A NUL byte. Two consecutive NUL bytes delimit an empty key.
    Null,
    /// A newline, or the end of the list.
    #[default]
    Line,
    /// Like `Line`. A carriage return before the newline is not part of the key if all lines have
    /// one.
    CrLf,
}

impl Delimiter {
    fn byte(self) -> u8 {
        if self == Delimiter::Null { 0 } else { b'\n' }
    }

    fn strip_cr(self, key: &[u8]) -> &[u8] {
        match key {
            [key @ .., b'\r'] if self == Delimiter::CrLf => key,
            key => key,
        }
    }
}

struct BlockReader<R> {
    input: R,
    delimiter: Delimiter,
    /// Bytes that have been read, but belong to the next block.
    leftover: Vec<u8>,
    offset: u64,
    is_at_eof: bool,
    /// The counts of all keys that are longer than a block.
    long_keys: CrLfCounts,
}

/// Whether all lines end with CR LF is only known at the end, so such a list is counted both ways.
#[derive(Default)]
struct CrLfCounts {
    /// The keys without their delimiter.
    trimmed: KeyCounts,
    /// With a final CR as part of the key. Empty unless the delimiter is [`Delimiter::CrLf`].
    with_cr: KeyCounts,
}

impl<R: Read> BlockReader<R> {
    /// Fills `block` with complete keys. Returns their total length in bytes, or 0 at the end of
    /// the input.
    fn fill(&mut self, block: &mut Vec<u8>) -> Result<usize, InputError> {
        block.resize(BLOCK_BYTES, 0);
        let mut used = self.take_leftover(block);
        while !self.is_at_eof {
            if used < block.len() {
                used += self.read(&mut block[used..])?;
            } else if let Some(end) = memrchr(self.delimiter.byte(), block) {
                self.leftover.extend_from_slice(&block[end + 1..]);
                return Ok(end + 1);
            } else {
                self.count_long_key(block)?;
                used = self.take_leftover(block);
            }
        }
        Ok(used)
    }

    fn take_leftover(&mut self, block: &mut [u8]) -> usize {
        let used = self.leftover.len();
        block[..used].copy_from_slice(&self.leftover);
        self.leftover.clear();
        used
    }

    /// Reads into `out` and returns the number of bytes read, or 0 at the end of the input.
    fn read(&mut self, out: &mut [u8]) -> Result<usize, InputError> {
        loop {
            match self.input.read(out) {
                Err(e) if e.kind() == io::ErrorKind::Interrupted => {}
                read => {
                    let n = read?;
                    self.is_at_eof = n == 0;
                    self.offset += n as u64;
                    return Ok(n);
                }
            }
        }
    }

    /// Counts a key that is longer than `block`.
    fn count_long_key(&mut self, block: &mut [u8]) -> Result<(), InputError> {
        let at = self.offset - block.len() as u64;
        let mut key = LongKey::new();
        let mut used = block.len();
        let end = loop {
            let end = memchr(self.delimiter.byte(), &block[..used]);
            if end.is_some() || self.is_at_eof {
                break end.unwrap_or(used);
            }
            // Hold back the last byte, because it may be the carriage return of CR LF.
            key.add(&block[..used - 1]);
            check_length(key.len, at)?;
            block[0] = block[used - 1];
            used = 1 + self.read(&mut block[1..])?;
        };
        self.leftover.extend_from_slice(block[..used].get(end + 1..).unwrap_or(&[]));
        if self.delimiter == Delimiter::CrLf {
            let mut as_is = key.clone();
            as_is.add(&block[..end]);
            self.long_keys.with_cr.ending_in_cr += u64::from(block[..end].ends_with(b"\r"));
            self.long_keys.with_cr.unterminated +=
                u64::from(end == used && !block[..end].ends_with(b"\r"));
            self.long_keys.with_cr.add_long(as_is);
        }
        key.add(self.delimiter.strip_cr(&block[..end]));
        check_length(key.len, at)?;
        self.long_keys.trimmed.add_long(key);
        Ok(())
    }
}

/// Counts keys that are separated by `end`. Empty lines are reported but do not count as keys.
pub fn count_delimited(
    input: impl Read + Send,
    end: Delimiter,
    threads: NonZeroUsize,
) -> Result<KeyCounts, InputError> {
    let source = Mutex::new(BlockReader {
        input,
        delimiter: end,
        leftover: Vec::new(),
        offset: 0,
        is_at_eof: false,
        long_keys: CrLfCounts::default(),
    });
    let work = || count_blocks(&source, end);
    let results: Vec<_> = std::thread::scope(|scope| {
        let lang = Lang::current();
        let spawn = |_| scope.spawn(move || lang.scope(work));
        let handles: Vec<_> = (1..threads.get()).map(spawn).collect();
        let mut results = vec![work()];
        for handle in handles {
            results.push(handle.join().unwrap_or_else(|e| std::panic::resume_unwind(e)));
        }
        results
    });
    let source = source.into_inner().unwrap_or_else(|e| e.into_inner());
    let CrLfCounts { mut trimmed, mut with_cr } = source.long_keys;
    for counted in results {
        let counted = counted?;
        trimmed.merge(counted.trimmed);
        with_cr.merge(counted.with_cr);
    }
    trimmed.is_crlf = with_cr.ending_in_cr > 0
        && with_cr.ending_in_cr + with_cr.unterminated == with_cr.tally.total().keys;
    Ok(if end == Delimiter::CrLf && !trimmed.is_crlf { with_cr } else { trimmed })
}

/// Counts blocks on one thread until none is left.
fn count_blocks(
    source: &Mutex<BlockReader<impl Read>>,
    delimiter: Delimiter,
) -> Result<CrLfCounts, InputError> {
    let mut trimmed = Counter { delimiter, ..Counter::default() };
    let mut with_cr = Counter::default();
    let mut block = Vec::new();
    loop {
        let used = source.lock().unwrap_or_else(|e| e.into_inner()).fill(&mut block)?;
        if used == 0 {
            return Ok(CrLfCounts { trimmed: trimmed.counted, with_cr: with_cr.counted });
        }
        trimmed.count(&block[..used]);
        if delimiter == Delimiter::CrLf {
            with_cr.count(&block[..used]);
        }
    }
}

#[derive(Default)]
struct Counter {
    counted: KeyCounts,
    delimiter: Delimiter,
    starts: Vec<u32>,
    ends: Vec<u32>,
    slots: Vec<u16>,
}

impl Counter {
    fn count(&mut self, block: &[u8]) {
        let kind = self.delimiter;
        let delimiter = kind.byte();
        let mut start = 0;
        let ends = memchr_iter(delimiter, block)
            .chain((block.last() != Some(&delimiter)).then_some(block.len()));
        for end in ends {
            let next = end + 1;
            let end = match kind {
                Delimiter::CrLf => start + kind.strip_cr(&block[start..end]).len(),
                _ => end,
            };
            if end > start || kind == Delimiter::Null {
                let last = if end > start { block[end - 1] } else { 0 };
                let has_return = last == b'\r';
                self.counted.ending_in_cr += u64::from(has_return);
                self.counted.ending_in_blank += u64::from(matches!(last, b' ' | b'\t'));
                self.counted.unterminated += u64::from(next > block.len() && !has_return);
                self.starts.push(start as u32);
                self.ends.push(end as u32);
                if self.starts.len() == BATCH {
                    self.flush(block);
                }
            } else {
                self.counted.empty_lines += 1;
            }
            start = next;
        }
        self.flush(block);
    }

    fn flush(&mut self, block: &[u8]) {
        let (Some(&first), Some(&last)) = (self.starts.first(), self.ends.last()) else { return };
        let Ok(keys) = Keys::between(block, &self.starts, &self.ends) else { return };
        self.slots.resize(self.starts.len(), 0);
        key_slots(&keys, &mut self.slots);
        for ((&slot, &start), &end) in self.slots.iter().zip(&self.starts).zip(&self.ends) {
            self.counted.tally.add(slot, Load { keys: 1, bytes: u64::from(end - start) });
        }
        self.count_tags(block, first as usize, last as usize);
        if !OddKeys::is_plain_ascii(&block[first as usize..last as usize]) {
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
            if let Some(len) = memchr(b'}', &block[open + 1..end])
                && len > 0
            {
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
