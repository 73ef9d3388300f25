//! `slotscope hunt`: searches for fault sequences that violate an invariant, and shrinks them.

use std::io::{self, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use std::{fs, process::ExitCode, str::FromStr, sync::Arc};

use super::{finish, output, part, progress, stop_on_ctrl_c};
use crate::base::Dur;
use crate::check::Invariant;
use crate::check::invariant::{INVARIANTS, Kind};
use crate::fidelity::real::{folder, servers::Program};
use crate::files::{check_writable, read_text, write_whole};
use crate::lab::hunt::search::{Found, Search};
use crate::lab::hunt::shrink::{MOST_RUNS, repeatable, shrink};
use crate::lab::hunt::{self, Hunt, Known, Verdict, WINDOW, report, smallest, swarm::FAULTS};
use crate::lab::parallel::set_threads;
use crate::scenario::{self, Scenario, lesson::Lang};
use crate::trace::MODEL;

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
    /// servers. Rerun the same command to resume an interrupted search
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
        return finish("hunt", output::print(list).map(|()| ExitCode::SUCCESS));
    }
    finish("hunt", try_run(args))
}

fn list(out: &mut output::Out) -> io::Result<()> {
    for i in INVARIANTS {
        writeln!(out, "{:<11} {:<22} {}", i.kind.name(), i.name, i.doc)?;
    }
    writeln!(out)?;
    FAULTS.iter().try_for_each(|f| writeln!(out, "fault       {:<22} {}", f.name, f.doc))
}

