//! Incoming connections from clients and other sentinels.

use std::{borrow::Cow, sync::Arc};

use super::{Addr, ConnId, Cx, Message, Sentinel, Value};
use crate::redis::server::command::{NoReply, Reply};
use crate::resp::Protocol;

#[derive(Clone, Debug, Default)]
pub struct Client {
    pub id: u64,
    pub peer: Addr,
    pub name: String,
    pub protocol: Protocol,
    /// When the client connected, in unix seconds.
    pub connected_at: u64,
    /// When the client connected or last sent a command, in unix seconds.
    pub last_io: u64,
    pub last_command: Option<Cow<'static, str>>,
    pub authenticated: bool,
    /// The ACL user. `None` means the default user.
    pub user: Option<Arc<str>>,
}

impl Sentinel {
    pub(super) fn accept_client(
        &mut self,
        cx: &mut Cx<'_>,
        conn: ConnId,
        peer: Addr,
        trusted: bool,
    ) {
        let id = self.next_client_id;
        let now = cx.now.unix();
        let authenticated = self.access.is_authenticated(&self.conf, self.ip, peer.ip, trusted);
        let client = Client {
            id,
            peer,
            connected_at: now,
            last_io: now,
            authenticated,
            ..Client::default()
        };
        self.next_client_id += 1;
        self.total_connections += 1;
        cx.tag(conn, 0);
        self.clients.insert(conn, client);
    }

    /// Closes client connections. If the caller's is among them, sends the reply before closing it
    /// and returns `NoReply`.
    pub(super) fn close_clients(
        &mut self,
        cx: &mut Cx<'_>,
        caller: ConnId,
        gone: &[ConnId],
        answer: Value,
    ) -> Reply {
        let leaves = gone.contains(&caller);
        if leaves {
            cx.send(caller, Message::Reply(answer.clone()));
        }
        for &conn in gone {
            cx.close(conn);
            self.remove_client(conn);
        }
        if leaves { Err(NoReply) } else { Ok(answer) }
    }

    pub(super) fn remove_client(&mut self, conn: ConnId) {
        self.clients.remove(&conn);
        self.pubsub.remove_client(conn);
    }
}
