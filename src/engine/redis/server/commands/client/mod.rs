//! CLIENT, AUTH and HELLO.

pub mod control;
pub mod tracking;

use super::super::command::flags;
use super::{
    Bytes, Caller, Command, ConnId, Cx, NoReply, NoResult, Reply, SYNTAX, Server, Spec, Value,
    arg_text, error, fail, help_sub, integer, refuse, sub,
};
use crate::redis::server::Client;
use crate::redis::{Addr, access::HELLO_NOAUTH, users::DEFAULT};
use crate::resp::Protocol;

/// The subcommands, in the order of CLIENT HELP. redis: clientCommand @7.0.15
#[rustfmt::skip]
pub const SUBS: &[Spec] = &[
    sub("caching", 3, flags!(ANYTIME | NOSCRIPT), tracking::caching, "CACHING (YES|NO)",
        "Enable/disable tracking of the keys for next command in OPTIN/OPTOUT modes.",
        "connection 6.0.0 O(1) | mode(YES|NO)"),
    sub("getredir", 2, flags!(ANYTIME | NOSCRIPT), tracking::getredir, "GETREDIR",
        "Return the client ID we are redirecting to when tracking is enabled.",
        "connection 6.0.0 O(1)"),
    sub("getname", 2, flags!(ANYTIME | NOSCRIPT), getname, "GETNAME",
        "Return the name of the current connection.",
        "connection 2.6.9 O(1)"),
    sub("id", 2, flags!(ANYTIME | NOSCRIPT), id, "ID",
        "Return the ID of the current connection.",
        "connection 5.0.0 O(1)"),
    sub("info", 2, flags!(ANYTIME | NOSCRIPT), info, "INFO",
        "Return information about the current client connection.",
        "connection 6.2.0 O(1) ~output"),
    sub("kill", -3, flags!(ADMIN | ANYTIME | NOSCRIPT), control::kill,
        "KILL <ip:port>\n    Kill connection made from <ip:port>.\nKILL <option> <value> [<option> <value> [...]]",
        "Kill connections. Options are:\n\
         * ADDR (<ip:port>|<unixsocket>:0)\n  Kill connections made from the specified address\n\
         * LADDR (<ip:port>|<unixsocket>:0)\n  Kill connections made to specified local address\n\
         * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)\n  Kill connections by type.\n\
         * USER <username>\n  Kill connections authenticated by <username>.\n\
         * SKIPME (YES|NO)\n  Skip killing current connection (default: yes).",
        "connection 2.4.0 O(N) | filter(ip:port|new-format([ID client-id#^2.8.12]|[TYPE normal_master_slave_pubsub(NORMAL|MASTER^3.2.0|SLAVE|REPLICA^5.0.0|PUBSUB)^2.8.12]|[USER username]|[ADDR ip:port]|[LADDR ip:port^6.2.0]|[SKIPME yes/no])...)"),
    sub("list", -2, flags!(ADMIN | ANYTIME | NOSCRIPT), list, "LIST [options ...]",
        "Return information about client connections. Options:\n\
         * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)\n  Return clients of specified type.",
        "connection 2.4.0 O(N) ~output | [TYPE (NORMAL|MASTER|REPLICA|PUBSUB)^5.0.0] [ID id{client-id#...}^6.2.0]"),
    sub("unpause", 2, flags!(ADMIN | ANYTIME | NOSCRIPT), control::unpause, "UNPAUSE",
        "Stop the current client pause, resuming traffic.",
        "connection 6.2.0 O(N)"),
    sub("pause", -3, flags!(ADMIN | ANYTIME | NOSCRIPT), control::pause,
        "PAUSE <timeout> [WRITE|ALL]",
        "Suspend all, or just write, clients for <timeout> milliseconds.",
        "connection 2.9.50 O(1) | timeout# [mode(WRITE|ALL)^6.2.0]"),
    sub("reply", 3, flags!(ANYTIME | NOSCRIPT), control::reply, "REPLY (ON|OFF|SKIP)",
        "Control the replies sent to the current connection.",
        "connection 3.2.0 O(1) | (ON|OFF|SKIP)"),
    sub("setinfo", 4, flags!(ANYTIME | NOSCRIPT), setinfo, "SETINFO <option> <value>",
        "Set client meta attr. Options are:\n\
         * LIB-NAME: the client lib name.\n* LIB-VER: the client lib version.",
        "connection 7.2.0 O(1) | attr([LIB-NAME libname]|[LIB-VER libver])"),
    sub("setname", 3, flags!(ANYTIME | NOSCRIPT), setname, "SETNAME <name>",
        "Assign the name <name> to the current connection.",
        "connection 2.6.9 O(1) | connection-name"),
    sub("unblock", -3, flags!(ADMIN | ANYTIME | NOSCRIPT), control::unblock,
        "UNBLOCK <clientid> [TIMEOUT|ERROR]",
        "Unblock the specified blocked client.",
        "connection 5.0.0 O(logN) | client-id# [(TIMEOUT|ERROR)]"),
    sub("tracking", -3, flags!(ANYTIME | NOSCRIPT), tracking::tracking,
        "TRACKING (ON|OFF) [REDIRECT <id>] [BCAST] [PREFIX <prefix> [...]]\n         [OPTIN] [OPTOUT] [NOLOOP]",
        "Control server assisted client side caching.",
        "connection 6.0.0 O(1) | status(ON|OFF) [REDIRECT client-id#] [PREFIX prefix...+] [BCAST] [OPTIN] [OPTOUT] [NOLOOP]"),
    sub("trackinginfo", 2, flags!(ANYTIME | NOSCRIPT), tracking::trackinginfo, "TRACKINGINFO",
        "Report tracking status for the current connection.",
        "connection 6.2.0 O(1)"),
    sub("no-evict", 3, flags!(ADMIN | ANYTIME | NOSCRIPT), no_evict, "NO-EVICT (ON|OFF)",
        "Protect current client connection from eviction.",
        "connection 7.0.0 O(1) | enabled(ON|OFF)"),
    sub("no-touch", 3, flags!(ANYTIME | NOSCRIPT), no_touch, "NO-TOUCH (ON|OFF)",
        "Will not touch LRU/LFU stats when this mode is on.",
        "connection 7.2.0 O(1) | enabled(ON|OFF)"),
    help_sub(flags!(ANYTIME), "connection 5.0.0 O(1)"),
];

