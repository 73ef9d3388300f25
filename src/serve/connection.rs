//! A connection from a real client. Parses incoming bytes into requests and encodes the replies.

use std::collections::VecDeque;
use std::io::{self, Read};

use mio::net::TcpStream;

use super::output::ReplyBuffer;
use crate::base::SimTime;
use crate::redis::{Message, pubsub::message_reply};
use crate::resp::{Protocol, ProtocolError, RequestReader, Value};

/// Maximum number of unanswered requests in the simulation. Later ones are still read from the
/// socket, because a client may not read any reply before it has sent its whole pipeline.
const MAX_UNANSWERED: usize = 10_000;
/// The limit on unanswered requests, in bytes.
const MAX_UNANSWERED_BYTES: usize = 64 << 20;
/// Maximum number of bytes per read. It decides how many replies can pile up between two writes.
/// redis: server.h PROTO_IOBUF_LEN @7.0.15
pub const READ_SIZE: usize = 16 << 10;

/// The kind of an unanswered request. HELLO and RESET are tracked because their replies change the
/// protocol version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RequestKind {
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
    /// SYNC or PSYNC. The client would wait forever, because the stream has no wire format.
    Sync,
}

#[derive(Debug)]
pub struct Connection {
    pub stream: TcpStream,
    /// Node that the client is connected to. `None` for the control port.
    pub node: Option<usize>,
    reader: RequestReader,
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
            b"hello" => return Some(RequestKind::Hello),
            b"reset" => return Some(RequestKind::Reset),
            _ => return Some(RequestKind::Plain),
        }
        None
    }

    /// Queues a message from the node to the client, and tracks protocol version and subscription
    /// changes.
    pub fn receive(&mut self, message: Message) {
        match message {
            Message::Reply(ref value @ Value::Push(ref parts)) => {
                if let [Value::Bulk(kind), _, Value::Int(channels)] = parts.as_slice()
                    && kind.ends_with(b"subscribe")
                {
                    if matches!(kind.as_slice(), b"ssubscribe" | b"sunsubscribe") {
                        self.has_shard_channels = *channels > 0;
                    } else {
                        self.has_channels = *channels > 0;
                    }
                }
                self.send(value);
            }
            Message::Reply(value) => {
                let (request, bytes) =
                    self.unanswered.pop_front().unwrap_or((RequestKind::Plain, 0));
                self.unanswered_bytes -= bytes;
                match (request, &value) {
                    (RequestKind::Hello, Value::Map(fields)) => {
                        let version = fields.iter().find(|(name, _)| *name == Value::bulk("proto"));
                        let new = version.is_some_and(|(_, version)| *version == Value::Int(3));
                        self.protocol = if new { Protocol::Resp3 } else { Protocol::Resp2 };
                    }
                    (RequestKind::Reset, Value::Status(_)) => {
                        self.protocol = Protocol::Resp2;
                        self.has_channels = false;
                        self.has_shard_channels = false;
                        self.is_monitor = false;
                    }
                    _ => {}
                }
                self.send(&value);
            }
            Message::Published(words) => self.send(&message_reply(&words)),
            _ => {}
        }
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
