//! The trouble that the sentence about the situation leaves out.

use std::collections::BTreeSet;

use crate::player::stage::{Scene, Situation};
use engine::base::{Id, tr};
use engine::service::{Reason, Refusal};
use engine::trace::HostId;

type Hosts = BTreeSet<HostId>;

impl Scene<'_> {
    pub(super) fn further_trouble(&self) -> Option<String> {
        self.background()
            .or_else(|| self.stranded_clients())
            .or_else(|| self.partial_coverage())
            .or_else(|| self.stopped_cluster())
            .or_else(|| self.needless_failover())
            .or_else(|| self.fresh_master())
    }

    /// Says why no failover helps clients that are cut off from working masters.
    fn stranded_clients(&self) -> Option<String> {
        let clients = Hosts::from_iter(self.service.cut_pairs.iter().map(|(client, _)| *client));
        if self.situation() != Situation::Unserved || clients.is_empty() {
            return None;
        }
        let is_replaced =
            |node: &HostId| self.is_cut_off(node.index()) && self.successor(node.index()).is_some();
        let replaced = Hosts::from_iter(self.world.node_hosts().filter(is_replaced));
        let clients = self.listed(&clients);
        Some(if !replaced.is_empty() {
            tr!(
                "The other side has replaced {}, but {clients} cannot get there.",
                "另一侧已经接替了 {}，但 {clients} 连不过去。",
                self.listed(&replaced)
            )
        } else if self.stopped_masters().iter().any(|master| self.is_cut_off(master.index())) {
            tr!(
                "The masters near {clients} are a minority, and refuse writes until the network \
                 heals.",
                "{clients} 所在一侧的主节点是少数派，拒绝写入，只能等网络恢复。"
            )
        } else {
            tr!(
                "No failover will help {clients}, because the other nodes see no fault there.",
                "其他节点看不出问题，所以不会有故障转移，{clients} 只能等网络恢复。"
            )
        })
    }

    /// Says why masters without a fault refuse writes, unless a failover will end that.
    fn stopped_cluster(&self) -> Option<String> {
        let masters = self.stopped_masters();
        if masters.is_empty() || self.service.absent_masters().is_empty() {
            return None;
        }
        let refuse = self.with_verb(&masters, "refuses", "refuse");
        match self.situation() {
            Situation::NoMajority(_) => Some(tr!(
                "Without a majority, {refuse} writes too.",
                "凑不成多数，{refuse} 也拒绝写入。"
            )),
            Situation::ShardLost(_) | Situation::Unserved => Some(tr!(
                "While a slot has no working master, {refuse} writes too.",
                "只要有槽没有可用的主节点，{refuse} 也拒绝写入。"
            )),
            _ => None,
        }
    }

    /// Returns the masters that answer CLUSTERDOWN.
    fn stopped_masters(&self) -> Hosts {
        let stopped = Reason::Refuses(Refusal::ClusterDown);
        let causes = self.service.causes.iter().filter(|cause| cause.reason == stopped);
        causes.map(|cause| cause.master).collect()
    }

    /// Names the masters that go on although another is lost, because a setting lets them.
    fn partial_coverage(&self) -> Option<String> {
        if !self.is_stuck() || !self.is_cluster() {
            return None;
        }
        let is_tolerant = |master: &HostId| {
            self.world.server(*master).is_some_and(|it| !it.conf.cluster_require_full_coverage)
        };
        let masters = Hosts::from_iter(self.service.writers.iter().copied().filter(is_tolerant));
        if masters.is_empty() {
            return None;
        }
        Some(tr!(
            "With cluster-require-full-coverage no, {} writes.",
            "{} 的 cluster-require-full-coverage 为 no，所以仍然接受写入。",
            self.with_verb(&masters, "still accepts", "still accept")
        ))
    }

    /// Describes a master that was replaced although it runs, and most nodes can reach it.
    fn needless_failover(&self) -> Option<String> {
        let victim = self.failover().filter(|it| it.winner.is_some() && !it.is_manual)?.victim;
        if !self.is_responsive(victim) || self.is_cut_off(victim) {
            return None;
        }
        let master = self.name(victim);
        let apart = self.nodes_apart_from(victim);
        if !apart.is_empty() {
            let others = self.listed(&apart);
            return Some(tr!(
                "{master} runs, but {others} cannot reach it, which was enough for a failover.",
                "{master} 仍在运行，但 {others} 连不上它，这就足以触发故障转移。"
            ));
        }
        let is_slow = self.world.net.slow.keys().any(|(sender, _)| sender.index() == victim);
        if !is_slow {
            return None;
        }
        Some(if self.is_master(victim) {
            tr!(
                "{master} was given up because its network is slow, and does not know that yet.",
                "{master} 因为网络太慢被判定为下线，而它自己还不知道。"
            )
        } else {
            tr!(
                "{master} runs, but its network is so slow that it counted as failed.",
                "{master} 仍在运行，但它的网络太慢，所以被判定为下线。"
            )
        })
    }

    /// Names a master that has just started, and does not serve yet.
    fn fresh_master(&self) -> Option<String> {
        if self.situation() != Situation::Unserved {
            return None;
        }
        let cause = self.service.causes.iter().find(|cause| {
            let now = self.world.hosts[cause.master].clock.read(self.now());
            self.world.bus(cause.master).is_some_and(|bus| bus.has_just_started(now.into()))
        })?;
        let master = self.name(cause.master.index());
        Some(tr!(
            "{master} has just started, and waits 2 s in case it has been replaced \
             meanwhile.",
            "{master} 刚刚启动，要先等 2 秒，以防自己已经被接替。"
        ))
    }
}