fn id(server: &mut Server, _: &mut Cx<'_>, caller: Caller, _: &Command) -> Reply {
    Ok(Value::Int(server.client(caller.conn).ok_or(NoReply)?.id as i64))
}

pub fn getname(server: &mut Server, _: &mut Cx<'_>, caller: Caller, _: &Command) -> Reply {
    let client = server.client(caller.conn).ok_or(NoReply)?;
    Ok(if client.name.is_empty() { Value::Nil } else { Value::bulk(&client.name) })
}

/// CLIENT SETNAME name
pub fn setname(server: &mut Server, _: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    set_name(server, caller, &args[2])?;
    Ok(Value::ok())
}

/// redis: clientSetNameOrReply @7.0.15
fn set_name(server: &mut Server, caller: Caller, name: &[u8]) -> Result<(), NoResult> {
    if !name.iter().all(u8::is_ascii_graphic) {
        return refuse("Client names cannot contain spaces, newlines or special characters.");
    }
    if let Some(client) = server.client_mut(caller.conn) {
        client.name = arg_text(name);
    }
    Ok(())
}

/// CLIENT SETINFO LIB-NAME name | LIB-VER version
pub fn setinfo(server: &mut Server, _: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let attribute = library_attribute(&args[2], &args[3])?;
    let client = server.client_mut(caller.conn).ok_or(NoReply)?;
    match attribute {
        LibraryAttribute::Name => client.lib_name = arg_text(&args[3]),
        LibraryAttribute::Version => client.lib_version = arg_text(&args[3]),
    }
    Ok(Value::ok())
}

