//! Implements CLIENT, PING, AUTH, HELLO and SENTINEL HELP for sentinels.

use super::catalog::not_simulated;
use super::{
    Addr, ConnId, Cx, NoReply, NoResult, Protocol, Reply, Sentinel, Spec, Value, Words, cmd, fail,
    refuse, text, wrong_arity,
};
use crate::redis::server::commands::client::{
    apply_hello_options, hello_reply, library_attribute, requested_protocol,
};
use crate::redis::{access::HELLO_NOAUTH, users::DEFAULT};
use crate::redis::{pubsub::pong, sentinel::clients::Client, server::commands::help_reply};

/// redis: clientCommand @7.0.15
/// deviates: CLIENT KILL has no LADDR; CLIENT PAUSE and the key-related subcommands are not
/// supported.
pub const CLIENT: &[Spec] = &[
    cmd("caching", 3, not_simulated),
    cmd("getname", 2, |sentinel, _, conn, _| {
        let client = sentinel.clients.get(&conn).ok_or(NoReply)?;
        Ok(if client.name.is_empty() { Value::Nil } else { Value::bulk(&client.name) })
    }),
    cmd("getredir", 2, |_, _, _, _| Ok(Value::Int(-1))),
    cmd("help", 2, |_, cx, _, words| help_reply(&words[0], cx.rules.version)),
    cmd("id", 2, |sentinel, _, conn, _| {
        Ok(Value::Int(sentinel.clients.get(&conn).ok_or(NoReply)?.id as i64))
    }),
    cmd("info", 2, |sentinel, cx, conn, _| {
        Ok(Value::bulk(client_info_line(
            sentinel,
            cx.now.unix(),
            conn,
            sentinel.clients.get(&conn).ok_or(NoReply)?,
        )))
    }),
    cmd("kill", -3, kill),
    cmd("list", -2, |sentinel, cx, _, _| {
        let now = cx.now.unix();
        let lines: String = sentinel
            .clients
            .iter()
            .map(|(&conn, client)| client_info_line(sentinel, now, conn, client))
            .collect();
        Ok(Value::text(lines))
    }),
    cmd("no-evict", 3, not_simulated),
    cmd("pause", -3, not_simulated),
    cmd("reply", 3, not_simulated),
    // The values are checked but not kept, because CLIENT LIST has the fields of Redis 7.0.
    cmd("setinfo", 4, |_, _, _, words| {
        library_attribute(&words[2], &words[3])?;
        Ok(Value::ok())
    }),
    cmd("setname", 3, |sentinel, _, conn, words| {
        if !words[2].iter().all(u8::is_ascii_graphic) {
            return refuse("Client names cannot contain spaces, newlines or special characters.");
        }
        sentinel.clients.get_mut(&conn).ok_or(NoReply)?.name = text(&words[2]);
        Ok(Value::ok())
    }),
    cmd("tracking", -3, not_simulated),
    cmd("trackinginfo", 2, not_simulated),
    cmd("unblock", -3, not_simulated),
    cmd("unpause", 2, not_simulated),
];

/// redis: catClientInfoString @7.0.15
/// deviates: buffers are not simulated, so their sizes are zero.
fn client_info_line(sentinel: &Sentinel, now: u64, conn: ConnId, client: &Client) -> String {
    let [sub, psub, _] = sentinel.pubsub.counts(conn);
    let flags = if sentinel.pubsub.is_subscribed(conn) { "P" } else { "N" };
    let resp = if client.protocol == Protocol::Resp3 { 3 } else { 2 };
    let here = Addr { ip: sentinel.ip, port: sentinel.conf.port };
    let id = client.id;
    let peer = client.peer.bracketed();
    let here = here.bracketed();
    let fd = conn.0;
    let name = &client.name;
    let age = now.saturating_sub(client.connected_at);
    let idle = now.saturating_sub(client.last_io);
    let cmd = client.last_command.as_deref().unwrap_or("NULL");
    let user = client.user.as_deref().unwrap_or(DEFAULT);
    format!(
        "id={id} addr={peer} laddr={here} fd={fd} name={name} age={age} idle={idle} flags={flags} \
         db=0 sub={sub} psub={psub} ssub=0 multi=-1 qbuf=0 qbuf-free=0 argv-mem=0 multi-mem=0 \
         rbs=0 rbp=0 obl=0 oll=0 omem=0 tot-mem=0 events=r cmd={cmd} user={user} redir=-1 \
         resp={resp}\n"
    )
}

