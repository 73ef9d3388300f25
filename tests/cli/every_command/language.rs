//! The language changes neither a run nor its JSON.

use std::fs;

use super::scenario;
use crate::support::program::{output, program};

/// x saves a key in database 1, so that n1 cannot start with its dump.
const REFUSED_START: &str = r#"
title = "t"
end = "3s"
cluster = { masters = 3, replicas-per-master = 0, form = "nodes.conf" }
node = [{ name = "x", extra = true, config = { cluster-enabled = false } }]
step = [
    { at = "0s", do.start = "x" },
    { at = "1s", do.redis-cli.run = "-h x -n 1 SET k v" },
    { at = "1500ms", do.command = { node = "x", run = "SAVE" } },
    { at = "2s", do.kill = "n1" },
    { at = "2s", do.copy = { from = "x:dump.rdb", to = "n1:dump.rdb" } },
    { at = "2s", do.start = "n1" },
]
"#;

const REFUSED_COMMANDS: &str = r#"
title = "t"
end = "2s"
replication.config = { maxmemory-policy = "allkeys-lru" }
sentinel = {}
step = [
    { at = "1s", do.command = { node = "n1", run = "CONFIG SET repl-timeout 5s" } },
    { at = "1s", do.command = { node = "n1", run = "CONFIG SET nothing 1" } },
    { at = "1s", do.command = { node = "s1", run = "SENTINEL SET mymaster quorum few" } },
    { at = "1s", do.redis-cli.run = "--cluster check n1" },
    { at = "1s", do.redis-cli.run = "-h n1 CONFIG SET appendonly maybe" },
    { at = "1s", do.redis-cli.run = "-h 127.0.0.1 -p 1 PING" },
    { at = "1s", do.copy = { from = "/none.rdb", to = "n2:dump.rdb" } },
]
"#;

/// Runs a scenario, and returns its JSON report, its trace and the log of n1 as one text.
fn record(text: &str, language: &str) -> String {
    let dir = tempfile::tempdir().expect("a folder");
    scenario(dir.path(), "s", text);
    let line = format!("run s.toml --format json --trace trace --log . --lang {language}");
    let run = output(program(line.split(' ')).current_dir(&dir).env("COLUMNS", "80"));
    assert!(run.out.contains("\"digest\""), "{run:?}");
    let read = |name: &str| fs::read_to_string(dir.path().join(name)).expect("written");
    [run.out, read("trace"), read("n1.log")].concat()
}

#[test]
fn a_refused_start_does_not_depend_on_the_language() {
    let english = record(REFUSED_START, "en");
    assert!(english.contains("different than DB 0"), "{english}");
    assert_eq!(record(REFUSED_START, "zh"), english);
}

#[test]
fn refused_commands_do_not_depend_on_the_language() {
    let english = record(REFUSED_COMMANDS, "en");
    for refusal in ["CONFIG SET failed", "Invalid argument", "not configured as a cluster node"] {
        assert!(english.contains(refusal), "no `{refusal}` in\n{english}");
    }
    assert_eq!(record(REFUSED_COMMANDS, "zh"), english);
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn notes_in_json_are_english() {
    let dir = tempfile::tempdir().expect("a folder");
    scenario(dir.path(), "s", REFUSED_COMMANDS);
    for command in ["lab --trials 1", "explain"] {
        let line = format!("{command} s.toml --format json --lang zh");
        let json = output(program(line.split(' ')).current_dir(&dir).env("COLUMNS", "80"));
        assert!(json.out.starts_with('{') && json.out.is_ascii(), "{command}: {json:?}");
    }
}
