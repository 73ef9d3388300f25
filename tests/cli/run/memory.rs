//! The numbers of a scenario cost memory only for what is used, and its data is limited.

use super::scenario_text;
use crate::support::memory::{self, Measured};
use crate::support::program::program;

const CLUSTER: &str = r#"
end = "1s"
cluster.form = "nodes.conf"
"#;

fn run(parts: &[&str]) -> Measured {
    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("large.toml");
    std::fs::write(&file, scenario_text(parts)).expect("a file");
    memory::run(program(["run"]).arg(&file))
}

#[test]
fn unused_keys_and_commands_take_no_memory() {
    let run_clients = |numbers: &str| {
        let clients = format!("client = [{{ kind = 'app', count = 100, rate = 1, {numbers} }}]");
        run(&[CLUSTER, &clients])
    };
    let small = run_clients("keys = 1, in-flight = 1");
    for numbers in ["keys = 10000000", "keys = 10000000, spread = 'zipf'", "in-flight = 10000"] {
        let large = run_clients(numbers);
        assert_eq!(large.code, Some(0), "{}", large.text);
        assert!(large.peak < small.peak + (32 << 20), "{numbers}: {} bytes", large.peak);
    }
}

#[test]
fn the_estimate_of_data_counts_roles_and_repeats() {
    // Each node would get 1.5 GB. DEBUG is not enabled, so an accepted scenario writes nothing.
    for (node, times, is_too_much) in [
        ("all masters", 1, true),
        ("any 3 nodes", 1, true),
        ("any master", 3, true),
        ("any master", 2, false),
        ("n1", 30, false),
    ] {
        let step = format!(
            r#"
            [[step]]
            at = "0s"
            do.command = {{ node = "{node}", run = "DEBUG POPULATE 1500 k 1000000" }}
            times = {times}
            every = "10ms"
            "#
        );
        let result = run(&[CLUSTER, "cluster.config.enable-debug-command = 'no'", &step]);
        assert_eq!(result.text.contains("more than 4 GiB"), is_too_much, "{step}: {}", result.text);
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_run_stops_once_it_has_too_much_data() {
    let client = "client = [{ kind = 'app', workers = 10, keys = 20000, value-size = 1000000 }]";
    let script = r#"
        [[step]]
        at = "1s"
        [step.do.command]
        node = "n1"
        run = """EVAL "for i = 1, 100 do redis.call('setrange', i, 200000000, 'x') end" 0"""
    "#;
    for writer in [client, script] {
        let result = run(&["replication.replicas = 0", writer]);
        assert!(result.text.contains("the run was stopped"), "{writer}: {}", result.text);
        assert_eq!(result.code, Some(2));
    }
}
