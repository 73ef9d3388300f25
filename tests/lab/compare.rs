//! The figures of a report: they agree with its JSON, and each client has its own.

use super::{APP, CLUSTER, KILL, Lab, PARTITION, json};

#[test]
fn one_scenario_begins_with_its_downtime_and_ends_with_its_worst_trial() {
    let lab = Lab::new(&[CLUSTER, APP, KILL]);
    let words = "t.toml --trials 5 --seed 3 --set hz=20";
    let report = lab.json(words);
    let outage = &report["summary"]["t"]["outage"];
    let seconds = |name: &str| outage[name].as_f64().expect("a time") / 1000.0;
    let mut trials = report["trials"].as_array().expect("trials").iter();
    let slowest = trials.find(|trial| trial["metrics"]["outage"] == outage["max"]);
    let seed = &slowest.expect("a trial")["seed"];

    let printed = lab.run(words);
    let first = format!(
        "The outage lasts {:.2} s (median; worst {:.2} s).",
        seconds("median"),
        seconds("max")
    );
    assert!(printed.out.starts_with(&first), "{first}\n{}", printed.out);
    printed.has(&["    election delay", &format!("play t.toml --seed {seed} --set hz=20\n")]);
    printed.lacks(&["pfail_first"]);
}

#[test]
fn each_client_has_its_own_lost_writes_and_longest_gap() {
    let others = r#"
        [[client]]
        kind = "app"
        name = "app-eu"
        node = "n2"
        rate = 5
        count = 2
    "#;
    let lab = Lab::new(&[PARTITION, others]);
    let metrics = json(&lab.run("t.toml --trials 1 --format jsonl").out)["metrics"].take();
    assert!(metrics["lost_writes: app"].as_f64() > Some(0.0), "{metrics}");
    assert_eq!(metrics["lost_writes: app"], metrics["n_writes_lost"]);
    assert_eq!(metrics["lost_writes: app-eu"], 0.0);
    let gap = |client: &str| metrics[format!("longest_gap: {client}")].as_f64().expect("a gap");
    assert!(gap("app") > gap("app-eu"), "{metrics}");
    lab.run("t.toml --trials 1").has(&["\n    app  ", "longest gap of app "]);
    lab.run("t.toml --trials 1 --sweep hz=10,20")
        .has(&["longest gap of app ", "longest gap of app-eu "]);

    let csv = lab.run("t.toml --trials 1 --format csv").out;
    let added = ",won,longest_gap: app,longest_gap: app-eu,lost_writes: app,\
                 lost_writes: app-eu,n_outages,outage,";
    assert!(csv.contains(added), "{csv}");
}

#[test]
fn version_applies_to_all_nodes() {
    let old_replica = "node = [{ name = 'n4', version = 'valkey-9.0' }]";
    let plain = Lab::new(&["end = '5s'", CLUSTER, KILL]);
    let mixed = Lab::new(&["end = '5s'", CLUSTER, KILL, old_replica]);
    let all_nodes = mixed.run("t.toml --trials 1 --format jsonl --version valkey-9.1").out;
    let by_default = "t.toml --trials 1 --format jsonl --set version=valkey-9.1";
    assert_eq!(all_nodes, plain.run(by_default).out);
    assert_ne!(all_nodes, mixed.run(by_default).out);
    plain.run("t.toml --trials 1 --version valkey-9.1").has(&["--seed 1 --version valkey-9.1"]);
}

#[test]
fn intervals_from_few_trials_state_their_confidence() {
    let scenario = r#"
        end = "3s"
        replication.replicas = 0
        step = [{ at = "1s", do.kill = "n1", for = "1s" }]
    "#;
    let report = Lab::new(&[scenario]).json("t.toml --trials 3");
    let confidence = &report["summary"]["t"]["outage"]["confidence"];
    assert_eq!(*confidence, serde_json::json!({ "median_interval": 0.75, "p90_interval": 0.27 }));
}

#[test]
fn a_change_for_the_worse_is_in_the_scorecard_and_does_not_fail_by_itself() {
    let careful = r#"
        end = "1s"
        replication = { replicas = 0, config.appendonly = "yes" }
        client = [{ kind = "app", rate = 2 }]
    "#;
    let lab = Lab::new(&[careful]);
    lab.write("after.toml", &lab.read("t.toml").replace(r#"appendonly = "yes""#, "save = ''"));
    let report = lab.json("t.toml after.toml --trials 10 --sweep fault=none,restart");
    let rows = report["scorecard"].as_array().expect("rows");
    let worse = rows.iter().find(|row| row["verdict"] == "worse").expect("a verdict");
    assert_eq!(worse["metric"], "data_wiped");
    assert_eq!(worse["fault"], "restart");
}
