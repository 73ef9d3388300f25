//! Reproduces the cluster recorder's trials in the simulator.
//!
//! The recorder is a script that starts real servers, injects a fault and observes the effects. Its
//! method affects the measurements: log times are whole milliseconds, and the script tests every 10
//! ms whether a replica accepts writes, polls CLUSTER NODES every 50 ms, and restarts a node one
//! second after the failover. So a trial here runs the same script, step by step, on a simulated
//! world.
//!
//! Times of type `f64` are wall-clock times in ms, and all pauses and timeouts are the script's.

mod clients;
mod creation;
mod failover;
mod log;
mod metrics;
mod minority;
mod polling;
mod reshard;
mod setup;
mod start;
mod timing;
mod upkeep;
mod words;

use std::{collections::BTreeMap, sync::Arc};

use super::script::Script;
use engine::base::{Dur, Quantiles, Rng};
use engine::trace::{Fact, HostId, Level, NodeId};
use engine::world::World;
use engine::world::plan::{Plan, Start};
use lab::round1;
use setup::Procedure;
use timing::FIRST_LOGS;

pub use super::script::Trial;
pub use lab::Metrics;
pub use setup::{SCENARIOS, Setup};

/// How long the script waits for the cluster to become stable, or for a node to rejoin it.
const WAIT_LIMIT_MS: f64 = 60_000.0;

/// A predicate for trace events.
type FactFilter = fn(&Fact) -> bool;

/// The recorder's script on one simulated cluster.
struct Recorder<'a> {
    setup: &'a Setup,
    w: World,
    rng: Rng,
    /// Counts the trials of one variant, and so selects the victim.
    turn: u64,
    metrics: Metrics,
    nodes: Vec<HostId>,
    masters: Vec<HostId>,
    victim: HostId,
    replicas: Vec<HostId>,
    /// The client that probes each node, keyed by that node.
    probers: BTreeMap<HostId, HostId>,
    writer: Option<HostId>,
    writer_key: String,
    /// Wall-clock time of the fault in ms, not rounded.
    t0: f64,
    /// Index of the trial's first event.
    first_event: usize,
    /// When each node's CLUSTER NODES first showed the new master owning slots, in wall-clock ms.
    view_ok: BTreeMap<HostId, f64>,
    /// Overrides `LOGS` as the duration of the next log read. Used for a trial's first read and
    /// during a takeover.
    next_log_read: Option<Dur>,
    /// The one server whose processor is known during the script's next computation.
    pinned: Option<timing::Placement>,
    /// The script has read the log lines of all events before this index.
    read_until: usize,
    /// In S11, how long the script took to launch all servers, measured from the start of the run.
    /// Zero in other scenarios.
    launch_time: Dur,
}

impl Script for Recorder<'_> {
    fn world(&self) -> &World {
        &self.w
    }

    fn world_mut(&mut self) -> &mut World {
        &mut self.w
    }

    fn rng(&mut self) -> &mut Rng {
        &mut self.rng
    }

    fn t0(&self) -> f64 {
        self.t0
    }

    fn metrics(&mut self) -> &mut Metrics {
        &mut self.metrics
    }
}

