//! `slotscope ingest`: a timeline of real servers' logs, and the duration of each phase of a
//! failover.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use super::output;
use crate::base::SimTime;
use crate::explain::Phase;
use crate::files::{Output, check_writable, printable, shell_quote, write_by};
use crate::production::ingest;
use crate::production::ingest::outage::{Outage, Sign, Stretch, UNKNOWN, time_of_day};
use crate::production::ingest::{ALWAYS, Blow, Fault, Ingested, Known, LogFile, ingest_streams};
use crate::trace::read::{clock, is_without_year};
use crate::trace::text::{Topic, headline};
use crate::trace::{Fact, Level, log::Date};

/// Explain real failovers from your servers' logs
///
/// Merges the logs of redis-server and redis-sentinel processes into one timeline and shows where
/// each failover spent its time. Reads logs of Redis 2.8 to 8 and Valkey 7.2 to 9.1 from files,
/// containers and journals: up to 16 GiB per log and two million events in total.
#[derive(clap::Args, Debug)]
pub struct IngestArgs {
    /// Log files, or folders with *.log files, including rotated and gzipped ones; `-` reads
    /// standard input. Nodes are named after their log file (without extension) or, if several
    /// share a file, after the line prefix
    #[arg(value_name = "LOG", required = true)]
    logs: Vec<PathBuf>,
    /// Time at which a node was lost, if the logs do not show it: n1="23 Nov 2026 09:48:33.119".
    /// The timeline then shows the seconds since this time, or since the earliest one if there are
    /// several. A node without a log is named by its address or id. Can be repeated
    #[arg(long, value_name = "NODE=TIME", value_parser = fault)]
    fault: Vec<Fault>,
    /// Id of the node that wrote a log, if the logs do not show it. Can be repeated
    #[arg(long, value_name = "NODE=ID")]
    node: Vec<String>,
    /// Ignore lines before this time, such as "23 Nov 2026 09:48:00"
    #[arg(long, value_name = "TIME", value_parser = moment)]
    from: Option<u64>,
    /// Ignore lines after this time
    #[arg(long, value_name = "TIME", value_parser = moment)]
    to: Option<u64>,
    /// The nodes' cluster-node-timeout in ms, used only to explain the phases
    #[arg(long, value_name = "MS", default_value_t = 15_000)]
    node_timeout: u64,
    /// Write the trace to FILE, one JSON object per line
    #[arg(long, value_name = "FILE")]
    trace: Option<PathBuf>,
    /// Print only the failovers, not the timeline
    #[arg(long)]
    brief: bool,
}

const EXAMPLE: &str = "23 Nov 2026 09:48:33.119";

fn fault(text: &str) -> Result<Fault, String> {
    let wrong = || format!("`{text}` is not NODE=TIME, for example n1=\"{EXAMPLE}\"");
    let (node, time) = text.split_once('=').ok_or_else(wrong)?;
    Ok(Fault { node: node.into(), clock: moment(time)?, blow: Blow::Killed })
}

/// Parses a timestamp in Redis's log format. Returns microseconds since the epoch.
fn moment(text: &str) -> Result<u64, String> {
    clock(text).ok_or_else(|| {
        format!("`{text}` is not a time as in Redis's logs, for example \"{EXAMPLE}\"")
    })
}

pub fn run(args: &IngestArgs) -> ExitCode {
    match try_run(args) {
        Ok(()) => ExitCode::SUCCESS,
        Err(wrong) => {
            wrong.iter().for_each(|w| complain!("slotscope ingest: {w}"));
            ExitCode::from(2)
        }
    }
}

