//! Transactions and watched keys.

use std::collections::VecDeque;

use super::{Bytes, Caller, Command, ConnId, Cx, Server, Value};
use crate::redis::data::keyspace::{Databases, Keyspace};
use crate::redis::server::command::{CommandFlags, ResolvedCommand};

/// The commands queued since MULTI. redis: multiState @7.0.15
#[derive(Clone, Debug)]
pub struct Transaction {
    pub queue: Vec<(ResolvedCommand, Command)>,
    /// Whether a command was rejected instead of queued. EXEC then fails.
    ///
    /// redis: CLIENT_DIRTY_EXEC @7.0.15
    pub has_errors: bool,
    /// The union of the queued commands' flags.
    pub any_flags: CommandFlags,
    /// The intersection of the queued commands' flags.
    pub all_flags: CommandFlags,
}

impl Default for Transaction {
    fn default() -> Self {
        Transaction {
            queue: Vec::new(),
            has_errors: false,
            any_flags: CommandFlags::empty(),
            all_flags: CommandFlags::all(),
        }
    }
}

/// A key that a client watches. redis: watchedKey @7.0.15
#[derive(Clone, Debug)]
pub struct WatchedKey {
    pub db: u32,
    pub key: Bytes,
    /// Whether the key had already expired at the time of WATCH.
    pub expired: bool,
}

/// An EXEC that is suspended until a MIGRATE in its transaction has finished.
#[derive(Clone, Debug)]
pub(super) struct SuspendedExec {
    caller: Caller,
    queue: VecDeque<(ResolvedCommand, Command)>,
    replies: Vec<Value>,
}

impl Server {
    /// redis: flagTransaction @7.0.15
    pub(crate) fn flag_transaction(&mut self, conn: ConnId) {
        if let Some(transaction) = self.client_mut(conn).and_then(|c| c.multi.as_mut()) {
            transaction.has_errors = true;
        }
    }

    /// redis: discardTransaction @7.0.15
    pub(crate) fn discard_transaction(&mut self, conn: ConnId) -> Option<Box<Transaction>> {
        let client = self.client_mut(conn)?;
        client.watched_key_changed = false;
        let transaction = client.multi.take();
        self.unwatch(conn);
        transaction
    }

    /// Queues a command, unless EXEC will fail anyway. redis: queueMultiCommand @7.0.15
    pub(crate) fn queue_command(
        &mut self,
        conn: ConnId,
        found: ResolvedCommand,
        args: &Command,
        flags: CommandFlags,
    ) {
        let Some(client) = self.client_mut(conn) else { return };
        if let Some(transaction) = client
            .multi
            .as_mut()
            .filter(|transaction| !transaction.has_errors && !client.watched_key_changed)
        {
            transaction.queue.push((found, args.clone()));
            transaction.any_flags |= flags;
            transaction.all_flags &= flags;
        }
    }

    /// Returns the reply to EXEC, or `None` while a MIGRATE suspends the transaction.
    ///
    /// redis: execCommand @7.0.15
    pub(crate) fn run_transaction(
        &mut self,
        cx: &mut Cx<'_>,
        caller: Caller,
        transaction: Transaction,
    ) -> Option<Value> {
        let replies = Vec::with_capacity(transaction.queue.len());
        self.run_queued(cx, SuspendedExec { caller, queue: transaction.queue.into(), replies })
    }

    fn run_queued(&mut self, cx: &mut Cx<'_>, mut running: SuspendedExec) -> Option<Value> {
        self.in_exec = true;
        while let Some((found, args)) = running.queue.pop_front() {
            let reply = self.call(cx, running.caller, found.spec, &args);
            if self.migration.is_some() {
                self.sessions.suspended_exec = Some(running);
                return None;
            }
            running.replies.extend(reply);
        }
        self.in_exec = false;
        Some(Value::Array(running.replies))
    }

    /// Resumes the transaction that was suspended for a MIGRATE, and returns its reply. If there is
    /// none, returns `answer`, the reply to MIGRATE itself.
    pub(crate) fn resume_transaction(&mut self, cx: &mut Cx<'_>, answer: Value) -> Option<Value> {
        let Some(mut running) = self.sessions.suspended_exec.take() else { return Some(answer) };
        running.replies.push(answer);
        self.run_queued(cx, running)
    }

    // ---- watched keys ---------------------------------------------------------------------------

    /// redis: watchForKey @7.0.15
    pub(crate) fn watch(&mut self, conn: ConnId, key: &[u8], now_ms: u64) {
        let db = self.db.selected_number();
        let expired = self.has_expired(key, now_ms);
        let Some(client) = self.client_mut(conn) else { return };
        if client.watched.iter().any(|watch| watch.db == db && watch.key == key) {
            return;
        }
        client.watched.push(WatchedKey { db, key: Bytes::from(key), expired });
        self.sessions.watchers.entry((db, Bytes::from(key))).or_default().push(conn);
    }

