//! Infers the causes of events from the order of log lines.

use std::collections::{BTreeMap, VecDeque};

use super::{Known, process::LoggedPromotion, servers::LoggedServers};
use engine::base::{Id, SimTime};
use engine::redis::registry::{NodeName, Registry};
use engine::trace::{Event, Fact, FactId, HostId, NodeId};

/// State for inferring causes: events that may cause later ones, and each replica's master.
#[derive(Default)]
struct Causes {
    hosts: BTreeMap<HostId, HostCauses>,
}

/// The latest events of one host that can lead to its promotion.
#[derive(Default)]
struct HostCauses {
    failure: Option<KnownFailure>,
    manual_accepted: Option<FactId>,
    /// The master that it asked for a manual failover.
    asked_master: Option<HostId>,
    scheduled: Option<FactId>,
    election: Option<StartedElection>,
    /// The event in which it won an election, or took over without one.
    won: Option<FactId>,
    /// Its master, if the user or its log names it.
    master: Option<NodeId>,
    /// The masters that it replaced, in the order of its log. They are collected in advance,
    /// because the logs may name them later than the promotion.
    replaced_masters: VecDeque<Option<NodeId>>,
}

/// The event in which a host learned that a node is marked FAIL.
#[derive(Clone, Copy)]
struct KnownFailure {
    event: FactId,
    node: NodeId,
}

#[derive(Clone, Copy)]
struct StartedElection {
    event: FactId,
    epoch: u64,
}

pub(super) fn node_of(host: HostId, names: &Registry) -> Option<NodeId> {
    (0..names.node_count()).map(NodeId::new).find(|&n| names.owner(n) == Some(host))
}

/// Returns the name of the process with this node id or sentinel id.
pub(super) fn name_with_id<'a>(id: &str, names: &'a Registry) -> Option<&'a str> {
    let node = names.find_node(NodeName::from_hex(id)?)?;
    Some(names.host_name(names.owner(node)?))
}

/// Sets the times and causes of sorted events, and adds the events that they imply.
pub(super) fn assign_causes(
    events: Vec<Event>,
    zero: u64,
    servers: LoggedServers<'_>,
    known: &Known,
) -> Vec<Event> {
    let names = servers.names;
    let mut causes = Causes::new(&events, known, servers);
    // There may be many events, so rewrite them in place by treating the vector as a queue.
    let mut all = VecDeque::from(events);
    let mut next_id = 0;
    for _ in 0..all.len() {
        let Some(logged) = all.pop_front() else { break };
        for fact in causes.expand(logged.host, logged.fact, names) {
            let cause = causes.cause_of(logged.host, &fact);
            let event = Event { at: SimTime(logged.at.0 - zero), cause, fact, ..logged };
            causes.record(FactId::new(next_id), &event, names);
            all.push_back(event);
            next_id += 1;
        }
    }
    all.into()
}

impl Causes {
    /// Pre-collects information that the logs reveal too late or not at all: each winner's old
    /// master, and any replica-to-master mappings supplied by the user.
    fn new(events: &[Event], known: &Known, servers: LoggedServers<'_>) -> Causes {
        let names = servers.names;
        let mut causes = Causes::default();
        for (replica, master) in &known.masters {
            let node = names.find_host(master).and_then(|master| node_of(master, names));
            if let (Some(replica), Some(node)) = (names.find_host(replica), node) {
                causes.of(replica).master = Some(node);
            }
        }
        for winner in servers.all() {
            for LoggedPromotion { line, old_master } in &winner.promotions {
                let old = servers.directory.master_node(old_master, names);
                let old = old
                    .or_else(|| node_of(servers.stepped_down_for(winner.host, line.clock)?, names))
                    .or_else(|| seen_replaced(winner.host, line.clock, events, servers));
                causes.of(winner.host).replaced_masters.push_back(old);
            }
        }
        causes
    }

    fn of(&mut self, host: HostId) -> &mut HostCauses {
        self.hosts.entry(host).or_default()
    }

