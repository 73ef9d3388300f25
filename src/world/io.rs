//! Simulates TCP as world events: connecting, sending, delivering, closing and retransmitting.

use super::host::{Power, Program};
use super::inbox::unread_bytes;
use super::net::{
    Attempt, CLIENT, ConnState, DELAYED_ACK, Flight, SERVER, SYN_BYTES, Waiting, opposite,
};
use super::parking::EVENTS_PER_RETRY;
use super::resend::{Resend, gives_up, next_syn};
use super::{Ev, NO_HOST, NodePort, World};
use crate::base::{Address, Dur, Id as _, SimTime};
use crate::redis::repl::SOCKET_BUFFERS;
use crate::redis::{Addr, Input, Message, access::is_loopback_only};
use crate::trace::{ConnId, FactId, HostId};

/// The length of a FIN or an RST.
const FIN_BYTES: u32 = 60;
/// The range of ports from which clients connect.
pub(super) const FIRST_SOURCE_PORT: u16 = 40_000;
const SOURCE_PORTS: u32 = 20_000;

impl World {
    // ---- opening --------------------------------------------------------------------------------

    pub(super) fn connect(&mut self, host: HostId, id: ConnId, addr: Addr, tag: u32, at: SimTime) {
        let addr = Addr { ip: self.names.resolve_or_keep(addr.ip), ..addr };
        if let Some(time) = addr.ip.host_name().and_then(|name| self.names.failed_lookup_time(name))
            && self.hosts[host].server().is_some()
        {
            // The name does not resolve, so a server blocks until the lookup fails. Sentinels have
            // already done the lookup.
            self.stall(host, time);
        }
        let is_node = self.begin_attempt(host, id, addr, tag, at);
        if self.net.conn(id).is_retry {
            self.events_of_retries += EVENTS_PER_RETRY;
        }
        if is_node {
            self.send_syn(id, at);
        } else if addr.ip.host_name().is_some()
            || self.hosts.iter().any(|h| h.address() == addr.ip && h.power != Power::Off)
        {
            // The name does not resolve, or the machine is running but none of its nodes uses this
            // port.
            let generation = self.net.conn(id).generation;
            let rtt = self.net.latency(id, CLIENT, SYN_BYTES, at);
            self.queue.push(at + rtt, Ev::Refused { conn: id, generation });
        }
        // Otherwise no machine has this address, and the SYN is never answered.
    }

    /// Creates the connection. Returns whether the address belongs to a node.
    pub(super) fn begin_attempt(
        &mut self,
        host: HostId,
        id: ConnId,
        addr: Addr,
        tag: u32,
        at: SimTime,
    ) -> bool {
        let found = self.owner_of_address(addr);
        let NodePort { host: server, is_bus: bus } = found.unwrap_or(NodePort::client(host));
        let zones_differ = self.zones_differ(host, server);
        let real = matches!(self.hosts[host].program, Some(Program::Outside(_)));
        self.net.open(id, Attempt { client: host, server, bus, zones_differ, real, tag, at });
        if self.hosts[host].real.is_none() && self.hosts[host].rules.cluster.no_delay {
            self.net.conn_mut(id).set_no_delay(host);
        }
        found.is_some()
    }

    pub(super) fn owner_of_address(&self, addr: Addr) -> Option<NodePort> {
        // The process may be down, but its machine is still at that address.
        self.listeners.get(&addr).or_else(|| self.machines.get(&addr)).copied()
    }

    pub(super) fn zones_differ(&self, a: HostId, b: HostId) -> bool {
        self.hosts[a].place.zone != self.hosts[b].place.zone
    }

    /// Queues the arrival of a SYN, or of its refusal.
    fn queue_for_attempt(&mut self, at: SimTime, id: ConnId, ev: Ev) {
        if self.net.conn(id).is_retry {
            self.queue.push_retry(at, id, ev);
        } else {
            self.queue.push(at, ev);
        }
    }

    fn send_syn(&mut self, id: ConnId, at: SimTime) {
        let c = self.net.conn(id);
        let [from, to] = c.hosts;
        let generation = c.generation;
        let tries = c.syn_tries();
        if self.is_unreachable(from, to) {
            self.queue.push(next_syn(at, tries), retry_event(id, generation, CLIENT));
            return;
        }
        let latency = self.net.latency(id, CLIENT, SYN_BYTES, at);
        self.queue_for_attempt(at + latency, id, Ev::Syn { conn: id, generation });
    }

