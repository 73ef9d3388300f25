//! Infers the causes of events from the order of log lines.

use std::collections::{BTreeMap, VecDeque};

use super::{Known, process::LoggedPromotion, servers::LoggedServers};
use crate::base::Id;
use crate::redis::registry::Registry;
use crate::trace::{Event, Fact, FactId, HostId, NodeId};

/// State for inferring causes: events that may cause later ones, and each replica's master.
#[derive(Default)]
pub(super) struct Causes {
    /// For each host, the event in which it learned of a node's FAIL state, and the failed node.
    failed: BTreeMap<HostId, (FactId, NodeId)>,
    /// For each replica, the event in which it accepted a manual failover.
    manual_accepted: BTreeMap<HostId, FactId>,
    /// The last election that each host scheduled.
    scheduled: BTreeMap<HostId, FactId>,
    /// The last election that each host started, with its epoch.
    started: BTreeMap<HostId, (FactId, u64)>,
    /// For each host, the last event in which it won an election or took over without one.
    won: BTreeMap<HostId, FactId>,
    /// The master that each replica asked for a manual failover.
    manual_masters: BTreeMap<HostId, HostId>,
    /// The master of each replica, if the user or the replica's log names it.
    masters: BTreeMap<HostId, NodeId>,
    /// The masters that each host replaced, in the order of its log. They are collected in advance,
    /// because the logs may name them later than the promotion.
    replaced_masters: BTreeMap<HostId, VecDeque<Option<NodeId>>>,
}

pub(super) fn node_of(host: HostId, names: &Registry) -> Option<NodeId> {
    (0..names.node_count()).map(NodeId::new).find(|&n| names.owner(n) == Some(host))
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

impl Causes {
    /// Pre-collects information that the logs reveal too late or not at all: each winner's old
    /// master, and any replica-to-master mappings supplied by the user.
    pub(super) fn new(events: &[Event], known: &Known, servers: LoggedServers<'_>) -> Causes {
        let names = servers.names;
        let mut causes = Causes::default();
        for (replica, master) in &known.masters {
            let node = names.find_host(master).and_then(|master| node_of(master, names));
            if let (Some(replica), Some(node)) = (names.find_host(replica), node) {
                causes.masters.insert(replica, node);
            }
        }
        for winner in servers.all() {
            for LoggedPromotion { at, old_master } in &winner.promotions {
                let old = servers.directory.master_node(old_master, names);
                let old = old
                    .or_else(|| node_of(servers.stepped_down_for(winner.host, *at)?, names))
                    .or_else(|| seen_replaced(winner.host, *at, events, servers));
                causes.replaced_masters.entry(winner.host).or_default().push_back(old);
            }
        }
        causes
    }

    /// Expands a logged fact into the facts to record. An election win or takeover is followed by
    /// [`Fact::Promoted`] with the old master, if known. A `Promoted` from the log itself is
    /// dropped, because it has already been added.
    pub(super) fn expand(&mut self, host: HostId, fact: Fact, names: &Registry) -> Vec<Fact> {
        match fact {
            Fact::ElectionWon { .. } | Fact::TakingOver => {}
            // `Promoted` was already added when the election was won.
            Fact::Promoted { .. } => return Vec::new(),
            _ => return vec![fact],
        }
        let logged = self.replaced_masters.get_mut(&host).and_then(VecDeque::pop_front).flatten();
        let asked = || node_of(*self.manual_masters.get(&host)?, names);
        let failed = self.failed.get(&host).map(|(_, node)| *node);
        let is_by_command = self.manual_accepted.contains_key(&host) || fact == Fact::TakingOver;
        // A command needs no failure, so a node that has failed may belong to another shard.
        let likely = if is_by_command { self.masters.get(&host).copied() } else { failed };
        match logged.or_else(asked).or(likely) {
            Some(from) => vec![fact, Fact::Promoted { from }],
            None => vec![fact],
        }
    }

    pub(super) fn cause_of(&self, host: HostId, fact: &Fact) -> FactId {
        let last = |map: &BTreeMap<HostId, FactId>| map.get(&host).copied();
        let failed = || self.failed.get(&host).map(|(id, _)| *id);
        let found = match fact {
            Fact::ElectionScheduled { .. } => last(&self.manual_accepted).or_else(failed),
            Fact::CantFailover { .. } | Fact::StateChanged { ok: false } => failed(),
            Fact::ManualReady | Fact::ManualOffset { .. } => last(&self.manual_accepted),
            Fact::ElectionStarted { .. } => {
                last(&self.scheduled).or(last(&self.manual_accepted)).or_else(failed)
            }
            Fact::VoteGranted { epoch, .. } => {
                self.started.values().find(|(_, e)| e == epoch).map(|(id, _)| *id)
            }
            Fact::ElectionWon { .. } => self.started.get(&host).map(|(id, _)| *id),
            Fact::Promoted { .. } | Fact::EpochSet { .. } | Fact::StateChanged { ok: true } => {
                last(&self.won)
            }
            _ => None,
        };
        found.unwrap_or(FactId::NONE)
    }

    pub(super) fn record(&mut self, id: FactId, event: &Event, names: &Registry) {
        let host = event.host;
        match event.fact {
            // A replica only schedules an election after its own master has failed. Once the
            // election is scheduled, ignore failures of other nodes.
            Fact::FailQuorum { node, .. } | Fact::FailMessage { node, .. }
                if !self.scheduled.contains_key(&host) || !self.failed.contains_key(&host) =>
            {
                self.failed.insert(host, (id, node));
            }
            Fact::FailCleared { node, .. }
                if self.failed.get(&host).is_some_and(|(_, n)| *n == node) =>
            {
                self.failed.remove(&host);
                self.scheduled.remove(&host);
            }
            Fact::Reconfigured { master } | Fact::MigratingTo { master } => {
                self.masters.insert(host, master);
                self.manual_accepted.remove(&host);
                self.manual_masters.remove(&host);
                self.failed.remove(&host);
                self.scheduled.remove(&host);
            }
            Fact::ManualAccepted { .. } => {
                self.manual_accepted.insert(host, id);
                self.scheduled.remove(&host);
            }
            Fact::ManualRequested { by } | Fact::Successor { node: by } => {
                if let Some(replica) = names.owner(by) {
                    self.manual_masters.insert(replica, host);
                }
            }
            Fact::ElectionScheduled { .. } => {
                self.scheduled.insert(host, id);
            }
            Fact::ElectionStarted { epoch, .. } => {
                self.started.insert(host, (id, epoch));
            }
            Fact::ElectionWon { .. } | Fact::TakingOver => {
                self.won.insert(host, id);
            }
            Fact::ManualTimedOut => {
                self.manual_accepted.remove(&host);
            }
            Fact::Promoted { .. } => {
                self.manual_accepted.remove(&host);
                self.manual_masters.remove(&host);
                self.scheduled.remove(&host);
                self.failed.remove(&host);
            }
            _ => {}
        }
    }
}
