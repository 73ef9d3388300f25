//! The captions that quote the account of the service.

use super::Scene;
use crate::base::{Id, Localized, localized};
use crate::explain::outage::story;
use crate::explain::summary::abbreviated_names;
use crate::player::text::about;
use crate::service::{Cause, Reason, Refusal};
use crate::trace::HostId;

impl Scene<'_> {
    /// Whether a slot that has had a master is not served.
    pub(super) fn is_down(&self) -> bool {
        !self.service.causes.is_empty()
    }

    /// Returns why no replica replaces this master, as a clause.
    pub(super) fn obstacle(&self, master: usize) -> Option<String> {
        let all = self.accounts.lost_masters(self.timeline, self.lang);
        let name = self.name(master);
        let lost = all.into_iter().find(|lost| lost.masters.iter().any(|other| other == name))?;
        lost.causes.into_iter().next()
    }

    pub(super) fn explain_lost_master(&self, master: usize) -> String {
        let own = self.service.causes.iter().find(|cause| cause.master.index() == master);
        let down = Cause { reason: Reason::Down, master: HostId::new(master) };
        let state = self.describe_cause(own.copied().unwrap_or(down));
        let Some(obstacle) = self.obstacle(master) else {
            let text = localized("{0}, and nothing can replace it.", "{0}，没有节点能自动接替它。");
            return self.localize(text, &[&state]);
        };
        self.localize(localized("{0}, and {1}.", "{0}，而且 {1}。"), &[&state, &obstacle])
    }

    pub(super) fn explain_unserved(&self) -> String {
        // The first cause is the least likely to follow from another.
        let Some(&cause) = self.service.causes.first() else { return String::new() };
        let state = self.describe_cause(cause);
        let Some(outage) = self.account.open_outage() else {
            return self.localize(localized("{0}.", "{0}。"), &[&state]);
        };
        let text = localized("{0}. Writes have been down for {1}.", "{0}。写入已中断 {1}。");
        self.localize(text, &[&state, &about(outage.span.length())])
    }

    pub(super) fn explain_restoration(&self) -> String {
        let Some(outage) = self.account.outages.last() else { return String::new() };
        let story = self.lang.scope(|| story(self.world, outage, &[]));
        let text =
            localized("Writes succeeded again after {0}: {1}.", "{0} 之后恢复写入：此前 {1}。");
        self.localize(text, &[&about(outage.span.length()), &story])
    }

    pub(super) fn explain_recovery(&self, victim: usize, winner: usize) -> String {
        let Some(failover) = &self.failover else { return String::new() };
        let (text, time) = match failover.outage {
            Some(outage) => {
                let text = localized(
                    "{1} took over from {0}. Writes succeeded again after {2}.",
                    "{1} 接替了 {0}。{2} 之后恢复写入。",
                );
                (text, outage.length())
            }
            None => {
                let text = localized(
                    "{1} took over from {0} in {2}. There was no outage.",
                    "{1} 接替了 {0}，用时 {2}。服务没有中断。",
                );
                (text, failover.last_phase_end().since(failover.began))
            }
        };
        self.localize(text, &[&self.name(victim), &self.name(winner), &about(time)])
    }

    pub(super) fn explain_two_masters(&self) -> String {
        let names = Vec::from_iter(self.service.rivals.iter().map(|host| self.name(host.index())));
        let text = localized(
            "{0} accept writes to the same keys. Only one master's writes can be kept.",
            "{0} 同时接受对同一批键的写入，最终只有一个主节点的写入能保留。",
        );
        self.localize(text, &[&self.lang.scope(|| abbreviated_names(&names))])
    }

    /// Says what is wrong with a master at present, as a clause that begins with its name.
    fn describe_cause(&self, cause: Cause) -> String {
        let text = match cause.reason {
            Reason::Down => localized("{0} is down", "{0} 宕机了"),
            Reason::Frozen => localized("{0} is frozen", "{0} 被暂停了"),
            Reason::Busy => localized("{0} is blocked by slow work", "{0} 被耗时的操作阻塞了"),
            Reason::CutOff if self.service.clients.is_empty() => {
                localized("{0} is cut off", "{0} 的网络不通")
            }
            Reason::CutOff => {
                localized("{0} is cut off from a client", "{0} 与客户端之间的网络不通")
            }
            Reason::Resigned => localized(
                "{0} has given up its keys, and no other master has them",
                "{0} 不再负责它的键，也没有别的主节点接手",
            ),
            Reason::Paused => localized("{0} has paused writes", "{0} 暂停了写入"),
            Reason::BrokenMigration => localized(
                "{0} sends new keys to a node that does not take them",
                "{0} 把新的键转给了不接收它们的节点",
            ),
            Reason::Refuses(refusal) => describe_refusal(refusal),
            Reason::Unannounced => localized(
                "{0} is a master, but no sentinel in reach names it",
                "{0} 是主节点，但连得上的哨兵都没有指向它",
            ),
        };
        self.localize(text, &[&self.name(cause.master.index())])
    }
}

fn describe_refusal(refusal: Refusal) -> Localized {
    match refusal {
        Refusal::OutOfMemory => localized(
            "{0} refuses writes, because its memory is full (OOM)",
            "{0} 拒绝写入，因为内存已满（OOM）",
        ),
        Refusal::DiskError => localized(
            "{0} refuses writes, because it cannot save to disk (MISCONF)",
            "{0} 拒绝写入，因为数据存不到磁盘上（MISCONF）",
        ),
        Refusal::TooFewReplicas => localized(
            "{0} refuses writes, because it has too few replicas (NOREPLICAS)",
            "{0} 拒绝写入，因为从节点不够（NOREPLICAS）",
        ),
        Refusal::Loading => localized(
            "{0} refuses writes while it loads its data (LOADING)",
            "{0} 正在加载数据，拒绝写入（LOADING）",
        ),
        Refusal::ClusterDown => localized(
            "{0} refuses writes, because it considers the cluster down (CLUSTERDOWN)",
            "{0} 拒绝写入，因为它认为集群不可用（CLUSTERDOWN）",
        ),
        Refusal::Other => localized("{0} replies to writes with an error", "{0} 对写入返回错误"),
    }
}
