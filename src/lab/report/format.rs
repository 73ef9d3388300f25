//! Formats numbers and names for the columns of a report.

/// Formats a number with up to two decimal places below 10, one below 99,999, and none above that.
/// The result fits in 8 characters for numbers from -9,999,999 to 99,999,999.
pub(crate) fn number(x: f64) -> String {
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

/// Makes a name safe to print, and truncates it to `width` characters.
pub(crate) fn name(text: &str, width: usize) -> String {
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
