//! The rules of popular client libraries, derived from their source code and defaults.

use super::library::{
    Backoff, LibraryRules, OnBusy, OnFailure, OnMoved, ReconnectDelay, RefreshTrigger, Sharing,
    Sources,
};
use super::sentinel_rules::SentinelRules;
use super::standalone_rules::StandaloneRules;
use crate::base::Dur;

impl LibraryRules {
    /// The minimum behaviour required by the cluster specification: follow redirections, and
    /// refresh the slot map when it may be stale.
    pub const PLAIN: LibraryRules = LibraryRules {
        name: "plain",
        alias: None,
        source: "no library: Redis cluster specification, clients first connection and handling \
                 of redirections",
        doc: "requests the slot map after MOVED and after a failure, never retries",
        fix: "",
        dials: (1, Dur::ZERO),
        reconnect_delay: ReconnectDelay {
            first: Dur::ms(1),
            max: Dur::secs(30),
            jitter: Dur::ZERO,
        },
        connect_timeout: Some(Dur::secs(1)),
        timeout: Some(Dur::secs(1)),
        timeout_option: "",
        timeout_closes_shared: false,
        map_timeout: None,
        on_moved: OnMoved::Follow { refresh_after: Some(Dur::ms(100)) },
        on_failure: OnFailure::Fail { refresh_after: Dur::ms(100) },
        on_cluster_down: OnBusy::Fail,
        on_try_again: OnBusy::Fail,
        retries_refusals: false,
        retries: 0,
        limits_waiting: false,
        redirections: 16,
        shares_retry_budget: false,
        backoff: Backoff::None,
        sharing: Sharing::Pool,
        sources: Sources::Random,
        max_map_age: None,
        needs_map: false,
        sentinel: None,
        standalone: StandaloneRules::PLAIN,
    };

    /// redis-py 5.2.1, `redis/cluster.py`:
    /// - `RedisCluster._internal_execute_command`: three retries, after ConnectionError,
    ///   TimeoutError and ClusterDownError only.
    /// - `_execute_command`: 16 attempts. MOVED updates the slot, and every fifth one the whole
    ///   map. CLUSTERDOWN sleeps 0.25 s.
    /// - `NodesManager.initialize`: startup nodes in order.
    ///
    /// There is no `socket_timeout` by default, so a frozen node blocks the caller forever.
    ///
    /// Differences: TRYAGAIN always sleeps 0.05 s, not only from the ninth attempt on. A failed
    /// node stays among the startup nodes.
    pub const REDIS_PY: LibraryRules = LibraryRules {
        name: "redis-py",
        alias: Some("redis-py-5"),
        fix: "`socket_timeout`",
        source: "redis-py 5.2.1, redis/cluster.py: RedisCluster._execute_command, \
                 NodesManager.initialize",
        doc: "requests the slot map after every failure and retries three times; has no timeout \
              for replies",
        connect_timeout: None,
        timeout: None,
        on_moved: OnMoved::Patch { refresh_every: 5 },
        on_failure: OnFailure::RefreshAndRetry,
        on_cluster_down: OnBusy::Pause(Dur::ms(250)),
        on_try_again: OnBusy::Pause(Dur::ms(50)),
        retries: 3,
        redirections: 15,
        sources: Sources::Configured,
        needs_map: true,
        timeout_option: "`socket_timeout`",
        sentinel: Some(SentinelRules::REDIS_PY),
        standalone: StandaloneRules::REDIS_PY,
        ..LibraryRules::PLAIN
    };

