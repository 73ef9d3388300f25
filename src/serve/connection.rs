//! A connection from a real client. Parses incoming bytes into requests and encodes the replies.

use std::collections::VecDeque;
use std::io::{self, Read};

use mio::net::TcpStream;

use super::output::ReplyBuffer;
use crate::base::SimTime;
use crate::redis::{Message, pubsub::message_reply};
use crate::resp::{Protocol, ProtocolError, ReplyReader, RequestReader, Value};

/// Maximum number of unanswered requests in the simulation. Later ones are still read from the
/// socket, because a client may not read any reply before it has sent its whole pipeline.
const MAX_UNANSWERED: usize = 10_000;
/// The limit on unanswered requests, in bytes.
const MAX_UNANSWERED_BYTES: usize = 64 << 20;
/// Maximum number of bytes per read. It decides how many replies can pile up between two writes.
/// redis: server.h PROTO_IOBUF_LEN @7.0.15
pub const READ_SIZE: usize = 16 << 10;

/// The kind of an unanswered request. Some replies change the protocol version, or who the client
/// is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RequestKind {
    Plain,
    Auth,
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
    /// SYNC or PSYNC. The client would wait forever, because the stream has no wire format.
    Sync,
}

#[derive(Debug)]
pub struct Connection {
    pub stream: TcpStream,
    /// Node that the client is connected to. `None` for the control port.
    pub node: Option<usize>,
    reader: RequestReader,
    /// Follows the replies of a real server, which the client gets as they are.
    real_replies: ReplyReader,
    /// Whether a real server has accepted AUTH or HELLO.
    pub has_authenticated: bool,
    protocol: Protocol,
    /// The kind and the size in bytes of each unanswered request.
    unanswered: VecDeque<(RequestKind, usize)>,
    unanswered_bytes: usize,
    pub deferred: Option<Deferred>,
    /// Whether a `step` command of this client is in progress.
    pub is_stepping: bool,
    pub output: ReplyBuffer,
    /// Whether the socket may have more to read.
    pub is_readable: bool,
    /// Whether the reader may contain another complete request.
    has_buffered_input: bool,
    /// Whether the client has closed its side of the connection.
    is_read_closed: bool,
    /// Whether the client has subscribed to a channel or a pattern.
    has_channels: bool,
    has_shard_channels: bool,
    is_monitor: bool,
    /// Whether the client has sent CLIENT REPLY OFF.
    is_reply_off: bool,
    /// Whether the client has sent CLIENT REPLY SKIP, so the next request gets no reply.
    skips_next_reply: bool,
    /// Whether to close the connection once all replies have been sent.
    is_closing: bool,
    /// Whether the client can use CLIENT MAINT_NOTIFICATIONS.
    has_notifications: bool,
    /// The `moving-endpoint-type` passed to CLIENT MAINT_NOTIFICATIONS ON, or an empty string if it
    /// was omitted. `None` if maintenance notifications are off.
    pub moving_endpoint: Option<String>,
    /// When the time is over that MOVING has given the client.
    pub closes_at: Option<SimTime>,
}

impl Connection {
    pub fn new(stream: TcpStream, node: Option<usize>, has_notifications: bool) -> Connection {
        Connection {
            stream,
            node,
            reader: RequestReader::default(),
            real_replies: ReplyReader::default(),
            has_authenticated: false,
            protocol: Protocol::Resp2,
            unanswered: VecDeque::new(),
            unanswered_bytes: 0,
            deferred: None,
            is_stepping: false,
            output: ReplyBuffer::default(),
            is_readable: true,
            has_buffered_input: false,
            is_read_closed: false,
            has_channels: false,
            has_shard_channels: false,
            is_monitor: false,
            is_reply_off: false,
            skips_next_reply: false,
            is_closing: false,
            has_notifications,
            moving_endpoint: None,
            closes_at: None,
        }
    }

