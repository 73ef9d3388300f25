//! Batch hashing with in-register look-up tables, mainly for processors without wide carry-less
//! multiplication.
//!
//! The last sixteen bytes of each key are loaded into a register, and the registers are transposed
//! so that each holds one byte of every key. A shuffle instruction looks up a nibble in a 16-byte
//! table, so each byte takes four look-ups (two nibbles times two CRC bytes), each covering as many
//! keys as a register has bytes. Bytes before the start of a key are treated as zero, which does
//! not affect the CRC. Longer keys take several rounds, front to back, with the running CRC XORed
//! into the next two bytes.
//!
//! All keys take the same steps regardless of length and tag, which avoids mispredicted branches.
//! Keys longer than [`LONGEST`] bytes without a tag near the start fall back to the single-key
//! kernel.

use std::mem::MaybeUninit;

use super::{pieces::Lanes, portable};

/// Maximum number of hashed bytes per key. Longer keys fall back to the single-key kernel.
pub(super) const LONGEST: usize = 64;

/// Number of bytes of each key that one round processes.
pub(super) const ROUND: usize = 16;

/// Four look-up tables for each byte of a round. The first two give the low nibble's contribution
/// to the low and high bytes of the CRC; the other two do the same for the high nibble.
pub(super) static PARTS: Lanes<[[u8; 16]; 4], ROUND> = Lanes({
    let all = portable::tables();
    let mut parts = [[[0; 16]; 4]; ROUND];
    let mut i = 0;
    while i < 16 * ROUND {
        let at = i / 16;
        let half = i % 16;
        let low = all[ROUND - 1 - at][half];
        let high = all[ROUND - 1 - at][half << 4];
        parts[at][0][half] = low as u8;
        parts[at][1][half] = (low >> 8) as u8;
        parts[at][2][half] = high as u8;
        parts[at][3][half] = (high >> 8) as u8;
        i += 1;
    }
    parts
});

/// Nibble masks. Entry `[i][n]` is `0x0F` if byte `i` is among the last `n + 1` bytes of a round
/// (the key's bytes), and 0 otherwise.
pub(super) static REACHED: Lanes<[u8; 16], ROUND> = Lanes({
    let mut all = [[0; 16]; ROUND];
    let mut i = 0;
    while i < 16 * ROUND {
        if i / 16 + i % 16 >= ROUND - 1 {
            all[i / 16][i % 16] = 0x0F;
        }
        i += 1;
    }
    all
});

/// Maximum number of key bytes copied to a padded buffer when it is unsafe to read the memory
/// around them.
const COPIED: usize = 64 * LONGEST;

/// A copy of one group's keys, padded on both sides.
pub(super) struct Copied(MaybeUninit<[u8; LONGEST + COPIED + LONGEST]>);

impl Copied {
    pub(super) fn new() -> Copied {
        Copied(MaybeUninit::uninit())
    }

    /// Copies `bytes[first..last]` and adds padding. Returns a base pointer that makes offsets into
    /// `bytes` valid for the copy, or `None` if the range is too long.
    #[inline(never)]
    pub(super) fn fill(&mut self, bytes: &[u8], first: usize, last: usize) -> Option<*const u8> {
        let keys = bytes.get(first..last).filter(|keys| keys.len() <= COPIED)?;
        let start = self.0.as_mut_ptr().cast::<u8>();
        // SAFETY: all three parts fit into the array.
        unsafe {
            start.write_bytes(0, LONGEST);
            start.add(LONGEST).copy_from_nonoverlapping(keys.as_ptr(), keys.len());
            start.add(LONGEST + keys.len()).write_bytes(0, LONGEST);
        }
        Some(start.wrapping_add(LONGEST).wrapping_sub(first))
    }
}

/// Interleaves sixteen rows. Each pass shifts one bit of every byte's row index into its column
/// index, so four passes transpose the matrix.
#[rustfmt::skip]
macro_rules! turned {
    ($rows:expr) => {{
        let [a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p] = $rows;
        [
            zip_low(a, i), zip_high(a, i), zip_low(b, j), zip_high(b, j),
            zip_low(c, k), zip_high(c, k), zip_low(d, l), zip_high(d, l),
            zip_low(e, m), zip_high(e, m), zip_low(f, n), zip_high(f, n),
            zip_low(g, o), zip_high(g, o), zip_low(h, p), zip_high(h, p),
        ]
    }};
}

