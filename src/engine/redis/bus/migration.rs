//! Replica migration: a master that has lost all its replicas gets one from the master with the
//! most.

use super::node::{Flags, ME, Node};
use super::{Bus, time::Mstime};
use crate::redis::{Cx, rules::RoleBroadcast};
use crate::trace::Fact;

/// How long a master must be orphaned before a replica migrates to it.
///
/// redis: CLUSTER_SLAVE_MIGRATION_DELAY @7.0.15
const MIGRATION_DELAY_MS: u64 = 5000;

impl Bus {
    /// Returns whether replica migration is allowed, some master is orphaned, and this node's
    /// master has at least two working replicas and no fewer than any other master.
    ///
    /// redis: the end of clusterCron @7.0.15
    pub(super) fn may_migrate(&mut self) -> bool {
        let has_sibling = self.me().slaveof.is_some_and(|m| self.nodes.replica_count(m) >= 2);
        if !has_sibling || !self.conf.cluster_allow_replica_migration {
            return false;
        }
        let census = self.nodes.replica_census();
        census.orphaned_masters > 0 && census.most >= 2 && census.of_my_master == census.most
    }

    /// Moves this replica to an orphaned master, if it is the one that should move.
    ///
    /// redis: clusterHandleSlaveMigration @7.0.15
    pub(super) fn handle_replica_migration(&mut self, cx: &mut Cx<'_>) {
        let now = Mstime::from(cx.now);
        let Some(my_master) = self.me().slaveof else { return };
        let is_working = |&replica: &Node| !self.row(replica).is(Flags::FAILING);
        let siblings = self.nodes.replicas_of(my_master).filter(is_working).count() as u32;
        if !self.state_ok || siblings <= self.conf.cluster_migration_barrier {
            return;
        }

        // The target is the first orphaned master. The candidate is the replica with the smallest
        // id among those of the masters with the most.
        let most = self.nodes.replica_census().most;
        let working_replicas = self.nodes.working_replicas();
        let mut target = None;
        let mut candidate = ME;
        for node in self.nodes.order().to_vec() {
            let row = self.row(node);
            let replicas = if row.is_master() { working_replicas(node) } else { 0 };
            let is_orphaned =
                row.is_master() && !row.failed() && row.is(Flags::MIGRATE_TO) && replicas == 0;
            if is_orphaned && row.numslots > 0 && target.is_none() {
                target = Some(node);
            }
            if is_orphaned != row.rare().orphaned_time.is_some() {
                self.row_mut(node).rare_mut().orphaned_time = is_orphaned.then_some(now);
            }
            if replicas == most {
                // As in Redis, a failed replica with the smallest id prevents the migration.
                for replica in self.nodes.replicas_of(node) {
                    if self.name(cx, replica) < self.name(cx, candidate) {
                        candidate = replica;
                    }
                }
            }
        }

        if let Some(target) = target
            && candidate == ME
            && now.since(self.row(target).rare().orphaned_time) > MIGRATION_DELAY_MS
        {
            cx.emit(Fact::MigratingTo { master: self.id(target) });
            self.follow(cx, target, RoleBroadcast::Always);
        }
    }
}
