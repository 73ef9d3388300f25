//! Why the master that a draft kills will not be replaced.

use super::Draft;
use crate::base::tr;
use crate::support::report::counted;

pub(super) enum FailoverObstacle {
    NoReplica,
    TooFewMasters,
    NoSentinels,
    UnreachableQuorum { quorum: i64, sentinels: usize },
}

impl FailoverObstacle {
    pub fn of(draft: &Draft) -> Option<FailoverObstacle> {
        if draft.replicas == 0 && !draft.extra_replicas.contains(&0) {
            return Some(Self::NoReplica);
        }
        match (draft.masters, &draft.sentinels) {
            (Some(..3), _) => Some(Self::TooFewMasters),
            (None, None) => Some(Self::NoSentinels),
            (_, Some(sentinels)) if sentinels.monitor.quorum > sentinels.count as i64 => {
                let quorum = sentinels.monitor.quorum;
                Some(Self::UnreachableQuorum { quorum, sentinels: sentinels.count })
            }
            _ => None,
        }
    }

    pub fn describe(self) -> String {
        match self {
            Self::NoReplica => {
                tr!("n1 has no replica, so nothing can replace it", "n1 没有从节点，无法被接替")
            }
            Self::TooFewMasters => tr!(
                "a failover needs a majority of the masters, so a cluster needs at least 3",
                "故障转移需要过半数的主节点同意，所以集群至少要有 3 个主节点"
            ),
            Self::NoSentinels => tr!(
                "there are no sentinels, so no replica will replace n1",
                "没有哨兵，所以不会有从节点接替 n1"
            ),
            Self::UnreachableQuorum { quorum, sentinels } => {
                let all = counted(sentinels, "sentinel", "个哨兵");
                tr!(
                    "{all} cannot reach a quorum of {quorum}, so n1 will not be replaced",
                    "{all}达不到 quorum {quorum}，所以 n1 不会被接替"
                )
            }
        }
    }
}
