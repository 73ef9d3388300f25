//! Compares a settled start with a cluster that was formed and has then run for ten minutes. The
//! tests use this for small clusters, and `benches/settled.rs` for large ones.

#![allow(clippy::disallowed_types)] // statistics

use std::collections::BTreeMap;
use std::path::Path;

use engine::base::{Dur, Rng};
use engine::check::Run;
use engine::trace::Level;
use lab::{holm, ks_two_sample, measure};
use rayon::prelude::*;
use slotscope::scenario;
use support::{quantile, sorted};

/// The level of significance for all metrics of one comparison together.
const ALPHA: f64 = 0.01;
/// Traffic is counted for this long, from where the steps would begin. Then a master dies.
const IDLE: Dur = Dur::secs(5);
const FAILOVER: Dur = Dur::secs(30);
/// The least time for which a formed cluster runs. Up to ten seconds are added, so that the steps
/// meet no timer at a fixed point.
pub const LONG_RUN: Dur = Dur::secs(600);

#[derive(Clone, Copy)]
pub struct Cluster {
    pub nodes: u32,
    pub version: &'static str,
    pub trials: u64,
}

/// One metric on both sides.
pub struct Comparison {
    pub metric: String,
    pub settled_median: f64,
    pub formed_median: f64,
    /// Of a Kolmogorov-Smirnov test, corrected for the number of metrics.
    pub p: f64,
}

impl Comparison {
    pub fn differs(&self) -> bool {
        self.p < ALPHA
    }
}

type Samples = BTreeMap<String, Vec<f64>>;

impl Cluster {
    /// Compares the phases of a failover and the traffic on the bus. The formed cluster first runs
    /// for `head_start`.
    pub fn compare(self, head_start: Dur) -> Vec<Comparison> {
        let settled = self.samples(|seed| self.trial("settled", Dur::ZERO, seed));
        let formed = self.samples(|seed| {
            let part = Rng::named(seed, "head start").below64(head_start.min(Dur::secs(10)).0 + 1);
            self.trial("nodes.conf", head_start + Dur(part), self.trials + seed)
        });
        let mut comparisons = Vec::new();
        for (metric, values) in settled {
            let others = &formed[&metric];
            let median = |values| quantile(&sorted(values), 0.5).expect("values");
            comparisons.push(Comparison {
                metric,
                settled_median: median(&values),
                formed_median: median(others),
                p: ks_two_sample(&values, others).expect("values").p,
            });
        }
        let corrected = holm(&Vec::from_iter(comparisons.iter().map(|it| it.p)));
        for (comparison, p) in comparisons.iter_mut().zip(corrected) {
            comparison.p = p;
        }
        comparisons
    }

    fn samples(self, trial: impl Fn(u64) -> Vec<(String, f64)> + Sync + Send) -> Samples {
        let trials: Vec<_> = (1..=self.trials).into_par_iter().map(trial).collect();
        let mut samples = Samples::new();
        for (metric, value) in trials.into_iter().flatten() {
            samples.entry(metric).or_default().push(value);
        }
        samples
    }

    fn trial(self, form: &str, head_start: Dur, seed: u64) -> Vec<(String, f64)> {
        let kill_ms = (head_start + IDLE).as_ms();
        let end_ms = kill_ms + FAILOVER.as_ms();
        let masters = self.nodes / 2;
        let version = self.version;
        let text = format!(
            r#"
            title = "A master dies"
            end = "{end_ms}ms"

            [cluster]
            masters = {masters}
            version = "{version}"
            form = "{form}"
            formations = 0

            [[step]]
            at = "{kill_ms}ms"
            do.kill = "n1"
            "#
        );
        let scenario = scenario::parse("settled", &text, Path::new("")).expect("a scenario");
        let mut run = Run::new(&scenario.plan, seed, Level::Notice);
        let mut values = Vec::new();
        run.advance(&scenario.script, head_start);
        let mut time = head_start;
        for (period, length) in [("idle", IDLE), ("failover", FAILOVER)] {
            let before = traffic(&run);
            time += length;
            run.advance(&scenario.script, time);
            let node_seconds = f64::from(self.nodes) * length.as_ms() as f64 / 1000.0;
            for ((unit, before), (_, after)) in before.into_iter().zip(traffic(&run)) {
                let rate = (after - before) as f64 / node_seconds;
                values.push((format!("{period}: {unit} per node and second"), rate));
            }
        }
        for (metric, value) in measure(&run.finish(&scenario.script)) {
            if metric.starts_with("phase: ") || metric == "outage" {
                // A failover that is not over counts as the longest.
                values.push((metric, value.unwrap_or(f64::MAX)));
            }
        }
        values
    }
}

fn traffic(run: &Run) -> [(&'static str, u64); 2] {
    let net = &run.world.net;
    [("packets", net.bus_messages.iter().sum()), ("bytes", net.bus_bytes.iter().sum())]
}
