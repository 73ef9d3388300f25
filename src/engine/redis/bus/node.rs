//! One node's view of another, like `clusterNode` in Redis. Each view is a row of the observer's
//! [table](super::table).

use std::num::NonZeroU16;
use std::sync::Arc;

use super::{labels::Labels, time::Mstime};
use crate::redis::registry::{ClaimId, EndpointId};
use crate::redis_output::NodeFlags;
use crate::trace::{ConnId, FactId, NodeId};

/// Refers to a row of one observer's table, like a `clusterNode *`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Node(pub(super) NonZeroU16);

/// The observer itself, which is `myself` in Redis.
pub const ME: Node = Node(NonZeroU16::MIN);

impl Node {
    pub(super) fn at(index: usize) -> Node {
        Node(NonZeroU16::MIN.saturating_add(index as u16))
    }

    pub(super) fn index(self) -> usize {
        usize::from(self.0.get()) - 1
    }
}

bitflags::bitflags! {
    /// Node flags, with their values on the wire. redis: cluster.h CLUSTER_NODE_* @7.0.15
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub struct Flags: u16 {
        const MASTER = 1;
        const SLAVE = 2;
        const PFAIL = 4;
        const FAIL = 8;
        const MYSELF = 16;
        const HANDSHAKE = 32;
        const NOADDR = 64;
        const MEET = 128;
        const MIGRATE_TO = 256;
        const NOFAILOVER = 512;
        /// Only used in packets. See [`Row::master_failed`].
        const MASTER_FAILED = 1 << 13;
    }
}

impl Flags {
    pub const FAILING: Flags = Flags::PFAIL.union(Flags::FAIL);
    /// The flags of nodes that are not known to work.
    pub const UNHEALTHY: Flags = Flags::FAILING.union(Flags::HANDSHAKE).union(Flags::MEET);

    /// Returns the flags that CLUSTER NODES prints, in its order and with their names.
    pub(super) fn printed() -> impl Iterator<Item = (Flags, &'static str)> {
        let flags = [
            Flags::MYSELF,
            Flags::MASTER,
            Flags::SLAVE,
            Flags::PFAIL,
            Flags::FAIL,
            Flags::HANDSHAKE,
            Flags::NOADDR,
            Flags::NOFAILOVER,
        ];
        flags.into_iter().zip(NodeFlags::NAMES)
    }
}

/// When a node was last asked for a sign of life, and when it last gave one.
///
/// redis: cluster.h clusterNode @7.0.15
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Heartbeat {
    /// When the unanswered ping was sent.
    pub ping_sent: Option<Mstime>,
    /// When the last PONG arrived here or, according to gossip, at another node.
    pub pong_received: Option<Mstime>,
}

/// An observer's view of one node, apart from its [`Heartbeat`] and the failure reports about it.
///
/// redis: cluster.h clusterNode @7.0.15
#[derive(Clone, Debug)]
pub struct Row {
    pub id: NodeId,
    pub flags: Flags,
    pub endpoint: EndpointId,
    pub created: Mstime,
    /// When the last packet from the node arrived.
    pub data_received: Option<Mstime>,

    pub config_epoch: u64,
    /// The slot bitmap, interned: equal sets have equal ids, and `cx.names.slots` has the set.
    pub slots: ClaimId,
    pub numslots: u16,

    /// The node's master. `None` if the node is a master, or if its master is unknown.
    pub slaveof: Option<Node>,
    /// A sequence number that orders a master's replicas by when they were attached.
    pub attached: u32,
    pub repl_offset: i64,
    /// The shard id that the node has announced. See `Bus::shard`.
    pub shard: Option<NodeId>,
    /// Whether the node's latest packet says that it has marked its own master as FAIL. In the
    /// observer's own row, it stays set until the process restarts, even with another master.
    ///
    /// valkey: cluster_legacy.h CLUSTER_NODE_MY_PRIMARY_FAIL @9.1.0
    pub master_failed: bool,

    /// The outbound link to the node. Packets can be queued on it before it is connected.
    pub link: Option<ConnId>,
    pub link_up: bool,
    /// When the latest outbound link was opened, even if it has been closed since.
    pub link_created: Option<Mstime>,
    /// The link that the node has opened to the observer.
    pub inbound: Option<ConnId>,
    pub inbound_changed: Option<Mstime>,

    rare: Option<Box<Rare>>,
}

/// The fields of a row that most rows never need. A cluster has a row for every pair of nodes, so
/// these only take memory once they are set.
#[derive(Clone, Debug, PartialEq)]
pub struct Rare {
    pub fail_time: Option<Mstime>,
    /// When the observer last voted for one of the node's replicas.
    pub voted_time: Option<Mstime>,
    pub orphaned_time: Option<Mstime>,
    /// When the node was last sent an extra MEET because it had not opened an inbound link.
    pub meet_sent: Option<Mstime>,
    pub hostname: Option<Arc<str>>,
    pub labels: Option<Arc<Labels>>,
    /// The trace event that marked the node PFAIL or FAIL.
    pub because: FactId,
}

static UNSET: Rare = Rare {
    fail_time: None,
    voted_time: None,
    orphaned_time: None,
    meet_sent: None,
    hostname: None,
    labels: None,
    because: FactId::NONE,
};

impl Row {
    /// redis: createClusterNode @7.0.15
    pub(super) fn new(id: NodeId, flags: Flags, now: Mstime) -> Row {
        Row {
            id,
            flags,
            endpoint: EndpointId::NOWHERE,
            created: now,
            data_received: None,
            config_epoch: 0,
            slots: ClaimId::EMPTY,
            numslots: 0,
            slaveof: None,
            attached: 0,
            repl_offset: 0,
            shard: None,
            master_failed: false,
            link: None,
            link_up: false,
            link_created: None,
            inbound: None,
            inbound_changed: None,
            rare: None,
        }
    }

    /// Returns whether the node has any of these flags.
    pub fn is(&self, flags: Flags) -> bool {
        self.flags.intersects(flags)
    }

    pub fn is_master(&self) -> bool {
        self.is(Flags::MASTER)
    }

    pub fn is_replica(&self) -> bool {
        self.is(Flags::SLAVE)
    }

    /// Returns whether the node can vote, which requires it to be a master with slots.
    pub fn may_vote(&self) -> bool {
        self.is_master() && self.numslots > 0
    }

    pub fn in_handshake(&self) -> bool {
        self.is(Flags::HANDSHAKE)
    }

    /// redis: cluster.h nodeTimedOut @7.0.15
    pub fn timed_out(&self) -> bool {
        self.is(Flags::PFAIL)
    }

    /// redis: cluster.h nodeFailed @7.0.15
    pub fn failed(&self) -> bool {
        self.is(Flags::FAIL)
    }

    pub fn rare(&self) -> &Rare {
        self.rare.as_deref().unwrap_or(&UNSET)
    }

    pub fn rare_mut(&mut self) -> &mut Rare {
        self.rare.get_or_insert_with(|| Box::new(UNSET.clone()))
    }
}
