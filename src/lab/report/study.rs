//! The results of an experiment by variant and by metric, as reports for people need them.

use super::blind_spots;
use super::course::Course;
use super::experiment::Results;
use super::labels::{ScenarioTexts, sweep_values};
use super::rows::TrialRow;
use super::scorecard::{Case, Role, Row, Scorecard};
use super::variants::Variants;
use crate::bounds::{PairedDifferences, Sample, Value};
use crate::metric::{EndDependence, Metric};
use crate::{provenance::Provenance, releases};
use engine::check::recovery::RunLength;
use engine::rerun::BlindSpot;
use engine::rerun::drills::{NO_FAULT, StandardFault};
use scenario::run_length;

pub struct Study<'a> {
    pub results: &'a Results<'a>,
    pub provenance: &'a Provenance,
    /// The metrics of `--metric`.
    pub asked_metrics: Vec<Metric>,
    /// The downtime or, if an earlier release stored some trials without it, the first failover.
    pub(super) downtime: Metric,
    /// The faults of a review. Each variant has a point for each of them. Otherwise empty.
    pub(super) faults: Vec<&'static StandardFault>,
    pub scorecard: Scorecard,
    pub(super) blind_spots: Vec<BlindSpot>,
    /// Why there is no verdict, if the rules of a compared release are unknown.
    pub unknown_rules: Option<String>,
    /// The values of each sweep, as labels.
    pub(super) sweep_values: Vec<Vec<String>>,
    /// The notes of the results, which a caller may translate.
    pub notes: Vec<String>,
    /// A sentence about settings that are not simulated. Stored trials lack it.
    pub caveat: Option<String>,
    /// The requests over time in the first trials of each point. Stored trials lack them.
    pub courses: Vec<Vec<Course>>,
    /// The trials of each point of the grid.
    trials: Vec<&'a [TrialRow]>,
    pub(super) texts: ScenarioTexts,
    pub(super) variants: Variants,
}

impl<'a> Study<'a> {
    pub fn new(results: &'a Results<'a>, provenance: &'a Provenance, asked: &[Metric]) -> Self {
        let grid = results.grid;
        let trials = trials_by_point(results);
        let mut asked_metrics = asked.to_vec();
        let mut downtime = Metric::Downtime;
        if !results.has_account() {
            downtime = Metric::FirstFailover;
            for metric in asked_metrics.iter_mut().filter(|metric| **metric == Metric::Outage) {
                *metric = Metric::FirstFailover;
            }
        }
        let faults = grid.faults();
        let variants = Variants::of(grid, provenance);
        let mut scorecard = Scorecard::new(&cases(&trials, &faults), &asked_metrics);
        for row in &mut scorecard.rows {
            row.differs_in_shards = variants.differ_in_shards();
        }
        let mut study = Study {
            results,
            provenance,
            asked_metrics,
            downtime,
            faults,
            scorecard,
            notes: results.notes.clone(),
            caveat: None,
            courses: Vec::new(),
            trials,
            texts: ScenarioTexts::load(grid, provenance),
            variants,
            blind_spots: Vec::new(),
            unknown_rules: releases::no_verdict(&releases::unknown(grid, provenance)),
            sweep_values: grid.identity.sweeps.iter().map(sweep_values).collect(),
        };
        study.blind_spots = blind_spots::find(&study);
        study
    }

    /// Returns the points that have trials.
    pub(super) fn points(&self) -> Vec<usize> {
        (0..self.trials.len()).filter(|&point| !self.trials[point].is_empty()).collect()
    }

    /// Returns the points whose trials must pass. A standard fault is there to do harm.
    pub(super) fn checked_points(&self) -> Vec<usize> {
        let mut points = self.points();
        points.retain(|&point| self.fault_at(point).is_none_or(|fault| fault.name == NO_FAULT));
        points
    }

