//! `slotscope lab budget`: compares the outage and the number of unnecessary failovers at different
//! timeouts, and recommends a timeout.

use std::io::{self, Write};
use std::{path::PathBuf, process::ExitCode};

use serde_json::{Value, json};

use crate::cli::output::Out;
use crate::cli::{Format, Job, explain::no_takeover, finish, output, part};
use crate::lab::budget::{Cost, Detector, Pauses, budget, recommended};
use crate::lab::stats::quantile;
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
    finish("lab budget", try_run(args))
}

fn try_run(args: &BudgetArgs) -> Result<ExitCode, String> {
    let mut source = scenario::source(&args.file).map_err(|d| d.to_string())?;
    if let Some(version) = args.version {
        let setting = Setting { key: "version".into(), value: version.name() };
        source.text = varied_text(&source.name, &source.text, &[setting])?;
    }
    let judge = Detector::of(&source)?;
    let all = args.trials * args.timeouts.len() as u64;
    let job = Job::new(all, "trials");
    let trials = crate::lab::budget::Trials { count: args.trials, first_seed: args.seed };
    let prices = budget(&source, &args.timeouts, args.pauses, trials, &|| job.advance(1))?;
    job.bar.finish_and_clear();
    let stopped = job.is_stopped();
    if !stopped && prices.iter().all(|p| p.outage.is_empty()) {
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
    prices: &[Cost],
    stopped: bool,
) -> io::Result<()> {
    let Pauses { per_week, length: q, .. } = args.pauses;
    let (p50, p90, p99, max) = (q.p50(), q.p90(), q.p99(), q.max());
    writeln!(
        out,
        "{per_week} pauses of each master per week: median {p50}, p90 {p90}, p99 {p99}, at most \
         {max}\n"
    )?;
    for p in prices {
        writeln!(out, "{} {} ms", judge.directive(), p.timeout)?;
        let end = p.outage_at(0.5).unwrap_or(1.0).max(1.0);
        let mut from = 0.0;
        writeln!(out, "  {:<15} {:<30} {:>9} {:>9} {:>9}", "phase", "", "median", "p90", "p99")?;
        for (name, lengths) in &p.phases {
            let at = |q| quantile(lengths, q).unwrap_or_default();
            let (lead, width) =
                ((from / end * BAR).min(BAR), (at(0.5) / end * BAR).ceil().max(1.0));
            let bar = " ".repeat(lead as usize)
                + &"#".repeat(width.min(BAR - lead.floor() + 1.0) as usize);
            writeln!(
                out,
                "  {name:<15} {bar:<30} {:>9.1} {:>9.1} {:>9.1}",
                at(0.5),
                at(0.9),
                at(0.99)
            )?;
            // These two phases run concurrently with the next one, so they do not advance `from`.
            if name != "first write" && name != "reconfiguration" {
                from += at(0.5);
            }
        }
        let [p50, p90, p99] = [0.5, 0.9, 0.99].map(|q| p.outage_at(q).unwrap_or_default());
        writeln!(out, "  {:<15} {:<30} {p50:>9.1} {p90:>9.1} {p99:>9.1} ms", "outage", "")?;
        if p.unserved > 0 {
            writeln!(out, "  no replica took over in {} runs", p.unserved)?;
        }
        let Cost { false_per_week, failovers, paused, .. } = p;
        writeln!(
            out,
            "  unnecessary failovers: {false_per_week:.3} per week ({failovers} of {paused} \
             pauses of at least {} ms)\n",
            p.timeout / 2
        )?;
    }
    if stopped {
        return writeln!(
            out,
            "Stopped: not all timeouts have been compared, so none is recommended."
        );
    }
    let limit = args.limit;
    let Some(p) = recommended(prices, limit) else {
        let advice = "Try longer ones, or avoid the pauses.";
        return writeln!(
            out,
            "No timeout stays below {limit} unnecessary failovers per week. {advice}"
        );
    };
    let (outage, rate) = (p.outage_at(0.99).unwrap_or_default() / 1000.0, p.false_per_week);
    write!(out, "Use {} {}: the p99 outage is {outage:.1} s, ", judge.directive(), p.timeout)?;
    writeln!(out, "and pauses cause {rate:.3} unnecessary failovers per week (limit: {limit}).")
}

fn as_json(args: &BudgetArgs, judge: Detector, prices: &[Cost]) -> Value {
    let spread = |all: &[f64]| {
        json!({"median": quantile(all, 0.5), "p90": quantile(all, 0.9), "p99": quantile(all, 0.99),
               "max": all.last()})
    };
    let one = |p: &Cost| {
        let phases: serde_json::Map<_, _> =
            p.phases.iter().map(|(n, l)| (n.clone(), spread(l))).collect();
        json!({"timeout_ms": p.timeout, "phases_ms": phases, "outage_ms": spread(&p.outage),
               "unserved": p.unserved, "pauses_run": p.paused, "pauses_that_failed_over": p.failovers,
               "false_failovers_per_week": p.false_per_week})
    };
    json!({
        "directive": judge.directive(),
        "prices": prices.iter().map(one).collect::<Vec<_>>(),
        "limit_per_week": args.limit,
        "recommended_ms": recommended(prices, args.limit).map(|p| p.timeout),
    })
}
