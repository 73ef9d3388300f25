//! The cluster bus packets in a short time window, for a space-time diagram.
//!
//! There are too many packets to record them all, so a copy of the world replays the window. Sends
//! are matched to receives in order, for each combination of node pair, type and length.

use std::collections::{BTreeMap, VecDeque};

use crate::base::{Id, SimTime};
use crate::redis::registry::Registry;
use crate::trace::{Event, Fact, HostId, Level};
use crate::world::World;
use crate::world::time_travel::{Replay, Timeline};

/// A single cluster bus packet, with its send and receive times.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Flight {
    pub from: HostId,
    /// The destination host, or `None` if the destination node id no longer exists.
    pub to: Option<HostId>,
    /// The message type, from `redis::bus::packet::Kind`.
    pub kind: u16,
    pub bytes: u32,
    /// When the packet was sent, or `None` if that was before the replayed window.
    pub sent: Option<SimTime>,
    /// When the packet was received, or `None` if it was not received within the replayed window.
    pub read: Option<SimTime>,
}

impl Flight {
    /// Returns the packet's send time, falling back to its receive time.
    pub fn begins(&self) -> SimTime {
        self.sent.or(self.read).unwrap_or_default()
    }
}

/// One run of a node's `serverCron`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tick {
    pub at: SimTime,
    pub host: HostId,
}

/// A replay that collects packets.
#[derive(Clone, Debug)]
pub struct Search(Replay);

impl Search {
    /// Prepares to collect the packets that are sent or received after `from`, up to `to`.
    pub fn new(timeline: &Timeline, from: SimTime, to: SimTime) -> Search {
        Search(timeline.replay(from, to, Level::Packet))
    }

    /// Replays at most `events` events. Once the replay is complete, returns all packets in
    /// chronological order.
    pub fn go_on(&mut self, events: u64) -> Option<Vec<Flight>> {
        let is_complete = self.0.advance(events, |w| {
            w.step();
        });
        let world = self.0.world();
        is_complete.then(|| recorded(&world.trace.events, &world.names))
    }
}

/// Returns all packets sent or received after `from` and up to `to`, in chronological order.
pub fn flights(timeline: &Timeline, from: SimTime, to: SimTime) -> Vec<Flight> {
    Search::new(timeline, from, to).go_on(u64::MAX).unwrap_or_default()
}

/// Extracts the packets from a trace recorded at [`Level::Packet`].
pub fn recorded(events: &[Event], names: &Registry) -> Vec<Flight> {
    let mut flights: Vec<Flight> = Vec::new();
    // Indexes into `flights`, oldest first.
    let mut unread: BTreeMap<Signature, VecDeque<usize>> = BTreeMap::new();
    for e in events {
        match e.fact {
            Fact::PacketSent { to, kind, len: bytes } => {
                let from = e.host;
                let to = names.owner(to);
                if let Some(to) = to {
                    let signature = Signature { from, to, kind, bytes };
                    unread.entry(signature).or_default().push_back(flights.len());
                }
                flights.push(Flight { from, to, kind, bytes, sent: Some(e.at), read: None });
            }
            Fact::PacketReceived { from, kind, len: bytes } => {
                let Some(from) = names.owner(from) else { continue };
                let signature = Signature { from, to: e.host, kind, bytes };
                let to = Some(e.host);
                let read = Some(e.at);
                match unread.get_mut(&signature).and_then(VecDeque::pop_front) {
                    Some(index) => flights[index].read = read,
                    None => flights.push(Flight { from, to, kind, bytes, sent: None, read }),
                }
            }
            _ => {}
        }
    }
    flights
}

/// The properties by which a received packet is matched to a sent one.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Signature {
    from: HostId,
    to: HostId,
    kind: u16,
    bytes: u32,
}

/// Returns all runs of `serverCron` after `from`, up to `to`.
pub fn ticks(timeline: &Timeline, from: SimTime, to: SimTime) -> Vec<Tick> {
    let mut out = Vec::new();
    let mut latest = None;
    let count = |w: &World| -> Vec<u32> { w.node_hosts().map(|h| w.cron_generation(h)).collect() };
    timeline.replay(from, to, Level::Headline).advance(u64::MAX, |w| {
        let before = latest.take().unwrap_or_else(|| count(w));
        w.step();
        let after = count(w);
        for h in w.node_hosts().filter(|h| before[h.index()] != after[h.index()]) {
            out.push(Tick { at: w.now(), host: h });
        }
        latest = Some(after);
    });
    out
}
