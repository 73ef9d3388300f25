//! `slotscope hunt`: searches for fault sequences that violate an invariant, and shrinks them.

use std::io::{self, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use std::{process::ExitCode, str::FromStr};

use indicatif::{HumanCount, ProgressBar};

use super::{finish, output, part, progress, stop_on_ctrl_c};
use crate::base::{Dur, listed};
use crate::check::Invariant;
use crate::check::invariant::{INVARIANTS, Kind};
use crate::fidelity::real::{folder, servers::Program};
use crate::files::{check_writable, lookalike, read_text, write_whole};
use crate::lab::hunt::results::Results;
use crate::lab::hunt::search::{Driver, Options, Search, for_saving};
use crate::lab::hunt::shrink::{MOST_RUNS, shrink};
use crate::lab::hunt::{self, Known, WINDOW, swarm::FAULTS};
use crate::lab::parallel::set_threads;
use crate::scenario::{self, Scenario};

/// Search for fault sequences that violate an invariant
///
/// For each seed, this injects random faults, heals them and checks the invariants. The run with
/// the smallest seed that violates one is reduced to as few steps and nodes as possible.
#[derive(clap::Args, Debug)]
pub struct HuntArgs {
    /// Scenario with the deployment, clients and steps. Its expectations are ignored
    #[arg(value_name = "FILE", required_unless_present = "checks")]
    file: Option<PathBuf>,
    /// Range of random seeds, including both ends [default: 1..200; with --orders, 1..10; with
    /// --for, as many as time allows]
    #[arg(long, value_name = "A..B")]
    seeds: Option<Seeds>,
    /// Stop after this much time, such as 8h
    #[arg(long = "for", value_name = "TIME", value_parser = Dur::parse)]
    time: Option<Dur>,
    /// Kinds of faults to inject [default: all that fit the deployment]
    #[arg(long, value_name = "KIND", value_delimiter = ',')]
    faults: Vec<String>,
    /// At each promotion, new epoch and slot handover, try every order in which up to five other
    /// nodes hear of it. A scenario with steps gets only the random faults that --faults names
    #[arg(long)]
    orders: bool,
    /// Only report runs that violate all of these invariants
    ///
    /// Other violations are only counted [default: any invariant]
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    check: Vec<String>,
    /// File with known violations, one per line, such as "one-win-per-epoch: n4 and n6 both won
    /// epoch 7". Numbers may differ. Seeds with a known violation are only counted
    #[arg(long, value_name = "FILE")]
    known: Option<PathBuf>,
    /// Save the reduced run as a scenario that expects the violation
    #[arg(long, value_name = "FILE", conflicts_with = "report")]
    save: Option<PathBuf>,
    /// Write a bug report folder for each defect
    ///
    /// Each folder has a report page, the reduced scenario, and a script that reproduces it on real
    /// servers. Every finished seed is kept in DIR, so the same command continues an interrupted
    /// search
    #[arg(long, visible_alias = "out", value_name = "DIR")]
    report: Option<PathBuf>,
    /// Run the scripts against this redis-server or valkey-server, and add their success rates to
    /// the pages
    #[arg(long, value_name = "PATH", requires = "report")]
    verify: Vec<PathBuf>,
    /// Number of times that --verify runs each script
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=10_000))]
    trials: u64,
    /// Number of worker threads. Does not change the result [default: one per core]
    #[arg(long, value_name = "N")]
    threads: Option<u16>,
    /// List the available invariants and fault kinds
    #[arg(long)]
    checks: bool,
}

/// An inclusive range of seeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Seeds {
    first: u64,
    last: u64,
}

impl Seeds {
    fn count(self) -> u64 {
        self.last - self.first + 1
    }
}

/// Maximum number of seeds.
const MOST_SEEDS: u64 = 10_000_000;

impl FromStr for Seeds {
    type Err = String;

