//! Determines why an outage persists, and how to end it without losing the data.
//!
//! A [`LostMaster`] can be created from a simulated world, from CLUSTER NODES or from a log.
//! [`LostMaster::obstacles`] then returns what prevents a failover, and [`LostMaster::advice`] says
//! how to end the outage.

use super::restart::{Advice, Condition, Files, Promotion};
use crate::base::{Lang, Localized, localized, tr};
use crate::redis::rules::{Cluster, Rules, Version};

/// A master whose slots are not served, with the facts that decide whether a replica can replace
/// it.
#[derive(Clone, Debug)]
pub(crate) struct LostMaster<'a> {
    pub name: String,
    pub state: MasterState,
    pub condition: Condition,
    /// Number of masters with slots, including the lost one.
    pub voters: usize,
    /// How many of the `voters` can vote for a replica.
    pub votes: usize,
    /// The best replica to promote comes first.
    pub replicas: Vec<Replica>,
    /// The rules of the version that the replicas run.
    pub rules: &'a Cluster,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MasterState {
    /// The master is down, or its state is unknown.
    Down,
    /// The master is running, but other nodes cannot reach it.
    CutOff,
    /// The other nodes have no address for the master (`noaddr`), because another node answers at
    /// its old one.
    NoAddress,
    /// The master is running, but since an address change it can no longer connect to or be reached
    /// by most other masters.
    Moved,
    /// The master is not in a cluster, and no sentinel monitors it.
    Unwatched,
    /// No other node of the master's cluster is running.
    Alone,
    /// Other nodes are running, but none of them has the master in its table.
    Forgotten,
    /// The master was started with an empty disk, which made it a new node without slots. It
    /// is `unmarked` if the other nodes regard the old node as `noaddr`, but not as FAIL.
    Emptied { unmarked: bool },
}

/// A replica of the lost master. The default value describes a replica that is able to take over.
#[derive(Clone, Debug, Default)]
pub(crate) struct Replica {
    pub name: String,
    pub is_down: bool,
    /// The node has data of the shard but does not replicate the master, so it will not take over
    /// without help.
    pub is_detached: bool,
    /// `cluster-replica-no-failover` is yes.
    pub no_failover: bool,
    /// The replica was disconnected from its master for longer than
    /// `cluster-replica-validity-factor` allows.
    pub data_too_old: bool,
    /// Masters refuse to vote for the replica, because they have seen a newer configEpoch for its
    /// master.
    pub epoch_too_old: bool,
    /// What must happen before the replica can be promoted, such as starting it.
    pub preparation: Option<String>,
    /// The address as `IP PORT`, for a replica outside a cluster.
    pub address: Option<String>,
}

/// A reason why no replica takes over, with the names of the nodes involved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Obstacle {
    Unwatched { master: String },
    Alone,
    Forgotten,
    Emptied { master: String },
    Moved,
    TooFewVotes { votes: usize, voters: usize },
    NoAddress { master: String },
    NoReplica { master: String },
    ReplicasDown { replicas: Vec<String> },
    NoFailover { replica: String },
    DataTooOld { replica: String },
    EpochTooOld { replica: String, master: String },
}

/// Ways to end an outage, ordered from the least to the most drastic.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Cure {
    /// Start the master, which has no replica.
    Start,
    /// CLUSTER MEET with the new addresses.
    Meet,
    /// CLUSTER FAILOVER FORCE, which needs votes.
    Force,
    /// CLUSTER FAILOVER TAKEOVER, which needs no votes.
    Takeover,
    /// REPLICAOF NO ONE.
    Promote,
}

/// The advice for nodes that all have new addresses.
pub(crate) const MEET: Localized = localized(
    "on one node, run CLUSTER MEET with the new address of each other node",
    "在一个节点上，对其他每个节点的新地址执行 CLUSTER MEET",
);

