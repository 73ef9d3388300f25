//! The event names that scenarios use in expectations and steps. Each name matches one kind of fact
//! in the trace.

use std::fmt;

use self::About::{Address, Host, Nobody, Node};
use super::sentinel::{Kind, Place, SentinelEvent};
use super::{EpochCause, Fact, HostId, NodeId};
use crate::base::{Localized, localized, tr};

/// A kind of event.
pub struct Happening {
    pub name: &'static str,
    /// A sentence that describes the event. `on` is the node where it happened, and `about` the
    /// other node involved.
    pub doc: &'static str,
    /// The hosts that record the event. `None` if it happens on no host.
    pub on: Option<HostKind>,
    /// The hosts that `about` can name. `None` if the event involves no other host.
    pub about: Option<HostKind>,
    /// Writes the event as a clause, in the current language. Events of sentinels have none,
    /// because people know them by their names in the log.
    clause: Option<fn(on: &str, about: &str) -> String>,
    pub read: fn(&Fact) -> Option<About>,
}

/// The hosts that an event or an expectation applies to.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum HostKind {
    /// A master or a replica, in a cluster or not.
    Server,
    ClusterNode,
    Sentinel,
    Client,
    ServerOrSentinel,
    ServerOrClient,
}

impl HostKind {
    pub fn text(self) -> Localized {
        match self {
            HostKind::Server => localized("data node", "数据节点"),
            HostKind::ClusterNode => localized("cluster node", "集群节点"),
            HostKind::Sentinel => localized("sentinel", "哨兵"),
            HostKind::Client => localized("client", "客户端"),
            HostKind::ServerOrSentinel => localized("data node or sentinel", "数据节点或哨兵"),
            HostKind::ServerOrClient => localized("data node or client", "数据节点或客户端"),
        }
    }
}

/// The node, host or instance that a fact is about, besides the host that recorded it.
pub enum About {
    Nobody,
    Node(NodeId),
    Host(HostId),
    /// The instance at this address.
    Address(Place),
}

/// Returns the instance that a sentinel event is about.
fn subject_of(e: &SentinelEvent) -> About {
    e.about.as_ref().map_or(Nobody, |about| Address(about.at))
}

/// Declares the events. The first line names the two hosts for their clauses.
macro_rules! happenings {
    (@clause $first:ident $second:ident) => { None };
    (@clause $first:ident $second:ident $en:literal $zh:literal) => {
        Some(|$first, $second| tr!($en, $zh))
    };
    (@kind) => { None };
    (@kind $kind:ident) => { Some(HostKind::$kind) };
    ($first:ident, $second:ident;
     $($name:literal $(on $on:ident)? $(about $other:ident)?,
       $doc:literal $(as $en:literal, $zh:literal)?,
       $pattern:pat $(if $only:expr)? => $about:expr;)*) => {
        &[$(Happening {
            name: $name,
            doc: $doc,
            clause: happenings!(@clause $first $second $($en $zh)?),
            on: happenings!(@kind $($on)?),
            about: happenings!(@kind $($other)?),
            read: |fact| match fact { $pattern $(if $only)? => Some($about), _ => None },
        },)*]
    };
}

