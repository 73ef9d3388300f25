//! Counts the keys in an RDB file or an AOF base file.

use std::io::Read;

use super::{InputError, KeyCounts};
use crate::base::tr;
use crate::redis::data::files::rdb::{Item, RdbReader};
use crate::redis::data::files::{FileError, Position};
use crate::slot::Load;

/// Minimum number of bytes per read. The buffer doubles if a value does not fit.
const BLOCK_BYTES: usize = 1 << 20;
/// Maximum size of a value. Anything larger indicates a corrupt file.
const MAX_VALUE: usize = 4 << 30;
const LOWEST_OPCODE: u8 = 0xf5;

/// Returns whether `start` looks like the beginning of an RDB file.
pub fn is_rdb_file(start: &[u8]) -> bool {
    // The byte after the version is an opcode, which never occurs in UTF-8 text.
    start.starts_with(b"REDIS00")
        && start.get("REDIS0011".len()).is_some_and(|&b| b >= LOWEST_OPCODE)
}

/// Counts the keys in an RDB file and the bytes that keys and values take up. Streams the file, so
/// only the largest value has to fit in memory.
pub fn count(input: impl Read) -> Result<KeyCounts, InputError> {
    let mut counted = KeyCounts::default();
    let mut databases = 0;
    let mut current_database = None;
    read_items(input, |item, bytes| {
        let Item::Key(entry) = item else { return };
        counted.add(&entry.key, Load { keys: 1, bytes });
        if current_database != Some(entry.db) {
            current_database = Some(entry.db);
            databases += 1;
        }
    })?;
    counted.notes = notes(databases);
    Ok(counted)
}

/// Calls `visit` with each item of the file and its size in bytes.
fn read_items(mut input: impl Read, mut visit: impl FnMut(Item, u64)) -> Result<(), InputError> {
    let mut buffer = Vec::new();
    let mut consumed = 0;
    let mut is_at_eof = false;
    let mut reader = None;
    loop {
        let mut rest = &buffer[consumed..];
        let available = rest.len();
        match RdbReader::step(&mut reader, &mut rest) {
            Ok(Some(Item::End)) => return Ok(()),
            Ok(item) => {
                let size = available - rest.len();
                consumed += size;
                if let Some(item) = item {
                    visit(item, size as u64);
                }
            }
            Err(error) if error.truncated && !is_at_eof && available < MAX_VALUE => {
                buffer.drain(..consumed);
                consumed = 0;
                let more = available.max(BLOCK_BYTES);
                is_at_eof = input.by_ref().take(more as u64).read_to_end(&mut buffer)? < more;
            }
            Err(error) => return Err(error.into()),
        }
    }
}

fn notes(databases: u32) -> Vec<String> {
    let mut notes = vec![tr!(
        "read as an RDB file; bytes are the sizes of keys and values in it",
        "按 RDB 文件读取；字节数是键和值在文件中的大小"
    )];
    if databases > 1 {
        notes.push(tr!(
            "counted the keys of {databases} databases together; a cluster only has database 0",
            "{databases} 个数据库的键已合并计数；集群只有 0 号数据库"
        ));
    }
    notes
}

impl From<FileError> for InputError {
    fn from(error: FileError) -> InputError {
        match error.position {
            Position::Byte(at) => InputError::Syntax { at, what: error.text },
            Position::Line(_) => InputError::Other(error.to_string()),
        }
    }
}
