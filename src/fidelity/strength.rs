//! Measures how strong the test behind "agrees" is, with a model that is wrong on purpose.

use std::path::Path;
use std::sync::Arc;

use super::agreement::{self, REAL_TRIALS, SIMULATED_TRIALS};
use crate::base::Error;
use crate::lab::parallel::par_map;
use crate::lab::report::rows::TrialRow;
use crate::real_server::Executable;
use crate::redis::rules::Version;
use crate::scenario::{self, Scenario, library};

const FOLDER: &str = "verify/";

/// The scenarios of one folder, with their trials on a real program.
pub(crate) struct Yardstick {
    pub version: Version,
    scenarios: Vec<Measured>,
}

struct Measured {
    name: String,
    model: Scenario,
    real: Vec<TrialRow>,
}

impl Yardstick {
    /// Runs the real trials. A scenario in which the sound model differs would seem to notice every
    /// mistake, and is left out.
    ///
    /// # Errors
    /// If the program cannot run one of the scenarios.
    pub fn record(program: &Arc<Executable>) -> Result<Yardstick, Error> {
        let version = program.release.version().unwrap_or_default();
        let mut scenarios = Vec::new();
        for path in library::all_paths().filter(|path| library::inside(path).starts_with(FOLDER)) {
            let mut model = scenario::load(Path::new(&path))?;
            let mut real = model.clone();
            real.install(program)?;
            Arc::make_mut(&mut model.plan).set_version(version);
            let name = library::inside(&path).trim_start_matches(FOLDER).into();
            let measured = Measured { name, model, real: trials(&real, REAL_TRIALS) };
            if measured.agrees_with(&measured.model) {
                scenarios.push(measured);
            }
        }
        Ok(Yardstick { version, scenarios })
    }

    /// Returns the first scenario in which the model differs from the program after a change.
    pub fn first_difference(&self, change: &dyn Fn(&mut Scenario)) -> Option<String> {
        for measured in &self.scenarios {
            let mut changed = measured.model.clone();
            change(&mut changed);
            if !measured.agrees_with(&changed) {
                return Some(measured.name.clone());
            }
        }
        None
    }
}

impl Measured {
    fn agrees_with(&self, model: &Scenario) -> bool {
        agreement::compare(trials(model, SIMULATED_TRIALS), self.real.clone()).passes
    }
}

fn trials(scenario: &Scenario, count: u64) -> Vec<TrialRow> {
    par_map(count as usize, |trial| agreement::trial(scenario, trial as u64, scenario.seed))
}
