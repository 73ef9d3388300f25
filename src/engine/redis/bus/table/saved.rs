//! The node table as it was last saved to nodes.conf.
//!
//! A node that joins a thousand others saves its table once for each of them. So a save only
//! overwrites the rows that have changed, and the table becomes text only when the file is read.

use std::sync::Arc;

use super::NodeTable;
use super::set::NodeSet;
use crate::redis::bus::node::{Flags, Heartbeat, ME, Node};
use crate::redis::bus::nodes_conf::{NodeLine, NodesImage};
use crate::redis::registry::{ClaimId, EndpointId};
use crate::trace::NodeId;

/// The fields of a row that are stored in nodes.conf.
#[derive(Clone, Debug, PartialEq)]
struct SavedRow {
    id: NodeId,
    endpoint: EndpointId,
    hostname: Option<Arc<str>>,
    flags: Flags,
    slaveof: Option<Node>,
    connected: bool,
    slots: ClaimId,
    shard: Option<NodeId>,
    config_epoch: u64,
    heartbeat: Heartbeat,
}

impl SavedRow {
    fn line(&self, master: Option<&SavedRow>) -> NodeLine {
        let master = if self.flags.contains(Flags::SLAVE) { master } else { None };
        NodeLine {
            id: self.id,
            endpoint: self.endpoint,
            hostname: self.hostname.clone(),
            flags: self.flags,
            master: master.map(|master| master.id),
            heartbeat: self.heartbeat,
            // A replica has the config epoch of its master.
            config_epoch: master.unwrap_or(self).config_epoch,
            connected: self.connected,
            slots: self.slots,
            shard: self.shard,
        }
    }
}

/// A snapshot of the node table.
#[derive(Clone, Debug, Default)]
pub struct SavedTable {
    rows: Vec<SavedRow>,
    order: Vec<Node>,
    /// Everything in the file but the lines of the nodes.
    rest: NodesImage,
}

impl SavedTable {
    fn row(&self, node: Node) -> &SavedRow {
        &self.rows[node.index()]
    }

    fn line(&self, node: Node) -> NodeLine {
        let row = self.row(node);
        row.line(row.slaveof.map(|master| self.row(master)))
    }

    /// Returns the line of the node that saved this table.
    pub fn myself(&self) -> NodeLine {
        self.line(ME)
    }

    /// Returns the content of nodes.conf: all nodes that are not in a handshake, in table order.
    pub fn image(&self) -> NodesImage {
        let mut image = self.rest.clone();
        for &node in &self.order {
            if !self.row(node).flags.contains(Flags::HANDSHAKE) {
                image.nodes.push(self.line(node));
            }
        }
        image
    }
}

/// The latest snapshot, and what has changed since.
#[derive(Clone, Debug, Default)]
pub(super) struct Saver {
    latest: Arc<SavedTable>,
    changed_rows: NodeSet,
    has_order_changed: bool,
}

impl Saver {
    pub fn row_changed(&mut self, node: Node) {
        self.changed_rows.insert(node);
    }

    pub fn order_changed(&mut self) {
        self.has_order_changed = true;
    }
}

impl NodeTable {
    fn saved_row(&self, node: Node) -> SavedRow {
        let row = self.get(node);
        SavedRow {
            id: row.id,
            endpoint: row.endpoint,
            hostname: row.rare().hostname.clone(),
            flags: row.flags,
            slaveof: row.slaveof,
            connected: self.has_link(node) || row.is(Flags::MYSELF),
            slots: row.slots,
            shard: row.shard,
            config_epoch: row.config_epoch,
            heartbeat: self.heartbeat(node),
        }
    }

    /// Returns the node's line in CLUSTER NODES and nodes.conf.
    ///
    /// redis: clusterGenNodeDescription @7.0.15
    pub fn line(&self, node: Node) -> NodeLine {
        let row = self.saved_row(node);
        row.line(row.slaveof.map(|master| self.saved_row(master)).as_ref())
    }

    /// Returns the table as it is now. `rest` has the other contents of nodes.conf. This is quick
    /// if nobody holds the previous snapshot any more.
    pub fn snapshot(&mut self, rest: NodesImage) -> Arc<SavedTable> {
        let mut saver = std::mem::take(&mut self.saver);
        // A parked link comes and goes without notice.
        for node in self.parked.connecting.to_vec() {
            saver.row_changed(node);
            self.saver.row_changed(node);
        }
        let table = Arc::make_mut(&mut saver.latest);
        // New rows count as changed, and come in ascending order.
        for node in saver.changed_rows.to_vec() {
            match table.rows.get_mut(node.index()) {
                Some(row) => *row = self.saved_row(node),
                None => table.rows.push(self.saved_row(node)),
            }
        }
        if saver.has_order_changed {
            self.order().clone_into(&mut table.order);
        }
        table.rest = rest;
        self.saver.latest = Arc::clone(&saver.latest);
        saver.latest
    }

    pub(super) fn check_saved(&self) {
        let saver = &self.saver;
        assert!(saver.has_order_changed || saver.latest.order == self.order(), "the saved order");
        for &node in self.order() {
            if !saver.changed_rows.contains(node) && !self.parked.connecting.contains(node) {
                assert_eq!(*saver.latest.row(node), self.saved_row(node), "the saved row");
            }
        }
    }
}
