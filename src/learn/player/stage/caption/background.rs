//! The sentences of a caption that say what lies behind a trouble, or what will end it.

use crate::base::{Dur, Id, tr};
use crate::learn::player::stage::{Scene, Situation};
use crate::learn::player::text::about;
use crate::service::{Cause, Reason, Refusal};
use crate::trace::{CantFailover, Fact, HostId, sentinel::Kind};

enum Background {
    PauseEndsWithin(Dur),
    /// Sentinels still name a master that has become a replica.
    SentinelsWait,
    UnownedSlots {
        master: HostId,
        count: u16,
    },
    NotImporting {
        slot: u16,
        source: HostId,
        target: HostId,
    },
    LostElection {
        replica: usize,
    },
    AbortedAttempt(AbortReason),
}

enum AbortReason {
    NoReplica,
    NoLeader,
}

impl Scene<'_> {
    pub(super) fn background(&self) -> Option<String> {
        let background = match self.situation() {
            Situation::Unserved => self.service.causes.iter().find_map(|it| self.behind(*it))?,
            Situation::Failed(master) if self.is_cluster() => {
                Background::LostElection { replica: self.defeated_replica(master)? }
            }
            Situation::Failed(_) => Background::AbortedAttempt(self.latest_abort()?),
            _ => return None,
        };
        Some(self.describe_background(background))
    }

    fn behind(&self, Cause { reason, master }: Cause) -> Option<Background> {
        match reason {
            Reason::Paused => self.rest_of_pause(master).map(Background::PauseEndsWithin),
            Reason::Resigned => {
                let is_still_named = !self.watchers_of(master.index()).is_empty();
                (is_still_named && self.failover().is_none()).then_some(Background::SentinelsWait)
            }
            Reason::Refuses(Refusal::ClusterDown) => {
                let count = self.world.bus(master)?.owners.unowned();
                (count > 0).then_some(Background::UnownedSlots { master, count })
            }
            Reason::BrokenMigration => self.missing_import(master),
            _ => None,
        }
    }

    fn missing_import(&self, source: HostId) -> Option<Background> {
        for (&slot, &id) in &self.world.bus(source)?.migrating_to {
            let target = self.world.names.owner(id)?;
            if !self.world.bus(target)?.importing_from.contains_key(&slot) {
                return Some(Background::NotImporting { slot, source, target });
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

    fn latest_abort(&self) -> Option<AbortReason> {
        for event in self.events_since(self.failover()?.began).iter().rev() {
            let Fact::Sentinel(logged) = &event.fact else { continue };
            match logged.event {
                Kind::AbortNoGoodSlave => return Some(AbortReason::NoReplica),
                Kind::AbortNotElected => return Some(AbortReason::NoLeader),
                _ => {}
            }
        }
        None
    }

    fn describe_background(&self, background: Background) -> String {
        match background {
            Background::PauseEndsWithin(time) => {
                let time = about(time);
                tr!(self.lang, "The pause ends in at most {time}.", "暂停最多还会持续 {time}。")
            }
            Background::SentinelsWait => tr!(
                self.lang,
                "The sentinels give it down-after-milliseconds plus 20 s to become a master again.",
                "哨兵要等 down-after-milliseconds 再加 20 秒，才会认为它下线。"
            ),
            Background::UnownedSlots { master, count } => {
                let master = self.name(master.index());
                let slots = match count {
                    1 => tr!(self.lang, "1 slot", "1 个槽"),
                    _ => tr!(self.lang, "{count} slots", "{count} 个槽"),
                };
                tr!(
                    self.lang,
                    "{master} knows no owner of {slots}, and waits until every slot has one.",
                    "在 {master} 看来有 {slots} 没有主节点，它要等所有槽都分配好。"
                )
            }
            Background::NotImporting { slot, source, target } => {
                let [source, target] = [source, target].map(|host| self.name(host.index()));
                tr!(
                    self.lang,
                    "Slot {slot} is MIGRATING on {source} but not IMPORTING on {target}, which \
                     turns away the clients that ASK sends there.",
                    "槽 {slot} 在 {source} 上是 MIGRATING，在 {target} 上却不是 IMPORTING，\
                     客户端按 ASK 找过去也会被拒绝。"
                )
            }
            Background::LostElection { replica } => {
                let replica = self.name(replica);
                tr!(
                    self.lang,
                    "{replica} got too few votes, and tries again four node timeouts after its \
                     last attempt.",
                    "{replica} 得票不够，要在上次尝试的四倍节点超时之后才会重试。"
                )
            }
            Background::AbortedAttempt(reason) => {
                let why = match reason {
                    AbortReason::NoReplica => {
                        tr!(self.lang, "found no suitable replica", "没有找到合适的从节点")
                    }
                    AbortReason::NoLeader => {
                        tr!(self.lang, "elected no leader", "没有选出领头哨兵")
                    }
                };
                tr!(
                    self.lang,
                    "They {why}, and try again after twice the failover-timeout.",
                    "哨兵{why}，要等两倍的 failover-timeout 才会重试。"
                )
            }
        }
    }
}
