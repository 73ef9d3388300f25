//! The write ledger: the outcome of every write, and how acknowledged writes were lost.
//!
//! A write is **kept** as long as the owner of its slot has it. It is **lost** when a replica
//! without it is promoted, when its master restarts with less data, when its key is deleted, or
//! when the node that acknowledged it no longer owned the slot. It stays lost even if a later write
//! restores the same value, but not if the owner gets the write itself back, for example because a
//! replica that still has it is promoted.
//!
//! [`Book`] watches a run for such events. Most clients number their writes to a key, so it
//! compares two numbers instead of storing every write. Start with [`Cause`], then `loss` and
//! `book`.

mod book;
mod cause;
mod commands;
mod data;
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

use std::{borrow::Cow, collections::BTreeMap};

use super::expect::WriteCount;
use crate::base::Dur;
use crate::redis::tools::clients::Client;
use crate::trace::HostId;
use crate::world::{World, host::Program};
use listed::WriteFate;

pub use book::Book;
pub use cause::Cause;
pub use data::{LostData, watches_data};
pub use loss::{Loss, LossCourse};
pub use requests::{ClientSample, ClientState, RequestCounts, RequestHistory, SUCCESS_PERIOD};
pub use tally::{LossGroup, WriterLoss};
pub use write_set::{WriteSet, unreplicated};

/// Counts of writes. `sent` is the sum of `acked`, `refused`, `unknown` and the writes in flight.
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

    fn add(&mut self, sent: u64, counts: RequestCounts) {
        self.sent += sent;
        self.acked += counts.acked;
        self.refused += counts.refused;
        self.unknown += counts.unknown;
        self.reads += counts.reads;
        self.stale_reads += counts.stale_reads;
    }

    fn add_fate(&mut self, fate: WriteFate) {
        match fate {
            WriteFate::Kept => {}
            WriteFate::Unserved => self.unserved += 1,
            WriteFate::Lost(loss) => self.add_lost(loss.cause, 1),
        }
    }

    fn add_lost(&mut self, cause: Cause, n: u64) {
        if n > 0 {
            self.lost += n;
            *self.lost_by_cause.entry(cause).or_default() += n;
        }
    }
}

/// Returns the ledger of a client or of a group of clients, or of all clients if `client` is
/// `None`. [`Book::watch`] must have been called throughout the run.
pub fn ledger(w: &World, book: &Book, client: Option<&str>) -> Ledger {
    ledger_of(w, book, &|host| {
        client.is_none_or(|name| has_name_or_group(w.names.host_name(host), name))
    })
}

/// Returns the ledger of the one client that has this name, or of all clients.
pub fn ledger_of_client(w: &World, book: &Book, client: Option<&str>) -> Ledger {
    ledger_of(w, book, &|host| client.is_none_or(|name| w.names.host_name(host) == name))
}

/// Returns the ledger of the clients on some hosts.
pub fn ledger_of(w: &World, book: &Book, is_meant: &dyn Fn(HostId) -> bool) -> Ledger {
    let mut out = Ledger::default();
    let mut book = Cow::Borrowed(book);
    if !book.is_closed(w) {
        book.to_mut().close(w);
    }
    for (host, client) in clients(w).filter(|(host, _)| is_meant(*host)) {
        book.count(w, host, client, &mut out);
    }
    for host in w.hosts.ids() {
        if let Some(client) = w.sentinel_client(host)
            && is_meant(host)
        {
            book.count_sentinel_client(w, host, client, &mut out);
        }
    }
    out.kept = out.acked.saturating_sub(out.lost + out.unserved);
    out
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

/// Returns each client and its longest gap between successful writes so far. An application tracks
/// gaps per shard and reports the longest. If no write has ever succeeded, the gap is `None`.
pub fn longest_gaps(w: &World) -> impl Iterator<Item = (HostId, Option<Dur>)> {
    longest_gaps_after(w, Dur::ZERO)
}

/// Returns what [`longest_gaps`] would after `wait`, if no write succeeded until then.
pub fn longest_gaps_after(w: &World, wait: Dur) -> impl Iterator<Item = (HostId, Option<Dur>)> {
    w.hosts.enumerate().filter_map(move |(host, h)| {
        let now = h.clock.read(w.now() + wait);
        match &h.program {
            Some(Program::Client(c)) => Some((host, c.longest_gap(now))),
            Some(Program::SentinelClient(c)) => Some((host, c.longest_gap(now))),
            _ => None,
        }
    })
}
