//! The verdict for a cluster. Logs do not mention slots, so a shard is a master together with the
//! nodes that replaced it.

use std::collections::{BTreeMap, BTreeSet};

use super::causes::node_of;
use super::elapsed;
use super::link::MasterLink;
use super::lost_master::{LoggedLoss, describe_election};
use super::process::{HealthMark, LoggedProcess};
use super::servers::{LoggedServers, stopped};
use super::verdict::{Harm, LogProblem, LogVerdict, Quote, latest};
use crate::base::{Dur, tr};
use crate::explain::gate::Gate;
use crate::trace::HostId;

/// A failover that the logs show.
pub(super) struct Succession {
    pub old: Option<HostId>,
    /// `None` if the logs only show that the slots are served again.
    pub new: Option<HostId>,
    pub epoch: Option<u64>,
}

/// What the failovers in the logs add to the state of the processes.
#[derive(Default)]
pub(super) struct FailoverHistory {
    pub successions: Vec<Succession>,
    /// When each candidate without a log last got a vote, unless it is known to have won.
    pub unlogged_candidates: BTreeMap<HostId, u64>,
}

#[derive(Default)]
struct LoggedShard<'a> {
    /// The nodes that are masters according to their last lines, or have no log.
    masters: Vec<HostId>,
    /// The last failover.
    last: Option<&'a Succession>,
}

struct ClusterJudge<'a> {
    servers: LoggedServers<'a>,
    history: &'a FailoverHistory,
    /// The nodes that are marked FAIL, each with the first line that says so.
    failed: BTreeMap<HostId, &'a Quote>,
    /// The nodes that neither have exited nor are marked FAIL.
    witnesses: Vec<&'a LoggedProcess>,
    serving: Vec<HostId>,
    /// The masters that are down, and that no log shows a successor of.
    lost: BTreeSet<HostId>,
    verdict: LogVerdict,
}

/// Returns the verdict, and the masters that are down without a known successor.
pub(super) fn judge(
    servers: LoggedServers<'_>,
    history: &FailoverHistory,
) -> (LogVerdict, BTreeSet<HostId>) {
    let failed = failed(servers);
    let is_witness =
        |node: &&LoggedProcess| node.run.exit.is_none() && !failed.contains_key(&node.host);
    let witnesses = servers.all().filter(is_witness).collect();
    let mut judge = ClusterJudge {
        servers,
        history,
        failed,
        witnesses,
        serving: Vec::new(),
        lost: BTreeSet::new(),
        verdict: LogVerdict::default(),
    };
    judge.verdict.witness = latest(judge.witnesses.iter().filter_map(|node| node.ok_line()));
    for shard in judge.shards().values() {
        judge.judge_shard(shard);
    }
    judge.note_common_cause();
    judge.judge_elections();
    judge.judge_states();
    judge.judge_replicas();
    judge.verdict.running = judge.running_address();
    (judge.verdict, judge.lost)
}

/// Returns whether a node that has stopped serving and one that serves have marked each other FAIL.
/// That happens if each side of a partition counts itself as the majority for a moment.
fn is_on_losing_side(node: &LoggedProcess, servers: LoggedServers<'_>) -> bool {
    let id = |process: &LoggedProcess| node_of(process.host, servers.names);
    let own = id(node);
    let is_opponent = |other: &LoggedProcess| {
        other.says_ok() && other.has_marked(own) && node.has_marked(id(other))
    };
    node.says_fail().is_some() && servers.all().any(is_opponent)
}

/// Returns the nodes that are marked FAIL. A node that is down itself keeps its outdated marks, so
/// those only count if no other node has an opinion.
fn failed(servers: LoggedServers<'_>) -> BTreeMap<HostId, &Quote> {
    let mut opinions: BTreeMap<HostId, Vec<&HealthMark>> = BTreeMap::new();
    let observers = servers.all().filter(|observer| !is_on_losing_side(observer, servers));
    for (&node, mark) in observers.flat_map(|observer| &observer.marks) {
        // The mark of an id that a node has given up says nothing about its process.
        if let Some(host) = servers.names.owner(node)
            && node_of(host, servers.names) == Some(node)
        {
            opinions.entry(host).or_default().push(mark);
        }
    }
    let is_failed = |marks: &[&HealthMark]| {
        marks.iter().max_by_key(|mark| mark.line.clock).is_some_and(|mark| mark.is_failed)
    };
    let is_outdated = |observer: HostId| {
        servers.get(observer).is_some_and(|node| node.run.exit.is_some())
            || opinions.get(&observer).is_some_and(|marks| is_failed(marks))
    };
    let mut failed = BTreeMap::new();
    for (&host, all) in &opinions {
        let mut marks = all.clone();
        marks.retain(|mark| !is_outdated(mark.line.host));
        if marks.is_empty() {
            marks.clone_from(all);
        }
        let lines = marks.iter().filter(|mark| mark.is_failed).map(|mark| &mark.line);
        if is_failed(&marks)
            && !has_rejoined(host, &marks, servers)
            && let Some(first) = lines.min_by_key(|line| line.clock)
        {
            failed.insert(host, first);
        }
    }
    failed
}

