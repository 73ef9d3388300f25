//! Atomic slot migration in Valkey 9.0, started by running CLUSTER MIGRATESLOTS on the source.
//!
//! The source connects to the target. Each node tracks the migration as a job, and the two
//! communicate through CLUSTER SYNCSLOTS. Finished jobs are kept for CLUSTER GETSLOTMIGRATIONS.

pub(super) mod commands;
mod rounds;
mod source;
mod target;

use std::sync::Arc;

use super::{PendingWrites, Ranges, SLOTS_TAG, connect, owner_of};
use crate::base::release::VALKEY_9_1;
use crate::base::{Bytes, Hex};
use crate::redis::request::{Command, request};
use crate::redis::{Cx, Message, ReplId, server::Server};
use crate::resp::Value;
use crate::trace::{ConnId, Fact, NodeId};

states! {
    JobState:
    // ---- target
    #[default]
    WaitAck = "waiting-for-ack",
    ReceiveSnapshot = "receiving-snapshot",
    WaitingForPaused = "waiting-for-paused",
    FailoverRequested = "failover-requested",
    /// The target has permission to claim the slots.
    ImportGranted = "failover-granted",
    /// The job failed, and imported keys have to be deleted.
    CleaningUp = "cleaning-up",
    /// This node is a replica, and its master is importing.
    OnMaster = "occurring-on-primary",
    // ---- source
    Connecting = "connecting",
    SendAuth = "sending-auth-command",
    ReadAuth = "reading-auth-response",
    SendEstablish = "sending-establish-command",
    ReadEstablish = "reading-establish-response",
    WaitingToSnapshot = "waiting-to-snapshot",
    Snapshotting = "snapshotting",
    Streaming = "replicating",
    WaitingToPause = "waiting-to-pause",
    Paused = "failover-paused",
    /// The target has permission to claim the slots, and may already have done so.
    ExportGranted = "failover-granted",
    // ---- finished
    Failed = "failed",
    Cancelled = "cancelled",
    Success = "success",
}

/// valkey: slotMigrationJobState, slotMigrationJobStateToString @9.1
impl JobState {
    pub(super) fn is_finished(self) -> bool {
        matches!(self, JobState::Failed | JobState::Cancelled | JobState::Success)
    }
    fn is_in_progress(self) -> bool {
        !self.is_finished() && self != JobState::CleaningUp
    }
}

/// A slot migration, as the source or the target sees it. valkey: slotMigrationJob @9.1
#[derive(Clone, Debug, Default)]
pub(super) struct Job {
    name: ReplId,
    /// Whether this node is the source.
    pub(super) is_export: bool,
    ranges: Ranges,
    source: NodeId,
    target: NodeId,
    /// Whether this node only tracks the import, because its master is running it or it was found
    /// in a loaded dataset. If so, GETSLOTMIGRATIONS omits the source and target.
    tracks_master: bool,
    /// When the job was created. This and the following times are in Unix seconds.
    created: u64,
    changed: u64,
    acked: u64,
    last_io: u64,
    pub(super) state: JobState,
    /// The state to enter once cleanup has finished.
    state_after_cleanup: JobState,
    message: Option<Arc<str>>,
    pub(super) conn: ConnId,
    /// When this job's write pause ends, in ms.
    paused_until: Option<u64>,
    paused_since: Option<u64>,
    pub(super) pending_writes: PendingWrites,
    /// Whether a CLUSTER SYNCSLOTS message was sent in this turn.
    sent_this_turn: bool,
    /// The number of keys deleted after the slots changed owner.
    deleted_keys: u32,
    /// The database that the source has selected last.
    selected_db: Option<u32>,
    /// The bytes of declared data that the target has received.
    declared_bytes: u64,
    /// The job's description, as used in log lines.
    description: Arc<str>,
}

/// The part that this node plays in a new job.
#[derive(Clone, Copy)]
enum JobRole {
    Export {
        source: NodeId,
        target: NodeId,
    },
    Import {
        source: NodeId,
        target: NodeId,
    },
    /// This node only tracks an import, and knows neither its source nor its target.
    TrackImport,
}

