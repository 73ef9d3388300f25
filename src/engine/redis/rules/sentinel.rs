//! Version differences in Sentinel.

rules! {
    /// Differences between versions of Sentinel.
    Sentinel = sentinel;
    opinions_kept: bool = false, { "valkey-9.1": true },
        "ask.opinions-kept",
        "Whether other sentinels' opinions about a master still count at its next failure, regardless of their age.",
        "valkey 2763: sentinelAskPrimaryStateToOtherSentinels";
    reboot_down_after: bool = false, { "redis-7.0": true },
        "reboot.down-after",
        "Whether a restarted master that does not answer PING is considered down after `master-reboot-down-after-period`.",
        "redis 9438: sentinelCheckSubjectivelyDown";
    invalid_forgotten: bool = false, { "redis-7.0": true },
        "invalid-sentinel",
        "Whether a sentinel is forgotten when another one appears at its address. Otherwise it still counts as a voter.",
        "sentinelProcessHelloMessage";
    names_again: bool = false, { "redis-6.2.7": true, "redis-7.0": true },
        "names.again",
        "Whether a sentinel looks up host names again when it reconnects, and keeps those that do not resolve.",
        "createSentinelAddr, sentinelReconnectInstance";
    coordinated: bool = false, { "valkey-9.0": true },
        "failover.coordinated",
        "Whether SENTINEL FAILOVER supports COORDINATED: an elected leader lets the master hand over, so that no write is lost.",
        "valkey 1292, 2780: sentinelFailoverSendFailover";
    marks_sdown: bool = false, { "valkey-9.0": true },
        "failover.marks-sdown",
        "Whether SENTINEL FAILOVER silently marks the master as down until its next check.",
        "valkey 1292: sentinelCommand";
    frees_stuck: bool = false, { "valkey-9.0": true },
        "failover.stuck",
        "Whether a replica whose FAILOVER runs for longer than `failover-timeout` is told to abort it, and which master to follow.",
        "valkey 1292: sentinelRefreshInstanceInfo";
    switch_all: bool = false, { "valkey-9.0": true },
        "switch.all-at-once",
        "Whether all failovers that end in one run of the timer switch their masters in it. Otherwise only one does, and the others follow later.",
        "valkey 2308: sentinelHandleDictOfValkeyInstances";
}
