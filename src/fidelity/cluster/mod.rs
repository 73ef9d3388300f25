//! Reproduces the cluster recorder's trials in the simulator.
//!
//! The recorder is a script that starts real servers, injects a fault and observes the effects. Its
//! method affects the measurements: log times are whole milliseconds, and the script tests every 10
//! ms whether a replica accepts writes, polls CLUSTER NODES every 50 ms, and restarts a node one
//! second after the failover. So a trial here runs the same script, step by step, on a simulated
//! world.

mod clients;
mod creation;
mod failover;
mod log;
mod metrics;
mod minority;
mod reshard;
mod setup;
mod start;
mod upkeep;
mod words;

use std::{collections::BTreeMap, sync::Arc};

use super::script::{Script as _, script};
use crate::base::{Dur, Quantiles, Rng};
use crate::lab::measure::round1;
use crate::trace::{Fact, HostId, Level, NodeId};
use crate::world::plan::{Plan, Start};
use crate::world::{World, probe};

pub use super::script::Trial;
pub use crate::lab::measure::Metrics;
pub use setup::{SCENARIOS, Setup};

// Durations of the script's own steps in microseconds. They were measured inside the script (9
// trials of S4, 4 of S11 with 6 and with 24 nodes) and are not derived from recordings.
/// Time for a short command and its reply: CLUSTER INFO, INFO replication, SADD.
const REQUEST: Quantiles = Quantiles::new(70, 125, 280, 1200, 4000);
/// Round-trip time of a command when both the script and the server are asleep and must be woken by
/// the kernel. The median comes from 48 commands, and the spread from 600 more on a slower machine
/// with writers and probers running. A second command to the same server takes half as long.
const REQUEST_AFTER_SLEEP: Quantiles = Quantiles::new(115, 285, 485, 750, 2000);
/// Half of [`REQUEST_AFTER_SLEEP`]: the time for either the command or its reply.
const HALF_AFTER_SLEEP: Quantiles = Quantiles::new(57, 142, 242, 375, 1000);
/// Extra reply latency when the server goes on to write to the bus instead of sleeping. Measured
/// over 33 commands, against a baseline of 18 that caused no bus writes. Scaled to two thirds,
/// because the measurements were made on a slower machine.
const SERVER_GOES_ON: Quantiles = Quantiles::new(0, 290, 600, 1150, 1200);
/// Time to run CLUSTER NODES and parse the reply.
const VIEW: Quantiles = Quantiles::new(120, 190, 400, 1500, 5000);
/// Time to read the new lines from all logs.
const LOGS: Quantiles = Quantiles::new(100, 150, 240, 600, 1500);
/// Duration of the first log read in a trial.
const FIRST_LOGS: Quantiles = Quantiles::new(600, 870, 1300, 1800, 2500);
/// Time to read the logs while five servers on two processors are saving and logging the new slot
/// owner. Measured over 24 takeovers.
const LOGS_BESIDE_TAKEOVER: Quantiles = Quantiles::new(900, 2480, 3580, 4200, 4300);
/// How much the script oversleeps when it has nothing else to do.
const LATE: Quantiles = Quantiles::new(150, 210, 400, 1400, 6000);
/// How much the script oversleeps when writers and probers share its event loop. Whenever they wake
/// the loop, the remaining sleep is rounded up to a whole millisecond.
const LATE_BESIDE_CLIENTS: Quantiles = Quantiles::new(200, 790, 1200, 2900, 7000);
/// Number of processors on the recording machines.
const PROCESSORS: u32 = 2;
/// Time to kill a process and wait for it to exit.
const KILL: Quantiles = Quantiles::new(800, 1100, 1500, 2500, 4000);

/// A predicate for trace events.
type Test = fn(&Fact) -> bool;