impl Job {
    /// valkey: createSlotExportJob, createSlotImportJob, generateSlotMigrationJobDescription @9.1
    fn new(cx: &Cx<'_>, name: ReplId, ranges: Ranges, role: JobRole) -> Job {
        let (source, target, state) = match role {
            JobRole::Export { source, target } => (source, target, JobState::Connecting),
            JobRole::Import { source, target } => (source, target, JobState::WaitAck),
            JobRole::TrackImport => (NodeId::NONE, NodeId::NONE, JobState::OnMaster),
        };
        let is_export = matches!(role, JobRole::Export { .. });
        let (what, field, other) = if is_export {
            ("export", "target_node", target)
        } else {
            ("import", "source_node", source)
        };
        let other =
            if other.is_some() { cx.names.node_name(other).to_string() } else { "unknown".into() };
        let hex = Hex(&name);
        let slots = &ranges.text;
        let about =
            format!("{{name: {hex}, operation: {what}, {field}_id: {other}, slots: {slots}}}");
        let now = cx.now.unix();
        Job {
            name,
            is_export,
            ranges,
            source,
            target,
            tracks_master: matches!(role, JobRole::TrackImport),
            created: now,
            changed: now,
            acked: now,
            last_io: now,
            state,
            state_after_cleanup: JobState::Failed,
            conn: ConnId::NONE,
            description: about.into(),
            ..Job::default()
        }
    }

    /// Returns whether writes to `slot` must be forwarded to the target.
    ///
    /// valkey: clusterFeedSlotExportJobs @9.1
    pub(super) fn wants_writes_to(&self, slot: u16) -> bool {
        use JobState::{ExportGranted, Paused, Snapshotting, Streaming, WaitingToPause};
        matches!(self.state, Snapshotting | Streaming | WaitingToPause | Paused | ExportGranted)
            && self.conn.is_some()
            && self.ranges.slots.contains(slot)
    }

    fn set_state(&mut self, cx: &mut Cx<'_>, state: JobState) {
        let about = &self.description;
        let from = self.state.text();
        notice!(cx, "Slot migration {about} state transition: {from} -> {}", state.text());
        self.changed = cx.now.unix();
        self.state = state;
    }

    /// Sends CLUSTER SYNCSLOTS with this subcommand, after all pending writes.
    ///
    /// valkey: sendSyncSlotsMessage @9.1
    fn send(&mut self, cx: &mut Cx<'_>, word: &str) {
        self.pending_writes.flush(cx, self.conn);
        cx.send(self.conn, Message::Request(syncslots(word)));
        self.sent_this_turn = true;
    }

    /// Returns the job's entry in the GETSLOTMIGRATIONS reply.
    ///
    /// valkey: clusterCommandGetSlotMigrations @9.1
    fn status(&self, cx: &Cx<'_>) -> Value {
        let text = |text: &str| Value::bulk(text);
        let node = |node: NodeId| Value::bulk(cx.names.node_name(node).to_string());
        let mut fields = vec![
            ("name", Value::bulk(Hex(&self.name).to_string())),
            ("operation", text(if self.is_export { "EXPORT" } else { "IMPORT" })),
            ("slot_ranges", text(&self.ranges.text)),
        ];
        if !self.tracks_master {
            fields.extend([("target_node", node(self.target)), ("source_node", node(self.source))]);
        }
        fields.extend([
            ("create_time", Value::Int(self.created as i64)),
            ("last_update_time", Value::Int(self.changed as i64)),
            ("last_ack_time", Value::Int(self.acked as i64)),
            ("state", text(self.state.text())),
            ("message", text(self.message.as_deref().unwrap_or_default())),
            ("cow_size", Value::Int(0)),
        ]);
        if cx.release().includes(VALKEY_9_1) {
            fields.push(("remaining_repl_size", Value::Int(self.pending_writes.bytes as i64)));
        }
        Value::fields(fields)
    }
}

fn syncslots(word: &str) -> Command {
    request(&["CLUSTER", "SYNCSLOTS", word])
}

impl Server {
    /// Returns the index of the job that uses this connection.
    fn job_on(&self, conn: ConnId) -> Option<usize> {
        self.slot_migrations.jobs.iter().position(|job| job.conn == conn)
    }

