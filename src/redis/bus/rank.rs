//! The ranks that delay an election: among the replicas of one master, and among the shards of
//! several failed masters.

use super::super::{Cx, rules::RankTie};
use super::node::{ME, NO_ROW, RowIdx, flag};
use super::{Bus, Host};
use crate::trace::Fact;

impl Bus {
    /// Returns how many sibling replicas are eligible for failover and have a higher replication
    /// offset than this one. In some versions, a replica with the same offset and a smaller node id
    /// also counts.
    ///
    /// redis: clusterGetSlaveRank @7.0.15
    pub(super) fn replica_rank(&self, cx: &Cx<'_>, host: &Host) -> u32 {
        let me = self.me();
        let mine = self.offset(host);
        if me.slaveof == NO_ROW {
            return 0;
        }
        let by_id = cx.rules.cluster.rank_tie == RankTie::NodeId;
        let better = |r: &RowIdx| {
            let row = self.row(*r);
            let is_first = || by_id && cx.names.node_name(row.id) < cx.names.node_name(me.id);
            let has_more = row.repl_offset > mine || row.repl_offset == mine && is_first();
            *r != ME && !row.is(flag::NOFAILOVER) && has_more
        };
        self.replicas_of(me.slaveof).filter(better).count() as u32
    }

    /// Returns the number of other shards with a failed master whose elections start before this
    /// shard's.
    pub(super) fn shard_rank(&self, cx: &Cx<'_>) -> u32 {
        if !cx.rules.cluster.ranks_failed_masters {
            return 0;
        }
        let now = cx.now.ms();
        let valid = self.node_timeout * u64::from(self.conf.cluster_replica_validity_factor);
        let mine = cx.names.node_name(self.shard(ME));
        let goes_first = |r: &RowIdx| {
            let row = self.row(*r);
            row.failed()
                && row.may_vote()
                && (valid == 0 || now.saturating_sub(row.rare().fail_time) <= valid)
                && self.count_replicas(*r) > 0
                && cx.names.node_name(self.shard(*r)) < mine
        };
        (0..self.rows().len() as RowIdx).filter(goes_first).count() as u32
    }

    /// Returns whether this replica can start its election immediately. Its replica rank and shard
    /// rank must both be 0, and all of its master's replicas must have seen the master fail,
    /// because only then are their offsets final.
    pub(super) fn is_best(&self, cx: &Cx<'_>, host: &Host) -> bool {
        let mut replicas = self.replicas_of(self.me().slaveof);
        cx.rules.cluster.best_replica_does_not_wait
            && self.manual.end == 0
            && self.offset(host) != 0
            && (self.election.rank, self.election.shard_rank) == (0, 0)
            && replicas.all(|r| self.row(r).master_failed)
    }

    /// Updates the ranks of a scheduled election, and adjusts its time accordingly.
    pub(super) fn update_ranks(&mut self, cx: &mut Cx<'_>, host: &Host, now: u64) {
        let rules = &cx.rules.cluster;
        let delay = rules.election_delay_ms(self.node_timeout);
        let added = |new: u32, old: u32, each: u64| (i64::from(new) - i64::from(old)) * each as i64;

        let old = self.election.rank;
        let rank = self.replica_rank(cx, host);
        if rank > old || rank < old && rules.rank_tie == RankTie::NodeId {
            self.election.rank = rank;
            let added_ms = added(rank, old, delay.per_rank);
            self.postpone(cx, added_ms, Fact::RankUpdated { rank, added_ms });
        }
        let old = self.election.shard_rank;
        let rank = self.shard_rank(cx);
        if rank != old {
            self.election.shard_rank = rank;
            let added_ms = added(rank, old, delay.per_master);
            self.postpone(cx, added_ms, Fact::ShardRankUpdated { rank, added_ms });
        }
        if self.election.time > now && self.is_best(cx, host) {
            let added_ms = now as i64 - self.election.time as i64;
            self.postpone(cx, added_ms, Fact::RankUpdated { rank: 0, added_ms });
        }
    }

    /// Postpones the scheduled election by `added_ms`, or brings it forward if that is negative.
    fn postpone(&mut self, cx: &mut Cx<'_>, added_ms: i64, why: Fact) {
        self.election.time = self.election.time.saturating_add_signed(added_ms);
        let because = self.election.because;
        self.election.because = cx.emit_because(why, because);
    }
}
