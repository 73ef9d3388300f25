//! The health of a cluster as simple monitors judge it, from the CLUSTER INFO of one node.
//!
//! Most tutorials use this rule: a cluster is unhealthy if its state is not ok or if a failed node
//! owns slots, and degraded if a slot has no owner. The rule has blind spots:
//!
//! - It queries only one node. An isolated node reports `ok` for up to one node timeout, then
//!   `fail` although the others work.
//! - Slots of a suspected node (PFAIL) are not counted as failed, so a dead master looks healthy
//!   for a node timeout.
//! - The check for unassigned slots overrides the check of the state. A cluster that refuses all
//!   commands because a slot has no owner counts as degraded: see [`Health::hides_a_failure`].
//! - Replicas do not count. A cluster without any is healthy, although the next failure loses data.
//! - Open slots, and slots with several owners, count as assigned.
//! - A restarted node reports `fail` for two seconds, although the cluster works.

use std::fmt;

use crate::base::{Lang, Localized, localized, tr};
use crate::redis::server::commands::cluster::info_text;
use crate::redis_output::{ClusterInfo, parse_cluster_info};
use crate::slot::SLOTS;
use crate::trace::HostId;
use crate::world::World;

/// The health of a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Overall {
    Healthy,
    Degraded,
    Unhealthy,
}

impl Overall {
    pub const ALL: [Overall; 3] = [Overall::Healthy, Overall::Degraded, Overall::Unhealthy];

    /// Returns the name in scenarios.
    pub fn name(self) -> &'static str {
        match self {
            Overall::Healthy => "healthy",
            Overall::Degraded => "degraded",
            Overall::Unhealthy => "unhealthy",
        }
    }

    pub(crate) const fn text(self) -> Localized {
        match self {
            Overall::Healthy => localized("healthy", "健康"),
            Overall::Degraded => localized("degraded", "降级"),
            Overall::Unhealthy => localized("unhealthy", "不健康"),
        }
    }
}

/// A cluster's overall health, with the issues behind it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Health {
    pub overall: Overall,
    pub issues: Vec<String>,
    /// Whether the node is refusing commands (its `cluster_state` is not ok) even though `overall`
    /// is not [`Overall::Unhealthy`].
    pub hides_a_failure: bool,
}

impl Health {
    pub fn of(info: &ClusterInfo) -> Health {
        let found = Issue::all_in(info);
        let overall = found.last().map_or(Overall::Healthy, Issue::overall);
        let issues = found.iter().map(|issue| issue.text()).collect();
        Health { overall, issues, hides_a_failure: !info.state_ok && overall != Overall::Unhealthy }
    }

    /// Describes the health and its issues. The issues must already have been translated.
    pub fn text(&self) -> String {
        let mut text = self.overall.text().get().to_string();
        if !self.issues.is_empty() {
            let issues = self.issues.join(localized(", ", "，").get());
            text += &tr!(": {issues}", "：{issues}");
        }
        if self.hides_a_failure {
            let hidden =
                localized(" (although the node refuses commands)", "（尽管这个节点拒绝执行命令）");
            text += hidden.get();
        }
        text
    }
}

impl fmt::Display for Health {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&Lang::En.scope(|| self.text()))
    }
}

enum Issue {
    StateNotOk,
    Uncovered { assigned: u32 },
    FailedSlots(u32),
}

impl Issue {
    /// Returns the issues in the order in which a monitor checks for them.
    fn all_in(info: &ClusterInfo) -> Vec<Issue> {
        let mut issues = Vec::new();
        if !info.state_ok {
            issues.push(Issue::StateNotOk);
        }
        if info.slots_assigned != u32::from(SLOTS) {
            issues.push(Issue::Uncovered { assigned: info.slots_assigned });
        }
        if info.slots_fail > 0 {
            issues.push(Issue::FailedSlots(info.slots_fail));
        }
        issues
    }

    fn overall(&self) -> Overall {
        match self {
            Issue::StateNotOk | Issue::FailedSlots(_) => Overall::Unhealthy,
            Issue::Uncovered { .. } => Overall::Degraded,
        }
    }

    fn text(&self) -> String {
        match self {
            Issue::StateNotOk => tr!("cluster_state is not ok", "cluster_state 不是 ok"),
            Issue::Uncovered { assigned } => tr!(
                "not all slots are assigned: {assigned}/{SLOTS}",
                "还有槽没有分配：{assigned}/{SLOTS}"
            ),
            Issue::FailedSlots(failed) => tr!(
                "{failed} slots belong to failed nodes",
                "{failed} 个槽由已下线（FAIL）的节点负责"
            ),
        }
    }
}

impl World {
    /// Returns the health that a monitor would report after querying this node, or `None` if the
    /// node does not reply.
    pub fn health(&self, host: HostId) -> Option<Health> {
        if self.hosts.get(host)?.paused {
            return None;
        }
        let info = parse_cluster_info(info_text(self.bus(host)?)).ok()?;
        Some(Health::of(&info))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn info(state_ok: bool, slots_assigned: u32, slots_pfail: u32, slots_fail: u32) -> ClusterInfo {
        ClusterInfo { state_ok, slots_assigned, slots_pfail, slots_fail, ..ClusterInfo::default() }
    }

    #[test]
    fn misjudges_suspected_and_unassigned_slots() {
        let of = |i: ClusterInfo| Health::of(&i);
        assert_eq!(of(info(true, 16_384, 0, 0)).overall, Overall::Healthy);
        assert_eq!(of(info(false, 16_384, 0, 5_461)).overall, Overall::Unhealthy);
        // A third of the slots are on PFAIL nodes, yet the cluster still counts as healthy.
        assert_eq!(of(info(true, 16_384, 5_461, 0)).overall, Overall::Healthy);
        // The node refuses all commands, but the cluster counts only as degraded.
        let hidden = of(info(false, 16_383, 0, 0));
        assert_eq!((hidden.overall, hidden.hides_a_failure), (Overall::Degraded, true));
        assert_eq!(
            hidden.to_string(),
            "degraded: cluster_state is not ok, not all slots are assigned: 16383/16384 (although \
             the node refuses commands)"
        );
    }
}
