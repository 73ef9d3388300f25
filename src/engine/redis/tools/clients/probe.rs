//! The writer and the prober, which mimic the clients used when recording real clusters. Each uses
//! one node, one key and one connection.

use super::{Answer, Client, ClientSpec, EXPIRE, Outcome, SEND, Write, classify_reply};
use crate::base::{Dur, NodeTime};
use crate::redis::Addr;
use crate::redis::request::request;
use crate::redis::{Cx, Input, Message, Timer};
use crate::resp::Value;
use crate::slot::key_slot;
use crate::trace::{ConnId, Fact};

/// A prober's timeout for connecting and for replies.
const PROBE_TIMEOUT: Dur = Dur::secs(1);

/// The state of a writer or prober, apart from its history.
#[derive(Clone, Debug, Default)]
pub(super) struct State {
    conn: ConnId,
    connected: bool,
    next_member: u64,
    /// Index of the oldest write still awaiting a reply.
    oldest_unanswered: usize,
    began: NodeTime,
    asked_at: NodeTime,
    waiting: bool,
    last_ok: Option<bool>,
}

impl State {
    pub fn new() -> State {
        State { conn: ConnId::NONE, ..State::default() }
    }
}

impl Client {
    /// Returns when the oldest request in flight began, and the node that it is waiting for.
    pub(crate) fn oldest_request(&self) -> Option<(NodeTime, Option<Addr>)> {
        match &self.spec {
            ClientSpec::Writer { node, .. } => {
                Some((self.writes.get(self.probe.oldest_unanswered)?.sent, Some(*node)))
            }
            _ => self.app()?.oldest_request(),
        }
    }

    /// Returns whether this is a writer that has lost its connection, and opens no other.
    pub(crate) fn has_given_up(&self) -> bool {
        let is_writer = matches!(self.spec, ClientSpec::Writer { reconnects: false, .. });
        is_writer && self.has_begun && !self.probe.conn.is_some()
    }

    pub(super) fn begin_probe(&mut self, cx: &mut Cx<'_>) {
        self.probe.began = cx.now;
        if let ClientSpec::Writer { node, .. } | ClientSpec::Prober { node, .. } = &self.spec {
            self.probe.conn = cx.connect(*node, 0);
        }
        self.send(cx);
    }

    pub(super) fn handle_probe_input(&mut self, cx: &mut Cx<'_>, input: Input) {
        match input {
            Input::Timer(Timer::Tick(SEND)) if self.running => self.send(cx),
            Input::Timer(Timer::Tick(EXPIRE)) => self.on_timeout(cx),
            Input::Connected { conn, .. } if conn == self.probe.conn => {
                self.probe.connected = true;
                if self.probe.waiting {
                    self.send_probe(cx);
                }
            }
            Input::ConnectFailed { conn, .. } if conn == self.probe.conn => {
                self.on_connection_lost(cx, Outcome::Refused)
            }
            Input::Closed { conn, .. } if conn == self.probe.conn => {
                self.on_connection_lost(cx, Outcome::Unknown)
            }
            Input::Message { message: Message::Reply(reply), conn, .. } => {
                self.on_reply(cx, conn, &reply)
            }
            _ => {}
        }
    }

    /// Handles a lost connection. Writes still awaiting a reply get the outcome `unanswered`.
    fn on_connection_lost(&mut self, cx: &mut Cx<'_>, unanswered: Outcome) {
        self.probe.conn = ConnId::NONE;
        self.probe.connected = false;
        if let ClientSpec::Writer { reconnects, .. } = self.spec {
            for write in &mut self.writes[self.probe.oldest_unanswered..] {
                write.done = Some((cx.now, unanswered));
            }
            self.probe.oldest_unanswered = self.writes.len();
            self.running &= reconnects;
        } else {
            self.finish_probe(cx, Answer::NoConnection);
        }
    }

