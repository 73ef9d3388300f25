//! Every kind of client in every kind of deployment.

use serde_json::Value;

use super::json_of;

const CLUSTER: &str = "cluster = { form = 'nodes.conf', config.cluster-node-timeout = 1000 }";
const PLAIN: &str = "replication.replicas = 2";
const SENTINEL: &str = "
replication.replicas = 2
sentinel.down-after-milliseconds = 1000
";

const NO_STEPS: &str = "";

/// Returns the counts of the writes of a client with these settings, in a run of 12 seconds.
fn writes(deployment: &str, settings: &str, steps: &str) -> Value {
    let client = format!("client = [{{ name = 'c', {settings} }}]");
    json_of(&["end = '12s'", deployment, &client, steps], "")["writes"]["clients"]["c"].take()
}

#[test]
fn applications_write_to_every_kind_of_deployment() {
    for deployment in [CLUSTER, PLAIN, SENTINEL, "replication.replicas = 0"] {
        for kind in ["'app', reads = 20, read-from = 'replica'", "'cluster-writer'"] {
            let counts = writes(deployment, &format!("kind = {kind}, rate = 20"), NO_STEPS);
            assert!(counts["kept"].as_u64() > Some(150), "{deployment} {kind}: {counts}");
            assert_eq!(counts["refused"], 0, "{deployment} {kind}");
        }
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn applications_follow_a_new_master() {
    let master_dies = "step = [{ at = '2s', do.kill = 'n1' }]";
    let sentinel_and_master_die = r#"step = [
        { at = "2s", do.kill = "s1" },
        { at = "2s", do.kill = "n1" },
    ]"#;
    let sentinel_hands_over = r#"step = [
        { at = "2s", do.command = { node = "s1", run = "SENTINEL FAILOVER mymaster" } },
        { at = "4s", do.kill = "n1" },
    ]"#;
    let operator_promotes = r#"step = [
        { at = "2s", do.kill = "n1" },
        { at = "3s", do.command = { node = "n2", run = "REPLICAOF NO ONE" } },
    ]"#;
    let operator_swaps_roles = r#"step = [
        { at = "2s", do.command = { node = "n2", run = "REPLICAOF NO ONE" } },
        { at = "3s", do.command = { node = "n1", run = "REPLICAOF 127.0.0.1 7001" } },
    ]"#;
    for (deployment, steps) in [
        (SENTINEL, master_dies),
        (SENTINEL, sentinel_and_master_die),
        (SENTINEL, sentinel_hands_over),
        (PLAIN, operator_promotes),
        (PLAIN, operator_swaps_roles),
    ] {
        for library in ["plain", "redis-py", "jedis", "lettuce"] {
            let mut client = format!("kind = 'app', rate = 20, library = '{library}'");
            if deployment == PLAIN && library != "plain" {
                client += ", endpoint.closes-connections = true";
            }
            let counts = writes(deployment, &client, steps);
            let gap = counts["longest_gap_ms"].as_f64().expect("a gap");
            assert!(gap < 5000.0, "{library} {steps}: {counts}");
            assert_eq!(counts["lost_by_cause"].get("unexplained"), None, "{library} {steps}");
        }
    }
}

