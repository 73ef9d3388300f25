//! The names of metrics, and what their values say in a trial that has not recovered.

mod definitions;

use super::bounds::Value;
use super::measure::{Metrics, client_groups};
use super::samples::Unit;
use crate::base::{Error, Localized, error, localized, text, tr};
use crate::check::Cause;
use crate::check::invariant::{INVARIANTS, Kind as InvariantKind};
use crate::check::recovery::Recovery;
use crate::check::{self, Wording};
use crate::explain::{Mechanism, Times};
use crate::params::{did_you_mean, nearest};
use crate::redis::tools::clients::ClientSpec;
use crate::scenario::Scenario;
use crate::service::syncs::SyncCause;
use crate::trace::phase::Phase;
use definitions::{METRICS, Needs};
pub(crate) use definitions::{is_internal_timer, is_of_experience, label, meaning, position};

/// The longest outage. Trials of earlier releases lack it.
pub(crate) const OUTAGE: &str = "outage";
pub(crate) const DOWNTIME: &str = "total_downtime";
pub(crate) const OUTAGES: &str = "n_outages";
pub(crate) const TWO_MASTERS: &str = "two_masters";
/// What earlier releases called the outage. It is stored as [`SLOTS_SERVED`], [`FIRST_WRITE`] or
/// [`NEW_MASTER`].
pub(crate) const FIRST_FAILOVER: &str = "first_failover";
/// The longest gap of all clients. It is not stored.
pub(crate) const GAP: &str = "longest_gap";
/// Whether a trial is not [`ok`](super::report::rows::TrialRow::ok). Only reports have it.
pub(crate) const FAILED: &str = "failed";
pub(crate) const LOST: &str = "n_writes_lost";
pub(crate) const FAILOVERS: &str = "n_failovers";
pub(crate) const RECOVERED: &str = "recovered";
pub(crate) const OUTAGE_AT_LEAST: &str = "outage_at_least";
/// A lower bound for the end of the first failover. Earlier releases stored it as
/// [`OUTAGE_AT_LEAST`].
pub(crate) const FAILOVER_AT_LEAST: &str = "failover_at_least";
pub(crate) const SLOTS_SERVED: &str = "slots_served";
pub(crate) const NEW_MASTER: &str = "new_master";
pub(crate) const FIRST_WRITE: &str = "first_write";
pub(crate) const BUS_BYTES: &str = "bytes_bus_per_s";
pub(crate) const STALE_READS: &str = "n_stale_reads";
pub(crate) const STALE_AGE: &str = "stale_age";
pub(crate) const FAILED_SHARE: &str = "share_failed";
pub(crate) const LATENCY_P99: &str = "latency_p99";
pub(crate) const LAG: &str = "lag";
pub(crate) const LAG_BYTES: &str = "bytes_lag";
pub(crate) const FULL_SYNCS: &str = "n_full_syncs";
pub(crate) const TIME_TO_SYNC: &str = "time_to_sync";
pub(crate) const TOOL_TIME: &str = "reshard_time";
/// The other times that are exact unless they have a [`bound_name`].
const OPEN_TIMES: [&str; 2] = [TIME_TO_SYNC, TOOL_TIME];
/// The time in which an availability is measured, in ms.
const MONTH: f64 = 30.0 * 86_400_000.0;
/// The times from the account of the service. Each is exact unless it has a [`bound_name`].
const SERVICE_TIMES: [&str; 3] = [OUTAGE, DOWNTIME, TWO_MASTERS];
const AT_LEAST: &str = "_at_least";

pub(crate) const PHASE: &str = "phase: ";
pub(crate) const MECHANISM: &str = "mechanism: ";
pub(crate) const HELD: &str = "held: ";
pub(crate) const VIOLATED: &str = "violated: ";
pub(crate) const NOT_VIOLATED: &str = "not violated: ";
pub(crate) const LOST_BY: &str = "n_writes_lost: ";
pub(crate) const LOST_OF: &str = "lost_writes: ";
pub(crate) const GAP_OF: &str = "longest_gap: ";
pub(crate) const GAP_AT_LEAST: &str = "longest_gap_at_least: ";
const FULL_SYNCS_BY: &str = "n_full_syncs: ";
/// How often the downtime of a trial fits into an availability such as `99.95%`. It is not stored.
pub(crate) const INCIDENTS: &str = "n_incidents: ";
pub(crate) const STUCK: &str = "stuck: ";
const UNSETTLED: &str = "unsettled: ";

