//! The order in which an event loop reads input that piled up while the process was paused or busy.
//!
//! When the process resumes, many sockets are readable. Each iteration of its event loop reads
//! every readable socket once, in the order in which they became readable. One read drains a bus
//! link, but takes only a buffer's worth of a client's requests. A new connection is accepted in
//! one iteration and read in the next. A process may therefore run many requests from one client
//! before it reads any from another.

use std::collections::{BTreeMap, VecDeque};

use crate::base::Dur;
use crate::redis::{Input, Message};
use crate::trace::{ConnId, FactId};

/// Size of the first read from a client socket. redis: server.h PROTO_IOBUF_LEN @7.0.15
const FIRST_READ: u32 = 16 * 1024;
/// Capacity of the query buffer. Later reads fill whatever space a partial request leaves free. The
/// allocator rounds the initial buffer up to 20 KiB, of which the sds header takes 6 bytes.
/// redis: sds.c sdsMakeRoomForNonGreedy @7.0.15; jemalloc: size classes
const BUFFER: u32 = 20 * 1024 - 6;

pub type Inbox = VecDeque<(Input, FactId)>;

/// Returns the connection on which an input arrives. `None` for other inputs, such as timers and
/// new connections.
pub fn conn_of(input: &Input) -> Option<ConnId> {
    match input {
        Input::Message { conn, .. }
        | Input::Closed { conn, .. }
        | Input::Connected { conn, .. }
        | Input::ConnectFailed { conn, .. } => Some(*conn),
        _ => None,
    }
}

/// Removes and returns the next input. If the process is blocked on a connection, only input from
/// that connection is considered.
pub fn next_input(inbox: &mut Inbox, waits_for: Option<ConnId>) -> Option<(Input, FactId)> {
    match waits_for {
        None => inbox.pop_front(),
        Some(_) => {
            let at = inbox.iter().position(|(input, _)| conn_of(input) == waits_for)?;
            inbox.remove(at)
        }
    }
}

/// Returns the number of bytes that have arrived on a connection, and have not been read.
pub(super) fn unread_bytes(inbox: &Inbox, id: ConnId) -> u64 {
    let mut bytes = 0;
    for (input, _) in inbox {
        if let Input::Message { conn, message, .. } = input
            && *conn == id
        {
            bytes += u64::from(message.wire_len());
        }
    }
    bytes
}

/// When an input is read. The fields are in the order of their significance.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct ReadOrder {
    /// The iteration of the event loop.
    round: u32,
    /// Whether the connection was accepted in the first round.
    is_new: bool,
    /// The index in the inbox of the socket's first input.
    arrival: usize,
}

/// A readable socket.
#[derive(Clone, Copy)]
struct Socket {
    last_read: ReadOrder,
    /// Total bytes sent by the client.
    sent: u32,
    /// The combined capacity of all reads so far.
    taken: u32,
}

impl Socket {
    fn new(first_read: ReadOrder) -> Socket {
        Socket { last_read: first_read, sent: 0, taken: 0 }
    }

    /// Adds an input, and returns when its last byte is read.
    fn add(&mut self, input: &Input, first_capacity: u32) -> ReadOrder {
        match input {
            Input::Message { message: message @ Message::Request(_), .. } => {
                self.add_request(message.wire_len(), first_capacity);
            }
            // If data arrived before the close, the EOF is only seen by a separate read.
            Input::Closed { .. } if self.sent > 0 => self.last_read.round += 1,
            _ => {}
        }
        self.last_read
    }

    fn add_request(&mut self, bytes: u32, first_capacity: u32) {
        let start = self.sent;
        self.sent = self.sent.saturating_add(bytes);
        if self.taken == 0 {
            self.taken = first_capacity;
        }
        while self.taken < self.sent {
            let kept = self.taken.saturating_sub(start);
            // If the buffer has no room for another 16 KiB, it grows to twice the required size.
            let room = if kept + FIRST_READ <= BUFFER { BUFFER } else { 2 * (kept + FIRST_READ) };
            self.taken = self.taken.saturating_add(room - kept);
            self.last_read.round += 1;
        }
    }
}

/// Tracks unread inputs per round, where a round is one event loop iteration.
#[derive(Default)]
pub struct Rounds {
    /// The number of unread inputs in each round. The current round comes last.
    left: Vec<usize>,
    /// The CPU time of the current round.
    work_ns: u64,
}

impl Rounds {
    /// Adds `ns` of CPU time to the current round. Returns how far this advances the clock, in
    /// whole microseconds.
    pub fn add_work(&mut self, ns: u64) -> Dur {
        if self.left.is_empty() {
            return Dur::ZERO;
        }
        let before = self.work_ns / 1000;
        self.work_ns += ns;
        Dur(self.work_ns / 1000 - before)
    }

