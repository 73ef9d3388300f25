//! The scenarios that beginners and the guides use must pass with the changes that a curious user
//! makes. Their copies in `tests/fixtures/exact` expect all details of the unchanged story.

use std::path::Path;

use engine::trace::Level;
use rayon::prelude::*;
use slotscope::scenario;

use crate::support::program::{output, program};
use testkit::sweep;

pub(super) const EXACT: &str = "tests/fixtures/exact";

const VERSIONS: &str = "version=redis-6.2,valkey-9.1";
const TIMEOUTS: &str = "cluster-node-timeout=1s,30s,60s";
const DOWN_AFTER: &str = "down-after-milliseconds=1s,60s";
const MASTERS: &str = "masters=4,5";
const SHARD_SIZES: &str = "replicas-per-master=0,1,2";
const REPLICAS: &str = "replicas=1,3";
const WAIT: &str = "client.wait=1";
const LIBRARIES: &str = "client.library=jedis,lettuce";

const CLUSTER: &[&str] = &[TIMEOUTS, VERSIONS, MASTERS, SHARD_SIZES, WAIT, LIBRARIES];
const SENTINEL: &[&str] = &[DOWN_AFTER, VERSIONS, REPLICAS, WAIT, LIBRARIES];

/// Each scenario with the sweeps that it accepts.
const OFFERED: &[(&str, &[&str])] = &[
    ("failover", CLUSTER),
    ("sentinel-failover", &[DOWN_AFTER, VERSIONS, REPLICAS, "quorum=1,3", "sentinels=2,5"]),
    ("frozen-master", &[TIMEOUTS, VERSIONS, MASTERS, SHARD_SIZES]),
    (
        "wait-is-no-promise",
        &[TIMEOUTS, VERSIONS, MASTERS, "replicas-per-master=3", "client.wait=off,2", LIBRARIES],
    ),
    ("cluster/sandbox", &[TIMEOUTS, VERSIONS, MASTERS, SHARD_SIZES, WAIT, "client.rate=10"]),
    ("sentinel/sandbox", &[DOWN_AFTER, VERSIONS, REPLICAS, LIBRARIES]),
    ("two-replicas", CLUSTER),
    ("long-pause", CLUSTER),
    ("incidents/client-libraries", &[TIMEOUTS, VERSIONS, MASTERS, SHARD_SIZES, WAIT]),
    ("any-two-nodes", CLUSTER),
    ("kubernetes-restart", CLUSTER),
    ("master-dies-in-cluster", CLUSTER),
    ("master-dies-with-sentinel", SENTINEL),
    ("replica-reads", &[VERSIONS, REPLICAS, WAIT]),
    ("sync-buffers", &[VERSIONS, REPLICAS, "repl-timeout=10,600"]),
    ("new-cluster.toml", CLUSTER),
    ("new-sentinel.toml", SENTINEL),
];

#[test]
fn offered_scenarios_pass_with_other_settings() {
    let dir = tempfile::tempdir().expect("a folder");
    let run = |line: &str| output(program(line.split(' ')).current_dir(&dir));
    for line in ["new new-cluster.toml", "new new-sentinel.toml --sentinel"] {
        run(line).has(&["Wrote"]);
    }
    let mut experiments = vec![("failover", "cluster-node-timeout=2s,5s,15s")];
    for &(name, sweeps) in OFFERED {
        experiments.extend(sweeps.iter().map(|&values| (name, values)));
    }
    let trials = sweep::choose(1, 2);
    let mut failures = Vec::new();
    for (name, values) in sweep::every(41, experiments) {
        let line = format!("lab {name} --sweep {values} --trials {trials}");
        let printed = run(&line);
        if printed.code != Some(0) {
            failures.push(format!("{line}\n{}", printed.text()));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
#[ignore = "slow: .ci/run long"]
fn exact_copies_have_the_same_run_and_meet_their_expectations() {
    let mut files = Vec::new();
    for folder in std::fs::read_dir(EXACT).expect("a folder").flatten() {
        let entries = std::fs::read_dir(folder.path()).expect("a folder").flatten();
        files.extend(entries.map(|entry| entry.path()).filter(|path| path.is_file()));
    }
    files.sort();
    assert!(!files.is_empty());
    let run = |path: &Path| {
        let scenario = scenario::load(path).unwrap_or_else(|e| panic!("{e}"));
        scenario.run(scenario.seed, Level::Headline)
    };
    sweep::every(5, files).par_iter().for_each(|file| {
        let name = file.strip_prefix(EXACT).expect("a file of the folder");
        let exact = run(file);
        assert!(exact.ok(), "{}: {:#?}", name.display(), exact.verdicts);
        let offered = run(&Path::new("scenarios").join(name));
        assert_eq!(offered.world.trace.digest, exact.world.trace.digest, "{}", name.display());
        assert_eq!(offered.world.now(), exact.world.now(), "{}", name.display());
    });
}
