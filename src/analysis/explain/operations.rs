//! Says what has come of the operator's commands.

use super::causes::shorten_command;
use super::episodes::since_formed;
use super::outage::names;
use crate::account::operations::{
    Failure, Operation, OperationKind, Operations, Progress, ShutdownTimeout,
};
use engine::base::tr;
use engine::check::{Outcome, ledger::UndoneFlush};
use engine::trace::HostId;
use engine::world::World;
use engine::world::probe::blocker::CommandBlocker;
use support::{Order as _, counted};

/// The number of sentences about commands that are not done, without and with `-v`.
const MAX_SENTENCES: usize = 2;
const MAX_VERBOSE_SENTENCES: usize = 20;
/// A longer sentence of a server, such as the error of a script, is cut.
const MAX_QUOTE_CHARS: usize = 200;

/// Names the commands that have failed, are not done or were undone, and the shutdowns that have
/// waited in vain. The errors of a lesson are deliberate, so only its story has them.
pub(crate) fn unfinished(
    outcome: &Outcome,
    operations: &Operations,
    is_lesson: bool,
    is_verbose: bool,
) -> Option<String> {
    let w = &outcome.world;
    let mut unfinished = Vec::new();
    if !is_lesson {
        unfinished = operations.unforeseen_failures(outcome);
        // A note already names the steps that have hit a node which was down.
        unfinished.retain(|operation| operation.failure() != Some(&Failure::NotRunning));
        let is_unfinished = |it: &&Operation| it.is_running() || has_dropped_keys(it);
        unfinished.extend(operations.all.iter().filter(is_unfinished));
    }
    let mut groups = group_alike(unfinished);
    // If there is no room for all, a reshard matters more than a mistyped command.
    groups.order_by_key(|group| group[0].slots_moved.is_none());
    let most = if is_verbose { MAX_VERBOSE_SENTENCES } else { MAX_SENTENCES };
    let others: usize = groups.iter().skip(most).map(Vec::len).sum();
    groups.truncate(most);
    groups.order_by_key(|group| group[0].span.from);
    let mut sentences = Vec::from_iter(groups.iter().map(|group| group_sentence(w, group)));
    if others > 0 {
        let others = counted(others, "other command", "条命令");
        sentences.push(tr!("{others} did not succeed either.", "另有 {others}没有成功。"));
    }
    sentences.extend(outcome.book.undone_flushes.iter().map(|flush| flush_sentence(w, *flush)));
    sentences.extend(shutdown_sentence(w, &operations.shutdown_timeouts));
    (!sentences.is_empty()).then(|| sentences.join(&tr!(" ", "")))
}

fn flush_sentence(w: &World, flush: UndoneFlush) -> String {
    let master = w.names.host_name(flush.master);
    if flush.successor == flush.master {
        return tr!(
            "The flush of {master} was undone, because it restarted from an older dump.",
            "{master} 重启时加载了较早的 RDB 文件，所以清空的数据又回来了。"
        );
    }
    let successor = w.names.host_name(flush.successor);
    tr!(
        "The flush of {master} was undone, because {successor} took over without it.",
        "{successor} 没有收到清空命令就接管了，所以 {master} 上清空的数据又回来了。"
    )
}

/// Returns whether a migration is done although its target has rejected a part of it.
fn has_dropped_keys(operation: &Operation) -> bool {
    operation.progress == Progress::Done
        && operation.rejection.as_ref().is_some_and(|rejection| rejection.is_ignored)
}

/// Groups the repetitions of a command that have the same outcome, also on other nodes.
fn group_alike(operations: Vec<&Operation>) -> Vec<Vec<&Operation>> {
    let mut groups: Vec<Vec<&Operation>> = Vec::new();
    for operation in operations {
        let is_alike = |other: &Operation| {
            (&other.kind, &other.line) == (&operation.kind, &operation.line)
                && (&other.progress, other.slots_moved)
                    == (&operation.progress, operation.slots_moved)
        };
        match groups.iter_mut().find(|group| is_alike(group[0])) {
            Some(group) => group.push(operation),
            None => groups.push(vec![operation]),
        }
    }
    groups
}

fn group_sentence(w: &World, group: &[&Operation]) -> String {
    let first = group[0];
    let mut hosts = Vec::from_iter(group.iter().map(|operation| operation.host));
    hosts.sort();
    hosts.dedup();
    let name = name_on(w, first, &hosts);
    let mut sentences = vec![match first.failure() {
        Some(failure) => {
            let earliest = group.iter().fold(first.span.to, |at, it| at.min(it.span.to));
            let at = since_formed(w, earliest).readable();
            let why = reason(w, failure);
            if first.kind != OperationKind::Command && group.len() > 1 || group.len() > hosts.len()
            {
                let times = counted(group.len(), "time", "次");
                tr!(
                    "{name} failed {times}, first at {at}: {why}.",
                    "{name} 失败了 {times}，第一次在 {at}：{why}。"
                )
            } else {
                tr!("{name} failed at {at}: {why}.", "{name} 在 {at} 时失败：{why}。")
            }
        }
        None if first.is_running() => running_sentence(w, first, &name),
        None => tr!("{name} completed despite errors.", "{name} 出了错，却照常完成。"),
    }];
    if let Some(rejection) = &first.rejection {
        let target = w.names.host_name(rejection.target);
        let error = quoted(&rejection.error);
        sentences.push(tr!(
            "{target} rejected the imported data: {error}.",
            "{target} 拒绝写入迁来的数据：{error}。"
        ));
    }
    if let Some(Failure::Unconfirmed(_)) = first.failure() {
        sentences.push(tr!(
            "Nobody answered this question: add `--cluster-yes`.",
            "没有人回答这个问题，请加上 `--cluster-yes`。"
        ));
    }
    sentences.extend(moved_slots(first).map(|slots| match slots {
        0 => tr!("No slot moved.", "没有迁移任何槽。"),
        _ => tr!("{} moved.", "已迁移 {}。", counted(slots, "slot", "个槽")),
    }));
    sentences.join(&tr!(" ", ""))
}

