//! Explains the situation in words, where no lesson or scenario does.

use super::failover::USUAL_PHASES;
use super::{Figure, FigureRow, Scene, Situation, Span, format_clock};
use crate::base::{Dur, Id, Localized, localized};
use crate::player::{panels::Ink, text::about};
use crate::redis::bus::failover::Election;
use crate::trace::{HostId, phase::Phase};
use crate::world::probe::view::{HealthLevel, Process};

impl Scene<'_> {
    /// Returns a sentence on what is going on, and one on what to watch for, if there is anything.
    /// Neither names a key or a button.
    pub fn guide(&self) -> Vec<Span> {
        let mut sentences = vec![Span::new(self.explanation(), Ink::Text)];
        sentences.extend(self.what_to_watch().map(|text| Span::new(text, Ink::Voice)));
        sentences
    }

    /// Whether a master is lost, and something stands in the way of a failover.
    pub fn is_stuck(&self) -> bool {
        matches!(self.situation, Situation::ShardLost(_) | Situation::NoMajority { .. })
    }

    /// Whether something is wrong that the user may want advice on.
    pub fn has_trouble(&self) -> bool {
        match self.situation {
            Situation::Forming => false,
            Situation::Healthy
            | Situation::Restored
            | Situation::Recovered { .. }
            | Situation::Returned { .. } => self.view.health.level == HealthLevel::Unhealthy,
            _ => true,
        }
    }

    /// Picks the text for a cluster, or the one for Sentinel.
    pub(super) fn cluster_or_sentinel(&self, cluster: Localized, sentinel: Localized) -> Localized {
        if self.is_cluster() { cluster } else { sentinel }
    }

    fn explanation(&self) -> String {
        let about_one = |text: Localized, node: usize| self.localize(text, &[&self.name(node)]);
        let about_two = |text: Localized, victim: usize, other: usize| {
            self.localize(text, &[&self.name(victim), &self.name(other)])
        };
        match self.situation {
            Situation::Forming => {
                self.localize(localized("The nodes are starting…", "节点正在启动……"), &[])
            }
            Situation::Healthy => self.introduction(),
            Situation::CutOff(node) if self.is_refusing(node) => about_one(
                localized(
                    "{0} is cut off from most nodes. It has noticed, and refuses writes.",
                    "{0} 与多数节点断开了。它已经发现，于是拒绝写入。",
                ),
                node,
            ),
            Situation::CutOff(node) => about_one(
                localized(
                    "{0} is cut off from most nodes. It still acts as a master.",
                    "{0} 与多数节点断开了。它仍在充当主节点。",
                ),
                node,
            ),
            Situation::Silent(node) if self.node(node).process == Process::Paused => about_one(
                localized(
                    "{0} is frozen, but nobody suspects it yet. Writes to it get no reply.",
                    "{0} 被暂停了，但还没有节点怀疑它。发给它的写入得不到响应。",
                ),
                node,
            ),
            Situation::Silent(node) => about_one(
                localized(
                    "{0} is down, but nobody suspects it yet. Writes to it fail.",
                    "{0} 宕机了，但还没有节点怀疑它。发给它的写入会失败。",
                ),
                node,
            ),
            Situation::Suspected(node) => {
                let cluster = localized(
                    "{0} has been silent for too long, so others suspect it (PFAIL).",
                    "{0} 太久没有响应，其他节点怀疑它已下线（PFAIL）。",
                );
                let sentinel = localized(
                    "{0} has been silent for too long, so a sentinel finds it down (SDOWN).",
                    "{0} 太久没有响应，有哨兵认为它主观下线（SDOWN）。",
                );
                about_one(self.cluster_or_sentinel(cluster, sentinel), node)
            }
            Situation::Failed(node) => self.explain_failure(node),
            Situation::Voting { victim, candidate } => {
                let cluster = localized(
                    "{1} asks the masters to vote for it in place of {0}.",
                    "{1} 请求主节点投票，由它接替 {0}。",
                );
                let sentinel = localized(
                    "{1} asks the other sentinels to let it lead the failover of {0}.",
                    "{1} 请求其他哨兵投票，由它主持 {0} 的故障转移。",
                );
                about_two(self.cluster_or_sentinel(cluster, sentinel), victim, candidate)
            }
            Situation::Won { victim, winner } => about_two(
                localized("{1} is now the master in place of {0}.", "{1} 接替 {0}，成为主节点。"),
                victim,
                winner,
            ),
            Situation::Recovered { victim, winner } => self.explain_recovery(victim, winner),
            Situation::Returned { victim, winner } => about_two(
                localized(
                    "{0} is back as a replica. {1} remains the master.",
                    "{0} 回来了，成为从节点；{1} 仍是主节点。",
                ),
                victim,
                winner,
            ),
            Situation::Unserved => self.explain_unserved(),
            Situation::Restored => self.explain_restoration(),
            Situation::TwoMasters => self.explain_two_masters(),
            Situation::ReplicaDown(node) => about_one(
                localized(
                    "{0} is down. It is only a replica, so writes still succeed.",
                    "{0} 宕机了。它是从节点，所以写入照常成功。",
                ),
                node,
            ),
            Situation::ShardLost(node) => self.explain_lost_master(node),
            Situation::NoMajority { left, needed } => {
                let cluster = localized(
                    "No replica can take over: it needs the votes of {1} masters, and can get {0}.",
                    "没有从节点能接管：当选需要 {1} 个主节点的票，现在最多能得到 {0} 票。",
                );
                let sentinel = localized(
                    "No failover can begin: its leader needs the votes of {1} sentinels, and can \
                     get {0}.",
                    "故障转移无法开始：领头哨兵需要 {1} 票，现在最多能得到 {0} 票。",
                );
                self.localize(self.cluster_or_sentinel(cluster, sentinel), &[&left, &needed])
            }
        }
    }

    fn introduction(&self) -> String {
        let text = if self.is_cluster() {
            localized(
                "A simulated Redis Cluster. Masters ● share the slots, replicas ○ copy them.",
                "模拟的 Redis Cluster：主节点（●）分担所有槽，从节点（○）复制主节点。",
            )
        } else if self.world.plan.has_sentinels() {
            localized(
                "Simulated Redis Sentinel. Sentinels ◇ watch a master ● and its replicas ○.",
                "模拟的 Redis Sentinel：哨兵（◇）监控主节点（●）和它的从节点（○）。",
            )
        } else {
            localized("Simulated Redis servers.", "模拟的 Redis 服务器。")
        };
        self.localize(text, &[])
    }

    fn explain_failure(&self, master: usize) -> String {
        let name = self.name(master);
        let cluster = localized(
            "A majority of the masters agrees that {0} has failed (FAIL).",
            "多数主节点达成一致：{0} 已下线（FAIL）。",
        );
        let sentinel = localized(
            "Enough sentinels agree that {0} is down (ODOWN).",
            "足够多的哨兵达成一致：{0} 客观下线（ODOWN）。",
        );
        self.localize(self.cluster_or_sentinel(cluster, sentinel), &[&name])
    }

    /// Returns the state of the election of each running replica of a cluster's master.
    fn elections(&self, master: usize) -> impl Iterator<Item = &Election> {
        let nodes = self.shard_of(master).into_iter().flat_map(|shard| shard.nodes.iter().copied());
        let replicas = nodes.filter(move |&node| node != master && self.is_responsive(node));
        replicas.filter_map(|node| Some(&self.world.bus(HostId::new(node))?.election))
    }

    fn has_scheduled_election(&self, master: usize) -> bool {
        self.elections(master).any(|election| election.time.is_some() && !election.sent)
    }

    fn all_masters_refuse(&self) -> bool {
        self.voting_nodes()
            .into_iter()
            .all(|node| !self.is_responsive(node) || self.is_refusing(node))
    }

    fn what_to_watch(&self) -> Option<String> {
        let text = match self.situation {
            _ if self.is_stuck() => return None,
            Situation::Silent(victim) if self.is_cluster() => {
                let timeout = Dur::ms(self.world.plan.nodes[victim].conf.cluster_node_timeout);
                let text = localized(
                    "Watch: the others wait {0} for a reply to their PING (cluster-node-timeout).",
                    "注意看：其他节点发出 PING，等满 {0} 才会怀疑它（cluster-node-timeout）。",
                );
                return Some(self.localize(text, &[&about(timeout)]));
            }
            Situation::Silent(_) => localized(
                "Watch: each sentinel waits for a reply to its PING (down-after-milliseconds).",
                "注意看：每个哨兵都在等 PING 的响应（down-after-milliseconds）。",
            ),
            Situation::Suspected(_) => self.cluster_or_sentinel(
                localized(
                    "Watch: a majority of the masters must agree.",
                    "注意看：多数主节点要达成一致。",
                ),
                localized(
                    "Watch: as many sentinels as the quorum must agree.",
                    "注意看：认为它下线的哨兵数要达到 quorum。",
                ),
            ),
            Situation::Failed(master) if !self.has_scheduled_election(master) => return None,
            Situation::Failed(_) if self.all_masters_refuse() => localized(
                "Watch: all masters refuse writes, while a replica waits to ask for votes.",
                "注意看：所有主节点都拒绝写入，而从节点要等片刻才请求投票。",
            ),
            Situation::Failed(_) => localized(
                "Watch: a replica waits a moment before it asks for votes.",
                "注意看：从节点要等片刻才请求投票。",
            ),
            Situation::Voting { .. } if self.vote_in_progress().is_some() => localized(
                "Time runs slowly now, because the votes take about a millisecond.",
                "现在放慢了时间，因为投票只要大约一毫秒。",
            ),
            Situation::Won { .. } => localized(
                "Watch: the clients have to find the new master.",
                "注意看：客户端还得找到新的主节点。",
            ),
            _ => return None,
        };
        Some(self.localize(text, &[]))
    }

    /// Returns the steps of an automatic failover, with a tick for those that are done.
    pub(super) fn checklist(&self) -> Option<Figure> {
        let failover = self.failover.as_ref().filter(|failover| !failover.is_manual)?;
        // The steps describe a master that has gone silent, and a failover that was not forced.
        let silence = failover.end_of(Phase::Silence);
        let is_forced = failover.current.is_none_or(|phase| phase >= Phase::Votes)
            && failover.end_of(Phase::Agreement).is_none();
        if is_forced || silence == Some(failover.began) {
            return None;
        }
        let victim = self.name(failover.victim);
        let step = |at: Option<_>, text: Localized| {
            let (label, ink) = match at {
                Some(at) => (format!("✓ {:>7}", format_clock(self.relative(at))), Ink::Text),
                None => (format!("· {:>7}", ""), Ink::Faint),
            };
            FigureRow { label, gauge: None, text: vec![self.span(text, &[&victim], ink)] }
        };
        let fault = localized("{0} stops answering", "{0} 不再响应");
        let mut rows = vec![step(Some(failover.began), fault)];
        for phase in USUAL_PHASES {
            let end = failover.end_of(phase);
            if end.is_some() || failover.current.is_some_and(|current| phase >= current) {
                rows.push(step(end, self.end_of_phase(phase)));
            }
        }
        if let Some(outage) = failover.outage {
            let end = outage.is_over.then_some(outage.to);
            rows.push(step(end, localized("writes succeed again", "恢复写入")));
        }
        Some(Figure { rows, lit: false })
    }

    /// Describes the end of one of the [`USUAL_PHASES`].
    fn end_of_phase(&self, phase: Phase) -> Localized {
        match phase {
            Phase::Silence => self.cluster_or_sentinel(
                localized(
                    "no reply, so others suspect {0} (PFAIL)",
                    "没有响应，其他节点怀疑 {0}（PFAIL）",
                ),
                localized(
                    "no reply, so a sentinel finds {0} down (SDOWN)",
                    "没有响应，一个哨兵认为 {0} 主观下线（SDOWN）",
                ),
            ),
            Phase::Agreement => self.cluster_or_sentinel(
                localized("most masters agree (FAIL)", "多数主节点认定下线（FAIL）"),
                localized(
                    "a quorum of sentinels agrees (ODOWN)",
                    "达到 quorum，判定客观下线（ODOWN）",
                ),
            ),
            Phase::ElectionDelay => self.cluster_or_sentinel(
                localized(
                    "after a delay, a replica asks for votes",
                    "等待片刻后，一个从节点请求投票",
                ),
                localized(
                    "a sentinel asks for votes, to be the leader",
                    "一个哨兵请求投票，竞选领头哨兵",
                ),
            ),
            _ => self.cluster_or_sentinel(
                localized("the other masters elect it", "其他主节点选它当主节点"),
                localized("the leader promotes a replica", "领头哨兵把一个从节点升为主节点"),
            ),
        }
    }
}