fn try_run(args: &HuntArgs) -> Result<ExitCode, String> {
    let targets =
        args.check.iter().map(|name| hunt::wanted(name)).collect::<Result<Vec<_>, _>>()?;
    let file = args.file.as_deref().ok_or("no scenario given")?;
    let base = scenario::load(file).map_err(|d| d.to_string())?;
    let mut hunt = Hunt::new(&base, &args.faults)?;
    if let Some(n) = args.threads {
        set_threads(n);
    }
    let few = if args.orders { 10 } else { 200 };
    let seeds = args
        .seeds
        .unwrap_or(Seeds { first: 1, last: if args.time.is_some() { MOST_SEEDS } else { few } });
    if let Some(path) = &args.save {
        check_writable(path)?;
    }
    let mut subject = format!("model {MODEL}, faults {:?}, checks {:?}\n", args.faults, args.check);
    if args.save.is_some() || args.report.is_some() {
        // Some deployments cannot be saved as a scenario. Fail now rather than after hours of
        // searching.
        subject += &scenario::write(&hunt.scenario(seeds.first))?;
    }
    let known = match &args.known {
        Some(path) => read_text(path, scenario::MAX_BYTES)
            .and_then(|file| Known::parse(&file.text))
            .map_err(|e| format!("{}: {e}", path.display()))?,
        None => Known::default(),
    };
    if args.orders {
        hunt.try_orders(&targets, &known, base.plan.steps.is_empty() || !args.faults.is_empty())?;
        subject += "orders\n";
    }
    let programs = args.verify.iter().map(|p| Program::find(Some(p))).collect::<Result<_, _>>()?;
    if let Some(dir) = &args.report {
        fs::create_dir_all(dir).map_err(|e| format!("{}: {e}", dir.display()))?;
    }
    let saved = args.report.as_ref().map(|dir| dir.join("search.json"));
    let mut search = Search::open(saved.as_deref(), subject, seeds.first)?;
    let stop = stop_on_ctrl_c();
    let report =
        |dir| Reports { dir, base: &base, hunt: &hunt, programs, trials: args.trials, stop: &stop };
    let reports = args.report.as_deref().map(report);
    let end = args.time.map(|time| Instant::now() + Duration::from_micros(time.0));
    let goes_on = || !stop.load(Ordering::Relaxed) && end.is_none_or(|end| Instant::now() < end);
    // If the simulator panics, the search continues without that seed.
    std::panic::set_hook(Box::new(|panic| complain!("slotscope hunt: {panic}")));
    let all = seeds.last - seeds.first + 1;
    let bar = progress(all, "seeds");
    let mut first = None;
    while search.next <= seeds.last && goes_on() {
        bar.set_position(search.next - seeds.first);
        let tick = || {
            bar.inc(1);
            goes_on()
        };
        for verdict in search.batch(&hunt, seeds.last, &tick) {
            let new = verdict.as_ref().filter(|verdict| !known.has(verdict));
            if let Some(new) = new
                && let Some((seed, broken)) = smallest(std::slice::from_ref(new), &targets)
            {
                match &reports {
                    Some(reports) if !stop.load(Ordering::Relaxed) => {
                        bar.suspend(|| reports.add(&mut search, new, &broken))?;
                    }
                    _ => drop(first.get_or_insert((seed, broken))),
                }
            }
            search.add(verdict.as_ref(), &known);
        }
        // Don't save after Ctrl-C, because the last report may be incomplete. The next search then
        // repeats these seeds.
        if let Some(path) = saved.as_ref().filter(|_| !stop.load(Ordering::Relaxed)) {
            search.save(path)?;
        }
    }
    bar.finish_and_clear();
    let planned = if args.time.is_some() { search.next - seeds.first } else { all };
    let printed = output::print(|out| {
        table(out, (seeds.first, planned), &base, &hunt, &search)?;
        if args.known.is_some() {
            writeln!(
                out,
                "{} of them with a known violation, which the table leaves out",
                search.familiar
            )?;
        }
        if !search.panicked.is_empty() {
            writeln!(out, "left out, because the simulator panicked: seeds {:?}", search.panicked)?;
        }
        for Found { name, seeds, .. } in &search.defects {
            let page = args
                .report
                .iter()
                .map(|dir| dir.join(name).join("report.md").display().to_string());
            writeln!(out, "{seeds:>7} seeds show {}", page.collect::<String>())?;
        }
        Ok(())
    });
    let found = first.is_some() || !search.defects.is_empty();
    let printed = printed.and(match first {
        Some((seed, broken)) => describe_first(args, &base, &hunt.scenario(seed), &broken, &stop),
        None => Ok(()),
    });
    let stopped = stop.load(Ordering::Relaxed);
    if stopped {
        complain!(
            "slotscope hunt: stopped after {} seeds",
            part(search.next - seeds.first, planned)
        );
    }
    if !found {
        let end = if stopped { "nothing found so far" } else { "nothing found" };
        output::print(|out| writeln!(out, "{end}"))?;
    }
    printed.map(|()| ExitCode::from(if stopped { 130 } else { 3 * u8::from(found) }))
}

/// Shrinks the first scenario that violated an invariant, and prints a description of the result.
/// With `--save`, also writes the result to a file, even if printing fails.
fn describe_first(
    args: &HuntArgs,
    base: &Scenario,
    found: &Scenario,
    broken: &[&'static Invariant],
    stop: &AtomicBool,
) -> Result<(), String> {
    let small = shrink_with_progress(found, broken, stop);
    let described = output::print(|out| describe(out, base, found, &small, broken));
    if let Some(path) = &args.save {
        let toml = scenario::write(&with_title(base, small.0, broken))?;
        write_whole(path, toml.as_bytes())?;
        output::print(|out| writeln!(out, "saved as {}", path.display()))?;
    }
    described
}

/// Writes a folder for each defect.
struct Reports<'a> {
    dir: &'a Path,
    base: &'a Scenario,
    hunt: &'a Hunt,
    /// Real servers to run each script on, `trials` times each.
    programs: Vec<Program>,
    trials: u64,
    stop: &'a AtomicBool,
}

