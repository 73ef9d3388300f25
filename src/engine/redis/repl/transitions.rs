//! The changes of state on both ends of a replication link. Each one checks the state it leaves.
//!
//! A replica's link to its master goes through the states of [`LinkState`] in order. It may skip
//! AUTH and the transfer, returns to `Connecting` to open an RDB channel, and can be lost at any
//! time.

use std::sync::Arc;

use super::replica::MASTER_TAG;
use super::{History, LinkState, Repl, ReplicaLink, ReplicaState, Transfer};
use crate::redis::{Addr, Cx, Rdb};
use crate::trace::ConnId;

impl Repl {
    /// Ends this server's time as a replica.
    pub(super) fn become_master(&mut self, unix: u64) {
        debug_assert_ne!(self.state, LinkState::None);
        self.state = LinkState::None;
        self.selected_db = None;
        self.no_replicas_since = unix;
        self.down_since = None;
    }

    /// Becomes a replica without a connection. This can happen in any state.
    pub(crate) fn become_disconnected(&mut self) {
        self.state = LinkState::Connect;
        self.conn = ConnId::NONE;
    }

    /// Opens the main connection, or the RDB channel that the master has asked for.
    pub(super) fn become_connecting(&mut self, cx: &mut Cx<'_>, master: Addr) {
        debug_assert!(matches!(self.state, LinkState::Connect | LinkState::ReceivePsync));
        self.state = LinkState::Connecting;
        self.conn = cx.connect(master, MASTER_TAG);
    }

    pub(super) fn become_awaiting_pong(&mut self) {
        debug_assert!(self.state.is_handshake());
        self.state = LinkState::ReceivePing;
    }

    /// An RDB channel sends no PING, and gets here as soon as it is open.
    pub(super) fn become_awaiting_auth(&mut self) {
        debug_assert!(self.state.is_handshake());
        self.state = LinkState::ReceiveAuth;
    }

    pub(super) fn become_awaiting_replconf(&mut self, replies: u8) {
        debug_assert!(self.state.is_handshake());
        self.state = LinkState::Replconf(replies);
    }

    pub(super) fn become_awaiting_psync(&mut self) {
        debug_assert!(matches!(self.state, LinkState::Replconf(_)));
        self.state = LinkState::ReceivePsync;
    }

    /// Starts a full synchronisation, whose data ends at `history`.
    pub(super) fn become_receiving(&mut self, history: History) {
        debug_assert_eq!(self.state, LinkState::ReceivePsync);
        self.state = LinkState::Transfer;
        self.incoming_history = Some(history);
        self.reported_offset = history.offset;
        self.reads_during_sync = self.main_channel.is_some();
        self.transfer = Transfer::default();
    }

    /// Starts following the stream, after a partial or a full synchronisation.
    pub(super) fn become_connected(&mut self, unix: u64) {
        debug_assert!(matches!(self.state, LinkState::ReceivePsync | LinkState::Transfer));
        self.state = LinkState::Connected;
        self.reported_offset = self.reploff;
        self.last_error = None;
        self.last_io = unix;
        self.down_since = None;
    }
}

impl ReplicaLink {
    pub(super) fn become_awaiting_rdb_channel(&mut self) {
        debug_assert_eq!(self.state, ReplicaState::WaitBgsaveStart);
        self.state = ReplicaState::WaitRdbChannel;
    }

    /// Waits for a dump, after which the stream goes on at `offset`.
    pub(super) fn become_awaiting_dump(&mut self, offset: i64) {
        debug_assert_eq!(self.state, ReplicaState::WaitBgsaveStart);
        self.state = ReplicaState::WaitBgsaveEnd;
        self.start_stream_at(offset);
    }

    /// Starts the stream at `offset` on a main connection, while its RDB channel gets the dump. The
    /// old state can be any, because several channels may name one connection.
    pub(super) fn become_streaming_beside_dump(&mut self, offset: i64) {
        self.state = ReplicaState::SendBulkAndStream;
        self.start_stream_at(offset);
    }

    pub(super) fn become_receiving_file(&mut self, file: Arc<Rdb>) {
        debug_assert_eq!(self.state, ReplicaState::WaitBgsaveEnd);
        self.state = ReplicaState::SendBulk;
        self.sent = 0;
        self.file = Some(file);
    }

    /// Ends a diskless transfer. Nothing may be sent after its EOF marker until the replica has
    /// acknowledged it.
    pub(super) fn become_awaiting_first_ack(&mut self, unix: u64) {
        debug_assert_eq!(self.state, ReplicaState::WaitBgsaveEnd);
        self.state = ReplicaState::Online { streaming: false };
        self.ack_time = unix;
    }

    /// Ends a partial or a full synchronisation.
    pub(super) fn become_streaming(&mut self, unix: u64) {
        debug_assert!(matches!(
            self.state,
            ReplicaState::WaitBgsaveStart
                | ReplicaState::SendBulk
                | ReplicaState::SendBulkAndStream
                | ReplicaState::Online { streaming: false }
        ));
        self.state = ReplicaState::Online { streaming: true };
        self.ack_time = unix;
        self.file = None;
    }
}
