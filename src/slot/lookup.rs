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
//! Keys longer than [`MAX_LEN`] bytes without a tag near the start fall back to the single-key
//! kernel. So do all keys of a group that has many long ones.

use std::mem::MaybeUninit;

use super::{kernel::MAX_LEN, pieces::Aligned, portable};

/// Number of bytes of each key that one round processes.
pub(super) const ROUND: usize = 16;

/// Four look-up tables for each byte of a round. The first two give the low nibble's contribution
/// to the low and high bytes of the CRC; the other two do the same for the high nibble.
pub(super) static NIBBLE_TABLES: Aligned<[[u8; 16]; 4], ROUND> = Aligned({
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
pub(super) static KEY_BYTE_MASKS: Aligned<[u8; 16], ROUND> = Aligned({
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
const MAX_COPIED: usize = 64 * MAX_LEN;

/// A copy of one group's keys, padded on both sides.
pub(super) struct PaddedCopy(MaybeUninit<[u8; MAX_LEN + MAX_COPIED + MAX_LEN]>);

impl PaddedCopy {
    pub(super) fn new() -> PaddedCopy {
        PaddedCopy(MaybeUninit::uninit())
    }

    /// Copies `bytes[first..last]` and adds padding. Returns a base pointer that makes offsets into
    /// `bytes` valid for the copy, or `None` if the range is too long.
    #[inline(never)]
    pub(super) fn fill(&mut self, bytes: &[u8], first: usize, last: usize) -> Option<*const u8> {
        let keys = bytes.get(first..last).filter(|keys| keys.len() <= MAX_COPIED)?;
        let start = self.0.as_mut_ptr().cast::<u8>();
        // SAFETY: all three parts fit into the array.
        unsafe {
            start.write_bytes(0, MAX_LEN);
            start.add(MAX_LEN).copy_from_nonoverlapping(keys.as_ptr(), keys.len());
            start.add(MAX_LEN + keys.len()).write_bytes(0, MAX_LEN);
        }
        Some(start.wrapping_add(MAX_LEN).wrapping_sub(first))
    }
}

/// Interleaves sixteen rows. Each pass shifts one bit of every byte's row index into its column
/// index, so four passes transpose the matrix.
#[rustfmt::skip]
macro_rules! interleave {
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

/// Generates the function `slots`, its variants and its helpers, which hash `$keys` keys at a time.
/// The surrounding module defines the vector instructions for registers of `$keys` bytes.
macro_rules! batch {
    ($keys:literal, $features:literal) => {
        #[target_feature(enable = $features)]
        pub(in super::super) fn slots(keys: &Keys<'_>, out: &mut [u16]) {
            slots_with(keys, out, single_slot);
        }

        /// Like `slots`, but uses `single` for the keys that are hashed one by one.
        #[target_feature(enable = $features)]
        pub(in super::super) fn slots_with(keys: &Keys<'_>, out: &mut [u16], single: SingleFn) {
            slots_with_fast_path(keys, out, single, |_, _, _, _| false);
        }

        /// Like `slots_with`, but first offers each group to `try_fast_path`, which returns whether
        /// it hashed the group.
        #[inline]
        #[target_feature(enable = $features)]
        pub(in super::super) fn slots_with_fast_path(
            keys: &Keys<'_>,
            out: &mut [u16],
            single: SingleFn,
            try_fast_path: impl Fn(&[u8], &[u32; $keys], &[u32; $keys], &mut [u16; $keys]) -> bool,
        ) {
            let (bytes, starts, ends) = keys.parts();
            let (start_groups, start_rest) = starts.as_chunks::<$keys>();
            let (end_groups, end_rest) = ends.as_chunks::<$keys>();
            let (out_groups, out_rest) = out.as_chunks_mut::<$keys>();
            let mut tags = false;
            for ((starts, ends), out) in start_groups.iter().zip(end_groups).zip(out_groups) {
                if !try_fast_path(bytes, starts, ends, out) {
                    tags = group(bytes, starts, ends, out, tags, single);
                }
            }
            let (Some(&start), Some(&end)) = (start_rest.last(), end_rest.last()) else { return };
            // If the remaining keys are few or long, it is faster to hash them one by one.
            let room = end.wrapping_sub(start_rest[0]) as usize;
            if start_rest.len() < $keys / 4 || room > MAX_LEN * start_rest.len() {
                hash_one_by_one(bytes, start_rest, end_rest, out_rest, single);
                return;
            }
            // Pad the last group with empty keys.
            let mut starts = [start; $keys];
            let mut ends = [start; $keys];
            let mut slots = [0; $keys];
            starts[..start_rest.len()].copy_from_slice(start_rest);
            ends[..end_rest.len()].copy_from_slice(end_rest);
            if !try_fast_path(bytes, &starts, &ends, &mut slots) {
                group(bytes, &starts, &ends, &mut slots, tags, single);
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
            single: SingleFn,
        ) -> bool {
            let mut hashed =
                HashedParts { ends: *ends, lens: [0; $keys], long: 0, longest: 0, tags: false };
            let (first, last) = measure_keys(starts, ends, &mut hashed);
            // The tables spend time on the long keys too, which are then hashed again.
            if hashed.long.count_ones() >= $keys / 4 {
                hash_one_by_one(bytes, starts, ends, out, single);
                return tags_before;
            }
            // Prefetch the next group, because the hardware prefetcher would not load it in time.
            for at in (last..last + (last - first).min(MAX_LEN * $keys)).step_by(64) {
                prefetch(bytes.as_ptr().wrapping_add(at));
            }
            let mut copied = PaddedCopy::new();
            let base = if first >= MAX_LEN && last + MAX_LEN <= bytes.len() {
                Some(bytes.as_ptr())
            } else {
                copied.fill(bytes, first, last)
            };
            let Some(base) = base else {
                hash_one_by_one(bytes, starts, ends, out, single);
                return tags_before;
            };
            // SAFETY: all keys are readable at their offsets from `base`, with MAX_LEN more bytes
            // on each side.
            unsafe {
                if hashed.longest > MAX_LEN || tags_before || any_brace(base, first, last) {
                    find_tags(base, starts, ends, &mut hashed);
                }
                crcs(base, &hashed, out);
            }
            let mut long = hashed.long;
            while long != 0 {
                let i = long.trailing_zeros() as usize;
                out[i] = single(&bytes[starts[i] as usize..ends[i] as usize]);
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
        unsafe fn crcs(base: *const u8, hashed: &HashedParts<$keys>, out: &mut [u16; $keys]) {
            // SAFETY: there are as many lengths as bytes in the register.
            let lens = unsafe { load(hashed.lens.as_ptr().cast()) };
            let mut low = zero();
            let mut high = zero();
            for round in (0..hashed.longest.div_ceil(ROUND)).rev() {
                let behind = ROUND * round;
                // Number of the key's bytes that this round processes, minus one. Negative if there
                // are none.
                let reach = min(sub(lens, splat(behind as i8 + 1)), splat(ROUND as i8 - 1));
                let ends = opaque_ref(&hashed.ends);
                let reached = opaque_ref(&KEY_BYTE_MASKS);
                let parts = opaque_ref(&NIBBLE_TABLES);
                let base = opaque(base.wrapping_sub(behind + ROUND));
                // SAFETY: guaranteed by the caller.
                let row = |i| unsafe { row(base, ends, i) };
                let rows = interleave!(interleave!(interleave!(interleave!([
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
                low = zero();
                high = zero();
                let mut add = |i: usize, row| {
                    let parts = &parts.0[i];
                    let reached = look_up(table(&reached.0[i]), reach);
                    let lower = and(row, reached);
                    let upper = and(shift_right::<4>(row), reached);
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
pub(super) fn opaque_ref<T>(at: &T) -> &T {
    // SAFETY: the pointer and its lifetime are unchanged.
    unsafe { &*opaque(at) }
}

/// The part of each key in a group that gets hashed: its hash tag, or else the whole key.
pub(super) struct HashedParts<const N: usize> {
    /// The end offset of each hashed part.
    pub ends: [u32; N],
    /// The lengths of the hashed parts. Zero for keys that fall back to the single-key kernel.
    pub lens: [u8; N],
    /// Bit mask of the keys that must be hashed one by one. Initially, these are all keys longer
    /// than [`MAX_LEN`].
    pub long: u64,
    /// The length of the longest hashed part.
    pub longest: usize,
    /// Whether any key has a tag.
    pub tags: bool,
}

pub(super) use {batch, interleave};
