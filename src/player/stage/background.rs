//! The sentences of a caption that say what lies behind a trouble, or what will end it.

use super::{Scene, Situation};
use crate::base::{Dur, Id, tr};
use crate::player::text::about;
use crate::service::{Cause, Reason, Refusal};
use crate::trace::{Fact, HostId, sentinel::Kind};

impl Scene<'_> {
    pub(super) fn background(&self) -> Option<String> {
        let of_situation = match self.situation {
            Situation::Unserved => self.service.causes.iter().find_map(|it| self.behind(*it)),
            Situation::ShardLost(master) => self.explain_unreachable_voters(master),
            Situation::Failed(_) => self.explain_wait_after_attempt(),
            Situation::Recovered { victim, .. } => self.explain_stranger(victim),
            Situation::BadLink(from, to) => {
                self.explain_lone_suspicion(from).or_else(|| self.explain_lone_suspicion(to))
            }
            _ => None,
        };
        of_situation.or_else(|| self.explain_full_disk())
    }

    fn behind(&self, Cause { reason, master }: Cause) -> Option<String> {
        match reason {
            Reason::Paused => self.explain_pause(master),
            Reason::Resigned => self.explain_patient_sentinels(master.index()),
            Reason::Refuses(Refusal::ClusterDown) => self.explain_unowned_slots(master),
            Reason::Refuses(Refusal::TooFewReplicas) => self.explain_absent_replica(master.index()),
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
        if self.watchers_of(master).is_empty() || self.failover.is_some() {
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

    fn explain_absent_replica(&self, master: usize) -> Option<String> {
        let mut replicas = self.shard_of(master)?.nodes.iter().filter(|&&node| node != master);
        let state = replicas.find_map(|&replica| self.absence_of(replica))?;
        Some(tr!(self.lang, "Its replica {state}.", "它的从节点 {state}。"))
    }

    /// Names the running masters whose votes a replica cannot ask for.
    fn explain_unreachable_voters(&self, master: usize) -> Option<String> {
        let mut nodes = self.shard_of(master)?.nodes.iter().copied();
        let replica = nodes.find(|&node| node != master && self.is_responsive(node))?;
        let voters = self.voting_nodes();
        let mut apart = self.nodes_apart_from(replica);
        apart.retain(|node| node.index() != master && voters.contains(&node.index()));
        if apart.is_empty() {
            return None;
        }
        let replica = self.name(replica);
        let apart = self.listed(&apart);
        Some(tr!(
            self.lang,
            "Its replica {replica} cannot reach {apart}.",
            "它的从节点 {replica} 连不上 {apart}。"
        ))
    }

    /// Says why nothing follows if a single sentinel finds a master down.
    fn explain_lone_suspicion(&self, master: usize) -> Option<String> {
        let mut watchers = self.watchers_of(master);
        watchers.retain(|(_, group)| group.master.s_down);
        let [(sentinel, group)] = &watchers[..] else { return None };
        let quorum = group.quorum;
        if quorum <= 1 {
            return None;
        }
        let sentinel = self.name(*sentinel);
        let master = self.name(master);
        Some(tr!(
            self.lang,
            "Only {sentinel} finds {master} down, and a failover needs a quorum of {quorum}.",
            "只有 {sentinel} 认为 {master} 下线，而故障转移需要 {quorum} 个哨兵同意。"
        ))
    }

    fn explain_wait_after_attempt(&self) -> Option<String> {
        let mut events = self.events_since(self.failover.as_ref()?.began).iter().rev();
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

    /// Says that a replaced master has come back without its files.
    fn explain_stranger(&self, node: usize) -> Option<String> {
        if self.world.bus(HostId::new(node))?.nodes.len() > 1 {
            return None;
        }
        let node = self.name(node);
        Some(tr!(
            self.lang,
            "{node} is back, but knows no other node. It needs CLUSTER MEET and REPLICATE.",
            "{node} 回来了，但不认识其他节点，需要执行 CLUSTER MEET 和 REPLICATE。"
        ))
    }

    fn explain_full_disk(&self) -> Option<String> {
        let node = self.world.node_hosts().find(|&node| self.world.hosts[node].disk_full)?;
        let node = self.name(node.index());
        Some(tr!(self.lang, "The disk of {node} is full.", "{node} 的磁盘满了。"))
    }
}
