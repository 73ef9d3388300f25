//! The verdict for a cluster. Logs do not mention slots, so a shard is a master together with the
//! nodes that replaced it.
//!
//! `history` finds the shards, and `marks` and `nodes` the state of each node.

mod history;
mod marks;
mod nodes;

use std::collections::BTreeSet;

use super::lost_master::heir;
use super::process::LoggedProcess;
use super::servers::LoggedServers;
use super::verdict::{Harm, LogProblem, LogVerdict, Quote, SignsOfHealth, latest};
use analysis::{Gate, LostMaster};
use engine::base::tr;
use engine::trace::HostId;
use history::LoggedShard;
use nodes::FinalNodes;

pub(super) use history::{FailoverHistory, Succession};

/// Returns the verdict, and the masters that are down without a known successor.
pub(super) fn judge(
    servers: LoggedServers<'_>,
    history: &FailoverHistory,
) -> (LogVerdict, BTreeSet<HostId>) {
    let nodes = FinalNodes::new(servers, history);

    let mut judge = ClusterJudge {
        servers,
        nodes: &nodes,
        serving: Vec::new(),
        lost: BTreeSet::new(),
        verdict: LogVerdict::default(),
    };
    for shard in history.shards(servers, &nodes.failed).values() {
        judge.judge_shard(shard);
    }
    for (&host, line) in &nodes.disputed {
        let name = servers.name(host);
        let text = tr!(
            "{name} is marked FAIL, but the logs of its replicas show no failure.",
            "{name} 被标记为 FAIL，但其从节点的日志没有显示任何故障。"
        );
        judge.verdict.problems.push(LogProblem::new(Harm::Doubt, text, line));
    }
    judge.judge_elections();
    judge.judge_states();
    judge.judge_replicas();
    judge.verdict.health = judge.signs_of_health();
    judge.verdict.running = judge.running_address();
    (judge.verdict, judge.lost)
}

struct ClusterJudge<'a> {
    servers: LoggedServers<'a>,
    nodes: &'a FinalNodes<'a>,
    /// The current master of each shard, unless it is lost.
    serving: Vec<HostId>,
    /// The masters that are down, and that no log shows a successor of.
    lost: BTreeSet<HostId>,
    verdict: LogVerdict,
}

impl<'a> ClusterJudge<'a> {
    fn judge_shard(&mut self, shard: &LoggedShard<'_>) {
        let winner = shard.winner();
        let mut serving = Vec::new();
        for &host in &shard.masters {
            // A replaced master without a log may have stepped down long ago.
            let is_still_master = self.servers.get(host).is_some() || winner == Some(host);
            if is_still_master && self.nodes.downtime_evidence(host).is_none() {
                serving.push(host);
            }
        }
        let current = shard.current_master(&serving);
        for &host in &shard.masters {
            if Some(host) == current {
                self.judge_master(host, winner);
            } else if serving.contains(&host) {
                self.report_not_stepped_down(host);
            } else if let Some(problem) = self.nodes.absence(host) {
                self.verdict.problems.push(problem);
            } else if let Some(line) = self.nodes.downtime_evidence(host) {
                let name = self.servers.name(host);
                let text = tr!(
                    "{name} was replaced, but has not become a replica.",
                    "{name} 已被接替，但还没有成为从节点。"
                );
                self.verdict.problems.push(LogProblem::new(Harm::Replica, text, line));
            }
        }
    }

    /// Judges the node that should serve a shard. If another is the `winner` of the last failover,
    /// that one does not serve.
    fn judge_master(&mut self, host: HostId, winner: Option<HostId>) {
        if let Some(line) = self.nodes.loss_evidence(host) {
            let problem = self.nodes.lost_master(host, line).problem();
            self.verdict.problems.push(problem);
            self.lost.insert(host);
            return;
        }
        self.serving.push(host);
        if winner.is_some_and(|winner| winner != host) {
            self.report_not_stepped_down(host);
        }
        if let Some(node) = self.servers.get(host) {
            self.verdict.problems.extend(node.disk_problem(self.servers.name(host)));
        }
    }

    fn report_not_stepped_down(&mut self, host: HostId) {
        let Some(node) = self.servers.get(host) else { return };
        let state_line = node.run.state.as_ref().map(|state| &state.line);
        if let Some(line) = state_line.or(node.role_line.as_ref()) {
            let name = self.servers.name(host);
            let text = tr!(
                "{name} was replaced, but its log does not show that it stepped down.",
                "{name} 已被接替，但它的日志没有显示它已退位。"
            );
            self.verdict.problems.push(LogProblem::new(Harm::Doubt, text, line).at(Gate::Clients));
        }
    }

