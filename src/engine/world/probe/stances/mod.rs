//! The record of what each node would have done with a write, from time zero on.
//!
//! The world notes a node's [`Stance`] after everything that can change it, and keeps only the
//! changes. So idle time costs nothing, and a world that is cloned or rewound has its own record.
//! `service` turns the record into outages.

mod note;

use crate::base::Address;
use std::collections::BTreeSet;
use std::sync::Arc;

use smallvec::SmallVec;

use crate::base::{Dur, Id as _, SimTime};
use crate::redis::registry::ClaimId;
use crate::redis::server::refusal::Refusal;
use crate::trace::HostId;
use crate::world::World;

/// An interruption that is shorter than this is latency, and no outage.
pub const MIN_OUTAGE: Dur = Dur::ms(50);

/// What a node would do with a client's request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Stance {
    pub role: Role,
    pub is_frozen: bool,
    /// Whether the process is in a call that blocks, such as MIGRATE.
    pub is_blocked: bool,
    /// The end of the latest work that took at least [`MIN_OUTAGE`].
    pub busy_until: SimTime,
    /// What that work was.
    pub work: Work,
    pub is_loading: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Work {
    Fork,
    /// The dump before a shutdown.
    FinalSave,
    #[default]
    Other,
}

impl Stance {
    /// Returns whether the process runs, but would not reply.
    pub fn is_silent_at(&self, at: SimTime) -> bool {
        self.role != Role::Down && (self.is_frozen || self.is_blocked || at < self.busy_until)
    }

    pub fn refusal(&self) -> Option<Refusal> {
        match self.role {
            Role::Master(Master { answer: Answer::Refuses(refusal), .. }) => Some(refusal),
            _ => None,
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Role {
    /// The process does not run.
    #[default]
    Down,
    Master(Master),
    /// In a cluster, `master` is the one that it had when it became a replica.
    Replica {
        master: Option<HostId>,
    },
    /// `masters` are those that it sends clients to.
    Sentinel {
        masters: SmallVec<HostId, 2>,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Master {
    pub ip: Address,
    pub answer: Answer,
    /// `None` outside a cluster.
    pub slots: Option<ClaimId>,
    pub open_slots: Option<Arc<OpenSlots>>,
}

/// What a master does with a write to a slot of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    Accepts,
    Refuses(Refusal),
    /// It holds the write back until then at most, and accepts it afterwards.
    PausesUntil(SimTime),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenSlots {
    /// Each slot with the node that gets its new keys.
    pub migrating: Vec<(u16, Option<HostId>)>,
    pub importing: Vec<u16>,
}

/// The links that are cut, each from one host to another.
pub(crate) type Cuts = BTreeSet<(HostId, HostId)>;

#[derive(Clone, Debug)]
pub enum Change {
    Stance(HostId, Stance),
    Cuts(Arc<Cuts>),
}

#[derive(Clone, Debug, Default)]
pub struct Stances {
    /// In chronological order.
    pub changes: Vec<(SimTime, Change)>,
    /// Grows whenever `changes` is edited.
    pub revision: u64,
    /// The latest stance of each node. Empty before time zero.
    latest: Vec<Stance>,
}

impl Stances {
    /// Returns the stance of a node at a moment, and since when it had it.
    pub fn at(&self, node: HostId, at: SimTime) -> Option<(SimTime, &Stance)> {
        let end = self.changes.partition_point(|(time, _)| *time <= at);
        stances_of(node, &self.changes[..end]).next_back()
    }

    /// Returns the stances that a node took from a moment on.
    pub fn since(&self, node: HostId, from: SimTime) -> impl Iterator<Item = (SimTime, &Stance)> {
        let first = self.changes.partition_point(|(time, _)| *time < from);
        stances_of(node, &self.changes[first..])
    }

    fn record(&mut self, now: SimTime, host: HostId, stance: Stance) {
        self.revision += 1;
        let previous = std::mem::replace(&mut self.latest[host.index()], stance.clone());
        // A reshard makes a blocking call for every few keys.
        let is_end_of_call = Stance { is_blocked: true, ..stance.clone() } == previous;
        if !is_end_of_call || !self.forget_short_call(now, host, &stance) {
            self.changes.push((now, Change::Stance(host, stance)));
        }
    }

    /// Removes the start of a short blocking call, if the node had this stance before it. Returns
    /// whether it has done so.
    fn forget_short_call(&mut self, now: SimTime, host: HostId, stance: &Stance) -> bool {
        let is_own = |change: &Change| matches!(change, Change::Stance(of, _) if *of == host);
        let Some(call) = self.changes.iter().rposition(|(_, change)| is_own(change)) else {
            return false;
        };
        let (began, _) = self.changes[call];
        let Some((_, before)) = stances_of(host, &self.changes[..call]).next_back() else {
            return false;
        };
        let is_short = before == stance && now.since(began) < MIN_OUTAGE;
        if is_short {
            self.changes.remove(call);
        }
        is_short
    }
}

fn stances_of(
    node: HostId,
    changes: &[(SimTime, Change)],
) -> impl DoubleEndedIterator<Item = (SimTime, &Stance)> {
    changes.iter().filter_map(move |(at, change)| match change {
        Change::Stance(of, stance) if *of == node => Some((*at, stance)),
        _ => None,
    })
}

impl World {
    /// Returns the sentinels or, in a cluster, the masters with slots. A node that was down at that
    /// moment counts with its last role.
    pub fn voters_at(&self, at: SimTime) -> BTreeSet<HostId> {
        let mut voters = BTreeSet::new();
        for (_, change) in self.stances.changes.iter().take_while(|(time, _)| *time <= at) {
            let Change::Stance(node, stance) = change else { continue };
            let votes = match &stance.role {
                Role::Down => continue,
                Role::Sentinel { .. } => true,
                Role::Master(master) => master.slots.is_some_and(|it| it != ClaimId::EMPTY),
                Role::Replica { .. } => false,
            };
            if votes {
                voters.insert(*node);
            } else {
                voters.remove(node);
            }
        }
        voters
    }

    /// Returns the time up to which the record is final. Later changes may yet be forgotten.
    pub(crate) fn stances_settled_until(&self) -> Option<SimTime> {
        self.now.0.checked_sub(MIN_OUTAGE.0).map(SimTime)
    }
}
