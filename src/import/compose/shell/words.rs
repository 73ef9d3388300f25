//! Replaces the quotes, variables and substitutions in the words of a script.

use super::super::placeholders::UNKNOWN;
use super::super::reference::{Reference, enclosed_len};
use super::super::variables::Replacement;
use super::Shell;

/// A part of a word, and whether it is protected from being split at spaces.
struct WordPiece {
    text: String,
    is_quoted: bool,
}

/// What is being expanded.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Expanding {
    Word,
    Document,
}

impl Shell<'_, '_> {
    /// Expands words to the arguments of a program.
    pub(super) fn expand_fields(&mut self, words: &[String]) -> Vec<String> {
        let mut fields = Vec::new();
        for word in words {
            if word == "\"$@\"" {
                self.spend(self.arguments.iter().map(String::len).sum());
                fields.extend(self.arguments.clone());
            } else if let Some(numbers) = self.brace_range(word) {
                fields.extend(numbers);
            } else {
                split(self.pieces(word, Expanding::Word), &mut fields);
            }
        }
        fields
    }

    /// Expands a word without splitting it.
    pub(super) fn expand_word(&mut self, word: &str) -> String {
        self.pieces(word, Expanding::Word).into_iter().map(|piece| piece.text).collect()
    }

    /// Expands a here-document, in which quotes are ordinary characters.
    pub(super) fn expand_document(&mut self, text: &str) -> String {
        self.pieces(text, Expanding::Document).into_iter().map(|piece| piece.text).collect()
    }

    /// Expands `node{1..6}:6379`.
    fn brace_range(&self, word: &str) -> Option<Vec<String>> {
        let (before, rest) = word.split_once('{')?;
        let (range, after) = rest.split_once('}')?;
        let (first, last) = range.split_once("..")?;
        let numbers = self.numbers(first, last)?.into_iter();
        let affordable = numbers.take_while(|_| self.spend(word.len()));
        Some(affordable.map(|number| format!("{before}{number}{after}")).collect())
    }

    pub(super) fn numbers(&self, first: &str, last: &str) -> Option<Vec<u16>> {
        let numbers: Vec<u16> = (first.parse::<u16>().ok()?..=last.parse().ok()?).collect();
        self.spend(numbers.len() * 8).then_some(numbers)
    }

    fn pieces(&mut self, word: &str, what: Expanding) -> Vec<WordPiece> {
        let mut pieces = Vec::new();
        let mut is_quoted = what == Expanding::Document;
        let mut rest = word;
        while let Some(c) = rest.chars().next() {
            let after = &rest[c.len_utf8()..];
            let mut splits = false;
            let (text, len) = match c {
                '"' if what == Expanding::Word => {
                    is_quoted = !is_quoted;
                    (String::new(), 1)
                }
                '\'' if !is_quoted => {
                    let len = enclosed_len(rest, c, c);
                    (rest[..len].trim_matches(c).into(), len)
                }
                '\\' => match after.chars().next() {
                    Some('\n') => (String::new(), 2),
                    Some(next) if !is_quoted || "$`\"\\".contains(next) => {
                        (next.into(), 1 + next.len_utf8())
                    }
                    _ => (c.into(), 1),
                },
                '`' | '$' => {
                    splits = !is_quoted;
                    self.nested(|shell| shell.substitute(rest)).unwrap_or((c.into(), 1))
                }
                _ => {
                    let len = after.find(['"', '\'', '\\', '`', '$']).unwrap_or(after.len());
                    let len = len + c.len_utf8();
                    (rest[..len].into(), len)
                }
            };
            if !self.spend(len + text.len()) {
                break;
            }
            pieces.push(WordPiece { text, is_quoted: !splits });
            rest = &rest[len..];
        }
        pieces
    }

    /// Replaces the `$` or backtick at the start. Returns the value, and the length of its source.
    fn substitute(&mut self, text: &str) -> Option<(String, usize)> {
        let after = &text[1..];
        if text.starts_with('`') {
            let len = enclosed_len(text, '`', '`');
            return Some((self.output_of(text[..len].trim_matches('`')), len));
        }
        if after.starts_with('(') {
            let len = enclosed_len(after, '(', ')');
            let inner = after[1..len].strip_suffix(')').unwrap_or_default();
            let value = match inner.strip_prefix('(').and_then(|sum| sum.strip_suffix(')')) {
                Some(sum) => self.calculate(sum).map_or(UNKNOWN.into(), |n| n.to_string()),
                None => self.output_of(inner),
            };
            return Some((value, 1 + len));
        }
        match after.chars().next()? {
            '@' | '*' => return Some((self.arguments.join(" "), 2)),
            '?' | '!' | '$' | '#' => return Some((UNKNOWN.into(), 2)),
            _ => {}
        }
        let Some(reference) = Reference::read(after) else {
            // An unclosed brace was searched to the end of the text.
            self.spend(after.len());
            return None;
        };
        if let Ok(number) = reference.name.parse::<usize>() {
            let argument = self.arguments.get(number.wrapping_sub(1)).cloned();
            self.container.variables.set(reference.name, argument.unwrap_or_default());
        }
        let value = match self.container.variables.replacement(&reference) {
            Replacement::Value(value) => value,
            Replacement::Word(default) => self.expand_word(default),
        };
        if reference.assigns() {
            self.container.variables.set(reference.name, value.clone());
        }
        Some((value, 1 + reference.len))
    }

    fn output_of(&mut self, script: &str) -> String {
        let output = self.script(script).printed.trim_end().to_string();
        self.container.computed.insert(output.clone());
        output
    }

    /// Calculates an expression with `+`, `-`, `*` and parentheses.
    fn calculate(&mut self, expression: &str) -> Option<i64> {
        let mut text = self.expand_document(expression);
        while let Some((before, rest)) = text.rsplit_once('(')
            && self.spend(text.len())
        {
            let (inner, after) = rest.split_once(')')?;
            text = format!("{before}{}{after}", self.sum(inner)?);
        }
        self.sum(&text)
    }

    /// Calculates a sum of products, such as `7000 + i * 2`.
    fn sum(&self, text: &str) -> Option<i64> {
        let mut total: i64 = 0;
        for term in text.replace('-', "+-1*").split('+') {
            let mut product: i64 = 1;
            for factor in term.split('*').map(str::trim) {
                let value = self.container.variables.get(factor).unwrap_or(factor);
                product = product.checked_mul(value.parse().ok()?)?;
            }
            total = total.checked_add(product)?;
        }
        Some(total)
    }
}

/// Joins the pieces of a word, and splits them at spaces that are not quoted.
fn split(pieces: Vec<WordPiece>, fields: &mut Vec<String>) {
    let mut current: Option<String> = None;
    for piece in pieces {
        if piece.is_quoted {
            current.get_or_insert_default().push_str(&piece.text);
            continue;
        }
        for c in piece.text.chars() {
            if c.is_whitespace() {
                fields.extend(current.take());
            } else {
                current.get_or_insert_default().push(c);
            }
        }
    }
    fields.extend(current);
}
