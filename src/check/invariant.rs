//! Invariants that must hold in every run, declared in one table. A [`Monitor`] checks them after
//! each recorded event or, if they apply only some time after the last fault, at the end of the
//! run.

use std::collections::{BTreeMap, BTreeSet};
use std::{fmt, sync::Arc};

use super::ledger::{Book, Cause, ledger};
use super::violation::{self, reword};
use super::{judge::running, shards::Shards};
use crate::base::{Dur, Localized, SimTime, localized, tr};
use crate::redis::bus::node::{NO_ROW, flag};
use crate::redis::{
    Addr, bus::Bus, bus::failover::is_too_old, registry::ClaimId, rules::SubReplica,
};
use crate::trace::sentinel::{self, SentinelEvent};
use crate::trace::{Event, Fact, FailoverKind, HostId, NodeId};
use crate::world::{World, plan::Action, plan::NodeSpec};

/// When an invariant applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// At all times.
    Always,
    /// Some time after the last fault.
    Eventually,
    /// Not an invariant, but a rare event that should occur with at least one of the tested seeds.
    Sometimes,
}

impl Kind {
    pub fn name(self) -> &'static str {
        match self {
            Kind::Always => "always",
            Kind::Eventually => "eventually",
            Kind::Sometimes => "sometimes",
        }
    }
}

/// An invariant. Each is one row of [`INVARIANTS`].
#[derive(Debug)]
pub struct Invariant {
    pub name: &'static str,
    pub kind: Kind,
    /// A one-sentence description.
    pub doc: &'static str,
    doc_zh: &'static str,
    what: What,
}

impl Invariant {
    /// Returns [`Invariant::doc`] in every language.
    pub(crate) fn meaning(&self) -> Localized {
        localized(self.doc, self.doc_zh)
    }
}

/// Declares the enum [`What`] and the rows of [`INVARIANTS`].
macro_rules! invariants {
    ($($what:ident $kind:ident $name:literal $doc:literal $zh:literal)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        enum What {
            $($what,)*
        }
        const ROWS: &[Invariant] = &[$(Invariant {
            name: $name, kind: Kind::$kind, doc: $doc, doc_zh: $zh, what: What::$what,
        },)*];
    };
}

invariants! {
    OneOwner Always "one-owner-per-epoch" "No two masters claim the same slot under the same configEpoch."
        "两个主节点不会以相同的 configEpoch 声称负责同一个槽。"
    NewerWins Always "newer-claim-wins" "A node gives up its slots only to a claim with a higher configEpoch."
        "节点只把槽让给 configEpoch 更大的声明。"
    OneVote Always "one-vote-per-epoch" "No master votes twice in one epoch."
        "主节点在一个纪元内最多投一票。"
    EpochGrows Always "epoch-grows" "The currentEpoch of a node never goes down."
        "节点的 currentEpoch 不会变小。"
    FailMajority Always "fail-by-majority" "A node is marked FAIL only if a majority of the masters suspected it recently."
        "只有多数主节点最近都怀疑某个节点，它才会被标记为 FAIL。"
    OneWin Always "one-win-per-epoch" "Each epoch has at most one winner."
        "每个纪元最多有一个当选者。"
    WinMajority Always "win-by-majority" "A replica wins only with the votes of a majority of the masters in its own epoch."
        "从节点必须在自己的纪元内得到多数主节点的选票才能当选。"
    NeededFailover Always "no-needless-failover" "No master is replaced that all voters consider healthy, unless an operator asks for it."
        "除非运维人员要求，所有投票者都认为正常的主节点不会被取代。"
    OneSuccessor Always "one-successor" "A failed master is replaced only once, as long as its successor is healthy."
        "只要继任者正常，下线的主节点只会被取代一次。"
    NeededElection Always "no-needless-election" "A replica of a dead master needs only one election if it has no rival, a majority of the masters runs, and the last fault is a node timeout ago."
        "如果没有竞争者、多数主节点在运行，且距上次故障已超过节点超时时间，\
         从节点只需一次选举就能取代宕机的主节点。"
    PromotedHasData Always "promoted-has-data" "A replica that takes over without force has been in sync with its shard."
        "非强制接管的从节点一定与所在分片同步过。"
    MovedSlotsStay Always "moved-slots-stay" "A failover does not take back slots that have moved to another shard."
        "故障转移不会夺回已迁移到其他分片的槽。"
    ReturnsByVote Always "returns-by-vote" "A master that lost slots takes them back only after an election."
        "失去槽的主节点只有经过选举才能重新得到它们。"
    NoLoops Always "no-replication-loops" "No node of a Valkey cluster follows a node that follows it."
        "Valkey 集群中不会有两个节点互相跟随。"
    OneLeader Always "one-leader-per-epoch" "No two sentinels lead a failover of the same master in the same epoch."
        "同一个纪元内，不会有两个哨兵主持同一个主节点的故障转移。"
    ChosenHasData Always "chosen-has-data" "A replica that a sentinel selects for promotion has been in sync with a master since its start."
        "被哨兵选中提升的从节点，启动后一定与主节点同步过。"
    LossesExplained Always "losses-explained" "Every acknowledged write that is lost has one of the documented causes."
        "每一次丢失的已确认写入都有文档中列出的原因。"
    EpochsUnique Eventually "config-epochs-unique" "After the last fault all masters have different configEpochs."
        "最后一次故障之后，各主节点的 configEpoch 互不相同。"
    ViewsConverge Eventually "views-converge" "After the last fault all running nodes agree on the owner of every slot."
        "最后一次故障之后，所有运行中的节点对每个槽由谁负责看法一致。"
    StatesAgree Eventually "states-agree" "After the last fault all running nodes report the same cluster_state."
        "最后一次故障之后，所有运行中的节点报告相同的 cluster_state。"
    FollowOwner Eventually "replicas-follow-owner" "After the last fault every replica follows the master that serves its shard's slots."
        "最后一次故障之后，每个从节点都跟随负责本分片的主节点。"
    NoSubReplicas Eventually "no-sub-replicas" "After the last fault no replica follows another replica."
        "最后一次故障之后，没有从节点跟随另一个从节点。"
    NoEmptyMasters Eventually "no-empty-masters" "After the last fault no master is without slots in a shard that has some."
        "最后一次故障之后，有槽的分片中不存在没有槽的主节点。"
    CoverageReturns Eventually "coverage-returns" "After the last fault, if all nodes are running, all of them report cluster_state:ok."
        "最后一次故障之后，只要所有节点都在运行，它们就都报告 cluster_state:ok。"
    ReplicaServes Eventually "replica-serves" "After the last fault a shard is served if one of its replicas runs with recent data, even if its old master stays down."
        "最后一次故障之后，只要分片还有数据较新的从节点在运行，即使原主节点没有恢复，分片也可用。"
    NoGhosts Eventually "no-ghost-keys" "After the last fault no node holds keys of slots that neither it nor its master serves."
        "最后一次故障之后，节点不会存有自己和自己的主节点都不负责的槽的键。"
    SentinelsAgree Eventually "sentinels-agree" "After the last fault all running sentinels agree on the master, and it has that role."
        "最后一次故障之后，所有运行中的哨兵认定同一个主节点，而且它确实是主节点。"
    NoPhantoms Eventually "no-phantom-replicas" "After the last fault the sentinels know only replicas that exist."
        "最后一次故障之后，哨兵只记录确实存在的从节点。"
    Failover Sometimes "failover" "A replica takes over."
        "有从节点接管。"
    SameEpoch Sometimes "split-election" "Two replicas ask for votes in the same epoch."
        "两个从节点在同一个纪元请求投票。"
    VoteDenied Sometimes "vote-denied" "A master refuses its vote."
        "主节点拒绝投票。"
    FailByReplica Sometimes "fail-by-replica" "A replica is the first to see a majority agree on a failure."
        "从节点最先发现多数主节点认定某节点下线。"
    ElectionRepeated Sometimes "election-repeated" "A replica asks for votes a second time."
        "从节点第二次请求投票。"
    StateFlap Sometimes "state-flap" "A node's cluster_state changes to fail more than once."
        "某个节点的 cluster_state 不止一次变为 fail。"
}

