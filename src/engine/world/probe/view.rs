//! A snapshot of the deployment: either the true state, or what one node believes.

use std::collections::BTreeMap;

use crate::base::{Dur, Localized, SimTime, localized, tr};
use crate::redis::bus::node::{Flags, Row};
use crate::slot::SLOTS;
use crate::trace::HostId;
use crate::world::{World, host::Power};

/// Ordinary work, such as a cron run, takes this long at most, and does not show as busy.
const LONGEST_ORDINARY_WORK: Dur = Dur::ms(5);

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

    pub const fn text(self) -> Localized {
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
        if !self.is_cluster() {
            return self.non_cluster_view(observer);
        }
        match observer {
            Observer::Truth => self.true_view(),
            Observer::Node(host) => match self.bus(host) {
                Some(bus) => self.view_of(host, bus),
                None => self.view_of_stopped_node(host),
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
}

/// Fills in the replication lag of each replica whose master is running.
pub(super) fn fill_lags(nodes: &mut [NodeView]) {
    let running = nodes.iter().filter(|node| node.process.runs());
    let offsets = BTreeMap::from_iter(running.map(|node| (node.name.clone(), node.offset)));
    for node in nodes {
        let master_offset = node.master.as_ref().and_then(|master| offsets.get(master));
        node.lag = master_offset.map(|offset| (offset - node.offset).max(0));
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
pub(super) fn health(
    slots: &[SlotRun],
    state_issue: Option<Issue<'_>>,
    current_epoch: u64,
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
    let issues = issues.iter().map(|issue| issue.text()).collect();
    Health { level, state_ok, slots_assigned, slots_pfail, slots_fail, current_epoch, issues }
}

/// A reason why a cluster is not healthy.
#[derive(Clone, Copy)]
pub(super) enum Issue<'a> {
    ObserverDown(&'a str),
    StateFail,
    NoNodeRuns,
    NodesReportFail { failing: u32, up: u32 },
    FailedSlots(u16),
    UnassignedSlots(u16),
    SuspectedSlots(u16),
}

impl Issue<'_> {
    pub fn text(self) -> String {
        match self {
            Issue::ObserverDown(name) => {
                tr!("{name} is not running and cannot be asked", "{name} 没有运行，无法询问")
            }
            Issue::StateFail => tr!("cluster_state is fail", "cluster_state 是 fail"),
            Issue::NoNodeRuns => tr!("no node is running", "没有节点在运行"),
            Issue::NodesReportFail { failing, up } => tr!(
                "{failing} of {up} running nodes report fail",
                "{up} 个运行中的节点里有 {failing} 个报告 fail"
            ),
            Issue::FailedSlots(1) => {
                tr!("the owner of 1 slot is down", "1 个槽的负责节点已下线")
            }
            Issue::FailedSlots(n) => {
                tr!("the owner of {n} slots is down", "{n} 个槽的负责节点已下线")
            }
            Issue::UnassignedSlots(1) => tr!("1 slot has no owner", "1 个槽没有负责节点"),
            Issue::UnassignedSlots(n) => {
                tr!("{n} slots have no owner", "{n} 个槽没有负责节点")
            }
            Issue::SuspectedSlots(1) => {
                tr!("the owner of 1 slot is suspected", "1 个槽的负责节点疑似下线")
            }
            Issue::SuspectedSlots(n) => {
                tr!("the owner of {n} slots is suspected", "{n} 个槽的负责节点疑似下线")
            }
        }
    }
}
