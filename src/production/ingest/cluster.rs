//! Finds cluster failovers in `notice`-level logs.

use super::causes::node_of;
use super::incident::Incident;
use super::outage::{Sign, Signs, time_of_day};
use crate::base::{Dur, Id, Lang, SimTime, listed, tr};
use crate::explain::failed_node;
use crate::explain::obstacle::{Cure, LostMaster, MEET, MasterState, Obstacle, Replica};
use crate::explain::restart::{Advice, Condition, Files, Promotion};
use crate::redis::registry::Registry;
use crate::redis::rules::{Rules, Version};
use crate::report::counted;
use crate::trace::phase::Phase;
use crate::trace::text::{denied_in, headline_in};
use crate::trace::{
    CantFailover, DenyReason, Event, Fact, FactId, FailClearReason, HostId, NodeId, Trace,
};
use std::collections::{BTreeMap, BTreeSet};

const SECOND: u64 = 1_000_000;

/// A node failure, as logged by other nodes.
#[derive(Default)]
struct Watched {
    /// When each host marked the node PFAIL. Recording stops once any host marks it FAIL.
    suspected: Vec<(u64, HostId)>,
    failed: Option<(u64, HostId)>,
    /// Whether the node's slots had no master, or a replica tried to replace the node.
    is_missed: bool,
}

/// How the failure of a master ends.
#[derive(Clone, Copy, PartialEq, Eq)]
enum End {
    /// The node became reachable again.
    Back,
    /// Another node serves its slots.
    Replaced,
    /// The logs end before the outcome is known.
    Unknown,
}

/// What has happened on a node since it last started or took over, mostly according to its own log.
#[derive(Default)]
struct Said {
    /// When the node lost contact with its master. Reset to `None` once it has a master again.
    lost: Option<u64>,
    timed_out: Option<u64>,
    /// When the node was told to take over by a command.
    asked: Option<u64>,
    /// In a manual failover, when the master paused writes, when its offset arrived, and when the
    /// node had caught up.
    paused: Option<u64>,
    offset_known: Option<u64>,
    caught_up: Option<u64>,
    /// When the node last scheduled an election, and the election delay in milliseconds.
    planned: Option<(u64, i64)>,
    /// The number of replicas that were ahead of the node then.
    rank: u32,
    elections: Vec<u64>,
    /// The epoch of the last election.
    epoch: u64,
    /// Votes in the last election, according to the logs of the voters or the node's own count.
    votes: u32,
    /// The most recent reason the node logged for being unable to fail over.
    hindered: Option<CantFailover>,
    /// How many times each master refused to vote for the node, and the most recent reason.
    denied: BTreeMap<HostId, (u32, DenyReason)>,
    victim: Option<NodeId>,
    /// When the node failed or exited, and the evidence for that time.
    down: Option<(u64, Sign)>,
}

struct Reader<'a> {
    trace: &'a Trace,
    names: &'a Registry,
    signs: &'a Signs,
    /// `cluster-node-timeout` in microseconds.
    node_timeout: u64,
    nodes: BTreeMap<NodeId, Watched>,
    hosts: BTreeMap<HostId, Said>,
    voters: Voters,
    /// The cluster state that each node last reported. True means ok.
    states: BTreeMap<HostId, bool>,
    /// When each running node began to report that the cluster is down.
    failing: BTreeMap<HostId, u64>,
    /// Whether the cluster is down because a node cannot reach a majority of the masters, according
    /// to the latest report.
    is_minority: bool,
    /// When each process restarted.
    restarted: BTreeMap<HostId, u64>,
    /// Times of faults that hit processes with neither a log nor a known node id.
    loose: Vec<u64>,
    /// Time of the latest vote for a node without a log, and the id of that node.
    granted: Option<(u64, NodeId)>,
    /// Nodes that won an election but do not serve the slots yet, with the index of the outage in
    /// `out`.
    waiting: BTreeMap<HostId, usize>,
    out: Vec<Incident>,
}

/// The masters that voted for a candidate in an epoch.
type Voters = BTreeMap<(HostId, u64), BTreeSet<HostId>>;

