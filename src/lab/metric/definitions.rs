//! The meaning of each metric. Reports and the reference page of outputs are made from this table.

use std::mem::{Discriminant, discriminant};
use std::sync::LazyLock;

use super::{EndDependence, Metric, Unsettled};
use analysis::Mechanism;
use engine::base::{Localized, localized, tr};
use engine::check::Cause;
use engine::service::syncs::SyncCause;

pub(super) struct Definition {
    /// A word in capitals is a placeholder.
    pub name: &'static str,
    /// Makes the metric from the value of the placeholder.
    pub new: fn(String) -> Metric,
    pub dependence: EndDependence,
    pub needs: Needs,
    /// Makes a noun phrase from the value of the placeholder.
    label: fn(&str) -> String,
    meaning: Localized,
}

/// What a scenario needs in order to have a metric.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Needs {
    Nothing,
    /// A cluster or sentinels.
    Failovers,
    Cluster,
    Sentinels,
    Clients,
    /// A client of the kind `app`.
    Apps,
    /// No run has the metric, but reports on trials do.
    Report,
}

pub(super) const METRICS: &[Definition] = &[
    Definition {
        name: "outage",
        new: |_| Metric::Outage,
        dependence: EndDependence::Time,
        needs: Needs::Nothing,
        label: |_| tr!("outage", "不可用时间"),
        meaning: localized(
            "The longest unbroken time in which some slot accepted no writes, or 0. It does not \
             depend on how often clients write, or on their library.",
            "有槽无法写入的最长连续时间，没有则为 0。它与客户端的写入频率和所用的库无关。",
        ),
    },
    Definition {
        name: "total_downtime",
        new: |_| Metric::Downtime,
        dependence: EndDependence::Time,
        needs: Needs::Nothing,
        label: |_| tr!("downtime", "不可用总时长"),
        meaning: localized("The sum of all outages.", "所有不可用时间之和。"),
    },
    Definition {
        name: "n_outages",
        new: |_| Metric::Outages,
        dependence: EndDependence::Count,
        needs: Needs::Nothing,
        label: |_| tr!("outages", "不可用次数"),
        meaning: localized("The number of outages.", "出现不可用的次数。"),
    },
    Definition {
        name: "two_masters",
        new: |_| Metric::TwoMasters,
        dependence: EndDependence::Time,
        needs: Needs::Nothing,
        label: |_| tr!("time with two masters", "双主时长"),
        meaning: localized(
            "The total time in which two masters accepted writes to one slot, or 0.",
            "两个主节点同时接受同一个槽的写入的总时长，没有则为 0。",
        ),
    },
    Definition {
        name: "outage_at_least",
        new: |_| Metric::OutageAtLeast,
        dependence: EndDependence::Total,
        needs: Needs::Nothing,
        label: |_| tr!("lower bound of the outage", "不可用时间的下界"),
        meaning: localized(
            "A lower bound for `outage`, if the trial ended during an outage.",
            "试验结束时仍不可用，则为 `outage` 的下界。",
        ),
    },
    Definition {
        name: "total_downtime_at_least",
        new: |_| Metric::DowntimeAtLeast,
        dependence: EndDependence::Total,
        needs: Needs::Nothing,
        label: |_| tr!("lower bound of the downtime", "不可用总时长的下界"),
        meaning: localized(
            "A lower bound for `total_downtime`, if the trial ended during an outage.",
            "试验结束时仍不可用，则为 `total_downtime` 的下界。",
        ),
    },
    Definition {
        name: "two_masters_at_least",
        new: |_| Metric::TwoMastersAtLeast,
        dependence: EndDependence::Total,
        needs: Needs::Nothing,
        label: |_| tr!("lower bound of the time with two masters", "双主时长的下界"),
        meaning: localized(
            "A lower bound for `two_masters`, if the trial ended with two masters.",
            "试验结束时仍有两个主节点，则为 `two_masters` 的下界。",
        ),
    },
    Definition {
        name: "first_failover",
        new: |_| Metric::FirstFailover,
        dependence: EndDependence::Time,
        needs: Needs::Failovers,
        label: |_| tr!("length of the first failover", "第一次故障转移的时长"),
        meaning: localized(
            "`slots_served` in a cluster. With sentinels, `first_write` or, without clients, \
             `new_master`.",
            "集群中即 `slots_served`。哨兵部署中即 `first_write`，没有客户端时为 `new_master`。",
        ),
    },
    Definition {
        name: "slots_served",
        new: |_| Metric::SlotsServed,
        dependence: EndDependence::Time,
        needs: Needs::Cluster,
        label: |_| tr!("time until the new master serves", "新主节点开始服务的用时"),
        meaning: localized(
            "In the first failover, from the fault until the new master accepts its first write \
             or, without clients, until it is ready to.",
            "第一次故障转移中，从故障发生到新的主节点接受第一次写入；没有客户端时，\
             到它可以接受写入为止。",
        ),
    },
    Definition {
        name: "first_write",
        new: |_| Metric::FirstWrite,
        dependence: EndDependence::Time,
        needs: Needs::Sentinels,
        label: |_| tr!("time to the first write", "第一次写入的用时"),
        meaning: localized(
            "In the first failover, from the fault until the new master accepts its first write. \
             If no client writes to it, this is `new_master`.",
            "第一次故障转移中，从故障发生到新的主节点接受第一次写入；\
             没有客户端向它写入时，与 `new_master` 相同。",
        ),
    },
    Definition {
        name: "new_master",
        new: |_| Metric::NewMaster,
        dependence: EndDependence::Time,
        needs: Needs::Sentinels,
        label: |_| tr!("time to the promotion", "完成提升的用时"),
        meaning: localized(
            "In the first failover, from the fault until the leader sees the promotion, and names \
             the new master to clients.",
            "第一次故障转移中，从故障发生到领头哨兵确认提升完成、开始把新的主节点告诉客户端。",
        ),
    },
    Definition {
        name: "failover_at_least",
        new: |_| Metric::FailoverAtLeast,
        dependence: EndDependence::Total,
        needs: Needs::Failovers,
        label: |_| tr!("lower bound of the first failover", "第一次故障转移时长的下界"),
        meaning: localized(
            "A lower bound for `slots_served` or `new_master`, if its end was not seen.",
            "没有等到故障转移结束时，`slots_served` 或 `new_master` 的下界。",
        ),
    },
    Definition {
        name: "phase: PHASE",
        new: Metric::Phase,
        dependence: EndDependence::Time,
        needs: Needs::Failovers,
        label: |phase| tr!("time in the phase \"{phase}\"", "“{phase}”阶段的时长"),
        meaning: localized(
            "The length of one phase of the first failover.",
            "第一次故障转移中某个阶段的时长。",
        ),
    },
    Definition {
        name: "pfail_first",
        new: |_| Metric::PfailFirst,
        dependence: EndDependence::Time,
        needs: Needs::Cluster,
        label: |_| tr!("time to the first PFAIL", "首个 PFAIL 的用时"),
        meaning: localized(
            "From the fault until the first node suspects the master.",
            "从故障发生到第一个节点怀疑该主节点。",
        ),
    },
    Definition {
        name: "pfail_last",
        new: |_| Metric::PfailLast,
        dependence: EndDependence::Time,
        needs: Needs::Cluster,
        label: |_| tr!("time to the last PFAIL", "最后一个 PFAIL 的用时"),
        meaning: localized(
            "From the fault until the last node that suspects the master does so.",
            "从故障发生到最后一个节点怀疑该主节点。",
        ),
    },
    Definition {
        name: "fail_first",
        new: |_| Metric::FailFirst,
        dependence: EndDependence::Time,
        needs: Needs::Cluster,
        label: |_| tr!("time to the first FAIL", "首个 FAIL 的用时"),
        meaning: localized(
            "From the fault until the first node marks the master as FAIL.",
            "从故障发生到第一个节点把该主节点标记为 FAIL。",
        ),
    },
    Definition {
        name: "fail_last",
        new: |_| Metric::FailLast,
        dependence: EndDependence::Time,
        needs: Needs::Cluster,
        label: |_| tr!("time to the last FAIL", "最后一个 FAIL 的用时"),
        meaning: localized(
            "From the fault until the last node marks the master as FAIL.",
            "从故障发生到最后一个节点把该主节点标记为 FAIL。",
        ),
    },
    Definition {
        name: "scheduled",
        new: |_| Metric::Scheduled,
        dependence: EndDependence::Time,
        needs: Needs::Cluster,
        label: |_| tr!("time until the election is scheduled", "排定选举的用时"),
        meaning: localized(
            "From the fault until the winner schedules the election that it wins.",
            "从故障发生到当选者排定它获胜的那次选举。",
        ),
    },
    Definition {
        name: "announced_delay",
        new: |_| Metric::AnnouncedDelay,
        dependence: EndDependence::Time,
        needs: Needs::Cluster,
        label: |_| tr!("announced election delay", "宣布的选举延迟"),
        meaning: localized(
            "The delay that the winner chose for its election.",
            "当选者为自己的选举选定的延迟。",
        ),
    },
    Definition {
        name: "election_start",
        new: |_| Metric::ElectionStart,
        dependence: EndDependence::Time,
        needs: Needs::Cluster,
        label: |_| tr!("time to the election", "发起选举的用时"),
        meaning: localized(
            "From the fault until the winner asks for votes.",
            "从故障发生到当选者请求投票。",
        ),
    },
    Definition {
        name: "vote_first",
        new: |_| Metric::VoteFirst,
        dependence: EndDependence::Time,
        needs: Needs::Cluster,
        label: |_| tr!("time to the first vote", "第一票的用时"),
        meaning: localized(
            "From the fault until the first vote for the winner.",
            "从故障发生到投给当选者的第一票。",
        ),
    },
    Definition {
        name: "won",
        new: |_| Metric::Won,
        dependence: EndDependence::Time,
        needs: Needs::Cluster,
        label: |_| tr!("time until the election is won", "当选的用时"),
        meaning: localized(
            "From the fault until a replica wins the election.",
            "从故障发生到一个从节点当选。",
        ),
    },
    Definition {
        name: "views_converged",
        new: |_| Metric::ViewsConverged,
        dependence: EndDependence::Time,
        needs: Needs::Cluster,
        label: |_| tr!("time until all nodes agree", "全体节点达成一致的用时"),
        meaning: localized(
            "From the fault until all running nodes know the new master.",
            "从故障发生到所有运行中的节点都知道新的主节点。",
        ),
    },
    Definition {
        name: "state_ok_last",
        new: |_| Metric::StateOkLast,
        dependence: EndDependence::Time,
        needs: Needs::Cluster,
        label: |_| tr!("time until all nodes are ok", "全体节点恢复正常的用时"),
        meaning: localized(
            "From the fault until `cluster_state` is `ok` on the last running node.",
            "\
             从故障发生到最后一个运行中节点的 `cluster_state` 变为 `ok`。",
        ),
    },
    Definition {
        name: "#N METRIC",
        new: |_| Metric::Later(2, Box::new(Metric::Won)),
        dependence: EndDependence::Time,
        needs: Needs::Cluster,
        label: str::to_string,
        meaning: localized(
            "The same times for later failovers, such as `#2 won`.",
            "之后各次故障转移的同类时间，例如 `#2 won`。",
        ),
    },
    Definition {
        name: "longest_gap",
        new: |_| Metric::Gap,
        dependence: EndDependence::Time,
        needs: Needs::Clients,
        label: |_| tr!("longest gap", "最长中断"),
        meaning: localized(
            "The longest time for which any client had no successful write. An `app` counts \
             each shard separately.",
            "任一客户端没有成功写入的最长时间。`app` 客户端按分片分别计算。",
        ),
    },
    Definition {
        name: "longest_gap: CLIENT",
        new: Metric::GapOf,
        dependence: EndDependence::Time,
        needs: Needs::Clients,
        label: |client| tr!("longest gap of {client}", "{client} 的最长中断"),
        meaning: localized(
            "The longest gap of one client. Clients with a `count` are measured together.",
            "单个客户端没有成功写入的最长时间。用 `count` 生成的客户端合并计算。",
        ),
    },
    Definition {
        name: "longest_gap_at_least: CLIENT",
        new: Metric::GapAtLeast,
        dependence: EndDependence::Total,
        needs: Needs::Clients,
        label: |client| {
            tr!("lower bound of the longest gap of {client}", "{client} 的最长中断的下界")
        },
        meaning: localized(
            "A lower bound, if the gap was not over or the trial had not recovered.",
            "间隔尚未结束或试验未恢复时，最长中断的下界。",
        ),
    },
    Definition {
        name: "n_writes_lost",
        new: |_| Metric::Lost,
        dependence: EndDependence::Count,
        needs: Needs::Clients,
        label: |_| tr!("lost writes", "丢失的写入数"),
        meaning: localized(
            "Writes of clients and commands that were acknowledged and are gone.",
            "客户端和命令的写入中，已经确认、后来却丢失的那些。",
        ),
    },
    Definition {
        name: "lost_writes: CLIENT",
        new: Metric::LostOf,
        dependence: EndDependence::Count,
        needs: Needs::Clients,
        label: |client| tr!("lost writes of {client}", "{client} 丢失的写入数"),
        meaning: localized("The lost writes of one client.", "单个客户端丢失的写入。"),
    },
    Definition {
        name: "n_writes_lost: CAUSE",
        new: Metric::LostBy,
        dependence: EndDependence::Count,
        needs: Needs::Clients,
        label: |cause| tr!("lost writes ({cause})", "丢失的写入数（{cause}）"),
        meaning: localized("The writes that were lost for one reason.", "因某个原因丢失的写入。"),
    },
    Definition {
        name: "n_failovers",
        new: |_| Metric::Failovers,
        dependence: EndDependence::Count,
        needs: Needs::Nothing,
        label: |_| tr!("failovers", "故障转移次数"),
        meaning: localized(
            "Failovers that ended with a new master, also those by command.",
            "产生了新主节点的故障转移，包括由命令完成的。",
        ),
    },
    Definition {
        name: "n_elections_without_winner",
        new: |_| Metric::FailedFailovers,
        dependence: EndDependence::Count,
        needs: Needs::Nothing,
        label: |_| tr!("failed failovers", "失败的故障转移次数"),
        meaning: localized(
            "Failovers, or attempts of sentinels, that did not end with a new master.",
            "没有产生新主节点的故障转移，或哨兵失败的尝试。",
        ),
    },
    Definition {
        name: "n_writes_sent",
        new: |_| Metric::WritesSent,
        dependence: EndDependence::Total,
        needs: Needs::Clients,
        label: |_| tr!("sent writes", "发出的写入数"),
        meaning: localized(
            "Writes that clients issued, not counting retries.",
            "客户端发出的写入，不含重试。",
        ),
    },
    Definition {
        name: "n_writes_acked",
        new: |_| Metric::WritesAcked,
        dependence: EndDependence::Total,
        needs: Needs::Clients,
        label: |_| tr!("acknowledged writes", "已确认的写入数"),
        meaning: localized(
            "Writes that were acknowledged, also by WAIT if the client uses it.",
            "得到确认的写入；使用 WAIT 时，还须得到 WAIT 的确认。",
        ),
    },
    Definition {
        name: "n_writes_kept",
        new: |_| Metric::WritesKept,
        dependence: EndDependence::Total,
        needs: Needs::Clients,
        label: |_| tr!("surviving writes", "保留的写入数"),
        meaning: localized(
            "Acknowledged writes that the present master has.",
            "已经确认、并且当前主节点上仍有的写入。",
        ),
    },
    Definition {
        name: "n_writes_refused",
        new: |_| Metric::WritesRefused,
        dependence: EndDependence::Total,
        needs: Needs::Clients,
        label: |_| tr!("refused writes", "被拒绝的写入数"),
        meaning: localized(
            "Writes that got an error or found no server, so were certainly not executed. \
             Commands that a client dropped at its `in-flight` limit are not counted.",
            "收到错误或连不上服务器、因而肯定没有执行的写入。\
             不包括客户端达到 `in-flight` 上限后丢弃的命令。",
        ),
    },
    Definition {
        name: "n_writes_unknown",
        new: |_| Metric::WritesUnknown,
        dependence: EndDependence::Total,
        needs: Needs::Clients,
        label: |_| tr!("unanswered writes", "结果不明的写入数"),
        meaning: localized(
            "Writes without a confirmation, which may have been executed.",
            "没有得到确认、但可能已经执行的写入。",
        ),
    },
    Definition {
        name: "n_stale_reads",
        new: |_| Metric::StaleReads,
        dependence: EndDependence::Total,
        needs: Needs::Clients,
        label: |_| tr!("stale reads", "读到旧值的次数"),
        meaning: localized(
            "Reads that missed a write that was acknowledged before them.",
            "没有读到此前已确认写入的读取。",
        ),
    },
    Definition {
        name: "share_failed",
        new: |_| Metric::FailedShare,
        dependence: EndDependence::Total,
        needs: Needs::Apps,
        label: |_| tr!("share of failed requests", "失败请求的比例"),
        meaning: localized(
            "The share of reads and writes that were refused, timed out or were dropped, from 0 \
             to 1.",
            "被拒绝、超时或被丢弃的读写所占的比例，取值为 0 到 1。",
        ),
    },
    Definition {
        name: "latency_median",
        new: |_| Metric::LatencyMedian,
        dependence: EndDependence::Time,
        needs: Needs::Apps,
        label: |_| tr!("median latency", "延迟的中位数"),
        meaning: localized(
            "The median time of the requests that succeeded, with their retries and WAIT. \
             Commands take no processor time, so only the network and waits count.",
            "成功的请求所用时间的中位数，包括重试和 WAIT。\
             命令本身不占用处理器时间，所以只计入网络和等待。",
        ),
    },
    Definition {
        name: "latency_p99",
        new: |_| Metric::LatencyP99,
        dependence: EndDependence::Time,
        needs: Needs::Apps,
        label: |_| tr!("p99 latency", "p99 延迟"),
        meaning: localized("The 99th percentile of the same times.", "上述时间的第 99 百分位。"),
    },
    Definition {
        name: "latency_max",
        new: |_| Metric::LatencyMax,
        dependence: EndDependence::Time,
        needs: Needs::Apps,
        label: |_| tr!("maximum latency", "最大延迟"),
        meaning: localized("The longest of the same times.", "上述时间中最长的一个。"),
    },
    Definition {
        name: "stale_age",
        new: |_| Metric::StaleAge,
        dependence: EndDependence::Time,
        needs: Needs::Apps,
        label: |_| tr!("age of the stalest read", "最旧一次读取的过时时长"),
        meaning: localized(
            "The longest time for which the value of a read had been outdated, or 0.",
            "读到的值已经过时的最长时间，没有则为 0。",
        ),
    },
    Definition {
        name: "lag",
        new: |_| Metric::Lag,
        dependence: EndDependence::Time,
        needs: Needs::Apps,
        label: |_| tr!("peak replication lag", "复制延迟的峰值"),
        meaning: localized(
            "The greatest age of a write that a replica lacked, read every 100 ms. Not with \
             real servers.",
            "从节点尚未收到的写入的最大时长，每 100 毫秒读取一次。\
             真实服务器没有这项指标。",
        ),
    },
    Definition {
        name: "bytes_lag",
        new: |_| Metric::LagBytes,
        dependence: EndDependence::Total,
        needs: Needs::Apps,
        label: |_| tr!("peak lag in bytes", "复制延迟字节数的峰值"),
        meaning: localized(
            "The greatest difference between the offsets of a master and its replica. Not with \
             real servers.",
            "主节点与从节点的偏移量之差的最大值。真实服务器没有这项指标。",
        ),
    },
    Definition {
        name: "bytes_output_buffer",
        new: |_| Metric::OutputBuffer,
        dependence: EndDependence::Total,
        needs: Needs::Apps,
        label: |_| tr!("peak output buffer", "输出缓冲区的峰值"),
        meaning: localized(
            "The most that a master held back for one replica. Not with real servers.",
            "主节点为一个从节点积压的最大字节数。真实服务器没有这项指标。",
        ),
    },
    Definition {
        name: "time_to_sync",
        new: |_| Metric::TimeToSync,
        dependence: EndDependence::Time,
        needs: Needs::Nothing,
        label: |_| tr!("time until a replica is in sync", "从节点恢复同步的用时"),
        meaning: localized(
            "The longest time from the start of a replica, or from when it noticed the loss of \
             its link, until its synchronisation was done, or 0.",
            "从节点从启动或发现连接断开到完成同步的最长时间，没有则为 0。",
        ),
    },
    Definition {
        name: "time_to_sync_at_least",
        new: |_| Metric::TimeToSyncAtLeast,
        dependence: EndDependence::Total,
        needs: Needs::Nothing,
        label: |_| {
            tr!("lower bound of the time until a replica is in sync", "从节点恢复同步用时的下界")
        },
        meaning: localized(
            "A lower bound for `time_to_sync`, if a replica was out of sync at the end.",
            "试验结束时仍有从节点未同步，则为 `time_to_sync` 的下界。",
        ),
    },
    Definition {
        name: "n_full_syncs",
        new: |_| Metric::FullSyncs,
        dependence: EndDependence::Count,
        needs: Needs::Nothing,
        label: |_| tr!("full synchronisations", "全量同步次数"),
        meaning: localized("Full synchronisations that began.", "发起的全量同步。"),
    },
    Definition {
        name: "n_full_syncs: CAUSE",
        new: Metric::FullSyncsBy,
        dependence: EndDependence::Count,
        needs: Needs::Nothing,
        label: |cause| tr!("full synchronisations ({cause})", "全量同步次数（{cause}）"),
        meaning: localized(
            "Those with one cause: `no history`, `other history` or `backlog`, or what ended \
             the one before: `output buffer`, `timeout` or `interrupted`.",
            "因某个原因发起的全量同步。",
        ),
    },
    Definition {
        name: "n_partial_syncs",
        new: |_| Metric::PartialSyncs,
        dependence: EndDependence::Count,
        needs: Needs::Nothing,
        label: |_| tr!("partial synchronisations", "部分同步次数"),
        meaning: localized(
            "Synchronisations that continued from the backlog.",
            "从积压缓冲区接续的同步。",
        ),
    },
    Definition {
        name: "n_buffer_overflows",
        new: |_| Metric::BufferOverflows,
        dependence: EndDependence::Count,
        needs: Needs::Nothing,
        label: |_| tr!("overflows of output buffers", "输出缓冲区溢出次数"),
        meaning: localized(
            "How often `client-output-buffer-limit` disconnected a replica.",
            "从节点因 `client-output-buffer-limit` 被断开的次数。",
        ),
    },
    Definition {
        name: "reshard_time",
        new: |_| Metric::ReshardTime,
        dependence: EndDependence::Time,
        needs: Needs::Cluster,
        label: |_| tr!("length of the reshard", "迁移槽的用时"),
        meaning: localized(
            "The longest reshard, rebalance or fix of redis-cli, or atomic migration by a command. \
             Empty if any of them failed.",
            "redis-cli 的 reshard、rebalance、fix，或用命令发起的原子迁移中，最长一次的用时；\
             只要有一次失败就为空。",
        ),
    },
    Definition {
        name: "reshard_time_at_least",
        new: |_| Metric::ReshardTimeAtLeast,
        dependence: EndDependence::Total,
        needs: Needs::Cluster,
        label: |_| tr!("lower bound of the length of the reshard", "迁移槽用时的下界"),
        meaning: localized(
            "A lower bound for `reshard_time`, if the work was not done at the end.",
            "试验结束时迁移仍未完成，则为 `reshard_time` 的下界。",
        ),
    },
    Definition {
        name: "n_incidents: PERCENT",
        new: Metric::Incidents,
        dependence: EndDependence::Total,
        needs: Needs::Report,
        label: |percent| {
            tr!("incidents a month within {percent}", "{percent} 的可用性每月容许的此类事故次数")
        },
        meaning: localized(
            "How often the mean `total_downtime` fits into what this availability allows in 30 \
             days. `--metric 99.95%` is short for it.",
            "这一可用性在 30 天内容许的不可用时间是 `total_downtime` 平均值的多少倍。\
             可简写为 `--metric 99.95%`。",
        ),
    },
    Definition {
        name: "bytes_bus_per_s",
        new: |_| Metric::BusBytes,
        dependence: EndDependence::Total,
        needs: Needs::Nothing,
        label: |_| tr!("bus bytes per second", "每秒总线字节数"),
        meaning: localized(
            "Bytes that all nodes sent on the cluster bus, per simulated second.",
            "所有节点每个模拟秒在集群总线上发送的字节。",
        ),
    },
    Definition {
        name: "bus_messages_per_s",
        new: |_| Metric::BusMessages,
        dependence: EndDependence::Total,
        needs: Needs::Nothing,
        label: |_| tr!("bus messages per second", "每秒总线消息数"),
        meaning: localized(
            "Messages that all nodes sent on the cluster bus, per simulated second.",
            "所有节点每个模拟秒在集群总线上发送的消息。",
        ),
    },
    Definition {
        name: "n_events",
        new: |_| Metric::Events,
        dependence: EndDependence::Total,
        needs: Needs::Nothing,
        label: |_| tr!("simulated events", "模拟的事件数"),
        meaning: localized("Events that the simulator dispatched.", "模拟器处理的事件。"),
    },
    Definition {
        name: "n_keys_lost",
        new: |_| Metric::KeysLost,
        dependence: EndDependence::Count,
        needs: Needs::Nothing,
        label: |_| tr!("lost keys", "丢失的键"),
        meaning: localized(
            "Keys of declared data and of commands that were wiped or rolled back.",
            "声明的数据和命令写入的键中，被清空或回滚的键数。",
        ),
    },
    Definition {
        name: "n_masters_wiped",
        new: |_| Metric::MastersWiped,
        dependence: EndDependence::Count,
        needs: Needs::Nothing,
        label: |_| tr!("wiped masters", "被清空的主节点"),
        meaning: localized(
            "Masters that began to serve without any of that data.",
            "开始服务时完全没有这些数据的主节点数。",
        ),
    },
    Definition {
        name: "time_to_full_sync",
        new: |_| Metric::TimeToFullSync,
        dependence: EndDependence::Time,
        needs: Needs::Nothing,
        label: |_| tr!("time until a full synchronisation is done", "完成全量同步的用时"),
        meaning: localized(
            "Like `time_to_sync`, of the replicas that needed all data, up to the end of the trial.",
            "同 `time_to_sync`，但只统计需要全量同步的从节点，到试验结束为止。",
        ),
    },
    Definition {
        name: "unconfirmed",
        new: |_| Metric::Unconfirmed,
        dependence: EndDependence::Flag,
        needs: Needs::Apps,
        label: |_| tr!("trials that ended with WAIT failing", "结束时 WAIT 仍然失败的试验"),
        meaning: localized(
            "1 if WAIT still failed for lack of replicas when the trial ended.",
            "试验结束时，WAIT 仍因从节点不够而失败。",
        ),
    },
    Definition {
        name: "n_requests_failed",
        new: |_| Metric::FailedRequests,
        dependence: EndDependence::Count,
        needs: Needs::Apps,
        label: |_| tr!("failed requests", "失败的请求"),
        meaning: localized("The number of requests that failed.", "失败的请求数。"),
    },
    Definition {
        name: "no_new_clients",
        new: |_| Metric::NoNewClients,
        dependence: EndDependence::Flag,
        needs: Needs::Sentinels,
        label: |_| tr!("trials in which new clients find no master", "新客户端找不到主节点的试验"),
        meaning: localized(
            "1 if writes were served at the end, but no sentinel named the master.",
            "试验结束时可以写入，但没有哨兵能告知主节点的地址。",
        ),
    },
    Definition {
        name: "n_unprotected",
        new: |_| Metric::Unprotected,
        dependence: EndDependence::Count,
        needs: Needs::Nothing,
        label: |_| tr!("masters that cannot fail over", "无法故障转移的主节点"),
        meaning: localized(
            "The masters whose writes would not move to a replica in sync if they died after a \
             standard fault. The first 20 trials try each master, unless writes are down.",
            "标准故障之后，一旦宕机就没有已同步的从节点能接替并继续服务的主节点数。前 20 次试验会逐个检验主节点，除非写入已经中断。",
        ),
    },
    Definition {
        name: "any_unprotected",
        new: |_| Metric::AnyUnprotected,
        dependence: EndDependence::Flag,
        needs: Needs::Nothing,
        label: |_| tr!("trials in which a master cannot fail over", "有主节点无法故障转移的试验"),
        meaning: localized(
            "Instead of `n_unprotected` with more than 12 masters: 1 if any of 12 cannot fail over.",
            "主节点超过 12 个时代替 `n_unprotected`：抽查的 12 个中有无法故障转移的则为 1。",
        ),
    },
    Definition {
        name: "overloaded",
        new: |_| Metric::Overloaded,
        dependence: EndDependence::Flag,
        needs: Needs::Apps,
        label: |_| tr!("trials in which a client could not keep up", "客户端跟不上的试验"),
        meaning: localized(
            "1 if a client dropped requests at its `in-flight` limit even before the first fault.",
            "第一个故障之前，客户端就因 `in-flight` 上限而放弃请求，则为 1。",
        ),
    },
    Definition {
        name: "n_slots_moved",
        new: |_| Metric::SlotsMoved,
        dependence: EndDependence::Count,
        needs: Needs::Cluster,
        label: |_| tr!("slots moved", "迁移的槽"),
        meaning: localized(
            "The number of slots that reshards and migrations moved, also if they failed later.",
            "reshard 和迁移命令迁移的槽数，包括后来失败的命令已经迁移的槽。",
        ),
    },
    Definition {
        name: "command_failed",
        new: |_| Metric::CommandFailed,
        dependence: EndDependence::Flag,
        needs: Needs::Nothing,
        label: |_| tr!("trials in which an operator's command failed", "运维命令失败的试验"),
        meaning: localized(
            "1 if an operator's command failed, unless it reads or writes a key, or the scenario \
             expects that.",
            "有运维命令失败则为 1；读写键的命令和场景预期的失败不算。",
        ),
    },
    Definition {
        name: "recovered",
        new: |_| Metric::Recovered,
        dependence: EndDependence::Flag,
        needs: Needs::Nothing,
        label: |_| tr!("trials that recovered", "已恢复的试验"),
        meaning: localized(
            "1 if the deployment had recovered when the trial ended, otherwise 0.",
            "试验结束时，部署已经恢复。",
        ),
    },
    Definition {
        name: "no_recovery",
        new: |_| Metric::NoRecovery,
        dependence: EndDependence::Flag,
        needs: Needs::Report,
        label: |_| tr!("trials that never recovered", "始终未恢复的试验"),
        meaning: localized(
            "Whether writes had not returned when the trial ended: in an outage, or `unconfirmed`.",
            "试验结束时，仍有槽无法写入，或写入得不到确认。",
        ),
    },
    Definition {
        name: "never_writes_again: CLIENT",
        new: Metric::Stranded,
        dependence: EndDependence::Flag,
        needs: Needs::Report,
        label: |client| {
            tr!("trials in which {client} never wrote again", "{client} 始终未能恢复写入的试验")
        },
        meaning: localized(
            "Whether the servers recovered, but the client was still stuck when the trial ended.",
            "服务器已恢复，但到试验结束时客户端是否仍然卡住。",
        ),
    },
    Definition {
        name: "data_wiped",
        new: |_| Metric::DataWiped,
        dependence: EndDependence::Flag,
        needs: Needs::Report,
        label: |_| tr!("trials in which a master's data was wiped", "主节点数据被清空的试验"),
        meaning: localized(
            "Whether a master restarted or took over without its data.",
            "有主节点重启或接替后没有数据。",
        ),
    },
    Definition {
        name: "needless_failover",
        new: |_| Metric::NeedlessFailover,
        dependence: EndDependence::Flag,
        needs: Needs::Report,
        label: |_| tr!("trials with a needless failover", "发生不必要的故障转移的试验"),
        meaning: localized(
            "In a review, whether a short pause, or no fault at all, led to a failover.",
            "评审中，短暂的卡顿或没有故障时，发生了故障转移。",
        ),
    },
    Definition {
        name: "unsettled: WHAT",
        new: Metric::Unsettled,
        dependence: EndDependence::Flag,
        needs: Needs::Nothing,
        label: |what| tr!("trials in which, at the end, {what}", "结束时{what}的试验"),
        meaning: localized(
            "1 if writes were served at the end, but the trial had not recovered because of \
             `work`, `two masters`, `servers` or `clients`.",
            "试验结束时可以写入，但因为 `work`、`two masters`、`servers` 或 `clients` 还不算恢复。",
        ),
    },
    Definition {
        name: "stuck: CLIENT",
        new: Metric::Stuck,
        dependence: EndDependence::Flag,
        needs: Needs::Clients,
        label: |client| tr!("trials in which {client} was stuck", "{client} 卡住的试验"),
        meaning: localized(
            "1 if the client tried in vain to write for much longer than the servers were down.",
            "客户端写不进去的时间远长于服务器不可用的时间。",
        ),
    },
    Definition {
        name: "failed",
        new: |_| Metric::Failed,
        dependence: EndDependence::Flag,
        needs: Needs::Report,
        label: |_| tr!("failed trials", "未通过的试验"),
        meaning: localized(
            "Whether the trial missed an expectation or violated an invariant.",
            "试验未满足预期，或违反了不变量。",
        ),
    },
    Definition {
        name: "mechanism: MECHANISM",
        new: Metric::Mechanism,
        dependence: EndDependence::Flag,
        needs: Needs::Cluster,
        label: |mechanism| tr!("trials with \"{mechanism}\"", "出现“{mechanism}”的试验"),
        meaning: localized(
            "1 if this mechanism, such as `split vote`, played a part in a failover.",
            "某次故障转移中出现了这种现象。",
        ),
    },
    Definition {
        name: "held: EXPECTATION",
        new: Metric::Held,
        dependence: EndDependence::Flag,
        needs: Needs::Nothing,
        label: |expectation| tr!("trials that met \"{expectation}\"", "满足“{expectation}”的试验"),
        meaning: localized(
            "1 if the expectation was met every time, otherwise 0.",
            "每次检查都满足这条预期。",
        ),
    },
    Definition {
        name: "violated: INVARIANT",
        new: Metric::Violated,
        dependence: EndDependence::Flag,
        needs: Needs::Nothing,
        label: |invariant| tr!("trials that violated {invariant}", "违反 {invariant} 的试验"),
        meaning: localized(
            "1 if an invariant was violated that is not in `breaks`.",
            "违反了一条不在 `breaks` 中的不变量。",
        ),
    },
    Definition {
        name: "not violated: INVARIANT",
        new: Metric::NotViolated,
        dependence: EndDependence::Flag,
        needs: Needs::Nothing,
        label: |invariant| {
            tr!("trials that did not violate {invariant}", "没有违反 {invariant} 的试验")
        },
        meaning: localized(
            "1 if an invariant in `breaks` held.",
            "`breaks` 中的不变量并未被违反。",
        ),
    },
];