/// All invariants.
pub const INVARIANTS: &[Invariant] = ROWS;

/// The result of an invariant in a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Held {
    Yes,
    /// The invariant was first violated at time `at`, or the rare event did not occur.
    No {
        at: SimTime,
        seen: String,
    },
    /// The run never reached a state in which the invariant applies. Contains the reason.
    Unjudged(&'static str),
}

/// The result of checking one invariant.
#[derive(Clone, Debug)]
pub struct Finding {
    pub invariant: &'static Invariant,
    pub held: Held,
    /// Whether the scenario expects the violation because it demonstrates a known bug.
    pub expected: bool,
}

impl Finding {
    /// Returns whether the result matches the scenario: violated if a violation is expected, and
    /// not otherwise. Rare events always pass.
    pub fn is_ok(&self) -> bool {
        self.invariant.kind == Kind::Sometimes || self.is_broken() == self.expected
    }

    /// Returns whether the invariant was violated.
    pub fn is_broken(&self) -> bool {
        self.invariant.kind != Kind::Sometimes && matches!(self.held, Held::No { .. })
    }
}

/// Describes the result for people, in the current language.
impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = self.invariant.name;
        let is_rare_event = self.invariant.kind == Kind::Sometimes;
        f.write_str(&match &self.held {
            Held::Yes if is_rare_event => tr!("{name} occurred", "出现了 {name}"),
            Held::No { .. } if is_rare_event => tr!("{name} did not occur", "没有出现 {name}"),
            Held::Yes if self.expected => tr!(
                "{name} held, but the scenario expects a violation",
                "场景预期违反 {name}，但它没有被违反"
            ),
            Held::Yes => tr!("{name} held", "{name} 成立"),
            Held::No { seen, .. } => tr!("{name} violated: {}", "违反 {name}：{}", reword(seen)),
            Held::Unjudged(why) if self.expected => tr!(
                "the scenario expects a violation of {name}, which was skipped: {}",
                "场景预期违反 {name}，但没能检查它：{}",
                reword(why)
            ),
            Held::Unjudged(why) => tr!("{name} skipped: {}", "跳过 {name}：{}", reword(why)),
        })
    }
}

/// Failure reports are valid for this many node timeouts. redis: cluster.h
/// CLUSTER_FAIL_REPORT_VALIDITY_MULT @7.0.15
const REPORT_VALIDITY: u64 = 2;
/// Extra report age to tolerate, to allow for network delay and full socket buffers.
const REPORT_SLACK: Dur = Dur::secs(5);
/// After the last fault, views may disagree for two node timeouts plus this margin.
const SETTLE: Dur = Dur::secs(3);

/// A master's vote in a failover election.
#[derive(Clone, Copy, Debug)]
struct Vote {
    to: NodeId,
    /// Whether the voter considered the candidate's master down.
    is_down: bool,
}

