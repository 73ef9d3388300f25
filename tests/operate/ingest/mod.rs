//! `slotscope ingest` with logs of real servers.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // processes run on real time

pub(crate) mod broken;
mod formats;
mod lines;
mod simulated;

use std::path::{Path, PathBuf};

use engine::trace::log::Date;
use engine::trace::ndjson;
use engine::trace::read::clock;
use operate::{
    ALWAYS, Blow, Fault, Ingested, Known, Log, LogFile, MAX_EVENTS, ingest, measured, merge,
};
use serde_json::Value;
use slotscope::explain::failovers;

use crate::support::memory;
use crate::support::program::program;
use crate::support::transcript::transcripts;

transcripts![
    cluster_evidence,
    cluster_incidents,
    cluster_outages,
    cluster_phases,
    commands,
    disks,
    lost_data,
    mistakes,
    #[ignore = "not in the sample: .ci/run rest"]
    periods,
    sentinel_causes,
    sentinel_evidence,
    sentinel_failovers,
    sentinel_incidents,
    sentinel_phases,
    sentinel_trouble,
    sources,
    starts,
    syncs,
    together,
];

/// Logs have whole milliseconds, and the recorder's clock differs slightly.
const CLOSE_MS: f64 = 5.0;

fn folder(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/oracle").join(name)
}

fn logs(folder: &Path, names: &[&str]) -> Vec<Log> {
    let read = |name: &&str| Log {
        name: name.to_string(),
        text: std::fs::read_to_string(folder.join(format!("{name}.log"))).expect("a log"),
    };
    names.iter().map(read).collect()
}

fn json(path: &Path) -> Value {
    serde_json::from_str(&std::fs::read_to_string(path).expect("a file")).expect("JSON")
}

#[test]
fn phases_of_a_cluster_failover_match_the_recording() {
    let dir = folder("example_S1_nt2000");
    let logs = logs(&dir, &["n1", "n2", "n3", "n4", "n5", "n6"]);
    let at = clock("23 Nov 2026 09:48:33.119").expect("a time");
    let fault = Fault { node: "n1".into(), clock: at, blow: Blow::Killed };
    let known = Known { faults: vec![fault], node_timeout: 2000, ..Known::default() };
    let all = ingest(&logs, &known).expect("logs");
    assert_eq!(all.notes, [""; 0], "whose log is whose");
    let found = failovers(&all.trace, &all.names, &all.plan);
    let failover = found.first().expect("a failover");
    assert_eq!(all.names.host_name(failover.victim), "n1");
    assert_eq!(all.names.host_name(failover.winner.expect("a winner")), "n5");
    let recorded = &json(&folder("S1_nt2000.json"))["trials"][0]["metrics"];
    let mut compared = 0;
    for (name, at) in failover.milestones.named() {
        // Measured by clients and polls, so not in any log.
        if ["slots_served", "views_converged"].contains(&name) {
            continue;
        }
        let ours = failover.since(at.unwrap_or_else(|| panic!("no {name}"))) as f64 / 1000.0;
        let theirs = recorded[name].as_f64().expect("a number");
        assert!((ours - theirs).abs() <= CLOSE_MS, "{name}: {ours} here, {theirs} recorded");
        compared += 1;
    }
    assert_eq!(compared, 9);
    assert_eq!(failover.announced_delay_ms, Some(833));
    let phases: Vec<&str> = failover.phases.iter().map(|phase| phase.name.key(false)).collect();
    assert_eq!(phases[..4], ["silence", "agreement", "election delay", "votes"]);
}

/// Returns the logs of the master n1 and its replicas n2 and n3, whose ids are `{a}` to `{c}`. Each
/// line of a replica is given as seconds after 10:00, and text.
fn shard(n2: &[(&str, &str)], n3: &[(&str, &str)]) -> [Log; 3] {
    [node_log("n1", "{a}", &[]), node_log("n2", "{b}", n2), node_log("n3", "{c}", n3)]
}

fn node_log(name: &str, id: &str, lines: &[(&str, &str)]) -> Log {
    let mut text =
        format!("9:M 20 Dec 2026 10:00:00.000 * No cluster configuration found, I'm {id}\n");
    for (time, message) in lines {
        text += &format!("9:S 20 Dec 2026 10:00:{time} * {message}\n");
    }
    Log { name: name.into(), text: with_ids(text) }
}

/// Expands `{a}` to `{d}` to node ids.
fn with_ids(mut text: String) -> String {
    for letter in ["a", "b", "c", "d"] {
        text = text.replace(&format!("{{{letter}}}"), &letter.repeat(40));
    }
    text
}

/// Valkey logs immediately why a replica waits, even if its sibling has won by then.
#[test]
fn a_waiting_replica_does_not_count_as_a_failover() {
    let winner = [
        ("05.000", "Marking node {a} () as failing (quorum reached)."),
        (
            "05.000",
            "Start of election delayed for 0 milliseconds (rank #0, primary rank #0, offset 14).",
        ),
        ("05.000", "Starting a failover election for epoch 10, node config epoch is 1"),
        ("05.004", "Failover election won: I'm the new primary."),
        ("05.004", "Setting myself to primary in shard s after failover; my old primary is {a} ()"),
    ];
    let sibling = [
        ("05.001", "FAIL message received from {b} () about {a} ()"),
        (
            "05.001",
            "Start of election delayed for 245 milliseconds (rank #1, primary rank #0, offset 14).",
        ),
        (
            "05.047",
            "Currently unable to failover: Waiting the delay before I can start a new failover.",
        ),
    ];
    let all = ingest(&shard(&winner, &sibling), &Known::default()).expect("logs");
    assert_eq!(failovers(&all.trace, &all.names, &all.plan).len(), 1);
}

