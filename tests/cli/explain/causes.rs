//! A cause comes from the moment of the harm, and a headline says what clients met.

use crate::support::program::{Output, in_inputs};

fn run(file: &str, options: &[&str]) -> Output {
    in_inputs("causes", &[&["run", file], options].concat())
}

fn explain(file: &str, options: &[&str]) -> Output {
    in_inputs("causes", &[&["explain", file, "--no-plan"], options].concat())
}

#[test]
fn a_later_kill_is_not_the_cause_of_a_handover_s_lost_writes() {
    let report = run("handover-then-kill.toml", &[]);
    report.has(&[
        " lost writes: `SENTINEL FAILOVER mymaster` on s1 at 1 s. n1 acknowledged them after n2 \
         had replaced it. A full synchronisation erased them on n1 at ",
    ]);
    report.lacks(&["the kill of n1"]);
    let json = run("handover-then-kill.toml", &["--format", "json"]);
    json.has(&["dropped by REPLICAOF"]);
    json.lacks(&["died before its replica had it"]);
}

#[test]
fn a_loss_names_the_fault_that_held_the_writes_back_and_the_one_that_ended_the_master() {
    run("cut-then-kill.toml", &[]).has(&[
        " lost writes: the partition at 1 s and the kill of n1 at 3 s. n1 acknowledged them while \
         n4 was cut off from n1, and n4 took over without them.",
    ]);
}

#[test]
fn an_outage_looks_through_clusterdown_and_a_fork_is_a_stall() {
    let report = explain("loads.toml", &[]);
    report.has(&["n1 was loading data after a restart", "A fork stalled writes for "]);
    report.lacks(&["CLUSTERDOWN", "2 outages"]);
}

#[test]
fn a_master_that_wakes_for_a_moment_does_not_split_an_outage() {
    let report = explain("frozen.toml", &[]);
    report.has(&["n4 replaced n1. Outage: 1"]);
    report.lacks(&["2 outages"]);
}

#[test]
fn a_master_that_nobody_reaches_raises_no_alarm() {
    let report = run("cut-master.toml", &[]);
    report.has(&[
        "At the end, clients can write. Still, n1 is cut off and considers itself a master.",
    ]);
    report.lacks(&["two masters", "second master", " min "]);
}

#[test]
fn a_client_that_stays_with_the_replaced_master_does() {
    let options = ["--set", "step.0.do.cut.from=['n1', 'web']", "--set", "end=10s"];
    let report = run("cut-master.toml", &options);
    report
        .has(&["n1 took writes as a second master for ", "At the end, two masters accept writes"]);
    report.lacks(&["clients can write"]);
}

#[test]
fn a_run_ends_although_a_node_is_paused_during_its_shutdown() {
    run("paused-shutdown.toml", &[]).has(&["n2 replaced n1"]);
}
