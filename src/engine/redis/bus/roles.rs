//! Which nodes are masters, which master each replica follows, and which nodes form a shard.

use std::ops::ControlFlow;

use super::node::{Flags, ME, Node, Row};
use super::{Bus, Host, Order, Todo};
use crate::redis::rules::{
    Demotion, MovedOffset, ResetsElection, RoleBroadcast, StaleDemotion, SubReplica,
};
use crate::redis::{ABORTED, Cx, registry::NodeName};
use crate::slot::{SLOTS, SlotSet};
use crate::trace::{Fact, Level, NodeId};

impl Bus {
    // ---- shards ---------------------------------------------------------------------------------

    /// Returns the id of a node's shard (a master and its replicas). This is the shard id that the
    /// node announces or, in versions without shard ids, the master's node id.
    pub(in crate::redis) fn shard(&self, node: Node) -> NodeId {
        let row = self.row(node);
        let master = self.row(row.slaveof.unwrap_or(node));
        row.shard.or(master.shard).unwrap_or(master.id)
    }

    pub(super) fn same_shard(&self, one: Node, other: Node) -> bool {
        self.shard(one) == self.shard(other)
    }

    /// Moves this node to a new shard.
    pub(super) fn start_shard(&mut self, cx: &mut Cx<'_>) {
        let mut shard = None;
        if cx.rules.texts.tells_shards {
            shard = Some(cx.names.node(NodeName::random(&mut self.rng_name)));
        }
        self.me_mut().shard = shard;
    }

    // ---- masters and replicas -------------------------------------------------------------------

    /// Returns this node's master, if it is a replica and knows its master.
    pub fn my_master(&self) -> Option<Node> {
        if self.me().is_replica() { self.me().slaveof } else { None }
    }

    pub fn my_master_or_me(&self) -> Node {
        self.my_master().unwrap_or(ME)
    }

    /// Returns the row of a replica's master, if it is known.
    pub fn master_row(&self, row: &Row) -> Option<&Row> {
        if row.is_replica() { Some(self.row(row.slaveof?)) } else { None }
    }

    /// Returns the id of a replica's master, if it is known.
    pub fn master_of(&self, row: &Row) -> Option<NodeId> {
        self.master_row(row).map(|master| master.id)
    }

    /// Returns the config epoch to display for a node. Replicas show their master's epoch.
    pub fn shown_epoch(&self, row: &Row) -> u64 {
        self.master_row(row).unwrap_or(row).config_epoch
    }

    /// Returns the replicas of a master in the order in which they were attached to it or, in some
    /// versions, by node id.
    ///
    /// redis: cluster.h clusterNode slaves @7.0.15
    pub fn listed_replicas(&self, cx: &Cx<'_>, master: Node) -> Vec<Node> {
        let mut replicas = Vec::from_iter(self.nodes.replicas_of(master));
        if cx.rules.texts.sorts_replicas {
            replicas.sort_by_key(|&replica| self.name(cx, replica));
        } else {
            replicas.sort_by_key(|&replica| self.row(replica).attached);
        }
        replicas
    }

    /// redis: clusterSetNodeAsMaster @7.0.15
    pub(super) fn set_node_as_master(&mut self, cx: &mut Cx<'_>, node: Node) {
        if self.row(node).is_master() {
            return;
        }
        if self.row(node).slaveof.is_some() {
            self.row_mut(node).shard = Some(self.shard(node));
            self.detach_from_master(node);
            if node != ME {
                self.row_mut(node).flags.insert(Flags::MIGRATE_TO);
            }
        }
        self.change_flags(node, Flags::MASTER, Flags::SLAVE);
        self.todo |= Todo::SAVE_CONFIG | Todo::UPDATE_STATE;
        cx.note(Level::Debug, || Fact::RoleSeen { node: self.id(node), master: true });
    }

    /// redis: clusterNodeRemoveSlave @7.0.15
    pub(super) fn detach_from_master(&mut self, replica: Node) {
        let Some(master) = self.row(replica).slaveof else { return };
        self.row_mut(replica).slaveof = None;
        if self.nodes.replica_count(master) == 0 {
            self.row_mut(master).flags.remove(Flags::MIGRATE_TO);
        }
    }

