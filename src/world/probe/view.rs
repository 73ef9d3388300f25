//! A snapshot of the deployment: either the true state, or what one node believes.

use std::collections::BTreeMap;

use crate::base::{Dur, Id, Lang, Localized, SimTime, localized, tr};
use crate::redis::bus::node::{Flags, Node, Row};
use crate::redis::bus::time::Mstime;
use crate::redis::bus::{Bus, nodes_conf::flags_text};
use crate::redis::repl::LinkState;
use crate::slot::SLOTS;
use crate::trace::HostId;
use crate::world::{World, host::Power};

/// Ordinary work, such as a cron run, takes this long at most, and does not show as busy.
const LONGEST_ORDINARY_WORK: Dur = Dur::ms(5);
/// A node without a host is named after this many digits of its id.
const SHORT_ID_LEN: usize = 8;

/// Whose view of the deployment is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Observer {
    /// The true state, which no node knows completely.
    Truth,
    /// The deployment as this node sees it.
    Node(HostId),
}

/// The true state of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Process {
    Up,
    /// The process is running, but its event loop is blocked.
    Busy,
    Paused,
    Starting,
    /// The process is not running. Connections are refused.
    Stopped,
    /// The machine is off.
    Off,
}

impl Process {
    /// Returns the state's one-word English name.
    pub fn word(self) -> &'static str {
        self.text().en
    }

    pub(crate) const fn text(self) -> Localized {
        match self {
            Process::Up => localized("up", "运行"),
            Process::Busy => localized("busy", "繁忙"),
            Process::Paused => localized("paused", "已暂停"),
            Process::Starting => localized("starting", "启动中"),
            Process::Stopped => localized("stopped", "已停止"),
            Process::Off => localized("off", "断电"),
        }
    }

    /// Returns whether the process has finished starting and is still alive. It may be busy or
    /// paused.
    pub fn runs(self) -> bool {
        matches!(self, Process::Up | Process::Busy | Process::Paused)
    }

    /// Returns whether the process is stopped or its machine is off.
    pub fn is_down(self) -> bool {
        matches!(self, Process::Stopped | Process::Off)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Master,
    Replica,
    Sentinel,
    /// The role is unknown to the observer, for example because the node is not running.
    Unknown,
}

/// A node's opinion on whether another node has failed. The variants are ordered by severity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Opinion {
    Fine,
    /// The node is still in handshake, or has no known address.
    Stranger,
    /// The node is flagged PFAIL.
    Suspected,
    /// The node is flagged FAIL.
    Failed,
    /// The observer does not know the node, or is not running.
    Unknown,
}

impl Opinion {
    pub fn word(self) -> &'static str {
        match self {
            Opinion::Fine => "ok",
            Opinion::Stranger => "handshake",
            Opinion::Suspected => "PFAIL",
            Opinion::Failed => "FAIL",
            Opinion::Unknown => "unknown",
        }
    }
}

/// One row of the node table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeView {
    /// The host, or `None` for a node id that no host uses any more.
    pub host: Option<HostId>,
    pub name: String,
    pub role: Role,
    /// For a replica, the name of its master.
    pub master: Option<String>,
    /// The true state of the node's process, regardless of what the observer believes.
    pub process: Process,
    /// The observer's opinion. For [`Observer::Truth`], the most severe opinion of any running
    /// node.
    pub opinion: Opinion,
    /// Number of failure reports that the observer has. For [`Observer::Truth`], number of running
    /// nodes that consider the node PFAIL or FAIL.
    pub doubts: u32,
    pub is_observer: bool,
    /// Flags as CLUSTER NODES prints them.
    pub flags: String,
    /// The `configEpoch` of the node or, for a replica, of its master.
    pub epoch: u64,
    /// Replication offset in bytes.
    pub offset: i64,
    /// For a replica, its replication lag in bytes.
    pub lag: Option<i64>,
    pub slots: u16,
    /// Whether the observer has a link to the node. For [`Observer::Truth`], whether a replica is
    /// in sync with its master.
    pub link: Option<bool>,
    /// Time since the node was last known to be alive, from its PONG to the observer or from
    /// gossip.
    pub pong_age: Option<Dur>,
    /// The cluster state that the node itself reports.
    pub state_ok: Option<bool>,
}

