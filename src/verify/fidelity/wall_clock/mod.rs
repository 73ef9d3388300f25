//! Runs a scenario on real servers on loopback, for comparison with the simulator.
//!
//! [`trial`] runs a [`Subject`] on real servers and in the simulator, and `writer` sends writes to
//! the real servers. [`measure`](mod@measure) extracts the metrics of both runs from their logs.

pub mod measure;
pub(crate) mod series;
mod stability;
pub mod trial;
mod writer;

use std::path::{Path, PathBuf};

use crate::servers::loopback::{is_talk, left_out, obstacles, own_ports, placed_with_writers};
use engine::base::Error;
use engine::base::{Dur, tr};
use engine::redis::rules::Version;
use engine::world::plan::Plan;
use scenario::Scenario;

/// A scenario that can run on real servers on loopback.
#[derive(Clone, Debug)]
pub struct Subject {
    /// The plan with all nodes on 127.0.0.1.
    pub plan: Plan,
    /// Length of the run after the deployment is formed.
    pub end: Dur,
    /// Parts of the scenario that are left out in both the real and the simulated runs.
    pub left_out: Vec<String>,
    /// Path of the server program to run.
    pub server: PathBuf,
}

impl Subject {
    /// Sets the server executable and the version to simulate.
    #[must_use]
    pub fn on(mut self, server: &Path, version: Version) -> Subject {
        self.server = server.to_path_buf();
        self.plan.set_version(version);
        self
    }

    /// Prepares a scenario for a run with real servers on loopback.
    ///
    /// # Errors
    /// Lists everything in the scenario that doesn't work with real servers on loopback.
    pub fn new(scenario: &Scenario) -> Result<Subject, Error> {
        let mut wrong = obstacles(&scenario.plan);
        if scenario.oracle.is_some() {
            let help = tr!(
                "the scenario repeats a recording; compare it with `slotscope verify \
                     --compare`",
                "这个场景用于重现录制结果；请用 `slotscope verify --compare` 比较"
            );
            wrong.push(help);
        } else if scenario.plan.steps.iter().all(|step| is_talk(&step.action)) {
            wrong.push(tr!(
                "the scenario has no steps, so there is nothing to compare",
                "场景没有任何步骤，无从比较"
            ));
        }
        if !wrong.is_empty() {
            return Err(Error::new(wrong.join("\n\n")));
        }
        let plan = placed_with_writers(&scenario.plan, &own_ports(&scenario.plan));
        let mut rest = (*scenario.plan).clone();
        rest.clients.retain(|c| plan.clients.iter().all(|kept| kept.name != c.name));
        let left_out = left_out(&rest);
        Ok(Subject { plan, end: scenario.script.end, left_out, server: "redis-server".into() })
    }
}