/// Checks the invariants during a run. Call [`Monitor::watch`] after every event.
#[derive(Clone, Debug, Default)]
pub struct Monitor {
    /// The outcome of the clients' writes.
    pub book: Book,
    seen: usize,
    broken: BTreeMap<What, (SimTime, String)>,
    met: BTreeSet<What>,
    /// The latest epoch and slots of each master.
    claims: BTreeMap<HostId, Option<(u64, ClaimId)>>,
    /// The slots that each master had when it got its epoch.
    first_slots: BTreeMap<(HostId, u64), ClaimId>,
    /// The votes cast, keyed by voter and epoch.
    votes: BTreeMap<(NodeId, u64), Vote>,
    epochs: BTreeMap<NodeId, u64>,
    elections: BTreeMap<u64, HostId>,
    asked: BTreeSet<HostId>,
    /// The start time and candidate of the last two elections, most recent first.
    campaigns: [Option<(SimTime, HostId)>; 2],
    /// The time by which all busy processes will be idle again.
    busy_until: SimTime,
    /// Replicas whose latest election was part of a manual failover.
    ordered: BTreeSet<HostId>,
    downs: BTreeMap<HostId, u32>,
    /// When each suspicion ended, or `MAX` if it is ongoing. Keyed by the suspected node, then by
    /// the suspecting host.
    suspicions: BTreeMap<NodeId, BTreeMap<HostId, SimTime>>,
    last_fault: SimTime,
    /// The time by which every clock that was set back has caught up with its earlier reading.
    clocks_right: SimTime,
    /// The time of each host's last fault. Resuming a process or healing a link also counts as a
    /// fault.
    faults: BTreeMap<HostId, SimTime>,
    shards: Shards,
    /// The failover kind of the election that was just won. Cleared by the winner's promotion,
    /// which follows immediately.
    won: Option<FailoverKind>,
    /// The last successor of each master, and when it took over.
    successors: BTreeMap<NodeId, (HostId, SimTime)>,
    /// The winner of each epoch's cluster election. `leaders` is the equivalent for sentinels.
    wins: BTreeMap<u64, HostId>,
    leaders: BTreeMap<(Arc<str>, u64), HostId>,
    /// Processes that started after the deployment was formed and have not yet synced with a master
    /// or been promoted.
    unsynced: BTreeSet<HostId>,
}

impl Monitor {
    /// Processes any events recorded since the last call. Usually there are none.
    #[inline]
    pub fn watch(&mut self, w: &World) {
        if self.seen != w.trace.events.len() {
            self.look(w);
        }
    }

    fn look(&mut self, w: &World) {
        if !w.plan.clients.is_empty() {
            self.book.watch(w);
        }
        let from = self.seen;
        self.seen = w.trace.events.len();
        for e in &w.trace.events[from.min(self.seen)..] {
            self.event(w, e);
        }
    }

    /// Checks the invariants that apply at the end of a run, and returns all results.
    pub fn finish(&mut self, w: &World) -> Vec<Finding> {
        self.watch(w);
        self.book.close(w);
        let settled = self.settled(w);
        if settled.is_ok() {
            self.converged(w);
            self.cluster_at_rest(w);
        }
        let sentinels = settled.and_then(|()| self.sentinels_settled(w));
        if sentinels.is_ok() {
            self.sentinels_at_rest(w);
        }
        let covered = settled.and_then(|()| all_run(w));
        if covered.is_ok() {
            self.covered(w);
        }
        let served = settled.and_then(|()| self.elected(w));
        if served.is_ok() {
            self.served(w);
        }
        self.losses(w);
        let held = |i: &Invariant| match (i.kind, self.broken.get(&i.what)) {
            (Kind::Sometimes, _) if self.met.contains(&i.what) => Held::Yes,
            (Kind::Sometimes, _) => {
                Held::No { at: w.now(), seen: violation::DID_NOT_OCCUR.stored.into() }
            }
            (_, Some((at, seen))) => Held::No { at: *at, seen: seen.clone() },
            (Kind::Eventually, None) => match i.what {
                What::SentinelsAgree | What::NoPhantoms => sentinels,
                What::CoverageReturns => covered,
                What::ReplicaServes => served,
                _ => settled,
            }
            .map_or_else(Held::Unjudged, |()| Held::Yes),
            (Kind::Always, None) => Held::Yes,
        };
        let finding = |invariant| Finding { invariant, held: held(invariant), expected: false };
        INVARIANTS.iter().map(finding).collect()
    }

    fn broke(&mut self, what: What, at: SimTime, seen: String) {
        self.broken.entry(what).or_insert((at, seen));
    }

