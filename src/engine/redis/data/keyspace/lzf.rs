//! LZF compression, used for long strings in the RDB format. Unlike any existing crate, this
//! matches Redis's output byte for byte. Compressed data consists of literal runs and
//! back-references.
//!
//! redis: lzf_compress, lzf_decompress @7.0.15
//! deviates: the hash table starts empty; Redis leaves it uninitialised, which occasionally changes
//! the output.

/// The maximum distance of a back-reference.
const MAX_DISTANCE: usize = 1 << 13;
/// The maximum length of a back-reference, in bytes.
const MAX_MATCH: usize = (1 << 8) + (1 << 3);
/// The maximum number of literals in a run.
const MAX_RUN: usize = 1 << 5;
const TABLE_SIZE: usize = 1 << 16;

/// Returns the hash table index for the three bytes at offset `at`.
fn table_index(text: &[u8], at: usize) -> usize {
    let h = u32::from_be_bytes([0, text[at], text[at + 1], text[at + 2]]);
    (h >> 8).wrapping_sub(h.wrapping_mul(5)) as usize & (TABLE_SIZE - 1)
}

/// Ends a literal run by filling in its length prefix, or removes the prefix if the run is empty.
fn end_run(out: &mut Vec<u8>, literals: usize) {
    if literals == 0 {
        out.pop();
    } else {
        let at = out.len() - literals - 1;
        out[at] = (literals - 1) as u8;
    }
}

/// Appends a literal byte, and starts a new run if the current one is full.
fn push_literal(out: &mut Vec<u8>, literals: &mut usize, byte: u8) {
    out.push(byte);
    *literals += 1;
    if *literals == MAX_RUN {
        end_run(out, std::mem::take(literals));
        out.push(0);
    }
}

/// Compresses strings. The hash table is reused, because clearing it takes longer than compressing
/// a short string.
#[derive(Default)]
pub struct Compressor {
    /// The most recent offset of each three-byte sequence. Offsets keep growing from one string to
    /// the next, so those below `begin` belong to earlier strings.
    table: Vec<u32>,
    begin: u32,
}

impl Compressor {
    /// Compresses `text`. Returns `None` unless this saves at least four bytes.
    pub fn compress(&mut self, text: &[u8]) -> Option<Vec<u8>> {
        let next = u32::try_from(text.len()).ok()?.checked_add(self.begin);
        if self.table.is_empty() || next.is_none() {
            *self = Compressor { table: vec![0; TABLE_SIZE], begin: 0 };
        }
        let begin = self.begin;
        self.begin += text.len() as u32;
        compress(text, &mut self.table, begin)
    }
}

fn compress(text: &[u8], table: &mut [u32], begin: u32) -> Option<Vec<u8>> {
    let end = text.len();
    let room = text.len().checked_sub(4)?;
    let mut out = vec![0];
    let mut at = 0;
    let mut literals = 0;
    while at + 2 < end {
        let earlier = std::mem::replace(&mut table[table_index(text, at)], begin + at as u32);
        let earlier = earlier.saturating_sub(begin) as usize;
        // Offset 0 is never referenced, because 0 marks an empty entry of the hash table.
        let found = earlier > 0
            && at - earlier - 1 < MAX_DISTANCE
            && text[earlier..earlier + 3] == text[at..at + 3];
        if !found {
            if out.len() >= room {
                return None;
            }
            push_literal(&mut out, &mut literals, text[at]);
            at += 1;
            continue;
        }
        if out.len() - usize::from(literals == 0) + 4 >= room {
            return None;
        }
        end_run(&mut out, literals);
        let len = match_len(text, earlier, at) - 2;
        let back = at - earlier - 1;
        match len {
            0..7 => out.push((back >> 8 | len << 5) as u8),
            _ => out.extend_from_slice(&[(back >> 8 | 7 << 5) as u8, (len - 7) as u8]),
        }
        out.extend_from_slice(&[back as u8, 0]);
        literals = 0;
        at += len + 2;
        if at + 2 >= end {
            break;
        }
        for offset in [at - 2, at - 1] {
            table[table_index(text, offset)] = begin + offset as u32;
        }
    }
    if out.len() + 3 > room {
        return None;
    }
    for &byte in &text[at..] {
        push_literal(&mut out, &mut literals, byte);
    }
    end_run(&mut out, literals);
    Some(out)
}

/// Returns the length of the match between two offsets whose first three bytes are equal. Stops
/// where `lzf_compress` does.
fn match_len(text: &[u8], earlier: usize, at: usize) -> usize {
    let equal = |len: usize| text[earlier + len] == text[at + len];
    let max_len = (text.len() - at - 2).min(MAX_MATCH);
    // Like Redis, ignore `max_len` for the first 16 comparisons when the input is long.
    let end = if max_len > 16 { max_len.max(19) } else { max_len.max(3) };
    (3..end).find(|&len| !equal(len)).unwrap_or(end)
}

/// Decompresses a string whose original length is `full`. Returns `None` if the input is corrupt.
pub fn decompress(compressed: &[u8], full: usize) -> Option<Vec<u8>> {
    let mut rest = compressed;
    let mut out = Vec::new();
    while let Some(&control) = rest.split_off_first() {
        let control = usize::from(control);
        if control < MAX_RUN {
            out.extend_from_slice(rest.split_off(..control + 1)?);
            continue;
        }
        let mut next = || rest.split_off_first().map(|&byte| usize::from(byte));
        let mut len = control >> 5;
        if len == 7 {
            len += next()?;
        }
        let back = (control & 0x1f) << 8 | next()?;
        let from = out.len().checked_sub(back + 1)?;
        for i in 0..len + 2 {
            out.push(out[from + i]);
        }
        if out.len() > full {
            return None;
        }
    }
    (out.len() == full).then_some(out)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn decompresses_what_it_compresses(text in prop::collection::vec(prop::sample::select(b"abc".to_vec()), 0..2000)) {
            let mut compressor = Compressor::default();
            let first = compressor.compress(&text);
            if let Some(compressed) = &first {
                prop_assert!(compressed.len() + 4 <= text.len());
                prop_assert_eq!(decompress(compressed, text.len()), Some(text.clone()));
            }
            prop_assert_eq!(compressor.compress(&text), first, "the table is reused");
        }

        #[test]
        fn rejects_corrupt_input_without_a_panic(compressed in prop::collection::vec(any::<u8>(), 0..100), full in 0..300usize) {
            let _ = decompress(&compressed, full);
        }
    }

    #[test]
    fn does_not_compress_a_string_without_repetition() {
        let all: Vec<u8> = (0..=255).collect();
        assert_eq!(Compressor::default().compress(&all), None);
        assert_eq!(Compressor::default().compress(b"ab"), None);
    }
}
