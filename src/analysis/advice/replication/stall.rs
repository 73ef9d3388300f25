//! Finds the gate at which a failover by sentinels is stuck.

use std::cmp::Reverse;

use super::set::{Monitor, ReplicationSet};
use crate::advice::diagnosis::{Diagnosis, ProblemKind, Stall};
use crate::explain::gate::Gate;
use engine::redis::sentinel::state::{FailoverState, InstanceFlags};
use engine::trace::Fact;
use engine::trace::sentinel::Kind as Event;
use engine::world::World;

pub(in crate::advice) fn stall(w: &World, diagnosis: &Diagnosis) -> Option<Stall> {
    let has = |set: &ReplicationSet, kind: ProblemKind| {
        diagnosis.nodes(kind).iter().any(|node| set.servers.contains(node))
    };
    for set in ReplicationSet::all(w) {
        if has(&set, ProblemKind::LostMaster) || has(&set, ProblemKind::NoMaster) {
            return last_abort(w, &set).or_else(|| stall_from_flags(w, &set));
        }
        if has(&set, ProblemKind::OutOfReach) {
            let Monitor { host: witness, sentinel, group } = set.monitoring_sentinels(w).next()?;
            let at = sentinel.current_address(group);
            let line = format!("address={}:{}", at.ip, at.port);
            return Some(Stall { gate: Gate::Clients, witness, line });
        }
    }
    None
}

/// Returns why the latest attempt failed, if there has been one since the master went down.
fn last_abort(w: &World, set: &ReplicationSet) -> Option<Stall> {
    let mut stall: Option<Stall> = None;
    for entry in w.trace.events.iter().rev() {
        let Fact::Sentinel(event) = &entry.fact else { continue };
        if event.group() != Some(&set.group) {
            continue;
        }
        let gate = match event.event {
            Event::AbortNotElected => Gate::Votes,
            Event::AbortNoGoodSlave => Gate::Candidate,
            Event::AbortSlaveTimeout => Gate::Promotion,
            Event::Switch | Event::OdownCleared => break,
            _ => continue,
        };
        // The rivals of a leader are not elected, which is not why it failed.
        if stall.as_ref().is_none_or(|later| later.gate == Gate::Votes && gate != Gate::Votes) {
            stall = Some(Stall { gate, witness: entry.host, line: event.event.name().into() });
        }
    }
    stall
}

/// Returns the gate of the sentinel that has got furthest.
fn stall_from_flags(w: &World, set: &ReplicationSet) -> Option<Stall> {
    let stalls = set.monitoring_sentinels(w).map(stall_of_sentinel);
    stalls.min_by_key(|stall| Reverse(stall.gate))
}

fn stall_of_sentinel(Monitor { host: witness, sentinel, group }: Monitor<'_>) -> Stall {
    let master = sentinel.master(group);
    let state = sentinel.groups[group].state;
    let gate = if state >= FailoverState::SendSlaveofNoOne {
        Gate::Promotion
    } else if state == FailoverState::SelectSlave {
        Gate::Candidate
    } else if master.has_any(InstanceFlags::O_DOWN) {
        Gate::Votes
    } else if master.has_any(InstanceFlags::S_DOWN) {
        Gate::Agreement
    } else {
        Gate::Suspicion
    };
    let line = format!("flags {}", sentinel.flags_text(sentinel.groups[group].master));
    Stall { gate, witness, line }
}