    /// redis-py 8.2.1:
    /// - `redis/_defaults.py`: timeouts of 5 s, and ten retries.
    /// - `RedisCluster._internal_execute_command`, `ExponentialWithJitterBackoff`: pauses for up to
    ///   1 s, and then requests the slot map.
    /// - `NodesManager.initialize`: nodes in random order, the failed one last.
    ///
    /// Differences: CLUSTERDOWN does not add 0.25 s to the pause.
    pub const REDIS_PY_8: LibraryRules = LibraryRules {
        name: "redis-py-8",
        alias: None,
        source: "redis-py 8.2.1, redis/cluster.py: RedisCluster._internal_execute_command, \
                 NodesManager.initialize",
        doc: "requests the slot map after every failure and retries ten times, with pauses of up \
              to 1 s; replies time out after 5 s",
        fix: "a shorter `socket_timeout`",
        connect_timeout: Some(Dur::secs(5)),
        timeout: Some(Dur::secs(5)),
        on_failure: OnFailure::BackOffThenRefresh,
        on_cluster_down: OnBusy::Retry,
        retries: 10,
        backoff: Backoff::FullJitter { base: Dur::ms(10), max: Dur::secs(1) },
        sources: Sources::FailedLast,
        standalone: StandaloneRules::REDIS_PY_8,
        ..LibraryRules::REDIS_PY
    };

    /// jedis 5.2.0:
    /// - `ClusterCommandExecutor.doExecuteCommand`: five attempts, including redirections. MOVED
    ///   renews the whole map over the same connection.
    /// - `handleConnectionProblem`, `getBackoffSleepMillis`: backs off and renews the map after two
    ///   consecutive failures.
    /// - `JedisClusterInfoCache.renewClusterSlots`: start nodes in order, then the others.
    /// - `JedisCluster.DEFAULT_TIMEOUT`, `DEFAULT_MAX_ATTEMPTS`.
    ///
    /// Errors other than MOVED and ASK are thrown. Not modelled: the limit of eight connections per
    /// pool. Limit the commands with `in-flight` instead.
    pub const JEDIS: LibraryRules = LibraryRules {
        name: "jedis",
        alias: Some("jedis-5"),
        fix: "a shorter `socketTimeout`",
        source: "jedis 5.2.0, ClusterCommandExecutor.doExecuteCommand, \
                 JedisClusterInfoCache.renewClusterSlots",
        doc: "five attempts within ten seconds, with a random pause and a new slot map from the \
              second failure on",
        connect_timeout: Some(Dur::secs(2)),
        timeout: Some(Dur::secs(2)),
        on_moved: OnMoved::Refresh,
        on_failure: OnFailure::RetryThenRefresh,
        retries: 4,
        redirections: 4,
        shares_retry_budget: true,
        backoff: Backoff::OfTimeLeft { total: Dur::secs(10) },
        sources: Sources::Configured,
        timeout_option: "`socketTimeout`",
        sentinel: Some(SentinelRules::JEDIS),
        standalone: StandaloneRules::JEDIS,
        ..LibraryRules::PLAIN
    };

    /// lettuce 6.5.0:
    /// - `ClusterDistributionChannelWriter.doWrite`, `ClusterCommand.complete`: five redirections.
    /// - `ClusterTopologyRefreshOptions`: no refresh by default.
    /// - `ConnectionWatchdog`, `Delay.exponential`: reconnects at intervals of up to 30 s. Commands
    ///   wait, and those without a reply are sent again.
    /// - `RedisURI.DEFAULT_TIMEOUT`: 60 s.
    pub const LETTUCE: LibraryRules = LibraryRules {
        name: "lettuce",
        alias: Some("lettuce-6"),
        fix: "`enableAllAdaptiveRefreshTriggers`, `enablePeriodicRefresh` and a shorter `timeout`",
        source: "lettuce 6.5.0, ClusterDistributionChannelWriter.doWrite, \
                 ClusterTopologyRefreshOptions",
        doc: "never refreshes the slot map: commands wait up to a minute for the dead node to \
              return",
        connect_timeout: Some(Dur::secs(10)),
        timeout: Some(Dur::secs(60)),
        on_moved: OnMoved::Follow { refresh_after: None },
        on_failure: OnFailure::Reconnect { refresh: None },
        redirections: 5,
        sharing: Sharing::Shared,
        timeout_option: "`timeout` of the URI",
        sentinel: Some(SentinelRules::LETTUCE),
        standalone: StandaloneRules::LETTUCE,
        ..LibraryRules::PLAIN
    };

