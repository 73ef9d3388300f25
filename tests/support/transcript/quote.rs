//! Compares quoted output with real output. A line `...` stands for any lines, and `[..]` for any
//! part of a line.

use snapbox::Data;
use snapbox::filter::NormalizeToExpected;

const SKIP: &str = "...";

/// Returns the quote that the page should have for this output, or `None` if its quote is right.
pub fn corrected(quote: &str, output: &str) -> Option<String> {
    let old = lines(quote);
    let output = lines(output);
    if matches(&old, &output) {
        return None;
    }
    let mut new = excerpt(&old, &output);
    for line in &mut new {
        let pattern = old.iter().find(|old| old.contains("[..]") && matches(&[old], &[line]));
        if let Some(pattern) = pattern {
            *line = pattern;
        }
    }
    if !matches(&new, &output) {
        new = output;
    }
    Some(joined(&new))
}

fn lines(text: &str) -> Vec<&str> {
    text.trim_end().lines().map(str::trim_end).collect()
}

fn joined(lines: &[&str]) -> String {
    lines.iter().map(|line| format!("{line}\n")).collect()
}

fn matches(quote: &[&str], output: &[&str]) -> bool {
    let quote = Data::text(joined(quote));
    NormalizeToExpected::new().redact().normalize(Data::text(joined(output)), &quote) == quote
}

/// Replaces each passage between the `...` lines of a quote with the most similar passage of the
/// output.
fn excerpt<'a>(quote: &[&str], output: &[&'a str]) -> Vec<&'a str> {
    let passages: Vec<&[&str]> = quote.split(|line| *line == SKIP).collect();
    if passages.len() == 1 {
        return output.to_vec();
    }
    let mut excerpt = Vec::new();
    let mut rest = output;
    for (i, passage) in passages.iter().enumerate() {
        let length = passage.len().min(rest.len());
        let last_start = rest.len() - length;
        let mut start = if i == 0 {
            0
        } else if i == passages.len() - 1 {
            last_start
        } else {
            let start = (0..=last_start).min_by_key(|&start| distance(passage, &rest[start..]));
            start.expect("the range is not empty")
        };
        let end = start + length;
        if start > 0 {
            excerpt.push(SKIP);
            // Skipping ends at the first line that matches, so an empty one would end it too soon.
            while start < end && rest[start].is_empty() {
                start += 1;
            }
        }
        excerpt.extend(&rest[start..end]);
        rest = &rest[end..];
    }
    excerpt
}

/// Returns the number of edits that turn the passage into the first lines of the output.
fn distance(passage: &[&str], output: &[&str]) -> usize {
    passage.iter().zip(output).map(|(a, b)| strsim::levenshtein(a, b)).sum()
}

#[test]
fn corrections_keep_omissions_and_wildcards() {
    let output = "title\n\nn1 fails at 5 s\nn4 wins\n\ntook 3 ms\n";
    let correct = |quote| corrected(quote, output);
    assert_eq!(correct("title\n...\nn4 wins\n...\n"), None);
    assert_eq!(correct("...\ntook [..] ms\n"), None);
    assert_eq!(correct("").as_deref(), Some(output));
    assert_eq!(correct("name\n...\n").as_deref(), Some("title\n...\n"));
    assert_eq!(
        correct("...\nn1 fails at 4 s\n...\ntook [..] ms\n").as_deref(),
        Some("...\nn1 fails at 5 s\n...\ntook [..] ms\n")
    );
    assert_eq!(corrected("a\n...\nb\n", "c\n").as_deref(), Some("c\n"));
}
