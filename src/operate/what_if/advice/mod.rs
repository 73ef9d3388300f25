//! Finds and rehearses the changes that remove single points of failure.

pub(crate) mod cluster;
pub(crate) mod sentinels;

/// Maximum number of suggested moves or, with Sentinel, changes. A change may take several
/// commands.
const MAX_MOVES: usize = 200;

/// The number of single points of failure before and after the changes.
#[derive(Clone, Copy, Default)]
pub struct FatalCounts {
    pub before: usize,
    pub after: usize,
}
