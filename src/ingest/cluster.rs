//! Finds cluster failovers in `notice`-level logs.

use std::collections::{BTreeMap, BTreeSet};

use super::activity::LogActivity;
use super::causes::node_of;
use super::incident::Incident;
use super::node_history::{NodeHistory, ScheduledElection};
use super::outage::{Sign, time_of_day};
use super::process::{LoggedDemotion, LoggedProcess};
use super::servers::LoggedServers;
use super::shards::{self, FailoverHistory, Succession};
use super::verdict::LogVerdict;
use super::{Sighting, elapsed};
use crate::base::{Dur, Id, SimTime, tr};
use crate::explain::failed_node;
use crate::redis::registry::Registry;
use crate::trace::phase::Phase;
use crate::trace::{Event, Fact, FactId, FailClearReason, HostId, NodeId, Trace};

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
    names: &'a Registry,
    servers: LoggedServers<'a>,
    activity: &'a LogActivity,
    node_timeout: Dur,
    nodes: BTreeMap<NodeId, NodeFailure>,
    hosts: BTreeMap<HostId, NodeHistory>,
    voters: VotersByElection,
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

/// Returns the outages in the logs, which end at `end`, and the verdict if any log is from a
/// cluster.
pub(super) fn outages(
    trace: &Trace,
    servers: LoggedServers<'_>,
    activity: &LogActivity,
    node_timeout: Dur,
    end: u64,
) -> (Vec<Incident>, Option<LogVerdict>) {
    if !servers.all().any(|server| server.is_cluster_node) {
        return (Vec::new(), None);
    }
    let names = servers.names;
    let mut reader = ClusterReader {
        trace,
        names,
        servers,
        activity,
        node_timeout,
        nodes: BTreeMap::new(),
        hosts: BTreeMap::new(),
        voters: voters(trace, names),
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
    for node in reader.nodes.keys().copied().filter(is_lost).collect::<Vec<_>>() {
        reader.close_failure(node, end, FailureEnd::Unknown);
    }
    if verdict.writable() == Some(false) {
        reader.add_unfinished_elections(end);
        reader.add_cluster_down(end);
    }
    (reader.incidents, Some(verdict))
}

impl ClusterReader<'_> {
    fn process_event(&mut self, id: FactId, event: &Event) {
        let host = event.host;
        let now = event.clock;
        let log = self.hosts.entry(host).or_default();
        match &event.fact {
            Fact::Killed | Fact::Crashed | Fact::Paused => {
                log.down = Some((now, Sign::Fault));
                if node_of(host, self.names).is_none() && !self.activity.has_log(host) {
                    self.unattributed_faults.push(now);
                }
            }
            Fact::ManualRequested { by } => {
                if let Some(replica) = self.names.owner(*by) {
                    self.hosts.entry(replica).or_default().paused = Some(now);
                }
            }
            Fact::ReplacedReturned { node, by, .. } => {
                self.record_unlogged_successor(*node, *by, now)
            }
            Fact::Reconfigured { master } => self.record_new_master(host, now, *master),
            Fact::ManualTimedOut => self.record_manual_timeout(host, now),
            Fact::Pfail { node } => {
                let about = self.nodes.entry(*node).or_default();
                if about.failed.is_none() {
                    about.suspected.push(Sighting { at: now, by: host });
                }
            }
            Fact::FailQuorum { node, .. } | Fact::FailMessage { node, .. } => {
                log.marked_failed.insert(*node);
                let failure = self.nodes.entry(*node).or_default();
                failure.failed.get_or_insert(Sighting { at: now, by: host });
            }
            Fact::FailCleared { node, why } => {
                log.marked_failed.remove(node);
                match why {
                    FailClearReason::ReplicaReachable => {
                        self.nodes.remove(node);
                    }
                    FailClearReason::MasterWithoutSlots => self.record_slots_served(&[*node], now),
                    _ => self.close_failure(*node, now, FailureEnd::Back),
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
                if let Some(candidate) = self.names.owner(*to) {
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
            fact => log.record(fact, now),
        }
        if matches!(event.fact, Fact::ElectionWon { .. } | Fact::TakingOver) {
            // The next fact may identify the master that the winner replaces.
            let next = self.trace.get(FactId::new(id.index() + 1)).map(|event| &event.fact);
            if !matches!(next, Some(Fact::Promoted { .. })) {
                self.record_promotion(host, now, None);
            }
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
            self.servers.get(host).is_some_and(|node| node.demotions.contains(&demotion));
        let old = if was_master { node_of(host, self.names) } else { victim };
        if let Some(old) = old {
            self.record_unlogged_successor(old, master, now);
        }
        let name = self.names.host_name(host);
        let last = self.incidents.iter_mut().rfind(|incident| incident.recap.master == name);
        if let Some(replaced) = last.filter(|last| last.recap.successor.is_some()) {
            replaced.recap.rejoined.get_or_insert(SimTime(now));
        }
    }

    /// Records a CLUSTER FAILOVER that the replica gave up.
    fn record_manual_timeout(&mut self, host: HostId, now: u64) {
        let log = self.hosts.entry(host).or_default();
        let Some(asked) = log.commanded_at.take() else { return };
        let name = self.names.host_name(host);
        let mut incident = Incident::new(None, Some((asked, Sign::Command)));
        incident.title =
            Some(tr!("A manual failover on {name} timed out", "{name} 上的手动故障转移超时了"));
        incident.recap.milestones.is_manual = true;
        incident.option = log.option;
        incident.lasted_until = Some(now);
        incident.ended = Some(now);
        incident.remarks.push(log.explain_timeout(name));
        incident.remarks.extend(log.refusals(self.names));
        log.elections.clear();
        log.denied.clear();
        self.incidents.push(incident);
    }

    /// Returns the host of a node that certainly wrote none of the logs.
    fn host_without_log(&self, node: NodeId) -> Option<HostId> {
        let is_anonymous_winner = |server: &LoggedProcess| {
            !server.promotions.is_empty() && node_of(server.host, self.names).is_none()
        };
        let host = self.names.owner(node)?;
        let may_have_log =
            self.activity.has_log(host) || self.servers.all().any(is_anonymous_winner);
        (!may_have_log).then_some(host)
    }

    /// Records that `new` has the slots of `old`, if no log has that promotion.
    fn record_unlogged_successor(&mut self, old: NodeId, new: NodeId, now: u64) {
        let Some(winner) = self.host_without_log(new) else { return };
        let old_host = self.names.owner(old);
        if old_host.is_some_and(|host| self.replaced.contains(&host)) {
            return;
        }
        self.nodes.entry(old).or_default().is_missed = true;
        self.close_failure(old, now, FailureEnd::Replaced(Some(winner)));
    }

    /// Handles a sign that the slots are served although these nodes have failed.
    fn record_slots_served(&mut self, nodes: &[NodeId], now: u64) {
        let mut missed = nodes.to_vec();
        missed.retain(|&node| self.may_have_unlogged_successor(node));
        let [only] = missed[..] else {
            for node in missed {
                self.close_failure(node, now, FailureEnd::Undecided);
            }
            return;
        };
        let winner = match self.candidates(only)[..] {
            [winner] => Some(winner),
            _ => None,
        };
        self.close_failure(only, now, FailureEnd::Replaced(winner));
    }

    /// Returns the nodes without a log that got a vote after a node had failed.
    fn candidates(&self, failed: NodeId) -> Vec<HostId> {
        let Some(mark) = self.nodes.get(&failed).and_then(|node| node.failed) else {
            return Vec::new();
        };
        let voted = self.history.unlogged_candidates.iter().filter(|(_, at)| **at >= mark.at);
        voted.map(|(&host, _)| host).collect()
    }

    fn may_have_unlogged_successor(&self, node: NodeId) -> bool {
        let Some(host) = self.names.owner(node) else { return false };
        if !self.nodes.get(&node).is_some_and(|failure| failure.is_missed)
            || self.replaced.contains(&host)
        {
            return false;
        }
        // The log of a replica would show who has replaced its master.
        let is_witnessed = self.servers.directory.had_logged_replica(host)
            || self.servers.get(host).is_some_and(|server| server.was_ever_replica)
            || self.hosts.values().any(|log| log.failed_master == Some(node))
            || self.history.successions.iter().any(|succession| succession.old.is_none());
        !is_witnessed || !self.candidates(node).is_empty()
    }

    /// Records that a replica is trying to replace a failed node.
    fn record_attempt(&mut self, id: FactId, host: HostId) {
        let is_asked = self.hosts.get(&host).is_some_and(|log| log.commanded_at.is_some());
        if !is_asked && let Some(node) = self.failed_master_of(id, host) {
            self.nodes.entry(node).or_default().is_missed = true;
            self.hosts.entry(host).or_default().failed_master = Some(node);
        }
    }

    /// Returns the failed node that a replica follows or, if that is unknown, the last to fail.
    fn failed_master_of(&self, id: FactId, replica: HostId) -> Option<NodeId> {
        let master = self.servers.get(replica).and_then(|node| self.servers.master_of(node));
        let marked = &self.hosts.get(&replica)?.marked_failed;
        let own = marked.iter().find(|node| master.is_some() && self.names.owner(**node) == master);
        own.copied().or_else(|| failed_node(self.trace, id))
    }

    fn record_fail_state(&mut self, host: HostId, now: u64) {
        self.reporting_ok.remove(&host);
        let log = self.hosts.entry(host).or_default();
        for node in &log.marked_failed {
            if let Some(failure) = self.nodes.get_mut(node)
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

    /// Returns a node's name, falling back to a prefix of its id.
    fn name(&self, node: NodeId) -> String {
        let owner = self.names.owner(node).map(|host| self.names.host_name(host).to_string());
        owner.unwrap_or_else(|| format!("{}~", &self.names.node_name(node).to_string()[..8]))
    }

    /// Returns when the node was lost, and the evidence for that time.
    fn outage_start(
        &self,
        node: NodeId,
        failed: u64,
        winner: Option<HostId>,
    ) -> Option<(u64, Sign)> {
        let owner = self.names.owner(node);
        let down = owner.and_then(|host| self.hosts.get(&host)?.down);
        if let Some(down) = down.filter(|(at, _)| *at <= failed) {
            return Some(down);
        }
        if !owner.is_some_and(|host| self.activity.has_log(host))
            && let Some(&at) =
                self.unattributed_faults.iter().rfind(|&&at| self.may_cause(at, failed))
        {
            return Some((at, Sign::Fault));
        }
        if let Some(at) = winner.and_then(|replica| self.master_lost_at(replica, failed))
            && self.may_cause(at, failed)
        {
            return Some((at, Sign::Link));
        }
        if self.kept_logging(node, failed) {
            return None;
        }
        Some((self.activity.last_silence_before(owner?, failed)?, Sign::LastLine))
    }

    /// Returns whether a node that went down at `down` may have been marked FAIL at `failed`.
    fn may_cause(&self, down: u64, failed: u64) -> bool {
        /// The longest plausible delay, in node timeouts. Timeouts below 15 s count as 15 s.
        const MAX_TIMEOUTS_TO_FAIL: u64 = 20;
        let longest = self.node_timeout.max(Dur::secs(15)) * MAX_TIMEOUTS_TO_FAIL;
        down <= failed && elapsed(down, failed) < longest
    }

    /// Returns when a replica's master fell silent, which was marked FAIL at `failed`.
    fn master_lost_at(&self, replica: HostId, failed: u64) -> Option<u64> {
        let broke = self.hosts.get(&replica)?.link_lost_at?;
        self.servers.get(replica)?.contact.master_lost_at(broke, failed)
    }

    /// Returns whether a node logged when it must have been unreachable already, because it was
    /// marked FAIL less than a node timeout later.
    fn kept_logging(&self, node: NodeId, failed: u64) -> bool {
        // A tenth allows for clocks that differ.
        let from = failed.saturating_sub(self.node_timeout.0 / 10 * 9);
        self.names
            .owner(node)
            .is_some_and(|host| self.activity.has_logged_between(host, from, failed))
    }

    /// Says why the log of a failed node does not date its outage, if nothing else does.
    fn add_cut_off_remark(&self, incident: &mut Incident, node: NodeId, failed: u64) {
        let server = self.names.owner(node).and_then(|host| self.servers.get(host));
        let has_restarted = server.is_some_and(|server| {
            server.has_just_restarted(failed) && server.run.started <= Some(failed)
        });
        if incident.sign.is_none() && self.kept_logging(node, failed) && !has_restarted {
            incident.remarks.push(tr!(
                "{} kept logging, as a node that is cut off does. It became unreachable at least \
                 one node timeout ({}) before it was marked FAIL",
                "{} 一直在写日志，被隔离的节点就是这样。它在被标记为 FAIL 之前，\
                 至少已失联一个节点超时（{}）",
                self.name(node),
                self.node_timeout.rounded()
            ));
        }
    }

    /// Adds the milestones up to the point where the node is marked FAIL.
    fn add_detection(&self, incident: &mut Incident, node: NodeId, failure: &NodeFailure) {
        let Some(failed) = failure.failed else { return };
        let name = |host: HostId| self.names.host_name(host).to_string();
        let mut first: Option<Sighting> = None;
        // Failure reports expire after two node timeouts, so a PFAIL followed by a longer gap is
        // unrelated to this failure.
        for &suspicion in failure.suspected.iter().rev() {
            if elapsed(suspicion.at, first.unwrap_or(failed).at) <= self.node_timeout * 2 {
                first = Some(suspicion);
            }
        }
        incident.recap.milestones.suspected = first.map(|first| SimTime(first.at));
        incident.recap.first_to_suspect = first.map(|first| name(first.by));
        incident.recap.milestones.failed = Some(SimTime(failed.at));
        incident.recap.first_to_confirm = Some(name(failed.by));
        self.add_cut_off_remark(incident, node, failed.at);
    }

    fn record_succession(&mut self, old: Option<HostId>, new: Option<HostId>) {
        self.replaced.extend(old);
        if let Some(new) = new {
            self.replaced.remove(&new);
            self.history.unlogged_candidates.remove(&new);
        }
        self.history.successions.push(Succession { old, new, epoch: None });
    }

    fn record_promotion(&mut self, host: HostId, now: u64, from: Option<NodeId>) {
        let winner = self.names.host_name(host).to_string();
        let failure = from.and_then(|node| self.nodes.remove(&node)).unwrap_or_default();
        let failed_at = failure.failed.map(|failed| failed.at);
        let began = from.and_then(|node| self.outage_start(node, failed_at?, Some(host)));
        let log = std::mem::take(self.hosts.entry(host).or_default());
        let began = log.commanded_at.map(|asked| (asked, Sign::Command)).or(began);
        let old_host = match from {
            Some(node) => self.names.owner(node),
            None => self.servers.stepped_down_for(host, now),
        };
        let old = old_host.map(|old| self.names.host_name(old).to_string()).or_else(|| {
            let promotions = &self.servers.get(host)?.promotions;
            promotions.iter().find(|promotion| promotion.at == now)?.old_master.address.clone()
        });
        let mut incident = Incident::new(old, began);
        if let Some(option) = log.commanded_at.and(log.option) {
            incident.option = Some(option);
            incident.remarks = log.forced_remarks(&winner, option, failed_at);
        }
        log.add_milestones(&mut incident.recap.milestones);
        incident.recap.milestones.promoted = Some(SimTime(now));
        if log.commanded_at.is_none() {
            if let Some(node) = from {
                self.add_detection(&mut incident, node, &failure);
            }
            let delay = log.describe_delay(&winner, !self.activity.ranks_shards.contains(&host));
            if let Some(why) = delay {
                incident.recap.reasons.insert(Phase::ElectionDelay, why);
            }
        }
        // One vote wins no election, so the logs of other voters are missing.
        incident.recap.votes = (log.votes > 1).then_some(log.votes);
        incident.recap.successor = Some(winner);
        incident.ended = Some(now);
        self.record_succession(old_host, Some(host));
        if !self.reporting_ok.contains(&host) {
            self.waiting.insert(host, self.incidents.len());
        }
        self.incidents.push(incident);
    }

    /// Stops tracking a node whose replacement, if any, left no log. Records an outage if the node
    /// had failed and either its slots had no master or a replica tried to take over. The outage
    /// ends at `now`, or stays open if `end` is [`FailureEnd::Unknown`].
    fn close_failure(&mut self, node: NodeId, now: u64, end: FailureEnd) {
        let candidates = self.candidates(node);
        let Some(failure) = self.nodes.remove(&node) else { return };
        let is_replaced = self.names.owner(node).is_some_and(|host| self.replaced.contains(&host));
        if is_replaced || !failure.is_missed && candidates.is_empty() {
            return;
        }
        let replica = self.contenders(node).first().copied();
        let began = failure.failed.and_then(|failed| self.outage_start(node, failed.at, replica));
        let mut incident = Incident::new(Some(self.name(node)), began);
        self.add_detection(&mut incident, node, &failure);
        incident.ended = (end != FailureEnd::Unknown).then_some(now);
        incident.lasted_until = Some(now);
        match end {
            FailureEnd::Replaced(winner) => {
                self.add_unlogged_winner(&mut incident, winner);
                self.record_succession(self.names.owner(node), winner);
            }
            _ if failure.failed.is_none() => return,
            FailureEnd::Undecided => {
                incident.is_undecided = true;
                self.record_succession(self.names.owner(node), None);
            }
            FailureEnd::Unknown if !candidates.is_empty() => incident.is_undecided = true,
            FailureEnd::Unknown => self.close_attempts(&mut incident, node),
            FailureEnd::Back => {
                let at = time_of_day(now);
                incident.remarks.push(tr!("it was back at {at}", "它在 {at} 恢复"));
                self.close_attempts(&mut incident, node);
            }
        }
        self.incidents.push(incident);
    }

    /// Returns the replicas that have tried to replace a node.
    fn contenders(&self, node: NodeId) -> Vec<HostId> {
        let tried = self.hosts.iter().filter(|(_, log)| log.failed_master == Some(node));
        tried.map(|(&host, _)| host).collect()
    }

    fn add_unlogged_winner(&self, incident: &mut Incident, winner: Option<HostId>) {
        incident.remarks.push(tr!(
            "the new master left no log, so its election is known only from other nodes",
            "新的主节点没有留下日志，它的选举情况只能从其他节点得知"
        ));
        incident.recap.successor = Some(match winner {
            Some(host) => self.names.host_name(host).to_string(),
            None => tr!("A node whose log is missing", "一个没有日志的节点"),
        });
    }

    /// Says why no replica has replaced a node, and forgets their attempts.
    fn close_attempts(&mut self, incident: &mut Incident, node: NodeId) {
        let tried = self.contenders(node);
        if tried.is_empty() {
            incident.remarks.push(tr!(
                "no log shows a replica that tried to take over",
                "日志中没有从节点尝试接替"
            ));
        }
        for host in tried {
            let log = self.hosts.entry(host).or_default();
            incident.remarks.extend(log.explain_no_takeover(self.servers.name(host), self.names));
            log.failed_master = None;
            log.cant_failover = None;
            log.elections.clear();
            log.denied.clear();
        }
    }

    /// Adds an outage if replicas were still asking for votes at the end of the logs, and no log
    /// says which master they wanted to replace.
    fn add_unfinished_elections(&mut self, end: u64) {
        let servers = self.servers;
        let asks = |host: &HostId, log: &mut NodeHistory| {
            let is_trying = servers.get(*host).is_some_and(|node| node.run.election.is_some());
            is_trying && !log.elections.is_empty() && log.failed_master.is_none()
        };
        let tried: Vec<(HostId, NodeHistory)> = self.hosts.extract_if(.., asks).collect();
        let firsts = tried.iter().filter_map(|(_, log)| log.elections.first());
        let Some(&first) = firsts.min() else { return };
        let mut incident = Incident::new(None, None);
        incident.recap.milestones.asked = Some(SimTime(first));
        incident.lasted_until = Some(end);
        for (host, log) in &tried {
            incident.remarks.extend(log.explain_no_takeover(servers.name(*host), self.names));
        }
        self.incidents.push(incident);
    }

    /// Adds an outage if some nodes still report `cluster_state:fail` at the end of the logs, and
    /// no other unfinished outage explains this.
    fn add_cluster_down(&mut self, end: u64) {
        // A node that the others have marked FAIL speaks only for itself.
        let is_marked = |host: HostId| {
            let failure = node_of(host, self.names).and_then(|node| self.nodes.get(&node));
            failure.is_some_and(|failure| failure.failed.is_some())
        };
        let lines = self.servers.all().filter_map(LoggedProcess::says_fail);
        let failing = lines.filter(|line| !is_marked(line.host));
        let Some(since) = failing.map(|line| line.clock).min() else { return };
        if elapsed(since, end) < Dur::secs(1) || !self.incidents.iter().all(Incident::is_over) {
            return;
        }
        let mut incident = Incident::new(None, Some((since, Sign::Command)));
        incident.title = Some(tr!("The cluster is down", "集群不可用"));
        incident.lasted_until = Some(end);
        self.incidents.push(incident);
    }
}
