//! Each command of an operator, with its outcome in the words of the server or of redis-cli.
//!
//! `reader` follows the trace. `work` knows the commands that go on after their reply, and
//! `migrations` whose command has moved a slot. `foreseen` compares failures with expectations.

mod foreseen;
mod migrations;
mod reader;
#[cfg(test)]
mod tests;
mod work;

use std::sync::Arc;

use engine::base::SimTime;
use engine::redis::tools::cli::subcommand;
use engine::service::Span;
use engine::trace::{FactId, HostId};
pub use reader::OperationsReader;

/// What the operator has done since the deployment was formed, as it stood at one time.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Operations {
    /// In the order in which they began.
    pub all: Vec<Operation>,
    pub shutdown_timeouts: Vec<ShutdownTimeout>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation {
    pub kind: OperationKind,
    /// The node of a command, or the host of redis-cli. No host for a file.
    pub host: HostId,
    /// The command, the arguments of redis-cli, or the file that is copied or removed.
    pub line: Arc<str>,
    /// It lasts until its work is over, which for a failover or a migration is after its reply.
    pub span: Span,
    pub progress: Progress,
    /// One for a command that has reached its node, more if redis-cli was redirected, and none for
    /// `redis-cli --cluster`.
    pub requests: Vec<Request>,
    /// When and how redis-cli has exited.
    pub exit: Option<ToolExit>,
    /// `None` unless its task is to move slots.
    pub slots_moved: Option<u32>,
    pub rejection: Option<ImportRejection>,
}

/// The first error with which the target of an atomic migration has rejected imported commands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ImportRejection {
    pub target: HostId,
    pub error: Arc<str>,
    /// Whether the target has taken the slots all the same.
    pub is_ignored: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OperationKind {
    Command,
    RedisCli,
    Copy { to: Arc<str> },
    Remove,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Progress {
    /// `setback` is the server's reason why the latest attempt to move slots has failed.
    Running {
        setback: Option<Arc<str>>,
    },
    Done,
    Failed(Failure),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Failure {
    /// The error that a server has replied, or the line with which redis-cli has given up.
    Error(Arc<str>),
    /// The reason with which a server has given up a failover or a migration that it had accepted.
    Abandoned(Arc<str>),
    /// The question that redis-cli has asked for lack of `--cluster-yes`, and that nobody answered.
    Unconfirmed(Arc<str>),
    /// The node had no running process.
    NotRunning,
    /// The process of this node has ended before it was done.
    ProcessEnded(HostId),
    NoSuchFile,
}

/// A command on its way to one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    pub event: FactId,
    pub node: HostId,
    pub at: SimTime,
    pub text: Arc<str>,
    pub reply: Option<Reply>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reply {
    pub at: SimTime,
    /// As redis-cli prints it on a terminal.
    pub text: Arc<str>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ToolExit {
    pub at: SimTime,
    pub code: u8,
}

/// A master has waited for lagging replicas until `shutdown-timeout`. Its writes were paused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ShutdownTimeout {
    pub node: HostId,
    pub span: Span,
    pub lagging_replicas: u32,
}

impl Operations {
    /// Returns the operations that began at this time or later.
    pub fn since(&self, from: SimTime) -> &[Operation] {
        &self.all[self.all.partition_point(|operation| operation.span.from < from)..]
    }

    /// Returns the operations whose task is to move slots.
    pub fn slot_moves(&self) -> impl Iterator<Item = &Operation> {
        self.all.iter().filter(|operation| operation.slots_moved.is_some())
    }

    /// Returns the longest operation that moves slots. One that is not over counts as the longest.
    /// `None` if any has failed, because the others are then only a part of the work.
    pub fn longest_slot_move(&self) -> Option<&Operation> {
        if self.slot_moves().any(|operation| operation.failure().is_some()) {
            return None;
        }
        self.slot_moves().max_by_key(|it| (it.is_running(), it.span.length()))
    }
}

impl Operation {
    pub fn is_running(&self) -> bool {
        matches!(self.progress, Progress::Running { .. })
    }

    pub fn failure(&self) -> Option<&Failure> {
        if let Progress::Failed(failure) = &self.progress { Some(failure) } else { None }
    }

    /// Returns what the server or redis-cli has said about its failure, or about its last setback.
    pub fn complaint(&self) -> Option<&str> {
        match &self.progress {
            Progress::Running { setback } => setback.as_deref(),
            Progress::Failed(
                Failure::Error(words) | Failure::Abandoned(words) | Failure::Unconfirmed(words),
            ) => Some(words),
            Progress::Failed(_) | Progress::Done => None,
        }
    }

    /// Returns the subcommand of `redis-cli --cluster`, such as `reshard`.
    pub fn subcommand(&self) -> Option<&str> {
        subcommand(self.line.split(' ')).filter(|_| self.kind == OperationKind::RedisCli)
    }
}

impl Reply {
    /// Returns the server's sentence, if this is an error.
    pub fn error(&self) -> Option<&str> {
        self.text.strip_prefix("(error) ").map(str::trim_end)
    }
}
