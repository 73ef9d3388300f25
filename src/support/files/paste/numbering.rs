//! Recognises line numbers that were copied with a text.

use super::Line;

/// Removes the line numbers that web pages put above or below a code block: 1, 2, 3 and so on, on
/// one line or on several. They cannot be slots, which Redis would print as a range.
pub(super) fn leave_out_line_numbers(lines: &mut [Line<'_>]) {
    for start in 0..lines.len() {
        let length = numbers_only_lines(&lines[start..]);
        for line in &mut lines[start..start + length] {
            line.leave_out();
        }
    }
}

/// Returns how many of the first lines have only the numbers 1, 2 and so on, at least up to 2.
fn numbers_only_lines(lines: &[Line<'_>]) -> usize {
    let mut last_number = 0_usize;
    let mut length = 0;
    for line in lines {
        let words = line.text.split_ascii_whitespace();
        let is_consecutive =
            words.clone().zip(last_number + 1..).all(|(word, number)| word.parse() == Ok(number));
        if !is_consecutive {
            break;
        }
        last_number += words.count();
        if last_number == 0 {
            break;
        }
        length += 1;
    }
    if last_number > 1 { length } else { 0 }
}

/// Removes line numbers that each stand above their line, as copied from an HTML table.
pub(super) fn leave_out_alternating_numbers(lines: &mut [Line<'_>]) {
    let is_kept = |line: &&mut Line<'_>| !line.is_removed && !line.text.trim().is_empty();
    let numbers: Vec<_> = lines.iter_mut().filter(is_kept).step_by(2).collect();
    let is_consecutive =
        numbers.iter().zip(1_usize..).all(|(line, number)| line.text.trim().parse() == Ok(number));
    if is_consecutive && numbers.len() > 2 {
        for line in numbers {
            line.leave_out();
        }
    }
}

/// Parses a line number such as `12`, `L12` or `12:`.
pub fn line_number(label: &str) -> Option<u64> {
    label.strip_prefix('L').unwrap_or(label).trim_end_matches(':').parse().ok()
}

/// Returns whether the labels of successive lines are line numbers rather than names of hosts,
/// which would repeat.
pub fn are_line_numbers<'a>(labels: impl Iterator<Item = &'a str>) -> bool {
    let numbers: Option<Vec<u64>> = labels.map(line_number).collect();
    numbers.is_some_and(|numbers| numbers.len() > 1 && numbers.is_sorted_by(|a, b| a < b))
}