/// The availability of a range of slots.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SlotState {
    Served,
    /// The owner is suspected (PFAIL).
    Suspected,
    /// The owner is marked FAIL or, for [`Observer::Truth`], its process is not responding.
    Failed,
    Unassigned,
}

/// A range of slots with the same owner and state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SlotRun {
    pub first: u16,
    pub last: u16,
    /// The owner, as an index into [`ClusterView::nodes`].
    pub owner: Option<usize>,
    pub state: SlotState,
}

/// The health of a deployment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum HealthLevel {
    Healthy,
    /// Not all slots are assigned. Without cluster mode: there are several masters, or a sentinel
    /// considers a node down.
    Degraded,
    /// The cluster state is fail, or some slots have no available owner. Without cluster mode: no
    /// master is available. Also used when the observing node is not running.
    Unhealthy,
}

impl HealthLevel {
    pub fn word(self) -> &'static str {
        match self {
            HealthLevel::Healthy => "healthy",
            HealthLevel::Degraded => "degraded",
            HealthLevel::Unhealthy => "unhealthy",
        }
    }
}

/// The health of a cluster, with the CLUSTER INFO figures that it is based on.
///
/// For [`Observer::Truth`], slots whose owner does not respond count as failed, and the state is ok
/// if all running nodes report ok.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Health {
    pub level: HealthLevel,
    pub state_ok: bool,
    pub slots_assigned: u16,
    pub slots_pfail: u16,
    pub slots_fail: u16,
    pub current_epoch: u64,
    /// One short sentence per problem.
    pub issues: Vec<String>,
}

impl Health {
    /// Returns the health of a deployment that has no known slots.
    pub(super) fn without_slots(
        level: HealthLevel,
        current_epoch: u64,
        issues: Vec<String>,
    ) -> Health {
        let state_ok = level != HealthLevel::Unhealthy;
        Health {
            level,
            state_ok,
            slots_assigned: 0,
            slots_pfail: 0,
            slots_fail: 0,
            current_epoch,
            issues,
        }
    }
}

/// A snapshot of the whole deployment, as the observer sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterView {
    pub at: SimTime,
    pub observer: Observer,
    /// Whether the observer is running.
    pub observer_runs: bool,
    /// The nodes in plan order, followed by any node ids that have no host.
    pub nodes: Vec<NodeView>,
    /// All slots in order. Empty if the deployment is not a cluster.
    pub slots: Vec<SlotRun>,
    pub health: Health,
}

impl World {
    /// Returns the current state of the host's process.
    pub fn process(&self, host: HostId) -> Process {
        let h = &self.hosts[host];
        match h.power {
            Power::Off => Process::Off,
            Power::Stopped => Process::Stopped,
            Power::Starting => Process::Starting,
            Power::Up if h.paused => Process::Paused,
            Power::Up if h.busy_until.since(self.now()) > LONGEST_ORDINARY_WORK => Process::Busy,
            Power::Up => Process::Up,
        }
    }

    /// Returns the role that a running node believes it has.
    pub fn view_role(&self, host: HostId) -> Role {
        match (self.bus(host), self.server(host)) {
            (Some(bus), _) => role(bus.me().flags),
            (_, Some(s)) if s.repl.is_replica() => Role::Replica,
            (_, Some(_)) => Role::Master,
            _ if self.is_sentinel(host) => Role::Sentinel,
            _ => Role::Unknown,
        }
    }

    /// Returns the deployment as the observer currently sees it.
    pub fn view(&self, observer: Observer) -> ClusterView {
        self.view_in(observer, Lang::En)
    }

