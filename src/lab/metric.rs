//! The names of metrics, and what their values say in a trial that has not recovered.

use super::bounds::Value;
use super::measure::Metrics;
use super::samples::Unit;
use crate::check::Cause;
use crate::check::invariant::{INVARIANTS, Kind as InvariantKind};
use crate::explain::{Mechanism, Times};
use crate::params::nearest;
use crate::scenario::Scenario;

pub(crate) const RECOVERED: &str = "recovered";
pub(crate) const OUTAGE_AT_LEAST: &str = "outage_at_least";
/// The outage in a cluster.
pub(crate) const SLOTS_SERVED: &str = "slots_served";
/// The outage with sentinels.
pub(crate) const NEW_MASTER: &str = "new_master";

pub(crate) const PHASE: &str = "phase: ";
pub(crate) const MECHANISM: &str = "mechanism: ";
pub(crate) const HELD: &str = "held: ";
pub(crate) const VIOLATED: &str = "violated: ";
pub(crate) const NOT_VIOLATED: &str = "not violated: ";
pub(crate) const LOST_BY: &str = "n_writes_lost: ";

/// The phases of all kinds of failovers, in order.
pub(crate) const PHASES: &[&str] = &[
    "silence",
    "agreement",
    "failed attempt",
    "election delay",
    "request",
    "offset",
    "catch-up",
    "start",
    "votes",
    "command",
    "epoch",
    "election",
    "selection",
    "order",
    "promotion",
    "reconfiguration",
    "switch",
    "first write",
    "propagation",
];

/// The metrics of every scenario.
const COMMON: &[&str] = &[
    RECOVERED,
    OUTAGE_AT_LEAST,
    "n_failovers",
    "n_elections_without_winner",
    "n_events",
    "bytes_bus_per_s",
    "bus_messages_per_s",
];

/// The metrics of scenarios with clients.
const WRITES: &[&str] = &[
    "n_writes_lost",
    "n_writes_sent",
    "n_writes_acked",
    "n_writes_kept",
    "n_writes_refused",
    "n_writes_unknown",
    "n_stale_reads",
];

/// How a metric depends on the end of the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// The time of an event. It is only recorded once it is final.
    Time,
    /// A result of the faults, which is final once the deployment has recovered.
    Count,
    /// A sum or a rate over the whole run, which changes for as long as the run lasts.
    Total,
    /// 1 if something is the case in a trial.
    Flag,
}

impl Kind {
    pub(crate) fn of(metric: &str) -> Kind {
        let flags = [HELD, VIOLATED, NOT_VIOLATED, MECHANISM];
        if metric == RECOVERED || flags.iter().any(|prefix| metric.starts_with(prefix)) {
            Kind::Flag
        } else if ["n_failovers", "n_elections_without_winner", "n_writes_lost"].contains(&metric)
            || metric.starts_with(LOST_BY)
        {
            Kind::Count
        } else if Unit::of(metric) == Unit::Ms && metric != OUTAGE_AT_LEAST {
            Kind::Time
        } else {
            Kind::Total
        }
    }
}

pub(crate) fn get(metrics: &Metrics, name: &str) -> Option<f64> {
    metrics.get(name).copied().flatten()
}

/// Returns false if the trial ended before the deployment had recovered.
pub(crate) fn has_recovered(metrics: &Metrics) -> bool {
    get(metrics, RECOVERED) != Some(0.0)
}

/// Returns what a trial says about a metric. `None` if the measured event does not occur in it.
pub(crate) fn value(metrics: &Metrics, name: &str) -> Option<Value> {
    let mut measured = get(metrics, name);
    if name.starts_with(LOST_BY) && metrics.contains_key("n_writes_lost") {
        measured = measured.or(Some(0.0));
    }
    // The election is part of the outage, so an outage without a winner is a bound for both.
    let is_bounded =
        [SLOTS_SERVED, NEW_MASTER, "won"].contains(&name) && metrics.contains_key(name);
    let bound = if is_bounded { get(metrics, OUTAGE_AT_LEAST) } else { None };
    let is_open = !has_recovered(metrics);
    // An election may still get a winner, and a lost write another cause.
    let may_shrink = name == "n_elections_without_winner" || name.starts_with(LOST_BY);
    match (Kind::of(name), measured) {
        (Kind::Time, None) if is_open || bound.is_some() => {
            Some(Value::AtLeast(bound.unwrap_or(0.0)))
        }
        (Kind::Count, Some(_)) if is_open && may_shrink => Some(Value::AtLeast(0.0)),
        (Kind::Count, Some(count)) if is_open => Some(Value::AtLeast(count)),
        _ => measured.map(Value::Exact),
    }
}

