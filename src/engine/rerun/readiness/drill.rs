//! Kills processes in a copy of a world, and waits for writes to come back.

use super::{Readiness, masters};
use crate::base::{Dur, SimTime};
use crate::check::recovery::{lacks_replicas_for_wait, replicas_in_sync, time_limit};
use crate::redis::ReplId;
use crate::rerun::drills::StandardFault;
use crate::service::{Availability, RunningAvailability, Service};
use crate::trace::HostId;
use crate::world::World;
use crate::world::dataset::Dataset;

/// How often the copy is looked at.
const POLL: Dur = Dur::ms(500);
/// Writes count as back once they have been accepted for this long.
const CALM: Dur = Dur::secs(2);

/// A copy of a world in which a victim has died. It can be run in slices.
#[derive(Clone, Debug)]
pub struct Drill {
    pub world: World,
    /// For each master among the victims, the [place](place_to_reach) in its stream that a
    /// successor must have reached, and the same place under each later id of that stream. A server
    /// itself remembers only one failover.
    streams: Vec<Vec<(ReplId, i64)>>,
    availability: RunningAvailability,
    /// When the copy was last looked at.
    looked_at: SimTime,
    /// When it was last found without service.
    up_since: SimTime,
}

impl Drill {
    /// `availability` saves time if it has followed the original's run.
    pub fn strike(
        original: &World,
        nodes: &[HostId],
        fault: &StandardFault,
        mut availability: RunningAvailability,
    ) -> Drill {
        let (service, _) = availability.read(original);
        let dead = masters(&service).into_iter().filter(|master| nodes.contains(master));
        let streams = dead.map(|it| Vec::from_iter(place_to_reach(original, it))).collect();
        let mut world = quiet_copy(original);
        for &node in nodes {
            let node = original.names.host_name(node).to_string();
            world.act(&(fault.action)(node));
        }
        let now = world.now();
        Drill { world, streams, availability, looked_at: now, up_since: now }
    }

    pub fn service(&mut self) -> Service {
        let (service, _) = self.availability.read(&self.world);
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
            self.follow_streams();
            let (service, availability) = self.availability.read(&self.world);
            if !service.is_up() {
                self.up_since = next;
                while_down(&self.world);
            } else if next.since(self.up_since) >= calm
                && !lacks_replicas_for_wait(&self.world, &service)
            {
                return Some(self.judge_recovery(original, &service, &availability));
            }
        }
        let (service, availability) = self.availability.read(&self.world);
        let only_wait_fails = self.looked_at.since(self.up_since) >= calm
            && !self.judge_recovery(original, &service, &availability).is_fatal();
        Some(if only_wait_fails { Readiness::WaitFails } else { Readiness::NoRecovery })
    }

    fn follow_streams(&mut self) {
        for places in &mut self.streams {
            let Some(&(_, offset)) = places.first() else { continue };
            for (node, server) in self.world.servers() {
                let place = (server.repl.replid, offset);
                if !places.contains(&place) && has_passed(&self.world, node, places) {
                    places.push(place);
                }
            }
        }
    }

    fn judge_recovery(
        &self,
        before: &World,
        service: &Service,
        availability: &Availability,
    ) -> Readiness {
        let after = &self.world;
        let mut downtime = Dur::ZERO;
        for outage in &availability.outages {
            downtime += outage.span.overlap(before.now(), after.now());
        }
        let successors = masters(service);
        let is_continued =
            |places: &Vec<_>| successors.iter().any(|&node| has_passed(after, node, places));
        if !self.streams.iter().all(is_continued) {
            Readiness::LosesData { downtime }
        } else if service.is_unannounced {
            Readiness::NoNewClients { downtime }
        } else {
            Readiness::Ready { downtime }
        }
    }
}

/// Returns the place in a master's stream that all its replicas in sync have reached. The writes
/// beyond it are on their way, and any asynchronous replica may lose them.
fn place_to_reach(w: &World, master: HostId) -> Option<(ReplId, i64)> {
    let (id, mut offset) = w.dataset(master).position?;
    for replica in replicas_in_sync(w, master) {
        if let Some((its_id, its_offset)) = w.dataset(replica).position
            && its_id == id
        {
            offset = offset.min(its_offset);
        }
    }
    Some((id, offset))
}

fn has_passed(w: &World, node: HostId, places: &[(ReplId, i64)]) -> bool {
    places.iter().any(|&it| w.continues_stream(node, Dataset { data: None, position: Some(it) }))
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
