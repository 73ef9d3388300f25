//! The outage on real servers agrees with what a busy client without retries goes through.

use rayon::prelude::*;
use serde_json::Value;

use super::{Folder, servers};
use crate::support::{skip, sweep};

/// The client's own part: a timeout, the pause between two requests for the slot map, and the
/// cron that releases paused writes.
const TOLERANCE_MS: f64 = 400.0;

const CLUSTER: &str = "
    cluster.form = 'nodes.conf'
    cluster.config.cluster-node-timeout = 1000
";
const CLUSTER_FAULTS: &[&str] = &[
    "step = [{ at = '2s', do.kill = 'n1' }]",
    "step = [{ at = '2s', do.crash = 'n2' }]",
    "step = [{ at = '2s', do.pause = 'n1' }, { at = '9s', do.resume = 'n1' }]",
    "step = [{ at = '2s', do.pause = 'n1' }, { at = '3s', do.kill = 'n1' }]",
    "step = [{ at = '2s', do.restart = { node = 'n3' } }]",
    "step = [
         { at = '2s', do.kill = 'n1' },
         { at = '7s', do.kill = 'n4' },
         { at = '11s', do.start = 'n4' },
     ]",
    "step = [{ at = '2s', do.kill = ['n1', 'n2'] }, { at = '7s', do.start = ['n1', 'n2'] }]",
    "step = [{ at = '2s', do.kill = ['n1', 'n4'] }]",
    "step = [{ at = '2s', do.kill = 'n4' }]",
    "step = [{ at = '2s', do.cut.from = ['n1'] }]",
    "step = [{ at = '2s', do.command = { node = 'n4', run = 'CLUSTER FAILOVER' } }]",
    "step = [{ at = '2s', do.command = { node = 'n1', run = 'CLIENT PAUSE 3000 WRITE' } }]",
    "step = [{ at = '2s', do.command = { node = 'n1', run = 'SHUTDOWN NOSAVE' } }]",
    "step = [
         { at = '2s', do.kill = 'n5' },
         { at = '3s', do.command = { node = 'n2', run = 'CONFIG SET maxmemory 1' } },
     ]",
    "cluster.config.min-replicas-to-write = 1
     step = [{ at = '2s', do.kill = 'n1' }]",
    "cluster.config.min-replicas-to-write = 1
     step = [{ at = '2s', do.kill = 'n4' }, { at = '5s', do.start = 'n4' }]",
    "cluster.config.cluster-require-full-coverage = 'no'
     step = [{ at = '2s', do.kill = 'n2' }]",
    "cluster.config.cluster-replica-no-failover = 'yes'
     step = [{ at = '2s', do.kill = 'n1' }, { at = '8s', do.start = 'n1' }]",
];

const SENTINEL: &str = "
    replication.replicas = 2
    sentinel = { down-after-milliseconds = 1000, failover-timeout = 3000 }
";
const SENTINEL_FAULTS: &[&str] = &[
    "step = [{ at = '2s', do.kill = 'n1' }]",
    "step = [{ at = '2s', do.crash = 'n1' }]",
    "step = [{ at = '2s', do.pause = 'n1' }]",
    "step = [{ at = '2s', do.cut.from = ['n1'] }]",
    "step = [
         { at = '1s', do.kill = ['s1', 's2'] },
         { at = '2s', do.kill = 'n1' },
         { at = '6s', do.start = 'n1' },
     ]",
    "step = [{ at = '2s', do.kill = ['s1', 's2', 's3'] }]",
    "replication.config.replica-priority = 0
     step = [{ at = '2s', do.kill = 'n1' }]",
    "replication.config.min-replicas-to-write = 2
     step = [{ at = '2s', do.kill = 'n3' }, { at = '6s', do.start = 'n3' }]",
];

const PLAIN: &str = "replication.replicas = 1";
const PLAIN_FAULTS: &[&str] = &[
    "step = [{ at = '2s', do.kill = 'n1' }, { at = '6s', do.start = 'n1' }]",
    "step = [
         { at = '2s', do.kill = 'n1' },
         { at = '5s', do.command = { node = 'n2', run = 'REPLICAOF NO ONE' } },
     ]",
    "step = [{ at = '2s', do.command = { node = 'n1', run = 'CLIENT PAUSE 2000 ALL' } }]",
    "replication.config.min-replicas-to-write = 1
     replication.config.min-replicas-max-lag = 2
     step = [{ at = '2s', do.pause = 'n2' }, { at = '9s', do.resume = 'n2' }]",
];

