//! Experiments of `slotscope lab`: trials, sweeps, shards and reports.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::OnceLock;

use super::LabArgs;
use super::outputs::{Finished, MixedWarning, Outputs, remove_leftovers};
use crate::base::halt::unless_interrupted;
use crate::base::{Dur, Error, error, text, tr};
use crate::cli::exit::Exit;
use crate::cli::output;
use crate::cli::overrides::Overrides;
use crate::cli::progress::Job;
use crate::cli::servers::{ServerOptions, write_logs};
use crate::lab::experiment::{
    Experiment, FORMAT, Grid, Identity, SCENARIO, SERVER, Shard, Sweep, VERSION_OPTION,
};
use crate::lab::metric::Metric;
use crate::lab::parallel::par_filter_map;
use crate::lab::remaining::{Progress, Remaining, missing, try_share};
use crate::lab::report::course::{self, Course};
use crate::lab::report::{rows::TrialRow, verdict};
use crate::lab::store::{self, Store};
use crate::scenario::{Loaded, Source, faults::FAULT, vary::Setting};
use crate::world::World;

#[derive(clap::Args, Debug)]
pub struct ExperimentArgs {
    #[arg(long, value_name = "KEY=A,B,...", help = tr!(
        "Compare these values of a setting, such as client.wait=off,1. Can be repeated",
        "比较一项设置的几个取值，例如 client.wait=off,1。可重复使用"
    ), long_help = tr!(
        "Compare these values of a setting, with the same seeds. Several sweeps form a grid\n\n\
         KEY is a directive, a key of the scenario (client.rate), a version (node.n4.version) or \
         a rule (election.delay). `off` turns it off",
        "用相同的种子比较一项设置的几个取值。重复使用时，运行所有组合\n\n\
         KEY 可以是配置项、场景中的键（client.rate）、版本（node.n4.version）或规则（election.delay）。\
         `off` 表示关闭"
    ))]
    sweep: Vec<Sweep>,
    #[command(flatten)]
    overrides: Overrides,
    #[command(flatten)]
    pub(super) servers: ServerOptions,
    #[arg(long, value_name = "DIR", requires = "paths", help = tr!(
        "Keep the logs of the real servers, in a folder for each trial",
        "保存真实服务器的日志，每次试验一个目录"
    ))]
    log: Option<PathBuf>,

    #[command(flatten)]
    pub(super) outputs: Outputs,
    #[arg(long, value_name = "SHARE", conflicts_with = "shard", help = tr!(
        "Stop a variant once the 95% interval of its median is this narrow, such as 2%. Uses the \
         first --metric, or the outage",
        "中位数的 95% 置信区间窄到这个比例（如 2%）后，提前结束该取值的试验。针对第一个 --metric，默认针对不可用时间"
    ))]
    precision: Option<String>,
    #[arg(long, value_name = "DIR", help = tr!(
        "Store finished trials and the reports in this folder",
        "把完成的试验和报告保存到这个目录"
    ))]
    out: Option<PathBuf>,
    #[arg(long, requires = "out", help = tr!(
        "Resume the experiment in the --out folder",
        "继续 --out 目录中的实验"
    ))]
    resume: bool,
    #[arg(long, value_name = "I/N", requires = "out", help = tr!(
        "Run part I of N, for `lab merge`. `auto` or `auto/N` reads I from a Slurm array or a \
         Kubernetes indexed job",
        "只运行 N 份中的第 I 份，之后用 `lab merge` 合并。`auto` 或 `auto/N` 表示从 Slurm 作业数组或 Kubernetes 带索引作业中读取编号"
    ))]
    shard: Option<String>,
}

impl ExperimentArgs {
    /// Returns whether the scenario runs unmodified.
    pub(super) fn changes_nothing(&self) -> bool {
        self.overrides.settings().is_empty() && self.sweep.is_empty()
    }

