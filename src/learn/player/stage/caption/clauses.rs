//! Clauses that say what is wrong with a node. The other parts of the caption build on them.

use std::collections::{BTreeMap, BTreeSet};

use crate::player::stage::Scene;
use analysis::names;
use engine::base::{Id, localized, tr};
use engine::service::{Reason, Refusal};
use engine::trace::HostId;
use engine::world::probe::view::Process;

/// How a node is out of reach.
enum NodeAbsence {
    Isolated,
    Starting,
    Because(Reason),
}

impl Scene<'_> {
    /// Says why slots are not served, in clauses. Leaves out what only follows from an absence,
    /// and the absence of the master that the caption has `mentioned`.
    pub(super) fn describe_causes(&self, mentioned: Option<usize>) -> Option<String> {
        let has_absence = !self.service.absent_masters().is_empty();
        let mentioned = mentioned.filter(|&master| self.node_absence(master).is_some());
        let mut masters: BTreeMap<Reason, BTreeSet<HostId>> = BTreeMap::new();
        for cause in &self.service.causes {
            let is_mentioned = cause.reason.is_absence() && mentioned == Some(cause.master.index());
            let is_consequence = has_absence && cause.reason.may_follow_absence();
            if !is_mentioned && !is_consequence {
                masters.entry(cause.reason).or_default().insert(cause.master);
            }
        }
        if mentioned.is_some_and(|master| !self.clients_with(master).is_empty()) {
            masters.remove(&Reason::CutOff);
        }
        let clauses = masters.iter().map(|(reason, hosts)| self.describe_reason(*reason, hosts));
        let clauses = Vec::from_iter(clauses);
        (!clauses.is_empty()).then(|| clauses.join(localized("; ", "；").get()))
    }

    /// Returns the clients that are behind the same wall as a running node.
    fn clients_with(&self, node: usize) -> BTreeSet<HostId> {
        let is_isolated = matches!(self.node_absence(node), Some(NodeAbsence::Isolated));
        let side = self.cut_off_sides().iter().find(|side| is_isolated && side.contains(&node));
        self.client_hosts()
            .filter(|it| side.is_some_and(|side| side.contains(it)))
            .map(HostId::new)
            .collect()
    }

    fn node_absence(&self, node: usize) -> Option<NodeAbsence> {
        let reason = self.service.reason_of(HostId::new(node));
        match self.node(node).process {
            Process::Paused => Some(NodeAbsence::Because(Reason::Frozen)),
            process if process.is_down() => Some(NodeAbsence::Because(Reason::Down)),
            _ if self.is_cut_off(node) && reason != Some(Reason::Busy) => {
                Some(NodeAbsence::Isolated)
            }
            Process::Starting => Some(NodeAbsence::Starting),
            _ => reason.filter(|reason| reason.is_absence()).map(NodeAbsence::Because),
        }
    }

    /// Says how a node is out of reach, as a clause that begins with its name.
    pub(super) fn absence_of(&self, node: usize) -> Option<String> {
        let name = self.name(node);
        let hosts = BTreeSet::from([HostId::new(node)]);
        Some(match self.node_absence(node)? {
            NodeAbsence::Isolated if self.clients_with(node).is_empty() => {
                self.describe_isolation(&hosts)
            }
            NodeAbsence::Isolated => {
                let clients = self.listed(&self.clients_with(node));
                tr!("{name} is cut off together with {clients}", "{name} 连同 {clients} 被隔开了")
            }
            NodeAbsence::Starting => tr!("{name} is starting", "{name} 正在启动"),
            NodeAbsence::Because(reason) => self.describe_reason(reason, &hosts),
        })
    }

    /// Like [`Scene::absence_of`], for a node that is or has been in trouble.
    pub(super) fn state_of(&self, node: usize) -> String {
        if let Some(absence) = self.absence_of(node) {
            return absence;
        }
        let apart = self.nodes_apart_from(node);
        let name = self.name(node);
        if apart.is_empty() {
            return tr!("{name} is running", "{name} 正在运行");
        }
        let others = self.listed(&apart);
        tr!(
            "{name} is running, but {others} cannot reach it",
            "{name} 正在运行，但 {others} 连不上它"
        )
    }

    /// Returns the running nodes whose link to this one is cut.
    pub(super) fn nodes_apart_from(&self, node: usize) -> BTreeSet<HostId> {
        let is_apart = |other: &usize| self.is_responsive(*other) && self.is_cut(*other, node);
        self.node_hosts().filter(is_apart).map(HostId::new).collect()
    }

    pub(super) fn sentence(&self, clause: &str) -> String {
        tr!("{clause}.", "{clause}。")
    }

    pub(super) fn listed(&self, hosts: &BTreeSet<HostId>) -> String {
        names(self.world, hosts)
    }

    /// Returns the names with the form of a verb that English needs: "n1 is", "n1 and n2 are".
    pub(super) fn with_verb(&self, hosts: &BTreeSet<HostId>, one: &str, several: &str) -> String {
        let names = self.listed(hosts);
        let verb = if hosts.len() == 1 { one } else { several };
        tr!("{names} {verb}", "{names}")
    }

    /// Says what is wrong with some masters at present, as a clause that begins with their names.
    fn describe_reason(&self, reason: Reason, masters: &BTreeSet<HostId>) -> String {
        let subject = self.with_verb(masters, "is", "are");
        if reason != Reason::CutOff {
            return self.describe_state(reason, &subject);
        }
        let pairs = self.service.cut_pairs.iter().filter(|(_, master)| masters.contains(master));
        let clients = BTreeSet::from_iter(pairs.map(|(client, _)| *client));
        let holds_client = |side: &&Vec<usize>| clients.iter().any(|it| side.contains(&it.index()));
        if let Some(side) = self.cut_off_sides().iter().find(holds_client) {
            self.describe_side(side)
        } else if masters.iter().all(|master| self.is_cut_off(master.index())) {
            self.describe_isolation(masters)
        } else if clients.is_empty() {
            self.describe_state(reason, &subject)
        } else {
            let clients = self.listed(&clients);
            tr!("{subject} cut off from {clients}", "{subject} 与 {clients} 之间的网络不通")
        }
    }

    fn describe_isolation(&self, nodes: &BTreeSet<HostId>) -> String {
        let subject = self.with_verb(nodes, "is", "are");
        let on_main_side = self.main_side().iter().filter(|&&host| self.is_node(host)).count();
        if self.is_cluster() && on_main_side * 2 < self.node_count() {
            tr!("{subject} cut off from most masters", "{subject} 与多数主节点断开了")
        } else {
            tr!("{subject} cut off from most nodes", "{subject} 与多数节点断开了")
        }
    }

    /// In English, `subject` ends with a form of "to be".
    pub(super) fn describe_state(&self, reason: Reason, subject: &str) -> String {
        match reason {
            Reason::Down => tr!("{subject} down", "{subject} 宕机了"),
            Reason::Frozen => tr!("{subject} frozen", "{subject} 被暂停了"),
            Reason::Busy => {
                tr!("{subject} blocked by slow work", "{subject} 被耗时的操作阻塞了")
            }
            Reason::CutOff => tr!("{subject} cut off", "{subject} 的网络不通"),
            Reason::Resigned if !self.is_cluster() => tr!(
                "{subject} no longer the master, and no other node has taken over",
                "{subject} 不再是主节点，也没有别的节点接手"
            ),
            Reason::Resigned => tr!(
                "{subject} no longer serving some slots, and no other master has them",
                "{subject} 不再负责原来的槽，也没有别的主节点接手"
            ),
            Reason::Paused => {
                tr!("{subject} holding writes back", "{subject} 暂停了写入")
            }
            Reason::BrokenMigration => tr!(
                "{subject} sending new keys to a node that does not take them",
                "{subject} 把新的键转给了不接收它们的节点"
            ),
            Reason::Refuses(refusal) => describe_refusal(subject, refusal),
            Reason::Unannounced => tr!(
                "{subject} ready for writes, but no sentinel in reach sends clients there",
                "{subject} 可以写入，但连得上的哨兵都没有指向它"
            ),
        }
    }
}