/// The Chinese for [`Mechanism::NAMES`].
const MECHANISMS_IN_CHINESE: [&str; Mechanism::NAMES.len()] = [
    "选票分散",
    "多个从节点竞选",
    "选举失败后重试",
    "从节点率先判定 FAIL",
    "恢复后再次中断",
    "槽短暂无人负责",
    "排名更新",
    "从节点因数据太旧而不参选",
    "从节点迁移",
    "延迟确认",
];

impl Metric {
    /// Returns `None` for [`Metric::Other`].
    pub(super) fn definition(&self) -> Option<&'static Definition> {
        static VARIANTS: LazyLock<Vec<Discriminant<Metric>>> = LazyLock::new(|| {
            METRICS.iter().map(|known| discriminant(&(known.new)(String::new()))).collect()
        });
        let variant = discriminant(self);
        METRICS.get(VARIANTS.iter().position(|known| *known == variant)?)
    }

    /// Returns a noun phrase, such as `lost writes of app`.
    pub fn label(&self) -> String {
        match self.definition() {
            Some(known) => (known.label)(&self.placeholder()),
            None => self.name(),
        }
    }

    pub(crate) fn meaning(&self) -> String {
        self.definition().map(|known| known.meaning.to_string()).unwrap_or_default()
    }

    /// Returns the value of the name's placeholder, in the current language.
    fn placeholder(&self) -> String {
        let stored = self.argument().unwrap_or_default();
        let translated = match self {
            Metric::Later(number, time) => {
                let time = time.label();
                Some(tr!("{time} in failover {number}", "第 {number} 次故障转移中{time}"))
            }
            Metric::Phase(_) => self.phase().map(|phase| phase.name().to_string()),
            Metric::LostBy(_) => {
                let cause = Cause::ALL.into_iter().find(|cause| cause.name() == stored);
                cause.map(|cause| cause.text().to_string())
            }
            Metric::FullSyncsBy(_) => {
                let cause = SyncCause::ALL.into_iter().find(|&it| Metric::from(it) == *self);
                cause.map(|cause| cause.name().to_string())
            }
            Metric::Unsettled(_) => {
                let what = Unsettled::ALL.into_iter().find(|&it| Metric::from(it) == *self);
                what.map(|what| what.text().to_string())
            }
            Metric::Mechanism(_) => {
                let index = Mechanism::NAMES.iter().position(|&name| name == stored);
                index.map(|i| localized(Mechanism::NAMES[i], MECHANISMS_IN_CHINESE[i]).to_string())
            }
            _ => None,
        };
        translated.unwrap_or_else(|| stored.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_metric_is_read_back_from_its_name_and_reports_keep_the_order_of_the_table() {
        let all = Vec::from_iter(METRICS.iter().map(|known| (known.new)("a: b".into())));
        for metric in &all {
            assert_eq!(Metric::parse(&metric.name()), *metric);
        }
        assert!(all.is_sorted_by(|a, b| a < b));
    }

    #[test]
    fn a_name_that_only_resembles_a_metric_is_another_one() {
        for name in ["outages", "outage: x", "stuck", "#1 won", "#2 outage", "#02 won", "#N METRIC"]
        {
            assert_eq!(Metric::parse(name), Metric::Other(name.into()));
        }
    }
}
