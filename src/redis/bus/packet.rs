//! Cluster bus packets. They all begin with the same header, which describes the sender.
//!
//! To add a header field, declare it in [`Packet`], fill it in `Bus::fill_header` and read it in
//! `Bus::process_header`.
//!
//! redis: cluster.h clusterMsg @7.0.15; sizes in bytes as measured on the wire.

use std::{net::Ipv4Addr, sync::Arc};

use super::node::{ME, NO_ROW, RowIdx, flag};
use super::{Bus, Host, gossip::Section, todo};
use crate::redis::{Cx, registry::ClaimId, request::Command, rules::Demotion};
use crate::trace::{Fact, NodeId};

/// Length of the header in bytes. New fields use its reserved bytes, so the length stays the same.
pub const HEADER_LEN: u32 = 2256;
/// Length of a gossip entry.
pub const GOSSIP_LEN: u32 = 104;
/// Length of the ping extension for one forgotten node.
pub const FORGOTTEN_LEN: u32 = 56;

/// Packet types, with their numeric values on the wire.
pub mod kind {
    pub const PING: u16 = 0;
    pub const PONG: u16 = 1;
    pub const MEET: u16 = 2;
    pub const FAIL: u16 = 3;
    pub const PUBLISH: u16 = 4;
    pub const AUTH_REQUEST: u16 = 5;
    pub const AUTH_ACK: u16 = 6;
    pub const UPDATE: u16 = 7;
    pub const MFSTART: u16 = 8;
    pub const MODULE: u16 = 9;
    pub const PUBLISHSHARD: u16 = 10;
    pub const AUTH_NACK: u16 = 11;
    pub const NONE: u8 = u8::MAX;
    pub const COUNT: usize = 12;

    /// Returns whether packets of this type have a gossip section: PING, PONG and MEET.
    pub(crate) fn is_heartbeat(kind: u16) -> bool {
        kind <= MEET
    }

    /// Returns the names of the packet types in CLUSTER INFO, for example in
    /// `cluster_stats_messages_ping_sent`.
    pub fn names() -> impl Iterator<Item = &'static str> {
        (0..COUNT as u16).map(crate::trace::text::packet_kind)
    }
}

/// Bits of `Packet::mflags`.
pub mod mflag {
    pub const PAUSED: u8 = 1;
    pub const FORCEACK: u8 = 2;
    pub const EXT_DATA: u8 = 4;
}

/// The data after the header.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Body {
    /// The gossip section of a PING, PONG or MEET.
    Gossip(Section),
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
    #[default]
    Empty,
}

/// A cluster bus packet. The fields up to `myip` form the header, and `hostname` to `forgotten` are
/// ping extensions.
#[derive(Clone, Debug, Default)]
pub struct Packet {
    pub kind: u16,
    pub mflags: u8,
    pub flags: u16,
    pub port: u16,
    pub cport: u16,
    pub sender: NodeId,
    /// The sender's master, or `NodeId::NONE`.
    pub slaveof: NodeId,
    /// The slots of the sender or, if it is a replica, of its master.
    pub slots: ClaimId,
    pub current_epoch: u64,
    pub config_epoch: u64,
    pub offset: i64,
    /// The announced address, if `cluster-announce-ip` is set.
    pub myip: Option<Ipv4Addr>,
    pub hostname: Option<Arc<str>>,
    /// Length in bytes of the ping extensions other than `hostname` and `forgotten`.
    pub extensions: u32,
    /// The sender's shard, identified by its first master; `NodeId::NONE` if the sender's version
    /// has no shard ids.
    pub shard: NodeId,
    /// The sender's CLUSTER FORGET blacklist, with the seconds remaining for each node.
    pub forgotten: Vec<(NodeId, u64)>,
    pub body: Body,
}

impl Packet {
    /// Returns a packet whose header has yet to be filled.
    pub fn new(body: Body) -> Box<Packet> {
        Box::new(Packet { body, ..Packet::default() })
    }
    pub fn gossip(&self) -> Option<&Section> {
        if let Body::Gossip(section) = &self.body { Some(section) } else { None }
    }
    /// Length on the wire in bytes.
    #[inline(always)] // on the hot path of `World::send`
    pub fn wire_len(&self) -> u32 {
        HEADER_LEN
            + match &self.body {
                Body::Gossip(section) => {
                    let name = self
                        .hostname
                        .as_ref()
                        .map_or(0, |h| 8 + 8 * (h.len() as u32 + 1).div_ceil(8));
                    let forgotten = FORGOTTEN_LEN * self.forgotten.len() as u32;
                    GOSSIP_LEN * section.len + name + self.extensions + forgotten
                }
                Body::Fail(_) => 40,
                Body::Update { .. } => 8 + 40 + 2048,
                Body::Publish(words) => 8 + (words[1].len() + words[2].len()) as u32,
                Body::Refusal { .. } => 16,
                Body::Empty => 0,
            }
    }
}

