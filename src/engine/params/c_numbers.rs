//! Parses numbers as leniently as the C library does.

/// Parses a number like C's `atoi`: leading spaces, a sign, and digits. The rest is ignored.
pub fn atoi(word: &str) -> i64 {
    let word = word.trim_start();
    let digits = word.strip_prefix(['-', '+']).unwrap_or(word);
    let magnitude = leading_number(digits).min(i32::MAX as u64) as i64;
    if word.starts_with('-') { -magnitude } else { magnitude }
}

/// Parses a number like C's `strtoull`, but without a sign.
pub fn strtoull(word: &str) -> u64 {
    leading_number(word.trim_start())
}

/// Parses a whole word like C's `strtoll`: leading spaces and a sign are allowed, an empty word is
/// 0, and large numbers saturate. Returns `None` if there are trailing characters.
pub(super) fn parse_c_integer(word: &str) -> Option<i64> {
    let body = word.trim_start_matches([' ', '\t', '\n', '\r', '\x0b', '\x0c']);
    let digits = body.strip_prefix(['+', '-']).unwrap_or(body);
    if digits.is_empty() {
        return word.is_empty().then_some(0);
    }
    if !digits.bytes().all(|b| b.is_ascii_digit()) {
        return None;
    }
    let limit = if body.starts_with('-') { i64::MIN } else { i64::MAX };
    Some(body.parse().unwrap_or(limit))
}

fn leading_number(digits: &str) -> u64 {
    let digits = digits.bytes().take_while(u8::is_ascii_digit);
    digits.fold(0u64, |n, d| n.saturating_mul(10).saturating_add(u64::from(d - b'0')))
}
