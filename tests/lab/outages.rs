//! `lab` measures the same outage as `run`, also where one clean failover does not explain it.

use serde_json::Value;

use super::{CLUSTER, Lab, NO_PAUSES, json, number};
use crate::support::program::{Output, in_inputs};
use testkit::sweep;

/// Runs a command among the scenarios in `tests/fixtures/inputs/outage`.
fn slotscope(command: &str) -> Output {
    let words = shlex::split(command).expect("balanced quotes");
    in_inputs("outage", &Vec::from_iter(words.iter().map(String::as_str)))
}

/// Returns the metrics of the trial with seed 1.
fn metrics(scenario: &str) -> Value {
    json(&slotscope(&format!("lab {scenario} --trials 1 --format jsonl")).out)["metrics"].take()
}

#[test]
#[ignore = "slow: .ci/run long"]
fn every_command_has_the_outage_of_run() {
    // Each scenario with its timeout, and the range of its longest outage in seconds.
    let cases = [
        ("handover-then-kill.toml", 3000, 3.0..7.0),
        ("sentinel-crash.toml", 3000, 3.0..6.0),
        ("back-after-12s.toml", 15_000, 14.0..14.5),
        ("hang-then-kill.toml", 15_000, 15.0..25.0),
        ("successor-dies.toml", 3000, 19.0..19.5),
        ("late-set.toml", 3000, 3.0..7.0),
        ("master-and-replica-cut.toml", 5000, 5.0..8.0),
        ("sentinel-split.toml", 3000, 0.0..0.5),
        ("no-end.toml", 15_000, 15.0..25.0),
        ("kill.toml --set client.rate=1", 3000, 3.0..7.0),
        ("kill.toml --set client.library=lettuce-7", 3000, 3.0..7.0),
    ];
    for (scenario, timeout, seconds) in sweep::choose(&cases[..3], &cases) {
        let report = |command: &str, options: &str| {
            json(&slotscope(&format!("{command} {scenario} --seed 1 --format json {options}")).out)
        };
        let service = report("run", "")["service"].take();
        let outage = &service["outage_ms"];
        assert!(seconds.contains(&(number(outage) / 1000.0)), "{scenario}: {outage}");
        let metrics = metrics(scenario);
        assert_eq!(&metrics["outage"], outage, "{scenario}");
        assert_eq!(metrics["total_downtime"], service["downtime_ms"], "{scenario}");
        let budget = report("lab budget", &format!("--trials 1 --timeouts {timeout} {NO_PAUSES}"));
        assert_eq!(&budget["prices"][0]["outage_ms"]["max"], outage, "{scenario}");
        let versions = report("lab versions", "--trials 1 --versions redis-7.0 --threads 1");
        assert_eq!(&versions["cases"][0]["versions"][0]["outage_ms"]["median"], outage);
        let no_return = report("lab no-return", "'outage >= 0' --branches 2 --points 2");
        assert_eq!(no_return["seen"], number(outage).to_string(), "{scenario}");
    }
}

#[test]
fn a_second_fault_does_not_restart_the_clock() {
    let words = "lab hang-then-kill.toml --trials 1 --sweep cluster-node-timeout=5s,15s";
    let report = json(&slotscope(&format!("{words} --set client.rate=5 --format json")).out);
    let outage = |trial: usize| number(&report["trials"][trial]["metrics"]["outage"]);
    assert!(outage(1) > outage(0) + 5000.0, "{report}");
}

#[test]
fn a_promotion_by_command_is_a_failover() {
    let metrics = metrics("promote-by-hand.toml");
    assert_eq!(metrics["n_failovers"], 1.0);
    assert!((10_000.0..10_100.0).contains(&number(&metrics["outage"])), "{metrics}");
}

#[test]
fn a_new_master_that_refuses_writes_has_not_recovered() {
    for scenario in ["refuses.toml --set end=15s", "refuses-client.toml --set end=15s"] {
        let metrics = metrics(scenario);
        assert_eq!(metrics["recovered"], 0.0, "{metrics}");
        assert!(metrics["outage"].is_null() && metrics["slots_served"].is_null(), "{metrics}");
        assert_eq!(metrics["outage_at_least"], 12_000.0);
        assert!(metrics["won"].is_number(), "{metrics}");
    }
}

#[test]
fn slots_are_served_when_the_new_master_stops_refusing() {
    let steps = r#"step = [
        { at = "1s", do.kill = "n1" },
        { at = "8s", do.command = { node = "n4", run = "CONFIG SET min-replicas-to-write 0" } },
    ]"#;
    let report =
        Lab::new(&[CLUSTER, steps]).json("t.toml --trials 1 --set min-replicas-to-write=1");
    let row = &report["trials"][0];
    assert!((7000.0..7100.0).contains(&number(&row["metrics"]["slots_served"])), "{row}");
}

/// Returns the first row of the scorecard with this metric.
fn score<'a>(report: &'a Value, metric: &str) -> &'a Value {
    let mut rows = report["scorecard"].as_array().expect("a scorecard").iter();
    rows.find(|row| row["metric"] == metric).unwrap_or_else(|| panic!("no row has {metric}"))
}

#[test]
fn the_scorecard_has_the_figures_of_the_trials() {
    let report = Lab::new(&[super::PARTITION]).json("t.toml --trials 1");
    let metrics = &report["trials"][0]["metrics"];
    assert!(number(&metrics["n_writes_lost"]) > 0.0);
    for name in ["n_requests_failed", "n_writes_lost", "total_downtime"] {
        assert_eq!(score(&report, name)["worst"].as_f64().unwrap_or(0.0), metrics[name], "{name}");
    }
}

#[test]
fn a_gap_counts_only_in_trials_in_which_something_failed() {
    let crash = "step = [{ at = '1s', do.crash = 'zone by seed' }]";
    let lab = Lab::new(&[super::SENTINELS, super::APP, "spread.zones = 3", crash]);
    for options in ["", "--metric longest_gap"] {
        let report = lab.json(&format!("t.toml --trials 6 {options}"));
        let outage = score(&report, "total_downtime");
        assert!((1.0..6.0).contains(&number(&outage["harmed"])), "{outage}");
        assert_eq!(score(&report, "longest_gap")["harmed"], outage["harmed"]);
    }
}
