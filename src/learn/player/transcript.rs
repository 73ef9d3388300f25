//! The commands of a run with their output: those of the scenario, and those that the user typed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::typed_commands::TypedCommands;
use super::{accounts::Accounts, coach::WatchedRun};
use analysis::{Failure, Operation, OperationKind, Operations, Progress};
use engine::base::{Dur, Id, Localized, SimTime, localized, tr};
use engine::params::{ignored_in_command, without_effect};
use engine::redis::tools::cli::{Admin, Redirect, connect_error};
use engine::resp::Value;
use engine::trace::{FactId, HostId};
use engine::world::probe::blocker::CommandBlocker;
use engine::world::{World, files, plan::Action, time_travel::Timeline};
use scenario::{shell, steps};
use support::Order as _;

/// redis-cli prints how long a reply took if it was at least this long.
const SLOW_REPLY: Dur = Dur::ms(500);

const NO_ANSWER: Localized = localized("(no answer yet)", "（还没有响应）");
const STILL_RUNS: Localized = localized("(still running)", "（还在运行）");

/// A command and what has come of it so far.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CommandExchange {
    pub at: SimTime,
    /// Whether the user typed the command. Otherwise it is a step of the scenario.
    pub by_user: bool,
    /// The line as a person would type it, such as `n1> GET cart` or `kill n1`.
    pub command: String,
    /// The words of the Redis command in it, if it has one.
    pub request: Option<Vec<String>>,
    /// The node that the command was sent to, or the host of the redis-cli that it started.
    pub host: Option<HostId>,
    /// The output as redis-cli prints it on a terminal.
    pub reply: Vec<Arc<str>>,
    /// Remarks in parentheses that redis-cli would not print, such as whom it is waiting for.
    pub notes: Vec<String>,
    /// The redirections that redis-cli has followed.
    pub redirects: Vec<Redirect>,
    pub status: CommandStatus,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CommandStatus {
    Pending,
    Done,
    /// The reply is an error, or redis-cli has failed.
    Failed,
    /// The command never reached a server.
    Refused,
}

/// Returns the commands up to the current time, oldest first. The scenario's faults are left out,
/// but the user's are included.
///
/// The cost grows with the number of commands, not with the length of the trace.
pub(crate) fn exchanges(run: WatchedRun<'_>) -> Vec<CommandExchange> {
    let WatchedRun { timeline, accounts } = run;
    let world = timeline.world();
    if world.formed_at.is_none() {
        return Vec::new();
    }
    // While a seek is under way, the steps of the current moment may still be in the queue.
    let is_due = |at| at <= world.now() && world.next_time() != Some(at);
    let mut steps: Vec<_> = world.step_times().filter(|(at, _)| is_due(*at)).collect();
    steps.order_by_key(|(at, _)| *at);
    let operations = accounts.operations(timeline);
    let mut reader = ExchangeReader::new(world, &operations);
    let mut out = Vec::new();
    for (at, step) in steps {
        let action = &step.action;
        reader.track_power(action);
        let by_user = timeline.actions().binary_search_by_key(&at, |(at, _)| *at).is_ok();
        let is_command = matches!(
            action,
            Action::Command { .. }
                | Action::RedisCli { .. }
                | Action::Copy { .. }
                | Action::Remove { .. }
        );
        if by_user || is_command {
            out.push(reader.exchange(at, action, by_user));
        }
    }
    out
}

/// Returns the console transcript up to the current time. The flag marks lines that the user typed.
pub fn transcript(
    timeline: &Timeline,
    accounts: &Accounts,
    typed: &TypedCommands,
) -> Vec<(SimTime, bool, String)> {
    let mut out = Vec::new();
    let all = typed.exchanges(WatchedRun { timeline, accounts });
    for exchange in all.into_iter().filter(|exchange| exchange.by_user) {
        out.push((exchange.at, true, exchange.command));
        let reply = exchange.reply.iter().map(|line| line.to_string());
        out.extend(reply.chain(exchange.notes).map(|line| (exchange.at, false, line)));
    }
    out
}

/// The fields of a [`CommandExchange`] that depend on what has come of the command.
struct CommandOutput {
    status: CommandStatus,
    reply: Vec<Arc<str>>,
    notes: Vec<String>,
}

impl CommandOutput {
    fn printed(status: CommandStatus, reply: Vec<Arc<str>>) -> CommandOutput {
        CommandOutput { status, reply, notes: Vec::new() }
    }

    fn unanswered(status: CommandStatus, note: String) -> CommandOutput {
        CommandOutput { status, reply: Vec::new(), notes: vec![note] }
    }
}

/// Finds the results of steps, which it must be given in order.
struct ExchangeReader<'a> {
    world: &'a World,
    /// The first reply to each command, with the time at which it arrived.
    answers: BTreeMap<FactId, (SimTime, &'a Value)>,
    operations: &'a Operations,
    /// The indices of the operations that belong to earlier steps.
    claimed: BTreeSet<usize>,
    /// The nodes whose machines have lost power.
    powered_off: BTreeSet<&'a str>,
}

