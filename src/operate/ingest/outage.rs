//! What dates an outage in logs, and how its times are written.

use engine::trace::log::Date;

/// Placeholder name for a lost master that the logs do not identify.
pub const UNKNOWN: &str = "an unidentified master";

/// The evidence used to determine when a master was lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sign {
    /// The user supplied the time of the fault.
    Fault,
    /// A command requested the failover, or the logs show directly when the outage began.
    Command,
    /// The master logged that it was exiting.
    Exit,
    /// A replica lost the connection to the master.
    Link,
    /// The timestamp of the last line in the master's log. The master was lost at some point after
    /// this.
    LastLine,
    /// The earliest time that the node timeout allows, before the first suspicion.
    Timeout,
}

impl Sign {
    /// Returns whether the outage may have begun later.
    pub fn is_estimate(self) -> bool {
        matches!(self, Sign::LastLine | Sign::Timeout)
    }
}

/// Formats a timestamp as a time of day, such as `10:05:20.850`.
pub fn time_of_day(clock: u64) -> String {
    Date(clock).to_string().split_off("23 Nov 2026 ".len())
}
