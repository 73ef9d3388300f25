//! Reproduces the trials of `sentinel_recorder.py` in the simulator.
//!
//! As in [`cluster`](super::cluster), a trial runs the recorder's script on a simulated world.
//! [`events`] reads the logs, and `writers` collects the clients' results.

pub mod events;
mod machine;
mod script;
mod setup;
mod writers;

use super::script::{Script as _, Trial};
use lab::Metrics;
pub use machine::machines_own;
pub use script::Recorder;
pub use setup::Setup;

/// Supported scenarios and their variants. Trials cycle through the variants in this order.
pub const SCENARIOS: &[(&str, &[&str])] = &[
    ("T1", &["return", "noreturn"]),
    ("T2", &["quorum3", "nomajority"]),
    ("T3", &["stop6", "stop3", "stop15"]),
    ("T4", &["default"]),
    ("T5", &["default"]),
    ("T6", &["min0", "min1"]),
    ("T7", &["prio0", "allprio0", "lowprio", "lowprio_lagging", "offset", "tie"]),
    ("T8", &["at_selected", "at_wait_promotion"]),
    ("T9", &["none", "aof", "rdb_shutdown"]),
    ("T10", &["one", "one_kill", "two_kill"]),
];

/// Returns the variants of a scenario. `None` if it is unknown.
pub fn variants(scenario: &str) -> Option<&'static [&'static str]> {
    SCENARIOS.iter().find(|(name, _)| *name == scenario).map(|(_, variants)| *variants)
}

impl Setup {
    /// Runs trial `k` on a new deployment. `None` if the deployment doesn't start.
    pub fn trial(&self, k: u64, seed: u64) -> Option<Trial> {
        let variant = self.variant(k).to_string();
        let mut recorder = Recorder::new(self, &variant, seed);
        let mut metrics: Metrics = recorder.run()?;
        for (_, name) in self.looked_for.iter().filter(|(of, _)| *of == variant) {
            metrics.entry(name.clone()).or_insert(None);
        }
        *recorder.metrics() = metrics;
        Some(recorder.trial(k, seed, &variant, "m1".into(), 0))
    }
}
