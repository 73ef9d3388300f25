//! Connections between nodes, CLUSTER MEET and FORGET, and addresses.
//!
//! Each pair of nodes has two links, one opened by each side. A node sends on its outbound link,
//! with two exceptions: a PONG in reply to PING or MEET, and a PING in reply to MFSTART, use the
//! link on which the request arrived.

use std::net::Ipv4Addr;

use super::super::registry::{Endpoint, EndpointId, NodeName, Registry};
use super::super::{Addr, Cx, Message, rules::MeetRetry};
use super::node::{ME, NO_ROW, RowIdx, flag};
use super::packet::{Body, Packet, kind};
use super::{Bus, Host, Order, todo};
use crate::redis::request::Command;
use crate::trace::{ConnId, Fact, Level, NodeId};

/// How long a node stays blacklisted after CLUSTER FORGET. redis: CLUSTER_BLACKLIST_TTL @7.0.15
pub const BLACKLIST_TTL_MS: u64 = 60_000;

/// Indices into `Bus::bytes`.
pub const SENT: usize = 0;
pub const RECEIVED: usize = 1;

/// The purpose of a bus connection, packed into the connection's numeric tag.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkTag {
    /// The outbound link to the node in this row.
    Out(RowIdx),
    /// An inbound link from the node in this row.
    In(RowIdx),
    /// An inbound link from an unknown node.
    Stranger,
}

impl LinkTag {
    const OUT: u32 = 0x8000_0000;
    const IN: u32 = 0x4000_0000;
    pub const STRANGER: u32 = 0x2000_0000;

    pub fn pack(self) -> u32 {
        match self {
            LinkTag::Out(r) => LinkTag::OUT | u32::from(r),
            LinkTag::In(r) => LinkTag::IN | u32::from(r),
            LinkTag::Stranger => LinkTag::STRANGER,
        }
    }
    /// Decodes the tag of a connection. Returns `None` if the connection does not belong to the
    /// cluster bus.
    pub fn unpack(tag: u32) -> Option<LinkTag> {
        match tag & 0xE000_0000 {
            LinkTag::OUT => Some(LinkTag::Out(tag as u16)),
            LinkTag::IN => Some(LinkTag::In(tag as u16)),
            LinkTag::STRANGER => Some(LinkTag::Stranger),
            _ => None,
        }
    }
}

impl Bus {
    // ---- my own links ---------------------------------------------------------------------------

    /// Opens an outbound link to the node. Packets can be queued on it immediately.
    ///
    /// redis: clusterNodeCronHandleReconnect @7.0.15
    #[inline]
    pub(super) fn open_link(&mut self, cx: &mut Cx<'_>, r: RowIdx) {
        let e = cx.names.endpoint_of(self.row(r).endpoint);
        let Some(ip) = e.ip else { return };
        let conn = cx.connect(Addr { ip, port: e.cport }, LinkTag::Out(r).pack());
        self.set_link(r, conn);
        self.nodes.plain_row_mut(r).link_ctime = cx.now.ms();
    }

    /// redis: clusterLinkConnectHandler @7.0.15
    pub fn link_connected(&mut self, cx: &mut Cx<'_>, host: &Host, r: RowIdx) {
        let pinged = self.nodes.heartbeat(r).ping_sent;
        self.row_mut(r).link_up = true;
        let meet = self.row(r).is(flag::MEET);
        let id = self.row(r).id;
        let endpoint = self.row(r).endpoint;
        // A reconnection never resets the failure timer of a ping that is still unanswered.
        self.send_ping(cx, host, r, if meet { kind::MEET } else { kind::PING });
        if pinged != 0 {
            self.nodes.set_heartbeat(r, pinged, self.pong_received(r));
        }
        if cx.rules.cluster.meet_retry == MeetRetry::Once {
            self.set_flags(r, 0, flag::MEET);
        }
        let e = cx.names.endpoint_of(endpoint);
        cx.note(Level::Debug, || Fact::LinkConnected {
            node: id,
            ip: e.ip.unwrap_or(Ipv4Addr::UNSPECIFIED),
            cport: e.cport,
        });
    }

