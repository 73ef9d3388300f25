//! Log lines that the recorder doesn't recognise. The recorder was written for Redis 7.0, and later
//! versions reworded some lines, so the corresponding events are missing from recordings of those
//! versions.

use serde::Deserialize;

use crate::fidelity::recording::Recording;

/// The kinds of log lines that the recorder didn't recognise.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Unread {
    /// Whether the recorder missed the PFAIL log lines because Valkey writes them without the three
    /// asterisks.
    pub suspicions: bool,
    /// Whether the recorder missed "Ready to accept connections" because Redis 7.2 added a suffix
    /// to it.
    pub ready: bool,
    /// Whether the recorder missed the log line for a successful partial resynchronisation because
    /// Valkey writes "primary" instead of "master".
    pub resumed: bool,
}

/// Details of a node that rejoined the cluster.
#[derive(Deserialize)]
struct Detail {
    rejoin: Option<Rejoin>,
}

#[derive(Deserialize)]
struct Rejoin {
    in_sync_log: Option<f64>,
    resync: Option<String>,
}

impl Unread {
    /// Infers which log lines the recorder didn't recognise: those that are missing from every
    /// trial even though other values show that the events happened.
    pub fn by(r: &Recording) -> Unread {
        if r.release.is_none_or(|r| !r.valkey && r.number < [7, 2, 0]) {
            return Unread::default();
        }
        let metrics = r.trials.iter().flat_map(|t| &t.metrics);
        let mut ready = metrics.filter(|(name, _)| name.contains("ready_after_")).peekable();
        let details = r.trials.iter().filter_map(|t| t.detail.as_ref());
        let rejoined =
            details.filter_map(|detail| serde_json::from_str::<Detail>(detail.get()).ok()?.rejoin);
        let mut resumed = rejoined.filter(|r| r.resync.as_deref() == Some("partial")).peekable();
        let is_known =
            |name| r.trials.iter().any(|t| t.metrics.get(name).is_some_and(Option::is_some));
        Unread {
            suspicions: is_known("fail_first") && !is_known("pfail_first"),
            ready: ready.peek().is_some() && ready.all(|(_, ms)| ms.is_none()),
            resumed: resumed.peek().is_some() && resumed.all(|r| r.in_sync_log.is_none()),
        }
    }
}
