//! A connection from a real client. Parses incoming bytes into requests and encodes the replies.

use std::collections::VecDeque;
use std::io::{self, Read, Write};

use mio::net::TcpStream;

use crate::redis::{Message, pubsub::published};
use crate::resp::{Protocol, ProtocolError, RequestReader, Value};

/// Reading pauses while at least this many reply bytes are unsent.
const MOST_BYTES: usize = 1 << 20;
/// Reading pauses while at least this many requests are unanswered.
const MOST_REQUESTS: usize = 10_000;
/// A client is disconnected once this many reply bytes are waiting to be sent to it.
const MAX_UNSENT: usize = 256 << 20;
/// Maximum number of bytes per read.
pub const READ_SIZE: usize = 64 << 10;

/// The kind of an unanswered request. HELLO and RESET are tracked because their replies change the
/// protocol version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Request {
    Plain,
    Hello,
    Reset,
}

/// Input that is deferred until all earlier requests have been answered.
#[derive(Debug)]
pub enum Deferred {
    /// A command to the simulator itself.
    Command(Vec<Vec<u8>>),
    /// An error to send to the client before closing the connection.
    ProtocolError(ProtocolError),
}

#[derive(Debug)]
pub struct Connection {
    pub stream: TcpStream,
    /// Node that the client is connected to. `None` for the control port.
    pub node: Option<usize>,
    reader: RequestReader,
    protocol: Protocol,
    unanswered: VecDeque<Request>,
    pub deferred: Option<Deferred>,
    out: Vec<u8>,
    sent: usize,
    /// Whether the socket may have more to read.
    pub readable: bool,
    /// Whether the reader may contain another complete request.
    unread: bool,
    /// Whether the client has subscribed to a channel, or sent MONITOR.
    subscribed: bool,
    /// Whether the client has sent CLIENT REPLY OFF.
    silent: bool,
    /// Whether the client has sent CLIENT REPLY SKIP, so the next request gets no reply.
    skips: bool,
    /// Whether to close the connection once all replies have been sent.
    closing: bool,
    /// Whether the client can use CLIENT MAINT_NOTIFICATIONS.
    has_notifications: bool,
    /// The `moving-endpoint-type` passed to CLIENT MAINT_NOTIFICATIONS ON, or an empty string if it
    /// was omitted. `None` if maintenance notifications are off.
    pub moving_endpoint: Option<String>,
}

impl Connection {
    pub fn new(stream: TcpStream, node: Option<usize>, has_notifications: bool) -> Connection {
        Connection {
            stream,
            node,
            reader: RequestReader::default(),
            protocol: Protocol::Resp2,
            unanswered: VecDeque::new(),
            deferred: None,
            out: Vec::new(),
            sent: 0,
            readable: true,
            unread: false,
            subscribed: false,
            silent: false,
            skips: false,
            closing: false,
            has_notifications,
            moving_endpoint: None,
        }
    }

    /// Returns whether the client is waiting for a reply or a pushed message.
    pub fn is_waiting(&self) -> bool {
        !self.unanswered.is_empty() || self.subscribed
    }
    pub fn has_unanswered(&self) -> bool {
        !self.unanswered.is_empty()
    }
    /// Returns whether more requests can be read now. Reading pauses while a command is deferred,
    /// or while there are too many unanswered requests or unsent reply bytes.
    pub fn can_read(&self) -> bool {
        (self.readable || self.unread)
            && self.deferred.is_none()
            && !self.closing
            && self.out.len() - self.sent < MOST_BYTES
            && self.unanswered.len() < MOST_REQUESTS
    }

    /// Reads from the socket into the shared `buffer`. Returns false if the connection has closed,
    /// or must be closed because the client exceeded the input limit.
    pub fn read(&mut self, buffer: &mut [u8]) -> bool {
        if !self.readable {
            return true;
        }
        match self.stream.read(buffer) {
            Ok(0) => false,
            Ok(n) => {
                self.readable = n == buffer.len();
                self.unread = true;
                self.reader.feed(&buffer[..n])
            }
            Err(e) if e.kind() == io::ErrorKind::Interrupted => true,
            Err(e) => {
                self.readable = false;
                e.kind() == io::ErrorKind::WouldBlock
            }
        }
    }

