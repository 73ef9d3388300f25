//! The reports of redis-cli and its replies to SCAN give exactly the keys that they name.

use std::fs;

use serde_json::Value;
use slotscope::slot::key_slot;

use super::{errors, with_input};

/// Has a folder for each series. Files ending in `.tty` were captured from a terminal.
const RECORDINGS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/inputs/slot/cli");
const SERIES: [&str; 3] = ["redis-7.0", "redis-8.8", "valkey-9.1"];

/// Each key as it is and as redis-cli quotes it, with the command that creates it.
const KEYS: [(&[u8], &str, &str); 8] = [
    (b"with space", r#""with space""#, "SETRANGE KEY 2999 x"),
    (b"say \"hi\" it's", r#""say \"hi\" it's""#, "RPUSH KEY 1 2 3"),
    (b"bin\xff\x01\\", r#""bin\xff\x01\\""#, "HSET KEY 1 2"),
    ("Größe:用户".as_bytes(), r#""Gr\xc3\xb6\xc3\x9fe:\xe7\x94\xa8\xe6\x88\xb7""#, "SADD KEY 1 2"),
    (b"12345", r#""12345""#, "ZADD KEY 1 2"),
    (b"{user:1}:cart", r#""{user:1}:cart""#, "SETRANGE KEY 19 y"),
    (
        b"Biggest string found \"x\" has 3 bytes",
        r#""Biggest string found \"x\" has 3 bytes""#,
        "XADD KEY * 1 2",
    ),
    (b"7", r#""7""#, "SET KEY y"),
];

fn all_keys() -> Vec<&'static [u8]> {
    KEYS.map(|(key, ..)| key).into()
}

fn keys_quoted_in(report: &[u8]) -> Vec<&'static [u8]> {
    let report = String::from_utf8_lossy(report);
    KEYS.iter().filter(|(_, quoted, _)| report.contains(quoted)).map(|(key, ..)| *key).collect()
}

#[track_caller]
fn assert_keys(input: &[u8], keys: &[impl AsRef<[u8]>]) {
    let out = with_input(&["--keys", "-", "--json"], input);
    let context = format!("{}{:.3000}", errors(&out), String::from_utf8_lossy(input));
    let report: Value = serde_json::from_slice(&out.stdout).expect(&context);
    assert_eq!(report["keys"], keys.len(), "{context}");
    for key in keys {
        let slot = usize::from(key_slot(key.as_ref()));
        assert_ne!(report["keys_per_slot"][slot], 0, "{}: {context}", key.as_ref().escape_ascii());
    }
}

fn check_recordings(series: &str) {
    for entry in fs::read_dir(format!("{RECORDINGS}/{series}")).expect("a folder") {
        let entry = entry.expect("a file");
        let name = entry.file_name().to_string_lossy().into_owned();
        let recording = fs::read(entry.path()).expect("a recording");
        let keys = match name.split(['-', '.']).next() {
            Some("empty") => Vec::new(),
            Some("bigkeys" | "memkeys") => keys_quoted_in(&recording),
            Some("match") => vec![&b"with space"[..]],
            _ => all_keys(),
        };
        assert_keys(&recording, &keys);
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn reads_recordings_of_redis_7() {
    check_recordings("redis-7.0");
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn reads_recordings_of_redis_8() {
    check_recordings("redis-8.8");
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn reads_recordings_of_valkey() {
    check_recordings("valkey-9.1");
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn numbers_in_a_plain_list_are_keys() {
    let shuffled = Vec::from_iter((1..=100).map(|n| (n * 37 % 100).to_string()));
    let sequence = Vec::from_iter((0..100).map(|n| n.to_string()));
    for list in [
        "1001 user:2 user:1 cart lock queue 1002 job",
        "7 g f e d c b a",
        "17 a b c d e f g h i j",
        "5 b a 0",
        &shuffled.join(" "),
        &sequence.join(" "),
    ] {
        assert_keys(list.replace(' ', "\n").as_bytes(), &Vec::from_iter(list.split(' ')));
    }
}

#[test]
fn pages_may_be_empty_and_come_from_several_nodes() {
    assert_keys(b"3\n\n0\na\n", &["a"]);
    assert_keys(b"0\nb\na\n0\n\n0\nc\n0\nd\n", &["a", "b", "c", "d"]);
}

#[test]
fn pages_with_keys_that_could_be_cursors_are_refused() {
    assert_keys(b"0\nb\n3\n1\n2\n", &["b", "3", "1", "2"]);
    assert_keys(b"2\nb\n100001\n1\nc\n0\na\n", &["b", "100001", "c", "a"]);
    let out = with_input(&["--keys", "-"], b"2\nb\nd\ng\n1\nc\ne\nf\n0\n6\na\n");
    let text = [out.stdout, out.stderr].concat();
    assert!(String::from_utf8_lossy(&text).contains("small numbers (1) count as keys"));
    let out = with_input(&["--keys", "-"], b"2\nb\nd\ng\n1\nc\ne\nf\n0\n6\n5\n7\na\n");
    assert_eq!(out.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&out.stderr).contains("3 keys that cannot be told"));
}

#[test]
fn a_long_session_has_only_its_keys() {
    let keys = Vec::from_iter((0..9000).map(|n| format!("user:{n}")));
    let mut session = String::new();
    for (cursor, page) in keys.chunks(1000).enumerate() {
        session += &format!("db:6379> scan {cursor} count 1000\n17\n{}\n", page.join("\n"));
    }
    assert_keys((session + "db:6379> dbsize\n9000\n").as_bytes(), &keys);
}

#[test]
fn a_long_list_may_follow_its_command() {
    let keys = Vec::from_iter((0..9000).map(|n| format!("user:{n}")));
    assert_keys(format!("$ redis-cli --scan\n{}", keys.join("\n")).as_bytes(), &keys);
}

#[test]
fn the_replies_to_ping_and_dbsize_are_refused() {
    for reply in ["PONG\n", "506\n", "(integer) 506\n", "$ redis-cli dbsize\n506\n"] {
        let out = with_input(&["--keys", "-"], reply.as_bytes());
        assert!(errors(&out).contains("not a list of keys"), "{reply}: {}", errors(&out));
    }
}

#[cfg(has_preload)]
#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn reads_what_the_real_programs_print() {
    use crate::verify::{dumps::Server, virtual_time::server_of};
    use std::process::{Command, Stdio};

    for series in SERIES {
        let server = Server::start(series);
        let path = server_of(series).path;
        let cli = format!("'{}-cli' -s socket", path.strip_suffix("-server").expect("a server"));
        let printed = |program: &str, args: &[&str]| {
            let mut command = Command::new(program);
            command.args(args).current_dir(&server.home).env("TERM", "xterm").stdin(Stdio::null());
            command.output().expect("it runs").stdout
        };
        let piped = |words: &str| printed("sh", &["-c", &format!("{cli} {words}")]);
        let on_terminal =
            |words: &str| printed("script", &["-qc", &format!("{cli} {words}"), "tty"]);
        let mut commands = String::from("CONFIG SET maxmemory-policy allkeys-lfu\n");
        for (_, quoted, command) in KEYS {
            commands += &(command.replace("KEY", quoted) + "\n");
        }
        fs::write(server.home.path().join("commands"), commands).expect("a file");
        assert!(!String::from_utf8_lossy(&piped("< commands")).contains("ERR"));

        for run in [&piped as &dyn Fn(&str) -> Vec<u8>, &on_terminal] {
            for report in ["--bigkeys", "--memkeys"].map(run) {
                assert!(keys_quoted_in(&report).len() >= 6, "one key of each type");
                assert_keys(&report, &keys_quoted_in(&report));
            }
            assert_keys(&run("--scan"), &all_keys());
            assert_keys(&run("--hotkeys"), &all_keys());
            assert_keys(&run("SCAN 0 COUNT 100"), &all_keys());
            if series == "redis-8.8" {
                assert_keys(&run("--keystats"), &all_keys());
            }
        }
    }
}
