//! Describes trace events in words. [`log_line`] returns the line that Redis logs for an event, and
//! [`headline`] a sentence for the user. The texts are in `table`.
//!
//! `log` combines the lines into a complete log file, with the lines that Redis prints around them.

use super::client_error::write_error;
use super::{CantFailover, DenyReason, Fact, HostId, LogLevel, NodeId};
use crate::base::Address;
use crate::base::{Lang, Localized, Release, localized, tr};

/// Describes each variant of an enum in words: `Pattern => "sentence", "句子" [name = value];`
/// The sentences can name the pattern's fields, as in `format!`.
macro_rules! sentences {
    ($of:ident $(, $names:ident)?; $(
        $pattern:pat => $en:literal, $zh:literal $([$($name:ident = $value:expr),*])?;
    )*) => {
        #[allow(unused_variables)]
        impl $of {
            pub(super) fn localized(&self, $($names: &dyn Names)?) -> String {
                use $of::*;
                match self {
                    $($pattern => tr!($en, $zh $($(, $name = $value)*)?),)*
                }
            }
        }
    };
}
pub(super) use sentences;

/// Resolves node and host ids to names. Implemented by a run's registry.
pub trait Names {
    /// Returns the node id as 40 hex digits.
    fn node_hex(&self, node: NodeId) -> String;
    /// Returns the name of the node's host, or the first digits of the node id.
    fn nick(&self, node: NodeId) -> String;
    fn host(&self, host: HostId) -> &str;
    /// Returns the host that runs the node with this id.
    fn owner(&self, node: NodeId) -> Option<HostId>;
    /// Looks up a host's name by its node id, given as 40 hex digits.
    fn called_by(&self, _id: &str) -> Option<String> {
        None
    }

    /// Looks up a node by its id, given as 40 hex digits.
    fn node_of(&self, _id: &str) -> Option<NodeId> {
        None
    }

    /// Returns the id of the node's shard, for versions that have shard ids.
    fn shard_hex(&self, _node: NodeId) -> Option<String> {
        None
    }

    fn ip(&self, _host: HostId) -> Option<Address> {
        None
    }

    /// Returns the server version of the process.
    fn release(&self, _host: HostId, _pid: u32) -> Release {
        Release::default()
    }

    /// Returns the name of the node's host, or the full node id if the host is unknown.
    fn called(&self, node: NodeId) -> String {
        self.owner(node).map_or_else(|| self.node_hex(node), |h| self.host(h).to_string())
    }
}

/// The topic of a fact, for colours and filters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Topic {
    /// Actions on the deployment: faults, steps, commands.
    Action,
    /// Suspicion and failure: PFAIL, reports, FAIL.
    Detection,
    /// Elections and votes.
    Election,
    /// Masters, replicas, slots, epochs.
    Role,
    /// Changes of `cluster_state`.
    State,
    /// Processes, links and membership.
    Process,
    Replication,
    /// Clients and tools.
    Client,
}

impl Topic {
    pub const ALL: [Topic; 8] = [
        Topic::Action,
        Topic::Detection,
        Topic::Election,
        Topic::Role,
        Topic::State,
        Topic::Replication,
        Topic::Process,
        Topic::Client,
    ];

    /// Returns an ASCII character that identifies the topic in monochrome output.
    pub fn mark(self) -> char {
        match self {
            Topic::Action => '!',
            Topic::Detection => '?',
            Topic::Election => '+',
            Topic::Role => '@',
            Topic::State => '=',
            Topic::Process => '.',
            Topic::Replication => '~',
            Topic::Client => '>',
        }
    }

    pub fn name(self) -> &'static str {
        match self {
            Topic::Action => "fault or step",
            Topic::Detection => "failure detection",
            Topic::Election => "election",
            Topic::Role => "roles and slots",
            Topic::State => "cluster state",
            Topic::Process => "process or link",
            Topic::Replication => "replication",
            Topic::Client => "client",
        }
    }

    pub fn of(fact: &Fact) -> Topic {
        fact.topic()
    }
}

/// Packet type names, indexed by type number. redis: cluster.c clusterGetMessageTypeString @7.0.15
pub const PACKET_KINDS: [&str; 11] = [
    "ping",
    "pong",
    "meet",
    "fail",
    "publish",
    "auth-req",
    "auth-ack",
    "update",
    "mfstart",
    "module",
    "publishshard",
];

/// Returns a packet type's name as shown in CLUSTER INFO. Also covers `auth-nack`, which exists
/// only since Valkey 9.2.
pub fn packet_kind(kind: u16) -> &'static str {
    PACKET_KINDS.iter().chain(&["auth-nack"]).nth(kind.into()).unwrap_or(&"unknown")
}

/// Returns the level and text of Redis's log line, or `None` if Redis logs nothing. If Redis logs
/// several lines, this is the main one, and `log` adds the others.
pub fn log_line(fact: &Fact, names: &impl Names) -> Option<(LogLevel, String)> {
    fact.logged(names)
}

