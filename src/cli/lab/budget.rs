//! `slotscope lab budget`: compares the outage and the number of unnecessary failovers at different
//! timeouts, and recommends a timeout.

use std::collections::BTreeMap;
use std::{path::PathBuf, process::ExitCode, sync::Arc};

use serde::Serialize;

use super::no_failover::explain_missing_failover;
use super::{QuantilesJson, write_chart};
use crate::base::{Dur, Error, Lang, error, tr};
use crate::cli::destinations::Destinations;
use crate::cli::exit::{Exit, finish};
use crate::cli::options::{Format, parse_milliseconds};
use crate::cli::output;
use crate::cli::overrides::Overrides;
use crate::cli::progress::{Job, Threads, format_progress};
use crate::cli::servers::ServerOptions;
use crate::lab::bounds::Sample;
use crate::lab::budget::{Detector, Goal, MeasuredCost, Pauses, TIMEOUTS, Trials};
use crate::lab::budget::{add_missing_fault, best_candidate, measure_timeouts, next_timeout};
use crate::lab::report::Scale;
use crate::lab::report::chart::{Axis, Chart, Estimate, Guide, Line, Lines, Plot};
use crate::real_server::Executable;
use crate::report::{Cell, Column, Report, Table, Tone, bar, counted, grouped};
use crate::scenario::{Loaded, Source};
use crate::trace::phase::Phase;

