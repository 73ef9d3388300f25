//! Formats the packets and other actions of the tested node.

use super::super::node::flag;
use super::super::packet::{Body, Packet, kind, mflag};
use super::{Steps, flags_text};
use crate::trace::ConnId;

impl Steps {
    /// The index of the peer at the other end of a connection.
    pub(super) fn at(&self, conn: ConnId) -> Option<usize> {
        let mine = self.links.iter().find(|(c, _)| *c == conn).map(|(_, peer)| *peer);
        mine.or_else(|| self.peers.iter().position(|p| p.inbound == conn))
    }

    pub(super) fn format(&self, packet: &Packet) -> String {
        let mut text = crate::trace::text::packet_kind(packet.kind).to_string();
        match &packet.body {
            Body::Fail(node) => text += &format!(" {}", self.rig.names.nick(*node)),
            Body::Update { node, config_epoch, slots } => {
                let (node, slots) = (self.rig.names.nick(*node), self.rig.names.slots(*slots));
                text += &format!(" {node} epoch={config_epoch} slots={slots}");
            }
            Body::Gossip(section) => {
                for gossip in section.iter().filter(|g| g.is(flag::PFAIL | flag::FAIL)) {
                    let state = flags_text(gossip.flags & (flag::PFAIL | flag::FAIL));
                    text += &format!(" {}={state}", self.rig.names.nick(gossip.node));
                }
            }
            Body::Refusal { epoch, of_epoch } => {
                text += &format!(" for={epoch}{}", if *of_epoch { " voted" } else { "" })
            }
            _ if packet.kind == kind::AUTH_REQUEST => text += &format!(" current={}", packet.current_epoch),
            _ => {}
        }
        for (bit, word) in [(mflag::PAUSED, " paused"), (mflag::FORCEACK, " force")] {
            text += if packet.mflags & bit != 0 { word } else { "" };
        }
        if self.shows_gossip {
            packet.gossip().iter().for_each(|g| text += &format!(" {}", self.rig.names.nick(g.node)));
        }
        if self.shows_lengths {
            text += &format!(" of {} bytes", packet.wire_len());
        }
        text
    }

    /// Formats a line of output. The names of the receivers, if any, follow an arrow.
    pub(super) fn line(&self, what: &str, whom: &[usize]) -> String {
        let names: Vec<&str> = whom.iter().map(|&i| self.peers[i].name.as_str()).collect();
        if names.is_empty() { what.to_string() } else { format!("{what} -> {}", names.join(" ")) }
    }

    pub(super) fn show(&mut self, mut lines: Vec<String>) -> Vec<String> {
        let effects = self.effects();
        lines.extend(effects.iter().map(|(what, whom)| self.line(what, whom)));
        lines
    }
}
