//! Handling of received packets. Follows `clusterProcessPacket`, with the checks in the same order.

use std::ops::ControlFlow;

use super::node::{Flags, Heartbeat, Node};
use super::packet::{Body, Kind, MessageFlags, Packet};
use super::{Bus, Host, Order, Todo, links::LinkTag, time::Mstime};
use crate::redis::rules::{Demotion, MeetRetry, SubReplica};
use crate::redis::{Cx, registry::EndpointId};
use crate::trace::{ConnId, Fact, Level};

/// The link on which a packet has arrived.
#[derive(Clone, Copy, Debug)]
pub struct Link {
    pub conn: ConnId,
    pub tag: LinkTag,
}

impl Bus {
    /// redis: clusterProcessPacket @7.0.15
    pub fn receive(&mut self, cx: &mut Cx<'_>, host: &Host, link: Link, packet: &Packet) {
        // Packets are counted even if they are ignored.
        self.received.count(packet);
        if self.dropped_kind == Some(packet.kind) {
            if self.closes_link_on_drop {
                cx.close(link.conn);
                self.link_closed(cx, link.tag);
            }
            return;
        }

        let sender = self.identify_sender(cx, link, packet);
        cx.note(Level::Packet, || Fact::PacketReceived {
            from: packet.sender,
            kind: packet.kind.number(),
            len: packet.wire_len(),
        });
        if let Some(sender) = sender {
            self.process_header(cx, sender, packet);
        }

        if matches!(packet.kind, Kind::Ping | Kind::Meet) {
            self.answer_ping(cx, host, link, sender, packet);
        }
        if packet.kind.is_heartbeat() {
            self.process_heartbeat(cx, host, link, sender, packet);
            return;
        }

        // All other packets are only accepted from known nodes.
        let Some(sender) = sender else {
            if let Body::Fail(node) = packet.body {
                cx.emit(Fact::FailMessageUnknown { from: packet.sender, node });
            }
            return;
        };
        match (packet.kind, &packet.body) {
            (Kind::Fail, &Body::Fail(node)) => self.receive_fail(cx, packet.sender, node),
            (Kind::Publish | Kind::PublishShard, Body::Publish(words)) => {
                let shard = packet.kind == Kind::PublishShard;
                self.orders.push(Order::Publish { words: words.clone(), shard });
            }
            (Kind::AuthRequest, _) => self.vote_if_allowed(cx, host, sender, packet),
            (Kind::AuthAck, _) => self.receive_vote(cx, sender, packet),
            (Kind::AuthNack, &Body::Refusal { epoch, of_epoch }) => {
                self.receive_refusal(cx, sender, epoch, of_epoch);
            }
            (Kind::MfStart, _) => self.receive_mfstart(cx, host, link.conn, sender),
            (Kind::Update, &Body::Update { node, config_epoch, slots }) => {
                self.receive_update(cx, node, config_epoch, slots);
            }
            _ => {}
        }
    }

    /// Returns the node that the link belongs to or else the one that the header names, if known.
    ///
    /// redis: getNodeFromLinkAndMsg @7.0.15
    fn identify_sender(&mut self, cx: &mut Cx<'_>, link: Link, packet: &Packet) -> Option<Node> {
        if let LinkTag::Out(node) | LinkTag::In(node) = link.tag
            && !self.row(node).in_handshake()
        {
            return Some(node);
        }
        let sender = self.find(packet.sender)?;
        if link.tag == LinkTag::Stranger {
            self.bind_inbound(cx, sender, link.conn);
        }
        Some(sender)
    }

