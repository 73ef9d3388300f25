//! The trace level must not change a run.

use std::path::Path;

use engine::base::{Dur, SimTime};
use engine::redis::server::Server;
use engine::trace::Level;
use engine::world::World;
use slotscope::scenario::{self, Scenario};
use verify::Hunt;

use testkit::sweep;

/// Returns every scenario that describes a single run.
fn scenarios() -> Vec<Scenario> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("scenarios");
    let dirs =
        ["cluster", "incidents", "lessons", "operations", "regressions", "replication", "sentinel"];
    let mut files: Vec<_> = dirs
        .iter()
        .flat_map(|dir| std::fs::read_dir(root.join(dir)).expect("the scenarios are there"))
        .map(|entry| entry.expect("readable").path())
        .filter(|path| path.extension().is_some_and(|e| e == "toml"))
        .collect();
    files.sort();
    files.iter().map(|path| scenario::load(path).unwrap_or_else(|e| panic!("{e}"))).collect()
}

/// Runs a scenario at the highest and the lowest trace level and compares the results.
fn runs_alike_at_every_level(scenario: &Scenario, time: Dur) {
    let run = |level: Level| {
        let mut world = World::new(scenario.plan.clone(), scenario.seed, level);
        world.run_until(SimTime::ZERO + time);
        world
    };
    let much = run(Level::Packet);
    let little = run(Level::Headline);
    let name = format!("{}, seed {}", scenario.plan.title, scenario.seed);
    assert_eq!(much.trace.digest, little.trace.digest, "{name}");
    assert_same_data(&name, &much, &little);
}

fn counters(server: &Server) -> impl PartialEq + std::fmt::Debug {
    let Server { repl, dirty, stats, persist, .. } = server;
    (repl.offset, repl.reploff, *dirty, stats.commands, persist.aof.bytes)
}

/// Checks that all servers have the same keys, offsets and counters.
pub fn assert_same_data(name: &str, a: &World, b: &World) {
    for ((host, a), (_, b)) in a.servers().zip(b.servers()) {
        assert!(a.db == b.db, "{name}: different data in {host:?}");
        assert_eq!(counters(a), counters(b), "{name}: {host:?}");
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn the_trace_level_does_not_change_a_run() {
    let all = scenarios();
    assert!(all.len() > 5);
    for scenario in all.iter() {
        runs_alike_at_every_level(scenario, Dur::secs(60));
    }
}

/// The same with random faults.
#[test]
fn the_trace_level_does_not_change_a_run_with_random_faults() {
    let bases = ["two-replicas", "chapter-sentinel"];
    let all = scenarios();
    assert_eq!(all.iter().filter(|scenario| bases.contains(&&*scenario.name)).count(), bases.len());
    for scenario in all.iter().filter(|scenario| bases.contains(&&*scenario.name)) {
        let hunt = Hunt::new(scenario, &[]).expect("faults fit");
        for seed in 0..sweep::choose(1, 6) {
            runs_alike_at_every_level(&hunt.scenario(seed), Dur::secs(60));
        }
    }
}
