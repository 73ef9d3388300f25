//! Assigns the events of a cluster to its failovers.

use std::collections::{BTreeMap, BTreeSet};

use super::{Cases, Doubt};
use crate::account::failovers::story::{TraceStory, failed_node};
use crate::account::failovers::{EventKind, FailoverEvent, Server};
use engine::trace::{Event, Fact, FactId, FailoverKind, HostId, NodeId};
use support::Order as _;

#[derive(Clone, Debug, Default)]
pub(in crate::account::failovers) struct ClusterSorter {
    /// The case in which each replica has last taken part.
    candidates: BTreeMap<HostId, usize>,
    /// The candidates that have neither won nor withdrawn.
    standing: BTreeSet<HostId>,
    /// The events of candidates whose master is not known yet. A coarse trace or a log shows the
    /// victim of FORCE and TAKEOVER only with the promotion.
    unassigned: BTreeMap<HostId, Vec<FailoverEvent>>,
}

impl ClusterSorter {
    pub fn read(&mut self, cases: &mut Cases, story: TraceStory<'_>, id: FactId, e: &Event) {
        let mut sorting = Sorting { sorter: self, cases, story, id, e };
        sorting.read_opinion();
        sorting.read_command();
        sorting.read_election();
    }
}

/// The work on one event.
struct Sorting<'a> {
    sorter: &'a mut ClusterSorter,
    cases: &'a mut Cases,
    story: TraceStory<'a>,
    id: FactId,
    e: &'a Event,
}

