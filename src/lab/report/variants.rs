//! How the variants of an experiment differ before they run.

use engine::world::unsimulated;
use std::collections::{BTreeMap, BTreeSet};

use toml::Value;

use crate::experiment::{Grid, load};
use crate::provenance::Provenance;
use engine::base::{listed, tr};
use engine::params::{Risk, ignored_setting, risk_of};
use scenario::dormant::switched_off;
use scenario::{FAULT, Setting, deployment_summary, version_names};
use support::abbreviated_names;

/// More variants are not loaded again for a report.
const MAX_VARIANTS: usize = 200;
/// The number of differences that a sentence names, and the longest value that it shows.
const MAX_NAMED: usize = 3;
const MAX_VALUE: usize = 24;
/// Keys that change no run, or that follow from others.
const PLAIN_KEYS: [&str; 2] = ["title", "step"];

#[derive(Default)]
pub(super) struct Variants {
    /// Such as "Redis 8.8".
    pub servers: Vec<String>,
    /// Such as "3 masters, 3 replicas".
    deployments: BTreeSet<String>,
    shard_counts: BTreeSet<usize>,
    /// The directives that differ and can affect a failover, but whose effect is not simulated.
    pub unsimulated: BTreeSet<String>,
    /// The keys of settings that have no effect in any variant, with the directive that is off.
    pub dormant: BTreeMap<String, &'static str>,
    /// What differs between two files: a key, with its values if they can be shown.
    differences: Vec<String>,
}

/// A value of a scenario.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Leaf {
    key: String,
    /// The tables that it stands in.
    path: String,
    value: String,
}

impl Variants {
    pub fn of(grid: &Grid, provenance: &Provenance) -> Variants {
        let mut variants = Variants::default();
        let mut first = None;
        let points = (0..grid.points.len()).step_by(grid.faults().len().max(1));
        let is_complete = points.len() <= MAX_VARIANTS;
        for point in points.take(MAX_VARIANTS) {
            let mut settings = grid.settings(point);
            settings.retain(|setting| setting.key != FAULT);
            // The machine that merges folders may lack the scenario's configuration files.
            let source = provenance.source(grid.scenario_of(point));
            let Ok(scenario) = load(&source, &settings) else { continue };
            if point == 0 && is_complete {
                for Setting { key, .. } in &settings {
                    if let Some(switch) = switched_off(key, &scenario.plan) {
                        variants.dormant.insert(key.clone(), switch);
                    }
                }
            }
            variants.dormant.retain(|key, _| switched_off(key, &scenario.plan).is_some());
            let is_real = !provenance.programs.is_empty();
            let server = version_names(&scenario.plan);
            if !is_real && !variants.servers.contains(&server) {
                variants.servers.push(server);
            }
            variants.deployments.insert(deployment_summary(&scenario.plan));
            variants.shard_counts.extend(scenario.plan.master_count());
            let Some(leaves) = leaves(&scenario) else { continue };
            let Some((first, first_plan)) = &first else {
                first = Some((leaves, scenario.plan));
                continue;
            };
            if !is_real {
                let ignored = first.symmetric_difference(&leaves).filter(|leaf| leaf.is_ignored());
                variants.unsimulated.extend(ignored.map(|leaf| leaf.key.clone()));
                let tightened = unsimulated::tightened_limits(first_plan, &scenario.plan);
                variants.unsimulated.extend(tightened.into_iter().map(String::from));
            }
            if grid.scenario_count() == 2 && grid.scenario_of(point) == 1 {
                variants.differences = differences(first, &leaves);
            }
        }
        variants.servers.extend(provenance.programs.keys().cloned());
        variants
    }

    /// Names the servers, and counts the nodes if all variants have the same.
    pub fn deployed(&self) -> String {
        let mut parts = Vec::from_iter((!self.servers.is_empty()).then(|| listed(&self.servers)));
        if self.deployments.len() == 1 {
            parts.extend(self.deployments.iter().cloned());
        }
        parts.join(&tr!(", ", "，"))
    }

    pub fn differ_in_shards(&self) -> bool {
        self.shard_counts.len() > 1
    }

    /// Says what differs between two files. The labels of a sweep say that themselves.
    pub fn describe(&self) -> Option<String> {
        let mut named = Vec::from_iter(self.differences.iter().take(MAX_NAMED).cloned());
        if let more @ 1.. = self.differences.len() - named.len() {
            named.push(tr!("{more} more", "另外 {more} 项"));
        }
        let list = named.join(&tr!("; ", "；"));
        (!named.is_empty()).then(|| tr!("Changed: {list}.", "改动：{list}。"))
    }

    pub fn unsimulated_names(&self) -> String {
        abbreviated_names(&Vec::from_iter(self.unsimulated.iter().map(|name| format!("`{name}`"))))
    }
}

impl Leaf {
    fn is_ignored(&self) -> bool {
        self.path.ends_with(".config")
            && ignored_setting(&self.key, &self.value).is_some()
            && risk_of(&self.key) == Risk::Any
    }

    fn can_be_shown(&self) -> bool {
        self.value.len() <= MAX_VALUE
    }
}

/// Returns all values of a scenario, including those from its configuration files.
fn leaves(scenario: &scenario::Scenario) -> Option<BTreeSet<Leaf>> {
    let file: toml::Table = scenario::write(scenario).ok()?.parse().ok()?;
    let mut leaves = BTreeSet::new();
    for (key, value) in file.iter().filter(|(key, _)| !PLAIN_KEYS.contains(&key.as_str())) {
        add_leaves(&mut leaves, "", key, value);
    }
    Some(leaves)
}

fn add_leaves(leaves: &mut BTreeSet<Leaf>, path: &str, key: &str, value: &Value) {
    match value {
        Value::Table(table) => {
            let name = table.get("name").and_then(Value::as_str).unwrap_or(key);
            for (inner, value) in table.iter().filter(|(inner, _)| *inner != "name") {
                add_leaves(leaves, &format!("{path}.{name}"), inner, value);
            }
        }
        Value::Array(tables) if tables.iter().all(Value::is_table) => {
            for table in tables {
                add_leaves(leaves, path, key, table);
            }
        }
        _ => {
            let value = value.as_str().map_or(value.to_string(), String::from);
            leaves.insert(Leaf { key: key.into(), path: path.into(), value });
        }
    }
}

fn differences(before: &BTreeSet<Leaf>, after: &BTreeSet<Leaf>) -> Vec<String> {
    let mut by_key: BTreeMap<&str, [Vec<&Leaf>; 2]> = BTreeMap::new();
    for leaf in before.symmetric_difference(after) {
        by_key.entry(&leaf.key).or_default()[usize::from(after.contains(leaf))].push(leaf);
    }
    let mut texts = Vec::new();
    for (key, [old, new]) in by_key {
        texts.push(match (common_value(&old), common_value(&new)) {
            (Some(old), Some(new)) if old != new => {
                tr!("{key} from {old} to {new}", "{key} 从 {old} 改为 {new}")
            }
            _ => key.into(),
        });
    }
    texts
}

/// Returns the value that all these leaves have, if it can be shown.
fn common_value(leaves: &[&Leaf]) -> Option<String> {
    let Some(first) = leaves.first() else { return Some(tr!("its default", "默认值")) };
    let is_common = leaves.iter().all(|leaf| leaf.value == first.value);
    let value = if first.value.is_empty() { "\"\"" } else { &first.value };
    (is_common && first.can_be_shown()).then(|| value.into())
}