    pub(super) fn syn(&mut self, id: ConnId, generation: u16) {
        let Some(c) = self.net.current(id, generation) else { return };
        let [from, to] = c.hosts;
        let bus = c.is_bus();
        let tries = c.syn_tries();
        let back = self.net.latency(id, SERVER, SYN_BYTES, self.now);
        if self.net.is_cut(to, from) {
            // The SYN-ACK is lost, so the client sends its SYN again.
            let at = next_syn(self.now, tries);
            self.queue.push(at, retry_event(id, generation, CLIENT));
            return;
        }
        if !self.is_listening(to) || !self.accepts_connections(to, from) {
            self.queue_for_attempt(self.now + back, id, Ev::Refused { conn: id, generation });
            return;
        }
        self.net.conn_mut(id).set_open(SERVER, true);
        self.queue.push(self.now + back, Ev::SynAck { conn: id, generation });
        let port = FIRST_SOURCE_PORT + (id.0 % SOURCE_PORTS) as u16;
        let peer = Addr { ip: self.source_address(from, id), port };
        // Simulated clients are trusted. Servers, sentinels and real programs have to authenticate.
        let trusted = !matches!(
            self.hosts[from].program,
            Some(Program::Server(_) | Program::Sentinel(_) | Program::Outside(_))
        );
        self.input(to, Input::Accepted { conn: id, bus, peer, trusted }, FactId::NONE);
    }

    /// Returns the address from which a client's connection comes.
    fn source_address(&self, client: HostId, id: ConnId) -> Address {
        let chosen = match &self.hosts[client].program {
            Some(Program::Outside(outside)) => outside.source_of(self.net.conn(id).tags[CLIENT]),
            Some(Program::Server(server)) => Address::parse_ip(&server.conf.bind_source_addr),
            _ => None,
        };
        chosen.unwrap_or(self.hosts[client].address())
    }

    /// A real process may need several turns before it listens.
    fn is_listening(&self, host: HostId) -> bool {
        let h = &self.hosts[host];
        h.is_up()
            && (h.real.is_none()
                || self.listeners.contains_key(&self.plan.nodes[host.index()].addr()))
    }

    /// Returns whether `to` accepts connections from `from`. A process that is bound only to its
    /// loopback interface does not accept connections from other machines.
    pub fn accepts_connections(&self, to: HostId, from: HostId) -> bool {
        let to = &self.hosts[to];
        let from = &self.hosts[from];
        let conf = match &to.program {
            Some(Program::Server(s)) => &s.conf,
            Some(Program::Sentinel(s)) => &s.conf,
            _ => return true,
        };
        let same_machine = to.address().is_loopback()
            || to.ip == from.ip
            || (to.place.host.is_some() && to.place.host == from.place.host);
        same_machine || !is_loopback_only(conf)
    }

    pub(super) fn syn_ack(&mut self, id: ConnId, generation: u16) {
        let Some(c) = self.net.current(id, generation) else { return };
        if c.state() != ConnState::Connecting || !c.open(CLIENT) {
            return;
        }
        let host = c.hosts[CLIENT];
        let tag = c.tags[CLIENT];
        self.net.conn_mut(id).establish();
        self.input(host, Input::Connected { conn: id, tag }, FactId::NONE);
        // Data queued during the handshake goes out ahead of this turn's data.
        if self.net.current(id, generation).is_some()
            && let Some(waiting) = self.net.take_waiting(id, CLIENT)
        {
            self.send_waiting(id, CLIENT, waiting);
        }
    }

    pub(super) fn refused(&mut self, id: ConnId, generation: u16, error: &'static str) {
        let Some(c) = self.net.current(id, generation) else { return };
        let host = c.hosts[CLIENT];
        let tag = c.tags[CLIENT];
        let is_awaited = c.open(CLIENT);
        let kept = self.keep_for_retry(id);
        if kept.is_none() {
            self.release_connection(id);
        }
        if is_awaited {
            self.input(host, Input::ConnectFailed { conn: id, tag, error }, FactId::NONE);
        }
        if let Some(node) = kept {
            self.try_to_park(id, node);
        }
    }

