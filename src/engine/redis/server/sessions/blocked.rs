//! Clients that are blocked waiting for a pause to end, for replicas (WAIT) or for an element to
//! pop (BLPOP).

use super::{Bytes, Caller, Command, ConnId, Cx, Message, Server, Value, key_waits::KeyWait};
use crate::redis::data::commands::blocking::{self, Pop};
use crate::redis::server::command::value_to_send;
use crate::redis::server::dispatch::NOREPLICAS;
use crate::redis::{data::keyspace::Kind, server::commands::cluster::setslot};
use crate::slot::key_slot;

/// A client blocked by WAIT or CLUSTER SETSLOT until enough replicas have acknowledged an offset.
#[derive(Clone, Debug)]
pub struct ReplicaWait {
    pub conn: ConnId,
    pub deadline_ms: Option<u64>,
    pub replicas: i64,
    pub offset: i64,
    /// The CLUSTER SETSLOT to execute once the replicas have acknowledged it. `None` for WAIT.
    pub setslot: Option<Command>,
}

/// How a client is answered that is unblocked before its wait has succeeded.
#[derive(Clone, Copy, Debug)]
pub(crate) enum UnblockReason {
    Timeout,
    Error,
}

impl Server {
    // ---- BLPOP and similar commands -------------------------------------------------------------

    /// Blocks a client until one of `keys` has an element to pop.
    pub(crate) fn block_on_keys(
        &mut self,
        conn: ConnId,
        keys: &[Bytes],
        deadline_ms: Option<u64>,
        want: Pop,
    ) {
        if let Some(client) = self.sessions.clients.get_mut(&conn) {
            client.blocked = true;
            let wait = KeyWait { db: client.db, keys: keys.to_vec(), deadline_ms, want };
            self.sessions.key_waits.add(conn, wait);
        }
    }

    /// Marks a key as ready, so that clients blocked on it are served after the current command.
    ///
    /// redis: signalKeyAsReady @7.0.15
    /// deviates: a list that replaces a string also wakes clients.
    pub(crate) fn signal_key_ready(&mut self, key: &[u8]) {
        if self.db.get(key).is_some_and(|object| matches!(object.kind(), Kind::List | Kind::ZSet)) {
            self.sessions.key_waits.signal(self.db.selected_number(), key);
        }
    }

    /// Serves clients blocked on keys that have new elements. A BLMOVE can make further keys ready.
    ///
    /// redis: handleClientsBlockedOnKeys @7.0.15
    pub(crate) fn serve_key_waits(&mut self, cx: &mut Cx<'_>) {
        while let Some((db, key)) = self.sessions.key_waits.next_ready() {
            self.db.select(db);
            let nobody = Caller { conn: ConnId::NONE, is_master: false };
            while let Some(kind) = self.peek(cx, nobody, &key).map(|object| object.kind()) {
                let Some(conn) = self.sessions.key_waits.first_waiter(db, &key, kind) else {
                    break;
                };
                self.serve_blocked_client(cx, conn, &key);
            }
            // `peek` may have deleted an expired key, so propagate the deletion to the replicas.
            self.propagate_pending(true);
        }
        self.db.select(0);
    }

    /// redis: serveClientBlockedOnList, serveClientsBlockedOnSortedSetKey @7.0.15
    fn serve_blocked_client(&mut self, cx: &mut Cx<'_>, conn: ConnId, key: &Bytes) {
        let Some(want) = self.sessions.key_waits.get(conn).map(|waiter| waiter.want.clone()) else {
            return;
        };
        let changes = self.dirty;
        let answer = blocking::pop(self, cx, Caller { conn, is_master: false }, key, &want);
        if want.kind == Kind::List && !matches!(want.target, blocking::Target::Several(_)) {
            // The command that added the element was already counted as a change, so the pop is not
            // counted.
            self.dirty = changes;
        }
        if let Some(command) = self.rewritten.take() {
            self.propagate(command);
        }
        self.propagate_pending(true);
        let answer = answer.unwrap_or_else(|refusal| {
            if let Some(found) = self.client(conn).and_then(|c| c.last_command) {
                self.stats.calls_mut(found.spec).failed += 1;
            }
            refusal
        });
        self.end_wait(cx, conn, answer);
    }

