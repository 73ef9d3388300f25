//! Faults by role or at random, repeated faults, and rolling restarts.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{json_of, run_text};

const CLUSTER: &str = r#"
cluster.form = "nodes.conf"
cluster.ips = "10.0.0.N"
cluster.zones = ["a", "b", "c"]
cluster.config = { cluster-node-timeout = 1000, repl-diskless-sync-delay = 0 }
"#;
const SENTINELS: &str = "
replication = { replicas = 2, config.repl-diskless-sync-delay = 0 }
sentinel = { down-after-milliseconds = 1000, failover-timeout = 3000 }
";
const APP: &str = "client = [{ kind = 'app', rate = 20 }]";

/// Returns a step at 1 s with these keys.
fn step(keys: &str) -> String {
    format!("step = [{{ at = '1s', {keys} }}]")
}

fn rolling(options: &str) -> String {
    step(&format!("do.rolling-restart = {{ {options} }}"))
}

/// Returns the names that each selector of a run stood for.
fn chosen(run: &Value) -> Vec<String> {
    let names = |choice: &Value| {
        let hosts = choice["hosts"].as_array().expect("hosts");
        Vec::from_iter(hosts.iter().filter_map(Value::as_str)).join(" ")
    };
    run["choices"].as_array().expect("choices").iter().map(names).collect()
}

#[test]
fn the_master_of_a_shard_is_whoever_has_that_role_now() {
    let kills = step("do.kill = 'master of n1', for = '5s', times = 3, every = '15s'");
    let run = json_of(&[CLUSTER, &kills], "");
    assert_eq!(chosen(&run), ["n1", "n4", "n1"]);
    assert_eq!(run["verdict"]["standing"], "healthy");

    let masters = chosen(&json_of(&[SENTINELS, &kills], "--set step.0.do.kill=master"));
    assert_eq!(masters[0], "n1");
    assert!(masters.windows(2).all(|pair| pair[0] != pair[1]), "{masters:?}");
}

#[test]
fn the_seed_makes_the_choices_and_the_report_names_them() {
    let scenario = ["end = '2s'", CLUSTER, &step("do.kill = 'any 2 nodes'")];
    let pair = |seed: u32| chosen(&json_of(&scenario, &format!("--seed {seed}"))).concat();
    let pairs = Vec::from_iter((1..=8).map(pair));
    assert_eq!(pair(1), pairs[0]);
    assert!(BTreeSet::from_iter(&pairs).len() > 3, "{pairs:?}");
    for pair in &pairs {
        assert_eq!(BTreeSet::from_iter(pair.split(' ')).len(), 2, "{pair}");
    }
    let report = run_text(&scenario, "--seed 1");
    report.has(&[&format!("{} are killed", pairs[0].replace(' ', " and "))]);
    report.lacks(&["any 2 nodes"]);
}

#[test]
fn a_zone_is_cut_off_again_and_again_at_random_intervals() {
    let cuts = step("do.cut.from = 'any zone', for = '200ms', times = 8, every = '1s..3s'");
    let run = json_of(&[CLUSTER, &cuts], "");
    let choices = run["choices"].as_array().expect("choices");
    let times = Vec::from_iter(choices.iter().filter_map(|choice| choice["at_ms"].as_f64()));
    let intervals = Vec::from_iter(times.windows(2).map(|pair| (pair[1] - pair[0]) as u64));
    assert_eq!(BTreeSet::from_iter(&intervals).len(), 7, "{intervals:?}");
    assert!(intervals.iter().all(|ms| (1000..=3000).contains(ms)), "{intervals:?}");
    assert!(chosen(&run).iter().all(|zone| zone.split(' ').count() == 2));
    assert_eq!(run["verdict"]["standing"], "healthy");
}

#[test]
fn a_fault_that_comes_again_before_it_is_over_lasts_longer() {
    let pauses = step("do.pause = 'n1', for = '5s', times = 3, every = '2s'");
    let run = json_of(&["replication = {}", &pauses], "");
    assert_eq!(run["service"]["outage_ms"].as_f64().map(|ms| ms as u64 / 1000), Some(9));
}

