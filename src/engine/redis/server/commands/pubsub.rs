//! SUBSCRIBE, PUBLISH, PUBSUB and their variants for patterns and shard channels.

use super::super::command::flags;
use super::{
    Bytes, Caller, Command, Cx, NoReply, Reply, Server, Spec, Value, help_sub, sub,
    subcommand_syntax_error,
};
use crate::redis::pubsub::Table;

/// The subcommands, in the order of PUBSUB HELP. redis: pubsubCommand @7.0.15
#[rustfmt::skip]
pub const SUBS: &[Spec] = &[
    sub("channels", -2, flags!(ANYTIME | PUBSUB),
        |server, _, _, args| names(server, Table::Channels, args), "CHANNELS [<pattern>]",
        "Return the currently active channels matching a <pattern> (default: '*').",
        "pubsub 2.8.0 O(N) | [pattern]"),
    sub("numpat", 2, flags!(ANYTIME | PUBSUB),
        |server, _, _, _| Ok(Value::Int(server.sessions.pubsub.subscribed_name_count(Table::Patterns) as i64)),
        "NUMPAT",
        "Return number of subscriptions to patterns.",
        "pubsub 2.8.0 O(1)"),
    sub("numsub", -2, flags!(ANYTIME | PUBSUB),
        |server, _, _, args| subscriber_counts(server, Table::Channels, args), "NUMSUB [<channel> ...]",
        "Return the number of subscribers for the specified channels, excluding\n\
         pattern subscriptions(default: no channels).",
        "pubsub 2.8.0 O(N) | [channel...]"),
    sub("shardchannels", -2, flags!(ANYTIME | PUBSUB),
        |server, _, _, args| names(server, Table::Shards, args), "SHARDCHANNELS [<pattern>]",
        "Return the currently active shard level channels matching a <pattern> (default: '*').",
        "pubsub 7.0.0 O(N) | [pattern]"),
    sub("shardnumsub", -2, flags!(ANYTIME | PUBSUB),
        |server, _, _, args| subscriber_counts(server, Table::Shards, args),
        "SHARDNUMSUB [<shardchannel> ...]",
        "Return the number of subscribers for the specified shard level channel(s)",
        "pubsub 7.0.0 O(N) | [shardchannel...]"),
    help_sub(flags!(ANYTIME), "pubsub 6.2.0 O(1)"),
];

/// SUBSCRIBE channel..., PSUBSCRIBE pattern..., SSUBSCRIBE shardchannel...
pub fn subscribe(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    server.sessions.pubsub.subscribe(cx, caller.conn, table(args), &args[1..]);
    Err(NoReply)
}

/// UNSUBSCRIBE [channel...], PUNSUBSCRIBE [pattern...], SUNSUBSCRIBE [shardchannel...]
pub fn unsubscribe(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    server.sessions.pubsub.unsubscribe(cx, caller.conn, table(args), &args[1..]);
    Err(NoReply)
}

/// Returns the kind of subscription that a command uses. Commands that start with P use patterns,
/// and commands that start with S use shard channels. The exceptions are PUBLISH and SUBSCRIBE,
/// which use normal channels.
fn table(args: &Command) -> Table {
    match args[0].first() {
        Some(b'p' | b'P') if !args[0].eq_ignore_ascii_case(b"publish") => Table::Patterns,
        Some(b's' | b'S') if !args[0].eq_ignore_ascii_case(b"subscribe") => Table::Shards,
        _ => Table::Channels,
    }
}

/// PUBLISH channel message, SPUBLISH shardchannel message. The cluster bus forwards the message to
/// all nodes, or to the nodes of the shard. Without a cluster, replicas get it through replication.
/// redis: publishCommand, spublishCommand @7.0.15
pub fn publish(server: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let table = table(args);
    let heard =
        server.sessions.pubsub.publish(table, &args[1], &args[2], |conn, said| cx.send(conn, said));
    server.with_bus(cx, |bus, cx, host| bus.publish(cx, host, args, table == Table::Shards));
    server.force_propagation = !server.cluster_enabled;
    Ok(Value::Int(heard))
}

/// PUBSUB CHANNELS [pattern], PUBSUB SHARDCHANNELS [pattern]
fn names(server: &Server, which: Table, args: &Command) -> Reply {
    if args.len() > 3 {
        return subcommand_syntax_error(args);
    }
    Ok(Value::bulks(server.sessions.pubsub.names(which, args.get(2).map_or(b"*", |p| p))))
}

/// PUBSUB NUMSUB [channel...], PUBSUB SHARDNUMSUB [shardchannel...]
fn subscriber_counts(server: &Server, which: Table, args: &Command) -> Reply {
    let one = |name: &Bytes| {
        [Value::bulk(name), Value::Int(server.sessions.pubsub.subscriber_count(which, name) as i64)]
    };
    Ok(Value::Array(args[2..].iter().flat_map(one).collect()))
}
