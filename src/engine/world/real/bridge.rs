//! The connections of a real process. Between real programs, bytes pass as they are. Simulated
//! clients exchange whole commands and replies, which are encoded and parsed here.

use std::collections::{BTreeMap, VecDeque};
use std::net::{IpAddr, Ipv4Addr, SocketAddrV4};

use crate::base::{Address, Bytes};
use crate::real_server::wire::{Note, SocketId};
use crate::redis::repl::SOCKET_BUFFERS;
use crate::redis::request::Command;
use crate::redis::{Addr, Cx, Effect, Input, Message};
use crate::resp::{ReplyReader, Value, encode_command};
use crate::trace::ConnId;
use crate::world::conf_file::TRUSTED_USER;
use crate::world::plan::NodeSpec;

/// The socket on which a copy of the process is asked.
const QUESTIONS: SocketId = SocketId::MAX;
/// The socket on which the process itself gets commands that are no part of the run.
const ORDERS: SocketId = SocketId::MAX - 2;
pub(super) const END_OF_ORDERS: Note = Note::Closed { socket: ORDERS };
/// An option of SET that changes nothing here, and may be repeated to make a write longer.
const FILLER: &[u8] = b"KEEPTTL";

#[derive(Clone, Debug)]
pub(super) struct Bridge {
    port: u16,
    bus_port: u16,
    sockets: BTreeMap<ConnId, SocketId>,
    links: BTreeMap<SocketId, Link>,
    accepted: u64,
    /// See [`stream_scale`](super::miniature::stream_scale).
    scale: u64,
}

#[derive(Clone, Debug)]
struct Link {
    conn: ConnId,
    /// `None` if the peer is a real program, too.
    client: Option<SimulatedClient>,
    /// At most this many bytes that the process has sent are still unread.
    most_unread: u64,
    /// Whether the process was last told that it cannot send.
    is_full: bool,
    /// The bytes that have reached the process, and that it has not read.
    unread: u64,
    /// Whether the peer has sent PSYNC.
    leads_to_replica: bool,
}

#[derive(Clone, Debug, Default)]
struct SimulatedClient {
    replies: ReplyReader,
    unanswered: VecDeque<Command>,
    is_logged_in: bool,
    has_subscribed: bool,
}

impl Bridge {
    pub fn new(node: &NodeSpec, scale: u64) -> Bridge {
        Bridge {
            port: node.conf.port,
            bus_port: node.cport(),
            sockets: BTreeMap::new(),
            links: BTreeMap::new(),
            accepted: 0,
            scale,
        }
    }

    pub fn conn_of(&self, socket: SocketId) -> Option<ConnId> {
        Some(self.links.get(&socket)?.conn)
    }

    fn add(&mut self, socket: SocketId, conn: ConnId, client: Option<SimulatedClient>) {
        self.remove(conn);
        self.sockets.insert(conn, socket);
        let link = Link {
            conn,
            client,
            most_unread: 0,
            is_full: false,
            unread: 0,
            leads_to_replica: false,
        };
        self.links.insert(socket, link);
    }

    fn remove(&mut self, conn: ConnId) -> Option<SocketId> {
        let socket = self.sockets.remove(&conn)?;
        self.links.remove(&socket);
        Some(socket)
    }

    fn socket_buffers(&self) -> u64 {
        SOCKET_BUFFERS / self.scale
    }

    fn link(&self, conn: ConnId) -> Option<&Link> {
        self.links.get(self.sockets.get(&conn)?)
    }

    /// Returns how many bytes of a connection wait inside the process.
    pub fn unread(&self, conn: ConnId) -> u64 {
        self.link(conn).map_or(0, |link| link.unread)
    }

    pub fn leads_to_replica(&self, conn: ConnId) -> bool {
        self.link(conn).is_some_and(|link| link.leads_to_replica)
    }

    /// Returns the connections on which the process may have filled the kernel's buffers.
    pub fn nearly_full(&self) -> Vec<ConnId> {
        let links = self.links.values().filter(|link| link.most_unread >= self.socket_buffers());
        links.map(|link| link.conn).collect()
    }