/// Why a trial has not recovered, although writes were served when it ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unsettled {
    Work,
    TwoMasters,
    Servers,
    Clients,
}

impl Unsettled {
    pub(crate) const ALL: [Unsettled; 4] =
        [Unsettled::Work, Unsettled::TwoMasters, Unsettled::Servers, Unsettled::Clients];

    pub(super) fn of(state: Recovery) -> Option<Unsettled> {
        match state {
            Recovery::WorkUnderWay => Some(Unsettled::Work),
            Recovery::TwoMasters => Some(Unsettled::TwoMasters),
            Recovery::MastersDown(_) | Recovery::Refusing | Recovery::Unsettled => {
                Some(Unsettled::Servers)
            }
            Recovery::ClientsWaiting => Some(Unsettled::Clients),
            Recovery::Complete => None,
        }
    }

    pub(crate) fn metric(self) -> String {
        let key = match self {
            Unsettled::Work => "work",
            Unsettled::TwoMasters => "two masters",
            Unsettled::Servers => "servers",
            Unsettled::Clients => "clients",
        };
        format!("{UNSETTLED}{key}")
    }

    /// Returns a clause about the end of a trial.
    pub(crate) fn text(self) -> Localized {
        match self {
            Unsettled::Work => localized("a step was still under way", "还有步骤正在进行"),
            Unsettled::TwoMasters => localized("there were two masters", "存在两个主节点"),
            Unsettled::Servers => {
                localized("the servers did not agree yet", "各服务器尚未达成一致")
            }
            Unsettled::Clients => {
                localized("no client had written to a new master", "还没有客户端写入新的主节点")
            }
        }
    }
}

/// Returns what follows [`PHASE`] in the metrics of all kinds of failovers, in order.
pub(crate) fn phase_keys() -> Vec<&'static str> {
    let mut keys: Vec<_> = Phase::ALL.iter().flat_map(|p| [p.key(false), p.key(true)]).collect();
    keys.dedup();
    keys
}

/// How a metric depends on the end of the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EndDependence {
    /// The time of an event. It is only recorded once it is final.
    Time,
    /// A result of the faults, which is final once the deployment has recovered.
    Count,
    /// A sum or a rate over the whole run, which changes for as long as the run lasts.
    Total,
    /// 1 if something is the case in a trial.
    Flag,
}

impl EndDependence {
    pub(crate) fn of(metric: &str) -> EndDependence {
        let flags = [HELD, VIOLATED, NOT_VIOLATED, MECHANISM, STUCK, UNSETTLED];
        if [RECOVERED, FAILED].contains(&metric)
            || flags.iter().any(|prefix| metric.starts_with(prefix))
        {
            EndDependence::Flag
        } else if [FAILOVERS, OUTAGES, "n_elections_without_winner", LOST].contains(&metric)
            || metric.starts_with(LOST_BY)
            || metric.starts_with(LOST_OF)
            || metric.starts_with(FULL_SYNCS)
            || ["n_partial_syncs", "n_buffer_overflows"].contains(&metric)
        {
            EndDependence::Count
        } else if Unit::of(metric) == Unit::Ms && !is_bound(metric) {
            EndDependence::Time
        } else {
            EndDependence::Total
        }
    }
}

/// Returns whether a metric only holds the lower bound of another one.
pub(crate) fn is_bound(metric: &str) -> bool {
    metric.strip_suffix(AT_LEAST).is_some_and(has_own_bound)
        || metric == FAILOVER_AT_LEAST
        || metric.starts_with(GAP_AT_LEAST)
}

/// Returns whether a metric is a time from the account of the service, which is 0 if its event does
/// not occur.
pub(crate) fn is_service_time(metric: &str) -> bool {
    SERVICE_TIMES.contains(&metric)
}

/// Returns whether a trial says itself if this time is exact, whether it has recovered or not.
pub(crate) fn has_own_bound(metric: &str) -> bool {
    is_service_time(metric) || OPEN_TIMES.contains(&metric)
}

/// Returns the time without writes that the availability of an [`INCIDENTS`] metric allows in a
/// month, in ms.
pub(crate) fn allowed_downtime(metric: &str) -> Option<f64> {
    let percent: f64 = metric.strip_prefix(INCIDENTS)?.strip_suffix('%')?.trim().parse().ok()?;
    (0.0..100.0).contains(&percent).then(|| (MONTH * (100.0 - percent) / 100.0).round())
}

/// Returns the metric that holds the lower bound of a time that [has one](has_own_bound).
pub(super) fn bound_name(metric: &str) -> String {
    format!("{metric}{AT_LEAST}")
}

