//! Measures the failovers of a run. Times that could change if the run went on are left out.

use super::{Metrics, ms};
use crate::base::SimTime;
use crate::check::recovery::Recovery;
use crate::explain::sentinel::{Outcome, analyse};
use crate::explain::{self, Failover, Phase};
use crate::lab::metric::Metric;
use crate::service::{Account, Reason, Span};
use crate::trace::phase::{self, Milestones};
use crate::trace::{Fact, sentinel};
use crate::world::World;
use crate::world::plan::Action;

pub(super) struct FailoverCounts {
    pub won: usize,
    pub failed: usize,
}

/// Adds the metrics of a cluster's failovers.
pub(super) fn add_cluster_failovers(
    metrics: &mut Metrics,
    w: &World,
    state: Recovery,
    account: &Account,
) -> FailoverCounts {
    let failovers = explain::failovers(&w.trace, &w.names, &w.plan);
    let last_trouble = last_trouble(w);
    for (i, failover) in failovers.iter().enumerate() {
        let mut times = Metrics::new();
        moments(&mut times, failover, i);
        let refusal = refusal_of_winner(failover, account);
        if i == 0 && failover.winner.is_some() {
            let refused = refusal.map(|span| ms(span.to.since(failover.injected_at)));
            let bound = refused.or(Metric::SlotsServed.get(&times)).or(Metric::Won.get(&times));
            metrics.insert(Metric::FailoverAtLeast.name(), bound);
        }
        // What follows the next fault is not part of this failover.
        let is_over = failover.times.won.is_some_and(|won| last_trouble > Some(won));
        if state != Recovery::Complete && !is_over {
            let is_only_one = failovers.len() == 1 && state == Recovery::MastersDown(1);
            for (name, time) in &mut times {
                if !is_final(w, failover, Metric::parse(name).in_first_failover(), is_only_one) {
                    *time = None;
                }
            }
        }
        if let Some(refusal) = refusal {
            wait_for_end_of_refusal(&mut times, failover, refusal);
        }
        metrics.extend(times);
        for mechanism in &failover.mechanisms {
            metrics.insert(Metric::Mechanism(mechanism.name().into()).name(), Some(1.0));
        }
    }
    let won = failovers.iter().filter(|failover| failover.winner.is_some()).count();
    if won == 0
        && let Some(bound) = failover_lower_bound(w, state)
    {
        metrics.insert(Metric::FailoverAtLeast.name(), Some(bound));
        metrics.insert(Metric::SlotsServed.name(), None);
        metrics.insert(Metric::Won.name(), None);
    } else if Metric::SlotsServed.get(metrics).is_some() {
        metrics.remove(&Metric::FailoverAtLeast.name());
    }
    FailoverCounts { won, failed: failovers.len() - won }
}

/// Returns the time in which a failover's winner refused writes, although it had taken over.
fn refusal_of_winner(failover: &Failover, account: &Account) -> Option<Span> {
    let ready = failover.times.slots_served?;
    for (cause, span) in account.outages.iter().flat_map(|outage| &outage.causes) {
        let is_refusing = matches!(cause.reason, Reason::Refuses(_));
        let is_current = span.from <= ready && (ready < span.to || !span.is_over);
        if Some(cause.master) == failover.winner && is_refusing && is_current {
            return Some(*span);
        }
    }
    None
}

/// Corrects the times that end when the winner serves its slots.
fn wait_for_end_of_refusal(times: &mut Metrics, failover: &Failover, refusal: Span) {
    let end = refusal.is_over.then_some(refusal.to);
    for (name, time) in times {
        let metric = Metric::parse(name);
        let start = if *metric.in_first_failover() == Metric::SlotsServed {
            Some(failover.injected_at)
        } else if metric.phase() == Some(phase::Phase::FirstWrite) {
            failover.times.won
        } else {
            continue;
        };
        *time = end.zip(start).map(|(end, start)| ms(end.since(start)));
    }
}

