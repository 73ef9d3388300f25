//! Groups the masters of a cluster into shards, by following the failovers.

use std::collections::{BTreeMap, BTreeSet};

use super::marks::FailedNodes;
use crate::ingest::servers::LoggedServers;
use engine::trace::HostId;
use support::Order as _;

/// A failover that the logs show.
pub(in crate::ingest) struct Succession {
    pub old: Option<HostId>,
    /// `None` if the logs only show that the slots are served again.
    pub new: Option<HostId>,
    pub epoch: Option<u64>,
}

/// What the failovers in the logs add to the state of the processes.
#[derive(Default)]
pub(in crate::ingest) struct FailoverHistory {
    pub successions: Vec<Succession>,
    /// When each candidate without a log last got a vote, unless it is known to have won.
    pub unlogged_candidates: BTreeMap<HostId, u64>,
}

#[derive(Default)]
pub(super) struct LoggedShard<'a> {
    /// The nodes that are masters according to their last lines, or have no log.
    pub masters: Vec<HostId>,
    /// The last failover.
    last: Option<&'a Succession>,
}

impl FailoverHistory {
    /// Returns the shards by their first masters.
    pub(super) fn shards(
        &self,
        servers: LoggedServers<'_>,
        failed: &FailedNodes<'_>,
    ) -> BTreeMap<HostId, LoggedShard<'_>> {
        let mut successions = Vec::from_iter(&self.successions);
        // Epochs order the failovers even if the clocks differ.
        if successions.iter().all(|succession| succession.epoch.is_some()) {
            successions.order_by_key(|succession| succession.epoch);
        }
        let mut shards: BTreeMap<HostId, LoggedShard<'_>> = BTreeMap::new();
        let mut shard_of: BTreeMap<HostId, HostId> = BTreeMap::new();
        for succession in successions {
            let Some(old) = succession.old else { continue };
            let first = *shard_of.entry(old).or_insert(old);
            shards.entry(first).or_default().last = Some(succession);
            if let Some(new) = succession.new {
                shard_of.insert(new, first);
            }
        }
        let mut nodes: BTreeSet<HostId> = servers.all().map(|node| node.host).collect();
        nodes.extend(failed.keys().chain(shard_of.keys()));
        for host in nodes {
            if servers.get(host).is_none_or(|node| !node.cluster.has_no_slots) {
                let first = shard_of.get(&host).copied().unwrap_or(host);
                shards.entry(first).or_default().masters.push(host);
            }
        }
        shards
    }
}

impl LoggedShard<'_> {
    /// Returns the winner of the last failover, if it is still a master.
    pub fn winner(&self) -> Option<HostId> {
        self.last?.new.filter(|new| self.masters.contains(new))
    }

    /// Returns the node that should serve the shard, given the masters that seem to be `serving`.
    pub fn current_master(&self, serving: &[HostId]) -> Option<HostId> {
        let is_served_by_unknown = self.last.is_some_and(|last| last.new.is_none());
        if is_served_by_unknown {
            return None;
        }
        match serving {
            [only] => Some(*only),
            _ => self.winner().or(self.masters.first().copied()),
        }
    }
}