    fn event(&mut self, w: &World, e: &Event) {
        let has_data = self.shards.see(w, e);
        match e.fact {
            Fact::Killed | Fact::Crashed | Fact::Exited { .. } => {
                self.last_fault = e.at;
                self.faults.insert(e.host, e.at);
                self.silence(e.host, e.at);
            }
            Fact::Ready { .. } => {
                self.last_fault = e.at;
                self.suspicions_of(w, e.host);
                if w.formed_at.is_some() {
                    self.unsynced.insert(e.host);
                }
            }
            Fact::SyncDone | Fact::PartialResync { .. } | Fact::MasterModeEnabled { .. } => {
                self.unsynced.remove(&e.host);
            }
            Fact::ElectionWon { kind } => self.win(w, e, kind),
            Fact::Sentinel(ref event) => {
                if event.event == sentinel::Kind::Promoted {
                    self.met.insert(What::Failover);
                }
                self.sentinel(w, e, event);
            }
            Fact::ClockJumped { by_ms } => {
                self.last_fault = e.at;
                self.clocks_right =
                    self.clocks_right.max(e.at + Dur::ms(by_ms.min(0).unsigned_abs()));
            }
            Fact::Paused | Fact::Resumed | Fact::Busy { .. } => {
                if let Fact::Busy { time, .. } = e.fact {
                    self.busy_until = self.busy_until.max(e.at + time);
                }
                self.last_fault = e.at;
                self.faults.insert(e.host, e.at);
            }
            Fact::LinkCut { from, to } | Fact::LinkHealed { from, to } => {
                self.last_fault = e.at;
                self.faults.extend([(from, e.at), (to, e.at)]);
            }
            Fact::Command { .. } | Fact::Started { .. } => self.last_fault = e.at,
            Fact::Pfail { node } | Fact::FailMessage { node, .. } => {
                self.suspect(e.host, node, SimTime::MAX);
            }
            Fact::PfailCleared { node } | Fact::FailCleared { node, .. } => {
                self.suspect(e.host, node, e.at);
            }
            Fact::FailQuorum { node, needed, .. } => self.fail(w, e, node, needed),
            Fact::VoteGranted { to, epoch } => self.vote(w, e, to, epoch),
            Fact::VoteDenied { .. } => drop(self.met.insert(What::VoteDenied)),
            Fact::ElectionStarted { epoch, .. } => {
                self.election(w, e);
                if *self.elections.entry(epoch).or_insert(e.host) != e.host {
                    self.met.insert(What::SameEpoch);
                }
                if !self.asked.insert(e.host) {
                    self.met.insert(What::ElectionRepeated);
                }
                match w.bus(e.host).is_some_and(|bus| bus.manual.end != 0) {
                    true => self.ordered.insert(e.host),
                    false => self.ordered.remove(&e.host),
                };
            }
            Fact::StateChanged { ok: false } => {
                let downs = self.downs.entry(e.host).or_default();
                *downs += 1;
                if *downs > 1 {
                    self.met.insert(What::StateFlap);
                }
            }
            Fact::Promoted { from } => {
                self.met.insert(What::Failover);
                self.owners(w, e);
                self.promoted(w, e, from, has_data);
            }
            // Two Redis nodes may briefly follow each other. Valkey relies on this never happening.
            Fact::FollowedByMaster { master }
                if w.hosts[e.host].rules.cluster.sub_replica == SubReplica::MasterChanges =>
            {
                let who = w.names.host_name(e.host);
                let whom = w.names.nick(master);
                self.broke(What::NoLoops, e.at, violation::LOOP.of(&[&who, &whom]));
            }
            Fact::SlotsMoved { to, from, .. } => {
                self.surrendered(w, e, to, from);
                self.owners(w, e);
            }
            Fact::EpochSet { .. } => self.owners(w, e),
            Fact::Formed => {
                self.claims.extend(w.servers().map(|(host, _)| (host, claim(w, host))));
                let claims = self.claims.iter().filter_map(|(&host, &claim)| Some((host, claim?)));
                self.first_slots
                    .extend(claims.map(|(host, (epoch, slots))| ((host, epoch), slots)));
            }
            _ => {}
        }
        self.epoch(w, e);
    }

    fn epoch(&mut self, w: &World, e: &Event) {
        let Some(bus) = w.bus(e.host) else { return };
        let id = bus.me().id;
        let epoch = bus.current_epoch;
        let before = self.epochs.insert(id, epoch).unwrap_or(0);
        if epoch < before {
            let who = w.names.host_name(e.host);
            self.broke(What::EpochGrows, e.at, violation::EPOCH_FELL.of(&[&who, &before, &epoch]));
        }
    }

    fn vote(&mut self, w: &World, e: &Event, to: NodeId, epoch: u64) {
        let Some(bus) = w.bus(e.host) else { return };
        let master = bus.find(to).map(|r| bus.row(r).slaveof).filter(|&master| master != NO_ROW);
        let is_down = master.is_some_and(|master| bus.row(master).is(flag::PFAIL | flag::FAIL));
        if let Some(before) = self.votes.insert((bus.me().id, epoch), Vote { to, is_down }) {
            let who = w.names.host_name(e.host);
            let a = w.names.nick(before.to);
            let b = w.names.nick(to);
            self.broke(What::OneVote, e.at, violation::TWO_VOTES.of(&[&who, &a, &b, &epoch]));
        }
    }

    /// When a replica requests votes again, checks that there was a reason why it lost its previous
    /// election.
    fn election(&mut self, w: &World, e: &Event) {
        let [last, earlier] = self.campaigns;
        self.campaigns = [Some((e.at, e.host)), last];
        let (Some((lost, _)), Some(bus)) =
            (last.filter(|&(_, host)| host == e.host), w.bus(e.host))
        else {
            return;
        };
        let timeout = Dur::ms(bus.conf.cluster_node_timeout);
        // Slow links and disks do not update `last_fault`, and delayed messages may still arrive
        // after the slowdown ends.
        let delays = w.step_times().filter(|(_, step)| {
            matches!(step.action, Action::Slow { .. } | Action::SlowDisk { .. })
        });
        let faults = delays.map(|(at, _)| at + timeout).filter(|at| *at <= e.at + timeout);
        let fault = faults
            .chain([self.last_fault, self.busy_until, self.clocks_right])
            .max()
            .unwrap_or_default();
        // A master that has voted refuses other replicas of the same master for two node timeouts.
        let had_rival = earlier.is_some_and(|(at, _)| lost <= at + timeout + timeout);
        let is_calm = fault + timeout <= lost && w.net.cuts.is_empty() && w.net.slow.is_empty();
        let master = served_by(bus);
        let voters = running(w)
            .filter(|(_, voter)| voter.me().may_vote() && voter.find(bus.me().id).is_some());
        if is_calm
            && !had_rival
            && w.hosts.iter().all(|host| host.slow_disk == Dur::ZERO)
            && voters.count() as u32 > bus.size / 2
            && running(w).all(|(_, other)| other.me().id != master)
        {
            let who = w.names.host_name(e.host);
            let master = w.names.nick(master);
            self.broke(
                What::NeededElection,
                e.at,
                violation::ANOTHER_ELECTION.of(&[&who, &master]),
            );
        }
    }