/// Returns whether a time of a failover would stay the same if the run went on. `is_only_one` says
/// that no other master is waiting to be replaced, which could change the order of the failovers.
fn is_final(w: &World, failover: &Failover, time: &Metric, is_only_one: bool) -> bool {
    use phase::Phase::{Agreement, FirstWrite, Propagation, Silence};
    if failover.winner.is_none() {
        let is_detection = matches!(time, Metric::PfailFirst | Metric::FailFirst)
            || matches!(time.phase(), Some(Silence | Agreement));
        return is_only_one && is_detection;
    }
    match (time, time.phase()) {
        (
            Metric::PfailLast | Metric::FailLast | Metric::ViewsConverged | Metric::StateOkLast,
            _,
        )
        | (_, Some(Propagation)) => false,
        // Until a client has written, this is when the winner was ready.
        (Metric::SlotsServed, _) | (_, Some(FirstWrite)) => {
            match failover.chain.last().and_then(|&id| w.trace.get(id)).map(|event| &event.fact) {
                Some(Fact::WriteAccepted { .. }) => true,
                Some(Fact::StateChanged { .. }) => w.plan.clients.is_empty(),
                _ => false,
            }
        }
        _ => true,
    }
}

/// Adds the metrics of the sentinels' first successful failover.
pub(super) fn add_sentinel_failovers(
    metrics: &mut Metrics,
    w: &World,
    state: Recovery,
) -> FailoverCounts {
    let attempts = analyse(&w.trace, &w.names, &w.plan);
    let done: Vec<_> =
        attempts.iter().filter(|(a, _)| matches!(a.outcome, Outcome::Promoted(_))).collect();
    let is_promotion =
        |fact: &Fact| matches!(fact, Fact::Sentinel(e) if e.event == sentinel::Kind::Promoted);
    if let Some((first, recap)) = done.first() {
        metrics.insert(Metric::NewMaster.name(), first.outage().map(ms));
        add_phases(metrics, &first.phases);
        if !w.plan.clients.is_empty() {
            add_first_write(metrics, &recap.milestones, state);
        }
        if state != Recovery::Complete {
            // These phases end when the last sentinel and the first client have followed.
            metrics.remove(&Metric::of_phase(phase::Phase::Propagation, true).name());
            metrics.remove(&Metric::of_phase(phase::Phase::FirstWrite, false).name());
        }
    } else if let Some(bound) = failover_lower_bound(w, state)
        && !w.trace.events.iter().any(|event| is_promotion(&event.fact))
    {
        metrics.insert(Metric::FailoverAtLeast.name(), Some(bound));
        metrics.insert(Metric::NewMaster.name(), None);
    }
    FailoverCounts { won: done.len(), failed: attempts.len() - done.len() }
}

/// Adds the time until the first write after a promotion by sentinels, and its last phase.
fn add_first_write(metrics: &mut Metrics, milestones: &Milestones, state: Recovery) {
    let is_waiting = matches!(state, Recovery::ClientsWaiting | Recovery::Refusing);
    let is_pending = milestones.writable.is_none() && is_waiting;
    metrics.insert(
        Metric::FirstWrite.name(),
        if is_pending { None } else { milestones.outage().map(ms) },
    );
    for time in milestones.phases() {
        if time.phase == phase::Phase::FirstWrite {
            metrics.insert(Metric::of_phase(time.phase, true).name(), Some(ms(time.length())));
        }
    }
}

/// Adds the timings of failover `i`, counting from 0. For the first failover, also adds the phase
/// durations.
pub fn moments(metrics: &mut Metrics, failover: &Failover, i: usize) {
    for (name, t) in failover.times.moments() {
        let first = Metric::parse(name);
        let metric = if i == 0 { first } else { Metric::Later(i as u32 + 1, Box::new(first)) };
        metrics.insert(metric.name(), t.map(|t| failover.since(t) as f64 / 1000.0));
    }
    if i > 0 {
        return;
    }
    metrics.insert(
        Metric::AnnouncedDelay.name(),
        failover.times.announced_delay_ms.map(|ms| ms as f64),
    );
    add_phases(metrics, &failover.phases);
}

fn add_phases(metrics: &mut Metrics, phases: &[Phase]) {
    for (name, length) in explain::lengths(phases) {
        metrics.insert(Metric::Phase(name.into()).name(), Some(ms(length)));
    }
}

/// Returns how long a failover that has no winner yet has taken at least, in ms. `None` unless one
/// is due.
fn failover_lower_bound(w: &World, state: Recovery) -> Option<f64> {
    if !matches!(state, Recovery::MastersDown(_)) {
        return None;
    }
    // A failover may also be measured from a delay, for which the trace has no event.
    let delays = w.step_times().filter(|(_, step)| matches!(step.action, Action::Slow { .. }));
    let last_fault = delays.map(|(at, _)| at).chain(last_trouble(w)).max()?;
    Some(ms(w.now().since(last_fault)))
}

fn last_trouble(w: &World) -> Option<SimTime> {
    w.trace.events.iter().rfind(|event| event.fact.is_trouble()).map(|event| event.at)
}
