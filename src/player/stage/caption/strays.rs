//! The running masters that the deployment does not use.

use std::collections::BTreeSet;

use crate::base::{Id, tr};
use crate::player::stage::Scene;
use crate::trace::HostId;

impl Scene<'_> {
    /// Returns sentences about the running masters that the deployment does not use.
    pub(super) fn stray_masters(&self) -> Vec<String> {
        let strays = self.world.node_hosts().filter(|node| self.is_stray(node.index()));
        let is_alone = |node: &HostId| self.world.bus(*node).is_some_and(|it| it.nodes.len() == 1);
        let (alone, others): (BTreeSet<_>, BTreeSet<_>) = strays.partition(is_alone);
        let mut sentences = Vec::new();
        if !alone.is_empty() {
            sentences.push(tr!(
                self.lang,
                "{} no other node. Joining takes CLUSTER MEET or redis-cli --cluster add-node.",
                "{} 不认识其他节点，要加入集群需要 CLUSTER MEET 或 redis-cli --cluster add-node。",
                self.with_verb(&alone, "knows", "know")
            ));
        }
        if !others.is_empty() && self.is_cluster() {
            sentences.push(tr!(
                self.lang,
                "{} neither slots nor a master to copy.",
                "{} 没有槽，也不复制任何主节点。",
                self.with_verb(&others, "has", "have")
            ));
        } else if !others.is_empty() {
            sentences.push(tr!(
                self.lang,
                "{} as a master, but the sentinels name another one.",
                "{} 在充当主节点，但哨兵认定的主节点不是它。",
                self.with_verb(&others, "acts", "act")
            ));
        }
        sentences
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