    /// lettuce 6.5.0 with `enableAllAdaptiveRefreshTriggers` and `enablePeriodicRefresh`: refreshes
    /// every 60 s, and at most once in 30 s after MOVED or the fifth reconnect attempt
    /// (`ClusterTopologyRefreshScheduler`).
    ///
    /// Not modelled: lettuce asks all nodes and uses the view with the most healthy nodes.
    pub const LETTUCE_ADAPTIVE: LibraryRules = LibraryRules {
        name: "lettuce-adaptive",
        alias: Some("lettuce-6-adaptive"),
        fix: "a shorter refresh period and `timeout`",
        source: "lettuce 6.5.0, ClusterTopologyRefreshScheduler, with all adaptive triggers and \
                 periodic refresh enabled",
        doc: "refreshes the slot map after MOVED or five attempts to connect, but only once in 30 \
              s",
        on_moved: OnMoved::Follow { refresh_after: Some(Dur::secs(30)) },
        on_failure: OnFailure::Reconnect {
            refresh: Some(RefreshTrigger { attempts: 5, min_interval: Dur::secs(30) }),
        },
        max_map_age: Some(Dur::secs(60)),
        ..LibraryRules::LETTUCE
    };

    /// lettuce 7.0, `ClusterTopologyRefreshOptions`: all adaptive triggers are on, at most once in
    /// 5 s. Periodic refresh stays off.
    ///
    /// Not modelled: TCP keepalive, which is on since 7.5 and ends connections to a machine that is
    /// gone.
    pub const LETTUCE_7: LibraryRules = LibraryRules {
        name: "lettuce-7",
        alias: None,
        source: "lettuce 7.0, ClusterTopologyRefreshOptions",
        doc: "refreshes the slot map after MOVED or five attempts to connect, once in 5 s; \
              commands for the dead node still wait up to a minute",
        fix: "`enablePeriodicRefresh` and a shorter `timeout`",
        on_moved: OnMoved::Follow { refresh_after: Some(Dur::secs(5)) },
        on_failure: OnFailure::Reconnect {
            refresh: Some(RefreshTrigger { attempts: 5, min_interval: Dur::secs(5) }),
        },
        ..LibraryRules::LETTUCE
    };

    /// Redisson 4.7:
    /// - `BaseConfig`: 3 s for a reply, 10 s to connect, and four retries that are 1 to 2 s apart.
    /// - `ClusterServersConfig.scanInterval`: requests the slot map every 5 s.
    /// - `RedisExecutor`: retries after CLUSTERDOWN, TRYAGAIN, LOADING, NOREPLICAS, MASTERDOWN and
    ///   timeouts.
    ///
    /// Differences: Redisson reads from replicas by default, which needs `read-from` here. It does
    /// not resend commands such as INCR after a timeout, but a simulated client only sends SET.
    pub const REDISSON: LibraryRules = LibraryRules {
        name: "redisson-4",
        alias: Some("redisson"),
        source: "Redisson 4.7, BaseConfig, ClusterServersConfig, RedisExecutor",
        doc: "requests the slot map every 5 s, and retries four times, 1 to 2 s apart",
        fix: "a shorter `scanInterval` and `timeout`",
        connect_timeout: Some(Dur::secs(10)),
        timeout: Some(Dur::secs(3)),
        on_moved: OnMoved::Follow { refresh_after: None },
        on_failure: OnFailure::BackOff,
        on_cluster_down: OnBusy::Retry,
        on_try_again: OnBusy::Retry,
        retries_refusals: true,
        retries: 4,
        backoff: Backoff::Between { min: Dur::secs(1), max: Dur::secs(2) },
        max_map_age: Some(Dur::secs(5)),
        timeout_option: "`timeout`",
        sentinel: Some(SentinelRules::REDISSON),
        standalone: StandaloneRules::REDISSON,
        ..LibraryRules::PLAIN
    };

