//! The names of a study's variants, metrics and expectations in the current language.

use std::collections::{BTreeMap, BTreeSet};

use super::study::Study;
use crate::experiment::{Grid, SCENARIO, Sweep, load};
use crate::metric::Metric;
use crate::provenance::Provenance;
use engine::base::tr;
use engine::world::plan::Action;
use scenario::{FAULT, Setting, has_steps};
use support::{counted, shorten, width};

/// The number of columns that a value of a sweep may take in a label.
const MAX_VALUE: usize = 40;
/// The length limit for the name of a variant in a sentence, for each sweep.
const MAX_NAME: usize = 34;

impl Study<'_> {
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
        let title = self.subject_title();
        let trials = self.trial_count_text();
        let settings = self.results.grid.identity.settings.iter();
        let with_unit =
            |text: &str| text.parse().map_or(text.into(), |it: Setting| it.with_unit().to_string());
        let mut details =
            Vec::from_iter(settings.map(|text| with_unit(text.trim_start_matches('-'))));
        details.push(trials);
        tr!("{title} ({})", "{title}（{}）", details.join(&tr!(", ", "，")))
    }

    fn subject_title(&self) -> String {
        let scenarios = self.results.grid.scenario_count();
        let title = if scenarios > 1 {
            counted(scenarios, "scenario", "个场景")
        } else {
            self.texts.title.clone()
        };
        let faults = self.drills();
        if faults == 0 {
            return title;
        }
        let faults = counted(faults, "standard fault", "种标准故障");
        tr!("{title} under {faults}", "{title}，{faults}")
    }

    fn trial_count_text(&self) -> String {
        let points = 0..self.results.grid.points.len();
        let sizes: BTreeSet<usize> = points.map(|point| self.trials(point).len()).collect();
        let each = counted(sizes.last().copied().unwrap_or(0), "trial", "次试验");
        match self.results.stopped_at() {
            Some(progress) => progress.to_string(),
            None if !self.is_comparison() => each,
            None if sizes.len() == 1 => tr!("{each} each, same seeds", "各 {each}，种子相同"),
            None => tr!("up to {each} each, same seeds", "各至多 {each}，种子相同"),
        }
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

    /// Returns a point's value in each sweep.
    pub(super) fn values_at(&self, point: usize) -> Vec<String> {
        let indices = self.results.grid.points[point].at.iter().enumerate();
        indices.map(|(sweep, &index)| self.sweep_values[sweep][index].clone()).collect()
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
        for Setting { key, value } in self.variant_settings(point).map(Setting::with_unit) {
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
        fitting.unwrap_or_else(|| shorten(&self.variant_label(point), room))
    }
}

/// Returns the values of a sweep. Times have their unit, unless rounding makes two alike.
pub(super) fn sweep_values(sweep: &Sweep) -> Vec<String> {
    let settings = sweep.settings();
    let write = |setting: &Setting| match setting.duration() {
        Some(time) if setting.key != SCENARIO => time.readable(),
        _ => shorten(&setting.value, MAX_VALUE),
    };
    let values: Vec<String> = settings.iter().map(write).collect();
    if values.iter().collect::<BTreeSet<_>>().len() == values.len() {
        return values;
    }
    settings.into_iter().map(|setting| setting.value).collect()
}

/// What reports take from the scenarios, in the current language.
pub(super) struct ScenarioTexts {
    title: String,
    /// Whether a scenario has no step that does anything, and no standard fault either.
    pub lacks_faults: bool,
    /// The display text of each expectation, by its stored text.
    expectations: BTreeMap<String, String>,
}

impl ScenarioTexts {
    pub(super) fn load(grid: &Grid, provenance: &Provenance) -> ScenarioTexts {
        let mut title = grid.identity.title.clone();
        let mut expectations = BTreeMap::new();
        let mut lacks_faults = false;
        for index in 0..grid.scenario_count() {
            let point = index * grid.points.len() / grid.scenario_count();
            let source = provenance.source(index);
            let settings = grid.settings(point);
            let has_fault = settings.iter().any(|setting| setting.key == FAULT);
            // The machine that merges folders may lack the scenario's configuration files.
            let Ok(scenario) = load(&source, &settings) else {
                lacks_faults |= !has_fault && !has_steps(&source.text);
                continue;
            };
            let mut actions = scenario.plan.steps.iter().map(|step| &step.action);
            lacks_faults |=
                !has_fault && actions.all(|action| matches!(action, Action::Say { .. }));
            if index == 0 {
                title = match grid.title_of_faults(&source.text) {
                    Some(title) => title.to_string(),
                    None => scenario.localized_title().into(),
                };
            }
            for expectation in &scenario.script.expectations {
                let expect = &expectation.expect;
                expectations.insert(expect.to_string(), expect.text());
            }
        }
        ScenarioTexts { title, lacks_faults, expectations }
    }
}