    /// Finishes a job. A failed import stays open until its keys are deleted at the end of the
    /// turn. valkey: finishSlotMigrationJob @9.1
    fn finish_job(&mut self, cx: &mut Cx<'_>, i: usize, state: JobState, message: Option<&str>) {
        let is_master = self.is_master();
        let loads = self.loading;
        let job = &mut self.slot_migrations.jobs[i];
        job.message = message.map(Into::into);
        job.paused_until = None;
        let has_imported_keys =
            !job.is_export && is_master && job.state != JobState::CleaningUp && !loads;
        if has_imported_keys && state != JobState::Success {
            job.state_after_cleanup = state;
            job.set_state(cx, JobState::CleaningUp);
            self.disconnect_job(cx, i);
            return;
        }
        job.set_state(cx, state);
        self.disconnect_job(cx, i);
        let job = &self.slot_migrations.jobs[i];
        log!(
            cx,
            state == JobState::Failed,
            "Slot migration {} finished. State: {}, Message: {}",
            job.description,
            state.text(),
            message.unwrap_or_default()
        );
        if job.is_export {
            self.emit_export_end(cx, i);
            self.unpause_after_exports();
            return;
        }
        // Only the master traces the failure, to avoid duplicates from its replicas.
        if state != JobState::Success && is_master {
            let why = message.unwrap_or("cancelled").into();
            cx.emit(Fact::SlotMoveFailed { slots: job.ranges.text.clone(), why });
        }
        self.db.imports.retain(|(arriving, _)| *arriving != job.name);
        if is_master {
            self.replicate_job_end(i);
        }
    }

    fn fail_job(&mut self, cx: &mut Cx<'_>, i: usize, why: &str) {
        self.finish_job(cx, i, JobState::Failed, Some(why));
    }

    /// Closes a job's connection. valkey: resetSlotMigrationJob @9.1
    fn disconnect_job(&mut self, cx: &mut Cx<'_>, i: usize) {
        let job = &mut self.slot_migrations.jobs[i];
        job.pending_writes = PendingWrites::default();
        let conn = std::mem::replace(&mut job.conn, ConnId::NONE);
        self.close_migration_conn(cx, conn);
    }

    /// Handles the loss of a job's connection. valkey: clusterHandleSlotMigrationClientClose @9.1
    pub(crate) fn job_disconnected(&mut self, cx: &mut Cx<'_>, conn: ConnId) {
        let Some(i) = self.job_on(conn) else { return };
        let job = &mut self.slot_migrations.jobs[i];
        job.conn = ConnId::NONE;
        let about = job.description.clone();
        let exports = job.is_export;
        let state = job.state;
        self.stop_slot_copy(conn);
        if !state.is_in_progress() {
            return;
        }
        notice!(cx, "Slot migration {about} connection lost");
        // Once the failover has been granted, writes stay paused, because the target may have
        // claimed the slots already.
        if state != JobState::ExportGranted {
            let end = if exports { "target" } else { "source" };
            let why = format!(
                "Connection lost to {end}. Check CLUSTER GETSLOTMIGRATIONS on the {end} node for \
                 more information."
            );
            self.fail_job(cx, i, &why);
        }
    }

    pub(crate) fn receive_for_job(&mut self, cx: &mut Cx<'_>, conn: ConnId, message: Message) {
        let Some(i) = self.job_on(conn) else { return };
        let jobs = &mut self.slot_migrations.jobs;
        jobs[i].last_io = cx.now.unix();
        match message {
            Message::Reply(value) => self.receive_export_reply(cx, i, &value),
            Message::Stream(commands) => self.receive_import(cx, conn, commands),
            Message::Request(words) if jobs[i].is_export => self.handle_job_request(cx, i, &words),
            // It must not overtake writes that wait for the end of a pause.
            Message::Request(words) => self.handle_request(cx, conn, &words),
            _ => {}
        }
    }

    /// Handles CLUSTER SYNCSLOTS from the other node of a job.
    fn handle_job_request(&mut self, cx: &mut Cx<'_>, i: usize, words: &Command) {
        let word = words.get(2).map(|word| word.to_ascii_uppercase()).unwrap_or_default();
        let exports = self.slot_migrations.jobs[i].is_export;
        match word.as_slice() {
            b"ACK" => self.job_acked(cx, i),
            word if exports => self.handle_target_request(cx, i, word),
            word => self.handle_source_request(cx, i, word),
        }
    }

    /// valkey: clusterCommandSyncSlotsAck @9.1
    fn job_acked(&mut self, cx: &mut Cx<'_>, i: usize) {
        let job = &mut self.slot_migrations.jobs[i];
        job.acked = cx.now.unix();
        if job.state == JobState::WaitAck {
            job.set_state(cx, JobState::ReceiveSnapshot);
        }
    }

    /// Fails a job that received a message in the wrong state.
    fn reject_message(&mut self, cx: &mut Cx<'_>, i: usize, word: &str, why: &str) {
        let about = self.slot_migrations.jobs[i].description.clone();
        warning!(cx, "Received CLUSTER SYNCSLOTS {word} for slot migration {about}, {why}");
        self.fail_job(cx, i, "Unexpected state machine transition");
    }
}
