//! The captions that quote the account of the service.

use std::collections::{BTreeMap, BTreeSet};

use super::{Scene, Situation};
use crate::base::{Id, Localized, localized};
use crate::explain::outage::{names, story};
use crate::player::text::about;
use crate::service::{Reason, Refusal};
use crate::slot::SLOTS;
use crate::trace::HostId;
use crate::world::probe::view::Process;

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
        let state = self.state_of(master);
        let Some(obstacle) = self.obstacle(master) else {
            let text = localized("{0}, and nothing can replace it.", "{0}，没有节点能自动接替它。");
            return self.localize(text, &[&state]);
        };
        self.localize(localized("{0}, and {1}.", "{0}，而且 {1}。"), &[&state, &obstacle])
    }

    pub(super) fn explain_unserved(&self) -> Option<String> {
        let state = self.describe_causes(None)?;
        let Some(outage) = self.account.open_outage() else { return Some(self.sentence(&state)) };
        let text = if self.service.unserved.len() < SLOTS {
            localized("{0}. Some slots have been down for {1}.", "{0}。部分槽的写入已中断 {1}。")
        } else {
            localized("{0}. Writes have been down for {1}.", "{0}。写入已中断 {1}。")
        };
        Some(self.localize(text, &[&state, &about(outage.span.length())]))
    }

    pub(super) fn explain_restoration(&self) -> Option<String> {
        let outage = self.account.outages.last()?;
        let story = self.lang.scope(|| story(self.world, outage, &[]));
        let text =
            localized("Writes succeeded again after {0}: {1}.", "{0} 之后恢复写入：此前 {1}。");
        Some(self.localize(text, &[&about(outage.span.length()), &story]))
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
        let text = localized(
            "{0} accept writes to the same keys. Only one master's writes can be kept.",
            "{0} 同时接受对同一批键的写入，最终只有一个主节点的写入能保留。",
        );
        self.localize(text, &[&self.listed(&self.service.rivals)])
    }

    /// Describes the trouble that the sentence about the situation leaves out.
    pub(super) fn further_trouble(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        if !matches!(self.situation, Situation::Unserved | Situation::NoMajority { .. }) {
            let causes = self.describe_causes(self.situation.victim());
            sentences.extend(causes.map(|clause| self.sentence(&clause)));
        }
        if self.service.has_two_masters() && self.situation != Situation::TwoMasters {
            sentences.push(self.explain_two_masters());
        }
        sentences
    }

    /// Says why slots are not served, in clauses. Leaves out the absence of the master `told`, and
    /// what only follows from an absence.
    pub(super) fn describe_causes(&self, told: Option<usize>) -> Option<String> {
        let has_absence = !self.service.absent_masters().is_empty();
        let told = told.filter(|&master| self.absence_of(master).is_some());
        let mut masters: BTreeMap<Reason, BTreeSet<HostId>> = BTreeMap::new();
        for cause in &self.service.causes {
            let is_told = cause.reason.is_absence() && told == Some(cause.master.index());
            let is_consequence = has_absence && cause.reason.may_follow_absence();
            if !is_told && !is_consequence {
                masters.entry(cause.reason).or_default().insert(cause.master);
            }
        }
        let clauses = masters.iter().map(|(reason, hosts)| self.describe_reason(*reason, hosts));
        let clauses = Vec::from_iter(clauses);
        (!clauses.is_empty()).then(|| clauses.join(localized("; ", "；").get(self.lang)))
    }

    /// Says how a node is out of reach, as a clause that begins with its name.
    pub(super) fn absence_of(&self, node: usize) -> Option<String> {
        let host = HostId::new(node);
        let reason = match self.node(node).process {
            Process::Paused => Reason::Frozen,
            process if process.is_down() => Reason::Down,
            _ if self.is_cut_off(node) && self.service.reason_of(host) != Some(Reason::Busy) => {
                let text = localized("{0} is cut off from most nodes", "{0} 与多数节点断开了");
                return Some(self.localize(text, &[&self.name(node)]));
            }
            Process::Starting => {
                let text = localized("{0} is starting", "{0} 正在启动");
                return Some(self.localize(text, &[&self.name(node)]));
            }
            _ => self.service.reason_of(host).filter(|reason| reason.is_absence())?,
        };
        Some(self.describe_reason(reason, &BTreeSet::from([host])))
    }

    /// Like [`Scene::absence_of`], for a node that is or has been in trouble.
    pub(super) fn state_of(&self, node: usize) -> String {
        if let Some(absence) = self.absence_of(node) {
            return absence;
        }
        let apart = self.nodes_apart_from(node);
        let text = if apart.is_empty() {
            localized("{0} is running", "{0} 正在运行")
        } else {
            localized("{0} is running, but {1} cannot reach it", "{0} 正在运行，但 {1} 连不上它")
        };
        self.localize(text, &[&self.name(node), &self.listed(&apart)])
    }

    /// Returns the running nodes whose link to this one is cut.
    pub(super) fn nodes_apart_from(&self, node: usize) -> BTreeSet<HostId> {
        let is_apart = |other: &usize| self.is_responsive(*other) && self.is_cut(*other, node);
        (0..self.node_count()).filter(is_apart).map(HostId::new).collect()
    }

    fn sentence(&self, clause: &str) -> String {
        self.localize(localized("{0}.", "{0}。"), &[&clause])
    }

    fn listed(&self, hosts: &BTreeSet<HostId>) -> String {
        self.lang.scope(|| names(self.world, hosts))
    }

    /// Says what is wrong with some masters at present, as a clause that begins with their names.
    fn describe_reason(&self, reason: Reason, masters: &BTreeSet<HostId>) -> String {
        let pairs = self.service.cut_pairs.iter().filter(|(_, master)| masters.contains(master));
        let clients = BTreeSet::from_iter(pairs.map(|(client, _)| *client));
        let text = match reason {
            Reason::Down => localized("{0} down", "{0} 宕机了"),
            Reason::Frozen => localized("{0} frozen", "{0} 被暂停了"),
            Reason::Busy => localized("{0} blocked by slow work", "{0} 被耗时的操作阻塞了"),
            Reason::CutOff if clients.is_empty() => localized("{0} cut off", "{0} 的网络不通"),
            Reason::CutOff => localized("{0} cut off from {1}", "{0} 与 {1} 之间的网络不通"),
            Reason::Resigned if !self.is_cluster() => localized(
                "{0} no longer the master, and no other node has taken over",
                "{0} 不再是主节点，也没有别的节点接手",
            ),
            Reason::Resigned => localized(
                "{0} no longer serving some slots, and no other master has them",
                "{0} 不再负责原来的槽，也没有别的主节点接手",
            ),
            Reason::Paused => localized("{0} holding writes back", "{0} 暂停了写入"),
            Reason::BrokenMigration => localized(
                "{0} sending new keys to a node that does not take them",
                "{0} 把新的键转给了不接收它们的节点",
            ),
            Reason::Refuses(refusal) => describe_refusal(refusal),
            Reason::Unannounced => localized(
                "{0} ready for writes, but no sentinel in reach sends clients there",
                "{0} 可以写入，但连得上的哨兵都没有指向它",
            ),
        };
        let subject = if masters.len() == 1 {
            localized("{0} is", "{0}")
        } else {
            localized("{0} are", "{0}")
        };
        let subject = self.localize(subject, &[&self.listed(masters)]);
        self.localize(text, &[&subject, &self.listed(&clients)])
    }
}

fn describe_refusal(refusal: Refusal) -> Localized {
    match refusal {
        Refusal::OutOfMemory => localized(
            "{0} refusing writes, because the memory is full (OOM)",
            "{0} 拒绝写入，因为内存已满（OOM）",
        ),
        Refusal::DiskError => localized(
            "{0} refusing writes, because saving to disk fails (MISCONF)",
            "{0} 拒绝写入，因为数据存不到磁盘上（MISCONF）",
        ),
        Refusal::TooFewReplicas => localized(
            "{0} refusing writes, because too few replicas are in sync (NOREPLICAS)",
            "{0} 拒绝写入，因为从节点不够（NOREPLICAS）",
        ),
        Refusal::Loading => localized(
            "{0} refusing writes until the data is loaded (LOADING)",
            "{0} 正在加载数据，拒绝写入（LOADING）",
        ),
        Refusal::ClusterDown => localized(
            "{0} refusing writes, because the cluster seems down (CLUSTERDOWN)",
            "{0} 认为集群不可用，所以拒绝写入（CLUSTERDOWN）",
        ),
        Refusal::Other => localized("{0} answering writes with an error", "{0} 对写入返回错误"),
    }
}
