//! The sentence for each step of a failover that is under way.

use std::collections::BTreeSet;

use crate::player::stage::{Scene, Situation};
use engine::base::{Dur, Id, tr};
use engine::service::{Cause, Reason, Refusal};
use engine::trace::HostId;

/// Sentinels normally announce a new master within this time of their election.
const USUAL_PROMOTION: Dur = Dur::secs(3);

impl Scene<'_> {
    pub(super) fn explain_isolation(&self, master: usize) -> String {
        let state = self.state_of(master);
        if self.is_refusing(master) {
            tr!("{state}, has noticed, and refuses writes.", "{state}，它已经发现，于是拒绝写入。")
        } else {
            tr!("{state}, but still acts as a master.", "{state}，但仍在充当主节点。")
        }
    }

    pub(super) fn explain_silence(&self, master: usize) -> String {
        let state = self.absence_of(master).unwrap_or_default();
        tr!("{state}, but nobody suspects it yet.", "{state}，但还没有节点怀疑它。")
    }

    pub(super) fn explain_suspicion(&self, master: usize) -> String {
        let state = self.state_of(master);
        if self.is_cluster() {
            tr!(
                "{state}, and others now suspect it (PFAIL).",
                "{state}，已被标记为疑似下线（PFAIL）。"
            )
        } else {
            tr!(
                "{state}, and a sentinel now suspects it (SDOWN).",
                "{state}，有哨兵判定它主观下线（SDOWN）。"
            )
        }
    }

    pub(super) fn explain_election(&self, victim: usize, candidate: usize) -> String {
        let master = self.name(victim);
        let candidate = self.name(candidate);
        let request = if self.is_cluster() {
            tr!(
                "{candidate} asks the masters for their votes to replace {master}.",
                "{candidate} 请求主节点投票，由它接替 {master}。"
            )
        } else {
            tr!(
                "{candidate} asks the other sentinels for votes, because a quorum agrees (ODOWN).",
                "{candidate} 判定它客观下线（ODOWN），开始拉票。"
            )
        };
        self.after_state_of(victim, request)
    }

    pub(super) fn explain_promotion(&self, victim: usize, leader: usize) -> String {
        let asked = self.latest_request_about(victim);
        let is_late = asked.is_some_and(|asked| asked.at < self.ago(USUAL_PROMOTION));
        if is_late && let Some(promoted) = self.unannounced_master() {
            return tr!(
                "{promoted} has been promoted, but no sentinel in reach sends clients there yet.",
                "{promoted} 已升为主节点，但哨兵还没有告诉客户端。"
            );
        }
        let master = self.name(victim);
        let leader = self.name(leader);
        let promotion = tr!(
            "{leader} leads the failover of {master}.",
            "{leader} 当选，主持 {master} 的故障转移。"
        );
        self.after_state_of(victim, promotion)
    }

    /// Returns the replica that the leader has promoted, if only its announcement is missing.
    pub(super) fn unannounced_master(&self) -> Option<&str> {
        let is_promoting = matches!(self.situation(), Situation::Promoting { .. });
        let cause = self.service.causes.first().filter(|it| it.reason == Reason::Unannounced)?;
        is_promoting.then(|| self.name(cause.master.index()))
    }

    pub(super) fn explain_victory(&self, victim: usize, winner: usize) -> String {
        let victim = self.name(victim);
        let winner = self.name(winner);
        if let Some(masters) = self.last_to_refuse() {
            let masters = self.listed(&masters);
            return tr!(
                "{winner} is now the master, and tells {masters}, which ends the CLUSTERDOWN.",
                "{winner} 成为主节点并通知 {masters}，CLUSTERDOWN 随之解除。"
            );
        }
        tr!(
            "{winner} is now the master in place of {victim}.",
            "{winner} 接替 {victim}，成为主节点。"
        )
    }

    /// Returns the masters that end the outage as they hear of a promotion, unless something else
    /// is wrong. They hear of it within a moment, so the sentence names all of them throughout.
    pub(super) fn last_to_refuse(&self) -> Option<BTreeSet<HostId>> {
        let Situation::Won { victim, .. } = self.situation() else { return None };
        let failover = self.failover()?;
        let promoted = failover.promoted;
        let outage = self.availability.outage_of(HostId::new(victim), failover.began, promoted)?;
        let is_refusal = |cause: &Cause| cause.reason == Reason::Refuses(Refusal::ClusterDown);
        let late = outage.causes.iter().filter(|(it, span)| is_refusal(it) && span.to >= promoted);
        let masters = BTreeSet::from_iter(late.map(|(cause, _)| cause.master));
        let is_covered = |cause: &Cause| is_refusal(cause) && masters.contains(&cause.master);
        (!masters.is_empty() && self.service.causes.iter().all(is_covered)).then_some(masters)
    }

    pub(super) fn explain_failure(&self, master: usize) -> String {
        let state = self.state_of(master);
        if self.is_back(master) {
            self.describe_stale_verdict(&state)
        } else {
            self.describe_verdict(&state)
        }
    }

    /// Whether a node runs, and all others can reach it.
    pub(super) fn is_back(&self, node: usize) -> bool {
        self.absence_of(node).is_none() && self.nodes_apart_from(node).is_empty()
    }

    fn describe_stale_verdict(&self, state: &str) -> String {
        if self.is_cluster() {
            tr!(
                "{state}, but is still marked as failed (FAIL).",
                "{state}，但仍被标记为下线（FAIL）。"
            )
        } else {
            tr!(
                "{state}, but still counts as down (ODOWN).",
                "{state}，但仍被判定为客观下线（ODOWN）。"
            )
        }
    }

    fn describe_verdict(&self, state: &str) -> String {
        if self.is_cluster() {
            tr!(
                "{state}, and most masters agree that it has failed (FAIL).",
                "{state}，多数主节点认定它已下线（FAIL）。"
            )
        } else {
            tr!(
                "{state}, and enough sentinels agree that it has failed (ODOWN).",
                "{state}，足够多的哨兵认定它客观下线（ODOWN）。"
            )
        }
    }

    /// Puts what is wrong with a node, if anything is, before a sentence.
    fn after_state_of(&self, node: usize, sentence: String) -> String {
        match self.absence_of(node) {
            Some(state) => tr!("{state}, and {sentence}", "{state}，{sentence}"),
            None => sentence,
        }
    }
}
