//! Directives, names, values and defaults that Redis 7.0.15 does not have. Configuration files may
//! use all of them, but CONFIG GET and CONFIG SET recognise only the directives that the server's
//! release has.

use std::ops::Deref;

use super::kind::{Kind, TextRule, Unit};
use super::table::*;
use crate::base::Release;
use crate::base::release::REDIS_7_0;

/// A directive that Redis 7.0.15 does not have.
#[derive(Debug)]
pub struct Later {
    /// The first releases with this directive, such as `Redis 7.4, Valkey 8.0`.
    pub since: &'static str,
    directive: Directive,
}

impl Deref for Later {
    type Target = Directive;
    fn deref(&self) -> &Directive {
        &self.directive
    }
}

impl Later {
    /// Returns whether CONFIG GET and CONFIG SET recognise the directive in the given release.
    pub fn is_in(&self, release: Release) -> bool {
        release.has(self.since) && !(self.was_removed() && release.includes(REDIS_7_0))
    }

    /// Returns whether the directive was removed in Redis 7.0.
    pub(super) fn was_removed(&self) -> bool {
        REMOVED_IN_7_0.contains(&self.name)
    }

    /// Returns whether the simulator models the directive, in the releases that support it.
    pub fn is_modelled(&self) -> bool {
        MODELLED.contains(&self.name)
    }
}

/// Directives that were removed in Redis 7.0.
const REMOVED_IN_7_0: &[&str] = &["gopher-enabled"];

/// Directives that Redis 7.0.15 does not have, but that have an effect in the simulator.
pub const MODELLED: [&str; 16] = [
    RDB_CHANNEL,
    FULL_SYNC_BUFFER,
    DUAL_CHANNEL,
    CLUSTER_DATABASES,
    MANUAL_TIMEOUT,
    GOSSIP_SHARE,
    MAX_FAILOVER_REPL_BYTES,
    MIGRATION_LOG_MAX_LEN,
    HANDOFF_MAX_LAG,
    MAX_ARCHIVED_TASKS,
    DRAIN_TIMEOUT,
    PAUSE_TIMEOUT,
    HUMAN_NODENAME,
    CLIENT_IPV4,
    CLIENT_IPV6,
    RDB_VERSION_CHECK,
];
// The names of the directives in `MODELLED`. The first four control atomic slot migration in Redis,
// the next two in Valkey.
pub const HANDOFF_MAX_LAG: &str = "cluster-slot-migration-handoff-max-lag-bytes";
pub const MAX_ARCHIVED_TASKS: &str = "cluster-slot-migration-max-archived-tasks";
pub const DRAIN_TIMEOUT: &str = "cluster-slot-migration-sync-buffer-drain-timeout";
pub const PAUSE_TIMEOUT: &str = "cluster-slot-migration-write-pause-timeout";
pub const MAX_FAILOVER_REPL_BYTES: &str = "slot-migration-max-failover-repl-bytes";
pub const MIGRATION_LOG_MAX_LEN: &str = "cluster-slot-migration-log-max-len";
pub const MANUAL_TIMEOUT: &str = "cluster-manual-failover-timeout";
pub const GOSSIP_SHARE: &str = "cluster-message-gossip-perc";
pub(crate) const RDB_CHANNEL: &str = "repl-rdb-channel";
pub(crate) const FULL_SYNC_BUFFER: &str = "replica-full-sync-buffer-limit";
pub(crate) const DUAL_CHANNEL: &str = "dual-channel-replication-enabled";
pub const CLUSTER_DATABASES: &str = "cluster-databases";
pub(crate) const HUMAN_NODENAME: &str = "cluster-announce-human-nodename";
pub(crate) const CLIENT_IPV4: &str = "cluster-announce-client-ipv4";
pub(crate) const CLIENT_IPV6: &str = "cluster-announce-client-ipv6";
pub(crate) const RDB_VERSION_CHECK: &str = "rdb-version-check";

