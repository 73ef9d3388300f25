//! Reads all logs, and merges their lines and the user's faults into one list of events.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::activity::LogActivity;
use super::process::LoggedProcess;
use super::scan::{LogScan, ProcessScan};
use super::warnings::Warnings;
use super::{Blow, Known, MAX_EVENTS, MergedLogs, Source, elapsed, ids};
use crate::base::{Address, Bilingual, Dur, Error, Id, SimTime, error, text};
use crate::params::Config;
use crate::redis::registry::{NodeName, Registry};
use crate::redis_output::paste::log::Unwrapper;
use crate::trace::read::{self, Line, Years};
use crate::trace::{Event, Fact, FactId, HostId};
use crate::world::net::NetModel;
use crate::world::plan::{NodeSpec, Plan};

/// A process that wrote to the logs.
struct LogWriter<'a> {
    name: String,
    scan: &'a ProcessScan,
}

/// Merges the logs. If any come from sentinels, also calls `on_line` with each line and its
/// writer's name, one log at a time.
pub(super) fn merge_logs<S: Source>(
    logs: &[S],
    known: &Known,
    within: &RangeInclusive<u64>,
    on_line: &mut dyn FnMut(&str, &Line<'_>),
) -> Result<MergedLogs, Vec<Error>> {
    let mut errors = duplicate_names(logs);
    let log_scans: Vec<LogScan> = logs.iter().map(|log| LogScan::scan(log, &mut errors)).collect();
    let writers = writers(logs, &log_scans);
    let writer_names: Vec<&str> = writers.iter().map(|writer| writer.name.as_str()).collect();
    let scans: Vec<&ProcessScan> = writers.iter().map(|writer| writer.scan).collect();
    let mut notes = scan_notes(logs, &log_scans, &writers);
    let own_ids = ids::find(&writer_names, &scans, known, &mut errors, &mut notes);
    let mut names = registry(&writers, &own_ids);
    let logged_year = log_scans.iter().find_map(|scan| scan.year);
    let year = logged_year.or(known.faults.iter().find_map(|fault| read::year(fault.clock)));
    let dated = |clock: u64| Years::from(year).put(clock);
    let within = dated(*within.start())..=dated(*within.end());
    let faults = faults(known, &scans, &mut names, &dated, &mut errors);
    if !errors.is_empty() {
        return Err(errors);
    }

    let has_sentinels = scans.iter().any(|scan| scan.is_sentinel);
    let mut collector = Collector::default();
    let mut processes: Vec<LoggedProcess> =
        (0..writers.len()).map(|i| LoggedProcess::new(HostId::new(i), year)).collect();
    let read = read_lines(logs, &log_scans, |host, mut line| {
        let writer = &writers[host.index()];
        let process = &mut processes[host.index()];
        line.clock = process.years.put(line.clock);
        if writer.scan.failed_starts.contains(line.pid) {
            if within.contains(&line.clock) {
                collector.process_failed_start(host, &line);
            }
        } else if within.contains(&line.clock) {
            if has_sentinels {
                on_line(&writer.name, &line);
            }
            collector.process_line(process, &line, &mut names);
        } else if line.clock < *within.start() && line.is_notice() {
            // Only earlier lines say whose replica a node is.
            process.ties.process_line(&line, fact_of(&line, &mut names).as_ref());
        }
        if collector.events.len() > MAX_EVENTS {
            return Err(too_many_events().into());
        }
        Ok(())
    });
    read.map_err(|error| vec![Error::from(error)])?;

    let Collector { mut events, warnings, activity, span, .. } = collector;
    events.extend(faults);
    events.sort_by_key(|event| event.at);
    name_nodes_without_logs(&events, &scans, &mut names);
    let plan = plan(&writer_names, known);
    Ok(MergedLogs { events, names, processes, activity, warnings, plan, span, notes })
}

fn duplicate_names(logs: &[impl Source]) -> Vec<Error> {
    let mut errors = Vec::new();
    for (i, log) in logs.iter().enumerate() {
        if logs[..i].iter().any(|other| other.name() == log.name()) {
            errors.push(error!("two logs have the name {}", "有两份日志都叫 {}", log.name()));
        }
    }
    errors
}

/// Returns the processes that wrote the logs. A log's sole writer is named after the file.
/// Processes that share a log are named after their host or pid.
fn writers<'a>(logs: &[impl Source], log_scans: &'a [LogScan]) -> Vec<LogWriter<'a>> {
    let mut out: Vec<LogWriter<'_>> = Vec::new();
    for (log, log_scan) in logs.iter().zip(log_scans) {
        let of_log = log.name();
        let is_shared = log_scan.processes.len() > 1;
        let names = log_scan.writers.display_names(of_log);
        for (name, scan) in names.into_iter().zip(&log_scan.processes) {
            let is_taken = is_shared && out.iter().any(|other| other.name == name);
            let name = if is_taken { format!("{of_log}/{name}") } else { name };
            out.push(LogWriter { name, scan });
        }
    }
    out
}

