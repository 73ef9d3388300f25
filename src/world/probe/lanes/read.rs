//! What each fact of the trace changes in the lanes.

use std::ops::RangeInclusive;

use super::{Doubt, FailoverPhases, LaneState, Lanes, Mark, MarkKind};
use crate::base::{Dur, Id, SimTime};
use crate::redis::{Addr, registry::Registry};
use crate::trace::sentinel::{Detail, Kind, Place, SentinelEvent, SentinelNote, Watched};
use crate::trace::{Event, Fact, FactId, HostId, NodeId};
use crate::world::NO_HOST;
use crate::world::probe::view::{Process, Role};

/// If the cluster recovers within this time after a promotion, that is part of the failover.
const SPREAD_WINDOW: Dur = Dur::secs(2);

impl Lanes {
    pub(super) fn read_fact(&mut self, id: FactId, e: &Event, names: &Registry) {
        self.read_host_fact(id, e);
        self.read_replication_fact(id, e);
        self.read_cluster_fact(id, e, names);
        if let Fact::Sentinel(event) = &e.fact {
            self.read_sentinel_event(e.host, e.at, id, event);
        }
    }

    fn read_host_fact(&mut self, id: FactId, e: &Event) {
        let Event { host, at, .. } = *e;
        match &e.fact {
            Fact::Killed | Fact::Exited { .. } => self.record_down(host, at, id, Process::Stopped),
            Fact::Crashed => self.record_down(host, at, id, Process::Off),
            Fact::Started { .. } => {
                // Redis saves nodes.conf when it marks a node as FAIL, but not when it marks a node
                // as PFAIL. So normally, only FAIL survives a restart.
                self.opinions.retain(|(_, holder), doubt| *holder != host || *doubt == Doubt::Fail);
                self.set_process(host, at, Process::Starting);
                self.update_state(host, at, |state| {
                    state.state_ok = false;
                    state.syncing = false;
                });
                self.add_mark(host, at, MarkKind::Started, id);
            }
            Fact::Ready { .. } | Fact::SentinelNote(SentinelNote::Running { .. }) => {
                self.set_process(host, at, Process::Up);
                if self.nodes.get(host.index()).is_some_and(|node| !node.has_cluster_state) {
                    // A node without cluster mode has no cluster state, so it counts as ok.
                    self.update_state(host, at, |state| state.state_ok = true);
                }
            }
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
            _ => {}
        }
    }

    fn read_replication_fact(&mut self, id: FactId, e: &Event) {
        let Event { host, at, .. } = *e;
        match &e.fact {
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
            _ => {}
        }
    }

