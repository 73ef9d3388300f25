//! Reads and writes the commands in an append-only file.

use memchr::memchr;

use super::FileError;
use crate::base::Bytes;
use crate::redis::request::Command;
use crate::resp::encode_command;

/// redis: AOF_ANNOTATION_LINE_MAX_LEN @7.0.15
const MAX_LINE: usize = 1024;

pub struct AofReader<'a> {
    file: &'a [u8],
    /// The byte offset just past the last command read.
    pub offset: usize,
}

impl<'a> AofReader<'a> {
    /// Creates a reader that starts at byte offset `at`.
    pub fn new(file: &'a [u8], at: usize) -> AofReader<'a> {
        AofReader { file, offset: at }
    }

    /// Reads the next command, or returns `None` at the end. Skips timestamps.
    ///
    /// redis: loadSingleAppendOnlyFile @7.0.15
    pub fn next_command(&mut self) -> Result<Option<Command>, FileError> {
        let mut at = self.offset;
        while self.file.get(at) == Some(&b'#') {
            self.read_line(&mut at)?;
        }
        if at == self.file.len() {
            self.offset = at;
            return Ok(None);
        }
        let expected = "expected a command, which begins with '*' and the number of its words";
        let count = self.read_number(&mut at, b'*', expected)?;
        // Don't preallocate, because the count may be corrupt.
        let mut words = Vec::new();
        for _ in 0..count {
            let len = self.read_number(
                &mut at,
                b'$',
                "expected a word, which begins with '$' and its length",
            )?;
            let word = self.file.get(at..).and_then(|rest| rest.get(..len.checked_add(2)?));
            let word = word.ok_or_else(|| self.truncation_error())?;
            words.push(Bytes::from(&word[..len]));
            at += word.len();
        }
        if words.is_empty() {
            return Err(FileError::at(self.offset as u64, "the command is empty"));
        }
        self.offset = at;
        Ok(Some(words.into()))
    }

    fn truncation_error(&self) -> FileError {
        FileError::truncated(self.offset as u64, "the file ends in the middle of this command")
    }

    /// Returns the line starting at `at`, without its line break, and advances `at` past it.
    fn read_line(&self, at: &mut usize) -> Result<&'a [u8], FileError> {
        let rest = &self.file[*at..];
        match memchr(b'\n', &rest[..rest.len().min(MAX_LINE)]) {
            Some(end) => {
                *at += end + 1;
                Ok(rest[..end].strip_suffix(b"\r").unwrap_or(&rest[..end]))
            }
            None if rest.len() < MAX_LINE => Err(self.truncation_error()),
            None => Err(FileError::at(*at as u64, "the line is longer than 1024 bytes")),
        }
    }

    fn read_number(&self, at: &mut usize, prefix: u8, expected: &str) -> Result<usize, FileError> {
        let begin = *at as u64;
        if *self.file.get(*at).ok_or_else(|| self.truncation_error())? != prefix {
            return Err(FileError::at(begin, expected));
        }
        let digits = std::str::from_utf8(&self.read_line(at)?[1..]).ok();
        digits.and_then(|digits| digits.parse().ok()).ok_or_else(|| FileError::at(begin, expected))
    }
}

/// Formats commands for an append-only file.
#[derive(Clone, Debug, Default)]
pub struct AofWriter {
    /// The database of the last command that was written.
    db: Option<u32>,
    /// The last timestamp that was written, in Unix seconds.
    timestamp: u64,
}

impl AofWriter {
    /// Appends a command for database `db` to `out`, preceded by a SELECT if needed. If `now` (Unix
    /// seconds) is given, also writes timestamp annotations.
    ///
    /// redis: feedAppendOnlyFile, genAofTimestampAnnotationIfNeeded @7.0.15
    pub fn push(&mut self, out: &mut Vec<u8>, db: u32, command: &[Bytes], now: Option<u64>) {
        if let Some(now) = now.filter(|&now| now > self.timestamp) {
            self.timestamp = now;
            out.extend_from_slice(format!("#TS:{now}\r\n").as_bytes());
        }
        if self.db != Some(db) {
            self.db = Some(db);
            encode_command(&[Bytes::from(b"SELECT"), Bytes::decimal(db)], out);
        }
        encode_command(command, out);
    }
}