/// Returns a short description of the fact, phrased to follow the host's name, as in "n3 votes for
/// n5 in epoch 7". Facts without a host (`HostId(u32::MAX)`) get a complete sentence.
pub fn headline(fact: &Fact, names: &impl Names) -> String {
    Lang::En.scope(|| fact.localized(names))
}

/// Like [`headline`], in the current language.
pub fn localized_headline(fact: &Fact, names: &impl Names) -> String {
    fact.localized(names)
}

/// Like [`localized_headline`], for a deployment without a cluster, whose writes have no slots.
pub fn headline_without_slots(fact: &Fact, names: &impl Names) -> String {
    match fact {
        Fact::WriteAccepted { by: HostId::NONE, .. } => tr!("accepts a write", "接受写入"),
        Fact::WriteAccepted { .. } => tr!("can write", "写入成功"),
        Fact::WriteRefused { by: HostId::NONE, error, .. } => {
            tr!("refuses a write: {error}", "拒绝写入：{error}")
        }
        Fact::WriteRefused { error, .. } => {
            let error = write_error(error);
            tr!("cannot write: {error}", "写入失败：{error}")
        }
        _ => localized_headline(fact, names),
    }
}

/// redis: clusterSendFailoverAuthIfNeeded @7.0.15
pub(super) fn deny_reason_log(why: &DenyReason) -> String {
    match why {
        DenyReason::OldEpoch { requested, current } => {
            format!("reqEpoch ({requested}) < curEpoch({current})")
        }
        DenyReason::AlreadyVoted { epoch } => format!("already voted for epoch {epoch}"),
        DenyReason::IsMaster => "it is a master node".into(),
        DenyReason::UnknownMaster => "I don't know its master".into(),
        DenyReason::MasterIsUp => "its master is up".into(),
        DenyReason::VotedRecently { wait_ms } => {
            format!("can't vote about this master before {wait_ms} milliseconds")
        }
        DenyReason::SlotEpoch { slot, epoch, requested } => {
            format!("slot {slot} epoch ({epoch}) > reqEpoch ({requested})")
        }
        DenyReason::JustStarted => "it is not safe to vote in this moment".into(),
    }
}

/// redis: cluster.c clusterLogCantFailover @7.0.15
pub(super) fn cant_failover_log(why: CantFailover) -> &'static str {
    match why {
        CantFailover::DataAge => {
            "Disconnected from master for longer than allowed. Please check the \
             'cluster-replica-validity-factor' configuration option."
        }
        CantFailover::WaitingDelay => "Waiting the delay before I can start a new failover.",
        CantFailover::Expired => "Failover attempt expired.",
        CantFailover::WaitingVotes => "Waiting for votes, but majority still not reached.",
    }
}

/// Describes why a vote was refused.
pub fn denied(why: &DenyReason) -> String {
    why.localized()
}

sentences! { DenyReason;
    OldEpoch { requested, current } =>
        "the request is for epoch {requested}, and epoch {current} has begun",
        "请求的是纪元 {requested}，而纪元 {current} 已经开始";
    AlreadyVoted { epoch } =>
        "it has already voted in epoch {epoch}", "它在纪元 {epoch} 已经投过票";
    IsMaster => "the candidate is a master", "候选者是主节点";
    UnknownMaster => "it does not know the candidate's master", "它不认识候选者的主节点";
    MasterIsUp => "it does not see the candidate's master as FAIL", "它不认为候选者的主节点已下线（FAIL）";
    VotedRecently { wait_ms } =>
        "it voted for a replica of this master not long ago and will not vote again for \
         {wait_ms} ms",
        "它不久前为同一主节点的从节点投过票，{wait_ms} ms 之内不再投";
    SlotEpoch { slot, epoch, requested } =>
        "slot {slot} is served under configEpoch {epoch}, newer than the candidate's {requested}",
        "槽 {slot} 的 configEpoch 是 {epoch}，比候选者的 {requested} 新";
    JustStarted => "it was started a moment ago", "它刚刚启动，暂时不投票";
}

/// Describes why a replica cannot fail over.
pub fn cannot_said(why: CantFailover) -> Localized {
    match why {
        CantFailover::DataAge => localized(
            "its data is too old: it has not been in sync since its start, or for longer than \
             cluster-replica-validity-factor allows",
            "数据太旧：启动后还没有同步过，或断开的时间超过了 cluster-replica-validity-factor 的限度",
        ),
        CantFailover::WaitingDelay => {
            localized("its election delay is not over", "选举前的等待时间还没有过")
        }
        CantFailover::Expired => localized("its attempt has expired", "这次尝试已过期"),
        CantFailover::WaitingVotes => {
            localized("a majority of votes is still missing", "还没有得到多数票")
        }
    }
}

/// Returns the first line of a reply, shortened if necessary.
pub(super) fn first_line(text: &str) -> String {
    const MAX_CHARS: usize = 60;
    let line = text.lines().next().unwrap_or("");
    let cut: String = line.chars().take(MAX_CHARS).collect();
    if cut.len() < text.trim_end().len() { format!("{cut}...") } else { cut }
}

pub(super) fn short_id(names: &dyn Names, node: NodeId) -> String {
    names.node_hex(node).chars().take(8).collect()
}
