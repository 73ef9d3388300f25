//! What `run` and `explain` say about outages that are not one clean failover.

use serde_json::Value;

use crate::support::program::{Output, in_inputs, single_spaced};

fn slotscope(line: &str) -> Output {
    in_inputs("outage", &Vec::from_iter(line.split(' ')))
}

fn service(line: &str) -> Value {
    let output = slotscope(&format!("{line} --format json"));
    let json: Value =
        serde_json::from_str(&output.out).unwrap_or_else(|_| panic!("{}", output.err));
    json["service"].clone()
}

/// Returns the beginning and the end of each outage in whole seconds.
fn seconds(line: &str) -> Vec<(u64, Option<u64>)> {
    let second = |ms: &Value| ms.as_f64().map(|ms| (ms / 1000.0) as u64);
    let ends = |outage: &Value| (second(&outage["from_ms"]).unwrap(), second(&outage["to_ms"]));
    service(line)["outages"].as_array().expect("outages").iter().map(ends).collect()
}

#[test]
fn a_second_fault_of_a_master_does_not_restart_the_clock() {
    assert_eq!(seconds("run hang-then-kill.toml"), [(5, Some(26))]);
    slotscope("explain hang-then-kill.toml").has(&["Outage: 21.6 s. Detecting the failure took"]);
}

#[test]
fn an_outage_that_ends_without_a_failover_counts() {
    slotscope("run back-after-12s.toml").has(&["n1 was back after 12 s. Outage: 14.0 s."]);
    let twice = slotscope("run successor-dies.toml");
    twice.has(&[
        "Longest outage: 19.0 s (2 outages, 24.6 s in all).",
        "n1 was down; n4 replaced n1",
    ]);
}

#[test]
fn a_quick_handover_is_no_outage() {
    assert_eq!(seconds("run handover-then-kill.toml"), [(15, Some(19))]);
}

#[test]
fn a_successor_that_refuses_writes_does_not_end_the_outage() {
    let output = slotscope("run refuses.toml");
    output
        .has(&["n4 replaced n1. Outage: 57 s, and not over.", "n4 rejects writes with NOREPLICAS"]);
    output.lacks(&["ready for writes"]);
    let causes = &service("run refuses.toml")["outages"][0]["causes"];
    let last = causes.as_array().and_then(|causes| causes.last()).expect("a cause");
    assert_eq!((&last["master"], &last["error"]), (&"n4".into(), &"NOREPLICAS".into()));
}

#[test]
fn an_outage_that_has_ended_depends_on_neither_the_end_nor_later_writes() {
    let outages = |line| service(line)["outages"].clone();
    assert_eq!(outages("run kill.toml --set end=11s"), outages("run kill.toml"));
    assert_eq!(outages("run late-set.toml"), outages("run late-set.toml --set end=90s"));
    assert_eq!(outages("explain kill.toml --no-plan"), outages("run kill.toml"));
    assert_eq!(seconds("run late-set.toml"), [(5, Some(10))]);
}

#[test]
fn a_client_is_not_stuck_while_it_thinks() {
    let line = "run thinking-client.toml";
    assert_eq!(seconds(line), [(5, Some(9))]);
    assert_eq!(service(line)["stuck_clients"], Value::Array(Vec::new()));
}

#[test]
fn an_idle_client_is_neither_an_outage_nor_stuck() {
    let line = "run kill.toml --set client.rate=1";
    assert_eq!(seconds(line), [(5, Some(10))]);
    assert_eq!(service(line)["stuck_clients"], Value::Array(Vec::new()));
}

#[test]
fn a_stuck_client_is_named_with_what_it_met() {
    let lettuce = slotscope("run kill.toml --set client.library=lettuce-7");
    lettuce.has(&["Outage: 5.60 s. shop is still stuck after 40.0 s.", "waited for replies"]);
    lettuce.lacks(&["clients can write", "`timeout`"]);
    let table = single_spaced(&lettuce.out);
    assert!(
        table.contains("refused pending dropped longest gap\n shop 742 678 0 0 64 3,758"),
        "{table}"
    );
    slotscope("run kill.toml --set client.wait=1")
        .has(&["is still stuck", "too few replicas confirmed"]);
}

#[test]
fn a_client_that_stays_with_the_old_master_has_two_masters_and_no_outage() {
    let output = slotscope("run sentinel-split.toml");
    output.has(&["n1 took writes as a second master for 21.4 s. There was no outage."]);
}

#[test]
fn without_clients_the_side_with_the_most_voters_counts() {
    assert_eq!(seconds("run replicas-cut-off.toml"), []);
    assert_eq!(seconds("run replicas-cut-off.toml --set step.0.do.cut.from=n1"), [(2, Some(5))]);
}

#[test]
fn a_run_without_an_end_waits_for_the_failover() {
    for command in ["run", "explain"] {
        slotscope(&format!("{command} no-end.toml")).has(&["n4 replaced n1. Outage: 20.5 s."]);
    }
}

#[test]
fn says_why_no_replica_takes_over() {
    let output = slotscope("run priority-0.toml");
    output.has(&["no replica can take over: n2 and n3 have replica-priority 0"]);
}

#[test]
fn says_for_which_clients_a_partition_was_over_sooner() {
    let output = slotscope("run minority-partition");
    output.has(&["Outage: 39 s.", "The outage lasted 39 s for "]);
}

#[test]
fn says_who_could_not_reach_whom() {
    let output = slotscope("explain both-sides.toml --no-plan");
    output.has(&["inside could not reach n2, n3 and n4", "outside could not reach n1"]);
}
