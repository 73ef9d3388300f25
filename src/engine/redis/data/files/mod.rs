//! The RDB and append-only file formats.
//!
//! Redis keeps its append-only files in one folder: a base file in RDB format ([`rdb`]),
//! incremental files containing commands ([`aof`]), and a manifest that lists them ([`manifest`]).
//! [`replay`] restores the data from these files.
//!
//! This module only encodes and decodes bytes. The caller does the file I/O and supplies the
//! current time.

pub mod aof;
pub mod manifest;
pub mod rdb;
pub mod replay;
#[cfg(test)]
mod tests;

use std::fmt;

/// An error for an invalid or truncated file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct FileError {
    /// The name of the file, or empty if only one file was read.
    pub file: String,
    pub position: Position,
    pub text: String,
    /// Whether the input ended too early, so that more data might resolve the error.
    pub truncated: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Position {
    /// The offset in bytes.
    Byte(u64),
    /// The 1-based line number.
    Line(usize),
}

impl FileError {
    fn at(byte: u64, text: impl Into<String>) -> FileError {
        FileError {
            file: String::new(),
            position: Position::Byte(byte),
            text: text.into(),
            truncated: false,
        }
    }
    fn truncated(byte: u64, text: impl Into<String>) -> FileError {
        FileError { truncated: true, ..FileError::at(byte, text) }
    }
    fn in_file(self, file: &str) -> FileError {
        FileError { file: file.into(), ..self }
    }
}

impl fmt::Display for FileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.file.is_empty() {
            write!(f, "{}, ", self.file)?;
        }
        match self.position {
            Position::Byte(at) => write!(f, "byte {at}: {}", self.text),
            Position::Line(number) => write!(f, "line {number}: {}", self.text),
        }
    }
}

/// Quotes and shortens a name for an error message.
fn quoted(name: &[u8]) -> String {
    const MAX: usize = 60;
    let ellipsis = if name.len() > MAX { "..." } else { "" };
    format!("'{}{ellipsis}'", name[..name.len().min(MAX)].escape_ascii())
}
