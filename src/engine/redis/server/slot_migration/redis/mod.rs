//! Atomic slot migration in Redis 8.4, started by running CLUSTER MIGRATION IMPORT on the
//! destination.
//!
//! The destination opens two connections to the source: the RDB channel for the snapshot, and the
//! main channel for subsequent writes, which are buffered until the snapshot is complete. Only one
//! task runs at a time. The destination retries a failed task every second until the task is
//! cancelled.

pub(super) mod commands;
mod destination;
mod source;

use std::sync::Arc;

use super::{PendingWrites, Ranges};
use crate::base::Bytes;
use crate::params::MAX_ARCHIVED_TASKS;
use crate::redis::request::{Command, request};
use crate::redis::{Cx, Message, registry::NodeName, server::Server};
use crate::resp::Value;
use crate::trace::{ConnId, Fact, Level, NodeId};

states! {
    TaskState:
    #[default]
    None = "none",
    Connecting = "connecting",
    AuthReply = "auth-reply",
    Canceled = "canceled",
    Failed = "failed",
    Completed = "completed",
    HandshakeReply = "handshake-reply",
    SyncslotsReply = "syncslots-reply",
    InitRdbchannel = "init-rdbchannel",
    AccumulateBuf = "accumulate-buffer",
    ReadyToStream = "ready-to-stream",
    WaitStreamEof = "wait-stream-eof",
    Takeover = "takeover",
    WaitRdbchannel = "wait-rdbchannel",
    WaitBgsaveStart = "wait-bgsave-start",
    SendBulkAndStream = "send-bulk-and-stream",
    SendStream = "send-stream",
    Handoff = "handoff",
    StreamEof = "stream-eof",
    RdbchannelReply = "rdbchannel-reply",
    RdbchannelTransfer = "rdbchannel-transfer",
}

/// A slot migration, as the source or the destination sees it.
#[derive(Clone, Debug, Default)]
pub(super) struct Task {
    id: Arc<str>,
    /// Whether this node is the destination.
    pub(super) is_import: bool,
    ranges: Ranges,
    source: NodeId,
    dest: NodeId,
    state: TaskState,
    rdb_state: TaskState,
    /// The state that the destination last reported.
    dest_state: TaskState,
    /// The main channel, which carries the writes made since the snapshot began.
    main_conn: ConnId,
    /// The RDB channel, which carries the snapshot.
    rdb_conn: ConnId,
    pub(super) pending_writes: PendingWrites,
    /// Total size in bytes of the writes that the destination has applied.
    applied: u64,
    /// Total size in bytes of the writes that the source has queued for the destination.
    sent: u64,
    retries: i64,
    /// When the task was created. This and the following times are in ms.
    created: i64,
    started: Option<i64>,
    ended: Option<i64>,
    paused: Option<i64>,
    /// When the snapshot began.
    snapshot_started: Option<i64>,
    /// When the destination finished applying the writes that it buffered during the snapshot.
    caught_up: Option<i64>,
    /// Time of the last message, in Unix seconds.
    last_io: u64,
    error: Arc<str>,
}

impl Task {
    /// Returns an export that has not begun.
    fn new(id: Arc<str>, ranges: Ranges, source: NodeId, dest: NodeId, now: i64) -> Task {
        Task {
            id,
            ranges,
            source,
            dest,
            main_conn: ConnId::NONE,
            rdb_conn: ConnId::NONE,
            created: now,
            ..Task::default()
        }
    }

    /// Returns a fresh copy of this task for the next attempt.
    fn next_attempt(&self) -> Task {
        Task {
            is_import: self.is_import,
            retries: self.retries + 1,
            started: self.started,
            error: self.error.clone(),
            ..Task::new(self.id.clone(), self.ranges.clone(), self.source, self.dest, self.created)
        }
    }

    pub(super) fn queue_write(&mut self, db: u32, command: Command) {
        self.sent += command.wire_len();
        self.pending_writes.push(db, command);
    }

    pub(super) fn flush(&mut self, cx: &mut Cx<'_>) {
        if !self.is_import && self.main_conn.is_some() {
            self.pending_writes.flush(cx, self.main_conn);
        }
    }

