//! The state of all TCP connections.
//!
//! Programs see connections that open, deliver messages in order, close, are refused, or hang on a
//! cut link until a retransmission gets through. A lost packet only delays its message.
//!
//! Two mechanisms of TCP affect the timing of Redis and are modelled: Nagle's algorithm, on the
//! outgoing bus links (Redis sets no TCP_NODELAY there), and delayed acknowledgements.

mod acks;
mod conn;
mod model;

use std::collections::BTreeMap;

use self::conn::{UNUSED, time_on_wire};
use super::{NO_HOST, resend::Resend};
use crate::base::rng::{Counter, mix};
use crate::base::{Bytes, Dur, SimTime};
use crate::redis::Message;
use crate::trace::{ConnId, FactId, HostId};

pub use self::conn::{Conn, ConnState};
pub use self::model::NetModel;

/// Linux's delayed-ACK timeout. linux: TCP_ATO_MIN, TCP_DELACK_MIN
pub const DELAYED_ACK: Dur = Dur::ms(40);
/// Additional delay of a message when one of its packets is lost: 200 ms plus one timer tick.
/// linux: TCP_RTO_MIN
const RTO: Dur = Dur::ms(204);

/// Loopback latency scaling, as (maximum reader idle time, percentage of the latency). The longer a
/// processor idles, the longer it takes to wake up. Measured PING round trips with Redis 7.0.15: 14
/// us back to back, 58 us every 1 ms, 75 us every 10 ms, 140 us every 100 ms.
const WAKE: [(Dur, u64); 3] = [(Dur::us(200), 10), (Dur::ms(2), 40), (Dur::ms(20), 55)];

pub(super) const SYN_BYTES: u32 = 60;

/// Latency between a node and a real program. The real sockets add their own latency.
const REAL_PROGRAM_LATENCY: Dur = Dur::us(1);

/// See [`Network::number_of`].
const FIRST_LATE_NUMBER: u32 = 20_000;

/// Indexes of the two ends of a connection.
pub const CLIENT: usize = 0;
pub const SERVER: usize = 1;

/// Returns the other end of a connection.
#[inline]
pub(super) const fn opposite(side: usize) -> usize {
    1 - side
}

/// A message that has been sent but not yet read. [`Network`] stores it under a [`Flight`] id.
#[derive(Clone, Debug)]
pub struct InFlight {
    pub message: Message,
    pub cause: FactId,
}

/// Identifies a message in flight.
pub type Flight = u32;

/// Messages queued at the sender, waiting for an ACK, for the connection to open, or for a cut link
/// to heal.
#[derive(Clone, Debug, Default)]
pub struct Waiting {
    pub messages: Vec<Flight>,
    /// Whether the sender closed the connection after these messages.
    pub fin: bool,
    /// The retransmission timer, if messages were lost.
    pub resend: Option<Resend>,
}

/// All connections, and the messages in flight.
#[derive(Clone, Debug)]
pub struct Network {
    pub model: NetModel,
    pub conns: Vec<Conn>,
    /// A copy of each connection's hosts, so that `ends_of` need not read all of `conns`.
    hosts: Vec<[HostId; 2]>,
    /// The ids of the late nodes, which the run ignores until a step starts them.
    pub(super) late_hosts: std::ops::Range<u32>,
    pub(crate) flights: Vec<InFlight>,
    free_flights: Vec<Flight>,
    /// Messages waiting to be sent or retransmitted, keyed by connection and side.
    waiting: BTreeMap<(ConnId, usize), Waiting>,
    /// The cut links, keyed by `(from, to)`, each with the trace event that cut it. Packets on
    /// these links are dropped.
    pub cuts: BTreeMap<(HostId, HostId), FactId>,
    /// The extra latency of slow links, keyed by `(from, to)`.
    pub slow: BTreeMap<(HostId, HostId), Dur>,
    /// Seeds the random stream of each new connection.
    key: u64,
    /// Bytes and messages sent on the cluster bus, per host.
    pub bus_bytes: Vec<u64>,
    pub bus_messages: Vec<u64>,
    /// When counting them began.
    pub counted_from: SimTime,
    /// The client and the key of each SET that a server has read after the client had closed the
    /// connection. It may have replaced a newer value.
    pub(crate) late_writes: Vec<(HostId, Bytes)>,
}