    fn win(&mut self, w: &World, e: &Event, kind: FailoverKind) {
        self.won = Some(kind);
        let Some(bus) = w.bus(e.host) else { return };
        let epoch = bus.election.epoch;
        self.votes_for(w, e, kind);
        if let Some(before) = self.wins.insert(epoch, e.host) {
            let a = w.names.host_name(before);
            let b = w.names.host_name(e.host);
            let seen = match a == b {
                true => violation::WON_TWICE.of(&[&a, &epoch]),
                false => violation::TWO_WINNERS.of(&[&a, &b, &epoch]),
            };
            self.broke(What::OneWin, e.at, seen);
        }
    }

    /// Checks that the winner of an election had enough votes and, unless an operator asked for the
    /// failover, that a voter considered its master down.
    fn votes_for(&mut self, w: &World, e: &Event, kind: FailoverKind) {
        let Some(bus) = w.bus(e.host) else { return };
        let me = bus.me().id;
        let epoch = bus.election.epoch;
        let counted = |e: &Event| match e.fact {
            Fact::VoteReceived { needed, .. } => Some(needed),
            _ => None,
        };
        let needed =
            w.trace.events.iter().rev().filter(|v| v.host == e.host).find_map(counted).unwrap_or(0);
        let mine = self.votes.iter().filter(|((_, of), vote)| *of == epoch && vote.to == me);
        let (votes, doubts) =
            mine.fold((0, 0), |(n, down), (_, vote)| (n + 1, down + u32::from(vote.is_down)));
        let who = w.names.host_name(e.host);
        if votes < needed {
            let seen = violation::FEW_VOTES.of(&[&who, &epoch, &votes, &needed]);
            self.broke(What::WinMajority, e.at, seen);
        } else if votes > 0
            && doubts == 0
            && kind == FailoverKind::Automatic
            && !self.ordered.contains(&e.host)
        {
            let seen = violation::HEALTHY_REPLACED.of(&[&who, &votes]);
            self.broke(What::NeededFailover, e.at, seen);
        }
    }

    /// Checks the invariants that a replica can violate by taking over the slots of `from`.
    fn promoted(&mut self, w: &World, e: &Event, from: NodeId, has_data: bool) {
        let how = self.won.take().unwrap_or(FailoverKind::Takeover);
        let who = w.names.host_name(e.host);
        let old = w.names.nick(from);
        if !has_data && matches!(how, FailoverKind::Automatic | FailoverKind::Manual) {
            let seen = violation::WITHOUT_DATA.of(&[&who, &old]);
            self.broke(What::PromotedHasData, e.at, seen);
        }
        let successor = self.successors.insert(from, (e.host, e.at));
        if how == FailoverKind::Automatic
            && let Some((other, at)) = successor.filter(|&(other, _)| other != e.host)
            && self.is_healthy_since(w, other, at)
            && claim(w, other).is_some()
        {
            let seen = violation::REPLACED_TWICE.of(&[&who, &old, &w.names.host_name(other)]);
            self.broke(What::OneSuccessor, e.at, seen);
        }
        if let Some(bus) = w.bus(e.host) {
            self.successors.remove(&bus.me().id);
            let old_epoch = bus.find(from).map_or(0, |r| bus.row(r).config_epoch);
            let shard = self.shards.of(from);
            let moved = |bus: &Bus| {
                self.shards.of(bus.me().id) != shard && bus.me().config_epoch > old_epoch
            };
            let mine = claim(w, e.host).filter(|_| how != FailoverKind::Takeover);
            let rival = mine.and_then(|(epoch, slots)| {
                rivals(w, e.host, &[slots])
                    .find(|(_, bus)| moved(bus) && bus.me().config_epoch <= epoch)
            });
            if let Some((other, _)) = rival {
                let seen = violation::MOVED_SLOTS.of(&[&who, &w.names.host_name(other)]);
                self.broke(What::MovedSlotsStay, e.at, seen);
            }
        }
    }

    /// Returns whether the host has had no fault since `at` and none of its links is slowed down.
    fn is_healthy_since(&self, w: &World, host: HostId, at: SimTime) -> bool {
        self.faults.get(&host).is_none_or(|&fault| fault <= at)
            && w.net.slow.keys().all(|&(a, b)| a != host && b != host)
    }

    /// Checks that a master did not reclaim slots from its successor by raising its epoch from
    /// `before` to `now` without an election. CLUSTER BUMPEPOCH is exempt.
    fn returned(&mut self, w: &World, e: &Event, (before, slots): (u64, ClaimId), now: u64) {
        let is_bump =
            |e: &Event| matches!(&e.fact, Fact::Command { text, .. } if text.contains("BUMPEPOCH"));
        let newer = |(_, bus): &(HostId, &Bus)| (before + 1..=now).contains(&bus.me().config_epoch);
        // Ignore slots acquired during epoch `before`, because their previous owners may have newer
        // epochs.
        let first = self.first_slots.get(&(e.host, before)).copied().unwrap_or(slots);
        if let Some((other, _)) = rivals(w, e.host, &[first, slots]).find(newer)
            && !w.trace.get(e.cause).is_some_and(is_bump)
        {
            let who = w.names.host_name(e.host);
            let other = w.names.host_name(other);
            let seen = violation::WITHOUT_VOTE.of(&[&who, &other, &now]);
            self.broke(What::ReturnsByVote, e.at, seen);
        }
    }

