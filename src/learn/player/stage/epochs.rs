//! The config epochs of claims to slots, where they decide who keeps the slots.

use super::{Phrase, Scene};
use crate::player::ink::Ink;
use engine::base::{Dur, Id, tr};
use engine::trace::HostId;
use engine::world::probe::lanes::MarkKind;

/// How long an epoch is shown after it has decided something.
const DECISION_SHOWN: Dur = Dur::secs(2);

impl Scene<'_> {
    /// Returns the epoch of a node's own claim. A master keeps it when it steps down.
    pub(super) fn own_epoch(&self, node: usize) -> Option<u64> {
        Some(self.world.bus(HostId::new(node))?.me().config_epoch)
    }

    pub(super) fn epoch_line(&self, node: usize) -> Option<Phrase> {
        let epoch = self.own_epoch(node)?;
        let long = if self.successor(node).is_some() && !self.is_master(node) {
            tr!("older claim: epoch {epoch}", "旧的声明：纪元 {epoch}")
        } else {
            tr!("config epoch {epoch}", "配置纪元 {epoch}")
        };
        Some(Phrase::new(long, Ink::Strong).or(tr!("epoch {epoch}", "纪元 {epoch}")))
    }

    /// Whether the node claims the slots of another master, or has just won or lost them unplanned.
    pub(super) fn is_decided_by_epoch(&self, node: usize) -> bool {
        let claims = |node: usize| self.is_master(node) && self.node(node).slots > 0;
        let mut shard = self.shard_of(node).into_iter().flat_map(|shard| &shard.nodes);
        if claims(node) && shard.any(|&other| other != node && claims(other)) {
            return true;
        }
        if self.failover().is_some_and(|failover| failover.is_manual) {
            return false;
        }
        let recently = self.ago(DECISION_SHOWN)..=self.now();
        let mut marks = self.lanes.lanes[node].marks.iter().filter(|it| recently.contains(&it.at));
        marks.any(|mark| match mark.kind {
            MarkKind::Won => true,
            MarkKind::Demoted => self.successor(node).is_some(),
            _ => false,
        })
    }
}
