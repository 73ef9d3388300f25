//! The destination side of a migration. It imports the snapshot and subsequent writes, then claims
//! the slots.

use super::{Command, ConnId, Cx, Fact, Message, Server, TaskState, Value, now_ms, request};
use crate::base::{Bytes, Hex};
use crate::redis::data::keyspace::rdb::append_footer;
use crate::redis::repl::{random_replid, stream::StreamChunk};
use crate::redis::server::slot_migration::connect;

/// The user name for connections between nodes.
pub(super) const INTERNAL_USER: &str = "internal connection";

/// The secret shared by all nodes of the cluster. redis: clusterGetSecret @8.4
pub(super) fn secret(cx: &Cx<'_>) -> String {
    Hex(&random_replid(&mut crate::base::Rng::named(cx.seed, "cluster secret"))).to_string()
}

/// Returns the write with which every snapshot begins, even one without keys.
///
/// redis: slotSnapshotSaveRio @8.4
fn restore_functions(cx: &Cx<'_>) -> Command {
    let payload = append_footer(Vec::new(), cx.rules.version.dump_format());
    [Bytes::from("FUNCTION"), Bytes::from("RESTORE"), payload.into(), Bytes::from("REPLACE")].into()
}

impl Server {
    /// redis: asmStartImportTask @8.4
    pub(super) fn start_import(&mut self, cx: &mut Cx<'_>) {
        let Some(task) = &self.slot_migrations.task else { return };
        if !self.slot_migrations.pending_trims.is_empty() || self.is_paused(cx.now.ms()) {
            return;
        }
        // Delete any keys left over from earlier migrations.
        let ranges = task.ranges.clone();
        let id = task.id.clone();
        let slots = ranges.text.clone();
        self.delete_foreign_keys(&ranges.slots);
        let source = match super::commands::source_of(self, &ranges, None) {
            Ok(source) => source,
            Err(why) => {
                self.cancel_task(cx, &why);
                return;
            }
        };
        if self.bus.as_ref().is_some_and(|bus| bus.me().id == source) {
            self.cancel_task(cx, "slots owned by myself now");
            return;
        }
        let Some(task) = &mut self.slot_migrations.task else { return };
        task.source = source;
        task.state = TaskState::Connecting;
        task.started = Some(now_ms(cx));
        task.last_io = cx.now.unix();
        notice!(cx, "Import task {id} started for slots: {slots}");
        self.slot_migrations.has_skipped_declared_data = false;
        self.set_task_hidden(true);
        self.replicate_task(cx);
        let Some((conn, _)) = connect(self, cx, source) else {
            self.fail_task(cx, "Main channel - Failed to connect to source node: no address");
            return;
        };
        if let Some(task) = &mut self.slot_migrations.task {
            task.main_conn = conn;
        }
    }

    /// Handles the result of connecting the main channel or the RDB channel to the source node.
    pub(crate) fn source_connected(&mut self, cx: &mut Cx<'_>, conn: ConnId, error: Option<&str>) {
        let Some(task) = &mut self.slot_migrations.task else { return };
        let is_main = task.main_conn == conn;
        if let Some(error) = error {
            let channel = if is_main { "Main" } else { "RDB" };
            self.fail_task(
                cx,
                &format!("{channel} channel - Failed to sync with the source node: {error}"),
            );
            return;
        }
        if is_main {
            task.state = TaskState::AuthReply;
        } else {
            task.rdb_state = TaskState::AuthReply;
        }
        cx.send(conn, Message::Request(request(&["AUTH", INTERNAL_USER, &secret(cx)])));
    }

    pub(crate) fn receive_from_source(&mut self, cx: &mut Cx<'_>, conn: ConnId, message: Message) {
        let Some(task) = &mut self.slot_migrations.task else { return };
        task.last_io = cx.now.unix();
        let is_main = task.main_conn == conn;
        match message {
            Message::Reply(value) if is_main => self.receive_main_channel_reply(cx, &value),
            Message::Reply(value) => self.receive_rdb_channel_reply(cx, &value),
            Message::Stream(commands) if is_main => self.receive_writes(cx, commands),
            Message::Stream(commands) => self.receive_import(cx, conn, commands),
            Message::Request(words) => self.receive_source_request(cx, &words),
            _ => {}
        }
    }

    /// Handles the CLUSTER SYNCSLOTS commands that end the snapshot and the stream.
    fn receive_source_request(&mut self, cx: &mut Cx<'_>, words: &Command) {
        let Some(task) = &mut self.slot_migrations.task else { return };
        let Some(subcommand) = words.get(2) else { return };
        if subcommand.eq_ignore_ascii_case(b"SNAPSHOT-EOF") {
            cx.close(task.rdb_conn);
            task.rdb_conn = ConnId::NONE;
            task.rdb_state = TaskState::Completed;
            task.state = TaskState::ReadyToStream;
            notice!(cx, "RDB channel snapshot transfer completed for the import task.");
        } else if subcommand.eq_ignore_ascii_case(b"STREAM-EOF")
            && task.state == TaskState::WaitStreamEof
        {
            self.take_over_from_source(cx);
        }
    }

