//! The table's side of [parked links](crate::redis::bus::parking).

use super::{NodeSet, NodeTable};
use crate::redis::bus::node::{Flags, Node};

#[derive(Clone, Debug, Default)]
pub(in crate::redis::bus) struct ParkedNodes {
    /// Their rows have no link, and the cron does not open one.
    pub all: NodeSet,
    /// Those whose attempt is under way, so that they count as having a link.
    pub connecting: NodeSet,
}

impl NodeTable {
    /// Returns whether there is an outbound link, even one that is still connecting.
    pub(crate) fn has_link(&self, node: Node) -> bool {
        self.summary(node).has_link || self.parked.connecting.contains(node)
    }

    /// Returns whether the cron can do nothing more about a node's silence.
    pub(super) fn is_given_up(&self, node: Node) -> bool {
        self.parked.all.contains(node)
            && self.summary(node).is(Flags::FAILING)
            && self.heartbeat(node).ping_sent.is_some()
    }
}
