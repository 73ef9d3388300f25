//! A simulated redis-cli. It sends the same commands in the same order as the real one, and
//! prints the same output.
//!
//! Each subcommand is a sequence of `Step`s. A step is a state machine, and can run other steps.
//! [`Admin`] keeps all steps on a stack. A step receives an `Event`, such as a reply, and returns a
//! `Flow` that says what to do next. A failure unwinds the stack to the nearest step that handles
//! it. If there is none, the exit code is 1.
//!
//! Start with [`line`] for the command line, then read [`Admin`], then `members`, `reshard` and
//! `fix`.

/// Prints a line of formatted text.
macro_rules! say {
    ($tool:expr, $cx:expr, $($text:tt)+) => {
        $tool.println($cx, format!($($text)+))
    };
}

mod allocate;
mod backup;
mod call;
mod check;
mod command;
mod create;
mod fix;
mod line;
mod load;
mod members;
mod migrate_keys;
mod move_slot;
mod move_slots;
mod node;
mod rebalance;
mod repair;
mod reshard;
mod single;
mod slot_steps;
mod step;
mod tool;

pub use allocate::master_range;
pub use call::CallReply;
pub use command::{DEFAULT_PORT, Invocation, Redirect, is_endless};
pub use line::{ATOMIC, CommandLine, Operation, Options, has_subcommand, subcommand};
pub use load::connect_error;

use std::sync::Arc;

use crate::base::{Dur, Error, Lang};
use crate::redis::{Addr, Cx, Effect, Input, Message, Timer, pubsub::message_reply};
use crate::trace::{ConnId, Fact};
use step::{Event, Flow, Step};
use tool::Tool;

/// Interval between connection attempts while the tool is waiting for nodes to start.
const RETRY: Dur = Dur::ms(20);
const TICK: Timer = Timer::Tick(0);

/// What the tool is currently waiting for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Wait {
    /// A reply from the node with this index.
    Reply(usize),
    Connection(usize, ConnId),
    /// The retry timer for connecting to the node with this index.
    Retry(usize),
    Time,
}

/// One run of redis-cli.
#[derive(Clone, Debug)]
pub struct Admin {
    /// The parsed command line, or the error to print.
    line: Result<CommandLine, Error>,
    tool: Tool,
    /// The stack of remaining steps. The next step to run is at the end.
    stack: Vec<Step>,
    waiting: Option<(Step, Wait)>,
    /// Whether to retry refused connections, because nodes may still be starting.
    retries_connections: bool,
    exit: Option<u8>,
}

impl Admin {
    /// Creates a run of redis-cli with these arguments. `answers` are the lines of its standard
    /// input.
    pub fn run(words: &[String], answers: Vec<String>) -> Admin {
        Admin::new(CommandLine::parse(words), answers)
    }

    fn new(line: Result<CommandLine, Error>, answers: Vec<String>) -> Admin {
        let options =
            line.as_ref().map_or_else(|_| Options::default(), |line| line.options.clone());
        let tool = Tool::new(options, answers);
        Admin {
            line,
            tool,
            stack: Vec::new(),
            waiting: None,
            retries_connections: false,
            exit: None,
        }
    }

    /// Runs `redis-cli --cluster create nodes... --cluster-replicas replicas --cluster-yes` as soon
    /// as all nodes are listening.
    ///
    /// redis: redis-cli.c clusterManagerCommandCreate @7.0.15
    /// deviates: the first nodes become masters. redis-cli picks masters from each host in turn.
    pub fn create(nodes: Vec<Addr>, replicas: u32) -> Admin {
        let options = Options { replicas, yes: true, masters_first: true, ..Options::default() };
        let line = CommandLine { operation: Operation::Create { nodes }, options };
        Admin { retries_connections: true, ..Admin::new(Ok(line), Vec::new()) }
    }

    /// Sets the password, as if it had been passed in REDISCLI_AUTH.
    pub fn with_password(mut self, password: Option<String>) -> Admin {
        self.tool.options.password = password;
        self
    }

