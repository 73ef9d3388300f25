//! The caption: what is wrong now, what the deployment is waiting for, and what it has cost.

use super::{Scene, Situation, Span};
use crate::base::{Dur, Id, tr};
use crate::player::{panels::Ink, text::about};
use crate::redis::bus::failover::Election;
use crate::trace::HostId;
use crate::world::probe::view::{HealthLevel, Opinion, Process};

/// No sentence names a key or a button.
pub(crate) struct Guide {
    /// The sentences that a screen has to show.
    pub facts: Vec<Span>,
    /// What to watch for. A small screen may leave it out.
    pub hint: Option<Span>,
}

const CLUSTER_LESSON: &str = "lessons/18-automatic-failover";
const SENTINEL_LESSON: &str = "lessons/13-sentinel";

impl Scene<'_> {
    /// The scenario's own narration stands alone only while no write fails, is at risk or is lost.
    /// `eyes` is the host whose beliefs the stage shows.
    pub fn guide(&self, narration: Option<&str>, eyes: Option<usize>) -> Guide {
        if let Some(eyes) = eyes {
            return Guide { facts: self.view_caption(eyes), hint: None };
        }
        let harm = self.harm();
        let is_harmless = harm.is_empty() && !self.is_down() && !self.service.has_two_masters();
        let mut facts = Vec::from_iter(narration.map(|text| Span::new(text, Ink::Voice)));
        if narration.is_none() || !is_harmless {
            let needs_no_introduction = self.situation == Situation::Healthy && !facts.is_empty();
            let explanation = if needs_no_introduction { None } else { self.explanation() };
            let state = explanation.into_iter().chain(self.further_trouble());
            facts.extend(state.map(|text| Span::new(text, Ink::Text)));
            facts.extend(harm);
        }
        let hint = if narration.is_none() { self.what_to_watch() } else { None };
        Guide { facts, hint: hint.map(|text| Span::new(text, Ink::Voice)) }
    }

    /// Returns the name of the lesson about what has just happened, once that is over.
    pub fn lesson(&self) -> Option<&'static str> {
        let has_recovered =
            matches!(self.situation, Situation::Recovered { .. } | Situation::Returned { .. });
        if !has_recovered && !self.situation.is_calm() {
            return None;
        }
        let of_failover =
            if self.world.plan.has_sentinels() { SENTINEL_LESSON } else { CLUSTER_LESSON };
        self.lesson_on_loss().or(has_recovered.then_some(of_failover))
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
            | Situation::Damaged
            | Situation::Recovered { .. }
            | Situation::Returned { .. } => self.view.health.level == HealthLevel::Unhealthy,
            _ => true,
        }
    }

    fn explanation(&self) -> Option<String> {
        Some(match self.situation {
            Situation::Forming => {
                tr!(self.lang, "The nodes are starting…", "节点正在启动……")
            }
            Situation::Healthy => self.introduction(),
            Situation::Damaged => return None,
            Situation::CutOff(node) => self.explain_isolation(node),
            Situation::Silent(node) => self.explain_silence(node),
            Situation::Suspected(node) => self.explain_suspicion(node),
            Situation::Failed(node) => self.explain_failure(node),
            Situation::Voting { victim, candidate } => self.explain_election(victim, candidate),
            Situation::Promoting { victim, leader } => self.explain_promotion(victim, leader),
            Situation::Won { victim, winner } => {
                let victim = self.name(victim);
                let winner = self.name(winner);
                tr!(
                    self.lang,
                    "{winner} is now the master in place of {victim}.",
                    "{winner} 接替 {victim}，成为主节点。"
                )
            }
            Situation::Recovered { victim, winner } => self.explain_recovery(victim, winner),
            Situation::Returned { victim, winner } => self.explain_return(victim, winner),
            Situation::Unserved => self.explain_unserved()?,
            Situation::Restored => self.explain_restoration()?,
            Situation::TwoMasters => self.explain_two_masters(),
            Situation::SpareMissing(node) => self.explain_missing_spare(node),
            Situation::Idle(node) => self.explain_idle_master(node),
            Situation::BadLink(from, to) => self.explain_bad_link(from, to),
            Situation::Unguarded { left, needed } => tr!(
                self.lang,
                "Writes still succeed, but a failover would need {needed} sentinels, and can get \
                 {left}.",
                "写入照常成功，但故障转移需要 {needed} 个哨兵，现在最多只有 {left} 个。"
            ),
            Situation::ShardLost(node) => self.explain_lost_master(node),
            Situation::NoMajority { victim, left, needed } => {
                self.explain_missing_majority(victim, left, needed)
            }
        })
    }

    /// Puts what is wrong with a node, if anything is, before a sentence.
    fn after_state_of(&self, node: usize, sentence: String) -> String {
        match self.absence_of(node) {
            Some(state) => tr!(self.lang, "{state}. {sentence}", "{state}。{sentence}"),
            None => sentence,
        }
    }

    fn explain_isolation(&self, master: usize) -> String {
        let text = if self.is_refusing(master) {
            tr!(self.lang, "It has noticed, and refuses writes.", "它已经发现，于是拒绝写入。")
        } else {
            tr!(self.lang, "It still acts as a master.", "它仍在充当主节点。")
        };
        self.after_state_of(master, text)
    }

    fn explain_silence(&self, master: usize) -> String {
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

    fn explain_suspicion(&self, master: usize) -> String {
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

    fn explain_election(&self, victim: usize, candidate: usize) -> String {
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

    fn explain_promotion(&self, victim: usize, leader: usize) -> String {
        let master = self.name(victim);
        let leader = self.name(leader);
        let promotion = tr!(
            self.lang,
            "{leader} leads the failover of {master}, and promotes a replica.",
            "{leader} 主持 {master} 的故障转移，正在提升一个从节点。"
        );
        self.after_state_of(victim, promotion)
    }

    fn explain_idle_master(&self, master: usize) -> String {
        let is_disk_full = self.world.hosts[HostId::new(master)].disk_full;
        let master = self.name(master);
        if self.is_cluster() {
            tr!(
                self.lang,
                "{master} has no slots and copies no master, so it cannot take over from one.",
                "{master} 没有槽，也不复制任何主节点，所以无法接替它们。"
            )
        } else if is_disk_full {
            // It may answer PING with an error, and then the sentinels leave it alone.
            tr!(
                self.lang,
                "{master} acts as a master, but the sentinels name another one.",
                "{master} 在充当主节点，但哨兵认定的主节点不是它。"
            )
        } else {
            tr!(
                self.lang,
                "{master} acts as a master, but the sentinels name another one. After a short \
                 wait, they will make it a replica again.",
                "{master} 在充当主节点，但哨兵认定的主节点不是它。稍等片刻，哨兵会把它改回从节点。"
            )
        }
    }

    fn explain_missing_spare(&self, node: usize) -> String {
        let state = self.state_of(node);
        if self.is_sentinel(node) {
            tr!(
                self.lang,
                "{state}. It is only a sentinel, so writes still succeed.",
                "{state}。它是哨兵，所以写入照常成功。"
            )
        } else if self.stuck_client().is_some() {
            tr!(
                self.lang,
                "{state}. It is a replica, so no failover is needed.",
                "{state}。它是从节点，不需要故障转移。"
            )
        } else {
            tr!(
                self.lang,
                "{state}. It is only a replica, so writes still succeed.",
                "{state}。它是从节点，所以写入照常成功。"
            )
        }
    }

    fn explain_bad_link(&self, from: usize, to: usize) -> String {
        let slow_links = |host: usize| {
            self.world.net.slow.keys().filter(|(sender, _)| sender.index() == host).count()
        };
        let slowest = if slow_links(to) > slow_links(from) { to } else { from };
        let is_suspected =
            [self.opinion(from, to), self.opinion(to, from)].contains(&Opinion::Suspected);
        let one = self.name(from);
        let other = self.name(to);
        if self.is_cut(from, to) && is_suspected {
            tr!(
                self.lang,
                "The link between {one} and {other} is cut. They suspect each other, but a \
                 failover needs the others to agree.",
                "{one} 和 {other} 之间的链路断开了。光是它们互相怀疑不会触发故障转移，\
                 还要其他节点同意。"
            )
        } else if self.is_cut(from, to) && self.nodes_apart_from(from).len() > 1 {
            self.sentence(&self.state_of(from))
        } else if self.is_cut(from, to) {
            tr!(
                self.lang,
                "The link between {one} and {other} is cut.",
                "{one} 和 {other} 之间的链路断开了。"
            )
        } else if slow_links(slowest) > 1 {
            let slowest = self.name(slowest);
            tr!(self.lang, "The network of {slowest} is slow.", "{slowest} 的网络很慢。")
        } else {
            tr!(
                self.lang,
                "The link between {one} and {other} is slow.",
                "{one} 和 {other} 之间的链路很慢。"
            )
        }
    }

    fn explain_missing_majority(&self, victim: usize, left: usize, needed: usize) -> String {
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

    fn introduction(&self) -> String {
        if self.is_cluster() {
            tr!(
                self.lang,
                "A simulated Redis Cluster. Masters ● share the slots, replicas ○ copy them.",
                "模拟的 Redis Cluster：主节点（●）分担所有槽，从节点（○）复制主节点。"
            )
        } else if self.world.plan.has_sentinels() {
            tr!(
                self.lang,
                "Simulated Redis Sentinel. Sentinels ◇ watch a master ● and its replicas ○.",
                "模拟的 Redis Sentinel：哨兵（◇）监控主节点（●）和它的从节点（○）。"
            )
        } else {
            tr!(self.lang, "Simulated Redis servers.", "模拟的 Redis 服务器。")
        }
    }

    fn explain_failure(&self, master: usize) -> String {
        let is_back = self.absence_of(master).is_none() && self.nodes_apart_from(master).is_empty();
        let state = self.state_of(master);
        if is_back && self.is_cluster() {
            tr!(
                self.lang,
                "{state}, but is still marked as failed (FAIL).",
                "{state}，但仍被标记为下线（FAIL）。"
            )
        } else if is_back {
            tr!(
                self.lang,
                "{state}, but still counts as down (ODOWN).",
                "{state}，但仍被判定为客观下线（ODOWN）。"
            )
        } else if self.is_cluster() {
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
        Some(match self.situation {
            _ if self.is_stuck() => return None,
            Situation::Silent(victim) if self.is_cluster() => {
                let timeout = Dur::ms(self.world.plan.nodes[victim].conf.cluster_node_timeout);
                let timeout = about(timeout);
                tr!(
                    self.lang,
                    "Watch: the others wait {timeout} for a reply to their PING \
                     (cluster-node-timeout).",
                    "注意看：其他节点发出 PING，等满 {timeout} \
                     才会怀疑它（cluster-node-timeout）。"
                )
            }
            Situation::Silent(_) => tr!(
                self.lang,
                "Watch: each sentinel waits for a reply to its PING (down-after-milliseconds).",
                "注意看：每个哨兵都在等 PING 的响应（down-after-milliseconds）。"
            ),
            Situation::Suspected(_) if self.is_cluster() => tr!(
                self.lang,
                "Watch: a majority of the masters must agree.",
                "注意看：多数主节点要达成一致。"
            ),
            Situation::Suspected(_) => tr!(
                self.lang,
                "Watch: as many sentinels as the quorum must agree.",
                "注意看：认为它下线的哨兵数要达到 quorum。"
            ),
            Situation::Failed(master) if !self.has_scheduled_election(master) => return None,
            Situation::Failed(_) if self.all_masters_refuse() => tr!(
                self.lang,
                "Watch: all masters refuse writes, while a replica waits to ask for votes.",
                "注意看：所有主节点都拒绝写入，而从节点要等片刻才请求投票。"
            ),
            Situation::Failed(_) => tr!(
                self.lang,
                "Watch: a replica waits a moment before it asks for votes.",
                "注意看：从节点要等片刻才请求投票。"
            ),
            Situation::Voting { .. } if self.vote_in_progress().is_some() => tr!(
                self.lang,
                "Time runs slowly now, because the votes take about a millisecond.",
                "现在放慢了时间，因为投票只要大约一毫秒。"
            ),
            Situation::Won { .. } if self.service.cut_pairs.is_empty() => tr!(
                self.lang,
                "Watch: the clients have to find the new master.",
                "注意看：客户端还得找到新的主节点。"
            ),
            _ => return None,
        })
    }
}
