//! Kernels with 512-bit registers.

use std::arch::x86_64::*;

use super::super::SLOTS;
use super::super::kernel::{Keys, hash_one_by_one};
use super::*;

/// Number of blocks that are folded together. See [`UNROLLED`].
const BLOCKS: usize = 16;

static FOLD_512: Aligned<[u64; 2], { BLOCKS + 1 }> = Aligned(folds::<512, { BLOCKS + 1 }>());

/// Row n is the shuffle mask that splits n bytes of a key into pieces.
pub(super) static CUTS: Aligned<[u8; 64], 65> = Aligned({
    let mut all = [[0; 64]; 65];
    let mut n = 0;
    while n <= 64 {
        let mut i = 0;
        while i < 64 {
            all[n][i] = (n + 64 - 1 - from_end(i)) as u8 & 63;
            i += 1;
        }
        n += 1;
    }
    all
});

/// Like the last row of [`CUTS`], for a register in which the bytes of each 16-byte lane are
/// reversed.
pub(super) static CUT_REVERSED: Aligned<u8, 64> = Aligned({
    let mut all = CUTS.0[64];
    let mut i = 0;
    while i < 64 {
        all[i] ^= 15;
        i += 1;
    }
    all
});
/// Masks that select the used bytes of each 8-byte word. A 64-byte block is split into eight
/// six-byte pieces (first mask) and three more of six, six and four bytes (second mask). Each piece
/// gets its own word.
pub(super) const SIX_OF_EIGHT: u64 = 0x3F3F_3F3F_3F3F_3F3F;
pub(super) const UPPER_PIECES: u64 = 0x0F_3F3F;

#[inline]
#[target_feature(enable = "avx512f")]
pub(super) fn load_aligned<T, const N: usize>(lanes: &Aligned<T, N>) -> __m512i {
    const { assert!(size_of::<Aligned<T, N>>() >= 64) };
    // SAFETY: the referenced value is at least 64 bytes long and 64-byte aligned.
    unsafe { _mm512_load_si512((&raw const lanes.0).cast()) }
}

/// Loads `len` bytes from `from` into the end of a register, preceded by zeros.
///
/// # Safety
/// `len` must be 1 to 64, and the `len` bytes that start at `from` must be readable. The masked
/// load does not touch other bytes.
#[inline]
#[target_feature(enable = "avx512f,avx512bw,bmi2")]
pub(super) unsafe fn load_to_end(from: *const u8, len: usize) -> __m512i {
    let mask = _bzhi_u64(u64::MAX, len as u32).rotate_right(len as u32);
    // SAFETY: the block ends at `from + len`, and the mask selects only its last `len` bytes. The
    // block may begin before the buffer, so its address is computed with wrapping arithmetic.
    unsafe { _mm512_maskz_loadu_epi8(mask, from.wrapping_add(len).wrapping_sub(64).cast()) }
}

/// Splits the hashed bytes of a key into pieces and multiplies them by `WINDOWS`. `block` starts
/// with up to 64 bytes of the key. `hashed` has one bit for each hashed byte: up to 64 if `WIDE`,
/// otherwise up to 48. The CRC quotient is in bits 48 to 63 of the XOR of the low words of all four
/// lanes.
#[inline]
#[target_feature(enable = "avx512f,avx512bw,avx512vbmi,vpclmulqdq,bmi2,lzcnt,popcnt")]
pub(super) fn products<const WIDE: bool>(block: __m512i, hashed: u64) -> __m512i {
    let end = 64 - hashed.leading_zeros() as usize;
    let block = _mm512_maskz_mov_epi8(hashed, block);
    // SAFETY: this is one of the 65 rows, each of which is 64 bytes long and 64-byte aligned.
    let cut = unsafe { _mm512_load_si512(CUTS.0.as_ptr().add(end).cast()) };
    let pieces = _mm512_maskz_permutexvar_epi8(SIX_OF_EIGHT, cut, block);
    let sum = times_windows(pieces, load_aligned(&WINDOWS));
    if !WIDE {
        return sum;
    }
    let cut = _mm512_sub_epi8(cut, _mm512_set1_epi8(48));
    let pieces = _mm512_maskz_permutexvar_epi8(UPPER_PIECES, cut, block);
    _mm512_xor_si512(sum, times_windows(pieces, windows_above()))
}

