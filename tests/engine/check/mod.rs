//! The outcome of client writes: kept, lost and why.

mod expectations;
mod invariants;
mod migration;
mod outages;
mod owners;
mod readiness;
mod repairs;
mod sentinel_clients;

use std::collections::BTreeMap;
use std::path::Path;

use engine::base::{Dur, SimTime};
use engine::check::{self, Cause, Ledger, Outcome};
use engine::redis::data::keyspace::Object;
use engine::redis::server::Server;
use engine::redis::tools::clients::{Outcome as Answered, history};
use engine::trace::{Fact, Level};
use engine::world::World;
use slotscope::scenario::{self, Scenario};

use testkit::sweep;

fn incidents() -> Vec<Scenario> {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("scenarios/incidents");
    let entries = std::fs::read_dir(dir).expect("the scenarios are there");
    let mut files: Vec<_> = entries.map(|entry| entry.expect("readable").path()).collect();
    files.retain(|path| path.extension().is_some_and(|e| e == "toml"));
    files.sort();
    files.iter().map(|path| scenario::load(path).unwrap_or_else(|e| panic!("{e}"))).collect()
}

fn incident(name: &str) -> Scenario {
    scenario::load(Path::new(&format!("incidents/{name}"))).unwrap_or_else(|e| panic!("{e}"))
}

fn parse(text: &str) -> Scenario {
    scenario::parse("a test", text, Path::new("")).unwrap_or_else(|e| panic!("{e}"))
}

fn all(outcome: &Outcome) -> Ledger {
    check::ledger(&outcome.world, &outcome.book, None)
}

/// Checks that the counts add up and every lost write has a cause.
fn assert_adds_up(name: &str, ledger: &Ledger) {
    assert_eq!(ledger.acked, ledger.kept + ledger.lost + ledger.unserved, "{name}: {ledger:?}");
    assert_eq!(ledger.lost, ledger.lost_by_cause.values().sum::<u64>(), "{name}");
    assert_eq!(ledger.lost_by_cause.get(&Cause::Unexplained), None, "{name}: {ledger:?}");
    assert!(ledger.sent >= ledger.acked + ledger.refused + ledger.unknown, "{name}: {ledger:?}");
}

/// Runs a scenario, and returns its ledger after checking that it adds up.
fn ledger_after(scenario: &str) -> Ledger {
    let ledger = all(&parse(scenario).run(1, Level::Headline));
    assert_adds_up(scenario, &ledger);
    ledger
}

#[test]
fn incidents_meet_their_expectations_and_explain_every_loss() {
    for scenario in sweep::every(4, incidents()) {
        let outcome = scenario.run(scenario.seed, Level::Headline);
        let wrong: Vec<String> =
            outcome.verdicts.iter().filter(|v| !v.ok).map(|v| v.to_string()).collect();
        assert!(wrong.is_empty(), "{}: {wrong:?}", scenario.name);
        assert_adds_up(&scenario.name, &all(&outcome));
    }
}

#[test]
fn a_writer_continues_when_its_node_returns() {
    let scenario = parse(
        r#"
        title = "A server returns"
        end = "10s"
        [replication]
        replicas = 0
        [[client]]
        kind = "writer"
        name = "shop"
        node = "n1"
        rate = 100
        [[step]]
        at = "3s"
        do.kill = "n1"
        [[step]]
        at = "5s"
        do.start = "n1"
        "#,
    );
    let ledger = all(&scenario.run(1, Level::Headline));
    assert!(ledger.sent > 980 && ledger.acked > 750, "{ledger:?}");
    assert!(
        ledger.refused > 180 && ledger.refused < 220,
        "nobody listens for two seconds: {ledger:?}"
    );
}

#[test]
fn counting_writes_does_not_change_the_run() {
    let scenario = incident("takeover-conflict");
    let watched = scenario.run(3, Level::Headline).world;
    let mut alone = World::new(scenario.plan.clone(), 3, Level::Headline);
    alone.run_until_formed();
    let end = alone.formed_at.expect("formed") + scenario.script.end;
    alone.run_until(end);
    assert_eq!(watched.trace.digest, alone.trace.digest);
}

