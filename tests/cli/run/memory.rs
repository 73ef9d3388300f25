//! The numbers of a scenario cost memory only for what is used, and its data is limited.

use crate::support::memory::{self, Measured};
use crate::support::program::program;

const MIB: u64 = 1 << 20;

fn run(scenario: &str) -> Measured {
    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("large.toml");
    std::fs::write(&file, scenario).expect("a file");
    memory::run(program(["run"]).arg(&file))
}

/// Runs a hundred slow clients that have these settings.
fn run_clients(settings: &str) -> Measured {
    run(&format!(
        r#"
        title = "A hundred slow clients"
        end = "1s"
        cluster.form = "nodes.conf"
        client = [{{ kind = "app", count = 100, rate = 1, {settings} }}]
        "#
    ))
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn unused_keys_and_commands_take_no_memory() {
    let small = run_clients("keys = 1, in-flight = 1");
    for settings in ["keys = 10000000", "keys = 10000000, spread = 'zipf'", "in-flight = 10000"] {
        let large = run_clients(settings);
        assert_eq!(large.code, Some(0), "{}", large.text);
        assert!(large.peak < small.peak + 32 * MIB, "{settings}: {} bytes", large.peak);
    }
}

/// Returns whether a scenario is refused as too large if it sends 1.5 GB to `node`, `times` times.
/// DEBUG is not enabled, so an accepted scenario writes nothing.
fn is_too_much_data(node: &str, times: u32) -> bool {
    let result = run(&format!(
        r#"
        title = "Much data"
        end = "1s"
        cluster.form = "nodes.conf"
        cluster.config.enable-debug-command = "no"

        [[step]]
        at = "0s"
        do.command = {{ node = "{node}", run = "DEBUG POPULATE 1500 k 1000000" }}
        times = {times}
        every = "10ms"
        "#
    ));
    result.text.contains("more than 4 GiB")
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn the_estimate_of_data_counts_every_node_that_a_step_can_reach() {
    assert!(is_too_much_data("all masters", 1));
    assert!(is_too_much_data("any 3 nodes", 1));
    assert!(is_too_much_data("any master", 3));
    assert!(!is_too_much_data("any master", 2));
    assert!(!is_too_much_data("n1", 30));
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_run_stops_once_it_has_too_much_data() {
    let client_writes = r#"
        title = "A client writes 20 GB"
        replication.replicas = 0
        client = [{ kind = "app", workers = 10, keys = 20000, value-size = 1000000 }]
    "#;
    let script_writes = r#"
        title = "A script writes 20 GB"
        replication.replicas = 0

        [[step]]
        at = "1s"
        [step.do.command]
        node = "n1"
        run = """EVAL "for i = 1, 100 do redis.call('setrange', i, 200000000, 'x') end" 0"""
    "#;
    for scenario in [client_writes, script_writes] {
        let result = run(scenario);
        assert!(result.text.contains("the run was stopped"), "{scenario}: {}", result.text);
        assert_eq!(result.code, Some(2));
    }
}
