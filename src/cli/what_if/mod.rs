//! `slotscope what-if`: finds which node, host, rack and zone failures a real cluster survives, and
//! suggests commands that remove single points of failure.

use std::path::PathBuf;
use std::process::ExitCode;

use super::{Format, Job, finish, output, read_paste};
use crate::production::what_if::grow::{add_host, grow};
use crate::production::what_if::host_map;
use crate::production::what_if::loss::{Kind, Unit};
use crate::production::what_if::survey::{Case, Observer, Survey, relapse};
use crate::production::what_if::{
    Class, Layout, compare::differences, moves::repair_while, now::present, sentinels::is_sentinel,
    shards::Shards,
};
use crate::redis::rules::Version;
use gate::{Gate, Tried};
use report::{Advice, Report};

mod gate;
mod report;
mod sentinels;

/// Find the failures that your cluster would not survive
///
/// Examines every single and double failure of nodes, hosts, racks and zones. Reports which are
/// harmless, which cause an outage and which are fatal, and suggests commands that prevent the
/// fatal ones.
#[derive(clap::Args, Debug)]
pub struct WhatIfArgs {
    /// File with the output of CLUSTER NODES or `redis-cli --cluster check`, a nodes.conf, or the
    /// outputs of SENTINEL MASTERS, REPLICAS and SENTINELS for one master, one after the other; `-`
    /// reads standard input
    #[arg(value_name = "NODES")]
    nodes: PathBuf,
    /// File that says where each node runs: lines of NODE HOST [RACK [ZONE]], or a table with these
    /// columns. For the sentinel whose output you pass, write `asked` as NODE [default: nodes with
    /// the same address share a host]
    #[arg(long, value_name = "FILE")]
    hosts: Option<PathBuf>,
    /// The cluster's cluster-node-timeout in milliseconds
    #[arg(long, value_name = "MS", default_value_t = NODE_TIMEOUT_MS, value_parser = clap::value_parser!(u64).range(100..=600_000))]
    node_timeout: u64,
    /// Number of outages to simulate for each kind of failure
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..=10_000))]
    trials: u64,
    /// Examine only single node, host, rack or zone failures, not pairs
    #[arg(long)]
    single: bool,
    /// Maximum number of failures to print per category
    #[arg(long, value_name = "N", default_value_t = 10)]
    show: usize,
    /// Exit with 1 if the loss of any single node, host, rack or zone violates this condition:
    /// `fatal = 0`, or `p99 outage < 8s` (also p50, p90 and max). Can be repeated
    #[arg(long, value_name = "CONDITION")]
    gate: Vec<Gate>,
    /// Version to simulate, such as redis-7.4 or valkey-9.1 [default: detected from the input, else
    /// redis-7.0]
    #[arg(long, value_name = "VERSION", value_parser = output::read_version)]
    version: Option<Version>,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
}

impl WhatIfArgs {
    /// Returns the version to simulate: `--version` if given, else the one detected in the input,
    /// else the default.
    fn version_of(&self, text: &str) -> Version {
        self.version.or_else(|| Version::detect(text)).unwrap_or_default()
    }
}

/// The default of `cluster-node-timeout`.
const NODE_TIMEOUT_MS: u64 = 15_000;

/// Maximum number of suggested moves or, with Sentinel, changes. A change may take several
/// commands.
const MOST_MOVES: usize = 200;

pub fn run(args: &WhatIfArgs) -> ExitCode {
    finish(try_run(args))
}

