//! The deployment and the parameters of a recording.

use std::sync::Arc;

use super::{Recorder, reshard, words::Unread};
use crate::fidelity::recording::{Params, Recording};
use crate::fidelity::script::{Script as _, Trial, empty_plan};
use engine::base::Address;
use engine::base::{Dur, Quantiles};
use engine::params::{Config, LogLevel, Source};
use engine::world::plan::{Formation, NodeSpec, Plan, Start};
use lab::{Samples, quantile, sorted};

/// The deployment and the parameters of a recording, with the recorder's defaults.
#[derive(Clone, Debug)]
pub struct Setup {
    /// Name of the recorded scenario, `S1` to `S11`.
    pub scenario: String,
    pub variants: Vec<String>,
    pub node_timeout: u64,
    pub masters: u32,
    pub replicas: u32,
    /// Writes per second.
    pub rate: f64,
    pub hold: Option<u64>,
    pub lead: u64,
    pub settle: u64,
    pub validity_factor: Option<u64>,
    pub diskless_delay: Option<u64>,
    /// How long S11 measures idle traffic, in seconds.
    pub idle_s: u64,
    /// Data and clients of the resharding scenario, S10.
    pub load: reshard::Load,
    /// The counter in the writer's key wraps to 0 at this limit. This matters because key length
    /// affects the size of a write.
    pub numbers: u64,
    /// Log lines that the recorder doesn't recognise.
    pub unread: Unread,
    /// Network, host model and configuration of all nodes.
    pub base: Arc<Plan>,
}

/// Node `i`, counting from 1, listens on this port plus `i`.
const BASE_PORT: u16 = 23_000;

/// How long the script takes from reading the clock to executing a server, in ms.
const SCRIPT_EXEC_MS: f64 = 0.3;

/// Time in ms between a restarted master accepting connections and learning who now owns its slots.
/// This is the median of 105 restarts recorded with Redis 7.0.15.
const DEMOTION_MS: f64 = 2.0;

/// The recorder scenarios that the simulator can reproduce.
pub const SCENARIOS: &[&str] =
    &["S1", "S2", "S3", "S4", "S5", "S6", "S7", "S8", "S9", "S10", "S11"];

/// What the recorder does in a scenario.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Procedure {
    MasterDies,
    Pause,
    Manual,
    NoMajority,
    Partition,
    Validity,
    Migration,
    Rolling,
    Reshard,
    Creation,
    /// The scenario is not one of [`SCENARIOS`].
    Unknown,
}

impl Setup {
    /// Returns the setup of a scenario with the recorder's defaults.
    pub fn new(scenario: &str, base: Arc<Plan>) -> Setup {
        let variants: &[&str] = match scenario {
            "S1" => &["kill"],
            "S2" => &["equal", "lag"],
            "S3" => &["pause"],
            "S4" => &["manual", "force", "takeover"],
            "S5" => &["nomajority"],
            "S6" => &["partition"],
            "S7" => &["stale"],
            "S8" => &["replica"],
            "S9" => &["replicas-first"],
            "S10" => &["reshard"],
            _ => &["redis-cli", "meet"],
        };
        Setup {
            scenario: scenario.to_string(),
            variants: variants.iter().map(|v| v.to_string()).collect(),
            node_timeout: base.nodes.first().map_or(2000, |n| n.conf.cluster_node_timeout),
            masters: 3,
            replicas: if scenario == "S2" { 2 } else { 1 },
            rate: 200.0,
            hold: None,
            lead: 200,
            settle: 1500,
            validity_factor: None,
            diskless_delay: None,
            idle_s: 60,
            load: reshard::Load::default(),
            numbers: u64::MAX,
            unread: Unread::default(),
            base,
        }
    }

    pub(super) fn procedure(&self) -> Procedure {
        match self.scenario.as_str() {
            "S1" | "S2" => Procedure::MasterDies,
            "S3" => Procedure::Pause,
            "S4" => Procedure::Manual,
            "S5" => Procedure::NoMajority,
            "S6" => Procedure::Partition,
            "S7" => Procedure::Validity,
            "S8" => Procedure::Migration,
            "S9" => Procedure::Rolling,
            "S10" => Procedure::Reshard,
            "S11" => Procedure::Creation,
            _ => Procedure::Unknown,
        }
    }

    /// Overrides the defaults with a recording's parameters.
    pub fn adopt(&mut self, params: &Params) {
        let or_keep = |given: Option<u64>, old: u32| given.map_or(old, |value| value as u32);
        self.node_timeout = params.node_timeout.unwrap_or(self.node_timeout);
        self.masters = or_keep(params.masters, self.masters);
        self.replicas = or_keep(params.replicas, self.replicas);
        self.rate = params.rate.unwrap_or(self.rate);
        self.hold = params.hold.or(self.hold);
        self.lead = params.lead.unwrap_or(self.lead);
        self.settle = params.settle.unwrap_or(self.settle);
        self.validity_factor = params.validity_factor.or(self.validity_factor);
        self.diskless_delay = params.diskless_delay.or(self.diskless_delay);
        self.load.slots = or_keep(params.slots, self.load.slots);
        self.load.keys_per_slot = or_keep(params.keys_per_slot, self.load.keys_per_slot);
        self.load.value_size = or_keep(params.value_size, self.load.value_size);
        if !params.variants.is_empty() {
            self.variants = params.variants.clone();
        }
    }