/// A connection attempt.
#[derive(Clone, Copy, Debug, Default)]
pub struct Attempt {
    pub client: HostId,
    pub server: HostId,
    pub bus: bool,
    pub zones_differ: bool,
    /// Whether the client is a real program outside the simulation.
    pub real: bool,
    /// The client's own label for the connection.
    pub tag: u32,
    pub at: SimTime,
}

impl Network {
    pub fn new(model: NetModel, key: u64) -> Network {
        Network {
            model,
            conns: Vec::new(),
            hosts: Vec::new(),
            late_hosts: 0..0,
            flights: Vec::new(),
            free_flights: Vec::new(),
            waiting: BTreeMap::new(),
            cuts: BTreeMap::new(),
            slow: BTreeMap::new(),
            key,
            bus_bytes: Vec::new(),
            bus_messages: Vec::new(),
            counted_from: SimTime::ZERO,
            late_writes: Vec::new(),
        }
    }

    /// Records a message that is being read, if it is one of the [`Network::late_writes`].
    pub(super) fn note_if_late(&mut self, conn: ConnId, message: &Message) {
        if let Message::Request(words) = message
            && !self.conn(conn).open(CLIENT)
            && let [command, key, _] = &words[..]
            && **command == *b"SET"
        {
            self.late_writes.push((self.conn(conn).hosts[CLIENT], key.clone()));
        }
    }

    /// Reserves memory for the bus links of a cluster.
    pub fn reserve(&mut self, nodes: usize) {
        self.conns.reserve(nodes * nodes);
    }

    /// Returns the number from which a host's latencies and process ids are derived. Late nodes
    /// are counted apart, so that they change nothing for the hosts after them.
    pub(super) fn number_of(&self, host: HostId) -> u32 {
        let late = &self.late_hosts;
        if late.contains(&host.0) {
            FIRST_LATE_NUMBER + host.0 - late.start
        } else if host.0 >= late.end && host != NO_HOST {
            host.0 - (late.end - late.start)
        } else {
            host.0
        }
    }

    /// Starts a connection attempt using `id`, which must be free.
    pub fn open(&mut self, id: ConnId, attempt: Attempt) {
        let Attempt { client, server, bus, zones_differ, real, tag, .. } = attempt;
        let index = id.0 as usize;
        // Ids are handed out in order.
        if index == self.conns.len() {
            self.conns.push(UNUSED);
            self.hosts.push(UNUSED.hosts);
        }
        self.hosts[index] = [client, server];
        self.conns[index] = Conn {
            hosts: [client, server],
            tags: [tag, 0],
            rng: self.random_stream_of(attempt),
            is_retry: self.conns[index].is_retry,
            generation: self.conns[index].generation,
            state: ConnState::Connecting,
            is_bus: bus,
            crosses_zones: zones_differ,
            is_real: real && !bus,
            is_open: [true, false],
            ..UNUSED
        };
    }

    fn random_stream_of(&self, attempt: Attempt) -> Counter {
        let Attempt { client, server, bus, at, .. } = attempt;
        let name = u64::from(self.number_of(client)) << 32 | u64::from(self.number_of(server));
        Counter::named(self.key, u64::from(bus), name, at.0)
    }

    /// Returns when the client of an attempt would learn that it is refused.
    pub(super) fn time_of_refusal(&self, attempt: Attempt) -> SimTime {
        let Attempt { client, server, zones_differ, at, .. } = attempt;
        let mut rng = self.random_stream_of(attempt);
        let there = self.delay((client, server), zones_differ, Dur::MAX, rng.u64());
        let back = self.delay((server, client), zones_differ, Dur::MAX, rng.u64());
        at + there + back + time_on_wire(SYN_BYTES, self.model.bandwidth) * 2
    }

    /// Completes an attempt at once, and leaves the connection as a PING of `bytes` bytes and its
    /// PONG would have left it long ago.
    pub(super) fn establish_as_used(&mut self, id: ConnId, bytes: u32) {
        let long_ago = SimTime::ZERO;
        let conn = self.conn_mut(id);
        conn.establish();
        conn.set_open(SERVER, true);
        conn.note_sent(CLIENT, bytes, 0, long_ago);
        self.note_received(id, CLIENT, long_ago);
        self.conn_mut(id).note_piggybacked_ack(long_ago, long_ago);
    }

