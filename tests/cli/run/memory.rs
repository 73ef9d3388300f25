//! The numbers of a scenario cost memory only for what is used, or are rejected.

use crate::support::memory::{self, Measured};
use crate::support::program::program;

fn run(part: &str) -> Measured {
    run_file(&format!("title = 't'\nend = '1s'\n[cluster]\nform = 'nodes.conf'\n{part}"))
}

fn run_file(text: &str) -> Measured {
    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("large.toml");
    std::fs::write(&file, text).expect("a file");
    memory::run(program(["run"]).arg(&file))
}

#[test]
fn unused_keys_and_commands_take_no_memory() {
    let clients = "[[client]]\nkind = 'app'\ncount = 100\nrate = 1\n";
    let small = run(&format!("{clients}keys = 1\nin-flight = 1"));
    for numbers in ["keys = 10000000", "keys = 10000000\nspread = 'zipf'", "in-flight = 10000"] {
        let large = run(&format!("{clients}{numbers}"));
        assert_eq!(large.code, Some(0), "{}", large.text);
        assert!(large.peak < small.peak + (32 << 20), "{numbers}: {} bytes", large.peak);
    }
}

#[test]
fn totals_beyond_the_limits_are_rejected() {
    let app = "[[client]]\nkind = 'app'\n";
    let large_values = "keys = 10000\nvalue-size = 1000000";
    let populate = "do.command = { node = 'n1', run = 'DEBUG POPULATE 100 key 500000000' }";
    for (part, reason) in [
        (format!("{app}count = 1000\nworkers = 10000"), "10000000 workers, more than 1000000"),
        (format!("{app}count = 999\n{app}count = 999"), "at most 1000 clients"),
        (format!("{app}workers = 10000\n{large_values}"), "more than 4 GiB"),
        (format!("{app}rate = 100000\n{large_values}"), "more than 4 GiB"),
        (format!("[[step]]\nat = '1s'\n{populate}"), "more than 4 GiB"),
    ] {
        let rejected = run(&part);
        assert!(rejected.code == Some(2) && rejected.text.contains(reason), "{}", rejected.text);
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
        let command = format!("{{ node = '{node}', run = 'DEBUG POPULATE 1500 k 1000000' }}");
        let step = format!("at = '0s'\ndo.command = {command}\ntimes = {times}\nevery = '10ms'");
        let result = run(&format!("config.enable-debug-command = 'no'\n[[step]]\n{step}"));
        assert_eq!(result.text.contains("more than 4 GiB"), is_too_much, "{step}: {}", result.text);
    }
}

#[test]
fn a_run_that_could_last_for_years_is_rejected() {
    let kill = "[[step]]\nat = '1s'\ndo.kill = 'n2'\nfor = '1s'";
    for rest in [
        format!("{kill}\ntimes = 10000\nevery = '31d'"),
        format!("{kill}\ntimes = 100\nevery = '2s..31d'"),
        format!("[data]\nsize = '1000gb'\nload-rate = '100kb'\n{kill}"),
    ] {
        let result = run_file(&format!("title = 't'\n[replication]\n{rest}"));
        assert!(result.text.contains("more than 365"), "{rest}: {}", result.text);
        assert_eq!(result.code, Some(2));
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_run_stops_once_it_has_too_much_data() {
    let script = "EVAL \"for i = 1, 100 do redis.call('setrange', i, 200000000, 'x') end\" 0";
    for rest in [
        "[[client]]\nkind = 'app'\nworkers = 10\nkeys = 20000\nvalue-size = 1000000".into(),
        format!("[[step]]\nat = '1s'\ndo.command = {{ node = 'n1', run = {script:?} }}"),
    ] {
        let result = run_file(&format!("title = 't'\n[replication]\nreplicas = 0\n{rest}"));
        assert!(result.text.contains("the run was stopped"), "{rest}: {}", result.text);
        assert_eq!(result.code, Some(2));
    }
}