/// All event names accepted by `after`, `expect.happened` and `expect.order`.
#[allow(unused_variables)] // Not every clause names both hosts.
pub const HAPPENINGS: &[Happening] = happenings! { on, about;
    "killed" on ServerOrSentinel, "The process was killed (kill -9)."
        as "{on} is killed", "{on} 被杀死", Fact::Killed => Nobody;
    "crashed" on ServerOrSentinel, "The machine lost power."
        as "{on} loses power", "{on} 断电", Fact::Crashed => Nobody;
    "exited" on ServerOrSentinel, "The process exited by itself."
        as "{on} exits", "{on} 退出", Fact::Exited { .. } => Nobody;
    "ready" on Server, "The process is up and accepts connections."
        as "{on} accepts connections", "{on} 开始接受连接", Fact::Ready { .. } => Nobody;
    "paused" on ServerOrSentinel, "The process was stopped (SIGSTOP)."
        as "{on} is paused", "{on} 被暂停", Fact::Paused => Nobody;
    "busy" on ServerOrSentinel, "One long task blocks the event loop of `on`."
        as "{on} is blocked by a long task", "{on} 被耗时任务阻塞", Fact::Busy { .. } => Nobody;
    "resumed" on ServerOrSentinel, "The process runs again (SIGCONT)."
        as "{on} resumes", "{on} 继续运行", Fact::Resumed => Nobody;
    "pfail" on ClusterNode about ClusterNode,
        "`on` suspects `about`, which did not reply within cluster-node-timeout."
        as "{on} suspects {about}", "{on} 怀疑 {about} 下线", Fact::Pfail { node } => Node(*node);
    "pfail-cleared" on ClusterNode about ClusterNode, "`on` no longer suspects `about`."
        as "{on} stops suspecting {about}", "{on} 不再怀疑 {about}",
        Fact::PfailCleared { node } => Node(*node);
    "report" on ClusterNode about ClusterNode, "`on` heard that another master suspects `about`."
        as "{on} gets a failure report about {about}", "{on} 收到 {about} 的下线报告",
        Fact::Reported { node, .. } => Node(*node);
    "fail" on ClusterNode about ClusterNode, "`on` marks `about` as FAIL because a majority agrees."
        as "{on} marks {about} FAIL", "{on} 把 {about} 标记为 FAIL",
        Fact::FailQuorum { node, .. } => Node(*node);
    "fail-heard" on ClusterNode about ClusterNode,
        "`on` marks `about` as FAIL because another node said so."
        as "{on} is told that {about} is FAIL", "{on} 得知 {about} 已被标记为 FAIL",
        Fact::FailMessage { node, .. } => Node(*node);
    "fail-cleared" on ClusterNode about ClusterNode, "`on` removes the FAIL flag of `about`."
        as "{on} clears the FAIL of {about}", "{on} 撤销 {about} 的 FAIL",
        Fact::FailCleared { node, .. } => Node(*node);
    "state-ok" on ClusterNode, "`on` reports cluster_state:ok."
        as "{on} changes to cluster_state:ok", "{on} 变为 cluster_state:ok",
        Fact::StateChanged { ok: true } => Nobody;
    "state-fail" on ClusterNode, "`on` reports cluster_state:fail."
        as "{on} changes to cluster_state:fail", "{on} 变为 cluster_state:fail",
        Fact::StateChanged { ok: false } => Nobody;
    "election-scheduled" on ClusterNode, "The replica `on` schedules an election."
        as "{on} schedules an election", "{on} 安排选举",
        Fact::ElectionScheduled { .. } => Nobody;
    "election-started" on ClusterNode, "The replica `on` asks for votes."
        as "{on} asks for votes", "{on} 请求投票", Fact::ElectionStarted { .. } => Nobody;
    "vote-granted" on ClusterNode about ClusterNode, "The master `on` votes for `about`."
        as "{on} votes for {about}", "{on} 投票给 {about}",
        Fact::VoteGranted { to, .. } => Node(*to);
    "vote-denied" on ClusterNode about ClusterNode, "The master `on` refuses its vote to `about`."
        as "{on} refuses to vote for {about}", "{on} 拒绝投票给 {about}",
        Fact::VoteDenied { to, .. } => Node(*to);
    "election-won" on ClusterNode, "The replica `on` has a majority of the votes."
        as "{on} wins an election", "{on} 赢得选举", Fact::ElectionWon { .. } => Nobody;
    "cannot-fail-over" on ClusterNode, "The replica `on` logs why it cannot fail over."
        as "{on} logs that it cannot fail over", "{on} 记录自己无法故障转移",
        Fact::CantFailover { .. } => Nobody;
    "promoted" on ClusterNode about ClusterNode,
        "`on` became a master and took the slots of `about`."
        as "{on} replaces {about}", "{on} 取代 {about}", Fact::Promoted { from } => Node(*from);
    "reconfigured" on ClusterNode about ClusterNode,
        "`on` became a replica of `about`, which now serves its slots."
        as "{on} becomes a replica of {about}", "{on} 成为 {about} 的从节点",
        Fact::Reconfigured { master } => Node(*master);
    "migrating" on ClusterNode about ClusterNode,
        "The replica `on` moves to `about`, a master without replicas."
        as "{on} migrates to {about}", "{on} 迁移到 {about}",
        Fact::MigratingTo { master } => Node(*master);
    "move-copies" on ClusterNode about ClusterNode,
        "`on` starts an atomic slot migration and copies the keys to `about`."
        as "{on} starts to copy slots to {about}", "{on} 开始把槽复制给 {about}",
        Fact::SlotMoveCopies { to, .. } => Node(*to);
    "move-pauses" on ClusterNode about ClusterNode,
        "`on` pauses writes until `about` owns these slots."
        as "{on} pauses writes to hand slots to {about}", "{on} 暂停写入，把槽交给 {about}",
        Fact::SlotMovePauses { to } => Node(*to);
    "move-taken" on ClusterNode about ClusterNode,
        "`on` has all keys and takes the slots from `about`."
        as "{on} takes slots from {about}", "{on} 从 {about} 接管槽",
        Fact::SlotMoveTaken { from, .. } => Node(*from);
    "move-done" on ClusterNode about ClusterNode,
        "`on` learns that `about` owns the slots, and accepts writes again."
        as "{on} finishes moving slots to {about}", "{on} 完成向 {about} 的槽迁移",
        Fact::SlotMoveDone { to, .. } => Node(*to);
    "move-failed" on ClusterNode, "`on` aborts an atomic slot migration."
        as "{on} aborts a slot migration", "{on} 放弃槽迁移",
        Fact::SlotMoveFailed { .. } => Nobody;
    "epoch-taken" on ClusterNode,
        "`on` took a new configEpoch without a vote: for a slot, after a collision, or by CLUSTER BUMPEPOCH."
        as "{on} takes a new configEpoch without a vote", "{on} 未经投票取得新的 configEpoch",
        Fact::EpochSet { cause: EpochCause::Bump | EpochCause::Import { .. } | EpochCause::Collision { .. }, .. } => Nobody;
    "epoch-collision" on ClusterNode about ClusterNode,
        "`on` and `about` had the same configEpoch; `on` took a new one."
        as "{on} resolves an epoch collision with {about}", "{on} 解决与 {about} 的纪元冲突",
        Fact::EpochSet { cause: EpochCause::Collision { with }, .. } => Node(*with);
    "handshake" on ClusterNode, "`on` starts a handshake with another node."
        as "{on} starts a handshake", "{on} 开始握手", Fact::HandshakeStarted { .. } => Nobody;
    "discovered" on ClusterNode about ClusterNode, "`on` learns of the node `about` through gossip."
        as "{on} learns of {about}", "{on} 得知 {about} 的存在",
        Fact::NodeDiscovered { node, .. } => Node(*node);
    "forgotten" on ClusterNode about ClusterNode, "`on` removes `about` from its table."
        as "{on} forgets {about}", "{on} 忘记 {about}", Fact::NodeForgotten { node } => Node(*node);
    "master-link-lost" on Server, "The replica `on` lost the connection to its master."
        as "{on} loses the connection to its master", "{on} 与主节点断开",
        Fact::MasterLinkLost => Nobody;
    "full-resync" on Server, "The replica `on` starts a full synchronisation."
        as "{on} starts a full resync", "{on} 开始全量同步", Fact::FullResync { .. } => Nobody;
    "partial-resync" on Server, "The replica `on` starts a partial synchronisation."
        as "{on} starts a partial resync", "{on} 开始部分同步",
        Fact::PartialResync { .. } => Nobody;
    "write-accepted" on ServerOrClient about Client,
        "`on` accepts a client's writes (again), seen from the node or from the client `about`."
        as "writes start to succeed on {on}", "{on} 上的写入开始成功",
        Fact::WriteAccepted { by, .. } => Host(*by);
    "write-refused" on ServerOrClient about Client,
        "`on` starts to refuse a client's writes, seen from the node or from the client `about`."
        as "writes start to fail on {on}", "{on} 上的写入开始失败",
        Fact::WriteRefused { by, .. } => Host(*by);
    "+sdown" on Sentinel about ServerOrSentinel, "The sentinel `on` considers an instance down.",
        Fact::Sentinel(e) if e.event == Kind::Sdown => subject_of(e);
    "-sdown" on Sentinel about ServerOrSentinel,
        "The sentinel `on` considers an instance up again.",
        Fact::Sentinel(e) if e.event == Kind::SdownCleared => subject_of(e);
    "+odown" on Sentinel about Server, "Enough sentinels agree that the master is down.",
        Fact::Sentinel(e) if e.event == Kind::Odown => subject_of(e);
    "-odown" on Sentinel about Server,
        "Not enough sentinels agree any more that the master is down.",
        Fact::Sentinel(e) if e.event == Kind::OdownCleared => subject_of(e);
    "+try-failover" on Sentinel about Server, "The sentinel `on` starts a failover.",
        Fact::Sentinel(e) if e.event == Kind::TryFailover => subject_of(e);
    "+vote-for-leader" on Sentinel about Server, "The sentinel `on` votes.",
        Fact::Sentinel(e) if e.event == Kind::Vote => subject_of(e);
    "+elected-leader" on Sentinel about Server, "The sentinel `on` has a majority of the votes.",
        Fact::Sentinel(e) if e.event == Kind::Elected => subject_of(e);
    "+selected-slave" on Sentinel about Server,
        "The replica `about` was selected as the new master.",
        Fact::Sentinel(e) if e.event == Kind::Selected => subject_of(e);
    "+promoted-slave" on Sentinel about Server, "The replica `about` reports that it is a master.",
        Fact::Sentinel(e) if e.event == Kind::Promoted => subject_of(e);
    "+slave-reconf-sent" on Sentinel about Server,
        "The replica `about` is told to follow the new master.",
        Fact::Sentinel(e) if e.event == Kind::ReconfSent => subject_of(e);
    "+slave-reconf-done" on Sentinel about Server,
        "The replica `about` is in sync with the new master.",
        Fact::Sentinel(e) if e.event == Kind::ReconfDone => subject_of(e);
    "+failover-end" on Sentinel about Server, "The failover is over.",
        Fact::Sentinel(e) if e.event == Kind::End => subject_of(e);
    "+failover-end-for-timeout" on Sentinel about Server,
        "The failover ended because it took too long.",
        Fact::Sentinel(e) if e.event == Kind::EndForTimeout => subject_of(e);
    "+switch-master" on Sentinel about Server, "The sentinel `on` switched to the new master.",
        Fact::Sentinel(e) if e.event == Kind::Switch => subject_of(e);
    "+convert-to-slave" on Sentinel about Server, "`about` is made a replica.",
        Fact::Sentinel(e) if e.event == Kind::ConvertToSlave => subject_of(e);
    "+fix-slave-config" on Sentinel about Server, "`about` is made to follow the right master.",
        Fact::Sentinel(e) if e.event == Kind::FixSlaveConfig => subject_of(e);
    "+reboot" on Sentinel about Server, "`about` was restarted.",
        Fact::Sentinel(e) if e.event == Kind::Reboot => subject_of(e);
    "+reset-master" on Sentinel about Server, "SENTINEL RESET.",
        Fact::Sentinel(e) if e.event == Kind::Reset => subject_of(e);
    "+tilt" on Sentinel, "The sentinel `on` distrusts its clock and stops acting.",
        Fact::Sentinel(e) if e.event == Kind::Tilt => Nobody;
    "-tilt" on Sentinel, "The sentinel `on` acts again after TILT.",
        Fact::Sentinel(e) if e.event == Kind::TiltOver => Nobody;
    "-failover-abort-not-elected" on Sentinel about Server, "No sentinel was elected in time.",
        Fact::Sentinel(e) if e.event == Kind::AbortNotElected => subject_of(e);
    "-failover-abort-no-good-slave" on Sentinel about Server, "No replica was suitable.",
        Fact::Sentinel(e) if e.event == Kind::AbortNoGoodSlave => subject_of(e);
    "-failover-abort-slave-timeout" on Sentinel about Server,
        "The replica was not promoted in time.",
        Fact::Sentinel(e) if e.event == Kind::AbortSlaveTimeout => subject_of(e);
    "-failover-abort-master-timeout" on Sentinel about Server,
        "The master could not be asked in time to hand over.",
        Fact::Sentinel(e) if e.event == Kind::AbortMasterTimeout => subject_of(e);
    "file-copied", "An operator copied a file."
        as "an operator copies a file", "运维人员复制文件",
        Fact::FileCopied { found: true, to, .. } if !to.is_empty() => Nobody;
    "file-missing", "The file that an operator wanted to copy does not exist."
        as "a file to copy is missing", "要复制的文件不存在",
        Fact::FileCopied { found: false, .. } => Nobody;
    "clock-jumped" on ServerOrSentinel, "The clock of `on` was set."
        as "the clock of {on} is set", "{on} 的时钟被调整", Fact::ClockJumped { .. } => Nobody;
};

