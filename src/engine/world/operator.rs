//! The operator's commands and calls of redis-cli, and the replies to them.

use crate::base::Address;
use std::{collections::BTreeMap, sync::Arc};

use super::host::{Host, Program};
use super::{NO_HOST, World, connect::FIRST_SOURCE_PORT, net};
use crate::base::SimTime;
use crate::redis::request::{Command, request};
use crate::redis::{Addr, Input, Message, pubsub::message_reply, tools::cli::Admin};
use crate::resp::Value;
use crate::trace::{ConnId, Event, Fact, FactId, HostId};

#[derive(Clone, Debug, Default)]
pub(super) struct OperatorState {
    /// The operator's connection to each node.
    conns: BTreeMap<HostId, ConnId>,
    unanswered: Vec<UnansweredCommand>,
    /// The command that each of [`World::replies`] answers.
    replied_to: Vec<FactId>,
}

/// An operator's command that still awaits its reply.
#[derive(Clone, Copy, Debug)]
struct UnansweredCommand {
    node: HostId,
    conn: ConnId,
    fact: FactId,
}

impl OperatorState {
    /// Drops the connection and the commands to a node whose process has ended.
    pub fn forget_node(&mut self, node: HostId) {
        self.conns.remove(&node);
        self.unanswered.retain(|asked| asked.node != node);
    }
}

impl World {
    /// Starts redis-cli on the first node's machine, using the same version as that node.
    pub fn run_redis_cli(&mut self, words: &[String], answers: &[String]) -> HostId {
        let ip = self.plan.nodes.first().map_or(Address::LOCALHOST, |n| n.ip);
        let is_tool = |h: &&Host| matches!(h.program, Some(Program::Admin(_)));
        let name = match self.hosts.iter().filter(is_tool).count() {
            0 => "redis-cli".to_string(),
            n => format!("redis-cli-{}", n + 1),
        };
        let admin = Admin::run(words, answers.to_vec()).with_password(self.plan.password());
        let tool = self.add_client(&name, ip, Program::Admin(Box::new(admin)));
        if let Some(first) = self.plan.nodes.first().and_then(|n| self.host(&n.name)) {
            self.hosts[tool].rules = self.hosts[first].rules.clone();
        }
        self.emit(tool, FactId::NONE, Fact::ToolStarted { line: words.join(" ").into() });
        tool
    }

    /// Sends a command to a node from its own machine, and returns the reply.
    ///
    /// Returns `None` if the process is down, paused or busy, or if the command blocks. The reply
    /// to a blocking command appears in [`World::replies`] later.
    pub fn ask(&mut self, host: HostId, words: &[&str]) -> Option<Value> {
        if !self.hosts.get(host)?.is_reading(self.now) {
            return None;
        }
        let before = self.replies.len();
        self.send_as_operator(host, words);
        let (.., value) = self.replies.get(before..)?.last()?;
        Some(value.clone())
    }

    /// Sends a command to a node, as an operator on its machine would.
    pub(super) fn send_as_operator(&mut self, host: HostId, words: &[&str]) {
        let conn = match self.operator.conns.get(&host) {
            Some(&conn) if self.is_open(host, conn) => conn,
            _ => self.connect_as_operator(host),
        };
        let text: Arc<str> = words.join(" ").into();
        let fact = self.emit(host, FactId::NONE, Fact::Command { text, reply: "".into() });
        let words = request(words);
        self.note_command(host, fact, &words);
        let message = Message::Request(words);
        let tag = self.net.conn(conn).tags[net::SERVER];
        self.operator.unanswered.push(UnansweredCommand { node: host, conn, fact });
        self.input(host, Input::Message { conn, tag, message }, fact);
    }

    fn connect_as_operator(&mut self, host: HostId) -> ConnId {
        let conn = self.conns.take();
        let attempt =
            net::Attempt { client: NO_HOST, server: host, at: self.now, ..Default::default() };
        self.net.open(conn, attempt);
        self.net.conn_mut(conn).establish();
        self.net.conn_mut(conn).set_open(net::SERVER, true);
        self.operator.conns.insert(host, conn);
        let peer = Addr { ip: self.hosts[host].address(), port: FIRST_SOURCE_PORT };
        self.input(host, Input::Accepted { conn, bus: false, peer, trusted: true }, FactId::NONE);
        conn
    }

    /// Whether an operator's connection is still open. The server may have closed it.
    fn is_open(&self, host: HostId, id: ConnId) -> bool {
        let conn = self.net.conn(id);
        conn.open(net::SERVER) && conn.hosts == [NO_HOST, host]
    }