    /// Returns the fault of a point, in a review.
    pub(super) fn fault_at(&self, point: usize) -> Option<&'static StandardFault> {
        Some(self.faults[point.checked_rem(self.faults.len())?])
    }

    /// Returns the number of standard faults in a review.
    pub(super) fn drills(&self) -> usize {
        self.faults.iter().filter(|fault| fault.name != NO_FAULT).count()
    }

    /// Returns whether drills have measured the price of a gain. That takes both kinds of faults:
    /// those that call for a failover, and those that are better waited out.
    pub(super) fn can_advise(&self) -> bool {
        let drills = || self.faults.iter().filter(|fault| fault.name != NO_FAULT);
        drills().any(|fault| fault.is_brief) && drills().any(|fault| !fault.is_brief)
    }

    pub(crate) fn is_comparison(&self) -> bool {
        self.results.grid.is_comparison()
    }

    pub(super) fn trials(&self, point: usize) -> &'a [TrialRow] {
        self.trials[point]
    }

    pub(super) fn sample(&self, point: usize, metric: &Metric) -> Sample {
        self.trials[point].iter().filter_map(|row| row.value(metric)).collect()
    }

    /// Returns whether the failovers of a point are those of sentinels.
    pub(super) fn has_sentinels(&self, point: usize) -> bool {
        self.trials[point].iter().any(|row| Metric::NewMaster.is_in(&row.metrics))
    }

    pub(super) fn not_recovered(&self, point: usize) -> usize {
        super::verdict::not_recovered(self.trials[point])
    }

    pub(super) fn run_length(&self, point: usize) -> RunLength {
        let grid = self.results.grid;
        run_length(&self.provenance.source(grid.scenario_of(point)).text, &grid.settings(point))
    }

    /// Returns whether the downtime in a row can be called the outage, because no trial had two.
    pub(super) fn is_downtime_one_outage(&self, row: &Row) -> bool {
        let mut trials = row.sides.iter().flat_map(|side| self.trials(side.point));
        row.role == Role::Harm
            && !self.asked_metrics.contains(&Metric::Outage)
            && trials.all(|trial| Metric::Outages.get(&trial.metrics) <= Some(1.0))
    }

    /// Returns whether a metric is above zero in any trial.
    pub(super) fn has_occurred(&self, metric: &Metric) -> bool {
        self.points().into_iter().any(|point| self.count(point, metric) > 0)
    }

    /// Returns the number of a point's trials in which a metric is above zero.
    pub(super) fn count(&self, point: usize, metric: &Metric) -> usize {
        let values = self.trials[point].iter().filter_map(|row| row.value(metric));
        values.filter(|value| value.low() > 0.0).count()
    }

    /// Returns the mean of a count or a flag, whose median is often 0, and otherwise the median.
    /// `None` if nothing is known about it.
    pub(super) fn centre(&self, point: usize, metric: &Metric) -> Option<Value> {
        let sample = self.sample(point, metric);
        if matches!(metric.dependence(), EndDependence::Count | EndDependence::Flag) {
            sample.mean()
        } else if sample.is_blank() {
            None
        } else {
            sample.quantile(0.5)
        }
    }

    pub(super) fn has_metric(&self, metric: &Metric) -> bool {
        self.points().into_iter().any(|point| self.centre(point, metric).is_some())
    }

    /// Subtracts a metric at the point `base` from that at `point`, seed by seed.
    pub(super) fn differences(
        &self,
        point: usize,
        base: usize,
        metric: &Metric,
    ) -> PairedDifferences {
        paired(self.trials[point], self.trials[base], |row| row.value(metric))
    }

    /// Returns the metrics that the trials have stored.
    pub(super) fn stored_metrics(&self) -> impl Iterator<Item = Metric> {
        self.results.known().into_iter().map(Metric::parse)
    }

    /// Returns the names of the clients that wrote.
    pub(super) fn clients(&self) -> Vec<String> {
        let client = |metric| if let Metric::LostOf(client) = metric { Some(client) } else { None };
        self.stored_metrics().filter_map(client).collect()
    }

    /// Returns the metrics that have values, in the order of reports. Internal timers are left
    /// out, because the phases say the same.
    pub(super) fn metrics(&self) -> Vec<Metric> {
        let mut metrics = Vec::from_iter(self.stored_metrics());
        metrics.retain(|it| !it.is_bound() && !it.is_internal_timer() && self.has_metric(it));
        // These are worth reporting even if they are always zero.
        let is_verdict = |it: &Metric| matches!(it, Metric::Outage | Metric::Lost) || it.is_flag();
        metrics.retain(|metric| is_verdict(metric) || self.has_occurred(metric));
        metrics.sort_by_cached_key(Metric::position);
        metrics
    }

    /// Returns the courses of each variant with its name, if all have some and a request failed.
    pub(super) fn courses_with_failures(&self) -> Option<Vec<(String, &[Course])>> {
        let is_whole = !self.courses.iter().any(Vec::is_empty);
        let has_failures = self.courses.iter().flatten().any(Course::has_failures);
        if !is_whole || !has_failures {
            return None;
        }
        let points = self.courses.iter().enumerate();
        Some(points.map(|(point, all)| (self.name_in_sentence(point), &all[..])).collect())
    }
}

pub(super) fn trials_by_point<'a>(results: &'a Results<'_>) -> Vec<&'a [TrialRow]> {
    let numbers = results.grid.numbers();
    let mut trials: Vec<&[TrialRow]> = vec![&[]; results.grid.points.len()];
    for rows in results.rows.chunk_by(|a, b| a.variant == b.variant) {
        if let Some(&point) = numbers.get(rows[0].variant.as_str()) {
            trials[point] = rows;
        }
    }
    trials
}

/// Groups the points by their fault, which varies fastest. Without faults, there is one group.
fn cases<'a>(trials: &[&'a [TrialRow]], faults: &[&'static StandardFault]) -> Vec<Case<'a>> {
    let count = faults.len().max(1);
    let mut cases = Vec::new();
    for index in 0..count {
        let points = (index..trials.len()).step_by(count);
        let variants = points.map(|point| (point, trials[point])).collect();
        cases.push(Case { fault: faults.get(index).copied(), variants });
    }
    cases
}

/// Returns the differences between the trials of two points that have the same seed.
pub(super) fn paired(
    rows: &[TrialRow],
    base: &[TrialRow],
    value: impl Fn(&TrialRow) -> Option<Value>,
) -> PairedDifferences {
    let mut differences = PairedDifferences::default();
    for row in rows {
        if let Ok(pair) = base.binary_search_by_key(&row.trial, |other| other.trial)
            && let Some((here, there)) = value(row).zip(value(&base[pair]))
        {
            differences.push(here, there);
        }
    }
    differences
}
