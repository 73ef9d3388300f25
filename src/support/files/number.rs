//! Reads the numbers in the cells of a table.

use super::lookalike;
use engine::base::{Error, error};

/// Parses a whole number in the formats that people and spreadsheets use: `1234`, `1 234`,
/// `1.234.567`, `1234,00`.
///
/// # Errors
/// If the cell is not a whole number, or is ambiguous, like `1.234`.
pub fn whole_number(cell: &str) -> Result<u64, Error> {
    if let Ok(number) = cell.parse() {
        return Ok(number);
    }
    parse_formatted_number(lookalike::plain(cell).trim())
        .map_err(|why| Error::new(lookalike::with_fix(why.to_string(), cell)))
}

fn parse_formatted_number(text: &str) -> Result<u64, Error> {
    let fraction = text.rsplit_once(['.', ',']).filter(|(_, part)| matches!(*part, "0" | "00"));
    let whole = fraction.map_or(text, |(whole, _)| whole);
    let Some(mark) = whole.chars().find(|c| !c.is_ascii_digit()) else {
        return whole.parse().map_err(|_| not_a_whole_number(text));
    };
    let mut groups = whole.split(mark);
    let first = groups.next().unwrap_or("");
    let has_three_digits =
        |group: &str| group.len() == 3 && group.bytes().all(|b| b.is_ascii_digit());
    let known = matches!(mark, ' ' | '\'' | '.' | ',');
    if !known || !(1..=3).contains(&first.len()) || !groups.all(has_three_digits) {
        return Err(not_a_whole_number(text));
    }
    if matches!(mark, '.' | ',') && fraction.is_none() && whole.matches(mark).count() == 1 {
        let digits = whole.replace(mark, "");
        return Err(error!(
            "'{whole}' could be {digits}, or {first} and a fraction: write it without the \
             separator",
            "'{whole}' 既可能是 {digits}，也可能是整数部分为 {first} 的小数，请去掉分隔符"
        ));
    }
    whole.replace(mark, "").parse().map_err(|_| not_a_whole_number(text))
}

fn not_a_whole_number(text: &str) -> Error {
    let is_rounded = text.starts_with(|c: char| c.is_ascii_digit()) && text.contains(['E', 'e']);
    let text = text.escape_debug();
    if is_rounded {
        return error!(
            "'{text}' should be a whole number: a spreadsheet has rounded it, so give its \
             column a plain format",
            "'{text}' 应为整数：它被电子表格舍入了，请把这一列设为普通数字格式"
        );
    }
    error!("'{text}' should be a whole number", "'{text}' 应为整数")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_numbers_in_common_formats() {
        for text in [
            "1234",
            " 1234 ",
            "1 234",
            "1\u{a0}234",
            "1'234",
            "1234,0",
            "1234.00",
            "1.234,00",
            "1,234.0",
        ] {
            assert_eq!(whole_number(text), Ok(1234), "{text}");
        }
        assert_eq!(whole_number("1.234.567"), Ok(1_234_567));
        for text in ["", "many", "12,5", "1,23", "-1", "1 23", "1.234,567", "99999999999999999999"]
        {
            assert!(whole_number(text).is_err(), "{text}");
        }
        assert!(whole_number("1,23457E+12").unwrap_err().to_string().contains("has rounded it"));
        assert!(
            whole_number("1,234")
                .unwrap_err()
                .to_string()
                .contains("could be 1234, or 1 and a fraction")
        );
    }
}
