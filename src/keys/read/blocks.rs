//! Cuts a list of delimited keys into blocks of whole keys.

use std::io::{self, Read};

use memchr::{memchr, memrchr};

use super::counts::CrLfCounts;
use super::delimited::Delimiter;
use super::{InputError, Reading, check_length, long_key::LongKey};

/// Number of bytes that a thread handles at a time, chosen to fit in the L2 cache.
const BLOCK_BYTES: usize = 512 << 10;

pub(super) struct BlockReader<R> {
    input: R,
    delimiter: Delimiter,
    /// Whether even a key that is longer than a block is needed whole.
    wants_keys: bool,
    /// Bytes that have been read, but belong to the next block.
    leftover: Vec<u8>,
    offset: u64,
    is_at_eof: bool,
    /// The counts of all keys that are longer than a block.
    pub long_keys: CrLfCounts,
}

impl<R: Read> BlockReader<R> {
    pub fn new(input: R, delimiter: Delimiter, reading: Reading<'_>) -> BlockReader<R> {
        BlockReader {
            input,
            delimiter,
            wants_keys: reading.wants_keys(),
            leftover: Vec::new(),
            offset: 0,
            is_at_eof: false,
            long_keys: CrLfCounts::default(),
        }
    }

    /// Fills `block` with complete keys. Returns their total length in bytes, or 0 at the end of
    /// the input.
    pub fn fill(&mut self, block: &mut Vec<u8>) -> Result<usize, InputError> {
        block.resize(BLOCK_BYTES.max(self.leftover.len()), 0);
        let mut used = self.take_leftover(block);
        while !self.is_at_eof {
            if used < block.len() {
                used += self.read(&mut block[used..])?;
            } else if let Some(end) = memrchr(self.delimiter.byte(), block) {
                self.leftover.extend_from_slice(&block[end + 1..]);
                return Ok(end + 1);
            } else if self.wants_keys {
                check_length(used, self.offset - used as u64)?;
                block.resize(2 * used, 0);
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

    /// Counts a key that fills `block` and goes on. The rest of it is read through the same block.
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
        let (tail, after) = block[..used].split_at(end);
        let is_terminated = !after.is_empty();
        if is_terminated {
            self.leftover.extend_from_slice(&after[1..]);
        }
        if self.delimiter == Delimiter::CrLf {
            let with_cr = &mut self.long_keys.with_cr;
            if tail.ends_with(b"\r") {
                with_cr.ending_in_cr += 1;
            } else if !is_terminated {
                with_cr.unterminated += 1;
            }
            let mut untrimmed = key.clone();
            untrimmed.add(tail);
            with_cr.add_long(untrimmed);
        }
        key.add(self.delimiter.strip_cr(tail));
        check_length(key.len, at)?;
        self.long_keys.trimmed.add_long(key);
        Ok(())
    }
}
