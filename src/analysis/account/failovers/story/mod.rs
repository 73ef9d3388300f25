//! Queries on a trace: which hosts were running, which were masters, and which faults affected them
//! at a given time.

mod faults;
mod index;
mod membership;

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{FirstWrite, Server, TracedRun};
use engine::base::{Address, Dur, Id, SimTime};
use engine::redis::registry::Registry;
use engine::redis::rules::{Rules, Version};
use engine::trace::sentinel::Place;
use engine::trace::{Event, Fact, FactId, HostId, Names, NodeId, Trace};
use engine::world::plan::Plan;
pub(super) use index::StoryIndex;
use support::Order as _;

const SHORT_ID_LEN: usize = 8;
const DEFAULT_NODE_TIMEOUT_MS: u64 = 15_000;

/// A trace with the context needed to interpret it.
#[derive(Clone, Copy)]
pub(crate) struct TraceStory<'a> {
    pub trace: &'a Trace,
    pub names: &'a Registry,
    pub plan: &'a Plan,
    index: &'a StoryIndex,
    /// The events that queries see, in chronological order.
    focus: &'a [FactId],
}

impl<'a> TraceStory<'a> {
    /// Leaves out the events that the nodes of a cluster record about each other, such as
    /// suspicions and votes.
    pub(super) fn new(run: TracedRun<'a>, index: &'a StoryIndex) -> TraceStory<'a> {
        let TracedRun { trace, names, plan } = run;
        TraceStory { trace, names, plan, index, focus: &index.other_events }
    }

    /// Limits the story to these events, such as those from [`TraceStory::relevant_events`].
    pub fn limited_to(self, focus: &'a [FactId]) -> TraceStory<'a> {
        TraceStory { focus, ..self }
    }

    /// Leaves out the events that all nodes record about each other, such as suspicions and votes.
    pub fn without_peer_reports(self) -> TraceStory<'a> {
        self.limited_to(&self.index.other_events)
    }

    /// Keeps only the events that other nodes record about this one.
    pub fn about(self, host: HostId) -> TraceStory<'a> {
        self.limited_to(self.index.about.get(&host).map_or(&[], Vec::as_slice))
    }

    /// Keeps only the events and thoughts of one sentinel.
    pub fn of_sentinel(self, host: HostId) -> TraceStory<'a> {
        self.limited_to(self.index.of_sentinels.get(&host).map_or(&[], Vec::as_slice))
    }

    pub fn sentinels(self) -> impl Iterator<Item = HostId> {
        self.index.of_sentinels.keys().copied()
    }

    /// Returns the events needed to explain one failover, within its time.
    pub fn relevant_events(
        self,
        victim: HostId,
        winner: Option<HostId>,
        from: SimTime,
        to: SimTime,
    ) -> Vec<FactId> {
        let hosts: BTreeSet<HostId> = winner.into_iter().chain([victim]).collect();
        let ids = |story: TraceStory<'a>| story.between(from, to).map(|(id, _)| id);
        let mut all = Vec::from_iter(ids(self.without_peer_reports()));
        for host in hosts {
            all.extend(ids(self.about(host)));
        }
        // This sort merges the parts, each of which is in order.
        all.sort();
        all
    }

    /// Returns the events from `from` up to and including `to`.
    pub fn between(
        self,
        from: SimTime,
        to: SimTime,
    ) -> impl DoubleEndedIterator<Item = (FactId, &'a Event)> + Clone {
        let events = &self.trace.events;
        let past = &self.focus[..self.focus.partition_point(|id| events[id.index()].at <= to)];
        let first = past.partition_point(|id| events[id.index()].at < from);
        past[first..].iter().map(move |&id| (id, &events[id.index()]))
    }

    /// Like [`TraceStory::between`], without the ids.
    pub fn events(self, from: SimTime, to: SimTime) -> impl DoubleEndedIterator<Item = &'a Event> {
        self.between(from, to).map(|(_, e)| e)
    }

    pub fn time(self, id: FactId) -> Option<SimTime> {
        self.trace.get(id).map(|e| e.at)
    }

    /// Returns the name of the sentinel with this id, falling back to a prefix of the id.
    pub fn sentinel_name(self, id: &str) -> String {
        self.names.called_by(id).unwrap_or_else(|| id.chars().take(SHORT_ID_LEN).collect())
    }

    pub fn sentinel_with_id(self, id: &str) -> Option<HostId> {
        self.names.find_host(&self.names.called_by(id)?)
    }

    pub fn has_sentinels(self) -> bool {
        self.index.has_sentinels
    }

    pub fn is_cluster_node(self, host: HostId) -> bool {
        self.plan.nodes.get(host.index()).is_some_and(|node| node.conf.cluster_enabled)
    }

    /// Returns when the deployment was formed.
    pub fn time_zero(self) -> SimTime {
        self.index.time_zero
    }

    pub fn end(self) -> SimTime {
        self.index.end.unwrap_or_default()
    }

    /// Returns the data node that has an address, or had it before it moved.
    pub fn server_at(self, at: Place) -> Server {
        let nodes = &self.plan.nodes;
        let found = nodes.iter().position(|n| n.sentinel.is_none() && n.listens_at(at.into()));
        let had_it = |&host: &HostId| {
            let node = nodes.get(host.index());
            node.is_some_and(|node| node.sentinel.is_none() && node.conf.port == at.port)
        };
        let former = || self.names.former_hosts(at.address()).find(had_it);
        found.map(HostId::new).or_else(former).map_or(Server::Address(at), Server::Host)
    }

    /// Returns the master that a node has last been told to follow, even if it was promoted since.
    pub fn master_of(self, replica: HostId) -> Option<HostId> {
        let place = match self.index.followed.get(&replica) {
            Some(&Server::Host(master)) => return Some(master),
            Some(&Server::Address(place)) => place,
            None => {
                let configured = self.plan.nodes.get(replica.index())?.conf.replicaof.as_ref()?;
                Place { ip: Address::parse(&configured.host), port: configured.port }
            }
        };
        self.server_at(place).host()
    }

    /// Returns the present id of a cluster's node.
    pub fn node_of(self, host: HostId) -> Option<NodeId> {
        // A coarse trace does not show how nodes get their ids.
        let mut all = (0..self.names.node_count()).map(NodeId::new);
        let known = self.index.node_ids.get(&host).copied();
        known.or_else(|| all.rfind(|&node| self.owner(node) == Some(host)))
    }

    /// Returns the nodes of a cluster that have asked for votes in an epoch.
    pub fn candidates_in(self, epoch: u64) -> &'a [HostId] {
        self.index.candidates.get(&epoch).map_or(&[], Vec::as_slice)
    }

    pub fn owner(self, node: NodeId) -> Option<HostId> {
        self.names.owner(node)
    }

    /// Returns the `cluster-node-timeout` that is in force on a node at a time, in ms.
    pub fn node_timeout(self, host: HostId, at: SimTime) -> u64 {
        let mut changes = self.index.node_timeouts.get(&host).into_iter().flatten();
        if let Some(&(_, ms)) = changes.rfind(|(since, _)| *since <= at) {
            return ms;
        }
        let node = self.plan.nodes.get(host.index());
        node.map_or(DEFAULT_NODE_TIMEOUT_MS, |node| node.conf.cluster_node_timeout)
    }

    pub fn is_running(self, host: HostId, at: SimTime) -> bool {
        self.index.running.contains(host, at)
    }

    /// Returns the nodes whose process is running and not paused at the given time.
    pub fn running(self, time: SimTime) -> BTreeSet<HostId> {
        self.index.running.members(time)
    }

    /// Returns the nodes that own slots at the given time, according to the other nodes.
    pub fn masters(self, time: SimTime) -> BTreeSet<HostId> {
        self.index.masters.members(time)
    }

    pub fn is_master(self, host: HostId, at: SimTime) -> bool {
        self.index.masters.contains(host, at)
    }

    /// Returns when a node last became a master with slots.
    pub fn became_master(self, host: HostId, until: SimTime) -> Option<SimTime> {
        self.index.masters.joined(host, until)
    }

    /// Returns the sentinels that are in TILT mode, in the order in which they entered it.
    pub fn in_tilt(self, at: SimTime) -> Vec<HostId> {
        let mut sentinels = Vec::from_iter(self.index.in_tilt.members(at));
        sentinels.order_by_key(|&sentinel| self.index.in_tilt.joined(sentinel, at));
        sentinels
    }

    /// Returns the write that a server accepted at `at`.
    pub fn write_at(self, server: HostId, at: SimTime) -> FirstWrite {
        FirstWrite { at, client: self.client_of_write(server, at) }
    }

    fn client_of_write(self, server: HostId, at: SimTime) -> Option<HostId> {
        // A write is recorded twice: by the server, and by the client when the reply arrives.
        let written = self.events(at, at).find_map(|e| match e.fact {
            Fact::WriteAccepted { by, slot } if e.host == server && by != server => Some(slot),
            _ => None,
        })?;
        let mut later = self.without_peer_reports().events(at, at + Dur::secs(1));
        let client = later.find(|e| e.fact == Fact::WriteAccepted { by: e.host, slot: written })?;
        Some(client.host)
    }

    /// Returns when a host first became a replica, from `from` on.
    pub fn demoted_at(self, host: HostId, from: SimTime) -> Option<SimTime> {
        let follows = |e: &&Event| {
            e.host == host
                && matches!(e.fact, Fact::Reconfigured { .. } | Fact::ReplicaofEnabled { .. })
        };
        self.without_peer_reports().events(from, self.end()).find(follows).map(|e| e.at)
    }

    /// Returns the event in which a replica accepted the CLUSTER FAILOVER that led to this one.
    pub fn command_behind(self, of: FactId) -> Option<FactId> {
        self.find_cause(of, |fact| matches!(fact, Fact::ManualAccepted { .. } | Fact::TakingOver))
    }

    /// Walks back from an event through its chain of causes, and returns the first event matching
    /// `test`.
    pub fn find_cause(self, of: FactId, test: impl Fn(&Fact) -> bool) -> Option<FactId> {
        let is_it = |&id: &FactId| self.trace.get(id).is_some_and(|e| test(&e.fact));
        self.trace.chain(of).into_iter().find(is_it)
    }
}

