//! The cluster bus packets in a short time window, by which tests judge the stage.
//!
//! There are too many packets to record them all, so a copy of the world replays the window. Sends
//! are matched to receives in order, for each combination of node pair, type and length.

use std::collections::{BTreeMap, VecDeque};

use crate::base::SimTime;
use crate::redis::registry::Registry;
use crate::trace::{Event, Fact, HostId, Level};
use crate::world::time_travel::Timeline;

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

/// Returns all packets sent or received after `from` and up to `to`, in chronological order.
pub fn flights(timeline: &Timeline, from: SimTime, to: SimTime) -> Vec<Flight> {
    let mut replay = timeline.replay(from, to, Level::Packet);
    replay.advance(u64::MAX, |w| {
        w.step();
    });
    recorded(&replay.world().trace.events, &replay.world().names)
}

/// Extracts the packets from a trace recorded at [`Level::Packet`].
fn recorded(events: &[Event], names: &Registry) -> Vec<Flight> {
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
