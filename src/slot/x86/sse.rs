//! Kernels with 128-bit registers, and helpers shared with the wider kernels.

use std::arch::x86_64::*;
use std::convert::identity;

use super::super::kernel::{Keys, hash_one_by_one};
use super::super::short::{self, Short};
use super::super::{hash_tag, tag};
use super::*;

/// Generates `$slot`, which returns the slot of a key, and its helper `$braced` for keys of at
/// least eight bytes with a `{` in the first sixteen. All keys that these two cannot hash fall back
/// to `$more`.
macro_rules! single {
    ($slot:ident, $braced:ident, $more:ident, $features:literal) => {
        #[target_feature(enable = $features)]
        pub(super) fn $slot(key: &[u8]) -> u16 {
            if key.len() < 8 {
                let word = short::load_word(key);
                let brace = tag::equal_bytes(word, b'{') != 0;
                return if brace { $more(key) } else { slot_of_quotient(quotient_of_eight(word)) };
            }
            let len = key.len().min(16);
            // SAFETY: both loads read eight bytes of the key, which has at least eight.
            let both = unsafe {
                let first = key.as_ptr();
                let last = first.add(len - 8);
                _mm_unpacklo_epi64(_mm_loadl_epi64(first.cast()), _mm_loadl_epi64(last.cast()))
            };
            if match_mask(both, b'{') != 0 {
                return $braced(key, both);
            }
            if key.len() > 16 {
                return $more(key);
            }
            // SAFETY: this is one of the 17 rows, aligned to 16 bytes.
            let [cut, cut_third] = unsafe {
                let row = CUT_JOINED.0.as_ptr().add(len).cast();
                [_mm_load_si128(row), _mm_load_si128(row.add(1))]
            };
            let pieces = _mm_shuffle_epi8(both, cut);
            let third = _mm_shuffle_epi8(both, cut_third);
            slot_of_quotient(quotient_of_pieces(pieces, third))
        }

        #[inline(never)]
        #[target_feature(enable = $features)]
        pub(super) fn $braced(key: &[u8], both: __m128i) -> u16 {
            match quotient_near_tag(key, both) {
                Some(q) => slot_of_quotient(q),
                None => $more(key),
            }
        }
    };
}

single!(slot_pclmul, slot_pclmul_braced, slot_pclmul_general, "pclmulqdq,ssse3,sse4.1");

#[target_feature(enable = "pclmulqdq,ssse3,sse4.1")]
pub(super) fn slots_pclmul(keys: &Keys<'_>, out: &mut [u16]) {
    let (bytes, starts, ends) = keys.parts();
    hash_one_by_one(bytes, starts, ends, out, slot_pclmul);
}

/// Returns a bit mask of the positions that hold `byte`.
#[inline]
#[target_feature(enable = "sse2")]
pub(super) fn match_mask(block: __m128i, byte: u8) -> u32 {
    _mm_movemask_epi8(_mm_cmpeq_epi8(block, _mm_set1_epi8(byte as i8))) as u32
}

/// Returns the CRC quotient of the tag if it ends in the first sixteen bytes of the key. The key
/// has at least eight bytes. `both` contains its first eight bytes, followed by the next eight or,
/// if the key is shorter than sixteen bytes, by its last eight. All lengths take the same path,
/// because a branch on the length would often be mispredicted.
#[inline]
#[target_feature(enable = "pclmulqdq,ssse3,sse4.1")]
pub(super) fn quotient_near_tag(key: &[u8], both: __m128i) -> Option<u64> {
    // SAFETY: this is one of the 17 rows, aligned to 16 bytes.
    let join = unsafe { _mm_load_si128(JOIN.0.as_ptr().add(key.len().min(16)).cast()) };
    let block = _mm_shuffle_epi8(both, join);
    let open = match_mask(block, b'{');
    let through = open ^ open.wrapping_sub(1);
    let close = match_mask(block, b'}') & !through;
    let start = open.trailing_zeros() + 1;
    let end = close.trailing_zeros();
    if close == 0 || start == end {
        return None;
    }
    // SAFETY: `REVERSE` has 32 bytes and `EDGES` has 96. The offsets are at most 16 and 80, so both
    // 16-byte loads are in bounds.
    let (order, kept) = unsafe {
        (
            _mm_loadu_si128(REVERSE.0.as_ptr().add(16 - (end as usize & 15)).cast()),
            _mm_loadu_si128(EDGES.0.as_ptr().add(80 - ((end - start) as usize & 15)).cast()),
        )
    };
    Some(quotient_of_sixteen(_mm_and_si128(_mm_shuffle_epi8(block, order), kept)))
}

