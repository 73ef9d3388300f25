//! Parses numbers as leniently as the C library does.

/// Parses a number like C's `atoi`: leading spaces, a sign, and digits. The rest is ignored.
pub fn atoi(word: &str) -> i64 {
    let word = word.trim_start();
    let value =
        leading_number(word.strip_prefix(['-', '+']).unwrap_or(word)).min(i32::MAX as u64) as i64;
    if word.starts_with('-') { -value } else { value }
}

/// Parses a number like C's `strtoull`, but without a sign.
pub fn strtoull(word: &str) -> u64 {
    leading_number(word.trim_start())
}

fn leading_number(digits: &str) -> u64 {
    let digits = digits.bytes().take_while(u8::is_ascii_digit);
    digits.fold(0u64, |n, d| n.saturating_mul(10).saturating_add(u64::from(d - b'0')))
}
