//! The replication stream. A master propagates its writes, and a replica applies them.

use super::command::{Caller, CommandFlags, Spec, lookup};
use super::dispatch::unknown_command;
use super::{Server, slot_migration};
use crate::base::Bytes;
use crate::params::PropagationError;
use crate::redis::repl::replica::Apply;
use crate::redis::request::Command;
use crate::redis::{ABORTED, Cx, Effect};
use crate::resp::Value;
use crate::trace::{ConnId, Fact};

const GETACK: &[u8] = b"GETACK";
const MASTER: Caller = Caller { conn: ConnId::NONE, is_master: true };

impl Server {
    /// Schedules a command for propagation after the current command has finished.
    ///
    /// redis: alsoPropagate @7.0.15
    pub fn propagate(&mut self, command: Command) {
        self.also_propagate.push((self.db.selected_number(), command));
    }

    /// Sends the commands scheduled by [`Server::propagate`] to replicas and the AOF. With
    /// `as_one`, multiple commands are wrapped in a transaction.
    ///
    /// redis: propagatePendingCommands, propagateNow @7.0.15
    pub(crate) fn propagate_pending(&mut self, as_one: bool) {
        if self.also_propagate.len() > 1 {
            self.propagate_several(as_one);
            return;
        }
        if let Some((db, command)) = self.also_propagate.pop() {
            self.propagate_now(db, command);
        }
    }

    fn propagate_several(&mut self, as_one: bool) {
        let commands = std::mem::take(&mut self.also_propagate);
        let [(first_db, _), .., (last_db, _)] = commands[..] else { return };
        if as_one {
            self.propagate_now(first_db, [Bytes::from(b"MULTI")].into());
        }
        for (db, command) in commands {
            self.propagate_now(db, command);
        }
        if as_one {
            self.propagate_now(last_db, [Bytes::from(b"EXEC")].into());
        }
    }

    pub(super) fn propagate_now(&mut self, db: u32, command: Command) {
        self.feed_aof(db, &command);
        if self.slot_migrations.in_progress {
            self.feed_slot_migrations(db, &command);
        }
        // A replica only relays its master's stream and adds no commands of its own.
        if !self.repl.is_replica() {
            self.repl.feed(db, command);
        }
    }

    pub(super) fn apply_from_master(&mut self, cx: &mut Cx<'_>, apply: Apply) {
        match apply {
            Apply::Nothing => {}
            Apply::Commands(commands) => {
                for (end, command) in commands {
                    if self.repl.has_buffered_stream() || self.must_wait(&command) {
                        self.repl.buffer_stream(end, command);
                    } else if end > self.repl.reploff {
                        self.apply_stream_command(cx, &command);
                        self.repl.mark_applied(end, command);
                    }
                }
            }
            Apply::BeginParsing => self.begin_diskless_load(cx),
            Apply::GoOnParsing => self.await_next_part(cx),
            Apply::Load { file, parsed: false, .. } => self.load_from_master(cx, &file),
            Apply::Load { file, parsed: true, first } => {
                if first {
                    self.begin_diskless_load(cx);
                }
                self.finish_diskless_load(cx, file.data.clone());
            }
            Apply::Unreadable(format) => self.reject_masters_dump(cx, format),
            Apply::Broken => self.abort_diskless_load(cx),
        }
    }

    /// redis: replicationUnsetMaster @7.0.15
    pub(super) fn stop_replicating(&mut self, cx: &mut Cx<'_>) {
        if self.repl.is_replica() {
            self.repl.unset_master(cx);
            self.resume_aof(cx);
        }
    }

    /// Returns whether a command of the master has to wait. To a replica, it is a client like any
    /// other.
    ///
    /// redis: processCommand @7.0.15
    fn must_wait(&self, command: &Command) -> bool {
        let writes = |spec: &Spec| spec.has_any(CommandFlags::WRITE | CommandFlags::MAY_REPLICATE);
        let is_paused = self.has_pause()
            && (self.sessions.client_pause.all || lookup(&command[0]).is_some_and(writes));
        is_paused || self.lazy_free.blocks_master()
    }

    /// Handles a command from the replication stream.
    fn apply_stream_command(&mut self, cx: &mut Cx<'_>, command: &Command) {
        if command.len() >= 2
            && command[0] == b"REPLCONF"
            && command[1].eq_ignore_ascii_case(GETACK)
        {
            self.repl.send_ack(cx);
            return;
        }
        self.apply_replicated(cx, command);
    }

    /// Executes a command from the replication stream.
    pub(crate) fn apply_replicated(&mut self, cx: &mut Cx<'_>, args: &Command) {
        let Some(spec) = args.first().and_then(|n| lookup(n)) else {
            let error = unknown_command(cx, &self.sessions.access.renamed, args);
            self.handle_replicated_error(cx, "<unknown>", &error);
            return;
        };
        if spec.has_any(CommandFlags::WRITE | CommandFlags::MAY_REPLICATE) {
            self.apply_replicated_write(cx, spec, args);
        } else if spec.name == "select"
            && let Some(Ok(db)) = args.get(1).map(|word| self.parse_database(word))
        {
            self.repl.master_db = db;
        } else if spec.name == "cluster" {
            if args.get(1).is_some_and(|word| word.eq_ignore_ascii_case(b"syncslots")) {
                _ = slot_migration::commands::syncslots(self, cx, MASTER, args);
            } else {
                self.apply_masters_cluster_command(cx, args);
            }
        }
    }

    fn apply_replicated_write(&mut self, cx: &mut Cx<'_>, spec: &'static Spec, args: &Command) {
        if spec.has_any(CommandFlags::WRITE)
            && self.disk_error().is_some()
            && self.handle_replica_disk_error(cx)
        {
            return;
        }
        self.db.select(self.repl.master_db);
        let reply = self.call(cx, MASTER, spec, args);
        self.propagate_pending(true);
        self.db.select(0);
        if let Some(error @ Value::Error(_)) = reply {
            self.handle_replicated_error(cx, spec.name, &error);
        }
    }

    /// Logs that a command of the master has failed, and exits if configured to.
    ///
    /// redis: networking.c afterErrorReply @7.0.15
    /// deviates: does not log the end of the backlog.
    fn handle_replicated_error(&self, cx: &mut Cx<'_>, command: &str, error: &Value) {
        let error = error.as_str().unwrap_or_default();
        let error = error.strip_prefix("ERR ").map_or(format!("-{error}"), String::from);
        cx.emit(Fact::ReplicatedCommandFailed { command: command.into(), error: error.into() });
        self.panic_if_configured(cx, command);
    }

    /// Exits after an error of a master's command, if `propagation-error-behavior` asks for that.
    pub(super) fn panic_if_configured(&self, cx: &mut Cx<'_>, command: &str) {
        if self.conf.replica_read_only
            && self.conf.propagation_error_behavior != PropagationError::Ignore
        {
            cx.emit(Fact::ReplicaPanicked { command: command.into() });
            cx.out.push(Effect::Exit(ABORTED));
        }
    }
}

/// Builds the REPLCONF GETACK command, which asks replicas for an acknowledgement.
pub(super) fn get_ack() -> Command {
    [Bytes::from(b"REPLCONF"), Bytes::from(GETACK), Bytes::from(b"*")].into()
}
