//! Queries on a trace: which hosts were running, which were masters, and which faults affected them
//! at a given time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::membership::Membership;
use crate::base::{Dur, Id, Lang, SimTime, tr};
use crate::redis::registry::Registry;
use crate::redis::rules::{Rules, Version};
use crate::trace::sentinel::Kind;
use crate::trace::text::headline_in;
use crate::trace::{Event, Fact, FactId, HostId, Names, NodeId, Trace};
use crate::world::plan::{Action, Formation, Plan};
use crate::world::routine::{Routine, Schedule};

/// A trace with the context needed to interpret it.
#[derive(Clone, Copy)]
pub(super) struct TraceStory<'a> {
    pub trace: &'a Trace,
    pub names: &'a Registry,
    pub plan: &'a Plan,
    index: &'a StoryIndex,
    /// Indices of the relevant events, in chronological order. `None` means all events.
    focus: Option<&'a [u32]>,
}

/// A per-host index of a trace. When hundreds of masters die together, there are thousands of
/// events about each of them. The index lets a single failover be explained without scanning them
/// all.
#[derive(Clone, Debug, Default)]
pub(super) struct StoryIndex {
    events_read: usize,
    /// For each host, the events in which any node reports something about it.
    about: BTreeMap<HostId, Vec<u32>>,
    /// All events that are not in `about`.
    other_events: Vec<u32>,
    /// Replicas that scheduled or started an election, or logged why they could not. Keyed by the
    /// node that they would replace, or by `None` if a command triggered the election.
    candidates: BTreeMap<Option<NodeId>, BTreeSet<HostId>>,
    /// For each sentinel, its events and thoughts.
    of_sentinels: BTreeMap<HostId, Vec<u32>>,
    /// For each host, when a slow command began, and until when it was busy at that moment.
    busy: BTreeMap<HostId, BTreeMap<SimTime, SimTime>>,
    /// The nodes whose process runs and is not paused.
    running: Membership<HostId>,
    /// The masters with slots.
    masters: Membership<HostId>,
    in_tilt: Membership<HostId>,
    cuts: Membership<(HostId, HostId)>,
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

impl StoryIndex {
    pub fn new(trace: &Trace, names: &Registry, plan: &Plan) -> StoryIndex {
        let mut index = StoryIndex::default();
        index.read(trace, names, plan);
        index
    }