/// The general path: returns the slot for a key of any length.
#[inline(never)]
#[target_feature(enable = "pclmulqdq,ssse3,sse4.1")]
pub(super) fn slot_pclmul_general(key: &[u8]) -> u16 {
    if key.len() > 16 {
        let (q, brace) = fold_128(key);
        if !brace {
            return slot_of_quotient(q);
        }
    }
    // If the key has a tag, the work so far was wasted. This is rare: most long keys have no tag,
    // or one near their start, which `quotient_near_tag` has already handled.
    let part = tag_sse(key);
    slot_of_quotient(if part.len() > 16 { fold_128(part).0 } else { quotient_of_short(part) })
}

#[inline]
#[target_feature(enable = "sse2")]
pub(super) fn tag_sse(key: &[u8]) -> &[u8] {
    if key.len() < 16 {
        return hash_tag(key);
    }
    match find_sse(key, b'{') {
        None => key,
        Some(open) => {
            let rest = &key[open + 1..];
            let close = if rest.len() < 16 { tag::find(rest, b'}') } else { find_sse(rest, b'}') };
            match close {
                Some(len) if len > 0 => &rest[..len],
                _ => key,
            }
        }
    }
}

/// Returns the index of the first occurrence of `byte`. `bytes` must be at least 16 bytes long.
#[inline]
#[target_feature(enable = "sse2")]
pub(super) fn find_sse(bytes: &[u8], byte: u8) -> Option<usize> {
    let places = |block: &[u8; 16]| {
        // SAFETY: this is an unaligned load of the 16 referenced bytes.
        match_mask(unsafe { _mm_loadu_si128(block.as_ptr().cast()) }, byte)
    };
    let (blocks, rest) = bytes.as_chunks::<16>();
    for (i, block) in blocks.iter().enumerate() {
        let mask = places(block);
        if mask != 0 {
            return Some(16 * i + mask.trailing_zeros() as usize);
        }
    }
    if rest.is_empty() {
        return None;
    }
    let mask = places(bytes.last_chunk()?);
    (mask != 0).then(|| bytes.len() - 16 + mask.trailing_zeros() as usize)
}

/// Returns the CRC quotient of up to sixteen bytes.
#[inline]
#[target_feature(enable = "pclmulqdq,ssse3,sse4.1")]
pub(super) fn quotient_of_short(bytes: &[u8]) -> u64 {
    match Short::of(bytes) {
        Some(Short::One(word)) => quotient_of_eight(word),
        Some(Short::Two(high, low)) => quotient_of_sixteen(_mm_set_epi64x(high as i64, low as i64)),
        None => 0,
    }
}

/// Returns the CRC quotient of eight bytes. The last byte of the key is the lowest one in `word`.
#[inline]
#[target_feature(enable = "pclmulqdq,ssse3,sse4.1")]
pub(super) fn quotient_of_eight(word: u64) -> u64 {
    // Multiply the last six bytes and the first two bytes separately.
    let windows = windows_at(0);
    quotient_of_products(_mm_xor_si128(
        _mm_clmulepi64_si128::<0x00>(_mm_cvtsi64_si128((word << 16 >> 16) as i64), windows),
        _mm_clmulepi64_si128::<0x10>(_mm_cvtsi64_si128((word >> 48) as i64), windows),
    ))
}

/// Returns the CRC quotient of sixteen bytes. The last byte of the key is the lowest one in the
/// register.
#[inline]
#[target_feature(enable = "pclmulqdq,ssse3,sse4.1")]
pub(super) fn quotient_of_sixteen(sum: __m128i) -> u64 {
    // Three pieces of six, six and four bytes.
    let pieces = _mm_shuffle_epi8(sum, cut_reversed());
    quotient_of_pieces(pieces, _mm_srli_si128::<12>(sum))
}

/// Returns the shuffle mask that puts the six lowest bytes of a register into its lower half, and
/// the next six into its upper half.
#[inline]
#[target_feature(enable = "sse2")]
pub(super) fn cut_reversed() -> __m128i {
    _mm_setr_epi8(0, 1, 2, 3, 4, 5, -1, -1, 6, 7, 8, 9, 10, 11, -1, -1)
}

