//! Runs the trials of the model, and of a real program on the same simulated clock and network.

use super::recorder_trials::RecorderTrials;
use crate::fidelity::agreement::{self, Judgement};
use crate::fidelity::compare::Comparison;
use crate::fidelity::request::Request;
use engine::base::Error;
use engine::real_server::Executable;
use engine::redis::rules::{Rules, rule};
use lab::rows::TrialRow;
use scenario::{OFF, Scenario};
use std::path::Path;
use std::sync::Arc;
use support::{Job, par_filter_map};

/// Compares a scenario whose script is that of a recording.
pub(crate) fn judge_recording(
    request: &Request<'_>,
    path: &str,
    scenario: &Scenario,
    program: &Arc<Executable>,
    job: &Job,
) -> Result<Judgement, Error> {
    let real = match request.out {
        Some(dir) => stored_trials(request, dir, path, scenario, program, job)?,
        None => real_trials(request, scenario, program, job)?,
    };
    Ok(Judgement::of(&compare(request, scenario, program, real, job)?))
}

/// Returns the real trials of a built-in scenario from the folder, or runs and stores them. They do
/// not depend on the model, so a changed model is compared again in a fraction of the time.
fn stored_trials(
    request: &Request<'_>,
    dir: &Path,
    path: &str,
    scenario: &Scenario,
    program: &Arc<Executable>,
    job: &Job,
) -> Result<Vec<TrialRow>, Error> {
    let dir = dir.join(program.to_string()).join(library::inside(path));
    let source = scenario::source(Path::new(path))?;
    let (store, stored) =
        request.open_store(&dir, &source, scenario, format!("server={program}"), None, job)?;
    if stored.len() as u64 >= request.trials {
        job.advance(request.trials);
        return Ok(stored);
    }
    let rows = real_trials(request, scenario, program, job)?;
    for row in rows.iter().filter(|row| stored.iter().all(|old| old.trial != row.trial)) {
        store.add(row)?;
    }
    Ok(rows)
}

/// Returns the scenario without the rules that `--set` has changed, which are for the model alone.
pub(crate) fn real_side(request: &Request<'_>, scenario: &Scenario) -> Scenario {
    let mut real = scenario.clone();
    for changed in request.set.iter().filter_map(|setting| rule(&setting.key)) {
        for node in &mut Arc::make_mut(&mut real.plan).nodes {
            let usual = Rules::of(node.rules.version).value(changed);
            let reset = Arc::make_mut(&mut node.rules).set(changed.key, &usual);
            reset.unwrap_or_else(|e| unreachable!("{e}"));
        }
    }
    real
}

pub fn real_trials(
    request: &Request<'_>,
    scenario: &Scenario,
    program: &Arc<Executable>,
    job: &Job,
) -> Result<Vec<TrialRow>, Error> {
    let mut real = real_side(request, scenario);
    real.install(program)?;
    trials(&real, request.trials, request.seed, job)
}

pub fn compare(
    request: &Request<'_>,
    scenario: &Scenario,
    program: &Executable,
    real: Vec<TrialRow>,
    job: &Job,
) -> Result<Comparison, Error> {
    let mut model = scenario.clone();
    let version = request.version.or(program.release.version()).unwrap_or_default();
    Arc::make_mut(&mut model.plan).set_version(version);
    Arc::make_mut(&mut model.plan).forms_like_real = true;
    // A change to what the scenario's own version does anyway has left no trace in its rules.
    for setting in request.set.iter().filter(|set| rule(&set.key).is_some() && set.value != OFF) {
        Arc::make_mut(&mut model.plan).set_rule(&setting.key, &setting.value)?;
    }
    Ok(agreement::compare(trials(&model, request.simulated, request.seed, job)?, real))
}

fn trials(scenario: &Scenario, count: u64, seed: u64, job: &Job) -> Result<Vec<TrialRow>, Error> {
    if let Some(oracle) = &scenario.oracle {
        return RecorderTrials { count, seed }.run(scenario, &oracle.scenario, None, job);
    }
    Ok(par_filter_map(count as usize, |trial| {
        if job.is_stopped() {
            return None;
        }
        let row = agreement::trial(scenario, trial as u64, seed);
        job.advance(1);
        Some(row)
    }))
}
