//! Periodic work for migration jobs, in the cron and at the end of a turn.

use super::{Cx, Job, JobState, Server};

impl Server {
    /// valkey: clusterSlotMigrationCron @9.1
    pub(crate) fn jobs_cron(&mut self, cx: &mut Cx<'_>) {
        if self.slot_migrations.jobs.is_empty() {
            return;
        }
        let timeout = u64::from(self.conf.repl_timeout);
        let each_second = self.is_cron_due(1);
        for i in 0..self.slot_migrations.jobs.len() {
            let job = &self.slot_migrations.jobs[i];
            let last = if job.is_export { job.acked } else { job.last_io };
            let awaits = job.state.is_in_progress()
                && !matches!(job.state, JobState::ExportGranted | JobState::OnMaster);
            if awaits && self.unixtime.saturating_sub(last) > timeout {
                let about = job.description.clone();
                warning!(
                    cx,
                    "Timing out slot migration {about} after not receiving ack for too long"
                );
                self.fail_job(cx, i, "Timed out after too long with no interaction");
                continue;
            }
            self.advance_job(cx, i);
            let job = &mut self.slot_migrations.jobs[i];
            if each_second && job.sends_acks() && !(job.is_export && job.sent_this_turn) {
                job.send(cx, "ACK");
            }
        }
        self.trim_job_log();
        self.unpause_after_exports();
    }

    /// valkey: clusterCleanupSlotMigrationLog @9.1
    fn trim_job_log(&mut self) {
        let most = self.conf.number_or_zero(crate::params::MIGRATION_LOG_MAX_LEN).max(0) as usize;
        let jobs = &mut self.slot_migrations.jobs;
        while jobs.len() > most {
            let Some(oldest) = jobs.iter().rposition(|job| job.state.is_finished()) else { return };
            jobs.remove(oldest);
        }
    }

    /// Runs at the end of each event loop iteration. Checks the ownership of migrating slots,
    /// claims slots that the source has granted, and cleans up after failed imports.
    pub(crate) fn end_jobs_turn(&mut self, cx: &mut Cx<'_>) {
        for i in 0..self.slot_migrations.jobs.len() {
            let job = &self.slot_migrations.jobs[i];
            if job.state.is_in_progress() {
                if job.is_export {
                    self.check_export_ownership(cx, i);
                } else {
                    self.check_import_ownership(cx, i);
                }
            }
            // Exports advance only in the cron, because they may fork a child, and all messages to
            // the target must have been sent before the fork.
            if matches!(
                self.slot_migrations.jobs[i].state,
                JobState::CleaningUp | JobState::ImportGranted
            ) {
                self.advance_job(cx, i);
            }
        }
    }

    /// Sends the queued writes of each migration, unless a child is still sending its snapshot.
    pub(crate) fn flush_jobs(&mut self, cx: &mut Cx<'_>) {
        for job in self.slot_migrations.jobs.iter_mut().filter(|job| job.conn.is_some()) {
            if job.state != JobState::Snapshotting {
                job.pending_writes.flush(cx, job.conn);
            }
            job.sent_this_turn = false;
        }
    }

    fn advance_job(&mut self, cx: &mut Cx<'_>, i: usize) {
        match self.slot_migrations.jobs[i].state {
            JobState::CleaningUp => self.clean_up_import(cx, i),
            JobState::ImportGranted if self.slot_migrations.prevents_takeover => {}
            JobState::ImportGranted => self.take_over_import(cx, i),
            _ if self.slot_migrations.jobs[i].is_export => self.advance_export(cx, i),
            _ => {}
        }
    }

    /// Fails all jobs because of FLUSHALL or FLUSHDB.
    ///
    /// valkey: clusterHandleFlushDuringSlotMigration @9.1
    pub(crate) fn cancel_jobs(&mut self, cx: &mut Cx<'_>) {
        for i in 0..self.slot_migrations.jobs.len() {
            if self.slot_migrations.jobs[i].state.is_in_progress() {
                self.fail_job(cx, i, "Data was flushed");
            }
        }
    }
}

impl Job {
    /// valkey: canSlotMigrationJobSendAck @9.1
    fn sends_acks(&self) -> bool {
        use JobState::{FailoverRequested, ImportGranted, ReceiveSnapshot, WaitingForPaused};
        use JobState::{Paused, Streaming, WaitingToPause, WaitingToSnapshot};
        let imports = matches!(
            self.state,
            ReceiveSnapshot | WaitingForPaused | FailoverRequested | ImportGranted
        );
        let exports = matches!(self.state, WaitingToSnapshot | Streaming | WaitingToPause | Paused);
        (imports || exports) && self.conn.is_some()
    }
}