#[test]
fn a_frozen_master_acknowledges_queued_writes_and_loses_them() {
    let outcome = incident("frozen-master").run(2, Level::Headline);
    let world = &outcome.world;
    let resumed = world.formed_at.expect("formed") + Dur::secs(12);
    let client = world.host("queued").and_then(|h| world.client(h)).expect("the writer");
    let at = |clock_us: u64| SimTime(clock_us - world.plan.epoch_us);
    let mut late = Vec::new();
    for write in &client.writes {
        if let Some((answered, answer)) = write.done
            && at(write.sent.0) < resumed
            && at(answered.0) >= resumed
        {
            late.push(answer);
        }
    }
    // 50 writes a second for seven seconds.
    assert!((345..=355).contains(&late.len()), "{}", late.len());
    assert!(late.iter().all(|answer| *answer == Answered::Acked));
    let ledger = check::ledger(world, &outcome.book, Some("queued"));
    assert_eq!(ledger.lost_by_cause, BTreeMap::from([(Cause::Frozen, ledger.lost)]));
    assert!(ledger.lost >= late.len() as u64, "{ledger:?}");
}

fn master_of(world: &World, slot: u16) -> &Server {
    for (_, server) in world.servers() {
        let bus = server.bus.as_ref().expect("a cluster node");
        if bus.me().is_master() && bus.owners.get(slot) == Some(bus.me().id) {
            return server;
        }
    }
    panic!("slot {slot} has no master")
}

/// With so many keys, hardly any is written twice, so lost writes can be counted by looking at the
/// data.
#[test]
fn counts_as_many_losses_as_a_search_of_the_data() {
    const APP: &str = r#"
        title = "a partition"
        end = "40s"
        [cluster]
        masters = 3
        replicas-per-master = 1
        form = "nodes.conf"
        config = { cluster-node-timeout = 5000 }
        [[client]]
        kind = "app"
        name = "app"
        rate = 300
        keys = 1000000
        [[step]]
        at = "5s"
        do.cut = { from = ["n1", "app"] }
        [[step]]
        at = "25s"
        do.heal = "all"
        [[step]]
        at = "30s"
        do.kill = "n5"
    "#;
    let scenario = parse(APP);
    for seed in sweep::every(3, 1..=3) {
        let outcome = scenario.run(seed, Level::Debug);
        let world = &outcome.world;
        let ledger = all(&outcome);
        assert_adds_up("partition", &ledger);
        let app = world.host("app").and_then(|h| world.client(h)?.app()).expect("the application");
        let mut gone = 0;
        for event in &world.trace.events {
            let Fact::WriteAcked { key, version, slot, .. } = event.fact else { continue };
            let has = match master_of(world, slot).db.get(&app.key(key)) {
                Some(Object::String(v)) => history::version(v),
                _ => 0,
            };
            gone += u64::from(has < version);
        }
        assert!(gone > 100, "seed {seed}: {gone}");
        // Writing a key again hides an earlier loss.
        assert!(
            (gone..=gone + gone / 50 + 5).contains(&ledger.lost),
            "seed {seed}: {gone} gone, {ledger:?}"
        );
    }
}

/// Two masters claim the same slots with equal epochs until one of them takes a new epoch. If that
/// is the owner, it keeps its data.
#[test]
fn a_claim_with_an_equal_epoch_loses_no_writes() {
    let file = "scenarios/regressions/replaced-target-returns.toml";
    let scenario = scenario::load(&Path::new(env!("CARGO_MANIFEST_DIR")).join(file))
        .unwrap_or_else(|e| panic!("{e}"));
    let stays = |outcome: &Outcome| {
        let successor = outcome.world.host("n6").and_then(|h| outcome.world.bus(h)).expect("runs");
        successor.me().is_master()
    };
    let outcome = (2..=20)
        .map(|seed| scenario.run(seed, Level::Headline))
        .find(stays)
        .expect("one in two seeds");
    let ledger = all(&outcome);
    assert_adds_up(file, &ledger);
    assert_eq!(ledger.lost_by_cause.get(&Cause::LeftBehind), None, "{ledger:?}");
}

#[test]
fn a_flush_loses_only_earlier_writes() {
    const FLUSH: &str = r#"
        title = "a flush"
        end = "10s"
        [cluster]
        masters = 3
        replicas-per-master = 1
        form = "nodes.conf"
        [[client]]
        kind = "app"
        name = "app"
        node = "n1"
        rate = 100
        [[step]]
        at = "5s"
        do.command = { node = "n1", run = "FLUSHALL" }
    "#;
    let ledger = ledger_after(FLUSH);
    assert_eq!(ledger.lost_by_cause, BTreeMap::from([(Cause::Deleted, ledger.lost)]));
    assert!((490..=505).contains(&ledger.lost) && ledger.kept >= 490, "{ledger:?}");
}