impl<'a> ExchangeReader<'a> {
    fn new(world: &'a World, operations: &'a Operations) -> ExchangeReader<'a> {
        let mut answers = BTreeMap::new();
        for (command, at, value) in world.replies_by_command() {
            answers.entry(command).or_insert((at, value));
        }
        ExchangeReader {
            world,
            answers,
            operations,
            claimed: BTreeSet::new(),
            powered_off: BTreeSet::new(),
        }
    }

    fn track_power(&mut self, action: &'a Action) {
        match action {
            Action::Crash { node } => {
                self.powered_off.insert(node);
            }
            Action::Start { node, .. }
            | Action::Restart { node, .. }
            | Action::Move { node, .. }
            | Action::Upgrade { node, .. } => {
                self.powered_off.remove(node.as_str());
            }
            _ => {}
        }
    }

    fn exchange(&mut self, at: SimTime, action: &Action, by_user: bool) -> CommandExchange {
        let node = action.node().and_then(|node| self.world.host(node));
        let operation = self.claim(at, action, node);
        let tool = operation.and_then(|operation| self.world.tool(operation.host));
        let host = if tool.is_some() { operation.map(|operation| operation.host) } else { node };
        let CommandOutput { status, reply, mut notes } = match (operation, tool) {
            (Some(operation), Some(tool)) => self.redis_cli_output(operation, tool),
            (Some(operation), None) => self.output(operation),
            (None, _) => CommandOutput::printed(CommandStatus::Done, Vec::new()),
        };
        if by_user && matches!(status, CommandStatus::Failed | CommandStatus::Refused) {
            let output = reply.last().map_or("", |line| line);
            notes.extend(shell::hint_after_failure(action, output, &self.world.plan));
        }
        if let Some((command, ignored)) = action.request().and_then(ignored_in_command) {
            let note = without_effect(command, &ignored, &mut Vec::new());
            notes.extend(note.map(|note| format!("({note})")));
        }
        CommandExchange {
            at,
            by_user,
            command: steps::echo(action),
            request: action.request().map(<[String]>::to_vec),
            host,
            reply,
            notes,
            redirects: tool.map_or(Vec::new(), |tool| tool.redirects().to_vec()),
            status,
        }
    }

    /// Returns the operation that a step has begun, unless an earlier step has claimed it.
    fn claim(
        &mut self,
        at: SimTime,
        action: &Action,
        node: Option<HostId>,
    ) -> Option<&'a Operation> {
        let is_of_step = |operation: &Operation| match (action, &operation.kind) {
            (Action::Command { .. }, OperationKind::Command) => Some(operation.host) == node,
            (Action::RedisCli { .. }, OperationKind::RedisCli)
            | (Action::Copy { .. }, OperationKind::Copy { .. })
            | (Action::Remove { .. }, OperationKind::Remove) => true,
            _ => false,
        };
        let all = &self.operations.all;
        let first = all.len() - self.operations.since(at).len();
        let mut of_moment = (first..all.len()).take_while(|&i| all[i].span.from == at);
        let found = of_moment.find(|i| is_of_step(&all[*i]) && !self.claimed.contains(i))?;
        self.claimed.insert(found);
        Some(&all[found])
    }

    fn output(&self, operation: &Operation) -> CommandOutput {
        let to = match &operation.kind {
            OperationKind::Command => return self.command_output(operation),
            OperationKind::Copy { to } => to,
            OperationKind::Remove | OperationKind::RedisCli => "",
        };
        if operation.failure() == Some(&Failure::NoSuchFile) {
            let error = files::not_found(&operation.line, to);
            CommandOutput::printed(CommandStatus::Failed, vec![error.into()])
        } else {
            CommandOutput::printed(CommandStatus::Done, Vec::new())
        }
    }

    /// A console shows the reply, whatever comes of the work that follows it.
    fn command_output(&self, operation: &Operation) -> CommandOutput {
        let node = self.world.names.host_name(operation.host);
        let Some(request) = operation.requests.last() else {
            return self.refusal(node, operation.host);
        };
        if let Some(&(arrived, value)) = self.answers.get(&request.event) {
            let status = if value.is_error() { CommandStatus::Failed } else { CommandStatus::Done };
            CommandOutput::printed(status, reply_lines(value, arrived.since(request.at)))
        } else if operation.is_running() {
            let note = match self.world.command_blocker(operation.host) {
                Some(CommandBlocker::Silent(_)) => self.waits_for_silent(node),
                _ => NO_ANSWER.get().into(),
            };
            CommandOutput::unanswered(CommandStatus::Pending, note)
        } else {
            let note =
                tr!("(no answer: {node} closed the connection)", "（没有响应：{node} 关闭了连接）");
            CommandOutput::unanswered(CommandStatus::Done, note)
        }
    }

    fn refusal(&self, node: &str, host: HostId) -> CommandOutput {
        if self.powered_off.contains(node) {
            let note = tr!("(no answer: {node} is unreachable)", "（没有响应：连不上 {node}）");
            return CommandOutput::unanswered(CommandStatus::Refused, note);
        }
        let spec = self.world.plan.nodes.get(host.index());
        let error = spec.map(|spec| connect_error(spec.addr(), "Connection refused").into());
        CommandOutput::printed(CommandStatus::Refused, Vec::from_iter(error))
    }

    fn redis_cli_output(&self, operation: &Operation, tool: &Admin) -> CommandOutput {
        let mut notes = Vec::new();
        for hop in tool.redirects() {
            let from = self.world.name_at(hop.from);
            let to = self.world.name_at(hop.to);
            let error = &hop.error;
            notes.push(tr!(
                "({from} replied {error}, so redis-cli asked {to})",
                "（{from} 返回 {error}，于是 redis-cli 转向 {to}）"
            ));
        }
        let status = match (&operation.progress, operation.exit) {
            (_, None) if !tool.is_listening() => CommandStatus::Pending,
            _ if tool.was_refused() => CommandStatus::Refused,
            (Progress::Failed(Failure::Error(_) | Failure::Unconfirmed(_)), _) => {
                CommandStatus::Failed
            }
            (_, Some(exit)) if exit.code != 0 => CommandStatus::Failed,
            _ => CommandStatus::Done,
        };
        if status == CommandStatus::Pending {
            notes.push(match self.world.command_blocker(operation.host) {
                Some(CommandBlocker::Silent(at)) => self.waits_for_silent(&self.world.name_at(at)),
                Some(CommandBlocker::Working(at)) => {
                    let node = self.world.name_at(at);
                    tr!("(waiting for {node})", "（正在等待 {node}）")
                }
                None => STILL_RUNS.get().into(),
            });
        }
        CommandOutput { status, reply: tool.output().to_vec(), notes }
    }

    fn waits_for_silent(&self, node: &str) -> String {
        tr!("(waiting for {node}, which does not respond)", "（正在等待 {node}，它没有响应）")
    }
}

