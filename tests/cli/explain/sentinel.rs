//! `slotscope explain` for failovers by sentinels, as text and as JSON.

use serde_json::Value;

use crate::support::program::{Output, output, program};

fn explain(scenario: &str, more: &[&str]) -> String {
    let file = format!("scenarios/sentinel/{scenario}.toml");
    let output = output(program(["explain", &file, "--no-plan"]).args(more));
    assert_eq!(output.code, Some(0), "{}", output.err);
    output.out
}

#[test]
fn explains_a_failover() {
    insta::assert_snapshot!("chapter", explain("chapter-sentinel", &["-v"]));
}

#[test]
fn explains_a_split_vote() {
    let text = explain("split-vote", &[]);
    assert!(text.contains("Split vote: s1, s2 and s3 started within"), "{text}");
    insta::assert_snapshot!("split_vote", text);
}

#[test]
fn explains_an_unnecessary_failover() {
    let text = explain("needless-second-failover", &[]);
    assert!(text.contains("n3 was running, but s3 had not heard from it"), "{text}");
    assert!(text.contains("answers about the old master"), "{text}");
    insta::assert_snapshot!("needless", text);
}

#[test]
fn explains_a_missing_majority() {
    let text = explain("quorum-without-majority", &["-v"]);
    assert!(text.contains("No majority: 3 votes are needed"), "{text}");
    insta::assert_snapshot!("no_majority", text);
}

#[test]
fn explains_a_manual_failover_as_json() {
    let text = explain("manual-failover", &["--format", "json"]);
    let value: serde_json::Value = serde_json::from_str(&text).expect("JSON");
    let attempts = value["sentinel"]["attempts"].as_array().expect("a list");
    assert!(attempts.iter().any(|a| a["manual"] == true && a["outcome"] == "promoted"), "{text}");
    insta::assert_snapshot!("manual_json", text);
}

/// Explains a run with a master, two replicas and three sentinels.
fn explain_steps(settings: &str, steps: &[(&str, &str)]) -> Output {
    explain_steps_with("-v", settings, steps)
}

fn explain_steps_with(option: &str, settings: &str, steps: &[(&str, &str)]) -> Output {
    let folder = tempfile::tempdir().expect("a folder");
    let mut text = format!(
        "title = \"Steps\"\n[replication]\nreplicas = 2\nips = \"10.0.0.N\"\nconfig = {{ port = \
         6379 }}\n{settings}\n[sentinel]\ndown-after-milliseconds = 2000\nfailover-timeout = \
         5000\nips = \"10.0.1.N\"\n"
    );
    for (at, action) in steps {
        text += &format!("[[step]]\nat = \"{at}\"\ndo.{action}\n");
    }
    let file = folder.path().join("steps.toml");
    std::fs::write(&file, text).expect("written");
    output(&mut program([
        "explain".as_ref(),
        file.as_os_str(),
        option.as_ref(),
        "--no-plan".as_ref(),
    ]))
}

#[test]
fn explains_a_reset_while_the_master_is_down() {
    let reset =
        |node: &str| format!("command = {{ node = \"{node}\", run = \"SENTINEL RESET *\" }}");
    let resets = ["s1", "s2", "s3"].map(reset);
    let mut steps = vec![("1s", "kill = \"n1\"")];
    steps.extend(resets.iter().map(|reset| ("2s", reset.as_str())));
    let text = explain_steps("", &steps);
    text.has(&[
        "s1, s2 and s3 forgot the other sentinels and all replicas at SENTINEL RESET, 2 s after \
         the start",
        "At the end, clients cannot write.",
    ]);
    // One sentinel without memory does not prevent a failover.
    explain_steps("", &steps[..2]).has(&["is the new master"]);
}

