//! Describes what the node under test does and knows, as the scripts print it.

use super::{Peer, Steps};
use crate::redis::bus::node::Flags;
use crate::redis::bus::nodes_conf::flags_text;
use crate::redis::bus::packet::{Body, Kind, MessageFlags, Packet};
use crate::redis::rig::address;
use crate::redis::{DiskWrite, Effect, Message};
use crate::trace::ConnId;

#[derive(Clone, Copy)]
pub(super) enum Activity {
    Sends(Kind),
    Connects,
    Closes,
    Saves,
}

/// Effects with the same description.
pub(super) struct Output {
    pub activity: Activity,
    text: String,
    /// The indices of the peers at the other end.
    pub peers: Vec<usize>,
}

impl Output {
    pub fn is_routine(&self) -> bool {
        matches!(self.activity, Activity::Sends(Kind::Ping | Kind::Pong) | Activity::Connects)
    }
}

impl Steps {
    /// Describes the node's packets, connections and file writes. Peers with the same description
    /// are listed together.
    pub(super) fn effects(&mut self) -> Vec<Output> {
        let mut lines: Vec<Output> = Vec::new();
        for effect in std::mem::take(&mut self.rig.out) {
            let (activity, text, peer) = match effect {
                Effect::Send(conn, Message::Bus(packet), _) => {
                    (Activity::Sends(packet.kind), self.format(&packet), self.at(conn))
                }
                Effect::Connect(conn, addr, _) => {
                    let known = (0..self.peers.len()).find(|&i| address(i) == addr.ip);
                    self.links.extend(known.map(|peer| (conn, peer)));
                    let text = if known.is_some() {
                        "connects".into()
                    } else {
                        format!("connects to {addr}")
                    };
                    (Activity::Connects, text, known)
                }
                Effect::Close(conn) => (Activity::Closes, "closes a link".into(), self.at(conn)),
                Effect::Persist(DiskWrite::NodesConf { sync, .. }) => {
                    let text =
                        if sync { "saves nodes.conf, and waits" } else { "saves nodes.conf" };
                    (Activity::Saves, text.into(), None)
                }
                Effect::Tag(conn, tag) => {
                    self.inbound_tags.retain(|(c, _)| *c != conn);
                    self.inbound_tags.push((conn, tag));
                    continue;
                }
                _ => continue,
            };
            match lines.iter_mut().find(|line| line.text == text) {
                Some(line) => line.peers.extend(peer),
                None => lines.push(Output { activity, text, peers: Vec::from_iter(peer) }),
            }
        }
        lines
    }

    pub(super) fn table(&self) -> Vec<String> {
        let bus = self.bus.as_ref().expect("a script begins with a cluster");
        let line = |peer: &Peer| {
            let row = bus.row(bus.find(peer.id)?);
            let slots = self.rig.names.slots(row.slots);
            let slots = if slots.is_empty() { String::new() } else { format!(" {slots}") };
            Some(format!(
                "{} {} epoch {}{slots}",
                peer.name,
                flags_text(row.flags),
                bus.shown_epoch(row)
            ))
        };
        self.peers.iter().filter_map(line).collect()
    }

    pub(super) fn open_slots(&self) -> Vec<String> {
        let (migrating, importing) =
            self.bus.as_ref().expect("a script begins with a cluster").open_slots();
        let line = |way: &str, (slot, node)| format!("{slot} {way} {}", self.rig.names.nick(node));
        let lines = migrating.iter().map(|&open| line("migrates to", open));
        let lines = lines.chain(importing.iter().map(|&open| line("is imported from", open)));
        lines.collect()
    }

    /// The index of the peer at the other end of a connection.
    fn at(&self, conn: ConnId) -> Option<usize> {
        let mine = self.links.iter().find(|(c, _)| *c == conn).map(|(_, peer)| *peer);
        mine.or_else(|| self.peers.iter().position(|p| p.inbound == Some(conn)))
    }

    fn format(&self, packet: &Packet) -> String {
        let mut text = packet.kind.name().to_string();
        match &packet.body {
            Body::Fail(node) => text += &format!(" {}", self.rig.names.nick(*node)),
            Body::Update { node, config_epoch, slots } => {
                let node = self.rig.names.nick(*node);
                let slots = self.rig.names.slots(*slots);
                text += &format!(" {node} epoch={config_epoch} slots={slots}");
            }
            Body::Gossip(section) => {
                for entry in section.iter().filter(|entry| entry.is_failing()) {
                    let state = flags_text(entry.flags & Flags::FAILING);
                    text += &format!(" {}={state}", self.rig.names.nick(entry.id));
                }
            }
            Body::Refusal { epoch, of_epoch } => {
                text += &format!(" for={epoch}{}", if *of_epoch { " voted" } else { "" })
            }
            _ if packet.kind == Kind::AuthRequest => {
                text += &format!(" current={}", packet.current_epoch)
            }
            _ => {}
        }
        for (bit, word) in [(MessageFlags::PAUSED, " paused"), (MessageFlags::FORCEACK, " force")] {
            text += if packet.mflags.contains(bit) { word } else { "" };
        }
        if packet.flags.contains(Flags::MASTER_FAILED) {
            text += " master-failed";
        }
        if self.shows_gossip {
            for entry in packet.gossip() {
                text += &format!(" {}", self.rig.names.nick(entry.id));
            }
        }
        if self.shows_lengths {
            text += &format!(" of {} bytes", packet.wire_len());
        }
        text
    }

    /// Formats a line of output. The names of the receivers, if any, follow an arrow.
    pub(super) fn line(&self, output: &Output) -> String {
        let Output { text, peers, .. } = output;
        let names: Vec<&str> = peers.iter().map(|&i| self.peers[i].name.as_str()).collect();
        if names.is_empty() { text.clone() } else { format!("{text} -> {}", names.join(" ")) }
    }

    pub(super) fn show(&mut self, mut lines: Vec<String>) -> Vec<String> {
        let effects = self.effects();
        lines.extend(effects.iter().map(|output| self.line(output)));
        lines
    }
}
