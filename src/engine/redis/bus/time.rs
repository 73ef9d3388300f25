//! The times that the bus keeps.

use std::num::NonZeroU64;
use std::ops::Add;

use crate::base::NodeTime;

/// A time on the host's clock in Unix milliseconds, like `mstime_t`. Where Redis has 0 for "never",
/// the bus has `None`, which is earlier than any time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Mstime(NonZeroU64);

impl Mstime {
    /// Reads a time as Redis writes it.
    pub fn read(ms: u64) -> Option<Mstime> {
        NonZeroU64::new(ms).map(Mstime)
    }

    /// Returns a time as Redis writes it.
    pub fn or_zero(time: Option<Mstime>) -> u64 {
        time.map_or(0, Mstime::ms)
    }

    pub fn ms(self) -> u64 {
        self.0.get()
    }

    /// Returns the milliseconds since `earlier`, or 0 if that is in the future. As in Redis,
    /// "never" was in 1970.
    pub fn since(self, earlier: impl Into<Option<Mstime>>) -> u64 {
        self.ms().saturating_sub(Mstime::or_zero(earlier.into()))
    }
}

impl From<NodeTime> for Mstime {
    fn from(time: NodeTime) -> Mstime {
        Mstime(NonZeroU64::new(time.ms()).unwrap_or(NonZeroU64::MIN))
    }
}

impl Add<u64> for Mstime {
    type Output = Mstime;

    fn add(self, ms: u64) -> Mstime {
        Mstime(self.0.saturating_add(ms))
    }
}
