//! The verdict for each group when the logs end, and the outages that are still open then.

use std::collections::BTreeMap;

use super::SentinelReader;
use super::group::{LoggedGroup, MonitoredMaster};
use super::outage::OutageOutcome;
use crate::base::tr;
use crate::explain::gate::Gate;
use crate::explain::watch::{describe_slow_lookups, describe_tilt};
use crate::ingest::verdict::{Harm, LogProblem, LogVerdict};
use crate::ingest::{groups::GroupJudge, incident::Incident, link::MasterLink};
use crate::ingest::{outage::Sign, process::LoggedProcess, standalone};
use crate::trace::HostId;

impl SentinelReader<'_> {
    /// Returns all outages of logs that end at `end`, and the verdicts.
    pub fn finish(&self, end: u64) -> (Vec<Incident>, Vec<LogVerdict>) {
        let mut incidents: Vec<Incident> =
            self.outages.iter().map(|outage| outage.incident(self.servers.names)).collect();
        let promoted = self.promoted_servers();
        let idleness = self.idle_sentinels();
        let mut verdicts = Vec::new();
        for (name, group) in &self.groups {
            let judge = GroupJudge {
                servers: self.servers,
                name,
                views: &group.views,
                is_only_group: self.groups.len() == 1,
                promoted: &promoted,
                tilts: &self.idleness.tilts,
                idleness: &idleness,
                unresolved: &self.idleness.unresolved,
            };
            let mut verdict = judge.verdict();
            let mut open = self.unfinished(group);
            if let Some((incident, problem)) = self.nobody_is_master(name, group, end) {
                open.push(incident);
                verdict.problems.insert(0, problem);
            } else if open.is_empty() && verdict.writable() != Some(true) {
                open.extend(self.untried_outage(name, group, end));
            }
            incidents.extend(open);
            verdicts.push(verdict);
        }
        if verdicts.is_empty() {
            verdicts.extend(self.tilt_verdict(&idleness));
        }
        (incidents, verdicts)
    }

    /// Returns the servers that sentinels have promoted, by address.
    fn promoted_servers(&self) -> BTreeMap<String, HostId> {
        let mut promoted = BTreeMap::new();
        for outage in &self.outages {
            if let OutageOutcome::Replaced(new) = &outage.outcome
                && let Some(host) = new.host
            {
                promoted.insert(new.address.clone(), host);
            }
        }
        promoted
    }

    /// Returns the verdict for an excerpt that only has lines about TILT, which name no group.
    fn tilt_verdict(&self, idleness: &[String]) -> Option<LogVerdict> {
        let line = self.idleness.tilts.values().next()?;
        let (tilt, causes) = idleness.split_first()?;
        let mut problem = LogProblem::new(Harm::Risk, tr!("{tilt}.", "{tilt}。"), line);
        problem.details.extend(causes.iter().map(|cause| tr!("{cause}.", "{cause}。")));
        let mut verdict = standalone::verdict(self.servers);
        verdict.problems.push(problem);
        Some(verdict)
    }

    /// Returns the outages of attempts that are under way, unless they continue an earlier one.
    fn unfinished(&self, group: &LoggedGroup) -> Vec<Incident> {
        let running = group.views.running();
        let mut open = Vec::new();
        for attempt in group.attempts.iter().filter(|a| group.master_since < a.began) {
            let is_running = running.iter().any(|(host, _)| *host == attempt.by);
            let is_retry = self.continued_outage(attempt).is_some();
            if attempt.outage.is_none() && is_running && !is_retry {
                let outage = self.outage(attempt, OutageOutcome::Unfinished);
                open.push(outage.incident(self.servers.names));
            }
        }
        open
    }

    /// Returns the outage of a master that is lost, and that no sentinel has tried to replace.
    fn untried_outage(&self, name: &str, group: &LoggedGroup, end: u64) -> Option<Incident> {
        let failed = self.outages.iter().filter_map(|outage| outage.failed_attempts_in(name));
        let mut aborts = failed.filter(|it| !it.is_over).flat_map(|it| it.aborts());
        if aborts.any(|abort| abort.at > group.master_since) {
            return None;
        }
        let (host, view) = *group.views.running().first()?;
        if group.views.is_down() {
            let attempt = group.unstarted_attempt(name, host, end);
            let outage = self.outage(&attempt, OutageOutcome::Untried { until: end });
            return Some(outage.incident(self.servers.names));
        }
        // Sentinels in TILT report nothing, so only the replicas show the loss.
        let is_orphan = |replica: &&LoggedProcess| {
            let its = replica.ties.upstream.address.as_deref();
            matches!(replica.run.link, MasterLink::Down(_))
                && its.map_or(self.groups.len() == 1, |at| at == view.announced_master())
        };
        let replicas = self.servers.all().filter(is_orphan);
        let since =
            *replicas.filter_map(|replica| self.data_nodes.lost_links.get(&replica.host)).min()?;
        if since < group.master_since || self.idleness.tilts.is_empty() {
            return None;
        }
        let master = MonitoredMaster::new(name, view.announced_master().into());
        let incident = Incident::new(Some(master.to_string()), Some((since, Sign::Link)));
        Some(Incident { lasted_until: Some(end), ..incident })
    }

    /// Returns an outage if every data node was last told to replicate from another, leaving no
    /// master.
    fn nobody_is_master(
        &self,
        name: &str,
        group: &LoggedGroup,
        end: u64,
    ) -> Option<(Incident, LogProblem)> {
        let last = &group.orders.values().max_by_key(|order| order.line.clock)?.line;
        // An order may not have arrived, and the logs of the servers say so.
        if self.servers.all().any(|server| !server.run.is_replica && server.run.exit.is_none()) {
            return None;
        }
        let mut incident = Incident::new(Some(name.into()), Some((last.clock, Sign::Command)));
        for (at, order) in &group.orders {
            let master = order.follow.as_ref().filter(|at| group.orders.contains_key(*at))?;
            let by = self.servers.name(order.line.host);
            incident.remarks.push(tr!(
                "{at} follows {master}, which {by} considers the master",
                "{at} 在复制 {master}，因为 {by} 认为后者是主节点"
            ));
        }
        incident.title = Some(tr!("{name} has no master", "{name} 没有主节点"));
        incident.lasted_until = Some(end);
        let text = describe_circle(name, group.orders.len());
        let gate = if group.views.is_down() { Gate::Clients } else { Gate::Suspicion };
        Some((incident, LogProblem::new(Harm::Outage, text, last).at(gate)))
    }

    /// Explains why the sentinels are not acting: they are in TILT, or cannot resolve a host name.
    fn idle_sentinels(&self) -> Vec<String> {
        let names: Vec<&str> =
            self.idleness.tilts.keys().map(|&host| self.servers.name(host)).collect();
        if names.is_empty() {
            return Vec::new();
        }
        let lookup = self.idleness.unresolved.first().map(|name| describe_slow_lookups(name, None));
        [describe_tilt(&names)].into_iter().chain(lookup).collect()
    }
}

/// Says that this many servers of a group were told to replicate in a circle.
fn describe_circle(name: &str, servers: usize) -> String {
    if servers == 1 {
        tr!(
            "A sentinel has told the master of {name} to replicate itself. Check whether its \
             sentinel.conf lists that address as a replica too.",
            "有哨兵让 {name} 的主节点去复制它自己。请检查 sentinel.conf 是否把这个地址也列为从节点。"
        )
    } else {
        tr!(
            "The sentinels have told servers of {name} to follow each other.",
            "哨兵让 {name} 的服务器互相跟随。"
        )
    }
}