    pub fn is_done(&self) -> bool {
        self.exit.is_some()
    }

    /// Returns the lines printed so far.
    pub fn output(&self) -> &[Arc<str>] {
        &self.tool.output
    }

    /// Returns the exit code, or `None` while redis-cli is still running.
    pub fn exit_code(&self) -> Option<u8> {
        self.exit
    }

    /// Returns the address of the server whose reply or connection redis-cli is waiting for.
    pub fn awaited_server(&self) -> Option<Addr> {
        let (_, wait) = self.waiting.as_ref()?;
        match *wait {
            Wait::Reply(node) | Wait::Connection(node, _) if !self.is_listening() => {
                Some(self.tool.addr(node))
            }
            _ => None,
        }
    }

    /// Returns whether redis-cli prints messages until it is interrupted, as after SUBSCRIBE.
    pub fn is_listening(&self) -> bool {
        self.tool.is_listening
    }

    /// Returns whether redis-cli has given up because it could not connect.
    pub fn was_refused(&self) -> bool {
        self.exit == Some(1) && self.tool.ends_with_refusal
    }

    /// Returns the redirections that `-c` has followed so far.
    pub fn redirects(&self) -> &[Redirect] {
        &self.tool.redirects
    }

    /// Returns the replies that `--cluster call` has got so far.
    pub fn calls(&self) -> &[CallReply] {
        &self.tool.calls
    }

    pub fn handle(&mut self, cx: &mut Cx<'_>, input: Input) {
        if self.exit.is_some() {
            return;
        }
        match input {
            Input::Boot(_) => self.start(cx),
            Input::Connected { conn, .. } => self.on_connected(cx, conn),
            Input::ConnectFailed { conn, error, .. } => self.on_connect_failed(cx, conn, error),
            Input::Closed { conn, .. } => self.on_closed(cx, conn),
            Input::Message { message, conn, .. } => self.on_message(cx, conn, message),
            Input::Timer(TICK) => self.on_timer(cx),
            _ => {}
        }
    }

    fn start(&mut self, cx: &mut Cx<'_>) {
        match self.line.clone() {
            Ok(line) => {
                self.stack = self.tool.steps(cx, line.operation);
                self.stack.reverse();
                if let Some(first) = self.stack.pop() {
                    self.run_steps(cx, first, Event::Go);
                }
            }
            Err(why) => {
                // The output is part of the run, so it must not depend on the language.
                self.tool.println(cx, Lang::En.scope(|| why.to_string()));
                self.end(cx, 1);
            }
        }
    }

    fn on_connected(&mut self, cx: &mut Cx<'_>, conn: ConnId) {
        let waiting = self.take_waiting_if(|wait| is_waiting_for(wait, conn));
        if let Some((step, Wait::Connection(node, _))) = waiting {
            self.tool.nodes[node].conn = Some(conn);
            self.run_steps(cx, step, Event::Connected);
        }
    }

    fn on_connect_failed(&mut self, cx: &mut Cx<'_>, conn: ConnId, error: &'static str) {
        match self.take_waiting_if(|wait| is_waiting_for(wait, conn)) {
            Some((step, Wait::Connection(node, _))) if self.retries_connections => {
                self.waiting = Some((step, Wait::Retry(node)));
                cx.arm(TICK, RETRY);
            }
            Some((step, _)) => self.run_steps(cx, step, Event::Refused(error)),
            None => {}
        }
    }

    fn on_message(&mut self, cx: &mut Cx<'_>, conn: ConnId, message: Message) {
        if matches!(self.waiting, Some((Step::Issue(_), _))) {
            cx.out.push(Effect::Answered(conn, message.clone()));
        }
        let event = match message {
            Message::Published(words) if self.tool.is_listening => {
                Event::Reply(message_reply(&words))
            }
            Message::Reply(value) => Event::Reply(value),
            Message::Bulk(part) => Event::Bulk(part),
            _ => return,
        };
        if let Some((_, Wait::Reply(node))) = self.waiting
            && self.tool.nodes[node].conn == Some(conn)
            && let Some((step, _)) = self.waiting.take()
        {
            self.run_steps(cx, step, event);
        }
    }

