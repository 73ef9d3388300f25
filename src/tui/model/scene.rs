//! The contents of the cluster picture: shards, the situation, the steps of a failover, and
//! messages between nodes.

use std::collections::BTreeMap;

use super::{Model, SPEEDS};
use crate::base::{Dur, Id, SimTime};
use crate::explain::obstacle::{LostMaster, Obstacle};
use crate::explain::{last_owners, lost_master};
use crate::redis::tools::clients::ClientSpec;
use crate::scenario::lesson::text::reading_time;
use crate::trace::{Event, Fact, HostId, NodeId};
use crate::tui::layout::areas;
use crate::world::plan::Action;
use crate::world::probe::lanes::{FailoverPhases, LaneState, MarkKind};
use crate::world::probe::view::{Observer, Process, Role};

/// Maximum number of nodes that the cluster picture can show.
const MAX_NODES: usize = 200;
/// Minimum wall-clock time for which an in-flight message stays visible. Most take under a
/// millisecond and would otherwise never be seen. The minimum is shorter when playing faster than
/// real time.
const VISIBLE: Dur = Dur::ms(800);
/// Messages that spend longer than this in flight (simulated time) are not shown.
const LONGEST: Dur = Dur::ms(200);
/// How long a PING must go unanswered before it is shown.
const SILENCE: Dur = Dur::ms(200);
/// Maximum wall-clock time for showing the votes of an election.
const VOTE: Dur = Dur::secs(10);
/// Playback speeds for elections, as fractions of real time. The user cannot select speeds this
/// slow.
const SLOWEST: [(u64, u64); 3] = [(1, 10_000), (2, 10_000), (5, 10_000)];

/// A master with its replicas, or a group of nodes that don't belong to any shard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Shard {
    /// The shard's slot ranges.
    pub slots: Vec<(u16, u16)>,
    /// The current or last master. `None` if the nodes don't belong to a shard.
    pub owner: Option<usize>,
    /// Indices of the nodes, in ascending order.
    pub nodes: Vec<usize>,
}

/// The cluster's current situation. The `usize` values are node indices.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Scene {
    #[default]
    Forming,
    Healthy,
    /// A master is cut off from most other nodes, but none of them suspects it yet.
    CutOff(usize),
    /// A master is down, but no other node has noticed.
    Silent(usize),
    /// Some nodes suspect the master (PFAIL).
    Suspected(usize),
    /// A majority agrees that the master has failed (FAIL).
    Failed(usize),
    /// A replica is requesting votes.
    Voting {
        victim: usize,
        candidate: usize,
    },
    /// A replica has won the election, but no write has reached it yet.
    Won {
        victim: usize,
        winner: usize,
    },
    /// Writes are succeeding again. `took` is the time from the fault to the first successful
    /// write.
    Recovered {
        victim: usize,
        winner: usize,
        took: Dur,
    },
    /// The old master has rejoined as a replica.
    Returned {
        victim: usize,
        winner: usize,
    },
    /// Only replicas are down. Holds the one that went down most recently.
    ReplicaDown(usize),
    /// All nodes of a shard are down.
    ShardLost(usize),
    /// At least half of the masters are down, so no failover is possible.
    NoMajority,
}

/// The progress of a failover.
#[derive(Clone, Debug)]
pub(crate) struct Failover {
    pub victim: usize,
    /// True if the failed master's process is down, false if it is merely unreachable.
    pub is_down: bool,
    /// Whether another master was refusing writes just before the first vote request. If no replica
    /// has requested votes yet, whether one of the other masters is refusing writes now.
    pub refuses: bool,
    /// All steps in order. The time is `None` if the step has not happened yet.
    pub steps: [(StepKind, Option<SimTime>); 6],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StepKind {
    Fault,
    Suspected,
    Failed,
    Candidate,
    Elected,
    Writes,
}

impl Failover {
    /// Returns the time between the previous completed step and step `what`.
    pub fn took(&self, what: StepKind) -> Option<Dur> {
        let i = self.steps.iter().position(|(kind, _)| *kind == what)?;
        let before = self.steps[..i].iter().rev().find_map(|(_, at)| *at)?;
        Some(self.steps[i].1?.since(before))
    }
}

/// The state of a replica's election.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Election {
    /// Time left until the replica asks for votes.
    Due(Dur),
    /// Votes received so far, and the number needed to win, if known.
    Votes(u32, Option<u32>),
}

