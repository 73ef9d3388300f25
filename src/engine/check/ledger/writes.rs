//! The fate of every request of a run. All counts of requests and of lost writes come from here.

use std::collections::BTreeMap;

use super::{Book, Cause, Ledger, LostData, RequestCounts, WriteSet, WriterLoss};
use crate::base::Dur;
use crate::redis::tools::clients::history::Gap;
use crate::service::Span;
use crate::trace::HostId;
use crate::world::{World, host::Program};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Writes {
    /// In the order of the plan.
    pub clients: Vec<ClientWrites>,
    /// The acknowledged writes of the scenario's commands, and of typed ones.
    pub acked_commands: u64,
    /// The acknowledged writes that are gone, those of commands included.
    pub losses: Vec<WriterLoss>,
    /// In chronological order.
    pub lost_data: Vec<LostData>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientWrites {
    pub host: HostId,
    pub is_app: bool,
    pub ledger: Ledger,
    /// The longest time without an acknowledged write to a shard. `None` if no write has succeeded.
    pub longest_gap: Option<Span>,
}

impl ClientWrites {
    pub fn gap_length(&self) -> Option<Dur> {
        self.longest_gap.map(Span::length)
    }
}

impl Writes {
    /// [`Book::watch`] must have been called throughout the run.
    pub fn of(w: &World, book: &Book) -> Writes {
        let commands = w.command_writes().iter().filter(|write| write.acked_at.is_some());
        let mut writes = Writes {
            clients: w.hosts.ids().filter_map(|host| requests_of(w, host)).collect(),
            acked_commands: commands.count() as u64,
            ..Writes::default()
        };
        if writes.acked() == 0 && !super::watches_data(&w.plan) {
            return writes;
        }
        let book = book.closed(w);
        let (losses, unserved) = book.tally(w);
        for ClientWrites { host, ledger, .. } in &mut writes.clients {
            for lost in losses.iter().filter(|lost| lost.client == Some(*host)) {
                ledger.lost += lost.writes.len();
                *ledger.lost_by_cause.entry(lost.loss.cause).or_default() += lost.writes.len();
            }
            ledger.unserved = unserved.get(host).copied().unwrap_or(0);
            ledger.kept = ledger.acked.saturating_sub(ledger.lost + ledger.unserved);
        }
        Writes { losses, lost_data: book.lost_data(w), ..writes }
    }

    pub fn of_client(&self, host: HostId) -> Option<&ClientWrites> {
        self.clients.iter().find(|client| client.host == host)
    }

    /// Returns the sum over all clients.
    pub fn total(&self) -> Ledger {
        self.sum(|_| true)
    }

    pub fn sum(&self, is_meant: impl Fn(&ClientWrites) -> bool) -> Ledger {
        let mut sum = Ledger::default();
        for client in self.clients.iter().filter(|client| is_meant(client)) {
            sum.add(&client.ledger);
        }
        sum
    }

    /// Returns the requests that "failed requests" is about. A client that is tied to one node
    /// cannot recover, so other kinds of clients only count if there is no application.
    pub fn requests(&self) -> Ledger {
        let has_apps = self.has_apps();
        self.sum(|client| client.is_app || !has_apps)
    }

    pub fn has_apps(&self) -> bool {
        self.clients.iter().any(|client| client.is_app)
    }

    pub fn failed_requests(&self) -> u64 {
        self.requests().failed()
    }

    /// Returns whether a client has sent a write, or the write of a command was lost. Otherwise,
    /// the count of lost writes says nothing.
    pub fn is_measured(&self) -> bool {
        !self.losses.is_empty() || self.clients.iter().any(|client| client.ledger.sent > 0)
    }

    /// Returns the number of acknowledged writes of clients and commands.
    pub fn acked(&self) -> u64 {
        self.clients.iter().map(|client| client.ledger.acked).sum::<u64>() + self.acked_commands
    }

    /// Returns the number of lost writes of clients and commands.
    pub fn lost(&self) -> u64 {
        self.losses.iter().map(|lost| lost.writes.len()).sum()
    }

    pub fn lost_by_cause(&self) -> BTreeMap<Cause, u64> {
        let mut counts = BTreeMap::new();
        for lost in &self.losses {
            *counts.entry(lost.loss.cause).or_default() += lost.writes.len();
        }
        counts
    }

    /// Returns the lost writes of the clients, one by one.
    pub fn lost_by_clients(&self) -> WriteSet {
        let mut set = WriteSet::default();
        for lost in self.losses.iter().filter(|lost| lost.client.is_some()) {
            set.add_all(&lost.writes);
        }
        set
    }

    pub fn lost_keys(&self) -> u64 {
        self.lost_data.iter().map(|lost| lost.keys).sum()
    }

    /// Returns the longest gap of any client.
    pub fn longest_gap(&self) -> Option<Dur> {
        self.clients.iter().filter_map(ClientWrites::gap_length).max()
    }
}

/// Returns what a client itself knows about its requests. `None` for other hosts.
fn requests_of(w: &World, host: HostId) -> Option<ClientWrites> {
    let (sent, pending) = match w.hosts[host].program.as_ref()? {
        Program::Client(client) => {
            let sent = client.app().map_or(client.writes.len() as u64, |it| it.history.counts.sent);
            (sent, client.writes_in_flight())
        }
        Program::SentinelClient(client) => (client.sent, client.writes_in_flight()),
        _ => return None,
    };
    let RequestCounts { acked, refused, unknown, dropped, reads, failed_reads, stale_reads } =
        RequestCounts::of_host(w, host, RequestCounts::default());
    let ledger = Ledger {
        sent,
        acked,
        refused,
        unknown,
        pending,
        dropped,
        reads,
        failed_reads,
        stale_reads,
        ..Ledger::default()
    };
    let gaps = if acked > 0 { w.notable_gaps(host) } else { Vec::new() };
    let longest = gaps.into_iter().max_by_key(Gap::length);
    let is_app = w.client(host).is_some_and(|client| client.app().is_some());
    Some(ClientWrites {
        host,
        is_app,
        ledger,
        longest_gap: longest.map(|gap| w.span_of(host, gap)),
    })
}
