//! Data on a cut link is lost, queued and retransmitted. `resend` has the timer for that.

use super::host::Power;
use super::io::FIN_BYTES;
use super::net::{CLIENT, ConnState, DELAYED_ACK, Flight, opposite};
use super::resend::{Resend, gives_up};
use super::{Ev, World};
use crate::base::{Dur, SimTime};
use crate::redis::Message;
use crate::trace::{ConnId, HostId};

impl World {
    /// Returns whether packets are lost, because the link is cut or the receiver has no power.
    pub(super) fn is_unreachable(&self, from: HostId, to: HostId) -> bool {
        self.net.is_cut(from, to) || self.hosts.get(to).is_some_and(|h| h.power == Power::Off)
    }

    /// Queues a lost message for retransmission. A machine without power retransmits nothing.
    pub(super) fn queue_lost(
        &mut self,
        id: ConnId,
        side: usize,
        flight: Option<Flight>,
        at: SimTime,
    ) {
        let from = self.net.conn(id).hosts[side];
        if self.hosts.get(from).is_some_and(|h| h.power == Power::Off) {
            if let Some(flight) = flight {
                drop(self.net.take_message(flight));
            }
            return;
        }
        let rtt = flight.map_or(Dur::ZERO, |f| self.estimate_ack_delay(id, side, f, at));
        self.net.note_lost(id, side);
        let conn = self.net.conn_mut(id);
        let generation = conn.generation;
        let is_first_loss = !conn.stuck(side);
        conn.set_stuck(side, true);
        let waiting = self.net.waiting_mut(id, side);
        waiting.messages.extend(flight);
        if is_first_loss {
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
    pub(super) fn send_on_cut_link(
        &mut self,
        id: ConnId,
        side: usize,
        flight: Flight,
        at: SimTime,
    ) {
        let conn = self.net.conn(id);
        let from = conn.hosts[side];
        let to = conn.hosts[opposite(side)];
        let generation = conn.generation;
        let nagle = conn.has_nagle(side);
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
        let Some(conn) = self.net.current(id, generation) else { return };
        let from = conn.hosts[side];
        let to = conn.hosts[opposite(side)];
        if conn.state() == ConnState::Connecting && side == CLIENT {
            let tries = self.net.conn_mut(id).try_syn_again();
            if gives_up(tries) {
                self.refused(id, generation, "Connection timed out");
            } else {
                self.send_syn(id, self.now);
            }
            return;
        }
        let is_cut = self.is_unreachable(from, to);
        let Some(resend) =
            self.net.find_waiting(id, side).and_then(|waiting| waiting.resend.as_mut())
        else {
            return;
        };
        // The timer may have been re-armed since this event was scheduled.
        if self.now < resend.due || !resend.fire(self.now) || is_cut {
            return self.queue.push(resend.due, retry_event(id, generation, side));
        }
        self.retransmit_queued(id, side);
    }

    /// Retransmits everything that was queued while the link was down.
    fn retransmit_queued(&mut self, id: ConnId, side: usize) {
        self.net.conn_mut(id).set_stuck(side, false);
        let Some(waiting) = self.net.take_waiting(id, side) else { return };
        let conn = self.net.conn(id);
        let peer = opposite(side);
        if !conn.open(peer) && self.hosts[conn.hosts[peer]].power != Power::Off {
            // The peer no longer knows this connection, so its kernel replies with an RST.
            let reset = Ev::Fin { conn: id, generation: conn.generation, side: peer as u8 };
            for flight in waiting.messages {
                self.net.take_message(flight);
            }
            let latency = self.net.latency(id, peer, FIN_BYTES, self.now);
            self.queue.push(self.now + latency, reset);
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

pub(super) fn retry_event(conn: ConnId, generation: u16, side: usize) -> Ev {
    Ev::Retry { conn, generation, side: side as u8 }
}
