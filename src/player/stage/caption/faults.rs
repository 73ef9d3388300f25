//! The faults that are in force, whether or not a write suffers from them.

use std::collections::{BTreeMap, BTreeSet};

use crate::base::{Id, tr};
use crate::player::stage::{Scene, sides::zone_of};
use crate::player::text::about;
use crate::service::Reason;
use crate::trace::HostId;
use crate::world::plan::Action;
use crate::world::probe::view::{Opinion, Process};

type Hosts = BTreeSet<HostId>;

impl Scene<'_> {
    /// Returns a clause for each fault. The caption has already said that the hosts `told` are
    /// silent or cut off.
    pub(in crate::player::stage) fn faults(&self, told: &Hosts) -> Vec<String> {
        let mut faults = self.silent_nodes(told);
        for side in self.cut_off_sides() {
            let (nodes, clients) = self.members_of(side);
            let is_told = nodes.is_subset(told)
                && clients.is_empty()
                && zone_of(self.world, &nodes).is_none();
            if !is_told && clients.is_disjoint(told) {
                faults.push(self.describe_side(side));
            }
        }
        faults.extend(self.cut_links(told));
        faults.extend(self.hindrances());
        faults.extend(self.tilted_sentinels());
        faults
    }

    /// Whether [`Scene::faults`] has anything to say. Unlike its wording, this does not depend on
    /// the situation.
    pub(in crate::player::stage) fn has_faults(&self) -> bool {
        !self.silent_by_reason().is_empty()
            || self.cut_off_sides().iter().flatten().any(|&host| self.is_in_use(host))
            || !self.cuts_within_sides().is_empty()
            || !self.hindrances().is_empty()
            || self.tilted_sentinels().is_some()
    }

    /// Returns the names with the form of a verb that English needs: "n1 is", "n1 and n2 are".
    pub(super) fn with_verb(&self, hosts: &Hosts, one: &str, several: &str) -> String {
        let names = self.listed(hosts);
        let verb = if hosts.len() == 1 { one } else { several };
        tr!(self.lang, "{names} {verb}", "{names}")
    }

    /// Returns "Zone a is" if the nodes are a zone, and otherwise "n1 and n2 are".
    fn subject(&self, nodes: &Hosts) -> String {
        match zone_of(self.world, nodes) {
            Some(zone) => tr!(self.lang, "Zone {zone} is", "可用区 {zone}"),
            None => self.with_verb(nodes, "is", "are"),
        }
    }

    fn silent_by_reason(&self) -> BTreeMap<Reason, Hosts> {
        let mut silent: BTreeMap<Reason, Hosts> = BTreeMap::new();
        for node in self.node_hosts().filter(|&node| self.was_started(node)) {
            let reason = match self.node(node).process {
                Process::Stopped | Process::Off => Reason::Down,
                Process::Paused => Reason::Frozen,
                Process::Busy => Reason::Busy,
                Process::Up | Process::Starting => continue,
            };
            silent.entry(reason).or_default().insert(HostId::new(node));
        }
        silent
    }

    fn silent_nodes(&self, told: &Hosts) -> Vec<String> {
        let mut faults = Vec::new();
        for (reason, all) in self.silent_by_reason() {
            let nodes = if zone_of(self.world, &all).is_some() { all } else { &all - told };
            if !nodes.is_empty() {
                faults.push(self.describe_state(reason, &self.subject(&nodes)));
            }
        }
        faults
    }

    /// Returns the nodes and the clients on a side of a partition.
    fn members_of(&self, side: &[usize]) -> (Hosts, Hosts) {
        let hosts = side.iter().copied().filter(|&host| self.is_in_use(host));
        hosts.map(HostId::new).partition(|host| self.is_node(host.index()))
    }

    /// Whether a host is a client, or a node that has run.
    fn is_in_use(&self, host: usize) -> bool {
        self.client_hosts().contains(&host) || self.is_node(host) && self.was_started(host)
    }

    /// Describes a side of a partition other than the main one.
    pub(super) fn describe_side(&self, side: &[usize]) -> String {
        let (nodes, clients) = self.members_of(side);
        let subject = self.subject(&nodes);
        let with = self.with_verb(&clients, "is", "are");
        if nodes.is_empty() {
            tr!(self.lang, "{with} cut off from all nodes", "{with} 与所有节点都断开了")
        } else if clients.is_empty() {
            tr!(self.lang, "{subject} cut off from the other nodes", "{subject} 与其余节点断开了")
        } else {
            tr!(
                self.lang,
                "{subject} cut off from the other nodes, and {with} on that side",
                "{subject} 与其余节点断开了，{with} 也在这一侧"
            )
        }
    }

    /// Describes the cuts that do not split the network, by the host that has the most.
    fn cut_links(&self, told: &Hosts) -> Option<String> {
        let apart = self.cuts_within_sides();
        let (host, others) = apart.iter().rev().max_by_key(|(_, others)| others.len())?;
        if told.contains(host) && self.world.hosts[*host].is_active() {
            return None;
        }
        let alike = apart.iter().filter(|(_, theirs)| *theirs == others).map(|(host, _)| *host);
        let ones = self.listed(&alike.collect());
        let doubt = others.iter().chain([host]).find_map(|it| self.lone_suspicion(it.index()));
        let others = self.listed(others);
        let clause = tr!(self.lang, "{ones} cannot reach {others}", "{ones} 与 {others} 之间不通");
        Some(match doubt {
            Some(doubt) => tr!(self.lang, "{clause}. {doubt}", "{clause}。{doubt}"),
            None => clause,
        })
    }

    /// Returns for each host the others on its own side that it cannot reach.
    fn cuts_within_sides(&self) -> BTreeMap<HostId, Hosts> {
        let side_of = |host: usize| self.sides().iter().position(|side| side.contains(&host));
        let mut apart: BTreeMap<HostId, Hosts> = BTreeMap::new();
        for &(from, to) in self.world.net.cuts.keys() {
            let a = from.index();
            let b = to.index();
            if side_of(a) == side_of(b) && self.is_in_use(a) && self.is_in_use(b) {
                apart.entry(from).or_default().insert(to);
                apart.entry(to).or_default().insert(from);
            }
        }
        apart
    }

    /// Says why nothing follows from the suspicion of a few against a master that runs.
    fn lone_suspicion(&self, master: usize) -> Option<String> {
        if !self.is_node(master) || !self.is_responsive(master) || !self.situation().is_calm() {
            return None;
        }
        let name = self.name(master);
        let mut watchers = self.watchers_of(master);
        watchers.retain(|(_, group)| group.master.s_down && !group.master.o_down);
        if let Some(quorum) = watchers.first().map(|(_, group)| group.quorum) {
            let sentinels = watchers.iter().map(|(sentinel, _)| HostId::new(*sentinel)).collect();
            return Some(tr!(
                self.lang,
                "Only {} {name} down (SDOWN), and a failover needs a quorum of {quorum}",
                "只有 {} 认为 {name} 下线（SDOWN），而故障转移需要 {quorum} 个哨兵同意",
                self.with_verb(&sentinels, "finds", "find")
            ));
        }
        let suspects = |node: &HostId| self.opinion(node.index(), master) == Opinion::Suspected;
        let doubters = Hosts::from_iter(self.world.node_hosts().filter(suspects));
        if !self.is_cluster() || !self.is_master(master) || doubters.is_empty() {
            return None;
        }
        Some(tr!(
            self.lang,
            "{} {name} (PFAIL), but a failover needs most masters to agree",
            "{} 怀疑 {name}（PFAIL），但故障转移需要多数主节点同意",
            self.with_verb(&doubters, "suspects", "suspect")
        ))
    }

    /// Returns the faults that leave a node running and in reach.
    fn hindrances(&self) -> Vec<String> {
        let has_failed_to_save =
            |node| self.world.server(node).is_some_and(|it| !it.persist.bgsave_ok);
        let mut faults = Vec::new();
        for entry in self.world.journal.in_force(self.now()).filter(|it| it.until > self.now()) {
            let [senders, receivers] = &*entry.sides;
            let hosts = entry.node.map_or_else(|| senders.clone(), |node| Hosts::from([node]));
            let names = self.listed(&hosts);
            let clause = match &*entry.action {
                Action::Slow { extra, .. } if receivers.len() > 1 => tr!(
                    self.lang,
                    "Packets to and from {names} take {} longer",
                    "进出 {names} 的报文要多花 {}",
                    about(*extra)
                ),
                Action::Slow { extra, .. } => tr!(
                    self.lang,
                    "Packets between {names} and {} take {} longer",
                    "{names} 与 {} 之间的报文要多花 {}",
                    self.listed(receivers),
                    about(*extra)
                ),
                Action::DiskFull { .. } if entry.node.is_some_and(has_failed_to_save) => tr!(
                    self.lang,
                    "The disk of {names} is full, and its last save has failed",
                    "{names} 的磁盘满了，上一次存盘已经失败"
                ),
                Action::DiskFull { .. } => {
                    tr!(self.lang, "The disk of {names} is full", "{names} 的磁盘满了")
                }
                Action::SlowDisk { .. } => {
                    tr!(self.lang, "The disk of {names} is slow", "{names} 的磁盘很慢")
                }
                Action::Error { command, .. } => tr!(
                    self.lang,
                    "{names} answers {} with an error",
                    "{names} 对 {} 返回错误",
                    command.to_uppercase()
                ),
                _ => continue,
            };
            faults.push(clause);
        }
        faults
    }

    fn tilted_sentinels(&self) -> Option<String> {
        let is_tilted =
            |node: &HostId| self.world.sentinel(*node).is_some_and(|it| it.is_in_tilt());
        let hosts = Hosts::from_iter(self.world.node_hosts().filter(is_tilted));
        if hosts.is_empty() {
            return None;
        }
        Some(tr!(
            self.lang,
            "{} in TILT mode: after a jump in time, a sentinel distrusts itself for 30 s, and \
             finds no master down",
            "{} 进入了 TILT 模式：发现时间跳变后，哨兵在 30 秒内不相信自己的判断，不会认定主节点下线",
            self.with_verb(&hosts, "is", "are")
        ))
    }

    /// Returns sentences about the running masters that the deployment does not use.
    pub(super) fn stray_masters(&self) -> Vec<String> {
        let strays = self.world.node_hosts().filter(|node| self.is_stray(node.index()));
        let is_alone = |node: &HostId| self.world.bus(*node).is_some_and(|it| it.nodes.len() == 1);
        let (alone, others): (Hosts, Hosts) = strays.partition(is_alone);
        let mut sentences = Vec::new();
        if !alone.is_empty() {
            sentences.push(tr!(
                self.lang,
                "{} no other node. Joining takes CLUSTER MEET or redis-cli --cluster add-node.",
                "{} 不认识其他节点，要加入集群需要 CLUSTER MEET 或 redis-cli --cluster add-node。",
                self.with_verb(&alone, "knows", "know")
            ));
        }
        if !others.is_empty() && self.is_cluster() {
            sentences.push(tr!(
                self.lang,
                "{} neither slots nor a master to copy.",
                "{} 没有槽，也不复制任何主节点。",
                self.with_verb(&others, "has", "have")
            ));
        } else if !others.is_empty() {
            sentences.push(tr!(
                self.lang,
                "{} as a master, but the sentinels name another one.",
                "{} 在充当主节点，但哨兵认定的主节点不是它。",
                self.with_verb(&others, "acts", "act")
            ));
        }
        sentences
    }

    /// Whether a master is left out of a deployment that works without it.
    pub(in crate::player::stage) fn is_stray(&self, node: usize) -> bool {
        let writers = &self.service.writers;
        if !self.is_responsive(node) || !self.is_master(node) || writers.is_empty() {
            return false;
        }
        if self.is_cluster() {
            return self.node(node).slots == 0;
        }
        let is_named = |master: usize| !self.watchers_of(master).is_empty();
        !self.is_cut_off(node) && !is_named(node) && writers.iter().any(|it| is_named(it.index()))
    }
}