    /// Like [`World::view`], with issues in the given language.
    pub(crate) fn view_in(&self, observer: Observer, lang: Lang) -> ClusterView {
        if !self.is_cluster() {
            return self.non_cluster_view(observer, lang);
        }
        match observer {
            Observer::Truth => self.true_view(lang),
            Observer::Node(host) => match self.bus(host) {
                Some(bus) => self.view_of(host, bus, lang),
                None => self.view_of_stopped_node(host, lang),
            },
        }
    }

    pub(super) fn blank_node_view(&self, host: HostId) -> NodeView {
        NodeView {
            host: Some(host),
            name: self.hosts[host].name.clone(),
            role: Role::Unknown,
            master: None,
            process: self.process(host),
            opinion: Opinion::Unknown,
            doubts: 0,
            is_observer: false,
            flags: String::new(),
            epoch: 0,
            offset: 0,
            lag: None,
            slots: 0,
            link: None,
            pong_age: None,
            state_ok: self.bus(host).map(|b| b.state_ok),
        }
    }

    fn view_of_stopped_node(&self, host: HostId, lang: Lang) -> ClusterView {
        let issues = vec![Issue::ObserverDown(&self.hosts[host].name).text(lang)];
        ClusterView {
            at: self.now(),
            observer: Observer::Node(host),
            observer_runs: false,
            nodes: self.node_hosts().map(|h| self.blank_node_view(h)).collect(),
            slots: vec![SlotRun {
                first: 0,
                last: SLOTS - 1,
                owner: None,
                state: SlotState::Unassigned,
            }],
            health: Health::without_slots(HealthLevel::Unhealthy, 0, issues),
        }
    }

    fn view_of(&self, me: HostId, bus: &Bus, lang: Lang) -> ClusterView {
        let mut nodes: Vec<NodeView> = self.node_hosts().map(|h| self.blank_node_view(h)).collect();
        let now_ms = self.hosts[me].clock.read(self.now()).ms();
        let mut index = BTreeMap::new();
        for &r in bus.nodes.order() {
            let id = bus.row(r).id;
            let seen = self.row_view(bus, r, now_ms);
            // A node's old id gets a row of its own.
            let i = self.node_with_id(id).map_or(nodes.len(), HostId::index);
            match nodes.get_mut(i) {
                Some(node) => {
                    let NodeView { host, process, state_ok, .. } = *node;
                    *node = NodeView { host, name: node.name.clone(), process, state_ok, ..seen };
                }
                None => nodes.push(seen),
            }
            index.insert(id, i);
        }
        let mut slots = Vec::new();
        for (run, owner) in bus.owners.runs() {
            let owner = owner.and_then(|id| index.get(&id).copied());
            let state = match owner.map(|i| nodes[i].opinion) {
                None => SlotState::Unassigned,
                Some(Opinion::Failed) => SlotState::Failed,
                Some(Opinion::Suspected) => SlotState::Suspected,
                Some(_) => SlotState::Served,
            };
            slots.push(SlotRun { first: *run.start(), last: *run.end(), owner, state });
        }
        let state_issue = (!bus.state_ok).then_some(Issue::StateFail);
        let health = health(&slots, state_issue, bus.current_epoch, lang);
        let observer = Observer::Node(me);
        ClusterView { at: self.now(), observer, observer_runs: true, nodes, slots, health }
    }

