//! The values that rules had in earlier models. An experiment that began with them resumes with
//! them, so that all its trials come from the same model.

use std::sync::Arc;

use crate::base::Release;
use crate::base::release::{VALKEY_8_0, VALKEY_8_1, VALKEY_9_0};
use crate::world::plan::{NodeSpec, Plan};

/// A rule of the cluster bus that a model has corrected.
pub(super) struct EarlierRule {
    pub key: &'static str,
    pub value: &'static str,
    /// The last model with this value.
    pub model: u32,
    /// The first release that the correction concerns.
    since: Release,
}

pub(super) const EARLIER_RULES: [EarlierRule; 3] = [
    EarlierRule { key: "link.no-delay", value: "yes", model: 13, since: VALKEY_8_1 },
    EarlierRule { key: "replica.claims-heeded", value: "yes", model: 17, since: VALKEY_8_0 },
    EarlierRule { key: "promotion.save-deferred", value: "no", model: 17, since: VALKEY_9_0 },
];

impl EarlierRule {
    /// Returns whether the plan has a node that this concerns.
    pub fn restore(&self, plan: &mut Plan) -> bool {
        let mut has_changed = false;
        for NodeSpec { rules, conf, .. } in &mut plan.nodes {
            let is_model = rules.real.is_none();
            if is_model && conf.cluster_enabled && rules.version.release().includes(self.since) {
                let result = Arc::make_mut(rules).try_set(self.key, self.value);
                result.unwrap_or_else(|e| unreachable!("{e}"));
                has_changed = true;
            }
        }
        has_changed
    }
}

/// Gives a cluster the digests that it had in this model. Returns whether they are different now.
pub(super) fn restore_digests(plan: &mut Plan, model: u32) -> bool {
    let is_concerned = model <= 18 && plan.nodes.iter().any(|node| node.conf.cluster_enabled);
    if is_concerned {
        for node in &mut plan.nodes {
            Arc::make_mut(&mut node.conf).digests_retries = true;
        }
    }
    is_concerned
}
