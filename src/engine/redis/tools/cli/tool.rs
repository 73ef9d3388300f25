//! State that all steps of a run share: options, nodes and output.

use std::collections::VecDeque;
use std::sync::Arc;

use super::line::{Operation, Options};
use super::node::Node;
use super::step::{Event, Flow, Step};
use super::{backup, call, check, command, create, load, members, move_slots, rebalance, reshard};
use crate::redis::{Addr, Cx};
use crate::resp::Value;
use crate::trace::{Fact, Level};

/// redis: redis-cli.c cluster_manager @7.0.15
#[derive(Clone, Debug, Default)]
pub(super) struct Tool {
    pub options: Options,
    /// The remaining lines of standard input.
    pub stdin_lines: VecDeque<String>,
    /// All nodes seen so far. Steps identify nodes by their index here.
    pub nodes: Vec<Node>,
    /// The cluster's nodes, in redis-cli's order: the one from the command line first, then the
    /// nodes that it knows.
    pub cluster_nodes: Vec<usize>,
    pub unreachable_masters: u32,
    /// Errors found by checks. Some subcommands refuse to run if there are any.
    pub errors: Vec<String>,
    pub fixing: bool,
    /// Whether the cluster check has ended with a problem that was not fixed.
    pub has_failed_check: bool,
    /// The most recent error message, kept for the step that handles the failure.
    pub error: Option<String>,
    /// The current, unterminated line of output.
    current_line: String,
    /// Whether the current line is routine, repetitive output, which is traced at notice level
    /// instead of headline level.
    is_routine_line: bool,
    pub redirects: Vec<command::Redirect>,
    pub calls: Vec<call::CallReply>,
    /// Whether redis-cli only prints messages from now on, as it does after SUBSCRIBE.
    pub is_listening: bool,
    /// All complete lines of output so far.
    pub output: Vec<Arc<str>>,
    /// Whether the last line of `output` reports a connection that failed.
    pub ends_with_refusal: bool,
    /// The line that reports a failure which the exit code may not show.
    failure: Option<Arc<str>>,
    /// Whether a question that `--cluster-yes` answers has found standard input empty.
    lacks_yes: bool,
}

impl Tool {
    pub fn new(options: Options, answers: Vec<String>) -> Tool {
        Tool { options, stdin_lines: answers.into(), ..Tool::default() }
    }

    pub fn steps(&mut self, cx: &mut Cx<'_>, operation: Operation) -> Vec<Step> {
        self.fixing = matches!(operation, Operation::Fix { .. });
        match operation {
            Operation::Create { nodes } => {
                self.cluster_nodes = nodes.into_iter().map(|addr| self.add_node(addr)).collect();
                let inspections =
                    self.cluster_nodes.iter().map(|&node| load::Inspect::node(node).into());
                inspections.chain([create::Create::default().into()]).collect()
            }
            Operation::Info { at } => vec![self.load_step(at), check::ShowInfo::default().into()],
            Operation::Check { at } | Operation::Fix { at } => {
                vec![
                    self.load_step(at),
                    check::ShowInfo::default().into(),
                    check::Check::standalone().into(),
                ]
            }
            Operation::Reshard { at } => {
                vec![
                    self.load_step(at),
                    check::Check::new().into(),
                    move_slots::ChooseMigration::default().into(),
                    reshard::Reshard::default().into(),
                ]
            }
            Operation::Rebalance { at } => {
                let choice = move_slots::ChooseMigration::default();
                vec![self.load_step(at), choice.into(), rebalance::Rebalance::default().into()]
            }
            Operation::AddNode { new, at } => {
                say!(self, cx, ">>> Adding node {new} to cluster {at}");
                let load = self.load_step(at);
                let known = self.nodes.len() - 1;
                vec![load, check::Check::new().into(), members::AddNode::new(new, known).into()]
            }
            Operation::DelNode { at, id } => {
                say!(self, cx, ">>> Removing node {id} from cluster {at}");
                let load = load::Load::from(self.add_node(at))
                    .keeping_unreachable(cx.rules.texts.cli_deletes_unreachable);
                vec![load.into(), members::DelNode::new(id).into()]
            }
            Operation::Backup { at, dir } => {
                vec![
                    self.load_step(at),
                    check::Check::new().into(),
                    backup::Backup::new(dir).into(),
                ]
            }
            Operation::Call { at, words } => {
                vec![self.load_step(at), call::Call::new(words).into()]
            }
            Operation::Command(call) => vec![command::Issue::new(self, cx, call).into()],
            Operation::SetTimeout { at, ms } => {
                vec![self.load_step(at), call::SetTimeout::new(ms).into()]
            }
        }
    }

