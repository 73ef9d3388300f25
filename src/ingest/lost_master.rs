//! Finds out why no log shows a successor for a master of a cluster that is down.

use std::collections::BTreeMap;

use super::causes::node_of;
use super::elapsed;
use super::process::{LoggedProcess, PendingElection};
use super::servers::LoggedServers;
use super::verdict::{Harm, LogProblem, Quote};
use crate::base::{Dur, tr};
use crate::explain::gate::Gate;
use crate::trace::HostId;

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

enum LossFinding<'a> {
    NewIdentity,
    Unnoticed,
    NoMajority,
    MaybeReplaced(SuccessorSign),
    NotElected(NoWinner<'a>),
}

/// A sign of a failover whose log is missing.
enum SuccessorSign {
    /// This node, whose id is unknown, has become a replica.
    SteppedDown(HostId),
    /// These candidates got votes just before the logs end.
    RecentVotes(Vec<HostId>),
    EarlierVotes(Vec<HostId>),
}

/// Why no replica has replaced a master that is marked FAIL.
enum NoWinner<'a> {
    MaybeNoSlots,
    NoReplicaLog,
    Stuck(&'a PendingElection),
    NeverSynced(Vec<HostId>),
    NoAttempt,
}

impl<'a> LoggedLoss<'a> {
    pub fn problem(&self) -> LogProblem {
        let finding = self.finding();
        let is_down = !matches!(finding, LossFinding::NewIdentity);
        let evidence = match &finding {
            LossFinding::NotElected(NoWinner::Stuck(election)) => &election.line,
            _ => self.line,
        };
        let (text, details) = self.describe(&finding);
        LogProblem {
            gate: self.gate(&finding),
            details,
            is_master_down: is_down,
            down_master: is_down.then_some(self.host),
            pending_since: self.pending_since(&finding),
            ..LogProblem::new(self.harm(&finding), text, evidence)
        }
    }

    fn finding(&self) -> LossFinding<'a> {
        let has_candidate = self.replicas.iter().any(|replica| replica.run.election.is_some());
        if self.servers.get(self.host).is_some_and(|node| node.cluster.new_identity.is_some()) {
            LossFinding::NewIdentity
        } else if let Some(sign) = self.sign_of_successor()
            && !(self.is_outage_confirmed() && has_candidate)
        {
            LossFinding::MaybeReplaced(sign)
        } else if self.marked_at.is_some() {
            LossFinding::NotElected(self.why_no_winner())
        } else if self.is_cluster_down {
            LossFinding::NoMajority
        } else {
            LossFinding::Unnoticed
        }
    }

    fn sign_of_successor(&self) -> Option<SuccessorSign> {
        const ELECTION: Dur = Dur::secs(2);
        let lost_at = self.line.clock;
        let may_be_it = |node: &&LoggedProcess| {
            node_of(node.host, self.servers.names).is_none() && node.has_stepped_down_since(lost_at)
        };
        if self.servers.get(self.host).is_none()
            && let Some(node) = self.servers.all().find(may_be_it)
        {
            return Some(SuccessorSign::SteppedDown(node.host));
        }
        let mut votes = self.unlogged_candidates.clone();
        votes.retain(|_, voted| *voted >= lost_at);
        let last_vote = *votes.values().max()?;
        let candidates = votes.into_keys().collect();
        if self.servers.all().all(|node| elapsed(last_vote, node.last) < ELECTION) {
            Some(SuccessorSign::RecentVotes(candidates))
        } else {
            Some(SuccessorSign::EarlierVotes(candidates))
        }
    }

    fn why_no_winner(&self) -> NoWinner<'a> {
        if self.may_be_harmless() && self.servers.get(self.host).is_none() {
            return NoWinner::MaybeNoSlots;
        }
        if !self.has_any_replica_log() {
            return NoWinner::NoReplicaLog;
        }
        let elections = self.replicas.iter().filter_map(|&replica| replica.run.election.as_ref());
        if let Some(election) = elections.max_by_key(|election| election.gate == Gate::Votes) {
            return NoWinner::Stuck(election);
        }
        let mut unsynced = Vec::new();
        for replica in &self.replicas {
            if replica.run.started.is_some() && !replica.run.has_synced {
                unsynced.push(replica.host);
            }
        }
        if unsynced.is_empty() { NoWinner::NoAttempt } else { NoWinner::NeverSynced(unsynced) }
    }

    fn is_outage_confirmed(&self) -> bool {
        self.is_cluster_down && self.marked_at.is_some()
    }

    /// Returns whether the master may have no slots, or a successor whose log is missing.
    fn may_be_harmless(&self) -> bool {
        self.replicas.is_empty() && !self.is_cluster_down
    }

    fn has_any_replica_log(&self) -> bool {
        self.servers.all().any(|node| node.was_ever_replica)
    }

    fn harm(&self, finding: &LossFinding<'_>) -> Harm {
        let is_certain = match finding {
            LossFinding::NewIdentity => true,
            LossFinding::MaybeReplaced(_) => self.is_outage_confirmed(),
            _ => !self.may_be_harmless(),
        };
        if is_certain { Harm::Outage } else { Harm::Doubt }
    }

    fn gate(&self, finding: &LossFinding<'_>) -> Option<Gate> {
        let had_replica =
            !self.replicas.is_empty() || self.servers.directory.had_logged_replica(self.host);
        match finding {
            _ if self.harm(finding) == Harm::Doubt => None,
            LossFinding::NewIdentity if self.is_cluster_down => Some(Gate::Candidate),
            LossFinding::NewIdentity | LossFinding::Unnoticed => Some(Gate::Suspicion),
            LossFinding::NoMajority => Some(Gate::Agreement),
            LossFinding::MaybeReplaced(_) | LossFinding::NotElected(NoWinner::NoReplicaLog) => None,
            LossFinding::NotElected(NoWinner::Stuck(election)) => Some(election.gate),
            LossFinding::NotElected(_) => had_replica.then_some(Gate::Candidate),
        }
    }

    fn pending_since(&self, finding: &LossFinding<'_>) -> Option<u64> {
        let LossFinding::NotElected(why) = finding else { return None };
        match why {
            NoWinner::Stuck(election) if election.gate == Gate::Votes => self.marked_at,
            NoWinner::MaybeNoSlots | NoWinner::NoAttempt if self.has_any_replica_log() => {
                self.marked_at
            }
            _ => None,
        }
    }

    /// Returns the main sentence and the details.
    fn describe(&self, finding: &LossFinding<'_>) -> (String, Vec<String>) {
        let name = self.servers.name(self.host);
        let text = match finding {
            LossFinding::NewIdentity => tr!(
                "{name} came back as a new node, and nobody serves its slots.",
                "{name} 以新节点的身份重启，它原来的槽没有节点负责。"
            ),
            LossFinding::Unnoticed | LossFinding::NoMajority => tr!(
                "{name} is not running, and no node has marked it FAIL.",
                "{name} 没有在运行，也没有节点把它标记为 FAIL。"
            ),
            LossFinding::MaybeReplaced(_) => {
                tr!("{name} is marked FAIL.", "{name} 被标记为 FAIL。")
            }
            LossFinding::NotElected(_) => tr!(
                "{name} is marked FAIL, and no log shows a successor.",
                "{name} 被标记为 FAIL，日志中没有节点接替它。"
            ),
        };
        let details = match finding {
            LossFinding::NewIdentity | LossFinding::Unnoticed => Vec::new(),
            LossFinding::NoMajority => {
                vec![tr!("That takes a majority of the masters.", "标记 FAIL 需要多数主节点同意。")]
            }
            LossFinding::MaybeReplaced(sign) => vec![sign.describe(self.servers)],
            LossFinding::NotElected(why) => why.describe(self.servers),
        };
        (text, details)
    }
}