    /// Makes the simulated script overlook the same log lines as the recorder.
    pub fn adopt_reader(&mut self, recording: &Recording) {
        self.unread = Unread::by(recording);
    }

    /// Calibrates server start-up time to the recording machine. Start-up ends when a server logs
    /// "Ready to accept connections". If the recorder didn't recognise that line, the time is
    /// estimated from the next event. Returns false if the recording has neither.
    pub fn adopt_machine(&mut self, recorded: &Samples) -> bool {
        let mut ms: Vec<f64> = Vec::new();
        let (event, after_ready) = if self.unread.ready {
            ("demoted_after_restart", DEMOTION_MS)
        } else {
            ("ready_after_", 0.0)
        };
        for samples in recorded.variants.values() {
            // Infer from the metric names whether the recording had a second client.
            self.load.chaser = !samples.metrics.contains_key("writes_ok_during");
            let starts = samples.metrics.iter().filter(|(name, _)| name.contains(event));
            ms.extend(starts.flat_map(|(_, values)| values).map(|ms| ms - after_ready));
        }
        if ms.is_empty() {
            return false;
        }
        let ms = sorted(&ms);
        // Subtract the script's own overhead.
        let at = |q: f64| {
            let boot_ms = quantile(&ms, q).unwrap_or_default() - SCRIPT_EXEC_MS;
            (boot_ms.max(0.1) * 1000.0) as u64
        };
        let mut base = (*self.base).clone();
        base.host.boot = Quantiles::new(at(0.0), at(0.5), at(0.9), at(0.99), at(1.0));
        self.base = Arc::new(base);
        true
    }

    /// Returns the variant of trial `k`. Trials cycle through the variants.
    pub fn variant(&self, k: u64) -> &str {
        &self.variants[(k % self.variants.len().max(1) as u64) as usize]
    }

    /// Returns the deployment of a trial: n1, n2 and so on, at the recorder's addresses.
    pub(super) fn plan(&self) -> Plan {
        let procedure = self.procedure();
        let conf = self.node_conf();
        let count = self.masters * (1 + self.replicas);
        let mut nodes = Vec::from_iter((1..=count).map(|i| node(i, &conf, Start::At(Dur::ZERO))));
        if procedure == Procedure::Migration {
            // The script starts the spare replica itself.
            nodes.push(node(count + 1, &conf, Start::Never));
        }
        let mut plan = empty_plan(&self.base, &self.scenario, nodes);
        // The recorded nodes kept their files on an in-memory file system.
        plan.host.machine.replace_file = Dur::ZERO;
        if !matches!(procedure, Procedure::Migration | Procedure::Creation) {
            plan.formation = Formation::RedisCli { replicas: self.replicas };
        }
        plan
    }

    /// Returns the configuration that all nodes share.
    fn node_conf(&self) -> Config {
        let mut conf = self.base.nodes.first().map(|n| (*n.conf).clone()).unwrap_or_default();
        conf.cluster_enabled = true;
        conf.cluster_node_timeout = self.node_timeout;
        if self.procedure() != Procedure::Creation {
            conf.loglevel = LogLevel::Debug;
        }
        if let Some(factor) = self.validity_factor {
            conf.cluster_replica_validity_factor = factor as u32;
        }
        if let Some(delay) = self.diskless_delay {
            conf.repl_diskless_sync_delay = delay as u32;
        }
        let saves = self.procedure() == Procedure::Rolling;
        let save: &[&str] = if saves { &["3600", "1"] } else { &[""] };
        let _ = conf.set("save", save, Source::File);
        conf
    }

    /// Runs several trials on the same cluster, like one recorder job. Each trial starts from the
    /// state left by the previous one, with the same clocks and cron phases. S11 creates a new
    /// cluster for each trial. As in the recorder, the trial number determines the variant and the
    /// victim.
    ///
    /// Trials are numbered `first`, `first + stride` and so on. The series ends early if the
    /// cluster fails to stabilise.
    pub fn series(&self, first: u64, stride: u64, count: u64, seed: u64) -> Vec<Trial> {
        let mut recorder = Recorder::new(self, seed);
        let mut trials = Vec::new();
        for i in 0..count {
            let number = first + i * stride;
            let variant = self.variant(number);
            if self.procedure() == Procedure::Creation && i > 0 {
                recorder = Recorder::new(self, seed.wrapping_add(i << 32));
            }
            recorder.reset_trial();
            recorder.turn = number / self.variants.len().max(1) as u64;
            let events_before = recorder.w.dispatched();
            let is_formed = i > 0 || recorder.form();
            if !is_formed || !recorder.run(variant) {
                break;
            }
            let victim = recorder.name(recorder.victim);
            trials.push(recorder.trial(number, seed, variant, victim, events_before));
        }
        trials
    }
}

fn node(number: u32, conf: &Config, start: Start) -> NodeSpec {
    let mut conf = conf.clone();
    conf.port = BASE_PORT + number as u16;
    let ip = Address::v4(127, 0, 1 + (number / 250) as u8, (number % 250) as u8);
    NodeSpec { ip, start, ..NodeSpec::new(format!("n{number}"), conf) }
}
