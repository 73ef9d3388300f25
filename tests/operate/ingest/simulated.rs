//! `ingest` with the logs of simulated runs, whose true course is known, and with damaged files.

use std::collections::BTreeMap;
use std::io::Write as _;
use std::path::Path;

use engine::base::{Dur, Rng};
use engine::trace::read::clock;
use flate2::{Compression, write::GzEncoder};
use serde_json::Value;

use crate::support::program::{Output, output, program};
use testkit::sweep;

fn in_folder(folder: &Path, args: &[&str]) -> Output {
    output(program(args).current_dir(folder))
}

#[test]
fn counts_the_votes_of_the_run() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    for seed in 1..=sweep::choose(4, 24) {
        // The logs are read in the order of their names, so vary which node is the candidate.
        let masters = [3, 5][seed % 2];
        let victim = seed % masters + 1;
        let scenario = format!(
            r#"
title = "t"
end = "6s"
seed = {seed}
[cluster]
form = "nodes.conf"
masters = {masters}
config = {{ cluster-node-timeout = 1000, loglevel = "notice", repl-diskless-sync-delay = 0 }}
[[step]]
at = "1s"
do.kill = "n{victim}"
"#
        );
        std::fs::write(folder.join("s.toml"), scenario).expect("written");
        let logs = format!("logs-{seed}");
        in_folder(folder, &["run", "s.toml", "--log", &logs, "--trace", "trace"]);
        let trace = std::fs::read_to_string(folder.join("trace")).expect("a trace");
        let events = trace.lines().filter(|line| line.contains("VoteGranted"));
        let votes: Vec<Value> = events.map(|e| serde_json::from_str(e).expect("JSON")).collect();
        let last = votes.last().expect("an election");
        let count = votes.iter().filter(|vote| vote["epoch"] == last["epoch"]).count();
        let reversed = (1..=2 * masters).rev().map(|n| format!("{logs}/n{n}.log")).collect();
        for files in [vec![logs.clone()], reversed] {
            let read =
                output(program(["ingest", "--format", "json"]).args(files).current_dir(folder));
            let all: Value = serde_json::from_str(&read.out).expect("JSON");
            let outage = &all["outages"][0];
            assert_eq!((&outage["winner"], &outage["votes"]), (&last["to"], &count.into()));
        }
    }
}

/// Returns a scenario in which four processes stop, die or freeze within a few seconds.
fn overlapping_faults(seed: u64, has_sentinels: bool) -> String {
    let mut rng = Rng::named(seed, "overlapping faults");
    let config = "repl-diskless-sync-delay = 0, appendonly = 'yes', loglevel = 'notice'";
    let mut text = String::from("title = 't'\nend = '26s'\n");
    let mut nodes = if has_sentinels {
        text += "[sentinel]\ndown-after-milliseconds = 2000\nfailover-timeout = 5000\n";
        text += &format!("[replication]\nreplicas = 2\nconfig = {{ {config} }}\n");
        vec!["n1", "n2", "n3", "s1", "s2"]
    } else {
        text += "[cluster]\nform = 'nodes.conf'\n";
        text += &format!("config = {{ {config}, cluster-node-timeout = 2000 }}\n");
        vec!["n1", "n2", "n3", "n4", "n5"]
    };
    let mut at = 1000;
    for _ in 0..4 {
        let node = nodes.remove(rng.below64(2) as usize);
        let fault = ["kill", "stop", "pause"][rng.below64(3) as usize];
        text += &format!("[[step]]\nat = '{at}ms'\ndo.{fault} = '{node}'\n");
        if rng.below64(4) > 0 {
            text += &format!("for = '{}ms'\n", 500 + rng.below64(8000));
        }
        at += rng.below64(5000);
    }
    text
}

#[test]
#[ignore = "slow: .ci/run long"]
fn counts_each_outage_of_overlapping_faults_once() {
    let mut repeated = 0;
    for seed in 0..sweep::choose(9, 60) as u64 {
        let folder = tempfile::tempdir().expect("a folder");
        let folder = folder.path();
        let has_sentinels = seed % 3 == 2;
        let scenario = overlapping_faults(seed, has_sentinels);
        let parsed = slotscope::scenario::parse("s", &scenario, Path::new("")).expect("a scenario");
        let run = parsed.run(seed, engine::trace::Level::Notice);
        super::broken::write_logs(&run.world, folder, true);
        let real = engine::service::Availability::of(&run.world).outages.len();

        let args = ["ingest", ".", "--node-timeout", "2s", "--format"];
        let report = in_folder(folder, &[&args[..], &["text"]].concat()).out;
        let context = format!("{scenario}\n{real} outages\n{report}");
        let words = Vec::from_iter(report.split_whitespace());
        if let Some(pair) = words.windows(2).find(|pair| pair[1].starts_with("outages")) {
            assert!(pair[0].parse::<usize>().expect("a count") <= real, "{context}");
        }
        let json = in_folder(folder, &[&args[..], &["json"]].concat()).out;
        let json: Value = serde_json::from_str(&json).expect("JSON");
        let periods = json["periods"].as_array().expect("periods").iter();
        let periods = periods.filter(|it| it["kind"] != "two-masters" && it["kind"] != "cut-off");
        assert!(periods.count() <= real, "{context}");

        let time = |value: &Value| clock(value.as_str().expect("text")).expect("a time");
        let mut last_ends = BTreeMap::new();
        for outage in json["outages"].as_array().expect("outages") {
            let Some(master) = outage["master"].as_str() else { continue };
            // The replica of n1 is n4, and so on.
            let shard = if has_sentinels { 0 } else { master.as_bytes()[1] % 3 };
            let is_estimate = outage["evidence"] == "last-line";
            let known = time(&outage[if is_estimate { "to" } else { "from" }]);
            let last_end = last_ends.insert(shard, time(&outage["to"]));
            assert!(last_end.is_none_or(|end| end <= known), "{context}");
        }
        repeated += usize::from(real > 1);
    }
    assert!(repeated > 0, "no run has several outages");
}

