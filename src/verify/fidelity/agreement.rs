//! Whether the model does what real programs do on the same simulated clock and network.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::sync::Arc;

use serde::Serialize;

use super::compare::{self, Comparison, Exceptions, Options, Row};
use super::report::text;
use engine::base::{Lang, tr};
use engine::real_server::Executable;
use lab::rows::TrialRow;
use lab::{Bootstrap, Metric, Samples, Unit, measure, samples};
use scenario::Scenario;
use support::{Column, Order as _, Report, Table, Tone, counted};

/// Times up to this many ms are mostly the work of a processor, which takes no virtual time.
const MIN_MS: f64 = 50.0;
/// Times that differ by no more than this many ms count as the same.
const CLOSE_MS: f64 = 25.0;
/// Metrics that depend on the simulator as well as on the servers. The rates include the time until
/// the simulator notices that the deployment has formed, and it polls real programs less often.
const BOOKKEEPING: [Metric; 3] = [Metric::Events, Metric::BusMessages, Metric::BusBytes];
/// The number of bootstrap resamples. It is lower than for a recording, because a table has
/// hundreds of comparisons.
const RESAMPLES: u32 = 4000;
/// The number of differences that a report lists without `-v`.
const MAX_LISTED: usize = 10;

/// Runs and measures the trial with this number.
pub(crate) fn trial(scenario: &Scenario, trial: u64, first_seed: u64) -> TrialRow {
    let seed = first_seed.wrapping_add(trial);
    // The names of some metrics contain sentences.
    let outcome = Lang::En.scope(|| scenario.run(seed, scenario.explained_at()));
    TrialRow {
        trial,
        seed,
        variant: scenario.name.clone(),
        ok: outcome.ok(),
        digest: outcome.world.trace.digest.to_string(),
        metrics: Lang::En.scope(|| measure(&outcome)),
    }
}

/// Returns the times whose median on the real side is too short to compare in virtual time.
pub fn short_times(real: &Samples) -> Exceptions {
    let mut short = Exceptions::new();
    for (variant, samples) in &real.variants {
        for (metric, values) in &samples.metrics {
            let median = lab::quantile(&lab::sorted(values), 0.5);
            if Unit::of(metric) == Unit::Ms && median.is_some_and(|ms| ms.abs() <= MIN_MS) {
                let why = tr!("work takes no virtual time", "处理本身不占用虚拟时间");
                short.insert((variant.clone(), metric.clone()), why);
            }
        }
    }
    short
}

/// Compares trials of the model with trials of a real program.
pub(crate) fn compare(mut simulated: Vec<TrialRow>, mut real: Vec<TrialRow>) -> Comparison {
    remove_incomparable_metrics(&mut simulated, &mut real);
    fill_missing_metrics(&mut simulated, &mut real);
    let real = samples(&real);
    let bootstrap = Bootstrap { resamples: RESAMPLES, ..Bootstrap::default() };
    let options = Options { few: true, bootstrap, ..Options::default() };
    let simulated = samples(&simulated);
    let mut exceptions = short_times(&real);
    exceptions.extend(close_times(&simulated, &real));
    compare::compare_except(&simulated, &real, options, &exceptions)
}

/// Returns the times that all trials of both sides have, and nearly the same. A test of their
/// distributions would only find the work that takes no virtual time.
fn close_times(simulated: &Samples, real: &Samples) -> Exceptions {
    let mut close = Exceptions::new();
    for (variant, real) in &real.variants {
        let Some(simulated) = simulated.variants.get(variant) else { continue };
        for (metric, values) in real.metrics.iter().filter(|(name, _)| Unit::of(name) == Unit::Ms) {
            let others = simulated.metrics.get(metric).map_or(&[][..], Vec::as_slice);
            let all = lab::sorted(&[values, others].concat());
            if all.len() == real.trials + simulated.trials
                && let [shortest, .., longest] = all[..]
                && longest - shortest <= CLOSE_MS
            {
                let why =
                    tr!("all trials are within {CLOSE_MS} ms", "所有试验相差不超过 {CLOSE_MS} ms");
                close.insert((variant.clone(), metric.clone()), why);
            }
        }
    }
    close
}

