//! Times the outage that follows the loss of nodes, in several trials.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex, PoisonError};

use super::extract::{Extract, extracts};
use super::layout::{Layout, Member};
use super::loss::{Kind, Unit};
use super::outages::{Downtime, Outages};
use super::shards::Shards;
use super::survey::Observer;
use super::trouble::ip;
use engine::base::{Dur, Error, Id as _, SimTime, error};
use engine::params::Config;
use engine::redis::rules::Rules;
use engine::rerun::drills::{HOST, KILL, StandardFault};
use engine::rerun::readiness::{Drill, quiet_copy};
use engine::service::RunningAvailability;
use engine::trace::{HostId, Level};
use engine::world::plan::{Formation, NodeLayout, NodeSpec, Plan, Start};
use engine::world::{FORMATION_LIMIT, World, net::NetModel};
use slot::SlotSet;
use support::{par_filter_map, par_map, try_par_map};

/// Clusters of up to this many nodes are simulated in full. Larger ones are simulated on extracts.
pub(super) const SMALL: usize = 100;
/// Number of trials that begin with copies of one cluster.
const TRIALS_PER_CLUSTER: u64 = 10;
/// Cap on the total number of node pairs across concurrent simulations of large clusters. A pair
/// takes about 400 bytes.
const MAX_NODE_PAIRS: usize = 1_000_000;
/// Number of events to simulate between checks for cancellation.
const EVENTS_PER_CHECK: u32 = 10_000;

/// A fully formed simulated cluster, before any nodes are lost.
#[derive(Clone, Debug)]
pub struct Base {
    world: World,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ReplicaMigration {
    On,
    Off,
}

/// Returns a plan of the cluster on a local network, with a separate address for each node.
pub(super) fn plan(layout: &Layout, node_timeout_ms: u64) -> Plan {
    let rules = Arc::new(Rules::of(layout.version));
    let node = |index: usize| {
        let mut conf = Config::default();
        conf.port = 7000;
        conf.cluster_enabled = true;
        conf.cluster_node_timeout = node_timeout_ms;
        conf.save.clear();
        NodeSpec {
            ip: ip(0, index),
            start: Start::Random(Dur::secs(1)),
            rules: rules.clone(),
            ..NodeSpec::new(format!("n{}", index + 1), conf)
        }
    };
    let node_layout = |member: &Member| {
        let mut slots = SlotSet::default();
        for &(first, last) in &member.slots {
            slots.insert_range(first..=last);
        }
        NodeLayout { slots, master: member.master.map(|index| index as u32) }
    };
    let mut plan = Plan {
        formation: Formation::Seats(layout.members.iter().map(node_layout).collect()),
        network: NetModel::LAN,
        epoch_us: scenario::EPOCH_US,
        ..Plan::new("what if", (0..layout.members.len()).map(node).collect())
    };
    plan.is_settled = true;
    plan
}

impl Base {
    #[cfg(test)]
    pub fn new(layout: &Layout, node_timeout_ms: u64, seed: u64) -> Result<Base, Error> {
        let base =
            Base::new_cancellable(layout, node_timeout_ms, seed, ReplicaMigration::On, &|| true)?;
        Ok(base.expect("nothing cancels it"))
    }

    /// Starts the cluster in the simulator, unless `wanted` returns false.
    ///
    /// # Errors
    /// Fails if the cluster does not form, which should not happen with a valid layout.
    pub(super) fn new_cancellable(
        layout: &Layout,
        node_timeout_ms: u64,
        seed: u64,
        migration: ReplicaMigration,
        wanted: &dyn Fn() -> bool,
    ) -> Result<Option<Base>, Error> {
        if !wanted() {
            return Ok(None);
        }
        let mut plan = plan(layout, node_timeout_ms);
        if migration == ReplicaMigration::Off {
            for node in &mut plan.nodes {
                Arc::make_mut(&mut node.conf).cluster_allow_replica_migration = false;
            }
        }
        let mut world = World::new(Arc::new(plan), seed, Level::Headline);
        while world.formed_at.is_none() {
            if !wanted() {
                return Ok(None);
            }
            if world.now() >= SimTime::ZERO + FORMATION_LIMIT || world.next_time().is_none() {
                return Err(error!(
                    "the cluster does not form in the simulator",
                    "这个集群在模拟器中无法组建"
                ));
            }
            for _ in 0..EVENTS_PER_CHECK {
                if world.formed_at.is_some() || !world.step() {
                    break;
                }
            }
        }
        Ok(wanted().then(|| Base { world }))
    }

    /// Kills the nodes in a copy of the cluster. Returns the time in ms until all slots are served
    /// again, or `None` if that does not happen.
    #[cfg(test)]
    pub fn outage(&self, lost: &BTreeSet<usize>) -> Option<f64> {
        downtime(&self.world, &nodes(lost), &KILL, &|| true)?.ms()
    }
}

/// Returns the nodes that stand for these processes in a model of the layout.
pub(super) fn nodes(lost: &BTreeSet<usize>) -> Vec<HostId> {
    lost.iter().copied().map(HostId::new).collect()
}

/// Returns how a unit fails. Unlike a process that is killed, a machine closes no connections.
pub fn fault_of(unit: &Unit) -> &'static StandardFault {
    if unit.kind == Kind::Node { &KILL } else { &HOST }
}

/// Returns a copy of the world for a trial. Trials differ in all random events, and are spread over
/// the second between two pings.
pub(super) fn for_trial(w: &World, trial: u64) -> World {
    let mut world = quiet_copy(w);
    world.branch(trial);
    world.run_for(Dur::ms(trial.wrapping_mul(137) % 1000));
    world
}