#[inline]
#[target_feature(enable = "avx512f,vpclmulqdq")]
pub(super) fn times_windows(pieces: __m512i, windows: __m512i) -> __m512i {
    _mm512_xor_si512(
        _mm512_clmulepi64_epi128::<0x00>(pieces, windows),
        _mm512_clmulepi64_epi128::<0x11>(pieces, windows),
    )
}

#[inline]
#[target_feature(enable = "avx512f")]
pub(super) fn windows_above() -> __m512i {
    // SAFETY: WINDOWS has 16 words and is aligned to 64 bytes. This reads the upper eight.
    unsafe { _mm512_load_si512(WINDOWS.0.as_ptr().add(8).cast()) }
}

#[inline]
#[target_feature(enable = "avx512f,avx512vl")]
pub(super) fn quotient(products: __m512i) -> u64 {
    let half = _mm256_xor_si256(
        _mm512_castsi512_si256(products),
        _mm512_extracti64x4_epi64::<1>(products),
    );
    let lane = _mm_xor_si128(_mm256_castsi256_si128(half), _mm256_extracti128_si256::<1>(half));
    (_mm_cvtsi128_si64(lane) as u64) >> 48
}

#[target_feature(enable = "avx512f,avx512bw,avx512vl,avx512vbmi,vpclmulqdq,bmi1,bmi2,lzcnt,popcnt")]
pub(super) fn slot_avx512(key: &[u8]) -> u16 {
    if key.len() <= 48 { slot_of_block::<false>(key) } else { slot_avx512_general(key) }
}

// Kept out of line so that shorter keys don't have to save the registers used here.
#[inline(never)]
#[target_feature(enable = "avx512f,avx512bw,avx512vl,avx512vbmi,vpclmulqdq,bmi1,bmi2,lzcnt,popcnt")]
pub(super) fn slot_avx512_general(key: &[u8]) -> u16 {
    if key.len() <= 64 { slot_of_block::<true>(key) } else { slot_of_quotient(quotient_long(key)) }
}

/// Hashes a key of up to 64 bytes if `WIDE`, and otherwise of up to 48. There is no branch, because
/// the processor can predict neither the length of a real key nor whether it has a tag.
#[inline]
#[target_feature(enable = "avx512f,avx512bw,avx512vl,avx512vbmi,vpclmulqdq,bmi1,bmi2,lzcnt,popcnt")]
fn slot_of_block<const WIDE: bool>(key: &[u8]) -> u16 {
    // Unlike other loads, a masked one does not make the processor fetch the memory that follows.
    _mm_prefetch::<_MM_HINT_T0>(key.as_ptr().cast());
    let live = _bzhi_u64(u64::MAX, key.len() as u32);
    // SAFETY: the masked load only reads the bytes of the key.
    let block = unsafe { _mm512_maskz_loadu_epi8(live, key.as_ptr().cast()) };
    let open = _mm512_cmpeq_epi8_mask(block, _mm512_set1_epi8(b'{' as i8));
    let close = _mm512_cmpeq_epi8_mask(block, _mm512_set1_epi8(b'}' as i8));
    slot_of_quotient(quotient(products::<WIDE>(block, hashed_bytes(live, open, close))))
}

/// Returns the CRC quotient of a key of more than 64 bytes.
#[target_feature(enable = "avx512f,avx512bw,avx512vl,avx512vbmi,vpclmulqdq,bmi1,bmi2,lzcnt,popcnt")]
pub(super) fn quotient_long(key: &[u8]) -> u64 {
    let (q, brace) = fold_long(key);
    if !brace {
        return q;
    }
    // If the key has a tag, the work so far is wasted, but most long keys have no tag, and tags are
    // short.
    let part = tag_avx512(key);
    if part.len() == key.len() {
        return q;
    }
    fold_long(part).0
}

/// Finds the hash tag of a long key, 64 bytes at a time.
#[target_feature(enable = "avx512f,avx512bw,bmi2")]
pub(super) fn tag_avx512(key: &[u8]) -> &[u8] {
    let Some(open) = find_avx512(key, b'{') else { return key };
    let rest = &key[open + 1..];
    match find_avx512(rest, b'}') {
        Some(len) if len > 0 => &rest[..len],
        _ => key,
    }
}

#[inline]
#[target_feature(enable = "avx512f,avx512bw,bmi2")]
pub(super) fn find_avx512(bytes: &[u8], byte: u8) -> Option<usize> {
    let wanted = _mm512_set1_epi8(byte as i8);
    for (i, chunk) in bytes.chunks(64).enumerate() {
        let live = _bzhi_u64(u64::MAX, chunk.len() as u32);
        // SAFETY: the masked load only reads the bytes of the chunk.
        let block = unsafe { _mm512_maskz_loadu_epi8(live, chunk.as_ptr().cast()) };
        let hits = _mm512_mask_cmpeq_epi8_mask(live, block, wanted);
        if hits != 0 {
            return Some(i * 64 + hits.trailing_zeros() as usize);
        }
    }
    None
}

