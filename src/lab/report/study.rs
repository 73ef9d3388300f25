//! The results of an experiment as reports for people see them: by variant and by metric, with
//! names in the current language.

use std::collections::{BTreeMap, BTreeSet};

use super::course::Course;
use super::experiment::Results;
use super::format::cut;
use super::rows::TrialRow;
use super::scorecard::{Case, Scorecard};
use crate::base::{Lang, tr};
use crate::check::recovery::RunLength;
use crate::lab::bounds::{PairedDifferences, Sample, Value};
use crate::lab::experiment::{Grid, SCENARIO, load, run_length};
use crate::lab::metric::{EndDependence, Metric};
use crate::lab::provenance::Provenance;
use crate::report::{counted, wrap::width};
use crate::scenario::faults::{NO_FAULT, StandardFault};
use crate::scenario::vary::Setting;

/// The number of columns that a value of a sweep may take in a label.
const MAX_VALUE: usize = 40;
/// The length limit for the name of a variant in a sentence, for each sweep.
const MAX_NAME: usize = 34;

pub(crate) struct Study<'a> {
    pub results: &'a Results<'a>,
    pub provenance: &'a Provenance,
    /// The metrics of `--metric`.
    pub asked_metrics: Vec<Metric>,
    /// The downtime or, if an earlier release stored some trials without it, the first failover.
    pub(super) downtime: Metric,
    /// The faults of a review. Each variant has a point for each of them. Otherwise empty.
    pub(super) faults: Vec<&'static StandardFault>,
    pub scorecard: Scorecard,
    /// The notes of the results, which a caller may translate.
    pub notes: Vec<String>,
    /// A sentence about settings that are not simulated. Stored trials lack it.
    pub caveat: Option<String>,
    /// The requests over time in the first trials of each point. Stored trials lack them.
    pub courses: Vec<Vec<Course>>,
    /// The trials of each point of the grid.
    trials: Vec<&'a [TrialRow]>,
    texts: ScenarioTexts,
}

/// The texts of the scenarios in the current language.
struct ScenarioTexts {
    title: String,
    /// The display text of each expectation, by its stored text.
    expectations: BTreeMap<String, String>,
}

