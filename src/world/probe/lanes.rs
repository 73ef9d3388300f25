//! The history of a run for the timeline chart: one lane per node, and the phases of each failover.
//!
//! It is built from recorded facts only, incrementally as the run continues.

use std::collections::{BTreeMap, BTreeSet};

use super::view::{Process, Role};
use crate::base::{Id, SimTime};
use crate::redis::{Addr, registry::Registry};
use crate::trace::phase::{Milestones, Phase};
use crate::trace::sentinel::{Detail, Kind, Place, SentinelEvent, SentinelNote, Watched};
use crate::trace::{Event, Fact, FactId, HostId, NodeId};
use crate::world::plan::{NodeSpec, Plan};
use crate::world::timeline::Timeline;

/// A node's state during one interval of the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LaneState {
    pub process: Process,
    pub role: Role,
    /// Whether the node reports cluster_state:ok.
    pub state_ok: bool,
    /// Whether a full resynchronisation is in progress.
    pub syncing: bool,
    /// Number of running nodes that consider this node PFAIL.
    pub suspected_by: u16,
    /// Number of running nodes that consider this node FAIL.
    pub failed_by: u16,
}

/// The kind of event that a mark on a lane represents.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MarkKind {
    /// The process was killed or exited, or its machine crashed.
    Down,
    Started,
    Paused,
    Resumed,
    Command,
    ElectionStarted,
    Voted,
    Won,
    /// A master became a replica.
    Demoted,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mark {
    pub at: SimTime,
    pub kind: MarkKind,
    pub fact: FactId,
}

/// The history of one node.
#[derive(Clone, Debug, Default)]
pub struct Lane {
    /// The node's states, each with its start time.
    pub states: Vec<(SimTime, LaneState)>,
    pub marks: Vec<Mark>,
    /// Changes in other nodes' opinions of this one, as (time, other node, opinion). The opinion is
    /// `Some(true)` for FAIL, `Some(false)` for PFAIL and `None` for neither.
    pub opinions: Vec<(SimTime, HostId, Option<bool>)>,
}

/// The timestamps of one failover's phases. Each is `None` if the phase has not been reached or was
/// not observed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FailoverPhases {
    pub victim: HostId,
    pub winner: Option<HostId>,
    /// When the fault that caused the failover happened, if one was recorded.
    pub fault: Option<SimTime>,
    /// When a node first considered the failed master PFAIL.
    pub suspected: Option<SimTime>,
    /// When a node first considered the failed master FAIL.
    pub failed: Option<SimTime>,
    /// When the winner's election began. With sentinels, when the latest election began, even if
    /// nobody has won yet.
    pub election: Option<SimTime>,
    pub won: Option<SimTime>,
    /// The last time a node or sentinel learned of the new master, or a node's cluster state
    /// returned to ok.
    pub spread: Option<SimTime>,
}

impl FailoverPhases {
    /// Returns the name, start and end of each phase.
    pub fn phases(&self) -> Vec<(&'static str, SimTime, SimTime)> {
        let name = |phase: Phase| match phase {
            Phase::Agreement | Phase::Detection => "agree",
            Phase::ElectionDelay => "delay",
            Phase::Votes => "vote",
            Phase::Propagation => "spread",
            _ => phase.key(false),
        };
        let phases = self.milestones().phases().into_iter();
        phases.map(|time| (name(time.phase), time.from, time.to)).collect()
    }

    /// With sentinels, the votes last until the promotion.
    fn milestones(&self) -> Milestones {
        Milestones {
            began: self.fault,
            suspected: self.suspected,
            failed: self.failed,
            asked: self.election,
            promoted: self.won,
            propagated: self.spread,
            ..Milestones::default()
        }
    }

    /// Returns the earliest and latest of the known timestamps.
    pub fn extent(&self) -> Option<(SimTime, SimTime)> {
        let times = [self.fault, self.suspected, self.failed, self.election, self.won, self.spread];
        times.into_iter().flatten().next().zip(times.into_iter().flatten().next_back())
    }
    fn is_over(&self) -> bool {
        self.won.is_some()
    }
}

