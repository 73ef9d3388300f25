//! Simulates the loss of nodes, with several seeds for each set of lost nodes.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex, PoisonError};

use super::extract::{Extract, extracts};
use super::layout::{Layout, Member};
use super::outages::{Downtime, Outages};
use super::shards::Shards;
use super::survey::Observer;
use crate::base::{Dur, Error, SimTime, error};
use crate::lab::parallel::{par_map, try_par_map};
use crate::params::Config;
use crate::redis::rules::Rules;
use crate::service::{Account, Service};
use crate::slot::SlotSet;
use crate::trace::Level;
use crate::world::plan::{Action, Formation, NodeLayout, NodeSpec, Plan, Start};
use crate::world::{FORMATION_LIMIT, World, net::NetModel};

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
    timeout: Dur,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ReplicaMigration {
    On,
    Off,
}

/// Returns the address of the simulated node with this index.
pub(super) fn node_ip(index: usize) -> Ipv4Addr {
    const NODES_PER_SUBNET: usize = 250;
    Ipv4Addr::new(10, 0, (index / NODES_PER_SUBNET) as u8, (index % NODES_PER_SUBNET + 1) as u8)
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
            ip: node_ip(index),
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
        epoch_us: crate::scenario::EPOCH_US,
        ..Plan::new("what if", (0..layout.members.len()).map(node).collect())
    };
    plan.set_settled(true);
    plan
}

impl Base {
    /// Starts the cluster in the simulator.
    ///
    /// # Errors
    /// Fails if the cluster does not form, which should not happen with a valid layout.
    pub fn new(layout: &Layout, node_timeout_ms: u64, seed: u64) -> Result<Base, String> {
        let base =
            Base::new_cancellable(layout, node_timeout_ms, seed, ReplicaMigration::On, &|| true)?;
        Ok(base.expect("nothing cancels it"))
    }

    /// Like [`Base::new`], but stops if `wanted` returns false.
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
        Ok(wanted().then(|| Base { world, timeout: Dur::ms(node_timeout_ms) }))
    }

    /// Returns a copy whose random generators are reseeded with `number`. Zero leaves them
    /// unchanged.
    fn branch(&self, number: u64) -> Base {
        let mut base = self.clone();
        if number > 0 {
            base.world.branch(number);
        }
        base
    }

    /// Kills the nodes in a copy of the cluster. Returns the time in ms until all slots are served
    /// again, or `None` if that takes longer than an election plus one retry.
    pub fn outage(&self, lost: &BTreeSet<usize>) -> Option<f64> {
        self.clone().simulate_loss(lost, &|| true)?.ms()
    }

    /// Like [`Base::outage`], but without cloning the world. Returns `None` if cancelled.
    pub(super) fn simulate_loss(
        self,
        lost: &BTreeSet<usize>,
        wanted: &dyn Fn() -> bool,
    ) -> Option<Downtime> {
        let mut w = self.world;
        let at = w.now();
        for &index in lost {
            w.act(&Action::Kill { node: w.plan.nodes[index].name.clone() });
        }
        // Allow time for failure detection, an election, and one retry after 4 x node-timeout.
        let limit = at + Dur(self.timeout.0 * 8) + Dur::secs(10);
        let mut checked = at;
        while !Service::of(&w).is_up() {
            if checked >= limit {
                return Some(Downtime::Endless);
            }
            if !wanted() {
                return None;
            }
            checked += Dur::ms(500);
            w.run_until(checked);
        }
        let outage = Account::of(&w).longest_outage().map(|outage| outage.span.length());
        Some(Downtime::Ms(outage.unwrap_or_default().0 as f64 / 1000.0))
    }
}

/// Simulates the loss of each set of nodes several times, and returns the outages of each. Trials
/// are missing if `observer` cancels the job.
///
/// # Errors
/// See [`Base::new`].
pub(super) fn outages(
    layout: &Layout,
    shards: &Shards,
    losses: &[BTreeSet<usize>],
    node_timeout_ms: u64,
    trials: u64,
    observer: &impl Observer,
) -> Result<Vec<Outages>, Error> {
    let downtimes = Mutex::new(vec![Vec::new(); losses.len()]);
    let job = Trials { node_timeout_ms, count: trials, observer, downtimes };
    if layout.members.len() > SMALL {
        for extract in extracts(layout, shards, losses) {
            job.run_on_extract(&extract)?;
        }
    } else if !losses.is_empty() {
        job.run_in_full(layout, losses)?;
    }
    let downtimes = job.downtimes.into_inner().unwrap_or_else(PoisonError::into_inner);
    Ok(downtimes.iter().map(|trials| Outages::of(trials)).collect())
}

struct Trials<'a> {
    node_timeout_ms: u64,
    /// The number of trials for each loss.
    count: u64,
    observer: &'a dyn Observer,
    /// The results so far, by the position of their loss.
    downtimes: Mutex<Vec<Vec<Downtime>>>,
}

impl Trials<'_> {
    fn run_in_full(&self, layout: &Layout, losses: &[BTreeSet<usize>]) -> Result<(), Error> {
        try_par_map(self.count as usize, |trial| -> Result<(), Error> {
            if let Some(base) = self.form(layout, trial as u64 + 1, ReplicaMigration::On)? {
                for (position, lost) in losses.iter().enumerate() {
                    self.simulate(base.clone(), position, lost);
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
                    self.simulate(base.branch(branch), loss.position, &loss.nodes);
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

    fn simulate(&self, base: Base, position: usize, lost: &BTreeSet<usize>) {
        if let Some(downtime) = base.simulate_loss(lost, &|| self.observer.goes_on()) {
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
