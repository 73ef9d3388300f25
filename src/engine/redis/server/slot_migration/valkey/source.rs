//! The source of a migration. It sends a snapshot and later writes, and pauses writes for the
//! handover.

use super::{
    Bytes, Command, ConnId, Cx, Fact, Job, JobState, Message, Server, Value, connect, owner_of,
    request, syncslots,
};
use crate::params::{MANUAL_TIMEOUT, MAX_FAILOVER_REPL_BYTES};
use crate::redis::access::master_auth;

/// Minimum time in ms that the target is given to claim the slots.
///
/// valkey: CLUSTER_OPERATION_TIMEOUT @9.1
const GRANT_TIMEOUT: u64 = 2000;
/// Writes are paused for this multiple of `cluster-manual-failover-timeout`.
///
/// valkey: CLUSTER_MF_PAUSE_MULT @9.1
const PAUSE_MULT: u64 = 2;

impl Server {
    /// Connects to the target. valkey: connectSlotExportJob @9.1
    pub(super) fn start_export(&mut self, cx: &mut Cx<'_>, i: usize) {
        let Job { description: about, ranges, target, .. } = self.slot_migrations.jobs[i].clone();
        cx.emit(Fact::SlotMoveBegun { slots: ranges.text, to: target });
        let Some((conn, addr)) = connect(self, cx, target) else {
            self.fail_job(cx, i, "Unable to connect to target node: target node not found");
            return;
        };
        let at = addr.ip.to_string();
        notice!(cx, "Connecting slot migration {about} (ip: {at}, port {})", addr.port);
        self.slot_migrations.jobs[i].conn = conn;
    }

    /// Handles the result of connecting to a target.
    pub(crate) fn target_connected(&mut self, cx: &mut Cx<'_>, conn: ConnId, error: Option<&str>) {
        let Some(i) = self.slot_migrations.jobs.iter().position(|job| job.conn == conn) else {
            return;
        };
        if let Some(error) = error {
            self.slot_migrations.jobs[i].conn = ConnId::NONE;
            self.fail_job(cx, i, &format!("Unable to connect to target node: {error}"));
            return;
        }
        let auth = master_auth(&self.conf);
        let job = &mut self.slot_migrations.jobs[i];
        notice!(cx, "Slot migration {} connection established.", job.description);
        let Some(words) = auth else {
            job.establish(cx);
            return;
        };
        job.set_state(cx, JobState::SendAuth);
        cx.send(conn, Message::Request(words.iter().map(|&word| Bytes::from(word)).collect()));
        job.set_state(cx, JobState::ReadAuth);
    }

    /// Handles the reply to AUTH or ESTABLISH.
    ///
    /// valkey: slotMigrationJobReadAuthResponse, slotMigrationJobReadEstablishResponse @9.1
    pub(super) fn receive_export_reply(&mut self, cx: &mut Cx<'_>, i: usize, value: &Value) {
        let refusal = value.is_error().then(|| value.as_str().unwrap_or_default().to_string());
        let job = &mut self.slot_migrations.jobs[i];
        match (job.state, refusal) {
            (JobState::ReadAuth, None) => {
                notice!(cx, "Successfully authenticated slot migration {}", job.description);
                job.establish(cx);
            }
            (JobState::ReadAuth, Some(error)) => {
                self.fail_job(cx, i, &format!("Failed to AUTH to target node: -{error}"));
            }
            (JobState::ReadEstablish, None) => {
                job.set_state(cx, JobState::WaitingToSnapshot);
                job.send(cx, "ACK");
            }
            (JobState::ReadEstablish, Some(error)) => {
                self.fail_job(
                    cx,
                    i,
                    &format!("Received error during handshake to target: -{error}\r\n"),
                );
            }
            _ => {}
        }
    }

