//! Measures one run of a scenario. `lab/metric/definitions.rs` says what each metric means.

mod failovers;
mod operations;
mod protection;

use std::collections::BTreeMap;

use super::metric::{self, Metric, Unsettled};
use crate::analysis::explain::experience::{Experience, overload};
use crate::analysis::explain::summary::Summary;
pub use crate::support::metrics::{Metrics, round1};
use engine::base::Dur;
use engine::check::recovery::{Recovery, are_writes_unconfirmed, recovery};
use engine::check::{self, ledger};
use engine::service::syncs::SyncCause;
use engine::service::{Availability, Service};
use engine::trace::HostId;
use engine::world::World;
use engine::world::plan::Plan;
pub use failovers::moments;
use failovers::{FailoverCounts, add_cluster_failovers, add_sentinel_failovers};
use operations::add_operation_metrics;
pub(super) use protection::add_protection;

/// Computes the metrics of a finished run.
pub fn measure(outcome: &check::Outcome) -> Metrics {
    let w = &outcome.world;
    let state = recovery(w);
    let mut metrics = Metrics::new();
    metrics.insert(Metric::Recovered.name(), Some(f64::from(state == Recovery::Complete)));
    let (failovers, availability) = if w.plan.has_sentinels() {
        (add_sentinel_failovers(&mut metrics, w, state), Availability::of(w))
    } else if w.is_cluster() {
        let availability = Availability::of(w);
        (add_cluster_failovers(&mut metrics, w, state, &availability), availability)
    } else {
        // Only commands promote a replica here.
        let summary = Summary::of(w);
        (FailoverCounts { won: summary.failovers.len(), failed: 0 }, summary.availability)
    };
    add_service_metrics(&mut metrics, w, state, &availability);
    add_count(&mut metrics, Metric::Failovers, failovers.won as u64);
    add_count(&mut metrics, Metric::FailedFailovers, failovers.failed as u64);
    add_write_metrics(&mut metrics, outcome);
    add_data_metrics(&mut metrics, outcome);
    add_count(&mut metrics, Metric::Events, w.dispatched());
    add_bus_metrics(&mut metrics, w);
    add_client_metrics(&mut metrics, outcome);
    if w.formed_at.is_some() {
        let experience = Experience::of(w);
        add_request_metrics(&mut metrics, &experience);
        add_operation_metrics(&mut metrics, outcome, &experience.operations);
        if overload(w).is_some() {
            add_count(&mut metrics, Metric::Overloaded, 1);
        }
        add_replication_metrics(&mut metrics, &experience);
    }
    add_check_metrics(&mut metrics, outcome);
    metrics
}

fn add_write_metrics(metrics: &mut Metrics, outcome: &check::Outcome) {
    let writes = check::ledger(&outcome.world, &outcome.book, None);
    if writes.sent == 0 {
        return;
    }
    add_count(metrics, Metric::WritesSent, writes.sent);
    add_count(metrics, Metric::WritesAcked, writes.acked);
    add_count(metrics, Metric::WritesKept, writes.kept);
    add_count(metrics, Metric::Lost, writes.lost);
    add_count(metrics, Metric::WritesRefused, writes.refused);
    add_count(metrics, Metric::WritesUnknown, writes.unknown);
    add_count(metrics, Metric::StaleReads, writes.stale_reads);
    for (cause, count) in &writes.lost_by_cause {
        add_count(metrics, Metric::LostBy(cause.name().into()), *count);
    }
}

fn add_data_metrics(metrics: &mut Metrics, outcome: &check::Outcome) {
    if ledger::watches_data(&outcome.world.plan) {
        let losses = outcome.book.lost_data(&outcome.world);
        let wiped = losses.iter().filter(|lost| lost.is_wiped).count();
        add_count(metrics, Metric::KeysLost, losses.iter().map(|lost| lost.keys).sum());
        add_count(metrics, Metric::MastersWiped, wiped as u64);
    }
}

