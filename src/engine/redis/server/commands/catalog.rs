//! The server's implementation of COMMAND. The replies are built in `redis::catalog`.

use super::super::command::{COMMANDS, flags, lookup};
use super::{Caller, Command, Cx, Reply, Server, Spec, help_sub, sub};
use crate::redis::catalog::{Catalog, Entry};

/// The subcommands, in the order of COMMAND HELP. redis: commandHelpCommand @7.0.15
#[rustfmt::skip]
pub const SUBS: &[Spec] = &[
    sub("count", 2, flags!(ANYTIME), |_, cx, _, _| CATALOG.count(cx.release()),
        "(no subcommand)\n    Return details about all Redis commands.\nCOUNT",
        "Return the total number of commands in this Redis server.",
        "server 2.8.13 O(1) @connection"),
    sub("list", -2, flags!(ANYTIME), |_, cx, _, args| CATALOG.list(&args[2..], cx.release()),
        "LIST",
        "Return a list of all commands in this Redis server.",
        "server 7.0.0 O(N) @connection ~output_order | [FILTERBY filterby(MODULE module-name|ACLCAT category|PATTERN pattern)]"),
    sub("info", -2, flags!(ANYTIME), |_, cx, _, args| CATALOG.info(&args[2..], cx.release()),
        "INFO [<command-name> ...]",
        "Return details about multiple Redis commands.\n\
         If no command names are given, documentation details for all\ncommands are returned.",
        "server 2.8.13 O(N) @connection ~output_order | [command-name...]"),
    sub("docs", -2, flags!(ANYTIME), |_, cx, _, args| CATALOG.docs(&args[2..], cx.release()),
        "DOCS [<command-name> ...]",
        "Return documentation details about multiple Redis commands.\n\
         If no command names are given, documentation details for all\ncommands are returned.",
        "server 7.0.0 O(N) @connection ~output_order | [command-name...]"),
    sub("getkeys", -4, flags!(ANYTIME),
        |_, cx, _, args| CATALOG.keys(&args[2..], false, cx.release()), "GETKEYS <full-command>",
        "Return the keys from a full Redis command.",
        "server 2.8.13 O(N) @connection ^7.2.0:-3"),
    sub("getkeysandflags", -4, flags!(ANYTIME),
        |_, cx, _, args| CATALOG.keys(&args[2..], true, cx.release()),
        "GETKEYSANDFLAGS <full-command>",
        "Return the keys and the access flags from a full Redis command.",
        "server 7.0.0 O(N) @connection ^7.2.0:-3"),
    help_sub(flags!(ANYTIME), "server 5.0.0 O(1) @connection"),
];

/// The server's command table, as reported by COMMAND.
pub const CATALOG: Catalog = Catalog {
    all: || COMMANDS.iter().map(|spec| entry(None, spec)).collect(),
    find: |name| lookup(name).map(|spec| entry(None, spec)),
};

fn entry(container: Option<&Spec>, spec: &Spec) -> Entry {
    Entry {
        name: container
            .map_or_else(|| spec.name.to_string(), |c| format!("{}|{}", c.name, spec.name)),
        arity: spec.arity,
        props: spec.flags,
        keys: spec.keys,
        summary: spec.summary.replace('\n', " "),
        metadata: spec.metadata(),
        subs: spec.subs.iter().map(|sub| entry(Some(spec), sub)).collect(),
    }
}

/// COMMAND
pub fn all(_: &mut Server, cx: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    CATALOG.info(&[], cx.release())
}
