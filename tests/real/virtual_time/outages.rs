//! The outage on real servers agrees with what a busy client without retries goes through.

use rayon::prelude::*;
use serde_json::Value;

use super::{Folder, servers};
use crate::support::{skip, sweep};

/// The client's own part: a timeout, the pause between two requests for the slot map, and the
/// cron that releases paused writes.
const TOLERANCE_MS: f64 = 400.0;

const CLUSTER: &str = "[cluster]\nform = \"nodes.conf\"\nconfig = { cluster-node-timeout = 1000";
const SENTINEL: &str = "[sentinel]\ndown-after-milliseconds = 1000\nfailover-timeout = 3000\n\
                        [replication]\nreplicas = 2\nconfig = { timeout = 0";
const PLAIN: &str = "[replication]\nreplicas = 1\nconfig = { timeout = 0";

/// The deployment, more settings, and the steps, each after its second.
const CASES: [(&str, &str, &str); 30] = [
    (CLUSTER, "", "2 kill = 'n1'"),
    (CLUSTER, "", "2 crash = 'n2'"),
    (CLUSTER, "", "2 pause = 'n1'; 9 resume = 'n1'"),
    (CLUSTER, "", "2 pause = 'n1'; 3 kill = 'n1'"),
    (CLUSTER, "", "2 restart = { node = 'n3' }"),
    (CLUSTER, "", "2 kill = 'n1'; 7 kill = 'n4'; 11 start = 'n4'"),
    (CLUSTER, "", "2 kill = ['n1', 'n2']; 7 start = ['n1', 'n2']"),
    (CLUSTER, "", "2 kill = ['n1', 'n4']"),
    (CLUSTER, "", "2 kill = 'n4'"),
    (CLUSTER, "", "2 cut.from = ['n1']"),
    (CLUSTER, "", "2 command = { node = 'n4', run = 'CLUSTER FAILOVER' }"),
    (CLUSTER, "", "2 command = { node = 'n1', run = 'CLIENT PAUSE 3000 WRITE' }"),
    (CLUSTER, "", "2 command = { node = 'n1', run = 'SHUTDOWN NOSAVE' }"),
    (CLUSTER, "", "2 kill = 'n5'; 3 command = { node = 'n2', run = 'CONFIG SET maxmemory 1' }"),
    (CLUSTER, "min-replicas-to-write = 1", "2 kill = 'n1'"),
    (CLUSTER, "min-replicas-to-write = 1", "2 kill = 'n4'; 5 start = 'n4'"),
    (CLUSTER, "cluster-require-full-coverage = 'no'", "2 kill = 'n2'"),
    (CLUSTER, "cluster-replica-no-failover = 'yes'", "2 kill = 'n1'; 8 start = 'n1'"),
    (SENTINEL, "", "2 kill = 'n1'"),
    (SENTINEL, "", "2 crash = 'n1'"),
    (SENTINEL, "", "2 pause = 'n1'"),
    (SENTINEL, "", "2 cut.from = ['n1']"),
    (SENTINEL, "", "1 kill = ['s1', 's2']; 2 kill = 'n1'; 6 start = 'n1'"),
    (SENTINEL, "", "2 kill = ['s1', 's2', 's3']"),
    (SENTINEL, "replica-priority = 0", "2 kill = 'n1'"),
    (SENTINEL, "min-replicas-to-write = 2", "2 kill = 'n3'; 6 start = 'n3'"),
    (PLAIN, "", "2 kill = 'n1'; 6 start = 'n1'"),
    (PLAIN, "", "2 kill = 'n1'; 5 command = { node = 'n2', run = 'REPLICAOF NO ONE' }"),
    (PLAIN, "", "2 command = { node = 'n1', run = 'CLIENT PAUSE 2000 ALL' }"),
    (
        PLAIN,
        "min-replicas-to-write = 1, min-replicas-max-lag = 2",
        "2 pause = 'n2'; 9 resume = 'n2'",
    ),
];

