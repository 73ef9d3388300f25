//! An append-only file of results with one JSON object per line. Experiments and searches both keep
//! their finished work in one.
//!
//! Only one process at a time may write to a journal. A line truncated by a crash or a full disk is
//! discarded.

use std::fs::{self, File};
use std::io::{self, Read as _, Write};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use serde::{Serialize, de::DeserializeOwned};

use super::lock::Lock;
use engine::base::{Bilingual, Error, tr};
use support::{counted, note_input, path_error, truncate};

/// A journal that this process has locked.
#[derive(Debug)]
pub struct Journal {
    /// Must be declared before `writer`, so that it is dropped first. Dropping it deletes the
    /// `.pid` file, which another process could take over as soon as the journal is closed.
    _lock: Lock,
    path: PathBuf,
    writer: Mutex<JournalWriter>,
}

#[derive(Debug)]
struct JournalWriter {
    file: File,
    /// Length of the file up to the end of the last complete line.
    complete_len: u64,
    /// Whether a part of a line follows. It stays until a row is added, so that opening a journal
    /// does not change it.
    has_torn_line: bool,
}

impl Journal {
    /// Opens or creates a journal, locks it, and returns the lines that it already has.
    ///
    /// # Errors
    /// If the file can't be written, or if another process has locked it. In that case, the message
    /// names the process and ends with `advice`.
    pub fn open(path: &Path, advice: Bilingual) -> Result<(Journal, JournalLines), Error> {
        let fail = |e: io::Error| path_error(path, &e);
        let mut file =
            File::options().read(true).append(true).create(true).open(path).map_err(fail)?;
        let lock = Lock::acquire(&file, path).map_err(|refusal| refusal.with_help(advice))?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes).map_err(fail)?;
        let length = bytes.len() as u64;
        let lines = JournalLines::new(path, bytes);
        let whole = lines.bytes.len() as u64;
        let has_torn_line = whole < length;
        let writer = Mutex::new(JournalWriter { file, complete_len: whole, has_torn_line });
        Ok((Journal { _lock: lock, path: path.into(), writer }, lines))
    }

    /// Appends a row. Once this returns, the row survives a crash of the process.
    ///
    /// # Errors
    /// If writing fails. The message contains the path, and an incomplete line is removed.
    pub fn append(&self, row: &impl Serialize) -> Result<(), Error> {
        let mut line = Vec::new();
        serde_json::to_writer(&mut line as &mut dyn Write, row).map_err(|e| e.to_string())?;
        line.push(b'\n');
        let mut writer = self.writer();
        let fail = |e: io::Error| path_error(&self.path, &e);
        if writer.has_torn_line {
            truncate(&writer.file, &self.path, writer.complete_len).map_err(fail)?;
            writer.has_torn_line = false;
        }
        if let Err(e) = writer.file.write_all(&line) {
            // Remove the incomplete line. Otherwise, the next row would be appended to it once disk
            // space is freed.
            writer.has_torn_line = truncate(&writer.file, &self.path, writer.complete_len).is_err();
            return Err(fail(e));
        }
        writer.complete_len += line.len() as u64;
        Ok(())
    }

    /// Removes all rows.
    ///
    /// # Errors
    /// If the file can't be truncated.
    pub fn clear(&self) -> Result<(), Error> {
        let mut writer = self.writer();
        truncate(&writer.file, &self.path, 0).map_err(|e| path_error(&self.path, &e))?;
        writer.complete_len = 0;
        Ok(())
    }

    fn writer(&self) -> MutexGuard<'_, JournalWriter> {
        self.writer.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The complete lines of a journal.
pub struct JournalLines {
    path: PathBuf,
    bytes: Vec<u8>,
}

impl JournalLines {
    fn new(path: &Path, mut bytes: Vec<u8>) -> JournalLines {
        note_input(path);
        let whole = bytes.iter().rposition(|&b| b == b'\n').map_or(0, |i| i + 1);
        bytes.truncate(whole);
        JournalLines { path: path.into(), bytes }
    }

    /// Reads a journal without locking or changing it.
    ///
    /// # Errors
    /// If the file can't be read.
    pub fn read(path: &Path) -> Result<JournalLines, Error> {
        let bytes = fs::read(path).map_err(|e| path_error(path, &e))?;
        Ok(JournalLines::new(path, bytes))
    }

    pub fn is_empty(&self) -> bool {
        self.bytes.is_empty()
    }

    /// Parses the rows, and also returns a warning if any lines are damaged. If a truncated row is
    /// followed by a complete one on the same line, the complete one is recognised by its
    /// `first_field` and recovered.
    ///
    /// # Errors
    /// If all lines are damaged.
    pub fn parse<Row: DeserializeOwned>(
        &self,
        first_field: &str,
    ) -> Result<(Vec<Row>, Option<String>), Error> {
        let start = format!("{{\"{first_field}\":").into_bytes();
        let mut rows = Vec::new();
        let mut damaged = 0;
        let mut first_error = None;
        for (i, line) in self.bytes.split(|&b| b == b'\n').enumerate() {
            match serde_json::from_slice(line) {
                Ok(row) => rows.push(row),
                Err(_) if line.is_empty() => {}
                Err(e) => {
                    damaged += 1;
                    first_error.get_or_insert_with(|| {
                        tr!("{}:{}: {e}", "{}:{}：`{e}`", self.path.display(), i + 1)
                    });
                    let last = line.windows(start.len()).rposition(|w| w == start);
                    rows.extend(last.and_then(|at| serde_json::from_slice(&line[at..]).ok()));
                }
            }
        }
        let lines = counted(damaged, "damaged line", "行损坏的记录");
        match first_error {
            Some(e) if rows.is_empty() => Err(e.into()),
            Some(e) => Ok((rows, Some(tr!("skipped {lines}: {e}", "跳过了 {lines}：{e}")))),
            None => Ok((rows, None)),
        }
    }
}
