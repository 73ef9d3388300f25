//! `slotscope lab versions`: compares a failover across Redis and Valkey versions, and finds the
//! rules behind the differences.

use std::io::{self, Write};
use std::{path::PathBuf, process::ExitCode};

use serde::Serialize;

use super::no_failover::explain_missing_failover;
use super::{QuantilesJson, write_chart};
use crate::base::{Error, Lang, error, listed, text, tr};
use crate::check::recovery::RunLength;
use crate::cli::destinations::Destinations;
use crate::cli::exit::{Exit, finish};
use crate::cli::notes::note_ignored_directives;
use crate::cli::options::parse_version;
use crate::cli::output;
use crate::cli::overrides::Overrides;
use crate::cli::progress::{Job, Threads};
use crate::explain::summary::abbreviated_names;
use crate::lab::bounds;
use crate::lab::budget::Trials;
use crate::lab::report::chart::{Axis, Bar, Bars, Chart, Estimate, MAX_BARS, Plot};
use crate::lab::report::{Scale, verdict::recovery_warning};
use crate::lab::versions::{Cause, Figures, RuleEffect, Upgrade, figures_of_length, killing};
use crate::redis::rules::{Rules, Version, rule};
use crate::report::{Column, Report, Table, Tone, counted, grouped};
use crate::scenario::{Directives, Loaded, Scenario};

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

/// The number of versions and of rules that are listed without `-v`.
const LISTED_VERSIONS: usize = 10;
const LISTED_RULES: usize = 3;

pub fn run(args: &VersionsArgs) -> ExitCode {
    finish(try_run(args))
}

