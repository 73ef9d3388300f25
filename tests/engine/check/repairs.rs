//! After an operator's repair, the ledger agrees with the data on the servers.

use slotscope::base::Dur;
use slotscope::check::{self, Book};
use slotscope::redis::data::keyspace::Object;
use slotscope::redis::tools::clients::history;
use slotscope::trace::Level;
use slotscope::world::World;

use super::{assert_adds_up, parse};

const REPLICAS: &str = "replication = { replicas = 2, config.repl-diskless-sync-delay = 0 }";
/// These sentinels never reach their quorum.
const SENTINELS: &str = "
    replication = { replicas = 2, config.repl-diskless-sync-delay = 0 }
    sentinel.quorum = 4
";
const CLUSTER: &str = "
    cluster.form = 'nodes.conf'
    cluster.config = { cluster-node-timeout = 1000, repl-diskless-sync-delay = 0 }
";

const BEFORE_THE_REPAIR: Dur = Dur::ms(900);
const AFTER_THE_REPAIR: Dur = Dur::ms(6500);

/// Runs for 7 s with a client that stops at `stop`, and returns the number of lost writes. Checks
/// that just as many acknowledged writes are newer than the values on `master`.
fn lost_writes(deployment: &str, steps: &[&str], stop: Dur, master: &str) -> u64 {
    let steps = steps.join(",");
    let text = format!(
        r#"
        title = "A repair"
        step = [{steps}]
        {deployment}
        [[client]]
        kind = "app"
        name = "app"
        rate = 40
        keys = 30
        tag = "bar"
        timeout = "300ms"
        "#
    );
    let mut world = World::new(parse(&text).plan, 1, Level::Headline);
    let mut book = Book::default();
    while world.formed_at.is_none() {
        assert!(world.step());
        book.watch(&world);
    }
    let start = world.now();
    let client = world.host("app").expect("the client");
    for end in [stop, Dur::secs(7)] {
        while world.step_until(start + end) {
            book.watch(&world);
        }
        world.stop_client(client);
    }
    let ledger = check::ledger(&world, &book, None);
    assert_adds_up(&text, &ledger);
    assert!(ledger.acked > 20 && ledger.unserved == 0, "{text}{ledger:?}");

    let app = world.client(client).and_then(|c| c.app()).expect("an application");
    let server = world.host(master).and_then(|host| world.server(host)).expect("it runs");
    assert!(!server.repl.is_replica(), "{text}{master} is a replica");
    let mut missing = 0;
    for (key, register) in app.history.registers.iter() {
        let stored = match server.db.get(&app.key(key)) {
            Some(Object::String(value)) => history::version(value),
            _ => 0,
        };
        missing += app.history.acked_between(key, stored, register.acked);
    }
    assert_eq!(ledger.lost, missing, "{text}stop at {stop}: {ledger:?}");
    ledger.lost
}

/// Checks a repair with a client that goes on writing, and with one that stops before it.
#[track_caller]
fn assert_loses_nothing(deployment: &str, steps: &[&str], master: &str) {
    for stop in [BEFORE_THE_REPAIR, AFTER_THE_REPAIR] {
        assert_eq!(lost_writes(deployment, steps, stop, master), 0, "{steps:?}, stop at {stop}");
    }
}

const KILL_N1: &str = "{ at = '1010ms', do.kill = 'n1' }";
const PROMOTE_N2: &str = "
    { at = '2s', do.command = { node = 'n2', run = 'REPLICAOF NO ONE' } },
    { at = '2s', do.command = { node = 'n3', run = 'REPLICAOF {n2.ip} {n2.port}' } }
";
const START_N1: &str = "{ at = '4s', do.start = 'n1' }";
const DEMOTE_N1: &str =
    "{ at = '5s', do.command = { node = 'n1', run = 'REPLICAOF {n2.ip} {n2.port}' } }";

#[test]
fn an_old_master_returns_beside_a_promoted_replica() {
    for (fault, back) in [
        (KILL_N1, START_N1),
        ("{ at = '1010ms', do.pause = 'n1' }", "{ at = '4s', do.resume = 'n1' }"),
        ("{ at = '1010ms', do.cut.from = 'n1' }", "{ at = '4s', do.heal = 'n1' }"),
    ] {
        assert_loses_nothing(REPLICAS, &[fault, PROMOTE_N2, back, DEMOTE_N1], "n2");
        assert_loses_nothing(REPLICAS, &[fault, PROMOTE_N2, back], "n2");
    }
}