/// Data for the timeline chart: a lane for each node, and the phases of each failover.
#[derive(Clone, Debug, Default)]
pub struct Lanes {
    pub lanes: Vec<Lane>,
    pub failovers: Vec<FailoverPhases>,
    /// The winner and the milestones of each completed failover, from an analysis of the whole
    /// trace. The layers above fill this in.
    pub(crate) explained: Vec<(HostId, Milestones)>,
    addresses: Vec<Addr>,
    /// For each node, true if it has no cluster state because it is a sentinel or has cluster mode
    /// disabled.
    lacks_cluster_state: Vec<bool>,
    /// Events that started a disagreement between nodes about a failure, the owner of slots, or the
    /// cluster state.
    pub disagreements: Vec<FactId>,
    /// Nodes about which the others currently disagree.
    disputed: BTreeSet<HostId>,
    states_differ: bool,
    /// Number of facts processed so far.
    done: usize,
    /// Current suspicions, keyed by (suspected node, observer): `true` for FAIL, `false` for PFAIL.
    opinions: BTreeMap<(HostId, HostId), bool>,
    faults: BTreeMap<HostId, SimTime>,
    /// When each link was cut, keyed by (sender, receiver).
    cuts: BTreeMap<(HostId, HostId), SimTime>,
    elections: BTreeMap<HostId, SimTime>,
}

impl Lanes {
    pub fn new(plan: &Plan) -> Lanes {
        let nodes = plan.nodes.len();
        let state = LaneState {
            process: Process::Stopped,
            role: Role::Master,
            state_ok: false,
            syncing: false,
            suspected_by: 0,
            failed_by: 0,
        };
        let lane = Lane { states: vec![(SimTime::ZERO, state)], ..Lane::default() };
        Lanes {
            lanes: vec![lane; nodes],
            addresses: plan.nodes.iter().map(NodeSpec::addr).collect(),
            lacks_cluster_state: plan
                .nodes
                .iter()
                .map(|n| !n.conf.cluster_enabled || n.sentinel.is_some())
                .collect(),
            ..Lanes::default()
        }
    }

    /// Returns the failovers with at least one complete phase.
    pub fn shown_failovers(&self) -> impl Iterator<Item = &FailoverPhases> {
        self.failovers.iter().filter(|f| !self.milestones(f).outage_phases().is_empty())
    }

    /// Returns the milestones of a failover: the explained ones or, until then, those seen here.
    pub(crate) fn milestones(&self, failover: &FailoverPhases) -> Milestones {
        let is_it = |(winner, times): &&(HostId, Milestones)| {
            failover.winner == Some(*winner) && failover.won == times.promoted
        };
        self.explained.iter().find(is_it).map_or_else(|| failover.milestones(), |(_, times)| *times)
    }

    /// Returns the number of facts processed so far.
    pub fn done(&self) -> usize {
        self.done
    }

    /// Returns a node's state at time `t`.
    pub fn at(&self, node: usize, t: SimTime) -> LaneState {
        let states = &self.lanes[node].states;
        states[states.partition_point(|(at, _)| *at <= t).saturating_sub(1)].1
    }

    /// Returns the history of `node` as seen by `by`, except for the role, which is always the
    /// actual one.
    ///
    /// The process is shown as up while `by` is running, and as off otherwise. `suspected_by` and
    /// `failed_by` are 1 if `by` considers the node PFAIL or FAIL, respectively.
    pub fn as_seen(&self, node: usize, by: usize) -> Vec<(SimTime, LaneState)> {
        let lane = &self.lanes[node];
        if node == by {
            let mine = |s: &LaneState| LaneState { suspected_by: 0, failed_by: 0, ..*s };
            return lane.states.iter().map(|(at, s)| (*at, mine(s))).collect();
        }
        let holder = HostId::new(by);
        let opinions = || lane.opinions.iter().filter(|(_, h, _)| *h == holder);
        let mut times: Vec<SimTime> = lane.states.iter().map(|(at, _)| *at).collect();
        times.extend(self.lanes[by].states.iter().map(|(at, _)| *at));
        times.extend(opinions().map(|(at, ..)| *at));
        times.sort_unstable();
        times.dedup();
        let mut held = opinions().peekable();
        let mut opinion = None;
        let mut out: Vec<(SimTime, LaneState)> = Vec::new();
        for at in times {
            while let Some((_, _, o)) = held.next_if(|(t, ..)| *t <= at) {
                opinion = *o;
            }
            let looks = self.at(by, at).process.runs();
            let state = LaneState {
                process: if looks { Process::Up } else { Process::Off },
                role: self.at(node, at).role,
                state_ok: true,
                syncing: false,
                suspected_by: u16::from(looks && opinion == Some(false)),
                failed_by: u16::from(looks && opinion == Some(true)),
            };
            if out.last().is_none_or(|(_, last)| *last != state) {
                out.push((at, state));
            }
        }
        out
    }

