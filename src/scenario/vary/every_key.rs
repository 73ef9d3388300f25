//! Tries every key of `--set` on both starters.

use std::sync::Arc;

use super::effect::{Servers, Variant, check};
use super::keys::{directive_at, keys_of, known_keys, path_of};
use super::{OFF, Setting, dormant, vary};
use crate::schema::TABLES;
use crate::table::Shape;
use crate::{Directives, Scenario};
use engine::params::{Kind, all_names, ignored_setting};
use engine::redis::rules::rule;
use engine::trace::Level;

/// Each key takes at least one of these, or one of its own words.
#[rustfmt::skip]
const VALUES: &[&str] = &[
    "yes", "no", "true", "false", "4", "2", "70", "3000", "20000", "7s", "70s", "3mb", "1%", "10Mbit", "n1", "other",
    "valkey-9.1", "wan", "jedis", "partition", "10.0.0.7", "fd00::7", "10.0.0.N", "0-99", "127.0.0.1 7000", "60 1",
    "replica 1mb 1mb 1", "1 2 3", "KEA", "{title}", "['a', 'b']", "['views-converge']", "{}", "{offset = '1s'}",
    "{hz = 20}", "{'repl.backlog' = '2000000'}", "{zones = 2}", "{size = '1gb'}", "{loss = '1%'}", "off",
    "[{from = 'n1', extra = '1ms'}]", "['sentinel parallel-syncs mymaster 2']",
];

/// Values that other scenarios take, for the keys that a starter may refuse with any value.
#[rustfmt::skip]
const VALID_ELSEWHERE: &[(&str, &str)] = &[
    ("client", "[]"), ("client.endpoint", "{}"), ("client.key", "a"), ("client.kind", "prober"), ("client.name", "shop"),
    ("client.read-from", "replica"), ("client.reconnect-on-readonly", "true"), ("client.session", "session.jsonl"),
    ("client.think", "1s"), ("client.workers", "4"), ("cluster", "{}"), ("conf-files", "['a.conf']"), ("data.keys", "1000"),
    ("lesson", "{order = 1}"), ("node", "[{name = 'n2', version = 'valkey-9.1'}]"), ("node.n2.conf-lines", "['sentinel parallel-syncs mymaster 2']"),
    ("node.n2.extra", "true"), ("node.n2.late", "true"), ("node.n2.name", "n9"), ("node.n2.replica-of", "n3"),
    ("node.n2.slots", "0-99"), ("nodes", "6"), ("oracle", "{}"), ("port", "8000"), ("replicaof", "127.0.0.1 7000"),
    ("replication", "{}"), ("sentinel", "{}"), ("slaveof", "127.0.0.1 7000"),
];

fn keys() -> Vec<String> {
    let mut keys = known_keys(&["cluster", "replication", "sentinel", "network"]);
    keys.extend(all_names().into_iter().map(|(name, _)| name.to_string()));
    keys.extend(keys_of("spread").map(|key| format!("spread.{key}")));
    keys.extend(keys_of("node").map(|key| format!("node.n2.{key}")));
    keys.sort();
    keys.dedup();
    keys
}

fn values_of(key: &str, path: &[&str], starter: &Scenario) -> Vec<String> {
    if let Some(rule) = rule(key) {
        return vec![rule.other_value(&starter.plan.nodes[0].rules)];
    }
    if let Some((_, value)) = VALID_ELSEWHERE.iter().find(|it| it.0 == key) {
        return vec![value.to_string()];
    }
    let mut words = Vec::new();
    if let Some(Kind::Choice { names, .. } | Kind::Flags(names)) =
        directive_at(path).map(|directive| directive.kind)
    {
        words.extend(names);
    }
    for known in TABLES.iter().flat_map(|table| table.keys) {
        if let Shape::Words(own) = known.shape
            && path.last() == Some(&known.name.as_str())
        {
            words.extend(own);
        }
    }
    words.into_iter().chain(VALUES).map(|value| value.to_string()).collect()
}