#[derive(clap::Args, Debug)]
#[command(
    about = tr!(
        "Choose a timeout that balances outages and unnecessary failovers",
        "权衡不可用时间与不必要的故障转移，选择超时时间"
    ),
    long_about = tr!(
        "Choose a timeout that balances outages and unnecessary failovers\n\n\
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
        "Acceptable number of unnecessary failovers per week",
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

const DEFAULT_TIMEOUTS: [u64; 6] = [1000, 2000, 5000, 10_000, 15_000, 30_000];
/// The number of timeouts that are listed without `-v`.
const MAX_LISTED: usize = 10;
const BAR_WIDTH: usize = 24;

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
    let Loaded { mut scenario, source, .. } = args.overrides.load(&args.file, directives)?;
    let source = args.overrides.apply(source, directives)?;
    let detector = Detector::try_of(&source, directives)?;
    args.servers.note_unused_settings(&scenario);
    Destinations::default().file("--svg", args.svg.as_deref()).check()?;
    let killed = add_missing_fault(&mut scenario);
    args.servers.install(&mut scenario)?;
    let program = scenario.plan.nodes.first().and_then(|node| node.rules.real.as_ref());
    let (measured, stopped) = measure(args, &source, program)?;
    if stopped.is_none() && !measured.iter().any(|m| m.has_result) {
        return Err(explain_missing_failover(&scenario, args.seed));
    }
    let title = scenario.title_in(Lang::current());
    let budget = BudgetReport { args, title, detector, killed, measured, stopped };
    let mut report = output::report();
    budget.write(&mut report);
    // The result is printed even if the chart cannot be written.
    let written = write_chart(&mut report, args.svg.as_deref(), || budget.chart());
    match args.format {
        Format::Text => output::show(&report)?,
        Format::Json => output::json(&budget.json())?,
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

/// The trials of an interrupted command.
#[derive(Clone, Copy, Serialize)]
struct Interruption {
    #[serde(rename = "trials")]
    planned: u64,
    #[serde(rename = "trials_run")]
    done: u64,
}

/// Measures the listed timeouts and those that the search for `--max-outage` needs, and gives the
/// best one more trials until it is confirmed or ruled out.
fn measure(
    args: &BudgetArgs,
    source: &Source,
    program: Option<&Arc<Executable>>,
) -> Result<(Vec<MeasuredCost>, Option<Interruption>), Error> {
    let mut timeouts = args.timeouts.clone();
    if timeouts.is_empty() {
        timeouts.extend(DEFAULT_TIMEOUTS);
        timeouts.retain(|&ms| args.max_outage.is_none_or(|limit| Dur::ms(ms) < limit));
    }
    let mut planned = args.trials * timeouts.len() as u64;
    let job = Job::new(planned, &tr!("trials", "次试验"));
    let trials = Trials { count: args.trials, first_seed: args.seed };
    let run = |all: &[u64]| {
        measure_timeouts(source, program, all, args.pauses, trials, &|| job.advance(1))
    };
    let mut measured = run(&timeouts)?;
    let goal = args.goal();
    while !job.is_stopped() {
        if let Some(timeout) = args.max_outage.and_then(|limit| next_timeout(&measured, limit)) {
            planned += args.trials;
            job.bar.set_length(planned);
            measured.extend(run(&[timeout])?);
        } else if let Some(best) = best_candidate(&measured, goal)
            && let Some(count) = measured[best].missing_trials(goal)
        {
            planned += count as u64;
            job.bar.set_length(planned);
            measured[best].add_trials(goal, count, &|| job.advance(1));
        } else {
            break;
        }
    }
    if args.max_outage.is_some() {
        measured.sort_by_key(|m| m.cost.timeout);
    }
    let done = job.bar.position().min(planned);
    job.bar.finish_and_clear();
    Ok((measured, job.is_stopped().then_some(Interruption { done, planned })))
}

/// The reason why no timeout is recommended.
enum NoRecommendation<'a> {
    Stopped,
    NoTrialRecovers,
    /// The trials cannot show whether this timeout meets the goal.
    Undecided(&'a MeasuredCost),
    /// With each timeout, some trials never recover.
    EndlessOutages {
        limit: Dur,
    },
    LongOutages {
        limit: Dur,
        best: &'a MeasuredCost,
        longest_ms: f64,
    },
    /// The timeouts with few enough failovers have trials that never recover.
    CandidatesDoNotRecover,
    TooManyFailovers,
}

/// The result of the command.
struct BudgetReport<'a> {
    args: &'a BudgetArgs,
    title: &'a str,
    detector: Detector,
    /// The master that was killed because the scenario has no fault.
    killed: Option<String>,
    measured: Vec<MeasuredCost>,
    stopped: Option<Interruption>,
}

fn outage_text(measured: &MeasuredCost, quantile: f64) -> String {
    Scale::Time.cell(measured.outage.supported_quantile(quantile))
}

fn timeout_text(measured: &MeasuredCost) -> String {
    Dur::ms(measured.cost.timeout).rounded()
}

/// Writes `1.4 unnecessary failovers per week`.
fn failover_rate_text(rate: f64) -> String {
    let rate = Scale::Number.exact(rate);
    let noun = if rate == "1" { "failover" } else { "failovers" };
    match Lang::current() {
        Lang::En => format!("{rate} unnecessary {noun} per week"),
        Lang::Zh => format!("每周 {rate} 次不必要的故障转移"),
    }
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
        sorted.sort_by_key(|m| m.cost.timeout);
        sorted
    }

    fn verdict(&self) -> String {
        let Some(choice) = self.recommendation() else {
            return self.describe(self.why_no_recommendation());
        };
        let setting = format!("{} {}", self.detector.directive(), choice.cost.timeout);
        let trials = counted(choice.runs, "trial", "次试验");
        if let Some(limit) = self.args.max_outage {
            let limit = limit.rounded();
            let p99 = outage_text(choice, 0.99);
            return tr!(
                "Use {setting}: the longest timeout tried whose p99 outage is within {limit} \
                 ({p99} in {trials}).",
                "请使用 {setting}：在试过的超时时间中，它是 p99 不可用时间不超过 {limit} \
                 的最大值（{trials}测得 {p99}）。"
            );
        }
        let limit = failover_rate_text(self.args.limit);
        let longest = outage_text(choice, 1.0);
        tr!(
            "Use {setting}: of the timeouts with at most {limit}, it has the shortest outage (up to \
             {longest} in {trials}).",
            "请使用 {setting}：在不超过{limit}的超时时间中，它的不可用时间最短（{trials}中最长 \
             {longest}）。"
        )
    }

    fn why_no_recommendation(&self) -> NoRecommendation<'_> {
        if self.stopped.is_some() {
            return NoRecommendation::Stopped;
        }
        if self.measured.iter().all(MeasuredCost::never_recovers) {
            return NoRecommendation::NoTrialRecovers;
        }
        let goal = self.args.goal();
        if let Some(open) = self.measured.iter().find(|m| !m.meets(goal) && !m.misses(goal)) {
            return NoRecommendation::Undecided(open);
        }
        if let Some(limit) = self.args.max_outage {
            let longest =
                self.measured.iter().filter_map(|m| Some((m, m.outage.quantile(1.0)?.exact()?)));
            return match longest.min_by(|(_, a), (_, b)| a.total_cmp(b)) {
                Some((best, longest_ms)) => {
                    NoRecommendation::LongOutages { limit, best, longest_ms }
                }
                None => NoRecommendation::EndlessOutages { limit },
            };
        }
        if self.measured.iter().any(|m| m.meets(goal)) {
            return NoRecommendation::CandidatesDoNotRecover;
        }
        NoRecommendation::TooManyFailovers
    }

    fn describe(&self, reason: NoRecommendation<'_>) -> String {
        match reason {
            NoRecommendation::Stopped => tr!(
                "Stopped: not all timeouts have been compared, so none is recommended.",
                "已中止：还没有比较完所有超时时间，因此不做推荐。"
            ),
            NoRecommendation::NoTrialRecovers => tr!(
                "No timeout is recommended: with each one, no trial recovers.",
                "不做推荐：无论使用哪个超时时间，都没有一次试验恢复。"
            ),
            NoRecommendation::Undecided(open) => {
                let timeout = timeout_text(open);
                tr!(
                    "No timeout is recommended: the trials cannot show whether {timeout} stays \
                     within the limit. Give it more --trials, or try other --timeouts.",
                    "不做推荐：这些试验无法确定 {timeout} 是否满足限制。请增加 --trials，或用 \
                     --timeouts 尝试其他取值。"
                )
            }
            NoRecommendation::EndlessOutages { limit } => {
                let limit = limit.rounded();
                tr!(
                    "No timeout keeps the outage within {limit}: with each one, some trials never \
                     recover.",
                    "没有哪个超时时间能让不可用时间不超过 {limit}：每个取值都有试验始终未恢复。"
                )
            }
            NoRecommendation::LongOutages { limit, best, longest_ms } => {
                let limit = limit.rounded();
                let timeout = timeout_text(best);
                let longest = Scale::Time.exact(longest_ms);
                tr!(
                    "No timeout that was tried keeps the p99 outage within {limit}. The best is \
                     {timeout}, with outages of up to {longest}.",
                    "试过的超时时间都不能让 p99 不可用时间保持在 {limit} 以内。\
                     最好的是 {timeout}，不可用时间最长 {longest}。"
                )
            }
            NoRecommendation::CandidatesDoNotRecover => {
                let limit = failover_rate_text(self.args.limit);
                tr!(
                    "No timeout is recommended: with those that have at most {limit}, some trials \
                     never recover.",
                    "不做推荐：不超过{limit}的那些超时时间，都有试验始终未恢复。"
                )
            }
            NoRecommendation::TooManyFailovers => {
                let limit = failover_rate_text(self.args.limit);
                tr!(
                    "No timeout that was tried has at most {limit}. Try longer --timeouts, or \
                     avoid the pauses.",
                    "试过的超时时间都超过了{limit}。请用 --timeouts 尝试更大的值，或设法避免暂停。"
                )
            }
        }
    }

    fn write(&self, report: &mut Report) {
        let choice = self.recommendation();
        report.answer(if choice.is_some() { Tone::Good } else { Tone::Bad }, self.verdict());
        if let Some(choice) = choice {
            self.write_cost(report, choice);
            if choice.with_failover == 0 {
                report.warning(tr!(
                    "no replica took over with this timeout, so the result says nothing about a \
                     master that stays down",
                    "使用这个超时时间时没有从节点接替，所以结果不能说明主节点一直不恢复时的情况"
                ));
            }
        }
        let not_recovered: usize = self.measured.iter().map(|m| m.cost.unserved).sum();
        if not_recovered > 0 {
            let trials: usize = self.measured.iter().map(|m| m.runs).sum();
            let trials = counted(trials, "trial", "次试验");
            report.warning(tr!(
                "{} of {trials} did not recover within the time limit; ≥ marks a lower bound",
                "{trials}中有 {} 次未在时限内恢复；带 ≥ 的数字只是下界",
                grouped(not_recovered)
            ));
        }
        report.blank();
        self.write_table(report, not_recovered > 0);
        if report.is_verbose() {
            for measured in self.sorted() {
                self.write_details(report, measured);
            }
        }
        report.blank();
        if let Some(node) = &self.killed {
            report.aside(tr!(
                "The scenario has no fault, so each trial kills the master {node}.",
                "场景中没有故障，所以每次试验都杀死主节点 {node}。"
            ));
        }
        report.aside(tr!(
            "{} Describe your own pauses with --pauses.",
            "{}用 --pauses 可以描述你自己的暂停情况。",
            self.pause_assumption()
        ));
        if !report.is_verbose() {
            report.aside(tr!("The phases of the failover: -v", "故障转移的各个阶段：-v"));
        }
    }

    /// Says what the recommended timeout costs in unnecessary failovers, where the verdict doesn't.
    fn write_cost(&self, report: &mut Report, choice: &MeasuredCost) {
        let limit = self.args.limit;
        let cost = failover_rate_text(choice.rounded_failover_rate(self.args.limit));
        if choice.cost.false_per_week > limit {
            report.warning(tr!(
                "with the pauses assumed below, this costs about {cost}, which is more than \
                 --limit {limit} accepts",
                "按下面假设的暂停情况，代价约为{cost}，超过了 --limit {limit} 允许的范围"
            ));
            return;
        }
        if self.args.max_outage.is_some() {
            let most = failover_rate_text(choice.false_per_week_at_most);
            report.text(tr!("This costs at most {most} (95%).", "代价至多为{most}（95%）。"));
        }
    }

    fn pause_assumption(&self) -> String {
        let Pauses { per_week, length } = self.args.pauses;
        let times = Scale::Number.exact(per_week);
        let how_often = if times == "1" { "once".into() } else { format!("{times} times") };
        let [median, p99, max] = [length.p50(), length.p99(), length.max()].map(Dur::rounded);
        tr!(
            "This assumes that each master pauses {how_often} a week (median {median}, p99 {p99}, \
             at most {max}).",
            "假设每个主节点每周暂停 {times} 次（中位数 {median}，p99 {p99}，最长 {max}）。"
        )
    }

    fn write_table(&self, report: &mut Report, has_open_trials: bool) {
        let open_title =
            if has_open_trials { tr!("not\nrecovered", "未恢复") } else { String::new() };
        let has_p99 = self.measured.iter().any(|m| m.outage.supports(0.99));
        let mut table = Table::new([
            Column::left(""),
            Column::right(tr!("timeout", "超时时间")),
            Column::right(tr!("trials", "试验次数")),
            Column::right(tr!("outage\nmedian", "不可用时间\n中位数")),
            Column::right(if has_p99 { "p99" } else { "" }),
            Column::right(tr!("max", "最大")),
            Column::right(open_title),
            Column::right(tr!("unnecessary\nfailovers a week", "每周不必要的\n故障转移")),
            Column::right(tr!("at most\n(95%)", "至多\n（95%）")),
        ]);
        let sorted = self.sorted();
        let choice = self.recommendation().map(|measured| measured.cost.timeout);
        let count = if report.is_verbose() { sorted.len() } else { sorted.len().min(MAX_LISTED) };
        let middle =
            sorted.iter().position(|measured| Some(measured.cost.timeout) == choice).unwrap_or(0);
        let first = middle.saturating_sub(count / 2).min(sorted.len() - count);
        for measured in &sorted[first..first + count] {
            let is_choice = Some(measured.cost.timeout) == choice;
            let cells = [
                if is_choice { ">".into() } else { String::new() },
                timeout_text(measured),
                grouped(measured.runs),
                outage_text(measured, 0.5),
                if has_p99 { outage_text(measured, 0.99) } else { String::new() },
                outage_text(measured, 1.0),
                if has_open_trials { grouped(measured.cost.unserved) } else { String::new() },
                self.rate_cell(measured),
                Scale::Number.exact(measured.false_per_week_at_most),
            ];
            let tone = if is_choice { Tone::Good } else { Tone::Plain };
            table.row(cells.map(|text| Cell::new(tone, text)));
        }
        report.table(table);
        if count < sorted.len() {
            report.item(tr!("and {} more (-v)", "还有 {} 个（-v）", sorted.len() - count));
        }
    }

    /// Writes the rate of unnecessary failovers. That none was seen says nothing if the pauses were
    /// too few to rule out the limit.
    fn rate_cell(&self, measured: &MeasuredCost) -> String {
        if measured.cost.failovers == 0 && !measured.meets(Goal::Failovers(self.args.limit)) {
            return "?".into();
        }
        Scale::Number.exact(measured.rounded_failover_rate(self.args.limit))
    }

    fn write_details(&self, report: &mut Report, measured: &MeasuredCost) {
        report.heading(format!("{} {}", self.detector.directive(), measured.cost.timeout));
        let mut table = Table::new([
            Column::left(tr!("phase", "阶段")),
            Column::right(tr!("median", "中位数")),
            Column::right("p90"),
            Column::right(tr!("max", "最大")),
            Column::left(""),
        ]);
        let median = |times: &Sample| times.quantile(0.5).map_or(0, |ms| ms.low() as u64);
        let mut add = |name: String, times: &Sample, remark: String| {
            let [median, p90, max] =
                [0.5, 0.9, 1.0].map(|q| Scale::Time.cell(times.supported_quantile(q)));
            table.row([name, median, p90, max, remark]);
        };
        let trials = counted(measured.runs, "trial", "次试验");
        for (key, times) in &measured.phases {
            let by_sentinels = self.detector == Detector::Sentinels;
            let Some(phase) = Phase::with_key(key, by_sentinels) else { continue };
            let count = times.exact().len();
            let remark = if 2 * count <= measured.cost.outage.len() {
                tr!("in {count} of {trials}", "{trials}中出现 {count} 次")
            } else if phase.is_part_of_outage() && phase != Phase::FirstWrite {
                bar(median(times), median(&measured.outage), BAR_WIDTH)
            } else {
                tr!("after the outage", "不计入不可用时间")
            };
            add(phase.name().to_string(), times, remark);
        }
        add(tr!("outage", "不可用时间"), &measured.outage, String::new());
        report.table(table);
        if measured.with_failover < measured.runs {
            let count = measured.runs - measured.with_failover;
            report.item(tr!(
                "{count} of {trials} had no failover.",
                "{trials}中有 {count} 次没有发生故障转移。"
            ));
        }
        let least = Dur::ms(measured.cost.timeout / 2).rounded();
        let pauses = counted(measured.cost.paused, "pause", "次暂停");
        let failovers = grouped(measured.cost.failovers);
        report.item(if measured.cost.paused == 0 {
            tr!("No pause reaches half of this timeout.", "没有哪次暂停能达到这个超时时间的一半。")
        } else {
            tr!(
                "{failovers} of {pauses} of at least {least} caused a failover.",
                "不短于 {least} 的 {pauses}中，有 {failovers} 次引发了故障转移。"
            )
        });
    }

    fn line(&self, name: String, quantile: f64) -> Line {
        let mut points = Vec::new();
        for measured in self.sorted() {
            let Some(outage) = measured.outage.quantile(quantile) else { continue };
            let estimate = Estimate {
                not_recovered: measured.cost.unserved,
                never_recovers: measured.never_recovers(),
                ..Estimate::of(outage)
            };
            points.push((measured.cost.timeout as f64, estimate));
        }
        Line { name, points }
    }

    fn chart(&self) -> Chart {
        let mut guides = Vec::new();
        if let Some(limit) = self.args.max_outage {
            let label = tr!("limit: {}", "上限：{}", limit.rounded());
            guides.push(Guide::Horizontal(limit.as_ms() as f64, label));
        }
        if let Some(choice) = self.recommendation() {
            let cost = failover_rate_text(choice.rounded_failover_rate(self.args.limit));
            let label = tr!("{}: {cost}", "{}：{cost}", timeout_text(choice));
            guides.push(Guide::Vertical(choice.cost.timeout as f64, label));
        }
        let trials = counted(self.args.trials, "trial", "次试验");
        let tail = if self.measured.iter().all(|m| m.outage.supports(0.99)) {
            self.line("p99".into(), 0.99)
        } else {
            self.line(tr!("longest", "最长"), 1.0)
        };
        Chart {
            title: self.verdict(),
            subtitle: tr!(
                "{} (at least {trials} per timeout)",
                "{}（每个超时时间至少 {trials}）",
                self.title
            ),
            caption: self.pause_assumption(),
            plot: Plot::Lines(Lines {
                x: Axis { title: self.detector.directive().into(), scale: Scale::Time },
                y: Axis { title: tr!("outage", "不可用时间"), scale: Scale::Time },
                legend_title: String::new(),
                lines: vec![self.line(tr!("median", "中位数"), 0.5), tail],
                guides,
            })
            .with_room_for_no_recovery(),
        }
    }

    fn json(&self) -> BudgetJson {
        BudgetJson {
            directive: self.detector.directive(),
            limit_per_week: self.args.limit,
            max_outage_ms: self.args.max_outage.map(Dur::as_ms),
            prices: self.measured.iter().map(CostJson::of).collect(),
            recommended_ms: self.recommendation().map(|measured| measured.cost.timeout),
            stopped: self.stopped,
        }
    }
}

