//! The experiments of `slotscope lab`, for Rust programs.

use std::fmt::Display;
use std::path::PathBuf;

use super::experiment::{Experiment, FORMAT, Identity, Sweep};
use super::report::tidy::{self, Row};
use engine::base::Error;
use scenario::Scenario;
use support::par_map;

/// An experiment. Its trials are those that `slotscope lab` runs with the same options.
#[derive(Clone, Debug)]
#[must_use]
pub struct Lab {
    scenario: PathBuf,
    settings: Vec<String>,
    sweeps: Vec<(String, String)>,
    trials: u64,
    seed: u64,
}

impl Lab {
    /// Begins an experiment with a scenario file, or with the name of a built-in scenario.
    pub fn new(scenario: impl Into<PathBuf>) -> Lab {
        Lab {
            scenario: scenario.into(),
            settings: Vec::new(),
            sweeps: Vec::new(),
            trials: 100,
            seed: 1,
        }
    }

    /// Changes a setting in all trials, like `--set`.
    pub fn set(mut self, key: &str, value: impl Display) -> Lab {
        self.settings.push(format!("{key}={value}"));
        self
    }

    /// Repeats the trials for each value of a setting, like `--sweep`. Several sweeps form a grid.
    pub fn sweep(mut self, key: &str, values: impl IntoIterator<Item = impl Display>) -> Lab {
        let values = Vec::from_iter(values.into_iter().map(|value| value.to_string()));
        self.sweeps.push((key.into(), values.join(",")));
        self
    }

    /// Sets the number of trials for each combination of settings. The default is 100.
    pub fn trials(self, trials: u64) -> Lab {
        Lab { trials, ..self }
    }

    /// Sets the seed of the first trial. The default is 1.
    pub fn seed(self, seed: u64) -> Lab {
        Lab { seed, ..self }
    }

    /// Runs the trials on all cores, and returns a row for each. The last sweep varies fastest.
    ///
    /// # Errors
    /// If the scenario or a setting is invalid, or a setting cannot affect the scenario.
    pub fn run(&self) -> Result<Vec<Row>, Error> {
        let source = Scenario::load(&self.scenario)?.source;
        let sweeps =
            self.sweeps.iter().map(|(key, values)| format!("{key}={values}").parse::<Sweep>());
        let identity = Identity {
            format: FORMAT,
            scenario: source.name.clone(),
            title: String::new(),
            text: source.text.clone(),
            settings: self.settings.clone(),
            sweeps: sweeps.collect::<Result<_, _>>()?,
            first_seed: self.seed,
            trials: self.trials,
            precision: None,
        };
        let experiment = Experiment::of(vec![source], identity, &[])?;
        experiment.check_settings()?;
        let each = self.trials as usize;
        let count = experiment.grid.points.len() * each;
        let trials = par_map(count, |i| experiment.trial(i / each, (i % each) as u64));
        Ok(tidy::rows(&experiment.grid, &trials).collect())
    }
}
