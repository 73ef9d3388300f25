//! The write ledger: the outcome of every write, and how acknowledged writes were lost.
//!
//! A write is **kept** as long as the owner of its slot has it. It is **lost** when a replica
//! without it is promoted, when its master restarts with less data, when its key is deleted, or
//! when the node that acknowledged it no longer owned the slot. It stays lost even if a later write
//! restores the same value, but not if the owner gets the write itself back, for example because a
//! replica that still has it is promoted.
//!
//! [`Book`] watches a run for such events. Most clients number their writes to a key, so it
//! compares two numbers instead of storing every write. Start with [`Cause`], then `loss` and
//! `book`.

mod book;
mod loss;
pub(super) mod owners;
mod record;
mod tally;
mod values;
mod write_set;

use std::{borrow::Cow, collections::BTreeMap};

use super::expect::WriteCount;
use crate::base::{Dur, Localized, localized};
use crate::redis::tools::clients::{Client, Counts};
use crate::trace::HostId;
use crate::world::{World, host::Program};
use tally::WriteFate;

pub use book::Book;
pub(crate) use loss::{Loss, LossCourse};
pub(crate) use write_set::{WriteSet, unreplicated};

/// The reason why an acknowledged write was lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Cause {
    /// The master died before the replica that took over had received the write.
    DiedFirst,
    /// An operator forced a failover before the replica had received the write.
    Forced,
    /// A frozen master had not replicated the write when another node took over, or acknowledged it
    /// only after waking up.
    Frozen,
    /// A master acknowledged the write while partitioned from its successor.
    Partitioned,
    /// A master acknowledged the write after another node had taken over its slot, although it was
    /// neither frozen nor partitioned at that time.
    Superseded,
    /// The slot was assigned to another node, but the key was not moved there.
    LeftBehind,
    /// The master became a replica of another master, and the full synchronisation replaced its
    /// data.
    Resynced,
    /// The master restarted without data.
    EmptyRestart,
    /// The master restarted from a file that did not contain the write.
    OldFile,
    /// A command deleted the written data.
    Deleted,
    /// An older write to the same key overwrote this one: the client had given up on the older
    /// write, but the kernel retransmitted it.
    Overtaken,
    /// The loss matches none of the known causes.
    Unexplained,
}

impl Cause {
    pub const ALL: [Cause; 12] = [
        Cause::DiedFirst,
        Cause::Forced,
        Cause::Frozen,
        Cause::Partitioned,
        Cause::Superseded,
        Cause::LeftBehind,
        Cause::Resynced,
        Cause::EmptyRestart,
        Cause::OldFile,
        Cause::Deleted,
        Cause::Overtaken,
        Cause::Unexplained,
    ];