    /// Returns the note that tells the process whether it can send on a connection, if that has
    /// changed.
    pub fn set_unread(&mut self, conn: ConnId, bytes: u64) -> Option<Note> {
        let is_full = bytes >= self.socket_buffers();
        let socket = *self.sockets.get(&conn)?;
        let link = self.links.get_mut(&socket)?;
        link.most_unread = bytes;
        let was_full = link.is_full;
        link.is_full = is_full;
        (is_full != was_full).then_some(Note::SendBuffer { socket, is_full })
    }

    /// Adds the notes that tell the process of an input.
    pub fn translate(&mut self, input: Input, notes: &mut Vec<Note>) {
        match input {
            Input::Accepted { conn, bus, peer, trusted } => {
                // The world names sockets with odd numbers, and the process with even ones.
                let socket = 2 * self.accepted + 1;
                self.accepted += 1;
                self.add(socket, conn, trusted.then(SimulatedClient::default));
                let port = if bus { self.bus_port } else { self.port };
                notes.push(Note::Accepted { socket, port, peer: to_wire(peer) });
                if trusted {
                    notes.push(log_in(socket));
                }
            }
            Input::Connected { conn, .. } => {
                notes.extend(self.sockets.get(&conn).map(|&socket| Note::Connected { socket }));
            }
            Input::ConnectFailed { conn, .. } => {
                notes.extend(self.remove(conn).map(|socket| Note::Refused { socket }));
            }
            Input::Closed { conn, .. } => {
                notes.extend(self.remove(conn).map(|socket| Note::Closed { socket }));
            }
            Input::Message { conn, message, .. } => notes.extend(self.encode(conn, message)),
            Input::Terminate => notes.push(Note::Terminate),
            Input::Boot(_) | Input::Timer(_) | Input::SendBufferFull { .. } => {}
        }
    }

    fn encode(&mut self, conn: ConnId, message: Message) -> Option<Note> {
        let socket = *self.sockets.get(&conn)?;
        match message {
            Message::Bytes(bytes) => {
                self.links.get_mut(&socket)?.leads_to_replica |= is_psync(&bytes);
                Some(Note::Data { socket, bytes })
            }
            Message::Request(words) => {
                if let Some(client) = &mut self.links.get_mut(&socket)?.client {
                    client.has_subscribed |=
                        words.first()?.to_ascii_uppercase().ends_with(b"SUBSCRIBE");
                    client.unanswered.push_back(words.clone());
                }
                Some(data(socket, &self.with_filler(&words)))
            }
            _ => None,
        }
    }

    /// Returns the words of a request. A write with a declared length gets that length, to scale.
    fn with_filler<'a>(&self, request: &'a Command) -> Vec<&'a [u8]> {
        let mut words = Vec::from_iter(request.iter().map(|word| &word[..]));
        let missing = (request.wire_len() / self.scale).saturating_sub(encoded_len(&words));
        let filler = encoded_len(&[FILLER]) - encoded_len(&[]);
        words.extend(std::iter::repeat_n(FILLER, (missing / filler) as usize));
        words
    }

    /// Turns what the process did with a socket into effects. Calls `on_reply` with each request of
    /// a simulated client, and its reply.
    pub fn carry_out(
        &mut self,
        cx: &mut Cx<'_>,
        note: Note,
        on_reply: impl FnMut(&mut Cx<'_>, &Command, &Value),
    ) {
        match note {
            Note::Connect { socket, to } => {
                let conn = cx.connect(Addr { ip: Address::from(*to.ip()), port: to.port() }, 0);
                self.add(socket, conn, None);
            }
            Note::Closed { socket } => {
                if let Some(conn) = self.conn_of(socket) {
                    self.remove(conn);
                    cx.close(conn);
                }
            }
            Note::Unread { socket, bytes } => {
                if let Some(link) = self.links.get_mut(&socket) {
                    link.unread = bytes;
                }
            }
            Note::Data { socket, bytes } => {
                let Some(link) = self.links.get_mut(&socket) else { return };
                link.most_unread += bytes.len() as u64;
                let Link { conn, client, .. } = link;
                // Each call of `write` is a segment of its own.
                cx.out.push(Effect::NextTurn);
                let Some(client) = client else { return cx.send(*conn, Message::Bytes(bytes)) };
                client.replies.feed(&bytes);
                client.forward_replies(cx, *conn, on_reply);
            }
            _ => {}
        }
    }

    /// Returns the notes that make a copy of the process answer these commands.
    pub fn questions(&self, commands: &[&[&str]]) -> Vec<Note> {
        let mut notes = self.local_session(QUESTIONS);
        notes.extend(commands.iter().map(|words| data(QUESTIONS, words)));
        notes
    }

    /// Returns the notes that make the process run these commands. Nobody gets the replies.
    pub fn orders(&self, commands: &[String]) -> Vec<Note> {
        let mut notes = self.local_session(ORDERS);
        notes.extend(commands.iter().map(|line| data(ORDERS, &Vec::from_iter(line.split(' ')))));
        notes
    }

    /// Returns the notes that open a connection from the process's own machine, and log in.
    fn local_session(&self, socket: SocketId) -> Vec<Note> {
        let peer = SocketAddrV4::new(Ipv4Addr::LOCALHOST, 1);
        vec![Note::Accepted { socket, port: self.port, peer }, log_in(socket)]
    }
}

