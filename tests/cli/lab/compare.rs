//! The conclusions of comparisons: of settings, of their absence, of files and of clients.

use super::recovery::{APP, CLUSTER, KILL, SENTINELS, json, lab, lab_in};

/// A master and its client are cut off for long enough that it is replaced.
pub(super) fn partition() -> String {
    let cluster = CLUSTER.replace("per-master = 1", "per-master = 2");
    format!(
        "end = '7s'\n{cluster}{APP}node = 'n1'\n\
         [[step]]\nat = '1s'\ndo.cut = {{ from = ['n1', 'app'] }}\n\
         [[step]]\nat = '4500ms'\ndo.heal = 'all'\n"
    )
}

#[test]
fn one_scenario_begins_with_its_downtime_and_ends_with_its_worst_trial() {
    let scenario = format!("{CLUSTER}{APP}{KILL}");
    let words = "t.toml --trials 5 --seed 3 --set hz=20";
    let report = json(&lab(&scenario, &format!("{words} --format json")).out);
    let outage = &report["summary"]["t"]["outage"];
    let seconds = |name: &str| outage[name].as_f64().expect("a time") / 1000.0;
    let mut trials = report["trials"].as_array().expect("trials").iter();
    let slowest = trials.find(|trial| trial["metrics"]["outage"] == outage["max"]);
    let seed = &slowest.expect("a trial")["seed"];

    let printed = lab(&scenario, words);
    let first = format!(
        "The typical downtime was {:.2} s, and the maximum {:.2} s.",
        seconds("median"),
        seconds("max")
    );
    assert!(printed.out.starts_with(&first), "{first}\n{}", printed.out);
    printed.has(&["    election delay", &format!("play t.toml --seed {seed} --set hz=20\n")]);
    printed.lacks(&["pfail_first"]);
    let verbose = lab(&scenario, &format!("{words} -v"));
    verbose.has(&["slots_served", "95% interval"]);
    verbose.lacks(&["pfail_first", "state_ok_last"]);
    lab(&scenario, &format!("{words} -v --metric pfail_first")).has(&["pfail_first"]);
}

#[test]
fn a_comparison_leaves_out_internal_timers() {
    let report = lab(&format!("{CLUSTER}{KILL}"), "t.toml --trials 1 --sweep hz=10,20 -v");
    report.has(&["time until the new master serves"]);
    report.lacks(&["PFAIL"]);
}

#[test]
fn quantiles_and_intervals_need_enough_trials() {
    let scenario =
        format!("title = 't'\nend = '3s'\n[replication]\nreplicas = 0\n{KILL}for = '1s'\n");
    let cells = |trials: u32| {
        let report = lab(&scenario, &format!("t.toml --trials {trials} --metric outage -v")).out;
        let row = report.lines().rfind(|line| line.starts_with("  outage")).expect("a row");
        let cells = row.split("  ").map(str::trim).filter(|cell| !cell.is_empty());
        // The interval and the p90 follow the name, the number of trials and the median.
        Vec::from_iter(cells.skip(3).take(2).map(|cell| cell != "-"))
    };
    assert_eq!(
        [5, 6, 9, 10].map(cells),
        [[false, false], [true, false], [true, false], [true, true]]
    );

    let report = json(&lab(&scenario, "t.toml --trials 3 --format json").out);
    let confidence = &report["summary"]["t"]["outage"]["confidence"];
    assert_eq!(*confidence, serde_json::json!({ "median_interval": 0.75, "p90_interval": 0.27 }));
}

#[test]
fn a_step_that_fails_is_not_a_missed_expectation() {
    let scenario = format!("{CLUSTER}{KILL}[[step]]\nat = '1100ms'\ndo.kill = 'any 6 nodes'\n");
    lab(&scenario, "t.toml --trials 1")
        .has(&["FAILED: 1 of 1 trial did not pass.", "`any 6 nodes`"]);
}

#[test]
fn help_leaves_recordings_to_verify() {
    let help = lab("", "--help");
    help.has(&["--sweep", "slotscope verify --compare", "slotscope verify --report"]);
}

#[test]
fn the_outage_is_not_a_time_of_the_first_failover() {
    for (deployment, metric, label) in [
        (CLUSTER, "slots_served", "time until the new master serves"),
        (SENTINELS, "new_master", "time to the promotion"),
    ] {
        let scenario = format!("end = '6s'\n{deployment}{KILL}");
        let report = |name| lab(&scenario, &format!("t.toml --trials 1 --metric {name}")).out;
        let outage = report("outage");
        assert!(outage.starts_with("The outage was "), "{outage}");
        let own = report(metric);
        assert!(own.starts_with(&format!("The {label} was ")), "{own}");
        assert!(report("'phase: votes'").starts_with("The time in the phase \"votes\" was"));
    }
}

