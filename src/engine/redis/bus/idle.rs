//! Predicts which runs of the [cron](super::cron) have nothing to do, so that the world can skip
//! them. This is not part of the protocol, and must never change a result. Whoever gives the cron a
//! new duty adds it here; `tests/engine/world/shortcuts.rs` finds what was forgotten.

use super::{Bus, cron::RUNS_PER_RANDOM_PING};

impl Bus {
    /// Returns the number of runs before the next one that pings a random node.
    pub fn runs_before_random_ping(&self) -> u64 {
        RUNS_PER_RANDOM_PING - 1 - self.iteration % RUNS_PER_RANDOM_PING
    }

    /// Returns a time in ms before which the cron only pings random nodes, unless an input arrives.
    /// `None` if any run may have other work.
    pub fn idle_until(&mut self, has_masterhost: bool) -> Option<u64> {
        let is_calm = self.todo.is_empty()
            && self.state_ok
            && self.nodes.is_fully_linked()
            && !self.manual.is_running()
            && !self.has_foreign_data
            && self.conf.cluster_link_sendbuf_limit == 0
            && self.stats_pfail_nodes == self.nodes.suspected().len();
        if !is_calm || !self.me().is_master() && !self.is_idle_replica(has_masterhost) {
            return None;
        }
        Some(self.nodes.nobody_silent_since().saturating_add(self.node_timeout() / 2 + 1))
    }

    fn is_idle_replica(&mut self, has_masterhost: bool) -> bool {
        let has_working_master = self.me().slaveof.is_some_and(|node| !self.row(node).failed());
        has_masterhost && has_working_master && self.election.cant.is_none() && !self.may_migrate()
    }

    pub fn skip_cron_runs(&mut self, runs: u32) {
        self.iteration += u64::from(runs);
    }
}