/// A replica is promoted by hand while clients still use the old master, which is then told to copy
/// the new one.
#[test]
fn replicaof_drops_writes_that_only_the_old_master_had() {
    const DEMOTED: &str = r#"
        title = "the wrong direction"
        end = "20s"
        [replication]
        replicas = 1
        config = { repl-diskless-sync-delay = 0, save = "" }
        [[client]]
        kind = "writer"
        node = "n1"
        rate = 50
        [[step]]
        at = "2s"
        do.command = { node = "n2", run = "REPLICAOF NO ONE" }
        [[step]]
        at = "7s"
        do.command = { node = "n1", run = "REPLICAOF {n2.ip} {n2.port}" }
    "#;
    let ledger = ledger_after(DEMOTED);
    assert_eq!(
        ledger.lost_by_cause,
        BTreeMap::from([(Cause::Resynced, ledger.lost)]),
        "{ledger:?}"
    );
    assert!((240..=260).contains(&ledger.lost), "{ledger:?}");
}

/// Its replica was cut off for two seconds with 100 writes each, and the machine cannot send them
/// after it has lost its power.
#[test]
fn a_machine_without_power_sends_nothing() {
    for heal in ["7.1s", "8s", "20s"] {
        let ledger = ledger_after(&format!(
            r#"
            title = "A master crashes behind a cut"
            end = "40s"
            [cluster]
            form = "nodes.conf"
            config.cluster-node-timeout = 3000
            [[client]]
            name = "c"
            kind = "writer"
            node = "n1"
            rate = 100
            [[step]]
            at = "5s"
            do.cut = {{ from = "n1", to = "n4" }}
            [[step]]
            at = "7s"
            do.crash = "n1"
            [[step]]
            at = "{heal}"
            do.heal = "n1"
            "#
        ));
        assert_eq!((ledger.kept, ledger.lost), (500, 200), "healed at {heal}: {ledger:?}");
    }
}

#[test]
fn a_master_that_moves_with_its_disk_loses_nothing() {
    let ledger = ledger_after(
        r#"
        title = "The second master gets the address that the first one had"
        end = "40s"
        [cluster]
        form = "nodes.conf"
        ips = "10.0.0.N"
        config = { appendonly = "yes", appendfsync = "always" }
        [[client]]
        name = "c"
        kind = "app"
        rate = 50
        [[step]]
        at = "10s"
        do.restart = { node = "n1", ip = "10.0.9.1" }
        [[step]]
        at = "20s"
        do.restart = { node = "n2", ip = "10.0.0.1" }
        "#,
    );
    assert!(ledger.kept > 1500 && ledger.lost == 0, "{ledger:?}");
}

/// The new master had all writes. They are lost when it becomes a replica of the old one, which has
/// no data.
#[test]
fn replicaof_drops_writes_that_a_replica_had_saved() {
    const EMPTIED: &str = r#"
        title = "a replica of an empty master"
        end = "20s"
        [replication]
        config = { repl-diskless-sync-delay = 0, save = "" }
        [[client]]
        kind = "writer"
        node = "n1"
        rate = 50
        [[step]]
        at = "2s"
        do.kill = "n1"
        [[step]]
        at = "3s"
        do.command = { node = "n2", run = "REPLICAOF NO ONE" }
        [[step]]
        at = "5s"
        do.start-empty = "n1"
        [[step]]
        at = "6s"
        do.command = { node = "n2", run = "REPLICAOF {n1.ip} {n1.port}" }
    "#;
    let ledger = ledger_after(EMPTIED);
    assert_eq!(
        ledger.lost_by_cause,
        BTreeMap::from([(Cause::Resynced, ledger.lost)]),
        "{ledger:?}"
    );
    assert!((95..=105).contains(&ledger.lost), "{ledger:?}");
}

/// go-redis 9.22 requests the slot map every 60 s, and earlier versions every 10 s.
#[test]
fn a_newer_go_redis_notices_a_dead_master_later() {
    let gap = |library: &str| {
        let scenario = parse(&format!(
            r#"
            title = "A master dies"
            end = "75s"
            [cluster]
            form = "nodes.conf"
            config = {{ cluster-node-timeout = 2000 }}
            [[client]]
            kind = "app"
            library = "{library}"
            workers = 1
            think = "100ms"
            reads = 0
            node = "n1"
            [[step]]
            at = "5s"
            do.kill = "n1"
            "#
        ));
        let run = scenario.run(1, Level::Headline);
        engine::check::Writes::of(&run.world, &run.book).longest_gap().expect("a gap")
    };
    assert!(gap("go-redis") < Dur::secs(20));
    assert!(gap("go-redis-9.22") > Dur::secs(45));
}
