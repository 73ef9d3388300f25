//! What to watch for in each step of a failover.

use crate::player::stage::{Scene, Situation};
use engine::base::{Dur, localized};

impl Scene<'_> {
    pub(super) fn what_to_watch(&self) -> Option<String> {
        let hint = match self.situation() {
            Situation::Silent(_) if self.is_cluster() => localized(
                "Watch the others wait for a reply, until cluster-node-timeout runs out.",
                "注意看：其他节点在等它响应，直到 cluster-node-timeout 用完。",
            ),
            Situation::Silent(_) => localized(
                "Watch the sentinels wait for a reply, until down-after-milliseconds runs out.",
                "注意看：哨兵在等它响应，直到 down-after-milliseconds 用完。",
            ),
            Situation::Suspected(_) if self.is_cluster() => localized(
                "Watch the suspicion spread, until most masters share it.",
                "注意看：要有多数主节点都怀疑它才行。",
            ),
            Situation::Suspected(_) => localized(
                "Watch the sentinels compare notes, until a quorum agrees.",
                "注意看：哨兵们互相询问，直到凑够法定人数。",
            ),
            Situation::Failed(master) if self.is_back(master) => localized(
                "Watch whether that verdict is lifted before a replica takes over.",
                "注意看：是这个判定先撤销，还是从节点先接管。",
            ),
            Situation::Failed(_) if self.is_cluster() => localized(
                "Watch its replica wait a moment before it asks for votes.",
                "注意看：从节点要等片刻才请求投票。",
            ),
            Situation::Voting { .. } if self.is_cluster() && self.is_decided_soon() => localized(
                "Watch in slow motion: this really takes milliseconds.",
                "注意看：这是慢动作，实际只要几毫秒。",
            ),
            Situation::Voting { .. } => {
                localized("Watch for a majority.", "注意看：票数必须过半。")
            }
            Situation::Promoting { .. } => localized(
                "Watch it pick a replica, promote it, and announce it.",
                "注意看：它要挑一个从节点，提升它，再通告出去。",
            ),
            Situation::Won { .. } => {
                localized("Watch the clients find it.", "注意看：客户端还要找到它。")
            }
            _ => return None,
        };
        Some(hint.get().into())
    }

    /// Whether the election that is under way is won within a second.
    fn is_decided_soon(&self) -> bool {
        let promotion = self.story().and_then(|story| story.attempt.promotion);
        let asked = promotion.and_then(|it| it.milestones.asked).filter(|at| *at <= self.now());
        promotion.zip(asked).is_some_and(|(it, asked)| it.at < asked + Dur::secs(1))
    }
}
