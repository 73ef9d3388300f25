//! `slotscope lab budget`: compares the outage and the number of unnecessary failovers at different
//! timeouts, and recommends a timeout.

use std::io::{self, Write};
use std::{path::PathBuf, process::ExitCode};

use serde_json::{Value, json};

use super::{estimate, quantiles_json};
use crate::cli::output::Out;
use crate::cli::{Format, Job, explain::no_takeover, finish, output, part};
use crate::lab::bounds::Sample;
use crate::lab::budget::{Cost, Detector, Measured, Pauses, measure_timeouts, recommended};
use crate::redis::rules::Version;
use crate::scenario;
use crate::scenario::vary::{Setting, varied_text};

/// Choose a timeout that balances outages and unnecessary failovers
///
/// For each value of cluster-node-timeout (or Sentinel's down-after-milliseconds), this measures
/// the phases of the scenario's failover, the outage, and how many unnecessary failovers per week
/// are caused by paused masters. It then recommends a timeout.
#[derive(clap::Args, Debug)]
pub struct BudgetArgs {
    /// Cluster or Sentinel scenario in which a master fails
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Timeouts to try, in milliseconds
    #[arg(long, value_name = "MS,...", value_delimiter = ',', default_value = "1000,2000,5000,10000,15000,30000",
          value_parser = clap::value_parser!(u64).range(100..=600_000))]
    timeouts: Vec<u64>,
    /// How often a master pauses per week, and quantiles of the pause duration
    #[arg(long, value_name = "PAUSES", default_value = "100 p50=50ms p90=300ms p99=2s max=12s")]
    pauses: Pauses,
    /// Acceptable number of unnecessary failovers per week
    #[arg(long, value_name = "N", default_value_t = 0.1)]
    limit: f64,
    /// Number of failovers and of pauses to simulate for each timeout
    #[arg(long, value_name = "N", default_value_t = 200, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    trials: u64,
    /// Random seed of the first trial
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// Redis or Valkey version to simulate, such as valkey-9.1 [default: the scenario's]
    #[arg(long, value_name = "VERSION", value_parser = output::read_version)]
    version: Option<Version>,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
}

pub fn run(args: &BudgetArgs) -> ExitCode {
    finish(try_run(args))
}

fn try_run(args: &BudgetArgs) -> Result<ExitCode, String> {
    let mut source = scenario::source(&args.file).map_err(|d| d.to_string())?;
    if let Some(version) = args.version {
        let setting = Setting { key: "version".into(), value: version.name() };
        source.text = varied_text(&source.name, &source.text, &[setting])?;
    }
    let judge = Detector::of(&source)?;
    crate::cli::note_ignored(&scenario::read(&source).map_err(|d| d.to_string())?);
    let all = args.trials * args.timeouts.len() as u64;
    let job = Job::new(all, "trials");
    let trials = crate::lab::budget::Trials { count: args.trials, first_seed: args.seed };
    let prices =
        measure_timeouts(&source, &args.timeouts, args.pauses, trials, &|| job.advance(1))?;
    job.bar.finish_and_clear();
    let stopped = job.is_stopped();
    if !stopped && !prices.iter().any(|p| p.has_failover) {
        let scenario = scenario::read(&source).map_err(|d| d.to_string())?;
        return Err(no_takeover(&scenario, args.seed));
    }
    let stopped = stopped.then(|| job.bar.position().min(all));
    match args.format {
        Format::Text => output::print(|out| text(out, args, judge, &prices, stopped.is_some()))?,
        Format::Json => {
            let mut json = as_json(args, judge, &prices);
            if let Some(run) = stopped {
                json["recommended_ms"] = Value::Null;
                json["stopped"] = json!({"trials_run": run, "trials": all});
            }
            output::json(&json)?;
        }
    }
    if let Some(run) = stopped {
        complain!("slotscope lab budget: stopped after {} trials", part(run, all));
    }
    Ok(ExitCode::from(if stopped.is_some() { 130 } else { 0 }))
}

/// Maximum length of a bar in characters.
const BAR: f64 = 30.0;