    /// Reads all events up to the formation of the deployment, then sets the nodes' initial roles,
    /// which are not in the trace.
    pub fn begin(&mut self, run: &Timeline, formed: SimTime, roles: &[Role]) {
        let upto = run.record().partition_point(|e| e.at <= formed);
        self.read(&run.record()[..upto], run.names());
        for (i, &role) in roles.iter().enumerate().filter(|(_, r)| **r != Role::Unknown) {
            self.set_role(i, formed, role);
        }
    }

    /// Sets a node's role from time `at` onwards.
    pub fn set_role(&mut self, node: usize, at: SimTime, role: Role) {
        self.update_state(HostId::new(node), at, |state| state.role = role);
    }

    /// Processes the facts added since the last call. `events` is the run's complete trace.
    pub fn read(&mut self, events: &[Event], names: &Registry) {
        for (i, e) in events.iter().enumerate().skip(self.done) {
            self.read_fact(FactId::new(i), e, names);
            self.note_disagreement(FactId::new(i), &e.fact, names);
        }
        self.done = self.done.max(events.len());
    }

    fn update_state(&mut self, host: HostId, at: SimTime, update: impl Fn(&mut LaneState)) {
        let Some(lane) = self.lanes.get_mut(host.index()) else { return };
        // The end of a slow command is recorded in advance, so there may already be later states.
        // Apply the change to those too.
        let later = lane.states.partition_point(|(since, _)| *since <= at);
        for (_, state) in &mut lane.states[later..] {
            update(state);
        }
        let (last_at, last) = lane.states[later - 1];
        let mut state = last;
        update(&mut state);
        if last_at == at {
            lane.states[later - 1].1 = state;
        } else if state != last {
            lane.states.insert(later, (at, state));
        }
    }

    fn add_mark(&mut self, host: HostId, at: SimTime, kind: MarkKind, fact: FactId) {
        if let Some(lane) = self.lanes.get_mut(host.index()) {
            lane.marks.push(Mark { at, kind, fact });
        }
    }

    fn set_opinion(&mut self, about: HostId, holder: HostId, at: SimTime, opinion: Option<bool>) {
        if let Some(lane) = self.lanes.get_mut(about.index()) {
            lane.opinions.push((at, holder, opinion));
        }
        match opinion {
            Some(failed) => self.opinions.insert((about, holder), failed),
            None => self.opinions.remove(&(about, holder)),
        };
        self.recount_opinions(about, at);
    }

    /// Records that `holder` no longer suspects `about`.
    fn clear_opinion(&mut self, about: HostId, holder: HostId, at: SimTime) {
        self.set_opinion(about, holder, at, None);
        if !self.opinions.keys().any(|(a, _)| *a == about) {
            // Nobody suspects the node any more. If no node considered it FAIL, this was a false
            // alarm.
            self.failovers.retain(|f| f.victim != about || f.is_over() || f.failed.is_some());
        }
    }

    fn recount_opinions(&mut self, about: HostId, at: SimTime) {
        let runs = |h: HostId| h.index() < self.lanes.len() && self.current_state(h).process.runs();
        let held = self.opinions.range((about, HostId(0))..=(about, HostId(u32::MAX)));
        let count = |fail: bool| {
            held.clone().filter(|((_, by), f)| **f == fail && runs(*by)).count() as u16
        };
        let suspected_by = count(false);
        let failed_by = count(true);
        self.update_state(about, at, |state| {
            state.suspected_by = suspected_by;
            state.failed_by = failed_by;
        });
    }

    fn current_state(&self, host: HostId) -> LaneState {
        self.lanes[host.index()].states.last().expect("a lane has a first state").1
    }