    /// redis: asmSyncWithSource @8.4
    fn receive_main_channel_reply(&mut self, cx: &mut Cx<'_>, value: &Value) {
        let me = self
            .bus
            .as_ref()
            .map(|bus| cx.names.node_name(bus.me().id).to_string())
            .unwrap_or_default();
        let Some(task) = &mut self.slot_migrations.task else { return };
        let conn = task.main_conn;
        let source = task.source;
        if value.is_error() {
            let to = match task.state {
                TaskState::AuthReply => "AUTH",
                TaskState::HandshakeReply => "CLUSTER SYNCSLOTS CONF",
                _ => "CLUSTER SYNCSLOTS SYNC",
            };
            let error = value.as_str().unwrap_or_default();
            let why = format!(
                "Main channel - Failed to sync with source node: Error reply to {to} from the \
                 source: -{error}"
            );
            self.fail_task(cx, &why);
            return;
        }
        match task.state {
            TaskState::AuthReply => {
                notice!(cx, "Source node replied to AUTH command, syncslots can continue...");
                cx.send(
                    conn,
                    Message::Request(request(&["CLUSTER", "SYNCSLOTS", "CONF", "NODE-ID", &me])),
                );
                task.state = TaskState::HandshakeReply;
            }
            TaskState::HandshakeReply => {
                notice!(
                    cx,
                    "Source node replied to SYNCSLOTS CONF command, syncslots can continue..."
                );
                let head = request(&["CLUSTER", "SYNCSLOTS", "SYNC", &task.id]);
                let words: Command = head.iter().cloned().chain(task.ranges.words()).collect();
                cx.send(conn, Message::Request(words));
                task.state = TaskState::SyncslotsReply;
            }
            TaskState::SyncslotsReply => {
                notice!(cx, "Source node replied to SYNCSLOTS SYNC, syncslots can continue...");
                task.state = TaskState::InitRdbchannel;
                task.rdb_state = TaskState::Connecting;
                if let Some((conn, _)) = connect(self, cx, source)
                    && let Some(task) = &mut self.slot_migrations.task
                {
                    task.rdb_conn = conn;
                }
            }
            _ => {}
        }
    }

    /// redis: asmRdbChannelSyncWithSource @8.4
    fn receive_rdb_channel_reply(&mut self, cx: &mut Cx<'_>, value: &Value) {
        let Some(task) = &mut self.slot_migrations.task else { return };
        if value.is_error() {
            let error = value.as_str().unwrap_or_default();
            let why = format!(
                "RDB channel - Failed to sync with the source node: Error reply to CLUSTER \
                 SYNCSLOTS RDBCHANNEL from the source: -{error}"
            );
            self.fail_task(cx, &why);
            return;
        }
        if task.rdb_state == TaskState::AuthReply {
            notice!(
                cx,
                "Source node replied to AUTH command, syncslots rdb channel operation can \
                 continue..."
            );
            let words = request(&["CLUSTER", "SYNCSLOTS", "RDBCHANNEL", &task.id]);
            cx.send(task.rdb_conn, Message::Request(words));
            task.rdb_state = TaskState::RdbchannelReply;
        } else {
            notice!(
                cx,
                "Source node replied to SLOTSSNAPSHOT, syncing slots snapshot can continue..."
            );
            task.state = TaskState::AccumulateBuf;
            task.rdb_state = TaskState::RdbchannelTransfer;
            let conn = task.rdb_conn;
            self.handle_request(cx, conn, &restore_functions(cx));
        }
    }

    /// Buffers incoming writes while the snapshot is incomplete, and applies them immediately after
    /// that.
    fn receive_writes(&mut self, cx: &mut Cx<'_>, commands: StreamChunk) {
        let Some(task) = &mut self.slot_migrations.task else { return };
        if task.state != TaskState::WaitStreamEof {
            for (db, command) in commands {
                task.pending_writes.push(db as u32, command);
            }
            return;
        }
        task.applied += commands.iter().map(|(_, command)| command.wire_len()).sum::<u64>();
        let conn = task.main_conn;
        self.import_commands(cx, conn, commands);
    }

    /// Applies the buffered writes after the snapshot. redis: asmSyncBufferStreamToDb @8.4
    pub(super) fn apply_buffered_writes(&mut self, cx: &mut Cx<'_>) {
        let Some(task) = &mut self.slot_migrations.task else { return };
        let waiting = std::mem::take(&mut task.pending_writes);
        let bytes = waiting.bytes;
        task.applied = bytes;
        task.state = TaskState::WaitStreamEof;
        let conn = task.main_conn;
        notice!(cx, "Starting to stream accumulated buffer for the import task ({bytes} bytes)");
        self.import_commands(cx, conn, waiting.commands);
        if !self.slot_migrations.imports_over(conn) {
            return;
        }
        notice!(
            cx,
            "Successfully streamed accumulated buffer for the import task, applied offset: {bytes}"
        );
        self.send_import_ack(cx);
    }

    /// redis: asmImportSendACK @8.4
    pub(super) fn send_import_ack(&mut self, cx: &mut Cx<'_>) {
        let Some(task) = &self.slot_migrations.task else { return };
        let words = ["CLUSTER", "SYNCSLOTS", "ACK", task.state.text(), &task.applied.to_string()];
        cx.send(task.main_conn, Message::Request(request(&words)));
    }

    /// redis: asmImportTakeover, clusterAsmOnEvent @8.4
    fn take_over_from_source(&mut self, cx: &mut Cx<'_>) {
        let Some(task) = &mut self.slot_migrations.task else { return };
        notice!(cx, "CLUSTER SYNCSLOTS STREAM-EOF received when waiting for STREAM-EOF");
        cx.close(task.main_conn);
        task.main_conn = ConnId::NONE;
        task.state = TaskState::Takeover;
        let id = task.id.clone();
        let ranges = task.ranges.clone();
        let from = task.source;
        notice!(cx, "Import task {id} is ready to takeover slots: {}", ranges.text);
        cx.emit(Fact::SlotMoveTaken { slots: ranges.text.clone(), from });
        self.take_over_slots(cx, &ranges.slots);
        self.set_task_hidden(false);
        self.complete_task(cx);
    }
}