    /// Learns what every type of packet tells: that the sender lives, its epochs and its offset.
    fn process_header(&mut self, cx: &mut Cx<'_>, sender: Node, packet: &Packet) {
        let mut row = self.nodes.update(sender);
        row.data_received = Some(cx.now.into());
        row.master_failed = packet.flags.contains(Flags::MASTER_FAILED);
        if row.in_handshake() {
            return;
        }
        row.repl_offset = packet.offset;
        drop(row);

        self.current_epoch = self.current_epoch.max(packet.current_epoch);
        // A replica announces the epoch of its master. With `Demotion::Old`, a demoted master still
        // owns its slots, so its row must keep its own epoch.
        let is_from_master = packet.slaveof.is_none();
        let rules = &cx.rules.cluster;
        let takes_epoch =
            is_from_master || rules.heeds_replica_claims && rules.demotion != Demotion::Old;
        if takes_epoch && packet.config_epoch > self.row(sender).config_epoch {
            self.row_mut(sender).config_epoch = packet.config_epoch;
            self.todo |= Todo::SAVE_CONFIG | Todo::FSYNC_CONFIG;
            if is_from_master {
                self.check_rival_epoch(cx, packet.config_epoch);
            }
        }

        // In a manual failover, the master tells its final offset once it has paused writes.
        if self.manual.is_running()
            && self.my_master() == Some(sender)
            && packet.mflags.contains(MessageFlags::PAUSED)
            && self.manual.master_offset.is_none()
        {
            self.manual.master_offset = Some(packet.offset);
            self.todo |= Todo::HANDLE_MANUALFAILOVER;
            cx.emit(Fact::ManualOffset { offset: packet.offset });
        }
    }

    /// Replies to PING or MEET with a PONG, before the rest of the packet is processed.
    fn answer_ping(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        link: Link,
        sender: Option<Node>,
        packet: &Packet,
    ) {
        self.learn_my_ip(cx, packet.kind);
        if packet.kind == Kind::Meet {
            match sender {
                Some(sender) => self.reconnect_after_meet(cx, sender),
                None => {
                    let endpoint = self.endpoint_of_sender(cx, packet);
                    self.add_handshake_node(cx, endpoint, Flags::HANDSHAKE);
                    self.todo |= Todo::SAVE_CONFIG;
                    self.process_gossip(cx, host, None, packet.gossip());
                }
            }
        }
        self.send_ping_on(cx, host, link.conn, sender, Kind::Pong);
    }

    /// Closes the outbound link to a known node that has sent MEET again, to force a reconnect. The
    /// node did not recognise the old link.
    fn reconnect_after_meet(&mut self, cx: &mut Cx<'_>, node: Node) {
        let age = Mstime::from(cx.now).since(self.row(node).created);
        if cx.rules.cluster.meet_retry == MeetRetry::Again && age > self.handshake_timeout() {
            self.free_link(cx, node);
        }
    }

    /// Updates the sender and other nodes from a PING, PONG or MEET.
    fn process_heartbeat(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        link: Link,
        sender: Option<Node>,
        packet: &Packet,
    ) {
        if let Some(sender) = sender
            && self.row(sender).is(Flags::MEET)
        {
            self.row_mut(sender).flags.remove(Flags::MEET);
        }

        // An outbound link may have reached another node than it was opened for.
        if let LinkTag::Out(node) = link.tag {
            if self.row(node).in_handshake() {
                if let Some(sender) = sender {
                    self.drop_handshake_with_known_node(cx, node, sender, link, packet);
                    return;
                }
                self.complete_handshake(cx, node, packet);
            } else if self.id(node) != packet.sender {
                self.forget_address(cx, host, node, packet);
                return;
            }
        }

        if let Some(sender) = sender {
            let no_failover = packet.flags.contains(Flags::NOFAILOVER);
            if self.row(sender).is(Flags::NOFAILOVER) != no_failover {
                self.row_mut(sender).flags.set(Flags::NOFAILOVER, no_failover);
            }
            if packet.kind == Kind::Ping && !self.row(sender).in_handshake() {
                self.update_address_if_needed(cx, sender, link.conn, packet);
            }
        }

        // Only a PONG on a link that this node has opened answers its ping.
        if let LinkTag::Out(node) = link.tag
            && packet.kind == Kind::Pong
        {
            let heartbeat = Heartbeat { ping_sent: None, pong_received: Some(cx.now.into()) };
            self.nodes.set_heartbeat(node, heartbeat);
            self.clear_failure_if_needed(cx, node);
        }

        let Some(sender) = sender else { return };
        if self.update_role_and_slots(cx, host, sender, packet).is_break() {
            return;
        }
        if self.me().is_master()
            && self.row(sender).is_master()
            && packet.config_epoch == self.me().config_epoch
        {
            self.resolve_epoch_collision(cx, sender);
        }
        self.process_gossip(cx, host, Some(sender), packet.gossip());
        self.process_extensions(cx, host, link, sender, packet);
    }