    fn on_timer(&mut self, cx: &mut Cx<'_>) {
        match self.take_waiting_if(|wait| matches!(wait, Wait::Time | Wait::Retry(_))) {
            Some((step, Wait::Retry(node))) => self.connect(cx, step, node),
            Some((step, _)) => self.run_steps(cx, step, Event::TimerFired),
            None => {}
        }
    }

    fn take_waiting_if(&mut self, predicate: impl Fn(Wait) -> bool) -> Option<(Step, Wait)> {
        self.waiting.take_if(|(_, wait)| predicate(*wait))
    }

    fn on_closed(&mut self, cx: &mut Cx<'_>, conn: ConnId) {
        let Some(node) = self.tool.nodes.iter().position(|n| n.conn == Some(conn)) else { return };
        self.tool.nodes[node].conn = None;
        if let Some((step, _)) = self.take_waiting_if(|wait| wait == Wait::Reply(node)) {
            self.run_steps(cx, step, Event::Lost);
        }
    }

    fn connect(&mut self, cx: &mut Cx<'_>, step: Step, node: usize) {
        let conn = cx.connect(self.tool.nodes[node].addr, 0);
        self.waiting = Some((step, Wait::Connection(node, conn)));
    }

    /// Runs steps until one of them blocks.
    fn run_steps(&mut self, cx: &mut Cx<'_>, mut step: Step, mut event: Event) {
        let wait = loop {
            let flow = step.run(&mut self.tool, cx, event);
            event = Event::Go;
            let is_traced = matches!(flow, Flow::Issue(..));
            match flow {
                Flow::Ask(node, words) | Flow::Issue(node, words) => {
                    let Some(conn) = self.tool.nodes[node].conn else {
                        event = Event::Lost;
                        continue;
                    };
                    cx.block_for(cx.machine.tool_request);
                    if is_traced {
                        cx.out.push(Effect::Issue(conn, words));
                    } else {
                        cx.send(conn, Message::Request(words));
                    }
                    break Wait::Reply(node);
                }
                Flow::Listen(node) => break Wait::Reply(node),
                Flow::Connect(node) => {
                    self.connect(cx, step, node);
                    return;
                }
                Flow::Sleep(time) => {
                    cx.arm(TICK, time);
                    break Wait::Time;
                }
                Flow::Call(steps) => {
                    self.stack.push(step);
                    self.stack.extend(steps.into_iter().rev());
                }
                Flow::ReplaceWith(steps) => self.stack.extend(steps.into_iter().rev()),
                Flow::Done => {}
                Flow::Return(answer) => event = Event::Returned(answer),
                Flow::Fail => {
                    let handler = self.stack.iter().rposition(Step::handles_failure);
                    self.stack.truncate(handler.map_or(0, |at| at + 1));
                    event = Event::Failed;
                }
                Flow::Exit(code) => {
                    self.end(cx, code);
                    return;
                }
            }
            let Some(next) = self.stack.pop() else {
                self.end(cx, u8::from(matches!(event, Event::Failed)));
                return;
            };
            step = next;
        };
        self.waiting = Some((step, wait));
    }

    fn end(&mut self, cx: &mut Cx<'_>, code: u8) {
        self.stack.clear();
        self.tool.flush(cx);
        for node in 0..self.tool.nodes.len() {
            self.tool.disconnect(cx, node);
        }
        self.exit = Some(code);
        self.tool.trace_failure(cx, code);
        cx.emit(Fact::ToolEnded { code });
    }
}

fn is_waiting_for(wait: Wait, conn: ConnId) -> bool {
    matches!(wait, Wait::Connection(_, c) if c == conn)
}
