//! The JSON report on CLUSTER NODES, `redis-cli --cluster check` and replies of Sentinel.

use serde_json::Value;

use crate::support::program::in_inputs;

#[track_caller]
fn json_text(args: &[&str]) -> String {
    let command = ["what-if", "--node-timeout", "1000", "--trials", "1", "--format", "json"];
    let output = in_inputs("what-if", &[&command, args].concat());
    assert_eq!(output.code, Some(0), "{}", output.text());
    output.out
}

#[track_caller]
fn json(args: &[&str]) -> Value {
    serde_json::from_str(&json_text(args)).expect("JSON")
}

/// Returns the names of the fatal single failures.
pub(super) fn fatal(all: &Value) -> Vec<&str> {
    let cases =
        all["single"].as_array().expect("cases").iter().filter(|case| case["class"] == "fatal");
    cases.map(|case| case["lost"][0]["name"].as_str().expect("a name")).collect()
}

#[test]
fn the_host_map_accepts_host_names() {
    let all = json(&["--single", "hostnames.nodes", "--hosts", "hostnames.hosts"]);
    assert_eq!(fatal(&all), ["rack-a"]);
}

#[test]
fn names_the_version_whose_rules_apply() {
    for file in ["nodes-with-prompt.txt", "two-machines.txt"] {
        assert_eq!(json(&["--single", file])["rules"], "7.0");
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn json_is_the_same_in_both_languages() {
    for file in ["check-by-loopback.txt", "open-slot.nodes", "two-machines.txt", "empty-runid.raw"]
    {
        assert_eq!(
            json_text(&[file, "--lang", "en"]),
            json_text(&[file, "--lang", "zh"]),
            "{file}"
        );
    }
}
