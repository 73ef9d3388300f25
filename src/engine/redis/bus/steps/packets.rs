//! Builds the packets that a script describes, and delivers them to the node under test.

use super::{CPORT, PORT, Steps, slots};
use crate::redis::bus::packet::{Body, Kind, MessageFlags, Packet};
use crate::redis::bus::{gossip::Gossip, links::LinkTag, node::Flags, receive::Link};
use crate::redis::registry::Endpoint;
use crate::redis::rig::address;
use crate::slot::SlotSet;
use crate::trace::ConnId;

impl Steps {
    pub(super) fn packet_of(
        &mut self,
        from: usize,
        kind: Kind,
        mflags: MessageFlags,
        body: Body,
    ) -> Packet {
        let master = self.peers[from].of.as_ref().map(|m| self.peer(m));
        let peer = &self.peers[from];
        let role = if master.is_some() { Flags::SLAVE } else { Flags::MASTER };
        Packet {
            mflags,
            flags: role | if peer.master_failed { Flags::MASTER_FAILED } else { Flags::empty() },
            port: PORT,
            cport: CPORT,
            slaveof: master.map(|master| self.peers[master].id),
            slots: self.rig.names.claim(&self.peers[master.unwrap_or(from)].slots),
            current_epoch: peer.current,
            config_epoch: peer.epoch,
            offset: peer.offset,
            forgotten: peer.forgotten.iter().map(|&node| (node, 60)).collect(),
            body,
            kind,
            sender: peer.id,
            myip: None,
            hostname: None,
            labels: None,
            extensions: 0,
            shard: None,
        }
    }

    /// Delivers a packet from a peer. Header fields such as `epoch=7` persist for that peer's later
    /// packets.
    pub(super) fn packet(&mut self, from: usize, kind: Kind, words: &[&str]) -> Vec<String> {
        let packet = self.parse_packet(from, kind, words);
        let link = self.link_for(from, kind);
        self.turn(|bus, cx, host| bus.receive(cx, host, link, &packet))
    }

    /// After the name of a node, `epoch` and `slots` describe that node instead of the sender.
    fn parse_packet(&mut self, from: usize, kind: Kind, words: &[&str]) -> Packet {
        let mut about = None;
        let mut body_epoch = 0;
        let mut body_slots = SlotSet::EMPTY;
        let mut mflags = MessageFlags::empty();
        let mut gossip = Vec::new();
        let mut of_epoch = false;
        for word in words {
            let Some((key, value)) = word.split_once('=') else {
                match *word {
                    "master-failed" => self.peers[from].master_failed = true,
                    "voted" => of_epoch = true,
                    "force" => mflags |= MessageFlags::FORCEACK,
                    "paused" => mflags |= MessageFlags::PAUSED,
                    node => about = Some(self.peers[self.peer(node)].id),
                }
                continue;
            };
            let number = || value.parse::<u64>().expect("a number");
            let peer = &mut self.peers[from];
            match key {
                "epoch" if about.is_some() => body_epoch = number(),
                "for" => body_epoch = number(),
                "slots" if about.is_some() => body_slots = slots(value),
                "epoch" => peer.epoch = number(),
                "current" => peer.current = number(),
                "offset" => peer.offset = number() as i64,
                "slots" => peer.slots = slots(value),
                "of" => peer.of = Some(value.to_string()).filter(|v| v != "-"),
                "forgot" => {
                    let node = self.peers[self.peer(value)].id;
                    self.peers[from].forgotten = Some(node);
                }
                node => gossip.push(self.gossip_about(node, value)),
            }
        }
        let body = match (kind, about) {
            (Kind::Fail, Some(node)) => Body::Fail(node),
            (Kind::Update, Some(node)) => {
                let slots = self.rig.names.claim(&body_slots);
                Body::Update { node, config_epoch: body_epoch, slots }
            }
            (Kind::AuthNack, _) => Body::Refusal { epoch: body_epoch, of_epoch },
            (Kind::Ping | Kind::Pong | Kind::Meet, _) => Body::Gossip(gossip),
            _ => Body::Empty,
        };
        self.packet_of(from, kind, mflags, body)
    }

    fn gossip_about(&mut self, node: &str, state: &str) -> Gossip {
        let other = self.peer(node);
        let now = self.rig.cx().now.unix() as u32;
        let failing = Flags::printed().find(|(_, name)| *name == state);
        let endpoint = Endpoint { ip: Some(address(other)), port: PORT, cport: CPORT };
        Gossip {
            id: self.peers[other].id,
            endpoint: self.rig.names.endpoint(endpoint),
            flags: Flags::MASTER | failing.map_or(Flags::empty(), |(flag, _)| flag),
            pong_second: if state == "heard" { now } else { 0 },
        }
    }

    /// A PONG arrives on the link that the node has opened, and anything else on the peer's own.
    fn link_for(&mut self, from: usize, kind: Kind) -> Link {
        let node = self.row(from);
        match self.link_to(node) {
            Some(conn) if kind == Kind::Pong => Link { conn, tag: LinkTag::Out(node) },
            _ => {
                let conn = *self.peers[from].inbound.get_or_insert(ConnId(1000 + from as u32));
                let tag = self.inbound_tags.iter().find(|(other, _)| *other == conn);
                let tag = tag.and_then(|&(_, tag)| LinkTag::unpack(tag));
                Link { conn, tag: tag.unwrap_or(LinkTag::Stranger) }
            }
        }
    }
}