    fn sentinel(&mut self, w: &World, e: &Event, event: &SentinelEvent) {
        let (Some(s), Some(about)) = (w.sentinel(e.host), &event.about) else { return };
        match event.event {
            sentinel::Kind::Elected => {
                let Some(g) = s.group(&about.group) else { return };
                let epoch = s.groups[g].failover_epoch;
                let other = self.leaders.insert((about.group.clone(), epoch), e.host);
                if let Some(other) = other.filter(|&other| other != e.host) {
                    let a = w.names.host_name(other);
                    let b = w.names.host_name(e.host);
                    self.broke(What::OneLeader, e.at, violation::TWO_LEADERS.of(&[&a, &b, &epoch]));
                }
            }
            sentinel::Kind::Selected => {
                let here = |n: &NodeSpec| n.is_at(about.at.ip, about.at.port);
                let chosen = w.plan.nodes.iter().position(here).map(|i| HostId(i as u32));
                if let Some(chosen) = chosen.filter(|h| self.unsynced.contains(h)) {
                    let who = w.names.host_name(e.host);
                    let whom = w.names.host_name(chosen);
                    let seen = violation::UNSYNCED_CHOSEN.of(&[&who, &whom]);
                    self.broke(What::ChosenHasData, e.at, seen);
                }
            }
            _ => {}
        }
    }

    /// Checks that a node gives up slots only to a node that has a higher configEpoch in its node
    /// table.
    fn surrendered(&mut self, w: &World, e: &Event, to: NodeId, from: NodeId) {
        let Some(bus) = w.bus(e.host).filter(|bus| bus.me().id == from) else { return };
        let Some(theirs) = bus.find(to).map(|r| bus.row(r).config_epoch) else { return };
        let mine = bus.me().config_epoch;
        if theirs <= mine {
            let me = w.names.host_name(e.host);
            let to = w.names.nick(to);
            let seen = violation::OLDER_WON.of(&[&me, &mine, &to, &theirs]);
            self.broke(What::NewerWins, e.at, seen);
        }
    }

    /// Checks that masters with the same configEpoch do not claim the same slot. Only a claim that
    /// changed can cause a new conflict.
    fn owners(&mut self, w: &World, e: &Event) {
        let mine = claim(w, e.host);
        let before = self.claims.insert(e.host, mine);
        if before == Some(mine) {
            return;
        }
        let Some((epoch, slots)) = mine else { return };
        self.first_slots.entry((e.host, epoch)).or_insert(slots);
        if let Some(before) = before.flatten() {
            self.returned(w, e, before, epoch);
        }
        if let Some((other, _)) =
            rivals(w, e.host, &[slots]).find(|(_, bus)| bus.me().config_epoch == epoch)
        {
            let a = w.names.host_name(e.host);
            let b = w.names.host_name(other);
            self.broke(What::OneOwner, e.at, violation::SHARED_SLOTS.of(&[&a, &b, &epoch]));
        }
    }

    /// Records the time until which `host` suspects `node`.
    fn suspect(&mut self, host: HostId, node: NodeId, until: SimTime) {
        self.suspicions.entry(node).or_default().insert(host, until);
    }

    /// Clears the suspicions held by a process that has stopped.
    fn silence(&mut self, host: HostId, at: SimTime) {
        let own = self.suspicions.values_mut().filter_map(|by| by.get_mut(&host));
        for t in own.filter(|t| **t == SimTime::MAX) {
            *t = at;
        }
    }

    /// Records which nodes a starting process suspects according to its nodes.conf.
    fn suspicions_of(&mut self, w: &World, host: HostId) {
        let Some(bus) = w.bus(host) else { return };
        for row in bus.in_order().filter(|r| r.is(flag::PFAIL | flag::FAIL)) {
            self.suspect(host, row.id, SimTime::MAX);
        }
    }

    fn fail(&mut self, w: &World, e: &Event, node: NodeId, needed: u32) {
        self.suspect(e.host, node, SimTime::MAX);
        let Some(bus) = w.bus(e.host) else { return };
        if bus.me().is(flag::SLAVE) {
            self.met.insert(What::FailByReplica);
        }
        let window = Dur::ms(bus.conf.cluster_node_timeout * REPORT_VALIDITY) + REPORT_SLACK;
        let since = e.at.since(SimTime::ZERO + window);
        let recent = |until: SimTime| until.since(SimTime::ZERO) >= since;
        let suspecting = self.suspicions[&node]
            .iter()
            .filter(|&(&by, &until)| recent(until) && is_or_was_master(w, by));
        let masters = suspecting.take(needed as usize).count() as u32;
        if masters < needed {
            let who = w.names.host_name(e.host);
            let about = w.names.nick(node);
            let seen = violation::FEW_REPORTS.of(&[&who, &about, &masters, &needed]);
            self.broke(What::FailMajority, e.at, seen);
        }
    }

