//! Hashes 16 keys at a time with table look-ups in 128-bit registers.

use std::arch::aarch64::*;
use std::arch::aarch64::{
    vandq_u8 as and, veorq_u8 as xor, vld1q_u8 as load, vqtbl1q_u8 as look_up,
    vshrq_n_u8 as shift_right, vsubq_u8 as sub, vzip1q_u8 as zip_low, vzip2q_u8 as zip_high,
};

use super::super::SLOTS;
use super::super::kernel::{Keys, MAX_LEN, SingleFn, hash_one_by_one};
use super::super::lookup::*;
use super::{slot_pmull as single_slot, table};

batch!(16, "neon,aes");

/// Prefetches the cache line that contains `at`.
#[inline(always)]
fn prefetch(at: *const u8) {
    // SAFETY: a prefetch is only a hint and never faults.
    unsafe {
        std::arch::asm!("prfm pldl1keep, [{0}]", in(reg) at, options(nostack, preserves_flags, readonly))
    };
}

#[inline]
#[target_feature(enable = "neon")]
fn zero() -> uint8x16_t {
    vdupq_n_u8(0)
}

#[inline]
#[target_feature(enable = "neon")]
fn splat(byte: i8) -> uint8x16_t {
    vreinterpretq_u8_s8(vdupq_n_s8(byte))
}

/// Returns the element-wise minimum, treating the bytes as signed.
#[inline]
#[target_feature(enable = "neon")]
fn min(a: uint8x16_t, b: uint8x16_t) -> uint8x16_t {
    vreinterpretq_u8_s8(vminq_s8(vreinterpretq_s8_u8(a), vreinterpretq_s8_u8(b)))
}

/// Loads sixteen bytes of key `i`.
///
/// # Safety
/// The 16 bytes that start at `base + ends[i]` must be readable.
#[inline]
#[target_feature(enable = "neon")]
unsafe fn row(base: *const u8, ends: &[u32; 16], i: usize) -> uint8x16_t {
    // SAFETY: guaranteed by the caller.
    unsafe { vld1q_u8(base.wrapping_add(ends[i] as usize)) }
}

/// Stores sixteen slots in `out`: eight from `first`, then eight from `second`.
#[inline]
#[target_feature(enable = "neon")]
fn store(first: uint8x16_t, second: uint8x16_t, out: &mut [u16; 16]) {
    // SAFETY: this writes the 32 bytes of `out`.
    unsafe {
        vst1q_u16(out.as_mut_ptr(), vreinterpretq_u16_u8(first));
        vst1q_u16(out.as_mut_ptr().add(8), vreinterpretq_u16_u8(second));
    }
}

/// Stores the key lengths in `hashed` and marks keys that are too long. Returns the lowest start
/// and the highest end.
#[inline]
#[target_feature(enable = "neon")]
fn measure_keys(
    starts: &[u32; 16],
    ends: &[u32; 16],
    hashed: &mut HashedParts<16>,
) -> (usize, usize) {
    let mut first = u32::MAX;
    let mut last = 0;
    let mut longest = 0;
    for i in 0..16 {
        let len = ends[i] - starts[i];
        hashed.lens[i] = len as u8;
        first = first.min(starts[i]);
        last = last.max(ends[i]);
        longest = longest.max(len);
        hashed.long |= u64::from(len > MAX_LEN as u32) << i;
    }
    hashed.longest = longest as usize;
    (first as usize, last as usize)
}

/// Returns whether there may be a `{` between two offsets. If they are far apart, returns true
/// without searching.
///
/// # Safety
/// All bytes from `base + first - MAX_LEN` to `base + last` must be readable.
#[inline]
#[target_feature(enable = "neon")]
unsafe fn any_brace(base: *const u8, first: usize, last: usize) -> bool {
    if last - first > 16 * MAX_LEN {
        return true;
    }
    let mut hits = zero();
    for i in 1..=(last - first).div_ceil(16) {
        // SAFETY: the loads go backwards from the end of the last key, to less than MAX_LEN bytes
        // before the first key.
        let block = unsafe { vld1q_u8(base.wrapping_add(last).wrapping_sub(16 * i)) };
        hits = vorrq_u8(hits, vceqq_u8(block, vdupq_n_u8(b'{')));
    }
    vmaxvq_u8(hits) != 0
}

/// Finds the hashed part of each key from the braces in its first MAX_LEN bytes.
///
/// # Safety
/// For each key `i`, the MAX_LEN bytes that start at `base + starts[i]` must be readable.
#[inline]
#[target_feature(enable = "neon")]
unsafe fn find_tags(
    base: *const u8,
    starts: &[u32; 16],
    ends: &[u32; 16],
    hashed: &mut HashedParts<16>,
) {
    hashed.longest = 0;
    hashed.long = 0;
    for i in 0..16 {
        let len = ends[i] - starts[i];
        // SAFETY: guaranteed by the caller.
        let block =
            |part: usize| unsafe { vld1q_u8(base.wrapping_add(starts[i] as usize + 16 * part)) };
        let blocks = [block(0), block(1), block(2), block(3)];
        let live = u64::MAX >> (64 - len.clamp(1, 64)) & u64::from(len > 0).wrapping_neg();
        let open = match_mask(blocks, b'{') & live;
        let close = match_mask(blocks, b'}') & live;
        // Mask of all bits up to the first `{` (all ones if there is none). The tag runs from there
        // to the next `}`.
        let through = open ^ open.wrapping_sub(1);
        let from = 64 - through.leading_zeros();
        let to = (close & !through).trailing_zeros();
        // Whether the key has a non-empty tag.
        let tag = to > from && to < 64;
        let long = !tag && len > MAX_LEN as u32;
        let (from, to) = if tag { (from, to) } else { (0, len) };
        let part = if long { 0 } else { to - from };
        hashed.tags |= tag;
        hashed.long |= u64::from(long) << i;
        hashed.ends[i] = starts[i] + to;
        hashed.lens[i] = part as u8;
        hashed.longest = hashed.longest.max(part as usize);
    }
}

/// Returns a bit mask of the positions that hold `byte`.
#[inline]
#[target_feature(enable = "neon")]
fn match_mask([a, b, c, d]: [uint8x16_t; 4], byte: u8) -> u64 {
    let weights = table(&[1, 2, 4, 8, 16, 32, 64, 128, 1, 2, 4, 8, 16, 32, 64, 128]);
    let byte = vdupq_n_u8(byte);
    let low = vpaddq_u8(and(vceqq_u8(a, byte), weights), and(vceqq_u8(b, byte), weights));
    let high = vpaddq_u8(and(vceqq_u8(c, byte), weights), and(vceqq_u8(d, byte), weights));
    let eight = vpaddq_u8(vpaddq_u8(low, high), zero());
    vgetq_lane_u64::<0>(vreinterpretq_u64_u8(eight))
}
