//! One packet, picked from the stage and opened.

use super::arrows::message;
use super::{Arrow, Cue, Figure, FigureRow, Scene, Span, format_bytes};
use crate::learn::player::{ink::Ink, text::about};
use engine::base::{Id, tr};
use engine::redis::Message;
use engine::redis::bus::node::Flags;
use engine::redis::bus::packet::Packet;
use engine::trace::NodeId;
use engine::world::probe::tap::Tapped;
use engine::world::probe::view::Opinion;

impl Scene<'_> {
    fn picked(&self, cue: &Cue) -> Option<&Tapped> {
        let choice = cue.packet?;
        self.world.tapped().rfind(|packet| {
            (packet.from.index(), packet.to.index()) == (choice.from, choice.to)
                && packet.sent.0 <= choice.sent
        })
    }

    pub(super) fn picked_arrow(&self, cue: &Cue) -> Option<Arrow> {
        Some(Arrow { lit: true, ..packet_arrow(self.picked(cue)?) })
    }

    pub(super) fn picked_figure(&self, cue: &Cue) -> Option<Figure> {
        let picked = self.picked(cue)?;
        let from = self.name(picked.from.index());
        let to = self.name(picked.to.index());
        let heading = format!("{} {from} → {to}", title(&picked.message));
        let fate = Span::new(self.fate_of(picked), Ink::Faint);
        let Message::Bus(packet) = &picked.message else {
            return Some(Figure::new(vec![FigureRow::text(heading, vec![fate])]));
        };
        let header = Span::new(self.header_of(packet) + "   ", Ink::Text);
        let mut rows = vec![FigureRow::text(heading, vec![header, fate])];
        if packet.kind.is_heartbeat() {
            rows.push(FigureRow::text("gossip", self.gossip_of(packet)));
        }
        Some(Figure::new(rows))
    }

    /// Returns the size of a packet, and how long it takes.
    pub(super) fn fate_of(&self, packet: &Tapped) -> String {
        let size = format_bytes(packet.message.wire_len().into());
        match packet.arrives {
            Some(arrives) => {
                let time = about(arrives.since(packet.sent));
                tr!(self.lang, "{size}, takes {time}", "{size}，用时 {time}")
            }
            None => tr!(self.lang, "{size}, does not get through", "{size}，无法送达"),
        }
    }

    /// Says what the sender tells about itself.
    pub(super) fn header_of(&self, packet: &Packet) -> String {
        if let Some(master) = packet.slaveof {
            let master = self.name_of_id(master);
            return tr!(self.lang, "I am a replica of {master}.", "我是 {master} 的从节点。");
        }
        let slots = self.world.names.slots(packet.slots).len();
        let epoch = packet.config_epoch;
        tr!(self.lang, "I own {slots} slots, epoch {epoch}.", "我负责 {slots} 个槽，纪元 {epoch}。")
    }

    /// Says what the sender tells about others, the failing ones first.
    pub(super) fn gossip_of(&self, packet: &Packet) -> Vec<Span> {
        let mut spans = Vec::new();
        let mut entries = Vec::from_iter(packet.gossip());
        entries.sort_by_key(|entry| !entry.is_failing());
        for entry in entries {
            let opinion = match entry.flags {
                flags if flags.contains(Flags::FAIL) => Opinion::Failed,
                flags if flags.contains(Flags::PFAIL) => Opinion::Suspected,
                _ => Opinion::Fine,
            };
            let node = self.name_of_id(entry.id);
            let (verdict, ink) = self.verdict(opinion);
            spans.push(Span::new(
                tr!(self.lang, "{node} is {verdict}   ", "{node} {verdict}   "),
                ink,
            ));
        }
        if spans.is_empty() {
            spans.push(Span::new(tr!(self.lang, "none", "没有"), Ink::Faint));
        }
        spans
    }

    pub(super) fn name_of_id(&self, id: NodeId) -> &str {
        self.owner(id).map_or("?", |node| self.name(node))
    }
}

pub(super) fn packet_arrow(packet: &Tapped) -> Arrow {
    let arrow =
        message(packet.from.index(), packet.to.index(), title(&packet.message), Ink::Accent);
    Arrow { broken: packet.arrives.is_none(), ..arrow }
}

/// Returns the type of a bus packet, or else the first word of a message.
pub(super) fn title(message: &Message) -> String {
    match message {
        Message::Bus(packet) => packet.kind.name().to_uppercase(),
        Message::Request(words) => String::from_utf8_lossy(&words[0]).to_uppercase(),
        Message::Reply(value) => value.as_str().unwrap_or_default().into(),
        _ => String::new(),
    }
}
