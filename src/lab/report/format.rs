//! Formats measurements, some of which are only lower bounds.

use crate::bounds::Value;
use engine::base::Dur;
use support::{bytes, fine_percent, grouped, percent};

/// What a number measures. This decides how it is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scale {
    /// Milliseconds: `8.41 s`.
    Time,
    /// A count, a mean of counts, or a rate: `0.25`, `1,144`.
    Number,
    /// A share from 0 to 1: `28%`.
    Share,
    /// A share that matters even if it is small: `0.041%`.
    FineShare,
    /// Bytes: `1.50 GiB`.
    Size,
    /// A number above zero, which a chart draws on a logarithmic axis.
    Logarithmic,
}

impl Scale {
    /// Writes a value, with `≥` before a lower bound: `≥10 s`.
    pub(crate) fn value(self, value: Value) -> String {
        format!("{}{}", value.prefix(), self.exact(value.low()))
    }

    /// Writes a statistic, or `-` if there is none.
    pub fn cell(self, value: Option<Value>) -> String {
        value.map_or("-".into(), |value| self.value(value))
    }

    pub fn exact(self, x: f64) -> String {
        let sign = if x < 0.0 { "-" } else { "" };
        let size = x.abs();
        let digits = match self {
            Scale::Time => Dur((size * 1000.0).round() as u64).readable(),
            Scale::Share => percent((size * 1e6).round() as u64, 1_000_000),
            Scale::FineShare => fine_percent((size * 1e9).round() as u64, 1_000_000_000),
            Scale::Size => bytes(size.round() as u64),
            Scale::Number | Scale::Logarithmic if size >= 100.0 => grouped(size.round() as u64),
            Scale::Number if size > 0.0 && size < 0.005 => "<0.01".into(),
            Scale::Number | Scale::Logarithmic => number(size),
        };
        format!("{sign}{digits}")
    }
}

/// Formats a number with up to two decimal places below 10, one below 99,999, and none above that.
/// The result fits in 8 characters for numbers from -9,999,999 to 99,999,999.
pub fn number(x: f64) -> String {
    let rounded = (x * 10.0).round() / 10.0;
    let finer = (x * 100.0).round() / 100.0;
    if finer == 0.0 {
        "0".to_owned()
    } else if rounded.abs() < 10.0 && finer != rounded {
        format!("{finer:.2}")
    } else if rounded.fract() == 0.0 || rounded.abs() >= 99_999.0 {
        format!("{rounded:.0}")
    } else {
        format!("{rounded:.1}")
    }
}

pub(super) fn capitalised(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect()
}

/// Makes a name safe to print, and truncates it to `width` characters.
pub fn name(text: &str, width: usize) -> String {
    let mut shown: Vec<char> = text.chars().map(|c| if c.is_control() { '?' } else { c }).collect();
    if shown.len() > width {
        shown.truncate(width - 1);
        shown.push('~');
    }
    shown.into_iter().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_have_their_unit_and_lower_bounds_their_mark() {
        assert_eq!(Scale::Time.value(Value::Exact(8412.5)), "8.41 s");
        assert_eq!(Scale::Time.value(Value::AtLeast(10_000.0)), "≥10 s");
        assert_eq!(Scale::Time.cell(None), "-");
        assert_eq!(Scale::Time.exact(-250.0), "-250 ms");
        assert_eq!(Scale::Share.exact(0.284), "28%");
        let numbers = [0.0, 0.001, 0.25, 12.34, 1144.4].map(|x| Scale::Number.exact(x));
        assert_eq!(numbers, ["0", "<0.01", "0.25", "12.3", "1,144"]);
    }

    #[test]
    fn numbers_and_names_are_short() {
        for (x, want) in [
            (0.0, "0"),
            (-0.04, "-0.04"),
            (0.001, "0"),
            (2392.13, "2392.1"),
            (2392.0, "2392"),
            (4.948, "4.95"),
            (109_661.3, "109661"),
            (-12.34, "-12.3"),
        ] {
            assert_eq!(number(x), want);
        }
        assert_eq!(name("a\u{1b}[2J", 9), "a?[2J");
        assert_eq!(name("abcdef", 4), "abc~");
    }
}