/// Returns the CRC quotient of three pieces: two in `pieces` and one in `third`.
#[inline]
#[target_feature(enable = "pclmulqdq,sse2")]
pub(super) fn quotient_of_pieces(pieces: __m128i, third: __m128i) -> u64 {
    let windows = windows_at(0);
    quotient_of_products(_mm_xor_si128(
        _mm_xor_si128(
            _mm_clmulepi64_si128::<0x00>(pieces, windows),
            _mm_clmulepi64_si128::<0x11>(pieces, windows),
        ),
        _mm_clmulepi64_si128::<0x00>(third, windows_at(2)),
    ))
}

/// Loads two multipliers from memory. Left to itself, the compiler would use immediates, which is
/// slower.
#[inline]
#[target_feature(enable = "sse2")]
pub(super) fn windows_at(first: usize) -> __m128i {
    let windows: &[u64; 2] = force_load(&WINDOWS).0[first..].first_chunk().unwrap_or(&[0; 2]);
    // SAFETY: this is an unaligned load of the 16 referenced bytes.
    unsafe { _mm_loadu_si128(windows.as_ptr().cast()) }
}

/// Returns the CRC quotient, which is in bits 48 to 63 of the sum of all products.
#[inline]
#[target_feature(enable = "sse2")]
pub(super) fn quotient_of_products(products: __m128i) -> u64 {
    (_mm_cvtsi128_si64(products) as u64) >> 48
}

/// Generates a function that returns the CRC quotient of a key longer than one register, and
/// whether the key contains a `{`. Both are computed in one pass, because a separate search for the
/// tag would cost as much as the hash.
macro_rules! fold {
    (
        $(#[$attribute:meta])* fn $name:ident: $width:literal, $finish:ident,
        $load:ident $splat:ident $zero:ident $eq:ident $and:ident $or:ident $xor:ident $turn:ident
        $clmul:ident $any:ident $same:ident
    ) => {
        $(#[$attribute])*
        pub(super) fn $name(bytes: &[u8]) -> (u64, bool) {
            let braces = $splat(b'{' as i8);
            let turn = $same(_mm_setr_epi8(15, 14, 13, 12, 11, 10, 9, 8, 7, 6, 5, 4, 3, 2, 1, 0));
            let fold = |block, bytes: usize| {
                // SAFETY: these are the 16 aligned bytes of one entry.
                let by = $same(unsafe { _mm_load_si128(FOLD_BYTES.0[bytes].as_ptr().cast()) });
                $xor($clmul::<0x00>(block, by), $clmul::<0x11>(block, by))
            };
            // Split the input into full blocks and a tail of 1 to $width bytes.
            let Some(last) = bytes.last_chunk::<$width>() else { return (0, true) };
            let left = (bytes.len() - 1) % $width + 1;
            let (blocks, _) = bytes[..bytes.len() - left].as_chunks::<$width>();
            // SAFETY: both loads read $width bytes. The first reads all of `last`. The second ends
            // at index `32 + left` of the 96 bytes in `EDGES`, and `left` is at most $width.
            let (last, kept) = unsafe {
                ($load(last.as_ptr().cast()), $load(EDGES.0.as_ptr().add(32 - $width + left).cast()))
            };
            let mut hits = $eq(last, braces);
            let mut sum = $zero();
            let mut add = |block: &[u8; $width], blocks_behind: usize| {
                // SAFETY: this is an unaligned load of the referenced bytes.
                let block = unsafe { $load(block.as_ptr().cast()) };
                hits = $or(hits, $eq(block, braces));
                fold($turn(block, turn), blocks_behind * $width + left)
            };
            let (first, more) = blocks.split_at(blocks.len() % UNROLLED);
            for (i, block) in first.iter().enumerate() {
                sum = $xor(sum, add(block, first.len() - 1 - i));
            }
            for blocks in more.as_chunks::<UNROLLED>().0 {
                sum = fold(sum, UNROLLED * $width);
                for (i, block) in blocks.iter().enumerate() {
                    sum = $xor(sum, add(block, UNROLLED - 1 - i));
                }
            }
            sum = $xor(sum, $turn($and(last, kept), turn));
            ($finish(sum), $any(hits) != 0)
        }
    };
}

// With only one lane, there is nothing to broadcast.
fold! {
    #[inline]
    #[target_feature(enable = "pclmulqdq,ssse3,sse4.1")]
    fn fold_128: 16, quotient_of_sixteen,
    _mm_loadu_si128 _mm_set1_epi8 _mm_setzero_si128 _mm_cmpeq_epi8 _mm_and_si128 _mm_or_si128 _mm_xor_si128
    _mm_shuffle_epi8 _mm_clmulepi64_si128 _mm_movemask_epi8 identity
}

pub(super) use {fold, single};
