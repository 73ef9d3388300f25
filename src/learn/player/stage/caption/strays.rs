//! The running masters that the deployment does not use.

use std::collections::{BTreeMap, BTreeSet};

use crate::player::stage::Scene;
use engine::base::{Id, tr};
use engine::trace::HostId;

/// Why a master is not used. A caption names only the first kind.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum StrayKind {
    KnowsNobody,
    HasNoSlots,
    NotNamedBySentinels,
}

impl Scene<'_> {
    /// Returns a sentence about the running masters that the deployment does not use.
    pub(super) fn stray_masters(&self) -> Option<String> {
        let mut strays: BTreeMap<StrayKind, BTreeSet<HostId>> = BTreeMap::new();
        for node in self.world.node_hosts().filter(|node| self.is_stray(node.index())) {
            strays.entry(self.stray_kind(node)).or_default().insert(node);
        }
        strays.first_key_value().map(|(&kind, masters)| self.describe_strays(kind, masters))
    }

    fn stray_kind(&self, master: HostId) -> StrayKind {
        if self.world.bus(master).is_some_and(|bus| bus.nodes.len() == 1) {
            StrayKind::KnowsNobody
        } else if self.is_cluster() {
            StrayKind::HasNoSlots
        } else {
            StrayKind::NotNamedBySentinels
        }
    }

    fn describe_strays(&self, kind: StrayKind, masters: &BTreeSet<HostId>) -> String {
        match kind {
            StrayKind::KnowsNobody => tr!(
                "{} no other node, and joining takes CLUSTER MEET or redis-cli --cluster add-node.",
                "{} 不认识其他节点，要加入集群需要 CLUSTER MEET 或 redis-cli --cluster add-node。",
                self.with_verb(masters, "knows", "know")
            ),
            StrayKind::HasNoSlots => tr!(
                "{} neither slots nor a master to copy.",
                "{} 没有槽，也不复制任何主节点。",
                self.with_verb(masters, "has", "have")
            ),
            StrayKind::NotNamedBySentinels => tr!(
                "{} as a master, but the sentinels name another one.",
                "{} 在充当主节点，但哨兵认定的主节点不是它。",
                self.with_verb(masters, "acts", "act")
            ),
        }
    }

    /// Whether a master is left out of a deployment that works without it.
    pub(in crate::player::stage) fn is_stray(&self, node: usize) -> bool {
        let writers = &self.service.writers;
        if !self.is_responsive(node) || !self.is_master(node) || writers.is_empty() {
            return false;
        }
        if self.is_cluster() {
            return self.node(node).slots == 0;
        }
        let is_named = |master: usize| !self.watchers_of(master).is_empty();
        !self.is_cut_off(node) && !is_named(node) && writers.iter().any(|it| is_named(it.index()))
    }
}
