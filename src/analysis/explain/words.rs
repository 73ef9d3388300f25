//! Sentences that explain facts and mechanisms.

use super::{Loser, LoserWhy, Mechanism};
use engine::base::{Dur, localized, tr};
use engine::redis::rules::{Cluster, DelayMs, RankTie, Rules};
use engine::trace::{Fact, HostId, Names, text::cannot_said};
use support::abbreviated_names;

/// Explains the Redis rule behind an event. Returns `None` if the event needs no explanation.
pub fn why(fact: &Fact) -> Option<&'static str> {
    let text = match fact {
        Fact::Pfail { .. } => localized(
            "A node suspects another when a ping stays unanswered for cluster-node-timeout and it \
             hears nothing else from it. That is only an opinion: nothing changes yet.",
            "PING 在 cluster-node-timeout 内得不到回应，也收不到对方的其他消息，节点就会怀疑对方。\
             这只是它自己的看法，还不会改变什么。",
        ),
        Fact::Reported { .. } => localized(
            "Gossip carries opinions. Only those of masters count as failure reports, with or \
             without slots.",
            "gossip 传递各节点的看法。只有主节点的看法才算故障报告，不论它有没有槽。",
        ),
        Fact::FailQuorum { .. } => localized(
            "It suspects the node itself and, by the reports of the last 2 x cluster-node-timeout, \
             so does a majority of the masters. It tells everybody at once that the node is FAIL.",
            "它自己怀疑该节点，而且根据最近 2 倍 cluster-node-timeout 内的报告，\
             多数主节点也在怀疑。它立即通知所有节点：该节点已是 FAIL。",
        ),
        Fact::FailMessage { .. } => localized(
            "A node believes a FAIL message without a second opinion.",
            "节点收到 FAIL 消息就直接采信，不再求证。",
        ),
        Fact::ElectionScheduled { .. } => localized(
            "Each replica of a failed master waits 500 ms for the news to spread, a random 0 to \
             500 ms so that they do not collide, and 1000 ms for each other replica with newer \
             data.",
            "故障主节点的每个从节点先等 500 ms 让消息传开，再随机等 0 到 500 ms 以免冲突；\
             每有一个数据更新的从节点，再多等 1000 ms。",
        ),
        Fact::RankUpdated { .. } => localized(
            "Replicas of one master tell each other their offsets when they plan an election.",
            "同一主节点的从节点在安排选举时，会互相告知自己的偏移量。",
        ),
        Fact::ElectionStarted { .. } => localized(
            "The delay is over: it starts a new epoch and asks every master for its vote.",
            "等待结束：它开始新的纪元，向每个主节点请求投票。",
        ),
        Fact::VoteGranted { .. } => localized(
            "A master votes once per epoch, only for a replica of a failed master, and for \
             replicas of the same master only once within 2 x cluster-node-timeout. Masters \
             without slots have no vote.",
            "主节点每个纪元只投一票，只投给故障主节点的从节点；对同一主节点的从节点，\
             2 倍 cluster-node-timeout 内只投一次。没有槽的主节点没有投票权。",
        ),
        Fact::ElectionWon { .. } => localized(
            "It has the votes of a majority of all masters with slots, the dead one counted too.",
            "它得到了所有持有槽的主节点中的多数票，故障的那个也计入总数。",
        ),
        Fact::Promoted { .. } => localized(
            "It claims the slots with its new, higher configEpoch, so the others accept the claim.",
            "它用更高的新 configEpoch 声明这些槽，所以其他节点会接受。",
        ),
        Fact::StateChanged { ok: true } => localized(
            "Every slot has an owner that is not FAIL, and a majority of the masters can be \
             reached.",
            "每个槽都有一个不是 FAIL 的主节点，而且连得上多数主节点。",
        ),
        Fact::ManualRequested { .. } => localized(
            "The master pauses writes, so that its replica can catch up.",
            "主节点暂停写入，好让从节点追上。",
        ),
        Fact::ManualReady => localized(
            "No write can be lost now: the replica has all of them.",
            "从节点已有全部写入，不会再丢失。",
        ),
        Fact::CantFailover { .. } => localized(
            "Redis logs this at most every 5 minutes.",
            "Redis 最多每 5 分钟记录一次这条日志。",
        ),
        _ => return None,
    };
    Some(text.get())
}