fn running_sentence(w: &World, operation: &Operation, name: &str) -> String {
    let time = operation.span.length().readable();
    let is_unanswered = operation.requests.last().is_some_and(|request| request.reply.is_none());
    if let Some(CommandBlocker::Silent(addr)) = w.command_blocker(operation.host) {
        let node = w.name_at(addr);
        tr!(
            "{name} was not done after {time}, when the run ended. It hung on {node}, which does \
             not respond.",
            "运行结束时，{name} 已执行 {time}，卡在没有响应的 {node} 上。"
        )
    } else if let Some(setback) = operation.complaint() {
        let setback = quoted(setback);
        tr!(
            "{name} was not done after {time}, when the run ended. An attempt had failed: {setback}.",
            "运行结束时，{name} 已执行 {time}，仍未完成。有一次尝试失败：{setback}。"
        )
    } else if is_unanswered {
        tr!(
            "{name} had no reply after {time}, when the run ended.",
            "运行结束时，{name} 已等待 {time}，仍没有响应。"
        )
    } else {
        tr!(
            "{name} was still working after {time}, when the run ended.",
            "运行结束时，{name} 已执行 {time}，仍在进行。"
        )
    }
}

/// Names the first master that has waited until `shutdown-timeout`, and counts the others.
fn shutdown_sentence(w: &World, timeouts: &[ShutdownTimeout]) -> Option<String> {
    let (first, others) = timeouts.split_first()?;
    let node = w.names.host_name(first.node);
    let time = first.span.length().readable();
    let replicas = match first.lagging_replicas {
        1 => tr!("its lagging replica", "落后的从节点"),
        count => tr!("{count} lagging replicas", " {count} 个落后的从节点"),
    };
    let text = tr!(
        "Before it shut down, {node} paused writes and waited {time} for {replicas}, until \
         `shutdown-timeout`",
        "{node} 关闭前暂停写入，等待{replicas} {time}，直到 `shutdown-timeout` 到期"
    );
    Some(match others.len() {
        0 => tr!("{text}.", "{text}。"),
        more => tr!("{text} ({more} more like this).", "{text}（另有 {more} 次类似情况）。"),
    })
}

/// Says how many slots an operation that is done has moved, and how long that took.
pub(crate) fn slot_move_sentence(w: &World, operation: &Operation) -> String {
    let name = name(w, operation);
    let time = operation.span.length().readable();
    match moved_slots(operation) {
        None => tr!("{name} took {time}.", "{name} 用时 {time}。"),
        Some(0) => tr!("{name} found no slot to move.", "{name} 没有找到需要迁移的槽。"),
        Some(slots) => {
            let slots = counted(slots, "slot", "个槽");
            tr!("{name} moved {slots} in {time}.", "{name} 迁移了 {slots}，用时 {time}。")
        }
    }
}

/// Returns the number of slots that moved, where that is news. A `fix` seldom has to move one.
pub(crate) fn moved_slots(operation: &Operation) -> Option<u32> {
    operation.slots_moved.filter(|&slots| slots > 0 || operation.subcommand() != Some("fix"))
}

/// Names an operation, as in "`CLUSTER FAILOVER` on n4".
pub(crate) fn name(w: &World, operation: &Operation) -> String {
    name_on(w, operation, &[operation.host])
}

fn name_on(w: &World, operation: &Operation, nodes: &[HostId]) -> String {
    let line = shorten_command(w, &operation.line);
    match &operation.kind {
        OperationKind::Command => tr!("`{line}` on {}", "{} 上的 `{line}`", names(w, nodes)),
        OperationKind::RedisCli => match operation.subcommand() {
            Some(subcommand) => format!("`redis-cli --cluster {subcommand}`"),
            None => format!("`redis-cli {line}`"),
        },
        OperationKind::Copy { to } => format!("`cp {line} {to}`"),
        OperationKind::Remove => format!("`rm {line}`"),
    }
}

/// Returns the words of the server or of redis-cli, or else a clause.
pub(crate) fn reason(w: &World, failure: &Failure) -> String {
    match failure {
        Failure::Error(words) | Failure::Abandoned(words) | Failure::Unconfirmed(words) => {
            quoted(words)
        }
        Failure::NotRunning => tr!("the node was not running", "节点没有运行"),
        Failure::ProcessEnded(node) => {
            tr!("{} went down before it was done", "{} 在完成之前下线", w.names.host_name(*node))
        }
        Failure::NoSuchFile => tr!("there is no such file", "文件不存在"),
    }
}

/// Quotes the first line of what a server has said, without its full stop.
pub(crate) fn quoted(words: &str) -> String {
    let line = words.lines().next().unwrap_or_default().trim_end_matches(['.', ' ']);
    match line.char_indices().nth(MAX_QUOTE_CHARS) {
        Some((end, _)) => format!("`{}...`", &line[..end]),
        None => format!("`{line}`"),
    }
}
