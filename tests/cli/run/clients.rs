//! Every kind of client in every kind of deployment.

use serde_json::Value;

use super::json_of;

const CLUSTER: &str = "cluster = { form = 'nodes.conf', config.cluster-node-timeout = 1000 }";
const PLAIN: &str = "replication.replicas = 2";
const SENTINEL: &str = "
replication.replicas = 2
sentinel.down-after-milliseconds = 1000
";

/// Returns the counts of a client with these keys. Each step is a time and an action.
fn writes(deployment: &str, client: &str, steps: &[(&str, &str)]) -> Value {
    let client = format!("client = [{{ name = 'c', {client} }}]");
    let steps =
        Vec::from_iter(steps.iter().map(|(at, action)| format!("{{ at = '{at}', do.{action} }}")));
    let steps = format!("step = [{}]", steps.join(", "));
    json_of(&["end = '12s'", deployment, &client, &steps], "")["writes"]["clients"]["c"].take()
}

#[test]
fn applications_write_to_every_kind_of_deployment() {
    for deployment in [CLUSTER, PLAIN, SENTINEL, "replication.replicas = 0"] {
        for kind in ["'app', reads = 20, read-from = 'replica'", "'cluster-writer'"] {
            let counts = writes(deployment, &format!("kind = {kind}, rate = 20"), &[]);
            assert!(counts["kept"].as_u64() > Some(150), "{deployment} {kind}: {counts}");
            assert_eq!(counts["refused"], 0, "{deployment} {kind}");
        }
    }
}

#[test]
fn applications_follow_a_new_master() {
    let command = |node, run| format!("command = {{ node = '{node}', run = '{run}' }}");
    let promote = command("n2", "REPLICAOF NO ONE");
    let demote = command("n1", "REPLICAOF 127.0.0.1 7001");
    let by_sentinel = command("s1", "SENTINEL FAILOVER mymaster");
    for (deployment, steps) in [
        (SENTINEL, vec![("2s", "kill = 'n1'")]),
        (SENTINEL, vec![("2s", "kill = 's1'"), ("2s", "kill = 'n1'")]),
        (SENTINEL, vec![("2s", &*by_sentinel), ("4s", "kill = 'n1'")]),
        (PLAIN, vec![("2s", "kill = 'n1'"), ("3s", &*promote)]),
        (PLAIN, vec![("2s", &*promote), ("3s", &*demote)]),
    ] {
        for library in ["plain", "redis-py", "jedis", "lettuce"] {
            let client = format!("kind = 'app', rate = 20, library = '{library}'");
            let counts = writes(deployment, &client, &steps);
            let gap = counts["longest_gap_ms"].as_f64().expect("a gap");
            assert!(gap < 5000.0, "{library} {steps:?}: {counts}");
            assert_eq!(counts["lost_by_cause"].get("unexplained"), None, "{library} {steps:?}");
        }
    }
}

/// Returns the longest gap of one worker in whole seconds.
fn gap_s(deployment: &str, library: &str, more: &[&str], steps: &[(&str, &str)]) -> u64 {
    let client =
        format!("kind = 'app', workers = 1, think = '50ms', tag = 'bar', library = '{library}'");
    let client = [&[client.as_str()], more].concat().join(", ");
    writes(deployment, &client, steps)["longest_gap_ms"].as_f64().expect("a gap") as u64 / 1000
}

#[test]
fn every_library_finds_the_successor_of_a_killed_master_through_the_remaining_sentinels() {
    let steps = [("500ms", "kill = 's1'"), ("1s", "kill = 'n1'")];
    let deployment = SENTINEL.replace("1000", "1500");
    for library in ["redis-py", "jedis", "lettuce", "redisson", "go-redis", "ioredis", "node-redis"]
    {
        let gap = gap_s(&deployment, library, &[], &steps);
        assert!((1..8).contains(&gap), "{library}: {gap}");
    }
}

#[test]
fn only_libraries_that_listen_or_time_out_leave_a_master_that_is_cut_off() {
    let cut = [("1s", "cut.from = 'n1'")];
    for library in ["redis-py-5", "lettuce", "ioredis"] {
        assert!(gap_s(SENTINEL, library, &[], &cut) >= 10, "{library}");
    }
    for library in ["redis-py-8", "jedis", "redisson", "go-redis-9.22", "node-redis"] {
        assert!(gap_s(SENTINEL, library, &[], &cut) < 8, "{library}");
    }
}

#[test]
fn a_timeout_closes_the_connection_of_ioredis_and_node_redis_but_not_that_of_lettuce() {
    let timeout = &["timeout = '500ms'", "connect-timeout = '500ms'"];
    let freeze = [("1s", "pause = 'n1'")];
    assert!(gap_s(SENTINEL, "ioredis", timeout, &freeze) < 8);
    assert!(gap_s(CLUSTER, "node-redis", timeout, &freeze) < 8);
    assert!(gap_s(SENTINEL, "lettuce", timeout, &freeze) >= 10);
}

#[test]
fn the_row_of_a_client_does_not_include_clients_whose_names_begin_with_its_own() {
    let clients = r#"client = [
        { name = "c", kind = "app", rate = 1 },
        { name = "c-admin", kind = "app", rate = 20 },
        { name = "c-1", kind = "app", rate = 20 },
    ]"#;
    let run = json_of(&["end = '12s'", PLAIN, clients], "");
    assert_eq!(run["writes"]["clients"]["c"]["sent"], 12);
}

#[test]
fn a_gap_without_any_success_is_not_zero() {
    let client = "kind = 'app', rate = 5, wait = { replicas = 5, timeout = '10ms' }";
    assert_eq!(writes(CLUSTER, client, &[])["longest_gap_ms"], Value::Null);
    // One shard never accepts a write, and the others always do.
    let refuses = r#"
        cluster = { form = "nodes.conf", config.cluster-node-timeout = 1000 }
        node = [{ name = "n1", config.min-replicas-to-write = 5 }]
    "#;
    let counts = writes(refuses, "kind = 'app', rate = 20", &[]);
    assert!(counts["longest_gap_ms"].as_f64() > Some(10_000.0), "{counts}");
}