#[test]
fn explains_why_no_sentinel_acts() {
    let remove = |node: &str| {
        format!("command = {{ node = \"{node}\", run = \"SENTINEL REMOVE mymaster\" }}")
    };
    let removes = ["s1", "s2", "s3"].map(remove);
    let mut steps: Vec<_> = removes.iter().map(|remove| ("1s", remove.as_str())).collect();
    steps.push(("2s", "kill = \"n1\""));
    explain_steps("", &steps).has(&["nobody watches n1"]);
    let text = explain_steps("", &[("1s", "kill = [\"n1\", \"s2\", \"s3\"]")]);
    text.has(&[
        "s1 knows 3 sentinels, itself included, of which 1 is running",
        "too few nodes agree that the master has failed",
    ]);
    explain_steps("", &[("1s", "kill = [\"n1\", \"s1\", \"s2\", \"s3\"]")])
        .has(&["no sentinel of mymaster is running"]);
}

#[test]
fn finds_a_master_that_moved() {
    let text = explain_steps("", &[("1s", "restart = { node = \"n1\", ip = \"10.0.0.99\" }")]);
    text.has(&["n1 is a second master, which no sentinel names"]);
}

#[test]
fn explains_a_replica_that_was_loading() {
    let slow = "[[node]]\nname = \"n2\"\nconfig = { key-load-delay = 40000, \
                loading-process-events-interval-bytes = 1024 }\n[[node]]\nname = \"n3\"\nconfig = \
                { replica-priority = 0 }\n[[client]]\nkind = \"sentinel-writer\"\n";
    let steps = [
        ("5s", "command = { node = \"n2\", run = \"SAVE\" }"),
        ("6s", "restart = { node = \"n2\" }"),
    ];
    let text = explain_steps(slow, &[steps[0], steps[1], ("7s", "kill = \"n1\"")]);
    text.has(&["n2 was loading its dump and answered LOADING to REPLICAOF NO ONE"]);
    let (_, details) = text.out.split_once(" leads the failover ").expect("an attempt");
    assert_eq!(details.matches("first write").count(), 1, "only the second attempt has one");
}

#[test]
fn says_who_made_the_master_a_replica() {
    let text = explain_steps(
        "",
        &[
            ("2s", "command = { node = \"n1\", run = \"REPLICAOF 10.0.0.2 6379\" }"),
            ("27s", "command = { node = \"s1\", run = \"PING\" }"),
        ],
    );
    text.has(&["A command made n1 a replica of n2 at 2 s."]);
}

/// Returns the verdict in `placements` for the loss of these hosts, after one fault.
fn verdict(fault: &str, lost: &[&str]) -> String {
    let report = explain_steps_with("--format=json", "", &[("1s", fault)]);
    let json: Value = serde_json::from_str(&report.out).expect("JSON");
    let mut rows = json["sentinel"]["placements"][0]["rows"].as_array().expect("rows").iter();
    let row = rows.find(|row| {
        let hosts = row["lost"].as_array().expect("hosts");
        hosts.len() == lost.len() && lost.iter().all(|&host| hosts.contains(&host.into()))
    });
    row.expect("a row")["verdict"].as_str().expect("a text").into()
}

#[test]
fn nodes_that_are_gone_are_no_candidates() {
    let others = r#"["n1", "n3", "s1", "s2", "s3"]"#;
    let cut = format!("cut = {{ from = \"n2\", to = {others} }}");
    for fault in ["kill = \"n2\"", "crash = \"n2\"", "pause = \"n2\"", &cut] {
        assert_eq!(verdict(fault, &["n1"]), "failover", "{fault}");
        assert!(verdict(fault, &["n1", "n3"]).ends_with("no replica can be promoted"), "{fault}");
    }
    let cut = r#"cut = { from = "s3", to = ["s1", "s2"] }"#;
    for fault in ["kill = \"s3\"", "pause = \"s3\"", cut] {
        assert!(verdict(fault, &["n1", "s1"]).ends_with("the sentinels cannot agree"), "{fault}");
    }
}

#[test]
fn a_failover_does_not_begin_with_the_suspicion_of_a_sentinel_that_was_cut_off() {
    let steps = [("1s", "cut.from = \"s2\"\nfor = \"15s\""), ("16s", "cut.from = \"n1\"")];
    let report = explain_steps("", &steps);
    let (_, first) = report.out.split_once("silence").expect("phases");
    report.has(&["Detecting the failure took"]);
    assert!(first.trim_start().starts_with("2."), "{}", report.out);
}
