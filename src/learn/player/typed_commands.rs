//! Shows the user's commands as they were typed: with their pipes, which are no part of the run.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::coach::WatchedRun;
use super::transcript::{CommandExchange, CommandStatus, exchanges};
use engine::base::{SimTime, tr};
use engine::world::plan::Action;
use scenario::{Pipeline, ShellLine, steps};

/// The line of a Redis command.
#[derive(Clone)]
pub(crate) struct TypedCommand {
    /// Entering it again gives the same action and the same output.
    line: String,
    pipeline: Pipeline,
    is_repeated: bool,
    /// Whether it is DEBUG SEGFAULT, whose action kills the node.
    is_crash: bool,
}

impl TypedCommand {
    pub fn new(line: &ShellLine, action: &Action, is_crash: bool) -> TypedCommand {
        TypedCommand {
            line: line.around(&steps::echo(action)),
            pipeline: line.pipeline.clone(),
            is_repeated: line.is_repeated,
            is_crash,
        }
    }

    /// Reads a line of [`TypedCommands::line`] again.
    pub fn read(line: &str, action: &Action) -> Option<TypedCommand> {
        let typed = TypedCommand::new(&ShellLine::parse(line).ok()?, action, false);
        let is_crash = matches!(action, Action::Kill { .. });
        Some(TypedCommand { line: line.into(), is_crash, ..typed })
    }

    fn rewrite(&self, exchange: &mut CommandExchange) {
        exchange.command.clone_from(&self.line);
        if self.is_crash {
            exchange.reply = vec!["Error: Server closed the connection".into()];
            return;
        }
        // An error is shown even if a filter would hide it.
        let has_output = exchange.status == CommandStatus::Done || exchange.reply.len() > 1;
        if has_output && !self.pipeline.is_empty() {
            let lines = self.pipeline.filter_reply(exchange.reply.iter().map(|line| &**line));
            exchange.reply = lines.into_iter().map(Arc::from).collect();
            // The output no longer has the form that the request implies.
            exchange.request = None;
            if exchange.reply.is_empty() {
                exchange.notes.push(no_output());
            }
        }
        if self.is_repeated {
            exchange.notes.push(tr!(
                "(it has run once; press ↑ and Enter to run it again)",
                "（只执行了一次；按 ↑ 和回车再执行一次）"
            ));
        }
    }
}

pub(super) fn no_output() -> String {
    tr!("(no output)", "（没有输出）")
}

/// The typed commands of a branch, by the times of their actions.
#[derive(Clone, Default)]
pub struct TypedCommands(BTreeMap<SimTime, TypedCommand>);

impl TypedCommands {
    pub(super) fn insert(&mut self, at: SimTime, typed: TypedCommand) {
        self.0.insert(at, typed);
    }

    pub(super) fn forget_after(&mut self, time: SimTime) {
        self.0.retain(|&at, _| at <= time);
    }

    /// Returns the line that repeats an action of the user.
    pub(crate) fn line(&self, at: SimTime, action: &Action) -> String {
        self.0.get(&at).map_or_else(|| steps::line(action), |typed| typed.line.clone())
    }

    /// Returns the [`exchanges`] as the console shows them.
    pub(crate) fn exchanges(&self, run: WatchedRun<'_>) -> Vec<CommandExchange> {
        let mut all = exchanges(run);
        for exchange in all.iter_mut().filter(|exchange| exchange.by_user) {
            if let Some(typed) = self.0.get(&exchange.at) {
                typed.rewrite(exchange);
            }
        }
        all
    }
}
