//! The sentences of a caption that say what lies behind a trouble, or what will end it.

use crate::player::stage::{Scene, Situation};
use analysis::EventKind;
use engine::base::{Dur, Id, tr};
use engine::service::{Cause, Reason, Refusal};
use engine::trace::{CantFailover, HostId};

impl Scene<'_> {
    pub(super) fn background(&self) -> Option<String> {
        match self.situation() {
            Situation::Unserved => self.service.causes.iter().find_map(|it| self.behind(*it)),
            Situation::Failed(master) if self.is_cluster() => {
                let replica = self.name(self.defeated_replica(master)?);
                Some(tr!(
                    "{replica} got too few votes, and tries again four node timeouts after its \
                     last attempt.",
                    "{replica} 得票不够，要在上次尝试的四倍节点超时之后才会重试。"
                ))
            }
            Situation::Failed(_) => {
                let why = self.latest_abort()?;
                Some(tr!(
                    "They {why}, and try again after twice the failover-timeout.",
                    "哨兵{why}，要等两倍的 failover-timeout 才会重试。"
                ))
            }
            _ => None,
        }
    }

    fn behind(&self, Cause { reason, master }: Cause) -> Option<String> {
        match reason {
            Reason::Paused => {
                let time = self.rest_of_pause(master)?.rounded();
                Some(tr!("The pause ends in at most {time}.", "暂停最多还会持续 {time}。"))
            }
            Reason::Resigned => {
                let is_still_named = !self.watchers_of(master.index()).is_empty();
                if !is_still_named || self.failover().is_some() {
                    return None;
                }
                // The sentinels still name a master that has become a replica.
                Some(tr!(
                    "The sentinels give it down-after-milliseconds plus 20 s to become a \
                     master again.",
                    "哨兵要等 down-after-milliseconds 再加 20 秒，才会认为它下线。"
                ))
            }
            Reason::Refuses(Refusal::ClusterDown) => {
                let count = self.world.bus(master)?.owners.unowned();
                if count == 0 {
                    return None;
                }
                let master = self.name(master.index());
                let slots = match count {
                    1 => tr!("1 slot", "1 个槽"),
                    _ => tr!("{count} slots", "{count} 个槽"),
                };
                Some(tr!(
                    "{master} knows no owner of {slots}, and waits until every slot has one.",
                    "在 {master} 看来有 {slots} 没有主节点，它要等所有槽都分配好。"
                ))
            }
            Reason::BrokenMigration => self.missing_import(master),
            _ => None,
        }
    }

    fn missing_import(&self, source: HostId) -> Option<String> {
        for (&slot, &id) in &self.world.bus(source)?.migrating_to {
            let target = self.world.names.owner(id)?;
            if !self.world.bus(target)?.importing_from.contains_key(&slot) {
                let [source, target] = [source, target].map(|host| self.name(host.index()));
                return Some(tr!(
                    "Slot {slot} is MIGRATING on {source} but not IMPORTING on {target}, which \
                     turns away the clients that ASK sends there.",
                    "槽 {slot} 在 {source} 上是 MIGRATING，在 {target} 上却不是 IMPORTING，\
                     客户端按 ASK 找过去也会被拒绝。"
                ));
            }
        }
        None
    }

    fn rest_of_pause(&self, master: HostId) -> Option<Dur> {
        let end_ms = self.world.server(master)?.paused_until_ms()?;
        let now_ms = self.world.hosts[master].clock.read(self.now()).ms();
        // A pause without an end has the largest number.
        end_ms.checked_sub(now_ms)?.checked_mul(1000).map(Dur)
    }

    fn defeated_replica(&self, master: usize) -> Option<usize> {
        self.shard_of(master)?.nodes.iter().copied().find(|&node| {
            let bus = self.world.bus(HostId::new(node));
            bus.is_some_and(|bus| bus.election.cant == Some(CantFailover::Expired))
        })
    }

    fn latest_abort(&self) -> Option<String> {
        let failover = self.failover()?;
        for event in self.events_about(failover.victim, failover.began, self.now()).iter().rev() {
            match event.kind {
                EventKind::FindsNoReplica => {
                    return Some(tr!("found no suitable replica", "没有找到合适的从节点"));
                }
                EventKind::LosesElection => {
                    return Some(tr!("elected no leader", "没有选出领头哨兵"));
                }
                _ => {}
            }
        }
        None
    }
}