    /// ioredis 6.2.0:
    /// - `Cluster.handleError`: 16 attempts, including redirections. After a lost connection,
    ///   CLUSTERDOWN or TRYAGAIN it pauses for 100 ms.
    /// - `Cluster.refreshSlotsCache`: after MOVED and after each pause, with 1 s for each node.
    ///
    /// There is no timeout for replies, so a frozen node blocks its commands forever.
    ///
    /// Differences: a retry goes to the owner of the slot, not first to a random master.
    pub const IOREDIS: LibraryRules = LibraryRules {
        name: "ioredis-6",
        alias: Some("ioredis"),
        source: "ioredis 6.2.0, Cluster.handleError, Cluster.refreshSlotsCache",
        doc: "16 attempts, 100 ms apart, each with a new slot map; has no timeout for replies",
        fix: "`socketTimeout` in `redisOptions`",
        connect_timeout: Some(Dur::secs(10)),
        timeout: None,
        map_timeout: Some(Dur::secs(1)),
        on_moved: OnMoved::Follow { refresh_after: Some(Dur::ZERO) },
        on_failure: OnFailure::BackOffThenRefresh,
        on_cluster_down: OnBusy::Retry,
        on_try_again: OnBusy::Retry,
        retries: 16,
        redirections: 16,
        shares_retry_budget: true,
        backoff: Backoff::Between { min: Dur::ms(100), max: Dur::ms(100) },
        sharing: Sharing::Shared,
        timeout_option: "`socketTimeout`, not `commandTimeout`",
        timeout_closes_shared: true,
        sentinel: Some(SentinelRules::IOREDIS),
        standalone: StandaloneRules::IOREDIS,
        ..LibraryRules::PLAIN
    };

    /// node-redis 6.4.0:
    /// - `RedisCluster._execute`: 16 redirections. MOVED renews the whole map, and other errors are
    ///   thrown.
    /// - `RedisSocket.defaultReconnectStrategy`: 50 ms, doubled up to 2 s, plus up to 200 ms.
    /// - `ClusterReconnectionTracker`: requests the map after every 5 s of reconnecting.
    /// - `DEFAULT_COMMAND_TIMEOUT`: 5 s, but only until a command has been written.
    pub const NODE_REDIS: LibraryRules = LibraryRules {
        name: "node-redis-6",
        alias: Some("node-redis"),
        source: "node-redis 6.4.0, RedisCluster._execute, ClusterReconnectionTracker",
        doc: "never retries, and requests the slot map after 5 s of reconnecting; has no timeout \
              for replies",
        fix: "`socketTimeout` with your own `reconnectStrategy`",
        reconnect_delay: ReconnectDelay {
            first: Dur::ms(50),
            max: Dur::secs(2),
            jitter: Dur::ms(200),
        },
        connect_timeout: Some(Dur::secs(5)),
        timeout: None,
        on_moved: OnMoved::Refresh,
        on_failure: OnFailure::FailAndReconnect { refresh_after: Dur::secs(5) },
        sharing: Sharing::Shared,
        timeout_option: "`socketTimeout`, with a `reconnectStrategy` that reconnects after it",
        timeout_closes_shared: true,
        sentinel: Some(SentinelRules::NODE_REDIS),
        standalone: StandaloneRules::NODE_REDIS,
        ..LibraryRules::PLAIN
    };

