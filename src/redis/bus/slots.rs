//! Slot claims, config epochs, UPDATE packets and epoch collisions, plus replica migration and
//! CLUSTER RESET.

use std::{collections::BTreeMap, ops::RangeInclusive};

use super::super::rules::{LastSlot, RoleBroadcast, SubReplica, UnclaimedSlot};
use super::super::{Cx, registry::ClaimId};
use super::node::{ME, NO_ROW, RowIdx, flag};
use super::packet::{Body, Packet, kind};
use super::{Bus, Host, Order, open_slots::Claim, ping::Pongs, todo};
use crate::base::Dur;
use crate::slot::SlotSet;
use crate::trace::{EpochCause, Fact, Level, NodeId};

/// How long a master must be orphaned before a replica migrates to it. redis:
/// CLUSTER_SLAVE_MIGRATION_DELAY @7.0.15
const MIGRATION_DELAY_MS: u64 = 5000;

/// The counts that decide whether a replica migrates.
#[derive(Clone, Copy, Debug)]
pub struct MigrationCounts {
    /// The number of orphaned masters, which have slots but have lost all their working replicas.
    orphaned: u32,
    /// The largest number of working replicas that any master has.
    max_replicas: u32,
    /// The number of working replicas that this node's master has.
    mine: u32,
}

impl Bus {
    // ---- ownership ------------------------------------------------------------------------------

    /// Assigns the slots to a node, or unassigns them if `to` is `None`.
    ///
    /// redis: clusterDelSlot, clusterAddSlot for each slot @7.0.15
    pub fn assign_slots(&mut self, cx: &mut Cx<'_>, slots: &SlotSet, to: Option<RowIdx>) {
        let time = self.claim_slots(cx, slots, None, to);
        if time > Dur::ZERO {
            cx.work(time);
        }
    }

    /// Assigns the slots and returns the processing time. `claim` is the id of `slots`, if the
    /// caller knows it.
    pub(super) fn claim_slots(
        &mut self,
        cx: &mut Cx<'_>,
        slots: &SlotSet,
        claim: Option<ClaimId>,
        to: Option<RowIdx>,
    ) -> Dur {
        let new_owner = to.map(|r| self.row(r).id);
        let mut lost: BTreeMap<NodeId, SlotSet> = BTreeMap::new();
        let mut gained = SlotSet::EMPTY;
        let mut losses = 0;
        let mut moved = 0;
        self.owners.assign(slots, new_owner, |run, old| {
            let count = run.end() - run.start() + 1;
            moved += count;
            if let Some(o) = old {
                losses += count;
                lost.entry(o).or_default().insert_range(run.clone());
            }
            gained.insert_range(run);
        });
        let gains = if to.is_some() { moved } else { 0 };
        let my_shard = self.my_master_or_me();
        for (owner, gone) in lost {
            let Some(r) = self.find(owner) else { continue };
            let mut set = (**cx.names.slots(self.row(r).slots)).clone();
            set.remove_all(&gone);
            self.set_claim(cx, r, &set);
            if r == my_shard {
                self.orders.push(Order::CloseChannels(Box::new(gone)));
            }
        }
        if let Some(r) = to.filter(|_| moved > 0) {
            let first = self.row(r).numslots == 0;
            let whole = claim.filter(|&c| first && cx.names.claim_len(c) == moved);
            match whole {
                Some(claim) => self.set_claim_to(cx, r, claim),
                None => {
                    let mut set = (**cx.names.slots(self.row(r).slots)).clone();
                    set.insert_all(&gained);
                    self.set_claim(cx, r, &set);
                }
            }
            if first && self.masters_have_replicas() {
                self.set_flags(r, flag::MIGRATE_TO, 0);
            }
        }
        cx.machine.slots(losses.into(), gains.into())
    }

    pub(super) fn set_claim(&mut self, cx: &mut Cx<'_>, r: RowIdx, set: &SlotSet) {
        let claim = cx.names.claim(set);
        self.set_claim_to(cx, r, claim);
    }

    fn set_claim_to(&mut self, cx: &Cx<'_>, r: RowIdx, claim: ClaimId) {
        let mut row = self.row_mut(r);
        row.slots = claim;
        row.numslots = cx.names.claim_len(claim);
    }