    /// Returns the ends of connections that a host has, as the connection and the side.
    pub(super) fn ends_of(&self, host: HostId) -> Vec<(ConnId, usize)> {
        let mut ends = Vec::new();
        for (index, hosts) in self.hosts.iter().enumerate() {
            for side in [CLIENT, SERVER] {
                if hosts[side] == host && self.conns[index].state != ConnState::Free {
                    ends.push((ConnId(index as u32), side));
                }
            }
        }
        ends
    }

    /// Reseeds the latencies of existing and future connections.
    pub fn branch(&mut self, salt: u64) {
        self.key = mix(self.key ^ mix(salt));
        for conn in self.conns.iter_mut() {
            conn.rng.branch(salt);
        }
    }

    pub fn conn(&self, id: ConnId) -> &Conn {
        &self.conns[id.0 as usize]
    }

    pub fn conn_mut(&mut self, id: ConnId) -> &mut Conn {
        &mut self.conns[id.0 as usize]
    }

    /// Returns the connection, unless its id has been freed since `generation`.
    pub fn current(&self, id: ConnId, generation: u16) -> Option<&Conn> {
        self.conns
            .get(id.0 as usize)
            .filter(|conn| conn.generation == generation && conn.state != ConnState::Free)
    }

    /// Frees a connection's id and drops its unsent messages.
    pub fn free(&mut self, id: ConnId) {
        for side in [CLIENT, SERVER] {
            self.drop_waiting(id, side);
        }
        let conn = self.conn_mut(id);
        conn.state = ConnState::Free;
        conn.is_bus = false;
        conn.is_open = [false; 2];
        conn.is_stuck = [false; 2];
        conn.wire_busy = [SimTime::ZERO; 2];
        conn.is_retry = false;
        conn.generation = conn.generation.wrapping_add(1);
    }

    /// Ends a refused attempt. It has no events left, so the next one can have its generation.
    pub(super) fn keep_for_retry(&mut self, id: ConnId) {
        let generation = self.conn(id).generation;
        self.free(id);
        let conn = self.conn_mut(id);
        conn.generation = generation;
        conn.is_retry = true;
    }

    /// Stores an outgoing message and returns its id.
    pub fn store_message(&mut self, message: Message, cause: FactId) -> Flight {
        match self.free_flights.pop() {
            Some(i) => {
                self.flights[i as usize] = InFlight { message, cause };
                i
            }
            None => {
                self.flights.push(InFlight { message, cause });
                self.flights.len() as Flight - 1
            }
        }
    }

    pub(super) fn count_packet(&mut self, sender: HostId, bytes: u32) {
        self.bus_bytes[sender.0 as usize] += u64::from(bytes);
        self.bus_messages[sender.0 as usize] += 1;
    }

    pub(super) fn count_traffic_from(&mut self, time: SimTime) {
        self.bus_bytes.fill(0);
        self.bus_messages.fill(0);
        self.counted_from = time;
    }

    pub fn flight(&self, i: Flight) -> &InFlight {
        &self.flights[i as usize]
    }

    /// Removes a message that was read or discarded, and frees its id.
    pub fn take_message(&mut self, i: Flight) -> Message {
        self.free_flights.push(i);
        std::mem::replace(&mut self.flights[i as usize].message, Message::Newline)
    }

    /// Returns `side`'s queue of unsent messages, creating it if necessary.
    pub fn waiting_mut(&mut self, id: ConnId, side: usize) -> &mut Waiting {
        self.conn_mut(id).has_waiting[side] = true;
        self.waiting.entry((id, side)).or_default()
    }

    /// Returns `side`'s queue of unsent messages, if there is one.
    pub fn find_waiting(&mut self, id: ConnId, side: usize) -> Option<&mut Waiting> {
        if !self.conn(id).waiting(side) {
            return None;
        }
        self.waiting.get_mut(&(id, side))
    }

    /// Returns the length of `side`'s unsent messages.
    pub(super) fn waiting_bytes(&self, id: ConnId, side: usize) -> u64 {
        let flights = self.waiting.get(&(id, side)).into_iter().flat_map(|w| &w.messages);
        flights.map(|&flight| u64::from(self.flight(flight).message.wire_len())).sum()
    }

