//! CONFIG.

use std::sync::Arc;

use super::super::command::flags;
use super::super::stats::Stats;
use super::{Caller, Command, Cx, Fact, Reply, Server, Spec, Value, help_sub, sub};
use crate::base::Dur;
use crate::params::{ReplicaOf, SetContext};
use crate::redis::DiskWrite;
use crate::trace::Level;

/// The subcommands, in the order of CONFIG HELP. redis: configHelpCommand @7.0.15
#[rustfmt::skip]
pub const SUBS: &[Spec] = &[
    sub("get", -3, flags!(ADMIN | ANYTIME | NOSCRIPT), get, "GET <pattern>",
        "Return parameters matching the glob-like <pattern> and their values.",
        "server 2.0.0 O(N) | {parameter}..."),
    sub("set", -4, flags!(ADMIN | ANYTIME | NOSCRIPT), set, "SET <directive> <value>",
        "Set the configuration <directive> to <value>.",
        "server 2.0.0 O(N) >all_nodes <all_succeeded | {parameter value}..."),
    sub("resetstat", 2, flags!(ADMIN | ANYTIME | NOSCRIPT), resetstat, "RESETSTAT",
        "Reset statistics reported by the INFO command.",
        "server 2.0.0 O(1)"),
    sub("rewrite", 2, flags!(ADMIN | ANYTIME | NOSCRIPT), rewrite, "REWRITE",
        "Rewrite the configuration file.",
        "server 2.8.0 O(1)"),
    help_sub(flags!(STALE | LOADING), "server 5.0.0 O(1)"),
];

/// CONFIG GET pattern...
pub fn get(server: &mut Server, _: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let pairs = server.conf.config_get(&args[2..]);
    Ok(Value::fields(pairs.iter().map(|(name, value)| (&**name, Value::bulk(value)))))
}

/// CONFIG SET name value...
pub fn set(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let mut conf = (*server.conf).clone();
    let loading = server.loading || server.is_loading_async();
    let context = SetContext { loading, local_client: server.is_local(caller.conn) };
    let changed = conf.config_set(&args[2..], context).map_err(|why| Value::error(why.reply()))?;
    if conf.cluster_enabled && conf.cluster_node_timeout != server.conf.cluster_node_timeout {
        cx.note(Level::Headline, || Fact::NodeTimeoutSet { ms: conf.cluster_node_timeout });
    }
    server.conf = Arc::new(conf);
    if !changed.is_empty() {
        server.reconfigure_bus(cx);
        server.repl.resize_backlog(server.conf.repl_backlog_size);
        server.apply_appendonly(cx);
        server.refresh_good_replicas(cx.now.unix());
    }
    Ok(Value::ok())
}

/// redis: resetServerStats @7.0.15
pub fn resetstat(server: &mut Server, _: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    server.stats = Stats::default();
    server.persist.forks = 0;
    server.persist.last_fork = Dur::ZERO;
    server.repl.sync_full = 0;
    server.repl.sync_partial_ok = 0;
    server.repl.sync_partial_err = 0;
    Ok(Value::ok())
}

/// redis: configRewriteCommand @7.0.15
/// deviates: every simulated server has a configuration file. Rewriting it only takes time on a
/// slow disk, where all versions wait for two fsyncs. Before Redis 7.0.3, there is only one.
pub fn rewrite(server: &mut Server, cx: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    let mut conf = (*server.conf).clone();
    // Save the current master, which may differ from the configured one.
    // redis: rewriteConfigReplicaOfOption @7.0.15
    conf.replicaof =
        server.repl.masterhost.map(|m| ReplicaOf { host: m.ip.to_string(), port: m.port });
    server.conf = Arc::new(conf);
    cx.persist(DiskWrite::Conf(server.conf.clone()));
    cx.emit(Fact::ConfigRewritten);
    Ok(Value::ok())
}
