//! `slotscope lab versions`: compares a failover across Redis and Valkey versions, and finds the
//! rules behind the differences.

mod case;
mod json;
mod markdown;
mod report;
mod verdict;

use std::path::PathBuf;
use std::process::ExitCode;

use super::no_failover::explain_missing_failover;
use super::write_chart;
use crate::cli::destinations::{Destinations, FileKind};
use crate::cli::exit::{Exit, finish};
use crate::cli::notes::note_ignored_directives;
use crate::cli::options::parse_version;
use crate::cli::output;
use crate::cli::overrides::Overrides;
use crate::cli::progress::{Threads, new_job};
use crate::cli::signature::{Signed, origin};
use engine::base::{Error, Lang, error, text, tr};
use engine::check::recovery::RunLength;
use engine::redis::rules::{Version, rule};
use lab::verdict::recovery_warning;
use lab::{KilledCase, Trials, VersionTrials};
use scenario::effect::{self, Servers};
use scenario::{Directives, Scenario, Setting};
use support::counted;

#[derive(clap::Args, Debug)]
#[command(
    about = tr!(
        "Compare a failover across Redis and Valkey versions, and say why",
        "比较 Redis 与 Valkey 各版本的故障转移，并说明差异的原因"
    ),
    long_about = tr!(
        "Compare a failover across Redis and Valkey versions, and say why\n\n\
         All versions run with the same random seeds. Where the outage differs, the trials are \
         repeated with single rules of the previous version, to find those that cause it.",
        "比较 Redis 与 Valkey 各版本的故障转移，并说明差异的原因\n\n\
         所有版本使用相同的随机种子。不可用时间不同时，会逐条换回前一个版本的规则重新试验，\
         找出造成差异的规则。"
    ),
    mut_arg("version", |option| option.hide(true))
)]
pub struct VersionsArgs {
    #[arg(value_name = "FILE", default_value = "chapter-cluster", help = tr!(
        "Scenario in which a master fails",
        "有主节点发生故障的场景"
    ))]
    file: PathBuf,
    #[arg(
        long,
        value_name = "VERSION,...",
        value_delimiter = ',',
        value_parser = parse_version,
        help = tr!(
            "Versions to compare, oldest first, such as redis-7.2,valkey-9.1 [default: all]",
            "要比较的版本，旧的在前，例如 redis-7.2,valkey-9.1 [默认：全部]"
        )
    )]
    versions: Vec<Version>,
    #[arg(long, value_name = "N,...", value_delimiter = ',', help = tr!(
        "Kill only the first N of the nodes that the scenario kills, for each N in turn",
        "只杀死场景要杀死的前 N 个节点，对每个 N 分别比较"
    ))]
    killed: Vec<usize>,
    #[arg(
        long,
        value_name = "N",
        default_value_t = 100,
        value_parser = clap::value_parser!(u64).range(1..=1_000_000),
        help = tr!("Number of trials for each version and rule", "每个版本、每条规则的试验次数")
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
    threads: Threads,
    #[arg(long, value_name = "FILE", help = tr!(
        "Write a chart of the outage of each version",
        "写出各版本不可用时间的图表"
    ))]
    svg: Option<PathBuf>,
    #[arg(long, value_enum, default_value_t = OutputFormat::Text, help = tr!("Output format", "输出格式"))]
    format: OutputFormat,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum OutputFormat {
    Text,
    Markdown,
    Json,
}

pub fn run(args: &VersionsArgs) -> ExitCode {
    finish(try_run(args))
}

impl VersionsArgs {
    fn compared(&self) -> &[Version] {
        if self.versions.is_empty() { &Version::ALL } else { &self.versions }
    }
}