/// Returns for how long writes fail after a fault. `None` if it is no longer `wanted`.
pub(super) fn downtime(
    w: &World,
    nodes: &[HostId],
    fault: &StandardFault,
    wanted: &dyn Fn() -> bool,
) -> Option<Downtime> {
    let mut drill = Drill::strike(w, nodes, fault, RunningAvailability::default());
    while wanted() {
        if let Some(readiness) = drill.advance(w, EVENTS_PER_CHECK.into(), |_| {}) {
            let ms = readiness.downtime().map(|time| time.0 as f64 / 1000.0);
            return Some(ms.map_or(Downtime::Endless, Downtime::Ms));
        }
    }
    None
}

/// Times one loss in a world. Trials are missing if `observer` cancels the job.
pub fn outages_in(
    w: &World,
    nodes: &[HostId],
    fault: &StandardFault,
    trials: u64,
    observer: &impl Observer,
) -> Outages {
    Outages::of(&par_filter_map(trials as usize, |trial| {
        let wanted = || observer.goes_on();
        let before = wanted().then(|| for_trial(w, trial as u64 + 1))?;
        downtime(&before, nodes, fault, &wanted).inspect(|_| observer.one_more())
    }))
}

/// The nodes that are down after a fault, including any that were down before.
#[derive(Clone, Debug)]
pub(super) struct Strike {
    pub lost: BTreeSet<usize>,
    pub fault: &'static StandardFault,
}

/// Times each strike in a model of the layout, and returns the outages of each. Trials are missing
/// if `observer` cancels the job.
///
/// # Errors
/// If the cluster does not form.
pub(super) fn outages(
    layout: &Layout,
    shards: &Shards,
    strikes: &[Strike],
    node_timeout_ms: u64,
    trials: u64,
    observer: &impl Observer,
) -> Result<Vec<Outages>, Error> {
    let downtimes = Mutex::new(vec![Vec::new(); strikes.len()]);
    let job = Trials { strikes, node_timeout_ms, count: trials, observer, downtimes };
    if layout.members.len() > SMALL {
        let losses = Vec::from_iter(strikes.iter().map(|strike| strike.lost.clone()));
        for extract in extracts(layout, shards, &losses) {
            job.run_on_extract(&extract)?;
        }
    } else if !strikes.is_empty() {
        job.run_in_full(layout)?;
    }
    let downtimes = job.downtimes.into_inner().unwrap_or_else(PoisonError::into_inner);
    Ok(downtimes.iter().map(|trials| Outages::of(trials)).collect())
}

struct Trials<'a> {
    strikes: &'a [Strike],
    node_timeout_ms: u64,
    /// The number of trials for each loss.
    count: u64,
    observer: &'a dyn Observer,
    /// The results so far, by the position of their loss.
    downtimes: Mutex<Vec<Vec<Downtime>>>,
}

impl Trials<'_> {
    fn run_in_full(&self, layout: &Layout) -> Result<(), Error> {
        try_par_map(self.count as usize, |trial| -> Result<(), Error> {
            if let Some(base) = self.form(layout, trial as u64 + 1, ReplicaMigration::On)? {
                for (position, strike) in self.strikes.iter().enumerate() {
                    self.simulate(&base.world, position, &strike.lost);
                }
            }
            Ok(())
        })?;
        Ok(())
    }

    fn run_on_extract(&self, Extract { layout, losses }: &Extract) -> Result<(), Error> {
        for first in (0..self.count).step_by(TRIALS_PER_CLUSTER as usize) {
            let seed = first / TRIALS_PER_CLUSTER + 1;
            let Some(base) = self.form(layout, seed, ReplicaMigration::Off)? else { break };
            let mut jobs = Vec::new();
            for branch in 0..(self.count - first).min(TRIALS_PER_CLUSTER) {
                jobs.extend(losses.iter().map(|loss| (branch, loss)));
            }
            // Each worker simulates one loss at a time, which limits the memory in use.
            let workers = (MAX_NODE_PAIRS / layout.members.len().pow(2)).clamp(1, jobs.len());
            let next = AtomicUsize::new(0);
            par_map(workers, |_| {
                while let Some(&(branch, loss)) = jobs.get(next.fetch_add(1, Relaxed)) {
                    self.simulate(&for_trial(&base.world, branch), loss.position, &loss.nodes);
                }
            });
        }
        Ok(())
    }

    fn form(
        &self,
        layout: &Layout,
        seed: u64,
        migration: ReplicaMigration,
    ) -> Result<Option<Base>, Error> {
        let wanted = || self.observer.goes_on();
        Base::new_cancellable(layout, self.node_timeout_ms, seed, migration, &wanted)
    }

    fn simulate(&self, w: &World, position: usize, lost: &BTreeSet<usize>) {
        let fault = self.strikes[position].fault;
        if let Some(downtime) = downtime(w, &nodes(lost), fault, &|| self.observer.goes_on()) {
            self.downtimes.lock().unwrap_or_else(PoisonError::into_inner)[position].push(downtime);
            self.observer.one_more();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::layout::tests::ring;
    use super::*;

    #[test]
    fn simulations_agree_with_the_rules() {
        let l = ring(3, &["a", "b", "c"]);
        let base = Base::new(&l, 1000, 1).unwrap();
        let one = base.outage(&[0].into()).unwrap();
        assert!((1000.0..5000.0).contains(&one), "{one}");
        assert_eq!(base.outage(&[0, 1].into()), None);
        assert_eq!(base.outage(&[0, 5].into()), None);
        assert_eq!(base.outage(&[3].into()), Some(0.0));
    }
}
