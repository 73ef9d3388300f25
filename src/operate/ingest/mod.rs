//! `ingest`, which converts real server logs to a trace, so that they get the same timeline and
//! explanations as a simulated run.
//!
//! [`ingest`] merges the logs of servers and sentinels by their timestamps, which are only as
//! accurate as the machines' clocks. A node logs its own id only when it starts, so `ids` infers it
//! if the log begins later. Logs do not contain faults such as `kill -9`. Users can supply each one
//! as a [`Fault`]. Otherwise, the start of an outage is inferred.
//!
//! Start with [`Log`], then [`ingest`], or [`merge`] for logs of any length. `source` reads
//! lines, `scan` identifies their writers, and `merging` turns them into events. `cluster` and
//! `watched` (for sentinels) find the milestones of each `incident`.
//! `periods` finds when writes failed, whatever ended that, and `companions` what else went down.
//! [`sentinel`] calculates the same failover metrics as the recordings have.
//!
//! The `verdict` comes from the state at the end. `process` and `views` follow each server and each
//! sentinel, `ties` finds out who replicates whom, and `shards`, `groups` and `standalone` judge a
//! cluster, sentinels and plain replication. `lost_master` and `stuck` read why a cluster or
//! sentinels have not replaced a master. `wipes`, `sync_loops`, `startup` and `handovers` find what
//! needs no failover, in any kind of deployment, and `warnings` counts the lines that report
//! trouble and has their `meanings`. `overall` combines the findings.

mod activity;
mod causes;
mod cluster;
mod collector;
mod companions;
mod data_history;
mod discards;
mod failed_starts;
mod group_faults;
mod group_views;
mod groups;
mod gunzip;
mod handovers;
mod hosts;
mod ids;
pub(crate) mod incident;
mod line_ids;
mod link;
mod lost_master;
mod meanings;
mod merging;
mod next_steps;
mod node_history;
mod not_a_log;
mod numbered;
pub mod outage;
mod overall;
pub(crate) mod periods;
mod process;
mod scan;
mod secrets;
pub mod sentinel;
pub mod sentinel_metrics;
mod servers;
mod shards;
mod shared_ids;
mod source;
mod standalone;
mod startup;
mod stuck;
mod sync_failure;
mod sync_loops;
mod ties;
pub(crate) mod verdict;
mod views;
pub(crate) mod warnings;
mod watched;
mod wipe_signs;
mod wipes;
mod writers;

use std::ops::RangeInclusive;

use activity::LogActivity;
use causes::assign_causes;
use engine::base::{Bilingual, Dur, Error};
use engine::redis::registry::Registry;
use engine::trace::{Digest, Event, HostId, Level, Trace};
use engine::world::plan::Plan;
use incident::Incident;
use merging::merge_logs;
use periods::Period;
use process::LoggedProcess;
use servers::LoggedServers;
use support::Order as _;
use ties::AllTies;
use verdict::LogVerdict;
use warnings::{LogWarning, Warnings};

pub use data_history::MAX_RECORDS;
pub use source::{LogFile, MAX_LOG_BYTES, MAX_LOG_LINE, MAX_TURNED_BYTES, Source, is_log};

/// The text of one log, which several processes may have written to.
#[derive(Clone, Debug)]
pub struct Log {
    /// The name of the log, usually the file name.
    pub name: String,
    pub text: String,
}

/// A fault that hit a node. `clock` is in microseconds since the epoch, on the same clock as the
/// log timestamps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    pub node: String,
    pub clock: u64,
    pub blow: Blow,
}

/// Kinds of faults that a process cannot log itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Blow {
    /// kill -9 or similar.
    Killed,
    /// Stopped by SIGSTOP, until a SIGCONT (`Resumed`).
    Paused,
    Resumed,
}

/// Extra information, supplied by the user, that the logs do not contain.
#[derive(Clone, Debug, Default)]
pub struct Known {
    /// (log name, node id) pairs, giving the 40-character id of the node that wrote each log.
    pub ids: Vec<(String, String)>,
    pub faults: Vec<Fault>,
    /// `cluster-node-timeout` in milliseconds.
    pub node_timeout: u64,
    /// Pairs of a replica and its initial master, both identified by log name.
    pub masters: Vec<(String, String)>,
}

/// The merged logs.
#[derive(Clone, Debug)]
pub struct Ingested {
    pub trace: Trace,
    pub names: Registry,
    pub plan: Plan,
    /// Time zero of the trace, in microseconds since the Unix epoch. This is the time of the first
    /// log line, or of an earlier fault.
    pub zero: u64,
    /// Notes about missing information.
    pub notes: Vec<String>,
    /// Problems that may cause an outage later, each followed by a line that says what to check.
    pub findings: Vec<String>,
}

/// The events of all logs in order, before any conclusion is drawn. They are in no language.
pub struct MergedLogs {
    events: Vec<Event>,
    names: Registry,
    processes: Vec<LoggedProcess>,
    activity: LogActivity,
    warnings: Warnings,
    plan: Plan,
    /// From the first to the last line.
    span: Option<LogPeriod>,
    notes: Vec<Bilingual>,
}

/// The merged logs, and what the report needs beyond them.
pub struct Analysis {
    pub all: Ingested,
    /// The outages in chronological order.
    pub incidents: Vec<Incident>,
    /// The times without a master, or with two, in chronological order.
    pub periods: Vec<Period>,
    pub verdict: LogVerdict,
    /// The lines that report trouble, by kind.
    pub warnings: Vec<LogWarning>,
    /// In the order of their starts.
    pub restarts: Vec<process::LoggedRestart>,
    /// Number of processes that wrote the logs.
    pub logs: usize,
    /// The times of the first and the last line that were read.
    pub span: Option<(u64, u64)>,
}

