//! Files and options as people type, paste and save them.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // processes run on real time

mod property;

use std::fs::{self, File};

use engine::params::{parse_conf, parse_sentinel_conf};
use engine::redis_output::{MAX_TEXT_BYTES, MAX_TEXT_LINES};

use crate::support::program::{Output, in_inputs, output, program};
use crate::support::transcript::transcripts;
use testkit::sweep;

transcripts![
    conf_files,
    #[ignore = "slow: .ci/run long"]
    host_maps,
    #[ignore = "slow: .ci/run long"]
    keys,
    #[ignore = "not in the sample: .ci/run rest"]
    line_numbers,
    scenarios,
];

const NODES: &str = include_str!("../../fixtures/inputs/typed/nodes.txt");
const HOSTS: &str = include_str!("../../fixtures/inputs/typed/hosts.txt");
const WHAT_IF: &str = "what-if --single --trials 1 --node-timeout 200";

/// Runs a command in the folder of fixtures, with `content` as standard input and as the file `{}`.
fn run_on(command: &str, content: impl AsRef<[u8]>) -> Output {
    let dir = tempfile::tempdir().expect("a folder");
    let path = dir.path().join("input");
    fs::write(&path, content).expect("written");
    let words = command.split(' ').map(|word| word.replace("{}", &path.to_string_lossy()));
    let fixtures = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/inputs/typed");
    output(program(words).current_dir(fixtures).stdin(File::open(&path).expect("a file")))
}

fn with_hosts(map: impl AsRef<[u8]>) -> Output {
    run_on(&format!("{WHAT_IF} nodes.txt --hosts {{}}"), map)
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn a_host_with_an_invisible_character_is_the_same_host() {
    let gated = |map: &str| {
        let mut words: Vec<&str> = WHAT_IF.split(' ').collect();
        words.extend(["nodes.txt", "--gate", "fatal = 0", "--hosts", map]);
        in_inputs("typed", &words)
    };
    let clean = gated("hosts.txt");
    clean.has(&["not survive the failure of host h1."]);
    for map in [
        "hosts-no-break-space.txt",
        "hosts-wide-space.txt",
        "hosts-zero-width.csv",
        "hosts-wide-separator.txt",
        "hosts-chinese-header.csv",
    ] {
        let got = gated(map);
        assert_eq!((got.code, &got.out), (Some(1), &clean.out), "{map}: {}", got.err);
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn reads_host_maps_from_chinese_and_western_keyboards() {
    let clean = with_hosts(HOSTS).out;
    let windows_1252 = [HOSTS.trim_end_matches("h1\n").as_bytes(), b"h1\xa0\n"].concat();
    for map in [
        format!("节点，主机\n{}", HOSTS.replace(' ', "，")).into_bytes(),
        HOSTS.replace(" h1", " “h1” ＃ 注释").into_bytes(),
        format!("```\n{HOSTS}```\n").into_bytes(),
        HOSTS.replace('\n', "\r").into_bytes(),
        HOSTS.replace("4 h1", "4 \x1b[32mh1\x1b[0m").into_bytes(),
        format!("ip,port，host\n{}", HOSTS.replace(' ', ",6379.0,")).into_bytes(),
        windows_1252,
    ] {
        let got = with_hosts(&map);
        assert_eq!(got.out, clean, "{}: {}", map.escape_ascii(), got.err);
    }
}

/// The bytes are a no-break space in Windows-1252, and a full-width space in GBK.
#[test]
fn a_stray_space_in_a_legacy_encoding_never_splits_a_host() {
    let clean = with_hosts(HOSTS).out;
    for host in [&b"\xa0h1"[..], b"h1\xa0", b"\xa1\xa1h1", b"h1\xa1\xa1"] {
        let got = with_hosts([HOSTS.trim_end_matches("h1\n").as_bytes(), host, b"\n"].concat());
        let is_refused = got.code == Some(2) && got.err.contains(":6: the encoding");
        assert!(is_refused || got.out == clean, "{}: {}", host.escape_ascii(), got.text());
    }
}

#[test]
fn a_comment_may_touch_a_host() {
    let spellings = ["h1#note", "h1＃注释", "h1#2", "h1#the old one", "\"h1\"#note"];
    for host in sweep::every(3, spellings) {
        let output = with_hosts(HOSTS.replace("4 h1", &format!("4 {host}")));
        assert_eq!(output.code, Some(0), "{}", output.text());
        output.has(&["failure of host h1.", "is read as a comment"]);
    }
}

#[test]
fn the_name_of_a_monitored_master_needs_one_spelling() {
    let conf = "sentinel monitor a–b 10.0.0.1 6379 1\nsentinel parallel-syncs a–b 1\n";
    assert!(parse_sentinel_conf("f", conf).is_ok());
    let with_hyphen = conf.replace("syncs a–b", "syncs a-b");
    let errors = parse_sentinel_conf("f", &with_hyphen).err().unwrap_or_default();
    assert!(errors.iter().any(|error| error.to_string().contains("U+2013")), "{errors:?}");
}

#[test]
fn a_numbered_directive_is_no_setting_of_a_module() {
    for line in ["2.hz 1", "1.2 hz 1", "a. hz 1", "... and more", "redis.conf:hz 1"] {
        assert!(parse_conf("f", line).is_err(), "{line}");
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn every_reader_of_pastes_enforces_both_limits() {
    let too_large = format!("{NODES}{}", " ".repeat(MAX_TEXT_BYTES));
    let too_long = format!("{NODES}{}", "\n".repeat(MAX_TEXT_LINES));
    for (text, says) in [(too_large, "larger than 16 MiB"), (too_long, "more than 1048576 lines")] {
        for command in ["what-if", "what-if nodes.txt --hosts", "slot a --nodes"] {
            for input in ["-", "{}"] {
                let output = run_on(&format!("{command} {input}"), &text);
                assert_eq!(output.code, Some(2), "{}", output.text());
                output.has(&[says]);
            }
        }
    }
}
