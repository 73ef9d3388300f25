//! `slotscope verify --virtual` and `--all`: compares the model with real programs that run on the
//! same simulated clock and network.

use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

use super::{VerifyArgs, recording::Replay};
use crate::base::{Lang, tr};
use crate::cli::{Format, Job, lab, output};
use crate::fidelity::agreement::{self, Agreement, Judged, Judgement};
use crate::fidelity::compare::Comparison;
use crate::fidelity::report::text;
use crate::files::{check_writable, write_whole};
use crate::lab::measure::measure;
use crate::lab::parallel::par_filter_map;
use crate::lab::report::rows::TrialRow;
use crate::real::Executable;
use crate::scenario::{self, Scenario, library, real::obstacles};

/// Compares one scenario.
pub(super) fn one(
    args: &VerifyArgs,
    scenario: &Scenario,
    program: &Arc<Executable>,
) -> Result<ExitCode, String> {
    let job = Job::new(args.trials + args.simulated, &tr!("trials", "次试验"));
    let comparison = args.format.lang().scope(|| compare(args, scenario, program, &job));
    job.bar.finish_and_clear();
    let comparison = comparison?;
    if job.is_stopped() {
        return Ok(ExitCode::from(130));
    }
    if args.format == Format::Json {
        output::json(&comparison)?;
    } else {
        let mut report = output::report();
        text::describe(&comparison, Some(program.title()), &mut report);
        output::show(&report)?;
    }
    Ok(ExitCode::from(if comparison.passes { 0 } else { 3 }))
}

/// Compares every built-in scenario with each program.
pub(super) fn all(args: &VerifyArgs, programs: &[Arc<Executable>]) -> Result<ExitCode, String> {
    if let Some(path) = &args.table {
        check_writable(path)?;
    }
    let mut paths = Vec::from_iter(library::all_paths());
    paths.sort();
    let job = Job::new(0, &tr!("trials", "次试验"));
    let mut scenarios = Vec::new();
    for path in &paths {
        let scenario = scenario::load_with(Path::new(path), &args.set)?;
        let runs = programs.iter().filter(|program| obstacles(&scenario, program).is_empty());
        job.bar.inc_length(runs.count() as u64 * (args.trials + args.simulated));
        scenarios.push((library::inside(path).to_string(), scenario));
    }
    // The table is a page of the book.
    let lang = if args.table.is_some() { Lang::En } else { args.format.lang() };
    let mut agreement = Agreement::new(programs, args.trials, args.simulated);
    for (name, scenario) in scenarios {
        let mut results = Vec::new();
        for program in programs {
            results.push(lang.scope(|| judge(args, &scenario, program, &job))?);
            if job.is_stopped() {
                job.bar.finish_and_clear();
                return Ok(ExitCode::from(130));
            }
        }
        agreement.scenarios.push(Judged { name, results });
    }
    job.bar.finish_and_clear();
    if args.format == Format::Json {
        output::json(&agreement)?;
    } else {
        let mut report = output::report();
        agreement.describe(&mut report);
        output::show(&report)?;
    }
    if let Some(path) = &args.table {
        write_whole(path, lang.scope(|| agreement.markdown()).as_bytes())?;
    }
    Ok(ExitCode::from(if agreement.has_differences() { 3 } else { 0 }))
}

fn judge(
    args: &VerifyArgs,
    scenario: &Scenario,
    program: &Arc<Executable>,
    job: &Job,
) -> Result<Judgement, String> {
    let obstacles = obstacles(scenario, program);
    if !obstacles.is_empty() {
        return Ok(Judgement::CannotRun(obstacles));
    }
    Ok(Judgement::of(&compare(args, scenario, program, job)?))
}

fn compare(
    args: &VerifyArgs,
    scenario: &Scenario,
    program: &Arc<Executable>,
    job: &Job,
) -> Result<Comparison, String> {
    let mut real = scenario.clone();
    real.install(program)?;
    let mut model = scenario.clone();
    let version = args.version.or(program.release.version()).unwrap_or_default();
    Arc::make_mut(&mut model.plan).set_version(version);
    let simulated = trials(&model, args.simulated, args.seed, job)?;
    let real = trials(&real, args.trials, args.seed, job)?;
    Ok(agreement::compare(simulated, real))
}

fn trials(scenario: &Scenario, count: u64, seed: u64, job: &Job) -> Result<Vec<TrialRow>, String> {
    if let Some(oracle) = &scenario.oracle {
        let replay = Replay {
            trials: count,
            seed,
            recording: None,
            report: None,
            format: lab::Format::Text,
        };
        return replay.run_trials(scenario, &oracle.scenario, None, job);
    }
    Ok(par_filter_map(count as usize, |trial| {
        if job.is_stopped() {
            return None;
        }
        let trial = trial as u64;
        let seed = seed.wrapping_add(trial);
        // The names of some metrics contain sentences.
        let outcome = Lang::En.scope(|| scenario.run(seed, scenario.explained_at()));
        job.advance(1);
        Some(TrialRow {
            trial,
            seed,
            variant: scenario.name.clone(),
            ok: outcome.ok(),
            digest: outcome.world.trace.digest.to_string(),
            metrics: Lang::En.scope(|| measure(&outcome)),
        })
    }))
}
