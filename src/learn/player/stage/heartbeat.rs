//! One node's links, and the PINGs and PONGs that travel along them.
//!
//! A packet takes a fraction of a millisecond. The stage stretches its way, and shows an answer
//! only once the question is seen to have arrived.

use std::ops::Range;

use super::list::packet_id;
use super::timers::fill;
use super::{Cue, MeshLink, Scene, ShownPacket};
use engine::base::{Dur, Id, SimTime};
use engine::redis::Message;
use engine::redis::bus::packet::Kind;
use engine::resp::Value;
use engine::world::probe::tap::Tapped;

/// The least time for which a packet is seen to travel.
const TRAVEL_TIME: Dur = Dur::ms(400);
/// A stop repeats this much of the past. The world keeps its packets a little longer.
const LOOP_TIME: Dur = Dur::ms(2200);

impl Scene<'_> {
    /// Returns a line to each running node, if one of the two knows the other and their link works.
    pub(super) fn links(&self, a: usize, cue: &Cue) -> Vec<MeshLink> {
        let knows = |node: usize, other: usize| self.silence(node, other).is_some();
        let mut links = Vec::new();
        for b in self.node_hosts().filter(|&b| b != a && self.world.is_tapped()) {
            let both_run = self.node(a).process.runs() && self.node(b).process.runs();
            if both_run && !self.is_cut(a, b) && (knows(a, b) || knows(b, a)) {
                links.push(MeshLink { a, b, lit: cue.heartbeat().is_some() });
            }
        }
        links
    }

    /// Returns the moment whose heartbeats are shown.
    fn beat_time(&self, cue: &Cue) -> SimTime {
        self.ago(Dur(cue.stopped_for.0.next_multiple_of(LOOP_TIME.0) - cue.stopped_for.0))
    }

    /// Returns the heartbeats that are seen on the links of a node.
    pub(super) fn packets(&self, node: usize, cue: &Cue) -> Vec<ShownPacket> {
        let now = self.beat_time(cue);
        let links = self.links(node, cue);
        let mut packets = Vec::new();
        for (packet, kind) in self.beats() {
            let shown = shown_times(packet);
            let from = packet.from.index();
            let to = packet.to.index();
            let has_link = links.iter().any(|it| [(from, to), (to, from)].contains(&(it.a, it.b)));
            if has_link && packet.arrives.is_some() && shown.contains(&now) {
                packets.push(ShownPacket {
                    from,
                    to,
                    sent: packet.sent.0,
                    row: packet_id(packet) as usize,
                    label: kind.name().to_uppercase(),
                    way: fill(now.since(shown.start), shown.end.since(shown.start)),
                });
            }
        }
        packets
    }

    /// Returns the latest heartbeats between nodes, the oldest first.
    pub(super) fn beats(&self) -> impl DoubleEndedIterator<Item = (&Tapped, Kind)> {
        let is_between_nodes = |it: &&Tapped| self.is_node(it.from.max(it.to).index());
        let packets = self.world.tapped().filter(is_between_nodes);
        packets.filter_map(|packet| Some((packet, beat_of(&packet.message)?)))
    }

    /// Returns for how long a node has not heard from a peer, going by the packets on the stage.
    pub(super) fn shown_silence(&self, node: usize, peer: usize, cue: &Cue) -> Option<Dur> {
        let now = self.beat_time(cue);
        let next_sign = self.beats().find(|&(packet, kind)| {
            let is_sign = packet.arrives.is_some() && (self.is_cluster() || kind == Kind::Pong);
            let ends = (packet.from.index(), packet.to.index());
            is_sign && ends == (peer, node) && now < shown_times(packet).end
        });
        let (silence, as_of) = match next_sign {
            Some((packet, _)) => (packet.silence?, packet.sent),
            None => (self.silence(node, peer)?.passed, self.now()),
        };
        Some(Dur((silence.0 + now.0).saturating_sub(as_of.0)))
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