    fn from_str(text: &str) -> Result<Seeds, String> {
        let bad = || format!("`{text}` is not a range of seeds such as 1..1000");
        let (a, b) = text.split_once("..").ok_or_else(bad)?;
        let number = |t: &str| t.trim().parse::<u64>().map_err(|_| bad());
        let (first, last) = (number(a)?, number(b.trim_start_matches('='))?);
        if first > last {
            return Err(format!(
                "`{text}` is an empty range: the first seed is larger than the last"
            ));
        }
        if last - first >= MOST_SEEDS {
            return Err(format!("`{text}` has more than {MOST_SEEDS} seeds"));
        }
        Ok(Seeds { first, last })
    }
}

pub fn run(args: &HuntArgs) -> ExitCode {
    if args.checks {
        return finish(output::print(list).map(|()| ExitCode::SUCCESS));
    }
    finish(try_run(args))
}

fn list(out: &mut output::Out) -> io::Result<()> {
    for i in INVARIANTS {
        writeln!(out, "{:<11} {:<22} {}", i.kind.name(), i.name, i.doc)?;
    }
    writeln!(out)?;
    FAULTS.iter().try_for_each(|f| writeln!(out, "fault       {:<22} {}", f.name, f.doc))
}

impl HuntArgs {
    fn seeds(&self) -> Seeds {
        let last = match (self.time, self.orders) {
            (Some(_), _) => MOST_SEEDS,
            (None, true) => 10,
            (None, false) => 200,
        };
        self.seeds.unwrap_or(Seeds { first: 1, last })
    }

    /// Returns the number of seeds to run, or `None` if only the time limits it.
    fn planned(&self) -> Option<u64> {
        let is_open_ended = self.time.is_some() && self.seeds.is_none();
        (!is_open_ended).then(|| self.seeds().count())
    }

    fn options(&self) -> Result<Options, String> {
        let known = match &self.known {
            Some(path) => read_text(path, scenario::MAX_BYTES)
                .and_then(|file| Known::parse(&lookalike::plain_sentences(&file.text)))
                .map_err(|e| format!("{}: {e}", path.display()))?,
            None => Known::default(),
        };
        Ok(Options {
            first_seed: self.seeds().first,
            faults: self.faults.clone(),
            orders: self.orders,
            targets: self.check.iter().map(|name| hunt::wanted(name)).collect::<Result<_, _>>()?,
            known,
        })
    }
}

fn try_run(args: &HuntArgs) -> Result<ExitCode, String> {
    let options = args.options()?;
    let file = args.file.as_deref().ok_or("no scenario given")?;
    let source = scenario::source(file).map_err(|d| d.to_string())?;
    let base = scenario::read(&source).map_err(|d| d.to_string())?;
    super::note_ignored(&base);
    let mut search = Search::new(&base, options)?;
    if let Some(n) = args.threads {
        set_threads(n);
    }
    let seeds = args.seeds();
    if let Some(path) = &args.save {
        check_writable(path)?;
    }
    if args.save.is_some() || args.report.is_some() {
        search.check_savable(seeds.last)?;
    }
    let programs: Vec<Program> =
        args.verify.iter().map(|p| Program::find(Some(p))).collect::<Result<_, _>>()?;
    if let Some(dir) = &args.report {
        let servers = programs.iter().map(|p| format!("{p} (--trials {})", args.trials));
        for note in search.keep_in(dir, &source, servers.collect())? {
            complain!("slotscope hunt: {note}");
        }
    }

    let stop = stop_on_ctrl_c();
    // If the simulator panics, the search continues without that seed.
    std::panic::set_hook(Box::new(|panic| complain!("slotscope hunt: {panic}")));
    let driver = Terminal {
        bar: progress(seeds.count(), "seeds").with_position(search.finished()),
        end: args.time.map(|time| Instant::now() + Duration::from_micros(time.0)),
        programs,
        trials: args.trials,
        stop: &stop,
    };
    let searched = search.run(seeds.count(), &driver, &stop);
    driver.bar.finish_and_clear();
    searched?;
    conclude(args, &base, &search, &stop)
}