fn try_run(args: &VersionsArgs) -> Result<ExitCode, Error> {
    args.threads.apply();
    if args.overrides.settings().iter().any(|setting| setting.key == "version") {
        return Err(error!(
            "--version does not apply to a comparison of versions",
            "比较版本时不能使用 --version"
        )
        .with_help(text!(
            "name them with `--versions redis-7.0,valkey-9.1`",
            "请用 `--versions redis-7.0,valkey-9.1` 指定版本"
        )));
    }
    if let Some(Setting { key, .. }) = args.overrides.set.iter().find(|it| rule(&it.key).is_some())
    {
        return Err(error!(
            "`{key}` has no effect, because each version runs with its own rules",
            "每个版本都使用自己的规则，所以 `{key}` 不起作用"
        )
        .with_help(text!(
            "compare its values with `slotscope lab --sweep {key}=A,B`",
            "请用 `slotscope lab --sweep {key}=A,B` 比较它的取值"
        )));
    }
    effect::refuse_seed(&args.overrides.set, "--seed N")?;
    let scenario = args.overrides.load_unchecked(&args.file, Directives::Known)?;
    args.overrides.check_in_versions(&scenario, args.compared(), Servers::Simulated)?;
    let source = scenario.source.clone();
    let length = args.overrides.run_length(&source);
    note_ignored_directives(&scenario);
    if scenario.plan.nodes.iter().any(|node| !node.rules.overrides().is_empty()) {
        output::note(tr!(
            "each version runs with its own rules, so the scenario's `rules` have no effect",
            "每个版本都使用自己的规则，场景中的 `rules` 不起作用"
        ));
    }
    Destinations::default().file("--svg", FileKind::Svg, args.svg.as_deref()).check()?;
    let comparison = compare(args, &scenario, length)?;
    let is_stopped = comparison.is_stopped;
    let all = || comparison.cases.iter().flat_map(|case| &case.rows).map(|row| &row.figures);
    let not_recovered = all().map(|figures| figures.not_recovered).sum();
    // A later `end` might help. Otherwise, the scenario has no failover to compare.
    let is_cut_short = length == RunLength::Fixed && not_recovered > 0;
    if !is_stopped && !is_cut_short && !all().any(|figures| figures.has_result) {
        return Err(explain_missing_failover(&scenario, args.seed));
    }
    let trials = counted(all().count() as u64 * args.trials, "trial", "次试验");
    let warning = recovery_warning(not_recovered, &trials, length);
    let mut report = output::report();
    comparison.write(&mut report, warning.as_deref());
    let origin = origin(args.seed, &source);
    // The result is printed even if the chart cannot be written.
    let written = write_chart(&mut report, args.svg.as_deref(), &origin, || comparison.chart());
    match args.format {
        OutputFormat::Text => output::show(&report)?,
        OutputFormat::Markdown => output::print(|out| Lang::En.scope(|| comparison.markdown(out)))?,
        OutputFormat::Json => output::json(&Signed { result: comparison.json(), origin })?,
    }
    if args.format == OutputFormat::Json {
        if let Some(text) = &comparison.unknown_rules {
            output::warn(text.clone());
        }
        if let Some(text) = comparison.unconfirmed_rules() {
            output::note(text);
        }
    }
    if let Some(warning) = warning
        && args.format != OutputFormat::Text
    {
        output::warn(warning);
    }
    if is_stopped {
        output::warn(tr!("stopped; the results are incomplete", "已中止，结果不完整"));
    }
    written.map(|()| Exit::Interrupted.when(is_stopped))
}

fn compare<'a>(
    args: &'a VersionsArgs,
    scenario: &'a Scenario,
    length: RunLength,
) -> Result<VersionComparison<'a>, Error> {
    let trials = VersionTrials {
        scenario,
        settings: &args.overrides.set,
        versions: args.compared(),
        killed: &args.killed,
        trials: Trials { count: args.trials, first_seed: args.seed },
        length,
    };
    let job = new_job(0, &tr!("trials", "次试验"));
    let cases = trials.run(&job)?;
    job.bar.finish_and_clear();
    let is_stopped = job.is_stopped();
    let harms = match cases.last() {
        Some(case) if !is_stopped => trials.harms(&case.rows)?,
        _ => Vec::new(),
    };
    let title = scenario.localized_title();
    let unknown_rules = lab::no_verdict(&lab::unknown_releases_among(args.compared()));
    Ok(VersionComparison { args, title, cases, unknown_rules, harms, is_stopped })
}

/// The result of the command.
struct VersionComparison<'a> {
    args: &'a VersionsArgs,
    title: &'a str,
    /// Never empty.
    cases: Vec<KilledCase>,
    /// Why there is no verdict, if the rules of a version are unknown.
    unknown_rules: Option<String>,
    /// The sentences about what is worse than an outage, in the last case.
    harms: Vec<String>,
    is_stopped: bool,
}