/// An in-flight message, as drawn in the cluster picture.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Message {
    pub from: usize,
    pub to: usize,
    pub kind: MessageKind,
    /// How far the message has travelled, in thousandths of the distance.
    pub way: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MessageKind {
    /// An unanswered PING.
    Ping,
    Fail,
    VoteRequest,
    Vote,
    /// A slot whose keys are being migrated.
    Slot(u16),
}

impl Model {
    // ---- shards ---------------------------------------------------------------------------------

    /// Returns the node that replaced this master, if there is one.
    pub(crate) fn successor(&self, node: usize) -> Option<usize> {
        let (host, now) = (HostId::new(node), self.now());
        let of = |f: &&FailoverPhases| f.victim == host || f.winner == Some(host);
        let done = self.lanes.failovers.iter().filter(|f| f.won.is_some_and(|t| t <= now));
        let last = done.filter(of).max_by_key(|f| f.won)?;
        last.winner.filter(|_| last.victim == host).map(HostId::index)
    }

    /// Returns the current or last master of a node's shard. Follows replicas to their master, and
    /// replaced masters to their successor.
    fn leader(&self, node: usize) -> usize {
        let next = |i: &usize| self.masters[*i].or_else(|| self.successor(*i));
        std::iter::successors(Some(node), next).take(self.nodes()).last().unwrap_or(node)
    }

    /// Groups the nodes into shards in a way that keeps them in the same place on screen across a
    /// failover.
    pub(super) fn group(&mut self) {
        let count = self.nodes();
        if self.picture.is_none() || count > MAX_NODES {
            return;
        }
        self.masters.resize(count, None);
        for (i, n) in self.shot.nodes.iter().take(count).enumerate() {
            // A down node's role is unknown, so keep its last known master.
            match &n.master {
                Some(name) => {
                    self.masters[i] = self.shot.nodes.iter().position(|m| m.name == *name)
                }
                None if n.role != Role::Unknown => self.masters[i] = None,
                None => {}
            }
        }
        let is_cluster = !self.shot.slots.is_empty();
        let mut shards: Vec<Shard> = Vec::new();
        for i in 0..count {
            let owner = Some(self.leader(i));
            match shards.iter_mut().find(|s| s.owner == owner) {
                Some(shard) => shard.nodes.push(i),
                None => shards.push(Shard { slots: Vec::new(), owner, nodes: vec![i] }),
            }
        }
        for run in &self.shot.slots {
            let owner = run.owner.filter(|i| *i < count).map(|i| self.leader(i));
            if let Some(shard) = shards.iter_mut().find(|s| s.owner == owner) {
                match shard.slots.last_mut().filter(|(_, last)| last + 1 == run.first) {
                    Some((_, last)) => *last = run.last,
                    None => shard.slots.push((run.first, run.last)),
                }
            }
        }
        let plan = &self.timeline.world().plan;
        let is_lone = |s: &Shard| {
            s.nodes.len() == 1
                && s.slots.is_empty()
                && self.shot.nodes[s.nodes[0]].slots == 0
                && (is_cluster || plan.nodes[s.nodes[0]].sentinel.is_some())
        };
        let lone: Vec<usize> = shards.iter().filter(|s| is_lone(s)).map(|s| s.nodes[0]).collect();
        shards.retain(|s| !is_lone(s));
        // Arrange the remaining nodes in columns no taller than the largest shard.
        let deep = shards.iter().map(|s| s.nodes.len()).max().unwrap_or(0).max(2);
        let columns = lone.len().div_ceil(deep);
        shards.extend((0..columns).map(|first| {
            let nodes = lone.iter().skip(first).step_by(columns).copied().collect();
            Shard { slots: Vec::new(), owner: None, nodes }
        }));
        self.shards = shards;
    }