    fn set_process(&mut self, host: HostId, at: SimTime, process: Process) {
        self.update_state(host, at, |state| state.process = process);
        // A node's opinions only count while it is running.
        let about: Vec<HostId> = self
            .opinions
            .keys()
            .filter(|(_, holder)| *holder == host)
            .map(|(about, _)| *about)
            .collect();
        for a in about {
            self.recount_opinions(a, at);
        }
    }

    fn record_down(&mut self, host: HostId, at: SimTime, fact: FactId, process: Process) {
        self.set_process(host, at, process);
        self.faults.insert(host, at);
        self.add_mark(host, at, MarkKind::Down, fact);
    }

    fn read_fact(&mut self, id: FactId, e: &Event, names: &Registry) {
        let host = e.host;
        let at = e.at;
        let who = |node: NodeId| names.owner(node).unwrap_or(HostId(u32::MAX));
        match &e.fact {
            Fact::Killed | Fact::Exited { .. } => self.record_down(host, at, id, Process::Stopped),
            Fact::Crashed => self.record_down(host, at, id, Process::Off),
            Fact::Started { .. } => {
                // Redis saves nodes.conf when it marks a node as FAIL, but not when it marks a node
                // as PFAIL. So normally, only FAIL survives a restart.
                self.opinions.retain(|(_, holder), failed| *holder != host || *failed);
                self.set_process(host, at, Process::Starting);
                self.update_state(host, at, |state| {
                    state.state_ok = false;
                    state.syncing = false;
                });
                self.add_mark(host, at, MarkKind::Started, id);
            }
            Fact::Ready { .. } | Fact::SentinelNote(SentinelNote::Running { .. }) => {
                self.set_process(host, at, Process::Up);
                if self.lacks_cluster_state.get(host.index()).copied().unwrap_or(false) {
                    // A node without cluster mode has no cluster state, so it counts as ok.
                    self.update_state(host, at, |state| state.state_ok = true);
                }
            }
            Fact::Sentinel(event) => self.read_sentinel_event(host, at, id, event),
            Fact::Paused => {
                self.set_process(host, at, Process::Paused);
                self.faults.insert(host, at);
                self.add_mark(host, at, MarkKind::Paused, id);
            }
            Fact::Resumed => {
                self.set_process(host, at, Process::Up);
                self.faults.remove(&host);
                self.add_mark(host, at, MarkKind::Resumed, id);
            }
            Fact::LinkCut { from, to } if from.index().max(to.index()) < self.lanes.len() => {
                self.cuts.insert((*from, *to), at);
            }
            Fact::LinkHealed { from, to } => {
                self.cuts.remove(&(*from, *to));
            }
            Fact::Busy { time, .. } => {
                self.update_state(host, at, |state| state.process = Process::Busy);
                self.update_state(host, at + *time, |state| state.process = Process::Up);
                self.faults.insert(host, at);
            }
            Fact::Command { .. } => self.add_mark(host, at, MarkKind::Command, id),
            Fact::StateChanged { ok } => {
                self.update_state(host, at, |state| state.state_ok = *ok);
                if *ok {
                    self.extend_spread(at);
                }
            }
            Fact::Pfail { node } => {
                self.set_opinion(who(*node), host, at, Some(false));
                if self.is_master(who(*node)) {
                    self.open_failover(who(*node), Lanes::last_fault).suspected.get_or_insert(at);
                }
            }
            Fact::PfailCleared { node } | Fact::FailCleared { node, .. } => {
                self.clear_opinion(who(*node), host, at)
            }
            Fact::FailQuorum { node, .. } | Fact::FailMessage { node, .. } => {
                self.set_opinion(who(*node), host, at, Some(true));
                if self.is_master(who(*node)) {
                    self.open_failover(who(*node), Lanes::last_fault).failed.get_or_insert(at);
                }
            }
            Fact::ElectionStarted { .. } => {
                self.elections.insert(host, at);
                self.add_mark(host, at, MarkKind::ElectionStarted, id);
            }
            Fact::TakingOver => {
                self.elections.insert(host, at);
            }
            Fact::VoteGranted { .. } => self.add_mark(host, at, MarkKind::Voted, id),
            Fact::ElectionWon { .. } => self.add_mark(host, at, MarkKind::Won, id),
            Fact::Promoted { from } => {
                self.update_state(host, at, |state| state.role = Role::Master);
                if who(*from) == host {
                    return;
                }
                let election = self.elections.get(&host).copied();
                let failover = self.open_failover(who(*from), |_, _| None);
                failover.winner = Some(host);
                failover.election = election;
                failover.won = Some(at);
                self.faults.remove(&who(*from));
            }
            Fact::FullResync { .. } => self.update_state(host, at, |state| state.syncing = true),
            Fact::SyncDone
            | Fact::MasterLinkLost
            | Fact::SyncTimedOut { .. }
            | Fact::SyncBroken { .. } => {
                self.update_state(host, at, |state| state.syncing = false);
            }
            Fact::MasterModeEnabled { .. } => {
                self.update_state(host, at, |state| state.role = Role::Master)
            }
            Fact::Reconfigured { .. }
            | Fact::MigratingTo { .. }
            | Fact::ReplicaofEnabled { .. } => {
                if self.lanes.get(host.index()).is_some()
                    && self.current_state(host).role == Role::Master
                {
                    self.add_mark(host, at, MarkKind::Demoted, id);
                }
                self.update_state(host, at, |state| state.role = Role::Replica);
            }
            Fact::SlotsMoved { to, from, .. } => {
                let to = who(*to);
                let from = who(*from);
                let nodes = self.lanes.len();
                let moved = |failover: &&mut FailoverPhases| {
                    failover.victim == from
                        && failover.winner == Some(to)
                        && host != from
                        && host.index() < nodes
                };
                if let Some(failover) = self.failovers.iter_mut().rev().find(moved) {
                    failover.spread = Some(at);
                }
            }
            _ => {}
        }
    }

