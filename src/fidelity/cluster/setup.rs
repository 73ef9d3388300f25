//! The deployment and the parameters of a recording.

use std::{net::Ipv4Addr, sync::Arc};

use super::{Recorder, reshard, words::Unread};
use crate::base::{Dur, Quantiles};
use crate::fidelity::recording::{Params, Recording};
use crate::fidelity::script::{Script as _, Trial, empty_plan};
use crate::lab::samples::Samples;
use crate::lab::stats::{quantile, sorted};
use crate::params::{LogLevel, Source};
use crate::world::plan::{Formation, NodeSpec, Plan, Start};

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

/// How long the script takes from reading the clock to executing a server, in ms.
const SCRIPT_EXEC_MS: f64 = 0.3;

/// Time in ms between a restarted master accepting connections and learning who now owns its slots.
/// This is the median of 105 restarts recorded with Redis 7.0.15.
const HEARS_MS: f64 = 2.0;

/// The recorder scenarios that the simulator can reproduce.
pub const SCENARIOS: &[&str] =
    &["S1", "S2", "S3", "S4", "S5", "S6", "S7", "S8", "S9", "S10", "S11"];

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

    /// Overrides the defaults with a recording's parameters.
    pub fn adopt(&mut self, params: &Params) {
        self.node_timeout = params.node_timeout.unwrap_or(self.node_timeout);
        self.masters = params.masters.map_or(self.masters, |v| v as u32);
        self.replicas = params.replicas.map_or(self.replicas, |v| v as u32);
        self.rate = params.rate.unwrap_or(self.rate);
        self.hold = params.hold.or(self.hold);
        self.lead = params.lead.unwrap_or(self.lead);
        self.settle = params.settle.unwrap_or(self.settle);
        self.validity_factor = params.validity_factor.or(self.validity_factor);
        self.diskless_delay = params.diskless_delay.or(self.diskless_delay);
        let small = |given: Option<u64>, old: u32| given.map_or(old, |v| v as u32);
        self.load.slots = small(params.slots, self.load.slots);
        self.load.keys_per_slot = small(params.keys_per_slot, self.load.keys_per_slot);
        self.load.value_size = small(params.value_size, self.load.value_size);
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
        let (said, later) = if self.unread.ready {
            ("demoted_after_restart", HEARS_MS)
        } else {
            ("ready_after_", 0.0)
        };
        for v in recorded.variants.values() {
            // Infer from the metric names whether the recording had a second client.
            self.load.chaser = !v.metrics.contains_key("writes_ok_during");
            let starts = v.metrics.iter().filter(|(name, _)| name.contains(said));
            ms.extend(starts.flat_map(|(_, values)| values).map(|ms| ms - later));
        }
        if ms.is_empty() {
            return false;
        }
        let ms = sorted(&ms);
        // Subtract the script's own overhead.
        let at = |q: f64| {
            let v = quantile(&ms, q).unwrap_or_default() - SCRIPT_EXEC_MS;
            (v.max(0.1) * 1000.0) as u64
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

    pub(super) fn plan(&self) -> Plan {
        let mut conf = self.base.nodes.first().map(|n| (*n.conf).clone()).unwrap_or_default();
        conf.cluster_enabled = true;
        conf.cluster_node_timeout = self.node_timeout;
        if self.scenario != "S11" {
            conf.loglevel = LogLevel::Debug;
        }
        if let Some(f) = self.validity_factor {
            conf.cluster_replica_validity_factor = f as u32;
        }
        if let Some(d) = self.diskless_delay {
            conf.repl_diskless_sync_delay = d as u32;
        }
        let save: &[&str] = if self.scenario == "S9" { &["3600", "1"] } else { &[""] };
        let _ = conf.set("save", save, Source::File);
        let extra = u32::from(self.scenario == "S8");
        let n = self.masters * (1 + self.replicas) + extra;
        let node = |i: u32| {
            let mut conf = conf.clone();
            conf.port = 23000 + i as u16;
            let ip = Ipv4Addr::new(127, 0, 1 + (i / 250) as u8, (i % 250) as u8);
            let start = if i == n && extra == 1 { Start::Never } else { Start::At(Dur::ZERO) };
            NodeSpec { ip, start, ..NodeSpec::new(format!("n{i}"), conf) }
        };
        let mut plan = empty_plan(&self.base, &self.scenario, (1..=n).map(node).collect());
        // The recorded nodes kept their files on an in-memory file system.
        plan.host.machine.replace_file = Dur::ZERO;
        if !matches!(self.scenario.as_str(), "S8" | "S11") {
            plan.formation = Formation::RedisCli { replicas: self.replicas };
        }
        plan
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
        let mut out = Vec::new();
        for i in 0..count {
            let k = first + i * stride;
            let variant = self.variant(k).to_string();
            if self.scenario == "S11" && i > 0 {
                recorder = Recorder::new(self, seed.wrapping_add(i << 32));
            }
            recorder.reset_trial();
            recorder.turn = k / self.variants.len().max(1) as u64;
            let before = recorder.w.dispatched();
            if !recorder.run(&variant, i == 0) {
                break;
            }
            let victim = recorder.name(recorder.victim);
            out.push(recorder.trial(k, seed, &variant, victim, before));
        }
        out
    }
}
