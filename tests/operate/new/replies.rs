//! `slotscope new --from` with the replies that `what-if` reads.

use super::compose::{monitor, values};
use super::{hosts, printed, run_with};
use crate::support::program::in_inputs;

const CLUSTER: &str = include_str!("../../fixtures/inputs/new/replies.txt");
const SENTINEL: &str = include_str!("../../fixtures/inputs/what-if/two-machines.txt");

#[test]
fn takes_the_version_and_the_settings_from_the_replies() {
    let output = run_with(&[("in", CLUSTER)], "new --from in");
    output.has(&["version = \"redis-8.2"]);
    output.lacks(&["The version is", "cluster-node-timeout is", "warning"]);
    let scenario = printed(&output);
    assert_eq!(values(&scenario, "cluster-node-timeout"), ["3000"; 6]);
    assert_eq!(values(&scenario, "cluster-require-full-coverage"), ["no"; 6]);
    assert_eq!(values(&scenario, "min-replicas-to-write"), ["1"; 6]);
}

#[test]
fn each_node_keeps_its_own_replies_unless_options_override_them() {
    let text = format!(
        "{CLUSTER}10.4.0.2:6379> info\nredis_version:7.4.0\naof_enabled:1\n10.4.0.2:6379> \
         config get *\ncluster-node-timeout\n4000\nrequirepass\nhunter2\n"
    );
    let output = run_with(&[("in", &text)], "new --from in");
    output.has(&["redis-7.4", "appendonly = \"yes\""]);
    output.lacks(&["hunter2"]);
    assert_eq!(values(&printed(&output), "cluster-node-timeout")[..3], ["3000", "4000", "3000"]);
    let output = run_with(&[("in", &text)], "new --from in --timeout 1s --version valkey-9.1");
    output.lacks(&["redis-"]);
    assert_eq!(values(&printed(&output), "cluster-node-timeout"), ["1000"; 6]);
}

#[test]
fn translates_the_replies_of_a_sentinel() {
    let text = format!("{SENTINEL}10.0.0.2:6379> info\nredis_version:7.4.0\nslave_priority:7\n");
    let output = run_with(&[("in", &text)], "new --from in");
    output.has(&["redis-7.4", "has a host of its own"]);
    let scenario = printed(&output);
    assert_eq!(hosts(&scenario), ["10.0.0.1", "10.0.0.2", "10.0.0.2", "asked"]);
    assert_eq!(values(&scenario, "replica-priority"), ["100", "7"]);
    let monitor = monitor(&scenario);
    assert_eq!(monitor.name, "cache");
    assert_eq!(
        [monitor.quorum, monitor.down_after_ms, monitor.failover_timeout_ms],
        [1, 5000, 60_000]
    );
    for file in ["two-machines.raw", "two-machines.csv", "two-machines.resp3"] {
        printed(&in_inputs("what-if", &["new", "--from", file]));
    }
}

#[test]
fn each_sentinel_keeps_its_own_timeout() {
    let replies = include_str!("../../fixtures/incidents/sentinel/min-replicas.txt");
    let (before, after) = replies.split_at(replies.rfind("> sentinel master").expect("a reply"));
    let slower = after.replace("down-after-milliseconds\n2000", "down-after-milliseconds\n9000");
    let text = format!("{before}{slower}");
    let timeouts = |command: &str| {
        let scenario = printed(&run_with(&[("in", &text)], command));
        let sentinels = scenario.plan.nodes.iter().filter_map(|node| node.sentinel.as_ref());
        let mut all = Vec::from_iter(sentinels.map(|conf| conf.masters[0].down_after_ms));
        all.sort_unstable();
        all
    };
    assert_eq!(timeouts("new --from in"), [2000, 2000, 9000]);
    assert_eq!(timeouts("new --from in --timeout 1s"), [1000; 3]);
}