/// Returns what the simulator reads of a scenario. A server only reads the directives that its
/// release has and that are simulated.
fn as_simulated(scenario: &Scenario) -> String {
    let mut plan = (*scenario.plan).clone();
    let mut directives = Vec::new();
    for node in &mut plan.nodes {
        let mut conf = Arc::unwrap_or_clone(std::mem::take(&mut node.conf));
        conf.adapt(node.rules.version.release());
        for (name, value) in conf.changed().into_iter().chain(conf.of_versions()) {
            if ignored_setting(name, &value).is_none() && conf.value(name).is_some() {
                directives.push((name, value));
            }
        }
    }
    format!("{plan:?} {directives:?} {:?} {}", scenario.script, scenario.seed)
}

fn digest(starter: &Scenario, settings: &[Setting]) -> String {
    let scenario = vary(&starter.source, settings, Directives::Known).expect("valid settings");
    scenario.run(1, Level::Notice).world.trace.digest.to_string()
}

fn every_key_changes_the_plan_or_is_an_error(name: &str) {
    let starter = Scenario::load(name.as_ref()).expect("a starter");
    let source = &starter.source;
    let file = source.text.parse().expect("TOML");
    let unchanged = as_simulated(&starter);
    let mut effective = 0;
    let mut foreign = 0;
    let mut refused = Vec::new();
    let mut dormant = Vec::new();
    let mut ignored = Vec::new();
    let mut untried = Vec::new();
    'keys: for key in keys() {
        let path = match path_of(&key, &file, Directives::Known) {
            Ok(path) => path,
            Err(_) if key == "fault" => Vec::new(),
            Err(error) => {
                assert!(error.to_string().contains("has no effect"), "{key}: {error}");
                foreign += 1;
                continue;
            }
        };
        let mut is_accepted = false;
        let mut refusal = None;
        for value in values_of(&key, &path, &starter) {
            let setting = Setting { key: key.clone(), value };
            let settings = vec![setting.clone()];
            let Ok(varied) = vary(source, &settings, Directives::Known) else { continue };
            match check(source, &[Variant { settings, plan: &varied.plan }], Servers::Simulated) {
                Err(error) if error.to_string().contains("has no unit") => {}
                Err(_) if setting.value == "no" || setting.value == "yes" => {
                    refusal = Some(setting);
                }
                Err(_) => {
                    refusal = Some(setting);
                    break;
                }
                // `off` for a key that the file lacks is the baseline of a sweep.
                Ok(()) if as_simulated(&varied) == unchanged => is_accepted |= setting.value != OFF,
                Ok(()) => {
                    if dormant::switched_off(&key, &varied.plan).is_some() {
                        dormant.push(setting);
                    }
                    effective += 1;
                    continue 'keys;
                }
            }
        }
        match refusal {
            Some(setting) => refused.push(setting),
            None if is_accepted => ignored.push(key.clone()),
            None if VALID_ELSEWHERE.iter().any(|it| it.0 == key) => foreign += 1,
            None => untried.push(key.clone()),
        }
    }
    println!("{name}: {effective} change the plan, {} are errors", foreign + refused.len());
    assert!(
        ignored.is_empty() && untried.is_empty(),
        "accepted without effect: {ignored:?}\nno sample is valid: {untried:?}"
    );
    assert!(effective > 100 && refused.len() > 100 && dormant.len() > 3);

    // The run itself judges whether these really do nothing.
    let usual = digest(&starter, &[]);
    for settings in [refused, dormant] {
        if digest(&starter, &settings) != usual {
            let changes_run = |it: &&Setting| digest(&starter, &[(*it).clone()]) != usual;
            panic!(
                "these change the run: {:?}",
                Vec::from_iter(settings.iter().filter(changes_run))
            );
        }
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn in_a_cluster() {
    every_key_changes_the_plan_or_is_an_error("failover");
}

#[test]
#[ignore = "slow: .ci/run long"]
fn under_sentinels() {
    every_key_changes_the_plan_or_is_an_error("sentinel-failover");
}