/// Like [`why`], but accounts for the rules and node timeout (in ms) of the node that recorded the
/// event.
pub(super) fn why_by(fact: &Fact, rules: &Rules, node_timeout: u64) -> Option<String> {
    let cluster = &rules.cluster;
    Some(match fact {
        Fact::Reported { .. } if cluster.only_voters_count => {
            tr!(
                "Gossip carries opinions. Only those of masters with slots count as failure \
                 reports.",
                "gossip 传递各节点的看法。只有持有槽的主节点的看法才算故障报告。"
            )
        }
        Fact::ElectionScheduled { delay_ms: 0, .. } if cluster.best_replica_does_not_wait => {
            tr!(
                "It skips the delay because it has the newest data and all replicas agree that the \
                 master has failed.",
                "它的数据最新，而且所有从节点都认为主节点已故障，所以不必等待。"
            )
        }
        Fact::ElectionScheduled { .. } => why_replicas_wait(cluster, node_timeout),
        Fact::VoteGranted { .. } if !cluster.vote_once_per_two_timeouts => {
            tr!(
                "A master votes once per epoch, and only for a replica of a failed master. Masters \
                 without slots have no vote.",
                "主节点每个纪元只投一票，而且只投给故障主节点的从节点。没有槽的主节点没有投票权。"
            )
        }
        _ => why(fact)?.into(),
    })
}

fn why_replicas_wait(cluster: &Cluster, node_timeout: u64) -> String {
    let DelayMs { fixed, random, per_rank, per_master } = cluster.election_delay_ms(node_timeout);
    let mut text = tr!(
        "Each replica of a failed master waits {fixed} ms for the news to spread, a \
         random 0 to {random} ms so that they do not collide, and {per_rank} ms for each \
         other replica with newer data.",
        "故障主节点的每个从节点先等 {fixed} ms 让消息传开，\
         再随机等 0 到 {random} ms 以免冲突；每有一个数据更新的从节点，\
         再多等 {per_rank} ms。"
    );
    if cluster.rank_tie == RankTie::NodeId {
        text += &tr!(
            " Of those with as much data, the one with the smaller id counts as newer.",
            "数据一样多时，id 较小的算作更新。"
        );
    }
    if cluster.ranks_failed_masters {
        text += &tr!(
            " For each other failed master whose shard has a smaller id it waits \
             {per_master} ms more.",
            "每有一个分片 id 更小的故障主节点，再多等 {per_master} ms。"
        );
    }
    text
}

/// Breaks an election delay down into its components.
pub(super) fn describe_delay(rules: &Rules, node_timeout: u64, delay_ms: i64) -> String {
    if delay_ms == 0 && rules.cluster.best_replica_does_not_wait {
        return tr!(
            "it has the newest data, and all replicas know about the failure",
            "它的数据最新，而且所有从节点都知道这次故障"
        );
    }
    let DelayMs { fixed, random, per_rank, .. } = rules.cluster.election_delay_ms(node_timeout);
    tr!(
        "{fixed}, a random 0 to {random}, and {per_rank} for each replica with newer data",
        "{fixed}，加上 0 到 {random} 的随机值，每有一个数据更新的从节点再加 {per_rank}"
    )
}

