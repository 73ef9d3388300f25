//! CLUSTER and the table of its subcommands. `view` shows the state of the cluster, `members`
//! changes nodes and roles, and `slots` and `setslot` handle slots and their owners.

mod members;
pub(crate) mod setslot;
mod slots;
mod view;

pub(crate) use slots::{BAD_SLOT, parse_slot};
pub use view::info_text;

use super::super::command::flags;
use super::{Cx, NoReply, Reply, Server, Spec, Value, arg_text, help_sub, refuse, sub};
use crate::redis::bus::node::{ME, Node};
use crate::redis::{
    bus::Bus, bus::Host, registry::NodeName, server::slot_migration::commands as moves,
};
use crate::slot::key_slot;

/// The subcommands, in the order of CLUSTER HELP. redis: clusterCommand @7.0.15
#[rustfmt::skip]
pub const SUBS: &[Spec] = &[
    sub("addslots", -3, flags!(ADMIN | STALE | CLUSTER | NO_ASYNC_LOADING),
        |s, cx, _, args| slots::assign_listed_slots(s, cx, args, Some(ME)), "ADDSLOTS <slot> [<slot> ...]",
        "Assign slots to current node.",
        "cluster 3.0.0 O(N) | slot#..."),
    sub("addslotsrange", -4, flags!(ADMIN | STALE | CLUSTER | NO_ASYNC_LOADING),
        |s, cx, _, args| slots::assign_slot_ranges(s, cx, args, Some(ME)),
        "ADDSLOTSRANGE <start slot> <end slot> [<start slot> <end slot> ...]",
        "Assign slots which are between <start-slot> and <end-slot> to current node.",
        "cluster 7.0.0 O(N) | {start-slot# end-slot#}..."),
    sub("bumpepoch", 2, flags!(ADMIN | STALE | CLUSTER | NO_ASYNC_LOADING), members::bumpepoch,
        "BUMPEPOCH",
        "Advance the cluster config epoch.",
        "cluster 3.0.0 O(1) ~output"),
    sub("count-failure-reports", 3, flags!(ADMIN | STALE | CLUSTER), view::count_failure_reports,
        "COUNT-FAILURE-REPORTS <node-id>",
        "Return number of failure reports for <node-id>.",
        "cluster 3.0.0 O(N) ~output | node-id"),
    sub("countkeysinslot", 3, flags!(STALE | CLUSTER), slots::countkeysinslot,
        "COUNTKEYSINSLOT <slot>",
        "Return the number of keys in <slot>.",
        "cluster 3.0.0 O(1) | slot#"),
    sub("delslots", -3, flags!(ADMIN | STALE | CLUSTER | NO_ASYNC_LOADING),
        |s, cx, _, args| slots::assign_listed_slots(s, cx, args, None), "DELSLOTS <slot> [<slot> ...]",
        "Delete slots information from current node.",
        "cluster 3.0.0 O(N) | slot#..."),
    sub("delslotsrange", -4, flags!(ADMIN | STALE | CLUSTER | NO_ASYNC_LOADING),
        |s, cx, _, args| slots::assign_slot_ranges(s, cx, args, None),
        "DELSLOTSRANGE <start slot> <end slot> [<start slot> <end slot> ...]",
        "Delete slots information which are between <start-slot> and <end-slot> from current node.",
        "cluster 7.0.0 O(N) | {start-slot# end-slot#}..."),
    sub("failover", -2, flags!(ADMIN | STALE | CLUSTER | NO_ASYNC_LOADING), members::failover,
        "FAILOVER [FORCE|TAKEOVER]",
        "Promote current replica node to being a master.",
        "cluster 3.0.0 O(1) | [options(FORCE|TAKEOVER)]"),
    sub("forget", 3, flags!(ADMIN | STALE | CLUSTER | NO_ASYNC_LOADING), members::forget,
        "FORGET <node-id>",
        "Remove a node from the cluster.",
        "cluster 3.0.0 O(1) | node-id"),
    sub("getkeysinslot", 4, flags!(STALE | CLUSTER), slots::getkeysinslot,
        "GETKEYSINSLOT <slot> <count>",
        "Return key names stored by current node in a slot.",
        "cluster 3.0.0 O(log(N)) ~output | slot# count#"),
    sub("flushslots", 2, flags!(ADMIN | STALE | CLUSTER | NO_ASYNC_LOADING), slots::flushslots,
        "FLUSHSLOTS",
        "Delete current node own slots information.",
        "cluster 3.0.0 O(1)"),
    sub("info", 2, flags!(STALE | CLUSTER), view::info, "INFO",
        "Return information about the cluster.",
        "cluster 3.0.0 O(1) ~output"),
    sub("keyslot", 3, flags!(STALE | CLUSTER),
        |_, _, _, args| Ok(Value::Int(key_slot(&args[2]).into())), "KEYSLOT <key>",
        "Return the hash slot for <key>.",
        "cluster 3.0.0 O(N) | key%-"),
    sub("meet", -4, flags!(ADMIN | STALE | CLUSTER | NO_ASYNC_LOADING), members::meet,
        "MEET <ip> <port> [<bus-port>]",
        "Connect nodes into a working cluster.",
        "cluster 3.0.0 O(1) | ip port# [cluster_bus_port#^4.0.0]"),
    sub("myid", 2, flags!(STALE | CLUSTER), view::myid, "MYID",
        "Return the node id.",
        "cluster 3.0.0 O(1)"),
    sub("myshardid", 2, flags!(STALE | CLUSTER), view::myshardid, "MYSHARDID",
        "Return the node's shard id.",
        "cluster 7.2.0 O(1)"),
    sub("nodes", 2, flags!(STALE | CLUSTER), view::nodes, "NODES",
        "Return cluster configuration seen by node. Output format:\n\
         <id> <ip:port> <flags> <master> <pings> <pongs> <epoch> <link> <slot> ...",
        "cluster 3.0.0 O(N) ~output"),
    sub("replicate", 3, flags!(ADMIN | STALE | CLUSTER | NO_ASYNC_LOADING), members::replicate,
        "REPLICATE <node-id>",
        "Configure current node as replica to <node-id>.",
        "cluster 3.0.0 O(1) ^valkey-9.0.0:-3 | node-id"),
    sub("reset", -2, flags!(ADMIN | STALE | CLUSTER | NOSCRIPT), members::reset,
        "RESET [HARD|SOFT]",
        "Reset current node (default: soft).",
        "cluster 3.0.0 O(N) | [(HARD|SOFT)]"),
    sub("set-config-epoch", 3, flags!(ADMIN | STALE | CLUSTER | NO_ASYNC_LOADING),
        members::set_config_epoch, "SET-CONFIG-EPOCH <epoch>",
        "Set config epoch of current node.",
        "cluster 3.0.0 O(1) | config-epoch#"),
    sub("setslot", -4, flags!(ADMIN | STALE | CLUSTER | NO_ASYNC_LOADING), setslot::setslot,
        "SETSLOT <slot> (IMPORTING <node-id>|MIGRATING <node-id>|STABLE|NODE <node-id>)",
        "Set slot state.",
        "cluster 3.0.0 O(1) | slot# subcommand(IMPORTING node-id|MIGRATING node-id|NODE node-id|STABLE)"),
    sub("replicas", 3, flags!(ADMIN | STALE | CLUSTER), view::replicas, "REPLICAS <node-id>",
        "Return <node-id> replicas.",
        "cluster 5.0.0 O(1) ~output | node-id"),
    sub("saveconfig", 2, flags!(ADMIN | STALE | CLUSTER | NO_ASYNC_LOADING), members::saveconfig,
        "SAVECONFIG",
        "Force saving cluster configuration on disk.",
        "cluster 3.0.0 O(1)"),
    sub("slots", 2, flags!(STALE | CLUSTER), view::slots, "SLOTS",
        "Return information about slots range mappings. Each range is made of:\n\
         start, end, master and replicas IP addresses, ports and ids",
        "cluster 3.0.0 O(N) ~output !7.0.0:CLUSTER_SHARDS"),
    sub("slot-stats", -4, flags!(STALE | CLUSTER), slots::slot_stats, "SLOT-STATS",
        "Return an array of slot usage statistics for slots assigned to the current node.",
        "cluster 8.2.0,valkey-8.0.0 O(N)+O(N*log(N)) ~output | filter(SLOTSRANGE {start-slot# end-slot#}|ORDERBY {metric [LIMIT limit#] [order(ASC|DESC)]})"),
    sub("shards", 2, flags!(STALE | CLUSTER), view::shards, "SHARDS",
        "Return information about slot range mappings and the nodes associated with them.",
        "cluster 7.0.0 O(N) ~output"),
    sub("links", 2, flags!(STALE | CLUSTER), view::links, "LINKS",
        "Return information about all network links between this node and its peers.\n\
         Output format is an array where each array element is a map containing attributes of a link",
        "cluster 7.0.0 O(N) ~output"),
    sub("migrateslots", -4, flags!(ADMIN | STALE | CLUSTER | NO_ASYNC_LOADING), moves::migrateslots,
        "MIGRATESLOTS SLOTSRANGE start-slot end-slot [start-slot end-slot ...] NODE node-id \
         [SLOTSRANGE start-slot end-slot [start-slot end-slot ...] NODE node-id ...]",
        "Migrate the specified slot ranges from this node to the specified node.",
        "cluster valkey-9.0.0 O(N) | migration-group{slotsrange-token=SLOTSRANGE range{start-slot# end-slot#}... node-token=NODE node-id}..."),
    sub("cancelslotmigrations", 2, flags!(ADMIN | STALE | CLUSTER | NO_ASYNC_LOADING),
        moves::cancelslotmigrations, "CANCELSLOTMIGRATIONS ALL",
        "Cancel all migrations.",
        "cluster valkey-9.0.0 O(N)"),
    sub("getslotmigrations", 2, flags!(ADMIN | STALE | CLUSTER | NO_ASYNC_LOADING),
        moves::getslotmigrations, "GETSLOTMIGRATIONS",
        "Get information about ongoing and recently finished slot imports and exports.",
        "cluster valkey-9.0.0 O(N)"),
    sub("migration", -4, flags!(ADMIN | STALE | CLUSTER | NO_ASYNC_LOADING), moves::migration,
        "MIGRATION IMPORT <start-slot end-slot [start-slot end-slot ...]> |\n\
                   STATUS [ID <task-id> | ALL] | CANCEL [ID <task-id> | ALL]",
        "Start, monitor and cancel slot migration.",
        "cluster 8.4.0 O(N) | subcommand(IMPORT import{start-slot# end-slot#}...|CANCEL cancel(ID task-id|all=ALL)|STATUS status([ID task-id]|[all=ALL]))"),
    sub("syncslots", -3, flags!(ADMIN | STALE | CLUSTER | NO_ASYNC_LOADING), moves::syncslots, "",
        "Internal command for atomic slot migration",
        "cluster 8.4.0,valkey-9.0.0 O(N) !syscmd"),
    help_sub(flags!(STALE | LOADING | CLUSTER), "cluster 5.0.0 O(1)"),
    sub("slaves", 3, flags!(ADMIN | STALE | CLUSTER), view::replicas, "",
        "Return <node-id> replicas.",
        "cluster 3.0.0 O(1) ~output !5.0.0:CLUSTER_REPLICAS | node-id"),
];

/// Runs a subcommand on the cluster bus. Without a bus, [`Server::call`] has refused it already.
fn on_bus(
    server: &mut Server,
    cx: &mut Cx<'_>,
    run: impl FnOnce(&mut Bus, &mut Cx<'_>, &Host) -> Reply,
) -> Reply {
    server.with_bus(cx, run).unwrap_or(Err(NoReply))
}

/// Finds a node by its ID, 40 lower-case hex digits. redis: clusterLookupNode @7.0.15
pub(super) fn lookup_node(bus: &Bus, cx: &Cx<'_>, word: &[u8]) -> Option<Node> {
    let name = NodeName::from_hex(std::str::from_utf8(word).ok()?)?;
    bus.find(cx.names.find_node(name)?)
}

fn unknown_node(id: &[u8]) -> Reply {
    refuse(format!("Unknown node {}", arg_text(id)))
}