    fn drop_handshake_with_known_node(
        &mut self,
        cx: &mut Cx<'_>,
        handshake: Node,
        known: Node,
        link: Link,
        packet: &Packet,
    ) {
        cx.note(Level::Debug, || Fact::HandshakeKnown { node: self.id(known) });
        self.update_address_if_needed(cx, known, link.conn, packet);
        self.delete_node(cx, handshake);
    }

    /// Replaces the node's random id with its real one.
    fn complete_handshake(&mut self, cx: &mut Cx<'_>, node: Node, packet: &Packet) {
        let random_id = self.id(node);
        self.nodes.rename(node, packet.sender, cx.names.node_name(packet.sender));
        cx.note(Level::Debug, || Fact::Renamed { from: random_id, to: packet.sender });
        cx.note(Level::Debug, || Fact::HandshakeDone { node: packet.sender });
        let role = packet.flags & (Flags::MASTER | Flags::SLAVE);
        self.change_flags(node, role, Flags::HANDSHAKE);
        self.todo |= Todo::SAVE_CONFIG;
    }

    /// Marks a node as NOADDR, because the sender of the packet has answered at its address.
    fn forget_address(&mut self, cx: &mut Cx<'_>, host: &Host, node: Node, packet: &Packet) {
        let row = self.row(node);
        let age_ms = Mstime::from(cx.now).since(row.created);
        cx.note(Level::Debug, || Fact::WrongNode { node: row.id, age_ms, flags: row.flags.bits() });
        self.row_mut(node).flags.insert(Flags::NOADDR);
        self.row_mut(node).endpoint = EndpointId::NOWHERE;
        self.free_link(cx, node);
        self.todo |= Todo::SAVE_CONFIG;
        if cx.rules.cluster.noaddr_is_fail && !self.row(node).failed() {
            let because = cx.emit(Fact::NodeReplaced { node: self.id(node), by: packet.sender });
            self.mark_fail(cx, node, because);
            self.broadcast_fail(cx, host, node);
            self.todo |= Todo::UPDATE_STATE;
        }
    }

    /// Breaks if the packet turns out to be stale.
    fn update_role_and_slots(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        sender: Node,
        packet: &Packet,
    ) -> ControlFlow<()> {
        let was_replica = self.row(sender).is_replica();
        match packet.slaveof {
            None => self.set_node_as_master(cx, sender),
            Some(master) => self.set_node_as_replica(cx, sender, master, packet.config_epoch)?,
        }

        // The slots in the header are those of the sender or of its master.
        let is_master = self.row(sender).is_master();
        let claimant = if is_master { Some(sender) } else { self.row(sender).slaveof };
        let dirty_slots = claimant.is_some_and(|node| self.row(node).slots != packet.slots);

        // Some versions also react to a promotion that moves no slot: the new master takes over
        // open slots, or replaces an empty master.
        let rules = &cx.rules.cluster;
        let was_promoted = was_replica && (rules.setslot_replicated || rules.replaces_empty_master);
        if is_master && (dirty_slots || was_promoted) {
            self.update_slots_with(cx, sender, packet.config_epoch, packet.slots, host.has_keys);
        }
        if dirty_slots && (is_master || rules.heeds_replica_claims) {
            self.correct_outdated_claim(cx, host, sender, packet);
        }
        if rules.sub_replica == SubReplica::Heartbeat {
            self.fix_sub_replica(cx);
        }
        ControlFlow::Continue(())
    }

    /// redis: clusterProcessPingExtensions @7.0.15
    fn process_extensions(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        link: Link,
        sender: Node,
        packet: &Packet,
    ) {
        if self.row(sender).rare().hostname != packet.hostname {
            self.row_mut(sender).rare_mut().hostname = packet.hostname.clone();
            cx.note(Level::Debug, || Fact::HostnameUpdated {
                node: self.id(sender),
                hostname: packet.hostname.clone().unwrap_or_default(),
            });
        }
        self.set_labels(cx, sender, &packet.labels);
        // A replica's shard id is only accepted from the first packet on its link. After that it
        // is derived from its master.
        if let Some(shard) = packet.shard
            && (link.tag == LinkTag::Stranger || packet.slaveof.is_none())
            && shard != self.shard(sender)
        {
            self.row_mut(sender).shard = Some(shard);
        }
        if cx.rules.cluster.forget_gossiped {
            self.learn_forgotten(cx, host, &packet.forgotten);
        }
    }
}
