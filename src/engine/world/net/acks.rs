//! When the receiver of a bus link acknowledges data, and so lets Nagle's algorithm send more.

use super::{CLIENT, DELAYED_ACK, Network, RTO, SERVER};
use crate::base::{Dur, SimTime};
use crate::trace::{ConnId, HostId};

/// The kernel's timer tick (250 Hz). Timers fire on the first tick after their deadline.
const JIFFY_US: u64 = 4000;
/// linux: TCP_MAX_QUICKACKS
const QUICK_ACKS: u32 = 16;
/// The receive window. `ss` shows 94 to 107 KiB for bus links.
const WINDOW: u32 = 100 << 10;
/// Latency of a TCP acknowledgement between two processes on one machine, measured in packet
/// captures. It is short because no process has to wake up.
const LOCAL_ACK: Dur = Dur::us(4);

/// ACK state for the data sent by the client end.
#[derive(Clone, Copy, Debug)]
pub(super) struct Acks {
    /// When all the sender's data will have been acknowledged, or `MAX` if that is not known yet.
    pub(super) acked_at: SimTime,
    pub(super) last_received: SimTime,
    /// Microseconds from `last_received` to the delayed acknowledgement. Zero if there is nothing
    /// to acknowledge.
    pub(super) delay: u16,
    /// Size of the in-flight segment in bytes, or zero once it has been received.
    pub(super) in_flight: u16,
    /// The receiver's estimate of the full segment size in bytes, usually the size of the largest
    /// segment so far.
    pub(super) full: u16,
    /// Length of the last segment, if it was shorter than a full segment.
    pub(super) short: u16,
}

pub(super) const FRESH: Acks = Acks {
    acked_at: SimTime::ZERO,
    last_received: SimTime::ZERO,
    delay: 0,
    in_flight: 0,
    full: 0,
    short: 0,
};

impl Acks {
    /// Updates the estimate of the full segment length when a segment arrives. A longer segment
    /// raises it. Two consecutive shorter segments of equal length lower it to that length, and the
    /// second is then not acknowledged on read, because more data may follow.
    ///
    /// linux: tcp_measure_rcv_mss
    fn update_segment_estimate(&mut self) {
        let len = std::mem::take(&mut self.in_flight);
        if len >= self.full {
            self.full = len;
            self.short = 0;
        } else if std::mem::replace(&mut self.short, len) == len {
            self.full = len;
        }
    }

    /// Returns whether the receiver acknowledges the last segment as soon as the process reads it.
    /// Does not apply in interactive mode.
    fn is_pushed(&self) -> bool {
        self.short != self.full
    }

    /// Returns how many segments the receiver acknowledges immediately after a long pause, because
    /// the sender may be in slow start. linux: tcp_event_data_recv, tcp_incr_quickack
    fn quick_acks_after_pause(&self) -> u8 {
        (WINDOW / (2 * u32::from(self.full).max(1))).clamp(2, QUICK_ACKS) as u8
    }

    /// Returns the time at which the delayed-ACK timer fires, if there is anything to acknowledge.
    pub(super) fn delayed_ack_time(&self) -> Option<SimTime> {
        (self.delay > 0).then(|| self.last_received + Dur(u64::from(self.delay)))
    }
}

impl Network {
    /// Returns the latency of a pure ACK.
    fn ack_latency(&self) -> Dur {
        if self.model.wakes { LOCAL_ACK } else { self.model.latency.p50() }
    }

    /// If `side` has already sent a segment in this write, returns that segment's arrival time.
    /// More messages can join it, because all messages of a turn are written together, and Nagle's
    /// algorithm treats them as one segment.
    pub fn segment_to_join(&self, id: ConnId, side: usize, write: u32) -> Option<SimTime> {
        let conn = self.conn(id);
        (conn.has_nagle(side) && conn.acks.in_flight > 0 && conn.write == write)
            .then_some(conn.last_arrival[CLIENT])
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
        let conn = self.conn_mut(id);
        if !conn.has_nagle(side) {
            return;
        }
        conn.see_delayed_ack(now);
        if conn.acks.in_flight == 0 {
            // This message belongs to a segment that has already been counted.
            return;
        }
        let jitter = (u64::from(conn.rng.u32()) * JIFFY_US) >> 32;
        let acks = &mut conn.acks;
        let is_long = acks.in_flight > mss;
        acks.update_segment_estimate();
        let is_after_pause =
            acks.last_received == SimTime::ZERO || now.since(acks.last_received) > RTO;
        acks.last_received = now;
        if is_after_pause {
            conn.quick_acks = conn.quick_acks.max(conn.acks.quick_acks_after_pause());
        }
        let is_quick = conn.quick_acks > 0 && !conn.is_interactive;
        if is_quick {
            conn.quick_acks -= 1;
        }
        if is_quick || is_long {
            conn.acks.delay = 0;
            conn.acks.acked_at = now + latency;
        } else {
            conn.acks.delay = (DELAYED_ACK.0 + jitter) as u16;
        }
    }