    /// Returns whether the client is waiting for a reply or a pushed message.
    pub fn is_waiting(&self) -> bool {
        !self.unanswered.is_empty() || self.is_subscriber() || self.is_monitor
    }
    pub fn is_subscriber(&self) -> bool {
        self.has_channels || self.has_shard_channels
    }
    pub fn has_unanswered(&self) -> bool {
        !self.unanswered.is_empty()
    }
    /// Returns whether there is something to read from the socket, or a request to pass on.
    pub fn has_input(&self) -> bool {
        (self.is_readable && !self.is_read_closed)
            || (self.has_buffered_input && self.accepts_request())
    }
    fn accepts_request(&self) -> bool {
        self.deferred.is_none()
            && !self.is_stepping
            && !self.is_closing
            && self.unanswered.len() < MAX_UNANSWERED
            && self.unanswered_bytes < MAX_UNANSWERED_BYTES
    }

    /// Reads from the socket into the shared `buffer`. Returns false if the connection is broken,
    /// or must be closed because the client exceeded the input limit.
    pub fn read(&mut self, buffer: &mut [u8]) -> bool {
        if !self.is_readable || self.is_read_closed {
            return true;
        }
        match self.stream.read(buffer) {
            Ok(0) => {
                self.is_read_closed = true;
                true
            }
            Ok(n) => {
                self.is_readable = n == buffer.len();
                self.has_buffered_input = true;
                self.reader.feed(&buffer[..n])
            }
            Err(e) if e.kind() == io::ErrorKind::Interrupted => true,
            Err(e) => {
                self.is_readable = false;
                e.kind() == io::ErrorKind::WouldBlock
            }
        }
    }

