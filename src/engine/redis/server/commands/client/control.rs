//! CLIENT KILL, PAUSE, UNPAUSE, UNBLOCK and REPLY.

use super::super::{
    Caller, Command, ConnId, Cx, NoReply, NoResult, Reply, SYNTAX, Server, Value, arg_text, int,
    integer, refuse,
};
use super::{ClientType, type_named, type_of};
use crate::redis::repl::{LinkState, replica::MASTER_TAG};
use crate::redis::server::sessions::{Client, UnblockReason};
use crate::redis::{Addr, users::DEFAULT};

/// The filter options of CLIENT KILL.
#[derive(Default)]
struct KillFilter {
    id: Option<u64>,
    addr: Option<String>,
    laddr: Option<String>,
    kind: Option<ClientType>,
    user: Option<String>,
}

impl KillFilter {
    /// Adds a filter option.
    fn add(&mut self, server: &Server, option: &[u8], value: &[u8]) -> Result<(), NoResult> {
        match option.to_ascii_lowercase().as_slice() {
            b"id" => match integer(value).filter(|&n| n > 0) {
                Some(n) => self.id = Some(n as u64),
                None => return refuse("client-id should be greater than 0"),
            },
            b"addr" => self.addr = Some(arg_text(value)),
            b"laddr" => self.laddr = Some(arg_text(value)),
            b"type" => match type_named(value) {
                Some(kind) => self.kind = Some(kind),
                None => return refuse(format!("Unknown client type '{}'", arg_text(value))),
            },
            b"user"
                if value == DEFAULT.as_bytes()
                    || server.sessions.access.users.shared_name(value).is_some() =>
            {
                self.user = Some(arg_text(value));
            }
            b"user" => return refuse(format!("No such user '{}'", arg_text(value))),
            _ => return refuse(SYNTAX),
        }
        Ok(())
    }

    fn matches(&self, server: &Server, conn: ConnId, client: &Client) -> bool {
        let here = Addr { ip: server.ip, port: server.conf.port };
        self.id.is_none_or(|id| client.id == id)
            && self.addr.as_ref().is_none_or(|a| *a == client.peer.bracketed())
            && self.laddr.as_ref().is_none_or(|a| *a == here.bracketed())
            && self.kind.is_none_or(|k| type_of(server, conn) == k)
            && self
                .user
                .as_deref()
                .is_none_or(|user| client.user.as_deref().unwrap_or(DEFAULT) == user)
    }

    /// Whether the filter matches the link to the master, which Redis also treats as a client.
    fn matches_master(&self, server: &Server) -> bool {
        let at = server.repl.masterhost.map(Addr::bracketed);
        server.repl.state == LinkState::Connected
            && self.id.is_none()
            && self.laddr.is_none()
            && self.user.is_none()
            && (self.addr.is_none() || self.addr == at)
            && self.kind.is_none_or(|k| k == ClientType::Master)
    }
}

/// Closes the connections in `gone`. If the caller's is among them, it is closed after the reply
/// has been sent.
pub fn close_clients(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, gone: Vec<ConnId>) {
    for conn in gone {
        if conn == caller.conn {
            server.sessions.close_after_reply = Some(conn);
        } else {
            cx.close(conn);
            server.client_closed(cx, conn);
        }
    }
}

/// CLIENT KILL addr | [ID id] [ADDR addr] [LADDR addr] [TYPE type] [USER user] [SKIPME yes|no]
///
/// redis: clientCommand @7.0.15
/// deviates: the link to the master has no ID.
pub fn kill(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let mut filter = KillFilter::default();
    let mut skip_me = true;
    if let [_, _, addr] = &args[..] {
        filter.addr = Some(arg_text(addr));
        skip_me = false;
    } else {
        for pair in args[2..].chunks(2) {
            let [option, value] = pair else { return refuse(SYNTAX) };
            if option.eq_ignore_ascii_case(b"skipme") {
                skip_me = match value.to_ascii_lowercase().as_slice() {
                    b"yes" => true,
                    b"no" => false,
                    _ => return refuse(SYNTAX),
                };
            } else {
                filter.add(server, option, value)?;
            }
        }
    }
    let mut gone = Vec::new();
    for (&conn, client) in server.clients() {
        let is_skipped = skip_me && conn == caller.conn;
        if !is_skipped && filter.matches(server, conn, client) {
            gone.push(conn);
        }
    }
    let mut count = gone.len();
    if filter.matches_master(server) {
        count += 1;
        let master = server.repl.conn;
        cx.close(master);
        server.handle_closed(cx, master, MASTER_TAG);
    }
    close_clients(server, cx, caller, gone);
    // The old form, with only an address, does not reply with a count.
    match &args[..] {
        [_, _, _] if count == 0 => refuse("No such client"),
        [_, _, _] => Ok(Value::ok()),
        _ => Ok(Value::Int(count as i64)),
    }
}