    /// redis: clusterNodeAddSlave @7.0.15
    pub(super) fn attach_to_master(&mut self, replica: Node, master: Node) {
        if self.row(replica).shard.is_some() {
            self.row_mut(replica).shard = Some(self.shard(master));
        }
        self.row_mut(replica).slaveof = Some(master);
        self.row_mut(replica).attached = self.attachments;
        self.attachments += 1;
        self.row_mut(master).flags.insert(Flags::MIGRATE_TO);
    }

    // ---- this node's role -----------------------------------------------------------------------

    /// Executes a valid CLUSTER REPLICATE. Returns false if the process crashes: Redis asserts that
    /// a replica has no slots, even though CLUSTER ADDSLOTS can give it some.
    pub fn set_my_master(&mut self, cx: &mut Cx<'_>, master: Node) -> bool {
        self.follow(cx, master, RoleBroadcast::Command)
    }

    /// Makes this node a replica of `master`. Returns false if the process crashes. The new role is
    /// broadcast if the version's rule `broadcasts_role` is at least `occasion`; never in Redis
    /// 7.0.
    ///
    /// redis: clusterSetMaster @7.0.15
    pub(super) fn follow(
        &mut self,
        cx: &mut Cx<'_>,
        master: Node,
        occasion: RoleBroadcast,
    ) -> bool {
        assert!(master != ME, "nobody replicates itself");
        if self.me().numslots > 0 {
            self.orders.push(Order::Exit { code: ABORTED });
            return false;
        }
        let rules = &cx.rules.cluster;
        // The old master's successor continues its slot migrations.
        let keeps_open = rules.setslot_replicated
            && occasion == RoleBroadcast::NewMaster
            && self.same_shard(ME, master);
        if rules.moved_replica_offset != MovedOffset::Kept && !self.same_shard(ME, master) {
            self.has_foreign_data = true;
        }
        if self.me().is_master() {
            self.change_flags(ME, Flags::SLAVE, Flags::MASTER | Flags::MIGRATE_TO);
        } else {
            self.detach_from_master(ME);
        }
        if !keeps_open {
            self.close_all_slots();
        }
        self.attach_to_master(ME, master);
        self.order_replication_of(cx, master);
        if cx.rules.texts.leaves_shard_channels {
            let all = SlotSet::from_range(0..=SLOTS - 1);
            let foreign = all.without(cx.names.slots(self.row(master).slots));
            self.orders.push(Order::CloseChannels(Box::new(foreign)));
        }
        self.clear_master_failed(cx);
        self.reset_manual_failover();
        if rules.new_master_resets_election != ResetsElection::Never {
            self.election.time = None;
        }
        if rules.broadcasts_role >= occasion {
            self.todo |= Todo::BROADCAST;
        }
        true
    }

    /// Tells the server to replicate `master`, if its address is known.
    pub(super) fn order_replication_of(&mut self, cx: &Cx<'_>, master: Node) {
        let endpoint = cx.names.endpoint_of(self.row(master).endpoint);
        if let Some(ip) = endpoint.ip {
            self.orders.push(Order::Follow { ip, port: endpoint.port });
        }
    }

    /// Implements CLUSTER REPLICATE NO ONE: makes this node a master with no slots or data, in a
    /// new shard of its own.
    pub fn follow_nobody(&mut self, cx: &mut Cx<'_>) {
        if self.me().is_master() {
            return;
        }
        self.set_node_as_master(cx, ME);
        self.start_shard(cx);
        self.reset_manual_failover();
        self.orders.extend([Order::Lead, Order::FlushAll]);
        if cx.rules.cluster.broadcasts_role >= RoleBroadcast::Command {
            self.todo |= Todo::BROADCAST;
        }
    }

    /// If this node's master has itself become a replica, switches to that replica's master.
    /// Returns true if it switched.
    pub(super) fn fix_sub_replica(&mut self, cx: &mut Cx<'_>) -> bool {
        let Some(master) = self.me().slaveof else { return false };
        let Some(grandmaster) = self.row(master).slaveof else { return false };
        let is_unsettled = cx.rules.cluster.sub_replica == SubReplica::Heartbeat
            && !self.row(grandmaster).is_master();
        if grandmaster == ME || is_unsettled {
            return false;
        }
        cx.emit(Fact::SubReplica { master: self.id(grandmaster) });
        self.follow(cx, grandmaster, RoleBroadcast::Always);
        self.todo |= Todo::SAVE_CONFIG | Todo::UPDATE_STATE | Todo::FSYNC_CONFIG;
        true
    }

