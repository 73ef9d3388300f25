//! Reads from the logs of a cluster what decides whether a master that is down can be replaced.

use std::collections::BTreeMap;

use super::causes::node_of;
use super::process::{LoggedProcess, PendingElection};
use super::servers::LoggedServers;
use super::verdict::{Harm, LogProblem, Quote};
use analysis::{Drawback, Gate, Heir, LostMaster};
use engine::base::tr;
use engine::trace::HostId;

/// What the logs show about a master that is gone, frozen or cut off.
pub(super) struct LoggedLoss<'a> {
    pub servers: LoggedServers<'a>,
    pub host: HostId,
    /// The line that shows the loss.
    pub line: &'a Quote,
    /// When it was marked FAIL.
    pub marked_at: Option<u64>,
    /// The running replicas that may belong to it.
    pub replicas: Vec<&'a LoggedProcess>,
    /// When each candidate without a log last got a vote.
    pub unlogged_candidates: &'a BTreeMap<HostId, u64>,
    /// Whether a running node reports `cluster_state:fail`.
    pub is_cluster_down: bool,
}

impl LoggedLoss<'_> {
    pub fn problem(&self) -> LogProblem {
        let name = self.servers.name(self.host);
        if self.servers.get(self.host).is_some_and(|node| node.cluster.new_identity.is_some()) {
            let text = tr!(
                "{name} came back as a new node, and nobody serves its slots.",
                "{name} 以新节点的身份重启，它原来的槽没有节点负责。"
            );
            let gate = if self.is_cluster_down { Gate::Candidate } else { Gate::Suspicion };
            return LogProblem::new(Harm::Outage, text, self.line).at(gate);
        }
        let is_confirmed = self.is_cluster_down && self.marked_at.is_some();
        let problem = match self.sign_of_successor() {
            Some(sign) if !is_confirmed || self.election().is_none() => {
                let text = tr!("{name} is marked FAIL.", "{name} 被标记为 FAIL。");
                let harm = if is_confirmed { Harm::Outage } else { Harm::Doubt };
                LogProblem::new(harm, text, self.line).because(sign)
            }
            _ => self.without_successor(name),
        };
        LogProblem { is_master_down: true, down_master: Some(self.host), ..problem }
    }

    fn without_successor(&self, name: &str) -> LogProblem {
        let text = if self.marked_at.is_some() {
            tr!(
                "{name} is marked FAIL, and no log shows a successor.",
                "{name} 被标记为 FAIL，日志中没有节点接替它。"
            )
        } else {
            tr!(
                "{name} is not running, and no node has marked it FAIL.",
                "{name} 没有在运行，也没有节点把它标记为 FAIL。"
            )
        };
        // The master may have no slots, or a successor whose log is missing.
        if self.replicas.is_empty() && !self.is_cluster_down {
            return LogProblem::new(Harm::Doubt, text, self.line);
        }
        let election = self.election().filter(|_| self.marked_at.is_some());
        let line = election.map_or(self.line, |election| &election.line);
        let lost = LostMaster {
            name: name.into(),
            replicas: self.replicas.iter().map(|it| heir(it, self.servers)).collect(),
            reached: match self.marked_at {
                Some(_) => election.map(|election| election.gate),
                None if self.is_cluster_down => Some(Gate::Agreement),
                None => Some(Gate::Suspicion),
            },
            ..LostMaster::default()
        };
        let problem = LogProblem {
            gate: lost.gate(),
            pending_since: self.marked_at.filter(|_| lost.obstacles().is_empty()),
            ..LogProblem::new(Harm::Outage, text, line)
        };
        problem.with_reasons(&lost)
    }

    /// Returns the attempt of a replica that has got furthest.
    fn election(&self) -> Option<&PendingElection> {
        let elections = self.replicas.iter().filter_map(|&replica| replica.run.election.as_ref());
        elections.max_by_key(|election| election.gate == Gate::Votes)
    }

    /// Describes a sign of a failover whose log is missing.
    fn sign_of_successor(&self) -> Option<String> {
        let lost_at = self.line.clock;
        let may_be_it = |node: &&LoggedProcess| {
            node_of(node.host, self.servers.names).is_none() && node.has_stepped_down_since(lost_at)
        };
        if self.servers.get(self.host).is_none()
            && let Some(node) = self.servers.all().find(may_be_it)
        {
            return Some(tr!(
                "{} became a replica after that. If it is the same node, it has been replaced.",
                "此后 {} 成为了从节点。如果它们是同一个节点，那么它已被接替。",
                self.servers.name(node.host)
            ));
        }
        let mut votes = self.unlogged_candidates.clone();
        votes.retain(|_, voted| *voted >= lost_at);
        let who = self.servers.listed(votes.keys().copied());
        (!votes.is_empty()).then(|| {
            tr!(
                "Votes went to {who}, but no log has the result.",
                "{who} 得到了选票，但日志中没有结果。"
            )
        })
    }
}

/// Returns what the log of a running replica shows against its taking over.
pub(super) fn heir(replica: &LoggedProcess, servers: LoggedServers<'_>) -> Heir {
    let run = &replica.run;
    let drawback = match &run.election {
        Some(election) => (election.gate == Gate::Candidate).then_some(Drawback::TooOld),
        None => (run.started.is_some() && !run.has_synced).then_some(Drawback::NeverSynced),
    };
    Heir { name: servers.name(replica.host).into(), drawback }
}