/// Returns the file, or the logs in the folder, sorted by name. If the folder has no logs, its
/// subfolders are searched.
fn files(path: &Path) -> Result<Vec<PathBuf>, String> {
    if !path.is_dir() {
        return Ok(vec![path.to_path_buf()]);
    }
    let shown = path.display();
    let inside = |folder: &Path| -> Result<Vec<PathBuf>, String> {
        let inside = std::fs::read_dir(folder).map_err(|e| format!("{}: {e}", folder.display()))?;
        let mut inside: Vec<PathBuf> = inside.flatten().map(|entry| entry.path()).collect();
        inside.sort();
        Ok(inside)
    };
    let is_log = |file: &PathBuf| {
        !file.is_dir() && file.file_name().is_some_and(|n| ingest::is_log(&n.to_string_lossy()))
    };
    let here = inside(path)?;
    let mut logs: Vec<PathBuf> = here.iter().filter(|file| is_log(file)).cloned().collect();
    if logs.is_empty() {
        for folder in here.iter().filter(|path| path.is_dir()) {
            logs.extend(inside(folder)?.into_iter().filter(is_log));
        }
    }
    if logs.is_empty() { Err(format!("{shown} contains no .log files")) } else { Ok(logs) }
}

fn try_run(args: &IngestArgs) -> Result<(), Vec<String>> {
    let mut wrong = Vec::new();
    let mut paths = Vec::new();
    for path in &args.logs {
        paths.extend(files(path).map_err(|e| wrong.push(e)).unwrap_or_default());
    }
    let logs = LogFile::open_all(&paths).map_err(|e| wrong.extend(e)).unwrap_or_default();
    let (node_timeout, faults) = (args.node_timeout, args.fault.clone());
    let mut known = Known { node_timeout, faults, ..Known::default() };
    for text in &args.node {
        match text.split_once('=') {
            Some((name, id)) => known.ids.push((name.into(), id.into())),
            None => wrong.push(format!("`{text}` is not NODE=ID")),
        }
    }
    wrong.extend(args.trace.as_deref().and_then(|path| check_writable(path).err()));
    if !wrong.is_empty() {
        return Err(wrong);
    }
    let within = args.from.unwrap_or(*ALWAYS.start())..=args.to.unwrap_or(*ALWAYS.end());
    let all = ingest_streams(&logs, &known, &within)?;
    if let Some(path) = &args.trace {
        let write = |out: &mut Output| crate::trace::ndjson::write(&all.trace, &all.names, out);
        write_by(path, write).map_err(|e| vec![e])?;
    }
    let injected = known.faults.iter().map(|f| f.clock).min();
    output::print(|out| text(out, args, &all, injected)).map_err(|e| vec![e])
}

fn text(
    out: &mut impl Write,
    args: &IngestArgs,
    all: &Ingested,
    injected: Option<u64>,
) -> io::Result<()> {
    all.notes.iter().try_for_each(|note| writeln!(out, "note: {}", printable(note)))?;
    for fault in args.fault.iter().filter(|f| is_unused(f, all)) {
        let (node, at) = (printable(&fault.node), Date(fault.clock));
        writeln!(
            out,
            "note: no failover starts with the loss of {node} at {at}. Give the time by the clock \
             of the logs (usually UTC in containers)"
        )?;
    }
    if !args.brief {
        timeline(out, all, injected.unwrap_or(all.zero))?;
    }
    all.outages.iter().try_for_each(|outage| failover(out, outage))?;
    if !all.findings.is_empty() {
        writeln!(out)?;
    }
    all.findings.iter().try_for_each(|line| writeln!(out, "{}", printable(line)))?;
    if all.outages.is_empty() {
        writeln!(out, "\nNo failover in these logs.")?;
    }
    Ok(())
}

/// Returns whether the logs contain outages, none of which starts with this fault. Always false if
/// the fault's timestamp has no year.
fn is_unused(fault: &Fault, all: &Ingested) -> bool {
    let is_it = |o: &Outage| o.began == Some((fault.clock, Sign::Fault));
    !all.outages.is_empty() && !is_without_year(fault.clock) && !all.outages.iter().any(is_it)
}

/// Returns whether the timeline shows an event. Besides headlines, it shows shutdown requests and
/// role changes, which help to explain an outage if other logs are missing.
fn is_shown(fact: &Fact) -> bool {
    fact.level() == Level::Headline
        || matches!(fact, Fact::ShutdownRequested | Fact::RoleSeen { .. })
}

