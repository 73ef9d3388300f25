//! `slotscope verify`: exported files for real servers, and trials with real and simulated ones.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // real servers run on real time

#[cfg_attr(not(target_os = "linux"), path = "../../support/needs_linux.rs")]
mod interrupted;

use std::ops::RangeInclusive;
use std::path::Path;
use std::process::Command;
use std::sync::atomic::AtomicBool;

use engine::params::{parse_conf, parse_sentinel_conf};
use engine::redis::rules::Version;
use slotscope::scenario;
use support::Ports;
use verify::{SCRIPT, Subject, real, simulated};

use crate::support::program::slotscope;
use crate::support::require_redis;
use crate::support::transcript::transcripts;

transcripts![refusals];

fn subject(text: &str) -> Subject {
    let scenario = scenario::parse("test", text, Path::new("")).expect("a scenario");
    Subject::new(&scenario).expect("real servers can run it")
}

const KILL: &str = r#"
title = "t"
end = "3500ms"
[cluster]
masters = 3
replicas-per-master = 1
config = { cluster-node-timeout = 800, save = "" }
form = "nodes.conf"
[[step]]
at = "200ms"
do.kill = "n1"
"#;

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn exports_valid_configuration_files() {
    let dir = tempfile::tempdir().expect("a folder");
    for (scenario, nodes, form) in [
        ("scenarios/cluster/chapter-cluster.toml", 6, "--cluster create 127.0.0.1:7000"),
        ("scenarios/cluster/two-replicas.toml", 9, "nothing to do"),
        ("scenarios/sentinel/five-sentinels.toml", 8, "nothing to do"),
    ] {
        let out = dir.path().join(nodes.to_string()).display().to_string();
        let (code, text) = slotscope(["export", scenario, "--deploy", &out]);
        assert!(code == Some(0) && text.starts_with(&format!("Wrote {nodes} nodes to")), "{text}");
        let script = Path::new(&out).join(SCRIPT);
        let shell = Command::new("sh").arg("-n").arg(&script).status().expect("sh runs");
        assert!(shell.success(), "{scenario}");
        assert!(std::fs::read_to_string(&script).expect("the script").contains(form), "{scenario}");
        let mut ports = Vec::new();
        for home in
            std::fs::read_dir(&out).expect("a folder").filter_map(|d| d.ok().map(|d| d.path()))
        {
            let Ok(text) = std::fs::read_to_string(home.join("redis.conf")) else { continue };
            let conf = parse_conf("redis.conf", &text).expect("Redis's own syntax");
            ports.push(conf.config.port);
        }
        let Ok(text) = std::fs::read_to_string(Path::new(&out).join("s1/sentinel.conf")) else {
            continue;
        };
        let conf = parse_sentinel_conf("sentinel.conf", &text).expect("Redis's own syntax");
        let watched = &conf.sentinel.as_ref().expect("a sentinel").masters[0];
        assert!(
            watched.host == "127.0.0.1" && ports.contains(&watched.port),
            "{watched:?} {ports:?}"
        );
        // Existing files are not overwritten.
        let (code, text) = slotscope(["export", scenario, "--deploy", &out]);
        assert!(code == Some(2) && text.contains("already exists"), "{text}");
    }
}

#[test]
#[ignore = "needs Redis: .ci/run servers"]
fn real_and_simulated_trials_have_the_same_metrics() {
    require_redis();
    let subject = subject(KILL);
    let simulated = simulated(&subject, 0, 1).expect("a trial");
    let real = real(&subject, 0, 1, &AtomicBool::new(false)).expect("a trial");
    assert_eq!(Vec::from_iter(real.metrics.keys()), Vec::from_iter(simulated.metrics.keys()));
    // Each trial is random, so only the range of the times is checked.
    for (metric, most) in [("pfail_first", 1500.0), ("won", 3300.0), ("state_ok_last", 3300.0)] {
        for metrics in [&real.metrics, &simulated.metrics] {
            let at = metrics[metric].unwrap_or_else(|| panic!("no {metric}: {metrics:?}"));
            assert!((100.0..most).contains(&at), "{metric}: {metrics:?}");
        }
    }
    assert_eq!(
        (real.metrics["n_failovers"], simulated.metrics["n_failovers"]),
        (Some(1.0), Some(1.0))
    );
}