    /// Executes a valid CLUSTER SETSLOT NODE. After an import, this node bumps its config epoch so
    /// that others accept its claim. If it gives away its last slot, it may become a replica of the
    /// new owner, depending on the version and on `cluster-allow-replica-migration`.
    ///
    /// redis: clusterCommand SETSLOT NODE @7.0.15
    pub fn assign_slot(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        slot: u16,
        to: RowIdx,
        has_keys: bool,
    ) {
        // In versions that replicate this command, replicas also execute it and update their
        // master's slots.
        let shard = self.my_master_or_me();
        let was_mine = self.owners.get(slot) == Some(self.row(shard).id);
        if !has_keys {
            self.migrating_to.remove(&slot);
        }
        self.assign_slots(cx, &SlotSet::from_range(slot..=slot), Some(to));
        let follows = self.conf.cluster_allow_replica_migration
            && cx.rules.cluster.last_slot != LastSlot::Gossip;
        if was_mine && to != shard && self.row(shard).numslots == 0 && follows {
            let master = self.row(to).id;
            cx.emit(Fact::Reconfigured { master });
            self.follow(cx, to, RoleBroadcast::Always);
            self.todo |= todo::SAVE_CONFIG | todo::UPDATE_STATE | todo::FSYNC_CONFIG;
        }
        if to == shard && self.importing_from.remove(&slot).is_some() && shard == ME {
            if self.bump_epoch(cx) {
                let epoch = self.me().config_epoch;
                cx.emit(Fact::EpochSet { epoch, cause: EpochCause::Import { slot } });
            }
            self.broadcast_pong(cx, host, Pongs::All);
        }
    }

    /// redis: clusterDelNodeSlots @7.0.15
    pub(super) fn delete_slots_of(&mut self, cx: &mut Cx<'_>, r: RowIdx) {
        if self.row(r).numslots > 0 {
            let slots = cx.names.slots(self.row(r).slots).clone();
            self.assign_slots(cx, &slots, None);
        }
    }

    /// Returns whether the slot's owner has stopped claiming it. redis: isSlotUnclaimed @7.0.15
    pub(super) fn is_unclaimed(&self, slot: u16) -> bool {
        self.owner_not_claiming.as_ref().is_some_and(|s| s.contains(slot))
    }

    fn clear_not_claiming(&mut self, slots: &SlotSet) {
        if let Some(set) = &mut self.owner_not_claiming {
            set.remove_all(slots);
        }
    }

    /// Applies a master's claim to unassigned slots, and to slots whose owners have an older config
    /// epoch. If this node or its master loses its last slot as a result, this node becomes a
    /// replica of the new owner.
    ///
    /// redis: clusterUpdateSlotsConfigWith @7.0.15
    pub(super) fn update_slots_with(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        sender: RowIdx,
        epoch: u64,
        claim: ClaimId,
    ) {
        if sender == ME {
            cx.emit(Fact::UpdateAboutMyself);
            return;
        }
        let my_master = if self.me().is_master() { ME } else { self.me().slaveof };
        let cur = if my_master == NO_ROW { NodeId::NONE } else { self.row(my_master).id };
        let me = self.me().id;
        let from = self.row(sender).id;
        let claimed = cx.names.slots(claim).clone();
        let bound = cx.names.slots(self.row(sender).slots).clone();
        let mut taken = SlotSet::EMPTY;
        let mut dirty = Vec::new();
        let mut ours = 0;
        let sender_slots = claimed.len();
        let mut last_loser = NodeId::NONE;
        let new = claimed.without(&bound);

        self.clear_not_claiming(&claimed.without(&new));
        let mut take = |run: RangeInclusive<u16>, owner: Option<NodeId>| {
            if owner == Some(me) && host.has_keys {
                dirty.extend(run.clone());
            }
            if cur.is_some() && owner == Some(cur) {
                ours += run.end() - run.start() + 1;
            }
            last_loser = owner.unwrap_or(NodeId::NONE);
            taken.insert_range(run);
        };
        let follows = cx.rules.cluster.setslot_replicated;
        let alike =
            (follows || self.importing_from.is_empty()) && self.owner_not_claiming.is_none();
        for (run, owner) in new.ranges().into_iter().flat_map(|range| self.owners.runs_of(range)) {
            let owner_epoch =
                owner.and_then(|o| self.find(o)).map_or(0, |r| self.row(r).config_epoch);
            let weaker = owner.is_none() || owner_epoch < epoch;
            if alike {
                if weaker {
                    take(run, owner);
                }
                continue;
            }
            for slot in run.filter(|slot| follows || !self.importing_from.contains_key(slot)) {
                if weaker || self.is_unclaimed(slot) {
                    take(slot..=slot, owner);
                }
            }
        }
        self.clear_not_claiming(&taken);
        // Slots that the sender no longer claims stay assigned to it until another node claims
        // them.
        let unclaimed = bound.without(&claimed);
        if !unclaimed.is_empty() && cx.rules.cluster.unclaimed_slot == UnclaimedSlot::FirstToClaim {
            let set = self.owner_not_claiming.get_or_insert_with(|| Box::new(SlotSet::EMPTY));
            set.insert_all(&unclaimed);
        }
        if !taken.is_empty() {
            self.assign_slots(cx, &taken, Some(sender));
            self.todo |= todo::SAVE_CONFIG | todo::UPDATE_STATE | todo::FSYNC_CONFIG;
            cx.emit(Fact::SlotsMoved { to: from, from: last_loser, count: taken.len() });
        }
        if follows {
            self.follow_open_slots(cx, &Claim { sender, epoch, slots: &claimed, taken: &taken });
        }
        let emptied = (ours > 0 || self.is_new_empty_master(cx, sender, epoch, sender_slots))
            && self.row(my_master).numslots == 0;
        let is_successor = match cx.rules.cluster.last_slot {
            LastSlot::IfAllowed => self.same_shard(sender, ME),
            LastSlot::Gossip | LastSlot::AtOnce => sender_slots == ours,
        };
        if emptied && (self.conf.cluster_allow_replica_migration || is_successor) {
            cx.emit(Fact::Reconfigured { master: from });
            self.follow(cx, sender, RoleBroadcast::NewMaster);
            self.todo |= todo::SAVE_CONFIG | todo::UPDATE_STATE | todo::FSYNC_CONFIG;
            return;
        }
        let may_be_sub_replica = cx.rules.cluster.sub_replica == SubReplica::SlotsDiffer;
        if !may_be_sub_replica || !self.fix_sub_replica(cx) {
            self.orders.extend(dirty.into_iter().map(|slot| Order::DeleteKeys { slot }));
        }
    }

