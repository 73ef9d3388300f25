//! The trouble that the sentence about the situation leaves out.

use std::collections::BTreeSet;

use crate::base::{Id, tr};
use crate::learn::player::stage::{Scene, Situation};
use crate::service::{Reason, Refusal};
use crate::trace::HostId;

type Hosts = BTreeSet<HostId>;

enum Complication {
    /// These clients are cut off from working masters.
    StrandedClients(Hosts, Stranding),
    /// These masters have no fault, but refuse writes because they are too few.
    StoppedByMinority(Hosts),
    /// These masters have no fault, but refuse writes because another one is lost.
    StoppedByCoverage(Hosts),
    /// These masters go on although another is lost, because a setting lets them.
    PartialCoverage(Hosts),
    /// This master was replaced although it runs, and most nodes can reach it.
    NeedlessFailover(usize, LinkTrouble),
    /// This master has just started, and does not serve yet.
    FreshMaster(HostId),
}

/// Why no failover helps clients that are cut off.
enum Stranding {
    ReplacedElsewhere(Hosts),
    WithMinority,
    Unnoticed,
}

enum LinkTrouble {
    CutFrom(Hosts),
    SlowAndStillMaster,
    Slow,
}

impl Scene<'_> {
    pub(super) fn further_trouble(&self) -> Option<String> {
        let complication = self
            .stranded_clients()
            .or_else(|| self.partial_coverage())
            .or_else(|| self.stopped_cluster())
            .or_else(|| self.needless_failover())
            .or_else(|| self.fresh_master());
        self.background().or_else(|| Some(self.describe_complication(complication?)))
    }

    fn stranded_clients(&self) -> Option<Complication> {
        let clients = Hosts::from_iter(self.service.cut_pairs.iter().map(|(client, _)| *client));
        if self.situation() != Situation::Unserved || clients.is_empty() {
            return None;
        }
        let is_replaced =
            |node: &HostId| self.is_cut_off(node.index()) && self.successor(node.index()).is_some();
        let replaced = Hosts::from_iter(self.world.node_hosts().filter(is_replaced));
        let why = if !replaced.is_empty() {
            Stranding::ReplacedElsewhere(replaced)
        } else if self.stopped_masters().iter().any(|master| self.is_cut_off(master.index())) {
            Stranding::WithMinority
        } else {
            Stranding::Unnoticed
        };
        Some(Complication::StrandedClients(clients, why))
    }

    /// Returns `None` if a failover will end the stop.
    fn stopped_cluster(&self) -> Option<Complication> {
        let masters = self.stopped_masters();
        if masters.is_empty() || self.service.absent_masters().is_empty() {
            return None;
        }
        match self.situation() {
            Situation::NoMajority(_) => Some(Complication::StoppedByMinority(masters)),
            Situation::ShardLost(_) | Situation::Unserved => {
                Some(Complication::StoppedByCoverage(masters))
            }
            _ => None,
        }
    }

    /// Returns the masters that answer CLUSTERDOWN.
    fn stopped_masters(&self) -> Hosts {
        let stopped = Reason::Refuses(Refusal::ClusterDown);
        let causes = self.service.causes.iter().filter(|cause| cause.reason == stopped);
        causes.map(|cause| cause.master).collect()
    }

    fn partial_coverage(&self) -> Option<Complication> {
        if !self.is_stuck() || !self.is_cluster() {
            return None;
        }
        let is_tolerant = |master: &HostId| {
            self.world.server(*master).is_some_and(|it| !it.conf.cluster_require_full_coverage)
        };
        let masters = Hosts::from_iter(self.service.writers.iter().copied().filter(is_tolerant));
        (!masters.is_empty()).then_some(Complication::PartialCoverage(masters))
    }

    fn needless_failover(&self) -> Option<Complication> {
        let victim = self.failover().filter(|it| it.winner.is_some() && !it.is_manual)?.victim;
        if !self.is_responsive(victim) || self.is_cut_off(victim) {
            return None;
        }
        let apart = self.nodes_apart_from(victim);
        if !apart.is_empty() {
            return Some(Complication::NeedlessFailover(victim, LinkTrouble::CutFrom(apart)));
        }
        let is_slow = self.world.net.slow.keys().any(|(sender, _)| sender.index() == victim);
        let trouble = if self.is_master(victim) {
            LinkTrouble::SlowAndStillMaster
        } else {
            LinkTrouble::Slow
        };
        is_slow.then_some(Complication::NeedlessFailover(victim, trouble))
    }

    fn fresh_master(&self) -> Option<Complication> {
        if self.situation() != Situation::Unserved {
            return None;
        }
        let cause = self.service.causes.iter().find(|cause| {
            let now = self.world.hosts[cause.master].clock.read(self.now());
            self.world.bus(cause.master).is_some_and(|bus| bus.has_just_started(now.into()))
        })?;
        Some(Complication::FreshMaster(cause.master))
    }

    fn describe_complication(&self, complication: Complication) -> String {
        match complication {
            Complication::StrandedClients(clients, why) => self.describe_stranding(&clients, why),
            Complication::StoppedByMinority(masters) => {
                let refuse = self.with_verb(&masters, "refuses", "refuse");
                tr!(
                    self.lang,
                    "Without a majority, {refuse} writes too.",
                    "凑不成多数，{refuse} 也拒绝写入。"
                )
            }
            Complication::StoppedByCoverage(masters) => {
                let refuse = self.with_verb(&masters, "refuses", "refuse");
                tr!(
                    self.lang,
                    "While a slot has no working master, {refuse} writes too.",
                    "只要有槽没有可用的主节点，{refuse} 也拒绝写入。"
                )
            }
            Complication::PartialCoverage(masters) => tr!(
                self.lang,
                "With cluster-require-full-coverage no, {} writes.",
                "{} 的 cluster-require-full-coverage 为 no，所以仍然接受写入。",
                self.with_verb(&masters, "still accepts", "still accept")
            ),
            Complication::NeedlessFailover(master, trouble) => {
                self.describe_link_trouble(self.name(master), trouble)
            }
            Complication::FreshMaster(master) => {
                let master = self.name(master.index());
                tr!(
                    self.lang,
                    "{master} has just started, and waits 2 s in case it has been replaced \
                     meanwhile.",
                    "{master} 刚刚启动，要先等 2 秒，以防自己已经被接替。"
                )
            }
        }
    }

    fn describe_stranding(&self, clients: &Hosts, why: Stranding) -> String {
        let clients = self.listed(clients);
        match why {
            Stranding::ReplacedElsewhere(replaced) => tr!(
                self.lang,
                "The other side has replaced {}, but {clients} cannot get there.",
                "另一侧已经接替了 {}，但 {clients} 连不过去。",
                self.listed(&replaced)
            ),
            Stranding::WithMinority => tr!(
                self.lang,
                "The masters near {clients} are a minority, and refuse writes until the network \
                 heals.",
                "{clients} 所在一侧的主节点是少数派，拒绝写入，只能等网络恢复。"
            ),
            Stranding::Unnoticed => tr!(
                self.lang,
                "No failover will help {clients}, because the other nodes see no fault there.",
                "其他节点看不出问题，所以不会有故障转移，{clients} 只能等网络恢复。"
            ),
        }
    }

    fn describe_link_trouble(&self, master: &str, trouble: LinkTrouble) -> String {
        match trouble {
            LinkTrouble::CutFrom(others) => {
                let others = self.listed(&others);
                tr!(
                    self.lang,
                    "{master} runs, but {others} cannot reach it, which was enough for a failover.",
                    "{master} 仍在运行，但 {others} 连不上它，这就足以触发故障转移。"
                )
            }
            LinkTrouble::SlowAndStillMaster => tr!(
                self.lang,
                "{master} was given up because its network is slow, and does not know that yet.",
                "{master} 因为网络太慢被判定为下线，而它自己还不知道。"
            ),
            LinkTrouble::Slow => tr!(
                self.lang,
                "{master} runs, but its network is so slow that it counted as failed.",
                "{master} 仍在运行，但它的网络太慢，所以被判定为下线。"
            ),
        }
    }
}
