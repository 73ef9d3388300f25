//! Compose files, collected replies, lessons and names that users of a release have kept.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use learn::progress::Progress;
use serde_json::Value;
use slotscope::scenario;

use super::lists::{self, files, released_names};
use super::{versions, versions_with};
use crate::support::program::{output, program};
use testkit::sweep;

/// Returns the version and the main settings of each node in a scenario.
fn deployment(file: &Path) -> Vec<String> {
    let scenario = scenario::load(file).unwrap_or_else(|e| panic!("{e}"));
    let mut facts = Vec::new();
    for node in &scenario.plan.nodes {
        let conf = &node.conf;
        let settings = (conf.cluster_node_timeout, conf.appendonly, conf.min_replicas_to_write);
        facts.push(format!("{} {:?} {settings:?}", node.name, node.rules.version));
        for master in node.sentinel.iter().flat_map(|sentinel| &sentinel.masters) {
            facts.push(format!("{} {}", master.quorum, master.down_after_ms));
        }
    }
    facts
}

#[test]
fn compose_files_give_the_same_deployment() {
    for version in versions_with("compose") {
        for kind in ["cluster", "sentinel"] {
            let dir = tempfile::tempdir().expect("a temporary folder");
            let new = dir.path().join("new.toml");
            let mut command = program(["new", "--from", &format!("compose/{kind}/compose.yaml")]);
            for variable in ["TAG", "DOWN_AFTER", "COPIES", "QUORUM"] {
                command.env_remove(variable);
            }
            let made = output(command.arg(&new).current_dir(&version));
            assert_eq!(made.code, Some(0), "{}", made.text());
            let stored = version.join(format!("new/from-compose-{kind}.toml"));
            assert_eq!(deployment(&new), deployment(&stored));
        }
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn collected_replies_are_still_healthy_or_troubled() {
    for version in versions_with("replies") {
        for file in sweep::every(3, files(&version.join("replies"))) {
            let name = file.file_name().expect("a name").to_string_lossy();
            let command = format!("what-if replies/{name} --single --trials 1 --format json");
            let finished = lists::run(&version, &command);
            let report: Value = serde_json::from_str(&finished.stdout).expect(&finished.stderr);
            assert_eq!(report["trouble"].is_null(), name.contains("healthy"), "{name}");
        }
    }
}

#[test]
fn saved_rehearsals_promote_a_replica() {
    for version in versions_with("rehearsals") {
        for file in files(&version.join("rehearsals")) {
            let dir = tempfile::tempdir().expect("a temporary folder");
            let run = output(program(["run", "--log"]).arg(dir.path()).arg(&file));
            assert_eq!(run.code, Some(0), "{}", run.text());
            let mut logs = String::new();
            for log in files(dir.path()) {
                logs += &fs::read_to_string(log).expect("a log");
            }
            let has_promoted =
                logs.contains("Taking over the master") || logs.contains("+switch-master");
            assert!(has_promoted, "{}", file.display());
        }
    }
}

#[test]
fn names_of_built_in_scenarios_still_exist() {
    for version in versions_with("scenarios.txt") {
        for name in released_names(&version.join("scenarios.txt")) {
            scenario::source(Path::new(&name)).unwrap_or_else(|e| panic!("{e}"));
        }
    }
}

#[test]
fn names_of_invariants_and_faults_still_exist() {
    let listed = output(&mut program(["hunt", "--checks", "-v"]));
    let words: BTreeSet<&str> = listed.out.split_whitespace().collect();
    for version in versions_with("checks.txt") {
        for name in released_names(&version.join("checks.txt")) {
            assert!(words.contains(name.as_str()), "{name}");
        }
    }
}

#[test]
fn every_stored_scenario_and_lesson_opens() {
    for version in versions() {
        for file in files(&version) {
            if file.extension().is_some_and(|extension| extension == "toml") {
                scenario::load(&file).unwrap_or_else(|e| panic!("{e}"));
            }
        }
    }
}

#[test]
fn reads_the_progress_of_a_learner() {
    for version in versions() {
        let file = version.join("lessons");
        let text = fs::read_to_string(&file).expect("the file of progress");
        let done = Progress::load(&file);
        assert_eq!(done.0.len(), text.lines().count());
        let passed = done.0.values().filter(|mark| mark.passed).count();
        assert_eq!(passed, text.matches(" passed ").count());
        assert!(passed > 0);
        for name in done.0.keys() {
            let lesson = scenario::load(Path::new(name));
            assert!(lesson.is_ok_and(|s| s.lesson.is_some()), "{name} is no lesson any more");
        }
    }
}

#[test]
fn stored_tables_of_keys_give_the_same_slots() {
    let slots =
        |csv: &str| Vec::from_iter(csv.lines().map(|row| row.split(',').nth(1).map(String::from)));
    for version in versions_with("keys") {
        for (inputs, table) in [
            ("keys/redis-8.8.rdb keys/valkey-9.1.rdb", "keys/slots.csv"),
            ("keys/signs.csv --csv", "keys/signs.csv"),
        ] {
            let now = lists::run(&version, &format!("slot --keys {inputs} --format csv"));
            let stored = fs::read_to_string(version.join(table)).expect("a table");
            assert_eq!(slots(&now.stdout), slots(&stored), "{}", now.stderr);
        }
    }
}
