//! `slotscope verify --virtual` and `--all`: compares the model with real programs that run on the
//! same simulated clock and network.

use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

use super::{VerifyArgs, open_store, recording::Replay};
use crate::base::{Error, Lang, error, text, tr};
use crate::cli::destinations::Destinations;
use crate::cli::exit::Exit;
use crate::cli::{Format, Job, lab, output};
use crate::fidelity::agreement::{self, Agreement, Judged, Judgement};
use crate::fidelity::compare::Comparison;
use crate::fidelity::report::text;
use crate::files::replace_file;
use crate::lab::parallel::par_filter_map;
use crate::lab::report::rows::TrialRow;
use crate::real_server::Executable;
use crate::redis::rules::{Rules, rule};
use crate::scenario::{self, Directives, Loaded, Scenario, library, real::obstacles, vary::OFF};

const MIN_REAL: u64 = 3;
const MIN_SIMULATED: u64 = 40;
/// `--all` leaves out larger deployments.
const MOST_NODES: usize = 50;

/// Compares one scenario.
pub(super) fn one(
    args: &VerifyArgs,
    scenario: &Scenario,
    program: &Arc<Executable>,
) -> Result<ExitCode, Error> {
    let job = Job::new(args.trials + args.simulated, &tr!("trials", "次试验"));
    check_trials(args)?;
    let comparison = args.format.lang().scope(|| {
        let real = real_trials(args, scenario, program, &job)?;
        compare(args, scenario, program, real, &job)
    });
    job.bar.finish_and_clear();
    let comparison = comparison?;
    if job.is_stopped() {
        return Ok(Exit::Interrupted.into());
    }
    if args.format == Format::Json {
        output::json(&comparison)?;
    } else {
        let mut report = output::report();
        text::describe(&comparison, Some(program.title()), &mut report);
        output::show(&report)?;
    }
    Ok(Exit::Found.when(!comparison.passes))
}

/// Compares every built-in scenario with each program.
pub(super) fn all(args: &VerifyArgs, programs: &[Arc<Executable>]) -> Result<ExitCode, Error> {
    check_trials(args)?;
    Destinations::default()
        .file("--table", args.table.as_deref())
        .folder("--out", args.out.as_deref())
        .check()?;
    let mut paths = Vec::from_iter(library::all_paths());
    // The aimed scenarios compare two builds, and would double the time.
    paths.retain(|path| !library::inside(path).starts_with(library::AIMED));
    paths.sort();
    let comparisons = (paths.len() * programs.len()) as u64;
    let job = Job::new(comparisons * (args.trials + args.simulated), &tr!("trials", "次试验"));
    // The table is a page of the book.
    let lang = if args.table.is_some() { Lang::En } else { args.format.lang() };
    let mut agreement = Agreement::new(programs, args.trials, args.simulated);
    for path in &paths {
        let scenario = Loaded::load_with(Path::new(path), &args.set, Directives::Known)?.scenario;
        let mut results = Vec::new();
        for program in programs {
            results.push(lang.scope(|| judge(args, path, &scenario, program, &job))?);
            if job.is_stopped() {
                job.bar.finish_and_clear();
                return Ok(Exit::Interrupted.into());
            }
        }
        agreement.scenarios.push(Judged { name: library::inside(path).to_string(), results });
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
        replace_file(path, lang.scope(|| agreement.markdown()).as_bytes())?;
    }
    Ok(Exit::Found.when(agreement.has_differences()))
}

/// With fewer trials, no difference would be significant, and everything would seem to agree.
fn check_trials(args: &VerifyArgs) -> Result<(), Error> {
    if args.trials >= MIN_REAL && args.simulated >= MIN_SIMULATED {
        return Ok(());
    }
    Err(error!("so few trials cannot show a difference", "试验次数太少，看不出任何差异").with_help(
        text!(
            "use at least --trials {MIN_REAL} and --simulated {MIN_SIMULATED}",
            "请至少使用 --trials {MIN_REAL} 和 --simulated {MIN_SIMULATED}"
        ),
    ))
}

