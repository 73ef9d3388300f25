//! C's `long double` on x86, which Redis uses for INCRBYFLOAT. It is emulated, so every machine
//! prints the same digits.

use rustc_apfloat::{Float, Round, Status, ieee::X87DoubleExtended};

/// The number of decimal places to print. redis: util.c ld2string @7.0.15
const PLACES: usize = 17;
/// Strings of this length or more are rejected. redis: util.c string2ld @7.0.15
const MAX_TEXT: usize = 5 * 1024;

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct LongDouble(X87DoubleExtended);

impl LongDouble {
    pub const ZERO: LongDouble = LongDouble(X87DoubleExtended::ZERO);

    /// Parses a number like `strtold`, but fails on trailing characters.
    ///
    /// redis: util.c string2ld @7.0.15
    /// deviates: hexadecimal numbers are rejected.
    pub fn parse(text: &[u8]) -> Option<LongDouble> {
        let text = std::str::from_utf8(text).ok().filter(|text| text.len() < MAX_TEXT)?;
        let unsigned = text.strip_prefix(['-', '+']).unwrap_or(text).to_ascii_lowercase();
        if unsigned == "inf" || unsigned == "infinity" {
            return Some(LongDouble(X87DoubleExtended::INFINITY));
        }
        // The parser below would also accept hexadecimal numbers, `nan`, and an exponent without
        // digits.
        let is_decimal =
            unsigned.bytes().all(|b| matches!(b, b'0'..=b'9' | b'.' | b'e' | b'-' | b'+'));
        if !is_decimal || !unsigned.ends_with(|last: char| last == '.' || last.is_ascii_digit()) {
            return None;
        }
        let parsed = X87DoubleExtended::from_str_r(text, Round::NearestTiesToEven).ok()?;
        let vanished = parsed.status.contains(Status::UNDERFLOW) && parsed.value.is_zero();
        (parsed.value.is_finite() && !vanished).then_some(LongDouble(parsed.value))
    }

    pub fn is_finite(self) -> bool {
        self.0.is_finite()
    }

    pub fn plus(self, other: LongDouble) -> LongDouble {
        LongDouble((self.0 + other.0).value)
    }

    /// Prints a finite number like `%.17Lf`, without trailing zeros.
    ///
    /// redis: util.c ld2string @7.0.15
    pub fn text(self) -> String {
        // 64 bits of mantissa, 15 of exponent, and the sign.
        let bits = self.0.to_bits();
        let mantissa = bits as u64;
        let exponent = (bits >> 64) as i32 & 0x7fff;
        let exponent = exponent - 16_383 - 63;
        if exponent >= 0 {
            // The value is an integer, so print all of its digits (at most 4,933).
            return format!("{:5000.5000}", self.0);
        }
        let shift = exponent.unsigned_abs();
        let ten = 10u128.pow(PLACES as u32);
        let scaled = u128::from(mantissa) * ten;
        let kept = scaled.checked_shr(shift).unwrap_or(0);
        let lost = scaled - kept.checked_shl(shift).unwrap_or(0);
        let half = 1u128.checked_shl(shift - 1).unwrap_or(u128::MAX);
        let kept = kept + u128::from(lost > half || (lost == half && kept & 1 == 1));
        let text = format!("{}.{:0PLACES$}", kept / ten, kept % ten);
        let text = text.trim_end_matches('0').trim_end_matches('.');
        if self.0.is_negative() && text != "0" { format!("-{text}") } else { text.to_string() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn number(text: &str) -> LongDouble {
        LongDouble::parse(text.as_bytes()).unwrap_or_else(|| panic!("{text}"))
    }

    #[test]
    fn prints_sums_like_printf_on_x86() {
        let cases = [
            ("10.50", "0.1", "10.6"),
            ("5.0e3", "2.0e2", "5200"),
            ("0", "0.1", "0.1"),
            ("0.1", "0.2", "0.3"),
            ("3", "-1.5", "1.5"),
            ("1.5", "1.5", "3"),
            ("-1", "1", "0"),
            ("1e17", "0.5", "100000000000000000.5"),
            ("1e20", "1", "100000000000000000000"),
            ("1e20", "-0.3", "100000000000000000000"),
            ("123456.789", "0.000000000000001", "123456.78900000000000148"),
            ("-42.85714285714286", "9223372036854775807", "9223372036854775764"),
            ("9223372036854775807", "1", "9223372036854775808"),
            ("1e30", "0", "1000000000000000000024696061952"),
            ("1e-18", "0", "0"),
            ("-1e-18", "0", "0"),
            ("1e-17", "0", "0.00000000000000001"),
            ("0.000003814697265625", "0", "0.00000381469726562"),
            ("3.0e-9", "1", "1.000000003"),
            ("-0", "0", "0"),
        ];
        for (a, b, want) in cases {
            assert_eq!(number(a).plus(number(b)).text(), want, "{a} + {b}");
        }
    }

    #[test]
    fn rejects_what_strtold_rejects() {
        for wrong in [
            "", " 1", "1 ", "x", "1.5.5", ".", "-", "1e", "1e+", "nan", "1e5000", "1e-5000", "0x10",
        ] {
            assert_eq!(LongDouble::parse(wrong.as_bytes()), None, "{wrong}");
        }
        assert!(!number("-inf").is_finite());
        assert!(!number("1e4932").plus(number("1e4932")).is_finite());
    }

    #[test]
    fn prints_all_digits_of_large_numbers() {
        assert_eq!(number("18446744073709551616").text(), "18446744073709551616");
        let text = number("1e4000").text();
        assert!(
            text.starts_with("999999999999999999996546387309962378493249258350695763130150"),
            "{text}"
        );
        assert_eq!(text.len(), 4000);
    }
}