    /// redis: clusterLinkConnectHandler, the error branch @7.0.15: `ping_sent` is not touched.
    #[inline]
    pub fn link_failed(&mut self, cx: &mut Cx<'_>, r: RowIdx, conn: ConnId) {
        // The node may have abandoned the connection in the meantime.
        if self.row(r).link != conn {
            return;
        }
        self.set_link(r, ConnId::NONE);
        let node = self.row(r).id;
        let Endpoint { ip, cport, .. } = cx.names.endpoint_of(self.row(r).endpoint);
        cx.note(Level::Debug, || Fact::LinkRefused {
            node,
            ip: ip.unwrap_or(Ipv4Addr::UNSPECIFIED),
            cport,
        });
    }

    /// Handles a link that the other side closed.
    /// redis: handleLinkIOError @7.0.15
    pub fn link_closed(&mut self, cx: &mut Cx<'_>, tag: LinkTag) {
        let (LinkTag::Out(r) | LinkTag::In(r)) = tag else { return };
        match tag {
            LinkTag::Out(_) => self.set_link(r, ConnId::NONE),
            _ => self.set_inbound(cx, r, ConnId::NONE),
        }
        let node = self.row(r).id;
        cx.note(Level::Debug, || Fact::LinkLost { node });
    }

    /// Closes the outbound link to the node. The cron will open a new one. redis:
    /// freeClusterLink @7.0.15
    pub(super) fn free_link(&mut self, cx: &mut Cx<'_>, r: RowIdx) {
        let link = self.row(r).link;
        if link.is_some() {
            cx.close(link);
            self.set_link(r, ConnId::NONE);
        }
    }

    /// Records the node's inbound connection, or `NONE` if it was closed.
    fn set_inbound(&mut self, cx: &Cx<'_>, r: RowIdx, conn: ConnId) {
        let mut row = self.row_mut(r);
        row.inbound = conn;
        row.inbound_ctime = cx.now.ms();
    }

    /// Binds an inbound link to the node that opened it, and closes that node's previous inbound
    /// link, if any.
    ///
    /// redis: setClusterNodeToInboundClusterLink @7.0.15
    pub(super) fn bind_inbound(&mut self, cx: &mut Cx<'_>, r: RowIdx, conn: ConnId) {
        let old = self.row(r).inbound;
        if old.is_some() && old != conn {
            cx.close(old);
        }
        self.set_inbound(cx, r, conn);
        cx.tag(conn, LinkTag::In(r).pack());
    }

    // ---- sending --------------------------------------------------------------------------------

    /// redis: clusterSendMessage @7.0.15
    #[inline(always)] // on the hot path of `send_ping_on`
    pub(super) fn post(&mut self, cx: &mut Cx<'_>, conn: ConnId, to: NodeId, packet: Box<Packet>) {
        self.stats_sent[usize::from(packet.kind)] += 1;
        if cx.rules.texts.counts_bytes {
            self.count_bytes(SENT, &packet);
        }
        cx.note(Level::Packet, || Fact::PacketSent {
            to,
            kind: packet.kind,
            len: packet.wire_len(),
        });
        cx.send(conn, Message::Bus(packet));
    }

    /// Adds the packet's length to the byte counters shown in CLUSTER INFO.
    pub(super) fn count_bytes(&mut self, way: usize, packet: &Packet) {
        let [all, published] = &mut self.bytes[way];
        *all += u64::from(packet.wire_len());
        if matches!(packet.body, Body::Publish(_)) {
            *published += u64::from(packet.wire_len());
        }
    }

    /// Sends the same packet on every outbound link, except to nodes in handshake. The packet must
    /// not contain gossip, which differs for each receiver.
    /// redis: clusterBroadcastMessage @7.0.15
    pub(super) fn broadcast(&mut self, cx: &mut Cx<'_>, packet: &Packet) {
        for i in 0..self.nodes.len() {
            self.send_copy(cx, self.nodes.order()[i], packet);
        }
    }

    fn send_copy(&mut self, cx: &mut Cx<'_>, r: RowIdx, packet: &Packet) {
        let row = self.row(r);
        if row.link.is_some() && !row.is(flag::MYSELF | flag::HANDSHAKE) {
            let link = row.link;
            let id = row.id;
            self.post(cx, link, id, Box::new(packet.clone()));
        }
    }

