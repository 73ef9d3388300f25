//! Arithmetic and tables for the carry-less multiplication kernels.
//!
//! A key is a polynomial M over GF(2) with its first bit as the highest power. Its CRC is M x^16
//! mod P, where P = x^16 + x^12 + x^5 + 1. If q is the quotient of that division (the CRC
//! quotient), the remainder is M x^16 - q P. Since the CRC is its lowest 16 bits, only the lowest
//! 16 bits of q matter, and `crc = q ^ q << 5 ^ q << 12`. Each bit of q is a sum of products of
//! bits of M and bits of the power series x^16 / P. A single 64-bit carry-less multiplication
//! computes all these sums for 48 bits of M, in bits 48 to 63 of the product (see [`window`]).
//!
//! A key is therefore split into independent six-byte pieces. Each is multiplied by the constant
//! for its distance from the end of the key, and the sum of the products only needs a few shifts.
//! Leading zero bytes have no effect, so keys are right-aligned.
//!
//! Longer keys are folded first: 16 bytes at a distance of d bits from the end are replaced by the
//! products of their halves with x^(d + 64) mod P and x^d mod P, which are congruent and d bits
//! closer to the end.

use super::{SLOTS, portable::POLY};

/// Returns the multiplier for the six bytes that end `p` bits before the end of the key. If s_i is
/// the coefficient of x^-i in x^16 / P, bit t is s_(p + 48 - t), so that bit 48 + j of the product
/// with a 48-bit piece is bit j of the quotient.
pub(super) const fn window(p: usize) -> u64 {
    let mut k = 0u64;
    let mut r = POLY; // the remainder after s_0 = 1
    let mut i = 0;
    let mut s = 1u64;
    while i < p + 48 {
        if p + 48 - i < 64 {
            k |= s << (p + 48 - i);
        }
        s = (r >> 15) as u64;
        r = r << 1 ^ if s == 1 { POLY } else { 0 };
        i += 1;
    }
    k
}

/// Multipliers for the last 96 bytes of a key, starting at its end.
pub(super) static WINDOWS: Aligned<u64, 16> = Aligned({
    let mut all = [0; 16];
    let mut i = 0;
    while i < 16 {
        all[i] = window(48 * i);
        i += 1;
    }
    all
});

#[repr(C, align(64))]
pub(super) struct Aligned<T, const N: usize>(pub [T; N]);

/// Number of blocks that are folded together, each with its own constant, before their sum is
/// carried over to the next group. It is small enough for the compiler to unroll the loop.
pub(super) const UNROLLED: usize = 8;

/// Returns `[x^(d BITS) mod P, x^(d BITS + 64) mod P]` for each `d` below `N`.
pub(super) const fn folds<const BITS: usize, const N: usize>() -> [[u64; 2]; N] {
    const fn times_x_to(mut r: u16, mut bits: usize) -> u16 {
        while bits > 0 {
            r = r << 1 ^ if r & 0x8000 == 0 { 0 } else { POLY };
            bits -= 1;
        }
        r
    }
    let mut all = [[0; 2]; N];
    let mut power = 1;
    let mut d = 0;
    while d < N {
        all[d] = [power as u64, times_x_to(power, 64) as u64];
        power = times_x_to(power, BITS);
        d += 1;
    }
    all
}
pub(super) static FOLD_BYTES: Aligned<[u64; 2], { 32 * UNROLLED + 1 }> =
    Aligned(folds::<8, { 32 * UNROLLED + 1 }>());

/// Computes the slot from the low 16 bits of the CRC quotient.
#[inline(always)]
pub(super) fn slot_of_quotient(q: u64) -> u16 {
    (q ^ q << 5 ^ q << 12) as u16 & (SLOTS - 1)
}

/// Returns the distance from the end of the key of byte `at` in a register that holds the key's
/// pieces. Piece i is in the i-th 64-bit word, with its last byte lowest. Bytes 6 and 7 of each
/// word are unused.
pub(super) const fn from_end(at: usize) -> usize {
    at / 8 * 6 + at % 8
}

/// Row n is the shuffle mask that splits the n bytes at the start of a register into the first two
/// pieces, and zeroes the rest. The next table does the same for the third piece. Pieces are
/// counted from the end of the key.
pub(super) static CUT_SHORT: Aligned<[u8; 16], 17> = Aligned(short_cuts(0));

pub(super) static CUT_SHORT_THIRD: Aligned<[u8; 16], 17> = Aligned(short_cuts(12));

pub(super) const fn short_cuts(skip: usize) -> [[u8; 16]; 17] {
    let mut all = [[0x80; 16]; 17];
    let mut n = 0;
    while n <= 16 {
        let mut i = 0;
        while i < 16 {
            if i % 8 < 6 && skip + from_end(i) < n {
                all[n][i] = (n - 1 - skip - from_end(i)) as u8;
            }
            i += 1;
        }
        n += 1;
    }
    all
}

/// Shuffle masks that reverse the first `n` bytes of a block and zero the others. The mask for `n`
/// starts at offset `16 - n`.
pub(super) static REVERSE: Aligned<u8, 32> = Aligned({
    let mut all = [0x80; 32];
    let mut i = 0;
    while i < 16 {
        all[i] = 15 - i as u8;
        i += 1;
    }
    all
});

/// Row n (8 to 16) is the shuffle mask that reassembles an n-byte key from a register holding its
/// first and last eight bytes.
pub(super) static JOIN: Aligned<[u8; 16], 17> = Aligned({
    let mut all = [[0x80; 16]; 17];
    let mut n = 8;
    while n <= 16 {
        let mut i = 0;
        while i < n {
            all[n][i] = if i < 8 { i } else { i + 16 - n } as u8;
            i += 1;
        }
        n += 1;
    }
    all
});

/// Row n (8 to 16) holds two shuffle masks for a register with the first and last eight bytes of an
/// n-byte key, as in [`JOIN`]. The first mask extracts the first two pieces, and the second
/// extracts the third.
pub(super) static CUT_JOINED: Aligned<[[u8; 16]; 2], 17> = Aligned({
    let mut all = [[[0x80; 16]; 2]; 17];
    let mut n = 8;
    while n <= 16 {
        let mut i = 0;
        while i < 16 {
            let cuts = [CUT_SHORT.0[n][i], CUT_SHORT_THIRD.0[n][i]];
            let mut k = 0;
            while k < 2 {
                if cuts[k] < 16 {
                    all[n][k][i] = JOIN.0[n][cuts[k] as usize];
                }
                k += 1;
            }
            i += 1;
        }
        n += 1;
    }
    all
});

/// Masks that keep some bytes of a register and zero the others. To keep the first `n` of 16 bytes,
/// load the mask at index `80 - n`. To keep the last `n` bytes of a register of 16 or 32 bytes,
/// load the mask that ends at index `32 + n`.
pub(super) static EDGES: Aligned<u8, 96> = Aligned({
    let mut all = [0; 96];
    let mut i = 32;
    while i < 80 {
        all[i] = 0xFF;
        i += 1;
    }
    all
});
