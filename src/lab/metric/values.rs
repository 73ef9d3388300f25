//! Reads the metrics of a trial, and says what they mean if it has not recovered.

use super::{EndDependence, Metric, Unsettled};
use crate::bounds::Value;
use crate::measure::Metrics;
use engine::check::Cause;

impl Metric {
    /// Returns whether a trial lists the metric, with or without a value.
    pub(crate) fn is_in(&self, metrics: &Metrics) -> bool {
        metrics.contains_key(&self.name())
    }

    /// Returns the number that a trial has stored.
    pub(crate) fn get(&self, metrics: &Metrics) -> Option<f64> {
        metrics.get(&self.as_stored(metrics).name()).copied().flatten()
    }

    pub fn is_positive(&self, metrics: &Metrics) -> bool {
        self.get(metrics) > Some(0.0)
    }

    /// Returns the number for a table. What has not happened is 0, and `None` was not measured.
    pub(crate) fn cell(&self, metrics: &Metrics) -> Option<f64> {
        if self.is_in(metrics) {
            return self.get(metrics);
        }
        let was_watched = match self {
            Metric::LostBy(_) => Metric::Lost.is_in(metrics),
            Metric::FullSyncsBy(_) => Metric::FullSyncs.is_in(metrics),
            Metric::Phase(_) => {
                has_recovered(metrics) && family(metrics, Metric::Phase).count() > 0
            }
            Metric::Held(_) | Metric::Recovered | Metric::AnyUnprotected => false,
            _ => self.is_flag() && has_account(metrics) && !never_forms(metrics),
        };
        was_watched.then_some(0.0)
    }

    /// Returns the metric under which a trial stores this one.
    fn as_stored(&self, metrics: &Metrics) -> &Metric {
        match self {
            Metric::FirstFailover if Metric::FirstWrite.is_in(metrics) => &Metric::FirstWrite,
            Metric::FirstFailover if Metric::NewMaster.is_in(metrics) => &Metric::NewMaster,
            Metric::FirstFailover => &Metric::SlotsServed,
            _ => self,
        }
    }

    /// Returns what a trial says about the metric. `None` if the measured event does not occur in
    /// it.
    pub(crate) fn value(&self, metrics: &Metrics) -> Option<Value> {
        match self {
            Metric::NoRecovery => Some(Value::Exact(f64::from(never_recovers(metrics)))),
            Metric::DataWiped => {
                let is_wiped = Metric::LostBy(Cause::EmptyRestart.name().into())
                    .is_positive(metrics)
                    || Metric::MastersWiped.is_positive(metrics);
                let has_data = Metric::Lost.is_in(metrics) || Metric::MastersWiped.is_in(metrics);
                has_data.then_some(Value::Exact(f64::from(is_wiped)))
            }
            Metric::NeedlessFailover => {
                Some(Value::Exact(f64::from(Metric::Failovers.is_positive(metrics))))
            }
            Metric::Unprotected => self.get(metrics).map(Value::Exact),
            Metric::AnyUnprotected => {
                let count = self.get(metrics).or(Metric::Unprotected.get(metrics))?;
                Some(Value::Exact(count.min(1.0)))
            }
            Metric::Stranded(client) => Some(Value::Exact(f64::from(is_stranded(metrics, client)))),
            Metric::Gap => {
                let gaps = family(metrics, Metric::GapOf);
                gaps.filter_map(|gap| gap.value(metrics)).reduce(Value::max)
            }
            Metric::Incidents(_) => {
                let allowed = self.allowed_downtime()?;
                // An outage that does not end leaves room for none.
                let downtime = Metric::Downtime.value(metrics)?.exact().unwrap_or(f64::INFINITY);
                (downtime > 0.0).then(|| Value::Exact((allowed / downtime).floor()))
            }
            _ if let Some(bound) = self.bound() => {
                let at_least = || Value::AtLeast(bound.get(metrics).unwrap_or(0.0));
                Some(metrics.get(&self.name())?.map_or_else(at_least, Value::Exact))
            }
            _ => self.as_stored(metrics).value_after_recovery(metrics),
        }
    }

