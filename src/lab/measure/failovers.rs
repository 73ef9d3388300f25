//! Measures the failovers of a run. Times that could change if the run went on are left out.

use std::collections::BTreeMap;

use super::{Metrics, ms};
use crate::metric::Metric;
use analysis::sentinel::Attempt;
use analysis::{ExplainedPhase, Failover, FailoverRecord, Failovers, Recap, TracedRun};
use engine::base::SimTime;
use engine::check::recovery::Recovery;
use engine::service::{Availability, Reason, Span};
use engine::trace::phase::{self, Milestones};
use engine::world::World;
use engine::world::plan::Action;

pub(super) fn add_failover_times(
    metrics: &mut Metrics,
    w: &World,
    all: &Failovers,
    state: Recovery,
    availability: &Availability,
) {
    if w.plan.has_sentinels() {
        add_sentinel_failovers(metrics, w, all, state);
    } else if w.is_cluster() {
        add_cluster_failovers(metrics, w, all, state, availability);
    }
}

fn add_cluster_failovers(
    metrics: &mut Metrics,
    w: &World,
    all: &Failovers,
    state: Recovery,
    availability: &Availability,
) {
    let mut records = all.notable();
    records.retain(|record| record.is_won() || record.is_failed());
    let last_trouble = all.last_trouble;
    let is_only_one = records.len() == 1 && state == Recovery::MastersDown(1);
    for (index, &record) in records.iter().enumerate() {
        let recap = Recap::of(record, TracedRun::of(w));
        let Some(failover) = &Failover::of(record, &recap) else { continue };
        let refusal = refusal_of_winner(failover, availability);
        // What follows the next fault is not part of this failover.
        let is_over = state == Recovery::Complete
            || failover.milestones.promoted.is_some_and(|won| last_trouble > Some(won));
        let finality = if is_over {
            Finality::Over
        } else if is_only_one {
            Finality::OpenAlone
        } else {
            Finality::Open
        };
        ClusterFailover { w, record, failover, index, refusal, finality }.add_times(metrics);
        for mechanism in &failover.mechanisms {
            metrics.insert(Metric::Mechanism(mechanism.name().into()).name(), Some(1.0));
        }
    }
    if all.counts().won == 0
        && let Some(bound) = failover_lower_bound(w, all, state)
    {
        metrics.insert(Metric::FailoverAtLeast.name(), Some(bound));
        metrics.insert(Metric::SlotsServed.name(), None);
        metrics.insert(Metric::Won.name(), None);
    }
}

/// Which times of a failover can still change.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Finality {
    Over,
    /// It goes on, and no other master is waiting to be replaced, which could change the order of
    /// the failovers.
    OpenAlone,
    Open,
}

/// One of a cluster's failovers at the end of a run.
struct ClusterFailover<'a> {
    w: &'a World,
    record: &'a FailoverRecord,
    failover: &'a Failover,
    /// Its position among all, counting from 0.
    index: usize,
    /// The time in which the winner refused writes. It only serves its slots afterwards.
    refusal: Option<Span>,
    finality: Finality,
}

impl ClusterFailover<'_> {
    fn add_times(&self, metrics: &mut Metrics) {
        let failover = self.failover;
        let times = times_of(failover, self.index);
        for (metric, &time) in &times {
            metrics.insert(name_in_failover(metric, self.index), self.final_time(metric, time));
        }
        let is_first_won = self.index == 0 && failover.winner.is_some();
        if is_first_won && Metric::SlotsServed.get(metrics).is_none() {
            let refused = self.refusal.map(|span| ms(span.to.since(failover.injected_at)));
            let bound = refused.or(times[&Metric::SlotsServed]).or(times[&Metric::Won]);
            metrics.insert(Metric::FailoverAtLeast.name(), bound);
        }
    }

    /// Returns the value to store for a metric whose time so far is `measured`.
    fn final_time(&self, metric: &Metric, measured: Option<f64>) -> Option<f64> {
        match self.refusal {
            Some(refusal) if *metric == Metric::SlotsServed => {
                until_end_of(refusal, self.failover.injected_at)
            }
            Some(refusal) if metric.phase() == Some(phase::Phase::FirstWrite) => {
                until_end_of(refusal, self.failover.milestones.promoted?)
            }
            _ if self.is_final(metric) => measured,
            _ => None,
        }
    }

    /// Returns whether a time would stay the same if the run went on.
    fn is_final(&self, time: &Metric) -> bool {
        use phase::Phase::{Agreement, FirstWrite, Propagation, Silence};
        if self.finality == Finality::Over {
            return true;
        }
        if self.failover.winner.is_none() {
            let is_detection = matches!(time, Metric::PfailFirst | Metric::FailFirst)
                || matches!(time.phase(), Some(Silence | Agreement));
            return self.finality == Finality::OpenAlone && is_detection;
        }
        let waits_for_last_node = matches!(
            time,
            Metric::PfailLast | Metric::FailLast | Metric::ViewsConverged | Metric::StateOkLast
        );
        if waits_for_last_node || time.phase() == Some(Propagation) {
            return false;
        }
        // Until a client has written, these end when the winner was ready.
        let waits_for_write = *time == Metric::SlotsServed || time.phase() == Some(FirstWrite);
        !waits_for_write || self.has_served()
    }

    /// Returns whether the winner has accepted a write or, without clients, is ready to.
    fn has_served(&self) -> bool {
        let is_ready = self.record.cluster().is_some_and(|details| details.is_served_by_state);
        self.record.first_write.is_some() || is_ready && self.w.plan.clients.is_empty()
    }
}

