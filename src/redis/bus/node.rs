//! One node's view of another, like `clusterNode` in Redis. Each view is a row of the observer's
//! [table](super::table).

use std::sync::Arc;

use super::super::registry::{ClaimId, EndpointId};
use crate::trace::{ConnId, FactId, NodeId};

/// Index of a node in one observer's table. Row 0 is the observer itself.
pub type RowIdx = u16;
pub const NO_ROW: RowIdx = RowIdx::MAX;
pub const ME: RowIdx = 0;

/// Node flags, with their bit values on the wire. redis: cluster.h CLUSTER_NODE_* @7.0.15
pub mod flag {
    pub const MASTER: u16 = 1;
    pub const SLAVE: u16 = 2;
    pub const PFAIL: u16 = 4;
    pub const FAIL: u16 = 8;
    pub const MYSELF: u16 = 16;
    pub const HANDSHAKE: u16 = 32;
    pub const NOADDR: u16 = 64;
    pub const MEET: u16 = 128;
    pub const MIGRATE_TO: u16 = 256;
    pub const NOFAILOVER: u16 = 512;
    /// Only used in packets. The sender has marked its master as FAIL. See
    /// [`Row::master_failed`](super::Row).
    pub const MASTER_FAILED: u16 = 1 << 13;

    /// The flags of nodes that are not known to work.
    pub const UNHEALTHY: u16 = HANDSHAKE | MEET | PFAIL | FAIL;

    /// The flags and their names in CLUSTER NODES, in the order in which they are printed.
    pub const NAMES: [(u16, &str); 8] = {
        let bits = [MYSELF, MASTER, SLAVE, PFAIL, FAIL, HANDSHAKE, NOADDR, NOFAILOVER];
        let mut all = [(0, ""); 8];
        let mut i = 0;
        while i < all.len() {
            all[i] = (bits[i], crate::text::NodeFlags::NAMES[i]);
            i += 1;
        }
        all
    };
}

/// A node's heartbeat timestamps, in ms on the observer's clock, or 0 for never. redis: cluster.h
/// clusterNode @7.0.15
#[derive(Clone, Copy, Debug, Default)]
pub struct Heartbeat {
    /// When the unanswered ping was sent, or 0 if there is none.
    pub ping_sent: u64,
    /// When the last PONG arrived here or, according to gossip, at another node.
    pub pong_received: u64,
}

impl Heartbeat {
    /// Advances the last PONG time if gossip has a later one, in seconds.
    #[inline]
    pub(super) fn with_gossip(self, second: Option<u32>) -> Heartbeat {
        let pong_received = self.pong_received.max(u64::from(second.unwrap_or(0)) * 1000);
        Heartbeat { pong_received, ..self }
    }
    /// Returns the time of the last PONG in seconds, as gossip reports it.
    pub(super) fn second(self) -> u32 {
        (self.pong_received / 1000) as u32
    }
    /// The time of the unanswered ping or, if there is none, of the last PONG.
    pub fn last_sign(self) -> u64 {
        if self.ping_sent != 0 { self.ping_sent } else { self.pong_received }
    }
}

/// An observer's view of one node. redis: cluster.h clusterNode @7.0.15
///
/// Rarely needed fields are in [`Rare`], and the fields used by heartbeats come first. A cluster
/// has a row for every pair of nodes, so a test in `tests/world/engine.rs` caps the size of this
/// struct.
#[derive(Clone, Debug, Default)]
#[repr(C)]
pub struct Row {
    /// When the last packet from the node arrived, in ms.
    pub data_received: u64,
    pub config_epoch: u64,
    pub repl_offset: i64,
    pub(super) rare: Option<Box<Rare>>,
    pub id: NodeId,
    pub endpoint: EndpointId,
    /// The outbound link to the node, if one has been opened. It may not be connected yet.
    pub link: ConnId,
    pub slots: ClaimId,
    /// The row of the node's master. `NO_ROW` if the node is a master, or if its master is unknown.
    pub slaveof: RowIdx,
    pub numslots: u16,
    pub flags: u16,
    pub link_up: bool,
    /// Whether the node has marked its own master as FAIL. Stays set until the process restarts,
    /// even if the node switches to another master.
    ///
    /// valkey: cluster_legacy.h CLUSTER_NODE_MY_PRIMARY_FAIL @9.1.0
    pub master_failed: bool,
    /// The inbound connection from the node, if any.
    pub inbound: ConnId,
    /// A sequence number that orders a master's replicas by when they were attached.
    pub attached: u32,
    pub ctime: u64,
    pub link_ctime: u64,
    /// When `inbound` last changed, in ms.
    pub inbound_ctime: u64,
}

/// Row fields that are rarely needed, for example only after a failure or a vote. Allocated on
/// first write. Times are in ms, or 0 for never.
#[derive(Clone, Debug, PartialEq)]
pub struct Rare {
    pub fail_time: u64,
    pub voted_time: u64,
    pub orphaned_time: u64,
    /// When the node was last sent an extra MEET because it had not opened an inbound link.
    pub meet_sent: u64,
    pub hostname: Option<Arc<str>>,
    /// The trace event that marked the node PFAIL or FAIL.
    pub because: FactId,
}

impl Rare {
    const NOTHING: Rare = Rare {
        fail_time: 0,
        voted_time: 0,
        orphaned_time: 0,
        meet_sent: 0,
        hostname: None,
        because: FactId::NONE,
    };
}

impl Row {
    /// Creates a row without an id. `now` is in ms.
    pub(super) fn new(now: u64) -> Row {
        Row {
            id: NodeId::NONE,
            link: ConnId::NONE,
            inbound: ConnId::NONE,
            slaveof: NO_ROW,
            ctime: now,
            ..Row::default()
        }
    }
    pub fn is(&self, flags: u16) -> bool {
        self.flags & flags != 0
    }
    pub fn is_master(&self) -> bool {
        self.is(flag::MASTER)
    }
    /// Returns whether the node can vote, which requires it to be a master with slots.
    pub fn may_vote(&self) -> bool {
        self.is_master() && self.numslots > 0
    }
    pub fn in_handshake(&self) -> bool {
        self.is(flag::HANDSHAKE)
    }
    pub fn timed_out(&self) -> bool {
        self.is(flag::PFAIL)
    }
    pub fn failed(&self) -> bool {
        self.is(flag::FAIL)
    }
    pub fn rare(&self) -> &Rare {
        static NOTHING: Rare = Rare::NOTHING;
        self.rare.as_deref().unwrap_or(&NOTHING)
    }
    pub fn rare_mut(&mut self) -> &mut Rare {
        self.rare.get_or_insert_with(|| Box::new(Rare::NOTHING))
    }
}
