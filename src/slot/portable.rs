//! Table-driven CRC16/XMODEM in safe code that runs on every machine. The other kernels derive
//! their constants from the same tables and polynomial.

use super::{SLOTS, hash_tag, short::Short};

/// The polynomial x^16 + x^12 + x^5 + 1, with the leading term implicit.
pub(super) const POLY: u16 = 0x1021;

/// Computes CRC16/XMODEM bit by bit. This is the reference implementation that all kernels are
/// tested against.
///
/// redis: crc16.c crc16 @7.0.15
pub fn crc16_bitwise(bytes: &[u8]) -> u16 {
    let mut crc = 0u16;
    for &byte in bytes {
        crc ^= u16::from(byte) << 8;
        for _ in 0..8 {
            crc = if crc & 0x8000 == 0 { crc << 1 } else { crc << 1 ^ POLY };
        }
    }
    crc
}

/// Number of bytes processed per step.
const STRIDE: usize = 16;

/// `TABLES[n][b]` is the CRC of the byte `b` followed by `n` zero bytes. The CRC is linear, so for
/// up to 16 bytes it is the XOR of one entry per byte. These look-ups are independent of each
/// other, and the 8 KiB fit into the L1 cache.
static TABLES: [[u16; 256]; STRIDE] = tables();

pub(super) const fn tables() -> [[u16; 256]; STRIDE] {
    let mut all = [[0u16; 256]; STRIDE];
    let mut byte = 0;
    while byte < 256 {
        let mut crc = (byte as u16) << 8;
        let mut n = 0;
        while n < STRIDE {
            let mut bit = 0;
            while bit < 8 {
                crc = if crc & 0x8000 == 0 { crc << 1 } else { crc << 1 ^ POLY };
                bit += 1;
            }
            all[n][byte] = crc;
            n += 1;
        }
        byte += 1;
    }
    all
}

/// Returns the CRC of the low `BYTES` bytes of `word` in big-endian order, followed by `zeros` zero
/// bytes.
#[inline(always)]
fn look_up<const BYTES: usize>(word: u64, zeros: usize) -> u16 {
    let mut sum = 0;
    for i in 0..BYTES {
        sum ^= TABLES[zeros + i][(word >> (8 * i)) as usize & 0xFF];
    }
    sum
}

#[inline(always)]
fn look_up_short(short: Short) -> u16 {
    match short {
        Short::One(word) => look_up::<8>(word, 0),
        Short::Two(high, low) if high >> 32 == 0 => look_up::<4>(high, 8) ^ look_up::<8>(low, 0),
        Short::Two(high, low) => look_up::<8>(high, 8) ^ look_up::<8>(low, 0),
    }
}

/// Returns the CRC16/XMODEM checksum of `bytes`.
#[inline]
pub fn crc16(bytes: &[u8]) -> u16 {
    if let Some(short) = Short::of(bytes) {
        return look_up_short(short);
    }
    // Process the first 1 to 16 bytes separately, so that only complete blocks remain. Then fold
    // each block into the running CRC.
    let Some(first) = bytes.first_chunk::<STRIDE>() else { return 0 };
    let head = (bytes.len() - 1) % STRIDE + 1;
    let look_up_block = |n: u128| look_up::<8>((n >> 64) as u64, 8) ^ look_up::<8>(n as u64, 0);
    let mut crc = look_up_block(u128::from_be_bytes(*first) >> (8 * (STRIDE - head)));
    for block in bytes[head..].as_chunks::<STRIDE>().0 {
        crc = look_up_block(u128::from_be_bytes(*block) ^ u128::from(crc) << 112);
    }
    crc
}

/// Returns the hash slot of a key.
#[inline(always)]
pub(super) fn slot(key: &[u8]) -> u16 {
    let crc = match Short::of_key(key) {
        Some(short) => look_up_short(short),
        None => crc16(hash_tag(key)),
    };
    crc & (SLOTS - 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn has_the_check_value_of_the_standard() {
        assert_eq!(crc16_bitwise(b"123456789"), 0x31C3);
        assert_eq!(crc16(b"123456789"), 0x31C3);
        assert_eq!(crc16(b""), 0);
    }
}