    /// Returns the name in JSON, in scenarios and in metrics. It must not change.
    pub fn name(self) -> &'static str {
        match self {
            Cause::DiedFirst => "died before its replica had it",
            Cause::Forced => "forced failover",
            Cause::Frozen => "frozen master",
            Cause::Partitioned => "partitioned master",
            Cause::Superseded => "superseded master",
            Cause::LeftBehind => "slot moved without the key",
            Cause::Resynced => "dropped by REPLICAOF",
            Cause::EmptyRestart => "restart without data",
            Cause::OldFile => "restart from an old file",
            Cause::Deleted => "deleted by a command",
            Cause::Overtaken => "older write arrived late",
            Cause::Unexplained => "unexplained",
        }
    }

    /// Returns whether a fault or a forced failover loses such writes on sound servers, too.
    pub(crate) fn is_price_of_a_fault(self) -> bool {
        !matches!(self, Cause::Superseded | Cause::LeftBehind | Cause::Unexplained)
    }

    /// Returns the name that people read.
    pub(crate) const fn text(self) -> Localized {
        match self {
            Cause::DiedFirst => {
                localized("died before its replica had it", "从节点还没收到，主节点就宕机了")
            }
            Cause::Forced => localized("forced failover", "强制故障转移"),
            Cause::Frozen => localized("frozen master", "卡住的主节点"),
            Cause::Partitioned => localized("partitioned master", "被隔离的主节点"),
            Cause::Superseded => localized("superseded master", "已被取代的主节点"),
            Cause::LeftBehind => localized("slot moved without the key", "槽迁走了，键没有迁"),
            Cause::Resynced => localized("dropped by REPLICAOF", "REPLICAOF 时被丢弃"),
            Cause::EmptyRestart => localized("restart without data", "重启后没有数据"),
            Cause::OldFile => localized("restart from an old file", "用旧文件重启"),
            Cause::Deleted => localized("deleted by a command", "被命令删除"),
            Cause::Overtaken => localized("older write arrived late", "更早的写入迟到"),
            Cause::Unexplained => localized("unexplained", "原因不明"),
        }
    }

    /// Returns a clause that tells people what happened.
    pub(crate) const fn explanation(self) -> Localized {
        match self {
            Cause::DiedFirst => localized(
                "a master died, and its successor lacked the data",
                "主节点宕机，而接替者没有这些数据",
            ),
            Cause::Forced => localized(
                "a forced failover did not wait for the data",
                "强制故障转移没有等待数据同步",
            ),
            Cause::Frozen => {
                localized("a master was replaced while it was frozen", "主节点在卡住期间被接替")
            }
            Cause::Partitioned => {
                localized("a master was replaced while it was cut off", "主节点在被隔离期间被接替")
            }
            Cause::Superseded => localized(
                "a master accepted writes after it had been replaced",
                "主节点被接替之后仍在接受写入",
            ),
            Cause::LeftBehind => {
                localized("a slot moved without its keys", "槽迁走了，键却没有迁走")
            }
            Cause::Resynced => localized(
                "a master became a replica and dropped its data",
                "主节点变成从节点，丢弃了自己的数据",
            ),
            Cause::EmptyRestart => {
                localized("a master restarted without data", "主节点重启后没有数据")
            }
            Cause::OldFile => localized(
                "a master restarted from an outdated file",
                "主节点重启时加载了过时的文件",
            ),
            Cause::Deleted => localized("a command deleted the data", "数据被命令删除"),
            Cause::Overtaken => localized(
                "an older write to the same key arrived late",
                "同一个键上更早的写入迟到了",
            ),
            Cause::Unexplained => localized("unknown", "不明"),
        }
    }

    /// Returns advice on how to prevent this kind of loss, or how the client could have detected
    /// it.
    pub fn remedy(self) -> &'static str {
        self.advice().en
    }

    /// Returns [`Cause::remedy`] in every language.
    pub(crate) const fn advice(self) -> Localized {
        match self {
            Cause::DiedFirst => localized(
                "run WAIT 1 after the write, which returns once a replica has it",
                "写入后执行 WAIT 1：从节点收到之后它才返回",
            ),
            Cause::Forced => localized(
                "use CLUSTER FAILOVER without FORCE or TAKEOVER, so that the master pauses writes \
                 and hands over all data",
                "CLUSTER FAILOVER 不带 FORCE 或 TAKEOVER：主节点先暂停写入，把数据全部交给从节点",
            ),
            Cause::Frozen => localized(
                "run WAIT 1 after the write, or set a client timeout below cluster-node-timeout, \
                 so that the write counts as unknown and not as acknowledged",
                "写入后执行 WAIT 1，或让客户端超时小于 \
                 cluster-node-timeout：这次写入就是“未知”，而不是“已确认”",
            ),
            Cause::Partitioned => localized(
                "set min-replicas-to-write 1 and a small min-replicas-max-lag, so that an \
                 isolated master refuses writes; with WAIT 1 the client notices immediately",
                "min-replicas-to-write 1 加上较小的 \
                 min-replicas-max-lag：主节点会自己停止写入；WAIT 1 会马上告诉客户端",
            ),
            Cause::Superseded => localized(
                "run WAIT 1 after the write, which fails on a replaced master because it has no \
                 replicas",
                "写入后执行 WAIT 1：已被取代的主节点没有从节点，所以会失败",
            ),
            Cause::LeftBehind => localized(
                "move every key with MIGRATE, and only then run CLUSTER SETSLOT NODE",
                "先用 MIGRATE 迁完所有的键，再执行 CLUSTER SETSLOT NODE",
            ),
            Cause::Resynced => localized(
                "use FAILOVER instead of REPLICAOF, so that the master pauses writes and hands \
                 over all data first",
                "用 FAILOVER 代替 REPLICAOF：主节点先暂停写入，交出全部数据，再变成从节点",
            ),
            Cause::EmptyRestart => localized(
                "set appendonly yes, or have a replica replace the master before its process is \
                 back",
                "设置 `appendonly yes`，或在主节点的进程恢复之前，先让从节点取代它",
            ),
            Cause::OldFile => localized(
                "set appendonly yes and appendfsync always, or have a replica replace the master \
                 before its process is back",
                "设置 `appendonly yes` 和 `appendfsync always`，或在主节点的进程恢复之前，\
                 先让从节点取代它",
            ),
            Cause::Deleted => localized("restore a backup", "从备份恢复"),
            Cause::Overtaken => localized(
                "store a version in the value and keep the larger one with a script, because a \
                 write may arrive after its client gave up",
                "在值里带上版本号，用脚本只保留较大的：客户端放弃的写入仍可能到达",
            ),
            Cause::Unexplained => localized("", ""),
        }
    }
}

