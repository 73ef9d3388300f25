//! INFO server, clients, stats, commandstats, errorstats and cluster.

use super::super::{Cx, Server};
use super::{InfoText, InfoValue};
use crate::base::Hex;
use crate::redis::repl::LinkState;
use crate::redis::server::command::full_name;
use crate::redis::server::pause::PauseInfo;

const DAY: u64 = 86_400;
/// redis: LRU_BITS @7.0.15
const LRU_CLOCK_MASK: u64 = (1 << 24) - 1;

/// The values in the Server section of INFO.
pub(crate) struct ProcessInfo<'a> {
    /// `cluster`, `standalone` or `sentinel`.
    pub mode: &'static str,
    pub pid: u32,
    pub run_id: &'a [u8; 20],
    pub port: u16,
    /// The current Unix time, in seconds like `started`.
    pub now: u64,
    pub started: u64,
    pub hz: u32,
    pub configured_hz: u32,
    pub config_file: &'static str,
}

pub fn server(server: &Server, cx: &Cx<'_>, out: &mut InfoText) {
    let hz = server.conf.hz;
    let mode = if server.cluster_enabled { "cluster" } else { "standalone" };
    let process = ProcessInfo {
        mode,
        pid: server.pid,
        run_id: &server.run_id,
        port: server.conf.port,
        now: server.unixtime,
        started: server.started_unix,
        hz,
        configured_hz: hz,
        config_file: "redis.conf",
    };
    process.write(cx, out);
    if let Some(ms) = server.shutdown_ms_left(cx.now.ms()) {
        out.put("shutdown_in_milliseconds", ms);
    }
    if cx.rules.texts.tells_listeners {
        let bind: Vec<String> = server.conf.bind.iter().map(|ip| format!(",bind={ip}")).collect();
        out.put("listener0", format!("name=tcp{},port={}", bind.concat(), server.conf.port));
    }
}

impl ProcessInfo<'_> {
    /// redis: genRedisInfoString @7.0.15
    /// deviates: the build, kernel and path fields hold dummy values.
    pub(crate) fn write(&self, cx: &Cx<'_>, out: &mut InfoText) {
        let uptime = self.now.saturating_sub(self.started);
        let release = cx.release();
        let texts = &cx.rules.texts;
        out.put("redis_version", release.redis_version().version_text());
        if release.valkey {
            out.put("server_name", release.server());
            out.put("valkey_version", release.version_text());
        }
        if texts.release_stage {
            out.put("valkey_release_stage", "ga");
        }
        out.put("redis_git_sha1", "00000000");
        out.put("redis_git_dirty", 0);
        out.put("redis_build_id", 0);
        out.put(texts.mode_field, self.mode);
        out.put("os", "Slotscope simulated x86_64");
        out.put("arch_bits", 64);
        out.put("monotonic_clock", "POSIX clock_gettime");
        out.put("multiplexing_api", "epoll");
        if texts.atomicvar {
            out.put("atomicvar_api", "c11-builtin");
        }
        out.put("gcc_version", "0.0.0");
        out.put("process_id", self.pid);
        out.put("process_supervised", "no");
        out.put("run_id", Hex(self.run_id));
        out.put("tcp_port", self.port);
        out.put("server_time_usec", cx.now.0);
        out.put("uptime_in_seconds", uptime);
        out.put("uptime_in_days", uptime / DAY);
        out.put("hz", self.hz);
        out.put("configured_hz", self.configured_hz);
        if texts.clients_hz {
            out.put("clients_hz", self.configured_hz);
        }
        out.put("lru_clock", self.now & LRU_CLOCK_MASK);
        out.put("executable", format!("{}-server", release.server()));
        out.put("config_file", self.config_file);
        out.put("io_threads_active", 0);
        if texts.has_zone {
            out.put("availability_zone", "");
        }
    }
}