    fn load_step(&mut self, at: Addr) -> Step {
        load::Load::from(self.add_node(at)).into()
    }

    pub fn add_node(&mut self, addr: Addr) -> usize {
        self.nodes.push(Node::new(addr));
        self.nodes.len() - 1
    }

    // ---- nodes ----------------------------------------------------------------------------------

    /// redis: redis-cli.c clusterManagerNodeByName @7.0.15
    pub fn by_id(&self, id: &str) -> Option<usize> {
        let id = id.to_lowercase();
        self.cluster_nodes.iter().copied().find(|&n| !id.is_empty() && self.nodes[n].id == id)
    }

    /// redis: redis-cli.c clusterManagerNodeByAbbreviatedName @7.0.15
    pub fn by_prefix(&self, id: &str) -> Option<usize> {
        let id = id.to_lowercase();
        self.cluster_nodes.iter().copied().find(|&n| self.nodes[n].id.starts_with(&id))
    }

    /// Returns the cluster's nodes that have never been replicas.
    pub fn masters(&self) -> Vec<usize> {
        self.cluster_nodes.iter().copied().filter(|&n| !self.nodes[n].slave).collect()
    }

    /// Returns the reachable master with the fewest replicas (the first, on a tie).
    ///
    /// redis: redis-cli.c clusterManagerNodeWithLeastReplicas @7.0.15
    pub fn master_with_fewest_replicas(&self) -> Option<usize> {
        let reachable = self.masters().into_iter().filter(|&n| self.nodes[n].conn.is_some());
        reachable.min_by_key(|&n| self.nodes[n].replicas)
    }

    pub fn addr(&self, node: usize) -> Addr {
        self.nodes[node].addr
    }

    pub fn disconnect(&mut self, cx: &mut Cx<'_>, node: usize) {
        if let Some(conn) = self.nodes[node].conn.take() {
            cx.close(conn);
        }
    }

    // ---- the terminal ---------------------------------------------------------------------------

    /// Prints text. Each finished line becomes an event in the trace.
    ///
    /// deviates: there are no colours, and standard error is merged into standard output.
    ///
    /// redis: redis-cli.c clusterManagerLog @7.0.15
    pub fn print(&mut self, cx: &mut Cx<'_>, text: impl AsRef<str>) {
        self.current_line += text.as_ref();
        while let Some((line, rest)) = self.current_line.split_once('\n') {
            let line: Arc<str> = line.into();
            self.current_line = rest.to_string();
            self.output.push(line.clone());
            self.ends_with_refusal = false;
            let fact =
                Fact::Printed { text: line, routine: std::mem::take(&mut self.is_routine_line) };
            let level = fact.level();
            if level == Level::Headline {
                cx.emit(fact);
            } else {
                cx.note(level, || fact);
            }
        }
    }
    pub fn println(&mut self, cx: &mut Cx<'_>, line: impl AsRef<str>) {
        self.print(cx, line);
        self.print(cx, "\n");
    }
    /// Prints `why` and fails the current step.
    pub fn fail(&mut self, cx: &mut Cx<'_>, why: impl AsRef<str>) -> Flow {
        self.println(cx, why);
        Flow::Fail
    }

    /// Reports that a connection to `addr` has failed.
    pub fn print_refusal(&mut self, cx: &mut Cx<'_>, addr: Addr, error: &str) {
        self.println(cx, load::connect_error(addr, error));
        self.ends_with_refusal = true;
    }

    /// Marks the current line as routine, repetitive output, so that it is traced at a lower level.
    pub fn mark_routine(&mut self) {
        self.is_routine_line = true;
    }
    /// Finishes the current line, if there is one.
    pub fn flush(&mut self, cx: &mut Cx<'_>) {
        if !self.current_line.is_empty() {
            self.print(cx, "\n");
        }
    }