    /// Builds the view of the node in row `r` of the observer's node table.
    fn row_view(&self, bus: &Bus, r: Node, now_ms: u64) -> NodeView {
        let row = bus.row(r);
        let pong_received = Mstime::or_zero(bus.nodes.heartbeat(r).pong_received);
        let myself = row.is(Flags::MYSELF);
        let master = bus.master_row(row);
        let offset = if myself {
            self.names
                .owner(row.id)
                .and_then(|h| self.server(h))
                .map_or(0, |s| s.repl.announced_offset())
        } else {
            row.repl_offset
        };
        NodeView {
            host: None,
            name: self.names.node_name(row.id).to_string()[..SHORT_ID_LEN].to_string(),
            role: role(row.flags),
            master: master.map(|m| self.names.nick(m.id)),
            process: Process::Off,
            opinion: opinion(row),
            doubts: bus.nodes.report_count(r),
            is_observer: myself,
            flags: flags_text(row.flags),
            epoch: bus.shown_epoch(row),
            offset,
            lag: master.filter(|m| m.repl_offset > 0).map(|m| (m.repl_offset - offset).max(0)),
            slots: row.numslots,
            link: (!myself).then(|| row.link.is_some()),
            pong_age: (!myself && pong_received > 0)
                .then(|| Dur::ms(now_ms.saturating_sub(pong_received))),
            state_ok: None,
        }
    }

    fn true_view(&self, lang: Lang) -> ClusterView {
        let mut nodes: Vec<NodeView> = self.node_hosts().map(|h| self.true_node(h)).collect();
        fill_lags(&mut nodes);
        let slots = self.true_slots(&nodes);
        let mut up = 0;
        let mut failing = 0;
        let mut epoch = 0;
        for h in self.node_hosts() {
            if let Some(bus) = self.bus(h)
                && self.process(h) == Process::Up
            {
                up += 1;
                failing += u32::from(!bus.state_ok);
                epoch = epoch.max(bus.current_epoch);
            }
        }
        let state_issue = if up == 0 {
            Some(Issue::NoNodeRuns)
        } else {
            (failing > 0).then_some(Issue::NodesReportFail { failing, up })
        };
        let health = health(&slots, state_issue, epoch, lang);
        ClusterView {
            at: self.now(),
            observer: Observer::Truth,
            observer_runs: true,
            nodes,
            slots,
            health,
        }
    }

    fn true_slots(&self, nodes: &[NodeView]) -> Vec<SlotRun> {
        let mut slots: Vec<SlotRun> = Vec::new();
        for (run, owner) in self.true_owners() {
            let owner = owner.map(|h| h.index()).filter(|&i| i < nodes.len());
            let state = match owner.map(|i| nodes[i].process) {
                None => SlotState::Unassigned,
                Some(Process::Up) => SlotState::Served,
                Some(_) => SlotState::Failed,
            };
            match slots.last_mut() {
                Some(before) if before.owner == owner => before.last = run.end - 1,
                _ => slots.push(SlotRun { first: run.start, last: run.end - 1, owner, state }),
            }
        }
        slots
    }

    fn true_node(&self, host: HostId) -> NodeView {
        let mut node = self.blank_node_view(host);
        let my_id = self.node_id(host);
        let others = self.servers().filter(|(h, _)| *h != host).filter_map(|(_, s)| s.bus.as_ref());
        let opinions = others.filter_map(|bus| Some(opinion(bus.row(bus.find(my_id?)?))));
        let doubts: Vec<Opinion> = opinions.filter(|o| *o >= Opinion::Suspected).collect();
        node.doubts = doubts.len() as u32;
        node.opinion = doubts.into_iter().max().unwrap_or(Opinion::Fine);
        let Some(server) = self.server(host) else { return node };
        node.offset = server.repl.announced_offset();
        if server.repl.is_replica() {
            node.link = Some(server.repl.state == LinkState::Connected);
        }
        let Some(bus) = &server.bus else { return node };
        let me = bus.me();
        node.role = role(me.flags);
        node.flags = flags_text(me.flags);
        node.epoch = bus.shown_epoch(me);
        node.slots = me.numslots;
        node.master = bus.master_row(me).map(|master| self.names.nick(master.id));
        node
    }
}

/// Fills in the replication lag of each replica whose master is running.
pub(super) fn fill_lags(nodes: &mut [NodeView]) {
    for i in 0..nodes.len() {
        let master = nodes[i].master.as_ref().and_then(|m| nodes.iter().find(|n| n.name == *m));
        nodes[i].lag =
            master.filter(|m| m.process.runs()).map(|m| (m.offset - nodes[i].offset).max(0));
    }
}