/// When something was noticed, and by which process.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Sighting {
    at: u64,
    by: HostId,
}

/// The time from one timestamp to another.
#[derive(Clone, Copy)]
struct LogPeriod {
    first: u64,
    last: u64,
}

impl LogPeriod {
    /// Returns whether `at` is inside the period, or at most `margin` outside it.
    fn is_near(self, at: u64, margin: Dur) -> bool {
        elapsed(at, self.first) <= margin && elapsed(self.last, at) <= margin
    }
}

/// Maximum number of events, since they are all held in memory.
pub const MAX_EVENTS: usize = 2_000_000;

/// Merges logs into one trace.
///
/// # Errors
/// Fails if a text is not a log, two logs have the same name, an id is invalid, a fault refers to
/// an unknown node, or there are more than [`MAX_EVENTS`] events.
pub fn ingest(logs: &[Log], known: &Known) -> Result<Ingested, Vec<Error>> {
    let merged = merge_logs(logs, known, &ALWAYS)?;
    Ok(merged.analyse(known).all)
}

/// An unlimited time range.
pub const ALWAYS: RangeInclusive<u64> = 0..=u64::MAX;

/// Merges the lines of log files within a range of time.
pub fn merge(
    files: &[LogFile],
    known: &Known,
    within: &RangeInclusive<u64>,
) -> Result<MergedLogs, Vec<Error>> {
    merge_logs(files, known, within)
}

/// Returns the time from one timestamp to another, or zero if they are in the other order.
fn elapsed(from: u64, to: u64) -> Dur {
    Dur(to.saturating_sub(from))
}

/// Returns the time between two timestamps, in whichever order they are.
fn distance(one: u64, other: u64) -> Dur {
    Dur(one.abs_diff(other))
}

impl MergedLogs {
    /// Finds the outages and the verdict, and words them in the current language.
    pub fn analyse(self, known: &Known) -> Analysis {
        let MergedLogs { events, names, processes, activity, warnings, plan, span, notes } = self;
        let directory = AllTies::new(&processes, &names);
        let servers = LoggedServers { processes: &processes, directory: &directory, names: &names };
        let zero = time_zero(&events, span);
        let trace = Trace {
            level: Level::Debug,
            events: assign_causes(events, zero, servers, known),
            digest: Digest::default(),
        };
        let (incidents, periods, verdict) =
            overall::find(&trace, servers, &activity, Dur::ms(known.node_timeout));
        let mut explained = incident_spans(&incidents, activity.end());
        explained.extend(periods.iter().map(Period::span));
        let warnings = warnings.by_kind(&explained, &verdict);
        let findings = shared_ids::find(&trace);
        let notes = notes.iter().map(Bilingual::to_string).collect();
        let all = Ingested { trace, names, plan, zero, notes, findings };
        let mut restarts = Vec::from_iter(processes.iter().flat_map(|it| &it.restarts).copied());
        restarts.retain(|it| {
            span.is_some_and(|span| span.first <= it.stopped && it.started <= span.last)
        });
        restarts.order_by_key(|restart| restart.started);
        let span = span.map(|span| (span.first, span.last));
        Analysis {
            all,
            incidents,
            periods,
            verdict,
            warnings,
            restarts,
            logs: processes.len(),
            span,
        }
    }
}

/// Returns the time of the first line, or of an earlier fault.
fn time_zero(events: &[Event], lines: Option<LogPeriod>) -> u64 {
    let Some(first_event) = events.iter().map(|event| event.clock).min() else { return 0 };
    lines.map_or(first_event, |lines| lines.first.min(first_event))
}

/// Returns the periods whose symptoms the report accounts for. The logs end at `end`.
fn incident_spans(incidents: &[Incident], end: u64) -> Vec<LogPeriod> {
    let mut periods = Vec::new();
    let unresolved = incident::unresolved(incidents);
    for (i, incident) in incidents.iter().enumerate() {
        let (first, last) = incident.span();
        // After a switch, sentinels take as long again to mark the old master down as a replica.
        let echo = if incident.recap.milestones.by_sentinels { last - first } else { 0 };
        let is_open = unresolved.binary_search(&i).is_ok();
        periods.push(LogPeriod { first, last: if is_open { end } else { last + echo } });
    }
    periods
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use testkit::fuzz;

    /// Returns logs of a cluster node, a master and a sentinel.
    fn logs() -> [String; 3] {
        ["example_S1_nt2000/n1.log", "example_T1_2000/m1.log", "example_T1_2000/s2.log"].map(
            |file| {
                let path =
                    format!("{}/../../tests/fixtures/oracle/{file}", env!("CARGO_MANIFEST_DIR"));
                std::fs::read_to_string(path).expect("a log")
            },
        )
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(fuzz::cases(200)))]

        #[test]
        fn mutated_logs_are_read_or_refused(which in any::<prop::sample::Index>(), changes in fuzz::changes()) {
            let text = fuzz::mutate(which.get(&logs()).as_bytes(), &changes);
            let log = Log { name: "n1".into(), text: String::from_utf8_lossy(&text).into_owned() };
            match ingest(&[log], &Known::default()) {
                // There may be several processes, because a mutated line can appear to come from a
                // different one.
                Ok(read) => {
                    let all = (0..).map(|k| read.names.host_name(HostId(k))).take_while(|&name| name != "world");
                    prop_assert!(all.count() > 0 && !read.names.host_name(HostId(0)).is_empty());
                }
                Err(errors) => prop_assert!(!errors.is_empty()),
            }
        }
    }
}
