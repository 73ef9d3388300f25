//! The causes of lost writes, with their names, explanations and remedies.

use crate::base::{Localized, localized};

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
    /// A replica took over before its first synchronisation with the shard, or after it had
    /// restarted without data.
    PromotedWithoutData,
    /// The loss matches none of the known causes.
    Unexplained,
}

impl Cause {
    pub const ALL: [Cause; 13] = [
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
        Cause::PromotedWithoutData,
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
            Cause::PromotedWithoutData => "promoted without data",
            Cause::Unexplained => "unexplained",
        }
    }

    /// Returns whether a fault or a forced failover loses such writes on sound servers, too.
    pub fn is_price_of_a_fault(self) -> bool {
        !matches!(
            self,
            Cause::Superseded | Cause::LeftBehind | Cause::PromotedWithoutData | Cause::Unexplained
        )
    }

    /// Returns the name that people read.
    pub const fn text(self) -> Localized {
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
            Cause::PromotedWithoutData => localized("promoted without data", "没有数据就接替了"),
            Cause::Unexplained => localized("unexplained", "原因不明"),
        }
    }

    /// Returns a clause that tells people what happened.
    pub const fn explanation(self) -> Localized {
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
            Cause::PromotedWithoutData => localized(
                "a replica took over before it had copied the data",
                "从节点还没有同步到数据就接替了主节点",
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
    pub const fn advice(self) -> Localized {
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
                "move every key with MIGRATE, and only then run CLUSTER SETSLOT NODE; before an \
                 atomic migration, make sure that its target accepts writes",
                "先用 MIGRATE 迁完所有的键，再执行 CLUSTER SETSLOT NODE；原子迁移之前，先确认目标节点能接受写入",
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
            Cause::PromotedWithoutData => localized(
                "set appendonly yes on replicas, and in a cluster \
                 cluster-allow-replica-migration no",
                "在从节点上设置 `appendonly yes`；集群还要设置 `cluster-allow-replica-migration no`",
            ),
            Cause::Unexplained => localized("", ""),
        }
    }
}
