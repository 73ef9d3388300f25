//! `slotscope lab`: statistics over many runs of a scenario.

use std::{path::PathBuf, process::ExitCode};

use super::{finish, verify::recording::Repeat};
use crate::lab::bounds::{Sample, Value};
use crate::lab::{parallel::set_threads, report::spark::Glyphs};
use crate::scenario;

pub mod budget;
mod experiment;
pub mod no_return;
pub mod versions;

/// Run a scenario many times and compare settings or versions
#[derive(clap::Args, Debug)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
pub struct LabArgs {
    #[command(subcommand)]
    command: Option<LabCommand>,
    /// Scenario file, or name of a built-in scenario
    #[arg(value_name = "FILE", required = true)]
    file: Option<PathBuf>,
    /// Number of trials per sweep point
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    trials: u64,
    /// Random seed of the first trial
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    #[command(flatten)]
    experiment: experiment::ExperimentArgs,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
    /// Number of worker threads. Does not change the results [default: one per core]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024))]
    threads: Option<u16>,
    /// Same as `slotscope verify --compare`
    #[arg(long, value_name = "RECORDING", hide_short_help = true)]
    compare: Option<PathBuf>,
    /// Same as `slotscope verify --report`
    #[arg(long, value_name = "FILE", requires = "compare", hide_short_help = true)]
    report: Option<PathBuf>,
}

#[derive(clap::Subcommand, Debug)]
enum LabCommand {
    Budget(budget::BudgetArgs),
    Versions(versions::VersionsArgs),
    NoReturn(no_return::NoReturnArgs),
    Merge(experiment::MergeArgs),
}

/// Output format for trial results.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum Format {
    Text,
    Json,
    Jsonl,
    Csv,
}

pub fn run(args: &LabArgs) -> ExitCode {
    match &args.command {
        Some(LabCommand::Budget(args)) => budget::run(args),
        Some(LabCommand::Versions(args)) => versions::run(args),
        Some(LabCommand::NoReturn(args)) => no_return::run(args),
        Some(LabCommand::Merge(args)) => finish(experiment::merge(args)),
        None => finish(try_run(args)),
    }
}

fn try_run(args: &LabArgs) -> Result<ExitCode, String> {
    let file = args.file.as_deref().ok_or("no scenario given")?;
    if let Some(n) = args.threads {
        set_threads(n);
    }
    let source = scenario::source(file).map_err(|e| e.to_string())?;
    match scenario::load(file) {
        Ok(s) if s.oracle.is_some() => {
            if let Some(option) = args.experiment.given() {
                return Err(format!(
                    "{option} does not work with scenarios that repeat recordings"
                ));
            }
            let repeat = Repeat {
                trials: args.trials,
                seed: args.seed,
                recording: args.compare.as_deref(),
                report: args.report.as_deref(),
                format: args.format,
            };
            repeat.run(&s)
        }
        // If options modify the scenario, ignore its errors for now, because the modified scenario
        // may be valid.
        Err(e) if args.experiment.changes_nothing() => Err(e.to_string()),
        _ if args.compare.is_some() => Err("only scenarios with an [oracle] table repeat \
                                            recordings: see scenarios/oracle"
            .into()),
        _ => experiment::run(args, source),
    }
}

/// Writes a chart if the user asked for one, and says so in the report.
fn write_chart(
    report: &mut crate::report::Report,
    path: Option<&std::path::Path>,
    chart: impl FnOnce() -> crate::lab::report::chart::Chart,
) -> Result<(), String> {
    let Some(path) = path else { return Ok(()) };
    crate::files::write_whole(path, chart().svg().as_bytes())?;
    report.aside(crate::base::tr!("Wrote {}.", "已写入 {}。", path.display()));
    Ok(())
}

/// Returns these quantiles by name. Those that are not exact are null, and `at_least` has their
/// lower bounds.
fn quantiles_json(sample: &Sample, quantiles: &[(&str, f64)]) -> serde_json::Value {
    let mut json = serde_json::json!({});
    for &(name, q) in quantiles {
        let value = sample.quantile(q);
        json[name] = value.and_then(Value::exact).into();
        if let Some(Value::AtLeast(bound)) = value {
            json["at_least"][name] = bound.into();
        }
    }
    json
}

/// Returns the chart glyphs that this terminal supports.
pub(in crate::cli) fn glyphs() -> Glyphs {
    if std::env::var("TERM").is_ok_and(|t| t == "dumb") { Glyphs::Ascii } else { Glyphs::Unicode }
}
