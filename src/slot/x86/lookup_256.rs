//! Hashes 32 keys at a time with table look-ups in 256-bit registers.

use std::arch::x86_64::*;
use std::arch::x86_64::{
    _mm256_and_si256 as and, _mm256_loadu_si256 as load, _mm256_min_epi8 as min,
    _mm256_set1_epi8 as splat, _mm256_setzero_si256 as zero, _mm256_shuffle_epi8 as look_up,
    _mm256_srli_epi16 as shift_right, _mm256_sub_epi8 as sub, _mm256_unpackhi_epi8 as zip_high,
    _mm256_unpacklo_epi8 as zip_low, _mm256_xor_si256 as xor,
};

use super::super::SLOTS;
use super::super::kernel::{Keys, MAX_LEN, SingleFn, hash_one_by_one};
use super::super::lookup::*;
use super::avx2::{at_most, load_eight, two_blocks};
use super::sse::slot_pclmul as single_slot;

batch!(32, "avx2,pclmulqdq,bmi1,bmi2,lzcnt,popcnt");

/// Prefetches the cache line that contains `at`.
#[inline]
#[target_feature(enable = "sse")]
pub(super) fn prefetch(at: *const u8) {
    _mm_prefetch::<_MM_HINT_T0>(at.cast());
}

/// Broadcasts a table to both 128-bit lanes of a register.
#[inline]
#[target_feature(enable = "avx2")]
fn table(row: &[u8; 16]) -> __m256i {
    // SAFETY: this reads the 16 bytes of the row.
    _mm256_broadcastsi128_si256(unsafe { _mm_loadu_si128(row.as_ptr().cast()) })
}

/// Loads sixteen bytes of the keys `i` and `16 + i`.
///
/// # Safety
/// For both keys `k`, the 16 bytes that start at `base + ends[k]` must be readable.
#[inline]
#[target_feature(enable = "avx2")]
unsafe fn row(base: *const u8, ends: &[u32; 32], i: usize) -> __m256i {
    // SAFETY: guaranteed by the caller.
    unsafe { two_blocks(base, [ends[i], ends[16 + i]]) }
}

/// Stores the slots. For each run of sixteen keys, `first` holds the first eight slots and `second`
/// the last eight.
#[inline]
#[target_feature(enable = "avx2")]
fn store(first: __m256i, second: __m256i, out: &mut [u16; 32]) {
    let at = out.as_mut_ptr().cast::<__m256i>();
    // SAFETY: this writes the 64 bytes of `out`.
    unsafe {
        _mm256_storeu_si256(at, _mm256_permute2x128_si256::<0x20>(first, second));
        _mm256_storeu_si256(at.add(1), _mm256_permute2x128_si256::<0x31>(first, second));
    }
}

/// Stores the lengths of the keys in `hashed`, and marks keys that are too long. Returns the lowest
/// start and the highest end.
#[inline]
#[target_feature(enable = "avx2")]
fn measure_keys(
    starts: &[u32; 32],
    ends: &[u32; 32],
    hashed: &mut HashedParts<32>,
) -> (usize, usize) {
    let mut first = _mm256_set1_epi32(-1);
    let mut last = zero();
    let mut longest = zero();
    let mut lens = [zero(); 4];
    let most = _mm256_set1_epi32(255);
    for (i, bytes) in lens.iter_mut().enumerate() {
        let start = eight(starts, i);
        let end = eight(ends, i);
        let len = _mm256_sub_epi32(end, start);
        first = _mm256_min_epu32(first, start);
        last = _mm256_max_epu32(last, end);
        longest = _mm256_max_epu32(longest, len);
        hashed.long |= u64::from(!at_most(len, MAX_LEN as u32)) << (8 * i);
        *bytes = _mm256_min_epu32(len, most);
    }
    store_bytes(lens, &mut hashed.lens);
    hashed.longest = max_element(longest) as usize;
    (
        !max_element(_mm256_xor_si256(first, _mm256_set1_epi32(-1))) as usize,
        max_element(last) as usize,
    )
}

/// Returns the largest of the eight 32-bit elements.
#[inline]
#[target_feature(enable = "avx2")]
fn max_element(numbers: __m256i) -> u32 {
    let most =
        _mm_max_epu32(_mm256_castsi256_si128(numbers), _mm256_extracti128_si256::<1>(numbers));
    let most = _mm_max_epu32(most, _mm_shuffle_epi32::<0b01_00_11_10>(most));
    _mm_cvtsi128_si32(_mm_max_epu32(most, _mm_shuffle_epi32::<0b10_11_00_01>(most))) as u32
}

/// Returns whether there may be a `{` between two offsets. If they are far apart, returns true
/// without searching.
///
/// # Safety
/// All bytes from `base + first - MAX_LEN` to `base + last` must be readable.
#[inline]
#[target_feature(enable = "avx2")]
unsafe fn any_brace(base: *const u8, first: usize, last: usize) -> bool {
    if last - first > 32 * MAX_LEN {
        return true;
    }
    let brace = _mm256_set1_epi8(b'{' as i8);
    let mut hits = zero();
    for i in 1..=(last - first).div_ceil(32) {
        // SAFETY: the loads end at `last` or earlier, and start less than 32 bytes before `first`.
        // The caller guarantees that these bytes are readable.
        let block =
            unsafe { _mm256_loadu_si256(base.wrapping_add(last).wrapping_sub(32 * i).cast()) };
        hits = _mm256_or_si256(hits, _mm256_cmpeq_epi8(block, brace));
    }
    _mm256_movemask_epi8(hits) != 0
}