fn scenario(deployment: &str, settings: &str, steps: &str) -> String {
    let comma = if settings.is_empty() { "" } else { ", " };
    let mut text = format!(
        "title = 't'\nend = '16s'\n{deployment}{comma}{settings} }}\n[[client]]\nkind = 'app'\n\
         name = 'c'\nrate = 200\nin-flight = 1000\ntimeout = '50ms'\nconnect-timeout = '50ms'\n"
    );
    for step in steps.split("; ") {
        let (second, action) = step.split_once(' ').expect("a time and an action");
        text += &format!("[[step]]\nat = '{second}s'\ndo.{action}\n");
    }
    text
}

/// Returns the longest outage and the client's longest gap, in ms.
fn outage_and_gap(scenario: &str) -> (f64, f64) {
    let output = Folder::with(scenario).run("run", "redis-server", &["--format", "json"]);
    let json: Value =
        serde_json::from_str(&output.out).unwrap_or_else(|_| panic!("{}", output.err));
    let number = |value: &Value| value.as_f64().expect("a number");
    (
        number(&json["service"]["outage_ms"]),
        number(&json["writes"]["clients"]["c"]["longest_gap_ms"]),
    )
}

#[test]
fn the_outage_on_real_servers_is_the_gap_of_a_busy_client() {
    if !super::servers().iter().any(|server| server.path == "redis-server") {
        return skip("outages on real servers need redis-server");
    }
    let cases = sweep::every(14, CASES);
    let measure =
        |&(deployment, settings, steps)| outage_and_gap(&scenario(deployment, settings, steps));
    let results: Vec<(f64, f64)> = cases.par_iter().map(measure).collect();
    let mut mistakes = Vec::new();
    for ((_, settings, steps), (outage, gap)) in cases.iter().zip(results) {
        let line = format!("outage {outage:>9} ms, gap {gap:>9} ms: {settings} {steps}");
        println!("{line}");
        if (gap - outage).abs() > TOLERANCE_MS {
            mistakes.push(line);
        }
    }
    assert!(mistakes.is_empty(), "{mistakes:#?}");
}

#[test]
fn unread_data_fills_the_buffer_of_a_frozen_replica() {
    let scenario = |limit: &str| {
        format!(
            "title = 't'\nend = '7s'\n[replication]\nconfig = {{ repl-diskless-sync-delay = 0, \
             repl-backlog-size = '1mb', client-output-buffer-limit = 'replica {limit} 0 0' }}\n\
             [[client]]\nkind = 'app'\nrate = 30\nkeys = 10\nvalue-size = 100000\n\
             [[step]]\nat = '1s'\ndo.pause = 'n2'\n[[step]]\nat = '4s'\ndo.resume = 'n2'\n\
             [[step]]\nat = '7s'\nexpect.writes = {{ lost = 0 }}\n"
        )
    };
    for server in servers() {
        for (limit, is_dropped) in [("1mb", true), ("64mb", false)] {
            let folder = Folder::with(&scenario(limit));
            let run = folder.run("run", &server.path, &["--log", "logs"]);
            assert_eq!(run.code, Some(0), "{}", run.text());
            let log = std::fs::read_to_string(folder.path("logs/n1.log")).expect("a log");
            assert_eq!(log.contains("output buffer limits"), is_dropped, "{limit}");
        }
    }
}

#[test]
fn a_step_can_wait_for_the_handover_of_an_atomic_migration() {
    let scenario = "title = 't'\nend = '4s'\n[cluster]\nform = 'nodes.conf'\n\
        config = { repl-diskless-sync-delay = 0 }\n[[step]]\nat = '1s'\n\
        do.command = { node = 'n1', run = 'CLUSTER MIGRATESLOTS SLOTSRANGE 0 9 NODE {n2.id}' }\n\
        [[step]]\nafter = { what = 'move-taken', on = 'n2', about = 'n1' }\ndo.kill = 'n3'\n\
        [[step]]\nat = '4s'\nexpect.role = { n3 = 'down' }\n";
    for server in servers().iter().filter(|server| server.version.starts_with("9.")) {
        let run = Folder::with(scenario).run("run", &server.path, &[]);
        assert_eq!(run.code, Some(0), "{}", run.text());
    }
}
