//! The trials of an experiment as a table for analysis: the swept settings first, and then the
//! figures of the CSV under identifiers with units.

use std::collections::BTreeSet;

use serde::ser::{Serialize, SerializeMap, Serializer};

use super::csv::{absent_causes, capped_downtime, longest_time};
use super::rows::TrialRow;
use crate::grid::Grid;
use crate::metric::{self, Metric, identifier};
use scenario::Setting;

/// One trial. It is serialised as one flat object, like a line of `slotscope lab --format rows`.
#[derive(Clone, Debug, PartialEq)]
pub struct Row {
    /// The name of each swept setting as an identifier, and its value as it was given.
    pub settings: Vec<(String, String)>,
    /// Counts from 0 for each combination of settings.
    pub trial: u64,
    pub seed: u64,
    /// Whether all expectations were met, and all invariants held.
    pub ok: bool,
    /// The swept times in milliseconds, and then the metrics. `None` was not measured.
    pub figures: Vec<(String, Option<f64>)>,
    /// Two runs with the same digest are identical.
    pub digest: String,
}

impl Row {
    /// Returns the value of a swept setting, such as `cluster-node-timeout`.
    pub fn setting(&self, key: &str) -> Option<&str> {
        let key = identifier(key);
        self.settings.iter().find(|(name, _)| *name == key).map(|(_, value)| value.as_str())
    }

    /// Returns a figure such as `outage_ms` or `n_writes_lost`, if it was measured.
    pub fn figure(&self, name: &str) -> Option<f64> {
        self.figures.iter().find(|(known, _)| known == name).and_then(|(_, value)| *value)
    }
}

impl Serialize for Row {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        for (name, value) in &self.settings {
            map.serialize_entry(name, value)?;
        }
        map.serialize_entry("trial", &self.trial)?;
        map.serialize_entry("seed", &self.seed)?;
        map.serialize_entry("ok", &self.ok)?;
        for (name, value) in &self.figures {
            match value {
                Some(count) if count.fract() == 0.0 && !name.ends_with("_ms") => {
                    map.serialize_entry(name, &(*count as i64))?;
                }
                _ => map.serialize_entry(name, value)?,
            }
        }
        map.serialize_entry("digest", &self.digest)?;
        map.end()
    }
}

/// Gives each column a name that no other has.
struct ColumnNames(BTreeSet<String>);

impl ColumnNames {
    fn unique(&mut self, mut name: String) -> String {
        while !self.0.insert(name.clone()) {
            name.push('_');
        }
        name
    }
}

/// Returns a row for each trial. All have the same columns.
pub fn rows<'a>(grid: &'a Grid, trials: &'a [TrialRow]) -> impl Iterator<Item = Row> + 'a {
    let stored = BTreeSet::from_iter(trials.iter().flat_map(|trial| trial.metrics.keys()));
    let mut metrics = Vec::from_iter(stored.into_iter().map(|name| Metric::parse(name)));
    metrics.extend(absent_causes(trials));
    metrics.sort_by_cached_key(Metric::position);

    let fixed = ["trial", "seed", "ok", "digest", "no_recovery", "capped_outage_ms"];
    let mut names = ColumnNames(fixed.map(String::from).into());
    let metrics = Vec::from_iter(metrics.into_iter().map(|it| (names.unique(it.identifier()), it)));
    // The name of each sweep and, if it is about a time, the name of that time in ms.
    let mut sweeps = Vec::new();
    for sweep in &grid.identity.sweeps {
        let name = names.unique(identifier(&sweep.key));
        let is_time = sweep.settings().iter().any(|setting| setting.duration().is_some());
        sweeps.push((name.clone(), is_time.then(|| names.unique(name + "_ms"))));
    }

    let cap = longest_time(trials);
    let points = grid.numbers();
    trials.iter().map(move |trial| {
        let mut settings = Vec::new();
        let mut figures = Vec::new();
        let swept = grid.swept_settings(points[trial.variant.as_str()]);
        for ((name, name_in_ms), setting) in sweeps.iter().zip(swept) {
            figures.extend(name_in_ms.clone().map(|name| (name, in_ms(&setting))));
            settings.push((name.clone(), setting.value));
        }
        figures.extend(metrics.iter().map(|(name, it)| (name.clone(), it.cell(&trial.metrics))));
        let never_recovers = metric::never_recovers(&trial.metrics);
        figures.push(("no_recovery".into(), Some(never_recovers.into())));
        figures.push(("capped_outage_ms".into(), Some(capped_downtime(trial, cap))));
        let TrialRow { trial: number, seed, ok, ref digest, .. } = *trial;
        Row { settings, trial: number, seed, ok, figures, digest: digest.clone() }
    })
}

fn in_ms(setting: &Setting) -> Option<f64> {
    setting.duration().map(|time| time.0 as f64 / 1000.0)
}