#[test]
fn a_setting_is_compared_with_its_absence_in_a_sweep_or_in_two_files() {
    let dir = tempfile::tempdir().expect("a folder");
    let run = |words: &str| lab_in(dir.path(), &partition(), words);
    let sweep = run("t.toml --trials 10 --sweep client.wait=off,1");
    sweep.has(&[
        "A trade-off: with client.wait=off, 10 of 10 trials lost up to ",
        "but with client.wait=1, a client typically could not write for ",
    ]);

    let careful = partition().replace("node = 'n1'", "node = 'n1'\nwait = { replicas = 1 }");
    std::fs::write(dir.path().join("wait.toml"), &careful).expect("a file");
    let files = run("t.toml wait.toml --trials 10 --out out");
    let renamed =
        sweep.out.replace("client.wait=1", "wait.toml").replace("client.wait=off", "t.toml");
    assert_eq!(files.out.lines().next(), renamed.lines().next());
    assert_eq!(run("merge out").out, files.out);

    std::fs::write(dir.path().join("wait.toml"), careful.replace("rate = 5", "rate = 6"))
        .expect("a file");
    run("t.toml wait.toml --trials 10 --out out --resume")
        .has(&["`rate = 5` then, `rate = 6` now"]);
    run("t.toml t.toml").has(&["a scenario is named twice"]);
    run("t.toml --sweep scenario=a,b").has(&["slotscope lab a.toml b.toml"]);
}

#[test]
fn a_difference_is_only_claimed_if_it_is_significant() {
    let scenario = format!("end = '7s'\n{CLUSTER}{KILL}");
    let answer = |words: &str| lab(&scenario, &format!("t.toml -q {words}"));
    answer("--trials 10 --sweep cluster-node-timeout=1500ms,500,1s").has(&[
        "cluster-node-timeout=500 is best, because with cluster-node-timeout=1500ms, the typical ",
    ]);
    answer("--trials 8 --sweep cluster-node-timeout=2s,500").has(&[
        "cluster-node-timeout=500 is better, because with cluster-node-timeout=2s, the typical ",
    ]);
    answer("--trials 3 --sweep cluster-node-timeout=2s,500")
        .has(&["500 may be better", "If the difference is real, 20 trials would show it."]);
    answer("--trials 10 --sweep hz=10,11").has(&["Cannot tell which is better", "would show it"]);
    answer("--trials 2 --sweep repl-timeout=60,61").has(&["No difference: with either variant"]);
    // Neither variant recovers, so the bounds say nothing about which is better.
    let endless = "--trials 8 --set cluster-node-timeout=9s --sweep end=3s,4s";
    answer(endless).has(&["No difference", "8 of 8 trials did not recover before the end"]);
    lab(&scenario, &format!("t.toml {endless} --metric won")).has(&["≥2 s", "cannot tell\n"]);
}

#[test]
fn each_client_has_its_own_lost_writes_and_longest_gap() {
    let others = "[[client]]\nkind = 'app'\nname = 'app-eu'\nnode = 'n2'\nrate = 5\ncount = 2\n";
    let scenario = format!("{}{others}", partition());
    let metrics = json(&lab(&scenario, "t.toml --trials 1 --format jsonl").out)["metrics"].take();
    assert!(metrics["lost_writes: app"].as_f64() > Some(0.0), "{metrics}");
    assert_eq!(metrics["lost_writes: app"], metrics["n_writes_lost"]);
    assert_eq!(metrics["lost_writes: app-eu"], 0.0);
    let gap = |client: &str| metrics[format!("longest_gap: {client}")].as_f64().expect("a gap");
    assert!(gap("app") > gap("app-eu"), "{metrics}");
    lab(&scenario, "t.toml --trials 1").has(&["\n    app  ", "longest gap of app "]);
    lab(&scenario, "t.toml --trials 1 --sweep hz=10,20")
        .has(&["longest gap of app ", "longest gap of app-eu "]);

    let csv = lab(&scenario, "t.toml --trials 1 --format csv").out;
    let added = ",won,longest_gap: app,longest_gap: app-eu,lost_writes: app,lost_writes: app-eu,n_outages,outage,";
    assert!(csv.contains(added), "{csv}");
}

#[test]
fn a_gap_that_never_ends_is_a_lower_bound() {
    // The new master has no replica, so it confirms no WAIT.
    let scenario = format!("end = '9s'\n{CLUSTER}{APP}node = 'n1'\nwait.replicas = 1\n{KILL}");
    lab(&scenario, "t.toml --trials 2 --metric longest_gap")
        .has(&["The longest gap was ≥8", "In 2 of 2 trials, app was stuck"]);
}

#[test]
fn version_applies_to_all_nodes() {
    let plain = format!("end = '5s'\n{CLUSTER}{KILL}");
    let mixed = format!("{plain}[[node]]\nname = 'n4'\nversion = 'redis-7.0'\n");
    let row = |scenario: &str, option: &str| {
        lab(scenario, &format!("t.toml --trials 1 --format jsonl {option}valkey-9.1")).out
    };
    assert_eq!(row(&mixed, "--version "), row(&plain, "--set version="));
    assert_ne!(row(&mixed, "--version "), row(&mixed, "--set version="));
    lab(&plain, "t.toml --trials 1 --version valkey-9.1").has(&["--seed 1 --version valkey-9.1"]);
}

#[test]
fn a_built_in_scenario_with_configuration_files_has_its_chinese_title() {
    lab("", "chapter-sentinel --trials 1 --lang zh").has(&["三个哨兵"]);
}

#[test]
fn an_unknown_setting_gets_the_name_that_was_meant() {
    let printed = lab(CLUSTER, "t.toml --sweep node-timeout=5000");
    let expected =
        "error: unknown setting `node-timeout`\n  help: did you mean `cluster-node-timeout`?\n";
    assert_eq!((printed.code, printed.err.as_str()), (Some(2), expected));
}
