//! The combinations of settings that an experiment compares.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{experiment::Identity, range, report::rows::TrialRow};
use engine::base::{Error, Localized, error, localized, text};
use engine::rerun::drills::{NO_FAULT, StandardFault};
use scenario::{FAULT, Setting, has_steps};
use support::{Order as _, grouped};

/// The key of the first sweep if an experiment compares scenarios. Its values are their names.
pub const SCENARIO: &str = "scenario";
/// Maximum number of points in a grid.
pub const MAX_POINTS: usize = 10_000;

/// All points of an experiment.
#[derive(Clone, Debug)]
pub struct Grid {
    pub identity: Identity,
    pub points: Vec<Point>,
}

impl Grid {
    /// Builds the Cartesian product of all sweeps. The last sweep varies fastest.
    ///
    /// # Errors
    /// If there are too many points or a key is set twice.
    pub fn new(identity: Identity) -> Result<Grid, Error> {
        let sweeps = &identity.sweeps;
        for (i, Sweep { key, .. }) in sweeps.iter().enumerate() {
            let prefix = format!("{key}=");
            let is_fixed =
                identity.settings.iter().any(|s| s.trim_start_matches('-').starts_with(&prefix));
            if is_fixed || sweeps[..i].iter().any(|earlier| earlier.key == *key) {
                return Err(error!("`{key}` is set twice", "`{key}` 被设置了两次"));
            }
        }
        let size = sweeps.iter().try_fold(1usize, |n, s| n.checked_mul(s.values.len()));
        let size = size.filter(|&n| n <= MAX_POINTS).ok_or_else(|| {
            let most = grouped(MAX_POINTS);
            error!("the sweeps have more than {most} combinations", "取值组合超过了 {most} 种")
                .with_help(text!("use fewer values", "请减少取值"))
        })?;
        let points = (0..size).map(|index| Point::new(&identity, index)).collect();
        Ok(Grid { identity, points })
    }

    /// Returns the settings that the sweeps vary, with their values at this point of the grid.
    pub(crate) fn swept_settings(&self, point: usize) -> impl Iterator<Item = Setting> + '_ {
        let sweeps = self.identity.sweeps.iter().zip(&self.points[point].at);
        sweeps.map(|(sweep, &v)| Setting { key: sweep.key.clone(), value: sweep.values[v].clone() })
    }

    /// Returns the number of scenarios that the experiment compares, or 1.
    pub(crate) fn scenario_count(&self) -> usize {
        self.sweep_of_scenarios().map_or(1, |sweep| sweep.values.len())
    }

    /// Stored experiments have no field for several scenarios, so these are their first sweep.
    pub fn sweep_of_scenarios(&self) -> Option<&Sweep> {
        self.identity.sweeps.first().filter(|sweep| sweep.key == SCENARIO)
    }

    /// Returns the name under which a scenario's file is stored. Two scenarios may have different
    /// files of the same name.
    pub(super) fn file_key(&self, scenario: usize, name: &str) -> String {
        match self.sweep_of_scenarios() {
            Some(scenarios) if scenario > 0 => format!("{}: {name}", scenarios.values[scenario]),
            _ => name.into(),
        }
    }

    /// Returns the index of a point's scenario.
    pub fn scenario_of(&self, point: usize) -> usize {
        if self.scenario_count() > 1 { self.points[point].at[0] } else { 0 }
    }

    /// Returns whether there is more than one variant, apart from the faults of a review.
    pub fn is_comparison(&self) -> bool {
        self.points.len() > self.faults().len().max(1)
    }

    /// Returns a title for all points if a sweep of faults replaces the steps, and so the title, of
    /// this scenario.
    pub(crate) fn title_of_faults(&self, scenario: &str) -> Option<Localized> {
        let is_swept = self.identity.sweeps.iter().any(|sweep| sweep.key == FAULT);
        (is_swept && has_steps(scenario)).then_some(localized("Standard faults", "标准故障"))
    }

    /// Returns the faults of a review, in which the other sweeps are compared under each of them.
    /// Empty for other experiments.
    pub(crate) fn faults(&self) -> Vec<&'static StandardFault> {
        match &self.identity.sweeps[..] {
            [_, .., last] if last.key == FAULT => {
                let faults = last.values.iter().map(|name| StandardFault::find(name));
                faults.collect::<Option<_>>().unwrap_or_default()
            }
            _ => Vec::new(),
        }
    }

    /// Returns all settings that change the scenario at a point.
    pub fn settings(&self, point: usize) -> Vec<Setting> {
        let fixed = self.identity.settings.iter().filter_map(|setting| setting.parse().ok());
        let selects_scenario = |it: &Setting| it.key == SCENARIO && self.scenario_count() > 1;
        fixed.chain(self.swept_settings(point).skip_while(selects_scenario)).collect()
    }

    /// Returns the index of the point with this label.
    pub(crate) fn find(&self, label: &str) -> Option<usize> {
        self.points.iter().position(|p| p.label == label)
    }

    /// Returns the index of each point, keyed by label.
    pub fn numbers(&self) -> BTreeMap<&str, usize> {
        self.points.iter().enumerate().map(|(i, p)| (p.label.as_str(), i)).collect()
    }

    /// Sorts rows by point, then by trial.
    pub(crate) fn in_order(&self, rows: &mut [TrialRow]) {
        let numbers = self.numbers();
        rows.order_by_key(|r| (numbers.get(r.variant.as_str()).copied(), r.trial));
    }
}