    /// Adds the events that are new since the last call.
    pub fn read(&mut self, trace: &Trace, names: &Registry, plan: &Plan) {
        if self.events_read == 0 {
            for master in first_masters(plan) {
                self.masters.set(master, true, SimTime::ZERO);
            }
        }
        for (i, e) in trace.events.iter().enumerate().skip(self.events_read) {
            match subject(e, names) {
                Some(host) => self.about.entry(host).or_default().push(i as u32),
                None => self.other_events.push(i as u32),
            }
            if matches!(e.fact, Fact::Sentinel(_) | Fact::SentinelThought(_)) {
                self.of_sentinels.entry(e.host).or_default().push(i as u32);
            }
            if is_candidacy(&e.fact) {
                let failed = failed_node(trace, FactId::new(i));
                self.candidates.entry(failed).or_default().insert(e.host);
            }
            self.follow(e, names, plan);
        }
        self.events_read = trace.events.len();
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

/// Returns whether the event stops or freezes a process.
pub(super) fn stops_process(fact: &Fact) -> bool {
    matches!(fact, Fact::Killed | Fact::Crashed | Fact::Exited { .. } | Fact::Paused)
}

/// Returns whether the event is a replica scheduling or starting an election, or logging why it
/// cannot.
pub(super) fn is_candidacy(fact: &Fact) -> bool {
    matches!(
        fact,
        Fact::ElectionScheduled { .. } | Fact::ElectionStarted { .. } | Fact::CantFailover { .. }
    )
}

/// Returns the node that the event marks as FAIL, if any.
pub(super) fn marked_as_failed(fact: &Fact) -> Option<NodeId> {
    if let Fact::FailQuorum { node, .. } | Fact::FailMessage { node, .. } = *fact {
        Some(node)
    } else {
        None
    }
}

/// Returns the host that an event is about, if it is an event that one node records about another.
fn subject(e: &Event, names: &Registry) -> Option<HostId> {
    match e.fact {
        Fact::Pfail { node }
        | Fact::PfailCleared { node }
        | Fact::FailMessage { node, .. }
        | Fact::Reported { node, .. }
        | Fact::SlotsMoved { to: node, .. }
        | Fact::VoteGranted { to: node, .. }
        | Fact::VoteDenied { to: node, .. } => names.owner(node),
        Fact::VoteReceived { .. } => Some(e.host),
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

impl<'a> TraceStory<'a> {
    pub fn new(
        trace: &'a Trace,
        names: &'a Registry,
        plan: &'a Plan,
        index: &'a StoryIndex,
    ) -> TraceStory<'a> {
        TraceStory { trace, names, plan, index, focus: None }
    }

    /// Limits the story to the events with these indexes, such as those from
    /// [`TraceStory::relevant_indexes`].
    pub fn limited_to(self, focus: &'a [u32]) -> TraceStory<'a> {
        TraceStory { focus: Some(focus), ..self }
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

    /// Returns the indexes of the events needed to explain one failover, within its time.
    pub fn relevant_indexes(
        self,
        victim: (HostId, NodeId),
        winner: Option<HostId>,
        from: SimTime,
        to: SimTime,
    ) -> Vec<u32> {
        let mut hosts: BTreeSet<HostId> = winner.into_iter().chain([victim.0]).collect();
        for of in [Some(victim.1), None] {
            hosts.extend(self.index.candidates.get(&of).into_iter().flatten());
        }
        let indexes = |story: TraceStory<'a>| story.between(from, to).map(|(id, _)| id.0);
        let mut all = Vec::from_iter(indexes(self.without_peer_reports()));
        for host in hosts {
            all.extend(indexes(self.about(host)));
        }
        all.sort_unstable();
        all
    }

    /// Returns the events from `from` up to and including `to`.
    pub fn between(
        self,
        from: SimTime,
        to: SimTime,
    ) -> impl DoubleEndedIterator<Item = (FactId, &'a Event)> + Clone {
        let events = &self.trace.events;
        let focus = self.focus.unwrap_or_default();
        let at = |i: &u32| events[*i as usize].at;
        let (first, last) = match self.focus {
            Some(focus) => {
                (focus.partition_point(|i| at(i) < from), focus.partition_point(|i| at(i) <= to))
            }
            None => {
                (events.partition_point(|e| e.at < from), events.partition_point(|e| e.at <= to))
            }
        };
        let is_whole = self.focus.is_none();
        (first..last.max(first)).map(move |i| {
            let i = if is_whole { i } else { focus[i] as usize };
            (FactId::new(i), &events[i])
        })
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
        self.names.called_by(id).unwrap_or_else(|| id.chars().take(8).collect())
    }

    pub fn end(self) -> SimTime {
        self.trace.events.last().map_or(SimTime::ZERO, |e| e.at)
    }

    pub fn owner(self, node: NodeId) -> Option<HostId> {
        self.names.owner(node)
    }

    /// Returns the node's `cluster-node-timeout` in ms.
    pub fn node_timeout(self, host: HostId) -> u64 {
        self.plan.nodes.get(host.index()).map_or(15_000, |n| n.conf.cluster_node_timeout)
    }

    /// Breaks a node's election delay down into its components. `at` matters because an upgrade may
    /// change the formula.
    pub fn describe_delay(self, host: HostId, at: SimTime, delay_ms: i64) -> String {
        let rules = rules_at(self.trace, self.plan, host, at);
        super::words::describe_delay(&rules, self.node_timeout(host), delay_ms)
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
        sentinels.sort_by_key(|&sentinel| self.index.in_tilt.joined(sentinel, at));
        sentinels
    }

    /// Returns whether the event stops or freezes the host, or cuts a link to a voter that worked
    /// until then.
    pub fn is_fault_of(self, e: &Event, host: HostId) -> bool {
        match e.fact {
            Fact::LinkCut { from, to } => {
                e.cause == FactId::NONE && self.leads_to_voter(host, (from, to), e.at)
            }
            ref fact => {
                e.host == host && (stops_process(fact) || matches!(fact, Fact::Busy { .. }))
            }
        }
    }

    /// Returns whether a link is between a host and a node that has a say about its failure.
    fn leads_to_voter(self, host: HostId, (from, to): (HostId, HostId), at: SimTime) -> bool {
        if from != host && to != host {
            return false;
        }
        let other = if from == host { to } else { from };
        let node = self.plan.nodes.get(other.index());
        node.is_some_and(|node| node.sentinel.is_some()) || self.is_master(other, at)
    }

    /// Returns the host's most recent fault at or before `until`. If the host was already down or
    /// frozen then, or if several faults happened at the same time, returns the first.
    pub fn last_fault(self, host: HostId, until: SimTime) -> Option<FactId> {
        let story = self.without_peer_reports();
        let at = story.events(SimTime::ZERO, until).rfind(|e| self.is_fault_of(e, host))?.at;
        let at = self.down_since(host, at).unwrap_or(at);
        story.between(at, at).find(|(_, e)| self.is_fault_of(e, host)).map(|(id, _)| id)
    }

    /// Returns whether a node is dead, paused or busy, or cut off from a voter.
    pub fn is_unreachable(self, host: HostId, at: SimTime) -> bool {
        let slow_command = self.index.busy.get(&host).and_then(|all| all.range(..=at).next_back());
        let mut nodes = (0..self.plan.nodes.len()).map(HostId::new);
        !self.index.running.contains(host, at)
            || slow_command.is_some_and(|(_, &end)| end >= at)
            || nodes.any(|node| {
                self.is_cut(host, node, at) && self.leads_to_voter(host, (host, node), at)
            })
    }

    /// Returns whether the link between two hosts is cut in any direction.
    pub fn is_cut(self, a: HostId, b: HostId, at: SimTime) -> bool {
        self.index.cuts.contains((a, b), at) || self.index.cuts.contains((b, a), at)
    }

    /// Returns the fault that explains why a node was found to have failed at `at`. `None` if the
    /// node could be reached during the timeout before.
    pub fn fault_behind_failure(self, host: HostId, at: SimTime) -> Option<FactId> {
        let silent_since = SimTime(at.0.saturating_sub(Dur::ms(self.node_timeout(host)).0));
        let moment = [at, silent_since].into_iter().find(|&it| self.is_unreachable(host, it))?;
        self.last_fault(host, moment)
    }

    /// Returns when the host's process stopped or froze, if it is not running at `at`.
    pub fn down_since(self, host: HostId, at: SimTime) -> Option<SimTime> {
        self.index.running.left(host, at)
    }

    /// Describes the fault or command that began a failover.
    pub fn describe_trigger(self, id: FactId) -> Option<String> {
        let e = self.trace.get(id)?;
        let name = self.names.host_name(e.host);
        Some(match e.fact {
            Fact::Killed => tr!("{name} is killed", "{name} 的进程被杀掉"),
            Fact::LinkCut { .. } => tr!("a network partition begins", "网络分区开始"),
            _ => format!("{name} {}", headline_in(&e.fact, self.names, Lang::current())),
        })
    }

    /// Returns the client whose write a server accepted at `at`, if the trace shows it.
    pub fn client_of_write(self, server: HostId, at: SimTime) -> Option<String> {
        // The slot of a write that a server, or else a client, has recorded.
        let slot = |e: &Event, is_client: bool| match e.fact {
            Fact::WriteAccepted { by, slot } if (by == e.host) == is_client => Some(slot),
            _ => None,
        };
        let written =
            self.events(at, at).filter(|e| e.host == server).find_map(|e| slot(e, false))?;
        let mut later = self.without_peer_reports().events(at, at + Dur::secs(1));
        let client = later.find(|e| slot(e, true) == Some(written))?;
        Some(self.names.host_name(client.host).into())
    }

    /// Returns when a host first became a replica, from `from` on.
    pub fn demoted_at(self, host: HostId, from: SimTime) -> Option<SimTime> {
        let follows = |e: &&Event| {
            e.host == host
                && matches!(e.fact, Fact::Reconfigured { .. } | Fact::ReplicaofEnabled { .. })
        };
        self.without_peer_reports().events(from, self.end()).find(follows).map(|e| e.at)
    }

    /// Returns the time of the step that delays a host's messages at time `at`, if a round trip
    /// then takes at least `timeout_ms`. The trace has no event for such a step.
    pub fn delayed_since(self, host: HostId, at: SimTime, timeout_ms: u64) -> Option<SimTime> {
        let name = self.names.host_name(host);
        let mut delays = Vec::new();
        for (index, step) in self.plan.steps.iter().enumerate() {
            let Action::Slow { from, to, extra } = &step.action else { continue };
            let time = self.trace.time_zero() + step.at;
            // Messages that were sent just before its end are delayed, too.
            let is_over = matches!(
                self.plan.routine_at(index),
                Some(Routine::Fault(Schedule { lasts: Some(lasts), .. }))
                    if time + lasts + Dur::ms(timeout_ms) < at
            );
            if time <= at && !is_over && from.iter().chain(to).any(|node| node == name) {
                delays.push((time, *extra));
            }
        }
        let (since, extra) = delays.into_iter().max_by_key(|(time, _)| *time)?;
        (extra + extra >= Dur::ms(timeout_ms)).then_some(since)
    }

    /// Walks back from an event through its chain of causes, and returns the first event matching
    /// `test`.
    pub fn find_cause(self, of: FactId, test: impl Fn(&Fact) -> bool) -> Option<FactId> {
        let is_it = |&id: &FactId| self.trace.get(id).is_some_and(|e| test(&e.fact));
        self.trace.chain(of).into_iter().find(is_it)
    }
}

/// Returns the node whose failure caused the event.
pub(crate) fn failed_node(trace: &Trace, of: FactId) -> Option<NodeId> {
    trace.chain(of).into_iter().find_map(|id| marked_as_failed(&trace.get(id)?.fact))
}