    /// redis: unwatchAllKeys @7.0.15
    pub(crate) fn unwatch(&mut self, conn: ConnId) {
        let Some(client) = self.client_mut(conn) else { return };
        for watch in std::mem::take(&mut client.watched) {
            let name = (watch.db, watch.key);
            if let Some(watchers) = self.sessions.watchers.get_mut(&name) {
                watchers.retain(|&c| c != conn);
                if watchers.is_empty() {
                    self.sessions.watchers.remove(&name);
                }
            }
        }
    }

    /// redis: isWatchedKeyExpired @7.0.15
    pub(crate) fn has_expired_watched_key(&self, conn: ConnId, now_ms: u64) -> bool {
        let watched = self.client(conn).map_or(&[][..], |c| &c.watched);
        let is_over = |watch: &WatchedKey| {
            let at = self.db.database(watch.db).and_then(|db| db.expire_at(&watch.key));
            !self.loading && at.is_some_and(|at| now_ms > at)
        };
        watched.iter().any(|watch| !watch.expired && is_over(watch))
    }

    /// Notifies WATCH, client tracking and blocked clients that a key has changed.
    ///
    /// redis: signalModifiedKey, touchWatchedKey @7.0.15
    pub(crate) fn signal_modified_key(&mut self, key: &[u8]) {
        if !self.sessions.watchers.is_empty() {
            self.touch_watched_key(key);
        }
        if !self.sessions.tracking.is_idle() {
            self.sessions.tracking.record_change(Some(key));
        }
        if !self.sessions.key_waits.is_empty() {
            self.signal_key_ready(key);
        }
    }

    fn touch_watched_key(&mut self, key: &[u8]) {
        let db = self.db.selected_number();
        let Some(watchers) = self.sessions.watchers.get(&(db, Bytes::from(key))).cloned() else {
            return;
        };
        let exists = self.db.contains(key);
        for conn in watchers {
            let Some(client) = self.client_mut(conn) else { continue };
            if let Some(watch) = client
                .watched
                .iter_mut()
                .find(|watch| watch.db == db && watch.key == key && watch.expired)
            {
                if !exists {
                    // The key had already expired at the time of WATCH, so deleting it does not
                    // count as a change.
                    watch.expired = false;
                    continue;
                }
                break;
            }
            client.watched_key_changed = true;
            self.unwatch(conn);
        }
    }

    /// Notifies WATCH and client tracking that the selected database is about to be emptied.
    ///
    /// redis: signalFlushedDb @7.0.15
    pub(crate) fn signal_flushed_db(&mut self, now_ms: u64) {
        if !self.sessions.tracking.is_idle() {
            self.sessions.tracking.record_change(None);
        }
        self.touch_all_watched_keys(None, now_ms);
    }

    /// Invalidates WATCH on every key that exists in the selected database or in `new`. Called just
    /// before the database is emptied or replaced with `new`.
    ///
    /// redis: touchAllWatchedKeysInDb @7.0.15
    pub(crate) fn touch_all_watched_keys(&mut self, new: Option<&Keyspace>, now_ms: u64) {
        let number = self.db.selected_number();
        for ((db, key), conns) in self.sessions.watchers.clone() {
            if db != number {
                continue;
            }
            let exists_now = self.db.contains(&key);
            let exists_later = new.is_some_and(|new| new.contains(&key));
            if !exists_now && !exists_later {
                continue;
            }
            let is_over = new.and_then(|new| new.expire_at(&key)).is_some_and(|at| now_ms > at);
            for conn in conns {
                let Some(client) = self.client_mut(conn) else { continue };
                let mut watched = client
                    .watched
                    .iter_mut()
                    .filter(|watch| watch.db == number && watch.key == key);
                if let Some(watch) = watched.next()
                    && (watch.expired || !exists_now)
                    && (is_over || !exists_later)
                {
                    // The key is missing or expired both before and after, so clients see no change
                    // and the transaction can proceed.
                    watch.expired = exists_later;
                } else {
                    client.watched_key_changed = true;
                }
            }
        }
    }

    /// Notifies WATCH and client tracking that all data is about to be replaced or deleted.
    pub(crate) fn signal_replaced_data(&mut self, new: Option<&Databases>, now_ms: u64) {
        if !self.sessions.tracking.is_idle() {
            self.sessions.tracking.record_change(None);
        }
        let here = self.db.selected_number();
        let mut numbers: Vec<u32> = self.sessions.watchers.keys().map(|(db, _)| *db).collect();
        numbers.dedup();
        for number in numbers {
            self.db.select(number);
            self.touch_all_watched_keys(new.and_then(|new| new.database(number)), now_ms);
        }
        self.db.select(here);
    }
}