    // ---- the roles of other nodes ---------------------------------------------------------------

    /// Records that the sender of a packet with this config epoch replicates `master_id`. Breaks if
    /// the packet is stale and must be ignored.
    ///
    /// redis: the role switch in clusterProcessPacket @7.0.15
    pub(super) fn set_node_as_replica(
        &mut self,
        cx: &mut Cx<'_>,
        sender: Node,
        master_id: NodeId,
        epoch: u64,
    ) -> ControlFlow<()> {
        let master = self.find(master_id);
        if self.row(sender).is_master() {
            if let Some(master) = master
                && cx.rules.cluster.demotion != Demotion::Nobody
                && self.same_shard(master, sender)
            {
                if self.is_stale_demotion(cx, sender, master, epoch) {
                    return ControlFlow::Break(());
                }
                self.accept_successor(cx, sender, master, epoch);
            } else {
                // Nobody owns the slots now, unless the new master has already claimed them.
                self.delete_slots_of(cx, sender);
            }
            self.change_flags(sender, Flags::SLAVE, Flags::MASTER | Flags::MIGRATE_TO);
            self.todo |= Todo::SAVE_CONFIG | Todo::UPDATE_STATE;
            cx.note(Level::Debug, || Fact::RoleSeen { node: self.id(sender), master: false });
        }
        if let Some(master) = master
            && self.row(sender).slaveof != Some(master)
        {
            self.detach_from_master(sender);
            self.attach_to_master(sender, master);
            if master == ME && self.me().slaveof == Some(sender) {
                cx.emit(Fact::FollowedByMaster { master: self.id(sender) });
            }
            if cx.rules.cluster.sub_replica == SubReplica::MasterChanges {
                self.fix_sub_replica(cx);
            }
            self.todo |= Todo::SAVE_CONFIG;
        }
        ControlFlow::Continue(())
    }

    /// Whether to ignore a packet in which the master `old` says that it now replicates `new`,
    /// because the packet's epoch is too old.
    fn is_stale_demotion(&self, cx: &Cx<'_>, old: Node, new: Node, epoch: u64) -> bool {
        let newer = self.shown_epoch(self.row(new)) > epoch;
        match cx.rules.cluster.stale_demotion {
            StaleDemotion::Nothing => false,
            StaleDemotion::OlderThanNew => newer,
            // The epoch of a master without slots does not matter, because it has nothing to lose.
            StaleDemotion::OlderThanEither => {
                let old = self.row(old);
                newer || old.numslots > 0 && old.config_epoch > epoch
            }
        }
    }

    /// Accepts `new`, from the same shard, as the successor of the master `old`, unless `epoch` is
    /// lower than `old`'s config epoch.
    fn accept_successor(&mut self, cx: &mut Cx<'_>, old: Node, new: Node, epoch: u64) {
        if self.row(old).config_epoch > epoch {
            return;
        }
        if cx.rules.cluster.demotion == Demotion::New && self.row(old).numslots > 0 {
            let slots = cx.names.slots(self.row(old).slots).clone();
            self.assign_slots(cx, &slots, Some(new));
            let to = self.id(new);
            let from = self.id(old);
            cx.emit(Fact::SlotsMoved { to, from, count: slots.len() });
        }
        if cx.rules.cluster.setslot_replicated && cx.rules.cluster.demotion == Demotion::New {
            self.replace_in_open_slots(self.id(old), self.id(new));
        }
        self.set_node_as_master(cx, new);
        let mut row = self.row_mut(new);
        row.config_epoch = row.config_epoch.max(epoch);
    }

    /// Returns this node's replication offset, or 0 while it still holds another shard's data.
    pub(super) fn offset(&self, host: &Host) -> i64 {
        if self.has_foreign_data { 0 } else { host.repl_offset }
    }

    /// Returns how many seconds ago this replica's data was last up to date.
    pub(super) fn data_age(&self, cx: &Cx<'_>, host: &Host) -> u64 {
        let counts_as_new = cx.rules.cluster.moved_replica_offset == MovedOffset::NeverSynced;
        let last_io = if counts_as_new && self.has_foreign_data { 0 } else { host.repl_last_io };
        host.unixtime.saturating_sub(last_io)
    }
}