impl SuccessorSign {
    fn describe(&self, servers: LoggedServers<'_>) -> String {
        match self {
            SuccessorSign::SteppedDown(host) => tr!(
                "{} became a replica after that. If it is the same node, it has been replaced.",
                "此后 {} 成为了从节点。如果它们是同一个节点，那么它已被接替。",
                servers.name(*host)
            ),
            SuccessorSign::RecentVotes(candidates) => {
                let who = servers.listed(candidates.iter().copied());
                tr!(
                    "Votes went to {who}, and the logs end before the result.",
                    "{who} 得到了选票，但日志在结果出来之前就结束了。"
                )
            }
            SuccessorSign::EarlierVotes(candidates) => {
                let who = servers.listed(candidates.iter().copied());
                tr!(
                    "Votes went to {who}, but no log says who won, or who replaced whom.",
                    "{who} 得到了选票，但日志没有说明谁获胜，也没有说明谁接替了谁。"
                )
            }
        }
    }
}

impl NoWinner<'_> {
    fn describe(&self, servers: LoggedServers<'_>) -> Vec<String> {
        match self {
            NoWinner::MaybeNoSlots => vec![tr!(
                "No node reports that the cluster is down, so it may have no slots.",
                "没有节点报告集群下线，所以它可能没有槽。"
            )],
            NoWinner::NoReplicaLog => vec![tr!(
                "None of these logs is from a replica, so they do not show why.",
                "这些日志都不是从节点的，因此看不出原因。"
            )],
            NoWinner::Stuck(election) => describe_election(election, servers),
            NoWinner::NeverSynced(replicas) => {
                replicas.iter().map(|&host| never_synced(servers.name(host))).collect()
            }
            NoWinner::NoAttempt => vec![tr!(
                "No running replica in these logs tries to take over.",
                "这些日志中没有正在运行的从节点尝试接替。"
            )],
        }
    }
}

fn never_synced(replica: &str) -> String {
    tr!(
        "{} has not synced since it started, so by default it does not take over.",
        "{} 启动以来还没有同步过，因此默认不会接替。",
        replica
    )
}

/// Says what keeps a replica from winning.
pub(super) fn describe_election(
    election: &PendingElection,
    servers: LoggedServers<'_>,
) -> Vec<String> {
    let replica = servers.name(election.line.host);
    if election.gate != Gate::Candidate {
        return vec![tr!("{replica} has not won an election.", "{replica} 还没有赢得选举。")];
    }
    let mut details = vec![tr!(
        "The data of {replica} is too old for cluster-replica-validity-factor.",
        "{replica} 的数据太旧，超出了 cluster-replica-validity-factor 的限制。"
    )];
    if let Some(node) = servers.get(election.line.host) {
        details.extend(node.contact.describe_rejection(replica));
    }
    details
}
