//! Replaces the quotes, variables and substitutions in the words of a script.

use super::super::placeholders::UNKNOWN;
use super::super::reference::{Reference, enclosed_len};
use super::super::variables::Replacement;
use super::Shell;

/// The budget that each number of a range takes.
const NUMBER_COST: usize = 8;

/// A part of a word, and whether it is protected from being split at spaces.
struct WordPiece {
    text: String,
    is_quoted: bool,
}

/// The text that replaces the first `source_len` bytes of what is left of a word.
struct Expansion {
    text: String,
    source_len: usize,
}

impl Expansion {
    fn new(text: impl Into<String>, source_len: usize) -> Expansion {
        Expansion { text: text.into(), source_len }
    }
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
        self.spend(numbers.len() * NUMBER_COST).then_some(numbers)
    }

    fn pieces(&mut self, word: &str, what: Expanding) -> Vec<WordPiece> {
        let mut pieces = Vec::new();
        let mut is_quoted = what == Expanding::Document;
        let mut rest = word;
        while let Some(c) = rest.chars().next() {
            let Expansion { text, source_len } = match c {
                '"' if what == Expanding::Word => {
                    is_quoted = !is_quoted;
                    Expansion::new("", 1)
                }
                '\'' if !is_quoted => single_quoted(rest),
                '\\' => match rest.chars().nth(1) {
                    Some('\n') => Expansion::new("", 2),
                    Some(next) if !is_quoted || "$`\"\\".contains(next) => {
                        Expansion::new(next, 1 + next.len_utf8())
                    }
                    _ => Expansion::new(c, 1),
                },
                '`' | '$' => {
                    self.nested(|shell| shell.substitute(rest)).unwrap_or(Expansion::new(c, 1))
                }
                _ => literal(rest),
            };
            if !self.spend(source_len + text.len()) {
                break;
            }
            // Only the values of substitutions are split.
            pieces.push(WordPiece { text, is_quoted: is_quoted || !matches!(c, '`' | '$') });
            rest = &rest[source_len..];
        }
        pieces
    }

    /// Replaces the `$` or backtick at the start of a text. `None` if it is an ordinary character.
    fn substitute(&mut self, text: &str) -> Option<Expansion> {
        let Some(after) = text.strip_prefix('$') else {
            let len = enclosed_len(text, '`', '`');
            return Some(Expansion::new(self.output_of(text[..len].trim_matches('`')), len));
        };
        let (value, len) = match after.chars().next()? {
            '(' => {
                let len = enclosed_len(after, '(', ')');
                (self.parenthesized(after[1..len].strip_suffix(')').unwrap_or_default()), len)
            }
            '@' | '*' => (self.arguments.join(" "), 1),
            '?' | '!' | '$' | '#' => (UNKNOWN.into(), 1),
            _ if let Some(reference) = Reference::read(after) => {
                (self.value_of(&reference), reference.len)
            }
            _ => {
                // An unclosed brace was searched to the end of the text.
                self.spend(after.len());
                return None;
            }
        };
        Some(Expansion::new(value, "$".len() + len))
    }

    /// Evaluates what is inside `$(...)`: a script, or arithmetic in another pair of parentheses.
    fn parenthesized(&mut self, inner: &str) -> String {
        match inner.strip_prefix('(').and_then(|sum| sum.strip_suffix(')')) {
            Some(sum) => self.calculate(sum).map_or(UNKNOWN.into(), |n| n.to_string()),
            None => self.output_of(inner),
        }
    }

    fn value_of(&mut self, reference: &Reference<'_>) -> String {
        if let Ok(number) = reference.name.parse::<usize>() {
            let argument = number.checked_sub(1).and_then(|index| self.arguments.get(index));
            self.container.variables.set(reference.name, argument.cloned().unwrap_or_default());
        }
        let value = match self.container.variables.replacement(reference) {
            Replacement::Value(value) => value,
            Replacement::Word(default) => self.expand_word(default),
        };
        if reference.assigns() {
            self.container.variables.set(reference.name, value.clone());
        }
        value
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
        // `a - b` is read as `a + -1 * b`.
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

fn single_quoted(text: &str) -> Expansion {
    let len = enclosed_len(text, '\'', '\'');
    Expansion::new(text[..len].trim_matches('\''), len)
}

/// Takes the first character, and all others up to the next special one.
fn literal(text: &str) -> Expansion {
    let special = text.char_indices().skip(1).find(|(_, c)| "\"'\\`$".contains(*c));
    let len = special.map_or(text.len(), |(at, _)| at);
    Expansion::new(&text[..len], len)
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
