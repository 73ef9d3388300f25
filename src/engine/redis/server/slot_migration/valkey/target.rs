//! The target side of a migration. It imports the keys, hides them from clients, and claims the
//! slots when the source allows it. Its replicas track the import, so that they can clean up after
//! a failover.

use super::{Command, ConnId, Cx, Fact, Job, JobRole, JobState, Ranges, Server, owner_of, request};
use crate::base::Hex;
use crate::redis::server::refusal::Refusal;
use crate::redis::{ReplId, repl::part_len};

impl Server {
    /// Adds an import. Its keys are hidden until the slots are claimed.
    ///
    /// valkey: createSlotImportJob @9.1
    pub(super) fn add_import(&mut self, cx: &mut Cx<'_>, job: Job) {
        notice!(cx, "New slot import job created: {}.", job.description);
        self.db.imports.push((job.name, job.ranges.slots.clone()));
        self.slot_migrations.jobs.insert(0, job);
        self.slot_migrations.in_progress = true;
    }

    /// Returns the SELECT that precedes a write to database `db`, if the source sends one. A
    /// snapshot with keys always has one.
    ///
    /// valkey: rewriteSlotToAppendOnlyFileRio, clusterFeedSlotExportJobs @9.1
    pub(crate) fn select_for_job(&mut self, conn: ConnId, db: u32) -> Option<Command> {
        let i = self.job_on(conn)?;
        let before = self.slot_migrations.jobs[i].selected_db.replace(db);
        (before != Some(db)).then(|| request(&["SELECT", &db.to_string()]))
    }

    /// Counts the next part of the declared data as used memory.
    pub(crate) fn reserve_declared_part(&mut self, cx: &Cx<'_>, conn: ConnId) {
        let Some(i) = self.job_on(conn) else { return };
        let job = &mut self.slot_migrations.jobs[i];
        let (_, bytes) = cx.declared.in_slots(job.ranges.slots.len() as u64);
        job.declared_bytes = bytes.min(job.declared_bytes + part_len(bytes));
    }

    /// Returns the bytes of declared data that unfinished imports hold.
    pub(crate) fn imported_declared_bytes(&self) -> u64 {
        let running = self.slot_migrations.jobs.iter().filter(|job| !job.state.is_finished());
        running.map(|job| job.declared_bytes).sum()
    }

    /// Fails an import if `error` is about memory, and returns whether it did.
    ///
    /// valkey: clusterHandleSlotMigrationClientOOM @9.1
    pub(crate) fn fail_job_for_memory(
        &mut self,
        cx: &mut Cx<'_>,
        conn: ConnId,
        error: &str,
    ) -> bool {
        if Refusal::of(error) != Refusal::OutOfMemory {
            return false;
        }
        let Some(i) = self.job_on(conn) else { return false };
        let about = self.slot_migrations.jobs[i].description.clone();
        warning!(cx, "Slot migration {about} failed due to OOM");
        self.fail_job(cx, i, "Ran out of memory (OOM) during slot import");
        true
    }

    /// valkey: clusterHandleSlotMigrationErrorResponse @9.1
    pub(crate) fn fail_job_for_error(&mut self, cx: &mut Cx<'_>, conn: ConnId) {
        let Some(i) = self.job_on(conn) else { return };
        let why =
            "Failed to process command during slot migration. Check logs for more information";
        self.fail_job(cx, i, why);
    }

    /// Handles a message from the source.
    ///
    /// valkey: clusterCommandSyncSlotsSnapshotEof, clusterCommandSyncSlotsPaused,
    /// clusterCommandSyncSlotsFailoverGranted @9.1
    pub(super) fn handle_source_request(&mut self, cx: &mut Cx<'_>, i: usize, word: &[u8]) {
        let job = &mut self.slot_migrations.jobs[i];
        match (word, job.state) {
            (b"SNAPSHOT-EOF", JobState::ReceiveSnapshot) => {
                let what = "successfully received slot snapshot. Beginning incremental stream...";
                notice!(cx, "Slot migration {} {what}", job.description);
                job.selected_db.get_or_insert(0);
                job.send(cx, "REQUEST-PAUSE");
                job.set_state(cx, JobState::WaitingForPaused);
            }
            (b"PAUSED", JobState::WaitingForPaused) => {
                job.send(cx, "REQUEST-FAILOVER");
                job.set_state(cx, JobState::FailoverRequested);
            }
            // The slots are claimed at the end of the turn.
            (b"FAILOVER-GRANTED", JobState::FailoverRequested) => {
                job.set_state(cx, JobState::ImportGranted)
            }
            (b"SNAPSHOT-EOF" | b"PAUSED" | b"FAILOVER-GRANTED", _) => {
                let word = String::from_utf8_lossy(word).into_owned();
                self.reject_message(cx, i, &word, "but it is not its turn. Failing migration.");
            }
            _ => self.fail_job(cx, i, "Unknown SYNCSLOTS subcommand used"),
        }
    }