/// Returns the table of phases in a report: each name, and its length in milliseconds.
fn phases(report: &str) -> BTreeMap<String, u64> {
    let row = |line: &str| {
        let mut cells = line.strip_prefix("  ")?.split("  ").filter(|cell| !cell.is_empty());
        Some((cells.next()?.to_string(), Dur::parse(cells.next()?).ok()?.0 / 1000))
    };
    report.lines().filter_map(row).collect()
}

const CLUSTER: &str = r#"
[cluster]
form = "nodes.conf"
config = { cluster-node-timeout = 1000, repl-diskless-sync-delay = 0, loglevel = "debug" }
"#;

const SENTINELS: &str = "
[sentinel]
down-after-milliseconds = 1000
failover-timeout = 3000
[replication]
replicas = 2
config = { repl-diskless-sync-delay = 0 }
";

#[test]
fn logs_have_the_same_phases_as_their_run() {
    // Logs have whole milliseconds, and reports have three digits.
    const CLOSE_MS: u64 = 12;
    let kill = "do.kill = 'n1'";
    let command = "do.command = { node = 'n4', run = 'CLUSTER FAILOVER' }";
    for (deployment, action, expected) in [
        (CLUSTER, kill, &["silence", "agreement", "election delay", "votes"][..]),
        (CLUSTER, command, &["request", "offset", "votes"]),
        (SENTINELS, kill, &["silence", "agreement", "votes", "selection", "promotion"]),
    ] {
        let folder = tempfile::tempdir().expect("a folder");
        let folder = folder.path();
        // On a slow network, most phases are long enough to be compared.
        let scenario = format!(
            r#"
title = "t"
end = "12s"
{deployment}
[network]
latency = "20ms"
[[step]]
at = "2s"
{action}
"#
        );
        std::fs::write(folder.join("s.toml"), scenario).expect("written");
        in_folder(folder, &["run", "s.toml", "--log", "logs"]);
        let explained = in_folder(folder, &["explain", "s.toml"]).text();
        let ingested = in_folder(folder, &["ingest", "logs", "--node-timeout", "1s"]).text();
        let both = format!("{explained}\n{ingested}");
        let [of_run, of_logs] = [&explained, &ingested].map(|report| phases(report));
        for name in expected {
            assert!(of_run.contains_key(*name) && of_logs.contains_key(*name), "{name}:\n{both}");
        }
        for name in of_run.keys().chain(of_logs.keys()) {
            let [run, logs] = [&of_run, &of_logs].map(|all| all.get(name).copied().unwrap_or(0));
            // A replica notices that its master was killed only when the reset arrives.
            let late = if name == "silence" { 40 } else { 0 };
            assert!(run.abs_diff(logs) <= CLOSE_MS + late, "{name}:\n{both}");
        }
    }
}

const FIRST: &str = "1:S 20 Dec 2026 10:00:00.000 # Start of election delayed for 750 milliseconds \
                     (rank #0, offset 1).\n";
const SECOND: &str = "1:S 20 Dec 2026 10:00:00.800 # Starting a failover election for epoch 77.\n";

fn gzip(text: &str, level: Compression) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), level);
    encoder.write_all(text.as_bytes()).expect("written");
    encoder.finish().expect("compressed")
}

fn ingest_gzip(bytes: &[u8]) -> Output {
    let folder = tempfile::tempdir().expect("a folder");
    std::fs::write(folder.path().join("n1.log.gz"), bytes).expect("written");
    in_folder(folder.path(), &["ingest", "-v", "n1.log.gz"])
}

#[test]
fn reads_gzip_files_with_several_members_and_padding() {
    let [first, second, empty] = [FIRST, SECOND, ""].map(|text| gzip(text, Compression::best()));
    for padding in [0, 1, 512, 100_000] {
        let output = ingest_gzip(&[&first[..], &empty, &second, &vec![0; padding]].concat());
        assert_eq!(output.code, Some(0), "{}", output.err);
        output.has(&["750", "epoch 77"]);
    }
}

#[test]
fn rejects_damaged_gzip_files() {
    let whole = gzip(&[FIRST, SECOND].concat(), Compression::none());
    let rejects = |bytes: &[u8], why: &str| {
        let output = ingest_gzip(bytes);
        assert_eq!(output.code, Some(2), "{}", output.out);
        output.has(&["n1.log.gz", why]);
    };
    let delay = whole.windows(3).position(|bytes| bytes == b"750").expect("stored as it is");
    // In the text, the checksum and the length.
    for at in [delay, whole.len() - 8, whole.len() - 4] {
        let mut flipped = whole.clone();
        flipped[at] ^= 1;
        rejects(&flipped, "corrupt");
    }
    for length in [2, 9, 12, delay, whole.len() - 8, whole.len() - 1] {
        rejects(&whole[..length], "truncated");
    }
    rejects(&[&whole, SECOND.as_bytes()].concat(), "corrupt");
}
