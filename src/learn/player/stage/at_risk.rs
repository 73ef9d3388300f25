//! Finds the acknowledged writes that no replica has.

use std::collections::BTreeSet;

use super::shards::StageShard;
use super::{Cue, Scene};
use engine::base::Id;
use engine::check::ledger::{WriteSet, unreplicated};
use engine::trace::HostId;
use engine::world::probe::view::Process;
use scenario::Pointer;

/// Acknowledged writes that would be lost if a replica took over now.
#[derive(Default)]
pub(super) struct AtRisk {
    pub parts: Vec<WritesAtRisk>,
}

/// The writes of one writer that only one master has.
pub(super) struct WritesAtRisk {
    master: usize,
    /// `None` for the commands of the scenario and the user.
    pub client: Option<HostId>,
    pub writes: WriteSet,
    /// Leaves out those that are lost already.
    pub count: u64,
}

impl AtRisk {
    pub fn on(&self, master: usize) -> u64 {
        self.parts.iter().filter(|part| part.master == master).map(|part| part.count).sum()
    }

    pub fn total(&self) -> u64 {
        self.parts.iter().map(|part| part.count).sum()
    }

    /// Returns the masters that have such writes.
    pub fn masters(&self) -> BTreeSet<HostId> {
        self.parts.iter().map(|part| HostId::new(part.master)).collect()
    }
}

impl Scene<'_> {
    /// Finds the writes that no replica has. A healthy replica is always a few microseconds behind,
    /// which only counts if the cue asks for its lag.
    pub(super) fn writes_at_risk(&self, cue: &Cue) -> AtRisk {
        let mut at_risk = AtRisk::default();
        for (index, shard) in self.shards().iter().enumerate() {
            let master = shard.master;
            let replicas = self.electable_replicas(shard);
            let lags = |&replica: &usize| {
                self.is_lagging(replica, master)
                    || cue.has(&Pointer::Lag(self.name(replica).into()))
            };
            if replicas.is_empty() || !replicas.iter().all(lags) {
                continue;
            }
            let replicas: Vec<HostId> = replicas.into_iter().map(HostId::new).collect();
            let owns = |slot| self.shard_for(slot) == Some(index);
            for (client, writes) in unreplicated(self.world, HostId::new(master), &replicas, owns) {
                let count = writes.count_not_in(&self.lost_of(client), self.world);
                if count > 0 {
                    at_risk.parts.push(WritesAtRisk { master, client, writes, count });
                }
            }
        }
        at_risk
    }

    fn lost_of(&self, client: Option<HostId>) -> WriteSet {
        let mut writes = WriteSet::default();
        for part in self.totals.losses.iter().flat_map(|lost| &lost.by_writer) {
            if part.client == client {
                writes.add_all(&part.writes);
            }
        }
        writes
    }

    /// Whether something keeps a replica from following its master closely.
    pub(super) fn is_lagging(&self, replica: usize, master: usize) -> bool {
        let link = (HostId::new(master), HostId::new(replica));
        self.is_cut(master, replica)
            || self.world.net.slow.contains_key(&link)
            || self.node(replica).process != Process::Up
            || !self.node(master).process.runs()
    }

    /// Returns the running replicas of a shard that could take over from its master.
    fn electable_replicas(&self, shard: &StageShard) -> Vec<usize> {
        let mut replicas = shard.nodes.clone();
        replicas.retain(|&node| {
            node != shard.master && self.node(node).process.runs() && !self.is_master(node)
        });
        // A replica behind the wall cannot be elected.
        if replicas.iter().any(|&replica| !self.is_cut_off(replica)) {
            replicas.retain(|&replica| !self.is_cut_off(replica));
        }
        replicas
    }
}
