//! The compact encodings of small collections: listpack, ziplist and intset.
//!
//! redis: listpack.c lpAppend, intset.c intsetAdd @7.0.15

use super::Bytes;
use crate::resp::integer;

/// The reason a value is invalid, used as the last part of an error message.
pub type Reason = &'static str;
pub const TRUNCATED: Reason = "it is truncated";
const CORRUPT: Reason = "its listpack, ziplist or intset is corrupt";

/// The last byte of a listpack or ziplist.
const END: u8 = 0xff;
/// The length of a listpack's header: its total length in 4 bytes, and its number of entries in 2.
const LISTPACK_HEADER_LEN: usize = 6;

/// The bytes that have not been parsed yet.
#[derive(Clone, Copy, Debug)]
pub struct Input<'a>(pub &'a [u8]);

impl<'a> Input<'a> {
    pub fn take(&mut self, n: usize) -> Result<&'a [u8], Reason> {
        self.0.split_off(..n).ok_or(TRUNCATED)
    }
    pub fn array<const N: usize>(&mut self) -> Result<[u8; N], Reason> {
        let (taken, rest) = self.0.split_first_chunk().ok_or(TRUNCATED)?;
        self.0 = rest;
        Ok(*taken)
    }
    pub fn byte(&mut self) -> Result<u8, Reason> {
        self.array().map(|[byte]| byte)
    }
    /// Reads a signed little-endian integer of up to 8 bytes.
    pub fn integer(&mut self, width: usize) -> Result<i64, Reason> {
        let bytes = self.take(width)?;
        let mut full = [if bytes.last().is_some_and(|b| b & 0x80 != 0) { 0xff } else { 0 }; 8];
        full[..width].copy_from_slice(bytes);
        Ok(i64::from_le_bytes(full))
    }
    /// Reads the total length at the start of a listpack or ziplist, and checks it.
    fn check_len(&mut self) -> Result<(), Reason> {
        let len = self.0.len();
        if u32::from_le_bytes(self.array()?) as usize == len { Ok(()) } else { Err(CORRUPT) }
    }
}

fn decimal(n: i64) -> Bytes {
    Bytes::from(itoa::Buffer::new().format(n))
}

// ---- listpacks ----------------------------------------------------------------------------------

/// Builds a listpack. redis: listpack.c lpAppend @7.0.15
pub struct Listpack {
    out: Vec<u8>,
    count: u32,
}

impl Default for Listpack {
    fn default() -> Self {
        Listpack { out: vec![0; LISTPACK_HEADER_LEN], count: 0 }
    }
}

impl Listpack {
    pub fn of<'a>(words: impl Iterator<Item = &'a [u8]>) -> Vec<u8> {
        let mut all = Listpack::default();
        for word in words {
            all.push(word);
        }
        all.finish()
    }
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }
    /// Returns the length in bytes.
    pub fn len(&self) -> usize {
        self.out.len() + 1
    }
    pub fn push(&mut self, word: &[u8]) {
        let out = &mut self.out;
        let start = out.len();
        match integer(word) {
            Some(n @ 0..=127) => out.push(n as u8),
            Some(n @ -4096..=4095) => {
                out.extend_from_slice(&[(n >> 8) as u8 & 0x1f | 0xc0, n as u8])
            }
            Some(n) => {
                let (code, width) = match n {
                    -0x8000..=0x7fff => (0xf1, 2),
                    -0x80_0000..=0x7f_ffff => (0xf2, 3),
                    -0x8000_0000..=0x7fff_ffff => (0xf3, 4),
                    _ => (0xf4, 8),
                };
                out.push(code);
                out.extend_from_slice(&n.to_le_bytes()[..width]);
            }
            None => {
                match word.len() {
                    len @ 0..64 => out.push(0x80 | len as u8),
                    len @ 64..4096 => out.extend_from_slice(&[0xe0 | (len >> 8) as u8, len as u8]),
                    len => out.extend([0xf0].into_iter().chain((len as u32).to_le_bytes())),
                }
                out.extend_from_slice(word);
            }
        }
        let len = out.len() - start;
        let groups = backlen_size(len);
        for i in (0..groups).rev() {
            let more = if i == groups - 1 { 0 } else { 0x80 };
            out.push((len >> (7 * i)) as u8 & 0x7f | more);
        }
        self.count += 1;
    }
    pub fn finish(mut self) -> Vec<u8> {
        self.out.push(END);
        let total = self.out.len() as u32;
        self.out[..4].copy_from_slice(&total.to_le_bytes());
        self.out[4..LISTPACK_HEADER_LEN]
            .copy_from_slice(&(self.count.min(0xffff) as u16).to_le_bytes());
        self.out
    }
}

/// Returns the size in bytes of the `backlen` field after an entry of `len` bytes.
///
/// redis: lpEncodeBacklen @7.0.15
fn backlen_size(len: usize) -> usize {
    match len {
        0..=127 => 1,
        128..16_383 => 2,
        16_383..2_097_151 => 3,
        2_097_151..268_435_455 => 4,
        _ => 5,
    }
}

/// redis: lpValidateIntegrity @7.0.15
pub fn from_listpack(blob: &[u8]) -> Result<Vec<Bytes>, Reason> {
    let mut input = Input(blob);
    input.check_len()?;
    let _count = input.take(2)?;
    let mut words = Vec::new();
    while input.0 != [END] {
        let before = input.0.len();
        words.push(listpack_entry(&mut input)?);
        input.take(backlen_size(before - input.0.len()))?;
    }
    Ok(words)
}

