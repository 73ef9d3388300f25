//! Which nodes are masters, which master each replica follows, and which nodes form a shard.

use super::super::rules::{
    Demotion, MovedOffset, ResetsElection, RoleBroadcast, StaleDemotion, SubReplica,
};
use super::super::{ABORTED, Cx, registry::NodeName};
use super::node::{ME, NO_ROW, RowIdx, flag};
use super::{Bus, Host, Order, packet::Packet, todo};
use crate::trace::{Fact, Level, NodeId};

impl Bus {
    // ---- shards ---------------------------------------------------------------------------------

    /// Returns the id of a node's shard (a master and its replicas). This is the shard id that the
    /// node announces or, in versions without shard ids, the master's node id.
    pub(in crate::redis) fn shard(&self, r: RowIdx) -> NodeId {
        let master = self.row(r).slaveof;
        let first = if master == NO_ROW { r } else { master };
        let announced = self.announced_shard(r).or_else(|| self.announced_shard(first));
        announced.unwrap_or(self.row(first).id)
    }

    pub(super) fn same_shard(&self, one: RowIdx, other: RowIdx) -> bool {
        self.shard(one) == self.shard(other)
    }

    /// Returns the shard id that the node announced, if any.
    pub(super) fn announced_shard(&self, r: RowIdx) -> Option<NodeId> {
        self.shards.get(usize::from(r)).copied().filter(|shard| shard.is_some())
    }

    pub(super) fn set_shard(&mut self, r: RowIdx, shard: NodeId) {
        self.nodes.mark_unsaved(r);
        let r = usize::from(r);
        if shard.is_some() && self.shards.len() <= r {
            self.shards.resize(r + 1, NodeId::NONE);
        }
        if let Some(known) = self.shards.get_mut(r) {
            *known = shard;
        }
    }

    /// Records the shard id that a node announces.
    #[inline]
    pub(super) fn learn_shard(&mut self, r: RowIdx, shard: NodeId) {
        if shard.is_some() && shard != self.shard(r) {
            self.set_shard(r, shard);
        }
    }

    // ---- masters and replicas -------------------------------------------------------------------

    /// redis: clusterSetNodeAsMaster @7.0.15
    #[inline(always)] // nearly always returns immediately
    pub(super) fn set_node_as_master(&mut self, cx: &mut Cx<'_>, r: RowIdx) {
        if self.row(r).is_master() {
            return;
        }
        let had_master = self.row(r).slaveof != NO_ROW;
        if had_master {
            self.set_shard(r, self.shard(r));
        }
        self.detach_from_master(r);
        self.set_flags(r, flag::MASTER, flag::SLAVE);
        if had_master && r != ME {
            self.set_flags(r, flag::MIGRATE_TO, 0);
        }
        self.todo |= todo::SAVE_CONFIG | todo::UPDATE_STATE;
        let node = self.row(r).id;
        cx.note(Level::Debug, || Fact::RoleSeen { node, master: true });
    }

    /// redis: clusterNodeRemoveSlave @7.0.15
    pub(super) fn detach_from_master(&mut self, r: RowIdx) {
        let master = self.row(r).slaveof;
        if master == NO_ROW {
            return;
        }
        self.row_mut(r).slaveof = NO_ROW;
        if self.count_replicas(master) == 0 {
            self.set_flags(master, 0, flag::MIGRATE_TO);
        }
    }

    /// redis: clusterNodeAddSlave @7.0.15
    pub(super) fn attach_to_master(&mut self, r: RowIdx, master: RowIdx) {
        if self.announced_shard(r).is_some() {
            self.set_shard(r, self.shard(master));
        }
        let attached = self.attachments;
        self.attachments += 1;
        let mut row = self.row_mut(r);
        row.slaveof = master;
        row.attached = attached;
        drop(row);
        self.set_flags(master, flag::MIGRATE_TO, 0);
    }

    /// Executes a valid CLUSTER REPLICATE. Returns false if the process crashes: Redis asserts that
    /// a replica has no slots, even though CLUSTER ADDSLOTS can give it some.
    pub fn set_my_master(&mut self, cx: &mut Cx<'_>, r: RowIdx) -> bool {
        self.follow(cx, r, RoleBroadcast::Command)
    }