/// A pause set by CLIENT PAUSE.
#[derive(Clone, Copy, Debug, Default)]
pub struct Pause {
    /// When the pause ends, or `None` if there is no pause.
    pub until_ms: Option<u64>,
    /// True if the pause delays all commands, false if it only delays writes.
    pub all: bool,
}

/// CLIENT PAUSE milliseconds [WRITE | ALL]. Never shortens or relaxes an existing pause.
///
/// redis: clientCommand, pauseClients @7.0.15
pub fn pause(server: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let all = match args.get(3).map(|w| w.to_ascii_lowercase()).as_deref() {
        None | Some(b"all") => true,
        Some(b"write") => false,
        Some(_) => return refuse("CLIENT PAUSE mode must be WRITE or ALL"),
    };
    let until_ms = match integer(&args[2]) {
        None => return refuse("timeout is not an integer or out of range"),
        Some(..0) => return refuse("timeout is negative"),
        Some(0) => None,
        Some(ms) => Some(cx.now.ms() + ms as u64),
    };
    server.cancel_task(cx, "client pause requested");
    let old = server.sessions.client_pause;
    server.sessions.client_pause =
        Pause { until_ms: until_ms.max(old.until_ms), all: all || old.all };
    Ok(Value::ok())
}

pub fn unpause(server: &mut Server, _: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    server.sessions.client_pause = Pause::default();
    server.resume_postponed();
    Ok(Value::ok())
}

/// CLIENT UNBLOCK id [TIMEOUT | ERROR]
///
/// redis: clientCommand @7.0.15
/// deviates: ignores clients that are blocked by a pause; Redis crashes.
pub fn unblock(server: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let reason = match args.get(3).map(|w| w.to_ascii_lowercase()).as_deref() {
        None | Some(b"timeout") => UnblockReason::Timeout,
        Some(b"error") => UnblockReason::Error,
        Some(_) => return refuse("CLIENT UNBLOCK reason should be TIMEOUT or ERROR"),
    };
    let id = int(&args[2])?;
    let conn = u64::try_from(id).ok().and_then(|id| server.client_with_id(id));
    Ok(Value::Int(conn.is_some_and(|conn| server.unblock_early(cx, conn, reason)).into()))
}

/// Which replies to a client are suppressed by CLIENT REPLY.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mute {
    /// Suppresses all replies (CLIENT REPLY OFF).
    Always,
    /// Suppresses only the reply to the next command (CLIENT REPLY SKIP).
    Next,
    /// Suppresses only the reply to the current command, which follows CLIENT REPLY SKIP.
    Now,
}

/// CLIENT REPLY ON | OFF | SKIP. redis: clientCommand, prepareClientToWrite @7.0.15
pub fn reply(server: &mut Server, _: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let old =
        server.sessions.mutes.iter().find(|(conn, _)| *conn == caller.conn).map(|(_, mute)| *mute);
    let new = match args[2].to_ascii_lowercase().as_slice() {
        b"on" => None,
        b"off" => Some(Mute::Always),
        b"skip" if old == Some(Mute::Always) => old,
        b"skip" => Some(Mute::Next),
        _ => return refuse(SYNTAX),
    };
    server.sessions.mutes.retain(|(conn, _)| *conn != caller.conn);
    let Some(mute) = new else { return Ok(Value::ok()) };
    server.sessions.mutes.push((caller.conn, mute));
    Err(NoReply)
}

impl Server {
    /// Whether the reply to the current command is suppressed.
    pub(crate) fn is_reply_suppressed(&self, conn: ConnId) -> bool {
        self.sessions.mutes.iter().any(|(other, mute)| *other == conn && *mute != Mute::Next)
    }

    /// Advances the CLIENT REPLY SKIP state after each command, so that only one command is
    /// skipped. redis: resetClient @7.0.15
    pub(crate) fn advance_reply_skip(&mut self, conn: ConnId) {
        self.sessions.mutes.retain(|(other, mute)| *other != conn || *mute != Mute::Now);
        if let Some((_, mute)) =
            self.sessions.mutes.iter_mut().find(|entry| **entry == (conn, Mute::Next))
        {
            *mute = Mute::Now;
        }
    }
}
