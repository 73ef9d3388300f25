//! Sorted set scores.
//!
//! Scores and scripts are the only places where the simulation uses floating point. The operations
//! here are bit-identical on every machine, because IEEE 754 and the standard library specify them
//! exactly.
#![allow(clippy::disallowed_types)]

use std::cmp::Ordering;

/// A double that is never NaN. Positive and negative zero compare equal.
#[derive(Clone, Copy, Debug)]
pub struct Score(f64);

impl Score {
    pub const ZERO: Score = Score(0.0);
    pub const ONE: Score = Score(1.0);
    pub const MIN: Score = Score(f64::NEG_INFINITY);
    pub const MAX: Score = Score(f64::INFINITY);

    /// Parses a number like `strtod`, but fails on trailing characters.
    ///
    /// redis: util.c string2d @7.0.15
    /// deviates: hexadecimal numbers are rejected.
    pub fn parse(text: &[u8]) -> Option<Score> {
        let text = std::str::from_utf8(text).ok()?;
        let value: f64 = text.parse().ok()?;
        // `strtod` fails on overflow.
        let overflowed = value.is_infinite() && text.bytes().any(|b| b.is_ascii_digit());
        (!value.is_nan() && !overflowed).then_some(Score(value))
    }

    /// Returns the score multiplied by 1000 and rounded up, or `None` if the result does not fit in
    /// an `i64`.
    pub fn thousandths(self) -> Option<i64> {
        let n = (self.0 * 1000.0).ceil();
        (n.abs() < i64::MAX as f64).then_some(n as i64)
    }

    /// Returns the sum, or `None` if the operands are opposite infinities.
    pub fn plus(self, other: Score) -> Option<Score> {
        let sum = self.0 + other.0;
        (!sum.is_nan()).then_some(Score(sum))
    }

    /// Returns the product, or 0 if it would be NaN. redis: zunionInterDiffGenericCommand @7.0.15
    pub fn times(self, other: Score) -> Score {
        let product = self.0 * other.0;
        Score(if product.is_nan() { 0.0 } else { product })
    }

    pub fn from_bits(bits: u64) -> Option<Score> {
        let value = f64::from_bits(bits);
        (!value.is_nan()).then_some(Score(value))
    }

    pub fn bits(self) -> u64 {
        self.0.to_bits()
    }

    #[cfg(test)]
    pub fn from_int(n: i64) -> Score {
        Score(n as f64)
    }

    /// Formats the score for a reply, like `%.17g`. redis: addReplyDouble @7.0.15
    pub fn text(self) -> String {
        self.format(17)
    }

    /// Formats the score like `%.*g`, with up to `places` significant digits.
    pub fn format(self, places: usize) -> String {
        if self.0.is_infinite() || self.0 == 0.0 {
            return self.0.to_string();
        }
        let scientific = format!("{:.*e}", places - 1, self.0);
        let (digits, exponent) =
            scientific.split_once('e').expect("a number in scientific notation");
        let exponent: i32 = exponent.parse().expect("an exponent");
        let sign = if digits.starts_with('-') { "-" } else { "" };
        let digits: String = digits.chars().filter(char::is_ascii_digit).collect();
        let digits = digits.trim_end_matches('0');
        if !(-4..places as i32).contains(&exponent) {
            let (first, rest) = digits.split_at(1);
            let point = if rest.is_empty() { "" } else { "." };
            let e_sign = if exponent < 0 { '-' } else { '+' };
            return format!("{sign}{first}{point}{rest}e{e_sign}{:02}", exponent.abs());
        }
        if exponent < 0 {
            return format!("{sign}0.{}{digits}", "0".repeat((-exponent - 1) as usize));
        }
        let whole = exponent as usize + 1;
        if digits.len() <= whole {
            return format!("{sign}{digits}{}", "0".repeat(whole - digits.len()));
        }
        let (int, fraction) = digits.split_at(whole);
        format!("{sign}{int}.{fraction}")
    }
}

impl PartialEq for Score {
    fn eq(&self, other: &Self) -> bool {
        self.0 == other.0
    }
}
impl Eq for Score {}
impl PartialOrd for Score {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}
impl Ord for Score {
    fn cmp(&self, other: &Self) -> Ordering {
        self.0.partial_cmp(&other.0).expect("a score is not NaN")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_like_printf() {
        let cases = [
            ("0", "0"),
            ("-0", "-0"),
            ("1", "1"),
            ("1.5", "1.5"),
            ("0.1", "0.10000000000000001"),
            ("-2.25", "-2.25"),
            ("100000000000000000", "1e+17"),
            ("10000000000000000", "10000000000000000"),
            ("123456789.125", "123456789.125"),
            ("0.0001", "0.0001"),
            ("0.00001", "1.0000000000000001e-05"),
            ("1e300", "1.0000000000000001e+300"),
            ("inf", "inf"),
            ("-Infinity", "-inf"),
        ];
        for (text, want) in cases {
            assert_eq!(Score::parse(text.as_bytes()).unwrap().text(), want, "{text}");
        }
        for wrong in ["", "nan", "1x", " 1", "1e400", "(1"] {
            assert_eq!(Score::parse(wrong.as_bytes()), None, "{wrong}");
        }
    }

    #[test]
    fn orders_and_adds() {
        assert!(Score::MIN < Score::parse(b"-1e300").unwrap());
        assert_eq!(Score::parse(b"-0"), Score::parse(b"0"));
        assert_eq!(Score::MAX.plus(Score::MIN), None);
    }
}