/// Returns the CRC quotient of a non-empty slice, and whether it contains a `{`. Computes both in
/// one pass, because a separate search for the tag would cost as much as the hash.
#[inline]
#[target_feature(enable = "avx512f,avx512bw,avx512vl,avx512vbmi,vpclmulqdq,bmi2")]
pub(super) fn fold_long(bytes: &[u8]) -> (u64, bool) {
    let braces = _mm512_set1_epi8(b'{' as i8);
    let turn =
        _mm512_broadcast_i32x4(_mm_setr_epi8(15, 14, 13, 12, 11, 10, 9, 8, 7, 6, 5, 4, 3, 2, 1, 0));
    let head = (bytes.len() - 1) % 64 + 1;
    // SAFETY: `head` is between 1 and 64, and at most `bytes.len()`.
    let first = unsafe { load_to_end(bytes.as_ptr(), head) };
    let mut nearest = _mm512_xor_si512(first, braces); // has a zero byte if there is a brace
    let mut sum = _mm512_shuffle_epi8(first, turn);
    let (mut blocks, _) = bytes[head..].as_chunks::<64>();
    while !blocks.is_empty() {
        let now = blocks.len().min(BLOCKS);
        let (these, later) = blocks.split_at(now);
        sum = fold_512(sum, now);
        let mut other = _mm512_setzero_si512();
        if let [middle @ .., last] = these {
            for (i, block) in middle.iter().enumerate() {
                // SAFETY: this is an unaligned load of the 64 referenced bytes.
                let block = unsafe { _mm512_loadu_si512(block.as_ptr().cast()) };
                nearest = _mm512_min_epu8(nearest, _mm512_xor_si512(block, braces));
                other = _mm512_xor_si512(
                    other,
                    fold_512(_mm512_shuffle_epi8(block, turn), now - 1 - i),
                );
            }
            // SAFETY: as above.
            let block = unsafe { _mm512_loadu_si512(last.as_ptr().cast()) };
            nearest = _mm512_min_epu8(nearest, _mm512_xor_si512(block, braces));
            sum = _mm512_xor_si512(sum, _mm512_shuffle_epi8(block, turn));
        }
        sum = _mm512_xor_si512(sum, other);
        blocks = later;
    }
    let cut = load_aligned(&CUT_REVERSED);
    // Subtracting 48 also works with reversed lanes: reversal only changes the low four bits of an
    // index, which are zero in 48.
    let cut_above = _mm512_sub_epi8(cut, _mm512_set1_epi8(48));
    let products = _mm512_xor_si512(
        times_windows(
            _mm512_maskz_permutexvar_epi8(SIX_OF_EIGHT, cut, sum),
            load_aligned(&WINDOWS),
        ),
        times_windows(_mm512_maskz_permutexvar_epi8(UPPER_PIECES, cut_above, sum), windows_above()),
    );
    (quotient(products), _mm512_testn_epi8_mask(nearest, nearest) != 0)
}

#[inline]
#[target_feature(enable = "avx512f,vpclmulqdq")]
pub(super) fn fold_512(block: __m512i, distance: usize) -> __m512i {
    // SAFETY: these are the 16 aligned bytes of one entry.
    let by = unsafe { _mm_load_si128(FOLD_512.0[distance].as_ptr().cast()) };
    let by = _mm512_broadcast_i32x4(by);
    _mm512_xor_si512(
        _mm512_clmulepi64_epi128::<0x00>(block, by),
        _mm512_clmulepi64_epi128::<0x11>(block, by),
    )
}

// ---- many keys ----

/// Number of keys that are hashed together.
pub(super) const GROUP: usize = 16;

/// Maximum number of keys longer than 48 bytes in a group that [`middle_keys`] hashes. It spends
/// time on them too, and is only about a tenth faster per key than the single-key function.
const MAX_LONG_KEYS: u32 = 2;

