//! What each client's requests have come to, over the course of a run.

use std::ops::{Add, Sub};

use crate::base::{Dur, Id, NodeTime, SimTime};
use crate::redis::Addr;
use crate::redis::tools::clients::{Client, Counts, Outcome, sentinel::SentinelClient};
use crate::trace::HostId;
use crate::world::World;

/// Failures and waits are dated with this precision.
const CHECK_PERIOD: Dur = Dur::ms(10);
/// The history has the successful requests up to each multiple of this time.
pub const SUCCESS_PERIOD: Dur = Dur::ms(100);
/// A request that has taken this long is waiting for something.
const NOTABLE_WAIT: Dur = Dur::ms(500);

/// The requests that have ended, as their clients saw them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RequestCounts {
    pub acked: u64,
    /// Writes that were certainly not executed.
    pub refused: u64,
    /// Writes that got no reply or no confirmation, and may have been executed.
    pub unknown: u64,
    /// Requests that were not sent, because too many were in flight.
    pub dropped: u64,
    /// Successful reads, stale ones included.
    pub reads: u64,
    pub failed_reads: u64,
    pub stale_reads: u64,
}

impl RequestCounts {
    /// Returns the number of writes that have ended without an acknowledgement.
    pub fn failed(self) -> u64 {
        self.refused + self.unknown
    }

    /// Returns the counts without the requests that went well.
    pub fn harms(self) -> RequestCounts {
        RequestCounts { acked: 0, reads: 0, ..self }
    }

    pub fn has_harm(self) -> bool {
        self.harms() != RequestCounts::default()
    }

    /// Counts the requests of a client. `earlier` is any earlier result for it.
    fn of_client(client: &Client, earlier: RequestCounts) -> RequestCounts {
        if let Some(app) = client.app() {
            let Counts {
                acked, refused, unknown, dropped, reads, reads_failed, stale_reads, ..
            } = app.history.counts;
            let failed_reads = reads_failed;
            return RequestCounts {
                acked,
                refused,
                unknown,
                dropped,
                reads,
                failed_reads,
                stale_reads,
            };
        }
        let mut counts = earlier;
        // A writer's writes end in the order in which it has sent them.
        for write in &client.writes[(earlier.acked + earlier.failed()) as usize..] {
            match write.done {
                Some((_, Outcome::Acked)) => counts.acked += 1,
                Some((_, Outcome::Refused)) => counts.refused += 1,
                Some((_, Outcome::Unknown)) => counts.unknown += 1,
                None => break,
            }
        }
        counts
    }

    fn of_sentinel_client(client: &SentinelClient) -> RequestCounts {
        let acked = client.acks.len() as u64;
        let unknown = client.unacked.len() as u64;
        let refused = client.sent.saturating_sub(acked + unknown + client.writes_in_flight());
        RequestCounts { acked, refused, unknown, ..RequestCounts::default() }
    }

    pub(super) fn of_host(w: &World, host: HostId, earlier: RequestCounts) -> RequestCounts {
        match w.client(host) {
            Some(client) => RequestCounts::of_client(client, earlier),
            None => w.sentinel_client(host).map_or(earlier, RequestCounts::of_sentinel_client),
        }
    }

    fn combine(self, other: RequestCounts, operation: fn(u64, u64) -> u64) -> RequestCounts {
        RequestCounts {
            acked: operation(self.acked, other.acked),
            refused: operation(self.refused, other.refused),
            unknown: operation(self.unknown, other.unknown),
            dropped: operation(self.dropped, other.dropped),
            reads: operation(self.reads, other.reads),
            failed_reads: operation(self.failed_reads, other.failed_reads),
            stale_reads: operation(self.stale_reads, other.stale_reads),
        }
    }
}

impl Add for RequestCounts {
    type Output = RequestCounts;

    fn add(self, other: RequestCounts) -> RequestCounts {
        self.combine(other, u64::saturating_add)
    }
}

impl Sub for RequestCounts {
    type Output = RequestCounts;