macro_rules! later {
    ($($since:literal {$(
        $name:literal => $kind:expr, $default:literal, $($flag:ident)|+, $doc:literal;
    )*})*) => {
        /// All directives that Redis 7.0.15 does not have, grouped by the releases that added them.
        pub static LATER: &[Later] = &[$($(Later {
            since: $since,
            directive: Directive {
                name: $name,
                alias: None,
                kind: $kind,
                default: $default,
                doc: $doc,
                flags: ConfigFlags::empty()$(.union(ConfigFlags::$flag))+,
                field: None,
            },
        },)*)*];
    };
}

const fn up_to(max: i128) -> Kind {
    int(0, max)
}

later! {
    "Redis 6.0" {
        "gopher-enabled" => YES_NO, "no", RUNTIME, "Serve the Gopher protocol; gone in Redis 7.0.";
    }
    "Redis 7.2" {
        "client-default-resp" => int(2, 3), "2", HIDDEN, "For tests: protocol of new clients.";
        "cluster-announce-human-nodename" => TEXT, "", RUNTIME, "Name of the node in logs.";
        "cluster-ping-interval" => up_to(LONG).unit(Unit::Milliseconds), "0", HIDDEN, "For tests: milliseconds between two pings.";
        "locale-collate" => TEXT, "", RUNTIME, "Order of letters in SORT ALPHA.";
        "lua-enable-insecure-api" => YES_NO, "no", PROTECTED | HIDDEN, "Let scripts use functions that are unsafe.";
        "req-res-logfile" => TEXT, "", HIDDEN, "For tests: log of requests and replies.";
        "set-max-listpack-entries" => up_to(LONG), "128", RUNTIME, "Members up to which a set is compact.";
        "set-max-listpack-value" => umem(0, LONG), "64", RUNTIME, "Longest member of a compact set.";
    }
    "Redis 7.4, Valkey 8.0" {
        "hide-user-data-from-log" => YES_NO, "no", RUNTIME, "Leave keys and values out of the log.";
        "max-new-connections-per-cycle" => int(1, 1000), "10", RUNTIME, "Connections accepted in one turn of the event loop.";
        "max-new-tls-connections-per-cycle" => int(1, 1000), "1", RUNTIME, "TLS connections accepted in one turn of the event loop.";
    }
    "Redis 8.0" {
        "cluster-compatibility-sample-ratio" => int(0, 100), "0", RUNTIME, "Share of commands checked for use in a cluster, in percent.";
        "repl-rdb-channel" => YES_NO, "yes", HIDDEN, "Send a full synchronization on a connection of its own.";
        "replica-full-sync-buffer-limit" => umem(0, LONG), "0", RUNTIME, "Bytes of the replication stream that a replica buffers during a full synchronization.";
    }
    "Redis 8.2" {
        "lazyexpire-nested-arbitrary-keys" => YES_NO, "yes", RUNTIME, "Let scripts remove expired keys that they did not name.";
    }
    "Redis 8.2, Valkey 8.0" {
        "cluster-slot-stats-enabled" => flags(&["no", "yes", "cpu", "net", "mem"]), "no", RUNTIME, "Count the use of each slot.";
        "prefetch-batch-max-size" => int(0, 128), "16", RUNTIME, "Keys fetched from memory at one time.";
    }
    "Redis 8.4" {
        "aof-load-corrupt-tail-max-size" => umem(0, LONG), "0", RUNTIME, "Damaged end of an append-only file that is cut off.";
        "cluster-slot-migration-handoff-max-lag-bytes" => umem(0, LONG), "1048576", RUNTIME, "Lag at which a slot that moves is handed over.";
        "cluster-slot-migration-max-archived-tasks" => up_to(LONG), "32", HIDDEN, "Finished moves of slots that are remembered.";
        "cluster-slot-migration-sync-buffer-drain-timeout" => up_to(LONG).unit(Unit::Milliseconds), "60000", HIDDEN, "Milliseconds for the last writes of a slot that moves.";
        "cluster-slot-migration-write-pause-timeout" => up_to(LONG).unit(Unit::Milliseconds), "10000", RUNTIME, "Most milliseconds that writes stop while a slot moves.";
        "lookahead" => up_to(INT), "16", HIDDEN, "Requests of one client that are read ahead.";
        "lua-enable-deprecated-api" => YES_NO, "no", PROTECTED | HIDDEN, "Let scripts use functions that are deprecated.";
    }
    "Redis 8.6" {
        "key-memory-histograms" => YES_NO, "", RUNTIME, "Count keys by size.";
        "stream-idmp-duration" => up_to(LONG), "", RUNTIME, "Seconds in which a message of a stream is taken once.";
        "stream-idmp-maxsize" => up_to(LONG), "", RUNTIME, "Messages that a stream remembers to detect duplicates.";
    }
    "Redis 8.8" {
        "array-slice-size" => umem(0, LONG), "", RUNTIME, "Elements in a slice of an array.";
        "array-sparse-kmax" => umem(0, LONG), "", RUNTIME, "Largest slice that is kept sparse.";
        "array-sparse-kmin" => umem(0, LONG), "", RUNTIME, "Size under which a slice becomes sparse again.";
        "slowlog-entry-max-argc" => up_to(LONG), "", RUNTIME, "Words of a command that the slow log keeps.";
        "slowlog-entry-max-string-len" => up_to(LONG), "", RUNTIME, "Longest argument that the slow log keeps in full.";
    }
    "Redis 8.10" {
        "backup-sealed-ttl" => up_to(LONG), "", RUNTIME, "Seconds that a finished backup is kept; 0 means until it is removed.";
        "backupdirname" => TEXT, "", RUNTIME, "Folder of backups, inside dir.";
        "cluster-bus-port-protected-mode" => YES_NO, "", RUNTIME, "With yes, a cluster node without TLS does not start. That is the default after Redis 8.10.";
        "hash-max-template-entries" => up_to(LONG), "", RUNTIME, "Most fields of a hash that shares its field names with others; 0 means no limit.";
        "hash-min-template-entries" => up_to(LONG), "", RUNTIME, "Fewest fields of a hash that shares its field names with others; 0 turns sharing off.";
        "hash-rdb-load-max-template-entries" => up_to(LONG), "", RUNTIME, "Most fields of a hash from an older dump file that shares its field names.";
        "hash-rdb-load-min-template-entries" => up_to(LONG), "", RUNTIME, "Fewest fields of a hash from an older dump file that shares its field names.";
        "hash-rdb-load-template-disassembly-threshold" => up_to(LONG), "", RUNTIME, "Hashes that must share their field names after an older dump file is loaded.";
        "preload-file" => TEXT, "", RUNTIME, "File to load at start instead of the usual ones.";
        "tls-expected-peer-name" => TEXT, "", RUNTIME, "Names that the certificate of another server must have.";
    }
    "Redis 8.12" {
        "bitmap-default-roaring" => YES_NO, "", RUNTIME, "Keep new bitmaps compressed.";
        "stream-stats" => YES_NO, "", RUNTIME, "Count the use of streams.";
        "tls-groups" => TEXT, "", RUNTIME, "Groups for the exchange of TLS keys.";
    }
    "Valkey 8.0" {
        "availability-zone" => TEXT, "", RUNTIME, "Zone of the node, told to clients.";
        "cluster-announce-client-ipv4" => Kind::Text(TextRule::Ipv4), "", RUNTIME, "IPv4 address to tell clients.";
        "cluster-announce-client-ipv6" => Kind::Text(TextRule::Ipv6), "", RUNTIME, "IPv6 address to tell clients.";
        "cluster-blacklist-ttl" => up_to(LONG), "60", RUNTIME, "Seconds until a forgotten node may come back.";
        "debug-context" => TEXT, "", HIDDEN, "For tests: a word in crash reports.";
        "dual-channel-replication-enabled" => YES_NO, "no", RUNTIME, "Send a full synchronization on a connection of its own.";
        "enable-debug-assert" => YES_NO, "no", IMMUTABLE | HIDDEN, "For tests: more checks.";
        "events-per-io-thread" => up_to(INT), "2", HIDDEN, "Events for which an I/O thread is used.";
        "extended-redis-compatibility" => YES_NO, "no", RUNTIME, "Say Redis where Valkey says Valkey.";
        "unixsocketgroup" => TEXT, "", IMMUTABLE, "Group of the Unix socket.";
    }
    "Valkey 8.1" {
        "active-defrag-cycle-us" => int(0, 100_000), "500", RUNTIME, "Microseconds of one step of defragmentation.";
        "cluster-manual-failover-timeout" => int(1, INT).unit(Unit::Milliseconds), "5000", RUNTIME, "Milliseconds for a manual failover.";
        "commandlog-large-reply-max-len" => up_to(LONG), "128", RUNTIME, "Entries of the log of large replies.";
        "commandlog-large-request-max-len" => up_to(LONG), "128", RUNTIME, "Entries of the log of large requests.";
        "commandlog-reply-larger-than" => mem(-1, LONG), "1048576", RUNTIME, "Bytes that make a reply large; -1 means none.";
        "commandlog-request-larger-than" => mem(-1, LONG), "1048576", RUNTIME, "Bytes that make a request large; -1 means none.";
        "import-mode" => YES_NO, "no", RUNTIME, "Keep expired keys while data is imported.";
        "log-format" => choice(&["legacy", "logfmt", "json"]), "legacy", RUNTIME, "Format of log lines.";
        "log-timestamp-format" => choice(&["legacy", "iso8601", "milliseconds"]), "legacy", RUNTIME, "Format of timestamps in the log.";
        "rdb-version-check" => choice(&["strict", "relaxed"]), "strict", RUNTIME, "Whether dump files of later versions are read.";
        "rdma-bind" => Kind::Bind, "", RUNTIME, "Addresses to listen on with RDMA.";
        "rdma-completion-vector" => int(-1, INT), "-1", IMMUTABLE, "Completion vector of RDMA.";
        "rdma-port" => int(0, 65535), "0", RUNTIME, "Port for RDMA; 0 turns it off.";
        "rdma-rx-size" => umem(0, LONG), "1048576", IMMUTABLE, "Receive buffer of RDMA.";
    }
    "Valkey 9.0" {
        "cluster-announce-client-port" => int(0, 65535), "0", RUNTIME, "Port to tell clients.";
        "cluster-announce-client-tls-port" => int(0, 65535), "0", RUNTIME, "TLS port to tell clients.";
        "cluster-databases" => int(1, INT), "1", IMMUTABLE, "Number of databases of a node of a cluster.";
        "cluster-slot-migration-log-max-len" => up_to(LONG), "1000", RUNTIME, "Moves of slots that are remembered.";
        "min-io-threads-avoid-copy-reply" => up_to(INT), "7", HIDDEN, "I/O threads from which replies are not copied.";
        "min-string-size-avoid-copy-reply" => up_to(LONG), "16384", HIDDEN, "Size from which a reply is not copied.";
        "min-string-size-avoid-copy-reply-threaded" => up_to(LONG), "65536", HIDDEN, "Size from which a reply is not copied when I/O threads are used.";
        "mptcp" => YES_NO, "no", IMMUTABLE, "Multipath TCP for clients.";
        "repl-mptcp" => YES_NO, "no", IMMUTABLE, "Multipath TCP to the master.";
        "slot-migration-max-failover-repl-bytes" => mem(-1, LONG), "0", RUNTIME, "Lag at which a slot that moves is handed over.";
        "tls-auth-clients-user" => choice(&["off", "CN", "URI"]), "off", RUNTIME, "User that a client's certificate stands for.";
    }
    "Valkey 9.1" {
        "cluster-config-save-behavior" => choice(&["sync", "best-effort"]), "sync", RUNTIME, "Whether a node stops when it cannot write nodes.conf.";
        "cluster-message-gossip-perc" => int(1, 100), "10", RUNTIME, "Percentage of the nodes that a ping gossips about.";
        "hash-seed" => TEXT, "", IMMUTABLE, "Seed of the hash tables.";
        "io-threads-always-active" => YES_NO, "no", HIDDEN, "Keep I/O threads awake.";
        "tls-auto-reload-interval" => up_to(INT), "0", RUNTIME, "Seconds between checks for new certificates.";
    }
    "Valkey 9.2" {
        "bgsave-default-method" => choice(&["fork", "forkless"]), "", RUNTIME, "Whether a snapshot is written by a child process.";
        "cluster-replica-priority" => up_to(INT), "", RUNTIME, "Rank for election among replicas with the same data, lowest first.";
        "forkless-infrastructure-enabled" => YES_NO, "", RUNTIME, "Maintain the data that snapshots without a child process need.";
        "hotkeys-sampling-percentage" => int(1, 100), "", RUNTIME, "Percentage of accesses that are sampled to find hot keys.";
        "hotkeys-top-k" => int(0, 1000), "", RUNTIME, "Hot keys that are listed; 0 turns the search off.";
        "hotkeys-window-seconds" => int(1, 300), "", RUNTIME, "Seconds that one list of hot keys covers.";
        "maxclients-reserved" => up_to(UINT), "", RUNTIME, "Connections kept free for priority-subnets.";
        "maxmemory-scripts" => mem_or_percent(-100, LONG), "", RUNTIME, "Memory of cached scripts, in bytes or in percent of maxmemory.";
        "priority-preemptive-poll-interval-us" => up_to(INT), "", RUNTIME, "Microseconds until the bus and replication are served between clients.";
        "priority-subnets" => TEXT, "", RUNTIME, "Networks of administrators.";
        "repl-compression" => choice(&["no", "yes", "lz4", "zstd"]), "", RUNTIME, "Compress the replication stream.";
        "repl-throttling-enabled" => YES_NO, "", RUNTIME, "Slow writes down for replicas that lag behind.";
        "tls-alt-cert-file" => TEXT, "", RUNTIME, "Second certificate of the server, of another kind.";
        "tls-alt-key-file" => TEXT, "", RUNTIME, "Key of the second certificate.";
        "tls-alt-key-file-pass" => TEXT, "", RUNTIME, "Password of the second certificate's key.";
    }
}

