//! How popular client libraries handle cluster redirections, errors and timeouts.
//!
//! A preset is plain data ([`LibraryRules`]) that `app` interprets. `presets` has one for each
//! release that behaves differently.

use super::sentinel_rules::SentinelRules;
use super::standalone_rules::StandaloneRules;
use crate::base::Dur;

/// How a MOVED redirect updates the slot map. The client then resends the command to the redirect's
/// target, unless [`OnMoved::Patch`] triggers a full refresh.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnMoved {
    /// Updates only the redirected slot. Every `refresh_every`th MOVED triggers a full refresh
    /// instead.
    Patch { refresh_every: u32 },
    /// Fetches a new slot map from the node that sent MOVED. The command waits until the map
    /// arrives.
    Refresh,
    /// Refreshes the slot map in the background, at most once per `refresh_after`. `None` disables
    /// refreshing.
    Follow { refresh_after: Option<Dur> },
}

/// How the client reacts to a refused or lost connection, or to a timeout.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnFailure {
    /// The command fails. The map is requested in the background, at most once per `refresh_after`.
    Fail { refresh_after: Dur },
    /// Requests the whole slot map, then retries.
    RefreshAndRetry,
    /// Pauses, requests the slot map, and then retries.
    BackOffThenRefresh,
    /// Pauses, and retries according to the slot map, which only its age refreshes.
    BackOff,
    /// Retries immediately. After a second consecutive failure, backs off and refreshes the slot
    /// map before retrying.
    RetryThenRefresh,
    /// Retries after a pause, first on the same node and then according to the slot map. Does not
    /// refresh the map.
    Retry,
    /// Keeps reconnecting while commands wait or time out.
    Reconnect { refresh: Option<RefreshTrigger> },
    /// Commands without a reply fail. New ones wait for the connection, until the timeout for
    /// connecting or until their node leaves the slot map. That is requested whenever reconnecting
    /// has failed for `refresh_after`.
    FailAndReconnect { refresh_after: Dur },
}

/// When a client that keeps reconnecting refreshes its slot map.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RefreshTrigger {
    /// The number of attempts to reconnect from which on it does so.
    pub attempts: u32,
    pub min_interval: Dur,
}

/// How the client reacts to CLUSTERDOWN, TRYAGAIN or LOADING.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnBusy {
    Fail,
    /// Retries after a fixed pause. After CLUSTERDOWN, also requests a new slot map before the
    /// retry.
    Pause(Dur),
    /// Retries with the same backoff as for a lost connection.
    Retry,
}

/// The pause before a retry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Backoff {
    /// The next attempt follows immediately.
    None,
    /// `min` plus a random fraction of `min * 2^attempt`, capped at `max`.
    Exponential { min: Dur, max: Dur },
    /// A random fraction of `base * 2^attempt`, capped at `max`.
    FullJitter { base: Dur, max: Dur },
    /// A random pause from `min` to `max`.
    Between { min: Dur, max: Dur },
    /// A random pause of at most `remaining / n²`, where `remaining` is what is left of `total` and
    /// `n` is the number of attempts left.
    OfTimeLeft { total: Dur },
}

/// How commands use connections.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sharing {
    /// Each command takes a connection from a pool. A timeout closes that connection.
    Pool,
    /// All commands to a node are pipelined on one connection.
    Shared,
}

/// Which nodes are asked for the slot map, and in what order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sources {
    /// The configured nodes in order, then the others.
    Configured,
    /// All known nodes in random order.
    Random,
    /// The same, but the node that has just failed comes last.
    FailedLast,
    /// The configured order, but the sentinel that answered last comes first.
    LastAnswerFirst,
    /// The configured order, beginning after the sentinel that answered last.
    InTurn,
}

/// The pause before a shared connection is reopened: `first`, doubled with each attempt up to
/// `max`, plus a random part of `jitter`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReconnectDelay {
    pub first: Dur,
    pub max: Dur,
    pub jitter: Dur,
}

/// The behaviour of a client library.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LibraryRules {
    pub name: &'static str,
    /// A second name: with the release if `name` has none, or else without it.
    pub alias: Option<&'static str>,
    /// The version of the library, and the functions in its source that these rules describe.
    pub source: &'static str,
    /// A short description.
    pub doc: &'static str,
    /// The settings of the real library with which it finds a new master sooner.
    pub fix: &'static str,
    /// How often a refused connection is dialled before that counts as a failure, and the pause in
    /// between.
    pub dials: (u32, Dur),
    pub reconnect_delay: ReconnectDelay,
    /// Timeout for opening a connection. `None` means the kernel's timeout.
    pub connect_timeout: Option<Dur>,
    /// Timeout for a reply. `None` means no timeout.
    pub timeout: Option<Dur>,
    /// The option of the real library that `timeout` represents.
    pub timeout_option: &'static str,
    /// Whether a timeout closes a shared connection too.
    pub(crate) timeout_closes_shared: bool,
    /// Timeout for a node's slot map, if it is not the one for other replies.
    pub map_timeout: Option<Dur>,
    pub on_moved: OnMoved,
    pub on_failure: OnFailure,
    pub on_cluster_down: OnBusy,
    pub on_try_again: OnBusy,
    /// Whether NOREPLICAS and MASTERDOWN are treated like TRYAGAIN. Otherwise the command fails.
    pub(crate) retries_refusals: bool,
    pub retries: u32,
    /// Whether waiting commands fail whenever `retries` attempts to reconnect have failed.
    pub(crate) limits_waiting: bool,
    pub redirections: u32,
    /// Whether retries and redirections share one budget, so that both limits apply to their sum.
    pub shares_retry_budget: bool,
    pub backoff: Backoff,
    pub sharing: Sharing,
    pub sources: Sources,
    /// The age at which the slot map is refreshed in the background.
    pub max_map_age: Option<Dur>,
    /// Whether commands waiting for a new slot map fail if no node provides one. Otherwise they
    /// fall back to the old map.
    pub needs_map: bool,
    /// How it finds a master through sentinels.
    pub sentinel: Option<SentinelRules>,
    /// How it behaves if it knows only one address.
    pub standalone: StandaloneRules,
}
