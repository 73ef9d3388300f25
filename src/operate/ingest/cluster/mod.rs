//! Finds cluster failovers in `notice`-level logs.
//!
//! The reader follows each node through the events. `outcomes` records the incidents, `detection`
//! dates their beginning, and `unlogged` infers what nodes without a log have done. `remarks`
//! describes elections.

mod detection;
mod outcomes;
mod remarks;
mod unlogged;

use std::collections::{BTreeMap, BTreeSet};

use super::activity::LogActivity;
use super::causes::node_of;
use super::incident::Incident;
use super::node_history::{NodeHistory, ScheduledElection};
use super::outage::Sign;
use super::process::LoggedDemotion;
use super::servers::LoggedServers;
use super::shards::{self, FailoverHistory};
use super::verdict::LogVerdict;
use super::{Sighting, elapsed};
use analysis::failed_node;
use engine::base::{Dur, Id, SimTime};
use engine::redis::registry::Registry;
use engine::trace::{Event, Fact, FactId, FailClearReason, HostId, NodeId, Trace};

/// A node failure, as logged by other nodes.
#[derive(Default)]
struct NodeFailure {
    /// When each host marked the node PFAIL. Recording stops once any host marks it FAIL.
    suspected: Vec<Sighting>,
    failed: Option<Sighting>,
    /// Whether the node's slots had no master, or a replica tried to replace the node.
    is_missed: bool,
}

/// How the failure of a master ends.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FailureEnd {
    /// The node became reachable again.
    Back,
    /// A node without a log serves its slots. `None` if the logs do not say which.
    Replaced(Option<HostId>),
    /// The slots are served again, but the logs do not show whether this node had any.
    Undecided,
    /// The logs end before the outcome is known.
    Unknown,
}

struct ClusterReader<'a> {
    trace: &'a Trace,
    servers: LoggedServers<'a>,
    activity: &'a LogActivity,
    node_timeout: Dur,
    /// The nodes that are suspected or marked FAIL, and whose fate is open.
    failures: BTreeMap<NodeId, NodeFailure>,
    hosts: BTreeMap<HostId, NodeHistory>,
    voters: VotersByElection,
    /// Each host with the nodes whose FAIL mark it has cleared, and has not set again.
    cleared: BTreeSet<(HostId, NodeId)>,
    /// The nodes whose last cluster state is `ok`.
    reporting_ok: BTreeSet<HostId>,
    /// Times of faults that hit processes with neither a log nor a known node id.
    unattributed_faults: Vec<u64>,
    history: FailoverHistory,
    /// The masters that have been replaced, and have not been promoted since.
    replaced: BTreeSet<HostId>,
    /// Nodes that won an election but do not serve the slots yet, with the index of the outage in
    /// `incidents`.
    waiting: BTreeMap<HostId, usize>,
    incidents: Vec<Incident>,
}

/// The masters that voted for a candidate in an epoch.
type VotersByElection = BTreeMap<(HostId, u64), BTreeSet<HostId>>;

/// Returns the outages in the logs, which end at `end`, and the verdict if any log is from a
/// cluster.
pub(super) fn outages(
    trace: &Trace,
    servers: LoggedServers<'_>,
    activity: &LogActivity,
    node_timeout: Dur,
    end: u64,
) -> (Vec<Incident>, Option<LogVerdict>) {
    if !servers.all().any(|server| server.cluster.is_enabled) {
        return (Vec::new(), None);
    }
    let names = servers.names;
    let mut reader = ClusterReader {
        trace,
        servers,
        activity,
        node_timeout,
        failures: BTreeMap::new(),
        hosts: BTreeMap::new(),
        voters: voters(trace, names),
        cleared: BTreeSet::new(),
        reporting_ok: BTreeSet::new(),
        unattributed_faults: Vec::new(),
        history: FailoverHistory::default(),
        replaced: BTreeSet::new(),
        waiting: BTreeMap::new(),
        incidents: Vec::new(),
    };
    for (i, event) in trace.events.iter().enumerate() {
        reader.process_event(FactId::new(i), event);
    }
    let (verdict, lost) = shards::judge(servers, &reader.history);
    let is_lost = |node: &NodeId| names.owner(*node).is_some_and(|host| lost.contains(&host));
    for node in reader.failures.keys().copied().filter(is_lost).collect::<Vec<_>>() {
        reader.close_failure(node, end, FailureEnd::Unknown);
    }
    if verdict.writes().standing().is_some() {
        reader.add_unfinished_elections(end);
        reader.add_cluster_down(end);
    }
    (reader.incidents, Some(verdict))
}

