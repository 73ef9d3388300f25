//! Sending heartbeats: PING, PONG and MEET.

use super::node::{Flags, Heartbeat, Node};
use super::packet::{Body, Kind};
use super::{Bus, Host, Todo};
use crate::redis::Cx;
use crate::trace::ConnId;

/// The receivers of a broadcast PONG. redis: CLUSTER_BROADCAST_* @7.0.15
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Receivers {
    All,
    /// This node's sibling replicas or, if it is a master, its own replicas.
    LocalReplicas,
}

impl Bus {
    /// Sends a heartbeat on the outbound link to the node, if there is one.
    pub(super) fn send_ping(&mut self, cx: &mut Cx<'_>, host: &Host, node: Node, kind: Kind) {
        if let Some(link) = self.link_to(cx, node) {
            self.send_ping_on(cx, host, link, Some(node), kind);
        }
    }

    /// Sends a heartbeat on the given link. A PING on an outbound link starts the failure timer.
    ///
    /// redis: clusterSendPing @7.0.15
    pub(super) fn send_ping_on(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        link: ConnId,
        receiver: Option<Node>,
        kind: Kind,
    ) {
        if let Some(node) = receiver
            && kind == Kind::Ping
            && self.row(node).link == Some(link)
        {
            let ping_sent = Some(cx.now.into());
            self.nodes.set_heartbeat(node, Heartbeat { ping_sent, ..self.nodes.heartbeat(node) });
        }
        let section = self.build_gossip(cx, receiver);
        let packet = self.build_packet(cx, host, kind, Body::Gossip(section));
        self.send_on(cx, link, receiver, packet);
    }

    /// redis: clusterBroadcastPong @7.0.15
    pub(super) fn broadcast_pong(&mut self, cx: &mut Cx<'_>, host: &Host, receivers: Receivers) {
        if receivers == Receivers::All {
            self.todo.remove(Todo::BROADCAST);
        }
        let my_master = self.my_master_or_me();
        for node in self.nodes.order().to_vec() {
            let row = self.row(node);
            if row.is(Flags::MYSELF | Flags::HANDSHAKE) {
                continue;
            }
            let is_local_replica = row.is_replica() && row.slaveof == Some(my_master);
            if receivers == Receivers::All || is_local_replica {
                self.send_ping(cx, host, node, Kind::Pong);
            }
        }
    }
}