    /// Makes this node a replica of the node in row `r`. `reason` determines whether the new role
    /// is broadcast. Returns false if the process crashes.
    ///
    /// redis: clusterSetMaster @7.0.15
    pub(super) fn follow(&mut self, cx: &mut Cx<'_>, r: RowIdx, reason: RoleBroadcast) -> bool {
        assert!(r != ME, "nobody replicates itself");
        if self.me().numslots > 0 {
            self.orders.push(Order::Exit { code: ABORTED });
            return false;
        }
        let rules = &cx.rules.cluster;
        // The old master's successor continues its slot migrations.
        let keeps_open = rules.setslot_replicated
            && reason == RoleBroadcast::NewMaster
            && self.same_shard(ME, r);
        self.has_foreign_data |=
            rules.moved_replica_offset == MovedOffset::Zero && !self.same_shard(ME, r);
        if self.me().is_master() {
            self.set_flags(ME, flag::SLAVE, flag::MASTER | flag::MIGRATE_TO);
        } else {
            self.detach_from_master(ME);
        }
        if !keeps_open {
            self.close_all_slots();
        }
        self.attach_to_master(ME, r);
        let e = cx.names.endpoint_of(self.row(r).endpoint);
        if let Some(ip) = e.ip {
            self.orders.push(Order::Follow { ip, port: e.port });
        }
        self.reset_manual_failover();
        if rules.new_master_resets_election != ResetsElection::Never {
            self.election.time = 0;
        }
        if rules.broadcasts_role >= reason {
            self.todo |= todo::BROADCAST;
        }
        true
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
            self.todo |= todo::BROADCAST;
        }
    }

    /// Moves this node to a new shard.
    pub(super) fn start_shard(&mut self, cx: &mut Cx<'_>) {
        let new = if cx.rules.texts.tells_shards {
            let name = NodeName::random(&mut self.rng_name);
            cx.names.node(name)
        } else {
            NodeId::NONE
        };
        self.set_shard(ME, new);
    }

    /// If this node's master has itself become a replica, switches to that replica's master.
    /// Returns true if it switched.
    pub(super) fn fix_sub_replica(&mut self, cx: &mut Cx<'_>) -> bool {
        let master = self.me().slaveof;
        if master == NO_ROW || [NO_ROW, ME].contains(&self.row(master).slaveof) {
            return false;
        }
        let grand = self.row(master).slaveof;
        let id = self.row(grand).id;
        cx.emit(Fact::SubReplica { master: id });
        self.follow(cx, grand, RoleBroadcast::Always);
        self.todo |= todo::SAVE_CONFIG | todo::UPDATE_STATE | todo::FSYNC_CONFIG;
        true
    }

    // ---- the roles of other nodes ---------------------------------------------------------------

    /// Processes a packet from a sender that claims to be a replica. Returns false if the packet is
    /// stale and must be ignored.
    #[inline]
    pub(super) fn update_replica(&mut self, cx: &mut Cx<'_>, s: RowIdx, p: &Packet) -> bool {
        // The master rarely changes, so checking the current one first usually saves a lookup.
        let known = self.row(s).slaveof;
        let is_known = known != NO_ROW && self.row(known).id == p.slaveof;
        let master = if is_known { Some(known) } else { self.find(p.slaveof) };
        if self.row(s).is_master() {
            let stays = cx.rules.cluster.demotion != Demotion::Nobody;
            match master.filter(|&m| stays && self.same_shard(m, s)) {
                // Nobody owns the slots now, unless the new master has already claimed them.
                None => self.delete_slots_of(cx, s),
                Some(m) if self.is_stale_demotion(cx, s, m, p.config_epoch) => return false,
                Some(m) => self.accept_successor(cx, s, m, p.config_epoch),
            }
            self.set_flags(s, flag::SLAVE, flag::MASTER | flag::MIGRATE_TO);
            self.todo |= todo::SAVE_CONFIG | todo::UPDATE_STATE;
            let node = self.row(s).id;
            cx.note(Level::Debug, || Fact::RoleSeen { node, master: false });
        }
        if let Some(m) = master
            && self.row(s).slaveof != m
        {
            self.detach_from_master(s);
            self.attach_to_master(s, m);
            if m == ME && self.me().slaveof == s {
                cx.emit(Fact::FollowedByMaster { master: self.row(s).id });
            }
            if cx.rules.cluster.sub_replica == SubReplica::MasterChanges {
                self.fix_sub_replica(cx);
            }
            self.todo |= todo::SAVE_CONFIG;
        }
        true
    }

    /// Whether to ignore a packet in which the master `old` says that it now replicates `new`,
    /// because the packet's epoch is too old.
    fn is_stale_demotion(&self, cx: &Cx<'_>, old: RowIdx, new: RowIdx, epoch: u64) -> bool {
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
    fn accept_successor(&mut self, cx: &mut Cx<'_>, old: RowIdx, new: RowIdx, epoch: u64) {
        if self.row(old).config_epoch > epoch {
            return;
        }
        if cx.rules.cluster.demotion == Demotion::New && self.row(old).numslots > 0 {
            let slots = cx.names.slots(self.row(old).slots).clone();
            self.assign_slots(cx, &slots, Some(new));
            let to = self.row(new).id;
            let from = self.row(old).id;
            cx.emit(Fact::SlotsMoved { to, from, count: slots.len() });
        }
        if cx.rules.cluster.setslot_replicated && cx.rules.cluster.demotion == Demotion::New {
            self.replace_in_open_slots(self.row(old).id, self.row(new).id);
        }
        self.set_node_as_master(cx, new);
        let mut row = self.row_mut(new);
        row.config_epoch = row.config_epoch.max(epoch);
    }

    /// Returns this node's replication offset, or 0 while it still holds another shard's data.
    pub(super) fn offset(&self, host: &Host) -> i64 {
        if self.has_foreign_data { 0 } else { host.repl_offset }
    }
}
