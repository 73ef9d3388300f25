//! The differences between versions in replication, shutdown and the handling of clients.

rules! {
    /// Differences between versions in replication.
    Replication = replication;
    ping_only_when_idle: bool = false, { "redis-8.0": true },
        "repl.ping-only-when-idle",
        "Whether a master sends PING in the replication stream only after `repl-ping-replica-period` without a write.",
        "redis 13790: replicationCron";
    ping_starts_stream: bool = false, { "valkey-9.1": true },
        "repl.first-ping",
        "Whether a master sends PING as soon as a replica attaches to an empty replication stream. Until there is something in it, the replica counts as one without data.",
        "valkey 3606: replicaStartCommandStream";
    background_download: bool = false, { "valkey-9.0": true },
        "repl.download-apart",
        "Whether a separate thread writes a snapshot to the replica's disk. The replica checks once a second whether it is complete, and then loads it.",
        "valkey 1784: handleBioThreadFinishedRDBDownload";
    rdb_channel: bool = false, { "redis-8.0": true },
        "repl.rdb-channel",
        "Whether a replica receives a diskless snapshot on a second connection, and meanwhile buffers the stream of the first. `repl-rdb-channel no` turns this off.",
        "redis 13732: syncCommand, rdbChannelFullSyncWithMaster";
    rdb_channel_announces: bool = false, { "redis-8.6": true },
        "repl.rdb-channel-announces",
        "Whether that connection sends `replica-announce-ip`, too. Otherwise INFO shows its source address if the first connection is lost, and sentinels treat it as one more replica.",
        "redis 14729: rdbChannelFullSyncWithMaster";
    aof_keeps_offset: bool = false, { "redis-8.0": true },
        "repl.offset-from-aof",
        "Whether a server that restarts with an append-only file continues its replication offset. After a crash, it estimates the offset from the length of the file. Otherwise it begins at 0.",
        "redis 13773: updateReplOffsetAndResetEndOffset";
    times_fsync_exactly: bool = false, { "redis-7.4": true, "valkey-8.0": true },
        "aof.exact-second",
        "Whether `appendfsync everysec` syncs 1,000 ms after the last time. Otherwise it does so whenever the clock shows another second.",
        "redis 13041: flushAppendOnlyFile";
    backlog_mib: u32 = 1, { "valkey-8.0": 10 },
        "repl.backlog",
        "Default of `repl-backlog-size`, in MiB.",
        "valkey 911: config.c";
    diskless: bool = false, { "redis-7.0": true },
        "repl.diskless-default",
        "Default of `repl-diskless-sync`.",
        "config.c";
    lazy_flush: bool = false, { "valkey-8.0": true },
        "repl.lazy-flush-default",
        "Default of `replica-lazy-flush` and `lazyfree-lazy-user-flush`.",
        "valkey 913: config.c";
    flushes_in_background: bool = false, { "redis-7.4": true },
        "flush.in-background",
        "Whether FLUSHALL and FLUSHDB without ASYNC block only their own client while the data is freed. Otherwise, and in a transaction or a script, they block the whole server.",
        "redis 13167: flushCommandCommon";
    shutdown_waits: bool = false, { "redis-7.0": true },
        "shutdown.waits",
        "Whether a master pauses writes before it shuts down, and waits up to `shutdown-timeout` until its replicas have all data.",
        "redis 9872: prepareForShutdown";
    hands_over: bool = false, { "valkey-9.0": true },
        "shutdown.hands-over",
        "Whether a cluster master can hand over to a replica when it shuts down, if all its replicas support that: `shutdown-on-sigterm failover`, or SHUTDOWN FAILOVER.",
        "valkey 1091, 2292: clusterAutoFailoverOnShutdown";
    reuses_buffer: bool = false, { "redis-8.0": true, "valkey-8.0": true },
        "clients.shared-buffer",
        "Whether clients share a query buffer, so that the first read after a pause takes 20 KiB of a client's requests instead of 16. A replaced master then acknowledges more writes before it learns its new role.",
        "redis 13488, valkey 258: readQueryFromClient";
    redirects_blocked: bool = false, { "valkey-9.0": true },
        "blocked-clients.after-failover",
        "Whether clients blocked on a key are redirected when their cluster master becomes a replica. Otherwise they are disconnected.",
        "valkey 2329: disconnectOrRedirectAllBlockedClients";
}
