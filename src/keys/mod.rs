//! Lists of real keys, and how they spread over slots and masters.
//!
//! `read` counts the keys of a list in any format, with the most frequent hash tags from `tags`.
//! `distribution` compares the counts with the masters of a `layout`, using `statistics` and
//! `resize`, and `hot_slots` does so for CLUSTER SLOT-STATS. `evenness` gives the verdict for both.
//! `command` finds the keys of a command, `groups` the commands whose keys cross slots, and
//! `braces` proposes hash tags for them. `odd` notices keys that may have been garbled, and
//! `coverage` those that are missing.
//! `bench` measures the slot functions, and `placement` compares slots with other ways to shard.

pub mod bench;
pub(crate) mod braces;
pub(crate) mod command;
pub(crate) mod coverage;
pub(crate) mod distribution;
pub(crate) mod escape;
pub(crate) mod evenness;
pub(crate) mod groups;
pub(crate) mod hot_slots;
pub(crate) mod layout;
pub(crate) mod odd;
pub(crate) mod placement;
pub(crate) mod read;
mod resize;
mod statistics;
mod tags;
pub(crate) mod unit;

/// Formats a key for the terminal. Keys with control characters or invalid UTF-8 are escaped.
pub(crate) fn display_key(bytes: &[u8]) -> String {
    match std::str::from_utf8(bytes) {
        Ok(text) if !text.chars().any(char::is_control) => text.to_owned(),
        _ => bytes.escape_ascii().to_string(),
    }
}
