//! The words for the causes of full synchronisations.

use super::SyncCause;
use crate::base::{Localized, localized};

impl SyncCause {
    /// The English one is used in JSON and in the names of metrics.
    pub fn name(self) -> Localized {
        match self {
            SyncCause::NoHistory => localized("no history", "没有复制历史"),
            SyncCause::OtherHistory => localized("other history", "复制历史不同"),
            SyncCause::Backlog => localized("backlog", "积压缓冲区不足"),
            SyncCause::OutputBuffer => localized("output buffer", "输出缓冲区已满"),
            SyncCause::Timeout => localized("timeout", "超时"),
            SyncCause::Interrupted => localized("interrupted", "被中断"),
            SyncCause::Unknown => localized("unknown", "原因不明"),
        }
    }

    pub fn clause(self) -> Localized {
        match self {
            SyncCause::NoHistory => localized(
                "the replica did not know where it had left off",
                "从节点不知道自己上次同步到了哪里",
            ),
            SyncCause::OtherHistory => localized(
                "the master did not have the history that the replica wanted to continue",
                "主节点没有从节点想要接续的那段复制历史",
            ),
            SyncCause::Backlog => localized(
                "the master's backlog did not hold all that the replica had missed",
                "主节点的积压缓冲区里没有从节点落下的全部数据",
            ),
            SyncCause::OutputBuffer => localized(
                "`client-output-buffer-limit` ended the one before",
                "上一次同步因 `client-output-buffer-limit` 而中止",
            ),
            SyncCause::Timeout => localized(
                "`repl-timeout` ended the one before",
                "上一次同步因 `repl-timeout` 而中止",
            ),
            SyncCause::Interrupted => {
                localized("the one before was not completed", "上一次同步没有完成")
            }
            SyncCause::Unknown => localized(
                "of something that only the logs show (`--log`)",
                "只有日志（`--log`）里才有记录",
            ),
        }
    }
}
