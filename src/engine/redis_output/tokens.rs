//! Splits what redis-cli prints into tokens. It works on bytes, because keys need not be text.
//!
//! redis: redis-cli.c cliFormatReplyTTY @7.0.15

use std::borrow::Cow;

use memchr::{memchr, memchr3};

use crate::resp::{Value, decode_escape};

/// How redis-cli has printed a reply.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Form {
    /// One value or pair on each line: on a terminal, in a pipe, or with `--raw`.
    Lines,
    /// Values between punctuation: `--csv` or `--json`.
    Cells,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ListKind {
    Array,
    Set,
    Map,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Token<'a> {
    /// The number of an item: `3)`, `3~` or `3#`. Those of one list end in the same column.
    Index {
        number: usize,
        kind: ListKind,
        column: usize,
    },
    /// A string in quotes, with its escapes decoded.
    Quoted(Cow<'a, [u8]>),
    /// What follows a quote that its line does not close.
    Unclosed(&'a [u8]),
    /// A value that shows its type, such as `(integer) 5` or `(empty array)`.
    Typed(Value),
    /// Any other text.
    Bare(&'a [u8]),
    /// What stands between a name and its value: `=>`, or `:` in JSON.
    Arrow,
    Comma,
    /// `[` or `{`.
    Open(ListKind),
    Close,
    LineEnd,
}

impl Token<'_> {
    /// Returns the text of a string or a number.
    pub fn text(&self) -> Option<String> {
        match self {
            Token::Quoted(bytes) => Some(String::from_utf8_lossy(bytes).into()),
            Token::Unclosed(bytes) | Token::Bare(bytes) => {
                Some(String::from_utf8_lossy(bytes).into())
            }
            Token::Typed(Value::Int(number)) => Some(number.to_string()),
            Token::Typed(Value::Double(number)) => Some(number.clone()),
            _ => None,
        }
    }
}

/// The tokens of a text, which may be any part of a longer one that begins between two tokens.
pub struct Tokens<'a> {
    rest: &'a [u8],
    form: Form,
    /// The length of `rest` at the start of the current line.
    line_start: usize,
}

impl<'a> Tokens<'a> {
    pub fn new(text: &'a [u8], form: Form) -> Tokens<'a> {
        Tokens { rest: text, form, line_start: text.len() }
    }

    /// Returns the text after the latest token.
    pub fn rest(&self) -> &'a [u8] {
        self.rest
    }

    fn take(&mut self, len: usize) -> &'a [u8] {
        let (taken, rest) = self.rest.split_at(len);
        self.rest = rest;
        taken
    }

    fn string(&mut self) -> Token<'a> {
        let text = &self.rest[1..];
        let mut decoded = Vec::new();
        let mut from = 0;
        loop {
            let end = memchr3(b'"', b'\\', b'\n', &text[from..]).map_or(text.len(), |n| from + n);
            match &text[end..] {
                [b'"', rest @ ..] => {
                    self.rest = rest;
                    if from == 0 {
                        return Token::Quoted(text[..end].into());
                    }
                    decoded.extend_from_slice(&text[from..end]);
                    return Token::Quoted(decoded.into());
                }
                [b'\\', after @ ..] => {
                    decoded.extend_from_slice(&text[from..end]);
                    from = end + 1 + push_escape(after, &mut decoded);
                }
                _ => return Token::Unclosed(&self.take(1 + end)[1..]),
            }
        }
    }

    fn index(&mut self) -> Option<Token<'a>> {
        let digits = self.rest.iter().take_while(|byte| byte.is_ascii_digit()).count();
        let kind = match self.rest.get(digits)? {
            b')' => ListKind::Array,
            b'~' => ListKind::Set,
            b'#' => ListKind::Map,
            _ => return None,
        };
        if self.rest.get(digits + 1).is_some_and(|&b| b != b'"' && !b.is_ascii_whitespace()) {
            return None;
        }
        let number = str::from_utf8(&self.rest[..digits]).ok()?.parse().ok()?;
        self.take(digits + 1);
        Some(Token::Index { number, kind, column: self.line_start - self.rest.len() })
    }

    /// Reads an arrow, or else the text up to the next one or to the end of the line.
    fn unquoted(&mut self) -> Token<'a> {
        const ARROW: &[u8] = b" => ";
        let line = &self.rest[..memchr(b'\n', self.rest).unwrap_or(self.rest.len())];
        if line.starts_with(b"=> ") || line.trim_ascii_end() == b"=>" {
            self.take("=>".len());
            return Token::Arrow;
        }
        let arrow = line.windows(ARROW.len()).position(|part| part == ARROW);
        let text = self.take(arrow.unwrap_or(line.len())).trim_ascii_end();
        typed_value(text).map_or(Token::Bare(text), Token::Typed)
    }

    fn cell(&mut self) -> Token<'a> {
        let ends_cell = |byte: &u8| b",:[]{}\"".contains(byte) || byte.is_ascii_whitespace();
        let len = self.rest.iter().position(ends_cell).unwrap_or(self.rest.len());
        match self.take(len.max(1)) {
            b"," => Token::Comma,
            b":" => Token::Arrow,
            b"[" => Token::Open(ListKind::Array),
            b"{" => Token::Open(ListKind::Map),
            b"]" | b"}" => Token::Close,
            text => Token::Bare(text),
        }
    }
}

