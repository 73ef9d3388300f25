//! Election of the leader, the sentinel that performs the failover.

use std::sync::Arc;

use super::{Cx, Detail, GroupId, Kind, MAX_DESYNC, Ms, Sentinel};
use crate::trace::thought::SentinelThought;

impl Sentinel {
    /// Adopts an epoch announced by another sentinel, if it is newer than the current one.
    pub(super) fn adopt_epoch(&mut self, cx: &mut Cx<'_>, group_id: GroupId, epoch: u64) {
        if epoch > self.current_epoch {
            self.current_epoch = epoch;
            self.flush_config(cx);
            self.emit_event(
                cx,
                Kind::NewEpoch,
                Some(self.groups[group_id].master),
                Detail::Epoch(epoch),
            );
        }
    }

    /// Votes for the candidate, unless this sentinel has already voted in this epoch or knows a
    /// later one. Returns the latest vote and its epoch. The vote is persisted before it is sent.
    /// redis: sentinelVoteLeader @7.0.15
    pub(super) fn vote(
        &mut self,
        cx: &mut Cx<'_>,
        group_id: GroupId,
        epoch: u64,
        candidate: &str,
    ) -> (Option<Arc<str>>, u64) {
        let now = cx.now.ms() as Ms;
        let me = self.groups[group_id].master;
        self.adopt_epoch(cx, group_id, epoch);
        if self.groups[group_id].leader_epoch < epoch && self.current_epoch <= epoch {
            let leader: Arc<str> = candidate.into();
            let epoch = self.current_epoch;
            let group = &mut self.groups[group_id];
            group.leader = Some(leader.clone());
            group.leader_epoch = epoch;
            self.flush_config(cx);
            self.emit_event(
                cx,
                Kind::Vote,
                Some(me),
                Detail::Vote { leader: leader.clone(), epoch },
            );
            if !leader.eq_ignore_ascii_case(&self.myid) {
                // After voting for another sentinel, hold off on starting a failover of our own.
                let wait = Ms::from(self.random.below(MAX_DESYNC));
                self.groups[group_id].failover_start = Some(now + wait);
                let group = &self.groups[group_id];
                self.trace_reason(cx, || SentinelThought::HoldsBack {
                    group: group.name.clone(),
                    ms: wait + 2 * group.failover_timeout,
                });
            }
        }
        (self.groups[group_id].leader.clone(), self.groups[group_id].leader_epoch)
    }

    /// Counts the votes, adds this sentinel's own vote, and returns the winner, if any.
    ///
    /// The sentinel counts the votes of the current epoch but votes in the epoch of its own
    /// failover. The two epochs differ if another sentinel started a failover in between. redis:
    /// sentinelGetLeader @7.0.15
    pub(super) fn elect_leader(
        &mut self,
        cx: &mut Cx<'_>,
        group_id: GroupId,
        epoch: u64,
    ) -> Option<Arc<str>> {
        let peers =
            self.groups[group_id].sentinels.iter().map(|&peer_id| &self.instances[peer_id].peer);
        let votes: Vec<Arc<str>> = peers
            .filter(|peer| peer.leader_epoch == self.current_epoch)
            .filter_map(|peer| peer.leader.clone())
            .collect();
        let count = |leader: &Arc<str>| votes.iter().filter(|vote| *vote == leader).count();
        // On a tie, the candidate that appears first in `votes` wins.
        let mut winner = votes
            .iter()
            .rev()
            .map(|leader| (leader.clone(), count(leader)))
            .max_by_key(|(_, count)| *count);
        let mine = winner.as_ref().map_or_else(|| self.myid.clone(), |(leader, _)| leader.clone());
        let (vote, vote_epoch) = self.vote(cx, group_id, epoch, &mine);
        if let Some(vote) = vote
            && vote_epoch == epoch
        {
            let count = count(&vote) + 1;
            winner = winner.filter(|(_, best)| *best >= count).or(Some((vote, count)));
        }
        let group = &self.groups[group_id];
        let enough = |count: usize| count > group.voters() / 2 && count as i64 >= group.quorum;
        winner.filter(|(_, count)| enough(*count)).map(|(leader, _)| leader)
    }
}