    /// Returns whether the sender has been elected master of this node's shard even though the
    /// shard has no slots.
    fn is_new_empty_master(
        &self,
        cx: &Cx<'_>,
        sender: RowIdx,
        epoch: u64,
        sender_slots: u16,
    ) -> bool {
        let me = self.me();
        cx.rules.cluster.replaces_empty_master
            && sender_slots == 0
            && me.numslots == 0
            && (me.is_master() || ![NO_ROW, sender].contains(&me.slaveof))
            && self.shown_epoch(me) < epoch
            && self.same_shard(sender, ME)
    }

    /// Returns the lowest slot in the packet whose owner has a higher config epoch than the packet,
    /// and that owner. Ignores slots that `except` owns.
    pub(super) fn newer_owner(
        &self,
        cx: &Cx<'_>,
        p: &Packet,
        except: NodeId,
    ) -> Option<(u16, RowIdx)> {
        let ranges = cx.names.slots(p.slots).ranges();
        let mut runs = ranges.into_iter().flat_map(|range| self.owners.runs_of(range));
        runs.find_map(|(mut run, owner)| {
            let owner = self.find(owner.filter(|&owner| owner != except)?)?;
            let is_newer = self.row(owner).config_epoch > p.config_epoch;
            let slot = if is_newer { run.find(|&slot| !self.is_unclaimed(slot)) } else { None };
            Some((slot?, owner))
        })
    }

    /// If the packet claims a slot whose owner has a higher config epoch, sends the sender an
    /// UPDATE about that owner.
    pub(super) fn correct_claim(&mut self, cx: &mut Cx<'_>, host: &Host, s: RowIdx, p: &Packet) {
        if let Some((_, owner)) = self.newer_owner(cx, p, self.row(s).id) {
            self.send_update(cx, host, s, owner);
        }
    }

    /// Sends `to` an UPDATE with the slots of `owner`.
    pub(super) fn send_update(&mut self, cx: &mut Cx<'_>, host: &Host, to: RowIdx, owner: RowIdx) {
        let sender = self.row(to).id;
        let about = self.row(owner).id;
        cx.note(Level::Debug, || Fact::UpdateSent { to: sender, about });
        let link = self.row(to).link;
        if !link.is_some() {
            return;
        }
        let mut slots = (**cx.names.slots(self.row(owner).slots)).clone();
        if let Some(stale) = &self.owner_not_claiming {
            slots.remove_all(stale);
        }
        let body = Body::Update {
            node: about,
            config_epoch: self.row(owner).config_epoch,
            slots: cx.names.claim(&slots),
        };
        let packet = self.packet(cx, host, kind::UPDATE, body);
        self.post(cx, link, sender, packet);
    }

