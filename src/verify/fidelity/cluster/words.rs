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
    pub fn by(recording: &Recording) -> Unread {
        if recording.release.is_none_or(|release| !release.valkey && release.number < [7, 2, 0]) {
            return Unread::default();
        }
        Unread {
            suspicions: has_metric(recording, "fail_first")
                && !has_metric(recording, "pfail_first"),
            ready: are_all_missing(&ready_times(recording)),
            resumed: are_all_missing(&partial_resync_times(recording)),
        }
    }
}

fn has_metric(recording: &Recording, name: &str) -> bool {
    recording.trials.iter().any(|trial| trial.metrics.get(name).is_some_and(Option::is_some))
}

/// Returns whether the recorder looked for a log line, but never found it.
fn are_all_missing(times: &[Option<f64>]) -> bool {
    !times.is_empty() && times.iter().all(Option::is_none)
}

/// Returns when each restarted server logged that it was ready.
fn ready_times(recording: &Recording) -> Vec<Option<f64>> {
    let metrics = recording.trials.iter().flat_map(|trial| &trial.metrics);
    metrics.filter(|(name, _)| name.contains("ready_after_")).map(|(_, ms)| *ms).collect()
}

/// Returns when each node that rejoined with a partial resynchronisation logged its success.
fn partial_resync_times(recording: &Recording) -> Vec<Option<f64>> {
    let mut times = Vec::new();
    for detail in recording.trials.iter().filter_map(|trial| trial.detail.as_ref()) {
        if let Ok(Detail { rejoin: Some(rejoin) }) = serde_json::from_str(detail.get())
            && rejoin.resync.as_deref() == Some("partial")
        {
            times.push(rejoin.in_sync_log);
        }
    }
    times
}