/// Reads an entry up to its `backlen` field. It is either an integer or a string.
fn listpack_entry(input: &mut Input<'_>) -> Result<Bytes, Reason> {
    let code = input.byte()?;
    let len = match code {
        0..0x80 => return Ok(decimal(i64::from(code))),
        0xc0..0xe0 => {
            let n = i64::from(code & 0x1f) << 8 | i64::from(input.byte()?);
            return Ok(decimal(if n > 4095 { n - 8192 } else { n }));
        }
        0xf1..=0xf3 => return input.integer(usize::from(code - 0xf1) + 2).map(decimal),
        0xf4 => return input.integer(8).map(decimal),
        0x80..0xc0 => usize::from(code & 0x3f),
        0xe0..0xf0 => usize::from(code & 0xf) << 8 | usize::from(input.byte()?),
        0xf0 => u32::from_le_bytes(input.array()?) as usize,
        _ => return Err(CORRUPT),
    };
    input.take(len).map(Bytes::from)
}

// ---- ziplists -----------------------------------------------------------------------------------

/// Parses a ziplist, which listpacks replaced in Redis 7.
///
/// redis: ziplistPairsConvertAndValidateIntegrity @7.0.15
pub fn from_ziplist(blob: &[u8]) -> Result<Vec<Bytes>, Reason> {
    let mut input = Input(blob);
    input.check_len()?;
    let _tail_offset_and_count = input.take(6)?;
    let mut words = Vec::new();
    loop {
        // Skip the length of the previous entry: one byte, or 0xfe and four bytes.
        match input.byte()? {
            END if input.0.is_empty() => return Ok(words),
            END => return Err(CORRUPT),
            0xfe => {
                input.take(4)?;
            }
            _ => {}
        }
        words.push(ziplist_entry(&mut input)?);
    }
}

/// Reads an entry from its encoding onwards. It is either an integer or a string.
fn ziplist_entry(input: &mut Input<'_>) -> Result<Bytes, Reason> {
    let code = input.byte()?;
    let len = match code {
        0xf1..=0xfd => return Ok(decimal(i64::from(code & 0xf) - 1)),
        0xfe => return input.integer(1).map(decimal),
        0xc0 => return input.integer(2).map(decimal),
        0xf0 => return input.integer(3).map(decimal),
        0xd0 => return input.integer(4).map(decimal),
        0xe0 => return input.integer(8).map(decimal),
        0..0x40 => usize::from(code),
        0x40..0x80 => usize::from(code & 0x3f) << 8 | usize::from(input.byte()?),
        0x80 => u32::from_be_bytes(input.array()?) as usize,
        _ => return Err(CORRUPT),
    };
    input.take(len).map(Bytes::from)
}

// ---- intsets ------------------------------------------------------------------------------------

/// Returns the number of bytes per element in an intset of these integers.
///
/// redis: intset.c _intsetValueEncoding @7.0.15
pub fn intset_width(numbers: &[i64]) -> u32 {
    let fits =
        |bits: u32| numbers.iter().all(|&n| n >= -(1i64 << (bits - 1)) && n < 1i64 << (bits - 1));
    [2, 4].into_iter().find(|bytes| fits(8 * bytes)).unwrap_or(8)
}

/// Builds an intset from integers in ascending order. redis: intset.c intsetAdd @7.0.15
pub fn intset(numbers: &[i64]) -> Vec<u8> {
    let width = intset_width(numbers);
    let mut blob = width.to_le_bytes().to_vec();
    blob.extend_from_slice(&(numbers.len() as u32).to_le_bytes());
    for n in numbers {
        blob.extend_from_slice(&n.to_le_bytes()[..width as usize]);
    }
    blob
}

/// redis: intset.c intsetValidateIntegrity @7.0.15
pub fn from_intset(blob: &[u8]) -> Result<Vec<Bytes>, Reason> {
    let mut input = Input(blob);
    let width = u32::from_le_bytes(input.array()?) as usize;
    let count = u32::from_le_bytes(input.array()?) as usize;
    if !matches!(width, 2 | 4 | 8) || input.0.len() != count.saturating_mul(width) {
        return Err(CORRUPT);
    }
    (0..count).map(|_| Ok(decimal(input.integer(width)?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Parses the example from `ziplist.c`, plus one entry for each remaining encoding.
    #[test]
    fn parses_a_ziplist() {
        let words = |blob: &[u8]| -> Vec<String> {
            let words = from_ziplist(blob).unwrap();
            words.iter().map(|w| String::from_utf8_lossy(w).into_owned()).collect()
        };
        let two = [15, 0, 0, 0, 12, 0, 0, 0, 2, 0, 0, 0xf3, 2, 0xf6, 0xff];
        assert_eq!(words(&two), ["2", "5"]);
        let entries: [&[u8]; 8] = [
            &[0, 2, b'h', b'i'],
            &[4, 0xfe, 0x80],
            &[3, 0xc0, 0x39, 0x30],
            &[4, 0xf0, 0xff, 0xff, 0x7f],
            &[5, 0xd0, 0, 0, 0, 0x80],
            &[6, 0xe0, 0, 0, 0, 0, 1, 0, 0, 0],
            &[10, 0x40, 3, b'x', b'y', b'z'],
            &[0xfe, 6, 0, 0, 0, 0x80, 0, 0, 0, 1, b'!'],
        ];
        let body = entries.concat();
        let len = body.len() as u32 + 11;
        let blob = [&len.to_le_bytes()[..], &[0; 4], &[8, 0], &body, &[0xff]].concat();
        let expected = ["hi", "-128", "12345", "8388607", "-2147483648", "4294967296", "xyz", "!"];
        assert_eq!(words(&blob), expected);
        assert_eq!(from_ziplist(&blob[1..]), Err(CORRUPT));
    }
}