impl Cure {
    /// Returns the option of CLUSTER FAILOVER, or `None` for other cures.
    pub fn option(self) -> Option<&'static str> {
        match self {
            Cure::Force => Some("FORCE"),
            Cure::Takeover => Some("TAKEOVER"),
            Cure::Start | Cure::Meet | Cure::Promote => None,
        }
    }

    /// Returns the instruction to run CLUSTER FAILOVER on `replicas`, or `None` for other cures.
    pub fn failover_on(self, replicas: &str) -> Option<String> {
        let text = match self {
            Cure::Force => localized(
                "run CLUSTER FAILOVER {0} on {1}. The masters can still vote, and the replica then \
                 serves the data that it has",
                "在 {1} 上执行 CLUSTER FAILOVER {0}。主节点仍能投票，\
                 随后从节点用自己现有的数据提供服务",
            ),
            _ => localized(
                "run CLUSTER FAILOVER {0} on {1}. TAKEOVER needs no votes, and the replica then \
                 serves the data that it has",
                "在 {1} 上执行 CLUSTER FAILOVER {0}。TAKEOVER 不需要投票，\
                 随后从节点用自己现有的数据提供服务",
            ),
        };
        Some(text.with(Lang::current(), &[&self.option()?, &replicas]))
    }
}

impl Obstacle {
    /// Returns the reason as a sentence without a full stop.
    pub fn cause(&self) -> String {
        match self {
            Obstacle::Unwatched { master } => {
                tr!(
                    "nobody watches {master}: without sentinels or a cluster, no replica takes \
                     over",
                    "没有谁在监控 {master}：既没有哨兵也不是集群，从节点不会自动接替"
                )
            }
            Obstacle::Alone => tr!("no other node is running", "没有其他节点在运行"),
            Obstacle::Forgotten => {
                tr!("no running node knows the master", "运行中的节点都不认识该主节点")
            }
            Obstacle::Emptied { master } => {
                tr!(
                    "{master} was started with an empty disk: it is a new node without slots",
                    "{master} 以空磁盘启动，成了一个没有槽的新节点"
                )
            }
            Obstacle::Moved => tr!(
                "the nodes have new addresses, and each still connects to the old \
                                ones of the others",
                "节点的地址都变了，而它们仍在连接彼此的旧地址"
            ),
            Obstacle::TooFewVotes { votes, voters } => {
                let needed = voters / 2 + 1;
                tr!(
                    "{votes} of {voters} masters with slots can vote, and an election needs \
                     {needed}",
                    "{voters} 个持有槽的主节点中只有 {votes} 个能投票，而选举需要 {needed} 票"
                )
            }
            Obstacle::NoAddress { master } => {
                let marks = |v: &Version| Rules::of(*v).cluster.noaddr_is_fail;
                let since = Version::ALL.into_iter().find(marks).unwrap_or_default();
                tr!(
                    "{master} is marked noaddr, because another node answers at its address, and \
                     only {since} or later marks it FAIL then",
                    "{master} 被标记为 noaddr，因为它的地址上是另一个节点在应答；\
                     只有 {since} 及以后的版本会在这时把它标记为 FAIL"
                )
            }
            Obstacle::NoReplica { master } => tr!("{master} has no replica", "{master} 没有从节点"),
            Obstacle::ReplicasDown { replicas } => match &replicas[..] {
                [one] => {
                    tr!("{one}, its replica, is not running either", "它的从节点 {one} 也没有运行")
                }
                all => tr!(
                    "{}, its replicas, are not running either",
                    "它的从节点 {} 也没有运行",
                    all.join(&tr!(", ", "、"))
                ),
            },
            Obstacle::NoFailover { replica } => {
                tr!(
                    "{replica} does not start a failover: cluster-replica-no-failover is yes",
                    "{replica} 不会发起故障转移：cluster-replica-no-failover 为 yes"
                )
            }
            Obstacle::DataTooOld { replica } => {
                tr!(
                    "{replica} does not start a failover: its data is too old for \
                     cluster-replica-validity-factor",
                    "{replica} 不会发起故障转移：按 cluster-replica-validity-factor，它的数据太旧"
                )
            }
            Obstacle::EpochTooOld { replica, master } => {
                tr!(
                    "the masters refuse to vote for {replica}, which does not know the latest \
                     configEpoch of {master}",
                    "主节点拒绝给 {replica} 投票，因为它不知道 {master} 最新的 configEpoch"
                )
            }
        }
    }
}

