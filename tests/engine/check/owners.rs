//! Writes are compared with the master that counts, not with one that has been replaced.

use std::sync::Arc;

use slotscope::check::{Cause, Ledger};
use slotscope::redis::rules::Version;
use slotscope::trace::Level;

use super::{all, assert_adds_up, parse};

const SENTINELS: &str = "[replication]\nreplicas = 2\n\
                         [sentinel]\ndown-after-milliseconds = 1000\nfailover-timeout = 3000";
const APP: &str = "kind = \"app\"";
const JEDIS: &str = "kind = \"sentinel-writer\"\nlibrary = \"jedis\"";

fn ledger(deployment: &str, client: &str, end: &str, steps: &[(&str, &str)]) -> Ledger {
    let mut text = format!(
        "title = \"t\"\nend = \"{end}\"\n{deployment}\n\
         [[client]]\nname = \"app\"\nrate = 20\n{client}\n"
    );
    for (at, action) in steps {
        text += &format!("[[step]]\nat = \"{at}\"\ndo.{action}\n");
    }
    let ledger = all(&parse(&text).run(1, Level::Headline));
    assert_adds_up(&text, &ledger);
    ledger
}

#[test]
fn a_replaced_master_does_not_own_the_data() {
    let faults: [&[(&str, &str)]; 4] = [
        &[("2s", r#"pause = "n1""#)],
        &[("2s", r#"cut = { from = "n1", to = ["n2", "n3", "s1", "s2", "s3", "app"] }"#)],
        &[("2s", r#"kill = "n1""#), ("8s", r#"start = "n1""#)],
        &[("2s", r#"pause = "n1""#), ("9s", r#"kill = ["s1", "s2", "s3"]"#)],
    ];
    for steps in faults {
        for client in [APP, JEDIS] {
            for end in ["10s", "25s"] {
                let writes = ledger(SENTINELS, client, end, steps);
                assert!(writes.acked > 60, "{steps:?} {client} {end}: the new master is not used");
                assert_eq!(writes.kept, writes.acked, "{steps:?} {client} {end}: {writes:?}");
            }
        }
    }
}

#[test]
fn a_replaced_master_does_not_own_the_data_while_its_successor_is_down() {
    let steps = [("2s", r#"pause = "n1""#), ("9s", r#"kill = ["n2", "n3"]"#)];
    let writes = ledger(SENTINELS, APP, "10s", &steps);
    assert_eq!(writes.unserved, writes.acked, "{writes:?}");
}

#[test]
fn writes_to_a_replaced_master_are_lost() {
    let steps = [("2s", r#"cut = { from = "n1", to = ["n2", "n3", "s1", "s2", "s3"] }"#)];
    let writes = ledger(SENTINELS, "kind = \"writer\"\nnode = \"n1\"", "10s", &steps);
    assert!((35..=45).contains(&writes.kept), "{writes:?}");
    assert_eq!(
        writes.lost_by_cause.get(&Cause::Partitioned),
        Some(&(writes.acked - writes.kept)),
        "{writes:?}"
    );
}

#[test]
fn unserved_writes_are_lost_once_the_last_copy_is_erased() {
    let cluster = "[cluster]\nform = \"nodes.conf\"";
    let steps = [("2s", r#"restart = { node = "n1", disk = "empty" }"#)];
    let before_the_sync = ledger(cluster, APP, "3s", &steps);
    assert!(before_the_sync.unserved > 0 && before_the_sync.lost == 0, "{before_the_sync:?}");
    let after = ledger(cluster, APP, "12s", &steps);
    assert_eq!(after.unserved, 0, "{after:?}");
    assert_eq!(after.lost_by_cause.get(&Cause::EmptyRestart), Some(&before_the_sync.unserved));
}

#[test]
fn writes_to_a_healthy_replaced_master_are_dropped_only_when_it_is_demoted() {
    let steps = [("2s", r#"command = { node = "s1", run = "SENTINEL FAILOVER mymaster" }"#)];
    for (end, cause) in [("6s", Cause::Superseded), ("30s", Cause::Resynced)] {
        let writes = ledger(SENTINELS, "kind = \"writer\"\nnode = \"n1\"", end, &steps);
        assert_eq!(writes.lost_by_cause.keys().collect::<Vec<_>>(), [&cause], "{writes:?}");
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_run_that_ends_in_the_middle_of_a_reshard_loses_nothing() {
    // Valkey needs longer for these slots than the scenario lasts.
    let mut scenario = slotscope::scenario::load("operations/grow".as_ref()).expect("a scenario");
    Arc::make_mut(&mut scenario.plan).set_version(Version::VALKEY_91);
    for seed in 1..=8 {
        assert_eq!(all(&scenario.run(seed, Level::Headline)).lost, 0, "seed {seed}");
    }
}