fn text(
    out: &mut Out,
    args: &BudgetArgs,
    judge: Detector,
    prices: &[Measured],
    stopped: bool,
) -> io::Result<()> {
    let not_recovered: usize = prices.iter().map(|p| p.not_recovered).sum();
    if not_recovered > 0 {
        let runs: usize = prices.iter().map(|p| p.runs).sum();
        writeln!(
            out,
            "warning: {not_recovered} of {runs} runs did not recover within the time limit."
        )?;
        writeln!(out, "  Figures that they could raise are lower bounds (≥).")?;
    }
    let Pauses { per_week, length: q, .. } = args.pauses;
    let (p50, p90, p99, max) = (q.p50(), q.p90(), q.p99(), q.max());
    writeln!(
        out,
        "{per_week} pauses of each master per week: median {p50}, p90 {p90}, p99 {p99}, at most \
         {max}\n"
    )?;
    for p in prices {
        writeln!(out, "{} {} ms", judge.directive(), p.cost.timeout)?;
        phase_table(out, p)?;
        if p.not_recovered > 0 {
            writeln!(out, "  not recovered: {} of {} runs", p.not_recovered, p.runs)?;
        }
        if p.outage.len() < p.runs {
            let quiet = p.runs - p.outage.len();
            writeln!(out, "  recovered without a failover: {quiet} of {} runs", p.runs)?;
        }
        let Cost { false_per_week, failovers, paused, timeout, .. } = p.cost;
        writeln!(
            out,
            "  unnecessary failovers: {false_per_week:.3} per week ({failovers} of {paused} \
             pauses of at least {} ms)\n",
            timeout / 2
        )?;
    }
    if stopped {
        return writeln!(
            out,
            "Stopped: not all timeouts have been compared, so none is recommended."
        );
    }
    let limit = args.limit;
    let Some(p) = choice(prices, limit) else {
        if prices.iter().any(|p| p.cost.false_per_week <= limit) {
            return writeln!(
                out,
                "No timeout is recommended: with those that stay below {limit} unnecessary \
                 failovers per week, the p99 outage is unknown."
            );
        }
        let advice = "Try longer ones, or avoid the pauses.";
        return writeln!(
            out,
            "No timeout stays below {limit} unnecessary failovers per week. {advice}"
        );
    };
    let outage = estimate(p.outage.quantile(0.99), |ms| format!("{:.1}", ms / 1000.0));
    let Cost { timeout, false_per_week: rate, .. } = p.cost;
    write!(out, "Use {} {timeout}: the p99 outage is {outage} s, ", judge.directive())?;
    writeln!(out, "and pauses cause {rate:.3} unnecessary failovers per week (limit: {limit}).")?;
    let at_most = p.false_per_week_at_most;
    if at_most > limit {
        writeln!(out, "With this many --trials, the rate could be as high as {at_most:.3} (95%).")?;
    }
    Ok(())
}

fn choice(prices: &[Measured], limit: f64) -> Option<&Measured> {
    let costs: Vec<Cost> = prices.iter().map(|p| p.cost.clone()).collect();
    let timeout = recommended(&costs, limit)?.timeout;
    prices.iter().find(|p| p.cost.timeout == timeout)
}

fn phase_table(out: &mut Out, p: &Measured) -> io::Result<()> {
    let median = |lengths: &Sample| lengths.quantile(0.5).map_or(0.0, |median| median.low());
    let columns = |lengths: &Sample| {
        let cells =
            [0.5, 0.9, 0.99].map(|q| estimate(lengths.quantile(q), |ms| format!("{ms:.1}")));
        format!("{:>9} {:>9} {:>9}", cells[0], cells[1], cells[2])
    };
    writeln!(out, "  {:<15} {:<30} {:>9} {:>9} {:>9}", "phase", "", "median", "p90", "p99")?;
    let end = median(&p.outage).max(1.0);
    let mut from = 0.0;
    for (name, lengths) in &p.phases {
        let runs = lengths.exact().len();
        if 2 * runs <= p.cost.outage.len() {
            // The median failover skips this phase.
            let remark = format!("in {runs} of {} runs", p.runs);
            writeln!(out, "  {name:<15} {remark:<30} {}", columns(lengths))?;
            continue;
        }
        let lead = (from / end * BAR).min(BAR);
        let width = (median(lengths) / end * BAR).ceil().clamp(1.0, BAR - lead.floor() + 1.0);
        let bar = " ".repeat(lead as usize) + &"#".repeat(width as usize);
        writeln!(out, "  {name:<15} {bar:<30} {}", columns(lengths))?;
        // These phases run concurrently with the next one.
        if !["reconfiguration", "switch", "first write"].contains(name) {
            from += median(lengths);
        }
    }
    writeln!(out, "  {:<15} {:<30} {} ms", "outage", "", columns(&p.outage))
}

fn as_json(args: &BudgetArgs, judge: Detector, prices: &[Measured]) -> Value {
    let spread = |sample: &Sample| {
        quantiles_json(sample, &[("median", 0.5), ("p90", 0.9), ("p99", 0.99), ("max", 1.0)])
    };
    let one = |p: &Measured| {
        let phases: serde_json::Map<_, _> =
            p.phases.iter().map(|(name, lengths)| (name.to_string(), spread(lengths))).collect();
        json!({
            "timeout_ms": p.cost.timeout,
            "phases_ms": phases,
            "outage_ms": spread(&p.outage),
            "unserved": p.cost.unserved,
            "not_recovered": p.not_recovered,
            "pauses_run": p.cost.paused,
            "pauses_that_failed_over": p.cost.failovers,
            "false_failovers_per_week": p.cost.false_per_week,
            "false_failovers_per_week_at_most": p.false_per_week_at_most,
        })
    };
    json!({
        "directive": judge.directive(),
        "prices": prices.iter().map(one).collect::<Vec<_>>(),
        "limit_per_week": args.limit,
        "recommended_ms": choice(prices, args.limit).map(|p| p.cost.timeout),
    })
}
