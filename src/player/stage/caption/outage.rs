//! The captions that quote the account of the service.

use std::collections::BTreeSet;

use crate::base::{Dur, Id, localized, tr};
use crate::explain::outage::story;
use crate::player::stage::{Scene, Situation};
use crate::player::text::about;
use crate::service::{Cause, Reason, Refusal};
use crate::slot::SLOTS;
use crate::trace::HostId;

impl Scene<'_> {
    /// Whether a slot that has had a master is not served.
    pub(in crate::player::stage) fn is_down(&self) -> bool {
        !self.service.causes.is_empty()
    }

    /// Whether the only writes that would fail are those of new keys to a half-moved slot.
    pub(in crate::player::stage) fn is_only_migration_broken(&self) -> bool {
        self.is_down() && self.service.causes.iter().all(|it| it.reason == Reason::BrokenMigration)
    }

    /// Returns why no replica replaces this master, as a clause.
    pub(in crate::player::stage) fn obstacle(&self, master: usize) -> Option<String> {
        let all = self.accounts.lost_masters(self.timeline, self.lang);
        let name = self.name(master);
        let lost = all.into_iter().find(|lost| lost.masters.iter().any(|other| other == name))?;
        lost.causes.into_iter().next()
    }

    pub(super) fn explain_lost_master(&self, master: usize) -> String {
        let state = self.state_of(master);
        if self.shard_of(master).is_some_and(|shard| shard.nodes.len() == 1) {
            return tr!(
                self.lang,
                "{state}, and it has no replica.",
                "{state}，而且它没有从节点。"
            );
        }
        match self.obstacle(master) {
            Some(obstacle) => {
                tr!(self.lang, "{state}, and {obstacle}.", "{state}，而且 {obstacle}。")
            }
            None => tr!(
                self.lang,
                "{state}, and nothing can replace it.",
                "{state}，没有节点能自动接替它。"
            ),
        }
    }

    /// Returns the replicas of a lost master, if none replies. Its obstacle names them then.
    pub(super) fn silent_replicas_of_lost(&self, master: usize) -> Vec<HostId> {
        let nodes = self.shard_of(master).into_iter().flat_map(|shard| &shard.nodes);
        let replicas = Vec::from_iter(nodes.filter(|&&node| self.master_of(node) == Some(master)));
        if replicas.iter().any(|&&replica| self.is_responsive(replica)) {
            return Vec::new();
        }
        replicas.into_iter().map(|&replica| HostId::new(replica)).collect()
    }

    pub(super) fn explain_unserved(&self) -> Option<String> {
        let state = self.describe_causes(None)?;
        let Some(outage) = self.account.open_outage() else { return Some(self.sentence(&state)) };
        let time = about(outage.span.length());
        if self.is_only_migration_broken() {
            return Some(tr!(
                self.lang,
                "{state}. Keys that the slot has already are still served.",
                "{state}。槽里已有的键不受影响。"
            ));
        }
        Some(if self.service.unserved.len() < SLOTS {
            tr!(
                self.lang,
                "{state}. Some slots have been down for {time}.",
                "{state}。部分槽的写入已中断 {time}。"
            )
        } else {
            tr!(
                self.lang,
                "{state}. Writes have been down for {time}.",
                "{state}。写入已中断 {time}。"
            )
        })
    }

    pub(super) fn explain_restoration(&self) -> Option<String> {
        let outage = self.account.outages.last()?;
        let story = self.lang.scope(|| story(self.world, outage, &[]));
        let time = about(outage.span.length());
        Some(tr!(
            self.lang,
            "Writes succeeded again after {time}. Until then, {story}.",
            "{time} 之后恢复写入：此前 {story}。"
        ))
    }

    /// Returns the number of failovers in the outage of the latest one.
    fn failovers_in_outage(&self) -> usize {
        let outage = self.failover().and_then(|failover| failover.outage);
        1 + self.other_failovers().iter().filter(|other| other.outage == outage).count()
    }

    pub(super) fn explain_return(&self, victim: usize, winner: usize) -> String {
        let had_outage = self.failover().is_some_and(|failover| failover.outage.is_some());
        let count = self.failovers_in_outage();
        let victim = self.name(victim);
        let winner = self.name(winner);
        if had_outage && count > 1 {
            tr!(
                self.lang,
                "{count} masters were replaced. {victim} is back as a replica. {winner} remains \
                 the master.",
                "有 {count} 个主节点被接替。{victim} 回来了，成为从节点；{winner} 仍是主节点。"
            )
        } else {
            tr!(
                self.lang,
                "{victim} is back as a replica. {winner} remains the master.",
                "{victim} 回来了，成为从节点；{winner} 仍是主节点。"
            )
        }
    }

    pub(super) fn explain_recovery(&self, victim: usize, winner: usize) -> String {
        let Some(failover) = self.failover() else { return String::new() };
        let count = self.failovers_in_outage();
        let victim = self.name(victim);
        let winner = self.name(winner);
        let took = failover.last_phase_end().since(failover.began);
        match failover.outage {
            Some(outage) if count > 1 => {
                let time = about(outage.length());
                tr!(
                    self.lang,
                    "{count} failovers, the last from {victim} to {winner}. Writes succeeded again \
                     after {time}.",
                    "发生了 {count} 次故障转移，最后一次由 {winner} 接替 {victim}。{time} \
                     之后恢复写入。"
                )
            }
            // The outage would not tell how long the clients have suffered.
            Some(_) if self.stuck_client().is_some() => {
                let time = about(took);
                tr!(
                    self.lang,
                    "{winner} took over from {victim}, {time} after the trouble began.",
                    "故障出现 {time} 后，{winner} 接替了 {victim}。"
                )
            }
            Some(outage) => {
                let time = about(outage.length());
                tr!(
                    self.lang,
                    "{winner} took over from {victim}. Writes succeeded again after {time}.",
                    "{winner} 接替了 {victim}。{time} 之后恢复写入。"
                )
            }
            None if took == Dur::ZERO => tr!(
                self.lang,
                "{winner} took over from {victim} at once. There was no outage.",
                "{winner} 立即接替了 {victim}。服务没有中断。"
            ),
            None => {
                let time = about(took);
                tr!(
                    self.lang,
                    "{winner} took over from {victim} in {time}. There was no outage.",
                    "{winner} 接替了 {victim}，用时 {time}。服务没有中断。"
                )
            }
        }
    }

    pub(super) fn explain_two_masters(&self) -> String {
        let rivals = &self.service.rivals;
        let end = if rivals.iter().any(|rival| self.is_out_of_reach(rival.index())) {
            localized("the network heals", "网络恢复")
        } else if self.is_cluster() {
            localized("the older one learns of the newer epoch", "旧的主节点得知更新的纪元")
        } else if self.world.plan.has_sentinels() {
            localized("a sentinel makes the older one a replica", "哨兵把旧的主节点降为从节点")
        } else {
            localized("somebody makes one of them a replica", "有人把其中一个改为从节点")
        };
        let masters = self.listed(rivals);
        tr!(
            self.lang,
            "{masters} accept writes to the same keys, until {end}.",
            "{masters} 同时接受对同一批键的写入，直到{end}。"
        )
    }

    /// Whether a master cannot learn that it has been replaced.
    fn is_out_of_reach(&self, master: usize) -> bool {
        let mut others = self.voting_nodes().into_iter().filter(|&voter| voter != master);
        self.is_cut_off(master) || others.all(|voter| self.is_cut(voter, master))
    }

    /// Describes the trouble that the sentence about the situation leaves out.
    pub(super) fn further_trouble(&self) -> Vec<String> {
        let mut sentences = Vec::from_iter(self.background());
        if !matches!(self.situation(), Situation::Unserved | Situation::NoMajority { .. }) {
            let causes = self.describe_causes(self.situation().victim());
            sentences.extend(causes.map(|clause| self.sentence(&clause)));
        }
        sentences
            .extend(self.explain_stranded_clients().or_else(|| self.explain_stopped_cluster()));
        sentences.extend(self.explain_partial_coverage());
        if self.service.has_two_masters() && self.situation() != Situation::TwoMasters {
            sentences.push(self.explain_two_masters());
        }
        sentences.extend(self.explain_needless_failover());
        sentences.extend(self.explain_fresh_master());
        sentences
    }

    /// Says why no failover comes to clients that are cut off from working masters.
    fn explain_stranded_clients(&self) -> Option<String> {
        let pairs = &self.service.cut_pairs;
        if self.situation() != Situation::Unserved || pairs.is_empty() {
            return None;
        }
        let clients = BTreeSet::from_iter(pairs.iter().map(|(client, _)| *client));
        let is_refused = |cause: &Cause| {
            cause.reason == Reason::Refuses(Refusal::ClusterDown)
                && self.is_cut_off(cause.master.index())
        };
        let is_replaced =
            |node: &HostId| self.is_cut_off(node.index()) && self.successor(node.index()).is_some();
        let replaced = BTreeSet::from_iter(self.world.node_hosts().filter(is_replaced));
        let clients = self.listed(&clients);
        Some(if !replaced.is_empty() {
            tr!(
                self.lang,
                "The other side has replaced {}, but {clients} cannot get there.",
                "另一侧已经接替了 {}，但 {clients} 连不过去。",
                self.listed(&replaced)
            )
        } else if self.service.causes.iter().any(is_refused) {
            tr!(
                self.lang,
                "The masters near {clients} are a minority, and refuse writes until the network \
                 heals.",
                "{clients} 所在一侧的主节点是少数派，拒绝写入，只能等网络恢复。"
            )
        } else {
            tr!(
                self.lang,
                "No failover will help {clients}, because the other nodes see no fault there.",
                "其他节点看不出问题，所以不会有故障转移，{clients} 只能等网络恢复。"
            )
        })
    }

    /// Says why masters without a fault refuse writes, unless a failover will end that.
    fn explain_stopped_cluster(&self) -> Option<String> {
        let stopped = Reason::Refuses(Refusal::ClusterDown);
        let causes = self.service.causes.iter().filter(|cause| cause.reason == stopped);
        let masters = BTreeSet::from_iter(causes.map(|cause| cause.master));
        if masters.is_empty() || self.service.absent_masters().is_empty() {
            return None;
        }
        let refuse = self.with_verb(&masters, "refuses", "refuse");
        match self.situation() {
            Situation::NoMajority { .. } => Some(tr!(
                self.lang,
                "Without a majority, {refuse} writes too.",
                "凑不成多数，{refuse} 也拒绝写入。"
            )),
            Situation::ShardLost(_) | Situation::Unserved => Some(tr!(
                self.lang,
                "While a slot has no working master, {refuse} writes too.",
                "只要有槽没有可用的主节点，{refuse} 也拒绝写入。"
            )),
            _ => None,
        }
    }

    /// Names the masters that go on although another is lost, because a setting lets them.
    fn explain_partial_coverage(&self) -> Option<String> {
        let is_tolerant = |master: &HostId| {
            self.world.server(*master).is_some_and(|it| !it.conf.cluster_require_full_coverage)
        };
        let masters = BTreeSet::from_iter(self.service.writers.iter().copied().filter(is_tolerant));
        if !self.is_stuck() || !self.is_cluster() || masters.is_empty() {
            return None;
        }
        Some(tr!(
            self.lang,
            "With cluster-require-full-coverage no, {} writes.",
            "{} 的 cluster-require-full-coverage 为 no，所以仍然接受写入。",
            self.with_verb(&masters, "still accepts", "still accept")
        ))
    }

    /// Says what a master that has just started is waiting for.
    fn explain_fresh_master(&self) -> Option<String> {
        if self.situation() != Situation::Unserved {
            return None;
        }
        let is_fresh = |master: &HostId| {
            let now = self.world.hosts[*master].clock.read(self.now());
            self.world.bus(*master).is_some_and(|bus| bus.has_just_started(now.into()))
        };
        let fresh = self.service.causes.iter().map(|cause| cause.master).find(is_fresh)?;
        let master = self.name(fresh.index());
        Some(tr!(
            self.lang,
            "{master} has just started, and waits 2 s in case it has been replaced meanwhile.",
            "{master} 刚刚启动，要先等 2 秒，以防自己已经被接替。"
        ))
    }

    /// Says why a master was replaced that still runs, and that most nodes can reach.
    fn explain_needless_failover(&self) -> Option<String> {
        let failover = self.failover().filter(|it| it.winner.is_some() && !it.is_manual)?;
        let victim = failover.victim;
        if !self.is_responsive(victim) || self.is_cut_off(victim) {
            return None;
        }
        let apart = self.nodes_apart_from(victim);
        let is_slow = self.world.net.slow.keys().any(|(sender, _)| sender.index() == victim);
        let master = self.name(victim);
        Some(if !apart.is_empty() {
            let others = self.listed(&apart);
            tr!(
                self.lang,
                "{master} runs, but {others} cannot reach it, which was enough for a failover.",
                "{master} 仍在运行，但 {others} 连不上它，这就足以触发故障转移。"
            )
        } else if is_slow && self.is_master(victim) {
            tr!(
                self.lang,
                "{master} was given up because its network is slow, and does not know that yet.",
                "{master} 因为网络太慢被判定为下线，而它自己还不知道。"
            )
        } else if is_slow {
            tr!(
                self.lang,
                "{master} runs, but its network is so slow that it counted as failed.",
                "{master} 仍在运行，但它的网络太慢，所以被判定为下线。"
            )
        } else {
            return None;
        })
    }
}
