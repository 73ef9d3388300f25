//! The values that rules had in earlier models. An experiment that began with them resumes with
//! them, so that all its trials come from the same model.

use engine::world::net::NetModel;
use std::sync::Arc;

use super::{experiment::Grid, provenance::Provenance};
use engine::base::Release;
use engine::base::release::{VALKEY_8_0, VALKEY_8_1, VALKEY_9_0};
use engine::rerun::drills::{KILL, NO_FAULT, RESTART};
use engine::world::plan::{Action, NodeSpec, Plan};
use engine::world::routine::MASTER_BY_SEED;
use scenario::{FAULT, Setting, has_key};

/// The model of each earlier release, with that release and its commit.
const RELEASES: [(u32, &str, &str); 8] = [
    (2, "0.1.2", "5c0ee63"),
    (9, "0.1.3", "e469df2"),
    (11, "0.1.4", "e1a432f"),
    (14, "0.1.5", "e071f650"),
    (19, "0.1.6", "2e180d17"),
    (21, "0.1.7", "fccec1d0"),
    (22, "0.1.8", "68c5177e"),
    (23, "0.1.9", "c5ee488cc"),
];

/// A rule of the cluster bus that a model has corrected.
struct EarlierRule {
    key: &'static str,
    value: &'static str,
    /// The last model with this value.
    model: u32,
    /// The first release that the correction concerns.
    since: Release,
}

const EARLIER_RULES: [EarlierRule; 3] = [
    EarlierRule { key: "link.no-delay", value: "yes", model: 13, since: VALKEY_8_1 },
    EarlierRule { key: "replica.claims-heeded", value: "yes", model: 17, since: VALKEY_8_0 },
    EarlierRule { key: "promotion.save-deferred", value: "no", model: 17, since: VALKEY_9_0 },
];

impl EarlierRule {
    /// Returns whether the plan has a node that this concerns.
    fn restore(&self, plan: &mut Plan) -> bool {
        let mut has_changed = false;
        for NodeSpec { rules, conf, .. } in &mut plan.nodes {
            let is_model = rules.real.is_none();
            if is_model && conf.cluster_enabled && rules.version.release().includes(self.since) {
                let result = Arc::make_mut(rules).set(self.key, self.value);
                result.unwrap_or_else(|e| unreachable!("{e}"));
                has_changed = true;
            }
        }
        has_changed
    }
}

/// Returns the earlier release that has a model, and its commit.
pub fn release_with(model: u32) -> Option<(&'static str, &'static str)> {
    RELEASES.iter().find(|(known, ..)| *known == model).map(|&(_, name, commit)| (name, commit))
}

/// Returns whether stored trials with `fault=none` have run the steps of their scenario, as they
/// did up to model 22.
pub(super) fn has_faults_in_control_group(provenance: &Provenance) -> bool {
    let Ok(grid) = Grid::new(provenance.identity.clone()) else { return false };
    let is_control = |point: &usize| {
        grid.settings(*point).iter().any(|it| it.key == FAULT && it.value == NO_FAULT)
    };
    let has_steps = |point| has_key(&provenance.source(grid.scenario_of(point)).text, "step");
    provenance.model.is_some_and(|model| model <= 22)
        && (0..grid.points.len()).filter(is_control).any(has_steps)
}

#[derive(Default)]
pub struct Restored {
    pub has_changed: bool,
    /// The `--set` options that have the same effect as the restored rules.
    pub options: Vec<String>,
}

/// Makes a plan run as it did in a model. `settings` are those that it was made with.
pub fn restore(plan: &mut Plan, model: u32, settings: &[Setting]) -> Restored {
    let mut restored = Restored::default();
    for rule in EARLIER_RULES.iter().filter(|rule| model <= rule.model) {
        // A value that the user has chosen means the same in every model.
        if settings.iter().all(|setting| setting.key != rule.key) && rule.restore(plan) {
            restored.options.push(format!("--set {}={}", rule.key, rule.value));
            restored.has_changed = true;
        }
    }
    if model <= 22 && plan.network.preset == NetModel::LOOPBACK.preset && !plan.network.wakes {
        plan.network.wakes = true;
        restored.has_changed = true;
    }
    if model <= 21 {
        restored.has_changed |= restore_fsyncs(plan);
        restored.has_changed |= restore_victims(plan, settings);
    }
    if model <= 18 && plan.nodes.iter().any(|node| node.conf.cluster_enabled) {
        for node in &mut plan.nodes {
            Arc::make_mut(&mut node.conf).digests_retries = true;
        }
        restored.has_changed = true;
    }
    restored
}

/// Returns whether the plan has a node that this concerns.
fn restore_fsyncs(plan: &mut Plan) -> bool {
    for node in &mut plan.nodes {
        Arc::make_mut(&mut node.conf).has_fixed_fsync_phase = true;
    }
    plan.nodes.iter().any(|node| node.conf.appendonly)
}

/// Aims a standard fault at the shard of n1. Returns whether that changes its victims.
fn restore_victims(plan: &mut Plan, settings: &[Setting]) -> bool {
    let Some(fault) = settings.iter().find(|setting| setting.key == FAULT) else { return false };
    if [KILL.name, RESTART.name, NO_FAULT].contains(&fault.value.as_str()) {
        return false;
    }
    let pinned = |words: &str| {
        let words = words.replace(&format!("of {MASTER_BY_SEED}"), "of n1");
        words.replace(MASTER_BY_SEED, "master of n1")
    };
    for step in &mut plan.steps {
        if let Action::Cut { from, .. } = &mut step.action {
            *from = from.iter().map(|words| pinned(words)).collect();
        } else if let Some(words) = step.action.node() {
            step.action = step.action.at_node(pinned(words));
        }
    }
    plan.nodes.iter().any(|node| node.conf.cluster_enabled)
}
