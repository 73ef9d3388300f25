//! Hashes 64 keys at a time with table look-ups in 512-bit registers, for processors with AVX-512
//! but without VPCLMULQDQ, such as Skylake-SP.

use std::arch::x86_64::*;
use std::arch::x86_64::{
    _mm512_and_si512 as and, _mm512_loadu_si512 as load, _mm512_min_epi8 as min,
    _mm512_set1_epi8 as splat, _mm512_setzero_si512 as zero, _mm512_shuffle_epi8 as look_up,
    _mm512_srli_epi16 as shift_right, _mm512_sub_epi8 as sub, _mm512_unpackhi_epi8 as zip_high,
    _mm512_unpacklo_epi8 as zip_low, _mm512_xor_si512 as xor,
};

use super::super::SLOTS;
use super::super::kernel::{Keys, MAX_LEN, SingleFn, hash_one_by_one};
use super::super::lookup::*;
use super::{lookup_256::prefetch, sse::slot_pclmul as single_slot};

batch!(64, "avx512f,avx512bw,avx512vl,avx512cd,avx512dq,pclmulqdq,bmi1,bmi2,lzcnt,popcnt");

/// Broadcasts a table to all lanes.
#[inline]
#[target_feature(enable = "avx512f")]
fn table(row: &[u8; 16]) -> __m512i {
    // SAFETY: this reads the 16 bytes of the row.
    _mm512_broadcast_i32x4(unsafe { _mm_loadu_si128(row.as_ptr().cast()) })
}

/// Loads sixteen bytes of the keys `i`, `16 + i`, `32 + i` and `48 + i`.
///
/// # Safety
/// For each of the four keys `k`, the 16 bytes that start at `base + ends[k]` must be readable.
#[inline]
#[target_feature(enable = "avx512f")]
unsafe fn row(base: *const u8, ends: &[u32; 64], i: usize) -> __m512i {
    // SAFETY: guaranteed by the caller.
    let block = |i: usize| unsafe { _mm_loadu_si128(base.wrapping_add(ends[i] as usize).cast()) };
    let row = _mm512_castsi128_si512(block(i));
    let row = _mm512_inserti32x4::<1>(row, block(16 + i));
    let row = _mm512_inserti32x4::<2>(row, block(32 + i));
    _mm512_inserti32x4::<3>(row, block(48 + i))
}

/// Stores the slots. For each run of sixteen keys, `first` holds the first eight slots and `second`
/// the last eight.
#[inline]
#[target_feature(enable = "avx512f")]
fn store(first: __m512i, second: __m512i, out: &mut [u16; 64]) {
    let low = _mm512_permutex2var_epi64(first, _mm512_setr_epi64(0, 1, 8, 9, 2, 3, 10, 11), second);
    let high =
        _mm512_permutex2var_epi64(first, _mm512_setr_epi64(4, 5, 12, 13, 6, 7, 14, 15), second);
    let at = out.as_mut_ptr().cast::<__m512i>();
    // SAFETY: this writes the 128 bytes of `out`.
    unsafe {
        _mm512_storeu_si512(at, low);
        _mm512_storeu_si512(at.add(1), high);
    }
}

/// Fills `hashed` with the lengths of the keys and a mask of the keys that are too long. Returns
/// the lowest start and the highest end.
#[inline]
#[target_feature(enable = "avx512f")]
fn measure_keys(
    starts: &[u32; 64],
    ends: &[u32; 64],
    hashed: &mut HashedParts<64>,
) -> (usize, usize) {
    let mut first = _mm512_set1_epi32(-1);
    let mut last = zero();
    let mut longest = zero();
    for i in 0..4 {
        // SAFETY: this reads sixteen of the 64 numbers in `all`, because `i` is at most 3.
        let numbers =
            |all: &[u32; 64]| unsafe { _mm512_loadu_si512(all.as_ptr().add(16 * i).cast()) };
        let start = numbers(starts);
        let end = numbers(ends);
        let len = _mm512_sub_epi32(end, start);
        first = _mm512_min_epu32(first, start);
        last = _mm512_max_epu32(last, end);
        longest = _mm512_max_epu32(longest, len);
        let long = _mm512_cmpgt_epu32_mask(len, _mm512_set1_epi32(MAX_LEN as i32));
        hashed.long |= u64::from(long) << (16 * i);
        // SAFETY: this writes sixteen of the 64 bytes in `hashed.lens`, because `i` is at most 3.
        unsafe {
            _mm_storeu_si128(hashed.lens.as_mut_ptr().add(16 * i).cast(), _mm512_cvtepi32_epi8(len))
        };
    }
    hashed.longest = _mm512_reduce_max_epu32(longest) as usize;
    (_mm512_reduce_min_epu32(first) as usize, _mm512_reduce_max_epu32(last) as usize)
}

