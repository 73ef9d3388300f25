//! Decides which failover each event belongs to. A [`Case`] collects the events of one.

mod cluster;
mod sentinel;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::story::TraceStory;
use super::{EventKind, FailoverEvent, FailoverRecord, Server};
use engine::base::SimTime;
use engine::trace::{Event, Fact, FactId, HostId, NodeId};

pub(super) use cluster::ClusterSorter;
pub(super) use sentinel::{AttemptStart, SentinelSorter};

#[derive(Clone, Debug)]
pub(super) struct Case {
    pub victim: Server,
    /// `None` outside a cluster.
    pub victim_node: Option<NodeId>,
    pub events: Vec<FailoverEvent>,
    /// Empty without sentinels.
    pub attempts: Vec<AttemptStart>,
    pub promotion: Option<Promotion>,
    pub abandoned: Option<SimTime>,
    /// Its record, once later events no longer change it.
    pub settled: Option<Arc<FailoverRecord>>,
    /// The nodes that suspect the victim now.
    doubters: BTreeMap<HostId, Doubt>,
    /// The replicas that carry out a command, or the sentinels whose attempt is under way.
    at_work: BTreeSet<HostId>,
    is_winner_replaced: bool,
    /// Whether the victim has become a master again since the promotion.
    is_victim_back: bool,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Promotion {
    pub event: FactId,
    pub winner: Server,
    pub at: SimTime,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Doubt {
    Suspected,
    Failed,
}

impl Case {
    pub fn is_open(&self) -> bool {
        self.promotion.is_none() && self.abandoned.is_none()
    }

    /// Returns whether nobody works on it, and its outcome no longer decides who is the master.
    pub fn is_history(&self) -> bool {
        self.at_work.is_empty() && (self.abandoned.is_some() || self.is_winner_replaced)
    }

    pub fn first_event(&self, test: impl Fn(EventKind) -> bool) -> Option<&FailoverEvent> {
        self.events.iter().find(|event| test(event.kind))
    }

    fn add(&mut self, story: TraceStory<'_>, event: FailoverEvent) {
        self.events.push(event);
        self.settled = None;
        match event.kind {
            EventKind::Suspects => {
                self.doubters.insert(event.host, Doubt::Suspected);
            }
            kind if kind.is_verdict() => {
                self.doubters.insert(event.host, Doubt::Failed);
            }
            EventKind::ClearsSuspicion => {
                self.doubters.remove(&event.host);
                self.abandon_if_idle(story, event.at);
            }
            _ => {}
        }
    }

    fn stop_work(&mut self, story: TraceStory<'_>, host: HostId, at: SimTime) {
        if self.at_work.remove(&host) {
            self.abandon_if_idle(story, at);
        }
    }

    fn abandon_if_idle(&mut self, story: TraceStory<'_>, at: SimTime) {
        let is_doubted = || self.doubters.keys().any(|&host| story.is_running(host, at));
        if self.is_open() && self.at_work.is_empty() && !is_doubted() {
            self.abandoned = Some(at);
        }
    }

    /// Of a node's opinions, only a cluster's FAIL survives a restart.
    fn note_restart(&mut self, story: TraceStory<'_>, host: HostId, at: SimTime) {
        let Some(&doubt) = self.doubters.get(&host) else { return };
        if doubt == Doubt::Suspected || self.victim_node.is_none() {
            self.doubters.remove(&host);
            // Those who are down may still come back with their opinion.
            if self.victim.host().is_some_and(|victim| story.is_running(victim, at)) {
                self.abandon_if_idle(story, at);
            }
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Cases {
    /// In the order in which they were opened.
    pub all: Vec<Case>,
    /// The index of each victim's latest case.
    latest: BTreeMap<Server, usize>,
    promotions: usize,
}

impl Cases {
    pub fn promotions(&self) -> usize {
        self.promotions
    }

    /// Returns the index of the victim's open case.
    pub fn open_case(&self, victim: Server) -> Option<usize> {
        self.latest.get(&victim).copied().filter(|&index| self.all[index].is_open())
    }

    /// Returns the index of the victim's open case, which may be a new one.
    pub fn open(&mut self, victim: Server, victim_node: Option<NodeId>) -> usize {
        if let Some(index) = self.open_case(victim) {
            return index;
        }
        self.all.push(Case {
            victim,
            victim_node,
            events: Vec::new(),
            attempts: Vec::new(),
            promotion: None,
            abandoned: None,
            settled: None,
            doubters: BTreeMap::new(),
            at_work: BTreeSet::new(),
            is_winner_replaced: false,
            is_victim_back: false,
        });
        self.latest.insert(victim, self.all.len() - 1);
        self.all.len() - 1
    }

    /// Returns the case in which the victim was replaced, unless it has become a master again. A
    /// node that has not heard of the winner may still suspect it, or ask for votes.
    fn replacement_of(&self, victim: Server) -> Option<usize> {
        let index = *self.latest.get(&victim)?;
        let case = &self.all[index];
        (case.promotion.is_some() && !case.is_victim_back).then_some(index)
    }

    fn note_return(&mut self, master: Server) {
        if let Some(index) = self.replacement_of(master) {
            self.all[index].is_victim_back = true;
        }
    }

    pub fn add(
        &mut self,
        index: usize,
        story: TraceStory<'_>,
        id: FactId,
        e: &Event,
        kind: EventKind,
    ) {
        self.all[index].add(story, FailoverEvent { at: e.at, host: e.host, id, kind });
    }

    pub fn promote(
        &mut self,
        index: usize,
        story: TraceStory<'_>,
        id: FactId,
        e: &Event,
        winner: Server,
    ) {
        let victim = self.all[index].victim;
        for case in &mut self.all {
            case.is_winner_replaced |= case.promotion.is_some_and(|it| it.winner == victim);
        }
        self.note_return(winner);
        self.add(index, story, id, e, EventKind::Promotes);
        self.all[index].promotion = Some(Promotion { event: id, winner, at: e.at });
        self.promotions += 1;
    }

    /// Reads the events that mean the same in all kinds of deployment.
    pub fn read_host_event(&mut self, story: TraceStory<'_>, id: FactId, e: &Event) {
        match e.fact {
            Fact::Started { boot: 2.., .. } => {
                for case in self.all.iter_mut().filter(|case| case.is_open()) {
                    case.note_restart(story, e.host, e.at);
                }
            }
            Fact::Killed | Fact::Crashed | Fact::Exited { .. } => {
                for case in &mut self.all {
                    case.stop_work(story, e.host, e.at);
                }
            }
            Fact::Reconfigured { .. } | Fact::ReplicaofEnabled { .. } => {
                if let Some(index) = self.replacement_of(Server::Host(e.host))
                    && self.all[index].first_event(|kind| kind == EventKind::Rejoins).is_none()
                {
                    self.add(index, story, id, e, EventKind::Rejoins);
                }
            }
            _ => {}
        }
    }
}
