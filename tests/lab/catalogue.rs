//! Reviews are judged by changes whose effect is common knowledge.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::{Lab, unwrapped};
use crate::support::program::output;
#[cfg(has_preload)]
use crate::verify::virtual_time::server_of;
use testkit::sweep;

#[derive(Deserialize)]
struct Catalogue {
    deployments: BTreeMap<String, Vec<String>>,
    change: Vec<Change>,
}

#[derive(Deserialize)]
struct Change {
    name: String,
    deployment: String,
    before: Vec<String>,
    after: Vec<String>,
    effect: String,
    #[serde(default)]
    real: Vec<String>,
}

impl Catalogue {
    fn load() -> Catalogue {
        toml::from_str(include_str!("catalogue.toml")).expect("a catalogue")
    }

    fn file(&self, change: &Change, own_lines: &[String]) -> String {
        let mut lines = BTreeMap::from([("title", "title = 't'")]);
        for line in self.deployments[&change.deployment].iter().chain(own_lines) {
            let (key, _) = line.split_once(" = ").expect("a key and a value");
            lines.insert(key, line);
        }
        Vec::from_iter(lines.into_values()).join("\n")
    }

    /// Returns the review of a change, if its first words or its exit code are wrong.
    fn mistake(&self, change: &Change, options: &str) -> Option<String> {
        let lab = Lab::new(&[]);
        lab.write("before.toml", &self.file(change, &change.before));
        lab.write("after.toml", &self.file(change, &change.after));
        let review =
            output(&mut lab.command(&format!("before.toml after.toml --fail-if-worse {options}")));
        let (opening, code) = match change.effect.as_str() {
            "harmful" => ("Keep before.toml", 1),
            "trade-off" => ("A trade-off.", 1),
            "helpful" => ("Use after.toml.", 0),
            "none" => ("No clear difference", 0),
            other => panic!("unknown effect {other}"),
        };
        // A few faults give no advice.
        let text = unwrapped(&review.out);
        let is_same =
            change.effect == "none" && text.starts_with("All scenarios gave the same runs");
        let has_opening = options.contains("fault=") || text.starts_with(opening) || is_same;
        let is_right = has_opening && review.code == Some(code);
        (!is_right).then(|| format!("{} ({}):\n{}", change.name, change.effect, review.text()))
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn reviews_agree_with_common_knowledge() {
    let catalogue = Catalogue::load();
    let mut mistakes = Vec::new();
    for change in sweep::every(14, &catalogue.change) {
        mistakes.extend(catalogue.mistake(change, "--trials 20"));
    }
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
}

#[cfg(has_preload)]
#[test]
#[ignore = "needs Redis and Valkey, and is slow: .ci/run slow"]
fn real_servers_agree_too() {
    let catalogue = Catalogue::load();
    let changes = Vec::from_iter(catalogue.change.iter().filter(|it| !it.real.is_empty()));
    assert_eq!(changes.len(), 5);
    for change in changes {
        let series = if change.deployment == "cluster" { "redis-8.8" } else { "valkey-9.1" };
        let server = server_of(series).path;
        let faults = change.real.join(",");
        let options = format!("--trials 8 --server '{server}' --sweep fault={faults}");
        if let Some(mistake) = catalogue.mistake(change, &options) {
            panic!("{mistake}");
        }
    }
}

#[cfg(has_preload)]
#[test]
#[ignore = "needs Redis, and is slow: .ci/run slow"]
fn a_real_master_has_its_dump_even_if_it_has_just_synchronised() {
    let lab = Lab::new(&["cluster = { form = 'nodes.conf', config.cluster-node-timeout = 5000 }"]);
    let server = server_of("redis-8.8").path;
    let report = lab.json(&format!("t.toml --set fault=restart --trials 8 --server '{server}'"));
    assert_eq!(report["summary"]["t"]["n_masters_wiped"]["max"], 0.0);
}
