//! Sentences that explain facts and mechanisms.

use super::{Loser, LoserWhy, Mechanism};
use crate::base::{Dur, Lang, listed, localized};
use crate::redis::rules::{DelayMs, RankTie, Rules};
use crate::trace::{Fact, HostId, Names, text::cannot_said};

/// Explains the Redis rule behind an event. Returns `None` if the event needs no explanation.
pub fn why(fact: &Fact) -> Option<&'static str> {
    Some(match fact {
        Fact::Pfail { .. } => {
            "A node suspects another when a ping stays unanswered for cluster-node-timeout and it \
             hears nothing else from it. That is only an opinion: nothing changes yet."
        }
        Fact::Reported { .. } => {
            "Gossip carries opinions. Only those of masters count as failure reports, with or \
             without slots."
        }
        Fact::FailQuorum { .. } => {
            "It suspects the node itself and, by the reports of the last 2 x cluster-node-timeout, \
             so does a majority of the masters. It tells everybody at once that the node is FAIL."
        }
        Fact::FailMessage { .. } => "A node believes a FAIL message without a second opinion.",
        Fact::ElectionScheduled { .. } => {
            "Each replica of a failed master waits 500 ms for the news to spread, a random 0 to \
             500 ms so that they do not collide, and 1000 ms for each other replica with newer \
             data."
        }
        Fact::RankUpdated { .. } => {
            "Replicas of one master tell each other their offsets when they plan an election."
        }
        Fact::ElectionStarted { .. } => {
            "The delay is over: it starts a new epoch and asks every master for its vote."
        }
        Fact::VoteGranted { .. } => {
            "A master votes once per epoch, only for a replica of a failed master, and for \
             replicas of the same master only once within 2 x cluster-node-timeout. Masters \
             without slots have no vote."
        }
        Fact::ElectionWon { .. } => {
            "It has the votes of a majority of all masters with slots, the dead one counted too."
        }
        Fact::Promoted { .. } => {
            "It claims the slots with its new, higher configEpoch, so the others accept the claim."
        }
        Fact::StateChanged { ok: true } => {
            "Every slot has an owner that is not FAIL, and a majority of the masters can be \
             reached."
        }
        Fact::ManualRequested { .. } => {
            "The master pauses writes, so that its replica can catch up."
        }
        Fact::ManualReady => "No write can be lost now: the replica has all of them.",
        Fact::CantFailover { .. } => "Redis logs this at most every 5 minutes.",
        _ => return None,
    })
}

/// Like [`why`], but accounts for the rules and node timeout (in ms) of the node that recorded the
/// event.
pub fn why_by(fact: &Fact, rules: &Rules, node_timeout: u64) -> Option<String> {
    let cluster = &rules.cluster;
    Some(match fact {
        Fact::Reported { .. } if cluster.only_voters_count => {
            "Gossip carries opinions. Only those of masters with slots count as failure reports."
                .into()
        }
        Fact::ElectionScheduled { delay_ms: 0, .. } if cluster.best_replica_does_not_wait => {
            "It waits for nobody: it has the newest data, and each replica of its master has said \
             that the master is FAIL, or somebody asked for the failover."
                .into()
        }
        Fact::ElectionScheduled { .. } => {
            let DelayMs { fixed, random, per_rank, per_master } =
                cluster.election_delay_ms(node_timeout);
            let mut text = format!(
                "Each replica of a failed master waits {fixed} ms for the news to spread, a \
                 random 0 to {random} ms so that they do not collide, and {per_rank} ms for each \
                 other replica with newer data."
            );
            if cluster.rank_tie == RankTie::NodeId {
                text += " Of those with as much data, the one with the smaller id counts as newer.";
            }
            if cluster.ranks_failed_masters {
                text += &format!(
                    " For each other failed master whose shard has a smaller id it waits \
                     {per_master} ms more."
                );
            }
            text
        }
        Fact::VoteGranted { .. } if !cluster.vote_once_per_two_timeouts => {
            "A master votes once per epoch, and only for a replica of a failed master. Masters \
             without slots have no vote."
                .into()
        }
        _ => why(fact)?.into(),
    })
}

/// Breaks an election delay down into its components.
pub(super) fn delay(rules: &Rules, node_timeout: u64, delay_ms: i64, lang: Lang) -> String {
    if delay_ms == 0 && rules.cluster.best_replica_does_not_wait {
        let text = localized(
            "it has the newest data, and all replicas know about the failure",
            "它的数据最新，而且所有从节点都知道这次故障",
        );
        return text.get(lang).into();
    }
    let DelayMs { fixed, random, per_rank, .. } = rules.cluster.election_delay_ms(node_timeout);
    localized(
        "{0}, a random 0 to {1}, and {2} for each replica with newer data",
        "{0}，加上 0 到 {1} 的随机值，每有一个数据更新的从节点再加 {2}",
    )
    .with(lang, &[&fixed, &random, &per_rank])
}

