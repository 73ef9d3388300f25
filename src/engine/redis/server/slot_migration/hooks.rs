//! Slot migration hooks. The server calls them for events on migration connections, after each
//! event loop iteration, and when its role or dataset changes.

use super::{ConnId, Cx, Message, Server, SlotMigrations};

impl SlotMigrations {
    /// Returns whether the cron has nothing to do for slot migrations.
    pub fn is_idle(&self) -> bool {
        self.jobs.is_empty()
            && self.task.is_none()
            && self.finished_tasks.is_empty()
            && self.pending_trims.is_empty()
    }
}

impl Server {
    /// Handles the result of connecting to another node.
    pub(crate) fn migration_connected(
        &mut self,
        cx: &mut Cx<'_>,
        conn: ConnId,
        error: Option<&str>,
    ) {
        if self.slot_migrations.task.as_ref().is_some_and(|task| task.uses_conn(conn)) {
            self.source_connected(cx, conn, error);
        } else {
            self.target_connected(cx, conn, error);
        }
    }

    pub(crate) fn migration_received(&mut self, cx: &mut Cx<'_>, conn: ConnId, message: Message) {
        if self.slot_migrations.task.as_ref().is_some_and(|task| task.uses_conn(conn)) {
            self.receive_from_source(cx, conn, message);
        } else {
            self.receive_for_job(cx, conn, message);
        }
    }

    pub(crate) fn migration_closed(&mut self, cx: &mut Cx<'_>, conn: ConnId) {
        self.slot_migrations.internal_conns.retain(|internal| internal.conn != conn);
        let Some(task) = self.slot_migrations.task.as_mut().filter(|task| task.uses_conn(conn))
        else {
            self.job_disconnected(cx, conn);
            return;
        };
        let why = task.connection_lost(conn);
        self.stop_slot_copy(conn);
        if let Some(why) = why {
            self.fail_task(cx, why);
        }
    }

    /// Sends this turn's writes to the migration targets.
    pub(crate) fn flush_slot_migrations(&mut self, cx: &mut Cx<'_>) {
        self.flush_jobs(cx);
        let moves = &mut self.slot_migrations;
        if let Some(task) = &mut moves.task {
            task.flush(cx);
        }
        moves.in_progress = moves.task.is_some()
            || !moves.pending_todo.is_empty()
            || !moves.pending_trims.is_empty()
            || moves.jobs.iter().any(|job| !job.state.is_finished());
    }

    /// Handles the exit of the child process that sends the snapshot.
    pub(crate) fn slot_copy_done(&mut self, cx: &mut Cx<'_>, worked: bool, killed: bool) {
        if self.slot_migrations.task.is_some() {
            self.task_copy_done(cx, worked);
            return;
        }
        self.job_copy_done(cx, worked, killed);
    }

    /// Cancels all migrations because of FLUSHALL or FLUSHDB.
    pub(crate) fn cancel_slot_migrations(&mut self, cx: &mut Cx<'_>, command: &[u8]) {
        self.cancel_jobs(cx);
        if self.slot_migrations.task.is_some() {
            self.cancel_task(cx, &String::from_utf8_lossy(command));
        }
    }

    /// Cleans up the old master's migrations after this replica is promoted.
    pub(crate) fn slot_migrations_after_promotion(&mut self, cx: &mut Cx<'_>) {
        self.fail_imports(cx, "A failover occurred during slot import");
        self.task_after_promotion(cx);
        if cx.rules.cluster.drops_foreign_keys {
            self.delete_unowned_keys(cx);
        }
        self.slot_migrations.in_progress |= !self.slot_migrations.is_idle();
    }

    fn delete_unowned_keys(&mut self, cx: &mut Cx<'_>) {
        let Some(bus) = &self.bus else { return };
        let me = bus.me().id;
        let is_foreign = |slot: &u16| {
            let owner = bus.owners.get(*slot);
            owner.is_some_and(|owner| owner != me) && !bus.importing_from.contains_key(slot)
        };
        let arriving = self.db.importing_slots();
        let slots =
            self.db.used_slots().filter(|slot| is_foreign(slot) && !arriving.contains(*slot));
        for slot in slots.collect::<Vec<u16>>() {
            notice!(
                cx,
                "I have keys for slot {slot}, but the slot is assigned to another node. Deleting \
                 keys in the slot."
            );
            self.delete_slot_keys(slot, true);
        }
    }

    /// After loading a dataset, cleans up migrations that were in progress when it was saved.
    /// Replicas leave this to their master.
    pub(crate) fn slot_migrations_after_load(&mut self, cx: &mut Cx<'_>) {
        if cx.release().valkey {
            self.jobs_after_load(cx);
        } else if self.is_master() {
            self.task_after_promotion(cx);
        }
        self.slot_migrations.in_progress |= !self.slot_migrations.is_idle();
    }

    /// Handles the loss of a slot. Returns false if no migration exported the slot, in which case
    /// the caller must delete its keys.
    pub(crate) fn delete_exported_slot(&mut self, slot: u16) -> bool {
        self.delete_exported_by_job(slot)
            || self.slot_migrations.task.as_ref().is_some_and(|task| task.has_handed_off(slot))
    }
}