/// Returns whether the metric is the lag of replicas, in time or in bytes.
pub(crate) fn is_lag(metric: &str) -> bool {
    [LAG, LAG_BYTES].contains(&metric)
}

/// Returns false for a trial of an earlier release, which only measured failovers.
pub(crate) fn has_account(metrics: &Metrics) -> bool {
    metrics.contains_key(OUTAGE)
}

/// Returns whether only trials that [have the account](has_account) can have a metric.
pub(crate) fn needs_account(metric: &str) -> bool {
    let is_new_bound = metric.ends_with(AT_LEAST) && is_bound(metric) && metric != OUTAGE_AT_LEAST;
    is_service_time(metric)
        || is_new_bound
        || metric == OUTAGES
        || metric.starts_with(STUCK)
        || metric.starts_with(UNSETTLED)
}

/// Returns whether trials without the account may have another value for the same run.
pub(crate) fn is_corrected_by_account(metric: &str) -> bool {
    [RECOVERED, OUTAGE_AT_LEAST, FAILOVERS, SLOTS_SERVED].contains(&without_number(metric))
        || phase_of(metric) == Some(Phase::FirstWrite)
}

/// Returns whether a trial ended during an outage.
pub(crate) fn is_down_at_end(metrics: &Metrics) -> bool {
    has_account(metrics) && metrics.contains_key(OUTAGE_AT_LEAST)
}

/// Returns whether a trial ended with writes served, but before all had settled.
pub(crate) fn is_only_unsettled(metrics: &Metrics) -> bool {
    metrics.keys().any(|name| name.starts_with(UNSETTLED))
}

/// Returns whether a trial had a failover, or an outage that ended without one.
pub(crate) fn has_failover_or_ended_outage(metrics: &Metrics) -> bool {
    get(metrics, FAILOVERS) > Some(0.0) || get(metrics, OUTAGE) > Some(0.0)
}

/// Returns whether the first failover accounts for the longest outage, to within a tenth.
pub(crate) fn is_outage_first_failover(metrics: &Metrics) -> bool {
    let promotion = get(metrics, NEW_MASTER).or(get(metrics, "won"));
    let (Some(outage), Some(promotion)) = (get(metrics, OUTAGE), promotion) else { return false };
    (outage - promotion).abs() <= outage / 10.0
}

/// Returns whether trials of earlier releases lack a metric: those of requests, of replication, of
/// single clients, and of the first write after a promotion by sentinels.
pub(crate) fn is_missing_in_old_releases(metric: &str) -> bool {
    is_of_experience(metric)
        || [LOST_OF, GAP_OF, GAP_AT_LEAST].iter().any(|prefix| metric.starts_with(prefix))
        || metric == FIRST_WRITE
        || metric.strip_prefix(PHASE) == Some(Phase::FirstWrite.key(true))
}

/// Returns the name under which a trial stores a metric.
fn stored_name<'a>(metrics: &Metrics, name: &'a str) -> &'a str {
    match name {
        FIRST_FAILOVER if metrics.contains_key(FIRST_WRITE) => FIRST_WRITE,
        FIRST_FAILOVER if metrics.contains_key(NEW_MASTER) => NEW_MASTER,
        FIRST_FAILOVER => SLOTS_SERVED,
        _ => name,
    }
}

pub(crate) fn get(metrics: &Metrics, name: &str) -> Option<f64> {
    metrics.get(stored_name(metrics, name)).copied().flatten()
}

/// Returns false if the trial ended before the deployment had recovered.
pub(crate) fn has_recovered(metrics: &Metrics) -> bool {
    get(metrics, RECOVERED) != Some(0.0)
}