/// Collects all votes in advance. Logs have a resolution of a millisecond and clocks differ, so a
/// vote can be sorted before the start of its election, or after the win.
fn voters(trace: &Trace, names: &Registry) -> Voters {
    let mut voters = Voters::new();
    for e in &trace.events {
        if let Fact::VoteGranted { to, epoch } = e.fact
            && let Some(candidate) = names.owner(to)
        {
            voters.entry((candidate, epoch)).or_default().insert(e.host);
        }
    }
    voters
}

/// Returns the outages in the logs, which end at `end`. `timeout` is `cluster-node-timeout` in ms.
pub(super) fn outages(
    trace: &Trace,
    names: &Registry,
    signs: &Signs,
    timeout: u64,
    end: u64,
) -> Vec<Incident> {
    let mut reader = Reader {
        trace,
        names,
        signs,
        node_timeout: timeout * 1000,
        nodes: BTreeMap::new(),
        hosts: BTreeMap::new(),
        voters: voters(trace, names),
        states: BTreeMap::new(),
        failing: BTreeMap::new(),
        is_minority: false,
        restarted: BTreeMap::new(),
        loose: Vec::new(),
        granted: None,
        waiting: BTreeMap::new(),
        out: Vec::new(),
    };
    for (i, e) in trace.events.iter().enumerate() {
        reader.hear(FactId::new(i), e);
    }
    let may_be_master = |node: &NodeId| !names.owner(*node).is_some_and(|h| signs.is_replica(h));
    let still: Vec<NodeId> = reader.nodes.keys().copied().filter(may_be_master).collect();
    still.into_iter().for_each(|node| reader.not_replaced(node, end, End::Unknown));
    reader.unfinished(end);
    reader.down(end);
    reader.out
}

impl Said {
    /// Describes the delay that the node announced for its election. Its parts are only known if
    /// the node follows Redis's formula.
    fn delay(&self, name: &str, is_like_redis: bool) -> Option<String> {
        let (_, ms) = self.planned.filter(|(_, ms)| *ms > 0)?;
        // redis: cluster.c clusterHandleSlaveFailover @7.0.15
        let behind = 1000 * i64::from(self.rank);
        let random = ms - 500 - behind;
        let parts = match behind {
            _ if !is_like_redis || !(0..500).contains(&random) => String::new(),
            0 => tr!(" (500 fixed + {random} random)", "（固定 500 + 随机 {random}）"),
            _ => tr!(
                " (500 fixed + {random} random + {behind} for replicas with newer data)",
                "（固定 500 + 随机 {random} + 让数据更新的从节点先选 {behind}）"
            ),
        };
        Some(tr!(
            "{name} waits {ms} ms before asking for votes{parts}",
            "{name} 等待 {ms} ms 后才请求投票{parts}"
        ))
    }
}

