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
            self.emit_master_event(cx, Kind::NewEpoch, group_id, Detail::Epoch(epoch));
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
        self.adopt_epoch(cx, group_id, epoch);
        let group = &mut self.groups[group_id];
        if group.leader_epoch >= epoch || self.current_epoch > epoch {
            return (group.leader.clone(), group.leader_epoch);
        }
        let leader: Arc<str> = candidate.into();
        group.leader = Some(leader.clone());
        group.leader_epoch = epoch;
        self.flush_config(cx);
        let detail = Detail::Vote { leader: leader.clone(), epoch };
        self.emit_master_event(cx, Kind::Vote, group_id, detail);
        if !leader.eq_ignore_ascii_case(&self.myid) {
            self.hold_back(cx, group_id);
        }
        (Some(leader), epoch)
    }

    /// Delays a failover of this sentinel's own, because it has voted for another one.
    fn hold_back(&mut self, cx: &mut Cx<'_>, group_id: GroupId) {
        let desync = Ms::from(self.random.below(MAX_DESYNC));
        self.groups[group_id].failover_start = Some(cx.now.ms() as Ms + desync);
        let group = &self.groups[group_id];
        self.trace_reason(cx, || SentinelThought::HoldsBack {
            group: group.name.clone(),
            ms: desync + group.retry_delay(),
        });
    }

    /// Counts the votes, adds this sentinel's own vote, and returns the winner, if any.
    ///
    /// The sentinel counts the votes of the current epoch but votes in the epoch of its own
    /// failover. The two epochs differ if another sentinel started a failover in between.
    ///
    /// redis: sentinelGetLeader @7.0.15
    pub(super) fn elect_leader(
        &mut self,
        cx: &mut Cx<'_>,
        group_id: GroupId,
        epoch: u64,
    ) -> Option<Arc<str>> {
        let peers = self.peers(group_id).map(|(_, other)| &other.peer);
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
        let (leader, count) = winner?;
        (count as i64 >= self.groups[group_id].votes_needed()).then_some(leader)
    }
}
