//! Links that are refused in every run of the cron are parked: the world follows their attempts,
//! until the protocol needs such a link. This is not part of the protocol, and must never change a
//! result. See `world::parking`.

use super::links::LinkTag;
use super::{Bus, node::Node, time::Mstime};
use crate::redis::{Addr, Cx, rules::MeetRetry};
use crate::trace::ConnId;

/// What the world has to know about parked links.
#[derive(Clone, Copy, Debug)]
pub(crate) enum News {
    /// The cron has begun an attempt on each.
    Retried,
    Unparked(Node),
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Parking {
    pub news: Vec<News>,
    retried_at: Option<Mstime>,
}

impl Bus {
    /// Parks the link to a node, if all that the cron would do is to connect to `addr`. Returns
    /// whether it has.
    pub(crate) fn park(&mut self, cx: &Cx<'_>, node: Node, addr: Addr) -> bool {
        let row = self.row(node);
        let endpoint = cx.names.endpoint_of(row.endpoint);
        let is_there = endpoint.ip == Some(addr.ip) && endpoint.cport == addr.port;
        let is_retried = is_there && row.id.is_some() && row.link.is_none() && !row.in_handshake();
        is_retried && self.nodes.parked.all.insert(node)
    }

    /// Does for all parked links at once what the cron's first loop would do.
    pub(super) fn retry_parked_links(&mut self, cx: &mut Cx<'_>) {
        if self.nodes.parked.all.is_empty() {
            return;
        }
        // The gossip of a MEET in that loop depends on which links it has opened by then.
        let may_meet = cx.rules.cluster.meet_retry == MeetRetry::Again
            && self.nodes.unlinked().into_iter().any(|node| self.nodes.has_link(node));
        if may_meet {
            for node in self.nodes.parked.all.to_vec() {
                self.link_to(cx, node);
            }
            return;
        }
        self.nodes.parked.connecting = self.nodes.parked.all.clone();
        self.parking.retried_at = Some(cx.now.into());
        self.parking.news.push(News::Retried);
    }

    pub(crate) fn parked_link_failed(&mut self, node: Node) {
        self.nodes.parked.connecting.remove(node);
    }

    /// Returns the outbound link to a node, in order to use it.
    pub(super) fn link_to(&mut self, cx: &mut Cx<'_>, node: Node) -> Option<ConnId> {
        if self.nodes.parked.all.contains(node) {
            self.unpark(cx, node);
            self.parking.news.push(News::Unparked(node));
        }
        self.row(node).link
    }

    /// Makes the rows show all links.
    pub(crate) fn reveal_links(&mut self, cx: &mut Cx<'_>) {
        for node in self.nodes.parked.connecting.to_vec() {
            self.link_to(cx, node);
        }
    }

    /// Leaves the row as it would be if its link had never been parked.
    pub(crate) fn unpark(&mut self, cx: &mut Cx<'_>, node: Node) {
        let parked = &mut self.nodes.parked;
        parked.all.remove(node);
        if parked.connecting.contains(node) {
            parked.connecting.remove(node);
            let mut row = self.nodes.update(node);
            row.link = Some(cx.conns.take_for(cx.host, LinkTag::Out(node).pack()));
            row.link_created = self.parking.retried_at;
        }
    }
}
