//! Folders of `lab` and `verify`: they can be resumed and merged, and their trials stay unchanged.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use serde::Deserialize;
use serde_json::Value;

use super::{copy_to_temp_dir, json, lists, rows, slotscope, versions, versions_with, whole_lines};
use crate::support::program::{output, program};
use testkit::sweep;

/// Whether `new` contains everything in `old`. It may have more fields.
fn has_all(new: &Value, old: &Value) -> bool {
    match (new, old) {
        (Value::Object(new), Value::Object(old)) => {
            old.iter().all(|(key, old)| new.get(key).is_some_and(|new| has_all(new, old)))
        }
        _ => new == old,
    }
}

/// What an experiment was asked to do.
#[derive(Deserialize)]
struct Asked {
    scenario: String,
    /// The number of trials of each variant.
    trials: u64,
    sweeps: Vec<Sweep>,
}

#[derive(Deserialize)]
struct Sweep {
    key: String,
    values: Vec<String>,
}

impl Asked {
    fn read(dir: &Path) -> Asked {
        let text = fs::read_to_string(dir.join("experiment.json")).expect("an experiment");
        serde_json::from_str(&text).expect("JSON")
    }

    /// Returns the number of trials of all variants.
    fn total(&self) -> usize {
        let variants: usize = self.sweeps.iter().map(|sweep| sweep.values.len()).product();
        variants * self.trials as usize
    }
}

fn number_of(trial: &Value) -> u64 {
    trial["trial"].as_u64().expect("a number")
}

/// Checks that every trial exists exactly once and that the stored trials are unchanged.
fn assert_complete(trials: &[Value], asked: &Asked, stored: &[Value]) {
    let distinct: BTreeSet<_> =
        trials.iter().map(|t| (t["variant"].as_str(), number_of(t))).collect();
    let numbers: BTreeSet<u64> = trials.iter().map(number_of).collect();
    assert_eq!(trials.len(), asked.total());
    assert_eq!(distinct.len(), asked.total());
    assert!(numbers.iter().copied().eq(0..asked.trials), "{numbers:?}");
    assert!(!stored.is_empty());
    for old in stored {
        assert!(trials.iter().any(|new| has_all(new, old)), "lost or changed: {old}");
    }
}

/// Resumes the experiment `half` in a copy of a release.
fn assert_resumes(dir: &Path) {
    let file = dir.join("half/trials-0-of-1.jsonl");
    let stored = whole_lines(&file);
    let asked = Asked::read(&dir.join("half"));
    assert!((1..asked.total()).contains(&rows(&stored).len()), "a part of it is done");
    let mut command =
        format!("lab {}.toml --trials {} --out half --format json", asked.scenario, asked.trials);
    for sweep in &asked.sweeps {
        command += &format!(" --sweep {}={}", sweep.key, sweep.values.join(","));
    }

    let out = slotscope(dir, command.split(' '));
    assert_eq!(out.status.code(), Some(2), "without --resume it is left alone");
    assert_eq!(whole_lines(&file), stored);

    command += " --resume";
    let report = json(dir, &Vec::from_iter(command.split(' ')), &[0]);
    assert!(whole_lines(&file).starts_with(&stored), "finished trials stay as they are");
    assert_complete(&rows(&whole_lines(&file)), &asked, &rows(&stored));
    assert_complete(report["trials"].as_array().expect("trials"), &asked, &rows(&stored));
}

/// Reduces a killed experiment to three trials per variant, of which two are done. The line that
/// was cut off stays.
fn shorten(experiment: &Path) {
    let file = experiment.join("experiment.json");
    let asked = format!("\"trials\": {}", Asked::read(experiment).trials);
    let text = fs::read_to_string(&file).expect("an experiment");
    fs::write(file, text.replace(&asked, "\"trials\": 3")).expect("can write");

    let file = experiment.join("trials-0-of-1.jsonl");
    let mut kept = String::new();
    for line in fs::read_to_string(&file).expect("trials").split_inclusive('\n') {
        if !line.ends_with('\n') || number_of(&rows(line)[0]) < 2 {
            kept += line;
        }
    }
    fs::write(file, kept).expect("can write");
}

/// Returns whether the killed experiment of a release has declared data, whose runs model 17 has
/// corrected.
fn has_corrected_runs(version: &Path) -> bool {
    let stored = fs::read_to_string(version.join("half/experiment.json"));
    stored.expect("an experiment").contains("[data]")
}