/// Returns the name of the metric that measures the outage in this scenario.
pub(crate) fn outage_of(scenario: &Scenario) -> &'static str {
    if scenario.plan.has_sentinels() { NEW_MASTER } else { SLOTS_SERVED }
}

/// Checks that a trial of at least one of the scenarios can have a metric with this name.
///
/// # Errors
/// If none can. The message lists the valid names.
pub(crate) fn check(name: &str, scenarios: &[Scenario]) -> Result<(), String> {
    let mut known: Vec<String> = Vec::new();
    for scenario in scenarios {
        let names = names(scenario);
        if names.iter().any(|known| known == without_number(name)) {
            return Ok(());
        }
        // Every triggered step has a verdict of its own.
        if name.starts_with(&format!("{HELD}the step "))
            && scenario.plan.scheduled().any(|(.., trigger)| trigger.is_some())
        {
            return Ok(());
        }
        if known.is_empty() {
            known = names;
        }
    }
    let is_outage = ["outage", "downtime", SLOTS_SERVED, NEW_MASTER].contains(&name);
    let outage = scenarios.first().map(outage_of).filter(|o| known.iter().any(|k| k == o));
    let help = match (outage, nearest(name, known.iter().map(String::as_str))) {
        _ if WRITES.contains(&name) || name.starts_with(LOST_BY) && !has_clients(scenarios) => {
            "; it needs a [[client]]".to_string()
        }
        (Some(outage), _) if is_outage => format!("; its outage is called `{outage}`"),
        (_, Some(near)) => format!("; did you mean `{near}`?"),
        _ => String::new(),
    };
    let mut listed: Vec<String> = Vec::new();
    for name in known {
        let family = name.split_once(": ").map(|(family, _)| format!("\"{family}: ...\""));
        listed.push(family.unwrap_or(name));
    }
    listed.dedup();
    let lines: Vec<String> = listed.chunks(4).map(|names| names.join(", ")).collect();
    let lines = lines.join(",\n  ");
    Err(format!("this scenario has no metric `{name}`{help}\nIts metrics are:\n  {lines}"))
}

fn has_clients(scenarios: &[Scenario]) -> bool {
    scenarios.iter().any(|scenario| !scenario.plan.clients.is_empty())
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
fn names(scenario: &Scenario) -> Vec<String> {
    let plan = &scenario.plan;
    let is_cluster = plan.nodes.iter().any(|node| node.conf.cluster_enabled);
    let mut plain: Vec<&str> = Vec::new();
    let mut families: Vec<String> = Vec::new();
    if is_cluster {
        plain.extend(Times::default().moments().map(|(name, _)| name));
        plain.push("announced_delay");
        families.extend(Mechanism::NAMES.map(|name| format!("{MECHANISM}{name}")));
    }
    if plan.has_sentinels() {
        plain.push(NEW_MASTER);
    }
    if is_cluster || plan.has_sentinels() {
        families.extend(PHASES.iter().map(|name| format!("{PHASE}{name}")));
    }
    if !plan.clients.is_empty() {
        plain.extend(WRITES);
        families.extend(Cause::ALL.map(|cause| format!("{LOST_BY}{}", cause.name())));
    }
    plain.extend(COMMON);
    families.extend(scenario.script.expectations.iter().map(|e| format!("{HELD}{}", e.expect)));
    let checks = INVARIANTS.iter().filter(|check| check.kind != InvariantKind::Sometimes);
    families.extend(checks.map(|check| format!("{VIOLATED}{}", check.name)));
    families.extend(scenario.script.breaks.iter().map(|i| format!("{NOT_VIOLATED}{}", i.name)));
    plain.into_iter().map(String::from).chain(families).collect()
}