/// Counts of writes. `sent` is the sum of `acked`, `refused`, `unknown` and the writes in flight.
/// `acked` is the sum of `kept`, `lost` and `unserved`.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Ledger {
    /// Writes that clients issued, not counting retries.
    pub sent: u64,
    /// Writes that a node acknowledged.
    pub acked: u64,
    /// Rejected with an error or never sent, so certainly not executed.
    pub refused: u64,
    /// Never answered, so possibly executed.
    pub unknown: u64,
    /// Acknowledged, and present on the node that now serves the slot.
    pub kept: u64,
    /// Acknowledged but gone.
    pub lost: u64,
    /// Lost writes by cause.
    pub lost_by_cause: BTreeMap<Cause, u64>,
    /// Acknowledged writes whose slot no running node serves at the moment. They may become
    /// available again.
    pub unserved: u64,
    /// Successful reads.
    pub reads: u64,
    /// Reads that returned an old value, although a newer one had been acknowledged before the read
    /// started.
    pub stale_reads: u64,
}

impl Ledger {
    pub(crate) fn count(&self, what: WriteCount) -> u64 {
        match what {
            WriteCount::Acknowledged => self.acked,
            WriteCount::Kept => self.kept,
            WriteCount::Lost => self.lost,
            WriteCount::Refused => self.refused,
            WriteCount::Unknown => self.unknown,
            WriteCount::Unserved => self.unserved,
            WriteCount::StaleReads => self.stale_reads,
        }
    }

    fn add(&mut self, counts: &Counts) {
        self.sent += counts.sent;
        self.acked += counts.acked;
        self.refused += counts.refused;
        self.unknown += counts.unknown;
        self.reads += counts.reads;
        self.stale_reads += counts.stale_reads;
    }

    fn add_acked(&mut self, fate: WriteFate) {
        self.acked += 1;
        match fate {
            WriteFate::Kept => {}
            WriteFate::Unserved => self.unserved += 1,
            WriteFate::Lost(loss) => self.add_lost(loss.cause, 1),
        }
    }

    fn add_lost(&mut self, cause: Cause, n: u64) {
        if n > 0 {
            self.lost += n;
            *self.lost_by_cause.entry(cause).or_default() += n;
        }
    }
}

/// Returns the ledger of a client or of a group of clients, or of all clients if `client` is
/// `None`. [`Book::watch`] must have been called throughout the run.
pub fn ledger(w: &World, book: &Book, client: Option<&str>) -> Ledger {
    ledger_of(w, book, &|host| {
        client.is_none_or(|name| has_name_or_group(w.names.host_name(host), name))
    })
}

/// Returns the ledger of the one client that has this name, or of all clients.
pub(crate) fn ledger_of_client(w: &World, book: &Book, client: Option<&str>) -> Ledger {
    ledger_of(w, book, &|host| client.is_none_or(|name| w.names.host_name(host) == name))
}

/// Returns the ledger of the clients on some hosts.
pub(crate) fn ledger_of(w: &World, book: &Book, is_meant: &dyn Fn(HostId) -> bool) -> Ledger {
    let mut out = Ledger::default();
    let mut book = Cow::Borrowed(book);
    if !book.is_closed(w) {
        book.to_mut().close(w);
    }
    for (host, client) in clients(w).filter(|(host, _)| is_meant(*host)) {
        book.count(w, host, client, &mut out);
    }
    for host in w.hosts.ids() {
        if let Some(client) = w.sentinel_client(host)
            && is_meant(host)
        {
            book.count_sentinel_client(w, host, client, &mut out);
        }
    }
    out.kept = out.acked.saturating_sub(out.lost + out.unserved);
    out
}

/// Returns whether the client has this name or belongs to the group with this name, as `app-3`
/// belongs to `app`.
pub(crate) fn has_name_or_group(client: &str, name: &str) -> bool {
    client == name || group_of(client) == Some(name)
}

/// Returns `app` for `app-3`, and `None` for a name without a number.
pub(crate) fn group_of(client: &str) -> Option<&str> {
    let (group, number) = client.rsplit_once('-')?;
    number.parse::<u32>().is_ok().then_some(group)
}

/// Returns the clients of a world, except those that use sentinels.
pub fn clients(w: &World) -> impl Iterator<Item = (HostId, &Client)> {
    w.hosts.enumerate().filter_map(|(host, h)| match &h.program {
        Some(Program::Client(c)) => Some((host, &**c)),
        _ => None,
    })
}

/// Returns each client and its longest gap between successful writes so far. An application tracks
/// gaps per shard and reports the longest. If no write has ever succeeded, the gap is `None`.
pub fn longest_gaps(w: &World) -> impl Iterator<Item = (HostId, Option<Dur>)> {
    longest_gaps_after(w, Dur::ZERO)
}

/// Returns what [`longest_gaps`] would after `wait`, if no write succeeded until then.
pub(crate) fn longest_gaps_after(
    w: &World,
    wait: Dur,
) -> impl Iterator<Item = (HostId, Option<Dur>)> {
    w.hosts.enumerate().filter_map(move |(host, h)| {
        let now = h.clock.read(w.now() + wait);
        match &h.program {
            Some(Program::Client(c)) => Some((host, c.longest_gap(now))),
            Some(Program::SentinelClient(c)) => Some((host, c.longest_gap(now))),
            _ => None,
        }
    })
}