    /// Frees a connection's id. Any events still queued for the connection will be ignored.
    pub(super) fn release_connection(&mut self, id: ConnId) {
        if self.net.conn(id).state() != ConnState::Free {
            self.net.free(id);
            self.conns.free.push(id);
        }
    }

    // ---- sending --------------------------------------------------------------------------------

    /// Sends a message, unless the host has closed its end.
    pub(super) fn send(
        &mut self,
        host: HostId,
        id: ConnId,
        message: Message,
        cause: FactId,
        at: SimTime,
    ) {
        let c = self.net.conn(id);
        let side = c.side_of(host);
        if !c.open(side) {
            return;
        }
        if c.hosts[opposite(side)] == NO_HOST {
            self.tell_operator(host, id, message, cause);
            return;
        }
        let bus = c.is_bus();
        let can_send = c.can_send(side, at);
        let bytes = message.wire_len();
        let flight = self.net.store_message(message, cause);
        if bus {
            self.net.count_packet(host, bytes);
        }
        if can_send {
            self.transmit(id, side, flight, bytes, at);
        } else {
            self.queue_unsent(id, side, flight, bytes, at);
        }
    }

    /// Returns how many bytes a host has sent on a connection that its kernel would not have taken
    /// yet, because the link is cut or the peer does not read.
    pub(super) fn unsent_bytes(&self, host: HostId, id: ConnId) -> u64 {
        let (waiting, unread) = self.waiting_and_unread_bytes(host, id);
        waiting + unread.saturating_sub(SOCKET_BUFFERS)
    }

    /// Returns how many bytes that a host has sent wait for the link, and how many for the peer.
    pub(super) fn waiting_and_unread_bytes(&self, host: HostId, id: ConnId) -> (u64, u64) {
        let c = self.net.conn(id);
        let side = c.side_of(host);
        if c.state() == ConnState::Free || c.hosts[side] != host || !c.open(side) {
            return (0, 0);
        }
        let peer = self.hosts.get(c.hosts[opposite(side)]);
        let unread = peer.map_or(0, |peer| unread_bytes(&peer.inbox, id));
        (self.net.waiting_bytes(id, side), unread)
    }

    pub(super) fn check_send_buffer(
        &mut self,
        host: HostId,
        conn: ConnId,
        limit: u64,
        at: SimTime,
    ) {
        let bytes = self.unsent_bytes(host, conn);
        if bytes > limit {
            let c = self.net.conn(conn);
            let input = Input::SendBufferFull { conn, tag: c.tags[c.side_of(host)], bytes };
            let h = &mut self.hosts[host];
            h.inbox.push_back((input, FactId::NONE));
            self.queue.push(at, Ev::Free { host, life: h.life });
        }
    }

    /// Queues a message that cannot be sent yet, because the connection is cut or not open, earlier
    /// messages are queued, or Nagle's algorithm is waiting for an ACK. If the same write has
    /// already sent a segment, appends the message to that segment instead.
    fn queue_unsent(&mut self, id: ConnId, side: usize, flight: Flight, bytes: u32, at: SimTime) {
        let c = self.net.conn(id);
        let connecting = c.state() == ConnState::Connecting;
        let generation = c.generation;
        if c.stuck(side) && !connecting {
            self.send_on_cut_link(id, side, flight, at);
            return;
        }
        if connecting || c.waiting(side) {
            self.net.waiting_mut(id, side).messages.push(flight);
            return;
        }
        if let Some(arrival) = self.net.segment_to_join(id, side, self.write) {
            self.add_to_segment(id, side, flight, bytes, arrival);
            return;
        }
        let when = c.acked_at();
        self.net.waiting_mut(id, side).messages.push(flight);
        if when != SimTime::MAX {
            self.queue.push(when, Ev::Flush { conn: id, generation });
        }
    }