/// Loads the `i`th group of eight numbers, counting from 0.
#[inline]
#[target_feature(enable = "avx2")]
fn eight(all: &[u32; 32], i: usize) -> __m256i {
    load_eight(&all.as_chunks().0[i])
}

/// Narrows 32 values, each at most 255, to bytes and stores them in `out`.
#[inline]
#[target_feature(enable = "avx2")]
fn store_bytes([a, b, c, d]: [__m256i; 4], out: &mut [u8; 32]) {
    let mixed = _mm256_packus_epi16(_mm256_packus_epi32(a, b), _mm256_packus_epi32(c, d));
    let bytes = _mm256_permutevar8x32_epi32(mixed, _mm256_setr_epi32(0, 4, 1, 5, 2, 6, 3, 7));
    // SAFETY: this writes the 32 bytes of `out`.
    unsafe { _mm256_storeu_si256(out.as_mut_ptr().cast(), bytes) };
}

/// Finds the hashed part of each key. A key falls back to the single-key kernel if it is longer
/// than 32 bytes, has no tag in the first 32, and either contains a `{` or is longer than
/// [`MAX_LEN`].
///
/// # Safety
/// For each key `i`, the [`MAX_LEN`] bytes that start at `base + starts[i]` must be readable.
#[inline]
#[target_feature(enable = "avx2")]
unsafe fn find_tags(
    base: *const u8,
    starts: &[u32; 32],
    ends: &[u32; 32],
    hashed: &mut HashedParts<32>,
) {
    hashed.long = 0;
    let mut open = [0; 32];
    let mut close = [0; 32];
    let mut later = [0; 32];
    let places = |at: usize, byte: u8| {
        // SAFETY: guaranteed by the caller.
        let block = unsafe { _mm256_loadu_si256(base.wrapping_add(at).cast()) };
        _mm256_movemask_epi8(_mm256_cmpeq_epi8(block, _mm256_set1_epi8(byte as i8))) as u32
    };
    for i in 0..32 {
        open[i] = places(starts[i] as usize, b'{');
        close[i] = places(starts[i] as usize, b'}');
    }
    if hashed.longest > 32 {
        for i in 0..32 {
            later[i] = places(starts[i] as usize + 32, b'{');
        }
    }
    let none = zero();
    let one = _mm256_set1_epi32(1);
    let mut longest = none;
    let mut tags = none;
    let mut lens = [none; 4];
    for (i, bytes) in lens.iter_mut().enumerate() {
        let start = eight(starts, i);
        let len = _mm256_sub_epi32(eight(ends, i), start);
        // A mask of the lowest `len` bits, one for each byte of the key.
        let live = |len| _mm256_sub_epi32(_mm256_sllv_epi32(one, len), one);
        // Returns the index of the lowest set bit plus 127, or 0 if no bit is set, by converting it
        // to a float and reading the exponent.
        let lowest = |bits| {
            let number = _mm256_cvtepi32_ps(_mm256_and_si256(bits, _mm256_sub_epi32(none, bits)));
            _mm256_and_si256(
                _mm256_srli_epi32::<23>(_mm256_castps_si256(number)),
                _mm256_set1_epi32(255),
            )
        };
        let open = _mm256_and_si256(eight(&open, i), live(len));
        let close = _mm256_and_si256(eight(&close, i), live(len));
        // `through` masks all bits up to and including the first opening brace (all ones if there
        // is none). `close` keeps only the closing braces after that brace.
        let through = _mm256_xor_si256(open, _mm256_sub_epi32(open, one));
        let close = _mm256_andnot_si256(through, close);
        // Start and end of the tag, both biased by 127.
        let from = _mm256_add_epi32(lowest(open), one);
        let to = lowest(close);
        // One element per key: all ones if the key has a non-empty hash tag.
        let tag = _mm256_cmpgt_epi32(to, from);
        tags = _mm256_or_si256(tags, tag);
        let above = _mm256_sub_epi32(len, _mm256_set1_epi32(32));
        let unclear = _mm256_or_si256(open, _mm256_and_si256(eight(&later, i), live(above)));
        let is_short = _mm256_cmpeq_epi32(_mm256_min_epu32(len, _mm256_set1_epi32(32)), len);
        let is_middle =
            _mm256_cmpeq_epi32(_mm256_min_epu32(len, _mm256_set1_epi32(MAX_LEN as i32)), len);
        let clear = _mm256_or_si256(
            is_short,
            _mm256_and_si256(is_middle, _mm256_cmpeq_epi32(unclear, none)),
        );
        let done = _mm256_or_si256(tag, clear);
        hashed.long |= u64::from(!_mm256_movemask_ps(_mm256_castsi256_ps(done)) as u8) << (8 * i);
        let part = _mm256_and_si256(_mm256_blendv_epi8(len, _mm256_sub_epi32(to, from), tag), done);
        let to = _mm256_blendv_epi8(len, _mm256_sub_epi32(to, _mm256_set1_epi32(127)), tag);
        longest = _mm256_max_epu32(longest, part);
        *bytes = part;
        // SAFETY: this writes eight of the 32 numbers in `hashed.ends`, because `i` is at most 3.
        unsafe {
            _mm256_storeu_si256(
                hashed.ends.as_mut_ptr().add(8 * i).cast(),
                _mm256_add_epi32(start, to),
            );
        }
    }
    store_bytes(lens, &mut hashed.lens);
    hashed.longest = max_element(longest) as usize;
    hashed.tags = _mm256_movemask_epi8(tags) != 0;
}