    /// Forwards a client's PUBLISH to all nodes, or its SPUBLISH to this node's shard.
    ///
    /// redis: clusterPropagatePublish @7.0.15
    pub fn publish(&mut self, cx: &mut Cx<'_>, host: &Host, words: &Command, shard: bool) {
        let kind = if shard { kind::PUBLISHSHARD } else { kind::PUBLISH };
        let packet = self.packet(cx, host, kind, Body::Publish(words.clone()));
        if !shard {
            return self.broadcast(cx, &packet);
        }
        let master = self.my_master_or_me();
        for r in std::iter::once(master).chain(self.replicas_as_attached(master)) {
            self.send_copy(cx, r, &packet);
        }
    }

    /// Implements DEBUG CLUSTERLINK KILL: closes the outbound link to the node, the inbound link
    /// from it, or both.
    ///
    /// redis: freeClusterLink @7.0.15
    pub fn cut_links(&mut self, cx: &mut Cx<'_>, r: RowIdx, (to, from): (bool, bool)) {
        if to {
            self.free_link(cx, r);
        }
        let inbound = self.row(r).inbound;
        if from && inbound.is_some() {
            cx.close(inbound);
            self.set_inbound(cx, r, ConnId::NONE);
        }
    }

    // ---- membership -----------------------------------------------------------------------------

    /// Executes a valid CLUSTER MEET. Does nothing if a handshake with this address is already
    /// running.
    ///
    /// redis: clusterStartHandshake @7.0.15
    pub fn start_handshake(&mut self, cx: &mut Cx<'_>, ip: Ipv4Addr, port: u16, cport: u16) {
        let endpoint = cx.names.endpoint(Endpoint { ip: Some(ip), port, cport });
        if self.in_order().any(|n| n.in_handshake() && n.endpoint == endpoint) {
            return;
        }
        let r = self.add_handshake_node(cx, endpoint, flag::HANDSHAKE | flag::MEET);
        let node = self.row(r).id;
        cx.emit(Fact::HandshakeStarted { node, ip, port });
    }

    /// Adds a node under a random id, which the handshake replaces with its real one.
    pub(super) fn add_handshake_node(
        &mut self,
        cx: &mut Cx<'_>,
        endpoint: EndpointId,
        flags: u16,
    ) -> RowIdx {
        let name = NodeName::random(&mut self.rng_name);
        let id = cx.names.node(name);
        let r = self.add_row(id, name, flags, cx.now.ms());
        self.row_mut(r).endpoint = endpoint;
        r
    }

    /// Removes a node from the table, along with its slots, failure reports and links. Its replicas
    /// are left without a master.
    ///
    /// redis: clusterDelNode @7.0.15
    pub(super) fn delete_node(&mut self, cx: &mut Cx<'_>, r: RowIdx) {
        let id = self.row(r).id;
        self.importing_from.retain(|_, node| *node != id);
        self.migrating_to.retain(|_, node| *node != id);
        self.delete_slots_of(cx, r);
        self.nodes.reports.forget_reporter(r);
        let replicas: Vec<RowIdx> = self.replicas_of(r).collect();
        for s in replicas {
            self.row_mut(s).slaveof = NO_ROW;
        }
        self.detach_from_master(r);
        let link = self.row(r).link;
        let inbound = self.row(r).inbound;
        if link.is_some() {
            cx.close(link);
        }
        if inbound.is_some() {
            cx.close(inbound);
        }
        self.drop_row(r);
    }

    /// Executes a valid CLUSTER FORGET. redis: clusterCommand FORGET,
    /// clusterBlacklistAddNode @7.0.15
    pub fn forget(&mut self, cx: &mut Cx<'_>, r: RowIdx) {
        self.forget_until(cx, r, cx.now.ms() + BLACKLIST_TTL_MS);
    }

    /// The blacklisted nodes, each with the number of seconds until it can be added again.
    pub(super) fn forgotten(&self, host: &Host) -> impl Iterator<Item = (NodeId, u64)> {
        let left = |expire: u64| (expire / 1000).checked_sub(host.unixtime);
        self.blacklist.iter().filter_map(move |&(node, expire)| Some((node, left(expire)?)))
    }

    /// Applies a blacklist received from another node, forgetting every node on it except this node
    /// and its master.
    pub(super) fn learn_forgotten(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        forgotten: &[(NodeId, u64)],
    ) {
        for &(node, seconds) in forgotten {
            let known = self.find(node).filter(|&r| r != ME && self.me().slaveof != r);
            if let Some(r) = known {
                self.forget_until(cx, r, (host.unixtime + seconds) * 1000);
            }
        }
    }

