//! The verdict for each group when the logs end, and the outages that are still open then.

use std::collections::BTreeMap;

use super::SentinelReader;
use super::circle::ReplicationCircle;
use super::group::{LoggedGroup, MonitoredMaster};
use super::outage::OutageOutcome;
use crate::ingest::groups::idle_sentences;
use crate::ingest::verdict::{Harm, LogProblem, LogVerdict};
use crate::ingest::{groups::GroupJudge, incident::Incident, link::MasterLink};
use crate::ingest::{outage::Sign, process::LoggedProcess, standalone};
use analysis::Obstacle;
use engine::trace::HostId;

impl SentinelReader<'_> {
    /// Returns all outages of logs that end at `end`, and the verdicts.
    pub fn finish(&self, end: u64) -> (Vec<Incident>, Vec<LogVerdict>) {
        let mut incidents = self.past_incidents();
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
            };
            let mut verdict = judge.verdict();
            let mut open = self.unfinished(group);
            if let Some(circle) = ReplicationCircle::find(name, group, self.servers) {
                open.push(circle.incident(end));
                verdict.problems.insert(0, circle.problem());
            } else if open.is_empty() {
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

    /// Attempts that failed before a successful one are part of its incident.
    fn past_incidents(&self) -> Vec<Incident> {
        let mut incidents: Vec<Incident> = Vec::new();
        for outage in &self.outages {
            let mut incident = outage.incident(self.servers);
            let is_earlier_attempt =
                |other: &Incident| other.recap.master == incident.recap.master && !other.is_over();
            if incident.recap.successor.is_some()
                && let Some(index) = incidents.iter().rposition(is_earlier_attempt)
            {
                let times = &mut incident.recap.milestones;
                times.retried = times.asked.filter(|_| !times.is_manual);
                incident.remarks.splice(..0, incidents.remove(index).remarks);
            }
            incidents.push(incident);
        }
        incidents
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
    fn tilt_verdict(&self, idleness: &[Obstacle]) -> Option<LogVerdict> {
        let line = self.idleness.tilts.values().next()?;
        let mut causes = idle_sentences(idleness).into_iter();
        let mut problem = LogProblem::new(Harm::Risk, causes.next()?, line);
        problem.details.extend(causes);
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
                open.push(outage.incident(self.servers));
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
            return Some(outage.incident(self.servers));
        }
        if self.idleness.tilts.is_empty() {
            return None;
        }
        // Sentinels in TILT report nothing, so only the replicas show the loss.
        let address = view.announced_master();
        let since = self.first_lost_link(address).filter(|&at| at >= group.master_since)?;
        let master = MonitoredMaster::new(name, address.into());
        let incident = Incident::new(Some(master.label(self.servers)), Some((since, Sign::Link)));
        let addressed_master = Some(master.addressed());
        Some(Incident { lasted_until: Some(end), addressed_master, ..incident })
    }

    /// Returns when the first replica that is still without the master at `address` lost it.
    fn first_lost_link(&self, address: &str) -> Option<u64> {
        let is_orphan = |replica: &&LoggedProcess| {
            let its = replica.ties.upstream.address.as_deref();
            matches!(replica.run.link, MasterLink::Down(_))
                && its.map_or(self.groups.len() == 1, |at| at == address)
        };
        let replicas = self.servers.all().filter(is_orphan);
        replicas.filter_map(|replica| self.data_nodes.lost_links.get(&replica.host)).min().copied()
    }

    /// Returns why sentinels are not acting: they are in TILT, or cannot resolve a host name.
    fn idle_sentinels(&self) -> Vec<Obstacle> {
        let tilted = self.idleness.tilts.keys().map(|&host| self.servers.name(host).to_string());
        let tilted = Vec::from_iter(tilted);
        if tilted.is_empty() {
            return Vec::new();
        }
        let unresolved = self.idleness.unresolved.first();
        let lookups = unresolved.map(|name| Obstacle::SlowLookups(name.to_string(), None));
        [Obstacle::Tilt(tilted)].into_iter().chain(lookups).collect()
    }
}
