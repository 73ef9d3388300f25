//! The timeouts and delays that nodes are waiting out.

use super::{FULL_LENGTH, Phrase, Scene};
use crate::base::{Dur, Id, tr};
use crate::player::panels::Ink;
use crate::world::probe::waits::Wait;

/// A PING is normally answered much sooner.
pub(super) const PING_OVERDUE_AFTER: Dur = Dur::ms(200);

/// Returns how full a timer is.
pub(super) fn fill(passed: Dur, whole: Dur) -> u32 {
    (passed.0.min(whole.0) * u64::from(FULL_LENGTH) / whole.0.max(1)) as u32
}

impl Scene<'_> {
    fn node_timeout(&self, node: usize) -> Dur {
        Dur::ms(self.world.plan.nodes[node].conf.cluster_node_timeout)
    }

    /// Returns the PINGs of running cluster nodes that have gone unanswered for a while.
    pub(super) fn overdue_pings(&self) -> Vec<Wait> {
        let mut waits = if self.is_cluster() { self.world.waits() } else { Vec::new() };
        waits.retain(|wait| {
            let by = wait.by.index();
            self.is_responsive(by)
                && wait.left > Dur::ZERO
                && wait.left + PING_OVERDUE_AFTER < self.node_timeout(by)
        });
        waits
    }

    /// Says for whom a cluster node has waited longest, and how full that timer is.
    pub(super) fn ping_timer(&self, node: usize) -> Option<(Phrase, u32)> {
        let own = self.overdue.iter().filter(|wait| wait.by.index() == node);
        let wait = own.min_by_key(|wait| wait.left)?;
        let silent = self.name(wait.of.index());
        let forms = [
            tr!(self.lang, "waits for {silent}", "等待 {silent}"),
            tr!(self.lang, "{silent}?", "{silent}？"),
        ];
        let line = Phrase::of(forms, Ink::Warn);
        let timeout = self.node_timeout(node);
        Some((line, fill(timeout - wait.left, timeout)))
    }
}
