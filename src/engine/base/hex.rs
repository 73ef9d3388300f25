//! 160-bit ids in hexadecimal, as Redis prints node ids and run ids.

use std::fmt;

/// Formats 20 bytes as 40 lower-case hex digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Hex<'a>(pub &'a [u8; 20]);

impl Hex<'_> {
    /// Parses 40 hex digits.
    pub(crate) fn parse(text: &str) -> Option<[u8; 20]> {
        let mut id = [0; 20];
        let digit = |b: u8| char::from(b).to_digit(16);
        let (pairs, _) = text.as_bytes().as_chunks();
        for (byte, &[high, low]) in id.iter_mut().zip(pairs) {
            *byte = (digit(high)? * 16 + digit(low)?) as u8;
        }
        (text.len() == 40).then_some(id)
    }

    /// Returns the digits in ASCII.
    pub fn digits(&self) -> [u8; 40] {
        const DIGITS: &[u8; 16] = b"0123456789abcdef";
        let mut text = [0; 40];
        let (pairs, _) = text.as_chunks_mut::<2>();
        for (pair, byte) in pairs.iter_mut().zip(self.0) {
            *pair = [DIGITS[usize::from(byte >> 4)], DIGITS[usize::from(byte & 15)]];
        }
        text
    }
}

impl fmt::Display for Hex<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(std::str::from_utf8(&self.digits()).map_err(|_| fmt::Error)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pads_each_byte_to_two_digits() {
        let mut id = [0; 20];
        id[1] = 0xa7;
        id[19] = 0xff;
        assert_eq!(Hex(&id).to_string(), format!("00a7{}ff", "0".repeat(34)));
    }
}
