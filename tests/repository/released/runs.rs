//! Scenarios that a release saved, such as findings, sessions and branches, still tell their story.

use std::fs;
use std::path::Path;

use serde_json::Value;

use super::{copy_to_temp_dir, json, rows, versions_with, whole_lines};
use crate::support::program::{output, program};

#[track_caller]
fn assert_passes(scenario: &Path) {
    let run = output(program(["run"]).arg(scenario));
    assert_eq!(run.code, Some(0), "{}: {}", scenario.display(), run.text());
}

/// These scenarios expect a broken check, so they succeed as long as the engine behaves the same.
#[test]
fn a_saved_finding_still_breaks_its_check() {
    for file in [
        "hunt.toml",
        "half-hunt/no-ghost-keys-11/scenario.toml",
        "half-hunt/no-lost-time-8/scenario.toml",
        "half-hunt/one-owner-per-epoch-2/scenario.toml",
        "report/scenario.toml",
        "two-builds/valkey-9.1.0+a54269a7/seed-1/scenario.toml",
    ] {
        for version in versions_with(file) {
            assert_passes(&version.join(file));
        }
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn scenarios_with_the_new_keys_of_a_release_pass() {
    for version in versions_with("new") {
        for entry in fs::read_dir(version.join("new")).expect("a folder") {
            let file = entry.expect("an entry").path();
            if file.extension().is_some_and(|extension| extension == "toml") {
                assert_passes(&file);
            }
        }
    }
}

#[test]
fn outputs_of_a_release_are_replaced_without_force() {
    for version in versions_with("written/chart.svg") {
        let dir = copy_to_temp_dir(&version);
        let logs = dir.path().join("logs");
        fs::copy(logs.join("n6.log"), logs.join("kept.log")).expect("a copy");
        for line in [
            "lab lab.toml --trials 1 --out written --svg written/chart.svg",
            "export lab.toml --svg written/picture.svg",
            "run lab.toml --log logs",
        ] {
            let run = output(program(line.split(' ')).current_dir(&dir));
            assert_eq!(run.code, Some(0), "{line}: {}", run.text());
        }
        assert!(!logs.join("n6.log").exists(), "the earlier run had six nodes, and this one two");
        assert!(logs.join("kept.log").exists());
    }
}

#[test]
fn a_chart_of_run_and_a_marked_folder_of_logs_are_replaced_without_force() {
    for version in versions_with("written/requests.svg") {
        let dir = copy_to_temp_dir(&version);
        let line = "run lag.toml --seed 2 --log logs --svg written/requests.svg";
        let run = output(program(line.split(' ')).current_dir(&dir));
        assert_eq!(run.code, Some(0), "{}", run.text());
        for file in ["logs/n1.log", "written/requests.svg"] {
            let read = |folder: &Path| fs::read(folder.join(file)).expect("a file");
            assert!(read(dir.path()) != read(&version), "{file} was kept");
        }
    }
}

#[test]
fn a_copied_scenario_finds_its_configuration_files() {
    for version in versions_with("copied") {
        assert_passes(&version.join("copied/14-sentinel-config.toml"));
    }
}

/// The digest covers the commands of the clients, but only the same model repeats it.
#[test]
fn replays_a_session_of_real_clients() {
    for version in versions_with("session.toml") {
        let report = json(&version, &["run", "session.toml", "--format", "json"], &[0]);
        let stored = fs::read_to_string(version.join("session.json")).expect("the stored report");
        let stored: Value = serde_json::from_str(&stored).expect("JSON");
        assert_eq!(report["failovers"][0]["victim"], stored["failovers"][0]["victim"]);
        assert!(report["service"]["outage_ms"].as_f64() > Some(0.0), "n1 is killed");
        if report["model"] == stored["model"] {
            assert_eq!(report["digest"], stored["digest"]);
        }
    }
}

/// The saved actions contradict some of the scenario's expectations. Since release 3, the player
/// replaces those.
#[test]
#[ignore = "slow: .ci/run long"]
fn a_saved_branch_keeps_its_actions() {
    for version in versions_with("branch.toml") {
        let dir = copy_to_temp_dir(&version);
        let words = ["run", "branch.toml", "--format", "json", "--trace", "trace.jsonl"];
        let text = fs::read_to_string(version.join("branch.toml")).expect("a scenario");
        let is_adapted = text.contains("# not true in this run:");
        let report = json(dir.path(), &words, &[if is_adapted { 0 } else { 1 }]);
        let verdicts = report["expectations"].as_array().expect("expectations");
        let failed = verdicts.iter().filter(|v| v["ok"] == false).count();
        assert!(failed < verdicts.len(), "{failed} of {}", verdicts.len());
        assert_eq!(failed == 0, is_adapted);
        let trace = rows(&whole_lines(&dir.path().join("trace.jsonl")));
        let has =
            |host: &str, fact: &str| trace.iter().any(|e| e["host"] == host && e["fact"] == fact);
        assert!(has("n2", "Killed") && has("n3", "Command") && has("world", "LinkCut"));
    }
}

/// The result has only the seed of its incident, and the learner's commands.
#[test]
fn a_solved_exam_is_still_solved() {
    for version in versions_with("exam") {
        for lesson in [None, Some("other-lessons/23-exam.toml")] {
            let mut command = program(["lessons"]);
            command.args(lesson).args(["--replay", "exam/23-exam-seed-1.json"]);
            let replay = output(command.current_dir(&version));
            assert_eq!(replay.code, Some(0), "{}", replay.text());
        }
    }
}
