//! `--sweep` of `play` and `export`: its picture has the figures of `run`, and `lab` offers it.

use std::collections::BTreeMap;

use engine::base::Dur;
use serde_json::Value;

use crate::support::program::{output, program, slotscope};
use testkit::sweep;

/// A scenario with its options, a setting, and two of its values.
const SWEEPS: [(&str, &str, [&str; 2]); 12] = [
    ("failover --seed 8", "cluster-node-timeout", ["2s", "60s"]),
    ("failover --set cluster-node-timeout=1s", "replicas-per-master", ["0", "1"]),
    ("failover --set end=35s", "cluster-node-timeout", ["2s", "45s"]),
    ("failover --set cluster-node-timeout=2s", "fault", ["partition", "pause"]),
    ("failover --set fault=kill --version valkey-9.1", "masters", ["3", "5"]),
    ("sentinel-failover --seed 3", "down-after-milliseconds", ["1s", "10s"]),
    ("sentinel-failover", "version", ["redis-6.2", "valkey-9.1"]),
    ("frozen-master", "cluster-node-timeout", ["2s", "60s"]),
    ("wait-is-no-promise", "client.wait", ["off", "2"]),
    ("two-replicas --seed 2", "cluster-node-timeout", ["1s", "5s"]),
    ("long-pause", "masters", ["3", "4"]),
    ("master-dies-with-sentinel", "replicas", ["1", "3"]),
];

fn printed(line: &str) -> String {
    let words = shlex::split(line).expect("a command line");
    let printed = output(&mut program(words));
    assert!(matches!(printed.code, Some(0 | 1)), "{line}\n{}", printed.text());
    printed.out
}

/// Returns the texts of a picture, row by row.
fn texts(svg: &str) -> Vec<Vec<String>> {
    let mut rows: BTreeMap<u32, Vec<String>> = BTreeMap::new();
    for element in svg.lines().filter_map(|line| line.strip_suffix("</text>")) {
        let (attributes, text) = element.split_once('>').expect("a tag");
        let y = attributes.split('"').nth(3).and_then(|y| y.parse().ok()).expect("a position");
        rows.entry(y).or_default().push(text.into());
    }
    rows.into_values().collect()
}

/// Returns the outage, the failed requests, the lost writes, and the failovers of both runs.
fn table(svg: &str) -> Vec<Vec<String>> {
    let rows = texts(svg);
    let headings = rows.iter().position(|row| row.contains(&"failed requests".into()));
    let first = headings.unwrap_or_else(|| panic!("no table: {rows:#?}")) + 1;
    rows[first..first + 2].iter().map(|row| row[1..5].to_vec()).collect()
}

/// Returns the same figures as `run` and `lab` report them.
fn figures_of_run(options: &str) -> Vec<String> {
    let text = printed(&format!("run {options} --json --budget 0"));
    let run: Value = serde_json::from_str(&text).expect("JSON");
    let length = |outage: &Value| {
        let to = outage["to_ms"].as_f64().or(run["end_ms"].as_f64()).expect("a time");
        Dur(((to - outage["from_ms"].as_f64().expect("a time")) * 1000.0).round() as u64)
    };
    let outages = run["service"]["outages"].as_array().expect("outages");
    let longest = outages.iter().map(length).max().unwrap_or_default().rounded();
    let is_open = outages.last().is_some_and(|outage| outage["to_ms"].is_null());
    let writes = |name: &str| run["writes"][name].as_u64().expect("a count");
    // The list of failovers in that JSON has only those of clusters.
    let seed =
        if options.contains("--seed") { String::new() } else { format!("--seed {}", run["seed"]) };
    let trial = printed(&format!("lab {options} {seed} --trials 1 --format jsonl"));
    let trial: Value = serde_json::from_str(&trial).expect("JSON");
    vec![
        if is_open { format!("≥{longest}") } else { longest },
        run["requests"]["failed"].to_string(),
        writes("lost").to_string(),
        trial["metrics"]["n_failovers"].as_f64().expect("a count").to_string(),
    ]
}

