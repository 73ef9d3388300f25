//! Experiments of `slotscope lab`: trials, sweeps, shards and reports.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::{process::ExitCode, sync::OnceLock};

use super::{Format, LabArgs, glyphs};
use crate::cli::{Job, output};
use crate::files;
use crate::lab::experiment::{Experiment, FORMAT, Grid, Identity, Shard, Sweep};
use crate::lab::parallel::par_filter_map;
use crate::lab::provenance::shared_clusters;
use crate::lab::remaining::{Progress, RESAMPLES, Remaining, missing, share};
use crate::lab::report::experiment::{Results, text};
use crate::lab::report::rows::{self, TrialRow};
use crate::lab::report::{html, json, spark::Glyphs, verdict};
use crate::lab::store::{self, Store};
use crate::scenario::{Source, vary::Setting};

#[derive(clap::Args, Debug)]
pub struct ExperimentArgs {
    /// Override a scenario setting. Can be repeated
    ///
    /// KEY is a redis.conf directive, a key of [cluster] or [network], a path such as client.rate,
    /// the version of all servers (version=valkey-9.1) or of one (node.n4.version=valkey-9.1), or a
    /// rule that differs between versions (election.delay=scaled)
    #[arg(long, value_name = "KEY=VALUE")]
    set: Vec<Setting>,
    /// Run the trials at each of these values, with the same seeds. Several sweeps form a grid
    #[arg(long, value_name = "KEY=A,B,...")]
    sweep: Vec<Sweep>,
    /// Show this metric instead of the main ones. Can be repeated
    #[arg(long, value_name = "NAME")]
    metric: Vec<String>,
    /// Stop a sweep point early once its median is this precise, such as 2%
    ///
    /// Compares the 95% confidence interval with the median of the first --metric, or of
    /// slots_served. --trials is the maximum
    #[arg(long, value_name = "SHARE", conflicts_with = "shard")]
    precision: Option<String>,
    /// Run part I of N of the trials. `auto` or `auto/N` reads the part from a Slurm array or a
    /// Kubernetes indexed job. `slotscope lab merge` joins the parts
    #[arg(long, value_name = "I/N", requires = "out")]
    shard: Option<String>,
    /// Store finished trials and the reports in this folder
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Resume the experiment in the --out folder
    #[arg(long, requires = "out")]
    resume: bool,
    /// Write the report as a web page
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,
}

impl ExperimentArgs {
    /// Returns whether the scenario runs unmodified.
    pub(super) fn changes_nothing(&self) -> bool {
        self.set.is_empty() && self.sweep.is_empty()
    }

    /// Returns the first given option, if any, that cannot be used with a scenario that reproduces
    /// a recording.
    pub(super) fn given(&self) -> Option<&'static str> {
        [
            (!self.set.is_empty(), "--set"),
            (!self.sweep.is_empty(), "--sweep"),
            (!self.metric.is_empty(), "--metric"),
            (self.precision.is_some(), "--precision"),
            (self.shard.is_some(), "--shard"),
            (self.out.is_some(), "--out"),
            (self.html.is_some(), "--html"),
        ]
        .into_iter()
        .find_map(|(given, name)| given.then_some(name))
    }
}

/// Merge the parts of an experiment that ran on several machines
#[derive(clap::Args, Debug)]
pub struct MergeArgs {
    /// Folders written by `slotscope lab --shard ... --out DIR`
    #[arg(value_name = "DIR", required = true)]
    dirs: Vec<PathBuf>,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
    /// Show this metric instead of the main ones. Can be repeated
    #[arg(long, value_name = "NAME")]
    metric: Vec<String>,
    /// Write the report as a web page
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,
}