    /// Returns the first given option, if any, that cannot be used with a scenario that reproduces
    /// a recording.
    pub(super) fn first_incompatible_option(&self) -> Option<&'static str> {
        [
            (!self.overrides.set.is_empty(), "--set"),
            (self.overrides.version.is_some(), "--version"),
            (!self.sweep.is_empty(), "--sweep"),
            (!self.outputs.metric.is_empty(), "--metric"),
            (self.precision.is_some(), "--precision"),
            (self.shard.is_some(), "--shard"),
            (self.out.is_some(), "--out"),
            (self.log.is_some(), "--log"),
            (self.outputs.html.is_some(), "--html"),
            (self.outputs.svg.is_some(), "--svg"),
            (self.outputs.fail_if_worse, "--fail-if-worse"),
        ]
        .into_iter()
        .find_map(|(given, name)| given.then_some(name))
    }
}

/// Returns the sweep that compares several scenarios. It uses their names if those differ.
fn scenario_sweep(sources: &[Source]) -> Result<Sweep, Error> {
    let names = sources.iter().map(|source| source.name.clone()).collect();
    let paths = sources.iter().map(|source| source.shown.clone()).collect();
    let are_distinct = |all: &Vec<String>| all.iter().collect::<BTreeSet<_>>().len() == all.len();
    let values = [names, paths].into_iter().find(are_distinct);
    let values =
        values.ok_or_else(|| error!("a scenario is named twice", "同一个场景出现了两次"))?;
    Ok(Sweep { key: SCENARIO.into(), values })
}

/// Returns the experiment that the scenarios, settings, sweeps and programs make.
fn design(args: &LabArgs, sources: Vec<Source>) -> Result<Experiment, Error> {
    let options = &args.experiment;
    let mut settings: Vec<String> = options.overrides.set.iter().map(Setting::to_string).collect();
    settings.extend(options.overrides.version.map(|version| format!("{VERSION_OPTION}={version}")));
    let mut sweeps = options.sweep.clone();
    if sources.len() > 1 {
        sweeps.insert(0, scenario_sweep(&sources)?);
    }
    let has_upgrade = |source: &Source| {
        Loaded::read_with(source.clone(), &options.overrides.set, options.servers.directives())
            .is_ok_and(|loaded| loaded.scenario.plan.has_upgrade())
    };
    let is_upgrade = options.servers.paths.len() > 1 && sources.iter().any(has_upgrade);
    let programs = options.servers.programs_for(is_upgrade)?;
    let values = Vec::from_iter(programs.iter().map(ToString::to_string));
    match values.as_slice() {
        [] => {}
        [program] => settings.push(format!("{SERVER}={program}")),
        _ => sweeps.push(Sweep { key: SERVER.into(), values }),
    }
    let mut identity = Identity {
        format: FORMAT,
        scenario: sources[0].name.clone(),
        title: String::new(),
        text: sources[0].text.clone(),
        settings,
        sweeps,
        first_seed: args.seed,
        trials: args.trials,
        precision: None,
    };
    let experiment = Experiment::of(sources.clone(), identity.clone(), &programs)?;
    // Scenarios without steps are compared under standard faults. Earlier releases ran them
    // without any, and their folders can still be resumed.
    let saved_sweeps = options.out.as_deref().and_then(store::sweeps_of);
    let may_add_faults = saved_sweeps.is_none_or(|all| all.iter().any(|sweep| sweep.key == FAULT));
    if may_add_faults && let Some(faults) = experiment.sweep_of_faults() {
        identity.sweeps.push(faults);
        return Experiment::of(sources, identity, &programs);
    }
    Ok(experiment)
}

/// Returns the experiment and the metrics to report, or the first error in the options.
fn prepare(args: &LabArgs, sources: Vec<Source>) -> Result<(Experiment, Vec<Metric>), Error> {
    let options = &args.experiment;
    let mut experiment = design(args, sources)?;
    options.outputs.check(&experiment.grid)?;
    let names = &options.outputs.metric;
    let metrics =
        names.iter().map(|name| experiment.metric(name)).collect::<Result<Vec<_>, _>>()?;
    if let Some(precision) = &options.precision {
        try_share(precision)?;
        let metric = precision_metric(&metrics, options.out.as_deref());
        experiment.grid.identity.precision = Some((metric.name(), precision.clone()));
    }
    for note in experiment.notes() {
        output::note(note);
    }
    Ok((experiment, metrics))
}

/// Returns the metric that `--precision` applies to. A stored experiment keeps its own measure of
/// the outage.
fn precision_metric(metrics: &[Metric], folder: Option<&Path>) -> Metric {
    let metric = metrics.first().cloned().unwrap_or(Metric::Outage);
    match metric {
        Metric::Outage | Metric::FirstWrite => {
            folder.and_then(store::earlier_precision_metric).unwrap_or(metric)
        }
        _ => metric,
    }
}

