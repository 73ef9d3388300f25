//! Kills processes in a copy of a world, and waits for writes to come back.

use super::{Readiness, Victim, masters};
use crate::base::{Dur, SimTime};
use crate::check::recovery::{lacks_replicas_for_wait, time_limit};
use crate::rerun::drills::StandardFault;
use crate::service::{Account, RunningAccount, Service};
use crate::trace::HostId;
use crate::world::World;

/// How often the copy is looked at.
const POLL: Dur = Dur::ms(500);
/// Writes count as back once they have been accepted for this long.
const CALM: Dur = Dur::secs(2);

/// A copy of a world in which a victim has died. It can be run in slices.
#[derive(Clone, Debug)]
pub struct Drill {
    pub world: World,
    /// The masters among the victims.
    dead: Vec<HostId>,
    account: RunningAccount,
    /// When the copy was last looked at.
    looked_at: SimTime,
    /// When it was last found without service.
    up_since: SimTime,
}

impl Drill {
    /// `account` saves time if it has followed the original's run.
    pub fn begin(original: &World, victim: &Victim, account: RunningAccount) -> Drill {
        let nodes = original.node_hosts().filter(|&node| victim.includes(original, node));
        Drill::strike(original, &Vec::from_iter(nodes), victim.fault(), account)
    }

    /// Like [`Drill::begin`], for any fault and any processes.
    pub fn strike(
        original: &World,
        nodes: &[HostId],
        fault: &StandardFault,
        mut account: RunningAccount,
    ) -> Drill {
        let (service, _) = account.read(original);
        let mut dead = masters(&service);
        dead.retain(|master| nodes.contains(master));
        let mut world = quiet_copy(original);
        for &node in nodes {
            let node = original.names.host_name(node).to_string();
            world.act(&(fault.action)(node));
        }
        let now = world.now();
        Drill { world, dead, account, looked_at: now, up_since: now }
    }

    pub fn service(&mut self) -> Service {
        let (service, _) = self.account.read(&self.world);
        service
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
            } else if next.since(self.up_since) >= calm
                && !lacks_replicas_for_wait(&self.world, &service)
            {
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

/// Returns a copy of the world without clients and without further steps.
pub fn quiet_copy(w: &World) -> World {
    let mut world = w.clone();
    world.cancel_steps();
    for host in world.hosts.ids() {
        world.stop_client(host);
    }
    world
}
