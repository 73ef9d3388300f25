//! Follows each replica's synchronisations through the events of a run.

use std::collections::BTreeMap;

use super::{Attempt, SyncCause, Syncs};
use crate::base::{Id as _, SimTime};
use crate::redis::ReplId;
use crate::service::Span;
use crate::trace::{Event, Fact, HostId};
use crate::world::World;

/// The history that a promoted master continues.
#[derive(Clone, Copy, Debug)]
struct Ancestry {
    history: ReplId,
    /// The last offset that a replica can ask for.
    until: i64,
}

/// What a replica has asked its master for.
#[derive(Clone, Copy, Debug, Default)]
enum Request {
    #[default]
    Unknown,
    Full,
    Continue {
        history: ReplId,
        offset: i64,
    },
}

#[derive(Clone, Debug, Default)]
struct SyncingReplica {
    started_at: Option<SimTime>,
    out_since: Option<SimTime>,
    request: Request,
    is_in_full_sync: bool,
    /// A promoted replica loses the link to its old master afterwards, which is no gap.
    is_promoted: bool,
    /// What has ended its full synchronisation early.
    setback: Option<SyncCause>,
}

#[derive(Clone, Debug, Default)]
pub struct SyncReader {
    events_read: usize,
    syncs: Syncs,
    replicas: BTreeMap<HostId, SyncingReplica>,
    /// By the history of each promoted master.
    ancestries: BTreeMap<ReplId, Ancestry>,
}

impl SyncReader {
    /// Reads the events that are new, and returns the synchronisations so far.
    pub fn read(&mut self, w: &World) -> Syncs {
        let events = &w.trace.events;
        let Some(formed) = w.formed_at else { return Syncs::default() };
        for event in events[self.events_read..].iter().filter(|event| event.at >= formed) {
            self.read_event(w, event);
        }
        self.events_read = events.len();
        self.with_open_gaps(w)
    }

    fn read_event(&mut self, w: &World, event: &Event) {
        match &event.fact {
            Fact::SecondaryReplid { old, offset, new } => {
                self.ancestries.insert(*new, Ancestry { history: *old, until: *offset });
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

    /// Reads an event that a replica records about itself.
    fn read_own_event(&mut self, event: &Event) {
        let Event { at, host, .. } = *event;
        let replica = self.replicas.entry(host).or_default();
        match event.fact {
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
                let cause = replica.cause(replid, self.ancestries.get(&replid));
                self.syncs.attempts.push(Attempt { at, replica: host, cause: Some(cause) });
                replica.is_in_full_sync = true;
                replica.setback = None;
            }
            // A replica finishes loading even if its master has given it up meanwhile.
            Fact::SyncDone if replica.setback.is_some() => {}
            Fact::SyncDone => self.note_in_sync(host, at),
            Fact::PartialResync { .. } => {
                self.syncs.attempts.push(Attempt { at, replica: host, cause: None });
                self.note_in_sync(host, at);
            }
            _ => {}
        }
    }

    fn note_in_sync(&mut self, host: HostId, at: SimTime) {
        let replica = std::mem::take(self.replicas.entry(host).or_default());
        if let Some(from) = replica.out_since {
            self.syncs.gaps.push((host, Span { from, to: at, is_over: true }));
        }
    }

    fn with_open_gaps(&self, w: &World) -> Syncs {
        let mut syncs = self.syncs.clone();
        for (&host, replica) in &self.replicas {
            // CLUSTER RESET makes a replica a master without an event.
            if let Some(from) = replica.out_since
                && !w.server(host).is_some_and(|server| server.is_master())
            {
                syncs.gaps.push((host, Span { from, to: w.now(), is_over: false }));
            }
        }
        syncs
    }
}

impl SyncingReplica {
    /// Returns why a master with this history has answered with FULLRESYNC.
    fn cause(&self, history: ReplId, ancestry: Option<&Ancestry>) -> SyncCause {
        if self.is_in_full_sync {
            return self.setback.unwrap_or(SyncCause::Interrupted);
        }
        let (own, offset) = match self.request {
            Request::Unknown => return SyncCause::Unknown,
            Request::Full => return SyncCause::NoHistory,
            Request::Continue { history, offset } => (history, offset),
        };
        let is_continued = ancestry.is_some_and(|old| old.history == own && offset <= old.until);
        if own == history || is_continued { SyncCause::Backlog } else { SyncCause::OtherHistory }
    }
}
