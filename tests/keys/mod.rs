//! `slotscope slot`: JSON, pipes, and plans that balance the masters.
#![allow(clippy::disallowed_methods)] // what feeds the program is a thread of the test

mod formats;
mod large;
mod lists;
mod redis_cli;
mod replies;
mod round_trip;
mod speed;

use std::io::{Read, Write};
use std::process::{Child, Command, Output, Stdio};

use crate::support::program::program;
use crate::support::transcript::transcripts;

transcripts![
    #[ignore = "slow: .ci/run long"]
    balance,
    commands,
    #[ignore = "slow: .ci/run long"]
    hot,
    lookup,
    #[ignore = "not in the sample: .ci/run rest"]
    mistakes,
    #[ignore = "not in the sample: .ci/run rest"]
    nodes,
    tables,
    #[ignore = "not in the sample: .ci/run rest"]
    tags,
];

fn slot() -> Command {
    program(["slot"])
}

fn run(args: &[&str]) -> Output {
    slot().args(args).output().unwrap()
}

fn piped(args: &[&str]) -> Child {
    let pipe = Stdio::piped;
    slot().args(args).stdin(pipe()).stdout(pipe()).stderr(pipe()).spawn().unwrap()
}

fn with_input(args: &[&str], input: &[u8]) -> Output {
    let mut child = piped(args);
    let mut stdin = child.stdin.take().unwrap();
    std::thread::scope(|scope| {
        scope.spawn(move || {
            let _ = stdin.write_all(input);
        });
        child.wait_with_output().unwrap()
    })
}

fn text(out: &Output) -> String {
    String::from_utf8(out.stdout.clone()).unwrap()
}

fn errors(out: &Output) -> String {
    String::from_utf8_lossy(&out.stderr).into_owned()
}

#[test]
fn prints_json() {
    let out = run(&["--format", "json", "foo", "bar"]);
    let value: serde_json::Value = serde_json::from_slice(&out.stdout).unwrap();
    assert_eq!(value["keys"][0]["slot"], 12182);
    assert_eq!(value["same_slot"], false);
    let out = with_input(&["--keys", "-", "--format", "json"], b"foo\nbar\n{x}1\n{x}2\n");
    let value: serde_json::Value = serde_json::from_slice(&out.stdout).unwrap();
    assert_eq!(value["keys"], 4);
    assert_eq!(value["keys_per_slot"].as_array().unwrap().len(), 16384);
    assert_eq!(value["tags"]["top"][0]["tag"], "x");
}

#[test]
fn json_keeps_the_characters_that_are_escaped_for_the_terminal() {
    let out = run(&["--format", "json", "user:\u{202e}1"]);
    let value: serde_json::Value = serde_json::from_slice(&out.stdout).unwrap();
    assert_eq!(value["keys"][0]["key"], "user:\u{202e}1");
}

#[test]
fn a_closed_pipe_is_not_an_error() {
    let mut child = piped(&["--keys", "-", "--format", "json"]);
    drop(child.stdout.take());
    child.stdin.take().unwrap().write_all(b"foo\n").unwrap();
    assert_eq!(child.wait().unwrap().code(), Some(0));
    let mut errors = String::new();
    child.stderr.take().unwrap().read_to_string(&mut errors).unwrap();
    assert_eq!(errors, "");
}

#[test]
fn shows_owners_from_cluster_nodes() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("nodes");
    let id = |c: char| c.to_string().repeat(40);
    let nodes = format!(
        "{} 127.0.0.1:7000@17000 myself,master - 0 0 1 connected 0-8000\n\
         {} 127.0.0.1:7001@17001 master - 0 0 2 connected 8001-16383\n\
         {} 127.0.0.1:7002@17002 slave {} 0 0 1 connected\n",
        id('a'),
        id('b'),
        id('c'),
        id('a')
    );
    std::fs::write(&path, nodes).unwrap();
    let out = run(&["--nodes", path.to_str().unwrap(), "foo", "bar"]);
    assert!(
        text(&out).contains("127.0.0.1:7001") && text(&out).contains("127.0.0.1:7000"),
        "{}",
        text(&out)
    );
    // With most load on the first master, the plan names both nodes and the command.
    let keys: String = (0..20_000).map(|i| format!("k{i}\n")).collect();
    let low: Vec<&str> = keys
        .lines()
        .filter(|k| k.ends_with('0') || slotscope::slot::key_slot(k.as_bytes()) <= 8000)
        .collect();
    let out =
        with_input(&["--nodes", path.to_str().unwrap(), "--keys", "-"], low.join("\n").as_bytes());
    let report = text(&out);
    let command = format!("--cluster-from {} --cluster-to {} --cluster-slots", id('a'), id('b'));
    assert!(report.contains("redis-cli --cluster reshard 127.0.0.1:7000"), "{report}");
    assert!(report.contains(&command), "{report}");
}

#[test]
fn a_plan_says_how_close_it_gets_to_the_average() {
    // With an average of 53.3 keys, the plan stops at 55, which is 3.1% more.
    let keys = |tag: &str, count: usize| -> Vec<String> {
        let all = (0..).map(|i| format!("{tag}{i}"));
        let third = |key: &str| slotscope::slot::key_slot(key.as_bytes()) / 5462;
        all.filter(|key| third(key) == third(tag)).take(count).collect()
    };
    let many = [keys("b", 56), keys("c", 53), keys("a", 51)].concat().join("\n");
    let many = text(&with_input(&["--keys", "-", "-v"], many.as_bytes()));
    assert!(many.contains("within 3.2% of the average"), "{many}");
}