    fn sub(self, other: RequestCounts) -> RequestCounts {
        self.combine(other, u64::saturating_sub)
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ClientState {
    #[default]
    Active,
    /// Its oldest request is overdue. `node` is `None` if it is looking for a master or pausing.
    Waiting { since: SimTime, node: Option<HostId> },
    /// It has lost its connection, and does not open another.
    Disconnected,
}

/// A client after all events up to a time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClientSample {
    pub at: SimTime,
    /// Since the start of the run.
    pub counts: RequestCounts,
    pub state: ClientState,
}

/// The samples of each client of a plan. One is added only if something has changed.
#[derive(Clone, Debug, Default)]
pub struct RequestHistory {
    by_client: Vec<Vec<ClientSample>>,
    next_check: SimTime,
}

impl RequestHistory {
    /// Takes the samples that are due before `time`. The world must have dispatched exactly the
    /// events before that time. Does nothing for a time that the history has already passed.
    pub(crate) fn sample_before(&mut self, w: &World, time: SimTime) {
        if w.plan.clients.is_empty() {
            return;
        }
        self.by_client.resize(w.plan.clients.len(), Vec::new());
        while self.next_check < time {
            let at = self.next_check;
            for (client, samples) in self.by_client.iter_mut().enumerate() {
                let last = samples.last().copied().unwrap_or_default();
                let new = sample(w, client, at, last.counts);
                let is_due = at.0.is_multiple_of(SUCCESS_PERIOD.0) && new.counts != last.counts;
                if is_due || new.state != last.state || (new.counts - last.counts).has_harm() {
                    samples.push(new);
                }
            }
            self.next_check = at + CHECK_PERIOD;
        }
    }

    pub(crate) fn forget_after(&mut self, time: SimTime) {
        for samples in &mut self.by_client {
            samples.truncate(samples.partition_point(|sample| sample.at <= time));
        }
        let next = SimTime((time.0 + 1).next_multiple_of(CHECK_PERIOD.0));
        self.next_check = self.next_check.min(next);
    }

    /// Returns the samples of the plan's client with this index, up to and including a time.
    pub fn samples_until(&self, client: usize, time: SimTime) -> &[ClientSample] {
        let all = self.by_client.get(client).map_or(&[][..], Vec::as_slice);
        &all[..all.partition_point(|sample| sample.at <= time)]
    }

    /// Returns the counts of the last sample up to a time.
    pub fn counts_at(&self, client: usize, time: SimTime) -> RequestCounts {
        self.samples_until(client, time).last().map(|sample| sample.counts).unwrap_or_default()
    }

    /// Returns an exact sample of a client in a world of this run.
    pub fn sample_now(&self, w: &World, client: usize) -> ClientSample {
        // A seek may have stopped among the events of the present microsecond.
        let before = SimTime(w.now().0.saturating_sub(1));
        sample(w, client, w.now(), self.counts_at(client, before))
    }
}

fn sample(w: &World, client: usize, at: SimTime, earlier: RequestCounts) -> ClientSample {
    let host = HostId::new(w.plan.nodes.len() + client);
    let counts = RequestCounts::of_host(w, host, earlier);
    ClientSample { at, counts, state: state_of(w, host, at) }
}

fn state_of(w: &World, host: HostId, at: SimTime) -> ClientState {
    if w.client(host).is_some_and(Client::has_given_up) {
        return ClientState::Disconnected;
    }
    let Some((began, address)) = oldest_request(w, host) else { return ClientState::Active };
    let since = SimTime(began.0.saturating_sub(w.plan.epoch_us));
    if at < since + NOTABLE_WAIT {
        return ClientState::Active;
    }
    ClientState::Waiting { since, node: address.and_then(|address| w.last_host_at(address)) }
}

fn oldest_request(w: &World, host: HostId) -> Option<(NodeTime, Option<Addr>)> {
    match w.client(host) {
        Some(client) => client.oldest_request(),
        None => w.sentinel_client(host)?.oldest_request(),
    }
}
