//! The timeout that `lab budget` recommends keeps its promise in an experiment.

use super::{APP, CLUSTER, Lab, NO_PAUSES, SENTINELS, number};

#[test]
#[ignore = "slow: .ci/run slow"]
fn lab_confirms_what_budget_recommends() {
    let handover_then_kill = r#"step = [
        { at = "1s", do.command = { node = "n4", run = "CLUSTER FAILOVER" } },
        { at = "3s", do.kill = "n2" },
    ]"#;
    let crash = r#"
        client = [{ kind = "app", name = "app", rate = 5, timeout = "10s" }]
        step = [{ at = "1s", do.crash = "n1" }]
    "#;
    for (lab, key) in [
        (Lab::new(&[CLUSTER, APP, handover_then_kill]), "cluster-node-timeout"),
        (Lab::new(&[SENTINELS, crash]), "down-after-milliseconds"),
    ] {
        let budget =
            lab.json(&format!("budget t.toml --seed 7 --trials 2 --max-outage 3s {NO_PAUSES}"));
        let timeout = &budget["recommended_ms"];
        assert!(number(timeout) < 3000.0, "{budget}");
        let mut prices = budget["prices"].as_array().expect("rows").iter();
        let promised = prices.find(|row| row["timeout_ms"] == *timeout).expect("it was measured");
        let count = &promised["trials"];
        assert!(number(count) >= 368.0, "{promised}");
        let report = lab.json(&format!("t.toml --seed 7 --trials {count} --set {key}={timeout}"));
        let p99 = &report["summary"]["t"]["outage"]["p99"];
        assert_eq!(*p99, promised["outage_ms"]["p99"]);
        assert!(number(p99) <= 3000.0, "{p99}");
    }
}