    /// valkey: proceedWithSlotMigration, the exporting states @9.1
    pub(super) fn advance_export(&mut self, cx: &mut Cx<'_>, i: usize) {
        let now = cx.now.ms();
        let job = &self.slot_migrations.jobs[i];
        let about = job.description.clone();
        match job.state {
            // Only one child can run at a time, and messages to the target have to be sent before
            // the fork.
            JobState::WaitingToSnapshot if self.persist.child.is_some() || job.sent_this_turn => {}
            JobState::WaitingToSnapshot => {
                notice!(cx, "Beginning snapshot of slot migration {about}.");
                let slots = job.ranges.slots.clone();
                let conn = job.conn;
                let to = job.target;
                let keys = self.start_slot_copy(cx, &slots, conn, syncslots("SNAPSHOT-EOF"));
                // Use the same process id that other log lines show for this child.
                let child = u64::from(self.pid) + 50 + self.persist.forks % 50;
                notice!(cx, "Started child process {child} for slot migration {about}");
                cx.emit(Fact::SlotMoveCopies { keys, to });
                self.slot_migrations.jobs[i].set_state(cx, JobState::Snapshotting);
            }
            JobState::WaitingToPause => self.try_to_pause(cx, i),
            JobState::Paused if job.has_pause_ended(now) => {
                warning!(cx, "Slot migration {about} timed out during slot failover.");
                self.fail_job(cx, i, "Timed out before streaming completed");
            }
            JobState::ExportGranted if job.has_pause_ended(now) => {
                warning!(
                    cx,
                    "Write loss risk! During slot migration {about}, new owner did not broadcast \
                     ownership before we unpaused ourselves. Any writes we have recorded since \
                     unpausing may be lost!"
                );
                let why = "Unpaused before migration completed (migration may have succeeded with \
                           lost writes)";
                self.fail_job(cx, i, why);
            }
            _ => {}
        }
    }

    /// valkey: backgroundSlotMigrationDoneHandler @9.1
    pub(crate) fn job_copy_done(&mut self, cx: &mut Cx<'_>, worked: bool, killed: bool) {
        let outcome = match (worked, killed) {
            (true, _) => "terminated with success",
            (false, false) => "error",
            (false, true) => "terminated by signal 10",
        };
        log!(cx, !worked, "Background SLOT MIGRATION transfer {outcome}");
        let copies = |job: &Job| job.is_export && job.state == JobState::Snapshotting;
        let Some(i) = self.slot_migrations.jobs.iter().position(copies) else { return };
        if worked {
            self.slot_migrations.jobs[i].start_streaming(cx);
        } else {
            let about = self.slot_migrations.jobs[i].description.clone();
            warning!(cx, "Child process failed to snapshot slot migration {about}");
            self.fail_job(cx, i, "Failed to perform snapshot");
        }
    }

    pub(super) fn handle_target_request(&mut self, cx: &mut Cx<'_>, i: usize, word: &[u8]) {
        let now = cx.now.ms();
        let job = &mut self.slot_migrations.jobs[i];
        match (word, job.state) {
            // The parent may not have noticed yet that the child has finished.
            (b"REQUEST-PAUSE", JobState::Streaming | JobState::Snapshotting) => {
                if job.state == JobState::Snapshotting {
                    job.start_streaming(cx);
                }
                self.try_to_pause(cx, i);
                if self.slot_migrations.jobs[i].state == JobState::Streaming {
                    self.slot_migrations.jobs[i].set_state(cx, JobState::WaitingToPause);
                }
            }
            (b"REQUEST-PAUSE", _) => {
                let why = "but the client was not streaming incremental updates.";
                self.reject_message(cx, i, "REQUEST-PAUSE", why);
            }
            (b"REQUEST-FAILOVER", JobState::Paused) if job.has_pause_ended(now) => {
                self.fail_job(cx, i, "Unpaused before failover completed");
            }
            (b"REQUEST-FAILOVER", JobState::Paused) => {
                job.paused_until = job.paused_until.max(Some(now + GRANT_TIMEOUT));
                let until = job.paused_until;
                job.send(cx, "FAILOVER-GRANTED");
                job.set_state(cx, JobState::ExportGranted);
                self.slot_migrations.paused_until = self.slot_migrations.paused_until.max(until);
            }
            (b"REQUEST-FAILOVER", _) => {
                self.reject_message(
                    cx,
                    i,
                    "REQUEST-FAILOVER",
                    "but the client was not in the paused state.",
                );
            }
            _ => self.fail_job(cx, i, "Unknown SYNCSLOTS subcommand used"),
        }
    }

