//! Who knows whom, and the PINGs and PONGs that travel between them.
//!
//! A packet takes a fraction of a millisecond. The stage stretches its way, and shows an answer
//! only once the question is seen to have arrived.

use std::ops::Range;

use super::timers::fill;
use super::{Cue, FULL_LENGTH, MeshLink, PacketChoice, Scene, ShownPacket};
use crate::base::{Dur, Id, SimTime};
use crate::redis::Message;
use crate::redis::bus::packet::Kind;
use crate::resp::Value;
use crate::world::probe::tap::Tapped;

/// The least time for which a packet is seen to travel.
const TRAVEL_TIME: Dur = Dur::ms(400);
/// With more nodes, only the watcher has lines, because all would be a thicket.
const MAX_MESH: usize = 8;

impl Scene<'_> {
    /// Returns a line between two running nodes if one knows the other, and their link works.
    pub(super) fn mesh(&self, cue: &Cue) -> Vec<MeshLink> {
        if !self.world.is_tapped() {
            return Vec::new();
        }
        let watcher = self.watcher(cue);
        let knows = |node: usize, other: usize| self.silence(node, other).is_some();
        let mut links = Vec::new();
        for a in self.node_hosts() {
            for b in a + 1..self.node_count() {
                let both_run = self.node(a).process.runs() && self.node(b).process.runs();
                if both_run && !self.is_cut(a, b) && (knows(a, b) || knows(b, a)) {
                    let is_watched = watcher == Some(a) || watcher == Some(b);
                    links.push(MeshLink { a, b, is_watched });
                }
            }
        }
        links.retain(|link| link.is_watched || self.node_count() <= MAX_MESH);
        links
    }

    /// Returns the heartbeats that are seen on their way.
    pub(super) fn packets(&self, cue: &Cue) -> Vec<ShownPacket> {
        let watcher = self.watcher(cue);
        let mut packets = Vec::new();
        for (packet, kind) in self.beats() {
            let shown = shown_times(packet);
            if !shown.contains(&self.now()) {
                continue;
            }
            let is_lost = packet.arrives.is_none();
            let way = fill(self.now().since(shown.start), shown.end.since(shown.start));
            let from = packet.from.index();
            let to = packet.to.index();
            packets.push(ShownPacket {
                choice: PacketChoice { from, to, sent: packet.sent.0 },
                label: kind.name().to_uppercase(),
                way: if is_lost { way.min(FULL_LENGTH / 2) } else { way },
                is_lost,
                is_watched: watcher == Some(from) || watcher == Some(to),
            });
        }
        packets.retain(|packet| packet.is_watched || self.node_count() <= MAX_MESH);
        packets
    }

    /// Returns the latest heartbeats between nodes, the oldest first.
    pub(super) fn beats(&self) -> impl DoubleEndedIterator<Item = (&Tapped, Kind)> {
        let is_between_nodes = |it: &&Tapped| self.is_node(it.from.max(it.to).index());
        let packets = self.world.tapped().filter(is_between_nodes);
        packets.filter_map(|packet| Some((packet, beat_of(&packet.message)?)))
    }

    /// If a sign of life is still seen on its way, returns the silence that it is going to end.
    pub(super) fn silence_before_arrival(&self, node: usize, peer: usize) -> Option<Dur> {
        let (packet, _) = self.beats().find(|&(packet, kind)| {
            let is_sign = packet.arrives.is_some() && (self.is_cluster() || kind == Kind::Pong);
            let ends = (packet.from.index(), packet.to.index());
            is_sign && ends == (peer, node) && self.now() < shown_times(packet).end
        })?;
        Some(packet.silence? + self.now().since(packet.sent))
    }
}

/// Returns the kind of a PING, a PONG or a MEET, on the cluster bus or among sentinels.
pub(super) fn beat_of(message: &Message) -> Option<Kind> {
    match message {
        Message::Bus(packet) if packet.kind.is_heartbeat() => Some(packet.kind),
        Message::Request(words) if words[0] == b"PING" => Some(Kind::Ping),
        Message::Reply(Value::Status(text)) if text == "PONG" => Some(Kind::Pong),
        _ => None,
    }
}

/// Returns when a packet is seen to leave, and to arrive.
fn shown_times(packet: &Tapped) -> Range<SimTime> {
    let is_answer = beat_of(&packet.message) == Some(Kind::Pong);
    let leaves = if is_answer { packet.sent + TRAVEL_TIME } else { packet.sent };
    leaves..packet.arrives.unwrap_or(leaves).max(leaves + TRAVEL_TIME)
}
