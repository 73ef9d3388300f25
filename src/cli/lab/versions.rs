//! `slotscope lab versions`: compares a failover across Redis and Valkey versions, and finds the
//! rules behind the differences.

use std::io::{self, Write};
use std::{path::PathBuf, process::ExitCode};

use serde_json::{Value, json};

use super::{estimate, quantiles_json};
use crate::cli::{Job, explain::no_takeover, finish, output};
use crate::lab::budget::Trials;
use crate::lab::experiment::run_length;
use crate::lab::recovery::RunLength;
use crate::lab::report::verdict::recovery_warning;
use crate::lab::versions::{Cause, Figures, causes, figures_of_length, killing};
use crate::redis::rules::{Rules, Version, rule};
use crate::scenario::{self, Scenario};

/// Compare the scenario's failover across versions of Redis and Valkey
///
/// All versions run with the same random seeds. For each version, the report lists the changed
/// rules that make the outage longer or shorter.
#[derive(clap::Args, Debug)]
pub struct VersionsArgs {
    /// Scenario in which a master is lost
    #[arg(value_name = "FILE", default_value = "chapter-cluster")]
    file: PathBuf,
    /// Versions to compare, oldest first, such as redis-7.2,valkey-9.1 [default: all]
    #[arg(long, value_name = "VERSION,...", value_delimiter = ',', value_parser = output::read_version)]
    versions: Vec<Version>,
    /// Kill only the first N of the nodes that the scenario kills. Prints a table for each N
    #[arg(long, value_name = "N,...", value_delimiter = ',')]
    killed: Vec<usize>,
    /// Number of runs for each version and for each rule
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    trials: u64,
    /// Random seed of the first run
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// Output format
    #[arg(long, value_enum, default_value_t = Printed::Text)]
    format: Printed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Printed {
    Text,
    /// Markdown tables
    Markdown,
    Json,
}

pub fn run(args: &VersionsArgs) -> ExitCode {
    finish(try_run(args))
}

/// A version, its results, and the rules that explain how they differ from the previous row.
type Row = (Version, Figures, Vec<Cause>);

/// The results for one value of `--killed`, or for the unmodified scenario.
struct Case {
    killed: Option<usize>,
    rows: Vec<Row>,
}

impl Case {
    /// Returns a sentence for each version in which some of the `runs` had no outage to measure.
    fn without_failover(&self, runs: u64) -> Vec<String> {
        let mut remarks = Vec::new();
        for (version, found, _) in &self.rows {
            let quiet = runs - found.outages().len() as u64;
            if quiet > 0 {
                remarks.push(format!(
                    "{version}: {quiet} of {runs} runs recovered without a failover."
                ));
            }
        }
        remarks
    }