/// Finds a kind of event by name.
pub fn happening(name: &str) -> Option<&'static Happening> {
    HAPPENINGS.iter().find(|h| h.name == name)
}

/// Matches events of one kind, optionally restricted to those on a given node or about a given
/// node.
#[derive(Clone, PartialEq, Eq)]
pub struct Pattern {
    name: &'static str,
    pub on: Option<String>,
    pub about: Option<String>,
}

impl Pattern {
    pub fn new(what: &'static Happening, on: Option<String>, about: Option<String>) -> Pattern {
        Pattern { name: what.name, on, about }
    }

    pub fn name(&self) -> &'static str {
        self.name
    }

    /// Describes the event as a clause, such as "a node suspects n1".
    pub fn clause(&self) -> String {
        if let Some(clause) = happening(self.name).and_then(|what| what.clause) {
            let on = self.on.as_deref().unwrap_or(localized("a node", "某个节点").get());
            let other = localized("another node", "另一个节点").get();
            return clause(on, self.about.as_deref().unwrap_or(other));
        }
        let on = self.on.as_deref().unwrap_or(localized("a sentinel", "某个哨兵").get());
        let event = self.name;
        match &self.about {
            Some(about) => {
                tr!("{on} logs {event} for {about}", "{on} 记录 {about} 的 {event}")
            }
            None => tr!("{on} logs {event}", "{on} 记录 {event}"),
        }
    }
}

impl fmt::Display for Pattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)?;
        if let Some(on) = &self.on {
            write!(f, " on {on}")?;
        }
        if let Some(about) = &self.about {
            write!(f, " about {about}")?;
        }
        Ok(())
    }
}

impl fmt::Debug for Pattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_unique_and_match_their_fact() {
        for (i, h) in HAPPENINGS.iter().enumerate() {
            assert!(HAPPENINGS[..i].iter().all(|other| other.name != h.name), "{}", h.name);
            assert!(h.doc.ends_with('.'), "{}", h.name);
            assert_eq!(h.clause.is_none(), h.name.starts_with(['+', '-']), "{}", h.name);
        }
        let of = |fact: &Fact| -> Vec<&str> {
            HAPPENINGS.iter().filter(|h| (h.read)(fact).is_some()).map(|h| h.name).collect()
        };
        assert_eq!(of(&Fact::Killed), ["killed"]);
        assert_eq!(of(&Fact::StateChanged { ok: false }), ["state-fail"]);
        assert_eq!(of(&Fact::ReplicaDelayed), [""; 0]);
    }
}