/// In English, `subject` ends with "is" or "are".
fn describe_refusal(subject: &str, refusal: Refusal) -> String {
    match refusal {
        Refusal::OutOfMemory => tr!(
            "{subject} refusing writes, because the memory is full (OOM)",
            "{subject} 拒绝写入，因为内存已满（OOM）"
        ),
        Refusal::DiskError => tr!(
            "{subject} refusing writes, because saving to disk fails (MISCONF)",
            "{subject} 拒绝写入，因为数据存不到磁盘上（MISCONF）"
        ),
        Refusal::TooFewReplicas => tr!(
            "{subject} refusing writes, because too few replicas are in sync (NOREPLICAS)",
            "{subject} 拒绝写入，因为从节点不够（NOREPLICAS）"
        ),
        Refusal::Loading => tr!(
            "{subject} refusing writes until the data is loaded (LOADING)",
            "{subject} 正在加载数据，拒绝写入（LOADING）"
        ),
        Refusal::ClusterDown => tr!(
            "{subject} refusing writes, because the cluster seems down (CLUSTERDOWN)",
            "{subject} 认为集群不可用，所以拒绝写入（CLUSTERDOWN）"
        ),
        Refusal::Other => {
            tr!("{subject} answering writes with an error", "{subject} 对写入返回错误")
        }
    }
}
