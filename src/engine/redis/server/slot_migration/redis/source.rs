//! The source of a migration. It sends the snapshot and later writes, and pauses writes when the
//! destination has nearly caught up.

use super::{ConnId, Cx, Fact, Message, Server, TaskState, Value, now_ms, request};
use crate::params::{DRAIN_TIMEOUT, HANDOFF_MAX_LAG, PAUSE_TIMEOUT};
use crate::redis::server::slot_migration::owner_of;

impl Server {
    /// Starts the snapshot, unless another child is running.
    fn start_task_snapshot(&mut self, cx: &mut Cx<'_>) {
        if self.persist.child.is_some() {
            return;
        }
        let Some(task) = &mut self.slot_migrations.task else { return };
        task.state = TaskState::SendBulkAndStream;
        task.rdb_state = TaskState::RdbchannelTransfer;
        task.dest_state = TaskState::AccumulateBuf;
        task.snapshot_started = Some(now_ms(cx));
        let conn = task.rdb_conn;
        let slots = task.ranges.slots.clone();
        let to = task.dest;
        cx.send(conn, Message::Reply(Value::status("SLOTSSNAPSHOT")));
        let keys = self.start_slot_copy(
            cx,
            &slots,
            conn,
            request(&["CLUSTER", "SYNCSLOTS", "SNAPSHOT-EOF"]),
        );
        cx.emit(Fact::SlotMoveCopies { keys, to });
    }

    /// redis: asmSlotSnapshotSucceed, asmSlotSnapshotFailed @8.4
    pub(crate) fn task_copy_done(&mut self, cx: &mut Cx<'_>, worked: bool) {
        let is_copying = |state| state == TaskState::SendBulkAndStream;
        let Some(task) = self.slot_migrations.task.as_mut().filter(|task| is_copying(task.state))
        else {
            return;
        };
        if !worked {
            self.fail_task(cx, "RDB channel - Failed to send slots snapshot");
            return;
        }
        task.state = TaskState::SendStream;
        task.rdb_state = TaskState::Completed;
        task.last_io = cx.now.unix();
        let to = task.dest;
        notice!(cx, "Streamed slots snapshot transfer succeeded");
        cx.emit(Fact::SlotMoveStreams { to });
    }

    /// Handles an acknowledgement. Pauses writes when the destination has nearly caught up.
    ///
    /// redis: clusterSyncSlotsCommand, ack @8.4
    pub(super) fn handle_task_ack(&mut self, cx: &mut Cx<'_>, conn: ConnId, applied: u64) {
        let most = self.conf.number_or_zero(HANDOFF_MAX_LAG).max(0) as u64;
        let Some(task) = self.slot_migrations.task.as_mut().filter(|task| task.main_conn == conn)
        else {
            return;
        };
        task.dest_state = TaskState::WaitStreamEof;
        task.applied = task.applied.max(applied);
        task.last_io = cx.now.unix();
        if task.caught_up.is_none() {
            task.caught_up = Some(now_ms(cx));
        }
        let lag = task.sent.saturating_sub(task.applied);
        if !matches!(task.state, TaskState::SendBulkAndStream | TaskState::SendStream) || lag > most
        {
            return;
        }
        task.state = TaskState::Handoff;
        task.paused = Some(now_ms(cx));
        let id = task.id.clone();
        let slots = task.ranges.text.clone();
        let to = task.dest;
        notice!(
            cx,
            "The applied offset lag {lag} is less than the threshold {most}, pausing writes for \
             slot handoff"
        );
        notice!(cx, "Migrate task {id} preparing to handoff for slots: {slots}");
        cx.emit(Fact::SlotMovePauses { to });
        self.slot_migrations.paused_until = Some(u64::MAX);
    }

    pub(super) fn end_source_turn(&mut self, cx: &mut Cx<'_>) {
        let Some(task) = &mut self.slot_migrations.task else { return };
        if task.state == TaskState::WaitBgsaveStart {
            self.start_task_snapshot(cx);
        } else if task.state == TaskState::Handoff {
            // Writes are paused now, so flush the remaining ones before STREAM-EOF.
            task.flush(cx);
            notice!(
                cx,
                "Slot migration command stream drained, sending STREAM-EOF to the destination"
            );
            cx.send(
                task.main_conn,
                Message::Request(request(&["CLUSTER", "SYNCSLOTS", "STREAM-EOF"])),
            );
            // The destination will close the connection, so the source just drops its handle.
            task.main_conn = ConnId::NONE;
            task.state = TaskState::StreamEof;
        }
        let Some(task) = &self.slot_migrations.task else { return };
        let owner = owner_of(self, &task.ranges);
        let me = self.bus.as_ref().map(|bus| bus.me().id);
        if owner == Some(task.dest) && task.state == TaskState::StreamEof {
            self.complete_task(cx);
        } else if owner != me {
            self.cancel_task(cx, "slots configuration updated");
        }
    }

    /// redis: asmCron, the migrate task @8.4
    pub(super) fn source_cron(&mut self, cx: &mut Cx<'_>, is_silent: bool) {
        let now = now_ms(cx);
        let drain = self.conf.number_or_zero(DRAIN_TIMEOUT);
        let pause = self.conf.number_or_zero(PAUSE_TIMEOUT);
        let Some(task) = &self.slot_migrations.task else { return };
        let is_drain_late = task.caught_up.is_some_and(|caught_up| {
            let copy_time = caught_up - task.snapshot_started.unwrap_or(0);
            now - caught_up > drain.max(2 * copy_time)
        });
        let is_pause_over = task.paused.is_some_and(|since| now - since >= pause);
        match task.state {
            TaskState::SendStream if is_silent => {
                self.fail_task(cx, "Main channel - Connection timeout")
            }
            TaskState::SendStream if is_drain_late => {
                self.fail_task(cx, "Sync buffer drain timeout");
            }
            TaskState::Handoff | TaskState::StreamEof if is_pause_over => {
                let why = format!(
                    "Write pause timeout during slot handoff: destination did not take ownership \
                     within {pause} ms."
                );
                self.fail_task(cx, &why);
            }
            _ => {}
        }
    }
}
