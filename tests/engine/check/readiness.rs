//! A master can fail over if a replica in sync replaces it, at any lag.

use engine::base::Rng;
use engine::rerun::readiness::{Readiness, Victim, readiness};
use engine::rerun::{Budget, OneByOne};
use engine::trace::Level;

use super::{all, parse};
use testkit::sweep;

const LAGS_MS: [u32; 5] = [5, 50, 400, 1500, 3000];

#[derive(Clone, Copy, Debug)]
struct Deployment {
    has_sentinels: bool,
    replicas: u32,
    lag_ms: u32,
    waits: bool,
}

impl Deployment {
    /// Returns what the death of each master would do after eight seconds with these steps.
    fn readiness(self, steps: &str, seed: u64) -> Vec<Readiness> {
        let Deployment { has_sentinels, replicas, lag_ms, waits } = self;
        let servers = if has_sentinels {
            format!(
                "replication = {{ replicas = {replicas}, config.repl-diskless-sync-delay = 0 }}
                 sentinel = {{ down-after-milliseconds = 1000, failover-timeout = 20000 }}"
            )
        } else {
            format!(
                "cluster.form = 'settled'
                 cluster.replicas-per-master = {replicas}
                 cluster.config.cluster-node-timeout = 2000"
            )
        };
        let wait = if waits { ", wait = { replicas = 1, timeout = '0s' }" } else { "" };
        let text = format!(
            "title = 't'
             end = '8s'
             {servers}
             network.replication-lag = '{lag_ms}ms'
             client = [{{ kind = 'app', rate = 100, in-flight = 1000, timeout = '5s'{wait} }}]
             step = [{steps}]"
        );
        let outcome = parse(&text).run(seed, Level::Notice);
        assert!(all(&outcome).acked > 0, "{self:?}: nothing was written");
        let w = &outcome.world;
        let answers = readiness(w, &Victim::all(w), &mut Budget::new(100_000_000, &OneByOne));
        assert_eq!(answers.len(), if has_sentinels { 1 } else { 3 }, "{self:?}");
        answers.into_iter().map(|answer| answer.expect("the budget is enough")).collect()
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn every_master_of_a_healthy_deployment_can_fail_over_at_any_lag() {
    for seed in 0..sweep::choose(20, 200) {
        let deployment = Deployment {
            has_sentinels: seed % 2 == 0,
            waits: seed / 2 % 2 == 0,
            lag_ms: LAGS_MS[seed as usize % LAGS_MS.len()],
            replicas: 1 + Rng::named(seed, "replicas").below(2),
        };
        for answer in deployment.readiness("", seed) {
            assert!(answer.can_fail_over(), "seed {seed}, {deployment:?}: {answer:?}");
            let lacks_replica = deployment.waits && deployment.replicas == 1;
            assert_eq!(answer == Readiness::WaitFails, lacks_replica, "seed {seed}");
        }
    }
}

#[test]
fn a_successor_that_was_out_of_sync_or_empty_loses_data_at_any_lag() {
    let cut_off = "{ at = '6s', do.cut = { from = 'n1', to = 'n2' } }";
    let emptied = "{ at = '1s', do.cut = { from = 'n1', to = 'n2' } },
                   { at = '2s', do.start-empty = 'n2' }";
    for lag_ms in LAGS_MS {
        let sentinels = Deployment { has_sentinels: true, replicas: 1, lag_ms, waits: false };
        let answer = sentinels.readiness(cut_off, 1)[0];
        assert!(matches!(answer, Readiness::LosesData { .. }), "{lag_ms} ms: {answer:?}");
        assert!(!sentinels.readiness(emptied, 1)[0].can_fail_over(), "{lag_ms} ms");

        let cluster = Deployment { has_sentinels: false, ..sentinels };
        let answers = cluster.readiness(&cut_off.replace("n2", "n4"), 1);
        assert!(matches!(answers[0], Readiness::LosesData { .. }), "{lag_ms} ms: {answers:?}");
        assert!(answers[1].can_fail_over(), "{lag_ms} ms: {answers:?}");
    }
}