    /// Redirects clients blocked on keys that this node no longer serves.
    ///
    /// redis: clientsCronHandleTimeout, clusterRedirectBlockedClientIfNeeded @7.0.15
    pub(crate) fn redirect_key_waits(&mut self, cx: &mut Cx<'_>) {
        for conn in self.sessions.key_waits.conns() {
            let key = self.sessions.key_waits.get(conn).and_then(|waiter| waiter.keys.first());
            if let Some(answer) =
                key.and_then(|key| self.redirect_for_blocked(cx, conn, key_slot(key)))
            {
                self.end_wait(cx, conn, answer);
            }
        }
    }

    // ---- pauses ---------------------------------------------------------------------------------

    /// Postpones a command until the pause ends. redis: blockClient BLOCKED_POSTPONE @7.0.15
    pub(crate) fn postpone(&mut self, conn: ConnId, args: &Command) {
        if let Some(client) = self.client_mut(conn) {
            client.blocked = true;
            self.sessions.postponed.push((conn, args.clone()));
        }
    }

    /// Ends a pause caused by a failover or shutdown. Postponed commands run at the end of this
    /// event loop iteration.
    ///
    /// redis: unpauseClients, unblockPostponedClients @7.0.15
    pub(crate) fn unpause(&mut self) {
        self.sessions.paused_until = None;
        self.resume_postponed();
    }

    /// Retries postponed commands. Another pause may postpone them again.
    pub(crate) fn resume_postponed(&mut self) {
        for (conn, args) in std::mem::take(&mut self.sessions.postponed) {
            if let Some(client) = self.client_mut(conn) {
                client.pending.push_front(args);
                self.unblock(conn);
            }
        }
    }

    // ---- WAIT -----------------------------------------------------------------------------------

    /// Counts the online replicas that have acknowledged `offset`.
    ///
    /// redis: replicationCountAcksByOffset @7.0.15
    pub(crate) fn count_acks(&self, offset: i64) -> i64 {
        let replicas = self.repl.replicas.iter();
        replicas.filter(|replica| replica.state.is_online() && replica.ack_offset >= offset).count()
            as i64
    }

    /// redis: processClientsWaitingReplicas @7.0.15
    pub(crate) fn serve_replica_waits(&mut self, cx: &mut Cx<'_>) {
        for wait in self.sessions.replica_waits.clone() {
            let acks = self.count_acks(wait.offset);
            if acks >= wait.replicas {
                let caller = Caller { conn: wait.conn, is_master: false };
                let answer = wait.setslot.and_then(|command| {
                    value_to_send(setslot::apply_setslot(self, cx, caller, &command))
                });
                self.end_wait(cx, wait.conn, answer.unwrap_or(Value::Int(acks)));
            }
        }
    }

    // ---- unblocking -----------------------------------------------------------------------------

    /// redis: handleBlockedClientsTimeout @7.0.15
    pub(crate) fn time_out_blocked(&mut self, cx: &mut Cx<'_>) {
        let now = cx.now.ms();
        let waits = self.sessions.replica_waits.iter();
        let late = waits.filter(|wait| wait.deadline_ms.is_some_and(|deadline| deadline < now));
        for conn in late.map(|wait| wait.conn).collect::<Vec<_>>() {
            self.unblock_early(cx, conn, UnblockReason::Timeout);
        }
        while let Some(conn) = self.sessions.key_waits.next_timed_out(now) {
            self.unblock_early(cx, conn, UnblockReason::Timeout);
        }
    }

