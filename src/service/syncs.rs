//! When replicas were out of sync, how they caught up, and why. Everything is read from the events
//! that a log has, so it works for real servers too.

use std::collections::BTreeMap;

use super::Span;
use crate::base::{Dur, Id as _, SimTime};
use crate::redis::ReplId;
use crate::trace::{Event, Fact, HostId};
use crate::world::World;

/// A replica that returns after a failover needs less than this.
pub(crate) const NOTABLE_GAP: Dur = Dur::secs(10);

/// Why a replica needed all data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum SyncCause {
    NoHistory,
    OtherHistory,
    Backlog,
    OutputBuffer,
    Timeout,
    Interrupted,
    /// The events of real servers do not say what a replica asked for.
    Unknown,
}

impl SyncCause {
    pub const ALL: [SyncCause; 7] = [
        SyncCause::NoHistory,
        SyncCause::OtherHistory,
        SyncCause::Backlog,
        SyncCause::OutputBuffer,
        SyncCause::Timeout,
        SyncCause::Interrupted,
        SyncCause::Unknown,
    ];
}

/// A synchronisation that has begun.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Attempt {
    pub at: SimTime,
    pub replica: HostId,
    /// `None` for a partial one.
    pub cause: Option<SyncCause>,
}

/// All that happened after the deployment was formed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Syncs {
    pub attempts: Vec<Attempt>,
    /// The times in which a replica ran without a working link. Those that ended with its promotion
    /// or with its process are left out.
    pub gaps: Vec<(HostId, Span)>,
    /// How often a master has disconnected a replica because of its output buffer.
    pub overflows: u64,
}

/// What a replica has asked its master for.
#[derive(Clone, Copy, Default)]
enum Request {
    #[default]
    Unknown,
    Full,
    Continue {
        history: ReplId,
        offset: i64,
    },
}

#[derive(Clone, Default)]
struct SyncingReplica {
    started_at: Option<SimTime>,
    out_since: Option<SimTime>,
    request: Request,
    is_in_full_sync: bool,
    /// It closes the link to its old master only afterwards.
    is_promoted: bool,
    /// What has ended its full synchronisation early.
    setback: Option<SyncCause>,
}

#[derive(Default)]
struct SyncReader {
    syncs: Syncs,
    replicas: BTreeMap<HostId, SyncingReplica>,
    /// For the history of each promoted master, the one that it continues and up to which offset.
    forks: BTreeMap<ReplId, (ReplId, i64)>,
}

impl Syncs {
    pub fn of(w: &World) -> Syncs {
        let mut reader = SyncReader::default();
        let formed = w.formed_at.unwrap_or(SimTime::MAX);
        for event in w.trace.events.iter().filter(|event| event.at >= formed) {
            reader.read(w, event);
        }
        for (&host, replica) in &reader.replicas {
            if let Some(from) = replica.out_since {
                reader.syncs.gaps.push((host, Span { from, to: w.now(), is_over: false }));
            }
        }
        reader.syncs
    }

    pub fn count(&self, cause: Option<SyncCause>) -> u64 {
        self.attempts.iter().filter(|attempt| attempt.cause == cause).count() as u64
    }

    pub fn full(&self) -> u64 {
        self.attempts.len() as u64 - self.count(None)
    }

    pub fn attempts_in(&self, replica: HostId, gap: Span) -> impl Iterator<Item = &Attempt> {
        let first = self.attempts.partition_point(|attempt| attempt.at < gap.from);
        let within = self.attempts[first..].iter().take_while(move |attempt| attempt.at <= gap.to);
        within.filter(move |attempt| attempt.replica == replica)
    }

    /// Returns whether synchronisations deserve a mention beside failovers and outages.
    pub fn is_notable(&self) -> bool {
        self.overflows > 0 || self.full() > 0 && self.longest_sync() >= NOTABLE_GAP
    }

    /// Returns the longest time from the start of a synchronisation until its replica was in sync.
    fn longest_sync(&self) -> Dur {
        let mut longest = Dur::ZERO;
        for &(replica, gap) in &self.gaps {
            if let Some(first) = self.attempts_in(replica, gap).next() {
                longest = longest.max(gap.to.since(first.at));
            }
        }
        longest
    }

    /// Returns the longest gap, unless another one is not over.
    pub fn worst_gap(&self) -> Option<(HostId, Span)> {
        self.gaps.iter().copied().max_by_key(|(_, span)| (!span.is_over, span.length()))
    }

