//! Parsers for nodes.conf, INFO, the output of redis-cli, and the replies to CLUSTER NODES,
//! INFO, SLOTS and SHARDS.
//!
//! They check only the syntax, and read texts of real and simulated servers alike. The tools clean
//! pasted text first. Start with [`parse_nodes`], then [`Tokens`] and [`parse_shards`].

mod address;
mod check;
mod cli;
mod info;
mod nodes;
mod replies;
mod tokens;

pub use address::{Address, DEFAULT_PORT, is_loopback};
pub use check::{is_check, parse_check};
pub use cli::parse_cli;
pub use info::{ClusterInfo, InfoSection, parse_cluster_info, parse_info, subfields};
pub use nodes::{NodeFlags, NodeLine, NodeName, NodesText, NodesVars, OpenSlot, parse_nodes};
pub use replies::{ServedRange, parse_shards, parse_slots};
pub use tokens::{Form, ListKind, Token, Tokens, unquote};

use std::fmt;

use crate::base::excerpt::excerpt;
use crate::base::lookalike;
use crate::base::wording::too_large;
use crate::base::{Bilingual, Error, error, tr};
use crate::params::blank_secrets;

/// Maximum input size in bytes for the parsers of nodes and INFO.
pub const MAX_TEXT_BYTES: usize = 16 << 20;

/// Maximum number of input lines.
pub const MAX_TEXT_LINES: usize = 1 << 20;

/// Number of errors after which a parser stops.
pub const MAX_TEXT_ERRORS: usize = 50;

/// A parse error. `Display` shows the offending line with a caret below it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct TextError {
    /// 1-based line number.
    pub line: usize,
    /// 1-based column of the first offending character.
    pub column: usize,
    /// Byte offset of the error in the input.
    pub start: usize,
    /// Length of the offending text in bytes.
    pub len: usize,
    /// What is wrong, and what was expected instead.
    pub message: String,
    /// The offending line, shortened to fit on a screen.
    pub line_text: String,
    /// Position and width of the caret under `line_text`, in characters.
    pub caret: (usize, usize),
}

impl TextError {
    /// Returns the message for an error in the file `name`.
    pub fn in_file(&self, name: &str) -> String {
        format!("{name}:{}:{}: {}\n{}", self.line, self.column, self.message, self.excerpt())
    }

    fn excerpt(&self) -> String {
        let (start, width) = self.caret;
        excerpt(&blank_secrets(&self.line_text), start, width)
    }
}

impl fmt::Display for TextError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let TextError { line, column, message, .. } = self;
        let head =
            tr!("line {line}, column {column}: {message}", "第 {line} 行第 {column} 列：{message}");
        write!(f, "{head}\n{}", self.excerpt())
    }
}

/// A line of input, with its position for error messages.
#[derive(Clone, Copy)]
struct Line<'a> {
    /// 1-based line number.
    number: usize,
    /// Byte offset of the line in the input.
    start: usize,
    text: &'a str,
}

impl<'a> Line<'a> {
    /// Creates an error for `len` bytes of this line, starting at byte `from`.
    fn error(&self, from: usize, len: usize, message: impl Into<String>) -> TextError {
        const SCREEN: usize = 120;
        let from = self.text.floor_char_boundary(from);
        let end = self.text.floor_char_boundary(from + len).max(from);
        let column = self.text[..from].chars().count();
        let skip = column.saturating_sub(SCREEN / 2);
        let tidy = |c: char| if c.is_control() { ' ' } else { c };
        let width = self.text[from..end].chars().count().clamp(1, SCREEN - (column - skip));
        TextError {
            line: self.number,
            column: column + 1,
            start: self.start + from,
            len: end - from,
            message: lookalike::with_fix(message.into(), &self.text[from..end]),
            line_text: self.text.chars().skip(skip).take(SCREEN).map(tidy).collect(),
            caret: (column - skip, width),
        }
    }

    /// Creates an error for `part`, which must be a slice of this line.
    fn error_at(&self, part: &str, message: impl Into<String>) -> TextError {
        let from = (part.as_ptr() as usize).wrapping_sub(self.text.as_ptr() as usize);
        self.error(from.min(self.text.len()), part.len(), message)
    }
}

/// Checks [`MAX_TEXT_BYTES`] and [`MAX_TEXT_LINES`].
pub fn check_limits(text: &[u8]) -> Result<(), Error> {
    if text.len() > MAX_TEXT_BYTES {
        return Err(Error::new(Bilingual::new(|| too_large(MAX_TEXT_BYTES as u64))));
    }
    let end = if text.contains(&b'\n') { b'\n' } else { b'\r' };
    let complete = text.strip_suffix(&[end]).unwrap_or(text);
    if memchr::memchr_iter(end, complete).count() >= MAX_TEXT_LINES {
        return Err(error!(
            "more than {MAX_TEXT_LINES} lines, which is the limit",
            "超过了 {MAX_TEXT_LINES} 行的上限"
        ));
    }
    Ok(())
}

/// Splits the input into lines. Fails if it is too large or is binary data.
fn split_lines(text: &[u8]) -> Result<Vec<Line<'_>>, TextError> {
    check_limits(text).map_err(|why| unreadable(text, 0, why.to_string()))?;
    if let Some(at) = text.iter().position(|&byte| is_binary(byte)) {
        let message = tr!(
            "not a text file: it has the byte 0x{:02x}",
            "不是文本文件：含有字节 0x{:02x}",
            text[at]
        );
        return Err(unreadable(text, at, message));
    }
    let text = std::str::from_utf8(text).map_err(|error| {
        unreadable(text, error.valid_up_to(), tr!("not UTF-8", "不是 UTF-8 编码"))
    })?;
    let mut start = 0;
    let mut lines = Vec::new();
    for (index, line) in text.split('\n').enumerate() {
        lines.push(Line {
            number: index + 1,
            start,
            text: line.strip_suffix('\r').unwrap_or(line),
        });
        start += line.len() + 1;
    }
    Ok(lines)
}

/// Returns whether a byte is a control character other than white space and ESC.
fn is_binary(byte: u8) -> bool {
    byte < b' ' && !matches!(byte, b'\t' | b'\n' | b'\r' | 0x0b | 0x0c | 0x1b)
}

/// Creates an error at byte `start` of an input whose lines cannot be shown.
fn unreadable(text: &[u8], start: usize, message: String) -> TextError {
    let number = 1 + text[..start].iter().filter(|&&byte| byte == b'\n').count();
    Line { number, start, text: "" }.error(0, 0, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rejects_huge_and_binary_texts_with_one_error() {
        for text in [
            vec![b'x'; MAX_TEXT_BYTES + 1],
            vec![b'\n'; MAX_TEXT_LINES + 1],
            b"a\0".to_vec(),
            b"\xff".to_vec(),
        ] {
            assert_eq!(parse_nodes(&text).unwrap_err().len(), 1);
            assert!(parse_info(&text).is_err() && parse_cluster_info(&text).is_err());
        }
    }
}
