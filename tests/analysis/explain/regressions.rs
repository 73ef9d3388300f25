//! Rare outcomes, reproduced by seed. Each file in `scenarios/regressions` shows one, and `explain`
//! names its mechanism.
//!
//! A change to the model moves random draws. The test then names a seed that shows the same
//! outcome.

use std::path::Path;

use engine::trace::Level;
use engine::world::World;
use slotscope::explain::failovers;
use slotscope::scenario::{self, Scenario};

/// Number of seeds to try.
const SEEDS: u64 = 1500;

/// Whether the run meets its expectations and `explain` names the mechanisms.
fn shows(scenario: &Scenario, seed: u64, mechanisms: &[&str]) -> bool {
    let outcome = scenario.run(seed, Level::Headline);
    let world = &outcome.world;
    let named: Vec<&str> = failovers(&world.trace, &world.names, &world.plan)
        .iter()
        .flat_map(|f| f.mechanisms.iter().map(|m| m.name()))
        .collect();
    outcome.ok() && mechanisms.iter().all(|m| named.contains(m))
}

fn assert_shows(name: &str, mechanisms: &[&str]) {
    let path = format!("scenarios/regressions/{name}.toml");
    let scenario = scenario::load(&Path::new(env!("CARGO_MANIFEST_DIR")).join(&path))
        .unwrap_or_else(|e| panic!("{e}"));
    if shows(&scenario, scenario.seed, mechanisms) {
        return;
    }
    let other = (1..=SEEDS).find(|&seed| shows(&scenario, seed, mechanisms));
    panic!(
        "{path} with seed {} does not show {mechanisms:?}; a seed that does: {other:?}",
        scenario.seed
    );
}

#[test]
fn all_nodes_report_ok_then_fail_then_ok() {
    assert_shows("ok-fail-ok", &["ok, fail, ok"]);
}

#[test]
fn a_replica_declares_fail() {
    assert_shows("fail-by-replica", &["FAIL declared by a replica"]);
}

#[test]
fn pings_do_not_select_a_database() {
    assert_shows("pings-alone", &[]);
}

#[test]
fn replicas_and_files_have_all_databases() {
    assert_shows("databases", &[]);
}

#[test]
fn a_server_exits_after_its_last_dump() {
    assert_shows("last-dump", &[]);
}

#[test]
fn checks_notice_wrong_successors() {
    for name in ["empty-master", "needless-takeover", "other-shards-data", "sibling-stays"] {
        assert_shows(name, &[]);
    }
}

#[test]
fn checks_notice_wrong_votes_and_epochs() {
    for name in [
        "epoch-won-twice",
        "late-votes",
        "moved-slots-return",
        "mutual-replicas",
        "replaced-importer-returns",
        "replaced-master-returns",
        "replaced-target-returns",
    ] {
        assert_shows(name, &[]);
    }
}

#[test]
fn offsets_of_different_histories_are_compared() {
    assert_shows("oldest-data-wins", &[]);
}

#[test]
fn commands_to_sentinels_have_side_effects() {
    for name in ["coordinated-pause", "reset-keeps-old-master"] {
        assert_shows(name, &[]);
    }
}

#[test]
fn an_import_goes_on_without_the_keys_that_its_target_rejects() {
    assert_shows("import-loses-keys", &[]);
}

#[test]
fn fix_loses_keys_where_a_new_epoch_is_broadcast() {
    assert_shows("fix-deletes-keys", &[]);
    let text = include_str!("../../../scenarios/regressions/fix-deletes-keys.toml")
        .replace("[cluster]", "[cluster]\nrules = { 'config-epoch.broadcast' = 'no' }")
        .replace(r#"name = "{bar}d""#, r#"name = "{bar}d", value = "4""#)
        .replace(">= 30", "0");
    let kept = scenario::parse("kept", &text, Path::new("")).unwrap_or_else(|e| panic!("{e}"));
    assert!(shows(&kept, kept.seed, &[]));
}

fn world_of(name: &str) -> World {
    let scenario = scenario::load(Path::new(name)).unwrap_or_else(|e| panic!("{e}"));
    scenario.run(scenario.seed, Level::Headline).world
}

#[test]
fn a_replica_that_refuses_to_stand_for_election_counts_as_an_attempt() {
    let stale_replica = world_of("cluster/stale-replica");
    let World { trace, names, plan, .. } = &stale_replica;
    let attempts = failovers(trace, names, plan);
    let [attempt] = &attempts[..] else { panic!("{} attempts", attempts.len()) };
    assert_eq!(names.host_name(attempt.victim), "n1");
    assert_eq!(attempt.winner, None);
    let loser = &attempt.losers[0];
    assert_eq!(names.host_name(loser.host), "n4");
    let reason = loser.why.text();
    assert!(reason.starts_with("its data is too old"), "{reason}");
}