/// Returns the node whose failure caused the event.
pub fn failed_node(trace: &Trace, of: FactId) -> Option<NodeId> {
    trace.chain(of).into_iter().find_map(|id| marked_as_failed(&trace.get(id)?.fact))
}

/// Returns the version rules in effect on a host at a given time, taking upgrades into account.
pub fn rules_at(trace: &Trace, plan: &Plan, host: HostId, at: SimTime) -> Arc<Rules> {
    let first = plan.nodes.get(host.index()).map(|node| node.rules.clone()).unwrap_or_default();
    // Without an upgrade in the plan, there is no need to search the trace.
    if !plan.has_upgrade() {
        return first;
    }
    let before = &trace.events[..trace.events.partition_point(|e| e.at <= at)];
    let release = before.iter().rev().filter(|e| e.host == host).find_map(|e| match &e.fact {
        Fact::Upgraded { release } => Version::read(release).ok(),
        _ => None,
    });
    release.map_or(first.clone(), |version| Arc::new(first.in_version(version)))
}

/// Returns the moment that is `time` before `at`, or else the start of the simulation.
pub(crate) fn earlier_by(at: SimTime, time: Dur) -> SimTime {
    SimTime(at.0.saturating_sub(time.0))
}

pub fn just_before(at: SimTime) -> SimTime {
    earlier_by(at, Dur::us(1))
}

/// Returns whether the event stops or freezes a process.
pub(crate) fn stops_process(fact: &Fact) -> bool {
    matches!(fact, Fact::Killed | Fact::Crashed | Fact::Exited { .. } | Fact::Paused)
}

/// Returns the node that the event marks as FAIL, if any.
pub(super) fn marked_as_failed(fact: &Fact) -> Option<NodeId> {
    if let Fact::FailQuorum { node, .. } | Fact::FailMessage { node, .. } = *fact {
        Some(node)
    } else {
        None
    }
}
