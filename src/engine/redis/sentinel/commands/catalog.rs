//! COMMAND and ACL, and the error for subcommands that are not simulated.

use super::{
    COMMANDS, ConnId, Cx, NoReply, Reply, Sentinel, Spec, Value, Words, basic::HELP, cmd, find,
    refuse, text,
};
use crate::base::Release;
use crate::redis::catalog::{Catalog, Entry, Metadata};
use crate::redis::rules::Version;
use crate::redis::server::command::{CommandFlags, flags};
use crate::redis::server::commands::{catalog, help_reply};
use crate::redis::{sentinel::clients::Client, users::DEFAULT};

/// redis: commandCommand @7.0.15
pub const SUBS: &[Spec] = &[
    cmd("count", 2, |_, cx, _, _| CATALOG.count(cx.release())),
    cmd("docs", -2, |_, cx, _, words| CATALOG.docs(&words[2..], cx.release())),
    cmd("getkeys", -4, |_, cx, _, words| CATALOG.keys(&words[2..], false, cx.release())),
    cmd("getkeysandflags", -4, |_, cx, _, words| CATALOG.keys(&words[2..], true, cx.release())),
    cmd("help", 2, |_, cx, _, words| help_reply(&words[0], cx.rules.version)),
    cmd("info", -2, |_, cx, _, words| CATALOG.info(&words[2..], cx.release())),
    cmd("list", -2, |_, cx, _, words| CATALOG.list(&words[2..], cx.release())),
];

/// redis: aclCommand @7.0.15
pub const ACL: &[Spec] = &[
    cmd("cat", -2, not_simulated).metadata("server 6.0.0 O(1) | [categoryname]"),
    cmd("deluser", -3, |sentinel, cx, conn, words| {
        let removed = sentinel.access.users.remove(&words[2..])?;
        let is_of = |user: &str| removed.iter().any(|name| name == user);
        let of_them = |(_, client): &(&ConnId, &Client)| client.user.as_deref().is_some_and(is_of);
        let gone: Vec<ConnId> =
            sentinel.clients.iter().filter(of_them).map(|(&conn, _)| conn).collect();
        sentinel.close_clients(cx, conn, &gone, Value::Int(removed.len() as i64))
    }),
    cmd("dryrun", -4, not_simulated).metadata("server 7.0.0 O(1) | username command [arg...]"),
    cmd("genpass", -2, not_simulated).metadata("server 6.0.0 O(1) | [bits#]"),
    cmd("getuser", 3, not_simulated).metadata("server 6.0.0 O(N) | username"),
    cmd("help", 2, not_simulated),
    cmd("list", 2, not_simulated).metadata("server 6.0.0 O(N)"),
    cmd("load", 2, not_simulated).metadata("server 6.0.0 O(N)"),
    cmd("log", -2, not_simulated).metadata("server 6.0.0 O(N) | [operation(count#|RESET)]"),
    cmd("save", 2, not_simulated).metadata("server 6.0.0 O(N)"),
    cmd("setuser", -3, |sentinel, cx, conn, words| {
        let all_channels = sentinel.conf.grants_all_channels(cx.release());
        if let Err(why) = sentinel.access.users.set(&text(&words[2]), &words[3..], all_channels) {
            return refuse(why);
        }
        let mut gone = Vec::new();
        for (&other, client) in &sentinel.clients {
            if sentinel.access.users.forbids_subscriptions(
                client.user.as_deref(),
                &sentinel.pubsub,
                other,
            ) {
                gone.push(other);
            }
        }
        sentinel.close_clients(cx, conn, &gone, Value::ok())
    }),
    cmd("users", 2, |sentinel, _, _, _| Ok(Value::bulks(sentinel.access.users.names()))),
    cmd("whoami", 2, |sentinel, _, conn, _| {
        Ok(Value::bulk(
            sentinel.clients.get(&conn).ok_or(NoReply)?.user.as_deref().unwrap_or(DEFAULT),
        ))
    }),
];

/// Returns the error for a subcommand that real sentinels have but the simulator does not support.
pub fn not_simulated(_: &mut Sentinel, _: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let container = text(&words[0]).to_uppercase();
    let name = text(&words[1]).to_uppercase();
    refuse(format!("{container} {name} is not simulated on a sentinel"))
}

/// Sentinel's command table, as reported by COMMAND.
pub const CATALOG: Catalog = Catalog {
    all: || COMMANDS.iter().map(|spec| entry(None, spec)).collect(),
    find: |name| find(COMMANDS, name).map(|spec| entry(None, spec)),
};

fn entry(container: Option<&Spec>, spec: &Spec) -> Entry {
    let name = container.map_or_else(
        || spec.name.to_string(),
        |container| format!("{}|{}", container.name, spec.name),
    );
    // The server catalog already describes the commands that sentinels share with servers.
    let subs = spec.subs.iter().map(|sub| entry(Some(spec), sub)).collect();
    let of_servers = |release| catalog::CATALOG.find_by_full_name(name.as_bytes(), release);
    match of_servers(Release::default()).or_else(|| of_servers(Version::REDIS_72.release())) {
        Some(same) => Entry { arity: spec.arity, subs, ..same },
        None => {
            let props = command_flags(&name);
            let summary = summary(&name);
            let metadata = Metadata::parse(spec.metadata);
            Entry { name, arity: spec.arity, props, keys: &[], summary, metadata, subs }
        }
    }
}

/// Returns the flags of a sentinel command that is not in the server's command table.
fn command_flags(name: &str) -> CommandFlags {
    match name.split_once('|') {
        None if name == "acl" => flags!(),
        Some((_, "help")) => flags!(ANYTIME),
        Some(("acl", "cat" | "genpass")) => flags!(NOSCRIPT | ANYTIME),
        Some(("acl", _)) => flags!(ADMIN | NOSCRIPT | ANYTIME),
        _ => flags!(ADMIN),
    }
}

/// Returns the summary of a command that is not in the server catalog. SENTINEL subcommands use
/// their SENTINEL HELP text.
fn summary(name: &str) -> String {
    let Some(("sentinel", sub)) = name.split_once('|') else {
        let text = if name == "sentinel" {
            "Masters, replicas and sentinels."
        } else {
            "Users and their rights."
        };
        return text.into();
    };
    let sub = if sub == "slaves" { "REPLICAS".to_string() } else { sub.to_uppercase() };
    let lines = HELP.iter().skip_while(|line| line.split(' ').next() != Some(sub.as_str())).skip(1);
    lines
        .take_while(|line| line.starts_with(' '))
        .map(|line| line.trim())
        .collect::<Vec<_>>()
        .join(" ")
}
