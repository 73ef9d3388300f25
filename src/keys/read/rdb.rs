//! Counts the keys in an RDB file or an AOF base file.

use std::collections::BTreeSet;
use std::io::Read;

use super::{InputError, KeyCounts, Reading};
use engine::base::tr;
use engine::redis::data::files::rdb::{Item, RdbReader};
use engine::redis::data::files::{FileError, Position};
use slot::Load;
use support::counted;

/// Minimum number of bytes per read. The buffer doubles if a value does not fit.
const BLOCK_BYTES: usize = 1 << 20;
/// Maximum size of a value. Anything larger indicates a corrupt file.
const MAX_VALUE: usize = 4 << 30;
const LOWEST_OPCODE: u8 = 0xf5;

/// Returns whether `start` looks like the beginning of an RDB file.
pub fn is_rdb_file(start: &[u8]) -> bool {
    // The byte after the version is an opcode, which never occurs in UTF-8 text.
    (start.starts_with(b"REDIS00") || start.starts_with(b"VALKEY0"))
        && start.get("REDIS0011".len()).is_some_and(|&b| b >= LOWEST_OPCODE)
}

/// Counts the keys in an RDB file and the bytes that keys and values take up. Streams the file, so
/// only the largest value has to fit in memory.
pub fn count(input: impl Read, reading: Reading<'_>) -> Result<KeyCounts, InputError> {
    let mut counted = reading.empty_counts();
    let mut databases = BTreeSet::new();
    let mut written_at_ms = 0;
    let mut expired = 0;
    read_items(input, |item, bytes| match item {
        Item::Field(name, seconds) if name == b"ctime" => {
            let seconds: u64 = String::from_utf8_lossy(&seconds).parse().unwrap_or(0);
            written_at_ms = seconds.saturating_mul(1000);
        }
        // The server has not deleted it yet, but no command shows it.
        Item::Key(entry) if entry.expire_at.is_some_and(|at| at < written_at_ms) => expired += 1,
        Item::Key(entry) => {
            counted.add(&entry.key, Load { keys: 1, bytes });
            databases.insert(entry.db);
        }
        _ => {}
    })?;
    counted.notes = notes(databases.len(), expired);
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

fn notes(databases: usize, expired: u64) -> Vec<String> {
    let mut notes = vec![tr!(
        "read as an RDB file; bytes are the sizes of keys and values in it",
        "按 RDB 文件读取；字节数是键和值在文件中的大小"
    )];
    if databases > 1 {
        notes.push(tr!(
            "counted the keys of {databases} databases together",
            "{databases} 个数据库的键已合并计数"
        ));
    }
    if expired > 0 {
        let keys = counted(expired, "key", "个键");
        notes.push(tr!(
            "left out {keys} that had expired when the file was written",
            "有 {keys}在写入文件时已经过期，没有计入"
        ));
    }
    notes
}

impl From<FileError> for InputError {
    fn from(error: FileError) -> InputError {
        let Position::Byte(at) = error.position else {
            return InputError::Other(error.to_string());
        };
        if error.truncated {
            return InputError::Syntax { at, what: error.text };
        }
        let what = tr!(
            "{}; dumps up to Redis 8.8 and Valkey 9.1 can be read, and `redis-cli --scan` lists \
             the keys of any server",
            "{}；可以读取 Redis 8.8 和 Valkey 9.1 及更早版本的 RDB 文件，`redis-cli --scan` \
             则能列出任何服务器的键",
            error.text
        );
        InputError::Syntax { at, what }
    }
}