pub(crate) enum LibraryAttribute {
    Name,
    Version,
}

/// Checks the arguments of CLIENT SETINFO, and returns the attribute that they set.
pub(crate) fn library_attribute(option: &[u8], value: &[u8]) -> Result<LibraryAttribute, Value> {
    let option = arg_text(option);
    let attribute = match option.to_ascii_lowercase().as_str() {
        "lib-name" => LibraryAttribute::Name,
        "lib-ver" => LibraryAttribute::Version,
        _ => return Err(error(&format!("Unrecognized option '{option}'"))),
    };
    if !value.iter().all(u8::is_ascii_graphic) {
        return Err(error(&format!(
            "{option} cannot contain spaces, newlines or special characters."
        )));
    }
    Ok(attribute)
}

fn on_or_off(word: &[u8]) -> Option<bool> {
    match word.to_ascii_lowercase().as_slice() {
        b"on" => Some(true),
        b"off" => Some(false),
        _ => None,
    }
}

/// CLIENT NO-TOUCH ON|OFF. Has no effect.
pub fn no_touch(_: &mut Server, _: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    if on_or_off(&args[2]).is_some() { Ok(Value::ok()) } else { refuse(SYNTAX) }
}

/// CLIENT NO-EVICT ON|OFF
pub fn no_evict(server: &mut Server, _: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let Some(on) = on_or_off(&args[2]) else { return refuse(SYNTAX) };
    server.client_mut(caller.conn).ok_or(NoReply)?.no_evict = on;
    Ok(Value::ok())
}

pub fn info(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, _: &Command) -> Reply {
    let client = server.client(caller.conn).ok_or(NoReply)?;
    Ok(Value::text(client_info_line(server, cx, caller.conn, client)))
}

/// CLIENT LIST [TYPE type | ID id...]
pub fn list(server: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let option = args.get(2).map(|w| w.to_ascii_lowercase());
    let chosen: Vec<(&ConnId, &Client)> = match (option.as_deref(), args.len()) {
        (None, _) => server.clients().collect(),
        (Some(b"type"), 4) => {
            let Some(kind) = type_named(&args[3]) else {
                return refuse(format!("Unknown client type '{}'", arg_text(&args[3])));
            };
            server.clients().filter(|&(&conn, _)| type_of(server, conn) == kind).collect()
        }
        (Some(b"id"), 4..) => {
            let Some(ids) = args[3..].iter().map(|w| integer(w)).collect::<Option<Vec<i64>>>()
            else {
                return refuse("Invalid client ID");
            };
            let by_id =
                |id: &i64| server.clients().find(|(_, client)| i64::try_from(client.id) == Ok(*id));
            ids.iter().filter_map(by_id).collect()
        }
        _ => return refuse(SYNTAX),
    };
    Ok(Value::text(
        chosen
            .into_iter()
            .map(|(&conn, client)| client_info_line(server, cx, conn, client))
            .collect::<String>(),
    ))
}

/// The type of a client in CLIENT LIST and CLIENT KILL. redis: getClientType @7.0.15
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ClientType {
    Normal,
    Replica,
    Pubsub,
    Master,
}

fn type_of(server: &Server, conn: ConnId) -> ClientType {
    if is_replica(server, conn) {
        ClientType::Replica
    } else if server.sessions.pubsub.is_subscribed(conn) {
        ClientType::Pubsub
    } else {
        ClientType::Normal
    }
}

/// redis: getClientTypeByName @7.0.15
fn type_named(word: &[u8]) -> Option<ClientType> {
    match word.to_ascii_lowercase().as_slice() {
        b"normal" => Some(ClientType::Normal),
        b"slave" | b"replica" => Some(ClientType::Replica),
        b"pubsub" => Some(ClientType::Pubsub),
        b"master" => Some(ClientType::Master),
        _ => None,
    }
}

