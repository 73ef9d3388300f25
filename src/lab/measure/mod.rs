//! Measures one run of a scenario. `lab/metric/definitions.rs` says what each metric means.

mod failovers;
mod operations;
mod protection;

use std::collections::BTreeMap;

use super::metric::{self, Metric, Unsettled};
use analysis::{Account, Experience, overload};
use engine::base::Dur;
use engine::check::ledger::ClientWrites;
use engine::check::recovery::{Recovery, are_writes_unconfirmed, recovery};
use engine::check::{self, Writes, ledger};
use engine::service::{Span, syncs::SyncCause};
use engine::world::World;
use engine::world::plan::Plan;
use failovers::add_failover_times;
pub use failovers::moments;
use operations::add_operation_metrics;
pub(super) use protection::add_protection;
pub use support::{Metrics, round1};

/// Computes the metrics of a finished run.
pub fn measure(outcome: &check::Outcome) -> Metrics {
    let w = &outcome.world;
    let state = recovery(w);
    let mut metrics = Metrics::new();
    metrics.insert(Metric::Recovered.name(), Some(f64::from(state == Recovery::Complete)));
    let account = Account::of_run(outcome);
    add_failover_times(&mut metrics, w, &account.failovers, state, &account.availability);
    let failovers = account.failovers.counts();
    add_service_metrics(&mut metrics, w, state, &account);
    add_count(&mut metrics, Metric::Failovers, failovers.won as u64);
    add_count(&mut metrics, Metric::FailedFailovers, failovers.failed as u64);
    add_write_metrics(&mut metrics, &account.writes);
    add_data_metrics(&mut metrics, w, &account.writes);
    add_count(&mut metrics, Metric::Events, w.dispatched());
    add_bus_metrics(&mut metrics, w);
    add_client_metrics(&mut metrics, w, &account.writes);
    if w.formed_at.is_some() {
        let experience = Experience::of(w, &account);
        add_request_metrics(&mut metrics, &experience);
        add_operation_metrics(&mut metrics, outcome, &account.operations);
        if overload(w).is_some() {
            add_count(&mut metrics, Metric::Overloaded, 1);
        }
        add_replication_metrics(&mut metrics, &experience);
    }
    add_check_metrics(&mut metrics, outcome);
    metrics
}

fn add_write_metrics(metrics: &mut Metrics, writes: &Writes) {
    if writes.is_measured() {
        add_count(metrics, Metric::Lost, writes.lost());
    }
    for (cause, count) in writes.lost_by_cause() {
        add_count(metrics, Metric::LostBy(cause.name().into()), count);
    }
    let total = writes.total();
    if total.sent > 0 {
        add_count(metrics, Metric::WritesSent, total.sent);
        add_count(metrics, Metric::WritesAcked, total.acked);
        add_count(metrics, Metric::WritesKept, total.kept);
        add_count(metrics, Metric::WritesRefused, total.refused);
        add_count(metrics, Metric::WritesUnknown, total.unknown);
        add_count(metrics, Metric::StaleReads, total.stale_reads);
    }
}

fn add_data_metrics(metrics: &mut Metrics, w: &World, writes: &Writes) {
    if ledger::watches_data(&w.plan) {
        let wiped = writes.lost_data.iter().filter(|lost| lost.is_wiped).count();
        add_count(metrics, Metric::KeysLost, writes.lost_keys());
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

/// Adds the metrics of outages and of stuck clients.
fn add_service_metrics(metrics: &mut Metrics, w: &World, state: Recovery, account: &Account) {
    let Account { availability, service, stuck, .. } = account;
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
    if is_served && w.plan.has_sentinels() && service.is_unannounced {
        add_count(metrics, Metric::NoNewClients, 1);
    }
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
        let share = experience.of_apps.failed() as f64 / experience.requests() as f64;
        metrics.insert(Metric::FailedShare.name(), Some(share));
        add_count(metrics, Metric::FailedRequests, experience.of_apps.failed());
    }
    if let Some(max) = experience.latencies.max() {
        metrics.insert(Metric::LatencyMedian.name(), experience.latencies.percentile(50).map(ms));
        metrics.insert(Metric::LatencyP99.name(), experience.latencies.percentile(99).map(ms));
        metrics.insert(Metric::LatencyMax.name(), Some(ms(max)));
    }
    if experience.of_apps.reads > 0 {
        let oldest = experience.stale_ages.max().unwrap_or_default();
        metrics.insert(Metric::StaleAge.name(), Some(ms(oldest)));
    }
}

fn add_replication_metrics(metrics: &mut Metrics, experience: &Experience) {
    let syncs = experience.syncs;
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
fn add_client_metrics(metrics: &mut Metrics, w: &World, writes: &Writes) {
    let Some(formed) = w.formed_at else { return };
    let whole_run = Span { from: formed, to: w.now(), is_over: false };
    for (group, names) in client_groups(&w.plan) {
        let is_own = |client: &ClientWrites| names.contains(&w.names.host_name(client.host));
        let ledger = writes.sum(is_own);
        if ledger.sent == 0 {
            continue;
        }
        let own = writes.clients.iter().filter(|client| is_own(client));
        let gaps = own.map(|client| client.longest_gap.unwrap_or(whole_run));
        let gap = gaps.max_by_key(|gap| gap.length()).unwrap_or(whole_run);
        add_count(metrics, Metric::LostOf(group.into()), ledger.lost);
        let is_final = gap.is_over && metric::has_recovered(metrics);
        metrics.insert(Metric::GapOf(group.into()).name(), is_final.then(|| ms(gap.length())));
        if !is_final {
            metrics.insert(Metric::GapAtLeast(group.into()).name(), Some(ms(gap.length())));
        }
    }
}

fn ms(time: Dur) -> f64 {
    time.0 as f64 / 1000.0
}