    /// Sends the next write.
    fn send(&mut self, cx: &mut Cx<'_>) {
        match self.spec.clone() {
            ClientSpec::Writer { node, key, interval, .. } => {
                if !self.probe.conn.is_some() {
                    self.probe.conn = cx.connect(node, 0);
                }
                let slot = key_slot(key.as_bytes());
                self.writes.push(Write { sent: cx.now, done: None, slot });
                let member = self.probe.next_member.to_string();
                cx.send(self.probe.conn, Message::Request(request(&["SADD", &key, &member])));
                self.probe.next_member += 1;
                let due = self.probe.began + interval * self.probe.next_member;
                cx.arm(Timer::Tick(SEND), due.since(cx.now));
            }
            ClientSpec::Prober { node, .. } => {
                self.probe.asked_at = cx.now;
                self.probe.waiting = true;
                cx.arm(Timer::Tick(EXPIRE), PROBE_TIMEOUT);
                if !self.probe.conn.is_some() {
                    self.probe.connected = false;
                    self.probe.conn = cx.connect(node, 0);
                } else if self.probe.connected {
                    self.send_probe(cx);
                }
            }
            ClientSpec::App(_) | ClientSpec::Sentinel(_) | ClientSpec::Outside(_) => {}
        }
    }

    /// Sends a prober's write over its open connection.
    fn send_probe(&mut self, cx: &mut Cx<'_>) {
        if let ClientSpec::Prober { key, .. } = &self.spec {
            let n = self.probe.next_member.to_string();
            self.probe.next_member += 1;
            cx.send(self.probe.conn, Message::Request(request(&["SADD", key, &n])));
        }
    }

    fn on_reply(&mut self, cx: &mut Cx<'_>, conn: ConnId, reply: &Value) {
        match &self.spec {
            ClientSpec::Writer { .. } => {
                let outcome = if reply.is_error() { Outcome::Refused } else { Outcome::Acked };
                self.trace_write_status(cx, !reply.is_error(), reply);
                if let Some(write) = self.writes.get_mut(self.probe.oldest_unanswered) {
                    write.done = Some((cx.now, outcome));
                    self.probe.oldest_unanswered += 1;
                }
            }
            ClientSpec::Prober { .. } if self.probe.waiting && conn == self.probe.conn => {
                self.finish_probe(cx, classify_reply(reply));
            }
            _ => {}
        }
    }

    fn on_timeout(&mut self, cx: &mut Cx<'_>) {
        if !self.probe.waiting {
            return;
        }
        if self.probe.conn.is_some() {
            cx.close(self.probe.conn);
            self.probe.conn = ConnId::NONE;
            self.probe.connected = false;
        }
        self.finish_probe(cx, Answer::Timeout);
    }

    /// Records the result of a probe and schedules the next one.
    fn finish_probe(&mut self, cx: &mut Cx<'_>, answer: Answer) {
        let ClientSpec::Prober { period, .. } = self.spec else { return };
        if !self.probe.waiting {
            return;
        }
        self.probe.waiting = false;
        if self.changes.last().is_none_or(|(_, last)| *last != answer) {
            self.changes.push((cx.now, answer));
        }
        if self.running {
            // An epoll loop sleeps in whole milliseconds, with a minimum of one.
            let left = (self.probe.asked_at + period).since(cx.now).ceil_ms().max(Dur::ms(1));
            let late = self.wake_latency.as_mut().map_or(Dur::ZERO, |(late, rng)| late.draw(rng));
            cx.arm(Timer::Tick(SEND), left + late);
        }
    }

    fn trace_write_status(&mut self, cx: &mut Cx<'_>, ok: bool, reply: &Value) {
        if self.probe.last_ok.replace(ok) == Some(ok) {
            return;
        }
        let by = cx.host;
        let slot = self.writes.get(self.probe.oldest_unanswered).map_or(0, |write| write.slot);
        cx.emit(if ok {
            Fact::WriteAccepted { by, slot }
        } else {
            Fact::WriteRefused { by, slot, error: reply.as_str().unwrap_or("").into() }
        });
    }
}