    /// Returns when the node last stopped responding, or when its messages stopped reaching most
    /// other nodes, whichever is later.
    fn last_fault(&self, host: HostId) -> Option<SimTime> {
        let links = || self.cuts.range((host, HostId(0))..=(host, HostId(u32::MAX)));
        let is_cut_off = links().count() * 2 > self.lanes.len() - 1;
        let cut = if is_cut_off { links().map(|(_, at)| *at).max() } else { None };
        self.faults.get(&host).copied().max(cut)
    }

    /// Returns whether the node is a master that has not been replaced.
    fn is_master(&self, host: HostId) -> bool {
        host.index() < self.lanes.len()
            && self.current_state(host).role == Role::Master
            && !self.is_replaced(host)
    }

    /// Returns whether another node has replaced this one, in which case a late failure report does
    /// not start a new failover.
    fn is_replaced(&self, host: HostId) -> bool {
        let last = self.failovers.iter().rfind(|f| f.victim == host || f.winner == Some(host));
        last.is_some_and(|f| f.victim == host && f.is_over())
    }

    fn host_at(&self, place: Place) -> Option<HostId> {
        let addr = Addr::from(place);
        self.addresses.iter().position(|a| *a == addr).map(HostId::new)
    }

    /// Processes a sentinel event, treating S_DOWN as PFAIL and O_DOWN as FAIL.
    fn read_sentinel_event(&mut self, host: HostId, at: SimTime, id: FactId, e: &SentinelEvent) {
        let about =
            e.about.as_ref().and_then(|s| Some((self.host_at(s.at)?, s.kind == Watched::Master)));
        match (e.event, about) {
            (Kind::Sdown, Some((about, master))) => {
                self.set_opinion(about, host, at, Some(false));
                if master && !self.is_replaced(about) {
                    self.open_failover(about, Lanes::last_fault).suspected.get_or_insert(at);
                }
            }
            (Kind::Odown, Some((about, _))) => {
                self.set_opinion(about, host, at, Some(true));
                if !self.is_replaced(about) {
                    self.open_failover(about, |_, _| None).failed.get_or_insert(at);
                }
            }
            (Kind::OdownCleared, Some((about, _))) => {
                self.set_opinion(about, host, at, Some(false))
            }
            (Kind::SdownCleared, Some((about, _))) => self.clear_opinion(about, host, at),
            (Kind::TryFailover, Some((about, _))) => {
                self.add_mark(host, at, MarkKind::ElectionStarted, id);
                if !self.is_replaced(about) {
                    self.open_failover(about, |_, _| None).election = Some(at);
                }
            }
            (Kind::Vote, _) => self.add_mark(host, at, MarkKind::Voted, id),
            (Kind::Elected, _) => self.add_mark(host, at, MarkKind::Won, id),
            (Kind::Promoted, Some((winner, _))) => {
                let master = e.about.as_ref().and_then(|s| self.host_at(s.master));
                if let Some(victim) = master {
                    let failover = self.open_failover(victim, |_, _| None);
                    failover.winner = Some(winner);
                    failover.won = Some(at);
                    self.faults.remove(&victim);
                }
                self.add_mark(winner, at, MarkKind::Won, id);
                self.update_state(winner, at, |s| s.role = Role::Master);
            }
            (Kind::Switch, _) => {
                if let Detail::Switch { from, to } = e.detail {
                    let from = self.host_at(from);
                    let to = self.host_at(to);
                    let mine = |failover: &&mut FailoverPhases| {
                        Some(failover.victim) == from && failover.winner == to
                    };
                    if let Some(failover) = self.failovers.iter_mut().rev().find(mine) {
                        failover.spread = Some(at);
                    }
                }
            }
            _ => {}
        }
    }

