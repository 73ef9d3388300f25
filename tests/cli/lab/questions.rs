//! `lab budget`, `lab versions` and `lab no-return` answer their question first.

use serde_json::Value;

use super::recovery::{CLUSTER, KILL, json, lab, lab_in};
use crate::support::program::Output;

const SENTINELS: &str = "title = 't'\n[replication]\nreplicas = 2\n[sentinel]\nsentinels = 3\n";
/// No pause is long enough to be simulated.
const NO_PAUSES: &str = "--pauses '1 p50=1ms'";

/// Runs a command with `--svg`, and returns its output and the chart.
fn with_chart(scenario: &str, words: &str) -> (Output, String) {
    let dir = tempfile::tempdir().expect("a folder");
    let printed = lab_in(dir.path(), scenario, &format!("{words} --svg chart.svg"));
    let chart = std::fs::read_to_string(dir.path().join("chart.svg"));
    let chart = chart.unwrap_or_else(|e| panic!("{e}: {}", printed.text()));
    (printed, chart)
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn budget_finds_the_longest_round_timeout_within_a_limit() {
    for deployment in [CLUSTER, SENTINELS] {
        let words = format!("budget t.toml --max-outage 2.5s --trials 2 {NO_PAUSES} --format json");
        let printed = lab(deployment, &words);
        assert_eq!(printed.code, Some(0), "{}", printed.text());
        let report = json(&printed.out);
        let rows = report["prices"].as_array().expect("rows");
        let chosen = rows.iter().position(|row| row["timeout_ms"] == report["recommended_ms"]);
        let rows = &rows[chosen.expect("the timeout was simulated")..];
        let is_within =
            |row: &Value| row["outage_ms"]["p99"].as_f64().is_some_and(|ms| ms <= 2500.0);
        assert!(is_within(&rows[0]) && !rows[1..].iter().any(is_within), "{report}");
        let timeout = |row: &Value| row["timeout_ms"].as_u64().expect("a timeout");
        let step = if timeout(&rows[0]) < 2000 { 100 } else { 500 };
        assert_eq!(timeout(&rows[1]), timeout(&rows[0]) + step, "{report}");
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn budget_says_what_a_timeout_costs_and_what_it_assumes() {
    let words = "budget t.toml --max-outage 1.5s --trials 2 --pauses '7 p50=3s'";
    let (printed, chart) = with_chart(CLUSTER, words);
    assert!(printed.out.starts_with("Use cluster-node-timeout "), "{}", printed.text());
    printed.has(&[
        "within 1.50 s",
        "in 368 trials",
        "more than --limit 0.1",
        "kills the master n1",
    ]);
    printed.has(&["pauses 7 times a week"]);
    assert!(chart.contains("limit: 1.50 s") && chart.contains("unnecessary"), "{chart}");
}

#[test]
fn budget_fails_if_no_timeout_reaches_the_limit() {
    let words = format!("budget t.toml --max-outage 300ms --trials 1 {NO_PAUSES} -q");
    let printed = lab(CLUSTER, &words);
    assert_eq!(printed.code, Some(1), "{}", printed.text());
    printed.has(&["No timeout that was tried keeps the p99 outage within 300 ms"]);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn budget_uses_the_rules_of_the_version() {
    // With these, a replica does not wait half a second.
    let words = format!("budget t.toml --max-outage 700ms --trials 1 {NO_PAUSES} -q");
    assert_eq!(lab(CLUSTER, &words).code, Some(1));
    let printed = lab(CLUSTER, &format!("{words} --version valkey-9.1"));
    assert_eq!(printed.code, Some(0), "{}", printed.text());
}

#[test]
fn budget_runs_more_pauses_until_their_upper_bound_decides() {
    // Of these pauses, 1.5 a week reach half of the longer timeout, and none causes a failover.
    let words = "budget t.toml --trials 2 --timeouts 100,4s --pauses '1 p50=2s max=2100ms' \
                 --limit 0.5 --format json";
    let report = json(&lab(CLUSTER, words).out);
    let long = &report["prices"][1];
    assert_eq!(report["recommended_ms"], 4000, "{report}");
    assert!(long["pauses_run"].as_u64() > Some(2), "{long}");
    assert!(
        long["false_failovers_per_week_at_most"].as_f64().is_some_and(|it| it <= 0.5),
        "{long}"
    );
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn versions_names_the_phase_and_the_rule_behind_a_difference() {
    let scenario = format!("end = '4500ms'\n{CLUSTER}{KILL}");
    let words = "versions t.toml --versions valkey-8.1,valkey-9.1 --trials 12";
    let (printed, chart) = with_chart(&scenario, words);
    let verdict = printed.out.lines().next().expect("a verdict");
    assert!(verdict.ends_with("shorter with valkey-9.1 than with valkey-8.1."), "{verdict}");
    printed.has(&["election delay -", "election.none-for-best=yes"]);
    printed.lacks(&["no single rule"]);
    assert!(chart.contains("shorter"), "{chart}");
}

#[test]
fn versions_claims_no_difference_that_may_be_chance() {
    let scenario = format!("end = '4500ms'\n{CLUSTER}{KILL}");
    for words in ["valkey-8.1,valkey-9.0 --trials 2", "redis-8.0,redis-8.4 --trials 6"] {
        let printed = lab(&scenario, &format!("versions t.toml --versions {words}"));
        printed.has(&["does not differ significantly"]);
        printed.lacks(&["rule"]);
    }
    lab(&scenario, "versions t.toml --version redis-7.2").has(&["`--versions redis-7.0,"]);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn no_return_names_the_decision_and_not_its_packets() {
    let words = "no-return long-pause 'n_failovers > 0' --branches 4 --points 3 --set seed=13";
    let (printed, chart) = with_chart("", words);
    assert!(printed.out.starts_with("A failover was certain from "), "{}", printed.text());
    printed.has(&["the first fault (pause n1)", "play long-pause --set 'seed=13' --seed 13"]);
    assert!(!printed.out.contains("bytes") && !chart.contains("bytes"), "{}", printed.text());
}
