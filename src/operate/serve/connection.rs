//! A connection from a real client. Parses incoming bytes into requests and encodes the replies.

use std::io::{self, Read};

use mio::net::TcpStream;

use super::conversation::{Conversation, begins_with};
use super::maintenance::Notifications;
use super::output::ReplyBuffer;
use engine::base::SimTime;
use engine::redis::{Message, pubsub::message_reply};
use engine::resp::{ProtocolError, RequestReader, Value};
use support::SHORT_READ_DRAINS_SOCKET;

/// Maximum number of bytes per read. It decides how many replies can pile up between two writes.
/// redis: server.h PROTO_IOBUF_LEN @7.0.15
pub const READ_SIZE: usize = 16 << 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ReadState {
    /// The socket may have more to read.
    Ready,
    Drained,
    /// The client has closed its side of the connection.
    Closed,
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
    read_state: ReadState,
    /// Whether the reader may contain another complete request.
    has_buffered_input: bool,
    pub deferred: Option<Deferred>,
    pub conversation: Conversation,
    pub output: ReplyBuffer,
    /// Whether a `step` command of this client is in progress.
    pub is_stepping: bool,
    /// Whether to close the connection once all replies have been sent.
    is_closing: bool,
    pub notifications: Notifications,
    /// When the time is over that MOVING has given the client.
    pub closes_at: Option<SimTime>,
}

impl Connection {
    pub fn new(stream: TcpStream, node: Option<usize>, notifications: Notifications) -> Connection {
        Connection {
            stream,
            node,
            reader: RequestReader::default(),
            read_state: ReadState::Ready,
            has_buffered_input: false,
            deferred: None,
            conversation: Conversation::new(),
            output: ReplyBuffer::default(),
            is_stepping: false,
            is_closing: false,
            notifications,
            closes_at: None,
        }
    }

    pub fn mark_readable(&mut self) {
        if self.read_state == ReadState::Drained {
            self.read_state = ReadState::Ready;
        }
    }

    /// Returns whether there is something to read from the socket, or a request to pass on.
    pub fn has_input(&self) -> bool {
        self.read_state == ReadState::Ready || (self.has_buffered_input && self.accepts_request())
    }

    fn accepts_request(&self) -> bool {
        self.deferred.is_none()
            && !self.is_stepping
            && !self.is_closing
            && self.conversation.has_room()
    }

    /// Reads from the socket into the shared `buffer`. Returns false if the connection is broken,
    /// or must be closed because the client exceeded the input limit.
    pub fn read(&mut self, buffer: &mut [u8]) -> bool {
        if self.read_state != ReadState::Ready {
            return true;
        }
        match self.stream.read(buffer) {
            Ok(0) => {
                self.read_state = ReadState::Closed;
                true
            }
            Ok(n) => {
                if n < buffer.len() && SHORT_READ_DRAINS_SOCKET {
                    self.read_state = ReadState::Drained;
                }
                self.has_buffered_input = true;
                self.reader.feed(&buffer[..n])
            }
            Err(e) if e.kind() == io::ErrorKind::Interrupted => true,
            Err(e) => {
                self.read_state = ReadState::Drained;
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
            if self.is_for_simulator(&words) {
                self.deferred = Some(Deferred::Command(words));
                return None;
            }
            if name.eq_ignore_ascii_case(b"sync") || name.eq_ignore_ascii_case(b"psync") {
                self.deferred = Some(Deferred::Sync);
                return None;
            }
            self.conversation.follow_request(&words);
            return Some(words);
        }
        None
    }

    fn is_for_simulator(&self, words: &[Vec<u8>]) -> bool {
        let sets_notifications = self.notifications != Notifications::Unavailable
            && begins_with(words, &["client", "maint_notifications"]);
        self.node.is_none() || begins_with(words, &["slotscope"]) || sets_notifications
    }

    /// Queues a message from the node to the client.
    pub fn receive(&mut self, message: Message) {
        match message {
            Message::Reply(value) => {
                self.conversation.follow_reply(&value);
                self.send(&value);
            }
            Message::Published(words) => self.send(&message_reply(&words)),
            Message::Bytes(bytes) => {
                self.output.push_bytes(&bytes);
                self.conversation.follow_bytes(&bytes);
            }
            _ => {}
        }
    }

    pub fn send(&mut self, value: &Value) {
        self.output.push(value, self.conversation.protocol);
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
            return self.read_state != ReadState::Closed;
        }
        if self.is_closing {
            return !self.output.is_empty();
        }
        // Requests that arrived before the client closed its side are still executed.
        self.read_state != ReadState::Closed || self.has_buffered_input || self.deferred.is_some()
    }
}