    /// Returns the value of a metric that is only final if the trial has recovered.
    fn value_after_recovery(&self, metrics: &Metrics) -> Option<Value> {
        let is_zero_if_missing = match self {
            Metric::LostBy(_) => Metric::Lost.is_in(metrics),
            Metric::FullSyncsBy(_) => Metric::FullSyncs.is_in(metrics),
            _ => false,
        };
        let measured = self.get(metrics).or(is_zero_if_missing.then_some(0.0));
        let bound = match self {
            Metric::FirstWrite => Metric::NewMaster.get(metrics).or(failover_bound(metrics)),
            // A failover without a winner is a bound for its election, too.
            Metric::SlotsServed | Metric::NewMaster | Metric::Won if self.is_in(metrics) => {
                failover_bound(metrics)
            }
            _ => None,
        };
        let is_open = !has_recovered(metrics);
        // An election may still get a winner, and a lost write another cause.
        let may_shrink = matches!(self, Metric::FailedFailovers | Metric::LostBy(_));
        match (self.dependence(), measured) {
            (EndDependence::Time, None) if is_open || bound.is_some() => {
                Some(Value::AtLeast(bound.unwrap_or(0.0)))
            }
            (EndDependence::Count, Some(_)) if is_open && may_shrink => Some(Value::AtLeast(0.0)),
            (EndDependence::Count, Some(count)) if is_open => Some(Value::AtLeast(count)),
            _ => measured.map(Value::Exact),
        }
    }
}

/// Returns whether a trial ended with the servers well, and this client still unable to write.
fn is_stranded(metrics: &Metrics, client: &str) -> bool {
    let gaps = family(metrics, Metric::GapAtLeast).filter_map(|gap| gap.get(metrics));
    // While one client waits, the gaps of all are lower bounds. A far shorter one is over.
    let least = gaps.fold(0.0, f64::max) / 2.0;
    Metric::from(Unsettled::Clients).is_positive(metrics)
        && Metric::Stuck(client.into()).is_positive(metrics)
        && Metric::GapAtLeast(client.into()).get(metrics) >= Some(least)
}

/// Returns a lower bound for the end of the first failover. Earlier releases called it the outage.
fn failover_bound(metrics: &Metrics) -> Option<f64> {
    let bound = if has_account(metrics) { Metric::FailoverAtLeast } else { Metric::OutageAtLeast };
    bound.get(metrics)
}

/// Returns a trial's metrics of one variant, such as [`Metric::Stuck`] for each stuck client.
pub fn family(metrics: &Metrics, new: fn(String) -> Metric) -> impl Iterator<Item = Metric> {
    let start = new(String::new()).name();
    let names = metrics.range(start.clone()..);
    names.map_while(move |(name, _)| Some(new(name.strip_prefix(&start)?.into())))
}

/// Returns false for a trial of an earlier release, which only measured failovers.
pub fn has_account(metrics: &Metrics) -> bool {
    Metric::Outage.is_in(metrics)
}

/// Returns false if the trial ended before the deployment had recovered.
pub fn has_recovered(metrics: &Metrics) -> bool {
    Metric::Recovered.get(metrics) != Some(0.0)
}

/// Returns whether a trial ended during an outage, or with WAIT failing.
pub(crate) fn never_recovers(metrics: &Metrics) -> bool {
    if has_account(metrics) {
        Metric::OutageAtLeast.is_in(metrics) || Metric::Unconfirmed.is_in(metrics)
    } else {
        !has_recovered(metrics)
    }
}

/// Returns whether a trial ended before its deployment had formed.
pub(crate) fn never_forms(metrics: &Metrics) -> bool {
    has_account(metrics) && Metric::Outages.get(metrics).is_none()
}

/// Returns whether a trial ended with writes served, but before all had settled.
pub(crate) fn is_only_unsettled(metrics: &Metrics) -> bool {
    family(metrics, Metric::Unsettled).next().is_some()
}

/// Returns whether a trial had a failover, or an outage that ended without one.
pub fn has_failover_or_ended_outage(metrics: &Metrics) -> bool {
    Metric::Failovers.is_positive(metrics) || Metric::Outage.is_positive(metrics)
}

/// Returns whether the first failover accounts for the downtime, to within a tenth.
pub(crate) fn is_outage_first_failover(metrics: &Metrics) -> bool {
    let promotion = Metric::NewMaster.get(metrics).or(Metric::Won.get(metrics));
    let Some((downtime, promotion)) = Metric::Downtime.get(metrics).zip(promotion) else {
        return false;
    };
    (downtime - promotion).abs() <= downtime / 10.0
}