impl Sorting<'_> {
    fn add(&mut self, index: usize, kind: EventKind) {
        self.cases.add(index, self.story, self.id, self.e, kind);
    }

    fn read_opinion(&mut self) {
        match self.e.fact {
            Fact::Pfail { node } => self.add_doubt(node, EventKind::Suspects),
            Fact::FailQuorum { node, reports, needed } => {
                self.add_doubt(node, EventKind::Condemns { reports: Some(reports), needed });
            }
            Fact::NodeReplaced { node, .. } => {
                self.add_doubt(node, EventKind::Condemns { reports: None, needed: 0 });
            }
            Fact::FailMessage { from, node } => {
                self.add_doubt(node, EventKind::HearsVerdict { from: self.story.owner(from) });
            }
            // In a large cluster, most reports reach a node that has already made up its mind.
            Fact::Reported { by, node }
                if let Some(index) = self.open_case(node)
                    && self.cases.all[index].doubters.get(&self.e.host) != Some(&Doubt::Failed)
                    && let Some(from) = self.story.owner(by) =>
            {
                self.add(index, EventKind::GetsReport { from });
            }
            Fact::PfailCleared { node } | Fact::FailCleared { node, .. }
                if let Some(victim) = self.story.owner(node)
                    && let Some(&index) = self.cases.latest.get(&Server::Host(victim))
                    && self.cases.all[index].doubters.contains_key(&self.e.host) =>
            {
                self.add(index, EventKind::ClearsSuspicion);
            }
            Fact::SlotsMoved { to, .. } if let Some(master) = self.story.owner(to) => {
                self.cases.note_return(Server::Host(master));
            }
            _ => {}
        }
    }

    fn open_case(&self, victim: NodeId) -> Option<usize> {
        self.cases.open_case(Server::Host(self.story.owner(victim)?))
    }

    fn add_doubt(&mut self, node: NodeId, kind: EventKind) {
        let Some(host) = self.story.owner(node) else { return };
        let victim = Server::Host(host);
        if let Some(index) = self.cases.replacement_of(victim) {
            self.add(index, kind);
        } else if self.story.is_master(host, self.e.at) || self.open_case(node).is_some() {
            let index = self.cases.open(victim, Some(node));
            self.add(index, kind);
        }
    }

    fn read_command(&mut self) {
        let host = self.e.host;
        match self.e.fact {
            Fact::ManualAccepted { forced: false } => self.begin_command(FailoverKind::Manual),
            Fact::ManualAccepted { forced: true } => self.begin_command(FailoverKind::Forced),
            Fact::TakingOver => self.begin_command(FailoverKind::Takeover),
            Fact::ManualRequested { by } if let Some(replica) = self.story.owner(by) => {
                if self.sorter.unassigned.contains_key(&replica) {
                    self.assign_command(replica, host);
                }
                self.add_for(replica, EventKind::PausesWrites);
            }
            Fact::ManualOffset { .. } => self.add_for(host, EventKind::LearnsOffset),
            Fact::ManualReady => self.add_for(host, EventKind::CatchesUp),
            Fact::ManualTimedOut => self.end_command(),
            _ => {}
        }
    }

    fn begin_command(&mut self, kind: FailoverKind) {
        let replica = self.e.host;
        if let Some(earlier) = self.sorter.candidates.remove(&replica) {
            self.cases.all[earlier].at_work.remove(&replica);
        }
        self.sorter.unassigned.insert(replica, Vec::new());
        self.add_for(replica, EventKind::Commanded(kind));
        if let Some(master) = self.story.master_of(replica) {
            self.assign_command(replica, master);
        }
    }

    fn assign_command(&mut self, replica: HostId, master: HostId) {
        let Some(node) = self.story.node_of(master) else { return };
        let index = self.cases.open(Server::Host(master), Some(node));
        self.cases.all[index].at_work.insert(replica);
        self.assign(replica, index);
    }

    fn assign(&mut self, replica: HostId, index: usize) {
        self.sorter.candidates.insert(replica, index);
        self.sorter.standing.insert(replica);
        if let Some(earlier) = self.sorter.unassigned.remove(&replica) {
            let events = &mut self.cases.all[index].events;
            events.extend(earlier);
            events.order_by_key(|event| event.id);
        }
    }

    /// The replica and its master each have a timeout.
    fn end_command(&mut self) {
        let Event { host, at, .. } = *self.e;
        self.sorter.unassigned.remove(&host);
        if let Some(index) = self.commanded_case(host) {
            self.add(index, EventKind::CommandTimesOut);
            self.cases.all[index].stop_work(self.story, host, at);
        } else if let Some(&index) = self.cases.latest.get(&Server::Host(host)) {
            self.add(index, EventKind::ResumesWrites);
        }
    }

    fn commanded_case(&self, replica: HostId) -> Option<usize> {
        let index = *self.sorter.candidates.get(&replica)?;
        self.cases.all[index].at_work.contains(&replica).then_some(index)
    }

    /// Adds an event to the case in which a replica takes part.
    fn add_for(&mut self, replica: HostId, kind: EventKind) {
        if let Some(events) = self.sorter.unassigned.get_mut(&replica) {
            events.push(FailoverEvent { at: self.e.at, host: self.e.host, id: self.id, kind });
        } else if let Some(&index) = self.sorter.candidates.get(&replica) {
            self.add(index, kind);
        }
    }

    fn read_election(&mut self) {
        let host = self.e.host;
        match self.e.fact {
            Fact::ElectionScheduled { delay_ms, rank, offset, .. } => {
                self.add_candidacy(EventKind::SchedulesElection { delay_ms, rank, offset });
            }
            Fact::ElectionStarted { epoch, .. } => {
                self.add_candidacy(EventKind::AsksForVotes { epoch });
            }
            Fact::CantFailover { why } => self.add_candidacy(EventKind::CannotFailOver(why)),
            Fact::RankUpdated { rank, added_ms } => {
                self.add_for(host, EventKind::MovesElection { added_ms, rank: Some(rank) });
            }
            Fact::ShardRankUpdated { added_ms, .. } => {
                self.add_for(host, EventKind::MovesElection { added_ms, rank: None });
            }
            Fact::VoteGranted { to, epoch } if let Some(candidate) = self.story.owner(to) => {
                self.add_for(candidate, EventKind::Votes { candidate, epoch });
            }
            Fact::VoteDenied { to, why } if let Some(candidate) = self.story.owner(to) => {
                self.add_for(candidate, EventKind::Refuses { candidate, why });
            }
            Fact::VoteReceived { from, votes, needed }
                if let Some(from) = self.story.owner(from) =>
            {
                self.add_for(host, EventKind::GetsVote { from, votes, needed });
            }
            Fact::ElectionReset { .. } if self.sorter.standing.contains(&host) => {
                self.add_for(host, EventKind::LosesElection);
            }
            Fact::ElectionWon { .. } => self.add_for(host, EventKind::IsElected),
            Fact::Promoted { from } => self.promote(from),
            Fact::Reconfigured { .. } | Fact::Killed | Fact::Crashed | Fact::Exited { .. } => {
                self.withdraw();
            }
            _ => {}
        }
    }

    fn add_candidacy(&mut self, kind: EventKind) {
        let replica = self.e.host;
        if self.commanded_case(replica).is_none()
            && let Some(node) = failed_node(self.story.trace, self.id)
            && let Some(host) = self.story.owner(node)
        {
            let victim = Server::Host(host);
            let replacement = self.cases.replacement_of(victim);
            let index = replacement.unwrap_or_else(|| self.cases.open(victim, Some(node)));
            self.assign(replica, index);
        } else if self.commanded_case(replica).is_none() && !self.has_open_case(replica) {
            self.find_case_by_master(replica);
        }
        self.add_for(replica, kind);
    }

    fn has_open_case(&self, replica: HostId) -> bool {
        self.sorter.candidates.get(&replica).is_some_and(|&index| self.cases.all[index].is_open())
    }

    /// A FAIL flag that a replica has read from nodes.conf has no cause in the trace.
    fn find_case_by_master(&mut self, replica: HostId) {
        let master = self.story.master_of(replica).map(Server::Host);
        let case = |victim| self.cases.open_case(victim).or(self.cases.replacement_of(victim));
        if let Some(index) = master.and_then(case) {
            self.assign(replica, index);
        } else {
            self.sorter.unassigned.entry(replica).or_default();
        }
    }

    fn withdraw(&mut self) {
        let Event { host, at, .. } = *self.e;
        self.sorter.unassigned.remove(&host);
        if self.sorter.standing.remove(&host) {
            self.add_for(host, EventKind::Withdraws);
        }
        if let Some(index) = self.commanded_case(host) {
            self.cases.all[index].stop_work(self.story, host, at);
        }
    }

    fn promote(&mut self, victim_node: NodeId) {
        let winner = self.e.host;
        let victim = Server::Host(self.story.owner(victim_node).unwrap_or(winner));
        let index = self.cases.open(victim, Some(victim_node));
        if let Some(&own) = self.sorter.candidates.get(&winner) {
            self.cases.all[own].at_work.remove(&winner);
            if own != index && self.sorter.standing.contains(&winner) {
                self.move_candidacy(own, index);
            }
        }
        self.assign(winner, index);
        self.sorter.standing.remove(&winner);
        self.cases.all[index].victim_node = Some(victim_node);
        self.cases.promote(index, self.story, self.id, self.e, Server::Host(winner));
    }

    /// Moves the winner's last election to another case. It had begun in a case that has ended
    /// since, because the victim came back or a rival won as well.
    fn move_candidacy(&mut self, from: usize, to: usize) {
        let winner = self.e.host;
        let old = &mut self.cases.all[from];
        let is_own = |event: &FailoverEvent, test: fn(EventKind) -> bool| {
            event.host == winner && test(event.kind)
        };
        let is_schedule = |kind| matches!(kind, EventKind::SchedulesElection { .. });
        let command = old.events.iter().rposition(|event| is_own(event, EventKind::is_command));
        let schedule = old.events.iter().rposition(|event| is_own(event, is_schedule));
        let is_commanded = self.story.command_behind(self.id).is_some();
        let Some(start) = command.filter(|_| is_commanded).or(schedule) else { return };
        let concerns_winner = |event: &mut FailoverEvent| match event.kind {
            EventKind::Votes { candidate, .. } | EventKind::Refuses { candidate, .. } => {
                candidate == winner
            }
            _ => event.host == winner,
        };
        let moved = Vec::from_iter(old.events.extract_if(start.., concerns_winner));
        old.settled = None;
        let events = &mut self.cases.all[to].events;
        events.extend(moved);
        events.order_by_key(|event| event.id);
    }
}
