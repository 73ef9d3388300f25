//! How acknowledged writes were lost, as seen at that moment.

use super::Cause;
use super::owners::Process;
use crate::base::SimTime;
use crate::redis::data::keyspace::Databases;
use crate::trace::HostId;
use crate::world::World;
use crate::world::journal::FaultKind;
use crate::world::probe::stances::Role;

/// The circumstances that some lost writes share.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Loss {
    pub cause: Cause,
    pub course: LossCourse,
    /// When the owner changed, or else when the writes were found missing.
    pub at: SimTime,
    /// When the node of the course last acknowledged a write.
    pub last_ack: SimTime,
    pub acked_by: Option<HostId>,
    /// A replica that still had the writes then.
    pub copy_on: Option<HostId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum LossCourse {
    /// A master was replaced by a node that lacked the writes.
    Unreplicated { master: HostId, successor: HostId },
    /// A node acknowledged the writes while another one owned their slot.
    Stray { master: HostId, owner: Option<HostId>, was_replaced: bool },
    /// A master restarted without the writes.
    Restart { master: HostId },
    /// The [`Cause`] says all that is known.
    Other,
}

/// Slots that moved from one owner to another at the same time.
#[derive(Clone, Debug)]
pub(super) struct OwnerChange {
    pub at: SimTime,
    pub from: Option<Process>,
    pub to: Process,
    /// In ascending order.
    pub slots: Vec<u16>,
    pub cause: Cause,
}

impl OwnerChange {
    /// Returns the data of the old owner, or the last that it had.
    pub fn old_data<'a>(&self, w: &'a World) -> Option<&'a Databases> {
        let from = self.from?;
        if from.is_running(w) { w.db(from.host) } else { w.last_data(from.host) }
    }

    pub fn moves(&self, slot: u16) -> bool {
        self.slots.binary_search(&slot).is_ok()
    }
}

impl LossCourse {
    pub fn master(self) -> Option<HostId> {
        match self {
            LossCourse::Unreplicated { master, .. }
            | LossCourse::Stray { master, .. }
            | LossCourse::Restart { master } => Some(master),
            LossCourse::Other => None,
        }
    }
}

impl Loss {
    /// Returns a loss that has been found now.
    pub(super) fn found(w: &World, cause: Cause, course: LossCourse) -> Loss {
        Loss { cause, course, at: w.now(), last_ack: w.now(), acked_by: None, copy_on: None }
    }

    /// Returns the loss of the writes that a new owner lacks.
    pub(super) fn in_change(w: &World, change: &OwnerChange, last_ack: SimTime) -> Loss {
        let course = match change.from.map(|from| from.host) {
            Some(master) if master == change.to.host => LossCourse::Restart { master },
            Some(master) if !matches!(change.cause, Cause::LeftBehind | Cause::Unexplained) => {
                LossCourse::Unreplicated { master, successor: change.to.host }
            }
            _ => LossCourse::Other,
        };
        Loss { at: change.at, last_ack, ..Loss::found(w, change.cause, course) }
    }

    /// Returns the loss of the writes that a master acknowledged until `last_ack`, although it did
    /// not own their slot. `changes` are those of the slot.
    pub(super) fn stray<'a>(
        w: &World,
        master: HostId,
        owner: Option<HostId>,
        last_ack: SimTime,
        mut changes: impl DoubleEndedIterator<Item = &'a OwnerChange>,
    ) -> Loss {
        let is_from_master = |change: &&OwnerChange| {
            change.at <= last_ack && change.from.is_some_and(|from| from.host == master)
        };
        let Some(change) = changes.rfind(is_from_master) else {
            let course = LossCourse::Stray { master, owner, was_replaced: false };
            let at = w.stances.at(master, last_ack).map_or(last_ack, |(since, _)| since);
            let cause = situation_during(w, master, owner, at, last_ack);
            return Loss { at, last_ack, ..Loss::found(w, cause, course) };
        };
        // The replies of a dead master may still have been on their way.
        if w.stances
            .at(master, last_ack)
            .is_some_and(|(since, stance)| stance.role == Role::Down && since <= change.at)
        {
            return Loss::in_change(w, change, last_ack);
        }
        let owner = Some(change.to.host);
        let cause = match change.cause {
            Cause::Partitioned | Cause::Frozen => change.cause,
            _ => situation_during(w, master, owner, change.at, last_ack),
        };
        let course = LossCourse::Stray { master, owner, was_replaced: true };
        Loss { at: change.at, last_ack, ..Loss::found(w, cause, course) }
    }

    /// Returns whether a node outside a cluster had the writes, and has been a master ever since.
    pub(super) fn is_still_on(self, w: &World, node: HostId) -> bool {
        let is_own = matches!(
            self.course,
            LossCourse::Unreplicated { master, .. } | LossCourse::Stray { master, .. } if master == node
        );
        if !is_own || w.is_cluster() {
            return false;
        }
        let since = self.at.min(self.last_ack);
        let mut stances = w.stances.at(node, since).into_iter().chain(w.stances.since(node, since));
        stances.all(|(_, it)| matches!(it.role, Role::Master(_)))
    }

    /// Corrects the cause if the sentinels have since made the master a replica.
    pub(super) fn as_of_now(mut self, w: &World) -> Loss {
        if self.cause == Cause::Superseded
            && w.plan.has_sentinels()
            && let Some(master) = self.course.master()
        {
            let mut later = w.stances.since(master, self.at);
            if later.any(|(_, stance)| matches!(stance.role, Role::Replica { .. })) {
                self.cause = Cause::Resynced;
            }
        }
        self
    }
}

/// Returns the situation of a running master that is being replaced now.
pub(super) fn situation_now(w: &World, master: HostId, successor: HostId) -> Cause {
    let is_isolated =
        || w.isolating_faults(master, w.now()).iter().any(|fault| fault.kind == FaultKind::Cut);
    let is_frozen = w.stances.at(master, w.now()).is_some_and(|(_, it)| it.is_silent_at(w.now()));
    if w.net.is_cut(master, successor) || w.net.is_cut(successor, master) || is_isolated() {
        Cause::Partitioned
    } else if is_frozen {
        Cause::Frozen
    } else {
        Cause::Superseded
    }
}

/// Returns the situation of a master while it acknowledged writes in the place of the owner.
fn situation_during(
    w: &World,
    master: HostId,
    owner: Option<HostId>,
    from: SimTime,
    to: SimTime,
) -> Cause {
    let mut cause = Cause::Superseded;
    for fault in w.journal.during(from, to) {
        if fault.kind == FaultKind::Cut && owner.is_some_and(|it| fault.is_between(master, it)) {
            return Cause::Partitioned;
        }
        if fault.kind.freezes_process() && fault.node == Some(master) {
            cause = Cause::Frozen;
        }
    }
    cause
}
