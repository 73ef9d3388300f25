//! `slotscope lab no-return`: finds the point at which a run's outcome became inevitable.

use std::io::{self, Write};
use std::{path::PathBuf, process::ExitCode};

use serde::Serialize;

use super::glyphs;
use crate::cli::{Format, Job, finish, output, part};
use crate::files::{check_writable, write_whole};
use crate::lab::experiment::run_length;
use crate::lab::no_return::{Answer, Ending, Moment, Named, Question};
use crate::lab::no_return::{UnfinishedAt, examine_runs_of_length};
use crate::lab::report::{charts, spark::bar, verdict::recovery_warning};
use crate::scenario;

/// Find a run's point of no return
///
/// Branches the run at many points in time with new random seeds, shows how many branches reach the
/// same outcome, and names the events that changed the odds.
#[derive(clap::Args, Debug)]
pub struct NoReturnArgs {
    /// Scenario file, or name of a built-in scenario
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// The outcome to explain
    ///
    /// A condition on a `slotscope lab` metric (`n_writes_lost > 0`), an event that never happens
    /// (`won never`) or a violated check (`breaks views-converge`)
    #[arg(value_name = "ENDING")]
    ending: Ending,
    /// Random seed of the run [default: the scenario's]
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Number of branches to simulate from each point in time
    #[arg(long, value_name = "N", default_value_t = 40, value_parser = clap::value_parser!(u32).range(2..=100_000))]
    futures: u32,
    /// Initial number of branch points, spread evenly over the run
    #[arg(long, value_name = "N", default_value_t = 31, value_parser = clap::value_parser!(u32).range(2..=10_000))]
    moments: u32,
    /// Write a chart of the odds over time
    #[arg(long, value_name = "FILE")]
    svg: Option<PathBuf>,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
}

/// The answer, with counts of the branches from all points in time.
#[derive(Serialize)]
struct Report<'a> {
    #[serde(flatten)]
    answer: &'a Answer,
    futures: u64,
    not_recovered: usize,
    undecided: usize,
}

pub fn run(args: &NoReturnArgs) -> ExitCode {
    finish(try_run(args))
}

fn try_run(args: &NoReturnArgs) -> Result<ExitCode, String> {
    let scenario = scenario::load(&args.file).map_err(|d| d.to_string())?;
    let length = run_length(&scenario::source(&args.file).map_err(|d| d.to_string())?.text);
    crate::cli::note_ignored(&scenario);
    args.svg.as_deref().map_or(Ok(()), check_writable)?;
    let seed = args.seed.unwrap_or(scenario.seed);
    let (futures, moments) = (args.futures, args.moments);
    let all = u64::from(moments) * u64::from(futures);
    let job = Job::new(all, "futures");
    let question =
        Question { scenario: &scenario, seed, ending: args.ending.clone(), futures, moments };
    let answer = examine_runs_of_length(&question, length, &|n| job.advance(n))?;
    job.bar.finish_and_clear();
    let done = part(job.bar.position(), all);
    let Some((answer, unfinished)) = answer else {
        complain!("slotscope lab no-return: stopped after {done} futures, too early for a result");
        return Ok(ExitCode::from(130));
    };
    let chart = || charts::chances(&args.ending.to_string(), &answer);
    // The result is printed even if the chart cannot be written.
    let written = args.svg.as_ref().map_or(Ok(()), |path| write_whole(path, chart().as_bytes()));
    let mut report = Report { answer: &answer, futures: 0, not_recovered: 0, undecided: 0 };
    for moment in &answer.moments {
        report.futures += u64::from(moment.of);
        report.not_recovered += unfinished[&moment.at_us].not_recovered as usize;
        report.undecided += unfinished[&moment.at_us].undecided as usize;
    }
    let all = format!("{} futures", report.futures);
    let warning = recovery_warning(report.not_recovered, &all, length);
    match args.format {
        Format::Text => output::print(|out| {
            writeln!(out, "{}   (seed {seed})", scenario.title)?;
            writeln!(out, "{}: {}", args.ending, answer.seen)?;
            if let Some(warning) = &warning {
                writeln!(out, "{warning}")?;
            }
            text(out, args, &answer, &unfinished)
        })?,
        Format::Json => {
            output::json(&report)?;
            if let Some(warning) = &warning {
                complain!("slotscope lab no-return: {warning}");
            }
        }
    }
    if answer.stopped.is_some() {
        complain!("slotscope lab no-return: stopped after {done} futures");
    }
    written.map(|()| ExitCode::from(if answer.stopped.is_some() { 130 } else { 0 }))
}