fn with_busy_client(deployment: &str, faults: &str) -> String {
    format!(
        r#"
        title = "A busy client"
        end = "16s"
        {deployment}
        {faults}
        [[client]]
        kind = "app"
        name = "c"
        rate = 200
        in-flight = 1000
        timeout = "50ms"
        connect-timeout = "50ms"
        "#
    )
}

fn assert_outage_is_longest_gap(scenario: &str) {
    let run = Folder::with(scenario).run("run", "redis-server", &["--format", "json"]);
    let report: Value = serde_json::from_str(&run.out).expect(&run.err);
    let outage = report["service"]["outage_ms"].as_f64().expect("a number");
    let gap = report["writes"]["clients"]["c"]["longest_gap_ms"].as_f64().expect("a number");
    assert!((gap - outage).abs() <= TOLERANCE_MS, "outage {outage} ms, gap {gap} ms: {scenario}");
}

#[test]
fn the_outage_on_real_servers_is_the_gap_of_a_busy_client() {
    if !servers().iter().any(|server| server.path == "redis-server") {
        return skip("outages on real servers need redis-server");
    }
    let mut scenarios = Vec::new();
    scenarios.extend(CLUSTER_FAULTS.iter().map(|faults| with_busy_client(CLUSTER, faults)));
    scenarios.extend(SENTINEL_FAULTS.iter().map(|faults| with_busy_client(SENTINEL, faults)));
    scenarios.extend(PLAIN_FAULTS.iter().map(|faults| with_busy_client(PLAIN, faults)));
    sweep::every(14, scenarios).par_iter().for_each(|text| assert_outage_is_longest_gap(text));
}

fn frozen_replica(buffer_limit: &str) -> Folder {
    Folder::with(&format!(
        r#"
        title = "A replica is frozen while 9 MB are written"
        end = "7s"
        [replication.config]
        repl-diskless-sync-delay = 0
        repl-backlog-size = "1mb"
        client-output-buffer-limit = "replica {buffer_limit} 0 0"
        [[client]]
        kind = "app"
        rate = 30
        keys = 10
        value-size = 100000
        [[step]]
        at = "1s"
        do.pause = "n2"
        [[step]]
        at = "4s"
        do.resume = "n2"
        [[step]]
        at = "7s"
        expect.writes.lost = 0
        "#
    ))
}

#[test]
fn unread_data_fills_the_buffer_of_a_frozen_replica() {
    for server in servers() {
        for (limit, is_dropped) in [("1mb", true), ("64mb", false)] {
            let folder = frozen_replica(limit);
            let run = folder.run("run", &server.path, &["--log", "logs"]);
            assert_eq!(run.code, Some(0), "{}", run.text());
            let log = std::fs::read_to_string(folder.path("logs/n1.log")).expect("a log");
            assert_eq!(log.contains("output buffer limits"), is_dropped, "{limit}");
        }
    }
}

#[test]
fn a_step_can_wait_for_the_handover_of_an_atomic_migration() {
    let scenario = r#"
        title = "A kill right after a handover"
        end = "4s"
        [cluster]
        form = "nodes.conf"
        config = { repl-diskless-sync-delay = 0 }
        [[step]]
        at = "1s"
        do.command = { node = "n1", run = "CLUSTER MIGRATESLOTS SLOTSRANGE 0 9 NODE {n2.id}" }
        [[step]]
        after = { what = "move-taken", on = "n2", about = "n1" }
        do.kill = "n3"
        [[step]]
        at = "4s"
        expect.role = { n3 = "down" }
    "#;
    for server in servers().iter().filter(|server| server.version.starts_with("9.")) {
        let run = Folder::with(scenario).run("run", &server.path, &[]);
        assert_eq!(run.code, Some(0), "{}", run.text());
    }
}
