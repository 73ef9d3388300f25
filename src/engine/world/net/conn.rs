//! One TCP connection, with the state of Nagle's algorithm and delayed acknowledgements.

use super::acks::{Acks, FRESH};
use super::{CLIENT, DELAYED_ACK};
use crate::base::{Dur, SimTime, rng::Counter};
use crate::trace::HostId;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConnState {
    Free,
    Connecting,
    Established,
}

/// One connection. Arrays have an element for each side.
#[derive(Clone, Debug)]
pub struct Conn {
    pub hosts: [HostId; 2],
    pub tags: [u32; 2],
    /// Arrival time of the last message sent by each side.
    pub last_arrival: [SimTime; 2],
    /// For each side, the time at which it finishes transmitting everything sent so far. Only
    /// relevant if bandwidth is limited.
    pub(super) wire_busy: [SimTime; 2],
    pub(super) acks: Acks,
    pub(super) rng: Counter,
    /// Sequence number of the client end's last write.
    pub(super) write: u32,
    /// Incremented when the id is freed, so that pending events of the old connection are ignored.
    pub generation: u16,
    pub(super) state: ConnState,
    /// Whether this is a cluster bus link, so that Nagle's algorithm applies to its client end.
    pub(super) is_bus: bool,
    pub(super) crosses_zones: bool,
    /// Whether the client is a real program outside the simulation.
    pub(super) is_real: bool,
    /// Whether the client has turned off Nagle's algorithm.
    pub(super) has_no_delay: bool,
    pub(super) is_open: [bool; 2],
    /// Whether data was lost and has to be retransmitted.
    pub(super) is_stuck: [bool; 2],
    /// Whether messages are waiting to be sent or retransmitted.
    pub(super) has_waiting: [bool; 2],
    /// Whether an earlier attempt with this id was refused.
    pub(in crate::world) is_retry: bool,
    pub(super) syn_tries: u8,
    /// How many more segments the server's kernel acknowledges at once.
    pub(super) quick_acks: u8,
    /// Whether the server replies quickly, so that its kernel delays ACKs to piggyback them on
    /// data. linux: inet_csk_in_pingpong_mode
    pub(super) is_interactive: bool,
}

/// A connection whose id is free.
pub(super) const UNUSED: Conn = Conn {
    hosts: [HostId(0); 2],
    tags: [0; 2],
    last_arrival: [SimTime::ZERO; 2],
    wire_busy: [SimTime::ZERO; 2],
    acks: FRESH,
    rng: Counter::UNSEEDED,
    write: 0,
    generation: 0,
    state: ConnState::Free,
    is_bus: false,
    crosses_zones: false,
    is_real: false,
    has_no_delay: false,
    is_open: [false; 2],
    is_stuck: [false; 2],
    has_waiting: [false; 2],
    is_retry: false,
    syn_tries: 0,
    quick_acks: 0,
    is_interactive: false,
};

impl Conn {
    pub fn state(&self) -> ConnState {
        self.state
    }

    pub fn establish(&mut self) {
        self.state = ConnState::Established;
    }

    pub fn is_bus(&self) -> bool {
        self.is_bus
    }

    pub fn is_real(&self) -> bool {
        self.is_real
    }

    /// Returns whether `side` still has its end of the connection open.
    pub fn open(&self, side: usize) -> bool {
        self.is_open[side]
    }

    pub fn set_open(&mut self, side: usize, open: bool) {
        self.is_open[side] = open;
    }

    pub fn stuck(&self, side: usize) -> bool {
        self.is_stuck[side]
    }

    pub fn set_stuck(&mut self, side: usize, stuck: bool) {
        self.is_stuck[side] = stuck;
    }

    pub fn waiting(&self, side: usize) -> bool {
        self.has_waiting[side]
    }

    /// Number of SYNs retransmitted so far.
    pub fn syn_tries(&self) -> u8 {
        self.syn_tries
    }

    pub fn try_syn_again(&mut self) -> u8 {
        self.syn_tries += 1;
        self.syn_tries
    }

    pub fn side_of(&self, host: HostId) -> usize {
        usize::from(self.hosts[CLIENT] != host)
    }

    /// Returns whether Nagle's algorithm applies to `side`, which is true only for the client end
    /// of a bus link.
    pub fn has_nagle(&self, side: usize) -> bool {
        side == CLIENT && self.is_bus() && !self.has_no_delay
    }

    /// Turns off Nagle's algorithm for the end that a host has.
    pub(crate) fn set_no_delay(&mut self, host: HostId) {
        self.has_no_delay |= self.hosts[CLIENT] == host;
    }

    /// Returns whether `side` can send now: the connection is established, and neither earlier
    /// messages nor Nagle's algorithm hold data back.
    pub fn can_send(&self, side: usize, now: SimTime) -> bool {
        let is_blocked =
            self.is_stuck[side] || self.has_waiting[side] || self.nagle_holds_back(side, now);
        self.state == ConnState::Established && !is_blocked
    }

    /// Returns whether Nagle's algorithm would currently hold back a small segment from `side`.
    pub fn nagle_holds_back(&self, side: usize, now: SimTime) -> bool {
        self.has_nagle(side) && self.acks.acked_at > now
    }

    /// Returns the time at which all the client end's data will have been acknowledged, or `MAX` if
    /// that is not known yet.
    pub fn acked_at(&self) -> SimTime {
        self.acks.acked_at
    }

    /// Records that `side` has sent `bytes` bytes, which arrive at `arrival`.
    pub fn note_sent(&mut self, side: usize, bytes: u32, write: u32, arrival: SimTime) {
        self.last_arrival[side] = arrival;
        if self.has_nagle(side) {
            self.acks.acked_at = SimTime::MAX;
            self.acks.in_flight =
                self.acks.in_flight.saturating_add(bytes.min(u32::from(u16::MAX)) as u16);
            self.write = write;
        }
    }

    /// Records that the server end sent data, which arrives at `arrival` and piggybacks an ACK for
    /// the client's data. linux: tcp_event_data_sent
    pub(super) fn note_piggybacked_ack(&mut self, now: SimTime, arrival: SimTime) {
        self.see_delayed_ack(now);
        if now.since(self.acks.last_received) < DELAYED_ACK {
            self.is_interactive = true;
        }
        if self.acks.delay > 0 {
            self.acks.acked_at = arrival;
            self.acks.delay = 0;
            self.quick_acks = self.quick_acks.saturating_sub(1);
        }
    }

    /// Returns the time needed to transmit `bytes` bytes, including the time spent queued behind
    /// earlier data.
    pub(super) fn transmission_time(
        &mut self,
        side: usize,
        bytes: u32,
        bandwidth: u64,
        at: SimTime,
    ) -> Dur {
        let on_wire = time_on_wire(bytes, bandwidth);
        let busy = &mut self.wire_busy[side];
        if on_wire == Dur::ZERO && *busy <= at {
            return Dur::ZERO;
        }
        *busy = (*busy).max(at) + on_wire;
        busy.since(at)
    }

    /// Ends interactive mode if the delayed-ACK timer has fired.
    /// linux: tcp_delack_timer_handler
    pub(super) fn see_delayed_ack(&mut self, now: SimTime) {
        if self.acks.delayed_ack_time().is_some_and(|at| at <= now) {
            self.acks.delay = 0;
            self.quick_acks = self.quick_acks.saturating_sub(1);
            self.is_interactive = false;
        }
    }
}

pub(super) fn time_on_wire(bytes: u32, bandwidth: u64) -> Dur {
    Dur((u64::from(bytes) * 1_000_000).checked_div(bandwidth).unwrap_or(0))
}
