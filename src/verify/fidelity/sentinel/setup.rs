//! The deployment and the parameters of a recording, with the recorder's defaults.

use std::{collections::BTreeSet, sync::Arc};

use serde_json::Value as Json;

use super::{machine, variants};
use crate::fidelity::{
    recording::{Recording, Trial},
    script::empty_plan,
};
use engine::base::Address;
use engine::params::{
    Config, LogLevel, MonitorConf, ReplicaOf, SENTINEL_PORT, SentinelConf, Source,
};
use engine::world::plan::{NodeSpec, Plan};
use operate::may_be_missing;

/// The name of the monitored master in all recordings.
pub const GROUP: &str = "mymaster";
/// The master's port. Those of the replicas follow it, and those of the sentinels begin 10 above.
const PORT: u16 = 24_000;
const MASTER_IP: Address = address(1);

/// The parameters of a trial.
#[derive(Clone, Debug, PartialEq)]
pub struct Knobs {
    pub replicas: u32,
    pub sentinels: u32,
    pub quorum: i64,
    pub down_after: i64,
    pub failover_timeout: i64,
    pub parallel_syncs: i64,
    /// Persistence mode: `none`, `aof` or `rdb`.
    pub persist: String,
    pub min_replicas: u32,
    pub max_lag: u32,
    /// Writes per second.
    pub rate: f64,
    /// Bounds of the random quiet period before the fault, in seconds.
    pub settle: (f64, f64),
}

impl Default for Knobs {
    fn default() -> Self {
        Knobs {
            replicas: 2,
            sentinels: 3,
            quorum: 2,
            down_after: 2000,
            failover_timeout: 10_000,
            parallel_syncs: 1,
            persist: "none".into(),
            min_replicas: 0,
            max_lag: 10,
            rate: 100.0,
            settle: (1.0, 11.0),
        }
    }
}

/// One of the recorder's scenarios, with its parameters.
#[derive(Clone, Debug)]
pub struct Setup {
    /// The recorder's name for the scenario, `T1` to `T10`.
    pub scenario: String,
    pub variants: Vec<String>,
    pub knobs: Knobs,
    /// The recording's optional metrics, as (variant, metric) pairs. A simulated trial lists them
    /// even if the measured event does not occur, but without a value.
    pub looked_for: BTreeSet<(String, String)>,
    /// Network and host model.
    pub base: Arc<Plan>,
}

impl Setup {
    /// Returns the setup of a scenario, with the recorder's defaults.
    pub fn new(scenario: &str, base: Arc<Plan>) -> Setup {
        let mut knobs = Knobs::default();
        match scenario {
            "T2" => {
                knobs.sentinels = 5;
                knobs.quorum = 3;
            }
            "T5" => {
                knobs.sentinels = 2;
                knobs.quorum = 1;
            }
            "T8" => knobs.failover_timeout = 6000,
            _ => {}
        }
        let names = variants(scenario).unwrap_or_default();
        Setup {
            scenario: scenario.into(),
            variants: names.iter().map(|v| v.to_string()).collect(),
            knobs,
            looked_for: BTreeSet::new(),
            base,
        }
    }

    /// Adopts the parameters of a recording, and repeats the variants of its trials in the same
    /// order.
    pub fn adopt(&mut self, recording: &Recording) {
        if let Some(params) = recording.trials.iter().find_map(params_of) {
            self.adopt_knobs(&params);
        }
        self.variants = recording.trials.iter().map(|trial| trial.variant.clone()).collect();
        for trial in &recording.trials {
            let names = trial.metrics.keys().filter(|name| may_be_missing(name));
            self.looked_for.extend(names.map(|name| (trial.variant.clone(), name.clone())));
        }
        // Server start-up time and the time a sentinel takes to save its state both depend on the
        // recording machine.
        let mut base = (*self.base).clone();
        base.host.boot = machine::startup_times(recording).unwrap_or(base.host.boot);
        base.host.rewrite = machine::save_times(recording).unwrap_or(base.host.rewrite);
        self.base = Arc::new(base);
    }