    pub fn longest_gap(&self) -> Dur {
        self.gaps.iter().map(|(_, span)| span.length()).max().unwrap_or_default()
    }

    /// Returns the time out of sync in which a replica was at a moment.
    pub fn gap_at(&self, replica: HostId, at: SimTime) -> Option<Span> {
        let own = self.gaps.iter().filter(|(host, _)| *host == replica);
        own.map(|(_, gap)| *gap).find(|gap| gap.from < at && at < gap.to)
    }
}

impl SyncReader {
    fn read(&mut self, w: &World, event: &Event) {
        match &event.fact {
            Fact::SecondaryReplid { old, offset, new } => {
                self.forks.insert(*new, (*old, *offset));
            }
            Fact::ReplicaOverfull { addr } => {
                self.syncs.overflows += 1;
                self.note_setback(w, addr, SyncCause::OutputBuffer);
            }
            Fact::ReplicaTimedOut { addr, .. } => self.note_setback(w, addr, SyncCause::Timeout),
            Fact::Killed | Fact::Crashed | Fact::Exited { .. } => {
                self.replicas.remove(&event.host);
            }
            Fact::Promoted { .. } | Fact::ElectionWon { .. } | Fact::MasterModeEnabled { .. } => {
                let promoted = SyncingReplica { is_promoted: true, ..SyncingReplica::default() };
                self.replicas.insert(event.host, promoted);
            }
            _ => self.read_own_event(event),
        }
    }

    /// Notes why a master has closed the connection of the replica at this address.
    fn note_setback(&mut self, w: &World, address: &str, cause: SyncCause) {
        let has_address = |host: &HostId| w.plan.nodes[host.index()].addr().bracketed() == address;
        // A replica may announce another address than it has.
        let named = w.node_hosts().find(has_address);
        for (host, replica) in &mut self.replicas {
            if replica.is_in_full_sync && named.is_none_or(|named| named == *host) {
                replica.setback.get_or_insert(cause);
            }
        }
    }

    fn read_own_event(&mut self, &Event { at, host, ref fact, .. }: &Event) {
        let replica = self.replicas.entry(host).or_default();
        match *fact {
            Fact::Started { .. } => replica.started_at = Some(at),
            Fact::WriteAccepted { .. } => replica.started_at = None,
            Fact::MasterLinkLost if replica.is_promoted => {}
            Fact::MasterLinkLost | Fact::ConnectingToMaster { .. } | Fact::SyncStarted => {
                replica.is_promoted = false;
                let started_at = replica.started_at.take();
                replica.out_since.get_or_insert(started_at.unwrap_or(at));
            }
            Fact::PsyncTry { replid, offset } => {
                replica.request = Request::Continue { history: replid, offset };
            }
            Fact::PsyncNoCache => replica.request = Request::Full,
            Fact::SyncTimedOut { transfer: true } => replica.setback = Some(SyncCause::Timeout),
            Fact::FullResync { replid, .. } => {
                let cause = replica.cause(replid, self.forks.get(&replid));
                self.syncs.attempts.push(Attempt { at, replica: host, cause: Some(cause) });
                replica.is_in_full_sync = true;
                replica.setback = None;
            }
            // A replica finishes loading even if its master has given it up meanwhile.
            Fact::SyncDone if replica.setback.is_some() => {}
            Fact::SyncDone | Fact::PartialResync { .. } => {
                if matches!(fact, Fact::PartialResync { .. }) {
                    self.syncs.attempts.push(Attempt { at, replica: host, cause: None });
                }
                if let Some(from) = std::mem::take(replica).out_since {
                    self.syncs.gaps.push((host, Span { from, to: at, is_over: true }));
                }
            }
            _ => {}
        }
    }
}

impl SyncingReplica {
    /// Returns why a master with this history has answered with FULLRESYNC.
    fn cause(&self, history: ReplId, fork: Option<&(ReplId, i64)>) -> SyncCause {
        if self.is_in_full_sync {
            return self.setback.unwrap_or(SyncCause::Interrupted);
        }
        let (own, offset) = match self.request {
            Request::Unknown => return SyncCause::Unknown,
            Request::Full => return SyncCause::NoHistory,
            Request::Continue { history, offset } => (history, offset),
        };
        let is_continued = fork.is_some_and(|&(old, until)| old == own && offset <= until);
        if own == history || is_continued { SyncCause::Backlog } else { SyncCause::OtherHistory }
    }
}
