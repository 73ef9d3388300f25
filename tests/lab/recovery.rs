//! Every trial counts: those that have not recovered are reported, and never make a statistic
//! wrong.

use super::{CLUSTER, KILL, Lab, NO_PAUSES, ROWS, json, unwrapped};
use crate::support::program::{output, program};
use testkit::sweep;

/// A failover that takes longer than the ten seconds that a run lasts after its last step.
const SLOW_FAILOVER: &str = r#"
cluster = { form = "nodes.conf", config.cluster-node-timeout = 9000 }
step = [{ at = "1s", do.kill = "n1" }]
"#;

#[test]
fn every_format_shows_the_trials_that_did_not_recover() {
    let lab = Lab::new(&[SLOW_FAILOVER]);
    let words = "t.toml --trials 3 --set end=4s --out out --format csv";
    let printed = lab.run(words);
    let warning = "3 of 3 trials did not recover";
    assert!(printed.err.contains(warning), "{}", printed.text());
    let cell = |name: &str| {
        let mut rows = printed.out.lines().map(|row| row.split(','));
        let mut cells = rows.next()?.zip(rows.next()?);
        cells.find(|(head, _)| *head == name).map(|(_, cell)| cell)
    };
    let cells = ["recovered", "outage_at_least", "outage", "slots_served"].map(cell);
    assert_eq!(cells, [Some("0"), Some("3000"), Some(""), Some("")]);
    for report in
        [lab.read("out/report.txt"), lab.read("out/report.html"), lab.run("merge out").out]
    {
        assert!(unwrapped(&report).contains(warning) && report.contains("≥3 s"), "{report}");
    }
    let outage = &json(&lab.read("out/report.json"))["summary"]["t"]["outage"];
    assert!(outage["max"].is_null() && outage["not_recovered"] == 3, "{outage}");
    assert_eq!(outage["at_least"]["max"], 3000.0);
}

#[test]
fn trials_that_an_older_version_cut_short_count_as_not_recovered() {
    let lab = Lab::new(&[SLOW_FAILOVER]);
    let words = "t.toml --trials 2 --sweep cluster-node-timeout=500,9000 --set end=5s --out out";
    lab.run(words);
    let mut older = String::new();
    for line in lab.read(ROWS).lines() {
        let mut row = json(line);
        let metrics = row["metrics"].as_object_mut().expect("metrics");
        metrics.retain(|name, value| {
            let is_later = name.contains("outage") || name.ends_with("_at_least");
            !value.is_null() && name != "recovered" && !is_later
        });
        older += &format!("{row}\n");
    }
    lab.write(ROWS, &older);
    lab.run("merge out")
        .has(&["an older version stored 2 trials", "2 of 4 trials did not recover"]);
}

#[test]
fn precision_is_not_reached_by_leaving_out_slow_trials() {
    let lab = Lab::new(&["end = '3s'", CLUSTER, KILL]);
    let printed = lab.run("t.toml --trials 60 --precision 50% --format json");
    let outage = &json(&printed.out)["summary"]["t"]["outage"];
    assert!(outage["n"].as_u64() > Some(0) && outage["median"].is_null(), "{outage}");
    assert_eq!(outage["trials"], 60);
}

#[test]
fn versions_counts_the_runs_that_did_not_recover() {
    let words = "versions t.toml --trials 2 --versions redis-7.0";
    let result = |lab: &Lab| lab.json(words)["cases"][0]["versions"][0].take();
    let unlimited = result(&Lab::new(&[SLOW_FAILOVER]));
    let late = result(&Lab::new(&["end = '40s'", SLOW_FAILOVER]));
    assert!(unlimited["outage_ms"]["median"].as_f64() > Some(10_000.0), "{unlimited}");
    assert_eq!(unlimited["outage_ms"], late["outage_ms"]);
    assert_eq!(unlimited["not_recovered"], 0);
    assert_eq!(late["not_recovered"], 0);

    // The first master is replaced before the end, and nobody suspects the second one yet.
    let two_kills = r#"
        end = "6s"
        cluster = { masters = 5, form = "nodes.conf", config.cluster-node-timeout = 1000 }
        step = [{ at = "1s", do.kill = "n1" }, { at = "5500ms", do.kill = "n2" }]
    "#;
    let lab = Lab::new(&[two_kills]);
    let early = result(&lab);
    assert!(early["outage_ms"]["median"].is_null(), "{early}");
    assert_eq!(early["not_recovered"], 2);
    lab.run(words).has(&["2 of 2 trials did not recover", "≥"]);
}

