//! `lab` and `verify` with real programs.

use std::fs;
use std::process::Command;

use super::{CLUSTER, Folder, Server, cluster_with, server_of, servers};
use crate::support::program::{output, program};

/// Makes `./other`, a program that does the same and has another hash.
fn make_other_build(folder: &Folder, server: &Server) {
    let mut copy = Command::new("sh");
    copy.args(["-c", r#"cp "$(command -v "$0")" other && echo >>other"#, &server.path]);
    assert!(copy.current_dir(folder.path("")).status().expect("sh runs").success());
}

/// Returns a program that still finds its libraries when it is copied.
fn redis() -> Server {
    server_of("redis-7.0")
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn threads_and_parts_give_the_same_report() {
    let server = redis();
    let folder = Folder::with(CLUSTER);
    let lab = |options: &[&str]| {
        let run = folder.run("lab", &server.path, &[&["--trials", "2"], options].concat());
        assert_eq!(run.code, Some(0), "{}", run.text());
        run.out
    };
    let whole = lab(&["--threads", "2", "--format", "csv"]);
    lab(&["--shard", "0/2", "--out", "a"]);
    lab(&["--shard", "1/2", "--out", "b"]);
    let mut merge = program(["lab", "merge", "a", "b", "--format", "csv"]);
    assert_eq!(output(merge.current_dir(folder.path(""))).out, whole);
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn a_stored_experiment_does_not_continue_with_another_build() {
    let server = redis();
    let folder = Folder::with(CLUSTER);
    make_other_build(&folder, &server);
    assert_eq!(folder.run("lab", &server.path, &["--trials", "1", "--out", "kept"]).code, Some(0));
    let stored = fs::read_to_string(folder.path("kept/experiment.json")).expect("a file");
    assert!(stored.contains(&format!("server=redis-{}+", server.version)), "{stored}");
    let run = folder.run("lab", "./other", &["--trials", "1", "--out", "kept", "--resume"]);
    assert_eq!(run.code, Some(2), "{}", run.text());
    run.has(&["server"]);
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn two_builds_run_with_the_same_seeds() {
    let server = redis();
    let folder = Folder::with(CLUSTER);
    make_other_build(&folder, &server);
    let options = ["--server", "./other", "--trials", "1", "--format", "json"];
    let run = folder.run("lab", &server.path, &options);
    assert_eq!(run.code, Some(0), "{}", run.text());
    let json: serde_json::Value = serde_json::from_str(&run.out).expect("JSON");
    let [first, second] = json["trials"].as_array().expect("trials").as_slice() else {
        panic!("not two trials: {}", run.out)
    };
    assert_ne!(first["variant"], second["variant"]);
    assert_eq!(first["digest"], second["digest"]);
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn an_upgrade_starts_the_second_program() {
    let old = redis();
    let upgrade = "do.restart = { node = 'n6', version = 'redis-7.2' }";
    let folder = Folder::with(&cluster_with(&[(9, upgrade)]));
    make_other_build(&folder, &old);
    let same_version = Server { path: "./other".into(), version: old.version.clone() };
    let new = servers().into_iter().find(|new| new.path != old.path).unwrap_or(same_version);
    let run = folder.run("run", &old.path, &["--server", &new.path, "--log", "logs"]);
    assert_eq!(run.code, Some(0), "{}", run.text());
    let log = fs::read_to_string(folder.path("logs/n6.log")).expect("a log");
    let starts = Vec::from_iter(log.lines().filter(|line| line.contains("just started")));
    assert_eq!(starts.len(), 2, "{log}");
    assert!(starts[0].contains(&old.version) && starts[1].contains(&new.version), "{starts:?}");
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn verify_compares_the_model_with_a_program_in_virtual_time() {
    let server = redis();
    let folder = Folder::with(CLUSTER);
    let run =
        folder.run("verify", &server.path, &["--virtual", "--trials", "3", "--simulated", "40"]);
    assert_eq!(run.code, Some(0), "{}", run.text());
    run.has(&["agrees with Redis", "first suspicion"]);
    folder.run("verify", &server.path, &["--virtual", "--trials", "2"]).has(&["so few trials"]);
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn real_servers_are_chosen_by_role_and_restarted_in_turn() {
    let server = redis();
    let (deployment, _) = CLUSTER.split_once("[[client]]").expect("a client");
    let steps = r#"
        [[step]]
        at = "1s"
        do.kill = "master of n1"
        for = "4s"
        [[step]]
        at = "8s"
        do.rolling-restart = { nodes = "master of n1", handover = true, disk = "empty" }
    "#;
    let folder = Folder::with(&(deployment.replace("12s", "25s") + steps));
    let run = folder.run("run", &server.path, &["--format", "json"]);
    assert_eq!(run.code, Some(0), "{}", run.text());
    let json: serde_json::Value = serde_json::from_str(&run.out).expect("JSON");
    assert_eq!(json["choices"][0]["hosts"][0], "n1");
    assert_eq!(json["choices"][1]["hosts"][0], "n4");
    assert_eq!(json["verdict"]["standing"], "healthy");
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn a_comparison_of_equal_builds_passes_and_says_that_their_runs_are_equal() {
    let server = redis();
    let folder = Folder::with(CLUSTER);
    make_other_build(&folder, &server);
    let options = ["--server", "./other", "--faults", "restart", "--seeds", "1..1"];
    let run = folder.run("hunt", &server.path, &options);
    assert_eq!(run.code, Some(0), "{}", run.text());
    run.has(&["neither redis-server nor ./other", "the same events in every run"]);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn verify_notices_a_rule_that_is_changed_in_the_model_alone() {
    let server = redis();
    let words = "verify cluster-kill --virtual --trials 4 --simulated 40 --server";
    let verify = |more: &[&str]| output(program(words.split(' ')).arg(&server.path).args(more));
    assert_eq!(verify(&[]).code, Some(0));
    let changed = verify(&["--set", "election.delay-fixed=2000"]);
    assert_eq!(changed.code, Some(3), "{}", changed.text());
}
