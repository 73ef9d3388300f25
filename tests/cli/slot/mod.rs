//! `slotscope slot`: exit codes, pipes, large and unusual input.
#![allow(clippy::disallowed_methods)] // what feeds the program is a thread of the test

mod formats;
mod lists;

use std::io::{Read, Write};
use std::process::{Child, Command, Output, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use crate::support::program::program;
use crate::support::transcript::transcripts;

transcripts![balance, lookup, mistakes];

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

/// Feeds `unit` repeatedly, up to `most` bytes. Also returns how many bytes were accepted.
fn with_endless_input(args: &[&str], unit: &[u8], most: usize) -> (Output, usize) {
    let block: Vec<u8> =
        unit.iter().copied().cycle().take(unit.len() * (65_536 / unit.len())).collect();
    let mut child = piped(args);
    let mut stdin = child.stdin.take().unwrap();
    let feeder = std::thread::spawn(move || {
        let mut accepted = 0;
        while accepted + block.len() <= most && stdin.write_all(&block).is_ok() {
            accepted += block.len();
        }
        accepted
    });
    let out = child.wait_with_output().unwrap();
    (out, feeder.join().unwrap())
}

fn errors(out: &Output) -> String {
    String::from_utf8_lossy(&out.stderr).into_owned()
}

/// A file without line ends is rejected at the maximum line length, not when memory runs out.
#[test]
fn rejects_endless_lines_early() {
    for (args, unit, reason) in [
        (&["--keys", "-", "--csv"][..], &b"key"[..], "line 1: a row of more than 16 MiB"),
        (&["--keys", "-", "--csv"], b"\"key\n", "follows a closing quote"),
        (&["--keys", "-", "--csv"], b"k,1,2,", "line 1: more than 16384 cells"),
        (&["--groups", "-"], b"{a}1 b ", "line 1 is longer than 4 MiB"),
    ] {
        let (out, taken) = with_endless_input(args, unit, 100 << 20);
        assert_eq!(out.status.code(), Some(2), "{args:?} {}", errors(&out));
        assert!(errors(&out).contains(reason), "{args:?} {}", errors(&out));
        assert!(taken < 18 << 20, "{args:?}: {taken} bytes");
    }
}

/// Groups are reported as they are read, so memory use does not grow with their number.
#[test]
#[ignore = "slow: .ci/run slow"]
fn streams_groups() {
    const BLOCKS: usize = 8;
    for format in ["text", "json"] {
        let mut child = slot()
            .args(["--groups", "-", "-v", "--format", format])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut stdin = child.stdin.take().unwrap();
        let mut stdout = child.stdout.take().unwrap();
        let fed = Arc::new(AtomicUsize::new(0));
        let feeder = std::thread::spawn({
            let fed = fed.clone();
            let block = b"foo bar\n".repeat(8192);
            move || {
                for _ in 0..BLOCKS {
                    stdin.write_all(&block).unwrap();
                    fed.fetch_add(1, Ordering::SeqCst);
                }
            }
        });
        let mut all = vec![0; 4096];
        stdout.read_exact(&mut all).unwrap();
        // The pipe holds one block, and the program's buffers less.
        let before = fed.load(Ordering::SeqCst);
        assert!(
            before < BLOCKS / 2,
            "{format}: the first answer came after {before} of {BLOCKS} blocks"
        );
        stdout.read_to_end(&mut all).unwrap();
        feeder.join().unwrap();
        assert_eq!(child.wait().unwrap().code(), Some(1));
        let all = String::from_utf8(all).unwrap();
        if format == "text" {
            assert!(all.ends_with("\n65,536 of 65,536 groups cross slots.\n"), "{all:.100}");
        } else {
            let all: serde_json::Value = serde_json::from_str(&all).unwrap();
            assert_eq!(
                (all["crossing"].as_array().unwrap().len(), &all["groups"]),
                (65_536, &65_536.into())
            );
        }
    }
}

#[test]
fn rejects_an_unwritable_picture_before_reading_keys() {
    let dir = tempfile::tempdir().unwrap();
    let nowhere = dir.path().join("no/such/folder.svg");
    let (out, taken) = with_endless_input(
        &["--keys", "-", "--svg", nowhere.to_str().unwrap()],
        b"foo\n",
        64 << 20,
    );
    assert_eq!(out.status.code(), Some(2), "{}", errors(&out));
    assert!(errors(&out).contains("folder.svg"), "{}", errors(&out));
    assert!(taken < 1 << 20, "{taken} bytes");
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

/// The longest possible key, and one byte more. It consists of zeros, which is fast enough without
/// optimisation.
#[test]
#[ignore = "slow: .ci/run slow"]
fn accepts_keys_of_up_to_512_megabytes() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("keys");
    // Only the hash tag is hashed, which is quick.
    std::fs::write(&path, "{tag}").unwrap();
    let file = std::fs::OpenOptions::new().write(true).open(&path).unwrap();
    file.set_len(512 << 20).unwrap();
    let name = path.to_str().unwrap();
    let out = run(&["--keys", name]);
    assert_eq!(out.status.code(), Some(0), "{}", String::from_utf8_lossy(&out.stderr));
    assert!(text(&out).contains("\n1 key, 536,870,912 bytes\n"), "{}", text(&out));
    file.set_len((512 << 20) + 1).unwrap();
    let out = run(&["--keys", name]);
    assert_eq!(out.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&out.stderr).contains("the limit of Redis"));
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
    // With all load on the first master, the plan names both nodes and the command.
    let keys: String = (0..20_000).map(|i| format!("k{i}\n")).collect();
    let low: Vec<&str> =
        keys.lines().filter(|k| slotscope::slot::key_slot(k.as_bytes()) <= 8000).collect();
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
