//! Reads lists of keys in many formats.
//!
//! `source` opens a list, `session` removes the replies to other commands, and `format` detects
//! what is left. `delimited`, `csv`, `resp`, `terminal`, `array`, `scan`, `bigkeys` and `rdb` each
//! count the keys of one format into [`KeyCounts`]. `slot_stats` reads the figures of slots
//! instead, and `wrong_file` refuses all other replies.

use std::io;
use std::num::NonZeroUsize;

pub use counts::KeyCounts;
use engine::base::tr;
pub use feed::KeyFeed;
use support::table::TableError;

mod array;
mod batches;
mod bigkeys;
mod blocks;
mod cluster_info;
mod counts;
mod csv;
pub(crate) mod decorated;
pub(crate) mod delimited;
mod feed;
pub(crate) mod format;
mod long_key;
pub mod rdb;
mod reply;
pub(crate) mod resp;
mod scan;
mod session;
pub(crate) mod slot_stats;
pub(crate) mod source;
mod terminal;
#[cfg(test)]
mod tests;
mod wrong_file;

/// Maximum length of a key in Redis.
pub const MAX_KEY_BYTES: usize = 512 << 20;

/// The size of the buffer for formats that one thread reads.
const BUFFER_BYTES: usize = 256 << 10;

/// What is wanted of a list.
#[derive(Clone, Copy)]
pub enum Reading<'a> {
    /// Only the counts, for which this many threads may share the work.
    Counts(NonZeroUsize),
    /// Also the keys themselves, in their order and as soon as they are read.
    Keys(&'a KeyFeed),
}

impl Reading<'_> {
    fn wants_keys(self) -> bool {
        matches!(self, Reading::Keys(_))
    }

    fn threads(self) -> NonZeroUsize {
        if let Reading::Counts(threads) = self { threads } else { NonZeroUsize::MIN }
    }

    fn empty_counts(self) -> KeyCounts {
        let feed = if let Reading::Keys(feed) = self { Some(feed.clone()) } else { None };
        KeyCounts { feed, ..KeyCounts::default() }
    }
}

/// An error in a list of keys.
#[derive(Debug, thiserror::Error)]
pub enum InputError {
    #[error("{0}")]
    Io(#[from] io::Error),
    #[error("{}", tr!("byte {}: {}", "第 {} 字节：{}", .at, .what))]
    Syntax { at: u64, what: String },
    #[error(transparent)]
    Table(#[from] TableError),
    /// The file is not a list of keys.
    #[error("{0}")]
    Other(String),
}

fn check_length(len: usize, at: u64) -> Result<(), InputError> {
    if len <= MAX_KEY_BYTES {
        return Ok(());
    }
    let what = tr!(
        "the key is longer than {MAX_KEY_BYTES} bytes, the limit of Redis",
        "键的长度超过了 Redis 的上限 {MAX_KEY_BYTES} 字节"
    );
    Err(InputError::Syntax { at, what })
}
