//! What would have prevented the lost writes of a run. Unlike [`Cause::remedy`], this leaves out
//! settings that are already in force, and those that would not have helped.

use super::book::{Book, OwnerChange};
use super::{Cause, clients};
use crate::base::{Id as _, Localized, localized};
use crate::params::AppendFsync;
use crate::world::World;

const NO_ADVICE: Localized = localized("", "");

const WAIT_FOR_ONE: Localized = Cause::DiedFirst.advice();

const WAIT_FOR_ALL: Localized = localized(
    "run WAIT with the number of all replicas after the write, because any of them may be promoted",
    "写入后执行 WAIT，等待全部从节点：任何一个从节点都可能被提升",
);

const PROMOTE_FIRST: Localized = localized(
    "have a replica replace the master before its process is back",
    "在主节点的进程恢复之前，先让从节点取代它",
);

impl Book {
    /// Returns what would have prevented the writes that were lost for this reason. Empty if
    /// nothing is known to help.
    pub(crate) fn prevention(&self, w: &World, cause: Cause) -> Localized {
        match cause {
            Cause::DiedFirst | Cause::Frozen | Cause::Partitioned | Cause::Superseded => {
                self.replication_advice(w, cause)
            }
            // An orderly handover needs a master that answers.
            Cause::Forced | Cause::Resynced
                if self.owner_changes_by(cause).any(|change| !change.was_reachable) =>
            {
                self.replication_advice(w, cause)
            }
            // Sentinels send REPLICAOF themselves.
            Cause::Resynced if w.plan.has_sentinels() => self.replication_advice(w, cause),
            Cause::EmptyRestart | Cause::OldFile => self.persistence_advice(w, cause),
            _ => cause.advice(),
        }
    }

    fn owner_changes_by(&self, cause: Cause) -> impl Iterator<Item = &OwnerChange> {
        self.owner_changes.iter().filter(move |change| change.cause == cause)
    }

    /// Returns advice for writes that the new master did not have.
    fn replication_advice(&self, w: &World, cause: Cause) -> Localized {
        if self.owner_changes_by(cause).any(|change| change.was_restarted) {
            return localized(
                "keep a restarted replica from being promoted until it has synchronised again. \
                 WAIT does not help if the replica loses what it confirmed",
                "重启过的从节点重新同步之前，不要让它被提升。从节点确认之后又丢了数据，WAIT \
                 也无济于事",
            );
        }
        let waits_for_all = clients(w).any(|(host, client)| {
            let wait = client.app().and_then(|app| app.spec().wait);
            let is_enough = wait.is_some_and(|(count, _)| count as usize >= self.max_replicas);
            is_enough && self.has_lost(host, cause)
        });
        if waits_for_all {
            return NO_ADVICE;
        }
        if self.max_replicas > 1 {
            return WAIT_FOR_ALL;
        }
        let needs_replicas = w.servers().any(|(_, s)| s.conf.min_replicas_to_write > 0);
        match cause {
            Cause::Partitioned if needs_replicas => localized(
                "run WAIT 1 after the write. min-replicas-to-write takes effect only after \
                 min-replicas-max-lag",
                "写入后执行 WAIT 1。min-replicas-to-write 要过了 min-replicas-max-lag 才起作用",
            ),
            Cause::Partitioned | Cause::Superseded => cause.advice(),
            _ => WAIT_FOR_ONE,
        }
    }

    /// Returns advice for writes that a restarted master did not load.
    fn persistence_advice(&self, w: &World, cause: Cause) -> Localized {
        let mut has_aof = true;
        let mut syncs_always = true;
        let mut was_wiped = false;
        for change in self.owner_changes_by(cause) {
            let node = &w.plan.nodes[change.to.host.index()];
            let conf = w.hosts[change.to.host].disk.conf.as_ref().unwrap_or(&node.conf);
            has_aof &= conf.appendonly;
            syncs_always &= conf.appendfsync == AppendFsync::Always;
            let mut actions = w.step_times().map(|(_, step)| &step.action);
            was_wiped |= actions.any(|it| it.wipes_disk() && it.node() == Some(&node.name));
        }
        let has_replicas = self.max_replicas > 0;
        if was_wiped || has_aof && syncs_always {
            let add_replica = localized(
                "add a replica, and have it replace the master before its process is back",
                "添加一个从节点，并在主节点的进程恢复之前让它取代主节点",
            );
            return if has_replicas { PROMOTE_FIRST } else { add_replica };
        }
        if has_aof {
            return localized("set appendfsync always", "设置 `appendfsync always`");
        }
        if syncs_always {
            return localized("set appendonly yes", "设置 `appendonly yes`");
        }
        if has_replicas {
            return cause.advice();
        }
        localized(
            "set appendonly yes, and appendfsync always to survive a power loss",
            "设置 `appendonly yes`；要经得起断电，再设置 `appendfsync always`",
        )
    }
}
