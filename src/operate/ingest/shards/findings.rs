//! What can be wrong with the nodes of a cluster, and the words for it.

use crate::analysis::explain::gate::Gate;
use crate::analysis::explain::obstacle::LostMaster;
use crate::base::tr;
use crate::operate::ingest::lost_master::heir;
use crate::operate::ingest::process::PendingElection;
use crate::operate::ingest::servers::{LoggedServers, stopped};
use crate::operate::ingest::verdict::{Harm, LogProblem, Quote};
use crate::trace::HostId;

/// What is wrong with one node, with the line that shows it.
pub(super) enum LoggedNodeFault<'a> {
    Exited(&'a Quote),
    CutOff(&'a Quote),
    MarkedFail(&'a Quote),
    /// A master is marked FAIL, but its replicas still follow it.
    DisputedFail(&'a Quote),
    /// A replaced master has stopped serving.
    NotRejoined(&'a Quote),
    /// A replaced master still seems to serve.
    NotSteppedDown(&'a Quote),
    NoWorkingMaster(&'a Quote),
    /// A replica tries to replace a master whose failure is not in the logs.
    UnexplainedElection(&'a PendingElection),
}

impl LoggedNodeFault<'_> {
    pub fn problem(self, host: HostId, servers: LoggedServers<'_>) -> LogProblem {
        let name = servers.name(host);
        match self {
            Self::Exited(line) => stopped(name, line),
            Self::CutOff(line) => {
                let text = tr!(
                    "{name} is cut off: it lost the others, and they marked it FAIL.",
                    "{name} 被隔离了：它连不上其他节点，其他节点也把它标记为 FAIL。"
                );
                LogProblem::new(Harm::Replica, text, line)
            }
            Self::MarkedFail(line) => {
                let text = tr!("{name} is still marked FAIL.", "{name} 仍被标记为 FAIL。");
                LogProblem::new(Harm::Replica, text, line)
            }
            Self::DisputedFail(line) => {
                let text = tr!(
                    "{name} is marked FAIL, but the logs of its replicas show no failure.",
                    "{name} 被标记为 FAIL，但其从节点的日志没有显示任何故障。"
                );
                LogProblem::new(Harm::Doubt, text, line)
            }
            Self::NotRejoined(line) => {
                let text = tr!(
                    "{name} was replaced, but has not become a replica.",
                    "{name} 已被接替，但还没有成为从节点。"
                );
                LogProblem::new(Harm::Replica, text, line)
            }
            Self::NotSteppedDown(line) => {
                let text = tr!(
                    "{name} was replaced, but its log does not show that it stepped down.",
                    "{name} 已被接替，但它的日志没有显示它已退位。"
                );
                LogProblem::new(Harm::Doubt, text, line).at(Gate::Clients)
            }
            Self::NoWorkingMaster(line) => {
                let text = tr!(
                    "{name} does not follow a working master.",
                    "{name} 没有跟随正常工作的主节点。"
                );
                LogProblem::new(Harm::Replica, text, line)
            }
            Self::UnexplainedElection(election) => {
                let text =
                    tr!("{name} tries to replace its master.", "{name} 正在尝试接替它的主节点。");
                let lost = LostMaster {
                    replicas: Vec::from_iter(servers.get(host).map(|it| heir(it, servers))),
                    ..LostMaster::default()
                };
                let problem = LogProblem::new(Harm::Outage, text, &election.line).at(election.gate);
                LogProblem { is_master_down: true, ..problem.with_reasons(&lost) }
            }
        }
    }
}

/// The running nodes that report `cluster_state:fail`.
pub(super) struct FailStates<'a> {
    pub hosts: Vec<HostId>,
    pub harm: Harm,
    pub gate: Option<Gate>,
    pub evidence: &'a Quote,
}

impl FailStates<'_> {
    pub fn problem(&self, servers: LoggedServers<'_>) -> LogProblem {
        let who = servers.listed(self.hosts.iter().copied());
        let text = match self.hosts.len() {
            1 => tr!("{who} reports cluster_state:fail.", "{who} 报告 cluster_state:fail。"),
            2..=4 => tr!("{who} report cluster_state:fail.", "{who} 报告 cluster_state:fail。"),
            n => tr!("{n} nodes report cluster_state:fail.", "{n} 个节点报告 cluster_state:fail。"),
        };
        LogProblem { gate: self.gate, ..LogProblem::new(self.harm, text, self.evidence) }
    }
}