    /// Returns the next complete request for the node. A simulator command is deferred, along with
    /// all input that follows it.
    pub fn next_request(&mut self) -> Option<Vec<Vec<u8>>> {
        while self.accepts_request() {
            let words = match self.reader.next_request() {
                Ok(None) => {
                    self.has_buffered_input = false;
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
            if name.eq_ignore_ascii_case(b"sync") || name.eq_ignore_ascii_case(b"psync") {
                self.deferred = Some(Deferred::Sync);
                return None;
            }
            if let Some(request) = self.expected_reply(&words) {
                let bytes = words.iter().map(Vec::len).sum();
                self.unanswered.push_back((request, bytes));
                self.unanswered_bytes += bytes;
            }
            return Some(words);
        }
        None
    }

    /// Returns which kind of reply to expect for the request, if any.
    fn expected_reply(&mut self, words: &[Vec<u8>]) -> Option<RequestKind> {
        let is = |i: usize, word: &[u8]| words.get(i).is_some_and(|w| w.eq_ignore_ascii_case(word));
        let name = words[0].to_ascii_lowercase();
        match name.as_slice() {
            // These commands are answered with push messages rather than regular replies.
            b"subscribe" | b"psubscribe" | b"ssubscribe" | b"unsubscribe" | b"punsubscribe"
            | b"sunsubscribe" => {}
            b"client" if is(1, b"reply") && is(2, b"off") => self.is_reply_off = true,
            b"client" if is(1, b"reply") && is(2, b"skip") => {
                self.skips_next_reply = !self.is_reply_off
            }
            b"client" if is(1, b"reply") && is(2, b"on") => {
                self.is_reply_off = false;
                return Some(RequestKind::Plain);
            }
            _ if self.is_reply_off || std::mem::take(&mut self.skips_next_reply) => {}
            b"monitor" => {
                self.is_monitor = true;
                return Some(RequestKind::Plain);
            }
            b"auth" => return Some(RequestKind::Auth),
            b"hello" => return Some(RequestKind::Hello),
            b"reset" => return Some(RequestKind::Reset),
            _ => return Some(RequestKind::Plain),
        }
        None
    }

    /// Queues a message from the node to the client.
    pub fn receive(&mut self, message: Message) {
        match message {
            Message::Reply(value) => {
                self.follow(&value);
                self.send(&value);
            }
            Message::Published(words) => self.send(&message_reply(&words)),
            Message::Bytes(bytes) => {
                self.output.push_bytes(&bytes);
                self.real_replies.feed(&bytes);
                while let Ok(Some(reply)) = self.real_replies.next_reply() {
                    self.follow(&self.with_push_type(reply));
                }
            }
            _ => {}
        }
    }

    /// RESP2 has no type for pushed messages, so only their contents tell them from replies.
    fn with_push_type(&self, reply: Value) -> Value {
        match reply {
            Value::Array(parts) if self.protocol == Protocol::Resp2 => {
                let kind = parts.first().and_then(Value::as_bytes).unwrap_or_default();
                let is_message = self.is_subscriber() && kind.ends_with(b"message");
                if is_message || subscription(&parts).is_some() {
                    Value::Push(parts)
                } else {
                    Value::Array(parts)
                }
            }
            other => other,
        }
    }

    /// Tracks what a reply changes: unanswered requests, the protocol version and subscriptions.
    fn follow(&mut self, reply: &Value) {
        if let Value::Push(parts) = reply {
            match subscription(parts) {
                Some((b"ssubscribe" | b"sunsubscribe", count)) => {
                    self.has_shard_channels = count > 0
                }
                Some((_, count)) => self.has_channels = count > 0,
                None => {}
            }
            return;
        }
        let (request, bytes) = self.unanswered.pop_front().unwrap_or((RequestKind::Plain, 0));
        self.unanswered_bytes -= bytes;
        match request {
            _ if reply.is_error() => {}
            RequestKind::Plain => {}
            RequestKind::Auth => self.has_authenticated = true,
            RequestKind::Hello => self.follow_hello(reply),
            RequestKind::Reset => {
                self.protocol = Protocol::Resp2;
                self.has_authenticated = false;
                self.has_channels = false;
                self.has_shard_channels = false;
                self.is_monitor = false;
            }
        }
    }

    fn follow_hello(&mut self, reply: &Value) {
        let version_3 = (Value::bulk("proto"), Value::Int(3));
        self.protocol = match reply {
            Value::Map(fields) if fields.contains(&version_3) => Protocol::Resp3,
            Value::Map(_) | Value::Array(_) => Protocol::Resp2,
            // It was queued in a transaction.
            _ => return,
        };
        self.has_authenticated = true;
    }

    pub fn set_protocol(&mut self, protocol: Protocol) {
        self.protocol = protocol;
    }

    pub fn send(&mut self, value: &Value) {
        self.output.push(value, self.protocol);
    }

    /// Queues a notification about planned maintenance. Returns false if the client has not enabled
    /// such notifications, or uses RESP2.
    pub fn notify(&mut self, message: &[Value]) -> bool {
        if self.protocol != Protocol::Resp3 {
            return false;
        }
        let Some(endpoint) = &self.moving_endpoint else { return false };
        let mut message = message.to_vec();
        if endpoint == "none" && message[0] == Value::bulk("MOVING") {
            message[3] = Value::Nil;
        }
        self.send(&Value::Push(message));
        true
    }

    /// Closes the connection once all queued replies are sent.
    pub fn close_after_flush(&mut self) {
        self.is_closing = true;
    }

    /// Writes queued replies to the socket. Returns false if the connection is closed or must be
    /// closed now.
    pub fn flush(&mut self) -> bool {
        if self.output.write_to(&mut self.stream).is_err() {
            return false;
        }
        if self.is_stepping {
            // The client gets its reply even if the node has closed the connection in the meantime.
            // If the client has left, the step is cancelled.
            return !self.is_read_closed;
        }
        if self.is_closing {
            return !self.output.is_empty();
        }
        // Requests that arrived before the client closed its side are still executed.
        !self.is_read_closed || self.has_buffered_input || self.deferred.is_some()
    }
}

/// Returns the command and the number of channels, if a pushed message confirms a command such as
/// SUBSCRIBE.
fn subscription(parts: &[Value]) -> Option<(&[u8], i64)> {
    match parts {
        [Value::Bulk(kind), _, Value::Int(count)] if kind.ends_with(b"subscribe") => {
            Some((kind.as_slice(), *count))
        }
        _ => None,
    }
}
