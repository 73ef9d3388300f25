//! The outage on real servers agrees with what a busy client without retries goes through.

use rayon::prelude::*;
use serde_json::Value;

use super::story::Story;
use super::{Folder, Server, server_of};
use testkit::sweep;

/// The client's own part: a timeout, the pause between two requests for the slot map, and the
/// cron that releases paused writes.
const TOLERANCE_MS: f64 = 400.0;

const BUSY_CLIENT: &str = r#"
    end = "16s"
    [[client]]
    kind = "app"
    name = "c"
    rate = 200
    in-flight = 1000
    timeout = "50ms"
    connect-timeout = "50ms"
"#;

fn cluster(steps: &str) -> Story {
    Story::cluster(steps).config("cluster-node-timeout = 1000")
}

/// The master n1, its replicas n2 and n3, and the sentinels s1 to s3.
fn sentinel(steps: &str) -> Story {
    Story::new("replication.replicas = 2", steps)
        .with("sentinel = { down-after-milliseconds = 1000, failover-timeout = 3000 }")
}

fn cluster_faults() -> Vec<Story> {
    vec![
        cluster("2s do.kill = 'n1'"),
        cluster("2s do.crash = 'n2'"),
        cluster(
            "2s do.pause = 'n1'
             9s do.resume = 'n1'",
        ),
        cluster(
            "2s do.pause = 'n1'
             3s do.kill = 'n1'",
        ),
        cluster("2s do.restart = { node = 'n3' }"),
        cluster(
            "2s do.kill = 'n1'
             7s do.kill = 'n4'
             11s do.start = 'n4'",
        ),
        cluster(
            "2s do.kill = ['n1', 'n2']
             7s do.start = ['n1', 'n2']",
        ),
        cluster("2s do.kill = ['n1', 'n4']"),
        cluster("2s do.kill = 'n4'"),
        cluster("2s do.cut.from = ['n1']"),
        cluster("2s n4 CLUSTER FAILOVER"),
        cluster("2s n1 CLIENT PAUSE 3000 WRITE"),
        cluster("2s n1 SHUTDOWN NOSAVE"),
        cluster(
            "2s do.kill = 'n5'
             3s n2 CONFIG SET maxmemory 1",
        ),
        cluster("2s do.kill = 'n1'").config("min-replicas-to-write = 1"),
        cluster(
            "2s do.kill = 'n4'
             5s do.start = 'n4'",
        )
        .config("min-replicas-to-write = 1"),
        cluster("2s do.kill = 'n2'").config("cluster-require-full-coverage = 'no'"),
        cluster(
            "2s do.kill = 'n1'
             8s do.start = 'n1'",
        )
        .config("cluster-replica-no-failover = 'yes'"),
    ]
}

fn sentinel_faults() -> Vec<Story> {
    vec![
        sentinel("2s do.kill = 'n1'"),
        sentinel("2s do.crash = 'n1'"),
        sentinel("2s do.pause = 'n1'"),
        sentinel("2s do.cut.from = ['n1']"),
        sentinel(
            "1s do.kill = ['s1', 's2']
             2s do.kill = 'n1'
             6s do.start = 'n1'",
        ),
        sentinel("2s do.kill = ['s1', 's2', 's3']"),
        sentinel("2s do.kill = 'n1'").config("replica-priority = 0"),
        sentinel(
            "2s do.kill = 'n3'
             6s do.start = 'n3'",
        )
        .config("min-replicas-to-write = 2"),
    ]
}

fn plain_faults() -> Vec<Story> {
    vec![
        Story::pair(
            "2s do.kill = 'n1'
             6s do.start = 'n1'",
        ),
        Story::pair(
            "2s do.kill = 'n1'
             5s n2 REPLICAOF NO ONE",
        ),
        Story::pair("2s n1 CLIENT PAUSE 2000 ALL"),
        Story::pair(
            "2s do.pause = 'n2'
             9s do.resume = 'n2'",
        )
        .config("min-replicas-to-write = 1, min-replicas-max-lag = 2"),
    ]
}

fn assert_outage_is_longest_gap(server: &Server, scenario: &str) {
    let run = Folder::with(scenario).run("run", &server.path, &["--format", "json"]);
    let report: Value = serde_json::from_str(&run.out).expect(&run.err);
    let outage = report["service"]["outage_ms"].as_f64().expect("a number");
    let gap = report["writes"]["clients"]["c"]["longest_gap_ms"].as_f64().expect("a number");
    assert!((gap - outage).abs() <= TOLERANCE_MS, "outage {outage} ms, gap {gap} ms: {scenario}");
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn the_outage_on_real_servers_is_the_gap_of_a_busy_client() {
    let server = server_of("redis-7.0");
    let stories = [cluster_faults(), sentinel_faults(), plain_faults()].concat();
    let scenarios: Vec<String> =
        stories.into_iter().map(|story| story.with(BUSY_CLIENT).scenario()).collect();
    sweep::every(14, scenarios)
        .par_iter()
        .for_each(|text| assert_outage_is_longest_gap(&server, text));
}
