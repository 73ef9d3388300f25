//! SHUTDOWN and SIGTERM.

use super::command::Caller;
use super::commands::cluster::setslot;
use super::propagate::get_ack;
use super::{Bytes, Command, ConnId, Cx, Effect, Fact, Message, Server, Value};
use crate::redis::bus::manual::FailoverOption;
use crate::redis::repl::{ReplicaLink, master::Job};
use crate::trace::NodeId;

/// Shutdown options.
#[derive(Clone, Copy, Debug)]
pub struct ShutdownOptions {
    pub save: bool,
    /// Whether to stop without waiting for replicas.
    pub now: bool,
    /// Whether to exit even if the data cannot be saved.
    pub force: bool,
    /// Whether to tell a replica to take over.
    pub failover: bool,
}

/// A shutdown that is waiting for replicas to catch up. redis: prepareForShutdown @7.0.15
#[derive(Clone, Debug)]
pub(super) struct Shutdown {
    deadline_ms: u64,
    options: ShutdownOptions,
    /// Clients that sent SHUTDOWN. They get a reply only if the shutdown is aborted.
    pub waiting: Vec<ConnId>,
}

impl Server {
    /// Leaves SIGTERM to the next run of the cron, unless the server is loading.
    ///
    /// redis: sigShutdownHandler, whileBlockedCron @7.0.15
    pub(super) fn receive_sigterm(&mut self, cx: &mut Cx<'_>) {
        if self.persist.loading.is_some() {
            self.terminate(cx);
        } else {
            self.has_sigterm = true;
        }
    }

    /// Begins a shutdown, or ends one that has waited. Returns whether the process exits.
    ///
    /// redis: server.c serverCron @7.0.15
    pub(super) fn shutdown_cron(&mut self, cx: &mut Cx<'_>) -> bool {
        if let Some(Shutdown { deadline_ms, options, .. }) = self.shutdown {
            if self.are_replicas_in_sync() || cx.now.ms() >= deadline_ms {
                self.finish_shutdown(cx, options);
            }
        } else if self.has_sigterm {
            self.terminate(cx);
        }
        matches!(cx.out.last(), Some(Effect::Exit(_)))
    }

    fn terminate(&mut self, cx: &mut Cx<'_>) {
        let conf = &self.conf;
        let says = |word: &str| conf.shutdown_on_sigterm.split(' ').any(|said| said == word);
        let save = says("save") || (!conf.save.is_empty() && !says("nosave"));
        let options = ShutdownOptions {
            save,
            now: says("now"),
            force: says("force"),
            failover: says("failover"),
        };
        self.begin_shutdown(cx, options, None);
    }

    /// Starts a shutdown. A master first waits for lagging replicas, unless `options.now` is set.
    ///
    /// redis: prepareForShutdown @7.0.15
    pub fn begin_shutdown(
        &mut self,
        cx: &mut Cx<'_>,
        mut options: ShutdownOptions,
        client: Option<ConnId>,
    ) {
        if let Some(shutdown) = &mut self.shutdown {
            shutdown.waiting.extend(client);
            return;
        }
        // Data that is half loaded must not replace the dump.
        options.save &= self.persist.loading.is_none();
        cx.emit(Fact::ShutdownRequested);
        self.cancel_task(cx, "server shutdown");
        let timeout = u64::from(self.conf.shutdown_timeout) * 1000;
        let waits = timeout > 0 && !options.now && cx.rules.replication.shutdown_waits;
        let deadline_ms = cx.now.ms() + timeout;
        self.shutdown =
            Some(Shutdown { deadline_ms, options, waiting: client.into_iter().collect() });
        if waits && !self.repl.is_replica() && !self.are_replicas_in_sync() {
            self.sessions.paused_until = Some(u64::MAX);
            cx.emit(Fact::ShutdownWaiting);
            self.repl.feed_without_db(get_ack());
            return;
        }
        self.finish_shutdown(cx, options);
    }

    /// Aborts a pending shutdown. Returns false if none is in progress.
    ///
    /// redis: abortShutdown @7.0.15
    pub fn abort_shutdown(&mut self, cx: &mut Cx<'_>) -> bool {
        let had_sigterm = std::mem::take(&mut self.has_sigterm);
        let Some(shutdown) = self.shutdown.take() else { return had_sigterm };
        for conn in shutdown.waiting {
            cx.send(
                conn,
                Message::Reply(Value::error("ERR Errors trying to SHUTDOWN. Check logs.")),
            );
        }
        self.unpause();
        true
    }