    /// Asks for confirmation. Returns whether the next line of the input begins with `yes`.
    ///
    /// redis: redis-cli.c confirmWithYes @7.0.15
    pub fn confirm(&mut self, cx: &mut Cx<'_>, question: &str) -> bool {
        self.print(cx, format!("{question} (type 'yes' to accept): "));
        self.stdin_lines.pop_front().is_some_and(|a| a.starts_with("yes"))
    }

    /// Asks whether to carry out a plan, unless `--cluster-yes` has answered that.
    pub fn confirm_plan(&mut self, cx: &mut Cx<'_>, prompt: &str) -> bool {
        if self.options.yes {
            return true;
        }
        self.print(cx, prompt);
        let answer = self.stdin_lines.pop_front();
        self.lacks_yes = answer.is_none();
        let is_accepted = answer.is_some_and(|answer| answer.starts_with("yes"));
        if !is_accepted {
            self.note_failure(prompt);
        }
        is_accepted
    }

    // ---- the outcome ----------------------------------------------------------------------------

    /// Remembers the first line which shows that the task has failed.
    pub fn note_failure(&mut self, line: &str) {
        self.failure.get_or_insert_with(|| line.trim().into());
    }

    /// Records in the trace why the task has failed, if it has.
    pub fn trace_failure(&self, cx: &mut Cx<'_>, exit_code: u8) {
        let line = match &self.failure {
            Some(line) => line.clone(),
            None if exit_code != 0 => self.last_complaint().into(),
            None => return,
        };
        cx.note(Level::Account, || Fact::ToolFailed { line, lacks_yes: self.lacks_yes });
    }

    /// Returns the last line of output. A check goes on after an error, so its last line may be
    /// good news.
    fn last_complaint(&self) -> &str {
        let last = self.output.iter().map(|line| line.trim()).rfind(|line| !line.is_empty());
        match (last, self.errors.last()) {
            (Some(last), Some(error)) if last.starts_with("[OK]") => error.trim(),
            _ => last.unwrap_or_default(),
        }
    }

    // ---- replies --------------------------------------------------------------------------------

    /// redis: redis-cli.c CLUSTER_MANAGER_PRINT_REPLY_ERROR @7.0.15
    pub fn print_error(&mut self, cx: &mut Cx<'_>, node: usize, error: &str) {
        say!(self, cx, "Node {} replied with error:\n{error}", self.addr(node));
    }

    /// Returns the reply, or `None` if it is missing or an error. Error replies are printed.
    ///
    /// redis: redis-cli.c clusterManagerCheckRedisReply @7.0.15
    pub fn check_reply(&mut self, cx: &mut Cx<'_>, node: usize, event: Event) -> Option<Value> {
        match event {
            Event::Reply(Value::Error(error)) => {
                self.print_error(cx, node, &error);
                None
            }
            Event::Reply(value) => Some(value),
            _ => None,
        }
    }

    /// Prints an error found by a check and adds it to `errors`.
    ///
    /// redis: redis-cli.c clusterManagerOnError @7.0.15
    pub fn on_error(&mut self, cx: &mut Cx<'_>, error: String) {
        self.println(cx, &error);
        self.errors.push(error);
    }

    /// redis: redis-cli.c clusterManagerShowNodes @7.0.15
    pub fn show_nodes(&mut self, cx: &mut Cx<'_>) {
        for n in self.cluster_nodes.clone() {
            self.println(cx, self.nodes[n].describe(0));
        }
    }

    /// Counts the replicas of each master. Prints a warning for replicas of unknown masters.
    pub fn count_replicas(&mut self, cx: &mut Cx<'_>) {
        for n in self.cluster_nodes.clone() {
            let Some(id) = self.nodes[n].replicate.clone() else { continue };
            let addr = self.addr(n);
            match self.by_id(&id) {
                Some(master) => self.nodes[master].replicas += 1,
                None => say!(
                    self,
                    cx,
                    "*** WARNING: {addr} claims to be slave of unknown node ID {id}."
                ),
            }
        }
    }
}