impl Mechanism {
    /// Describes the mechanism under the given rules. Pass the rules of the affected nodes.
    pub fn text_by(&self, names: &impl Names, rules: &Rules) -> String {
        let rules = &rules.cluster;
        match self {
            Mechanism::SplitVote { candidates, apart } => tr!(
                "Split vote: {} asked for votes within {}, and none of them got a majority.",
                "选票被瓜分：{} 在 {} 之内先后请求投票，都没有得到多数票。",
                list(candidates, names),
                apart.rounded()
            ),
            Mechanism::Contested { candidates, apart } => tr!(
                "{} asked for votes within {} of each other. One of them reached a majority first.",
                "{} 在 {} 之内先后请求投票，其中一个先得到了多数票。",
                list(candidates, names),
                apart.rounded()
            ),
            // Redis normally waits for at least 4 s before the next attempt. After a shorter wait,
            // a newer epoch must have reset the election.
            Mechanism::Retry { host, waited }
                if rules.newer_epoch_resets_election && *waited < Dur::secs(4) =>
            {
                tr!(
                    "Another master already had this epoch, so {} abandoned the election and \
                     retried after {}.",
                    "另一个主节点已经用了这个纪元，所以 {} 放弃选举，并在 {} 后重试。",
                    names.host(*host),
                    waited.rounded()
                )
            }
            Mechanism::Retry { host, waited } => tr!(
                "{} asked again {} later. After an election without a majority, a replica waits \
                 for 4 x cluster-node-timeout (at least 4 s).",
                "{} 在 {} 后再次请求投票。选举没有得到多数票时，\
                 从节点要等 4 倍 cluster-node-timeout（至少 4 s）。",
                names.host(*host),
                waited.rounded()
            ),
            Mechanism::FailByReplica { host } => tr!(
                "{} is a replica and was the first to see that a majority of the masters agreed. \
                 Replicas count the reports of masters, too, and their FAIL message is believed \
                 like any other.",
                "最先发现多数主节点意见一致的是从节点 {}。从节点同样统计主节点的报告，\
                 它发出的 FAIL 消息也同样被采信。",
                names.host(*host)
            ),
            Mechanism::StateBlip { hosts } => tr!(
                "The cluster recovered, went down again when the missing master was marked FAIL, \
                 and recovered after its failover (seen on {}).",
                "集群先是恢复，在缺席的主节点被标记为 FAIL 后再次不可用，\
                 故障转移之后才重新恢复（见于 {}）。",
                list(hosts, names)
            ),
            Mechanism::CoverageBlip { hosts, longest } => tr!(
                "{} reported cluster_state:fail for {} after the failover. The old master was seen \
                 as a replica before the new one's claim arrived, so nobody owned the slots.",
                "故障转移之后，{} 有 {} 报告 cluster_state:fail：新主节点的声明到达之前，\
                 旧主节点已被看作从节点，这些槽一时无人负责。",
                list(hosts, names),
                longest.rounded()
            ),
            Mechanism::RankUpdated { host, rank, added_ms } => tr!(
                "{} learned while it waited that another replica has newer data: its rank became \
                 {rank}, its delay {added_ms} ms longer.",
                "{} 在等待时得知另一个从节点的数据更新：它的排名变为 {rank}，\
                 要多等 {added_ms} ms。",
                names.host(*host)
            ),
            Mechanism::StaleReplica { host } => tr!(
                "{} did not try: it had been cut off from its master for longer than \
                 cluster-replica-validity-factor x cluster-node-timeout + \
                 repl-ping-replica-period.",
                "{} 没有参选：\
                 它与主节点断开的时间超过了 cluster-replica-validity-factor × \
                 cluster-node-timeout + repl-ping-replica-period。",
                names.host(*host)
            ),
            Mechanism::Migration { host, to } => tr!(
                "{} left its master, which has other replicas, for {}, which had none \
                 (cluster-migration-barrier).",
                "{} 离开了还有其他从节点的主节点，\
                 改为跟随没有从节点的 {}（cluster-migration-barrier）。",
                names.host(*host),
                names.host(*to)
            ),
            Mechanism::DelayedAck { late, of, longest } => tr!(
                "Nagle's algorithm held back the new master's announcement for up to {}, on its \
                 way to {} of {of} nodes.",
                "Nagle 算法使新主节点的通告最多延迟了 {}，{of} 个节点中有 {} 个受到影响。",
                longest.rounded(),
                late.len()
            ),
        }
    }

    /// Returns whether the mechanism delays a failover by seconds.
    pub(super) fn is_costly(&self) -> bool {
        matches!(self, Mechanism::SplitVote { .. } | Mechanism::Retry { .. })
    }
}

impl Loser {
    /// Describes why the replica did not become the new master.
    pub fn text(&self, names: &impl Names) -> String {
        let why = self.why.text();
        tr!("{} did not win: {why}", "{} 没有当选：{why}", names.host(self.host))
    }
}

impl LoserWhy {
    pub fn text(&self) -> String {
        let text = match self {
            LoserWhy::TooLate => localized(
                "it was still waiting when another replica won",
                "它的选举还没开始，别的从节点已经当选",
            ),
            LoserWhy::TooFewVotes { granted, needed, denied } => {
                return tr!(
                    "it needed {needed} votes, got {granted}, and was refused {denied}",
                    "需要 {needed} 票，得到 {granted} 票，{denied} 票被拒绝"
                );
            }
            LoserWhy::Refused(why) => cannot_said(*why),
            LoserWhy::NeverPlanned => localized(
                "it learned of the winner before it planned an election",
                "它还没安排选举，就得知已有当选者",
            ),
            LoserWhy::Unfinished => {
                localized("its election is still to come", "它的选举还没有开始")
            }
        };
        text.get().to_string()
    }
}

fn list(hosts: &[HostId], names: &impl Names) -> String {
    abbreviated_names(&hosts.iter().map(|h| names.host(*h)).collect::<Vec<_>>())
}

#[cfg(test)]
mod tests {
    use super::*;
    use engine::redis::rules::Version;
    use engine::trace::NodeId;

    #[test]
    fn explains_elections_with_the_rules_of_the_version() {
        let planned =
            |delay_ms| Fact::ElectionScheduled { delay_ms, rank: 0, offset: 9, shard_rank: 0 };
        let vote = Fact::VoteGranted { to: NodeId(1), epoch: 7 };
        let why_in =
            |fact: &Fact, version| why_by(fact, &Rules::of(version), 3000).expect("a reason");
        for fact in [&planned(700), &vote] {
            assert_eq!(Some(&*why_in(fact, Version::REDIS_74)), why(fact));
        }
        assert!(why_in(&planned(150), Version::VALKEY_90).contains("waits 100 ms for the news"));
        assert!(why_in(&planned(0), Version::VALKEY_91).starts_with("It skips the delay"));
        assert!(!why_in(&vote, Version::VALKEY_81).contains("2 x cluster-node-timeout"));
    }
}