    pub(super) fn uses_conn(&self, conn: ConnId) -> bool {
        self.main_conn == conn || self.rdb_conn == conn
    }

    /// Removes a closed connection from the task. Returns an error if the task cannot continue
    /// without it.
    pub(super) fn connection_lost(&mut self, conn: ConnId) -> Option<&'static str> {
        let is_main = self.main_conn == conn;
        if is_main {
            self.main_conn = ConnId::NONE;
        } else {
            self.rdb_conn = ConnId::NONE;
        }
        if !self.is_import {
            // The destination normally closes the RDB channel after the snapshot. If it does so
            // early, the child process fails.
            return is_main.then_some("Main and RDB channel clients are disconnected.");
        }
        if is_main {
            Some("Main channel - Connection is closed")
        } else {
            Some("RDB channel - Connection is closed")
        }
    }

    fn kind(&self) -> &'static str {
        if self.is_import { "Import" } else { "Migrate" }
    }

    /// Returns whether writes to `slot` must be forwarded to the destination.
    pub(super) fn wants_writes_to(&self, slot: u16) -> bool {
        matches!(
            self.state,
            TaskState::SendBulkAndStream | TaskState::SendStream | TaskState::Handoff
        ) && !self.is_import
            && self.ranges.slots.contains(slot)
    }

    pub(super) fn covers(&self, slot: u16) -> bool {
        self.ranges.slots.contains(slot)
    }

    /// Returns whether this node has forwarded all writes for `slot` and is waiting for the
    /// destination to claim it.
    pub(super) fn has_handed_off(&self, slot: u16) -> bool {
        !self.is_import && self.state == TaskState::StreamEof && self.ranges.slots.contains(slot)
    }

    /// Returns the task's entry in the reply to CLUSTER MIGRATION STATUS.
    fn status(&self, cx: &Cx<'_>) -> Value {
        let text = |text: &str| Value::bulk(text);
        let node = |node: NodeId| Value::bulk(cx.names.node_name(node).to_string());
        let was_paused = !self.is_import && self.state == TaskState::Completed;
        let pause_ms = match (self.paused, self.ended) {
            (Some(paused), Some(ended)) if was_paused => ended - paused,
            _ => 0,
        };
        Value::fields([
            ("id", text(&self.id)),
            ("slots", text(&self.ranges.text)),
            ("source", node(self.source)),
            ("dest", node(self.dest)),
            ("operation", text(if self.is_import { "import" } else { "migrate" })),
            ("state", text(self.state.text())),
            ("last_error", text(&self.error)),
            ("retries", Value::Int(self.retries)),
            ("create_time", Value::Int(self.created)),
            ("start_time", Value::Int(self.started.unwrap_or(-1))),
            ("end_time", Value::Int(self.ended.unwrap_or(-1))),
            ("write_pause_ms", Value::Int(pause_ms)),
        ])
    }
}

fn now_ms(cx: &Cx<'_>) -> i64 {
    cx.now.ms() as i64
}

impl Server {
    /// Fails the current attempt. The destination retries within a second.
    pub(crate) fn fail_task(&mut self, cx: &mut Cx<'_>, why: &str) {
        let Some(task) = &mut self.slot_migrations.task else { return };
        let state = task.state;
        let rdb_state = task.rdb_state;
        task.error =
            format!("{why} (state: {}, rdb_channel_state: {})", state.text(), rdb_state.text())
                .into();
        let id = task.id.clone();
        let kind = task.kind();
        let slots = task.ranges.text.clone();
        let error = task.error.clone();
        warning!(cx, "{kind} task {id} failed: slots={slots}, err={error}");
        if state == TaskState::Failed {
            return;
        }
        task.state = TaskState::Failed;
        task.pending_writes = PendingWrites::default();
        let conns = [&mut task.main_conn, &mut task.rdb_conn]
            .map(|conn| std::mem::replace(conn, ConnId::NONE));
        for conn in conns {
            self.close_migration_conn(cx, conn);
        }
        notice!(cx, "{kind} task {id} failed for slots: {slots}");
        cx.emit(Fact::SlotMoveFailed { slots, why: error });
        self.replicate_task(cx);
        self.unpause_after_task();
        let Some(task) = self.slot_migrations.task.as_ref().filter(|task| task.is_import) else {
            return;
        };
        let ranges = task.ranges.clone();
        self.set_task_hidden(false);
        if self.is_master() {
            self.slot_migrations.pending_trims.push(ranges);
        }
    }

