//! The operator's commands in `run --format json`.

use serde::Serialize;

use crate::cli::json::since_formed;
use analysis::{Failure, Operation, OperationKind, Operations, Progress};
use engine::check::Outcome;

/// A command of the operator. Times are ms since the deployment was formed.
#[derive(Serialize)]
pub(super) struct OperationJson<'a> {
    /// `command`, `redis-cli`, `copy` or `remove`.
    kind: &'static str,
    /// The node of a `command`; otherwise null.
    node: Option<&'a str>,
    /// The command, or the arguments of redis-cli, `cp` or `rm`.
    line: String,
    /// When it began.
    from_ms: f64,
    /// When its work was over, which for a failover or a migration is after its reply; null if it
    /// was not when the run ended.
    to_ms: Option<f64>,
    /// `done`, `failed` or `running`.
    outcome: &'static str,
    /// How it failed: `error`, `abandoned` after it was accepted, `unconfirmed` for lack of
    /// `--cluster-yes`, `not-running`, `process-ended` or `no-such-file`; otherwise null.
    failure: Option<&'static str>,
    /// The sentence of the server or of redis-cli about the failure or, while it is running, about
    /// its last failed attempt; otherwise null.
    message: Option<String>,
    /// Whether it has failed, and an expectation of the scenario is about that.
    expected: bool,
    /// The exit code of redis-cli, which can be 0 after a failure; null if there is none.
    exit_code: Option<u8>,
    /// The number of slots that it has moved; null unless that is its task.
    slots_moved: Option<u32>,
}

impl<'a> OperationJson<'a> {
    pub fn all(outcome: &'a Outcome, operations: &Operations) -> Vec<OperationJson<'a>> {
        let json = |operation| Self::of(outcome, operation, operations);
        operations.all.iter().map(json).collect()
    }

    fn of(outcome: &'a Outcome, operation: &Operation, all: &Operations) -> OperationJson<'a> {
        let w = &outcome.world;
        let Operation { host, span, line, .. } = operation;
        let (kind, line) = match &operation.kind {
            OperationKind::Command => ("command", line.to_string()),
            OperationKind::RedisCli => ("redis-cli", line.to_string()),
            OperationKind::Copy { to } => ("copy", format!("{line} {to}")),
            OperationKind::Remove => ("remove", line.to_string()),
        };
        OperationJson {
            kind,
            node: (operation.kind == OperationKind::Command).then(|| w.names.host_name(*host)),
            line,
            from_ms: since_formed(w, span.from),
            to_ms: span.is_over.then(|| since_formed(w, span.to)),
            outcome: match operation.progress {
                Progress::Running { .. } => "running",
                Progress::Done => "done",
                Progress::Failed(_) => "failed",
            },
            failure: operation.failure().map(failure_name),
            message: operation.complaint().map(String::from),
            expected: all.is_foreseen(operation, outcome),
            exit_code: operation.exit.map(|exit| exit.code),
            slots_moved: operation.slots_moved,
        }
    }
}

fn failure_name(failure: &Failure) -> &'static str {
    match failure {
        Failure::Error(_) => "error",
        Failure::Abandoned(_) => "abandoned",
        Failure::Unconfirmed(_) => "unconfirmed",
        Failure::NotRunning => "not-running",
        Failure::ProcessEnded(_) => "process-ended",
        Failure::NoSuchFile => "no-such-file",
    }
}
