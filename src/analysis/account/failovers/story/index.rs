//! Indexes the events of a trace by host, and follows the state of hosts and links over time.

use std::collections::{BTreeMap, BTreeSet};

use super::membership::Membership;
use super::stops_process;
use crate::account::failovers::{Server, TracedRun};
use engine::base::{Address, Id, SimTime};
use engine::redis::registry::Registry;
use engine::trace::sentinel::{Kind, Place};
use engine::trace::{Event, Fact, FactId, HostId, NodeId};
use engine::world::plan::{Formation, Plan};

/// A per-host index of a trace. When hundreds of masters die together, there are thousands of
/// events about each of them. The index lets a single failover be explained without scanning them
/// all.
#[derive(Clone, Debug, Default)]
pub(in crate::account::failovers) struct StoryIndex {
    /// The time of the latest event.
    pub(super) end: Option<SimTime>,
    pub(super) time_zero: SimTime,
    pub(super) has_sentinels: bool,
    pub last_trouble: Option<SimTime>,
    /// For each host, the events in which any node reports something about it.
    pub(super) about: BTreeMap<HostId, Vec<FactId>>,
    /// All events that are not in `about`.
    pub(super) other_events: Vec<FactId>,
    /// For each sentinel, its events and thoughts.
    pub(super) of_sentinels: BTreeMap<HostId, Vec<FactId>>,
    /// For each host, when a slow command began, and until when it was busy at that moment.
    pub(super) busy: BTreeMap<HostId, BTreeMap<SimTime, SimTime>>,
    /// The nodes whose process runs and is not paused.
    pub(super) running: Membership<HostId>,
    /// The masters with slots.
    pub(super) masters: Membership<HostId>,
    pub(super) in_tilt: Membership<HostId>,
    pub(super) cuts: Membership<(HostId, HostId)>,
    /// The master that each node has last been told to follow.
    pub(super) followed: BTreeMap<HostId, Server>,
    pub(super) node_ids: BTreeMap<HostId, NodeId>,
    /// Each change of a node's `cluster-node-timeout`, in ms.
    pub(super) node_timeouts: BTreeMap<HostId, Vec<(SimTime, u64)>>,
    /// The nodes that have asked for votes in each epoch of a cluster.
    pub(super) candidates: BTreeMap<u64, Vec<HostId>>,
}

impl StoryIndex {
    /// Adds the next event of the trace.
    pub fn add(&mut self, run: TracedRun<'_>, id: FactId, e: &Event) {
        if self.end.replace(e.at).is_none() {
            self.has_sentinels = run.plan.has_sentinels();
            for master in first_masters(run.plan) {
                self.masters.set(master, true, SimTime::ZERO);
            }
        }
        // These are by far the most, and only the failover that they belong to needs them.
        if matches!(e.fact, Fact::Reported { .. } | Fact::ReportedBack { .. }) {
            return;
        }
        match subject(e, run.names) {
            Some(host) => self.about.entry(host).or_default().push(id),
            None => self.other_events.push(id),
        }
        if matches!(e.fact, Fact::Sentinel(_) | Fact::SentinelThought(_)) {
            self.of_sentinels.entry(e.host).or_default().push(id);
        }
        if e.fact.is_time_zero() {
            self.time_zero = e.at;
        }
        if e.fact.is_trouble() {
            self.last_trouble = Some(e.at);
        }
        self.follow(e, run.names, run.plan);
        self.follow_node(e, run.plan);
        if let Some(master) = new_master(&e.fact, run.names) {
            self.followed.insert(e.host, master);
        }
    }

    /// Records what an event changes about a node of a cluster.
    fn follow_node(&mut self, e: &Event, plan: &Plan) {
        match e.fact {
            Fact::NodeConfigNew { node }
            | Fact::NodeConfigLoaded { node }
            | Fact::HardReset { node } => {
                self.node_ids.insert(e.host, node);
            }
            Fact::ElectionStarted { epoch, .. } => {
                self.candidates.entry(epoch).or_default().push(e.host);
            }
            Fact::NodeTimeoutSet { ms } => {
                self.node_timeouts.entry(e.host).or_default().push((e.at, ms));
            }
            Fact::Started { .. }
                if let Some(changes) = self.node_timeouts.get_mut(&e.host)
                    && let Some(node) = plan.nodes.get(e.host.index()) =>
            {
                changes.push((e.at, node.conf.cluster_node_timeout));
            }
            _ => {}
        }
    }

    /// Records what an event changes about hosts and links.
    fn follow(&mut self, e: &Event, names: &Registry, plan: &Plan) {
        let is_node = e.host.index() < plan.nodes.len();
        match e.fact {
            Fact::SlotsMoved { to, .. } if let Some(host) = names.owner(to) => {
                self.masters.set(host, true, e.at);
            }
            Fact::Promoted { from } => {
                self.masters.set(e.host, true, e.at);
                if let Some(host) = names.owner(from) {
                    self.masters.set(host, false, e.at);
                }
            }
            Fact::Reconfigured { .. } => self.masters.set(e.host, false, e.at),
            Fact::Started { .. } | Fact::Resumed if is_node => self.running.set(e.host, true, e.at),
            ref fact if stops_process(fact) => self.running.set(e.host, false, e.at),
            Fact::LinkCut { from, to } => self.cuts.set((from, to), true, e.at),
            Fact::LinkHealed { from, to } => self.cuts.set((from, to), false, e.at),
            Fact::Sentinel(ref logged) if matches!(logged.event, Kind::Tilt | Kind::TiltOver) => {
                self.in_tilt.set(e.host, logged.event == Kind::Tilt, e.at);
            }
            Fact::Busy { time, .. } => {
                let ends = self.busy.entry(e.host).or_default();
                let previous = ends.values().next_back().copied().unwrap_or_default();
                ends.insert(e.at, previous.max(e.at + time));
            }
            _ => {}
        }
    }
}

/// Returns the host that an event is about, if it is an event that one node records about another.
fn subject(e: &Event, names: &Registry) -> Option<HostId> {
    match e.fact {
        Fact::Pfail { node }
        | Fact::PfailCleared { node }
        | Fact::FailMessage { node, .. }
        | Fact::SlotsMoved { to: node, .. }
        | Fact::VoteGranted { to: node, .. }
        | Fact::VoteDenied { to: node, .. } => names.owner(node),
        Fact::VoteReceived { .. } => Some(e.host),
        _ => None,
    }
}

/// Returns the master that a node begins to follow with this event.
fn new_master(fact: &Fact, names: &Registry) -> Option<Server> {
    match *fact {
        Fact::ReplicaofEnabled { ip, port, .. } | Fact::ConnectingToMaster { ip, port, .. } => {
            Some(Server::Address(Place { ip, port }))
        }
        Fact::FailoverSynced { ref to } | Fact::FailoverForced { ref to } => {
            let (host, port) = to.rsplit_once(':')?;
            Some(Server::Address(Place { ip: Address::parse(host), port: port.parse().ok()? }))
        }
        Fact::Reconfigured { master } | Fact::MigratingTo { master } => {
            names.owner(master).map(Server::Host)
        }
        _ => None,
    }
}

fn first_masters(plan: &Plan) -> BTreeSet<HostId> {
    match &plan.formation {
        Formation::NodesConf { masters } => (0..*masters as usize).map(HostId::new).collect(),
        Formation::Seats(nodes) => {
            let owning = nodes.iter().enumerate().filter(|(_, s)| !s.slots.is_empty());
            owning.map(|(i, _)| HostId::new(i)).collect()
        }
        _ => BTreeSet::new(),
    }
}