#[test]
fn reports_a_killed_experiment_whose_runs_were_corrected_and_adds_nothing_to_it() {
    let mut versions = versions_with("half").into_iter();
    let version = versions.find(|it| has_corrected_runs(it)).expect("release 5");
    assert_is_only_reported(&version, "--trials 8 --sweep data.size=10mb,1gb");
}

/// Checks that the experiment `half` of a release does not resume, and that its trials still open.
fn assert_is_only_reported(version: &Path, options: &str) {
    let dir = copy_to_temp_dir(version);
    let file = dir.path().join("half/trials-0-of-1.jsonl");
    let stored = whole_lines(&file);
    let with_torn_line = fs::read(&file).expect("trials");

    let command = format!("lab lab.toml {options} --out half --resume");
    let refusal = slotscope(dir.path(), command.split(' '));
    assert_eq!(refusal.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&refusal.stderr).contains("`slotscope lab merge half`"));
    assert!(fs::read(&file).expect("trials") == with_torn_line);

    let report = json(dir.path(), &["lab", "merge", "half", "--format", "json"], &[0]);
    let trials = report["trials"].as_array().expect("trials");
    for old in rows(&stored) {
        assert!(trials.iter().any(|new| has_all(new, &old)), "lost or changed: {old}");
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn resumes_a_killed_experiment() {
    for version in versions_with("half").into_iter().filter(|it| !has_corrected_runs(it)) {
        let dir = copy_to_temp_dir(&version);
        shorten(&dir.path().join("half"));
        assert_resumes(dir.path());
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn resumes_a_killed_experiment_in_full() {
    for version in versions_with("half").into_iter().filter(|it| !has_corrected_runs(it)) {
        // Like the real Valkey 9.1, model 21 marks a node FAIL without a majority in some of the
        // later trials of release 4.
        if version.ends_with("4") {
            assert_is_only_reported(&version, "--trials 60 --sweep version=redis-7.0,valkey-9.1");
        } else {
            assert_resumes(copy_to_temp_dir(&version).path());
        }
    }
}

#[test]
fn resumes_an_experiment_with_a_built_in_scenario_that_has_changed() {
    for version in versions_with("built-in") {
        let dir = copy_to_temp_dir(&version);
        let command = "lab failover --trials 2 --out built-in --resume --format json";
        let report = json(dir.path(), &Vec::from_iter(command.split(' ')), &[0]);
        let stored = rows(&whole_lines(&version.join("built-in/trials-0-of-1.jsonl")));
        let asked = Asked::read(&version.join("built-in"));
        assert_complete(report["trials"].as_array().expect("trials"), &asked, &stored);
    }
}

#[test]
fn a_killed_review_with_earlier_faults_is_reported_but_not_mixed_with_new_trials() {
    for version in versions_with("half-review").into_iter().filter(|it| it.ends_with("6")) {
        let dir = copy_to_temp_dir(&version);
        let resume = "lab before.toml after.toml --trials 2 --out half-review --resume";
        let refusal = output(program(resume.split(' ')).current_dir(&dir));
        assert_eq!(refusal.code, Some(2));
        refusal.has(&["slotscope lab merge half-review"]);

        let report = json(dir.path(), &["lab", "merge", "half-review", "--format", "json"], &[0]);
        let file = "half-review/trials-0-of-1.jsonl";
        assert_eq!(whole_lines(&dir.path().join(file)), whole_lines(&version.join(file)));
        assert_eq!(report["trials"].as_array().expect("trials").len(), 24);
    }
}

/// The first and the last trial of this folder give the same results today.
#[test]
fn a_control_group_that_had_faults_is_reported_with_a_note_but_not_resumed() {
    for version in versions_with("control") {
        let dir = copy_to_temp_dir(&version);
        let run = |line: &str| output(program(line.split(' ')).current_dir(&dir));
        let refusal = run(
            "lab two-faults.toml --trials 2 --sweep fault=kill,none,restart --out control --resume",
        );
        assert_eq!(refusal.code, Some(2));
        refusal.has(&["fault=none kept the scenario's steps", "slotscope lab merge control"]);
        run("lab merge control").has(&["fault=none kept the scenario's steps"]);
        assert_merges(&version, &["control"]);
    }
}

#[test]
fn resumes_a_killed_review() {
    for version in versions_with("half-review").into_iter().filter(|it| !it.ends_with("6")) {
        let dir = copy_to_temp_dir(&version);
        let resume = "lab before.toml after.toml --trials 2 --sweep fault=kill,hiccup,restart \
                      --out half-review --resume --format json";
        let report = json(dir.path(), &Vec::from_iter(resume.split(' ')), &[0]);
        let stored = rows(&whole_lines(&version.join("half-review/trials-0-of-1.jsonl")));
        let asked = Asked::read(&version.join("half-review"));
        assert_complete(report["trials"].as_array().expect("trials"), &asked, &stored);
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn repeats_a_finished_experiment_from_its_folder_alone() {
    for version in versions_with("finished") {
        let dir = copy_to_temp_dir(&version.join("finished"));
        let report = json(dir.path(), &["lab", ".", "--format", "json"], &[0]);
        let stored = rows(&whole_lines(&dir.path().join("trials-0-of-1.jsonl")));
        assert_complete(
            report["trials"].as_array().expect("trials"),
            &Asked::read(dir.path()),
            &stored,
        );
    }
}

#[test]
fn stored_trials_keep_their_scorecard() {
    let lost_writes = serde_json::json!({
        "metric": "n_writes_lost",
        "variant": "cluster-node-timeout=2s",
        "harmed": 10,
        "worst": 58.0,
        "verdict": "worse",
    });
    let version = versions().into_iter().find(|it| it.ends_with("6")).expect("release 6");
    let words = ["lab", "merge", "shard0", "shard1", "--fail-if-worse", "--format", "json"];
    let report = json(copy_to_temp_dir(&version).path(), &words, &[1]);
    let scorecard = report["scorecard"].as_array().expect("a scorecard");
    assert!(scorecard.iter().any(|row| has_all(row, &lost_writes)), "{scorecard:#?}");
}

/// Checks that `lab merge` reports exactly the trials in these folders.
fn assert_merges(version: &Path, folders: &[&str]) {
    let dir = copy_to_temp_dir(version);
    let mut stored = Vec::new();
    for (part, folder) in folders.iter().enumerate() {
        let file = format!("{folder}/trials-{part}-of-{}.jsonl", folders.len());
        stored.extend(rows(&whole_lines(&version.join(file))));
    }
    let words = [&["lab", "merge"], folders, &["--format", "json"]].concat();
    let report = json(dir.path(), &words, &[0]);
    let asked = Asked::read(&version.join(folders[0]));
    assert_complete(report["trials"].as_array().expect("trials"), &asked, &stored);
    assert_eq!(stored.len(), asked.total());
}

#[test]
fn merges_the_parts_of_an_experiment() {
    for version in versions_with("shard0") {
        assert_merges(&version, &["shard0", "shard1"]);
    }
}

#[test]
fn reports_trials_of_real_servers_in_virtual_time() {
    for version in versions_with("on-server") {
        assert_merges(&version, &["on-server"]);
    }
}

/// No trial is left to run, so `verify` only asks the server for its version.
#[cfg(unix)]
#[test]
#[ignore = "slow: .ci/run long"]
fn keeps_finished_trials_on_real_servers() {
    for version in sweep::every(2, versions_with("verified")) {
        let dir = copy_to_temp_dir(&version);
        let server = version.join("bin/redis-server");
        let command = "verify cluster-kill.toml --trials 2 --simulated 4 --out verified --resume";
        let mut words: Vec<&str> = command.split(' ').collect();
        words.extend(["--format", "json", "--server", server.to_str().expect("UTF-8")]);
        let report = json(dir.path(), &words, &[0, 3]);
        assert_eq!(report["trials"]["trials"]["recorded"], 2);
        let file = "verified/trials-0-of-1.jsonl";
        assert_eq!(whole_lines(&dir.path().join(file)), whole_lines(&version.join(file)));
    }
}

fn assert_compares_with_its_recording(version: &Path) {
    let command = "verify S1.toml --simulated 12 --compare recording.json --format json \
                   --report compared.json";
    let finished = lists::run(version, command);
    assert!(matches!(finished.code, Some(0 | 3)), "{}", finished.stderr);
    let report: Value = serde_json::from_str(&finished.stdout).expect("JSON");
    assert_eq!(report["source"]["file"], "recording.json");
    let compared =
        |row: &&Value| row["verdict"] != "not_compared" && row["recorded"]["n"].as_u64() > Some(0);
    let rows = report["rows"].as_array().expect("rows");
    assert!(rows.iter().filter(compared).count() >= 5, "{report:#}");
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn compares_with_every_stored_recording() {
    for version in versions_with("recording.json") {
        assert_compares_with_its_recording(&version);
    }
}
