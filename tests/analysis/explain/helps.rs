//! What `explain` finds out by reruns: what would have helped, and what the deployment survives.

use serde_json::{Value, json};

use crate::support::program::in_inputs;

fn reruns(file: &str, budget: &str, options: &[&str]) -> Value {
    let words = ["explain", file, "--no-plan", "--format", "json", "--budget", budget];
    let output = in_inputs("causes", &[&words, options].concat());
    serde_json::from_str::<Value>(&output.out).expect("JSON")["reruns"].take()
}

#[test]
fn stays_within_its_budget_and_says_what_it_has_not_tried() {
    let answer = reruns("wait.toml", "20000", &[]);
    assert!(answer["events"].as_u64() <= Some(20_000), "{answer}");
    assert!(answer["untried"].as_array().is_some_and(|untried| untried.len() > 3), "{answer}");
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn the_answer_does_not_depend_on_the_threads() {
    let with_threads = |count| reruns("wait.toml", "60000", &["--threads", count]);
    let answer = with_threads("1");
    assert!(answer["tried"].as_u64() > Some(0), "{answer}");
    assert_eq!(answer, with_threads("5"));
}

/// Returns what the loss of each master, host or zone would do at the end of `ready.toml`.
fn readiness(settings: &[&str]) -> Value {
    let options = Vec::from_iter(settings.iter().flat_map(|setting| ["--set", setting]));
    let answers = reruns("ready.toml", "1000000", &options)["readiness"].take();
    let answers = answers.as_array().expect("a list").iter();
    Value::from_iter(
        answers.map(|it| (it["victim"].as_str().expect("a name"), it["outcome"].clone())),
    )
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn readiness_comes_from_a_kill_in_a_copy_of_the_world() {
    assert_eq!(
        readiness(&[]),
        json!({ "n1": "ready", "zone:a": "no-recovery", "zone:b": "ready" }),
        "zone a has the master and two of three sentinels"
    );
    assert_eq!(readiness(&["node.n2.config.replica-priority=0"])["n1"], "no-recovery");
    assert_eq!(readiness(&["step.0.do={cut={from='n1',to='n2'}}"])["n1"], "loses-data");
    let needs_replica = readiness(&["min-replicas-to-write=1"]);
    assert_eq!([&needs_replica["n1"], &needs_replica["zone:b"]], ["no-recovery"; 2]);
}

fn help<'a>(answer: &'a Value, settings: &[&str]) -> &'a Value {
    let mut helps = answer["helps"].as_array().expect("a list").iter();
    helps.find(|help| help["set"] == json!(settings)).unwrap_or_else(|| panic!("{answer}"))
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn a_shorter_outage_is_listed_with_the_writes_that_it_costs() {
    let file = "shorter-timeout-loses.toml";
    let changed = in_inputs("causes", &["run", file, "--set", "down-after-milliseconds=1s"]);
    changed.has(&["acknowledged writes were lost"]);
    let answer = reruns(file, "3000000", &[]);
    let help = help(&answer, &["down-after-milliseconds=1s"]);
    assert_eq!([&help["reduces"], &help["increases"]], ["downtime_ms", "lost_writes"]);
    assert!(help["price"].as_str().is_some_and(|text| text.contains("lost writes")), "{help}");
}

#[test]
#[ignore = "slow: .ci/run long"]
fn a_shorter_timeout_is_tried_against_a_longer_pause() {
    let answer = reruns("failover", "10000000", &[]);
    let drawbacks = help(&answer, &["cluster-node-timeout=5s"])["price"].to_string();
    assert!(drawbacks.contains("if a master freezes for 10 s"), "{drawbacks}");
}

#[test]
#[ignore = "slow: .ci/run long"]
fn the_budget_that_is_named_is_enough() {
    for (file, small) in [("wait.toml", "1"), ("wait.toml", "300000"), ("failover", "1000000")] {
        let explain =
            |budget| in_inputs("causes", &["explain", file, "--no-plan", "--budget", budget]);
        let cut_short = explain(small);
        let (_, rest) = cut_short.out.split_once("--budget").expect("a larger budget");
        explain(rest.split_whitespace().next().expect("a number")).lacks(&["Skipped"]);
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn explaining_a_failover_with_all_drills_costs_at_most_150_trials() {
    let run = in_inputs("causes", &["run", "failover", "--format", "json"]);
    let one_trial = serde_json::from_str::<Value>(&run.out).expect("JSON")["events"].as_u64();
    let answer = reruns("failover", "10000000", &[]);
    assert_eq!(answer["faults_untried"], 0);
    assert!(answer["events"].as_u64() <= one_trial.map(|events| 150 * events), "{answer}");
}

/// Returns the words of the table's row that begins with this text.
fn row<'a>(report: &'a str, start: &str) -> Vec<&'a str> {
    let row = report.lines().find(|line| line.trim_start().starts_with(start));
    row.unwrap_or_else(|| panic!("no row {start} in:\n{report}")).split_whitespace().collect()
}

#[test]
#[ignore = "slow: .ci/run long"]
fn wait_is_listed_with_the_requests_that_it_makes_fail() {
    let report = in_inputs("causes", &["explain", "lag.toml", "--no-plan", "--budget", "3000000"]);
    // WAIT gives up before the replicas have a write.
    assert_eq!(row(&report.out, "none").pop(), Some("0"));
    assert!(row(&report.out, "client.wait=1").ends_with(&["0", "ongoing", "100%"]), "{report:?}");
    report.has(&["did nothing"]);
    report.lacks(&["No gain confirmed", "Something got worse"]);
}

#[test]
#[ignore = "slow: .ci/run long"]
fn a_replica_that_only_leaves_more_writes_to_lose_has_no_such_drawback() {
    let answer = reruns("one-replica.toml", "20000000", &[]);
    assert_eq!(answer["faults_untried"], 0);
    let drawbacks = help(&answer, &["replicas-per-master=2"])["price"].to_string();
    assert!(!drawbacks.contains("lost writes"), "{drawbacks}");
}

#[test]
#[ignore = "slow: .ci/run long"]
fn a_planned_stop_is_tried_with_a_handover() {
    let words = ["explain", "pod-deleted.toml", "--no-plan", "--budget", "1500000"];
    let report = in_inputs("causes", &[&words[..], &["--set", "version=valkey-9.1"]].concat());
    report.has(&[
        "No failover began, because n1 was back within cluster-node-timeout (15 s).",
        "shutdown-on-sigterm=failover",
        "-v has 1 more change that helped",
    ]);
    let report = in_inputs("causes", &words);
    report.has(&["n1 hands over first"]);
    report.lacks(&["shutdown-on-sigterm"]);
    let run = in_inputs("causes", &["run", "pod-deleted.toml", "--format", "json"]);
    let failed = &serde_json::from_str::<Value>(&run.out).expect("JSON")["requests"]["failed"];
    assert_eq!(row(&report.out, "none").pop(), Some(&*failed.to_string()));
}

#[test]
fn no_change_names_a_library_that_nobody_can_install() {
    let untried = reruns("lag.toml", "1", &[])["untried"].to_string();
    assert!(untried.contains("client.wait=1") && !untried.contains("client.library"), "{untried}");
}