/// Returns the longest gap in whole seconds of one worker that has these settings.
fn gap_s(deployment: &str, settings: &str, steps: &str) -> u64 {
    let worker = format!("kind = 'app', workers = 1, think = '50ms', tag = 'bar', {settings}");
    writes(deployment, &worker, steps)["longest_gap_ms"].as_f64().expect("a gap") as u64 / 1000
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn every_library_finds_the_successor_of_a_killed_master_through_the_remaining_sentinels() {
    let deployment = "
        replication.replicas = 2
        sentinel.down-after-milliseconds = 1500
    ";
    let steps = "step = [{ at = '500ms', do.kill = 's1' }, { at = '1s', do.kill = 'n1' }]";
    for library in ["redis-py", "jedis", "lettuce", "redisson", "go-redis", "ioredis", "node-redis"]
    {
        let gap = gap_s(deployment, &format!("library = '{library}'"), steps);
        assert!((1..8).contains(&gap), "{library}: {gap}");
    }
}

#[test]
fn only_libraries_that_listen_or_time_out_leave_a_master_that_is_cut_off() {
    let cut = "step = [{ at = '1s', do.cut.from = 'n1' }]";
    let gap = |library: &str| gap_s(SENTINEL, &format!("library = '{library}'"), cut);
    for library in ["redis-py-5", "lettuce", "ioredis"] {
        assert!(gap(library) >= 10, "{library}");
    }
    for library in ["redis-py-8", "jedis", "redisson", "go-redis-9.22", "node-redis"] {
        assert!(gap(library) < 8, "{library}");
    }
}

#[test]
fn a_timeout_closes_the_connection_of_ioredis_and_node_redis_but_not_that_of_lettuce() {
    let freeze = "step = [{ at = '1s', do.pause = 'n1' }]";
    let gap = |deployment: &str, library: &str| {
        let settings =
            format!("library = '{library}', timeout = '500ms', connect-timeout = '500ms'");
        gap_s(deployment, &settings, freeze)
    };
    assert!(gap(SENTINEL, "ioredis") < 8);
    assert!(gap(CLUSTER, "node-redis") < 8);
    assert!(gap(SENTINEL, "lettuce") >= 10);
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
    assert_eq!(writes(CLUSTER, client, NO_STEPS)["longest_gap_ms"], Value::Null);
    // One shard never accepts a write, and the others always do.
    let refuses = r#"
        cluster = { form = "nodes.conf", config.cluster-node-timeout = 1000 }
        node = [{ name = "n1", config.min-replicas-to-write = 5 }]
    "#;
    let counts = writes(refuses, "kind = 'app', rate = 20", NO_STEPS);
    assert!(counts["longest_gap_ms"].as_f64() > Some(10_000.0), "{counts}");
}

#[test]
fn ioredis_needs_a_timeout_of_its_own_to_leave_a_frozen_sentinel() {
    let steps = "step = [{ at = '1s', do.pause = ['n1', 's1'] }]";
    let kept = |timeouts: &str| {
        let settings = format!("kind = 'app', library = 'ioredis', workers = 1, {timeouts}");
        writes(SENTINEL, &format!("{settings}, think = '100ms'"), steps)["kept"].as_u64()
    };
    assert!(kept("timeout = '1s'") <= Some(11));
    assert!(kept("timeout = '1s', sentinel-timeout = '1s'") > Some(50));
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn some_libraries_retry_after_noreplicas() {
    let steps = "step = [
        { at = '1s', do.command = { node = 'n1', run = 'CONFIG SET min-replicas-to-write 3' } },
        { at = '3s', do.command = { node = 'n1', run = 'CONFIG SET min-replicas-to-write 1' } },
    ]";
    let refused = |library: &str| {
        let settings = format!("kind = 'app', rate = 20, library = '{library}'");
        writes(SENTINEL, &settings, steps)["refused"].as_u64().expect("a number")
    };
    assert_eq!(refused("redisson"), 0);
    assert!(refused("go-redis-9.22") < refused("go-redis-9.7"));
}

const SWITCH: &str = "step = [{ at = '2s', do.command = { node = 'n1', run = 'FAILOVER' } }]";
const KEEPING_LIBRARIES: [&str; 7] =
    ["redis-py-5", "redis-py-8", "jedis", "lettuce", "redisson", "ioredis", "node-redis"];

#[test]
fn only_go_redis_leaves_a_former_master_by_itself() {
    for library in KEEPING_LIBRARIES {
        assert!(gap_s(PLAIN, &format!("library = '{library}'"), SWITCH) >= 9, "{library}");
    }
    assert!(gap_s(PLAIN, "library = 'go-redis'", SWITCH) <= 1);
}

#[test]
fn a_client_that_reconnects_waits_only_for_the_address() {
    let remedies = [
        "endpoint.moves-after = '3s', reconnect-on-readonly = true",
        "endpoint = { moves-after = '3s', closes-connections = true }",
    ];
    for library in KEEPING_LIBRARIES {
        for remedy in remedies {
            let gap = gap_s(PLAIN, &format!("library = '{library}', {remedy}"), SWITCH);
            assert!((3..=5).contains(&gap), "{library}, {remedy}: {gap}");
        }
    }
}

#[test]
fn an_address_follows_a_failover_of_sentinels() {
    let client = "kind = 'app', rate = 20, library = 'jedis', endpoint = {}";
    let counts = writes(SENTINEL, client, "step = [{ at = '1s', do.kill = 'n1' }]");
    assert!(counts["acked"].as_u64() > Some(170), "{counts}");
    assert_eq!(counts["refreshes"], 0, "it asks no sentinel");
}

#[test]
fn a_kept_connection_works_again_when_its_server_gets_the_role_back() {
    let there_and_back = "step = [
        { at = '2s', do.command = { node = 'n1', run = 'FAILOVER' } },
        { at = '6s', do.command = { node = 'n2', run = 'FAILOVER' } },
    ]";
    assert_eq!(gap_s("replication.replicas = 1", "library = 'ioredis'", there_and_back), 4);
}

#[test]
fn reads_behind_an_address_go_to_a_running_replica() {
    let client = "kind = 'app', library = 'jedis', rate = 20, reads = 50, read-from = 'replica'";
    let lagging = "step = [{ at = '1s', do.slow = { from = 'n1', to = 'n3', extra = '3s' } },
        { at = '1s', do.kill = 'n2' }]";
    let counts = writes(PLAIN, &format!("{client}, keys = 5"), lagging);
    assert!(counts["stale_reads"].as_u64() > Some(50), "{counts}");
}

#[test]
fn a_busy_redisson_has_enough_connections_to_the_former_master() {
    let counts =
        writes(PLAIN, "kind = 'app', library = 'redisson', workers = 8, think = '1ms'", SWITCH);
    assert!(counts["longest_gap_ms"].as_f64() > Some(9000.0), "{counts}");
}
