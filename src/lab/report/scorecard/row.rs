//! One metric in all variants.

use crate::bounds::{NOTICEABLE, Sample, Value};
use crate::metric::Metric;
use engine::rerun::drills::StandardFault;
use engine::rerun::{BlindSpot, Evidence};

const NOTICEABLE_WITH_MORE_SHARDS: f64 = 0.25;

pub struct Row {
    pub metric: Metric,
    pub role: Role,
    pub fault: Option<&'static StandardFault>,
    /// One for each variant.
    pub sides: Vec<Side>,
    /// The chance of a false verdict that this row may have for each pair of variants.
    pub significance: f64,
    /// Whether the variants have different numbers of shards.
    pub differs_in_shards: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// A metric of `--metric`.
    Asked,
    Harm,
    /// Something that every trial has, such as latency. It is judged like a harm, but only
    /// mentioned if it differs.
    Cost,
    /// A figure that only matters if nothing else differs.
    Figure,
}

/// The trials of one variant that have the metric.
pub struct Side {
    pub variant: usize,
    /// Its point in the grid.
    pub point: usize,
    /// In the order of their seeds.
    pub trials: Vec<Amount>,
    /// Whether the variant has any trials, with or without the metric.
    pub has_run: bool,
    /// Whether its deployment has formed in any of them.
    pub has_formed: bool,
}

#[derive(Clone, Copy, Debug)]
pub struct Amount {
    pub trial: u64,
    pub value: Value,
    /// A gap that is no harm, and so has the value zero. Comparisons still need it, because a trial
    /// with trouble may have no longer one.
    pub pause: f64,
    pub lost_writes: f64,
    pub never_recovers: bool,
    /// Whether the trial had recovered, and the value is exact. Only then can no more harm follow.
    pub is_final: bool,
}

impl Amount {
    fn measured(&self) -> f64 {
        self.value.low().max(self.pause)
    }
}

impl Side {
    /// Returns the values above zero, or why there are none.
    pub fn evidence(&self) -> Evidence<Sample> {
        let harmed = self.harmed();
        if harmed.len() > 0 {
            Evidence::Seen(harmed)
        } else if !self.has_run {
            Evidence::NotMeasured(BlindSpot::NotRun)
        } else if !self.has_formed {
            Evidence::NotMeasured(BlindSpot::NeverForms)
        } else if self.trials.is_empty() {
            Evidence::NotMeasured(BlindSpot::NoWriter)
        } else if !self.trials.iter().all(|amount| amount.is_final) {
            Evidence::NotMeasured(BlindSpot::EndedEarly)
        } else {
            Evidence::Absent
        }
    }

    pub fn sample(&self) -> Sample {
        self.trials.iter().map(|amount| amount.value).collect()
    }

    /// Returns the values above zero.
    pub fn harmed(&self) -> Sample {
        self.trials.iter().map(|amount| amount.value).filter(|value| value.low() > 0.0).collect()
    }

    pub fn is_mostly_harmed(&self) -> bool {
        2 * self.harmed().len() > self.trials.len()
    }

    /// Returns the median of the values above zero. One that was still growing when its trial ended
    /// may be the highest, so the median can be a lower bound.
    pub fn typical(&self) -> Option<Value> {
        self.harmed().quantile(0.5)
    }

    pub fn worst(&self) -> Option<Value> {
        self.harmed().quantile(1.0)
    }

    pub fn never_recovered(&self) -> usize {
        self.trials.iter().filter(|amount| amount.never_recovers).count()
    }

    pub fn mean(&self) -> f64 {
        let sum: f64 = self.trials.iter().map(Amount::measured).sum();
        sum / self.trials.len().max(1) as f64
    }
}

impl Row {
    /// Returns the side of the first variant, with which verdicts compare.
    pub fn baseline(&self) -> &Side {
        &self.sides[0]
    }

    pub fn has_occurred(&self) -> bool {
        let least = if self.role == Role::Figure { self.resolution() } else { 0.0 };
        self.sides.iter().any(|side| side.mean() > least)
    }

    /// Returns whether a higher value is called worse.
    pub fn is_judged(&self) -> bool {
        self.role != Role::Figure && self.metric.is_harm()
    }

    /// Returns whether only programs get the row. People get the number of failed requests, which
    /// does not depend on the length of a trial.
    pub fn is_hidden(&self) -> bool {
        self.metric == Metric::FailedShare && self.role == Role::Figure
    }

    pub fn is_about_losses(&self) -> bool {
        matches!(
            self.metric,
            Metric::DataWiped | Metric::KeysLost | Metric::Lost | Metric::LostOf(_)
        )
    }

    /// Returns the sides that have trials.
    pub fn measured(&self) -> impl Iterator<Item = &Side> {
        self.sides.iter().filter(|side| !side.trials.is_empty())
    }

    /// Returns the first side with the lowest mean, and the last one with the highest.
    pub fn extremes(&self) -> Option<(&Side, &Side)> {
        let by_mean = |a: &&Side, b: &&Side| a.mean().total_cmp(&b.mean());
        self.measured().min_by(by_mean).zip(self.measured().max_by(by_mean))
    }

    /// Returns the values of a side that are at least `level`.
    pub fn reaching(&self, side: &Side, level: f64) -> Sample {
        let amounts = side.trials.iter().filter(|amount| self.weight(amount) >= level);
        amounts.map(|amount| amount.value).collect()
    }

    /// Returns the number by which trials are ranked.
    pub(super) fn weight(&self, amount: &Amount) -> f64 {
        let is_downtime =
            matches!(self.metric, Metric::Downtime | Metric::Outage | Metric::FirstFailover);
        // More masters leave more of them unprotected, so only yes or no is compared.
        if self.metric == Metric::Unprotected && self.differs_in_shards {
            return amount.value.low().min(1.0);
        }
        let is_endless = is_downtime && amount.never_recovers && amount.value.exact().is_none();
        if is_endless { f64::INFINITY } else { amount.measured() }
    }

    /// Returns the share by which a value must exceed another to count as higher. With more shards,
    /// a fault hits more masters at once, and an outage or a gap is the longest of theirs. A review
    /// does not hold that against a change.
    pub(super) fn noticeable(&self) -> f64 {
        if self.differs_in_shards && self.fault.is_some() {
            NOTICEABLE_WITH_MORE_SHARDS
        } else {
            NOTICEABLE
        }
    }

    /// Returns the smallest difference that counts as one, in the metric's unit (ms for times).
    pub(super) fn resolution(&self) -> f64 {
        match self.metric {
            Metric::Downtime
            | Metric::Outage
            | Metric::TwoMasters
            | Metric::Gap
            | Metric::GapOf(_)
            | Metric::ReshardTime
            | Metric::Lag => 50.0,
            Metric::TimeToSync => 500.0,
            Metric::LatencyMedian => 0.1,
            Metric::Lost | Metric::LostOf(_) | Metric::StaleReads => 0.5,
            Metric::FailedRequests => 2.0,
            Metric::FailedShare => 1e-4,
            Metric::OutputBuffer => 1e6,
            _ => 0.0,
        }
    }
}