impl ScenarioTexts {
    fn load(grid: &Grid, provenance: &Provenance) -> ScenarioTexts {
        let mut title = grid.identity.title.clone();
        let mut expectations = BTreeMap::new();
        for index in 0..grid.scenario_count() {
            let point = index * grid.points.len() / grid.scenario_count();
            // The machine that merges folders may lack the scenario's configuration files.
            let Ok(scenario) = load(&provenance.source(index), &grid.settings(point)) else {
                continue;
            };
            if index == 0 {
                title = scenario.title_in(Lang::current()).into();
            }
            for expectation in &scenario.script.expectations {
                let expect = &expectation.expect;
                expectations.insert(expect.to_string(), expect.text(Lang::current()));
            }
        }
        ScenarioTexts { title, expectations }
    }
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
        let count = faults.len().max(1);
        let case = |index: usize| {
            let variants = trials.iter().copied().enumerate().skip(index).step_by(count).collect();
            Case { fault: faults.get(index).copied(), variants }
        };
        let scorecard = Scorecard::new(&Vec::from_iter((0..count).map(case)), &asked_metrics);
        Study {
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
        }
    }

    /// Returns the points that have trials.
    pub(super) fn points(&self) -> Vec<usize> {
        (0..self.trials.len()).filter(|&point| !self.trials[point].is_empty()).collect()
    }

    /// Returns the points whose trials must pass. A standard fault is there to do harm.
    pub(super) fn checked_points(&self) -> Vec<usize> {
        let mut points = self.points();
        if !self.faults.is_empty() {
            points.retain(|point| self.faults[point % self.faults.len()].name == NO_FAULT);
        }
        points
    }

    pub(crate) fn is_comparison(&self) -> bool {
        self.trials.len() > self.faults.len().max(1)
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
        // Zero is only news for these.
        let is_verdict = |it: &Metric| matches!(it, Metric::Outage | Metric::Lost) || it.is_flag();
        metrics.retain(|metric| is_verdict(metric) || self.has_occurred(metric));
        metrics.sort_by_cached_key(Metric::position);
        metrics
    }

    /// Returns a noun phrase for a metric.
    pub(super) fn label(&self, metric: &Metric) -> String {
        match metric {
            Metric::Held(stored) => Metric::Held(self.expectation(stored)).label(),
            _ => metric.label(),
        }
    }

    /// Returns false for the verdict on a step, which trials store like an expectation.
    pub(super) fn has_expectation(&self, stored: &str) -> bool {
        self.texts.expectations.contains_key(stored)
    }

    pub(super) fn expectation(&self, stored: &str) -> String {
        self.texts
            .expectations
            .get(stored)
            .cloned()
            .unwrap_or_else(|| tr!("{stored}", "`{stored}`"))
    }

    /// Says what was simulated, and how often.
    pub(super) fn subject(&self) -> String {
        let grid = self.results.grid;
        let mut title = if grid.scenario_count() > 1 {
            counted(grid.scenario_count(), "scenario", "个场景")
        } else {
            self.texts.title.clone()
        };
        let faults = self.faults.iter().filter(|fault| fault.name != NO_FAULT).count();
        if faults > 0 {
            let faults = counted(faults, "standard fault", "种标准故障");
            title = tr!("{title} under {faults}", "{title}，{faults}");
        }
        let sizes: BTreeSet<usize> = self.trials.iter().map(|rows| rows.len()).collect();
        let each = counted(sizes.last().copied().unwrap_or(0), "trial", "次试验");
        let trials = match self.results.stopped_at() {
            Some(progress) => progress.to_string(),
            None if !self.is_comparison() => each,
            None if sizes.len() == 1 => tr!("{each} each, same seeds", "各 {each}，种子相同"),
            None => tr!("up to {each} each, same seeds", "各至多 {each}，种子相同"),
        };
        let settings = grid.identity.settings.iter().map(|text| text.trim_start_matches('-'));
        let details: Vec<&str> = settings.chain([trials.as_str()]).collect();
        tr!("{title} ({})", "{title}（{}）", details.join(&tr!(", ", "，")))
    }

    /// Returns the titles of the sweeps.
    pub(super) fn keys(&self) -> Vec<String> {
        let sweeps = self.results.grid.identity.sweeps.iter();
        let title = |key: &str| {
            if key == SCENARIO { tr!("scenario", "场景") } else { self.without_step(key).into() }
        };
        sweeps.map(|sweep| title(&sweep.key)).collect()
    }

    /// Returns the number of sweeps that tell variants apart. The faults of a review do not.
    fn variant_sweeps(&self) -> usize {
        self.results.grid.identity.sweeps.len() - usize::from(!self.faults.is_empty())
    }

    pub(super) fn variant_keys(&self) -> Vec<String> {
        self.keys()[..self.variant_sweeps()].to_vec()
    }

    /// Names the variant of a point by its values: `5 s / off`.
    pub(super) fn variant_label(&self, point: usize) -> String {
        self.values_at(point)[..self.variant_sweeps()].join(" / ")
    }

    pub(super) fn variant_settings(&self, point: usize) -> impl Iterator<Item = Setting> {
        self.results.grid.swept_settings(point).take(self.variant_sweeps())
    }

    /// Leaves out `step.do.` if the key of an action is the only one that is varied.
    fn without_step<'k>(&self, key: &'k str) -> &'k str {
        let is_alone = self.results.grid.identity.sweeps.len() == 1;
        match key.split_once(".do.") {
            Some((_, action)) if is_alone => action,
            _ => key,
        }
    }

    /// Returns the values of a sweep. Times have their unit, unless rounding makes two alike.
    pub(super) fn values(&self, sweep: usize) -> Vec<String> {
        let settings = self.results.grid.identity.sweeps[sweep].settings();
        let write = |setting: &Setting| match setting.duration() {
            Some(time) if setting.key != SCENARIO => time.readable(),
            _ => cut(&setting.value, MAX_VALUE),
        };
        let values: Vec<String> = settings.iter().map(write).collect();
        if values.iter().collect::<BTreeSet<_>>().len() == values.len() {
            return values;
        }
        settings.into_iter().map(|setting| setting.value).collect()
    }

    /// Returns a point's value in each sweep.
    pub(super) fn values_at(&self, point: usize) -> Vec<String> {
        let indices = self.results.grid.points[point].at.iter().enumerate();
        indices.map(|(sweep, &index)| self.values(sweep).swap_remove(index)).collect()
    }

    /// Names a point by all of its values.
    pub(super) fn values_label(&self, point: usize) -> String {
        self.values_at(point).join(" / ")
    }

    /// Names the variant of a point in a sentence: `client.wait=off`. A long name has only the ends
    /// of its keys, or only its values.
    pub(crate) fn name_in_sentence(&self, point: usize) -> String {
        let file = self.provenance.source(self.results.grid.scenario_of(point)).shown;
        let mut whole = Vec::new();
        let mut short = Vec::new();
        for Setting { key, value } in self.variant_settings(point) {
            if key == SCENARIO {
                whole.push(file.clone());
                short.push(value);
            } else {
                whole.push(format!("{}={value}", self.without_step(&key)));
                short.push(format!("{}={value}", key.rsplit('.').next().unwrap_or_default()));
            }
        }
        let room = MAX_NAME * self.variant_sweeps().clamp(1, 2);
        let fitting = [whole.join(" "), short.join(" ")].into_iter().find(|it| width(it) <= room);
        fitting.unwrap_or_else(|| cut(&self.variant_label(point), room))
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

fn trials_by_point<'a>(results: &'a Results<'_>) -> Vec<&'a [TrialRow]> {
    let numbers = results.grid.numbers();
    let mut trials: Vec<&[TrialRow]> = vec![&[]; results.grid.points.len()];
    for rows in results.rows.chunk_by(|a, b| a.variant == b.variant) {
        if let Some(&point) = numbers.get(rows[0].variant.as_str()) {
            trials[point] = rows;
        }
    }
    trials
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
