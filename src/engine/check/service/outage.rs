//! Sorts the causes of an outage by their excuses, and says what the deployment is waiting for.

use crate::base::{Dur, SimTime};
use crate::check::ledger::owners::Process;
use crate::check::violation::{self, Violation};
use crate::service::{Reason, Refusal, Service};
use crate::trace::{DenyReason, Event, Fact, HostId, sentinel};
use crate::world::World;

/// Why some slots accept no writes, the most telling first. Each host is their master.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum OutageKind {
    Down(HostId),
    /// It runs, but is no longer their master, and nobody else is.
    Unclaimed(HostId),
    /// It replies CLUSTERDOWN.
    Refuses(HostId),
    /// It holds writes back. This may also be a former master.
    Paused(HostId),
    /// The protocol cannot end it. For example, a client is cut off, or a master lacks the
    /// replicas, the memory or the disk that it is told to need.
    Imposed,
}

/// Makes the violation that a delay amounts to.
type DelayKind = fn(master: String, needless_ms: u64) -> Violation;

/// What the deployment waits for, and the master that it concerns.
#[derive(Clone, Debug)]
pub(super) struct Delay {
    kind: DelayKind,
    master: String,
}

impl Delay {
    fn new(w: &World, kind: DelayKind, master: HostId) -> Delay {
        Delay { kind, master: w.names.host_name(master).into() }
    }

    pub fn violation(&self, needless: Dur) -> Violation {
        (self.kind)(self.master.clone(), needless.as_ms())
    }
}

/// Returns whether the master's process runs. One that has restarted becomes a master of its own
/// once it has loaded its data, if it still claims the slots.
pub(super) fn is_running(w: &World, master: Process) -> bool {
    let is_same_process = w.hosts[master.host].boots == master.boots;
    w.server(master.host).is_some_and(|server| is_same_process || server.loading)
}

impl OutageKind {
    pub fn find(
        w: &World,
        now: SimTime,
        service: &Service,
        masters: &[Process],
    ) -> Option<OutageKind> {
        let mut found = Vec::new();
        for cause in &service.causes {
            let is_gone = |old: &Process| old.host == cause.master && !is_running(w, *old);
            found.push(match cause.reason {
                // It has come back without its disk.
                Reason::Resigned if masters.iter().any(is_gone) => OutageKind::Down(cause.master),
                Reason::Down | Reason::Frozen | Reason::Busy => OutageKind::Down(cause.master),
                Reason::Resigned => OutageKind::Unclaimed(cause.master),
                Reason::Refuses(Refusal::ClusterDown) => OutageKind::Refuses(cause.master),
                Reason::Paused => OutageKind::Paused(cause.master),
                Reason::Refuses(_)
                | Reason::CutOff
                | Reason::BrokenMigration
                | Reason::Unannounced => OutageKind::Imposed,
            });
        }
        found.into_iter().min().or_else(|| node_that_holds_clients(w, now).map(OutageKind::Paused))
    }

    pub fn may_need_election(self) -> bool {
        matches!(self, OutageKind::Down(_) | OutageKind::Refuses(_) | OutageKind::Unclaimed(_))
    }

    pub fn delay(self, w: &World, since: SimTime) -> Delay {
        match self {
            OutageKind::Down(master) if w.plan.has_sentinels() => {
                Delay::new(w, why_sentinels_wait(w, since), master)
            }
            OutageKind::Down(master) => Delay::new(w, why_not_replaced(w, master, since), master),
            OutageKind::Refuses(host) => why_refusing(w, host, since),
            OutageKind::Unclaimed(host) => Delay::new(w, violation::no_master, host),
            OutageKind::Paused(host) => Delay::new(w, violation::long_pause, host),
            OutageKind::Imposed => unreachable!("this is always excused"),
        }
    }
}

/// Returns a node whose pause holds requests back. A former master can do that while its successor
/// serves, which is no outage, but as needless.
fn node_that_holds_clients(w: &World, now: SimTime) -> Option<HostId> {
    for (host, server) in w.servers().filter(|&(host, _)| w.hosts[host].is_active()) {
        let is_paused = server.is_paused(w.hosts[host].clock.read(now).ms());
        if is_paused && !server.sessions.postponed.is_empty() {
            return Some(host);
        }
    }
    None
}

/// Returns the events from a time on, the latest first.
pub(super) fn events_since(w: &World, since: SimTime) -> impl Iterator<Item = &Event> + Clone {
    w.trace.events.iter().rev().take_while(move |e| e.at >= since)
}

/// Finds the first gate of the failover that has not opened.
fn why_not_replaced(w: &World, master: HostId, since: SimTime) -> DelayKind {
    let mut replicas = Vec::new();
    let mut is_marked = false;
    for (host, server) in w.servers() {
        let Some(bus) = &server.bus else { continue };
        if let Some(row) = bus.master_row(bus.me())
            && w.names.owner(row.id) == Some(master)
        {
            replicas.push(host);
            is_marked |= row.failed();
        }
    }
    let is_scheduled =
        |e: &Event| replicas.contains(&e.host) && matches!(e.fact, Fact::ElectionScheduled { .. });
    if !is_marked {
        violation::not_marked
    } else if let Some(why) = last_refusal(w, &replicas, since) {
        match why {
            DenyReason::OldEpoch { .. } | DenyReason::AlreadyVoted { .. } => violation::split_votes,
            DenyReason::SlotEpoch { .. } => violation::old_config_epoch,
            DenyReason::VotedRecently { .. } => violation::voted_recently,
            _ => violation::voters_behind,
        }
    } else if events_since(w, since).any(is_scheduled) {
        violation::slow_election
    } else if w.trace.events.iter().any(is_scheduled) {
        violation::earlier_election
    } else {
        violation::no_candidate
    }
}

/// Returns why a vote was last denied to one of these nodes.
pub(super) fn last_refusal(w: &World, hosts: &[HostId], since: SimTime) -> Option<DenyReason> {
    events_since(w, since).find_map(|e| match e.fact {
        Fact::VoteDenied { to, why } if hosts.contains(&w.names.owner(to)?) => Some(why),
        _ => None,
    })
}

fn why_sentinels_wait(w: &World, since: SimTime) -> DelayKind {
    let has_happened = |kind| {
        events_since(w, since).any(|e| matches!(&e.fact, Fact::Sentinel(e) if e.event == kind))
    };
    if has_happened(sentinel::Kind::AbortNoGoodSlave) {
        violation::no_good_replica
    } else if has_happened(sentinel::Kind::Elected) {
        violation::slow_promotion
    } else if has_happened(sentinel::Kind::TryFailover) {
        violation::no_leader
    } else if has_happened(sentinel::Kind::Odown) {
        violation::no_attempt
    } else {
        violation::not_odown
    }
}

fn why_refusing(w: &World, host: HostId, since: SimTime) -> Delay {
    let Some(bus) = w.bus(host) else { unreachable!("only cluster nodes refuse") };
    let failed = bus.rows().find(|row| row.failed() && row.numslots > 0);
    match failed.and_then(|row| w.names.owner(row.id)) {
        // It is cut off, and still serves on its own side.
        Some(master) if w.net.is_cut(host, master) => {
            Delay::new(w, why_not_replaced(w, master, since), master)
        }
        Some(_) => Delay::new(w, violation::stale_fail, host),
        None if bus.owners.unowned() > 0 => Delay::new(w, violation::unowned_slots, host),
        None => Delay::new(w, violation::long_refusal, host),
    }
}
