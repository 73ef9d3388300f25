//! Applies what the source of a migration sends. Its commands take the same path as those of any
//! client, so the target can reject them.

use super::{Caller, Command, ConnId, Cx, Server, SlotMigrations, StreamChunk};
use crate::base::Dur;
use crate::redis::Effect;
use crate::redis::request::request;
use crate::redis::server::command::Spec;
use crate::resp::Value;
use crate::trace::{Fact, Level};

/// Represents the writes of declared data, which no message carries. It changes nothing.
fn declared_write() -> Command {
    request(&["SET", "{declared data}", "", "XX"])
}

fn is_exiting(cx: &Cx<'_>) -> bool {
    matches!(cx.out.last(), Some(Effect::Exit(_)))
}

impl SlotMigrations {
    /// Returns whether this node imports slots over the connection.
    pub fn imports_over(&self, conn: ConnId) -> bool {
        self.in_progress
            && (self.jobs.iter().any(|job| !job.is_export && job.conn == conn)
                || self.task.as_ref().is_some_and(|task| task.is_import && task.uses_conn(conn)))
    }
}

impl Server {
    /// Handles a part of the snapshot or of the later writes. An empty part is declared data.
    pub(super) fn receive_import(&mut self, cx: &mut Cx<'_>, conn: ConnId, part: StreamChunk) {
        if part.is_empty() {
            self.reserve_declared_part(cx, conn);
            self.import_command(cx, conn, 0, &declared_write());
        }
        self.import_commands(cx, conn, part);
    }

    pub(super) fn import_commands(&mut self, cx: &mut Cx<'_>, conn: ConnId, commands: StreamChunk) {
        cx.block_for(Dur(commands.len() as u64 * cx.machine.request_ns / 1000));
        for (db, command) in commands {
            self.import_command(cx, conn, db as u32, &command);
        }
    }

    fn import_command(&mut self, cx: &mut Cx<'_>, conn: ConnId, db: u32, command: &Command) {
        let select = self.select_for_job(conn, db);
        for command in select.iter().chain([command]) {
            // An earlier command may have ended the import, or the process.
            if self.slot_migrations.imports_over(conn) && !is_exiting(cx) {
                self.handle_request(cx, conn, command);
            }
        }
    }

    /// Executes an imported command that has passed its checks, and replicates it unchanged.
    ///
    /// redis: commandProcessed @8.4
    /// deviates: replicates only the commands that change a key.
    pub(crate) fn call_imported(
        &mut self,
        cx: &mut Cx<'_>,
        conn: ConnId,
        spec: &'static Spec,
        args: &Command,
    ) -> Option<Value> {
        let changes = self.dirty;
        let reply = self.call(cx, Caller { conn, is_master: true }, spec, args);
        self.also_propagate.clear();
        if self.dirty > changes && !spec.keys.is_empty() {
            self.propagate_now(self.db.selected_number(), args.clone());
        }
        reply
    }

    /// Handles the error of an imported command, whose full name is `name`. The source never gets
    /// the error.
    ///
    /// redis: afterErrorReply @8.4
    pub(crate) fn handle_import_error(
        &mut self,
        cx: &mut Cx<'_>,
        conn: ConnId,
        name: &str,
        args: &Command,
        error: &str,
    ) {
        if is_exiting(cx) || self.fail_job_for_memory(cx, conn, error) {
            return;
        }
        let logged = error.strip_prefix("ERR ").map_or(format!("-{error}"), String::from);
        let shown = logged.trim_start_matches('-');
        cx.note(Level::Account, || Fact::ImportRejected { error: shown.into() });
        let fails = cx.rules.cluster.rejection_fails_import;
        let is_job = self.slot_migrations.task.is_none();
        if fails && !is_job {
            let why = format!(
                "Slot migration import failed, the command '{name}' received from the source node \
                 was rejected: {logged}"
            );
            self.fail_task(cx, &why);
            return;
        }
        let (me, other) = if is_job {
            ("slot-import-target", "slot-import-source")
        } else {
            ("destination", "source")
        };
        warning!(
            cx,
            "== CRITICAL == This {me} is sending an error to its {other}: '{logged}' after \
             processing the command '{name}'"
        );
        if fails {
            self.fail_job_for_error(cx, conn);
        } else {
            self.skip_imported(cx, name, args);
        }
    }

    /// Goes on without a rejected command. The replicas still get it, because the stream is passed
    /// on as it arrives.
    fn skip_imported(&mut self, cx: &mut Cx<'_>, name: &str, args: &Command) {
        // To Redis, the source is a master.
        self.panic_if_configured(cx, name);
        if *args == declared_write() {
            self.slot_migrations.has_skipped_declared_data = true;
        } else {
            self.repl.feed(self.db.selected_number(), args.clone());
        }
    }
}