    /// Records that the server has read data from the client. The server's kernel acknowledges it
    /// immediately, unless it is in interactive mode or expects more data, in which case it waits
    /// until the server sends data or the delayed-ACK timer fires. Returns whether an immediate ACK
    /// lets the client send queued data. linux: tcp_cleanup_rbuf
    pub fn note_read(&mut self, id: ConnId, reader: HostId, now: SimTime) -> bool {
        let latency = self.ack_latency();
        let conn = self.conn_mut(id);
        if !conn.is_bus() || conn.hosts[SERVER] != reader {
            return false;
        }
        let Some(delayed) = conn.acks.delayed_ack_time().filter(|&at| at > now) else {
            return false;
        };
        let at_once = conn.acks.is_pushed() && !conn.is_interactive;
        if at_once {
            conn.acks.acked_at = now + latency;
            conn.acks.delay = 0;
        } else {
            // The delayed-ACK timer sends the ACK, unless the server sends data before then.
            conn.acks.acked_at = conn.acks.acked_at.min(delayed + latency);
        }
        at_once && conn.waiting(CLIENT)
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
    use crate::world::net::{Attempt, NetModel};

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
        let mut link = Link::new();
        for _ in 0..3 {
            link.send(PACKET);
            link.reply();
            link.pass(Dur::ms(1));
            assert!(!link.is_held(), "the reply carries the acknowledgement");
            link.pass(Dur::secs(1));
        }
        let stream = |link: &mut Link| -> Vec<bool> {
            let mut held = Vec::new();
            for _ in 0..500 {
                held.push(link.is_held());
                link.send(PACKET);
                link.pass(Dur::ms(6));
            }
            held
        };
        let held = stream(&mut link);
        assert!(
            !held[0] && held[1],
            "in interactive mode the second packet waits for the acknowledgement of the first"
        );
        let calm = held.iter().skip(8).all(|h| !h);
        assert!(calm, "later packets are acknowledged immediately: {held:?}");

        // Exchange a request and a reply mid-stream, after the quick ACKs have been used up.
        link.send(PACKET);
        link.reply();
        link.pass(Dur::ms(6));
        let held = stream(&mut link);
        for round in held.chunks(10) {
            assert!(round.iter().filter(|h| **h).count() >= 6, "{held:?}");
            assert!(round.iter().any(|h| !h), "{held:?}");
        }
        // A pause ends interactive mode.
        link.pass(Dur::secs(1));
        assert!(!link.is_held());
    }

    #[test]
    fn acknowledges_packets_longer_than_a_segment_immediately() {
        // Seen in packet captures of a reshard between hosts, with segments of 1,448 bytes: 160
        // packets of 2,568 bytes were each acknowledged within 0.4 ms.
        let mut link = Link::over(NetModel::LAN);
        for i in 0..500 {
            link.send(PACKET);
            if i % 50 == 0 {
                link.reply();
            }
            link.pass(Dur::ms(1));
            assert!(!link.is_held(), "packet {i}");
        }
    }

    #[test]
    fn messages_of_one_write_share_a_segment() {
        let mut link = Link::new();
        let id = ConnId(0);
        let arrival = link.now + Dur::us(50);
        link.net.conn_mut(id).note_sent(CLIENT, PACKET, 7, arrival);
        assert_eq!(link.net.segment_to_join(id, CLIENT, 7), Some(arrival));
        assert_eq!(link.net.segment_to_join(id, CLIENT, 8), None, "another write");
        link.net.note_received(id, CLIENT, arrival);
        assert_eq!(link.net.segment_to_join(id, CLIENT, 7), None, "the segment has arrived");
    }

    #[test]
    fn a_late_reader_acknowledges_when_it_reads() {
        let mut link = Link::new();
        let id = ConnId(0);
        for _ in 0..17 {
            link.send(PACKET);
            link.pass(Dur::ms(10));
        }
        link.net.conn_mut(id).note_sent(CLIENT, PACKET, 1, link.now);
        link.net.note_received(id, CLIENT, link.now);
        link.net.note_not_read(id);
        assert!(link.net.conn(id).acked_at() >= link.now + DELAYED_ACK);
        link.net.waiting_mut(id, CLIENT);
        link.now += Dur::ms(1);
        assert!(link.net.note_read(id, HostId(1), link.now), "waiting data can be sent");
        assert_eq!(link.net.conn(id).acked_at(), link.now + LOCAL_ACK);
    }
}