/// Derives an opinion from the flags in a node table row.
pub(super) fn opinion(row: &Row) -> Opinion {
    if row.failed() {
        Opinion::Failed
    } else if row.timed_out() {
        Opinion::Suspected
    } else if row.is(Flags::HANDSHAKE | Flags::NOADDR) {
        Opinion::Stranger
    } else {
        Opinion::Fine
    }
}

pub(super) fn role(flags: Flags) -> Role {
    if flags.contains(Flags::MASTER) {
        Role::Master
    } else if flags.contains(Flags::SLAVE) {
        Role::Replica
    } else {
        Role::Unknown
    }
}

/// Assesses a cluster. `state_issue` is the reason why its state is not ok, if there is one.
fn health(
    slots: &[SlotRun],
    state_issue: Option<Issue<'_>>,
    current_epoch: u64,
    lang: Lang,
) -> Health {
    let count = |state| {
        slots.iter().filter(|r| r.state == state).map(|r| r.last - r.first + 1).sum::<u16>()
    };
    let slots_pfail = count(SlotState::Suspected);
    let slots_fail = count(SlotState::Failed);
    let slots_assigned = SLOTS - count(SlotState::Unassigned);
    let state_ok = state_issue.is_none();
    let mut issues = Vec::from_iter(state_issue);
    if slots_fail > 0 {
        issues.push(Issue::FailedSlots(slots_fail));
    }
    if slots_assigned < SLOTS {
        issues.push(Issue::UnassignedSlots(SLOTS - slots_assigned));
    }
    if slots_pfail > 0 {
        issues.push(Issue::SuspectedSlots(slots_pfail));
    }
    let level = if !state_ok || slots_fail > 0 {
        HealthLevel::Unhealthy
    } else if slots_assigned < SLOTS {
        HealthLevel::Degraded
    } else {
        HealthLevel::Healthy
    };
    let issues = issues.iter().map(|issue| issue.text(lang)).collect();
    Health { level, state_ok, slots_assigned, slots_pfail, slots_fail, current_epoch, issues }
}

/// A reason why a cluster is not healthy.
#[derive(Clone, Copy)]
enum Issue<'a> {
    ObserverDown(&'a str),
    StateFail,
    NoNodeRuns,
    NodesReportFail { failing: u32, up: u32 },
    FailedSlots(u16),
    UnassignedSlots(u16),
    SuspectedSlots(u16),
}

impl Issue<'_> {
    fn text(self, lang: Lang) -> String {
        match self {
            Issue::ObserverDown(name) => {
                tr!(lang, "{name} is not running and cannot be asked", "{name} 没有运行，无法询问")
            }
            Issue::StateFail => tr!(lang, "cluster_state is fail", "cluster_state 是 fail"),
            Issue::NoNodeRuns => tr!(lang, "no node is running", "没有节点在运行"),
            Issue::NodesReportFail { failing, up } => tr!(
                lang,
                "{failing} of {up} running nodes report fail",
                "{up} 个运行中的节点里有 {failing} 个报告 fail"
            ),
            Issue::FailedSlots(1) => {
                tr!(lang, "the owner of 1 slot is down", "1 个槽的负责节点已下线")
            }
            Issue::FailedSlots(n) => {
                tr!(lang, "the owner of {n} slots is down", "{n} 个槽的负责节点已下线")
            }
            Issue::UnassignedSlots(1) => tr!(lang, "1 slot has no owner", "1 个槽没有负责节点"),
            Issue::UnassignedSlots(n) => {
                tr!(lang, "{n} slots have no owner", "{n} 个槽没有负责节点")
            }
            Issue::SuspectedSlots(1) => {
                tr!(lang, "the owner of 1 slot is suspected", "1 个槽的负责节点疑似下线")
            }
            Issue::SuspectedSlots(n) => {
                tr!(lang, "the owner of {n} slots is suspected", "{n} 个槽的负责节点疑似下线")
            }
        }
    }
}