/// A later name for a directive of Redis 7.0.15.
pub struct NewName {
    pub name: &'static str,
    pub old: &'static str,
    /// The first releases with the new name.
    pub since: &'static str,
}

pub const NEW_NAMES: &[NewName] = &[
    NewName {
        name: "aof-rewrite-cpulist",
        old: "aof_rewrite_cpulist",
        since: "Redis 7.4, Valkey 8.0",
    },
    NewName { name: "bgsave-cpulist", old: "bgsave_cpulist", since: "Redis 7.4, Valkey 8.0" },
    NewName { name: "bio-cpulist", old: "bio_cpulist", since: "Redis 7.4, Valkey 8.0" },
    NewName { name: "server-cpulist", old: "server_cpulist", since: "Redis 7.4, Valkey 8.0" },
    NewName { name: "primaryauth", old: "masterauth", since: "Valkey 8.0" },
    NewName { name: "primaryuser", old: "masteruser", since: "Valkey 8.0" },
    NewName {
        name: "commandlog-execution-slower-than",
        old: "slowlog-log-slower-than",
        since: "Valkey 8.1",
    },
    NewName {
        name: "commandlog-slow-execution-max-len",
        old: "slowlog-max-len",
        since: "Valkey 8.1",
    },
];

/// A later value of a directive of Redis 7.0.15.
pub struct NewValue {
    pub directive: &'static str,
    pub value: &'static str,
    /// The first release that accepts the value.
    pub since: &'static str,
    /// The value that the simulator uses instead. `None` if it ignores the new value.
    pub substitute: Option<&'static str>,
}

