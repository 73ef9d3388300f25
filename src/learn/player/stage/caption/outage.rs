//! The captions that quote the account of the service.

use crate::player::stage::Scene;
use analysis::{LostMaster, Obstacle, story};
use engine::base::{Id, localized, tr};
use engine::service::Reason;
use engine::trace::FailoverKind;

impl Scene<'_> {
    /// Whether a slot that has had a master is not served.
    pub(in crate::player::stage) fn is_down(&self) -> bool {
        !self.service.causes.is_empty()
    }

    /// Whether the only writes that would fail are those of new keys to a half-moved slot.
    pub(in crate::player::stage) fn is_only_migration_broken(&self) -> bool {
        self.is_down() && self.service.causes.iter().all(|it| it.reason == Reason::BrokenMigration)
    }

    /// Returns the first reason why no replica replaces this master.
    pub(in crate::player::stage) fn obstacle(&self, master: usize) -> Option<Obstacle> {
        self.lost_master(master)?.obstacles().into_iter().next()
    }

    fn lost_master(&self, master: usize) -> Option<LostMaster> {
        self.accounts.lost_master(self.timeline, self.name(master))
    }

    /// `state` says what is wrong with the master.
    pub(super) fn explain_lost_master(&self, master: usize, state: &str) -> String {
        match self.lost_master(master).and_then(|lost| lost.reasons().into_iter().next()) {
            Some(obstacle) => tr!("{state}, and {obstacle}.", "{state}，而且 {obstacle}。"),
            None => tr!("{state}.", "{state}。"),
        }
    }

    pub(super) fn explain_restoration(&self) -> Option<String> {
        let outage = self.availability.outages.last()?;
        let story = story(self.world, outage);
        let time = outage.span.length().rounded();
        Some(tr!(
            "Writes succeeded again after {time}, in which {story}.",
            "{time} 之后恢复写入：此前 {story}。"
        ))
    }

    pub(super) fn explain_return(&self, victim: usize, winner: usize) -> String {
        let victim = self.name(victim);
        let winner = self.name(winner);
        tr!(
            "{victim} is back as a replica, and {winner} remains the master.",
            "{victim} 回来了，成为从节点；{winner} 仍是主节点。"
        )
    }

    pub(super) fn explain_recovery(&self, victim: usize, winner: usize) -> Option<String> {
        let failover = self.failover()?;
        let [victim, winner] = [victim, winner].map(|node| self.name(node));
        let change = tr!("{winner} took over from {victim}", "{winner} 接替了 {victim}");
        Some(match failover.outage.map(|outage| outage.length().rounded()) {
            // The outage would not tell how long a stuck client has suffered.
            Some(_) if self.stuck_client().is_some() => self.sentence(&change),
            Some(time) => {
                tr!("{change}, after an outage of {time}.", "{change}，服务中断了 {time}。")
            }
            None if self.has_outage_between(failover.began, failover.promoted) => {
                self.sentence(&change)
            }
            None => tr!("{change}, with no outage.", "{change}，服务没有中断。"),
        })
    }

    /// Says what a failover with FORCE or TAKEOVER has skipped.
    pub(super) fn explain_shortcut(&self) -> Option<String> {
        let failover = self.failover()?;
        let victim = self.name(failover.victim);
        match failover.kind? {
            FailoverKind::Takeover => Some(tr!(
                "TAKEOVER asks for no votes and does not wait for {victim}, so it can lose writes.",
                "TAKEOVER 不经过投票，也不等 {victim}，所以可能丢失写入。"
            )),
            FailoverKind::Forced => Some(tr!(
                "FORCE does not wait for {victim}, so it can lose writes.",
                "FORCE 不等 {victim}，所以可能丢失写入。"
            )),
            FailoverKind::Automatic | FailoverKind::Manual => None,
        }
    }

    pub(super) fn explain_two_masters(&self) -> String {
        let end = if self.service.rivals.iter().any(|rival| self.is_out_of_reach(rival.index())) {
            localized("the network heals", "网络恢复")
        } else if self.is_cluster() {
            localized("the older one learns of the newer epoch", "旧的主节点得知更新的纪元")
        } else if self.world.plan.has_sentinels() {
            localized("a sentinel makes the older one a replica", "哨兵把旧的主节点降为从节点")
        } else {
            localized("somebody makes one of them a replica", "有人把其中一个改为从节点")
        };
        let masters = self.listed(&self.service.rivals);
        tr!(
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
