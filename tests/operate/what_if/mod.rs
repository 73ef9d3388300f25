//! `slotscope what-if`: input formats, errors, and proposed moves that remove the fatal losses.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // processes run on real time

mod cut_off;
mod formats;
mod incidents;
mod live;
mod script;
mod trouble;
mod withheld;

use std::io::Write as _;
use std::process::{Child, Stdio};

use serde_json::{Value, json};
use tempfile::NamedTempFile;

use crate::support::program::{Output, interrupt, program, single_spaced};
use crate::support::transcript::transcripts;

transcripts![
    #[ignore = "not in the sample: .ci/run rest"]
    drills,
    hosts,
    #[ignore = "not in the sample: .ci/run rest"]
    incomplete,
    #[ignore = "slow: .ci/run long"]
    known_trouble,
    #[ignore = "not in the sample: .ci/run rest"]
    lost_master,
    #[ignore = "not in the sample: .ci/run rest"]
    mistakes,
    #[ignore = "not in the sample: .ci/run rest"]
    mixed_versions,
    moves,
    #[ignore = "slow: .ci/run long"]
    no_plan,
    noted,
    #[ignore = "not in the sample: .ci/run rest"]
    one_table,
    #[ignore = "not in the sample: .ci/run rest"]
    partial_masters,
    partial_sentinels,
    #[ignore = "not in the sample: .ci/run rest"]
    partial_slots,
    pastes,
    #[ignore = "not in the sample: .ci/run rest"]
    permissions,
    #[ignore = "not in the sample: .ci/run rest"]
    readiness,
    #[ignore = "not in the sample: .ci/run rest"]
    refusals,
    #[ignore = "not in the sample: .ci/run rest"]
    roles,
    #[ignore = "slow: .ci/run long"]
    scenarios,
    #[ignore = "not in the sample: .ci/run rest"]
    sentinel_formats,
    #[ignore = "not in the sample: .ci/run rest"]
    sentinel_layout,
    single_replies,
    #[ignore = "slow: .ci/run slow"]
    few_masters,
    #[ignore = "slow: .ci/run slow"]
    other_data,
];

/// Three masters and their replicas, each on its own host.
const NODES: &str = include_str!("nodes.txt");
/// The replies of one of three sentinels, which watch a master with one replica.
const SENTINEL: &str = include_str!("sentinel.txt");
const QUICK: &str = "--node-timeout 1000 --trials 1";

/// Returns CLUSTER NODES for a cluster at 10.0.0.1 and the following addresses, masters first.
fn cluster(masters: usize, replicas: usize) -> String {
    let mut table = String::new();
    for node in 0..masters * (replicas + 1) {
        let shard = node % masters;
        let epoch = shard + 1;
        table += &format!("{node:040x} 10.0.0.{}:7000@17000 ", node + 1);
        if node < masters {
            let first = shard * 16_384 / masters;
            let last = (shard + 1) * 16_384 / masters - 1;
            table += &format!("master - 0 0 {epoch} connected {first}-{last}\n");
        } else {
            table += &format!("slave {shard:040x} 0 0 {epoch} connected\n");
        }
    }
    table
}

/// Returns a file that puts 10.0.0.1 and the following addresses on these hosts.
fn host_map(hosts: &[&str]) -> NamedTempFile {
    let mut file = NamedTempFile::new().expect("a file");
    for (i, host) in hosts.iter().enumerate() {
        writeln!(file, "10.0.0.{} {host}", i + 1).expect("written");
    }
    file
}

fn spawn(options: &str, input: &str) -> Child {
    let mut child = program(["what-if", "-"])
        .args(shlex::split(options).expect("balanced quotes"))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("slotscope runs");
    // If the arguments are wrong, stdin is not read.
    let _ = child.stdin.take().expect("a pipe").write_all(input.as_bytes());
    child
}

fn wait(child: Child) -> Output {
    let output = child.wait_with_output().expect("slotscope ends");
    Output {
        code: output.status.code(),
        out: single_spaced(&String::from_utf8_lossy(&output.stdout)),
        err: String::from_utf8_lossy(&output.stderr).into_owned(),
    }
}

/// Runs `what-if` on standard input.
fn what_if(options: &str, input: &str) -> Output {
    wait(spawn(options, input))
}

#[track_caller]
fn json_of(options: &str, input: &str) -> Value {
    let output = what_if(&format!("--format json {options}"), input);
    assert_eq!(output.code, Some(0), "{}", output.text());
    serde_json::from_str(&output.text()).expect("nothing but JSON")
}

#[test]
fn proposed_moves_remove_the_fatal_losses() {
    let nodes = cluster(6, 1);
    // The first two masters share a host with their replicas.
    let hosts = host_map(&["h0", "h1", "h2", "h3", "h4", "h5", "h0", "h1", "h3", "h4", "h5", "h0"]);
    let options = format!("{QUICK} --single --hosts '{}'", hosts.path().display());
    let report = json_of(&options, &nodes);
    let commands = report["commands"].to_string();
    assert!((1..=4).contains(&commands.matches("cluster replicate").count()), "{commands}");
    assert!(!commands.contains("wait_for"), "{commands}");
    assert_eq!(report["proof"], json!({"losses": 2, "served_again": 2}));

    let gated = what_if(&format!("{options} --gate 'fatal = 0'"), &nodes);
    assert_eq!(gated.code, Some(1));
    gated.has(&["gate `fatal = 0` failed: 2 single failures are"]);
}

#[test]
fn the_report_of_a_large_cluster_fits_one_screen() {
    let nodes = cluster(40, 0);
    let report = what_if("--node-timeout 1s --trials 1", &nodes).text();
    assert!(report.starts_with("The cluster has 40 single points of failure"), "{report}");
    assert!(report.contains("cluster-node-timeout 1 s"), "{report}");
    assert!(report.contains("FATAL any one master"), "{report}");
    assert_eq!(report.matches("FATAL").count(), 1, "{report}");
    assert!(report.lines().count() <= 24, "{report}");

    let verbose = what_if(&format!("{QUICK} -v --single --show 40"), &nodes).text();
    assert_eq!(verbose.matches("FATAL master").count(), 40, "{verbose}");
    let quiet = what_if(&format!("{QUICK} -q"), &nodes).text();
    assert_eq!(quiet.lines().count(), 1, "{quiet}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn an_interrupted_run_prints_partial_results() {
    let nodes = cluster(6, 1);
    for (format, input, progress) in [
        ("text", nodes.as_str(), "stopped after 27 of 78 failures"),
        ("json", &nodes, r#""losses_tried": 27"#),
        ("text", SENTINEL, "stopped after"),
    ] {
        let mut child = spawn(&format!("--trials 10000 --format {format}"), input);
        interrupt(&mut child);
        let output = wait(child);
        assert_eq!(output.code, Some(130), "{}", output.text());
        output.has(&[progress]);
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn escapes_names_for_the_terminal() {
    let hosts = host_map(&["\u{1b}[31mred"; 4]);
    let options = format!("{QUICK} --single --hosts '{}'", hosts.path().display());
    let output = what_if(&options, &cluster(2, 1));
    assert_eq!(output.code, Some(0), "{}", output.text());
    output.has(&["[31mred"]);
    output.lacks(&["\u{1b}"]);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn quotes_names_for_the_shell() {
    let mut hosts = host_map(&["a", "b", "a"]);
    writeln!(hosts, "asked c").expect("written");
    let options = format!("{QUICK} --single -v --hosts '{}'", hosts.path().display());
    let output = what_if(&options, &SENTINEL.replace("mymaster", "my;master"));
    output.has(&["sentinel reset 'my;master'"]);
}