impl LostMaster<'_> {
    /// Returns the obstacles to an automatic failover. Empty if a replica will take over without
    /// help.
    pub fn obstacles(&self) -> Vec<Obstacle> {
        let master = || self.name.clone();
        match self.state {
            MasterState::Moved => return vec![Obstacle::Moved],
            MasterState::Alone => return vec![Obstacle::Alone],
            MasterState::Forgotten => return vec![Obstacle::Forgotten],
            MasterState::Unwatched => return vec![Obstacle::Unwatched { master: master() }],
            _ => {}
        }
        let mut out = Vec::new();
        if self.votes <= self.voters / 2 {
            out.push(Obstacle::TooFewVotes { votes: self.votes, voters: self.voters });
        }
        let is_unmarked =
            matches!(self.state, MasterState::NoAddress | MasterState::Emptied { unmarked: true });
        if is_unmarked && !self.rules.noaddr_is_fail {
            out.push(Obstacle::NoAddress { master: master() });
        }
        let replicas: Vec<String> = self.attached().map(|r| r.name.clone()).collect();
        match self.candidate() {
            Some(replica) => out.extend(self.obstacles_of(replica)),
            None if replicas.is_empty() => out.push(Obstacle::NoReplica { master: master() }),
            None => out.push(Obstacle::ReplicasDown { replicas }),
        }
        // If a replica can take over, it does not matter that the master is empty.
        if self.is_emptied() && !out.is_empty() {
            out.insert(0, Obstacle::Emptied { master: master() });
        }
        out
    }

    fn is_emptied(&self) -> bool {
        matches!(self.state, MasterState::Emptied { .. })
    }

    /// Returns the nodes that replicate the master directly.
    fn attached(&self) -> impl Iterator<Item = &Replica> {
        self.replicas.iter().filter(|r| !r.is_detached)
    }

    fn obstacles_of(&self, r: &Replica) -> Vec<Obstacle> {
        let replica = || r.name.clone();
        let no_failover = r.no_failover.then(|| Obstacle::NoFailover { replica: replica() });
        let data = r.data_too_old.then(|| Obstacle::DataTooOld { replica: replica() });
        // Since Valkey 8.0.5 and 8.1.2, a master that denies a vote also sends the newer epoch, so
        // a retry can succeed.
        let is_refused = r.epoch_too_old && !self.rules.denied_vote_sends_update;
        let epoch = is_refused
            .then(|| Obstacle::EpochTooOld { replica: replica(), master: self.name.clone() });
        [no_failover, data, epoch].into_iter().flatten().collect()
    }

    /// Returns a running replica, preferably one that can take over without help.
    pub fn candidate(&self) -> Option<&Replica> {
        let running = self.attached().filter(|r| !r.is_down);
        running.min_by_key(|r| !self.obstacles_of(r).is_empty())
    }

    /// Returns the least drastic command that gives the slots a master without starting the lost
    /// one, if there is such a command. `None` if a replica will take over without help.
    pub fn cure(&self) -> Option<Cure> {
        if self.obstacles().is_empty() {
            return None;
        }
        let best = self.replicas.first();
        let is_refused = best.is_some_and(|r| {
            self.obstacles_of(r).iter().any(|o| matches!(o, Obstacle::EpochTooOld { .. }))
        });
        Some(match best {
            _ if self.state == MasterState::Moved => Cure::Meet,
            // Logs may not show the replicas.
            None if self.condition != Condition::Down(Files::Unknown) => Cure::Start,
            Some(replica) if replica.address.is_some() => Cure::Promote,
            _ if is_refused || self.votes <= self.voters / 2 => Cure::Takeover,
            _ => Cure::Force,
        })
    }

    /// Returns advice for the operator. `None` if a replica will take over without help.
    pub fn advice(&self) -> Option<Advice> {
        let cure = self.cure()?;
        if cure == Cure::Meet {
            return Some(Advice::of(MEET.to_string()));
        }
        if self.state == MasterState::Alone && self.condition != Condition::Down(Files::Behind) {
            return Some(Advice::for_masters(
                &[tr!("the nodes of these slots", "负责这些槽的节点")],
                self.condition,
                None,
            ));
        }
        Some(Advice::for_masters(&[&self.name], self.condition, self.promotion(cure)))
    }

    fn promotion(&self, cure: Cure) -> Option<Promotion> {
        let Some((best, others)) = self.replicas.split_first() else {
            let start = tr!(
                "start its replica, if that is down too",
                "如果它的从节点也已停止，先启动从节点"
            );
            return Some(
                Promotion::of(cure.failover_on(&tr!("its replica", "它的从节点"))?)
                    .after(Some(start)),
            );
        };
        let promotion = match &best.address {
            Some(at) => {
                let names = |is_down: bool| -> Vec<String> {
                    others.iter().filter(|r| r.is_down == is_down).map(|r| r.name.clone()).collect()
                };
                Promotion::by_replicaof(&best.name, at, &names(false))
                    .then(tr!("connect the clients to {}", "让客户端连接 {}", best.name))
                    .then_repoint(&names(true))
            }
            None => Promotion::of(cure.failover_on(&best.name)?),
        };
        let is_at_risk = self.is_emptied() && self.condition == Condition::Down(Files::Behind);
        let stop = is_at_risk.then(|| {
            tr!(
                "stop {}, so that {} cannot copy its empty dataset",
                "停止 {}，以免 {} 复制它的空数据集",
                self.name,
                best.name
            )
        });
        Some(promotion.after(best.preparation.clone()).after(stop))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the advice for a master with one replica, in a cluster of three masters.
    fn advice(state: MasterState, votes: usize, version: Version, replica: Replica) -> String {
        let rules = Rules::of(version).cluster;
        let replicas = vec![Replica { name: "r".into(), ..replica }];
        let condition = match state {
            MasterState::CutOff => Condition::CutOff,
            _ => Condition::Down(Files::Current),
        };
        let name = "m".into();
        let lost = LostMaster { name, state, condition, voters: 3, votes, replicas, rules: &rules };
        assert_eq!(lost.obstacles().is_empty(), lost.advice().is_none());
        lost.advice().unwrap_or_default().notes().join("\n")
    }

    #[test]
    fn advises_the_least_drastic_command_that_works() {
        use MasterState::{CutOff, Down, Moved, NoAddress, Unwatched};
        let fine = Replica::default;
        let old = || Replica { data_too_old: true, ..fine() };
        let plain = || Replica { address: Some("10.0.0.2 6379".into()), ..fine() };
        let refused = || Replica { epoch_too_old: true, ..fine() };
        for (state, votes, version, replica, wanted) in [
            (Down, 2, Version::REDIS_70, fine(), ""),
            (Down, 2, Version::REDIS_70, Replica { is_down: true, ..fine() }, "start m again"),
            (
                CutOff,
                2,
                Version::REDIS_70,
                Replica { no_failover: true, ..fine() },
                "connect m again. If it is lost permanently, make sure that it stays down. Then \
                 run CLUSTER FAILOVER FORCE on r",
            ),
            (Down, 2, Version::REDIS_70, old(), "FORCE on r"),
            (Down, 2, Version::REDIS_70, refused(), "TAKEOVER on r"),
            (Down, 2, Version::VALKEY_80, refused(), ""),
            (Down, 1, Version::REDIS_70, old(), "TAKEOVER on r"),
            (NoAddress, 2, Version::VALKEY_80, fine(), "FORCE on r"),
            (NoAddress, 2, Version::VALKEY_81, fine(), ""),
            (Moved, 0, Version::REDIS_70, fine(), "CLUSTER MEET"),
            (Unwatched, 0, Version::REDIS_70, plain(), "REPLICAOF NO ONE on r"),
        ] {
            let text = advice(state, votes, version, replica);
            assert!(
                text.contains(wanted) && text.is_empty() == wanted.is_empty(),
                "{state:?} {version}: {text}"
            );
        }
    }
}
