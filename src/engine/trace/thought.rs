//! The reasons behind a sentinel's decisions. Real sentinels do not log them, but they are needed
//! to explain failovers.

use std::sync::Arc;

use serde::Serialize;

use super::sentinel::{Place, Subject, sentinel_name};
use super::text::{Names, Topic, sentences};
use crate::base::{Localized, localized, tr};

/// Why a sentinel considers an instance down.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum DownWhy {
    /// No valid reply for longer than down-after-milliseconds.
    Silent,
    /// The instance is monitored as a master but reports itself as a replica.
    SaysReplica,
    /// The master restarted, and has not replied PONG to a PING within
    /// master-reboot-down-after-period.
    Rebooted,
}

/// Another sentinel's report that the master is down.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Opinion {
    /// The id of the sentinel that made the report.
    pub of: Arc<str>,
    pub age_ms: i64,
    /// The address that the sentinel reported as down.
    pub about: Place,
}

/// Why a replica cannot be promoted. redis: sentinelSelectSlave @7.0.15
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Unfit {
    Down,
    Disconnected,
    Silent,
    PriorityZero,
    OldInfo,
    LinkDownTooLong,
}

impl Unfit {
    pub fn text(self) -> &'static str {
        self.reason().get()
    }

    fn reason(self) -> Localized {
        match self {
            Unfit::Down => localized("it counts as down", "它被认为已下线"),
            Unfit::Disconnected => localized("no connection to it is open", "与它的连接已断开"),
            Unfit::Silent => {
                localized("it has not answered a PING for 5 s", "它已有 5 s 没有回应 PING")
            }
            Unfit::PriorityZero => {
                localized("its replica-priority is 0", "它的 replica-priority 是 0")
            }
            Unfit::OldInfo => localized("its last INFO is too old", "它上一次的 INFO 太旧"),
            Unfit::LinkDownTooLong => {
                localized("it was cut off from its master for too long", "它与主节点断开太久")
            }
        }
    }
}

/// A replica's state at the time the sentinel selects one for promotion.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Eligible {
    pub at: Place,
    pub priority: i64,
    pub offset: u64,
    /// The first digits of the replica's run id, if known.
    pub runid: Arc<str>,
    pub unfit: Option<Unfit>,
}

/// The reasoning behind one of a sentinel's decisions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum SentinelThought {
    /// The instance is now considered down, because the condition `why` has held for longer than
    /// `limit_ms`.
    Down { about: Subject, for_ms: i64, limit_ms: i64, why: DownWhy },
    /// The other sentinels' reports that the master is down. Together with this sentinel's own
    /// opinion, they meet the quorum.
    Opinions { group: Arc<str>, yes: Vec<Opinion> },
    /// The sentinel is requesting votes, and needs `needed` out of `voters`. The election times out
    /// after `start_in_ms` (a random delay) plus `election_ms`.
    Candidate {
        group: Arc<str>,
        epoch: u64,
        voters: u32,
        needed: u32,
        start_in_ms: i64,
        election_ms: i64,
    },
    /// The sentinel was asked for its vote but had already voted.
    VoteKept {
        group: Arc<str>,
        by: Arc<str>,
        epoch: u64,
        given: Option<Arc<str>>,
        given_epoch: u64,
    },
    /// The sentinel voted for another sentinel, so it will not start a failover of its own for `ms`
    /// milliseconds.
    HoldsBack { group: Arc<str>, ms: i64 },
    /// The candidate replicas that the sentinel considered for promotion.
    Choice { group: Arc<str>, replicas: Vec<Eligible> },
}

impl SentinelThought {
    pub fn topic(&self) -> Topic {
        match self {
            SentinelThought::Down { .. } | SentinelThought::Opinions { .. } => Topic::Detection,
            SentinelThought::Choice { .. } => Topic::Role,
            _ => Topic::Election,
        }
    }
}

impl DownWhy {
    fn text(self) -> Localized {
        match self {
            DownWhy::Silent => localized("has not answered", "没有响应"),
            DownWhy::SaysReplica => localized("has said it is a replica", "自称是从节点"),
            DownWhy::Rebooted => {
                localized("has been restarted and not answered", "重启过，没有响应")
            }
        }
    }
}

/// Lists the sentinels that agree that the master is down.
fn list_opinions(all: &[Opinion], names: &dyn Names) -> String {
    let describe = |Opinion { of, age_ms, about }: &Opinion| {
        let sentinel = sentinel_name(of, names);
        tr!(
            "{sentinel} said so about {about} {age_ms} ms ago",
            "{sentinel} 在 {age_ms} ms 前说过 {about} 已下线"
        )
    };
    let all: Vec<String> = all.iter().map(describe).collect();
    let nobody = localized("nobody else", "没有其他哨兵").get();
    if all.is_empty() { nobody.into() } else { all.join(localized(", ", "，").get()) }
}

sentences! { SentinelThought, names;
    Down { about, for_ms, limit_ms, why } =>
        "{address} {behaviour} for {for_ms} ms: more than {limit_ms}",
        "{address} {behaviour}，已 {for_ms} ms：超过 {limit_ms}"
        [address = about.at, behaviour = why.text().get()];
    Opinions { group, yes } =>
        "counts who sees {group} as down: itself, {others}",
        "统计认为 {group} 已下线的哨兵：自己，{others}" [others = list_opinions(yes, names)];
    Candidate { group, epoch, voters, needed, .. } =>
        "wants to lead the failover of {group} in epoch {epoch}: needs {needed} of {voters} votes",
        "想在纪元 {epoch} 负责 {group} 的故障转移：需要 {voters} 票中的 {needed} 票";
    VoteKept { by, epoch, given: Some(id), given_epoch, .. } =>
        "does not vote for {by} in epoch {epoch}: it voted for {sentinel} in epoch {given_epoch}",
        "在纪元 {epoch} 不投票给 {by}：它在纪元 {given_epoch} 已投票给 {sentinel}"
        [by = sentinel_name(by, names), sentinel = sentinel_name(id, names)];
    VoteKept { by, epoch, .. } =>
        "does not vote for {by} in epoch {epoch}", "在纪元 {epoch} 不投票给 {by}"
        [by = sentinel_name(by, names)];
    HoldsBack { group, ms } =>
        "will not start a failover of {group} itself for {ms} ms",
        "{ms} ms 之内不会自己发起 {group} 的故障转移";
    Choice { group, replicas } =>
        "finds {suitable} of {all} replicas of {group} suitable",
        "{group} 的 {all} 个从节点中有 {suitable} 个合格"
        [suitable = replicas.iter().filter(|r| r.unfit.is_none()).count(), all = replicas.len()];
}
