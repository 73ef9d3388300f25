//! Dates the failure of a cluster node: when it was lost, suspected and marked FAIL.

use std::collections::BTreeMap;

use super::NodeFailure;
use crate::ingest::{Sighting, activity::LogActivity, elapsed, incident::Incident};
use crate::ingest::{node_history::NodeHistory, outage::Sign, servers::LoggedServers};
use engine::base::{Dur, SimTime};
use engine::trace::{HostId, NodeId};

const DEFAULT_NODE_TIMEOUT: Dur = Dur::secs(15);

/// The sources from which a failure is dated.
pub(super) struct FailureEvidence<'a> {
    pub servers: LoggedServers<'a>,
    pub activity: &'a LogActivity,
    pub node_timeout: Dur,
    pub hosts: &'a BTreeMap<HostId, NodeHistory>,
    pub unattributed_faults: &'a [u64],
}

impl FailureEvidence<'_> {
    /// Returns the incident of `node`, which is called `master`, up to its being marked FAIL.
    pub fn incident(
        &self,
        master: Option<String>,
        node: NodeId,
        failure: &NodeFailure,
        replica: Option<HostId>,
    ) -> Incident {
        let Some(failed) = failure.failed else { return Incident::new(master, None) };
        let mut began = self.outage_start(node, failed.at, replica);
        let first = self.first_suspicion(failure, failed);
        if let Some((last_line, Sign::LastLine)) = began
            && let Some(earliest) = self.earliest_loss(failure, last_line)
        {
            began = Some((earliest, Sign::Timeout));
        }
        let name = |host: HostId| self.servers.name(host).to_string();
        let mut incident = Incident::new(master, began);
        // The node timeout may be shorter than assumed, so the node's last line is a limit.
        incident.down_by =
            began.map(|(at, _)| at.max(failed.at.saturating_sub(self.node_timeout.0)));
        incident.recap.milestones.suspected = first.map(|first| SimTime(first.at));
        incident.recap.first_to_suspect = first.map(|first| name(first.by));
        incident.recap.milestones.failed = Some(SimTime(failed.at));
        incident.recap.first_to_confirm = Some(name(failed.by));
        incident
    }

    fn first_suspicion(&self, failure: &NodeFailure, failed: Sighting) -> Option<Sighting> {
        let mut first: Option<Sighting> = None;
        // Failure reports expire after two node timeouts, so a PFAIL followed by a longer gap is
        // unrelated to this failure.
        for &suspicion in failure.suspected.iter().rev() {
            if elapsed(suspicion.at, first.unwrap_or(failed).at) <= self.node_timeout * 2 {
                first = Some(suspicion);
            }
        }
        first
    }

    /// Returns the earliest time of a failure, if that is after the node's `last_line`. A node
    /// pings another half a timeout after its last reply, and suspects it a timeout later.
    fn earliest_loss(&self, failure: &NodeFailure, last_line: u64) -> Option<u64> {
        const TWO_CRON_PERIODS: Dur = Dur::ms(200);
        let first = failure.suspected.first()?;
        let longest = self.node_timeout.0 / 2 * 3 + TWO_CRON_PERIODS.0;
        let earliest = first.at.checked_sub(longest)?;
        let has_watched = self.servers.get(first.by)?.run.started.is_none_or(|at| at < earliest);
        // The default may not be the timeout of these nodes.
        let is_given = ![Dur::ZERO, DEFAULT_NODE_TIMEOUT].contains(&self.node_timeout);
        (is_given && has_watched && earliest > last_line).then_some(earliest)
    }

    /// Returns when the node was lost, and the evidence for that time.
    fn outage_start(
        &self,
        node: NodeId,
        failed: u64,
        replica: Option<HostId>,
    ) -> Option<(u64, Sign)> {
        let owner = self.servers.names.owner(node);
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
        if let Some(at) = replica.and_then(|replica| self.master_lost_at(replica, failed))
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
        let longest = self.node_timeout.max(DEFAULT_NODE_TIMEOUT) * MAX_TIMEOUTS_TO_FAIL;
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
        self.servers
            .names
            .owner(node)
            .is_some_and(|host| self.activity.has_logged_between(host, from, failed))
    }
}