/// Returns whether a node has become a replica in a working cluster after the logs that mark it
/// FAIL have ended.
fn has_rejoined(host: HostId, marks: &[&HealthMark], servers: LoggedServers<'_>) -> bool {
    let Some(node) = servers.get(host) else { return false };
    let Some(ok) = node.ok_line() else { return false };
    marks.iter().all(|mark| {
        let has_ended =
            servers.get(mark.line.host).is_some_and(|observer| observer.last < ok.clock);
        has_ended && node.has_stepped_down_since(mark.line.clock)
    })
}

impl<'a> ClusterJudge<'a> {
    /// Returns the shards by their first masters.
    fn shards(&self) -> BTreeMap<HostId, LoggedShard<'a>> {
        let mut successions = Vec::from_iter(&self.history.successions);
        // Epochs order the failovers even if the clocks differ.
        if successions.iter().all(|succession| succession.epoch.is_some()) {
            successions.sort_by_key(|succession| succession.epoch);
        }
        let mut shards: BTreeMap<HostId, LoggedShard<'a>> = BTreeMap::new();
        let mut shard_of: BTreeMap<HostId, HostId> = BTreeMap::new();
        for succession in successions {
            let Some(old) = succession.old else { continue };
            let first = *shard_of.entry(old).or_insert(old);
            shards.entry(first).or_default().last = Some(succession);
            if let Some(new) = succession.new {
                shard_of.insert(new, first);
            }
        }
        let mut nodes: BTreeSet<HostId> = self.servers.all().map(|node| node.host).collect();
        nodes.extend(self.failed.keys().chain(shard_of.keys()));
        for host in nodes {
            if self.servers.get(host).is_none_or(|node| !node.has_no_slots) {
                let first = shard_of.get(&host).copied().unwrap_or(host);
                shards.entry(first).or_default().masters.push(host);
            }
        }
        shards
    }

    /// Returns the line that shows that a master is gone, frozen or cut off.
    fn loss_evidence(&self, host: HostId) -> Option<&'a Quote> {
        let marked = self.failed.get(&host).copied();
        let Some(node) = self.servers.get(host) else { return marked };
        let own = node.new_identity.as_ref().or(node.run.exit.as_ref());
        own.or(marked).or_else(|| {
            // Without a majority, nobody marks it. Its replicas still find its port closed.
            let line = self.servers.exit_evidence(node)?;
            let is_still_refused = |replica: &&LoggedProcess| {
                replica.host == line.host
                    && self.servers.master_of(replica) == Some(host)
                    && matches!(replica.run.link, MasterLink::Down(_))
            };
            self.witnesses.iter().any(is_still_refused).then_some(line)
        })
    }

    /// Adds to the first problem that many nodes have failed together, if they have.
    fn note_common_cause(&mut self) {
        const TOGETHER: Dur = Dur::secs(5);
        let times = BTreeSet::from_iter(self.failed.values().map(|line| line.clock));
        let count = self.failed.len();
        if let (Some(&first), Some(&last)) = (times.first(), times.last())
            && let Some(problem) = self.verdict.problems.first_mut()
            && count >= 3
            && elapsed(first, last) <= TOGETHER
        {
            problem.details.push(tr!(
                "{count} nodes were marked FAIL together, so look for a host or network that they \
                 share.",
                "有 {count} 个节点同时被标记为 FAIL，请排查它们共用的主机或网络。"
            ));
        }
    }

    fn fail_state_line(&self, host: HostId) -> Option<&'a Quote> {
        self.servers.get(host)?.says_fail()
    }

    fn judge_shard(&mut self, shard: &LoggedShard<'_>) {
        let last = shard.last;
        let is_served_by_unknown = last.is_some_and(|last| last.new.is_none());
        let winner = last.and_then(|last| last.new).filter(|new| shard.masters.contains(new));
        let mut up = shard.masters.clone();
        up.retain(|&host| self.loss_evidence(host).is_none());
        let mut serving = up.clone();
        serving.retain(|&host| self.fail_state_line(host).is_none());
        // A replaced master without a log may have stepped down long ago.
        serving.retain(|&host| self.servers.get(host).is_some() || winner == Some(host));
        let is_winner_serving = winner.is_some_and(|host| serving.contains(&host));
        let current = match serving[..] {
            _ if is_served_by_unknown => None,
            [only] if !is_winner_serving => Some(only),
            _ => winner.or(shard.masters.first().copied()),
        };
        for &host in &shard.masters {
            if Some(host) == current {
                self.judge_master(host, winner);
            } else if serving.contains(&host) {
                self.verdict.problems.extend(self.not_stepped_down(host));
            } else {
                let problem = self.absence_problem(host).or_else(|| self.not_rejoined(host));
                self.verdict.problems.extend(problem);
            }
        }
    }

    /// Judges the node that should serve a shard. If another is the `winner` of the last failover,
    /// that one does not serve.
    fn judge_master(&mut self, host: HostId, winner: Option<HostId>) {
        if let Some(line) = self.loss_evidence(host) {
            let problem = self.lost_master(host, line).problem();
            self.verdict.problems.push(problem);
            self.lost.insert(host);
            return;
        }
        self.serving.push(host);
        if winner.is_some_and(|winner| winner != host) {
            self.verdict.problems.extend(self.not_stepped_down(host));
        }
        if let Some(node) = self.servers.get(host) {
            self.verdict.problems.extend(node.disk_problem(self.servers.name(host)));
            // A master starts in the state `fail`, and does not log that.
            if node.run.started.is_some() && node.run.state.is_none() {
                self.verdict.witness = None;
            }
        }
    }

    /// Returns the problem of a replaced master that has stopped serving.
    fn not_rejoined(&self, host: HostId) -> Option<LogProblem> {
        let line = self.loss_evidence(host).or(self.fail_state_line(host))?;
        let name = self.servers.name(host);
        let text = tr!(
            "{name} was replaced, but has not become a replica.",
            "{name} 已被接替，但还没有成为从节点。"
        );
        Some(LogProblem::new(Harm::Replica, text, line))
    }

    /// Returns the problem of a replaced master that still seems to serve.
    fn not_stepped_down(&self, host: HostId) -> Option<LogProblem> {
        let node = self.servers.get(host)?;
        let line = node.run.state.as_ref().map(|state| &state.line).or(node.role_line.as_ref())?;
        let name = self.servers.name(host);
        let text = tr!(
            "{name} was replaced, but its log does not show that it stepped down.",
            "{name} 已被接替，但它的日志没有显示它已退位。"
        );
        Some(LogProblem::new(Harm::Doubt, text, line).at(Gate::Clients))
    }

    /// Returns the problem of a node without slots that has exited or is marked FAIL.
    fn absence_problem(&self, host: HostId) -> Option<LogProblem> {
        let name = self.servers.name(host);
        let node = self.servers.get(host);
        if let Some(line) = node.and_then(|node| node.run.exit.as_ref()) {
            return Some(stopped(name, line));
        }
        let marked = self.failed.get(&host)?;
        if node.is_some_and(|node| node.run.is_isolated) {
            let text = tr!(
                "{name} is cut off: it lost the others, and they marked it FAIL.",
                "{name} 被隔离了：它连不上其他节点，其他节点也把它标记为 FAIL。"
            );
            return Some(LogProblem::new(Harm::Replica, text, marked));
        }
        let text = tr!("{name} is still marked FAIL.", "{name} 仍被标记为 FAIL。");
        Some(LogProblem::new(Harm::Replica, text, marked))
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

    fn lost_master(&self, host: HostId, line: &'a Quote) -> LoggedLoss<'a> {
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

    fn is_cluster_down(&self) -> bool {
        self.witnesses.iter().any(|node| node.says_fail().is_some())
    }

    /// Adds the replicas that try to replace a master whose failure is not in the logs.
    fn judge_elections(&mut self) {
        for replica in &self.witnesses {
            if let Some(election) = &replica.run.election
                && replica.marks.is_empty()
                && !replica.says_ok()
            {
                let name = self.servers.name(replica.host);
                let text =
                    tr!("{name} tries to replace its master.", "{name} 正在尝试接替它的主节点。");
                self.verdict.problems.push(LogProblem {
                    details: describe_election(election, self.servers),
                    is_master_down: true,
                    ..LogProblem::new(Harm::Outage, text, &election.line).at(election.gate)
                });
            }
        }
    }

    /// Adds the nodes that report `cluster_state:fail`, unless a lost master explains that.
    fn judge_states(&mut self) {
        let failing: Vec<&Quote> = self.witnesses.iter().filter_map(|n| n.says_fail()).collect();
        let healthy = self.witnesses.iter().filter(|node| node.says_ok()).count();
        let is_one_isolated = self.servers.all().any(|node| node.run.is_isolated);
        let is_unanimous = healthy == 0 || failing.is_empty() && !is_one_isolated;
        let stated = failing.len() + healthy;
        self.verdict.shows_agreement = is_unanimous && stated > 1 && stated == self.witnesses.len();
        if self.verdict.writable() != Some(false) {
            self.verdict.problems.extend(self.fail_state_problem(&failing, healthy));
        }
    }

    /// Returns the problem of the nodes that report `failing` states, while `healthy` ones do not.
    fn fail_state_problem(&self, failing: &[&Quote], healthy: usize) -> Option<LogProblem> {
        let first = *failing.iter().min_by_key(|line| line.clock)?;
        // Without the log of a replica, a master that refuses writes may have been replaced.
        let refusing = failing.iter().copied().find(|line| {
            self.serving.contains(&line.host)
                && self.servers.all().any(|node| self.servers.master_of(node) == Some(line.host))
        });
        let is_everywhere = healthy == 0 && failing.len() > 1;
        let harm = if refusing.is_some() || is_everywhere { Harm::Outage } else { Harm::Doubt };
        let follows_restart = failing.iter().all(|line| {
            self.servers.get(line.host).is_some_and(|node| node.has_just_restarted(line.clock))
        });

        let who = self.servers.listed(failing.iter().map(|line| line.host));
        let text = match failing.len() {
            1 => tr!("{who} reports cluster_state:fail.", "{who} 报告 cluster_state:fail。"),
            2..=4 => tr!("{who} report cluster_state:fail.", "{who} 报告 cluster_state:fail。"),
            n => tr!("{n} nodes report cluster_state:fail.", "{n} 个节点报告 cluster_state:fail。"),
        };
        let mut problem = LogProblem::new(harm, text, refusing.unwrap_or(first));
        if self.lost.is_empty() {
            problem.gate = (harm == Harm::Outage).then_some(Gate::Agreement);
            problem = problem.because(tr!(
                "A node reports this if it cannot reach most masters, or if some slots have no \
                 working master.",
                "节点连不上多数主节点，或者有些槽没有可用的主节点时，就会这样报告。"
            ));
        }
        if follows_restart {
            problem = problem.because(tr!(
                "This follows a restart. Check whether the addresses of the nodes have changed.",
                "这发生在重启之后。请检查节点的地址是否变了。"
            ));
        }
        Some(problem)
    }

    fn judge_replicas(&mut self) {
        for node in self.servers.all().filter(|node| node.has_no_slots) {
            let name = self.servers.name(node.host);
            let problem = self
                .absence_problem(node.host)
                .or_else(|| node.link_problem(name))
                .or_else(|| self.without_working_master(node));
            self.verdict.problems.extend(problem);
            self.verdict.shows_replicas |= node.run.link.synced().is_some();
        }
    }

    fn without_working_master(&self, node: &LoggedProcess) -> Option<LogProblem> {
        let line = node.role_line.as_ref()?;
        let master = self.servers.master_of(node);
        let is_astray = master.is_some_and(|master| {
            self.servers.get(master).is_some() && !self.serving.contains(&master)
        });
        if node.run.is_replica && !is_astray {
            return None;
        }
        let loss = master.and_then(|master| self.loss_evidence(master));
        let name = self.servers.name(node.host);
        let text =
            tr!("{name} does not follow a working master.", "{name} 没有跟随正常工作的主节点。");
        Some(LogProblem::new(Harm::Replica, text, loss.unwrap_or(line)))
    }

    fn running_address(&self) -> Option<String> {
        let mut hosts = self.serving.clone();
        // If a majority is lost, a master that still says `ok` is one of the silent ones.
        if self.is_cluster_down() {
            hosts.retain(|&host| self.fail_state_line(host).is_some());
        }
        hosts.iter().find_map(|&host| self.servers.directory.address_of(host)).map(str::to_string)
    }
}