    /// Marks one input as read. If that completes a round and another round follows, returns the
    /// completed round's CPU time.
    pub fn finish_input(&mut self) -> Option<Dur> {
        let left = self.left.last_mut()?;
        *left = left.saturating_sub(1);
        if *left > 0 || self.left.len() == 1 {
            return None;
        }
        self.left.pop();
        Some(self.take_work())
    }

    /// Returns the CPU time of the current round so far, and resets it.
    pub fn take_work(&mut self) -> Dur {
        Dur(std::mem::take(&mut self.work_ns) / 1000)
    }
}

/// Sorts pending inputs into the order in which the process reads them. If `reuses_buffer` is set,
/// the first read from a client goes into a preallocated buffer.
///
/// redis: ae.c aeProcessEvents, networking.c readQueryFromClient, cluster.c clusterReadHandler,
/// clusterAcceptHandler @7.0.15; linux: ep_send_events
///
/// deviates: input that arrives during these reads is read after them. Query buffers are assumed to
/// be empty and small, as they are after a pause. Arguments of 32 KiB and more are read like
/// shorter ones.
pub fn sort_by_read(inbox: &mut Inbox, reuses_buffer: bool) -> Rounds {
    if inbox.len() < 3 {
        return Rounds::default();
    }
    let mut sockets: BTreeMap<ConnId, Socket> = BTreeMap::new();
    let first_capacity = if reuses_buffer { BUFFER } else { FIRST_READ };
    // All new connections on a port are accepted together with the first one.
    let mut first_client = None;
    let mut first_bus_link = None;
    let mut order = Vec::with_capacity(inbox.len());
    for (arrival, (input, cause)) in inbox.drain(..).enumerate() {
        let at_once = ReadOrder { round: 0, is_new: false, arrival };
        let key = if let Input::Accepted { conn, bus, .. } = input {
            sockets.insert(conn, Socket::new(ReadOrder { round: 1, is_new: true, arrival }));
            let first = if bus { &mut first_bus_link } else { &mut first_client };
            *first.get_or_insert(at_once)
        } else if let Some(conn) = conn_of(&input) {
            sockets.entry(conn).or_insert(Socket::new(at_once)).add(&input, first_capacity)
        } else {
            at_once
        };
        order.push((key, (input, cause)));
    }
    order.sort_by_key(|(key, _)| *key);
    let rounds = order.chunk_by(|(a, _), (b, _)| a.round == b.round);
    let left = rounds.rev().map(<[_]>::len).collect();
    inbox.extend(order.into_iter().map(|(_, entry)| entry));
    Rounds { left, work_ns: 0 }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::redis::Addr;
    use crate::redis::request::request;

    fn sent(conn: u32, n: usize, bytes: usize) -> (Input, FactId) {
        let message = Message::Request(request(&["SET", &n.to_string(), &"x".repeat(bytes)]));
        (Input::Message { conn: ConnId(conn), tag: 0, message }, FactId::NONE)
    }

    fn closed(conn: u32) -> (Input, FactId) {
        (Input::Closed { conn: ConnId(conn), tag: 0 }, FactId::NONE)
    }

    fn accepted(conn: u32) -> (Input, FactId) {
        let peer = Addr { ip: crate::base::Address::LOCALHOST, port: 1 };
        (Input::Accepted { conn: ConnId(conn), bus: true, peer, trusted: false }, FactId::NONE)
    }

    fn order(list: Vec<(Input, FactId)>) -> Vec<String> {
        let mut inbox: Inbox = list.into();
        sort_by_read(&mut inbox, false);
        let show = |(input, _): &(Input, FactId)| match input {
            Input::Message { message: Message::Request(words), .. } => {
                String::from_utf8_lossy(&words[1]).into_owned()
            }
            Input::Closed { conn, .. } => format!("close {}", conn.0),
            Input::Accepted { conn, .. } => format!("accept {}", conn.0),
            _ => String::new(),
        };
        inbox.iter().map(show).collect()
    }

    #[test]
    fn reads_each_socket_once_per_round() {
        let got = order(vec![
            sent(1, 0, 6000),
            closed(2),
            sent(1, 1, 6000),
            sent(1, 2, 6000),
            closed(3),
            closed(1),
        ]);
        assert_eq!(got, ["0", "1", "close 2", "close 3", "2", "close 1"]);
    }

    #[test]
    fn reads_a_new_connection_after_the_second_read_of_the_others() {
        // Each request is 36 bytes long, so the first read ends within the 456th request and the
        // second within the 1024th.
        assert_eq!(Message::Request(request(&["SET", "1000", "xxxxxxx"])).wire_len(), 36);
        let mut list: Vec<_> = (1000..2400).map(|n| sent(1, n, 7)).collect();
        list.splice(1..1, [accepted(7), sent(7, 0, 1)]);
        let got = order(list);
        assert_eq!(got.iter().position(|s| s == "accept 7"), Some(455));
        assert_eq!(got.iter().position(|s| s == "0"), Some(1024));
        assert_eq!(got[1025], (1000 + 1023).to_string());
    }
}
