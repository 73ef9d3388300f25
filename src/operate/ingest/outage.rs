//! Failovers as reconstructed from logs: the lost node, its replacement, and the phases.
//! `notice`-level logs have fewer events than a simulated run, so some values remain unknown.

use crate::trace::log::Date;

/// Placeholder name for a lost master that the logs do not identify.
pub const UNKNOWN: &str = "a master";

/// The loss of a master, or a manual failover.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Outage {
    /// Name of the lost master, or [`UNKNOWN`] if the logs do not identify it. For Sentinel, the
    /// name of the monitored master, normally with its address.
    pub master: String,
    /// A heading for an outage that is not a failover of `master`.
    pub title: Option<String>,
    /// The new master. `None` if the failover failed or had not finished at the end of the logs.
    pub winner: Option<String>,
    /// The sentinel that led the failover.
    pub leader: Option<String>,
    /// When the outage began, in microseconds since the epoch, and the evidence for it.
    pub began: Option<(u64, Sign)>,
    /// When the shard was served again, by a new master or by the old one. For Sentinel, when the
    /// sentinels announced the new master.
    pub ended: Option<u64>,
    /// The phases in order, without gaps.
    pub phases: Vec<Stretch>,
    /// Notes on why the failover failed and what could not be determined.
    pub remarks: Vec<String>,
}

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
}

/// A phase of an outage.
#[derive(Clone, Debug, PartialEq)]
pub struct Stretch {
    pub name: &'static str,
    /// When the phase began. `None` if unknown.
    pub from: Option<u64>,
    pub to: u64,
    pub what: String,
}

impl Outage {
    /// Returns when the outage began or, failing that, its earliest known time. This is the sort
    /// key for outages.
    pub fn first(&self) -> u64 {
        let phase = self.phases.first().map(|p| p.from.unwrap_or(p.to));
        self.began.map(|(at, _)| at).or(phase).or(self.ended).unwrap_or(0)
    }

    /// Returns whether `began` is only a lower bound, so that the outage may be shorter than it
    /// appears.
    pub fn is_at_most(&self) -> bool {
        matches!(self.began, Some((_, Sign::LastLine)))
    }
}

/// Formats a timestamp as a time of day, such as `10:05:20.850`.
pub fn time_of_day(clock: u64) -> String {
    Date(clock).to_string().split_off("23 Nov 2026 ".len())
}