    /// Puts a message of `bytes` bytes on the wire.
    fn transmit(&mut self, id: ConnId, side: usize, flight: Flight, bytes: u32, at: SimTime) {
        let c = self.net.conn(id);
        let from = c.hosts[side];
        let to = c.hosts[opposite(side)];
        let generation = c.generation;
        let bus = c.is_bus();
        if self.is_unreachable(from, to) || c.stuck(side) {
            self.note_on_wire(id, side, flight, at, None);
            self.queue_lost(id, side, Some(flight), at);
            return;
        }
        let mut idle = Dur::MAX;
        if self.net.model.wakes && !bus && self.hosts.get(to).is_some() {
            self.catch_up(to);
            idle = at.since(self.hosts[to].last_poll.min(at));
        }
        let arrival = self.net.transmit(id, side, bytes, self.write, idle, at);
        self.note_on_wire(id, side, flight, at, Some(arrival));
        if bus && side == SERVER {
            self.flush_when_acked(id);
        }
        self.queue.push(arrival, Ev::Deliver { conn: id, generation, side: side as u8, flight });
    }

    /// Appends a message to the previous segment, so that both arrive together.
    fn add_to_segment(
        &mut self,
        id: ConnId,
        side: usize,
        flight: Flight,
        bytes: u32,
        arrival: SimTime,
    ) {
        self.note_on_wire(id, side, flight, self.now, Some(arrival));
        let c = self.net.conn_mut(id);
        c.note_sent(side, bytes, self.write, arrival);
        let ev = Ev::Deliver { conn: id, generation: c.generation, side: side as u8, flight };
        self.queue.push(arrival, ev);
    }

    /// Sends the messages queued at `side`. Data held back by Nagle's algorithm goes out as one
    /// segment.
    fn send_waiting(&mut self, id: ConnId, side: usize, waiting: Waiting) {
        self.begin_write();
        for flight in waiting.messages {
            let bytes = self.net.flight(flight).message.wire_len();
            if let Some(arrival) = self.net.segment_to_join(id, side, self.write)
                && !self.net.conn(id).stuck(side)
            {
                self.add_to_segment(id, side, flight, bytes, arrival);
            } else {
                self.transmit(id, side, flight, bytes, self.now);
            }
        }
        if waiting.fin {
            self.send_fin(id, side, self.now);
        }
    }

    /// Starts a new write, so that subsequent messages go into a new segment.
    pub(super) fn begin_write(&mut self) {
        self.write = self.write.wrapping_add(1);
    }

    /// If data is waiting for an ACK whose arrival time is known, schedules a flush for that time.
    fn flush_when_acked(&mut self, id: ConnId) {
        let c = self.net.conn(id);
        if c.waiting(CLIENT) && c.acked_at() != SimTime::MAX && !c.stuck(CLIENT) {
            self.queue
                .push(c.acked_at().max(self.now), Ev::Flush { conn: id, generation: c.generation });
        }
    }

    pub(super) fn flush(&mut self, id: ConnId, generation: u16) {
        let Some(c) = self.net.current(id, generation) else { return };
        if c.state() != ConnState::Established || c.stuck(CLIENT) || c.acked_at() > self.now {
            return;
        }
        // All the queued data fits in one segment, so send it at once.
        let Some(waiting) = self.net.take_waiting(id, CLIENT) else { return };
        self.send_waiting(id, CLIENT, waiting);
    }

    pub(super) fn deliver(&mut self, id: ConnId, generation: u16, side: u8, flight: Flight) {
        let side = usize::from(side);
        let Some(c) = self.net.current(id, generation) else {
            self.net.take_message(flight);
            return;
        };
        let from = c.hosts[side];
        let to = c.hosts[opposite(side)];
        let tag = c.tags[opposite(side)];
        let open = c.open(opposite(side));
        if self.is_unreachable(from, to) {
            // The message is lost, and the sender's kernel retransmits it.
            self.queue_lost(id, side, Some(flight), self.now);
            return;
        }
        if !open {
            self.net.take_message(flight);
            return;
        }
        // Acknowledgements are only tracked on bus links.
        let bus = c.is_bus();
        if bus {
            self.net.note_received(id, side, self.now);
        }
        let is_unread = side == CLIENT && !self.hosts[to].is_reading(self.now);
        self.receive(to, id, tag, flight);
        if !bus || self.net.current(id, generation).is_none() {
            return;
        }
        if is_unread {
            self.net.note_not_read(id);
        }
        self.flush_when_acked(id);
    }

