//! The availability of the service. When could nobody write, and why?
//!
//! [`Service`] is the state at one moment, and [`Availability`] the history of a run. All commands
//! and screens take their outages from here. This module has facts only; `explain` has the words.
//!
//! - A slot is **served** at a place while a master that can be reached from there would accept a
//!   write of a new key to it. Outside a cluster, a master and its replicas have one slot. With
//!   sentinels, the master must be one that a reachable sentinel names, or the one that the place
//!   already uses, until they all name another one in its reach.
//! - A **place** is where a client is. Without clients, it is the side of a partition with the most
//!   voters.
//! - An **outage** is an unbroken time in which some slot is not served at some place. A slot
//!   counts if it had a master at time zero, or has accepted writes since.
//! - A **stall** is such a time that only forks cause, and that is too short for a failover.
//! - **Two masters** is a time in which two masters accept writes to one slot, and clients may know
//!   of both.
//!
//! The world records what each node would do with a write (`world::probe::stances`). `replay` goes
//! through that record, `places` decides who can reach whom, and `cluster` and `replication` say
//! what is served. `stuck` compares the clients' gaps with the outages, and `syncs` has the times
//! in which replicas were out of sync.

mod availability;
mod bookkeeper;
mod cluster;
mod places;
mod replay;
mod replication;
mod stuck;
pub mod syncs;

use std::collections::BTreeSet;

pub use crate::redis::server::refusal::Refusal;
pub use crate::world::probe::stances::MIN_OUTAGE;
pub use availability::{Availability, Outage, RunningAvailability, Span};
pub use stuck::StuckClient;

use crate::base::SimTime;
use crate::slot::SlotSet;
use crate::trace::HostId;
use crate::world::World;
use replay::StanceReplay;

/// The state of the service at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Service {
    /// The slots that are not served at some place. Outside a cluster, these are all or none.
    pub unserved: SlotSet,
    /// Why they are not. A slot that has never had a master has no cause.
    pub causes: BTreeSet<Cause>,
    /// The clients at the places concerned.
    pub clients: BTreeSet<HostId>,
    /// For each cause that is [`Reason::CutOff`], pairs of a client and the master.
    pub cut_pairs: BTreeSet<(HostId, HostId)>,
    /// The masters that accept writes, and that clients may know of.
    pub writers: Vec<HostId>,
    /// The writers that share a slot with another one.
    pub rivals: BTreeSet<HostId>,
    /// The slots of a cluster that rivals share.
    pub contested: SlotSet,
    /// The rivals that have been replaced, and that no place can reach.
    pub cut_off_rivals: BTreeSet<HostId>,
    /// Whether every master that does not serve is only busy with a fork.
    pub is_stalled: bool,
    /// Whether some place is only served because it has found its master earlier. No sentinel would
    /// tell a new client there.
    pub is_unannounced: bool,
}

/// Why the slots of a master are not served.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Cause {
    pub reason: Reason,
    /// The node that was last their master.
    pub master: HostId,
}

/// What is wrong with a master. A reason that often follows from others comes after them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reason {
    Down,
    Frozen,
    /// Its event loop is blocked.
    Busy,
    /// The network keeps the place from it.
    CutOff,
    /// It has become a replica or has given the slots up, and nobody has taken them.
    Resigned,
    /// It holds writes back, for a handover or after CLIENT PAUSE.
    Paused,
    /// It sends new keys of an open slot to a node that does not take them.
    BrokenMigration,
    Refuses(Refusal),
    /// No sentinel that the place can reach names it.
    Unannounced,
}

impl Reason {
    /// Returns whether only the master's return or a failover can end it.
    pub fn is_absence(self) -> bool {
        matches!(self, Reason::Down | Reason::Frozen | Reason::Busy | Reason::CutOff)
    }

    /// Returns whether the absence of another master is enough to explain it.
    pub fn may_follow_absence(self) -> bool {
        matches!(self, Reason::Refuses(Refusal::ClusterDown) | Reason::Unannounced)
    }
}

impl Service {
    /// Returns the present state. Before time zero, nothing is recorded, so nothing is served.
    pub fn of(w: &World) -> Service {
        StanceReplay::to_end(w).service_at(w, w.now())
    }

    fn add_cause(&mut self, cause: Cause, clients: &[HostId]) {
        self.causes.insert(cause);
        if cause.reason == Reason::CutOff {
            self.cut_pairs.extend(clients.iter().map(|&client| (client, cause.master)));
        }
    }

    /// Returns whether every slot is served at every place.
    pub fn is_up(&self) -> bool {
        self.unserved.is_empty()
    }

    pub fn has_two_masters(&self) -> bool {
        !self.rivals.is_empty()
    }

    /// Returns whether there are two masters, and clients can reach the one that was replaced.
    pub fn is_split(&self) -> bool {
        self.cut_off_rivals.len() * 2 < self.rivals.len()
    }

    /// Returns what is wrong with a master, if its slots are not served.
    pub fn reason_of(&self, master: HostId) -> Option<Reason> {
        self.causes.iter().find(|cause| cause.master == master).map(|cause| cause.reason)
    }

    /// Returns the masters that are down, frozen, busy or cut off, and have not been replaced.
    pub fn absent_masters(&self) -> BTreeSet<HostId> {
        let absences = self.causes.iter().filter(|cause| cause.reason.is_absence());
        absences.map(|cause| cause.master).collect()
    }
}

/// Follows the service of one run for a caller that looks often. It only works when something has
/// changed.
#[derive(Clone, Debug, Default)]
pub struct Watch {
    service: Service,
    revision: u64,
    /// When `service` may be outdated without a change, because a pause or some work ends.
    expires: SimTime,
}

impl Watch {
    /// Returns the state at a time that is not before the world's latest event.
    pub fn look(&mut self, w: &World, now: SimTime) -> &Service {
        if self.revision != w.stances.revision || now >= self.expires {
            let mut replay = StanceReplay::to_end(w);
            self.service = replay.service_at(w, now);
            self.revision = w.stances.revision;
            self.expires = replay.next_deadline().unwrap_or(SimTime::MAX);
        }
        &self.service
    }
}
