//! The lines of a story about what the operator types, and what comes of it.

use super::{NodeEvent, NodeEventKind, Operation as Line, describe_node_events};
use crate::account::operations::{Failure, Operation, OperationKind, Operations};
use crate::account::operations::{Progress, Reply, Request};
use crate::explain::causes::shorten_command;
use crate::explain::operations::{moved_slots, name, quoted, reason};
use crate::story::Rank;
use engine::base::{SimTime, tr};
use engine::world::World;
use support::{Order as _, counted};

/// Longer replies are left to `-v`, unless they are errors.
const MAX_REPLY_BYTES: usize = 20;

pub(super) fn command_lines(w: &World, operations: &Operations) -> Vec<Line> {
    let line = |at: SimTime, text| Line { at, text, nodes: Vec::new(), rank: Rank::Command };
    let mut starts = Vec::new();
    let mut requests = Vec::new();
    let mut ends = Vec::new();
    for operation in &operations.all {
        starts.extend(start_text(w, operation).map(|text| line(operation.span.from, text)));
        requests.extend(operation.requests.iter().map(|request| request_event(w, request)));
        if let Some(exit) = operation.exit {
            ends.push(line(exit.at, exit_text(w, operation, exit.code)));
        }
        ends.extend(work_end_text(w, operation).map(|text| line(operation.span.to, text)));
    }
    requests.order_by_key(|request| request.at);
    [describe_node_events(w, requests), starts, ends].concat()
}

/// A command to a node begins with its request, which has a line of its own.
fn start_text(w: &World, operation: &Operation) -> Option<String> {
    let line = &operation.line;
    let is_done = operation.progress == Progress::Done;
    Some(match &operation.kind {
        OperationKind::Command => return None,
        OperationKind::RedisCli => format!("`redis-cli {}`", shorten_command(w, line)),
        OperationKind::Copy { to } if is_done => {
            tr!("the operator copies {line} to {to}", "运维人员把 {line} 复制到 {to}")
        }
        OperationKind::Copy { .. } => {
            tr!("the operator finds no {line} to copy", "运维人员找不到要复制的 {line}")
        }
        OperationKind::Remove if is_done => {
            tr!("the operator removes {line}", "运维人员删除 {line}")
        }
        OperationKind::Remove => {
            tr!("the operator finds no {line} to remove", "运维人员找不到要删除的 {line}")
        }
    })
}

fn request_event(w: &World, request: &Request) -> NodeEvent {
    let command = shorten_command(w, &request.text);
    let text = match request.reply.as_ref().and_then(shown_reply) {
        Some(reply) => tr!("answers `{command}` with {reply}", "收到 `{command}`，返回 {reply}"),
        None => tr!("receives `{command}`", "收到 `{command}`"),
    };
    let kind = NodeEventKind::Other(text);
    NodeEvent { at: request.at, node: request.node, kind, rank: Rank::Command }
}

/// Quotes an error or a short reply. A plain OK is not worth mentioning.
fn shown_reply(reply: &Reply) -> Option<String> {
    if let Some(error) = reply.error() {
        return Some(quoted(error));
    }
    let text = reply.text.trim();
    let is_short = (1..=MAX_REPLY_BYTES).contains(&text.len()) && !text.contains('\n');
    (is_short && text != "OK").then(|| format!("`{text}`"))
}

fn exit_text(w: &World, operation: &Operation, code: u8) -> String {
    let mut text = tr!("redis-cli ends with exit code {code}", "redis-cli 结束，退出码 {code}");
    // The line of a request has its error, and the work that it begins has a line of its own.
    if operation.requests.last().is_some_and(|request| request.reply.is_some()) {
        return text;
    }
    match moved_slots(operation) {
        None => {}
        Some(0) => text = tr!("{text}, without moving a slot", "{text}，没有迁移任何槽"),
        Some(slots) => {
            let slots = counted(slots, "slot", "个槽");
            text = tr!("{text}, after moving {slots}", "{text}，迁移了 {slots}");
        }
    }
    match operation.failure() {
        Some(failure) => tr!("{text}: {}", "{text}：{}", reason(w, failure)),
        None => text,
    }
}

/// Describes the end of work that went on after its reply. A promotion has lines of its own.
fn work_end_text(w: &World, operation: &Operation) -> Option<String> {
    operation.requests.last()?.reply.as_ref()?;
    let name = name(w, operation);
    match &operation.progress {
        Progress::Failed(failure @ (Failure::Abandoned(_) | Failure::ProcessEnded(_))) => {
            Some(tr!("{name} fails: {}", "{name} 失败：{}", reason(w, failure)))
        }
        Progress::Done => {
            let slots = counted(operation.slots_moved?, "slot", "个槽");
            Some(tr!("{name} has moved {slots}", "{name} 迁移了 {slots}"))
        }
        _ => None,
    }
}