    /// Returns how much longer the shutdown can wait for replicas, in ms, or `None` if no shutdown
    /// is pending.
    pub fn shutdown_ms_left(&self, now_ms: u64) -> Option<u64> {
        self.shutdown.as_ref().map(|shutdown| shutdown.deadline_ms.saturating_sub(now_ms))
    }

    /// Returns the number of blocked clients, including those waiting for a shutdown.
    pub fn blocked_clients(&self) -> usize {
        let sessions = &self.sessions;
        let in_shutdown = self.shutdown.as_ref().map_or(0, |shutdown| shutdown.waiting.len());
        in_shutdown
            + sessions.postponed.len()
            + sessions.replica_waits.len()
            + sessions.key_waits.len()
    }

    fn are_replicas_in_sync(&self) -> bool {
        self.repl.replicas.iter().all(|replica| replica.ack_offset == self.repl.offset)
    }

    /// redis: finishShutdown @7.0.15
    fn finish_shutdown(&mut self, cx: &mut Cx<'_>, options: ShutdownOptions) {
        let of = self.repl.replicas.len() as u32;
        if of > 0 {
            let offset = self.repl.offset;
            let in_sync =
                self.repl.replicas.iter().filter(|replica| replica.ack_offset == offset).count()
                    as u32;
            cx.emit(Fact::ShutdownReplicas { in_sync, of });
        }
        // A background save is no longer needed, but the AOF buffer must be flushed.
        self.kill_child(Job::Disk);
        if self.is_writing_first_aof() && !options.force {
            cx.warn("Writing initial AOF, can't exit.");
            self.abort_shutdown(cx);
            return;
        }
        self.flush_aof(cx, true);
        if options.save {
            cx.emit(Fact::SavingFinal);
            if !self.save(cx) && !options.force {
                cx.emit(Fact::ShutdownFailed);
                self.abort_shutdown(cx);
                return;
            }
        }
        if options.failover && cx.rules.replication.hands_over {
            self.appoint_successor(cx);
        }
        if let Some(bus) = &mut self.bus
            && (cx.rules.texts.saves_table_at_exit || !bus.todo.is_empty())
        {
            bus.save(cx, true);
        }
        self.close_aof(cx);
        cx.emit(Fact::ByeBye);
        cx.out.push(Effect::Exit(0));
    }

    // ---- SHUTDOWN FAILOVER ----------------------------------------------------------------------

    /// Picks a fully caught-up replica as the successor, and tells it to take over through the
    /// replication stream. Does nothing unless every replica has announced its node id.
    fn appoint_successor(&mut self, cx: &mut Cx<'_>) {
        if !self.bus.as_ref().is_some_and(|bus| bus.me().is_master()) {
            return;
        }
        let replicas = &self.repl.replicas;
        let offset = self.repl.offset;
        let has_all =
            |replica: &&ReplicaLink| replica.state.is_online() && replica.ack_offset == offset;
        let all_know = replicas.iter().all(|replica| replica.node.is_some());
        let found = if all_know {
            replicas.iter().rfind(has_all).and_then(|replica| replica.node)
        } else {
            None
        };
        cx.emit(Fact::Successor { node: found.unwrap_or(NodeId::NONE) });
        if let Some(node) = found {
            let id = cx.names.node_name(node).to_string();
            let words = ["CLUSTER", "FAILOVER", "FORCE", "REPLICAID", &id];
            self.repl.feed_without_db(words.into_iter().map(Bytes::from).collect());
        }
    }

    /// Handles CLUSTER SETSLOT from the master, or the CLUSTER FAILOVER that the master sends
    /// before it shuts down.
    pub(super) fn apply_masters_cluster_command(&mut self, cx: &mut Cx<'_>, command: &Command) {
        let is_setslot = command.len() > 3 && command[1].eq_ignore_ascii_case(b"setslot");
        if is_setslot && self.bus.is_some() {
            _ = setslot::apply_setslot(
                self,
                cx,
                Caller { conn: ConnId::NONE, is_master: true },
                command,
            );
            return;
        }
        let Some(id) = command.get(4) else { return };
        self.with_bus(cx, |bus, cx, host| {
            let me = cx.names.node_name(bus.me().id).to_string();
            if id == me.as_bytes() && !bus.me().is_master() {
                bus.start_manual_failover(cx, host, FailoverOption::Force);
            }
        });
    }
}