/// Returns the time in which a failover's winner refused writes, although it had taken over.
fn refusal_of_winner(failover: &Failover, availability: &Availability) -> Option<Span> {
    let ready = failover.milestones.writable?;
    for (cause, span) in availability.outages.iter().flat_map(|outage| &outage.causes) {
        let is_refusing = matches!(cause.reason, Reason::Refuses(_));
        let is_current = span.from <= ready && (ready < span.to || !span.is_over);
        if Some(cause.master) == failover.winner && is_refusing && is_current {
            return Some(*span);
        }
    }
    None
}

/// Returns the ms from `start` to the end of a span. `None` if it has not ended.
fn until_end_of(span: Span, start: SimTime) -> Option<f64> {
    span.is_over.then(|| ms(span.to.since(start)))
}

/// Adds the metrics of the sentinels' first successful failover.
fn add_sentinel_failovers(metrics: &mut Metrics, w: &World, all: &Failovers, state: Recovery) {
    if let Some(record) = all.won().first()
        && let Some(first) = Attempt::winning(record, TracedRun::of(w))
    {
        let time = record.milestones.promoted.map(|at| at.since(record.began()));
        metrics.insert(Metric::NewMaster.name(), time.map(ms));
        metrics
            .extend(phase_lengths(&first.phases, true).map(|(metric, time)| (metric.name(), time)));
        if !w.plan.clients.is_empty() {
            add_first_write(metrics, &record.milestones, state);
        }
        if state != Recovery::Complete {
            // These phases end when the last sentinel and the first client have followed.
            metrics.remove(&Metric::of_phase(phase::Phase::Propagation, true).name());
            metrics.remove(&Metric::of_phase(phase::Phase::FirstWrite, false).name());
        }
    } else if let Some(bound) = failover_lower_bound(w, all, state) {
        metrics.insert(Metric::FailoverAtLeast.name(), Some(bound));
        metrics.insert(Metric::NewMaster.name(), None);
    }
}

/// Adds the time until the first write after a promotion by sentinels, and its last phase.
fn add_first_write(metrics: &mut Metrics, milestones: &Milestones, state: Recovery) {
    let is_waiting = matches!(state, Recovery::ClientsWaiting | Recovery::Refusing);
    let is_pending = milestones.writable.is_none() && is_waiting;
    let outage = if is_pending { None } else { milestones.outage() };
    metrics.insert(Metric::FirstWrite.name(), outage.map(ms));
    for time in milestones.phases() {
        if time.phase == phase::Phase::FirstWrite {
            metrics.insert(Metric::of_phase(time.phase, true).name(), Some(ms(time.length())));
        }
    }
}

/// Adds the timings of failover `i`, counting from 0. For the first failover, also adds the phase
/// durations.
pub fn moments(metrics: &mut Metrics, failover: &Failover, i: usize) {
    for (metric, time) in times_of(failover, i) {
        metrics.insert(name_in_failover(&metric, i), time);
    }
}

/// Returns the timings of failover `i` in ms, whether they are final or not.
fn times_of(failover: &Failover, i: usize) -> BTreeMap<Metric, Option<f64>> {
    let mut times = BTreeMap::new();
    for (name, at) in failover.milestones.named() {
        times.insert(Metric::parse(name), at.map(|at| failover.since(at) as f64 / 1000.0));
    }
    if i == 0 {
        times.insert(Metric::AnnouncedDelay, failover.announced_delay_ms.map(|ms| ms as f64));
        times.extend(phase_lengths(&failover.phases, false));
    }
    times
}

fn name_in_failover(metric: &Metric, i: usize) -> String {
    if i == 0 {
        metric.name()
    } else {
        Metric::Later(i as u32 + 1, Box::new(metric.clone())).name()
    }
}

fn phase_lengths(
    phases: &[ExplainedPhase],
    by_sentinels: bool,
) -> impl Iterator<Item = (Metric, Option<f64>)> {
    phases.iter().map(move |it| (Metric::Phase(it.key(by_sentinels).into()), Some(ms(it.length()))))
}

/// Returns how long a failover that has no winner yet has taken at least, in ms. `None` unless one
/// is due.
fn failover_lower_bound(w: &World, all: &Failovers, state: Recovery) -> Option<f64> {
    if !matches!(state, Recovery::MastersDown(_)) {
        return None;
    }
    // A failover may also be measured from a delay, for which the trace has no event.
    let delays = w.step_times().filter(|(_, step)| matches!(step.action, Action::Slow { .. }));
    let last_fault = delays.map(|(at, _)| at).chain(all.last_trouble).max()?;
    Some(ms(w.now().since(last_fault)))
}