impl<'a> Recorder<'a> {
    fn new(setup: &'a Setup, seed: u64) -> Recorder<'a> {
        let mut plan = setup.plan();
        // Start at a random offset within the second. This matters because servers count in whole
        // seconds, for example during the five-second delay before a diskless synchronisation.
        plan.epoch_us += u64::from(Rng::named(seed, "second").below(1_000_000));
        let mut rng = Rng::named(seed, "recorder");
        let launch_time = if setup.procedure() == Procedure::Creation {
            schedule_measured_starts(&mut plan, &mut rng)
        } else {
            schedule_quick_starts(&mut plan, &mut rng);
            Dur::ZERO
        };
        let w = World::new(Arc::new(plan), seed, Level::Headline);
        let nodes = w.node_hosts().collect();
        Recorder {
            setup,
            w,
            rng,
            turn: 0,
            metrics: Metrics::new(),
            nodes,
            masters: Vec::new(),
            victim: HostId(0),
            replicas: Vec::new(),
            probers: BTreeMap::new(),
            writer: None,
            writer_key: String::new(),
            t0: 0.0,
            first_event: 0,
            view_ok: BTreeMap::new(),
            next_log_read: None,
            pinned: None,
            read_until: 0,
            launch_time,
        }
    }

    /// Stops the clients of the previous trial, like the recorder's `finish`, and discards the
    /// trial's metrics.
    fn reset_trial(&mut self) {
        let probers = std::mem::take(&mut self.probers);
        for client in probers.into_values().chain(self.writer.take()) {
            self.w.stop_client(client);
        }
        self.view_ok.clear();
        self.metrics = Metrics::new();
    }

    /// Forms the cluster before the first trial. Returns false if that fails.
    fn form(&mut self) -> bool {
        let is_formed = match self.setup.procedure() {
            // The trial itself forms the cluster.
            Procedure::Creation => return true,
            Procedure::Migration => self.form_with_spare(),
            _ => self.w.run_until_formed(),
        };
        if is_formed {
            self.sleep_ms(2000.0);
        }
        is_formed
    }

    /// Runs a trial. Returns false if the cluster fails to stabilise beforehand.
    fn run(&mut self, variant: &str) -> bool {
        let procedure = self.setup.procedure();
        if procedure != Procedure::Creation && !self.begin() {
            return false;
        }
        match procedure {
            Procedure::MasterDies => self.master_dies(variant),
            Procedure::Pause => self.pause(),
            Procedure::Manual => self.manual(variant),
            Procedure::NoMajority => self.no_majority(),
            Procedure::Partition => self.partition(),
            Procedure::Validity => self.validity(variant),
            Procedure::Migration => self.migration(variant),
            Procedure::Rolling | Procedure::Unknown => self.rolling(variant),
            Procedure::Reshard => self.reshard(),
            Procedure::Creation => self.creation(variant),
        }
        true
    }

    /// Waits until the cluster is stable, and chooses the shard for the trial. Returns false if the
    /// cluster doesn't become stable.
    fn begin(&mut self) -> bool {
        if !self.wait_stable(WAIT_LIMIT_MS) {
            return false;
        }
        self.choose_shard();
        self.first_event = self.w.trace.events.len();
        self.next_log_read = Some(FIRST_LOGS.draw(&mut self.rng));
        true
    }

    fn choose_shard(&mut self) {
        let Some(bus) = self.w.bus(self.nodes[0]) else { return };
        let mut by_first_slot = Vec::new();
        for row in bus.in_order().filter(|row| row.is_master() && row.numslots > 0) {
            if let Some(first_slot) = self.w.names.slots(row.slots).iter().next()
                && let Some(host) = self.w.names.owner(row.id)
            {
                by_first_slot.push((first_slot, host));
            }
        }
        by_first_slot.sort();
        self.masters = by_first_slot.into_iter().map(|(_, host)| host).collect();
        self.victim = self.masters[(self.turn % self.masters.len() as u64) as usize];
        self.replicas = self.replicas_of(self.victim);
    }

    fn replicas_of(&self, master: HostId) -> Vec<HostId> {
        let Some(bus) = self.w.bus(self.nodes[0]) else { return Vec::new() };
        let Some(master) = self.w.node_id(master).and_then(|id| bus.find(id)) else {
            return Vec::new();
        };
        let ids = bus.nodes.replicas_of(master).map(|replica| bus.row(replica).id);
        let mut replicas: Vec<HostId> = ids.filter_map(|id| self.w.names.owner(id)).collect();
        replicas.sort();
        replicas
    }

    fn node_id(&self, host: HostId) -> NodeId {
        self.w.node_id(host).unwrap_or(NodeId::NONE)
    }

    /// Returns a node's id as commands take it.
    fn hex_id(&self, host: HostId) -> String {
        self.w.names.node_name(self.node_id(host)).to_string()
    }

    fn live_without(&self, down: &[HostId]) -> Vec<HostId> {
        self.nodes.iter().copied().filter(|host| !down.contains(host)).collect()
    }

    /// Starts the measurement, and returns its wall-clock time.
    fn start_clock(&mut self) -> f64 {
        self.t0 = self.now();
        self.t0
    }

    /// Starts a node, and returns when the script began to do so.
    fn restart(&mut self, node: HostId) -> f64 {
        let started_at = self.now();
        // The script reads the clock before it forks and executes the server.
        self.w.run_for(Dur::us(300));
        self.exec(node);
        started_at
    }

    fn kill_node(&mut self, node: HostId) {
        self.w.run_for(Dur::us(100));
        self.kill(node);
    }
}

/// Starts the servers as the `start` module models it. Returns the time it takes to launch all.
fn schedule_measured_starts(plan: &mut Plan, rng: &mut Rng) -> Dur {
    // These servers start only once, and the model covers their entire start-up.
    plan.host.boot = Quantiles::new(0, 0, 0, 0, 0);
    let nodes: Vec<_> = plan.nodes.iter_mut().filter(|node| node.start.is_by_itself()).collect();
    let started = start::servers(nodes.len(), rng);
    for (node, up) in nodes.into_iter().zip(started.up) {
        node.start = Start::At(up);
    }
    started.done
}

/// Launches the servers back to back, without waiting for them.
fn schedule_quick_starts(plan: &mut Plan, rng: &mut Rng) {
    let mut at = Dur::ZERO;
    for node in plan.nodes.iter_mut().filter(|node| node.start.is_by_itself()) {
        at += Dur::us(1000 + u64::from(rng.below(2000)));
        node.start = Start::At(at);
    }
}

fn is_win(_: HostId, fact: &Fact) -> bool {
    matches!(fact, Fact::ElectionWon { .. })
}

fn min(values: &[f64]) -> Option<f64> {
    values.iter().copied().reduce(f64::min)
}

fn max(values: &[f64]) -> Option<f64> {
    values.iter().copied().reduce(f64::max)
}

#[cfg(test)]
mod tests {
    use super::*;
    use engine::check::{Book, ledger};

    /// The recorder and `ledger` both count lost writes. The recorder looks for them on the
    /// promoted node, and `ledger` on the owner of the slot.
    #[test]
    fn recorder_and_ledger_agree_on_lost_writes() {
        let mut losses = Vec::new();
        for (scenario, variant) in
            [("S3", "pause"), ("S4", "manual"), ("S4", "takeover"), ("S6", "partition")]
        {
            let path =
                format!("{}/../../scenarios/oracle/{scenario}.toml", env!("CARGO_MANIFEST_DIR"));
            let plan = scenario::load(std::path::Path::new(&path)).expect("a scenario").plan;
            let setup = Setup::new(scenario, plan);
            let mut r = Recorder::new(&setup, 1);
            assert!(r.form() && r.run(variant), "{scenario}");
            let lost = r.metrics["writes_lost"].expect("a count") as u64;
            let l = ledger(&r.w, &Book::default(), None);
            assert_eq!((l.lost, l.unserved), (lost, 0), "{scenario} {variant}: {l:?}");
            assert_eq!(l.acked, l.kept + l.lost, "{scenario} {variant}");
            losses.push(lost);
        }
        assert!(losses[0] > 900 && losses[1] == 0 && losses[2] == 0, "{losses:?}");
    }
}