impl Reports<'_> {
    /// Writes a folder for the defect that a seed exposes. If the folder exists, its script may
    /// omit steps that are hard to reproduce on real servers. It is replaced only in that case, and
    /// only if this seed triggers the defect without those steps.
    fn add(
        &self,
        search: &mut Search,
        new: &Verdict,
        broken: &[&'static Invariant],
    ) -> Result<(), String> {
        let s = self.hunt.scenario(new.seed);
        let Some(old) = search.defect(&new.findings).cloned() else {
            return self.reduce(search, format!("{}-{}", broken[0].name, new.seed), &s, broken);
        };
        // The defect's script may omit steps that are hard to reproduce on real servers. Check
        // whether this seed triggers the same defect without them.
        let s = repeatable(&s);
        if old.is_repeatable || !old.is_shown_by(&s) {
            return Ok(());
        }
        self.reduce(search, old.name.clone(), &s, &old.invariants())
    }

    fn reduce(
        &self,
        search: &mut Search,
        name: String,
        s: &Scenario,
        broken: &[&'static Invariant],
    ) -> Result<(), String> {
        let small = shrink_with_progress(s, broken, self.stop).0;
        let small = with_title(self.base, report::steady(&small, broken, report::RUNS), broken);
        let is_repeatable = folder::write(
            &self.dir.join(&name),
            &small,
            broken,
            &self.programs,
            self.trials,
            self.stop,
        )?;
        search.found(name, &small, broken, is_repeatable);
        Ok(())
    }
}

/// Prints the results of each invariant.
fn table(
    out: &mut impl Write,
    (first, planned): (u64, u64),
    base: &Scenario,
    hunt: &Hunt,
    search: &Search,
) -> io::Result<()> {
    let faults: Vec<&str> = hunt.faults().iter().map(|f| f.name).collect();
    writeln!(out, "{}   (seeds {} to {})", base.title, first, first + planned - 1)?;
    if !faults.is_empty() {
        writeln!(out, "{WINDOW} of faults each: {}", faults.join(", "))?;
    }
    if let Some(tried) = hunt.orders_tried() {
        writeln!(
            out,
            "{tried} orders of messages tried at promotions, new epochs and slot handovers"
        )?;
    }
    writeln!(out)?;
    writeln!(
        out,
        "{:<11} {:<22} {:>7} {:>7}  first seed",
        "must hold", "check", "judged", "broken"
    )?;
    for t in search.tally() {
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
    let run = search.run;
    match run < planned {
        true => writeln!(out, "{} seeds run", part(run, planned)),
        false => writeln!(out, "{run} seeds run"),
    }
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
    base: &Scenario,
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
        found.seed, base.name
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

/// Adds a title, a description, the model version and the expected violations to the reduced
/// scenario.
fn with_title(base: &Scenario, mut small: Scenario, broken: &[&'static Invariant]) -> Scenario {
    let names: Vec<&str> = broken.iter().map(|i| i.name).collect();
    small.title = format!("{}: {}", base.title, names.join(", "));
    let translation =
        [small.title.clone(), format!("{}：{}", base.title_in(Lang::Zh), names.join("、"))];
    Arc::make_mut(&mut small.plan).translations.push(translation);
    small.model = Some(MODEL);
    small.teaches = broken.iter().map(|i| i.doc.to_string()).collect();
    // The run may also violate other invariants. The saved scenario expects these violations, too,
    // so that it passes.
    let all = hunt::run(&small).findings;
    small.script.breaks = all.iter().filter(|f| f.is_broken()).map(|f| f.invariant).collect();
    small
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_saved_run_names_the_model() {
        let text = "title = \"t\"\nend = \"1s\"\n[cluster]\nmasters = 3\nform = \"nodes.conf\"\n";
        let base = scenario::parse("t", text, std::path::Path::new("")).expect("a scenario");
        assert_eq!(with_title(&base, base.clone(), &[]).model, Some(MODEL));
    }

    #[test]
    fn parses_ranges_of_seeds() {
        assert_eq!("1..20".parse(), Ok(Seeds { first: 1, last: 20 }));
        assert_eq!("7..7".parse(), Ok(Seeds { first: 7, last: 7 }));
        for bad in ["", "5", "5..", "9..3", "a..b", "-1..3", "0..99999999"] {
            assert!(bad.parse::<Seeds>().is_err(), "{bad}");
        }
    }
}