    /// Checks that the deployment was formed and has had time to settle: no link is cut or slow,
    /// and the last fault or command was long enough ago.
    fn settled(&self, w: &World) -> Result<(), &'static str> {
        if w.formed_at.is_none() {
            return Err(violation::NEVER_FORMED.stored);
        }
        if !w.net.cuts.is_empty() {
            return Err(violation::CUT.stored);
        }
        if !w.net.slow.is_empty() {
            return Err(violation::SLOW.stored);
        }
        let timeout = running(w).map(|(_, bus)| bus.conf.cluster_node_timeout).max().unwrap_or(0);
        if w.now().since(self.last_fault) < Dur::ms(2 * timeout) + SETTLE {
            return Err(violation::TOO_SOON.stored);
        }
        Ok(())
    }

    /// Checks that a Sentinel failover has had enough time to finish and propagate to every
    /// sentinel.
    fn sentinels_settled(&self, w: &World) -> Result<(), &'static str> {
        let sentinels = w.node_hosts().filter_map(|h| w.sentinel(h));
        let long = sentinels.flat_map(|s| {
            s.order.iter().map(|&g| {
                let group = &s.groups[g];
                let master = s.master(g);
                2 * group.failover_timeout + master.down_after
            })
        });
        match long.max() {
            None => Err(violation::NO_SENTINELS.stored),
            Some(ms)
                if w.now().since(self.last_fault) < Dur::ms(ms.max(0) as u64) + Dur::secs(10) =>
            {
                Err(violation::TOO_SOON.stored)
            }
            Some(_) => Ok(()),
        }
    }

    fn sentinels_at_rest(&mut self, w: &World) {
        let mut named: BTreeMap<Arc<str>, (HostId, Addr)> = BTreeMap::new();
        for (host, s) in w.node_hosts().filter_map(|h| Some((h, w.sentinel(h)?))) {
            if w.hosts[host].paused {
                continue;
            }
            for &g in &s.order {
                let known = s.groups[g].replicas.iter().map(|&r| &s.instances[r]);
                let exists = |at: Addr| {
                    w.last_host_at(at).is_some()
                        || w.plan.nodes.iter().any(|n| n.is_at(at.ip, at.port))
                };
                if let Some(phantom) = { known }.find(|r| !exists(r.addr)) {
                    let seen = violation::PHANTOM.of(&[&w.names.host_name(host), &phantom.name]);
                    self.broke(What::NoPhantoms, w.now(), seen);
                }
                let name = s.groups[g].name.clone();
                let addr = s.current_address(g);
                let (first, other) = *named.entry(name.clone()).or_insert((host, addr));
                if other != addr {
                    let a = w.names.host_name(first);
                    let b = w.names.host_name(host);
                    let seen = violation::TWO_MASTERS.of(&[&a, &other, &name, &b, &addr]);
                    self.broke(What::SentinelsAgree, w.now(), seen);
                }
            }
        }
        for (name, (_, addr)) in named {
            let node = w.plan.nodes.iter().find(|n| n.addr() == addr).and_then(|n| w.host(&n.name));
            let Some(server) = node.and_then(|h| w.server(h)) else { continue };
            if server.repl.is_replica() {
                let seen = violation::MASTER_IS_REPLICA.of(&[&addr, &name]);
                self.broke(What::SentinelsAgree, w.now(), seen);
            }
        }
    }

    /// Checks the states, roles and keys of all running nodes after everything has settled.
    fn cluster_at_rest(&mut self, w: &World) {
        let at = w.now();
        let nodes: Vec<(HostId, &Bus)> =
            running(w).filter(|(_, bus)| bus.nodes.len() > 1).collect();
        if let Some((a, first)) = nodes.first()
            && let Some((b, other)) = nodes.iter().find(|(_, bus)| bus.state_ok != first.state_ok)
        {
            let says = |ok| if ok { "ok" } else { "fail" };
            let a = w.names.host_name(*a);
            let b = w.names.host_name(*b);
            let seen =
                violation::TWO_STATES.of(&[&a, &says(first.state_ok), &b, &says(other.state_ok)]);
            self.broke(What::StatesAgree, at, seen);
        }
        // The master that serves the slots of each shard.
        let masters = nodes.iter().filter(|(_, bus)| bus.me().may_vote());
        let serving: BTreeMap<NodeId, HostId> =
            masters.map(|&(host, bus)| (self.shards.of(bus.me().id), host)).collect();
        for (host, bus) in nodes {
            let Some(server) = w.server(host) else { continue };
            let mine = served_by(bus);
            let serves = serving.get(&self.shards.of(mine)).copied();
            if let Some(owner) =
                serves.filter(|&owner| !bus.me().may_vote() && w.names.owner(mine) != Some(owner))
            {
                let who = w.names.host_name(host);
                let owner = w.names.host_name(owner);
                match bus.me().is_master() {
                    true => {
                        let seen = violation::EMPTY_MASTER.of(&[&who, &owner]);
                        self.broke(What::NoEmptyMasters, at, seen);
                    }
                    false => {
                        let seen = violation::WRONG_MASTER.of(&[&who, &w.names.nick(mine), &owner]);
                        self.broke(What::FollowOwner, at, seen);
                    }
                }
            }
            let master =
                w.names.owner(mine).filter(|&h| w.bus(h).is_some_and(|bus| !bus.me().is_master()));
            if let Some(master) = master.filter(|&h| h != host) {
                let a = w.names.host_name(host);
                let b = w.names.host_name(master);
                self.broke(What::NoSubReplicas, at, violation::SUB_REPLICA.of(&[&a, &b]));
            }
            let open = |slot| {
                let importer = w.names.owner(mine).and_then(|h| w.bus(h)).unwrap_or(bus);
                importer.importing_from.contains_key(&slot)
            };
            let ghosts = |slot: &u16| bus.owners.get(*slot) != Some(mine) && !open(*slot);
            if let Some(slot) = server.db.used_slots().find(ghosts) {
                let seen = violation::GHOST_KEYS.of(&[&w.names.host_name(host), &slot]);
                self.broke(What::NoGhosts, at, seen);
            }
        }
    }

    fn covered(&mut self, w: &World) {
        if let Some((host, _)) = running(w).find(|(_, bus)| bus.nodes.len() > 1 && !bus.state_ok) {
            let seen = violation::STILL_DOWN.of(&[&w.names.host_name(host)]);
            self.broke(What::CoverageReturns, w.now(), seen);
        }
    }

    /// Checks that a majority of the masters is running, and that there was enough time for an
    /// election after the last fault.
    fn elected(&self, w: &World) -> Result<(), &'static str> {
        let masters = running(w).filter(|(_, bus)| bus.me().may_vote()).count() as u32;
        if running(w).any(|(_, bus)| masters < bus.size / 2 + 1) {
            return Err(violation::FEW_MASTERS.stored);
        }
        let long = running(w).map(|(_, bus)| election_time(bus)).max().unwrap_or_default();
        match w.now() < self.last_fault.max(self.clocks_right) + long {
            true => Err(violation::TOO_SOON.stored),
            false => Ok(()),
        }
    }

    /// Checks that a master that is down has been replaced if it has a replica with recent enough
    /// data.
    fn served(&mut self, w: &World) {
        let runs = |id: NodeId| {
            w.names.owner(id).is_some_and(|h| w.bus(h).is_some() && !w.hosts[h].paused)
        };
        let waits = running(w).find(|&(host, bus)| {
            let master = bus.my_master_or_me();
            let row = bus.row(master);
            let Some(server) =
                w.server(host).filter(|_| master != 0 && row.numslots > 0 && !runs(row.id))
            else {
                return false;
            };
            let clock = w.hosts[host].clock.read(w.now()).unix();
            let age = clock.saturating_sub(server.repl.last_io_for_failover());
            // The age of the replica's data, in seconds, when the election following the last fault
            // should have finished.
            let then = age.saturating_sub(
                (w.now().since(self.last_fault) - election_time(bus)).as_ms() / 1000,
            );
            !bus.conf.cluster_replica_no_failover && !is_too_old(&bus.conf, then)
        });
        if let Some((host, bus)) = waits {
            let who = w.names.host_name(host);
            let master = w.names.nick(served_by(bus));
            let seen = violation::NOT_REPLACED.of(&[&who, &master]);
            self.broke(What::ReplicaServes, w.now(), seen);
        }
    }

    fn losses(&mut self, w: &World) {
        if w.plan.clients.is_empty() {
            return;
        }
        let all = ledger(w, &self.book, None);
        if let Some(n) = all.lost_by_cause.get(&Cause::Unexplained) {
            self.broke(What::LossesExplained, w.now(), violation::UNEXPLAINED.of(&[&n]));
        }
    }

    fn converged(&mut self, w: &World) {
        let at = w.now();
        let nodes: Vec<_> = running(w).filter(|(_, bus)| bus.nodes.len() > 1).collect();
        for pair in nodes.windows(2) {
            let [(a, x), (b, y)] = pair else { continue };
            if !x.owners.same_as(&y.owners) {
                let a = w.names.host_name(*a);
                let b = w.names.host_name(*b);
                self.broke(What::ViewsConverge, at, violation::TWO_OWNERS.of(&[&a, &b]));
            }
        }
        let mut epochs: BTreeMap<u64, HostId> = BTreeMap::new();
        for (h, bus) in nodes.iter().filter(|(_, bus)| bus.me().is_master()) {
            let epoch = bus.me().config_epoch;
            if let Some(other) = epochs.insert(epoch, *h) {
                let a = w.names.host_name(other);
                let b = w.names.host_name(*h);
                self.broke(What::EpochsUnique, at, violation::SAME_EPOCH.of(&[&a, &b, &epoch]));
            }
        }
    }
}