/// Returns what a trial says about a metric. `None` if the measured event does not occur in it.
pub(crate) fn value(metrics: &Metrics, name: &str) -> Option<Value> {
    if name == GAP {
        let gaps = metrics.keys().filter(|name| name.starts_with(GAP_OF));
        return gaps.filter_map(|name| gap(metrics, name)).reduce(Value::max);
    }
    if name.starts_with(GAP_OF) {
        return gap(metrics, name);
    }
    if let Some(allowed) = allowed_downtime(name) {
        // An outage that does not end leaves room for none.
        let downtime = value(metrics, DOWNTIME)?.exact().unwrap_or(f64::INFINITY);
        return (downtime > 0.0).then(|| Value::Exact((allowed / downtime).floor()));
    }
    if has_own_bound(name) {
        let bound = || Value::AtLeast(get(metrics, &bound_name(name)).unwrap_or(0.0));
        return Some(metrics.get(name)?.map_or_else(bound, Value::Exact));
    }
    let name = stored_name(metrics, name);
    let mut measured = get(metrics, name);
    let is_part = |prefix: &str, sum: &str| name.starts_with(prefix) && metrics.contains_key(sum);
    if is_part(LOST_BY, LOST) || is_part(FULL_SYNCS_BY, FULL_SYNCS) {
        measured = measured.or(Some(0.0));
    }
    // A failover without a winner is a bound for its election, too.
    let is_bounded =
        [SLOTS_SERVED, NEW_MASTER, "won"].contains(&name) && metrics.contains_key(name);
    let failover_bound = if has_account(metrics) { FAILOVER_AT_LEAST } else { OUTAGE_AT_LEAST };
    let bound = match name {
        FIRST_WRITE => get(metrics, NEW_MASTER).or(get(metrics, failover_bound)),
        _ if is_bounded => get(metrics, failover_bound),
        _ => None,
    };
    let is_open = !has_recovered(metrics);
    // An election may still get a winner, and a lost write another cause.
    let may_shrink = name == "n_elections_without_winner" || name.starts_with(LOST_BY);
    match (EndDependence::of(name), measured) {
        (EndDependence::Time, None) if is_open || bound.is_some() => {
            Some(Value::AtLeast(bound.unwrap_or(0.0)))
        }
        (EndDependence::Count, Some(_)) if is_open && may_shrink => Some(Value::AtLeast(0.0)),
        (EndDependence::Count, Some(count)) if is_open => Some(Value::AtLeast(count)),
        _ => measured.map(Value::Exact),
    }
}

fn gap(metrics: &Metrics, name: &str) -> Option<Value> {
    let bound = || get(metrics, &name.replacen(GAP_OF, GAP_AT_LEAST, 1));
    get(metrics, name).map(Value::Exact).or_else(|| bound().map(Value::AtLeast))
}

/// Returns the metric that counts the full synchronisations with this cause.
pub(crate) fn full_syncs_by(cause: SyncCause) -> String {
    let key = match cause {
        SyncCause::NoHistory => "no history",
        SyncCause::OtherHistory => "other history",
        SyncCause::Backlog => "backlog",
        SyncCause::OutputBuffer => "output buffer",
        SyncCause::Timeout => "timeout",
        SyncCause::Interrupted => "interrupted",
        SyncCause::Unknown => "unknown",
    };
    format!("{FULL_SYNCS_BY}{key}")
}

/// Returns the phase that a metric measures.
pub(crate) fn phase_of(metric: &str) -> Option<Phase> {
    let key = metric.strip_prefix(PHASE)?;
    Phase::with_key(key, false).or(Phase::with_key(key, true))
}

/// Returns the metric that a name on the command line means.
pub(crate) fn canonical(name: &str, has_sentinels: bool) -> String {
    match (name, phase_of(name)) {
        ("downtime", _) => OUTAGE.into(),
        ("lost_writes", _) => LOST.into(),
        ("failovers", _) => FAILOVERS.into(),
        _ if allowed_downtime(&format!("{INCIDENTS}{name}")).is_some() => {
            format!("{INCIDENTS}{name}")
        }
        (_, Some(phase)) if phase != Phase::FirstWrite => {
            format!("{PHASE}{}", phase.key(has_sentinels))
        }
        _ => name.into(),
    }
}

/// Returns the name that people are shown for a stored metric. [`canonical`] accepts it.
pub(crate) fn display_name(metric: &str) -> String {
    match phase_of(metric) {
        // With sentinels, two metrics measure the first write.
        Some(phase) if phase != Phase::FirstWrite => format!("{PHASE}{}", phase.name().en),
        _ => metric.into(),
    }
}

/// Checks that a trial of at least one of the scenarios can have a metric with this name.
///
/// # Errors
/// If none can. The message suggests a name, or lists the valid ones.
pub(crate) fn check(name: &str, scenarios: &[Scenario]) -> Result<(), Error> {
    if allowed_downtime(name).is_some() {
        return Ok(());
    }
    if name.trim_end_matches('%').parse::<f64>().is_ok() {
        return Err(error!(
            "`{name}` is not an availability target",
            "`{name}` 不是有效的可用性目标"
        )
        .with_help(text!(
            "write a share below 100%, such as `99.95%`",
            "请写一个小于 100% 的比例，例如 `99.95%`"
        )));
    }
    let mut known: Vec<String> = Vec::new();
    for scenario in scenarios {
        let names = possible_metrics(scenario);
        if names.iter().any(|known| known == without_number(name)) {
            return Ok(());
        }
        if known.is_empty() {
            known = names;
        }
    }
    Err(unknown_metric_error(name, &known))
}