fn try_run(args: &WhatIfArgs) -> Result<ExitCode, String> {
    let name = args.nodes.display().to_string();
    let text = read_paste(&args.nodes)?;
    let map = args
        .hosts
        .as_deref()
        .map(|path| Ok::<_, String>((path.display().to_string(), read_paste(path)?)));
    let map = map.transpose()?;
    if let Some((path, text)) = &map
        && !args.gate.is_empty()
    {
        host_map::check_for_gate(text).map_err(|e| format!("{path}: {e}"))?;
    }
    if is_sentinel(&text) {
        return sentinels::run(args, &name, &text, map);
    }
    let (mut layout, views, believed) =
        Layout::read_views(&name, &text).map_err(|e| e.join("\n"))?;
    if let Some((path, text)) = map {
        layout.place(&path, &text).map_err(|e| e.join("\n"))?;
    }
    layout.version = args.version_of(&text);
    let mut present = present(&layout, &views[believed], args.node_timeout);
    let differences = differences(&views, believed);
    if present.lines.is_empty() {
        present.lines = differences;
    } else {
        layout.notes.splice(0..0, differences);
    }
    let run = Job::new(0, "simulated losses");
    let mut survey = Survey::new(&layout, !args.single, &run);
    survey.simulate(args.node_timeout, args.trials, &run)?;
    let advice = advice(args, &survey, &run)?;
    run.bar.finish_and_clear();
    let stopped = !run.goes_on();
    let tried = |c: &Case| Tried {
        title: title(survey.lost(c)),
        class: c.toll.class,
        outages: survey.outages(c),
    };
    let broken = args.gate.iter().filter_map(|g| g.violated(survey.singles.iter().map(tried)));
    let broken: Vec<String> = broken.collect();
    let report = Report { args, survey: &survey, present, advice, stopped };
    match args.format {
        Format::Text => output::print(|out| report.text(out))?,
        Format::Json => output::json(&report.json())?,
    }
    Ok(exit_code(&broken, stopped))
}

/// Prints the violated conditions and returns the exit code.
fn exit_code(broken: &[String], stopped: bool) -> ExitCode {
    broken.iter().for_each(|b| complain!("gate: {b}"));
    ExitCode::from(if stopped { 130 } else { u8::from(!broken.is_empty()) })
}

impl Observer for Job {
    fn goes_on(&self) -> bool {
        !self.is_stopped()
    }
    fn expects(&self, more: u64) {
        self.bar.inc_length(more);
    }
    fn one_more(&self) {
        self.bar.inc(1);
    }
}

/// Finds commands that remove single points of failure, then simulates the previously fatal
/// failures to verify them.
fn advice(args: &WhatIfArgs, survey: &Survey<'_>, run: &Job) -> Result<Advice, String> {
    let fatal = |l: &Layout| {
        let shards = Shards::of(l);
        l.units().iter().filter(|u| shards.toll(&u.nodes).class == Class::Fatal).count()
    };
    let (l, before) = (survey.layout, fatal(survey.layout));
    let now = survey.singles.iter().filter(|c| c.toll.class == Class::Fatal).count();
    if l.voters().any(|k| l.members[k].failing) {
        return Ok(Advice { is_outage: true, now, fatal: (before, before), ..Advice::default() });
    }
    let repair = |base: &Layout| repair_while(base, MOST_MOVES, &|| run.goes_on());
    let (mut commands, mut base) =
        grow(l).filter(|_| before > 0).unwrap_or_else(|| (Vec::new(), l.clone()));
    let (mut moves, mut after) = repair(&base);
    let two_hosts = if fatal(&after) > 0 && commands.is_empty() { add_host(l) } else { None };
    let needs_host = two_hosts.is_some();
    if let Some((lines, wide)) = two_hosts {
        let (more, wider) = repair(&wide);
        if fatal(&wider) == 0 {
            (commands, base, moves, after) = (lines, wide, more, wider);
        }
    }
    for m in &moves {
        commands.push(m.command(&base));
        m.apply(&mut base);
    }
    let proof =
        if commands.is_empty() { (0, 0) } else { survey.prove(&after, args.node_timeout, run)? };
    Ok(Advice {
        is_outage: false,
        now,
        fatal: (before, fatal(&after)),
        relapse: if commands.is_empty() { None } else { relapse(&after, run) },
        needs_host,
        commands,
        proof,
    })
}

fn title<'a>(units: impl Iterator<Item = &'a Unit>) -> String {
    units.map(named).collect::<Vec<_>>().join(" + ")
}

fn named(u: &Unit) -> String {
    match u.kind {
        Kind::Node => u.name.clone(),
        Kind::Host => format!("host {}", u.name),
        Kind::Rack => format!("rack {}", u.name),
        Kind::Zone => format!("zone {}", u.name),
    }
}

fn shown(ms: f64) -> String {
    if ms == f64::MAX { "forever".into() } else { format!("{:.1} s", ms / 1000.0) }
}
