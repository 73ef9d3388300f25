//! `slotscope lab no-return`: finds the point at which a run's outcome became inevitable.

mod report;

use std::path::PathBuf;
use std::process::ExitCode;

use serde::Serialize;

use super::{note_versions, write_chart};
use crate::cli::destinations::{Destinations, FileKind};
use crate::cli::exit::{Exit, finish};
use crate::cli::notes::note_ignored_directives;
use crate::cli::options::Format;
use crate::cli::output;
use crate::cli::overrides::Overrides;
use crate::cli::progress::{format_progress, new_job};
use crate::cli::signature::{Signed, origin};
use engine::base::halt::unless_interrupted;
use engine::base::{Error, tr};
use lab::verdict::recovery_warning;
use lab::{
    Answer, Ending, Examined, Question, UnfinishedAt, examine_runs_of_length, odds, turning_events,
};
use report::Odds;
use scenario::Directives;
use support::counted;

#[derive(clap::Args, Debug)]
#[command(
    about = tr!("Find the time from which a run's outcome was certain", "找出一次运行的结果从何时起已成定局"),
    long_about = tr!(
        "Find the time from which a run's outcome was certain\n\n\
         Branches the run at many points in time with new random seeds, counts the branches that \
         reach the same outcome, and names the events that changed the odds.",
        "找出一次运行的结果从何时起已成定局\n\n\
         在许多时刻用新的随机种子分出分支，统计有多少分支得到同样的结果，并指出改变概率的事件。"
    )
)]
pub struct NoReturnArgs {
    #[arg(value_name = "FILE", help = tr!(
        "Scenario file, or name of a built-in scenario",
        "场景文件，或内置场景的名字"
    ))]
    file: PathBuf,
    #[arg(value_name = "OUTCOME", help = tr!(
        "The outcome to explain: a condition on a metric (`n_writes_lost > 0`), an event that \
         never happens (`won never`) or a violated invariant (`breaks views-converge`)",
        "要解释的结果：指标上的条件（`n_writes_lost > 0`）、始终没有发生的事件（`won never`），\
         或被违反的不变量（`breaks views-converge`）"
    ))]
    #[arg(value_parser = Ending::parse)]
    ending: Ending,
    #[arg(long, value_name = "N", help = tr!(
        "Random seed of the run [default: the scenario's]",
        "这次运行的随机种子 [默认：场景中的种子]"
    ))]
    seed: Option<u64>,
    #[arg(
        long,
        visible_alias = "futures",
        value_name = "N",
        default_value_t = 40,
        value_parser = clap::value_parser!(u32).range(2..=100_000),
        help = tr!("Number of branches from each point in time", "从每个时刻分出的分支数")
    )]
    branches: u32,
    #[arg(
        long,
        visible_alias = "moments",
        value_name = "N",
        default_value_t = 31,
        value_parser = clap::value_parser!(u32).range(2..=10_000),
        help = tr!(
            "Initial number of points in time, spread evenly over the run",
            "最初选取的时刻数，均匀分布在整次运行中"
        )
    )]
    points: u32,
    #[command(flatten)]
    overrides: Overrides,
    #[arg(long, value_name = "FILE", help = tr!(
        "Write a chart of the odds over time",
        "写出概率随时间变化的图表"
    ))]
    svg: Option<PathBuf>,
    #[arg(long, value_enum, default_value_t = Format::Text, help = tr!("Output format", "输出格式"))]
    format: Format,
}

/// The answer, with counts of the branches from all points in time.
#[derive(Serialize)]
struct NoReturnJson<'a> {
    #[serde(flatten)]
    answer: &'a Answer,
    futures: u64,
    not_recovered: usize,
    undecided: usize,
}

impl<'a> NoReturnJson<'a> {
    fn of(answer: &'a Answer, unfinished: &UnfinishedAt) -> Self {
        let mut json = NoReturnJson { answer, futures: 0, not_recovered: 0, undecided: 0 };
        for moment in &answer.moments {
            json.futures += u64::from(moment.of);
            json.not_recovered += unfinished[&moment.at_us].not_recovered as usize;
            json.undecided += unfinished[&moment.at_us].undecided as usize;
        }
        json
    }
}

pub fn run(args: &NoReturnArgs) -> ExitCode {
    finish(try_run(args))
}

fn try_run(args: &NoReturnArgs) -> Result<ExitCode, Error> {
    let scenario = args.overrides.load(&args.file, Directives::Known)?;
    let source = scenario.source.clone();
    let length = args.overrides.run_length(&source);
    note_ignored_directives(&scenario);
    note_versions(&scenario);
    Destinations::default().file("--svg", FileKind::Svg, args.svg.as_deref()).check()?;
    let question = Question {
        scenario: &scenario,
        seed: args.seed.unwrap_or(scenario.seed),
        ending: args.ending.clone(),
        futures: args.branches,
        moments: args.points,
    };
    let planned = u64::from(args.points) * u64::from(args.branches);
    let job = new_job(planned, &tr!("branches", "个分支"));
    let examine = || examine_runs_of_length(&question, length, &|n| job.advance(n));
    let examined = unless_interrupted(examine).unwrap_or(Ok(None));
    let done = format_progress(job.bar.position().min(planned), planned);
    job.bar.finish_and_clear();
    let Some(Examined { answer, unfinished, violation }) = examined? else {
        output::warn(tr!(
            "stopped after {done} branches, too early for a result",
            "已中止，只完成了 {done} 个分支，还得不出结果"
        ));
        return Ok(Exit::Interrupted.into());
    };
    let json = NoReturnJson::of(&answer, &unfinished);
    let branches = counted(json.futures, "branch", "个分支");
    let warning = recovery_warning(json.not_recovered, &branches, length);

    let odds = Odds {
        args,
        source: &source,
        question: &question,
        answer: with_turning_events(&answer, &question),
        unfinished,
        violation,
    };
    let mut report = output::report();
    odds.write(&mut report, warning.as_deref());
    let chart = || odds::chart(odds.verdict(), odds.subject(), &odds.answer);
    let origin = origin(question.seed, &source);
    // The result is printed even if the chart cannot be written.
    let written = write_chart(&mut report, args.svg.as_deref(), &origin, chart);
    match args.format {
        Format::Text => output::show(&report)?,
        Format::Json => {
            output::json(&Signed { result: json, origin })?;
            if let Some(warning) = warning {
                output::warn(warning);
            }
        }
    }
    if answer.stopped.is_some() {
        output::warn(tr!("stopped after {done} branches", "已中止，完成了 {done} 个分支"));
    }
    written.map(|()| Exit::Interrupted.when(answer.stopped.is_some()))
}

/// Returns the answer for people, in which each leap lists its [`turning_events`].
fn with_turning_events(answer: &Answer, question: &Question<'_>) -> Answer {
    let mut answer = answer.clone();
    for leap in &mut answer.leaps {
        leap.events = turning_events(question, leap);
    }
    answer
}
