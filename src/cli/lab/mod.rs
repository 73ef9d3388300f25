//! `slotscope lab`: statistics over many runs of a scenario.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use serde::Serialize;

use super::exit::finish;
use super::progress::Threads;
use super::recording::Replay;
use super::servers::describe_server_as;
use engine::base::{Error, error, text, tr};
use lab::{Chart, Origin, Sample, Value};
use scenario::{Scenario, Secrets, Source};
use support::Report;

pub mod budget;
mod experiment;
mod merge;
mod no_failover;
pub mod no_return;
mod outputs;
pub mod versions;

const DEFAULT_TRIALS: u64 = 100;
const DEFAULT_SEED: u64 = 1;

#[derive(clap::Args, Debug)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true, about = tr!(
    "Run a scenario many times, and compare settings or scenarios",
    "多次运行一个场景，比较不同的设置或场景"
))]
#[command(mut_args = describe_server_as(tr!(
    "Run this redis-server or valkey-server in virtual time. Several are compared, unless the scenario has an upgrade",
    "在虚拟时间中运行这个 redis-server 或 valkey-server。给出多个时比较它们，除非场景中有升级"
)))]
pub struct LabArgs {
    #[command(subcommand)]
    command: Option<LabCommand>,
    #[arg(value_name = "FILE", required = true, help = tr!(
        "Scenario file, or name of a built-in scenario. Give several to compare them, or a folder saved with --out to repeat its experiment",
        "场景文件或内置场景的名称。给出多个可以比较它们；给出 --out 保存的目录可以重做其中的实验"
    ))]
    files: Vec<PathBuf>,
    #[arg(long, value_name = "N", default_value_t = DEFAULT_TRIALS, help = tr!(
        "Number of trials for each variant",
        "每种取值的试验次数"
    ))]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    trials: u64,
    #[arg(long, value_name = "N", default_value_t = DEFAULT_SEED, help = tr!(
        "Random seed of the first trial",
        "第一次试验的随机种子"
    ))]
    seed: u64,
    #[command(flatten)]
    experiment: experiment::ExperimentArgs,
    #[command(flatten)]
    threads: Threads,
}

#[derive(clap::Subcommand, Debug)]
enum LabCommand {
    Budget(budget::BudgetArgs),
    Versions(versions::VersionsArgs),
    NoReturn(no_return::NoReturnArgs),
    Merge(merge::MergeArgs),
}

pub fn run(args: &LabArgs) -> ExitCode {
    match &args.command {
        Some(LabCommand::Budget(args)) => budget::run(args),
        Some(LabCommand::Versions(args)) => versions::run(args),
        Some(LabCommand::NoReturn(args)) => no_return::run(args),
        Some(LabCommand::Merge(args)) => finish(merge::run(args)),
        None => finish(try_run(args)),
    }
}

impl LabArgs {
    /// Returns the folder of the experiment to repeat. A name that is also that of a built-in
    /// scenario means the scenario as soon as an option designs a new experiment.
    fn stored_experiment(&self) -> Option<&Path> {
        let may_be_stored =
            |file: &&PathBuf| self.only_repeats() || scenario::built_in_named(file).is_none();
        self.files.iter().filter(may_be_stored).find_map(|file| lab::folder_at(file))
    }

    /// Returns whether there is one argument, and no option that changes or stores the trials.
    fn only_repeats(&self) -> bool {
        let has_same_trials = self.trials == DEFAULT_TRIALS && self.seed == DEFAULT_SEED;
        self.files.len() == 1 && has_same_trials && !self.experiment.designs_experiment()
    }
}

fn try_run(args: &LabArgs) -> Result<ExitCode, Error> {
    args.threads.apply();
    if let Some(dir) = args.stored_experiment() {
        return experiment::repeat::run(args, dir);
    }
    let secrets = Secrets::default();
    let mut sources = Vec::new();
    for file in &args.files {
        let mut source = Source::read(file, &secrets)?;
        match Scenario::read(&source, args.experiment.servers.directives()) {
            Ok(scenario) if scenario.oracle.is_some() => {
                return repeat_recording(args, &scenario);
            }
            // Settings may make the scenario valid.
            Err(e) if args.experiment.changes_nothing() => return Err(e.into()),
            _ => {}
        }
        source.shown = file.display().to_string();
        sources.push(source);
    }
    experiment::run(args, sources)
}

fn repeat_recording(args: &LabArgs, scenario: &Scenario) -> Result<ExitCode, Error> {
    if args.files.len() > 1 {
        return Err(error!(
            "{} repeats a recording, and cannot be compared with other scenarios",
            "{} 是重现录制的场景，不能与其他场景比较", scenario.name
        ));
    }
    if let Some(option) = args.experiment.first_incompatible_option() {
        return Err(error!(
            "{option} does not work with scenarios that repeat recordings",
            "重现录制的场景不支持 {option}"
        ));
    }
    let repeat = Replay {
        trials: args.trials,
        seed: args.seed,
        recording: None,
        report: None,
        format: args.experiment.outputs.format,
    };
    let mut scenario = scenario.clone();
    args.experiment.servers.install(&mut scenario)?;
    repeat.run(&scenario)
}

/// Writes a chart if the user asked for one, and says so in the report.
fn write_chart(
    report: &mut Report,
    path: Option<&Path>,
    origin: &Origin,
    chart: impl FnOnce() -> Chart,
) -> Result<(), Error> {
    let Some(path) = path else { return Ok(()) };
    support::replace_file(path, chart().svg_with_footer(&origin.with_command()).as_bytes())?;
    report.aside(wrote_message(path));
    Ok(())
}

/// Prints a note for each of the scenario's versions whose rules are unknown or unconfirmed.
fn note_versions(scenario: &Scenario) {
    for note in lab::releases_in_plan(&scenario.plan).into_iter().filter_map(|it| it.caveat()) {
        super::output::note(note);
    }
}

fn no_trials_error() -> Error {
    error!("no trial has finished yet", "还没有已完成的试验").with_help(text!(
        "to go on, repeat the command that began the experiment, with --resume",
        "要继续，请加上 --resume，重新运行开始这个实验的命令"
    ))
}

fn wrote_message(path: &Path) -> String {
    tr!("Wrote {}.", "已写入 {}。", path.display())
}

/// Quantiles by name. Those that are not exact are null.
#[derive(Default, Serialize)]
struct QuantilesJson {
    /// The lower bounds of those that are not exact.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    at_least: BTreeMap<&'static str, f64>,
    #[serde(flatten)]
    exact: BTreeMap<&'static str, Option<f64>>,
}

impl QuantilesJson {
    fn of(sample: &Sample, quantiles: &[(&'static str, f64)]) -> QuantilesJson {
        let mut json = QuantilesJson::default();
        for &(name, q) in quantiles {
            let value = sample.quantile(q);
            json.exact.insert(name, value.and_then(Value::exact));
            if let Some(Value::AtLeast(bound)) = value {
                json.at_least.insert(name, bound);
            }
        }
        json
    }
}