    /// Returns whether the cluster picture should be shown instead of the tables, space permitting.
    pub(crate) fn wants_picture(&self) -> bool {
        self.picture == Some(true)
            && self.nodes() <= MAX_NODES
            && self.observer == Observer::Truth
            && !self.expanded
            && self.filter.search.is_empty()
            && self.filter.node.is_none()
    }

    /// Returns whether the cluster picture is currently on screen.
    pub(crate) fn has_picture(&self) -> bool {
        self.wants_picture() && areas(self).picture.is_some()
    }

    /// Returns whether the link between two nodes is cut in at least one direction.
    fn is_cut(&self, a: usize, b: usize) -> bool {
        let cuts = &self.timeline.world().net.cuts;
        let (a, b) = (HostId::new(a), HostId::new(b));
        cuts.contains_key(&(a, b)) || cuts.contains_key(&(b, a))
    }

    /// Whether the network between a replica and its master is cut. Their connection may still look
    /// open.
    pub(crate) fn is_cut_from_master(&self, node: usize) -> bool {
        let nodes = &self.shot.nodes;
        let master = || nodes.iter().position(|n| Some(&n.name) == nodes[node].master.as_ref());
        self.is_split() && master().is_some_and(|master| self.is_cut(node, master))
    }

    /// Whether a node cannot reach most of the others.
    pub(crate) fn is_cut_off(&self, node: usize) -> bool {
        let others = self.nodes().saturating_sub(1);
        let cut = (0..self.nodes()).filter(|&i| i != node && self.is_cut(i, node)).count();
        cut * 2 > others
    }

    /// Returns whether the network between any two nodes is cut. Always false in a node's view.
    pub(crate) fn is_split(&self) -> bool {
        let nodes = self.nodes();
        self.observer == Observer::Truth
            && self
                .timeline
                .world()
                .net
                .cuts
                .keys()
                .any(|(a, b)| a.index() < nodes && b.index() < nodes)
    }

    /// Returns the groups of nodes and clients that can reach each other.
    pub(crate) fn islands(&self) -> Vec<Vec<usize>> {
        let hosts = self.nodes() + self.timeline.world().plan.clients.len();
        let mut islands: Vec<Vec<usize>> = Vec::new();
        for host in 0..hosts {
            let reaches =
                |island: &Vec<usize>| island.iter().any(|&other| !self.is_cut(other, host));
            let (reached, others): (Vec<_>, Vec<_>) = islands.into_iter().partition(reaches);
            islands = others;
            islands.push(reached.into_iter().flatten().chain([host]).collect());
        }
        islands.iter_mut().for_each(|island| island.sort_unstable());
        islands.sort_unstable();
        islands
    }

    /// Returns the client with the most acknowledged writes to the node's shard in the last second,
    /// along with its write count. Ignores clients whose link to the node is cut.
    pub(crate) fn writer(&self, node: usize) -> Option<(HostId, usize)> {
        let shard = self.shard_of(node)?;
        let mut writes: BTreeMap<HostId, usize> = BTreeMap::new();
        for e in self.recent(Dur::secs(1)) {
            if let Fact::WriteAcked { by, slot, .. } = e.fact
                && self.owns(shard, slot)
                && !self.is_cut(by.index(), node)
            {
                *writes.entry(by).or_default() += 1;
            }
        }
        writes.into_iter().max_by_key(|(_, count)| *count)
    }

    /// Returns whether a node responds to clients.
    pub(crate) fn answers(&self, node: usize) -> bool {
        matches!(self.shot.nodes.get(node).map(|n| n.process), Some(Process::Up | Process::Busy))
    }

    pub(crate) fn is_master(&self, node: usize) -> bool {
        self.shot.nodes.get(node).is_some_and(|n| n.role == Role::Master)
    }

    /// Returns whether the master of a shard responds. Always true for nodes that don't belong to a
    /// shard.
    pub(crate) fn is_served(&self, shard: &Shard) -> bool {
        shard.owner.is_none_or(|i| self.answers(i))
    }

    fn shard_of(&self, node: usize) -> Option<&Shard> {
        self.shards.iter().find(|s| s.nodes.contains(&node))
    }

