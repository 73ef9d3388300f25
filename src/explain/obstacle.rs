//! Determines why no replica replaces a lost master of a cluster.
//!
//! `lost` describes the master as a [`LostMaster`], and [`LostMaster::obstacles`] returns what
//! prevents a failover.

use crate::base::{listed, tr};
use crate::redis::rules::majority;
use crate::redis::rules::{Cluster, Rules, Version};

/// A master whose slots are not served, with the facts that decide whether a replica can replace
/// it.
#[derive(Clone, Debug)]
pub(crate) struct LostMaster<'a> {
    pub name: String,
    pub state: MasterState,
    /// Number of masters with slots, including the lost one.
    pub voters: usize,
    /// How many of the `voters` can vote for a replica.
    pub votes: usize,
    /// The one with the most data comes first.
    pub replicas: Vec<CandidateReplica>,
    /// The rules of the version that the replicas run.
    pub rules: &'a Cluster,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MasterState {
    /// The master is down or paused.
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

/// A replica of the lost master.
#[derive(Clone, Debug, Default)]
pub(crate) struct CandidateReplica {
    pub name: String,
    pub is_down: bool,
    /// Most masters with slots are running, but the replica cannot reach that many.
    pub is_cut_off: bool,
    /// The masters whose votes it needs, and that do not have it in their table.
    pub unknown_to: Vec<String>,
    /// `cluster-replica-no-failover` is yes.
    pub no_failover: bool,
    /// The replica was disconnected from its master for longer than
    /// `cluster-replica-validity-factor` allows.
    pub data_too_old: bool,
    /// Whether it has had no link to its master yet, which Redis counts as too old.
    pub never_synced: bool,
    /// Masters refuse to vote for the replica, because they have seen a newer configEpoch for its
    /// master.
    pub epoch_too_old: bool,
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
    CutOff { replica: String, votes: usize, voters: usize },
    Unknown { replica: String, voters: Vec<String> },
    NoAddress { master: String },
    NoReplica { master: String },
    ReplicasDown { replicas: Vec<String> },
    NoFailover { replica: String },
    DataTooOld { replica: String },
    NeverSynced { replica: String },
    EpochTooOld { replica: String, master: String },
}

impl Obstacle {
    /// Returns the reason as a sentence without a full stop.
    pub fn describe(&self) -> String {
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
                let needed = majority(*voters);
                tr!(
                    "{votes} of {voters} masters with slots can vote, and an election needs \
                     {needed}",
                    "{voters} 个持有槽的主节点中只有 {votes} 个能投票，而选举需要 {needed} 票"
                )
            }
            Obstacle::CutOff { replica, votes, voters } => {
                let needed = majority(*voters);
                tr!(
                    "{replica}, its replica, reaches {votes} of {voters} masters with slots, and \
                     needs {needed} votes",
                    "它的从节点 {replica} 只连得上 {voters} 个持有槽的主节点中的 {votes} 个，\
                     而选举需要 {needed} 票"
                )
            }
            Obstacle::Unknown { replica, voters } => tr!(
                "{replica}, its replica, is unknown to {}, and so gets too few votes",
                "{} 不认识它的从节点 {replica}，所以票数不够",
                listed(voters)
            ),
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
            Obstacle::NeverSynced { replica } => tr!(
                "{replica} may not take over: it has not yet synchronised with its master",
                "{replica} 不能接管：它还没有完成与主节点的同步"
            ),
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
        if self.votes <= self.voters / 2 && !self.candidate().is_some_and(|it| it.is_cut_off) {
            out.push(Obstacle::TooFewVotes { votes: self.votes, voters: self.voters });
        }
        let is_unmarked =
            matches!(self.state, MasterState::NoAddress | MasterState::Emptied { unmarked: true });
        if is_unmarked && !self.rules.noaddr_is_fail {
            out.push(Obstacle::NoAddress { master: master() });
        }
        let replicas: Vec<String> = self.replicas.iter().map(|r| r.name.clone()).collect();
        match self.candidate() {
            Some(replica) => out.extend(self.obstacles_of(replica)),
            None if replicas.is_empty() => out.push(Obstacle::NoReplica { master: master() }),
            None => out.push(Obstacle::ReplicasDown { replicas }),
        }
        // If a replica can take over, it does not matter that the master is empty.
        if matches!(self.state, MasterState::Emptied { .. }) && !out.is_empty() {
            out.insert(0, Obstacle::Emptied { master: master() });
        }
        out
    }

    fn obstacles_of(&self, candidate: &CandidateReplica) -> Vec<Obstacle> {
        let replica = || candidate.name.clone();
        let mut out = Vec::new();
        if candidate.is_cut_off {
            let LostMaster { votes, voters, .. } = *self;
            out.push(Obstacle::CutOff { replica: replica(), votes, voters });
        }
        if !candidate.unknown_to.is_empty() {
            let voters = candidate.unknown_to.clone();
            out.push(Obstacle::Unknown { replica: replica(), voters });
        }
        if candidate.no_failover {
            out.push(Obstacle::NoFailover { replica: replica() });
        }
        if candidate.data_too_old && candidate.never_synced {
            out.push(Obstacle::NeverSynced { replica: replica() });
        } else if candidate.data_too_old {
            out.push(Obstacle::DataTooOld { replica: replica() });
        }
        // Since Valkey 8.0.5 and 8.1.2, a master that denies a vote also sends the newer epoch, so
        // a retry can succeed.
        if candidate.epoch_too_old && !self.rules.denied_vote_sends_update {
            out.push(Obstacle::EpochTooOld { replica: replica(), master: self.name.clone() });
        }
        out
    }

    /// Returns a running replica, preferably one that can take over without help.
    pub fn candidate(&self) -> Option<&CandidateReplica> {
        let running = self.replicas.iter().filter(|r| !r.is_down);
        running.min_by_key(|r| !self.obstacles_of(r).is_empty())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the obstacles for a master with one replica, in a cluster of three masters.
    fn obstacles(state: MasterState, version: Version, replica: CandidateReplica) -> Vec<Obstacle> {
        let rules = &Rules::of(version).cluster;
        let replicas = vec![replica];
        LostMaster { name: "m".into(), state, voters: 3, votes: 2, replicas, rules }.obstacles()
    }

    #[test]
    fn some_obstacles_depend_on_the_version() {
        let refused = CandidateReplica { epoch_too_old: true, ..CandidateReplica::default() };
        let old = obstacles(MasterState::Down, Version::REDIS_70, refused.clone());
        assert!(matches!(old[..], [Obstacle::EpochTooOld { .. }]), "{old:?}");
        assert_eq!(obstacles(MasterState::Down, Version::VALKEY_80, refused), []);

        let old =
            obstacles(MasterState::NoAddress, Version::VALKEY_80, CandidateReplica::default());
        assert!(matches!(old[..], [Obstacle::NoAddress { .. }]), "{old:?}");
        assert_eq!(
            obstacles(MasterState::NoAddress, Version::VALKEY_81, CandidateReplica::default()),
            []
        );
    }
}
