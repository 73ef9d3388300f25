//! Kernels for 64-bit ARM. Single keys use carry-less multiplication as in
//! [`pieces`](super::pieces); batches use `lookup`.

mod lookup_128;

use std::arch::aarch64::*;
use std::arch::is_aarch64_feature_detected;

use super::kernel::{self, Candidate, Kernel};
use super::pieces::*;
use super::short::{self, Short};
use super::{hash_tag, tag};

/// The kernels, from slowest to fastest. The first one runs on every machine.
pub(super) static CANDIDATES: [Candidate; 2] = [
    kernel::FALLBACK,
    Candidate {
        kernel: Kernel::new(
            "pmull",
            "128-bit carry-less multiplication for one key; batches by tables in registers: NEON, \
             PMULL",
            // SAFETY (both): a kernel is only selected if the processor has the features for which
            // its functions are compiled.
            |key| unsafe { slot_pmull(key) },
            |keys, out| unsafe { lookup_128::slots(keys, out) },
        ),
        features: || {
            vec![
                ("neon", is_aarch64_feature_detected!("neon")),
                ("pmull", is_aarch64_feature_detected!("pmull")),
                ("aes", is_aarch64_feature_detected!("aes")),
            ]
        },
        in_bounds: kernel::in_bounds,
    },
];

/// Returns the slot of a key. Handles keys of up to sixteen bytes without a brace inline, and
/// delegates the rest to the functions below.
#[target_feature(enable = "neon,aes")]
fn slot_pmull(key: &[u8]) -> u16 {
    if key.len() < 8 {
        let word = short::load_word(key);
        let brace = tag::equal_bytes(word, b'{') != 0;
        return if brace {
            slot_pmull_general(key)
        } else {
            slot_of_quotient(quotient_of_sixteen(0, word))
        };
    }
    let len = key.len().min(16);
    // SAFETY: both loads read eight bytes of the key, which has at least eight.
    let both = unsafe { vcombine_u8(vld1_u8(key.as_ptr()), vld1_u8(key.as_ptr().add(len - 8))) };
    if match_mask(both, b'{') != 0 {
        return slot_pmull_braced(key, both);
    }
    if key.len() > 16 {
        return slot_pmull_general(key);
    }
    let [cut, cut_third] = &CUT_JOINED.0[len];
    slot_of_quotient(quotient_of_pieces(
        vqtbl1q_u8(both, table(cut)),
        vqtbl1q_u8(both, table(cut_third)),
    ))
}

#[inline]
#[target_feature(enable = "neon")]
fn table(row: &[u8; 16]) -> uint8x16_t {
    // SAFETY: this reads the 16 bytes of the row.
    unsafe { vld1q_u8(row.as_ptr()) }
}

/// Returns a mask with one nibble per byte of `block`, set where the byte equals `byte`.
#[inline]
#[target_feature(enable = "neon")]
fn match_mask(block: uint8x16_t, byte: u8) -> u64 {
    let hits = vreinterpretq_u16_u8(vceqq_u8(block, vdupq_n_u8(byte)));
    vget_lane_u64::<0>(vreinterpret_u64_u8(vshrn_n_u16::<4>(hits)))
}

/// Returns the slot of a key that is at least eight bytes long and has a brace in its first sixteen
/// bytes. `both` holds the first and last eight bytes of that prefix, which overlap if the key is
/// shorter. Tags that end within the prefix take the same path for all lengths, because a branch on
/// the length would often be mispredicted.
#[inline(never)]
#[target_feature(enable = "neon,aes")]
fn slot_pmull_braced(key: &[u8], both: uint8x16_t) -> u16 {
    let block = vqtbl1q_u8(both, table(&JOIN.0[key.len().min(16)]));
    let open = match_mask(block, b'{');
    let through = open ^ open.wrapping_sub(1);
    let close = match_mask(block, b'}') & !through;
    let start = open.trailing_zeros() as usize / 4 + 1;
    let end = close.trailing_zeros() as usize / 4;
    if close == 0 || start == end {
        return slot_pmull_general(key);
    }
    // SAFETY: `REVERSE` has 32 bytes and `EDGES` has 96. The offsets are at most 16 and 80, so both
    // 16-byte loads are in bounds.
    let (order, kept) = unsafe {
        (
            vld1q_u8(REVERSE.0.as_ptr().add(16 - (end & 15))),
            vld1q_u8(EDGES.0.as_ptr().add(80 - (end.wrapping_sub(start) & 15))),
        )
    };
    slot_of_quotient(quotient_of_reversed(vandq_u8(vqtbl1q_u8(block, order), kept)))
}

