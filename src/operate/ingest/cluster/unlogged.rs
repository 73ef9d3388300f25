//! Infers failovers whose winner left no log.

use super::{ClusterReader, FailureEnd};
use crate::ingest::{causes::node_of, process::LoggedProcess};
use engine::trace::{HostId, NodeId};

impl ClusterReader<'_> {
    /// Returns the host of a node that certainly wrote none of the logs.
    pub fn host_without_log(&self, node: NodeId) -> Option<HostId> {
        let is_anonymous_winner = |server: &LoggedProcess| {
            !server.promotions.is_empty() && node_of(server.host, self.servers.names).is_none()
        };
        let host = self.servers.names.owner(node)?;
        let may_have_log =
            self.activity.has_log(host) || self.servers.all().any(is_anonymous_winner);
        (!may_have_log).then_some(host)
    }

    /// Records that `new` has the slots of `old`, if no log has that promotion.
    pub fn record_unlogged_successor(&mut self, old: NodeId, new: NodeId, now: u64) {
        let Some(winner) = self.host_without_log(new) else { return };
        let old_host = self.servers.names.owner(old);
        if old_host.is_some_and(|host| self.replaced.contains(&host)) {
            return;
        }
        self.failures.entry(old).or_default().is_missed = true;
        self.close_failure(old, now, FailureEnd::Replaced(Some(winner)));
    }

    /// Handles a sign that the slots are served although these nodes have failed.
    pub fn record_slots_served(&mut self, nodes: &[NodeId], now: u64) {
        let mut missed = nodes.to_vec();
        missed.retain(|&node| self.may_have_unlogged_successor(node));
        let [only] = missed[..] else {
            for node in missed {
                self.close_failure(node, now, FailureEnd::Undecided);
            }
            return;
        };
        let winner = match self.candidates(only)[..] {
            [winner] => Some(winner),
            _ => None,
        };
        self.close_failure(only, now, FailureEnd::Replaced(winner));
    }

    /// Returns the nodes without a log that got a vote after a node had failed.
    pub fn candidates(&self, failed: NodeId) -> Vec<HostId> {
        let Some(mark) = self.failures.get(&failed).and_then(|node| node.failed) else {
            return Vec::new();
        };
        let voted = self.history.unlogged_candidates.iter().filter(|(_, at)| **at >= mark.at);
        voted.map(|(&host, _)| host).collect()
    }

    fn may_have_unlogged_successor(&self, node: NodeId) -> bool {
        let Some(host) = self.servers.names.owner(node) else { return false };
        if !self.failures.get(&node).is_some_and(|failure| failure.is_missed)
            || self.replaced.contains(&host)
        {
            return false;
        }
        // The log of a replica would show who has replaced its master.
        let is_witnessed = self.servers.directory.had_logged_replica(host)
            || self.servers.get(host).is_some_and(|server| server.was_ever_replica)
            || self.hosts.values().any(|log| log.failed_master == Some(node))
            || self.history.successions.iter().any(|succession| succession.old.is_none());
        !is_witnessed || !self.candidates(node).is_empty()
    }
}
