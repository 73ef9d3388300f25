//! If a master, host or zone died now, would writes come back, and with the data? This finds out by
//! killing it in a copy of the world. Nobody repairs anything there, and no further step happens.

use std::collections::BTreeSet;

use super::budget::Spent;
use super::{Branch, Budget};
use crate::base::{Dur, Id as _, SimTime};
use crate::check::recovery::time_limit;
use crate::service::{Account, RunningAccount, Service};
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
        let masters = masters(&Service::of(w));
        let mut victims = BTreeSet::from_iter(masters.into_iter().map(Victim::Master));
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
pub(crate) fn masters(service: &Service) -> Vec<HostId> {
    let writers = service.writers.iter().copied();
    writers.filter(|master| !service.cut_off_rivals.contains(master)).collect()
}

fn kill(original: &World, victim: &Victim, limit: u64) -> Spent<Readiness> {
    let mut drill = Drill::begin(original, victim, RunningAccount::default());
    let answer = drill.advance(original, limit, |_| {});
    Spent { answer, events: drill.world.dispatched() - original.dispatched() }
}

/// A copy of a world in which a victim has died. It can be run in slices.
#[derive(Clone, Debug)]
pub(crate) struct Drill {
    pub world: World,
    /// The masters among the victims.
    dead: Vec<HostId>,
    account: RunningAccount,
    /// When the copy was last looked at, and when it was last found without service.
    looked_at: SimTime,
    up_since: SimTime,
}

impl Drill {
    /// `account` saves time if it has followed the original's run.
    pub fn begin(original: &World, victim: &Victim, mut account: RunningAccount) -> Drill {
        let mut dead = masters(&account.read(original).0);
        dead.retain(|&master| victim.includes(original, master));
        let mut world = Branch::new(original, None, 0).world;
        world.cancel_steps();
        for host in world.hosts.ids() {
            world.stop_client(host);
        }
        for node in original.node_hosts().filter(|&node| victim.includes(original, node)) {
            let node = original.names.host_name(node).to_string();
            let is_process = matches!(victim, Victim::Master(_));
            world.act(&if is_process { Action::Kill { node } } else { Action::Crash { node } });
        }
        let now = world.now();
        Drill { world, dead, account, looked_at: now, up_since: now }
    }

    pub fn service(&mut self) -> Service {
        self.account.read(&self.world).0
    }

    /// Dispatches at most this many events. Returns `None` if the answer needs more. Shows the copy
    /// to `while_down` whenever it is found without service.
    pub fn advance(
        &mut self,
        original: &World,
        events: u64,
        mut while_down: impl FnMut(&World),
    ) -> Option<Readiness> {
        let last_event = self.world.dispatched().saturating_add(events);
        let calm = CALM + time_to_miss_a_replica(&self.world);
        let deadline = original.now() + time_limit(&original.plan);
        while self.looked_at < deadline {
            let next = self.looked_at + POLL;
            while self.world.step_until(next) {
                if self.world.dispatched() >= last_event {
                    return None;
                }
            }
            self.world.run_until(next);
            self.looked_at = next;
            let (service, account) = self.account.read(&self.world);
            if !service.is_up() {
                self.up_since = next;
                while_down(&self.world);
            } else if next.since(self.up_since) >= calm {
                return Some(self.judge_recovery(original, &service, &account));
            }
        }
        Some(Readiness::NoRecovery)
    }

    fn judge_recovery(&self, before: &World, service: &Service, account: &Account) -> Readiness {
        let after = &self.world;
        let mut downtime = Dur::ZERO;
        for outage in &account.outages {
            downtime += outage.span.overlap(before.now(), after.now());
        }
        let successors = masters(service);
        let is_continued = |master: HostId| {
            successors.iter().any(|&node| after.continues_stream(node, before.dataset(master)))
        };
        if self.dead.iter().copied().all(is_continued) {
            Readiness::Ready { downtime }
        } else {
            Readiness::LosesData { downtime }
        }
    }
}

/// Returns for how long a master that needs replicas still counts one that has fallen silent.
fn time_to_miss_a_replica(w: &World) -> Dur {
    let confs = w.servers().map(|(_, server)| &server.conf);
    let lags =
        confs.filter(|conf| conf.min_replicas_to_write > 0).map(|it| it.min_replicas_max_lag);
    Dur::secs(lags.max().unwrap_or(0).into())
}