    /// Applies an UPDATE, unless the table already has the same or a newer config epoch for the
    /// node.
    /// redis: the UPDATE branch of clusterProcessPacket @7.0.15
    pub(super) fn receive_update(
        &mut self,
        cx: &mut Cx<'_>,
        node: NodeId,
        epoch: u64,
        slots: ClaimId,
    ) {
        let Some(r) = self.find(node) else { return };
        if self.row(r).config_epoch >= epoch {
            return;
        }
        if self.row(r).is(flag::SLAVE) {
            self.set_node_as_master(cx, r);
        }
        self.row_mut(r).config_epoch = epoch;
        self.todo |= todo::SAVE_CONFIG | todo::FSYNC_CONFIG;
        let host = Host { has_keys: true, ..Host::default() };
        self.update_slots_with(cx, &host, r, epoch, slots);
    }

    // ---- epochs ---------------------------------------------------------------------------------

    /// Resolves a config epoch collision with another master. The one with the smaller node id
    /// takes a new epoch.
    ///
    /// redis: clusterHandleConfigEpochCollision @7.0.15
    pub(super) fn resolve_collision(&mut self, cx: &mut Cx<'_>, s: RowIdx) {
        let mine = cx.names.node_name(self.me().id);
        let theirs = cx.names.node_name(self.row(s).id);
        if theirs <= mine {
            return;
        }
        self.current_epoch += 1;
        let epoch = self.current_epoch;
        self.me_mut().config_epoch = epoch;
        self.save(cx, true);
        self.broadcast_epoch(cx);
        let with = self.row(s).id;
        cx.emit(Fact::EpochSet { epoch, cause: EpochCause::Collision { with } });
    }

    /// Bumps this node's config epoch above all others, without an election. Returns false if it is
    /// already the highest.
    ///
    /// redis: clusterBumpConfigEpochWithoutConsensus @7.0.15
    pub fn bump_epoch(&mut self, cx: &mut Cx<'_>) -> bool {
        let max = self
            .rows()
            .iter()
            .filter(|r| r.id.is_some())
            .map(|r| r.config_epoch)
            .fold(self.current_epoch, u64::max);
        if self.me().config_epoch != 0 && self.me().config_epoch == max {
            return false;
        }
        self.current_epoch += 1;
        let epoch = self.current_epoch;
        self.me_mut().config_epoch = epoch;
        self.todo |= todo::SAVE_CONFIG | todo::FSYNC_CONFIG;
        self.broadcast_epoch(cx);
        cx.emit(Fact::EpochSet { epoch, cause: EpochCause::Bump });
        true
    }

    /// Schedules a broadcast of an epoch that was bumped without an election, in versions that
    /// broadcast such epochs.
    fn broadcast_epoch(&mut self, cx: &Cx<'_>) {
        if cx.rules.cluster.broadcasts_epoch {
            self.todo |= todo::BROADCAST;
        }
    }

    // ---- reset ----------------------------------------------------------------------------------

    /// redis: clusterCloseAllSlots @7.0.15
    pub fn close_all_slots(&mut self) {
        self.migrating_to.clear();
        self.importing_from.clear();
    }

    /// CLUSTER RESET. redis: clusterReset @7.0.15
    pub fn reset(&mut self, cx: &mut Cx<'_>, hard: bool) {
        if self.me().is(flag::SLAVE) {
            self.set_node_as_master(cx, ME);
            self.orders.push(Order::Lead);
            self.orders.push(Order::FlushAll);
        }
        self.start_shard(cx);
        self.close_all_slots();
        self.reset_manual_failover();
        self.assign_slots(cx, &SlotSet::from_range(0..=crate::slot::SLOTS - 1), None);
        let others: Vec<RowIdx> = self.nodes.order().iter().copied().filter(|&r| r != ME).collect();
        for r in others {
            self.delete_node(cx, r);
        }
        if hard {
            self.current_epoch = 0;
            self.last_vote_epoch = 0;
            self.me_mut().config_epoch = 0;
            cx.emit(Fact::EpochSet { epoch: 0, cause: EpochCause::HardReset });
            let name = super::super::registry::NodeName::random(&mut self.rng_name);
            let id = cx.names.node(name);
            cx.names.set_owner(id, cx.host);
            self.rename_row(ME, id, name);
            cx.emit(Fact::HardReset { node: id });
        }
        self.todo |= todo::SAVE_CONFIG | todo::UPDATE_STATE | todo::FSYNC_CONFIG;
    }