/// Calls `visit` with each line and its writer, one log at a time, and oldest line first.
fn read_lines(
    logs: &[impl Source],
    log_scans: &[LogScan],
    mut visit: impl FnMut(HostId, Line<'_>) -> Result<(), String>,
) -> Result<(), String> {
    let mut first_host = 0;
    for (log, scan) in logs.iter().zip(log_scans) {
        let mut writers = scan.writers.clone();
        let mut unwrapper = Unwrapper::default();
        let mut on_line = |_: u64, text: &str| {
            let unwrapped = unwrapper.line(text);
            let Some(line) = read::line(unwrapped.text) else { return Ok(()) };
            visit(HostId::new(first_host + writers.index_of(unwrapped.from, line.pid)), line)
        };
        if scan.is_newest_first() {
            log.read_back(&mut on_line)?;
        } else {
            log.read(&mut on_line)?;
        }
        first_host += scan.processes.len();
    }
    Ok(())
}

/// Registers a host for each writer, as the owner of its current and former ids.
fn registry(writers: &[LogWriter<'_>], own_ids: &[Option<String>]) -> Registry {
    let mut names = Registry::default();
    for (writer, own_id) in writers.iter().zip(own_ids) {
        let host = names.add_host(&writer.name, Address::LOCALHOST);
        let ids = own_id.iter().chain(&writer.scan.former_ids);
        for name in ids.filter_map(|id| NodeName::from_hex(id)) {
            let node = names.node(name);
            names.set_owner(node, host);
        }
    }
    names
}

/// Returns the notes about lines and processes that are ignored.
fn scan_notes(
    logs: &[impl Source],
    log_scans: &[LogScan],
    writers: &[LogWriter<'_>],
) -> Vec<Bilingual> {
    let mut notes = Vec::new();
    for (log, scan) in logs.iter().zip(log_scans) {
        notes.extend(scan.notes(log.name()));
    }
    for LogWriter { name, scan } in writers {
        notes.extend(scan.failed_starts.first().map(|pid| second_process_note(name, pid)));
    }
    notes
}

fn second_process_note(log: &str, pid: u32) -> Bilingual {
    text!(
        "{log}: process {pid} failed to start while another one was running, so it does not count \
         as a restart",
        "{log}: 进程 {pid} 启动失败，当时另一个进程正在运行，因此不算重启"
    )
}

fn too_many_events() -> Error {
    error!(
        "more than {MAX_EVENTS} events: select a time range with --from and --to",
        "事件超过了 {MAX_EVENTS} 个：请用 --from 和 --to 选择时间段"
    )
}

/// For nodes without a log of their own, adopts the names that other logs use for them.
fn name_nodes_without_logs(events: &[Event], scans: &[&ProcessScan], names: &mut Registry) {
    let mut mentioned = Vec::new();
    for e in events {
        match e.fact {
            Fact::FailQuorum { node, .. }
            | Fact::FailMessage { node, .. }
            | Fact::Promoted { from: node }
            | Fact::VoteGranted { to: node, .. }
            | Fact::SubReplica { master: node }
            | Fact::MigratingTo { master: node }
            | Fact::Reconfigured { master: node } => mentioned.push(node),
            Fact::ReplacedReturned { node, by, .. } => mentioned.extend([node, by]),
            _ => {}
        }
    }
    for node in mentioned {
        if names.owner(node).is_some() {
            continue;
        }
        let id = names.node_name(node).to_string();
        let called =
            scans.iter().filter_map(|scan| scan.mentioned.get(&id)).find(|name| !name.is_empty());
        let called = called.map_or_else(|| format!("{}~", &id[..8]), Clone::clone);
        let host =
            names.find_host(&called).unwrap_or_else(|| names.add_host(&called, Address::LOCALHOST));
        names.set_owner(node, host);
    }
}

/// Converts the user-supplied faults to events.
fn faults(
    known: &Known,
    scans: &[&ProcessScan],
    names: &mut Registry,
    dated: &dyn Fn(u64) -> u64,
    errors: &mut Vec<Error>,
) -> Vec<Event> {
    let mut out = Vec::new();
    for fault in &known.faults {
        let fact = match fault.blow {
            Blow::Killed => Fact::Killed,
            Blow::Paused => Fact::Paused,
            Blow::Resumed => Fact::Resumed,
        };
        let Some(host) = faulty_host(&fault.node, scans, names) else {
            errors.push(error!(
                "--fault names {}, but no log has that name. For a node without a log, give \
                     its address or id",
                "--fault 指定了 {}，但没有这个名字的日志。没有留下日志的节点，请用地址或 ID 指定",
                fault.node
            ));
            continue;
        };
        out.push(event(dated(fault.clock), host, fact));
    }
    out
}

/// Returns the host that a fault names. A node without a log is identified by its address or an id
/// prefix, and gets a new host.
fn faulty_host(given: &str, scans: &[&ProcessScan], names: &mut Registry) -> Option<HostId> {
    const MIN_PREFIX: usize = 4;
    let found = scans.iter().flat_map(|scan| &scan.mentioned).find(|(id, name)| {
        *name == given || given.len() >= MIN_PREFIX && id.starts_with(given.trim_end_matches('~'))
    });
    let node = found.and_then(|(id, _)| NodeName::from_hex(id)).map(|id| names.node(id));
    if let Some(host) = names.find_host(given).or(node.and_then(|node| names.owner(node))) {
        return Some(host);
    }
    let is_address = given.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
    if node.is_none() && !is_address {
        return None;
    }
    let host = names.add_host(given, Address::LOCALHOST);
    if let Some(node) = node {
        names.set_owner(node, host);
    }
    Some(host)
}

/// Creates an event. Until the events have been sorted, `at` is the key for that.
fn event(clock: u64, host: HostId, fact: Fact) -> Event {
    Event { at: SimTime(clock), clock, host, cause: FactId::NONE, fact }
}

fn fact_of(line: &Line<'_>, names: &mut Registry) -> Option<Fact> {
    read::fact(line.text, &mut |hex| NodeName::from_hex(hex).map(|name| names.node(name)))
}

/// What is collected from all logs while they are read.
#[derive(Default)]
struct Collector {
    events: Vec<Event>,
    warnings: Warnings,
    activity: LogActivity,
    /// The times of the first and the last line.
    span: Option<(u64, u64)>,
    /// The latest time that each process has logged.
    latest: BTreeMap<HostId, u64>,
}

impl Collector {
    fn extend_span(&mut self, clock: u64) {
        let (first, last) = self.span.unwrap_or((clock, clock));
        self.span = Some((first.min(clock), last.max(clock)));
    }

    /// Handles a line of a process that failed to start, which counts only as a warning.
    fn process_failed_start(&mut self, host: HostId, line: &Line<'_>) {
        self.extend_span(line.clock);
        self.warnings.process_line(host, line, None, None);
    }

    fn process_line(&mut self, process: &mut LoggedProcess, line: &Line<'_>, names: &mut Registry) {
        /// A clock that goes back by less than this was corrected, and the order of the lines
        /// holds. A larger step means that parts of a log were joined in the wrong order.
        const CORRECTION: Dur = Dur::secs(600);
        let host = process.host;
        self.extend_span(line.clock);
        self.activity.record_line(host, line.clock);
        if line.text.starts_with("Start of election") && line.text.contains("primary rank") {
            self.activity.ranks_shards.insert(host);
        }
        let latest = self.latest.entry(host).or_default();
        if line.clock > *latest || elapsed(line.clock, *latest) >= CORRECTION {
            *latest = line.clock;
        }
        let at = SimTime(*latest);
        let mut facts = Vec::from_iter(process.start(line));
        let fact = if line.role == 'C' { None } else { fact_of(line, names) };
        self.warnings.process_line(host, line, fact.as_ref(), process.run.started);
        if line.role == 'C' {
            process.process_child_line(line);
        } else {
            process.process_line(line, fact.as_ref());
        }
        let is_last = fact == Some(Fact::ByeBye);
        facts.extend(fact);
        if is_last {
            facts.push(Fact::Exited { code: 0 });
        }
        for fact in facts {
            self.events.push(Event { at, ..event(line.clock, host, fact) });
        }
    }
}

/// Creates a plan with one cluster node per log. Each node is named after its log and uses the
/// supplied node timeout.
fn plan(logs: &[&str], known: &Known) -> Plan {
    let node = |log: &&str| {
        let mut conf = Config::default();
        conf.cluster_enabled = true;
        conf.cluster_node_timeout = known.node_timeout;
        NodeSpec::new(log.to_string(), conf)
    };
    Plan {
        network: NetModel::LAN,
        epoch_us: 0,
        ..Plan::new("logs", logs.iter().map(node).collect())
    }
}