/// Prints the results, and returns the exit code.
fn conclude(
    args: &HuntArgs,
    base: &Scenario,
    search: &Search,
    stop: &AtomicBool,
) -> Result<ExitCode, String> {
    let (results, unreported) = search.summary();
    let found = unreported.is_some() || !results.defects.is_empty();
    let printed = output::print(|out| {
        heading(out, base, search, &results)?;
        table(out, &results)?;
        totals(out, args, &results)
    });
    let described = match unreported {
        None => Ok(()),
        Some((seed, broken)) if args.report.is_some() => {
            let names: Vec<&str> = broken.iter().map(|i| i.name).collect();
            let advice = "Run the command again to write its report.";
            output::print(|out| writeln!(out, "Seed {seed} violates {}. {advice}", listed(&names)))
        }
        Some((seed, broken)) => describe_first(args, &search.hunt.scenario(seed), &broken, stop),
    };
    let stopped = stop.load(Ordering::Relaxed);
    if stopped {
        complain!("slotscope hunt: stopped after {}", seeds_of(results.seeds(), args.planned()));
    }
    if !found {
        let end = if stopped { "nothing found so far" } else { "nothing found" };
        output::print(|out| writeln!(out, "{end}"))?;
    }
    printed.and(described)?;
    Ok(ExitCode::from(if stopped { 130 } else { 3 * u8::from(found) }))
}

/// Shows the progress of a search, ends it on time, and verifies its reports on real servers.
struct Terminal<'a> {
    bar: ProgressBar,
    end: Option<Instant>,
    /// Real servers to run each script on, `trials` times each.
    programs: Vec<Program>,
    trials: u64,
    stop: &'a AtomicBool,
}