#[target_feature(
    enable = "avx512f,avx512bw,avx512vl,avx512vbmi,avx512vbmi2,vpclmulqdq,bmi1,bmi2,lzcnt,popcnt"
)]
pub(super) fn slots_avx512(keys: &Keys<'_>, out: &mut [u16]) {
    let (bytes, starts, ends) = keys.parts();
    let (start_groups, start_rest) = starts.as_chunks::<GROUP>();
    let (end_groups, end_rest) = ends.as_chunks::<GROUP>();
    let (out_groups, out_rest) = out.as_chunks_mut::<GROUP>();
    for ((starts, ends), out) in start_groups.iter().zip(end_groups).zip(out_groups) {
        let lens = _mm512_sub_epi32(load_offsets(ends), load_offsets(starts));
        // SAFETY (both): `Keys` has checked that the ranges are inside `bytes`.
        let is_hashed = if any_above::<16>(lens) {
            unsafe { try_middle_group(bytes, starts, ends, lens, out) }
        } else {
            unsafe { try_short_group(bytes, starts, ends, lens, out) }
        };
        if !is_hashed {
            hash_one_by_one(bytes, starts, ends, out, slot_avx512);
        }
    }
    hash_one_by_one(bytes, start_rest, end_rest, out_rest, slot_avx512);
}

/// Hashes a group in which most keys have up to 48 bytes. Returns false without hashing anything if
/// many keys are longer, or if one is too close to the end of `bytes`.
///
/// # Safety
/// All keys must be inside `bytes`, and `lens` must hold their lengths.
#[inline]
#[target_feature(
    enable = "avx512f,avx512bw,avx512vl,avx512vbmi,avx512vbmi2,vpclmulqdq,bmi1,bmi2,lzcnt,popcnt"
)]
unsafe fn try_middle_group(
    bytes: &[u8],
    starts: &[u32; GROUP],
    ends: &[u32; GROUP],
    lens: __m512i,
    out: &mut [u16; GROUP],
) -> bool {
    let mut long = _mm512_cmpgt_epu32_mask(lens, _mm512_set1_epi32(48));
    if long.count_ones() > MAX_LONG_KEYS {
        return false;
    }
    // A 64-byte load from the start of any key must stay within `bytes`. Offsets are 32-bit, so no
    // key lies beyond 4 GiB.
    let Some(last_block) = u32::try_from(bytes.len()).unwrap_or(u32::MAX).checked_sub(64) else {
        return false;
    };
    if _mm512_cmpgt_epu32_mask(load_offsets(starts), _mm512_set1_epi32(last_block as i32)) != 0 {
        return false;
    }
    for line in 0..8 {
        let at = bytes.as_ptr().wrapping_add(starts[0] as usize + PREFETCH_DISTANCE + 64 * line);
        _mm_prefetch::<_MM_HINT_T0>(at.cast());
    }
    // SAFETY: the 64 bytes after each start are inside `bytes`, as checked above.
    unsafe { middle_keys(bytes, starts, ends, out) };
    while long != 0 {
        let i = long.trailing_zeros() as usize;
        out[i] = slot_avx512_general(&bytes[starts[i] as usize..ends[i] as usize]);
        long &= long - 1;
    }
    true
}

/// Hashes a group of keys of up to 16 bytes. Returns false without writing anything if they are far
/// apart or too close to the start of `bytes`, or if one has a `{`.
///
/// # Safety
/// All keys must be inside `bytes`, and `lens` must hold their lengths, none of which exceeds 16.
#[inline]
#[target_feature(
    enable = "avx512f,avx512bw,avx512vl,avx512vbmi,avx512vbmi2,vpclmulqdq,bmi1,bmi2,lzcnt,popcnt"
)]
unsafe fn try_short_group(
    bytes: &[u8],
    starts: &[u32; GROUP],
    ends: &[u32; GROUP],
    lens: __m512i,
    out: &mut [u16; GROUP],
) -> bool {
    // Distance from each start and end to the end of the last key in its group of four. All four
    // keys must fit in the 64 bytes before that end, and those bytes must lie within `bytes`.
    let ends_vector = load_offsets(ends);
    let last = _mm512_shuffle_epi32::<0xFF>(ends_vector);
    let distances = _mm512_max_epu32(
        _mm512_sub_epi32(last, load_offsets(starts)),
        _mm512_sub_epi32(last, ends_vector),
    );
    let is_near_start = _mm512_cmplt_epu32_mask(last, _mm512_set1_epi32(64)) != 0;
    if is_near_start || any_above::<64>(distances) {
        return false;
    }
    // SAFETY (both): checked by the comparisons above.
    if any_above::<12>(lens) {
        unsafe { short_keys::<16>(bytes, ends_vector, lens, ends, out) }
    } else {
        unsafe { short_keys::<12>(bytes, ends_vector, lens, ends, out) }
    }
}