    /// Expands a logged fact into the facts to record. An election win or takeover is followed by
    /// [`Fact::Promoted`] with the old master, if known. A `Promoted` from the log itself is
    /// dropped, because it has already been added.
    fn expand(&mut self, host: HostId, fact: Fact, names: &Registry) -> Vec<Fact> {
        match fact {
            Fact::ElectionWon { .. } | Fact::TakingOver => {}
            // `Promoted` was already added when the election was won.
            Fact::Promoted { .. } => return Vec::new(),
            _ => return vec![fact],
        }
        let own = self.of(host);
        let logged = own.replaced_masters.pop_front().flatten();
        let asked = || node_of(own.asked_master?, names);
        let failed = own.failure.map(|failure| failure.node);
        let is_by_command = own.manual_accepted.is_some() || fact == Fact::TakingOver;
        // A command needs no failure, so a node that has failed may belong to another shard.
        let likely = if is_by_command { own.master } else { failed };
        match logged.or_else(asked).or(likely) {
            Some(from) => vec![fact, Fact::Promoted { from }],
            None => vec![fact],
        }
    }

    fn cause_of(&self, host: HostId, fact: &Fact) -> FactId {
        let found = if let Fact::VoteGranted { epoch, .. } = *fact {
            let mut elections = self.hosts.values().filter_map(|candidate| candidate.election);
            elections.find(|election| election.epoch == epoch).map(|election| election.event)
        } else {
            self.hosts.get(&host).and_then(|own| own.cause_of(fact))
        };
        found.unwrap_or(FactId::NONE)
    }

    fn record(&mut self, id: FactId, event: &Event, names: &Registry) {
        self.of(event.host).record(id, &event.fact);
        if let Fact::ManualRequested { by } | Fact::Successor { node: by } = event.fact
            && let Some(replica) = names.owner(by)
        {
            self.of(replica).asked_master = Some(event.host);
        }
    }
}

impl HostCauses {
    fn cause_of(&self, fact: &Fact) -> Option<FactId> {
        let failure = self.failure.map(|failure| failure.event);
        match fact {
            Fact::ElectionScheduled { .. } => self.manual_accepted.or(failure),
            Fact::CantFailover { .. } | Fact::StateChanged { ok: false } => failure,
            Fact::ManualReady | Fact::ManualOffset { .. } => self.manual_accepted,
            Fact::ElectionStarted { .. } => self.scheduled.or(self.manual_accepted).or(failure),
            Fact::ElectionWon { .. } => self.election.map(|election| election.event),
            Fact::Promoted { .. } | Fact::EpochSet { .. } | Fact::StateChanged { ok: true } => {
                self.won
            }
            _ => None,
        }
    }

    fn record(&mut self, event: FactId, fact: &Fact) {
        match *fact {
            // A replica only schedules an election after its own master has failed. Once the
            // election is scheduled, ignore failures of other nodes.
            Fact::FailQuorum { node, .. } | Fact::FailMessage { node, .. }
                if self.scheduled.is_none() || self.failure.is_none() =>
            {
                self.failure = Some(KnownFailure { event, node });
            }
            Fact::FailCleared { node, .. } if self.failure.is_some_and(|it| it.node == node) => {
                self.failure = None;
                self.scheduled = None;
            }
            Fact::Reconfigured { master } | Fact::MigratingTo { master } => {
                self.master = Some(master);
                self.end_failover();
            }
            Fact::ManualAccepted { .. } => {
                self.manual_accepted = Some(event);
                self.scheduled = None;
            }
            Fact::ElectionScheduled { .. } => self.scheduled = Some(event),
            Fact::ElectionStarted { epoch, .. } => {
                self.election = Some(StartedElection { event, epoch });
            }
            Fact::ElectionWon { .. } | Fact::TakingOver => self.won = Some(event),
            Fact::ManualTimedOut => self.manual_accepted = None,
            Fact::Promoted { .. } => self.end_failover(),
            _ => {}
        }
    }

    fn end_failover(&mut self) {
        self.failure = None;
        self.manual_accepted = None;
        self.asked_master = None;
        self.scheduled = None;
    }
}

/// Returns the master that other nodes saw `winner` replace after its promotion at `promoted`.
fn seen_replaced(
    winner: HostId,
    promoted: u64,
    events: &[Event],
    servers: LoggedServers<'_>,
) -> Option<NodeId> {
    events.iter().find_map(|e| match e.fact {
        Fact::ReplacedReturned { node, by, .. } => {
            servers.is_news_of(winner, promoted, by, e.clock).then_some(node)
        }
        _ => None,
    })
}
