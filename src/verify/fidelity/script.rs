//! Helpers shared by the simulated recorders. A recorder is a script that starts real servers,
//! injects a fault and measures the effects. Here, the same script runs step by step on a simulated
//! world.

use engine::base::{Dur, Quantiles, Rng};
use engine::redis::Addr;
use engine::trace::HostId;
use engine::world::{
    World,
    plan::{Action, Formation, NodeSpec, Plan},
};
use lab::Metrics;

/// Time to kill a process and wait for it to exit.
pub(super) const KILL: Quantiles = Quantiles::new(800, 1100, 1500, 2500, 4000);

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

/// Returns the median, or `None` if there are no values.
pub(super) fn median(values: &[f64]) -> Option<f64> {
    lab::quantile(&lab::sorted(values), 0.5)
}

/// Rounds to two decimals.
pub(super) fn round2(value: f64) -> f64 {
    (value * 100.0).round() / 100.0
}

pub(super) fn secs(seconds: f64) -> Dur {
    Dur::us((seconds * 1_000_000.0) as u64)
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

    /// Returns the ms since the start of the measurement.
    fn elapsed_ms(&self) -> f64 {
        self.now() - self.t0()
    }

    /// Records a metric. `None` means that its event did not occur.
    fn put(&mut self, name: impl Into<String>, value: impl Into<Option<f64>>) {
        self.metrics().insert(name.into(), value.into());
    }

    /// Returns a metric that this trial has recorded.
    fn recorded(&mut self, name: &str) -> Option<f64> {
        self.metrics().get(name).copied().flatten()
    }

    /// Draws a number between `low` and `high`.
    fn uniform(&mut self, low: f64, high: f64) -> f64 {
        const STEPS: u32 = 1 << 30;
        low + (high - low) * f64::from(self.rng().below(STEPS)) / f64::from(STEPS)
    }

    /// Draws the time by which a script without an event loop oversleeps: 60 to 360 us.
    fn wake_up_latency(&mut self) -> Dur {
        Dur::us(60 + u64::from(self.rng().below(300)))
    }

    fn name(&self, host: HostId) -> String {
        self.world().names.host_name(host).to_string()
    }

    fn addr(&self, host: HostId) -> Addr {
        self.world().plan.nodes[host.0 as usize].addr()
    }

    /// Returns whether a node is a replica that is connected to its master.
    fn is_in_sync(&self, host: HostId) -> bool {
        let server = self.world().server(host);
        server.is_some_and(|server| server.repl.is_replica() && server.repl.is_connected())
    }

    fn act(&mut self, action: Action) {
        self.world_mut().act(&action);
    }

    /// Starts a node without wiping its disk.
    fn exec(&mut self, host: HostId) {
        self.act(Action::Start { node: self.name(host), wipe: false });
    }

    fn kill(&mut self, host: HostId) {
        self.act(Action::Kill { node: self.name(host) });
    }

    fn heal_network(&mut self) {
        self.act(Action::Heal { from: Vec::new(), to: Vec::new() });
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
