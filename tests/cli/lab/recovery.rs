//! Every trial counts: those that have not recovered are reported, and never make a statistic
//! wrong.

use std::path::Path;

use serde_json::Value;
use slotscope::base::Rng;

use super::unwrapped;
use crate::support::program::{Output, output, program};
use crate::support::sweep;

pub(super) const CLUSTER: &str = "title = 't'\n[cluster]\nmasters = 3\nreplicas-per-master = 1\n\
    form = 'nodes.conf'\nconfig = { cluster-node-timeout = 1000 }\n";
pub(super) const SENTINELS: &str = "title = 't'\n[replication]\nreplicas = 2\n\
    [sentinel]\nsentinels = 3\ndown-after-milliseconds = 1000\nfailover-timeout = 3000\n";
pub(super) const APP: &str = "[[client]]\nkind = 'app'\nname = 'app'\nrate = 5\ntimeout = '1s'\n";
pub(super) const KILL: &str = "[[step]]\nat = '1s'\ndo.kill = 'n1'\n";

/// Runs `slotscope lab` in a folder in which `t.toml` has this text.
pub(super) fn lab_in(dir: &Path, scenario: &str, words: &str) -> Output {
    std::fs::write(dir.join("t.toml"), scenario).expect("a file");
    let words = shlex::split(words).expect("balanced quotes");
    output(program(["lab"]).args(words).current_dir(dir))
}

pub(super) fn lab(scenario: &str, words: &str) -> Output {
    lab_in(tempfile::tempdir().expect("a folder").path(), scenario, words)
}

pub(super) fn json(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or_else(|e| panic!("{e}: {text}"))
}

