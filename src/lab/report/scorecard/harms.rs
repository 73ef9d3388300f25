//! The rows of the scorecard: which metrics are harms, and what each trial has of them.

use std::collections::BTreeSet;

use super::{Amount, Case, Role, Row, SIGNIFICANCE, Side};
use crate::bounds::Value;
use crate::measure::Metrics;
use crate::metric::{self, Metric};
use crate::report::rows::TrialRow;
use engine::rerun::HarmKind;
use engine::rerun::judging::{self, Losses};
use engine::service::syncs::NOTABLE_GAP;

/// More clients share one row.
const MAX_CLIENTS: usize = 6;

/// Returns the metrics that measure harms, the worst first.
pub(super) fn harms(cases: &[Case<'_>], trials: &[&Metrics]) -> Vec<Metric> {
    let has_downtime = trials.iter().all(|trial| metric::has_account(trial));
    let mut metrics = Vec::new();
    for kind in HarmKind::ALL {
        metrics.extend(match kind {
            HarmKind::NoRecovery => [vec![Metric::NoRecovery], stranded(trials)].concat(),
            HarmKind::LostData => vec![Metric::DataWiped, Metric::KeysLost],
            HarmKind::LostWrites => vec![Metric::Lost, Metric::TwoMasters],
            HarmKind::Downtime if has_downtime => vec![Metric::Downtime],
            HarmKind::Downtime => vec![Metric::FirstFailover],
            HarmKind::StuckClient => [vec![Metric::NoNewClients], gaps(cases)].concat(),
            HarmKind::FailedRequests => vec![Metric::FailedRequests, Metric::StaleReads],
            HarmKind::OutOfSync if trials.iter().any(|it| Metric::AnyUnprotected.is_in(it)) => {
                vec![Metric::AnyUnprotected, Metric::TimeToSync]
            }
            HarmKind::OutOfSync => vec![Metric::Unprotected, Metric::TimeToSync],
            HarmKind::Failovers => vec![Metric::NeedlessFailover],
            // The failed requests have the first, and the second is a cost.
            HarmKind::Slots | HarmKind::Latency => Vec::new(),
        });
    }
    metrics
}

/// Returns a metric for each client that is stuck in any trial.
fn stranded(trials: &[&Metrics]) -> Vec<Metric> {
    let stuck = BTreeSet::from_iter(trials.iter().flat_map(|it| metric::family(it, Metric::Stuck)));
    let of_client =
        |it| if let Metric::Stuck(client) = it { Some(Metric::Stranded(client)) } else { None };
    stuck.into_iter().filter_map(of_client).take(MAX_CLIENTS).collect()
}

/// Returns the gap of each client, if all variants have the same few clients. Otherwise one that
/// is stuck everywhere would hide a change in the others.
fn gaps(cases: &[Case<'_>]) -> Vec<Metric> {
    let mut clients = BTreeSet::new();
    for (_, trials) in cases.iter().flat_map(|case| &case.variants) {
        let gaps = trials.iter().flat_map(|trial| metric::family(&trial.metrics, Metric::GapOf));
        clients.insert(BTreeSet::from_iter(gaps));
    }
    clients.retain(|gaps| !gaps.is_empty());
    match clients.pop_first() {
        Some(gaps) if clients.is_empty() && (2..=MAX_CLIENTS).contains(&gaps.len()) => {
            Vec::from_iter(gaps)
        }
        _ => vec![Metric::Gap],
    }
}

/// Returns the metrics that are no harms, but that an experiment can be about.
pub(super) fn figures(trials: &[&Metrics]) -> Vec<Metric> {
    let has = |metric: Metric| trials.iter().any(|trial| metric.is_positive(trial));
    let mut metrics =
        vec![Metric::TwoMasters, Metric::StaleAge, Metric::Failovers, Metric::FailedShare];
    if has(Metric::FullSyncs) {
        metrics.extend([Metric::FullSyncs, Metric::OutputBuffer]);
    }
    // Otherwise these only repeat the downtime.
    if !has(Metric::Outages) && !has(Metric::Failovers) {
        metrics.extend([Metric::Lag, Metric::BusBytes]);
    }
    metrics
}

pub(super) fn row(case: &Case<'_>, metric: &Metric, role: Role) -> Row {
    // A gap in a trial without trouble is only a client's pause between two writes.
    let skips_pauses = matches!(metric, Metric::Gap | Metric::GapOf(_))
        && case.variants.iter().flat_map(|(_, rows)| *rows).any(has_trouble);
    let mut sides = Vec::new();
    for (variant, &(point, rows)) in case.variants.iter().enumerate() {
        let amount = |row: &TrialRow| {
            let mut value = if role == Role::Harm { harm(row, metric) } else { row.value(metric) }?;
            let mut pause = 0.0;
            if skips_pauses && value.exact().is_some() && !has_trouble(row) {
                pause = value.low();
                value = Value::Exact(0.0);
            }
            let never_recovers = metric::never_recovers(&row.metrics);
            let is_final = value.exact().is_some() && metric::has_recovered(&row.metrics);
            let lost_writes = row.value(&Metric::Lost).map_or(0.0, Value::low);
            Some(Amount { trial: row.trial, value, pause, lost_writes, never_recovers, is_final })
        };
        sides.push(Side {
            variant,
            point,
            trials: rows.iter().filter_map(amount).collect(),
            has_run: !rows.is_empty(),
            has_formed: !rows.iter().all(|row| metric::never_forms(&row.metrics)),
        });
    }
    Row {
        metric: metric.clone(),
        role,
        fault: case.fault,
        sides,
        significance: SIGNIFICANCE,
        differs_in_shards: false,
    }
}

/// Returns false for a figure that is not zero even if nothing is wrong, unless something is.
pub(super) fn is_harm_in(case: &Case<'_>, metric: &Metric) -> bool {
    let mut trials = case.variants.iter().flat_map(|(_, rows)| *rows);
    let counts = |kind| judging::counts(kind, case.fault);
    match metric {
        Metric::FailedRequests | Metric::StaleReads => counts(HarmKind::FailedRequests),
        Metric::Lost => !has_only_more_to_lose(case),
        // Otherwise, the client's gap says all.
        Metric::Stranded(_) => {
            let shares = case.variants.iter().map(|(_, rows)| {
                let count =
                    rows.iter().filter(|row| row.value(metric) == Some(Value::Exact(1.0))).count();
                (count, rows.len())
            });
            let shares = Vec::from_iter(shares);
            counts(HarmKind::StuckClient)
                && shares.iter().any(|&(count, _)| count == 0)
                && shares.iter().any(|&(count, all)| 2 * count > all)
        }
        // The row of wiped data says it better.
        Metric::KeysLost => !trials.any(|row| Metric::MastersWiped.is_positive(&row.metrics)),
        // A second master shows that other clients than these would have lost writes.
        Metric::TwoMasters => {
            case.fault.is_none() && !trials.any(|row| Metric::Lost.is_positive(&row.metrics))
        }
        Metric::NeedlessFailover => counts(HarmKind::Failovers),
        Metric::NoNewClients => trials.any(|row| metric.is_positive(&row.metrics)),
        // A client that rarely writes has long gaps.
        Metric::Gap | Metric::GapOf(_) => counts(HarmKind::StuckClient) && trials.any(has_trouble),
        // Every restart needs a short synchronisation.
        Metric::TimeToSync => case.variants.iter().any(|(_, rows)| {
            let times = rows.iter().filter_map(|row| harm(row, metric));
            let long = times.filter(|time| time.low() >= NOTABLE_GAP.as_ms() as f64).count();
            // Among the many restarts of a review, a few are always slow.
            long > if case.fault.is_some() { rows.len() / 2 } else { 0 }
        }),
        _ => true,
    }
}

/// Asks the rule about the variant that loses most writes, and the one that loses fewest.
fn has_only_more_to_lose(case: &Case<'_>) -> bool {
    let [lost, downtime] = [Metric::Lost, Metric::Downtime].map(|it| row(case, &it, Role::Harm));
    let Some((least, most)) = lost.extremes() else { return false };
    let thousandths = |side: &Side| (side.mean() * 1000.0) as u64;
    let losses = |side: &Side| Losses {
        writes: thousandths(side),
        downtime: thousandths(&downtime.sides[side.variant]),
    };
    judging::has_only_more_to_lose(case.fault, losses(most), losses(least))
}

fn has_trouble(row: &TrialRow) -> bool {
    let troubles = [Metric::Outages, Metric::Failovers, Metric::FailedShare, Metric::Lost];
    troubles.iter().any(|trouble| trouble.is_positive(&row.metrics))
        || metric::family(&row.metrics, Metric::Stuck).next().is_some()
        || metric::never_recovers(&row.metrics)
}

/// Returns a trial's value of a metric, or zero if that is no harm in this trial.
fn harm(row: &TrialRow, metric: &Metric) -> Option<Value> {
    match (metric, row.value(metric)) {
        // All else has recovered, so the replica is not waiting for a master.
        (Metric::TimeToSync, Some(open @ Value::AtLeast(_)))
            if metric::has_recovered(&row.metrics) =>
        {
            Some(open)
        }
        // A partial synchronisation only follows an outage, and takes no time of its own.
        (Metric::TimeToSync, Some(_)) if !Metric::FullSyncs.is_positive(&row.metrics) => {
            Some(Value::Exact(0.0))
        }
        (Metric::FirstFailover, None) => Some(Value::Exact(0.0)),
        (_, value) => value,
    }
}