#[inline]
#[target_feature(enable = "avx512f")]
fn load_offsets(offsets: &[u32; GROUP]) -> __m512i {
    // SAFETY: this is an unaligned load of the 64 referenced bytes.
    unsafe { _mm512_loadu_si512(offsets.as_ptr().cast()) }
}

#[inline]
#[target_feature(enable = "avx512f")]
pub(super) fn any_above<const N: i32>(values: __m512i) -> bool {
    _mm512_cmpgt_epu32_mask(values, _mm512_set1_epi32(N)) != 0
}

/// Hashes sixteen keys of up to `MAX` bytes, four per register. Returns false without writing
/// anything if one of them has a `{`.
///
/// # Safety
/// For each group of four keys, the 64 bytes before the end of the last one must be in `bytes` and
/// contain all four keys. Each length must be at most `MAX`, which is 12 or 16.
#[inline]
#[target_feature(
    enable = "avx512f,avx512bw,avx512vl,avx512vbmi,avx512vbmi2,vpclmulqdq,bmi1,bmi2,lzcnt"
)]
pub(super) unsafe fn short_keys<const MAX: usize>(
    bytes: &[u8],
    ends_vector: __m512i,
    lens: __m512i,
    ends: &[u32; GROUP],
    out: &mut [u16; GROUP],
) -> bool {
    const { assert!(MAX == 12 || MAX == 16) };
    // The distance of each byte from the end of its key, or 99 for bytes that must be zero. Each
    // key has a two-word lane. `place` fills the words with the key's first two pieces, and
    // `place_3` puts the third piece in the first word.
    let place = lanes([0, 1, 2, 3, 4, 5, 99, 99, 6, 7, 8, 9, 10, 11, 99, 99]);
    let place_3 = lanes([12, 13, 14, 15, 99, 99, 99, 99, 99, 99, 99, 99, 99, 99, 99, 99]);
    let windows = _mm512_broadcast_i32x4(_mm_set_epi64x(
        const { window(48) } as i64,
        const { window(0) } as i64,
    ));
    let window_3 = _mm512_set1_epi64(const { window(96) } as i64);
    let braces = _mm512_set1_epi8(b'{' as i8);
    // Position of the last byte of each key in the 64 bytes before the end of its group. Only six
    // bits are used below, so the differences may be negative.
    let last = _mm512_shuffle_epi32::<0xFF>(ends_vector);
    let tails = _mm512_sub_epi32(_mm512_sub_epi32(ends_vector, last), _mm512_set1_epi32(1));

    let mut nearest = _mm512_set1_epi8(-1);
    let mut quotients = _mm512_setzero_si512();
    let ends = force_load(ends);
    for i in 0..4 {
        // SAFETY: the caller guarantees that these 64 bytes are in `bytes`.
        let block =
            unsafe { _mm512_loadu_si512(bytes.as_ptr().add(ends[4 * i + 3] as usize - 64).cast()) };
        let spread = load_aligned(&SPREAD[i]);
        let len = _mm512_permutexvar_epi8(spread, lens);
        let tail = _mm512_permutexvar_epi8(spread, tails);
        let pieces = _mm512_maskz_permutexvar_epi8(
            _mm512_cmpgt_epu8_mask(len, place),
            _mm512_sub_epi8(tail, place),
            block,
        );
        nearest = _mm512_min_epu8(nearest, _mm512_xor_si512(pieces, braces));
        let mut products = times_windows(pieces, windows);
        if MAX > 12 {
            let third = _mm512_maskz_permutexvar_epi8(
                _mm512_cmpgt_epu8_mask(len, place_3),
                _mm512_sub_epi8(tail, place_3),
                block,
            );
            nearest = _mm512_min_epu8(nearest, _mm512_xor_si512(third, braces));
            products =
                _mm512_xor_si512(products, _mm512_clmulepi64_epi128::<0x00>(third, window_3));
        }
        // The low word of each lane collects the quotients of four keys, with the latest in the
        // lowest bits.
        quotients = _mm512_shldi_epi64::<16>(quotients, products);
    }
    if _mm512_testn_epi8_mask(nearest, nearest) != 0 {
        return false;
    }
    let crcs = _mm512_ternarylogic_epi64::<0x96>(
        quotients,
        _mm512_slli_epi16::<5>(quotients),
        _mm512_slli_epi16::<12>(quotients),
    );
    let slots = _mm512_and_si512(crcs, _mm512_set1_epi16((SLOTS - 1) as i16));
    let slots = _mm512_castsi512_si256(_mm512_permutexvar_epi16(load_aligned(&IN_ORDER), slots));
    // SAFETY: this is an unaligned store to the 32 bytes of `out`.
    unsafe { _mm256_storeu_si256(out.as_mut_ptr().cast(), slots) };
    true
}