    /// Unblocks a client. Returns false if it is not waiting for replicas or keys.
    ///
    /// redis: replyToBlockedClientTimedOut @7.0.15
    pub(crate) fn unblock_early(
        &mut self,
        cx: &mut Cx<'_>,
        conn: ConnId,
        reason: UnblockReason,
    ) -> bool {
        let on_timeout = match self.sessions.replica_waits.iter().find(|wait| wait.conn == conn) {
            // Some replicas may have received CLUSTER SETSLOT despite this error.
            Some(wait) if wait.setslot.is_some() => Value::error(NOREPLICAS),
            Some(wait) => Value::Int(self.count_acks(wait.offset)),
            None if self.sessions.key_waits.get(conn).is_some() => Value::NilArray,
            None => return false,
        };
        let answer = match reason {
            UnblockReason::Timeout => on_timeout,
            UnblockReason::Error => Value::error("UNBLOCKED client unblocked via CLIENT UNBLOCK"),
        };
        self.end_wait(cx, conn, answer);
        true
    }

    /// Replies to a client that was blocked on replicas or keys, and unblocks it.
    pub(crate) fn end_wait(&mut self, cx: &mut Cx<'_>, conn: ConnId, answer: Value) {
        self.sessions.replica_waits.retain(|wait| wait.conn != conn);
        self.sessions.key_waits.remove(conn);
        self.reply(cx, conn, answer);
        if let Some(client) = self.client_mut(conn) {
            // The blocked command has now finished, so ASKING no longer applies.
            client.asking = false;
        }
        self.unblock(conn);
    }

    /// redis: unblockClient, queueClientForReprocessing @7.0.15
    pub(crate) fn unblock(&mut self, conn: ConnId) {
        if let Some(client) = self.client_mut(conn) {
            client.blocked = false;
            self.sessions.unblocked.push(conn);
        }
    }

    /// Runs the commands that newly unblocked clients sent while they were blocked.
    ///
    /// redis: processUnblockedClients @7.0.15
    pub(crate) fn resume_unblocked(&mut self, cx: &mut Cx<'_>) {
        let mut next = 0;
        while let Some(&conn) = self.sessions.unblocked.get(next) {
            next += 1;
            while let Some(args) =
                self.client_mut(conn).filter(|c| !c.blocked).and_then(|c| c.pending.pop_front())
            {
                self.execute(cx, conn, &args);
                if self.migration.is_some() {
                    // MIGRATE blocks the event loop. The remaining clients are resumed when it has
                    // finished.
                    self.sessions.unblocked.drain(..next - 1);
                    return;
                }
            }
        }
        self.sessions.unblocked.clear();
    }

    /// Disconnects blocked clients when the server becomes a replica. In cluster mode, some
    /// versions instead redirect clients that are blocked on keys this node no longer serves.
    ///
    /// redis: disconnectAllBlockedClients @7.0.15
    pub(crate) fn disconnect_blocked(&mut self, cx: &mut Cx<'_>) {
        if self.cluster_enabled && cx.rules.replication.redirects_blocked {
            self.redirect_key_waits(cx);
            return;
        }
        let mut blocked: Vec<ConnId> =
            self.sessions.replica_waits.iter().map(|wait| wait.conn).collect();
        blocked.extend(self.sessions.key_waits.conns());
        for conn in blocked {
            let why = "UNBLOCKED force unblock from blocking operation, instance state changed \
                       (master -> replica?)";
            self.stats.count_error(why);
            cx.send(conn, Message::Reply(Value::error(why)));
            cx.close(conn);
            self.free_client(conn);
        }
    }

    /// Removes a client after its connection has closed. redis: freeClient @7.0.15
    pub(crate) fn free_client(&mut self, conn: ConnId) {
        self.unwatch(conn);
        self.sessions.clients.remove(&conn);
        self.sessions.pubsub.remove_client(conn);
        self.sessions.tracking.disable(conn);
        self.sessions.monitors.retain(|&c| c != conn);
        self.sessions.mutes.retain(|(c, _)| *c != conn);
        self.sessions.postponed.retain(|(c, _)| *c != conn);
        self.sessions.replica_waits.retain(|wait| wait.conn != conn);
        self.sessions.key_waits.remove(conn);
        self.lazy_free.forget(conn);
    }
}
