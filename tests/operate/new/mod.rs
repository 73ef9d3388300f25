//! `slotscope new` and `slotscope scenarios`.

mod compose;
mod mistakes;
mod replies;
mod restarts;
mod scenarios;
mod schema;
mod settings;
mod verdicts;

use std::fs;
use std::path::Path;

use engine::base::Dur;
use engine::trace::Level;
use slotscope::explain;
use slotscope::scenario::{self, Scenario};

use crate::support::program::{Output, output, program};
use crate::support::transcript::transcripts;
use testkit::sweep;

transcripts![
    incomplete,
    kubernetes,
    left_out,
    #[ignore = "not in the sample: .ci/run rest"]
    mixed_versions,
    #[ignore = "not in the sample: .ci/run rest"]
    options,
    #[ignore = "slow: .ci/run long"]
    rejected_lines,
    #[ignore = "not in the sample: .ci/run rest"]
    wrong_values,
];

fn run_in(dir: &Path, command: &str) -> Output {
    output(program(command.split(' ')).current_dir(dir))
}

/// Runs a command in a new folder with these files.
fn run_with(files: &[(&str, &str)], command: &str) -> Output {
    let dir = tempfile::tempdir().expect("a folder");
    for (name, text) in files {
        fs::write(dir.path().join(name), text).expect("written");
    }
    run_in(dir.path(), command)
}

/// Parses the scenario that a command printed.
#[track_caller]
fn printed(output: &Output) -> Scenario {
    assert_eq!(output.code, Some(0), "{}", output.text());
    scenario::parse("printed", &output.out, Path::new("")).unwrap_or_else(|e| panic!("{e}"))
}

#[track_caller]
fn assert_rejected(output: &Output, says: &[&str]) {
    assert_eq!(output.code, Some(2), "{}", output.text());
    output.has(says);
}

fn hosts(scenario: &Scenario) -> Vec<&str> {
    scenario.plan.nodes.iter().filter_map(|node| node.place.host.as_deref()).collect()
}

#[test]
#[ignore = "slow: .ci/run long"]
fn what_it_writes_answers_every_command() {
    let dir = tempfile::tempdir().expect("a folder");
    let deployments = [("c.toml", "--zones 3"), ("s.toml", "--sentinel --wait 1")];
    for (file, options) in sweep::every(2, deployments) {
        let wrote = run_in(dir.path(), &format!("new {file} --timeout 1s {options}"));
        wrote.has(&[&format!("Wrote {file}: "), &format!("slotscope run {file}")]);
        wrote.lacks(&["warning"]);
        for (command, options) in [
            ("run", ""),
            ("explain", ""),
            ("lab", " --trials 2"),
            ("lab budget", " --trials 2 --timeouts 15000"),
        ] {
            let answer = run_in(dir.path(), &format!("{command} {file}{options}"));
            assert_eq!(answer.code, Some(0), "{command} {file}: {}", answer.text());
        }
    }
}

#[test]
fn the_run_lasts_until_after_the_failover() {
    for timeout in ["200ms", "15s", "1m"] {
        let scenario = printed(&run_with(&[], &format!("new --timeout {timeout}")));
        let world = scenario.run(1, Level::Headline).world;
        let failovers = explain::failovers(&world.trace, &world.names, &world.plan);
        let outage = failovers.first().and_then(|failover| failover.outage());
        assert!(outage > Dur::parse(timeout).ok(), "{timeout}: {outage:?}");
    }
}

#[test]
fn no_replica_shares_a_host_or_zone_with_its_master() {
    let scenario = printed(&run_with(&[], "new --masters 12 --replicas 2 --hosts 6 --zones 3"));
    let places: Vec<_> = scenario.plan.nodes.iter().map(|node| &node.place).collect();
    assert_eq!(places.len(), 36);
    for (i, place) in places.iter().enumerate() {
        for (j, other) in places.iter().enumerate().take(i) {
            let is_same_shard = i % 12 == j % 12;
            assert!(!is_same_shard || place.zone != other.zone, "n{} and n{}", j + 1, i + 1);
            assert!(place.host != other.host || place.zone == other.zone);
        }
    }
}

#[test]
fn only_comments_and_the_title_depend_on_the_language() {
    let values = |lang: &str| {
        let printed = run_with(&[], &format!("new --sentinels 5 --hosts 3 --lang {lang}"));
        assert_eq!(printed.out.is_ascii(), lang == "en");
        let mut values: toml::Table = printed.out.parse().expect("TOML");
        values.remove("title");
        values
    };
    assert_eq!(values("en"), values("zh"));
    assert_eq!(values("en")["sentinel"]["sentinels"], 5.into());
}

/// Returns a line of CLUSTER NODES.
fn node_line(number: u32, flags: &str, master: Option<u32>, slots: &str) -> String {
    let master = master.map_or("-".into(), |master| format!("{master:040x}"));
    format!("{number:040x} 10.0.0.{number}:6379@16379 {flags} {master} 0 0 1 connected {slots}\n")
}

#[test]
fn translates_a_cluster_whose_masters_have_different_numbers_of_replicas() {
    let nodes = [
        node_line(1, "slave,nofailover", Some(4), ""),
        node_line(2, "myself,master", None, "10000-16383"),
        node_line(3, "slave", Some(2), ""),
        node_line(4, "master", None, "0-1999"),
        node_line(5, "master", None, "2000-9999"),
        node_line(6, "slave", Some(4), ""),
        node_line(7, "slave,fail", Some(5), ""),
        node_line(8, "slave", Some(5), ""),
    ];
    let paste = format!("$ redis-cli -a hunter2 cluster nodes\n{}", nodes.concat());
    let output = run_with(&[("nodes", &paste)], "new --from nodes --timeout 1s");
    output.has(&["10.0.0.7:6379", "slots = \"0-1999\"", "The version is redis-8.8"]);
    output.lacks(&["hunter2", "cluster-node-timeout is"]);
    let scenario = printed(&output);
    assert_eq!(hosts(&scenario), [4, 5, 2, 1, 8, 3, 6].map(|n| format!("10.0.0.{n}")));
    // Only the second replica of n1 may take over.
    let proof = r#"
[[step]]
at = "60s"
expect.failover = { of = "n1", by = "n7" }
"#;
    let scenario = printed(&Output { out: output.out + proof, ..output });
    assert!(scenario.run(1, Level::Headline).ok());
}
