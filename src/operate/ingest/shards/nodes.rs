//! The state of each node of a cluster when the logs end.

use super::history::FailoverHistory;
use super::marks::{FailedNodes, failed_nodes, is_disputed};
use crate::ingest::process::LoggedProcess;
use crate::ingest::servers::{LoggedServers, stopped};
use crate::ingest::verdict::{Harm, LogProblem, Quote};
use crate::ingest::{causes::node_of, link::MasterLink, lost_master::LoggedLoss};
use engine::base::tr;
use engine::trace::HostId;

pub(super) struct FinalNodes<'a> {
    servers: LoggedServers<'a>,
    history: &'a FailoverHistory,
    pub failed: FailedNodes<'a>,
    /// The masters that are marked FAIL, but whose replicas still follow them.
    pub disputed: FailedNodes<'a>,
    /// The nodes that neither have exited nor are marked FAIL.
    pub witnesses: Vec<&'a LoggedProcess>,
}

impl<'a> FinalNodes<'a> {
    pub fn new(servers: LoggedServers<'a>, history: &'a FailoverHistory) -> FinalNodes<'a> {
        let (disputed, failed): (FailedNodes<'a>, FailedNodes<'a>) =
            failed_nodes(servers).into_iter().partition(|&(host, _)| is_disputed(host, servers));
        let witnesses = servers.running().filter(|node| !failed.contains_key(&node.host)).collect();
        FinalNodes { servers, history, failed, disputed, witnesses }
    }

    /// Returns the line that shows that a master does not serve.
    pub fn downtime_evidence(&self, host: HostId) -> Option<&'a Quote> {
        self.loss_evidence(host).or(self.fail_state_line(host))
    }

    pub fn fail_state_line(&self, host: HostId) -> Option<&'a Quote> {
        self.servers.get(host)?.says_fail()
    }

    /// Returns the line that shows that a master is gone, frozen or cut off.
    pub fn loss_evidence(&self, host: HostId) -> Option<&'a Quote> {
        let marked = self.failed.get(&host).copied();
        let Some(node) = self.servers.get(host) else { return marked };
        let own = node.cluster.new_identity.as_ref().or(node.run.exit.as_ref());
        if let Some(line) = own.or(marked) {
            return Some(line);
        }
        // Without a majority, nobody marks it. Its replicas still find its port closed.
        let line = self.servers.exit_evidence(node)?;
        let is_still_refused = |replica: &&LoggedProcess| {
            replica.host == line.host
                && self.servers.master_of(replica) == Some(host)
                && matches!(replica.run.link, MasterLink::Down(_))
        };
        self.witnesses.iter().any(is_still_refused).then_some(line)
    }

    /// Returns the problem of a node that has exited or is marked FAIL.
    pub fn absence(&self, host: HostId) -> Option<LogProblem> {
        let node = self.servers.get(host);
        if let Some(line) = node.and_then(|node| node.run.exit.as_ref()) {
            return Some(stopped(self.servers.name(host), line));
        }
        let marked = *self.failed.get(&host)?;
        let name = self.servers.name(host);
        let text = if node.is_some_and(|node| node.run.is_isolated) {
            tr!(
                "{name} is cut off: it lost the others, and they marked it FAIL.",
                "{name} 被隔离了：它连不上其他节点，其他节点也把它标记为 FAIL。"
            )
        } else {
            tr!("{name} is still marked FAIL.", "{name} 仍被标记为 FAIL。")
        };
        Some(LogProblem::new(Harm::Replica, text, marked))
    }

    pub fn lost_master(&self, host: HostId, line: &'a Quote) -> LoggedLoss<'a> {
        LoggedLoss {
            servers: self.servers,
            host,
            line,
            marked_at: self.failed.get(&host).map(|line| line.clock),
            replicas: self.replicas_of(host),
            unlogged_candidates: &self.history.unlogged_candidates,
            is_cluster_down: self.is_cluster_down(),
        }
    }

    /// Returns the running replicas that may belong to a master.
    fn replicas_of(&self, master: HostId) -> Vec<&'a LoggedProcess> {
        let id = node_of(master, self.servers.names);
        let mut replicas = self.witnesses.clone();
        replicas.retain(|replica| match self.servers.master_of(replica) {
            Some(its) => its == master,
            None => replica.run.election.is_some() && replica.has_marked(id),
        });
        replicas
    }

    pub fn is_cluster_down(&self) -> bool {
        self.witnesses.iter().any(|node| node.says_fail().is_some())
    }
}