    pub(crate) fn cancel_task(&mut self, cx: &mut Cx<'_>, why: &str) {
        let why = format!("Cancelled due to {why}");
        self.fail_task(cx, &why);
        if let Some(task) = self.slot_migrations.task.as_ref().filter(|task| task.is_import) {
            let slots = task.ranges.text.clone();
            cx.note(Level::Account, || Fact::ImportCancelled { slots, why: why.into() });
        }
        self.archive_task(cx, TaskState::Canceled);
    }

    /// Cancels the export of a master that has lost its slots, and is about to follow their new
    /// owner. Its stream still gets that news, so it needs a full synchronisation afterwards.
    pub(crate) fn cancel_export_of_lost_slots(&mut self, cx: &mut Cx<'_>) {
        let Some(task) = &self.slot_migrations.task else { return };
        if !task.is_import && super::owner_of(self, &task.ranges) != Some(task.dest) {
            self.cancel_task(cx, "slots configuration updated");
        }
    }

    fn archive_task(&mut self, cx: &mut Cx<'_>, state: TaskState) {
        let Some(mut task) = self.slot_migrations.task.take() else { return };
        task.state = state;
        task.ended = Some(now_ms(cx));
        self.slot_migrations.finished_tasks.insert(0, *task);
    }

    /// Completes the task after the destination has claimed the slots.
    fn complete_task(&mut self, cx: &mut Cx<'_>) {
        let Some(task) = &mut self.slot_migrations.task else { return };
        task.state = TaskState::Completed;
        task.error = "".into();
        let id = task.id.clone();
        let imports = task.is_import;
        let ranges = task.ranges.clone();
        let to = task.dest;
        let paused = task.paused.map_or(0, |since| now_ms(cx) - since);
        let keys: u64 = ranges.slots.iter().map(|slot| self.db.total_in_slot(slot)).sum();
        let (kind, did) = if imports { ("Import", "imported") } else { ("Migrate", "migrated") };
        notice!(cx, "{kind} task {id} completed for slots: {} ({did} {keys} keys)", ranges.text);
        self.replicate_task(cx);
        self.archive_task(cx, TaskState::Completed);
        if !imports {
            cx.emit(Fact::SlotMoveDone { to, ms: paused.max(0) as u64, keys: keys as u32 });
            self.unpause_after_task();
            self.slot_migrations.pending_trims.push(ranges);
        }
    }

    fn unpause_after_task(&mut self) {
        if self.slot_migrations.paused_until.take().is_some() {
            self.resume_postponed();
        }
    }

    /// Sets whether the keys that the task is importing are hidden from clients.
    fn set_task_hidden(&mut self, hides: bool) {
        let Some(task) = &self.slot_migrations.task else { return };
        let Some(name) = NodeName::from_hex(&task.id) else { return };
        self.db.imports.retain(|(arriving, _)| *arriving != name.0);
        if hides {
            self.db.imports.push((name.0, task.ranges.slots.clone()));
        }
    }

    // ---- cron and event loop --------------------------------------------------------------------

    pub(crate) fn task_cron(&mut self, cx: &mut Cx<'_>) {
        let each_second = self.is_cron_due(1);
        let timeout = u64::from(self.conf.repl_timeout);
        // Without enough replicas, the next attempt would be rejected too.
        let may_retry = !(cx.rules.cluster.rejection_fails_import && self.lacks_good_replicas());
        let Some(task) = &mut self.slot_migrations.task else {
            self.trim_task_archive();
            return;
        };
        let is_silent = self.unixtime.saturating_sub(task.last_io) > timeout;
        match task.state {
            _ if !task.is_import => self.source_cron(cx, is_silent),
            TaskState::Failed if each_second && may_retry => {
                **task = task.next_attempt();
                self.start_import(cx);
            }
            TaskState::WaitStreamEof if is_silent => {
                self.fail_task(cx, "Main channel - Connection timeout");
            }
            TaskState::WaitStreamEof => self.send_import_ack(cx),
            TaskState::AccumulateBuf if is_silent => {
                self.fail_task(cx, "RDB channel - Connection timeout");
            }
            _ => {}
        }
        self.trim_task_archive();
    }

