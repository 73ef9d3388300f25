//! Each outage and each loss names the faults that it needs, in the JSON of `run` and of `explain`.

use serde_json::Value;

use crate::support::program::{output, program};

const CLUSTER: &str = r#"
title = "t"
end = "30s"
cluster = { form = "settled", config.cluster-node-timeout = 1000 }
"#;

fn report(words: &[&str], scenario: &str) -> Value {
    let dir = tempfile::tempdir().expect("a folder");
    std::fs::write(dir.path().join("t.toml"), format!("{CLUSTER}{scenario}")).expect("written");
    let printed = output(program(words).args(["t.toml", "--json"]).current_dir(&dir));
    serde_json::from_str(&printed.out).expect(&printed.err)
}

/// Returns a line for each absent master and each loss, with the faults that it names.
fn blame(report: &Value) -> Vec<String> {
    let list = |value: &Value| value.as_array().expect("a list").clone();
    let text = |value: &Value| value.as_str().expect("a text").to_string();
    let faults = |harm: &Value| {
        Vec::from_iter(list(&harm["faults"]).iter().map(|it| text(&it["text"]))).join(", ")
    };
    let mut lines = Vec::new();
    for outage in list(&report["service"]["outages"]) {
        for cause in list(&outage["causes"]) {
            assert_ne!(faults(&cause), "", "{cause}");
            if cause["reason"] != "refuses" {
                let [master, reason] = ["master", "reason"].map(|name| text(&cause[name]));
                lines.push(format!("{master} {reason}: {}", faults(&cause)));
            }
        }
    }
    lines.extend(list(&report["losses"]).iter().map(|loss| format!("loss: {}", faults(loss))));
    lines
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn two_outages_name_their_own_faults() {
    let steps = r#"step = [
        { at = "2s", do.kill = "n3", for = "8s" },
        { at = "20s", do.pause = "n1", for = "5s" },
    ]"#;
    let expected = ["n3 down: the kill of n3 at 2 s", "n1 frozen: the pause of n1 at 20 s"];
    assert_eq!(blame(&report(&["run"], steps)), expected);
    let explain = ["explain", "--no-plan", "--budget", "300000"];
    assert_eq!(blame(&report(&explain, steps)), expected);
    assert_eq!(blame(&report(&["run", "--budget", "0"], steps)), expected, "the run shows these");
}

#[test]
fn a_harmless_step_is_not_blamed() {
    for step in [r#"do.command = { node = "n2", run = "INFO" }"#, r#"do.pause = "n5""#] {
        let steps = format!(r#"step = [{{ at = "1s", {step} }}, {{ at = "2s", do.kill = "n1" }}]"#);
        assert_eq!(blame(&report(&["run"], &steps)), ["n1 down: the kill of n1 at 2 s"]);
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn a_loss_names_both_faults_that_it_needs() {
    let steps = r#"
    client = [{ kind = "app", rate = 10 }]
    step = [
        { at = "1s", do.pause = "n5", for = "1s" },
        { at = "3s", do.cut = { from = "n1", to = "n4" }, for = "3s" },
        { at = "6s", do.kill = "n1" },
    ]"#;
    let lines = blame(&report(&["run"], steps));
    let loss = "loss: the partition at 3 s, the kill of n1 at 6 s".to_string();
    assert!(lines.contains(&loss), "{lines:?}");
}

#[test]
fn an_earlier_failover_is_not_blamed_for_choosing_the_next_victim() {
    let steps = r#"step = [
        { at = "2s", do.kill = "master of n1", for = "5s" },
        { at = "20s", do.kill = "master of n1" },
    ]"#;
    let expected = ["n1 down: the kill of n1 at 2 s", "n4 down: the kill of n4 at 20 s"];
    assert_eq!(blame(&report(&["run"], steps)), expected);
    let repeated =
        r#"step = [{ at = "2s", do.kill = "master of n1", for = "9s", times = 2, every = "18s" }]"#;
    assert_eq!(blame(&report(&["run"], repeated)), expected);
}

#[test]
fn of_two_faults_that_each_prevent_the_failover_the_first_is_named() {
    let steps = r#"step = [
        { at = "1s", do.cut.from = "n4" },
        { at = "2s", do.kill = "n4" },
        { at = "3s", do.kill = "n1" },
    ]"#;
    let expected = ["n1 down: the partition at 1 s, the kill of n1 at 3 s"];
    assert_eq!(blame(&report(&["run"], steps)), expected);
}