pub(super) fn merge(args: &MergeArgs) -> Result<ExitCode, String> {
    let html = args.html.as_deref();
    html.map_or(Ok(()), files::check_writable)?;
    let merged = store::merge_with_notes(&args.dirs)?;
    merged.notes.iter().for_each(|note| complain!("slotscope lab merge: {note}"));
    let (e, rows) = (Grid::new(merged.identity)?, merged.rows);
    let points = e.numbers();
    if let Some(r) = rows.iter().find(|r| !points.contains_key(r.variant.as_str())) {
        return Err(format!("the experiment has no point `{}`", r.variant));
    }
    let left = missing(&e, &rows, Shard::WHOLE).len();
    if left > 0 && e.identity.precision.is_none() {
        return Err(format!(
            "{left} trials are missing: run the other shards, or --resume those that stopped"
        ));
    }
    let mut r = Results::new(&e, rows, RESAMPLES);
    let known = r.known();
    if let Some(name) = args.metric.iter().find(|name| !known.contains(&name.as_str())) {
        let near = crate::params::nearest(name, known);
        let help = near.map_or_else(String::new, |near| format!("; did you mean `{near}`?"));
        return Err(format!("no trial has the metric `{name}`{help}"));
    }
    r.notes.extend(shared_clusters(merged.formations));
    report(&r, args.format, &args.metric, html, None)
}

/// Returns the experiment and the shard to run, or the first error in the options.
fn prepare(args: &LabArgs, source: Source) -> Result<(Experiment, Shard), String> {
    let a = &args.experiment;
    let metric = a.metric.first().cloned().unwrap_or_else(|| "slots_served".into());
    let precision =
        a.precision.as_ref().map(|p| share(p).map(|_| (metric, p.clone()))).transpose()?;
    let identity = Identity {
        format: FORMAT,
        scenario: source.name,
        title: String::new(),
        text: source.text,
        settings: a.set.iter().map(Setting::to_string).collect(),
        sweeps: a.sweep.clone(),
        first_seed: args.seed,
        trials: args.trials,
        precision,
    };
    let e = Experiment::new(&source.dir, identity)?;
    for name in &a.metric {
        e.check_metric(name)?;
    }
    e.notes().into_iter().for_each(|note| complain!("slotscope lab: {note}"));
    let shard = a.shard.as_ref().map(|text| Shard::parse(text, |name| std::env::var(name).ok()));
    Ok((e, shard.unwrap_or(Ok(Shard::WHOLE))?))
}

/// File names of the reports in an experiment's folder.
const REPORTS: [&str; 4] = ["report.json", "trials.csv", "report.txt", "report.html"];

/// Checks that all outputs are writable before any trial runs.
fn check_outputs(a: &ExperimentArgs, shard: Shard) -> Result<(), String> {
    a.html.as_deref().map_or(Ok(()), files::check_writable)?;
    let reports =
        a.out.iter().filter(|_| shard.of == 1).flat_map(|dir| REPORTS.map(|name| dir.join(name)));
    reports.into_iter().try_for_each(|path| {
        // This process has locked the folder, so nobody else is writing these files.
        files::remove_leftovers(&path);
        files::check_writable(&path)
    })
}

pub(super) fn run(args: &LabArgs, source: Source) -> Result<ExitCode, String> {
    let (e, shard) = prepare(args, source)?;
    let a = &args.experiment;
    let (store, rows, mixed) = match &a.out {
        Some(dir) => {
            let opened = Store::open_for(dir, &e, shard, a.resume)?;
            opened.notes.iter().for_each(|note| complain!("slotscope lab: {note}"));
            (Some(opened.store), opened.rows, opened.mixed)
        }
        None => (None, Vec::new(), None),
    };
    check_outputs(a, shard)?;
    let rows = trials(&e, shard, rows, store.as_ref())?;
    let far = Progress::of(&e.grid, &rows, shard);
    if let Some(far) = far {
        let kept = if a.out.is_some() { "; continue with --resume" } else { "" };
        complain!("slotscope lab: stopped after {far}{kept}");
    }
    let code = far.map_or(ExitCode::SUCCESS, |_| ExitCode::from(130));
    if shard.of > 1 {
        let dir = a.out.as_ref().map_or_else(String::new, |dir| dir.display().to_string());
        complain!("shard {}/{}: {} trials in {dir}", shard.index, shard.of, rows.len());
        return Ok(code);
    }
    if rows.is_empty() {
        return Ok(code);
    }
    let mut r = Results::new(&e.grid, rows, RESAMPLES);
    r.notes.extend(shared_clusters(e.formations()).into_iter().chain(mixed));
    let held = report(&r, args.format, &a.metric, a.html.as_deref(), a.out.as_deref())?;
    Ok(if far.is_some() { code } else { held })
}

