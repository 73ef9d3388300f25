//! A setting means the same as the option of `new` for it.

use std::path::Path;

use engine::base::Rng;
use scenario::{Directives, Scenario, vary};

use super::run_with;

/// An option of `new`, its setting, and some values.
type Choice = (&'static str, &'static str, &'static [&'static str]);

const COMMON: [Choice; 5] = [
    ("hosts", "hosts", &["2", "3", "4", "7"]),
    ("zones", "zones", &["1", "2", "3", "5"]),
    ("version", "version", &["redis-7.2", "valkey-9.1"]),
    ("wait", "wait", &["1"]),
    ("replicas", "replicas", &["1", "2", "3"]),
];
const CLUSTER: [Choice; 2] = [
    ("masters", "masters", &["1", "4", "6", "9"]),
    ("timeout", "cluster-node-timeout", &["2s", "500", "1m"]),
];
const SENTINELS: [Choice; 3] = [
    ("sentinels", "sentinels", &["2", "4", "5"]),
    ("quorum", "quorum", &["1", "2"]),
    ("timeout", "down-after-milliseconds", &["2s", "500", "1m"]),
];

fn written(options: &[String]) -> Scenario {
    let text = run_with(&[], &[&["new".to_string()], options].concat().join(" ")).out;
    scenario::parse("new", &text, Path::new("")).unwrap_or_else(|e| panic!("{options:?}: {e}"))
}

#[test]
fn the_starters_are_what_new_writes() {
    for (name, options) in [("failover", vec![]), ("sentinel-failover", vec!["--sentinel".into()])]
    {
        let starter = scenario::load(Path::new(name)).expect("a scenario").source.text;
        let new = written(&options).source.text;
        let after_title = |text: &str| text.split_once("\n\n").expect("tables").1.to_string();
        assert_eq!(after_title(&starter), after_title(&new), "{name}");
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn changing_a_file_gives_the_plan_of_a_file_with_those_values() {
    for seed in 0..100 {
        let mut rng = Rng::named(seed, "options of new");
        let (mut before, own) = if seed % 2 == 0 {
            (vec![], &CLUSTER[..])
        } else {
            (vec!["--sentinel".to_string()], &SENTINELS[..])
        };
        let mut after = before.clone();
        let mut settings = Vec::new();
        for (option, key, values) in COMMON.iter().chain(own) {
            let mut pick = || values.get(rng.below64(2 * values.len() as u64) as usize);
            let old = pick();
            let new = pick();
            before.extend(old.map(|value| format!("--{option}={value}")));
            after.extend(new.or(old).map(|value| format!("--{option}={value}")));
            settings.extend(new.map(|value| format!("{key}={value}").parse().expect("a setting")));
        }
        let changed = vary(&written(&before).source, &settings, Directives::Known);
        let changed = changed.unwrap_or_else(|e| panic!("{before:?} {settings:?}: {e}"));
        let [changed, wanted] = [changed, written(&after)].map(|it| format!("{:#?}", it.plan));
        assert!(changed == wanted, "{before:?} with {settings:?} differs from {after:?}");
    }
}