/// Returns the error for a name that is none of the `known` metrics.
pub(crate) fn unknown_metric_error(name: &str, known: &[String]) -> Error {
    let mut known: Vec<String> =
        known.iter().filter(|m| !is_bound(m)).map(|m| display_name(m)).collect();
    known.sort_by_key(|metric| position(metric));
    let has = |metric: &str| known.iter().any(|known| known == metric);
    let needs = definitions::find(name).map(|metric| metric.needs);
    let meant = Some(display_name(name)).filter(|meant| has(meant));
    let meant = meant.as_deref().or_else(|| nearest(name, known.iter().map(String::as_str)));
    let help = if needs == Some(Needs::Clients) && !has(LOST) {
        tr!("it needs a [[client]] that writes", "它需要一个会写入的 [[client]]")
    } else if needs == Some(Needs::Apps) && !has(FAILED_SHARE) {
        tr!(
            "it needs a [[client]] with `kind = \"app\"`",
            "它需要一个 `kind = \"app\"` 的 [[client]]"
        )
    } else if let Some(meant) = meant {
        did_you_mean(meant)
    } else {
        let mut listed: Vec<String> = Vec::new();
        for metric in &known {
            let name = definitions::find(metric).map_or(metric.as_str(), |known| known.name);
            listed.push(format!("`{name}`"));
        }
        listed.dedup();
        tr!("the metrics are {}", "可用的指标有 {}", listed.join(&tr!(", ", "、")))
    };
    error!("this scenario has no metric `{name}`", "这个场景没有指标 `{name}`").with_help(help)
}

/// Turns `#2 won`, a time of a later failover, into `won`. Returns other names as they are.
pub(super) fn without_number(name: &str) -> &str {
    let Some((number, moment)) = name.strip_prefix('#').and_then(|rest| rest.split_once(' '))
    else {
        return name;
    };
    let is_moment = Times::default().moments().iter().any(|(known, _)| *known == moment);
    if is_moment && number.parse().is_ok_and(|n: u32| n > 1) { moment } else { name }
}

/// Returns the metrics that a trial of the scenario can have.
fn possible_metrics(scenario: &Scenario) -> Vec<String> {
    let plan = &scenario.plan;
    let is_cluster = plan.nodes.iter().any(|node| node.conf.cluster_enabled);
    let applies = |needs: Needs| match needs {
        Needs::Nothing => true,
        Needs::Failovers => is_cluster || plan.has_sentinels(),
        Needs::Cluster => is_cluster,
        Needs::Sentinels => plan.has_sentinels(),
        Needs::Clients => !plan.clients.is_empty(),
        Needs::Apps => plan.clients.iter().any(|client| matches!(client.spec, ClientSpec::App(_))),
        Needs::Report => false,
    };
    let plain = METRICS.iter().filter(|m| applies(m.needs) && !m.name.contains(' '));
    let mut names: Vec<String> = plain.map(|metric| metric.name.to_string()).collect();
    if applies(Needs::Cluster) {
        names.extend(Mechanism::NAMES.map(|name| format!("{MECHANISM}{name}")));
    }
    if applies(Needs::Failovers) {
        names.extend(phase_keys().iter().map(|key| format!("{PHASE}{key}")));
    }
    if applies(Needs::Clients) {
        names.extend(Cause::ALL.map(|cause| format!("{LOST_BY}{}", cause.name())));
    }
    for client in client_groups(plan).keys() {
        for prefix in [LOST_OF, GAP_OF, GAP_AT_LEAST, STUCK] {
            names.push(format!("{prefix}{client}"));
        }
    }
    names.extend(SyncCause::ALL.map(full_syncs_by));
    names.extend(Unsettled::ALL.map(Unsettled::metric));
    names.extend(scenario.script.expectations.iter().map(|e| format!("{HELD}{}", e.expect)));
    for trigger in plan.scheduled().filter_map(|(.., trigger)| trigger) {
        names.push(format!("{HELD}{}", check::describe_triggered_step(&trigger, Wording::Stored)));
    }
    let checks = INVARIANTS.iter().filter(|check| check.kind != InvariantKind::Sometimes);
    names.extend(checks.map(|check| format!("{VIOLATED}{}", check.name)));
    names.extend(scenario.script.breaks.iter().map(|i| format!("{NOT_VIOLATED}{}", i.name)));
    names
}