/// Runs the remaining trials. Stops early if the user interrupts or a result cannot be stored.
fn trials(
    e: &Experiment,
    shard: Shard,
    mut rows: Vec<TrialRow>,
    store: Option<&Store>,
) -> Result<Vec<TrialRow>, String> {
    let job = Job::new(missing(&e.grid, &[], shard).len() as u64, "trials");
    job.advance(rows.len() as u64);
    let broken = OnceLock::new();
    let goes_on = || !job.is_stopped() && broken.get().is_none();
    let run = |(p, i): (usize, u64)| {
        let row = goes_on().then(|| e.trial(p, i))?;
        store.map_or(Ok(()), |s| s.add(&row)).map_err(|message| broken.set(message)).ok()?;
        job.advance(1);
        Some(row)
    };
    let mut remaining = Remaining::new(&e.grid, shard)?;
    while goes_on()
        && let todo @ [_, ..] = &remaining.next(&rows)[..]
    {
        rows.extend(par_filter_map(todo.len(), |i| run(todo[i])));
    }
    job.bar.finish_and_clear();
    match broken.into_inner() {
        Some(message) => {
            Err(format!("{message}; finished trials are kept, continue with --resume"))
        }
        None => Ok(rows),
    }
}

/// Prints the report and writes it to `page` and `dir`, if given. Each output is tried even if
/// another one fails. Returns exit code 1 if an expectation or an invariant failed in any trial.
fn report(
    r: &Results<'_>,
    format: Format,
    metrics: &[String],
    page: Option<&Path>,
    dir: Option<&Path>,
) -> Result<ExitCode, String> {
    let mut wrong = Vec::new();
    let html = page.map(|path| (path.to_path_buf(), render(r, "report.html", metrics)));
    let all = dir
        .into_iter()
        .flat_map(|dir| REPORTS.map(|name| (dir.join(name), render(r, name, metrics))));
    for (path, bytes) in html.into_iter().chain(all) {
        wrong.extend(bytes.and_then(|bytes| files::write_whole(&path, &bytes)).err());
    }
    let printed = match format {
        Format::Text => {
            output::print(|out| write!(out, "{}", text(r, metrics, RESAMPLES, glyphs())))
        }
        Format::Json => output::json_by(|out| json::write(r, out)),
        Format::Jsonl => output::json_by(|out| rows::write_json_lines(out, &r.rows)),
        Format::Csv => output::print(|out| rows::write_csv(out, &r.rows)),
    };
    wrong.extend(printed.err());
    if format != Format::Text {
        for paragraph in verdict::paragraphs(r) {
            complain!("slotscope lab: {paragraph}");
        }
    }
    match wrong.is_empty() {
        false => Err(wrong.join("\n")),
        true => Ok(ExitCode::from(u8::from(r.rows.iter().any(|row| !row.ok)))),
    }
}

/// Returns the contents of one of the [`REPORTS`].
fn render(r: &Results<'_>, name: &str, metrics: &[String]) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    let done = match name {
        "report.json" => json::write(r, &mut bytes),
        "trials.csv" => rows::write_csv(&mut bytes, &r.rows),
        "report.txt" => {
            write!(bytes, "{}", files::printable(&text(r, metrics, RESAMPLES, Glyphs::Unicode)))
        }
        _ => write!(bytes, "{}", html::page(r, metrics, RESAMPLES)),
    };
    done.map(|()| bytes).map_err(|e| e.to_string())
}