pub(super) fn run(args: &LabArgs, mut sources: Vec<Source>) -> Result<ExitCode, Error> {
    let options = &args.experiment;
    if let Some(dir) = &options.out
        && store::restore_built_in_scenarios(dir, &mut sources)
    {
        output::note(tr!(
            "the built-in scenario has changed since this experiment began, so its earlier text is used",
            "这个实验开始之后，内置场景有过改动，所以沿用当时的内容"
        ));
    }
    let (mut experiment, metrics) = prepare(args, sources)?;
    let shard = match &options.shard {
        Some(text) => Shard::try_parse(text, |name| std::env::var(name).ok())?,
        None => Shard::WHOLE,
    };
    // A shard has no reports.
    let folder = if shard.of == 1 { options.out.as_deref() } else { None };
    check_outputs(options, shard, folder)?;
    let Resumed { store, mut rows, mixed_warning } = open_store(options, &mut experiment, shard)?;
    if let Some(dir) = folder {
        remove_leftovers(dir);
    }
    let lengths =
        run_trials(&experiment, shard, &mut rows, store.as_ref(), options.log.as_deref())?;
    let stopped = Progress::of(&experiment.grid, &rows, shard);
    if let Some(progress) = stopped {
        let stopped = error!("stopped after {progress}", "已中止，完成了 {progress}");
        output::warn(stopped.with_optional_help(options.out.is_some().then(resume_help)));
    }
    let mut code = ExitCode::SUCCESS;
    if let Some(dir) = &options.out
        && shard.of > 1
    {
        let Shard { index, of } = shard;
        output::note(tr!(
            "shard {index}/{of} has {} in {}",
            "第 {index}/{of} 份的 {}已保存到 {}",
            verdict::trials(rows.len()),
            dir.display()
        ));
    } else if !rows.is_empty() {
        let is_drawn = stopped.is_none() && options.outputs.shows_requests(&metrics);
        let courses = if is_drawn { courses(&experiment, &rows, &lengths) } else { Vec::new() };
        let finished = Finished {
            grid: &experiment.grid,
            provenance: &experiment.provenance(),
            rows,
            courses,
            caveat: experiment.caveat(),
            metrics,
            mixed_warning,
        };
        code = options.outputs.write(finished, folder)?;
    }
    Ok(if stopped.is_some() { Exit::Interrupted.into() } else { code })
}

/// The folder of `--out`, if any, and the trials that it already has.
#[derive(Default)]
struct Resumed {
    store: Option<Store>,
    rows: Vec<TrialRow>,
    mixed_warning: Option<MixedWarning>,
}

fn open_store(
    options: &ExperimentArgs,
    experiment: &mut Experiment,
    shard: Shard,
) -> Result<Resumed, Error> {
    let Some(dir) = &options.out else { return Ok(Resumed::default()) };
    let adopted = experiment.adopt_rules_of(dir);
    let opened = Store::try_open_for(dir, experiment, shard, options.resume)?;
    for note in opened.notes.iter().chain(&adopted) {
        output::note(note);
    }
    let mixed = opened.mixed_in_english.zip(opened.mixed);
    let mixed_warning = mixed.map(|(in_english, localized)| MixedWarning { in_english, localized });
    Ok(Resumed { store: Some(opened.store), rows: opened.rows, mixed_warning })
}

/// Repeats trials to get their requests over time, if any request has failed.
fn courses(experiment: &Experiment, rows: &[TrialRow], lengths: &[Vec<Dur>]) -> Vec<Vec<Course>> {
    if !rows.iter().any(|row| Metric::FailedShare.is_positive(&row.metrics)) {
        return Vec::new();
    }
    let job = Job::new(0, &tr!("trials", "次试验"));
    let courses = course::repeat(experiment, lengths, || job.onlooker());
    job.bar.finish_and_clear();
    courses
}

