//! How client libraries find a master through sentinels, derived from their source code and
//! defaults. `lookup` interprets these rules.

use super::library::{OnFailure, ReconnectDelay, Sources};
use crate::base::Dur;

/// What a library asks a sentinel.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Question {
    /// SENTINEL GET-MASTER-ADDR-BY-NAME. Any address is accepted.
    Address,
    /// SENTINEL MASTERS. If the master is down, the next sentinel is asked.
    AllMasters,
    /// SENTINEL MASTER. If the master is down, disconnected or being replaced, the lookup fails.
    OneMaster,
}

/// When a library asks again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Occasion {
    Never,
    BeforeConnecting,
    Every(Dur),
    /// After each message of its subscription, and each lost connection. New commands wait for the
    /// answer.
    AfterEvents,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Subscription {
    pub command: &'static [&'static str],
    /// Whether it listens to all sentinels, and asks each for the address as it subscribes.
    /// Otherwise it listens to the sentinel that answered last.
    pub to_all: bool,
    /// The pause before a lost subscription is renewed.
    pub pause: Dur,
}

/// How a failed lookup is repeated. The pause grows by `step`, up to `max`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LookupRetries {
    pub count: u32,
    pub step: Dur,
    pub max: Dur,
}

/// How a library reacts to READONLY from a master that has become a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnReadOnly {
    Fail,
    Retry,
    CloseAndRetry,
    LookUpAndRetry,
}

/// The behaviour of a library under sentinels. Timeouts, backoff and the sharing of connections
/// are the same as in a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SentinelRules {
    /// The functions in the library's source that these rules describe.
    pub source: &'static str,
    pub doc: &'static str,
    pub question: Question,
    pub sources: Sources,
    pub asks: Occasion,
    /// How long it waits for a sentinel's answer, if that is a setting of its own.
    pub timeout: Option<Dur>,
    /// Whether it otherwise waits as long as for a server. If not, it waits forever.
    pub shares_timeout: bool,
    pub lookup_retries: Option<LookupRetries>,
    pub subscription: Option<Subscription>,
    /// Whether a new connection is only used once the server has said that it is a master.
    pub checks_role: bool,
    /// Whether a change of master also closes the pooled connections that are in use.
    pub interrupts_commands: bool,
    pub on_failure: OnFailure,
    pub on_read_only: OnReadOnly,
    pub retries: u32,
    /// Whether waiting commands fail whenever `retries` attempts to reconnect have failed.
    pub limits_waiting: bool,
    /// The pause before reconnecting, if it is not the same as in a cluster.
    pub reconnect_delay: Option<ReconnectDelay>,
}

pub(super) const SWITCHES: &[&str] = &["SUBSCRIBE", "+switch-master"];
pub(super) const KEEP_RECONNECTING: OnFailure = OnFailure::Reconnect { refresh: None };

impl SentinelRules {
    /// `master_for` passes a pool to the client, so the client's default retries do not apply.
    pub const REDIS_PY: SentinelRules = SentinelRules {
        source: "Sentinel.discover_master, SentinelManagedConnection",
        doc: "asks before each new connection, and ignores a master that the sentinel considers \
              down; closes the connection after READONLY; never retries",
        question: Question::AllMasters,
        sources: Sources::LastAnswerFirst,
        asks: Occasion::BeforeConnecting,
        timeout: None,
        shares_timeout: true,
        lookup_retries: None,
        subscription: None,
        checks_role: false,
        interrupts_commands: false,
        on_failure: OnFailure::BackOff,
        on_read_only: OnReadOnly::CloseAndRetry,
        retries: 0,
        limits_waiting: false,
        reconnect_delay: None,
    };

    pub const JEDIS: SentinelRules = SentinelRules {
        source: "JedisSentinelPool, MasterListener.run",
        doc: "asks once, then follows +switch-master of every sentinel; subscribes again after \
              5 s; never retries",
        question: Question::Address,
        sources: Sources::Configured,
        asks: Occasion::Never,
        subscription: Some(Subscription { command: SWITCHES, to_all: true, pause: Dur::secs(5) }),
        on_read_only: OnReadOnly::Fail,
        ..SentinelRules::REDIS_PY
    };

