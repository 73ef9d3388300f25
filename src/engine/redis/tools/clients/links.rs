//! An application's connections and their outstanding replies.

use std::collections::VecDeque;

use super::lanes::LaneId;
use super::topology::Node;
use crate::base::{Bytes, NodeTime};
use crate::redis::request::Command;
use crate::redis::{Cx, Message};
use crate::trace::ConnId;

/// Identifies an entry of [`Links`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct LinkId(u32);

impl LinkId {
    /// Returns the tag with which the network reports the events of the link's connection.
    pub fn tag(self) -> u32 {
        self.0
    }
}

/// The request that a reply belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Expected {
    /// The command in this lane. If the lane's serial number has changed, the reply belongs to an
    /// earlier attempt and is ignored.
    Command { lane: LaneId, serial: u32 },
    /// ASKING or READONLY, whose reply is ignored.
    Nothing,
    /// CLUSTER SLOTS, or another question that refreshes the slot map.
    Map,
    /// SENTINEL REPLICAS.
    Replicas,
    /// ROLE, before a new connection is used.
    Role,
}

#[derive(Clone, Debug, Default)]
pub struct Link {
    pub node: Node,
    /// The node whose commands use it. That differs from `node` after an address has moved.
    pub pool: Node,
    pub conn: ConnId,
    pub up: bool,
    /// Whether multiple commands are pipelined on this connection. Only a shared connection can be
    /// reopened.
    pub shared: bool,
    /// Number of consecutive attempts to open this connection.
    pub attempts: u32,
    /// When this connection was lost, or when its loss last caused a refresh of the slot map.
    pub lost_at: Option<NodeTime>,
    pub expected: VecDeque<Expected>,
    /// The commands waiting for this connection to open.
    pub waiting: Vec<LaneId>,
}

impl Link {
    pub fn forget_failures(&mut self) {
        self.attempts = 0;
        self.lost_at = None;
    }
}

/// Commands and timers may outlive their link, so a removed link stays as a closed entry until a
/// new one takes its id.
#[derive(Clone, Debug, Default)]
pub struct Links {
    links: Vec<Link>,
    free: Vec<LinkId>,
    /// Indexed by node.
    pools: Vec<Pool>,
}

/// The connections to one node that a command can use.
#[derive(Clone, Debug, Default)]
struct Pool {
    idle: Vec<LinkId>,
    shared: Option<LinkId>,
}

impl Links {
    fn pool(&mut self, node: Node) -> &mut Pool {
        let i = usize::from(node);
        if self.pools.len() <= i {
            self.pools.resize_with(i + 1, Default::default);
        }
        &mut self.pools[i]
    }

    pub fn get(&self, link: LinkId) -> &Link {
        &self.links[link.0 as usize]
    }

    pub fn get_mut(&mut self, link: LinkId) -> &mut Link {
        &mut self.links[link.0 as usize]
    }

    /// Returns the link that an event of the network belongs to, unless it has given up `conn`.
    pub fn find(&self, conn: ConnId, tag: u32) -> Option<LinkId> {
        (self.links.get(tag as usize)?.conn == conn).then_some(LinkId(tag))
    }

    /// Returns whether the link is neither connected nor connecting.
    pub fn is_closed(&self, link: LinkId) -> bool {
        self.get(link).conn == ConnId::NONE
    }

    pub fn is_up(&self, link: LinkId) -> bool {
        self.get(link).up
    }

    pub fn shared(&self, node: Node) -> Option<LinkId> {
        self.pools.get(usize::from(node))?.shared
    }

    pub fn take_idle(&mut self, node: Node) -> Option<LinkId> {
        self.pool(node).idle.pop()
    }

    pub fn has_idle(&self, node: Node) -> bool {
        self.pools.get(usize::from(node)).is_some_and(|pool| !pool.idle.is_empty())
    }

    /// Returns the unused connections to a node, whichever pool has them.
    pub fn idle_to(&self, node: Node) -> Vec<LinkId> {
        let idle = self.pools.iter().flat_map(|pool| pool.idle.iter().copied());
        idle.filter(|&link| self.get(link).node == node).collect()
    }

    /// Returns the established connections to a node.
    pub fn open_to(&self, node: Node) -> Vec<LinkId> {
        let all = (0..self.links.len() as u32).map(LinkId);
        all.filter(|&link| self.is_up(link) && self.get(link).node == node).collect()
    }

    /// Makes a shared connection that of another node.
    pub fn move_shared(&mut self, link: LinkId, to: Node) {
        let from = std::mem::replace(&mut self.get_mut(link).pool, to);
        self.pool(from).shared = None;
        self.pool(to).shared = Some(link);
    }

    /// Lets the commands for each of two nodes use the connections of the other.
    pub fn swap_pools(&mut self, a: Node, b: Node) {
        self.pool(a.max(b));
        self.pools.swap(usize::from(a), usize::from(b));
        for link in &mut self.links {
            if link.pool == a {
                link.pool = b;
            } else if link.pool == b {
                link.pool = a;
            }
        }
    }

    /// Returns the node that an established connection of this pool leads to.
    pub fn peer_of_pool(&self, pool: Node) -> Option<Node> {
        self.links.iter().find(|link| link.up && link.pool == pool).map(|link| link.node)
    }

    /// Adds a connection that is about to be opened.
    pub fn add(&mut self, node: Node, shared: bool) -> LinkId {
        let fresh = Link { node, pool: node, conn: ConnId::NONE, shared, ..Link::default() };
        let link = self.free.pop().unwrap_or_else(|| {
            self.links.push(Link::default());
            LinkId(self.links.len() as u32 - 1)
        });
        *self.get_mut(link) = fresh;
        if shared {
            self.pool(node).shared = Some(link);
        }
        link
    }

    pub fn add_waiter(&mut self, link: LinkId, lane: LaneId) {
        self.get_mut(link).waiting.push(lane);
    }

    /// Puts a connection back into its pool, unless it is shared or closed.
    pub fn release(&mut self, link: LinkId) {
        let Link { pool, shared, up, .. } = *self.get(link);
        if !shared && up {
            self.pool(pool).idle.push(link);
        }
    }

    /// Removes a connection and returns it.
    pub fn remove(&mut self, link: LinkId) -> Link {
        let Link { node, shared, .. } = *self.get(link);
        let pool = self.pool(self.get(link).pool);
        pool.idle.retain(|&idle| idle != link);
        if pool.shared == Some(link) {
            pool.shared = None;
        }
        self.free.push(link);
        let closed = Link { node, pool: node, conn: ConnId::NONE, shared, ..Link::default() };
        std::mem::replace(self.get_mut(link), closed)
    }

    pub fn send_words(
        &mut self,
        cx: &mut Cx<'_>,
        link: LinkId,
        words: &[&str],
        expected: Expected,
    ) {
        let words: Command = words.iter().map(|&w| Bytes::from(w)).collect();
        self.send(cx, link, Message::Request(words), expected);
    }

    pub fn send(&mut self, cx: &mut Cx<'_>, link: LinkId, message: Message, expected: Expected) {
        let link = self.get_mut(link);
        link.expected.push_back(expected);
        cx.send(link.conn, message);
    }
}
