//! `slotscope verify`: compares the simulator with real servers or with a recording of them.

use std::io::{self, Write};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::{ops::RangeInclusive, path::PathBuf, process::ExitCode, sync::Mutex};

use super::{Format, finish, lab, output, part, progress, stop_on_ctrl_c};
use crate::fidelity::compare::{Options, compare};
use crate::fidelity::real::{Subject, servers::Ports, servers::Program, trial};
use crate::fidelity::report::text;
use crate::lab::experiment::{FORMAT, Identity, Shard, samples};
use crate::lab::{
    parallel::try_par_map, provenance::Provenance, report::rows::TrialRow, store::Store,
};
use crate::redis::rules::Version;
use crate::scenario;

pub(super) mod recording;

/// Compare the simulator with real servers or with a recording
///
/// Runs a scenario both in the simulator and on real redis-server and redis-sentinel processes on
/// loopback, then compares the metrics derived from their logs. The exit code is 3 if the two
/// differ.
#[derive(clap::Args, Debug)]
pub struct VerifyArgs {
    /// Scenario file
    ///
    /// Its deployment and `writer` clients run both in the simulator and on real servers on
    /// 127.0.0.1
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Number of trials on real servers. Each takes as long as the scenario
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..=10_000))]
    trials: u64,
    /// Number of trials in the simulator
    #[arg(long, value_name = "N", default_value_t = 200, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    simulated: u64,
    /// Random seed of the first trial
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// Number of real trials to run in parallel. Too many will skew the timings
    #[arg(long, value_name = "N", default_value_t = 2, value_parser = clap::value_parser!(u64).range(1..=64))]
    jobs: u64,
    /// Store finished real trials in this folder
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Resume from the trials in the --out folder
    #[arg(long, requires = "out")]
    resume: bool,
    /// Server to run, such as another redis-server or a valkey-server [default: redis-server from
    /// PATH]
    #[arg(long, value_name = "PATH")]
    server: Option<PathBuf>,
    /// Inclusive port range for the servers. Bus ports are 10000 higher [default: 12000..21999]
    #[arg(long, value_name = "A..B", value_parser = read_ports)]
    ports: Option<RangeInclusive<u16>>,
    /// Version to simulate, such as redis-7.4 or valkey-9.1 [default: the server's]
    #[arg(long, value_name = "VERSION", value_parser = output::read_version)]
    redis_version: Option<Version>,
    /// Compare with this recording instead of real servers. Requires a scenario from
    /// scenarios/oracle
    #[arg(long, value_name = "RECORDING", conflicts_with_all = ["trials", "jobs", "out", "server", "ports", "redis_version"])]
    compare: Option<PathBuf>,
    /// Write the --compare result as JSON, with a chart of each metric next to it
    #[arg(long, value_name = "FILE", requires = "compare")]
    report: Option<PathBuf>,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
}

fn read_ports(text: &str) -> Result<RangeInclusive<u16>, String> {
    let port = |text: &str| text.parse().ok().filter(|port| (1024..=55_535).contains(port));
    let range = text.split_once("..").and_then(|(first, last)| Some(port(first)?..=port(last)?));
    range.filter(|range| (1..=10_000).contains(&range.len())).ok_or_else(|| {
        "expected a range of at most 10000 ports between 1024 and 55535, such as 7000..7099"
            .to_string()
    })
}

pub fn run(args: &VerifyArgs) -> ExitCode {
    finish(try_run(args))
}