    pub fn take_waiting(&mut self, id: ConnId, side: usize) -> Option<Waiting> {
        if !self.conn(id).waiting(side) {
            return None;
        }
        self.conn_mut(id).has_waiting[side] = false;
        self.waiting.remove(&(id, side))
    }

    /// Drops `side`'s unsent messages.
    pub fn drop_waiting(&mut self, id: ConnId, side: usize) {
        let Some(waiting) = self.take_waiting(id, side) else { return };
        for flight in waiting.messages {
            drop(self.take_message(flight));
        }
    }

    pub fn is_cut(&self, from: HostId, to: HostId) -> bool {
        !self.cuts.is_empty() && self.cuts.contains_key(&(from, to))
    }

    /// Returns the hosts for which `from` has data that waits for bandwidth.
    pub(crate) fn receivers_of_backlog(
        &self,
        from: HostId,
        now: SimTime,
    ) -> impl Iterator<Item = HostId> {
        self.conns.iter().filter_map(move |conn| {
            let side = conn.hosts.iter().position(|&host| host == from)?;
            (conn.wire_busy[side] > now).then_some(conn.hosts[opposite(side)])
        })
    }

    /// Returns the time at which the host finishes transmitting everything it has written to the
    /// connection so far.
    pub fn all_sent_at(&self, id: ConnId, host: HostId) -> SimTime {
        let side = self.conn(id).side_of(host);
        self.conn(id).wire_busy[side]
    }

    /// Returns a random one-way latency for data from `side`. Assumes that the receiver has been
    /// idle for a long time.
    pub fn latency(&mut self, id: ConnId, side: usize, bytes: u32, at: SimTime) -> Dur {
        self.latency_to(id, side, bytes, Dur::MAX, at)
    }

    /// Like [`Network::latency`], for a reader that has been idle for `idle`.
    fn latency_to(&mut self, id: ConnId, side: usize, bytes: u32, idle: Dur, at: SimTime) -> Dur {
        let conn = &mut self.conns[id.0 as usize];
        let link = (conn.hosts[side], conn.hosts[opposite(side)]);
        if conn.is_real() {
            return REAL_PROGRAM_LATENCY + self.slow.get(&link).copied().unwrap_or_default();
        }
        let crosses_zones = conn.crosses_zones;
        let draw = conn.rng.u64();
        let sending = conn.transmission_time(side, bytes, self.model.bandwidth, at);
        sending + self.delay(link, crosses_zones, idle, draw)
    }

    /// Returns the part of a latency that does not depend on the length of the data.
    fn delay(&self, link: (HostId, HostId), crosses_zones: bool, idle: Dur, draw: u64) -> Dur {
        let model = &self.model;
        let quantiles = if crosses_zones { &model.latency_zones } else { &model.latency };
        // The upper half of the random number determines the latency, and the lower half determines
        // whether the packet is lost.
        let mut latency = quantiles.at((draw >> 32) as u32);
        if model.wakes {
            latency = Dur(latency.0 * wake_percent(idle) / 100);
        }
        if model.loss_ppm > 0 && as_millionths(draw as u32) < u64::from(model.loss_ppm) {
            latency += RTO;
        }
        if !self.slow.is_empty() {
            latency += self.slow.get(&link).copied().unwrap_or_default();
        }
        latency
    }

    /// Sends `bytes` bytes from `side` to a reader that has been idle for `idle`. Returns the
    /// arrival time, which is never earlier than that of the previous data.
    pub fn transmit(
        &mut self,
        id: ConnId,
        side: usize,
        bytes: u32,
        write: u32,
        idle: Dur,
        at: SimTime,
    ) -> SimTime {
        let latency = self.latency_to(id, side, bytes, idle, at);
        let conn = self.conn_mut(id);
        let arrival = (at + latency).max(conn.last_arrival[side]);
        conn.note_sent(side, bytes, write, arrival);
        if side == SERVER && conn.is_bus() {
            conn.note_piggybacked_ack(at, arrival);
        }
        arrival
    }
}

/// Returns the percentage of the usual latency for a reader that has been idle for this long.
fn wake_percent(idle: Dur) -> u64 {
    WAKE.iter().find(|(longest, _)| idle <= *longest).map_or(100, |&(_, percent)| percent)
}

/// Scales a random number to the range `0..1_000_000`.
fn as_millionths(random: u32) -> u64 {
    (u64::from(random) * 1_000_000) >> 32
}
