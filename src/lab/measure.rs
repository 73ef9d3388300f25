//! The metrics of one run of a scenario.
//!
//! | metric | meaning |
//! | --- | --- |
//! | `recovered` | 1 if the deployment had recovered when the run ended, otherwise 0 |
//! | `outage_at_least` | a lower bound for an outage whose end was not seen, ms |
//! | `pfail_first` ... `state_ok_last` | times of a cluster's first failover, ms since the fault |
//! | `slots_served` | of these, the outage: when the new master serves its slots |
//! | `announced_delay` | election delay that the winner announced, ms |
//! | `#2 won`, ... | the same times for the second and later failovers |
//! | `new_master` | the outage with sentinels: when the leader sees the first promotion, ms |
//! | `phase: NAME` | length of a phase of the first failover, ms |
//! | `n_failovers` | failovers that ended with a new master |
//! | `n_elections_without_winner` | failovers that failed |
//! | `mechanism: NAME` | 1 if this mechanism played a part in a failover |
//! | `n_writes_sent`, `_acked`, `_kept`, `_lost`, `_refused`, `_unknown` | writes by outcome |
//! | `n_writes_lost: CAUSE` | writes lost for this reason |
//! | `n_stale_reads` | reads that missed a write acknowledged before them |
//! | `bytes_bus_per_s`, `bus_messages_per_s` | bus traffic of all nodes, per simulated second |
//! | `n_events` | simulated events |
//! | `held: TEXT` | 1 if the expectation was met every time, otherwise 0 |
//! | `violated: CHECK` | 1 if an invariant was violated that is not in `breaks` |
//! | `not violated: CHECK` | 1 if an invariant in `breaks` held |
//!
//! If the deployment has not recovered, times that could still change have no value.

use std::collections::BTreeMap;

use super::metric::{self, HELD, LOST_BY, MECHANISM, NEW_MASTER, NOT_VIOLATED, PHASE};
use super::metric::{OUTAGE_AT_LEAST, RECOVERED, SLOTS_SERVED, VIOLATED};
use super::recovery::{Recovery, recovery};
use crate::base::{Dur, SimTime};
use crate::check;
use crate::explain::sentinel::{Outcome, attempts};
use crate::explain::{self, Failover, Phase, is_trouble};
use crate::trace::{Fact, sentinel};
use crate::world::{World, plan::Action};

/// A trial's metrics, keyed by name. A value is `None` if the event that it measures did not occur.
pub type Metrics = BTreeMap<String, Option<f64>>;

/// Computes the metrics of a finished run.
pub fn measure(outcome: &check::Outcome) -> Metrics {
    let w = &outcome.world;
    let state = recovery(w);
    let mut m = Metrics::new();
    m.insert(RECOVERED.into(), Some(f64::from(state == Recovery::Complete)));
    let (won, tried) = if w.plan.has_sentinels() {
        sentinel_failovers(&mut m, w, state)
    } else {
        cluster_failovers(&mut m, w, state)
    };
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
            count(&format!("{LOST_BY}{}", cause.name()), *n);
        }
    }
    count("n_events", w.dispatched());
    let seconds = w.now().0 as f64 / 1e6;
    if seconds > 0.0 {
        let rate = |n: u64| Some((n as f64 / seconds * 10.0).round() / 10.0);
        m.insert("bytes_bus_per_s".into(), rate(w.net.bus_bytes.iter().sum()));
        m.insert("bus_messages_per_s".into(), rate(w.net.bus_messages.iter().sum()));
    }
    for verdict in &outcome.verdicts {
        // The same expectation can be checked at several times.
        let held = m.entry(format!("{HELD}{}", verdict.text)).or_insert(Some(1.0));
        if !verdict.ok {
            *held = Some(0.0);
        }
    }
    for finding in outcome.findings.iter().filter(|finding| !finding.is_ok()) {
        let prefix = if finding.expected { NOT_VIOLATED } else { VIOLATED };
        m.insert(format!("{prefix}{}", finding.invariant.name), Some(1.0));
    }
    m
}

/// Returns how long the masters that are down have been down at least, in ms. `None` unless only a
/// failover can end that.
pub(super) fn down_for(w: &World, state: Recovery) -> Option<f64> {
    if !matches!(state, Recovery::MastersDown(_)) {
        return None;
    }
    // An outage may also be measured from a delay, for which the trace has no event.
    let delays = w.step_times().filter(|(_, step)| matches!(step.action, Action::Slow { .. }));
    let last_fault = delays.map(|(at, _)| at).chain(last_trouble(w)).max()?;
    Some(ms(w.now().since(last_fault)))
}