/// Generates the functions `slots`, `slots_with`, `group` and `crcs`, which hash `$keys` keys at a
/// time. The surrounding module defines the vector instructions for registers of `$keys` bytes.
macro_rules! batch {
    ($keys:literal, $features:literal) => {
        #[target_feature(enable = $features)]
        pub(in super::super) fn slots(keys: &Keys<'_>, out: &mut [u16]) {
            slots_with(keys, out, |_, _, _, _| false, |key| slot_of_one(key));
        }

        /// Like `slots`, but uses `one` for single keys. `short` is an optional fast path that
        /// returns whether it handled a group.
        #[target_feature(enable = $features)]
        pub(in super::super) fn slots_with(
            keys: &Keys<'_>,
            out: &mut [u16],
            short: impl Fn(&[u8], &[u32; $keys], &[u32; $keys], &mut [u16; $keys]) -> bool,
            one: impl Fn(&[u8]) -> u16,
        ) {
            let (bytes, starts, ends) = keys.parts();
            let (start_groups, start_rest) = starts.as_chunks::<$keys>();
            let (end_groups, end_rest) = ends.as_chunks::<$keys>();
            let (out_groups, out_rest) = out.as_chunks_mut::<$keys>();
            let mut tags = false;
            for ((starts, ends), out) in start_groups.iter().zip(end_groups).zip(out_groups) {
                if !short(bytes, starts, ends, out) {
                    tags = group(bytes, starts, ends, out, tags, &one);
                }
            }
            let (Some(&start), Some(&end)) = (start_rest.last(), end_rest.last()) else { return };
            // If the remaining keys are few or long, it is faster to hash them one by one.
            let room = end.wrapping_sub(start_rest[0]) as usize;
            if start_rest.len() < $keys / 4 || room > LONGEST * start_rest.len() {
                for ((&start, &end), slot) in start_rest.iter().zip(end_rest).zip(out_rest) {
                    *slot = one(&bytes[start as usize..end as usize]);
                }
                return;
            }
            // Pad the last group with empty keys.
            let (mut starts, mut ends, mut slots) = ([start; $keys], [start; $keys], [0; $keys]);
            starts[..start_rest.len()].copy_from_slice(start_rest);
            ends[..end_rest.len()].copy_from_slice(end_rest);
            if !short(bytes, &starts, &ends, &mut slots) {
                group(bytes, &starts, &ends, &mut slots, tags, &one);
            }
            out_rest.copy_from_slice(&slots[..out_rest.len()]);
        }

        /// Hashes a full group and returns whether it contains any tags. Pass the result to the
        /// next call as `tags_before`. After a group with tags, the next one probably has tags too,
        /// so the quick scan for `{` is skipped.
        #[inline]
        #[target_feature(enable = $features)]
        fn group(
            bytes: &[u8],
            starts: &[u32; $keys],
            ends: &[u32; $keys],
            out: &mut [u16; $keys],
            tags_before: bool,
            one: &impl Fn(&[u8]) -> u16,
        ) -> bool {
            let mut hashed =
                Hashed { ends: *ends, lens: [0; $keys], long: 0, longest: 0, tags: false };
            let (first, last) = survey(starts, ends, &mut hashed);
            // Prefetch the next group, because the hardware prefetcher would not load it in time.
            for at in (last..last + (last - first).min(LONGEST * $keys)).step_by(64) {
                call_for(bytes.as_ptr().wrapping_add(at));
            }
            let mut copied = Copied::new();
            let base = if hashed.long.count_ones() > $keys / 2 {
                None // most keys are too long for this method
            } else if first >= LONGEST && last + LONGEST <= bytes.len() {
                Some(bytes.as_ptr())
            } else {
                copied.fill(bytes, first, last)
            };
            let Some(base) = base else {
                for i in 0..$keys {
                    out[i] = one(&bytes[starts[i] as usize..ends[i] as usize]);
                }
                return tags_before;
            };
            // SAFETY: all keys are readable at their offsets from `base`, with LONGEST more bytes
            // on each side.
            unsafe {
                if hashed.longest > LONGEST || tags_before || any_brace(base, first, last) {
                    find_tags(base, starts, ends, &mut hashed);
                }
                crcs(base, &hashed, out);
            }
            let mut long = hashed.long;
            while long != 0 {
                let i = long.trailing_zeros() as usize;
                out[i] = one(&bytes[starts[i] as usize..ends[i] as usize]);
                long &= long - 1;
            }
            hashed.tags
        }

        /// Computes the slots of the keys from their hashed parts.
        ///
        /// # Safety
        /// For each key `i`, the last `n` bytes before `base + hashed.ends[i]` must be readable,
        /// where `n` is `hashed.longest` rounded up to a multiple of `ROUND`.
        #[inline]
        #[target_feature(enable = $features)]
        unsafe fn crcs(base: *const u8, hashed: &Hashed<$keys>, out: &mut [u16; $keys]) {
            // SAFETY: there are as many lengths as bytes in the register.
            let lens = unsafe { load(hashed.lens.as_ptr().cast()) };
            let (mut low, mut high) = (zero(), zero());
            for round in (0..hashed.longest.div_ceil(ROUND)).rev() {
                let behind = ROUND * round;
                // Number of the key's bytes that this round processes, minus one. Negative if there
                // are none.
                let reach = least(minus(lens, splat(behind as i8 + 1)), splat(ROUND as i8 - 1));
                let (ends, reached, parts) = (anew(&hashed.ends), anew(&REACHED), anew(&PARTS));
                let base = opaque(base.wrapping_sub(behind + ROUND));
                // SAFETY: guaranteed by the caller.
                let row = |i| unsafe { row(base, ends, i) };
                let rows = turned!(turned!(turned!(turned!([
                    row(0),
                    row(1),
                    row(2),
                    row(3),
                    row(4),
                    row(5),
                    row(6),
                    row(7),
                    row(8),
                    row(9),
                    row(10),
                    row(11),
                    row(12),
                    row(13),
                    row(14),
                    row(15),
                ]))));
                let before = [high, low];
                (low, high) = (zero(), zero());
                let mut add = |i: usize, row| {
                    let parts = &parts.0[i];
                    let reached = look_up(table(&reached.0[i]), reach);
                    let (lower, upper) = (and(row, reached), and(right::<4>(row), reached));
                    low = xor(
                        low,
                        xor(look_up(table(&parts[0]), lower), look_up(table(&parts[2]), upper)),
                    );
                    high = xor(
                        high,
                        xor(look_up(table(&parts[1]), lower), look_up(table(&parts[3]), upper)),
                    );
                };
                // Unrolled by hand, because a loop would spill the rows to memory.
                add(0, xor(rows[0], before[0]));
                add(1, xor(rows[1], before[1]));
                add(2, rows[2]);
                add(3, rows[3]);
                add(4, rows[4]);
                add(5, rows[5]);
                add(6, rows[6]);
                add(7, rows[7]);
                add(8, rows[8]);
                add(9, rows[9]);
                add(10, rows[10]);
                add(11, rows[11]);
                add(12, rows[12]);
                add(13, rows[13]);
                add(14, rows[14]);
                add(15, rows[15]);
            }
            let high = and(high, splat(((SLOTS - 1) >> 8) as i8));
            store(zip_low(low, high), zip_high(low, high), out);
        }
    };
}

