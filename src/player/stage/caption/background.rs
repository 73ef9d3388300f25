//! The sentences of a caption that say what lies behind a trouble, or what will end it.

use crate::base::{Dur, Id, tr};
use crate::player::stage::{Scene, Situation};
use crate::player::text::about;
use crate::redis::bus::failover::Election;
use crate::service::{Cause, Reason, Refusal};
use crate::trace::{CantFailover, Fact, HostId, sentinel::Kind};

impl Scene<'_> {
    pub(super) fn background(&self) -> Option<String> {
        match self.situation() {
            Situation::Unserved => self.service.causes.iter().find_map(|it| self.behind(*it)),
            Situation::Failed(master) if self.is_cluster() => self.explain_lost_election(master),
            Situation::Failed(_) => self.explain_wait_after_attempt(),
            _ => None,
        }
    }

    fn behind(&self, Cause { reason, master }: Cause) -> Option<String> {
        match reason {
            Reason::Paused => self.explain_pause(master),
            Reason::Resigned => self.explain_patient_sentinels(master.index()),
            Reason::Refuses(Refusal::ClusterDown) => self.explain_unowned_slots(master),
            _ => None,
        }
    }

    fn explain_pause(&self, master: HostId) -> Option<String> {
        let end_ms = self.world.server(master)?.paused_until_ms()?;
        let now_ms = self.world.hosts[master].clock.read(self.now()).ms();
        let time = about(Dur::ms(end_ms.checked_sub(now_ms)?));
        Some(tr!(self.lang, "The pause ends in at most {time}.", "暂停最多还会持续 {time}。"))
    }

    /// Says why sentinels still name a master that has become a replica.
    fn explain_patient_sentinels(&self, master: usize) -> Option<String> {
        if self.watchers_of(master).is_empty() || self.failover().is_some() {
            return None;
        }
        Some(tr!(
            self.lang,
            "The sentinels give it down-after-milliseconds plus 20 s to become a master again.",
            "哨兵要等 down-after-milliseconds 再加 20 秒，才会认为它下线。"
        ))
    }

    fn explain_unowned_slots(&self, master: HostId) -> Option<String> {
        let slots = match self.world.bus(master)?.owners.unowned() {
            0 => return None,
            1 => tr!(self.lang, "1 slot", "1 个槽"),
            count => tr!(self.lang, "{count} slots", "{count} 个槽"),
        };
        let master = self.name(master.index());
        Some(tr!(
            self.lang,
            "{master} knows no owner of {slots}, and waits until every slot has one.",
            "在 {master} 看来有 {slots} 没有主节点，它要等所有槽都分配好。"
        ))
    }

    fn explain_lost_election(&self, master: usize) -> Option<String> {
        let has_lost = |election: &Election| election.cant == Some(CantFailover::Expired);
        let replica = self.shard_of(master)?.nodes.iter().find(|&&node| {
            self.world.bus(HostId::new(node)).is_some_and(|bus| has_lost(&bus.election))
        })?;
        let replica = self.name(*replica);
        Some(tr!(
            self.lang,
            "{replica} got too few votes, and tries again four node timeouts after its last attempt.",
            "{replica} 得票不够，要在上次尝试的四倍节点超时之后才会重试。"
        ))
    }

    fn explain_wait_after_attempt(&self) -> Option<String> {
        let mut events = self.events_since(self.failover()?.began).iter().rev();
        let why = events.find_map(|event| match &event.fact {
            Fact::Sentinel(logged) if logged.event == Kind::AbortNoGoodSlave => {
                Some(tr!(self.lang, "found no suitable replica", "没有找到合适的从节点"))
            }
            Fact::Sentinel(logged) if logged.event == Kind::AbortNotElected => {
                Some(tr!(self.lang, "elected no leader", "没有选出领头哨兵"))
            }
            _ => None,
        })?;
        Some(tr!(
            self.lang,
            "They {why}, and try again after twice the failover-timeout.",
            "哨兵{why}，要等两倍的 failover-timeout 才会重试。"
        ))
    }
}