impl Bus {
    /// Builds a packet with this node's header.
    pub(super) fn packet(&self, cx: &Cx<'_>, host: &Host, kind: u16, body: Body) -> Box<Packet> {
        let mut packet = Packet::new(body);
        self.fill_header(cx, host, kind, &mut packet);
        packet
    }

    /// Overwrites everything in a packet but its body. Packets are reused, so no field may be left
    /// as it is.
    ///
    /// redis: clusterBuildMessageHdr @7.0.15
    #[inline(always)] // on the hot path of `send_ping_on`
    pub(super) fn fill_header(&self, cx: &Cx<'_>, host: &Host, kind: u16, p: &mut Packet) {
        let rules = &cx.rules.cluster;
        let me = self.me();
        let my_master = self.row(self.my_master_or_me());
        let is_heartbeat = kind::is_heartbeat(kind);
        p.kind = kind;
        p.sender = me.id;
        p.current_epoch = self.current_epoch;
        p.offset = self.offset(host);
        p.flags = me.flags | if me.master_failed { flag::MASTER_FAILED } else { 0 };
        p.myip = self.announced.ip;
        p.port = self.announced.port;
        p.cport = self.announced.cport;
        p.slaveof = if me.slaveof == NO_ROW { NodeId::NONE } else { self.row(me.slaveof).id };
        p.slots = my_master.slots;
        p.config_epoch = my_master.config_epoch;
        if me.rare.is_some() || p.hostname.is_some() {
            p.hostname.clone_from(&me.rare().hostname);
        }
        p.extensions = if is_heartbeat { rules.extensions } else { 0 };
        p.shard = if p.extensions > 0 { self.shard(ME) } else { NodeId::NONE };
        p.forgotten.clear();
        if rules.forget_gossiped && is_heartbeat {
            p.forgotten.extend(self.forgotten(host));
        }
        p.mflags = if me.is_master() && self.manual.end != 0 { mflag::PAUSED } else { 0 };
        if p.extensions > 0 || p.hostname.is_some() && is_heartbeat {
            p.mflags |= mflag::EXT_DATA;
        }
    }

    /// Updates the sender's row from the packet header. redis: clusterProcessPacket @7.0.15
    #[inline]
    pub(super) fn process_header(&mut self, cx: &mut Cx<'_>, sender: RowIdx, p: &Packet) {
        let row = self.nodes.plain_row_mut(sender);
        row.data_received = cx.now.ms();
        row.master_failed = p.flags & flag::MASTER_FAILED != 0;
        if row.in_handshake() {
            return;
        }
        row.repl_offset = p.offset;
        // A replica announces the epoch of its master. With `Demotion::Old`, a demoted master still
        // owns its slots, so its row must keep its own epoch.
        let is_own = !p.slaveof.is_some() || cx.rules.cluster.demotion != Demotion::Old;
        if p.config_epoch > row.config_epoch && is_own {
            row.config_epoch = p.config_epoch;
            self.nodes.mark_unsaved(sender);
            self.todo |= todo::SAVE_CONFIG | todo::FSYNC_CONFIG;
            if !p.slaveof.is_some() {
                self.check_rival_epoch(cx, p.config_epoch);
            }
        }
        self.current_epoch = self.current_epoch.max(p.current_epoch);
        self.take_paused_offset(cx, sender, p);
    }

    /// redis: the manual-failover part of step 3 of clusterProcessPacket @7.0.15
    fn take_paused_offset(&mut self, cx: &mut Cx<'_>, sender: RowIdx, p: &Packet) {
        if self.manual.end != 0
            && self.me().is(flag::SLAVE)
            && self.me().slaveof == sender
            && p.mflags & mflag::PAUSED != 0
            && self.manual.master_offset == -1
        {
            self.manual.master_offset = p.offset;
            self.todo |= todo::HANDLE_MANUALFAILOVER;
            cx.emit(Fact::ManualOffset { offset: p.offset });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn has_the_length_of_real_packets() {
        let mut p = Packet::new(Body::Gossip(Section::default()));
        assert_eq!(p.wire_len(), 2256);
        for (entries, expected) in [(1, 2360), (2, 2464), (3, 2568)] {
            p.body = Body::Gossip(Section { len: entries, ..Section::default() });
            assert_eq!(p.wire_len(), expected);
        }
        p.hostname = Some("redis-1.example".into());
        assert_eq!(p.wire_len(), 2568 + 8 + 16);
        p.body = Body::Fail(NodeId(0));
        assert_eq!(p.wire_len(), 2296);
        p.body = Body::Update { node: NodeId(0), config_epoch: 1, slots: ClaimId::EMPTY };
        assert_eq!(p.wire_len(), 4352);
        p.body = Body::Publish([b"PUBLISH".into(), b"news".into(), b"hello".into()].into());
        assert_eq!(p.wire_len(), 2256 + 8 + 9);
        p.body = Body::Empty;
        assert_eq!(p.wire_len(), 2256);
    }
}