fn judge(
    args: &VerifyArgs,
    path: &str,
    scenario: &Scenario,
    program: &Arc<Executable>,
    job: &Job,
) -> Result<Judgement, Error> {
    let mut obstacles = obstacles(&real_side(args, scenario), program);
    if scenario.plan.nodes.len() > MOST_NODES {
        obstacles.push(tr!(
            "more than {MOST_NODES} servers take minutes for each trial, so only `--virtual` runs them",
            "超过 {MOST_NODES} 个服务器时每次试验要几分钟，所以只有 `--virtual` 会运行它们"
        ));
    }
    if !obstacles.is_empty() {
        job.advance(args.trials + args.simulated);
        return Ok(Judgement::CannotRun(obstacles));
    }
    let real = match &args.out {
        Some(dir) => stored_trials(args, dir, path, scenario, program, job)?,
        None => real_trials(args, scenario, program, job)?,
    };
    let judgement = Judgement::of(&compare(args, scenario, program, real, job)?);
    // All of them take about an hour.
    if let Judgement::Differs(metrics) = &judgement
        && output::report().is_verbose()
    {
        let line = format!("{} ({}): {}", scenario.name, program.title(), metrics.join("; "));
        job.bar.suspend(|| output::note(line));
    }
    Ok(judgement)
}

/// Returns the real trials of a built-in scenario from the folder, or runs and stores them. They do
/// not depend on the model, so a changed model is compared again in a fraction of the time.
fn stored_trials(
    args: &VerifyArgs,
    dir: &Path,
    path: &str,
    scenario: &Scenario,
    program: &Arc<Executable>,
    job: &Job,
) -> Result<Vec<TrialRow>, Error> {
    let dir = dir.join(program.to_string()).join(library::inside(path));
    let source = scenario::source(Path::new(path))?;
    let (store, stored) =
        open_store(args, &dir, &source, scenario, vec![format!("server={program}")])?;
    if stored.len() as u64 >= args.trials {
        job.advance(args.trials);
        return Ok(stored);
    }
    let rows = real_trials(args, scenario, program, job)?;
    for row in rows.iter().filter(|row| stored.iter().all(|old| old.trial != row.trial)) {
        store.add(row)?;
    }
    Ok(rows)
}

/// Returns the scenario without the rules that `--set` has changed, which are for the model alone.
fn real_side(args: &VerifyArgs, scenario: &Scenario) -> Scenario {
    let mut real = scenario.clone();
    for changed in args.set.iter().filter_map(|setting| rule(&setting.key)) {
        for node in &mut Arc::make_mut(&mut real.plan).nodes {
            let usual = Rules::of(node.rules.version).value(changed);
            let reset = Arc::make_mut(&mut node.rules).try_set(changed.key, &usual);
            reset.unwrap_or_else(|e| unreachable!("{e}"));
        }
    }
    real
}

fn real_trials(
    args: &VerifyArgs,
    scenario: &Scenario,
    program: &Arc<Executable>,
    job: &Job,
) -> Result<Vec<TrialRow>, Error> {
    let mut real = real_side(args, scenario);
    real.install(program)?;
    trials(&real, args.trials, args.seed, job)
}

fn compare(
    args: &VerifyArgs,
    scenario: &Scenario,
    program: &Executable,
    real: Vec<TrialRow>,
    job: &Job,
) -> Result<Comparison, Error> {
    let mut model = scenario.clone();
    let version = args.version.or(program.release.version()).unwrap_or_default();
    Arc::make_mut(&mut model.plan).set_version(version);
    // A change to what the scenario's own version does anyway has left no trace in its rules.
    for setting in args.set.iter().filter(|set| rule(&set.key).is_some() && set.value != OFF) {
        Arc::make_mut(&mut model.plan).set_rule(&setting.key, &setting.value)?;
    }
    Ok(agreement::compare(trials(&model, args.simulated, args.seed, job)?, real))
}

fn trials(scenario: &Scenario, count: u64, seed: u64, job: &Job) -> Result<Vec<TrialRow>, Error> {
    if let Some(oracle) = &scenario.oracle {
        let replay = Replay {
            trials: count,
            seed,
            recording: None,
            report: None,
            format: lab::LabFormat::Text,
        };
        return replay.run_trials(scenario, &oracle.scenario, None, job);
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