fn is_replica(server: &Server, conn: ConnId) -> bool {
    server.repl.replicas.iter().any(|r| r.conn == conn)
}

/// Formats a client's line in CLIENT LIST.
///
/// redis: catClientInfoString @7.0.15
/// deviates: the link to a master is not listed, and buffer sizes are zero.
fn client_info_line(server: &Server, cx: &Cx<'_>, conn: ConnId, client: &Client) -> String {
    let now = cx.now.unix();
    let texts = &cx.rules.texts;
    let [sub, psub, ssub] = server.sessions.pubsub.counts(conn);
    let tracked = server.sessions.tracking.tracker(conn);
    let flags = client_flags(server, conn, client);
    let resp = if client.protocol == Protocol::Resp3 { 3 } else { 2 };
    let here = Addr { ip: server.ip, port: server.conf.port }.bracketed();
    let id = client.id;
    let peer = client.peer.bracketed();
    let fd = conn.0;
    let name = &client.name;
    let db = client.db;
    let age = now.saturating_sub(client.connected_at);
    let idle = now.saturating_sub(client.last_io);
    let multi = client.multi.as_ref().map_or(-1, |multi| multi.queue.len() as i64);
    let watch = if texts.counts_watchers {
        format!(" watch={}", client.watched.len())
    } else {
        String::new()
    };
    let cmd = client.last_command.map_or("NULL".into(), |f| f.full_name());
    let user = client.user.as_deref().unwrap_or(DEFAULT);
    let redir = tracked.map_or(-1, |tracker| tracker.redirect_id());
    let Client { lib_name, lib_version, .. } = client;
    let library = if texts.tells_library {
        format!(" lib-name={lib_name} lib-ver={lib_version}")
    } else {
        String::new()
    };
    format!(
        "id={id} addr={peer} laddr={here} fd={fd} name={name} age={age} idle={idle} flags={flags} \
         db={db} sub={sub} psub={psub} ssub={ssub} multi={multi}{watch} qbuf=0 qbuf-free=0 \
         argv-mem=0 multi-mem=0 rbs=0 rbp=0 obl=0 oll=0 omem=0 tot-mem=0 events=r cmd={cmd} \
         user={user} redir={redir} resp={resp}{library}\n"
    )
}

/// Returns the letters for a client's state in CLIENT LIST, or `N` if none applies.
fn client_flags(server: &Server, conn: ConnId, client: &Client) -> String {
    let tracked = server.sessions.tracking.tracker(conn);
    let marks = [
        (server.sessions.monitors.contains(&conn), 'O'),
        (is_replica(server, conn), 'S'),
        (server.sessions.pubsub.is_subscribed(conn), 'P'),
        (client.multi.is_some(), 'x'),
        (client.blocked, 'b'),
        (tracked.is_some(), 't'),
        (tracked.is_some_and(|tracker| tracker.redirect_broken), 'R'),
        (tracked.is_some_and(|tracker| tracker.is_broadcast()), 'B'),
        (client.watched_key_changed, 'd'),
        (client.readonly, 'r'),
        (client.no_evict, 'e'),
    ];
    let on = marks.into_iter().filter_map(|(on, mark)| on.then_some(mark));
    let flags: String = on.chain(server.slot_migrations.client_flag(conn)).collect();
    if flags.is_empty() { "N".to_string() } else { flags }
}

/// Describes a client for a log message. redis: catClientInfoString @7.0.15
pub(crate) fn describe_client(server: &Server, cx: &Cx<'_>, caller: Caller) -> std::sync::Arc<str> {
    let line =
        server.client(caller.conn).map(|client| client_info_line(server, cx, caller.conn, client));
    line.unwrap_or_default().trim_end().into()
}

/// `AUTH [user] password`. redis: authCommand @7.0.15
pub fn auth(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let words = &args[1..];
    if !server.authenticate_node(cx, caller.conn, words)? {
        log_in(server, caller, words)?;
    }
    Ok(Value::ok())
}

