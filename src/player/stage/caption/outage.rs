//! The captions that quote the account of the service.

use crate::base::{Dur, Id, localized, tr};
use crate::explain::outage::story;
use crate::player::stage::Scene;
use crate::player::text::about;
use crate::service::Reason;

/// Why a lost master is not replaced.
enum NoSuccessor {
    NoReplica,
    /// The reason, as a clause.
    Obstacle(String),
    Unexplained,
}

/// How the latest failover went.
enum Recovery {
    Several {
        count: usize,
        outage: Dur,
    },
    /// A client was stuck, so the outage would not tell how long it has suffered.
    WithStuckClient {
        took: Dur,
    },
    AfterOutage(Dur),
    Instant,
    WithoutOutage {
        took: Dur,
    },
}

/// What will end a time with two masters.
enum Arbiter {
    HealedNetwork,
    NewerEpoch,
    Sentinel,
    Operator,
}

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

    fn why_no_successor(&self, master: usize) -> NoSuccessor {
        if self.shard_of(master).is_some_and(|shard| shard.nodes.len() == 1) {
            return NoSuccessor::NoReplica;
        }
        self.obstacle(master).map_or(NoSuccessor::Unexplained, NoSuccessor::Obstacle)
    }

    pub(super) fn explain_lost_master(&self, master: usize) -> String {
        let state = self.state_of(master);
        match self.why_no_successor(master) {
            NoSuccessor::NoReplica => {
                tr!(self.lang, "{state}, and it has no replica.", "{state}，而且它没有从节点。")
            }
            NoSuccessor::Obstacle(obstacle) => {
                tr!(self.lang, "{state}, and {obstacle}.", "{state}，而且 {obstacle}。")
            }
            NoSuccessor::Unexplained => tr!(
                self.lang,
                "{state}, and nothing can replace it.",
                "{state}，没有节点能自动接替它。"
            ),
        }
    }

    pub(super) fn explain_restoration(&self) -> Option<String> {
        let outage = self.account.outages.last()?;
        let story = self.lang.scope(|| story(self.world, outage, &[]));
        let time = about(outage.span.length());
        Some(tr!(
            self.lang,
            "Writes succeeded again after {time}, in which {story}.",
            "{time} 之后恢复写入：此前 {story}。"
        ))
    }

    /// Returns the number of failovers in the outage of the latest one.
    fn failovers_in_outage(&self) -> usize {
        let outage = self.failover().and_then(|failover| failover.outage);
        1 + self.other_failovers().iter().filter(|other| other.outage == outage).count()
    }

    pub(super) fn explain_return(&self, victim: usize, winner: usize) -> String {
        let victim = self.name(victim);
        let winner = self.name(winner);

        tr!(
            self.lang,
            "{victim} is back as a replica, and {winner} remains the master.",
            "{victim} 回来了，成为从节点；{winner} 仍是主节点。"
        )
    }

    fn recovery(&self) -> Option<Recovery> {
        let failover = self.failover()?;
        let count = self.failovers_in_outage();
        let took = failover.last_phase_end().since(failover.began);
        Some(match failover.outage {
            Some(outage) if count > 1 => Recovery::Several { count, outage: outage.length() },
            Some(_) if self.stuck_client().is_some() => Recovery::WithStuckClient { took },
            Some(outage) => Recovery::AfterOutage(outage.length()),
            None if took == Dur::ZERO => Recovery::Instant,
            None => Recovery::WithoutOutage { took },
        })
    }

    pub(super) fn explain_recovery(&self, victim: usize, winner: usize) -> Option<String> {
        let victim = self.name(victim);
        let winner = self.name(winner);
        Some(match self.recovery()? {
            Recovery::Several { count, outage } => tr!(
                self.lang,
                "Writes succeeded again after {time} and {count} failovers, the last from \
                 {victim} to {winner}.",
                "经过 {count} 次故障转移（最后一次由 {winner} 接替 {victim}），{time} \
                 之后恢复写入。",
                time = about(outage)
            ),
            Recovery::WithStuckClient { took } => tr!(
                self.lang,
                "{winner} took over from {victim}, {time} after the trouble began.",
                "故障出现 {time} 后，{winner} 接替了 {victim}。",
                time = about(took)
            ),
            Recovery::AfterOutage(outage) => tr!(
                self.lang,
                "{winner} took over from {victim}, and writes succeeded again after {time}.",
                "{winner} 接替了 {victim}，{time} 之后恢复写入。",
                time = about(outage)
            ),
            Recovery::Instant => tr!(
                self.lang,
                "{winner} took over from {victim} at once, with no outage.",
                "{winner} 立即接替了 {victim}，服务没有中断。"
            ),
            Recovery::WithoutOutage { took } => tr!(
                self.lang,
                "{winner} took over from {victim} in {time}, with no outage.",
                "{winner} 接替了 {victim}，用时 {time}，服务没有中断。",
                time = about(took)
            ),
        })
    }

    fn arbiter(&self) -> Arbiter {
        if self.service.rivals.iter().any(|rival| self.is_out_of_reach(rival.index())) {
            Arbiter::HealedNetwork
        } else if self.is_cluster() {
            Arbiter::NewerEpoch
        } else if self.world.plan.has_sentinels() {
            Arbiter::Sentinel
        } else {
            Arbiter::Operator
        }
    }

    pub(super) fn explain_two_masters(&self) -> String {
        let end = match self.arbiter() {
            Arbiter::HealedNetwork => localized("the network heals", "网络恢复"),
            Arbiter::NewerEpoch => {
                localized("the older one learns of the newer epoch", "旧的主节点得知更新的纪元")
            }
            Arbiter::Sentinel => {
                localized("a sentinel makes the older one a replica", "哨兵把旧的主节点降为从节点")
            }
            Arbiter::Operator => {
                localized("somebody makes one of them a replica", "有人把其中一个改为从节点")
            }
        };
        let masters = self.listed(&self.service.rivals);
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
}
