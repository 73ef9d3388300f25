//! Records an incident when a failover ends, when a failed master returns, or when the logs end.

use super::detection::FailureEvidence;
use super::{ClusterReader, FailureEnd, remarks};
use crate::ingest::incident::Incident;
use crate::ingest::outage::{Sign, time_of_day};
use crate::ingest::{
    causes::node_of, elapsed, hosts::abbreviated, node_history::NodeHistory,
    process::LoggedProcess, shards::Succession,
};
use engine::base::{Dur, SimTime, tr};
use engine::trace::{HostId, NodeId, phase::Phase};

impl ClusterReader<'_> {
    fn evidence(&self) -> FailureEvidence<'_> {
        FailureEvidence {
            servers: self.servers,
            activity: self.activity,
            node_timeout: self.node_timeout,
            hosts: &self.hosts,
            unattributed_faults: &self.unattributed_faults,
        }
    }

    /// Records that `host` has become a master, in place of `from` if the log says so.
    pub fn record_promotion(&mut self, host: HostId, now: u64, from: Option<NodeId>) {
        let failure = from.and_then(|node| self.failures.remove(&node)).unwrap_or_default();
        let old_host = match from {
            Some(node) => self.servers.names.owner(node),
            None => self.servers.stepped_down_for(host, now),
        };
        let old = match old_host {
            Some(old) => Some(self.servers.name(old).to_string()),
            None => self.address_of_old_master(host, now),
        };
        let log = &self.hosts[&host];
        let winner = self.servers.name(host);
        let mut incident = match (log.commanded_at, from) {
            (Some(asked), _) => Incident::new(old, Some((asked, Sign::Command))),
            (None, Some(node)) => self.evidence().incident(old, node, &failure, Some(host)),
            (None, None) => Incident::new(old, None),
        };
        if log.commanded_at.is_none() {
            self.add_election_delay(&mut incident, host);
        } else if let Some(option) = log.option {
            incident.option = Some(option);
            let end = old_host.and_then(|old| self.hosts.get(&old)?.down);
            // Valkey can send this command itself, once its replica has caught up.
            let master = &incident.recap.master;
            incident.remarks =
                if matches!(end, Some((_, Sign::Exit))) && log.time_without_master().is_none() {
                    vec![tr!("{master} handed over as it shut down", "{master} 在关闭时完成了交接")]
                } else {
                    remarks::forced(winner, master, log, option, failure.failed.map(|it| it.at))
                };
        }
        log.add_milestones(&mut incident.recap.milestones);
        incident.recap.milestones.promoted = Some(SimTime(now));
        // One vote wins no election, so the logs of other voters are missing.
        incident.recap.votes = (log.votes > 1).then_some(log.votes);
        incident.recap.successor = Some(winner.into());
        incident.ended = Some(now);

        self.hosts.insert(host, NodeHistory::default());
        self.record_succession(old_host, Some(host));
        if !self.reporting_ok.contains(&host) {
            self.waiting.insert(host, self.incidents.len());
        }
        self.incidents.push(incident);
    }

    fn add_election_delay(&self, incident: &mut Incident, winner: HostId) {
        let Some(scheduled) = self.hosts[&winner].scheduled.filter(|it| it.delay_ms > 0) else {
            return;
        };
        let has_own_formula = self.activity.ranks_shards.contains(&winner);
        let parts = if has_own_formula { None } else { scheduled.delay_parts() };
        let reason = remarks::election_delay(self.servers.name(winner), scheduled.delay_ms, parts);
        incident.recap.reasons.insert(Phase::ElectionDelay, reason);
    }

    fn address_of_old_master(&self, winner: HostId, promoted: u64) -> Option<String> {
        let promotions = &self.servers.get(winner)?.promotions;
        promotions
            .iter()
            .find(|promotion| promotion.line.clock == promoted)?
            .old_master
            .address
            .clone()
    }

    fn record_succession(&mut self, old: Option<HostId>, new: Option<HostId>) {
        self.replaced.extend(old);
        if let Some(new) = new {
            self.replaced.remove(&new);
            self.history.unlogged_candidates.remove(&new);
        }
        self.history.successions.push(Succession { old, new, epoch: None });
    }

    /// Records a CLUSTER FAILOVER that the replica gave up.
    pub fn record_manual_timeout(&mut self, host: HostId, now: u64) {
        let log = self.hosts.entry(host).or_default();
        let Some(asked) = log.commanded_at.take() else { return };
        let name = self.servers.name(host);
        let mut incident = Incident::new(None, Some((asked, Sign::Command)));
        incident.title =
            Some(tr!("A manual failover on {name} timed out", "{name} 上的手动故障转移超时了"));
        incident.recap.milestones.is_manual = true;
        incident.option = log.option;
        incident.lasted_until = Some(now);
        incident.ended = Some(now);
        incident.remarks.push(remarks::manual_timeout(name, log));
        incident.remarks.extend(remarks::refusals(log, self.servers.names));
        log.elections.clear();
        log.denied.clear();
        self.incidents.push(incident);
    }

    /// Stops tracking a node whose replacement, if any, left no log. Records an outage if the node
    /// had failed and either its slots had no master or a replica tried to take over. The outage
    /// ends at `now`, or stays open if `end` is [`FailureEnd::Unknown`].
    pub fn close_failure(&mut self, node: NodeId, now: u64, end: FailureEnd) {
        let candidates = self.candidates(node);
        let Some(failure) = self.failures.remove(&node) else { return };
        let is_replaced =
            self.servers.names.owner(node).is_some_and(|host| self.replaced.contains(&host));
        let was_needed = failure.is_missed || !candidates.is_empty();
        let has_failed = failure.failed.is_some() || matches!(end, FailureEnd::Replaced(_));
        if is_replaced || !was_needed || !has_failed {
            return;
        }
        let replica = self.contenders(node).first().copied();
        let mut incident = self.evidence().incident(Some(self.name(node)), node, &failure, replica);
        incident.ended = (end != FailureEnd::Unknown).then_some(now);
        incident.lasted_until = Some(now);
        match end {
            FailureEnd::Replaced(winner) => {
                self.add_unlogged_winner(&mut incident, winner);
                self.record_succession(self.servers.names.owner(node), winner);
            }
            FailureEnd::Undecided => {
                incident.is_undecided = true;
                self.record_succession(self.servers.names.owner(node), None);
            }
            FailureEnd::Unknown if !candidates.is_empty() => incident.is_undecided = true,
            FailureEnd::Unknown => self.close_attempts(&mut incident, node),
            FailureEnd::Back => {
                incident.remarks.push(tr!(
                    "{} was back at {}",
                    "{} 在 {} 恢复",
                    self.name(node),
                    time_of_day(now)
                ));
                self.close_attempts(&mut incident, node);
            }
        }
        self.incidents.push(incident);
    }

    /// Returns a node's name, falling back to a prefix of its id.
    fn name(&self, node: NodeId) -> String {
        match self.servers.names.owner(node) {
            Some(host) => self.servers.name(host).to_string(),
            None => abbreviated(&self.servers.names.node_name(node).to_string()),
        }
    }

    /// Returns the replicas that have tried to replace a node.
    fn contenders(&self, node: NodeId) -> Vec<HostId> {
        let tried = self.hosts.iter().filter(|(_, log)| log.failed_master == Some(node));
        tried.map(|(&host, _)| host).collect()
    }

    fn add_unlogged_winner(&self, incident: &mut Incident, winner: Option<HostId>) {
        incident.remarks.push(tr!(
            "the successor of {} left no log, so its election is known only from other nodes",
            "{} 的接替者没有留下日志，它的选举情况只能从其他节点得知",
            incident.recap.master
        ));
        incident.recap.successor = Some(match winner {
            Some(host) => self.servers.name(host).to_string(),
            None => tr!("A node whose log is missing", "一个没有日志的节点"),
        });
    }

    /// Says why no replica has replaced a node, and forgets their attempts.
    fn close_attempts(&mut self, incident: &mut Incident, node: NodeId) {
        let tried = self.contenders(node);
        if tried.is_empty() {
            incident.remarks.push(tr!(
                "no log shows an attempt to replace {}",
                "日志中没有从节点尝试接替 {}",
                incident.recap.master
            ));
        }
        for host in tried {
            let log = self.hosts.entry(host).or_default();
            let name = self.servers.name(host);
            incident.remarks.extend(remarks::no_takeover(name, log, self.servers.names));
            log.failed_master = None;
            log.cant_failover = None;
            log.elections.clear();
            log.denied.clear();
        }
    }

    /// Adds an outage if replicas were still asking for votes at the end of the logs, and no log
    /// says which master they wanted to replace.
    pub fn add_unfinished_elections(&mut self, end: u64) {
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
            incident.remarks.extend(remarks::no_takeover(servers.name(*host), log, servers.names));
        }
        self.incidents.push(incident);
    }

    /// Adds an outage if some nodes still report `cluster_state:fail` at the end of the logs, and
    /// no other unfinished outage explains this.
    pub fn add_cluster_down(&mut self, end: u64) {
        // A node that the others have marked FAIL speaks only for itself.
        let is_marked = |host: HostId| {
            let failure =
                node_of(host, self.servers.names).and_then(|node| self.failures.get(&node));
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
