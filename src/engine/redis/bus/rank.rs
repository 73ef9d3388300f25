//! The ranks that delay an election: among the replicas of one master, and among the shards of
//! several failed masters.

use super::node::{Flags, ME, Node};
use super::{Bus, Host, time::Mstime};
use crate::redis::{Cx, rules::RankTie};
use crate::trace::Fact;

impl Bus {
    /// Returns how many other replicas of `master` are eligible for failover and have a higher
    /// replication offset than this one. In some versions, a replica with the same offset and a
    /// smaller node id also counts.
    ///
    /// redis: clusterGetSlaveRank @7.0.15
    pub(super) fn replica_rank(&self, cx: &Cx<'_>, host: &Host, master: Node) -> u32 {
        let my_offset = self.offset(host);
        let mut rank = 0;
        for replica in self.nodes.replicas_of(master) {
            let row = self.row(replica);
            if replica == ME || row.is(Flags::NOFAILOVER) {
                continue;
            }
            let wins_tie = cx.rules.cluster.rank_tie == RankTie::NodeId
                && self.name(cx, replica) < self.name(cx, ME);
            if row.repl_offset > my_offset || row.repl_offset == my_offset && wins_tie {
                rank += 1;
            }
        }
        rank
    }

    /// Returns the number of other shards with a failed master whose elections start before this
    /// shard's.
    pub(super) fn shard_rank(&self, cx: &Cx<'_>) -> u32 {
        if !cx.rules.cluster.ranks_failed_masters {
            return 0;
        }
        let now = Mstime::from(cx.now);
        let validity = self.node_timeout() * u64::from(self.conf.cluster_replica_validity_factor);
        let my_shard = cx.names.node_name(self.shard(ME));
        let mut rank = 0;
        for (node, row) in self.nodes.all() {
            if !row.failed() || !row.may_vote() || self.nodes.replica_count(node) == 0 {
                continue;
            }
            let can_be_replaced = validity == 0 || now.since(row.rare().fail_time) <= validity;
            if can_be_replaced && cx.names.node_name(self.shard(node)) < my_shard {
                rank += 1;
            }
        }
        rank
    }

    /// Returns whether this replica can start its election immediately. Its replica rank and shard
    /// rank must both be 0, and all of its master's replicas must have seen the master fail,
    /// because only then are their offsets final.
    pub(super) fn is_best_candidate(&self, cx: &Cx<'_>, host: &Host, master: Node) -> bool {
        cx.rules.cluster.best_replica_does_not_wait
            && !self.manual.is_running()
            && self.offset(host) != 0
            && self.election.rank == 0
            && self.election.shard_rank == 0
            && self.nodes.replicas_of(master).all(|replica| self.row(replica).master_failed)
    }

    /// Updates the ranks of a scheduled election, and adjusts its time accordingly.
    pub(super) fn update_ranks(&mut self, cx: &mut Cx<'_>, host: &Host, master: Node) {
        let rules = &cx.rules.cluster;
        let delay = rules.election_delay_ms(self.node_timeout());

        let rank = self.replica_rank(cx, host, master);
        let change = i64::from(rank) - i64::from(self.election.rank);
        if change > 0 || change < 0 && rules.rank_tie == RankTie::NodeId {
            self.election.rank = rank;
            let added_ms = change * delay.per_rank as i64;
            self.postpone(cx, added_ms, Fact::RankUpdated { rank, added_ms });
        }

        let rank = self.shard_rank(cx);
        let change = i64::from(rank) - i64::from(self.election.shard_rank);
        if change != 0 {
            self.election.shard_rank = rank;
            let added_ms = change * delay.per_master as i64;
            self.postpone(cx, added_ms, Fact::ShardRankUpdated { rank, added_ms });
        }

        let remaining_ms = self.election.time.map_or(0, |time| time.since(Mstime::from(cx.now)));
        if remaining_ms > 0 && self.is_best_candidate(cx, host, master) {
            let added_ms = -(remaining_ms as i64);
            self.postpone(cx, added_ms, Fact::RankUpdated { rank: 0, added_ms });
        }
    }

    /// Postpones the scheduled election by `added_ms`, or brings it forward if that is negative.
    fn postpone(&mut self, cx: &mut Cx<'_>, added_ms: i64, why: Fact) {
        let time_ms = Mstime::or_zero(self.election.time).saturating_add_signed(added_ms);
        self.election.time = Mstime::read(time_ms);
        self.election.because = cx.emit_because(why, self.election.because);
    }
}