impl Driver for Terminal<'_> {
    fn has_time(&self) -> bool {
        self.end.is_none_or(|end| Instant::now() < end)
    }

    fn seed_finished(&self) {
        self.bar.inc(1);
    }

    fn shrink(&self, s: &Scenario, broken: &[&'static Invariant]) -> Scenario {
        self.bar.suspend(|| shrink_with_progress(s, broken, self.stop).0)
    }

    fn write_report(
        &self,
        dir: &Path,
        s: &Scenario,
        broken: &[&'static Invariant],
    ) -> Result<bool, String> {
        folder::write(dir, s, broken, &self.programs, self.trials, self.stop)
    }
}

/// Shrinks the first scenario that violated an invariant, and prints a description of the result.
/// With `--save`, also writes the result to a file, even if printing fails.
fn describe_first(
    args: &HuntArgs,
    found: &Scenario,
    broken: &[&'static Invariant],
    stop: &AtomicBool,
) -> Result<(), String> {
    let small = shrink_with_progress(found, broken, stop);
    let described = output::print(|out| describe(out, found, &small, broken));
    if let Some(path) = &args.save {
        let toml = scenario::write(&for_saving(small.0, broken))?;
        write_whole(path, toml.as_bytes())?;
        output::print(|out| writeln!(out, "saved as {}", path.display()))?;
    }
    described
}

/// Prints what was searched. The seeds are those in the results, which may be fewer than were asked
/// for, or more if the folder already had them.
fn heading(
    out: &mut impl Write,
    base: &Scenario,
    search: &Search,
    results: &Results,
) -> io::Result<()> {
    let first = search.options.first_seed;
    let seeds = match results.seeds() {
        0 => "no seeds".into(),
        1 => format!("seed {first}"),
        count => format!("seeds {first} to {}", first + (count - 1)),
    };
    writeln!(out, "{}   ({seeds})", base.title)?;
    let faults: Vec<&str> = search.hunt.faults().iter().map(|f| f.name).collect();
    if !faults.is_empty() {
        writeln!(out, "{WINDOW} of faults each: {}", faults.join(", "))?;
    }
    if search.options.orders {
        let at_least = if results.has_uncounted_orders { "at least " } else { "" };
        writeln!(
            out,
            "{at_least}{} orders of messages tried at promotions, new epochs and slot handovers",
            results.orders
        )?;
    }
    writeln!(out)
}

/// Prints the results of each invariant.
fn table(out: &mut impl Write, results: &Results) -> io::Result<()> {
    writeln!(
        out,
        "{:<11} {:<22} {:>7} {:>7}  first seed",
        "must hold", "check", "judged", "broken"
    )?;
    for t in results.tally() {
        let word = if t.kind == Kind::Sometimes { "seen" } else { "" };
        write!(
            out,
            "{:<11} {:<22} {:>7} {:>7}",
            t.kind.name(),
            t.invariant,
            t.judged,
            format!("{} {word}", t.hits).trim_end()
        )?;
        match &t.first {
            Some((seed, seen)) if seen.is_empty() => writeln!(out, "  {seed}")?,
            Some((seed, seen)) => writeln!(out, "  {seed}: {seen}")?,
            None => writeln!(out)?,
        }
    }
    Ok(())
}

/// Prints the number of seeds, those that the table leaves out, and the reports.
fn totals(out: &mut impl Write, args: &HuntArgs, results: &Results) -> io::Result<()> {
    writeln!(out, "{} run", seeds_of(results.run, args.planned()))?;
    if args.known.is_some() {
        let known = results.known;
        writeln!(out, "{known} of them with a known violation, which the table leaves out")?;
    }
    if !results.panicked.is_empty() {
        writeln!(out, "left out, because the simulator panicked: seeds {:?}", results.panicked)?;
    }
    let Some(dir) = &args.report else { return Ok(()) };
    for defect in &results.defects {
        let show = if defect.seeds == 1 { "seed shows" } else { "seeds show" };
        let page = dir.join(&defect.name).join("report.md");
        let gone =
            if page.exists() { "" } else { " (deleted; search in a new folder to get it back)" };
        writeln!(out, "{:>7} {show} {}{gone}", defect.seeds, page.display())?;
    }
    Ok(())
}

/// Returns "5 of 200 seeds", or "5 seeds" if no more were planned.
fn seeds_of(count: u64, planned: Option<u64>) -> String {
    match planned {
        Some(planned) if count < planned => {
            format!("{} {}", part(count, planned), seed_or_seeds(planned))
        }
        _ => format!("{} {}", HumanCount(count), seed_or_seeds(count)),
    }
}

fn seed_or_seeds(count: u64) -> &'static str {
    if count == 1 { "seed" } else { "seeds" }
}

/// Shrinks the run, showing progress on a terminal. Returns the reduced scenario and the number of
/// runs needed.
fn shrink_with_progress(
    found: &Scenario,
    broken: &[&'static Invariant],
    stop: &AtomicBool,
) -> (Scenario, u64) {
    let shown = io::stderr().is_terminal();
    let result = shrink(found, broken, &|best, runs| {
        if shown {
            let (steps, nodes) = (best.plan.steps.len(), best.plan.nodes.len());
            let _ = write!(
                io::stderr(),
                "\rshrinking: {steps} steps, {nodes} nodes, {runs} of at most {MOST_RUNS} runs   "
            );
        }
        !stop.load(Ordering::Relaxed)
    });
    if shown {
        let _ = writeln!(io::stderr());
    }
    result
}

fn describe(
    out: &mut impl Write,
    found: &Scenario,
    (small, runs): &(Scenario, u64),
    broken: &[&'static Invariant],
) -> io::Result<()> {
    let size = |s: &Scenario| {
        let p = &s.plan;
        format!(
            "{} steps, {} nodes, {} clients",
            p.scheduled().count(),
            p.nodes.len(),
            p.clients.len()
        )
    };
    writeln!(out)?;
    broken.iter().try_for_each(|i| writeln!(out, "{}: {}", i.name, i.doc))?;
    let (before, after) = (size(found), size(small));
    writeln!(
        out,
        "seed {} of {}: {before}; shrunk in {runs} runs to {after}:",
        found.seed, found.name
    )?;
    for (_, step, trigger) in small.plan.scheduled() {
        let text = scenario::step_text(&small.plan, &step.action, trigger.as_ref());
        writeln!(out, "  {:>8}  {text}", step.at.to_string())?;
    }
    for f in hunt::run(small).findings.iter().filter(|f| f.is_broken()) {
        writeln!(out, "  {f}")?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_ranges_of_seeds() {
        assert_eq!("1..20".parse(), Ok(Seeds { first: 1, last: 20 }));
        assert_eq!("7..7".parse(), Ok(Seeds { first: 7, last: 7 }));
        for bad in ["", "5", "5..", "9..3", "a..b", "-1..3", "0..99999999"] {
            assert!(bad.parse::<Seeds>().is_err(), "{bad}");
        }
    }
}