    // ---- closing --------------------------------------------------------------------------------

    pub(super) fn close(&mut self, host: HostId, id: ConnId, at: SimTime) {
        let c = self.net.conn(id);
        let side = c.side_of(host);
        if c.state() != ConnState::Free && c.open(side) {
            self.close_side(id, side, at);
        }
    }

    pub(super) fn close_side(&mut self, id: ConnId, side: usize, at: SimTime) {
        self.net.conn_mut(id).set_open(side, false);
        let c = self.net.conn(id);
        if c.state() == ConnState::Connecting && side == CLIENT && !c.open(SERVER) {
            self.release_connection(id);
            return;
        }
        if let Some(waiting) = self.net.find_waiting(id, side) {
            waiting.fin = true;
            return;
        }
        self.send_fin(id, side, at);
    }

    fn send_fin(&mut self, id: ConnId, side: usize, at: SimTime) {
        let c = self.net.conn(id);
        let from = c.hosts[side];
        let to = c.hosts[opposite(side)];
        let generation = c.generation;
        if to == NO_HOST || from == NO_HOST {
            self.release_connection(id);
            return;
        }
        if self.is_unreachable(from, to) {
            self.queue_lost(id, side, None, at);
            if let Some(waiting) = self.net.find_waiting(id, side) {
                waiting.fin = true;
            }
            return;
        }
        let latency = self.net.latency(id, side, FIN_BYTES, at);
        let arrival = (at + latency).max(self.net.conn(id).last_arrival[side]);
        self.queue.push(arrival, Ev::Fin { conn: id, generation, side: side as u8 });
    }

    pub(super) fn fin(&mut self, id: ConnId, generation: u16, side: u8) {
        let side = usize::from(side);
        let Some(c) = self.net.current(id, generation) else { return };
        let to = c.hosts[opposite(side)];
        let tag = c.tags[opposite(side)];
        let open = c.open(opposite(side));
        if open {
            let fault = self.hosts[self.net.conn(id).hosts[side]].fault;
            self.input(to, Input::Closed { conn: id, tag }, fault);
        }
        // If the process cannot read now, it will find the close event in its inbox later. Keep the
        // id reserved until then.
        let held = self.hosts[to].inbox.iter().any(|(i, _)| refers_to(i, id));
        if self.net.current(id, generation).is_some() && !held {
            self.release_connection(id);
        }
    }

    // ---- cut links ------------------------------------------------------------------------------

    /// Returns whether packets are lost, because the link is cut or the receiver has no power.
    fn is_unreachable(&self, from: HostId, to: HostId) -> bool {
        self.net.is_cut(from, to) || self.hosts.get(to).is_some_and(|h| h.power == Power::Off)
    }

    /// Queues a lost message for retransmission. A machine without power retransmits nothing.
    fn queue_lost(&mut self, id: ConnId, side: usize, flight: Option<Flight>, at: SimTime) {
        let from = self.net.conn(id).hosts[side];
        if self.hosts.get(from).is_some_and(|h| h.power == Power::Off) {
            if let Some(flight) = flight {
                drop(self.net.take_message(flight));
            }
            return;
        }
        let rtt = flight.map_or(Dur::ZERO, |f| self.estimate_ack_delay(id, side, f, at));
        self.net.note_lost(id, side);
        let c = self.net.conn_mut(id);
        let generation = c.generation;
        let first = !c.stuck(side);
        c.set_stuck(side, true);
        let waiting = self.net.waiting_mut(id, side);
        waiting.messages.extend(flight);
        if first {
            let resend = Resend::begin(at, rtt);
            waiting.resend = Some(resend);
            self.queue.push(resend.due, retry_event(id, generation, side));
        }
    }

    /// Estimates how long the peer delays its ACK for a message. Normally, the ACK is piggybacked
    /// on the reply. Replication stream messages get no reply, so the ACK waits for the next
    /// segment or the delayed-ACK timer. linux: tcp_cleanup_rbuf
    fn estimate_ack_delay(&self, id: ConnId, side: usize, flight: Flight, at: SimTime) -> Dur {
        if !self.is_stream(id, side, flight) {
            return Dur::ZERO;
        }
        at.since(self.net.conn(id).last_arrival[side].min(at)).min(DELAYED_ACK)
    }

