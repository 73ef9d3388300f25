//! `slotscope lab budget`: compares the outage and the number of needless failovers at different
//! timeouts, and recommends a timeout.

mod chart;
mod json;
mod report;
mod verdict;

use std::path::PathBuf;
use std::process::ExitCode;

use super::no_failover::explain_missing_failover;
use super::{note_versions, write_chart};
use crate::cli::destinations::{Destinations, FileKind};
use crate::cli::exit::{Exit, finish};
use crate::cli::options::{Format, parse_milliseconds};
use crate::cli::output;
use crate::cli::overrides::Overrides;
use crate::cli::progress::{Threads, format_progress, new_job};
use crate::cli::servers::ServerOptions;
use crate::cli::signature::{Signed, origin};
use engine::base::{Dur, Error, error, text, tr};
use lab::{
    Detector, Goal, Interruption, MeasuredCost, Pauses, TIMEOUTS, TimeoutSearch, Trials,
    add_missing_fault, best_candidate,
};
use scenario::{Directives, SUSPECT_AFTER, Setting, deployment_summary, effect, version_names};
use support::Order as _;

#[derive(clap::Args, Debug)]
#[command(
    about = tr!(
        "Choose a timeout that balances outages and needless failovers",
        "权衡不可用时间与不必要的故障转移，选择超时时间"
    ),
    long_about = tr!(
        "Choose a timeout that balances outages and needless failovers\n\n\
         For each value of cluster-node-timeout (or Sentinel's down-after-milliseconds), this \
         measures the outage, and how often a master that only paused is replaced. It recommends \
         the shortest outage within --limit, or the longest timeout within --max-outage.",
        "权衡不可用时间与不必要的故障转移，选择超时时间\n\n\
         对 cluster-node-timeout（或哨兵的 down-after-milliseconds）的每个取值，测量不可用时间，\
         以及只是暂停的主节点被取代的频率。推荐满足 --limit 且不可用时间最短的取值，\
         或满足 --max-outage 的最大取值。"
    )
)]
pub struct BudgetArgs {
    #[arg(value_name = "FILE", help = tr!(
        "Cluster or Sentinel scenario. If it has no fault, its first master is killed",
        "集群或哨兵场景。如果其中没有故障，就杀死第一个主节点"
    ))]
    file: PathBuf,
    #[arg(long, value_name = "TIME", value_parser = parse_duration, help = tr!(
        "Find the longest timeout whose p99 outage is at most this, such as 10s. Exits with 1 if \
         there is none",
        "寻找 p99 不可用时间不超过此值（例如 10s）的最大超时时间。找不到时退出码为 1"
    ))]
    max_outage: Option<Dur>,
    #[arg(long, value_name = "TIME,...", value_delimiter = ',', value_parser = parse_timeout, help = tr!(
        "Timeouts to try. --max-outage adds more [default: 1s,2s,5s,10s,15s,30s]",
        "要尝试的超时时间，--max-outage 会再补充一些 [默认：1s,2s,5s,10s,15s,30s]"
    ))]
    timeouts: Vec<u64>,
    #[arg(
        long,
        value_name = "PAUSES",
        default_value = "100 p50=50ms p90=300ms p99=2s max=12s",
        help = tr!(
            "How often each master pauses per week, and for how long",
            "每个主节点每周暂停多少次、每次多久"
        )
    )]
    #[arg(value_parser = Pauses::parse)]
    pauses: Pauses,
    #[arg(long, value_name = "N", default_value_t = 0.1, help = tr!(
        "Acceptable number of needless failovers per week",
        "每周可以接受多少次不必要的故障转移"
    ))]
    limit: f64,
    #[arg(
        long,
        value_name = "N",
        default_value_t = 200,
        value_parser = clap::value_parser!(u64).range(1..=1_000_000),
        help = tr!(
            "Number of trials for each timeout. The best ones get more if a recommendation needs them",
            "每个超时时间的试验次数。如果不足以做出推荐，会为最好的几个追加试验"
        )
    )]
    trials: u64,
    #[arg(long, value_name = "N", default_value_t = 1, help = tr!(
        "Random seed of the first trial",
        "第一次试验的随机种子"
    ))]
    seed: u64,
    #[command(flatten)]
    overrides: Overrides,
    #[command(flatten)]
    servers: ServerOptions,
    #[command(flatten)]
    threads: Threads,
    #[arg(long, value_name = "FILE", help = tr!(
        "Write a chart of the outage against the timeout",
        "写出不可用时间随超时时间变化的图表"
    ))]
    svg: Option<PathBuf>,
    #[arg(long, value_enum, default_value_t = Format::Text, help = tr!("Output format", "输出格式"))]
    format: Format,
}

impl BudgetArgs {
    fn goal(&self) -> Goal {
        self.max_outage.map_or(Goal::Failovers(self.limit), Goal::Outage)
    }
}