    fn read_cluster_fact(&mut self, id: FactId, e: &Event, names: &Registry) {
        let Event { host, at, .. } = *e;
        let who = |node: NodeId| names.owner(node).unwrap_or(NO_HOST);
        match &e.fact {
            Fact::StateChanged { ok } => {
                self.update_state(host, at, |state| state.state_ok = *ok);
                if *ok {
                    self.extend_spread(at);
                }
            }
            Fact::Pfail { node } => {
                self.set_opinion(who(*node), host, at, Some(Doubt::Pfail));
                if self.is_master(who(*node)) {
                    self.failover_after_fault(who(*node)).suspected.get_or_insert(at);
                }
            }
            Fact::PfailCleared { node } | Fact::FailCleared { node, .. } => {
                self.clear_opinion(who(*node), host, at)
            }
            Fact::FailQuorum { node, .. } | Fact::FailMessage { node, .. } => {
                self.set_opinion(who(*node), host, at, Some(Doubt::Fail));
                if self.is_master(who(*node)) {
                    self.failover_after_fault(who(*node)).failed.get_or_insert(at);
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
                let failover = self.open_failover(who(*from), None);
                failover.winner = Some(host);
                failover.election = election;
                failover.won = Some(at);
                self.faults.remove(&who(*from));
            }
            Fact::SlotsMoved { to, from, .. }
                if host != who(*from) && host.index() < self.lanes.len() =>
            {
                self.note_spread(who(*from), Some(who(*to)), at);
            }
            _ => {}
        }
    }

    fn add_mark(&mut self, host: HostId, at: SimTime, kind: MarkKind, fact: FactId) {
        if let Some(lane) = self.lanes.get_mut(host.index()) {
            lane.marks.push(Mark { at, kind, fact });
        }
    }

    fn set_opinion(&mut self, about: HostId, holder: HostId, at: SimTime, opinion: Option<Doubt>) {
        if let Some(lane) = self.lanes.get_mut(about.index()) {
            lane.opinions.push((at, holder, opinion.map(|doubt| doubt == Doubt::Fail)));
        }
        match opinion {
            Some(doubt) => self.opinions.insert((about, holder), doubt),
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
        let mut suspected_by = 0;
        let mut failed_by = 0;
        for (&(_, holder), doubt) in self.opinions.range(pairs_starting_with(about)) {
            if runs(holder) {
                match doubt {
                    Doubt::Pfail => suspected_by += 1,
                    Doubt::Fail => failed_by += 1,
                }
            }
        }
        self.update_state(about, at, |state| {
            state.suspected_by = suspected_by;
            state.failed_by = failed_by;
        });
    }

    fn current_state(&self, host: HostId) -> LaneState {
        let (_, state) = self.lanes[host.index()].states.last().expect("a lane has a first state");
        *state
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

    /// Returns when the node last stopped responding, or when its messages stopped reaching most
    /// other nodes, whichever is later.
    fn last_fault(&self, host: HostId) -> Option<SimTime> {
        let links = || self.cuts.range(pairs_starting_with(host));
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
        self.nodes.iter().position(|node| node.addr == addr).map(HostId::new)
    }

    /// Processes a sentinel event, treating S_DOWN as PFAIL and O_DOWN as FAIL.
    fn read_sentinel_event(&mut self, host: HostId, at: SimTime, id: FactId, e: &SentinelEvent) {
        let about = e.about.as_ref().and_then(|subject| self.host_at(subject.at));
        match (e.event, about) {
            (Kind::Sdown, Some(about)) => {
                let is_master = e.about.as_ref().is_some_and(|it| it.kind == Watched::Master);
                self.set_opinion(about, host, at, Some(Doubt::Pfail));
                if is_master && !self.is_replaced(about) {
                    self.failover_after_fault(about).suspected.get_or_insert(at);
                }
            }
            (Kind::Odown, Some(about)) => {
                self.set_opinion(about, host, at, Some(Doubt::Fail));
                if !self.is_replaced(about) {
                    self.open_failover(about, None).failed.get_or_insert(at);
                }
            }
            (Kind::OdownCleared, Some(about)) => {
                self.set_opinion(about, host, at, Some(Doubt::Pfail))
            }
            (Kind::SdownCleared, Some(about)) => self.clear_opinion(about, host, at),
            (Kind::TryFailover, Some(about)) => {
                self.add_mark(host, at, MarkKind::ElectionStarted, id);
                if !self.is_replaced(about) {
                    self.open_failover(about, None).election = Some(at);
                }
            }
            (Kind::Vote, _) => self.add_mark(host, at, MarkKind::Voted, id),
            (Kind::Elected, _) => self.add_mark(host, at, MarkKind::Won, id),
            (Kind::Promoted, Some(winner)) => {
                let master = e.about.as_ref().and_then(|s| self.host_at(s.master));
                if let Some(victim) = master {
                    let failover = self.open_failover(victim, None);
                    failover.winner = Some(winner);
                    failover.won = Some(at);
                    self.faults.remove(&victim);
                }
                self.add_mark(winner, at, MarkKind::Won, id);
                self.update_state(winner, at, |s| s.role = Role::Master);
            }
            (Kind::Switch, _) => {
                if let Detail::Switch { from, to } = e.detail
                    && let Some(victim) = self.host_at(from)
                {
                    self.note_spread(victim, self.host_at(to), at);
                }
            }
            _ => {}
        }
    }

    /// Adds the fact to `disagreements` if it makes the nodes' views diverge.
    pub(super) fn note_disagreement(&mut self, id: FactId, fact: &Fact, names: &Registry) {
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
                if self.opinions_differ(about) {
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

    /// Returns whether the other running nodes disagree on whether a node has failed.
    fn opinions_differ(&self, about: HostId) -> bool {
        let state = self.current_state(about);
        let others = self.running().filter(|&h| h != about).count();
        let suspected = usize::from(state.suspected_by);
        let failed = usize::from(state.failed_by);
        let fine = others.saturating_sub(suspected + failed);
        [suspected, failed, fine].into_iter().filter(|&holders| holders > 0).count() > 1
    }

    fn running(&self) -> impl Iterator<Item = HostId> + '_ {
        (0..self.lanes.len())
            .map(HostId::new)
            .filter(|&h| self.current_state(h).process == Process::Up)
    }

    /// Records that a node or a sentinel has learned who replaces `victim`.
    fn note_spread(&mut self, victim: HostId, winner: Option<HostId>, at: SimTime) {
        let mut failovers = self.failovers.iter_mut();
        if let Some(failover) = failovers.rfind(|f| f.victim == victim && f.winner == winner) {
            failover.spread = Some(at);
        }
    }

    /// Called when a node's cluster state returns to ok at `at`. If all running nodes now report
    /// ok, extends recent failovers to that time.
    fn extend_spread(&mut self, at: SimTime) {
        let are_all_ok = (0..self.lanes.len())
            .map(|i| self.current_state(HostId::new(i)))
            .all(|state| state.state_ok || !state.process.runs());
        if !are_all_ok {
            return;
        }
        for failover in &mut self.failovers {
            if failover.won.is_some_and(|won| at.since(won) < SPREAD_WINDOW) {
                failover.spread = Some(at);
            }
        }
    }

    /// Like [`Lanes::open_failover`], with the victim's last fault.
    fn failover_after_fault(&mut self, victim: HostId) -> &mut FailoverPhases {
        self.open_failover(victim, self.last_fault(victim))
    }

    /// Returns the unfinished failover of `victim`, or adds one that began at the time `fault`.
    fn open_failover(&mut self, victim: HostId, fault: Option<SimTime>) -> &mut FailoverPhases {
        let open = self.failovers.iter().rposition(|f| f.victim == victim && !f.is_over());
        let i = open.unwrap_or_else(|| {
            self.failovers.push(FailoverPhases { victim, fault, ..FailoverPhases::default() });
            self.failovers.len() - 1
        });
        &mut self.failovers[i]
    }
}

fn pairs_starting_with(host: HostId) -> RangeInclusive<(HostId, HostId)> {
    (host, HostId(0))..=(host, HostId(u32::MAX))
}
