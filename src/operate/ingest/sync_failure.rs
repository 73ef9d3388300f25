//! The reasons that logs give for a failed sync between a replica and its master.

use super::link::is_sync_error;
use super::verdict::{Harm, LogProblem, Quote};
use engine::base::tr;
use engine::trace::read::captures;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SyncCause {
    Refused,
    Unreachable,
    UnknownName,
    Password,
    Permission,
    ProtectedMode,
    MasterHasNoLink,
    MasterCannotSave,
    BufferLimit,
    Timeout,
    NewerFormat,
    ReplicaCannotStore,
    ReplicaCannotLoad,
}

/// Parts of the errors with which a replica fails to begin a sync.
const HANDSHAKE_ERRORS: [(&str, SyncCause); 16] = [
    ("Connection refused", SyncCause::Refused),
    ("No route to host", SyncCause::Unreachable),
    ("is unreachable", SyncCause::Unreachable),
    ("Connection timed out", SyncCause::Unreachable),
    ("Operation timed out", SyncCause::Unreachable),
    ("Name or service not known", SyncCause::UnknownName),
    ("Name does not resolve", SyncCause::UnknownName),
    ("failure in name resolution", SyncCause::UnknownName),
    ("NOAUTH", SyncCause::Password),
    ("WRONGPASS", SyncCause::Password),
    ("Unable to AUTH", SyncCause::Password),
    ("NOPERM", SyncCause::Permission),
    ("DENIED", SyncCause::ProtectedMode),
    ("NOMASTERLINK", SyncCause::MasterHasNoLink),
    ("not connected with my", SyncCause::MasterHasNoLink),
    ("MISCONF", SyncCause::MasterCannotSave),
];

/// The lines with which a replica gives up a transfer or a link.
const TRANSFER_ERRORS: [(&str, SyncCause); 7] = [
    ("Timeout receiving bulk data from master", SyncCause::Timeout),
    ("MASTER timeout: no data nor PING received", SyncCause::Timeout),
    ("Can't handle RDB format version", SyncCause::NewerFormat),
    ("Opening the temp file needed for MASTER", SyncCause::ReplicaCannotStore),
    ("Write error or short write writing to the DB dump file", SyncCause::ReplicaCannotStore),
    ("Failed trying to rename the temp DB", SyncCause::ReplicaCannotStore),
    ("Failed trying to load the MASTER synchronization DB", SyncCause::ReplicaCannotLoad),
];

impl SyncCause {
    /// Returns why a replica could not begin a sync, if its line says so.
    pub fn of_handshake(text: &str) -> Option<SyncCause> {
        if !is_sync_error(text) {
            return None;
        }
        HANDSHAKE_ERRORS.iter().find(|(part, _)| text.contains(part)).map(|(_, cause)| *cause)
    }

    /// Returns why a replica gave up a sync that had begun, if its line says so.
    pub fn of_transfer(text: &str) -> Option<SyncCause> {
        let found = TRANSFER_ERRORS.iter().find(|(phrase, _)| captures(phrase, text).is_some());
        found.map(|(_, cause)| *cause)
    }

    /// Returns why a master drops a replica, if its line says so.
    pub fn on_master(text: &str) -> Option<SyncCause> {
        let is = |phrase: &str| captures(phrase, text).is_some();
        if is("Client ~overcoming of output buffer limits") {
            let flags = text.split(' ').find_map(|word| word.strip_prefix("flags="));
            flags.is_none_or(|flags| flags.contains('S')).then_some(SyncCause::BufferLimit)
        } else if is("Disconnecting timedout replica") {
            Some(SyncCause::Timeout)
        } else if is("BGSAVE for replication failed") || is("SYNC failed. BGSAVE") {
            Some(SyncCause::MasterCannotSave)
        } else {
            None
        }
    }

    /// Returns a sentence, for a line that is only quoted.
    pub fn meaning(self, replica: &str) -> String {
        let why = self.clause();
        tr!("{replica} failed to sync, because {why}.", "{replica} 曾同步失败，因为{why}。")
    }

    /// Says in a clause what goes wrong for the replica.
    pub fn clause(self) -> String {
        match self {
            SyncCause::Refused => {
                tr!("connections to its master are refused", "它与主节点的连接被拒绝")
            }
            SyncCause::Unreachable => tr!("it cannot reach its master", "它连不上主节点"),
            SyncCause::UnknownName => {
                tr!("the name of its master does not resolve", "主节点的主机名无法解析")
            }
            SyncCause::Password => {
                tr!("it cannot authenticate to its master", "它无法通过主节点的认证")
            }
            SyncCause::Permission => {
                tr!("its user lacks a permission on the master", "它的用户在主节点上缺少权限")
            }
            SyncCause::ProtectedMode => {
                tr!("its master is in protected mode", "主节点处于保护模式")
            }
            SyncCause::MasterHasNoLink => tr!(
                "its master is itself a replica that is not in sync",
                "它的主节点本身是一个没有同步的从节点"
            ),
            SyncCause::MasterCannotSave => {
                tr!("its master cannot save its data", "主节点无法保存数据")
            }
            SyncCause::BufferLimit => tr!(
                "it exceeds client-output-buffer-limit on its master",
                "它超出了主节点的 client-output-buffer-limit"
            ),
            SyncCause::Timeout => tr!(
                "the link is silent for longer than repl-timeout",
                "连接上没有数据的时间超过了 repl-timeout"
            ),
            SyncCause::NewerFormat => {
                tr!("it cannot read the RDB format of its master", "它无法读取主节点的 RDB 格式")
            }
            SyncCause::ReplicaCannotStore => {
                tr!(
                    "it cannot write the master's snapshot to its disk",
                    "它无法把主节点的快照写入磁盘"
                )
            }
            SyncCause::ReplicaCannotLoad => {
                tr!("it cannot load the master's snapshot", "它无法加载主节点的快照")
            }
        }
    }

    /// Returns whether it may be only a symptom of a failed master.
    fn may_be_symptom(self) -> bool {
        use SyncCause::{MasterHasNoLink, Refused, Timeout, UnknownName, Unreachable};
        matches!(self, Refused | Unreachable | UnknownName | MasterHasNoLink | Timeout)
    }
}

/// A failed sync, and the line that says why.
#[derive(Clone, Debug)]
pub(super) struct SyncFailure {
    pub cause: SyncCause,
    pub line: Quote,
}

impl SyncFailure {
    /// Returns the problem that `text` and `detail` describe, with this failure as its evidence.
    pub fn problem(&self, harm: Harm, text: String, detail: Option<String>) -> LogProblem {
        let mut problem = LogProblem::new(harm, text, &self.line);
        problem.has_cause = !self.cause.may_be_symptom();
        problem.details.extend(detail);

        problem
    }
}
