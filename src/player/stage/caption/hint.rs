//! What to watch for in each step of a failover.

use crate::base::{Dur, Id, tr};
use crate::player::stage::{Scene, Situation};
use crate::player::text::about;
use crate::redis::bus::failover::Election;
use crate::trace::HostId;

#[derive(Clone, Copy)]
enum WatchHint {
    NodeTimeout(Dur),
    DownAfter,
    Majority,
    Quorum,
    ElectionDelay,
    ElectionDelayWhileAllRefuse,
    SlowMotion,
    ClientsFindMaster,
}

impl Scene<'_> {
    pub(super) fn what_to_watch(&self) -> Option<String> {
        self.hint().map(|hint| self.describe_hint(hint))
    }

    fn hint(&self) -> Option<WatchHint> {
        Some(match self.situation() {
            Situation::Silent(victim) if self.is_cluster() => {
                let timeout_ms = self.world.plan.nodes[victim].conf.cluster_node_timeout;
                WatchHint::NodeTimeout(Dur::ms(timeout_ms))
            }
            Situation::Silent(_) => WatchHint::DownAfter,
            Situation::Suspected(_) if self.is_cluster() => WatchHint::Majority,
            Situation::Suspected(_) => WatchHint::Quorum,
            Situation::Failed(master) if !self.has_scheduled_election(master) => return None,
            Situation::Failed(_) if self.all_masters_refuse() => {
                WatchHint::ElectionDelayWhileAllRefuse
            }
            Situation::Failed(_) => WatchHint::ElectionDelay,
            Situation::Voting { .. } if self.vote_in_progress().is_some() => WatchHint::SlowMotion,
            Situation::Won { .. } if self.service.cut_pairs.is_empty() => {
                WatchHint::ClientsFindMaster
            }
            _ => return None,
        })
    }

    /// Returns the state of the election of each running replica of a cluster's master.
    fn elections(&self, master: usize) -> impl Iterator<Item = &Election> {
        let nodes = self.shard_of(master).into_iter().flat_map(|shard| shard.nodes.iter().copied());
        let replicas = nodes.filter(move |&node| node != master && self.is_responsive(node));
        replicas.filter_map(|node| Some(&self.world.bus(HostId::new(node))?.election))
    }

    fn has_scheduled_election(&self, master: usize) -> bool {
        self.elections(master).any(|election| election.time.is_some() && !election.sent)
    }

    fn all_masters_refuse(&self) -> bool {
        self.voting_nodes()
            .into_iter()
            .all(|node| !self.is_responsive(node) || self.is_refusing(node))
    }

    fn describe_hint(&self, hint: WatchHint) -> String {
        match hint {
            WatchHint::NodeTimeout(timeout) => {
                let timeout = about(timeout);
                tr!(
                    self.lang,
                    "Watch: the others wait {timeout} for a reply to their PING \
                     (cluster-node-timeout).",
                    "注意看：其他节点发出 PING，等满 {timeout} \
                     才会怀疑它（cluster-node-timeout）。"
                )
            }
            WatchHint::DownAfter => tr!(
                self.lang,
                "Watch: each sentinel waits for a reply to its PING (down-after-milliseconds).",
                "注意看：每个哨兵都在等 PING 的响应（down-after-milliseconds）。"
            ),
            WatchHint::Majority => tr!(
                self.lang,
                "Watch: a majority of the masters must agree.",
                "注意看：多数主节点要达成一致。"
            ),
            WatchHint::Quorum => tr!(
                self.lang,
                "Watch: as many sentinels as the quorum must agree.",
                "注意看：认为它下线的哨兵数要达到 quorum。"
            ),
            WatchHint::ElectionDelay => tr!(
                self.lang,
                "Watch: a replica waits a moment before it asks for votes.",
                "注意看：从节点要等片刻才请求投票。"
            ),
            WatchHint::ElectionDelayWhileAllRefuse => tr!(
                self.lang,
                "Watch: all masters refuse writes, while a replica waits to ask for votes.",
                "注意看：所有主节点都拒绝写入，而从节点要等片刻才请求投票。"
            ),
            WatchHint::SlowMotion => tr!(
                self.lang,
                "Time runs slowly now, because the votes take about a millisecond.",
                "现在放慢了时间，因为投票只要大约一毫秒。"
            ),
            WatchHint::ClientsFindMaster => tr!(
                self.lang,
                "Watch: the clients have to find the new master.",
                "注意看：客户端还得找到新的主节点。"
            ),
        }
    }
}