/// The output of `--format json`. The fields of all its parts are in alphabetical order.
#[derive(Serialize)]
struct BudgetJson {
    directive: &'static str,
    limit_per_week: f64,
    #[serde(skip_serializing_if = "Option::is_none")]
    max_outage_ms: Option<u64>,
    prices: Vec<CostJson>,
    recommended_ms: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    stopped: Option<Interruption>,
}

#[derive(Serialize)]
struct CostJson {
    false_failovers_per_week: f64,
    false_failovers_per_week_at_most: f64,
    not_recovered: usize,
    outage_ms: QuantilesJson,
    pauses_run: usize,
    pauses_that_failed_over: usize,
    phases_ms: BTreeMap<&'static str, QuantilesJson>,
    timeout_ms: u64,
    trials: usize,
    unserved: usize,
}

impl CostJson {
    fn of(measured: &MeasuredCost) -> CostJson {
        let spread = |sample: &Sample| {
            QuantilesJson::of(sample, &[("median", 0.5), ("p90", 0.9), ("p99", 0.99), ("max", 1.0)])
        };
        CostJson {
            false_failovers_per_week: measured.cost.false_per_week,
            false_failovers_per_week_at_most: measured.false_per_week_at_most,
            not_recovered: measured.not_recovered,
            outage_ms: spread(&measured.outage),
            pauses_run: measured.cost.paused,
            pauses_that_failed_over: measured.cost.failovers,
            phases_ms: measured.phases.iter().map(|(name, times)| (*name, spread(times))).collect(),
            timeout_ms: measured.cost.timeout,
            trials: measured.runs,
            unserved: measured.runs - measured.with_new_master,
        }
    }
}