    fn trim_task_archive(&mut self) {
        let most = self.conf.number_or_zero(MAX_ARCHIVED_TASKS).max(0) as usize;
        self.slot_migrations.finished_tasks.truncate(most);
    }

    /// Advances the task at the end of a turn, before the cluster bus sends its packets.
    pub(crate) fn end_task_turn(&mut self, cx: &mut Cx<'_>) {
        self.trim_slots(cx);
        let Some(task) = &self.slot_migrations.task else { return };
        if !self.is_master() {
            self.cancel_task(cx, "switching to replica");
            return;
        }
        match task.state {
            TaskState::Failed => {}
            _ if !task.is_import => self.end_source_turn(cx),
            TaskState::None => self.start_import(cx),
            TaskState::ReadyToStream => self.apply_buffered_writes(cx),
            _ => {}
        }
    }

    /// Deletes the keys of exported slots and failed imports, unless writes are paused.
    fn trim_slots(&mut self, cx: &mut Cx<'_>) {
        if self.slot_migrations.pending_trims.is_empty() || self.is_paused(cx.now.ms()) {
            return;
        }
        for ranges in std::mem::take(&mut self.slot_migrations.pending_trims) {
            if self.is_master() {
                let keys = self.delete_foreign_keys(&ranges.slots);
                notice!(
                    cx,
                    "Background trim started for slots: {} to trim {keys} keys.",
                    ranges.text
                );
            }
        }
    }

    // ---- replicas -------------------------------------------------------------------------------

    /// Tells the replicas about the task, so that one of them can clean up after a failover.
    fn replicate_task(&mut self, cx: &Cx<'_>) {
        let Some(task) = &self.slot_migrations.task else { return };
        if self.repl.is_replica() {
            return;
        }
        if !task.is_import && !cx.rules.cluster.tells_exports {
            return;
        }
        let source = cx.names.node_name(task.source);
        let dest = cx.names.node_name(task.dest);
        let what = if task.is_import { "import" } else { "migrate" };
        let text = format!(
            "{}:{source}:{dest}:{what}:{}:{}",
            task.id,
            task.state.text(),
            task.ranges.text
        );
        self.repl.feed_without_db(request(&["CLUSTER", "SYNCSLOTS", "CONF", "ASM-TASK", &text]));
    }

    /// Handles the message from `replicate_task` on a replica, so that the replica hides the same
    /// keys as its master.
    ///
    /// redis: asmReplicaHandleMasterTask @8.4
    pub(super) fn receive_master_task(&mut self, text: &Bytes) {
        let text = String::from_utf8_lossy(text).into_owned();
        let parts: Vec<&str> = text.split(':').collect();
        let [id, _, _, what, state, slots] = parts[..] else { return };
        let Some(name) = NodeName::from_hex(id) else { return };
        let bounds = slots.split(' ').filter_map(|range| range.split_once('-'));
        let list = bounds.filter_map(|(a, b)| Some((a.parse().ok()?, b.parse().ok()?))).collect();
        let ranges = Ranges::new(list);
        if what == "migrate" {
            self.slot_migrations.masters_trim = (state != "failed").then_some(ranges);
            return;
        }
        self.db.imports.retain(|(arriving, _)| *arriving != name.0);
        if state != "failed" && state != "completed" {
            self.db.imports.push((name.0, ranges.slots.clone()));
        }
        self.slot_migrations.masters_trim = (state == "failed").then_some(ranges);
    }

    /// After a promotion or restart, schedules the deletion of keys left over from unfinished
    /// or failed imports, and from exports. redis: asmFinalizeMasterTask @8.4
    pub(crate) fn task_after_promotion(&mut self, cx: &mut Cx<'_>) {
        self.slot_migrations.pending_trims.extend(self.slot_migrations.masters_trim.take());
        for (_, slots) in std::mem::take(&mut self.db.imports) {
            let ranges = Ranges::from_set(&slots);
            warning!(cx, "Import task from old master failed: slots={}", ranges.text);
            self.slot_migrations.pending_trims.push(ranges);
        }
    }
}
