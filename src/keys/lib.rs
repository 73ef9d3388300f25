//! Lists of real keys, how they spread over slots and masters, and the benchmark of hash slots.
//!
//! It never knows a simulated run. Begin with `read`, which counts the keys of a list in any
//! format, and with [`Distribution`], which compares the counts with the masters of a `layout`.
//!
//! `hot_slots` does the same for CLUSTER SLOT-STATS, and `evenness` gives the verdict for both.
//! `command` finds the keys of a command, `groups` the commands whose keys cross slots, and
//! `braces` proposes hash tags for them. `odd` notices keys that may have been garbled, and
//! `coverage` those that are missing. `bench` measures the slot functions, and `placement`
//! compares slots with other ways to shard.

#![deny(unsafe_code)]
// Floats, threads and the wall clock.
#![allow(clippy::disallowed_types, clippy::disallowed_methods)]

mod bench;
mod braces;
mod command;
mod coverage;
mod display;
mod distribution;
mod escape;
mod evenness;
mod groups;
mod hot_slots;
mod layout;
mod odd;
mod placement;
mod read;
mod resize;
mod statistics;
mod tags;
mod unit;

pub use bench::machine::is_busy;
pub use bench::timing::{Timing, first_disagreement, time};
pub use bench::{
    BASELINE, BATCH, BITWISE, Contender, Effort, SINGLE, Workload, all_results, bitwise, mixed,
    of_kernels, processor, workloads,
};
pub use braces::{TagProposal, differ_only_in_braces};
pub use command::{KeyedCommand, with_raw_hint};
pub use coverage::{is_same_node, used_slots};
pub use display::display_key;
pub use distribution::{
    Balance, Distribution, DistributionOptions, MasterRow, MovesReport, MovesRow, TagRow,
};
pub use escape::escape;
pub use evenness::{DEFAULT_THRESHOLD, Evenness, LARGE, ROUNDING_MARGIN, Spread, format_percent};
pub use groups::{Groups, KeyGroup, MAX_GROUP_BYTES};
pub use hot_slots::SlotLoads;
pub use layout::SlotOwners;
pub use odd::OddKeys;
pub use placement::Placements;
pub use read::decorated::decoration_note;
pub use read::delimited::{Delimiter, count_delimited};
pub use read::slot_stats::MAX_REPLY_BYTES;
pub use read::{InputError, KeyCounts, KeyFeed, MAX_KEY_BYTES, Reading};
pub use unit::Unit;

/// Counts a list whose format is detected.
pub mod format {
    pub use crate::read::format::{ExpectedList, count};
}

/// Counts the keys of a dump file.
pub mod rdb {
    pub use crate::read::rdb::count;
}

/// Counts the keys of commands in RESP.
pub mod resp {
    pub use crate::read::resp::count;
}

/// Opens a list of keys.
pub mod source {
    pub use crate::read::source::{Input, KeyList, is_named_like_table, open};
}