/// redis: genRedisInfoString @7.0.15
/// deviates: the sizes of client buffers are zero.
pub fn clients(server: &Server, cx: &Cx<'_>, out: &mut InfoText) {
    // The link to the master counts as a client. Links from replicas do not.
    let masters = usize::from(server.repl.state == LinkState::Connected);
    let clients =
        (server.sessions.clients.len() + masters).saturating_sub(server.repl.replicas.len());
    let bus_links = server.bus.as_ref().map_or(0, |b| 2 * (b.nodes.len() - 1));
    let pubsub = &server.sessions.pubsub;
    let counts = ClientCounts {
        blocked: server.blocked_clients(),
        subscribed: server.clients().filter(|&(&conn, _)| pubsub.is_subscribed(conn)).count(),
        watching: server.clients().filter(|(_, client)| !client.watched.is_empty()).count(),
        watched_keys: server.sessions.watchers.len(),
        blocking_keys: server.sessions.key_waits.key_count(),
        tracking: server.sessions.tracking.client_count(),
        pause: server.pause_info(cx.now.ms()),
    };
    write_clients(cx, out, clients, bus_links, server.conf.maxclients, &counts);
}

/// Counts of blocked, subscribed and watching clients, and of the keys that are blocked on or
/// watched.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ClientCounts {
    pub blocked: usize,
    pub subscribed: usize,
    pub watching: usize,
    pub watched_keys: usize,
    pub blocking_keys: usize,
    pub tracking: usize,
    pub pause: Option<PauseInfo>,
}

/// Writes the `Clients` section of INFO.
pub(crate) fn write_clients(
    cx: &Cx<'_>,
    out: &mut InfoText,
    clients: usize,
    bus_links: usize,
    max: impl InfoValue,
    counts: &ClientCounts,
) {
    let texts = &cx.rules.texts;
    out.put("connected_clients", clients);
    out.put("cluster_connections", bus_links);
    out.put("maxclients", max);
    out.put("client_recent_max_input_buffer", 0);
    out.put("client_recent_max_output_buffer", 0);
    out.put("blocked_clients", counts.blocked);
    out.put("tracking_clients", counts.tracking);
    if texts.counts_watchers {
        out.put("pubsub_clients", counts.subscribed);
        out.put("watching_clients", counts.watching);
    }
    out.put("clients_in_timeout_table", 0);
    if texts.counts_watchers {
        out.put("total_watched_keys", counts.watched_keys);
    }
    if texts.counts_blocking_keys {
        out.put("total_blocking_keys", counts.blocking_keys);
        out.put("total_blocking_keys_on_nokey", 0);
    }
    if texts.tells_pause {
        let pause = counts.pause.unwrap_or(PauseInfo::NONE);
        out.put("paused_reason", pause.reason);
        out.put("paused_actions", pause.actions);
        out.put("paused_timeout_milliseconds", pause.left_ms);
    }
}

/// redis: genRedisInfoString @7.0.15
/// deviates: many fields are missing.
pub fn stats(server: &Server, _: &Cx<'_>, out: &mut InfoText) {
    let stats = &server.stats;
    out.put_all([
        ("total_connections_received", stats.connections),
        ("total_commands_processed", stats.commands),
        ("sync_full", server.repl.sync_full),
        ("sync_partial_ok", server.repl.sync_partial_ok),
        ("sync_partial_err", server.repl.sync_partial_err),
        ("expired_keys", stats.expired_keys),
        ("keyspace_hits", stats.keyspace_hits),
        ("keyspace_misses", stats.keyspace_misses),
        ("latest_fork_usec", server.persist.last_fork.0),
        ("total_forks", server.persist.forks),
        ("total_error_replies", stats.error_replies),
    ]);
}

/// redis: genRedisInfoStringCommandStats @7.0.15
/// deviates: times are zero, and the commands are sorted by name.
pub fn commandstats(server: &Server, _: &Cx<'_>, out: &mut InfoText) {
    let mut lines: Vec<_> =
        server.stats.by_command().iter().map(|(spec, calls)| (full_name(spec), calls)).collect();
    lines.sort_by(|(a, _), (b, _)| a.cmp(b));
    for (name, calls) in lines {
        let value = format!(
            "calls={},usec=0,usec_per_call=0.00,rejected_calls={},failed_calls={}",
            calls.executed, calls.rejected, calls.failed
        );
        out.put(&format!("cmdstat_{name}"), value);
    }
}

pub fn errorstats(server: &Server, _: &Cx<'_>, out: &mut InfoText) {
    for (code, count) in &server.stats.errors {
        out.put(&format!("errorstat_{code}"), format!("count={count}"));
    }
}

pub fn cluster(server: &Server, _: &Cx<'_>, out: &mut InfoText) {
    out.put("cluster_enabled", u8::from(server.cluster_enabled));
}
