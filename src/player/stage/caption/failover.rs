//! The sentence for each step of a failover that is under way.

use crate::base::tr;
use crate::player::stage::Scene;
use crate::world::probe::view::Process;

impl Scene<'_> {
    pub(super) fn explain_isolation(&self, master: usize) -> String {
        let text = if self.is_refusing(master) {
            tr!(self.lang, "It has noticed, and refuses writes.", "它已经发现，于是拒绝写入。")
        } else {
            tr!(self.lang, "It still acts as a master.", "它仍在充当主节点。")
        };
        self.after_state_of(master, text)
    }

    pub(super) fn explain_silence(&self, master: usize) -> String {
        let state = self.absence_of(master).unwrap_or_default();
        if self.node(master).process == Process::Paused {
            tr!(
                self.lang,
                "{state}, but nobody suspects it yet. Writes to it get no reply.",
                "{state}，但还没有节点怀疑它。发给它的写入得不到响应。"
            )
        } else {
            tr!(
                self.lang,
                "{state}, but nobody suspects it yet. Writes to it fail.",
                "{state}，但还没有节点怀疑它。发给它的写入会失败。"
            )
        }
    }

    pub(super) fn explain_suspicion(&self, master: usize) -> String {
        let state = self.state_of(master);
        if self.is_cluster() {
            tr!(
                self.lang,
                "{state}. It has been silent too long, so others suspect it (PFAIL).",
                "{state}。它太久没有响应，其他节点怀疑它已下线（PFAIL）。"
            )
        } else {
            tr!(
                self.lang,
                "{state}. It has been silent too long, so a sentinel finds it down (SDOWN).",
                "{state}。它太久没有响应，有哨兵认为它主观下线（SDOWN）。"
            )
        }
    }

    pub(super) fn explain_election(&self, victim: usize, candidate: usize) -> String {
        let master = self.name(victim);
        let candidate = self.name(candidate);
        let request = if self.is_cluster() {
            tr!(
                self.lang,
                "{candidate} asks the masters to vote for it in place of {master}.",
                "{candidate} 请求主节点投票，由它接替 {master}。"
            )
        } else {
            tr!(
                self.lang,
                "{candidate} asks the other sentinels to let it lead the failover of {master}.",
                "{candidate} 请求其他哨兵投票，由它主持 {master} 的故障转移。"
            )
        };
        self.after_state_of(victim, request)
    }

    pub(super) fn explain_promotion(&self, victim: usize, leader: usize) -> String {
        let master = self.name(victim);
        let leader = self.name(leader);
        let promotion = tr!(
            self.lang,
            "{leader} leads the failover of {master}, and promotes a replica.",
            "{leader} 主持 {master} 的故障转移，正在提升一个从节点。"
        );
        self.after_state_of(victim, promotion)
    }

    pub(super) fn explain_victory(&self, victim: usize, winner: usize) -> String {
        let victim = self.name(victim);
        let winner = self.name(winner);
        tr!(
            self.lang,
            "{winner} is now the master in place of {victim}.",
            "{winner} 接替 {victim}，成为主节点。"
        )
    }

    pub(super) fn explain_missing_majority(
        &self,
        victim: usize,
        left: usize,
        needed: usize,
    ) -> String {
        let mut state = self.describe_causes(None).unwrap_or_else(|| self.state_of(victim));
        let running = self.voting_nodes().into_iter().filter(|&node| self.is_responsive(node));
        if running.count() > left {
            state = tr!(self.lang, "The network is split: {state}", "网络分区了：{state}");
        }
        if self.is_cluster() {
            tr!(
                self.lang,
                "{state}. No replica can take over: it needs the votes of {needed} masters, and \
                 can get {left}.",
                "{state}。没有从节点能接管：当选需要 {needed} 个主节点的票，现在最多能得到 {left} \
                 票。"
            )
        } else {
            tr!(
                self.lang,
                "{state}. No failover can begin: its leader needs the votes of {needed} sentinels, \
                 and can get {left}.",
                "{state}。故障转移无法开始：领头哨兵需要 {needed} 票，现在最多能得到 {left} 票。"
            )
        }
    }

    pub(super) fn explain_failure(&self, master: usize) -> String {
        let is_back = self.absence_of(master).is_none() && self.nodes_apart_from(master).is_empty();
        let state = self.state_of(master);
        if is_back { self.describe_stale_verdict(&state) } else { self.describe_verdict(&state) }
    }

    fn describe_stale_verdict(&self, state: &str) -> String {
        if self.is_cluster() {
            tr!(
                self.lang,
                "{state}, but is still marked as failed (FAIL).",
                "{state}，但仍被标记为下线（FAIL）。"
            )
        } else {
            tr!(
                self.lang,
                "{state}, but still counts as down (ODOWN).",
                "{state}，但仍被判定为客观下线（ODOWN）。"
            )
        }
    }

    fn describe_verdict(&self, state: &str) -> String {
        if self.is_cluster() {
            tr!(
                self.lang,
                "{state}. A majority of the masters agrees that it has failed (FAIL).",
                "{state}。多数主节点达成一致：它已下线（FAIL）。"
            )
        } else {
            tr!(
                self.lang,
                "{state}. Enough sentinels agree that it has failed (ODOWN).",
                "{state}。足够多的哨兵达成一致：它客观下线（ODOWN）。"
            )
        }
    }

    /// Puts what is wrong with a node, if anything is, before a sentence.
    fn after_state_of(&self, node: usize, sentence: String) -> String {
        match self.absence_of(node) {
            Some(state) => tr!(self.lang, "{state}. {sentence}", "{state}。{sentence}"),
            None => sentence,
        }
    }
}
