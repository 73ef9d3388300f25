//! The JSON of outages that are not one clean failover.

use serde_json::Value;

use crate::support::program::in_inputs;

fn service(line: &str) -> Value {
    let line = format!("{line} --format json");
    let output = in_inputs("outage", &Vec::from_iter(line.split(' ')));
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
#[ignore = "not in the sample: .ci/run rest"]
fn a_second_fault_of_a_master_does_not_restart_the_clock() {
    assert_eq!(seconds("run hang-then-kill.toml"), [(5, Some(26))]);
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn a_quick_handover_is_no_outage() {
    assert_eq!(seconds("run handover-then-kill.toml"), [(15, Some(20))]);
}

#[test]
fn a_successor_that_refuses_writes_does_not_end_the_outage() {
    let causes = &service("run refuses.toml")["outages"][0]["causes"];
    let last = causes.as_array().and_then(|causes| causes.last()).expect("a cause");
    assert_eq!((&last["master"], &last["error"]), (&"n4".into(), &"NOREPLICAS".into()));
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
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
fn without_clients_the_side_with_the_most_voters_counts() {
    assert_eq!(seconds("run replicas-cut-off.toml"), []);
    assert_eq!(seconds("run replicas-cut-off.toml --set step.0.do.cut.from=n1"), [(2, Some(5))]);
}
