//! The JSON of `slotscope explain` for failovers by sentinels.

use serde_json::Value;

use crate::support::program::{output, program};

#[test]
fn explains_a_manual_failover_as_json() {
    let file = "scenarios/sentinel/manual-failover.toml";
    let report = output(&mut program(["explain", file, "--no-plan", "--format", "json"]));
    assert_eq!(report.code, Some(0), "{}", report.err);
    let text = report.out;
    let value: Value = serde_json::from_str(&text).expect("JSON");
    let attempts = value["sentinel"]["attempts"].as_array().expect("a list");
    assert!(attempts.iter().any(|a| a["manual"] == true && a["outcome"] == "promoted"), "{text}");
    insta::assert_snapshot!("manual_json", text);
}

/// Returns the verdict in `placements` for the loss of these hosts, after one fault.
fn verdict(fault: &str, lost: &[&str]) -> String {
    let scenario = format!(
        r#"
        title = "One fault"
        replication = {{ replicas = 2, ips = "10.0.0.N", config.port = 6379 }}
        sentinel = {{ ips = "10.0.1.N", down-after-milliseconds = 2000, failover-timeout = 5000 }}
        step = [{{ at = "1s", do.{fault} }}]
        "#
    );
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("fault.toml");
    std::fs::write(&file, scenario).expect("written");
    let report = output(program(["explain", "--no-plan", "--format=json"]).arg(file));
    let json: Value = serde_json::from_str(&report.out).expect("JSON");
    let mut rows = json["sentinel"]["placements"][0]["rows"].as_array().expect("rows").iter();
    let row = rows.find(|row| {
        let hosts = row["lost"].as_array().expect("hosts");
        hosts.len() == lost.len() && lost.iter().all(|&host| hosts.contains(&host.into()))
    });
    row.expect("a row")["verdict"].as_str().expect("a text").into()
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn nodes_that_are_gone_are_no_candidates() {
    let cut = r#"cut = { from = "n2", to = ["n1", "n3", "s1", "s2", "s3"] }"#;
    for fault in ["kill = 'n2'", "crash = 'n2'", "pause = 'n2'", cut] {
        assert_eq!(verdict(fault, &["n1"]), "failover", "{fault}");
        assert!(verdict(fault, &["n1", "n3"]).ends_with("no replica can be promoted"), "{fault}");
    }
    let cut = r#"cut = { from = "s3", to = ["s1", "s2"] }"#;
    for fault in ["kill = 's3'", "pause = 's3'", cut] {
        assert!(verdict(fault, &["n1", "s1"]).ends_with("the sentinels cannot agree"), "{fault}");
    }
}
