//! Client sessions: connections, blocked clients, transactions, tracking, pauses, MONITOR and the
//! slow log.
//!
//! The event loop calls [`Server::after_command`] and [`Server::end_session_turn`]. Commands that
//! change a key call [`Server::signal_modified_key`].

mod blocked;
mod clients;
mod key_waits;
mod transaction;

use std::collections::BTreeMap;

pub use self::{blocked::ReplicaWait, clients::Client};
pub(super) use self::{blocked::UnblockReason, transaction::Transaction};
use self::{clients::Clients, key_waits::KeyWaits, transaction::SuspendedExec};
use super::commands::client::control::{Mute, Pause};
use super::commands::observe::{Latency, SlowLog};
use super::{Server, command::Caller, commands::client::tracking::Tracking};
use crate::base::Bytes;
use crate::redis::access::Access;
use crate::redis::{Cx, Message, pubsub::PubSub, request::Command};
use crate::resp::Value;
use crate::trace::ConnId;

/// The client-related part of a server's state.
#[derive(Clone, Debug, Default)]
pub struct Sessions {
    /// When the write pause for a failover or shutdown ends, in ms.
    pub paused_until: Option<u64>,
    pub(crate) client_pause: Pause,
    /// Clients blocked until replicas acknowledge a write, most recent first.
    pub replica_waits: Vec<ReplicaWait>,
    /// Clients to resume at the end of the event loop iteration.
    unblocked: Vec<ConnId>,
    /// Clients blocked by BLPOP and similar commands.
    pub(crate) key_waits: KeyWaits,
    pub(crate) tracking: Tracking,
    /// The watching clients for each (database, key) pair.
    pub(crate) watchers: BTreeMap<(u32, Bytes), Vec<ConnId>>,
    /// Clients with CLIENT REPLY OFF or SKIP.
    pub(crate) mutes: Vec<(ConnId, Mute)>,
    /// The connection to close once the current command's reply has been sent.
    pub(crate) close_after_reply: Option<ConnId>,
    /// MONITOR lines for the current client, held back until its reply has been sent.
    pub(crate) after_reply: Vec<Value>,
    pub clients: Clients,
    pub(crate) pubsub: PubSub,
    pub(crate) monitors: Vec<ConnId>,
    /// Commands postponed until a pause ends.
    pub(crate) postponed: Vec<(ConnId, Command)>,
    /// Error replies forced by the scenario, keyed by command name.
    pub(crate) forced_errors: BTreeMap<String, String>,
    /// A transaction that is suspended until its MIGRATE finishes.
    suspended_exec: Option<SuspendedExec>,
    pub access: Access,
    pub(crate) slow_log: SlowLog,
    pub(crate) latency: Latency,
    /// The number of clients accepted so far.
    pub(crate) accepted_count: u64,
}

impl Sessions {
    /// Returns true if no client is blocked or using CLIENT TRACKING.
    fn is_quiet(&self) -> bool {
        self.replica_waits.is_empty()
            && self.unblocked.is_empty()
            && self.key_waits.is_empty()
            && self.tracking.is_idle()
    }

    /// Returns the Unix time in ms at which the next pause ends, or `u64::MAX` if nothing is
    /// paused. Returns 0 if any client is blocked or using CLIENT TRACKING.
    pub(super) fn next_due_ms(&self) -> u64 {
        if !self.is_quiet() {
            return 0;
        }
        let ends = [self.paused_until, self.client_pause.until_ms];
        ends.into_iter().flatten().min().unwrap_or(u64::MAX)
    }
}

impl Server {
    pub fn client(&self, conn: ConnId) -> Option<&Client> {
        self.sessions.clients.get(&conn)
    }
    pub(crate) fn client_mut(&mut self, conn: ConnId) -> Option<&mut Client> {
        self.sessions.clients.get_mut(&conn)
    }

    /// Runs after each client command, once its reply has been queued.
    ///
    /// redis: processCommand, resetClient @7.0.15
    pub(super) fn after_command(&mut self, cx: &mut Cx<'_>, conn: ConnId, name: &[u8]) {
        if !self.sessions.after_reply.is_empty() {
            for line in self.sessions.after_reply.drain(..) {
                cx.send(conn, Message::Reply(line));
            }
        }
        if self.sessions.key_waits.has_ready() {
            self.serve_key_waits(cx);
        }
        if !self.sessions.mutes.is_empty() {
            self.advance_reply_skip(conn);
        }
        if !self.sessions.tracking.is_idle() {
            let in_multi = self.client(conn).is_some_and(|c| c.multi.is_some());
            self.sessions.tracking.end_command(conn, in_multi, name);
            self.send_invalidations(cx, conn);
        }
        if self.sessions.close_after_reply == Some(conn) {
            self.sessions.close_after_reply = None;
            cx.close(conn);
            self.client_closed(cx, conn);
        }
    }

    /// Unblocks clients and sends invalidations at the end of a turn of the event loop.
    ///
    /// redis: beforeSleep @7.0.15
    pub(super) fn end_session_turn(&mut self, cx: &mut Cx<'_>) {
        if self.sessions.is_quiet() {
            return;
        }
        // Serve blocked clients again, because the replication stream, or a transaction resumed
        // after MIGRATE, may have added elements to their keys.
        self.serve_key_waits(cx);
        self.time_out_blocked(cx);
        self.serve_replica_waits(cx);
        self.resume_unblocked(cx);
        if !self.sessions.tracking.is_idle() {
            self.broadcast_invalidations(cx);
        }
    }
}
