//! The faults that are in force, whether or not a write suffers from them.

use std::collections::{BTreeMap, BTreeSet};

use crate::player::stage::Scene;
use analysis::zone_of;
use engine::base::{Id, tr};
use engine::service::Reason;
use engine::trace::HostId;
use engine::world::plan::Action;
use engine::world::probe::view::{Opinion, Process};

type Hosts = BTreeSet<HostId>;

/// The hosts on one side of a partition.
struct SideMembers {
    nodes: Hosts,
    clients: Hosts,
}

impl Scene<'_> {
    /// Returns a clause for one fault. Dead nodes come last, because their boxes tell that.
    pub(in crate::player::stage) fn first_fault(&self) -> Option<String> {
        let is_in_use = |side: &&Vec<usize>| side.iter().any(|&it| self.is_in_use(it));
        if let Some(side) = self.cut_off_sides().iter().find(is_in_use) {
            return Some(self.describe_side(side));
        }
        let fault =
            self.cut_links().or_else(|| self.hindrance()).or_else(|| self.tilted_sentinels());
        if fault.is_some() {
            return fault;
        }
        let (reason, nodes) = self.silent_by_reason().into_iter().next_back()?;
        Some(self.describe_state(reason, &self.nodes_or_zone(&nodes)))
    }

    /// Whether [`Scene::first_fault`] has anything to say. Unlike its wording, this does not depend
    /// on the situation.
    pub(in crate::player::stage) fn has_faults(&self) -> bool {
        !self.silent_by_reason().is_empty()
            || self.cut_off_sides().iter().flatten().any(|&host| self.is_in_use(host))
            || !self.cuts_within_sides().is_empty()
            || self.hindrance().is_some()
            || self.tilted_sentinels().is_some()
    }

    /// Describes the cuts of the host that has the most within its side.
    fn cut_links(&self) -> Option<String> {
        let apart = self.cuts_within_sides();
        let (host, others) = apart.iter().rev().max_by_key(|(_, others)| others.len())?;
        let alike = apart.iter().filter(|(_, theirs)| *theirs == others).map(|(host, _)| *host);
        let suspicion = others.iter().chain([host]).find_map(|it| self.lone_suspicion(it.index()));
        let ones = self.listed(&Hosts::from_iter(alike));
        let others = self.listed(others);
        let clause = tr!("{ones} cannot reach {others}", "{ones} 与 {others} 之间不通");
        match suspicion {
            Some(doubt) => Some(tr!("{clause}, so {doubt}", "{clause}，于是 {doubt}")),
            None => Some(clause),
        }
    }

    /// Says that too few nodes suspect a running master for anything to follow.
    fn lone_suspicion(&self, master: usize) -> Option<String> {
        if !self.is_node(master) || !self.is_responsive(master) || !self.situation().is_calm() {
            return None;
        }
        let name = self.name(master);
        let mut watchers = self.watchers_of(master);
        watchers.retain(|(_, group)| group.master.s_down && !group.master.o_down);
        if let Some((_, group)) = watchers.first() {
            let sentinels: Hosts =
                watchers.iter().map(|(sentinel, _)| HostId::new(*sentinel)).collect();
            let quorum = group.quorum;
            return Some(tr!(
                "{} {name} down (SDOWN), short of the quorum of {quorum}",
                "{} 认为 {name} 主观下线（SDOWN），但凑不够法定人数 {quorum}",
                self.with_verb(&sentinels, "finds", "find")
            ));
        }
        let suspects = |node: &HostId| self.opinion(node.index(), master) == Opinion::Suspected;
        let doubters = Hosts::from_iter(self.world.node_hosts().filter(suspects));
        let is_suspected = self.is_cluster() && self.is_master(master) && !doubters.is_empty();
        if !is_suspected {
            return None;
        }
        Some(tr!(
            "{} {name} (PFAIL) without a majority",
            "{} 怀疑 {name}（PFAIL），但持这种看法的主节点没有过半",
            self.with_verb(&doubters, "suspects", "suspect")
        ))
    }

    /// Describes the first fault that leaves a node running and in reach.
    fn hindrance(&self) -> Option<String> {
        let has_failed_to_save =
            |node| self.world.server(node).is_some_and(|it| !it.persist.bgsave_ok);
        for entry in self.world.journal.in_force(self.now()).filter(|it| it.until > self.now()) {
            let [senders, receivers] = &*entry.sides;
            let hosts = entry.node.map_or_else(|| senders.clone(), |node| Hosts::from([node]));
            let names = self.listed(&hosts);
            return Some(match &*entry.action {
                Action::Slow { extra, .. } if receivers.len() > 1 => tr!(
                    "Packets to and from {names} take {} longer",
                    "进出 {names} 的报文要多花 {}",
                    extra.rounded()
                ),
                Action::Slow { extra, .. } => tr!(
                    "Packets between {names} and {} take {} longer",
                    "{names} 与 {} 之间的报文要多花 {}",
                    self.listed(receivers),
                    extra.rounded()
                ),
                Action::DiskFull { .. } if entry.node.is_some_and(has_failed_to_save) => tr!(
                    "The disk of {names} is full, and its last save has failed",
                    "{names} 的磁盘满了，上一次存盘已经失败"
                ),
                Action::DiskFull { .. } => {
                    tr!("The disk of {names} is full", "{names} 的磁盘满了")
                }
                Action::SlowDisk { .. } => {
                    tr!("The disk of {names} is slow", "{names} 的磁盘很慢")
                }
                Action::Error { command, .. } => tr!(
                    "{names} answers {} with an error",
                    "{names} 对 {} 返回错误",
                    command.to_uppercase()
                ),
                _ => continue,
            });
        }
        None
    }

    fn tilted_sentinels(&self) -> Option<String> {
        let is_tilted =
            |node: &HostId| self.world.sentinel(*node).is_some_and(|it| it.is_in_tilt());
        let hosts = Hosts::from_iter(self.world.node_hosts().filter(is_tilted));
        if hosts.is_empty() {
            return None;
        }
        Some(tr!(
            "{} in TILT mode after a jump in time, and will find no master down for 30 s",
            "{} 因时间跳变进入 TILT 模式，30 秒内不会认定主节点下线",
            self.with_verb(&hosts, "is", "are")
        ))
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

    fn members_of(&self, side: &[usize]) -> SideMembers {
        let hosts = side.iter().copied().filter(|&host| self.is_in_use(host));
        let (nodes, clients) = hosts.map(HostId::new).partition(|host| self.is_node(host.index()));
        SideMembers { nodes, clients }
    }

    /// Whether a host is a client, or a node that has run.
    fn is_in_use(&self, host: usize) -> bool {
        self.client_hosts().contains(&host) || self.is_node(host) && self.was_started(host)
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

    /// Describes a side of a partition other than the main one.
    pub(super) fn describe_side(&self, side: &[usize]) -> String {
        let SideMembers { nodes, clients } = self.members_of(side);
        let subject = self.nodes_or_zone(&nodes);
        let with = self.with_verb(&clients, "is", "are");
        if nodes.is_empty() {
            tr!("{with} cut off from all nodes", "{with} 与所有节点都断开了")
        } else if clients.is_empty() {
            tr!("{subject} cut off from the other nodes", "{subject} 与其余节点断开了")
        } else {
            tr!(
                "{subject} cut off from the other nodes, and {with} on that side",
                "{subject} 与其余节点断开了，{with} 也在这一侧"
            )
        }
    }

    /// Returns "Zone a is" if the nodes are a zone, and otherwise "n1 and n2 are".
    fn nodes_or_zone(&self, nodes: &Hosts) -> String {
        match zone_of(self.world, nodes) {
            Some(zone) => tr!("Zone {zone} is", "可用区 {zone}"),
            None => self.with_verb(nodes, "is", "are"),
        }
    }
}