    fn forget_until(&mut self, cx: &mut Cx<'_>, r: RowIdx, expire: u64) {
        let id = self.row(r).id;
        self.blacklist.retain(|&(n, _)| n != id);
        self.blacklist.push((id, expire));
        self.delete_node(cx, r);
        cx.emit(Fact::NodeForgotten { node: id });
        self.todo |= todo::UPDATE_STATE | todo::SAVE_CONFIG;
    }

    /// Whether the node with this id is blacklisted by CLUSTER FORGET.
    pub fn has_forgotten(&mut self, cx: &Cx<'_>, host: &Host, id: &[u8]) -> bool {
        let name = std::str::from_utf8(id).ok().and_then(NodeName::from_hex);
        name.and_then(|name| cx.names.find_node(name)).is_some_and(|id| self.blacklisted(host, id))
    }

    /// redis: clusterBlacklistExists @7.0.15
    pub(super) fn blacklisted(&mut self, host: &Host, id: NodeId) -> bool {
        self.blacklist.retain(|&(_, expire)| expire >= host.unixtime * 1000);
        self.blacklist.iter().any(|&(n, _)| n == id)
    }

    /// Returns the sender's address as announced in the packet.
    pub(super) fn announced(&self, cx: &mut Cx<'_>, p: &Packet) -> EndpointId {
        cx.names.endpoint(Endpoint {
            ip: Some(announced_ip(cx.names, p)),
            port: p.port,
            cport: p.cport,
        })
    }

    /// Updates a node's address from a packet, unless the packet arrived on the outbound link.
    /// Returns true if the address changed.
    ///
    /// redis: nodeUpdateAddressIfNeeded @7.0.15
    #[inline(always)] // for each ping
    pub(super) fn update_address(
        &mut self,
        cx: &mut Cx<'_>,
        r: RowIdx,
        conn: ConnId,
        p: &Packet,
    ) -> bool {
        let has_moved = self.row(r).link != conn && !self.has_known_address(cx.names, r, p);
        if has_moved {
            self.move_node(cx, r, p);
        }
        has_moved
    }

    #[cold]
    fn move_node(&mut self, cx: &mut Cx<'_>, r: RowIdx, p: &Packet) {
        let endpoint = self.announced(cx, p);
        self.row_mut(r).endpoint = endpoint;
        self.free_link(cx, r);
        self.set_flags(r, 0, flag::NOADDR);
        let node = self.row(r).id;
        let e = cx.names.endpoint_of(endpoint);
        let ip = e.ip.unwrap_or(Ipv4Addr::UNSPECIFIED);
        cx.emit(Fact::AddressUpdated { node, ip, port: e.port });
        if self.me().is(flag::SLAVE) && self.me().slaveof == r {
            self.orders.push(Order::Follow { ip, port: e.port });
        }
    }

    /// Returns whether the sender's address still matches the one in the node table.
    #[inline(always)] // for each ping
    pub(super) fn has_known_address(&self, names: &Registry, r: RowIdx, p: &Packet) -> bool {
        let known = names.endpoint_of(self.row(r).endpoint);
        known.ip == Some(announced_ip(names, p)) && (known.port, known.cport) == (p.port, p.cport)
    }

    /// Learns this node's own address from the local end of an incoming connection.
    #[inline]
    pub(super) fn learn_my_ip(&mut self, cx: &mut Cx<'_>, meet: bool) {
        let mine = cx.names.endpoint_of(self.me().endpoint);
        if self.announced.ip.is_some() || !(meet || mine.ip.is_none()) || mine.ip == Some(cx.ip) {
            return;
        }
        let ip = cx.ip;
        self.me_mut().endpoint = cx.names.endpoint(Endpoint { ip: Some(ip), ..mine });
        cx.emit(Fact::IpLearned { ip });
        self.todo |= todo::SAVE_CONFIG;
    }
}

/// Returns the packet's `myip`, falling back to the connection's peer address. redis:
/// nodeIp2String @7.0.15
///
/// deviates: Redis gets the peer address from the socket; the model looks up the host that owns the
/// node id.
#[inline]
fn announced_ip(names: &Registry, p: &Packet) -> Ipv4Addr {
    let peer = || names.owner(p.sender).map_or(Ipv4Addr::LOCALHOST, |h| names.host_ip(h));
    p.myip.unwrap_or_else(peer)
}
