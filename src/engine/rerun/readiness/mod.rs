//! If a master, host or zone died now, would writes come back, on a replica in sync, and for new
//! clients too? This finds out by killing it in a copy of the world. Nobody repairs anything there,
//! and no further step happens.

mod drill;
mod ties;

use std::collections::BTreeSet;

use super::Budget;
use super::budget::Spent;
use super::drills::{HOST, KILL, StandardFault, ZONE};
use crate::base::{Dur, Id as _};
use crate::service::{Reason, RunningAvailability, Service};
use crate::trace::HostId;
use crate::world::{World, plan::Place};

pub use drill::{Drill, quiet_copy};
pub use ties::{ways_to_break_ties, without_failover_by};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Victim {
    Master(HostId),
    Host(String),
    Zone(String),
}

/// The best comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Readiness {
    Ready {
        downtime: Dur,
    },
    /// Running clients go on, but no sentinel tells a new one where the master is.
    NoNewClients {
        downtime: Dur,
    },
    /// Writes come back, on a successor that was out of sync or empty. Lag alone does not count.
    LosesData {
        downtime: Dur,
    },
    /// A replica in sync takes over, but has too few replicas of its own for a client's WAIT.
    WaitFails,
    NoRecovery,
}

impl Readiness {
    pub fn is_fatal(self) -> bool {
        !matches!(self, Readiness::Ready { .. })
    }

    /// Returns whether a replica in sync takes over, and accepts the writes of all clients.
    pub fn can_fail_over(self) -> bool {
        matches!(self, Readiness::Ready { .. } | Readiness::WaitFails)
    }

    /// Returns `None` if writes do not come back.
    pub fn downtime(self) -> Option<Dur> {
        match self {
            Readiness::Ready { downtime }
            | Readiness::NoNewClients { downtime }
            | Readiness::LosesData { downtime } => Some(downtime),
            Readiness::WaitFails | Readiness::NoRecovery => None,
        }
    }
}

impl Victim {
    /// Returns the present masters, and the hosts and zones in which something runs.
    pub fn all(w: &World) -> Vec<Victim> {
        let masters = masters(&Service::of(w));
        let mut victims = BTreeSet::from_iter(masters.into_iter().map(Victim::Master));
        for node in w.node_hosts().filter(|&node| w.hosts[node].is_up()) {
            let Place { host, zone, .. } = &w.plan.nodes[node.index()].place;
            victims.extend(host.clone().map(Victim::Host));
            victims.extend(zone.clone().map(Victim::Zone));
        }
        Vec::from_iter(victims)
    }

    fn fault(&self) -> &'static StandardFault {
        match self {
            Victim::Master(_) => &KILL,
            Victim::Host(_) => &HOST,
            Victim::Zone(_) => &ZONE,
        }
    }

    fn includes(&self, w: &World, node: HostId) -> bool {
        let place = &w.plan.nodes[node.index()].place;
        match self {
            Victim::Master(master) => *master == node,
            Victim::Host(name) => place.host.as_ref() == Some(name),
            Victim::Zone(name) => place.zone.as_ref() == Some(name),
        }
    }
}

/// Returns the readiness for each victim. `None` if the budget has run out before.
pub fn readiness(w: &World, victims: &[Victim], budget: &mut Budget<'_>) -> Vec<Option<Readiness>> {
    let aftermaths = budget.spend_in_turn(victims, w.dispatched(), |victim, limit| {
        let nodes = Vec::from_iter(w.node_hosts().filter(|&node| victim.includes(w, node)));
        worst_aftermath(w, &nodes, victim.fault(), limit)
    });
    aftermaths.into_iter().map(|it| Some(it?.readiness)).collect()
}

/// What has come of killing some processes.
#[derive(Clone, Copy, Debug)]
pub struct Aftermath {
    pub readiness: Readiness,
    /// Why writes fail in the end, if they do.
    pub reason: Option<Reason>,
}

/// Like [`readiness`], for any sets of processes.
pub fn readiness_without(
    w: &World,
    losses: &[Vec<HostId>],
    budget: &mut Budget<'_>,
) -> Vec<Option<Aftermath>> {
    budget.spend_in_turn(losses, w.dispatched(), |nodes, limit| {
        worst_aftermath(w, nodes, &KILL, limit)
    })
}

/// Where chance would choose between replicas with different settings, each gets its turn.
fn worst_aftermath(
    w: &World,
    nodes: &[HostId],
    fault: &StandardFault,
    limit: u64,
) -> Spent<Aftermath> {
    let mut aftermaths = Vec::new();
    let mut events = 0;
    for passed_over in ways_to_break_ties(w, nodes) {
        let before = without_failover_by(w, &passed_over);
        let mut drill = Drill::strike(&before, nodes, fault, RunningAvailability::default());
        let readiness = drill.advance(&before, limit.saturating_sub(events), |_| {});
        events += drill.world.dispatched() - w.dispatched();
        let Some(readiness) = readiness else { return Spent { answer: None, events } };
        let reason = drill.service().causes.first().map(|cause| cause.reason);
        aftermaths.push(Aftermath { readiness, reason });
    }
    Spent { answer: aftermaths.into_iter().max_by_key(|it| it.readiness), events }
}

/// Returns the masters to which clients can write.
pub fn masters(service: &Service) -> Vec<HostId> {
    let writers = service.writers.iter().copied();
    writers.filter(|master| !service.cut_off_rivals.contains(master)).collect()
}