fn try_run(args: &VersionsArgs) -> Result<ExitCode, Error> {
    args.threads.apply();
    if args.overrides.version.is_some() {
        return Err(error!(
            "--version does not apply to a comparison of versions",
            "比较版本时不能使用 --version"
        )
        .with_help(text!(
            "name them with `--versions redis-7.0,valkey-9.1`",
            "请用 `--versions redis-7.0,valkey-9.1` 指定版本"
        )));
    }
    let Loaded { scenario, source, .. } = args.overrides.load(&args.file, Directives::Known)?;
    let length = args.overrides.run_length(&source);
    note_ignored_directives(&scenario);
    if scenario.plan.nodes.iter().any(|node| !node.rules.overrides().is_empty()) {
        output::note(tr!(
            "each version runs with its own rules, so the scenario's `rules` have no effect",
            "每个版本都使用自己的规则，场景中的 `rules` 不起作用"
        ));
    }
    Destinations::default().file("--svg", args.svg.as_deref()).check()?;
    let (cases, is_stopped) = measure(args, &scenario, length)?;
    let all = || cases.iter().flat_map(|case| &case.rows).map(|row| &row.figures);
    let not_recovered = all().map(|figures| figures.not_recovered).sum();
    // A later `end` might help. Otherwise, the scenario has no failover to compare.
    let is_cut_short = length == RunLength::Fixed && not_recovered > 0;
    if !is_stopped && !is_cut_short && !all().any(|figures| figures.has_result) {
        return Err(explain_missing_failover(&scenario, args.seed));
    }
    let trials = counted(all().count() as u64 * args.trials, "trial", "次试验");
    let warning = recovery_warning(not_recovered, &trials, length);
    let comparison =
        VersionComparison { args, title: scenario.title_in(Lang::current()), cases, is_stopped };
    let mut report = output::report();
    comparison.write(&mut report, warning.as_deref());
    // The result is printed even if the chart cannot be written.
    let written = write_chart(&mut report, args.svg.as_deref(), || comparison.chart());
    match args.format {
        OutputFormat::Text => output::show(&report)?,
        OutputFormat::Markdown => output::print(|out| Lang::En.scope(|| comparison.markdown(out)))?,
        OutputFormat::Json => output::json(&comparison.json())?,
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

/// Returns each value of `--killed` with its scenario, or else the unmodified scenario.
fn subjects(
    args: &VersionsArgs,
    scenario: &Scenario,
) -> Result<Vec<(Option<usize>, Scenario)>, Error> {
    let mut subjects = Vec::new();
    for &n in &args.killed {
        let subject = if n > 0 { killing(scenario, n) } else { None };
        let Some(subject) = subject else {
            return Err(error!(
                "--killed {n}: must be from 1 to the number of nodes that the scenario kills",
                "--killed {n}：必须在 1 到场景杀死的节点数之间"
            ));
        };
        subjects.push((Some(n), subject));
    }
    if subjects.is_empty() {
        subjects.push((None, scenario.clone()));
    }
    Ok(subjects)
}

/// Returns the results of each value of `--killed`, and whether the work was interrupted.
fn measure(
    args: &VersionsArgs,
    scenario: &Scenario,
    length: RunLength,
) -> Result<(Vec<KilledCase>, bool), Error> {
    let subjects = subjects(args, scenario)?;
    let versions = if args.versions.is_empty() { &Version::ALL[..] } else { &args.versions };
    let planned = args.trials * (versions.len() * subjects.len()) as u64;
    let job = Job::new(planned, &tr!("trials", "次试验"));
    let trials = Trials { count: args.trials, first_seed: args.seed };
    let mut cases = Vec::new();
    for (killed, scenario) in subjects {
        let mut rows = Vec::new();
        for &version in versions {
            let rules = Rules::of(version);
            let measured = figures_of_length(&scenario, length, &rules, trials, &|| job.advance(1));
            let Some(figures) = measured else { break };
            let mut row =
                VersionRow { version, figures, change: None, differs: false, effects: None };
            if let Some(before) = rows.last() {
                row.compare_with(before, versions.len() - 1);
                row.effects = row.find_effects(before, &scenario, trials, &job);
            }
            rows.push(row);
        }
        cases.push(KilledCase { killed, rows });
    }
    job.bar.finish_and_clear();
    Ok((cases, job.is_stopped()))
}

/// The result of the command.
struct VersionComparison<'a> {
    args: &'a VersionsArgs,
    title: &'a str,
    /// Never empty.
    cases: Vec<KilledCase>,
    is_stopped: bool,
}

/// Returns the text of a column for a row.
type CellFn = fn(&VersionRow) -> String;

/// The results for one value of `--killed`, or for the unmodified scenario.
struct KilledCase {
    killed: Option<usize>,
    rows: Vec<VersionRow>,
}

/// A version, and how it differs from the previous row.
struct VersionRow {
    version: Version,
    figures: Figures,
    /// The change of the median outage in ms, if it is significant.
    change: Option<f64>,
    /// Whether the outage differs noticeably in most seeds, even if they are too few for a test.
    differs: bool,
    /// The rules that change the outage. `None` if there was no search.
    effects: Option<Vec<RuleEffect>>,
}

impl VersionRow {
    /// `tests` is the number of such comparisons in the table.
    fn compare_with(&mut self, before: &VersionRow, tests: usize) {
        self.change = self.figures.change_since(&before.figures, tests);
        let longer = self.figures.longer_than(&before.figures);
        self.differs = longer.is_some_and(|ms| ms.abs() >= self.figures.min_noticeable_change());
    }

    /// Searches for the rules behind the difference from `before`, if there is one.
    fn find_effects(
        &self,
        before: &VersionRow,
        scenario: &Scenario,
        trials: Trials,
        job: &Job,
    ) -> Option<Vec<RuleEffect>> {
        let has_same_outage = !self.differs && self.change.is_none();
        // Changes of two phases may cancel each other out.
        if has_same_outage && self.figures.changed_phases(&before.figures).is_empty() {
            return None;
        }
        // The number of trials that the search needs is not known in advance.
        let tick = || {
            job.bar.inc_length(1);
            job.advance(1)
        };
        let upgrade = Upgrade {
            scenario,
            older: before.version,
            newer: self.version,
            baseline: &self.figures,
            trials,
            tick: &tick,
        };
        upgrade.causes(self.figures.min_noticeable_change())
    }

    fn outage(&self, quantile: f64) -> Option<bounds::Value> {
        self.figures.outages().quantile(quantile)
    }

    /// Returns the rules for JSON and Markdown, which list them without a test.
    fn causes(&self) -> impl Iterator<Item = &Cause> {
        let effects = if self.differs { self.effects.as_deref() } else { None };
        effects.into_iter().flatten().map(|effect| &effect.cause)
    }

    /// Returns the rules that the report names.
    fn significant_effects(&self) -> impl Iterator<Item = &RuleEffect> {
        self.effects.iter().flatten().filter(|effect| effect.is_significant)
    }

    fn has_causes(&self) -> bool {
        self.causes().next().is_some()
    }

    /// Returns the mean number of elections, unless runs that did not recover could change it.
    fn elections(&self) -> Option<f64> {
        (self.figures.not_recovered == 0).then_some(self.figures.elections)
    }

    /// Says which phases differ from `before`, and whether a rule is responsible.
    fn write_reason(&self, report: &mut Report, before: &VersionRow) {
        let version = self.version;
        let phases = phase_changes(&self.figures, &before.figures);
        if !phases.is_empty() {
            report.text(tr!(
                "Phases that differ with {version}: {phases}.",
                "{version} 中有变化的阶段：{phases}。"
            ));
        }
        let Some(change) = self.change else { return };
        if self.significant_effects().any(|effect| -effect.cause.worth * change > 0.0) {
            return;
        }
        report.text(if change.abs() < self.figures.min_noticeable_change() {
            tr!(
                "The change with {version} is too small to trace to a rule.",
                "{version} 的变化太小，无法归因到某条规则。"
            )
        } else {
            tr!(
                "In these trials, no single rule explains the change with {version}.",
                "在这些试验中，没有哪一条规则能单独解释 {version} 的变化。"
            )
        });
    }
}

fn format_signed_time(ms: f64) -> String {
    format!("{}{}", if ms > 0.0 { "+" } else { "" }, Scale::Time.exact(ms))
}

/// Writes `silence +2.31 s and election delay -750 ms`.
fn phase_changes(figures: &Figures, before: &Figures) -> String {
    let changes = figures.changed_phases(before).into_iter();
    let changes = changes.map(|(phase, ms)| format!("{} {}", phase.name(), format_signed_time(ms)));
    listed(&changes.collect::<Vec<_>>())
}

impl KilledCase {
    fn name(&self) -> Option<String> {
        Some(match self.killed? {
            1 => tr!("One master dies", "一个主节点宕机"),
            n => tr!("{n} masters die together", "{n} 个主节点同时宕机"),
        })
    }

    fn verdict(&self) -> String {
        let down = self.rows.iter().filter(|row| row.figures.never_recovers());
        let down: Vec<String> = down.map(|row| row.version.name()).collect();
        if !down.is_empty() && down.len() == self.rows.len() {
            return tr!("No trial recovers with any version.", "所有版本都没有一次试验恢复。");
        } else if !down.is_empty() {
            let versions = abbreviated_names(&down);
            return tr!("No trial recovers with {versions}.", "{versions} 没有一次试验恢复。");
        }
        self.compare_medians()
    }

    fn compare_medians(&self) -> String {
        let known = |row: &VersionRow| Some((row.outage(0.5)?.exact()?, row.version));
        let medians: Option<Vec<(f64, Version)>> = self.rows.iter().map(known).collect();
        let Some(mut medians) = medians else {
            return tr!(
                "The median outage is not known for every version.",
                "有些版本的不可用时间中位数未知。"
            );
        };
        medians.sort_by(|(a, _), (b, _)| a.total_cmp(b));
        let (Some(&(low, fastest)), Some(&(high, slowest))) = (medians.first(), medians.last())
        else {
            return tr!("No version was measured.", "还没有测量任何版本。");
        };
        let [low, high] = [low, high].map(|ms| Scale::Time.exact(ms));
        match &self.rows[..] {
            [_] => tr!(
                "The median outage is {low} with {fastest}.",
                "{fastest} 的不可用时间中位数为 {low}。"
            ),
            [before, row] => pair_verdict(before.version, row),
            rows if rows.iter().all(|row| row.change.is_none()) => tr!(
                "No version differs significantly from the one before it. The median outage is \
                 between {low} and {high}.",
                "每个版本与前一个版本都没有显著差异。不可用时间中位数在 {low} 到 {high} 之间。"
            ),
            _ => tr!(
                "The median outage ranges from {low} with {fastest} to {high} with {slowest}.",
                "不可用时间中位数最短为 {low}（{fastest}），最长为 {high}（{slowest}）。"
            ),
        }
    }

    fn write(&self, report: &mut Report, trials: u64) {
        self.write_table(report);
        report.blank();
        let pairs = self.rows.iter().zip(self.rows.iter().skip(1));
        let mut pairs: Vec<_> = pairs.filter(|(_, row)| row.effects.is_some()).collect();
        if !report.is_verbose() {
            let size = |row: &VersionRow| row.change.unwrap_or_default().abs();
            pairs.sort_by(|(_, a), (_, b)| size(b).total_cmp(&size(a)));
            pairs.truncate(1);
        }
        for (before, row) in pairs {
            row.write_reason(report, before);
        }
        self.write_causes(report);
        let remarks = self.no_failover_remarks(trials);
        if report.is_verbose() || remarks.len() == 1 {
            report.text(remarks.join("\n"));
        } else if !remarks.is_empty() {
            report.text(tr!(
                "With {} versions, some trials recovered without a failover (-v).",
                "在 {} 个版本中，有试验未经故障转移就恢复了（-v）。",
                remarks.len()
            ));
        }
    }

    fn write_table(&self, report: &mut Report) {
        let mut columns: Vec<(String, CellFn)> =
            vec![(tr!("median outage", "不可用时间中位数"), |row| {
                Scale::Time.cell(row.outage(0.5))
            })];
        if self.rows.iter().all(|row| row.figures.outages().supports(0.99)) {
            columns.push(("p99".into(), |row| Scale::Time.cell(row.outage(0.99))));
        }
        columns.push((tr!("max", "最大"), |row| Scale::Time.cell(row.outage(1.0))));
        if self.rows.len() > 2 && self.rows.iter().any(|row| row.change.is_some()) {
            columns.push((tr!("change", "变化"), |row| {
                row.change.map(format_signed_time).unwrap_or_default()
            }));
        }
        columns.push((tr!("not recovered", "未恢复"), |row| grouped(row.figures.not_recovered)));
        if self.rows.iter().any(|row| !row.figures.lost.is_empty()) {
            columns.push((tr!("lost writes", "丢失的写入"), |row| {
                Scale::Number.cell(row.figures.losses.mean())
            }));
        }
        if report.is_verbose() {
            columns.push((tr!("elections", "选举次数"), |row| {
                Scale::Number.cell(row.elections().map(bounds::Value::Exact))
            }));
            columns.push((tr!("messages/s", "每秒消息数"), |row| {
                Scale::Number.exact(row.figures.messages)
            }));
        }
        let titles = columns.iter().map(|(title, _)| Column::right(title));
        let mut table =
            Table::new([Column::left(tr!("version", "版本"))].into_iter().chain(titles));
        let count = if report.is_verbose() { self.rows.len() } else { LISTED_VERSIONS };
        for row in self.rows.iter().take(count) {
            let cells = columns.iter().map(|(_, cell)| cell(row));
            table.row([row.version.name()].into_iter().chain(cells));
        }
        report.table(table);
        if self.rows.len() > count {
            report.item(tr!("and {} more (-v)", "还有 {} 个（-v）", self.rows.len() - count));
        }
    }

    fn write_causes(&self, report: &mut Report) {
        let mut table = Table::new([
            Column::left(if self.rows.len() > 2 {
                tr!("version", "版本")
            } else {
                String::new()
            }),
            Column::left(tr!("changed rule", "改变的规则")),
            Column::right(tr!("effect on the outage", "对不可用时间的影响")),
            Column::left(tr!("mostly in", "主要阶段")),
        ]);
        let mut causes = Vec::new();
        for row in &self.rows {
            causes.extend(row.significant_effects().map(|effect| (row, effect)));
        }
        causes.sort_by(|(_, a), (_, b)| b.cause.worth.abs().total_cmp(&a.cause.worth.abs()));
        let count = if report.is_verbose() { causes.len() } else { LISTED_RULES };
        for (row, RuleEffect { cause, without, .. }) in causes.iter().take(count) {
            let mut phases = row.figures.changed_phases(without);
            phases.retain(|(_, ms)| -cause.worth * ms > 0.0);
            let largest = phases.into_iter().max_by(|(_, a), (_, b)| a.abs().total_cmp(&b.abs()));
            table.row([
                if self.rows.len() > 2 { row.version.name() } else { String::new() },
                format!("{}={}", cause.key, cause.to),
                format_signed_time(-cause.worth),
                largest.map(|(phase, _)| phase.name().to_string()).unwrap_or_default(),
            ]);
        }
        report.blank();
        report.table(table);
        if causes.len() > count {
            report.item(tr!("and {} more (-v)", "还有 {} 条（-v）", causes.len() - count));
        }
        // The descriptions of rules exist only in English.
        if report.is_verbose() && Lang::current() == Lang::En {
            for (_, effect) in causes {
                let Cause { key, from, to, .. } = &effect.cause;
                report.blank();
                report.text(format!("{key} changed from `{from}` to `{to}`. {}", rule_doc(key)));
            }
        }
    }

    /// Returns a sentence for each version in which some trials recovered without a failover.
    fn no_failover_remarks(&self, trials: u64) -> Vec<String> {
        let mut remarks = Vec::new();
        for VersionRow { version, figures, .. } in &self.rows {
            let quiet = figures.without_failover;
            if quiet > 0 {
                remarks.push(tr!(
                    "{version}: {quiet} of {} recovered without a failover.",
                    "{version}：{}中有 {quiet} 次未经故障转移就恢复了。",
                    counted(trials, "trial", "次试验")
                ));
            }
        }
        remarks
    }
}

fn rule_doc(key: &str) -> &'static str {
    rule(key).map_or("", |rule| rule.doc)
}

