//! `slotscope run`: runs a scenario to the end, and reports what happened and whether it passed.

mod experience;
mod json;
mod logs;
mod operations;

use std::{fs, path::PathBuf, process::ExitCode};

use super::causes::blame;
use super::destinations::{Destinations, FileKind, log_name, replace_logs};
use super::exit::{Exit, finish};
use super::interrupt::is_stopped;
use super::options::Format;
use super::output;
use super::overrides::Overrides;
use super::progress::run_to_end;
use super::servers::{self, ServerOptions};
use analysis::run::{self, RunOptions};
use analysis::{Account, DEFAULT_BUDGET, title};
use engine::base::{Error, Lang, tr};
use engine::check::Outcome;
use engine::trace::Level;
use engine::world::World;
use lab::course::{self, Course};
use scenario::{Scenario, Source};
use support::{Report, path_error, replace_file, replace_with};

#[derive(clap::Args, Debug)]
#[command(about = tr!(
    "Run a scenario, say what happened and check its expectations",
    "运行一个场景，说明经过，并检查它的预期"
))]
pub struct RunArgs {
    #[arg(value_name = "FILE", help = tr!(
        "Scenario file, name of a built-in scenario or lesson, or folder of an experiment",
        "场景文件，内置场景、课程的名字，或实验的目录"
    ))]
    file: PathBuf,
    #[arg(long, value_name = "N", help = tr!(
        "Random seed [default: the scenario's]",
        "随机种子 [默认：场景中的种子]"
    ))]
    seed: Option<u64>,
    #[command(flatten)]
    overrides: Overrides,
    #[command(flatten)]
    servers: ServerOptions,

    #[arg(long, value_enum, default_value_t = Format::Text, help = tr!(
        "Output format",
        "输出格式"
    ))]
    format: Format,
    #[arg(long, value_name = "EVENTS", default_value_t = DEFAULT_BUDGET, help = tr!(
        "Limit the extra runs that find which fault caused an outage or a loss, for JSON. 0 skips them",
        "输出 JSON 时，会通过重跑找出是哪个故障造成了不可用或数据丢失；此项限制重跑的事件数，0 表示不重跑"
    ))]
    budget: u64,
    #[arg(long, value_name = "FILE", help = tr!(
        "Write every event to FILE, one JSON object per line",
        "把每个事件写入 FILE，每行一个 JSON 对象"
    ))]
    trace: Option<PathBuf>,
    #[arg(long, value_name = "DIR", help = tr!(
        "Write a log file per node into DIR, in Redis's format. `loglevel` filters the \
         lines; without that setting, all are written",
        "按 Redis 的格式，在 DIR 中为每个节点写一个日志文件。`loglevel` 决定写哪些行；\
         没有这项设置时全部写出"
    ))]
    log: Option<PathBuf>,
    #[arg(long, value_name = "FILE", help = tr!(
        "Write a chart of the successful and failed requests over time",
        "画出成功和失败的请求随时间的变化"
    ))]
    svg: Option<PathBuf>,
}

pub fn run(args: &RunArgs) -> ExitCode {
    finish(try_run(args))
}

fn try_run(args: &RunArgs) -> Result<ExitCode, Error> {
    let mut scenario = args.overrides.load(&args.file, args.servers.directives())?;
    let source = scenario.source.clone();
    args.servers.install(&mut scenario)?;
    check_outputs(args, &scenario)?;
    let seed = args.seed.unwrap_or(scenario.seed);
    let has_files = args.trace.is_some() || args.log.is_some();
    let level = if has_files { Level::Debug } else { scenario.explained_at() };
    let length = args.overrides.run_length(&source);
    let Some(run) = run_to_end(&scenario, seed, level, length, args.format) else {
        return Ok(Exit::Interrupted.into());
    };
    let mut outcome = args.format.lang().scope(|| run.finish(&scenario.script));
    if !args.overrides.is_empty()
        && source.is_built_in_story(&scenario)
        && let Some(note) = run::excuse_expectations(&mut outcome)
    {
        output::note(note);
    }
    // The result is printed even if the files cannot be written.
    let written = write_files(args, &outcome.world)
        .and_then(|()| write_chart(args, &scenario, &source, &outcome));
    match args.format {
        Format::Text => show_report(&scenario, &outcome, &command_words(args, &source))?,
        Format::Json => {
            if let Some(dormant) = scenario.dormant_settings() {
                output::warn(dormant);
            }
            let blame = blame(&outcome, &scenario.script, length, args.budget);
            outcome.is_stopped |= is_stopped();
            output::sorted_json(&Lang::En.scope(|| json::RunJson::of(&scenario, &outcome, &blame)))?
        }
    }
    written?;
    if outcome.is_stopped {
        return Ok(Exit::Interrupted.into());
    }
    Ok(Exit::Failed.when(!outcome.ok()))
}

fn show_report(scenario: &Scenario, outcome: &Outcome, arguments: &str) -> Result<(), Error> {
    let courses = Vec::from_iter(Course::of(&outcome.world).filter(Course::has_failures));
    let add_chart: &dyn Fn(&mut Report) = &|report| course::add_to(report, &courses);
    let add_chart = (!courses.is_empty()).then_some(add_chart);
    let options = RunOptions { detail: output::detail(), arguments, add_chart };
    output::show(&run::describe(scenario, outcome, options))
}

fn check_outputs(args: &RunArgs, scenario: &Scenario) -> Result<(), Error> {
    let log_names = scenario.plan.nodes.iter().map(|node| log_name(&node.name));
    Destinations::default()
        .file("--trace", FileKind::Trace, args.trace.as_deref())
        .file("--svg", FileKind::Svg, args.svg.as_deref())
        .logs(args.log.as_deref(), log_names)
        .check()?;
    if args.svg.is_some() {
        experience::check_chart(&scenario.plan)?;
    }
    Ok(())
}

/// Returns the arguments with which another command repeats the run.
fn command_words(args: &RunArgs, source: &Source) -> String {
    let mut arguments = args.overrides.command_words(&args.file, source);
    arguments += &args.servers.command_words();
    if let Some(seed) = args.seed {
        arguments += &format!(" --seed {seed}");
    }
    arguments
}

/// Writes the trace and the logs, if requested.
fn write_files(args: &RunArgs, w: &World) -> Result<(), Error> {
    // The trace may be in this folder.
    if let Some(dir) = &args.log {
        fs::create_dir_all(dir).map_err(|e| path_error(dir, &e))?;
    }
    if let Some(path) = &args.trace {
        replace_with(path, |out| {
            Lang::En.scope(|| engine::trace::ndjson::write(&w.trace, &w.names, out))
        })?;
    }
    if let Some(dir) = &args.log {
        let logs = if w.is_real() { servers::logs(w) } else { logs::of(w) };
        replace_logs(dir, &logs)?;
    }
    Ok(())
}

fn write_chart(
    args: &RunArgs,
    scenario: &Scenario,
    source: &Source,
    outcome: &Outcome,
) -> Result<(), Error> {
    let Some(path) = &args.svg else { return Ok(()) };
    let w = &outcome.world;
    let svg = experience::chart(
        w,
        &Account::of_run(outcome),
        run::verdict(outcome),
        title(scenario, w.seed),
        source,
    )?;
    replace_file(path, svg.as_bytes())
}
