//! Helpers shared by the simulated recorders. A recorder is a script that starts real servers,
//! injects a fault and measures the effects. Here, the same script runs step by step on a simulated
//! world.

use crate::base::Rng;
use crate::lab::measure::Metrics;
use crate::redis::Addr;
use crate::trace::HostId;
use crate::world::{
    World,
    plan::{Action, Formation, NodeSpec, Plan},
};

/// A finished trial.
#[derive(Clone, Debug, serde::Serialize)]
pub struct Trial {
    pub number: u64,
    pub seed: u64,
    pub variant: String,
    pub victim: String,
    pub metrics: Metrics,
    pub digest: String,
    pub events: u64,
}

/// Returns a plan with these nodes that inherits the network, host model and rules from `base`. It
/// has no steps, so the script drives everything.
pub(super) fn empty_plan(base: &Plan, title: &str, nodes: Vec<NodeSpec>) -> Plan {
    let mut plan = Plan { title: title.into(), nodes, formation: Formation::None, ..base.clone() };
    plan.take_rules(base);
    plan.steps.clear();
    plan.clients.clear();
    plan
}

/// A recorder's script that runs on a simulated deployment instead of real servers.
pub(crate) trait Script {
    fn world(&self) -> &World;
    fn world_mut(&mut self) -> &mut World;
    fn rng(&mut self) -> &mut Rng;
    /// Returns the unrounded wall-clock time in ms at which the measurement starts, usually the
    /// time of the fault.
    fn t0(&self) -> f64;
    fn metrics(&mut self) -> &mut Metrics;

    /// Returns the wall-clock time in ms, not rounded.
    fn now(&self) -> f64 {
        let w = self.world();
        (w.plan.epoch_us + w.now().0) as f64 / 1000.0
    }
    fn since(&self) -> f64 {
        self.now() - self.t0()
    }
    fn put(&mut self, name: impl Into<String>, v: impl Into<Option<f64>>) {
        self.metrics().insert(name.into(), v.into());
    }
    fn uniform(&mut self, lo: f64, hi: f64) -> f64 {
        lo + (hi - lo) * f64::from(self.rng().below(1 << 30)) / f64::from(1 << 30)
    }
    fn name(&self, h: HostId) -> String {
        self.world().names.host_name(h).to_string()
    }
    fn addr(&self, h: HostId) -> Addr {
        self.world().plan.nodes[h.0 as usize].addr()
    }
    fn act(&mut self, action: Action) {
        self.world_mut().act(&action);
    }
    /// Starts a node without wiping its disk.
    fn exec(&mut self, h: HostId) {
        self.act(Action::Start { node: self.name(h), wipe: false });
    }
    fn kill(&mut self, h: HostId) {
        self.act(Action::Kill { node: self.name(h) });
    }
    /// Cuts the network between two groups of hosts, in both directions.
    fn cut_between(&mut self, from: &[HostId], to: &[HostId]) {
        let names = |hosts: &[HostId]| hosts.iter().map(|&host| self.name(host)).collect();
        self.act(Action::Cut { from: names(from), to: names(to), both: true });
    }

    /// Returns the finished trial. `before` is the number of simulated events before the trial
    /// started.
    fn trial(
        &mut self,
        number: u64,
        seed: u64,
        variant: &str,
        victim: String,
        before: u64,
    ) -> Trial {
        let metrics = std::mem::take(self.metrics());
        let w = self.world();
        let digest = w.trace.digest.to_string();
        let events = w.dispatched() - before;
        Trial { number, seed, variant: variant.into(), victim, metrics, digest, events }
    }
}

/// Implements [`Script`] for a recorder with the fields `w`, `rng`, `t0` and `m`.
macro_rules! script {
    ($recorder:ty) => {
        impl $crate::fidelity::script::Script for $recorder {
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
                &mut self.m
            }
        }
    };
}
pub(crate) use script;