const fn new_value(
    directive: &'static str,
    value: &'static str,
    since: &'static str,
    substitute: Option<&'static str>,
) -> NewValue {
    NewValue { directive, value, since, substitute }
}

/// The third value of `cluster-replica-no-failover`, for which its field has no room.
pub(super) const IF_EMPTY: &str = "if-empty";

pub const NEW_VALUES: &[NewValue] = &[
    new_value("cluster-replica-no-failover", IF_EMPTY, "Valkey 9.2", Some(IF_EMPTY)),
    new_value("loglevel", "nothing", "Redis 7.2", Some("nothing")),
    new_value("maxmemory-policy", "allkeys-lrm", "Redis 8.6", Some("allkeys-lru")),
    new_value("maxmemory-policy", "volatile-lrm", "Redis 8.6", Some("volatile-lru")),
    new_value("rdbcompression", "lz4", "Valkey 9.2", Some("yes")),
    new_value("rdbcompression", "lzf", "Valkey 9.2", Some("yes")),
    new_value("rdbcompression", "zstd", "Valkey 9.2", Some("yes")),
    new_value("repl-diskless-load", "flushdb", "Redis 8.6", Some("flush-before-load")),
    new_value("repl-diskless-load", "flush-before-load", "Valkey 8.1", Some("flush-before-load")),
    new_value("shutdown-on-sigint", "failover", "Valkey 9.0", None),
    new_value("shutdown-on-sigint", "safe", "Valkey 9.0", None),
    new_value("shutdown-on-sigterm", "failover", "Valkey 9.0", Some("failover")),
    new_value("shutdown-on-sigterm", "safe", "Valkey 9.0", None),
];

