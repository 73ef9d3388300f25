//! How client libraries treat a server whose address is all that they know, derived from their
//! source code and defaults.

use super::library::{OnFailure, ReconnectDelay};
use super::sentinel_rules::{KEEP_RECONNECTING, OnReadOnly, SentinelRules};
use crate::base::Dur;

/// The behaviour of a library's standalone client. Timeouts, backoff and the sharing of
/// connections are the same as in a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StandaloneRules {
    /// The functions in the library's source that these rules describe.
    pub source: &'static str,
    pub doc: &'static str,
    /// The option with which the library reconnects after READONLY.
    pub reconnect_option: Option<&'static str>,
    /// The connections that its pool opens before any command needs them.
    pub idle_connections: u32,
    pub on_failure: OnFailure,
    pub on_read_only: OnReadOnly,
    pub retries: u32,
    /// Whether waiting commands fail whenever `retries` attempts to reconnect have failed.
    pub limits_waiting: bool,
    /// The pause before reconnecting, if it is not the same as in a cluster.
    pub reconnect_delay: Option<ReconnectDelay>,
}

impl StandaloneRules {
    pub const PLAIN: StandaloneRules = StandaloneRules {
        source: "no library",
        doc: "keeps the connection after READONLY; never retries",
        reconnect_option: None,
        idle_connections: 0,
        on_failure: OnFailure::BackOff,
        on_read_only: OnReadOnly::Fail,
        retries: 0,
        limits_waiting: false,
        reconnect_delay: None,
    };

    /// Differences: with its option, redis-py 5 also sends the command once more.
    pub const REDIS_PY: StandaloneRules = StandaloneRules {
        source: "Redis._execute_command, Retry.call_with_retry",
        reconnect_option: Some("`retry_on_error=[ReadOnlyError]`"),
        ..StandaloneRules::PLAIN
    };

    pub const REDIS_PY_8: StandaloneRules = StandaloneRules {
        doc: "keeps the connection after READONLY; retries ten times after a lost connection",
        retries: 10,
        ..StandaloneRules::REDIS_PY
    };

    pub const JEDIS: StandaloneRules = StandaloneRules {
        source: "DefaultCommandExecutor.executeCommand, Protocol.processError",
        ..StandaloneRules::PLAIN
    };

    pub const LETTUCE: StandaloneRules = StandaloneRules {
        source: "ExceptionFactory, ConnectionWatchdog",
        doc: "keeps the connection after READONLY or a timeout; commands wait while it reconnects",
        on_failure: KEEP_RECONNECTING,
        ..StandaloneRules::PLAIN
    };

    /// Not modelled: `dnsMonitoringInterval`. If the address is a DNS name, Redisson closes its
    /// connections within 5 s of a change. Nor does it open lost connections again in advance.
    pub const REDISSON: StandaloneRules = StandaloneRules {
        source: "RedisExecutor.checkAttemptPromise, SingleServerConfig",
        doc: "keeps its 24 connections after READONLY, and retries four times",
        idle_connections: 24,
        on_read_only: OnReadOnly::Retry,
        retries: 4,
        ..StandaloneRules::PLAIN
    };

    pub const GO_REDIS: StandaloneRules = StandaloneRules {
        source: "baseClient._process, isBadConn",
        doc: "closes the connection after READONLY, and retries three times",
        on_read_only: OnReadOnly::CloseAndRetry,
        retries: 3,
        ..StandaloneRules::PLAIN
    };

    /// Differences: a loading server gets commands, which are retried. ioredis waits for it.
    pub const IOREDIS: StandaloneRules = StandaloneRules {
        source: "Redis.handleReconnection, closeHandler",
        doc: "keeps the connection after READONLY; commands wait while it reconnects, with pauses \
              that double up to 5 s",
        reconnect_option: Some("`reconnectOnError`"),
        retries: SentinelRules::IOREDIS.retries,
        limits_waiting: true,
        reconnect_delay: SentinelRules::IOREDIS.reconnect_delay,
        ..StandaloneRules::LETTUCE
    };

    /// Differences: node-redis makes its first attempt to reconnect without a pause.
    pub const NODE_REDIS: StandaloneRules = StandaloneRules {
        source: "RedisSocket.onSocketError, defaultReconnectStrategy",
        doc: "keeps the connection after READONLY; commands wait up to 5 s while it reconnects",
        on_failure: OnFailure::FailAndReconnect { refresh_after: Dur::ZERO },
        ..StandaloneRules::PLAIN
    };
}