    /// Returns whether a message is part of a replication stream.
    fn is_stream(&self, id: ConnId, side: usize, flight: Flight) -> bool {
        let sender = self.hosts.get(self.net.conn(id).hosts[side]);
        match sender.and_then(|sender| sender.real.as_ref()) {
            Some(real) => real.sends_stream_on(id),
            None => matches!(self.net.flight(flight).message, Message::Stream(_)),
        }
    }

    /// Sends a message on a connection with a retransmission pending, or queues the message if TCP
    /// cannot send it yet.
    fn send_on_cut_link(&mut self, id: ConnId, side: usize, flight: Flight, at: SimTime) {
        let c = self.net.conn(id);
        let from = c.hosts[side];
        let to = c.hosts[opposite(side)];
        let generation = c.generation;
        let nagle = c.has_nagle(side);
        let is_reachable = !self.is_unreachable(from, to);
        let waiting = self.net.waiting_mut(id, side);
        waiting.messages.push(flight);
        let Some(resend) = waiting.resend.as_mut().filter(|r| r.can_send() && !nagle) else {
            return;
        };
        if is_reachable {
            // The link is back up. This message arrives out of order, and the duplicate ACK
            // triggers a retransmission.
            return self.retransmit_queued(id, side);
        }
        let before = resend.due;
        resend.note_sent(at);
        if resend.due < before {
            self.queue.push(resend.due, retry_event(id, generation, side));
        }
    }

    pub(super) fn retry(&mut self, id: ConnId, generation: u16, side: u8) {
        let side = usize::from(side);
        let Some(c) = self.net.current(id, generation) else { return };
        let from = c.hosts[side];
        let to = c.hosts[opposite(side)];
        if c.state() == ConnState::Connecting && side == CLIENT {
            let tries = self.net.conn_mut(id).try_syn_again();
            if gives_up(tries) {
                self.refused(id, generation, "Connection timed out");
            } else {
                self.send_syn(id, self.now);
            }
            return;
        }
        let cut = self.is_unreachable(from, to);
        let Some(resend) =
            self.net.find_waiting(id, side).and_then(|waiting| waiting.resend.as_mut())
        else {
            return;
        };
        // The timer may have been re-armed since this event was scheduled.
        if self.now < resend.due || !resend.fire(self.now) || cut {
            return self.queue.push(resend.due, retry_event(id, generation, side));
        }
        self.retransmit_queued(id, side);
    }

    /// Retransmits everything that was queued while the link was down.
    fn retransmit_queued(&mut self, id: ConnId, side: usize) {
        self.net.conn_mut(id).set_stuck(side, false);
        let Some(waiting) = self.net.take_waiting(id, side) else { return };
        let c = self.net.conn(id);
        let to = c.hosts[opposite(side)];
        let generation = c.generation;
        let open = c.open(opposite(side));
        if !open && self.hosts[to].power != Power::Off {
            // The peer no longer knows this connection, so its kernel replies with an RST.
            for flight in waiting.messages {
                drop(self.net.take_message(flight));
            }
            let latency = self.net.latency(id, opposite(side), FIN_BYTES, self.now);
            self.queue.push(
                self.now + latency,
                Ev::Fin { conn: id, generation, side: opposite(side) as u8 },
            );
            return;
        }
        let first_len = waiting.resend.and_then(|r| r.first_retransmission_len());
        let mut at = self.now;
        for (i, flight) in waiting.messages.into_iter().enumerate() {
            let bytes = self.net.flight(flight).message.wire_len();
            if first_len == Some(i) && self.is_stream(id, side, flight) {
                at += self.net.late_ack_delay(id);
            }
            self.transmit(id, side, flight, bytes, at);
        }
        if waiting.fin {
            self.send_fin(id, side, at);
        }
    }
}

fn retry_event(conn: ConnId, generation: u16, side: usize) -> Ev {
    Ev::Retry { conn, generation, side: side as u8 }
}

fn refers_to(input: &Input, id: ConnId) -> bool {
    match input {
        Input::Message { conn, .. }
        | Input::Closed { conn, .. }
        | Input::Accepted { conn, .. }
        | Input::Connected { conn, .. } => *conn == id,
        _ => false,
    }
}