/// New `notify-keyspace-events` letters, each with the release that added them. The simulator
/// ignores them.
pub const NEW_EVENTS: &[(&str, &str)] =
    &[("co", "Redis 8.2"), ("aISTV", "Redis 8.8"), ("p", "Valkey 9.2")];

/// Removes any values from `words` that the directive only accepts after Redis 7.0.15. If `release`
/// is given, removes only the values that this release supports. Returns the first substitute that
/// [`NEW_VALUES`] lists for a removed value.
pub(super) fn remove_later_values(
    directive: &str,
    words: &mut Vec<&str>,
    release: Option<Release>,
) -> Option<&'static str> {
    let row_of = |word: &str| {
        NEW_VALUES.iter().find(|row| {
            row.directive == directive
                && release.is_none_or(|release| release.has(row.since))
                && row.value.eq_ignore_ascii_case(word)
        })
    };
    let substitute = words.iter().find_map(|word| row_of(word)?.substitute);
    words.retain(|word| row_of(word).is_none());
    substitute
}

/// A default that a later release has changed.
pub(super) struct NewDefault {
    pub directive: &'static str,
    pub since: &'static str,
    pub value: &'static str,
}

pub(super) const NEW_DEFAULTS: &[NewDefault] = &[
    NewDefault { directive: "hide-user-data-from-log", since: "Valkey 8.0", value: "yes" },
    NewDefault { directive: "lazyfree-lazy-eviction", since: "Valkey 8.0", value: "yes" },
    NewDefault { directive: "lazyfree-lazy-expire", since: "Valkey 8.0", value: "yes" },
    NewDefault { directive: "lazyfree-lazy-server-del", since: "Valkey 8.0", value: "yes" },
    NewDefault { directive: "lazyfree-lazy-user-del", since: "Valkey 8.0", value: "yes" },
    NewDefault { directive: "syslog-ident", since: "Valkey 8.0", value: "valkey" },
];

/// Directives that were added in Redis 7.0.
const SINCE_7_0: &[&str] = &[
    "aof-disable-auto-gc",
    "aof-timestamp-enabled",
    "appenddirname",
    "bind-source-addr",
    "busy-reply-threshold",
    "cluster-allow-pubsubshard-when-down",
    "cluster-announce-hostname",
    "cluster-link-sendbuf-limit",
    "cluster-port",
    "cluster-preferred-endpoint-type",
    "enable-debug-command",
    "enable-module-command",
    "enable-protected-configs",
    "latency-tracking",
    "latency-tracking-info-percentiles",
    "maxmemory-clients",
    "propagation-error-behavior",
    "repl-diskless-sync-max-replicas",
    "replica-ignore-disk-write-errors",
    "shutdown-on-sigint",
    "shutdown-on-sigterm",
    "shutdown-timeout",
    "socket-mark-id",
    "tls-client-key-file-pass",
];

/// Returns whether the directive was added in Redis 7.0.
pub(super) fn is_since_7_0(name: &str) -> bool {
    SINCE_7_0.contains(&name)
}
