//! Notices line numbers, bullets and quotes that were copied with a list of keys. Real keys may
//! look the same, so they are hashed as they are, and get a note.

use super::source::is_fence;
use crate::display_key;
use engine::base::tr;
use engine::params::blank_secrets;
use support::shorten;

/// Returns a note about decoration in the start of a list.
pub fn decoration_note(sample: &[u8]) -> Option<String> {
    let text = String::from_utf8_lossy(sample);
    let has_keys = |line: &&str| !line.is_empty() && !is_fence(line);
    let lines: Vec<&str> = text.lines().map(str::trim).filter(has_keys).collect();
    let all = || lines.iter().copied();
    if let Some(line) = first_if_most(numbered_lines(&lines), lines.len()) {
        Some(part_of_keys(&tr!("line numbers", "行号"), line))
    } else if let Some(line) = first_if_most(all().filter(|it| has_bullet(it)), lines.len()) {
        Some(part_of_keys(&tr!("bullets", "项目符号"), line))
    } else if let Some(line) = first_if_most(all().filter(|it| is_wrapped(it)), lines.len()) {
        Some(part_of_keys(&tr!("quotes or brackets", "引号或括号"), line))
    } else {
        let last = find_line_number_block(&lines)?;
        Some(tr!(
            "the lines `1` to `{last}` look like line numbers, but count as keys",
            "`1` 到 `{last}` 这些行像是行号，但都算作键"
        ))
    }
}

/// Returns a note about the first indented line in the start of a list.
pub fn indent_note(sample: &[u8]) -> Option<String> {
    let text = String::from_utf8_lossy(sample);
    let line =
        text.lines().find(|line| line.starts_with([' ', '\t']) && !line.trim().is_empty())?;
    Some(tr!(
        "a blank at the start, as in `{}`, counts as part of the key",
        "行首的空白（如 `{}`）算作键的一部分",
        shortened(line)
    ))
}

/// Returns the first of the marked lines, if they are more than half of `total`.
fn first_if_most<'a>(marked: impl IntoIterator<Item = &'a str>, total: usize) -> Option<&'a str> {
    let marked = Vec::from_iter(marked);
    if marked.len() * 2 > total { marked.first().copied() } else { None }
}

fn part_of_keys(what: &str, line: &str) -> String {
    let example = shortened(line);
    tr!(
        "{what}, as in `{example}`, count as part of the keys",
        "{what}（如 `{example}`）算作键的一部分"
    )
}

fn shortened(line: &str) -> String {
    const MAX_COLUMNS: usize = 40;
    display_key(shorten(&blank_secrets(line).replace('\t', " "), MAX_COLUMNS).as_bytes())
}

/// Returns the lines whose number is one more or less than that of their neighbour.
fn numbered_lines<'a>(lines: &[&'a str]) -> Vec<&'a str> {
    let numbers: Vec<Option<u32>> = lines.iter().map(|line| leading_number(line)).collect();
    let is_consecutive = |at: usize| match numbers.get(at..at + 2) {
        Some(&[Some(first), Some(second)]) => second.checked_sub(first) == Some(1),
        _ => false,
    };
    let is_numbered = |&at: &usize| is_consecutive(at) || (at > 0 && is_consecutive(at - 1));
    (0..lines.len()).filter(is_numbered).map(|at| lines[at]).collect()
}

/// Returns the number at the start of a line such as `12. a`, `12:a`, `L12 | a` or `[12] a`.
fn leading_number(line: &str) -> Option<u32> {
    let line = line.trim_start_matches(['L', '#', '[', '(']);
    let (number, rest) = line.split_at(line.find(|c: char| !c.is_ascii_digit())?);
    if rest.starts_with([' ', '\t', '.', ')', ']', ':', '|']) { number.parse().ok() } else { None }
}

fn has_bullet(line: &str) -> bool {
    line.starts_with('•') || ["- ", "* ", "+ ", "| "].iter().any(|mark| line.starts_with(mark))
}

/// Returns whether a line is a string or a list as programs print them, such as `b'a',`.
fn is_wrapped(line: &str) -> bool {
    const PAIRS: [(&str, char); 8] = [
        ("\"", '"'),
        ("'", '\''),
        ("b'", '\''),
        ("u'", '\''),
        ("b\"", '"'),
        ("`", '`'),
        ("[", ']'),
        ("(", ')'),
    ];
    let line = line.trim_end_matches(',');
    PAIRS.iter().any(|&(open, end)| line.starts_with(open) && line.ends_with(end))
}

/// Finds the lines 1, 2, 3 and so on that web pages put above or below as many lines of text.
/// Returns the last number.
fn find_line_number_block(lines: &[&str]) -> Option<usize> {
    let start = lines.iter().position(|line| *line == "1")?;
    let counted = lines[start..].iter().zip(1_usize..).take_while(|(l, n)| l.parse() == Ok(*n));
    let count = counted.count();
    let has_text = lines.iter().any(|line| line.parse::<u64>().is_err());
    (count > 1 && has_text).then_some(count)
}