    // ---- the situation --------------------------------------------------------------------------

    /// Returns when a node last went down, was paused, or was isolated by a cut that is still in
    /// place, whichever is latest.
    fn fault(&self, node: usize) -> Option<SimTime> {
        let marks = self.lanes.lanes.get(node)?.marks.iter().rev();
        let is_fault = |kind| matches!(kind, MarkKind::Down | MarkKind::Paused);
        let down = marks.filter(|k| k.at <= self.now()).find(|k| is_fault(k.kind)).map(|k| k.at);
        let cuts = &self.timeline.world().net.cuts;
        let (first, last) = ((HostId::new(node), HostId(0)), (HostId::new(node), HostId(u32::MAX)));
        let cut = cuts
            .range(first..=last)
            .filter_map(|(_, fact)| self.record().get(fact.index()))
            .map(|e| e.at);
        down.max(cut.max().filter(|_| self.is_cut_off(node)))
    }

    /// Returns the masters that no replica will replace without help.
    pub(crate) fn stuck_masters(&self) -> Vec<LostMaster<'_>> {
        let w = self.timeline.world();
        let owners = last_owners(w).0.into_iter();
        let lost = owners.filter_map(|(host, node)| lost_master(w, host, Some(node)));
        lost.filter(|lost| lost.cure().is_some()).collect()
    }

    /// Returns a replica that cannot take over from this failed master because its data is too
    /// stale.
    pub(crate) fn stale_replica(&self, master: usize) -> Option<String> {
        let w = self.timeline.world();
        let (host, node) = last_owners(w).0.into_iter().find(|(host, _)| host.index() == master)?;
        let obstacles = lost_master(w, host, Some(node))?.obstacles();
        obstacles.into_iter().find_map(|o| match o {
            Obstacle::DataTooOld { replica } => Some(replica),
            _ => None,
        })
    }

    /// Returns the last completed failover that was caused by a fault.
    fn last_failover(&self) -> Option<&FailoverPhases> {
        let done =
            |f: &&FailoverPhases| f.won.is_some_and(|t| t <= self.now()) && f.fault.is_some();
        self.lanes.failovers.iter().filter(done).max_by_key(|f| f.won)
    }

    /// Returns whether a shard owns a slot. Always true if cluster mode is off.
    fn owns(&self, shard: &Shard, slot: u16) -> bool {
        self.shot.slots.is_empty() || shard.slots.iter().any(|(a, b)| (*a..=*b).contains(&slot))
    }

    /// Returns when a write to a shard was first acknowledged after `after`, or `None` if that has
    /// not happened yet.
    fn first_write(&self, shard: &Shard, after: SimTime) -> Option<SimTime> {
        let mut rest = self.past()[self.past().partition_point(|e| e.at <= after)..].iter();
        let succeeds = |e: &&Event| match e.fact {
            Fact::WriteAcked { slot, .. } => self.owns(shard, slot),
            Fact::WriteAccepted { by, slot } => by == e.host && self.owns(shard, slot),
            _ => false,
        };
        rest.find(succeeds).map(|e| e.at)
    }

    pub(super) fn find_scene(&self) -> Scene {
        if self.is_forming() || self.shards.is_empty() {
            return Scene::Forming;
        }
        let all = || self.shards.iter().filter(|s| s.owner.is_some());
        let served = all().filter(|s| self.is_served(s)).count();
        if let Some(shard) = all().find(|s| !self.is_served(s)) {
            return match served * 2 > all().count() || self.shot.slots.is_empty() {
                true => self.fault_scene(shard),
                false => Scene::NoMajority,
            };
        }
        if let Some(shard) = all().find(|s| s.owner.is_some_and(|i| self.is_cut_off(i))) {
            return match self.fault_scene(shard) {
                Scene::Silent(node) => Scene::CutOff(node),
                scene => scene,
            };
        }
        // Ignore the last failover if the promoted master has itself failed since.
        let is_latest = |f: &FailoverPhases, won| {
            f.winner.and_then(|w| self.fault(w.index())).is_none_or(|t| t < won)
        };
        let won = self
            .last_failover()
            .and_then(|f| Some((f, f.won?)))
            .filter(|(f, won)| is_latest(f, *won));
        // The replica that went down last.
        let gone = (0..self.nodes()).filter(|&i| !self.answers(i) && !self.is_master(i));
        let gone = gone.filter_map(|i| Some((self.fault(i)?, i))).max();
        match (won, gone) {
            (Some((f, won)), gone) if gone.is_none_or(|(at, _)| at <= won) => {
                self.recovery_scene(f, won)
            }
            (_, Some((_, node))) => Scene::ReplicaDown(node),
            _ => Scene::Healthy,
        }
    }

    /// Returns the scene for a shard whose master is down or cut off.
    fn fault_scene(&self, shard: &Shard) -> Scene {
        let victim = shard.owner.unwrap_or(shard.nodes[0]);
        if !shard
            .nodes
            .iter()
            .any(|&i| self.answers(i) || self.shot.nodes[i].process == Process::Starting)
        {
            return Scene::ShardLost(victim);
        }
        let since = self.fault(victim).unwrap_or_default();
        let begun = self.lanes.lanes.iter().enumerate().filter(|(i, _)| shard.nodes.contains(i));
        let candidate =
            begun.flat_map(|(i, lane)| lane.marks.iter().map(move |k| (k, i))).find(|(k, _)| {
                k.kind == MarkKind::ElectionStarted && (since..=self.now()).contains(&k.at)
            });
        let state = self.lanes.at(victim, self.now());
        match candidate {
            Some((_, candidate)) => Scene::Voting { victim, candidate },
            None if state.failed_by > 0 => Scene::Failed(victim),
            None if state.suspected_by > 0 => Scene::Suspected(victim),
            None => Scene::Silent(victim),
        }
    }

    /// Returns the scene after a failover.
    fn recovery_scene(&self, f: &FailoverPhases, won: SimTime) -> Scene {
        let victim = f.victim.index();
        let winner = f.winner.map_or(victim, HostId::index);
        let first = self.shard_of(winner).and_then(|s| self.first_write(s, won));
        match first {
            _ if self.answers(victim) && !self.is_master(victim) => {
                Scene::Returned { victim, winner }
            }
            Some(first) => {
                Scene::Recovered { victim, winner, took: first.since(f.fault.unwrap_or(won)) }
            }
            None => Scene::Won { victim, winner },
        }
    }

    /// Returns the failover that the current scene is about.
    pub(super) fn find_failover(&self) -> Option<Failover> {
        let now = self.now();
        let (victim, phases) = match self.scene {
            Scene::Silent(v)
            | Scene::CutOff(v)
            | Scene::Suspected(v)
            | Scene::Failed(v)
            | Scene::Voting { victim: v, .. } => {
                let open =
                    |f: &&FailoverPhases| f.victim.index() == v && f.won.is_none_or(|t| t > now);
                (v, self.lanes.failovers.iter().rfind(open))
            }
            Scene::Won { victim, .. }
            | Scene::Recovered { victim, .. }
            | Scene::Returned { victim, .. } => (victim, self.last_failover()),
            _ => return None,
        };
        let fault = phases.and_then(|f| f.fault).or_else(|| self.fault(victim))?;
        let won = phases.and_then(|f| f.won).filter(|t| *t <= now);
        let asked = phases.and_then(|f| f.election).or_else(|| self.asked(victim, fault));
        let refuses = |s: LaneState| s.role == Role::Master && s.process.runs() && !s.state_ok;
        let before_vote = asked.unwrap_or(now).min(now);
        let steps = [
            (StepKind::Fault, Some(fault)),
            (StepKind::Suspected, phases.and_then(|f| f.suspected)),
            (StepKind::Failed, phases.and_then(|f| f.failed)),
            (StepKind::Candidate, asked),
            (StepKind::Elected, won),
            (StepKind::Writes, won.and_then(|won| self.first_write(self.shard_of(victim)?, won))),
        ];
        Some(Failover {
            victim,
            is_down: self.lanes.lanes[victim]
                .marks
                .iter()
                .any(|k| k.at == fault && k.kind == MarkKind::Down),
            refuses: (0..self.nodes())
                .any(|i| i != victim && refuses(self.lanes.at(i, before_vote))),
            steps: steps.map(|(what, at)| (what, at.filter(|t| *t <= now))),
        })
    }

    /// Returns when a replica of this master first asked for votes after `fault`.
    fn asked(&self, victim: usize, fault: SimTime) -> Option<SimTime> {
        let marks = self.shard_of(victim)?.nodes.iter().flat_map(|&i| &self.lanes.lanes[i].marks);
        marks.filter(|k| k.kind == MarkKind::ElectionStarted && k.at >= fault).map(|k| k.at).min()
    }

    /// Returns the number of acknowledged writes to a shard in each of the last `count` complete
    /// intervals.
    pub(crate) fn writes(&self, shard: &Shard, interval: Dur, count: usize) -> Vec<u32> {
        let mut out = vec![0; count];
        let end = self.now().0 / interval.0;
        let record = self.record();
        let from = record.partition_point(|e| e.at.0 / interval.0 + (count as u64) < end);
        for e in record[from..].iter().take_while(|e| e.at.0 / interval.0 < end) {
            if let Fact::WriteAcked { slot, .. } = e.fact
                && self.owns(shard, slot)
            {
                out[count - (end - e.at.0 / interval.0) as usize] += 1;
            }
        }
        out
    }

    // ---- elections and messages -----------------------------------------------------------------

    fn host_of(&self, node: NodeId) -> Option<HostId> {
        self.timeline.names().owner(node)
    }

    /// Returns a replica's election, if it was scheduled or started in the last five seconds and is
    /// still open.
    pub(crate) fn election(&self, node: usize) -> Option<Election> {
        let now = self.now();
        for e in self.recent(Dur::secs(5)).filter(|e| e.host.index() == node) {
            return Some(match e.fact {
                Fact::VoteReceived { votes, needed, .. } => Election::Votes(votes, Some(needed)),
                Fact::ElectionStarted { .. } => Election::Votes(0, None),
                Fact::ElectionScheduled { delay_ms, .. } => {
                    let due = SimTime(e.at.0.saturating_add_signed(delay_ms * 1000));
                    Election::Due(due.since(now.min(due)))
                }
                Fact::ElectionWon { .. }
                | Fact::Promoted { .. }
                | Fact::Reconfigured { .. }
                | Fact::Killed => break,
                _ => continue,
            });
        }
        None
    }

    /// Returns the candidate that a master has just voted for.
    pub(crate) fn voted_for(&self, node: usize) -> Option<usize> {
        let (asked, _) = self.vote().filter(|(_, end)| self.now() < *end + self.on_screen())?;
        let since = &self.record()[self.record().partition_point(|e| e.at < asked)..];
        since.iter().take_while(|e| e.at <= self.now()).find_map(|e| match e.fact {
            Fact::VoteGranted { to, .. } if e.host.index() == node => {
                self.host_of(to).map(HostId::index)
            }
            _ => None,
        })
    }

    /// Returns the number of other nodes known to a cluster node.
    pub(crate) fn known_nodes(&self, node: usize) -> usize {
        let beliefs = self.timeline.world().beliefs();
        beliefs
            .rows
            .get(node)
            .and_then(Option::as_ref)
            .map_or(0, |row| row.iter().flatten().count() - 1)
    }

    /// Returns whether the deployment has any application clients that write.
    pub(crate) fn has_writers(&self) -> bool {
        self.timeline.world().plan.clients.iter().any(|c| matches!(c.spec, ClientSpec::App(_)))
    }

    /// Returns the minimum simulated time for which a message is visible at the current speed.
    fn on_screen(&self) -> Dur {
        let (mul, div) = self.pace();
        Dur((VISIBLE.0 * mul / div).min(VISIBLE.0))
    }

    /// Returns the messages to draw now: vote requests, votes, FAIL messages, unanswered PINGs, and
    /// slots that are moving.
    pub(crate) fn messages(&self) -> Vec<Message> {
        let (now, record, least) = (self.now(), self.record(), self.on_screen());
        // Automatic speed already slows playback during a vote, so vote messages need no minimum
        // display time.
        let votes = if self.has_automatic_speed() { Dur::ZERO } else { least };
        let mut out = Vec::new();
        let mut add = |from: HostId, to: HostId, kind, sent: SimTime, read: SimTime| {
            let least = if kind == MessageKind::Fail { least } else { votes };
            let takes = read.since(sent).max(least).0.max(1);
            if now.since(sent).0 < takes {
                let way = now.since(sent).0 * 1000 / takes;
                out.push(Message { from: from.index(), to: to.index(), kind, way });
            }
        };
        let first = record.partition_point(|e| e.at + least.max(LONGEST) < now);
        for (i, e) in record.iter().enumerate().skip(first).take_while(|(_, e)| e.at <= now) {
            let mut later = record[i + 1..].iter().take_while(|r| r.at <= e.at + LONGEST);
            let is_sender = |node: NodeId| self.host_of(node) == Some(e.host);
            match e.fact {
                Fact::ElectionStarted { .. } => {
                    let answers = |r: &&Event| matches!(r.fact, Fact::VoteGranted { to, .. } | Fact::VoteDenied { to, .. } if is_sender(to));
                    later
                        .filter(answers)
                        .for_each(|r| add(e.host, r.host, MessageKind::VoteRequest, e.at, r.at));
                }
                Fact::VoteGranted { to, .. } => {
                    let Some(candidate) = self.host_of(to) else { continue };
                    let counts = |fact: &Fact| matches!(fact, Fact::VoteReceived { from, .. } if is_sender(*from));
                    if let Some(r) = later.find(|r| r.host == candidate && counts(&r.fact)) {
                        add(e.host, candidate, MessageKind::Vote, e.at, r.at);
                    }
                }
                Fact::FailQuorum { node: failed, .. } => {
                    let reads = |r: &&Event| matches!(r.fact, Fact::FailMessage { from, node } if node == failed && is_sender(from));
                    later
                        .filter(reads)
                        .for_each(|r| add(e.host, r.host, MessageKind::Fail, e.at, r.at));
                }
                _ => {}
            }
        }
        out.extend(self.unanswered_pings());
        out.extend(self.moving_slots());
        out
    }

    /// Returns the masters' outstanding PINGs to nodes that have been silent for a while.
    fn unanswered_pings(&self) -> Vec<Message> {
        let world = self.timeline.world();
        let waits = if world.is_cluster() { world.waits() } else { Vec::new() };
        let patience = |by: HostId| Dur::ms(world.plan.nodes[by.index()].conf.cluster_node_timeout);
        let long = waits.iter().filter(|w| w.left > Dur::ZERO && w.left + SILENCE < patience(w.by));
        let by_masters = long.filter(|w| self.is_master(w.by.index()));
        by_masters
            .map(|w| Message {
                from: w.by.index(),
                to: w.of.index(),
                kind: MessageKind::Ping,
                way: 1000,
            })
            .collect()
    }

    /// Returns one message per master that is migrating slots, labelled with its first migrating
    /// slot.
    fn moving_slots(&self) -> impl Iterator<Item = Message> {
        (0..self.nodes()).filter_map(|from| {
            let (slot, to) =
                self.timeline.world().bus(HostId::new(from))?.migrating_to.first_key_value()?;
            Some(Message {
                from,
                to: self.host_of(*to)?.index(),
                kind: MessageKind::Slot(*slot),
                way: 500,
            })
        })
    }

    /// Returns the redirection type (`ASK` or `MOVED`) and target node name from a node's reply to
    /// the latest operator command. Returns `None` if that reply was not a redirection or is more
    /// than two seconds old.
    pub(crate) fn redirection(&self, node: usize) -> Option<(&str, &str)> {
        let reply =
            self.recent(Dur::secs(2)).filter(|e| e.host.index() == node).find_map(
                |e| match &e.fact {
                    Fact::Command { reply, .. } => Some(reply),
                    _ => None,
                },
            )?;
        let mut words = reply.strip_prefix("(error) ")?.split(' ');
        let kind = words.next().filter(|kind| ["ASK", "MOVED"].contains(kind))?;
        let to = words.next_back()?;
        let nodes = &self.timeline.world().plan.nodes;
        Some((kind, &nodes.iter().find(|n| n.addr().to_string() == to)?.name))
    }

    // ---- the speed ------------------------------------------------------------------------------

    /// Returns the playback speed to use if the user has not selected one. It slows down during a
    /// vote and just after a master is marked as failed (when all masters refuse writes), and
    /// speeds up while nothing important is happening.
    pub(super) fn automatic_speed(&self) -> (u64, u64) {
        let now = self.now();
        if let Some((asked, end)) = self.vote().filter(|(_, end)| now < *end) {
            let fits = |(mul, div): &(u64, u64)| end.since(asked).0 * div <= VOTE.0 * mul;
            return SLOWEST.into_iter().chain(SPEEDS).find(fits).unwrap_or((1, 1));
        }
        let refuses = |f: &FailoverPhases| {
            f.failed.is_some_and(|t| t <= now && now < t + Dur::ms(1500))
                && f.won.is_none_or(|t| t > now)
        };
        if self.lanes.failovers.iter().any(refuses) {
            return (2, 10);
        }
        match self.scene {
            Scene::Silent(_) => (2, 1),
            Scene::Suspected(_) | Scene::Failed(_) | Scene::Voting { .. } | Scene::Won { .. } => {
                (1, 1)
            }
            _ if self.is_quiet() => (5, 1),
            _ => (1, 1),
        }
    }

    /// Returns when the latest election began and when it ended. An election without a winner ends
    /// after [`LONGEST`].
    fn vote(&self) -> Option<(SimTime, SimTime)> {
        let marks = |kind| {
            let all = self.lanes.lanes.iter().flat_map(|lane| &lane.marks);
            all.filter(move |k| k.kind == kind).map(|k| k.at)
        };
        let asked = marks(MarkKind::ElectionStarted).filter(|at| *at <= self.now()).max()?;
        let won = marks(MarkKind::Won).filter(|at| *at >= asked && *at <= asked + LONGEST).min();
        Some((asked, won.unwrap_or(asked + LONGEST) + Dur::us(300)))
    }

    /// Returns the time of the scenario's next step whose action satisfies the predicate `is`.
    pub(super) fn next_step(&self, is: impl Fn(&Action) -> bool) -> Option<SimTime> {
        let formed = self.timeline.formed_at()?;
        let steps = self.timeline.world().plan.steps.iter().filter(|s| is(&s.action));
        steps.map(|s| formed + s.at).find(|at| *at > self.now())
    }

    /// Returns whether playback can speed up: nothing important has happened in the last three
    /// seconds, no scenario step is due soon, and the narration has been read.
    fn is_quiet(&self) -> bool {
        let next = self.next_step(|_| true).unwrap_or(self.end());
        !self.is_sandbox()
            && next > self.now() + Dur::ms(1500)
            && self.unread() == Dur::ZERO
            && !self.recent(Dur::secs(3)).any(|e| super::is_landmark(&e.fact))
    }

    /// Returns the reading time left for the current narration.
    pub(super) fn unread(&self) -> Dur {
        let needed = self.narration().map_or(Dur::ZERO, reading_time);
        Dur(needed.0.saturating_sub(self.narrated.0))
    }

    /// If a replica has requested votes since `before`, rewinds to that request so that the user
    /// can watch the vote.
    pub(super) fn stop_at_vote(&mut self, before: SimTime) {
        let since = self.record().partition_point(|e| e.at <= before);
        let asks = |fact: &Fact| matches!(fact, Fact::ElectionStarted { .. });
        let asked = self.record()[since..]
            .iter()
            .take_while(|e| e.at <= self.now())
            .find(|e| asks(&e.fact));
        if let Some(at) = asked.map(|e| e.at) {
            // Run ahead first, so that the picture knows when each message arrives.
            self.timeline.seek(at + LONGEST);
            self.timeline.seek(at);
            self.goal = super::Goal::Nothing;
        }
    }
}
