//! The write ledger: the outcome of every write, and how acknowledged writes were lost.
//!
//! A write is **kept** as long as the owner of its slot has it. It is **lost** when a replica
//! without it is promoted, when its master restarts with less data, when its key is deleted, or
//! when the node that acknowledged it no longer owned the slot. It stays lost even if a later write
//! restores the same value, but not if the owner gets the write itself back, for example because a
//! replica that still has it is promoted.
//!
//! [`Book`] watches a run for such events. Most clients number their writes to a key, so it
//! compares two numbers instead of storing every write. [`Writes`] has the result. Start with
//! that, then read [`Cause`], `loss` and `book`.

mod book;
mod cause;
mod commands;
mod data;
mod flushes;
mod listed;
mod loss;
pub(super) mod owners;
mod record;
mod requests;
mod sole_master;
mod takeovers;
mod tally;
mod values;
mod write_set;
mod writes;

use std::collections::BTreeMap;

use super::expect::WriteCount;
use crate::redis::tools::clients::Client;
use crate::trace::HostId;
use crate::world::{World, host::Program};

pub use book::Book;
pub use cause::Cause;
pub use data::{LostData, watches_data};
pub use flushes::UndoneFlush;
pub use loss::{Loss, LossCourse};
pub use requests::{ClientSample, ClientState, RequestCounts, RequestHistory, SUCCESS_PERIOD};
pub use tally::{LossGroup, WriterLoss};
pub use write_set::{WriteSet, unreplicated};
pub use writes::{ClientWrites, Writes};

/// Counts of requests. `sent` is the sum of `acked`, `refused`, `unknown` and `pending`.
/// `acked` is the sum of `kept`, `lost` and `unserved`.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Ledger {
    /// Writes that clients issued, not counting retries.
    pub sent: u64,
    /// Writes that a node acknowledged.
    pub acked: u64,
    /// Rejected with an error or never sent, so certainly not executed.
    pub refused: u64,
    /// Never answered, so possibly executed.
    pub unknown: u64,
    /// Still in flight.
    pub pending: u64,
    /// Reads and writes that were never sent, because too many were in flight.
    pub dropped: u64,
    /// Acknowledged, and present on the node that now serves the slot.
    pub kept: u64,
    /// Acknowledged but gone.
    pub lost: u64,
    /// Lost writes by cause.
    pub lost_by_cause: BTreeMap<Cause, u64>,
    /// Acknowledged writes whose slot no running node serves at the moment. They may become
    /// available again.
    pub unserved: u64,
    /// Successful reads.
    pub reads: u64,
    /// Reads that got an error or no reply.
    pub failed_reads: u64,
    /// Reads that returned an old value, although a newer one had been acknowledged before the read
    /// started.
    pub stale_reads: u64,
}

impl Ledger {
    pub fn count(&self, what: WriteCount) -> u64 {
        match what {
            WriteCount::Acknowledged => self.acked,
            WriteCount::Kept => self.kept,
            WriteCount::Lost => self.lost,
            WriteCount::Refused => self.refused,
            WriteCount::Unknown => self.unknown,
            WriteCount::Unserved => self.unserved,
            WriteCount::StaleReads => self.stale_reads,
        }
    }

    /// Returns the number of requests that have ended without success. A lost write is not among
    /// them, because its client got an OK.
    pub fn failed(&self) -> u64 {
        self.refused + self.unknown + self.dropped + self.failed_reads
    }

    pub fn succeeded(&self) -> u64 {
        self.acked + self.reads
    }

    fn add(&mut self, other: &Ledger) {
        self.sent += other.sent;
        self.acked += other.acked;
        self.refused += other.refused;
        self.unknown += other.unknown;
        self.pending += other.pending;
        self.dropped += other.dropped;
        self.kept += other.kept;
        self.lost += other.lost;
        self.unserved += other.unserved;
        self.reads += other.reads;
        self.failed_reads += other.failed_reads;
        self.stale_reads += other.stale_reads;
        for (&cause, count) in &other.lost_by_cause {
            *self.lost_by_cause.entry(cause).or_default() += count;
        }
    }
}

/// Returns the ledger of a client or of a group of clients, or of all clients if `client` is
/// `None`. [`Book::watch`] must have been called throughout the run.
pub fn ledger(w: &World, book: &Book, client: Option<&str>) -> Ledger {
    Writes::of(w, book)
        .sum(|it| client.is_none_or(|name| has_name_or_group(w.names.host_name(it.host), name)))
}

/// Returns whether the client has this name or belongs to the group with this name, as `app-3`
/// belongs to `app`.
pub fn has_name_or_group(client: &str, name: &str) -> bool {
    client == name || group_of(client) == Some(name)
}

/// Returns `app` for `app-3`, and `None` for a name without a number.
pub fn group_of(client: &str) -> Option<&str> {
    let (group, number) = client.rsplit_once('-')?;
    number.parse::<u32>().is_ok().then_some(group)
}

/// Returns the clients of a world, except those that use sentinels.
pub fn clients(w: &World) -> impl Iterator<Item = (HostId, &Client)> {
    w.hosts.enumerate().filter_map(|(host, h)| match &h.program {
        Some(Program::Client(c)) => Some((host, &**c)),
        _ => None,
    })
}
