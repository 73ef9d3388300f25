//! The commands that a sentinel accepts. As in Redis, there are fifteen.

mod basic;
mod catalog;
mod info;
mod instances;
mod monitor;
mod set;
mod view;

use std::borrow::Cow;

pub(in crate::redis) use self::catalog::CATALOG;
// The submodules import most of these names from here.
use super::{HELLO_CHANNEL, Sentinel};
use crate::base::release::{REDIS_7_2, VALKEY_8_0};
use crate::base::{Bytes, Release};
use crate::redis::pubsub::{Table, subscriber_error};
use crate::redis::server::command::{NoReply, NoResult, Reply, arity_ok, clip, value_to_send};
pub(super) use crate::redis::server::commands::{arg_text as text, fail, refuse, wrong_arity};
use crate::redis::server::dispatch::unknown_command_text;
use crate::redis::{Addr, Cx, Message, users::DEFAULT};
pub(super) use crate::resp::integer;
use crate::resp::{Protocol, Value};
use crate::trace::ConnId;

/// A command's name followed by its arguments.
pub(super) type Words = [Bytes];
type Run = fn(&mut Sentinel, &mut Cx<'_>, ConnId, &Words) -> Reply;

pub(super) struct Spec {
    pub name: &'static str,
    /// The number of arguments, including the command name. A negative value `-n` means at least
    /// `n`.
    pub arity: i32,
    pub run: Run,
    pub subs: &'static [Spec],
    /// Metadata for the COMMAND reply. Not needed for commands shared with servers.
    pub metadata: &'static str,
}

const fn cmd(name: &'static str, arity: i32, run: Run) -> Spec {
    Spec { name, arity, run, subs: &[], metadata: "" }
}

/// Finds a command or subcommand by name, ignoring case.
fn find(table: &'static [Spec], name: &[u8]) -> Option<&'static Spec> {
    table.iter().find(|spec| spec.name.as_bytes().eq_ignore_ascii_case(name))
}

/// Valkey's names for subcommands of SENTINEL, each with its name in Redis.
const VALKEY_NAMES: [(&str, &str); 4] = [
    ("get-primary-addr-by-name", "get-master-addr-by-name"),
    ("is-primary-down-by-addr", "is-master-down-by-addr"),
    ("primaries", "masters"),
    ("primary", "master"),
];

/// Finds a subcommand by a name that it has in this release.
fn find_subcommand(command: &Spec, name: &[u8], release: Release) -> Option<&'static Spec> {
    let renamed = VALKEY_NAMES.iter().find(|(new, _)| new.as_bytes().eq_ignore_ascii_case(name));
    let name = match renamed {
        Some((_, old)) if release.includes(VALKEY_8_0) => old.as_bytes(),
        _ => name,
    };
    find(command.subs, name).filter(|sub| sub.name != "setinfo" || release.includes(REDIS_7_2))
}

impl Spec {
    const fn metadata(self, metadata: &'static str) -> Spec {
        Spec { metadata, ..self }
    }
}

/// Sentinel's command table. redis: server.c populateCommandTable @7.0.15
const COMMANDS: &[Spec] = &[
    Spec { subs: catalog::ACL, ..cmd("acl", -2, basic::help) },
    cmd("auth", -2, basic::auth),
    Spec { subs: basic::CLIENT, ..cmd("client", -2, basic::help) },
    Spec {
        subs: catalog::SUBS,
        ..cmd("command", -1, |_, cx, _, _| CATALOG.info(&[], cx.release()))
    },
    cmd("hello", -1, basic::hello),
    cmd("info", -1, info::info),
    cmd("ping", -1, basic::ping),
    cmd("psubscribe", -2, |sentinel, cx, conn, words| {
        subscribe(sentinel, cx, conn, words, Table::Patterns)
    }),
    cmd("publish", 3, publish),
    cmd("punsubscribe", -1, |sentinel, cx, conn, words| {
        unsubscribe(sentinel, cx, conn, words, Table::Patterns)
    }),
    cmd("role", 1, info::role),
    Spec { subs: SENTINEL, ..cmd("sentinel", -2, basic::help) }.metadata("sentinel 2.8.4"),
    cmd("shutdown", -1, |sentinel, cx, _, _| {
        sentinel.shutdown(cx);
        Err(NoReply)
    }),
    cmd("subscribe", -2, |sentinel, cx, conn, words| {
        subscribe(sentinel, cx, conn, words, Table::Channels)
    }),
    cmd("unsubscribe", -1, |sentinel, cx, conn, words| {
        unsubscribe(sentinel, cx, conn, words, Table::Channels)
    }),
];

/// redis: sentinelCommand @7.0.15
const SENTINEL: &[Spec] = &[
    cmd("ckquorum", 3, monitor::ckquorum).metadata("sentinel 2.8.4 | master-name"),
    cmd("config", -3, set::config).metadata(
        "sentinel 6.2.0 O(1) | set_or_get(SET set_param_value{parameter value}...|GET \
         parameter...)",
    ),
    cmd("debug", -2, set::debug).metadata("sentinel 7.0.0 O(N) | {parameter value}..."),
    cmd("failover", 3, monitor::failover).metadata("sentinel 2.8.4 | master-name"),
    cmd("flushconfig", 2, |sentinel, cx, _, _| monitor::flush_and_reply(sentinel, cx))
        .metadata("sentinel 2.8.4 O(1)"),
    cmd("get-master-addr-by-name", 3, instances::get_master_addr)
        .metadata("sentinel 2.8.4 O(1) | master-name"),
    cmd("help", 2, |_, _, _, _| {
        Ok(Value::Array(basic::HELP.iter().map(|line| Value::status(*line)).collect()))
    })
    .metadata("sentinel 6.2.0 O(1)"),
    cmd("info-cache", -3, instances::info_cache).metadata("sentinel 3.2.0 O(N) | nodename..."),
    cmd("is-master-down-by-addr", 6, instances::is_master_down)
        .metadata("sentinel 2.8.4 O(1) | ip port# current-epoch# runid"),
    cmd("master", 3, instances::master).metadata("sentinel 2.8.4 O(1) | master-name"),
    cmd("masters", 2, instances::masters).metadata("sentinel 2.8.4 O(N)"),
    cmd("monitor", 6, monitor::monitor).metadata("sentinel 2.8.4 O(1) | name ip port# quorum#"),
    cmd("myid", 2, |sentinel, _, _, _| Ok(Value::bulk(&*sentinel.myid)))
        .metadata("sentinel 6.2.0 O(1)"),
    cmd("pending-scripts", 2, |_, _, _, _| Ok(Value::Array(Vec::new()))).metadata("sentinel 2.8.4"),
    cmd("remove", 3, monitor::remove).metadata("sentinel 2.8.4 O(1) | master-name"),
    cmd("replicas", 3, instances::replicas).metadata("sentinel 5.0.0 O(N) | master-name"),
    cmd("reset", 3, monitor::reset).metadata("sentinel 2.8.4 O(N) | pattern"),
    cmd("sentinels", 3, instances::sentinels).metadata("sentinel 2.8.4 O(N) | master-name"),
    cmd("set", -5, set::set).metadata("sentinel 2.8.4 O(1) | master-name {option value}..."),
    cmd("simulate-failure", -3, monitor::simulate_failure)
        .metadata("sentinel 3.2.0 | [mode(crash-after-election!|crash-after-promotion!|help!)...]"),
    cmd("slaves", 3, instances::replicas)
        .metadata("sentinel 2.8.0 O(N) !5.0.0:SENTINEL_REPLICAS | master-name"),
];

impl Sentinel {
    /// Executes a command and sends the reply. redis: processCommand @7.0.15
    pub(super) fn handle_request(&mut self, cx: &mut Cx<'_>, conn: ConnId, words: &Words) {
        let reply = if self.access.renamed.is_empty() || words.is_empty() {
            self.process_command(cx, conn, words)
        } else if let Some(words) = self.access.renamed.resolve(words) {
            self.process_command(cx, conn, &words)
        } else {
            refuse(unknown_command_text(words))
        };
        if let Some(reply) = value_to_send(reply) {
            cx.send(conn, Message::Reply(reply));
        }
    }

    fn process_command(&mut self, cx: &mut Cx<'_>, conn: ConnId, words: &Words) -> Reply {
        let Some(command) = find(COMMANDS, words.first().ok_or(NoReply)?) else {
            return refuse(unknown_command_text(words));
        };
        let (spec, full_name) = if command.subs.is_empty() || words.len() < 2 {
            (command, Cow::from(command.name))
        } else if let Some(sub) = find_subcommand(command, &words[1], cx.release()) {
            (sub, Cow::from(format!("{}|{}", command.name, sub.name)))
        } else {
            let shown = clip(&words[1], 128);
            let container = command.name.to_uppercase();
            return refuse(format!("unknown subcommand '{shown}'. Try {container} HELP."));
        };
        // In some versions, SENTINEL FAILOVER accepts one more argument, COORDINATED.
        let coordinated =
            spec.name == "failover" && words.len() == 4 && cx.rules.sentinel.coordinated;
        if !coordinated && !arity_ok(spec.arity, words.len()) {
            return wrong_arity(&full_name);
        }
        let subscribed = self.pubsub.is_subscribed(conn);
        let client = self.clients.get_mut(&conn).ok_or(NoReply)?;
        client.last_io = cx.now.unix();
        if !client.authenticated
            && let Some((refusal, ends)) =
                self.access.rejection(&self.conf, self.ip, client.peer.ip, spec.name)
        {
            return if ends {
                self.close_clients(cx, conn, &[conn], refusal)
            } else {
                fail(refusal)
            };
        }
        let user = client.user.as_deref().unwrap_or(DEFAULT);
        if self.access.users.has_restricted_user
            && !matches!(spec.name, "auth" | "hello" | "quit" | "reset")
            && let Some(denial) = self.access.users.denial(user, &full_name, words, &[])
        {
            return fail(Value::error(format!(
                "NOPERM {}",
                denial.text(user, &full_name, cx.release())
            )));
        }
        if subscribed
            && client.protocol == Protocol::Resp2
            && let Some(refusal) = subscriber_error(&full_name)
        {
            return fail(refusal);
        }
        client.last_command = Some(full_name);
        self.total_commands += 1;
        (spec.run)(self, cx, conn, words)
    }
}

fn subscribe(
    sentinel: &mut Sentinel,
    cx: &mut Cx<'_>,
    conn: ConnId,
    words: &Words,
    table: Table,
) -> Reply {
    sentinel.pubsub.subscribe(cx, conn, table, &words[1..]);
    Err(NoReply)
}

fn unsubscribe(
    sentinel: &mut Sentinel,
    cx: &mut Cx<'_>,
    conn: ConnId,
    words: &Words,
    table: Table,
) -> Reply {
    sentinel.pubsub.unsubscribe(cx, conn, table, &words[1..]);
    Err(NoReply)
}

/// PUBLISH, which accepts only hello messages from other sentinels.
///
/// redis: sentinelPublishCommand @7.0.15
fn publish(sentinel: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    if words[1] != HELLO_CHANNEL.as_bytes() {
        return refuse("Only HELLO messages are accepted by Sentinel instances.");
    }
    sentinel.process_hello(cx, &words[2]);
    Ok(Value::Int(1))
}
