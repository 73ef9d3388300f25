//! If a master, host or zone died now, would writes come back, and with the data? This finds out by
//! killing it in a copy of the world. Nobody repairs anything there, and no further step happens.

use std::collections::BTreeSet;

use super::budget::Spent;
use super::{Branch, Budget};
use crate::base::{Dur, Id as _};
use crate::check::recovery::time_limit;
use crate::service::{Account, Service, Watch};
use crate::trace::HostId;
use crate::world::World;
use crate::world::plan::{Action, Place};

/// How often the copy is looked at.
const POLL: Dur = Dur::ms(500);
/// Writes count as back once they have been accepted for this long.
const CALM: Dur = Dur::secs(2);

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Victim {
    /// Its process is killed.
    Master(HostId),
    /// Its machines lose power, as do those of a zone.
    Host(String),
    Zone(String),
}

/// The best comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Readiness {
    Ready {
        downtime: Dur,
    },
    /// Writes come back, on a successor that lacks a part of its master's stream.
    LosesData {
        downtime: Dur,
    },
    NoRecovery,
}

impl Victim {
    /// Returns the present masters, and the hosts and zones in which something runs.
    pub fn all(w: &World) -> Vec<Victim> {
        let mut victims = BTreeSet::from_iter(masters(w).into_iter().map(Victim::Master));
        for node in w.node_hosts().filter(|&node| w.hosts[node].is_up()) {
            let Place { host, zone, .. } = &w.plan.nodes[node.index()].place;
            victims.extend(host.clone().map(Victim::Host));
            victims.extend(zone.clone().map(Victim::Zone));
        }
        Vec::from_iter(victims)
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
pub(crate) fn readiness(
    w: &World,
    victims: &[Victim],
    budget: &mut Budget<'_>,
) -> Vec<Option<Readiness>> {
    budget.spend(victims, w.dispatched(), |victim, limit| kill(w, victim, limit))
}

/// Returns the masters to which clients can write.
fn masters(w: &World) -> Vec<HostId> {
    let Service { mut writers, cut_off_rivals, .. } = Service::of(w);
    writers.retain(|master| !cut_off_rivals.contains(master));
    writers
}

fn kill(original: &World, victim: &Victim, limit: u64) -> Spent<Readiness> {
    let mut w = Branch::new(original, None, 0).world;
    w.cancel_steps();
    for host in w.hosts.ids() {
        w.stop_client(host);
    }
    for node in original.node_hosts().filter(|&node| victim.includes(original, node)) {
        let node = original.names.host_name(node).to_string();
        let is_process = matches!(victim, Victim::Master(_));
        w.act(&if is_process { Action::Kill { node } } else { Action::Crash { node } });
    }
    let last_event = original.dispatched() + limit;
    let answer = match await_writes(&mut w, last_event) {
        Some(true) => Some(judge_recovery(original, &w, victim)),
        Some(false) => Some(Readiness::NoRecovery),
        None => None,
    };
    Spent { answer, events: w.dispatched() - original.dispatched() }
}

/// Returns whether writes come back and stay. `None` if that is still open after `last_event`.
fn await_writes(w: &mut World, last_event: u64) -> Option<bool> {
    let calm = CALM + time_to_miss_a_replica(w);
    let deadline = w.now() + time_limit(&w.plan);
    let mut service = Watch::default();
    let mut up_since = w.now();
    while w.now() < deadline {
        let next = w.now() + POLL;
        while w.step_until(next) {
            if w.dispatched() >= last_event {
                return None;
            }
        }
        w.run_until(next);
        if !service.look(w, next).is_up() {
            up_since = next;
        } else if next.since(up_since) >= calm {
            return Some(true);
        }
    }
    Some(false)
}

/// Returns for how long a master that needs replicas still counts one that has fallen silent.
fn time_to_miss_a_replica(w: &World) -> Dur {
    let confs = w.servers().map(|(_, server)| &server.conf);
    let lags =
        confs.filter(|conf| conf.min_replicas_to_write > 0).map(|it| it.min_replicas_max_lag);
    Dur::secs(lags.max().unwrap_or(0).into())
}

fn judge_recovery(before: &World, after: &World, victim: &Victim) -> Readiness {
    let mut downtime = Dur::ZERO;
    for outage in Account::of(after).outages {
        downtime += outage.span.overlap(before.now(), after.now());
    }
    let successors = masters(after);
    let is_continued = |master: HostId| {
        successors.iter().any(|&node| after.continues_stream(node, before.dataset(master)))
    };
    let mut dead = masters(before).into_iter().filter(|&master| victim.includes(before, master));
    if dead.all(is_continued) {
        Readiness::Ready { downtime }
    } else {
        Readiness::LosesData { downtime }
    }
}