/// The replica never gets the writes after the cut, and replaces its master before the link is
/// healed. The cluster has only one master and no timer has to expire, so the order of events does
/// not depend on chance.
#[test]
#[ignore = "needs Redis: .ci/run servers"]
fn writes_behind_a_cut_link_are_lost_on_both_sides() {
    require_redis();
    let cut = r#"
        title = "t"
        end = "1s"
        [cluster]
        masters = 1
        replicas-per-master = 1
        form = "nodes.conf"
        config = { save = "", repl-diskless-sync-delay = 0 }
        [[client]]
        kind = "writer"
        name = "w"
        node = "n1"
        rate = 100
        [[step]]
        at = "100ms"
        do.cut = { from = ["n1", "w"] }
        [[step]]
        at = "800ms"
        do.kill = "n1"
        [[step]]
        at = "800ms"
        do.command = { node = "n2", run = "CLUSTER FAILOVER TAKEOVER" }
    "#;
    // If the writer is cut off from its node too, nothing is acknowledged that the replica lacks.
    let both = cut.replace(r#"["n1", "w"]"#, r#"["n1"]"#);
    std::thread::scope(|scope| {
        scope.spawn(|| assert_both_sides_lose(cut, 10.0..=100.0));
        scope.spawn(|| assert_both_sides_lose(&both, 0.0..=5.0));
    });
}

fn assert_both_sides_lose(scenario: &str, writes: RangeInclusive<f64>) {
    let subject = subject(scenario);
    let left_out = &subject.left_out;
    assert!(left_out.iter().all(|what| !what.contains("clients")), "{left_out:?}");
    let simulated = simulated(&subject, 0, 1);
    let real = real(&subject, 0, 1, &AtomicBool::new(false));
    for trial in [simulated, real] {
        let metrics = trial.expect("a trial").metrics;
        assert!(metrics["n_lost_writes"].is_some_and(|lost| writes.contains(&lost)), "{metrics:?}");
    }
}

#[test]
#[ignore = "needs Redis: .ci/run servers"]
fn uses_only_the_given_ports() {
    require_redis();
    // One of the six ports is taken, and the trial must not look for another one.
    let reserved = Ports::consecutive(6, |_| true).expect("free ports");
    let port = reserved.numbers[0];
    let _taken = std::net::TcpListener::bind(("127.0.0.1", port)).expect("a free port");
    drop(reserved);
    let line = format!("verify cluster-kill --trials 1 --simulated 1 --ports {port}..{}", port + 5);
    let (code, text) = slotscope(line.split(' '));
    assert_eq!(code, Some(2), "{text}");
    assert!(text.contains(&format!("no 6 free ports between {port}")), "{text}");
}

#[test]
#[ignore = "needs Redis: .ci/run servers"]
fn leaves_the_ports_of_another_run_alone_before_its_servers_listen() {
    require_redis();
    let reserved = Ports::consecutive(6, |_| true).expect("free ports");
    let port = reserved.numbers[0];
    let line = format!("verify cluster-kill --trials 1 --simulated 1 --ports {port}..{}", port + 5);
    let (code, text) = slotscope(line.split(' '));
    assert_eq!(code, Some(2), "{text}");
    assert!(text.contains(&format!("no 6 free ports between {port}")), "{text}");
}

/// Only Valkey logs which master a forced failover replaces. Both sides must know it anyway.
#[test]
fn measures_both_manual_failovers_in_every_version() {
    let scenario =
        scenario::load(Path::new("scenarios/verify/cluster-force.toml")).expect("a scenario");
    for version in [Version::REDIS_62, Version::VALKEY_91] {
        let subject =
            Subject::new(&scenario).expect("possible").on(Path::new("redis-server"), version);
        let trial = simulated(&subject, 0, 1).expect("a trial");
        assert!(
            trial.metrics["won"].is_some() && trial.metrics["#2 won"].is_some(),
            "{:?}",
            trial.metrics
        );
    }
}