    // ---- replica migration ----------------------------------------------------------------------

    /// Returns the number of working replicas of each node, indexed by row.
    fn ok_replicas(&self) -> Vec<u32> {
        let mut counts = vec![0; self.rows().len()];
        for row in self.rows() {
            if row.id.is_some() && row.is(flag::SLAVE) && row.slaveof != NO_ROW && !row.failed() {
                counts[usize::from(row.slaveof)] += 1;
            }
        }
        counts
    }

    /// Migrates this replica to an orphaned master, if it is the one that should move.
    ///
    /// redis: clusterCron, clusterHandleSlaveMigration @7.0.15
    #[inline]
    pub(super) fn consider_migration(&mut self, cx: &mut Cx<'_>, now: u64) {
        if self.may_migrate() {
            let max_replicas = self.count_for_migration().max_replicas;
            self.migrate_if_candidate(cx, now, max_replicas);
        }
    }

    /// Returns whether replica migration is allowed, some master is orphaned, and this node's
    /// master has at least two working replicas and no fewer than any other master.
    #[inline]
    pub(super) fn may_migrate(&mut self) -> bool {
        let master = self.me().slaveof;
        if master == NO_ROW
            || self.count_replicas(master) < 2
            || !self.conf.cluster_allow_replica_migration
        {
            return false;
        }
        let migration_counts =
            self.nodes.migration_counts.unwrap_or_else(|| self.count_for_migration());
        migration_counts.orphaned > 0
            && migration_counts.max_replicas >= 2
            && migration_counts.mine == migration_counts.max_replicas
    }

    /// Counts orphaned masters and working replicas, for replica migration. The result is cached
    /// until a role changes.
    #[cold]
    fn count_for_migration(&mut self) -> MigrationCounts {
        let my_master = self.me().slaveof;
        let mut migration_counts = MigrationCounts { orphaned: 0, max_replicas: 0, mine: 0 };
        for (r, (row, ok)) in self.rows().iter().zip(self.ok_replicas()).enumerate() {
            if !row.id.is_some()
                || row.is(flag::MYSELF | flag::NOADDR | flag::HANDSHAKE | flag::FAIL)
                || !row.is_master()
            {
                continue;
            }
            if ok == 0 && row.numslots > 0 && row.is(flag::MIGRATE_TO) {
                migration_counts.orphaned += 1;
            }
            migration_counts.max_replicas = migration_counts.max_replicas.max(ok);
            if usize::from(my_master) == r {
                migration_counts.mine = ok;
            }
        }
        self.nodes.migration_counts = Some(migration_counts);
        migration_counts
    }

    #[cold]
    fn migrate_if_candidate(&mut self, cx: &mut Cx<'_>, now: u64, max_replicas: u32) {
        let my_master = self.me().slaveof;
        if !self.state_ok || my_master == NO_ROW {
            return;
        }
        let working = self
            .replicas_of(my_master)
            .filter(|&r| !self.row(r).is(flag::FAIL | flag::PFAIL))
            .count() as u32;
        if working <= self.conf.cluster_migration_barrier {
            return;
        }
        let mut target = NO_ROW;
        let mut candidate = ME;
        let counts = self.ok_replicas();
        for i in 0..self.nodes.len() {
            let r = self.nodes.order()[i];
            let row = self.row(r);
            let ok = if row.is_master() { counts[usize::from(r)] } else { 0 };
            let orphan = row.is_master() && !row.failed() && row.is(flag::MIGRATE_TO) && ok == 0;
            if orphan && target == NO_ROW && row.numslots > 0 {
                target = r;
            }
            let known = row.rare().orphaned_time;
            let since = match (orphan, known) {
                (false, _) => 0,
                (true, 0) => now,
                (true, t) => t,
            };
            if since != known {
                self.row_mut(r).rare_mut().orphaned_time = since;
            }
            if ok == max_replicas {
                // As in Redis, a failed replica with the smallest id prevents the migration.
                for s in self.replicas_of(r) {
                    if cx.names.node_name(self.row(s).id)
                        < cx.names.node_name(self.row(candidate).id)
                    {
                        candidate = s;
                    }
                }
            }
        }
        if target != NO_ROW
            && candidate == ME
            && now.saturating_sub(self.row(target).rare().orphaned_time) > MIGRATION_DELAY_MS
        {
            let master = self.row(target).id;
            cx.emit(Fact::MigratingTo { master });
            self.follow(cx, target, RoleBroadcast::Always);
        }
    }
}
