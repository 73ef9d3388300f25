//! `slotscope explain`: why writes were down or lost, and what would have helped.
//!
//! `investigation` starts the further runs. `analysis::report` has the text, and `json` has the
//! same details for programs.

mod bug_report;
mod investigation;
mod json;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use super::causes::blame;
use super::destinations::{Destinations, FileKind, log_name, replace_logs};
use super::exit::{Exit, finish};
use super::interrupt::is_stopped;
use super::options::Format;
use super::output;
use super::overrides::Overrides;
use super::progress::{Threads, run_to_end};
use super::servers::{self, ServerOptions};
use analysis::plan::{self, Rehearsed};
use analysis::{DEFAULT_BUDGET, Ending, ExplainedRun, Investigation, explanation, saved};
use engine::base::{Error, Lang, error, tr};
use investigation::investigate;
use json::ExplanationJson;
use scenario::{Scenario, Source};
use support::{Report, replace_file};
use verify::defect_folder;

#[derive(clap::Args, Debug)]
#[command(about = tr!(
    "Show why writes were down or lost, and what would have helped",
    "说明写入为什么中断或丢失，以及哪些改动有用"
))]
pub struct ExplainArgs {
    #[arg(value_name = "FILE", help = tr!(
        "Scenario file, name of a built-in scenario, or folder of an experiment",
        "场景文件、内置场景的名称，或实验的目录"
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
    #[arg(long, value_name = "DIR", requires = "paths", help = tr!(
        "Keep the logs of the real servers in DIR",
        "把真实服务器的日志保存到 DIR"
    ))]
    log: Option<PathBuf>,

    #[arg(long, value_enum, default_value_t = Format::Text, help = tr!(
        "Output format",
        "输出格式"
    ))]
    format: Format,
    #[arg(long, value_name = "FILE", conflicts_with_all = ["no_plan", "report", "paths"], help = tr!(
        "Write the plan as a scenario, to watch it with `play`",
        "把方案的演练写成场景文件，可以用 `play` 观看"
    ))]
    save: Option<PathBuf>,
    #[arg(long, help = tr!(
        "Do not look for a repair plan if the run ends in trouble. This is quicker",
        "即使运行结束时有问题，也不演练恢复方案。这样更快"
    ))]
    no_plan: bool,
    #[arg(long, value_name = "EVENTS", default_value_t = DEFAULT_BUDGET, help = tr!(
        "Limit for the reruns that find causes and what would have helped. 0 skips them",
        "为找出原因和有用的改动而重跑时，事件数的上限。0 表示不重跑"
    ))]
    budget: u64,
    #[command(flatten)]
    threads: Threads,
    #[arg(long, value_name = "DIR", conflicts_with_all = ["format", "json", "paths"], help = tr!(
        "Write a bug report instead, as `hunt --report` does: a page, the scenario, and a script \
         for real servers",
        "改为写一份缺陷报告，与 `hunt --report` 相同：一页说明、场景，以及在真实服务器上运行的脚本"
    ))]
    report: Option<PathBuf>,
    #[arg(long, value_name = "PATH", requires = "report", help = tr!(
        "Repeat the run on this redis-server or valkey-server, in virtual time and with its script",
        "在这个 redis-server 或 valkey-server 上重现这次运行：先用虚拟时间，再用脚本"
    ))]
    verify: Vec<PathBuf>,
    #[arg(
        long,
        value_name = "N",
        default_value_t = 10,
        value_parser = clap::value_parser!(u64).range(1..=10_000),
        help = tr!("Number of times that --verify runs the script", "--verify 运行脚本的次数")
    )]
    trials: u64,
}

pub fn run(args: &ExplainArgs) -> ExitCode {
    finish(try_run(args))
}

