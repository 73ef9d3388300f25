//! ACL: users, their passwords and permissions.

use super::super::command::{CommandFlags, find, flags};
use super::client::control::close_clients;
use super::{
    Caller, Command, Cx, NoReply, Reply, Server, Spec, Value, arg_text, help_sub, refuse, sub,
    wrong_arity,
};
use crate::base::release::REDIS_7_2;
use crate::redis::users::{DEFAULT, Denial};

/// The subcommands, in the order of ACL HELP.
///
/// redis: acl.c aclCommand @7.0.15
#[rustfmt::skip]
pub const SUBS: &[Spec] = &[
    sub("deluser", -3, flags!(ADMIN | ANYTIME | NOSCRIPT), deluser,
        "DELUSER <username> [<username> ...]",
        "Delete a list of users.",
        "server 6.0.0 O(1) | username..."),
    sub("dryrun", -4, flags!(ADMIN | ANYTIME | NOSCRIPT), dryrun,
        "DRYRUN <username> <command> [<arg> ...]",
        "Returns whether the user can execute the given command without executing the command.",
        "server 7.0.0 O(1) | username command [arg...]"),
    sub("getuser", 3, flags!(ADMIN | ANYTIME | NOSCRIPT), getuser, "GETUSER <username>",
        "Get the user's details.",
        "server 6.0.0 O(N) | username"),
    sub("setuser", -3, flags!(ADMIN | ANYTIME | NOSCRIPT), setuser,
        "SETUSER <username> <attribute> [<attribute> ...]",
        "Create or modify a user with the specified attributes.",
        "server 6.0.0 O(N) | username [rule...]"),
    sub("users", 2, flags!(ADMIN | ANYTIME | NOSCRIPT), users, "USERS",
        "List all the registered usernames.",
        "server 6.0.0 O(N)"),
    sub("whoami", 2, flags!(ANYTIME | NOSCRIPT), whoami, "WHOAMI",
        "Return the current connection username.",
        "server 6.0.0 O(1)"),
    help_sub(flags!(ANYTIME), "server 6.0.0 O(1)"),
];

/// ACL GETUSER name
fn getuser(server: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    Ok(server.sessions.access.users.describe(&arg_text(&args[2]), &server.conf, cx.release()))
}

fn users(server: &mut Server, _: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    Ok(Value::bulks(server.sessions.access.users.names()))
}

fn whoami(server: &mut Server, _: &mut Cx<'_>, caller: Caller, _: &Command) -> Reply {
    let client = server.client(caller.conn).ok_or(NoReply)?;
    Ok(Value::bulk(client.user.as_deref().unwrap_or(DEFAULT)))
}

/// ACL SETUSER name \[rule...\] Also disconnects subscribers that lose a channel.
fn setuser(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let all_channels = server.conf.grants_all_channels(cx.release());
    if let Err(why) =
        server.sessions.access.users.set(&arg_text(&args[2]), &args[3..], all_channels)
    {
        return refuse(why);
    }
    let mut gone = Vec::new();
    for (&conn, client) in server.clients() {
        let users = &server.sessions.access.users;
        if users.forbids_subscriptions(client.user.as_deref(), &server.sessions.pubsub, conn) {
            gone.push(conn);
        }
    }
    close_clients(server, cx, caller, gone);
    Ok(Value::ok())
}

/// ACL DRYRUN name command \[argument...\]
fn dryrun(server: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let users = &server.sessions.access.users;
    let user = arg_text(&args[2]);
    let words = &args[3..];
    if users.names().all(|name| name != user) {
        return refuse(format!("User '{user}' not found"));
    }
    let resolved = server.sessions.access.renamed.resolve(words);
    let found = resolved.and_then(|words| find(&words));
    let Some(found) = found.filter(|found| found.exists_in(cx.rules.version)) else {
        return refuse(format!("Command '{}' not found", arg_text(&words[0])));
    };
    let command = found.full_name();
    if !found.accepts_arity(words.len(), cx.release()) {
        return wrong_arity(&command);
    }
    if found.spec.has_any(CommandFlags::NO_AUTH) {
        return Ok(Value::ok());
    }
    let denial = users.denial(&user, &command, words, &found.spec.keys_with_flags(words));
    let what = match denial {
        None => return Ok(Value::ok()),
        Some(Denial::Command) => format!("run the '{command}' command"),
        Some(Denial::Key(at)) => format!("access the '{}' key", arg_text(&words[at])),
        Some(Denial::Channel(at)) => format!("access the '{}' channel", arg_text(&words[at])),
    };
    let who =
        if cx.release().includes(REDIS_7_2) { format!("User {user}") } else { "This user".into() };
    Ok(Value::bulk(format!("{who} has no permissions to {what}")))
}

/// ACL DELUSER name... Also disconnects the deleted users' clients.
///
/// redis: acl.c ACLFreeUserAndKillClients @7.0.15
fn deluser(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let removed = server.sessions.access.users.remove(&args[2..])?;
    let is_of = |user: &str| removed.iter().any(|name| name == user);
    let gone = server
        .clients()
        .filter(|(_, c)| c.user.as_deref().is_some_and(is_of))
        .map(|(&conn, _)| conn)
        .collect();
    close_clients(server, cx, caller, gone);
    Ok(Value::Int(removed.len() as i64))
}