/// Returns the epoch and the slots of a running master that has slots.
fn claim(w: &World, host: HostId) -> Option<(u64, ClaimId)> {
    let me = w.bus(host)?.me();
    me.may_vote().then_some((me.config_epoch, me.slots))
}

/// Returns the other running masters that claim any slot in the intersection of `sets`.
fn rivals<'a>(
    w: &'a World,
    host: HostId,
    sets: &[ClaimId],
) -> impl Iterator<Item = (HostId, &'a Bus)> {
    let mut slots = [u64::MAX; 256];
    for &set in sets {
        for (common, word) in slots.iter_mut().zip(w.names.slots(set).words()) {
            *common &= word;
        }
    }
    let others = w.servers().filter(move |(other, _)| *other != host);
    others.filter_map(|(other, server)| Some((other, server.bus.as_ref()?))).filter(
        move |(_, bus)| {
            let claimed = w.names.slots(bus.me().slots).words();
            bus.me().may_vote() && slots.iter().zip(claimed).any(|(x, y)| x & y != 0)
        },
    )
}

/// Returns the time allowed for a replica to detect that its master is down, lose an election, and
/// win the next one.
fn election_time(bus: &Bus) -> Dur {
    Dur::ms(8 * bus.conf.cluster_node_timeout) + SETTLE
}

/// Returns the id of the node's master, or the node's own id if it is a master.
fn served_by(bus: &Bus) -> NodeId {
    bus.row(bus.my_master_or_me()).id
}

/// Checks that all nodes that formed the cluster are running.
fn all_run(w: &World) -> Result<(), &'static str> {
    let formed =
        |n: &&NodeSpec| n.conf.cluster_enabled && n.sentinel.is_none() && n.start.is_by_itself();
    let runs =
        |n: &NodeSpec| w.host(&n.name).is_some_and(|h| w.bus(h).is_some() && !w.hosts[h].paused);
    match w.plan.nodes.iter().filter(formed).all(runs) {
        true => Ok(()),
        false => Err(violation::NODE_DOWN.stored),
    }
}

/// Returns whether a host considers itself a master or, if it is down, whether its saved state says
/// it was one.
fn is_or_was_master(w: &World, host: HostId) -> bool {
    if let Some(bus) = w.bus(host) {
        return bus.me().is_master();
    }
    let file = w.hosts.get(host).and_then(|h| h.disk.nodes_conf.as_ref());
    file.and_then(|f| f.myself()).is_some_and(|(_, flags)| flags & flag::MASTER != 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_unique() {
        for (i, a) in INVARIANTS.iter().enumerate() {
            assert!(
                INVARIANTS[..i].iter().all(|b| b.name != a.name && b.what != a.what),
                "{}",
                a.name
            );
            assert!(a.doc.ends_with('.'), "{}", a.name);
        }
    }
}