fn without_commas(row: &[String]) -> Vec<String> {
    row.iter().map(|cell| cell.replace(',', "")).collect()
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn the_table_has_the_figures_of_run_for_each_value() {
    for (options, key, values) in sweep::every(2, SWEEPS.to_vec()) {
        let line = format!("export {options} --sweep {key}={} --svg -", values.join(","));
        for (row, value) in table(&printed(&line)).iter().zip(values) {
            let expected = figures_of_run(&format!("{options} --set {key}={value}"));
            assert_eq!(without_commas(row), expected, "{value} in `{line}`");
        }
    }
}

#[test]
fn the_scale_goes_on_where_the_scenario_ends_during_an_outage() {
    let svg = printed("export failover --set end=35s --sweep cluster-node-timeout=2s,45s --svg -");
    assert_eq!(table(&svg)[1][0], "≥30 s");
    let screen = texts(&svg).concat().join("\n");
    assert_eq!(screen.matches("n4 took over after an outage").count(), 2, "{screen}");
    assert!(screen.contains("At the end (35 s)"), "{screen}");
    assert!(screen.contains("The scenario ends at 35 s"), "{screen}");
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn lab_offers_the_worst_trial_beside_the_mildest_value() {
    let lab = "lab failover --set hz=20 --sweep cluster-node-timeout=2s,1s,4s --trials 3";
    let report = printed(lab);
    let offer = report.lines().find_map(|line| line.trim().strip_prefix("slotscope play "));
    let offer = offer.unwrap_or_else(|| panic!("no offer:\n{report}"));
    assert!(offer.ends_with("--set hz=20 --sweep cluster-node-timeout=1s,4s"), "{offer}");

    let trials = printed(&format!("{lab} --format jsonl"));
    let trials =
        Vec::from_iter(trials.lines().map(|it| serde_json::from_str::<Value>(it).expect("JSON")));
    let metric = |trial: &Value, name: &str| trial["metrics"][name].as_f64().expect("a metric");
    let worst = trials.iter().max_by_key(|trial| metric(trial, "outage") as u64).expect("a trial");
    let rows = table(&printed(&format!("play {offer} --picture -")));
    for (row, value) in rows.iter().zip(["1s", "4s"]) {
        let variant = format!("cluster-node-timeout={value}");
        let is_it = |trial: &&Value| trial["seed"] == worst["seed"] && trial["variant"] == variant;
        let trial = trials.iter().find(is_it).expect("the trial");
        let expected = [
            Dur((metric(trial, "outage") * 1000.0).round() as u64).rounded(),
            metric(trial, "n_requests_failed").to_string(),
            metric(trial, "n_writes_lost").to_string(),
            metric(trial, "n_failovers").to_string(),
        ];
        assert_eq!(without_commas(row), expected, "{offer}");
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn recordings_play_both_runs_to_the_end_of_the_scale() {
    for option in ["--cast", "--animation"] {
        let line =
            format!("export failover --sweep cluster-node-timeout=1s,3s --frames 1 {option} -");
        let recording = printed(&line);
        assert!(recording.contains("silent") && recording.contains("longer"), "{line}");
    }
}

#[test]
fn anything_but_two_values_of_one_setting_gets_the_right_command() {
    for (options, help) in [
        ("--sweep hz=5", "--sweep hz=5,OTHER"),
        ("--sweep hz=5,10,20", "--sweep hz=5,20"),
        ("--sweep hz=5,10 --sweep masters=4,5", "--set masters=4"),
        ("--sweep hz=5,10 --set hz=20", "`hz` is set twice"),
        ("--sweep version=redis-7.2,redis-8.8 --version redis-7.0", "`version` is set twice"),
        ("--sweep seed=1,2", "both runs have the same seed"),
    ] {
        let (code, text) = slotscope(["play", "failover"].into_iter().chain(options.split(' ')));
        assert!(code == Some(2) && text.contains(help), "{options}: {text}");
    }
}