    /// Returns the next complete request for the node. A simulator command is deferred, along with
    /// all input that follows it.
    pub fn next_request(&mut self) -> Option<Vec<Vec<u8>>> {
        while self.deferred.is_none() {
            let words = match self.reader.next_request() {
                Ok(None) => {
                    self.unread = false;
                    return None;
                }
                Ok(Some(words)) => words,
                Err(broken) => {
                    self.deferred = Some(Deferred::ProtocolError(broken));
                    return None;
                }
            };
            let Some(name) = words.first() else { continue };
            if name.eq_ignore_ascii_case(b"post") || name.eq_ignore_ascii_case(b"host:") {
                // Looks like HTTP, possibly a cross-site request from a browser. Redis drops such
                // connections too.
                self.close_after_flush();
                return None;
            }
            let notifications = self.has_notifications
                && name.eq_ignore_ascii_case(b"client")
                && words
                    .get(1)
                    .is_some_and(|word| word.eq_ignore_ascii_case(b"maint_notifications"));
            if self.node.is_none() || name.eq_ignore_ascii_case(b"slotscope") || notifications {
                self.deferred = Some(Deferred::Command(words));
                return None;
            }
            self.expect_reply(&words);
            return Some(words);
        }
        None
    }

    /// Records which kind of reply to expect for the request, if any.
    fn expect_reply(&mut self, words: &[Vec<u8>]) {
        let is = |i: usize, word: &[u8]| words.get(i).is_some_and(|w| w.eq_ignore_ascii_case(word));
        let name = words[0].to_ascii_lowercase();
        match name.as_slice() {
            // These commands are answered with push messages rather than regular replies.
            b"subscribe" | b"psubscribe" | b"ssubscribe" | b"unsubscribe" | b"punsubscribe"
            | b"sunsubscribe" => {}
            b"client" if is(1, b"reply") && is(2, b"off") => self.silent = true,
            b"client" if is(1, b"reply") && is(2, b"skip") => self.skips = !self.silent,
            b"client" if is(1, b"reply") && is(2, b"on") => {
                self.silent = false;
                self.unanswered.push_back(Request::Plain);
            }
            _ if self.silent || std::mem::take(&mut self.skips) => {}
            b"monitor" => {
                self.subscribed = true;
                self.unanswered.push_back(Request::Plain);
            }
            b"hello" => self.unanswered.push_back(Request::Hello),
            b"reset" => self.unanswered.push_back(Request::Reset),
            _ => self.unanswered.push_back(Request::Plain),
        }
    }

    /// Queues a message from the node to the client, and tracks protocol version and subscription
    /// changes.
    pub fn receive(&mut self, message: Message) {
        match message {
            Message::Reply(ref value @ Value::Push(ref parts)) => {
                if let [Value::Bulk(kind), _, Value::Int(channels)] = parts.as_slice()
                    && kind.ends_with(b"subscribe")
                {
                    self.subscribed = *channels > 0;
                }
                self.send(value);
            }
            Message::Reply(value) => {
                match (self.unanswered.pop_front(), &value) {
                    (Some(Request::Hello), Value::Map(fields)) => {
                        let version = fields.iter().find(|(name, _)| *name == Value::bulk("proto"));
                        let new = version.is_some_and(|(_, version)| *version == Value::Int(3));
                        self.protocol = if new { Protocol::Resp3 } else { Protocol::Resp2 };
                    }
                    (Some(Request::Reset), Value::Status(_)) => {
                        (self.protocol, self.subscribed) = (Protocol::Resp2, false);
                    }
                    _ => {}
                }
                self.send(&value);
            }
            Message::Published(words) => self.send(&published(&words)),
            _ => {}
        }
    }

    pub fn set_protocol(&mut self, protocol: Protocol) {
        self.protocol = protocol;
    }

    pub fn send(&mut self, value: &Value) {
        value.encode(self.protocol, &mut self.out);
    }

    /// Queues a notification about planned maintenance. Returns false if the client has not enabled
    /// such notifications, or uses RESP2.
    pub fn notify(&mut self, message: &[Value]) -> bool {
        let Some(endpoint) =
            self.moving_endpoint.as_ref().filter(|_| self.protocol == Protocol::Resp3)
        else {
            return false;
        };
        let mut message = message.to_vec();
        if endpoint == "none" && message[0] == Value::bulk("MOVING") {
            message[3] = Value::Nil;
        }
        self.send(&Value::Push(message));
        true
    }

    /// Closes the connection once all queued replies are sent.
    pub fn close_after_flush(&mut self) {
        self.closing = true;
    }

    /// Writes queued replies to the socket. Returns false if the connection is closed or must be
    /// closed now.
    pub fn flush(&mut self) -> bool {
        while self.sent < self.out.len() {
            match self.stream.write(&self.out[self.sent..]) {
                Ok(0) => return false,
                Ok(n) => self.sent += n,
                Err(e) if e.kind() == io::ErrorKind::Interrupted => {}
                Err(e) if e.kind() == io::ErrorKind::WouldBlock => {
                    return self.out.len() - self.sent < MAX_UNSENT;
                }
                Err(_) => return false,
            }
        }
        self.out.clear();
        self.sent = 0;
        // Release the memory used by a large reply.
        self.out.shrink_to(MOST_BYTES);
        !self.closing
    }
}