#[test]
fn a_replica_is_promoted_by_hand_under_sentinels() {
    let forget_n1 = "
        { at = '1.9s', do.command = { node = 's1', run = 'SENTINEL REMOVE mymaster' } },
        { at = '1.9s', do.command = { node = 's2', run = 'SENTINEL REMOVE mymaster' } },
        { at = '1.9s', do.command = { node = 's3', run = 'SENTINEL REMOVE mymaster' } }
    ";
    let monitor = "SENTINEL MONITOR mymaster {n2.ip} {n2.port} 2";
    let monitor_n2 = format!(
        "{{ at = '2.1s', do.command = {{ node = 's1', run = '{monitor}' }} }},
         {{ at = '2.1s', do.command = {{ node = 's2', run = '{monitor}' }} }},
         {{ at = '2.1s', do.command = {{ node = 's3', run = '{monitor}' }} }}"
    );
    let steps = [KILL_N1, forget_n1, PROMOTE_N2, &monitor_n2, START_N1, DEMOTE_N1];
    assert_loses_nothing(SENTINELS, &steps, "n2");
}

#[test]
fn the_files_of_stopped_sentinels_do_not_undo_a_promotion() {
    let steps = ["{ at = '1010ms', do.kill = ['n1', 's1..s3'] }", PROMOTE_N2, START_N1];
    assert_eq!(lost_writes(SENTINELS, &steps, BEFORE_THE_REPAIR, "n2"), 0);
    // Without sentinels, a client that goes on finds only the old master.
    assert!(lost_writes(SENTINELS, &steps, AFTER_THE_REPAIR, "n2") > 0);
}

#[test]
fn an_old_master_starts_after_a_takeover() {
    let takeover =
        "{ at = '1.2s', do.command = { node = 'n4', run = 'CLUSTER FAILOVER TAKEOVER' } }";
    assert_loses_nothing(CLUSTER, &[KILL_N1, takeover, START_N1], "n4");
}

/// Returns the steps that begin to move the client's slot from n1 to n2.
fn open_slot(at: &str) -> String {
    let import = "{ node = 'n2', run = 'CLUSTER SETSLOT 5061 IMPORTING {n1.id}' }";
    let migrate = "{ node = 'n1', run = 'CLUSTER SETSLOT 5061 MIGRATING {n2.id}' }";
    format!("{{ at = '{at}', do.command = {import} }}, {{ at = '{at}', do.command = {migrate} }}")
}

/// The node with more keys becomes the owner: first the target, then the source.
#[test]
fn fix_closes_a_slot_that_is_being_written() {
    let late_fix = "{ at = '4s', do.redis-cli.run = '--cluster fix {n1}' }";
    assert_loses_nothing(CLUSTER, &[&open_slot("100ms"), late_fix], "n2");
    let early_fix = "{ at = '1.5s', do.redis-cli.run = '--cluster fix {n1}' }";
    assert_loses_nothing(CLUSTER, &[&open_slot("800ms"), early_fix], "n1");
}

#[test]
fn a_replica_brings_back_what_an_empty_master_had_lost() {
    let steps = [
        "{ at = '1010ms', do.cut = { from = 'n1', to = ['n2', 'n3'] } }",
        "{ at = '1010ms', do.restart = { node = 'n1', disk = 'empty' } }",
        PROMOTE_N2,
        "{ at = '4s', do.heal = 'n1' }",
        DEMOTE_N1,
    ];
    assert_eq!(lost_writes(REPLICAS, &steps, BEFORE_THE_REPAIR, "n2"), 0);
}

#[test]
fn promoting_a_stale_replica_loses_what_it_lacks() {
    let steps = ["{ at = '400ms', do.cut = { from = 'n1', to = 'n2' } }", KILL_N1, PROMOTE_N2];
    assert!(lost_writes(REPLICAS, &steps, BEFORE_THE_REPAIR, "n2") > 0);
}

#[test]
fn closing_a_slot_at_its_source_loses_the_keys_of_the_target() {
    let close = "{ at = '2s', do.command = { node = 'n1', run = 'CLUSTER SETSLOT 5061 STABLE' } }";
    assert!(lost_writes(CLUSTER, &[&open_slot("100ms"), close], BEFORE_THE_REPAIR, "n1") > 0);
}
