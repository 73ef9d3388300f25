//! Handling of received packets. Follows `clusterProcessPacket`, with the checks in the same order.

use super::super::{Cx, rules::MeetRetry};
use super::links::{LinkTag, RECEIVED};
use super::node::{NO_ROW, RowIdx, flag};
use super::packet::{Body, Packet, kind};
use super::{Bus, Host, Order, todo};
use crate::trace::{ConnId, Fact, Level};

impl Bus {
    /// redis: clusterProcessPacket @7.0.15; the numbers are the steps of that function.
    #[inline]
    pub fn receive(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        conn: ConnId,
        tag: LinkTag,
        p: &Packet,
    ) {
        let now = cx.now.ms();
        let is_heartbeat = kind::is_heartbeat(p.kind);
        // 1. Packets are counted even if they are ignored below.
        self.stats_received[usize::from(p.kind)] += 1;
        if cx.rules.texts.counts_bytes {
            self.count_bytes(RECEIVED, p);
        }
        if u16::from(self.dropped_kind) == p.kind {
            return;
        }

        // 2. The sender is the node bound to the link or, if the link is unbound, the node named in
        //    the header.
        let bound = match tag {
            LinkTag::Out(r) | LinkTag::In(r) if !self.row(r).in_handshake() => Some(r),
            _ => None,
        };
        let sender = bound.or_else(|| self.find(p.sender));
        if let (Some(r), LinkTag::Stranger) = (sender, tag) {
            self.bind_inbound(cx, r, conn);
        }
        cx.note(Level::Packet, || Fact::PacketReceived {
            from: p.sender,
            kind: p.kind,
            len: p.wire_len(),
        });

        // 3. Process the header, whatever the packet type.
        if let Some(r) = sender {
            self.process_header(cx, r, p);
        }

        // 4. PING and MEET are answered before the rest of the packet is processed.
        if p.kind == kind::PING || p.kind == kind::MEET {
            self.learn_my_ip(cx, p.kind == kind::MEET);
            if sender.is_none() && p.kind == kind::MEET {
                let endpoint = self.announced(cx, p);
                self.add_handshake_node(cx, endpoint, flag::HANDSHAKE);
                self.todo |= todo::SAVE_CONFIG;
                self.process_gossip(cx, host, None, p);
            }
            if let Some(r) = sender.filter(|_| p.kind == kind::MEET) {
                self.reconnect_after_meet(cx, r, now);
            }
            // Sending a PONG does not start a ping timeout. `sender` is only needed for the trace,
            // and to exclude the sender from the gossip section.
            self.send_ping_on(cx, host, conn, sender, kind::PONG);
        }

        if is_heartbeat {
            self.process_heartbeat(cx, host, conn, tag, p, sender);
            return;
        }
        match &p.body {
            // 10. A FAIL message is accepted from any known node.
            Body::Fail(node) => match sender {
                Some(_) => self.receive_fail(cx, p.sender, *node),
                None => {
                    cx.emit(Fact::FailMessageUnknown { from: p.sender, node: *node });
                }
            },
            Body::Publish(words) if sender.is_some() => {
                let shard = p.kind == kind::PUBLISHSHARD;
                self.orders.push(Order::Publish { words: words.clone(), shard });
            }
            Body::Update { node, config_epoch, slots } if sender.is_some() => {
                self.receive_update(cx, *node, *config_epoch, *slots);
            }
            Body::Refusal { epoch, of_epoch } => {
                if let Some(r) = sender {
                    self.receive_refusal(cx, r, *epoch, *of_epoch);
                }
            }
            Body::Empty => {
                let Some(r) = sender else { return };
                match p.kind {
                    kind::AUTH_REQUEST => self.vote_if_allowed(cx, host, r, p),
                    kind::AUTH_ACK => self.receive_vote(cx, r, p),
                    kind::MFSTART => self.receive_mfstart(cx, host, conn, r),
                    _ => {}
                }
            }
            _ => {}
        }
    }

