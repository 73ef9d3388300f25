//! The node table as it was last saved to nodes.conf.
//!
//! A node that joins a thousand-node cluster saves its table once for every node it learns about.
//! To keep this cheap, a save only overwrites the rows that have changed, and the table is rendered
//! as text only when the file is read.

use std::sync::Arc;

use super::super::registry::{ClaimId, EndpointId, ProfileId};
use super::node::{Heartbeat, ME, NO_ROW, RowIdx, flag};
use super::nodes_conf::{NodeLine, NodesImage, OpenList};
use super::{Bus, recent::RecentPongs};
use crate::trace::NodeId;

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
    /// Gossip may have advanced the last PONG of the node with this profile. See [`RecentPongs`].
    heartbeat: Heartbeat,
    profile: ProfileId,
}

/// A snapshot of the node table, taken when nodes.conf is saved.
#[derive(Clone, Debug, Default)]
pub struct SavedTable {
    rows: Vec<SavedRow>,
    order: Vec<RowIdx>,
    recent: RecentPongs,
    migrating: OpenList,
    importing: OpenList,
    current_epoch: u64,
    last_vote_epoch: u64,
    tells_shards: bool,
}

impl SavedTable {
    fn row(&self, r: RowIdx) -> &SavedRow {
        &self.rows[usize::from(r)]
    }

    /// The node that saved this table, and its flags.
    pub fn myself(&self) -> (NodeId, u16) {
        (self.row(ME).id, self.row(ME).flags)
    }

    /// Returns the master of the node that saved this table, or `NONE`.
    pub fn my_master(&self) -> NodeId {
        let master = self.row(ME).slaveof;
        if master == NO_ROW { NodeId::NONE } else { self.row(master).id }
    }

    /// Returns the content of nodes.conf: all nodes that are not in a handshake, in table order.
    pub fn image(&self) -> NodesImage {
        let known = self.order.iter().filter(|&&r| self.row(r).flags & flag::HANDSHAKE == 0);
        let line = |&r: &RowIdx| {
            let row = self.row(r);
            let master = (row.slaveof != NO_ROW).then(|| self.row(row.slaveof));
            row.line(master, &self.recent)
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
    fn line(&self, master: Option<&SavedRow>, recent: &RecentPongs) -> NodeLine {
        let heartbeat = self.heartbeat.with_gossip(recent.get(self.profile));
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
            heartbeat: self.nodes.heartbeats[usize::from(r)],
            profile: self.nodes.profiles[usize::from(r)],
        }
    }

    /// Returns the node's line in CLUSTER NODES and nodes.conf. redis:
    /// clusterGenNodeDescription @7.0.15
    pub fn line(&self, r: RowIdx) -> NodeLine {
        let row = self.saved_row(r);
        let master = (row.slaveof != NO_ROW).then(|| self.saved_row(row.slaveof));
        row.line(master.as_ref(), &self.nodes.recent)
    }

    /// Brings the saved table up to date and returns it. It is copied first if anybody else still
    /// holds it. `tells_shards` says whether the file will contain shard ids.
    pub(super) fn save_table(&mut self, tells_shards: bool) -> Arc<SavedTable> {
        let mut shared = self.saved.take().unwrap_or_default();
        let table = Arc::make_mut(&mut shared);
        // New rows are unsaved, too, and come in ascending order.
        for r in self.nodes.unsaved.to_vec() {
            match table.rows.get_mut(usize::from(r)) {
                Some(row) => *row = self.saved_row(r),
                None => table.rows.push(self.saved_row(r)),
            }
        }
        self.nodes.unsaved.clear();
        if std::mem::take(&mut self.nodes.is_order_unsaved) {
            self.nodes.order().clone_into(&mut table.order);
        }
        table.recent.clone_from(&self.nodes.recent);
        (table.migrating, table.importing) = self.open_slots();
        table.current_epoch = self.current_epoch;
        table.last_vote_epoch = self.last_vote_epoch;
        table.tells_shards = tells_shards;
        self.saved.insert(shared).clone()
    }
}