fn add_bus_metrics(metrics: &mut Metrics, w: &World) {
    let seconds = w.now().since(w.net.counted_from).0 as f64 / 1e6;
    if seconds > 0.0 {
        let rate = |n: u64| Some(round1(n as f64 / seconds));
        metrics.insert(Metric::BusBytes.name(), rate(w.net.bus_bytes.iter().sum()));
        metrics.insert(Metric::BusMessages.name(), rate(w.net.bus_messages.iter().sum()));
    }
}

/// Adds the results of expectations and invariants.
fn add_check_metrics(metrics: &mut Metrics, outcome: &check::Outcome) {
    for verdict in &outcome.verdicts {
        // The same expectation can be checked at several times.
        let held = metrics.entry(Metric::Held(verdict.text.clone()).name()).or_insert(Some(1.0));
        if !verdict.ok {
            *held = Some(0.0);
        }
    }
    for finding in outcome.invariants.iter().filter(|finding| !finding.is_ok()) {
        let new = if finding.is_expected { Metric::NotViolated } else { Metric::Violated };
        metrics.insert(new(finding.invariant.name.into()).name(), Some(1.0));
    }
}

/// Adds the metrics that come from the account of the service.
fn add_service_metrics(
    metrics: &mut Metrics,
    w: &World,
    state: Recovery,
    availability: &Availability,
) {
    if w.formed_at.is_none() {
        metrics.extend(
            [Metric::Outage, Metric::Downtime, Metric::Outages, Metric::TwoMasters]
                .map(|metric| (metric.name(), None)),
        );
        return;
    }
    let is_served = availability.open_outage().is_none();
    let longest = availability.longest_outage().map_or(Dur::ZERO, |outage| outage.span.length());
    add_time(metrics, Metric::Outage, longest, is_served);
    add_time(metrics, Metric::Downtime, availability.downtime(), is_served);
    metrics.insert(Metric::Outages.name(), Some(availability.outages.len() as f64));
    let has_one_master = availability.two_masters.last().is_none_or(|time| time.span.is_over);
    add_time(metrics, Metric::TwoMasters, availability.time_with_two_masters(), has_one_master);
    if is_served && let Some(unsettled) = Unsettled::of(state) {
        metrics.insert(Metric::from(unsettled).name(), Some(1.0));
    }
    if is_served && are_writes_unconfirmed(w) {
        add_count(metrics, Metric::Unconfirmed, 1);
    }
    if is_served && w.plan.has_sentinels() && Service::of(w).is_unannounced {
        add_count(metrics, Metric::NoNewClients, 1);
    }
    let stuck = availability.stuck_clients(w);
    if stuck.is_empty() {
        return;
    }
    for (group, names) in client_groups(&w.plan) {
        if stuck.iter().any(|stuck| names.contains(&w.names.host_name(stuck.client))) {
            metrics.insert(Metric::Stuck(group.into()).name(), Some(1.0));
        }
    }
}

fn add_request_metrics(metrics: &mut Metrics, experience: &Experience) {
    if experience.requests() > 0 {
        let share = experience.total.failed as f64 / experience.requests() as f64;
        metrics.insert(Metric::FailedShare.name(), Some(share));
        add_count(metrics, Metric::FailedRequests, experience.total.failed);
    }
    if let Some(max) = experience.latencies.max() {
        metrics.insert(Metric::LatencyMedian.name(), experience.latencies.percentile(50).map(ms));
        metrics.insert(Metric::LatencyP99.name(), experience.latencies.percentile(99).map(ms));
        metrics.insert(Metric::LatencyMax.name(), Some(ms(max)));
    }
    if experience.reads > 0 {
        let oldest = experience.stale_ages.max().unwrap_or_default();
        metrics.insert(Metric::StaleAge.name(), Some(ms(oldest)));
    }
}