fn log_in(server: &mut Server, caller: Caller, words: &[Bytes]) -> Result<(), NoResult> {
    if let Some(refusal) = server.sessions.access.auth_error(&server.conf, words) {
        return fail(refusal);
    }
    if let Some(client) = server.sessions.clients.get_mut(&caller.conn) {
        client.authenticated = true;
        client.user = match words {
            [name, _, ..] => server.sessions.access.users.shared_name(name),
            _ => None,
        };
    }
    Ok(())
}

/// HELLO [2|3 [AUTH user password] [SETNAME name]]. redis: helloCommand @7.0.15
pub fn hello(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let protocol = requested_protocol(args.get(1))?;
    apply_hello_options(args, |values| match values {
        [name] => set_name(server, caller, name),
        login => log_in(server, caller, login),
    })?;
    let role = if server.repl.is_replica() { "replica" } else { "master" };
    let mode = if server.cluster_enabled { "cluster" } else { "standalone" };
    let open = server.sessions.access.users.needs_no_password(&server.conf);
    let client = server.client_mut(caller.conn).ok_or(NoReply)?;
    if !client.authenticated && !open {
        return fail(Value::error(HELLO_NOAUTH));
    }
    client.protocol = protocol.unwrap_or(client.protocol);
    hello_reply(cx, client.protocol, client.id, mode, Some(role))
}

/// Calls `apply` with the arguments of each HELLO option: user and password for AUTH, or the name
/// for SETNAME. Stops at the first error and returns it.
pub(crate) fn apply_hello_options(
    args: &[Bytes],
    mut apply: impl FnMut(&[Bytes]) -> Result<(), NoResult>,
) -> Result<(), NoResult> {
    let mut rest = args.get(2..).unwrap_or_default();
    while let Some(option) = rest.split_off_first() {
        let count = match option.to_ascii_lowercase().as_slice() {
            b"auth" if rest.len() >= 2 => 2,
            b"setname" if !rest.is_empty() => 1,
            _ => return refuse(format!("Syntax error in HELLO option '{}'", arg_text(option))),
        };
        let (values, after) = rest.split_at(count);
        apply(values)?;
        rest = after;
    }
    Ok(())
}

/// Parses the protocol version that HELLO requests.
pub(crate) fn requested_protocol(word: Option<&Bytes>) -> Result<Option<Protocol>, Value> {
    match word.map(|w| integer(w)) {
        None => Ok(None),
        Some(Some(2)) => Ok(Some(Protocol::Resp2)),
        Some(Some(3)) => Ok(Some(Protocol::Resp3)),
        Some(Some(_)) => Err(Value::error("NOPROTO unsupported protocol version")),
        Some(None) => Err(Value::error("ERR Protocol version is not an integer or out of range")),
    }
}

/// Builds the reply to HELLO. A sentinel's reply has no `role`.
pub(crate) fn hello_reply(
    cx: &Cx<'_>,
    protocol: Protocol,
    id: u64,
    mode: &str,
    role: Option<&str>,
) -> Reply {
    let release = cx.release();
    let mut fields = vec![
        ("server", Value::bulk(release.server())),
        ("version", Value::bulk(release.version_text().as_str())),
        ("proto", Value::Int(if protocol == Protocol::Resp3 { 3 } else { 2 })),
        ("id", Value::Int(id as i64)),
        ("mode", Value::bulk(mode)),
    ];
    fields.extend(role.map(|role| ("role", Value::bulk(role))));
    fields.push(("modules", Value::Array(modules(cx))));
    Ok(Value::fields(fields))
}

/// Lists the loaded modules. Some versions have a single module, `lua`, which is always loaded.
/// Others have none.
pub(crate) fn modules(cx: &Cx<'_>) -> Vec<Value> {
    if !cx.rules.texts.lua_is_module {
        return Vec::new();
    }
    let lua = || Value::bulk("lua");
    let args = Value::Array(Vec::new());
    vec![Value::fields([("name", lua()), ("ver", Value::Int(1)), ("path", lua()), ("args", args)])]
}