fn last_trouble(w: &World) -> Option<SimTime> {
    w.trace.events.iter().rfind(|event| is_trouble(&event.fact)).map(|event| event.at)
}

fn ms(time: Dur) -> f64 {
    time.0 as f64 / 1000.0
}

/// Adds the metrics of a cluster's failovers. Returns how many had a winner, and how many there
/// were.
fn cluster_failovers(m: &mut Metrics, w: &World, state: Recovery) -> (usize, usize) {
    let failovers = explain::failovers(&w.trace, &w.names, &w.plan);
    let last_trouble = last_trouble(w);
    for (i, f) in failovers.iter().enumerate() {
        let mut times = Metrics::new();
        moments(&mut times, f, i);
        if i == 0 && f.winner.is_some() {
            let bound = metric::get(&times, SLOTS_SERVED).or(metric::get(&times, "won"));
            m.insert(OUTAGE_AT_LEAST.into(), bound);
        }
        // What follows the next fault is not part of this failover.
        let is_over = f.times.won.is_some_and(|won| last_trouble > Some(won));
        if state != Recovery::Complete && !is_over {
            let is_only_one = failovers.len() == 1 && state == Recovery::MastersDown(1);
            for (name, time) in &mut times {
                if !is_final(w, f, metric::without_number(name), is_only_one) {
                    *time = None;
                }
            }
        }
        m.extend(times);
        for mechanism in &f.mechanisms {
            m.insert(format!("{MECHANISM}{}", mechanism.name()), Some(1.0));
        }
    }
    let won = failovers.iter().filter(|f| f.winner.is_some()).count();
    if won == 0
        && w.is_cluster()
        && let Some(bound) = down_for(w, state)
    {
        m.insert(OUTAGE_AT_LEAST.into(), Some(bound));
        m.insert(SLOTS_SERVED.into(), None);
        m.insert("won".into(), None);
    } else if metric::get(m, SLOTS_SERVED).is_some() {
        m.remove(OUTAGE_AT_LEAST);
    }
    (won, failovers.len())
}

/// Returns whether a time of a failover would stay the same if the run went on. `is_only_one` says
/// that no other master is waiting to be replaced, which could change the order of the failovers.
fn is_final(w: &World, f: &Failover, name: &str, is_only_one: bool) -> bool {
    let name = name.strip_prefix(PHASE).unwrap_or(name);
    if f.winner.is_none() {
        return is_only_one
            && ["pfail_first", "fail_first", "silence", "agreement"].contains(&name);
    }
    match name {
        "pfail_last" | "fail_last" | "views_converged" | "state_ok_last" | "propagation" => false,
        // Until a client has written, this is when the winner was ready.
        SLOTS_SERVED | "first write" => {
            match f.chain.last().and_then(|&id| w.trace.get(id)).map(|event| &event.fact) {
                Some(Fact::WriteAccepted { .. }) => true,
                Some(Fact::StateChanged { .. }) => w.plan.clients.is_empty(),
                _ => false,
            }
        }
        _ => true,
    }
}

/// Adds the metrics of the sentinels' first successful failover. Returns how many attempts
/// succeeded, and how many there were.
fn sentinel_failovers(m: &mut Metrics, w: &World, state: Recovery) -> (usize, usize) {
    let attempts = attempts(&w.trace, &w.names, &w.plan);
    let done: Vec<_> =
        attempts.iter().filter(|a| matches!(a.outcome, Outcome::Promoted(_))).collect();
    let is_promotion =
        |fact: &Fact| matches!(fact, Fact::Sentinel(e) if e.event == sentinel::Kind::Promoted);
    if let Some(first) = done.first() {
        m.insert(NEW_MASTER.into(), first.outage().map(ms));
        phases(m, &first.phases);
        if state != Recovery::Complete {
            // These phases end when the last sentinel and the first client have followed.
            m.remove(&format!("{PHASE}switch"));
            m.remove(&format!("{PHASE}first write"));
        }
    } else if let Some(bound) = down_for(w, state)
        && !w.trace.events.iter().any(|event| is_promotion(&event.fact))
    {
        m.insert(OUTAGE_AT_LEAST.into(), Some(bound));
        m.insert(NEW_MASTER.into(), None);
    }
    (done.len(), attempts.len())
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
        m.insert(format!("{PHASE}{name}"), Some(ms(length)));
    }
}

/// Rounds to one decimal place.
pub fn round1(v: f64) -> f64 {
    (v * 10.0).round() / 10.0
}