/// Maximum length of a bar in characters.
const BAR: usize = 20;

fn text(
    out: &mut impl Write,
    args: &NoReturnArgs,
    a: &Answer,
    unfinished: &UnfinishedAt,
) -> io::Result<()> {
    let is_open = |m: &Moment| unfinished[&m.at_us].undecided > 0;
    let share =
        |m: &Moment| format!("{}{:.0}%", if is_open(m) { "≥" } else { "" }, m.share() * 100.0);
    writeln!(out)?;
    let heading = format!("of {} futures", a.stopped.map_or(args.futures, |s| s.futures_run));
    writeln!(out, "{:>10}  {heading:<BAR$}  {:>4} {:>10}  latest event", "from", "", "95%")?;
    // Of consecutive branch points with equal odds, show only the first and the last.
    let same = |i: usize| {
        i > 0
            && a.moments
                .get(i - 1..=i + 1)
                .is_some_and(|three| three.iter().all(|m| share(m) == share(&three[0])))
    };
    for (i, m) in a.moments.iter().enumerate() {
        if !same(i) {
            writeln!(out, "{}", row(m, &share(m), is_open(m)))?;
        } else if !same(i - 1) {
            writeln!(out, "{:>10}", "...")?;
        }
    }
    for leap in &a.leaps {
        let from = share(&leap.before);
        let to = share(&leap.after);
        let (began, ended) = (seconds(leap.before.at_us as i64), seconds(leap.after.at_us as i64));
        let how = if leap.gradual { "gradually between" } else { "between" };
        writeln!(out, "\nFrom {from} to {to}, {how} {began} s and {ended} s:")?;
        for Named { at_us, host, text } in &leap.events {
            writeln!(out, "{:>10}s  {host:<6} {text}", seconds(*at_us))?;
        }
        if leap.events.is_empty() {
            writeln!(out, "{:>10}   nothing new happens; events already under way decide it", "")?;
        }
    }
    if let Some(s) = a.stopped {
        let (run, all) = (s.futures_run.into(), s.futures.into());
        return writeln!(out, "\nStopped after {} futures from each moment.", part(run, all));
    }
    if a.moments.iter().any(is_open) {
        return writeln!(
            out,
            "\nSome futures ended undecided, so the point of no return is unknown."
        );
    }
    if a.leaps.is_empty() {
        writeln!(
            out,
            "\nThe odds never jump: the ending is decided gradually, or by the scenario."
        )?;
    }
    match a.certain_from_us {
        Some(0) => {
            writeln!(out, "\nIt was certain from the start: the scenario decides it, not chance.")
        }
        Some(at) => writeln!(out, "\nIt was certain from {} s on.", seconds(at as i64)),
        None => writeln!(out, "\nIt was never certain."),
    }
}

/// Formats a branch point. `is_open` says that undecided branches could raise its `share`.
fn row(m: &Moment, share: &str, is_open: bool) -> String {
    let (low, high) = m.interval();
    let event = m.event.as_ref().map_or_else(String::new, |e| format!("{} {}", e.host, e.text));
    let bar = bar(m.share(), BAR, glyphs());
    let high = if is_open { "?".into() } else { format!("{:.0}", high * 100.0) };
    let range = format!("{:.0}-{high}", low * 100.0);
    let at = seconds(m.at_us as i64);
    format!("{at:>9}s  {bar:<BAR$}  {share:>4} {range:>10}  {event}").trim_end().to_string()
}

fn seconds(us: i64) -> String {
    format!("{:.3}", us as f64 / 1e6)
}