/// Prevents the compiler from treating the address as constant. Otherwise it would hoist all
/// constant loads out of the loop and spill registers.
#[inline(always)]
#[allow(clippy::pointers_in_nomem_asm_block)] // nothing is read or written there
pub(super) fn opaque<T>(mut at: *const T) -> *const T {
    // SAFETY: this emits no instruction.
    unsafe {
        std::arch::asm!("/* {0} */", inout(reg) at, options(nomem, nostack, preserves_flags))
    };
    at
}

#[inline(always)]
pub(super) fn anew<T>(at: &T) -> &T {
    // SAFETY: the pointer and its lifetime are unchanged.
    unsafe { &*opaque(at) }
}

/// The part of each key in a group that gets hashed: its hash tag, or else the whole key.
pub(super) struct Hashed<const N: usize> {
    /// The end offset of each hashed part.
    pub ends: [u32; N],
    /// The lengths of the hashed parts. Zero for keys that fall back to the single-key kernel.
    pub lens: [u8; N],
    /// Bit mask of the keys that must be hashed one by one. Initially, these are all keys longer
    /// than [`LONGEST`].
    pub long: u64,
    /// The length of the longest hashed part.
    pub longest: usize,
    /// Whether any key has a tag.
    pub tags: bool,
}

pub(super) use {batch, turned};
