//! Experiments of `slotscope lab`: trials, sweeps, shards and reports.

mod design;
pub(super) mod repeat;
mod trials;

use crate::cli::options::LabFormat;
use crate::cli::progress::{new_job, onlooker};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use super::LabArgs;
use super::outputs::{Finished, MixedWarning, Outputs, remove_leftovers};
use crate::cli::destinations::replace_logs;
use crate::cli::exit::Exit;
use crate::cli::output;
use crate::cli::overrides::Overrides;
use crate::cli::servers::ServerOptions;
use design::prepare;
use engine::base::{Dur, Error, error, text, tr};
use lab::course::{self, Course};
use lab::rows::TrialRow;
use lab::{Experiment, Metric, Progress, Shard, Store, Sweep, verdict};
use scenario::Source;
use trials::{logs_in_existing_folders, resume_help, run_trials};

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

    /// Returns whether an option changes the trials, or stores them.
    pub(super) fn designs_experiment(&self) -> bool {
        !self.changes_nothing()
            || self.precision.is_some()
            || self.out.is_some()
            || self.log.is_some()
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
            (!self.outputs.gate.is_empty(), "--gate"),
            (self.outputs.format == LabFormat::Rows, "--format rows"),
        ]
        .into_iter()
        .find_map(|(given, name)| given.then_some(name))
    }
}

pub(super) fn run(args: &LabArgs, mut sources: Vec<Source>) -> Result<ExitCode, Error> {
    let options = &args.experiment;
    if let Some(dir) = &options.out
        && lab::restore_built_in_scenarios(dir, &mut sources)
    {
        output::note(tr!(
            "the built-in scenario has changed since this experiment began, so its earlier text is used",
            "这个实验开始之后，内置场景有过改动，所以沿用当时的内容"
        ));
    }
    let (mut experiment, metrics) = prepare(args, sources)?;
    let shard = match &options.shard {
        Some(text) => Shard::parse(text, |name| std::env::var(name).ok())?,
        None => Shard::WHOLE,
    };
    // A shard has no reports.
    let folder = if shard.of == 1 { options.out.as_deref() } else { None };
    check_outputs(options, &experiment, shard, folder)?;
    let Resumed { store, mut rows, mixed_warning } = open_store(options, &mut experiment, shard)?;
    if let Some(dir) = folder {
        remove_leftovers(dir);
    }
    // The logs of stored trials and of other shards stay.
    if let Some(dir) = &options.log
        && rows.is_empty()
        && shard.of == 1
    {
        replace_logs(dir, &[])?;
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
        note_stored_shard(shard, rows.len(), dir);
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

fn note_stored_shard(shard: Shard, trials: usize, dir: &Path) {
    let Shard { index, of } = shard;
    output::note(tr!(
        "shard {index}/{of} has {} in {}",
        "第 {index}/{of} 份的 {}已保存到 {}",
        verdict::trials(trials),
        dir.display()
    ));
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
    let opened = Store::open_for(dir, experiment, shard, options.resume)?;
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
    let job = new_job(0, &tr!("trials", "次试验"));
    let courses = course::repeat(experiment, lengths, || onlooker(&job));
    job.bar.finish_and_clear();
    courses
}

fn check_outputs(
    options: &ExperimentArgs,
    experiment: &Experiment,
    shard: Shard,
    folder: Option<&Path>,
) -> Result<(), Error> {
    let logs = options.log.iter().flat_map(|dir| logs_in_existing_folders(experiment, dir));
    options
        .outputs
        .destinations(folder)
        .folder("--out", options.out.as_deref())
        .reserve("--out", options.out.as_deref(), lab::file_names(shard))
        .logs(options.log.as_deref(), logs)
        .check()?;
    if shard.of > 1 && (options.outputs.fail_if_worse || !options.outputs.gate.is_empty()) {
        let option = if options.outputs.fail_if_worse { "--fail-if-worse" } else { "--gate" };
        return Err(error!("{option} cannot judge one shard", "{option} 不能只根据一份试验作判断")
            .with_help(text!(
                "give it to `slotscope lab merge`",
                "请在 `slotscope lab merge` 中使用它"
            )));
    }
    if shard.of > 1 && options.outputs.shape_a_report() {
        output::warn(
            error!(
                "a shard writes no report, so --svg, --html, --format and --metric have no effect",
                "只运行一份试验时不会生成报告，--svg、--html、--format 和 --metric 都不起作用"
            )
            .with_help(text!(
                "give them to `slotscope lab merge`",
                "请在 `slotscope lab merge` 中使用这些选项"
            )),
        );
    }
    Ok(())
}