    fn adopt_knobs(&mut self, params: &Json) {
        let knobs = &mut self.knobs;
        let int = |name: &str| params.get(name).and_then(Json::as_i64);
        let count = |name: &str| int(name).and_then(|n| u32::try_from(n).ok());
        knobs.replicas = count("replicas").unwrap_or(knobs.replicas);
        knobs.sentinels = count("sentinels").unwrap_or(knobs.sentinels);
        knobs.down_after = int("down_after").unwrap_or(knobs.down_after);
        knobs.failover_timeout = int("failover_timeout").unwrap_or(knobs.failover_timeout);
        knobs.parallel_syncs = int("parallel_syncs").unwrap_or(knobs.parallel_syncs);
        knobs.rate = params.get("rate").and_then(Json::as_f64).unwrap_or(knobs.rate);
        // In T2, the quorum depends on the variant. In T6, `knobs_of` sets `min_replicas` and
        // `max_lag`.
        if self.scenario != "T2" {
            knobs.quorum = int("quorum").unwrap_or(knobs.quorum);
        }
        if self.scenario != "T6" {
            knobs.min_replicas = count("min_replicas").unwrap_or(knobs.min_replicas);
            knobs.max_lag = count("max_lag").unwrap_or(knobs.max_lag);
        }
    }

    /// Returns the variant of trial `k`. Trials cycle through the variants.
    pub fn variant(&self, k: u64) -> &str {
        &self.variants[(k % self.variants.len().max(1) as u64) as usize]
    }

    /// Returns the parameters of a variant.
    pub(super) fn knobs_of(&self, variant: &str) -> Knobs {
        let mut knobs = self.knobs.clone();
        match (self.scenario.as_str(), variant) {
            ("T2", "nomajority") => knobs.quorum = 2,
            ("T6", _) => {
                knobs.min_replicas = u32::from(variant == "min1");
                knobs.max_lag = 2;
            }
            ("T9", "aof") => knobs.persist = "aof".into(),
            ("T9", "rdb_shutdown") => knobs.persist = "rdb".into(),
            _ => {}
        }
        knobs
    }

    /// Returns the deployment of a trial: m1, r1, s1 and so on, at the recorder's addresses. The
    /// script starts the nodes.
    pub(super) fn plan(&self, knobs: &Knobs, variant: &str) -> Plan {
        let mut nodes =
            vec![NodeSpec { ip: MASTER_IP, ..NodeSpec::new("m1", knobs.server_conf()) }];
        nodes.extend((1..=knobs.replicas).map(|number| self.replica(number, knobs, variant)));
        nodes.extend((1..=knobs.sentinels).map(|number| sentinel(number, knobs)));
        empty_plan(&self.base, &self.scenario, nodes)
    }

    fn replica(&self, number: u32, knobs: &Knobs, variant: &str) -> NodeSpec {
        let mut conf = knobs.server_conf();
        conf.port = PORT + number as u16;
        conf.replicaof = Some(ReplicaOf { host: MASTER_IP.to_string(), port: PORT });
        match (self.scenario.as_str(), variant, number) {
            ("T7", "prio0", 1) | ("T7", "allprio0", 1 | 2) => conf.replica_priority = 0,
            ("T7", "lowprio" | "lowprio_lagging", 2) => conf.replica_priority = 10,
            _ => {}
        }
        NodeSpec { ip: address(1 + number), ..NodeSpec::new(format!("r{number}"), conf) }
    }
}

impl Knobs {
    /// Returns the master's configuration, from which those of the replicas are derived.
    fn server_conf(&self) -> Config {
        let mut conf = Config::default();
        conf.port = PORT;
        let save: &[&str] = if self.persist == "rdb" { &["3600", "1"] } else { &[""] };
        let _ = conf.set("save", save, Source::File);
        if self.persist == "aof" {
            let _ = conf.set("appendonly", &["yes"], Source::File);
        }
        conf.loglevel = LogLevel::Verbose;
        conf.min_replicas_to_write = self.min_replicas;
        conf.min_replicas_max_lag = self.max_lag;
        conf
    }
}

fn sentinel(number: u32, knobs: &Knobs) -> NodeSpec {
    let mut conf = Config::default();
    conf.port = PORT + 9 + number as u16;
    debug_assert_ne!(conf.port, SENTINEL_PORT);
    let mut master = MonitorConf::new(GROUP, MASTER_IP.to_string(), PORT, knobs.quorum);
    master.down_after_ms = knobs.down_after;
    master.failover_timeout_ms = knobs.failover_timeout;
    master.parallel_syncs = knobs.parallel_syncs;
    let sentinel =
        Some(Arc::new(SentinelConf { masters: vec![master], ..SentinelConf::default() }));
    NodeSpec { ip: address(10 + number), sentinel, ..NodeSpec::new(format!("s{number}"), conf) }
}

const fn address(last_byte: u32) -> Address {
    Address::v4(127, 0, 2, last_byte as u8)
}

fn params_of(trial: &Trial) -> Option<Json> {
    serde_json::from_str(trial.params.as_ref()?.get()).ok()
}