/// Returns whether there may be a `{` between two offsets. If they are far apart, returns true
/// without searching.
///
/// # Safety
/// All bytes from `base + first - MAX_LEN` to `base + last` must be readable.
#[inline]
#[target_feature(enable = "avx512f,avx512bw")]
unsafe fn any_brace(base: *const u8, first: usize, last: usize) -> bool {
    if last - first > 64 * MAX_LEN {
        return true;
    }
    let brace = _mm512_set1_epi8(b'{' as i8);
    let mut nearest = brace;
    for i in 1..=(last - first).div_ceil(64) {
        // SAFETY: the loads go backwards from the end of the last key, to at most [`MAX_LEN`] bytes
        // before the first key.
        let block =
            unsafe { _mm512_loadu_si512(base.wrapping_add(last).wrapping_sub(64 * i).cast()) };
        nearest = _mm512_min_epu8(nearest, _mm512_xor_si512(block, brace));
    }
    _mm512_testn_epi8_mask(nearest, nearest) != 0
}

/// Finds the hashed part of each key from the braces in its first [`MAX_LEN`] bytes. Longer keys
/// with no tag in that prefix fall back to the single-key kernel.
///
/// # Safety
/// For each key `i`, the [`MAX_LEN`] bytes that start at `base + starts[i]` must be readable.
#[inline]
#[target_feature(enable = "avx512f,avx512bw,avx512vl,avx512cd,avx512dq")]
unsafe fn find_tags(
    base: *const u8,
    starts: &[u32; 64],
    ends: &[u32; 64],
    hashed: &mut HashedParts<64>,
) {
    hashed.long = 0;
    let mut open = [0u64; 64];
    let mut close = [0u64; 64];
    for i in 0..64 {
        // SAFETY: guaranteed by the caller.
        let block = unsafe { _mm512_loadu_si512(base.wrapping_add(starts[i] as usize).cast()) };
        open[i] = _mm512_cmpeq_epi8_mask(block, _mm512_set1_epi8(b'{' as i8));
        close[i] = _mm512_cmpeq_epi8_mask(block, _mm512_set1_epi8(b'}' as i8));
    }
    let none = zero();
    let one = _mm512_set1_epi64(1);
    let mut longest = none;
    for i in 0..8 {
        // SAFETY (both closures): this reads eight of the 64 numbers in `all`, because `i` is at
        // most 7.
        let words = |all: &[u64; 64]| unsafe { _mm512_loadu_si512(all.as_ptr().add(8 * i).cast()) };
        let numbers = |all: &[u32; 64]| {
            _mm512_cvtepu32_epi64(unsafe { _mm256_loadu_si256(all.as_ptr().add(8 * i).cast()) })
        };
        let start = numbers(starts);
        let len = _mm512_sub_epi64(numbers(ends), start);
        // One set bit for each byte of the key.
        let live = _mm512_sub_epi64(_mm512_sllv_epi64(one, len), one);
        let open = _mm512_and_si512(words(&open), live);
        let close = _mm512_and_si512(words(&close), live);
        // `through` masks all bits up to and including the first opening brace (all ones if there
        // is none). `close` keeps only the closing braces after that brace.
        let through = _mm512_xor_si512(open, _mm512_sub_epi64(open, one));
        let close = _mm512_andnot_si512(through, close);
        let from = _mm512_sub_epi64(_mm512_set1_epi64(64), _mm512_lzcnt_epi64(through));
        let first = _mm512_and_si512(close, _mm512_sub_epi64(none, close));
        let to = _mm512_sub_epi64(_mm512_set1_epi64(63), _mm512_lzcnt_epi64(first));
        // One bit per key, set if the key has a non-empty hash tag.
        let tag = _mm512_mask_cmpgt_epi64_mask(_mm512_test_epi64_mask(close, close), to, from);
        hashed.tags |= tag != 0;
        let long = _mm512_mask_cmpgt_epu64_mask(!tag, len, _mm512_set1_epi64(MAX_LEN as i64));
        hashed.long |= u64::from(long) << (8 * i);
        let to = _mm512_mask_mov_epi64(len, tag, to);
        let part = _mm512_mask_sub_epi64(len, tag, to, from);
        let part = _mm512_mask_mov_epi64(part, long, none);
        longest = _mm512_max_epu64(longest, part);
        let end = _mm512_cvtepi64_epi32(_mm512_add_epi64(start, to));
        // SAFETY: this writes eight of the 64 elements of each array, because `i` is at most 7.
        unsafe {
            _mm256_storeu_si256(hashed.ends.as_mut_ptr().add(8 * i).cast(), end);
            _mm_storel_epi64(
                hashed.lens.as_mut_ptr().add(8 * i).cast(),
                _mm512_cvtepi64_epi8(part),
            );
        }
    }
    hashed.longest = _mm512_reduce_max_epu64(longest) as usize;
}