fn pair_verdict(older: Version, row: &VersionRow) -> String {
    let newer = row.version;
    let Some(change) = row.change else {
        return tr!(
            "The outage does not differ significantly between {older} and {newer}.",
            "{older} 与 {newer} 的不可用时间没有显著差异。"
        );
    };
    let time = Scale::Time.exact(change.abs());
    if change > 0.0 {
        tr!(
            "The median outage is {time} longer with {newer} than with {older}.",
            "{newer} 的不可用时间中位数比 {older} 长 {time}。"
        )
    } else {
        tr!(
            "The median outage is {time} shorter with {newer} than with {older}.",
            "{newer} 的不可用时间中位数比 {older} 短 {time}。"
        )
    }
}

impl VersionComparison<'_> {
    /// Returns the case that the verdict and the chart are about.
    fn last_case(&self) -> &KilledCase {
        &self.cases[self.cases.len() - 1]
    }

    fn verdict(&self) -> String {
        if self.is_stopped {
            return tr!(
                "Stopped: the comparison is incomplete, so it has no verdict.",
                "已停止：比较尚未完成，没有结论。"
            );
        }
        let verdict = self.last_case().verdict();
        match self.last_case().name() {
            Some(name) => tr!("{name}. {verdict}", "{name}。{verdict}"),
            None => verdict,
        }
    }

    fn subject(&self) -> String {
        let trials = counted(self.args.trials, "trial", "次试验");
        tr!("{} ({trials} each, same seeds)", "{}（各 {trials}，种子相同）", self.title)
    }

    fn write(&self, report: &mut Report, warning: Option<&str>) {
        report.answer(if self.is_stopped { Tone::Warning } else { Tone::Strong }, self.verdict());
        report.aside(self.subject());
        if let Some(warning) = warning {
            report.warning(warning);
        }
        report.blank();
        if report.is_verbose() {
            for case in &self.cases {
                report.heading(case.name().unwrap_or_default());
                case.write(report, self.args.trials);
            }
            return;
        }
        self.last_case().write(report, self.args.trials);
        report.blank();
        let is_explained =
            |row: &VersionRow| row.change.is_some() && row.significant_effects().next().is_some();
        report.aside(if self.cases.len() > 1 {
            tr!(
                "The other values of --killed, and all details: -v",
                "--killed 的其他取值和全部细节：-v"
            )
        } else if self.last_case().rows.iter().any(is_explained) {
            tr!(
                "Each rule was switched back on its own, with the same seeds. Details: -v",
                "每条规则都在相同的种子下单独换回旧值验证过。细节：-v"
            )
        } else {
            tr!(
                "More --trials can tell smaller differences from chance. Details: -v",
                "增加 --trials 可以分辨更小的差异。细节：-v"
            )
        });
    }

    fn chart(&self) -> Chart {
        let bar = |row: &VersionRow| {
            let outages = row.figures.outages();
            let never_recovers = row.figures.never_recovers();
            let estimate = Estimate::median(&outages, outages.len() - outages.exact().len());
            let estimate = estimate.map(|estimate| Estimate { never_recovers, ..estimate });
            Bar::new(row.version.name(), estimate)
        };
        Chart {
            title: self.verdict(),
            subtitle: self.subject(),
            caption: tr!(
                "Bars: median. Whiskers: shortest to longest trial.",
                "条形：中位数。须线：最短到最长的试验。"
            ),
            plot: Plot::Bars(Bars {
                axis: Axis { title: tr!("outage", "不可用时间"), scale: Scale::Time },
                labels_title: String::new(),
                legend_title: String::new(),
                legend: Vec::new(),
                bars: self.last_case().rows.iter().take(MAX_BARS).map(bar).collect(),
            })
            .with_room_for_no_recovery(),
        }
    }

    fn markdown(&self, out: &mut impl Write) -> io::Result<()> {
        const COLUMNS: [&str; 7] = [
            "version",
            "outage ms",
            "max",
            "not recovered",
            "lost writes",
            "elections",
            "messages/s",
        ];
        writeln!(out, "{} runs of each version.", self.args.trials)?;
        for case in &self.cases {
            writeln!(out)?;
            if let Some(name) = case.name() {
                writeln!(out, "**{name}**\n")?;
            }
            writeln!(out, "| {} |\n|{}", COLUMNS.join(" | "), " --- |".repeat(COLUMNS.len()))?;
            for row in &case.rows {
                writeln!(out, "| {} |", markdown_cells(row).join(" | "))?;
            }
            for remark in case.no_failover_remarks(self.args.trials) {
                writeln!(out, "\n{remark}")?;
            }
            if case.rows.iter().any(VersionRow::has_causes) {
                writeln!(out)?;
            }
            for row in &case.rows {
                for Cause { key, from, to, worth } in row.causes() {
                    let than = if *worth > 0.0 { "shorter" } else { "longer" };
                    write!(out, "- {}: `{key}` changed from `{from}` to `{to}`. ", row.version)?;
                    write!(out, "{} ", rule_doc(key))?;
                    writeln!(out, "This makes an outage {:.0} ms {than}.", worth.abs())?;
                }
            }
        }
        Ok(())
    }

    fn json(&self) -> ComparisonJson<'_> {
        let mut cases = Vec::new();
        for case in &self.cases {
            let versions = case.rows.iter().map(VersionJson::of).collect();
            cases.push(CaseJson { killed: case.killed, versions });
        }
        ComparisonJson { cases }
    }
}

