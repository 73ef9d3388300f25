//! The latest packets between nodes, with the contents of the selected one.

use std::collections::BTreeSet;

use super::{Cell, ListFigure, cell, plain};
use crate::player::ink::Ink;
use crate::player::stage::arrows::message;
use crate::player::stage::labels::shortened;
use crate::player::stage::{Arrow, Cue, Scene, Span, format_bytes};
use engine::base::{Id, tr};
use engine::redis::Message;
use engine::redis::bus::node::Flags;
use engine::redis::bus::packet::{Body, Kind, Packet};
use engine::trace::NodeId;
use engine::world::probe::tap::Tapped;
use engine::world::probe::view::Opinion;
use scenario::MainFigure;
use support::{Order as _, printable};

/// Spreads the ids of packets that were sent at the same time.
const ID_SPREAD: u32 = 64;
/// The characters of a packet's contents that fit into a caption.
const MAX_CONTENT: usize = 110;

/// The packets of a list, with their ids.
struct ListedPackets<'a> {
    packets: Vec<&'a Tapped>,
    ids: Vec<usize>,
    selected: usize,
}

impl<'a> Scene<'a> {
    pub(super) fn packet_list(&self, cue: &Cue) -> ListFigure {
        let ListedPackets { packets, ids, selected } = self.listed_packets(cue);
        let row = |index: usize| {
            self.timed_row(ids[index], packets[index].sent, self.packet_cells(packets[index]))
        };
        let legend = if self.is_cluster() {
            tr!("on the cluster bus", "集群总线上的")
        } else {
            tr!("from and to sentinels", "哨兵收发的")
        };
        let note = self.search_note(cue.search.trim(), &legend);
        let mut list = ListFigure::new(tr!("Packets", "报文"), note, &ids, selected, row);
        list.caption = match packets.get(selected) {
            Some(packet) => self.packet_caption(packet),
            None => {
                let none = tr!("No such packet was sent lately.", "最近没有这样的报文。");
                cell(none, Ink::Faint)
            }
        };
        list
    }

    /// Returns the arrow of the packet that the viewer has selected in the list.
    pub(in crate::player::stage) fn listed_arrow(&self, cue: &Cue) -> Option<Arrow> {
        cue.row.filter(|_| cue.figure == MainFigure::Packets)?;
        let listed = self.listed_packets(cue);
        Some(Arrow { lit: true, ..packet_arrow(listed.packets.get(listed.selected)?) })
    }

