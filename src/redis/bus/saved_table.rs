//! The node table as it was last saved to nodes.conf.
//!
//! A node that joins a thousand-node cluster saves its table once for every node it learns about. To keep this cheap, a saved
//! table shares unchanged rows with its predecessor and is rendered as text only when the file is read.

use std::sync::Arc;

use super::super::registry::{ClaimId, EndpointId};
use super::Bus;
use super::node::{Heartbeat, ME, NO_ROW, RowIdx, flag};
use super::nodes_conf::{NodeLine, NodesImage, OpenList};
use crate::trace::NodeId;

/// Number of rows per chunk. A saved table shares its unchanged chunks with the previous one.
pub const CHUNK: usize = 32;

/// The fields of a row that are stored in nodes.conf.
#[derive(Clone, Debug)]
pub(super) struct SavedRow {
    id: NodeId,
    endpoint: EndpointId,
    hostname: Option<Arc<str>>,
    flags: u16,
    slaveof: RowIdx,
    connected: bool,
    slots: ClaimId,
    shard: NodeId,
    config_epoch: u64,
}

/// Chunks of rows, some of them shared with earlier tables.
pub(super) type SavedRows = Vec<Arc<[SavedRow]>>;

/// A snapshot of the node table, taken when nodes.conf is saved.
#[derive(Clone, Debug)]
pub struct SavedTable {
    rows: SavedRows,
    order: Vec<RowIdx>,
    heartbeats: Vec<Heartbeat>,
    migrating: OpenList,
    importing: OpenList,
    current_epoch: u64,
    last_vote_epoch: u64,
    tells_shards: bool,
}

impl SavedTable {
    fn row(&self, r: RowIdx) -> &SavedRow {
        &self.rows[usize::from(r) / CHUNK][usize::from(r) % CHUNK]
    }

    /// The node that saved this table, and its flags.
    pub fn myself(&self) -> (NodeId, u16) {
        (self.row(ME).id, self.row(ME).flags)
    }

    /// Returns the content of nodes.conf: all nodes that are not in a handshake, in table order.
    pub fn image(&self) -> NodesImage {
        let known = self.order.iter().filter(|&&r| self.row(r).flags & flag::HANDSHAKE == 0);
        let line = |&r: &RowIdx| {
            let row = self.row(r);
            let master = (row.slaveof != NO_ROW).then(|| self.row(row.slaveof));
            row.line(master, self.heartbeats[usize::from(r)])
        };
        NodesImage {
            nodes: known.map(line).collect(),
            migrating: self.migrating.clone(),
            importing: self.importing.clone(),
            current_epoch: self.current_epoch,
            last_vote_epoch: self.last_vote_epoch,
            tells_shards: self.tells_shards,
        }
    }
}

impl SavedRow {
    fn line(&self, master: Option<&SavedRow>, heartbeat: Heartbeat) -> NodeLine {
        let master = master.filter(|_| self.flags & flag::SLAVE != 0);
        NodeLine {
            id: self.id,
            endpoint: self.endpoint,
            hostname: self.hostname.clone(),
            flags: self.flags,
            master: master.map_or(NodeId::NONE, |m| m.id),
            ping_sent: heartbeat.ping_sent,
            pong_received: heartbeat.pong_received,
            // A replica has the config epoch of its master.
            config_epoch: master.map_or(self.config_epoch, |m| m.config_epoch),
            connected: self.connected,
            slots: self.slots,
            shard: self.shard,
        }
    }
}

impl Bus {
    fn saved_row(&self, r: RowIdx) -> SavedRow {
        let row = self.row(r);
        SavedRow {
            id: row.id,
            endpoint: row.endpoint,
            hostname: row.rare().hostname.clone(),
            flags: row.flags,
            slaveof: row.slaveof,
            connected: row.link.is_some() || row.is(flag::MYSELF),
            slots: row.slots,
            shard: self.announced_shard(r).unwrap_or(NodeId::NONE),
            config_epoch: row.config_epoch,
        }
    }

    /// Returns the node's line in CLUSTER NODES and nodes.conf. redis: clusterGenNodeDescription @7.0.15
    pub fn line(&self, r: RowIdx) -> NodeLine {
        let row = self.saved_row(r);
        let master = (row.slaveof != NO_ROW).then(|| self.saved_row(row.slaveof));
        row.line(master.as_ref(), self.nodes.heartbeat(r))
    }

    /// Returns a copy of the current table. `tells_shards` says whether the file will contain shard ids.
    pub(super) fn saved(&mut self, tells_shards: bool) -> SavedTable {
        let count = self.rows().len();
        let mut rows = std::mem::take(&mut self.saved_rows);
        rows.truncate(count.div_ceil(CHUNK));
        for (i, first) in (0..count).step_by(CHUNK).enumerate() {
            let is_unsaved = self.nodes.unsaved.has(i as RowIdx);
            if rows.len() > i && rows[i].len() == CHUNK.min(count - first) && !is_unsaved {
                continue;
            }
            let chunk = (first..count.min(first + CHUNK)).map(|r| self.saved_row(r as RowIdx)).collect();
            if i < rows.len() { rows[i] = chunk } else { rows.push(chunk) }
        }
        self.nodes.unsaved.0.fill(0);
        self.saved_rows = rows.clone();
        let (migrating, importing) = self.open_slots();
        SavedTable {
            rows,
            order: self.nodes.order().to_vec(),
            heartbeats: (0..count as RowIdx).map(|r| self.nodes.heartbeat(r)).collect(),
            migrating,
            importing,
            current_epoch: self.current_epoch,
            last_vote_epoch: self.last_vote_epoch,
            tells_shards,
        }
    }
}