/// Runs a scenario with random ends after `last_step_ms`, and with one that is late enough. Every
/// statistic must be that of the late end, or be marked as a lower bound and be one.
fn check_random_ends(name: &str, scenario: &str, last_step_ms: u64, within_ms: u64) {
    const LATE: &str = "end=25s";
    const TOTALS: [&str; 6] = ["per_s", "n_events", "_sent", "_acked", "_kept", "_refused"];
    // Recovery does not wait for replicas to be in sync.
    const OF_WHOLE_RUN: [&str; 5] = ["share_failed", "latency_", "lag", "_sync", "buffer"];
    let mut rng = Rng::named(54, name);
    let part = within_ms / 8;
    let ends = (0..8).map(|i| format!("{}ms,", last_step_ms + i * part + rng.below64(part)));
    let sweep = format!("end={}25s", ends.collect::<String>());
    let dir = tempfile::tempdir().expect("a folder");
    let words = format!("t.toml --trials 7 --seed {} --sweep {sweep} --out out", rng.below(1000));
    let printed = lab_in(dir.path(), scenario, &words);
    assert_eq!(printed.code, Some(0), "{}", printed.text());

    let report = std::fs::read_to_string(dir.path().join("out/report.json")).expect("a report");
    let summary = &json(&report)["summary"];
    assert_eq!(summary[LATE]["recovered"]["min"], 1.0, "{name}: {}", printed.out);
    let mut exact = 0;
    let mut bounds = 0;
    for (end, metrics) in summary.as_object().expect("points").iter().filter(|p| p.0 != LATE) {
        for (metric, seen) in metrics.as_object().expect("metrics") {
            let is_total = TOTALS.iter().any(|suffix| metric.ends_with(suffix))
                || OF_WHOLE_RUN.iter().any(|part| metric.contains(part));
            let is_bound = metric.contains("_at_least");
            let is_about_end = metric.starts_with("unsettled: ") || metric.starts_with("stuck: ");
            if is_total
                || is_bound
                || is_about_end
                || ["recovered", "n_writes_unknown"].contains(&&**metric)
            {
                continue;
            }
            for statistic in ["min", "p10", "median", "p90", "p99", "max", "mean"] {
                let truth = summary[LATE][metric][statistic].as_f64();
                let place = format!("{name}, {end}: {statistic} of {metric}");
                // A slow client's longest gap can be between two ordinary writes, at any time.
                let is_gap = metric.starts_with("longest_gap");
                // An outage that has ended is exact, but what has not settled may cause another.
                let is_of_service =
                    ["outage", "total_downtime", "two_masters"].contains(&&**metric);
                let may_grow = is_gap || is_of_service && seen["not_recovered"] != 0;
                if may_grow && let Some(value) = seen[statistic].as_f64() {
                    assert!(Some(value - 1e-6) <= truth, "{place}: {value}");
                } else if let Some(value) = seen[statistic].as_f64() {
                    assert_eq!(Some(value), truth, "{place}");
                    exact += 1;
                } else {
                    let bound = seen["at_least"][statistic].as_f64().expect("a lower bound");
                    assert!(truth.is_none_or(|truth| bound <= truth + 1e-6), "{place}: {bound}");
                    bounds += 1;
                }
            }
        }
    }
    assert!(exact > 0 && bounds > 0, "{name}: {exact} exact, {bounds} bounds\n{}", printed.out);

    // In the table, the late end is the last row.
    let table = lab_in(dir.path(), scenario, "merge out --metric first_failover -v").out;
    let (_, table) = table.split_once("(`first_failover`)\n").expect("a table");
    let table = table.split("\n\n").next().expect("its rows");
    let cells = |row: &'_ str| -> Vec<String> {
        row.split("  ").map(str::trim).filter(|cell| !cell.is_empty()).map(String::from).collect()
    };
    let rows: Vec<Vec<String>> = table.lines().skip(1).map(cells).collect();
    let late = rows.last().expect("rows");
    for row in &rows {
        // The median and the maximum.
        for column in [2, 5] {
            let is_right = row[column].starts_with(['≥', '-']) || row[column] == late[column];
            assert!(is_right, "{name}, column {column}:\n{table}");
        }
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn no_end_falsifies_the_statistics_of_a_killed_master() {
    check_random_ends("without clients", &format!("{CLUSTER}{KILL}"), 1000, 3500);
    check_random_ends("with a slow client", &format!("{CLUSTER}{APP}{KILL}"), 1000, 5000);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn no_end_falsifies_the_statistics_of_two_failovers() {
    let five = CLUSTER.replace("masters = 3", "masters = 5");
    let second = "[[step]]\nat = '1500ms'\ndo.kill = 'n2'\n";
    check_random_ends("two masters", &format!("{five}{KILL}{second}"), 1500, 4000);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn no_end_falsifies_the_statistics_of_a_pause_that_may_cause_a_failover() {
    let steps = "[[step]]\nat = '1s'\ndo.pause = 'n1'\n[[step]]\nat = '3200ms'\ndo.resume = 'n1'\n";
    check_random_ends("pause", &format!("{CLUSTER}{APP}{steps}"), 3200, 3000);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn no_end_falsifies_the_statistics_of_a_shutdown_or_a_forced_failover() {
    let stop = KILL.replace("kill", "stop");
    check_random_ends("shutdown", &format!("{CLUSTER}{APP}{stop}"), 1000, 4000);
    let force =
        "[[step]]\nat = '1100ms'\ndo.command = { node = 'n4', run = 'CLUSTER FAILOVER FORCE' }\n";
    check_random_ends("force", &format!("{CLUSTER}{KILL}{force}"), 1100, 2000);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn no_end_falsifies_the_statistics_of_a_partition() {
    let cut = "[[step]]\nat = '1s'\ndo.cut = { from = 'n1' }\n";
    check_random_ends("partition", &format!("{CLUSTER}{cut}"), 1000, 4000);
    let slow = "[[step]]\nat = '1s'\ndo.slow = { from = 'n1', extra = '2s' }\n";
    check_random_ends("delay", &format!("{CLUSTER}{slow}"), 1000, 10_000);
}

#[test]
fn no_end_falsifies_the_statistics_of_sentinels() {
    let client = "[[client]]\nkind = 'sentinel-writer'\nname = 'app'\nrate = 5\n";
    check_random_ends("sentinels", &format!("{SENTINELS}{client}{KILL}"), 1000, 5000);
}

/// A failover that takes longer than the ten seconds that a run lasts after its last step.
fn slow_failover() -> String {
    format!("{}{KILL}", CLUSTER.replace("= 1000", "= 9000"))
}

#[test]
fn trials_without_an_end_run_until_they_recover() {
    let scenario = slow_failover().replace("masters = 3", "masters = 6");
    let words = "t.toml --trials 4 --sweep cluster-node-timeout=4000,9000";
    let unlimited = lab(&scenario, words);
    unlimited.lacks(&["not recover", "recovered", "≥"]);
    let late = lab(&scenario, &format!("{words} --set end=40s")).out;
    assert_eq!(unlimited.out, late.replace("end=40s, ", "").replace(" --set end=40s", ""));
    let without_end = lab(&format!("end = '11s'\n{scenario}"), &format!("{words} --set end=off"));
    without_end.lacks(&["not recover", "recovered", "≥"]);
    lab(&scenario, &format!("{words} --set end=11s"))
        .has(&["4 of 8 trials did not recover before the scenario's `end`", "≥10 s"]);
}

#[test]
fn every_format_shows_the_trials_that_did_not_recover() {
    let dir = tempfile::tempdir().expect("a folder");
    let words = "t.toml --trials 3 --set end=4s --out out --format csv";
    let printed = lab_in(dir.path(), &slow_failover(), words);
    let warning = "3 of 3 trials did not recover";
    assert!(printed.code == Some(0) && printed.err.contains(warning), "{}", printed.text());
    let cell = |name: &str| {
        let mut rows = printed.out.lines().map(|row| row.split(','));
        let mut cells = rows.next()?.zip(rows.next()?);
        cells.find(|(head, _)| *head == name).map(|(_, cell)| cell)
    };
    let cells = ["recovered", "outage_at_least", "outage", "slots_served"].map(cell);
    assert_eq!(cells, [Some("0"), Some("3000"), Some(""), Some("")]);
    let read = |name: &str| std::fs::read_to_string(dir.path().join("out").join(name)).expect(name);
    for report in [read("report.txt"), read("report.html"), lab_in(dir.path(), "", "merge out").out]
    {
        assert!(unwrapped(&report).contains(warning) && report.contains("≥3 s"), "{report}");
    }
    let outage = &json(&read("report.json"))["summary"]["t"]["outage"];
    assert!(outage["max"].is_null() && outage["not_recovered"] == 3, "{outage}");
    assert_eq!(outage["at_least"]["max"], 3000.0);
}

#[test]
fn a_trial_that_cannot_recover_ends_at_the_limit() {
    let scenario = format!("{CLUSTER}{KILL}[[step]]\nat = '1s'\ndo.kill = 'n4'\n");
    // 10 s after the last step, 2 s to detect the failure, four attempts of 4 s, and a minute.
    lab(&scenario, "t.toml --trials 1")
        .has(&["1 of 1 trial did not recover within the time limit", "≥88 s"]);
}

#[test]
fn a_dead_replica_is_no_outage() {
    let printed = lab(&format!("{CLUSTER}{APP}{}", KILL.replace("n1", "n4")), "t.toml --trials 2");
    printed.has(&["No trial had an outage. No acknowledged write was lost."]);
    printed.lacks(&["failover", "recovered", "≥"]);
}

#[test]
fn a_late_reply_on_a_congested_network_is_no_outage() {
    let network = "[network]\nlatency = { p50 = '100ms', p90 = '300ms', max = '400ms' }\n";
    lab(&format!("end = '3s'\n{CLUSTER}{network}"), "t.toml --trials 30 --metric recovered")
        .has(&["trials that recovered was 100%"]);
}

#[test]
fn a_manual_failover_recovers_at_once() {
    let command = "[[step]]\nat = '1s'\ndo.command = { node = 'n4', run = 'CLUSTER FAILOVER' }\n";
    let scenario = format!("end = '4s'\n{}{command}", CLUSTER.replace("= 1000", "= 3000"));
    lab(&scenario, "t.toml --trials 20 --metric recovered")
        .has(&["trials that recovered was 100%"]);
}

#[test]
fn trials_that_an_older_version_cut_short_count_as_not_recovered() {
    let dir = tempfile::tempdir().expect("a folder");
    let words = "t.toml --trials 2 --sweep cluster-node-timeout=500,9000 --set end=5s --out out";
    lab_in(dir.path(), &slow_failover(), words);
    let path = dir.path().join("out/trials-0-of-1.jsonl");
    let mut older = String::new();
    for line in std::fs::read_to_string(&path).expect("trials").lines() {
        let mut row = json(line);
        let metrics = row["metrics"].as_object_mut().expect("metrics");
        metrics.retain(|name, value| {
            let is_later = name.contains("outage") || name.ends_with("_at_least");
            !value.is_null() && name != "recovered" && !is_later
        });
        older += &format!("{row}\n");
    }
    std::fs::write(path, older).expect("a file");
    lab_in(dir.path(), "", "merge out")
        .has(&["an older version stored 2 trials", "2 of 4 trials did not recover"]);
}

#[test]
fn precision_is_not_reached_by_leaving_out_slow_trials() {
    let scenario = format!("end = '3s'\n{CLUSTER}{KILL}");
    let printed = lab(&scenario, "t.toml --trials 60 --precision 50% --format json");
    let outage = &json(&printed.out)["summary"]["t"]["outage"];
    assert!(outage["n"].as_u64() > Some(0) && outage["median"].is_null(), "{outage}");
    assert_eq!(outage["trials"], 60);
}

#[test]
fn versions_counts_the_runs_that_did_not_recover() {
    let words = "versions t.toml --trials 2 --versions redis-7.0";
    let outage = |scenario: &str| {
        let report = json(&lab(scenario, &format!("{words} --format json")).out);
        let version = &report["cases"][0]["versions"][0];
        (version["outage_ms"]["median"].as_f64(), version["not_recovered"].as_u64())
    };
    let unlimited = outage(&slow_failover());
    assert!(unlimited.0 > Some(10_000.0) && unlimited.1 == Some(0), "{unlimited:?}");
    assert_eq!(unlimited, outage(&format!("end = '40s'\n{}", slow_failover())));

    // The first master is replaced before the end, and nobody suspects the second one yet.
    let five = CLUSTER.replace("masters = 3", "masters = 5");
    let early = format!("end = '6s'\n{five}{KILL}[[step]]\nat = '5500ms'\ndo.kill = 'n2'\n");
    assert_eq!(outage(&early), (None, Some(2)));
    lab(&early, words).has(&["2 of 2 trials did not recover", "≥"]);
}

#[test]
fn budget_waits_for_recovery_whatever_the_end_is() {
    let words = "budget t.toml --trials 2 --timeouts 9000 --pauses '1 p50=1ms' --format json";
    let early = lab(&format!("end = '2s'\n{CLUSTER}{KILL}"), words).out;
    assert_eq!(early, lab(&format!("end = '40s'\n{CLUSTER}{KILL}"), words).out);
    assert_eq!(json(&early)["prices"][0]["not_recovered"], 0);
}

#[test]
fn budget_recommends_no_timeout_whose_runs_stay_down() {
    // The replica is killed, too: before it can take over with the longer timeout only.
    let scenario = format!("{CLUSTER}{KILL}[[step]]\nat = '5s'\ndo.kill = 'n4'\n");
    let words = "budget t.toml --trials 2 --timeouts 500,5000 --pauses '9 p50=3s p90=3s' --limit 0";
    let printed = lab(&scenario, words);
    printed.has(&["4 of 4 trials did not recover", "No timeout is recommended"]);
}

#[test]
fn budget_admits_what_it_does_not_know() {
    let words = "budget t.toml --trials 2 --timeouts 1000 --pauses '100 p50=600ms'";
    let printed = lab(&format!("{CLUSTER}{KILL}"), &format!("{words} -v"));
    printed.has(&[" 0 of 2 pauses", "the trials cannot show whether 1 s stays"]);
    let words = "budget t.toml --trials 2 --timeouts 1000 --pauses '1 p50=1ms'";
    // The replica takes over. That this client never finds it does not lengthen the outage.
    let stuck = lab(&format!("{CLUSTER}{APP}library = 'lettuce'\n{KILL}"), words);
    assert_eq!(stuck.code, Some(0), "{}", stuck.text());
    stuck.has(&["Use cluster-node-timeout 1000"]);
    let refusing = CLUSTER.replace("= 1000", "= 1000, min-replicas-to-write = 1");
    lab(&format!("{refusing}{KILL}"), words).has(&["with each one, no trial recovers"]);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn no_return_does_not_decide_what_ended_too_early() {
    let words = "no-return t.toml 'n_failovers > 0' --futures 4 --moments 3";
    let unlimited = lab(&slow_failover(), words);
    unlimited.has(&["A failover was certain from the start"]);
    let cut = lab(&format!("end = '4s'\n{}", slow_failover()), words);
    assert_eq!(cut.code, Some(2));
    cut.has(&["before it has recovered", "a later `end`"]);

    // Some futures have a winner at this end, and the others would have one a moment later.
    let scenario = format!("end = '3300ms'\n{CLUSTER}{KILL}");
    let trials = json(&lab(&scenario, "t.toml --trials 12 --format json").out);
    let mut trials = trials["trials"].as_array().expect("trials").iter();
    let seed = &trials.find(|t| t["metrics"]["recovered"] == 1.0).expect("a quick one")["seed"];
    let words =
        format!("no-return t.toml 'n_failovers > 0' --futures 12 --moments 3 --seed {seed}");
    let mixed = lab(&scenario, &words);
    mixed.has(&["branches did not recover", "≥", "the point of no return is unknown"]);
    mixed.lacks(&["was certain"]);
    let words = format!("no-return t.toml 'slots_served > 2500' --seed {seed}");
    lab(&scenario, &words).has(&["of the seeds 1 to 100 end undecided"]);
}

#[test]
fn exit_code_1_comes_with_its_reason_in_every_format() {
    // The same expectation fails first, and holds later.
    let expect = |at| format!("[[step]]\nat = '{at}'\nexpect.role = {{ n4 = 'master' }}\n");
    let scenario = format!("{CLUSTER}{KILL}{}{}", expect("1100ms"), expect("6s"));
    for options in ["", "--format json", "--format csv", "--sweep hz=10,20", "--metric won"] {
        let printed = lab(&scenario, &format!("t.toml --trials 2 {options}"));
        assert_eq!(printed.code, Some(1), "{}", printed.text());
        let words = unwrapped(&printed.text());
        assert!(words.contains("seed 1") || words.contains("a master 2 1"), "{words}");
        printed.has(&["FAILED: ", "expected that n4 is a master"]);
    }
    let unbroken = lab(&format!("breaks = ['one-vote-per-epoch']\n{CLUSTER}"), "t.toml --trials 1");
    assert_eq!(unbroken.code, Some(1));
    unbroken.has(&["one-vote-per-epoch held, although `breaks` expects a violation"]);
}

#[test]
fn an_unexpected_violation_is_named() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/scenarios/regressions/late-votes.toml");
    let text = std::fs::read_to_string(path).expect("a scenario");
    let scenario: toml::Table = text.parse().expect("TOML");
    let check = scenario["breaks"][0].as_str().expect("a check");
    let seed = scenario.get("seed").map_or("1".into(), ToString::to_string);
    let lines = text.lines().filter(|line| !line.starts_with("breaks"));
    let printed =
        lab(&lines.collect::<Vec<_>>().join("\n"), &format!("t.toml --trials 1 --seed {seed}"));
    assert_eq!(printed.code, Some(1));
    let reason = format!("invariant violated: {check} 1 {seed}");
    assert!(unwrapped(&printed.out).contains(&reason), "{}", printed.out);
}

#[test]
fn a_wrong_metric_is_rejected_before_any_trial() {
    for (scenario, metric, help) in [
        (CLUSTER, "outgae", "did you mean `outage`?"),
        (SENTINELS, "won", "the metrics are `outage`, `total_downtime`"),
        (CLUSTER, "pfail_frist", "did you mean `pfail_first`?"),
        (CLUSTER, "'phase: vote'", "did you mean `phase: votes`?"),
        (CLUSTER, "n_writes_lost", "it needs a [[client]]"),
    ] {
        let dir = tempfile::tempdir().expect("a folder");
        let printed = lab_in(dir.path(), scenario, &format!("t.toml --out out --metric {metric}"));
        assert_eq!(printed.code, Some(2), "{metric}");
        printed.has(&[help]);
        assert!(printed.out.is_empty() && !dir.path().join("out").exists(), "{metric}");
    }
}

#[test]
fn every_measured_metric_can_be_asked_for() {
    let names = ["two-replicas", "chapter-sentinel", "manual-failover", "masters-die-together"];
    for name in sweep::choose(&names[..2], &names) {
        let row = json(&lab("", &format!("{name} --trials 1 --format jsonl")).out);
        let metrics = row["metrics"].as_object().expect("metrics").keys();
        let options = metrics.flat_map(|metric| ["--metric", metric]);
        let printed = output(program(["lab", name, "--trials", "1"]).args(options));
        assert_ne!(printed.code, Some(2), "{name}: {}", printed.err);
    }
}
