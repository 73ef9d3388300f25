//! CLUSTER MEET, FORGET, REPLICATE, FAILOVER, RESET, SAVECONFIG and the commands for config epochs.

use super::super::{
    Caller, Command, Cx, Fact, NOT_AN_INTEGER, NoReply, Reply, SYNTAX, Server, Value, arg_text,
    integer, refuse, subcommand_syntax_error,
};
use super::{lookup_node, on_bus, unknown_node};
use crate::base::Address;
use crate::redis::bus::node::ME;
use crate::redis::bus::{Todo, manual::FailoverOption};
use crate::trace::EpochCause;

/// The default offset of the cluster bus port from the client port.
///
/// redis: CLUSTER_PORT_INCR @7.0.15
const PORT_INCR: i64 = 10_000;

fn ok() -> Reply {
    Ok(Value::ok())
}

/// CLUSTER MEET ip port [bus-port]
///
/// redis: clusterStartHandshake @7.0.15
/// deviates: IPv6 addresses are rejected.
pub fn meet(server: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    if args.len() > 5 {
        return subcommand_syntax_error(args);
    }
    let Some(port) = integer(&args[3]) else {
        return refuse(format!("Invalid TCP base port specified: {}", arg_text(&args[3])));
    };
    let Some(cport) = args.get(4).map_or(Some(port.wrapping_add(PORT_INCR)), |word| integer(word))
    else {
        return refuse(format!("Invalid TCP bus port specified: {}", arg_text(&args[4])));
    };
    // Redis converts both ports to a C int.
    let tcp = |port: i64| u16::try_from(port as i32).ok().filter(|&p| p > 0);
    let ip = Address::parse_ip(&arg_text(&args[2]));
    let (Some(ip), Some(port), Some(cport)) = (ip, tcp(port), tcp(cport)) else {
        return refuse(format!(
            "Invalid node address specified: {}:{}",
            arg_text(&args[2]),
            arg_text(&args[3])
        ));
    };
    server.with_bus(cx, |bus, cx, _| bus.start_handshake(cx, ip, port, cport));
    ok()
}

/// CLUSTER FORGET id
pub fn forget(server: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    on_bus(server, cx, |bus, cx, host| {
        let Some(node) = lookup_node(bus, cx, &args[2]) else {
            // The node may have been removed already, through gossip from another node.
            let forgotten =
                cx.rules.cluster.forget_gossiped && bus.has_forgotten(cx, host, &args[2]);
            return if forgotten { ok() } else { unknown_node(&args[2]) };
        };
        if node == ME {
            return refuse("I tried hard but I can't forget myself...");
        }
        if bus.me().is_replica() && bus.me().slaveof == Some(node) {
            return refuse("Can't forget my master!");
        }
        bus.forget(cx, node);
        ok()
    })
}

/// CLUSTER REPLICATE id | NO ONE. Since Valkey 9.0, NO ONE makes the node an empty master.
pub fn replicate(server: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    if args.len() > 3 {
        let is = |i: usize, word: &[u8]| args[i].eq_ignore_ascii_case(word);
        if args.len() > 4 || !is(2, b"no") || !is(3, b"one") {
            return subcommand_syntax_error(args);
        }
        server.with_bus(cx, |bus, cx, _| bus.follow_nobody(cx));
        return ok();
    }
    let has_keys = server.db.has_keys();
    on_bus(server, cx, |bus, cx, _| {
        let Some(node) = lookup_node(bus, cx, &args[2]) else { return unknown_node(&args[2]) };
        if node == ME {
            return refuse("Can't replicate myself");
        }
        if bus.row(node).is_replica() {
            return refuse("I can only replicate a master, not a replica.");
        }
        if bus.me().is_master() && (bus.me().numslots > 0 || has_keys) {
            return refuse("To set a master the node must be empty and without assigned slots.");
        }
        // Redis crashes here if this node is a replica that owns slots, so there is no reply.
        if !bus.set_my_master(cx, node) {
            return Err(NoReply);
        }
        bus.todo |= Todo::UPDATE_STATE | Todo::SAVE_CONFIG;
        ok()
    })
}

/// CLUSTER FAILOVER [FORCE|TAKEOVER]
pub fn failover(server: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let how = match &args[2..] {
        [] => FailoverOption::Plain,
        [option] if option.eq_ignore_ascii_case(b"force") => FailoverOption::Force,
        [option] if option.eq_ignore_ascii_case(b"takeover") => FailoverOption::Takeover,
        [_] => return refuse(SYNTAX),
        _ => return subcommand_syntax_error(args),
    };
    on_bus(server, cx, |bus, cx, host| {
        if bus.me().is_master() {
            return refuse("You should send CLUSTER FAILOVER to a replica");
        }
        let Some(master) = bus.me().slaveof else {
            return refuse("I'm a replica but my master is unknown to me");
        };
        let unreachable = bus.row(master).failed() || !bus.nodes.has_link(master);
        if how == FailoverOption::Plain && unreachable {
            return refuse("Master is down or failed, please use CLUSTER FAILOVER FORCE");
        }
        bus.start_manual_failover(cx, host, how);
        ok()
    })
}

pub fn bumpepoch(server: &mut Server, cx: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    on_bus(server, cx, |bus, cx, _| {
        let what = if bus.bump_epoch(cx) { "BUMPED" } else { "STILL" };
        Ok(Value::status(format!("{what} {}", bus.me().config_epoch)))
    })
}

pub fn set_config_epoch(server: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let Some(epoch) = integer(&args[2]) else { return refuse(NOT_AN_INTEGER) };
    let Ok(epoch) = u64::try_from(epoch) else {
        return refuse(format!("Invalid config epoch specified: {epoch}"));
    };
    on_bus(server, cx, |bus, cx, _| {
        if bus.nodes.len() > 1 {
            return refuse(
                "The user can assign a config epoch only when the node does not know any other \
                 node.",
            );
        }
        if bus.me().config_epoch != 0 {
            return refuse("Node config epoch is already non-zero");
        }
        bus.me_mut().config_epoch = epoch;
        cx.emit(Fact::EpochSet { epoch, cause: EpochCause::Command });
        bus.current_epoch = bus.current_epoch.max(epoch);
        bus.todo |= Todo::UPDATE_STATE | Todo::SAVE_CONFIG;
        ok()
    })
}

pub fn saveconfig(server: &mut Server, cx: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    server.with_bus(cx, |bus, cx, _| bus.save(cx, true));
    ok()
}

/// CLUSTER RESET [HARD|SOFT]
pub fn reset(server: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let hard = match &args[2..] {
        [] => false,
        [mode] if mode.eq_ignore_ascii_case(b"soft") => false,
        [mode] if mode.eq_ignore_ascii_case(b"hard") => true,
        [_] => return refuse(SYNTAX),
        _ => return subcommand_syntax_error(args),
    };
    let has_keys = server.db.has_keys();
    on_bus(server, cx, |bus, cx, _| {
        if bus.me().is_master() && has_keys {
            return refuse("CLUSTER RESET can't be called with master nodes containing keys");
        }
        bus.reset(cx, hard);
        ok()
    })
}