#[inline]
#[target_feature(enable = "avx512f")]
pub(super) fn lanes(bytes: [i8; 16]) -> __m512i {
    // SAFETY: this reads the 16 bytes of the array.
    _mm512_broadcast_i32x4(unsafe { _mm_loadu_si128(bytes.as_ptr().cast()) })
}

/// Table i picks the i-th group of four from sixteen 32-bit values, and broadcasts each value's low
/// byte across one 128-bit lane.
pub(super) static SPREAD: [Aligned<u8, 64>; 4] = [spread(0), spread(1), spread(2), spread(3)];

pub(super) const fn spread(four: u8) -> Aligned<u8, 64> {
    let mut all = [0u8; 64];
    let mut i = 0;
    while i < 64 {
        all[i] = 16 * four + 4 * (i / 16) as u8;
        i += 1;
    }
    Aligned(all)
}

/// Restores the order of the keys: key 4 f + l of [`short_keys`] is in lane l, 16-bit word 3 - f.
pub(super) static IN_ORDER: Aligned<u16, 32> = Aligned({
    let mut all = [0u16; 32];
    let mut key = 0;
    while key < GROUP {
        all[key] = (8 * (key % 4) + 3 - key / 4) as u16;
        key += 1;
    }
    all
});

/// Hashes sixteen keys without branching on their length or tag. The slot is unspecified for keys
/// longer than 48 bytes.
///
/// # Safety
/// For each key, the 64 bytes from its start must be in `bytes`.
#[inline]
#[target_feature(
    enable = "avx512f,avx512bw,avx512vl,avx512vbmi,avx512vbmi2,vpclmulqdq,bmi1,bmi2,lzcnt,popcnt"
)]
pub(super) unsafe fn middle_keys(
    bytes: &[u8],
    starts: &[u32; GROUP],
    ends: &[u32; GROUP],
    out: &mut [u16; GROUP],
) {
    let starts = force_load(starts);
    let ends = force_load(ends);
    // The low word of each lane collects the quotients of four keys, with the latest in the lowest
    // bits. This is a macro, because a function would not be inlined.
    macro_rules! four {
        ($first:expr) => {{
            let mut gathered = _mm512_setzero_si512();
            for i in $first..$first + 4 {
                let (start, len) = (starts[i], ends[i] - starts[i]);
                // SAFETY: guaranteed by the caller.
                let block =
                    unsafe { _mm512_loadu_si512(bytes.as_ptr().add(start as usize).cast()) };
                let live = _bzhi_u64(u64::MAX, len);
                let open = _mm512_cmpeq_epi8_mask(block, _mm512_set1_epi8(b'{' as i8));
                let close = _mm512_cmpeq_epi8_mask(block, _mm512_set1_epi8(b'}' as i8));
                let hashed = hashed_bytes(live, open & live, close & live);
                gathered = _mm512_shldi_epi64::<16>(gathered, products::<false>(block, hashed));
            }
            gathered
        }};
    }
    let reorder = _mm_setr_epi8(6, 7, 4, 5, 2, 3, 0, 1, 14, 15, 12, 13, 10, 11, 8, 9);
    for (first, out) in [0, 8].into_iter().zip(out.as_chunks_mut::<8>().0) {
        // XOR the low words of all lanes, eight keys at a time.
        let words = _mm512_unpacklo_epi64(four!(first), four!(first + 4));
        let half =
            _mm256_xor_si256(_mm512_castsi512_si256(words), _mm512_extracti64x4_epi64::<1>(words));
        let q = _mm_xor_si128(_mm256_castsi256_si128(half), _mm256_extracti128_si256::<1>(half));
        let crcs =
            _mm_ternarylogic_epi64::<0x96>(q, _mm_slli_epi16::<5>(q), _mm_slli_epi16::<12>(q));
        let slots =
            _mm_shuffle_epi8(_mm_and_si128(crcs, _mm_set1_epi16((SLOTS - 1) as i16)), reorder);
        // SAFETY: this is an unaligned store to the 16 bytes of `out`.
        unsafe { _mm_storeu_si128(out.as_mut_ptr().cast(), slots) };
    }
}