    /// Pauses writes once the target has nearly caught up. valkey: slotExportTryDoPause @9.1
    fn try_to_pause(&mut self, cx: &mut Cx<'_>, i: usize) {
        let most = self.conf.number_or_zero(MAX_FAILOVER_REPL_BYTES);
        let timeout =
            self.conf.set_number(MANUAL_TIMEOUT).unwrap_or(cx.rules.cluster.manual_timeout);
        let now = cx.now.ms();
        let job = &mut self.slot_migrations.jobs[i];
        let left = job.pending_writes.buffer_memory();
        let is_far_behind = most >= 0 && left > most as u64;
        if self.slot_migrations.prevents_pause || is_far_behind {
            return;
        }
        let why = format!("to allow slot migration {} to finalize failover", job.description);
        notice!(cx, "Pausing writes (remaining_repl_size is {left}) {why}.");
        job.paused_since = Some(now);
        job.paused_until = Some(now + PAUSE_MULT * u64::from(timeout));
        let to = job.target;
        let until = job.paused_until;
        job.send(cx, "PAUSED");
        job.set_state(cx, JobState::Paused);
        cx.emit(Fact::SlotMovePauses { to });
        self.slot_migrations.paused_until = self.slot_migrations.paused_until.max(until);
    }

    /// Resumes writes, unless another job still needs them paused.
    ///
    /// valkey: slotExportTryUnpause @9.1
    pub(super) fn unpause_after_exports(&mut self) {
        let pauses = |job: &Job| job.paused_until.is_some();
        if self.slot_migrations.paused_until.is_some()
            && !self.slot_migrations.jobs.iter().any(pauses)
        {
            self.slot_migrations.paused_until = None;
            self.resume_postponed();
        }
    }

    /// valkey: clusterUpdateSlotExportsOnOwnershipChange, checkSlotExportOwnership @9.1
    pub(super) fn check_export_ownership(&mut self, cx: &mut Cx<'_>, i: usize) {
        let job = &self.slot_migrations.jobs[i];
        let owner = owner_of(self, &job.ranges);
        let about = job.description.clone();
        if owner == Some(job.target) {
            notice!(cx, "Slot migration {about} slots are now owned by target node.");
            self.finish_job(cx, i, JobState::Success, None);
        } else if owner != self.bus.as_ref().map(|bus| bus.me().id) {
            warning!(
                cx,
                "Slot migration {about} contains slots that are no longer all owned by myself"
            );
            self.fail_job(cx, i, "Slots are no longer owned by myself");
        }
    }

    /// Deletes the keys of a lost slot if an unfinished job is exporting it. Returns false if there
    /// is no such job.
    pub(crate) fn delete_exported_by_job(&mut self, slot: u16) -> bool {
        let gave = |job: &Job| {
            job.is_export && job.state.is_in_progress() && job.ranges.slots.contains(slot)
        };
        let Some(i) = self.slot_migrations.jobs.iter().position(gave) else { return false };
        self.slot_migrations.jobs[i].deleted_keys += self.delete_slot_keys(slot, true);
        true
    }

    /// Records the end of an export in the trace.
    pub(super) fn emit_export_end(&mut self, cx: &mut Cx<'_>, i: usize) {
        let now = cx.now.ms();
        let job = &self.slot_migrations.jobs[i];
        let slots = job.ranges.text.clone();
        let to = job.target;
        let keys = job.deleted_keys;
        if job.state == JobState::Success {
            cx.emit(Fact::SlotMoveDone {
                to,
                ms: now.saturating_sub(job.paused_since.unwrap_or(0)),
                keys,
            });
        } else {
            let why = job.message.clone().unwrap_or_else(|| "cancelled".into());
            cx.emit(Fact::SlotMoveFailed { slots, why });
        }
    }
}

impl Job {
    fn has_pause_ended(&self, now_ms: u64) -> bool {
        self.paused_until.is_none_or(|until| until < now_ms)
    }

    /// valkey: generateSyncSlotsEstablishCommand @9.1
    fn establish(&mut self, cx: &mut Cx<'_>) {
        self.set_state(cx, JobState::SendEstablish);
        let source = cx.names.node_name(self.source).to_string();
        let name = crate::base::Hex(&self.name).to_string();
        let words =
            ["CLUSTER", "SYNCSLOTS", "ESTABLISH", "SOURCE", &source, "NAME", &name, "SLOTSRANGE"];
        let words: Command = request(&words).iter().cloned().chain(self.ranges.words()).collect();
        cx.send(self.conn, Message::Request(words));
        self.set_state(cx, JobState::ReadEstablish);
    }

    /// valkey: slotExportBeginStreaming @9.1
    fn start_streaming(&mut self, cx: &mut Cx<'_>) {
        self.set_state(cx, JobState::Streaming);
        notice!(cx, "Slot migration {} snapshot finished, starting streaming.", self.description);
        cx.emit(Fact::SlotMoveStreams { to: self.target });
    }
}
