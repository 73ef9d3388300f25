//! Cluster bus packets. They all begin with the same header, which describes the sender.
//!
//! To add a header field, declare it in [`Packet`], fill it in `Bus::build_packet` and read it in
//! `Bus::process_header`.
//!
//! redis: cluster.h clusterMsg @7.0.15; sizes in bytes as measured on the wire.

use crate::base::Address;
use std::sync::Arc;

use super::node::{Flags, ME};
use super::{Bus, Host, gossip::Gossip, labels::Labels};
use crate::redis::{Cx, registry::ClaimId, request::Command};
use crate::trace::NodeId;

/// Length of the header in bytes. New fields use its reserved bytes, so the length stays the same.
pub const HEADER_LEN: u32 = 2256;
/// Length of a gossip entry.
pub const GOSSIP_LEN: u32 = 104;
/// Length of the ping extension for one forgotten node.
pub const FORGOTTEN_LEN: u32 = 56;

/// The type of a packet. redis: cluster.h CLUSTERMSG_TYPE_* @7.0.15
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Ping,
    Pong,
    Meet,
    Fail,
    Publish,
    AuthRequest,
    AuthAck,
    Update,
    MfStart,
    Module,
    PublishShard,
    AuthNack,
}

impl Kind {
    /// In the order of their numbers.
    pub const ALL: [Kind; 12] = [
        Kind::Ping,
        Kind::Pong,
        Kind::Meet,
        Kind::Fail,
        Kind::Publish,
        Kind::AuthRequest,
        Kind::AuthAck,
        Kind::Update,
        Kind::MfStart,
        Kind::Module,
        Kind::PublishShard,
        Kind::AuthNack,
    ];

    /// Returns the value on the wire and in traces.
    pub const fn number(self) -> u16 {
        self as u16
    }

    pub fn with_number(number: u16) -> Option<Kind> {
        Kind::ALL.get(usize::from(number)).copied()
    }

    /// Returns the name in CLUSTER INFO, as in `cluster_stats_messages_ping_sent`.
    pub fn name(self) -> &'static str {
        crate::trace::text::packet_kind(self.number())
    }

    /// Returns whether packets of this type have a gossip section.
    pub fn is_heartbeat(self) -> bool {
        matches!(self, Kind::Ping | Kind::Pong | Kind::Meet)
    }
}

bitflags::bitflags! {
    /// redis: cluster.h CLUSTERMSG_FLAG0_* @7.0.15
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub struct MessageFlags: u8 {
        /// The sender has paused writes for a manual failover.
        const PAUSED = 1;
        /// The sender wants a vote even if its master is not FAIL.
        const FORCEACK = 2;
        /// The packet has extensions.
        const EXT_DATA = 4;
    }
}

/// The data after the header. redis: cluster.h clusterMsg, the field data @7.0.15
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Body {
    /// The gossip section of a PING, PONG or MEET.
    Gossip(Vec<Gossip>),
    Fail(NodeId),
    Update {
        node: NodeId,
        config_epoch: u64,
        slots: ClaimId,
    },
    /// The PUBLISH or SPUBLISH that a client sent.
    Publish(Command),
    /// A denied vote, with the epoch of the request and whether a newer epoch could change the
    /// answer.
    Refusal {
        epoch: u64,
        of_epoch: bool,
    },
    Empty,
}

/// A cluster bus packet. The fields up to `myip` form the header, and `hostname` to `forgotten` are
/// ping extensions.
#[derive(Clone, Debug)]
pub struct Packet {
    pub kind: Kind,
    pub mflags: MessageFlags,
    pub flags: Flags,
    pub port: u16,
    pub cport: u16,
    pub sender: NodeId,
    /// The sender's master.
    pub slaveof: Option<NodeId>,
    /// The slots of the sender or, if it is a replica, of its master.
    pub slots: ClaimId,
    pub current_epoch: u64,
    pub config_epoch: u64,
    pub offset: i64,
    /// The announced address, if `cluster-announce-ip` is set.
    pub myip: Option<Address>,
    pub hostname: Option<Arc<str>>,
    pub labels: Option<Arc<Labels>>,
    /// Length in bytes of the ping extensions other than `hostname`, `labels` and `forgotten`.
    pub extensions: u32,
    /// The sender's shard, identified by its first master, if the sender's version has shard ids.
    pub shard: Option<NodeId>,
    /// The sender's CLUSTER FORGET blacklist, with the seconds remaining for each node.
    pub forgotten: Vec<(NodeId, u64)>,
    pub body: Body,
}