    /// go-redis 9.7.0:
    /// - `ClusterClient.process`: four attempts, including redirections. Retries the same node
    ///   once, then follows the map.
    /// - `shouldRetry`: CLUSTERDOWN, TRYAGAIN, LOADING.
    /// - `internal.RetryBackoff`: 8 to 512 ms.
    /// - `clusterStateHolder.LazyReload`, `Get`: refreshes the map in the background, at most every
    ///   200 ms, and when it is older than 10 s.
    /// - `ClusterClient.loadState`: nodes in random order.
    ///
    /// Not modelled: the limit of five connections per processor. Limit the commands with
    /// `in-flight` instead.
    pub const GO_REDIS: LibraryRules = LibraryRules {
        name: "go-redis",
        alias: Some("go-redis-9.7"),
        fix: "`ReloadState` after an error",
        source: "go-redis 9.7.0, ClusterClient.process, clusterStateHolder.LazyReload, \
                 internal.RetryBackoff",
        doc: "four attempts within a second with the old slot map, which is refreshed after MOVED \
              and every ten seconds",
        connect_timeout: Some(Dur::secs(5)),
        timeout: Some(Dur::secs(3)),
        on_moved: OnMoved::Follow { refresh_after: Some(Dur::ms(200)) },
        on_failure: OnFailure::Retry,
        on_cluster_down: OnBusy::Retry,
        on_try_again: OnBusy::Retry,
        retries: 3,
        redirections: 3,
        shares_retry_budget: true,
        backoff: Backoff::Exponential { min: Dur::ms(8), max: Dur::ms(512) },
        max_map_age: Some(Dur::secs(10)),
        timeout_option: "`ReadTimeout`",
        sentinel: Some(SentinelRules::GO_REDIS),
        standalone: StandaloneRules::GO_REDIS,
        ..LibraryRules::PLAIN
    };

    /// go-redis 9.22.0:
    /// - `ClusterOptions.init`: the slot map is refreshed once it is 60 s old, the reply timeout is
    ///   5 s, and the retry backoff is 10 ms to 1 s.
    /// - `ConnPool.dialConn`: each attempt dials five times, 100 ms apart.
    /// - `shouldRetry`: also NOREPLICAS and MASTERDOWN.
    ///
    /// Not modelled: a pool fails at once after as many failed dials as it has connections.
    pub const GO_REDIS_9_22: LibraryRules = LibraryRules {
        name: "go-redis-9.22",
        alias: None,
        fix: "a shorter `ClusterStateReloadInterval`",
        source: "go-redis 9.22.0, ClusterOptions.init, ConnPool.dialConn",
        doc: "like go-redis, but refreshes the slot map only every 60 s, so a dead master is \
              noticed later",
        dials: (5, Dur::ms(100)),
        retries_refusals: true,
        timeout: Some(Dur::secs(5)),
        backoff: Backoff::Exponential { min: Dur::ms(10), max: Dur::secs(1) },
        max_map_age: Some(Dur::secs(60)),
        ..LibraryRules::GO_REDIS
    };

    pub const ALL: [LibraryRules; 12] = [
        LibraryRules::PLAIN,
        LibraryRules::REDIS_PY,
        LibraryRules::REDIS_PY_8,
        LibraryRules::JEDIS,
        LibraryRules::LETTUCE,
        LibraryRules::LETTUCE_ADAPTIVE,
        LibraryRules::LETTUCE_7,
        LibraryRules::REDISSON,
        LibraryRules::GO_REDIS,
        LibraryRules::GO_REDIS_9_22,
        LibraryRules::IOREDIS,
        LibraryRules::NODE_REDIS,
    ];

    /// Returns each name that a scenario may use, with its rules.
    pub fn by_name() -> Vec<(&'static str, LibraryRules)> {
        let mut all = Vec::new();
        for rules in LibraryRules::ALL {
            all.push((rules.name, rules));
            all.extend(rules.alias.map(|alias| (alias, rules)));
        }
        all
    }

    pub fn find(name: &str) -> Option<LibraryRules> {
        LibraryRules::ALL.into_iter().find(|r| r.name == name)
    }
}