/// Collects all votes in advance. Logs have a resolution of a millisecond and clocks differ, so a
/// vote can be sorted before the start of its election, or after the win.
fn voters(trace: &Trace, names: &Registry) -> VotersByElection {
    let mut voters = VotersByElection::new();
    for event in &trace.events {
        if let Fact::VoteGranted { to, epoch } = event.fact
            && let Some(candidate) = names.owner(to)
        {
            voters.entry((candidate, epoch)).or_default().insert(event.host);
        }
    }
    voters
}

impl ClusterReader<'_> {
    /// Returns whether the log of `sender` shows that it no longer marks `node` FAIL.
    fn has_taken_back(&self, sender: NodeId, node: NodeId, now: u64) -> bool {
        let sender = self.servers.names.owner(sender).and_then(|host| self.servers.get(host));
        sender.is_some_and(|it| it.last.clock > now && self.cleared.contains(&(it.host, node)))
    }

    fn process_event(&mut self, id: FactId, event: &Event) {
        let host = event.host;
        let now = event.clock;
        // A node that wakes up reads old messages.
        if let Fact::FailMessage { node, from } = event.fact
            && self.has_taken_back(from, node, now)
        {
            return;
        }
        let log = self.hosts.entry(host).or_default();
        match &event.fact {
            Fact::Killed | Fact::Crashed | Fact::Paused => {
                log.down = Some((now, Sign::Fault));
                if node_of(host, self.servers.names).is_none() && !self.activity.has_log(host) {
                    self.unattributed_faults.push(now);
                }
            }
            Fact::ManualRequested { by } => {
                if let Some(replica) = self.servers.names.owner(*by) {
                    self.hosts.entry(replica).or_default().paused = Some(now);
                }
            }
            Fact::ReplacedReturned { node, by, .. } => {
                self.record_unlogged_successor(*node, *by, now)
            }
            Fact::Reconfigured { master } => self.record_new_master(host, now, *master),
            Fact::ManualTimedOut => self.record_manual_timeout(host, now),
            Fact::Pfail { node } => {
                let about = self.failures.entry(*node).or_default();
                if about.failed.is_none() {
                    about.suspected.push(Sighting { at: now, by: host });
                }
            }
            Fact::FailQuorum { node, .. } | Fact::FailMessage { node, .. } => {
                self.cleared.remove(&(host, *node));
                log.marked_failed.insert(*node);
                let failure = self.failures.entry(*node).or_default();
                failure.failed.get_or_insert(Sighting { at: now, by: host });
            }
            Fact::FailCleared { node, why } => {
                self.cleared.insert((host, *node));
                log.marked_failed.remove(node);
                match why {
                    FailClearReason::ReplicaReachable => {
                        self.failures.remove(node);
                    }
                    FailClearReason::MasterWithoutSlots => self.record_slots_served(&[*node], now),
                    _ => {
                        // The line says that nobody has served its slots.
                        self.failures.entry(*node).and_modify(|it| it.is_missed = true);
                        self.close_failure(*node, now, FailureEnd::Back);
                    }
                }
            }
            Fact::StateChanged { ok: true } => self.record_ok_state(host, now),
            Fact::StateChanged { ok: false } => self.record_fail_state(host, now),
            Fact::DownBecause { minority } => {
                self.record_fail_state(host, now);
                self.hosts.entry(host).or_default().misses_slots = !minority;
            }
            Fact::ElectionScheduled { delay_ms, rank, .. } => {
                log.scheduled =
                    Some(ScheduledElection { at: now, delay_ms: *delay_ms, rank: *rank });
                self.record_attempt(id, host);
            }
            Fact::CantFailover { why } => {
                log.cant_failover = Some(*why);
                self.record_attempt(id, host);
            }
            Fact::ElectionStarted { epoch, .. } => {
                log.elections.push(now);
                log.epoch = *epoch;
                log.votes = self.voters.get(&(host, *epoch)).map_or(0, |all| all.len() as u32);
            }
            Fact::VoteDenied { to, why } => {
                if let Some(candidate) = self.servers.names.owner(*to) {
                    self.hosts.entry(candidate).or_default().denied.insert(host, *why);
                }
            }
            Fact::VoteGranted { to, .. } => {
                if let Some(candidate) = self.host_without_log(*to) {
                    self.history.unlogged_candidates.insert(candidate, now);
                }
            }
            Fact::Promoted { from } => self.record_promotion(host, now, Some(*from)),
            Fact::EpochSet { epoch, .. } => {
                // The line comes directly after that of the promotion.
                let mut own = self.history.successions.iter_mut().filter(|s| s.new == Some(host));
                if let Some(succession) = own.next_back() {
                    succession.epoch.get_or_insert(*epoch);
                }
            }
            Fact::ElectionWon { .. } | Fact::TakingOver => {
                log.record(&event.fact, now);
                self.record_win(id, host, now);
            }
            fact => log.record(fact, now),
        }
    }

    /// Records a win as a promotion, unless the next fact does so and names the old master.
    fn record_win(&mut self, id: FactId, host: HostId, now: u64) {
        let next = self.trace.get(FactId::new(id.index() + 1)).map(|event| &event.fact);
        if !matches!(next, Some(Fact::Promoted { .. })) {
            self.record_promotion(host, now, None);
        }
    }

    /// Records that a node follows the successor of its master, or its own successor.
    fn record_new_master(&mut self, host: HostId, now: u64, master: NodeId) {
        let log = self.hosts.entry(host).or_default();
        log.commanded_at = None;
        log.elections.clear();
        let victim = log.failed_master.take();
        let demotion = LoggedDemotion { at: now, successor: master };
        let was_master =
            self.servers.get(host).is_some_and(|node| node.cluster.demotions.contains(&demotion));
        let old = if was_master { node_of(host, self.servers.names) } else { victim };
        if let Some(old) = old {
            self.record_unlogged_successor(old, master, now);
        }
        let name = self.servers.name(host);
        let last = self.incidents.iter_mut().rfind(|incident| incident.recap.master == name);
        if let Some(replaced) = last.filter(|last| last.recap.successor.is_some()) {
            replaced.recap.rejoined.get_or_insert(SimTime(now));
        }
    }

    /// Records that a replica is trying to replace a failed node.
    fn record_attempt(&mut self, id: FactId, host: HostId) {
        let is_asked = self.hosts.get(&host).is_some_and(|log| log.commanded_at.is_some());
        if !is_asked && let Some(node) = self.failed_master_of(id, host) {
            self.failures.entry(node).or_default().is_missed = true;
            self.hosts.entry(host).or_default().failed_master = Some(node);
        }
    }

    /// Returns the failed node that a replica follows or, if that is unknown, the last to fail.
    fn failed_master_of(&self, id: FactId, replica: HostId) -> Option<NodeId> {
        let master = self.servers.get(replica).and_then(|node| self.servers.master_of(node));
        let marked = &self.hosts.get(&replica)?.marked_failed;
        let own = marked
            .iter()
            .find(|node| master.is_some() && self.servers.names.owner(**node) == master);
        own.copied().or_else(|| failed_node(self.trace, id))
    }

    fn record_fail_state(&mut self, host: HostId, now: u64) {
        self.reporting_ok.remove(&host);
        let log = self.hosts.entry(host).or_default();
        for node in &log.marked_failed {
            if let Some(failure) = self.failures.get_mut(node)
                && failure.failed.is_some_and(|failed| elapsed(failed.at, now) < Dur::secs(2))
            {
                failure.is_missed = true;
                log.misses_slots = true;
            }
        }
    }

    fn record_ok_state(&mut self, host: HostId, now: u64) {
        self.reporting_ok.insert(host);
        let log = self.hosts.entry(host).or_default();
        let marked: Vec<NodeId> = log.marked_failed.iter().copied().collect();
        let missed_slots = std::mem::take(&mut log.misses_slots);
        if let Some(outage) = self.waiting.remove(&host).and_then(|i| self.incidents.get_mut(i)) {
            outage.ended = Some(now);
            outage.recap.milestones.writable = Some(SimTime(now));
        } else if missed_slots {
            self.record_slots_served(&marked, now);
        }
    }
}