/// Parses a time with a unit, or a number of milliseconds.
fn parse_duration(text: &str) -> Result<Dur, Error> {
    Ok(Dur(parse_milliseconds(text)?.saturating_mul(1000)))
}

fn parse_timeout(text: &str) -> Result<u64, Error> {
    let ms = parse_milliseconds(text)?;
    if TIMEOUTS.contains(&ms) {
        return Ok(ms);
    }
    let [least, most] = [TIMEOUTS.start(), TIMEOUTS.end()].map(|&ms| Dur::ms(ms).rounded());
    Err(error!(
        "a timeout must be between {least} and {most}",
        "超时时间必须在 {least} 到 {most} 之间"
    ))
}

pub fn run(args: &BudgetArgs) -> ExitCode {
    finish(try_run(args))
}

fn try_run(args: &BudgetArgs) -> Result<ExitCode, Error> {
    args.threads.apply();
    let directives = args.servers.directives();
    let mut scenario = args.overrides.load(&args.file, directives)?;
    let source = scenario.source.clone();
    let source = args.overrides.apply(source, directives)?;
    let detector = Detector::of(&source, directives)?;
    let timeout = detector.directive();
    let is_timeout = |it: &&Setting| it.key == SUSPECT_AFTER || it.key.ends_with(timeout);
    if let Some(Setting { key, value }) = args.overrides.set.iter().find(is_timeout) {
        return Err(error!(
            "`{key}` has no effect, because `lab budget` tries several timeouts",
            "`lab budget` 会尝试多个超时时间，所以 `{key}` 不起作用"
        )
        .with_help(text!(
            "name them, as in `--timeouts {value}`",
            "请这样指定：`--timeouts {value}`"
        )));
    }
    effect::refuse_seed(&args.overrides.set, "--seed N")?;
    args.servers.note_unused_settings(&scenario);
    if matches!(directives, Directives::Known) {
        note_versions(&scenario);
    }
    Destinations::default().file("--svg", FileKind::Svg, args.svg.as_deref()).check()?;
    let killed = add_missing_fault(&mut scenario);
    args.servers.install(&mut scenario)?;
    let program = scenario.plan.nodes.first().and_then(|node| node.rules.real.as_ref());
    let search = TimeoutSearch {
        source: &source,
        program,
        timeouts: &args.timeouts,
        pauses: args.pauses,
        trials: Trials { count: args.trials, first_seed: args.seed },
        goal: args.goal(),
    };
    let job = new_job(0, &tr!("trials", "次试验"));
    let (measured, stopped) = search.run(&job)?;
    job.bar.finish_and_clear();
    if stopped.is_none() && !measured.iter().any(|m| m.has_result) {
        return Err(explain_missing_failover(&scenario, args.seed));
    }
    let title = scenario.localized_title();
    let mut deployed = vec![version_names(&scenario.plan), deployment_summary(&scenario.plan)];
    deployed.extend(args.overrides.set.iter().map(|it| source.secrets.in_setting(it).to_string()));
    let deployed = deployed.join(&tr!(", ", "，"));
    let budget = BudgetReport { args, title, deployed, detector, killed, measured, stopped };
    let mut report = output::report();
    budget.write(&mut report);
    let origin = origin(args.seed, &source);
    // The result is printed even if the chart cannot be written.
    let written = write_chart(&mut report, args.svg.as_deref(), &origin, || budget.chart());
    match args.format {
        Format::Text => output::show(&report)?,
        Format::Json => output::json(&Signed { result: budget.json(), origin })?,
    }
    if let Some(Interruption { done, planned }) = stopped {
        output::warn(tr!(
            "stopped after {} trials",
            "已中止，完成了 {} 次试验",
            format_progress(done, planned)
        ));
    }
    written?;
    let is_out_of_reach = args.max_outage.is_some() && budget.recommendation().is_none();
    Ok(if stopped.is_some() {
        Exit::Interrupted.into()
    } else {
        Exit::Failed.when(is_out_of_reach)
    })
}

/// The result of the command.
struct BudgetReport<'a> {
    args: &'a BudgetArgs,
    title: &'a str,
    /// The servers, the numbers of nodes, and the settings.
    deployed: String,
    detector: Detector,
    /// The master that was killed because the scenario has no fault.
    killed: Option<String>,
    measured: Vec<MeasuredCost>,
    stopped: Option<Interruption>,
}

impl BudgetReport<'_> {
    fn recommendation(&self) -> Option<&MeasuredCost> {
        if self.stopped.is_some() {
            return None;
        }
        Some(&self.measured[best_candidate(&self.measured, self.args.goal())?])
    }

    fn sorted(&self) -> Vec<&MeasuredCost> {
        let mut sorted: Vec<&MeasuredCost> = self.measured.iter().collect();
        sorted.order_by_key(|m| m.cost.timeout);
        sorted
    }
}