impl Reader<'_> {
    fn hear(&mut self, id: FactId, e: &Event) {
        let (host, now) = (e.host, e.clock);
        let is_known = self.hosts.contains_key(&host);
        let said = self.hosts.entry(host).or_default();
        match &e.fact {
            Fact::Started { .. } | Fact::Resumed => {
                *said = Said::default();
                self.failing.remove(&host);
                if is_known {
                    self.restarted.insert(host, now);
                }
            }
            Fact::Killed | Fact::Crashed | Fact::Paused => {
                said.down = Some((now, Sign::Fault));
                if node_of(host, self.names).is_none() && !self.signs.wrote(host) {
                    self.loose.push(now);
                }
            }
            Fact::ShutdownRequested | Fact::Exited { .. } => {
                said.down.get_or_insert((now, Sign::Exit));
                self.failing.remove(&host);
            }
            Fact::MasterTimedOut => said.timed_out = Some(now),
            Fact::MasterLinkLost => {
                // If the replica closed the connection because of a timeout, the master was lost
                // much earlier, so ignore this timestamp.
                let is_late = said.timed_out.is_some_and(|at| now.saturating_sub(at) < SECOND);
                said.lost = said.lost.or((!is_late).then_some(now));
            }
            Fact::SyncDone | Fact::PartialResync { .. } => {
                said.lost = None;
                // If the master that the replica tried to replace is unknown, discard the replica's
                // elections once it has synced with any master.
                if said.victim.is_none() {
                    said.elections.clear();
                }
            }
            Fact::ManualAccepted { .. } | Fact::TakingOver => {
                said.asked = Some(now);
                said.offset_known = None;
                said.caught_up = None;
                said.elections.clear();
            }
            Fact::ManualRequested { by } => {
                if let Some(replica) = self.names.owner(*by) {
                    self.hosts.entry(replica).or_default().paused = Some(now);
                }
            }
            Fact::ManualOffset { .. } => said.offset_known = said.offset_known.or(Some(now)),
            Fact::ManualReady => said.caught_up = Some(now),
            Fact::Reconfigured { .. } => {
                let name = self.names.host_name(host);
                let last = self.out.iter_mut().rfind(|incident| incident.recap.master == name);
                if let Some(replaced) = last.filter(|last| last.recap.successor.is_some()) {
                    replaced.recap.rejoined.get_or_insert(SimTime(now));
                }
            }
            Fact::ManualTimedOut => said.asked = None,
            Fact::Pfail { node } => {
                let about = self.nodes.entry(*node).or_default();
                if about.failed.is_none() {
                    about.suspected.push((now, host));
                }
            }
            Fact::FailQuorum { node, .. } | Fact::FailMessage { node, .. } => {
                self.nodes.entry(*node).or_default().failed.get_or_insert((now, host));
            }
            Fact::FailCleared { node, why } => match why {
                FailClearReason::ReplicaReachable => drop(self.nodes.remove(node)),
                FailClearReason::MasterWithoutSlots => self.not_replaced(*node, now, End::Replaced),
                _ => self.not_replaced(*node, now, End::Back),
            },
            Fact::StateChanged { ok } => self.state(host, now, *ok),
            Fact::DownBecause { minority } => {
                self.is_minority = *minority;
                if !self.states.contains_key(&host) {
                    self.state(host, now, false);
                }
            }
            Fact::ElectionScheduled { delay_ms, rank, .. } => {
                said.rank = *rank;
                said.planned = Some((now, *delay_ms));
                self.tries(id, host);
            }
            Fact::CantFailover { why } => {
                said.hindered = Some(*why);
                self.tries(id, host);
            }
            Fact::ElectionStarted { epoch, .. } => {
                said.elections.push(now);
                said.epoch = *epoch;
                said.votes = self.voters.get(&(host, *epoch)).map_or(0, |all| all.len() as u32);
            }
            Fact::VoteDenied { to, why } => {
                if let Some(candidate) = self.names.owner(*to) {
                    let denied = &mut self.hosts.entry(candidate).or_default().denied;
                    let count = denied.get(&host).map_or(0, |(count, _)| *count);
                    denied.insert(host, (count + 1, *why));
                }
            }
            Fact::VotesCounted { votes, .. } => said.votes = said.votes.max(*votes),
            Fact::VoteGranted { to, .. } => {
                let candidate = self.names.owner(*to);
                if !candidate.is_some_and(|host| self.signs.wrote(host)) {
                    self.granted = Some((now, *to));
                }
            }
            Fact::ElectionWon { .. } => {
                // The next fact may identify the master that the winner replaces.
                let next = self.trace.get(FactId::new(id.index() + 1)).map(|e| &e.fact);
                if !matches!(next, Some(Fact::Promoted { .. })) {
                    self.promoted(host, now, None);
                }
            }
            Fact::Promoted { from } => self.promoted(host, now, Some(*from)),
            _ => {}
        }
    }

    /// Records that a replica is trying to replace a failed node.
    fn tries(&mut self, id: FactId, host: HostId) {
        if let Some(node) = failed_node(self.trace, id) {
            self.nodes.entry(node).or_default().is_missed = true;
            self.hosts.entry(host).or_default().victim = Some(node);
        }
    }

    fn state(&mut self, host: HostId, now: u64, ok: bool) {
        self.states.insert(host, ok);
        if !ok {
            self.failing.entry(host).or_insert(now);
            let is_new = |w: &&mut Watched| {
                w.failed.is_some_and(|(at, _)| now.saturating_sub(at) < 2 * SECOND)
            };
            return self.nodes.values_mut().filter(is_new).for_each(|w| w.is_missed = true);
        }
        let was_minority = std::mem::take(&mut self.is_minority);
        self.failing.remove(&host);
        if let Some(outage) = self.waiting.remove(&host).and_then(|i| self.out.get_mut(i)) {
            outage.ended = Some(now);
            outage.recap.milestones.writable = Some(SimTime(now));
        } else {
            // All slots are served again. Assume that a node with no log replaced the failed master
            // in two cases: some log records a vote for such a node, or no log shows a candidate
            // and the outage was not caused by an unreachable majority.
            let is_tried = |node: NodeId| self.hosts.values().any(|said| said.victim == Some(node));
            let is_replaced = |&(&node, w): &(&NodeId, &Watched)| {
                w.is_missed && (self.elected(w).is_some() || !was_minority && !is_tried(node))
            };
            let served: Vec<NodeId> =
                self.nodes.iter().filter(is_replaced).map(|(&node, _)| node).collect();
            served.into_iter().for_each(|node| self.not_replaced(node, now, End::Replaced));
        }
    }

    /// Returns the most recent vote for a node without a log (its time and the node), if it came
    /// after the failure. That node has probably replaced the failed one.
    fn elected(&self, failed: &Watched) -> Option<(u64, NodeId)> {
        self.granted.filter(|(at, _)| failed.failed.is_some_and(|(since, _)| since <= *at))
    }

    /// Returns a node's name, falling back to a prefix of its id.
    fn name(&self, node: NodeId) -> String {
        let owner = self.names.owner(node).map(|host| self.names.host_name(host).to_string());
        owner.unwrap_or_else(|| format!("{}~", &self.names.node_name(node).to_string()[..8]))
    }

    /// Returns when the node was lost, and the evidence for that time.
    fn began(&self, node: NodeId, failed: u64, winner: Option<HostId>) -> Option<(u64, Sign)> {
        /// Maximum time between a node going down and being marked FAIL, as a multiple of the node
        /// timeout. Timeouts below 15 s are treated as 15 s.
        const LONG: u64 = 20;
        let owner = self.names.owner(node);
        let is_near =
            |at: &u64| *at <= failed && failed - at < self.node_timeout.max(15 * SECOND) * LONG;
        let down = || self.hosts.get(&owner?)?.down.filter(|(at, _)| *at <= failed);
        let loose = || {
            let wrote = owner.is_some_and(|host| self.signs.wrote(host));
            self.loose.iter().copied().rfind(is_near).filter(|_| !wrote).map(|at| (at, Sign::Fault))
        };
        let lost = || self.hosts.get(&winner?)?.lost.filter(is_near).map(|at| (at, Sign::Link));
        let last = || Some((self.signs.last(owner?, failed)?, Sign::LastLine));
        down().or_else(loose).or_else(lost).or_else(last)
    }

    /// Adds the milestones up to the point where the node is marked FAIL.
    fn detection(&self, out: &mut Incident, suspected: &[(u64, HostId)], failed: (u64, HostId)) {
        let name = |host: HostId| self.names.host_name(host).to_string();
        let mut first: Option<(u64, HostId)> = None;
        // Failure reports expire after two node timeouts, so a PFAIL followed by a longer gap is
        // unrelated to this failure.
        for &(at, by) in suspected.iter().rev() {
            let next = first.map_or(failed.0, |(at, _)| at);
            if next.saturating_sub(at) <= 2 * self.node_timeout {
                first = Some((at, by));
            }
        }
        out.recap.milestones.suspected = first.map(|(at, _)| SimTime(at));
        out.recap.first_to_suspect = first.map(|(_, by)| name(by));
        out.recap.milestones.failed = Some(SimTime(failed.0));
        out.recap.first_to_confirm = Some(name(failed.1));
    }

    fn promoted(&mut self, host: HostId, now: u64, from: Option<NodeId>) {
        let winner = self.names.host_name(host).to_string();
        let watched = from.and_then(|node| self.nodes.remove(&node)).unwrap_or_default();
        let began =
            from.zip(watched.failed).and_then(|(node, (at, _))| self.began(node, at, Some(host)));
        let said = std::mem::take(self.hosts.entry(host).or_default());
        let began = said.asked.map(|asked| (asked, Sign::Command)).or(began);
        let mut out = Incident::new(from.map(|node| self.name(node)), began);
        let milestones = &mut out.recap.milestones;
        milestones.asked = said.elections.last().copied().map(SimTime);
        milestones.promoted = Some(SimTime(now));
        if let Some(command) = said.asked {
            milestones.is_manual = true;
            milestones.paused = said.paused.filter(|at| *at >= command).map(SimTime);
            milestones.offset_known = said.offset_known.map(SimTime);
            milestones.caught_up = said.caught_up.map(SimTime);
        } else {
            if let ([_, .., _], Some((planned, _))) = (&said.elections[..], said.planned) {
                milestones.retried = Some(SimTime(planned));
            }
            if let Some(failed) = watched.failed {
                self.detection(&mut out, &watched.suspected, failed);
            }
            let delay = said.delay(&winner, !self.signs.ranks_shards.contains(&host));
            out.recap.reasons.extend(delay.map(|why| (Phase::ElectionDelay, why)));
        }
        // One vote wins no election, so the logs of other voters are missing.
        out.recap.votes = (said.votes > 1).then_some(said.votes);
        out.recap.successor = Some(winner);
        out.ended = Some(now);
        if self.states.get(&host) != Some(&true) {
            self.waiting.insert(host, self.out.len());
        }
        self.out.push(out);
    }

    /// Stops tracking a node whose replacement, if any, left no log. Records an outage if the node
    /// had failed and either its slots had no master or a replica tried to take over. The outage
    /// ends at `now`, or stays open if `end` is [`End::Unknown`].
    fn not_replaced(&mut self, node: NodeId, now: u64, end: End) {
        let Some(watched) = self.nodes.remove(&node) else { return };
        let elected = self.elected(&watched);
        let Some(failed) = watched.failed.filter(|_| watched.is_missed || elected.is_some()) else {
            return;
        };
        let name = self.name(node);
        let first =
            self.hosts.iter().find(|(_, said)| said.victim == Some(node)).map(|(&host, _)| host);
        let mut out = Incident::new(Some(name), self.began(node, failed.0, first));
        self.detection(&mut out, &watched.suspected, failed);
        out.ended = (end != End::Unknown).then_some(now);
        if let Some((at, winner)) = elected {
            let winner = self.name(winner);
            out.recap.milestones.promoted = Some(SimTime(at));
            out.recap.milestones.writable = out.ended.map(SimTime);
            out.remarks.push(tr!(
                "{winner} left no log, so its election is known only from the voters",
                "{winner} 没有留下日志，它的选举情况只能从投票者那里得知"
            ));
            out.recap.successor = Some(winner);
            self.granted = None;
            return self.out.push(out);
        }
        out.lasted_until = Some(now);
        if end == End::Replaced && first.is_none() {
            out.recap.successor = Some(tr!("A node whose log is missing", "一个没有日志的节点"));
            return self.out.push(out);
        }
        if end == End::Back {
            let at = time_of_day(now);
            out.remarks.push(tr!("it was back at {at}", "它在 {at} 恢复"));
        }
        if first.is_none() {
            out.remarks.push(tr!(
                "no replica tried to take over: none was running, or its log is missing",
                "没有从节点尝试接替：要么没有从节点在运行，要么缺少它的日志"
            ));
        }
        let tried = self.hosts.iter_mut().filter(|(_, said)| said.victim == Some(node));
        let tried: Vec<(HostId, Said)> =
            tried.map(|(&host, said)| (host, std::mem::take(said))).collect();
        self.explain(&mut out, &tried, end != End::Unknown);
        self.out.push(out);
    }

    /// Adds an outage if replicas were still asking for votes at the end of the logs, and no log
    /// says which master they wanted to replace.
    fn unfinished(&mut self, end: u64) {
        let asks = |_: &HostId, said: &mut Said| !said.elections.is_empty() && said.asked.is_none();
        let tried: Vec<(HostId, Said)> = self.hosts.extract_if(.., asks).collect();
        let firsts = tried.iter().filter_map(|(_, said)| said.elections.first());
        let Some(&first) = firsts.min() else { return };
        let mut out = Incident::new(None, None);
        out.recap.milestones.asked = Some(SimTime(first));
        out.lasted_until = Some(end);
        self.explain(&mut out, &tried, false);
        self.out.push(out);
    }

    /// Adds an outage if some nodes still report `cluster_state:fail` at the end of the logs, and
    /// no other unfinished outage explains this.
    fn down(&mut self, end: u64) {
        /// If a node reports cluster_state:fail within this many node timeouts after its restart,
        /// the restart is the probable cause.
        const SOON: u64 = 5;
        let is_open = self.out.iter().any(|o| o.recap.successor.is_none() && o.ended.is_none());
        let since = self.failing.values().copied().min();
        let Some(since) = since.filter(|since| !is_open && since + SECOND <= end) else { return };
        let mut out = Incident::new(None, Some((since, Sign::Command)));
        out.title = Some(tr!("The cluster is down", "集群不可用"));
        out.lasted_until = Some(end);
        let failing: Vec<HostId> = self.failing.keys().copied().collect();
        let names: Vec<&str> = failing.iter().map(|&host| self.names.host_name(host)).collect();
        let say = if failing.len() == 1 { "says" } else { "say" };
        let names = listed(&names);
        out.remarks
            .push(tr!("{names} {say} cluster_state:fail", "{names} 报告 cluster_state:fail"));
        let is_master =
            |host: &HostId| self.states.contains_key(host) && !self.signs.is_replica(*host);
        let masters: Vec<HostId> = self.hosts.keys().copied().filter(is_master).collect();
        let gone: Vec<HostId> =
            masters.iter().copied().filter(|host| !self.failing.contains_key(host)).collect();
        let soon = SOON * self.node_timeout.max(SECOND);
        let running_for =
            |host: &HostId| self.failing[host].checked_sub(*self.restarted.get(host)?);
        let is_restarted = |host: &&HostId| running_for(host).is_some_and(|time| time < soon);
        if 2 * gone.len() >= masters.len() && !gone.is_empty() {
            let votes = masters.len() - gone.len();
            out.remarks.push(Obstacle::TooFewVotes { votes, voters: masters.len() }.cause());
            let gone: Vec<&str> = gone.iter().map(|&host| self.names.host_name(host)).collect();
            let replicas = match gone.len() {
                1 => tr!("its replica", "它的从节点"),
                _ => tr!("one replica of each", "各自的一个从节点"),
            };
            let promotion = Cure::Takeover.failover_on(&replicas).map(Promotion::of);
            out.advice = Advice::for_masters(&gone, Condition::Down(Files::Unknown), promotion);
        } else if failing.iter().filter(is_restarted).count() * 2 > failing.len() {
            out.remarks.push(tr!(
                "most of them had just been restarted, and they do not reach each other",
                "其中多数节点刚刚重启，而且互相连不上"
            ));
            out.remarks
                .push(tr!("if their addresses have changed: {MEET}", "如果它们的地址变了：{MEET}"));
        } else {
            out.remarks.push(tr!(
                "`redis-cli --cluster check` shows which slots have no master",
                "`redis-cli --cluster check` 可以显示哪些槽没有主节点"
            ));
        }
        self.out.push(out);
    }

    /// Explains why these replicas did not take over. If the outage is not over, adds advice or the
    /// time of the next attempt.
    fn explain(&self, out: &mut Incident, tried: &[(HostId, Said)], is_over: bool) {
        for (host, said) in tried {
            out.remarks.extend(self.why_not(*host, said));
        }
        if is_over {
            return;
        }
        // A single refusal doesn't count. Since Valkey 8.0.5 and 8.1.2, the refused replica then
        // learns the newer epoch, so its next attempt succeeds.
        let is_stuck =
            |(count, why): &(u32, _)| *count > 1 && matches!(why, DenyReason::SlotEpoch { .. });
        let replica = |(host, said): &(HostId, Said)| Replica {
            name: self.names.host_name(*host).into(),
            data_too_old: said.hindered == Some(CantFailover::DataAge),
            epoch_too_old: said.denied.values().any(is_stuck),
            ..Replica::default()
        };
        let rules = Rules::of(Version::default()).cluster;
        let lost = LostMaster {
            name: if out.is_master_known {
                out.recap.master.clone()
            } else {
                tr!("the master", "主节点")
            },
            state: MasterState::Down,
            condition: Condition::Down(Files::Unknown),
            // Dummy counts that only encode whether there are enough votes. Marking this master
            // FAIL took a majority, so assume that a majority can vote unless a node has since
            // reported that it cannot reach one.
            voters: 1,
            votes: usize::from(!self.is_minority),
            replicas: tried.iter().map(replica).collect(),
            rules: &rules,
        };
        let Some(advice) = lost.advice() else {
            return out
                .remarks
                .extend(tried.iter().filter_map(|(_, said)| self.next_attempt(said)));
        };
        out.remarks.extend(lost.obstacles().iter().filter_map(|o| match o {
            Obstacle::NoReplica { .. } => None,
            Obstacle::TooFewVotes { .. } => Some(tr!(
                "too few masters are running to elect a replica",
                "运行中的主节点太少，无法选出从节点"
            )),
            obstacle => Some(obstacle.cause()),
        }));
        out.advice = advice;
    }

    /// Explains why a replica did not take over.
    fn why_not(&self, host: HostId, said: &Said) -> Vec<String> {
        let name = self.names.host_name(host);
        let Some(&last) = said.elections.last() else {
            let why = said
                .hindered
                .map(|why| headline_in(&Fact::CantFailover { why }, self.names, Lang::current()));
            return why.into_iter().map(|why| format!("{name} {why}")).collect();
        };
        let mut out = vec![tr!(
            "{name} held {} without winning; the last was at {}, in epoch {}, with {} in these logs",
            "{name} 发起了 {}，都没有获胜；最后一次在 {}，纪元 {}，这些日志中有 {}",
            counted(said.elections.len(), "election", "次选举"),
            time_of_day(last),
            said.epoch,
            counted(said.votes, "vote", "票")
        )];
        for (voter, (_, why)) in &said.denied {
            let voter = self.names.host_name(*voter);
            out.push(tr!(
                "{voter} refused: {}",
                "{voter} 拒绝投票：{}",
                denied_in(why, Lang::current())
            ));
        }
        out
    }

    /// Describes when a replica will ask for votes again. `None` if it has neither scheduled nor
    /// started an election.
    fn next_attempt(&self, said: &Said) -> Option<String> {
        let planned = said.planned.map(|(at, ms)| at.saturating_add_signed(ms * 1000));
        match (planned, said.elections.last()) {
            (Some(due), last) if last.is_none_or(|last| *last < due) => {
                Some(tr!("next attempt at {}", "下一次尝试在 {}", time_of_day(due)))
            }
            (_, Some(last)) => {
                // redis: cluster.c clusterHandleSlaveFailover, auth_retry_time @7.0.15
                let wait = (2 * self.node_timeout).max(2 * SECOND) * 2;
                let at = time_of_day(last + wait);
                let timeout = Dur(self.node_timeout).rounded();
                Some(tr!(
                    "next attempt soon after {at}, if cluster-node-timeout is {timeout}",
                    "如果 cluster-node-timeout 是 {timeout}，下一次尝试在 {at} 之后不久"
                ))
            }
            _ => None,
        }
    }
}