    fn listed_packets(&self, cue: &Cue) -> ListedPackets<'a> {
        let search = cue.search.trim();
        let mut packets = Vec::new();
        let mut ids = Vec::new();
        let mut taken = BTreeSet::new();
        for packet in self.world.latest_messages() {
            let mut id = packet_id(packet);
            while !taken.insert(id) {
                id = id.wrapping_add(1);
            }
            let text = || Vec::from_iter(self.packet_cells(packet).iter().map(|it| plain(it)));
            if search.is_empty() || self.is_found(&text().join(" "), search) {
                packets.push(packet);
                ids.push(id as usize);
            }
        }
        let chosen = ids.iter().position(|&id| Some(id) == cue.row);
        let selected = chosen.unwrap_or(ids.len().saturating_sub(1));
        ListedPackets { packets, ids, selected }
    }

    fn packet_cells(&self, packet: &Tapped) -> Vec<Cell> {
        let way = match packet.arrives {
            Some(_) => cell("→", Ink::Faint),
            None => cell("╳", Ink::Bad),
        };
        let (kind, content) = match &packet.message {
            Message::Bus(bus) => {
                let ink = if bus.kind.is_heartbeat() { Ink::Text } else { Ink::Strong };
                (
                    cell(title(&packet.message), ink),
                    self.bus_content(bus, self.name(packet.to.index())),
                )
            }
            other => self.command_cells(other),
        };
        let [from, to] = [packet.from, packet.to].map(|host| vec![self.name_span(host.index())]);
        vec![from, way, to, kind, content]
    }

    fn bus_content(&self, packet: &Packet, to: &str) -> Cell {
        let text = match (&packet.body, packet.kind) {
            (Body::Gossip(_), _) => return self.gossip_of(packet),
            (Body::Fail(node), _) => {
                return cell(tr!("{} is FAIL", "{} 已 FAIL", self.name_of_id(*node)), Ink::Bad);
            }
            (Body::Update { node, config_epoch, .. }, _) => tr!(
                "{} owns those slots, in epoch {config_epoch}",
                "这些槽归 {}，纪元 {config_epoch}",
                self.name_of_id(*node)
            ),
            (_, Kind::AuthRequest) => {
                tr!("asks for votes, in epoch {}", "请求投票，纪元 {}", packet.current_epoch)
            }
            (_, Kind::AuthAck) => tr!("votes for {to}", "投给 {to}"),
            (_, Kind::AuthNack) => tr!("has no vote for {to}", "不投给 {to}"),
            (_, Kind::MfStart) => tr!("asks its master to pause writes", "请主节点暂停写入"),
            _ => String::new(),
        };
        cell(text, Ink::Text)
    }

    /// Returns the kind and the contents of a message of a sentinel.
    fn command_cells(&self, message: &Message) -> (Cell, Cell) {
        let mut words: Vec<String> = match message {
            Message::Request(words) | Message::Published(words) => {
                words.iter().map(|word| String::from_utf8_lossy(word).into_owned()).collect()
            }
            Message::Reply(value) => vec![tr!("reply", "回复"), value.to_string()],
            _ => vec![String::new()],
        };
        let kind = words.remove(0);
        let content = Vec::from_iter(words.iter().flat_map(|it| it.split_whitespace())).join(" ");
        let content = shortened(&printable(&content), MAX_CONTENT);
        (cell(kind, Ink::Text), cell(content, Ink::Faint))
    }

    fn packet_caption(&self, packet: &Tapped) -> Vec<Span> {
        let [from, to] = [packet.from, packet.to].map(|host| self.name_span(host.index()).text);
        let fate = self.fate_of(packet);
        let cells = self.packet_cells(packet);
        let says = match &packet.message {
            Message::Bus(bus) if bus.kind.is_heartbeat() => {
                let gossip = plain(&cells[4]);
                tr!("{} Gossip: {gossip}", "{} gossip：{gossip}", self.header_of(bus))
            }
            Message::Bus(bus) => self.header_of(bus),
            _ => format!("{} {}", plain(&cells[3]), plain(&cells[4])),
        };
        let says = shortened(says.trim_end(), MAX_CONTENT);
        cell(
            tr!("{from} to {to} ({fate}): {says}", "{from} 发给 {to}（{fate}）：{says}"),
            Ink::Text,
        )
    }

    /// Returns the size of a packet, and how long it takes.
    fn fate_of(&self, packet: &Tapped) -> String {
        let size = format_bytes(packet.message.wire_len().into());
        match packet.arrives {
            Some(arrives) => {
                let time = arrives.since(packet.sent).rounded();
                tr!("{size}, takes {time}", "{size}，用时 {time}")
            }
            None => tr!("{size}, does not get through", "{size}，无法送达"),
        }
    }

    /// Says what the sender tells about itself.
    fn header_of(&self, packet: &Packet) -> String {
        if let Some(master) = packet.slaveof {
            let master = self.name_of_id(master);
            return tr!("I am a replica of {master}.", "我是 {master} 的从节点。");
        }
        let slots = self.world.names.slots(packet.slots).len();
        let epoch = packet.config_epoch;
        tr!("I own {slots} slots, epoch {epoch}.", "我负责 {slots} 个槽，纪元 {epoch}。")
    }

    /// Says what the sender tells about others, the failing ones first.
    fn gossip_of(&self, packet: &Packet) -> Vec<Span> {
        let mut spans = Vec::new();
        let mut entries = Vec::from_iter(packet.gossip());
        entries.order_by_key(|entry| !entry.is_failing());
        for entry in entries {
            let opinion = match entry.flags {
                flags if flags.contains(Flags::FAIL) => Opinion::Failed,
                flags if flags.contains(Flags::PFAIL) => Opinion::Suspected,
                _ => Opinion::Fine,
            };
            let node = self.name_of_id(entry.id);
            let (verdict, ink) = self.verdict(opinion);
            spans.push(Span::new(tr!("{node} is {verdict}   ", "{node} {verdict}   "), ink));
        }
        if spans.is_empty() {
            spans.push(Span::new(tr!("none", "没有"), Ink::Faint));
        }
        spans
    }

    pub(super) fn name_of_id(&self, id: NodeId) -> &str {
        self.owner(id).map_or("?", |node| self.name(node))
    }
}

/// The page has only 32 bits for an id, so ids repeat after a minute.
pub(in crate::player::stage) fn packet_id(packet: &Tapped) -> u32 {
    (packet.sent.0 as u32).wrapping_mul(ID_SPREAD)
}

pub(in crate::player::stage) fn packet_arrow(packet: &Tapped) -> Arrow {
    let arrow =
        message(packet.from.index(), packet.to.index(), title(&packet.message), Ink::Accent);
    Arrow { broken: packet.arrives.is_none(), ..arrow }
}

/// Returns the type of a bus packet, or else the first word of a message.
fn title(message: &Message) -> String {
    match message {
        Message::Bus(packet) => packet.kind.name().to_uppercase(),
        Message::Request(words) => String::from_utf8_lossy(&words[0]).to_uppercase(),
        Message::Reply(value) => value.as_str().unwrap_or_default().into(),
        _ => String::new(),
    }
}
