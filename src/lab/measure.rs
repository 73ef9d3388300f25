//! The metrics of one run of a scenario.
//!
//! - `pfail_first` ... `state_ok_last`: times of the first failover, in ms since the fault, named
//!   as in the recordings
//! - `announced_delay`: election delay that the winner announced, ms
//! - `phase: NAME`: length of a phase of the first failover, ms
//! - `#2 won`, ...: the same times for the second and later failovers
//! - `new_master`: with sentinels: when the leader announces the new master of the first failover,
//!   ms since the fault
//! - `n_failovers`: failovers that ended with a new master
//! - `n_elections_without_winner`: failovers that failed
//! - `mechanism: NAME`: 1 if this mechanism played a part in a failover
//! - `n_writes_sent`, `_acked`, `_kept`, `_lost`, `_refused`, `_unknown`: number of writes by
//!   outcome
//! - `n_writes_lost: CAUSE`: writes lost for this reason
//! - `n_stale_reads`: reads that missed a write acknowledged before them
//! - `bytes_bus_per_s`, `bus_messages_per_s`: bus traffic of all nodes, per simulated second
//! - `n_events`: simulated events
//! - `held: TEXT`: 1 if the expectation was met, otherwise 0

use std::collections::BTreeMap;

use crate::check;
use crate::explain::sentinel::{Outcome, attempts};
use crate::explain::{self, Failover, Phase};

/// A trial's metrics, keyed by name. A value is `None` if the event that it measures did not occur.
pub type Metrics = BTreeMap<String, Option<f64>>;

/// Computes the metrics of a finished run.
pub fn measure(outcome: &check::Outcome) -> Metrics {
    let w = &outcome.world;
    let mut m = Metrics::new();
    let failovers = explain::failovers(&w.trace, &w.names, &w.plan);
    for (i, f) in failovers.iter().enumerate() {
        moments(&mut m, f, i);
        for mechanism in &f.mechanisms {
            m.insert(format!("mechanism: {}", mechanism.name()), Some(1.0));
        }
    }
    let mut won = failovers.iter().filter(|f| f.winner.is_some()).count();
    let mut tried = failovers.len();
    if w.plan.has_sentinels() {
        let attempts = attempts(&w.trace, &w.names, &w.plan);
        let done: Vec<_> =
            attempts.iter().filter(|a| matches!(a.outcome, Outcome::Promoted(_))).collect();
        if let Some(a) = done.first() {
            m.insert("new_master".into(), a.outage().map(|d| d.0 as f64 / 1000.0));
            phases(&mut m, &a.phases);
        }
        (won, tried) = (done.len(), attempts.len());
    }
    let mut count = |name: &str, n: u64| m.insert(name.to_string(), Some(n as f64));
    count("n_failovers", won as u64);
    count("n_elections_without_winner", (tried - won) as u64);
    let l = check::ledger(w, &outcome.book, None);
    if l.sent > 0 {
        for (name, n) in [
            ("n_writes_sent", l.sent),
            ("n_writes_acked", l.acked),
            ("n_writes_kept", l.kept),
            ("n_writes_lost", l.lost),
            ("n_writes_refused", l.refused),
            ("n_writes_unknown", l.unknown),
            ("n_stale_reads", l.stale_reads),
        ] {
            count(name, n);
        }
        for (cause, n) in &l.lost_by_cause {
            count(&format!("n_writes_lost: {}", cause.name()), *n);
        }
    }
    count("n_events", w.dispatched());
    let seconds = w.now().0 as f64 / 1e6;
    if seconds > 0.0 {
        let rate = |n: u64| Some((n as f64 / seconds * 10.0).round() / 10.0);
        m.insert("bytes_bus_per_s".into(), rate(w.net.bus_bytes.iter().sum()));
        m.insert("bus_messages_per_s".into(), rate(w.net.bus_messages.iter().sum()));
    }
    for v in &outcome.verdicts {
        m.insert(format!("held: {}", v.text), Some(f64::from(u8::from(v.ok))));
    }
    m
}

/// Adds the timings of failover `i`, counting from 0. For the first failover, also adds the phase
/// durations.
pub fn moments(m: &mut Metrics, f: &Failover, i: usize) {
    let prefix = if i == 0 { String::new() } else { format!("#{} ", i + 1) };
    for (name, t) in f.times.moments() {
        m.insert(format!("{prefix}{name}"), t.map(|t| f.since(t) as f64 / 1000.0));
    }
    if i > 0 {
        return;
    }
    m.insert("announced_delay".into(), f.times.announced_delay_ms.map(|ms| ms as f64));
    phases(m, &f.phases);
}

fn phases(m: &mut Metrics, phases: &[Phase]) {
    for (name, length) in explain::lengths(phases) {
        m.insert(format!("phase: {name}"), Some(length.0 as f64 / 1000.0));
    }
}

/// Rounds to one decimal place.
pub fn round1(v: f64) -> f64 {
    (v * 10.0).round() / 10.0
}