/// Formats a reply as redis-cli does on a terminal.
fn reply_lines(value: &Value, took: Dur) -> Vec<Arc<str>> {
    // redis-cli speaks RESP2, but prints reports such as INFO without quoting them.
    let text = match value {
        Value::Verbatim { .. } => value.to_string(),
        _ => value.clone().into_resp2().to_string(),
    };
    let mut lines = Vec::from_iter(text.lines().map(|line| line.trim_end_matches('\r').into()));
    if took >= SLOW_REPLY {
        let ms = took.as_ms();
        lines.push(format!("({}.{:02}s)", ms / 1000, ms % 1000 / 10).into());
    }
    lines
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use engine::trace::Level;

    const SCENARIO: &str = r#"
        title = 'Steps'
        end = '9s'
        [replication]
        replicas = 1
        [[step]]
        at = '1s'
        do.command = { node = 'n1', run = 'SET a "b c"' }
        [[step]]
        at = '1s'
        do.command = { node = 'n1', run = 'INCR a' }
        [[step]]
        at = '2s'
        do.command = { node = 'n1', run = 'BLPOP list 2' }
        [[step]]
        at = '2s'
        do.redis-cli.run = '-p 7000 GET a'
        [[step]]
        at = '5s'
        do.kill = 'n2'
        [[step]]
        at = '6s'
        do.command = { node = 'n2', run = 'PING' }
        [[step]]
        at = '6s'
        do.remove = ['/backup/none']
    "#;

    fn summary(timeline: &Timeline, accounts: &Accounts) -> Vec<String> {
        let line = |e: CommandExchange| {
            let who = if e.by_user { "user" } else { "step" };
            let reply = e.reply.first().map_or("", |line| line);
            format!("{who} {:?} {}: {reply}", e.status, e.command)
        };
        exchanges(WatchedRun { timeline, accounts }).into_iter().map(line).collect()
    }

    #[test]
    fn lists_the_commands_up_to_now_with_their_results() {
        let scenario = scenario::parse("steps", SCENARIO, Path::new("")).expect("valid");
        let mut timeline =
            Timeline::with_checkpoint_interval(scenario.plan, 1, Level::Headline, 20);
        assert!(timeline.run_until_formed());
        let formed = timeline.now();
        timeline.seek(formed + Dur::secs(7));
        timeline.act(Action::Kill { node: "n1".into() });
        let accounts = Accounts::default();
        let all = summary(&timeline, &accounts);
        assert_eq!(
            all,
            [
                "step Done n1> SET a \"b c\": OK",
                "step Failed n1> INCR a: (error) ERR value is not an integer or out of range",
                "step Done n1> BLPOP list 2: (nil)",
                "step Done redis-cli -p 7000 GET a: \"b c\"",
                "step Refused n2> PING: Could not connect to Redis at 127.0.0.1:7001: Connection \
                 refused",
                "step Failed rm /backup/none: rm: /backup/none: No such file or directory",
                "user Done kill n1: ",
            ]
        );
        timeline.seek(formed + Dur::secs(3));
        let earlier = summary(&timeline, &accounts);
        assert_eq!((earlier.len(), earlier[2].as_str()), (4, "step Pending n1> BLPOP list 2: "));
        timeline.seek(formed + Dur::secs(8));
        assert_eq!(summary(&timeline, &accounts), all);
    }
}