impl<'a> Iterator for Tokens<'a> {
    type Item = Token<'a>;

    fn next(&mut self) -> Option<Token<'a>> {
        self.take(self.rest.iter().position(|&b| b == b'\n' || !b.is_ascii_whitespace())?);
        Some(match self.rest[0] {
            b'\n' => {
                self.take(1);
                self.line_start = self.rest.len();
                Token::LineEnd
            }
            b'"' => self.string(),
            _ if self.form == Form::Cells => self.cell(),
            _ => self.index().unwrap_or_else(|| self.unquoted()),
        })
    }
}

/// Decodes a quoted string. Returns `None` if the text is not exactly one such string.
pub fn unquote(text: &[u8]) -> Option<Cow<'_, [u8]>> {
    let mut tokens = Tokens::new(text, Form::Cells);
    let Token::Quoted(bytes) = tokens.next()? else { return None };
    tokens.rest.is_empty().then_some(bytes)
}

fn typed_value(text: &[u8]) -> Option<Value> {
    let (name, value) = str::from_utf8(text.strip_prefix(b"(")?).ok()?.split_once(')')?;
    Some(match (name, value.strip_prefix(' ').unwrap_or(value)) {
        ("integer", number) => Value::Int(number.parse().ok()?),
        ("double", number) => Value::Double(number.into()),
        ("error", message) => Value::Error(message.into()),
        ("nil", "") => Value::Nil,
        ("true" | "false", "") => Value::Bool(name == "true"),
        ("empty array" | "empty list or set", "") => Value::Array(Vec::new()),
        ("empty hash", "") => Value::Map(Vec::new()),
        ("empty set", "") => Value::Set(Vec::new()),
        ("empty push", "") => Value::Push(Vec::new()),
        _ => return None,
    })
}

/// Decodes an escape of Redis or JSON, given the text after its backslash. Returns its length.
fn push_escape(after: &[u8], bytes: &mut Vec<u8>) -> usize {
    const UNIT_LEN: usize = "uXXXX".len();
    const FORM_FEED: u8 = 0x0c;
    let unit = |at: usize| {
        let hex = after.get(at..at + UNIT_LEN)?.strip_prefix(b"u")?;
        u16::from_str_radix(str::from_utf8(hex).ok()?, 16).ok()
    };
    if let Some(first) = unit(0) {
        let second = unit(UNIT_LEN + 1).filter(|_| after[UNIT_LEN] == b'\\');
        let decoded = char::decode_utf16([first].into_iter().chain(second)).next();
        let c = decoded.and_then(Result::ok).unwrap_or(char::REPLACEMENT_CHARACTER);
        bytes.extend_from_slice(c.encode_utf8(&mut [0; 4]).as_bytes());
        return c.len_utf16() * (UNIT_LEN + 1) - 1;
    }
    let (byte, len) = if after.starts_with(b"f") { (FORM_FEED, 1) } else { decode_escape(after) };
    bytes.push(byte);
    len
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decodes_quoted_strings() {
        for (text, bytes) in [
            (&br#""user:1""#[..], &b"user:1"[..]),
            (br#""q\"uo\n\xc3\xa9\\""#, "q\"uo\né\\".as_bytes()),
            (br#""\u00e9\ud83d\ude00\/\f""#, "é😀/\x0c".as_bytes()),
            (br#""""#, b""),
        ] {
            assert_eq!(unquote(text).as_deref(), Some(bytes), "{}", text.escape_ascii());
        }
        for text in [&b"user"[..], b"\"", b"\"a\\", b"\"a\" \"b\"", b"\"a\\\"", b"\"a\\\"\"b\""] {
            assert_eq!(unquote(text), None, "{}", text.escape_ascii());
        }
    }
}