    /// Gives up the operator's connection if a blocking command holds it up, so that the next
    /// command opens a new one.
    pub fn leave_blocked_connection(&mut self, host: HostId) {
        let Some(&conn) = self.operator.conns.get(&host) else { return };
        let is_unanswered =
            self.operator.unanswered.iter().any(|asked| asked.node == host && asked.conn == conn);
        if is_unanswered && self.hosts[host].is_reading(self.now) {
            self.operator.conns.remove(&host);
        }
    }

    /// Sends a command of the redis-cli on host `tool`, and records it like an operator's command.
    pub(super) fn send_tool_command(
        &mut self,
        tool: HostId,
        conn: ConnId,
        words: Command,
        at: SimTime,
    ) {
        let server = self.net.conn(conn).hosts[net::SERVER];
        let text: Vec<_> = words.iter().map(|word| String::from_utf8_lossy(word)).collect();
        let command = Fact::Command { text: text.join(" ").into(), reply: "".into() };
        let fact = self.emit(server, FactId::NONE, command);
        self.emit(tool, fact, Fact::ToolSent);
        self.note_command(server, fact, &words);
        // Connection ids are reused, and the previous connection may have closed without a reply.
        self.operator.unanswered.retain(|earlier| earlier.conn != conn);
        self.operator.unanswered.push(UnansweredCommand { node: server, conn, fact });
        self.send(tool, conn, Message::Request(words), fact, at);
    }

    /// Records the reply to a command from [`World::send_tool_command`].
    pub(super) fn record_tool_reply(&mut self, conn: ConnId, message: Message) {
        let server = self.net.conn(conn).hosts[net::SERVER];
        self.tell_operator(server, conn, message, FactId::NONE);
    }

    /// Returns the replies that have arrived, each with the event of its command and its time.
    pub fn replies_by_command(&self) -> impl Iterator<Item = (FactId, SimTime, &Value)> {
        let replies = self.operator.replied_to.iter().zip(&self.replies);
        replies.map(|(command, (at, _, _, value))| (*command, *at, value))
    }

    /// Records a reply and attaches it to the corresponding command in the trace.
    fn record_reply(&mut self, host: HostId, cause: FactId, value: Value) {
        self.note_reply(host, cause, &value);
        let shown: Arc<str> = value.to_string().into();
        if let Some(e) = self.trace.events.get_mut(cause.0 as usize)
            && let Fact::Command { reply, .. } = &mut e.fact
            && reply.is_empty()
        {
            *reply = shown.clone();
            self.emit(host, cause, Fact::Replied { reply: shown.clone() });
        }
        // `replies` is public, and may have been cleared.
        self.operator.replied_to.resize(self.replies.len(), FactId::NONE);
        self.operator.replied_to.push(cause);
        self.replies.push((self.now, host, shown.to_string(), value));
    }

    /// Records a message that a node has sent to the operator.
    pub(super) fn tell_operator(
        &mut self,
        host: HostId,
        id: ConnId,
        message: Message,
        cause: FactId,
    ) {
        let (value, asked) = match message {
            // Replies on a connection arrive in the same order as the commands.
            Message::Reply(value) => {
                (value, self.operator.unanswered.iter().position(|asked| asked.conn == id))
            }
            Message::Published(words) => (message_reply(&words), None),
            _ => return,
        };
        let command = match asked {
            Some(i) => self.operator.unanswered.remove(i).fact,
            None => self.root_command(cause),
        };
        self.record_reply(host, command, value);
    }

    /// Returns the latest operator command in a chain of causes, or [`FactId::NONE`].
    fn root_command(&self, cause: FactId) -> FactId {
        let mut causes = self.trace.chain(cause).into_iter();
        causes.find(|&id| self.trace.get(id).is_some_and(is_command)).unwrap_or(FactId::NONE)
    }

    /// Returns the event of the first operator command that the host received, starting at event
    /// number `from`.
    pub fn first_command(&self, host: HostId, from: usize) -> Option<FactId> {
        let mut events = self.trace.events[from..].iter();
        let found = events.position(|e| e.host == host && is_command(e))?;
        Some(FactId((from + found) as u32))
    }

    /// Returns whether the node may still reply to an operator command.
    pub fn awaits_reply(&self, command: FactId) -> bool {
        self.operator.unanswered.iter().any(|asked| asked.fact == command)
    }

    /// Returns the reply to an operator command, if it is among [`World::replies`].
    pub fn reply_to(&self, command: FactId) -> Option<Value> {
        let event = self.trace.get(command)?;
        let Fact::Command { reply, .. } = &event.fact else { return None };
        let mut replies = self.replies.iter();
        let found = replies.find(|(_, host, text, _)| *host == event.host && **text == **reply);
        found.map(|(.., value)| value.clone())
    }
}

fn is_command(event: &Event) -> bool {
    matches!(event.fact, Fact::Command { .. })
}