/// The general path: returns the slot for a key of any length.
#[inline(never)]
#[target_feature(enable = "neon,aes")]
fn slot_pmull_general(key: &[u8]) -> u16 {
    if key.len() > 16 {
        let (q, brace) = fold(key);
        if !brace {
            return slot_of_quotient(q);
        }
    }
    // If `fold` found a brace, its result must be discarded. This is rare: most long keys either
    // have no tag or have one in the first sixteen bytes, which `slot_pmull_braced` handles.
    let part = hash_tag(key);
    slot_of_quotient(match Short::of(part) {
        Some(Short::One(word)) => quotient_of_sixteen(0, word),
        Some(Short::Two(high, low)) => quotient_of_sixteen(high, low),
        None => fold(part).0,
    })
}

/// Returns the CRC quotient of sixteen bytes. The last byte of the key is the lowest one in `low`.
#[inline]
#[target_feature(enable = "neon,aes")]
fn quotient_of_sixteen(high: u64, low: u64) -> u64 {
    quotient_of_reversed(vreinterpretq_u8_u64(vcombine_u64(vcreate_u64(low), vcreate_u64(high))))
}

/// Returns the CRC quotient of the sixteen bytes in a register, by splitting them into pieces of
/// six, six and four bytes.
#[inline]
#[target_feature(enable = "neon,aes")]
fn quotient_of_reversed(bytes: uint8x16_t) -> u64 {
    let cut = [0, 1, 2, 3, 4, 5, 255, 255, 6, 7, 8, 9, 10, 11, 255, 255];
    quotient_of_pieces(vqtbl1q_u8(bytes, table(&cut)), vextq_u8::<12>(bytes, vdupq_n_u8(0)))
}

/// Returns the CRC quotient of three pieces, two in `pieces` and one in `third`. It is found in
/// bits 48 to 63 of the sum of their products.
#[inline]
#[target_feature(enable = "neon,aes")]
fn quotient_of_pieces(pieces: uint8x16_t, third: uint8x16_t) -> u64 {
    let windows = &WINDOWS.0;
    let sum =
        veorq_u8(products(pieces, [windows[0], windows[1]]), products(third, [windows[2], 0]));
    vgetq_lane_u64::<0>(vreinterpretq_u64_u8(sum)) >> 48
}

/// Returns the sum of two products: lower half times lower half, and upper half times upper half.
#[inline]
#[target_feature(enable = "neon,aes")]
fn products(bytes: uint8x16_t, by: [u64; 2]) -> uint8x16_t {
    let bytes = vreinterpretq_p64_u8(bytes);
    // SAFETY: this reads the 16 bytes of the array.
    let by = unsafe { vld1q_p64(by.as_ptr()) };
    veorq_u8(
        vreinterpretq_u8_p128(vmull_p64(vgetq_lane_p64::<0>(bytes), vgetq_lane_p64::<0>(by))),
        vreinterpretq_u8_p128(vmull_high_p64(bytes, by)),
    )
}

/// Returns the CRC quotient of a slice longer than sixteen bytes, and whether it contains a `{`.
/// Computes both in one pass, because a separate search for the tag would cost as much as the hash.
#[inline]
#[target_feature(enable = "neon,aes")]
fn fold(bytes: &[u8]) -> (u64, bool) {
    let turn = table(&std::array::from_fn(|i| 15 - i as u8));
    let braces = vdupq_n_u8(b'{');
    let Some(last) = bytes.last_chunk::<16>() else { return (0, true) };
    let left = (bytes.len() - 1) % 16 + 1;
    let (blocks, _) = bytes[..bytes.len() - left].as_chunks::<16>();
    // SAFETY: `left` is at most 16, so this only reads from the first 48 of the 96 bytes.
    let kept = unsafe { vld1q_u8(EDGES.0.as_ptr().add(16 + left)) };
    let last = table(last);
    let mut hits = vceqq_u8(last, braces);
    let mut sum = vdupq_n_u8(0);
    let (first, more) = blocks.as_rchunks::<UNROLLED>();
    for blocks in std::iter::once(first).chain(more.iter().map(|group| group.as_slice())) {
        sum = products(sum, FOLD_BYTES.0[16 * blocks.len()]);
        for (i, block) in blocks.iter().enumerate() {
            let block = table(block);
            hits = vorrq_u8(hits, vceqq_u8(block, braces));
            let behind = 16 * (blocks.len() - 1 - i) + left;
            sum = veorq_u8(sum, products(vqtbl1q_u8(block, turn), FOLD_BYTES.0[behind]));
        }
    }
    sum = veorq_u8(sum, vqtbl1q_u8(vandq_u8(last, kept), turn));
    (quotient_of_reversed(sum), vmaxvq_u8(hits) != 0)
}