/// CLIENT KILL addr | \[TYPE type\] \[ID id\] \[ADDR addr\] \[USER user\] \[SKIPME yes|no\].
///
/// redis: clientCommand @7.0.15
fn kill(sentinel: &mut Sentinel, cx: &mut Cx<'_>, conn: ConnId, words: &Words) -> Reply {
    let mut wanted = Vec::new();
    let mut skip_me = true;
    if let [_, _, addr] = words {
        wanted.push(("addr".to_string(), text(addr)));
        skip_me = false;
    }
    for [what, value] in words[2..].as_chunks().0 {
        let what = text(what).to_ascii_lowercase();
        let value = text(value);
        match what.as_str() {
            "skipme" => skip_me = !value.eq_ignore_ascii_case("no"),
            "user"
                if value != DEFAULT
                    && sentinel.access.users.shared_name(value.as_bytes()).is_none() =>
            {
                return refuse(format!("No such user '{value}'"));
            }
            _ => wanted.push((what, value)),
        }
    }
    if words.len() > 3 && words.len() % 2 == 1 {
        return refuse("syntax error");
    }
    let mut gone = Vec::new();
    for (&other, client) in &sentinel.clients {
        let mut fits = true;
        for (what, value) in &wanted {
            let Some(is_match) = matches_filter(sentinel, other, client, what, value) else {
                return refuse("syntax error");
            };
            fits &= is_match;
        }
        if fits && !(skip_me && other == conn) {
            gone.push(other);
        }
    }
    let answer = match words.len() {
        3 if gone.is_empty() => return refuse("No such client"),
        3 => Value::ok(),
        _ => Value::Int(gone.len() as i64),
    };
    sentinel.close_clients(cx, conn, &gone, answer)
}

/// Returns whether the client matches a filter of CLIENT KILL, or `None` if the filter is unknown.
fn matches_filter(
    sentinel: &Sentinel,
    conn: ConnId,
    client: &Client,
    what: &str,
    value: &str,
) -> Option<bool> {
    let listens = sentinel.pubsub.is_subscribed(conn);
    match what {
        "id" => Some(client.id.to_string() == value),
        "addr" => Some(client.peer.bracketed() == value),
        "user" => Some(client.user.as_deref().unwrap_or(DEFAULT) == value),
        "type" => match value.to_ascii_lowercase().as_str() {
            "normal" => Some(!listens),
            "pubsub" => Some(listens),
            "master" | "slave" | "replica" => Some(false),
            _ => None,
        },
        _ => None,
    }
}

/// Rejects a command such as CLIENT that was sent without a subcommand. redis: addReplyHelp @7.0.15
pub fn help(_: &mut Sentinel, _: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    wrong_arity(&text(&words[0]))
}