fn try_run(args: &ExplainArgs) -> Result<ExitCode, Error> {
    args.threads.apply();
    let mut scenario = args.overrides.load(&args.file, args.servers.directives())?;
    let source = scenario.source.clone();
    scenario.seed = args.seed.unwrap_or(scenario.seed);
    args.check_outputs(&scenario)?;
    if let Some(dir) = &args.report {
        return bug_report::write(args, &scenario, dir);
    }
    args.servers.install(&mut scenario)?;
    let length = args.overrides.run_length(&source);
    // No verdict of an expectation is shown, so they need no wording for people.
    let Some(run) =
        run_to_end(&scenario, scenario.seed, scenario.explained_at(), length, Format::Json)
    else {
        return Ok(Exit::Interrupted.into());
    };
    let has_ended = !run.is_stopped();
    let outcome = run.finish(&scenario.script);
    if let Some(dir) = &args.log {
        replace_logs(dir, &servers::logs(&outcome.world))?;
    }
    let ending = Ending::of_run(&outcome);
    let summary = ending.summary();
    let run = ExplainedRun {
        scenario: &scenario,
        outcome: &outcome,
        world: &outcome.world,
        ending,
        detail: output::detail(),
        arguments: args.command_words(&source),
        budget: args.budget,
        saves_plan: args.save.is_some(),
    };
    let mut story = Report::default();
    if matches!(args.format, Format::Text) {
        story = explanation::story(&run, &summary);
        output::show(&story)?;
    }
    let mut found = Investigation::default();
    if has_ended {
        found = investigate(args, source.clone(), &scenario, &outcome, &run.ending)?;
        if !found.is_complete {
            output::warn(tr!("stopped before all reruns were done", "已中止，重跑没有全部完成"));
        }
    }
    // The result is printed even if the rehearsal cannot be saved.
    let save_to = if found.is_complete { args.save.as_deref() } else { None };
    let saved = save_to.map(|path| save_plan(path, &scenario, found.rehearsed.as_ref()));
    match args.format {
        Format::Text => {
            let mut report = explanation::with_findings(&run, &summary, &found, &story);
            if let (Some(path), Some(Ok(()))) = (save_to, &saved) {
                plan::add_saved(&mut report, path);
            }
            output::show_rest(&report, &story)?;
        }
        Format::Json => {
            // With a budget to itself, this gives the same answer as in `run`.
            let blame = blame(&outcome, &scenario.script, length, args.budget);
            output::sorted_json(&Lang::En.scope(|| ExplanationJson::of(&run, &found, &blame)))?;
        }
    }
    saved.transpose()?;
    Ok(Exit::Interrupted.when(!found.is_complete || is_stopped()))
}

/// Writes the scenario, continued with the steps of the plan.
fn save_plan(path: &Path, history: &Scenario, rehearsed: Option<&Rehearsed>) -> Result<(), Error> {
    let found = rehearsed.and_then(|found| Some((&found.case, found.advice.plans().first()?)));
    let Some((case, plan)) = found else {
        let path = path.display();
        return Err(error!(
            "{path} was not written: there is no plan for the end of this run",
            "没有写入 {path}：这次运行结束时没有可保存的方案"
        ));
    };
    replace_file(path, scenario::write(&saved::scenario(history, case, plan))?.as_bytes())
}

impl ExplainArgs {
    /// Returns the arguments with which another command repeats the run.
    fn command_words(&self, source: &Source) -> String {
        let mut words = self.overrides.command_words(&self.file, source);
        words += &self.servers.command_words();
        if let Some(seed) = self.seed {
            words += &format!(" --seed {seed}");
        }
        words
    }

    fn check_outputs(&self, scenario: &Scenario) -> Result<(), Error> {
        let log_names = scenario.plan.nodes.iter().map(|node| log_name(&node.name));
        let bug_report = defect_folder::FILES.map(|name| (name, FileKind::UsersWork));
        Destinations::default()
            .file("--save", FileKind::UsersWork, self.save.as_deref())
            .logs(self.log.as_deref(), log_names)
            .folder_with("--report", self.report.as_deref(), bug_report)
            .check()?;
        if self.save.is_some() || self.report.is_some() {
            // Both contain the scenario, and a file cannot express every one.
            scenario::write(scenario).map_err(|why| why.at(self.file.display()))?;
        }
        Ok(())
    }
}