    /// Steps 9a to 9j of `clusterProcessPacket`. Updates the sender and other nodes from a PING,
    /// PONG or MEET.
    #[inline(always)] // on the hot path, with a single caller
    fn process_heartbeat(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        conn: ConnId,
        tag: LinkTag,
        p: &Packet,
        sender: Option<RowIdx>,
    ) {
        let now = cx.now.ms();
        if let Some(s) = sender.filter(|&s| self.row(s).is(flag::MEET)) {
            self.set_flags(s, 0, flag::MEET);
        }
        // a. On an outbound link, the packet may complete a handshake, or come from a different
        // node than expected.
        if let LinkTag::Out(link_row) = tag {
            if self.row(link_row).in_handshake() {
                if let Some(s) = sender {
                    let node = self.row(s).id;
                    cx.note(Level::Debug, || Fact::HandshakeKnown { node });
                    if self.update_address(cx, s, conn, p) {
                        self.todo |= todo::SAVE_CONFIG | todo::UPDATE_STATE;
                    }
                    self.delete_node(cx, link_row);
                    return;
                }
                let old = self.row(link_row).id;
                self.rename_row(link_row, p.sender, cx.names.node_name(p.sender));
                cx.note(Level::Debug, || Fact::Renamed { from: old, to: p.sender });
                cx.note(Level::Debug, || Fact::HandshakeDone { node: p.sender });
                self.set_flags(link_row, p.flags & (flag::MASTER | flag::SLAVE), flag::HANDSHAKE);
                self.todo |= todo::SAVE_CONFIG;
            } else if self.row(link_row).id != p.sender {
                let row = self.row(link_row);
                let node = row.id;
                let age = now.saturating_sub(row.ctime);
                let flags = row.flags;
                cx.note(Level::Debug, || Fact::WrongNode { node, age_ms: age, flags });
                self.set_flags(link_row, flag::NOADDR, 0);
                self.row_mut(link_row).endpoint = super::super::registry::EndpointId::NOWHERE;
                self.free_link(cx, link_row);
                self.todo |= todo::SAVE_CONFIG;
                if cx.rules.cluster.noaddr_is_fail && !self.row(link_row).failed() {
                    let because = cx.emit(Fact::NodeReplaced { node, by: p.sender });
                    self.declare_fail(cx, host, link_row, because);
                    self.todo |= todo::UPDATE_STATE;
                }
                return;
            }
        }
        if let Some(s) = sender {
            // b. Copy the sender's NOFAILOVER flag.
            self.set_flags(s, p.flags & flag::NOFAILOVER, flag::NOFAILOVER & !p.flags);
            // c. Update the sender's address.
            if p.kind == kind::PING
                && !self.row(s).in_handshake()
                && self.update_address(cx, s, conn, p)
            {
                self.todo |= todo::SAVE_CONFIG | todo::UPDATE_STATE;
            }
        }
        // d. A PONG on a link that this node opened proves that the other node is alive.
        if let (LinkTag::Out(r), kind::PONG) = (tag, p.kind) {
            self.nodes.set_heartbeat(r, 0, now);
            self.clear_failure(cx, r, now);
        }
        let Some(s) = sender else { return };
        // e. Update the sender's role.
        let was_replica = self.row(s).is(flag::SLAVE);
        if !p.slaveof.is_some() {
            self.set_node_as_master(cx, s);
        } else if !self.update_replica(cx, s, p) {
            return;
        }
        // f. Check whether the slots claimed for the sender or its master differ from the local
        // table.
        let claimant = if self.row(s).is_master() { s } else { self.row(s).slaveof };
        let dirty = claimant != NO_ROW && self.row(claimant).slots != p.slots;
        // g. Apply a master's slot claim.
        let rules = &cx.rules.cluster;
        let succeeds = was_replica && (rules.setslot_replicated || rules.replaces_empty_master);
        if (dirty || succeeds) && self.row(s).is_master() {
            self.update_slots_with(cx, host, s, p.config_epoch, p.slots);
        }
        // h. If any claimed slot has a newer owner, tell the sender.
        if dirty {
            self.correct_claim(cx, host, s, p);
        }
        // i. Resolve a config epoch collision between two masters.
        if self.me().is_master()
            && self.row(s).is_master()
            && p.config_epoch == self.me().config_epoch
        {
            self.resolve_collision(cx, s);
        }
        // j. Process the gossip section and the extensions.
        self.process_gossip(cx, host, Some(s), p);
        if self.row(s).rare().hostname != p.hostname {
            self.row_mut(s).rare_mut().hostname = p.hostname.clone();
            let node = self.row(s).id;
            let hostname = p.hostname.clone().unwrap_or_default();
            cx.note(Level::Debug, || Fact::HostnameUpdated { node, hostname });
        }
        if tag == LinkTag::Stranger || !p.slaveof.is_some() {
            // A replica's shard id is only accepted from the first packet on its link. After that
            // it is derived from its master.
            self.learn_shard(s, p.shard);
        }
        if !p.forgotten.is_empty() && cx.rules.cluster.forget_gossiped {
            self.learn_forgotten(cx, host, &p.forgotten);
        }
    }

    /// Closes the outbound link to a known node that has sent MEET again, to force a reconnect. The
    /// node did not recognise the old link.
    fn reconnect_after_meet(&mut self, cx: &mut Cx<'_>, r: RowIdx, now: u64) {
        let row = self.row(r);
        let is_late = now.saturating_sub(row.ctime) > self.handshake_timeout();
        if cx.rules.cluster.meet_retry == MeetRetry::Again && row.link.is_some() && is_late {
            self.free_link(cx, r);
        }
    }
}
