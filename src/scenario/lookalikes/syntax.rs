//! Lookalikes outside the strings and comments of a scenario, which keep it from being TOML.

use std::ops::Range;

use toml_parser::{Source, lexer::TokenKind};

use super::unexpected;
use crate::diagnostics::Problem;
use support::lookalike::Lookalike;
use support::{Order as _, lookalike};

/// Returns the byte ranges of bare keys, numbers and any other text outside strings and comments.
fn bare_words(text: &str) -> impl Iterator<Item = Range<usize>> {
    let atoms = Source::new(text).lex().filter(|token| token.kind() == TokenKind::Atom);
    atoms.map(|token| token.span().start()..token.span().end())
}

/// Undoes what web pages do to the spaces between keys and values. Strings stay as they are.
/// Ideographic spaces stay too: they are typed, and reported like other full-width characters.
pub(crate) fn without_pasted_blanks(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut copied = 0;
    for word in bare_words(text) {
        // The lexer takes a string for part of a word if only such a space precedes it.
        let bare = text[word.clone()].split(['"', '\'', '\u{3000}']).next().unwrap_or_default();
        out += &text[copied..word.start];
        out += &lookalike::plain_blanks(bare);
        copied = word.start + bare.len();
    }
    out + &text[copied..]
}

/// Rewrites a syntax error to name the lookalike that caused it, if its line has one.
pub(crate) fn blame_syntax(text: &str, problems: &mut Vec<Problem>) {
    let bare: Vec<Range<usize>> =
        bare_words(text).filter(|w| !text[w.clone()].is_ascii()).collect();
    for problem in &mut *problems {
        if let Some((at, character)) = likely_cause(text, &bare, problem.span.start) {
            *problem = unexpected(at..at + character.found.len_utf8(), character);
        }
    }
    problems.order_by_key(|problem| problem.span.start);
    problems.dedup();
}

/// Returns the lookalike that best explains a syntax error, with its offset. A curly quote or
/// full-width comma in one of the `bare` words comes first, then one that should end a string.
fn likely_cause(text: &str, bare: &[Range<usize>], error_at: usize) -> Option<(usize, Lookalike)> {
    let before = &text[..text.floor_char_boundary(error_at)];
    let start = before.rfind('\n').map_or(0, |end| end + 1);
    let line = text[start..].lines().next().unwrap_or_default();
    let found = Vec::from_iter(lookalike::all(line).map(|(at, character)| (start + at, character)));
    let outside = found.iter().find(|(at, _)| is_within(bare, *at));
    outside
        .or_else(|| found.iter().rfind(|(_, character)| is_missing_quote(*character, line)))
        .copied()
}

/// Returns whether an offset is in one of the sorted ranges.
fn is_within(ranges: &[Range<usize>], at: usize) -> bool {
    let next = ranges.partition_point(|range| range.end <= at);
    ranges.get(next).is_some_and(|range| range.start <= at)
}

/// Returns whether a character looks like a quote of which the line has an odd number.
fn is_missing_quote(character: Lookalike, line: &str) -> bool {
    character.ascii.is_some_and(|c| "\"'".contains(c) && line.matches(c).count() % 2 == 1)
}