impl Packet {
    pub fn gossip(&self) -> &[Gossip] {
        match &self.body {
            Body::Gossip(section) => section,
            _ => &[],
        }
    }

    /// Length on the wire in bytes.
    pub fn wire_len(&self) -> u32 {
        let body = match &self.body {
            Body::Gossip(section) => GOSSIP_LEN * section.len() as u32 + self.extensions_len(),
            Body::Fail(_) => 40,
            Body::Update { .. } => 8 + 40 + 2048,
            Body::Publish(words) => 8 + (words[1].len() + words[2].len()) as u32,
            Body::Refusal { .. } => 16,
            Body::Empty => 0,
        };
        HEADER_LEN + body
    }

    fn extensions_len(&self) -> u32 {
        let hostname = self.hostname.as_deref().map_or(0, text_extension_len);
        let labels = self.labels.as_deref().map_or(0, Labels::wire_len);
        hostname + labels + self.extensions + FORGOTTEN_LEN * self.forgotten.len() as u32
    }
}

/// Length in bytes of a ping extension that contains this text.
pub(super) fn text_extension_len(text: &str) -> u32 {
    8 + (text.len() as u32 + 1).next_multiple_of(8)
}

impl Bus {
    /// redis: clusterBuildMessageHdr @7.0.15
    pub(super) fn build_packet(
        &self,
        cx: &Cx<'_>,
        host: &Host,
        kind: Kind,
        body: Body,
    ) -> Box<Packet> {
        let me = self.me();
        // A replica announces the slots and the epoch of its master.
        let master = self.row(self.my_master_or_me());
        let mut packet = Box::new(Packet {
            kind,
            mflags: MessageFlags::empty(),
            flags: me.flags,
            port: self.announced.port,
            cport: self.announced.cport,
            sender: me.id,
            slaveof: me.slaveof.map(|master| self.row(master).id),
            slots: master.slots,
            current_epoch: self.current_epoch,
            config_epoch: master.config_epoch,
            offset: self.offset(host),
            myip: self.announced.ip,
            hostname: me.rare().hostname.clone(),
            labels: me.rare().labels.clone(),
            extensions: 0,
            shard: None,
            forgotten: Vec::new(),
            body,
        });
        if me.master_failed {
            packet.flags |= Flags::MASTER_FAILED;
        }
        if me.is_master() && self.manual.is_running() {
            packet.mflags |= MessageFlags::PAUSED;
        }
        if kind.is_heartbeat() {
            self.add_extensions(cx, host, &mut packet);
        }
        packet
    }

    fn add_extensions(&self, cx: &Cx<'_>, host: &Host, packet: &mut Packet) {
        let rules = &cx.rules.cluster;
        packet.extensions = rules.extensions;
        if packet.extensions > 0 {
            packet.shard = Some(self.shard(ME));
        }
        if rules.forget_gossiped {
            packet.forgotten = self.forgotten(host);
        }
        if packet.extensions > 0 || packet.hostname.is_some() {
            packet.mflags |= MessageFlags::EXT_DATA;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::redis::rig::Rig;

    #[test]
    fn has_the_length_of_real_packets() {
        let mut rig = Rig::new(&["n1"]);
        let bus = Bus::new(&mut rig.cx(), Default::default());
        let entry = bus.gossip_about(ME);
        let mut packet = bus.build_packet(&rig.cx(), &Host::default(), Kind::Ping, Body::Empty);
        assert_eq!(packet.wire_len(), 2256);
        for (entries, expected) in [(0, 2256), (1, 2360), (2, 2464), (3, 2568)] {
            packet.body = Body::Gossip(vec![entry; entries]);
            assert_eq!(packet.wire_len(), expected);
        }
        packet.hostname = Some("redis-1.example".into());
        assert_eq!(packet.wire_len(), 2568 + 8 + 16);
        packet.body = Body::Fail(NodeId(0));
        assert_eq!(packet.wire_len(), 2296);
        packet.body = Body::Update { node: NodeId(0), config_epoch: 1, slots: ClaimId::EMPTY };
        assert_eq!(packet.wire_len(), 4352);
        packet.body = Body::Publish([b"PUBLISH".into(), b"news".into(), b"hello".into()].into());
        assert_eq!(packet.wire_len(), 2256 + 8 + 9);
    }

    #[test]
    fn kinds_have_their_numbers_on_the_wire() {
        for kind in Kind::ALL {
            assert_eq!(Kind::with_number(kind.number()), Some(kind));
        }
        assert_eq!((Kind::AuthRequest.number(), Kind::AuthRequest.name()), (5, "auth-req"));
    }
}