    /// Not modelled: `MasterReplica` connections, which subscribe to the sentinels.
    pub const LETTUCE: SentinelRules = SentinelRules {
        source: "RedisClient.lookupRedis, ConnectionWatchdog",
        doc: "asks only when its connection is lost, with pauses that double up to 30 s; a \
              timeout does not close the connection",
        question: Question::Address,
        sources: Sources::Configured,
        on_failure: KEEP_RECONNECTING,
        on_read_only: OnReadOnly::Fail,
        ..SentinelRules::REDIS_PY
    };

    pub const REDISSON: SentinelRules = SentinelRules {
        source: "SentinelConnectionManager.scheduleChangeCheck, RedisExecutor",
        doc: "asks a random sentinel every second; retries four times, also after READONLY",
        question: Question::Address,
        sources: Sources::Random,
        asks: Occasion::Every(Dur::secs(1)),
        on_read_only: OnReadOnly::Retry,
        retries: 4,
        ..SentinelRules::REDIS_PY
    };

    /// Differences: the sentinels are tried in the configured order. go-redis shuffles them once,
    /// and 9.22 asks all at once if the current one fails. The repeated dials of 9.22 do not ask
    /// again.
    pub const GO_REDIS: SentinelRules = SentinelRules {
        source: "masterReplicaDialer, sentinelFailover.MasterAddr, sentinelFailover.listen",
        doc: "asks before each new connection; +switch-master of one sentinel closes all \
              connections to the old master; retries three times, also after READONLY",
        question: Question::Address,
        subscription: Some(Subscription { command: SWITCHES, to_all: false, pause: Dur::ms(100) }),
        interrupts_commands: true,
        retries: 3,
        ..SentinelRules::REDIS_PY
    };

    /// `retries` is `maxRetriesPerRequest`, and `timeout` is `sentinelCommandTimeout`. Not
    /// modelled: `failoverDetector`, which is off by default.
    ///
    /// Differences: a loading server gets commands, which are retried. ioredis waits for it.
    pub const IOREDIS: SentinelRules = SentinelRules {
        source: "SentinelConnector.connect, connectToSentinel, closeHandler, DEFAULT_REDIS_OPTIONS",
        doc: "asks the next sentinel only when its connection is lost, with pauses that double up \
              to 5 s, and checks the server's role; waits for a silent sentinel without a limit",
        shares_timeout: false,
        sources: Sources::InTurn,
        lookup_retries: Some(LookupRetries {
            count: u32::MAX,
            step: Dur::ms(10),
            max: Dur::secs(1),
        }),
        checks_role: true,
        retries: 20,
        limits_waiting: true,
        reconnect_delay: Some(ReconnectDelay {
            first: Dur::ms(50),
            max: Dur::secs(5),
            jitter: Dur::ms(200),
        }),
        ..SentinelRules::LETTUCE
    };

    /// Its pattern `switch-master` matches no channel, so other events reveal a failover.
    ///
    /// Differences: while the master refuses connections and the sentinel still considers it
    /// usable, node-redis asks without a pause. Here, it asks after each attempt to connect.
    pub const NODE_REDIS: SentinelRules = SentinelRules {
        source: "RedisSentinelInternal.execute, observe, analyze, transform",
        doc: "asks after a lost connection or an event such as +sdown, and then every second until \
              the failover has ended; commands wait, and are sent again",
        question: Question::OneMaster,
        sources: Sources::LastAnswerFirst,
        asks: Occasion::AfterEvents,
        lookup_retries: Some(LookupRetries { count: 16, step: Dur::secs(1), max: Dur::secs(1) }),
        subscription: Some(Subscription {
            command: &[
                "PSUBSCRIBE",
                "switch-master",
                "[-+]sdown",
                "+slave",
                "+sentinel",
                "[-+]odown",
                "+slave-reconf-done",
            ],
            to_all: false,
            pause: Dur::secs(1),
        }),
        on_read_only: OnReadOnly::LookUpAndRetry,
        retries: 16,
        ..SentinelRules::LETTUCE
    };
}