    /// Adds the fact to `disagreements` if it makes the nodes' views diverge.
    fn note_disagreement(&mut self, id: FactId, fact: &Fact, names: &Registry) {
        let begins = match fact {
            Fact::Sentinel(e) if e.event == Kind::Sdown => {
                // Sentinels detect failures independently, so the first one to do so disagrees with
                // the rest.
                let about = e.about.as_ref().and_then(|s| self.host_at(s.at));
                about.is_some_and(|h| self.current_state(h).suspected_by == 1)
            }
            Fact::Pfail { node }
            | Fact::PfailCleared { node }
            | Fact::FailCleared { node, .. }
            | Fact::FailQuorum { node, .. }
            | Fact::FailMessage { node, .. } => {
                let Some(about) = names.owner(*node).filter(|h| h.index() < self.lanes.len())
                else {
                    return;
                };
                let state = self.current_state(about);
                let others = self.running().filter(|&h| h != about).count();
                let suspected = usize::from(state.suspected_by);
                let failed = usize::from(state.failed_by);
                let differ = [suspected, failed, others.saturating_sub(suspected + failed)];
                if differ.iter().filter(|n| **n > 0).count() > 1 {
                    self.disputed.insert(about)
                } else {
                    self.disputed.remove(&about);
                    false
                }
            }
            Fact::StateChanged { .. } => {
                let reports =
                    |ok: bool| self.running().any(|h| self.current_state(h).state_ok == ok);
                let differ = reports(true) && reports(false);
                let differed = self.states_differ;
                self.states_differ = differ;
                differ && !differed
            }
            // At this moment, only the promoted node knows about its promotion.
            Fact::Promoted { .. } => true,
            _ => false,
        };
        if begins {
            self.disagreements.push(id);
        }
    }

    fn running(&self) -> impl Iterator<Item = HostId> + '_ {
        (0..self.lanes.len())
            .map(HostId::new)
            .filter(|&h| self.current_state(h).process == Process::Up)
    }

    /// Called when a node's cluster state returns to ok at `at`. If all running nodes now report
    /// ok, extends recent failovers to that time.
    fn extend_spread(&mut self, at: SimTime) {
        let all = (0..self.lanes.len())
            .map(|i| self.current_state(HostId::new(i)))
            .all(|state| state.state_ok || !state.process.runs());
        for failover in self.failovers.iter_mut().rev() {
            if failover.won.is_some_and(|won| at.since(won) < crate::base::Dur::secs(2)) && all {
                failover.spread = Some(at);
            }
        }
    }

    /// Returns the unfinished failover of `victim`, or adds a new one. `fault` determines when the
    /// victim failed.
    fn open_failover(
        &mut self,
        victim: HostId,
        fault: impl FnOnce(&Lanes, HostId) -> Option<SimTime>,
    ) -> &mut FailoverPhases {
        let open = self.failovers.iter().rposition(|f| f.victim == victim && !f.is_over());
        let i = open.unwrap_or_else(|| {
            let fault = fault(self, victim);
            self.failovers.push(FailoverPhases { victim, fault, ..FailoverPhases::default() });
            self.failovers.len() - 1
        });
        &mut self.failovers[i]
    }
}
