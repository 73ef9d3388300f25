//! Time without service, and commands that come to nothing.

use std::path::Path;

use engine::check::InvariantStatus;
use engine::trace::Level;
use slotscope::scenario;

use testkit::sweep;

const ONE_REPLICA: &str = r#"
cluster.form = "nodes.conf"
cluster.config = { cluster-node-timeout = 2000, save = "" }
"#;
const TWO_REPLICAS: &str = r#"
cluster.form = "nodes.conf"
cluster.replicas-per-master = 2
cluster.config = { cluster-node-timeout = 5000, save = "" }
"#;
const SENTINELS: &str = "
replication.replicas = 2
sentinel = { down-after-milliseconds = 2000, failover-timeout = 10000 }
";

/// Returns how a run violates an invariant. Each step is a second and an action.
fn violation(
    invariant: &str,
    deployment: &str,
    steps: &[(u32, &str)],
    seed: u64,
) -> Option<String> {
    let steps = steps.iter().map(|(second, action)| format!("{{ at = '{second}s', {action} }}"));
    let steps = Vec::from_iter(steps).join(", ");
    let text = format!(
        r#"
        title = "t"
        end = "45s"
        breaks = ["{invariant}"]
        step = [{steps}]
        {deployment}
        "#
    );
    let scenario = scenario::parse("t", &text, Path::new("")).unwrap_or_else(|e| panic!("{e}"));
    let findings = scenario.run(seed, Level::Headline).invariants;
    match findings.into_iter().find(|f| f.invariant.name == invariant).expect("judged").status {
        InvariantStatus::Passed => None,
        InvariantStatus::Violated(_, violation) => Some(violation.stored()),
        InvariantStatus::Skipped(why) => panic!("{why}"),
    }
}

#[test]
fn the_protocol_working_as_designed_loses_no_time() {
    let cut = "do.cut = { from = 'n1', to = ['n2', 'n3', 'n4', 'n5', 'n6'] }";
    let stories: [&[(u32, &str)]; 7] = [
        &[(1, "do.kill = 'n1'")],
        &[(0, "do.kill = ['n1', 'n4']")],
        &[(1, "do.pause = 'n1'"), (4, "do.resume = 'n1'")],
        &[(1, "do.restart = { node = 'n1' }")],
        &[(1, cut), (20, "do.heal = 'all'")],
        &[(1, "do.kill = ['n1', 'n4']"), (25, "do.start = 'n1'")],
        &[(1, "do.kill = ['n1', 'n2']"), (15, "do.start = 'n2'")],
    ];
    for seed in 1..=sweep::choose(1, 3) {
        for steps in stories {
            assert_eq!(violation("no-lost-time", ONE_REPLICA, steps, seed), None, "{steps:?}");
        }
        assert_eq!(violation("no-lost-time", SENTINELS, stories[0], seed), None);
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn a_slot_move_may_pause_writes_while_its_data_is_on_the_way() {
    let slow = format!(
        r#"
        {ONE_REPLICA}
        cluster.version = "valkey-9.1"
        network.bandwidth = "10Mbit"
        client = [{{ kind = "app", name = "app", rate = 50, keys = 300, value-size = 100000 }}]
        "#
    );
    let run = "CLUSTER MIGRATESLOTS SLOTSRANGE 0 2000 NODE {n2.id}";
    let step = format!("do.command = {{ node = 'n1', run = '{run}' }}");
    assert_eq!(violation("no-lost-time", &slow, &[(15, &step)], 1), None);
}

#[test]
fn a_master_whose_node_has_lost_its_disk_is_replaced_only_by_valkey() {
    let steps = [(1, "do.restart = { node = 'n1', disk = 'empty' }")];
    let seen = violation("no-lost-time", ONE_REPLICA, &steps, 1).expect("a violation");
    assert!(seen.starts_with("n1 was not marked FAIL in time"), "{seen}");
    let valkey = format!("{ONE_REPLICA}cluster.version = 'valkey-8.1'");
    assert_eq!(violation("no-lost-time", &valkey, &steps, 1), None);
}

#[test]
fn a_command_must_succeed_only_in_a_healthy_deployment() {
    let [on_n1, on_n4, on_n7] = ["n1", "n4", "n7"]
        .map(|node| format!("do.command = {{ node = '{node}', run = 'CLUSTER FAILOVER' }}"));
    let there_and_back = [(3, &*on_n4), (6, &on_n1), (9, &on_n7)];
    let seen =
        violation("commands-succeed", TWO_REPLICAS, &there_and_back, 1).expect("a violation");
    assert!(seen.starts_with("n7 accepted CLUSTER FAILOVER, but"), "{seen}");
    let valkey = format!("{TWO_REPLICAS}cluster.version = 'valkey-8.1'");
    assert_eq!(violation("commands-succeed", &valkey, &there_and_back, 1), None);
    let without_voters = [(3, "do.kill = ['n2', 'n3']"), (3, &on_n4)];
    assert_eq!(violation("commands-succeed", ONE_REPLICA, &without_voters, 1), None);
}

#[test]
fn an_ordinary_run_is_not_judged_for_lost_time() {
    let mut scenario = scenario::load(Path::new("earlier-election")).expect("a scenario");
    scenario.script.breaks.clear();
    let outcome = scenario.run(scenario.seed, Level::Headline);
    assert!(outcome.ok() && outcome.invariants.iter().all(|f| f.invariant.name != "no-lost-time"));
}