fn try_run(args: &VerifyArgs) -> Result<ExitCode, String> {
    let source = scenario::source(&args.file).map_err(|d| d.to_string())?;
    let s = scenario::load(&args.file).map_err(|d| d.to_string())?;
    super::note_ignored(&s);
    if args.compare.is_some() {
        let repeat = recording::Repeat {
            trials: args.simulated,
            seed: args.seed,
            recording: args.compare.as_deref(),
            report: args.report.as_deref(),
            format: if args.format == Format::Json { lab::Format::Json } else { lab::Format::Text },
        };
        return repeat.run(&s);
    }
    let files = scenario::named(&source).map_err(|d| d.to_string())?;
    let subject = Subject::new(&s).map_err(|wrong| wrong.join("\n"))?;
    if let Some(range) = &args.ports {
        let (nodes, jobs) = (subject.plan.nodes.len() as u64, args.jobs.min(args.trials));
        if (range.len() as u64) < nodes * jobs {
            return Err(format!(
                "--ports has {} ports, but needs {}: {nodes} nodes times {jobs} for --jobs",
                range.len(),
                nodes * jobs
            ));
        }
        Ports::restrict(range.clone());
    }
    let program = Program::find(args.server.as_deref())?;
    let subject = subject.on(&program.path, args.redis_version.unwrap_or(program.version));
    let mut settings = vec![program.setting()];
    settings.extend(args.redis_version.map(|v| format!("version={v}")));
    let identity = Identity {
        format: FORMAT,
        scenario: s.name.clone(),
        title: s.title.clone(),
        text: source.text,
        settings,
        sweeps: Vec::new(),
        first_seed: args.seed,
        trials: args.trials,
        precision: None,
    };
    let (store, done) = match &args.out {
        Some(dir) => {
            let provenance = Provenance::from(identity).with_files(&files);
            let opened = Store::open_with(dir, &provenance, Shard::WHOLE, args.resume)?;
            opened.notes.iter().for_each(|note| complain!("slotscope verify: {note}"));
            (Some(opened.store), opened.rows)
        }
        None => (None, Vec::new()),
    };
    let stop = stop_on_ctrl_c();
    let is_stopped = || stop.load(Ordering::Relaxed);
    let simulate = |i: usize| {
        if is_stopped() {
            return Ok(None);
        }
        trial::simulated(&subject, i as u64, args.seed.wrapping_add(i as u64)).map(Some)
    };
    let simulated = try_par_map(args.simulated as usize, simulate)?;
    let simulated: Vec<TrialRow> = simulated.into_iter().flatten().collect();
    let real = real_trials(args, &subject, done, store.as_ref(), &stop)?;
    if is_stopped() {
        let done = part(real.len() as u64, args.trials);
        let next = if args.out.is_some() { "; continue with --resume" } else { "" };
        complain!("slotscope verify: stopped after {done} real trials, without a verdict{next}");
        return Ok(ExitCode::from(130));
    }
    let c = compare(&samples(&simulated), &samples(&real), Options::default());
    match args.format {
        Format::Json => output::json(&c)?,
        Format::Text => output::print(|out| {
            head(out, &s.title, &subject, &program)?;
            write!(out, "{}", text::comparison(&c, lab::glyphs()))
        })?,
    }
    Ok(ExitCode::from(if c.passes { 0 } else { 3 }))
}

fn head(out: &mut impl Write, title: &str, s: &Subject, program: &Program) -> io::Result<()> {
    writeln!(out, "{title}: the simulator compared with {program} on loopback")?;
    s.left_out.iter().try_for_each(|what| writeln!(out, "left out on both sides: {what}"))
}

/// Runs the remaining trials on real servers, `--jobs` at a time. Failed trials are reported and
/// discarded. Stops early if `stop` is set, or if at least three trials have failed and failures
/// outnumber successes.
fn real_trials(
    args: &VerifyArgs,
    subject: &Subject,
    mut rows: Vec<TrialRow>,
    store: Option<&Store>,
    stop: &AtomicBool,
) -> Result<Vec<TrialRow>, String> {
    let todo: Vec<u64> = (0..args.trials).filter(|i| rows.iter().all(|r| r.trial != *i)).collect();
    let bar = progress(args.trials, "real trials");
    bar.inc(rows.len() as u64);
    let next = AtomicU64::new(0);
    let results: Mutex<(Vec<TrialRow>, Vec<String>)> = Mutex::default();
    let failed = AtomicBool::new(false);
    let worker = || {
        while let Some(&i) = todo.get(next.fetch_add(1, Ordering::Relaxed) as usize) {
            if stop.load(Ordering::Relaxed) || failed.load(Ordering::Relaxed) {
                return;
            }
            let row = trial::real(subject, i, args.seed.wrapping_add(i), stop);
            let stored = row.and_then(|row| store.map_or(Ok(()), |s| s.add(&row)).map(|()| row));
            let mut results = results.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
            match stored {
                Ok(row) => results.0.push(row),
                Err(_) if stop.load(Ordering::Relaxed) => return,
                Err(e) => results.1.push(format!("trial {i}: {e}")),
            }
            if results.1.len() >= 3 && results.1.len() > results.0.len() {
                failed.store(true, Ordering::Relaxed);
            }
            bar.inc(1);
        }
    };
    std::thread::scope(|scope| {
        for _ in 0..args.jobs {
            scope.spawn(worker);
        }
    });
    bar.finish_and_clear();
    let (new, errors) = results.into_inner().unwrap_or_else(std::sync::PoisonError::into_inner);
    rows.extend(new);
    rows.sort_by_key(|r| r.trial);
    let all_failed = rows.is_empty() && !errors.is_empty() && !stop.load(Ordering::Relaxed);
    if failed.load(Ordering::Relaxed) || all_failed {
        return Err(errors.join("\n"));
    }
    errors.iter().for_each(|e| complain!("slotscope verify: left out: {e}"));
    Ok(rows)
}
