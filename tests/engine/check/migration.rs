//! Atomic slot migration while a master dies: no acknowledged write is lost, and no key is on two
//! masters.

use std::collections::BTreeMap;

use engine::base::Dur;
use engine::check::Outcome;
use engine::trace::{Fact, Level};
use slotscope::scenario::Scenario;

use super::{all, assert_adds_up, parse};
use testkit::sweep;

/// A version, and its command that moves 3000 slots from n1 to n2.
struct Dialect {
    version: &'static str,
    node: &'static str,
    command: &'static str,
}

const DIALECTS: [Dialect; 2] = [
    Dialect {
        version: "valkey-9.1",
        node: "n1",
        command: "CLUSTER MIGRATESLOTS SLOTSRANGE 0 2999 NODE {n2.id}",
    },
    Dialect { version: "redis-8.4.1", node: "n2", command: "CLUSTER MIGRATION IMPORT 0 2999" },
];

fn run(dialect: &Dialect, later_steps: &str) -> Outcome {
    let Dialect { version, node, command } = dialect;
    let text = format!(
        r#"
        title = "slots move at once"
        end = "40s"
        [cluster]
        masters = 3
        replicas-per-master = 1
        form = "nodes.conf"
        version = "{version}"
        config = {{ cluster-node-timeout = 2000, repl-diskless-sync-delay = 0, save = "" }}
        [[client]]
        kind = "app"
        name = "shop"
        rate = 200
        keys = 1000
        [[step]]
        at = "8s"
        do.command = {{ node = "{node}", run = "{command}" }}
        {later_steps}
        "#
    );
    parse(&text).run(1, Level::Headline)
}

/// Returns when each phase starts, relative to the formation of the cluster.
fn phases(outcome: &Outcome) -> Vec<(&'static str, Dur)> {
    let formed = outcome.world.formed_at.expect("formed");
    let mut phases = Vec::new();
    for event in &outcome.world.trace.events {
        let name = match event.fact {
            Fact::SlotMoveBegun { .. } => "the start",
            Fact::SlotMoveCopies { .. } => "the copy",
            Fact::SlotMoveStreams { .. } => "the stream",
            Fact::SlotMovePauses { .. } => "the pause",
            Fact::SlotMoveTaken { .. } => "the handover",
            Fact::SlotMoveDone { .. } | Fact::SlotMoveFailed { .. } => "the end",
            _ => continue,
        };
        phases.push((name, event.at.since(formed)));
    }
    phases
}

/// Counts the masters that have each key.
fn holders(outcome: &Outcome) -> BTreeMap<String, u32> {
    let mut holders = BTreeMap::<String, u32>::new();
    for (_, server) in outcome.world.servers() {
        if server.bus.as_ref().is_some_and(|bus| bus.me().is_master()) {
            for (key, _) in server.db.iter() {
                *holders.entry(String::from_utf8_lossy(key).into()).or_default() += 1;
            }
        }
    }
    holders
}

fn assert_nothing_lost(what: &str, outcome: &Outcome) {
    let ledger = all(outcome);
    assert_adds_up(what, &ledger);
    assert_eq!(ledger.lost + ledger.unserved, 0, "{what}: {ledger:?}");
    assert!(ledger.acked > 6000, "{what}: {ledger:?}");
    let shop = outcome
        .world
        .host("shop")
        .and_then(|h| outcome.world.client(h)?.app())
        .expect("the application");
    let written = shop.history.registers.iter().filter(|(_, register)| register.acked > 0);
    let written: BTreeMap<String, u32> =
        written.map(|(n, _)| (String::from_utf8_lossy(&shop.key(n)).into(), 1)).collect();
    assert!(written.len() >= 999, "{what}: {} keys", written.len());
    assert_eq!(holders(outcome), written, "{what}: one master has each key that was written");
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn no_write_is_lost_if_a_master_dies_during_a_migration() {
    for dialect in &DIALECTS {
        let version = dialect.version;
        let quiet = run(dialect, "");
        assert_nothing_lost(version, &quiet);
        let phases = phases(&quiet);
        assert!(phases.len() >= 5, "{version}: {phases:?}");
        let deaths = phases.iter().flat_map(|phase| [(phase, "n1"), (phase, "n2")]);
        for ((phase, at), node) in sweep::every(7, deaths) {
            // Slightly later, so that its last messages have left.
            let at = *at + Dur::us(50);
            let kill = format!(
                r#"
                [[step]]
                at = "{}us"
                do.kill = "{node}"
                [[step]]
                at = "25s"
                do.start = "{node}"
                "#,
                at.0
            );
            let outcome = run(dialect, &kill);
            assert_nothing_lost(&format!("{version}, {node} dies at {phase}"), &outcome);
        }
    }
}

/// Moves 20 slots from n1 to n2, and then 20 slots from `source` to n1.
fn two_reshards(source: &str, is_atomic: bool) -> Scenario {
    let reshard = "--cluster reshard {n1} --cluster-slots 20 --cluster-yes";
    parse(&format!(
        r#"
        title = "Two reshards"
        end = "9s"
        [cluster]
        form = "nodes.conf"
        version = "valkey-9.1"
        [[step]]
        at = "3s"
        do.redis-cli.run = "{reshard} --cluster-from {{n1.id}} --cluster-to {{n2.id}}"
        do.redis-cli.atomic = false
        [[step]]
        at = "6s"
        do.redis-cli.run = "{reshard} --cluster-from {{{source}.id}} --cluster-to {{n1.id}}"
        do.redis-cli.atomic = {is_atomic}
        "#
    ))
}

#[test]
fn slots_that_move_back_need_no_election() {
    // The last move gives n1 a new epoch, whether or not it brings the same slots back.
    for (source, is_atomic) in [("n2", false), ("n2", true), ("n3", false)] {
        let scenario = two_reshards(source, is_atomic);
        for seed in 1..=4 {
            let outcome = scenario.run(seed, Level::Headline);
            let n1 = outcome.world.host("n1").and_then(|host| outcome.world.claimed(host));
            assert_eq!(n1.expect("a master").len(), 5461);
            let broken: Vec<_> =
                outcome.invariants.iter().filter(|finding| finding.is_violated()).collect();
            assert!(broken.is_empty(), "from {source}, seed {seed}: {broken:?}");
        }
    }
}