/// The output of `--format json`. The fields of all its parts are in alphabetical order.
#[derive(Serialize)]
struct ComparisonJson<'a> {
    cases: Vec<CaseJson<'a>>,
}

#[derive(Serialize)]
struct CaseJson<'a> {
    killed: Option<usize>,
    versions: Vec<VersionJson<'a>>,
}

#[derive(Serialize)]
struct VersionJson<'a> {
    bus_messages_per_s: f64,
    causes: Vec<CauseJson<'a>>,
    elections_per_failover: Option<f64>,
    lost_writes_mean: Option<f64>,
    not_recovered: usize,
    outage_ms: QuantilesJson,
    unserved: usize,
    version: String,
}

impl VersionJson<'_> {
    fn of(row: &VersionRow) -> VersionJson<'_> {
        let figures = &row.figures;
        VersionJson {
            bus_messages_per_s: figures.messages,
            causes: row.causes().map(CauseJson::of).collect(),
            elections_per_failover: row.elections(),
            lost_writes_mean: figures.mean_lost(),
            not_recovered: figures.not_recovered,
            outage_ms: QuantilesJson::of(&figures.outages(), &[("median", 0.5), ("p99", 0.99)]),
            unserved: figures.unserved,
            version: row.version.name(),
        }
    }
}

#[derive(Serialize)]
struct CauseJson<'a> {
    from: &'a str,
    outage_change_without_it_ms: f64,
    rule: &'static str,
    to: &'a str,
}

impl CauseJson<'_> {
    fn of(cause: &Cause) -> CauseJson<'_> {
        CauseJson {
            from: &cause.from,
            outage_change_without_it_ms: cause.worth,
            rule: cause.key,
            to: &cause.to,
        }
    }
}

fn markdown_cells(row: &VersionRow) -> [String; 7] {
    let cell = |value: Option<bounds::Value>, decimals: usize| {
        value.map_or("-".into(), |value| format!("{}{:.decimals$}", value.prefix(), value.low()))
    };
    [
        row.version.name(),
        cell(row.outage(0.5), 0),
        cell(row.outage(1.0), 0),
        row.figures.not_recovered.to_string(),
        cell(row.figures.losses.mean(), 1),
        row.elections().map_or("?".into(), |n| format!("{n:.2}")),
        format!("{:.0}", row.figures.messages),
    ]
}