fn add_replication_metrics(metrics: &mut Metrics, experience: &Experience) {
    let syncs = &experience.syncs;
    let is_in_sync = syncs.gaps.iter().all(|(_, gap)| gap.is_over);
    add_time(metrics, Metric::TimeToSync, syncs.longest_gap(), is_in_sync);
    metrics.insert(Metric::TimeToFullSync.name(), Some(ms(syncs.longest_full_gap())));
    add_count(metrics, Metric::FullSyncs, syncs.full());
    add_count(metrics, Metric::PartialSyncs, syncs.count(None));
    add_count(metrics, Metric::BufferOverflows, syncs.overflows);
    for cause in SyncCause::ALL.into_iter().filter(|&cause| syncs.count(Some(cause)) > 0) {
        add_count(metrics, Metric::from(cause), syncs.count(Some(cause)));
    }
    if experience.has_lag_readings {
        add_count(metrics, Metric::LagBytes, experience.total.lag_bytes);
        add_count(metrics, Metric::OutputBuffer, experience.peak_buffer());
        metrics.insert(Metric::Lag.name(), Some(ms(experience.total.lag)));
    }
}

fn add_count(metrics: &mut Metrics, metric: Metric, count: u64) {
    metrics.insert(metric.name(), Some(count as f64));
}

/// Adds a time. One that is not over is stored as a lower bound.
fn add_time(metrics: &mut Metrics, metric: Metric, time: Dur, is_over: bool) {
    metrics.insert(metric.name(), is_over.then(|| ms(time)));
    if !is_over && let Some(bound) = metric.bound() {
        metrics.insert(bound.name(), Some(ms(time)));
    }
}

/// Returns the names under which clients are reported, each with its clients. Those that `count`
/// makes of one `[[client]]` are reported together.
pub(super) fn client_groups(plan: &Plan) -> BTreeMap<&str, Vec<&str>> {
    let specs: BTreeMap<&str, _> =
        plan.clients.iter().map(|client| (client.name.as_str(), &client.spec)).collect();
    let mut groups: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for &name in specs.keys() {
        groups.entry(check::ledger::group_of(name).unwrap_or(name)).or_default().push(name);
    }
    let mut reported = BTreeMap::new();
    for (stem, names) in groups {
        if names.len() > 1 && names.iter().all(|name| specs[name] == specs[names[0]]) {
            reported.insert(stem, names);
        } else {
            reported.extend(names.into_iter().map(|name| (name, vec![name])));
        }
    }
    reported
}

/// Adds the lost writes and the longest gap of each client that writes.
fn add_client_metrics(metrics: &mut Metrics, outcome: &check::Outcome) {
    let w = &outcome.world;
    let Some(formed) = w.formed_at else { return };
    for (group, names) in client_groups(&w.plan) {
        let hosts: Vec<HostId> = names.iter().filter_map(|name| w.host(name)).collect();
        let writes = ledger::ledger_of(w, &outcome.book, &|host| hosts.contains(&host));
        if writes.sent == 0 {
            continue;
        }
        metrics.insert(Metric::LostOf(group.into()).name(), Some(writes.lost as f64));
        let longest_after = |wait: Dur| {
            let gaps = ledger::longest_gaps_after(w, wait).filter(|(host, _)| hosts.contains(host));
            gaps.map(|(_, gap)| gap.unwrap_or((w.now() + wait).since(formed))).max()
        };
        let gap = longest_after(Dur::ZERO);
        // A gap that is not over would be longer a moment later.
        let is_growing = longest_after(Dur::us(10)) != gap;
        if is_growing || !metric::has_recovered(metrics) {
            metrics.insert(Metric::GapOf(group.into()).name(), None);
            metrics.insert(Metric::GapAtLeast(group.into()).name(), gap.map(ms));
        } else {
            metrics.insert(Metric::GapOf(group.into()).name(), gap.map(ms));
        }
    }
}

fn ms(time: Dur) -> f64 {
    time.0 as f64 / 1000.0
}