/// Prints each event with its logged time of day and the seconds elapsed since `zero`.
fn timeline(out: &mut impl Write, all: &Ingested, zero: u64) -> io::Result<()> {
    let mut day = String::new();
    for e in all.trace.events.iter().filter(|e| is_shown(&e.fact)) {
        let today = date(e.clock);
        if today != day {
            writeln!(out, "{today}")?;
            day = today;
        }
        let seconds = (e.clock as i64 - zero as i64) as f64 / 1e6;
        let mark = Topic::of(&e.fact).mark();
        let (time, host) = (time_of_day(e.clock), all.names.host_name(e.host));
        let text = headline(&e.fact, &all.names);
        writeln!(out, "{time} {seconds:>10.3}s {mark} {host:<6} {}", printable(&text))?;
    }
    Ok(())
}

/// Formats the date part of a timestamp, including the year if the logs have one.
fn date(clock: u64) -> String {
    let date = Date(clock).to_string();
    if is_without_year(clock) { date[..6].to_string() } else { date[..11].to_string() }
}

fn failover(out: &mut impl Write, o: &Outage) -> io::Result<()> {
    let master = printable(&o.master);
    let by = |how: &str| {
        o.leader.as_deref().map_or_else(String::new, |leader| format!(", {how} {leader}"))
    };
    match &o.winner {
        _ if o.title.is_some() => {
            writeln!(out, "\n{}", printable(o.title.as_deref().unwrap_or("")))?
        }
        Some(winner) => {
            writeln!(out, "\n{master} was replaced by {}{}", printable(winner), by("led by"))?
        }
        None => writeln!(out, "\n{master} was not replaced{}", by("tried by"))?,
    }
    let Some(last) = o.phases.last().map(|p| p.to) else { return remarks(out, o) };
    let first = o.phases.iter().find_map(|p| p.from).unwrap_or(last);
    let ms = (last - first) as f64 / 1000.0;
    let (day, from, to) = (date(first), time_of_day(first), time_of_day(last));
    let most = if o.is_at_most() { "at most " } else { "" };
    let more = if o.began.is_none() { " and the time before, which is unknown" } else { "" };
    writeln!(out, "  {day} {from} to {to}: {most}{ms:.1} ms{more}")?;
    for p in o.phases.iter().filter(|p| p.from.is_none()) {
        writeln!(out, "  {:<14} {:<42} {:>9}     {}", p.name, "", "unknown", p.what)?;
    }
    let at = |clock: u64| SimTime(clock - first);
    let known = |p: &Stretch| {
        Some(Phase { name: p.name, from: at(p.from?), to: at(p.to), what: p.what.clone() })
    };
    super::explain::bars(
        out,
        &o.phases.iter().filter_map(known).collect::<Vec<_>>(),
        SimTime::ZERO,
    )?;
    let name =
        o.master.split_once('(').map_or(o.master.as_str(), |(_, at)| at.trim_end_matches(')'));
    let fault = shell_quote(name);
    let add = format!("add --fault {fault}=\"TIME\"");
    let how = match o.began {
        None if o.master == UNKNOWN => {
            "the logs do not show which master it was or when it was lost"
        }
        None => &format!("the logs do not show when it was lost. If you know, {add}"),
        Some((at, Sign::LastLine)) => {
            let at = time_of_day(at);
            &format!(
                "its log ends at {at}, but it may have been lost later. If you know when, {add}"
            )
        }
        Some((_, Sign::Link)) => "time counts from when a replica lost its connection to it",
        Some((_, Sign::Exit)) => "time counts from the end of its process",
        Some((_, Sign::Fault | Sign::Command)) => return remarks(out, o),
    };
    writeln!(out, "  {how}")?;
    remarks(out, o)
}

fn remarks(out: &mut impl Write, o: &Outage) -> io::Result<()> {
    o.remarks.iter().try_for_each(|remark| writeln!(out, "  {}", printable(remark)))
}
