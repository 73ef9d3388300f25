//! Deployments that the faults of `hunt` have broken, and that nobody has healed.

use std::path::Path;
use std::sync::Arc;

use engine::base::{Dur, Rng};
use engine::world::plan::Action;
use slotscope::scenario::{self, Scenario};
use verify::{Hunt, WINDOW};

const VERSIONS: [&str; 6] =
    ["redis-6.2", "redis-7.0", "redis-7.4", "redis-8.2", "valkey-8.0", "valkey-9.1"];
const PERSISTENCE: [&str; 3] =
    [r#"save = """#, r#"appendonly = "yes""#, r#"appendonly = "yes", appendfsync = "always""#];
/// The faults that play a short story, which is over too soon to leave much broken.
const STORIES: [&str; 6] =
    ["second-failure", "together", "one-link", "repeated-failover", "replace-node", "reshard"];
/// Consecutive seeds take these in turn.
const DEPLOYMENTS: [Deployment; 5] = [
    Deployment::Sentinel { failover_timeout_ms: 30_000 },
    // This is the default.
    Deployment::Sentinel { failover_timeout_ms: 180_000 },
    Deployment::Cluster { replicas_per_master: 1 },
    Deployment::Cluster { replicas_per_master: 1 },
    Deployment::Cluster { replicas_per_master: 2 },
];

#[derive(Clone, Copy)]
enum Deployment {
    Sentinel { failover_timeout_ms: u32 },
    Cluster { replicas_per_master: u32 },
}

/// Returns the number in an environment variable, if it is set.
#[allow(clippy::disallowed_methods)]
pub fn setting(variable: &str) -> Option<u64> {
    std::env::var(variable).ok().map(|number| number.parse().expect("a number"))
}

/// Returns a run that ends up to a minute after its faults. Its client writes each key once.
pub fn scenario(seed: u64) -> Scenario {
    let mut rng = Rng::named(seed, "broken");
    let version = VERSIONS[rng.below(VERSIONS.len() as u32) as usize];
    let persistence = PERSISTENCE[rng.below(PERSISTENCE.len() as u32) as usize];
    let deployment = DEPLOYMENTS[seed as usize % DEPLOYMENTS.len()];
    let healthy = healthy_scenario(deployment, version, persistence);

    let hunt = Hunt::new(&healthy, &[]).expect("faults that fit");
    let mut faults = Vec::from_iter(hunt.faults().iter().map(|fault| fault.name.to_string()));
    faults.retain(|name| !STORIES.contains(&name.as_str()));
    let mut broken = Hunt::new(&healthy, &faults).expect("the same faults").scenario(seed);

    // Drop the final repairs, and half of the earlier ones.
    let last_fault = Dur::secs(1) + WINDOW;
    Arc::make_mut(&mut broken.plan).steps.retain(|step| {
        let heals = matches!(
            step.action,
            Action::Start { .. } | Action::Resume { .. } | Action::Heal { .. }
        );
        step.at < last_fault && !(heals && rng.below(2) == 0)
    });
    broken.script.end = last_fault + Dur::secs(rng.below64(60));
    broken
}

fn healthy_scenario(deployment: Deployment, version: &str, persistence: &str) -> Scenario {
    let text = match deployment {
        Deployment::Sentinel { failover_timeout_ms } => format!(
            r#"
            title = "Broken"
            end = "1s"

            [replication]
            replicas = 2
            ips = "10.0.0.N"
            version = "{version}"
            config = {{ {persistence}, loglevel = "notice" }}

            [sentinel]
            ips = "10.0.1.N"
            down-after-milliseconds = 5000
            failover-timeout = {failover_timeout_ms}

            [[client]]
            kind = "sentinel-writer"
            rate = 5
            "#
        ),
        Deployment::Cluster { replicas_per_master } => format!(
            r#"
            title = "Broken"
            end = "1s"

            [cluster]
            form = "nodes.conf"
            replicas-per-master = {replicas_per_master}
            ips = "10.0.0.N"
            version = "{version}"
            config = {{ {persistence}, loglevel = "notice", cluster-node-timeout = 5000 }}

            [[client]]
            kind = "app"
            rate = 10
            keys = 1000000
            "#
        ),
    };
    scenario::parse("broken", &text, Path::new("")).unwrap_or_else(|e| panic!("{e}"))
}
