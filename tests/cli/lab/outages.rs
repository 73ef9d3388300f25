//! All of `lab` has the outage that `run` has, also where one clean failover does not explain it.

use serde_json::Value;

use super::charts::texts;
use super::{APP, CLUSTER, KILL, Lab, NO_PAUSES, ROWS, SENTINELS, json};
use crate::support::program::{Output, in_inputs};
use crate::support::sweep;

/// Runs a command among the scenarios in `tests/fixtures/inputs/outage`.
fn slotscope(command: &str) -> Output {
    let words = shlex::split(command).expect("balanced quotes");
    in_inputs("outage", &Vec::from_iter(words.iter().map(String::as_str)))
}

/// Returns the metrics of the trial with seed 1.
fn metrics(scenario: &str) -> Value {
    json(&slotscope(&format!("lab {scenario} --trials 1 --format jsonl")).out)["metrics"].take()
}

#[track_caller]
fn number(value: &Value) -> f64 {
    value.as_f64().unwrap_or_else(|| panic!("{value} is not a number"))
}

#[test]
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
#[ignore = "slow: .ci/run slow"]
fn lab_confirms_what_budget_recommends() {
    let handover_then_kill = r#"step = [
        { at = "1s", do.command = { node = "n4", run = "CLUSTER FAILOVER" } },
        { at = "3s", do.kill = "n2" },
    ]"#;
    let crash = r#"
        client = [{ kind = "app", name = "app", rate = 5, timeout = "10s" }]
        step = [{ at = "1s", do.crash = "n1" }]
    "#;
    for (lab, key) in [
        (Lab::new(&[CLUSTER, APP, handover_then_kill]), "cluster-node-timeout"),
        (Lab::new(&[SENTINELS, crash]), "down-after-milliseconds"),
    ] {
        let budget =
            lab.json(&format!("budget t.toml --seed 7 --trials 2 --max-outage 3s {NO_PAUSES}"));
        let timeout = &budget["recommended_ms"];
        assert!(number(timeout) < 3000.0, "{budget}");
        let mut prices = budget["prices"].as_array().expect("rows").iter();
        let promised = prices.find(|row| row["timeout_ms"] == *timeout).expect("it was measured");
        let count = &promised["trials"];
        assert!(number(count) >= 368.0, "{promised}");
        let report = lab.json(&format!("t.toml --seed 7 --trials {count} --set {key}={timeout}"));
        let p99 = &report["summary"]["t"]["outage"]["p99"];
        assert_eq!(*p99, promised["outage_ms"]["p99"]);
        assert!(number(p99) <= 3000.0, "{p99}");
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

#[test]
fn no_recovery_is_said_in_words_and_drawn() {
    let lab = Lab::new(&[CLUSTER, KILL]);
    for values in ["0,1", "0,1,2"] {
        let words = format!("t.toml --trials 1 --sweep replicas-per-master={values} --svg o.svg");
        let printed = lab.run(&words);
        printed.has(&[
            "with replicas-per-master=0, 1 of 1 trial never recovered (against 0 of 1 trial)",
        ]);
        let chart = texts(&lab.read("o.svg"));
        assert!(chart.contains("not recovered") && !chart.contains('≥'), "{chart}");
    }
}

#[test]
fn a_report_with_trials_of_an_earlier_release_has_one_meaning() {
    let lab = Lab::new(&["end = '6s'", CLUSTER, KILL]);
    let words = "t.toml --trials 2 --out out --resume --threads 1";
    lab.run(&format!("{words} --precision 1% --metric slots_served"));
    let rows = lab.read(ROWS);
    let mut older = json(rows.lines().next().expect("a trial"));
    for added in ["outage", "total_downtime", "n_outages", "two_masters"] {
        older["metrics"].as_object_mut().expect("metrics").remove(added).expect(added);
    }
    lab.write(ROWS, &format!("{older}\n"));
    for words in [&format!("{words} --precision 1%"), "merge out --metric outage"] {
        let printed = lab.run(words);
        printed
            .has(&["The typical length of the first failover was", "1 trial without the outage"]);
        printed.lacks(&["typical outage", "downtime"]);
    }
}

#[test]
fn a_client_finds_a_replica_that_was_not_in_sync_at_first() {
    let stale_reads = number(&metrics("far-replica.toml --set end=4s")["n_stale_reads"]);
    assert!(stale_reads > 300.0, "{stale_reads}");
}

#[test]
fn a_value_can_be_a_list() {
    let lab = Lab::new(&["end = '6s'", CLUSTER, KILL]);
    let report = lab.json(r#"t.toml --trials 1 --sweep 'step.0.do.kill=["n1","n4"],n1'"#);
    let trials = &report["trials"];
    assert_eq!([0, 1].map(|i| number(&trials[i]["metrics"]["n_failovers"])), [0.0, 1.0]);
}

#[test]
fn the_page_says_how_to_repeat_the_experiment() {
    let words = "t.toml --trials 1 --seed 4 --set end=2s --sweep hz='10,20'";
    let lab = Lab::new(&[CLUSTER]);
    lab.run(&format!("{words} --html page.html"));
    let page = lab.read("page.html");
    assert!(page.contains(&format!("<pre>slotscope lab {words}</pre>")), "{page}");
    assert!(page.contains(&format!("model: {}<", slotscope::lab::provenance::MODEL)));
}