impl SimulatedClient {
    /// Sends the client all replies that are complete.
    fn forward_replies(
        &mut self,
        cx: &mut Cx<'_>,
        conn: ConnId,
        mut on_reply: impl FnMut(&mut Cx<'_>, &Command, &Value),
    ) {
        while let Ok(Some(reply)) = self.replies.next_reply() {
            // The first reply is to the AUTH of `log_in`.
            if !self.is_logged_in {
                self.is_logged_in = true;
                continue;
            }
            if self.has_subscribed
                && let Some(words) = published(&reply)
            {
                cx.send(conn, Message::Published(words));
                continue;
            }
            if let Some(request) = self.unanswered.pop_front() {
                on_reply(cx, &request, &reply);
            }
            cx.send(conn, Message::Reply(reply));
        }
    }
}

/// Returns the replies to [`Bridge::questions`].
pub(super) fn answers(notes: &[Note]) -> Vec<Value> {
    let mut reader = ReplyReader::default();
    for note in notes {
        if let Note::Data { socket: QUESTIONS, bytes } = note {
            reader.feed(bytes);
        }
    }
    // The first reply is to the AUTH of `log_in`.
    std::iter::from_fn(|| reader.next_reply().ok().flatten()).skip(1).collect()
}

/// Returns the words of a Pub/Sub message.
fn published(reply: &Value) -> Option<Command> {
    let (Value::Array(items) | Value::Push(items)) = reply else { return None };
    if !matches!(items.first()?.as_str()?, "message" | "pmessage" | "smessage") {
        return None;
    }
    items.iter().map(|item| item.as_bytes().map(Bytes::from)).collect()
}

pub(super) fn to_wire(addr: Addr) -> SocketAddrV4 {
    match addr.ip.ip() {
        Some(IpAddr::V4(ip)) => SocketAddrV4::new(ip, addr.port),
        _ => SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, addr.port),
    }
}

fn data<W: AsRef<[u8]>>(socket: SocketId, words: &[W]) -> Note {
    let mut bytes = Vec::new();
    encode_command(words, &mut bytes);
    Note::Data { socket, bytes }
}

fn encoded_len(words: &[&[u8]]) -> u64 {
    let mut bytes = Vec::new();
    encode_command(words, &mut bytes);
    bytes.len() as u64
}

/// Simulated clients know no passwords, so they log in as a user that needs none.
fn log_in(socket: SocketId) -> Note {
    data(socket, &["AUTH", TRUSTED_USER, "-"])
}

/// The name of a request is its third line, after the number of words and its own length.
fn is_psync(bytes: &[u8]) -> bool {
    bytes.starts_with(b"*") && bytes.split(|&byte| byte == b'\n').nth(2) == Some(b"PSYNC\r")
}

/// Returns whether an input may end the process.
pub(super) fn may_end(input: &Input) -> bool {
    const COMMANDS: [&[u8]; 2] = [b"DEBUG", b"SHUTDOWN"];

    match input {
        Input::Terminate => true,
        Input::Message { message: Message::Request(words), .. } => {
            words.first().is_some_and(|name| COMMANDS.iter().any(|c| name.eq_ignore_ascii_case(c)))
        }
        _ => false,
    }
}
