//! The state of all TCP connections.
//!
//! Programs see connections that open, deliver messages in order, close, are refused, or hang on a
//! cut link until a retransmission gets through. A lost packet only delays its message.
//!
//! Two mechanisms of TCP affect the timing of Redis and are modelled: Nagle's algorithm, on the
//! outgoing bus links (Redis sets no TCP_NODELAY there), and delayed acknowledgements.

mod conn;
mod model;

use std::collections::BTreeMap;

use self::conn::{LOCAL_ACK, UNUSED, time_on_wire};
use super::{NO_HOST, resend::Resend};
use crate::base::rng::{Counter, mix};
use crate::base::{Dur, SimTime};
use crate::redis::Message;
use crate::trace::{ConnId, FactId, HostId};

pub use self::conn::{Conn, ConnState};
pub use self::model::NetModel;

/// Linux's delayed-ACK timeout. linux: TCP_ATO_MIN, TCP_DELACK_MIN
pub const DELAYED_ACK: Dur = Dur::ms(40);
/// The kernel's timer tick (250 Hz). Timers fire on the first tick after their deadline.
const JIFFY_US: u64 = 4000;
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
    /// The ids of the late nodes.
    pub(super) late_hosts: std::ops::Range<u32>,
    pub(crate) flights: Vec<InFlight>,
    free_flights: Vec<Flight>,
    /// Messages waiting to be sent or retransmitted, keyed by connection and side.
    waiting: BTreeMap<(ConnId, usize), Waiting>,
    /// The cut links, keyed by `(from, to)`, each with the trace event that cut it. Packets on
    /// these links are dropped.
    pub cuts: BTreeMap<(HostId, HostId), FactId>,
    pub slow: BTreeMap<(HostId, HostId), Dur>,
    key: u64,
    /// Bytes and messages sent on the cluster bus, per host.
    pub bus_bytes: Vec<u64>,
    pub bus_messages: Vec<u64>,
    /// When counting them began.
    pub(crate) counted_from: SimTime,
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
        for c in self.conns.iter_mut() {
            c.rng.branch(salt);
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
            .filter(|c| c.generation == generation && c.state != ConnState::Free)
    }

    /// Frees a connection's id and drops its unsent messages.
    pub fn free(&mut self, id: ConnId) {
        for side in [CLIENT, SERVER] {
            self.drop_waiting(id, side);
        }
        let c = self.conn_mut(id);
        c.state = ConnState::Free;
        c.is_bus = false;
        c.is_open = [false; 2];
        c.is_stuck = [false; 2];
        c.wire_busy = [SimTime::ZERO; 2];
        c.is_retry = false;
        c.generation = c.generation.wrapping_add(1);
    }

    /// Ends a refused attempt. It has no events left, so the next one can have its generation.
    pub(super) fn keep_for_retry(&mut self, id: ConnId) {
        let generation = self.conn(id).generation;
        self.free(id);
        let c = self.conn_mut(id);
        c.generation = generation;
        c.is_retry = true;
    }

    // ---- messages -------------------------------------------------------------------------------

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
        let c = &mut self.conns[id.0 as usize];
        let link = (c.hosts[side], c.hosts[opposite(side)]);
        if c.is_real() {
            return REAL_PROGRAM_LATENCY + self.slow.get(&link).copied().unwrap_or_default();
        }
        let crosses_zones = c.crosses_zones;
        let draw = c.rng.u64();
        let sending = c.transmission_time(side, bytes, self.model.bandwidth, at);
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
            let percent =
                WAKE.iter().find(|(slept, _)| idle <= *slept).map_or(100, |&(_, percent)| percent);
            latency = Dur(latency.0 * percent / 100);
        }
        if model.loss_ppm > 0
            && (u64::from(draw as u32) * 1_000_000) >> 32 < u64::from(model.loss_ppm)
        {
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
        let c = self.conn_mut(id);
        let arrival = (at + latency).max(c.last_arrival[side]);
        c.note_sent(side, bytes, write, arrival);
        if side == SERVER && c.is_bus() {
            c.note_piggybacked_ack(at, arrival);
        }
        arrival
    }

    // ---- acknowledgements -----------------------------------------------------------------------

    /// Returns the latency of a pure ACK.
    fn ack_latency(&self) -> Dur {
        if self.model.wakes { LOCAL_ACK } else { self.model.latency.p50() }
    }

    /// If `side` has already sent a segment in this write, returns that segment's arrival time.
    /// More messages can join it, because all messages of a turn are written together, and Nagle's
    /// algorithm treats them as one segment.
    pub fn segment_to_join(&self, id: ConnId, side: usize, write: u32) -> Option<SimTime> {
        let c = self.conn(id);
        (c.has_nagle(side) && c.acks.in_flight > 0 && c.write == write)
            .then_some(c.last_arrival[CLIENT])
    }

    /// Records that data from `side` was lost and must be retransmitted.
    pub fn note_lost(&mut self, id: ConnId, side: usize) {
        if side == CLIENT {
            self.conn_mut(id).acks.in_flight = 0;
        }
    }

    /// Records that data from `side` has reached the peer's kernel, which acknowledges it either
    /// immediately or after a delay. Anything more than one full segment is acknowledged
    /// immediately. linux: tcp_event_data_recv, __tcp_ack_snd_check
    pub fn note_received(&mut self, id: ConnId, side: usize, now: SimTime) {
        let latency = self.ack_latency();
        let mss = self.model.mss;
        let c = self.conn_mut(id);
        if !c.has_nagle(side) {
            return;
        }
        c.see_delayed_ack(now);
        if c.acks.in_flight == 0 {
            // This message belongs to a segment that has already been counted.
            return;
        }
        let jitter = (u64::from(c.rng.u32()) * JIFFY_US) >> 32;
        let acks = &mut c.acks;
        let is_long = acks.in_flight > mss;
        acks.update_segment_estimate();
        let paused = acks.last_received == SimTime::ZERO || now.since(acks.last_received) > RTO;
        acks.last_received = now;
        if paused {
            c.quick_acks = c.quick_acks.max(c.acks.quick_acks_after_pause());
        }
        let is_quick = c.quick_acks > 0 && !c.is_interactive;
        if is_quick {
            c.quick_acks -= 1;
        }
        if is_quick || is_long {
            c.acks.delay = 0;
            c.acks.acked_at = now + latency;
        } else {
            c.acks.delay = (DELAYED_ACK.0 + jitter) as u16;
        }
    }

    /// Records that the server has read data from the client. The server's kernel acknowledges it
    /// immediately, unless it is in interactive mode or expects more data, in which case it waits
    /// until the server sends data or the delayed-ACK timer fires. Returns whether an immediate ACK
    /// lets the client send queued data. linux: tcp_cleanup_rbuf
    pub fn note_read(&mut self, id: ConnId, reader: HostId, now: SimTime) -> bool {
        let latency = self.ack_latency();
        let c = self.conn_mut(id);
        if !c.is_bus() || c.hosts[SERVER] != reader {
            return false;
        }
        let Some(delayed) = c.acks.delayed_ack_time().filter(|&at| at > now) else { return false };
        let at_once = c.acks.is_pushed() && !c.is_interactive;
        if at_once {
            c.acks.acked_at = now + latency;
            c.acks.delay = 0;
        } else {
            // The delayed-ACK timer sends the ACK, unless the server sends data before then.
            c.acks.acked_at = c.acks.acked_at.min(delayed + latency);
        }
        at_once && c.waiting(CLIENT)
    }

    /// Records that the server process cannot read now, so its kernel sends no ACK until the
    /// delayed-ACK timer fires.
    pub fn note_not_read(&mut self, id: ConnId) {
        let acks = &mut self.conn_mut(id).acks;
        if let Some(delayed) = acks.delayed_ack_time() {
            acks.acked_at = acks.acked_at.min(delayed);
        }
    }

    /// Returns a random delay for the ACK of retransmitted data. The delay is zero half of the
    /// time.
    ///
    /// The reader sometimes replies, so its kernel is in interactive mode, which delays ACKs. It
    /// leaves that mode when the delayed-ACK timer fires for an earlier ACK, which happens if the
    /// number of segments is odd. linux: tcp_cleanup_rbuf, tcp_delack_timer_handler
    pub fn late_ack_delay(&mut self, id: ConnId) -> Dur {
        let bits = self.conn_mut(id).rng.u32();
        if bits & 1 == 0 {
            return Dur::ZERO;
        }
        DELAYED_ACK + Dur((u64::from(bits >> 1) * JIFFY_US) >> 31)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PACKET: u32 = 2568;

    /// A bus link whose receiver reads all data as soon as it arrives.
    struct Link {
        net: Network,
        now: SimTime,
        held: u32,
    }

    impl Link {
        fn new() -> Link {
            Link::over(NetModel::LOOPBACK)
        }

        fn over(model: NetModel) -> Link {
            let mut net = Network::new(model, 1);
            let client = HostId(0);
            let server = HostId(1);
            let at = SimTime::ZERO;
            net.open(
                ConnId(0),
                Attempt { client, server, bus: true, zones_differ: false, real: false, tag: 0, at },
            );
            Link { net, now: SimTime(1_000_000), held: 0 }
        }

        fn is_held(&self) -> bool {
            self.net.conn(ConnId(0)).nagle_holds_back(CLIENT, self.now)
        }

        /// Sends a packet from the client end, unless Nagle's algorithm holds it back.
        fn send(&mut self, bytes: u32) {
            self.held += bytes;
            if !self.is_held() {
                self.flush();
            }
        }

        fn flush(&mut self) {
            let bytes = std::mem::take(&mut self.held);
            let id = ConnId(0);
            let now = self.now;
            self.net.conn_mut(id).note_sent(CLIENT, bytes, 1, now);
            self.net.note_received(id, CLIENT, now);
            self.net.note_read(id, HostId(1), now);
        }

        fn reply(&mut self) {
            self.net.conn_mut(ConnId(0)).note_piggybacked_ack(self.now, self.now);
        }

        /// Advances the clock. Data that was held back is sent as soon as the data before it is
        /// acknowledged.
        fn pass(&mut self, d: Dur) {
            let until = self.now + d;
            let acked = self.net.conn(ConnId(0)).acked_at();
            if self.held > 0 && acked <= until {
                self.now = acked;
                self.flush();
            }
            self.now = until;
        }
    }

    #[test]
    fn a_stream_after_an_exchange_is_sent_in_bursts() {
        // Packet captures of a reshard on Linux 6.18, with a packet every 6 ms, show a cycle that
        // repeats until the stream ends. The receiver's kernel is in interactive mode and delays
        // the acknowledgement of a packet. Meanwhile, Nagle's algorithm makes the sender hold back
        // the following packets, which then leave as one long segment. After that, one packet is
        // acknowledged immediately, and the next one of the same length after 40 ms.
        let mut l = Link::new();
        for _ in 0..3 {
            l.send(PACKET);
            l.reply();
            l.pass(Dur::ms(1));
            assert!(!l.is_held(), "the reply carries the acknowledgement");
            l.pass(Dur::secs(1));
        }
        let stream = |l: &mut Link| -> Vec<bool> {
            let packets = 0..500;
            let one = |_| {
                let held = l.is_held();
                l.send(PACKET);
                l.pass(Dur::ms(6));
                held
            };
            packets.map(one).collect()
        };
        let held = stream(&mut l);
        assert!(
            !held[0] && held[1],
            "in interactive mode the second packet waits for the acknowledgement of the first"
        );
        let calm = held.iter().skip(8).all(|h| !h);
        assert!(calm, "later packets are acknowledged immediately: {held:?}");

        // Exchange a request and a reply mid-stream, after the quick ACKs have been used up.
        l.send(PACKET);
        l.reply();
        l.pass(Dur::ms(6));
        let held = stream(&mut l);
        for round in held.chunks(10) {
            assert!(round.iter().filter(|h| **h).count() >= 6, "{held:?}");
            assert!(round.iter().any(|h| !h), "{held:?}");
        }
        // A pause ends interactive mode.
        l.pass(Dur::secs(1));
        assert!(!l.is_held());
    }

    #[test]
    fn acknowledges_packets_longer_than_a_segment_immediately() {
        // Seen in packet captures of a reshard between hosts, with segments of 1,448 bytes: 160
        // packets of 2,568 bytes were each acknowledged within 0.4 ms.
        let mut l = Link::over(NetModel::LAN);
        for i in 0..500 {
            l.send(PACKET);
            if i % 50 == 0 {
                l.reply();
            }
            l.pass(Dur::ms(1));
            assert!(!l.is_held(), "packet {i}");
        }
    }

    #[test]
    fn messages_of_one_write_share_a_segment() {
        let mut l = Link::new();
        let id = ConnId(0);
        let arrival = l.now + Dur::us(50);
        l.net.conn_mut(id).note_sent(CLIENT, PACKET, 7, arrival);
        assert_eq!(l.net.segment_to_join(id, CLIENT, 7), Some(arrival));
        assert_eq!(l.net.segment_to_join(id, CLIENT, 8), None, "another write");
        l.net.note_received(id, CLIENT, arrival);
        assert_eq!(l.net.segment_to_join(id, CLIENT, 7), None, "the segment has arrived");
    }

    #[test]
    fn a_late_reader_acknowledges_when_it_reads() {
        let mut l = Link::new();
        let id = ConnId(0);
        for _ in 0..17 {
            l.send(PACKET);
            l.pass(Dur::ms(10));
        }
        l.net.conn_mut(id).note_sent(CLIENT, PACKET, 1, l.now);
        l.net.note_received(id, CLIENT, l.now);
        l.net.note_not_read(id);
        assert!(l.net.conn(id).acked_at() >= l.now + DELAYED_ACK);
        l.net.waiting_mut(id, CLIENT);
        l.now += Dur::ms(1);
        assert!(l.net.note_read(id, HostId(1), l.now), "waiting data can be sent");
        assert_eq!(l.net.conn(id).acked_at(), l.now + LOCAL_ACK);
    }
}