#[test]
fn a_rolling_restart_with_handovers_has_no_outage() {
    for options in ["", ", ip = 'new'", ", disk = 'empty'", ", ip = 'new', version = 'valkey-8.0'"]
    {
        let steps = rolling(&format!("handover = true, down = '3s'{options}"));
        let run = json_of(&[CLUSTER, APP, &steps], "");
        assert_eq!(run["ok"], true, "{options}: {}", run["expectations"]);
        assert_eq!(run["verdict"]["standing"], "healthy", "{options}");
        assert_eq!(run["service"]["outages"], Value::Array(Vec::new()), "{options}");
        assert_eq!(run["writes"]["lost"], 0, "{options}");
    }
}

#[test]
fn a_rolling_restart_without_handovers_has_an_outage_for_each_master() {
    let run = json_of(&[CLUSTER, APP, &rolling("down = '4s'")], "");
    assert_eq!(run["service"]["outages"].as_array().map(Vec::len), Some(3));
    assert_eq!(run["ok"], true);
}

#[test]
fn sentinels_and_their_servers_are_restarted_in_turn() {
    let run = json_of(&[SENTINELS, &rolling("handover = true, down = '2s'")], "");
    assert_eq!(run["ok"], true, "{}", run["expectations"]);
    assert_eq!(run["verdict"]["standing"], "healthy");
}

#[test]
fn a_failover_counts_from_the_first_of_two_cuts() {
    let scenario = r#"
step = [
    { at = "1s", do.cut.from = "n3" },
    { at = "2s", do.cut.from = "n4", for = "100ms" },
    { at = "2500ms", do.cut.from = "n3" },
]
[cluster]
form = "settled"
config = { cluster-node-timeout = "2s" }
"#;
    let once = json_of(&[scenario], "--set step.2=off --set step.1=off");
    let again = json_of(&[scenario], "");
    assert_eq!(once["failovers"][0]["victim"], "n3");
    assert_eq!(again["failovers"][0]["injected_at_ms"], once["failovers"][0]["injected_at_ms"]);
}

fn lost_writes(scenario: &[&str], options: &str) -> u64 {
    json_of(scenario, options)["writes"]["lost"].as_u64().expect("lost writes")
}

#[test]
fn a_master_that_needs_longer_than_its_grace_period_loses_its_last_dump() {
    let slow = r#"
        replication.replicas = 0
        data = { size = "40mb", dump-rate = "10mb" }
    "#;
    assert_eq!(lost_writes(&[slow, APP, &rolling("grace = '5s'")], ""), 0);
    assert!(lost_writes(&[slow, APP, &rolling("grace = '3s'")], "") > 0);
}

#[test]
fn a_handover_under_sentinels_loses_writes_unless_they_are_held() {
    let plain = rolling("nodes = 'n1', handover = true");
    assert!(lost_writes(&[SENTINELS, APP, &plain], "") > 0);
    let held = rolling("nodes = 'n1', handover = true, hold-writes = '22s'");
    assert_eq!(lost_writes(&[SENTINELS, APP, &held], ""), 0);
}

#[test]
fn a_probe_with_ping_waits_for_a_replica_that_serves_no_stale_data() {
    let deployment = r#"
        replication = { replicas = 2, config = { save = "", repl-diskless-sync-delay = 0 } }
        sentinel = { down-after-milliseconds = 1000, failover-timeout = 3000 }
        data = { size = "300mb", dump-rate = "10mb" }
    "#;
    let restart = rolling("nodes = ['n3', 'n2', 'n1'], disk = 'empty', ready = 'ping'");
    let scenario = [deployment, APP, &restart];
    assert!(lost_writes(&scenario, "--set replica-serve-stale-data=yes") > 0);
    assert_eq!(lost_writes(&scenario, "--set replica-serve-stale-data=no"), 0);
}