    /// valkey: performSlotImportJobFailover @9.1
    pub(super) fn take_over_import(&mut self, cx: &mut Cx<'_>, i: usize) {
        let Job { description: about, ranges, source, .. } = self.slot_migrations.jobs[i].clone();
        cx.emit(Fact::SlotMoveTaken { slots: ranges.text, from: source });
        self.take_over_slots(cx, &ranges.slots);
        if let Some(bus) = &mut self.bus {
            self.slot_migrations.pending_todo |= std::mem::take(&mut bus.todo);
        }
        let result = "This node is now the owner of the slots";
        notice!(cx, "Slot migration {about} completed successfully. {result}");
        self.finish_job(cx, i, JobState::Success, None);
    }

    /// Schedules the announcement of newly claimed slots. Slots are claimed at the end of a turn,
    /// after the bus has run, so the announcement only goes out at the end of the next turn. Until
    /// then, the old owner keeps writes paused.
    ///
    /// valkey: clusterDoBeforeSleep @9.1
    pub(crate) fn announce_taken_slots(&mut self) {
        if let Some(bus) = &mut self.bus {
            bus.todo |= std::mem::take(&mut self.slot_migrations.pending_todo);
        }
    }

    /// Deletes the keys of a failed import. valkey: delKeysNotOwnedByMyself @9.1
    pub(super) fn clean_up_import(&mut self, cx: &mut Cx<'_>, i: usize) {
        let Job { description: about, ranges, state_after_cleanup: then, message, .. } =
            self.slot_migrations.jobs[i].clone();
        notice!(cx, "Cleaning up slot migration {about} after {}", then.text());
        self.delete_foreign_keys(&ranges.slots);
        self.finish_job(cx, i, then, message.as_deref());
    }

    /// Fails an import if the source no longer owns the slots. If this node has become a replica,
    /// leaves the import to its new master. valkey: clusterUpdateSlotImportsOnOwnershipChange @9.1
    pub(super) fn check_import_ownership(&mut self, cx: &mut Cx<'_>, i: usize) {
        let job = &self.slot_migrations.jobs[i];
        if job.state == JobState::OnMaster {
            return;
        }
        if !self.is_master() {
            // This node is now a replica. Its master either knows how the import ended or will
            // replace this node's dataset.
            self.disconnect_job(cx, i);
            let job = &mut self.slot_migrations.jobs[i];
            job.tracks_master = true;
            job.set_state(cx, JobState::OnMaster);
            return;
        }
        let owner = owner_of(self, &job.ranges);
        if owner == Some(job.source) {
            return;
        }
        let me = self.bus.as_ref().map(|bus| bus.me().id);
        let why = if owner == me {
            "Slots were unexpectedly assigned to myself during import"
        } else {
            "Slots are no longer owned by source node"
        };
        self.fail_job(cx, i, why);
    }

    // ---- replicas and failover ------------------------------------------------------------------

    /// Tells the replicas how an import ended. valkey: propagateSyncSlotsFinish @9.1
    pub(super) fn replicate_job_end(&mut self, i: usize) {
        let job = &self.slot_migrations.jobs[i];
        let state = if job.state == JobState::Success { "SUCCESS" } else { "FAILED" };
        let name = Hex(&job.name).to_string();
        let mut words = vec!["CLUSTER", "SYNCSLOTS", "FINISH", "STATE", state, "NAME", &name];
        words.extend(job.message.iter().flat_map(|message| ["MESSAGE", &**message]));
        self.repl.feed_without_db(request(&words));
    }

    /// Fails all unfinished imports, for example after the old master was replaced.
    ///
    /// valkey: clusterCleanSlotImportsOnPromotion @9.1
    pub(crate) fn fail_imports(&mut self, cx: &mut Cx<'_>, why: &str) {
        for i in 0..self.slot_migrations.jobs.len() {
            let job = &self.slot_migrations.jobs[i];
            if !job.is_export && job.state.is_in_progress() {
                self.fail_job(cx, i, why);
            }
        }
    }

    /// Replaces all jobs with the unfinished imports in a newly loaded dataset. A master cleans
    /// them up, and a replica keeps track of them.
    ///
    /// valkey: clusterCleanSlotImportsBeforeLoad, clusterRDBLoadSlotImport,
    /// clusterCleanSlotImportsAfterLoad @9.1
    pub(crate) fn jobs_after_load(&mut self, cx: &mut Cx<'_>) {
        let arrivals = std::mem::take(&mut self.db.imports);
        self.slot_migrations.jobs.clear();
        for (name, slots) in arrivals {
            self.track_import(cx, name, Ranges::from_set(&slots));
        }
        if self.is_master() {
            self.fail_imports(cx, "Process restarted");
            self.end_jobs_turn(cx);
        }
    }

    /// Tracks an import that the master is running, or that was in progress when the loaded dataset
    /// was saved.
    pub(super) fn track_import(&mut self, cx: &mut Cx<'_>, name: ReplId, ranges: Ranges) {
        let job = Job::new(cx, name, ranges, JobRole::TrackImport);
        self.add_import(cx, job);
    }
}