/// One combination of settings.
#[derive(Clone, Debug)]
pub struct Point {
    /// The swept settings as `key=value key=value`. Without a sweep, the scenario's name.
    pub label: String,
    /// Index of this point's value in each sweep.
    pub at: Vec<usize>,
}

impl Point {
    fn new(identity: &Identity, index: usize) -> Point {
        let mut at = vec![0; identity.sweeps.len()];
        let mut rest = index;
        for (choice, sweep) in at.iter_mut().zip(&identity.sweeps).rev() {
            *choice = rest % sweep.values.len();
            rest /= sweep.values.len();
        }
        let mut words = Vec::new();
        for (Sweep { key, values }, &choice) in identity.sweeps.iter().zip(&at) {
            // Earlier releases ran a review's files only without a fault, under these labels.
            if key != FAULT || values[choice] != NO_FAULT {
                words.push(format!("{key}={}", values[choice]));
            }
        }
        let label = if words.is_empty() { identity.scenario.clone() } else { words.join(" ") };
        Point { label, at }
    }
}

/// A setting with several values to try: `KEY=A,B,C`. Each may be a range.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sweep {
    /// The name of the setting.
    pub key: String,
    /// The values to try.
    pub values: Vec<String>,
}

impl Sweep {
    pub fn settings(&self) -> Vec<Setting> {
        let setting = |value: &String| Setting { key: self.key.clone(), value: value.clone() };
        self.values.iter().map(setting).collect()
    }
}

impl std::str::FromStr for Sweep {
    type Err = Error;

    fn from_str(text: &str) -> Result<Sweep, Error> {
        let Setting { key, value } = text.parse()?;
        let mut values = Vec::new();
        for value in split_values(&value) {
            values.extend(range::expand(&value)?);
        }
        if values.iter().any(String::is_empty) {
            return Err(error!(
                "`{text}` has an empty value; write, for example, {key}=1000,2000",
                "`{text}` 中有空值，应写成 {key}=1000,2000 这样"
            ));
        }
        for (i, value) in values.iter().enumerate() {
            if values[..i].contains(value) {
                return Err(error!(
                    "`{text}` lists {value} twice",
                    "`{text}` 中 {value} 出现了两次"
                ));
            }
        }
        Ok(Sweep { key, values })
    }
}

/// Splits a text at its commas, except for those in a table or in a list such as `["n1","n4"]`.
fn split_values(text: &str) -> Vec<String> {
    let mut depth = 0_usize;
    let values = text.split(|c| {
        match c {
            '[' | '{' => depth += 1,
            ']' | '}' => depth = depth.saturating_sub(1),
            _ => {}
        }
        c == ',' && depth == 0
    });
    values.map(|value| value.trim().to_string()).collect()
}
