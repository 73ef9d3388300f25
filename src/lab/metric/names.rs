//! The names of metrics on the command line.

use super::definitions::{METRICS, Needs};
use super::{Metric, Unsettled, phase_keys};
use crate::measure::client_groups;
use analysis::Mechanism;
use engine::base::{Error, error, text, tr};
use engine::check::invariant::{INVARIANTS, Kind as InvariantKind};
use engine::check::{self, Cause, Wording};
use engine::params::{did_you_mean, nearest};
use engine::redis::tools::clients::ClientSpec;
use engine::service::syncs::SyncCause;
use engine::trace::phase::Phase;
use scenario::Scenario;
use support::Order as _;

impl Metric {
    /// Returns the metric that a name on the command line means.
    pub fn from_option(name: &str, has_sentinels: bool) -> Metric {
        let incidents = Metric::Incidents(name.into());
        let metric = match name {
            "downtime" => Metric::Downtime,
            "lost_writes" => Metric::Lost,
            "failovers" => Metric::Failovers,
            _ if incidents.allowed_downtime().is_some() => incidents,
            _ => Metric::parse(name),
        };
        match metric.phase() {
            Some(phase) if phase != Phase::FirstWrite => Metric::of_phase(phase, has_sentinels),
            _ => metric,
        }
    }

    /// Returns the name that people are shown. [`Metric::from_option`] accepts it.
    pub(crate) fn display_name(&self) -> String {
        match self.phase() {
            // With sentinels, two metrics measure the first write.
            Some(phase) if phase != Phase::FirstWrite => {
                Metric::Phase(phase.name().en.into()).name()
            }
            _ => self.name(),
        }
    }
}

/// Checks that a trial of at least one of the scenarios can have a metric.
///
/// # Errors
/// If none can. The message suggests a name, or lists the valid ones.
pub fn check<'a>(
    metric: &Metric,
    scenarios: impl IntoIterator<Item = &'a Scenario>,
) -> Result<(), Error> {
    if metric.allowed_downtime().is_some() {
        return Ok(());
    }
    let name = metric.name();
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
    let mut known = Vec::new();
    for scenario in scenarios {
        let possible = possible_metrics(scenario);
        if possible.contains(metric.in_first_failover()) {
            return Ok(());
        }
        if known.is_empty() {
            known = possible;
        }
    }
    Err(unknown_metric_error(metric, known))
}

/// Returns the error for a metric that is none of the `known` ones.
pub fn unknown_metric_error(metric: &Metric, mut known: Vec<Metric>) -> Error {
    known.retain(|known| !known.is_bound());
    known.order_by_key(Metric::position);
    let help = hint(metric, &known);
    let name = metric.name();
    error!("this scenario has no metric `{name}`", "这个场景没有指标 `{name}`").with_help(help)
}

/// Says what helps with a metric that a scenario lacks.
fn hint(metric: &Metric, known: &[Metric]) -> String {
    match metric.definition().map(|definition| definition.needs) {
        Some(Needs::Clients) if !known.contains(&Metric::Lost) => {
            return tr!("it needs a [[client]] that writes", "它需要一个会写入的 [[client]]");
        }
        Some(Needs::Apps) if !known.contains(&Metric::FailedShare) => {
            return tr!(
                "it needs a [[client]] with `kind = \"app\"`",
                "它需要一个 `kind = \"app\"` 的 [[client]]"
            );
        }
        _ => {}
    }
    let names = Vec::from_iter(known.iter().map(Metric::display_name));
    if names.contains(&metric.display_name()) {
        return did_you_mean(&metric.display_name());
    }
    match nearest(&metric.name(), names.iter().map(String::as_str)) {
        Some(name) => did_you_mean(name),
        None => {
            let names = family_names(known).join(&tr!(", ", "、"));
            tr!("the metrics are {names}", "可用的指标有 {names}")
        }
    }
}

/// Quotes the names of sorted metrics. Those with a placeholder are named once, by their pattern.
fn family_names(metrics: &[Metric]) -> Vec<String> {
    let mut names = Vec::from_iter(metrics.iter().map(|metric| match metric.definition() {
        Some(definition) => format!("`{}`", definition.name),
        None => format!("`{}`", metric.display_name()),
    }));
    names.dedup();
    names
}

/// Returns the metrics that a trial of the scenario can have.
fn possible_metrics(scenario: &Scenario) -> Vec<Metric> {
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
    let plain = METRICS.iter().filter(|known| applies(known.needs) && !known.name.contains(' '));
    let mut metrics = Vec::from_iter(plain.map(|known| (known.new)(String::new())));
    if applies(Needs::Cluster) {
        metrics.extend(Mechanism::NAMES.map(|name| Metric::Mechanism(name.into())));
    }
    if applies(Needs::Failovers) {
        metrics.extend(phase_keys().into_iter().map(|key| Metric::Phase(key.into())));
    }
    if applies(Needs::Clients) {
        metrics.extend(Cause::ALL.map(|cause| Metric::LostBy(cause.name().into())));
    }
    for &client in client_groups(plan).keys() {
        for new in [Metric::LostOf, Metric::GapOf, Metric::GapAtLeast, Metric::Stuck] {
            metrics.push(new(client.into()));
        }
    }
    metrics.extend(SyncCause::ALL.map(Metric::from));
    metrics.extend(Unsettled::ALL.map(Metric::from));
    let script = &scenario.script;
    metrics.extend(script.expectations.iter().map(|it| Metric::Held(it.expect.to_string())));
    for trigger in plan.steps.iter().flat_map(|step| &step.trigger) {
        metrics.push(Metric::Held(check::describe_triggered_step(trigger, Wording::Stored)));
    }
    let checks = INVARIANTS.iter().filter(|check| check.kind != InvariantKind::Sometimes);
    metrics.extend(checks.map(|check| Metric::Violated(check.name.into())));
    metrics.extend(script.breaks.iter().map(|check| Metric::NotViolated(check.name.into())));
    metrics
}