fn check_outputs(
    options: &ExperimentArgs,
    shard: Shard,
    folder: Option<&Path>,
) -> Result<(), Error> {
    options
        .outputs
        .destinations(folder)
        .folder("--out", options.out.as_deref())
        .reserve("--out", options.out.as_deref(), store::file_names(shard))
        .folder("--log", options.log.as_deref())
        .check()?;
    if shard.of > 1 && (options.outputs.svg.is_some() || options.outputs.html.is_some()) {
        output::warn(
            error!(
                "a shard writes no --svg or --html",
                "只运行一份试验时，不会写出 --svg 和 --html"
            )
            .with_help(text!(
                "give them to `slotscope lab merge`",
                "请在 `slotscope lab merge` 中使用这些选项"
            )),
        );
    }
    Ok(())
}

/// Names the folder with a trial's logs: `seed-7`, inside one for its variant if there are several.
fn log_folder(grid: &Grid, row: &TrialRow) -> PathBuf {
    let seed = format!("seed-{}", row.seed);
    if grid.points.len() == 1 {
        return seed.into();
    }
    Path::new(&row.variant.replace(['/', '\\', ' '], "_")).join(seed)
}

fn resume_help() -> String {
    tr!(
        "finished trials are kept; continue with --resume",
        "已完成的试验都已保存，可用 --resume 继续"
    )
}

/// What is needed of a trial once its world is dropped.
struct NewTrial {
    point: usize,
    number: u64,
    seed: u64,
    row: TrialRow,
    /// `None` if the deployment did not form.
    length: Option<Dur>,
    mishap: Option<String>,
}

impl NewTrial {
    fn of(point: usize, number: u64, row: TrialRow, world: &World) -> NewTrial {
        let length = world.formed_at.map(|formed| world.now().since(formed));
        NewTrial { point, number, seed: world.seed, row, length, mishap: world.first_mishap() }
    }
}

/// Adds the remaining trials to `rows`. Stops early after Ctrl-C, or if a result cannot be stored.
/// Returns, for each point, the lengths of the new trials that can be drawn.
fn run_trials(
    experiment: &Experiment,
    shard: Shard,
    rows: &mut Vec<TrialRow>,
    store: Option<&Store>,
    logs: Option<&Path>,
) -> Result<Vec<Vec<Dur>>, Error> {
    let job =
        Job::new(missing(&experiment.grid, &[], shard).len() as u64, &tr!("trials", "次试验"));
    job.advance(rows.len() as u64);
    let points = experiment.grid.points.len();
    let mut lengths = vec![Vec::new(); points];
    let store_error = OnceLock::new();
    let mut mishaps = BTreeMap::new();
    let should_stop = || job.is_stopped() || store_error.get().is_some();
    let run = |(point, trial): (usize, u64)| {
        if should_stop() {
            return None;
        }
        let (row, outcome) = experiment.watched_trial(point, trial, job.onlooker())?;
        if let Err(error) = keep_trial(&experiment.grid, &row, &outcome.world, store, logs) {
            store_error.get_or_init(|| error);
            return None;
        }
        job.advance(1);
        Some(NewTrial::of(point, trial, row, &outcome.world))
    };
    let mut remaining = Remaining::new(&experiment.grid, shard)?;
    while !should_stop() {
        let todo = remaining.next(rows);
        if todo.is_empty() {
            break;
        }
        let finished = par_filter_map(todo.len(), |i| unless_interrupted(|| run(todo[i]))?);
        for NewTrial { point, number, seed, row, length, mishap } in finished {
            rows.push(row);
            if points <= course::MAX_VARIANTS && number < course::MAX_TRIALS {
                lengths[point].extend(length);
            }
            if let Some(text) = mishap {
                let note = tr!("with seed {seed}, {text}", "种子为 {seed} 时，{text}");
                mishaps.insert((point, number), note);
            }
        }
    }
    job.bar.finish_and_clear();
    if let Some(first) = mishaps.into_values().next() {
        output::note(first);
    }
    match store_error.into_inner() {
        Some(error) => Err(error.with_help(resume_help())),
        None => Ok(lengths),
    }
}

/// Stores a trial and the logs of its servers, as far as the user has asked for that.
fn keep_trial(
    grid: &Grid,
    row: &TrialRow,
    world: &World,
    store: Option<&Store>,
    logs: Option<&Path>,
) -> Result<(), Error> {
    if let Some(dir) = logs {
        write_logs(&dir.join(log_folder(grid, row)), world)?;
    }
    store.map_or(Ok(()), |store| store.try_add(row))
}