/// The recorder's script on one simulated cluster.
struct Recorder<'a> {
    setup: &'a Setup,
    w: World,
    rng: Rng,
    turn: u64,
    m: Metrics,
    nodes: Vec<HostId>,
    masters: Vec<HostId>,
    victim: HostId,
    replicas: Vec<HostId>,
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
    /// Pins whether one server shares the script's processor and is therefore blocked by the
    /// script's next computation. For all other servers, this is decided at random.
    shares_processor: Option<(HostId, bool)>,
    /// The script has read the log lines of all events before this index.
    read_until: usize,
    /// In S11, how long the script took to launch all servers, measured from the start of the run.
    /// Zero in other scenarios.
    launch_time: Dur,
}

/// The wall-clock times in ms at which the script saw a node take each step back into its shard.
struct Rejoined {
    ready: Option<f64>,
    demoted: Option<f64>,
    synced: Option<f64>,
}

script!(Recorder<'_>);

impl<'a> Recorder<'a> {
    fn new(setup: &'a Setup, seed: u64) -> Recorder<'a> {
        let mut plan = setup.plan();
        // Start at a random offset within the second. This matters because servers count in whole
        // seconds, for example during the five-second delay before a diskless synchronisation.
        plan.epoch_us += u64::from(Rng::named(seed, "second").below(1_000_000));
        let mut rng = Rng::named(seed, "recorder");
        let launch_time = if setup.scenario == "S11" {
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
            m: Metrics::new(),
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
            shares_processor: None,
            read_until: 0,
            launch_time,
        }
    }

    /// Stops the clients of the previous trial, like the recorder's `finish`, and discards the
    /// trial's metrics.
    fn reset_trial(&mut self) {
        for c in std::mem::take(&mut self.probers).values().copied().chain(self.writer.take()) {
            self.w.stop_client(c);
        }
        self.view_ok.clear();
        self.m = Metrics::new();
    }

    /// Runs a trial. Returns false if the cluster fails to stabilise beforehand.
    fn run(&mut self, variant: &str, first: bool) -> bool {
        if self.setup.scenario == "S11" {
            self.creation(variant);
            return true;
        }
        if !self.begin(first) {
            return false;
        }
        match self.setup.scenario.as_str() {
            "S1" | "S2" => self.master_dies(variant),
            "S3" => self.pause(),
            "S4" => self.manual(variant),
            "S5" => self.no_majority(),
            "S6" => self.partition(),
            "S7" => self.validity(variant),
            "S8" => self.migration(variant),
            "S10" => self.reshard(),
            _ => self.rolling(variant),
        }
        true
    }

    /// Sleeps for `ms`, plus the script's wake-up latency.
    fn sleep(&mut self, ms: f64) {
        let busy = self.writer.is_some() || !self.probers.is_empty();
        let late = (if busy { LATE_BESIDE_CLIENTS } else { LATE }).draw(&mut self.rng);
        self.w.run_for(Dur::us((ms * 1000.0) as u64) + late);
    }

    fn spend(&mut self, time: Quantiles) {
        let time = time.draw(&mut self.rng);
        self.w.run_for(time);
    }

    /// Reads the new lines from all logs. Lines written during the read are picked up next time.
    fn read_logs(&mut self) {
        self.read_until = self.w.trace.events.len();
        let time = self.next_log_read.take().unwrap_or_else(|| LOGS.draw(&mut self.rng));
        self.compute_for(time);
    }

    /// Advances the world by `time` while the script is busy computing. Servers that share its
    /// processor are blocked, because the kernel does not migrate them that quickly.
    fn compute_for(&mut self, time: Dur) {
        let known = self.shares_processor.take();
        self.hold_clients(time);
        for h in self.nodes.clone() {
            let beside = self.rng.below(PROCESSORS) == 0;
            let is_blocked = match known {
                Some((host, is_beside)) if host == h => is_beside,
                _ => beside,
            };
            if is_blocked {
                self.w.stall(h, time);
            }
        }
        self.w.run_for(time);
    }

    /// Blocks the writer and the probers, which run in the script's own process.
    fn hold_clients(&mut self, time: Dur) {
        for h in self.probers.values().copied().chain(self.writer).collect::<Vec<_>>() {
            self.w.stall(h, time);
        }
    }

    /// Sends CLUSTER NODES to `h` and returns whether `id` owns slots according to the reply.
    fn sees_slots_of(&mut self, h: HostId, id: NodeId) -> bool {
        let half = Dur(VIEW.draw(&mut self.rng).0 / 2);
        self.w.run_for(half);
        let busy = self.w.hosts[h].busy_until.since(self.w.now());
        self.w.run_for(busy);
        let sees = self.w.bus(h).is_some_and(|b| b.find(id).is_some_and(|r| b.row(r).numslots > 0));
        self.w.run_for(half);
        sees
    }

    /// Forms the cluster before the first trial, waits until it is stable and chooses the shard for
    /// the trial. Returns false if the cluster doesn't become stable.
    fn begin(&mut self, first: bool) -> bool {
        if first {
            let formed = if self.setup.scenario == "S8" {
                self.form_with_spare()
            } else {
                self.w.run_until_formed()
            };
            if !formed {
                return false;
            }
            self.sleep(2000.0);
        }
        if !self.wait_stable(60000.0) {
            return false;
        }
        self.choose_shard();
        self.first_event = self.w.trace.events.len();
        self.next_log_read = Some(FIRST_LOGS.draw(&mut self.rng));
        true
    }

    fn choose_shard(&mut self) {
        let Some(bus) = self.w.bus(self.nodes[0]) else { return };
        let mut masters: Vec<(u16, HostId)> = bus
            .in_order()
            .filter(|r| r.is_master() && r.numslots > 0)
            .filter_map(|r| {
                Some((self.w.names.slots(r.slots).iter().next()?, self.w.names.owner(r.id)?))
            })
            .collect();
        masters.sort();
        self.masters = masters.into_iter().map(|(_, host)| host).collect();
        self.victim = self.masters[(self.turn % self.masters.len() as u64) as usize];
        self.replicas = self.replicas_of(self.victim);
    }

    fn replicas_of(&self, master: HostId) -> Vec<HostId> {
        let Some(bus) = self.w.bus(self.nodes[0]) else { return Vec::new() };
        let Some(m) = self.w.node_id(master).and_then(|id| bus.find(id)) else { return Vec::new() };
        let mut v: Vec<HostId> =
            bus.nodes.replicas_of(m).filter_map(|r| self.w.names.owner(bus.row(r).id)).collect();
        v.sort();
        v
    }

    fn node_id(&self, h: HostId) -> NodeId {
        self.w.node_id(h).unwrap_or(NodeId::NONE)
    }

    fn live_without(&self, down: &[HostId]) -> Vec<HostId> {
        self.nodes.iter().copied().filter(|h| !down.contains(h)).collect()
    }

    fn failover_timeout_ms(&self) -> f64 {
        (10 * self.setup.node_timeout + 15000) as f64
    }

    /// Reads the logs every 20 ms until the condition holds, for at most `timeout` ms. After a
    /// promotion, also sends CLUSTER NODES to the nodes in `views` every 50 ms.
    fn poll_until(&mut self, done: impl Fn(&Self) -> bool, timeout: f64, views: &[HostId]) {
        let end = self.now() + timeout;
        let mut next_view = 0.0;
        while self.now() < end {
            self.read_logs();
            // Log lines that the script has not read yet don't count.
            let read = self.read_until.saturating_sub(self.first_event);
            let promoted = self.promoted_within(read);
            if let Some(new) = promoted
                && !views.is_empty()
                && self.now() >= next_view
            {
                next_view = self.now() + 50.0;
                let id = self.node_id(new);
                for &h in views {
                    if !self.view_ok.contains_key(&h)
                        && self.w.bus(h).is_some()
                        && self.sees_slots_of(h, id)
                    {
                        self.view_ok.insert(h, self.now());
                    }
                }
            }
            if done(self) {
                return;
            }
            self.sleep(20.0);
        }
    }

    fn watch_failover(&mut self, live: &[HostId]) {
        self.poll_until(|r| r.failover_done(live), self.failover_timeout_ms(), live);
    }

    fn failover_done(&self, live: &[HostId]) -> bool {
        let Some(new) = self.promoted() else { return false };
        let serves = !self.probers.contains_key(&new) || self.first_ok(new, self.t0).is_some();
        serves && self.all_ok(live) && live.iter().all(|h| self.view_ok.contains_key(h))
    }

    /// Waits until the node is a replica in sync, for at most a minute.
    fn rejoin(&mut self, node: HostId, base: f64) -> Rejoined {
        let end = self.now() + 60_000.0;
        let mut up = None;
        while self.now() < end {
            if self.w.server(node).is_some() {
                // Actually send INFO, because any command wakes the server and thereby delays its
                // timers.
                self.w.command_from_local_process(node, &["INFO", "replication"], Dur::ZERO);
            }
            self.spend(REQUEST_AFTER_SLEEP);
            if self.w.server(node).is_some_and(|s| s.repl.is_replica() && s.repl.is_connected()) {
                up = Some(self.now());
                break;
            }
            self.sleep(50.0);
        }
        let ready = self.ready(node, base);
        let demoted =
            self.first_logged(base, |h, f| h == node && matches!(f, Fact::Reconfigured { .. }));
        let synced = self.logged_times(base, |h, f| match f {
            Fact::SyncDone => h == node,
            Fact::PartialResync { .. } => h == node && !self.setup.unread.resumed,
            _ => false,
        });
        Rejoined { ready, demoted, synced: synced.last().copied().or(up) }
    }

    fn restart(&mut self, node: HostId) -> f64 {
        let base = self.now();
        // The script reads the clock before it forks and executes the server.
        self.w.run_for(Dur::us(300));
        self.exec(node);
        base
    }

    fn kill_node(&mut self, node: HostId) {
        self.w.run_for(Dur::us(100));
        self.kill(node);
    }

    /// Pings every node until it replies, then requests its id.
    fn wait_up(&mut self) {
        for h in self.nodes.clone() {
            while self.w.server(h).is_none() {
                self.spend(REQUEST);
                self.sleep(20.0);
            }
            self.spend(REQUEST);
            self.spend(REQUEST);
        }
    }

    /// Advances the world by the time it takes to send three commands to every node.
    fn poll_all_nodes(&mut self) {
        for _ in 0..self.nodes.len() {
            self.spend(REQUEST);
            self.spend(VIEW);
            self.spend(REQUEST);
        }
        self.w.look_at_real_nodes();
    }

    fn wait_stable(&mut self, timeout: f64) -> bool {
        let end = self.now() + timeout;
        while self.now() < end {
            self.poll_all_nodes();
            if probe::is_stable(&self.w) {
                return true;
            }
            self.sleep(100.0);
        }
        false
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

fn round3(v: f64) -> f64 {
    (v * 1000.0).round() / 1000.0
}

fn min(v: &[f64]) -> Option<f64> {
    v.iter().copied().reduce(f64::min)
}

fn max(v: &[f64]) -> Option<f64> {
    v.iter().copied().reduce(f64::max)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::{Book, ledger};

    /// The recorder and `ledger` both count lost writes. The recorder looks for them on the
    /// promoted node, and `ledger` on the owner of the slot.
    #[test]
    fn recorder_and_ledger_agree_on_lost_writes() {
        let mut losses = Vec::new();
        for (scenario, variant) in
            [("S3", "pause"), ("S4", "manual"), ("S4", "takeover"), ("S6", "partition")]
        {
            let path = format!("{}/scenarios/oracle/{scenario}.toml", env!("CARGO_MANIFEST_DIR"));
            let plan = crate::scenario::load(std::path::Path::new(&path)).expect("a scenario").plan;
            let setup = Setup::new(scenario, plan);
            let mut r = Recorder::new(&setup, 1);
            assert!(r.run(variant, true), "{scenario}");
            let lost = r.m["writes_lost"].expect("a count") as u64;
            let l = ledger(&r.w, &Book::default(), None);
            assert_eq!((l.lost, l.unserved), (lost, 0), "{scenario} {variant}: {l:?}");
            assert_eq!(l.acked, l.kept + l.lost, "{scenario} {variant}");
            losses.push(lost);
        }
        assert!(losses[0] > 900 && losses[1] == 0 && losses[2] == 0, "{losses:?}");
    }
}