#[test]
fn a_forced_failover_replaces_the_master_that_the_replica_followed() {
    let forced = [
        ("05.000", "Forced failover user request accepted."),
        ("05.080", "Start of election delayed for 0 milliseconds (rank #0, offset 14)."),
        ("05.080", "Starting a failover election for epoch 10."),
        ("05.082", "Failover election won: I'm the new master."),
    ];
    let logs = shard(&forced, &[]);
    let all = ingest(&logs, &Known::default()).expect("logs");
    assert!(failovers(&all.trace, &all.names, &all.plan).is_empty(), "no line names the master");

    let known = Known { masters: vec![("n2".into(), "n1".into())], ..Known::default() };
    let all = ingest(&logs, &known).expect("logs");
    let found = failovers(&all.trace, &all.names, &all.plan);
    assert_eq!(found.len(), 1);
    assert_eq!(all.names.host_name(found[0].victim), "n1");
}

#[test]
fn moments_of_a_sentinel_failover_match_the_recording() {
    let dir = folder("example_T1_2000");
    let trial = json(&dir.join("trial.json"));
    let t0 = (trial["t0_unix_ms"].as_f64().expect("a time") * 1000.0) as u64;
    let logs = logs(&dir, &["m1", "r1", "r2", "s1", "s2", "s3"]);
    let story = measured(&logs, Some(t0), "", &Default::default()).expect("a failover");
    assert_eq!(story.promoted.as_deref(), Some("r1"));
    let mut compared = 0;
    let moments = |name: &str| name.starts_with("leader_") || name.starts_with("sdown_");
    for (name, ours) in story.metrics.iter().filter(|(name, _)| moments(name)) {
        let Some(theirs) = trial["metrics"][name].as_f64() else { continue };
        let ours = ours.expect("a value");
        assert!((ours - theirs).abs() <= CLOSE_MS, "{name}: {ours} here, {theirs} recorded");
        compared += 1;
    }
    assert!(compared >= 12, "{compared}");
}

fn trace(all: &Ingested) -> String {
    let mut out = Vec::new();
    ndjson::write(&all.trace, &all.names, &mut out).expect("memory can be written");
    String::from_utf8(out).expect("JSON")
}

#[test]
fn streamed_files_give_the_same_as_text() {
    for (name, logs_of, fault) in [
        (
            "example_S1_nt2000",
            &["n1", "n2", "n3", "n4", "n5", "n6"][..],
            Some("23 Nov 2026 09:48:33.119"),
        ),
        ("example_S1_nt2000", &["n2", "n5"][..], None),
        ("example_T1_2000", &["m1", "r1", "r2", "s1", "s2", "s3"][..], None),
    ] {
        let dir = folder(name);
        let texts = logs(&dir, logs_of);
        let open = |log: &&str| LogFile::open(&dir.join(format!("{log}.log"))).expect("a log");
        let files: Vec<LogFile> = logs_of.iter().map(open).collect();
        let at = fault.map(|text| clock(text).expect("a time"));
        let faults = at.map(|clock| Fault { node: "n1".into(), clock, blow: Blow::Killed });
        let known =
            Known { faults: faults.into_iter().collect(), node_timeout: 2000, ..Known::default() };
        let whole = ingest(&texts, &known).expect("logs");
        let streamed = merge(&files, &known, &ALWAYS).expect("logs").analyse(&known).all;
        assert_eq!(trace(&streamed), trace(&whole));
        assert_eq!((&streamed.notes, streamed.zero), (&whole.notes, whole.zero));
    }
}

/// Writes a log with a failover after hours of uneventful lines.
fn long_log(path: &Path, bytes: usize) {
    let failover =
        std::fs::read_to_string(folder("example_S1_nt2000").join("n5.log")).expect("a log");
    let first = failover.lines().next().and_then(engine::trace::read::line).expect("a line").clock;
    let chatter = "Pinging node 0123456789abcdef0123456789abcdef01234567";
    let mut text = String::with_capacity(bytes + 1000);
    let mut at = first - 36 * 3_600_000_000;
    while text.len() < bytes {
        text += &format!("19545:S {} . {chatter}\n", Date(at));
        at += 100_000;
    }
    assert!(at < first, "the log goes forward");
    std::fs::write(path, text + &failover).expect("written");
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn memory_does_not_grow_with_the_length_of_the_log() {
    const LOG: usize = 12 << 20;
    let dir = tempfile::tempdir().expect("a folder");
    let path = dir.path().join("n5.log");
    long_log(&path, LOG);
    let ingest = |more: &[&str]| memory::run(program(["ingest"]).arg(&path).args(more));
    let output = ingest(&["--brief"]);
    assert_eq!(output.code, Some(0), "{}", output.text);
    assert!(output.text.contains(" replaced "), "{}", output.text);
    assert!(output.peak < LOG as u64, "{} MiB for {} MiB of log", output.peak >> 20, LOG >> 20);
    // Time ranges can be selected.
    let output = ingest(&["--to", "23 Nov 2026 09:40:00"]);
    assert_eq!(output.code, Some(0), "{}", output.text);
    assert!(output.text.contains("No failover in these logs"), "{}", output.text);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn rejects_too_many_events() {
    // Each start and end of a process makes three events.
    let line = |pid| {
        format!("{pid}:M 23 Nov 2026 09:48:33.119 # Redis is now ready to exit, bye bye...\n")
    };
    let text = (line(1) + &line(2)).repeat(MAX_EVENTS / 6 + 1);
    let wrong =
        ingest(&[Log { name: "n1".into(), text }], &Known::default()).expect_err("too many");
    assert!(
        wrong[0].to_string().contains("more than 2000000 events")
            && wrong[0].to_string().contains("--from"),
        "{wrong:?}"
    );
}