#[test]
fn budget_waits_for_recovery_whatever_the_end_is() {
    let words = format!("budget t.toml --trials 2 --timeouts 9000 {NO_PAUSES}");
    let early = Lab::new(&["end = '2s'", CLUSTER, KILL]).json(&words);
    assert_eq!(early, Lab::new(&["end = '40s'", CLUSTER, KILL]).json(&words));
    assert_eq!(early["prices"][0]["not_recovered"], 0);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn no_return_does_not_decide_what_ended_too_early() {
    let words = "no-return t.toml 'n_failovers > 0' --futures 4 --moments 3";
    let unlimited = Lab::new(&[SLOW_FAILOVER]).run(words);
    unlimited.has(&["A failover was certain from the start"]);
    let cut = Lab::new(&["end = '4s'", SLOW_FAILOVER]).run_with_exit(2, words);
    cut.has(&["before it has recovered", "a later `end`"]);

    // Some futures have a winner at this end, and the others would have one a moment later.
    let lab = Lab::new(&["end = '3300ms'", CLUSTER, KILL]);
    let trials = lab.json("t.toml --trials 12");
    let mut trials = trials["trials"].as_array().expect("trials").iter();
    let seed =
        &trials.find(|trial| trial["metrics"]["recovered"] == 1.0).expect("a quick one")["seed"];
    let words =
        format!("no-return t.toml 'n_failovers > 0' --futures 12 --moments 3 --seed {seed}");
    let mixed = lab.run(&words);
    mixed.has(&["branches did not recover", "≥", "the point of no return is unknown"]);
    mixed.lacks(&["was certain"]);
    let words = format!("no-return t.toml 'slots_served > 2500' --seed {seed}");
    lab.run_with_exit(2, &words).has(&["of the seeds 1 to 100 end undecided"]);
}

#[test]
fn an_unexpected_violation_is_named() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/scenarios/regressions/late-votes.toml");
    let text = std::fs::read_to_string(path).expect("a scenario");
    let scenario: toml::Table = text.parse().expect("TOML");
    let check = scenario["breaks"][0].as_str().expect("a check");
    let seed = scenario.get("seed").map_or("1".into(), ToString::to_string);
    let lines = text.lines().filter(|line| !line.starts_with("breaks"));
    let lab = Lab::new(&[]);
    lab.write("t.toml", &Vec::from_iter(lines).join("\n"));
    let printed = lab.run_with_exit(1, &format!("t.toml --trials 1 --seed {seed}"));
    let reason = format!("invariant violated: {check} 1 {seed}");
    assert!(unwrapped(&printed.out).contains(&reason), "{}", printed.out);
}

#[test]
fn every_measured_metric_can_be_asked_for() {
    let names = ["two-replicas", "chapter-sentinel", "manual-failover", "masters-die-together"];
    for name in sweep::choose(&names[..2], &names) {
        let row = json(&output(&mut program(["lab", name, "--trials=1", "--format=jsonl"])).out);
        let metrics = row["metrics"].as_object().expect("metrics").keys();
        let options = metrics.flat_map(|metric| ["--metric", metric]);
        let printed = output(program(["lab", name, "--trials", "1"]).args(options));
        assert_ne!(printed.code, Some(2), "{name}: {}", printed.err);
    }
}
