//! Slot migration commands that Redis and Valkey share, or that dispatch to the Redis or Valkey
//! implementation.

use super::{Caller, Command, ConnId, Cx, Reply, Server, SlotMigrations, redis, valkey};
use crate::base::release::VALKEY_9_0;

pub use redis::commands::migration;
pub use valkey::commands::{cancelslotmigrations, getslotmigrations, migrateslots};

impl SlotMigrations {
    /// Returns the flag that CLIENT LIST shows for a slot migration connection.
    ///
    /// valkey: catClientInfoString @9.1
    pub fn client_flag(&self, conn: ConnId) -> Option<char> {
        let imports = self.jobs.iter().any(|job| job.conn == conn);
        let exports = self.task.as_ref().is_some_and(|task| task.uses_conn(conn));
        if imports { Some('i') } else { exports.then_some('g') }
    }
}

impl Server {
    /// DEBUG SLOTMIGRATION PREVENT-PAUSE 0|1 | PREVENT-FAILOVER 0|1. Returns false if this release
    /// does not have the option.
    ///
    /// valkey: debugCommand @9.1
    pub(crate) fn set_migration_debug_option(
        &mut self,
        cx: &Cx<'_>,
        phase: &[u8],
        on: bool,
    ) -> bool {
        let held = match phase.to_ascii_lowercase().as_slice() {
            b"prevent-pause" => &mut self.slot_migrations.prevents_pause,
            b"prevent-failover" => &mut self.slot_migrations.prevents_takeover,
            _ => return false,
        };
        let knows = cx.release().includes(VALKEY_9_0);
        *held = on && knows;
        knows
    }

    /// Returns an error if a migration conflicts with CLUSTER SETSLOT. In Valkey, any unfinished
    /// migration conflicts. In Redis, only a migration of this slot or a pending deletion of its
    /// keys conflicts.
    ///
    /// valkey: clusterParseSetSlotCommand @9.1
    /// redis: clusterCommandSpecial @8.4
    pub(crate) fn setslot_conflict(&self, cx: &Cx<'_>, slot: u16) -> Option<String> {
        let moves = &self.slot_migrations;
        if !self.is_master() || !moves.in_progress {
            return None;
        }
        if cx.release().valkey {
            let unfinished = || moves.jobs.iter().filter(|job| !job.state.is_finished());
            if unfinished().any(|job| !job.is_export) {
                return Some("Slot import in progress.".to_string());
            }
            return unfinished().next().map(|_| "Slot export in progress.".to_string());
        }
        if moves.task.as_ref().is_some_and(|task| task.covers(slot)) {
            return Some(format!(
                "Slot {slot} is currently in an active atomic slot migration. CLUSTER SETSLOT \
                 cannot be used at this time. To perform a legacy slot migration instead, first \
                 cancel the ongoing task with CLUSTER MIGRATION CANCEL"
            ));
        }
        if moves.pending_trims.iter().any(|ranges| ranges.slots.contains(slot)) {
            return Some(format!(
                "There is a pending trim job for slot {slot}. Most probably, this is due to a \
                 failed atomic slot migration. CLUSTER SETSLOT cannot be used at this time. \
                 Please retry later once the trim job is completed."
            ));
        }
        None
    }
}

/// CLUSTER SYNCSLOTS, the internal command between source and target.
pub fn syncslots(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    if cx.release().valkey {
        valkey::commands::syncslots(server, cx, caller, args)
    } else {
        redis::commands::syncslots(server, cx, caller, args)
    }
}