fn remove_incomparable_metrics(simulated: &mut [TrialRow], real: &mut [TrialRow]) {
    // Real trials that an earlier release stored lack some metrics.
    let has_account = |row: &TrialRow| lab::has_account(&row.metrics);
    let real_lacks_account = simulated.iter().any(has_account) && !real.iter().all(has_account);
    let is_incomparable = |metric: Metric| {
        real_lacks_account && (metric.needs_account() || metric.is_bound())
            // Commands take no time on real servers, and their logs say less about replication.
            || metric.is_of_experience()
            || matches!(metric, Metric::Mechanism(_))
            || BOOKKEEPING.contains(&metric)
    };
    for row in simulated.iter_mut().chain(real) {
        row.metrics.retain(|name, _| !is_incomparable(Metric::parse(name)));
    }
}

/// Gives every trial the same metrics.
fn fill_missing_metrics(simulated: &mut [TrialRow], real: &mut [TrialRow]) {
    let names = simulated.iter().chain(real.iter()).flat_map(|row| row.metrics.keys());
    for name in names.cloned().collect::<BTreeSet<String>>() {
        // Trials omit counts of violations and losses that are zero. Any other metric stays without
        // a value, so that a time that one side never has is compared by how often it occurs.
        let is_count = matches!(
            Metric::parse(&name),
            Metric::Violated(_) | Metric::NotViolated(_) | Metric::LostBy(_)
        );
        for row in simulated.iter_mut().chain(real.iter_mut()) {
            row.metrics.entry(name.clone()).or_insert(is_count.then_some(0.0));
        }
    }
}

/// The result for one scenario and one program.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "result", content = "why", rename_all = "snake_case")]
pub enum Judgement {
    Agrees,
    /// Each harm or metric that differs, the most telling one first.
    Differs(Vec<String>),
    CannotRun(Vec<String>),
}

impl Judgement {
    pub fn of(comparison: &Comparison) -> Judgement {
        let mut rows = Vec::from_iter(comparison.failures());
        let is_outcome = |row: &Row| {
            matches!(
                Metric::parse(&row.metric),
                Metric::Held(_) | Metric::Violated(_) | Metric::NotViolated(_)
            )
        };
        rows.order_by_key(|row| !is_outcome(row));
        if rows.is_empty() {
            Judgement::Agrees
        } else {
            Judgement::Differs(rows.into_iter().map(text::difference).collect())
        }
    }

    fn table_cell(&self) -> String {
        match self {
            Judgement::Agrees => "agrees".into(),
            Judgement::Differs(metrics) => {
                format!("**differs**: {}", metrics[0].replace('|', "\\|"))
            }
            Judgement::CannotRun(_) => "cannot run".into(),
        }
    }
}

/// The results of many scenarios.
#[derive(Debug, Serialize)]
pub struct Agreement {
    /// Each program by version and hash.
    programs: Vec<String>,
    #[serde(skip)]
    titles: Vec<String>,
    real_trials: u64,
    simulated_trials: u64,
    pub scenarios: Vec<Judged>,
}

/// A scenario, and its result for each program.
#[derive(Debug, Serialize)]
pub struct Judged {
    pub name: String,
    pub results: Vec<Judgement>,
}

/// How many scenarios agree with a program, differ from it, and cannot run on it.
#[derive(Clone, Copy, Default)]
struct Counts {
    agree: usize,
    differ: usize,
    cannot_run: usize,
}

/// A scenario in which the model differs from a program.
struct Difference<'a> {
    scenario: &'a str,
    program: &'a str,
    /// The most telling of the metrics that differ.
    metric: &'a str,
}

impl Agreement {
    pub fn new(programs: &[Arc<Executable>], real_trials: u64, simulated_trials: u64) -> Agreement {
        Agreement {
            programs: programs.iter().map(ToString::to_string).collect(),
            titles: programs.iter().map(|program| program.title()).collect(),
            real_trials,
            simulated_trials,
            scenarios: Vec::new(),
        }
    }

    pub fn has_differences(&self) -> bool {
        !self.differences().is_empty()
    }

    /// Returns the first scenario and why it cannot run, if that left nothing to compare.
    pub fn obstacle_to_all(&self) -> Option<(&str, &str)> {
        let mut first = None;
        for Judged { name, results } in &self.scenarios {
            for result in results {
                let Judgement::CannotRun(why) = result else { return None };
                first.get_or_insert((name.as_str(), why[0].as_str()));
            }
        }
        first
    }