pub(super) const HELP: &[&str] = &[
    "SENTINEL <subcommand> [<arg> [value] [opt] ...]. Subcommands are:",
    "CKQUORUM <master-name>",
    "    Check if the current Sentinel configuration is able to reach the quorum",
    "    needed to failover a master and the majority needed to authorize the",
    "    failover.",
    "CONFIG SET <param> <value>",
    "    Set a global Sentinel configuration parameter.",
    "CONFIG GET <param>",
    "    Get global Sentinel configuration parameter.",
    "DEBUG [<param> <value> ...]",
    "    Show a list of configurable time parameters and their values (milliseconds).",
    "    Or update current configurable parameters values (one or more).",
    "GET-MASTER-ADDR-BY-NAME <master-name>",
    "    Return the ip and port number of the master with that name.",
    "FAILOVER <master-name>",
    "    Manually failover a master node without asking for agreement from other",
    "    Sentinels",
    "FLUSHCONFIG",
    "    Force Sentinel to rewrite its configuration on disk, including the current",
    "    Sentinel state.",
    "INFO-CACHE <master-name>",
    "    Return last cached INFO output from masters and all its replicas.",
    "IS-MASTER-DOWN-BY-ADDR <ip> <port> <current-epoch> <runid>",
    "    Check if the master specified by ip:port is down from current Sentinel's",
    "    point of view.",
    "MASTER <master-name>",
    "    Show the state and info of the specified master.",
    "MASTERS",
    "    Show a list of monitored masters and their state.",
    "MONITOR <name> <ip> <port> <quorum>",
    "    Start monitoring a new master with the specified name, ip, port and quorum.",
    "MYID",
    "    Return the ID of the Sentinel instance.",
    "PENDING-SCRIPTS",
    "    Get pending scripts information.",
    "REMOVE <master-name>",
    "    Remove master from Sentinel's monitor list.",
    "REPLICAS <master-name>",
    "    Show a list of replicas for this master and their state.",
    "RESET <pattern>",
    "    Reset masters for specific master name matching this pattern.",
    "SENTINELS <master-name>",
    "    Show a list of Sentinel instances for this master and their state.",
    "SET <master-name> <option> <value> [<option> <value> ...]",
    "    Set configuration parameters for certain masters.",
    "SIMULATE-FAILURE [CRASH-AFTER-ELECTION] [CRASH-AFTER-PROMOTION] [HELP]",
    "    Simulate a Sentinel crash.",
    "HELP",
    "    Prints this help.",
];

pub fn ping(sentinel: &mut Sentinel, _: &mut Cx<'_>, conn: ConnId, words: &Words) -> Reply {
    let is_resp2 =
        sentinel.clients.get(&conn).is_some_and(|client| client.protocol == Protocol::Resp2);
    match words.len() {
        1 | 2 => Ok(pong(is_resp2 && sentinel.pubsub.is_subscribed(conn), words.get(1))),
        _ => wrong_arity("ping"),
    }
}

/// redis: authCommand @7.0.15
pub fn auth(sentinel: &mut Sentinel, _: &mut Cx<'_>, conn: ConnId, words: &Words) -> Reply {
    log_in(sentinel, conn, &words[1..])?;
    Ok(Value::ok())
}

fn log_in(sentinel: &mut Sentinel, conn: ConnId, words: &Words) -> Result<(), NoResult> {
    if let Some(refusal) = sentinel.access.auth_error(&sentinel.conf, words) {
        return fail(refusal);
    }
    if let Some(client) = sentinel.clients.get_mut(&conn) {
        client.authenticated = true;
        client.user = match words {
            [name, _, ..] => sentinel.access.users.shared_name(name),
            _ => None,
        };
    }
    Ok(())
}

/// HELLO [2|3 [AUTH user password] [SETNAME name]]. redis: helloCommand @7.0.15
pub fn hello(sentinel: &mut Sentinel, cx: &mut Cx<'_>, conn: ConnId, words: &Words) -> Reply {
    let protocol = requested_protocol(words.get(1))?;
    apply_hello_options(words, |values| match values {
        [name] => {
            sentinel.clients.get_mut(&conn).ok_or(NoReply)?.name = text(name);
            Ok(())
        }
        login => log_in(sentinel, conn, login),
    })?;
    let client = sentinel.clients.get_mut(&conn).ok_or(NoReply)?;
    if !client.authenticated {
        return fail(Value::error(HELLO_NOAUTH));
    }
    client.protocol = protocol.unwrap_or(client.protocol);
    hello_reply(cx, client.protocol, client.id, "sentinel", None)
}
