//! Follows how nodes come to own slots, which decides the cause of the writes that they lack.

use std::collections::BTreeSet;

use super::Cause;
use super::loss::situation_now;
use super::owners::{Move, Process};
use crate::check::shards::ShardHistory;
use crate::trace::{Event, Fact, HostId};
use crate::world::World;

#[derive(Clone, Debug, Default)]
pub(super) struct Takeovers {
    /// Nodes that received CLUSTER FAILOVER with FORCE or TAKEOVER, and have not taken over any
    /// slots since.
    forced: Vec<HostId>,
    /// Replicas that were promoted since slots last changed owner.
    promoted: Vec<HostId>,
    /// Those among them that did not have their shard's data.
    promoted_without_data: Vec<HostId>,
    /// Nodes that have not synchronised with a master since their last restart.
    restarted: BTreeSet<HostId>,
    shards: ShardHistory,
}

impl Takeovers {
    pub fn watch(&mut self, w: &World, e: &Event) {
        match e.fact {
            Fact::TakingOver | Fact::ManualAccepted { forced: true } => self.forced.push(e.host),
            Fact::Promoted { from } => {
                self.promoted.push(e.host);
                if !self.shards.has_data_of(w, e.host, from) {
                    self.promoted_without_data.push(e.host);
                }
            }
            Fact::Started { boot: 2.., .. } => {
                self.restarted.insert(e.host);
            }
            Fact::SyncDone | Fact::PartialResync { .. } => {
                self.restarted.remove(&e.host);
            }
            _ => {}
        }
        self.shards.watch(w, e);
    }

    /// Forgets the failovers that have led to these moves.
    pub fn complete(&mut self, moves: &[Move]) {
        self.promoted.clear();
        self.promoted_without_data.clear();
        self.forced.retain(|&host| moves.iter().all(|moved| moved.to.host != host));
    }

    /// Returns why writes are lost when `to` replaces `from` as the owner.
    pub fn cause(&self, w: &World, from: Option<Process>, to: HostId) -> Cause {
        let is_empty = || w.db(to).is_none_or(|db| db.total_keys() == 0);
        match from {
            Some(from) if from.host == to => {
                if is_empty() {
                    Cause::EmptyRestart
                } else {
                    Cause::OldFile
                }
            }
            _ if self.forced.contains(&to) => Cause::Forced,
            _ if self.promoted_without_data.contains(&to) => Cause::PromotedWithoutData,
            Some(_) if !w.is_cluster() && self.restarted.contains(&to) && is_empty() => {
                Cause::PromotedWithoutData
            }
            Some(from) if !from.is_running(w) => Cause::DiedFirst,
            Some(from) if self.promoted.contains(&to) => situation_now(w, from.host, to),
            Some(from) => cause_without_election(w, from.host, to),
            None => Cause::Unexplained,
        }
    }
}

/// Returns why writes are lost when a running owner is replaced other than by a cluster's failover.
fn cause_without_election(w: &World, from: HostId, to: HostId) -> Cause {
    match w.server(from) {
        // Only cluster nodes can give slots away.
        Some(old) if old.bus.is_some() => Cause::LeftBehind,
        // The sentinels have replaced a master that is still running.
        Some(old) if !old.repl.is_replica() && w.plan.has_sentinels() => situation_now(w, from, to),
        _ => Cause::Resynced,
    }
}