    /// Returns the rules that changed the outage, each with the name of its version.
    fn causes(&self) -> impl Iterator<Item = (String, &Cause)> {
        self.rows.iter().flat_map(|(version, _, causes)| causes.iter().map(|c| (version.name(), c)))
    }
}

/// Rules that change the median outage by less than this fraction are not reported.
const NOTICEABLE: f64 = 0.03;

fn try_run(args: &VersionsArgs) -> Result<ExitCode, String> {
    let s = scenario::load(&args.file).map_err(|d| d.to_string())?;
    let length = run_length(&scenario::source(&args.file).map_err(|d| d.to_string())?.text);
    crate::cli::note_ignored(&s);
    let mut subjects: Vec<(Option<usize>, Scenario)> = Vec::new();
    for &n in &args.killed {
        let wrong =
            format!("--killed {n}: must be from 1 to the number of nodes that the scenario kills");
        subjects.push((Some(n), killing(&s, n).filter(|_| n > 0).ok_or(wrong)?));
    }
    if subjects.is_empty() {
        subjects.push((None, s.clone()));
    }
    let versions =
        if args.versions.is_empty() { Version::ALL.to_vec() } else { args.versions.clone() };
    let job = Job::new(args.trials * (versions.len() * subjects.len()) as u64, "runs");
    let tick = || job.advance(1);
    let trials = Trials { count: args.trials, first_seed: args.seed };
    let mut cases: Vec<Case> = Vec::new();
    for (killed, s) in subjects {
        let mut rows: Vec<Row> = Vec::new();
        for &version in &versions {
            let Some(found) = figures_of_length(&s, length, &Rules::of(version), trials, &tick)
            else {
                break;
            };
            let least = found.outage_at(0.5).unwrap_or_default() * NOTICEABLE;
            let differs = |before: &Figures| {
                found.longer_than(before).is_some_and(|change| change.abs() >= least)
            };
            let why = match rows.last() {
                Some((older, before, _)) if differs(before) => {
                    causes(&s, (*older, version), &found, least, trials, &tick)
                }
                _ => Some(Vec::new()),
            };
            rows.push((version, found, why.unwrap_or_default()));
        }
        cases.push(Case { killed, rows });
    }
    job.bar.finish_and_clear();
    let stopped = job.is_stopped();
    let all = || cases.iter().flat_map(|c| &c.rows).map(|(_, found, _)| found);
    let not_recovered = all().map(|found| found.not_recovered).sum();
    // A later `end` might help. Otherwise, the scenario has no failover to compare.
    let is_cut_short = length == RunLength::Fixed && not_recovered > 0;
    if !stopped && !is_cut_short && all().all(|found| found.outage.is_empty()) {
        return Err(no_takeover(&s, args.seed));
    }
    let runs = format!("{} runs", all().count() as u64 * args.trials);
    let warning = recovery_warning(not_recovered, &runs, length);
    match args.format {
        Printed::Text => {
            output::print(|out| text(out, &s.title, args.trials, warning.as_deref(), &cases))?;
        }
        Printed::Markdown => output::print(|out| markdown(out, args, &cases))?,
        Printed::Json => output::json(&as_json(&cases))?,
    }
    if let Some(warning) = warning
        && args.format != Printed::Text
    {
        complain!("slotscope lab versions: {warning}");
    }
    if stopped {
        complain!("slotscope lab versions: stopped; the results are incomplete");
    }
    Ok(ExitCode::from(if stopped { 130 } else { 0 }))
}

const COLUMNS: [&str; 7] =
    ["version", "outage ms", "p99", "not recovered", "lost writes", "elections", "messages/s"];

fn cells((version, found, _): &Row) -> [String; 7] {
    let ms = |q| estimate(found.outages().quantile(q), |ms| format!("{ms:.0}"));
    [
        version.name(),
        ms(0.5),
        ms(0.99),
        found.not_recovered.to_string(),
        estimate(found.losses.mean(), |n| format!("{n:.1}")),
        elections(found).map_or("?".into(), |n| format!("{n:.2}")),
        format!("{:.0}", found.messages),
    ]
}

/// Returns the mean number of elections, unless runs that did not recover could change it.
fn elections(found: &Figures) -> Option<f64> {
    (found.not_recovered == 0).then_some(found.elections)
}

fn masters(n: usize) -> String {
    if n == 1 { "One master dies".into() } else { format!("{n} masters die together") }
}

fn text(
    out: &mut impl Write,
    title: &str,
    trials: u64,
    warning: Option<&str>,
    cases: &[Case],
) -> io::Result<()> {
    writeln!(out, "{title}: {trials} runs of each version, with the same seeds")?;
    if let Some(warning) = warning {
        writeln!(out, "{warning}")?;
    }
    let line = |cells: &[String; 7]| {
        let [version, outage, p99, open, lost, elections, messages] = cells;
        format!(
            "{version:<11} {outage:>9} {p99:>7} {open:>13} {lost:>11} {elections:>9} {messages:>10}"
        )
    };
    for case in cases {
        writeln!(out, "{}", case.killed.map_or(String::new(), |n| format!("\n{}", masters(n))))?;
        writeln!(out, "{}", line(&COLUMNS.map(String::from)))?;
        case.rows.iter().try_for_each(|row| writeln!(out, "{}", line(&cells(row))))?;
        for remark in case.without_failover(trials) {
            writeln!(out, "{remark}")?;
        }
        if case.causes().next().is_some() {
            writeln!(out, "\nRules that changed the median outage:")?;
        }
        for (version, c) in case.causes() {
            writeln!(
                out,
                "  {version:<11} {} ({} → {}): {:+.0} ms",
                c.key, c.from, c.to, -c.worth
            )?;
        }
    }
    Ok(())
}

fn markdown(out: &mut impl Write, args: &VersionsArgs, cases: &[Case]) -> io::Result<()> {
    writeln!(out, "{} runs of each version.", args.trials)?;
    for case in cases {
        writeln!(out)?;
        if let Some(n) = case.killed {
            writeln!(out, "**{}**\n", masters(n))?;
        }
        writeln!(out, "| {} |\n|{}", COLUMNS.join(" | "), " --- |".repeat(COLUMNS.len()))?;
        case.rows.iter().try_for_each(|row| writeln!(out, "| {} |", cells(row).join(" | ")))?;
        for remark in case.without_failover(args.trials) {
            writeln!(out, "\n{remark}")?;
        }
        if case.causes().next().is_some() {
            writeln!(out)?;
        }
        for (version, Cause { key, from, to, worth }) in case.causes() {
            let doc = rule(key).map_or("", |rule| rule.doc);
            let than = if *worth > 0.0 { "shorter" } else { "longer" };
            write!(out, "- {version}: `{key}` changed from `{from}` to `{to}`. {doc} ")?;
            writeln!(out, "This makes an outage {:.0} ms {than}.", worth.abs())?;
        }
    }
    Ok(())
}

fn as_json(cases: &[Case]) -> Value {
    let cause = |c: &Cause| json!({"rule": c.key, "from": c.from, "to": c.to, "outage_change_without_it_ms": c.worth});
    let one = |(version, found, causes): &Row| {
        json!({"version": version.name(),
               "outage_ms": quantiles_json(&found.outages(), &[("median", 0.5), ("p99", 0.99)]),
               "unserved": found.unserved, "not_recovered": found.not_recovered,
               "lost_writes_mean": found.mean_lost(),
               "elections_per_failover": elections(found), "bus_messages_per_s": found.messages,
               "causes": causes.iter().map(cause).collect::<Vec<_>>()})
    };
    let case = |c: &Case| json!({"killed": c.killed, "versions": c.rows.iter().map(one).collect::<Vec<_>>()});
    json!({"cases": cases.iter().map(case).collect::<Vec<_>>()})
}