fn list(hosts: &[HostId], names: &impl Names) -> String {
    let all: Vec<&str> = hosts.iter().map(|h| names.host(*h)).collect();
    if all.is_empty() { "nobody".into() } else { listed(&all) }
}

impl Mechanism {
    /// Describes the mechanism, assuming Redis 7.0 behaviour.
    pub fn text(&self, names: &impl Names) -> String {
        self.text_by(names, &Rules::default())
    }

    /// Describes the mechanism under the given rules. Pass the rules of the affected nodes.
    pub fn text_by(&self, names: &impl Names, rules: &Rules) -> String {
        let rules = &rules.cluster;
        match self {
            Mechanism::SplitVote { candidates, apart } => format!(
                "{} asked for votes within {apart} of each other. A master votes once per \
                 epoch{}, so the votes were split and nobody had a majority.",
                list(candidates, names),
                if rules.vote_once_per_two_timeouts { " and once per failed master" } else { "" }
            ),
            Mechanism::Contested { candidates, apart } => format!(
                "{} asked for votes within {apart} of each other. One of them reached a majority \
                 first.",
                list(candidates, names)
            ),
            // Redis normally waits for at least 4 s before the next attempt. After a shorter wait,
            // a newer epoch must have reset the election.
            Mechanism::Retry { host, waited }
                if rules.newer_epoch_resets_election && waited.0 < 4_000_000 =>
            {
                format!(
                    "{} asked again {} after its first attempt: another master showed an epoch as \
                     new as that of the election, which was void then, and the next one could \
                     begin at once.",
                    names.host(*host),
                    Dur::ms(waited.0 / 1000)
                )
            }
            Mechanism::Retry { host, waited } => format!(
                "{} asked again {} after its first attempt: an attempt without a majority is \
                 given up after 2 x cluster-node-timeout (at least 2 s), and the next one is \
                 planned after 4 x (at least 4 s).",
                names.host(*host),
                Dur::ms(waited.0 / 1000)
            ),
            Mechanism::FailByReplica { host } => format!(
                "{} is a replica and was the first to see that a majority of the masters agreed. \
                 Replicas count the reports of masters, too, and their FAIL message is believed \
                 like any other.",
                names.host(*host)
            ),
            Mechanism::StateBlip { hosts } => format!(
                "{} said ok, then fail again, then ok. A majority of masters is back: ok. Then a \
                 master that is still away becomes FAIL and its slots are uncovered: fail. Then \
                 its replica takes over: ok.",
                list(hosts, names)
            ),
            Mechanism::CoverageBlip { hosts, longest } => format!(
                "{} said fail for {longest} after the failover: they saw the old owner as a \
                 replica before the new owner's claim arrived, so for that moment nobody owned \
                 the slots.",
                list(hosts, names)
            ),
            Mechanism::RankUpdated { host, rank, added_ms } => format!(
                "{} learned while it waited that another replica has newer data: its rank became \
                 {rank}, its delay {added_ms} ms longer.",
                names.host(*host)
            ),
            Mechanism::StaleReplica { host } => format!(
                "{} did not try: it had been cut off from its master for longer than \
                 cluster-replica-validity-factor x cluster-node-timeout + \
                 repl-ping-replica-period.",
                names.host(*host)
            ),
            Mechanism::Migration { host, to } => format!(
                "{} left its master, which has other replicas, for {}, which had none \
                 (cluster-migration-barrier).",
                names.host(*host),
                names.host(*to)
            ),
            Mechanism::DelayedAck { late, of, longest } => format!(
                "{} of {of} nodes ({}) learned of the new master up to {longest} after it had \
                 won. Its packet to them waited for the acknowledgement of the one before: bus \
                 connections use Nagle's algorithm, and the receiver's kernel delays \
                 acknowledgements by 40 ms.",
                late.len(),
                list(late, names)
            ),
        }
    }
}

impl Loser {
    /// Describes why the replica did not become the new master.
    pub fn text(&self, names: &impl Names) -> String {
        format!("{} did not win: {}", names.host(self.host), self.why.text(Lang::En))
    }
}

impl LoserWhy {
    pub fn text(&self, lang: Lang) -> String {
        let text = match self {
            LoserWhy::TooLate => localized(
                "another one won before its election was due",
                "它的选举还没开始，别的从节点已经当选",
            ),
            LoserWhy::TooFewVotes { granted, needed, denied } => {
                let votes = localized(
                    "{0} of {1} votes needed, {2} refused",
                    "需要 {1} 票，得到 {0} 票，{2} 票被拒绝",
                );
                return votes.with(lang, &[granted, needed, denied]);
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
        text.get(lang).to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::redis::rules::Version;
    use crate::trace::NodeId;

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
        assert!(why_in(&planned(0), Version::VALKEY_91).starts_with("It waits for nobody"));
        assert!(!why_in(&vote, Version::VALKEY_81).contains("2 x cluster-node-timeout"));
    }
}