    /// Adds the replicas that try to replace a master whose failure is not in the logs.
    fn judge_elections(&mut self) {
        for replica in &self.nodes.witnesses {
            if let Some(election) = &replica.run.election
                && replica.cluster.marks.is_empty()
                && !replica.says_ok()
            {
                let name = self.servers.name(replica.host);
                let text =
                    tr!("{name} tries to replace its master.", "{name} 正在尝试接替它的主节点。");
                let heir = self.servers.get(replica.host).map(|it| heir(it, self.servers));
                let lost = LostMaster { replicas: Vec::from_iter(heir), ..LostMaster::default() };
                let problem = LogProblem::new(Harm::Outage, text, &election.line).at(election.gate);
                let problem = LogProblem { is_master_down: true, ..problem.with_reasons(&lost) };
                self.verdict.problems.push(problem);
            }
        }
    }

    /// Adds the nodes that report `cluster_state:fail`, unless a lost master explains that.
    fn judge_states(&mut self) {
        let failing: Vec<&Quote> =
            self.nodes.witnesses.iter().filter_map(|n| n.says_fail()).collect();
        let healthy = self.nodes.witnesses.iter().filter(|node| node.says_ok()).count();
        if self.verdict.writes().standing().is_none()
            && let Some(problem) = self.fail_states(&failing, healthy)
        {
            self.verdict.problems.push(problem);
        }
    }

    /// Assesses the nodes that report `failing` states, while `healthy` ones do not.
    fn fail_states(&self, failing: &[&'a Quote], healthy: usize) -> Option<LogProblem> {
        let first = *failing.iter().min_by_key(|line| line.clock)?;
        // Without the log of a replica, a master that refuses writes may have been replaced.
        let refusing = failing.iter().copied().find(|line| {
            self.serving.contains(&line.host)
                && self.servers.all().any(|node| self.servers.master_of(node) == Some(line.host))
        });
        let is_everywhere = healthy == 0 && failing.len() > 1;
        let harm = if refusing.is_some() || is_everywhere { Harm::Outage } else { Harm::Doubt };
        let gate = (self.lost.is_empty() && harm == Harm::Outage).then_some(Gate::Agreement);
        let who = self.servers.listed(failing.iter().map(|line| line.host));
        let text = match failing.len() {
            1 => tr!("{who} reports cluster_state:fail.", "{who} 报告 cluster_state:fail。"),
            2..=4 => tr!("{who} report cluster_state:fail.", "{who} 报告 cluster_state:fail。"),
            n => tr!("{n} nodes report cluster_state:fail.", "{n} 个节点报告 cluster_state:fail。"),
        };
        Some(LogProblem { gate, ..LogProblem::new(harm, text, refusing.unwrap_or(first)) })
    }

    fn judge_replicas(&mut self) {
        for node in self.servers.all().filter(|node| node.cluster.has_no_slots) {
            if let Some(problem) = self.nodes.absence(node.host) {
                self.verdict.problems.push(problem);
            } else if let Some(problem) = node.link_problem(self.servers) {
                self.verdict.problems.push(problem);
            } else if let Some(problem) = self.without_working_master(node) {
                self.verdict.problems.push(problem);
            }
        }
    }

    fn without_working_master(&self, node: &'a LoggedProcess) -> Option<LogProblem> {
        let line = node.role_line.as_ref()?;
        let master = self.servers.master_of(node);
        let follows_idle_node = master.is_some_and(|master| {
            self.servers.get(master).is_some() && !self.serving.contains(&master)
        });
        if node.run.is_replica && !follows_idle_node {
            return None;
        }
        let loss = master.and_then(|master| self.nodes.loss_evidence(master));
        let name = self.servers.name(node.host);
        let text =
            tr!("{name} does not follow a working master.", "{name} 没有跟随正常工作的主节点。");
        Some(LogProblem::new(Harm::Replica, text, loss.unwrap_or(line)))
    }

    fn signs_of_health(&self) -> SignsOfHealth {
        let running = &self.nodes.witnesses;
        // A master starts in the state `fail`, and does not log that.
        let is_starting = |&host: &HostId| {
            self.servers
                .get(host)
                .is_some_and(|it| it.run.started.is_some() && it.run.state.is_none())
        };
        let last_ok = latest(running.iter().filter_map(|node| node.ok_line()));
        let is_one_isolated = self.servers.all().any(|node| node.run.is_isolated);
        let all_say_ok = running.iter().all(|node| node.says_ok()) && !is_one_isolated;
        let all_say_fail = running.iter().all(|node| node.says_fail().is_some());
        SignsOfHealth {
            master: if self.serving.iter().any(is_starting) { None } else { last_ok },
            has_synced_replica: self.servers.all().any(|node| node.run.link.synced().is_some()),
            has_agreement: running.len() > 1 && (all_say_ok || all_say_fail),
        }
    }

    fn running_address(&self) -> Option<String> {
        let mut hosts = self.serving.clone();
        // If a majority is lost, a master that still says `ok` is one of the silent ones.
        if self.nodes.is_cluster_down() {
            hosts.retain(|&host| self.nodes.fail_state_line(host).is_some());
        }
        hosts.iter().find_map(|&host| self.servers.directory.address_of(host)).map(str::to_string)
    }
}