    /// Returns the counts of each program.
    fn counts(&self) -> Vec<Counts> {
        let mut all = vec![Counts::default(); self.titles.len()];
        for Judged { results, .. } in &self.scenarios {
            for (counts, result) in all.iter_mut().zip(results) {
                match result {
                    Judgement::Agrees => counts.agree += 1,
                    Judgement::Differs(_) => counts.differ += 1,
                    Judgement::CannotRun(_) => counts.cannot_run += 1,
                }
            }
        }
        all
    }

    fn differences(&self) -> Vec<Difference<'_>> {
        let mut all = Vec::new();
        for Judged { name, results } in &self.scenarios {
            for (title, result) in self.titles.iter().zip(results) {
                if let Judgement::Differs(metrics) = result {
                    all.push(Difference { scenario: name, program: title, metric: &metrics[0] });
                }
            }
        }
        all
    }

    pub fn describe(&self, report: &mut Report) {
        let differences = self.differences();
        let counts = self.counts();
        let compared = counts.iter().map(|counts| counts.agree + counts.differ).sum::<usize>();
        let agree = compared - differences.len();
        let compared = counted(compared, "comparison", "次比较");
        report.answer(
            if differences.is_empty() { Tone::Good } else { Tone::Warning },
            tr!(
                "The simulator agrees with real servers in {agree} of {compared}.",
                "{compared}中，模拟器有 {agree} 次与真实服务器一致。"
            ),
        );
        report.blank();
        let mut table = Table::new([
            Column::left(tr!("scenarios", "场景")),
            Column::right(tr!("agree", "一致")),
            Column::right(tr!("differ", "不同")),
            Column::right(tr!("cannot run", "无法运行")),
        ]);
        for (title, Counts { agree, differ, cannot_run }) in self.titles.iter().zip(counts) {
            table.row([
                title.clone(),
                agree.to_string(),
                differ.to_string(),
                cannot_run.to_string(),
            ]);
        }
        report.table(table);
        report.blank();
        let most = if report.is_verbose() { differences.len() } else { MAX_LISTED };
        for Difference { scenario, program, metric } in differences.iter().take(most) {
            report
                .item(tr!("{scenario} ({program}): {metric}", "{scenario}（{program}）：{metric}"));
        }
        if differences.len() > most {
            report.aside(tr!("{} more: -v", "另有 {} 项：-v", differences.len() - most));
        }
    }

    /// Returns the tables of the book's page.
    pub fn markdown(&self) -> String {
        let introduction = format!(
            "Each comparison begins with {} real and {} simulated trials. The programs are `{}`.\n",
            self.real_trials,
            self.simulated_trials,
            self.programs.join("`, `")
        );
        [introduction, self.counts_table(), self.results_table(), self.obstacles_table()].join("\n")
    }

    /// Begins a table that has a column for each program.
    fn table_head(&self, first_title: &str, alignment: &str) -> String {
        let titles = self.titles.join(" | ");
        let rules = format!(" {alignment} |").repeat(self.titles.len());
        format!("| {first_title} | {titles} |\n| --- |{rules}\n")
    }

    fn counts_table(&self) -> String {
        let counts = self.counts();
        let cells = |count: fn(&Counts) -> usize| {
            Vec::from_iter(counts.iter().map(|counts| count(counts).to_string())).join(" | ")
        };
        let mut out = self.table_head("scenarios that", "---:");
        let _ = writeln!(out, "| agree | {} |", cells(|counts| counts.agree));
        let _ = writeln!(out, "| differ | {} |", cells(|counts| counts.differ));
        let _ = writeln!(out, "| cannot run | {} |", cells(|counts| counts.cannot_run));
        out
    }

    fn results_table(&self) -> String {
        let mut out = self.table_head("scenario", "---");
        for Judged { name, results } in &self.scenarios {
            let _ = write!(out, "| `{name}` |");
            for result in results {
                let _ = write!(out, " {} |", result.table_cell());
            }
            out.push('\n');
        }
        out
    }

    /// Lists the scenarios that cannot run, by their first reason.
    fn obstacles_table(&self) -> String {
        let mut obstacles: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
        for Judged { name, results } in &self.scenarios {
            for result in results {
                if let Judgement::CannotRun(why) = result {
                    obstacles.entry(&why[0]).or_default().insert(name);
                }
            }
        }
        let mut out = String::from("| cannot run on real servers | because |\n| --- | --- |\n");
        for (why, names) in obstacles {
            let _ = writeln!(out, "| `{}` | {why} |", Vec::from_iter(names).join("`, `"));
        }
        out
    }
}
